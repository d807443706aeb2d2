//! Backups of servers become streams with exactly the messages and consumers that those servers reported.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{CrashOutcome, Disk, RealDisk, SimDisk};
use store::{Delivery, DirectoryKeys, Error};
use store_format::cipher::{Cipher, ServerKey};
use store_format::consumer::{ConsumerState, SequencePair};
use store_inspect::change::{Action, Changer, Extent, Plan, apply, plan_repair};
use store_inspect::digest::sha256_text;
use store_inspect::finding::FindingKind;
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot};
use store_inspect::verify::{Depth, verify_stream};

use super::*;
use crate::fixtures::backup_fixture;
use crate::reader::HAS_STATE;
use crate::write_files_backup;

const NOW: Timestamp = Timestamp::from_nanos(1_800_000_000_000_000_000);

/// A simulated disk with a backup on it.
fn disk_with(name: &str, file: &str) -> (SimDisk, PathBuf, Value) {
    let (dir, truth) = backup_fixture(name);
    let disk = SimDisk::new(1);
    disk.insert(Path::new("/backup.s2"), &RealDisk.read(&dir.join(file), 1 << 24).expect("the fixture is there"));
    (disk, PathBuf::from("/backup.s2"), truth)
}

fn directory(disk: &SimDisk, keys: Option<DirectoryKeys>) -> StoreDirectory {
    StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), keys)
}

fn open(disk: &SimDisk, path: &Path) -> Backup {
    Backup::read(Arc::new(disk.clone()), path).expect("it opens")
}

fn restore(directory: &StoreDirectory, backup: &Backup) -> Result<Restored> {
    let config = StoreConfig::new("BK");
    Restore {
        directory,
        account: "A",
        meta: b"{\"name\":\"BK\",\"Created\":\"2026-11-23T12:55:05Z\"}",
        config,
        now: NOW,
    }
    .run(backup)
}

/// Compares a restored stream with what the server reported.
fn compare(directory: &StoreDirectory, truth: &Value, with_consumers: bool) {
    let truth = &truth["streams"]["BK"];
    let location = directory.stream_location("A", "BK");
    let mut store = FileStore::open(location, StoreConfig::new("BK"), Timestamp::EPOCH).expect("it opens");
    let state = store.state();
    let told = |name: &str| truth["state"][name].as_u64().expect("a number");
    assert_eq!(
        [state.msgs, state.bytes, state.first_seq, state.last_seq, state.deleted],
        ["messages", "bytes", "first_seq", "last_seq", "num_deleted"].map(told)
    );
    for message in truth["messages"].as_array().expect("a list") {
        let seq = message["seq"].as_u64().expect("a number");
        let found = store.load_seq(seq).expect("readable").expect("it is there");
        assert_eq!(found.subject, message["subject"].as_str().expect("text").as_bytes(), "{seq}");
        assert_eq!(sha256_text(&found.payload), message["sha256"], "{seq}");
        assert_eq!(found.timestamp.to_string(), message["time"], "{seq}");
    }
    let found = directory.consumers("A", "BK").expect("readable");
    let consumers = truth["consumers"].as_array().expect("a list");
    assert_eq!(found.len(), if with_consumers { consumers.len() } else { 0 });
    for consumer in found {
        let info = consumers.iter().find(|info| info["name"] == consumer.name.as_str()).expect("it was reported");
        let place = directory.consumer_location("A", "BK", &consumer.name);
        let config = consumer_config(&info["config"]);
        let (store, _) = FileConsumerStore::open(place, config).expect("it opens");
        let state = store.state();
        let pair = |name: &str| {
            let number = |of: &str| info[name][of].as_u64().expect("a number");
            SequencePair { consumer_seq: number("consumer_seq"), stream_seq: number("stream_seq") }
        };
        assert_eq!(state.delivered, pair("delivered"), "{}", consumer.name);
        assert_eq!(state.ack_floor, pair("ack_floor"), "{}", consumer.name);
        assert_eq!(state.pending.len() as u64, info["num_ack_pending"].as_u64().expect("a number"));
    }
}

#[test]
fn every_backup_becomes_the_stream_that_the_server_reported() {
    let key = || DirectoryKeys { cipher: Cipher::Aes, current: ServerKey::new("k"), previous: None };
    for name in ["go-backup-v1", "go-backup-v2"] {
        for (file, with_consumers) in [("stream.s2", true), ("stream-noconsumers.s2", false)] {
            for keys in [None, Some(key())] {
                let (disk, path, truth) = disk_with(name, file);
                let directory = directory(&disk, keys);
                let restored = restore(&directory, &open(&disk, &path)).expect("it is whole");
                assert_eq!((restored.msgs, restored.last_seq), (80, 90));
                assert!(!disk.exists(Path::new("/data/nats-rs/.restoring/A/BK")).expect("it works"));
                compare(&directory, &truth, with_consumers);
                let again = restore(&directory, &open(&disk, &path));
                assert!(matches!(again, Err(Error::AlreadyThere { .. })));
            }
        }
    }
}

