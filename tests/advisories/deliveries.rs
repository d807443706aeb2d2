//! What the server publishes itself reaches those that its subject leads to, and has no more rights than the client that asked
//! for it: deliveries of consumers, republished messages, direct gets, traces, answers.

use serde_json::{Value, json};

use crate::advisories::client::Client;
use crate::advisories::{assert_well, start};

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
        client.make_stream(&json!({"name": "NEXT", "subjects": ["next"]}));
        client.api("STREAM.DELETE.NEXT", &Value::Null);
    }
}

/// Publishes to `hello` in all ways that a server has; messages are stored in S under the subject `stored`.
fn deliver_in_all_ways(client: &mut Client, stored: &str, to: &str) -> usize {
    let transform = json!({"src": "in", "dest": stored});
    let republish = json!({"src": stored, "dest": to});
    client.make_stream(&json!({
        "name": "S", "subjects": ["in"], "subject_transform": transform, "republish": republish, "allow_direct": true
    }));
    client.make_consumer("S", &json!({"name": "PULL", "ack_policy": "explicit"}));
    client.make_consumer("S", &json!({"name": "PUSH", "ack_policy": "explicit", "deliver_subject": to}));
    client.ask("in", "");
    client.publish("$JS.API.CONSUMER.MSG.NEXT.S.PULL", to, "1");
    client.publish("$JS.API.DIRECT.GET.S", to, r#"{"seq":1}"#);
    client.publish_with("nowhere", &format!("NATS/1.0\r\nNats-Trace-Dest: {to}\r\n\r\n"), "");
    // Republished, pushed, pulled, got directly, traced.
    5
}

#[test]
fn deliveries_reach_the_imported_service_and_nothing_else_of_its_account() {
    let server = start(CONFIG);
    let (mut importer, mut exporter) = (Client::new(&server, "a"), Client::new(&server, "c"));
    exporter.make_stream(&json!({"name": "GOLD", "subjects": ["gold"]}));
    exporter.subscribe("hello");
    let count = deliver_in_all_ways(&mut importer, "$JS.API.STREAM.DELETE.GOLD", "hello");
    for _ in 0..count {
        let message = exporter.hear();
        assert_eq!((message.subject.as_str(), message.sid.as_str()), ("hello", "hello"), "{message:?}");
        assert_eq!(message.headers.matches("Nats-Request-Info").count(), 1, "{message:?}");
        assert_eq!(message.header("Nats-Request-Info"), r#"{"acc":"A"}"#);
    }
    await_changes(&mut exporter);
    assert_eq!(exporter.messages_of("GOLD"), 0);
    assert_well(&server);
}

#[test]
fn a_service_acknowledges_no_message_of_its_own_account_for_another_one() {
    let server = start(CONFIG);
    let (mut importer, mut exporter) = (Client::new(&server, "a"), Client::new(&server, "c"));
    exporter.subscribe("hello");
    for client in [&mut exporter, &mut importer] {
        client.make_stream(&json!({"name": "GOLD", "subjects": ["gold"]}));
        client.ask("gold", "");
    }
    exporter.make_consumer("GOLD", &json!({"name": "boss", "ack_policy": "explicit"}));
    exporter.ask("$JS.API.CONSUMER.MSG.NEXT.GOLD.boss", "1");
    importer.make_consumer("GOLD", &json!({"name": "boss", "ack_policy": "explicit", "deliver_subject": "hello"}));
    let delivered = exporter.hear();
    let answer = exporter.ask(&delivered.reply, "");
    assert!(answer.headers.contains("503"), "{answer:?}");
    let info = exporter.api("CONSUMER.INFO.GOLD.boss", &Value::Null);
    assert_eq!(info["num_ack_pending"], 1, "{info}");
}

#[test]
fn a_stored_subject_names_no_other_account_to_a_service() {
    let server = start(CONFIG);
    let (mut importer, mut exporter) = (Client::new(&server, "a"), Client::new(&server, "c"));
    exporter.subscribe("team.*.*");
    let count = deliver_in_all_ways(&mut importer, "team.B.order", "team.A.order");
    for _ in 0..count {
        assert_eq!(exporter.hear().subject, "team.A.order");
    }
}

#[test]
fn an_imported_stream_shows_what_was_stored() {
    let server = start(CONFIG);
    let (mut exporter, mut importer) = (Client::new(&server, "a"), Client::new(&server, "b"));
    importer.subscribe("from.deliver.x");
    exporter.make_stream(&json!({"name": "S", "subjects": ["orders.*"]}));
    exporter.make_consumer("S", &json!({"name": "PUSH", "ack_policy": "none", "deliver_subject": "deliver.x"}));
    exporter.ask("orders.new", "");
    assert_eq!(importer.hear().subject, "orders.new");
    exporter.publish("deliver.x", "", "");
    assert_eq!(importer.hear().subject, "from.deliver.x");
}

#[test]
fn the_right_to_acknowledge_one_stream_concerns_no_other() {
    let server = start(CONFIG);
    let (mut owner, mut reader) = (Client::new(&server, "a"), Client::new(&server, "reader"));
    for name in ["PUBLIC", "PAYROLL"] {
        owner.make_stream(&json!({"name": name, "subjects": [name]}));
        owner.make_consumer(name, &json!({"name": "boss", "ack_policy": "explicit"}));
        owner.ask(name, "first");
        owner.ask(name, "second");
    }
    let delivered = owner.ask("$JS.API.CONSUMER.MSG.NEXT.PAYROLL.boss", "1");
    let rest = delivered.reply.strip_prefix("$JS.ACK.").expect("the subject of its acknowledgement");
    for forged in [format!("$JS.ACK.PUBLIC.C.{rest}"), format!("$JS.ACK.PUBLIC.boss.{rest}.x")] {
        for body in ["+NXT", "+ACK", "-NAK", "+TERM"] {
            let answer = reader.ask(&forged, body);
            assert!(answer.payload.is_empty() && answer.headers.contains("503"), "{forged} {body}: {answer:?}");
        }
    }
    let info = owner.api("CONSUMER.INFO.PAYROLL.boss", &Value::Null);
    assert_eq!((&info["num_ack_pending"], &info["ack_floor"]["stream_seq"]), (&json!(1), &json!(0)), "{info}");
    // What it may do, it can.
    let delivered = reader.ask("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.boss", "1");
    assert_eq!(reader.ask(&delivered.reply, "+NXT").payload, b"second");
}

#[test]
fn deny_rules_concern_the_subject_that_a_message_is_delivered_on() {
    let server = start(CONFIG);
    let (mut owner, mut filtered) = (Client::new(&server, "a"), Client::new(&server, "filtered"));
    filtered.subscribe(">");
    owner.make_stream(&json!({"name": "S", "subjects": ["t"]}));
    owner.make_consumer("S", &json!({"name": "C", "ack_policy": "explicit"}));
    owner.ask("t", "for the inbox");
    owner.ask("t", "for all");
    owner.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", "secret.inbox", "1");
    owner.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", "open.inbox", "1");
    loop {
        let message = filtered.hear();
        if message.reply.starts_with("$JS.ACK.S.C.") {
            assert_eq!(String::from_utf8_lossy(&message.payload), "for all");
            break;
        }
    }
}

#[test]
fn what_the_server_publishes_for_a_client_is_no_request() {
    let server = start(CONFIG);
    let (mut owner, mut reader) = (Client::new(&server, "a"), Client::new(&server, "reader"));
    for name in ["PUBLIC", "GOLD"] {
        owner.make_stream(&json!({"name": name, "subjects": [name], "allow_direct": true}));
        owner.ask(name, "");
    }
    owner.make_consumer("PUBLIC", &json!({"name": "C", "ack_policy": "explicit"}));
    let delete = "$JS.API.STREAM.DELETE.GOLD";
    reader.publish("$JS.API.DIRECT.GET.PUBLIC", delete, r#"{"seq":1}"#);
    reader.publish("$JS.API.DIRECT.GET.PUBLIC", delete, r#"{"seq":9}"#);
    reader.publish("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.C", delete, "1");
    reader.publish("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.C", delete, r#"{"batch":1,"no_wait":true}"#);
    reader.publish("$JS.API.CONSUMER.MSG.NEXT.PUBLIC.ABSENT", delete, "1");
    reader.peer.ping().expect("all is published");
    deliver_in_all_ways(&mut owner, delete, delete);
    await_changes(&mut owner);
    assert_eq!(owner.messages_of("GOLD"), 1);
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
    let [mut exporter, mut importer, mut requester] = ["a", "b", "c"].map(|user| Client::new(&server, user));
    importer.make_stream(&json!({"name": "S", "subjects": ["from.>"]}));
    importer.subscribe("stored");
    exporter.subscribe("events.service");
    requester.publish("events.service", "", "private");
    exporter.hear();
    exporter.publish("events.one", "stored", "public");
    // The acknowledgement stays in the account of the stream.
    importer.hear();
    assert_eq!(importer.messages_of("S"), 1);
    assert_eq!(importer.api("STREAM.MSG.GET.S", &json!({"seq": 1}))["message"]["subject"], "from.events.one");
    assert_well(&server);
}
