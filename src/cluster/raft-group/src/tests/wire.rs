//! The wire format: round trips, every split, damage, and mutations that have a valid checksum.

use bytes::{Bytes, BytesMut};
use clock::Rng;

use crate::{
    Body, Entry, FRAME_BYTES_MAX, GroupId, Hello, Incarnation, Item, Leaders, Leadership, LogPoint, LogSummary, Member,
    Membership, Message, Payload, PeerId, RaftMessage, RaftSnapshot, Report, Role, ServerHeartbeat, ServerId, StreamId,
    WireError, decode_frame, encode_frame,
};

/// Makes values whose terms and indexes are mostly near the given ones.
pub(super) struct Dice {
    pub(super) rng: Rng,
    pub(super) near: LogPoint,
    pub(super) members: Vec<Member>,
}

impl Dice {
    fn new(seed: u64) -> Self {
        let member = |peer| Member { peer: PeerId(peer), server: ServerId(!peer), role: Role::Voter };
        Self {
            rng: Rng::seeded(seed),
            near: LogPoint { term: 127, index: 1 << 35 },
            members: [1, u64::MAX, 300].map(member).into(),
        }
    }

    fn flag(&mut self) -> bool {
        self.rng.below(2) == 1
    }

    fn around(&mut self, number: u64) -> u64 {
        match self.rng.below(12) {
            0 => 0,
            1 => self.rng.next_u64() >> 3 >> self.rng.below(61),
            2..=6 => number,
            _ => (number + self.rng.below(5)).saturating_sub(2),
        }
    }

    fn point(&mut self) -> LogPoint {
        LogPoint { term: self.around(self.near.term), index: self.around(self.near.index) }
    }

    fn membership(&mut self) -> Membership {
        let mut members = self.members.clone();
        members.truncate(1 + self.rng.below(5) as usize);
        for member in &mut members {
            member.role = [Role::Voter, Role::Learner, Role::Incoming, Role::Outgoing][self.rng.below(4) as usize];
        }
        let voter = self.rng.below(members.len() as u64) as usize;
        members[voter].role = Role::Voter;
        Membership { index: self.point().index, version: self.rng.below(3), members }
    }

    pub(super) fn message(&mut self, group: GroupId, from: PeerId, to: PeerId) -> Message {
        let (point, other, term) = (self.point(), self.point(), self.point().term);
        let body = match self.rng.below(14) {
            0..=2 => {
                let entry = |offset| {
                    let payload = match self.rng.below(4) {
                        0 => Payload::Membership(self.membership()),
                        length => Payload::Data(vec![7; (length as usize - 1) * 70].into()),
                    };
                    Entry { point: LogPoint { term, index: point.index + offset }, payload }
                };
                Body::Append { previous: point, commit: other.index, entries: (1..other.term % 4).map(entry).collect() }
            }
            3 => Body::Appended { index: point.index, commit: other.index },
            4 => Body::Rejected { index: other.index, hint: point, commit: other.term, needs_snapshot: self.flag() },
            5 => Body::Heartbeat { commit: point.index, read: other.term },
            6 => Body::HeartbeatResponse { commit: point.index, read: other.term },
            7 => Body::VoteRequest { is_pre_vote: self.flag(), is_transfer: self.flag(), last: point, commit: other },
            8 | 9 => Body::Vote { is_pre_vote: self.flag(), is_granted: self.flag(), commit: point },
            10 => {
                let point = LogPoint { term: point.term.max(1), index: point.index.max(1) };
                Body::Install(RaftSnapshot { group, point, membership: self.membership() })
            }
            11 => Body::TimeoutNow,
            12 => return Message::Join { group, peer: from },
            _ => return Message::Absent { group, peer: from },
        };
        Message::Raft(RaftMessage { group, from, to, term, body })
    }

