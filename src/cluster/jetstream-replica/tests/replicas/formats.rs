//! The bytes of levels 1 to 3, which released builds read and write and which never change; and what a replica does with newer ones.

use std::path::Path;

use clock::Timestamp;
use disk::Disk;
use jetstream_api::StreamConfig;
use jetstream_replica::{
    Applied, Change, Chunk, ConsumerChange, DeletedResponse, Digest, EntryId, LocalFault, RepairMessage,
    RepairResponse, ReplicaOutput, Step, StreamEntry,
};
use level::Level;
use raft_group::{GroupId, HostEffect, HostInput, Lane, PeerId};
use store::{
    AckPolicy, ConsumerStoreConfig, Delivery, Filter, MemoryStore, NewMessage, Purge, Removal, StoreConfig,
    StoredMessage, SwitchChange,
};
use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::consumer::{ConsumerState, Pending, SequencePair};

use crate::trio::Trio;

/// Its bytes are `[6]`.
const TIME: Timestamp = Timestamp::from_nanos(3);

fn entry(changes: Vec<Change<'_>>) -> Vec<u8> {
    StreamEntry { is_continued: false, time: TIME, changes }.encode()
}

fn config() -> StreamConfig {
    StreamConfig { name: "S".to_owned(), num_replicas: 3, ..StreamConfig::default() }
}

#[test]
fn the_bytes_of_every_change_stay() {
    let (message, filter) = (NewMessage { subject: b"s", headers: b"h", payload: b"p" }, || Filter::new(b"f"));
    let consumer = |change| Change::Consumer(7, change);
    let rules = |policy| ConsumerStoreConfig { max_deliver: Some(9), ..ConsumerStoreConfig::new(policy) };
    let state = ConsumerState {
        ack_floor: SequencePair { consumer_seq: 1, stream_seq: 2 },
        delivered: SequencePair { consumer_seq: 3, stream_seq: 4 },
        pending: [(4, Pending { consumer_seq: 3, delivered_at: TIME })].into(),
        redelivered: [(4, 5)].into(),
        switches: None,
    };
    let delivery = Delivery { consumer_seq: 2, stream_seq: 3, count: 4, at: TIME };
    let changes: Vec<(Change<'_>, u8, &[u8])> = vec![
        (Change::Append { message, place: None }, 1, b"\x01s\x01hp"),
        (Change::Append { message, place: Some((9, TIME)) }, 2, b"\x09\x06\x01s\x01hp"),
        (Change::Time(TIME), 3, &[6]),
        (Change::Skip { count: 9, time: TIME }, 4, &[9, 6]),
        (Change::Remove(9, Removal::Tombstone), 5, &[9]),
        (Change::Remove(9, Removal::Erase), 6, &[9]),
        (Change::Purge(Purge::All), 7, &[0, 0]),
        (Change::Purge(Purge::Below(9)), 7, &[1, 9]),
        (Change::Purge(Purge::Matching { filter: filter(), below: None }), 7, b"\x02\0f"),
        (Change::Purge(Purge::Matching { filter: filter(), below: Some(9) }), 7, b"\x03\x09f"),
        (Change::Purge(Purge::Keeping { filter: filter(), keep: 9 }), 7, b"\x04\x09f"),
        (Change::Expire { time: TIME, msgs_max: 8, last_seq: 9 }, 8, &[6, 8, 9]),
        (Change::MessageId(b"i"), 9, b"i"),
        (Change::RevokeIds(9), 10, &[9]),
        (Change::ClearSchedules, 11, &[]),
        (Change::Schedule(b"s", Some((9, TIME))), 12, b"\x09\x06s"),
        (Change::Schedule(b"s", None), 12, b"\0\0s"),
        (Change::ClearSources, 13, &[]),
        (Change::Source { name: b"n", seq: 9, identity: b"i" }, 14, b"\x09\x01ni"),
        (Change::Config(b"{}"), 15, b"{}"),
        (Change::PutConsumer { slot: 7, created: TIME, name: "C" }, 16, b"\x07\x06C"),
        (Change::DropConsumer(7), 17, &[7]),
        (Change::ConfigVersion(9), 18, &[9]),
        (Change::Check, 19, &[]),
        (consumer(ConsumerChange::Config(rules(AckPolicy::None), b"{}")), 32, b"\x07\0\x09{}"),
        (consumer(ConsumerChange::Config(rules(AckPolicy::Explicit), b"")), 32, &[7, 1, 9]),
        (consumer(ConsumerChange::Config(rules(AckPolicy::All), b"")), 32, &[7, 2, 9]),
        (consumer(ConsumerChange::Config(rules(AckPolicy::FlowControl), b"")), 32, &[7, 3, 9]),
        (consumer(ConsumerChange::Delivered(delivery, 5)), 33, &[7, 2, 3, 4, 6, 5]),
        (consumer(ConsumerChange::Acked { consumer_seq: 2, stream_seq: 3 }), 34, &[7, 2, 3]),
        (consumer(ConsumerChange::Starting(9)), 35, &[7, 9]),
        (consumer(ConsumerChange::StartingRaised(9)), 36, &[7, 9]),
        (consumer(ConsumerChange::Reset(9)), 37, &[7, 9]),
        (consumer(ConsumerChange::RedeliveredRemoved(9)), 38, &[7, 9]),
        (consumer(ConsumerChange::Replaced(Box::new(state))), 39, &[7, 1, 2, 3, 4, 1, 4, 3, 6, 1, 4, 5]),
    ];
    for (change, kind, fields) in changes {
        let len = u8::try_from(fields.len()).expect("short");
        let bytes = [&[1, 0, 3, 0, 0, 0, 0, 0, 0, 0, kind, len], fields].concat();
        assert_eq!(entry(vec![change.clone()]), bytes, "{change:?}");
        assert_eq!(StreamEntry::decode(&bytes).map(|entry| entry.changes), Ok(vec![change]));
    }
}

