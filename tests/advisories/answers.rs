//! Requests to other accounts: clients receive every response, and "no responders" only if there is no subscriber.

use serde_json::json;

use crate::advisories::client::Client;
use crate::advisories::start;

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
    owner.make_stream(&json!({"name": "S", "subjects": ["data.>"]}));
    owner.make_consumer("S", &json!({"name": "C", "ack_policy": "explicit"}));
}

#[test]
fn an_answer_may_ask_for_another_one() {
    let server = start(CONFIG);
    let (mut service, mut asker) = (Client::new(&server, "a"), Client::new(&server, "b"));
    service.subscribe("talk");
    service.subscribe("back.*");
    asker.subscribe("in.*");
    asker.publish("talk", "in.0", "");
    for round in 1..4 {
        let heard = service.hear();
        service.publish(&heard.reply, &format!("back.{round}"), "");
        let answer = asker.hear();
        assert_eq!(answer.subject, format!("in.{}", round - 1));
        asker.publish(&answer.reply, &format!("in.{round}"), "");
    }
    assert_eq!(service.hear().subject, "back.3");
}

#[test]
fn a_pull_through_an_import_survives_heartbeats() {
    let server = start(CONFIG);
    let (mut owner, mut reader) = (Client::new(&server, "a"), Client::new(&server, "b"));
    make_stream(&mut owner);
    reader.subscribe("in");
    let pull = json!({"batch": 1, "expires": 20_000_000_000_u64, "idle_heartbeat": 100_000_000});
    reader.publish("x.CONSUMER.MSG.NEXT.S.C", "in", &pull.to_string());
    for _ in 0..2 {
        let heartbeat = reader.hear();
        assert!(heartbeat.headers.contains("100 Idle Heartbeat"), "{heartbeat:?}");
    }
    owner.publish("data.k", "", "first");
    while reader.hear().payload != b"first" {}
}

#[test]
fn a_request_that_others_answer_is_not_called_unknown() {
    let server = start(CONFIG);
    let (mut owner, mut client) = (Client::new(&server, "a"), Client::new(&server, "b"));
    make_stream(&mut owner);
    // Some requests reach the stream first, some the API.
    for number in 1..20 {
        let answer = client.ask("x.data.k", "");
        assert!(String::from_utf8_lossy(&answer.payload).contains(&format!("\"seq\":{number}")), "{answer:?}");
    }
}

#[test]
fn an_account_without_jetstream_leaves_requests_to_its_imports() {
    let server = start(CONFIG);
    let (mut owner, mut client) = (Client::new(&server, "a"), Client::new(&server, "n"));
    make_stream(&mut owner);
    for text in ["1", "2", "3"] {
        owner.ask("data.k", text);
        let answer = client.ask("$JS.API.CONSUMER.MSG.NEXT.S.C", "");
        assert_eq!(String::from_utf8_lossy(&answer.payload), text, "{answer:?}");
        assert_eq!(client.messages_of("S"), json!(text.parse::<u64>().expect("a number")));
    }
    let answer = client.ask("$JS.API.STREAM.INFO.T", "");
    assert!(String::from_utf8_lossy(&answer.payload).contains("10039"), "{answer:?}");
}

#[test]
fn a_service_answers_the_flow_control_of_a_consumer() {
    const COUNT: usize = 100;
    let server = start(CONFIG);
    let (mut owner, mut service) = (Client::new(&server, "a"), Client::new(&server, "b"));
    service.subscribe("deliveries");
    make_stream(&mut owner);
    let body = "x".repeat(60_000);
    (0..COUNT).for_each(|_| owner.publish("data.k", "", &body));
    owner.make_consumer(
        "S",
        &json!({"name": "PUSH", "ack_policy": "none", "deliver_subject": "deliveries", "flow_control": true,
                "idle_heartbeat": 100_000_000}),
    );
    let (mut messages, mut requests) = (0, 0);
    // Heartbeats tell a consumer that waits for an answer from one that is slow.
    for _ in 0..COUNT + 50 {
        let message = service.hear();
        if !message.payload.is_empty() {
            messages += 1;
        } else if !message.reply.is_empty() {
            service.publish(&message.reply, "", "");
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
    service.expect("+OK\r\n+OK\r\n").expect("subscribed");
    let mut asker = crate::advisories::client::Client::new(&server, "asker");
    asker.publish("help", "back", "");
    service.read_message().expect("the request");
    service.send("PUB back 0\r\n\r\n").expect("sent");
    service.expect("+OK\r\n").expect("the response is confirmed");
}
