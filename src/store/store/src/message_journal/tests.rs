use clock::{Rng, Timestamp};
use disk::{CrashOutcome, Fault, FaultKind, SimDisk};
use store_format::cipher::Cipher;

use super::*;
use crate::agreement_tests::disagreement;
use crate::crash_tests::{self, Witness};
use crate::fixtures::{CrashCount, seeds};
use crate::{
    FileStore, Limits, NewMessage, Purge, Removal, StoreConfig, StoreDirectory, StoreLocation, StreamStore, sync_names,
};

const ROOT: &str = "/data";
const NOW: Timestamp = Timestamp::from_nanos(1);

/// A running process.
struct Server {
    disk: SimDisk,
    journal: Arc<MessageJournal>,
    replay: Replay,
    cipher: Option<Cipher>,
}

impl Server {
    fn start(disk: &SimDisk) -> Self {
        let (journal, replay) =
            MessageJournal::open(Arc::new(disk.clone()), &crate::StorePaths::beside(Path::new(ROOT)))
                .expect("it is readable");
        Self { disk: disk.clone(), journal, replay, cipher: None }
    }

    fn after(&self, outcome: CrashOutcome) -> Self {
        Self { cipher: self.cipher, ..Self::start(&self.disk.after_crash(outcome)) }
    }

    fn location(&self, name: &str) -> StoreLocation {
        let usual = crash_tests::location(&self.disk, self.cipher);
        StoreLocation { disk: self.journal.clone(), dir: usual.dir.with_file_name(name), ..usual }
    }

    fn open(&self, name: &str) -> crate::Result<FileStore> {
        FileStore::open(self.location(name), StoreConfig::new(name), NOW)
    }

    /// Returns a stream whose first message is in its block durably, and whose second one only in the journal.
    fn filled(&self, name: &str) -> FileStore {
        let mut store = self.open(name).expect("the disk works");
        assert!(!self.publish(&mut store, "first").expect("the disk works"));
        assert!(self.publish(&mut store, "a secret").expect("the disk works"));
        store
    }

    /// Stores a message durably. Returns whether the journal has taken it.
    fn publish(&self, store: &mut FileStore, payload: &str) -> crate::Result<bool> {
        let mut request = request_for(store, payload)?;
        self.journal.commit(&mut [&mut request]);
        let is_shared = request.is_done();
        store.handle_synced(request.run()).map(|_| is_shared)
    }

    fn payloads(&self, name: &str) -> Vec<String> {
        let mut store = self.open(name).expect("it opens");
        assert!(store.lost().seqs.is_empty(), "{:?}", store.lost());
        let messages = (1..=store.state().last_seq).filter_map(|seq| store.load_seq(seq).expect("it is readable"));
        messages.map(|message| String::from_utf8_lossy(&message.payload).into_owned()).collect()
    }

    fn delete(&self, name: &str) -> crate::Result<()> {
        StoreDirectory::new(self.journal.clone(), Path::new(ROOT), None).delete_stream("A", name)
    }

    fn fail(&self, operation: Operation, path_part: &str, skip: u64) {
        self.disk.add_fault(Fault { operation, path_part: path_part.into(), skip, times: 1, kind: FaultKind::Device });
    }
}

fn request_for(store: &mut FileStore, payload: &str) -> crate::Result<SyncRequest> {
    store.append(NewMessage { subject: b"s", headers: b"", payload: payload.as_bytes() }, NOW)?;
    Ok(store.start_sync()?.expect("the message has to be synced"))
}

/// Returns a payload that ends with `text`, and whose entry is too long to be retired by zeros.
fn long(text: &str) -> String {
    format!("{text:>17000}")
}

fn journal_files(disk: &SimDisk) -> Vec<Vec<u8>> {
    let files = disk.files().into_iter().filter(|(path, _)| path.starts_with(Path::new(ROOT).join(JOURNAL_DIRECTORY)));
    files.map(|(_, bytes)| bytes).collect()
}

fn has_secret(bytes: &[u8]) -> bool {
    bytes.windows(8).any(|window| window == b"a secret")
}

/// Whether the journal has the secret, now or after a power failure.
fn keeps_secret(disk: &SimDisk) -> bool {
    [disk, &disk.after_crash(CrashOutcome::Lost)].into_iter().flat_map(journal_files).any(|bytes| has_secret(&bytes))
}

