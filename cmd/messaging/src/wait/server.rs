//! `nats-rs wait server`.

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::wait::{Progress, Times};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    times: Times,
}

/// Waits until a connection can be made and used.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    args.times
        .wait_for("a reachable server", invocation, async |invocation| {
            invocation.connect().await?.sync().await?;
            Ok(Progress::Done(()))
        })
        .await
}
