//! What was acknowledged outlives power cuts at every operation of the disk, with all that it removed; batches are whole or not
//! there; checks on the way in know what was assigned before.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream::{Environment, Input, InputKind, Outputs, Stream, StreamContext, StreamParts, store_config};
use jetstream_api::StreamConfig;
use jetstream_api::request::{MsgDeleteRequest, MsgGetRequest, PurgeRequest};
use store::{Durability, FileStore, Position, StoreLocation};

const SUBJECTS: [&str; 3] = ["s.a", "s.b", "s.c"];
const STEPS: u64 = 80;
/// Messages that a subject may have where there is a limit.
const HISTORY: i64 = 3;

struct Nobody;

impl Environment for Nobody {
    fn has_interest(&self, _subject: &[u8]) -> bool {
        false
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }
}

/// A message that was sent, under its payload.
#[derive(Clone, Debug)]
struct Sent {
    subject: &'static str,
    id: Option<String>,
    /// Its sequence, once it is acknowledged.
    acked: Option<u64>,
    /// Whether a later message or request may have removed it.
    is_replaced: bool,
    /// Whether it removes all earlier messages of its subject.
    is_rollup: bool,
    batch: Option<u64>,
}

/// A request that removes the messages of a subject, or one message.
#[derive(Debug)]
struct Removing {
    subject: Option<&'static str>,
    seqs: std::ops::Range<u64>,
    /// The answer follows once this is durable; `None` if the request was refused.
    position: Option<Position>,
    is_answered: bool,
}

/// What was sent, and what the stream said.
#[derive(Debug, Default)]
struct Witness {
    sent: BTreeMap<String, Sent>,
    /// The last sequence on each subject, assigned or durable.
    last_on: BTreeMap<&'static str, u64>,
    last: u64,
    ids: BTreeSet<String>,
    removing: Vec<Removing>,
    is_bucket: bool,
}

struct Driver {
    stream: Stream,
    rng: Rng,
    now: Now,
    witness: Witness,
    batches: u64,
    sync: Option<store::SyncRequest>,
}

/// Every second stream is like a bucket: it has a limit for each subject, and messages are deleted and purged.
fn is_bucket(seed: u64) -> bool {
    seed % 2 == 1
}

/// Every second bucket doesn't wait for the device, and has to outlive nothing but a kill.
fn durability(seed: u64) -> Durability {
    if seed % 4 == 3 { Durability::Written } else { Durability::Synced }
}

fn config(seed: u64) -> StreamConfig {
    StreamConfig {
        name: "D".to_owned(),
        subjects: vec!["s.>".to_owned()],
        max_msgs: -1,
        max_bytes: -1,
        max_msgs_per_subject: if is_bucket(seed) { HISTORY } else { -1 },
        num_replicas: 1,
        duplicate_window: jetstream_api::Nanos::from_secs(120),
        allow_direct: true,
        allow_rollup_hdrs: true,
        allow_atomic: true,
        ..StreamConfig::default()
    }
}

fn open(disk: &SimDisk, seed: u64, now: Now) -> Option<Stream> {
    let config = config(seed);
    let location = StoreLocation {
        disk: Arc::new(disk.clone()),
        dir: Path::new("/A/streams/D").to_owned(),
        layout: store::Layout::Beside,
        keys: None,
    };
    let store = FileStore::open(location, store_config(&config, false, durability(seed)), now.wall).ok()?;
    let (created, account) = (Timestamp::EPOCH, "A".to_owned());
    let parts = StreamParts { config, created, account, domain: None, store: Box::new(store) };
    Stream::open(parts, now.wall).ok()
}

fn block(pairs: &[(&str, String)]) -> String {
    if pairs.is_empty() {
        return String::new();
    }
    let lines: String = pairs.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
    format!("NATS/1.0\r\n{lines}\r\n")
}

impl Driver {
    fn new(stream: Stream, seed: u64) -> Self {
        let now = Now { wall: Timestamp::from_nanos(1_000_000_000), mono: Moment::default() };
        let witness = Witness { is_bucket: is_bucket(seed), ..Witness::default() };
        Self { stream, rng: Rng::seeded(seed), now, witness, batches: 0, sync: None }
    }

