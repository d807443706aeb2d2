//! What goes wrong. A fault destroys data only while another server has a copy of everything that was committed.

use std::path::PathBuf;

use bytes::Bytes;
use disk::{CrashOutcome, Disk, Fault, FaultKind, Operation};
use jetstream_meta::{Phase, StreamRecord};
use jetstream_node::{EndKind, Progress};
use raft_group::{HostInput, Incarnation, LogChange, RaftLog, Role, StreamId};

use crate::server::{Files, Input, Shortage};
use crate::world::{Event, MS, World};

/// What a fault takes from a server.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd)]
enum Loss {
    Memory,
    Cache,
    Files,
}

impl World {
    pub(crate) fn inject_fault(&mut self) {
        if self.profile.leafnodes > 0 && self.one_in(3) {
            return self.trouble_leafnodes();
        }
        let any = self.any_server();
        let leaders = self.pick(self.records()).map(|record| self.leaders_of(record.id)).unwrap_or_default();
        let slot = if self.one_in(2) { self.pick(leaders).unwrap_or(any) } else { any };
        let is_running = self.servers[slot].is_running();
        let name = match self.below(if self.profile.loses_data { 42 } else { 30 }) {
            0 | 1 if self.may_lose(slot, Loss::Memory) => {
                self.kill(slot);
                "kill"
            }
            2 if self.may_lose(slot, Loss::Cache) => {
                self.cut_power(slot);
                "power failure"
            }
            3 if is_running && self.profile.syncs_entries && self.oracle.memory_streams.is_empty() => {
                let (ahead, disk) = (self.between(1, 25), &self.servers[slot].files.disk);
                disk.crash_at(disk.changes() + ahead);
                "kill or power failure within a disk operation"
            }
            4 if self.cut_all_power() => "power failure of all",
            5 if is_running => {
                let span = self.between(50 * MS, 6000 * MS);
                self.pause(slot, span);
                "pause"
            }
            6 if is_running => {
                let span = self.between(0, 300 * MS);
                self.input(slot, Input::Drain);
                self.schedule_input(slot, span, Input::Stop);
                "clean restart"
            }
            7 if is_running && self.servers[slot].hangs_for(self.now) == 0 && self.one_in(3) => {
                let span = self.between(1100 * MS, 4000 * MS);
                let blocks_threads = self.one_in(2);
                self.hang_disk(slot, span, blocks_threads);
                "hanging disk"
            }
            7 => {
                self.servers[slot].is_disk_slow ^= true;
                "slow disk"
            }
            8 if self.oracle.memory_streams.is_empty() => self.break_disk(slot),
            9 => {
                let span = [1, 30, 3600][self.below(3)] * 1_000_000_000;
                self.servers[slot].clock_error = self.between(0, 2 * span) as i64 - span as i64;
                self.servers[slot].has_clock_jumped = true;
                "clock jump"
            }
            10 if is_running => {
                self.pass_all(slot, || HostInput::SnapshotWanted);
                self.drain(slot);
                "log needs space"
            }
            11..=16 => self.disturb_network(slot),
            17..=21 => return self.heal_network(),
            22..=29 => match self.operate() {
                Some(name) => name,
                None => return,
            },
            30.. if self.may_lose(slot, Loss::Files) => self.destroy(slot),
            _ => return,
        };
        self.count_fault(name, slot);
    }

    pub(crate) fn ambush(&mut self, slot: usize) {
        if self.chaos.contains(&self.now) && self.may_lose(slot, Loss::Memory) {
            self.count_fault("kill or power failure within a change", slot);
            if self.one_in(2) || !self.cut_all_power() {
                self.kill(slot);
            }
        }
    }

    /// Cuts a server that has just won the election of a hand-over off from the old leader, and kills it when the others have its entry.
    pub(crate) fn ambush_successor(&mut self, slot: usize, stream: StreamId) {
        let old = self.sharers_of(stream).into_iter().find(|other| *other != slot);
        if let Some(old) = old.filter(|_| self.chaos.contains(&self.now) && self.one_in(3)) {
            self.links[slot][old].is_cut = true;
            self.count_fault("successor cut off from the old leader", slot);
            let delay = self.between(2 * MS, 20 * MS);
            self.schedule(delay, Event::Ambush(slot));
        }
    }

