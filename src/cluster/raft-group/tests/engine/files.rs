//! What the engine does when files are damaged or a sync fails, and what the log makes of it.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use clock::Rng;
use raft_group::{
    DataLossCause, EngineLog, EngineSettings, Entry, Error, GroupId, Incarnation, LogChange, LogIdentity, LogPoint,
    LogState, LogWrite, MemoryLog, Payload, PeerId, RaftLog, StoredLog, StreamId,
};
use tempfile::TempDir;

use crate::failing::{FailingDisk, Switches};
use crate::purging::{erase, purge};

const SIZES: EngineSettings = EngineSettings { file_bytes: 8 << 10, purge_bytes: 32 << 10 };

pub(crate) struct Place {
    root: TempDir,
    pub(crate) switches: Arc<Switches>,
}

impl Place {
    pub(crate) fn new() -> Self {
        Self { root: tempfile::tempdir().unwrap(), switches: Arc::default() }
    }

    /// Creates a log of four files, in which peer 1 has 28 entries.
    pub(crate) fn filled() -> Self {
        let place = Self::new();
        let log = place.open();
        (1..28).for_each(|index| log.write(&[unsynced(index)]).unwrap());
        log.write(&[append(1, 28)]).unwrap();
        assert_eq!(place.files("raftlog").len(), 4);
        place
    }

    pub(crate) fn open(&self) -> EngineLog {
        self.open_with(SIZES)
    }

    /// A child that another test is starting shares the locks of this process for a moment, so this waits for them.
    pub(crate) fn open_with(&self, sizes: EngineSettings) -> EngineLog {
        loop {
            match self.try_open(sizes) {
                Ok(log) => return log,
                Err(error) => assert!(error.to_string().contains("lock"), "{error}"),
            }
            std::thread::yield_now();
        }
    }

    fn try_open(&self, sizes: EngineSettings) -> Result<EngineLog, Error> {
        EngineLog::open(Arc::new(FailingDisk(self.switches.clone())), self.root.path(), sizes)
    }

    pub(crate) fn files(&self, extension: &str) -> Vec<PathBuf> {
        let paths = fs::read_dir(self.root.path().join("log")).unwrap().map(|entry| entry.unwrap().path());
        let mut paths: Vec<_> = paths.filter(|path| path.extension().is_some_and(|its| its == extension)).collect();
        paths.sort();
        paths
    }

    pub(crate) fn contents(&self, directory: &str) -> Vec<Vec<u8>> {
        let entries = fs::read_dir(self.root.path().join(directory)).into_iter().flatten();
        entries.map(|entry| fs::read(entry.unwrap().path()).unwrap()).collect()
    }

    fn edit(&self, file: usize, change: impl FnOnce(&mut Vec<u8>)) {
        let path = &self.files("raftlog")[file];
        let mut bytes = fs::read(path).unwrap();
        change(&mut bytes);
        fs::write(path, bytes).unwrap();
    }

    /// Returns the evidence, and the last entry of peer 1 before any gap.
    fn recover(&self) -> (Option<DataLossCause>, u64) {
        let log = self.open();
        let entries = load(&log).pop().map(|stored| stored.entries).unwrap_or_default();
        assert!(entries.iter().zip(1..).all(|(found, index)| *found == entry(1, index)));
        (log.loss(), entries.len() as u64)
    }
}

/// In a thread of its own, because the engine caches one block for each thread without noting its log.
pub(crate) fn load(log: &dyn RaftLog) -> Vec<StoredLog> {
    std::thread::scope(|scope| {
        scope.spawn(|| log.states().into_iter().map(|it| log.load(it)).collect()).join().unwrap()
    })
}

pub(crate) fn entry(term: u64, index: u64) -> Entry {
    Entry {
        point: LogPoint { term, index },
        payload: Payload::Data(format!("<{term:03}/{index:04}>").repeat(100).into()),
    }
}

pub(crate) fn change(peer: u64, term: u64, start: u64, last: u64, entries: Vec<Entry>) -> LogChange {
    let identity =
        LogIdentity { stream: StreamId(peer), group: GroupId(peer), peer: PeerId(peer), incarnation: Incarnation(1) };
    let state =
        LogState { identity, term, vote: Some(PeerId(9)), commit: start, start: LogPoint { term, index: start }, last };
    LogChange::Write(LogWrite { number: 0, state, compacts: start > 0, must_sync: !entries.is_empty(), entries })
}

pub(crate) fn append(peer: u64, index: u64) -> LogChange {
    change(peer, 1, 0, index, vec![entry(1, index)])
}