#[test]
fn one_sync_makes_many_streams_durable_and_a_clean_stop_leaves_no_file() {
    let server = Server::start(&SimDisk::new(1));
    server.journal.flush().expect("there is nothing to do");
    assert_eq!(server.disk.changes(), 0);
    let names = ["S", "T", "U"];
    let mut stores = names.map(|name| server.filled(name));
    let before = server.disk.history().len();
    let mut requests = stores.each_mut().map(|store| request_for(store, "third").expect("there is space"));
    server.journal.commit(&mut requests.each_mut());
    for (store, request) in stores.iter_mut().zip(requests) {
        assert_eq!(store.handle_synced(request.run()).expect("it is durable"), store.assigned());
    }
    let history = server.disk.history().split_off(before);
    assert_eq!(history.iter().filter(|(operation, _)| *operation == Operation::Sync).count(), 1, "{history:?}");

    let after = server.after(CrashOutcome::Lost);
    assert_eq!((after.replay.writes, journal_files(&after.disk).len()), (6, 0));
    server.journal.close().expect("the disk works");
    let stopped = server.after(CrashOutcome::Lost);
    assert_eq!((stopped.replay.writes, journal_files(&server.disk).len()), (0, 0));
    for name in names {
        assert_eq!(after.payloads(name), ["first", "a secret", "third"]);
        assert_eq!(stopped.payloads(name), ["first", "a secret", "third"]);
    }
}

#[test]
fn a_block_ends_with_its_last_record_however_short_the_appends() {
    let server = Server::start(&SimDisk::new(1));
    let mut store = server.filled("S");
    for _ in 0..10 {
        assert!(server.publish(&mut store, "short").expect("there is space"));
    }
    let block = server.disk.contents(&server.location("S").dir.join("msgs/1.blk")).expect("it exists");
    assert_eq!(block.len() as u64, store.state().bytes);
}

#[test]
fn a_flush_overwrites_few_entries_and_an_idle_journal_frees_its_long_files() {
    let server = Server::start(&SimDisk::new(1));
    let mut store = server.filled("S");
    assert!(keeps_secret(&server.disk));
    server.journal.flush().expect("the disk works");
    assert!(journal_files(&server.disk.after_crash(CrashOutcome::Lost)).concat().iter().all(|byte| *byte == 0));
    assert_eq!(server.after(CrashOutcome::Lost).payloads("S"), ["first", "a secret"]);
    for _ in 0..4 {
        server.publish(&mut store, &long("more")).expect("there is space");
    }
    for _ in 0..=IDLE_FLUSHES_MAX {
        assert_eq!(journal_files(&server.disk).len(), 2);
        server.journal.flush().expect("the disk works");
    }
    assert_eq!(journal_files(&server.disk).len(), 1);
}

#[test]
fn a_flush_retires_many_entries_without_a_write_and_no_replay_finds_them() {
    let server = Server::start(&SimDisk::new(1));
    let mut store = server.filled("S");
    server.publish(&mut store, &long("a secret")).expect("there is space");
    let before = server.disk.history().len();
    server.journal.flush().expect("the disk works");
    assert!(server.disk.history()[before..].iter().all(|(operation, _)| *operation != Operation::Write));
    // The second of these goes over the start of the retired entries.
    server.publish(&mut store, "fourth").expect("there is space");
    server.journal.flush().expect("the disk works");
    server.publish(&mut store, "fifth").expect("there is space");
    assert!(keeps_secret(&server.disk));
    let after = server.after(CrashOutcome::Lost);
    assert_eq!((after.replay.writes, journal_files(&after.disk).len()), (1, 0));
    assert_eq!(after.payloads("S")[3..], ["fourth", "fifth"]);

    let disk = server.disk.after_crash(CrashOutcome::Lost);
    disk.remove_tree(&server.location("S").dir).expect("the disk works");
    assert_eq!(Server::start(&disk).replay.dropped, 1, "only the live entry is found");

    for _ in 0..2 * segment::RETIRED_FLUSHES_MAX {
        server.publish(&mut store, "a trickle").expect("there is space");
        server.journal.flush().expect("the disk works");
    }
    assert!(!keeps_secret(&server.disk));
}

