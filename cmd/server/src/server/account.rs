//! `nats-rs server account`: an account as servers know it, and its end.

use clap::Subcommand;
use client::{ServerAnswer, ServerSelection, ServerSource};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::quantity;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{AccountInfo, Accountz, AccountzOptions};
use serde::Serialize;

use super::source::SourceArgs;
use super::{no_answer, system_error};

/// What can be done with accounts.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show an account: connections, imports and exports, mappings
    #[command(visible_alias = "i")]
    Info(InfoArgs),
    /// Delete all streams and consumers of an account
    Purge(PurgeArgs),
}

/// Arguments of `info`.
#[derive(Debug, clap::Args)]
pub struct InfoArgs {
    /// Name of the account
    account: String,
    /// Name of the server to query; default: the first one that responds
    #[arg(long, value_name = "SERVER")]
    host: Option<String>,
    #[command(flatten)]
    source: SourceArgs,
}

/// Arguments of `purge`.
#[derive(Debug, clap::Args)]
pub struct PurgeArgs {
    /// Name of the account
    account: String,
    #[command(flatten)]
    guard: Guard,
}

/// Runs one of them.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Info(args) => info(&args, invocation).await,
        Command::Purge(args) => purge(&args, invocation).await,
    }
}

async fn info(args: &InfoArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let source = args.source.open(invocation).await?;
    let servers = args.host.clone().map_or(ServerSelection::All, ServerSelection::One);
    let key = invocation.find_account(&source, Some(&args.account)).await?.unwrap_or_default();
    let account = find(&key, &source, &servers).await?;
    Ok(invocation.output.show(&AccountView(account))?)
}

/// What a server says about an account.
async fn find(name: &str, source: &ServerSource, servers: &ServerSelection) -> Result<AccountInfo, CommandError> {
    let options = AccountzOptions { account: name.to_owned() };
    let answers: Vec<ServerAnswer<Accountz>> =
        source.ask(ServerRequest::Accountz, &options, servers, None).await.map_err(system_error)?;
    // A leafnode may be first to respond, and have other accounts.
    let connected = match source {
        ServerSource::Connection(connection) => connection.server_info().server_id,
        ServerSource::Archive(_) => String::new(),
    };
    let rank = |answer: &ServerAnswer<Accountz>| (answer.report.is_err(), answer.server.id != connected);
    let answer = answers.into_iter().min_by_key(rank).ok_or_else(no_answer)?;
    let unknown = |reason: &str| {
        CommandError::message(CommandErrorKind::NotFound, format!("no account {name:?}: {reason}"))
            .look_up(Lookup::Account(name.to_owned()))
            .hint("'nats-rs server request accounts' lists them")
    };
    let report = answer.report.map_err(|error| unknown(&error.description))?;
    report.account_detail.map(|account| *account).ok_or_else(|| unknown("the server does not know it"))
}

async fn purge(args: &PurgeArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    // A domain would lead to another JetStream than the one that is meant.
    if !invocation.context()?.jetstream.domain.is_empty() {
        return Err(CommandError::usage("accounts are purged in the system account, which has no domains")
            .hint("leave out --js-domain, or use a context without one"));
    }
    let jetstream = invocation.jetstream().await?;
    let source = ServerSource::Connection(jetstream.connection().clone());
    // Servers confirm the end of accounts that never were.
    let key = invocation.find_account(&source, Some(&args.account)).await?.unwrap_or_default();
    find(&key, &source, &ServerSelection::All).await?;
    let question = format!("Delete all streams of the account {} with their messages, for good?", args.account);
    if args.guard.allows(invocation, &question).await? {
        jetstream.purge_account(&key).await?;
    }
    let sentence = format!("deleted all streams of the account {}", args.account);
    let report = ChangeReport::new("purge_account", args.guard.is_dry(), sentence);
    Ok(invocation.output.show(&report.with("account", args.account.clone()))?)
}

/// An account: programs get what the server says.
#[derive(Debug, Serialize)]
#[serde(transparent)]
struct AccountView(AccountInfo);

impl View for AccountView {
    fn view(&self) -> Vec<Block> {
        let account = &self.0;
        let status = &account.status;
        let yes = |is_so: bool| if is_so { "yes" } else { "no" };
        let head = Fields::titled(format!("Account {}", status.account_name))
            .row("Clients", quantity::count(status.client_connections))
            .row("Leaf Nodes", quantity::count(status.leafnode_connections))
            .row("Subscriptions", quantity::count(status.subscriptions))
            .row("JetStream", yes(status.jetstream_enabled))
            .row("System Account", yes(status.is_system))
            .row("Expired", yes(status.expired))
            .row("Complete", yes(status.complete))
            .row_if("Issuer", &account.claims.issuer_key)
            .row_if("Tags", account.claims.tags.join(", "));
        let mut blocks = vec![Block::Fields(head)];
        blocks.extend(self.mappings());
        blocks.extend(self.imports());
        blocks.extend(self.exports());
        blocks
    }
}

impl AccountView {
    fn mappings(&self) -> Option<Block> {
        let mut rows = Vec::new();
        for (subject, destinations) in &self.0.mappings {
            rows.extend(destinations.iter().map(|to| (subject, to)));
        }
        let columns = Columns::of(&rows)
            .text("From", |(subject, _)| subject)
            .text("To", |(_, to)| &to.subject)
            .number("Weight", |(_, to)| format!("{}%", to.weight))
            .text("Cluster", |(_, to)| &to.cluster);
        (!self.0.mappings.is_empty()).then(|| columns.titled("Mappings"))
    }

    fn imports(&self) -> Option<Block> {
        let columns = Columns::of(&self.0.imports)
            .text("Subject", |import| &import.subject)
            .text("Kind", |import| word(&import.kind))
            .text("Account", |import| &import.account)
            .text("Here as", |import| if import.local_subject.is_empty() { &import.to } else { &import.local_subject });
        (!self.0.imports.is_empty()).then(|| columns.titled("Imports"))
    }

    fn exports(&self) -> Option<Block> {
        let columns = Columns::of(&self.0.exports)
            .text("Subject", |export| &export.subject)
            .text("Kind", |export| word(&export.kind))
            .text("Accounts", |export| match export.approved_accounts.as_slice() {
                [] => "all".to_owned(),
                accounts => accounts.join(", "),
            });
        (!self.0.exports.is_empty()).then(|| columns.titled("Exports"))
    }
}

/// The word that the API has for a value.
fn word(value: &impl Serialize) -> String {
    let value = serde_json::to_value(value).unwrap_or_default();
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
