//! Requests to other accounts: clients receive every response, and "no responders" only if there is no subscriber.

use serde_json::json;
use support::Client;

use crate::advisories::{connect, create_consumer, create_stream, messages_of, start};

/// `B` has JetStream under the prefix `x`, and `N` that of single requests.
const CONFIG: &str = r#"
jetstream { store_dir: "@DIR@/store" }
accounts {
  A {
    jetstream: enabled
    users: [{user: a, password: p}]
    exports: [{service: "$JS.API.>", response: stream}, {service: "data.>"}, {service: "talk"}]
    imports: [{service: {account: B, subject: "deliveries"}}]
  }
  B {
    users: [{user: b, password: p}]
    exports: [{service: "deliveries"}]
    imports: [
      {service: {account: A, subject: "$JS.API.>"}, to: "x.>"}
      {service: {account: A, subject: "data.>"}, to: "x.data.>"}
      {service: {account: A, subject: "talk"}}
    ]
  }
  N {
    users: [{user: n, password: p}]
    imports: [
      {service: {account: A, subject: "$JS.API.CONSUMER.MSG.NEXT.S.C"}}
      {service: {account: A, subject: "$JS.API.STREAM.INFO.S"}}
    ]
  }
}
"#;

/// Makes the stream S with a consumer C.
fn make_stream(owner: &mut Client) {
    create_stream(owner, &json!({"name": "S", "subjects": ["data.>"]}));
    create_consumer(owner, "S", &json!({"name": "C", "ack_policy": "explicit"}));
}

#[test]
fn an_answer_may_ask_for_another_one() {
    let server = start(CONFIG);
    let (mut service, mut asker) = (connect(&server, "a"), connect(&server, "b"));
    service.subscribe("talk").unwrap();
    service.subscribe("back.*").unwrap();
    asker.subscribe("in.*").unwrap();
    asker.publish("talk", "in.0", &[], b"").unwrap();
    for round in 1..4 {
        let heard = service.next_message().unwrap();
        service.publish(&heard.reply, &format!("back.{round}"), &[], b"").unwrap();
        let answer = asker.next_message().unwrap();
        assert_eq!(answer.subject, format!("in.{}", round - 1));
        asker.publish(&answer.reply, &format!("in.{round}"), &[], b"").unwrap();
    }
    assert_eq!(service.next_message().unwrap().subject, "back.3");
}

#[test]
fn a_pull_through_an_import_survives_heartbeats() {
    let server = start(CONFIG);
    let (mut owner, mut reader) = (connect(&server, "a"), connect(&server, "b"));
    make_stream(&mut owner);
    reader.subscribe("in").unwrap();
    let pull = json!({"batch": 1, "expires": 20_000_000_000_u64, "idle_heartbeat": 100_000_000});
    reader.publish("x.CONSUMER.MSG.NEXT.S.C", "in", &[], pull.to_string().as_bytes()).unwrap();
    for _ in 0..2 {
        let heartbeat = reader.next_message().unwrap();
        assert!(heartbeat.headers.contains("100 Idle Heartbeat"), "{heartbeat:?}");
    }
    owner.publish("data.k", "", &[], b"first").unwrap();
    while reader.next_message().unwrap().payload != b"first" {}
}

#[test]
fn a_request_that_others_answer_is_not_called_unknown() {
    let server = start(CONFIG);
    let (mut owner, mut client) = (connect(&server, "a"), connect(&server, "b"));
    make_stream(&mut owner);
    // Some requests reach the stream first, some the API.
    for number in 1..20 {
        let answer = client.ask("x.data.k", b"").unwrap();
        assert!(String::from_utf8_lossy(&answer.payload).contains(&format!("\"seq\":{number}")), "{answer:?}");
    }
}

#[test]
fn an_account_without_jetstream_leaves_requests_to_its_imports() {
    let server = start(CONFIG);
    let (mut owner, mut client) = (connect(&server, "a"), connect(&server, "n"));
    make_stream(&mut owner);
    for text in ["1", "2", "3"] {
        owner.ask("data.k", text.as_bytes()).unwrap();
        let answer = client.ask("$JS.API.CONSUMER.MSG.NEXT.S.C", b"").unwrap();
        assert_eq!(String::from_utf8_lossy(&answer.payload), text, "{answer:?}");
        assert_eq!(messages_of(&mut client, "S"), json!(text.parse::<u64>().expect("a number")));
    }
    let answer = client.ask("$JS.API.STREAM.INFO.T", b"").unwrap();
    assert!(String::from_utf8_lossy(&answer.payload).contains("10039"), "{answer:?}");
}

#[test]
fn a_service_answers_the_flow_control_of_a_consumer() {
    const COUNT: usize = 100;
    let server = start(CONFIG);
    let (mut owner, mut service) = (connect(&server, "a"), connect(&server, "b"));
    service.subscribe("deliveries").unwrap();
    make_stream(&mut owner);
    let body = "x".repeat(60_000);
    (0..COUNT).for_each(|_| owner.publish("data.k", "", &[], body.as_bytes()).unwrap());
    create_consumer(
        &mut owner,
        "S",
        &json!({"name": "PUSH", "ack_policy": "none", "deliver_subject": "deliveries", "flow_control": true,
                "idle_heartbeat": 100_000_000}),
    );
    let (mut messages, mut requests) = (0, 0);
    // Heartbeats tell a consumer that waits for an answer from one that is slow.
    for _ in 0..COUNT + 50 {
        let message = service.next_message().unwrap();
        if !message.payload.is_empty() {
            messages += 1;
        } else if !message.reply.is_empty() {
            service.publish(&message.reply, "", &[], b"").unwrap();
            requests += 1;
        }
        if messages == COUNT {
            break;
        }
    }
    assert!(messages == COUNT && requests > 0, "{messages} messages, {requests} requests of flow control");
}

#[test]
fn a_verbose_service_gets_ok_for_a_response_that_only_allow_responses_permits() {
    let server = crate::advisories::start(
        "authorization { timeout: 60, users: [{user: asker, password: p},
         {user: service, password: p, permissions: {subscribe: help, allow_responses: true}}] }",
    );
    let mut service = server.open().expect("accepted");
    service.info().expect("the greeting");
    service.send("CONNECT {\"verbose\":true,\"user\":\"service\",\"pass\":\"p\"}\r\nSUB help 1\r\n").expect("sent");
    service.expect_lines("+OK\r\n+OK\r\n").expect("subscribed");
    let mut asker = connect(&server, "asker");
    asker.publish("help", "back", &[], b"").unwrap();
    service.read_message().expect("the request");
    service.send("PUB back 0\r\n\r\n").expect("sent");
    service.expect_lines("+OK\r\n").expect("the response is confirmed");
}
