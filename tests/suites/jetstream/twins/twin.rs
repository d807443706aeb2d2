//! One side of a comparison: performs operations on its stream, and returns the results in a form that can be compared.
//!
//! The times of messages move from the results to [`Times`].

use std::collections::BTreeMap;

use clock::{Clock, Timestamp};
use data_encoding::BASE64;
use serde_json::{Value, json};
use support::{Client, Message, Result, publication};

use super::list::{Operation, Publication};
use super::servers::Servers;
use super::times::Times;

/// The length of all timers, in nanoseconds. None expires during a test.
const DAY: u64 = 86_400_000_000_000;

pub(super) struct Twin<'a> {
    servers: &'a mut Servers,
    client: Client,
    stream: String,
    config: Value,
    /// For each consumer, the reply subjects of the deliveries that have had no response.
    consumers: BTreeMap<u64, Vec<String>>,
    last_sequence: u64,
    deleted: Vec<u64>,
    last_by_subject: BTreeMap<&'static str, u64>,
    /// The sequences that could be read after their publish. Both sides know their times.
    readable: Vec<u64>,
    /// Republished messages and surplus responses that have arrived.
    pub unrequested: Vec<Value>,
    pub times: Times,
}

/// A message without placeholders.
pub(super) struct Outgoing {
    subject: &'static str,
    pub headers: String,
    payload: Vec<u8>,
}

impl<'a> Twin<'a> {
    pub(super) fn create(servers: &'a mut Servers, stream: &str, settings: &Value) -> Result<Self> {
        let fixed = json!({
            "name": stream, "subjects": ["s.>"], "num_replicas": if servers.is_clustered() { 3 } else { 1 },
            "allow_direct": true, "allow_atomic": true, "duplicate_window": DAY,
        });
        let config = merged(&fixed, settings);
        servers.create_stream(stream, &config)?;
        let mut client = servers.connect(stream)?;
        client.subscribe("re.>")?;
        Ok(Self {
            servers,
            client,
            stream: stream.into(),
            config,
            consumers: BTreeMap::new(),
            last_sequence: 0,
            deleted: Vec::new(),
            last_by_subject: BTreeMap::new(),
            readable: Vec::new(),
            unrequested: Vec::new(),
            times: Times::default(),
        })
    }

    pub(super) fn is_clustered(&self) -> bool {
        self.servers.is_clustered()
    }

    pub(super) fn restart(&mut self, is_kill: bool) -> Result<()> {
        self.servers.restart(&self.stream, is_kill)?;
        self.client = self.servers.connect(&self.stream)?;
        self.client.subscribe("re.>").map(drop)
    }

    /// Fills in the placeholders of messages, and adds the headers of an atomic batch.
    pub(super) fn prepare(&self, messages: &[Publication], step: usize, is_atomic: bool) -> Vec<Outgoing> {
        let mut last_by_subject = self.last_by_subject.clone();
        let mut prepared = Vec::new();
        for (index, message) in messages.iter().enumerate() {
            let last = self.last_sequence + index as u64;
            let last_of_subject = last_by_subject.insert(message.subject, last + 1).unwrap_or(0);
            let mut headers = String::new();
            for &(name, value) in &message.headers {
                let sequence = if value == "~subject" { Some(last_of_subject) } else { relative_sequence(value, last) };
                headers +=
                    &format!("{name}: {}\r\n", sequence.map_or(value.to_owned(), |sequence| sequence.to_string()));
            }
            if is_atomic {
                headers += &format!("Nats-Batch-Id: b{step:02}\r\nNats-Batch-Sequence: {}\r\n", index + 1);
                if index + 1 == messages.len() {
                    headers += "Nats-Batch-Commit: 1\r\n";
                }
            }
            if !headers.is_empty() {
                headers = format!("NATS/1.0\r\n{headers}\r\n");
            }
            let payload = format!("m{step}-{index}.").bytes().cycle().take(message.payload_bytes).collect();
            prepared.push(Outgoing { subject: message.subject, headers, payload });
        }
        prepared
    }

