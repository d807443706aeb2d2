//! What clients do in a round, and which responses the model expects.
//!
//! Without a fault, each response must be that of the model. While reads fail, a request may fail too, and its client repeats it.
//! A message that a stream with one replica has refused must not be stored.

use std::collections::BTreeMap;

use jetstream::{Input, InputKind, Stream, StreamContext};
use jetstream_api::request::{MsgDeleteRequest, PurgeRequest};
use jetstream_api::{ConsumerConfig, DeliverPolicy};
use jetstream_node::Receipt;
use serde_json::{Value, json};
use stream_model::{Consumer, Message, Outcome, Purge, Retention};

use crate::comparison::last_seq;
use crate::profile::{one_in, pick};
use crate::run::{CATCH_UP, Run};
use crate::servers::{STREAM, Sent, TICK};

const NOT_ERASED: &str = "the message is deleted, but its bytes are not erased: block";

/// Publishers.
impl Run {
    pub(crate) fn publish(&mut self) {
        let burst_max = pick(&mut self.rng, &[3, self.profile.burst_max, self.profile.burst_max]);
        let count = 1 + self.rng.below(burst_max);
        self.publish_burst(count);
    }

    /// The stream gets the messages in parts, while the syncs and entries of earlier parts are under way.
    pub(crate) fn publish_burst(&mut self, count: u64) {
        let with_id = pick(&mut self.rng, &[0, 1, 1, 2]);
        let messages = Vec::from_iter((0..count).map(|_| self.message(with_id)));
        let part_max = 1 + self.rng.below(count);
        let leader = self.servers.leader().expect("the stream has recovered");
        let mut at_once = BTreeMap::new();
        let mut later = BTreeMap::new();
        let mut sent = 0;
        while sent < messages.len() && self.servers.leader() == Some(leader) {
            let end = messages.len().min(sent + 1 + self.rng.below(part_max) as usize);
            for (place, message) in messages.iter().enumerate().take(end).skip(sent) {
                let reply = format!("published.{place}");
                self.send(InputKind::Publish, [&message.subject, &reply, &message.headers], &message.payload);
            }
            at_once.extend(self.take_acknowledgements());
            self.log(format_args!("a part ends at {end}"));
            sent = end;
            self.servers.advance(leader);
            (0..pick(&mut self.rng, &[0, 0, 1, 3, 20])).for_each(|_| _ = self.servers.run_job());
            later.extend(self.take_acknowledgements());
        }
        self.servers.settle();
        let has_failed = self.is_failing;
        later.extend(self.take_acknowledgements());
        // A rollup is acknowledged only when it has removed what it replaces.
        if has_failed && (self.servers.leader() != Some(leader) || at_once.len() + later.len() < sent) {
            self.servers.recover();
            self.servers.pass(CATCH_UP);
        } else if has_failed && one_in(&mut self.rng, 2) {
            self.servers.recover();
        }
        later.extend(self.take_acknowledgements());
        if at_once.len() + later.len() < sent && self.servers.all[leader].capacity.take().is_some() {
            // A message that has just fitted on the disk is synced only with the tombstones that have not.
            self.servers.recover();
            self.servers.pass(CATCH_UP);
            later.extend(self.take_acknowledgements());
        }
        // A leader that ends leaves open how many of its last messages are committed.
        let is_open = has_failed && !self.servers.spec.is_standalone;
        let end = last_seq(&mut self.servers);
        for (place, message) in messages.into_iter().enumerate().take(sent) {
            let response = at_once.get(&place).or(later.get(&place));
            self.log(format_args!("{place} {} {:?}: {response:?}", message.subject, message.headers));
            match response {
                Some(Ok(outcome @ Outcome::Stored(_))) => self.expect(message, Some(*outcome)),
                Some(Ok(outcome @ Outcome::Duplicate(seq))) if *seq <= end => self.expect(message, Some(*outcome)),
                Some(Ok(outcome)) if !has_failed => self.expect(message, Some(*outcome)),
                Some(_) if has_failed && (at_once.contains_key(&place) || !is_open) => self.count("failed publishes"),
                _ if is_open && self.model.last_seq() < end => self.expect(message, None),
                _ => assert!(is_open, "a publisher gets {response:?}"),
            }
        }
    }

