//! `nats-rs stream state`.

use cmd_base::account_flag::AccountFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use jetstream_api::{StreamInfo, StreamState};
use serde::Serialize;

use super::info::state_block;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Accepted for compatibility: the command never selects a consumer by itself
    #[arg(long, hide = true)]
    no_select: bool,
    #[command(flatten)]
    account: AccountFlag,
}

/// How many messages a stream holds: programs get what the API says.
#[derive(Debug, Serialize)]
#[serde(transparent)]
struct StateView(StreamState);

impl View for StateView {
    fn view(&self) -> Vec<Block> {
        vec![state_block(&self.0)]
    }
}

/// Shows the state of a stream.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let info = args.account.jetstream(invocation).await?.stream(&args.name).await?;
    show(info, invocation)
}

/// Shows what a stream holds. As the official tool, programs get the whole stream.
pub(super) fn show(info: StreamInfo, invocation: &mut Invocation) -> Result<(), CommandError> {
    Ok(invocation.output.show_as(&StateView(info.state.clone()), || info)?)
}
