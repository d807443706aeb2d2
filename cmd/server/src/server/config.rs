//! `nats-rs server config`: the configuration of running servers.

use clap::Subcommand;
use client::diagnosis::RollCall;
use client::{Connection, order_server};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::plan::{Plan, listed};
use cmd_base::quantity::counted;
use cmd_base::question::Question;
use cmd_base::system_account::server_id;
use monitor_api::server_subject::{reload_preview_request, reload_request};
use monitor_api::{NoOptions, ReloadEffects};
use serde::Serialize;
use serde_json::json;

use super::{no_answer, system_error};

/// Configuration subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Reload the configuration file of a server, or of all servers
    ///
    /// With --dry-run, each server reads its file, and lists the connections that a reload would close and the subscriptions that
    /// it would end.
    Reload {
        /// Name or ID of the server
        #[arg(value_name = "SERVER", required_unless_present = "all")]
        name: Option<String>,
        /// Reload all servers, one after the other
        #[arg(long, conflicts_with = "name")]
        all: bool,
        #[command(flatten)]
        guard: Guard,
    },
}

#[derive(Debug, Serialize)]
struct Reloaded {
    server: String,
    server_id: String,
    reloaded: bool,
    /// Only in a dry run, and only from servers that know it.
    #[serde(skip_serializing_if = "Option::is_none")]
    effects: Option<ReloadEffects>,
}

impl View for Reloaded {
    fn view(&self) -> Vec<Block> {
        if self.reloaded {
            return vec![Block::sentence(format!("{} reloaded its configuration", self.server))];
        }
        effects_view(&self.server, self.effects.as_ref())
    }
}

fn effects_view(server: &str, effects: Option<&ReloadEffects>) -> Vec<Block> {
    let Some(effects) = effects else {
        let sentence =
            format!("{server} would reload its configuration; its version cannot say whom that would cut off");
        return vec![Block::sentence(sentence)];
    };
    let closed = counted(effects.num_closed, "connection");
    let ended = counted(effects.num_ended_subscriptions, "subscription");
    let mut blocks =
        vec![Block::sentence(format!("{server} would reload its configuration, close {closed} and end {ended}"))];
    let title = |what: &str, shown: usize, all: u64| {
        if shown as u64 == all { what.to_owned() } else { format!("{what}, the first {shown}") }
    };
    if !effects.closed.is_empty() {
        let table = Columns::of(&effects.closed)
            .number("CID", |row| row.cid)
            .text("Kind", |row| &row.kind)
            .text("Name", |row| &row.name)
            .text("Address", |row| &row.address)
            .minor()
            .text("Account", |row| &row.account)
            .text("User", |row| &row.user)
            .text("Reason", |row| &row.reason);
        blocks.push(table.titled(title("Connections that would close", effects.closed.len(), effects.num_closed)));
    }
    let subscriptions = &effects.ended_subscriptions;
    if !subscriptions.is_empty() {
        let table = Columns::of(subscriptions)
            .number("CID", |row| row.cid)
            .text("Name", |row| &row.name)
            .text("Account", |row| &row.account)
            .text("User", |row| &row.user)
            .text("Subject", |row| &row.subject)
            .text("Queue", |row| &row.queue)
            .only_if(subscriptions.iter().any(|row| !row.queue.is_empty()));
        let all = effects.num_ended_subscriptions;
        blocks.push(table.titled(title("Subscriptions that would end", subscriptions.len(), all)));
    }
    blocks.extend(effects.gaps.iter().map(|gap| Block::sentence(format!("Warning: {gap}"))));
    blocks
}

/// Runs one of them.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let Command::Reload { name, guard, .. } = command;
    let Some(name) = name else { return reload_all(guard, invocation).await };
    let reloaded = guard.allows(invocation, &format!("Reload the configuration of {name}?")).await?;
    let connection = invocation.connect().await?;
    let server_id = server_id(&connection, &name).await?;
    let server = if reloaded { reload(&connection, &server_id).await? } else { name };
    let effects = if reloaded { None } else { preview(&connection, &server_id).await? };
    Ok(invocation.output.show(&Reloaded { server, server_id, reloaded, effects })?)
}

