//! Snapshots of a replica: making one, when one is due, and continuing from one.
//!
//! The store writes the file ([`store_format::snapshot`]). The replica adds these bytes, with numbers, times and bytes as in entries:
//!
//! | field | type |
//! |---|---|
//! | the lowest level that can express the snapshot, plus 128 during a repair | u8 |
//! | only during a repair: the last entry for whose limits messages were missing | number |
//! | the group; its members | number; bytes |
//! | index and term of the last entry; the time of the last round | numbers; time |
//! | the stream's configuration | bytes of JSON |
//! | its version plus 1, or 0 | number |
//! | the hash of all entries; how many erasures and purges there were | numbers |
//! | consumers | count, then slot, name, creation time, JSON, ack policy, maximum deliveries, flags u8 (1: the state was set; 2: the next number exists, from level 3 on), how far the filters have skipped, state |
//! | message IDs | count, then sequence, time, bytes |
//! | from level 4 on: flags (1: messages have the sizes of memory; 2: those of a deleted consumer are being removed); the reprieve | u8; bytes, as in its change |
//! | from level 3 on: the [`Lineage`] | up to the end: group, term, index |

use std::collections::BTreeMap;
use std::time::Duration;

use clock::{Moment, Timestamp};
use jetstream_api::{StreamConfig, json};
use level::Level;
use raft_group::{Bug, GroupId, LogPoint, Membership, Urgency};
use store::{
    ConsumerStore, FileStore, HeldSnapshot, MemoryConsumerStore, ReplicaStore, SnapshotOutcome, SnapshotWrite,
    StoreConfig, StoreLocation,
};
use store_format::consumer::ConsumerState;
use store_format::cursor::{Cursor, put_counted, put_uvarint};
use store_format::id_pages::IdPages;
use store_format::snapshot::{SnapshotIds, StoreSnapshot};
use store_format::{FormatError, SequenceSet};

use super::{Applied, AppliedConsumer, EntryId, Lineage, configured, read_config};
use crate::change::{
    check_level, consumer_config, name, number, put_consumer_config, put_reprieve, put_time, reprieve, time,
};
use crate::error::LocalFault;
use crate::message_ids::MessageIds;

/// A snapshot is due after this many bytes of entries, or after [`LEN_FACTOR`] times its own length if that is more.
const ENTRY_BYTES_MAX: u64 = 64 << 20;
const LEN_FACTOR: u64 = 4;
/// It is also due when this many blocks wait for it, or when any does and the last one is [`WAIT_MAX`] old.
const WAITING_BLOCKS_MAX: usize = 64;
const WAIT_MAX: Duration = Duration::from_secs(60);

/// The flag of a snapshot that was made while the replica was not [exact](Applied::is_exact).
const INEXACT: u8 = 0x80;

/// The Raft group whose log a snapshot refers to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Group {
    pub number: u64,
    /// Its members after the snapshot's entry, as the group encodes them.
    pub members: Vec<u8>,
}

impl Group {
    /// The group and members of a Raft snapshot.
    pub fn of(snapshot: &raft_group::RaftSnapshot) -> Self {
        let mut members = Vec::new();
        snapshot.membership.encode(&mut members);
        Self { number: snapshot.group.0, members }
    }

    /// Reverses [`Group::of`]; `None` without members.
    pub(crate) fn raft_snapshot(&self, EntryId { index, term }: EntryId) -> Option<raft_group::RaftSnapshot> {
        let membership = Membership::decode(&self.members).ok().filter(|membership| !membership.members.is_empty())?;
        Some(raft_group::RaftSnapshot { group: GroupId(self.number), point: LogPoint { term, index }, membership })
    }
}

/// The progress since the last snapshot, which decides when the next one is due.
#[derive(Debug, Default)]
pub(super) struct SnapshotPace {
    entry_bytes: u64,
    /// The bytes of all entries since the replica was opened.
    applied_bytes: u64,
    /// How many erasures and purges were applied.
    erasures: u64,
    /// Whether there were any since the last snapshot was started.
    has_erased: bool,
    has_purged: bool,
    started_at: Moment,
    /// The length of the last snapshot.
    len: u64,
    /// The entry of the snapshot that is being written, and how many of `entry_bytes` it covers.
    making: Option<Box<(EntryId, u64)>>,
    /// `None` until a snapshot has damaged messages.
    damage: Option<Box<SnapshottedDamage>>,
}