    /// Publishes messages in one write, and returns the response to each.
    pub(super) fn publish(&mut self, messages: &[Outgoing]) -> Result<Vec<Value>> {
        let replies: Vec<String> = messages.iter().map(|_| self.client.new_reply()).collect();
        let mut bytes = Vec::new();
        for (message, reply) in messages.iter().zip(&replies) {
            bytes.extend(publication(message.subject, reply, message.headers.as_bytes(), &message.payload));
        }
        let sent = Clock::real().wall();
        self.client.peer().send(bytes)?;
        let mut responses = Vec::new();
        for (message, reply) in messages.iter().zip(&replies) {
            let response = self.client.response(reply)?.json();
            let arrived = Clock::real().wall();
            if response["error"].is_null() && response["duplicate"].is_null() {
                let last = number(&response["seq"]);
                for back in 0..response["count"].as_u64().unwrap_or(1) {
                    self.times.acknowledged(last - back, sent..=arrived);
                }
                self.last_by_subject.insert(message.subject, last);
            }
            responses.push(response);
        }
        Ok(responses)
    }

    /// Waits until the leader has completely applied all messages, by a purge of nothing that follows them in the log.
    ///
    /// nats-server still counts a message as in flight just after its acknowledgement. That affects conditions and
    /// `discard: new`, which lists with consumers do not have.
    pub(super) fn wait_applied(&mut self) -> Result<()> {
        if self.consumers.is_empty() {
            self.api("STREAM.PURGE", &json!({"filter": "s.none"}))?;
        }
        Ok(())
    }

    /// Reads the messages that were acknowledged since the last call of [`Twin::state`].
    pub(super) fn read_new(&mut self) -> Result<Value> {
        let mut messages = Vec::new();
        let mut sequence = self.last_sequence + 1;
        while self.times.is_acknowledged(sequence) {
            let response = self.api("STREAM.MSG.GET", &json!({"seq": sequence}))?;
            // Listed: "the times of an atomic batch in a cluster".
            let is_in_batch = response["message"]["hdrs"].as_str().is_some_and(|it| it.contains("Nats-Batch-Id"));
            if response["error"].is_null() && !(is_in_batch && self.is_clustered()) {
                self.readable.push(sequence);
            }
            messages.push(response);
            sequence += 1;
        }
        Ok(messages.into())
    }

    pub(super) fn read_all(&mut self) -> Result<Value> {
        let mut messages = Vec::new();
        let mut next = Some(1);
        while let Some(sequence) = next {
            let response = self.api("STREAM.MSG.GET", &json!({"seq": sequence, "next_by_subj": ">"}))?;
            next = response["message"]["seq"].as_u64().map(|found| found.max(sequence) + 1);
            messages.push(response);
        }
        Ok(messages.into())
    }

    /// Performs an operation that is the same for both sides. One for a consumer that does not exist does nothing.
    pub(super) fn perform(&mut self, operation: &Operation) -> Result<Value> {
        let has_open_deliveries = self.consumers.values().any(|open| !open.is_empty());
        match operation {
            // Listed: "unacknowledged messages that a purge with a filter removes".
            Operation::Request("STREAM.PURGE", body) if !body["filter"].is_null() && has_open_deliveries => {
                Ok(Value::Null)
            }
            // Listed: "a purge up to a sequence from which on all messages are deleted".
            Operation::Request("STREAM.PURGE", body) if self.is_deleted_from(number(&self.filled(body)["seq"])) => {
                Ok(Value::Null)
            }
            Operation::Request("DIRECT.GET", body) => self.direct_get(&self.filled(body)),
            Operation::Request(request, body) => self.api(request, &self.filled(body)),
            Operation::Update(fields) => {
                let config = merged(&self.config, fields);
                let response = self.api("STREAM.UPDATE", &config)?;
                if response["error"].is_null() {
                    self.config = config;
                }
                Ok(json!({"error": response["error"]}))
            }
            Operation::CreateConsumer(id, settings) => {
                let config =
                    merged(&json!({"durable_name": format!("C{id}"), "ack_wait": DAY}), &self.filled(settings));
                let response =
                    self.consumer_api("CREATE", *id, &json!({"stream_name": self.stream, "config": config}))?;
                if response["error"].is_null() {
                    self.servers.wait_for_consumer(&self.stream, *id)?;
                    self.consumers.insert(*id, Vec::new());
                }
                Ok(json!({"error": response["error"]}))
            }
            Operation::DeleteConsumer(id) => match self.consumers.remove(id) {
                Some(_) => self.consumer_api("DELETE", *id, &Value::Null),
                None => Ok(Value::Null),
            },
            Operation::Pull { consumer, batch } => self.pull(*consumer, *batch),
            Operation::Acknowledge { consumer, index, body } => self.acknowledge(*consumer, *index, body),
            Operation::Burst(_) | Operation::AtomicBatch(_) | Operation::Restart { .. } => {
                unreachable!("the comparison treats the sides differently")
            }
        }
    }

