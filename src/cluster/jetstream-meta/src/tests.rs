//! The bytes of levels 1 and 2, which released builds read and write and which never change; and what happens to newer ones.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use clock::Timestamp;
use disk::SimDisk;
use jetstream_api::{ApiError, Placement, StreamConfig, json};
use level::Level;
use raft_group::{
    Assignment, BootstrapServer, CommittedMembership, GroupId, Incarnation, LogPoint, Member, Membership, PeerId,
    RaftSnapshot, Role, ServerId, StreamId,
};
use store_format::cursor::put_counted;

use crate::change::{Change, EntryWriter, Head, MembershipChange, decode_entry};
use crate::codec::encode;
use crate::message::{MetaMessage, Offers};
use crate::*;

const SNAPSHOT: &[u8] = &[9, 21, 5, 6, 2, 3, 1, 4, 11, 0];
const REPORTED: &[u8] = &[21, 6, 2, 3, 1, 4, 11, 0];
/// What follows the name of the cluster in a record: the assignment, `is_standalone`, the phase and the origin.
const PLACE: [&[u8]; 3] = [
    &[20, 21, 11, 7, 8, 1, 11, 1, 12, 1, 13, 2, 11, 12, 1],
    REPORTED,
    &[1, 17, 18, 0, 1, 1, 1, 1, 12, 1, b'O', 6, 1, 1, b'P', 1, 1, b't', 1, b'n', 1],
];
const SERVER: &[u8] = &[3, 11, 1, b'n', 1, b'C', 1, b'd', 1, 1, b't', 2, 3, 1, 1, 0];
const DROPPED: &[u8] = &[7, 19, 1, b'A', 1, b'D', 4, 6, 1, 1, 11];

fn reported() -> CommittedMembership {
    let members = vec![Member { peer: PeerId(4), server: ServerId(11), role: Role::Voter }];
    CommittedMembership { group: GroupId(21), membership: Membership { index: 2, version: 3, members } }
}

fn snapshot() -> RaftSnapshot {
    RaftSnapshot { group: GroupId(21), point: LogPoint { term: 5, index: 6 }, membership: reported().membership }
}

fn config() -> StreamConfig {
    StreamConfig { name: "S".to_owned(), ..StreamConfig::default() }
}

fn counted(bytes: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    put_counted(&mut out, bytes);
    out
}

pub(crate) fn record() -> StreamRecord {
    let [a, b, c] = [11, 12, 13].map(ServerId);
    let assignment = Assignment {
        version: 8,
        learners: vec![b],
        evicted: vec![c],
        servers_with_data: vec![a, b],
        reported: Some(reported()),
        forgotten: Some(GroupId(17)..GroupId(18)),
        ..Assignment::new(
            StreamId(20),
            GroupId(21),
            BootstrapServer { server: a, incarnation: Incarnation(7) },
            vec![a],
        )
    };
    let placement = Some(Placement { cluster: "P".into(), tags: vec!["t".into()], preferred: "n".into() });
    StreamRecord {
        id: StreamId(20),
        account: "A".into(),
        group_name: "G".into(),
        created: Timestamp::from_nanos(2),
        config: config().into(),
        unsupported: None,
        config_version: 9,
        cluster: "C".into(),
        assignment: assignment.into(),
        is_standalone: false,
        phase: Phase::Bootstrapping { is_empty: true },
        origin: Some(Origin { servers: vec![b], cluster: "O".into(), replicas: 3, placement, is_move: true }.into()),
    }
}

fn record_bytes(json: &[u8]) -> Vec<u8> {
    [&[5, 20, 1, b'A', 1, b'G', 4][..], &counted(json), &[9, 1, b'C'], &PLACE.concat()].concat()
}

fn head(level: u8) -> Change {
    Change::Head(
        Head { cluster: ClusterId(5), group: GroupId(6), former: vec![ClusterId(7)], level: Level(level) }.into(),
    )
}

