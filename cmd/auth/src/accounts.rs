//! `nats-rs auth account`.

use std::fs;
use std::path::PathBuf;

use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jwt::KeyKind;
use serde_json::json;

use crate::account_limits::Settings;
use crate::listing::{InfoArgs, ListArgs, show_change, show_planned};
use crate::location::{OperatorArgs, StoreArgs};
use crate::store::{Entity, Store, failure, free_path, read_seed, read_token, refused, rename_durably};
use crate::{Result, mappings, overview, resolver, revocations, sharing, signing_keys};

pub(crate) const PUSH_HINT: &str = "apply it with 'nats-rs auth account push'";

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Create an account
    #[command(aliases = ["create", "new"])]
    Add(Box<EditArgs>),
    /// Change the limits and settings of an account
    #[command(visible_alias = "update")]
    Edit(Box<EditArgs>),
    /// List accounts
    #[command(visible_alias = "list")]
    Ls {
        /// The operator.
        #[command(flatten)]
        target: OperatorArgs,
        /// The form.
        #[command(flatten)]
        form: ListArgs,
    },
    /// Show the claims of an account
    #[command(aliases = ["i", "show", "view"])]
    Info {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// The form.
        #[command(flatten)]
        form: InfoArgs,
    },
    /// Change the name of an account; its key stays the same
    Rename {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// New name
        new_name: String,
    },
    /// Remove an account and its users from the store
    Rm {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// The confirmation.
        #[command(flatten)]
        guard: Guard,
    },
    /// Sign accounts again, for example with another signing key of the operator
    Sign {
        /// The accounts.
        #[command(flatten)]
        selection: Selection,
        /// Public key to sign with
        #[arg(long, value_name = "KEY")]
        key: Option<String>,
    },
    /// Add the JWT of an account to the store, or update it
    Import(ImportArgs),
    /// Send accounts to the servers
    Push(resolver::PushArgs),
    /// Store the accounts of the servers if they are newer
    Pull(Selection),
    /// Show the claims that the servers have of an account, by name or public key
    Query(AccountArgs),
    /// Add, list and remove signing keys
    #[command(subcommand, aliases = ["sk", "s"])]
    Keys(Box<signing_keys::KeysCommand>),
    /// Offer subjects to other accounts
    #[command(subcommand, aliases = ["e", "exp", "export"])]
    Exports(Box<sharing::ExportsCommand>),
    /// Use subjects of other accounts
    #[command(subcommand, alias = "imp")]
    Imports(Box<sharing::ImportsCommand>),
    /// Map subjects to other subjects
    #[command(subcommand, aliases = ["m", "mapping", "map"])]
    Mappings(mappings::MappingsCommand),
    /// Add, list and remove revocations of users and activations
    #[command(subcommand)]
    Revocations(revocations::RevocationsCommand),
}

/// An account in the store.
#[derive(Debug, clap::Args)]
pub struct AccountArgs {
    /// Name of the account
    pub(crate) account: String,
    #[command(flatten)]
    pub(crate) place: StoreArgs,
}

impl AccountArgs {
    pub(crate) fn open(&self) -> Result<(Store, Entity)> {
        let store = self.place.open()?;
        store.account(&self.account).map(|account| (store, account))
    }

    /// Changes the claims, then signs and writes them.
    pub(crate) fn change(
        &self,
        invocation: &mut Invocation,
        edit: impl FnOnce(&Store, &mut Entity) -> Result,
    ) -> Result {
        let (store, mut account) = self.open()?;
        edit(&store, &mut account)?;
        save(&store, &mut account, invocation)
    }

    /// The same for the removal of `what`, after a confirmation.
    pub(crate) async fn remove(
        &self,
        what: String,
        guard: Guard,
        invocation: &mut Invocation,
        edit: impl FnOnce(&Store, &mut Entity) -> Result,
    ) -> Result {
        let (store, mut account) = self.open()?;
        edit(&store, &mut account)?;
        let what = format!("{what} from account {:?}", self.account);
        if guard.allows(invocation, format!("Remove {what}?").as_str()).await? {
            return save(&store, &mut account, invocation);
        }
        show_planned(invocation, "edit", &account, format!("removed {what}"))
    }
}

fn save(store: &Store, account: &mut Entity, invocation: &mut Invocation) -> Result {
    store.save_account(account)?;
    show_change(invocation, "edit", account, format!("Changed account {:?}; {PUSH_HINT}", account.name()))
}

/// One account or all.
#[derive(Debug, clap::Args)]
pub struct Selection {
    /// Name of the account
    #[arg(required_unless_present = "all")]
    pub(crate) account: Option<String>,
    /// All accounts
    #[arg(long, conflicts_with = "account")]
    all: bool,
    #[command(flatten)]
    pub(crate) place: StoreArgs,
}

impl Selection {
    pub(crate) fn open(&self) -> Result<(Store, Vec<Entity>)> {
        let store = self.place.open()?;
        let accounts = self.account.as_ref().map_or_else(|| store.accounts(), |name| Ok(vec![store.account(name)?]))?;
        Ok((store, accounts))
    }
}

/// Arguments of `add` and `edit`.
#[derive(Debug, clap::Args)]
pub struct EditArgs {
    #[command(flatten)]
    target: AccountArgs,
    #[command(flatten)]
    settings: Settings,
}

