//! [`LogTrust`]: the durable record of which logs may have lost writes, and of which groups this server has closed.
//!
//! Raft assumes that a peer never forgets a vote or an entry that it has acknowledged. A peer that does can elect a
//! second leader in a term, or one that lacks committed entries. So a log that may have lost either is *untrusted*, and
//! its peer ID is never used again.
//!
//! The file `doubt` is replaced as a whole. It holds varints and ends with their crc32c: format 1, server, incarnation,
//! the first trusted incarnation, the same for the meta group, the first incarnation with this ID, the machine's boot
//! ID if entries are not synced, the untrusted peers, and (stream, closed group).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clock::{Rng, Timestamp};
use disk::Disk;

use crate::assignment::Assignment;
use crate::bugs::Bug;
use crate::codec::{Decoded, Reader, checked, decode_all, put, with_checksum};
use crate::error::{Error, Result, WireError};
use crate::ids::{GroupId, Incarnation, PeerId, ServerId, StreamId};
use crate::log::{LogIdentity, LogState, RaftLog};
use crate::message::ServerHeartbeat;

const FILE: &str = "doubt";
const FORMAT: u64 = 1;
const FILE_BYTES_MAX: u64 = 1 << 30;

/// Why a replica, or every replica of a server, is untrusted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataLossCause {
    /// The log ends before the position recorded as synced.
    LogTruncated,
    /// A file of the log is missing.
    FileMissing,
    /// A file of the log, or the record of its synced position, is damaged.
    FileDamaged,
    /// An entry cannot be read.
    EntryUnreadable,
    /// The snapshot is damaged or missing, or the log does not continue from it.
    SnapshotDoesNotFit,
    /// Another server remembers more of this server's log than the log holds.
    PeerRemembersMore,
    /// Entries were not synced, and the machine restarted without a clean stop.
    MachineRestarted,
    /// The file `doubt` is missing or damaged, so the server has a new ID.
    NewServer,
    /// A committed membership does not follow from the one before it.
    ImpossibleMembership,
    /// The caller found that the replica's state differs from that of the others.
    StateDiffers,
    /// A quorum has committed other entries than this replica, as after most servers were restored from old images.
    OtherHistory,
}

impl fmt::Display for DataLossCause {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::LogTruncated => "the Raft log ends before the position that was synced",
            Self::FileMissing => "a file of the Raft log is missing",
            Self::FileDamaged => "a file of the Raft log is damaged",
            Self::EntryUnreadable => "an entry of the Raft log cannot be read",
            Self::SnapshotDoesNotFit => "the Raft log does not continue from the snapshot",
            Self::PeerRemembersMore => "another server remembers a later state of the Raft log",
            Self::MachineRestarted => "the machine restarted while the Raft log was not synced",
            Self::NewServer => "the server has no record of an earlier run",
            Self::ImpossibleMembership => "the Raft log holds an impossible membership change",
            Self::StateDiffers => "the replica differs from the others",
            Self::OtherHistory => "the other servers have committed another history",
        })
    }
}

/// A durable record that limits where this server may take part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrustRecord {
    /// This peer never takes part again.
    Untrusted(PeerId, DataLossCause),
    /// The server never takes part again in this group of the stream, or in an earlier one.
    Closed(StreamId, GroupId),
    /// The meta log has dropped the stream, so its closed groups need no record.
    Dropped(StreamId),
}

/// The circumstances in which a server starts.
#[derive(Clone, Copy, Debug)]
pub struct Start {
    /// The wall clock. It keeps incarnation numbers increasing when a disk is restored from an image.
    pub time: Timestamp,
    /// Whether all groups of this incarnation have [`Settings::syncs_entries`](crate::Settings::syncs_entries).
    pub syncs_entries: bool,
    /// A hash of the operating system's boot ID.
    pub machine_boot: u64,
}

/// The identity of a server, its untrusted logs and its closed groups. Every change is synced before its method
/// returns.
///
/// A clone is for reading only.
#[derive(Clone, Debug)]
pub struct LogTrust {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    record: Record,
    position_at_start: u64,
    cause: Option<DataLossCause>,
    has_other_history: bool,
}

#[derive(Clone, Debug, Default)]
struct Record {
    server: ServerId,
    incarnation: Incarnation,
    /// The incarnation in which the server got its ID, or has found that it had another history than its cluster.
    first_incarnation: Incarnation,
    /// Logs that an earlier incarnation created are untrusted.
    trusted_since: Incarnation,
    /// The same for the meta group, whose log is synced even if the others are not.
    meta_trusted_since: Incarnation,
    unsynced_on: Option<u64>,
    untrusted: BTreeSet<PeerId>,
    closed: BTreeMap<StreamId, GroupId>,
}

impl LogTrust {
    /// Checks that no newer build has written the record in `directory`. The caller does this before it opens the log, which
    /// would repair what it does not understand.
    ///
    /// # Errors
    /// [`Error::Newer`]; the file cannot be read.
    pub fn check_format(disk: &dyn Disk, directory: &Path) -> Result<()> {
        Record::load(disk, &directory.join(FILE)).map(drop)
    }