#[test]
fn the_bytes_of_every_change_of_level_two_stay() {
    let head = SwitchChange::Head { scan: 9, ended: 2, is_given_up: true, next: 4, key: b"k"[..].into() };
    let dying = SwitchChange::Dying { seq: 4, reason: b"r"[..].into() };
    let state = ConsumerState { switches: Some(Box::default()), ..ConsumerState::default() };
    let replaced = [&[7][..], &[0xff; 9], &[1], &[0; 10]].concat();
    let changes: [(_, u8, &[u8]); 3] = [
        (ConsumerChange::Switch(head), 40, &[7, 9, 2, 1, 4, 1, b'k']),
        (ConsumerChange::Switch(dying), 41, &[7, 4, 1, b'r']),
        (ConsumerChange::Replaced(Box::new(state)), 39, &replaced),
    ];
    for (change, kind, fields) in changes {
        let (change, len) = (Change::Consumer(7, change), u8::try_from(fields.len()).expect("short"));
        let bytes = [&[2, 0, 3, 0, 0, 0, 0, 0, 0, 0, kind, len], fields].concat();
        assert_eq!(entry(vec![change.clone()]), bytes, "{change:?}");
        assert_eq!(StreamEntry::decode(&bytes).map(|entry| entry.changes), Ok(vec![change]));
    }
}

#[test]
fn the_bytes_of_every_change_of_level_three_stay() {
    let changes: [(_, u8, &[u8]); 3] = [
        (Change::FastBatch { id: b"i", reply: b"r", last: 4, stream_seq: 9 }, 28, &[4, 9, 1, b'i', b'r']),
        (Change::FastBatchEnd(b"i"), 29, b"i"),
        (Change::Consumer(7, ConsumerChange::Skipped(9)), 47, &[7, 9]),
    ];
    for (change, kind, fields) in changes {
        let len = u8::try_from(fields.len()).expect("short");
        let bytes = [&[3, 0, 3, 0, 0, 0, 0, 0, 0, 0, kind, len], fields].concat();
        assert_eq!(entry(vec![change.clone()]), bytes, "{change:?}");
        assert_eq!(StreamEntry::decode(&bytes).map(|entry| entry.changes), Ok(vec![change]));
    }
}

#[test]
fn the_bytes_of_every_change_of_level_four_stay() {
    let delay = std::time::Duration::from_nanos(7);
    let reprieve = store::Reprieve { first_due: TIME, last_due: TIME + delay, delay };
    let changes: [(_, u8, &[u8]); 7] = [
        (Change::AppendLater(NewMessage { subject: b"s", headers: b"h", payload: b"p" }), 20, b"\x01s\x01hp"),
        (Change::TimeBack(TIME), 21, &[6]),
        (Change::MemorySizes, 22, &[]),
        (Change::Reprieve(None), 23, &[]),
        (Change::Reprieve(Some(reprieve)), 23, &[6, 20, 7]),
        (Change::Releasing(true), 24, &[]),
        (Change::Releasing(false), 25, &[]),
    ];
    for (change, kind, fields) in changes {
        let len = u8::try_from(fields.len()).expect("short");
        let bytes = [&[4, 0, 3, 0, 0, 0, 0, 0, 0, 0, kind, len], fields].concat();
        assert_eq!(entry(vec![change.clone()]), bytes, "{change:?}");
        assert_eq!(StreamEntry::decode(&bytes).map(|entry| entry.changes), Ok(vec![change]));
    }
}

