//! Notices about what deletions and failed uploads have left in buckets. Only a user of their account can read that.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt};
use jetstream_api::key_value::{self, OPERATION_HEADER};
use jetstream_api::object_store;
use jetstream_api::request::MsgGetRequest;
use protocol::HeaderBlock;
use serde_json::Value;

use super::{Finding, Problem, Severity};
use crate::error::Error;
use crate::jetstream::JetStream;
use crate::quantity::{count, counted, one_line};
use crate::shell::Command;
use crate::stream::{count_subjects, next_from};
use crate::survey::LedStream;

/// Fewer messages do not slow a watcher.
const MESSAGES_MIN: u64 = 1000;
/// The messages of a bucket that are read, evenly spread over its sequences.
const SAMPLES: u64 = 24;
/// The default of `kv compact --older-than`.
const KEPT_BY_COMPACT: Duration = Duration::from_mins(30);
/// An upload that is still running has chunks without an object, too.
const UPLOAD_PAUSE_MAX: Duration = Duration::from_mins(5);
/// In a larger object store, the subjects are only counted.
const SUBJECTS_READ_MAX: u64 = 4000;
const GETS_AT_ONCE: usize = 32;

/// Returns the notice about a stream, if it is a bucket that has one.
pub(super) async fn examine(jetstream: &JetStream, stream: &LedStream) -> Result<Option<Finding>, Error> {
    let config = &stream.info.config;
    let finding = if !stream.is_led || config.mirror.is_some() {
        None
    } else if let Some(bucket) = config.name.strip_prefix(key_value::STREAM_PREFIX) {
        delete_markers(jetstream, stream, bucket).await?
    } else if let Some(bucket) = config.name.strip_prefix(object_store::STREAM_PREFIX) {
        orphaned_chunks(jetstream, stream, bucket).await?
    } else {
        None
    };
    Ok(finding.map(|finding| finding.of_stream(stream)))
}

async fn delete_markers(jetstream: &JetStream, stream: &LedStream, bucket: &str) -> Result<Option<Finding>, Error> {
    let state = &stream.info.state;
    // The message after a long gap would stand for all of it.
    let mut next_seq = state.first_seq;
    let step = state.last_seq.saturating_sub(state.first_seq) / SAMPLES;
    let mut others = 0;
    let mut markers = 0;
    let mut has_old_markers = false;
    while state.messages >= MESSAGES_MIN && markers + others < SAMPLES && others <= SAMPLES / 4 {
        let Some(message) = jetstream.message(&stream.info.config.name, &next_from(next_seq, ">")).await? else {
            break;
        };
        next_seq =
            message.seq.saturating_add(step.min(state.messages / SAMPLES).max(1)).max(next_seq.saturating_add(step));
        if HeaderBlock::new(&message.headers).get(OPERATION_HEADER).is_some() {
            markers += 1;
            has_old_markers |= stream.now.since(message.time) >= KEPT_BY_COMPACT;
        } else {
            others += 1;
        }
    }
    if markers < SAMPLES / 4 || markers < 3 * others {
        return Ok(None);
    }
    let summary = one_line(&format!("the bucket {bucket} consists mostly of delete markers"));
    let fact = format!("{markers} of {} that were read from its {} messages", markers + others, count(state.messages));
    let finding = Finding::new(Severity::Notice, Problem::DELETE_MARKERS, summary).because([fact]);
    if !has_old_markers {
        let advice = "Each listing of its keys and each new watcher reads them. They are younger than 30 minutes, so \
                      'nats-rs kv compact' keeps them for watchers, unless you lower --older-than.";
        return Ok(Some(finding.advise(advice)));
    }
    Ok(Some(finding.run(Command::new(["kv", "compact"]).name(bucket))))
}

async fn orphaned_chunks(jetstream: &JetStream, stream: &LedStream, bucket: &str) -> Result<Option<Finding>, Error> {
    let state = &stream.info.state;
    let orphans = if state.num_subjects <= SUBJECTS_READ_MAX {
        abandoned_uploads(jetstream, stream, bucket).await?
    } else if state.last_ts.is_some_and(|last| stream.now.since(last) >= UPLOAD_PAUSE_MAX) {
        // Each object has one subject for its description, and at most one for its chunks.
        let objects = count_subjects(jetstream, &stream.info.config.name, &format!("$O.{bucket}.M.>")).await?;
        state.num_subjects.saturating_sub(objects.saturating_mul(2))
    } else {
        0
    };
    let summary = format!("the object store {bucket} has orphaned chunks of at least {}", counted(orphans, "upload"));
    let finding = Finding::new(Severity::Notice, Problem::ORPHANED_CHUNKS, one_line(&summary));
    Ok((orphans > 0).then(|| finding.run(Command::new(["object", "verify"]).name(bucket))))
}

/// Counts the uploads that no description names and that have stopped. It creates no consumer, which a limit might refuse.
async fn abandoned_uploads(jetstream: &JetStream, stream: &LedStream, bucket: &str) -> Result<u64, Error> {
    let name = &stream.info.config.name;
    let chunk_prefix = format!("$O.{bucket}.C.");
    let subjects = jetstream.stream_with_subjects(name, &format!("$O.{bucket}.>")).await?.state.subjects;
    let (mut uploads, descriptions): (BTreeSet<_>, BTreeSet<_>) =
        subjects.into_keys().partition(|it| it.starts_with(&chunk_prefix));
    let last = |last_by_subj: String| async move {
        jetstream.message(name, &MsgGetRequest { last_by_subj, ..MsgGetRequest::default() }).await
    };
    let mut descriptions = futures_util::stream::iter(descriptions).map(last).buffer_unordered(GETS_AT_ONCE);
    while let Some(message) = descriptions.try_next().await? {
        let info: Value = message.and_then(|it| serde_json::from_slice(&it.data).ok()).unwrap_or_default();
        uploads.remove(&format!("{chunk_prefix}{}", info["nuid"].as_str().unwrap_or_default()));
    }
    let mut abandoned = 0;
    // Each of these messages is a whole chunk.
    for subject in uploads.into_iter().take(GETS_AT_ONCE) {
        let time = last(subject).await?.map(|chunk| chunk.time);
        abandoned += u64::from(time.is_some_and(|time| stream.now.since(time) >= UPLOAD_PAUSE_MAX));
    }
    Ok(abandoned)
}
