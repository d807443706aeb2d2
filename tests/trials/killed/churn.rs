//! Streams that are made and deleted while the server dies: each of them is there as a whole, or not at all.

use serde_json::{Value, json};
use support::{Client, Random, Server};

/// Streams that are deleted at once.
const STREAMS: u64 = 3;
/// Consumers of each.
const CONSUMERS: u64 = 16;

fn connect(server: &Server) -> Client {
    Client::connect(server.address(), "").expect("a connection")
}

/// Sends a request to the API without waiting.
fn send(client: &mut Client, request: &str, body: &Value) {
    client
        .send_request(&format!("$JS.API.{request}"), &[], body.to_string().as_bytes())
        .expect("the connection is open");
}

fn fill(client: &mut Client, stream: &str) {
    client.expect_api(&format!("STREAM.CREATE.{stream}"), &json!({ "name": stream, "subjects": [stream] }));
    for consumer in 0..CONSUMERS {
        let config = json!({ "name": consumer.to_string(), "durable_name": consumer.to_string() });
        let request = json!({ "stream_name": stream, "config": config });
        send(client, &format!("CONSUMER.CREATE.{stream}.{consumer}"), &request);
    }
    for _ in 0..CONSUMERS {
        let response = client.next_message().expect("a response").json();
        assert!(response["error"].is_null(), "{response}");
    }
}

/// Kills a server `kills` times while it deletes and makes streams. `cut` is called before each start.
pub(crate) fn run(server: &mut Server, kills: u64, seed: u64, mut cut: impl FnMut()) {
    let mut random = Random::new(seed);
    for kill in 0..kills {
        let mut client = connect(server);
        for stream in 0..STREAMS {
            fill(&mut client, &format!("D{stream}"));
        }
        // These stay, and only the journal has synced them.
        fill(&mut client, "KEPT");
        client.expect_api("STREAM.CREATE.MADE", &json!({ "name": "MADE" }));
        for stream in 0..STREAMS {
            send(&mut client, &format!("STREAM.DELETE.D{stream}"), &json!({}));
            let name = format!("M{stream}");
            send(&mut client, &format!("STREAM.CREATE.{name}"), &json!({ "name": name, "subjects": [name] }));
        }
        for _ in 0..random.below(2 * STREAMS) {
            client.next_message().expect("a response").expect_json();
        }
        server.kill().expect("it runs");
        cut();
        server.restart().expect("it starts again");

        let mut client = connect(server);
        for kept in ["KEPT", "MADE"] {
            client.expect_api(&format!("STREAM.INFO.{kept}"), &json!({}));
        }
        let list = client.expect_api("STREAM.LIST", &json!({}));
        assert!(list["offline"].is_null() && list["missing"].is_null(), "kill {kill}: {list}");
        for stream in list["streams"].as_array().into_iter().flatten() {
            let name = stream["config"]["name"].as_str().expect("a name");
            let consumers = if name.starts_with('M') { 0 } else { CONSUMERS };
            assert_eq!(stream["state"]["consumer_count"], consumers, "kill {kill}: {stream}");
            client.expect_api(&format!("STREAM.DELETE.{name}"), &json!({}));
        }
    }
}
