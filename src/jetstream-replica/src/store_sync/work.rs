//! [`SyncWork`]: the steps of a transfer that wait for the disk or take long.

use std::sync::Arc;

use bytes::Bytes;
use jetstream_api::StreamConfig;
use store::{Base, Fetch, HeldSnapshot, StagingAccess};
use store_format::checksum::Hasher;
use store_format::snapshot::StoreSnapshot;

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

/// Work for the transfer with this number on this server.
#[derive(Debug)]
pub(crate) struct SyncWork(pub(super) u64, pub(super) Job);

/// The result of [`SyncWork`].
#[derive(Debug)]
pub(crate) enum SyncDone {
    /// For an outgoing transfer: the part, how many of the receiver's bytes are right, and the bytes after them.
    Read(u64, u64, Result<(u64, Bytes), LocalFault>),
    /// For an incoming transfer.
    Stored(u64, Result<Stored, LocalFault>),
}

#[derive(Debug)]
pub(super) enum Job {
    EncodeSnapshot(Arc<HeldSnapshot>),
    /// Reads a block, of which the receiver has a length and a hash.
    ReadBlock {
        held: Arc<HeldSnapshot>,
        block: u64,
        copy: Option<Vec<u8>>,
        had: (u64, u64),
    },
    Begin {
        files: Box<ReplicaFiles>,
        access: StagingAccess,
        snapshot: Vec<u8>,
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
            Job::EncodeSnapshot(held) => SyncDone::Read(
                id,
                super::message::SNAPSHOT_PART,
                held.encode().map(|bytes| (0, bytes.into())).map_err(Into::into),
            ),
            Job::ReadBlock { held, block, copy, had } => {
                let bytes = held.read_block(block, copy).map_err(Into::into);
                SyncDone::Read(id, block, bytes.map(|bytes| difference(bytes.into(), had)))
            }
            Job::Begin { files, access, snapshot } => stored(begin(&files, access, &snapshot)),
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

fn begin(files: &ReplicaFiles, access: StagingAccess, bytes: &[u8]) -> Result<Progressed, LocalFault> {
    let stored = StoreSnapshot::decode(bytes, &Hasher::named(files.name()), None).map_err(LocalFault::Snapshot)?;
    let (snapshot, config, lineage) = describe_snapshot(files.name(), &stored.replica)?;
    let is_compressed = configured(&files.local, &config).is_compressed;
    let fetch = access.begin(stored, is_compressed, || files.mend_directory(&config, true))?;
    Ok(Progressed::Begun(Arc::new(Fetching { fetch, snapshot, config, lineage })))
}
