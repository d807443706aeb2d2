//! The bytes between servers. No other parser sees them.
//!
//! | Offset | Width | Field |
//! |---|---|---|
//! | 0 | 4 | length of the items, little-endian |
//! | 4 | 4 | crc32c of the items, little-endian |
//! | 8 | | items |
//!
//! Checksum and items are the *content*. Between servers, an `NRF` line takes the place of the length.
//!
//! An item is its kind and its fields, all as varints, in the order of `message.rs`. Bytes and lists begin with their
//! length, optional fields with a flag. An entry is `term, kind, content`; its index follows from its place.

use bytes::{Buf, Bytes, BytesMut};

use crate::codec::{Decoded, Reader, put, put_bytes};
use crate::error::WireError;
use crate::greeting::Hello;
use crate::ids::{GroupId, Incarnation, LogPoint, PeerId, StreamId};
use crate::log::{Entry, Payload, RaftSnapshot};
use crate::membership::Membership;
use crate::message::{Body, Item, Leaders, Leadership, LogSummary, Message, RaftMessage, Report, ServerHeartbeat};

/// Bytes of data in one entry: the largest message of NATS, and room for its subject and headers.
pub const ENTRY_BYTES_MAX: usize = 65 << 20;

/// Bytes of items in one frame. Any single item fits.
pub const FRAME_BYTES_MAX: usize = 72 << 20;

/// Elements of one list, and items of one frame, so that a small frame cannot become large in memory.
const COUNT_MAX: usize = 1 << 20;

/// The kind of the `NRF` frames that have this content.
pub const FRAME_KIND: u8 = 1;

const LENGTH_BYTES: usize = 4;
const CHECKSUM_BYTES: usize = 4;

/// The content of a frame while items are added to it.
#[derive(Debug, Default)]
pub struct FrameContent {
    bytes: Vec<u8>,
    count: usize,
}

impl FrameContent {
    /// Adds an item. The caller finishes the frame when it [is full](Self::is_full).
    pub fn push(&mut self, item: &Item) {
        if self.count == 0 {
            self.bytes.clear();
            self.bytes.resize(CHECKSUM_BYTES, 0);
        }
        put_item(&mut self.bytes, item);
        self.count += 1;
    }

    /// Whether the frame is worth a write of its own. Until then, any item fits.
    pub fn is_full(&self) -> bool {
        self.count > 0 && self.bytes.len() >= 64 << 10
    }

    /// Passes checksum and items to `send`, unless there are no items, and begins the next frame.
    pub fn finish(&mut self, send: impl FnOnce(&[u8])) {
        if std::mem::take(&mut self.count) == 0 {
            return;
        }
        let (checksum, items) = self.bytes.split_at_mut(CHECKSUM_BYTES);
        checksum.copy_from_slice(&crc32c::crc32c(items).to_le_bytes());
        send(&self.bytes);
        self.bytes.clear();
        self.bytes.shrink_to(256 << 10);
    }
}

/// Returns the items of a frame's content. Entries and control messages share its memory.
///
/// # Errors
/// The bytes are not such a content; the caller closes the connection.
pub fn decode_content(content: &Bytes) -> Result<Vec<Item>, WireError> {
    let (checksum, items) = content.split_first_chunk().ok_or(WireError::Truncated)?;
    if crc32c::crc32c(items) != u32::from_le_bytes(*checksum) {
        return Err(WireError::Checksum);
    }
    let mut reader = Reader::new(content);
    reader.skip(CHECKSUM_BYTES);
    let mut items = Vec::new();
    while !reader.is_empty() {
        if items.len() == COUNT_MAX {
            return Err(WireError::Invalid("count"));
        }
        items.push(read_item(&mut reader)?);
    }
    Ok(items)
}

/// Appends the items as frames with their lengths, for a connection that carries nothing else.
pub fn encode_frame(items: &[Item], out: &mut Vec<u8>) {
    let mut content = FrameContent::default();
    for (number, item) in (1..).zip(items) {
        content.push(item);
        if content.is_full() || number == items.len() {
            content.finish(|bytes| {
                out.extend_from_slice(&((bytes.len() - CHECKSUM_BYTES) as u32).to_le_bytes());
                out.extend_from_slice(bytes);
            });
        }
    }
}

