//! Random operations on a consumer with order by key and dead letters, against an oracle that records every message.
//!
//! The stream is standalone, and loses power, or a leader, and loses its uncommitted round.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::request::PurgeRequest;
use jetstream_api::response::MsgGot;
use jetstream_api::switches::{DEAD_LETTER_KEY, ORDER_BY_KEY};
use jetstream_api::{
    AckPolicy, ConsumerConfig, Nanos, RetentionPolicy, StreamConfig, check_consumer_update, headers, json,
};
use jetstream_replica::LeaderStore;
use store::{Durability, FileConsumerStore, FileStore, Removal, StoreDirectory, SyncRequest, header_value};
use store_format::consumer::ConsumerState;

use super::Everybody;
use crate::consumer::LIST_BYTES_MAX;
use crate::instant_log::{InstantLog, as_leader};
use crate::mistake::{MISTAKE, Mistake};
use crate::{
    ConsumerId, ConsumerParts, Delivered, Input, InputKind, Listener, Outputs, Stream, StreamContext, StreamParts,
    SubscriptionChange, consumer_store_config, store_config,
};

const SUBJECTS: [&str; 8] = ["x.a", "x.b", "x.c", "x.d", "y.a", "y.b", "y.c", "y.d"];
const FILTERS: [&[&str]; 4] = [&[], &["x.*"], &["x.c", "x.d", "y.a", "y.b", "y.c"], &["*.a", "*.c"]];
const STEPS: usize = 150;

/// What a run does wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wrong {
    Nothing,
    Inside(Mistake),
    /// `o.dat` has the scan position and the pending messages.
    PlainStateFile,
    /// Filters change although a key covers several subjects.
    TokenFilters,
}

/// The stream that takes the dead letters.
#[derive(Default)]
struct Target {
    /// The sequences of the originals, in the order of their copies.
    copies: Vec<u64>,
    durable: usize,
    window: BTreeSet<u64>,
    /// Reply subject, the copy's subject, and whether it expects to be the first on it.
    requests: Vec<(String, String, bool)>,
}

/// What the clients know.
#[derive(Default)]
struct Oracle {
    messages: BTreeMap<u64, &'static str>,
    /// The reply subjects of the messages that are pending.
    out: BTreeMap<u64, String>,
    ever_sent: BTreeMap<u64, String>,
    /// The messages that were redelivered, unless a crash has made the server forget that.
    repeated: BTreeSet<u64>,
    dying: BTreeSet<u64>,
    ended: BTreeSet<u64>,
    given_up: BTreeSet<u64>,
    /// The ends that the server has confirmed as durable.
    confirmed: BTreeSet<u64>,
    /// Not wanted, because the filters were others at the time.
    left_out: BTreeSet<u64>,
    newest: BTreeMap<&'static str, u64>,
    floor: u64,
    /// The sequences and counts since the last pull request.
    deliveries: Vec<(u64, u64)>,
}

struct World {
    stream: Stream,
    config: ConsumerConfig,
    disk: SimDisk,
    log: Option<InstantLog>,
    syncs: Vec<(ConsumerId, SyncRequest)>,
    listener: Option<Listener>,
    now: Now,
    rng: Rng,
    wrong: Wrong,
    weights: Vec<&'static str>,
    heads_max: usize,
    target: Target,
    oracle: Oracle,
}

fn directory(disk: &SimDisk) -> StoreDirectory {
    StoreDirectory::new(Arc::new(disk.clone()), Path::new("/"), None)
}

fn open_stream(config: StreamConfig, disk: &SimDisk, log: Option<&mut InstantLog>) -> Stream {
    let (location, settings) =
        (directory(disk).stream_location("A", "S"), store_config(&config, false, Durability::Synced));
    let store: Box<dyn store::StreamStore> = match log {
        Some(log) => log.elect(),
        None => Box::new(FileStore::open(location, settings, Timestamp::EPOCH).expect("there is space")),
    };
    let parts = StreamParts { config, created: Timestamp::EPOCH, account: "A".to_owned(), domain: None, store };
    Stream::open(parts, Timestamp::EPOCH).expect("the disk works")
}