#[test]
fn erasing_purging_and_deleting_wipe_retired_entries_and_spare_the_live_ones_of_others() {
    for removal in ["erase", "erase a whole block", "purge", "purge a block", "purge a subject", "delete"] {
        let server = Server::start(&SimDisk::new(1));
        let config = StoreConfig { block_len: 30_000, ..StoreConfig::new("S") };
        let mut store = FileStore::open(server.location("S"), config, NOW).expect("the disk works");
        for payload in ["first".to_owned(), long("a secret"), long("in the next block")] {
            server.publish(&mut store, &payload).expect("there is space");
        }
        server.journal.flush().expect("the disk works");
        let mut other = server.open("T").expect("the disk works");
        for payload in ["first", "second"] {
            server.publish(&mut other, payload).expect("there is space");
        }
        server.journal.flush().expect("the disk works");
        assert!(server.publish(&mut other, "third").expect("there is space") && keeps_secret(&server.disk));
        match removal {
            "erase" => store.remove(2, Removal::Erase).map(drop),
            "erase a whole block" => {
                store.remove(1, Removal::Tombstone).and_then(|_| store.remove(2, Removal::Erase)).map(drop)
            }
            "purge" => store.purge(&Purge::All).map(drop),
            "purge a block" => store.purge(&Purge::Below(3)).map(drop),
            "purge a subject" => {
                let filter = crate::Filter::new(b"s");
                store.purge_on_request(&Purge::Matching { filter, below: Some(3) }).map(drop)
            }
            _ => {
                drop(store);
                server.delete("S")
            }
        }
        .expect("the disk works");
        assert!(!keeps_secret(&server.disk), "{removal}");
        assert_eq!(server.after(CrashOutcome::Lost).payloads("T"), ["first", "second", "third"], "{removal}");
    }
}

#[test]
fn encrypting_a_block_wipes_its_retired_entries() {
    let plain = Server::start(&SimDisk::new(1));
    let mut store = plain.filled("S");
    assert!(plain.publish(&mut store, &long("a secret")).expect("there is space"));
    plain.journal.flush().expect("the disk works");
    drop(store);
    assert!(keeps_secret(&plain.disk));
    let encrypted = Server { cipher: Some(Cipher::Aes), ..plain };
    assert_eq!(encrypted.payloads("S").len(), 3);
    assert!(!keeps_secret(&encrypted.disk));
}

#[test]
fn a_failure_to_retire_entries_loses_none_and_leaves_none_to_an_erasure() {
    let operations = [Operation::Rename, Operation::SyncDir, Operation::Open, Operation::Sync, Operation::Write];
    for (operation, skip) in operations.into_iter().flat_map(|operation| (0..5).map(move |skip| (operation, skip))) {
        let server = Server::start(&SimDisk::new(skip));
        let mut store = server.filled("S");
        server.fail(operation, JOURNAL_DIRECTORY, skip);
        for count in 3..=5 {
            server.publish(&mut store, &long("a secret")).expect("its block works");
            assert_eq!(server.after(CrashOutcome::Lost).payloads("S").len(), count, "{operation} {skip}");
            server.journal.flush().expect("a file that fails is removed");
        }
        store.remove(3, Removal::Erase).expect("the journal is no obstacle");
        assert!(!keeps_secret(&server.disk), "{operation} {skip}");
    }
}

#[test]
fn a_nearly_full_disk_is_no_failure_of_the_journal() {
    let server = Server::start(&SimDisk::new(1));
    server.disk.set_capacity(Some(1 << 20));
    let mut store = server.open("S").expect("the disk works");
    for payload in ["first", "second"] {
        assert!(!server.publish(&mut store, payload).expect("there is space"));
    }
    assert_eq!((server.journal.failure(), journal_files(&server.disk).len()), (None, 0));
    assert_eq!(server.after(CrashOutcome::Lost).payloads("S"), ["first", "second"]);
}

#[test]
fn large_writes_and_those_that_find_the_journal_full_sync_their_blocks() {
    let server = Server::start(&SimDisk::new(1));
    let mut stores = ["S", "T"].map(|name| server.filled(name));
    assert!(!server.publish(&mut stores[0], &"x".repeat(40_000)).expect("there is space"));
    let payload = "x".repeat(32_000);
    let shared = (0..).take_while(|count| server.publish(&mut stores[count % 2], &payload).expect("there is space"));
    assert_eq!(shared.count(), SEGMENT_LEN_MAX / 32_100);
    assert_eq!(journal_files(&server.disk).concat().len(), SEGMENT_LEN_MAX);
    assert!(server.journal.is_filling_up() && server.journal.failure().is_none());
    server.journal.flush().expect("the disk works");
    assert!(server.publish(&mut stores[0], &payload).expect("there is space") && !server.journal.is_filling_up());
}

