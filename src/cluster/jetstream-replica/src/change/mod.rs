//! The entries of a stream's log, and the changes in them.
//!
//! An entry is `level u8, flags u8, time i64` (little endian, nanoseconds), followed by changes. Its level is the highest of
//! its changes. Flag 1 says that the round continues in the next entry.
//!
//! A change is `kind u8, length, fields`. Numbers are LEB128, times are signed LEB128 in zigzag form,
//! and bytes follow their length, unless they are the last field. The log has the checksums.
//!
//! | kind | change | fields |
//! |---|---|---|
//! | 1, 2 | `Append` | only kind 2: sequence, time; then subject, headers, payload |
//! | 3 | `Time` | time |
//! | 4 | `Skip` | count, time |
//! | 5, 6 | `Remove`, by marking or erasing | sequence |
//! | 7 | `Purge` | scope u8 (0 all, 1 below, 2 matching, 3 matching below, 4 keeping), number, filter |
//! | 8 | `Expire` | time, maximum count, last sequence |
//! | 9, 10 | `MessageId`; `RevokeIds` | ID; sequence |
//! | 11, 12 | `ClearSchedules`; `Schedule` | nothing; sequence (0 for none), due time, subject |
//! | 13, 14 | `ClearSources`; `Source` | nothing; sequence, name, identity |
//! | 15 | `Config` | JSON |
//! | 16, 17 | `PutConsumer`; `DropConsumer` | slot, creation time, name; slot |
//! | 18 | `ConfigVersion` | version |
//! | 19 | `Check` | nothing |
//! | 20 | `AppendLater` (level 4) | as kind 1 |
//! | 21, 22 | `TimeBack`; `MemorySizes` (level 4) | time; nothing |
//! | 23 | `Reprieve` (level 4) | nothing, or first and last due time, delay in nanoseconds |
//! | 24, 25 | `Releasing`: begun; ended (level 4) | nothing |
//! | 28, 29 | `FastBatch`; `FastBatchEnd` (level 3) | last sequence in the batch, in the stream, ID, reply subject; ID |
//! | 32 | `Consumer`: configuration | slot, ack policy u8, maximum deliveries (0 for none), JSON |
//! | 33 | `Consumer`: deliveries | slot, first consumer sequence, first stream sequence, delivery count, time, length of the run |
//! | 34 | `Consumer`: acknowledgement | slot, consumer sequence, stream sequence |
//! | 35 to 38 | `Consumer`: start, raised start, reset, forgotten redeliveries | slot, stream sequence |
//! | 39 | `Consumer`: complete state | slot, [`ConsumerState::encode_exact`]; level 2 if it has switches |
//! | 40, 41 | `Consumer`: head; dying message (level 2) | slot, the fields of [`SwitchChange`] |
//! | 47 | `Consumer`: skipped messages (level 3) | slot, stream sequence |
//!
//! `ConsumerChange::Skipped` lets followers report how far the filters of a consumer have skipped messages. Replicas
//! keep it beside the consumer's state: inside, it would make a work queue remove undelivered messages after a change
//! of the filters. The price is an entry for a pull request that finds only new messages of other subjects.

use clock::Timestamp;
use level::Level;
use store::{AckPolicy, ConsumerStoreConfig, Delivery, Filter, NewMessage, Purge, Removal, Reprieve, SwitchChange};
use store_format::FormatError;
use store_format::consumer::ConsumerState;
use store_format::cursor::{Cursor, put_counted, put_uvarint, put_varint};

/// The longest entry, unless it has only one change.
pub const ENTRY_LEN_MAX: usize = 1 << 20;
/// The length of an entry without changes.
pub(crate) const HEAD_LEN: usize = 10;
/// The longest run of deliveries. It bounds the work that a few bytes can cause.
pub(crate) const RUN_LEN_MAX: u64 = 4096;

const CONTINUED: u8 = 1;
/// In the order of their numbers in entries and snapshots.
const ACK_POLICIES: [AckPolicy; 4] = [AckPolicy::None, AckPolicy::Explicit, AckPolicy::All, AckPolicy::FlowControl];

/// One entry of a stream's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamEntry<'a> {
    /// Whether the round continues in the next entry.
    pub is_continued: bool,
    /// The leader's time, until a [`Change::Time`] sets another. Only [`Change::TimeBack`] makes it earlier.
    pub time: Timestamp,
    /// The changes, in order.
    pub changes: Vec<Change<'a>>,
}