/// The missing and lost messages that snapshots have recorded.
#[derive(Debug, Default)]
struct SnapshottedDamage {
    /// In the snapshot that is being written.
    making: SequenceSet,
    /// In the last one that this incarnation has made durable.
    durable: SequenceSet,
}

impl SnapshotPace {
    pub(super) fn record_erasure(&mut self, urgency: Urgency) {
        self.erasures = self.erasures.saturating_add(1);
        match urgency {
            Urgency::Low => self.has_purged = true,
            Urgency::High => self.has_erased = true,
        }
    }

    pub(super) fn record_entry(&mut self, len: usize) {
        self.entry_bytes = self.entry_bytes.saturating_add(len as u64);
        self.applied_bytes = self.applied_bytes.saturating_add(len as u64);
    }
}

impl Applied {
    /// Whether a snapshot is due because of the entries since the last one, or because removed and erased messages wait for it. The
    /// owner also makes one before the first entry, when the log needs space, and before a catch-up. A stream in memory has none.
    pub fn is_snapshot_due(&self, now: Moment) -> bool {
        let SnapshotPace { entry_bytes, started_at, len, ref making, .. } = self.snapshots;
        let waiting = self.store.blocks_awaiting_snapshot();
        making.is_none()
            && self.config.storage == jetstream_api::StorageType::File
            && (entry_bytes >= ENTRY_BYTES_MAX.max(len.saturating_mul(LEN_FACTOR))
                || waiting >= WAITING_BLOCKS_MAX
                || (self.awaits_snapshot() && started_at + WAIT_MAX <= now))
    }

    /// Whether the bytes of removed messages stay in the blocks or the log until the next snapshot.
    pub(crate) fn awaits_snapshot(&self) -> bool {
        self.config.storage == jetstream_api::StorageType::File
            && (self.snapshots.has_purged || self.store.blocks_awaiting_snapshot() > 0)
    }

    /// Starts a snapshot of the state after [`Applied::settled`], so never within a round. Any thread may run it while entries are
    /// applied; its outcome goes to [`Applied::handle_snapshot_written`]. `None` while another one is under way, and in memory.
    ///
    /// # Errors
    /// The store fails, or the replica has stopped.
    pub fn start_snapshot(&mut self, group: &Group, now: Moment) -> Result<Option<SnapshotWrite>, LocalFault> {
        self.check_running()?;
        if self.snapshots.making.is_some() {
            return Ok(None);
        }
        let (bytes, ids) = self.encode(group);
        let request = self.store.start_snapshot(bytes)?.map(|request| request.with_ids(ids));
        if request.is_some() {
            self.snapshots.making = Some(Box::new((self.settled, self.snapshots.entry_bytes)));
            self.snapshots.started_at = now;
            let damaged = self.damaged();
            if !damaged.is_empty() || self.snapshots.damage.is_some() {
                self.snapshots.damage.get_or_insert_default().making = damaged;
            }
        }
        Ok(request)
    }

    /// Takes the outcome of a snapshot. Returns its entry: the log may be compacted up to it. Maintenance of the store is due afterwards.
    ///
    /// # Errors
    /// The snapshot before still counts. The replica can continue unless [`Applied::failure`] says otherwise.
    pub fn handle_snapshot_written(&mut self, outcome: SnapshotOutcome) -> Result<EntryId, LocalFault> {
        let (entry, entry_bytes) = self.snapshots.making.take().map(|making| *making).unwrap_or_default();
        self.snapshots.len = self.store.handle_snapshot_written(outcome)?;
        self.snapshots.entry_bytes -= entry_bytes;
        if let Some(damage) = &mut self.snapshots.damage {
            damage.durable = std::mem::take(&mut damage.making);
        }
        Ok(entry)
    }