/// Arguments of `import`.
#[derive(Debug, clap::Args)]
pub struct ImportArgs {
    /// File with the JWT
    file: PathBuf,
    /// Files with the seeds of its identity key and signing keys
    seeds: Vec<PathBuf>,
    /// Sign the JWT if another key has issued it; check its limits with 'info' before you push it
    #[arg(long)]
    sign: bool,
    #[command(flatten)]
    place: StoreArgs,
}

/// Runs a subcommand.
///
/// # Errors
/// The store cannot be used, the claims are not valid, or a server has rejected them.
pub(crate) async fn run(command: &Command, invocation: &mut Invocation) -> Result {
    match command {
        Command::Add(args) => {
            let store = args.target.place.open()?;
            let mut account = store.create_account(&args.target.account)?;
            args.settings.apply(&mut account.claims)?;
            store.save_account(&mut account)?;
            show_change(invocation, "add", &account, format!("Created account {:?}; {PUSH_HINT}", account.name()))
        }
        Command::Edit(args) => args.target.change(invocation, |_, account| args.settings.apply(&mut account.claims)),
        Command::Ls { target, form } => form.show(invocation, "Accounts", &overview::account_rows(&target.open()?)?),
        Command::Info { target, form } => form.show(invocation, &target.open()?.1),
        Command::Rename { target, new_name } => rename(target, new_name, invocation),
        Command::Rm { target, guard } => {
            let (store, account) = target.open()?;
            if store.is_system(&account) {
                return Err(refused("the system account cannot be removed"));
            }
            let what = format!("account {:?} and its {} users", account.name(), account.users()?.len());
            if !guard.allows(invocation, format!("Remove {what}?").as_str()).await? {
                return show_planned(invocation, "rm", &account, format!("removed {what}"));
            }
            let moved = store.remove(&store.accounts_directory().join(account.name()))?;
            let hint = "delete it from the servers with 'nats-rs auth account push --all --prune'";
            show_change(invocation, "rm", &account, format!("Moved {what} to {}; {hint}", moved.display()))
        }
        Command::Sign { selection, key } => sign(selection, key.as_deref(), invocation),
        Command::Import(args) => import(args, invocation),
        Command::Push(args) => resolver::push(args, invocation).await,
        Command::Pull(selection) => resolver::pull(selection, invocation).await,
        Command::Query(target) => resolver::query(target, invocation).await,
        Command::Keys(command) => signing_keys::run(command, invocation).await,
        Command::Exports(command) => sharing::run_exports(command, invocation).await,
        Command::Imports(command) => sharing::run_imports(command, invocation).await,
        Command::Mappings(command) => mappings::run(command, invocation),
        Command::Revocations(command) => revocations::run(command, invocation),
    }
}

fn rename(target: &AccountArgs, name: &str, invocation: &mut Invocation) -> Result {
    let (store, mut account) = target.open()?;
    let directory = store.accounts_directory();
    let path = free_path(&directory, KeyKind::Account, name)?;
    let old = account.path.clone();
    // The old directory has both files until it is renamed, so an interruption leaves one complete account.
    account.path = old.with_file_name(format!("{name}.jwt"));
    account.claims["name"] = json!(name);
    store.save_account(&mut account)?;
    rename_durably(&directory.join(&target.account), &directory.join(name))
        .and_then(|()| fs::remove_file(path.with_file_name(format!("{}.jwt", target.account))))
        .map_err(|error| failure(&old, error))?;
    show_change(
        invocation,
        "rename",
        &account,
        format!("Renamed account {:?} to {name:?}; {PUSH_HINT}", target.account),
    )
}

fn sign(selection: &Selection, key: Option<&str>, invocation: &mut Invocation) -> Result {
    let (store, mut accounts) = selection.open()?;
    if let Some(key) = key {
        if !store.signers(&store.operator).contains(&key) {
            return Err(CommandError::usage("--key is not a public key that this operator signs with"));
        }
        store.key_pair(key)?;
        for account in &mut accounts {
            account.claims["iss"] = json!(key);
        }
    }
    accounts.iter_mut().try_for_each(|account| store.save_account(account))?;
    let names: Vec<_> = accounts.iter().map(Entity::name).collect();
    let report = ChangeReport::new("sign", false, format!("Signed {}; {PUSH_HINT}", names.join(", ")));
    Ok(invocation.output.show(&report.with("accounts", names))?)
}

fn import(args: &ImportArgs, invocation: &mut Invocation) -> Result {
    let store = args.place.open()?;
    let mut account = Entity::adopt(&store.accounts_directory(), KeyKind::Account, None, &read_token(&args.file)?)?;
    let seeds = args.seeds.iter().map(|file| read_seed(file)).collect::<Result<Vec<_>>>()?;
    if args.sign {
        // Anyone can write a JWT about any key, so only the account itself may replace claims that are here.
        if account.path.exists() && account.issuer() != account.key() && !store.trust()?.contains(account.issuer()) {
            return Err(refused(format!("account {:?} exists, and has not signed this JWT", account.name())));
        }
        store.save_account(&mut account)?;
    } else {
        let verified = store.trust()?.verify(&account.token);
        verified.map_err(|error| failure(&args.file, error).hint("--sign signs it with a key of this operator"))?;
        account.write()?;
    }
    seeds.iter().try_for_each(|seed| store.add_seed(seed).map(drop))?;
    show_change(invocation, "import", &account, format!("Imported account {:?}", account.name()))
}
