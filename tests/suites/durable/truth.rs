//! Compares one server or a cluster with the truth of a fixture that an earlier nats-rs wrote.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use serde_json::{Value, json};
use support::{Client, Server, retry};

/// How long one attempt of a request waits. Requests are lost while a leader changes.
const ATTEMPT_PATIENCE: Duration = Duration::from_secs(3);

const STREAM_FACTS: &str = "/created /state/messages /state/bytes /state/first_seq /state/last_seq /state/subjects \
    /state/num_subjects /state/num_deleted /state/consumer_count";
const CONSUMER_FACTS: &str = "/created /delivered/consumer_seq /delivered/stream_seq /ack_floor/consumer_seq \
    /ack_floor/stream_seq /num_ack_pending /num_redelivered /num_pending /paused /nats_rs/active /nats_rs/active_keys \
    /nats_rs/dying /nats_rs/oldest_key/key /nats_rs/oldest_key/stream_seq /nats_rs/oldest_key/deliveries";

/// Sends idempotent requests to the JetStream API, and repeats each until it succeeds.
pub(crate) struct Api(Client);

impl Api {
    pub(crate) fn connect(address: SocketAddr) -> Self {
        let mut client = Client::connect(address, "").unwrap();
        client.set_patience(ATTEMPT_PATIENCE);
        Self(client)
    }

    pub(crate) fn request(&mut self, request: &str, body: &Value) -> Value {
        let attempt = || match self.0.api(request, body)? {
            response if response["error"].is_null() => Ok(response),
            response => Err(response.to_string().into()),
        };
        retry(request, attempt).unwrap()
    }

    /// Waits until the response to a request without a body has this number at a JSON pointer.
    pub(crate) fn wait_for(&mut self, request: &str, pointer: &str, wanted: u64) {
        let has_value = || match self.request(request, &Value::Null) {
            response if response.pointer(pointer) == Some(&json!(wanted)) => Ok(()),
            response => Err(response.to_string().into()),
        };
        retry(&format!("{wanted} at {pointer} of {request}"), has_value).unwrap();
    }

    pub(crate) fn message(&mut self, stream: &str, seq: u64) -> Value {
        self.request(&format!("STREAM.MSG.GET.{stream}"), &json!({"seq": seq}))["message"].take()
    }
}

/// Checks that exactly the streams, messages and consumers of the truth exist.
pub(crate) fn assert_whole(address: SocketAddr, truth: &Value) {
    let (mut api, streams) = (Api::connect(address), truth["streams"].as_object().unwrap());
    assert_eq!(api.request("STREAM.NAMES", &Value::Null)["streams"], json!(streams.keys().collect::<Vec<_>>()));
    streams.values().for_each(|stream| assert_stream_whole(&mut api, stream));
}

pub(crate) fn assert_stream_whole(api: &mut Api, stream: &Value) {
    let name = stream["config"]["name"].as_str().unwrap();
    let info = api.request(&format!("STREAM.INFO.{name}"), &json!({"subjects_filter": ">"}));
    assert_eq!(facts(&info, STREAM_FACTS), facts(stream, STREAM_FACTS));
    for message in stream["messages"].as_array().unwrap() {
        let found = api.message(name, message[0].as_u64().unwrap());
        let parts = ["subject", "time", "hdrs", "data"].map(|part| found[part].as_str().unwrap_or_default());
        assert_eq!(digest(&parts.join("\n")), message[1], "{name}: {found}");
    }
    let mut listed = api.request(&format!("CONSUMER.LIST.{name}"), &Value::Null);
    for info in listed["consumers"].as_array_mut().into_iter().flatten() {
        let mut recorded = stream["consumers"].as_array().into_iter().flatten();
        if let Some(recorded) = recorded.find(|it| it["name"] == info["name"]) {
            undo_reading_ahead(info, recorded);
        }
    }
    let consumers = |list: &Value| -> BTreeSet<String> {
        list["consumers"].as_array().into_iter().flatten().map(|it| facts(it, CONSUMER_FACTS).to_string()).collect()
    };
    assert_eq!(consumers(&listed), consumers(stream), "{name}");
}

/// With order by key, a consumer scans on for further keys as soon as it is opened. That may only raise these two numbers.
fn undo_reading_ahead(info: &mut Value, recorded: &Value) {
    if recorded["config"]["metadata"]["nats-rs.order_by"].is_null() {
        return;
    }
    for pointer in ["/delivered/stream_seq", "/nats_rs/active_keys"] {
        if let (Some(now), Some(then)) = (info.pointer_mut(pointer), recorded.pointer(pointer))
            && now.as_u64() > then.as_u64()
        {
            now.clone_from(then);
        }
    }
}

/// Replicas that are rebuilt from the others would hide that a server cannot read its own files.
pub(crate) fn assert_no_damage(server: &Server) {
    let signs = ["may have lost writes", "damaged", "orphan", "stays offline", "newer", "has lost its only"];
    let is_rebuilt = |line: &str| ["joins again", "is bootstrapped again"].iter().any(|sign| line.contains(sign));
    let is_sign =
        |line: &&str| (is_rebuilt(line) && !line.contains("MEMORY")) || signs.iter().any(|it| line.contains(it));
    assert_eq!(server.log().lines().find(is_sign), None);
}

/// FNV-1a of 64 bits, by which the fixtures identify messages.
fn digest(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3))
}

/// Returns these members of an info, and its configuration without the metadata that each version adds for itself.
fn facts(info: &Value, pointers: &str) -> Value {
    let mut config = info["config"].clone();
    let mut metadata = config["metadata"].as_object().cloned().unwrap_or_default();
    metadata.retain(|key, _| !key.starts_with("_nats."));
    config["metadata"] = metadata.into();
    pointers.split(' ').map(|pointer| json!([pointer, info.pointer(pointer)])).chain([config]).collect()
}