#[test]
fn files_that_are_packed_come_back() {
    for name in ["go-backup-v1", "go-backup-v2"] {
        let (disk, path, truth) = disk_with(name, "stream.s2");
        let first = directory(&disk, None);
        let restored = restore(&first, &open(&disk, &path)).expect("it is whole");
        let packed = write_files_backup(&disk, &restored.location.dir, NOW, Vec::new()).expect("a vector");
        disk.insert(Path::new("/packed.s2"), &packed);
        first.delete_stream("A", "BK").expect("the disk works");
        restore(&first, &open(&disk, Path::new("/packed.s2"))).expect("it is whole");
        compare(&first, &truth, true);
    }
}

#[test]
fn what_only_the_log_of_a_consumer_holds_is_folded_for_other_servers() {
    let (disk, path, _) = disk_with("go-backup-v2", "stream.s2");
    let directory = directory(&disk, None);
    restore(&directory, &open(&disk, &path)).expect("it is whole");
    let place = directory.consumer_location("A", "BK", "d");
    let (mut store, _) = FileConsumerStore::open(place, ConsumerStoreConfig::new(AckPolicy::Explicit)).expect("opens");
    let delivered = store.state().delivered;
    let (consumer_seq, stream_seq) = (delivered.consumer_seq + 1, delivered.stream_seq + 1);
    store.update_delivered(Delivery { consumer_seq, stream_seq, count: 1, at: NOW }).expect("the next one");
    let request = store.start_sync().expect("the disk works").expect("something is new");
    store.handle_synced(request.run()).expect("the disk works");
    let expected = store.state().clone();
    drop(store);
    let (root, _) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/data")).expect("a store");
    let streams = root.streams(&Scope::default()).expect("readable");
    let plan = || plan_repair(&root, &streams, &KeyRing::default(), Extent::ForGo, NOW, &mut |_| {}).expect("readable");
    let folds = |plan: &Plan| {
        plan.actions.iter().filter(|planned| matches!(planned.action, Action::FoldConsumer { .. })).count()
    };
    assert_eq!(folds(&plan()), 1);
    let is_told = || {
        let seen = verify_stream(&root, &streams[0], &KeyRing::default(), Depth::Fast, &mut |_| {}).expect("readable");
        seen.findings.iter().any(|found| found.kind == FindingKind::ConsumerStale)
    };
    assert!(is_told());
    let changer = Changer { root: root.clone(), keys: KeyRing::default(), new_key: None, now: NOW };
    apply(&changer, &plan()).expect("nothing has changed since");
    assert_eq!(folds(&plan()), 0);
    assert!(!is_told());
    let file = disk.contents(Path::new("/data/jetstream/A/streams/BK/obs/d/o.dat")).expect("it is there");
    let state = ConsumerState::decode(&file).expect("valid");
    assert_eq!((state.delivered, state.ack_floor), (expected.delivered, expected.ack_floor));
    assert!(state.pending.keys().eq(expected.pending.keys()));
}

#[test]
fn a_damaged_backup_leaves_nothing_behind() {
    let (whole, path, _) = disk_with("go-backup-v2", "stream.s2");
    let bytes = whole.contents(&path).expect("it is there");
    for at in (20..bytes.len()).step_by(211) {
        let (cut, mut flipped) = (bytes[..at].to_vec(), bytes.clone());
        flipped[at] ^= 4;
        for damaged in [cut, flipped] {
            let disk = SimDisk::new(1);
            disk.insert(&path, &damaged);
            let directory = directory(&disk, None);
            let outcome = Backup::read(Arc::new(disk.clone()), &path).map(|backup| restore(&directory, &backup));
            assert!(outcome.is_err() || outcome.is_ok_and(|outcome| outcome.is_err()), "{at}");
            let left: Vec<_> = disk.files().into_iter().filter(|(file, _)| file.starts_with("/data")).collect();
            assert_eq!(left, Vec::new(), "{at}");
        }
    }
}

#[test]
fn a_crash_leaves_the_whole_stream_or_none() {
    let (whole, path, truth) = disk_with("go-backup-v2", "stream.s2");
    let before = whole.changes();
    restore(&directory(&whole, None), &open(&whole, &path)).expect("it is whole");
    let changes = whole.changes();
    let mut kept = 0;
    for crash_at in before + 1..=changes {
        let (disk, ..) = disk_with("go-backup-v2", "stream.s2");
        let backup = open(&disk, &path);
        disk.crash_at(crash_at);
        let is_done = restore(&directory(&disk, None), &backup).is_ok();
        for outcome in [CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(crash_at)] {
            let after = disk.after_crash(outcome);
            let directory = directory(&after, None);
            assert!(directory.sweep().is_empty(), "the disk works");
            if directory.streams("A").expect("readable").is_empty() {
                assert!(!is_done, "{crash_at} {outcome:?}");
            } else {
                kept += 1;
                compare(&directory, &truth, true);
            }
        }
    }
    assert!(kept > 0 && changes > before + 20, "{kept} {changes}");
}

