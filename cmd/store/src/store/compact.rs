//! `nats-rs store compact`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use store_inspect::change::plan_compaction;

use super::changing::{ChangeArgs, propose};
use super::place::{StoreArgs, inspect_error, now};

/// By default, every block with a deleted message is rewritten. `store du` reports what that reclaims.
pub(super) const LIVE_BELOW: u64 = 100;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to compact; default: all
    streams: Vec<String>,
    /// Only rewrite blocks in which less than this percentage is live
    #[arg(long, value_name = "PERCENT", default_value_t = LIVE_BELOW, value_parser = clap::value_parser!(u64).range(1..=100))]
    live_below: u64,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Gives back the space of deleted messages.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.change.open(&args.store, invocation)?;
    let streams = place.streams(&args.streams)?;
    let plan = plan_compaction(&place.root, &streams, &place.keys, args.live_below, now()).map_err(inspect_error)?;
    propose(&plan, &place, &args.change, None, invocation).await
}
