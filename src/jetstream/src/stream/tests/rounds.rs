//! However requests are cut into rounds, each gets the same response, and the same messages are stored and republished.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use clock::{Now, Rng, Timestamp};
use jetstream_api::request::{MsgDeleteRequest, PurgeRequest};
use jetstream_api::{DiscardPolicy, Nanos, Republish, StorageType, StreamConfig};
use jetstream_replica::{EntryId, LeaderStore};
use store::{StoredMessage, SyncRequest};

use super::{Bench, on_disk};
use crate::environment::StreamContext;
use crate::input::{Input, InputKind};
use crate::instant_log::as_leader;
use crate::outputs::Outputs;
use crate::stream::Stream;

#[derive(Clone, Debug)]
enum Request {
    Publish { subject: String, headers: String, payload: String },
    Purge(PurgeRequest),
    Delete(u64),
}

#[derive(Debug, Default, PartialEq)]
struct Results {
    responses: BTreeMap<usize, String>,
    republished: Vec<String>,
    stored: Vec<StoredMessage>,
}

/// A stream whose rounds become durable only when the test says so.
struct Run {
    bench: Bench,
    sync: Option<SyncRequest>,
    entries: VecDeque<Vec<u8>>,
    arrivals: Vec<Timestamp>,
    results: Results,
}

impl Run {
    fn new(seed: u64) -> Self {
        let rng = &mut Rng::seeded(seed);
        let storage = if rng.below(3) == 0 { StorageType::Memory } else { StorageType::File };
        let change = |config: &mut StreamConfig| {
            let mut limit =
                |min: u64, span: u64| if rng.below(2) == 0 { -1 } else { (min + rng.below(span)).cast_signed() };
            config.max_msgs = limit(1, 8);
            config.max_bytes = limit(150, 600);
            config.max_msgs_per_subject = limit(1, 3);
            config.storage = storage;
            config.discard = if rng.below(2) == 0 { DiscardPolicy::New } else { DiscardPolicy::Old };
            config.discard_new_per_subject =
                config.discard == DiscardPolicy::New && config.max_msgs_per_subject > 0 && rng.below(3) == 0;
            config.allow_msg_counter = config.discard == DiscardPolicy::Old && rng.below(4) == 0;
            config.allow_rollup_hdrs = true;
            config.allow_atomic = true;
            config.duplicate_window = Nanos::from_secs(60);
            config.republish = Some(Republish { src: "s.>".to_owned(), dest: "to.>".to_owned(), headers_only: false });
        };
        let bench = if storage == StorageType::Memory { Bench::new(change) } else { on_disk(change) };
        let mut run =
            Self { bench, sync: None, entries: VecDeque::new(), arrivals: Vec::new(), results: Results::default() };
        run.settle();
        run
    }

    fn act<T>(&mut self, act: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T) -> T {
        let Bench { stream, now, rng, account, .. } = &mut self.bench;
        let mut outputs = Outputs::default();
        let acted = act(stream, &mut StreamContext { now: *now, outputs: &mut outputs, rng, environment: account });
        for output in outputs.iter() {
            let [to, body] = [output.to, output.body].map(|bytes| String::from_utf8_lossy(bytes).into_owned());
            if let Ok(number) = to.parse() {
                assert_eq!(self.results.responses.insert(number, body), None, "one response for each request");
            } else if to.starts_with("to.") {
                self.results.republished.push(body);
            }
        }
        acted
    }

    fn end_round(&mut self) {
        if let Some(leader) = self.bench.stream.store_as_mut::<LeaderStore>() {
            self.entries.extend(leader.take_entries(self.bench.now.wall));
        } else if self.sync.is_none() {
            self.sync = self.act(|stream, context| stream.start_sync(context));
        }
    }

    /// Makes the oldest round durable.
    fn commit(&mut self) {
        if let Some(sync) = self.sync.take() {
            self.act(|stream, context| stream.handle_synced(sync.run(), context));
        } else if let Some(entry) = self.entries.pop_front() {
            let leader = self.bench.stream.store_as_mut::<LeaderStore>().expect("a leader");
            let last = leader.applied().last();
            leader.apply(EntryId { index: last.index + 1, ..last }, &entry).expect("its own entry");
            self.act(|stream, context| stream.handle_applied(context));
        }
    }

    fn settle(&mut self) {
        self.end_round();
        while self.sync.is_some() || !self.entries.is_empty() {
            self.commit();
            self.end_round();
        }
    }

    fn send(&mut self, request: &Request) {
        let number = self.arrivals.len();
        let step = Duration::from_millis(number.is_multiple_of(5).into());
        self.bench.now = Now { wall: self.bench.now.wall + step, mono: self.bench.now.mono + step };
        self.arrivals.push(self.bench.now.wall);
        // A request of the API waits for the messages before it, and its client for the response.
        let response = match request {
            Request::Publish { subject, headers, payload } => {
                let reply = number.to_string();
                let [subject, reply, headers, payload] =
                    [subject, &reply, headers, payload].map(|text| text.as_bytes());
                let input = Input { kind: InputKind::Publish, subject, reply, headers, payload };
                return self.act(|stream, context| stream.handle(&input, context));
            }
            Request::Purge(purge) => {
                self.settle();
                let purged = self.act(|stream, context| stream.purge(purge, context)).expect("it is allowed");
                self.settle();
                self.bench.stream.purged_msgs(purged).to_string()
            }
            &Request::Delete(seq) => {
                self.settle();
                let deleted =
                    self.act(|it, context| it.delete_message(MsgDeleteRequest { seq, no_erase: true }, context));
                self.settle();
                format!("{:?}", deleted.map(drop))
            }
        };
        self.results.responses.insert(number, response);
    }