    /// `with_id` of two messages have an ID, and some of those repeat an earlier one.
    fn message(&mut self, with_id: u64) -> Message {
        self.last_number += 1;
        let id = match self.rng.below(6) {
            0 if !self.ids.is_empty() => pick(&mut self.rng, &self.ids).0,
            1 if !self.ids.is_empty() => pick(&mut self.rng, &self.ids[self.ids.len().saturating_sub(10)..]).0,
            _ => self.last_number,
        };
        let id = (self.rng.below(2) < with_id).then_some(id);
        Message {
            subject: self.profile.subject(&mut self.rng),
            headers: self.profile.headers(id, &mut self.rng),
            payload: format!("{}{}", self.last_number, "x".repeat(self.rng.below(40) as usize)).into_bytes(),
            time: self.servers.now().wall.nanos(),
        }
    }

    fn expect(&mut self, message: Message, response: Option<Outcome>) {
        let id = message.header("Nats-Msg-Id").map(|id| id.parse().expect("a number"));
        let outcome = self.model.publish(message);
        assert_eq!(response.unwrap_or(outcome), outcome, "the response to a publisher differs, for the ID {id:?}");
        match outcome {
            Outcome::Stored(seq) => {
                self.ids.extend(id.map(|id| (id, seq)));
                if self.model.config().retention == Retention::Interest && !self.model.messages().contains_key(&seq) {
                    self.skipped.insert(seq);
                }
                self.count("stored messages");
            }
            Outcome::Duplicate(seq) if self.model.messages().contains_key(&seq) => self.count("duplicates"),
            Outcome::Duplicate(_) => self.count("duplicates of removed messages"),
            Outcome::MaxMsgs | Outcome::MaxBytes | Outcome::MaxMsgsPerSubject => self.count("refusals by limits"),
        }
    }

    fn take_acknowledgements(&mut self) -> Vec<(usize, Result<Outcome, String>)> {
        let responses = self.take("published.").into_iter();
        responses.map(|(place, sent)| (place.parse().expect("a number"), read_outcome(&sent.payload))).collect()
    }

    /// Passes the leader a message with a subject, a reply subject and headers.
    pub(crate) fn send(&mut self, kind: InputKind, texts: [&str; 3], payload: &[u8]) {
        let [subject, reply, headers] = texts.map(str::as_bytes);
        let Some(leader) = self.servers.leader() else { return };
        while !self.servers.call(leader, |runner, shell| runner.is_accepting(shell)) {
            self.servers.advance(leader);
            assert!(self.servers.run_job(), "the leader accepts no messages");
        }
        let input = Input { kind, subject, reply, headers, payload };
        self.servers.call(leader, |runner, shell| runner.handle_message(&input, shell));
    }

    /// Returns the messages to the inboxes with a prefix, each with the rest of its inbox.
    pub(crate) fn take(&mut self, prefix: &str) -> Vec<(String, Sent)> {
        self.servers.sent.retain(|sent| !sent.to.starts_with('$'));
        let taken = self.servers.sent.extract_if(.., |sent| sent.to.starts_with(prefix));
        taken.map(|sent| (sent.to[prefix.len()..].to_owned(), sent)).collect()
    }

    /// Ends a round of requests. In some, messages follow before the requests are durable.
    fn finish(&mut self, may_publish: bool) {
        if may_publish && !self.is_failing && one_in(&mut self.rng, 2) {
            self.count("messages behind requests");
            return self.publish();
        }
        self.servers.leader().into_iter().for_each(|leader| self.servers.advance(leader));
        self.servers.settle();
    }
}

/// Workers.
impl Run {
    /// Pulls from a consumer, and acknowledges some of what is pending.
    pub(crate) fn work(&mut self) {
        let Some(name) = self.any_consumer() else { return self.add_consumer() };
        self.pull(&name);
        let share = pick(&mut self.rng, &[1, 3, 4]);
        let mut seqs = Vec::from_iter(self.model.consumers()[&name].pending.iter().copied());
        seqs.retain(|_| self.rng.below(4) < share);
        if one_in(&mut self.rng, 3) {
            seqs.reverse();
        }
        self.log(format_args!("{name} acknowledges {seqs:?}"));
        if !seqs.is_empty() {
            self.synced.insert(name.clone(), self.model.consumers()[&name].position);
        }
        seqs.iter().for_each(|seq| self.model.acknowledge(&name, *seq));
        while !seqs.is_empty() {
            for seq in &seqs {
                let subject = self.deliveries[&(name.clone(), *seq)].clone();
                self.send(InputKind::Ack, [&subject, &format!("confirmed.{seq}"), ""], b"+ACK");
                self.count("acknowledgements");
            }
            self.finish(true);
            let confirmed = BTreeMap::from_iter(self.take("confirmed."));
            seqs.retain(|seq| !confirmed.contains_key(&seq.to_string()));
            if !seqs.is_empty() {
                assert!(self.is_failing, "acknowledgements are not confirmed: {seqs:?}");
                self.recover();
            }
        }
    }

