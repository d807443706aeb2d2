//! What a server publishes for a client is no request on any other server, whatever maps or imports its subject there.

use serde_json::json;

use crate::links::client::{Client, json_of, sync, sync_all};
use crate::links::config::{ACCOUNTS, KINDS, Kind, hub, remote, remotes, spoke};
use crate::links::domains::jetstream;
use crate::links::network::{OURS, run};

/// ONE imports the API of TWO under a prefix, and maps a subject to a request.
const BANK: &str = r#"
    accounts {
        ONE {
            jetstream: enabled, users: [{ user: one, password: pw }]
            imports: [{ service: { account: TWO, subject: "$JS.API.>" }, to: "BANK.API.>" }]
            mappings: { "wipe": "BANK.API.STREAM.DELETE.LEDGER" }
        }
        TWO { jetstream: enabled, users: [{ user: two, password: pw }], exports: [{ service: "$JS.API.>" }] }
    }
    jetstream { store_dir: "@DIR@", domain: BANK }"#;

#[track_caller]
fn call(client: &Client, request: &str, body: &str) {
    let response = json_of(&client.request(request, body));
    assert!(response["error"].is_null(), "{request}: {response}");
}

/// Has the server of `worker` send an empty response to each subject. The stream LEDGER must outlast that.
fn respond_to(subjects: &[&str], worker: &Client, at_bank: &Client) {
    sync(worker, at_bank);
    call(worker, "BANK.API.STREAM.CREATE.LEDGER", r#"{"name":"LEDGER","storage":"memory"}"#);
    call(worker, "$JS.API.STREAM.CREATE.JOBS", r#"{"name":"JOBS","storage":"memory"}"#);
    let consumer = json!({"stream_name": "JOBS", "config": {"durable_name": "C", "ack_policy": "explicit"}});
    call(worker, "$JS.API.CONSUMER.CREATE.JOBS.C", &consumer.to_string());
    call(worker, "JOBS", "");
    let job = worker.request("$JS.API.CONSUMER.MSG.NEXT.JOBS.C", "");
    let (plain, member) = (at_bank.subscribe("done"), at_bank.subscribe("done workers"));
    sync(worker, at_bank);
    for subject in subjects.iter().chain(&["done"]) {
        worker.send(&format!("PUB {} {subject} 4\r\n+WPI\r\n", job.reply));
    }
    // Subscribers receive such responses as ever.
    assert_eq!([at_bank.next(&plain).subject, at_bank.next(&member).subject], ["done"; 2]);
    // Changes are executed in order.
    for _ in 0..2 {
        call(at_bank, "BANK.API.STREAM.PURGE.LEDGER", "");
    }
    call(at_bank, "BANK.API.STREAM.INFO.LEDGER", "");
}

const SUBJECTS: [&str; 2] = ["BANK.API.STREAM.DELETE.LEDGER", "wipe"];

#[test]
fn a_response_is_no_request_after_a_route_a_gateway_or_several_leafnodes() {
    run(OURS, KINDS, |network, kind| {
        let (a, b) = if kind == Kind::Leaf {
            (hub(""), hub(&remotes(&[remote("one", "A", "account: ONE")])))
        } else {
            (hub("") + "\n" + &kind.accepting(""), hub("") + "\n" + &kind.soliciting("A", ""))
        };
        let _between = [network.start("A", &[ACCOUNTS, &a]), network.start("B", &[ACCOUNTS, &b])];
        let near = network.start("NEAR", &[&jetstream("NEAR"), &spoke(&[remote("one", "B", "account: ONE")])]);
        let far = network.start("FAR", &[BANK, &spoke(&[remote("one", "A", "account: ONE")])]);
        let clients = [near.client("one"), far.client("one")];
        sync_all(&clients);
        respond_to(&SUBJECTS, &clients[0], &clients[1]);
    });
}

/// nats-server knows no mark, so only what looks like a request can be kept from it. That is logged and counted.
#[test]
fn a_response_is_no_request_on_a_hub() {
    run(OURS, &[("ours", SUBJECTS.len()), ("go", 1)], |network, (program, count)| {
        let far = network.start_program(program, "FAR", &[BANK, &hub("")], "");
        let near = network.start("NEAR", &[&jetstream("NEAR"), &spoke(&[remote("one", "FAR", "account: ONE")])]);
        respond_to(&SUBJECTS[..count], &near.client("one"), &far.client("one"));
        if !far.is_ours() {
            near.await_log(&format!("the first was for \"FAR\" on {:?}", SUBJECTS[0]));
        }
        let metrics = near.server.monitor("/metrics").unwrap().text();
        let line = metrics.lines().find(|line| line.starts_with("natsrs_withheld_messages")).unwrap();
        assert!(line.ends_with(if far.is_ours() { " 0" } else { " 1" }), "{line}");
    });
}