#[test]
fn the_bytes_of_every_note_between_replicas_stay() {
    let (group, mut seqs) = (GroupId(4), SequenceSet::new());
    seqs.insert_range(20, 21);
    let [subject, headers, payload] = [b"s", b"h", b"p"].map(|text| text.to_vec());
    let messages = vec![StoredMessage { seq: 9, timestamp: TIME, subject, headers, payload }];
    let step = |step| RepairMessage::Transfer(3, step);
    let controls: Vec<(RepairMessage<'_>, &[u8])> = vec![
        (step(Step::Offer { peer: PeerId(4), bytes: 5 }), &[1, 3, 4, 5]),
        (step(Step::Accept), &[2, 3]),
        (step(Step::Refuse), &[3, 3]),
        (step(Step::Cancel), &[4, 3]),
        (step(Step::Fetched), &[5, 3]),
        (step(Step::Want { block: 4, len: 5, hash: 6 }), &[6, 3, 4, 5, 6]),
        (step(Step::Data(Chunk { part: 4, kept: 5, len: 6, offset: 7, bytes: b"b" })), &[7, 3, 4, 5, 6, 7, 1, b'b']),
        (step(Step::Credit(4)), &[8, 3, 4]),
        (RepairMessage::Digest(group, Digest { index: 5, hash: 6, state: Some(7) }), &[9, 4, 5, 6, 1, 7]),
        (RepairMessage::RepairRequest { group, round: 5, seqs: seqs.clone() }, &[10, 4, 5, 1, 20, 21]),
        (
            RepairMessage::RepairResponse(
                5,
                RepairResponse { is_member: true, index: 6, covered: 7, damaged: seqs.clone(), messages },
            ),
            &[11, 5, 1, 6, 7, 1, 20, 21, 1, 9, 6, 1, b's', 1, b'h', 1, b'p'],
        ),
        (RepairMessage::DeletedRequest { group, round: 5, from: 6 }, &[12, 4, 5, 6]),
        (
            RepairMessage::DeletedResponse(5, DeletedResponse { index: 6, below: 7, deleted: seqs, next: 8 }),
            &[13, 5, 6, 7, 8, 1, 20, 21],
        ),
    ];
    for (control, bytes) in controls {
        assert_eq!(control.encode(), bytes.to_vec(), "{control:?}");
        assert_eq!(RepairMessage::decode(bytes), Ok(control));
    }
}

#[test]
fn the_bytes_with_which_a_follower_asks_for_the_end_of_the_log_stay() {
    let mut trio = Trio::new(config());
    let leader = trio.leader();
    let follower = trio.servers[(leader + 1) % 3].log_trust.server();
    let has_responded = trio.with(leader, |replica, servers, context| {
        let last = replica.local_peer().and_then(|it| it.group()).expect("it leads").last_index();
        replica.handle_host(HostInput::Control(follower, vec![0x80].into()), servers, context.now.mono);
        let _ = replica.advance(servers, context);
        let end = HostEffect::Control(follower, Lane::Log, [&[0x81][..], &last.to_le_bytes()].concat().into());
        std::iter::from_fn(|| replica.poll_output())
            .any(|it| matches!(it, ReplicaOutput::Host(effect) if effect == end))
    });
    assert_eq!(has_responded, Some(true));
}

#[test]
fn a_configuration_of_a_newer_version_stops_the_replica() {
    for json in [r#"{"name":"S","pace":5}"#, r#"{"name":"S","retention":"later"}"#] {
        let mut applied = Applied::new(config(), Box::new(MemoryStore::new(StoreConfig::new("S")))).expect("memory");
        let applied = applied.apply(EntryId { index: 1, term: 1 }, &entry(vec![Change::Config(json.as_bytes())]));
        assert!(matches!(applied, Err(LocalFault::Unsupported { .. })), "{applied:?}");
    }
}

#[test]
fn a_replica_with_a_newer_snapshot_stays_closed_and_is_not_in_doubt() {
    let path = Path::new("/data/nats-rs/A/streams/S/mark");
    let mut trio = Trio::new(config());
    trio.publish(50);
    trio.stop(1);
    let disk = trio.servers[1].disk.clone();
    let good = disk.contents(path).expect("a clean stop makes a mark");
    let summed = &good[..good.len() - 8];
    let find = |part: &[u8]| summed.windows(part.len()).position(|found| found == part).expect("the mark has it");
    // The version of the file, and the first letters of a setting and of a value.
    for at in [1, find(b"num_replicas"), find(b"limits\"")] {
        let mut newer = summed.to_vec();
        newer[at] += 1;
        newer.extend(Hasher::named("S").checksum(&[&newer]));
        disk.replace(path, &newer).expect("a disk");
        assert!(trio.try_open(1).is_err(), "byte {at}");
        assert_eq!(disk.contents(path), Some(newer));
    }
    disk.replace(path, &good).expect("a disk");
    trio.start(1);
    trio.wait_until_equal();
    assert_eq!((trio.counts.distrusts, trio.counts.fetched), ([0; 3], 0));
}

#[test]
#[should_panic(expected = "an entry needs format level 1, and the cluster has level 0")]
fn a_leader_proposes_nothing_above_the_level_of_the_cluster() {
    let mut trio = Trio::new(config());
    let (leader, mut spec) = (trio.leader(), trio.spec.clone());
    spec.level = Level(0);
    trio.servers[leader].replica.as_mut().expect("it runs").handle_spec(spec);
    trio.publish(1);
}

#[test]
fn the_bytes_of_the_first_creation_of_an_undeleted_stream_stay() {
    let mut config = config();
    config.set_first_created(Some(TIME));
    let stored = config.metadata.get("_nats.undeleted.created").map(String::as_str);
    assert_eq!(stored, Some("1970-01-01T00:00:00.000000003Z"));
    assert_eq!(config.first_created(), Some(TIME));
}