    /// Returns the [`Start::machine_boot`] of a server that did not sync its entries, and has not stopped cleanly.
    pub fn unsynced_on(disk: &dyn Disk, directory: &Path) -> Result<Option<u64>> {
        Ok(Record::load(disk, &directory.join(FILE))?.and_then(|record| record.unsynced_on))
    }

    /// Reads the record in `directory`, checks whether the logs may have lost writes, and syncs the result.
    ///
    /// The caller does this after it has opened `log` and before any group starts.
    ///
    /// # Errors
    /// The file cannot be read or written, or is [newer](Error::Newer). A damaged file is no error: the server gets a
    /// new ID.
    pub fn start(
        disk: Arc<dyn Disk>,
        directory: &Path,
        log: &dyn RaftLog,
        start: Start,
        rng: &mut Rng,
    ) -> Result<Self> {
        let path = directory.join(FILE);
        let found = Record::load(&*disk, &path)?;
        let cause = match &found {
            None => Some(DataLossCause::NewServer),
            Some(record) if record.unsynced_on.is_some_and(|machine| machine != start.machine_boot) => {
                Some(DataLossCause::MachineRestarted)
            }
            Some(_) => log.loss(),
        };
        let mut record = found.unwrap_or_else(|| Record { server: ServerId(rng.next_u64()), ..Record::default() });
        let logs: BTreeMap<_, _> =
            log.states().iter().map(|state| (state.identity.peer, state.identity.incarnation)).collect();
        let last_incarnation = logs.values().fold(record.incarnation, |last, incarnation| last.max(*incarnation));
        let time = start.time.nanos().unsigned_abs();
        // Other servers detect a restart by a new incarnation number. `last + 1` is not safe: a disk restored from an
        // image would reuse a number. Use the wall clock, or a random step if the clock has gone back.
        record.incarnation = Incarnation(if time > last_incarnation.0 {
            time
        } else {
            last_incarnation.0.saturating_add(1 + rng.below(1 << 30))
        });
        if cause == Some(DataLossCause::NewServer) {
            record.first_incarnation = record.incarnation;
        }
        if cause.is_some() {
            record.trusted_since = record.incarnation;
        }
        if cause.filter(|it| *it != DataLossCause::MachineRestarted).or(log.loss()).is_some() {
            record.meta_trusted_since = record.incarnation;
        }
        record.unsynced_on = (!start.syncs_entries).then_some(start.machine_boot);
        record.untrusted.retain(|peer| logs.contains_key(peer));
        disk.create_dir_all(directory)?;
        // Without its directory, the server would lose its ID and its log.
        disk::sync_path(&*disk, directory)?;
        let log_trust =
            Self { disk, path, record, position_at_start: log.synced_position(), cause, has_other_history: false };
        log_trust.store()?;
        Ok(log_trust)
    }

    /// Returns the ID of this server.
    pub fn server(&self) -> ServerId {
        self.record.server
    }

    /// Returns the number of this incarnation.
    pub fn incarnation(&self) -> Incarnation {
        self.record.incarnation
    }

    /// Returns why this incarnation distrusts all earlier logs, if it does.
    pub fn cause(&self) -> Option<DataLossCause> {
        self.cause
    }

    /// Whether this incarnation has found that a quorum has another history than one of its logs.
    pub fn has_other_history(&self) -> bool {
        self.has_other_history
    }

    /// Whether a log may have lost a vote or an acknowledged entry.
    pub fn distrusts(&self, log: &LogIdentity) -> bool {
        let record = &self.record;
        let since = if log.stream == StreamId::META { record.meta_trusted_since } else { record.trusted_since };
        !Bug::DistrustIgnored.is_on() && (log.incarnation < since || record.untrusted.contains(&log.peer))
    }

    /// Whether a log was created under the present server ID.
    ///
    /// A server that has lost its ID is in no membership. That must not count as evidence for deleting the replicas
    /// that it had under the old ID. The same holds for those that it has got in a history which the cluster has lost.
    pub fn has_created(&self, log: &LogIdentity) -> bool {
        log.incarnation >= self.record.first_incarnation
    }

    /// Whether this server has [created](Self::has_created) one of `logs`, in a group that `assignment`
    /// [supersedes](Assignment::supersedes_log).
    pub fn has_taken_part(&self, assignment: &Assignment, logs: &[LogState]) -> bool {
        logs.iter().any(|log| assignment.supersedes_log(log) && self.has_created(&log.identity))
    }

    /// Returns the last group of `stream` that this server has closed; 0 if there is none.
    pub fn closed(&self, stream: StreamId) -> GroupId {
        self.record.closed.get(&stream).copied().unwrap_or_default()
    }

    /// Returns the streams of which this server has closed a group.
    pub fn closed_streams(&self) -> impl Iterator<Item = StreamId> {
        self.record.closed.keys().copied()
    }

