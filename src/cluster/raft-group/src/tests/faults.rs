//! What goes wrong. A fault destroys data only while another server has a copy of everything acknowledged.

use std::sync::Arc;

use bytes::Bytes;
use disk::CrashOutcome;

use super::server::{Files, Input, apply};
use super::world::{Event, MS, Storage, World};
use crate::{DataLossCause, Incarnation, LogChange, MemoryLog, Payload, RaftLog, ServerId};

impl World {
    pub(super) fn leader(&self) -> Option<usize> {
        let leadership = |slot: usize| self.servers[slot].group()?.leadership().map(|it| (it.group, it.term, slot));
        (0..self.servers.len()).filter_map(leadership).max().map(|(.., slot)| slot)
    }

    pub(super) fn inject_fault(&mut self) {
        let any = self.any_server();
        let slot = if self.one_in(2) { self.leader().unwrap_or(any) } else { any };
        let name = match self.rng.below(if self.profile.loses_data { 28 } else { 20 }) {
            0 | 1 if self.may_restart(slot) => {
                self.kill(slot);
                "kill"
            }
            2 if self.profile.storage == Storage::Synced || self.may_destroy(slot) => {
                self.cut_power(slot);
                "power failure"
            }
            3 if self.cut_all_power() => "power failure of all",
            4 => {
                let span = self.between(50 * MS, 5000 * MS);
                self.pause(slot, span);
                "pause"
            }
            5 => {
                self.servers[slot].is_disk_slow ^= true;
                "slow disk"
            }
            6 if self.profile.storage != Storage::Memory => {
                self.servers[slot].files.log.fail_next_sync();
                "failing disk"
            }
            7..=11 => self.disturb_network(slot),
            12..=14 => {
                self.heal_network();
                "network healed"
            }
            15 | 16 => {
                self.step_down();
                "step-down"
            }
            17..=19 => {
                let count = [1, 2, 3, 3, 3, 5][self.rng.below(6) as usize];
                self.reassign(count);
                "move or scale"
            }
            20.. if self.may_destroy(slot) => self.destroy(slot),
            _ => return,
        };
        self.log_line(format_args!("FAULT {name} s{slot}"));
        self.count(name);
    }

    pub(super) fn ambush(&mut self, slot: usize) {
        if self.chaos.contains(&self.now) && self.may_restart(slot) {
            self.log_line(format_args!("FAULT ambush s{slot}"));
            self.count("fault within a change");
            if self.one_in(2) || !self.cut_all_power() {
                self.kill(slot);
            }
        }
    }

    /// Asks for a transfer while clients write.
    fn step_down(&mut self) {
        let Some(leader) = self.leader() else { return };
        for _ in 0..8 {
            let delay = self.between(0, 12 * MS);
            self.schedule_input(leader, delay, Input::Write);
        }
        self.schedule_input(leader, 3 * MS, Input::StepDown);
    }

    pub(super) fn choose_servers(&mut self, count: usize) -> (Vec<ServerId>, Vec<ServerId>) {
        let mut others: Vec<_> = self.servers.iter().map(|server| server.id).collect();
        let voters = (0..count.min(others.len()))
            .map(|_| others.swap_remove(self.rng.below(others.len() as u64) as usize))
            .collect();
        others.truncate(self.one_in(4).into());
        (voters, others)
    }

    pub(super) fn reassign(&mut self, count: usize) {
        let (voters, learners) = self.choose_servers(count);
        self.change_assignment(|assignment| assignment.reassign(voters, learners));
    }

    pub(super) fn pause(&mut self, slot: usize, span: u64) {
        if self.servers[slot].is_running() {
            self.process(slot).paused = Some(Vec::new());
            self.schedule(span, Event::Resume(slot));
        }
    }

