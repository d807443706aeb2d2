//! Starts, changes and ends the streams of a server as its metadata says. [`StoredStream::decide`] decides about files.

use std::collections::BTreeSet;
use std::error::Error;
use std::sync::Arc;

use jetstream_api::StorageType;
use jetstream_meta::{ClusterMetadata, FileAction, StoredStream, StreamRecord, StreamReport};
use jetstream_replica::{Applied, Group, ReplicaParts, StreamReplica, StreamSpec};
use level::Level;
use raft_group::{HostEffect, LogChange, RaftLog, StreamId};

use crate::operator::ACCOUNT;
use crate::owner::{Held, Owner};
use crate::server::Input;
use crate::world::{MS, World};

type Outcome = Result<(), Box<dyn Error>>;

fn spec(record: &StreamRecord, level: Level) -> StreamSpec {
    StreamSpec {
        account: record.account.to_string(),
        created: record.created,
        config: record.config.clone(),
        config_version: record.config_version,
        level,
        assignment: record.assignment.clone(),
        is_standalone: record.is_standalone,
    }
}

impl World {
    pub(crate) fn reconcile(&mut self, slot: usize, metadata: Arc<ClusterMetadata>, changed: &[StreamId]) {
        // A server that starts waits for newer metadata that it hears of. Here it does so only after a rescue.
        let has_newer = |other: usize| {
            let theirs = self.servers[other].process.as_ref().and_then(|process| process.metadata.as_ref());
            self.can_talk(slot, other) && theirs.is_some_and(|it| it.revision() > metadata.revision())
        };
        if self.operator.has_rescued && self.slots().any(has_newer) && self.process(slot).metadata.is_none() {
            return;
        }
        let before = self.process(slot).metadata.replace(metadata.clone());
        let name_of = |id: &StreamId| Some(metadata.stream(*id).or(before.as_ref()?.stream(*id))?.name().to_owned());
        let mut names: BTreeSet<String> = changed.iter().filter_map(name_of).collect();
        if before.is_none() {
            names.extend(metadata.streams().map(|record| record.name().to_owned()));
            names.extend(self.names_on_disk(slot));
            let logs = self.servers[slot].files.log.states().into_iter().map(|state| state.identity.stream);
            let own = self.servers[slot].id;
            logs.filter(|stream| metadata.dropped(*stream).is_some_and(|it| it.releases(own)))
                .for_each(|stream| self.remove_logs(slot, stream));
        }
        for name in names {
            let outcome = self.follow(slot, &metadata, &name);
            self.expect_success(slot, outcome);
        }
        if self.process(slot).journal.has_uncommitted() {
            self.schedule_input(slot, 50 * MS, Input::Commit);
        }
    }

    pub(crate) fn names_on_disk(&mut self, slot: usize) -> Vec<String> {
        let found = self.process(slot).settings.directory.streams(ACCOUNT).unwrap_or_default();
        found.into_iter().map(|stream| stream.name).collect()
    }

    fn expect_success(&mut self, slot: usize, outcome: Outcome) {
        if let Err(error) = outcome {
            assert!(
                self.servers[slot].is_disk_bad || self.has_crashed(slot),
                "a stream stays offline without a cause: {error}"
            );
            self.log_line(format_args!("s{slot} has an offline stream: {error}"));
            self.process(slot).has_offline_stream = true;
        }
    }

    fn follow(&mut self, slot: usize, metadata: &ClusterMetadata, name: &str) -> Outcome {
        let (own, record) = (self.servers[slot].id, metadata.find(ACCOUNT, name));
        if self.process(slot).has_log_failed {
            return Ok(());
        }
        let wanted = record.filter(|record| record.involves(own) && !record.releases(own));
        let running =
            self.process(slot).owners.values().find(|owner| owner.record.name() == name).map(|it| it.record.id);
        match (running, wanted) {
            (Some(id), Some(record)) if id == record.id => {
                self.with_owner(slot, id, |owner, _, _| owner.record = record.clone());
                self.with_replica(slot, id, |replica, _, _| replica.handle_spec(spec(record, metadata.level())));
                return Ok(());
            }
            (Some(id), _) => self.end(slot, metadata, id)?,
            (None, _) => {}
        }
        let logs = record.map(|record| self.servers[slot].logs_of(record.id)).unwrap_or_default();
        let process = self.process(slot);
        let (directory, has_logs) = (process.settings.directory.clone(), !logs.is_empty());
        let is_known = |log| record.is_some_and(|record| record.assignment.supersedes_log(log));
        let has_taken_part =
            logs.iter().any(|log| is_known(&log.state) && process.log_trust.has_created(&log.state.identity));
        let mut stored = StoredStream::read(&directory, ACCOUNT, name)?;
        if let Some(verdict) = stored.as_ref().map(|stored| stored.decide(metadata, own, has_taken_part)) {
            self.log_line(format_args!("s{slot} files of {name}: {verdict:?}"));
            match verdict {
                FileAction::Follow => {}
                FileAction::Delete => {
                    self.check_deletion_of_files(slot, &stored.take().expect("they were judged"));
                    directory.delete_stream(ACCOUNT, name)?;
                }
                FileAction::SetAside => _ = (stored.take(), directory.set_aside(ACCOUNT, name)?),
                FileAction::Offer | FileAction::Orphan(_) | FileAction::Offline(_) => {
                    self.count("orphans");
                    self.process(slot).orphans.insert(name.to_owned());
                    return Ok(());
                }
            }
        }
        self.process(slot).orphans.remove(name);
        record.iter().filter(|record| record.releases(own)).for_each(|record| self.remove_logs(slot, record.id));
        let Some(record) = wanted else { return Ok(()) };
        let has_files = stored.is_some();
        if !record.is_standalone || has_logs || stored.is_some_and(|stored| stored.has_snapshot) {
            return self.open_replica(slot, record, None);
        }
        self.remove_logs(slot, record.id);
        let standalone = self.with_context(slot, |process, context| {
            let (replica_files, config) =
                (process.settings.files(&spec(record, Level::FIRST)), (*record.config).clone());
            if has_files {
                replica_files.open_standalone(config, None, context)
            } else {
                replica_files.release(replica_files.create(config)?, &Group::default(), None, context)
            }
        })?;
        self.process(slot).owners.insert(record.id, Owner::new(Held::Standalone(Box::new(standalone)), record.clone()));
        self.begin_standalone(slot, record.id);
        Ok(())
    }

