//! Pauses of servers and outages of lines. A short one only makes clients wait, and a long one replaces a leader.

use std::sync::Arc;

use jetstream_meta::StreamRecord;

use crate::api::Command;
use crate::server::Input;
use crate::world::{Event, MS, SECOND, World};

pub(crate) const REFUSED_GETS: &str = "refused direct gets";

/// The longest pause or outage that must cost nothing.
const HARMLESS: u64 = 2500 * MS;

/// A silent leader has a successor after this time.
const REPLACEMENT: u64 = 4500 * MS;

/// The longest round trip at which such an outage must cost nothing.
const ROUND_TRIP: u64 = 50 * MS;

/// When a server opens a second connection to one that is silent.
const DOUBT_AFTER: u64 = 3 * SECOND;

/// What must not happen during a harmless silence.
const HARMS: [&str; 4] = ["overdue requests", "rejected publishes", REFUSED_GETS, "elections of meta leaders"];

impl World {
    pub(crate) fn pause(&mut self, slot: usize, span: u64) {
        self.process(slot).paused = Some(Vec::new());
        self.schedule(span, Event::Resume(slot));
    }

    /// Whether a server is paused, or a line drops its packets.
    pub(crate) fn has_silence(&self) -> bool {
        self.servers.iter().any(|server| server.process.is_some() && !server.is_running())
            || self.links.iter().flatten().any(|link| link.is_cut)
    }

    /// Lets the present faults last until the servers take each other for offline. The other faults follow each other too quickly.
    pub(crate) fn prolong_silence(&mut self) {
        self.count("long silences amid faults");
        let load = self.load.replace(300 * MS);
        // Clients send bursts only while faults may happen, which would take too long.
        let start = self.chaos.start;
        self.chaos = start.max(self.now + 3700 * MS)..self.chaos.end + REPLACEMENT;
        self.run_for(3700 * MS);
        self.load = load;
        self.run_for(REPLACEMENT - 3700 * MS);
    }

    /// Drops all packets between the two groups of servers for a time.
    ///
    /// Each direction resumes with its first retransmission after that. Its first packet may leave as late as the next server
    /// heartbeat, and a probe for a lost tail precedes the first timeout. The kernel's timers may be late by an eighth.
    fn drop_packets(&mut self, some: &[usize], others: &[usize], span: u64) {
        // Only Linux from 6.15 on limits the timeout.
        let timeout_max = if self.one_in(4) { SECOND } else { 120 * SECOND };
        for (one, other) in some.iter().flat_map(|one| others.iter().map(move |other| (*one, *other))) {
            for (from, to) in [(one, other), (other, one)] {
                let mut timeout = 200 * MS + ROUND_TRIP;
                let mut resumed = self.between(0, timeout);
                while resumed < span {
                    resumed += timeout + self.between(0, timeout / 8);
                    timeout = timeout_max.min(2 * timeout);
                }
                self.stall_link(from, to, self.now + resumed);
                self.stall_route(from, to, self.now + resumed);
                if span < DOUBT_AFTER && DOUBT_AFTER < resumed && self.neighbours(to).contains(&from) {
                    let reached = Input::Reached(self.servers[from].nats_id.clone());
                    self.schedule_input(to, DOUBT_AFTER + 2 * ROUND_TRIP, reached);
                }
            }
        }
    }

    /// Lets a healthy cluster meet the kind of silence with this number.
    pub(crate) fn outlast_silence(&mut self, number: u64) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        // What earlier faults have left is over, including the scheduled end of their longest pause.
        self.run_for(6 * SECOND);
        let leader = self.pick(self.leaders_of(record.id))?;
        let others: Vec<_> = self.slots().filter(|slot| *slot != leader).collect();
        self.oracle.healthy_since = None;
        match number % 4 {
            0 => {
                let paused = if self.one_in(3) { self.any_server() } else { leader };
                self.pause(paused, HARMLESS);
                self.expect_no_harm(&record, 3 * SECOND);
                self.count("pauses of one without a loss");
            }
            1 => {
                // No server can tell a longer pause of all from a short one.
                let span = self.pick([HARMLESS, 6 * SECOND])?;
                self.slots().for_each(|slot| self.pause(slot, span));
                self.expect_no_harm(&record, span + SECOND / 2);
                self.count("pauses of all without a loss");
            }
            2 => {
                let span = self.between(1500 * MS, 2 * HARMLESS).min(HARMLESS);
                self.drop_packets(&[leader], &others, span);
                if self.one_in(2) {
                    self.drop_packets(&others[..1], &others[1..], span);
                }
                self.expect_no_harm(&record, 4500 * MS);
                self.count("outages without a loss");
            }
            _ => {
                if self.one_in(2) {
                    self.pause(leader, 5 * SECOND);
                } else {
                    self.drop_packets(&[leader], &others, 5 * SECOND);
                }
                self.expect("a successor of a silent leader", REPLACEMENT, |world| {
                    world.leaders_of(record.id).iter().all(|slot| *slot == leader).then(String::new)
                });
                self.count("silent leaders replaced");
                self.run_for(4 * SECOND);
            }
        }
        Some(())
    }

    /// Lets a client of each server publish without repeating anything, and others read. No leader may change.
    fn expect_no_harm(&mut self, record: &Arc<StreamRecord>, span: u64) {
        let describe = |world: &Self| {
            let leaders = world.leaders_of(record.id).into_iter();
            let epochs: Vec<_> = leaders.map(|slot| world.servers[slot].owner(record.id).map(|it| it.epoch)).collect();
            (epochs, HARMS.map(|harm| (harm, world.counts.get(harm).copied())))
        };
        let before = describe(self);
        let mut sent = vec![Vec::new(); self.servers.len()];
        let end = self.now + span;
        while self.now < end {
            for entry in self.slots() {
                // A paused server reads nothing from its clients.
                if self.servers[entry].is_running() {
                    sent[entry].push(self.publish_once(record, entry));
                }
            }
            let floor = self.history(record.id).floor();
            self.request(record, Command::Read(0, floor));
            if record.config.allow_direct {
                self.get_directly(record, 0);
            }
            let gap = self.between(100 * MS, 400 * MS);
            self.run_for(gap);
        }
        sent.iter().for_each(|numbers| self.expect_in_order(record.id, numbers, SECOND));
        // Requests that wait in vain would end within this time.
        self.run_for(4 * SECOND);
        assert_eq!(describe(self), before, "a short silence does harm");
    }
}