/// One modification of a stream's or consumer's store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change<'a> {
    /// Stores a message.
    Append {
        message: NewMessage<'a>,
        /// Its sequence and time in a mirror; otherwise it gets the next sequence and the entry's time.
        place: Option<(u64, Timestamp)>,
    },
    /// Advances the entry's time.
    Time(Timestamp),
    /// Advances the entry's time by a nanosecond, and stores a message.
    AppendLater(NewMessage<'a>),
    /// Sets the time of a stream without messages back from the future.
    TimeBack(Timestamp),
    /// Lets a stream in memory count its messages as nats-server does, from now on.
    MemorySizes,
    /// Sets by how much later leaders delay the expiry of messages.
    Reprieve(Option<Reprieve>),
    /// See [`store::StreamStore::set_releasing`].
    Releasing(bool),
    /// Uses up sequences.
    Skip {
        count: u64,
        /// When; in a mirror, a time of its origin.
        time: Timestamp,
    },
    /// Removes a message, if it still exists.
    Remove(u64, Removal),
    /// Removes many messages.
    Purge(Purge),
    /// Removes messages that have expired, oldest first.
    Expire {
        /// The time by which they have expired.
        time: Timestamp,
        msgs_max: u64,
        /// The last message that the leader could see; later ones might need a delete marker.
        last_seq: u64,
    },
    /// Remembers the message ID of the last sequence, at the entry's time.
    MessageId(&'a [u8]),
    /// Forgets the message IDs from a sequence on.
    RevokeIds(u64),
    /// Forgets all schedules; from now on, the log has every change of them.
    ClearSchedules,
    /// Sets the schedule of a subject (its message and when it is due), or removes it.
    Schedule(&'a [u8], Option<(u64, Timestamp)>),
    /// Forgets the positions of all sources; from now on, the log has every change of them.
    ClearSources,
    /// Sets the position of a source.
    Source {
        /// The source.
        name: &'a [u8],
        /// The last sequence that was taken from it.
        seq: u64,
        /// Which stream of that name it is.
        identity: &'a [u8],
    },
    /// Replaces the stream's configuration, given as JSON.
    Config(&'a [u8]),
    /// Records which version of the meta log's configuration the stream has now.
    ConfigVersion(u64),
    /// Makes every replica record its [`Digest`](crate::Digest) after this round.
    Check,
    /// Sets how far a fast batch is stored after this round; see [`jetstream::FastBatchProgress`].
    FastBatch {
        id: &'a [u8],
        /// The reply subject of its first message.
        reply: &'a [u8],
        /// The place of its last message in the batch.
        last: u64,
        /// The sequence of its last stored message.
        stream_seq: u64,
    },
    /// Forgets the fast batch with this ID.
    FastBatchEnd(&'a [u8]),
    /// Creates a consumer in place of any with the same name. Its configuration follows in the same round.
    PutConsumer {
        /// The number by which later changes name it.
        slot: u64,
        created: Timestamp,
        name: &'a str,
    },
    /// Deletes the consumer in a slot.
    DropConsumer(u64),
    /// Changes the consumer in a slot.
    Consumer(u64, ConsumerChange<'a>),
}

/// One modification of a consumer's store; see the methods of [`store::ConsumerStore`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConsumerChange<'a> {
    /// Replaces the configuration: what its store has to know, and the JSON.
    Config(ConsumerStoreConfig, &'a [u8]),
    /// Notes a run of deliveries: the first, and how many there are. Both sequences increase by one with each.
    Delivered(Delivery, u64),
    /// Records an acknowledgement.
    Acked {
        /// The delivery.
        consumer_seq: u64,
        stream_seq: u64,
    },
    /// Starts after a message.
    Starting(u64),
    /// Steps over the messages up to one.
    StartingRaised(u64),
    /// Forgets everything and starts after a message.
    Reset(u64),
    /// Forgets how often the messages below one were redelivered.
    RedeliveredRemoved(u64),
    /// Replaces the complete state.
    Replaced(Box<ConsumerState>),
    /// Changes the heads or the dying messages.
    Switch(SwitchChange),
    /// Notes how far the filters have skipped messages, for reports only.
    Skipped(u64),
}

impl<'a> StreamEntry<'a> {
    /// Reads an entry.
    ///
    /// # Errors
    /// The bytes are damaged, or have a level, flag or kind that this version does not know. Nothing is ever skipped.
    pub fn decode(bytes: &'a [u8]) -> Result<Self, FormatError> {
        let mut cursor = Cursor::new(bytes);
        check_level(cursor.u8("the level")?)?;
        let flags = cursor.u8("the flags")?;
        if flags & !CONTINUED != 0 {
            return Err(inconsistent("an entry has an unknown flag"));
        }
        let time = Timestamp::from_nanos(cursor.u64("the time")?.cast_signed());
        let mut changes = Vec::new();
        while cursor.remaining() > 0 {
            let kind = cursor.u8("the kind of a change")?;
            let mut fields = Cursor::new(cursor.counted("a change")?);
            changes.push(Change::decode(kind, &mut fields)?);
            if fields.remaining() > 0 {
                return Err(inconsistent("a change is longer than its fields"));
            }
        }
        Ok(Self { is_continued: flags == CONTINUED, time, changes })
    }

    /// The entry's bytes.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = head(self.time).to_vec();
        if self.is_continued {
            set_continued(&mut out);
        }
        for change in &self.changes {
            raise_level(&mut out, change.level());
            change.encode(&mut out);
        }
        out
    }
}

/// The first bytes of an entry that ends its round.
pub(crate) fn head(time: Timestamp) -> [u8; HEAD_LEN] {
    let mut head = [0; HEAD_LEN];
    head[0] = Level::FIRST.0;
    head[2..].copy_from_slice(&time.nanos().to_le_bytes());
    head
}

/// Checks that this build reads an entry or a snapshot of this level.
pub(crate) fn check_level(got: u8) -> Result<(), FormatError> {
    Level::SUPPORTED.reads(Level(got)).then_some(()).ok_or(FormatError::Version { got, known_max: Level::SUPPORTED.0 })
}

/// Returns the level in an entry's bytes.
pub(crate) fn level_of(entry: &[u8]) -> Level {
    Level(entry[0])
}

/// Records in an entry's bytes that it has a change of this level.
pub(crate) fn raise_level(entry: &mut [u8], level: Level) {
    entry[0] = entry[0].max(level.0);
}

/// Records in an entry's bytes that its round continues.
pub(crate) fn set_continued(entry: &mut [u8]) {
    entry[1] = CONTINUED;
}

impl<'a> Change<'a> {
    /// Returns the lowest level that can express the change.
    pub fn level(&self) -> Level {
        match self {
            Self::AppendLater(_) | Self::TimeBack(_) | Self::MemorySizes | Self::Reprieve(_) | Self::Releasing(_) => {
                Level::FOURTH
            }
            Self::FastBatch { .. } | Self::FastBatchEnd(_) | Self::Consumer(_, ConsumerChange::Skipped(_)) => {
                Level::THIRD
            }
            Self::Consumer(_, ConsumerChange::Switch(_)) => Level::SECOND,
            Self::Consumer(_, ConsumerChange::Replaced(state)) if state.switches.is_some() => Level::SECOND,
            Self::Append { .. }
            | Self::Time(_)
            | Self::Skip { .. }
            | Self::Remove(..)
            | Self::Purge(_)
            | Self::Expire { .. }
            | Self::MessageId(_)
            | Self::RevokeIds(_)
            | Self::ClearSchedules
            | Self::Schedule(..)
            | Self::ClearSources
            | Self::Source { .. }
            | Self::Config(_)
            | Self::ConfigVersion(_)
            | Self::Check
            | Self::PutConsumer { .. }
            | Self::DropConsumer(_)
            | Self::Consumer(
                _,
                ConsumerChange::Config(..)
                | ConsumerChange::Delivered(..)
                | ConsumerChange::Acked { .. }
                | ConsumerChange::Starting(_)
                | ConsumerChange::StartingRaised(_)
                | ConsumerChange::Reset(_)
                | ConsumerChange::RedeliveredRemoved(_)
                | ConsumerChange::Replaced(_),
            ) => Level::FIRST,
        }
    }

    /// Appends the change's bytes.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(&[0, 0]);
        let (kind, last_field) = self.encode_fields(out);
        out[start] = kind;
        // The last field may be large, so it is copied only after the length has its place.
        let len = out.len() - start - 2 + last_field.len();
        match u8::try_from(len) {
            Ok(len @ ..0x80) => out[start + 1] = len,
            Ok(_) | Err(_) => {
                out[start + 1] = len.to_le_bytes()[0] | 0x80;
                let end = out.len();
                put_uvarint(out, len as u64 >> 7);
                let added = out.len() - end;
                out[start + 2..].rotate_right(added);
            }
        }
        out.extend_from_slice(last_field);
    }

    /// Appends the fields. Returns the kind, and the last field if that consists of bytes.
    fn encode_fields(&self, out: &mut Vec<u8>) -> (u8, &[u8]) {
        match self {
            Self::Append { message, place } => {
                if let Some((seq, time)) = place {
                    put_uvarint(out, *seq);
                    put_time(out, *time);
                }
                (1 + u8::from(place.is_some()), put_message(out, *message))
            }
            Self::AppendLater(message) => (20, put_message(out, *message)),
            Self::TimeBack(time) => {
                put_time(out, *time);
                (21, &[])
            }
            Self::MemorySizes => (22, &[]),
            Self::Releasing(is_releasing) => (if *is_releasing { 24 } else { 25 }, &[]),
            Self::Reprieve(reprieve) => {
                put_reprieve(out, *reprieve);
                (23, &[])
            }
            Self::Time(time) => {
                put_time(out, *time);
                (3, &[])
            }
            Self::Skip { count, time } => {
                put_uvarint(out, *count);
                put_time(out, *time);
                (4, &[])
            }
            Self::Remove(seq, Removal::Tombstone) => numbers(out, 5, &[*seq]),
            Self::Remove(seq, Removal::Erase) => numbers(out, 6, &[*seq]),
            Self::Purge(purge) => {
                let (scope, number, filter) = match purge {
                    Purge::All => (0, 0, None),
                    Purge::Below(seq) => (1, *seq, None),
                    Purge::Matching { filter, below: None } => (2, 0, Some(filter)),
                    Purge::Matching { filter, below: Some(seq) } => (3, *seq, Some(filter)),
                    Purge::Keeping { filter, keep } => (4, *keep, Some(filter)),
                };
                out.push(scope);
                put_uvarint(out, number);
                (7, filter.map_or(&[], Filter::as_ref))
            }
            Self::Expire { time, msgs_max, last_seq } => {
                put_time(out, *time);
                numbers(out, 8, &[*msgs_max, *last_seq])
            }
            Self::MessageId(id) => (9, id),
            Self::RevokeIds(from) => numbers(out, 10, &[*from]),
            Self::ClearSchedules => (11, &[]),
            Self::Schedule(subject, due) => {
                let (seq, due_at) = due.unwrap_or((0, Timestamp::EPOCH));
                put_uvarint(out, seq);
                put_time(out, due_at);
                (12, subject)
            }
            Self::ClearSources => (13, &[]),
            Self::Source { name, seq, identity } => {
                put_uvarint(out, *seq);
                put_counted(out, name);
                (14, identity)
            }
            Self::Config(json) => (15, json),
            Self::ConfigVersion(version) => numbers(out, 18, &[*version]),
            Self::Check => (19, &[]),
            Self::FastBatch { id, reply, last, stream_seq } => {
                numbers(out, 28, &[*last, *stream_seq]);
                put_counted(out, id);
                (28, reply)
            }
            Self::FastBatchEnd(id) => (29, id),
            Self::PutConsumer { slot, created, name } => {
                put_uvarint(out, *slot);
                put_time(out, *created);
                (16, name.as_bytes())
            }
            Self::DropConsumer(slot) => numbers(out, 17, &[*slot]),
            Self::Consumer(slot, change) => {
                put_uvarint(out, *slot);
                change.encode_fields(out)
            }
        }
    }

    fn decode(kind: u8, fields: &mut Cursor<'a>) -> Result<Self, FormatError> {
        Ok(match kind {
            1 | 2 => {
                let place = if kind == 2 { Some((number(fields)?, time(fields)?)) } else { None };
                Self::Append { message: message(fields)?, place }
            }
            3 => Self::Time(time(fields)?),
            4 => Self::Skip { count: number(fields)?, time: time(fields)? },
            5 => Self::Remove(number(fields)?, Removal::Tombstone),
            6 => Self::Remove(number(fields)?, Removal::Erase),
            7 => Self::Purge(match (fields.u8("the scope of a purge")?, number(fields)?) {
                (0, _) => Purge::All,
                (1, seq) => Purge::Below(seq),
                (2, _) => Purge::Matching { filter: Filter::new(rest(fields)?), below: None },
                (3, seq) => Purge::Matching { filter: Filter::new(rest(fields)?), below: Some(seq) },
                (4, keep) => Purge::Keeping { filter: Filter::new(rest(fields)?), keep },
                _ => return Err(inconsistent("a purge has an unknown scope")),
            }),
            8 => Self::Expire { time: time(fields)?, msgs_max: number(fields)?, last_seq: number(fields)? },
            9 => Self::MessageId(rest(fields)?),
            10 => Self::RevokeIds(number(fields)?),
            11 => Self::ClearSchedules,
            12 => {
                let due = Some((number(fields)?, time(fields)?)).filter(|(seq, _)| *seq > 0);
                Self::Schedule(rest(fields)?, due)
            }
            13 => Self::ClearSources,
            14 => Self::Source { seq: number(fields)?, name: fields.counted("a source")?, identity: rest(fields)? },
            15 => Self::Config(rest(fields)?),
            16 => Self::PutConsumer { slot: number(fields)?, created: time(fields)?, name: name(rest(fields)?)? },
            17 => Self::DropConsumer(number(fields)?),
            18 => Self::ConfigVersion(number(fields)?),
            19 => Self::Check,
            20 => Self::AppendLater(message(fields)?),
            21 => Self::TimeBack(time(fields)?),
            22 => Self::MemorySizes,
            23 => Self::Reprieve(reprieve(fields)?),
            24 => Self::Releasing(true),
            25 => Self::Releasing(false),
            28 => {
                let last = number(fields)?;
                let stream_seq = number(fields)?;
                Self::FastBatch { last, stream_seq, id: fields.counted("a batch")?, reply: rest(fields)? }
            }
            29 => Self::FastBatchEnd(rest(fields)?),
            _ => Self::Consumer(number(fields)?, ConsumerChange::decode(kind, fields)?),
        })
    }
}

impl<'a> ConsumerChange<'a> {
    fn encode_fields(&self, out: &mut Vec<u8>) -> (u8, &[u8]) {
        match self {
            Self::Config(config, json) => {
                put_consumer_config(out, config);
                (32, json)
            }
            Self::Delivered(first, len) => {
                numbers(out, 33, &[first.consumer_seq, first.stream_seq, first.count]);
                put_time(out, first.at);
                numbers(out, 33, &[*len])
            }
            Self::Acked { consumer_seq, stream_seq } => numbers(out, 34, &[*consumer_seq, *stream_seq]),
            Self::Starting(seq) => numbers(out, 35, &[*seq]),
            Self::StartingRaised(seq) => numbers(out, 36, &[*seq]),
            Self::Reset(seq) => numbers(out, 37, &[*seq]),
            Self::RedeliveredRemoved(seq) => numbers(out, 38, &[*seq]),
            Self::Replaced(state) => {
                state.encode_exact(out);
                (39, &[])
            }
            Self::Switch(change) => (change.encode(40, out), &[]),
            Self::Skipped(seq) => numbers(out, 47, &[*seq]),
        }
    }

    fn decode(kind: u8, fields: &mut Cursor<'a>) -> Result<Self, FormatError> {
        Ok(match kind {
            32 => Self::Config(consumer_config(fields)?, rest(fields)?),
            33 => {
                let consumer_seq = number(fields)?;
                let stream_seq = number(fields)?;
                let count = number(fields)?;
                let at = time(fields)?;
                let len = number(fields)?;
                if !(1..=RUN_LEN_MAX).contains(&len) || consumer_seq.max(stream_seq).checked_add(len - 1).is_none() {
                    return Err(inconsistent("a run of deliveries is empty or too long"));
                }
                Self::Delivered(Delivery { consumer_seq, stream_seq, count, at }, len)
            }
            34 => Self::Acked { consumer_seq: number(fields)?, stream_seq: number(fields)? },
            35 => Self::Starting(number(fields)?),
            36 => Self::StartingRaised(number(fields)?),
            37 => Self::Reset(number(fields)?),
            38 => Self::RedeliveredRemoved(number(fields)?),
            39 => Self::Replaced(Box::new(ConsumerState::decode_exact(fields)?)),
            40 | 41 => Self::Switch(SwitchChange::decode(kind == 40, fields)?),
            47 => Self::Skipped(number(fields)?),
            _ => return Err(inconsistent("a change is of an unknown kind")),
        })
    }
}

/// Appends what a consumer's store has to know; a replica has no use for its durability.
pub(crate) fn put_consumer_config(out: &mut Vec<u8>, config: &ConsumerStoreConfig) {
    let policy = (0..).zip(ACK_POLICIES).find(|(_, policy)| *policy == config.ack_policy);
    out.push(policy.expect("all policies are listed").0);
    put_uvarint(out, config.max_deliver.unwrap_or(0));
}

pub(crate) fn consumer_config(fields: &mut Cursor<'_>) -> Result<ConsumerStoreConfig, FormatError> {
    let policy = ACK_POLICIES.get(usize::from(fields.u8("an ack policy")?));
    let policy = *policy.ok_or(inconsistent("an ack policy is unknown"))?;
    let max_deliver = Some(number(fields)?).filter(|max| *max > 0);
    Ok(ConsumerStoreConfig { max_deliver, ..ConsumerStoreConfig::new(policy) })
}

/// Appends the subject and the headers, and returns the payload.
#[inline]
fn put_message<'a>(out: &mut Vec<u8>, message: NewMessage<'a>) -> &'a [u8] {
    put_counted(out, message.subject);
    put_counted(out, message.headers);
    message.payload
}

#[inline]
fn message<'a>(fields: &mut Cursor<'a>) -> Result<NewMessage<'a>, FormatError> {
    Ok(NewMessage {
        subject: fields.counted("a subject")?,
        headers: fields.counted("headers")?,
        payload: rest(fields)?,
    })
}

