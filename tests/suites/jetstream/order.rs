//! The order in which clients see effects: a response includes everything that the server received before the request,
//! and precedes the messages that the request causes.

use std::ops::RangeInclusive;

use serde_json::{Value, json};
use support::{Client, Implementation, Message, Result, Server};

use crate::jetstream::start;

/// Rounds of a few messages and one request of each kind. Without the rule, a request misses its messages in most rounds.
const ROUNDS: u64 = 20;

/// Messages that wait for a push consumer.
const WAITING: u64 = 3_000;

fn connect(server: &Server) -> Result<Client> {
    Client::connect(server.address(), "a")
}

/// Sends a request to the API, and returns the first message that arrives for any subscription.
fn request(client: &mut Client, subject: &str, body: &Value) -> Result<Message> {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    client.send_request(&format!("$JS.API.{subject}"), &[], body.as_bytes())?;
    client.next_message()
}

/// Sends a request to the API; the first message that arrives must be a response without an error.
fn ask(client: &mut Client, subject: &str, body: &Value) -> Result<Value> {
    let read = request(client, subject, body)?.expect_json();
    assert!(read["error"].is_null(), "{subject}: {read}");
    Ok(read)
}

/// Publishes numbered messages without reply subjects; returns when the server has read them.
fn publish(client: &mut Client, numbers: RangeInclusive<u64>) -> Result<()> {
    let lines = numbers.map(|number| format!("PUB s.{number} {}\r\n{number}\r\n", number.to_string().len()));
    client.send(lines.collect::<String>())
}

/// Creates the stream S, and a pull consumer `all`.
fn create(client: &mut Client, storage: &str) -> Result<()> {
    let stream = json!({ "name": "S", "subjects": ["s.>"], "storage": storage, "allow_direct": true });
    ask(client, "STREAM.CREATE.S", &stream)?;
    create_consumer(client, &json!({ "name": "all", "durable_name": "all", "ack_policy": "none" })).map(|_| ())
}

fn create_consumer(client: &mut Client, config: &Value) -> Result<Value> {
    let name = config["name"].as_str().expect("a name");
    ask(client, &format!("CONSUMER.CREATE.S.{name}"), &json!({ "stream_name": "S", "config": config }))
}

#[test]
fn responses_include_the_messages_before_the_request() -> Result<()> {
    let server = start(Implementation::NatsRs);
    let (mut publisher, mut other) = (connect(&server)?, connect(&server)?);
    create(&mut other, "file")?;
    let requests = [
        ("STREAM.INFO.S", "/state/messages"),
        ("STREAM.LIST", "/streams/0/state/messages"),
        ("CONSUMER.INFO.S.all", "/num_pending"),
        ("CONSUMER.LIST.S", "/consumers/0/num_pending"),
        ("STREAM.MSG.GET.S", "/message/seq"),
        ("CONSUMER.CREATE.S.new", "/delivered/stream_seq"),
    ];
    for round in 0..ROUNDS {
        for (place, (subject, path)) in (round * requests.len() as u64..).zip(requests) {
            let last = 2 * (place + 1);
            publish(&mut publisher, last - 1..=last)?;
            let config = json!({ "name": "new", "deliver_policy": "new", "inactive_threshold": 60_000_000_000_u64 });
            let body = match subject {
                "STREAM.MSG.GET.S" => json!({ "seq": last }),
                "CONSUMER.CREATE.S.new" => json!({ "stream_name": "S", "config": config }),
                _ => Value::Null,
            };
            let response = ask(&mut other, subject, &body)?;
            assert_eq!(response.pointer(path), Some(&json!(last)), "{subject}: {response}");
        }
        ask(&mut other, "CONSUMER.DELETE.S.new", &Value::Null)?;
    }
    publish(&mut publisher, 1..=2)?;
    let response = ask(&mut other, "STREAM.PURGE.S", &Value::Null)?;
    assert_eq!(response["purged"], 2 * (ROUNDS * requests.len() as u64 + 1), "{response}");
    Ok(())
}

#[test]
fn direct_gets_and_pull_requests_find_the_messages_before_them() -> Result<()> {
    let server = start(Implementation::NatsRs);
    let (mut publisher, mut other) = (connect(&server)?, connect(&server)?);
    create(&mut other, "file")?;
    for last in (1..=ROUNDS * 5).map(|round| round * 2) {
        publish(&mut publisher, last - 1..=last)?;
        let (subject, body, responses) = match last % 10 {
            2 => (format!("DIRECT.GET.S.s.{last}"), Value::Null, 1),
            4 => ("DIRECT.GET.S".to_owned(), json!({ "seq": last }), 1),
            6 => ("DIRECT.GET.S".to_owned(), json!({ "seq": last, "next_by_subj": "s.*" }), 1),
            8 => ("DIRECT.GET.S".to_owned(), json!({ "multi_last": ["s.1", format!("s.{last}")] }), 2),
            _ => ("CONSUMER.MSG.NEXT.S.all".to_owned(), json!({ "batch": 10, "no_wait": true }), 10),
        };
        let mut response = request(&mut other, &subject, &body)?;
        for _ in 1..responses {
            response = other.next_message()?;
        }
        assert_eq!(response.payload, last.to_string().as_bytes(), "{subject}: {response:?}");
        if responses == 2 {
            assert!(other.next_message()?.payload.is_empty(), "the end of the batch");
        }
    }
    Ok(())
}

#[test]
fn a_consumer_sends_its_messages_after_the_response() -> Result<()> {
    let server = start(Implementation::NatsRs);
    let mut client = connect(&server)?;
    client.subscribe("deliver")?;
    create(&mut client, "memory")?;
    publish(&mut client, 1..=WAITING)?;
    let mut config = json!({ "name": "P", "durable_name": "P", "ack_policy": "none", "deliver_subject": "deliver" });
    let expect_all = |client: &mut Client, change: &str| -> Result<()> {
        for number in 1..=WAITING {
            let message = client.next_message()?;
            assert_eq!(message.payload, number.to_string().as_bytes(), "after {change}: {message:?}");
        }
        Ok(())
    };
    create_consumer(&mut client, &config)?;
    expect_all(&mut client, "creating")?;
    ask(&mut client, "CONSUMER.RESET.S.P", &json!({ "seq": 1 }))?;
    expect_all(&mut client, "resetting")?;
    ask(&mut client, "CONSUMER.DELETE.S.P", &Value::Null)?;
    config["pause_until"] = json!("2200-01-01T00:00:00Z");
    create_consumer(&mut client, &config)?;
    ask(&mut client, "CONSUMER.PAUSE.S.P", &Value::Null)?;
    expect_all(&mut client, "resuming")
}
