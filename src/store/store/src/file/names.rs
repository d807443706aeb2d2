//! Files of blocks that have the numbers of others: they get their own back before anything is made of the store.

use disk::OpenMode;
use store_format::block_file::BlockFile;
use store_format::checksum::Hasher;
use store_format::compression;
use store_format::home::begins_as;
use store_format::record::Record;
use store_scan::block_names::home_of;
use store_scan::files::FILE_LEN_MAX;

use super::backing::FileBacking;
use crate::error::{Error, Result};

/// Of more blocks than this, only those are looked into that have changed since the state was written.
const BLOCKS_ASKED_MAX: usize = 4;
/// What is read of a block for that.
const HEAD_LEN: usize = 4096;

impl FileBacking {
    /// Gives blocks in which nothing is valid the numbers back that they were written under; returns how many got theirs, and how
    /// many were set aside because they are copies of blocks that are there. Blocks of an encrypted store are left as they are.
    ///
    /// One that has to make room waits under an unused number, so that a crash leaves nothing but misnamed blocks.
    pub(super) fn restore_names(&self, numbers: &[u64]) -> Result<(u64, u64)> {
        let mut misnamed = Vec::new();
        for number in self.possibly_misnamed(numbers)? {
            if let Some(home) = home_of(self.files(), number, numbers, |_, _| Ok::<_, Error>(None))? {
                misnamed.push((number, home.number));
            }
        }
        let mut free = numbers.last().map_or(1, |last| last + 1);
        let mut count = 0;
        let mut copies = 0;
        while let Some((number, home)) = misnamed.pop() {
            if self.disk().exists(&self.block_path(home))? {
                let Some((resident, _)) = misnamed.iter_mut().find(|(number, _)| *number == home) else {
                    copies += u64::from(self.set_copy_aside(number, home)?);
                    continue;
                };
                self.rename_block(home, free)?;
                *resident = free;
                free += 1;
            }
            self.rename_block(number, home)?;
            count += 1;
        }
        Ok((count, copies))
    }

    /// Takes a file away that is a copy of a block which is there, once it is kept elsewhere; whether it did.
    fn set_copy_aside(&self, number: u64, original: u64) -> Result<bool> {
        let file = self.disk().read_past_damage(&self.block_path(original), FILE_LEN_MAX)?;
        let resident = BlockFile::unpack(file, &Hasher::for_block(self.stream(), original));
        let note = format!("{{\"block\":{number},\"copy_of\":{original}}}\n");
        if !begins_as(&resident.plain, self.stream(), original) || !self.keep_damaged(number, &note)? {
            return Ok(false);
        }
        self.disk().remove_file(&self.block_path(number))?;
        self.disk().sync_dir(&self.msgs_dir())?;
        Ok(true)
    }

    /// Blocks that begin with records of which not one is valid under their number.
    fn possibly_misnamed(&self, numbers: &[u64]) -> Result<Vec<u64>> {
        if self.location.keys.is_some() {
            return Ok(Vec::new());
        }
        let stamps =
            if numbers.len() > BLOCKS_ASKED_MAX { self.files().stamps_of_index() } else { None }.unwrap_or_default();
        let mut possibly_misnamed = Vec::new();
        for number in numbers.iter().copied() {
            let stamp = stamps.binary_search_by_key(&number, |stamp| stamp.number).ok().and_then(|at| stamps.get(at));
            if stamp.is_some() && stamp == self.files().block_stamp(number).ok().as_ref() {
                continue;
            }
            let mut head = vec![0; HEAD_LEN];
            let file = self.disk().open(&self.block_path(number), OpenMode::Read)?;
            let len = disk::read_past_damage(&*file, &mut head, 0)?.len;
            head.truncate(len);
            if compression::is_compressed(&head) {
                head = compression::salvage(&head).0;
            }
            if Record::frame(&head).is_ok() && !begins_as(&head, self.stream(), number) {
                possibly_misnamed.push(number);
            }
        }
        Ok(possibly_misnamed)
    }

    fn rename_block(&self, from: u64, to: u64) -> Result<()> {
        self.disk().rename(&self.block_path(from), &self.block_path(to))?;
        Ok(self.disk().sync_dir(&self.msgs_dir())?)
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use clock::Timestamp;
    use disk::{CrashOutcome, Disk, SimDisk};

    use crate::{FileStore, NewMessage, StoreConfig, StoreLocation};

    const DIR: &str = "/data/jetstream/A/streams/NAMES";

    fn open(disk: &SimDisk) -> crate::Result<FileStore> {
        let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new(DIR));
        FileStore::open(location, StoreConfig { block_len: 400, ..StoreConfig::new("NAMES") }, Timestamp::EPOCH)
    }

    /// 24 messages in four blocks, without an index.
    fn killed() -> SimDisk {
        let disk = SimDisk::new(1);
        let mut store = open(&disk).expect("opens");
        for n in 1..=24_u8 {
            let message = NewMessage { subject: b"s.a", headers: b"", payload: &[n; 24] };
            store.append(message, Timestamp::from_nanos(i64::from(n))).expect("there is space");
        }
        store.sync_now().expect("the disk works");
        disk.after_crash(CrashOutcome::Kept)
    }

    fn misnamed(moves: &[(u64, u64)]) -> SimDisk {
        let disk = killed();
        let path = |number: u64| Path::new(DIR).join(format!("msgs/{number}.blk"));
        let blocks: Vec<Vec<u8>> = moves.iter().map(|(from, _)| disk.contents(&path(*from)).expect("there")).collect();
        moves.iter().for_each(|(from, _)| disk.remove_file(&path(*from)).expect("there"));
        moves.iter().zip(blocks).for_each(|((_, to), bytes)| disk.insert(&path(*to), &bytes));
        disk.after_crash(CrashOutcome::Kept)
    }

    #[test]
    fn blocks_with_wrong_names_are_read_as_what_they_are_also_after_a_crash_in_between() {
        let cases: [&[(u64, u64)]; 5] =
            [&[(2, 3), (3, 2)], &[(4, 900)], &[(1, 2), (2, 3), (3, 1)], &[(1, 4), (4, 1)], &[(3, 5), (4, 3)]];
        for moves in cases {
            let disk = misnamed(moves);
            let before = disk.changes();
            let store = open(&disk).expect("opens");
            let changes = disk.changes() - before;
            assert_eq!((store.state().msgs, store.lost().renamed_blocks), (24, moves.len() as u64), "{moves:?}");
            assert!(store.lost().seqs.is_empty() && store.lost().places.is_empty(), "{moves:?}");
            for crash_at in 1..=changes {
                let disk = misnamed(moves);
                disk.crash_at(disk.changes() + crash_at);
                let _ = open(&disk);
                for outcome in [CrashOutcome::Kept, CrashOutcome::Lost, CrashOutcome::Mixed(crash_at)] {
                    let store = open(&disk.after_crash(outcome)).expect("opens");
                    let found = (store.state().msgs, store.lost().seqs.len());
                    assert_eq!(found, (24, 0), "{moves:?}, stopped at {crash_at}, {outcome:?}");
                }
            }
        }
    }
}
