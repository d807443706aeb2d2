//! The journal under a store directory, with a crash or a fault at every disk operation.

use clock::Timestamp;
use disk::{CrashOutcome, Fault, FaultKind, Operation, SimDisk};
use store_format::cipher::{Cipher, ServerKey};

use super::*;
use crate::{
    AckPolicy, ConsumerStore, ConsumerStoreConfig, DirectoryKeys, FileConsumerStore, FileStore, NewMessage,
    StoreConfig, StoreDirectory,
};

const ROOT: &str = "/data";
const FIRST: &[u8] = br#"{"version":1}"#;
const SECOND: &[u8] = br#"{"version":2}"#;

fn open(disk: &SimDisk, is_sealed: bool) -> (Arc<CreationJournal>, StoreDirectory) {
    let journal = CreationJournal::new(Arc::new(disk.clone()), &crate::StorePaths::beside(Path::new(ROOT)));
    let keys = DirectoryKeys { cipher: Cipher::ChaCha, current: ServerKey::new("k"), previous: None };
    let directory =
        StoreDirectory::with_journal(&journal, crate::StorePaths::beside(Path::new(ROOT)), is_sealed.then_some(keys));
    (journal, directory)
}

fn create_consumer(directory: &StoreDirectory, stream: &str, name: &str) -> crate::Result<FileConsumerStore> {
    let config = ConsumerStoreConfig::new(AckPolicy::Explicit);
    directory.create_consumer(directory.consumer_location("A", stream, name), config, FIRST)
}

/// Streams and consumers with their metadata, and the message and position if they are stored.
type Content = BTreeSet<String>;

fn content(directory: &StoreDirectory) -> Content {
    let mut content = Content::new();
    let version = |meta: &[u8]| if meta == FIRST { 1 } else { 2 };
    assert_eq!(directory.missing_streams("A").expect("readable"), [""; 0]);
    for stream in directory.streams("A").expect("readable") {
        let name = &stream.name;
        content.insert(format!("{name}:{}", version(&stream.meta.expect("whole"))));
        let store = FileStore::open(directory.stream_location("A", name), StoreConfig::new(name), Timestamp::EPOCH);
        content.extend((store.expect("readable").state().msgs > 0).then(|| format!("{name} message")));
        assert_eq!(directory.missing_consumers("A", name).expect("readable"), [""; 0]);
        for consumer in directory.consumers("A", name).expect("readable") {
            content.insert(format!("{name}/{}:{}", consumer.name, version(&consumer.meta.expect("whole"))));
            let location = directory.consumer_location("A", name, &consumer.name);
            let opened = FileConsumerStore::open(location, ConsumerStoreConfig::new(AckPolicy::Explicit));
            content
                .extend(opened.expect("readable").0.has_state().then(|| format!("{name}/{} position", consumer.name)));
        }
    }
    content
}

/// What is acknowledged, and what the step under way adds or removes.
#[derive(Debug, Default)]
struct Model {
    acknowledged: Content,
    uncertain: Content,
    /// Whether a consumer that survives that step must have kept its position.
    is_atomic: bool,
}

impl Model {
    fn step<T>(&mut self, changes: &[&str], run: impl FnOnce() -> crate::Result<T>) -> crate::Result<T> {
        self.uncertain = changes.iter().map(|change| (*change).to_owned()).collect();
        let done = run()?;
        self.acknowledged = &self.acknowledged ^ &std::mem::take(&mut self.uncertain);
        Ok(done)
    }

    fn check(&self, disk: &SimDisk, is_sealed: bool, case: &str) -> Content {
        let (journal, directory) = open(disk, is_sealed);
        crate::sync_names(disk, &crate::StorePaths::beside(Path::new(ROOT))).expect("the disk works");
        journal.recover().expect("the disk works");
        assert!(directory.sweep().is_empty(), "{case}");
        let found = content(&directory);
        assert!((&found ^ &self.acknowledged).is_subset(&self.uncertain), "{case}: {found:?} instead of {self:?}");
        for name in self.uncertain.iter().filter_map(|it| it.strip_suffix(" position")).filter(|_| self.is_atomic) {
            assert_eq!(found.contains(&format!("{name}:1")), found.contains(&format!("{name} position")), "{case}");
        }
        found
    }
}

