//! A replica whose power is cut at every disk operation continues from its snapshot as if nothing had happened.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Rng};
use disk::{CrashOutcome, Disk, Fault, FaultKind, Operation, SimDisk};
use jetstream::store_config;
use jetstream_replica::{Applied, Change, EntryId, FoundSnapshot, Group, LocalFault, StreamEntry};
use store::{
    DirectoryKeys, Durability, FileStore, NewMessage, Removal, StoreConfig, StoreDirectory, StoreLocation, StreamStore,
};
use store_format::cipher::{Cipher, ServerKey};

use crate::cluster::{START, config};
use crate::model::{Expected, random_log};
use crate::picture::Picture;
use crate::seeds;

const SNAPSHOT: &str = "/data/nats-rs/A/streams/S/mark";

fn group(index: u64) -> Group {
    Group { number: 7, members: index.to_le_bytes().to_vec() }
}

/// A log, and the server that applies it.
pub(crate) struct Case {
    seed: u64,
    pub(crate) is_encrypted: bool,
    pub(crate) log: Vec<Vec<u8>>,
    models: Vec<Expected>,
}

impl Case {
    pub(crate) fn new(seed: u64, rounds: u64) -> Self {
        let (log, models) = random_log(seed, rounds);
        Self { seed, is_encrypted: seed % 4 == 3, log, models }
    }

    pub(crate) fn directory(&self, disk: &SimDisk) -> StoreDirectory {
        let keys = DirectoryKeys { cipher: Cipher::ChaCha, current: ServerKey::new("key"), previous: None };
        StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), self.is_encrypted.then_some(keys))
    }

    pub(crate) fn location(&self, disk: &SimDisk) -> StoreLocation {
        self.directory(disk).stream_location("A", "S")
    }

    pub(crate) fn local(&self) -> StoreConfig {
        let (window_len, cache_budget) =
            if self.seed % 3 == 1 { (64, Some(meter::Meter::new(0))) } else { (150, None) };
        let cache_len_max = if self.seed.is_multiple_of(2) { 600 } else { 1 << 20 };
        StoreConfig {
            block_len: 450,
            window_len,
            cache_len_max,
            cache_budget,
            ..store_config(&self.models[0].config, false, Durability::Synced)
        }
    }

    /// A new replica with its first snapshot.
    pub(crate) fn create(&self) -> (SimDisk, Applied) {
        let disk = SimDisk::new(self.seed);
        let location = self.directory(&disk).create_stream("A", "S", b"{}").expect("an empty disk");
        let store = FileStore::create(location, self.local()).expect("an empty disk");
        let mut applied = Applied::new(self.models[0].config.clone(), Box::new(store)).expect("an empty disk");
        snapshot(&mut applied).expect("an empty disk");
        (disk, applied)
    }

    pub(crate) fn open(&self, disk: &SimDisk) -> Result<Applied, LocalFault> {
        let found = FoundSnapshot::read(self.location(disk), "S")?.expect("it began with a mark");
        assert_eq!(found.group, group(found.entry.index));
        found.open(&self.local())
    }

    /// Applies the rest of the log, with snapshots that take some entries to be written, and with maintenance. Notes in `marked` up to where
    /// the log could be compacted.
    pub(crate) fn run(
        &self,
        applied: &mut Applied,
        rng: &mut Rng,
        snapshotted: &mut u64,
        is_checked: bool,
    ) -> Result<(), LocalFault> {
        let mut making = None;
        for (index, bytes) in (1..).zip(&self.log).skip(usize::try_from(applied.last().index).expect("small")) {
            applied.apply(EntryId { index, term: 1 }, bytes)?;
            match rng.below(5) {
                0 | 1 if making.is_none() => {
                    making = applied.start_snapshot(&group(applied.settled().index), Moment::default())?
                }
                2 => applied.store_mut().drop_caches(),
                3 | 4 if making.is_some() => {
                    *snapshotted = applied.handle_snapshot_written(making.take().expect("started").run())?.index
                }
                _ => {}
            }
            for _ in 0..rng.below(5) {
                applied.store_mut().maintain(START)?;
            }
            if is_checked {
                self.check(applied);
            }
        }
        making.map_or(Ok(()), |request| {
            applied.handle_snapshot_written(request.run()).map(|entry| *snapshotted = entry.index)
        })
    }

    pub(crate) fn check(&self, applied: &mut Applied) {
        let (picture, index) = (Picture::of(applied), applied.last().index);
        let model = &self.models[usize::try_from(index).expect("small")];
        let Expected { config, stream, .. } = model;
        let found =
            picture.messages.iter().map(|it| (it.seq, it.timestamp.nanos(), [&*it.subject, &it.headers, &it.payload]));
        let expected = stream.messages().iter();
        let expected =
            expected.map(|(seq, it)| (*seq, it.time, [it.subject.as_bytes(), it.headers.as_bytes(), &it.payload]));
        assert_eq!(Vec::from_iter(found), Vec::from_iter(expected), "seed {}, entry {index}", self.seed);
        assert_eq!((picture.state.last_seq, picture.state.msgs), (stream.last_seq(), stream.messages().len() as u64));
        assert_eq!(picture.config, *config);
        let subjects = stream.subjects().iter().map(|(subject, seqs)| (subject.as_bytes().to_vec(), seqs.len() as u64));
        assert_eq!(picture.subjects, Vec::from_iter(subjects));
    }

    /// After a snapshot and its maintenance, the files have no erased message, and little else that is dead.
    pub(crate) fn check_files(&self, applied: &mut Applied, disk: &SimDisk) {
        for _ in 0..10 {
            snapshot(applied).expect("the disk works");
            while applied.store_mut().maintain(START).expect("the disk works") {}
            if applied.store().blocks_awaiting_snapshot() == 0 {
                break;
            }
        }
        assert_eq!(applied.store().blocks_awaiting_snapshot(), 0, "seed {}", self.seed);
        let (model, files) = (self.models.last().expect("a model"), disk.files());
        let blocks = files.iter().filter(|(path, _)| path.extension().is_some_and(|ending| ending == "blk"));
        assert!(blocks.clone().count() <= model.stream.messages().len() + 8, "seed {}", self.seed);
        for (path, bytes) in blocks {
            let found = model.erased.iter().find(|payload| bytes.windows(payload.len()).any(|part| part == *payload));
            assert_eq!(found, None, "seed {}: {}", self.seed, path.display());
        }
    }
}

