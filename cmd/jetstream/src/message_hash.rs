//! Hashes the messages of a stream on a server, as `store hash` does on disk.
//!
//! The messages come as a snapshot, which is hashed while it arrives. It has their stored bytes, and leaves work queues as
//! they are.

use std::io::Write;
use std::ops::ControlFlow;
use std::time::Duration;

use client::{JetStream, MESSAGE_BACKUP, SnapshotOptions, next_from};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::progress::Progress;
use store_backup::{BackupItem, BackupVersion, read_backup};
use store_inspect::digest::{MessageParts, RangeDigest, RangeHasher};

/// The window is small, since the server gives up if hashing it takes more than 5 s.
const SNAPSHOT: SnapshotOptions = SnapshotOptions {
    no_consumers: true,
    is_checked: false,
    chunk_len: 128 << 10,
    window_len: 1 << 20,
    idle: Duration::from_secs(15),
};

/// Which messages are hashed, and how.
#[derive(Clone)]
pub(crate) struct MessageHash<F> {
    /// Later messages are left out.
    pub(crate) last_seq: u64,
    /// See [`RangeHasher::new`].
    pub(crate) range_len: u64,
    /// Sees the messages in order, and all of them again if the snapshot fails.
    pub(crate) includes: F,
}

impl<F: Fn(&MessageParts<'_>) -> bool + Clone + Send + 'static> MessageHash<F> {
    /// Hashes the leader's messages. Without a snapshot, which the login or the server may refuse, it requests each one.
    pub(crate) async fn of(
        self,
        jetstream: &JetStream,
        stream: &str,
        invocation: &Invocation,
    ) -> Result<Vec<RangeDigest>, CommandError> {
        let progress = invocation.progress(true);
        let mut hashed = self.clone().of_snapshot(jetstream, stream, &progress).await;
        if let Err(error) = &hashed {
            progress.clear();
            invocation.remark(&format!("Requesting each message of {stream}, which is slow: {}", error.summary()));
            hashed = self.of_single_messages(jetstream, stream, &progress).await;
        }
        progress.clear();
        hashed
    }

    fn add(&self, hasher: &mut RangeHasher, message: &MessageParts<'_>) {
        if message.seq <= self.last_seq && (self.includes)(message) {
            hasher.add(message);
        }
    }

    async fn of_snapshot(
        self,
        jetstream: &JetStream,
        stream: &str,
        progress: &Progress,
    ) -> Result<Vec<RangeDigest>, CommandError> {
        jetstream.require([MESSAGE_BACKUP]).await?;
        let (reader, mut writer) = std::io::pipe()?;
        let bar = progress.bar("hash", self.last_seq);
        let hashing = tokio::task::spawn_blocking(move || {
            let mut hasher = RangeHasher::new(self.range_len);
            let read = read_backup(reader, &mut |item| {
                match item {
                    BackupItem::Message(it) => {
                        let subject = &it.subject[..];
                        let headers = &it.headers[..];
                        let payload = &it.payload[..];
                        self.add(
                            &mut hasher,
                            &MessageParts { seq: it.seq, timestamp: it.timestamp, subject, headers, payload },
                        );
                        bar.set_position(it.seq);
                    }
                    BackupItem::File { .. } => return Ok(ControlFlow::Break(())),
                    BackupItem::State(_) | BackupItem::Consumer { .. } => {}
                }
                Ok(ControlFlow::Continue(()))
            });
            bar.finish_and_clear();
            match read.map_err(|error| CommandError::new(CommandErrorKind::Failed, error))? {
                BackupVersion::Messages => Ok(hasher.finish()),
                BackupVersion::Files => {
                    Err(CommandError::message(CommandErrorKind::Failed, "the server's snapshots have the older format"))
                }
            }
        });
        let sent = jetstream.snapshot(stream, SNAPSHOT, |_| {}, move |chunk| writer.write_all(chunk)).await;
        let hashed = hashing.await.map_err(std::io::Error::other)?;
        match sent {
            // The pipe fails if its reader has, which knows the reason.
            Ok(_) | Err(client::Error::Output { .. }) => hashed,
            Err(error) => Err(error.into()),
        }
    }

    async fn of_single_messages(
        self,
        jetstream: &JetStream,
        stream: &str,
        progress: &Progress,
    ) -> Result<Vec<RangeDigest>, CommandError> {
        let mut hasher = RangeHasher::new(self.range_len);
        let bar = progress.bar("hash", self.last_seq);
        let mut request = next_from(1, ">");
        while request.seq <= self.last_seq
            && let Some(it) = jetstream.message(stream, &request).await?
        {
            let subject = it.subject.as_bytes();
            let headers = &it.headers[..];
            let payload = &it.data[..];
            self.add(&mut hasher, &MessageParts { seq: it.seq, timestamp: it.time, subject, headers, payload });
            bar.set_position(it.seq);
            request.seq = it.seq.saturating_add(1);
        }
        Ok(hasher.finish())
    }
}