    pub(crate) fn pull(&mut self, name: &str) {
        let batch = 1 + self.rng.below(2 * self.profile.burst_max);
        let expected = self.model.undelivered(name).take(batch as usize).count();
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{STREAM}.{name}");
        let request = json!({ "batch": batch, "no_wait": true }).to_string();
        self.send(InputKind::Pull, [&subject, "pulled.", ""], request.as_bytes());
        self.finish(false);
        let delivered = self.take_deliveries(name);
        self.log(format_args!("{name} delivers {delivered} of {batch}"));
        assert!(self.is_failing || delivered == expected, "{delivered} are delivered, not {expected}");
        if self.servers.leader().is_none() {
            self.recover();
            self.forget_deliveries();
        } else if delivered < expected {
            // The request waits until the consumer can read again.
            self.recover();
            for _ in 0..CATCH_UP.div_duration_f64(TICK) as u64 {
                self.servers.pass(TICK);
                self.take_deliveries(name);
                self.recover();
            }
        }
    }

    /// Returns how many there were.
    fn take_deliveries(&mut self, name: &str) -> usize {
        let mut delivered = self.take("pulled.");
        delivered.retain(|(_, sent)| !sent.reply.is_empty());
        for (_, sent) in &delivered {
            let seq = sent.reply.split('.').nth(5).and_then(|word| word.parse().ok()).expect("a sequence");
            // In the tick in which a message expires, it may still be delivered.
            if self.model.undelivered(name).next() != Some(seq) {
                self.model.expire(self.servers.now().wall.nanos());
            }
            assert_eq!(Some(seq), self.model.deliver(name), "{name} delivers another message");
            assert_eq!(sent.payload, self.model.messages()[&seq].payload);
            self.deliveries.insert((name.to_owned(), seq), sent.reply.clone());
        }
        delivered.len()
    }

    pub(crate) fn any_consumer(&mut self) -> Option<String> {
        let consumers = self.model.consumers();
        consumers.keys().nth(self.rng.below(consumers.len().max(1) as u64) as usize).cloned()
    }
}

/// Requests of the API.
impl Run {
    /// Returns another consumer and its model, unless it overlaps with one that exists.
    pub(crate) fn choose_consumer(&mut self) -> Option<(ConsumerConfig, Consumer)> {
        // The consumers of a work queue do not overlap, start with the first message, and acknowledge each.
        let is_queue = self.model.config().retention == Retention::WorkQueue;
        let (name, filter) = pick(&mut self.rng, &[("a", "s.a.*"), ("b", "s.b.>"), ("all", ">"), ("zero", "s.*.0")]);
        let overlaps = |other: &String| other == name || (is_queue && (other.len() > 1 || name.len() > 1));
        if self.model.consumers().keys().any(overlaps) {
            return None;
        }
        let [is_new, acks_all] = [(); 2].map(|()| !is_queue && one_in(&mut self.rng, 3));
        let config = json!({
            "name": name,
            "durable_name": name,
            "filter_subject": if filter == ">" { "" } else { filter },
            "deliver_policy": if is_new { "new" } else { "all" },
            "ack_policy": if acks_all { "all" } else { "explicit" },
            "ack_wait": 3600 * stream_model::SECOND,
            "max_waiting": 9,
            "max_deliver": -1,
            "max_ack_pending": -1,
        });
        self.log(format_args!("creates {config}"));
        let config = serde_json::from_str(&config.to_string()).expect("a configuration");
        Some((config, Consumer { filter: filter.to_owned(), acks_all, ..Consumer::default() }))
    }

    pub(crate) fn record_consumer(&mut self, config: &ConsumerConfig, consumer: Consumer) {
        let position = if config.deliver_policy == DeliverPolicy::New { self.model.last_seq() } else { 0 };
        self.model.put_consumer(&config.name, Consumer { position, ..consumer });
        self.synced.insert(config.name.clone(), position);
    }

    pub(crate) fn add_consumer(&mut self) {
        let Some((config, consumer)) = self.choose_consumer() else { return };
        let name = config.name.as_str();
        self.repeat(|run, leader| {
            let new = (config.clone(), run.servers.all[leader].generation);
            run.servers.call(leader, |runner, shell| match runner.read(shell, |it| it.consumer(name).is_some())? {
                true => runner.declare_consumer(name, shell, |_, _| ()),
                false => runner.add_consumer(new, shell, |_, _| ()).ok(),
            })
        });
        self.record_consumer(&config, consumer);
    }

