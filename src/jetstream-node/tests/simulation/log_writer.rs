//! The writes to the Raft log of a simulated server, and the time that its disk takes.

use raft_group::{HostInput, Leaders, LogChange, RaftLog, StreamId};

use crate::server::Input;
use crate::world::{MS, World};

impl World {
    pub(crate) fn disk_delay(&mut self, slot: usize) -> u64 {
        let hang = self.servers[slot].disk_hangs_until.saturating_sub(self.now);
        hang + if self.servers[slot].is_disk_slow { self.between(20 * MS, 400 * MS) } else { self.between(200, 4 * MS) }
    }

    pub(crate) fn queue_write(&mut self, slot: usize, stream: StreamId, change: LogChange) {
        if let LogChange::Write(write) = &change
            && let Some(raft_group::Payload::Membership(membership)) = write.entries.last().map(|entry| &entry.payload)
            && self.servers[slot].local_peer(stream).and_then(|it| it.group()?.leadership()).is_some()
        {
            self.count(if membership.is_joint() { "joint changes" } else { "other changes of members" });
            self.plan_ambush(slot);
        }
        self.process(slot).queued.push(change);
        self.begin_write(slot);
    }

    fn begin_write(&mut self, slot: usize) {
        let process = self.process(slot);
        if process.writing.is_empty() && !process.queued.is_empty() {
            process.writing = std::mem::take(&mut process.queued);
            let delay = self.disk_delay(slot);
            self.schedule_input(slot, delay, Input::Written);
        }
    }

    pub(crate) fn finish_write(&mut self, slot: usize) {
        let batch = std::mem::take(&mut self.process(slot).writing);
        if self.process(slot).has_log_failed || self.servers[slot].files.log.write(&batch).is_err() {
            return self.fail_log(slot);
        }
        for change in batch {
            if let LogChange::Write(write) = change {
                let identity = write.state.identity;
                self.pass(slot, identity.stream, HostInput::Written(identity.peer, write.number));
            }
        }
        self.begin_write(slot);
    }

    /// Waits until the log has written what is queued.
    pub(crate) fn flush_log(&mut self, slot: usize) {
        while !self.process(slot).writing.is_empty() {
            self.finish_write(slot);
        }
    }

    /// Stops all groups. The process continues, and sends server heartbeats.
    pub(crate) fn fail_log(&mut self, slot: usize) {
        if self.has_crashed(slot) || std::mem::replace(&mut self.process(slot).has_log_failed, true) {
            return;
        }
        self.log_line(format_args!("s{slot} log fails"));
        self.count("failed logs");
        let (own, none) = (self.servers[slot].id, Leaders { is_complete: true, groups: Vec::new() });
        self.process(slot).leaders.record(own, &none);
        self.process(slot).liveness.set_avoids_leadership(true);
        self.announce(slot, &none);
        self.pass_all(slot, || HostInput::LogFailed);
    }
}
