//! [`RepairMessage`]: what the replicas of a stream send each other about their stores.
//!
//! A control message is a kind (u8, below 128) and its fields. Numbers, times and bytes are as in entries; a set of sequences is a count of
//! runs, then the first and last sequence of each. The link has the checksums.
//!
//! | kind | message | fields |
//! |---|---|---|
//! | 1 | `Offer` | transfer, peer, bytes |
//! | 2 to 5 | `Accept`, `Refuse`, `Cancel`, `Fetched` | transfer |
//! | 6 | `Want` | transfer, block, length, hash |
//! | 7 | `Data` | transfer, block (0 for the snapshot), kept bytes, length of the rest, offset in the rest, bytes |
//! | 8 | `Credit` | transfer, bytes |
//! | 9 | `Digest` | group, index, hash, u8 (1 if the state's checksum follows), checksum |
//! | 10 | `RepairRequest` | group, round, sequences |
//! | 11 | `RepairResponse` | round, 1 from a member or else 0, index, last sequence covered, damaged sequences, count, then sequence, time, subject, headers, payload |
//! | 12 | `DeletedRequest` | group, round, first sequence |
//! | 13 | `DeletedResponse` | round, index, first message, next sequence, deleted sequences |

use raft_group::{GroupId, PeerId};
use store::StoredMessage;
use store_format::cursor::{Cursor, put_counted, put_uvarint};
use store_format::record::{RECORD_LEN_MAX, encoded_len, is_possible_subject};
use store_format::snapshot::{put_ranges, ranges};
use store_format::{FormatError, SequenceSet};

use crate::applied::Digest;
use crate::change::{number, put_time, time};

/// The number that stands for the snapshot among the blocks of a transfer. Blocks count from 1.
pub(super) const SNAPSHOT_PART: u64 = 0;

/// Whether these bytes are a [`RepairMessage::RepairRequest`].
pub(super) fn is_repair_request(bytes: &[u8]) -> bool {
    bytes.first() == Some(&10)
}

/// A control message about a transfer, a comparison or a repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RepairMessage<'a> {
    /// A step of the transfer with this number, which its sender has chosen.
    Transfer(u64, Step<'a>),
    /// The result of the last check in a group.
    Digest(GroupId, Digest),
    /// Requests messages that are damaged on the sender.
    RepairRequest {
        /// The sender's group.
        group: GroupId,
        /// The number that the response repeats.
        round: u64,
        seqs: SequenceSet,
    },
    /// The response to that, with its round.
    RepairResponse(u64, RepairResponse),
    /// Asks which messages the log has removed.
    DeletedRequest {
        /// The sender's group.
        group: GroupId,
        /// The number that the response repeats.
        round: u64,
        /// The sequence at which the list begins.
        from: u64,
    },
    /// The response to that, with its round.
    DeletedResponse(u64, DeletedResponse),
}

/// A step of a transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step<'a> {
    /// The leader offers its state to a peer.
    Offer {
        peer: PeerId,
        /// The size of the stream.
        bytes: u64,
    },
    /// The receiver is ready for the snapshot.
    Accept,
    /// The receiver ends the transfer.
    Refuse,
    /// The sender ends it.
    Cancel,
    /// The receiver has everything, durably.
    Fetched,
    /// The receiver requests a block.
    Want {
        /// Its number.
        block: u64,
        /// How many bytes the receiver has under that number.
        len: u64,
        /// The hash of those bytes.
        hash: u64,
    },
    /// A piece of the snapshot or of a block.
    Data(Chunk<'a>),
    /// The receiver has got this many bytes of data in all.
    Credit(u64),
}

/// A piece of the snapshot or of a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Chunk<'a> {
    /// The block; 0 for the snapshot.
    pub part: u64,
    /// How many of the receiver's bytes are right.
    pub kept: u64,
    /// How many bytes follow them.
    pub len: u64,
    /// Where this piece is among those.
    pub offset: u64,
    /// The piece.
    pub bytes: &'a [u8],
}

/// What a replica has of the messages that another one lacks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RepairResponse {
    /// Whether it is a member. Any other replica only knows an earlier state, and sends nothing but `messages`.
    pub is_member: bool,
    /// The last entry that it has applied.
    pub index: u64,
    /// It has looked at the sequences up to this one. The log has removed those that are not listed here.
    pub covered: u64,
    /// Those that are damaged there too.
    pub damaged: SequenceSet,
    /// Those that it has, ascending. There may be some after `covered`.
    pub messages: Vec<StoredMessage>,
}