/// Creates streams and consumers, and uses, changes and deletes them while the journal still has them.
fn work(disk: &SimDisk, is_sealed: bool, model: &mut Model) -> crate::Result<()> {
    let (journal, directory) = open(disk, is_sealed);
    let create = |names: &[&str]| {
        names.iter().try_for_each(|name| directory.create_stream("A", name, FIRST).map(|_| ()))?;
        Ok(journal.commit()?)
    };
    model.step(&["S:1", "T:1", "U:1", "V:1"], || create(&["S", "T", "U", "V"]))?;
    model.step(&["S message"], || {
        let mut store = FileStore::create(directory.stream_location("A", "S"), StoreConfig::new("S"))?;
        store.append(NewMessage { subject: b"s", headers: b"", payload: b"it" }, Timestamp::EPOCH)?;
        let request = store.start_sync()?.expect("a message waits");
        store.handle_synced(request.run())
    })?;
    model.step(&["T:1", "T:2"], || directory.update_stream("A", "T", SECOND))?;
    let [mut used, mut changed, mut deleted] = model.step(&["U/a:1", "U/b:1", "U/c:1", "V/a:1"], || {
        let [a, b, c] = ["a", "b", "c"].map(|name| create_consumer(&directory, "U", name));
        let consumers = [a?, b?, c?];
        create_consumer(&directory, "V", "a")?;
        journal.commit()?;
        Ok(consumers)
    })?;
    model.step(&["U/c:1"], || deleted.delete())?;
    model.step(&["U/b:1", "U/b:2"], || changed.update_config(*changed.config(), SECOND))?;
    model.step(&["U/a position"], || {
        used.set_starting(7)?;
        let request = used.start_sync()?.expect("a change waits");
        used.handle_synced(request.run())
    })?;
    // Its position is synced before its creation.
    let mut started = model.step(&["U/d:1", "U/d position"], || {
        let mut started = create_consumer(&directory, "U", "d")?;
        started.reset(0)?;
        started.write_start()?;
        let request = started.start_sync()?.expect("a change waits");
        started.handle_synced(request.run())?;
        journal.commit()?;
        Ok(started)
    })?;
    model.is_atomic = true;
    model.step(&["U/a:1", "U/a position", "U/d:1", "U/d position"], || {
        used.discard();
        started.discard();
        journal.finish_removals();
        used.delete().and(started.delete())
    })?;
    model.is_atomic = false;
    // The next consumer of a name comes before the removal of the last one has ended.
    model.step(&["U/b:2", "U/b:1"], || {
        changed.discard();
        create_consumer(&directory, "U", "b")?;
        journal.commit()?;
        journal.finish_removals();
        Ok(())
    })?;
    model.step(&["V:1", "V/a:1"], || directory.delete_stream("A", "V"))?;
    model.step(&["S:1", "S message"], || directory.delete_stream("A", "S"))?;
    model.step(&["S:1"], || create(&["S"]))?;
    model.step(&[], || Ok(journal.flush()?))?;
    model.step(&["W:1"], || create(&["W"]))?;
    model.step(&[], || Ok(journal.close()?))
}

fn new_disk() -> SimDisk {
    let disk = SimDisk::new(1);
    disk.create_dir_all(Path::new(ROOT)).and_then(|()| disk.sync_dir(Path::new("/"))).expect("there is space");
    disk
}

#[test]
fn a_crash_at_any_point_leaves_what_was_acknowledged() {
    for is_sealed in [false, true] {
        for crash_at in 3.. {
            let (disk, mut model) = (new_disk(), Model::default());
            disk.crash_at(crash_at);
            let is_done = work(&disk, is_sealed, &mut model).is_ok();
            let mixed = (0..test_size::size(1, 3, 3)).map(|seed| CrashOutcome::Mixed(crash_at * 3 + seed));
            for outcome in [CrashOutcome::Lost, CrashOutcome::Kept].into_iter().chain(mixed) {
                model.check(&disk.after_crash(outcome), is_sealed, &format!("{is_sealed} {crash_at} {outcome:?}"));
            }
            // What a start has found after a kill, clients may rely on.
            let (killed, case) = (disk.after_crash(CrashOutcome::Killed), format!("{is_sealed} {crash_at} killed"));
            let found = Model { acknowledged: model.check(&killed, is_sealed, &case), ..Model::default() };
            found.check(&killed.after_crash(CrashOutcome::Lost), is_sealed, &format!("{case}, then without power"));
            if is_done && !disk.is_crashed() {
                assert!(crash_at > 100 && disk.contents(Path::new("/data/nats-rs/creations")).is_none());
                break;
            }
        }
    }
}

