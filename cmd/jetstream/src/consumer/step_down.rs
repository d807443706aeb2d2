//! `nats-rs consumer cluster step-down`.

use cmd_base::account_flag::AccountFlag;
use cmd_base::change_report::Guard;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use crate::leaders::{self, Asset};

/// Arguments of `step-down`.
#[derive(Debug, clap::Args)]
pub struct StepDownArgs {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    /// Preferred new leader
    #[arg(long, value_name = "SERVER")]
    preferred: Option<String>,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

/// Lets the leader of a consumer step down.
pub(super) async fn step_down(args: &StepDownArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let asset = Asset { stream: &args.stream, consumer: Some(&args.name) };
    leaders::step_down(asset, args.preferred.as_deref(), args.guard, &args.account, invocation).await
}
