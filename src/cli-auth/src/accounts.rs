//! `nats-rs auth account`.

use account::TrustedOperators;
use cli_base::error::CommandError;
use cli_base::invocation::Invocation;
use jwt::KeyKind;
use serde_json::json;

use crate::claims::{Labels, Rights, Row, append, list, remove, set, show_change, show_claims, show_rows, size};
use crate::store::{Entity, Store, StoreArgs, not_found};
use crate::{Result, resolver, sharing};

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Create an account
    Add(EditArgs),
    /// Change the limits of an account
    Edit(EditArgs),
    /// List accounts
    #[command(visible_alias = "list")]
    Ls(StoreArgs),
    /// Show the claims of an account
    Info(AccountArgs),
    /// Send an account to the servers; needs a user of the system account
    Push(AccountArgs),
    /// Fetch an account from the servers, by name or public key; needs a user of the system account
    Pull(AccountArgs),
    /// Let a service decide about the logins to an account
    Callout(CalloutArgs),
    /// Add and remove signing keys
    #[command(subcommand)]
    Keys(KeysCommand),
    /// Offer subjects to other accounts
    #[command(subcommand)]
    Exports(sharing::ExportsCommand),
    /// Use subjects of other accounts
    #[command(subcommand)]
    Imports(sharing::ImportsCommand),
}

/// An account in the store.
#[derive(Debug, clap::Args)]
pub struct AccountArgs {
    /// Name of the account
    account: String,
    #[command(flatten)]
    place: StoreArgs,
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
        store.save_account(&account)?;
        show_change(invocation, "edit", &account, format!("Changed account {:?}; {PUSH_HINT}", self.account))
    }
}

const PUSH_HINT: &str = "send it to the servers with 'nats-rs auth account push'";

/// Arguments of `add` and `edit`.
#[derive(Debug, clap::Args)]
pub struct EditArgs {
    #[command(flatten)]
    target: AccountArgs,
    #[command(flatten)]
    labels: Labels,
    /// Maximum number of clients; for all limits, -1 means none
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true)]
    connections: Option<i64>,
    /// Maximum number of leafnodes
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true)]
    leafnodes: Option<i64>,
    /// Maximum number of subscriptions of a connection
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true)]
    subscriptions: Option<i64>,
    /// Maximum size of a message
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    payload: Option<i64>,
    /// Disk space for streams; this or --js-memory enables JetStream
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    js_disk: Option<i64>,
    /// Memory for streams
    #[arg(long, value_name = "SIZE", value_parser = size, allow_negative_numbers = true)]
    js_memory: Option<i64>,
    /// Maximum number of streams
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true)]
    js_streams: Option<i64>,
    /// Maximum number of consumers
    #[arg(long, value_name = "COUNT", allow_negative_numbers = true)]
    js_consumers: Option<i64>,
    /// Set the JetStream limits for streams with this number of replicas
    #[arg(long, value_name = "REPLICAS", value_parser = clap::value_parser!(u8).range(1..=5))]
    js_tier: Option<u8>,
}

impl EditArgs {
    fn apply(&self, account: &mut Entity) -> Result {
        self.labels.apply(&mut account.claims);
        let limits = &mut account.claims["nats"]["limits"];
        for (name, value) in [
            ("conn", self.connections),
            ("leaf", self.leafnodes),
            ("subs", self.subscriptions),
            ("payload", self.payload),
        ] {
            set(limits, name, value);
        }
        let tier = self.js_tier.map(|replicas| format!("tiered_limits/R{replicas}/")).unwrap_or_default();
        let jetstream = [
            ("disk_storage", self.js_disk),
            ("mem_storage", self.js_memory),
            ("streams", self.js_streams),
            ("consumer", self.js_consumers),
        ];
        jetstream.iter().for_each(|(name, value)| set(limits, &format!("{tier}{name}"), *value));
        let has_tiers = limits["tiered_limits"].as_object().is_some_and(|tiers| !tiers.is_empty());
        if has_tiers && jetstream.iter().any(|(name, _)| limits[name].as_i64().is_some_and(|limit| limit != 0)) {
            return Err(CommandError::usage("an account cannot have JetStream limits both with and without --js-tier"));
        }
        Ok(())
    }
}