fn pick<T>(rng: &mut Rng, from: impl IntoIterator<Item = T>) -> Option<T> {
    let mut all: Vec<T> = from.into_iter().collect();
    (!all.is_empty()).then(|| all.swap_remove(rng.below(all.len() as u64) as usize))
}

fn choose<T: Copy>(rng: &mut Rng, from: &[T]) -> T {
    from[rng.below(from.len() as u64) as usize]
}

fn filters(rng: &mut Rng) -> Vec<String> {
    choose(rng, &FILTERS).iter().map(|filter| (*filter).to_owned()).collect()
}

/// Returns the sequence of the original in the subject of a copy.
fn original(subject: &str) -> u64 {
    subject.rsplit(['.', '-']).nth(1).and_then(|seq| seq.parse().ok()).expect("the subject of a copy")
}

impl World {
    fn new(seed: u64, wrong: Wrong) -> Self {
        let mut rng = Rng::seeded(seed);
        let stream = StreamConfig {
            name: "S".to_owned(),
            retention: choose(&mut rng, &[RetentionPolicy::Limits, RetentionPolicy::WorkQueue]),
            max_msgs: -1,
            max_bytes: -1,
            max_msgs_per_subject: -1,
            ..StreamConfig::default()
        };
        let mut metadata = BTreeMap::from([(ORDER_BY_KEY.to_owned(), choose(&mut rng, &["subject", "2"]).to_owned())]);
        metadata.extend((rng.below(2) == 0).then(|| (DEAD_LETTER_KEY.to_owned(), "max_deliver,term".to_owned())));
        let config = ConsumerConfig {
            name: "C".to_owned(),
            durable_name: "C".to_owned(),
            ack_policy: AckPolicy::Explicit,
            ack_wait: Nanos::from_secs(30),
            max_deliver: choose(&mut rng, &[1, 2, 3, -1]),
            max_ack_pending: choose(&mut rng, &[1, 2, 3, 1000]),
            max_waiting: 512,
            filter_subjects: filters(&mut rng),
            metadata,
            ..ConsumerConfig::default()
        };
        let (disk, mut log) = (SimDisk::new(seed), InstantLog::if_leader(&stream));
        let mut world = Self {
            stream: open_stream(stream, &disk, log.as_mut()),
            weights: SUBJECTS.iter().flat_map(|subject| vec![*subject; choose(&mut rng, &[1, 1, 8])]).collect(),
            heads_max: config.max_ack_pending as usize,
            now: Now { wall: Timestamp::from_nanos(1 << 60), mono: Moment::default() + Duration::from_secs(1 << 20) },
            config,
            disk,
            log,
            syncs: Vec::new(),
            listener: None,
            rng,
            wrong,
            target: Target::default(),
            oracle: Oracle::default(),
        };
        let (config, created) = (world.config.clone(), world.now.wall);
        let parts = match world.stream.store_as_mut::<LeaderStore>() {
            Some(leader) => {
                ConsumerParts { store: leader.put_consumer(config.clone(), created).1.store, config, created }
            }
            None => {
                let location = directory(&world.disk).consumer_location("A", "S", "C");
                let store =
                    FileConsumerStore::create(location, consumer_store_config(&config, Durability::Synced), b"{}");
                ConsumerParts { config, created, store: Box::new(store.expect("there is space")) }
            }
        };
        world.call(|stream, context| stream.add_consumer(parts, context).expect("the disk works"));
        world.sync();
        world
    }