    fn disturb_network(&mut self, slot: usize) -> &'static str {
        let (kind, partner) = (self.rng.below(8), self.any_server());
        for other in (0..self.servers.len()).filter(|other| *other != slot) {
            match kind {
                0 => (self.links[slot][other].is_cut, self.links[other][slot].is_cut) = (true, true),
                1 if partner % 2 == 0 => self.links[slot][other].is_cut = true,
                1 => self.links[other][slot].is_cut = true,
                2 if other != partner => {
                    (self.links[slot][other].is_cut, self.links[other][slot].is_cut) = (true, true)
                }
                3 | 4 => {
                    // The others know at once that it is offline; the server itself notices a second later.
                    self.disconnect(slot, other);
                    self.links[other][slot].is_cut = true;
                    self.schedule_input(other, MS, Input::Refused(self.servers[slot].id));
                }
                5 => self.disconnect(slot, other),
                6 => self.links[slot][other].is_slow = true,
                7 => self.links[slot][other].is_congested = other % 2 == partner % 2,
                _ => {}
            }
        }
        self.connect_all(slot);
        let names = [
            "partition",
            "one-way partition",
            "bridge",
            "firewall",
            "firewall",
            "broken connections",
            "delays",
            "congestion",
        ];
        names[kind as usize]
    }

    /// Ends the process. The write in progress may have reached the cache.
    fn stop(&mut self, slot: usize, is_noticed: bool) {
        let Some(mut process) = self.servers[slot].process.take() else { return };
        self.servers[slot].run += 1;
        if self.one_in(2) {
            for change in &mut process.writing {
                if let LogChange::Write(write) = change {
                    write.must_sync = false;
                }
            }
            let _fails_after_a_failed_sync = self.servers[slot].files.log.write(&process.writing);
        }
        if self.profile.storage == Storage::Memory {
            let files = &mut self.servers[slot].files;
            (files.log, files.snapshot) = (MemoryLog::simulated(), None);
        }
        for other in 0..self.servers.len() {
            if is_noticed && self.can_talk(slot, other) {
                let delay = self.between(MS, 20 * MS);
                self.schedule_input(other, delay, Input::Refused(self.servers[slot].id));
            }
            self.disconnect(slot, other);
        }
        if self.chaos.contains(&self.now) {
            let delay = if self.one_in(2) { self.between(30 * MS, 100 * MS) } else { self.between(30 * MS, 1500 * MS) };
            self.schedule(delay, Event::Start(slot));
        }
    }

    pub(super) fn kill(&mut self, slot: usize) {
        self.stop(slot, true);
    }

    pub(super) fn cut_power(&mut self, slot: usize) {
        self.stop(slot, false);
        if self.profile.storage == Storage::Lazy {
            self.distrust(slot);
        }
        let server = &mut self.servers[slot];
        server.machine_boot += 1;
        server.files.log.cut_power(&mut self.rng);
        server.files.log_trust = Arc::new(server.files.log_trust.after_crash(CrashOutcome::Lost));
    }

    fn cut_all_power(&mut self) -> bool {
        let slots = 0..self.servers.len();
        let survives = match self.profile.storage {
            Storage::Synced => true,
            Storage::Lazy => slots.clone().any(|slot| self.has_copy(slot) && self.sync_log(slot)),
            Storage::Memory => false,
        };
        slots.filter(|_| survives).for_each(|slot| self.cut_power(slot));
        survives
    }

    fn sync_log(&self, slot: usize) -> bool {
        // A failure here would stop the server only at its next write, possibly after the faults have ended.
        self.servers[slot].files.log.heal();
        self.servers[slot].files.log.sync().is_ok()
    }

    fn may_restart(&self, slot: usize) -> bool {
        self.profile.storage != Storage::Memory || self.may_destroy(slot)
    }

    fn may_destroy(&self, slot: usize) -> bool {
        (0..self.servers.len()).any(|other| other != slot && self.has_copy(other))
    }

    /// Whether the files of a server that the quorum recovery would ask hold everything acknowledged.
    fn has_copy(&self, slot: usize) -> bool {
        let (server, assignment) = (&self.servers[slot], self.assignment());
        let (files, snapshot) = (&server.files, server.files.snapshot.as_ref());
        let mut values = snapshot.map(|(_, values)| values.clone()).unwrap_or_default();
        let snapshotted = snapshot.map_or(0, |(snapshot, _)| snapshot.point.index);
        if let [state] = files.log.states()[..]
            && snapshot.is_none_or(|(snapshot, _)| snapshot.group == state.identity.group)
            // The log of a deleted replica that a power failure has brought back is not trusted again.
            && (snapshot.is_some() || !self.oracle.removed.contains(&state.identity.peer))
            && state.start.index <= snapshotted
        {
            let mut log = files.log.load(state);
            log.continue_from(snapshot.map(|(snapshot, _)| snapshot.point).unwrap_or_default());
            for entry in log.entries.iter().filter(|entry| entry.point.index > snapshotted) {
                if let Payload::Data(data) = &entry.payload {
                    apply(&mut values, data);
                }
            }
        }
        assignment.wants(server.id) && files.unsnapshotted.is_none() && values.starts_with(&self.oracle.acknowledged)
    }

    fn distrust(&mut self, slot: usize) {
        self.oracle.untrusted.extend(self.servers[slot].files.log.states().iter().map(|state| state.identity.peer));
    }

    pub(super) fn take_image(&mut self, slot: usize) {
        let Files { log, log_trust, snapshot, unsnapshotted } = &self.servers[slot].files;
        let log_trust = Arc::new(log_trust.after_crash(CrashOutcome::Kept));
        self.servers[slot].image = Some(Files {
            log: log.clone(),
            log_trust,
            snapshot: snapshot.clone(),
            unsnapshotted: unsnapshotted.clone(),
        });
    }

    fn destroy(&mut self, slot: usize) -> &'static str {
        let kind = self.rng.below(7);
        if kind == 0 && self.servers[slot].is_running() {
            self.with(slot, |local_peer, _| local_peer.handle_data_loss(DataLossCause::StateDiffers));
            self.drain(slot);
            return "digest differs";
        }
        let is_remembered = self.is_remembered(slot);
        self.kill(slot);
        let server = &mut self.servers[slot];
        let last = server.files.log.states().into_iter().rfind(|state| state.last > state.start.index);
        match (kind, server.image.take().filter(|_| self.profile.storage != Storage::Memory), last) {
            (1 | 2, Some(image), _) if is_remembered => {
                self.distrust(slot);
                self.oracle.closed.remove(&self.servers[slot].id);
                self.servers[slot].files = image;
                self.distrust(slot);
                // Only the memory of a peer reveals an old image, so nothing else happens until they have talked.
                self.chaos.start = self.now + 200 * MS;
                self.schedule(25 * MS, Event::Start(slot));
                "old image"
            }
            (1..=3, Some(image), _) => {
                self.distrust(slot);
                self.servers[slot].files.log.truncate_to(&image.log);
                self.distrust(slot);
                "truncated log"
            }
            (4, _, Some(state)) => {
                let index = state.start.index + 1 + self.rng.below(state.last - state.start.index);
                // Otherwise a later power failure could take the damage away with the entry.
                if server.files.log.synced_state(state.identity.peer).is_some_and(|synced| synced.last < index) {
                    server.files.log.reopen();
                }
                server.files.log.damage(state.identity.peer, index);
                self.oracle.untrusted.insert(state.identity.peer);
                "damaged entry"
            }
            (4 | 5, ..) if server.files.snapshot.is_some() => {
                (server.files.snapshot, server.files.unsnapshotted) = (None, Some(Vec::new()));
                self.distrust(slot);
                "damaged mark"
            }
            (6, ..) => {
                self.distrust(slot);
                self.servers[slot].files = Files::empty();
                "empty disk"
            }
            _ => "kill",
        }
    }

    /// Whether a server that `slot` will reach at once remembers more of its log than the image holds.
    fn is_remembered(&self, slot: usize) -> bool {
        let Some(image) = &self.servers[slot].image else { return false };
        (0..self.servers.len()).any(|other| {
            let server = &self.servers[other];
            let heartbeat = server
                .process
                .as_ref()
                .map(|it| it.liveness.heartbeat(self.servers[slot].id, Incarnation(0), 0, Bytes::new()));
            let remembered = heartbeat.and_then(|heartbeat| heartbeat.remembered);
            let incarnation = self.servers[slot].process.as_ref().map(|process| process.log_trust.incarnation());
            let is_later = remembered
                .is_some_and(|(heard, position)| Some(heard) == incarnation && position > image.log.synced_position());
            is_later && server.is_running() && self.can_talk(slot, other) && !self.links[other][slot].is_slow
        })
    }
}
