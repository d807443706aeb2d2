//! [`StreamFiles`]: the files of one stream, as far as they are read in the same way by the engine and the tools.
//!
//! Those in our own directory are notes that help to notice damage. None is needed to open a store, so one that cannot be read
//! counts as missing.

use std::path::{Path, PathBuf};

use disk::{Disk, OpenMode};
use store_format::block_stamps::{self, BlockStamp};
use store_format::checksum::{CHECKSUM_LEN, Hasher};
use store_format::cipher::AssetKey;
use store_format::high_water::{self, HighWater};
use store_format::lengths::Lengths;

use crate::paths::{BLOCK_STAMPS, HIGH_WATER, INDEX, LENGTHS, META, MSGS, QUARANTINE};
use crate::store_paths::Layout;

/// The longest file that is read whole.
pub const FILE_LEN_MAX: u64 = 1 << 30;
/// Stamps of more blocks than any store has are not read.
pub const BLOCK_STAMPS_LEN_MAX: u64 = 64 << 20;

/// The file of lengths with this number, which no block has, continues that of the last block. It stays short, so that a quiet
/// stream does not write all lengths of that block again for each message.
pub const LAST_LENGTHS: u64 = 0;

/// Where the files of a stream are.
#[derive(Clone, Copy, Debug)]
pub struct StreamFiles<'a> {
    pub disk: &'a dyn Disk,
    pub dir: &'a Path,
    pub layout: &'a Layout,
    /// The stream's name, which keys its checksums.
    pub name: &'a str,
}

impl StreamFiles<'_> {
    /// The directory of our own files for the stream; `None` if it is not in a store.
    pub fn own_place(&self) -> Option<PathBuf> {
        self.layout.own_place(self.dir)
    }

    pub fn block_path(&self, number: u64) -> PathBuf {
        self.dir.join(MSGS).join(format!("{number}.blk"))
    }

    pub fn key_path(&self, number: u64) -> PathBuf {
        self.dir.join(MSGS).join(format!("{number}.key"))
    }

    pub fn index_path(&self) -> PathBuf {
        self.dir.join(MSGS).join(INDEX)
    }

    /// The high-water mark, if there is one and the store is still the same.
    pub fn high_water(&self) -> Option<HighWater> {
        self.any_high_water().filter(|mark| self.is_same_store(mark))
    }

    /// The high-water mark, even if it is that of an earlier stream with the same name.
    pub fn any_high_water(&self) -> Option<HighWater> {
        let file = self.disk.read_past_damage(&self.own_place()?.join(HIGH_WATER), high_water::FILE_LEN).ok()?;
        HighWater::decode(&file, &Hasher::named(self.name))
    }

    /// Whether one of the blocks, or the configuration, is the very file that was there when the mark was written.
    ///
    /// nats-server does not know our directory. If it deletes a stream and creates it again, or an operator copies an older store
    /// over this one, the mark stays, and would report messages as lost that this stream never had.
    pub fn is_same_store(&self, mark: &HighWater) -> bool {
        let is_same_block =
            |(number, inode): &(u64, u64)| self.block_stamp(*number).is_ok_and(|now| now.inode == *inode);
        // What never had a block has lost none.
        let has_meta = || !mark.anchors.is_empty() && mark.meta.is_some() && self.meta_stamp() == mark.meta;
        mark.anchors.iter().any(is_same_block) || has_meta()
    }

    /// The inode of `meta.inf`, and when it was written.
    pub fn meta_stamp(&self) -> Option<(u64, i64)> {
        let found = self.disk.metadata(&self.dir.join(META)).ok()?;
        Some((found.inode, found.modified.nanos()))
    }

    /// How the file system knows a block's file.
    pub fn block_stamp(&self, number: u64) -> disk::Result<BlockStamp> {
        let found = self.disk.metadata(&self.block_path(number))?;
        Ok(BlockStamp { number, inode: found.inode, len: found.len, modified: found.modified.nanos() })
    }

    /// The last bytes of `index.db`.
    pub fn index_checksum(&self) -> Option<[u8; CHECKSUM_LEN]> {
        self.read_index_checksum().ok()?
    }

    /// As [`StreamFiles::index_checksum`]; `None` if the file is too short.
    ///
    /// # Errors
    /// It cannot be read.
    pub fn read_index_checksum(&self) -> disk::Result<Option<[u8; CHECKSUM_LEN]>> {
        let index = self.disk.open(&self.index_path(), OpenMode::Read)?;
        let Some(offset) = index.len()?.checked_sub(CHECKSUM_LEN as u64) else { return Ok(None) };
        let mut checksum = [0; CHECKSUM_LEN];
        index.read_exact_at(&mut checksum, offset)?;
        Ok(Some(checksum))
    }

    /// What the blocks looked like when `index.db` was written; `None` if that was not noted, or if another program wrote it.
    pub fn stamps_of_index(&self) -> Option<Vec<BlockStamp>> {
        let checksum = self.index_checksum()?;
        let file = self.disk.read_past_damage(&self.own_place()?.join(BLOCK_STAMPS), BLOCK_STAMPS_LEN_MAX).ok()?;
        block_stamps::decode(&file, checksum, &Hasher::named(self.name))
    }

    /// Whether blocks look to the file system as they did when `index.db` was written. If another program wrote it, that is not
    /// known; then they must be older than it.
    pub fn are_untouched(&self, numbers: &[u64]) -> disk::Result<bool> {
        let written_at = self.disk.metadata(&self.index_path())?.modified;
        let stamps = self.stamps_of_index();
        for number in numbers {
            let now = self.block_stamp(*number)?;
            let is_untouched = match &stamps {
                Some(stamps) => stamps
                    .binary_search_by_key(number, |stamp| stamp.number)
                    .is_ok_and(|at| stamps.get(at) == Some(&now)),
                None => now.modified < written_at.nanos(),
            };
            if !is_untouched {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether the device cannot return a block's key file, or could not when a server replaced it and kept it in the quarantine.
    pub fn has_unreadable_key(&self, number: u64) -> bool {
        const KEY_FILE_LEN_MAX: u64 = 1024;
        let kept = self.own_place().map(|place| place.join(QUARANTINE).join(format!("{number}-1.key")));
        let paths = kept.into_iter().chain([self.key_path(number)]);
        let mut files = paths.filter_map(|path| self.disk.read_past_damage(&path, KEY_FILE_LEN_MAX).ok());
        files.any(|file| !file.is_empty() && file.iter().all(|byte| *byte == disk::FILLER))
    }

    /// Where the second copy of a block's lengths is; `None` if the stream is not in a store directory.
    pub fn lengths_path(&self, number: u64) -> Option<PathBuf> {
        Some(self.own_place()?.join(LENGTHS).join(number.to_string()))
    }

    /// The second copy of the lengths that the checksums of a block's records do not cover. `key` is that of the stream.
    pub fn read_lengths(&self, number: u64, key: Option<&AssetKey>) -> Option<Lengths> {
        let file = self.disk.read_past_damage(&self.lengths_path(number)?, FILE_LEN_MAX).ok()?;
        Lengths::decode(&file, &Hasher::named(self.name), key)
    }

    /// Corrects damaged lengths in the plain bytes of a block. Returns whether there were any.
    pub fn restore_lengths(&self, number: u64, key: Option<&AssetKey>, plain: &mut [u8]) -> bool {
        let restore = |number| self.read_lengths(number, key).is_some_and(|lengths| lengths.restore(plain));
        [number, LAST_LENGTHS].map(restore).contains(&true)
    }
}