    pub(crate) fn delete_consumer(&mut self) {
        let Some(name) = self.any_consumer() else { return };
        self.log(format_args!("deletes {name}"));
        self.change(|stream, context| stream.delete_consumer(&name, context).ok());
        self.model.delete_consumer(&name);
        self.count("deleted consumers");
    }

    /// Deletes a message, or purges some.
    pub(crate) fn remove(&mut self) {
        let first = self.model.messages().keys().next().map_or(1, |seq| *seq);
        let seq = first + self.rng.below((self.model.last_seq() + 1).saturating_sub(first).max(1));
        let was_failing = self.is_failing;
        if one_in(&mut self.rng, 2) {
            let request = MsgDeleteRequest { seq, no_erase: one_in(&mut self.rng, 2) };
            self.log(format_args!("{request:?}"));
            let existed = self.model.delete(seq);
            let has_torn_records = self.has_torn_records;
            let is_deleted = self.change(|stream, context| match stream.delete_message(request, context) {
                Ok(_) => Some(true),
                // A block that ends in a torn record is not rewritten. The response says that only the erasure has failed.
                Err(error) if has_torn_records && error.description.contains(NOT_ERASED) => Some(true),
                Err(error) => (!error.description.contains("open files")).then_some(false),
            });
            assert!(was_failing || is_deleted == existed, "the deletion of {seq} succeeds: {is_deleted}");
            return self.count("deletions");
        }
        let subject = self.profile.subject(&mut self.rng);
        let mut purge = Purge::of(pick(&mut self.rng, &[">", "s.a.*", "s.*.0", &subject]));
        match self.rng.below(4) {
            0 => {}
            // Which messages are the newest can change before a failed request is repeated.
            1 if !was_failing => purge.keep = 1 + self.rng.below(self.profile.burst_max),
            _ => purge.below = Some(seq),
        }
        self.log(format_args!("{purge:?}"));
        let filter = if purge.filter == ">" { String::new() } else { purge.filter.clone() };
        let request = PurgeRequest { filter, seq: purge.below.unwrap_or(0), keep: purge.keep };
        self.model.purge(&purge);
        self.change(|stream, context| stream.purge(&request, context).ok());
        self.count("purges");
    }

    /// Changes the stream. `act` returns `None` if it fails.
    fn change<T>(&mut self, act: impl Fn(&mut Stream, &mut StreamContext<'_>) -> Option<T>) -> T {
        self.repeat(|run, leader| {
            let (result, receipt) = run.servers.call(leader, |runner, shell| runner.change(shell, &act))?;
            Some((result?, receipt))
        })
    }

    /// Sends a request until it is confirmed. Only a read error may prevent that.
    fn repeat<T>(&mut self, request: impl Fn(&mut Self, usize) -> Option<(T, Receipt)>) -> T {
        loop {
            let leader = self.servers.leader().expect("the stream has recovered");
            let result = request(self, leader).map(|(result, receipt)| {
                let answer = Box::new(|result: Result<(), _>, outputs: &mut jetstream::Outputs| {
                    if result.is_ok() {
                        outputs.send(b"done.", b"", b"", b"");
                    }
                });
                self.servers.call(leader, |runner, shell| runner.when_durable(receipt, answer, shell));
                result
            });
            self.finish(false);
            if let Some(result) = result.filter(|_| !self.take("done.").is_empty()) {
                return result;
            }
            assert!(self.is_failing, "a request fails");
            self.count("repeated requests");
            self.recover();
        }
    }
}

fn read_outcome(response: &[u8]) -> Result<Outcome, String> {
    let response: Value = serde_json::from_slice(response).expect("JSON");
    let seq = response["seq"].as_u64().unwrap_or(0);
    match response["error"]["description"].as_str() {
        None if response["duplicate"] == true => Ok(Outcome::Duplicate(seq)),
        None => Ok(Outcome::Stored(seq)),
        Some("maximum messages exceeded") => Ok(Outcome::MaxMsgs),
        Some("maximum bytes exceeded") => Ok(Outcome::MaxBytes),
        Some("maximum messages per subject exceeded") => Ok(Outcome::MaxMsgsPerSubject),
        Some(other) => Err(other.to_owned()),
    }
}
