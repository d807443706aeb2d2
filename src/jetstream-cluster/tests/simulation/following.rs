//! Starts, changes and ends the streams of a server as its table says. [`StoredStream::judge`] decides about files.

use std::collections::BTreeSet;
use std::error::Error;
use std::sync::Arc;

use jetstream_api::StorageType;
use jetstream_cluster::{Applied, Group, Replica, ReplicaParts, StreamSpec};
use jetstream_meta::{StoredStream, StreamRecord, StreamReport, Table, Verdict};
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
        is_solo: record.is_solo,
    }
}

impl World {
    pub(crate) fn follow_table(&mut self, slot: usize, table: Arc<Table>, changed: &[StreamId]) {
        // A server that starts waits for a newer table that it hears of. Here it does so only after a rescue.
        let has_newer = |other: usize| {
            let theirs = self.servers[other].process.as_ref().and_then(|process| process.table.as_ref());
            self.can_talk(slot, other) && theirs.is_some_and(|it| it.revision() > table.revision())
        };
        if self.operator.has_rescued && self.slots().any(has_newer) && self.process(slot).table.is_none() {
            return;
        }
        let before = self.process(slot).table.replace(table.clone());
        let name_of = |id: &StreamId| Some(table.stream(*id).or(before.as_ref()?.stream(*id))?.name().to_owned());
        let mut names: BTreeSet<String> = changed.iter().filter_map(name_of).collect();
        if before.is_none() {
            names.extend(table.streams().map(|record| record.name().to_owned()));
            names.extend(self.names_on_disk(slot));
            let logs = self.servers[slot].files.log.states().into_iter().map(|state| state.identity.stream);
            let own = self.servers[slot].id;
            logs.filter(|stream| table.dropped(*stream).is_some_and(|it| it.releases(own)))
                .for_each(|stream| self.remove_logs(slot, stream));
        }
        for name in names {
            let outcome = self.follow(slot, &table, &name);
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
            self.note(format_args!("s{slot} has an offline stream: {error}"));
            self.process(slot).has_offline_stream = true;
        }
    }

