//! [`Bench`]: a stream in memory, a consumer on a simulated disk, and a clock that stands still until it is moved.
//!
//! Within `as_leader`, both have the stores of a leader instead, and a crash is a failover.

use std::any::Any;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::{ConsumerConfig, ConsumerInfo, RetentionPolicy, StreamConfig};
use jetstream_replica::LeaderStore;
use store::{
    ConsumerLocation, ConsumerStore, Durability, FileConsumerStore, Filter, MemoryStore, NewMessage, Purge, Removal,
    StreamStore,
};

use crate::consumer::{Consumer, ConsumerParts, Delivered, Lifetime, Upstream, consumer_store_config};
use crate::environment::{Environment, StreamContext};
use crate::instant_log::InstantLog;
use crate::outputs::Outputs;
use crate::stream::store_config;

pub(super) const START: i64 = 1_700_000_000_000_000_000;
/// How long the server runs when the consumer is opened.
const UPTIME: Duration = Duration::from_secs(1);
const META: &[u8] = b"{}";

/// Everybody listens to everything, but for what is listed.
#[derive(Debug, Default)]
pub(super) struct Ears {
    pub(super) deaf: BTreeSet<Vec<u8>>,
    pub(super) pressure: u8,
}

impl Environment for Ears {
    fn has_interest(&self, subject: &[u8]) -> bool {
        !self.deaf.contains(subject)
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        self.pressure
    }
}

/// A message that was sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Sent {
    pub(super) to: String,
    pub(super) subject: String,
    pub(super) reply: String,
    pub(super) headers: String,
    pub(super) payload: String,
}

/// The messages of a stream.
#[derive(Debug)]
pub(super) struct Messages {
    pub(super) store: Box<dyn StreamStore>,
    log: Option<InstantLog>,
}

impl Messages {
    fn leader(&mut self) -> Option<&mut LeaderStore> {
        (self.store.as_mut() as &mut dyn Any).downcast_mut()
    }

    fn commit(&mut self) {
        if let Some(mut log) = self.log.take() {
            log.commit(self.leader().expect("it has a log"));
            self.log = Some(log);
        }
    }
}

#[derive(Debug)]
pub(super) struct Bench {
    pub(super) stream: Messages,
    pub(super) retention: RetentionPolicy,
    pub(super) consumer: Consumer,
    pub(super) ears: Ears,
    pub(super) now: Now,
    pub(super) sent: Vec<Sent>,
    pub(super) is_over: bool,
    disk: SimDisk,
    rng: Rng,
}

/// Runs a call with everything that it is lent, then notes what was sent and takes what was released.
macro_rules! call {
    ($bench:expr, |$consumer:ident, $upstream:ident, $context:ident| $body:expr) => {{
        let bench: &mut Bench = $bench;
        let (mut outputs, mut released) = (Outputs::default(), Vec::new());
        let result = {
            let $upstream = &mut upstream(&mut bench.stream, bench.retention, &mut released);
            let $context = &mut context(bench.now, &mut outputs, &mut bench.rng, &bench.ears);
            let $consumer = &mut bench.consumer;
            $body
        };
        bench.stream.commit();
        bench.note(&outputs);
        bench.remove_released(&released);
        result
    }};
}

fn upstream<'a>(stream: &'a mut Messages, retention: RetentionPolicy, released: &'a mut Vec<u64>) -> Upstream<'a> {
    let store = stream.store.as_mut();
    Upstream { account: "A", name: "S", domain: None, retention, message_bytes_max: 1 << 20, store, released }
}

fn context<'a>(now: Now, outputs: &'a mut Outputs, rng: &'a mut Rng, ears: &'a Ears) -> StreamContext<'a> {
    StreamContext { now, outputs, rng, environment: ears }
}

