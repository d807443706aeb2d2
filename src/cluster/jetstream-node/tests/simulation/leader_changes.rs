//! One change of leader in a healthy cluster, seen by publishers that never repeat and by a worker that waits silently. Amid faults,
//! the balancer moves leaders too.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use jetstream::InputKind;
use jetstream_meta::StreamRecord;
use jetstream_node::{ClusterView, EndedBy, Holder, KnownServer, OpenPulls, Pull, PullPath, stream_leaders};
use raft_group::{HostInput, ServerId, ServerState};

use crate::api::Command;
use crate::clients::{ClientMessage, message};
use crate::consumers::BUSY;
use crate::copies::ABORTS;
use crate::history::Condition;
use crate::server::Input;
use crate::world::{MS, SECOND, World};

/// The last word of the worker's reply subject.
pub(crate) const SILENT: &str = "silent";

const EXPIRES: Duration = Duration::from_secs(30);

/// The `balance_delay`. It is short, so that moves meet the next faults.
const BALANCE_DELAY: Duration = Duration::from_millis(100);

/// A client that pulls again only after a status.
#[derive(Default)]
pub(crate) struct Worker {
    entry: usize,
    /// Those of its server.
    open_pulls: OpenPulls,
    pub(crate) has_status: bool,
    pub(crate) has_message: bool,
}

impl World {
    /// Lets the balancer of a server review. It rests in a healed cluster, where the checks expect no change of leader.
    pub(crate) fn balance(&mut self, slot: usize) {
        if !self.chaos.contains(&self.now) || self.servers[slot].blocked_for(self.now).is_some() {
            return;
        }
        let ((view, metadata), server) = (self.view(slot), &self.servers[slot]);
        let core = &server.process.as_ref().expect("it runs").node.core;
        let own = Arc::new(ServerState { name: format!("s{slot}"), ..core.own_state() });
        let states: Vec<_> = core.servers().cloned().chain([own]).collect();
        let known = states.iter().map(|state| KnownServer::of(state, view.is_live(state.id)));
        let (servers, own) = (known.collect::<Vec<_>>(), (server.id, server.clock(self.now).mono, BALANCE_DELAY));
        let leaders: BTreeMap<_, _> = metadata.streams().map(|it| (it.id, view.announced_leader(it.id))).collect();
        let mut balancer = std::mem::take(&mut self.process(slot).balancer);
        balancer.review(
            own,
            (&servers, &metadata),
            |stream| leaders[&stream],
            |stream, to| {
                let id = self.process(slot).entered(stream);
                let has_begun = id.is_some_and(|id| self.command(slot, id, |runner, shell| runner.yield_to(to, shell)));
                if has_begun {
                    self.count("moves of the balancer");
                }
                has_begun
            },
        );
        self.process(slot).balancer = balancer;
    }