fn unsynced(index: u64) -> LogChange {
    let mut change = append(1, index);
    if let LogChange::Write(write) = &mut change {
        write.must_sync = false;
    }
    change
}

#[test]
fn one_sync_serves_all_groups() {
    let place = Place::new();
    let log = place.open();
    let (syncs, position) = (place.switches.syncs.load(SeqCst), log.synced_position());
    log.write(&(1..=1000).map(|peer| append(peer, 1)).collect::<Vec<_>>()).unwrap();
    assert_eq!(place.switches.syncs.load(SeqCst), syncs + 1);
    assert!(log.synced_position() > position);
    assert_eq!(log.states().len(), 1000);
    assert!(place.try_open(SIZES).is_err_and(|error| error.to_string().contains("lock")));
}

#[test]
fn after_a_failed_sync_no_writer_succeeds() {
    let place = Place::filled();
    let log = place.open();
    let position = log.synced_position();
    place.switches.fails_next_sync.store(true, SeqCst);
    std::thread::scope(|scope| {
        for peer in 2..10 {
            let log = &log;
            scope.spawn(move || {
                assert!(log.write(&[append(peer, 1)]).unwrap_err().to_string().contains("the device failed"))
            });
        }
    });
    assert!(log.sync().is_err() && purge(&log).is_err() && erase(&log).is_err() && log.sync_position().is_err());
    assert_eq!(log.synced_position(), position);
    drop(log);

    // The batch whose sync failed is only in the cache, so the next start writes it again.
    let before = place.switches.written_bytes.load(SeqCst);
    let log = place.open();
    assert_eq!(place.switches.written_bytes.load(SeqCst) - before, log.synced_position() - position);
    assert!(log.synced_position() > position + 1000 && log.loss().is_none());
}

#[test]
fn a_full_disk_stops_the_log_and_loses_nothing() {
    let place = Place::filled();
    let log = place.open();
    place.switches.is_full.store(true, SeqCst);
    assert!(matches!(log.write(&[append(1, 29)]), Err(Error::Stopped { .. })));
    place.switches.is_full.store(false, SeqCst);
    assert!(log.write(&[append(1, 29)]).is_err());
    drop(log);
    assert_eq!(place.recover(), (None, 28));
}

#[test]
fn an_unreadable_page_is_evidence_and_the_log_continues_before_it() {
    for (file, page) in [(Some(0), 4096), (Some(1), 0), (Some(2), 4096), (Some(3), 0), (None, 0)] {
        let place = Place::filled();
        let path = file.map_or_else(|| place.root.path().join("synced"), |file| place.files("raftlog").remove(file));
        *place.switches.unreadable.lock().unwrap() = Some((path, page));
        let (loss, last) = place.recover();
        assert!(loss.is_some() && (last < 28) == file.is_some(), "{page} of {file:?}: {loss:?}, {last}");
        place.open().write(&[append(1, last + 1)]).unwrap();
        assert_eq!(place.recover(), (None, last + 1), "{page} of {file:?}");
    }
}

#[test]
fn an_unreadable_page_after_the_recorded_position_is_no_torn_tail() {
    let place = Place::filled();
    let record = place.root.path().join("synced");
    let before = fs::read(&record).unwrap();
    let log = place.open();
    (29..=33).for_each(|index| log.write(&[append(1, index)]).unwrap());
    drop(log);
    fs::write(&record, before).unwrap();
    let path = place.files("raftlog").pop().unwrap();
    let page = (fs::metadata(&path).unwrap().len() - 1) / 4096 * 4096;
    *place.switches.unreadable.lock().unwrap() = Some((path, page));
    assert_eq!(place.recover().0, Some(DataLossCause::FileDamaged));
}

#[test]
fn a_torn_tail_is_harmless_and_kept() {
    let place = Place::filled();
    place.edit(3, |bytes| bytes.extend(b"half of a batch that was never synced"));
    assert_eq!(place.recover(), (None, 28));
    assert_eq!(place.contents("quarantine"), [b"half of a batch that was never synced"]);
}

#[test]
fn a_power_failure_within_a_write_is_no_evidence() {
    for round in 0..12 {
        let place = Place::filled();
        let (record, length) = (place.root.path().join("synced"), fs::read(&place.files("raftlog")[3]).unwrap().len());
        let before = fs::read(&record).unwrap();
        place.open().write(&[append(1, 29)]).unwrap();
        fs::write(&record, before).unwrap();
        // The file ends within the batch, or has its length and lacks some of its sectors.
        let at = length + [0, 5, 16, 400, 1020, 1040][round / 2];
        place.edit(3, |bytes| {
            if round % 2 == 0 { bytes.truncate(at) } else { bytes[at..].iter_mut().take(512).for_each(|it| *it = 0) }
        });
        assert_eq!(place.recover(), (None, 28), "round {round}");
    }
}

