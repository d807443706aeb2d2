//! `nats-rs wait servers COUNT`.

use bytes::Bytes;
use client::{Patience, gather};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::wait::{Progress, Times};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Number of servers
    #[arg(value_parser = clap::value_parser!(u64).range(1..=100_000))]
    count: u64,
    #[command(flatten)]
    times: Times,
}

/// Waits until enough servers answer a ping of the system account.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let wanted = usize::try_from(args.count).unwrap_or(usize::MAX);
    args.times
        .wait_for(&format!("a group of {wanted} servers"), invocation, async |invocation| {
            let connection = invocation.connect().await?;
            let subject = "$SYS.REQ.SERVER.PING";
            let answers = gather(&connection, subject, Bytes::new(), Patience::UNTIL_QUIET).await;
            match answers {
                Ok(answers) if answers.len() >= wanted => Ok(Progress::Done(())),
                Ok(answers) => Ok(Progress::Waiting(format!("{} of {wanted} servers responded", answers.len()))),
                Err(client::Error::NoResponders { .. }) => Err(needs_system_account()),
                Err(error) => Err(error.into()),
            }
        })
        .await
}

/// Requests to servers reach nobody from another account.
pub(super) fn needs_system_account() -> CommandError {
    CommandError::message(CommandErrorKind::Denied, "no server responds to this user")
        .hint("server requests need a system account user")
}
