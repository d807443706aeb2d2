//! A client that behaves as a careful application: it repeats what a change of the leader has left without a response.

use std::time::Duration;

use serde_json::{Value, json};
use support::{Client, Cluster, Message, retry};

/// How long one attempt waits.
const ATTEMPT_PATIENCE: Duration = Duration::from_secs(2);

pub(crate) struct Application<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) client: Client,
}

impl<'a> Application<'a> {
    pub(crate) fn connect(cluster: &'a Cluster, server: usize) -> Self {
        let mut client = cluster.client(server).unwrap();
        client.set_patience(ATTEMPT_PATIENCE);
        Self { cluster, client }
    }

    pub(crate) fn api(&self, request: &str, body: &Value) -> Value {
        self.cluster.api(request, body).unwrap()
    }

    /// Publishes until the stream responds. The ID keeps a repeated message from being stored twice.
    pub(crate) fn publish_with(&mut self, subject: &str, id: &str, headers: &[(&str, &str)], payload: &str) -> Value {
        let headers = [&[("Nats-Msg-Id", id)], headers].concat();
        let response = retry(&format!("a response to {subject}"), || {
            let response = self.client.request(subject, &headers, payload.as_bytes())?;
            if response.status().is_some() { Err(response.headers.into()) } else { Ok(response.json()) }
        });
        response.unwrap()
    }

    /// Stores a message whose ID is its payload, and returns its sequence.
    pub(crate) fn store(&mut self, subject: &str, payload: &str) -> u64 {
        let ack = self.publish_with(subject, payload, &[], payload);
        ack["seq"].as_u64().filter(|_| ack["error"].is_null()).unwrap_or_else(|| panic!("{subject}: {ack}"))
    }

    /// Returns the number of messages, the first and the last sequence.
    pub(crate) fn state(&self, stream: &str) -> [u64; 3] {
        let state = &self.api(&format!("STREAM.INFO.{stream}"), &Value::Null)["state"];
        ["messages", "first_seq", "last_seq"].map(|field| state[field].as_u64().unwrap())
    }

    pub(crate) fn wait_for_state(&self, stream: &str, wanted: [u64; 3]) {
        let has_state = || match self.state(stream) {
            state if state == wanted => Ok(()),
            state => Err(format!("{state:?}").into()),
        };
        retry(&format!("{wanted:?} in {stream}"), has_state).unwrap();
    }

    /// Creates a durable consumer with explicit acknowledgements, which redelivers after a second.
    pub(crate) fn add_consumer(&self, stream: &str, name: &str, mut config: Value) {
        for (field, value) in
            [("durable_name", json!(name)), ("ack_policy", json!("explicit")), ("ack_wait", json!(1e9 as u64))]
        {
            if config[field].is_null() {
                config[field] = value;
            }
        }
        self.api(&format!("CONSUMER.CREATE.{stream}.{name}"), &json!({"stream_name": stream, "config": config}));
    }

    /// Pulls once; `None` if no message has come.
    pub(crate) fn pull(&mut self, consumer: &str, mut request: Value) -> Option<Message> {
        (request["batch"], request["expires"]) = (json!(1), json!(500_000_000));
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{consumer}");
        let reply = self.client.send_request(&subject, &[], request.to_string().as_bytes()).unwrap();
        let is_wanted =
            |message: &Message| message.subject == reply || (message.sid == "0" && !message.reply.is_empty());
        self.client
            .wait_for("a delivery", is_wanted)
            .ok()
            .filter(|message| message.status().is_none() && !message.reply.is_empty())
    }

    /// Pulls until a message comes from a consumer, named as `STREAM.CONSUMER`.
    pub(crate) fn fetch(&mut self, consumer: &str) -> Message {
        retry(&format!("a message of {consumer}"), || self.pull(consumer, json!({})).ok_or("none".into())).unwrap()
    }

    /// Acknowledges a delivery; whether that was confirmed.
    pub(crate) fn acknowledge(&mut self, message: &Message) -> bool {
        self.client.request(&message.reply, &[], b"+ACK").is_ok_and(|response| response.status().is_none())
    }

    /// Fetches until the acknowledgement of the message with this payload is confirmed. Returns the payloads of the others.
    pub(crate) fn consume(&mut self, consumer: &str, payload: &str) -> Vec<String> {
        let (mut others, mut unconfirmed) = (Vec::new(), None);
        let consumed = retry(&format!("the confirmation of {payload}"), || {
            if let Some(message) = self.pull(consumer, json!({})) {
                if text(&message) == payload { unconfirmed = Some(message) } else { others.push(text(&message)) }
            }
            // If only the confirmation was lost, the message does not come again.
            let is_confirmed = unconfirmed.as_ref().is_some_and(|message| self.acknowledge(message));
            if is_confirmed { Ok(()) } else { Err(format!("{others:?}").into()) }
        });
        consumed.unwrap();
        others
    }
}

pub(crate) fn text(message: &Message) -> String {
    String::from_utf8_lossy(&message.payload).into_owned()
}

/// Lets a server lead a stream.
pub(crate) fn move_leader(cluster: &Cluster, stream: &str, to: usize) {
    let moved = retry(&format!("{stream} to be led by {}", Cluster::name(to)), || {
        if cluster.stream_leader(stream)? == to {
            return Ok(());
        }
        let request = json!({"placement": {"preferred": Cluster::name(to)}});
        let mut client = cluster.client(to)?;
        client.set_patience(ATTEMPT_PATIENCE);
        Err(client.api(&format!("STREAM.LEADER.STEPDOWN.{stream}"), &request)?.to_string().into())
    });
    moved.unwrap();
}