/// One change of each kind, with its bytes. The first five build metadata.
fn changes() -> Vec<(Change, Vec<u8>)> {
    let [name, cluster, domain, tag] = ["n", "C", "d", "t"].map(str::to_owned);
    let info = ServerInfo { name, cluster, domain, tags: vec![tag], memory_bytes_max: 2, file_bytes_max: 3 };
    let server = ServerRecord { id: ServerId(11), info, level: Level(1), is_voter: true, is_leaving: false };
    let ([created, time], only_on) = ([2, 3].map(Timestamp::from_nanos), Some(vec![ServerId(11)]));
    let dropped = Dropped { id: StreamId(19), account: "A".into(), name: "D".into(), created, time, only_on };
    vec![
        (Change::PutStream(record().into()), record_bytes(&json::encode(&config()))),
        (Change::DropStream(dropped.into()), DROPPED.to_vec()),
        (Change::DropServer { server: ServerId(14), is_removed: true }, vec![4, 14, 1]),
        (Change::PutServer(server), SERVER.to_vec()),
        (head(1), vec![1, 5, 6, 1, 7, 1]),
        (Change::Counters { revision: 30, last_number: 31, servers_version: 32 }, vec![2, 30, 31, 32]),
        (
            Change::MembershipChange(MembershipChange::of(record())),
            [&[6], PLACE[0], REPORTED, &[1, 17, 18, 1, b'G', 1, b'C'], &PLACE[2][3..]].concat(),
        ),
        (Change::Forget(StreamId(20)), vec![8, 20]),
    ]
}

#[test]
fn the_bytes_of_every_change_stay() {
    for (change, bytes) in changes() {
        let entry = [&[1], &*bytes].concat();
        assert_eq!(EntryWriter::of([&change]).bytes(), entry, "{change:?}");
        assert_eq!(decode_entry(&entry, Level::FIRST), Ok(vec![change]));
    }
    assert_eq!([Phase::Restoring, Phase::Running, Phase::Closing].map(|phase| encode(&phase)), [[0], [2], [3]]);
}

/// Checks that the snapshot of the metadata that these changes build has their bytes, in this order.
fn assert_snapshot_pinned<'a>(level: Level, changes: impl IntoIterator<Item = &'a (Change, Vec<u8>)>) {
    let (mut metadata, mut file) = (ClusterMetadata::default(), [&[1], SNAPSHOT, &[level.0]].concat());
    for (change, bytes) in changes {
        metadata.apply(change.clone());
        file.extend(bytes);
    }
    file.extend(crc32c::crc32c(&file).to_le_bytes());
    let disk = Arc::new(SimDisk::new(0));
    let files = MetaFiles { disk: disk.clone(), directory: "/meta".into(), keys: None };
    files.write(&snapshot(), &metadata).expect("a disk");
    assert_eq!(disk.contents(Path::new("/meta/mark")), Some(file));
    let found = files.read(level).expect("it is known").expect("it exists");
    assert_eq!((found.snapshot, found.metadata), (snapshot(), metadata));
}

#[test]
fn the_bytes_of_the_metadata_in_its_snapshot_stay() {
    assert_snapshot_pinned(Level::FIRST, &changes()[..6]);
}