pub(crate) fn snapshot(applied: &mut Applied) -> Result<EntryId, LocalFault> {
    let request = applied.start_snapshot(&group(applied.settled().index), Moment::default())?;
    applied.handle_snapshot_written(request.expect("no other is under way").run())
}

#[test]
fn a_replica_equals_the_model_and_its_files_follow() {
    let mut erased = 0;
    for case in (0..seeds(24)).map(|seed| Case::new(seed, 80)) {
        let (disk, mut applied) = case.create();
        case.run(&mut applied, &mut Rng::seeded(case.seed), &mut 0, true).expect("the disk works");
        case.check_files(&mut applied, &disk);
        erased += case.models.last().expect("a model").erased.len();
    }
    assert!(erased > 50, "{erased}");
}

#[test]
fn after_a_crash_at_any_disk_operation_the_state_is_that_of_the_model() {
    let seeds = if test_size::is_long() { seeds(3) } else { 1 };
    crash_everywhere((0..seeds).map(|seed| Case { is_encrypted: false, ..Case::new(seed, 30) }));
}

#[test]
fn that_of_an_encrypted_replica_is_too() {
    crash_everywhere((0..seeds(1)).map(|seed| Case { is_encrypted: true, ..Case::new(seed + 1000, 16) }));
}

fn crash_everywhere(cases: impl Iterator<Item = Case>) {
    let (mut points, mut replayed) = (0, 0);
    for case in cases {
        for point in 1.. {
            let ((disk, mut applied), mut snapshotted) = (case.create(), 0);
            disk.crash_at(disk.changes() + point);
            let ran = case.run(&mut applied, &mut Rng::seeded(case.seed), &mut snapshotted, false);
            let reached = applied.last().index;
            if ran.and_then(|()| applied.stop(&group(reached))).is_ok() && !disk.is_crashed() {
                break;
            }
            assert!(disk.is_crashed());
            points += 1;
            for (place, outcome) in (0..).zip([CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(point)]) {
                // The start after the crash, and what follows, is cut too.
                let (disk, rng, mut snapshotted) =
                    (disk.after_crash(outcome), &mut Rng::seeded(point + place), snapshotted);
                let crash = disk.changes() + 1 + rng.below(30);
                disk.crash_at(crash);
                if let Ok(mut applied) = case.open(&disk) {
                    assert!((snapshotted..=reached).contains(&applied.last().index));
                    if !disk.is_crashed() {
                        // Its reads write the maps of blocks.
                        let left = crash - disk.changes();
                        disk.crash_at(u64::MAX);
                        case.check(&mut applied);
                        disk.crash_at(disk.changes() + left);
                    }
                    let _ = case.run(&mut applied, rng, &mut snapshotted, false);
                } else {
                    assert!(disk.is_crashed(), "seed {}, point {point}, {outcome:?}", case.seed);
                }
                let disk = disk.after_crash(CrashOutcome::Mixed(point + place));
                let mut applied =
                    case.open(&disk).unwrap_or_else(|fault| panic!("seed {}, point {point}: {fault}", case.seed));
                assert!(applied.last().index >= snapshotted, "the log is compacted beyond the mark");
                case.check(&mut applied);
                if place == point % 3 {
                    replayed += case.log.len() as u64 - applied.last().index;
                    case.run(&mut applied, rng, &mut snapshotted, false).expect("the disk works");
                    case.check(&mut applied);
                    case.check_files(&mut applied, &disk);
                }
            }
        }
    }
    eprintln!("marks: {points} crash points, {replayed} entries applied again");
    assert!(points > 80 && replayed > points, "{points} {replayed}");
}

