//! What clients send, and what they make of the responses.

use jetstream::{InputKind, OutputMessage};
use jetstream_meta::{Phase, StreamRecord};
use raft_group::StreamId;
use serde_json::Value;

use crate::api::Command;
use crate::consumers::BUSY;
use crate::history::Condition;
use crate::leader_changes::SILENT;
use crate::owner::OwnerId;
use crate::silence::REFUSED_GETS;
use crate::trials::Trial;
use crate::world::{MS, World};

const KEYS: u64 = 4;

/// How old the data of a replica may be that responds to direct gets in a healthy cluster.
const STALENESS_MAX: u64 = 1000 * MS;

/// What reaches the inbox of a stream.
#[derive(Clone, Debug)]
pub(crate) struct ClientMessage {
    pub(crate) kind: InputKind,
    pub(crate) subject: String,
    pub(crate) reply: String,
    pub(crate) headers: String,
    pub(crate) payload: String,
    /// The name and the number of the consumer that it is meant for.
    pub(crate) consumer: Option<(&'static str, usize)>,
}

pub(crate) fn message(kind: InputKind, subject: String, reply: String, payload: &str) -> ClientMessage {
    ClientMessage { kind, subject, reply, headers: String::new(), payload: payload.to_owned(), consumer: None }
}

impl World {
    /// Returns the servers that subscribe to a stream's subjects. Some may be replaced without knowing it.
    pub(crate) fn leaders_of(&self, stream: StreamId) -> Vec<usize> {
        self.slots()
            .filter(|slot| self.servers[*slot].owner(stream).is_some_and(|it| it.epoch.is_some() && it.has_interest()))
            .collect()
    }

    pub(crate) fn run_client(&mut self) {
        let Some(record) = self.pick(self.records()).filter(|record| record.phase != Phase::Restoring) else { return };
        let (stream, key) = (record.id, self.rng.below(KEYS));
        if self.profile.trial == Some(Trial::Deliveries) {
            self.get_directly(&record, key);
        } else if self.one_in(12) {
            return self.get_directly(&record, key);
        }
        let mut messages = Vec::new();
        for _ in 0..=self.below(3) {
            let consumer = self.history(stream).known_consumer(BUSY);
            match (self.below(20), consumer) {
                (0..=7, _) => messages.push(self.publish(&record)),
                (8 | 9, _) => messages.extend(self.repeat_publish(&record)),
                (10, _) => messages.extend(self.publish_batch(&record)),
                (11..=13, _) => {
                    let floor = self.history(stream).floor();
                    self.request(&record, Command::Read(key, floor));
                }
                (14, _) => self.remove(&record).into_iter().for_each(|command| self.request(&record, command)),
                (_, None) => self.request(&record, Command::AddConsumer(BUSY)),
                (15 | 16, Some(consumer)) => self.pull(&record, consumer, 6),
                (_, Some(consumer)) => messages.extend(self.acknowledge(stream, consumer, 4)),
            }
        }
        self.send_to_leaders(stream, messages);
    }

    /// Sends publishes and acknowledgements, which follow the interest in their subjects.
    pub(crate) fn send_to_leaders(&mut self, stream: StreamId, messages: Vec<ClientMessage>) {
        let (mut leaders, epoch) = (self.leaders_of(stream), |slot: &usize| self.servers[*slot].owner(stream)?.epoch);
        let newest = leaders.iter().filter_map(epoch).max();
        leaders.retain(|slot| self.profile.reaches_old_leaders || epoch(slot) == newest);
        self.send_copies(stream, (None, leaders), &messages);
    }

    /// Lets a stream take a message without the delay of the network.
    pub(crate) fn publish_now(&mut self, slot: usize, id: OwnerId, record: &StreamRecord) {
        let message = self.publish(record);
        self.history(record.id).publishes.last_mut().expect("it was just added").attempts += 1;
        self.enqueue(slot, id, vec![message]);
        self.command(slot, id, |_, _| ());
    }

    pub(crate) fn publish(&mut self, record: &StreamRecord) -> ClientMessage {
        let (key, kind) = (self.rng.below(KEYS), self.below(8));
        let history = self.history(record.id);
        let condition = match kind {
            0 => Condition::LastSeq(history.floor()),
            1 | 2 if !history.may_lose_last(key) => Condition::LastSeqOfKey(history.last_seq_of(key)),
            _ => Condition::None,
        };
        let number = history.add_publish(record.id, key, condition);
        self.encode_publish(record, number, "p", "")
    }

