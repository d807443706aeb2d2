//! The bytes of level 1, which released builds read and write. They never change.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Rng, Timestamp};
use disk::{Disk, SimDisk};
use level::Level;

use crate::codec::{decode_all, with_checksum};
use crate::*;

const POINT: LogPoint = LogPoint { term: 5, index: 6 };
const MEMBERSHIP: &[u8] = &[2, 3, 4, 1, 11, 0, 2, 12, 1, 3, 13, 2, 4, 14, 3];

fn membership() -> Membership {
    let roles = [Role::Voter, Role::Learner, Role::Incoming, Role::Outgoing];
    let members = (1..).zip(roles).map(|(at, role)| Member { peer: PeerId(at), server: ServerId(10 + at), role });
    Membership { index: 2, version: 3, members: members.collect() }
}

fn assert_pinned(item: Item, bytes: &[u8]) {
    let head = [(bytes.len() as u32).to_le_bytes(), crc32c::crc32c(bytes).to_le_bytes()];
    let (pinned, mut frame) = ([head.as_flattened(), bytes].concat(), Vec::new());
    encode_frame(std::slice::from_ref(&item), &mut frame);
    assert_eq!((frame, FRAME_KIND), (pinned.clone(), 1), "{item:?}");
    assert_eq!(decode_frame(&mut pinned.as_slice().into()), Ok(Some(vec![item])));
}

#[test]
fn the_bytes_of_every_raft_message_stay() {
    let payloads = [Payload::Data("hi".into()), Payload::Membership(membership())];
    let entries = (7..).zip(payloads).map(|(index, payload)| Entry { point: LogPoint { term: 5, index }, payload });
    let commit = LogPoint { term: 3, index: 4 };
    let bodies = [
        (
            Body::Append { previous: POINT, commit: 4, entries: entries.collect() },
            [&[1, 5, 6, 4, 2, 5, 0, 2, b'h', b'i', 5, 1], MEMBERSHIP].concat(),
        ),
        (Body::Appended { index: 300, commit: 4 }, vec![2, 0xac, 2, 4]),
        (Body::Rejected { index: 7, hint: POINT, commit: 4, needs_snapshot: true }, vec![3, 7, 5, 6, 4, 1]),
        (Body::Heartbeat { commit: 4, read: 9 }, vec![4, 4, 9]),
        (Body::HeartbeatResponse { commit: 4, read: 9 }, vec![5, 4, 9]),
        (Body::VoteRequest { is_pre_vote: true, is_transfer: false, last: POINT, commit }, vec![6, 1, 0, 5, 6, 3, 4]),
        (Body::Vote { is_pre_vote: false, is_granted: true, commit }, vec![7, 0, 1, 3, 4]),
        (
            Body::Install(RaftSnapshot { group: GroupId(21), point: POINT, membership: membership() }),
            [&[8, 21, 5, 6], MEMBERSHIP].concat(),
        ),
        (Body::TimeoutNow, vec![9]),
    ];
    for (body, bytes) in bodies {
        let message = RaftMessage { group: GroupId(21), from: PeerId(22), to: PeerId(23), term: 24, body };
        assert_pinned(
            Item::Message(StreamId(20), Message::Raft(message)),
            &[&[3, 20, 21, 22, 23, 24], &*bytes].concat(),
        );
    }
}

#[test]
fn the_bytes_of_every_other_item_stay() {
    let (stream, group, peer, incarnation) = (StreamId(20), GroupId(21), PeerId(22), Incarnation(23));
    let heartbeat =
        ServerHeartbeat { incarnation, synced_position: 4, remembered: Some((Incarnation(5), 6)), stats: "f".into() };
    assert_pinned(Item::ServerHeartbeat(heartbeat), &[1, 23, 4, 1, 5, 6, 1, b'f']);
    let groups = vec![Leadership { stream, group, term: 5, leads: false }];
    assert_pinned(Item::Leaders(Leaders { is_complete: true, groups }), &[2, 1, 1, 20, 21, 5, 0]);
    assert_pinned(Item::Message(stream, Message::Join { group, peer }), &[4, 20, 21, 22]);
    assert_pinned(Item::Message(stream, Message::Absent { group, peer }), &[5, 20, 21, 22]);
    assert_pinned(Item::Message(stream, Message::Query { group, round: 9, closes: true }), &[6, 20, 21, 9, 1]);
    let log = Some(LogSummary { group, end: POINT, is_trusted: false, memberships: vec![membership()] });
    let report = Report { round: 9, incarnation, is_closed: true, leads: false, peer: Some(peer), log };
    assert_pinned(
        Item::Report(stream, report),
        &[&[7, 20, 9, 23, 1, 0, 1, 22, 1, 21, 5, 6, 0, 1], MEMBERSHIP].concat(),
    );
    let hello =
        Hello { server: ServerId(9), incarnation, level: Level(2), cluster_id: Some(7), tags: vec!["t".to_owned()] };
    assert_pinned(Item::Hello(Box::new(hello)), &[8, 8, 9, 23, 2, 1, 7, 1, 1, b't']);
    assert_pinned(Item::Control(Some(stream), "n".into()), &[9, 1, 20, 1, b'n']);
    assert_pinned(Item::Control(None, "n".into()), &[9, 0, 1, b'n']);
}

