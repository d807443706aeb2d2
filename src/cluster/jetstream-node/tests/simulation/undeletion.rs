//! A stream is deleted under load while servers fail, and is undeleted. It keeps its history, so all promises to its clients hold.

use std::sync::Arc;

use jetstream_api::leftovers::{Leftover, LeftoverState};
use jetstream_meta::{Phase, Request, StoredStream, StreamRecord};
use jetstream_node::{keep_identity, latest_replicas};
use raft_group::StreamId;
use store::KeptStream;
use store_scan::contents::StreamContents;
use store_scan::key_ring::KeyRing;
use store_scan::layout::{StoreRoot, StreamEntry};
use store_scan::stream::StreamReader;

use crate::api::Command;
use crate::backups::Backup;
use crate::operator::{ACCOUNT, KINDS};
use crate::shell::storage;
use crate::world::{MS, SECOND, World};

impl World {
    /// Returns what the mirrors and sources of a stream recognise it by.
    pub(crate) fn identity_of(&mut self, stream: StreamId) -> String {
        let slot = *self.leaders_of(stream).first().expect("it has a leader");
        let id = self.process(slot).entered(stream).expect("the leader runs it");
        let read = |stream: &mut jetstream::Stream, _: &mut jetstream::StreamContext<'_>| stream.identity();
        self.command(slot, id, |runner, shell| runner.change(shell, read)).expect("the leader serves").0
    }

    pub(crate) fn delete_and_undelete(&mut self) {
        self.await_planned_starts();
        let find =
            |(name, _): (&'static str, _)| Some((name, self.records().into_iter().find(|it| it.name() == name)?));
        let (name, record) = self.pick(Vec::from_iter(KINDS.into_iter().filter_map(find))).expect("a stream");
        self.settle();
        let identity = self.identity_of(record.id);
        (self.load, self.oracle.healthy_since) = (Some(10 * MS), None);
        self.delete_amid_failures(name, &record);

        // A power failure can take the metadata of a new replica. Nothing then proves whose files they are, so they must stay.
        if self.slots().any(|slot| self.is_orphan(slot, name)) {
            self.count("deletions that left an orphan");
            self.load = Some(100 * MS);
            return;
        }
        let kept: Vec<_> = self.slots().flat_map(|slot| self.kept_on(slot, &record)).collect();
        let replicas = kept.iter().map(|(_, _, summary)| summary.clone()).collect();
        let mut chosen = latest_replicas(replicas, false).pop().expect("a deleted stream is kept");
        self.log_line(format_args!("the replica of {} returns: {:?}", chosen.server, chosen.log_end));
        assert!(!chosen.is_outdated, "a deleted stream returns as a new one although all its servers run");
        keep_identity(&mut chosen);
        let (slot, kept, _) = kept.into_iter().find(|(_, _, it)| it.server == chosen.server).expect("it was listed");
        let config = chosen.config.expect("it was read");
        let mut request = self.stream_request(config.clone());
        request.stored_on = Some(self.servers[slot].id);
        let backup = Backup::of_deleted(config, self.histories[&record.id].clone(), kept.directory);
        self.submit(name, Command::Restore(Request::Restore(request), Arc::new(backup)));
        let find =
            |world: &Self| world.records().into_iter().find(|it| it.name() == name && it.phase == Phase::Running);
        self.expect("the undeleted stream", 10 * SECOND, |world| {
            find(world).map_or_else(|| Some("it does not run".to_owned()), |it| world.lacks_replica(&it))
        });
        self.settle();
        let undeleted = find(self).expect("it runs");
        self.operator.created.insert(undeleted.id);
        assert!(self.identity_of(undeleted.id) == identity, "an undeleted stream is another one to its sources");
        self.count("undeletions");
        self.load = Some(100 * MS);
    }

    /// One replica misses the last messages and the deletion. Any others fail while they delete the stream.
    fn delete_amid_failures(&mut self, name: &'static str, record: &StreamRecord) {
        let voters = self.voter_slots(record);
        self.run_for(100 * MS);
        if let Some(slot) = self.pick(voters.clone()).filter(|_| !self.one_in(3)) {
            self.fail(slot);
        }
        let span = self.between(0, 800 * MS);
        self.run_for(span);
        self.delete_stream(name);
        for slot in voters {
            let span = self.between(0, 8 * MS);
            self.run_for(span);
            if self.one_in(2) {
                self.fail(slot);
            }
        }
        self.load = None;
        self.slots().for_each(|slot| self.start(slot));
        self.expect("the deletion on all servers", 30 * SECOND, |world| {
            let meta = (!world.is_meta_group_complete() || !world.has_meta_leader()).then(String::new);
            meta.or_else(|| world.unanswered()).or_else(|| world.unsettled()).or_else(|| {
                // The request is lost with its server.
                if !world.is_deleted(record.id) {
                    world.delete_stream(name);
                }
                let mut slots = world.slots();
                let has_files = |slot: &usize| {
                    let names = storage(&world.process(*slot).settings).stream_names();
                    names.iter().any(|(_, it)| it == name) && !world.is_orphan(*slot, name)
                };
                slots.find(has_files).map(|slot| format!("s{slot} has the stream"))
            })
        });
        self.run_for(SECOND);
    }

    fn fail(&mut self, slot: usize) {
        self.count_fault("kill or power failure around a deletion", slot);
        if self.one_in(2) { self.kill(slot) } else { self.cut_power(slot) }
    }

    /// Returns what a server lists of a deleted stream.
    fn kept_on(&mut self, slot: usize, record: &StreamRecord) -> Option<(usize, KeptStream, Leftover)> {
        let all = self.process(slot).settings.directory.recover_deleted().expect("the disk works");
        let kept = all.into_iter().find(|kept| kept.name == record.name())?;
        let stored = StoredStream::read(&kept.directory, ACCOUNT, &kept.name).expect("the disk works");
        let (config, created) = stored.and_then(|stored| stored.meta.ok()).unzip();
        let root = StoreRoot::new(Arc::clone(kept.directory.disk()), kept.directory.paths().clone());
        let entry = StreamEntry { account: ACCOUNT.to_owned(), name: kept.name.clone(), consumers: Vec::new() };
        let contents = StreamReader::open(&root, &entry, &KeyRing::default()).and_then(|it| StreamContents::load(&it));
        let state = contents.ok().map(|it| LeftoverState { last_seq: it.totals.last_seq, ..LeftoverState::default() });
        let (server, stream, store::Deletion { applied, log_end, .. }) =
            (format!("s{slot}"), kept.name.clone(), kept.deletion);
        Some((slot, kept, Leftover { server, stream, created, state, applied, log_end, config, ..Leftover::default() }))
    }
}