    /// Returns the messages that are missing or lost.
    pub(crate) fn damaged(&self) -> SequenceSet {
        let mut damaged = self.store.lost().seqs.clone();
        let missing = self.store.missing().into_iter().flat_map(SequenceSet::ranges);
        for (first, last) in missing {
            damaged.insert_range(first, last);
        }
        damaged
    }

    /// Whether a restart would know that a message is damaged. Otherwise the limits would count it again, or the log would restore it.
    pub(crate) fn is_snapshotted_as_damaged(&self, seq: u64) -> bool {
        self.snapshots.damage.as_ref().is_some_and(|damage| damage.durable.contains(seq))
    }

    /// Stops cleanly: makes a snapshot, and writes `index.db` for nats-server and the offline commands. It writes neither while
    /// another snapshot is under way.
    ///
    /// # Errors
    /// The store fails, or the replica has stopped. The last durable snapshot is good all the same.
    pub fn stop(mut self, group: &Group) -> Result<(), LocalFault> {
        self.snapshot_now(group)?;
        Ok(self.store.stop()?)
    }

    /// Takes the state after [`Applied::settled`] for a transfer, and keeps its blocks. It writes no snapshot.
    ///
    /// The message IDs are apart, so that those which expire need not stay for the whole transfer.
    pub(crate) fn hold_snapshot(&mut self, group: &Group) -> Result<(HeldSnapshot, SnapshotIds), LocalFault> {
        self.check_running()?;
        let (bytes, ids) = self.encode(group);
        Ok((self.store.hold_snapshot(bytes)?, ids))
    }

    /// Passes the log's own entries up to that of a snapshot. Returns whether the state is the one of the snapshot: not within a round.
    pub(crate) fn settles_at(&mut self, snapshot: &raft_group::RaftSnapshot) -> bool {
        self.skip_to(EntryId { index: snapshot.point.index, term: snapshot.point.term });
        self.settled.index == snapshot.point.index
    }

    /// Continues from the bytes that a replica has added to a snapshot, on a store in the state of that snapshot.
    ///
    /// # Errors
    /// The bytes are damaged or from a newer version, or the store fails.
    pub fn at_snapshot(stream: &str, bytes: &[u8], store: Box<dyn ReplicaStore>) -> Result<Self, LocalFault> {
        let (_, entry, config, rest) = decode(bytes).map_err(LocalFault::Snapshot)?;
        Self::resume(read_config(stream, config)?, store, entry, rest)
    }

    /// The same for a snapshot whose message IDs may be apart from those bytes.
    pub(crate) fn at_fetched(
        stream: &str,
        snapshot: &StoreSnapshot,
        store: Box<dyn ReplicaStore>,
    ) -> Result<Self, LocalFault> {
        let mut applied = Self::at_snapshot(stream, &snapshot.replica, store)?;
        if let Some(ids) = &snapshot.ids {
            applied.ids = MessageIds(ids.pages.clone());
        }
        Ok(applied)
    }

    fn resume(
        config: StreamConfig,
        store: Box<dyn ReplicaStore>,
        entry: EntryId,
        rest: Rest,
    ) -> Result<Self, LocalFault> {
        let mut applied = Self::new(config, store)?;
        applied.last = entry;
        applied.settled = entry;
        applied.time = rest.time;
        applied.ids = rest.ids;
        applied.reprieve = rest.reprieve;
        applied.is_releasing = rest.flags & IS_RELEASING != 0;
        applied.store.set_memory_sizes(rest.flags & 1 != 0);
        applied.config_version = rest.config_version;
        applied.digests.hash = rest.hash;
        applied.inexact_index = rest.inexact_index;
        applied.lineage = rest.lineage;
        applied.record_purged();
        applied.record_if_inexact();
        applied.snapshots.erasures = rest.erasures;
        if !Bug::ConsumersNotInSnapshot.is_on() {
            for (slot, consumer) in rest.consumers {
                applied.put_consumer(slot, consumer);
            }
        }
        Ok(applied)
    }