/// Takes the first frame of [`encode_frame`] out of `input`, or returns `None` if it is not complete.
pub fn decode_frame(input: &mut BytesMut) -> Result<Option<Vec<Item>>, WireError> {
    let Some(mut head) = input.get(..LENGTH_BYTES + CHECKSUM_BYTES) else { return Ok(None) };
    let length = head.get_u32_le() as usize;
    if length > FRAME_BYTES_MAX {
        return Err(WireError::TooLarge);
    }
    if input.len() < LENGTH_BYTES + CHECKSUM_BYTES + length {
        return Ok(None);
    }
    input.advance(LENGTH_BYTES);
    decode_content(&input.split_to(CHECKSUM_BYTES + length).freeze()).map(Some)
}

fn put_item(out: &mut Vec<u8>, item: &Item) {
    match item {
        Item::ServerHeartbeat(ServerHeartbeat { incarnation, synced_position, remembered, stats }) => {
            put(out, &[1, incarnation.0, *synced_position, remembered.is_some().into()]);
            if let Some((incarnation, position)) = remembered {
                put(out, &[incarnation.0, *position]);
            }
            put_bytes(out, stats);
        }
        Item::Leaders(Leaders { is_complete, groups }) => {
            put(out, &[2, (*is_complete).into(), groups.len() as u64]);
            for entry in groups {
                put(out, &[entry.stream.0, entry.group.0, entry.term, entry.leads.into()]);
            }
        }
        Item::Hello(hello) => {
            put(out, &[8]);
            hello.encode(out);
        }
        Item::Control(stream, control) => {
            put(out, &[9, stream.is_some().into()]);
            put(out, stream.map(|stream| stream.0).as_slice());
            put_bytes(out, control);
        }
        Item::Message(stream, Message::Raft(message)) => {
            put(out, &[3, stream.0, message.group.0, message.from.0, message.to.0, message.term]);
            put_body(out, &message.body);
        }
        Item::Message(stream, Message::Join { group, peer }) => put(out, &[4, stream.0, group.0, peer.0]),
        Item::Message(stream, Message::Absent { group, peer }) => put(out, &[5, stream.0, group.0, peer.0]),
        Item::Message(stream, Message::Query { group, round, closes }) => {
            put(out, &[6, stream.0, group.0, *round, (*closes).into()]);
        }
        Item::Report(stream, Report { round, incarnation, is_closed, leads, peer, log }) => {
            put(
                out,
                &[7, stream.0, *round, incarnation.0, (*is_closed).into(), (*leads).into(), peer.is_some().into()],
            );
            put(out, peer.map(|peer| peer.0).as_slice());
            put(out, &[log.is_some().into()]);
            if let Some(LogSummary { group, end, is_trusted, memberships }) = log {
                put(out, &[group.0, end.term, end.index, (*is_trusted).into(), memberships.len() as u64]);
                for membership in memberships.iter() {
                    membership.encode(out);
                }
            }
        }
    }
}

fn put_body(out: &mut Vec<u8>, body: &Body) {
    match body {
        Body::Append { previous, commit, entries } => {
            put(out, &[1, previous.term, previous.index, *commit, entries.len() as u64]);
            for entry in entries {
                match &entry.payload {
                    Payload::Data(data) => {
                        put(out, &[entry.point.term, 0]);
                        put_bytes(out, data);
                    }
                    Payload::Membership(membership) => {
                        put(out, &[entry.point.term, 1]);
                        membership.encode(out);
                    }
                }
            }
        }
        Body::Appended { index, commit } => put(out, &[2, *index, *commit]),
        Body::Rejected { index, hint, commit, needs_snapshot } => {
            put(out, &[3, *index, hint.term, hint.index, *commit, (*needs_snapshot).into()]);
        }
        Body::Heartbeat { commit, read } => put(out, &[4, *commit, *read]),
        Body::HeartbeatResponse { commit, read } => put(out, &[5, *commit, *read]),
        Body::VoteRequest { is_pre_vote, is_transfer, last, commit } => {
            put(
                out,
                &[6, (*is_pre_vote).into(), (*is_transfer).into(), last.term, last.index, commit.term, commit.index],
            );
        }
        Body::Vote { is_pre_vote, is_granted, commit } => {
            put(out, &[7, (*is_pre_vote).into(), (*is_granted).into(), commit.term, commit.index]);
        }
        Body::Install(snapshot) => {
            put(out, &[8]);
            snapshot.encode(out);
        }
        Body::TimeoutNow => put(out, &[9]),
    }
}