#[test]
fn the_bytes_of_the_figures_in_a_heartbeat_stay() {
    let stats = ServerStats {
        time: Timestamp::from_nanos(3),
        free_bytes: 4,
        sync_latency: Duration::from_micros(5),
        eligibility: LeaderEligibility { avoids_leadership: true, ..LeaderEligibility::default() },
        is_draining: true,
        has_failed: false,
        usage: Some("u".into()),
        usage_changes: None,
    };
    let bytes = Bytes::from_static(&[3, 4, 5, 1, 0, 1, 0, 1, 1, b'u']);
    assert_eq!((stats.encode(), ServerStats::decode(&bytes)), (bytes.clone(), Ok(stats.clone())));
    let stats = ServerStats { usage: None, usage_changes: Some("c".into()), ..stats };
    let bytes = Bytes::from_static(&[3, 4, 5, 1, 0, 1, 0, 0, 1, b'c']);
    assert_eq!((stats.encode(), ServerStats::decode(&bytes)), (bytes.clone(), Ok(stats.clone())));
    let stats = ServerStats { eligibility: LeaderEligibility { awaits_rewrites: true, ..stats.eligibility }, ..stats };
    let bytes = Bytes::from_static(b"\x03\x84\x80\x80\x80\x80\x80\x80\x80\x80\x01\x05\x01\0\x01\0\0\x01c");
    assert_eq!((stats.encode(), ServerStats::decode(&bytes)), (bytes.clone(), Ok(stats)));
}

/// On a short disk, release 0.7.0 adds the length of its log to the free space, so the number can be odd.
#[test]
fn the_free_space_of_an_earlier_release_lets_no_publisher_wait() {
    for free_bytes in [&b"\x05"[..], b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"] {
        let bytes = Bytes::from([&[3][..], free_bytes, &[5, 0, 0, 0, 0, 0][..]].concat());
        assert_eq!(ServerStats::decode(&bytes).map(|stats| stats.eligibility), Ok(LeaderEligibility::default()));
    }
}

#[test]
fn an_item_of_an_unknown_kind_ends_the_frame_and_names_the_remedy() {
    let content = Bytes::from([&crc32c::crc32c(&[99]).to_le_bytes()[..], &[99]].concat());
    assert!(decode_content(&content).is_err_and(|error| error.to_string().ends_with("upgrade this server")));
}

#[test]
fn the_bytes_of_a_log_state_stay() {
    let identity =
        LogIdentity { stream: StreamId(20), group: GroupId(21), peer: PeerId(22), incarnation: Incarnation(23) };
    let state = LogState { identity, term: 9, vote: Some(PeerId(24)), commit: 7, start: POINT, last: 8 };
    let bytes = [20, 21, 22, 23, 9, 24, 7, 5, 6, 8];
    assert_eq!((state.encode(), decode_all(&bytes, LogState::read)), (bytes.to_vec(), Ok(state)));
}

/// Starts a server whose file `doubt` has these bytes.
fn start_with(file: &[u8]) -> (Result<LogTrust>, Arc<SimDisk>) {
    let disk = Arc::new(SimDisk::new(0));
    disk.create_dir_all(Path::new("/raft")).expect("a disk");
    disk.replace(Path::new("/raft/doubt"), file).expect("a disk");
    let start = Start { time: Timestamp::from_nanos(50), syncs_entries: false, machine_boot: 9 };
    (LogTrust::start(disk.clone(), Path::new("/raft"), &MemoryLog::simulated(), start, &mut Rng::seeded(0)), disk)
}

