//! What the server publishes itself reaches those that its subject leads to, and has no more rights than the client that asked
//! for it: deliveries of consumers, republished messages, direct gets, traces, answers.

use serde_json::{Value, json};
use support::Client;

use crate::advisories::{assert_well, connect, create_consumer, create_stream, messages_of, start};

/// `A` imports services of `C`, and its `reader` may only read from the stream PUBLIC.
const CONFIG: &str = r#"
jetstream { store_dir: "@DIR@/store" }
accounts {
  A {
    jetstream: enabled
    users: [
      {user: a, password: p}
      {user: reader, password: p, permissions: {publish: [
        "$JS.ACK.PUBLIC.>", "$JS.FC.PUBLIC.>", "$JS.API.CONSUMER.MSG.NEXT.PUBLIC.>", "$JS.API.DIRECT.GET.PUBLIC"
      ]}}
      {user: filtered, password: p, permissions: {subscribe: {allow: ">", deny: "secret.>"}}}
    ]
    exports: [{stream: "deliver.>"}]
    imports: [{service: {account: C, subject: "hello"}}, {service: {account: C, subject: "team.A.*"}}]
  }
  B {
    users: [{user: b, password: p}]
    imports: [{stream: {account: A, subject: "deliver.>"}, prefix: "from"}]
  }
  C {
    jetstream: enabled
    users: [{user: c, password: p}]
    exports: [{service: "hello"}, {service: "team.*.*", account_token_position: 2}]
  }
}
"#;

/// Changes are made one after the other: when this is done, so are those that were asked for before.
fn await_changes(client: &mut Client) {
    for _ in 0..2 {
        create_stream(client, &json!({"name": "NEXT", "subjects": ["next"]}));
        client.expect_api("STREAM.DELETE.NEXT", &Value::Null);
    }
}