    fn open_replica(&mut self, slot: usize, record: &Arc<StreamRecord>, contents: Option<Applied>) -> Outcome {
        let level = self.process(slot).metadata.as_ref().map_or(Level::FIRST, |metadata| metadata.level());
        let logs = self.servers[slot].logs_of(record.id);
        let replica = self.with_context(slot, |process, context| {
            let (settings, log_trust) = (process.settings.clone(), &process.log_trust);
            StreamReplica::open(
                ReplicaParts { settings, spec: spec(record, level), log_trust, logs, contents },
                context.rng,
            )
        })?;
        let process = self.process(slot);
        process.owners.insert(record.id, Owner::new(Held::Replica(Box::new(replica)), record.clone()));
        process.touched.insert(record.id);
        Ok(())
    }

    /// Ends an owner that has no place here. Without evidence, its files stay.
    fn end(&mut self, slot: usize, metadata: &ClusterMetadata, stream: StreamId) -> Outcome {
        let own = self.servers[slot].id;
        let is_deleted = metadata.dropped(stream).is_some_and(|it| it.releases(own))
            || metadata.stream(stream).is_some_and(|it| it.releases_unseen(own));
        if is_deleted {
            self.check_deletion(slot, stream);
        }
        let ended = self.with_replica(slot, stream, |replica, _, context| {
            if is_deleted {
                return replica.delete(context);
            }
            replica.stop(context);
            Ok(())
        });
        self.flush_owner(slot, stream);
        self.process(slot).owners.remove(&stream);
        Ok(ended.transpose().map(drop)?)
    }

    fn remove_logs(&mut self, slot: usize, stream: StreamId) {
        for state in self.servers[slot].files.log.states().iter().filter(|state| state.identity.stream == stream) {
            self.perform(slot, stream, HostEffect::Log(LogChange::Remove(state.identity.peer)));
        }
    }

    /// Lets a standalone stream serve. Its leadership follows all of the group that has ended.
    pub(crate) fn begin_standalone(&mut self, slot: usize, stream: StreamId) {
        let Some(record) = self.servers[slot].owner(stream).map(|owner| owner.record.clone()) else { return };
        self.history(stream).standalone_on.insert(slot);
        // A machine that has stopped while it opened the stream serves nothing.
        if record.is_standalone && !self.has_crashed(slot) {
            self.begin_serving(slot, stream, (record.assignment.group, (1 << 40) + self.now));
            self.report(slot, stream, StreamReport::Serving { config_version: record.config_version });
        }
        self.set_timer(slot, stream, 0);
    }

    /// Gives a standalone stream its latest configuration, or makes a replica of it once it has no sync under way.
    pub(crate) fn review_standalone(&mut self, slot: usize, stream: StreamId) {
        let Some(owner) = self.servers[slot].owner(stream).filter(|_| !self.has_crashed(slot)) else { return };
        let Held::Standalone(standalone) = &owner.held else { return };
        let record = owner.record.clone();
        let outcome = match record.is_standalone {
            true if *standalone.config() != *record.config => self.update_standalone(slot, &record),
            false if owner.syncs == 0 => self.convert_standalone(slot, &record),
            true | false => Ok(()),
        };
        self.expect_success(slot, outcome);
    }

    fn update_standalone(&mut self, slot: usize, record: &StreamRecord) -> Outcome {
        if record.config.storage == StorageType::File {
            self.process(slot).settings.files(&spec(record, Level::FIRST)).write_meta(&record.config)?;
        }
        let updated = self.with_owner(slot, record.id, |owner, servers, context| {
            owner.stream(servers, context).map(|standalone| standalone.update((*record.config).clone(), context))
        });
        if let Some(Err(error)) = updated.flatten() {
            self.process(slot).touched.remove(&record.id);
            return Err(error.description.into());
        }
        self.report(slot, record.id, StreamReport::Serving { config_version: record.config_version });
        Ok(())
    }

    fn convert_standalone(&mut self, slot: usize, record: &Arc<StreamRecord>) -> Outcome {
        let Some(Held::Standalone(standalone)) = self.process(slot).owners.remove(&record.id).map(|it| it.held) else {
            return Ok(());
        };
        let (applied, _) = self.with_context(slot, |process, context| {
            process.settings.files(&spec(record, Level::FIRST)).adopt(*standalone, context)
        })?;
        self.count("groups begun by solo streams");
        self.open_replica(slot, record, Some(applied))
    }
}
