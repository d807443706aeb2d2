//! Requests that remove messages and arrive together: each gets its own response, when the bytes have left the files.

use std::fs;

use serde_json::{Value, json};
use support::{Implementation, Launch, Server, publication};

use super::client::Client;

const COUNT: usize = 20;

fn start() -> (Server, Client) {
    let config = "jetstream { store_dir: \"@DIR@/js\" }".to_owned();
    let server = Launch::new(Implementation::NatsRs).config(config).start().expect("the server starts");
    let client = Client::connect(&server);
    (server, client)
}

/// Sends requests in one write, and returns their responses in the same order.
fn ask_at_once(client: &mut Client, requests: impl Iterator<Item = (String, Value)>) -> Vec<Value> {
    let mut replies = Vec::new();
    let mut bytes = Vec::new();
    for (request, body) in requests {
        let reply = client.0.new_reply();
        bytes.extend(publication(&format!("$JS.API.{request}"), &reply, b"", body.to_string().as_bytes()));
        replies.push(reply);
    }
    client.0.peer().send(bytes).expect("the connection is open");
    let mut responses = vec![Value::Null; replies.len()];
    for _ in &replies {
        let response = client.0.next_message().expect("a response");
        responses[replies.iter().position(|reply| *reply == response.subject).expect("its request")] = response.json();
    }
    responses
}

fn count_secrets(server: &Server, stream: &str) -> usize {
    let files =
        fs::read_dir(server.folder().join(format!("js/jetstream/$G/streams/{stream}/msgs"))).expect("it exists");
    let paths = files.map(|file| file.expect("the disk works").path());
    let blocks = paths.filter(|path| path.extension().is_some_and(|it| it == "blk"));
    blocks.map(|path| String::from_utf8_lossy(&fs::read(path).expect("it stays")).matches("Secret").count()).sum()
}

#[test]
fn purges_at_once_have_their_own_outcomes() {
    let (server, mut client) = start();
    for number in 0..COUNT {
        let name = format!("S{number}");
        client.api(&format!("STREAM.CREATE.{name}"), &json!({"name": name, "deny_purge": number == 7}));
        for _ in 0..number % 3 {
            client.publish(&name, "Secret: 1\r\n");
        }
    }
    let responses = ask_at_once(&mut client, (0..=COUNT).map(|number| (format!("STREAM.PURGE.S{number}"), json!({}))));
    assert_eq!(responses[COUNT]["error"]["err_code"], 10059);
    for (number, response) in responses[..COUNT].iter().enumerate() {
        assert_eq!(response["error"].is_object(), number == 7, "{number}: {response}");
        assert!(number == 7 || response["purged"] == number % 3, "{number}: {response}");
        assert_eq!(count_secrets(&server, &format!("S{number}")), usize::from(number == 7));
    }
}

#[test]
fn erasures_at_once_have_their_own_outcomes() {
    let (server, mut client) = start();
    for name in ["S", "T"] {
        client.api(&format!("STREAM.CREATE.{name}"), &json!({"name": name}));
        for _ in 0..COUNT {
            client.publish(name, "Secret: 1\r\n");
        }
    }
    let mut requests: Vec<_> = (2..=COUNT).rev().map(|seq| ("S", seq)).collect();
    requests.insert(5, ("T", 1));
    requests.insert(10, ("S", COUNT + 1));
    requests.push(("S", 2));
    let erasures = requests.iter().map(|(name, seq)| (format!("STREAM.MSG.DELETE.{name}"), json!({"seq": seq})));
    let responses = ask_at_once(&mut client, erasures);
    let failed = requests.iter().zip(&responses).filter(|(_, response)| response["success"] != true);
    assert_eq!(failed.map(|(request, _)| *request).collect::<Vec<_>>(), [("S", COUNT + 1), ("S", 2)]);
    assert_eq!(["S", "T"].map(|name| count_secrets(&server, name)), [1, COUNT - 1]);
}
