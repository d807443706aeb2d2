//! [`DeletedStreams`]: the deleted streams whose files this server keeps.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use clock::Timestamp;
use jetstream_api::leftovers::{Leftover, LeftoverKind};
use jetstream_meta::ClusterMetadata;
use parking_lot::{Mutex, MutexGuard};
use store::{Deletion, KeptStream, StoreDirectory};

use super::files::LeftoverFiles;

/// How many deletions a report names, and for how long.
const RECENT_MAX: usize = 16;
const RECENT_AGE_MAX: Duration = Duration::from_hours(1);
/// A creation that fails has done so within this time.
const CREATION_TIME_MAX: Duration = Duration::from_mins(1);

/// The streams by their directories. [`jetstream_node::Eviction`] bounds them. The lock is never held across disk work.
#[derive(Debug, Default)]
pub(crate) struct DeletedStreams {
    all: Mutex<BTreeMap<String, Arc<DeletedStream>>>,
    bytes: AtomicU64,
}

/// One of them.
#[derive(Debug)]
pub(crate) struct DeletedStream {
    pub(crate) kept: KeptStream,
    pub(crate) summary: Leftover,
    /// Whether the files still exist. Its holder alone may change them.
    claim: Mutex<bool>,
    /// Whether the stream was brought back from the files of another server.
    is_superseded: AtomicBool,
}

/// The right to change the files of a deleted stream.
pub(crate) struct Claimed<'a> {
    stream: &'a DeletedStream,
    exists: MutexGuard<'a, bool>,
}

impl DeletedStreams {
    /// Adds a stream. It reads its files.
    pub(crate) fn add(&self, kept: KeptStream, store: &StoreDirectory) {
        let Deletion { time, applied, log_end } = kept.deletion;
        let summary = Leftover { deleted: Some(time), applied, log_end, ..files_of(&kept).describe(store) };
        self.bytes.fetch_add(summary.disk_bytes, Ordering::Relaxed);
        let stream = DeletedStream { kept, summary, claim: Mutex::new(true), is_superseded: false.into() };
        self.all.lock().insert(stream.summary.dir.clone(), Arc::new(stream));
    }

    /// Returns the size of all their files.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Returns all of them, the oldest first.
    pub(crate) fn all(&self) -> Vec<Arc<DeletedStream>> {
        self.all.lock().values().cloned().collect()
    }

    /// Returns account and name of the latest ones whose name `is_free`.
    pub(crate) fn recent(&self, now: Timestamp, is_free: impl Fn(&str, &str) -> bool) -> Vec<(String, String)> {
        let all = self.all();
        let used = all.iter().rev().filter(|it| was_used(&it.summary));
        let recent = used.map(|it| &it.kept).take_while(|it| now.since(it.deletion.time) < RECENT_AGE_MAX);
        let free = recent.filter(|it| is_free(&it.account, &it.name)).take(RECENT_MAX);
        free.map(|it| (it.account.clone(), it.name.clone())).collect()
    }

    pub(crate) fn get(&self, dir: &str) -> Option<Arc<DeletedStream>> {
        self.all.lock().get(dir).cloned()
    }

    /// Notes that a stream runs again, so that its files here are no longer needed.
    pub(crate) fn supersede(&self, account: &str, name: &str, created: Timestamp) {
        for stream in self.all() {
            if stream.kept.account == account && stream.kept.name == name && stream.summary.created == Some(created) {
                stream.is_superseded.store(true, Ordering::Relaxed);
            }
        }
    }

    /// Removes the streams of an account. It waits for those that another thread is changing.
    pub(crate) fn discard_all_of(&self, account: &str) -> store::Result<()> {
        for stream in self.all().iter().filter(|stream| stream.kept.account == account) {
            if let Some(claimed) = stream.claim() {
                self.discard(claimed)?;
            }
        }
        Ok(())
    }

    /// Removes a stream with what is left of its files. If that fails, the next start finds them.
    pub(crate) fn discard(&self, mut claimed: Claimed<'_>) -> store::Result<()> {
        let DeletedStream { kept, summary, .. } = claimed.stream;
        let discarded = kept.discard();
        *claimed.exists = false;
        self.all.lock().remove(&summary.dir);
        self.bytes.fetch_sub(summary.disk_bytes, Ordering::Relaxed);
        discarded
    }
}

impl DeletedStream {
    /// Waits until no other thread changes the files; `None` if they are gone.
    pub(crate) fn claim(&self) -> Option<Claimed<'_>> {
        Some(Claimed { stream: self, exists: self.claim.lock() }).filter(|claimed| *claimed.exists)
    }

    /// The same without waiting.
    pub(crate) fn try_claim(&self) -> Option<Claimed<'_>> {
        Some(Claimed { stream: self, exists: self.claim.try_lock()? }).filter(|claimed| *claimed.exists)
    }

    pub(crate) fn is_claimed(&self) -> bool {
        self.claim.is_locked()
    }

    pub(crate) fn is_superseded(&self) -> bool {
        self.is_superseded.load(Ordering::Relaxed)
    }

    pub(crate) fn files(&self) -> LeftoverFiles {
        files_of(&self.kept)
    }

    /// Describes it, without the server.
    pub(crate) fn describe(&self, keep_for: Duration) -> Leftover {
        Leftover { expires: Some(self.kept.deletion.time + keep_for), ..self.summary.clone() }
    }
}

/// Whether a cluster has purged the account of a deleted stream, so that it may now be another tenant's.
pub(crate) fn is_of_purged_account(stream: &Leftover, metadata: &ClusterMetadata) -> bool {
    let created = stream.created.or(stream.deleted).unwrap_or(Timestamp::EPOCH);
    metadata.was_purged(&stream.account, &stream.stream, created)
}

/// A cluster undoes a failed creation by a deletion, and its metadata does not tell the two apart. But such a stream is young,
/// and has neither messages nor consumers.
fn was_used(stream: &Leftover) -> bool {
    let lifetime = stream.deleted.zip(stream.created).map(|(deleted, created)| deleted.since(created));
    stream.consumers > 0
        || stream.state.as_ref().is_some_and(|it| it.messages > 0)
        || lifetime > Some(CREATION_TIME_MAX)
}

fn files_of(kept: &KeptStream) -> LeftoverFiles {
    let KeptStream { directory, account, name, .. } = kept.clone();
    LeftoverFiles { directory, account, name, kind: LeftoverKind::Deleted }
}