#[test]
fn the_first_sync_after_a_kill_covers_what_the_killed_process_has_only_written() {
    let server = Server::start(&SimDisk::new(1));
    let mut store = server.filled("S");
    store.remove(1, Removal::Tombstone).expect("it is there");
    store.flush().expect("there is space");
    let server = server.after(CrashOutcome::Killed);
    assert!(!server.publish(&mut server.open("S").expect("it opens"), "third").expect("there is space"));
    assert_eq!(server.after(CrashOutcome::Lost).payloads("S"), ["a secret", "third"]);
}

#[test]
fn encrypted_streams_leave_only_ciphertext() {
    for cipher in Cipher::ALL {
        let server = Server { cipher: Some(cipher), ..Server::start(&SimDisk::new(1)) };
        let _store = server.filled("S");
        assert!(!keeps_secret(&server.disk));
        let after = server.after(CrashOutcome::Lost);
        assert_eq!(after.replay.writes, 1);
        assert_eq!(after.payloads("S"), ["first", "a secret"]);
    }
}

#[test]
fn erasing_purging_and_deleting_overwrite_the_entries_and_turn_away_a_copy_that_waits() {
    for removal in ["erase", "erase together", "purge", "delete"] {
        let server = Server::start(&SimDisk::new(1));
        let mut store = server.filled("S");
        let mut other = server.open("T").expect("the disk works");
        for payload in ["first", "second"] {
            server.publish(&mut other, payload).expect("there is space");
        }
        let mut waiting = request_for(&mut store, "a secret").expect("there is space");
        match removal {
            // Only the earlier message is in the journal.
            "erase together" => store.erase_together(&[3, 2]).map(drop),
            "erase" => [2, 3].into_iter().try_for_each(|seq| store.remove(seq, Removal::Erase).map(drop)),
            "purge" => store.purge(&Purge::All).map(drop),
            _ => {
                drop(store);
                server.delete("S")
            }
        }
        .expect("the disk works");
        server.journal.commit(&mut [&mut waiting]);
        assert!(!waiting.is_done() && !keeps_secret(&server.disk), "{removal}");
        let after = server.after(CrashOutcome::Lost);
        assert!(after.replay.set_aside.is_empty(), "{removal}");
        // A start removes the files that the crash has brought back.
        assert!(StoreDirectory::new(after.journal.clone(), Path::new(ROOT), None).sweep().is_empty());
        assert_eq!(after.payloads("S").len(), usize::from(removal.starts_with("erase")), "{removal}");
        assert!(!after.disk.files().iter().any(|(_, bytes)| has_secret(bytes)), "{removal}");
        assert_eq!(after.payloads("T"), ["first", "second"], "{removal}");
    }
}

#[test]
fn what_another_program_has_done_since_the_crash_stays_and_is_reported() {
    let later = Timestamp::from_nanos(2);
    for (change, outcome, expected) in [
        ("append", CrashOutcome::Lost, ["first", "theirs"].as_slice()),
        ("append to a new block", CrashOutcome::Lost, &["first", "theirs"]),
        ("create again", CrashOutcome::Lost, &["first"]),
        ("erase", CrashOutcome::Killed, &["first"]),
        ("purge", CrashOutcome::Killed, &[]),
        ("delete", CrashOutcome::Lost, &[]),
    ] {
        let server = Server::start(&SimDisk::new(1));
        let _store = server.filled("S");
        let disk = server.disk.after_crash(outcome);
        let directory = StoreDirectory::new(Arc::new(disk.clone()), Path::new(ROOT), None);
        if matches!(change, "create again" | "delete") {
            directory.delete_stream("A", "S").expect("the disk works");
        }
        if change != "delete" {
            let block_len = if change == "append to a new block" { 1 } else { 1000 };
            let config = StoreConfig { block_len, ..StoreConfig::new("S") };
            // nats-server does not know the high-water mark.
            disk.remove_tree(Path::new("/data/nats-rs/A")).expect("the disk works");
            let mut store = FileStore::open(directory.stream_location("A", "S"), config, later).expect("it opens");
            let payload = expected.last().unwrap_or(&"").as_bytes();
            match change {
                "erase" => store.remove(2, Removal::Erase).map(drop),
                "purge" => store.purge(&Purge::All).map(drop),
                _ => store.append(NewMessage { subject: b"s", headers: b"", payload }, later).map(drop),
            }
            .and_then(|()| store.stop())
            .expect("the disk works");
        }
        let server = Server::start(&disk);
        let kept =
            server.replay.set_aside.iter().filter(|it| disk.contents(&it.path).is_some_and(|it| has_secret(&it)));
        assert_eq!((server.replay.writes, kept.count()), (0, usize::from(change != "delete")), "{change}");
        assert!(journal_files(&disk).is_empty(), "{change}");
        assert_eq!(server.payloads("S"), expected, "{change}");
    }
}