    /// How many bytes of entries were applied since the replica was opened.
    pub(crate) fn applied_bytes(&self) -> u64 {
        self.snapshots.applied_bytes
    }

    /// Returns how many erasures and purges were applied, or 0 while any of them waits for a snapshot.
    pub(crate) fn cleared_erasures(&self) -> u64 {
        let SnapshotPace { erasures, has_erased, has_purged, .. } = self.snapshots;
        if has_erased || has_purged { 0 } else { erasures }
    }

    /// Returns the urgency of the erasures and purges since the last call. The log must not keep the entries before the next
    /// snapshot then.
    pub(crate) fn take_erasures(&mut self) -> Option<Urgency> {
        let erased = std::mem::take(&mut self.snapshots.has_erased).then_some(Urgency::High);
        let purged = std::mem::take(&mut self.snapshots.has_purged).then_some(Urgency::Low);
        erased.or(purged)
    }

    /// Makes a snapshot on this thread, unless another one is under way.
    pub(crate) fn snapshot_now(&mut self, group: &Group) -> Result<(), LocalFault> {
        let Some(request) = self.start_snapshot(group, self.snapshots.started_at)? else { return Ok(()) };
        self.handle_snapshot_written(request.run()).map(|_| ())
    }

    /// Returns the replica's bytes with an empty list of message IDs, and the IDs that belong there.
    fn encode(&self, group: &Group) -> (Vec<u8>, SnapshotIds) {
        let mut bytes = vec![self.level().0 | self.inexact_index.map_or(0, |_| INEXACT)];
        let out = &mut bytes;
        if let Some(index) = self.inexact_index {
            put_uvarint(out, index);
        }
        put_uvarint(out, group.number);
        put_counted(out, &group.members);
        put_uvarint(out, self.settled.index);
        put_uvarint(out, self.settled.term);
        put_time(out, self.time);
        put_counted(out, &json::encode(self.config()));
        put_uvarint(out, self.config_version.map_or(0, |version| version.saturating_add(1)));
        put_uvarint(out, self.digests.hash);
        put_uvarint(out, self.snapshots.erasures);
        put_uvarint(out, self.consumers.len() as u64);
        for (slot, consumer) in &self.consumers {
            put_uvarint(out, *slot);
            put_counted(out, consumer.name.as_bytes());
            put_time(out, consumer.created);
            put_counted(out, &consumer.json);
            put_consumer_config(out, consumer.store.config());
            let has_skipped = consumer.skipped_to > 0;
            out.push(u8::from(consumer.store.is_set()) | if has_skipped { HAS_SKIPPED } else { 0 });
            if has_skipped {
                put_uvarint(out, consumer.skipped_to);
            }
            consumer.state().encode_exact(out);
        }
        // The IDs cannot be read from the blocks, since their messages may be removed already. A replica without them would,
        // as the leader, store a repeated message a second time.
        let pages = if Bug::IdsNotInSnapshot.is_on() { IdPages::default() } else { self.id_pages() };
        let ids = SnapshotIds { offset: out.len(), pages };
        put_uvarint(out, 0);
        if self.level() >= Level::FOURTH {
            out.push(u8::from(self.store.config().has_memory_sizes) | if self.is_releasing { IS_RELEASING } else { 0 });
            let mut reprieve = Vec::new();
            put_reprieve(&mut reprieve, self.reprieve.as_deref().copied());
            put_counted(out, &reprieve);
        }
        self.lineage.encode(out);
        (bytes, ids)
    }
}

/// The flag of a consumer whose filters have skipped messages.
const HAS_SKIPPED: u8 = 2;
/// The flag of a stream that has yet to remove the messages of a deleted consumer.
const IS_RELEASING: u8 = 2;

/// The snapshot that a replica finds when it starts. Nothing is cut off before [`FoundSnapshot::open`].
#[derive(Debug)]
pub struct FoundSnapshot {
    /// The group whose log it refers to.
    pub group: Group,
    /// The last entry that it includes.
    pub entry: EntryId,
    /// The stream's configuration after that entry.
    pub config: StreamConfig,
    location: StoreLocation,
    snapshot: StoreSnapshot,
    rest: Rest,
}

