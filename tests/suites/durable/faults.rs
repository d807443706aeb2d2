//! What a server does when the disk is full, or more comes than it takes.

use std::time::Duration;

use serde_json::{Value, json};
use support::{Implementation, Launch, MountedImage, publication, wait_until};

use crate::durable::client::Client;

const PATIENCE: Duration = Duration::from_secs(30);
/// What a message has for a body.
const BODY: usize = 64 << 10;
/// An image that is filled fast.
const IMAGE_BYTES: u64 = 24 << 20;

/// Publishes `len` bytes, and returns the acknowledgement or the error.
pub(crate) fn publish(client: &mut Client, subject: &str, len: usize) -> Value {
    client.0.ask(subject, &vec![b'x'; len]).expect("a response").expect_json()
}

/// Publishes until the disk is full; returns the last sequence that was acknowledged.
fn fill(client: &mut Client) -> u64 {
    let mut last = 0;
    for _ in 0..IMAGE_BYTES {
        let ack = publish(client, "full.a", BODY);
        if ack["error"].is_null() {
            last = ack["seq"].as_u64().expect("a sequence");
        } else {
            assert_eq!(ack["error"]["err_code"], 10047, "{ack}");
            return last;
        }
    }
    panic!("the disk never gets full");
}

#[test]
fn a_full_disk_is_told_at_once_and_is_no_end() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let Some(disk) = MountedImage::new(folder.path(), IMAGE_BYTES).expect("the folder can be written") else {
        return;
    };
    let config = format!("jetstream {{ store_dir: \"{}\", max_file: 1G }}", disk.place().join("js").display());
    let mut server = Launch::new(Implementation::NatsRs).config(config).start().expect("the server starts");
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.FULL", &json!({"name": "FULL", "subjects": ["full.>"]}));
    let last = fill(&mut client);
    assert!(last > 10, "{last} messages fit");
    // Others are refused as well, at once, and everything else goes on.
    assert_eq!(publish(&mut client, "full.b", BODY)["error"]["err_code"], 10047);
    client.api("STREAM.MSG.GET.FULL", &json!({"seq": 1}));
    client.api("STREAM.MSG.GET.FULL", &json!({"seq": last}));
    let info = client.api("STREAM.INFO.FULL", &json!({}));
    assert_eq!(info["state"]["messages"], json!(last), "what was acknowledged is there, and nothing else");
    client.api("STREAM.PURGE.FULL", &json!({"keep": 2}));
    let ack = publish(&mut client, "full.c", BODY);
    let again = ack["seq"].as_u64().unwrap_or_else(|| panic!("writing goes on: {ack}"));
    assert!(again > last, "{again} was not given before");
    server.stop().expect("it stops");
    server.restart().expect("it starts again");
    let mut client = Client::connect(&server);
    for seq in [last - 1, last, again] {
        client.api("STREAM.MSG.GET.FULL", &json!({"seq": seq}));
    }
    drop(server);
}

#[test]
fn more_messages_than_may_wait_are_stored_all_the_same() {
    let config = "jetstream { store_dir: \"@DIR@/js\", max_buffered_msgs: 10 }";
    let server = Launch::new(Implementation::NatsRs).config(config).start().expect("the server starts");
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.S", &json!({"name": "S", "subjects": ["s"]}));
    let message = publication("s", &client.0.new_reply(), b"", b"x");
    client.0.send(message.repeat(500)).expect("the connection is open");
    let answers: Vec<Value> = (0..500).map(|_| client.0.next_message().expect("a response").expect_json()).collect();
    assert!(answers.iter().zip(1..).all(|(answer, seq)| answer["seq"] == seq), "{answers:?}");
    let info = client.api("STREAM.INFO.S", &json!({}));
    assert_eq!(info["state"]["messages"], json!(500));
}

#[test]
fn more_requests_than_may_wait_are_forgotten_and_told_of() {
    let config = "http: 127.0.0.1:@HTTP_PORT@
        jetstream { store_dir: \"@DIR@/js\", request_queue_limit: 10 }
        accounts { A { jetstream: enabled, users: [{user: a, password: a}] }, $SYS { users: [{user: s, password: s}] } }
        no_auth_user: a";
    let server = Launch::new(Implementation::NatsRs).config(config).start().expect("the server starts");
    let mut system = support::Client::connect(server.address(), "s").expect("the password is right");
    let advisories = system.subscribe("$JS.EVENT.ADVISORY.API.LIMIT_REACHED").expect("the connection is open");
    let mut peer = server.connect().expect("a connection");
    let requests: String =
        (0..400).map(|number| format!("PUB $JS.API.STREAM.CREATE.S{number} _INBOX.none 2\r\n{{}}\r\n")).collect();
    peer.send(requests).expect("the connection is open");
    let told = system.next(&advisories).expect("an advisory").json();
    assert_eq!(told["type"], "io.nats.jetstream.advisory.v1.api_limit_reached");
    assert!(told["dropped"].as_u64().is_some_and(|dropped| dropped >= 10), "{told}");
    // A request meanwhile could be forgotten as well.
    peer.ping().expect("all of them were read");
    wait_until("the requests that were not forgotten", PATIENCE, || {
        let report = server.monitor("/jsz")?;
        let report: Value = serde_json::from_slice(&report.body).expect("JSON");
        Ok(report["api"]["inflight"].as_u64().is_none_or(|count| count == 0).then_some(()))
    })
    .expect("they are answered");
    let mut client = Client::connect(&server);
    client.api("STREAM.CREATE.S", &json!({"name": "S", "subjects": ["s"]}));
}
