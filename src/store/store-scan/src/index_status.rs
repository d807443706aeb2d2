//! [`IndexStatus`]: whether `index.db` has the current state of a stream, decided without reading the blocks.

use std::fmt;

use disk::OpenMode;
use store_format::checksum::CHECKSUM_LEN;
use store_format::cipher::AssetKey;
use store_format::index::Index;
use store_format::{FormatError, compression};

use crate::files::StreamFiles;

/// Whether `index.db` has the current state of the stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IndexStatus {
    Fits,
    Missing,
    Damaged(FormatError),
    /// It is intact, but the blocks have changed since it was written.
    Stale(Stale),
}

/// Why an index does not fit the blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stale {
    LastBlockMissing,
    LastRecordDiffers,
    NewerBlock,
    /// Nothing was appended, but a block that it lists is missing.
    BlockMissing,
    BlockChanged,
}

impl fmt::Display for Stale {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::LastBlockMissing => "the block that it calls the last is missing",
            Self::LastRecordDiffers => "the last block ends with another record",
            Self::NewerBlock => "there is a newer block",
            Self::BlockMissing => "a block that it lists is missing",
            Self::BlockChanged => "a block has changed",
        })
    }
}

impl IndexStatus {
    /// Compares an intact index with the blocks `numbers`, which ascend. `key_of` is asked for the key of the index's last block.
    ///
    /// Every change of a stream appends a record, so the index is current if the last block still ends with the checksum that the
    /// index has recorded. If a server trusted an older one, it would miss the later messages, and assign their sequences again.
    pub fn of<E: From<disk::Error>>(
        files: StreamFiles<'_>,
        index: &Index,
        numbers: &[u64],
        key_of: impl FnOnce(u64) -> Result<Option<AssetKey>, E>,
    ) -> Result<Self, E> {
        let exists = |number: u64| numbers.binary_search(&number).is_ok();
        if !exists(index.last_block) {
            return Ok(Self::Stale(Stale::LastBlockMissing));
        }
        let stale = match read_end(files, index.last_block, key_of(index.last_block)?.as_ref())? {
            // An index records an empty block as zeros, and a torn write may end with zeros too.
            Some(end) if end.checksum == [0; CHECKSUM_LEN] && end.file_len > 0 => Some(Stale::LastRecordDiffers),
            Some(end) if end.checksum != index.last_checksum => Some(Stale::LastRecordDiffers),
            // The index may be all that knows which messages were in an unreadable end, so it counts unless the file has changed.
            None if !files.are_untouched(&[index.last_block])? => Some(Stale::LastRecordDiffers),
            _ if numbers.last() != Some(&index.last_block) => Some(Stale::NewerBlock),
            // Only a full block is compressed, so there has been a later one.
            Some(end) if end.is_compressed => Some(Stale::BlockChanged),
            _ if !index.blocks.iter().all(|block| exists(block.number)) => Some(Stale::BlockMissing),
            Some(_) | None => None,
        };
        Ok(stale.map_or(Self::Fits, Self::Stale))
    }
}

/// How a block's file ends.
struct BlockEnd {
    file_len: u64,
    /// The last bytes after decryption, which are the checksum of the last record; zeros in a shorter file.
    checksum: [u8; CHECKSUM_LEN],
    is_compressed: bool,
}

/// `None` if the device cannot return the bytes. Without its key, an encrypted block ends like no index.
fn read_end(files: StreamFiles<'_>, number: u64, key: Option<&AssetKey>) -> disk::Result<Option<BlockEnd>> {
    let read = || {
        let file = files.disk.open(&files.block_path(number), OpenMode::Read)?;
        let file_len = file.len()?;
        let mut head = [0; CHECKSUM_LEN];
        let mut checksum = [0; CHECKSUM_LEN];
        if let Some(offset) = file_len.checked_sub(CHECKSUM_LEN as u64) {
            file.read_exact_at(&mut checksum, offset)?;
            disk::read_past_damage(&*file, &mut head, 0)?;
            if let Some(key) = key {
                key.apply_keystream(&mut head, 0);
                key.apply_keystream(&mut checksum, offset);
            }
        }
        Ok(Some(BlockEnd { file_len, checksum, is_compressed: compression::is_compressed(&head) }))
    };
    read().or_else(|error: disk::Error| if error.is_device_fault() { Ok(None) } else { Err(error) })
}
