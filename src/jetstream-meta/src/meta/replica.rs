//! [`Replica`]: the table on this server, with the participant that feeds it and the mark that it restarts from.

use std::collections::BTreeSet;
use std::sync::Arc;

use clock::Rng;
use level::Level;
use raft_group::{
    Assignment, Boot, Founder, GroupId, LogPoint, Mark, Membership, Participant, Payload, Placed, RaftGroup, Recovered,
    Retention, ServerId, Settings, Soundness, Store, StoredLog, StreamId,
};

use super::belonging::Belonging;
use crate::change::decode_entry;
use crate::error::Error;
use crate::mark::{MarkJob, MarkWritten, MetaFiles};
use crate::table::Table;

/// Stands for the founder of a group that this run does not begin.
const NO_FOUNDER: Founder = Founder { server: ServerId(0), boot: Boot(0) };

pub(super) struct Replica {
    /// `None` after a failure, and after this server was removed.
    pub(super) participant: Option<Participant>,
    pub(super) table: Table,
    /// The members that this server, as the leader, has last confirmed.
    pub(super) placed: Option<Placed>,
    pub(super) own: Founder,
    assignment: Arc<Assignment>,
    /// The group that this run has begun.
    begun: Option<GroupId>,
    /// The last change in the log at the start. The run before may have acted on it, and on no later one.
    floor: LogPoint,
    /// The streams that have changed since the table was last given to the server; `None` before the first time.
    changed: Option<BTreeSet<StreamId>>,
    marks: Marks,
}

struct Marks {
    files: MetaFiles,
    durable: Option<Mark>,
    bytes: u64,
    is_writing: bool,
    /// The log needs space.
    is_wanted: bool,
    /// The last attempt has failed, so the next one waits for a tick.
    has_failed: bool,
}

impl Replica {
    pub(super) fn open(
        (files, supported): (MetaFiles, Level),
        settings: &Settings,
        soundness: &Soundness,
        logs: Vec<StoredLog>,
        rng: &mut Rng,
    ) -> Result<Self, Error> {
        let (durable, table, bytes) = match files.read(supported)? {
            Some(found) if found.is_outdated => {
                let bytes = files.write(&found.mark, &found.table)?;
                (Some(found.mark), found.table, bytes)
            }
            Some(found) => (Some(found.mark), found.table, found.bytes),
            None => (None, Table::default(), 0),
        };
        let own = Founder { server: soundness.server(), boot: soundness.boot() };
        let entries =
            logs.iter().filter(|log| log.state.identity.group == table.head.group).flat_map(|log| &log.entries);
        let changes = entries.filter(|entry| matches!(&entry.payload, Payload::Data(data) if !data.is_empty()));
        let floor = changes.map(|entry| entry.point).max().unwrap_or_default();
        let assignment = Arc::new(Assignment::new(StreamId::META, table.head.group, NO_FOUNDER, vec![own.server]));
        // Without a mark the store counts as unmarked, not as empty. So every group begins with a mark and every
        // member installs one, which makes the cluster ID durable before the first vote.
        let store = durable.clone().map_or(Store::Unmarked, Store::Marked);
        let settings = Arc::new(Settings { syncs_entries: true, ..settings.clone() });
        let participant = Participant::new(settings, soundness, assignment.clone(), Recovered { store, logs }, rng);
        let marks = Marks { files, durable, bytes, is_writing: false, is_wanted: false, has_failed: false };
        let participant = Some(participant);
        Ok(Self { participant, table, placed: None, own, assignment, begun: None, floor, changed: None, marks })
    }

    pub(super) fn group(&self) -> Option<&RaftGroup> {
        self.participant.as_ref()?.group()
    }

    pub(super) fn group_mut(&mut self) -> Option<&mut RaftGroup> {
        self.participant.as_mut()?.group_mut()
    }

    /// Whether the applied members include this peer. It then has all that was committed when it asked to join.
    pub(super) fn is_member(&self) -> bool {
        self.group().is_some_and(|group| group.membership().member(group.identity().peer).is_some())
    }

    /// Whether the table is at least as new as any that this server has followed. No output may be waiting.
    pub(super) fn check_current(&mut self) -> bool {
        let Some(group) = self.group().filter(|_| self.is_member()) else { return false };
        if self.floor != LogPoint::default()
            && group.identity().boot != self.own.boot
            && !raft_group::Bug::OlderTableFollowed.is_on()
            && group.mark().is_none_or(|mark| mark.point < self.floor)
        {
            return false;
        }
        self.floor = LogPoint::default();
        true
    }

    /// Returns the servers of the members, once a quorum knows durably that there are no others.
    pub(super) fn settled_members(&self) -> Option<Vec<ServerId>> {
        let membership = self.group()?.membership();
        let is_settled = self.placed.as_ref()?.membership == *membership;
        is_settled.then(|| membership.members.iter().map(|member| member.server).collect())
    }

    pub(super) fn begin(&mut self, group: GroupId) {
        self.begun = Some(group);
    }