/// What only [`Applied`] needs of a snapshot.
#[derive(Debug)]
struct Rest {
    level: Level,
    inexact_index: Option<u64>,
    hash: u64,
    erasures: u64,
    config_version: Option<u64>,
    time: Timestamp,
    consumers: Vec<(u64, AppliedConsumer)>,
    ids: MessageIds,
    flags: u8,
    reprieve: Option<Box<store::Reprieve>>,
    lineage: Lineage,
}

impl FoundSnapshot {
    /// Reads the snapshot of a stream; `None` if it has none.
    ///
    /// # Errors
    /// It is damaged or from a newer version, the key does not fit, or the disk fails.
    pub fn read(location: StoreLocation, stream: &str) -> Result<Option<Self>, LocalFault> {
        let Some(mut snapshot) = FileStore::read_snapshot(&location, stream, find_ids)? else { return Ok(None) };
        let bytes = std::mem::take(&mut snapshot.replica);
        let (group, entry, config, mut rest) = decode(&bytes).map_err(LocalFault::Snapshot)?;
        if let Some(ids) = snapshot.ids.take() {
            rest.ids = MessageIds(ids.pages);
        }
        Ok(Some(Self { group, entry, config: read_config(stream, config)?, location, snapshot, rest }))
    }

    /// The snapshot as its group knows it; `None` if it was made before the replica knew its group.
    pub fn raft_snapshot(&self) -> Option<raft_group::RaftSnapshot> {
        self.group.raft_snapshot(self.entry)
    }

    /// What the snapshot says about the messages.
    pub fn stored(&self) -> &StoreSnapshot {
        &self.snapshot
    }

    /// The consumers with their slots, oldest first.
    pub fn consumers(&self) -> &[(u64, AppliedConsumer)] {
        &self.rest.consumers
    }

    pub(crate) fn lineage(&self) -> &Lineage {
        &self.rest.lineage
    }

    /// Opens the replica in the state of the snapshot, and cuts off what its blocks hold after that. So the caller must have checked that
    /// the log continues from [`FoundSnapshot::entry`] without a gap. `local` has this server's settings for the store.
    ///
    /// # Errors
    /// The blocks do not fit the snapshot, and nothing was cut off; or the disk fails.
    pub fn open(self, local: &StoreConfig) -> Result<Applied, LocalFault> {
        let Self { entry, config, location, snapshot, rest, .. } = self;
        let store = FileStore::open_at_snapshot(location, configured(local, &config), snapshot)?;
        Applied::resume(config, store.boxed(), entry, rest)
    }

    /// As [`FoundSnapshot::open`], but the messages of blocks that do not fit count as missing.
    pub(crate) fn salvage(self, local: &StoreConfig) -> Result<Applied, LocalFault> {
        let Self { entry, config, location, snapshot, rest, .. } = self;
        let store = FileStore::salvage_at_snapshot(location, configured(local, &config), snapshot)?;
        Applied::resume(config, store.boxed(), entry, rest)
    }
}

/// Returns the Raft snapshot, the configuration and the lineage in the bytes that a replica has added to a snapshot.
pub(crate) fn describe_snapshot(
    stream: &str,
    bytes: &[u8],
) -> Result<(raft_group::RaftSnapshot, StreamConfig, Lineage), LocalFault> {
    let (group, entry, config, rest) = decode(bytes).map_err(LocalFault::Snapshot)?;
    let snapshot = group
        .raft_snapshot(entry)
        .ok_or(LocalFault::Snapshot(FormatError::Inconsistent { what: "it has no members" }))?;
    Ok((snapshot, read_config(stream, config)?, rest.lineage))
}

/// Returns the group, the last entry, the consumers, and whether a leader has configured the state, from the bytes that a replica has
/// added to a snapshot.
pub(crate) fn snapshotted_consumers(
    bytes: &[u8],
) -> Result<(GroupId, EntryId, BTreeMap<u64, AppliedConsumer>, bool), FormatError> {
    let (group, entry, _, rest) = decode(bytes)?;
    Ok((GroupId(group.number), entry, rest.consumers.into_iter().collect(), rest.config_version.is_some()))
}