pub(crate) fn put_reprieve(out: &mut Vec<u8>, reprieve: Option<Reprieve>) {
    let Some(Reprieve { first_due, last_due, delay }) = reprieve else { return };
    put_time(out, first_due);
    put_time(out, last_due);
    put_uvarint(out, u64::try_from(delay.as_nanos()).unwrap_or(u64::MAX));
}

pub(crate) fn reprieve(fields: &mut Cursor<'_>) -> Result<Option<Reprieve>, FormatError> {
    if fields.remaining() == 0 {
        return Ok(None);
    }
    Ok(Some(Reprieve {
        first_due: time(fields)?,
        last_due: time(fields)?,
        delay: std::time::Duration::from_nanos(number(fields)?),
    }))
}

/// Returns the time of a [`Change::AppendLater`] that follows `time`.
#[inline]
pub(crate) fn later(time: Timestamp) -> Timestamp {
    Timestamp::from_nanos(time.nanos().saturating_add(1))
}

fn numbers(out: &mut Vec<u8>, kind: u8, numbers: &[u64]) -> (u8, &'static [u8]) {
    for number in numbers {
        put_uvarint(out, *number);
    }
    (kind, &[])
}

pub(crate) fn put_time(out: &mut Vec<u8>, time: Timestamp) {
    put_varint(out, time.nanos());
}

pub(crate) fn number(fields: &mut Cursor<'_>) -> Result<u64, FormatError> {
    fields.uvarint("a number")
}

pub(crate) fn time(fields: &mut Cursor<'_>) -> Result<Timestamp, FormatError> {
    fields.varint("a time").map(Timestamp::from_nanos)
}

pub(crate) fn name(bytes: &[u8]) -> Result<&str, FormatError> {
    std::str::from_utf8(bytes).map_err(|_| inconsistent("a name is not UTF-8"))
}

fn rest<'a>(fields: &mut Cursor<'a>) -> Result<&'a [u8], FormatError> {
    fields.take(fields.remaining(), "the last field")
}

const fn inconsistent(what: &'static str) -> FormatError {
    FormatError::Inconsistent { what }
}

#[cfg(test)]
mod tests;
