//! A NAK without a delay follows the backoff of its consumer.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::queues::application::{Application, SECOND, delivery};
use crate::queues::servers::Servers;

const NAK_BACKOFF: &str = "nats-rs.nak_backoff";
const HOUR: u64 = 3600 * SECOND;

/// Creates a stream with one message, and its consumer with the switch.
fn prepare(app: &Application, stream: &str, replicas: usize, backoff: &[u64], max_deliver: i64) {
    app.put_stream("CREATE", stream, replicas, &Value::Null);
    app.fill(stream, ["a"]);
    let config = json!({"backoff": backoff, "max_deliver": max_deliver, "metadata": {NAK_BACKOFF: "true"}});
    assert_eq!(app.put_consumer(stream, &config)["nats_rs"]["active"], json!(["nak_backoff"]));
}

#[test]
fn only_a_nak_without_a_delay_before_the_last_delivery_waits_for_the_backoff() {
    let servers = Servers::one();
    let app = Application::connect(servers.addresses());
    prepare(&app, "STEPS", 1, &[HOUR, SECOND / 2, HOUR], -1);
    app.settle(&app.next("STEPS"), "-NAK 1ms");
    let second = app.next("STEPS");
    let rejected_at = Instant::now();
    app.settle(&second, "-NAK");
    let third = app.next("STEPS");
    assert!(rejected_at.elapsed() >= Duration::from_millis(500));
    app.settle(&third, "-NAK");
    assert!(app.fetch("STEPS.C", 1).is_empty());

    prepare(&app, "LAST", 1, &[HOUR], 1);
    app.settle(&app.next("LAST"), "-NAK");
    assert!(app.fetch("LAST.C", 1).is_empty());
    app.wait_for_consumer("LAST", &json!({"/num_ack_pending": 0}));

    prepare(&app, "WITHOUT", 1, &[], -1);
    app.settle(&app.next("WITHOUT"), "-NAK");
    assert_eq!(delivery(&app.next("WITHOUT")), (1, 2));
}

#[test]
fn the_switch_and_its_delays_survive_an_update_and_a_change_of_leader() {
    let mut servers = Servers::three();
    let app = Application::connect(servers.addresses());
    prepare(&app, "S", 3, &[HOUR], -1);
    app.fill("S", ["b"]);
    app.put_consumer("S", &json!({"backoff": [HOUR]}));
    app.settle(&app.next("S"), "-NAK");
    let other = app.next("S");
    assert_eq!(delivery(&other), (2, 1));
    servers.kill_leader("S", || ());
    app.wait_for_consumer("S", &json!({"/nats_rs/active": ["nak_backoff"]}));
    app.settle(&other, "-NAK");
    assert!(app.fetch("S.C", 1).is_empty());
    let switched_off = app.put_consumer("S", &json!({"backoff": [HOUR], "metadata": {NAK_BACKOFF: "false"}}));
    assert!(switched_off["nats_rs"].is_null(), "{switched_off}");
    app.settle(&other, "-NAK");
    assert_eq!(delivery(&app.next("S")), (2, 2));
}