#[test]
fn the_entries_of_a_stream_that_is_gone_are_dropped_and_counted() {
    let server = Server::start(&SimDisk::new(1));
    let _stores = ["S", "T"].map(|name| server.filled(name));
    let disk = server.disk.after_crash(CrashOutcome::Lost);
    let without_journal = StoreDirectory::new(Arc::new(disk.clone()), Path::new(ROOT), None);
    without_journal.delete_stream("A", "S").expect("the disk works");
    let Replay { writes, dropped, set_aside } = Server::start(&disk).replay;
    assert_eq!((writes, dropped, set_aside.len()), (1, 1, 0));
}

#[test]
fn streams_sync_their_own_blocks_while_the_journal_fails() {
    for operation in [Operation::CreateDir, Operation::Open, Operation::Write, Operation::Sync, Operation::SyncDir] {
        for skip in 0..12 {
            let server = Server::start(&SimDisk::new(skip));
            server.fail(operation, JOURNAL_DIRECTORY, skip);
            let mut store = server.open("S").expect("the disk works");
            let what = format!("{operation} {skip}");
            for count in 1..=8 {
                let had_failed = server.journal.failure().is_some();
                let is_shared = server.publish(&mut store, "a secret").expect("its block works");
                assert!(is_shared != (count == 1 || server.journal.failure().is_some()), "{what}: {had_failed}");
                assert_eq!(server.after(CrashOutcome::Lost).payloads("S").len(), count, "{what}");
                if count % 3 == 0 {
                    server.journal.flush().expect("a file that fails is removed");
                }
            }
            store.remove(8, Removal::Erase).expect("the journal is no obstacle");
            assert!(!keeps_secret(&server.disk), "{what}");
            server.disk.heal();
            for _ in 0..PAUSED_FLUSHES {
                server.journal.flush().expect("the disk works");
            }
            server.publish(&mut store, "after the erasure").expect("the disk works");
            assert!(server.publish(&mut store, "shared again").expect("the disk works"), "{what}");
        }
    }
}

#[test]
fn a_block_whose_sync_fails_keeps_its_entries_until_the_next_start() {
    for is_found_by_the_store in [false, true] {
        let server = Server::start(&SimDisk::new(1));
        let [mut store, mut other] = ["S", "T"].map(|name| server.filled(name));
        server.fail(Operation::Sync, "S/msgs/1.blk", 0);
        if is_found_by_the_store {
            server.publish(&mut store, &"x".repeat(40_000)).expect_err("its sync fails");
        }
        for _ in 0..3 {
            server.journal.flush().expect_err("a second sync would succeed without the bytes");
            assert!(server.publish(&mut other, "more").expect("others continue"));
        }
        server.publish(&mut store, "third").expect_err("it takes nothing more");
        assert_eq!(server.journal.failed_blocks().len(), 1);
        server.journal.close().expect_err("the entries stay");
        assert_eq!(
            server.after(CrashOutcome::Killed).after(CrashOutcome::Lost).payloads("S")[..2],
            ["first", "a secret"]
        );

        server.delete("S").expect("it can be deleted");
        assert!(server.journal.failed_blocks().is_empty() && !keeps_secret(&server.disk));
    }
}

