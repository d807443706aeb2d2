//! Order by key under NAKs, timeouts and kills, and behind a stuck key.

use std::collections::BTreeSet;
use std::time::Instant;

use serde_json::{Value, json};
use support::{Implementation, Launch, Random, ReservedPort};

use crate::queues::application::{Application, ORDER_BY, SECOND, delivery};
use crate::queues::servers::Servers;
use crate::queues::workers::{Mode, PUSHED, Workers};
use crate::queues::{is_long, kills, size};

/// Of the deliveries, 5 % get a NAK and 1 % time out.
fn unreliable(_: u64, random: &mut Random) -> Option<&'static str> {
    match random.below(100) {
        0 => None,
        1..=5 => Some("-NAK"),
        _ => Some("+ACK"),
    }
}

/// Publishers and workers run while the leader is killed. With a token as the key, each key has three subjects.
fn work(servers: &mut Servers, app: &Application, retention: &str, order_by: &str, mode: Mode) {
    let (stream, start, mut random) = (format!("{retention}_{order_by}"), Instant::now(), crate::queues::random());
    let (keys, each) = (size(10, 1000), size(6, 100));
    let kinds = if order_by == "subject" { 1 } else { 3 };
    let mut subjects: Vec<_> = (0..keys * each).map(|at| format!("{stream}.k{}.{}", at / each, at % kinds)).collect();
    subjects.sort_by_cached_key(|_| random.below(u64::MAX));
    app.put_stream("CREATE", &stream, servers.all().len(), &json!({"retention": retention}));
    let mut config = json!({"ack_wait": SECOND, "metadata": {ORDER_BY: order_by}});
    if mode == Mode::Push {
        (config["deliver_subject"], config["deliver_group"]) = (json!(PUSHED), json!(PUSHED));
    }
    app.put_consumer(&stream, &config);

    let mut workers = Workers::start(app, &stream, mode, unreliable);
    workers.publish(app, &subjects, keys * each / 4);
    workers.run(servers, &vec![stream.as_str(); kills() as usize], keys * each);
    // The ID of a message that has left the stream may be forgotten in a kill, so a publisher may have stored it twice.
    let last_seq = app.state(&stream, "last_seq");
    workers.wait_seen(last_seq);
    app.wait_finished(&stream);
    app.wait_for_messages(&stream, if retention == "limits" { last_seq } else { 0 });

    let record = workers.stop(app);
    record.check_order(last_seq);
    let payloads: BTreeSet<u64> = record.messages.values().map(|seen| seen.payload).collect();
    assert!(payloads.into_iter().eq(1..=keys * each));
    let (replicas, deliveries, time) = (servers.all().len(), record.deliveries(), start.elapsed());
    println!(
        "{stream}, {mode:?}, R{replicas}: {last_seq} messages, {deliveries} deliveries, {} kills, {time:.1?}",
        kills()
    );
}

fn work_with_each_retention(mut servers: Servers) {
    let app = Application::connect(servers.addresses());
    let variants = [
        ("limits", "subject", Mode::Pull),
        ("interest", "subject", Mode::Pull),
        ("workqueue", "subject", Mode::Push),
        ("workqueue", "2", Mode::Pull),
    ];
    for (retention, order_by, mode) in variants {
        work(&mut servers, &app, retention, order_by, mode);
    }
}

#[test]
fn workers_keep_the_order_through_kills_of_one_server() {
    work_with_each_retention(Servers::one());
}

#[test]
#[ignore = "long run: every_trial_keeps_the_invariants has the rule; a variant of the test with one server"]
fn workers_keep_the_order_through_failovers() {
    work_with_each_retention(Servers::three());
}

#[test]
fn workers_behind_a_leafnode_keep_the_order_through_kills_of_the_hub() {
    let port = ReservedPort::new().unwrap();
    let accept = format!("leafnodes {{ listen: \"{}\" }}", port.address());
    let mut hub = Servers::one_with(&format!("jetstream {{ store_dir: \"@DIR@/store\", domain: hub }}\n{accept}"));
    let remote = format!("server_name: leaf\nleafnodes {{ remotes: [{{ url: \"nats://{}\" }}] }}", port.address());
    let leafnode = Launch::new(Implementation::NatsRs).config(remote).start().unwrap();
    let app = Application { prefix: "$JS.hub.API", ..Application::connect(vec![leafnode.address()]) };
    work(&mut hub, &app, "workqueue", "subject", Mode::Pull);
}

/// The bench judges the time and the consumer's memory.
fn pass_a_stuck_key(mut servers: Servers) {
    let app = Application::connect(servers.addresses());
    let (backlog, others) = (size(300, 1_000_000), size(20, 1000));
    app.put_stream("CREATE", "S", servers.all().len(), &Value::Null);
    app.fill("S", (0..backlog).map(|_| "stuck".to_owned()).chain((0..others).map(|key| format!("k{key}"))));

    let start = Instant::now();
    app.put_consumer("S", &json!({"metadata": {ORDER_BY: "subject"}}));
    let stuck = app.next("S");
    let mut workers = Workers::start(&app, "S", Mode::Pull, |_, _| Some("+ACK"));
    workers.run(&mut servers, &[], others);
    let mut waiting = json!({
        "/num_ack_pending": 1, "/num_pending": backlog - 1, "/ack_floor/stream_seq": 0, "/nats_rs/active_keys": 1,
        "/delivered/stream_seq": backlog + others, "/nats_rs/oldest_key/key": "S.stuck",
        "/nats_rs/oldest_key/stream_seq": 1, "/nats_rs/oldest_key/behind": backlog - 1,
    });
    app.wait_for_consumer("S", &waiting);
    let time = start.elapsed();
    println!("R{}: {others} keys behind {backlog} messages of a stuck key in {time:.2?}", servers.all().len());
    assert!(workers.stop(&app).messages.into_keys().eq(backlog + 1..=backlog + others));
    // Until the server learns that the workers are gone, it would give the next message to one of their open requests.
    app.wait_for_consumer("S", &json!({"/num_waiting": 0}));

    // When an acknowledgement is confirmed, the earlier ones are durable too.
    app.fill("S", ["last"]);
    app.settle(&app.next("S"), "+ACK");
    servers.kill_leader("S", || ());
    waiting["/delivered/stream_seq"] = json!(backlog + others + 1);
    app.wait_for_consumer("S", &waiting);
    app.settle(&stuck, "+ACK");
    assert_eq!(delivery(&app.next("S")), (2, 1));
}

#[test]
fn a_stuck_key_blocks_no_other() {
    pass_a_stuck_key(Servers::one());
    if is_long() {
        pass_a_stuck_key(Servers::three());
    }
}