    fn key(&self, seq: u64) -> &'static str {
        let subject = self.oracle.messages[&seq];
        if self.config.metadata[ORDER_BY_KEY] == "subject" { subject } else { &subject[2..] }
    }

    fn matches(&self, subject: &str) -> bool {
        let filters = self.config.filters();
        filters.is_empty() || filters.iter().any(|it| store::Filter::new(it.as_bytes()).matches(subject.as_bytes()))
    }

    fn state(&self) -> &ConsumerState {
        self.stream.consumer("C").expect("it exists").store_state()
    }

    fn needs(&self, seq: u64) -> bool {
        self.stream.consumer("C").expect("it exists").needs(seq, self.oracle.messages[&seq].as_bytes())
    }

    fn has_dead_letters(&self) -> bool {
        self.config.metadata.contains_key(DEAD_LETTER_KEY)
    }

    fn unfinished(&self) -> Vec<u64> {
        let Oracle { messages, ended, out, left_out, .. } = &self.oracle;
        let is_wanted = |seq, subject| out.contains_key(seq) || (self.matches(subject) && !left_out.contains(seq));
        messages.iter().filter(|(seq, it)| !ended.contains(seq) && is_wanted(*seq, it)).map(|(seq, _)| *seq).collect()
    }

    /// The messages that may be delivered for the first time.
    fn allowed(&self) -> Vec<u64> {
        let (mut keys, is_full) = (BTreeSet::new(), self.oracle.out.len() >= self.config.max_ack_pending as usize);
        let firsts = self.unfinished().into_iter().filter(|seq| keys.insert(self.key(*seq)));
        firsts.filter(|seq| !is_full && !self.oracle.out.contains_key(seq)).collect()
    }

    /// Runs a call and the deliveries after it, and takes what they send.
    fn call<T>(&mut self, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T) -> T {
        let (mut outputs, environment) = (Outputs::default(), &Everybody(u64::MAX));
        let context = &mut StreamContext { now: self.now, outputs: &mut outputs, rng: &mut self.rng, environment };
        let result = act(&mut self.stream, context);
        while self.stream.deliver(3, context) == Delivered::More {}
        while let Some(change) = self.stream.next_subscription_change() {
            let SubscriptionChange::Listen { listener, .. } = change else { continue };
            self.listener = Some(listener);
        }
        for sent in outputs.iter() {
            let [to, reply] = [sent.to, sent.reply].map(|text| String::from_utf8_lossy(text).into_owned());
            let body = || serde_json::from_slice::<serde_json::Value>(sent.payload()).expect("JSON");
            if let Some(ack) = AckSubject::parse(&reply) {
                self.see(ack.stream_seq, ack.delivered, reply.clone());
            } else if let Some(seq) = to.strip_prefix("done.") {
                assert!(seq != "0", "an acknowledgement that changes nothing is confirmed");
                self.oracle.confirmed.extend(seq.parse::<u64>().ok());
            } else if to.contains("MAX_DELIVERIES") {
                self.fail_for_good(body()["stream_seq"].as_u64().expect("a sequence"), true);
            } else if to.starts_with("$DLQ.S.C.") {
                let is_first = header_value(sent.headers(), headers::EXPECTED_LAST_SUBJECT_SEQUENCE) == Some(b"0");
                self.target.requests.push((reply, to, is_first));
            } else if sent.is_request {
                self.target.requests.push((reply, body()["last_by_subj"].as_str().expect("text").to_owned(), false));
            }
        }
        self.commit_redeliveries();
        result
    }

    /// The oracle takes a message for pending when it arrives, so none may stay on its way.
    fn commit_redeliveries(&mut self) {
        if self.log.is_some() && self.stream.consumer("C").is_some_and(|it| it.has_uncommitted()) {
            self.sync_stream();
        }
    }

    fn input(&mut self, kind: InputKind, subject: &str, reply: &str, payload: &[u8]) {
        let input = Input { kind, subject: subject.as_bytes(), reply: reply.as_bytes(), headers: b"", payload };
        self.call(|stream, context| stream.handle(&input, context));
    }

    fn see(&mut self, seq: u64, count: u64, reply: String) {
        assert!(!self.target.copies.contains(&seq), "a dead letter is delivered again");
        let newest = self.oracle.newest.insert(self.key(seq), seq);
        assert!(newest <= Some(seq), "a key's messages arrive out of order");
        if count == 1 {
            assert!(self.allowed().contains(&seq), "a message is delivered out of turn");
        }
        self.oracle.deliveries.push((seq, count));
        assert!(count == 1 || self.oracle.out.contains_key(&seq), "a message comes back after its end");
        assert!(!self.oracle.dying.contains(&seq), "a dying message is delivered");
        _ = if count > 1 { self.oracle.repeated.insert(seq) } else { self.oracle.repeated.remove(&seq) };
        self.oracle.out.insert(seq, reply.clone());
        self.oracle.ever_sent.insert(seq, reply);
    }

    fn finish(&mut self, seq: u64) {
        self.oracle.out.remove(&seq);
        self.oracle.dying.remove(&seq);
        self.oracle.ended.insert(seq);
    }

    fn fail_for_good(&mut self, seq: u64, is_given_up: bool) {
        if self.has_dead_letters() {
            self.oracle.dying.insert(seq);
        } else {
            self.finish(seq);
            self.oracle.given_up.extend(is_given_up.then_some(seq));
        }
    }

    fn check(&mut self) {
        let info =
            self.call(|stream, context| stream.with_consumer("C", context, |it, up, context| it.info(up, context)));
        let (info, todo) = (info.expect("it exists"), self.unfinished());
        for seq in &todo {
            assert!(self.stream.store.load_seq(*seq).expect("the disk works").is_some(), "a message is lost");
        }
        let (state, oracle) = (self.state(), &self.oracle);
        assert!(state.pending.keys().eq(oracle.out.keys()), "the pending messages are wrong");
        assert_eq!(info.nats_rs.expect("it has switches").dying, oracle.dying.len() as u64, "dying is wrong");
        for (seq, subject) in &oracle.messages {
            let is_needed = self.matches(subject) && (todo.contains(seq) || oracle.given_up.contains(seq));
            assert!(self.needs(*seq) == is_needed, "a message is lost, or comes back after its end");
        }
        assert_eq!(info.num_pending, (todo.len() - oracle.out.len()) as u64, "num_pending is wrong");
        let floor = state.ack_floor.stream_seq;
        assert!(oracle.floor <= floor && todo.iter().all(|seq| *seq > floor), "the ack floor is wrong");
        assert!(state.ordered().expect("it is ordered").heads.len() <= self.heads_max, "there are too many heads");
        let switches = state.switches.clone().filter(|_| self.wrong != Wrong::PlainStateFile);
        let file = ConsumerState { switches, ..state.clone() }.encode(self.now.wall);
        let other = ConsumerState::decode(&file).expect("it was encoded");
        let is_kept = |seq: &u64| *seq > other.delivered.stream_seq || other.pending.contains_key(seq);
        assert!(todo.iter().all(is_kept), "another server would lose a message");
        let mut given_up = oracle.given_up.iter().filter(|seq| oracle.messages.contains_key(seq));
        assert!(
            given_up.all(|seq| is_kept(seq) || other.redelivered.contains_key(seq)),
            "a given-up message is forgotten"
        );
        self.oracle.floor = floor;
    }

    /// Makes the changes of the stream durable. For a leader, that includes those of the consumer.
    fn sync_stream(&mut self) {
        let mut log = self.log.take();
        self.call(|stream, context| {
            log.iter_mut().for_each(|log| log.settle(stream, context));
            while let Some(request) = stream.start_sync(context) {
                stream.handle_synced(request.run(), context);
            }
        });
        self.log = log;
        self.commit_redeliveries();
    }

    /// Starts a sync of the consumer, or ends the one that is under way.
    fn step_sync(&mut self) {
        match self.syncs.pop() {
            _ if self.log.is_some() => self.sync_stream(),
            Some((id, sync)) => self.call(|stream, context| stream.handle_consumer_synced(id, sync.run(), context)),
            None => self.syncs = self.call(Stream::start_consumer_syncs),
        }
    }

    fn sync(&mut self) {
        (0..4).for_each(|_| self.step_sync());
        self.sync_stream();
    }

    fn publish(&mut self) {
        let subject = choose(&mut self.rng, &self.weights);
        self.oracle.messages.insert(self.stream.last_seq() + 1, subject);
        self.input(InputKind::Publish, subject, "", b"");
        self.sync_stream();
    }

    fn pull(&mut self) {
        let consumer = self.stream.consumer("C").expect("it exists");
        let (is_synced, has_free) = (!consumer.wants_sync(), !self.allowed().is_empty());
        self.oracle.deliveries.clear();
        self.input(InputKind::Pull, "$JS.API.CONSUMER.MSG.NEXT.S.C", "pull", br#"{"no_wait":true}"#);
        let first = self.oracle.deliveries.first().copied();
        if is_synced && first.is_none_or(|(_, count)| count == 1) {
            assert_eq!(first.is_some(), has_free, "no free message is delivered");
        }
    }

    fn answer(&mut self, body: &str) {
        let Some((seq, subject)) = pick(&mut self.rng, self.oracle.out.clone()) else { return };
        match body {
            _ if self.oracle.dying.contains(&seq) => {}
            "+ACK" => self.finish(seq),
            "+TERM" => self.fail_for_good(seq, false),
            _ => {}
        }
        let is_confirmed = self.oracle.ended.contains(&seq) && self.rng.below(2) == 0;
        self.input(
            InputKind::Ack,
            &subject,
            &if is_confirmed { format!("done.{seq}") } else { String::new() },
            body.as_bytes(),
        );
    }

    fn reject_earlier_delivery(&mut self) {
        let redelivered = self.oracle.repeated.iter().filter_map(|seq| self.oracle.out.get(seq));
        let Some(reply) = pick(&mut self.rng, redelivered.cloned()) else { return };
        let before = (self.state().clone(), self.oracle.deliveries.len());
        let rest = reply.splitn(6, '.').last().expect("it has tokens");
        self.input(InputKind::Ack, &format!("$JS.ACK.S.C.1.{rest}"), "", b"-NAK");
        assert!(before == (self.state().clone(), self.oracle.deliveries.len()), "a late NAK has an effect");
        if self.has_dead_letters() {
            self.input(InputKind::Ack, &format!("$JS.ACK.S.C.1.{rest}"), "", b"+TERM");
            assert!(before.0 == *self.state(), "a late TERM has an effect");
        }
    }

    fn acknowledge_undelivered(&mut self) {
        let undelivered = self.unfinished().into_iter().filter(|seq| !self.oracle.out.contains_key(seq)).take(3);
        if let Some(seq) = pick(&mut self.rng, undelivered) {
            self.input(InputKind::Ack, &format!("$JS.ACK.S.C.1.{seq}.{seq}.1.0"), "done.0", b"+ACK");
        }
    }

    fn wait(&mut self) {
        let span = Duration::from_secs(choose(&mut self.rng, &[1, 6, 31]));
        self.now = Now { wall: self.now.wall + span, mono: self.now.mono + span };
        self.target.requests.clear();
        self.call(|stream, context| stream.handle_timer(context).expect("the disk works"));
    }

    /// Lets the target take a request. Unless it `is_reliable`, it may not sync, and not respond.
    fn run_target(&mut self, is_reliable: bool) {
        let Some((reply, subject, is_first)) = self.target.requests.pop() else { return };
        let (seq, target) = (original(&subject), &mut self.target);
        let mut happens = || is_reliable || self.rng.below(10) < 6;
        let (is_get, is_rejected) = (reply.ends_with(".g"), is_first && target.copies.contains(&seq));
        if !is_get && !is_rejected && target.window.insert(seq) {
            assert!(!target.copies.contains(&seq), "a dead letter is stored twice");
            target.copies.push(seq);
        }
        if happens() {
            target.durable = target.copies.len();
        }
        let is_stored = target.copies[..target.durable].contains(&seq);
        let response = match (is_get, is_stored) {
            _ if !happens() => return,
            (false, _) if is_rejected => br#"{"error":{"code":400,"err_code":10071},"stream":"D"}"#.to_vec(),
            (false, true) => br#"{"stream":"D","seq":1}"#.to_vec(),
            (false, false) => return,
            (true, false) => br#"{"error":{"code":404,"err_code":10037}}"#.to_vec(),
            (true, true) => {
                let headers = format!("NATS/1.0\r\nNats-Msg-Id: {subject}\r\n\r\n").into_bytes();
                json::encode(&MsgGot { message: Some(jetstream_api::StoredMessage { headers, ..Default::default() }) })
            }
        };
        if is_stored && !is_rejected && self.oracle.dying.contains(&seq) {
            self.finish(seq);
        }
        self.input(InputKind::Heard(self.listener.expect("it listens")), &reply, "", &response);
        let is_left = self.oracle.dying.contains(&seq) && !self.state().is_dying(seq);
        assert!(is_stored || !is_left, "a message leaves before its copy is durable");
        if is_left {
            self.finish(seq);
        }
    }

    fn upset_target(&mut self) {
        self.target.window.clear();
        if self.rng.below(2) == 0 {
            self.target.copies.truncate(self.target.durable);
        }
    }

    fn forget(&mut self, seq: u64) {
        self.finish(seq);
        self.oracle.messages.remove(&seq);
    }

    /// Deletes some messages at once, or purges a subject. A crash may come before the consumer hears of it.
    fn remove(&mut self) {
        let seqs: Vec<u64> = self.oracle.messages.keys().copied().collect();
        self.sync_stream();
        if self.rng.below(3) == 0 {
            let (subject, below) = (choose(&mut self.rng, &SUBJECTS), 2 + self.rng.below(self.stream.last_seq() + 1));
            let below = below.min(self.stream.last_seq() + 1).max(2);
            let gone: Vec<_> =
                seqs.into_iter().filter(|it| *it < below && self.oracle.messages[it] == subject).collect();
            gone.into_iter().for_each(|seq| self.forget(seq));
            let request = PurgeRequest { filter: subject.to_owned(), seq: below, ..PurgeRequest::default() };
            self.call(|stream, context| stream.purge(&request, context).expect("it is allowed"));
            return self.sync_stream();
        }
        let (skipped, count) = (self.rng.below(2) * self.rng.below(seqs.len() as u64 + 1), 1 + self.rng.below(4));
        for seq in seqs.into_iter().skip(skipped as usize).take(count as usize) {
            self.forget(seq);
            self.stream.store.remove(seq, Removal::Tombstone).expect("the disk works");
        }
        if self.log.is_none() && self.rng.below(4) == 0 {
            self.stream.store.stop().expect("the disk works");
            return self.crash();
        }
        self.sync_stream();
    }

    fn crash(&mut self) {
        if self.rng.below(2) == 0 {
            self.call(|stream, context| stream.with_consumer("C", context, |it, _, _| it.flush()));
        }
        let seed = self.rng.below(1 << 32);
        self.disk = self.disk.after_crash(choose(&mut self.rng, &[CrashOutcome::Lost, CrashOutcome::Mixed(seed)]));
        self.stream = open_stream(self.stream.config().clone(), &self.disk, self.log.as_mut());
        self.syncs.clear();
        self.target.requests.clear();
        let store = match self.stream.store_as_mut::<LeaderStore>() {
            Some(leader) => leader.consumers().last().expect("it exists").1.expect("it is valid").store,
            None => {
                let location = directory(&self.disk).consumer_location("A", "S", "C");
                let opened = FileConsumerStore::open(location, consumer_store_config(&self.config, Durability::Synced));
                Box::new(opened.expect("it exists").0)
            }
        };
        let parts = ConsumerParts { config: self.config.clone(), created: Timestamp::EPOCH, store };
        // The advisories of the opening are left out: the state says what has survived.
        let (outputs, environment) = (&mut Outputs::default(), &Everybody(u64::MAX));
        let context = &mut StreamContext { now: self.now, outputs, rng: &mut self.rng, environment };
        self.stream.add_consumer(parts, context).expect("the disk works");
        self.stream.with_consumer("C", context, |it, upstream, context| it.info(upstream, context));
        self.stream.remove_settled(context);
        let state = self.state().clone();
        for seq in self.oracle.messages.keys().copied().collect::<Vec<_>>() {
            let is_gone = self.stream.store.load_seq(seq).expect("the disk works").is_none();
            let is_given_up = state.redelivered.contains_key(&seq) && !state.pending.contains_key(&seq);
            if is_given_up && self.oracle.ever_sent.contains_key(&seq) && !self.has_dead_letters() {
                self.oracle.ended.insert(seq);
                self.oracle.given_up.insert(seq);
            } else if self.oracle.ended.contains(&seq)
                && !is_gone
                && (state.pending.contains_key(&seq) || self.needs(seq))
            {
                assert!(!self.oracle.confirmed.contains(&seq), "a confirmed acknowledgement is forgotten");
                self.oracle.ended.remove(&seq);
                self.oracle.given_up.remove(&seq);
            }
        }
        self.oracle.out = state.pending.keys().map(|seq| (*seq, self.oracle.ever_sent[seq].clone())).collect();
        self.oracle.dying = state.pending.keys().copied().filter(|seq| state.is_dying(*seq)).collect();
        self.oracle.repeated.retain(|seq| state.redelivered.contains_key(seq));
        self.oracle.floor = 0;
        self.drop_removed();
    }

    /// Forgets the messages that a work queue has removed with good reason.
    fn drop_removed(&mut self) {
        let (todo, store) = (self.unfinished(), &mut self.stream.store);
        let Oracle { messages, given_up, .. } = &mut self.oracle;
        messages.retain(|seq, _| {
            todo.contains(seq) || given_up.contains(seq) || store.load_seq(*seq).is_ok_and(|it| it.is_some())
        });
    }

    /// Newly matching messages join only ahead of the scan position, or behind the head of their key.
    fn update(&mut self) {
        self.sync();
        let (filter_subjects, max_ack_pending) = (filters(&mut self.rng), choose(&mut self.rng, &[1, 2, 3, 1000]));
        let mut config = ConsumerConfig { filter_subjects, max_ack_pending, ..self.config.clone() };
        if check_consumer_update(&self.config, &config, false).is_err() && self.wrong != Wrong::TokenFilters {
            config.filter_subjects.clone_from(&self.config.filter_subjects);
        }
        self.drop_removed();
        let unmatched: Vec<_> =
            self.oracle.messages.iter().filter(|(_, it)| !self.matches(it)).map(|it| *it.0).collect();
        self.heads_max = self.heads_max.max(max_ack_pending as usize);
        self.config.clone_from(&config);
        // It is paused meanwhile, so that the oracle knows what has joined before anything is delivered.
        let (outputs, environment, meta) = (&mut Outputs::default(), &Everybody(u64::MAX), json::encode(&config));
        let context = &mut StreamContext { now: self.now, outputs, rng: &mut self.rng, environment };
        self.stream.update_consumer(config, &meta, context).expect("it exists").expect("the disk works");
        for seq in unmatched {
            let is_joined = self.needs(seq);
            assert!(is_joined || !self.matches(self.oracle.messages[&seq]) || seq <= self.state().delivered.stream_seq);
            _ = if is_joined { self.oracle.left_out.remove(&seq) } else { self.oracle.left_out.insert(seq) };
        }
        self.sync();
    }

    fn reset(&mut self) {
        self.sync();
        self.drop_removed();
        let floor = self.state().ack_floor.stream_seq;
        let mut messages = std::mem::take(&mut self.oracle.messages);
        messages.retain(|seq, _| self.stream.store.load_seq(*seq).is_ok_and(|it| it.is_some()));
        self.oracle = Oracle { messages, ended: (1..=floor).collect(), ..Oracle::default() };
        self.target = Target::default();
        self.call(|stream, context| stream.reset_consumer("C", 0, context).expect("it exists").expect("it may"));
        self.sync();
    }

    fn run(&mut self) {
        for _ in 0..STEPS {
            match self.rng.below(112) {
                0..24 => self.publish(),
                24..50 => self.pull(),
                50..63 => self.answer("+ACK"),
                63..65 => self.acknowledge_undelivered(),
                65..71 => self.answer("-NAK"),
                71..74 => self.answer("+TERM"),
                74..77 => self.wait(),
                77..84 => self.run_target(false),
                84..86 => self.upset_target(),
                86..89 => self.remove(),
                89..103 => self.step_sync(),
                103..105 => self.sync_stream(),
                105..110 => self.crash(),
                110 => self.update(),
                _ if self.rng.below(3) == 0 => self.reset(),
                _ => self.reject_earlier_delivery(),
            }
            self.check();
        }
        for _ in 0..4 * STEPS {
            if self.unfinished().is_empty() {
                return;
            }
            self.sync();
            self.pull();
            self.answer("+ACK");
            self.run_target(true);
            if self.target.requests.is_empty() && !self.oracle.dying.is_empty() {
                self.wait();
            }
            self.check();
        }
        panic!("the consumer does not drain");
    }
}

