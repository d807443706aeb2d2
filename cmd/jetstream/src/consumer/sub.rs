//! `nats-rs consumer sub`.

use std::pin::pin;

use cmd_base::consuming::{Printed, pulled};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::next::print_message;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    /// Acknowledge messages (default)
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", hide = true)]
    ack: Option<bool>,
    /// Do not acknowledge messages
    #[arg(long, conflicts_with = "ack")]
    no_ack: bool,
    /// Print only message bodies, unchanged
    #[arg(short, long)]
    raw: bool,
    /// Queue group to join, for push consumers; default: the consumer's delivery group
    #[arg(long, value_name = "GROUP")]
    deliver_group: Option<String>,
    /// Exit after this many messages
    #[arg(long, value_name = "COUNT")]
    count: Option<u64>,
}

/// Prints messages until it is interrupted.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = jetstream.consumer(&args.stream, &args.name).await?;
    let mut messages = jetstream.deliveries(&info, args.deliver_group.as_deref()).await?;
    invocation.output.expect_records();
    let mut stop = pin!(invocation.interrupted());
    let mut printed = Printed::new(&jetstream, b"+ACK");
    let mut taken = 0;
    let mut ended = Ok(());
    while args.count.is_none_or(|count| taken < count) {
        let wanted = args.count.map_or(u64::MAX, |count| count - taken);
        let next = async {
            tokio::select! {
                biased;
                _ = &mut stop => Ok(None),
                message = messages.next(wanted) => pulled(&jetstream, &args.stream, &args.name, message).await.map(Some),
            }
        };
        let message = match printed.before(next, &mut invocation.output).await? {
            Ok(Some(message)) => message,
            end => {
                ended = end.map(drop);
                break;
            }
        };
        taken += 1;
        print_message(&args.stream, &args.name, &message, taken, args.raw, invocation)?;
        if !args.no_ack && args.ack != Some(false) {
            printed.add(message.reply);
        }
        if messages.is_batch_over() {
            printed.acknowledge(&mut invocation.output).await?;
        }
    }
    printed.acknowledge(&mut invocation.output).await.and(ended)
}
