//! The bytes between servers. No other parser sees them.
//!
//! | Offset | Width | Field |
//! |---|---|---|
//! | 0 | 4 | length of the items, little-endian |
//! | 4 | 4 | crc32c of the items, little-endian |
//! | 8 | | items |
//!
//! An item is its kind and its fields, all as varints, in the order of `message.rs`. Bytes and lists begin with their
//! length, optional fields with a flag. An entry is `term, kind, content`; its index follows from its place.

use bytes::{Buf, BytesMut};

use crate::codec::{Decoded, Reader, put, put_bytes};
use crate::error::WireError;
use crate::ids::{Boot, GroupId, LogPoint, PeerId, StreamId};
use crate::log::{Entry, Mark, Payload};
use crate::membership::Membership;
use crate::message::{Body, Item, Leaders, Leadership, LogSummary, Message, Pulse, RaftMessage, Report};

/// Bytes of data in one entry: the largest message of NATS, and room for its subject and headers.
pub const ENTRY_BYTES_MAX: usize = 65 << 20;

/// Bytes of items in one frame. Any single item fits.
pub const FRAME_BYTES_MAX: usize = 72 << 20;

/// Elements of one list, and items of one frame, so that a small frame cannot become large in memory.
const COUNT_MAX: usize = 1 << 20;

const HEAD_BYTES: usize = 8;

/// Appends the items as one frame, or as several if they exceed the limits of one.
pub fn encode_frame(items: &[Item], out: &mut Vec<u8>) {
    let mut rest = items;
    while !rest.is_empty() {
        let head = out.len();
        out.extend_from_slice(&[0; HEAD_BYTES]);
        let mut count = 0;
        for item in rest.iter().take(COUNT_MAX) {
            let before = out.len();
            put_item(out, item);
            if count > 0 && out.len() - head - HEAD_BYTES > FRAME_BYTES_MAX {
                out.truncate(before);
                break;
            }
            count += 1;
        }
        rest = &rest[count..];
        let (head, content) = out[head..].split_at_mut(HEAD_BYTES);
        head[..4].copy_from_slice(&(content.len() as u32).to_le_bytes());
        head[4..].copy_from_slice(&crc32c::crc32c(content).to_le_bytes());
    }
}

/// Takes the first frame out of `input`, or returns `None` if it is not complete. Entries share the input's memory.
///
/// # Errors
/// The bytes are not a frame; the caller closes the connection.
pub fn decode_frame(input: &mut BytesMut) -> Result<Option<Vec<Item>>, WireError> {
    let Some(mut head) = input.get(..HEAD_BYTES) else { return Ok(None) };
    let (length, checksum) = (head.get_u32_le() as usize, head.get_u32_le());
    if length > FRAME_BYTES_MAX {
        return Err(WireError::TooLarge);
    }
    if input.len() < HEAD_BYTES + length {
        return Ok(None);
    }
    input.advance(HEAD_BYTES);
    let content = input.split_to(length).freeze();
    if crc32c::crc32c(&content) != checksum {
        return Err(WireError::Checksum);
    }
    let mut reader = Reader::new(&content);
    let mut items = Vec::new();
    while !reader.is_empty() {
        if items.len() == COUNT_MAX {
            return Err(WireError::Invalid("count"));
        }
        items.push(read_item(&mut reader)?);
    }
    Ok(Some(items))
}