    fn is_deleted_from(&self, sequence: u64) -> bool {
        (1..=self.last_sequence).contains(&sequence)
            && (sequence..=self.last_sequence).all(|it| self.deleted.contains(&it))
    }

    /// Returns the state of the stream and its consumers, and the messages that have arrived without a request.
    pub(super) fn state(&mut self) -> Result<Value> {
        self.servers.wait_for_replicas()?;
        let mut info = self.api("STREAM.INFO", &json!({"deleted_details": true, "subjects_filter": ">"}))?;
        let mut stream = info["state"].take();
        self.last_sequence = number(&stream["last_seq"]);
        self.deleted = stream["deleted"].as_array().into_iter().flatten().map(number).collect();
        // Listed: "the state of a stream that has never had a message".
        if self.last_sequence == 0 {
            for field in ["deleted", "num_deleted"] {
                stream[field] = Value::Null;
            }
        }
        for (field, sequence) in [("first_ts", number(&stream["first_seq"])), ("last_ts", self.last_sequence)] {
            let time = stream[field].take();
            if number(&stream["messages"]) > 0 && !self.deleted.contains(&sequence) {
                self.times.report(field, sequence, timestamp(&time));
            }
        }
        let mut consumers = Vec::new();
        for id in self.consumers.keys().copied().collect::<Vec<_>>() {
            let info = self.consumer_api("INFO", id, &Value::Null)?;
            let mut state = json!({"delivered": info["delivered"]["consumer_seq"]});
            for field in ["error", "name", "num_pending", "num_ack_pending", "num_redelivered", "num_waiting"] {
                state[field] = info[field].clone();
            }
            // Listed: "`delivered.stream_seq` and `ack_floor` next to messages that are filtered out or removed".
            let config = &info["config"];
            let is_filtered = !config["filter_subject"].is_null() || !config["filter_subjects"].is_null();
            if !is_filtered && stream["messages"] == stream["last_seq"] {
                state["position"] = info["delivered"]["stream_seq"].clone();
                state["consumer_floor"] = info["ack_floor"]["consumer_seq"].clone();
                // Listed: "`ack_floor.stream_seq` before the first acknowledgement".
                if !self.is_clustered() || state["consumer_floor"] != 0 {
                    state["stream_floor"] = info["ack_floor"]["stream_seq"].clone();
                }
            }
            consumers.push(state);
        }
        for message in self.client.take_unread()? {
            let message = self.comparable(&message);
            self.unrequested.push(message);
        }
        Ok(json!({"error": info["error"], "stream": stream, "consumers": consumers, "unrequested": self.unrequested}))
    }

    pub(super) fn api(&mut self, request: &str, body: &Value) -> Result<Value> {
        let mut response = self.client.api(&format!("{request}.{}", self.stream), body)?;
        if let Some(message) = response.get_mut("message") {
            self.times.report(request, number(&message["seq"]), timestamp(&message["time"].take()));
            for field in ["hdrs", "data"] {
                if let Some(Ok(bytes)) = message[field].as_str().map(|text| BASE64.decode(text.as_bytes())) {
                    message[field] = String::from_utf8_lossy(&bytes).into();
                }
            }
        }
        Ok(response)
    }

    fn consumer_api(&mut self, verb: &str, id: u64, body: &Value) -> Result<Value> {
        self.client.api(&format!("CONSUMER.{verb}.{}.C{id}", self.stream), body)
    }

    fn direct_get(&mut self, body: &Value) -> Result<Value> {
        let is_batch = !body["batch"].is_null() || !body["multi_last"].is_null();
        let messages =
            self.receive(&format!("DIRECT.GET.{}", self.stream), body, if is_batch { u64::MAX } else { 1 })?;
        Ok(messages.iter().map(|message| self.comparable(message)).collect())
    }