/// Returns `None` for nats-server and nats-rs 0.7.0, which do not have the request.
async fn preview(connection: &Connection, id: &str) -> Result<Option<ReloadEffects>, CommandError> {
    let answer = match order_server(connection, &reload_preview_request(id), &NoOptions {}).await {
        Ok(answer) => answer,
        Err(client::Error::NoResponders { .. }) => return Ok(None),
        Err(error) => return Err(system_error(error)),
    };
    let report = answer.report.map_err(|error| CommandError::message(CommandErrorKind::Failed, error.description))?;
    let effects = serde_json::from_value(report.unwrap_or_default());
    effects.map(Some).map_err(|error| CommandError::new(CommandErrorKind::Failed, error))
}

/// Returns the name of the server.
async fn reload(connection: &Connection, id: &str) -> Result<String, CommandError> {
    let answer = order_server(connection, &reload_request(id), &NoOptions {}).await.map_err(system_error)?;
    match answer.report {
        Ok(_) => Ok(answer.server.name),
        Err(error) => Err(CommandError::message(CommandErrorKind::Failed, error.description)
            .hint("the server kept its previous configuration; see its log")),
    }
}

async fn reload_all(guard: Guard, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let roll_call = RollCall::take(&connection, invocation.timeout()).await.map_err(system_error)?;
    let mut servers: Vec<_> = roll_call.servers().collect();
    let missing = roll_call.missing();
    if servers.is_empty() {
        return Err(no_answer());
    }
    // The new configuration may end this connection, so its server comes last.
    let own = connection.server_info().server_id;
    servers.sort_by_key(|server| server.id == own);
    let mut plan = Plan::default();
    plan.step(format!("reload the configuration files of {}", listed(servers.iter().map(|server| &server.name))));
    if !missing.is_empty() {
        plan.warn(format!("not reloaded, because they do not respond: {}", listed(&missing)));
    }
    let question = Question::of_ours(format!("Reload {}?", counted(servers.len() as u64, "server")));
    let is_approved = plan.is_approved(guard, question, invocation).await?;
    let mut rows = Vec::new();
    let mut failures = Vec::new();
    let mut done = Vec::new();
    for server in &servers {
        let outcome = if is_approved {
            reload(&connection, &server.id).await.map(|_| None)
        } else {
            preview(&connection, &server.id).await
        };
        if let Ok(effects) = &outcome
            && !is_approved
            && invocation.output.is_table()
        {
            invocation.output.blocks(&effects_view(&server.name, effects.as_ref()))?;
        }
        let (effects, error) = match outcome {
            Ok(effects) => (effects, None),
            Err(error) => (None, Some(error)),
        };
        let reloaded = is_approved && error.is_none();
        let reason = error.as_ref().map(CommandError::summary);
        match &reason {
            Some(reason) if !is_approved => invocation.remark(&format!("{}: {reason}", server.name)),
            Some(reason) => invocation.remark(&format!("{} was not reloaded: {reason}", server.name)),
            None => done.push(&server.name),
        }
        let mut row = json!({"server": server.name, "server_id": server.id, "reloaded": reloaded, "error": reason});
        if let Some(effects) = effects {
            row["effects"] = json!(effects);
        }
        rows.push(row);
        failures.extend(error);
    }
    for name in &missing {
        rows.push(json!({"server": name, "server_id": null, "reloaded": false, "error": "it does not respond"}));
        let error = CommandError::message(CommandErrorKind::Timeout, format!("{name} does not respond"));
        failures.extend(is_approved.then_some(error));
    }
    let total = rows.len();
    let sentence = if done.is_empty() { "reloaded no server".to_owned() } else { format!("reloaded {}", listed(done)) };
    plan.report(ChangeReport::new("reload", guard.is_dry(), sentence).with("servers", rows), invocation)?;
    if !is_approved {
        return CommandError::of_many(
            failures,
            total,
            "the dry run failed on every server",
            "servers failed the dry run",
        );
    }
    CommandError::of_many(failures, total, "no server was reloaded", "servers were not reloaded")
}