    /// Fills a disk for a while, or makes it fail until its server restarts, which follows soon.
    fn break_disk(&mut self, slot: usize) -> &'static str {
        let (kind, skip, span) = (self.below(4), self.between(0, 3), self.between(200 * MS, 1500 * MS));
        let is_freed = kind == 2 && !self.one_in(3);
        self.schedule(span, if is_freed { Event::FreeSpace(slot) } else { Event::Ambush(slot) });
        // With `sync_interval`, a failed sync loses acknowledged writes, as a power failure does.
        let takes_only_copy = kind == 3 && !self.may_lose(slot, Loss::Cache);
        let server = &mut self.servers[slot];
        if kind < 2 || takes_only_copy {
            server.files.log.fail_next_sync();
            return "failed sync of the log";
        }
        server.is_disk_bad = true;
        if kind == 2 && skip == 0 {
            let (operation, path_part) = (Operation::CreateDir, "streams/".to_owned());
            server.files.disk.add_fault(Fault { operation, path_part, skip, times: u64::MAX, kind: FaultKind::Full });
            server.shortage = Some(Shortage::Inodes);
            return "disk without inodes";
        }
        if kind == 2 {
            server.files.disk.set_capacity(Some(0));
            server.shortage = Some(Shortage::Space);
            return "full disk";
        }
        server.has_disk_failed = true;
        let path_part = String::new();
        server.files.disk.add_fault(Fault {
            operation: Operation::Sync,
            path_part,
            skip,
            times: 1,
            kind: FaultKind::Device,
        });
        "failed sync of a file"
    }

    /// Ends the process. The write in progress may have reached the cache.
    fn stop(&mut self, slot: usize, is_noticed: bool) {
        let Some(mut process) = self.servers[slot].process.take() else { return };
        self.servers[slot].run += 1;
        self.close_routes(slot);
        if self.one_in(2) && !process.writing.is_empty() {
            for change in &mut process.writing {
                if let LogChange::Write(write) = change {
                    write.must_sync = false;
                }
            }
            let _fails_after_a_failed_sync = self.servers[slot].files.log.write(&process.writing);
        }
        for other in self.slots() {
            if is_noticed && self.can_talk(slot, other) {
                let delay = self.between(MS, 20 * MS);
                self.schedule_input(other, delay, Input::Refused(slot, self.servers[slot].nats_id.clone()));
            }
            self.disconnect(slot, other);
        }
        if self.restarts {
            let delay = if self.one_in(2) { self.between(30 * MS, 100 * MS) } else { self.between(30 * MS, 1500 * MS) };
            self.last_planned_start = self.last_planned_start.max(self.now + delay);
            self.schedule(delay, Event::Start(slot));
        }
    }

    pub(crate) fn kill(&mut self, slot: usize) {
        self.stop(slot, true);
    }

    pub(crate) fn stop_cleanly(&mut self, slot: usize) {
        if !self.may_lose(slot, Loss::Memory) {
            self.process(slot).node.is_drained = false;
            return;
        }
        // A server waits for its disk only for a minute.
        let is_overdue = self.chaos.contains(&self.now) && self.one_in(4);
        for id in self.running_owners(slot) {
            while matches!(self.end(slot, id, EndKind::Stop, is_overdue), Progress::Waits) && !self.has_crashed(slot) {
                assert!(self.hasten_job(slot, id), "a stream that stops waits for nothing");
            }
        }
        self.with_meta(slot, |meta, _| meta.stop());
        let _fails_on_a_bad_disk = self.process(slot).message_journal.close();
        let _fails_on_a_bad_disk = self.process(slot).journal.close();
        if self.has_crashed(slot) {
            return self.finish_crash(slot);
        }
        let server = &mut self.servers[slot];
        let (process, log) = (server.process.as_mut().expect("it runs"), &server.files.log);
        let changes: Vec<_> = process.writing.drain(..).chain(process.queued.drain(..)).collect();
        if !process.has_log_failed {
            let _fails_on_a_bad_disk = log.write(&changes).and_then(|()| process.log_trust.stop(log));
        }
        if self.has_crashed(slot) { self.finish_crash(slot) } else { self.kill(slot) }
    }

    /// Ends a process whose disk has stopped in the middle of an operation. After a kill, the next process finds names and bytes
    /// that are not durable, and a later power failure takes them unless it syncs them.
    pub(crate) fn finish_crash(&mut self, slot: usize) {
        if self.one_in(2) {
            self.log_line(format_args!("s{slot} is killed within a disk operation"));
            self.kill(slot);
            self.servers[slot].files.disk = self.servers[slot].files.disk.after_crash(CrashOutcome::Killed);
            return;
        }
        self.log_line(format_args!("s{slot} loses its power"));
        self.cut_power(slot);
    }

    pub(crate) fn cut_power(&mut self, slot: usize) {
        let outcome = if self.one_in(3) { CrashOutcome::Lost } else { CrashOutcome::Mixed(self.rng.next_u64()) };
        let disk = self.servers[slot].files.disk.after_crash(outcome);
        // After a clean stop, the logs are synced.
        if !self.profile.syncs_entries {
            let is_running = self.servers[slot].process.is_some();
            self.distrust(slot, |stream| stream != StreamId::META, is_running);
        }
        for history in self.histories.values_mut() {
            if history.standalone_on.remove(&slot) {
                history.first_repeatable = history.publishes.len();
            }
        }
        self.stop(slot, false);
        let server = &mut self.servers[slot];
        (server.machine_boot, server.files.disk) = (server.machine_boot + 1, disk);
        server.files.log.cut_power(&mut self.rng);
    }

    pub(crate) fn cut_all_power(&mut self) -> bool {
        let records = self.records();
        let keeps_all =
            |slot: &usize| records.iter().all(|record| !record.is_standalone && self.has_copy(*slot, record));
        let is_in_memory = records.iter().any(|record| self.oracle.memory_streams.contains(&record.id));
        // Without syncs, the operating system of one server has just written everything.
        let sync = |slot: usize| {
            self.servers[slot].files.log.heal();
            self.servers[slot].files.log.sync().is_ok()
        };
        let survives = !is_in_memory && (self.profile.syncs_entries || self.slots().find(keeps_all).is_some_and(sync));
        self.slots().filter(|_| survives).for_each(|slot| self.cut_power(slot));
        survives
    }

    /// Whether every stream, and the meta group, can do without what the server loses.
    fn may_lose(&self, slot: usize, loss: Loss) -> bool {
        let is_safe = |record: &StreamRecord| {
            let kept_in = match self.oracle.memory_streams.contains(&record.id) {
                true => Loss::Memory,
                false if self.profile.syncs_entries => Loss::Files,
                false => Loss::Cache,
            };
            let is_new = matches!(record.phase, Phase::Restoring | Phase::Bootstrapping { is_empty: true });
            let is_new = is_new
                && self
                    .histories
                    .get(&record.id)
                    .is_none_or(|it| it.publishes.iter().all(|it| it.attempts == 0) && it.consumers.is_empty());
            // A known gap: until the group of a restored or adopted stream has reported, it begins again on the same server.
            let is_source = record.phase == Phase::Bootstrapping { is_empty: false }
                && record.assignment.bootstrap_server.server == self.servers[slot].id;
            let has_copy = || self.slots().any(|other| other != slot && self.has_copy(other, record));
            loss < kept_in || is_new || (!is_source && has_copy())
        };
        let keeps_files = || self.is_meta_group_complete() && self.servers[slot].brought.is_none();
        self.records().iter().all(|record| is_safe(record)) && (loss < Loss::Files || keeps_files())
    }

    pub(crate) fn may_kill(&self, slot: usize) -> bool {
        self.may_lose(slot, Loss::Memory)
    }

    /// The removal of a server that is offline, or is by the time the request takes effect, gives up its replicas.
    pub(crate) fn may_remove(&self, slot: usize) -> bool {
        (self.hub().len() > 3 || self.is_leafnode(slot))
            && self.operator.leaving.is_none()
            && self.may_lose(slot, Loss::Files)
    }

    /// Whether a server that the quorum recovery would ask holds everything that any replica has applied.
    pub(crate) fn has_copy(&self, slot: usize, record: &StreamRecord) -> bool {
        let server = &self.servers[slot];
        let stays = record.assignment.wants(server.id) && self.operator.leaving != Some((slot, server.id));
        let Some(owner) = server.owner(record.id).filter(|_| stays && !server.is_disk_bad) else { return false };
        let Some(replica) = owner.runner.replica() else { return record.is_standalone };
        let Some((group, applied)) = replica.local_peer().and_then(|it| it.group()).zip(replica.applied()) else {
            return false;
        };
        let (newest, identity) = (self.oracle.newest.get(&record.id).copied().unwrap_or_default(), group.identity());
        let logged = server.files.log.states().into_iter().find(|state| state.identity == identity).map(|it| it.last);
        identity.group == record.assignment.group
            && group.applied_index() > 0
            && (identity.group, applied.last().term) == (newest.0, newest.1)
            && logged.unwrap_or(group.last_index()) >= newest.2
    }

    /// Whether every server runs, and knows that all of them are in the meta group, and that those of the hub vote.
    pub(crate) fn is_meta_group_complete(&self) -> bool {
        let groups: Option<Vec<_>> = self.servers.iter().map(|it| it.local_peer(StreamId::META)?.group()).collect();
        groups.is_some_and(|groups| {
            let members = groups[0].membership();
            !members.is_joint()
                && members.members.len() == groups.len()
                && groups.iter().enumerate().all(|(slot, group)| {
                    let role = if self.is_leafnode(slot) { Role::Learner } else { Role::Voter };
                    group.membership() == members
                        && members.member(group.identity().peer).is_some_and(|it| it.role == role)
                })
        })
    }

    /// Notes that logs of a server have lost something. If it must notice that, they may never take part again.
    pub(crate) fn distrust(&mut self, slot: usize, concerns: impl Fn(StreamId) -> bool, must_notice: bool) {
        let logs = self.servers[slot].files.log.states().into_iter().map(|it| (it.identity.stream, it.identity.peer));
        for log in logs.filter(|(stream, _)| concerns(*stream)) {
            self.oracle.untrusted.insert(log);
            self.oracle.banned.extend(must_notice.then_some(log));
        }
    }

    pub(crate) fn take_image(&mut self, slot: usize) {
        let Files { log, disk } = &self.servers[slot].files;
        self.servers[slot].image = Some(Files { log: log.clone(), disk: disk.after_crash(CrashOutcome::Kept) });
        self.servers[slot].image_run = self.servers[slot].run;
    }

    fn destroy(&mut self, slot: usize) -> &'static str {
        let (kind, is_remembered) = (self.below(10), self.is_remembered(slot));
        let logs = self.servers[slot].files.log.states().into_iter().filter(|state| state.last > state.start.index);
        let (log, id) = (self.pick(logs), self.servers[slot].id);
        if kind >= 7 && self.slots().all(|other| other == slot || !self.servers[other].is_disk_bad) {
            return self.damage_file(slot);
        }
        let has_restarted = self.servers[slot].run != self.servers[slot].image_run;
        self.kill(slot);
        match (kind, self.servers[slot].image.take(), log) {
            (0 | 1, Some(image), _) if is_remembered => {
                self.distrust(slot, |_| true, true);
                self.oracle.closed.retain(|(server, _), _| *server != id);
                self.oracle.revisions.remove(&id);
                self.servers[slot].files = image;
                self.distrust(slot, |_| true, true);
                // With a clock that is behind, it then gets a lower incarnation than the other servers know.
                if has_restarted && !self.profile.is_short {
                    self.count("images with a clock that is behind");
                    self.servers[slot].clock_error = -3_600_000_000_000;
                    self.servers[slot].has_clock_jumped = true;
                }
                // Only the memory of a peer reveals an old image, so nothing else happens until they have talked, and the
                // loss is on disk.
                let slow_sync = if self.servers[slot].is_disk_slow { 400 * MS } else { 0 };
                self.chaos.start = self.now + 200 * MS + self.servers[slot].hangs_for(self.now) + slow_sync;
                self.servers.iter().for_each(|server| server.files.disk.crash_at(u64::MAX));
                self.schedule(25 * MS, Event::Start(slot));
                "disk restored from an old image"
            }
            (0..=2, Some(image), _) => {
                self.distrust(slot, |_| true, true);
                self.servers[slot].files.log.truncate_to(&image.log);
                self.distrust(slot, |_| true, true);
                "truncated log"
            }
            (0..=4, _, Some(state)) => {
                let index = self.between(state.start.index + 1, state.last);
                self.servers[slot].files.log.damage(state.identity.peer, index);
                self.oracle.untrusted.insert((state.identity.stream, state.identity.peer));
                "damaged entry"
            }
            _ => {
                self.empty_disk(slot);
                "empty disk"
            }
        }
    }

    pub(crate) fn empty_disk(&mut self, slot: usize) {
        let server = &mut self.servers[slot];
        (server.files, server.image, server.is_disk_bad) = (Files::empty(), None, false);
        server.brought = None;
        server.ids.clear();
    }

    /// Flips a bit in a file, truncates it, deletes it, or makes a page of it unreadable. Blocks also rot while the server runs.
    fn damage_file(&mut self, slot: usize) -> &'static str {
        let (part, name) = [
            (".blk", "damaged block"),
            (".blk", "damaged block"),
            ("streams/", "damaged file of a stream"),
            ("/mark", "damaged mark"),
            ("nats-rs/meta", "damaged file of the meta group"),
            ("raft/doubt", "damaged record of doubt"),
        ][self.below(6)];
        let disk = self.servers[slot].files.disk.clone();
        let spared: Vec<_> = self.operator.single_copies.iter().map(|name| format!("/{name}/")).collect();
        let is_target = |(path, bytes): &(PathBuf, Vec<u8>)| {
            let path = path.to_string_lossy();
            path.contains(part) && !bytes.is_empty() && !spared.iter().any(|name| path.contains(name))
        };
        let Some((path, bytes)) = self.pick(disk.files().into_iter().filter(is_target)) else {
            return "damage without a file";
        };
        let (kind, offset) = (self.below(6), self.below(bytes.len()));
        // The checksum of nats-server's records does not cover the length of the headers, and a power failure may take its second copy.
        let is_length = bytes[offset + 1..].windows(8).take(4).any(|text| text == b"NATS/1.0");
        let offset = if is_length && kind < 2 { offset + 4 } else { offset };
        self.log_line(format_args!("s{slot} {} at {offset} of {}, kind {kind}", path.display(), bytes.len()));
        self.servers[slot].is_disk_bad = true;
        if !matches!(kind, 0 | 4) || part != ".blk" {
            self.kill(slot);
            disk.crash_at(u64::MAX);
        }
        if part == "nats-rs/meta" || part == "/mark" {
            self.oracle.revisions.remove(&self.servers[slot].id);
        }
        self.servers[slot].heal_disk();
        match kind {
            0 | 1 => _ = disk.flip(&path, offset, 1 << self.below(8)),
            2 => disk.insert(&path, &bytes[..offset]),
            3 => drop(disk.remove_file(&path)),
            _ => _ = disk.make_unreadable(&path, offset),
        }
        if kind > 3 { "unreadable sector" } else { name }
    }

    /// Whether a server that `slot` will reach at once remembers more of its log than the image holds.
    fn is_remembered(&self, slot: usize) -> bool {
        let (own, Some(image)) = (&self.servers[slot], &self.servers[slot].image) else { return false };
        let incarnation = own.process.as_ref().map(|process| process.log_trust.incarnation());
        self.slots().any(|other| {
            let server = &self.servers[other];
            let heartbeat = server
                .process
                .as_ref()
                .map(|it| it.node.core.liveness().heartbeat(own.id, Incarnation(0), 0, Bytes::new()));
            let remembered = heartbeat.and_then(|heartbeat| heartbeat.remembered);
            let is_later = remembered
                .is_some_and(|(heard, position)| Some(heard) == incarnation && position > image.log.synced_position());
            // A server that is about to stop forgets it before they can talk.
            let is_staying = server.process.as_ref().is_some_and(|process| !process.node.is_drained);
            is_later
                && is_staying
                && server.is_running()
                && self.can_talk(slot, other)
                && !self.links[other][slot].is_slow
        })
    }
}
