//! Streams that start with the contents of another one: restored from a backup, or adopted from the disk of a server.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use disk::SimDisk;
use jetstream::store_config;
use jetstream_api::{StreamConfig, json};
use jetstream_node::{Availability, confirms_restore};
use jetstream_replica::stream_meta;
use raft_group::StreamId;
use store::{Durability, Label, StoreDirectory};
use store_backup::{BackupWriter, Prepared, Restore};

use crate::history::History;
use crate::manager::NAMES;
use crate::operator::ACCOUNT;
use crate::owner::OwnerId;
use crate::server::{Input, Process};
use crate::world::{Event, MS, World};

pub(crate) struct Backup {
    pub(crate) config: Arc<StreamConfig>,
    /// What a stream that is made of it must have.
    pub(crate) history: History,
    bytes: Vec<u8>,
    /// The files of a deleted stream, in place of the bytes.
    pub(crate) kept: Option<StoreDirectory>,
}

/// A stream that an operator has copied into the store directory of a server.
pub(crate) struct Brought {
    backup: Arc<Backup>,
    /// `None` until the server starts.
    created: Option<Timestamp>,
}

/// A restore that waits for its response.
#[derive(Debug)]
pub(crate) struct Placed {
    owner: OwnerId,
    last_seq: u64,
    voters: usize,
    /// The run of each server at that time.
    runs: Vec<u64>,
}

impl std::fmt::Debug for Backup {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "a backup of {}", self.config.name)
    }
}

impl Backup {
    pub(crate) fn of_deleted(config: StreamConfig, history: History, kept: StoreDirectory) -> Self {
        Self { config: Arc::new(config), history, bytes: Vec::new(), kept: Some(kept) }
    }

    /// Writes a stream aside.
    pub(crate) fn prepare(
        &self,
        directory: &StoreDirectory,
        (config, created): (&StreamConfig, Timestamp),
        now: Timestamp,
    ) -> store::Result<Prepared> {
        let (upload, path) = (SimDisk::new(0), Path::new("/backup"));
        upload.insert(path, &self.bytes);
        let backup = store_backup::reader::Backup::read(Arc::new(upload), path).expect("it is valid");
        let (meta, config) = (&stream_meta(config, created), store_config(config, false, Durability::Synced));
        Restore { directory, account: ACCOUNT, meta, config, now }.prepare(&backup)
    }
}

