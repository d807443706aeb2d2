//! Many streams, and as many clients as come, with few open files.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use support::{Implementation, Launch, Peer, wait_until};

use crate::durable::client::Client;

const OPEN_FILES_MAX: u32 = 200;
const STREAMS: usize = 250;
const CLIENTS: usize = 220;

/// Publishes a message to every stream at once, and awaits all acknowledgements.
fn publish_to_all(Client(client): &mut Client, seq: u64) {
    let reply = client.new_reply();
    let messages: String = (0..STREAMS).map(|stream| format!("PUB s.{stream} {reply} 1\r\nx\r\n")).collect();
    client.send(messages).expect("the connection is open");
    let mut acknowledged = BTreeSet::new();
    while acknowledged.len() < STREAMS {
        let ack = client.response(&reply).expect("an acknowledgement comes").json();
        assert_eq!(ack["seq"], seq, "{ack}");
        acknowledged.insert(ack["stream"].to_string());
    }
}

#[test]
#[cfg(unix)]
fn neither_streams_nor_clients_use_up_the_open_files() {
    let launch = Launch::new(Implementation::NatsRs).config("jetstream { store_dir: \"@DIR@/js\" }");
    // Each network thread has descriptors of its own, so a large machine would leave none of so few for clients.
    let mut server =
        launch.environment("GOMAXPROCS", "2").open_files_max(OPEN_FILES_MAX).start().expect("the server starts");
    let mut client = Client::connect(&server);
    for stream in 0..STREAMS {
        let name = format!("S{stream}");
        client.api(&format!("STREAM.CREATE.{name}"), &json!({ "name": name, "subjects": [format!("s.{stream}")] }));
    }
    publish_to_all(&mut client, 1);
    // Those for whom there is no room are turned away, as many as come.
    let clients: Vec<Peer> = (0..CLIENTS).filter_map(|_| server.connect().ok()).collect();
    assert!(clients.len() > 50 && clients.len() < CLIENTS, "{}", clients.len());
    publish_to_all(&mut client, 2);
    client.api("STREAM.CREATE.LAST", &json!({ "name": "LAST", "subjects": ["last"] }));
    drop(clients);
    server.kill().expect("it runs");
    server.restart().expect("it starts again");
    // A server lets clients in before its streams are open, if that takes over 5 s.
    let recovered = || Ok((server.log().matches("to start JetStream").count() == 2).then_some(()));
    wait_until("the recovery", Duration::from_secs(50), recovered).expect("it ends");
    publish_to_all(&mut Client::connect(&server), 3);
}