#[test]
fn the_bytes_of_the_doubt_file_stay() {
    let (log_trust, disk) = start_with(&with_checksum(vec![1, 7, 40, 30, 20, 10, 1, 9, 0, 1, 3, 4]));
    let mut log_trust = log_trust.expect("it is known");
    assert_eq!((log_trust.server(), log_trust.cause(), log_trust.closed(StreamId(3))), (ServerId(7), None, GroupId(4)));
    let log = |stream, incarnation| LogIdentity {
        stream,
        group: GroupId(1),
        peer: PeerId(1),
        incarnation: Incarnation(incarnation),
    };
    assert!(log_trust.distrusts(&log(StreamId(3), 25)) && !log_trust.distrusts(&log(StreamId::META, 25)));
    assert!(log_trust.has_created(&log(StreamId(3), 10)) && !log_trust.has_created(&log(StreamId(3), 9)));
    log_trust.record(&[TrustRecord::Untrusted(PeerId(8), DataLossCause::StateDiffers)]).expect("a disk");
    let written = with_checksum(vec![1, 7, 50, 30, 20, 10, 1, 9, 1, 8, 1, 3, 4]);
    assert_eq!(disk.contents(Path::new("/raft/doubt")), Some(written));
}

#[test]
fn a_newer_doubt_file_stays_and_a_damaged_one_is_replaced() {
    let known = [1, 7, 40, 30, 20, 10, 0, 0, 0];
    for newer in [[&[2], &known[1..]].concat(), [&known[..], &[5]].concat()].map(with_checksum) {
        let (log_trust, disk) = start_with(&newer);
        assert!(matches!(log_trust, Err(Error::Newer { .. })));
        assert!(matches!(LogTrust::check_format(&*disk, Path::new("/raft")), Err(Error::Newer { .. })));
        assert_eq!(disk.contents(Path::new("/raft/doubt")), Some(newer));
    }
    let mut flipped = with_checksum(known.to_vec());
    flipped[0] = 2;
    for damaged in [flipped, vec![0; 4], vec![0; 13]] {
        assert_eq!(start_with(&damaged).0.expect("it starts").cause(), Some(DataLossCause::NewServer));
    }
}

/// Returns copies of valid bytes with one to three changes each.
fn mutations(valid: &[u8], count: usize) -> Vec<Vec<u8>> {
    let mut rng = Rng::seeded(1);
    let mutate = |_| {
        let mut bytes = valid.to_vec();
        for _ in 0..=rng.below(3) {
            let (at, byte) = (rng.below(bytes.len() as u64) as usize, rng.next_u64() as u8);
            match rng.below(5) {
                0 => bytes.truncate(at + 1),
                1 => bytes.insert(at, byte),
                2 => _ = bytes.splice(at..at, [0xff; 8]),
                _ => bytes[at] = byte,
            }
        }
        bytes
    };
    (0..count).map(mutate).collect()
}

#[test]
fn a_mutated_log_state_is_rejected_or_survives_a_round_trip() {
    let mut accepted = 0;
    for bytes in mutations(&[20, 21, 22, 23, 9, 24, 7, 5, 6, 8], 10_000) {
        let Ok(state) = decode_all(&bytes, LogState::read) else { continue };
        // Readers count the entries, and compute the index after the last one, without checks.
        assert!(state.start.index <= state.last && state.last < u64::MAX, "{bytes:?}");
        assert_eq!(decode_all(&state.encode(), LogState::read), Ok(state), "{bytes:?}");
        accepted += 1;
    }
    assert!((100..10_000).contains(&accepted), "{accepted} mutations were accepted");
}

#[test]
fn a_mutated_doubt_file_stays_or_is_rewritten_for_the_same_server() {
    let mut accepted = 0;
    for file in mutations(&[1, 7, 40, 30, 20, 10, 1, 9, 1, 8, 1, 3, 4], 1000).into_iter().map(with_checksum) {
        let (started, disk) = start_with(&file);
        let written = disk.contents(Path::new("/raft/doubt")).expect("the file exists");
        let Ok(first) = started else {
            assert_eq!(written, file);
            continue;
        };
        let second = start_with(&written).0.expect("it was just written");
        assert!(second.server() == first.server() && second.closed_streams().eq(first.closed_streams()), "{file:?}");
        accepted += 1;
    }
    assert!((10..1000).contains(&accepted), "{accepted} mutations were accepted");
}