#[test]
fn a_stream_whose_replay_fails_stays_closed_and_keeps_its_entries() {
    let server = Server::start(&SimDisk::new(1));
    let _stores = ["S", "T"].map(|name| server.filled(name));
    let disk = server.disk.after_crash(CrashOutcome::Lost);
    let path_part = "S/msgs/1.blk".to_owned();
    disk.add_fault(Fault { operation: Operation::Write, path_part, skip: 0, times: 1, kind: FaultKind::Full });
    let server = Server::start(&disk);
    assert!(server.open("S").expect_err("it lacks a message").to_string().contains("only in the journal"));
    assert_eq!(server.payloads("T"), ["first", "a secret"]);
    server.open("T").and_then(|mut store| store.remove(2, Removal::Erase)).expect("the disk works");
    let _store = server.filled("U");
    server.journal.close().expect_err("the entries stay");
    let server = server.after(CrashOutcome::Lost);
    assert!(server.replay.set_aside.is_empty());
    assert_eq!([server.payloads("S"), server.payloads("T")], [["first", "a secret"].as_slice(), &["first"]]);
}

#[test]
fn a_journal_that_cannot_be_read_stops_the_start() {
    let server = Server::start(&SimDisk::new(1));
    let _store = server.filled("S");
    server.fail(Operation::Open, JOURNAL_DIRECTORY, 0);
    let opened = MessageJournal::open(Arc::new(server.disk.clone()), &crate::StorePaths::beside(Path::new(ROOT)));
    assert!(matches!(opened, Err(JournalError::Unreadable(_))) && keeps_secret(&server.disk));
}

/// Two streams that share the journal: one under random changes, and a neighbour that only grows.
struct Run {
    witness: Witness,
    neighbour_msgs: u64,
    shared: u64,
}

impl Run {
    /// Runs until the disk stops, or to the end.
    fn on(disk: &SimDisk, config: &StoreConfig, cipher: Option<Cipher>, seed: u64) -> Self {
        let mut run = Self { witness: Witness::default(), neighbour_msgs: 0, shared: 0 };
        let _fails_at_the_crash = run.work(&Server { cipher, ..Server::start(disk) }, config, &mut Rng::seeded(seed));
        run
    }

    fn work(&mut self, server: &Server, config: &StoreConfig, rng: &mut Rng) -> crate::Result<()> {
        let mut store = FileStore::open(server.location(&config.name), config.clone(), Timestamp::EPOCH)?;
        let mut neighbour = server.open("NEIGHBOUR")?;
        for at in 1..=30 {
            let stepped = self.step(server, [&mut store, &mut neighbour], rng, Timestamp::from_nanos(at));
            self.witness.note(&store);
            stepped?;
            if at % 12 == 0 {
                // A long entry lets the file be renamed.
                server.publish(&mut neighbour, &long("beside"))?;
                self.neighbour_msgs += 1;
                server.journal.flush()?;
            }
        }
        Ok(server.journal.close()?)
    }

    fn step(
        &mut self,
        server: &Server,
        stores: [&mut FileStore; 2],
        rng: &mut Rng,
        now: Timestamp,
    ) -> crate::Result<()> {
        let [store, neighbour] = stores;
        let witness = &mut self.witness;
        match rng.below(12) {
            0 => return Ok(server.journal.flush()?),
            1..=4 => return crash_tests::step(store, witness, rng, now),
            _ => crash_tests::append(store, witness, rng, now)?,
        }
        let Some(mut request) = store.start_sync()? else { return Ok(()) };
        let mut beside = (rng.below(3) == 0).then(|| request_for(neighbour, "beside")).transpose()?;
        // The stream continues while its request waits for the commit, and while the outcome is on its way.
        (0..rng.below(4) / 3).try_for_each(|_| crash_tests::step(store, witness, rng, now))?;
        server.journal.commit(&mut Vec::from_iter(beside.iter_mut().chain([&mut request])));
        self.shared += u64::from(request.is_done());
        let outcome = request.run();
        if let Some(beside) = beside {
            neighbour.handle_synced(beside.run())?;
            self.neighbour_msgs += 1;
        }
        (0..rng.below(4) / 3).try_for_each(|_| crash_tests::step(store, witness, rng, now))?;
        store.handle_synced(outcome).map(drop)
    }

    /// Starts on what a crash has left, and checks it.
    fn check(&self, disk: &SimDisk, config: &StoreConfig, cipher: Option<Cipher>, what: &str) {
        let server = Server { cipher, ..Server::start(disk) };
        assert!(server.replay.set_aside.is_empty() && journal_files(disk).is_empty(), "{what}: {:?}", server.replay);
        sync_names(disk, &crate::StorePaths::beside(Path::new(ROOT))).expect("the disk works");
        // The journal is gone, so the blocks must have its messages durably before any stream has synced them.
        let neighbour = server.after(CrashOutcome::Lost).open("NEIGHBOUR").expect("every crash point recovers");
        assert!(neighbour.state().msgs >= self.neighbour_msgs, "{what}: the neighbour has lost a message");
        crash_tests::recover(disk, config, cipher, &self.witness, what);
    }
}