/// The messages that the log has removed from a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeletedResponse {
    /// The last entry that it has applied.
    pub index: u64,
    /// All messages before this one.
    pub below: u64,
    pub deleted: SequenceSet,
    /// The sequence at which the list continues; 0 at its end.
    pub next: u64,
}

impl<'a> RepairMessage<'a> {
    /// Returns the control message's bytes.
    pub fn encode(&self) -> Vec<u8> {
        let numbers = |kind: u8, numbers: &[u64]| {
            let mut out = vec![kind];
            for number in numbers {
                put_uvarint(&mut out, *number);
            }
            out
        };
        match *self {
            Self::Transfer(id, Step::Offer { peer, bytes }) => numbers(1, &[id, peer.0, bytes]),
            Self::Transfer(id, Step::Accept) => numbers(2, &[id]),
            Self::Transfer(id, Step::Refuse) => numbers(3, &[id]),
            Self::Transfer(id, Step::Cancel) => numbers(4, &[id]),
            Self::Transfer(id, Step::Fetched) => numbers(5, &[id]),
            Self::Transfer(id, Step::Want { block, len, hash }) => numbers(6, &[id, block, len, hash]),
            Self::Transfer(id, Step::Data(Chunk { part, kept, len, offset, bytes })) => {
                let mut out = numbers(7, &[id, part, kept, len, offset]);
                put_counted(&mut out, bytes);
                out
            }
            Self::Transfer(id, Step::Credit(bytes)) => numbers(8, &[id, bytes]),
            Self::Digest(group, Digest { index, hash, state }) => {
                let mut out = numbers(9, &[group.0, index, hash, state.is_some().into()]);
                if let Some(state) = state {
                    put_uvarint(&mut out, state);
                }
                out
            }
            Self::RepairRequest { group, round, ref seqs } => {
                let mut out = numbers(10, &[group.0, round]);
                put_ranges(&mut out, seqs);
                out
            }
            Self::DeletedRequest { group, round, from } => numbers(12, &[group.0, round, from]),
            Self::DeletedResponse(round, DeletedResponse { index, below, ref deleted, next }) => {
                let mut out = numbers(13, &[round, index, below, next]);
                put_ranges(&mut out, deleted);
                out
            }
            Self::RepairResponse(round, ref repair_response) => {
                let mut out = numbers(
                    11,
                    &[round, repair_response.is_member.into(), repair_response.index, repair_response.covered],
                );
                put_ranges(&mut out, &repair_response.damaged);
                put_uvarint(&mut out, repair_response.messages.len() as u64);
                for StoredMessage { seq, timestamp, subject, headers, payload } in &repair_response.messages {
                    put_uvarint(&mut out, *seq);
                    put_time(&mut out, *timestamp);
                    for field in [subject, headers, payload] {
                        put_counted(&mut out, field);
                    }
                }
                out
            }
        }
    }

    /// Reads a control message.
    ///
    /// # Errors
    /// The bytes are incomplete, too many, or of an unknown kind, or a message could not be stored.
    pub fn decode(bytes: &'a [u8]) -> Result<Self, FormatError> {
        let fields = &mut Cursor::new(bytes);
        let kind = fields.u8("the kind of a message")?;
        let first = number(fields)?;
        let control = match kind {
            1 => Self::Transfer(first, Step::Offer { peer: PeerId(number(fields)?), bytes: number(fields)? }),
            2 => Self::Transfer(first, Step::Accept),
            3 => Self::Transfer(first, Step::Refuse),
            4 => Self::Transfer(first, Step::Cancel),
            5 => Self::Transfer(first, Step::Fetched),
            6 => Self::Transfer(
                first,
                Step::Want { block: number(fields)?, len: number(fields)?, hash: number(fields)? },
            ),
            7 => {
                let part = number(fields)?;
                let kept = number(fields)?;
                let len = number(fields)?;
                let offset = number(fields)?;
                Self::Transfer(first, Step::Data(Chunk { part, kept, len, offset, bytes: fields.counted("data")? }))
            }
            8 => Self::Transfer(first, Step::Credit(number(fields)?)),
            9 => {
                let index = number(fields)?;
                let hash = number(fields)?;
                let state = if fields.u8("a digest")? == 0 { None } else { Some(number(fields)?) };
                Self::Digest(GroupId(first), Digest { index, hash, state })
            }
            10 => Self::RepairRequest { group: GroupId(first), round: number(fields)?, seqs: ranges(fields)? },
            11 => Self::RepairResponse(first, RepairResponse::decode(fields)?),
            12 => Self::DeletedRequest { group: GroupId(first), round: number(fields)?, from: number(fields)? },
            13 => {
                let index = number(fields)?;
                let below = number(fields)?;
                let next = number(fields)?;
                Self::DeletedResponse(first, DeletedResponse { index, below, deleted: ranges(fields)?, next })
            }
            _ => return Err(FormatError::Inconsistent { what: "a message is of an unknown kind" }),
        };
        if fields.remaining() > 0 {
            return Err(FormatError::Inconsistent { what: "a message is longer than its fields" });
        }
        Ok(control)
    }
}