fn location(disk: &SimDisk) -> ConsumerLocation {
    ConsumerLocation {
        disk: Arc::new(disk.clone()),
        stream: "S".to_owned(),
        name: "C".to_owned(),
        dir: Path::new("/js/A/streams/S/obs/C").to_owned(),
        own_dir: Path::new("/own/A/S/consumers").to_owned(),
        keys: None,
        journal: None,
    }
}

impl Bench {
    pub(super) fn new(config: ConsumerConfig, stream: Messages, retention: RetentionPolicy, ears: Ears) -> Self {
        let now = Now { wall: Timestamp::from_nanos(START), mono: Moment::default() + UPTIME };
        Self::start(config, stream, retention, ears, now)
    }

    pub(super) fn start(
        config: ConsumerConfig,
        mut stream: Messages,
        retention: RetentionPolicy,
        ears: Ears,
        now: Now,
    ) -> Self {
        let (disk, mut rng) = (SimDisk::new(1), Rng::seeded(1));
        stream.commit();
        let store = match stream.leader() {
            Some(leader) => leader.put_consumer(config.clone(), now.wall).1.store,
            None => Box::new(
                FileConsumerStore::create(location(&disk), consumer_store_config(&config, Durability::Synced), META)
                    .expect("an empty disk"),
            ),
        };
        let consumer = open(config, now.wall, store, &mut stream, retention, &mut rng, &ears, now);
        Self { stream, retention, consumer, ears, now, sent: Vec::new(), is_over: false, disk, rng }
    }

    fn note(&mut self, outputs: &Outputs) {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        self.sent.extend(outputs.iter().map(|message| Sent {
            to: text(message.to),
            subject: text(message.subject),
            reply: text(message.reply),
            headers: text(message.headers()),
            payload: text(message.payload()),
        }));
    }

    fn remove_released(&mut self, released: &[u64]) {
        for seq in released {
            if let Some(message) = self.stream.store.load_seq(*seq).expect("memory")
                && !self.consumer.needs(*seq, &message.subject)
            {
                self.remove(*seq);
            }
        }
        if !released.is_empty() {
            call!(self, |consumer, upstream, context| consumer.answer_acks(upstream, context));
        }
    }

    pub(super) fn publish(&mut self, subject: &str, headers: &str, payload: &str) -> u64 {
        let message =
            NewMessage { subject: subject.as_bytes(), headers: headers.as_bytes(), payload: payload.as_bytes() };
        let seq = self.stream.store.append(message, self.now.wall).expect("memory").seq;
        self.stream.commit();
        self.consumer.handle_stored(seq, subject.as_bytes());
        self.deliver();
        seq
    }

    pub(super) fn remove(&mut self, seq: u64) {
        let Some(message) = self.stream.store.load_seq(seq).expect("memory") else { return };
        self.stream.store.remove(seq, Removal::Tombstone).expect("memory");
        self.stream.commit();
        let (subject, departure) = (&message.subject, crate::Departure::Deleted);
        call!(self, |consumer, upstream, context| consumer.handle_removed(seq, subject, departure, upstream, context));
    }

    pub(super) fn purge(&mut self, what: &Purge) {
        self.stream.store.purge(what).expect("memory");
        self.stream.commit();
        let filter = if let Purge::Matching { filter, .. } = what { filter.clone() } else { Filter::all() };
        call!(self, |consumer, upstream, context| consumer.handle_purged(&filter, upstream, context));
    }

    pub(super) fn deliver(&mut self) {
        while call!(self, |consumer, upstream, context| consumer.deliver(7, upstream, context)) == Delivered::More {}
        if self.consumer.wants_sync() {
            let request = call!(self, |consumer, upstream, context| consumer.start_sync(upstream, context));
            if let Some(request) = request {
                let outcome = request.run();
                call!(self, |consumer, upstream, context| consumer.handle_synced(outcome, upstream, context));
            }
        }
        assert!(self.consumer.take_failure().is_none(), "no store fails here");
    }

