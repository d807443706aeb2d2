//! `nats-rs service` against a service that speaks the discovery protocol.

use std::thread::JoinHandle;

use support::{Client, Server};

use crate::tools::run::{run_as, start};

const PING: &str =
    r#"{"type":"io.nats.micro.v1.ping_response","name":"calc","id":"I1","version":"1.2.3","metadata":{"k":"v"}}"#;
const INFO: &str = r#"{"type":"io.nats.micro.v1.info_response","name":"calc","id":"I1","version":"1.2.3","metadata":null,
"description":"adds","endpoints":[{"name":"add","subject":"calc.add","queue_group":"q","metadata":null}]}"#;
const STATS: &str = r#"{"type":"io.nats.micro.v1.stats_response","name":"calc","id":"I1","version":"1.2.3","metadata":null,
"started":"2024-01-01T00:00:00Z","endpoints":[{"name":"add","subject":"calc.add","queue_group":"q","num_requests":3,
"num_errors":1,"last_error":"no","processing_time":3000000,"average_processing_time":1000000,"data":{"z":1}}]}"#;

const REFUSAL: &str = "NATS/1.0\r\nNats-Service-Error: no numbers\r\nNats-Service-Error-Code: 400\r\n\r\n";

/// A service in the account of user `a`, which answers so many messages and ends.
fn serve(server: &Server, messages: usize) -> JoinHandle<()> {
    let mut client = Client::connect(server.address(), "a").expect("accepted");
    client.send("SUB $SRV.> 1\r\nSUB calc.add 2\r\n").expect("subscribed");
    std::thread::spawn(move || {
        for _ in 0..messages {
            answer(&mut client);
        }
    })
}

fn answer(client: &mut Client) {
    let request = client.next_message().expect("a message");
    if request.subject == "calc.add" && request.payload.is_empty() {
        return client.publish_with_block(&request.reply, "", REFUSAL, b"").expect("connected");
    }
    let body = match request.subject.split('.').nth(1) {
        Some("PING") => PING,
        Some("INFO") => INFO,
        Some("STATS") => STATS,
        _ => "seven",
    };
    client.publish(&request.reply, "", &[], body.as_bytes()).expect("connected");
}

#[test]
fn services_are_found_shown_measured_and_asked() {
    let server = start("");
    // One answer each for ls, ping, stats; two each for info and both times req.
    let service = serve(&server, 9);
    let list = run_as("a", &server, &["service", "ls", "-o", "json"]).json();
    assert_eq!((&list[0]["name"], &list[0]["endpoints"][0]["subject"]), (&"calc".into(), &"calc.add".into()));
    let ping = run_as("a", &server, &["service", "ping"]);
    assert!(ping.status == 0 && ping.stdout.starts_with("calc I1 ") && ping.stdout.contains("rtt="), "{ping:?}");
    let stats = run_as("a", &server, &["service", "stats", "calc"]);
    assert!(stats.stdout.contains("3 requests, 1 error, 3.00ms of processing"), "{stats:?}");
    let info = run_as("a", &server, &["service", "info", "calc", "-o", "json"]);
    assert!(info.stdout.contains(r#""data": {"z":1}"#), "{info:?}");
    let info = info.json();
    assert_eq!(
        (&info["info"]["description"], &info["stats"]["endpoints"][0]["data"]["z"]),
        (&"adds".into(), &1.into())
    );
    let answer = run_as("a", &server, &["service", "req", "calc", "add", "3+4", "--raw"]);
    assert_eq!((answer.status, answer.stdout.as_str()), (0, "seven\n"), "{answer:?}");
    let refused = run_as("a", &server, &["service", "req", "calc", "add", "", "--raw"]);
    assert_eq!(refused.status, 1, "{refused:?}");
    assert!(refused.stderr.contains("responded with an error: no numbers (400)"), "{refused:?}");
    service.join().expect("all were answered");
}

#[test]
fn an_unknown_endpoint_is_named_with_those_there_are() {
    let server = start("");
    let service = serve(&server, 1);
    let run = run_as("a", &server, &["service", "req", "calc", "subtract", "x"]);
    assert_eq!(run.status, 3, "{run:?}");
    assert!(run.stderr.contains("hint: it has add"), "{run:?}");
    service.join().expect("answered");
}

#[test]
fn no_service_is_an_empty_list_or_not_found() {
    let server = start("");
    let list = run_as("a", &server, &["service", "ls", "-o", "json"]);
    assert_eq!((list.status, list.stdout.as_str()), (0, "[]\n"), "{list:?}");
    for words in [&["service", "info", "calc"][..], &["service", "stats", "calc"], &["service", "ping"]] {
        let run = run_as("a", &server, words);
        assert_eq!(run.status, 3, "{run:?}");
    }
}
