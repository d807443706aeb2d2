//! Which failures make a dead letter, and what happens when a copy is forwarded and fails again.

use serde_json::{Value, json};
use support::{Client, retry};

use crate::queues::application::{Application, DEAD_LETTER, delivery, header};
use crate::queues::servers::Servers;

fn add_queue(app: &Application, stream: &str, replicas: usize, consumer: &Value) {
    app.put_stream("CREATE", stream, replicas, &json!({"retention": "workqueue"}));
    app.put_consumer(stream, consumer);
    app.fill(stream, ["a"]);
}

/// A service forwards each copy, with all its headers, to the queue in which it has failed.
fn count_deaths(app: &Application, replicas: usize) {
    add_queue(app, "LOOP", replicas, &json!({"metadata": {DEAD_LETTER: "term"}}));
    app.put_target("CREATE", "LOOP", replicas, &json!({"republish": {"src": "$DLQ.>", "dest": "SEEN.>"}}));
    app.put_consumer("LOOP_DEAD", &Value::Null);
    app.put_stream("CREATE", "SEEN", replicas, &Value::Null);
    app.put_consumer("SEEN", &Value::Null);
    for count in 1..=10 {
        app.settle(&app.next("LOOP"), "+TERM");
        let copy = app.next("LOOP_DEAD");
        assert_eq!(header(&copy, "Nats-Dead-Count"), count.to_string());
        for headers in [&copy, &app.next("SEEN")].map(|it| format!("{:?}", it.headers)) {
            assert!(!headers.contains("Expected") && !headers.contains("Local"), "{headers}");
        }
        let forwarding = app.client.request_with_headers("LOOP.a", copy.headers.unwrap(), copy.payload);
        let ack: Value = serde_json::from_slice(&app.runtime.block_on(forwarding).unwrap().payload).unwrap();
        assert_eq!(ack["seq"], count + 1, "{ack}");
    }
    app.settle(&app.next("LOOP"), "+TERM");
    let error = "message 11 has been a dead letter 10 times, and is not copied again";
    app.wait_for_consumer("LOOP", &json!({"/nats_rs/dying": 1, "/nats_rs/last_error": error}));
    app.wait_for_messages("LOOP", 1);
    assert_eq!(app.state("LOOP_DEAD", "messages"), 10);
}

/// The condition is not stored, and must still reject a repeated copy.
fn check_the_condition(app: &Application) {
    let subject = app.api("STREAM.MSG.GET.LOOP_DEAD", &json!({"seq": 1}))["message"]["subject"].take();
    let headers = [("Nats-Msg-Id", "$DLQ.forgotten"), ("Nats-Expected-Last-Subject-Sequence", "0")];
    let mut client = Client::connect(app.addresses[0], "").unwrap();
    let ack = client.request(subject.as_str().unwrap(), &headers, b"").unwrap().json();
    assert_eq!(ack["error"]["err_code"], 10071, "{ack}");
}

fn ignore_late_terminations(app: &Application, replicas: usize) {
    let config = json!({"max_deliver": 2, "metadata": {DEAD_LETTER: "term"}});
    for (stream, verdict, left) in [("DONE", "+ACK", 0), ("SPENT", "-NAK", 1)] {
        add_queue(app, stream, replicas, &config);
        let first = app.next(stream);
        app.settle(&first, "-NAK");
        let second = app.next(stream);
        assert_eq!(delivery(&second), (1, 2));
        app.settle(&first, "+TERM");
        app.wait_for_consumer(stream, &json!({"/nats_rs/dying": 0, "/num_ack_pending": 1}));
        app.settle(&second, verdict);
        // The consumer cannot copy a message that it has given up, so this must not remove it.
        app.settle(&second, "+TERM");
        app.wait_for_consumer(stream, &json!({"/nats_rs/dying": 0, "/num_ack_pending": 0}));
        assert_eq!(app.state(stream, "messages"), left);
    }
}

#[test]
fn a_forwarded_copy_is_counted_and_waits_after_ten_deaths() {
    for servers in [Servers::one(), Servers::three()] {
        let app = Application::connect(servers.addresses());
        count_deaths(&app, servers.all().len());
        check_the_condition(&app);
        let is_logged = || servers.all().iter().any(|server| server.log().contains("is not copied again"));
        retry("the warning", || Ok(is_logged().then_some(()).ok_or("not yet")?)).unwrap();
    }
}

#[test]
fn a_late_termination_is_ignored() {
    for servers in [Servers::one(), Servers::three()] {
        ignore_late_terminations(&Application::connect(servers.addresses()), servers.all().len());
    }
}