    /// Gives the participant the assignment that follows from the table. No log is above the meta log to name one.
    pub(super) fn follow(&mut self, belonging: &Belonging) {
        let group = belonging.head.as_ref().map(|head| head.group).unwrap_or_default();
        let servers = || self.table.servers().filter(|_| belonging.has_table);
        let voters: Vec<_> = servers().filter(|it| it.is_voter).map(|it| it.id).collect();
        // A server that leaves needs the table for as long as a stream may need its replica.
        let holds = |server| self.table.streams().any(|record| record.assignment.holders.contains(&server));
        let learners = servers().filter(|it| !it.is_voter && (!it.is_leaving || holds(it.id)));
        let mut learners: Vec<_> = learners.map(|it| it.id).collect();
        // A table that does not list this server yet must not keep it from joining, or make it delete anything.
        if !voters.contains(&self.own.server) && !learners.contains(&self.own.server) {
            learners.push(self.own.server);
        }
        let peers = belonging.tables().filter(|(_, cluster)| cluster.group == group).map(|(server, _)| server);
        let holders: BTreeSet<_> = servers().map(|server| server.id).chain(peers).collect();
        let members = self.group().into_iter().flat_map(|group| &group.membership().members);
        let placed = self.placed.clone().filter(|placed| placed.group == group);
        let assignment = Assignment {
            stream: StreamId::META,
            group,
            founder: if self.begun == Some(group) { self.own } else { NO_FOUNDER },
            version: if belonging.has_table { self.table.servers_version() } else { 0 },
            evicted: members.map(|member| member.server).filter(|server| !voters.contains(server)).collect(),
            voters,
            learners,
            holders: holders.into_iter().collect(),
            placed: Some(placed.unwrap_or(Placed { group, membership: Membership::default() })),
            forgotten: None,
        };
        if *self.assignment != assignment {
            self.assignment = Arc::new(assignment);
            self.participant.iter_mut().for_each(|participant| participant.handle_assignment(self.assignment.clone()));
        }
    }

    pub(super) fn apply(&mut self, entry: &[u8], supported: Level) -> Result<(), Error> {
        let level = self.table.level();
        for change in decode_entry(entry, supported)? {
            self.changed.iter_mut().for_each(|changed| changed.extend(change.stream()));
            self.table.apply(change);
        }
        self.note_level(level);
        Ok(())
    }

    /// Counts all streams as changed if the level is no longer `before`, because each one has to learn it.
    fn note_level(&mut self, before: Level) {
        if let Some(changed) = self.changed.as_mut().filter(|_| self.table.level() != before) {
            changed.extend(self.table.streams().map(|record| record.id));
        }
    }

    /// Replaces the table, durably.
    pub(super) fn install(&mut self, mark: Mark, table: Table) -> Result<(), Error> {
        self.marks.bytes = self.marks.files.write(&mark, &table)?;
        self.marks.durable = Some(mark);
        let old = std::mem::replace(&mut self.table, table);
        if let Some(changed) = &mut self.changed {
            let differing = self.table.streams().filter(|record| old.stream(record.id) != Some(record));
            let gone = old.streams().filter(|record| self.table.stream(record.id).is_none());
            changed.extend(differing.chain(gone).map(|record| record.id));
        }
        self.note_level(old.level());
        Ok(())
    }

    /// Returns the streams that have changed since the last call; the first time, all.
    pub(super) fn take_changed(&mut self) -> Vec<StreamId> {
        match self.changed.replace(BTreeSet::new()) {
            Some(changed) => changed.into_iter().collect(),
            None => self.table.streams().map(|record| record.id).collect(),
        }
    }

    pub(super) fn want_mark(&mut self) {
        self.marks.is_wanted = true;
    }

    pub(super) fn postpone_marks(&mut self) {
        self.marks.has_failed = true;
    }

    /// Returns the job for a mark, if one is due.
    pub(super) fn start_mark(&mut self, mark_bytes: u64, is_tick: bool) -> Option<MarkJob> {
        self.marks.has_failed &= !is_tick;
        let (group, marks) = (self.group()?, &self.marks);
        let is_due = marks.is_wanted || group.bytes_since_mark() > mark_bytes.max(marks.bytes.saturating_mul(4));
        let mark = (is_due && !marks.is_writing && !marks.has_failed).then(|| group.mark())??;
        self.marks.is_writing = true;
        Some(MarkJob { files: self.marks.files.clone(), mark, table: self.table.clone() })
    }

    pub(super) fn finish_mark(&mut self, MarkWritten { mark, result }: MarkWritten) -> Result<(), Error> {
        self.marks.is_writing = false;
        let is_wanted = std::mem::take(&mut self.marks.is_wanted);
        let bytes = result?;
        let is_latest = |durable: &Mark| durable.group == mark.group && durable.point.index <= mark.point.index;
        if let Some(participant) =
            self.participant.as_mut().filter(|_| self.marks.durable.as_ref().is_some_and(is_latest))
        {
            self.marks.files.accept_staged()?;
            participant.handle_mark_durable(&mark, if is_wanted { Retention::Nothing } else { Retention::ForMembers });
            (self.marks.durable, self.marks.bytes) = (Some(mark), bytes);
        }
        Ok(())
    }

    /// Writes a mark now, unless the last one is up to date.
    pub(super) fn write_mark(&mut self) -> Result<(), Error> {
        if let Some(mark) = self.group().and_then(RaftGroup::mark).filter(|it| self.marks.durable.as_ref() != Some(it))
        {
            self.marks.files.write(&mark, &self.table)?;
            self.marks.durable = Some(mark);
        }
        Ok(())
    }
}
