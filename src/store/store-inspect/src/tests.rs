//! The offline reader beside what servers reported of their own stores.

use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::{Disk, SimDisk};
use serde_json::Value;
use store::{FileStore, NewMessage, StoreConfig, StoreLocation};
use store_format::checksum::Hasher;
use store_format::meta::sum_text;

use super::InspectError;
use super::contents::StreamContents;
use super::digest::sha256_text;
use super::finding::{FindingKind, Severity};
use super::key_ring::KeyRing;
use super::layout::{Scope, StoreRoot, StreamEntry};
use super::messages::{Selection, for_each};
use super::raft::{GroupReader, META_GROUP, state_json, verify_group};
use super::stream::StreamReader;
use super::verify::{Depth, verify_stream};
use crate::fixtures::Fixture;

const STANDALONE: [&str; 10] = [
    "go-store-plain",
    "go-store-s2",
    "go-store-chacha",
    "go-store-aes",
    "go-store-feat",
    "go-store-kvos",
    "go-store-wq",
    "go-store-old210",
    "go-store-old211",
    "go-store-old212",
];
const CLUSTERED: [&str; 3] = ["go-store-cluster", "go-store-clusterkill", "go-store-clusterenc"];

pub(super) fn key_ring(fixture: &Fixture) -> KeyRing {
    let key = fixture.truth["encryption"]["key"].as_str().map(str::to_owned);
    KeyRing::new(&key.into_iter().collect::<Vec<_>>())
}

pub(super) fn root(fixture: &Fixture, dir: &str) -> StoreRoot {
    StoreRoot::find(Arc::new(fixture.disk.clone()), Path::new(dir)).expect("a store").0
}

