//! `nats-rs wait responder SUBJECT`.

use bytes::Bytes;
use client::HeaderMap;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::wait::{Progress, Times};
use monitor_api::message_trace::TraceEvent;

use crate::trace;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The subject
    subject: String,
    #[command(flatten)]
    times: Times,
}

/// Waits until a traced message, which is not delivered, would go out somewhere.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let subject = args.subject.clone();
    args.times.wait_for(&format!("a subscriber on {subject:?}"), invocation, async |invocation| {
        let connection = invocation.connect().await?;
        if !connection.server_info().is_at_least(2, 11) {
            let message = "checking for subscribers needs nats-server 2.11 or later";
            return Err(CommandError::message(CommandErrorKind::Failed, message));
        }
        let collector = trace::collect(&connection, &subject, HeaderMap::new(), Bytes::new(), false).await?;
        let goes_out = |step: &TraceEvent| matches!(step, TraceEvent::Egress(egress) if egress.error.is_empty());
        match collector.into_tree() {
            Some(report) if report.events.iter().any(goes_out) => Ok(Progress::Done(())),
            Some(report) if trace::ends_at_import(&report) => Ok(Progress::Waiting(format!(
                "{subject:?} is imported, and no subscriber is visible; an account shows them only with 'allow_trace'"
            ))),
            Some(_) => Ok(Progress::Waiting(format!("{subject:?} has no subscriber"))),
            None => Ok(Progress::Waiting("the server did not send a trace".to_owned())),
        }
    })
    .await
}
