//! Stores that an earlier nats-rs has written, stopped or killed, plain or encrypted: everything in them is as it was, and goes on.

use serde_json::{Value, json};
use support::Implementation;

use crate::durable::client::Client;
use crate::durable::fixture::Fixture;
use crate::durable::{consumer_facts, facts, start};

/// FNV-1a of 64 bits, which the fixtures tell messages by.
fn digest(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3))
}

/// A configuration without what each version adds for itself.
fn config(info: &Value) -> Value {
    let mut config = info["config"].clone();
    config.as_object_mut().expect("a configuration").remove("metadata");
    config
}

fn check_messages(client: &mut Client, stream: &str, expected: &Value, what: &str) {
    for message in expected.as_array().expect("a list") {
        let found = client.api(&format!("STREAM.MSG.GET.{stream}"), &json!({ "seq": message[0] }))["message"].clone();
        let part = |key: &str| found[key].as_str().unwrap_or_default().to_owned();
        let text = ["subject", "time", "hdrs", "data"].map(part).join("\n");
        assert_eq!(json!(digest(&text)), message[1], "{what}: {stream}, {found}");
    }
}

fn check_consumers(client: &mut Client, stream: &str, expected: &Value, what: &str) {
    for consumer in expected.as_array().expect("a list") {
        let name = consumer["name"].as_str().expect("a name");
        let info = client.api(&format!("CONSUMER.INFO.{stream}.{name}"), &json!({}));
        assert_eq!(consumer_facts(&info), consumer_facts(consumer), "{what}: {stream}, {name}");
        assert_eq!(config(&info), config(consumer), "{what}: {stream}, {name}");
        for key in ["paused", "created"] {
            assert_eq!(info[key], consumer[key], "{what}: {stream}, {name}, {key}");
        }
    }
}

#[test]
fn what_an_earlier_version_has_stored_opens_whole() {
    for name in ["rs-store-stopped", "rs-store-killed", "rs-store-killed-sealed"] {
        let fixture = Fixture::unpack(name);
        let keys = if name.ends_with("sealed") { "cipher: chachapoly, key: fixture-key, " } else { "" };
        let jetstream = format!("{keys}store_dir: \"{}\"", fixture.folder().display());
        let mut server = start(Implementation::NatsRs, &jetstream);
        for round in ["taken over", "started again"] {
            let what = format!("{name}, {round}");
            let mut client = Client::connect(&server);
            let names = client.api("STREAM.NAMES", &json!({}))["streams"].clone();
            let streams = fixture.all_streams();
            assert_eq!(names, json!(streams.keys().collect::<Vec<_>>()), "{what}");
            for (stream, truth) in streams {
                let info = client.api(&format!("STREAM.INFO.{stream}"), &json!({ "subjects_filter": ">" }));
                assert_eq!(facts(&info["state"]), facts(&truth["state"]), "{what}: {stream}");
                assert_eq!(info["state"]["subjects"], truth["state"]["subjects"], "{what}: {stream}");
                assert_eq!(config(&info), config(truth), "{what}: {stream}");
                assert_eq!(info["created"], truth["created"], "{what}: {stream}");
                check_messages(&mut client, stream, &truth["messages"], &what);
                check_consumers(&mut client, stream, &truth["consumers"], &what);
            }
            assert!(!server.log().contains("[ERR]") && !server.log().contains("lost"), "{what}: {}", server.log());
            server.kill().expect("it runs");
            server.restart().expect("it starts again");
        }
        let mut client = Client::connect(&server);
        client.publish("log.1", "Nats-Msg-Id: id-300\r\n");
        assert_eq!(client.api("STREAM.INFO.LOG", &json!({}))["state"]["last_seq"], 300, "{name}: the id is known");
    }
}
