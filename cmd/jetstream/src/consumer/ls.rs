//! `nats-rs consumer ls`.

use cmd_base::account_flag::{AccountsFlag, Row};
use cmd_base::condition::ExpressionFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::report::blocks;
use crate::official;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream; default: all streams
    #[arg(conflicts_with = "all_accounts")]
    stream: Option<String>,
    /// Print only names
    #[arg(short, long)]
    names: bool,
    #[command(flatten)]
    condition: ExpressionFlag,
    /// Accepted for compatibility
    #[arg(long, hide = true)]
    no_select: bool,
    #[command(flatten)]
    accounts: AccountsFlag,
}

/// Lists the consumers.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    if let Some(stream) = args.stream.as_ref().filter(|_| args.names && !args.condition.is_given()) {
        let names = args.accounts.one.jetstream(invocation).await?.consumer_names(stream).await?;
        return Ok(invocation.output.show_names(&names)?);
    }
    let mut listed = args.accounts.consumers(args.stream.as_deref(), invocation).await?;
    args.condition.retain(&mut listed)?;
    if args.names {
        let names: Vec<String> = listed.iter().map(Row::title).collect();
        return Ok(invocation.output.show_names(&names)?);
    }
    let view = |consumers: &[_]| blocks(consumers, false);
    invocation.output.show_list_as(&listed, view, || official::consumer_names(&listed))?;
    Ok(())
}