    /// Two threads use the consumer: the one that comes second has read the time before the other one.
    pub(super) fn deliver_late(&mut self, span: Duration) {
        let now = self.now;
        self.deliver();
        let mono = now.mono.since(Moment::default()).saturating_sub(span);
        self.now = Now { wall: now.wall - span, mono: Moment::default() + mono };
        self.deliver();
        self.now = now;
    }

    pub(super) fn pull(&mut self, reply: &str, body: &str) {
        call!(self, |consumer, upstream, context| {
            consumer.count_pending(upstream);
            consumer.handle_pull(reply.as_bytes(), b"", body.as_bytes(), context);
        });
        self.deliver();
    }

    pub(super) fn ack(&mut self, subject: &str, body: &str, reply: &str) {
        let ack = AckSubject::parse(subject).expect("an acknowledgement subject");
        call!(self, |consumer, upstream, context| consumer.handle_ack(
            &ack,
            body.as_bytes(),
            reply.as_bytes(),
            upstream,
            context
        ));
        self.deliver();
    }

    pub(super) fn flow_reply(&mut self, subject: &str, headers: &str) {
        call!(self, |consumer, upstream, context| consumer.handle_flow_reply(
            subject.as_bytes(),
            headers.as_bytes(),
            upstream,
            context
        ));
        self.deliver();
    }

    pub(super) fn listens(&mut self, subject: &str, listens: bool) {
        if listens {
            self.ears.deaf.remove(subject.as_bytes());
        } else {
            self.ears.deaf.insert(subject.as_bytes().to_vec());
        }
        self.deliver();
    }

    /// Moves the clock from deadline to deadline.
    pub(super) fn pass(&mut self, span: Duration) {
        let end = self.now.mono + span;
        while let Some(at) = self.consumer.next_deadline().filter(|at| *at <= end && !self.is_over) {
            self.wait_until(at);
            self.run_timer();
            let next = self.consumer.next_deadline();
            assert!(self.is_over || next.is_none_or(|next| next > self.now.mono), "a deadline stays in the past");
        }
        self.wait_until(end);
        self.deliver();
    }

    fn wait_until(&mut self, at: Moment) {
        let span = at.since(self.now.mono);
        self.now = Now { wall: self.now.wall + span, mono: self.now.mono + span };
    }

    pub(super) fn run_timer(&mut self) {
        let lifetime = call!(self, |consumer, upstream, context| consumer.handle_timer(upstream, context));
        self.is_over |= lifetime == Lifetime::IsOver;
        self.deliver();
    }

    pub(super) fn update(&mut self, config: ConsumerConfig) -> Result<(), String> {
        let updated = call!(self, |consumer, upstream, context| consumer.update(config, META, upstream, context));
        self.deliver();
        updated.map_err(|error| error.to_string())
    }

    pub(super) fn pause(&mut self, until: Option<Timestamp>) -> String {
        let paused = call!(self, |consumer, upstream, context| consumer.pause(until, META, upstream, context));
        self.deliver();
        let paused = paused.expect("a whole disk");
        format!("paused {} for {}", paused.is_paused, paused.remaining)
    }

    pub(super) fn unpin(&mut self, group: &str) -> Result<(), String> {
        let unpinned = call!(self, |consumer, upstream, context| consumer.unpin(group, upstream, context));
        self.deliver();
        unpinned.map_err(|error| error.to_string())
    }

    pub(super) fn reset(&mut self, seq: u64) -> Result<u64, String> {
        let reset = call!(self, |consumer, upstream, _turn| consumer.reset(seq, upstream));
        self.deliver();
        reset.map_err(|error| error.to_string())
    }

    pub(super) fn delete(&mut self) {
        call!(self, |consumer, upstream, context| consumer.delete(upstream, context)).expect("a whole disk");
    }

    pub(super) fn stop(&mut self) {
        call!(self, |consumer, _upstream, context| consumer.stop(context)).expect("a whole disk");
    }