/// The [`FindIds`](store_format::snapshot::FindIds) of replicas.
pub(crate) fn find_ids(bytes: &[u8]) -> Option<usize> {
    let cursor = &mut Cursor::new(bytes);
    decode_before_ids(cursor).ok()?;
    Some(bytes.len() - cursor.remaining())
}

fn decode(bytes: &[u8]) -> Result<(Group, EntryId, &[u8], Rest), FormatError> {
    let cursor = &mut Cursor::new(bytes);
    let (group, entry, config, mut rest) = decode_before_ids(cursor)?;
    rest.ids = MessageIds::decode(cursor)?;
    if rest.level >= Level::FOURTH {
        rest.flags = cursor.u8("the flags of the stream")?;
        rest.reprieve = reprieve(&mut Cursor::new(cursor.counted("the reprieve")?))?.map(Box::new);
    }
    if rest.level >= Level::THIRD {
        rest.lineage = Lineage::decode(cursor)?;
    }
    Ok((group, entry, config, rest))
}

/// Leaves the message IDs and the later fields empty.
fn decode_before_ids<'a>(cursor: &mut Cursor<'a>) -> Result<(Group, EntryId, &'a [u8], Rest), FormatError> {
    let first = cursor.u8("the level")?;
    let level = first & !INEXACT;
    check_level(level)?;
    let inexact_index = (first != level).then(|| number(cursor)).transpose()?;
    let group = Group { number: number(cursor)?, members: cursor.counted("the members")?.to_vec() };
    let entry = EntryId { index: number(cursor)?, term: number(cursor)? };
    let last_time = time(cursor)?;
    let config = cursor.counted("the configuration")?;
    let config_version = number(cursor)?.checked_sub(1);
    let hash = number(cursor)?;
    let erasures = number(cursor)?;
    let mut consumers = Vec::new();
    for _ in 0..number(cursor)? {
        let slot = number(cursor)?;
        let name = name(cursor.counted("a consumer's name")?)?.to_owned();
        let created = time(cursor)?;
        let json = cursor.counted("a consumer's configuration")?.to_vec();
        let config = consumer_config(cursor)?;
        let flags = cursor.u8("a consumer")?;
        let is_set = flags & !HAS_SKIPPED != 0;
        let skipped_to = if flags & HAS_SKIPPED == 0 { 0 } else { number(cursor)? };
        let store = MemoryConsumerStore::with_state(config, ConsumerState::decode_exact(cursor)?, is_set);
        consumers.push((
            slot,
            AppliedConsumer { name, created, json, last_active: store::LastActive::default(), skipped_to, store },
        ));
    }
    Ok((
        group,
        entry,
        config,
        Rest {
            level: Level(level),
            inexact_index,
            hash,
            erasures,
            config_version,
            time: last_time,
            consumers,
            ids: MessageIds::default(),
            flags: 0,
            reprieve: None,
            lineage: Lineage::default(),
        },
    ))
}

#[cfg(test)]
mod tests {
    use store::MemoryStore;

    use super::*;

    /// The replica's bytes as the file has them.
    fn encoded(applied: &Applied) -> Vec<u8> {
        let (mut bytes, SnapshotIds { offset, pages }) = applied.encode(&Group { number: 21, members: b"m".to_vec() });
        assert_eq!(find_ids(&bytes), Some(offset));
        let mut ids = vec![u8::try_from(pages.len()).expect("they are few")];
        (0..pages.len()).for_each(|place| pages.encode_at(place, &mut ids));
        bytes.splice(offset..=offset, ids);
        bytes
    }

