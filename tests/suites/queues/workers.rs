//! [`Workers`]: parallel workers of one consumer, and the record from which their order is checked.
//!
//! Workers on different connections see deliveries in no common order. So the record numbers their actions, and checks only what
//! one action proves about another:
//!
//! - A message is first seen after the verdict that ends the previous message of its key was sent.
//! - A pull request that is sent after a message was seen does not return an earlier message of its key.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use async_nats::{Client, Message};
use futures_util::StreamExt;
use serde_json::json;
use support::{Random, wait_until};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use crate::queues::application::{
    ATTEMPT_PATIENCE, ATTEMPT_PAUSE, Application, SECOND, connect, delivery, number, store,
};
use crate::queues::servers::Servers;

const CONNECTIONS: usize = 4;
const PUBLISHERS: usize = 16;

/// The subject on which a push consumer delivers, and its queue group.
pub(crate) const PUSHED: &str = "pushed";

/// What a worker sends for a stream sequence; `None` lets the delivery time out.
pub(crate) type Judge = fn(u64, &mut Random) -> Option<&'static str>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Pull,
    Push,
}

/// What happened to a message, in numbers of actions.
pub(crate) struct Seen {
    pub(crate) subject: String,
    pub(crate) payload: u64,
    first_at: u64,
    /// The first `+ACK` or `+TERM`.
    ended_at: Option<u64>,
}

#[derive(Default)]
pub(crate) struct Record {
    pub(crate) messages: BTreeMap<u64, Seen>,
    actions: u64,
    /// The sequence, and the pull request that it answers.
    deliveries: Vec<(u64, u64)>,
}

impl Record {
    fn act(&mut self) -> u64 {
        self.actions += 1;
        self.actions
    }

    fn add(&mut self, message: &Message, pulled_at: u64, verdict: Option<&str>) {
        let ((seq, _), now) = (delivery(message), self.act());
        let (subject, payload) = (message.subject.to_string(), number(message));
        let seen = self.messages.entry(seq).or_insert(Seen { subject, payload, first_at: now, ended_at: None });
        assert_eq!(seen.payload, payload, "sequence {seq} has two messages");
        if verdict.is_some_and(|verdict| verdict.starts_with('+')) {
            seen.ended_at.get_or_insert(now);
        }
        self.deliveries.push((seq, pulled_at));
    }

    /// Checks that all messages up to `last_seq` were ended, each key in order. The key is the second token.
    pub(crate) fn check_order(&self, last_seq: u64) {
        let mut previous = BTreeMap::new();
        for seq in 1..=last_seq {
            let seen = self.messages.get(&seq).unwrap_or_else(|| panic!("message {seq} was never delivered"));
            let ended_at = seen.ended_at.unwrap_or_else(|| panic!("message {seq} was never acknowledged"));
            if let Some((earlier, ended_at)) = previous.insert(seen.key(), (seq, ended_at)) {
                assert!(ended_at < seen.first_at, "{}: {seq} came before {earlier} had ended", seen.subject);
            }
        }
        self.check_no_key_goes_back();
    }

    pub(crate) fn check_no_key_goes_back(&self) {
        // For each message, when the first of the later messages of its key was seen.
        let (mut of_key, mut overtaken_at) = (BTreeMap::new(), BTreeMap::new());
        for (seq, seen) in self.messages.iter().rev() {
            let earliest = of_key.entry(seen.key()).or_insert(u64::MAX);
            overtaken_at.insert(seq, *earliest);
            *earliest = seen.first_at.min(*earliest);
        }
        for (seq, pulled_at) in &self.deliveries {
            assert!(*pulled_at < overtaken_at[seq], "{} went back to {seq}", self.messages[seq].subject);
        }
    }

    pub(crate) fn deliveries(&self) -> usize {
        self.deliveries.len()
    }
}

impl Seen {
    fn key(&self) -> &str {
        self.subject.split('.').nth(1).unwrap()
    }
}

/// They work only while they have seen fewer messages than are allowed, so that each kill finds them busy.
pub(crate) struct Workers {
    record: Arc<Mutex<Record>>,
    allowed: watch::Sender<u64>,
    workers: Vec<JoinHandle<()>>,
    publishers: Vec<JoinHandle<()>>,
}

struct Worker {
    client: Client,
    record: Arc<Mutex<Record>>,
    allowed: watch::Receiver<u64>,
    judge: Judge,
    random: Random,
}

impl Workers {
    /// Starts the workers of the consumer `C`. Nothing is allowed yet.
    pub(crate) fn start(app: &Application, stream: &str, mode: Mode, judge: Judge) -> Self {
        let (record, allowed, mut random) = (Arc::default(), watch::Sender::new(0), crate::queues::random());
        let clients: Vec<_> = (0..CONNECTIONS).map(|at| app.runtime.block_on(connect(&app.addresses, at))).collect();
        let start = |client: &Client| {
            let (client, record) = (client.clone(), Arc::clone(&record));
            let worker = Worker { client, record, allowed: allowed.subscribe(), judge, random: random.fork() };
            match mode {
                Mode::Pull => app.runtime.spawn(worker.pull(format!("{}.CONSUMER.MSG.NEXT.{stream}.C", app.prefix))),
                Mode::Push => app.runtime.spawn(worker.listen()),
            }
        };
        let workers = clients.iter().cycle().take(crate::queues::size(8, 32) as usize).map(start).collect();
        Self { record, allowed, workers, publishers: Vec::new() }
    }