    /// Lets the leader of a stream step down, or kills it. All messages must have been processed.
    pub(crate) fn change_leader(&mut self, is_planned: bool) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        // The pull requests of other clients expire, and the servers hear that all are healthy.
        self.run_for(SECOND + 300 * MS);
        // A hand-over whose first message a partition has taken ends only by its timeout, and its server refuses another one.
        self.expect("the end of earlier hand-overs", SECOND, |world| {
            world.sharers_of(record.id).first().map(usize::to_string)
        });
        let leader = self.pick(self.leaders_of(record.id)).filter(|leader| is_planned || self.may_kill(*leader))?;
        let consumer = self.history(record.id).known_consumer(BUSY)?;
        self.worker =
            Worker { entry: self.pick(self.neighbours(leader).filter(|slot| *slot != leader))?, ..Worker::default() };
        self.oracle.healthy_since = None;
        self.pull_silently(&record, consumer);
        self.run_for(50 * MS);
        if is_planned {
            self.step_down_under_load(&record, leader, 0);
        } else {
            self.kill(leader);
        }
        self.worker.has_message = false;
        self.expect("a message for a silent worker", SECOND, |world| {
            world.review_open_pulls();
            if std::mem::take(&mut world.worker.has_status) {
                world.pull_silently(&record, consumer);
            }
            let mut messages = world.acknowledge(record.id, consumer, 100);
            messages.push(world.publish(&record));
            world.send_to_leaders(record.id, messages);
            (!world.worker.has_message).then(String::new)
        });
        self.count(if is_planned { "planned changes without a loss" } else { "silent workers after a kill" });
        self.start(leader);
        Some(())
    }

    /// Lets all disks stall during the election that follows a step-down.
    pub(crate) fn step_down_slowly(&mut self) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        self.run_for(3 * SECOND);
        let leader = self.pick(self.leaders_of(record.id))?;
        self.oracle.healthy_since = None;
        self.step_down_under_load(&record, leader, 3 * SECOND);
        Some(())
    }

    /// Lets one sync of a leader's log take so long that it hands over with messages in flight.
    pub(crate) fn step_down_for_slow_log(&mut self) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        self.run_for(3 * SECOND);
        let leader = self.pick(self.leaders_of(record.id))?;
        self.oracle.healthy_since = None;
        self.count_fault("slow log of a leader", leader);
        self.hang_disk(leader, 4 * SECOND, false);
        let (entry, mut sent) = (self.any_server(), Vec::new());
        for _ in 0..50 {
            sent.push(self.publish_once(&record, entry));
            self.run_for(50 * MS);
        }
        self.expect_in_order(record.id, &sent, SECOND);
        Some(())
    }

    /// Lets a leader step down or kills it, while each sync of each server takes up to 3 s.
    pub(crate) fn change_leader_on_slow_disks(&mut self, is_planned: bool) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        self.run_for(3 * SECOND);
        let leader = self.pick(self.leaders_of(record.id)).filter(|leader| is_planned || self.may_kill(*leader))?;
        self.oracle.healthy_since = None;
        let delay = self.between(300 * MS, 3 * SECOND);
        self.count_fault("slow syncs on all servers", leader);
        self.servers.iter_mut().for_each(|server| server.sync_delay = delay);
        if is_planned {
            let (entry, mut sent) = (self.any_server(), Vec::new());
            for number in 0..40 {
                if number == 4 {
                    self.pass(leader, record.id, HostInput::StepDown);
                }
                sent.push(self.publish_once(&record, entry));
                self.run_for(delay / 3);
            }
            self.expect_in_order(record.id, &sent, 5 * delay);
        } else {
            self.kill(leader);
        }
        self.expect("another leader on slow disks", 2 * SECOND + 15 * delay, |world| {
            world.leaders_of(record.id).iter().all(|slot| *slot == leader).then(String::new)
        });
        self.servers.iter_mut().for_each(|server| server.sync_delay = 0);
        self.start(leader);
        self.run_for(delay);
        Some(())
    }

    /// Lets the balancer move a leader over slow routes. The successor's frames are late: first to the third servers, which miss a
    /// leader, and after its election to the old leader too.
    pub(crate) fn move_to_slow_successor(&mut self) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        self.run_for(3 * SECOND);
        let old = self.pick(self.leaders_of(record.id))?;
        let next = self.pick(self.voter_slots(&record).into_iter().filter(|slot| *slot != old))?;
        let (id, goal) = (self.process(old).entered(record.id)?, self.servers[next].id);
        self.oracle.healthy_since = None;
        self.count_fault("slow successor", next);
        self.routes.iter_mut().flatten().for_each(|route| route.delay = 300 * MS);
        let until = self.now + 950 * MS;
        for third in self.slots().filter(|slot| *slot != old) {
            self.stall_link(next, third, until);
        }
        self.command(old, id, |runner, shell| runner.yield_to(goal, shell));
        self.run_for(30 * MS);
        self.stall_link(next, old, until);
        let mut sent = Vec::new();
        for _ in 0..10 {
            sent.push(self.publish_once(&record, old));
            self.run_for(150 * MS);
        }
        self.heal_routes();
        self.expect_in_order(record.id, &sent, 3 * SECOND);
        Some(())
    }

    /// Lets leaders step down while the links stall again and again for less than a second, as behind a flood on busy servers.
    pub(crate) fn step_down_over_slow_links(&mut self) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        self.run_for(3 * SECOND);
        let entry = self.any_server();
        self.oracle.healthy_since = None;
        self.count_fault("slow links in a hand-over", entry);
        let mut sent = Vec::new();
        for round in 0..80 {
            if round % 10 == 0
                && let Some(leader) = self.pick(self.leaders_of(record.id))
            {
                self.input(leader, Input::Host(record.id, HostInput::StepDown));
            }
            for from in self.slots() {
                for to in self.slots() {
                    if self.one_in(8) {
                        let until = self.now + self.between(300 * MS, 900 * MS);
                        self.stall_link(from, to, until);
                    }
                }
            }
            self.run_for(100 * MS);
            if round % 2 == 0 {
                sent.push(self.publish_once(&record, entry));
            }
        }
        self.expect_in_order(record.id, &sent, 3 * SECOND);
        Some(())
    }

    /// Lets a leader step down while routes are up to 20 s behind and pause for a full inbox, and a client of each server publishes.
    pub(crate) fn step_down_over_slow_routes(&mut self, has_fault: bool) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        self.run_for(SECOND + 300 * MS);
        let old = self.pick(self.leaders_of(record.id))?;
        self.oracle.healthy_since = None;
        self.count_fault("slow routes", old);
        let delay = self.pick([300 * MS, 3 * SECOND, 3 * SECOND, 20 * SECOND])?;
        for (one, other) in self.slots().flat_map(|one| (0..one).map(move |other| (one, other))) {
            let (from, to) = if self.one_in(2) { (one, other) } else { (other, one) };
            self.routes[from][to].delay = self.pick([0, delay / 10, delay])?;
            self.routes[to][from].pauses_from = self.pick([None, Some(3)])?;
        }
        if self.one_in(2) {
            // Only the old leader's own PING then shows that copies are still on their way to it.
            let from = self.pick(self.slots().filter(|slot| *slot != old))?;
            self.routes.iter_mut().flatten().for_each(|route| route.delay = 0);
            self.routes[from][old].delay = delay;
        }
        let aborts = self.counts.get(ABORTS).copied();
        let start = self.now;
        let fault_round = has_fault.then(|| 3 + self.below(6));
        let mut sent = vec![Vec::new(); self.servers.len()];
        for round in 0.. {
            if round == 2 {
                self.input(old, Input::Host(record.id, HostInput::StepDown));
            }
            if fault_round == Some(round) {
                self.disturb_hand_over(old);
            }
            let gap = (delay / 3).max((self.now - start) / 10);
            for entry in self.slots() {
                sent[entry].push(self.publish_once(&record, entry));
                let pause = self.between(0, 2 * gap / self.servers.len() as u64);
                self.run_for(pause);
            }
            if round > 2 && self.sharers_of(record.id).is_empty() {
                break;
            }
            // Five PINGs follow each other, and a fault can add a silence to each of three steps.
            assert!(self.now < start + 10 * delay + 40 * SECOND, "too late: the end of a hand-over");
        }
        self.heal_routes();
        self.expect("empty routes", delay + SECOND, |world| world.are_routes_busy().then(String::new));
        if has_fault {
            self.run_for(self.servers[old].hangs_for(self.now) + SECOND);
            let history = self.history(record.id);
            sent.iter_mut().for_each(|numbers| numbers.retain(|number| history.is_acknowledged(*number)));
        }
        sent.iter().for_each(|numbers| self.expect_in_order(record.id, numbers, SECOND));
        assert!(has_fault || self.counts.get(ABORTS).copied() == aborts, "slow routes abort a hand-over");
        Some(())
    }

    fn disturb_hand_over(&mut self, old: usize) {
        let others: Vec<_> = self.slots().filter(|slot| *slot != old).collect();
        match self.below(3) {
            0 => {
                self.count_fault("broken links in a hand-over", old);
                others.into_iter().for_each(|other| self.disconnect(old, other));
                self.connect_all(old);
            }
            1 => {
                self.count_fault("hanging owner in a hand-over", old);
                self.hang_disk(old, 13 * SECOND, true);
            }
            _ => {
                let cut = self.pick(others).expect("it has other voters");
                self.count_fault("cut routes in a hand-over", cut);
                for other in self.slots() {
                    self.routes[cut][other].cut_since = Some(self.now);
                    self.routes[other][cut].cut_since = Some(self.now);
                }
            }
        }
    }

    fn step_down_under_load(&mut self, record: &StreamRecord, leader: usize, stall: u64) {
        let mut has_stalled = false;
        let (stream, entry, start, mut sent) = (record.id, self.any_server(), self.now, Vec::new());
        self.request(record, Command::StepDown);
        // After a stall, the old leader may win the election.
        while (self.leaders_of(stream) == [leader] && !has_stalled) || !self.sharers_of(stream).is_empty() {
            assert!(self.now < start + SECOND + 3 * stall, "too late: a step-down");
            if stall > 0 && !has_stalled && self.leaders_of(stream).is_empty() {
                has_stalled = true;
                self.count("stalled elections");
                self.slots().for_each(|slot| self.hang_disk(slot, stall, false));
            }
            sent.push(self.publish_once(record, entry));
            let gap = if has_stalled { 100 * MS } else { self.between(MS / 2, 3 * MS) };
            self.run_for(gap);
        }
        self.expect_in_order(stream, &sent, SECOND + stall);
    }

    /// The message has no ID, so the history finds it if it is stored twice.
    pub(crate) fn publish_once(&mut self, record: &StreamRecord, entry: usize) -> usize {
        let number = self.history(record.id).add_publish(record.id, 0, Condition::None);
        let message = ClientMessage { headers: String::new(), ..self.encode_publish(record, number, "p", "") };
        self.send_copies(record.id, (Some(entry), self.leaders_of(record.id)), &[message]);
        number
    }

    pub(crate) fn expect_in_order(&mut self, stream: raft_group::StreamId, sent: &[usize], limit: u64) {
        self.expect("all acknowledgements after a step-down", limit, |world| {
            sent.iter().find(|number| !world.history(stream).is_acknowledged(**number)).map(usize::to_string)
        });
        let history = self.history(stream);
        history.first_repeatable = history.publishes.len();
        assert!(sent.iter().map(|number| history.publishes[*number].seq).is_sorted(), "a step-down reorders messages");
    }

    fn pull_silently(&mut self, record: &StreamRecord, consumer: usize) {
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{}.{BUSY}", record.name());
        let body =
            format!(r#"{{"batch":1000,"expires":{},"idle_heartbeat":{}}}"#, EXPIRES.as_nanos(), EXPIRES.as_nanos() / 2);
        let request = message(InputKind::Pull, subject, format!("pulled.{consumer}.{SILENT}"), &body);
        let entry = self.worker.entry;
        let holder = self.view(entry).0.leader_of(record).and_then(|leader| self.process_of(leader));
        let now = self.servers[entry].clock(self.now).mono;
        let consumer = format!("{}.{BUSY}", record.name());
        let ended_by = EndedBy::ReceivedResponses;
        let path = PullPath { connection: 1, stream: record.id, consumer: consumer.as_bytes(), holder, ended_by };
        if let Some(pull) = Pull::read(path, body.as_bytes(), now) {
            self.worker.open_pulls.insert(request.reply.as_bytes(), pull, now);
        }
        self.request_through(entry, 0, record, Command::Traffic(request));
    }

    fn review_open_pulls(&mut self) {
        let (entry, mut pulls) = (self.worker.entry, std::mem::take(&mut self.worker.open_pulls));
        let streams = pulls.find_lost(|holder| self.process_of(holder.0) == Some(holder));
        let ((view, metadata), now) = (self.view(entry), self.servers[entry].clock(self.now).mono);
        let leaders = stream_leaders(&streams, &view, &metadata, |it| self.process_of(it));
        let ended = pulls.end_lost(&streams, &leaders, now, |_| true);
        self.worker.has_status |= !ended.is_empty();
        self.worker.open_pulls = pulls;
    }

    /// Returns the process of a server that the worker's server takes to be live.
    fn process_of(&self, server: ServerId) -> Option<Holder> {
        let entry = self.worker.entry;
        let incarnation = self.servers[entry].process.as_ref()?.incarnation_of(server)?;
        self.view(entry).0.is_live(server).then_some((server, incarnation))
    }
}
