//! Completes a backup that lacks the keys or objects which were updated while it was made.
//!
//! Their new values are after the last sequence of the backup, so the tool reads on from there, in *passes*. Each pass ends
//! at the sequence that was the last one when it began. If a pass finds every sequence, nothing was replaced before it was
//! read, and the backup is complete. But a key that changes all the time leaves a gap in every pass. So after a few, the
//! tool lists the subjects, and requests the last message of those that it lacks.
//!
//! Consumers keep their earlier positions, so they receive the added messages after a restore.
//!
//! Each key has a value that it had during the backup, but the values are not all from the same moment. Chunks that belong to
//! no object are left out.

mod merged;
mod versions;

use std::path::Path;

use client::{JetStream, next_from, same_stream};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use futures_util::future::try_join_all;
use jetstream_api::key_value::BucketName;
use jetstream_api::object_store::bucket_of_stream;
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{StoredMessage, StreamInfo};
use serde_json::Value;
use store_backup::Contents;

use self::merged::Merged;
use self::versions::{Chunks, lacking_subjects, superseded};

const PASSES_MAX: usize = 3;
/// How often an object is read that is replaced meanwhile.
const OBJECT_ATTEMPTS: usize = 5;
/// Limits of the requests that are sent at once.
const WINDOW_MAX: usize = 128;
const WINDOW_BYTES_MAX: usize = 256 << 10;

/// Rewrites the data file of a backup with these contents, and returns its new state. After an error, the file is unchanged.
pub(super) async fn complete(
    jetstream: &JetStream,
    stream: &str,
    data: &Path,
    contents: Contents,
) -> Result<Value, CommandError> {
    let first = jetstream.stream(stream).await?;
    let listed = contents.listed.unwrap_or_default();
    let mut reader = Reader {
        jetstream,
        stream,
        objects: bucket_of_stream(stream),
        last_seq: listed.last_seq,
        message_len: usize::try_from(listed.bytes / listed.msgs.max(1)).unwrap_or(usize::MAX),
        merged: Merged::new(data, contents)?,
    };
    let mut unread = 0;
    if !reader.read_passes(&first).await? {
        let filter = reader.objects.as_ref().map_or(">".to_owned(), |bucket| format!("$O.{}.M.>", bucket.as_str()));
        let live = jetstream.stream_with_subjects(stream, &filter).await?.state.subjects;
        let merged = reader.merged.clone();
        let objects = reader.objects.clone();
        let lacking = interruptible(move || lacking_subjects(&merged, objects.as_ref(), live)).await?;
        unread = reader.read_subjects(&lacking).await?;
        // A restored mirror or source continues after the last message, so none before it may be left out.
        reader.read_up_to(reader.merged.last_seq()).await?;
    }
    let last_seq = reader.last_seq;
    reader.live_end(&first).await?;
    let Reader { merged, objects, .. } = reader;
    interruptible(move || merged.rewrite(&superseded(&merged, objects.as_ref(), &first.config)?, last_seq, unread))
        .await
}

struct Reader<'a> {
    jetstream: &'a JetStream,
    stream: &'a str,
    /// The object store, if the stream is one.
    objects: Option<BucketName>,
    /// Each sequence up to this one was read, or has no message any more.
    last_seq: u64,
    /// The length that the next messages probably have.
    message_len: usize,
    merged: Merged,
}

impl Reader<'_> {
    /// Returns whether a pass has found every sequence.
    async fn read_passes(&mut self, first: &StreamInfo) -> Result<bool, CommandError> {
        let mut previous_len = u64::MAX;
        for _ in 0..PASSES_MAX {
            let end = self.live_end(first).await?;
            let len = end - self.last_seq;
            let count = self.merged.added();
            // The writers are faster.
            if len > previous_len {
                break;
            }
            self.read_up_to(end).await?;
            if self.merged.added() - count == len {
                return Ok(true);
            }
            previous_len = len;
        }
        Ok(false)
    }

    /// Returns the last sequence of the stream, unless it has been replaced.
    async fn live_end(&self, first: &StreamInfo) -> Result<u64, CommandError> {
        let info = same_stream(self.jetstream, first).await?;
        if info.state.last_seq < self.last_seq {
            return Err(CommandError::message(CommandErrorKind::Failed, "the stream was created again"));
        }
        Ok(info.state.last_seq)
    }

    async fn read_up_to(&mut self, end: u64) -> Result<(), CommandError> {
        while self.last_seq < end {
            let seqs = (self.last_seq + 1..=end).take(self.window());
            let found = self.get(seqs.map(|seq| next_from(seq, ">"))).await?;
            let reached = found.last().and_then(Option::as_ref).map_or(end, |message| message.seq);
            self.last_seq = reached.clamp(self.last_seq + 1, end);
            for message in found.into_iter().flatten().filter(|message| message.seq <= end) {
                self.merged.add(message)?;
            }
        }
        Ok(())
    }

    /// Reads the last message of each subject. Returns the number of objects that changed too often to be read.
    async fn read_subjects(&mut self, subjects: &[String]) -> Result<u64, CommandError> {
        let mut unread = 0;
        if let Some(bucket) = self.objects.clone() {
            for subject in subjects {
                unread += u64::from(!self.read_object(&bucket, subject).await?);
            }
        } else {
            for subjects in subjects.chunks(self.window()) {
                for message in self.get(subjects.iter().map(|it| last_of(it))).await?.into_iter().flatten() {
                    self.merged.add(message)?;
                }
            }
        }
        Ok(unread)
    }

    /// Reads the description of an object and its chunks. Returns whether they are of one version.
    async fn read_object(&mut self, bucket: &BucketName, subject: &str) -> Result<bool, CommandError> {
        let mut previous_seq = 0;
        for _ in 0..OBJECT_ATTEMPTS {
            let description = self.jetstream.message(self.stream, &last_of(subject)).await?;
            // If it is unchanged, the stream itself lacks the chunks.
            let Some(description) = description.filter(|it| it.seq != previous_seq) else { return Ok(true) };
            let Chunks { subject, mut count } = Chunks::of(bucket, &description.data);
            previous_seq = description.seq;
            self.merged.add(description)?;
            let mut request = next_from(1, &subject);
            while count > 0
                && let Some(chunk) = self.jetstream.message(self.stream, &request).await?
            {
                request.seq = chunk.seq.saturating_add(1);
                count -= 1;
                self.merged.add(chunk)?;
            }
            if count == 0 {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn window(&self) -> usize {
        (WINDOW_BYTES_MAX / self.message_len.max(1)).clamp(2, WINDOW_MAX)
    }

    /// Requests messages from the leader. Direct gets and consumers would change their headers.
    async fn get(
        &mut self,
        requests: impl Iterator<Item = MsgGetRequest>,
    ) -> Result<Vec<Option<StoredMessage>>, CommandError> {
        let requests: Vec<MsgGetRequest> = requests.collect();
        let found = try_join_all(requests.iter().map(|request| self.jetstream.message(self.stream, request))).await?;
        self.message_len = found.iter().flatten().map(|it| it.data.len()).fold(self.message_len / 2, usize::max);
        Ok(found)
    }
}

fn last_of(subject: &str) -> MsgGetRequest {
    MsgGetRequest { last_by_subj: subject.to_owned(), ..MsgGetRequest::default() }
}