#[test]
fn after_a_clean_stop_a_single_server_finds_the_same_messages() {
    for case in (0..seeds(16)).map(|seed| Case::new(seed, 50)) {
        let (disk, mut applied) = case.create();
        case.run(&mut applied, &mut Rng::seeded(case.seed), &mut 0, false).expect("the disk works");
        let picture = Picture::of(&mut applied);
        applied.stop(&group(case.log.len() as u64)).expect("the disk works");
        let alone = StoreConfig { allows_ttl: false, limits: store::Limits::default(), ..case.local() };
        let mut store =
            FileStore::open(case.location(&disk.after_crash(CrashOutcome::Lost)), alone, START).expect("whole");
        assert_eq!(
            (StreamStore::state(&store), store.lost().seqs.len()),
            (picture.state.clone(), 0),
            "seed {}",
            case.seed
        );
        for message in &picture.messages {
            assert_eq!(store.load_seq(message.seq).expect("whole").as_ref(), Some(message));
        }
        assert_eq!(Picture::of(&mut case.open(&disk.after_crash(CrashOutcome::Lost)).expect("whole")), picture);
    }
}

/// A replica without limits that has 20 messages in three blocks and a snapshot, and 10 more in its files.
fn filled() -> (Case, SimDisk, Applied) {
    let message = NewMessage { subject: b"s.a", headers: b"", payload: &[7; 30] };
    let entry =
        StreamEntry { is_continued: false, time: START, changes: vec![Change::Append { message, place: None }; 10] };
    let case = Case { seed: 0, is_encrypted: false, log: Vec::new(), models: vec![Expected::new(config(""))] };
    let (disk, mut applied) = case.create();
    for index in 1..=3 {
        snapshot(&mut applied).expect("the disk works");
        applied.apply(EntryId { index, term: 1 }, &entry.encode()).expect("the disk works");
    }
    applied.store_mut().flush().expect("the disk works");
    (case, disk, applied)
}

#[test]
fn nothing_is_cut_off_if_the_snapshot_is_damaged_or_does_not_fit() {
    let (case, whole, _) = filled();
    let cut = whole.after_crash(CrashOutcome::Kept);
    assert_eq!(case.open(&cut).expect("whole").store().state().msgs, 20);
    let block_len =
        |number| cut.contents(&case.location(&cut).dir.join(format!("msgs/{number}.blk"))).map(|bytes| bytes.len());
    assert_eq!([3, 4].map(block_len), [Some(6 * 63), None]);
    let damages: [fn(&SimDisk, &Path); 4] = [
        |disk, _| assert!(disk.flip(Path::new(SNAPSHOT), 30, 1)),
        |disk, msgs| disk.remove_file(&msgs.join("1.blk")).expect("it exists"),
        |disk, msgs| disk.replace(&msgs.join("3.blk"), &[0; 63]).expect("there is space"),
        |disk, msgs| assert!(disk.flip(&msgs.join("3.blk"), 6 * 63 - 1, 1)),
    ];
    for damage in damages {
        let disk = whole.after_crash(CrashOutcome::Kept);
        damage(&disk, &case.location(&disk).dir.join("msgs"));
        let before = disk.files();
        assert!(matches!(case.open(&disk), Err(LocalFault::Store(store::Error::Format { .. }))));
        assert_eq!(disk.files(), before);
    }
    whole.remove_file(Path::new(SNAPSHOT)).expect("it exists");
    assert!(FoundSnapshot::read(case.location(&whole), "S").expect("the disk works").is_none());
}

