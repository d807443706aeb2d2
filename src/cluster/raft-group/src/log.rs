//! The log that all groups of a server share, and what it stores.

use bytes::Bytes;
use raft::eraftpb::{self, EntryType};

use crate::codec::{Decoded, Reader, decode_all, put};
use crate::error::{Result, WireError};
use crate::ids::{GroupId, Incarnation, LogIndex, LogPoint, PeerId, StreamId, Term};
use crate::log_trust::DataLossCause;
use crate::membership::Membership;

/// The logs of many peers. One caller writes at a time; any thread may read.
pub trait RaftLog: Send + Sync {
    /// Makes changes in order, all or none, with one sync if any of them needs it.
    ///
    /// # Errors
    /// [`Error::Stopped`](crate::Error::Stopped), for good. The caller confirms no write, drops all local peers, and
    /// sends a complete, empty list of [`Leaders`](crate::Leaders) to all servers.
    fn write(&self, changes: &[LogChange]) -> Result<()>;

    /// Syncs what was only written.
    fn sync(&self) -> Result<()>;

    /// Reads at least the first of the requested entries.
    ///
    /// # Errors
    /// [`Error::Unreadable`](crate::Error::Unreadable).
    fn read(&self, read: &LogRead) -> Result<Vec<Entry>>;

    /// Returns the states of all logs, ordered by peer.
    fn states(&self) -> Vec<LogState>;

    /// Reads a whole log, up to the first entry that is damaged or missing.
    fn load(&self, state: LogState) -> StoredLog {
        let mut entries: Vec<Entry> = Vec::new();
        let mut first = state.start.index + 1;
        while first <= state.last {
            let read = LogRead { peer: state.identity.peer, first, last: state.last, bytes_max: 1 << 20 };
            let Ok(more) = self.read(&read) else { break };
            first += more.len() as u64;
            entries.extend(more);
        }
        StoredLog { state, entries }
    }

    /// Returns a number that grows with each sync and survives restarts. Server heartbeats carry it.
    fn synced_position(&self) -> u64;

    /// Returns what showed, when the log was opened, that it has lost synced data.
    ///
    /// The caller passes it to [`LogTrust::start`](crate::LogTrust::start) before the first write.
    fn loss(&self) -> Option<DataLossCause>;
}

/// The content of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Payload {
    /// Bytes of the caller. Leaders also append empty ones, which are not applied.
    Data(Bytes),
    /// The next membership.
    Membership(Membership),
}

/// One entry of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Its term and index.
    pub point: LogPoint,
    pub payload: Payload,
}

impl Entry {
    /// Converts to the raft crate's entry. A membership is in our format, which that crate never parses.
    pub(crate) fn to_raft(&self) -> eraftpb::Entry {
        let (entry_type, data) = match &self.payload {
            Payload::Data(data) => (EntryType::EntryNormal, data.clone()),
            Payload::Membership(membership) => {
                let mut data = Vec::new();
                membership.encode(&mut data);
                (EntryType::EntryConfChangeV2, data.into())
            }
        };
        eraftpb::Entry { entry_type, term: self.point.term, index: self.point.index, data, ..Default::default() }
    }

    pub(crate) fn from_raft(entry: eraftpb::Entry) -> Decoded<Self> {
        let payload = match entry.entry_type {
            EntryType::EntryNormal => Payload::Data(entry.data),
            EntryType::EntryConfChangeV2 => Payload::Membership(Membership::decode(&entry.data)?),
            EntryType::EntryConfChange => return Err(WireError::Invalid("kind of entry")),
        };
        Ok(Self { point: LogPoint { term: entry.term, index: entry.index }, payload })
    }

    /// Returns what the entry counts towards limits: its data, and a flat rate for the rest.
    pub(crate) fn cost_bytes(&self) -> u64 {
        match &self.payload {
            Payload::Data(data) => 64 + data.len() as u64,
            Payload::Membership(_) => 64,
        }
    }
}

/// The position of a snapshot in the log of a group, with the members at that position. The caller stores it with the
/// state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftSnapshot {
    pub group: GroupId,
    /// The last entry that the state includes.
    pub point: LogPoint,
    /// The members at that entry.
    pub membership: Membership,
}

impl RaftSnapshot {
    /// Appends `group, term, index` as varints, then the membership.
    pub fn encode(&self, out: &mut Vec<u8>) {
        put(out, &[self.group.0, self.point.term, self.point.index]);
        self.membership.encode(out);
    }

    /// Reverses [`Self::encode`].
    ///
    /// # Errors
    /// The bytes are malformed.
    pub fn decode(bytes: &[u8]) -> std::result::Result<Self, WireError> {
        decode_all(bytes, Self::read)
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Decoded<Self> {
        let snapshot =
            Self { group: GroupId(reader.number()?), point: reader.point()?, membership: Membership::read(reader)? };
        let is_valid = snapshot.point.index > 0 && snapshot.point.term > 0 && !snapshot.membership.members.is_empty();
        if is_valid { Ok(snapshot) } else { Err(WireError::Invalid("mark")) }
    }
}

/// The owner of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogIdentity {
    pub stream: StreamId,
    pub group: GroupId,
    /// The member.
    pub peer: PeerId,
    /// The incarnation of the server that created the log.
    pub incarnation: Incarnation,
}