#[test]
fn the_bytes_of_every_note_stay() {
    let (request, error) = (RequestId(3), ApiError { code: 400, err_code: 10005, description: "e".into() });
    let error_bytes = [0x90, 1, 0x15, 0x27, 1, b'e'];
    let reports = [
        StreamReport::CommittedMembership(reported()),
        StreamReport::Serving { config_version: 9 },
        StreamReport::Restored,
        StreamReport::Failed(error.clone()),
    ];
    let (created, servers) = (Timestamp::from_nanos(2), vec!["n".to_owned()]);
    let offer = Offer { account: "A".into(), config: config(), created, servers, last_sequence: 9, is_chosen: false };
    let controls = [
        (MetaMessage::MayBootstrap { round: 3 }, vec![2, 3]),
        (MetaMessage::Agreed { round: 3 }, vec![3, 3]),
        (MetaMessage::Rescue(ClusterId(5)), vec![4, 5]),
        (MetaMessage::Refused("r".into()), vec![5, 1, b'r']),
        (MetaMessage::Removed(ClusterId(5)), vec![6, 5]),
        (MetaMessage::Applied(9), vec![7, 9]),
        (
            MetaMessage::Reports { batch: 3, reports: reports.map(|report| (StreamId(20), report)).into() },
            [&[8, 3, 4, 20, 0], REPORTED, &[20, 1, 9, 20, 2, 20, 3], &error_bytes].concat(),
        ),
        (MetaMessage::Reported { batch: 3 }, vec![9, 3]),
        (
            MetaMessage::Offer { request, offer: offer.into() },
            [&[10, 3, 1, b'A'][..], &counted(&json::encode(&config())), &[4, 1, 1, b'n', 9]].concat(),
        ),
        (MetaMessage::Adopted { request, error: Some(error) }, [&[11, 3, 1][..], &error_bytes].concat()),
        (
            MetaMessage::Piece { transfer: 3, number: 4, entry: Bytes::from_static(&[1]), snapshot: Some(snapshot()) },
            [&[13, 3, 4, 1, 1, 1], SNAPSHOT].concat(),
        ),
        (MetaMessage::Received { transfer: 3, number: 4 }, vec![14, 3, 4]),
    ];
    for (control, bytes) in controls {
        assert_eq!(encode(&control), bytes, "{control:?}");
        assert!(MetaMessage::decode(&bytes).is_ok_and(|decoded| encode(&decoded) == bytes), "{control:?}");
    }
}

/// The changes that level 2 adds, with their bytes. The first three add to metadata.
fn changes_of_level_two() -> Vec<(Change, Vec<u8>)> {
    let consumer = |definition| Change::Consumer { stream: StreamId(20), name: "c".into(), definition };
    let leafnode = |is_leafnode| Change::Leafnode { server: ServerId(11), is_leafnode };
    vec![
        (consumer(Some(Bytes::from_static(b"{}"))), vec![9, 20, 1, b'c', 1, 2, b'{', b'}']),
        (leafnode(true), vec![10, 11, 1]),
        (head(2), vec![1, 5, 6, 1, 7, 2]),
        (consumer(None), vec![9, 20, 1, b'c', 0]),
        (leafnode(false), vec![10, 11, 0]),
    ]
}

#[test]
fn the_bytes_of_every_change_of_level_two_stay() {
    for (change, bytes) in changes_of_level_two() {
        let entry = [&[2], &*bytes].concat();
        assert_eq!(EntryWriter::of([&change]).bytes(), entry, "{change:?}");
        assert_eq!(decode_entry(&entry, Level::SECOND), Ok(vec![change]));
    }
}

#[test]
fn the_bytes_of_a_snapshot_of_level_two_stay() {
    let (first, second) = (changes(), changes_of_level_two());
    let [stream, server, counters] = [0, 3, 5].map(|at| &first[at]);
    let [consumer, leafnode, head] = [0, 1, 2].map(|at| &second[at]);
    assert_snapshot_pinned(Level::SECOND, [stream, consumer, server, leafnode, head, counters]);
}

#[test]
fn the_bytes_of_every_control_message_of_level_two_stay() {
    let definitions = vec![("c".into(), Some(Bytes::from_static(b"{}"))), ("d".into(), None)];
    let offer = |is_chosen| {
        let (created, servers) = (Timestamp::from_nanos(2), Vec::new());
        Offer { account: "A".into(), config: config(), created, servers, last_sequence: 9, is_chosen }
    };
    let offer_bytes = |end: &[u8]| counted(&[&[1, b'A'][..], &counted(&json::encode(&config())), end].concat());
    let controls = [
        (
            MetaMessage::Reports { batch: 3, reports: vec![(StreamId(20), StreamReport::Consumers(definitions))] },
            vec![8, 3, 1, 20, 4, 2, 1, b'c', 1, 2, b'{', b'}', 1, b'd', 0],
        ),
        (
            MetaMessage::Brings(Offers([false, true, false].map(offer).into()).into()),
            [vec![15, 3], offer_bytes(&[4, 0, 9]), offer_bytes(&[4, 0, 9, 1]), offer_bytes(&[4, 0, 9])].concat(),
        ),
        (MetaMessage::Collides("r".into()), vec![16, 1, b'r']),
    ];
    for (control, bytes) in controls {
        assert_eq!(encode(&control), bytes, "{control:?}");
        assert_eq!(MetaMessage::decode(&bytes), Ok(control));
    }
}

