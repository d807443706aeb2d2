//! [`StagedFiles`]: fetched blocks on disk, and their installation.
//!
//! They are in `catch-up/` in the stream's directory, so on the same file system as `msgs/`. A block that the store already has is
//! not copied. The installation takes effect when `catch-up/mark` is renamed to `catch-up/installing`. From then on the files move
//! to their places, and a start finishes that.

use std::path::{Path, PathBuf};

use disk::{Advice, Disk, File, OpenMode};
use store_format::checksum::Hasher;
use store_format::snapshot::StoreSnapshot;
use store_scan::paths::INDEX;

use super::backing::FileBacking;
use super::open_block::PIECE_LEN;
use crate::blocks::{Backing, Parsed, verify_block};
use crate::error::{Error, Result};
use crate::location::{StoreLocation, stream_key};
use crate::meta_pair::create_dir_durably;
use crate::pieces::{FilePieces, replace_file};
use crate::snapshot_write::{SNAPSHOT, snapshot_dir, snapshot_pieces, sync_new_replica};
use crate::staged::sealed;
use crate::staging::{Base, Origin};

/// The directory of fetched blocks, in that of the stream.
pub const CATCH_UP: &str = "catch-up";
const INSTALLING: &str = "installing";

/// A piece grows by [`PIECE_LEN`] for each such time that a sync takes. So a thread writes at least 2.5 MiB a second, however
/// long syncs take. With pieces of one length and syncs of a second, a block would take longer than the leader waits for it.
const PIECE_MILLIS: u128 = 100;

/// The fetched blocks of one stream.
#[derive(Clone, Debug)]
pub(crate) struct StagedFiles {
    location: StoreLocation,
    stream: String,
}

impl FileBacking {
    /// The records of a block, without opening the store and without changing a file. A missing block has none.
    pub(crate) fn read_plain(location: &StoreLocation, stream: &str, number: u64) -> Result<Vec<u8>> {
        match Self::new(location.clone(), stream, None).read_block_in_pieces(number, PIECE_LEN) {
            Err(Error::Disk(error)) if error.is_not_found() => Ok(Vec::new()),
            read => read.map(|file| file.plain),
        }
    }
}

impl StagedFiles {
    pub(crate) fn new(location: StoreLocation, stream: &str) -> Self {
        Self { location, stream: stream.to_owned() }
    }

    fn disk(&self) -> &dyn Disk {
        &*self.location.disk
    }

    fn dir(&self) -> PathBuf {
        self.location.dir.join(CATCH_UP)
    }

    fn stored(&self) -> FileBacking {
        FileBacking::new(self.location.clone(), &self.stream, None)
    }

    fn staged(&self) -> FileBacking {
        FileBacking::new(StoreLocation { dir: self.dir(), ..self.location.clone() }, &self.stream, None)
    }

    pub(crate) fn exist(&self) -> bool {
        self.disk().exists(&self.dir()).unwrap_or(false)
    }

    pub(crate) fn prepare(&self) -> Result<()> {
        self.finish_installation()?;
        create_dir_durably(self.disk(), &self.stored().msgs_dir())?;
        create_dir_durably(self.disk(), &self.staged().msgs_dir())
    }

    pub(crate) fn discard(&self) -> Result<()> {
        self.finish_installation()?;
        Ok(self.disk().remove_tree(&self.dir())?)
    }

    pub(crate) fn find_base(&self, number: u64, snapshot: &StoreSnapshot) -> Base {
        let staged = self.staged();
        let stored = self.stored();
        let (backing, origin) = match self.disk().exists(&staged.block_path(number)) {
            Ok(false) => (&stored, Origin::Store),
            Ok(true) | Err(_) => (&staged, Origin::Staging),
        };
        // The store may still append to its last block, so that one is copied. A listing for each block would take quadratic time.
        let is_final = origin == Origin::Staging
            || number.checked_add(1).is_some_and(|next| self.disk().exists(&stored.block_path(next)).unwrap_or(false))
            || stored.list_blocks().is_ok_and(|numbers| numbers.last().is_some_and(|last| number < *last));
        let Ok(file) = backing.read_block_in_pieces(number, PIECE_LEN) else { return Base::default() };
        let parsed = Parsed::from_bytes(file.plain, &Hasher::for_block(&self.stream, number));
        if origin == Origin::Store && parsed.scan.damage.iter().any(|damage| damage.before_seq.is_some()) {
            // The leader has the messages, so the transfer does not depend on the copy.
            let _ = stored.keep_damaged(number, &format!("{{\"block\":{number},\"lost_in_stream\":[]}}\n"));
        }
        let good = parsed.scan.damage.first().map(|damage| damage.offset);
        let can_stay = is_final && !file.is_damaged && verify_block(snapshot, number, &parsed, true).is_ok();
        let mut bytes = parsed.content.into_bytes();
        bytes.truncate(good.unwrap_or(usize::MAX));
        Base { bytes, whole: can_stay.then_some(origin) }
    }