    /// Repeats one of the last messages, mostly one without a response.
    fn repeat_publish(&mut self, record: &StreamRecord) -> Option<ClientMessage> {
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

    fn publish_batch(&mut self, record: &StreamRecord) -> Vec<ClientMessage> {
        let len = if record.config.allow_atomic { 2 + self.below(3) } else { 0 };
        let id = self.history(record.id).publishes.len();
        let part = |place| {
            let (key, is_last) = (self.rng.below(KEYS), place == len);
            let condition = if place == 1 { Condition::None } else { Condition::FollowsInBatch };
            let number = self.history(record.id).add_publish(record.id, key, condition);
            let commit = if is_last { "Nats-Batch-Commit: 1\r\n" } else { "" };
            let headers = format!("Nats-Batch-Id: b{id}\r\nNats-Batch-Sequence: {place}\r\n{commit}");
            self.encode_publish(record, number, if is_last { "p" } else { "staged" }, &headers)
        };
        (1..=len).map(part).collect()
    }

    pub(crate) fn encode_publish(
        &mut self,
        record: &StreamRecord,
        number: usize,
        inbox: &str,
        more: &str,
    ) -> ClientMessage {
        let history = self.history(record.id);
        let publish = &history.publishes[number];
        let condition = match publish.condition {
            Condition::None | Condition::FollowsInBatch => String::new(),
            Condition::LastSeq(seq) => format!("Nats-Expected-Last-Sequence: {seq}\r\n"),
            Condition::LastSeqOfKey(seq) => format!("Nats-Expected-Last-Subject-Sequence: {seq}\r\n"),
        };
        ClientMessage {
            kind: InputKind::Publish,
            subject: format!("{}.{}", record.name(), publish.key),
            reply: format!("{inbox}.{number}.{}", history.floor()),
            headers: format!("NATS/1.0\r\nNats-Msg-Id: {number}\r\n{condition}{more}\r\n"),
            payload: history.payload(number),
            consumer: None,
        }
    }

    fn remove(&mut self, record: &StreamRecord) -> Option<Command> {
        let (back, kind) = (self.rng.below(12), self.below(6));
        let history = self.history(record.id);
        let seq = history.floor().checked_sub(back).filter(|seq| *seq > 0 && !record.config.deny_delete)?;
        if kind == 0 {
            history.doomed.extend(1..seq / 2);
            return (seq / 2 > 1).then_some(Command::PurgeBelow(seq / 2));
        }
        history.doomed.insert(seq);
        // The random bytes of an erasure would make the length of a compressed block differ between two runs.
        Some(Command::Delete { seq, erases: kind == 1 && record.config.compression == Default::default() })
    }

    pub(crate) fn pull(&mut self, record: &StreamRecord, number: usize, batch: usize) {
        let name = self.history(record.id).consumers[number].name;
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{}.{name}", record.name());
        let body = format!(r#"{{"batch":{batch},"expires":300000000}}"#);
        let request = message(InputKind::Pull, subject, format!("pulled.{number}"), &body);
        self.request(record, Command::Traffic(ClientMessage { consumer: Some((name, number)), ..request }));
    }

    /// Acknowledges some of the deliveries, also those of earlier leaders.
    pub(crate) fn acknowledge(&mut self, stream: StreamId, number: usize, count: usize) -> Vec<ClientMessage> {
        let mut messages = Vec::new();
        for _ in 0..count {
            let seqs: Vec<u64> = self.history(stream).consumers[number].delivered.keys().take(8).copied().collect();
            let Some(seq) = self.pick(seqs) else { break };
            let reply = if self.one_in(4) { String::new() } else { format!("confirmed.{number}.{seq}.{}", self.now) };
            let consumer = &mut self.history(stream).consumers[number];
            let body = if consumer.terminates(seq) { "+TERM" } else { "+ACK" };
            consumer.processed.extend(consumer.covered_by(seq).filter(|_| body == "+ACK"));
            let ack = consumer.delivered.remove(&seq).map(|subject| message(InputKind::Ack, subject, reply, body));
            messages.extend(ack.map(|ack| ClientMessage { consumer: Some((consumer.name, number)), ..ack }));
        }
        messages
    }

    pub(crate) fn get_directly(&mut self, record: &StreamRecord, key: u64) {
        let (name, now) = (record.name(), self.now);
        let is_healthy = self.oracle.healthy_since.is_some_and(|since| now >= since + STALENESS_MAX);
        let floor = if is_healthy { self.history(record.id).floor_at(now - STALENESS_MAX) } else { 0 };
        let (subject, body) = if key.is_multiple_of(2) {
            (format!("$JS.API.DIRECT.GET.{name}.{name}.{key}"), String::new())
        } else {
            (format!("$JS.API.DIRECT.GET.{name}"), format!(r#"{{"last_by_subj":"{name}.{key}"}}"#))
        };
        let request = message(InputKind::DirectGet, subject, format!("got.{key}.{floor}"), &body);
        self.request(record, Command::Traffic(request));
    }

    /// Takes a message that a stream has sent.
    pub(crate) fn take_message(&mut self, slot: usize, id: OwnerId, sent: &OutputMessage<'_>) {
        let owner = self.owner(slot, id);
        let (record, epoch, has_ended) = (owner.record.clone(), owner.last_epoch, owner.has_ended);
        let stream = record.id;
        let [to, reply, headers] = [sent.to, sent.reply, sent.headers()].map(String::from_utf8_lossy);
        let body = sent.payload();
        self.log_line(format_args!(
            "s{slot} {} to {to} {reply} {headers:?} {:.80}",
            self.oracle.name(stream),
            String::from_utf8_lossy(body)
        ));
        self.mix_bytes(sent.body);
        if to.starts_with("$DLQ.") || sent.is_request {
            return self.take_dead_letter((slot, id), sent);
        }
        let words: Vec<&str> = to.split('.').collect();
        if words.last() == Some(&SILENT) {
            *if reply.is_empty() { &mut self.worker.has_status } else { &mut self.worker.has_message } = true;
        }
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
                assert!(!has_ended, "a stream that has ended keeps running, and acknowledges messages");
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
                let read = Command::Read(history.publishes[publish].key, seq);
                for other in self.leaders_of(stream).into_iter().filter(|other| *other != slot) {
                    self.request_through(other, 100, &record, read.clone());
                }
                "acknowledged messages"
            }
            "pulled" if !reply.is_empty() => {
                let field = |place| reply.split('.').nth(place).and_then(|word| word.parse().ok()).expect("a number");
                let (count, seq, consumer_seq) = (field(4), field(5), field(6));
                history.record_stored(seq, history.number_of(body));
                history.check_turn(number(1) as usize, (seq, history.publishes[history.number_of(body)].key), epoch);
                let consumer = &mut history.consumers[number(1) as usize];
                consumer.record_delivery((seq, count), reply.into_owned(), epoch, now);
                let is_last = consumer.deliver_max == Some(count);
                if consumer.order_by.is_some() {
                    self.count("deliveries in the order of keys");
                    self.check_redelivery((slot, id), number(1) as usize, count, consumer_seq);
                }
                self.check_delivering(slot, stream);
                if is_last { "last deliveries" } else { "deliveries" }
            }
            "confirmed" if headers.is_empty() => {
                let consumer = &mut history.consumers[number(1) as usize];
                if consumer.terminates(number(2)) && !consumer.terminated.contains(&(number(2), epoch)) {
                    return self.count("ignored terminations");
                }
                consumer.record_confirmed(number(2), number(3), epoch, now);
                if consumer.acks_all {
                    "acknowledgements of all earlier messages"
                } else {
                    "confirmed acknowledgements"
                }
            }
            "$JS" if words.contains(&"MSG_TERMINATED") => return history.record_termination(body, epoch),
            "done" => {
                self.check_promise(slot, id, number(1) as usize);
                return self.confirm(number(1) as usize);
            }
            "got" => {
                let seq = headers.lines().find_map(|line| line.strip_prefix("Nats-Sequence: ")?.parse().ok());
                match seq {
                    Some(seq) => history.record_stored(seq, history.number_of(body)),
                    None if headers.starts_with("NATS/1.0 404") => {}
                    None => return self.count(REFUSED_GETS),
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
