//! `nats-rs server config`: the configuration of running servers.

use clap::Subcommand;
use client::diagnosis::RollCall;
use client::{Connection, order_server};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::plan::{Plan, listed};
use cmd_base::quantity::counted;
use cmd_base::question::Question;
use cmd_base::system_account::server_id;
use monitor_api::NoOptions;
use monitor_api::server_subject::reload_request;
use serde::Serialize;
use serde_json::json;

use super::{no_answer, system_error};

/// Configuration subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Reload the configuration file of a server, or of all servers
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
}

impl View for Reloaded {
    fn view(&self) -> Vec<Block> {
        let what = if self.reloaded { "reloaded" } else { "would reload" };
        vec![Block::sentence(format!("{} {what} its configuration", self.server))]
    }
}

/// Runs one of them.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let Command::Reload { name, guard, .. } = command;
    let Some(name) = name else { return reload_all(guard, invocation).await };
    let reloaded = guard.allows(invocation, &format!("Reload the configuration of {name}?")).await?;
    let connection = invocation.connect().await?;
    let server_id = server_id(&connection, &name).await?;
    let server = if reloaded { reload(&connection, &server_id).await? } else { name };
    Ok(invocation.output.show(&Reloaded { server, server_id, reloaded })?)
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
        let error = if is_approved { reload(&connection, &server.id).await.err() } else { None };
        let reloaded = is_approved && error.is_none();
        let reason = error.as_ref().map(CommandError::summary);
        match &reason {
            Some(reason) => invocation.remark(&format!("{} was not reloaded: {reason}", server.name)),
            None => done.push(&server.name),
        }
        rows.push(json!({"server": server.name, "server_id": server.id, "reloaded": reloaded, "error": reason}));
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
    CommandError::of_many(failures, total, "no server was reloaded", "servers were not reloaded")
}