impl World {
    pub(crate) fn back_up(&mut self, slot: usize, id: OwnerId) -> Option<()> {
        let (record, now) = (self.owner(slot, id).record.clone(), self.servers[slot].clock(self.now).wall);
        let read = |stream: &mut jetstream::Stream, _: &mut jetstream::StreamContext<'_>| {
            let state = stream.state(false);
            let messages = stream.messages_between(state.first_seq, state.last_seq, usize::MAX).ok()?;
            let configs: Vec<_> = stream.consumers().map(|consumer| consumer.config().clone()).collect();
            Some((stream.consumer_backups(state.last_seq), configs, messages, state))
        };
        let (consumers, configs, messages, mut state) =
            self.command(slot, id, |runner, shell| runner.change(shell, read))?.0?;
        let history = self.history(record.id);
        let mut history = history.successor(messages.iter().map(|it| (it.seq, &it.payload[..])), &configs);
        history.record_last_seq(state.last_seq);
        state.consumer_count = consumers.len() as u64;
        let mut writer = BackupWriter::begin(Vec::new(), &json::encode(&state), now).ok()?;
        consumers.iter().try_for_each(|consumer| writer.put_consumer(&consumer.name, &consumer.json, now)).ok()?;
        messages.into_iter().try_for_each(|message| writer.put_message(message)).ok()?;
        let backup = Backup { config: record.config.clone(), history, bytes: writer.finish().ok()?, kept: None };
        self.backups.insert(NAMES.into_iter().find(|name| *name == record.name())?, Arc::new(backup));
        self.count("backups");
        Some(())
    }

    pub(crate) fn await_restore(&mut self, slot: usize, owner: OwnerId) {
        let last_seq = self.owner(slot, owner).runner.standalone().expect("it was just opened").last_seq();
        let voters = self.owner(slot, owner).record.assignment.voters.len();
        let runs = self.servers.iter().map(|server| server.run).collect();
        self.confirm_restore(slot, Placed { owner, last_seq, voters, runs });
    }

    /// Checks that a quorum has the messages when the client gets its response. A server that has restarted may not show them yet,
    /// and a replica that has ended does not show them any more.
    pub(crate) fn confirm_restore(&mut self, slot: usize, placed: Placed) {
        let Process { owners, metadata, meta, .. } = &*self.process(slot);
        let owner = &owners[placed.owner.0];
        let record = metadata.as_ref().and_then(|it| it.stream(owner.record.id)).filter(|_| owner.is_entered).cloned();
        let Some(record) = record else { return };
        let is_published = || meta.as_ref().is_some_and(|meta| meta.has_finished_restore(record.id));
        if !confirms_restore(&record, owner.availability(), owner.is_subscribed, is_published) {
            return self.schedule_input(slot, 5 * MS, Input::Restored(placed));
        }
        let revision = metadata.as_ref().expect("it has the record").revision();
        // A stream that was scaled down meanwhile continues with that quorum while it is scaled up again.
        let voters = self.oracle.voter_counts(record.id, revision).fold(placed.voters, usize::min);
        self.count("confirmed restores");
        let may_have = self.servers.iter_mut().zip(placed.runs).filter_map(|(server, run)| {
            let owners = server.process.as_mut().filter(|_| server.run == run).map(|process| &mut process.owners);
            let Some(owners) = owners else { return Some(()) };
            let owner = owners.iter_mut().rfind(|owner| owner.record.id == record.id)?;
            let (has_ended, runner) = (owner.availability() == Availability::Ended, &mut owner.runner);
            let is_copy = runner.applied().is_some_and(|applied| applied.store().state().last_seq >= placed.last_seq);
            (is_copy || has_ended || runner.replica().is_none()).then_some(())
        });
        let quorum = voters.min(record.assignment.voters.len()) / 2 + 1;
        assert!(placed.last_seq == 0 || may_have.count() >= quorum, "a restore is confirmed before a quorum has it");
    }

    /// Restarts a server with a stream in its directory that the cluster does not know. Returns whether it can.
    pub(crate) fn bring_along(&mut self, backup: &Arc<Backup>) -> bool {
        let slot = self.any_server();
        // A new leafnode does not join with a stream whose name is in use.
        let is_new =
            self.is_leafnode(slot) && self.servers[slot].process.as_ref().is_none_or(|it| it.metadata.is_none());
        if is_new || self.servers[slot].brought.is_some() || self.servers[slot].is_disk_bad || !self.may_kill(slot) {
            return false;
        }
        self.operator.single_copies.insert(backup.config.name.clone());
        self.servers[slot].brought = Some(Brought { backup: backup.clone(), created: None });
        self.kill(slot);
        self.schedule(10 * MS, Event::Start(slot));
        true
    }

    /// Copies that stream, before the server looks at its directory. One with replicas needs the label of `store adopt`.
    pub(crate) fn copy_brought(&mut self, slot: usize, directory: &StoreDirectory) {
        let (now, server) = (self.servers[slot].clock(self.now).wall, &mut self.servers[slot]);
        let Some(Brought { backup, .. }) = server.brought.take_if(|brought| brought.created.is_none()) else { return };
        let (config, name) = (&*backup.config, &backup.config.name);
        if directory.stream(ACCOUNT, name).is_ok_and(|found| found.is_none()) {
            backup.prepare(directory, (config, now), now).and_then(Prepared::place).expect("the disk works");
            let label = (config.num_replicas > 1).then_some("");
            directory.set_label(ACCOUNT, name, Label::Adopt, label).expect("the disk works");
            server.brought = Some(Brought { backup, created: Some(now) });
        }
    }

    /// Gives a stream that the cluster has adopted the history of its files.
    pub(crate) fn record_adoption(&mut self, stream: StreamId, name: &str, created: Timestamp) {
        let is_adopted = |it: &mut Brought| it.created == Some(created) && it.backup.config.name == name;
        if let Some(brought) = self.servers.iter_mut().find_map(|server| server.brought.take_if(is_adopted)) {
            self.histories.insert(stream, brought.backup.history.clone());
            self.operator.created.insert(stream);
            self.count("adoptions");
        }
    }
}