    fn follow(&mut self, slot: usize, table: &Table, name: &str) -> Outcome {
        let (own, record) = (self.servers[slot].id, table.find(ACCOUNT, name));
        if self.process(slot).has_log_failed {
            return Ok(());
        }
        let wanted = record.filter(|record| record.involves(own) && !record.releases(own));
        let running =
            self.process(slot).owners.values().find(|owner| owner.record.name() == name).map(|it| it.record.id);
        match (running, wanted) {
            (Some(id), Some(record)) if id == record.id => {
                self.with_owner(slot, id, |owner, _, _| owner.record = record.clone());
                self.with_replica(slot, id, |replica, _, _| replica.handle_spec(spec(record, table.level())));
                return Ok(());
            }
            (Some(id), _) => self.end(slot, table, id)?,
            (None, _) => {}
        }
        let logs = record.map(|record| self.servers[slot].logs_of(record.id)).unwrap_or_default();
        let process = self.process(slot);
        let (directory, has_logs) = (process.settings.directory.clone(), !logs.is_empty());
        let is_known = |log| record.is_some_and(|record| record.assignment.supersedes_log(log));
        let has_taken_part =
            logs.iter().any(|log| is_known(&log.state) && process.soundness.has_created(&log.state.identity));
        let mut stored = StoredStream::read(&directory, ACCOUNT, name)?;
        if let Some(verdict) = stored.as_ref().map(|stored| stored.judge(table, own, has_taken_part)) {
            self.note(format_args!("s{slot} files of {name}: {verdict:?}"));
            match verdict {
                Verdict::Follow => {}
                Verdict::Delete => {
                    self.check_deletion_of_files(slot, &stored.take().expect("they were judged"));
                    directory.delete_stream(ACCOUNT, name)?;
                }
                Verdict::SetAside => _ = (stored.take(), directory.set_aside(ACCOUNT, name)?),
                Verdict::Offer | Verdict::Orphan(_) | Verdict::Offline(_) => {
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
        if !record.is_solo || has_logs || stored.is_some_and(|stored| stored.has_mark) {
            return self.open_replica(slot, record, None);
        }
        self.remove_logs(slot, record.id);
        let solo = self.with_turn(slot, |process, turn| {
            let (home, config) = (process.settings.home(&spec(record, Level::FIRST)), (*record.config).clone());
            if has_files {
                home.open_solo(config, None, turn)
            } else {
                home.release(home.create(config)?, &Group::default(), None, turn)
            }
        })?;
        self.process(slot).owners.insert(record.id, Owner::new(Held::Solo(Box::new(solo)), record.clone()));
        self.begin_solo(slot, record.id);
        Ok(())
    }

    fn open_replica(&mut self, slot: usize, record: &Arc<StreamRecord>, contents: Option<Applied>) -> Outcome {
        let level = self.process(slot).table.as_ref().map_or(Level::FIRST, |table| table.level());
        let logs = self.servers[slot].logs_of(record.id);
        let replica = self.with_turn(slot, |process, turn| {
            let (settings, soundness) = (process.settings.clone(), &process.soundness);
            Replica::open(ReplicaParts { settings, spec: spec(record, level), soundness, logs, contents }, turn.rng)
        })?;
        let process = self.process(slot);
        process.owners.insert(record.id, Owner::new(Held::Replica(Box::new(replica)), record.clone()));
        process.touched.insert(record.id);
        Ok(())
    }

    /// Ends an owner that has no place here. Without evidence, its files stay.
    fn end(&mut self, slot: usize, table: &Table, stream: StreamId) -> Outcome {
        let own = self.servers[slot].id;
        let is_deleted = table.dropped(stream).is_some_and(|it| it.releases(own))
            || table.stream(stream).is_some_and(|it| it.releases_unseen(own));
        if is_deleted {
            self.check_deletion(slot, stream);
        }
        let ended = self.with_replica(slot, stream, |replica, _, turn| {
            if is_deleted {
                return replica.delete(turn);
            }
            replica.stop(turn);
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

    /// Lets a solo stream serve. Its leadership follows all of the group that has ended.
    pub(crate) fn begin_solo(&mut self, slot: usize, stream: StreamId) {
        let Some(record) = self.servers[slot].owner(stream).map(|owner| owner.record.clone()) else { return };
        self.history(stream).solo_on.insert(slot);
        // A machine that has stopped while it opened the stream serves nothing.
        if record.is_solo && !self.has_crashed(slot) {
            self.begin_serving(slot, stream, (record.assignment.group, (1 << 40) + self.now));
            self.report(slot, stream, StreamReport::Serving { config_version: record.config_version });
        }
        self.set_timer(slot, stream, 0);
    }

    /// Gives a solo stream its latest configuration, or makes a replica of it once it has no sync under way.
    pub(crate) fn review_solo(&mut self, slot: usize, stream: StreamId) {
        let Some(owner) = self.servers[slot].owner(stream).filter(|_| !self.has_crashed(slot)) else { return };
        let Held::Solo(solo) = &owner.held else { return };
        let record = owner.record.clone();
        let outcome = match record.is_solo {
            true if *solo.config() != *record.config => self.update_solo(slot, &record),
            false if owner.syncs == 0 => self.convert_solo(slot, &record),
            true | false => Ok(()),
        };
        self.expect_success(slot, outcome);
    }

    fn update_solo(&mut self, slot: usize, record: &StreamRecord) -> Outcome {
        if record.config.storage == StorageType::File {
            self.process(slot).settings.home(&spec(record, Level::FIRST)).write_meta(&record.config)?;
        }
        let updated = self.with_owner(slot, record.id, |owner, servers, turn| {
            owner.stream(servers, turn).map(|solo| solo.update((*record.config).clone(), turn))
        });
        if let Some(Err(error)) = updated.flatten() {
            self.process(slot).touched.remove(&record.id);
            return Err(error.description.into());
        }
        self.report(slot, record.id, StreamReport::Serving { config_version: record.config_version });
        Ok(())
    }

    fn convert_solo(&mut self, slot: usize, record: &Arc<StreamRecord>) -> Outcome {
        let Some(Held::Solo(solo)) = self.process(slot).owners.remove(&record.id).map(|it| it.held) else {
            return Ok(());
        };
        let (applied, _) = self
            .with_turn(slot, |process, turn| process.settings.home(&spec(record, Level::FIRST)).adopt(*solo, turn))?;
        self.count("groups begun by solo streams");
        self.open_replica(slot, record, Some(applied))
    }
}
