//! [`SyncWork`]: the slow steps of copying a stream from its leader to a replica that is too far behind for the log.
//!
//! Such a copy is called a transfer. Its steps read, hash and write whole blocks, which would hold up the stream's
//! clients. So the sender and the receiver only describe each step as a `Job`. Another thread runs the job, and returns
//! the result as a [`SyncDone`].
//!
//! A transfer has these jobs:
//!
//! 1. `EncodeSnapshot`: the leader encodes a snapshot, which lists the blocks of the stream.
//! 2. `Begin`: the receiver decodes the snapshot, and prepares a staging area beside its store.
//! 3. `FindBase`: for each block, the receiver looks for a copy that it already has, and hashes that copy. The copy is
//!    called the base, and may be shorter than the leader's block.
//! 4. `ReadBlock`: the leader reads the block. If the block begins with the base, the leader sends only the bytes after
//!    the base. Otherwise it sends the whole block.
//! 5. `PutBlock`: the receiver joins the bytes that it keeps and those that it has received, and stages the block.
//! 6. `Finish`: after the last block, the receiver makes the staged blocks and the snapshot durable.
//!
//! `Discard` removes the staged blocks when they are no longer needed.

use std::sync::Arc;

use bytes::Bytes;
use jetstream_api::StreamConfig;
use store::{Base, Fetch, HeldSnapshot, StagingAccess};
use store_format::snapshot::{SnapshotIds, SnapshotPieces, SnapshotReader};

use crate::applied::{Lineage, configured, describe_snapshot, hash};
use crate::{LocalFault, ReplicaFiles};

/// A snapshot that is being fetched.
#[derive(Debug)]
pub(super) struct Fetching {
    pub(super) fetch: Fetch,
    pub(super) snapshot: raft_group::RaftSnapshot,
    pub(super) config: StreamConfig,
    pub(super) lineage: Lineage,
}

/// A job, with the number by which this server knows the job's transfer.
#[derive(Debug)]
pub(crate) struct SyncWork(pub(super) u64, pub(super) Job);

/// The result of [`SyncWork`].
#[derive(Debug)]
pub(crate) enum SyncDone {
    /// The leader has prepared the snapshot of the transfer with this number.
    Encoded(u64, Result<Box<SnapshotPieces>, LocalFault>),
    /// The leader has read a block. The fields are the number of the transfer, the number of the block, and the result: how
    /// many bytes of its base the receiver can keep, and the bytes that follow.
    Read(u64, u64, Result<(u64, Bytes), LocalFault>),
    /// The receiver has run a job. The fields are the number of the transfer and the result.
    Stored(u64, Result<Stored, LocalFault>),
}

#[derive(Debug)]
pub(super) enum Job {
    EncodeSnapshot(Arc<HeldSnapshot>, SnapshotIds),
    /// Reads a block for the receiver. `had` is the length and the hash of the receiver's base.
    ReadBlock {
        held: Arc<HeldSnapshot>,
        block: u64,
        copy: Option<Vec<u8>>,
        had: (u64, u64),
    },
    Begin {
        files: Box<ReplicaFiles>,
        access: StagingAccess,
        snapshot: Box<SnapshotReader>,
    },
    FindBase {
        fetching: Arc<Fetching>,
        block: u64,
        copy: Option<Vec<u8>>,
    },
    PutBlock {
        fetching: Arc<Fetching>,
        block: u64,
        base: Base,
        kept: u64,
        rest: Vec<u8>,
    },
    Finish(Arc<Fetching>),
    Discard(StagingAccess),
}

/// A step that an incoming transfer has made.
#[derive(Debug)]
pub(crate) struct Stored(pub(super) Progressed);

#[derive(Debug)]
pub(super) enum Progressed {
    Begun(Arc<Fetching>),
    /// A block, what this server has of it, and the hash of that.
    Base(u64, Base, u64),
    Put(u64),
    Finished,
}

impl SyncWork {
    pub(crate) fn run(self) -> SyncDone {
        let Self(id, job) = self;
        let stored = |result: Result<Progressed, LocalFault>| SyncDone::Stored(id, result.map(Stored));
        match job {
            Job::EncodeSnapshot(held, ids) => SyncDone::Encoded(id, held.encode(ids).map(Box::new).map_err(Into::into)),
            Job::ReadBlock { held, block, copy, had } => {
                let bytes = held.read_block(block, copy).map_err(Into::into);
                SyncDone::Read(id, block, bytes.map(|bytes| difference(bytes.into(), had)))
            }
            Job::Begin { files, access, snapshot } => stored(begin(&files, access, *snapshot)),
            Job::FindBase { fetching, block, copy } => {
                let base = fetching.fetch.find_base(block, copy);
                let hash = hash(&[&base.bytes]);
                stored(Ok(Progressed::Base(block, base, hash)))
            }
            Job::PutBlock { fetching, block, base, kept, rest } => {
                let put = fetching.fetch.put_block(block, base, usize::try_from(kept).unwrap_or(usize::MAX), rest);
                stored(put.map(|()| Progressed::Put(block)).map_err(Into::into))
            }
            Job::Finish(fetching) => stored(fetching.fetch.finish().map(|()| Progressed::Finished).map_err(Into::into)),
            Job::Discard(access) => stored(access.discard().map(|()| Progressed::Finished).map_err(Into::into)),
        }
    }
}

/// Returns how many bytes of a block the receiver has, and the rest.
fn difference(block: Bytes, (len, its_hash): (u64, u64)) -> (u64, Bytes) {
    let prefix = usize::try_from(len).ok().and_then(|len| block.get(..len));
    let kept = prefix.filter(|prefix| hash(&[prefix]) == its_hash).map_or(0, <[u8]>::len);
    (kept as u64, block.slice(kept..))
}

fn begin(files: &ReplicaFiles, access: StagingAccess, reader: SnapshotReader) -> Result<Progressed, LocalFault> {
    let stored = reader.finish().map_err(LocalFault::Snapshot)?;
    let (snapshot, config, lineage) = describe_snapshot(files.name(), &stored.replica)?;
    let is_compressed = configured(&files.local, &config).is_compressed;
    let fetch = access.begin(stored, is_compressed, || files.mend_directory(&config, true))?;
    Ok(Progressed::Begun(Arc::new(Fetching { fetch, snapshot, config, lineage })))
}
