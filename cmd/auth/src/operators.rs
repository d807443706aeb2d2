//! `nats-rs auth operator`.

use std::path::PathBuf;
use std::time::Duration;

use cmd_base::argument;
use cmd_base::change_report::Guard;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jwt::KeyKind;
use serde_json::json;

use crate::claims::{Labels, append, list, remove, set};
use crate::listing::{InfoArgs, ListArgs, Row, show_change, show_items, show_planned};
use crate::location::{OperatorArgs, RootArgs, select};
use crate::store::{Entity, Store, read_seed, read_token, refused};
use crate::{Result, backup, overview, users};

const RESTART_HINT: &str = "servers need its new JWT and a restart";

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Create an operator with the system account SYS and its user sys
    Add {
        /// Name of the operator
        name: String,
        /// Also create a signing key
        #[arg(long)]
        signing_key: bool,
        /// Its claims.
        #[command(flatten)]
        settings: Settings,
        /// The store.
        #[command(flatten)]
        root: RootArgs,
    },
    /// Change an operator
    #[command(visible_alias = "update")]
    Edit {
        /// The operator.
        #[command(flatten)]
        target: OperatorArgs,
        /// Its claims.
        #[command(flatten)]
        settings: Settings,
        /// Name or public key of the system account
        #[arg(long, value_name = "ACCOUNT")]
        system_account: Option<String>,
    },
    /// List operators
    #[command(visible_alias = "list")]
    Ls {
        /// The form.
        #[command(flatten)]
        form: ListArgs,
        /// The store.
        #[command(flatten)]
        root: RootArgs,
    },
    /// Show the claims of an operator
    #[command(aliases = ["i", "show", "view"])]
    Info {
        /// The operator.
        #[command(flatten)]
        target: OperatorArgs,
        /// The form.
        #[command(flatten)]
        form: InfoArgs,
    },
    /// Choose the operator that commands use by default
    Select(OperatorArgs),
    /// Print a server configuration for an operator
    Config(ConfigArgs),
    /// Check all accounts, imports and users
    Validate(OperatorArgs),
    /// List the JWTs and activations that expire, earliest first
    Expirations {
        /// The operator.
        #[command(flatten)]
        target: OperatorArgs,
        /// List only those that expire within this time; exit status 4 if there are any
        #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
        within: Option<Duration>,
    },
    /// Print the accounts and their imports as a Mermaid diagram
    Diagram(OperatorArgs),
    /// Add the JWT of an operator to the store, or update it
    Import {
        /// File with the JWT
        file: PathBuf,
        /// Files with the seeds of its identity key and signing keys
        seeds: Vec<PathBuf>,
        /// The store.
        #[command(flatten)]
        root: RootArgs,
    },
    /// Write all JWTs and seeds of an operator to one file
    Backup(backup::BackupArgs),
    /// Create an operator from a backup
    Restore(backup::BackupArgs),
    /// Replace the identity key, and sign the accounts of the old one again
    Reissue {
        /// The operator.
        #[command(flatten)]
        target: OperatorArgs,
        /// The confirmation.
        #[command(flatten)]
        guard: Guard,
    },
    /// Add, list and remove signing keys
    #[command(subcommand, aliases = ["sk", "s"])]
    Keys(KeysCommand),
}

/// The subcommands of `keys`.
#[derive(Debug, clap::Subcommand)]
pub enum KeysCommand {
    /// Create a signing key
    Add(OperatorArgs),
    /// List signing keys
    #[command(visible_alias = "list")]
    Ls(OperatorArgs),
    /// Remove a signing key that no account depends on
    Rm {
        /// Name of the operator
        operator: String,
        /// Public signing key
        key: String,
        /// The store.
        #[command(flatten)]
        root: RootArgs,
        /// The confirmation.
        #[command(flatten)]
        guard: Guard,
    },
}

/// Flags of `add` and `edit`.
#[derive(Debug, clap::Args)]
pub struct Settings {
    /// Require signing keys, so that the seeds of identity keys can be kept offline
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    strict: Option<bool>,
    /// URLs of the servers, for tools
    #[arg(long, value_name = "URLS", value_delimiter = ',')]
    service: Vec<String>,
    /// URL that nsc pushes accounts to
    #[arg(long, value_name = "URL")]
    account_server: Option<String>,
    #[command(flatten)]
    labels: Labels,
}

