//! So many streams with a waiting publisher that they share their syncs: each has what it acknowledged, and not what it erased.

use std::collections::BTreeMap;

use data_encoding::BASE64;
use serde_json::json;
use support::{Client, Random, Server};

pub(crate) const STREAMS: usize = 24;
/// Rounds of one message for each stream before a kill, at most.
const ROUNDS_MAX: u64 = 30;

fn connect(server: &Server) -> Client {
    Client::connect(server.address(), "").expect("a connection")
}

/// Creates the streams. Every third one has small blocks, which its limit removes.
pub(crate) fn create(client: &mut Client) {
    for stream in 0..STREAMS {
        let max_bytes = if stream % 3 == 0 { 60_000 } else { -1 };
        client.expect_api(
            &format!("STREAM.CREATE.S{stream}"),
            &json!({ "name": format!("S{stream}"), "max_bytes": max_bytes }),
        );
    }
}

/// Sends one message to each stream, all at once.
fn send_round(client: &mut Client, payload: &str) {
    let publication =
        |stream| support::publication(&format!("S{stream}"), &client.new_reply(), b"", payload.as_bytes());
    let bytes = Vec::from_iter((0..STREAMS).flat_map(publication));
    client.peer().send(bytes).expect("the connection is open");
}

/// Stores one message in each stream. Returns their sequences by stream.
pub(crate) fn publish_round(client: &mut Client, payload: &str) -> BTreeMap<String, u64> {
    send_round(client, payload);
    let read = |_| {
        let ack = client.next_message().expect("an acknowledgement").json();
        assert!(ack["error"].is_null(), "{ack}");
        (ack["stream"].as_str().expect("a name").to_owned(), ack["seq"].as_u64().expect("a sequence"))
    };
    (0..STREAMS).map(read).collect()
}

/// Kills a server `kills` times while its streams store messages. `cut` is called before each start.
pub(crate) fn run(server: &mut Server, kills: u64, seed: u64, mut cut: impl FnMut()) {
    let mut random = Random::new(seed);
    create(&mut connect(server));
    for kill in 0..kills {
        let mut client = connect(server);
        let secret = publish_round(&mut client, "a secret")["S1"];
        let payload = format!("{kill:2000}");
        let mut acknowledged = BTreeMap::new();
        for round in 0..4 + random.below(ROUNDS_MAX) {
            acknowledged = publish_round(&mut client, &payload);
            if round == 1 {
                client.expect_api("STREAM.MSG.DELETE.S1", &json!({ "seq": secret }));
            }
        }
        send_round(&mut client, "never acknowledged");
        server.kill().expect("it is running");
        cut();
        server.restart().expect("the server starts again");

        let mut client = connect(server);
        for (stream, seq) in acknowledged {
            let message = client.expect_api(&format!("STREAM.MSG.GET.{stream}"), &json!({ "seq": seq }));
            assert_eq!(message["message"]["data"], BASE64.encode(payload.as_bytes()), "kill {kill}: {stream}");
            let state = client.expect_api(&format!("STREAM.INFO.{stream}"), &json!({}))["state"].take();
            assert!(state["lost"].is_null(), "kill {kill}: {stream}: {state}");
        }
        let found = client.api("STREAM.MSG.GET.S1", &json!({ "seq": secret })).expect("a response");
        assert_eq!(found["error"]["err_code"], 10037, "kill {kill}: the erasure is undone");
        assert!(!server.log().contains("part of the journal"), "{}", server.log());
    }
}