#[test]
fn a_failed_snapshot_is_tried_again_but_a_failed_sync_of_blocks_is_not() {
    for (path_part, operation, is_fatal) in [("mark", Operation::Write, false), (".blk", Operation::Sync, true)] {
        let (case, disk, mut applied) = filled();
        disk.add_fault(Fault {
            operation,
            path_part: path_part.to_owned(),
            skip: 0,
            times: 1,
            kind: FaultKind::Device,
        });
        assert!(snapshot(&mut applied).is_err());
        assert_eq!((applied.failure().is_some(), snapshot(&mut applied).is_err()), (is_fatal, is_fatal));
        let opened = case.open(&disk.after_crash(CrashOutcome::Lost)).expect("whole");
        assert_eq!(opened.store().state().msgs, if is_fatal { 20 } else { 30 });
    }
}

#[test]
fn a_start_makes_the_snapshot_durable_before_it_relies_on_it() {
    let (case, disk, mut applied) = filled();
    let entry = StreamEntry { is_continued: false, time: START, changes: vec![Change::Purge(store::Purge::All)] };
    applied.apply(EntryId { index: 4, term: 1 }, &entry.encode()).expect("the disk works");
    // The process ends between the rename and the sync of the directory.
    let path_part = "nats-rs".to_owned();
    disk.add_fault(Fault { operation: Operation::SyncDir, path_part, skip: 0, times: 1, kind: FaultKind::Device });
    assert!(snapshot(&mut applied).is_err());
    drop(applied);
    assert_eq!(case.open(&disk).expect("whole").last().index, 4);
    disk.sync_dir(&case.location(&disk).dir.join("msgs")).expect("the disk works");
    assert_eq!(case.open(&disk.after_crash(CrashOutcome::Lost)).expect("whole").last().index, 4);
}

#[test]
fn a_full_disk_stops_a_replica_instead_of_taking_messages_back() {
    let (case, disk, mut applied) = filled();
    disk.set_capacity(Some(0));
    let message = NewMessage { subject: b"s.a", headers: b"", payload: b"" };
    let entry =
        StreamEntry { is_continued: false, time: START, changes: vec![Change::Append { message, place: None }] };
    applied.apply(EntryId { index: 4, term: 1 }, &entry.encode()).expect("it is written lazily");
    assert!(snapshot(&mut applied).is_err() && applied.failure().is_some());
    assert_eq!(applied.store().state().last_seq, 31);
    disk.set_capacity(None);
    assert_eq!(case.open(&disk.after_crash(CrashOutcome::Kept)).expect("whole").last().index, 2);
}

#[test]
fn a_snapshot_is_due_after_many_entries_and_a_minute_after_an_erasure() {
    let (_, _, mut applied) = filled();
    let (soon, later) = (Moment::default() + Duration::from_secs(59), Moment::default() + Duration::from_secs(60));
    let mut apply = |change: Change<'_>, is_snapshotted: bool| {
        let entry = StreamEntry { is_continued: false, time: START, changes: vec![change] };
        applied.apply(EntryId { index: applied.last().index + 1, term: 1 }, &entry.encode()).expect("the disk works");
        if is_snapshotted {
            snapshot(&mut applied).expect("the disk works");
        }
        [soon, later].map(|now| applied.is_snapshot_due(now))
    };
    assert_eq!(apply(Change::Remove(1, Removal::Tombstone), false), [false, false]);
    assert_eq!(apply(Change::Remove(2, Removal::Erase), false), [false, true]);
    assert_eq!(apply(Change::RevokeIds(1), true), [false, false]);
    let long = vec![b'a'; 32 << 20];
    assert_eq!(apply(Change::Schedule(&long, None), false), [false, false]);
    assert_eq!(apply(Change::Schedule(&long, None), false), [true, true]);
    assert_eq!(apply(Change::RevokeIds(1), true), [false, false]);
}