/// Everything about a log but its entries. Each write stores all of it. A later level may only add fields at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogState {
    /// The owner of the log.
    pub identity: LogIdentity,
    pub term: Term,
    /// The vote in that term.
    pub vote: Option<PeerId>,
    /// The commit index.
    ///
    /// It is stored with every write because memberships take effect when they are applied. With an outdated one, a
    /// restarted replica could win an election among outdated members, and a term would have two leaders.
    pub commit: LogIndex,
    /// The entry before the first one.
    pub start: LogPoint,
    /// The last entry. Whatever is stored after it is void.
    pub last: LogIndex,
}

impl LogState {
    pub(crate) fn empty(identity: LogIdentity) -> Self {
        Self { identity, term: 0, vote: None, commit: 0, start: LogPoint::default(), last: 0 }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(64);
        let LogIdentity { stream, group, peer, incarnation } = self.identity;
        put(&mut out, &[stream.0, group.0, peer.0, incarnation.0, self.term, self.vote.map_or(0, |vote| vote.0)]);
        put(&mut out, &[self.commit, self.start.term, self.start.index, self.last]);
        out
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Decoded<Self> {
        let stream = StreamId(reader.number()?);
        let group = GroupId(reader.number()?);
        let identity =
            LogIdentity { stream, group, peer: PeerId(reader.number()?), incarnation: Incarnation(reader.number()?) };
        let term = reader.counter()?;
        let vote = Some(PeerId(reader.number()?)).filter(|vote| vote.0 != 0);
        let state =
            Self { identity, term, vote, commit: reader.counter()?, start: reader.point()?, last: reader.counter()? };
        let is_valid = identity.peer.0 != 0 && state.start.index <= state.last && state.commit <= state.last;
        if is_valid { Ok(state) } else { Err(WireError::Invalid("state of a log")) }
    }
}

/// A log as it was found at startup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredLog {
    pub state: LogState,
    /// The entries after `state.start`, up to `state.last` or the first gap.
    pub entries: Vec<Entry>,
}

impl StoredLog {
    /// Returns the last entry that could be read.
    pub fn end(&self) -> LogPoint {
        self.entries.last().map_or(self.state.start, |entry| entry.point)
    }

    /// Returns about how much memory the entries take.
    pub fn len_bytes(&self) -> u64 {
        self.entries.iter().map(Entry::cost_bytes).sum()
    }

    /// Makes the log continue from `point`, unless it already contains that entry.
    ///
    /// A snapshot is installed before the log is reset, so a crash can leave a snapshot that supersedes the log.
    pub(crate) fn continue_from(&mut self, point: LogPoint) {
        let state = &mut self.state;
        if point != state.start && self.entries.iter().all(|entry| entry.point != point) {
            self.entries.clear();
            state.start = point;
            state.last = point.index;
            state.commit = point.index;
        }
        if state.term < point.term {
            state.term = point.term;
            state.vote = None;
        }
        state.commit = state.commit.max(point.index);
    }
}

/// A change to the log of one peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogChange {
    /// Stores a state and entries. The caller confirms it with [`handle_written`](crate::LocalPeer::handle_written).
    Write(LogWrite),
    Remove(PeerId),
}

impl LogChange {
    /// Whether the change is complete only after a sync.
    pub fn must_sync(&self) -> bool {
        matches!(self, Self::Write(write) if write.must_sync)
    }

    /// Returns about how many bytes the change adds to the log.
    pub fn len_bytes(&self) -> u64 {
        let entries = if let Self::Write(write) = self { &write.entries[..] } else { &[] };
        128 + entries.iter().map(Entry::cost_bytes).sum::<u64>()
    }
}

/// A new state of a log, with new entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogWrite {
    /// Counts the writes of this peer since the server started.
    pub number: u64,
    /// The state after this write.
    pub state: LogState,
    /// Whether `state.start` has moved, so that the entries up to it are dropped first.
    pub compacts: bool,
    /// Entries, which replace all from the index of the first one on.
    pub entries: Vec<Entry>,
    /// Whether the write is complete only after a sync.
    pub must_sync: bool,
}

/// A request for entries that are no longer in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogRead {
    pub peer: PeerId,
    /// The first entry.
    pub first: LogIndex,
    /// The last entry that is of use.
    pub last: LogIndex,
    /// The read ends with the entry that reaches this size.
    pub bytes_max: u64,
}

impl LogRead {
    /// Performs the read with a function that reads one entry.
    pub(crate) fn collect(&self, mut entry_at: impl FnMut(LogIndex) -> Option<Entry>) -> Result<Vec<Entry>> {
        let mut entries = Vec::new();
        let mut bytes = 0;
        for entry in (self.first..=self.last).map_while(&mut entry_at) {
            bytes += entry.cost_bytes();
            entries.push(entry);
            if bytes >= self.bytes_max {
                break;
            }
        }
        if entries.is_empty() {
            Err(crate::Error::Unreadable { peer: self.peer, index: self.first })
        } else {
            Ok(entries)
        }
    }
}
