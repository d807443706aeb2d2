//! Counts what streams and the API reject, drop or repeat.

use clock::Moment;
use jetstream::{Content, Occurrence};
use jetstream_api::{ApiError, ErrorCode};
use monitor_api::{Symptom, without_quoted};
use server_core::{About, AccountState, Symptoms};

pub(crate) fn record_of_stream(
    symptoms: &Symptoms,
    (account, stream): (&AccountState, &str),
    now: Moment,
    occurrence: Occurrence<'_>,
) {
    let record_about = |symptom, about: About<'_>, detail: &dyn Fn() -> String| {
        let place = (account.name.as_str(), About { stream, ..about });
        symptoms.record_about(symptom, place, 1, now, || format!("stream {stream}: {}", detail()));
    };
    let record = |symptom, detail: &dyn Fn() -> String| record_about(symptom, About::default(), detail);
    let of_consumer = |symptom, consumer: &str, detail: &dyn Fn() -> String| {
        record_about(symptom, About { consumer, ..About::default() }, &|| format!("consumer {consumer}{}", detail()));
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
        // No publisher waits here for the delivery of a consumer, or for a request that another account has exported.
        Occurrence::Unacknowledged { subject, reply } => {
            if !reply.starts_with(b"$JS.") && !account.has_responder(subject) && account.has_receiver(reply) {
                let about = About { subject: &String::from_utf8_lossy(subject), ..About::default() };
                record_about(Symptom::PublishUnanswered, about, &|| "it has no_ack".to_owned());
            }
        }
        Occurrence::NoConsumer { consumer } => of_consumer(Symptom::ConsumerMissing, consumer, &String::new),
        Occurrence::PullRefused { consumer, status } => {
            of_consumer(Symptom::PullRefused, consumer, &|| format!(": {}", without_quoted(status)));
        }
        Occurrence::TooManyPulls { consumer } => of_consumer(Symptom::MaxWaiting, consumer, &String::new),
        Occurrence::PullTooSmall { consumer, message_bytes, max_bytes } => {
            let detail = || format!(": the message has {message_bytes} bytes, max_bytes is {max_bytes}");
            of_consumer(Symptom::PullTooSmall, consumer, &detail);
        }
        Occurrence::WentBack { origin } => record(Symptom::SourceWentBack, &|| format!("its origin {origin}")),
        Occurrence::Overtaken { origin, skipped } => {
            record(Symptom::SourceOvertaken, &|| format!("it has skipped {skipped} messages of its origin {origin}"));
        }
        Occurrence::Redelivered { consumer, seq } => {
            of_consumer(Symptom::Redelivered, consumer, &|| format!(", message {seq}"));
        }
        Occurrence::Exhausted { consumer, seq } => {
            of_consumer(Symptom::DeliveriesExhausted, consumer, &|| format!(", message {seq}"));
        }
        Occurrence::Terminated { consumer, seq } => {
            of_consumer(Symptom::Terminated, consumer, &|| format!(", message {seq}"));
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
