//! Continues the work that an earlier nats-rs has left in a fixture, on one server or in a cluster.
//!
//! `tests/fixtures/README.md` describes the state that these steps begin with.

use std::net::SocketAddr;
use std::process::Command;

use data_encoding::BASE64;
use serde_json::{Value, json};
use support::{Client, Message, retry};

use crate::durable::truth::{Api, assert_stream_whole};

/// The streams whose consumer `C` has dead letters. All but the last also have order by key.
const QUEUES: [&str; 4] = ["BY_SUBJECT", "BY_TOKENS", "BY_TOKEN", "UNORDERED"];

/// The deliveries that each of [`QUEUES`] makes in one step. A round begins when the one before is acknowledged.
type Rounds = [&'static [&'static [u64]]; 4];

/// The keys that neither a worker nor a dying message holds. Message 2 is still dying in `BY_TOKEN`.
const FREE: Rounds = [&[&[8, 13], &[14]], &[&[8, 13], &[14]], &[&[13]], &[&[8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18]]];
/// The keys of the unacknowledged messages 3 and 6.
const HELD: Rounds =
    [&[&[3, 6], &[9, 12], &[15, 18]], &[&[3, 6], &[9, 12], &[15, 18]], &[&[3, 6], &[9, 12], &[15, 18]], &[&[3, 6]]];
/// The keys of the dying messages.
const DYING: Rounds = [&[&[10, 11], &[16, 17]], &[&[10, 11], &[16, 17]], &[&[8, 10, 11], &[14, 16, 17]], &[]];

/// Checks that the streams with 20 messages know their IDs, and that the mirror and the source receive a new one.
pub(crate) fn continue_streams(address: SocketAddr, subjects: &[&str]) {
    let mut client = Client::connect(address, "").unwrap();
    for subject in subjects {
        let seqs = ["id-2", "id-20", "new"]
            .map(|id| request(&mut client, subject, &[("Nats-Msg-Id", id)], id).json()["seq"].take());
        assert_eq!(seqs, [2, 20, 21], "{subject}");
    }
    let mut api = Api::connect(address);
    for (stream, count) in [("MIRROR", 21), ("SOURCED", 8)] {
        api.wait_for(&format!("STREAM.INFO.{stream}"), "/state/last_seq", count);
        assert_eq!(api.request(&format!("STREAM.INFO.{stream}"), &Value::Null)["state"]["messages"], count, "{stream}");
    }
}

/// Checks that each key continues in its turn, and that each dying message is copied once when its target works.
pub(crate) fn finish_queues(address: SocketAddr, truth: &Value) {
    let (mut client, mut api) = (Client::connect(address, "").unwrap(), Api::connect(address));
    work(&mut client, FREE);

    for queue in QUEUES {
        for reply in truth["unacknowledged"][queue].as_array().unwrap() {
            request(&mut client, reply.as_str().unwrap(), &[], "-NAK");
        }
    }
    work(&mut client, HELD);

    for queue in QUEUES {
        let target = format!("{queue}_DEAD");
        let verb = if truth["streams"][&target].is_null() { "CREATE" } else { "UPDATE" };
        let replicas = &truth["streams"][queue]["config"]["num_replicas"];
        let config = json!({"name": target, "subjects": [format!("$DLQ.{queue}.>")], "num_replicas": replicas});
        api.request(&format!("STREAM.{verb}.{target}"), &config);
    }
    QUEUES.iter().for_each(|queue| api.wait_for(&format!("CONSUMER.INFO.{queue}.C"), "/nats_rs/dying", 0));
    work(&mut client, DYING);

    for queue in QUEUES {
        let info = api.request(&format!("CONSUMER.INFO.{queue}.C"), &Value::Null);
        let counts = [&info["num_pending"], &info["num_ack_pending"], &info["nats_rs"]["active_keys"]];
        assert!(counts == [0; 3] && info["ack_floor"]["stream_seq"] == 18, "{info}");
        let is_kept = truth["streams"][queue]["config"]["retention"] == "limits";
        api.wait_for(&format!("STREAM.INFO.{queue}"), "/state/messages", if is_kept { 18 } else { 0 });
        let describe = |copy: &Message| {
            let [seq, deliveries, reason] =
                ["Sequence", "Deliveries", "Reason"].map(|it| copy.header(&format!("Nats-Dead-{it}")));
            format!("{seq}, {}, {deliveries}, {reason}", copy.payload.escape_ascii())
        };
        let mut copies: Vec<_> = dead_letters(&mut api, queue).iter().map(describe).collect();
        copies.sort();
        assert_eq!(copies, ["2, job 2, 1, term", "4, job 4, 1, term poison", "5, job 5, 3, max_deliver"], "{queue}");
    }
}

