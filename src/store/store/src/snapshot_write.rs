//! [`SnapshotWrite`]: a snapshot that is to be written, for a thread that may wait for the disk.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::Disk;
use store_format::FormatError;
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::snapshot::{SnapshotIds, SnapshotPieces, StoreSnapshot};
use store_scan::paths::{META, SUM};

use crate::error::{Error, Result};
use crate::location::StoreLocation;
use crate::permit::Permit;
use crate::pieces::replace_file;
use crate::sync_request::{SyncRequest, Unsynced, sync_side_by_side};

/// The name of the file, in our own directory of the stream.
pub(crate) const SNAPSHOT: &str = "mark";
/// That directory is this far below `store_dir`: `nats-rs/ACCOUNT/streams/STREAM`.
const OWN_DEPTH: usize = 4;

/// Syncs the blocks of a store, then writes its snapshot.
///
/// It borrows nothing, so the store can continue meanwhile. It must be run exactly once, and its outcome handed to the store.
#[derive(Debug)]
pub struct SnapshotWrite {
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) dir: PathBuf,
    /// The stream's directory, with the blocks.
    pub(crate) stream_dir: PathBuf,
    pub(crate) stream: String,
    pub(crate) key: Option<AssetKey>,
    pub(crate) blocks: Option<SyncRequest>,
    pub(crate) snapshot: StoreSnapshot,
    /// Whether the directories may be missing, or not durable.
    pub(crate) is_first: bool,
    /// Ends when the store is dropped, whose files may then be deleted or replaced.
    pub(crate) permit: Permit,
}

/// The outcome of a [`SnapshotWrite`].
#[derive(Debug)]
pub struct SnapshotOutcome(pub(crate) std::result::Result<u64, SnapshotFailure>);

#[derive(Debug)]
pub(crate) enum SnapshotFailure {
    /// The blocks cannot be verified.
    Blocks(disk::Error),
    /// The file has this snapshot or the one before, and both are good.
    File(Error),
}

impl SnapshotWrite {
    /// Adds the message IDs that the replica has left out of its bytes.
    #[must_use]
    pub fn with_ids(mut self, ids: SnapshotIds) -> Self {
        self.snapshot.ids = Some(ids);
        self
    }

    /// Syncs the blocks, writes the snapshot to a temporary file, syncs and renames that, and syncs the directory.
    #[must_use]
    pub fn run(mut self) -> SnapshotOutcome {
        let synced = self.blocks.take().map_or(Ok(()), |blocks| blocks.run().result);
        let write = |()| self.permit.run(|| self.write()).map_err(SnapshotFailure::File);
        SnapshotOutcome(synced.map_err(SnapshotFailure::Blocks).and_then(write))
    }

    fn write(&self) -> Result<u64> {
        let pieces = snapshot_pieces(&self.snapshot, self.snapshot.ids.clone(), &self.stream, self.key.as_ref())?;
        let len = pieces.file_len();
        if self.is_first {
            sync_new_replica(&*self.disk, &self.stream_dir, &self.dir)?;
        }
        replace_file(&*self.disk, &self.dir.join(SNAPSHOT), pieces.map(Ok))?;
        Ok(len)
    }
}

/// As [`SnapshotPieces::new`], for the file of `stream`.
pub(crate) fn snapshot_pieces(
    snapshot: &StoreSnapshot,
    ids: Option<SnapshotIds>,
    stream: &str,
    key: Option<&AssetKey>,
) -> Result<SnapshotPieces> {
    let pieces = SnapshotPieces::new(snapshot, ids, &Hasher::named(stream), key);
    pieces.map_err(|source| Error::Format { file: SNAPSHOT.to_owned(), source })
}

/// Makes the directories and the metadata of a replica durable, before it gets a snapshot of its own or of its leader.
///
/// A replica is created without a sync, because its log rebuilds it. With a snapshot that ends. `own_dir` is where the snapshot is.
pub(crate) fn sync_new_replica(disk: &dyn Disk, stream_dir: &Path, own_dir: &Path) -> Result<()> {
    disk.create_dir_all(own_dir)?;
    let files = [META, SUM].map(|name| stream_dir.join(name));
    let dirs = stream_dir.ancestors().take(OWN_DEPTH).chain(own_dir.ancestors().skip(1).take(OWN_DEPTH));
    let dirs = dirs.map(|above| Unsynced::Dir(if above.as_os_str().is_empty() { Path::new(".") } else { above }));
    Ok(sync_side_by_side(disk, files.iter().map(|path| Unsynced::Closed(path)).chain(dirs))?)
}

/// The directory of a stream's snapshot.
pub(crate) fn snapshot_dir(location: &StoreLocation) -> Result<PathBuf> {
    location.own_place().ok_or_else(|| unfit("the stream is not in a store directory, so there is no place for it"))
}

/// The error for a snapshot that cannot be used.
pub(crate) fn unfit(what: &'static str) -> Error {
    Error::Format { file: SNAPSHOT.to_owned(), source: FormatError::Inconsistent { what } }
}
