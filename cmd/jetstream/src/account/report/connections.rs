//! `nats-rs account report connections`.

use client::account_connection_rows;
use cmd_base::connection_report::{ConnectionFlags, show_connections};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    flags: ConnectionFlags,
    /// Reverse the order
    #[arg(short = 'R', long)]
    reverse: bool,
}

/// Shows connections.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let rows = account_connection_rows(&connection, &args.flags.options(None)).await?;
    show_connections(rows, &args.flags, args.reverse, invocation)
}
