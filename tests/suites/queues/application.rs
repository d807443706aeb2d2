//! [`Application`]: async-nats behind blocking calls. It repeats what a kill has left without a response.
//!
//! The workspace builds async-nats without its JetStream module, so the requests are written out here.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use async_nats::{Client, ConnectOptions, HeaderMap, Message};
use futures_util::StreamExt;
use serde_json::{Value, json};
use support::retry;
use tokio::runtime::Runtime;
use tokio::time::{sleep, timeout};

pub(crate) const ORDER_BY: &str = "nats-rs.order_by";
pub(crate) const DEAD_LETTER: &str = "nats-rs.dead_letter";

pub(crate) const SECOND: u64 = 1_000_000_000;

/// How long one attempt waits.
pub(crate) const ATTEMPT_PATIENCE: Duration = Duration::from_secs(3);
/// The pause after an attempt that has failed at once.
pub(crate) const ATTEMPT_PAUSE: Duration = Duration::from_millis(100);

/// The errors of a cluster that is electing a leader.
const TEMPORARY_ERRORS: [u64; 4] = [10005, 10008, 10009, 10118];

pub(crate) struct Application {
    pub(crate) client: Client,
    pub(crate) runtime: Runtime,
    pub(crate) addresses: Vec<SocketAddr>,
    /// What the subjects of the API begin with.
    pub(crate) prefix: &'static str,
}

impl Application {
    pub(crate) fn connect(addresses: Vec<SocketAddr>) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let client = runtime.block_on(connect(&addresses, 0));
        Self { client, runtime, addresses, prefix: "$JS.API" }
    }

    /// Returns the first response that is not a temporary error. The request must be idempotent.
    pub(crate) fn try_api(&self, request: &str, body: &Value) -> Value {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let response = retry(request, || {
            let asked = self.client.request(format!("{}.{request}", self.prefix), body.clone().into());
            let response: Value = serde_json::from_slice(&self.runtime.block_on(asked)?.payload)?;
            let is_temporary = response["error"]["err_code"].as_u64().is_some_and(|it| TEMPORARY_ERRORS.contains(&it));
            if is_temporary { Err(response.to_string().into()) } else { Ok(response) }
        });
        response.unwrap()
    }

    pub(crate) fn api(&self, request: &str, body: &Value) -> Value {
        let response = self.try_api(request, body);
        assert!(response["error"].is_null(), "{request}: {response}");
        response
    }

    /// Creates or updates a stream. Unless it has other subjects, they begin with its name.
    pub(crate) fn put_stream(&self, verb: &str, name: &str, replicas: usize, more: &Value) {
        let config = json!({"name": name, "subjects": [format!("{name}.>")], "num_replicas": replicas});
        self.api(&format!("STREAM.{verb}.{name}"), &merged(config, more));
    }

    /// Creates or updates `<stream>_DEAD`, the stream for the dead letters of a stream.
    pub(crate) fn put_target(&self, verb: &str, stream: &str, replicas: usize, more: &Value) {
        let config = json!({"subjects": [format!("$DLQ.{stream}.>")], "duplicate_window": SECOND});
        self.put_stream(verb, &format!("{stream}_DEAD"), replicas, &merged(config, more));
    }

    /// Creates or updates the consumer `C`, and returns the response. Unless it has another ack wait, nothing times out.
    pub(crate) fn try_put_consumer(&self, stream: &str, more: &Value) -> Value {
        let config = merged(json!({"durable_name": "C", "ack_policy": "explicit", "ack_wait": 3600 * SECOND}), more);
        self.try_api(&format!("CONSUMER.CREATE.{stream}.C"), &json!({"stream_name": stream, "config": config}))
    }

    pub(crate) fn put_consumer(&self, stream: &str, more: &Value) -> Value {
        let response = self.try_put_consumer(stream, more);
        assert!(response["error"].is_null(), "{response}");
        response
    }

    pub(crate) fn consumer(&self, stream: &str) -> Value {
        self.api(&format!("CONSUMER.INFO.{stream}.C"), &Value::Null)
    }

    /// Returns a figure of a stream's state.
    pub(crate) fn state(&self, stream: &str, field: &str) -> u64 {
        self.api(&format!("STREAM.INFO.{stream}"), &Value::Null)["state"][field].as_u64().unwrap()
    }

    /// Waits until the consumer's info has these values at these JSON pointers.
    pub(crate) fn wait_for_consumer(&self, stream: &str, wanted: &Value) {
        let has_values = || {
            let info = self.consumer(stream);
            let is_equal = wanted.as_object().unwrap().iter().all(|(at, value)| info.pointer(at) == Some(value));
            if is_equal { Ok(()) } else { Err(info.to_string().into()) }
        };
        retry(&format!("{wanted} in the consumer of {stream}"), has_values).unwrap();
    }

    pub(crate) fn wait_for_messages(&self, stream: &str, wanted: u64) {
        let has_count = || match self.state(stream, "messages") {
            count if count == wanted => Ok(()),
            count => Err(count.to_string().into()),
        };
        retry(&format!("{wanted} messages in {stream}"), has_count).unwrap();
    }

    /// Waits until the consumer has finished all messages of the stream, and all its counts are zero.
    pub(crate) fn wait_finished(&self, stream: &str) {
        let wanted = json!({
            "/num_pending": 0, "/num_ack_pending": 0, "/num_redelivered": 0, "/nats_rs/active_keys": 0,
            "/nats_rs/dying": 0, "/ack_floor/stream_seq": self.state(stream, "last_seq"),
        });
        self.wait_for_consumer(stream, &wanted);
    }

    /// Stores one message for each key, in order, while no server fails. The payloads count from 1.
    pub(crate) fn fill(&self, stream: &str, keys: impl IntoIterator<Item = impl AsRef<str>>) {
        let mut keys = keys.into_iter().zip(1_u64..).peekable();
        self.runtime.block_on(async {
            let inbox = self.client.new_inbox();
            let mut acks = self.client.subscribe(inbox.clone()).await.unwrap();
            while keys.peek().is_some() {
                let mut sent = 0;
                for (key, number) in keys.by_ref().take(1000) {
                    let subject = format!("{stream}.{}", key.as_ref());
                    self.client.publish_with_reply(subject, inbox.clone(), number.to_string().into()).await.unwrap();
                    sent += 1;
                }
                for _ in 0..sent {
                    let ack = timeout(Duration::from_secs(60), acks.next()).await.unwrap().unwrap();
                    assert!(is_stored(&ack), "{ack:?}");
                }
            }
        });
    }

    /// Returns what a consumer, named as `STREAM.CONSUMER`, delivers to one request that does not wait.
    pub(crate) fn fetch(&self, consumer: &str, batch: usize) -> Vec<Message> {
        self.runtime.block_on(async {
            let (inbox, mut messages) = (self.client.new_inbox(), Vec::new());
            let mut received = self.client.subscribe(inbox.clone()).await.unwrap();
            let subject = format!("{}.CONSUMER.MSG.NEXT.{consumer}", self.prefix);
            let request = json!({"batch": batch, "no_wait": true}).to_string();
            self.client.publish_with_reply(subject, inbox, request.into()).await.unwrap();
            while messages.len() < batch
                && let Ok(Some(message)) = timeout(ATTEMPT_PATIENCE, received.next()).await
                && message.reply.is_some()
            {
                messages.push(message);
            }
            messages
        })
    }

    /// Waits for the next message of the consumer `C`.
    pub(crate) fn next(&self, stream: &str) -> Message {
        retry(&format!("a message of {stream}"), || Ok(self.fetch(&format!("{stream}.C"), 1).pop().ok_or("none")?))
            .unwrap()
    }

    /// Sends `+ACK`, `-NAK` or `+TERM`, and waits for the confirmation.
    pub(crate) fn settle(&self, message: &Message, verdict: &'static str) {
        let send = || Ok(self.runtime.block_on(self.client.request(message.reply.clone().unwrap(), verdict.into()))?);
        retry(verdict, send).unwrap();
    }

    /// Reads the dead letters of a stream, by the sequences of their originals. It fails if an original has two.
    pub(crate) fn dead_letters(&self, stream: &str) -> BTreeMap<u64, Message> {
        let (target, mut copies) = (format!("{stream}_DEAD"), BTreeMap::new());
        let count = self.state(&target, "messages");
        self.put_consumer(&target, &json!({"ack_policy": "none", "ack_wait": 0}));
        let start = Instant::now();
        while (copies.len() as u64) < count {
            assert!(start.elapsed() < Duration::from_secs(120), "{} of {count} dead letters", copies.len());
            for copy in self.fetch(&format!("{target}.C"), 500) {
                let seq = header(&copy, "Nats-Dead-Sequence").parse().unwrap();
                assert!(copies.insert(seq, copy).is_none(), "message {seq} has two copies");
            }
        }
        copies
    }
}