/// Brings back the stream that `keep_deleted` has kept, and compares it with the truth.
pub(crate) fn undelete(address: SocketAddr, truth: &Value) {
    let mut command = Command::new(support::nats_rs());
    let output = command.args(["stream", "undelete", "DELETED", "--yes", "-s", &address.to_string()]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let (mut api, mut stream) = (Api::connect(address), truth["deleted"]["DELETED"].clone());
    // In a cluster, it gets a new time of creation.
    stream["created"] = api.request("STREAM.INFO.DELETED", &Value::Null)["created"].take();
    assert_stream_whole(&mut api, &stream);
}

/// Returns the headers and payloads of all messages that `<stream>_DEAD` has ever stored.
pub(crate) fn dead_letters(api: &mut Api, stream: &str) -> Vec<Message> {
    let target = format!("{stream}_DEAD");
    let last_seq = api.request(&format!("STREAM.INFO.{target}"), &Value::Null)["state"]["last_seq"].as_u64().unwrap();
    let read = |seq| {
        let stored = api.message(&target, seq);
        let [headers, payload] =
            ["hdrs", "data"].map(|it| BASE64.decode(stored[it].as_str().unwrap().as_bytes()).unwrap());
        Message { headers: String::from_utf8(headers).unwrap(), payload, ..Message::default() }
    };
    (1..=last_seq).map(read).collect()
}

/// Takes and acknowledges these deliveries, and checks that the consumers make no others.
fn work(client: &mut Client, rounds: Rounds) {
    for (queue, rounds) in QUEUES.into_iter().zip(rounds) {
        for round in rounds {
            let mut messages = take_all(client, queue, round.len());
            messages.sort_by_key(delivery);
            // The earlier release has delivered message 3 twice, and message 6 once.
            let count = |seq| match seq {
                3 => 3,
                6 => 2,
                _ => 1,
            };
            let expected: Vec<_> = round.iter().map(|&seq| (seq, count(seq))).collect();
            assert_eq!(messages.iter().map(delivery).collect::<Vec<_>>(), expected, "{queue}");
            for (message, seq) in messages.iter().zip(*round) {
                assert_eq!(message.payload, format!("job {seq}").as_bytes(), "{queue}");
                request(client, &message.reply, &[], "+ACK");
            }
        }
        assert_eq!(take_all(client, queue, 0).first().map(delivery), None, "{queue} delivers out of turn");
    }
}

/// Pulls until the consumer has no more messages, and has delivered at least `count_min`.
fn take_all(client: &mut Client, queue: &str, count_min: usize) -> Vec<Message> {
    let mut messages = Vec::new();
    let take = || {
        loop {
            let message = client.pull(queue, "C", &json!({"batch": 1, "no_wait": true}))?;
            match message.status() {
                None => messages.push(message),
                Some(404) if messages.len() >= count_min => return Ok(()),
                Some(status) => return Err(format!("status {status} after {} messages", messages.len()).into()),
            }
        }
    };
    retry(&format!("{count_min} messages of {queue}"), take).unwrap();
    messages
}

/// Repeats a request while it has no responders.
fn request(client: &mut Client, subject: &str, headers: &[(&str, &str)], payload: &str) -> Message {
    let attempt = || match client.request(subject, headers, payload.as_bytes())? {
        response if response.status().is_none() => Ok(response),
        response => Err(response.headers.into()),
    };
    retry(&format!("a response to {subject}"), attempt).unwrap()
}

/// Returns the stream sequence of a delivery, and how often it was delivered.
fn delivery(message: &Message) -> (u64, u64) {
    let tokens: Vec<&str> = message.reply.split('.').collect();
    (tokens[5].parse().unwrap(), tokens[4].parse().unwrap())
}