    fn context<T>(
        &mut self,
        act: impl FnOnce(&mut Stream, &mut Option<store::SyncRequest>, &mut StreamContext<'_>) -> T,
    ) -> T {
        let mut outputs = Outputs::default();
        let mut context =
            StreamContext { now: self.now, outputs: &mut outputs, rng: &mut self.rng, environment: &Nobody };
        let result = act(&mut self.stream, &mut self.sync, &mut context);
        for message in outputs.iter().filter(|message| message.subject.starts_with(b"_R.")) {
            let payload = String::from_utf8(message.subject[3..].to_vec()).expect("text");
            self.witness.record_answer(&payload, message.payload());
        }
        for request in &mut self.witness.removing {
            request.is_answered |= request.position.is_some_and(|position| self.stream.is_durable(position));
        }
        result
    }

    fn publish(&mut self, subject: &'static str, payload: &str, headers: &[(&str, String)]) {
        let (reply, headers) = (format!("_R.{payload}"), block(headers));
        self.context(|stream, _, context| {
            let input = Input {
                kind: InputKind::Publish,
                subject: subject.as_bytes(),
                reply: reply.as_bytes(),
                headers: headers.as_bytes(),
                payload: payload.as_bytes(),
            };
            stream.handle(&input, context);
        });
    }

    fn step(&mut self, number: u64) {
        self.now.wall = self.now.wall + std::time::Duration::from_millis(1);
        let subject = SUBJECTS[usize::try_from(self.rng.below(3)).expect("small")];
        let payload = format!("m{number}");
        match self.rng.below(if self.witness.is_bucket { 13 } else { 10 }) {
            0..3 => self.store_one(subject, &payload, &[]),
            3 => {
                let id = format!("id{}", self.rng.below(20));
                if self.witness.ids.insert(id.clone()) {
                    self.store_one(subject, &payload, &[("Nats-Msg-Id", id)]);
                } else {
                    let before = self.stream.last_seq();
                    self.publish(subject, &payload, &[("Nats-Msg-Id", id)]);
                    assert_eq!(self.stream.last_seq(), before, "a duplicate is not stored");
                }
            }
            4 => {
                let expected = self.witness.last_on.get(subject).copied().unwrap_or(0);
                let name = "Nats-Expected-Last-Subject-Sequence";
                let before = self.stream.last_seq();
                self.publish(subject, "wrong", &[(name, (expected + 1).to_string())]);
                assert_eq!(self.stream.last_seq(), before, "a wrong expectation is refused");
                self.store_one(subject, &payload, &[(name, expected.to_string())]);
            }
            5 => {
                for sent in self.witness.sent.values_mut().filter(|sent| sent.subject == subject) {
                    sent.is_replaced = true;
                }
                self.store_one(subject, &payload, &[("Nats-Rollup", "sub".to_owned())]);
                self.witness.sent.get_mut(&payload).expect("it was sent").is_rollup = true;
            }
            6 => self.publish_batch(subject, &payload),
            7 => {
                if self.sync.is_none() {
                    self.context(|stream, sync, context| *sync = stream.start_sync(context));
                }
            }
            10 => self.delete_one(),
            11 => self.purge(subject),
            _ => self.context(|stream, sync, context| {
                if let Some(request) = sync.take() {
                    stream.handle_synced(request.run(), context);
                }
            }),
        }
    }

    fn delete_one(&mut self) {
        let seq = 1 + self.rng.below(self.stream.last_seq().max(1));
        let request = MsgDeleteRequest { seq, no_erase: self.rng.below(2) == 0 };
        let deleted = self.context(|stream, _, context| stream.delete_message(request, context));
        // Even one that fails may have deleted the message.
        self.record_removing(None, seq..seq + 1, deleted.ok());
    }

    fn purge(&mut self, subject: &'static str) {
        let request = PurgeRequest { filter: subject.to_owned(), ..PurgeRequest::default() };
        let seqs = 0..self.stream.last_seq() + 1;
        let purged = self.context(|stream, _, context| stream.purge(&request, context));
        self.record_removing(Some(subject), seqs, purged.ok().map(|purged| purged.position));
    }

    fn record_removing(
        &mut self,
        subject: Option<&'static str>,
        seqs: std::ops::Range<u64>,
        position: Option<Position>,
    ) {
        self.witness.removing.push(Removing { subject, seqs, position, is_answered: false });
    }

    fn store_one(&mut self, subject: &'static str, payload: &str, headers: &[(&str, String)]) {
        let id = headers.iter().find(|(name, _)| *name == "Nats-Msg-Id").map(|(_, id)| id.clone());
        self.witness.sent.insert(
            payload.to_owned(),
            Sent { subject, id, acked: None, is_replaced: false, is_rollup: false, batch: None },
        );
        let before = self.stream.last_seq();
        self.publish(subject, payload, headers);
        self.record_assigned(subject, before);
    }

    fn record_assigned(&mut self, subject: &'static str, before: u64) {
        let seq = self.stream.last_seq();
        if seq > before {
            assert_eq!(seq, before + 1);
            self.witness.last_on.insert(subject, seq);
        }
    }

    fn publish_batch(&mut self, subject: &'static str, payload: &str) {
        self.batches += 1;
        let size = 2 + self.rng.below(3);
        let before = self.stream.last_seq();
        for place in 1..=size {
            let payload = format!("{payload}-{place}");
            let batch = Some(self.batches);
            let sent = Sent { subject, id: None, acked: None, is_replaced: false, is_rollup: false, batch };
            self.witness.sent.insert(payload.clone(), sent);
            let mut headers =
                vec![("Nats-Batch-Id", format!("b{}", self.batches)), ("Nats-Batch-Sequence", place.to_string())];
            if place == size {
                headers.push(("Nats-Batch-Commit", "1".to_owned()));
            }
            self.publish(subject, &payload, &headers);
        }
        let seq = self.stream.last_seq();
        if seq > before {
            assert_eq!(seq, before + size);
            self.witness.last_on.insert(subject, seq);
        }
    }
}

impl Removing {
    fn names(&self, subject: &str, seq: u64) -> bool {
        self.seqs.contains(&seq) && self.subject.is_none_or(|of| of == subject)
    }
}

impl Witness {
    /// Whether a request may have removed an acknowledged message, or the limit of its subject.
    fn may_have_removed(&self, sent: &Sent, seq: u64) -> bool {
        // What was sent and not acknowledged may have been stored after it.
        let is_after = |other: &&Sent| other.subject == sent.subject && other.acked.is_none_or(|other| other > seq);
        let after = self.sent.values().filter(is_after).count();
        self.removing.iter().any(|request| request.names(sent.subject, seq))
            || after >= usize::try_from(HISTORY).expect("small") && self.is_bucket
    }