#[test]
fn a_failed_operation_loses_nothing_that_was_acknowledged() {
    for operation in [Operation::Write, Operation::Sync, Operation::SyncDir, Operation::Rename] {
        for skip in 0..90 {
            let (disk, mut model) = (new_disk(), Model::default());
            disk.add_fault(Fault { operation, path_part: String::new(), skip, times: 1, kind: FaultKind::Device });
            let _ = work(&disk, false, &mut model);
            disk.heal();
            model.check(&disk.after_crash(CrashOutcome::Lost), false, &format!("{operation:?} {skip}"));
        }
    }
}

#[test]
fn a_consumer_inherits_nothing_from_one_whose_deletion_has_failed() {
    let disk = new_disk();
    let (journal, directory) = open(&disk, false);
    directory.create_stream("A", "S", FIRST).expect("there is space");
    let mut old = create_consumer(&directory, "S", "C").expect("there is space");
    old.set_starting(7).expect("there is space");
    old.stop().expect("the disk works");
    journal.flush().expect("the disk works");
    let (operation, path_part) = (Operation::Rename, String::new());
    disk.add_fault(Fault { operation, path_part, skip: 0, times: 1, kind: FaultKind::Device });
    let location = directory.consumer_location("A", "S", "C");
    assert!(FileConsumerStore::remove(&location).is_err());

    directory.create_consumer(location, ConsumerStoreConfig::new(AckPolicy::Explicit), SECOND).expect("there is space");
    journal.commit().expect("the disk works");
    let model = Model { acknowledged: ["S:1", "S/C:2"].map(str::to_owned).into(), ..Model::default() };
    for outcome in [CrashOutcome::Lost, CrashOutcome::Kept] {
        model.check(&disk.after_crash(outcome), false, &format!("{outcome:?}"));
    }
}

#[test]
fn creations_continue_without_a_journal_that_can_be_written() {
    let (disk, mut model) = (new_disk(), Model::default());
    let path_part = "creations".to_owned();
    disk.add_fault(Fault { operation: Operation::Write, path_part, skip: 0, times: u64::MAX, kind: FaultKind::Full });
    work(&disk, false, &mut model).expect("the files are synced instead");
    model.check(&disk.after_crash(CrashOutcome::Lost), false, "at the end");
}

#[test]
fn creations_share_one_sync_and_other_servers_find_them_after_a_flush() {
    let disk = new_disk();
    let (journal, directory) = open(&disk, false);
    directory.create_stream("A", "S", FIRST).expect("there is space");
    create_consumer(&directory, "S", "first").expect("there is space");
    journal.flush().expect("the disk works");
    let before = disk.history().len();
    for number in 0..10 {
        directory.create_stream("A", &format!("S{number}"), FIRST).expect("there is space");
        create_consumer(&directory, "S", &format!("C{number}")).expect("there is space");
    }
    journal.commit().expect("the disk works");
    let mut syncs = disk.history().split_off(before);
    syncs.retain(|(operation, _)| matches!(operation, Operation::Sync | Operation::SyncDir));
    assert_eq!(syncs, [(Operation::Sync, PathBuf::from("/data/nats-rs/creations"))]);
    let unfinished = |outcome| open(&disk.after_crash(outcome), false).0.unfinished().expect("readable").len();
    assert_eq!([CrashOutcome::Lost, CrashOutcome::Kept].map(unfinished), [20, 0]);
    journal.flush().expect("the disk works");
    let without_journal = StoreDirectory::new(Arc::new(disk.after_crash(CrashOutcome::Lost)), Path::new(ROOT), None);
    assert_eq!(content(&without_journal).len(), 22);
}

#[test]
fn metadata_that_another_server_has_changed_stays() {
    let disk = new_disk();
    let (journal, directory) = open(&disk, false);
    directory.create_stream("A", "S", FIRST).expect("there is space");
    journal.commit().expect("the disk works");
    let killed = disk.after_crash(CrashOutcome::Kept);
    let other = StoreDirectory::new(Arc::new(killed.clone()), Path::new(ROOT), None);
    other.update_stream("A", "S", SECOND).expect("there is space");
    Model { acknowledged: Content::from(["S:2".to_owned()]), ..Model::default() }.check(&killed, false, "changed");
}

#[test]
fn a_synced_stream_survives_in_an_account_whose_first_stream_is_not_synced() {
    let disk = SimDisk::new(1);
    let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), None);
    directory.with_durability(crate::Durability::Written).create_stream("A", "R", b"{}").expect("the disk works");
    directory.create_stream("A", "S", b"{}").expect("the disk works");
    let after = disk.after_crash(CrashOutcome::Lost);
    assert!(after.contents(Path::new("/data/jetstream/A/streams/S/meta.inf")).is_some());
}

