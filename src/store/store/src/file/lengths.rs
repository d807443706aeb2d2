//! [`LengthFiles`]: the second copy of the lengths that the checksums of a block's records do not cover.
//!
//! The files are synced only after damage, and failing to write or read one is no error: a block without its file is only as protected as
//! nats-server's are, until the scrub writes it. A file that is outdated does no harm, see [`store_format::lengths`].

use disk::OpenMode;
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::lengths::{Lengths, LengthsCheck};
use store_scan::files::{LAST_LENGTHS, StreamFiles};
use store_scan::paths::LENGTHS;

use super::backing::FileBacking;
use super::block_notes::BlockNotes;
use crate::location::stream_key;

/// The lengths of a block up to this size fit into a page.
const SHORT_BLOCK_LEN: usize = 64 << 10;
/// The most that [`LAST_LENGTHS`] has.
const LAST_LEN_MAX: usize = 2048;

/// The files of one stream.
#[derive(Debug)]
pub(super) struct LengthFiles<'a> {
    files: StreamFiles<'a>,
    /// The key of the stream, in an encrypted store.
    key: Option<AssetKey>,
}

impl LengthFiles<'_> {
    /// As [`StreamFiles::restore_lengths`], and syncs a file that was needed. Until the block is rewritten, it has the only right
    /// lengths, and a power failure would otherwise bring the damage back unseen.
    pub(super) fn restore_durably(&self, number: u64, plain: &mut [u8]) -> bool {
        let is_restored = self.files.restore_lengths(number, self.key.as_ref(), plain);
        let needed = [number, LAST_LENGTHS].into_iter().filter(|_| is_restored);
        for path in needed.filter_map(|number| self.files.lengths_path(number)) {
            let disk = &self.files.disk;
            // A failed sync may have dropped the bytes from the cache, so a second one would prove nothing.
            let rewrite = |_| disk.replace(&path, &disk.read(&path, store_scan::files::FILE_LEN_MAX)?);
            let synced = disk.open(&path, OpenMode::Read).and_then(|file| file.sync_all()).or_else(rewrite);
            // The read must not fail for this. Its caller reports the block as damaged, and maintenance repeats the rewrite of the
            // block until that is durable.
            let _ = synced.and_then(|()| path.ancestors().skip(1).take(2).try_for_each(|dir| disk.sync_dir(dir)));
        }
        is_restored
    }

    /// Returns the lengths that [`Self::restore_durably`] would use, for a reader of pieces.
    pub(super) fn check(&self, number: u64) -> LengthsCheck {
        let mut check = LengthsCheck::default();
        for number in [number, LAST_LENGTHS] {
            check.add(&self.files.read_lengths(number, self.key.as_ref()).unwrap_or_default());
        }
        check
    }

    /// Records the lengths of an intact block. Returns whether that has worked.
    pub(super) fn write(&self, number: u64, plain: &[u8]) -> bool {
        self.write_file(number, &Lengths::of(plain)).is_some()
    }

    /// As [`LengthFiles::write`], unless the file has these lengths.
    pub(super) fn renew(&self, number: u64, plain: &[u8]) {
        let lengths = Lengths::of(plain);
        if !plain.is_empty() && self.files.read_lengths(number, self.key.as_ref()).as_ref() != Some(&lengths) {
            self.write_file(number, &lengths);
        }
    }

    /// Adds the lengths of the last block from byte `covered` on to its file, or keeps them in [`LAST_LENGTHS`] while they are
    /// few. `plain` begins at byte `offset`. Returns how many bytes of the block its file then covers.
    pub(super) fn extend(
        &self,
        number: u64,
        covered: usize,
        (offset, plain): (usize, &[u8]),
        is_final: bool,
    ) -> Option<usize> {
        let from = covered.max(offset);
        let later = Lengths::of_part(from, plain.get(from - offset..)?);
        if !is_final && from > SHORT_BLOCK_LEN && later.encoded_len() <= LAST_LEN_MAX {
            return self.write_file(LAST_LENGTHS, &later).map(|()| from);
        }
        let all = if from == 0 {
            later
        } else if offset == 0 {
            Lengths::of(plain)
        } else {
            let mut all = self.files.read_lengths(number, self.key.as_ref()).unwrap_or_default();
            all.extend(&later);
            all
        };
        self.write_file(number, &all).map(|()| offset + plain.len())
    }

    fn write_file(&self, number: u64, lengths: &Lengths) -> Option<()> {
        let bytes = lengths.encode(&Hasher::named(self.files.name), self.key.as_ref()).ok()?;
        BlockNotes { files: self.files, kind: LENGTHS }.write(number, &bytes)
    }
}

impl FileBacking {
    pub(super) fn length_files(&self) -> LengthFiles<'_> {
        // Transfers work on the files without opening the store.
        let read_key = || self.location.keys.as_ref().and_then(|_| stream_key(&self.location, self.stream()).ok()?);
        let key = self.stream_key.as_deref().cloned().or_else(read_key);
        LengthFiles { files: self.files(), key }
    }
}