fn put_item(out: &mut Vec<u8>, item: &Item) {
    match item {
        Item::Pulse(Pulse { boot, synced_position, remembered, figures }) => {
            put(out, &[1, boot.0, *synced_position, remembered.is_some().into()]);
            if let Some((boot, position)) = remembered {
                put(out, &[boot.0, *position]);
            }
            put_bytes(out, figures);
        }
        Item::Leaders(Leaders { is_complete, groups }) => {
            put(out, &[2, (*is_complete).into(), groups.len() as u64]);
            for entry in groups {
                put(out, &[entry.stream.0, entry.group.0, entry.term, entry.leads.into()]);
            }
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
        Item::Report(stream, Report { round, boot, is_closed, leads, peer, log }) => {
            put(out, &[7, stream.0, *round, boot.0, (*is_closed).into(), (*leads).into(), peer.is_some().into()]);
            put(out, peer.map(|peer| peer.0).as_slice());
            put(out, &[log.is_some().into()]);
            if let Some(LogSummary { group, end, is_sound, memberships }) = log {
                put(out, &[group.0, end.term, end.index, (*is_sound).into(), memberships.len() as u64]);
                memberships.iter().for_each(|membership| membership.encode(out));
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
        Body::Rejected { index, hint, commit, needs_mark } => {
            put(out, &[3, *index, hint.term, hint.index, *commit, (*needs_mark).into()]);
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
        Body::Install(mark) => {
            put(out, &[8]);
            mark.encode(out);
        }
        Body::TimeoutNow => put(out, &[9]),
    }
}

fn read_item(reader: &mut Reader<'_>) -> Decoded<Item> {
    Ok(match reader.number()? {
        1 => Item::Pulse(Pulse {
            boot: Boot(reader.number()?),
            synced_position: reader.number()?,
            remembered: reader.optional(|reader| Ok((Boot(reader.number()?), reader.number()?)))?,
            figures: reader.bytes()?,
        }),
        2 => Item::Leaders(read_leaders(reader)?),
        kind @ 3..=6 => {
            let (stream, group) = (StreamId(reader.number()?), GroupId(reader.number()?));
            let message = match kind {
                3 => {
                    let (from, to, term) = (read_peer(reader)?, read_peer(reader)?, reader.counter()?);
                    Message::Raft(RaftMessage { group, from, to, term, body: read_body(reader)? })
                }
                4 => Message::Join { group, peer: read_peer(reader)? },
                5 => Message::Absent { group, peer: read_peer(reader)? },
                _ => Message::Query { group, round: reader.number()?, closes: reader.flag()? },
            };
            Item::Message(stream, message)
        }
        7 => Item::Report(StreamId(reader.number()?), read_report(reader)?),
        _ => return Err(WireError::Invalid("kind of item")),
    })
}

fn read_peer(reader: &mut Reader<'_>) -> Decoded<PeerId> {
    Some(PeerId(reader.number()?)).filter(|peer| peer.0 != 0).ok_or(WireError::Invalid("peer"))
}

fn read_leaders(reader: &mut Reader<'_>) -> Decoded<Leaders> {
    let is_complete = reader.flag()?;
    let groups = reader.list(COUNT_MAX, |reader| {
        let (stream, group) = (StreamId(reader.number()?), GroupId(reader.number()?));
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
        boot: Boot(reader.number()?),
        is_closed: reader.flag()?,
        leads: reader.flag()?,
        peer: reader.optional(read_peer)?,
        log: reader.optional(|reader| {
            Ok(LogSummary {
                group: GroupId(reader.number()?),
                end: reader.point()?,
                is_sound: reader.flag()?,
                memberships: reader.list(COUNT_MAX, Membership::read)?,
            })
        })?,
    })
}

fn read_body(reader: &mut Reader<'_>) -> Decoded<Body> {
    Ok(match reader.number()? {
        1 => {
            let (previous, commit) = (reader.point()?, reader.counter()?);
            let mut index = previous.index;
            let entries = reader.list(COUNT_MAX, |reader| {
                index += 1;
                let point = LogPoint { term: reader.counter()?, index };
                let payload = match reader.number()? {
                    0 => Payload::Data(reader.bytes()?),
                    1 => Payload::Membership(Membership::read(reader)?),
                    _ => return Err(WireError::Invalid("kind of entry")),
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
            needs_mark: reader.flag()?,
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
        8 => Body::Install(Mark::read(reader)?),
        9 => Body::TimeoutNow,
        _ => return Err(WireError::Invalid("kind of message")),
    })
}