impl RepairResponse {
    fn decode(fields: &mut Cursor<'_>) -> Result<Self, FormatError> {
        let is_member = fields.u8("a supply")? != 0;
        let index = number(fields)?;
        let covered = number(fields)?;
        let damaged = ranges(fields)?;
        let mut messages: Vec<StoredMessage> = Vec::new();
        for _ in 0..number(fields)? {
            let seq = number(fields)?;
            let timestamp = time(fields)?;
            let mut field = || fields.counted("a message").map(<[u8]>::to_vec);
            let subject = field()?;
            let headers = field()?;
            let payload = field()?;
            if messages.last().map_or(0, |before| before.seq) >= seq
                || !(1..=usize::from(u16::MAX)).contains(&subject.len())
                || !is_possible_subject(&subject)
                || encoded_len(subject.len(), headers.len(), payload.len()) > RECORD_LEN_MAX
            {
                return Err(FormatError::Inconsistent { what: "a message is out of order or cannot be stored" });
            }
            messages.push(StoredMessage { seq, timestamp, subject, headers, payload });
        }
        Ok(Self { is_member, index, covered, damaged, messages })
    }
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;

    use super::*;

    #[test]
    fn a_note_comes_back_whole_and_no_part_of_it_is_a_note() {
        let mut seqs = SequenceSet::new();
        seqs.insert_range(3, 9000);
        seqs.insert(1 << 40);
        let (timestamp, subject) = (Timestamp::from_nanos(-5), b"a.b".to_vec());
        let message = StoredMessage { seq: 7, timestamp, subject, headers: b"h".to_vec(), payload: vec![0; 200] };
        let steps = [
            Step::Offer { peer: PeerId(u64::MAX), bytes: 300 },
            Step::Accept,
            Step::Refuse,
            Step::Cancel,
            Step::Fetched,
            Step::Want { block: 2, len: 1000, hash: u64::MAX },
            Step::Data(Chunk { part: 2, kept: 1000, len: 9, offset: 4, bytes: b"bytes" }),
            Step::Credit(1 << 33),
        ];
        let others = [
            RepairMessage::Digest(GroupId(4), Digest { index: 9, hash: 1 << 63, state: Some(0) }),
            RepairMessage::Digest(GroupId(4), Digest { index: 9, hash: 0, state: None }),
            RepairMessage::RepairRequest { group: GroupId(4), round: 1, seqs: seqs.clone() },
            RepairMessage::DeletedRequest { group: GroupId(4), round: 1, from: 200 },
            RepairMessage::DeletedResponse(
                1,
                DeletedResponse { index: 5, below: 2, deleted: seqs.clone(), next: 1 << 41 },
            ),
            RepairMessage::RepairResponse(
                1,
                RepairResponse {
                    is_member: true,
                    index: 5,
                    covered: 8,
                    damaged: seqs,
                    messages: vec![message.clone()],
                },
            ),
        ];
        for control in steps.into_iter().map(|step| RepairMessage::Transfer(500, step)).chain(others) {
            let bytes = control.encode();
            assert_eq!(RepairMessage::decode(&bytes).as_ref(), Ok(&control));
            assert!((0..bytes.len()).all(|len| RepairMessage::decode(&bytes[..len]).is_err()), "{control:?}");
            assert!(RepairMessage::decode(&[&bytes[..], &[0]].concat()).is_err(), "{control:?}");
        }
        for messages in [vec![message.clone(); 2], vec![StoredMessage { subject: b"a b".to_vec(), ..message }]] {
            assert!(
                RepairMessage::decode(
                    &RepairMessage::RepairResponse(1, RepairResponse { messages, ..RepairResponse::default() })
                        .encode()
                )
                .is_err()
            );
        }
    }
}