#[test]
fn a_truncated_log_is_evidence_until_the_first_write() {
    let place = Place::filled();
    place.edit(3, |bytes| bytes.truncate(bytes.len() - 1));
    assert_eq!(place.recover(), (Some(DataLossCause::LogTruncated), 27));
    // The process may have died before it recorded the loss.
    assert!(place.recover().0.is_some());
    place.open().write(&[append(1, 28)]).unwrap();
    assert_eq!(place.recover(), (None, 28));
}

#[test]
fn every_missing_file_is_evidence() {
    for (file, end) in [(0, 0), (1, 8), (2, 16), (3, 24)] {
        let place = Place::filled();
        fs::remove_file(&place.files("raftlog")[file]).unwrap();
        assert_eq!(place.recover(), (Some(DataLossCause::FileMissing), end), "file {file}");
        assert_eq!(place.contents("quarantine").len(), [0, 2, 1, 0][file]);
    }
    let place = Place::filled();
    fs::remove_file(place.root.path().join("synced")).unwrap();
    assert_eq!(place.recover(), (Some(DataLossCause::FileDamaged), 28));
}

#[test]
fn no_damaged_byte_goes_unnoticed() {
    let mut rng = Rng::seeded(1);
    let (mut refused, mut unreadable) = (0, 0);
    for round in 0..24 {
        let (place, file) = (Place::filled(), round % 4);
        let size: usize = place.contents("log").iter().map(Vec::len).sum();
        place.edit(file, |bytes| {
            // The head of the file, the head of a batch, the end of the last batch, anywhere.
            let at = [3, 75, bytes.len() - 6]
                .get(round / 4)
                .copied()
                .unwrap_or(100 + rng.below(bytes.len() as u64 - 100) as usize);
            bytes[at] ^= 0x10;
        });
        let (loss, end) = place.recover();
        assert!(end < 28 && end >= file as u64 * 8, "round {round}: {loss:?}, the log ends at {end}");
        assert!(loss.is_some() || place.open().states()[0].last == 28, "round {round}: a shorter log seems whole");
        let kept: usize = [place.contents("log"), place.contents("quarantine")].iter().flatten().map(Vec::len).sum();
        assert!(kept >= size, "round {round}: bytes were destroyed");
        refused += u32::from(loss == Some(DataLossCause::FileDamaged));
        unreadable += u32::from(loss.is_none());
    }
    assert!(refused > 0 && unreadable > 0, "{refused} and {unreadable}");
}

#[test]
fn erasing_removes_compacted_bytes_from_all_files() {
    let place = Place::filled();
    let log = place.open();
    let holds = |text: &[u8]| place.contents("log").iter().any(|bytes| bytes.windows(text.len()).any(|it| it == text));
    // The second time, the entry is among those that the first erasure has moved.
    for (start, text) in [(10, b"<001/0010>"), (20, b"<001/0020>")] {
        log.write(&[change(1, 1, start, 28, Vec::new())]).unwrap();
        assert!(holds(text));
        erase(&log).unwrap();
        assert!(!holds(text));
    }
    drop(log);
    let log = place.open();
    assert_eq!((log.loss(), &load(&log)[0].entries), (None, &(21..=28).map(|index| entry(1, index)).collect()));
    drop(log);
    fs::remove_file(place.files("rewrite").last().unwrap()).unwrap();
    assert_eq!(place.open().loss(), Some(DataLossCause::FileMissing));
}

#[test]
fn a_log_continues_after_purges_have_removed_the_record_of_its_compaction() {
    let place = Place::new();
    let log = place.open();
    let purge_after = |indexes: std::ops::RangeInclusive<u64>| {
        indexes.for_each(|index| log.write(&[change(1, 1, index - 1, index, vec![entry(1, index)])]).unwrap());
        purge(&log).unwrap();
    };
    // The first purge moves the entry to a file that stays.
    log.write(&[change(2, 7, 0, 1, vec![entry(7, 1)])]).unwrap();
    purge_after(1..=50);
    log.write(&[change(2, 7, 0, 2, vec![entry(7, 2)]), change(2, 7, 2, 2, Vec::new())]).unwrap();
    purge_after(51..=100);
    drop(log);

    let log = place.open();
    let LogChange::Write(write) = change(2, 7, 2, 3, vec![entry(7, 3)]) else { unreachable!("it is a write") };
    log.write(&[LogChange::Write(LogWrite { compacts: false, ..write })]).unwrap();
    assert_eq!(log.load(log.state(PeerId(2)).unwrap()).entries, [entry(7, 3)]);
}