    pub(super) fn info(&mut self) -> ConsumerInfo {
        call!(self, |consumer, upstream, context| consumer.info(upstream, context))
    }

    /// Opens the consumer from what a crash leaves on the disk.
    pub(super) fn history(&mut self) -> jetstream_api::history::ConsumerHistory {
        call!(self, |consumer, upstream, context| consumer.history(crate::Lookup::InFiles, upstream, context))
    }

    pub(super) fn crash(&mut self, outcome: CrashOutcome) {
        self.disk = self.disk.after_crash(outcome);
        // Monotonic time begins anew.
        self.now.mono = Moment::default() + UPTIME;
        let (config, created) = (self.consumer.config().clone(), self.consumer.created());
        let store_config = consumer_store_config(&config, Durability::Synced);
        let store = match &mut self.stream.log {
            Some(log) => {
                let leader = log.elect();
                let parts = leader.consumers().last().expect("a consumer").1.expect("valid");
                self.stream.store = leader;
                parts.store
            }
            None => Box::new(FileConsumerStore::open(location(&self.disk), store_config).expect("a consumer").0),
        };
        self.consumer =
            open(config, created, store, &mut self.stream, self.retention, &mut self.rng, &self.ears, self.now);
    }

    /// Makes everything so far durable.
    pub(super) fn sync(&mut self) {
        if let Some(request) = call!(self, |consumer, upstream, context| consumer.start_sync(upstream, context)) {
            let outcome = request.run();
            call!(self, |consumer, upstream, context| consumer.handle_synced(outcome, upstream, context));
        }
    }

    /// The last sequence of the stream.
    pub(super) fn stream_last(&self) -> u64 {
        self.stream.store.state().last_seq
    }

    /// What is out.
    pub(super) fn out(&self) -> Vec<u64> {
        self.consumer.store.state().pending.keys().copied().collect()
    }

    /// The messages of the stream, with their subjects.
    pub(super) fn live(&mut self) -> Vec<(u64, String)> {
        let mut live = Vec::new();
        while let Some(message) =
            self.stream.store.load_next(&[], live.last().map_or(1, |(seq, _)| seq + 1)).expect("memory")
        {
            live.push((message.seq, String::from_utf8(message.subject).expect("text")));
        }
        live
    }

    /// How many messages the store says are still to come.
    pub(super) fn counted_pending(&mut self, from: u64) -> u64 {
        let filters: Vec<Filter> =
            self.consumer.config().filters().iter().map(|filter| Filter::new(filter.as_bytes())).collect();
        self.stream.store.count_matches(&filters, from).expect("memory")
    }
}

#[expect(clippy::too_many_arguments, reason = "everything that a consumer is lent when it is made")]
fn open(
    config: ConsumerConfig,
    created: Timestamp,
    store: Box<dyn ConsumerStore>,
    stream: &mut Messages,
    retention: RetentionPolicy,
    rng: &mut Rng,
    ears: &Ears,
    now: Now,
) -> Consumer {
    let (mut outputs, mut released) = (Outputs::default(), Vec::new());
    let parts = ConsumerParts { config, created, store };
    let upstream = &mut upstream(stream, retention, &mut released);
    let consumer =
        Consumer::new(parts, None, upstream, &mut context(now, &mut outputs, rng, ears)).expect("stores that work");
    stream.commit();
    consumer
}

/// A stream in memory.
pub(super) fn stream(per_subject_max: Option<u64>) -> Messages {
    let max_msgs_per_subject = per_subject_max.map_or(-1, u64::cast_signed);
    let config = StreamConfig { name: "S".to_owned(), max_msgs_per_subject, ..StreamConfig::default() };
    let mut log = InstantLog::if_leader(&config);
    let store: Box<dyn StreamStore> = match &mut log {
        Some(log) => log.elect(),
        None => Box::new(MemoryStore::new(store_config(&config, false, Durability::Synced))),
    };
    Messages { store, log }
}
