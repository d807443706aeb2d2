//! What clients send, and what they make of the responses.

use jetstream::{InputKind, OutputMessage};
use jetstream_api::RetentionPolicy;
use jetstream_meta::StreamRecord;
use raft_group::StreamId;
use serde_json::Value;

use crate::history::{Condition, Epoch};
use crate::server::Input;
use crate::trials::Trial;
use crate::world::{MS, World};

/// The name of each stream's consumer.
pub(crate) const CONSUMER: &str = "c";

const KEYS: u64 = 4;

/// How old the data of a replica may be that responds to direct gets in a healthy cluster.
const STALENESS_MAX: u64 = 1000 * MS;

/// What reaches the owner of a stream.
#[derive(Clone, Debug)]
pub(crate) enum ClientRequest {
    Message {
        kind: InputKind,
        subject: String,
        reply: String,
        headers: String,
        payload: String,
    },
    /// `STREAM.MSG.GET` for the last message of a key, with the floor at its invocation.
    Read(u64, u64),
    Delete {
        seq: u64,
        erases: bool,
    },
    PurgeBelow(u64),
    /// With its configuration.
    AddConsumer(String),
    StepDown,
}

fn message(kind: InputKind, subject: String, reply: String, payload: &str) -> ClientRequest {
    ClientRequest::Message { kind, subject, reply, headers: String::new(), payload: payload.to_owned() }
}

/// Returns the number of the publish that a payload belongs to, after checking all its bytes.
pub(crate) fn number_of(bytes: &[u8]) -> usize {
    let text = String::from_utf8_lossy(bytes);
    let number = text.split(' ').next().and_then(|word| word.parse().ok());
    number.filter(|number| payload(*number) == text).unwrap_or_else(|| panic!("a damaged message is served: {text}"))
}

fn payload(number: usize) -> String {
    format!("{number} {}", "x".repeat(number * 37 % 150))
}

impl World {
    /// Returns the servers that subscribe to a stream's subjects. Some may be replaced without knowing it.
    pub(crate) fn leaders_of(&self, stream: StreamId) -> Vec<usize> {
        self.slots().filter(|slot| self.servers[*slot].owner(stream).is_some_and(|it| it.epoch.is_some())).collect()
    }

    pub(crate) fn run_client(&mut self) {
        let Some(record) = self.pick(self.records()) else { return };
        let (stream, key) = (record.id, self.rng.below(KEYS));
        if self.profile.trial == Some(Trial::Deliveries) {
            self.get_directly(&record, key);
        } else if self.one_in(12) {
            return self.get_directly(&record, key);
        }
        let mut requests = Vec::new();
        for _ in 0..=self.below(3) {
            match self.below(20) {
                0..=7 => requests.push(self.publish(&record)),
                8 | 9 => requests.extend(self.repeat_publish(&record)),
                10 => requests.extend(self.publish_batch(&record)),
                11..=13 => requests.push(ClientRequest::Read(key, self.history(stream).floor())),
                14 => requests.extend(self.remove(&record)),
                15 | 16 => requests.push(self.pull(&record, 6)),
                _ => requests.extend(self.acknowledge(stream, 4)),
            }
        }
        self.send_to_leaders(stream, requests);
    }

    pub(crate) fn send_to_leaders(&mut self, stream: StreamId, requests: Vec<ClientRequest>) {
        for slot in self.leaders_of(stream) {
            for request in &requests {
                if let ClientRequest::Message { kind: InputKind::Publish, payload, .. } = request {
                    self.history(stream).publishes[number_of(payload.as_bytes())].attempts += 1;
                }
            }
            let delay = self.between(100, 2 * MS);
            self.schedule_input(slot, delay, Input::Client(stream, requests.clone()));
        }
    }

    pub(crate) fn publish(&mut self, record: &StreamRecord) -> ClientRequest {
        let (key, kind) = (self.rng.below(KEYS), self.below(8));
        let history = self.history(record.id);
        let condition = match kind {
            0 => Condition::LastSeq(history.floor()),
            1 | 2 if !history.may_lose_last(key) => Condition::LastSeqOfKey(history.last_seq_of(key)),
            _ => Condition::None,
        };
        let number = history.add_publish(key, condition);
        self.encode_publish(record, number, "p", "")
    }