fn read_item(reader: &mut Reader<'_>) -> Decoded<Item> {
    Ok(match reader.number()? {
        1 => Item::ServerHeartbeat(ServerHeartbeat {
            incarnation: Incarnation(reader.number()?),
            synced_position: reader.number()?,
            remembered: reader.optional(|reader| Ok((Incarnation(reader.number()?), reader.number()?)))?,
            stats: reader.bytes()?,
        }),
        2 => Item::Leaders(read_leaders(reader)?),
        kind @ 3..=6 => {
            let stream = StreamId(reader.number()?);
            let group = GroupId(reader.number()?);
            let message = match kind {
                3 => {
                    let from = read_peer(reader)?;
                    let to = read_peer(reader)?;
                    let term = reader.counter()?;
                    Message::Raft(RaftMessage { group, from, to, term, body: read_body(reader)? })
                }
                4 => Message::Join { group, peer: read_peer(reader)? },
                5 => Message::Absent { group, peer: read_peer(reader)? },
                _ => Message::Query { group, round: reader.number()?, closes: reader.flag()? },
            };
            Item::Message(stream, message)
        }
        7 => Item::Report(StreamId(reader.number()?), read_report(reader)?),
        8 => Item::Hello(Box::new(Hello::read(reader)?)),
        9 => Item::Control(reader.optional(|reader| reader.number().map(StreamId))?, reader.bytes()?),
        _ => return Err(WireError::UnknownKind("item")),
    })
}

fn read_peer(reader: &mut Reader<'_>) -> Decoded<PeerId> {
    Some(PeerId(reader.number()?)).filter(|peer| peer.0 != 0).ok_or(WireError::Invalid("peer"))
}

fn read_leaders(reader: &mut Reader<'_>) -> Decoded<Leaders> {
    let is_complete = reader.flag()?;
    let groups = reader.list(COUNT_MAX, |reader| {
        let stream = StreamId(reader.number()?);
        let group = GroupId(reader.number()?);
        Ok(Leadership { stream, group, term: reader.counter()?, leads: reader.flag()? })
    })?;
    if !groups.is_sorted_by(|one, next| one.stream < next.stream) {
        return Err(WireError::Invalid("order of groups"));
    }
    Ok(Leaders { is_complete, groups })
}

fn read_report(reader: &mut Reader<'_>) -> Decoded<Report> {
    Ok(Report {
        round: reader.number()?,
        incarnation: Incarnation(reader.number()?),
        is_closed: reader.flag()?,
        leads: reader.flag()?,
        peer: reader.optional(read_peer)?,
        log: reader.optional(|reader| {
            Ok(LogSummary {
                group: GroupId(reader.number()?),
                end: reader.point()?,
                is_trusted: reader.flag()?,
                memberships: reader.list(COUNT_MAX, Membership::read)?,
            })
        })?,
    })
}

fn read_body(reader: &mut Reader<'_>) -> Decoded<Body> {
    Ok(match reader.number()? {
        1 => {
            let previous = reader.point()?;
            let commit = reader.counter()?;
            let mut index = previous.index;
            let entries = reader.list(COUNT_MAX, |reader| {
                index += 1;
                let point = LogPoint { term: reader.counter()?, index };
                let payload = match reader.number()? {
                    0 => Payload::Data(reader.bytes()?),
                    1 => Payload::Membership(Membership::read(reader)?),
                    _ => return Err(WireError::UnknownKind("entry")),
                };
                Ok(Entry { point, payload })
            })?;
            Body::Append { previous, commit, entries }
        }
        2 => Body::Appended { index: reader.counter()?, commit: reader.counter()? },
        3 => Body::Rejected {
            index: reader.counter()?,
            hint: reader.point()?,
            commit: reader.counter()?,
            needs_snapshot: reader.flag()?,
        },
        4 => Body::Heartbeat { commit: reader.counter()?, read: reader.number()? },
        5 => Body::HeartbeatResponse { commit: reader.counter()?, read: reader.number()? },
        6 => Body::VoteRequest {
            is_pre_vote: reader.flag()?,
            is_transfer: reader.flag()?,
            last: reader.point()?,
            commit: reader.point()?,
        },
        7 => Body::Vote { is_pre_vote: reader.flag()?, is_granted: reader.flag()?, commit: reader.point()? },
        8 => Body::Install(RaftSnapshot::read(reader)?),
        9 => Body::TimeoutNow,
        _ => return Err(WireError::UnknownKind("message")),
    })
}