    /// Lets the store's own block stay. The store may not have synced it.
    pub(crate) fn keep_stored(&self, number: u64) -> Result<()> {
        self.stored().remove_if_there(&self.staged().key_path(number))?;
        Ok(self.disk().open(&self.stored().block_path(number), OpenMode::Write)?.sync_data()?)
    }

    pub(crate) fn put_block(&self, number: u64, plain: Vec<u8>, is_compressed: bool) -> Result<()> {
        let staged = self.staged();
        self.stored().length_files().write(number, &plain);
        super::MapFiles(&mut self.stored()).remove(number);
        let mut bytes = if is_compressed { sealed(&plain) } else { plain };
        match &self.location.keys {
            Some(keys) => {
                let (key, file) = keys.generate(&staged.key_context(number))?;
                self.disk().put(&staged.key_path(number), &file, true)?;
                key.apply_keystream(&mut bytes, 0);
            }
            None => _ = staged.remove_if_there(&staged.key_path(number))?,
        }
        self.put_in_pieces(&staged.block_path(number), &bytes)?;
        Ok(self.disk().sync_dir(&staged.msgs_dir())?)
    }

    /// As [`Disk::put`], with a sync after each piece.
    fn put_in_pieces(&self, path: &Path, bytes: &[u8]) -> disk::Result<()> {
        let disk = self.disk();
        let unfinished = path.with_extension("blk.tmp");
        let file = disk.open(&unfinished, OpenMode::CreateOrEmpty)?;
        if let Err(error) = write_in_pieces(&*file, bytes) {
            // On a full disk it would take what others need to free some space.
            let _ = disk.remove_file(&unfinished);
            return Err(error);
        }
        file.advise(Advice::NotCached);
        disk.rename(&unfinished, path)
    }

    pub(crate) fn put_snapshot(&self, snapshot: &StoreSnapshot) -> Result<()> {
        let key = stream_key(&self.location, &self.stream)?;
        let pieces = snapshot_pieces(snapshot, snapshot.ids.clone(), &self.stream, key.as_ref())?;
        sync_new_replica(self.disk(), &self.location.dir, &snapshot_dir(&self.location)?)?;
        self.disk().sync_dir(&self.staged().msgs_dir())?;
        self.disk().sync_dir(&self.stored().msgs_dir())?;
        Ok(replace_file(self.disk(), &self.dir().join(SNAPSHOT), pieces.map(Ok))?)
    }

    /// Makes the fetched snapshot and blocks those of the store; returns where that is.
    pub(crate) fn install(&self) -> Result<StoreLocation> {
        self.disk().rename(&self.dir().join(SNAPSHOT), &self.dir().join(INSTALLING))?;
        self.finish_installation()?;
        Ok(self.location.clone())
    }

    /// Moves the files of an installation that has begun to their places. It can be repeated after a crash at any point.
    pub(super) fn finish_installation(&self) -> Result<()> {
        let disk = self.disk();
        let staged = self.staged();
        let mut stored = self.stored();
        let snapshot = match FilePieces::open(disk, &self.dir().join(INSTALLING)) {
            Err(error) if error.is_not_found() => return Ok(()),
            read => read?,
        };
        disk.sync_dir(&self.dir())?;
        // They describe the old blocks.
        stored.remove_if_there(&stored.msgs_dir().join(INDEX))?;
        stored.forget_high_water()?;
        for number in staged.list_blocks()? {
            // The key goes first, so a block is staged for as long as anything of it is left to be done.
            if disk.exists(&staged.key_path(number))? {
                disk.rename(&staged.key_path(number), &stored.key_path(number))?;
            } else if self.location.keys.is_none() {
                stored.remove_if_there(&stored.key_path(number))?;
            }
        }
        disk.sync_dir(&stored.msgs_dir())?;
        for number in staged.list_blocks()? {
            disk.rename(&staged.block_path(number), &stored.block_path(number))?;
        }
        disk.sync_dir(&stored.msgs_dir())?;
        let own = snapshot_dir(&self.location)?;
        create_dir_durably(disk, &own)?;
        replace_file(disk, &own.join(SNAPSHOT), snapshot)?;
        disk.remove_file(&self.dir().join(INSTALLING))?;
        disk.sync_dir(&self.dir())?;
        Ok(disk.remove_tree(&self.dir())?)
    }
}

fn write_in_pieces(file: &dyn File, bytes: &[u8]) -> disk::Result<()> {
    let mut rest = bytes;
    loop {
        let factor =
            usize::try_from(1 + disk::sync_estimate().sync_time.as_millis() / PIECE_MILLIS).unwrap_or(usize::MAX);
        let offset = bytes.len() - rest.len();
        let (piece, later) = rest.split_at(rest.len().min(PIECE_LEN.saturating_mul(factor)));
        file.write_all_at(piece, offset as u64)?;
        if later.is_empty() {
            return file.sync_all();
        }
        file.sync_data()?;
        rest = later;
    }
}