    fn record_answer(&mut self, payload: &str, answer: &[u8]) {
        let Ok(answer) = serde_json::from_slice::<serde_json::Value>(answer) else { return };
        let seq = answer["seq"].as_u64().unwrap_or(0);
        if !answer["error"].is_null() || seq == 0 {
            return;
        }
        self.last = self.last.max(seq);
        if answer["duplicate"] == true {
            return;
        }
        // A batch is acknowledged by its last message.
        let batch = self.sent.get(payload).and_then(|sent| sent.batch);
        let count = answer["count"].as_u64().unwrap_or(1);
        let of_batch = self.sent.values_mut().filter(|sent| batch.is_some() && sent.batch == batch);
        for (place, sent) in of_batch.enumerate() {
            sent.acked = Some(seq + 1 + place as u64 - count);
        }
        if let Some(sent) = self.sent.get_mut(payload) {
            sent.acked = Some(seq);
        }
    }
}

/// Nothing is there that a request or a message has removed which was answered.
fn check_removed(found: &BTreeMap<String, u64>, witness: &Witness, what: &str) {
    let mut on_subject: BTreeMap<&str, i64> = BTreeMap::new();
    for (payload, seq) in found {
        let Some(subject) = witness.sent.get(payload).map(|sent| sent.subject) else { continue };
        *on_subject.entry(subject).or_default() += 1;
        let request = witness.removing.iter().find(|request| request.is_answered && request.names(subject, *seq));
        assert!(request.is_none(), "{what}: {payload} ({seq}) is back, although {request:?} was answered");
        let replaces = |later: &&Sent| later.is_rollup && later.subject == subject && later.acked > Some(*seq);
        let later = witness.sent.values().find(replaces);
        assert!(later.is_none(), "{what}: {payload} ({seq}) is back, although {later:?} has replaced it");
    }
    assert!(on_subject.values().all(|count| *count <= HISTORY), "{what}: {on_subject:?}");
}

fn check(disk: &SimDisk, seed: u64, witness: &Witness, what: &str) {
    let now = Now { wall: Timestamp::from_nanos(2_000_000_000), mono: Moment::default() };
    let mut stream = open(disk, seed, now).expect("every crash point recovers");
    let mut found = BTreeMap::new();
    for seq in 1..=stream.last_seq() {
        let request = MsgGetRequest { seq, ..MsgGetRequest::default() };
        if let Ok(message) = stream.message(&request) {
            found.insert(String::from_utf8(message.data).expect("text"), seq);
        }
    }
    if is_bucket(seed) {
        check_removed(&found, witness, what);
    }
    let mut whole: BTreeMap<u64, BTreeSet<bool>> = BTreeMap::new();
    for (payload, sent) in &witness.sent {
        let seq = found.get(payload).copied();
        if let Some(acked) = sent.acked {
            assert!(stream.last_seq() >= acked, "{what}: {payload} was acknowledged under {acked}");
            assert!(seq.is_none_or(|seq| seq == acked), "{what}: {payload} moved from {acked} to {seq:?}");
            let is_removed = || witness.may_have_removed(sent, acked);
            assert!(seq.is_some() || sent.is_replaced || is_removed(), "{what}: {payload} ({acked}) is lost");
        }
        if let Some(batch) = sent.batch.filter(|_| !sent.is_replaced && !is_bucket(seed)) {
            whole.entry(batch).or_default().insert(seq.is_some());
        }
    }
    assert!(whole.values().all(|found| found.len() == 1), "{what}: a batch is there in part");
    let mut driver = Driver::new(stream, 1);
    driver.now = now;
    let with_id = witness.sent.iter().filter(|(payload, sent)| sent.id.is_some() && found.contains_key(*payload));
    for (payload, sent) in with_id {
        let before = driver.stream.last_seq();
        driver.publish(sent.subject, payload, &[("Nats-Msg-Id", sent.id.clone().expect("filtered"))]);
        assert_eq!(driver.stream.last_seq(), before, "{what}: the id of {payload} is forgotten");
    }
    driver.store_one("s.a", "after", &[]);
    assert!(driver.stream.last_seq() > witness.last, "{what}: a sequence is used twice");
}

fn drive(disk: &SimDisk, seed: u64) -> Witness {
    let now = Now { wall: Timestamp::from_nanos(1_000_000_000), mono: Moment::default() };
    let Some(stream) = open(disk, seed, now) else { return Witness::default() };
    let mut driver = Driver::new(stream, seed);
    for number in 0..STEPS {
        if disk.is_crashed() {
            break;
        }
        driver.step(number);
    }
    driver.witness
}

#[test]
fn what_was_acknowledged_outlives_power_cuts() {
    let mut acked = 0;
    for seed in 0..32 {
        let disk = SimDisk::new(seed);
        let witness = drive(&disk, seed);
        acked += witness.sent.values().filter(|sent| sent.acked.is_some()).count();
        let changes = disk.changes();
        for change in 0..changes {
            let disk = SimDisk::new(seed);
            disk.crash_at(change);
            let witness = drive(&disk, seed);
            let is_kill_only = durability(seed) == Durability::Written;
            // With one seed for all crashes, no write would ever be torn.
            let outcomes = [CrashOutcome::Lost, CrashOutcome::Kept, CrashOutcome::Mixed(seed * 1000 + change)];
            for outcome in outcomes.into_iter().filter(|outcome| !is_kill_only || *outcome == CrashOutcome::Kept) {
                let what = format!("seed {seed}, crash at {change} of {changes}, {outcome:?}");
                check(&disk.after_crash(outcome), seed, &witness, &what);
            }
        }
    }
    assert!(acked > 100, "{acked} acknowledged");
}

#[test]
fn a_full_disk_leaves_nothing_of_a_batch_whose_first_block_it_has_taken() {
    let disk = SimDisk::new(0);
    let (config, now) = (config(0), Timestamp::from_nanos(1_000_000_000));
    let local = store::StoreConfig { block_len: 300, ..store_config(&config, false, Durability::Synced) };
    let location = StoreLocation::plain(Arc::new(disk.clone()), Path::new("/A/streams/D"));
    let store = Box::new(FileStore::open(location, local, now).expect("a new disk"));
    let parts = StreamParts { config, created: Timestamp::EPOCH, account: "A".to_owned(), domain: None, store };
    let mut driver = Driver::new(Stream::open(parts, now).expect("a new disk"), 0);
    for place in 1..=6 {
        let mut headers = vec![("Nats-Batch-Id", "b".to_owned()), ("Nats-Batch-Sequence", place.to_string())];
        headers.extend((place == 6).then(|| ("Nats-Batch-Commit", "1".to_owned())));
        driver.publish("s.a", "part", &headers);
    }
    assert!(disk.files().iter().any(|(_, bytes)| !bytes.is_empty()), "the first block is written");
    disk.set_capacity(Some(0));
    driver.context(|stream, _, context| assert!(stream.start_sync(context).is_none()));
    disk.heal();
    driver.store_one("s.a", "after", &[]);
    driver.context(|stream, _, context| {
        let request = stream.start_sync(context).expect("a message waits");
        stream.handle_synced(request.run(), context);
    });
    let last = driver.stream.last_seq();
    let exists = |seq: &u64| driver.stream.message(&MsgGetRequest { seq: *seq, ..MsgGetRequest::default() }).is_ok();
    assert_eq!(Vec::from_iter((1..=last).filter(exists)), [last]);
}
