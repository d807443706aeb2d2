//! `nats-rs server report connections`.

use client::{ServerSource, connection_rows};
use cmd_base::connection_report::{ConnectionFlags, show_connections};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::system_account::system_error;

use super::ReportArgs;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only connections of this account
    #[arg(long)]
    account: Option<String>,
    #[command(flatten)]
    flags: ConnectionFlags,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let account = invocation.find_account(source, args.account.as_deref()).await?;
    let mut options = args.flags.options(account.as_deref());
    options.subscriptions = invocation.output.is_official_document();
    let rows = connection_rows(source, &options, &args.common.selection()).await.map_err(system_error)?;
    show_connections(rows, &args.flags, args.common.reverse, invocation)
}
