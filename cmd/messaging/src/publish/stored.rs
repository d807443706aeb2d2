//! Publishing into streams: each message with its acknowledgement, or all as one batch.

use client::{JetStream, Outgoing};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::shell;
use jetstream_api::headers::{BATCH_COMMIT, BATCH_ID, BATCH_SEQUENCE};
use jetstream_api::{ApiError, ErrorCode, PubAck};

/// Explains why a message was not confirmed.
pub(super) fn failure(subject: &str, error: client::Error, jetstream: &JetStream) -> CommandError {
    let may_be_failover = matches!(error, client::Error::RequestTimeout { .. }) && jetstream.check_is_cluster().is_ok();
    let error = unstored(subject, error);
    if !may_be_failover {
        return error;
    }
    error.hint(
        "the message may have been stored; with -H 'Nats-Msg-Id:{{ID}}', messages are sent again after a failover",
    )
}

/// The one line about a stored message.
pub(super) fn told(ack: &PubAck) -> String {
    let mut text = format!("Stored in stream {} at sequence {}", ack.stream, ack.seq);
    if !ack.domain.is_empty() {
        text += &format!(", domain {}", ack.domain);
    }
    if !ack.value.is_empty() {
        text += &format!(", counter value {}", ack.value);
    }
    if ack.duplicate {
        text += ", duplicate";
    }
    text
}

/// Messages that are stored together or not at all.
///
/// Source: ADR-50, atomic batch publishing.
pub(super) struct Batch {
    id: String,
    sent: u64,
    /// The last message so far; it is sent when another one comes, or as the one that commits.
    last: Option<Outgoing>,
}

impl Batch {
    /// A batch under an id that no other has.
    pub(super) fn new(jetstream: &JetStream) -> Self {
        let inbox = jetstream.connection().new_inbox();
        Self { id: inbox.rsplit('.').next().unwrap_or_default().to_owned(), sent: 0, last: None }
    }

    /// Adds a message.
    pub(super) async fn add(&mut self, jetstream: &JetStream, message: Outgoing) -> Result<(), CommandError> {
        if let Some(earlier) = self.last.replace(message) {
            let Outgoing { subject, headers, payload } = self.numbered(earlier);
            jetstream.publish_unanswered(&subject, headers, payload).await?;
        }
        Ok(())
    }

    /// Sends the last message, with which all of them are stored.
    pub(super) async fn commit(&mut self, jetstream: &JetStream) -> Result<PubAck, CommandError> {
        let Some(last) = self.last.take() else {
            return Err(CommandError::usage("a batch needs at least one message"));
        };
        let mut last = self.numbered(last);
        last.headers.get_or_insert_default().insert(BATCH_COMMIT, "1");
        let Outgoing { subject, headers, payload } = last;
        let ack = jetstream.publish(&subject, headers, payload).await;
        let ack = ack.map_err(|error| failure(&subject, error, jetstream))?;
        // A stream without batches stores each message by itself.
        if ack.batch_id.is_empty() {
            let text = format!(
                "the stream {} does not support atomic batches, so the messages were stored one by one",
                ack.stream
            );
            return Err(CommandError::message(CommandErrorKind::Failed, text).hint_command(
                "allow them",
                shell::Command::new(["stream", "edit"]).name(&ack.stream).flag("--allow-batch"),
            ));
        }
        Ok(ack)
    }

    fn numbered(&mut self, mut message: Outgoing) -> Outgoing {
        self.sent += 1;
        let headers = message.headers.get_or_insert_default();
        headers.insert(BATCH_ID, self.id.as_str());
        headers.insert(BATCH_SEQUENCE, self.sent.to_string());
        message
    }
}

fn unstored(subject: &str, error: client::Error) -> CommandError {
    if matches!(error, client::Error::NoResponders { .. }) {
        let text = format!("no stream stores the subject {subject:?}");
        return CommandError::message(CommandErrorKind::NoResponders, text).hint(
            "list the streams with 'nats-rs stream ls'; 'nats-rs stream edit NAME --subjects SUBJECTS' changes the subjects of one",
        );
    }
    let hint = if let client::Error::Api { error } = &error { hint(error) } else { None };
    let made = CommandError::from(error);
    match hint {
        Some(hint) => made.hint(hint),
        None => made,
    }
}

fn hint(error: &ApiError) -> Option<&'static str> {
    if error.is(ErrorCode::AtomicPublishDisabled) {
        Some("allow atomic batches with 'nats-rs stream edit STREAM --allow-batch'")
    } else if error.is(ErrorCode::MessageSchedulesDisabled) {
        Some("allow schedules with 'nats-rs stream edit STREAM --allow-schedules'")
    } else {
        None
    }
}
