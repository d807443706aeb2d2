//! Counts what streams and the API reject, drop or repeat.

use clock::Moment;
use jetstream::{Content, Occurrence};
use jetstream_api::{ApiError, ErrorCode};
use monitor_api::{Symptom, without_quoted};
use server_core::Symptoms;

pub(crate) fn record_of_stream(
    symptoms: &Symptoms,
    (account, stream): (&str, &str),
    now: Moment,
    occurrence: Occurrence<'_>,
) {
    let record = |symptom, detail: &dyn Fn() -> String| {
        symptoms.record(symptom, account, now, || format!("stream {stream}: {}", detail()));
    };
    match occurrence {
        // Its text has a header of a message.
        Occurrence::Rejected(error) if error.is(ErrorCode::StreamWrongLastMsgId) => {
            record(Symptom::of_rejected_publish(error), &|| "wrong last msg ID".to_owned());
        }
        Occurrence::Rejected(error) => {
            record(Symptom::of_rejected_publish(error), &|| without_quoted(&explained(error)))
        }
        Occurrence::Duplicate { seq, content } => {
            let symptom = match content {
                Content::Same => Symptom::PublishRepeated,
                Content::Different => Symptom::MessageIdReused,
                Content::Unknown => Symptom::Duplicate,
            };
            record(symptom, &|| format!("the ID of message {seq}"));
        }
        Occurrence::NoConsumer { consumer } => record(Symptom::ConsumerMissing, &|| format!("consumer {consumer}")),
        Occurrence::PullRefused { consumer, status } => {
            record(Symptom::PullRefused, &|| format!("consumer {consumer}: {}", without_quoted(status)));
        }
        Occurrence::TooManyPulls { consumer } => record(Symptom::MaxWaiting, &|| format!("consumer {consumer}")),
        Occurrence::PullTooSmall { consumer, message_bytes, max_bytes } => {
            let detail =
                || format!("consumer {consumer}: the message has {message_bytes} bytes, max_bytes is {max_bytes}");
            record(Symptom::PullTooSmall, &detail);
        }
        Occurrence::WentBack { origin } => record(Symptom::SourceWentBack, &|| format!("its origin {origin}")),
        Occurrence::Overtaken { origin, skipped } => {
            record(Symptom::SourceOvertaken, &|| format!("it has skipped {skipped} messages of its origin {origin}"));
        }
        Occurrence::Redelivered { consumer, seq } => {
            record(Symptom::Redelivered, &|| format!("consumer {consumer}, message {seq}"));
        }
        Occurrence::Exhausted { consumer, seq } => {
            record(Symptom::DeliveriesExhausted, &|| format!("consumer {consumer}, message {seq}"));
        }
    }
}

/// Returns an error with the advice of its row in the catalogue.
pub(crate) fn explained(error: &ApiError) -> String {
    // The advice for this code is about faults, and not about the limits that have the same code.
    let fits = !error.is(ErrorCode::StreamStoreFailed) || error.leaves_outcome_open();
    match error.error_code().and_then(ErrorCode::help).filter(|_| fits) {
        Some(help) => format!("{error}. {help}"),
        None => error.to_string(),
    }
}