impl Settings {
    fn apply(&self, store: &mut Store, wants_key: bool) -> Result {
        let is_service_url = |url: &&str| {
            url.split_once("://").is_some_and(|(scheme, rest)| {
                ["nats", "tls", "ws", "wss"].contains(&scheme) && !rest.is_empty() && !rest.contains(['@', '/'])
            })
        };
        if !list(&self.service).iter().flatten().all(is_service_url) {
            return Err(CommandError::usage(
                "--service takes URLs such as nats://host:4222, without a login or a path",
            ));
        }
        if self.account_server.as_ref().is_some_and(|url| !url.is_empty() && !url.contains("://")) {
            return Err(CommandError::usage("--account-server takes a URL such as nats://host:4222"));
        }
        if wants_key || (self.strict == Some(true) && store.operator.signing_keys().next().is_none()) {
            add_key(store)?;
        }
        let claims = &mut store.operator.claims;
        self.labels.apply(claims);
        set(claims, "nats/strict_signing_key_usage", self.strict);
        set(claims, "nats/operator_service_urls", list(&self.service));
        set(claims, "nats/account_server_url", self.account_server.as_deref());
        Ok(())
    }
}

/// Arguments of `config`.
#[derive(Debug, clap::Args)]
pub struct ConfigArgs {
    #[command(flatten)]
    target: OperatorArgs,
    /// Directory in which the server stores account JWTs
    #[arg(long, value_name = "DIR", default_value = "./jwt")]
    dir: String,
    /// Let 'account push --prune' delete accounts
    #[arg(long)]
    allow_delete: bool,
    /// Fetch accounts from other servers instead of storing all
    #[arg(long, conflicts_with = "allow_delete")]
    cache: bool,
    /// Put all accounts into the configuration instead of using a directory
    #[arg(long, conflicts_with_all = ["dir", "cache", "allow_delete"])]
    memory: bool,
    /// Bearer user for clients that send no JWT, such as AUTH/guest
    #[arg(long, value_name = "ACCOUNT/USER")]
    sentinel: Option<String>,
}

/// Runs a subcommand.
///
/// # Errors
/// The store cannot be used, or a check has found problems.
pub(crate) async fn run(command: &Command, invocation: &mut Invocation) -> Result {
    match command {
        Command::Add { name, signing_key, settings, root } => {
            let mut store = root.create(|stores, keys| Entity::create(stores, KeyKind::Operator, name, keys))?;
            settings.apply(&mut store, *signing_key)?;
            let mut system = store.create_account("SYS")?;
            store.operator.claims["nats"]["system_account"] = json!(system.key());
            store.save_operator()?;
            store.save_account(&mut system)?;
            users::save(&store, &system, &mut users::create(&store, &system, "sys", None)?)?;
            let sentence = format!("Created operator {name:?} with the system account SYS and its user sys");
            show_change(invocation, "add", &store.operator, sentence)
        }
        Command::Edit { target, settings, system_account } => {
            let mut store = target.open()?;
            settings.apply(&mut store, false)?;
            let system = system_account.as_deref().map(|name| store.account_key(name)).transpose()?;
            set(&mut store.operator.claims, "nats/system_account", system);
            save(&mut store, "Changed", invocation)
        }
        Command::Ls { form, root } => {
            let operators = root.operators()?;
            let rows = operators.iter().map(|operator| Row::new(operator.name(), &operator.claims, None));
            form.show(invocation, "Operators", &Vec::from_iter(rows))
        }
        Command::Info { target, form } => form.show(invocation, &target.open()?.operator),
        Command::Select(target) => {
            let operator = target.open()?.operator;
            select(operator.name())?;
            show_change(invocation, "select", &operator, format!("Selected operator {:?}", operator.name()))
        }
        Command::Config(args) => Ok(invocation.output.bytes(config(args)?.as_bytes())?),
        Command::Validate(target) => overview::validate(&target.open()?, invocation),
        Command::Expirations { target, within } => overview::expirations(&target.open()?, *within, invocation),
        Command::Diagram(target) => Ok(invocation.output.bytes(overview::diagram(&target.open()?)?.as_bytes())?),
        Command::Import { file, seeds, root } => {
            let token = read_token(file)?;
            let store = root.create(|stores, _| Entity::adopt(stores, KeyKind::Operator, None, &token))?;
            seeds.iter().try_for_each(|file| store.add_seed(&read_seed(file)?).map(drop))?;
            store.write_operator()?;
            show_change(invocation, "import", &store.operator, format!("Imported operator {:?}", store.operator.name()))
        }
        Command::Backup(args) => backup::write(args, invocation),
        Command::Restore(args) => backup::restore(args, invocation),
        Command::Reissue { target, guard } => {
            let mut store = target.open()?;
            let what = format!("the identity key of operator {:?}", store.operator.name());
            if !guard.allows(invocation, format!("Replace {what}?").as_str()).await? {
                return show_planned(invocation, "reissue", &store.operator, format!("replaced {what}"));
            }
            let old = store.operator.key().to_owned();
            store.operator.claims["sub"] = json!(store.create_key(KeyKind::Operator)?);
            store.save_operator()?;
            for mut account in store.accounts()?.into_iter().filter(|account| account.issuer() == old) {
                store.save_account(&mut account)?;
            }
            let sentence = format!("Replaced {what}; {RESTART_HINT}, and then 'nats-rs auth account push --all'");
            show_change(invocation, "reissue", &store.operator, sentence)
        }
        Command::Keys(command) => run_keys(command, invocation).await,
    }
}