    /// Repeats one of the last messages, mostly one without a response.
    fn repeat_publish(&mut self, record: &StreamRecord) -> Option<ClientRequest> {
        let is_any = self.one_in(3);
        let history = self.history(record.id);
        let is_batched =
            |number: usize| history.publishes.get(number).is_some_and(|it| it.condition == Condition::FollowsInBatch);
        let numbers = (history.first_repeatable..history.publishes.len()).rev().take(40).filter(|number| {
            (is_any || !history.is_acknowledged(*number)) && !is_batched(*number) && !is_batched(number + 1)
        });
        let numbers: Vec<_> = numbers.collect();
        let number = self.pick(numbers).filter(|_| record.config.max_age.to_duration().is_zero())?;
        Some(self.encode_publish(record, number, "p", ""))
    }

    fn publish_batch(&mut self, record: &StreamRecord) -> Vec<ClientRequest> {
        let len = if record.config.allow_atomic { 2 + self.below(3) } else { 0 };
        let id = self.history(record.id).publishes.len();
        let part = |place| {
            let (key, is_last) = (self.rng.below(KEYS), place == len);
            let condition = if place == 1 { Condition::None } else { Condition::FollowsInBatch };
            let number = self.history(record.id).add_publish(key, condition);
            let commit = if is_last { "Nats-Batch-Commit: 1\r\n" } else { "" };
            let headers = format!("Nats-Batch-Id: b{id}\r\nNats-Batch-Sequence: {place}\r\n{commit}");
            self.encode_publish(record, number, if is_last { "p" } else { "staged" }, &headers)
        };
        (1..=len).map(part).collect()
    }

    fn encode_publish(&mut self, record: &StreamRecord, number: usize, inbox: &str, more: &str) -> ClientRequest {
        let history = self.history(record.id);
        let publish = &history.publishes[number];
        let condition = match publish.condition {
            Condition::None | Condition::FollowsInBatch => String::new(),
            Condition::LastSeq(seq) => format!("Nats-Expected-Last-Sequence: {seq}\r\n"),
            Condition::LastSeqOfKey(seq) => format!("Nats-Expected-Last-Subject-Sequence: {seq}\r\n"),
        };
        ClientRequest::Message {
            kind: InputKind::Publish,
            subject: format!("{}.{}", record.name(), publish.key),
            reply: format!("{inbox}.{number}.{}", history.floor()),
            headers: format!("NATS/1.0\r\nNats-Msg-Id: {number}\r\n{condition}{more}\r\n"),
            payload: payload(number),
        }
    }

    fn remove(&mut self, record: &StreamRecord) -> Option<ClientRequest> {
        let (back, kind) = (self.rng.below(12), self.below(6));
        let history = self.history(record.id);
        let seq = history.floor().checked_sub(back).filter(|seq| *seq > 0 && !record.config.deny_delete)?;
        if kind == 0 {
            history.doomed.extend(1..seq / 2);
            return Some(ClientRequest::PurgeBelow(seq / 2)).filter(|_| seq / 2 > 1);
        }
        history.doomed.insert(seq);
        // The random bytes of an erasure would make the length of a compressed block differ between two runs.
        Some(ClientRequest::Delete { seq, erases: kind == 1 && record.name() != "RING" })
    }

