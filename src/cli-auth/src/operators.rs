//! `nats-rs auth operator`.

use cli_base::error::{CommandError, CommandErrorKind};
use cli_base::invocation::Invocation;
use jwt::KeyKind;
use serde_json::json;

use crate::claims::{Row, show_change, show_claims, show_rows};
use crate::store::{RootArgs, Store, StoreArgs};
use crate::{Result, accounts, users};

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Create an operator with the system account SYS and its user sys
    Add(AddArgs),
    /// List operators
    #[command(visible_alias = "list")]
    Ls(RootArgs),
    /// Show the claims of an operator
    Info(StoreArgs),
    /// Print a server configuration for an operator
    Config(ConfigArgs),
    /// Check all accounts and users, and list when they expire
    Validate(StoreArgs),
}

/// Arguments of `add`.
#[derive(Debug, clap::Args)]
pub struct AddArgs {
    /// Name of the operator
    name: String,
    /// Require signing keys, so that the seeds of identity keys can be kept offline
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    root: RootArgs,
}

/// Arguments of `config`.
#[derive(Debug, clap::Args)]
pub struct ConfigArgs {
    /// Directory in which the server stores account JWTs
    #[arg(long, value_name = "DIR", default_value = "./jwt")]
    dir: String,
    /// Put all accounts into the configuration instead of using a directory
    #[arg(long, conflicts_with = "dir")]
    memory: bool,
    #[command(flatten)]
    place: StoreArgs,
}

/// Runs a subcommand.
///
/// # Errors
/// The store cannot be used, or `validate` has found problems.
pub fn run(command: &Command, invocation: &mut Invocation) -> Result {
    match command {
        Command::Add(args) => add(args, invocation),
        Command::Ls(root) => show_rows(
            invocation,
            "Operators",
            &Vec::from_iter(root.operators()?.iter().map(|operator| Row::new(operator, None))),
        ),
        Command::Info(place) => show_claims(invocation, &place.open()?.operator),
        Command::Config(args) => Ok(invocation.output.bytes(config(args)?.as_bytes())?),
        Command::Validate(place) => validate(&place.open()?, invocation),
    }
}

fn add(args: &AddArgs, invocation: &mut Invocation) -> Result {
    let mut store = args.root.create(&args.name)?;
    if args.strict {
        store.operator.claims["nats"]["signing_keys"] = json!([store.create_key(KeyKind::Operator)?]);
        store.operator.claims["nats"]["strict_signing_key_usage"] = json!(true);
    }
    let system = store.create_account("SYS")?;
    store.operator.claims["nats"]["system_account"] = json!(system.key());
    store.save_operator()?;
    store.save_account(&system)?;
    users::save(&store, &system, &users::create(&store, &system, "sys", None)?)?;
    show_change(
        invocation,
        "add",
        &store.operator,
        format!("Created operator {:?} with the system account SYS and its user sys", args.name),
    )
}

fn config(args: &ConfigArgs) -> Result<String> {
    let store = args.place.open()?;
    let resolver = if args.memory { "MEMORY".to_owned() } else { format!("{{ type: full, dir: {:?} }}", args.dir) };
    let mut text = format!("operator: {}\nresolver: {resolver}\nresolver_preload {{\n", store.operator.token);
    for account in store.accounts()? {
        if args.memory || store.operator.claims["nats"]["system_account"] == account.key() {
            text += &format!("  # {}\n  {}: {}\n", account.name(), account.key(), account.token);
        }
    }
    Ok(text + "}\n")
}

fn validate(store: &Store, invocation: &mut Invocation) -> Result {
    let mut rows = vec![Row::new(&store.operator, None)];
    for account in store.accounts()? {
        rows.push(accounts::row(&store.trust()?, &account));
        for mut row in users::rows(store, &account)? {
            row.name = format!("{}/{}", account.name(), row.name);
            rows.push(row);
        }
    }
    show_rows(invocation, "JWTs", &rows)?;
    match rows.iter().filter(|row| !matches!(row.status.as_str(), "valid" | "revoked")).count() {
        0 => Ok(()),
        count => Err(CommandError::message(
            CommandErrorKind::Findings,
            format!("{count} of {} JWTs cannot be used", rows.len()),
        )),
    }
}
