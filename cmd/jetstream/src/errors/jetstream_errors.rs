//! What JetStream refuses, by number.

use jetstream_api::ErrorCode;

use super::{Entry, EntryKind};

/// Stands in for advice where the text says it all.
const NO_ADVICE: &str = "Compare the request with the error text, which names the invalid part.";

/// The text of a row whose words are all filled in.
const REASON_ALONE: &str = "{err}";

/// Texts of rows that consist of a reason alone, with placeholders for what differs from case to case.
const REASONS: &[(ErrorCode, &[&str])] = &[
    (ErrorCode::ConsumerCreate, &["{setting} can not be updated", "can not update {kind} consumer to {other} based"]),
    (ErrorCode::StreamCreate, &["subject filter '{subject}' for the {upstream} invalid subject"]),
    (
        ErrorCode::StreamInvalidConfig,
        &[
            "async persist mode is {condition}",
            "capturing all subjects requires {setting}",
            "counter stream can{condition}",
            "detected cycle",
            "discard new per subject requires {setting}",
            "duplicates window {condition}",
            "invalid subject",
            "max age {condition}",
            "maximum replicas is {max}",
            "message TTL status can not be disabled",
            "message schedules can not be disabled",
            "message scheduling cannot {condition}",
            "preferred server not permitted in placement",
            "roll-ups require the purge permission",
            "stream configuration for {condition}",
            "stream configuration update can not {change}",
            "stream description is too long, maximum allowed is {max}",
            "stream external api prefix \"{prefix}\" must be a valid subject without wildcards",
            "stream has no mirror but does have mirror direct",
            "stream metadata exceeds maximum size of {limit}",
            "subject \"{subject}\" overlaps with \"{other}\"",
            "subject delete marker{condition}",
            "subjects that overlap with {api} api require no-ack to be true",
        ],
    ),
    (ErrorCode::StreamMsgDeleteFailed, &["message delete not permitted", "no message found", "stream store EOF"]),
    (ErrorCode::StreamUpdate, &["change to limits violates consumers: {consumers}"]),
    (ErrorCode::ConsumerInvalidPolicy, &["consumer delivery policy is {policy}, but optional {condition}"]),
    (ErrorCode::StreamPurgeFailed, &["stream purge not permitted"]),
    (ErrorCode::StreamRollupFailed, &["rollup not permitted", "rollup value invalid: {value}"]),
];

/// Limits of a stream that refuses new messages when it is full: text, cause and advice.
const FULL: &[(&str, &str, &str)] = &[
    (
        "maximum messages exceeded",
        "The stream reached max_msgs, and its discard policy rejects new messages.",
        "Consume or purge messages, raise max_msgs, or change the discard policy to old.",
    ),
    (
        "maximum bytes exceeded",
        "The stream reached max_bytes, and its discard policy rejects new messages.",
        "Consume or purge messages, raise max_bytes, or change the discard policy to old.",
    ),
    (
        "maximum messages per subject exceeded",
        "The subject reached max_msgs_per_subject, and the stream rejects new messages.",
        "Consume or purge messages of this subject, raise the limit, or disable discard_new_per_subject.",
    ),
];

/// All of them, in the order of their numbers.
pub(super) fn entries() -> Vec<Entry> {
    ErrorCode::ALL.iter().copied().flat_map(of_code).collect()
}

/// The entry of a row; where its text is a reason alone, one for each reason that is known, and one for all others.
fn of_code(code: ErrorCode) -> Vec<Entry> {
    if code.text() != REASON_ALONE {
        return vec![entry(code, code.text())];
    }
    let known = REASONS.iter().filter(|(of, _)| *of == code).flat_map(|(_, texts)| *texts);
    let mut entries: Vec<Entry> = known.map(|text| entry(code, text)).collect();
    if code == ErrorCode::StreamStoreFailed {
        entries.extend(FULL.iter().map(|&(text, cause, advice)| Entry { cause, advice, ..entry(code, text) }));
    }
    entries.push(entry(code, code.name()));
    entries
}

fn entry(code: ErrorCode, text: &str) -> Entry {
    let cause = match code.code() {
        404 => "JetStream cannot find the object named in the request.",
        500.. => "The server could not process the request.",
        _ => "JetStream rejected the request as invalid.",
    };
    Entry {
        kind: EntryKind::JetStream,
        number: Some(code.number()),
        text: text.to_owned(),
        closes: false,
        cause,
        advice: code.help().unwrap_or(NO_ADVICE),
    }
}
