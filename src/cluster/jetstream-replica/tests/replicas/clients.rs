//! [`Clients`]: what publishers and consumers do and know, and what must hold for them.

use std::collections::{BTreeMap, BTreeSet};

use jetstream::InputKind;
use jetstream_api::AckPolicy;
use serde_json::Value;

use crate::cluster::{Cluster, Sent, text};

/// One publish, which is repeated until it has a response.
#[derive(Clone, Debug)]
struct Publish {
    /// Subject, headers and payload of each message; several are an atomic batch.
    messages: Vec<(String, String, String)>,
    response: Option<Value>,
}

/// What the client of one consumer knows.
#[derive(Debug, Default)]
pub(crate) struct Reader {
    pub(crate) is_cumulative: bool,
    /// The subject for the acknowledgement of each message's latest delivery.
    pub(crate) delivered: BTreeMap<u64, String>,
    /// The acknowledgement was sent.
    pub(crate) acked: BTreeSet<u64>,
    /// The acknowledgement was confirmed.
    pub(crate) confirmed: BTreeSet<u64>,
}

#[derive(Debug, Default)]
pub(crate) struct Clients {
    publishes: Vec<Publish>,
    attempts: u64,
    pub(crate) readers: BTreeMap<String, Reader>,
    /// The sequence that was acknowledged for each message ID.
    pub(crate) acknowledged: BTreeMap<String, u64>,
    pub(crate) duplicates: u64,
    pub(crate) leadership_changes: u64,
}

impl Clients {
    /// Publishes messages, given as subject, headers and the length of the payload. Each gets an ID.
    pub(crate) fn publish(&mut self, cluster: &mut Cluster, messages: &[(&str, &str, usize)]) {
        let number = self.publishes.len();
        let message = |(place, (subject, headers, len)): (usize, &(&str, &str, usize))| {
            let headers =
                format!("Nats-Msg-Id: {number}.{place}{}{headers}", if headers.is_empty() { "" } else { "\r\n" });
            ((*subject).to_owned(), headers, "x".repeat(*len))
        };
        self.publishes.push(Publish { messages: messages.iter().enumerate().map(message).collect(), response: None });
        self.send(cluster, number);
    }

    /// Publishes again what has no response; sometimes also what has one, as if that had been lost.
    pub(crate) fn retry(&mut self, cluster: &mut Cluster) {
        let number = self.publishes.iter().rposition(|publish| publish.response.is_none());
        let number =
            number.filter(|_| cluster.below(4) > 0).unwrap_or_else(|| cluster.below(self.publishes.len().max(1)));
        if number < self.publishes.len() {
            self.send(cluster, number);
        }
    }

    /// Publishes until everything has a response.
    pub(crate) fn finish_publishing(&mut self, cluster: &mut Cluster) {
        for number in 0..self.publishes.len() {
            if self.publishes[number].response.is_none() {
                self.send(cluster, number);
                cluster.settle();
                self.receive(cluster);
                assert!(self.publishes[number].response.is_some(), "{number} gets no response");
            }
        }
    }

    fn send(&mut self, cluster: &mut Cluster, number: usize) {
        self.attempts += 1;
        let messages = &self.publishes[number].messages;
        for (place, (subject, headers, payload)) in (1..).zip(messages) {
            let mut headers = headers.clone();
            let is_last = place == messages.len();
            if messages.len() > 1 {
                headers += &format!("\r\nNats-Batch-Id: b{}\r\nNats-Batch-Sequence: {place}", self.attempts);
                headers += if is_last { "\r\nNats-Batch-Commit: 1" } else { "" };
            }
            let reply = format!("{}.{number}", if is_last { "published" } else { "staged" });
            cluster.handle(InputKind::Publish, (subject, &reply), &headers, payload);
        }
    }

    pub(crate) fn add_reader(&mut self, cluster: &mut Cluster, name: &str, fields: &str) {
        let (config, now) = (crate::cluster::consumer(name, fields), cluster.now().wall);
        let is_cumulative = config.ack_policy == AckPolicy::All;
        cluster.lead(|leader, context| leader.add_consumer(config, now, context).expect("the disk works"));
        self.readers.insert(name.to_owned(), Reader { is_cumulative, ..Reader::default() });
    }

    pub(crate) fn pull(cluster: &mut Cluster, name: &str, batch: usize) {
        let (subject, request) =
            (format!("$JS.API.CONSUMER.MSG.NEXT.S.{name}"), format!(r#"{{"batch":{batch},"expires":1000000000}}"#));
        cluster.handle(InputKind::Pull, (&subject, &format!("pulled.{name}")), "", &request);
    }

    /// Acknowledges a message, also one that an earlier leader has delivered.
    pub(crate) fn acknowledge(&mut self, cluster: &mut Cluster, name: &str, seq: u64, is_confirmed: bool) {
        let reader = self.readers.get_mut(name).expect("a consumer");
        reader.acked.extend(if reader.is_cumulative { 1 } else { seq }..=seq);
        let reply = if is_confirmed { format!("confirmed.{name}.{seq}") } else { String::new() };
        cluster.handle(InputKind::Ack, (&reader.delivered[&seq], &reply), "", "+ACK");
    }

    /// Takes what the leader has sent.
    pub(crate) fn receive(&mut self, cluster: &mut Cluster) {
        for sent in std::mem::take(&mut cluster.sent) {
            match sent.to.split('.').collect::<Vec<_>>()[..] {
                ["published", number] => self.receive_response(cluster, number.parse().expect("a number"), &sent),
                ["pulled", _] if sent.reply.is_empty() => {
                    self.leadership_changes += u64::from(sent.headers.starts_with("NATS/1.0 409 Leadership Change"));
                }
                ["pulled", name] => {
                    let seq = sent.reply.split('.').nth(5).expect("a sequence").parse().expect("a number");
                    assert_eq!(
                        text(&cluster.history[&seq].payload),
                        sent.payload,
                        "only what is committed is delivered"
                    );
                    let reader = self.readers.get_mut(name).expect("a consumer");
                    assert!(!reader.confirmed.contains(&seq), "{name} has forgotten the acknowledgement of {seq}");
                    reader.delivered.insert(seq, sent.reply);
                }
                ["confirmed", name, seq] if sent.headers.is_empty() => {
                    let (reader, seq) =
                        (self.readers.get_mut(name).expect("a consumer"), seq.parse().expect("a number"));
                    reader.confirmed.insert(seq);
                    let committed = cluster.picture().consumers.iter().find(|consumer| consumer.1 == name);
                    let state = &committed.expect("it is committed").4;
                    let is_passed = state.delivered.stream_seq >= seq || !cluster.picture().has(seq);
                    assert!(
                        is_passed && !state.pending.contains_key(&seq),
                        "{name} confirms {seq} too early: {state:?}"
                    );
                }
                _ => {}
            }
        }
    }

    fn receive_response(&mut self, cluster: &Cluster, number: usize, sent: &Sent) {
        let response: Value = serde_json::from_str(&sent.payload).expect("JSON");
        let publish = &mut self.publishes[number];
        if let Some(last) = response["seq"].as_u64().filter(|_| response["error"].is_null()) {
            assert!(last <= cluster.picture().state.last_seq, "{last} is acknowledged before it is committed");
            self.duplicates += u64::from(response["duplicate"] == true);
            for (place, seq) in (last + 1 - publish.messages.len() as u64..=last).enumerate() {
                let before = self.acknowledged.insert(format!("{number}.{place}"), seq);
                assert!(before.is_none_or(|before| before == seq), "{number} was acknowledged as {before:?} and {seq}");
            }
        }
        publish.response = Some(response);
    }
}