async fn run_keys(command: &KeysCommand, invocation: &mut Invocation) -> Result {
    match command {
        KeysCommand::Add(target) => {
            let mut store = target.open()?;
            let key = add_key(&mut store)?;
            save(&mut store, &format!("Added signing key {key} to"), invocation)
        }
        KeysCommand::Ls(target) => {
            let store = target.open()?;
            let accounts = store.accounts()?;
            let item = |key: &str| {
                let signed = accounts.iter().filter(|account| account.issuer() == key).count();
                json!({ "key": key, "accounts": signed, "has_seed": store.key_pair(key).is_ok() })
            };
            let columns = [("Key", "key"), ("Accounts", "accounts"), ("Has Seed", "has_seed")];
            show_items(invocation, "Signing Keys", &Vec::from_iter(store.operator.signing_keys().map(item)), &columns)
        }
        KeysCommand::Rm { operator, key, root, guard } => {
            let mut store = root.open(Some(operator))?;
            store.operator.signing_key(key)?;
            if let Some(account) = store.accounts()?.iter().find(|account| account.issuer() == key) {
                return Err(refused(format!("this key has signed account {:?}", account.name()))
                    .hint("sign the accounts with another key: 'nats-rs auth account sign --all --key KEY'"));
            }
            if !guard.allows(invocation, format!("Remove signing key {key}?").as_str()).await? {
                return show_planned(invocation, "edit", &store.operator, format!("removed signing key {key}"));
            }
            remove(&mut store.operator.claims["nats"]["signing_keys"], |item| item == key);
            save(&mut store, &format!("Removed signing key {key} from"), invocation)
        }
    }
}

fn add_key(store: &mut Store) -> Result<String> {
    let key = store.create_key(KeyKind::Operator)?;
    append(&mut store.operator.claims["nats"]["signing_keys"], json!(key));
    Ok(key)
}

fn save(store: &mut Store, done: &str, invocation: &mut Invocation) -> Result {
    store.save_operator()?;
    let trust = store.trust()?;
    if store.accounts()?.iter().any(|account| !trust.contains(account.issuer())) {
        invocation
            .remark("warning: servers will reject some JWTs; run 'nats-rs auth account sign --all', then 'validate'");
    }
    let sentence = format!("{done} operator {:?}; {RESTART_HINT}", store.operator.name());
    show_change(invocation, "edit", &store.operator, sentence)
}

fn config(args: &ConfigArgs) -> Result<String> {
    let store = args.target.open()?;
    let resolver = if args.memory {
        "MEMORY".to_owned()
    } else {
        let kind = if args.cache { "cache" } else { "full" };
        let delete = args.allow_delete.then_some(", allow_delete: true");
        format!("{{ type: {kind}, dir: {:?}{} }}", args.dir, delete.unwrap_or_default())
    };
    let mut text = format!("operator: {}\nresolver: {resolver}\n", store.operator.token);
    if let Some(sentinel) = &args.sentinel {
        let names = sentinel.split_once('/').ok_or_else(|| CommandError::usage("--sentinel takes ACCOUNT/USER"))?;
        let account = store.account(names.0)?;
        let user = account.user(names.1)?;
        let scope = account.signing_key(user.issuer()).ok().and_then(|key| key.get("template"));
        if scope.unwrap_or(&user.claims["nats"])["bearer_token"] != true {
            return Err(CommandError::usage(format!("user {sentinel} is not a bearer user; create one with --bearer")));
        }
        text += &format!("default_sentinel: {}\n", user.token);
    }
    text += "resolver_preload {\n";
    for account in store.accounts()?.iter().filter(|account| args.memory || store.is_system(account)) {
        text += &format!("  # {}\n  {}: {}\n", account.name(), account.key(), account.token);
    }
    Ok(text + "}\n")
}