/// Crashes at every operation of one run, and for some of them also at every operation of the replay that follows.
fn crash_everywhere(
    config: &StoreConfig,
    cipher: Option<Cipher>,
    seed: u64,
    count: &mut CrashCount,
    renames: &mut usize,
) -> u64 {
    let whole = SimDisk::new(seed);
    let shared = Run::on(&whole, config, cipher, seed).shared;
    let is_retiring = |(operation, path): &(Operation, PathBuf)| {
        *operation == Operation::Rename && path.starts_with(Path::new(ROOT).join(JOURNAL_DIRECTORY))
    };
    *renames += whole.history().iter().filter(|it| is_retiring(it)).count();
    count.seeds += 1;
    count.points += whole.changes();
    for crash_at in 1..=whole.changes() {
        let disk = SimDisk::new(seed);
        disk.crash_at(crash_at);
        let run = Run::on(&disk, config, cipher, seed);
        let mixed = CrashOutcome::Mixed(seed * 1_000_003 + crash_at);
        let what = |outcome| format!("{}\nseed {seed}, stop at {crash_at}, {outcome:?}", run.witness.trace.join("\n"));
        let reordered = CrashOutcome::Reordered(seed * 1_000_003 + crash_at);
        for outcome in [CrashOutcome::Killed, CrashOutcome::Lost, mixed, reordered] {
            run.check(&disk.after_crash(outcome), config, cipher, &what(outcome));
            count.outcomes += 1;
        }
        if crash_at % 8 != seed % 8 {
            continue;
        }
        let replayed = Server::start(&disk.after_crash(mixed)).disk;
        let StoreLocation { dir, keys, .. } = crash_tests::location(&replayed, cipher);
        assert_eq!(disagreement(&replayed, &dir, keys.as_ref()), None, "{}", what(mixed));
        let first = if crash_at % 16 < 8 { CrashOutcome::Killed } else { mixed };
        for again_at in 1.. {
            let replaying = disk.after_crash(first);
            replaying.crash_at(replaying.changes() + again_at);
            let _fails_at_the_crash =
                MessageJournal::open(Arc::new(replaying.clone()), &crate::StorePaths::beside(Path::new(ROOT)));
            if !replaying.is_crashed() {
                break;
            }
            let second = if again_at % 2 == 0 { CrashOutcome::Lost } else { CrashOutcome::Mixed(again_at) };
            let what = format!("{}, then at {again_at} of the replay, {second:?}", what(first));
            run.check(&replaying.after_crash(second), config, cipher, &what);
            count.outcomes += 1;
        }
    }
    shared
}

#[test]
fn nothing_promised_is_broken_by_a_crash_at_any_operation() {
    let plain = StoreConfig { block_len: 500, ..crash_tests::plain() };
    let with = |limits| StoreConfig { limits, ..plain.clone() };
    let cases = [
        (plain.clone(), None),
        (StoreConfig { is_compressed: true, ..with(Limits { msgs_max: Some(5), ..Limits::default() }) }, None),
        (with(Limits { msgs_per_subject_max: Some(1), ..Limits::default() }), Some(Cipher::Aes)),
    ];
    let mut count = CrashCount::default();
    let (mut shared, mut renames) = (0, 0);
    for (config, cipher) in cases {
        for _ in 0..seeds(1) {
            shared += crash_everywhere(&config, cipher, count.seeds, &mut count, &mut renames);
        }
    }
    count.tell("the journal", 400);
    assert!(shared >= 5 * count.seeds, "only {shared} syncs were shared");
    assert!(renames >= 3, "only {renames} files were renamed");
}

#[test]
fn an_unreadable_page_is_not_the_work_of_another_program() {
    let server = Server::start(&SimDisk::new(1));
    let mut store = server.filled("S");
    assert!(server.publish(&mut store, &"x".repeat(10_000)).expect("the disk works"));
    assert!(server.disk.make_unreadable(&server.location("S").dir.join("msgs/1.blk"), 5000));
    let again = Server::start(&server.disk);
    assert_eq!((again.replay.writes, again.replay.set_aside.len()), (1, 0));
}
