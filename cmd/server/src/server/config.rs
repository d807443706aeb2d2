//! `nats-rs server config`: the configuration of running servers.

use clap::Subcommand;
use client::{order_server, server_id};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use monitor_api::NoOptions;
use monitor_api::server_subject::reload_request;
use serde::Serialize;

use super::system_error;

/// Configuration subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Reload the configuration file of a server
    Reload {
        /// Name or ID of the server
        #[arg(value_name = "SERVER")]
        name: String,
        /// Do not ask for confirmation, like --yes
        #[arg(short, long)]
        force: bool,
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
        vec![Block::sentence(format!("{} reloaded its configuration", self.server))]
    }
}

/// Runs one of them.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let Command::Reload { name, force } = command;
    if !force {
        invocation.confirm(&format!("Reload the configuration of {name}?")).await?;
    }
    let connection = invocation.connect().await?;
    let id = server_id(&connection, &name).await.map_err(system_error)?;
    let answer = order_server(&connection, &reload_request(&id), &NoOptions {}).await.map_err(system_error)?;
    if let Err(error) = answer.report {
        return Err(CommandError::message(CommandErrorKind::Failed, error.description)
            .hint("the server kept its previous configuration; see its log"));
    }
    let reloaded = Reloaded { server: answer.server.name, server_id: id, reloaded: true };
    Ok(invocation.output.show(&reloaded)?)
}
