//! The writes to the Raft log of a simulated server, and the time that its disk takes.

use raft_group::{HostInput, LogChange, RaftLog, StreamId};

use crate::server::Input;
use crate::world::{MS, World};

impl World {
    pub(crate) fn disk_delay(&mut self, slot: usize) -> u64 {
        let hang = self.servers[slot].hangs_for(self.now) + self.servers[slot].sync_delay;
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
        let now = self.servers[slot].clock(self.now).mono;
        let process = self.process(slot);
        if process.writing.is_empty() && !process.queued.is_empty() {
            process.writing = std::mem::take(&mut process.queued);
            process.node.write_timer.begin(now, 1);
            let delay = self.disk_delay(slot);
            self.schedule_input(slot, delay, Input::Written);
        }
    }

    pub(crate) fn finish_write(&mut self, slot: usize) {
        let now = self.servers[slot].clock(self.now).mono;
        let batch = std::mem::take(&mut self.process(slot).writing);
        self.process(slot).node.write_timer.end(now, batch.iter().any(LogChange::must_sync));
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
        self.with_node(slot, |core, _| core.handle_log_failure());
    }
}