    #[test]
    fn the_bytes_of_a_replica_in_its_snapshot_stay() {
        let mut config = Vec::new();
        put_counted(&mut config, &json::encode(&StreamConfig { name: "S".to_owned(), ..StreamConfig::default() }));
        // At level 2, message 4 is the head of the key `k`, and is dying for the reason `r`.
        let of_level_two = [&[0xff; 9][..], &[1, 1, 1, 2, 1, 4, 1, b'k', 1, 4, 1, b'r']].concat();
        let forms: [(&[u8], &[u8]); 4] =
            [(&[1], &[]), (&[0x81, 8], &[]), (&[2], &of_level_two), (&[0x82, 8], &of_level_two)];
        for (first, switches) in forms {
            let consumer =
                [&[7, 1, b'C', 4, 2, b'{', b'}', 1, 9, 1], switches, &[1, 2, 3, 4, 1, 4, 3, 6, 1, 4, 5]].concat();
            let bytes =
                [first, &[21, 1, b'm', 9, 5, 6], &config, &[11, 12, 13, 1], &consumer, &[1, 14, 6, 1, b'i']].concat();
            let applied =
                Applied::at_snapshot("S", &bytes, Box::new(MemoryStore::new(StoreConfig::new("S")))).expect("known");
            let (slot, found) = applied.consumers().next().expect("it has one");
            assert_eq!((applied.settled(), applied.time().nanos()), (EntryId { index: 9, term: 5 }, 3));
            assert_eq!(
                (applied.config_version(), applied.digests.hash, applied.snapshots.erasures),
                (Some(10), 12, 13)
            );
            assert_eq!((slot, found.name.as_str(), found.state().delivered.stream_seq), (7, "C", 4));
            let head = found.state().ordered().map(|it| (&*it.positions, &*it.heads[&4], &*it.dying[&4]));
            assert_eq!(head, (!switches.is_empty()).then_some((&[2][..], &b"k"[..], &b"r"[..])));
            assert_eq!(encoded(&applied), bytes);
        }
        assert!(decode(&[Level::SUPPORTED.0 + 1]).is_err_and(|error| error.is_newer()));
    }

    #[test]
    fn the_bytes_of_a_snapshot_of_level_three_stay() {
        let mut config = Vec::new();
        put_counted(&mut config, &json::encode(&StreamConfig { name: "S".to_owned(), ..StreamConfig::default() }));
        // The flags are 3, and the filters have skipped to message 17.
        let consumer = [7, 1, b'C', 4, 2, b'{', b'}', 1, 9, 3, 17, 1, 2, 3, 4, 1, 4, 3, 6, 1, 4, 5];
        let lineage = [20, 2, 4, 21, 5, 9];
        for first in [&[3][..], &[0x83, 8]] {
            let bytes = [first, &[21, 1, b'm', 9, 5, 6], &config, &[11, 12, 13, 1], &consumer, &[0], &lineage].concat();
            let applied =
                Applied::at_snapshot("S", &bytes, Box::new(MemoryStore::new(StoreConfig::new("S")))).expect("known");
            assert_eq!(applied.consumers().next().map(|(_, found)| found.skipped_to), Some(17));
            let last = applied.lineage.last().expect("it has two");
            assert_eq!((last.group.0, last.point.term, last.point.index), (21, 5, 9));
            assert_eq!(encoded(&applied), bytes);
        }
    }

    #[test]
    fn the_bytes_of_a_snapshot_of_level_four_stay() {
        let mut config = Vec::new();
        put_counted(&mut config, &json::encode(&StreamConfig { name: "S".to_owned(), ..StreamConfig::default() }));
        let forms: [(&[u8], _); 3] = [
            (&[1, 0], (true, false, None)),
            (&[2, 0], (false, true, None)),
            (&[0, 3, 6, 20, 7], (false, false, Some(7))),
        ];
        for (added, meaning) in forms {
            let bytes = [&[4, 21, 1, b'm', 9, 5, 6][..], &config, &[11, 12, 13, 0, 0], added, &[21, 5, 9]].concat();
            let applied =
                Applied::at_snapshot("S", &bytes, Box::new(MemoryStore::new(StoreConfig::new("S")))).expect("known");
            let delay = applied.reprieve.as_ref().map(|reprieve| reprieve.delay.as_nanos());
            assert_eq!((applied.store.config().has_memory_sizes, applied.is_releasing, delay), meaning);
            assert_eq!(encoded(&applied), bytes);
        }
    }
}
