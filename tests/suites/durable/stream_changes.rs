//! Updates and deletions of streams that arrive together. The server may handle them in any order.

use std::fs;

use serde_json::{Value, json};
use support::{Implementation, Server, publication};

use super::client::Client;
use super::start;

const STREAMS: usize = 12;
const NOT_FOUND: u64 = 10059;

/// The subject after `$JS.API.`, and the body.
type Request = (String, Value);

fn declare(verb: &str, number: usize, mut config: Value) -> Request {
    config["name"] = json!(format!("S{number}"));
    (format!("STREAM.{verb}.S{number}"), config)
}

fn plain(verb: &str, number: usize) -> Request {
    (format!("STREAM.{verb}.S{number}"), json!({}))
}

/// Sends requests in one write. Returns the responses in their order.
fn at_once(server: &Server, requests: impl IntoIterator<Item = Request>) -> Vec<Value> {
    let mut client = Client::connect(server).0;
    let mut bytes = Vec::new();
    let mut replies = Vec::new();
    for (subject, body) in requests {
        let reply = client.new_reply();
        bytes.extend(publication(&format!("$JS.API.{subject}"), &reply, b"", body.to_string().as_bytes()));
        replies.push(reply);
    }
    client.peer().send(bytes).expect("the connection is open");
    replies.iter().map(|reply| client.wait_for(reply, |it| it.subject == *reply).expect("a response").json()).collect()
}

/// Returns the error codes of a request for each stream; 0 for success.
fn for_all(server: &Server, request: impl Fn(usize) -> Request) -> Vec<u64> {
    at_once(server, (0..STREAMS).map(request)).iter().map(code).collect()
}

fn code(response: &Value) -> u64 {
    response["error"]["err_code"].as_u64().unwrap_or(0)
}

fn count(codes: &[u64], wanted: u64) -> usize {
    codes.iter().filter(|code| **code == wanted).count()
}

/// Starts a server whose streams have one message each.
fn with_streams() -> Server {
    let server = start(Implementation::NatsRs, "store_dir: \"@DIR@/js\", max_file_store: 3000000");
    assert_eq!(for_all(&server, |number| declare("CREATE", number, json!({}))), [0; STREAMS]);
    let mut client = Client::connect(&server);
    for number in 0..STREAMS {
        client.publish(&format!("S{number}"), "Some: header\r\n");
    }
    server
}

/// Checks the info of each stream, before and after a kill.
fn check_infos(server: &mut Server, holds: impl Fn(usize, &Value) -> bool) {
    let check = |server: &Server| {
        for (number, info) in at_once(server, (0..STREAMS).map(|number| plain("INFO", number))).iter().enumerate() {
            assert!(holds(number, info), "S{number}: {info}");
        }
    };
    check(server);
    server.kill().expect("it runs");
    server.restart().expect("it starts again");
    check(server);
}

#[test]
fn one_of_many_updates_gets_a_subject() {
    let mut server = with_streams();
    let codes = for_all(&server, |number| declare("UPDATE", number, json!({ "subjects": ["wanted"] })));
    assert_eq!((count(&codes, 0), count(&codes, 10065)), (1, STREAMS - 1), "{codes:?}");
    check_infos(&mut server, |number, info| {
        code(info) == 0 && (info["config"]["subjects"][0] == "wanted") == (codes[number] == 0)
    });
}

#[test]
fn updates_reserve_the_last_bytes_once() {
    let mut server = with_streams();
    let codes = for_all(&server, |number| declare("UPDATE", number, json!({ "max_bytes": 900_000 })));
    assert_eq!((count(&codes, 0), count(&codes, 10047)), (3, STREAMS - 3), "{codes:?}");
    assert_eq!(Client::connect(&server).api("INFO", &json!({}))["reserved_storage"], 2_700_000);
    check_infos(&mut server, |number, info| {
        info["config"]["max_bytes"] == if codes[number] == 0 { 900_000 } else { -1 }
    });
}

#[test]
fn updates_make_no_cycle_of_sources() {
    let server = with_streams();
    let from_partner = |number: usize| json!({ "sources": [{ "name": format!("S{}", number ^ 1) }] });
    let codes = for_all(&server, |number| declare("UPDATE", number, from_partner(number)));
    assert!(codes.chunks(2).all(|pair| count(pair, 0) == 1), "{codes:?}");
}

#[test]
fn a_failed_write_leaves_its_subject_and_bytes_to_another_update() {
    let server = with_streams();
    let last = STREAMS - 1;
    for number in 0..last {
        let staging = server.folder().join(format!("js/jetstream/$G/streams/S{number}/meta.inf.tmp"));
        fs::create_dir(staging).expect("the folder is ours");
    }
    let wanted = json!({ "subjects": ["wanted"], "max_bytes": 2_000_000 });
    let codes = for_all(&server, |number| declare("UPDATE", number, wanted.clone()));
    assert_eq!((codes[last], count(&codes, 0)), (0, 1), "{codes:?}");
    // These are independent of each other.
    let codes = for_all(&server, |number| declare("UPDATE", number, json!({ "max_bytes": 1000 })));
    assert_eq!((codes[last], count(&codes, 10069)), (0, last), "{codes:?}");
    assert_eq!(Client::connect(&server).api("INFO", &json!({}))["reserved_storage"], 1000);
}

#[test]
fn all_streams_of_an_account_are_deleted_at_once() {
    let mut server = with_streams();
    let responses = at_once(&server, (0..2 * STREAMS).map(|number| plain("DELETE", number % STREAMS)));
    let codes: Vec<u64> = responses.iter().map(code).collect();
    assert_eq!((count(&codes, 0), count(&codes, NOT_FOUND)), (STREAMS, STREAMS), "{codes:?}");
    assert!(!server.folder().join("js/jetstream/$G").exists());
    check_infos(&mut server, |_, info| code(info) == NOT_FOUND);
}

#[test]
fn deletions_beside_updates_and_creations_leave_only_new_streams() {
    let mut server = with_streams();
    let deletions = (0..STREAMS).map(|number| plain("DELETE", number));
    let declarations =
        |verb: &'static str| (0..STREAMS).map(move |number| declare(verb, number, json!({ "description": verb })));
    let responses = at_once(&server, deletions.chain(declarations("UPDATE")).chain(declarations("CREATE")));
    check_infos(&mut server, |number, info| {
        let [deleted, updated, created] = [0, 1, 2].map(|part| code(&responses[part * STREAMS + number]));
        assert!(deleted == 0 && [0, NOT_FOUND].contains(&updated), "{deleted}, {updated}");
        if created == 0 { info["state"]["last_seq"] == 0 } else { created == 10058 && code(info) == NOT_FOUND }
    });
}
