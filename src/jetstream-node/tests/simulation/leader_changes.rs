//! One change of leader in a healthy cluster, seen by publishers that never repeat and by a worker that waits silently.

use std::time::Duration;

use jetstream::InputKind;
use jetstream_meta::StreamRecord;
use jetstream_node::{ClusterView, Holder, OpenPulls, Pull, Puller, end_lost_pulls};
use raft_group::ServerId;

use crate::api::Command;
use crate::clients::{ClientMessage, message};
use crate::consumers::BUSY;
use crate::history::Condition;
use crate::world::{MS, SECOND, World};

/// The last word of the worker's reply subject.
pub(crate) const SILENT: &str = "silent";

const EXPIRES: Duration = Duration::from_secs(30);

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
    /// Lets the leader of a stream step down, or kills it. All messages must have been processed.
    pub(crate) fn change_leader(&mut self, is_planned: bool) -> Option<()> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        // The pull requests of other clients expire, and the servers hear that all are healthy.
        self.run_for(SECOND + 300 * MS);
        let leader = self.pick(self.leaders_of(record.id)).filter(|leader| is_planned || self.may_kill(*leader))?;
        let consumer = self.history(record.id).known_consumer(BUSY)?;
        self.worker = Worker { entry: self.pick(self.slots().filter(|slot| *slot != leader))?, ..Worker::default() };
        self.oracle.healthy_since = None;
        self.pull_silently(&record, consumer);
        self.run_for(50 * MS);
        if is_planned {
            self.step_down_under_load(&record, leader);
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

    /// The messages have no IDs, so the history finds one that is stored twice.
    fn step_down_under_load(&mut self, record: &StreamRecord, leader: usize) {
        let (stream, entry, start, mut sent) = (record.id, self.any_server(), self.now, Vec::new());
        self.request(record, Command::StepDown);
        while self.leaders_of(stream) == [leader] || !self.sharers_of(stream).is_empty() {
            assert!(self.now < start + SECOND, "too late: a step-down");
            let number = self.history(stream).add_publish(stream, 0, Condition::None);
            let message = ClientMessage { headers: String::new(), ..self.encode_publish(record, number, "p", "") };
            self.send_copies(stream, (Some(entry), self.leaders_of(stream)), &[message]);
            sent.push(number);
            let gap = self.between(MS / 2, 3 * MS);
            self.run_for(gap);
        }
        self.expect("all acknowledgements after a step-down", SECOND, |world| {
            sent.iter().find(|number| !world.history(stream).is_acknowledged(**number)).map(usize::to_string)
        });
        let history = self.history(stream);
        history.first_repeatable = history.publishes.len();
        assert!(sent.iter().map(|number| history.publishes[*number].seq).is_sorted(), "a step-down reorders messages");
    }

    fn pull_silently(&mut self, record: &StreamRecord, consumer: usize) {
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{}.{BUSY}", record.name());
        let body = format!(r#"{{"batch":1000,"expires":{}}}"#, EXPIRES.as_nanos());
        let request = message(InputKind::Pull, subject, format!("pulled.{consumer}.{SILENT}"), &body);
        let (entry, reply) = (self.worker.entry, request.reply.as_bytes().into());
        let holder = self.view(entry).0.leader_of(record).and_then(|leader| self.process_of(leader));
        let now = self.servers[entry].clock(self.now).mono;
        let pull = Pull { stream: record.id, reply, holder, until: now + EXPIRES };
        self.worker.open_pulls.insert(Puller { connection: 1, is_peer: false, subject_hash: 0 }, pull, now, |_| true);
        self.request_through(entry, 0, record, Command::Traffic(request));
    }

    fn review_open_pulls(&mut self) {
        let (entry, mut pulls) = (self.worker.entry, std::mem::take(&mut self.worker.open_pulls));
        let mut lost = pulls.take_lost(|holder| self.process_of(holder.0) == Some(holder));
        let ((view, metadata), now) = (self.view(entry), self.servers[entry].clock(self.now).mono);
        let ended = end_lost_pulls(&mut lost, (&view, &metadata), now, |it| self.process_of(it), |_| true);
        pulls.keep_lost(lost);
        self.worker.has_status |= !ended.is_empty();
        self.worker.open_pulls = pulls;
    }

    /// Returns the process of a server that the worker's server takes to be live. None restarts while the worker waits.
    fn process_of(&self, server: ServerId) -> Option<Holder> {
        self.view(self.worker.entry).0.is_live(server).then(|| (server, Default::default()))
    }
}
