//! Keeps unchanged copies of damaged blocks before they are rewritten without the damage.

use std::path::Path;

use disk::Disk;
use store_format::cipher::AssetKey;
use store_scan::files::FILE_LEN_MAX;
use store_scan::paths::{MSGS, PUT_BACK, QUARANTINE};

use super::backing::FileBacking;
use crate::error::{Error, Result};

/// What the copies of one stream take together; the oldest give way to new ones.
pub(super) const QUARANTINE_LEN_MAX: u64 = 256 << 20;

const KINDS: [&str; 3] = ["blk", "key", "json"];

impl FileBacking {
    /// Copies a block with its key, and a note about it; durable on return. Whether there is a place for that.
    pub(super) fn keep_damaged(&self, number: u64, note: &str) -> Result<bool> {
        let Some(place) = self.location.own_place() else { return Ok(false) };
        let place = place.join(QUARANTINE);
        self.disk().create_dir_all(&place)?;
        disk::sync_path(self.disk(), &place)?;
        let mut copy = 1;
        while self.disk().exists(&place.join(format!("{number}-{copy}.blk")))? {
            copy += 1;
        }
        let block = self.block_path(number);
        if let Ok(found) = self.disk().metadata(&block) {
            make_room(self.disk(), &place, found.len)?;
        }
        for (path, kind) in [(self.key_path(number), "key"), (block, "blk")] {
            keep_file(self.disk(), &path, &place.join(format!("{number}-{copy}.{kind}")))?;
        }
        self.disk().replace(&place.join(format!("{number}-{copy}.json")), note.as_bytes())?;
        Ok(true)
    }

    /// Removes the copies of all blocks; durable on return.
    pub(super) fn discard_damaged(&self) -> Result<()> {
        let Some(place) = self.location.own_place().map(|own| own.join(QUARANTINE)) else { return Ok(()) };
        if self.disk().exists(&place)? {
            make_room(self.disk(), &place, u64::MAX)?;
            self.disk().sync_dir(&place)?;
        }
        Ok(())
    }

    /// Whether a block's key file that can't be opened is damaged, and not made with another key: the stream's own key opens, and
    /// so do those of all other blocks, unless the store is a replica.
    pub(super) fn is_key_damaged(&self, number: u64) -> Result<bool> {
        if self.stream_key.is_none() || self.location.own_place().is_none() {
            return Ok(false);
        }
        for other in self.list_blocks()?.into_iter().filter(|other| *other != number && !self.is_replica) {
            match self.read_block_key(other) {
                Ok(_) => {}
                Err(Error::Key { .. }) => return Ok(false),
                Err(error) => return Err(error),
            }
        }
        Ok(true)
    }

    /// Keeps a block whose key is damaged with that key, and gives it another one. The block is unreadable with the new
    /// key as with the old one, so it counts as damaged from end to end, and the rest of the stream is served.
    pub(super) fn replace_damaged_key(&self, number: u64) -> Result<AssetKey> {
        let file = format!("{MSGS}/{number}.key");
        let keys = self.location.keys.as_ref().ok_or_else(|| Error::Key { file: file.clone() })?;
        let stream = serde_json::Value::from(self.stream());
        let note = format!("{{\"stream\":{stream},\"block\":{number},\"damaged_key\":\"{file}\"}}\n");
        if !self.keep_damaged(number, &note)? {
            return Err(Error::Key { file });
        }
        let (key, file) = keys.generate(&self.key_context(number))?;
        self.disk().replace(&self.key_path(number), &file)?;
        Ok(key)
    }
}

/// Copies a file, if it exists. One that the device cannot return is kept itself where that is possible, under a second name: the
/// fault may pass, and a copy would lack the bytes for good.
fn keep_file(disk: &dyn Disk, from: &Path, to: &Path) -> disk::Result<()> {
    let read = match disk.read(from, FILE_LEN_MAX) {
        Err(error) if error.is_device_fault() => {
            if disk.link(from, to).is_ok() {
                return Ok(());
            }
            disk.read_past_damage(from, FILE_LEN_MAX)
        }
        read => read,
    };
    match read {
        Err(error) if error.is_not_found() || error.is_device_fault() => Ok(()),
        read => disk.replace(to, &read?),
    }
}

/// Removes the oldest copies until another one of `len` bytes fits; it stays alone if it is longer than all may be.
fn make_room(disk: &dyn Disk, place: &Path, len: u64) -> Result<()> {
    let mut copies = Vec::new();
    for entry in disk.list(place)? {
        if let Some(name) = entry.name.strip_suffix(".blk").filter(|name| len == u64::MAX || !name.contains(PUT_BACK)) {
            let found = match disk.metadata(&place.join(&entry.name)) {
                // Operators remove copies while the stream runs.
                Err(error) if error.is_not_found() => continue,
                found => found?,
            };
            copies.push((found.modified, name.to_owned(), found.len));
        }
    }
    copies.sort_unstable();
    let mut total = copies.iter().map(|(_, _, len)| len).sum::<u64>().saturating_add(len);
    for (_, name, len) in copies {
        if total <= QUARANTINE_LEN_MAX {
            break;
        }
        for kind in KINDS {
            match disk.remove_file(&place.join(format!("{name}.{kind}"))) {
                Err(error) if !error.is_not_found() => return Err(error.into()),
                Ok(()) | Err(_) => {}
            }
        }
        total -= len;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use disk::SimDisk;

    use super::*;

    #[test]
    fn the_oldest_copies_give_way() {
        let disk = SimDisk::new(1);
        let place = Path::new("/q");
        disk.create_dir_all(place).expect("the disk works");
        for name in ["9-1", "2-1", "1-1"] {
            for kind in KINDS {
                disk.replace(&place.join(format!("{name}.{kind}")), &[0; 100]).expect("the disk works");
            }
        }
        let left = || disk.list(place).expect("it is there").len();
        make_room(&disk, place, QUARANTINE_LEN_MAX - 300).expect("the disk works");
        assert_eq!(left(), 9);
        make_room(&disk, place, QUARANTINE_LEN_MAX - 299).expect("the disk works");
        assert_eq!((left(), disk.exists(&place.join("9-1.json")).expect("it works")), (6, false));
        make_room(&disk, place, u64::MAX).expect("the disk works");
        assert_eq!(left(), 0);
    }
}