/// Connects to one of the servers, and later to any.
pub(crate) async fn connect(addresses: &[SocketAddr], first: usize) -> Client {
    let urls: Vec<String> =
        addresses.iter().cycle().skip(first).take(addresses.len()).map(ToString::to_string).collect();
    let options = ConnectOptions::new().retain_servers_order().ignore_discovered_servers();
    let options = options
        .request_timeout(Some(ATTEMPT_PATIENCE))
        .reconnect_delay_callback(|attempts| if attempts > 1 { ATTEMPT_PAUSE } else { Duration::ZERO });
    options.connect(urls).await.unwrap()
}

/// Publishes until a stream has stored the message. Its ID is its payload.
pub(crate) async fn store(client: &Client, subject: String, number: u64) {
    let mut headers = HeaderMap::new();
    headers.insert("Nats-Msg-Id", number.to_string());
    loop {
        match client.request_with_headers(subject.clone(), headers.clone(), number.to_string().into()).await {
            Ok(ack) if is_stored(&ack) => return,
            _ => sleep(ATTEMPT_PAUSE).await,
        }
    }
}

fn is_stored(ack: &Message) -> bool {
    ack.payload.starts_with(b"{\"stream\":")
}

pub(crate) fn code(response: &Value) -> Option<u64> {
    response["error"]["err_code"].as_u64()
}

pub(crate) fn header<'a>(message: &'a Message, name: &str) -> &'a str {
    message.headers.as_ref().and_then(|headers| headers.get(name)).map_or("", |value| value.as_str())
}

pub(crate) fn number(message: &Message) -> u64 {
    std::str::from_utf8(&message.payload).unwrap().parse().unwrap()
}

/// Returns the stream sequence of a delivery, and how often it was delivered.
pub(crate) fn delivery(message: &Message) -> (u64, u64) {
    let tokens: Vec<&str> = message.reply.as_ref().unwrap().split('.').collect();
    (tokens[5].parse().unwrap(), tokens[4].parse().unwrap())
}

fn merged(mut config: Value, more: &Value) -> Value {
    config.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
    config
}