/// Runs a seed, on a leader if it is odd. Returns the violation.
fn attempt(seed: u64, wrong: Wrong) -> Option<String> {
    MISTAKE.set(if let Wrong::Inside(mistake) = wrong { Some(mistake) } else { None });
    // The lists of the keys have one message, a few, or all.
    LIST_BYTES_MAX.set([0, 64, 1 << 20][seed as usize / 2 % 3]);
    let run = || catch_unwind(|| World::new(seed, wrong).run()).err();
    let panic = if seed % 2 == 1 { as_leader(run) } else { run() }?;
    Some(
        panic
            .downcast_ref::<&str>()
            .map_or_else(|| panic.downcast_ref::<String>().expect("text").clone(), |it| (*it).to_owned()),
    )
}

#[test]
fn keys_keep_their_order_and_no_message_is_lost() {
    let seeds = test_size::seeds(40, 3000, 10_000);
    let failed: Vec<_> = seeds.filter_map(|seed| Some((seed, attempt(seed, Wrong::Nothing)?))).take(5).collect();
    assert!(failed.is_empty(), "{failed:#?}");
}

/// When a change has moved a recorded seed, the test searches and prints the one to record.
#[test]
fn every_known_mistake_is_found() {
    let mistakes = [
        (Wrong::Inside(Mistake::KeyNotStored), 12, "is lost"),
        (Wrong::Inside(Mistake::NoWait), 8, "out of order"),
        (Wrong::Inside(Mistake::FreeKeyForgotten), 10, "out of order"),
        (Wrong::Inside(Mistake::ScanNotRecorded), 1, "is wrong"),
        (Wrong::Inside(Mistake::TwoChanges), 12, "is lost"),
        (Wrong::Inside(Mistake::AdvancesEarly), 2, "num_pending is wrong"),
        (Wrong::Inside(Mistake::NeedsOnlyHeads), 0, "is lost"),
        (Wrong::PlainStateFile, 0, "another server would lose"),
        (Wrong::Inside(Mistake::UndeliveredAcknowledged), 2, "is lost"),
        (Wrong::TokenFilters, 132, "out of order"),
        (Wrong::Inside(Mistake::CopiesEarly), 0, "a dead letter is delivered again"),
        (Wrong::Inside(Mistake::IdOnly), 20, "stored twice"),
        (Wrong::Inside(Mistake::RejectionTrusted), 305, "before its copy is durable"),
    ];
    let is_missed = |(wrong, recorded, symptom): &(Wrong, u64, &str)| {
        let finds = |seed: &u64| attempt(*seed, *wrong).is_some_and(|violation| violation.contains(symptom));
        let seed = [*recorded].into_iter().chain(0..2000).find(finds);
        if seed != Some(*recorded) {
            eprintln!("{wrong:?} is found by seed {seed:?}");
        }
        seed.is_none()
    };
    let missed: Vec<_> = mistakes.into_iter().filter(is_missed).collect();
    assert!(missed.is_empty(), "not found: {missed:?}");
}

