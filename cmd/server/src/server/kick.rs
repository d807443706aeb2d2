//! `nats-rs server request kick`: closes the connection of a client.

use client::order_server;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use cmd_base::question::Question;
use cmd_base::system_account::server_id;
use monitor_api::ConnectionRequest;
use monitor_api::server_subject::kick_request;
use serde::Serialize;

use super::system_error;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Connection ID, as shown by 'server report connections'
    client: u64,
    /// Name or ID of its server
    #[arg(value_name = "SERVER")]
    at: String,
}

#[derive(Debug, Serialize)]
struct Kicked {
    server: String,
    server_id: String,
    cid: u64,
}

impl View for Kicked {
    fn view(&self) -> Vec<Block> {
        vec![Block::sentence(format!("Closed connection {} of {}", self.cid, self.server))]
    }
}

/// Closes the connection.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    invocation.confirm(Question::of_ours(format!("Disconnect client {} of {}?", args.client, args.at))).await?;
    let connection = invocation.connect().await?;
    let id = server_id(&connection, &args.at).await?;
    let request = ConnectionRequest { cid: args.client };
    let answer = order_server(&connection, &kick_request(&id), &request).await.map_err(system_error)?;
    if let Err(error) = answer.report {
        return Err(CommandError::message(CommandErrorKind::NotFound, error.description));
    }
    Ok(invocation.output.show(&Kicked { server: answer.server.name, server_id: id, cid: args.client })?)
}