    fn item(&mut self) -> Item {
        let (number, stream, group) =
            (self.rng.next_u64(), StreamId(self.rng.below(1000)), GroupId(self.rng.below(1000)));
        match self.rng.below(12) {
            10 => Item::Control(self.flag().then_some(stream), Bytes::from_static(b"note")),
            11 => {
                let (cluster_id, tags) = (self.flag().then_some(!number), vec!["az:1".to_owned(); number as usize % 3]);
                Item::Hello(Box::new(Hello {
                    server: ServerId(number),
                    incarnation: Incarnation(4),
                    level: level::Level::FIRST,
                    cluster_id,
                    tags,
                }))
            }
            0 => {
                let remembered = self.flag().then_some((Incarnation(!number), 5));
                Item::ServerHeartbeat(ServerHeartbeat {
                    incarnation: Incarnation(number),
                    synced_position: 9,
                    remembered,
                    stats: Bytes::from_static(b"abc"),
                })
            }
            1 => {
                let groups =
                    (0..number % 3).map(|at| Leadership { stream: StreamId(at), group, term: at, leads: at == 1 });
                Item::Leaders(Leaders { is_complete: self.flag(), groups: groups.collect() })
            }
            2 => Item::Message(stream, Message::Query { group, round: number, closes: self.flag() }),
            3 => {
                let log = LogSummary {
                    group,
                    end: self.point(),
                    is_trusted: self.flag(),
                    memberships: vec![self.membership()],
                };
                let (peer, log) = (self.flag().then_some(PeerId(3)), self.flag().then_some(log));
                Item::Report(
                    stream,
                    Report {
                        round: number,
                        incarnation: Incarnation(4),
                        is_closed: self.flag(),
                        leads: self.flag(),
                        peer,
                        log,
                    },
                )
            }
            _ => Item::Message(stream, self.message(group, PeerId(1), PeerId(number | 1))),
        }
    }
}

fn encoded(items: &[Item]) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_frame(items, &mut bytes);
    bytes
}

fn decoded(bytes: &[u8]) -> Result<Option<Vec<Item>>, WireError> {
    decode_frame(&mut BytesMut::from(bytes))
}

#[test]
fn the_bytes_of_an_append_stay_as_they_are() {
    let entries =
        vec![Entry { point: LogPoint { term: 5, index: 301 }, payload: Payload::Data(Bytes::from_static(b"hi")) }];
    let body = Body::Append { previous: LogPoint { term: 4, index: 300 }, commit: 6, entries };
    let message = RaftMessage { group: GroupId(8), from: PeerId(1), to: PeerId(2), term: 5, body };
    let content = [3, 7, 8, 1, 2, 5, 1, 4, 0xac, 2, 6, 1, 5, 0, 2, b'h', b'i'];
    let expected = [&17_u32.to_le_bytes()[..], &crc32c::crc32c(&content).to_le_bytes(), &content].concat();
    assert_eq!(encoded(&[Item::Message(StreamId(7), Message::Raft(message))]), expected);
}

#[test]
fn frames_survive_every_split() {
    for seed in 0..60 {
        let mut dice = Dice::new(seed);
        let frames = [vec![dice.item(), dice.item(), dice.item()], vec![dice.item()]];
        let bytes = [encoded(&frames[0]), encoded(&frames[1])].concat();
        for split in 0..=bytes.len() {
            let (mut input, mut found) = (BytesMut::new(), Vec::new());
            for part in [&bytes[..split], &bytes[split..]] {
                input.extend_from_slice(part);
                found.extend(std::iter::from_fn(|| decode_frame(&mut input).unwrap()));
            }
            assert_eq!((&found[..], input.len()), (&frames[..], 0), "seed {seed}, split {split}");
        }
    }
}

#[test]
fn no_changed_bit_passes() {
    let mut dice = Dice::new(1);
    let bytes = encoded(&[dice.item(), dice.item(), dice.item()]);
    for bit in 0..bytes.len() * 8 {
        let mut damaged = bytes.clone();
        damaged[bit / 8] ^= 1 << (bit % 8);
        assert!(!matches!(decoded(&damaged), Ok(Some(_))), "bit {bit}");
    }
}

#[test]
fn a_frame_that_is_too_large_is_rejected_by_its_head() {
    assert_eq!(decoded(&(FRAME_BYTES_MAX as u64 + 1).to_le_bytes()), Err(WireError::TooLarge));
}

#[test]
fn mutated_items_are_rejected_or_survive_a_round_trip() {
    let (mut dice, mut accepted) = (Dice::new(2), 0);
    let rounds = test_size::size(30_000, 1_000_000, 10_000_000);
    for _ in 0..rounds {
        let mut content = encoded(&[dice.item(), dice.item()]).split_off(8);
        for _ in 0..=dice.rng.below(3) {
            let (at, byte) = (dice.rng.below(content.len() as u64) as usize, dice.rng.next_u64() as u8);
            match dice.rng.below(5) {
                0 => content.truncate(at + 1),
                1 => content.insert(at, byte),
                2 => _ = content.splice(at..at, [0xff; 9]),
                3 => content[at] = byte % 10,
                _ => content[at] = byte,
            }
        }
        let head = [(content.len() as u32).to_le_bytes(), crc32c::crc32c(&content).to_le_bytes()].concat();
        if let Ok(items) = decoded(&[head, content].concat()) {
            let items = items.expect("the frame is complete");
            assert_eq!(decoded(&encoded(&items)), Ok(Some(items)));
            accepted += 1;
        }
    }
    assert!((rounds / 50..rounds).contains(&accepted), "{accepted} mutations were accepted");
}