#[test]
fn a_stream_that_is_created_without_syncs_is_durable_with_its_first_state() {
    let disk = new_disk();
    let directory = open(&disk, false).1.with_durability(crate::Durability::Written);
    let location = directory.create_stream("A", "S", FIRST).expect("there is space");
    let config = StoreConfig { durability: crate::Durability::Written, ..StoreConfig::new("S") };
    let mut store = FileStore::create(location, config).expect("there is space");
    store.append(NewMessage { subject: b"s", headers: b"", payload: b"it" }, Timestamp::EPOCH).expect("there is space");
    assert!(store.checkpoint().expect("the disk works"));
    let model = Model { acknowledged: ["S:1", "S message"].map(str::to_owned).into(), ..Model::default() };
    model.check(&disk.after_crash(CrashOutcome::Lost), false, "after a checkpoint");
}

#[test]
fn a_consumer_that_is_created_without_syncs_has_its_start_position_after_a_kill() {
    let disk = new_disk();
    let (journal, directory) = open(&disk, false);
    directory.create_stream("A", "S", FIRST).expect("there is space");
    journal.flush().expect("the disk works");
    let before = disk.history().len();
    let config =
        ConsumerStoreConfig { durability: crate::Durability::Written, ..ConsumerStoreConfig::new(AckPolicy::Explicit) };
    let location = directory.consumer_location("A", "S", "c");
    let mut consumer = directory.create_consumer(location.clone(), config, FIRST).expect("there is space");
    consumer.reset(0).expect("there is space");
    consumer.write_start().expect("there is space");
    assert!(consumer.start_sync().expect("there is space").is_none());
    assert_eq!((consumer.durable(), consumer.next_maintenance()), (consumer.assigned(), None));

    let mut syncs = disk.history().split_off(before);
    syncs.retain(|(operation, _)| matches!(operation, Operation::Sync | Operation::SyncDir));
    assert_eq!(syncs, []);
    let killed = disk.after_crash(CrashOutcome::Kept);
    assert!(killed.contents(&location.dir.join("o.dat")).is_some_and(|state| !state.is_empty()));
    let model = Model { acknowledged: ["S:1", "S/c:1", "S/c position"].map(str::to_owned).into(), ..Model::default() };
    model.check(&killed, false, "after a kill");
}

#[test]
fn deletions_share_their_syncs_and_leave_no_files() {
    for (is_flushed, syncs_max) in [(true, 2), (false, 4)] {
        let disk = new_disk();
        let (journal, directory) = open(&disk, false);
        directory.create_stream("A", "S", FIRST).expect("there is space");
        let create = |number| create_consumer(&directory, "S", &format!("gone{number}")).expect("there is space");
        let mut consumers = Vec::from_iter((0..50).map(create));
        if is_flushed { journal.flush() } else { journal.commit() }.expect("the disk works");
        let before = disk.history().len();
        consumers.iter_mut().for_each(ConsumerStore::discard);
        consumers.iter_mut().try_for_each(ConsumerStore::delete).expect("the disk works");
        let mut syncs = disk.history().split_off(before);
        // The directories that have moved are not found.
        syncs.retain(|(operation, path)| {
            matches!(operation, Operation::Sync | Operation::SyncDir) && disk.exists(path).expect("readable")
        });
        assert!(syncs.len() <= syncs_max, "{syncs:?}");
        assert!(!format!("{:?}", disk.files()).contains("gone"));
        let model = Model { acknowledged: Content::from(["S:1".to_owned()]), ..Model::default() };
        model.check(&disk.after_crash(CrashOutcome::Lost), false, "at the end");
    }
}

#[test]
fn only_the_first_sync_of_a_consumer_ends_before_its_creation_is_durable() {
    let (journal, directory) = open(&new_disk(), false);
    directory.create_stream("A", "S", FIRST).expect("there is space");
    create_consumer(&directory, "S", "first").expect("there is space");
    journal.flush().expect("the disk works");
    let mut consumer = create_consumer(&directory, "S", "C").expect("there is space");
    for is_first in [true, false] {
        consumer.reset(u64::from(is_first)).expect("there is space");
        let request = consumer.start_sync().expect("the disk works").expect("a change waits");
        consumer.handle_synced(request.run()).expect("the disk works");
        assert_eq!(journal.has_uncommitted(), is_first);
    }
}