#[test]
fn a_consumer_at_position_zero_keeps_it_through_both_formats() {
    let consumers =
        [("new", json!({})), ("all", json!({})), ("last_per_subject", json!({})), ("last", json!({HAS_STATE: false}))];
    let state = br#"{"messages":1,"first_seq":1,"last_seq":1,"consumer_count":4}"#;
    let mut writer = crate::BackupWriter::begin(Vec::new(), state, NOW).expect("in memory");
    for (policy, mut value) in consumers {
        (value["config"], value["state"]) = (json!({"deliver_policy": policy}), json!({}));
        writer.put_consumer(policy, value.to_string().as_bytes(), NOW).expect("in memory");
    }
    let timestamp = Timestamp::from_nanos(7_000_000_000);
    let message = store::StoredMessage { seq: 1, timestamp, subject: b"s".to_vec(), ..Default::default() };
    writer.put_message(message).expect("in memory");
    let mut archive = writer.finish().expect("in memory");
    for format in ["messages", "files"] {
        let (disk, path) = (SimDisk::new(1), Path::new("/backup.s2"));
        disk.insert(path, &archive);
        let directory = directory(&disk, None);
        let restored = restore(&directory, &open(&disk, path)).expect("it is whole");
        let found = directory.consumers("A", "BK").expect("readable").into_iter().map(|consumer| {
            let place = directory.consumer_location("A", "BK", &consumer.name);
            let (store, _) = FileConsumerStore::open(place, consumer_config(&Value::Null)).expect("it opens");
            let meta: Value = serde_json::from_slice(&consumer.meta.expect("readable")).expect("JSON");
            (store.has_state(), meta["Created"] == timestamp.to_string())
        });
        // In the order of their names: all, last, last_per_subject, new.
        assert_eq!(
            found.collect::<Vec<_>>(),
            [(false, false), (false, false), (true, true), (true, false)],
            "{format}"
        );
        archive = write_files_backup(&disk, &restored.location.dir, NOW, Vec::new()).expect("in memory");
    }
}

/// Restores messages of 20 bytes under these sequences, and returns the result with the bytes of its blocks.
fn restore_seqs(state: &Value, seqs: &[u64], config: StoreConfig) -> Result<(Restored, usize)> {
    let disk = SimDisk::new(1);
    let directory = directory(&disk, None);
    let restore = Restore { directory: &directory, account: "A", meta: b"{}", config, now: NOW };
    let message =
        |seq: &u64| StoredMessage { seq: *seq, subject: b"s".to_vec(), payload: vec![1; 20], ..Default::default() };
    let state = BackupItem::State(state.to_string().into_bytes());
    let mut items = std::iter::once(state).chain(seqs.iter().map(message).map(BackupItem::Message));
    let prepared =
        restore.prepare_in(directory.stage("A", "BK")?, &mut |visit| items.try_for_each(|it| visit(it).map(drop)));
    let restored = prepared?.place()?;
    let blocks = disk.files().into_iter().filter(|(path, _)| path.extension().is_some_and(|it| it == "blk"));
    Ok((restored, blocks.map(|(_, bytes)| bytes.len()).sum()))
}

#[test]
fn the_listed_count_of_messages_may_be_too_high_or_too_low() {
    let state = json!({"messages": 3, "bytes": 0, "first_seq": 1, "last_seq": 5});
    let restored = |seqs| restore_seqs(&state, seqs, StoreConfig::new("BK")).ok().map(|(it, _)| (it.msgs, it.last_seq));
    assert_eq!(restored(&[2]), Some((1, 5)));
    assert_eq!(restored(&[1, 2, 3, 9]), Some((4, 9)));
    assert_eq!(restored(&[1, 2, 3, 4]), Some((4, 5)));
}

#[test]
fn gaps_take_no_space_and_a_compressed_stream_is_compressed_at_once() {
    let seqs = Vec::from_iter((1..=2000).map(|number| 3 * number));
    let data_len = 51 * seqs.len();
    let config = StoreConfig { block_len: 10_000, ..StoreConfig::new("BK") };
    let (restored, len) = restore_seqs(&json!({}), &seqs, config.clone()).expect("it is whole");
    assert!(len < data_len * 101 / 100, "{len}");
    restored.location.disk.remove_file(&restored.location.dir.join("msgs/index.db")).expect("it was written");
    let scanned = FileStore::open(restored.location, config.clone(), NOW).expect("it opens");
    assert_eq!((scanned.state().msgs, scanned.lost().seqs.len()), (2000, 0));
    let (_, len) = restore_seqs(&json!({}), &seqs, StoreConfig { is_compressed: true, ..config }).expect("it is whole");
    assert!(len < data_len * 2 / 3, "{len}");
}