    /// Publishes on these subjects while the workers run, at most `ahead` messages more than are allowed.
    pub(crate) fn publish(&mut self, app: &Application, subjects: &[String], ahead: u64) {
        for first in 0..PUBLISHERS {
            let share: Vec<_> = subjects.iter().cloned().zip(1_u64..).skip(first).step_by(PUBLISHERS).collect();
            let (client, mut allowed) = (app.client.clone(), self.allowed.subscribe());
            self.publishers.push(app.runtime.spawn(async move {
                for (subject, number) in share {
                    allowed.wait_for(|allowed| number <= allowed.saturating_add(ahead)).await.unwrap();
                    store(&client, subject, number).await;
                }
            }));
        }
    }

    /// Lets the workers take all messages, and kills the leaders of these streams meanwhile, at equal distances.
    pub(crate) fn run(&mut self, servers: &mut Servers, victims: &[&str], messages: u64) {
        let step = messages / (victims.len() as u64 + 1);
        for (stream, round) in victims.iter().zip(1..) {
            servers.kill_leader(stream, || {
                self.allowed.send_replace(round * step);
                self.wait_seen(round * step - step / 2);
            });
        }
        self.allowed.send_replace(u64::MAX);
        // With `max_deliver`, a kill can take all deliveries of a message. The caller waits for the rest.
        self.wait_seen(messages - messages / 10);
        let is_published = || Ok(self.publishers.iter().all(JoinHandle::is_finished).then_some(()));
        wait_until("the last publish", Duration::from_secs(120), is_published).unwrap();
    }

    /// Waits until so many messages were delivered. It fails after a minute without a new one.
    pub(crate) fn wait_seen(&self, wanted: u64) {
        let count = || self.record.lock().unwrap().messages.len() as u64;
        let (mut last, mut changed_at) = (0, Instant::now());
        let is_reached = || {
            if std::mem::replace(&mut last, count()) < last {
                changed_at = Instant::now();
            }
            assert!(changed_at.elapsed() < Duration::from_secs(60), "the workers stay at {last} of {wanted} messages");
            Ok((last >= wanted).then_some(()))
        };
        wait_until("the workers", Duration::MAX, is_reached).unwrap();
    }

    pub(crate) fn stop(self, app: &Application) -> Record {
        for task in self.workers.into_iter().chain(self.publishers) {
            task.abort();
            assert!(!app.runtime.block_on(task).is_err_and(|error| error.is_panic()));
        }
        std::mem::take(&mut self.record.lock().unwrap())
    }
}

impl Worker {
    async fn pull(mut self, subject: String) {
        let request = json!({"batch": 1, "expires": SECOND}).to_string();
        loop {
            // A request that has failed may still be answered. Its inbox is closed, so each delivery belongs to the last request.
            let inbox = self.client.new_inbox();
            let mut received = self.client.subscribe(inbox.clone()).await.unwrap();
            loop {
                self.wait_allowed().await;
                let pulled_at = self.record.lock().unwrap().act();
                self.client.publish_with_reply(subject.clone(), inbox.clone(), request.clone().into()).await.unwrap();
                match timeout(ATTEMPT_PATIENCE / 2, received.next()).await {
                    Ok(Some(message)) if message.reply.is_some() => self.handle(message, pulled_at).await,
                    _ => break,
                }
            }
            sleep(ATTEMPT_PAUSE).await;
        }
    }

    async fn listen(mut self) {
        let mut received = self.client.queue_subscribe(PUSHED, PUSHED.to_owned()).await.unwrap();
        while let Some(message) = received.next().await {
            self.wait_allowed().await;
            self.handle(message, 0).await;
        }
    }

    async fn wait_allowed(&mut self) {
        let seen = self.record.lock().unwrap().messages.len() as u64;
        self.allowed.wait_for(|allowed| seen < *allowed).await.unwrap();
    }

    async fn handle(&mut self, message: Message, pulled_at: u64) {
        let verdict = (self.judge)(delivery(&message).0, &mut self.random);
        self.record.lock().unwrap().add(&message, pulled_at, verdict);
        if let Some(verdict) = verdict {
            self.client.publish(message.reply.unwrap(), verdict.into()).await.unwrap();
        }
    }
}

#[test]
fn the_record_finds_each_kind_of_mistake() {
    // Each delivery is its sequence, when it was pulled and seen, and whether it was acknowledged.
    let is_accepted = |deliveries: &[(u64, u64, u64, bool)]| {
        let mut record = Record::default();
        for &(seq, pulled_at, at, is_acknowledged) in deliveries {
            let new = Seen { subject: "S.a".to_owned(), payload: seq, first_at: at, ended_at: None };
            let seen = record.messages.entry(seq).or_insert(new);
            seen.ended_at = seen.ended_at.or(is_acknowledged.then_some(at));
            record.deliveries.push((seq, pulled_at));
        }
        std::panic::catch_unwind(|| record.check_order(2)).is_ok()
    };
    assert!(is_accepted(&[(1, 1, 3, true), (2, 4, 5, true), (1, 2, 6, true)]), "a slow repetition");
    assert!(!is_accepted(&[(1, 1, 2, true), (2, 3, 4, true), (1, 5, 6, true)]), "going back");
    assert!(!is_accepted(&[(1, 1, 4, false), (2, 2, 5, true), (1, 3, 6, true)]), "two at once");
    assert!(!is_accepted(&[(2, 1, 2, true)]), "a loss");
}
