//! Streams that are made and deleted while the server dies: each of them is there as a whole, or not at all.

use serde_json::{Value, json};
use support::{Peer, Random, Server};

/// Streams that are deleted at once.
const STREAMS: u64 = 3;
/// Consumers of each.
const CONSUMERS: u64 = 16;

struct Client(Peer);

impl Client {
    fn connect(server: &Server) -> Self {
        let mut peer = server.connect().expect("a connection");
        peer.send("SUB _C 1\r\n").expect("the connection is open");
        Self(peer)
    }

    fn send(&mut self, subject: &str, body: &Value) {
        let body = body.to_string();
        self.0.send(format!("PUB $JS.API.{subject} _C {}\r\n{body}\r\n", body.len())).expect("the connection is open");
    }

    fn answer(&mut self) -> Value {
        serde_json::from_slice(&self.0.read_message().expect("an answer").payload).expect("JSON")
    }

    fn ask(&mut self, subject: &str, body: &Value) -> Value {
        self.send(subject, body);
        let answer = self.answer();
        assert!(answer["error"].is_null(), "{subject}: {answer}");
        answer
    }

    fn fill(&mut self, stream: &str) {
        self.ask(&format!("STREAM.CREATE.{stream}"), &json!({ "name": stream, "subjects": [stream] }));
        for consumer in 0..CONSUMERS {
            let config = json!({ "name": consumer.to_string(), "durable_name": consumer.to_string() });
            let request = json!({ "stream_name": stream, "config": config });
            self.send(&format!("CONSUMER.CREATE.{stream}.{consumer}"), &request);
        }
        for _ in 0..CONSUMERS {
            let answer = self.answer();
            assert!(answer["error"].is_null(), "{answer}");
        }
    }
}

/// Kills a server `kills` times while it deletes and makes streams. `cut` is called before each start.
pub(crate) fn run(server: &mut Server, kills: u64, seed: u64, mut cut: impl FnMut()) {
    let mut random = Random::new(seed);
    for kill in 0..kills {
        let mut client = Client::connect(server);
        for stream in 0..STREAMS {
            client.fill(&format!("D{stream}"));
        }
        // These stay, and only the journal has synced them.
        client.fill("KEPT");
        client.ask("STREAM.CREATE.MADE", &json!({ "name": "MADE" }));
        for stream in 0..STREAMS {
            client.send(&format!("STREAM.DELETE.D{stream}"), &json!({}));
            let name = format!("M{stream}");
            client.send(&format!("STREAM.CREATE.{name}"), &json!({ "name": name, "subjects": [name] }));
        }
        for _ in 0..random.below(2 * STREAMS) {
            client.answer();
        }
        server.kill().expect("it runs");
        cut();
        server.restart().expect("it starts again");

        let mut client = Client::connect(server);
        for kept in ["KEPT", "MADE"] {
            client.ask(&format!("STREAM.INFO.{kept}"), &json!({}));
        }
        let list = client.ask("STREAM.LIST", &json!({}));
        assert!(list["offline"].is_null() && list["missing"].is_null(), "kill {kill}: {list}");
        for stream in list["streams"].as_array().into_iter().flatten() {
            let name = stream["config"]["name"].as_str().expect("a name");
            let consumers = if name.starts_with('M') { 0 } else { CONSUMERS };
            assert_eq!(stream["state"]["consumer_count"], consumers, "kill {kill}: {stream}");
            client.ask(&format!("STREAM.DELETE.{name}"), &json!({}));
        }
    }
}