    fn pull(&mut self, id: u64, batch: u64) -> Result<Value> {
        if !self.consumers.contains_key(&id) {
            return Ok(Value::Null);
        }
        let request = format!("CONSUMER.MSG.NEXT.{}.C{id}", self.stream);
        let mut messages = self.receive(&request, &json!({"batch": batch, "no_wait": true}), batch)?;
        // Listed: "a pull request with `no_wait` that receives only a part of its batch".
        if let [_, .., end] = &mut messages[..]
            && end.status() == Some(408)
            && self.servers.reference_cluster().is_some()
        {
            end.headers = "NATS/1.0 404 No Messages\r\n\r\n".into();
        }
        let replies = messages.iter().map(|message| message.reply.clone()).filter(|reply| !reply.is_empty());
        self.consumers.entry(id).or_default().extend(replies);
        Ok(messages.iter().map(|message| self.comparable(message)).collect())
    }

    fn acknowledge(&mut self, id: u64, index: usize, body: &str) -> Result<Value> {
        let Some(open) = self.consumers.get_mut(&id).filter(|open| !open.is_empty()) else { return Ok(Value::Null) };
        let index = index % open.len();
        let subject = if body == "+WPI" { open[index].clone() } else { open.remove(index) };
        let response = self.client.request(&subject, &[], body.as_bytes())?;
        // Listed: "a message that a client rejects (`-NAK`) before a purge of other subjects".
        let redelivery = if body == "-NAK" { self.pull(id, 1)? } else { Value::Null };
        Ok(json!({"status": response.status(), "redelivery": redelivery}))
    }

    /// Sends a request, and receives `count_max` messages, or fewer and a status.
    fn receive(&mut self, request: &str, body: &Value, count_max: u64) -> Result<Vec<Message>> {
        self.client.send_request(&format!("$JS.API.{request}"), &[], body.to_string().as_bytes())?;
        let mut messages = Vec::new();
        while (messages.len() as u64) < count_max && messages.last().and_then(Message::status).is_none() {
            messages.push(self.client.next(Client::INBOX_SID)?);
        }
        Ok(messages)
    }

    fn comparable(&mut self, message: &Message) -> Value {
        let mut headers = message.headers.clone();
        let time = message.header("Nats-Time-Stamp");
        if !time.is_empty() {
            self.times.report(
                "a header",
                message.header("Nats-Sequence").parse().unwrap_or(0),
                timestamp(&time.into()),
            );
            headers = headers.replace(time, "TIME");
        }
        let mut reply: Vec<&str> = message.reply.split('.').collect();
        if let ["$JS", "ACK", .., sequence, _, time, _] = &mut reply[..] {
            self.times.report(
                "a delivery",
                sequence.parse().unwrap_or(0),
                Timestamp::from_nanos(time.parse().unwrap_or(0)),
            );
            *time = "TIME";
        }
        let subject = if message.subject.starts_with(self.client.inbox()) { "INBOX" } else { &message.subject };
        let payload = String::from_utf8_lossy(&message.payload);
        json!({"subject": subject, "reply": reply.join("."), "headers": headers, "payload": payload})
    }

    /// Replaces the placeholders in the fields of a request.
    fn filled(&self, body: &Value) -> Value {
        let mut body = body.clone();
        for value in body.as_object_mut().expect("a request is an object").values_mut() {
            let text = value.as_str().unwrap_or_default();
            if let Some(sequence) = relative_sequence(text, self.last_sequence) {
                *value = sequence.max(1).into();
            } else if let Some((back, offset)) = text.strip_prefix("~time ").and_then(|rest| rest.split_once(' ')) {
                let sequence = self.readable.iter().nth_back(back.parse().expect("a count"));
                let nanos = sequence.and_then(|sequence| self.times.of(*sequence)).map_or(1, Timestamp::nanos);
                *value = Timestamp::from_nanos(nanos + offset.parse::<i64>().expect("an offset")).to_string().into();
            }
        }
        body
    }
}

fn relative_sequence(placeholder: &str, last: u64) -> Option<u64> {
    Some(last.saturating_add_signed(placeholder.strip_prefix("~last ")?.parse().expect("an offset")))
}

fn merged(object: &Value, changes: &Value) -> Value {
    [object, changes].into_iter().filter_map(Value::as_object).flat_map(Clone::clone).collect()
}

fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or(0)
}

/// A value that is not a time becomes 1970, which is a violation.
fn timestamp(value: &Value) -> Timestamp {
    value.as_str().and_then(Timestamp::parse).unwrap_or(Timestamp::from_nanos(0))
}