    /// Whether [`Self::handle_heartbeat`] would find a loss. Only that method changes the result.
    pub fn is_contradicted_by(&self, heartbeat: &ServerHeartbeat) -> bool {
        let Some((incarnation, position)) = heartbeat.remembered else { return false };
        // Incarnation numbers only go back if the disk is an image and the clock was set back.
        let is_forgotten =
            incarnation > self.record.incarnation && self.cause != Some(DataLossCause::PeerRemembersMore);
        is_forgotten
            || ((self.record.meta_trusted_since..self.record.incarnation).contains(&incarnation)
                && position > self.position_at_start)
    }

    /// Compares what another server remembers of an earlier incarnation with the log that this incarnation found.
    ///
    /// Returns true if that makes all earlier logs untrusted. The caller then calls
    /// [`handle_log_trust`](crate::LocalPeer::handle_log_trust) of all local peers, before any other input.
    ///
    /// # Errors
    /// The file cannot be written; all groups must stop.
    pub fn handle_heartbeat(&mut self, heartbeat: &ServerHeartbeat) -> Result<bool> {
        let is_cause = self.is_contradicted_by(heartbeat);
        if is_cause {
            self.record.trusted_since = self.record.incarnation;
            self.record.meta_trusted_since = self.record.incarnation;
            self.cause = Some(DataLossCause::PeerRemembersMore);
            self.store()?;
        }
        Ok(is_cause)
    }

    /// Stores records, with one sync for all.
    ///
    /// # Errors
    /// The file cannot be written; all groups must stop.
    pub fn record(&mut self, trust_records: &[TrustRecord]) -> Result<()> {
        let is_known = |trust_record: &TrustRecord| matches!(trust_record, TrustRecord::Dropped(stream) if !self.record.closed.contains_key(stream));
        if trust_records.iter().all(is_known) {
            return Ok(());
        }
        for trust_record in trust_records {
            match *trust_record {
                TrustRecord::Untrusted(peer, cause) => {
                    self.record.untrusted.insert(peer);
                    if cause == DataLossCause::OtherHistory {
                        self.record.first_incarnation = self.record.incarnation;
                        self.has_other_history = true;
                    }
                }
                TrustRecord::Closed(stream, group) => {
                    _ = self.record.closed.insert(stream, group.max(self.closed(stream)))
                }
                TrustRecord::Dropped(stream) => _ = self.record.closed.remove(&stream),
            }
        }
        self.store()
    }

    /// Syncs the log and records a clean stop, after which a restart of the machine leaves the logs trusted.
    ///
    /// # Errors
    /// The log or the file cannot be synced.
    pub fn stop(&mut self, log: &dyn RaftLog) -> Result<()> {
        log.sync()?;
        self.record.unsynced_on = None;
        self.store()
    }

    fn store(&self) -> Result<()> {
        let Record {
            server,
            incarnation,
            first_incarnation,
            trusted_since,
            meta_trusted_since,
            unsynced_on,
            untrusted,
            closed,
        } = &self.record;
        let mut out = Vec::new();
        put(&mut out, &[FORMAT, server.0, incarnation.0, trusted_since.0, meta_trusted_since.0, first_incarnation.0]);
        put(&mut out, &[unsynced_on.is_some().into()]);
        put(&mut out, unsynced_on.as_slice());
        put(&mut out, &[untrusted.len() as u64]);
        for peer in untrusted.iter() {
            put(&mut out, &[peer.0]);
        }
        put(&mut out, &[closed.len() as u64]);
        for (stream, group) in closed.iter() {
            put(&mut out, &[stream.0, group.0]);
        }
        Ok(self.disk.replace(&self.path, &with_checksum(out))?)
    }
}

impl Record {
    /// Returns `None` if the file is missing or damaged.
    fn load(disk: &dyn Disk, path: &Path) -> Result<Option<Self>> {
        let bytes = match disk.read_past_damage(path, FILE_BYTES_MAX) {
            Err(error) if error.is_not_found() => return Ok(None),
            read => read?,
        };
        // Four zeros are the checksum of no bytes. Any other content with a right checksum is as a server has written it.
        let Some(content) = checked(&bytes).ok().filter(|content| !content.is_empty()) else { return Ok(None) };
        decode_all(content, Self::read).map(Some).map_err(|_| Error::Newer { path: path.to_owned() })
    }

    fn read(reader: &mut Reader<'_>) -> Decoded<Self> {
        if reader.number()? != FORMAT {
            return Err(WireError::Invalid("format"));
        }
        let server = ServerId(reader.number()?);
        let incarnation = Incarnation(reader.number()?);
        let trusted_since = Incarnation(reader.number()?);
        let meta_trusted_since = Incarnation(reader.number()?);
        let first_incarnation = Incarnation(reader.number()?);
        let unsynced_on = reader.optional(Reader::number)?;
        let untrusted = reader.list(usize::MAX, |reader| reader.number().map(PeerId))?.into_iter().collect();
        let closed = reader.list(usize::MAX, |reader| Ok((StreamId(reader.number()?), GroupId(reader.number()?))))?;
        Ok(Self {
            server,
            incarnation,
            first_incarnation,
            trusted_since,
            meta_trusted_since,
            unsynced_on,
            untrusted,
            closed: closed.into_iter().collect(),
        })
    }
}