#[test]
fn kept_consumers_are_transferred_in_pieces_and_end_with_their_stream() {
    let (mut metadata, mut copy) = (ClusterMetadata::default(), ClusterMetadata::default());
    for (stream, account) in [(StreamId(1), "A"), (StreamId(2), "B")] {
        metadata.apply(Change::PutStream(StreamRecord { id: stream, account: account.into(), ..record() }.into()));
        for name in ["a", "b", "c"] {
            metadata.apply(Change::Consumer { stream, name: name.into(), definition: Some(Bytes::from(name)) });
        }
    }
    let mut position = crate::metadata::Position::Start;
    while let Some((next, change)) = metadata.changes_after(position).next() {
        copy.apply(change);
        position = next;
    }
    assert_eq!(copy, metadata);
    copy.apply(Change::Forget(StreamId(1)));
    assert_eq!([1, 2].map(|id| copy.consumers(StreamId(id)).count()), [0, 3]);
}

#[test]
fn an_entry_has_the_highest_level_of_its_changes() {
    let mut entry = EntryWriter::of([Change::Forget(StreamId(1))]);
    assert_eq!(entry.bytes()[0], 1);
    entry.append(&EntryWriter::of([head(2), head(1)]));
    entry.push(&Change::Forget(StreamId(2)));
    assert_eq!(entry.bytes()[0], 2);
    assert_eq!(decode_entry(entry.bytes(), Level(2)).map(|changes| changes.len()), Ok(4));
    assert!(decode_entry(entry.bytes(), Level(1)).is_err_and(|error| error.is_newer()));
}

#[test]
fn a_configuration_of_a_newer_version_keeps_its_bytes_and_is_not_offered() {
    for field in [r#""pace":5"#, r#""retention":"later""#, r#""metadata":{"_nats.req.level":"99"}"#] {
        let json = format!(r#"{{"name":"S",{field},"num_replicas":3}}"#);
        let entry = [&[1], &*record_bytes(json.as_bytes())].concat();
        let mut metadata = ClusterMetadata::default();
        decode_entry(&entry, Level::FIRST).expect("it is known").into_iter().for_each(|change| metadata.apply(change));
        metadata.apply(Change::MembershipChange(MembershipChange::of(record())));
        let found = metadata.find("A", "S").expect("it is listed");
        assert!(found.check_supported().is_err() && found.config.num_replicas == 3, "{field}");
        assert_eq!(EntryWriter::of([Change::PutStream(found.clone())]).bytes(), entry);

        assert!(MetaMessage::decode(&[&[10, 3, 1, b'A'][..], &counted(json.as_bytes()), &[4, 0, 9]].concat()).is_err());
    }
    let (account, name, meta) = ("A".to_owned(), "S".to_owned(), Ok((config(), record().created)));
    let unsupported = Some("newer".to_owned());
    let files = StoredStream {
        account,
        name,
        meta,
        unsupported,
        has_snapshot: false,
        is_empty: false,
        adoption: None,
        orphaned: None,
    };
    let mut metadata = ClusterMetadata::default();
    assert_eq!(files.decide(&metadata, ServerId(11), true), FileAction::Offline("newer".to_owned()));
    metadata.apply(Change::PutStream(record().into()));
    assert_eq!(files.decide(&metadata, ServerId(11), true), FileAction::Offline("newer".to_owned()));
}