    /// Pulls messages, once the consumer exists.
    pub(crate) fn pull(&mut self, record: &StreamRecord, batch: usize) -> ClientRequest {
        if self.history(record.id).consumer.is_none() {
            let acks_all = self.profile.acks_all && record.config.retention != RetentionPolicy::WorkQueue;
            let (deliver_max, history) = (self.profile.deliver_max, self.history(record.id));
            (history.acks_all, history.deliver_max) = (acks_all, deliver_max);
            let (policy, max) = (if acks_all { "all" } else { "explicit" }, deliver_max.map_or(-1, |max| max as i64));
            return ClientRequest::AddConsumer(format!(
                r#"{{"ack_policy":"{policy}","ack_wait":700000000,"max_waiting":99,"max_deliver":{max},"max_ack_pending":60}}"#
            ));
        }
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{}.{CONSUMER}", record.name());
        message(InputKind::Pull, subject, "pulled".to_owned(), &format!(r#"{{"batch":{batch},"expires":300000000}}"#))
    }

    /// Acknowledges some of the deliveries, also those of earlier leaders.
    pub(crate) fn acknowledge(&mut self, stream: StreamId, count: usize) -> Vec<ClientRequest> {
        let mut requests = Vec::new();
        for _ in 0..count {
            let seqs: Vec<u64> = self.history(stream).delivered.keys().take(8).copied().collect();
            let Some(seq) = self.pick(seqs) else { break };
            let reply = if self.one_in(4) { String::new() } else { format!("confirmed.{seq}.{}", self.now) };
            let history = self.history(stream);
            history.processed.extend(history.covered_by(seq));
            requests
                .extend(history.delivered.remove(&seq).map(|subject| message(InputKind::Ack, subject, reply, "+ACK")));
        }
        requests
    }

    fn get_directly(&mut self, record: &StreamRecord, key: u64) {
        let (slot, name, now) = (self.any_server(), record.name(), self.now);
        let is_healthy = self.oracle.healthy_since.is_some_and(|since| now >= since + STALENESS_MAX);
        let floor = if is_healthy { self.history(record.id).floor_at(now - STALENESS_MAX) } else { 0 };
        let (subject, body) = (format!("$JS.API.DIRECT.GET.{name}"), format!(r#"{{"last_by_subj":"{name}.{key}"}}"#));
        let request = message(InputKind::DirectGet, subject, format!("got.{key}.{floor}"), &body);
        self.schedule_input(slot, MS, Input::Client(record.id, vec![request]));
    }

    /// Takes a message that a replica has sent. `epoch` is its present or last leadership.
    pub(crate) fn take_message(&mut self, slot: usize, stream: StreamId, epoch: Epoch, sent: &OutputMessage<'_>) {
        let [to, reply, headers] = [sent.to, sent.reply, sent.headers()].map(String::from_utf8_lossy);
        let body = sent.payload();
        self.log_line(format_args!(
            "s{slot} {} to {to} {reply} {headers:?} {:.80}",
            self.oracle.name(stream),
            String::from_utf8_lossy(body)
        ));
        self.mix_bytes(sent.body);
        let words: Vec<&str> = to.split('.').collect();
        let number = |place: usize| words[place].parse::<u64>().expect("our own inbox");
        let (now, history) = (self.now, self.histories.entry(stream).or_default());
        let name = match words[0] {
            "p" => {
                let (publish, response) =
                    (number(1) as usize, serde_json::from_slice::<Value>(body).unwrap_or_default());
                let Some(seq) = response["seq"].as_u64().filter(|_| response["error"].is_null()) else {
                    // A store that fails cannot tell whether it has the message.
                    history.publishes[publish].attempts -= u64::from(response["error"]["err_code"] != 10077);
                    return self.count("rejected publishes");
                };
                history.acknowledge(seq, publish, epoch, now);
                if response["duplicate"] == true {
                    return self.count("duplicates");
                }
                assert!(seq > number(2), "not linearizable: {seq} is assigned after {} was acknowledged", number(2));
                for back in 1..response["count"].as_u64().unwrap_or(0) {
                    history.acknowledge(seq - back, publish - back as usize, epoch, now);
                }
                history.last_write = now;
                // A leader that was replaced must not miss this message.
                let read = ClientRequest::Read(history.publishes[publish].key, seq);
                for other in self.leaders_of(stream).into_iter().filter(|other| *other != slot) {
                    self.schedule_input(other, 100, Input::Client(stream, vec![read.clone()]));
                }
                "acknowledged messages"
            }
            "pulled" if !reply.is_empty() => {
                let field = |place| reply.split('.').nth(place).and_then(|word| word.parse().ok()).expect("a number");
                let (count, seq) = (field(4), field(5));
                history.record_delivery((seq, number_of(body)), reply.into_owned(), epoch, now);
                history.record_delivery_count(seq, count, epoch, now);
                let is_last = history.deliver_max == Some(count);
                self.check_delivering(slot, stream);
                if is_last { "last deliveries" } else { "deliveries" }
            }
            "confirmed" if headers.is_empty() => {
                history.record_confirmed(number(1), number(2), epoch, now);
                if history.acks_all { "acknowledgements of all earlier messages" } else { "confirmed acknowledgements" }
            }
            "got" => {
                let seq = headers.lines().find_map(|line| line.strip_prefix("Nats-Sequence: ")?.parse().ok());
                match seq {
                    Some(seq) => history.record_stored(seq, number_of(body)),
                    None if headers.starts_with("NATS/1.0 404") => {}
                    None => return,
                }
                let process = self.servers[slot].process.as_mut().expect("the server runs");
                let (served, found) = (process.served.entry(stream).or_default(), seq.unwrap_or(0));
                let missed = history.missed_by(number(1), *served, found);
                assert!(missed.is_none(), "the reads of s{slot} go back: {found} after {served}, without {missed:?}");
                history.record_read(number(1), number(2), found);
                if std::mem::replace(served, found.max(*served)) > 0 {
                    "direct gets after an earlier one"
                } else {
                    "direct gets"
                }
            }
            _ => return,
        };
        self.count(name);
    }
}