/// Publishes to `hello` in all ways that a server has; messages are stored in S under the subject `stored`.
fn deliver_in_all_ways(client: &mut Client, stored: &str, to: &str) -> usize {
    let transform = json!({"src": "in", "dest": stored});
    let republish = json!({"src": stored, "dest": to});
    create_stream(
        client,
        &json!({
            "name": "S", "subjects": ["in"], "subject_transform": transform, "republish": republish, "allow_direct": true
        }),
    );
    create_consumer(client, "S", &json!({"name": "PULL", "ack_policy": "explicit"}));
    create_consumer(client, "S", &json!({"name": "PUSH", "ack_policy": "explicit", "deliver_subject": to}));
    client.ask("in", b"").unwrap();
    client.publish("$JS.API.CONSUMER.MSG.NEXT.S.PULL", to, &[], b"1").unwrap();
    client.publish("$JS.API.DIRECT.GET.S", to, &[], br#"{"seq":1}"#).unwrap();
    client.publish("nowhere", "", &[("Nats-Trace-Dest", to)], b"").unwrap();
    // Republished, pushed, pulled, got directly, traced.
    5
}

#[test]
fn deliveries_reach_the_imported_service_and_nothing_else_of_its_account() {
    let server = start(CONFIG);
    let (mut importer, mut exporter) = (connect(&server, "a"), connect(&server, "c"));
    create_stream(&mut exporter, &json!({"name": "GOLD", "subjects": ["gold"]}));
    let sid = exporter.subscribe("hello").unwrap();
    let count = deliver_in_all_ways(&mut importer, "$JS.API.STREAM.DELETE.GOLD", "hello");
    for _ in 0..count {
        let message = exporter.next_message().unwrap();
        assert_eq!((message.subject.as_str(), &message.sid), ("hello", &sid), "{message:?}");
        assert_eq!(message.headers.matches("Nats-Request-Info").count(), 1, "{message:?}");
        assert_eq!(message.header("Nats-Request-Info"), r#"{"acc":"A"}"#);
    }
    await_changes(&mut exporter);
    assert_eq!(messages_of(&mut exporter, "GOLD"), 0);
    assert_well(&server);
}

#[test]
fn a_service_acknowledges_no_message_of_its_own_account_for_another_one() {
    let server = start(CONFIG);
    let (mut importer, mut exporter) = (connect(&server, "a"), connect(&server, "c"));
    exporter.subscribe("hello").unwrap();
    for client in [&mut exporter, &mut importer] {
        create_stream(client, &json!({"name": "GOLD", "subjects": ["gold"]}));
        client.ask("gold", b"").unwrap();
    }
    create_consumer(&mut exporter, "GOLD", &json!({"name": "boss", "ack_policy": "explicit"}));
    exporter.ask("$JS.API.CONSUMER.MSG.NEXT.GOLD.boss", b"1").unwrap();
    create_consumer(
        &mut importer,
        "GOLD",
        &json!({"name": "boss", "ack_policy": "explicit", "deliver_subject": "hello"}),
    );
    let delivered = exporter.next_message().unwrap();
    let answer = exporter.ask(&delivered.reply, b"").unwrap();
    assert!(answer.headers.contains("503"), "{answer:?}");
    let info = exporter.expect_api("CONSUMER.INFO.GOLD.boss", &Value::Null);
    assert_eq!(info["num_ack_pending"], 1, "{info}");
}

#[test]
fn a_stored_subject_names_no_other_account_to_a_service() {
    let server = start(CONFIG);
    let (mut importer, mut exporter) = (connect(&server, "a"), connect(&server, "c"));
    exporter.subscribe("team.*.*").unwrap();
    let count = deliver_in_all_ways(&mut importer, "team.B.order", "team.A.order");
    for _ in 0..count {
        assert_eq!(exporter.next_message().unwrap().subject, "team.A.order");
    }
}

#[test]
fn an_imported_stream_shows_what_was_stored() {
    let server = start(CONFIG);
    let (mut exporter, mut importer) = (connect(&server, "a"), connect(&server, "b"));
    importer.subscribe("from.deliver.x").unwrap();
    create_stream(&mut exporter, &json!({"name": "S", "subjects": ["orders.*"]}));
    create_consumer(&mut exporter, "S", &json!({"name": "PUSH", "ack_policy": "none", "deliver_subject": "deliver.x"}));
    exporter.ask("orders.new", b"").unwrap();
    assert_eq!(importer.next_message().unwrap().subject, "orders.new");
    exporter.publish("deliver.x", "", &[], b"").unwrap();
    assert_eq!(importer.next_message().unwrap().subject, "from.deliver.x");
}

#[test]
fn the_right_to_acknowledge_one_stream_concerns_no_other() {
    let server = start(CONFIG);
    let (mut owner, mut reader) = (connect(&server, "a"), connect(&server, "reader"));
    for name in ["PUBLIC", "PAYROLL"] {
        create_stream(&mut owner, &json!({"name": name, "subjects": [name]}));
        create_consumer(&mut owner, name, &json!({"name": "boss", "ack_policy": "explicit"}));
        owner.ask(name, b"first").unwrap();
        owner.ask(name, b"second").unwrap();
    }
    let delivered = owner.ask("$JS.API.CONSUMER.MSG.NEXT.PAYROLL.boss", b"1").unwrap();
    let rest = delivered.reply.strip_prefix("$JS.ACK.").expect("the subject of its acknowledgement");
    for forged in [format!("$JS.ACK.PUBLIC.C.{rest}"), format!("$JS.ACK.PUBLIC.boss.{rest}.x")] {
        for body in ["+NXT", "+ACK", "-NAK", "+TERM"] {
            let answer = reader.ask(&forged, body.as_bytes()).unwrap();
            assert!(answer.payload.is_empty() && answer.headers.contains("503"), "{forged} {body}: {answer:?}");
        }
    }
    let info = owner.expect_api("CONSUMER.INFO.PAYROLL.boss", &Value::Null);
    assert_eq!((&info["num_ack_pending"], &info["ack_floor"]["stream_seq"]), (&json!(1), &json!(0)), "{info}");
    // What it may do, it can.
    let delivered = reader.ask("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.boss", b"1").unwrap();
    assert_eq!(reader.ask(&delivered.reply, b"+NXT").unwrap().payload, b"second");
}

#[test]
fn deny_rules_concern_the_subject_that_a_message_is_delivered_on() {
    let server = start(CONFIG);
    let (mut owner, mut filtered) = (connect(&server, "a"), connect(&server, "filtered"));
    filtered.subscribe(">").unwrap();
    create_stream(&mut owner, &json!({"name": "S", "subjects": ["t"]}));
    create_consumer(&mut owner, "S", &json!({"name": "C", "ack_policy": "explicit"}));
    owner.ask("t", b"for the inbox").unwrap();
    owner.ask("t", b"for all").unwrap();
    owner.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", "secret.inbox", &[], b"1").unwrap();
    owner.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", "open.inbox", &[], b"1").unwrap();
    loop {
        let message = filtered.next_message().unwrap();
        if message.reply.starts_with("$JS.ACK.S.C.") {
            assert_eq!(String::from_utf8_lossy(&message.payload), "for all");
            break;
        }
    }
}

#[test]
fn what_the_server_publishes_for_a_client_is_no_request() {
    let server = start(CONFIG);
    let (mut owner, mut reader) = (connect(&server, "a"), connect(&server, "reader"));
    for name in ["PUBLIC", "GOLD"] {
        create_stream(&mut owner, &json!({"name": name, "subjects": [name], "allow_direct": true}));
        owner.ask(name, b"").unwrap();
    }
    create_consumer(&mut owner, "PUBLIC", &json!({"name": "C", "ack_policy": "explicit"}));
    let delete = "$JS.API.STREAM.DELETE.GOLD";
    reader.publish("$JS.API.DIRECT.GET.PUBLIC", delete, &[], br#"{"seq":1}"#).unwrap();
    reader.publish("$JS.API.DIRECT.GET.PUBLIC", delete, &[], br#"{"seq":9}"#).unwrap();
    reader.publish("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.C", delete, &[], b"1").unwrap();
    reader.publish("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.C", delete, &[], br#"{"batch":1,"no_wait":true}"#).unwrap();
    reader.publish("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.ABSENT", delete, &[], b"1").unwrap();
    reader.flush().expect("all is published");
    deliver_in_all_ways(&mut owner, delete, delete);
    await_changes(&mut owner);
    assert_eq!(messages_of(&mut owner, "GOLD"), 1);
    assert_well(&server);
}

#[test]
fn a_stream_stores_imported_messages_but_no_requests_of_other_accounts() {
    let server = start(
        r#"
        jetstream { store_dir: "@DIR@/store" }
        accounts {
          A { users: [{user: a, password: p}], exports: [{stream: "events.>"}, {service: "events.service"}] }
          B {
            jetstream: enabled
            users: [{user: b, password: p}]
            imports: [{stream: {account: A, subject: "events.>"}, prefix: "from"}]
          }
          C { users: [{user: c, password: p}], imports: [{service: {account: A, subject: "events.service"}}] }
        }
        "#,
    );
    let [mut exporter, mut importer, mut requester] = ["a", "b", "c"].map(|user| connect(&server, user));
    create_stream(&mut importer, &json!({"name": "S", "subjects": ["from.>"]}));
    importer.subscribe("stored").unwrap();
    exporter.subscribe("events.service").unwrap();
    requester.publish("events.service", "", &[], b"private").unwrap();
    exporter.next_message().unwrap();
    exporter.publish("events.one", "stored", &[], b"public").unwrap();
    // The acknowledgement stays in the account of the stream.
    importer.next_message().unwrap();
    assert_eq!(messages_of(&mut importer, "S"), 1);
    assert_eq!(importer.expect_api("STREAM.MSG.GET.S", &json!({"seq": 1}))["message"]["subject"], "from.events.one");
    assert_well(&server);
}