#[test]
fn heads_are_dropped_if_another_server_has_changed_the_key() {
    let is_fit =
        |it: &World| it.config.filters().is_empty() && it.config.metadata[ORDER_BY_KEY] == "2" && it.heads_max > 2;
    let mut world = (0..).map(|seed| World::new(seed, Wrong::Nothing)).find(is_fit).expect("some seed has that");
    for subject in ["x.a", "y.a", "x.a", "x.b"] {
        world.weights = vec![subject];
        world.publish();
    }
    (0..2).for_each(|_| world.pull());
    assert_eq!(world.state().delivered.stream_seq, 4);
    world.call(|stream, context| {
        stream.with_consumer("C", context, |it, _, context| it.stop(context).expect("it has space"))
    });
    world.config.metadata.insert(ORDER_BY_KEY.to_owned(), "subject".to_owned());
    world.crash();
    assert!((1..=3).all(|seq| world.needs(seq)));
}

#[test]
fn a_copy_above_max_payload_waits_and_is_not_sent() {
    let is_fit = |it: &World| it.config.filters().is_empty() && it.has_dead_letters();
    let mut world = (0..).map(|seed| World::new(seed, Wrong::Nothing)).find(is_fit).expect("some seed has that");
    world.oracle.messages.insert(1, "x.a");
    world.input(InputKind::Publish, "x.a", "", &vec![0; (1 << 20) - 100]);
    world.sync();
    world.pull();
    world.answer("+TERM");
    world.sync();
    let info = world.call(|stream, context| stream.with_consumer("C", context, |it, up, context| it.info(up, context)));
    let error = info.and_then(|info| info.nats_rs).expect("it has switches").last_error;
    assert!(world.target.requests.is_empty() && error.contains("max_payload is 1048576"), "{error}");
}