/// Arguments of `callout`.
#[derive(Debug, clap::Args)]
pub struct CalloutArgs {
    #[command(flatten)]
    target: AccountArgs,
    /// Users of the service, who need no callout; '' turns the callout off
    #[arg(long, value_name = "USERS", value_delimiter = ',', required = true)]
    auth_users: Vec<String>,
    /// Other accounts that the service may assign, or *
    #[arg(long, value_name = "ACCOUNTS", value_delimiter = ',')]
    allowed_accounts: Vec<String>,
    /// Public curve key to encrypt requests for
    #[arg(long, value_name = "KEY")]
    xkey: Option<String>,
}

/// The subcommands of `keys`.
#[derive(Debug, clap::Subcommand)]
pub enum KeysCommand {
    /// Create a scoped signing key; all its users get these permissions and limits
    Add(Box<ScopeArgs>),
    /// Remove a signing key; servers then reject its users
    Rm(KeyArgs),
}

/// A signing key of an account.
#[derive(Debug, clap::Args)]
pub struct KeyArgs {
    #[command(flatten)]
    target: AccountArgs,
    /// Name of the signing key
    role: String,
}

/// Arguments of `keys add`.
#[derive(Debug, clap::Args)]
pub struct ScopeArgs {
    #[command(flatten)]
    key: KeyArgs,
    #[command(flatten)]
    rights: Rights,
}

/// Runs a subcommand.
///
/// # Errors
/// The store cannot be used, the claims are not valid, or a server has rejected them.
pub async fn run(command: &Command, invocation: &mut Invocation) -> Result {
    match command {
        Command::Add(args) => {
            let store = args.target.place.open()?;
            let mut account = store.create_account(&args.target.account)?;
            args.apply(&mut account)?;
            store.save_account(&account)?;
            show_change(invocation, "add", &account, format!("Created account {:?}; {PUSH_HINT}", account.name()))
        }
        Command::Edit(args) => args.target.change(invocation, |_, account| args.apply(account)),
        Command::Ls(place) => {
            let store = place.open()?;
            let trust = store.trust()?;
            show_rows(
                invocation,
                "Accounts",
                &Vec::from_iter(store.accounts()?.iter().map(|account| row(&trust, account))),
            )
        }
        Command::Info(target) => show_claims(invocation, &target.open()?.1),
        Command::Push(target) => resolver::push(&target.open()?.1, invocation).await,
        Command::Pull(target) => resolver::pull(&target.place.open()?, &target.account, invocation).await,
        Command::Callout(args) => args.target.change(invocation, |store, account| set_callout(args, store, account)),
        Command::Keys(KeysCommand::Add(args)) => args.key.target.change(invocation, |store, account| {
            if account.signing_key(&args.key.role).is_some() {
                return Err(CommandError::usage(format!("signing key {:?} already exists", args.key.role)));
            }
            let mut scope = json!({ "kind": "user_scope", "role": args.key.role, "template": {} });
            args.rights.apply(&mut scope["template"]);
            let template = serde_json::from_value(scope["template"].clone()).map_err(CommandError::usage_of)?;
            account::check_rights(&template).map_err(CommandError::usage_of)?;
            scope["key"] = json!(store.create_key(KeyKind::Account)?);
            append(&mut account.claims["nats"]["signing_keys"], scope);
            Ok(())
        }),
        Command::Keys(KeysCommand::Rm(args)) => args.target.change(invocation, |_, account| {
            let key =
                account.signing_key(&args.role).ok_or_else(|| not_found("such signing key", &account.path))?.clone();
            remove(&mut account.claims["nats"]["signing_keys"], |item| *item == key);
            Ok(())
        }),
        Command::Exports(command) => sharing::run_exports(command, invocation),
        Command::Imports(command) => sharing::run_imports(command, invocation),
    }
}

fn set_callout(args: &CalloutArgs, store: &Store, account: &mut Entity) -> Result {
    let users: Result<Vec<_>> =
        list(&args.auth_users).into_iter().flatten().map(|name| Ok(account.user(name)?.key().to_owned())).collect();
    let key = |name: &str| if name == "*" { Ok(name.to_owned()) } else { store.account_key(name) };
    let accounts: Option<Result<Vec<_>>> =
        list(&args.allowed_accounts).map(|names| names.into_iter().map(key).collect());
    let (users, callout) = (users?, &mut account.claims["nats"]["authorization"]);
    if users.is_empty() {
        *callout = json!({});
    }
    set(callout, "auth_users", Some(users));
    set(callout, "allowed_accounts", accounts.transpose()?);
    set(callout, "xkey", args.xkey.as_deref());
    Ok(())
}

pub(crate) fn row(trust: &TrustedOperators, account: &Entity) -> Row {
    Row::new(account, trust.verify(&account.token).err().map(|error| error.to_string()))
}
