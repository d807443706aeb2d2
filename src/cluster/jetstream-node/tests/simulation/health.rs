//! Hanging disks and wrong clocks: what must follow from them, and their end.

use std::time::Duration;

use raft_group::HealthProblem;

use crate::server::{Hang, Server};
use crate::world::{MS, SECOND, World};

/// Smaller errors of a clock may be followed: the clocks of the servers differ, and drift apart.
const CLOCK_ERROR_MAX: Duration = Duration::from_secs(60);

/// A `max_age` that only a wrong clock reaches.
pub(crate) const LONG_AGE: Duration = Duration::from_secs(1800);

impl Server {
    /// Whether its streams run by a time that is far from the right one.
    fn has_wrong_time(&self, now: u64) -> bool {
        let error_nanos = self.clock(now).wall.nanos() - (self.system_clock(now).wall.nanos() - self.clock_error);
        Duration::from_nanos(error_nanos.unsigned_abs()) > CLOCK_ERROR_MAX
    }
}

impl World {
    /// Lets a disk hang. With `blocks_threads`, the owners of streams are caught in it too, so they cannot step down.
    pub(crate) fn hang_disk(&mut self, slot: usize, span: u64, blocks_threads: bool) {
        self.servers[slot].hang = Some(Hang { since: self.now, until: self.now + span, blocks_threads });
    }

    /// Looks at a server after a round of server heartbeats, before which it had the problem `before`.
    pub(crate) fn check_health(&mut self, slot: usize, before: Option<HealthProblem>) {
        let problem = self.process(slot).node.core.health_problem();
        if problem != before {
            self.log_line(format_args!("s{slot} has the health problem {problem:?}"));
            match problem {
                Some(HealthProblem::DiskSlow) => self.count("slow disks noticed"),
                Some(HealthProblem::ClockOff) => self.count("wrong clocks noticed"),
                Some(_) | None => {}
            }
        }
        // Several wrong clocks can confirm each other, and one that is wrong at the start shows no jump.
        let is_only_one = self.slots().all(|other| other == slot || !self.servers[other].has_clock_jumped);
        if is_only_one && !self.process(slot).had_clock_jumped {
            assert!(!self.servers[slot].has_wrong_time(self.now), "the jump of one clock reaches the streams");
        }
    }

    /// Waits until all servers are willing to lead, and have the right time. A disk counts as slow for 10 s.
    pub(crate) fn await_health(&mut self) {
        let load = self.load.take();
        self.expect("healthy servers", 12 * SECOND, |world| {
            world.servers.iter().enumerate().find_map(|(slot, server)| {
                let core = &server.process.as_ref()?.node.core;
                let avoiding = world.servers.iter().position(|other| core.liveness().avoids_leadership(other.id));
                let wrong_time = || server.has_wrong_time(world.now).then(|| format!("s{slot} has a wrong time"));
                avoiding.map(|other| format!("s{slot} finds that s{other} avoids leadership")).or_else(wrong_time)
            })
        });
        self.load = load;
    }

    /// Lets the leader of a stream in a healthy cluster hang in a write. Another one must serve before the disk responds.
    pub(crate) fn outlast_hang(&mut self) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        let leader = self.pick(self.leaders_of(record.id))?;
        self.oracle.healthy_since = None;
        self.count_fault("hanging leader", leader);
        self.hang_disk(leader, 4300 * MS, true);
        self.run_for(100 * MS);
        let start = self.now;
        self.expect("a write while the leader hangs", 3800 * MS, |world| world.lacks_write(&record, start));
        self.load = Some(100 * MS);
        Some(())
    }

    /// Restarts all servers, one with a wrong clock and another late. The history finds each message that expires because of that.
    pub(crate) fn boot_with_wrong_clock(&mut self) -> Option<()> {
        (self.servers.len() == 3 && self.profile.syncs_entries && self.oracle.memory_streams.is_empty())
            .then_some(())?;
        self.oracle.healthy_since = None;
        let age = LONG_AGE.as_nanos();
        self.create_stream(("DATED", &format!(r#""max_age":{age},"duplicate_window":{age}"#)), 3);
        let find = |world: &mut Self| world.records().into_iter().find(|record| record.name() == "DATED");
        self.expect("a stream", 5 * SECOND, |world| {
            find(world).map_or(Some(String::new()), |it| world.lacks_replica(&it))
        });
        let record = find(self)?;
        let write = |world: &mut Self| {
            let start = world.now;
            world.expect("a write", 10 * SECOND, |world| world.lacks_write(&record, start));
        };
        // A start that an earlier fault has planned would bring the late server back.
        self.run_for(self.last_planned_start.saturating_sub(self.now));
        write(self);
        let wrong = self.any_server();
        self.count_fault("wrong clock at a boot", wrong);
        let restarts = std::mem::replace(&mut self.restarts, false);
        self.slots().for_each(|slot| self.kill(slot));
        self.restarts = restarts;
        self.run_for(100 * MS);
        self.servers[wrong].clock_error = if self.one_in(3) { -7_200_000_000_000 } else { 7_200_000_000_000 };
        self.servers[wrong].has_clock_jumped = true;
        self.start(wrong);
        self.start((wrong + 1) % 3);
        write(self);
        assert!(self.process(wrong).node.core.clock_warning().is_some(), "clocks disagree without a report");
        self.start((wrong + 2) % 3);
        Some(())
    }
}