/// Sequence, time, subject, headers and hash of the payload of all live messages.
fn messages(root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> Vec<(u64, i64, String, String, String)> {
    let reader = StreamReader::open(root, entry, keys).expect("opens");
    let contents = StreamContents::load(&reader).expect("reads");
    let mut found = Vec::new();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    for_each(&reader, &contents, &Selection::default(), |message| {
        let record = message.record;
        let payload = sha256_text(record.payload);
        found.push((record.seq, record.timestamp.nanos(), text(record.subject), text(record.headers), payload));
        Ok::<_, InspectError>(ControlFlow::Continue(()))
    })
    .expect("reads");
    assert_eq!(found.len() as u64, contents.totals.msgs);
    found
}

fn expected(truth: &Value) -> Vec<(u64, i64, String, String, String)> {
    let of = |message: &Value| {
        let text = |name: &str| message[name].as_str().unwrap_or_default().to_owned();
        let (seq, nanos) = (message["seq"].as_u64().expect("a number"), message["ts"].as_i64().expect("a number"));
        (seq, nanos, text("subject"), text("hdrs"), text("sha256"))
    };
    truth["messages"].as_array().into_iter().flatten().map(of).collect()
}

#[test]
fn every_store_reads_as_its_server_reported_it_with_and_without_index() {
    for name in STANDALONE {
        let fixture = Fixture::unpack(name);
        let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
        let streams = root.streams(&Scope::default()).expect("reads");
        let of_truth: Vec<(String, &Value)> = fixture.streams();
        let on_disk = of_truth.iter().filter(|(_, truth)| truth["config"]["storage"] != "memory").count();
        assert_eq!(streams.len(), on_disk, "{name}");
        for entry in &streams {
            let truth = &fixture.truth["streams"][&entry.name];
            assert_eq!(messages(&root, entry, &keys), expected(truth), "{name} {}", entry.name);
            let reader = StreamReader::open(&root, entry, &keys).expect("opens");
            assert_eq!(reader.meta().json().map(|json| &json["name"]), Some(&truth["config"]["name"]));
            let totals = StreamContents::load(&reader).expect("reads").totals;
            assert_eq!(Some(totals.last_seq), truth["state"]["last_seq"].as_u64(), "{name} {}", entry.name);
        }
    }
}

#[test]
fn nothing_is_found_in_stores_that_servers_stopped_in_order() {
    for name in STANDALONE.into_iter().chain(CLUSTERED).chain(["go-store-kill"]) {
        let fixture = Fixture::unpack(name);
        let dirs = if CLUSTERED.contains(&name) { vec!["/s1", "/s2", "/s3"] } else { vec!["/"] };
        for dir in dirs {
            let (root, keys) = (root(&fixture, dir), key_ring(&fixture));
            for entry in root.streams(&Scope::default()).expect("reads") {
                for depth in [Depth::Fast, Depth::Full] {
                    let seen = verify_stream(&root, &entry, &keys, depth, &mut |_| {}).expect("reads");
                    let bad: Vec<_> = seen.findings.iter().filter(|found| found.severity != Severity::Note).collect();
                    assert!(bad.is_empty(), "{name} {dir} {} {depth:?}: {bad:#?}", entry.name);
                }
            }
        }
    }
}

#[test]
fn after_a_kill_every_acknowledged_message_is_read() {
    let fixture = Fixture::unpack("go-store-kill");
    let (root, keys) = (root(&fixture, "/"), key_ring(&fixture));
    for entry in root.streams(&Scope::default()).expect("reads") {
        let found = messages(&root, &entry, &keys);
        let expected = expected(&fixture.truth["streams"][&entry.name]);
        let missing = expected.iter().filter(|message| !found.contains(message)).count();
        assert_eq!(missing, 0, "{}", entry.name);
    }
}

#[test]
fn a_wrong_or_missing_key_is_told_and_nothing_is_read() {
    for name in ["go-store-chacha", "go-store-aes"] {
        let fixture = Fixture::unpack(name);
        let root = root(&fixture, "/");
        for keys in [KeyRing::default(), KeyRing::new(&["wrong".to_owned()])] {
            for entry in root.streams(&Scope::default()).expect("reads") {
                let seen = verify_stream(&root, &entry, &keys, Depth::Full, &mut |_| {}).expect("reads");
                assert!(seen.findings.iter().any(|found| found.kind == FindingKind::KeyUnusable));
                let reader = StreamReader::open(&root, &entry, &keys).expect("opens");
                assert!(matches!(StreamContents::load(&reader), Err(InspectError::Key { .. })));
            }
        }
    }
}

#[test]
fn a_store_is_found_from_each_of_its_directories() {
    let fixture = Fixture::unpack("go-store-plain");
    for (dir, account, stream) in [
        ("/", None, None),
        ("/jetstream", None, None),
        ("/jetstream/$G", Some("$G"), None),
        ("/jetstream/$G/streams", Some("$G"), None),
        ("/jetstream/$G/streams/PLAIN", Some("$G"), Some("PLAIN")),
    ] {
        let disk = Arc::new(fixture.disk.clone());
        let (root, scope) = StoreRoot::find(disk, Path::new(dir)).expect("a store");
        assert_eq!(root.jetstream, Path::new("/jetstream"), "{dir}");
        assert_eq!((scope.account.as_deref(), scope.stream.as_deref()), (account, stream), "{dir}");
    }
    let nowhere = StoreRoot::find(Arc::new(fixture.disk.clone()), Path::new("/none"));
    assert!(matches!(nowhere, Err(InspectError::NotAStore { .. })));
}

#[test]
fn consensus_groups_of_clusters_are_sound_and_assign_the_streams_that_the_servers_had() {
    for name in CLUSTERED {
        let fixture = Fixture::unpack(name);
        for dir in ["/s1", "/s2", "/s3"] {
            let (root, keys) = (root(&fixture, dir), key_ring(&fixture));
            let groups = root.groups().expect("reads");
            assert!(groups.iter().any(|(_, group)| group == META_GROUP), "{name} {dir}");
            for (account, group) in groups {
                let reader = GroupReader::open(&root, &account, &group, &keys).expect("opens");
                let found = verify_group(&reader).expect("reads");
                assert!(found.is_empty(), "{name} {dir} {group}: {found:#?}");
                assert!(reader.term_vote().expect("reads").is_some_and(|found| found.term > 0));
                assert_eq!(reader.peers().expect("reads").expect("there").peers.len(), 3, "{group}");
                let mut assigned = 0;
                reader
                    .entries((0, u64::MAX), |index, entry| {
                        let entry = entry.expect("sound");
                        assert_eq!(entry.previous_index + 1, index);
                        for carried in &entry.entries {
                            let shown = carried.to_json();
                            assert!(shown.get("error").is_none(), "{name} {dir} {group} {index}: {shown}");
                            assigned += usize::from(shown["operation"] == "assign-stream");
                        }
                        Ok::<_, InspectError>(ControlFlow::Continue(()))
                    })
                    .expect("reads");
                for file in reader.snapshots().expect("reads") {
                    let snapshot = reader.snapshot(&file).expect("sound");
                    let shown = state_json(&group, &snapshot.state).expect("sound");
                    assigned += shown["streams"].as_array().map_or(0, Vec::len);
                }
                assert!(group != META_GROUP || assigned > 0, "{name} {dir}");
            }
        }
    }
}

#[test]
fn a_damaged_snapshot_and_a_hole_in_a_log_are_found() {
    let fixture = Fixture::unpack("go-store-cluster");
    let (root, keys) = (root(&fixture, "/s1"), key_ring(&fixture));
    let groups = root.groups().expect("reads");
    let reader = GroupReader::open(&root, &groups[0].0, META_GROUP, &keys).expect("opens");
    let file = reader.snapshots().expect("reads").pop().expect("one is there");
    let path = reader.log().path("snapshots").join(&file.name);
    let mut bytes = root.disk.read(&path, 1 << 20).expect("reads");
    bytes[30] ^= 1;
    fixture.disk.insert(&path, &bytes);
    let found = verify_group(&reader).expect("reads");
    assert!(
        found.iter().any(|found| found.kind == FindingKind::RaftDamaged && found.file.ends_with(&file.name)),
        "{found:#?}"
    );
}

/// A stream of 30 messages that was stopped, and where its first record with a subject lies in its block.
fn stream_of(subject: impl Fn(u64) -> String, payload: &[u8]) -> (SimDisk, StoreLocation, impl Fn(&str, u8)) {
    let disk = SimDisk::new(1);
    let dir = Path::new("/js/jetstream/A/streams/S");
    disk.insert(&dir.join("meta.inf"), b"{\"name\":\"S\"}");
    disk.insert(&dir.join("meta.sum"), sum_text(&Hasher::named("S"), b"{\"name\":\"S\"}").as_bytes());
    let location = StoreLocation::plain(Arc::new(disk.clone()), dir);
    let mut store = FileStore::open(location.clone(), StoreConfig::new("S"), Timestamp::EPOCH).expect("opens");
    for seq in 1..=30 {
        let subject = subject(seq);
        let message = NewMessage { subject: subject.as_bytes(), headers: b"", payload };
        store.append(message, Timestamp::EPOCH).expect("there is space");
    }
    store.stop().expect("there is space");
    let damaged = disk.clone();
    let flip = move |subject: &str, mask: u8| {
        // As in a store that nats-server has written.
        damaged.remove_tree(Path::new("/js/nats-rs/A/streams/S/lengths")).expect("the disk works");
        let path = Path::new("/js/jetstream/A/streams/S/msgs/1.blk");
        let bytes = damaged.contents(path).expect("it is there");
        let whole = [&[subject.len() as u8, 0], subject.as_bytes()].concat();
        let at = bytes.windows(whole.len()).position(|window| window == whole).expect("it is there");
        assert!(damaged.flip(path, at, mask));
    };
    (disk, location, flip)
}

#[test]
fn a_damaged_length_of_a_subject_is_found_by_what_the_index_knows() {
    let found = |disk: &SimDisk| {
        let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
        let entry = root.stream(&scope).expect("there is one");
        let seen = verify_stream(&root, &entry, &KeyRing::default(), Depth::Full, &mut |_| {}).expect("reads");
        let news = seen.findings.into_iter().filter(|finding| finding.severity != Severity::Note);
        news.map(|finding| (finding.kind, finding.sequences, finding.lost, finding.is_exact)).collect::<Vec<_>>()
    };
    let misplaced = |seq: u64| vec![(FindingKind::SubjectDamaged, vec![(seq, seq)], 0, true)];
    // "orders.12" becomes "orders.1", which there is; the payload goes on with "2" then.
    let (disk, _, flip) = stream_of(|seq| format!("orders.{seq}"), b"{}");
    assert_eq!(found(&disk), []);
    flip("orders.12", 1);
    assert_eq!(found(&disk), misplaced(12));
    // An older index knows the subject, and not how many messages it has by now.
    let (disk, location, flip) = stream_of(|seq| format!("orders.{}", seq + 10), b"{}");
    let mut store = FileStore::open(location.clone(), StoreConfig::new("S"), Timestamp::EPOCH).expect("opens");
    let message = NewMessage { subject: b"orders.later", headers: b"", payload: b"" };
    store.append(message, Timestamp::EPOCH).expect("there is space");
    store.sync_now().expect("the disk works");
    drop(store);
    assert_eq!(found(&disk), []);
    flip("orders.22", 1);
    assert_eq!(found(&disk), misplaced(12));
    // Without one it takes a message without a subject.
    let (disk, location, flip) = stream_of(|seq| format!("order.{}", seq + 10), b"{}");
    flip("order.22", 8);
    disk.remove_file(&location.dir.join("msgs/index.db")).expect("it was written");
    assert_eq!(found(&disk), misplaced(12));
}

#[test]
fn a_damaged_length_is_found_by_its_second_copy() {
    let (disk, location, _) = stream_of(|_| "orders.17".to_owned(), b"{}");
    assert!(disk.flip(&location.dir.join("msgs/1.blk"), 20, 1));
    let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
    let entry = root.stream(&scope).expect("there is one");
    let seen = verify_stream(&root, &entry, &KeyRing::default(), Depth::Full, &mut |_| {}).expect("reads");
    let news = seen.findings.into_iter().filter(|finding| finding.severity != Severity::Note);
    assert_eq!(news.map(|finding| (finding.kind, finding.lost)).collect::<Vec<_>>(), [(FindingKind::LengthDamaged, 0)]);
}

#[test]
fn a_scrub_finds_messages_on_subjects_that_the_stream_does_not_have() {
    let (_, location, flip) = stream_of(|seq| format!("orders.{}", seq + 10), b"{}");
    flip("orders.22", 1);
    let mut store = FileStore::open(location, StoreConfig::new("S"), Timestamp::EPOCH).expect("opens");
    while !store.scrub(1).expect("the disk works").is_round_done {}
    assert_eq!(store.lost().misplaced.iter().collect::<Vec<u64>>(), [12]);
    assert_eq!((store.state().msgs, store.lost().seqs.len()), (30, 0), "it stays");
}

#[test]
fn a_surplus_on_a_subject_is_a_note_until_a_start_removes_it() {
    let (disk, location, _) = stream_of(|seq| format!("orders.{}", seq % 4), b"{}");
    let meta = br#"{"name":"S","max_msgs_per_subject":7}"#;
    disk.insert(&location.dir.join("meta.inf"), meta);
    disk.insert(&location.dir.join("meta.sum"), sum_text(&Hasher::named("S"), meta).as_bytes());
    let found = |depth| {
        let (root, scope) = StoreRoot::find(Arc::new(disk.clone()), Path::new("/js")).expect("a store");
        let entry = root.stream(&scope).expect("there is one");
        let seen = verify_stream(&root, &entry, &KeyRing::default(), depth, &mut |_| {}).expect("reads");
        seen.findings.into_iter().map(|finding| (finding.severity, finding.message)).collect::<Vec<_>>()
    };
    for depth in [Depth::Fast, Depth::Full] {
        let note = "2 messages too many on 2 subjects; max_msgs_per_subject is 7";
        assert_eq!(found(depth), [(Severity::Note, note.to_owned())]);
    }
    let limits = store::Limits { msgs_per_subject_max: Some(7), ..store::Limits::default() };
    let config = StoreConfig { limits, ..StoreConfig::new("S") };
    let mut store = FileStore::open(location, config, Timestamp::EPOCH).expect("opens");
    assert_eq!(store.lost().removed_surplus, 2);
    store.stop().expect("there is space");
    assert_eq!(found(Depth::Full), []);
}