    fn finish(mut self) -> Results {
        self.settle();
        let stream = &mut self.bench.stream;
        let stored: Vec<_> = (1..=stream.last_seq()).filter_map(|seq| stream.store.load_seq(seq).unwrap()).collect();
        assert!(
            stored.is_sorted_by(|one, next| one.timestamp < next.timestamp),
            "each message has its own, later time"
        );
        for message in &stored {
            let time = format!("Nats-Sequence: {}\r\nNats-Time-Stamp: {}\r\n", message.seq, message.timestamp);
            assert!(self.results.republished.iter().any(|it| it.contains(&time)), "the leader knows the applied time");
            if let Ok(number) = String::from_utf8_lossy(&message.payload).trim().parse::<usize>() {
                assert!(message.timestamp >= self.arrivals[number], "no message is from before its arrival");
            }
        }
        Results { stored, ..self.results }
    }

    /// Chooses the next requests. Most of their conditions hold.
    fn choose(&mut self, rng: &mut Rng) -> Vec<Request> {
        let last_seq = self.bench.stream.last_seq();
        let batch_len = match rng.below(40) {
            0 => return vec![Request::Delete(last_seq.saturating_sub(rng.below(4)))],
            1 => {
                let filter = ["", "s.0"][usize::from(rng.below(2) == 0)].to_owned();
                return vec![Request::Purge(PurgeRequest { filter, keep: rng.below(3), ..PurgeRequest::default() })];
            }
            2..6 => 2 + rng.below(2),
            _ => 1,
        };
        let first = self.arrivals.len();
        let publish = |(place, number): (u64, usize)| {
            let subject = format!("s.{}", rng.below(5));
            let last = self.bench.stream.store.load_last(&store::Filter::new(subject.as_bytes())).unwrap();
            let mut payload = format!("{number:<width$}", width = usize::try_from(rng.below(60)).unwrap());
            let mut fields = match rng.below(20) {
                _ if self.bench.stream.config().allow_msg_counter => {
                    payload.clear();
                    "Nats-Incr: +1\r\n".to_owned()
                }
                0 => "Nats-Rollup: all\r\n".to_owned(),
                1..4 => "Nats-Rollup: sub\r\n".to_owned(),
                4..8 => format!("Nats-Expected-Last-Subject-Sequence: {}\r\n", last.map_or(0, |last| last.seq)),
                8 => "Nats-Expected-Last-Subject-Sequence: 0\r\n".to_owned(),
                9 => format!("Nats-Expected-Last-Sequence: {}\r\n", last_seq + rng.below(2)),
                10..12 => format!("Nats-Msg-Id: {}\r\n", rng.below(4)),
                _ => String::new(),
            };
            if batch_len > 1 {
                let commit = if place == batch_len { "Nats-Batch-Commit: 1\r\n" } else { "" };
                fields = format!("{fields}Nats-Batch-Id: {first}\r\nNats-Batch-Sequence: {place}\r\n{commit}");
            }
            let headers = if fields.is_empty() { fields } else { format!("NATS/1.0\r\n{fields}\r\n") };
            Request::Publish { subject, headers, payload }
        };
        (1..=batch_len).zip(first..).map(publish).collect()
    }
}

fn compare_cuts() {
    for seed in test_size::seeds(200, 5000, 50_000) {
        let rng = &mut Rng::seeded(!seed);
        let mut one_by_one = Run::new(seed);
        let mut requests = Vec::new();
        while requests.len() < 60 {
            for request in one_by_one.choose(rng) {
                one_by_one.send(&request);
                one_by_one.settle();
                requests.push(request);
            }
        }
        let expected = one_by_one.finish();
        for round_len in [3, 8, u64::MAX] {
            let mut run = Run::new(seed);
            for request in &requests {
                run.send(request);
                match rng.below(round_len) {
                    0 => run.end_round(),
                    1 => run.commit(),
                    _ => {}
                }
            }
            let place = format!(
                "seed {seed}, rounds of {round_len}, {:?}",
                crate::stream::rules::limits_of(run.bench.stream.config())
            );
            let found = run.finish();
            for (number, response) in &expected.responses {
                assert_eq!(found.responses.get(number), Some(response), "{place}: {:#?}", &requests[..=*number]);
            }
            for (found, expected) in found.republished.iter().zip(&expected.republished) {
                assert_eq!(found, expected, "{place}");
            }
            assert_eq!(found, expected, "{place}");
        }
    }
}

#[test]
fn a_round_acts_like_one_message_after_another() {
    compare_cuts();
}

#[test]
fn a_round_of_a_leader_acts_like_one_message_after_another() {
    as_leader(compare_cuts);
}
