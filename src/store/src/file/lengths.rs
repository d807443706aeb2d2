//! [`LengthFiles`]: the second copy of the lengths that the checksums of a block's records do not cover.
//!
//! The files are synced only after damage, and failing to write or read one is no error: a block without its file is only as protected as
//! nats-server's are, until the scrub writes it. A file that is outdated does no harm, see [`store_format::lengths`].

use std::path::PathBuf;

use disk::OpenMode;
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::lengths::Lengths;
use store_scan::files::StreamFiles;
use store_scan::paths::{LENGTHS, own_place};

use super::backing::FileBacking;
use super::evidence::create_place;
use crate::location::stream_key;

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
        if is_restored && let Some(path) = self.files.lengths_path(number) {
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

    pub(super) fn remove(&self, number: u64) {
        let _ = self.files.lengths_path(number).map(|path| self.files.disk.remove_file(&path));
    }

    /// Removes the files of all blocks but these, which are ascending. Other programs remove blocks too.
    pub(super) fn retain(&self, numbers: &[u64]) {
        let entries = self.dir().and_then(|dir| self.files.disk.list(&dir).ok()).unwrap_or_default();
        let found = entries.iter().filter_map(|entry| entry.name.parse().ok());
        for number in found.filter(|number| numbers.binary_search(number).is_err()) {
            self.remove(number);
        }
    }

    fn dir(&self) -> Option<PathBuf> {
        Some(own_place(self.files.dir)?.join(LENGTHS))
    }

    /// Writes in place: ext4 starts to write out a file at once if it replaces another one, or was emptied.
    fn write_file(&self, number: u64, lengths: &Lengths) -> Option<()> {
        let path = self.files.lengths_path(number)?;
        let bytes = lengths.encode(&Hasher::named(self.files.name), self.key.as_ref()).ok()?;
        let open = || self.files.disk.open(&path, OpenMode::WriteOrCreate);
        let file = match open() {
            Err(error) if error.is_not_found() => {
                let dir = self.dir()?;
                create_place(self.files.disk, dir.parent()?).ok()?;
                self.files.disk.create_dir_all(&dir).and_then(|()| open())
            }
            opened => opened,
        };
        let file = file.ok()?;
        file.write_end_at(&bytes, 0).ok()?;
        if file.len().ok()? > bytes.len() as u64 {
            file.set_len(bytes.len() as u64).ok()?;
        }
        Some(())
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
