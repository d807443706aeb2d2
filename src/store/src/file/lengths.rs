//! [`LengthFiles`]: the second copy of the lengths that the checksums of a block's records do not cover.
//!
//! The files are synced only after damage, and failing to write or read one is no error: a block without its file is only as protected as
//! nats-server's are, until the scrub writes it. A file that is outdated does no harm, see [`store_format::lengths`].

use std::path::{Path, PathBuf};

use disk::{Disk, OpenMode};
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::lengths::Lengths;

use super::backing::{FILE_LEN_MAX, FileBacking, own_place};
use super::evidence::create_place;
use super::open::stream_key;

/// The directory of the files, in that of ours for the stream.
pub(crate) const LENGTHS: &str = "lengths";

/// The files of one stream.
#[derive(Debug)]
pub struct LengthFiles<'a> {
    disk: &'a dyn Disk,
    /// `None` if the stream is not in a store directory.
    dir: Option<PathBuf>,
    stream: &'a str,
    key: Option<AssetKey>,
}

impl<'a> LengthFiles<'a> {
    /// The files of the stream in `dir`. `key` is the stream's, in an encrypted store.
    pub fn new(disk: &'a dyn Disk, dir: &Path, stream: &'a str, key: Option<AssetKey>) -> Self {
        Self { disk, dir: own_place(dir).map(|place| place.join(LENGTHS)), stream, key }
    }

    /// Corrects damaged lengths in the plain bytes of a block. Returns whether there were any.
    pub fn restore(&self, number: u64, plain: &mut [u8]) -> bool {
        self.read(number).is_some_and(|lengths| lengths.restore(plain))
    }

    /// As [`LengthFiles::restore`], and syncs a file that was needed. Until the block is rewritten, it has the only right lengths,
    /// and a power failure would otherwise bring the damage back unseen.
    pub(super) fn restore_durably(&self, number: u64, plain: &mut [u8]) -> bool {
        let is_restored = self.restore(number, plain);
        if is_restored && let Some(path) = self.path(number) {
            let _ = self.disk.open(&path, OpenMode::Read).and_then(|file| file.sync_all());
            for dir in path.ancestors().skip(1).take(2) {
                let _ = self.disk.sync_dir(dir);
            }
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
        if !plain.is_empty() && self.read(number).as_ref() != Some(&lengths) {
            self.write_file(number, &lengths);
        }
    }

    pub(super) fn remove(&self, number: u64) {
        let _ = self.path(number).map(|path| self.disk.remove_file(&path));
    }

    /// Removes the files of all blocks but these, which are ascending. Other programs remove blocks too.
    pub(super) fn retain(&self, numbers: &[u64]) {
        let entries = self.dir.as_ref().and_then(|dir| self.disk.list(dir).ok()).unwrap_or_default();
        let found = entries.iter().filter_map(|entry| entry.name.parse().ok());
        found.filter(|number| numbers.binary_search(number).is_err()).for_each(|number| self.remove(number));
    }

    fn path(&self, number: u64) -> Option<PathBuf> {
        Some(self.dir.as_ref()?.join(number.to_string()))
    }

    fn read(&self, number: u64) -> Option<Lengths> {
        let file = self.disk.read_past_damage(&self.path(number)?, FILE_LEN_MAX).ok()?;
        Lengths::decode(&file, &Hasher::named(self.stream), self.key.as_ref())
    }

    /// Writes in place: ext4 starts to write out a file at once if it replaces another one, or was emptied.
    fn write_file(&self, number: u64, lengths: &Lengths) -> Option<()> {
        let (path, bytes) = (self.path(number)?, lengths.encode(&Hasher::named(self.stream), self.key.as_ref()).ok()?);
        let open = || self.disk.open(&path, OpenMode::WriteOrCreate);
        let file = match open() {
            Err(error) if error.is_not_found() => {
                let dir = self.dir.as_ref()?;
                create_place(self.disk, dir.parent()?).ok()?;
                self.disk.create_dir_all(dir).and_then(|()| open())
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
        LengthFiles::new(self.disk(), &self.location.dir, self.stream(), key)
    }
}