#[test]
fn both_logs_agree_on_random_changes() {
    for seed in 0..4 {
        let (place, model, mut rng) = (Place::new(), MemoryLog::default(), Rng::seeded(seed));
        let mut log = place.open();
        // Peer, term, start, last.
        let mut peers = [1, 2, 3].map(|peer| (peer, 1, 0, 0));
        for step in 0..80 {
            let mut batch = Vec::new();
            for _ in 0..=rng.below(3) {
                let (peer, term, start, last) = &mut peers[rng.below(3) as usize];
                let mut first = *last + 1;
                match rng.below(12) {
                    0 => (*term, first) = (*term + 1, *start + 1 + rng.below(*last - *start + 1)),
                    1 | 2 => *start += rng.below(*last - *start + 1),
                    // A snapshot is installed, within the log or far beyond it.
                    3 => {
                        *start += 1 + rng.below(2 * (*last - *start) + 5);
                        (*term, first) = (*term + 1, *start + 1);
                    }
                    4 => {
                        batch.push(LogChange::Remove(PeerId(*peer)));
                        (*peer, *start, first) = (*peer + 3, 0, 1);
                    }
                    _ => {}
                }
                *last = first - 1 + rng.below(4);
                batch.push(change(
                    *peer,
                    *term,
                    *start,
                    *last,
                    (first..=*last).map(|index| entry(*term, index)).collect(),
                ));
            }
            log.write(&batch).unwrap();
            model.write(&batch).unwrap();
            match rng.below(16) {
                0..=3 => purge(&log).unwrap(),
                4 => erase(&log).unwrap(),
                5 | 6 => {
                    drop(log);
                    log = place.open();
                }
                _ => continue,
            }
            assert!(log.loss().is_none() && load(&log) == load(&model), "seed {seed}, step {step}");
        }
    }
}

#[test]
fn zeros_ahead_of_short_writes_are_neither_entries_nor_damage() {
    const LARGE: EngineSettings = EngineSettings { file_bytes: 32 << 10, purge_bytes: 1 << 20 };
    // Each count ends at another place: before the zeros, within them, and in the next file.
    for count in [4, 12, 34, 45] {
        let place = Place::new();
        let open = || EngineLog::open(Arc::new(FailingDisk(place.switches.clone())), place.root.path(), LARGE);
        let log = open().unwrap();
        (1..=count).for_each(|index| log.write(&[append(1, index)]).unwrap());
        let is_filled = fs::read(place.files("raftlog").last().unwrap()).unwrap().ends_with(&[0; 1000]);
        assert_eq!(is_filled, count == 12 || count == 45, "after {count}");
        // As after a kill.
        let image = Place::new();
        fs::create_dir(image.root.path().join("log")).unwrap();
        for path in
            place.files("raftlog").into_iter().chain(place.files("rewrite")).chain([place.root.path().join("synced")])
        {
            fs::copy(&path, image.root.path().join(path.strip_prefix(place.root.path()).unwrap())).unwrap();
        }
        assert_eq!(image.recover(), (None, count));
        assert_eq!(image.contents("quarantine"), Vec::<Vec<u8>>::new());
        if count == 12 {
            image.edit(0, |bytes| bytes[5000..].fill(0));
            assert_eq!(image.recover().0, Some(DataLossCause::LogTruncated), "zeros in place of synced entries");
        }
    }
}

#[test]
fn a_purge_that_finds_damage_names_the_entry_and_leaves_the_log_usable() {
    let place = Place::new();
    let log = place.open();
    log.write(&[change(2, 7, 0, 1, vec![entry(7, 1)])]).unwrap();
    (1..=40).for_each(|index| log.write(&[change(1, 1, index - 1, index, vec![entry(1, index)])]).unwrap());
    place.edit(0, |bytes| bytes[500] ^= 1);
    assert!(log.needs_purge());
    assert!(matches!(purge(&log), Err(Error::Unreadable { peer: PeerId(2), index: 1 })));
    log.write(&[LogChange::Remove(PeerId(2))]).unwrap();
    purge(&log).unwrap();
    assert!(!log.needs_purge());
}
