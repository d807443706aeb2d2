//! Dead letters: exactly one copy of each, through kills and through failures of the target.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

use crate::queues::application::{Application, DEAD_LETTER, ORDER_BY, SECOND, header, number};
use crate::queues::servers::Servers;
use crate::queues::workers::{Mode, Workers};
use crate::queues::{is_long, kills, size};

/// All messages of a work queue die: the even ones by `+TERM`, the others by NAKs. The leaders of both streams are killed in turn.
fn die(servers: &mut Servers, stream: &str, replicas: usize, metadata: &Value) {
    let (app, start) = (Application::connect(servers.addresses()), Instant::now());
    let (count, keys, target) = (size(48, 10_000), size(8, 100), format!("{stream}_DEAD"));
    let is_placed = replicas < servers.all().len();
    let on = |server: &str| if is_placed { json!({"tags": [server]}) } else { Value::Null };
    app.put_stream("CREATE", stream, replicas, &json!({"retention": "workqueue", "placement": on("N1")}));
    app.put_target("CREATE", stream, replicas, &json!({"placement": on("N2")}));
    app.fill(stream, (1..=count).map(|seq| format!("k{}", seq % keys)));
    app.put_consumer(stream, &json!({"ack_wait": SECOND, "max_deliver": 2, "metadata": metadata}));

    let judge = |seq, _: &mut _| Some(if seq % 2 == 0 { "+TERM poison" } else { "-NAK" });
    let mut workers = Workers::start(&app, stream, Mode::Pull, judge);
    workers.run(servers, &[stream, &target].repeat(kills() as usize), count);
    app.wait_for_messages(stream, 0);
    app.wait_finished(stream);
    let record = workers.stop(&app);
    if !metadata[ORDER_BY].is_null() {
        record.check_no_key_goes_back();
    }

    let copies = app.dead_letters(stream);
    assert!(copies.keys().copied().eq(1..=count), "{} of {count} copies", copies.len());
    assert_eq!(app.state(&target, "last_seq"), count);
    for (seq, copy) in &copies {
        let [origin, consumer, subject, reason, deliveries] = ["Stream", "Consumer", "Subject", "Reason", "Deliveries"]
            .map(|it| header(copy, &format!("Nats-Dead-{it}")));
        assert_eq!((number(copy), origin, consumer), (*seq, stream, "C"));
        assert_eq!(subject, format!("{stream}.k{}", seq % keys));
        assert!(copy.subject.starts_with(&format!("$DLQ.{stream}.C.{seq}-")), "{copy:?}");
        // A kill can lose a `+TERM`.
        assert!((reason, deliveries) == ("max_deliver", "2") || (reason, seq % 2) == ("term poison", 0), "{copy:?}");
    }
    assert!(copies.values().any(|copy| header(copy, "Nats-Dead-Reason") == "term poison"));
    let (servers, time) = (servers.all().len(), start.elapsed());
    println!("{stream}, R{replicas} on {servers}: {count} copies, {} kills on each side, {time:.1?}", kills());
}

fn plain() -> Value {
    json!({DEAD_LETTER: "max_deliver,term"})
}

fn ordered() -> Value {
    json!({DEAD_LETTER: "max_deliver,term", ORDER_BY: "subject"})
}

#[test]
fn each_is_stored_once_through_kills_of_one_server() {
    let mut servers = Servers::one();
    die(&mut servers, "PLAIN", 1, &plain());
    if is_long() {
        die(&mut servers, "ORDERED", 1, &ordered());
    }
}

#[test]
#[ignore = "long run: every_trial_keeps_the_invariants has the rule; a variant of the test with one server"]
fn each_is_stored_once_through_failovers() {
    let launch = Cluster::launch(Implementation::NatsRs, 3);
    let launch = (0..3).fold(launch, |it, at| it.config_of(at, format!("server_tags: [{}]", Cluster::name(at))));
    let mut servers = Servers::Three(Box::new(launch.start().unwrap()));
    die(&mut servers, "ORDERED", 3, &ordered());
    if is_long() {
        die(&mut servers, "PLAIN", 3, &plain());
        // On different servers, one side continues while the other starts. It stores copies whose acknowledgements are lost.
        die(&mut servers, "APART", 1, &plain());
    }
}

/// Each failure has a work queue of its own, and all happen at the same time.
fn outlast_failing_targets(mut servers: Servers) {
    let (app, replicas) = (Application::connect(servers.addresses()), servers.all().len());
    let (count, outage) = (size(3, 100), Duration::from_secs(size(0, 60)));
    // The stream, the settings of its target, and a part of the consumer's last error.
    let mut failures = vec![
        ("MISSING", Value::Null, "no stream listens on $DLQ.MISSING.C.*"),
        ("FULL", json!({"max_msgs": 1, "discard": "new"}), "maximum messages exceeded"),
        ("NARROW", json!({"max_msg_size": 100}), "message size exceeds maximum"),
        // It stores the copies. They come again after the duplicate window.
        ("SILENT", json!({"no_ack": true}), "no stream has acknowledged"),
    ];
    if replicas > 1 {
        // In the sample, the others fail only on one server.
        failures.retain(|(stream, ..)| is_long() || *stream == "FULL");
        failures.push(("LEADERLESS", json!({"num_replicas": 2}), ""));
    }
    for (stream, target, _) in &failures {
        app.put_stream("CREATE", stream, replicas, &json!({"retention": "workqueue"}));
        if !target.is_null() {
            app.put_target("CREATE", stream, replicas, target);
        }
        app.fill(stream, (0..count).map(|_| "a"));
        app.put_consumer(stream, &json!({"metadata": {DEAD_LETTER: "term"}}));
    }
    let mut killed = None;
    if let Servers::Three(cluster) = &mut servers {
        failures.iter().for_each(|(stream, ..)| _ = cluster.wait_current(stream).unwrap());
        let member = Cluster::members(&cluster.wait_current("LEADERLESS_DEAD").unwrap()).pop_last().unwrap();
        cluster.kill(*killed.insert(member)).unwrap();
    }
    let waiting = |stream: &str| if stream == "FULL" { count - 1 } else { count };
    for (stream, ..) in &failures {
        (0..count).for_each(|_| app.settle(&app.next(stream), "+TERM"));
    }
    let start = Instant::now();
    for (stream, _, error) in &failures {
        let is_reported = || {
            let info = app.consumer(stream);
            let has_error = info["nats_rs"]["last_error"].as_str().is_some_and(|text| text.contains(error));
            if has_error { Ok(()) } else { Err(info.to_string().into()) }
        };
        retry(&format!("the error of {stream}"), is_reported).unwrap();
    }
    thread::sleep(outage.saturating_sub(start.elapsed()));
    let logs: String = servers.all().iter().map(support::Server::log).collect();
    for (stream, ..) in &failures {
        let wanted = json!({"/nats_rs/dying": waiting(stream), "/num_ack_pending": waiting(stream), "/num_pending": 0});
        app.wait_for_consumer(stream, &wanted);
        app.wait_for_messages(stream, waiting(stream));
        assert!(app.fetch(&format!("{stream}.C"), 1).is_empty(), "{stream} delivers a dying message");
        let warnings = logs.matches(&format!("> {stream} > C' cannot store its dead letters")).count() as u64;
        assert!((1..=1 + start.elapsed().as_secs() / 60).contains(&warnings), "{warnings} warnings for {stream}");
    }

    if let (Servers::Three(cluster), Some(member)) = (&mut servers, killed) {
        cluster.restart(member).unwrap();
        cluster.wait_ready().unwrap();
    }
    for (stream, target, _) in failures.iter().filter(|(stream, ..)| *stream != "LEADERLESS") {
        app.put_target(if target.is_null() { "CREATE" } else { "UPDATE" }, stream, replicas, &Value::Null);
    }
    let repaired = Instant::now();
    for (stream, ..) in &failures {
        let has_resumed = || Ok((app.state(stream, "messages") < waiting(stream)).then_some(()).ok_or("not yet")?);
        retry(&format!("a copy of {stream}"), has_resumed).unwrap();
    }
    let time = repaired.elapsed();
    println!("R{replicas}: copying resumes {time:.1?} after an outage of {:.1?}", repaired - start);
    for (stream, ..) in &failures {
        app.wait_for_messages(stream, 0);
        app.wait_finished(stream);
        assert!(app.dead_letters(stream).into_keys().eq(1..=count), "{stream}");
        assert!(app.consumer(stream)["nats_rs"]["last_error"].is_null());
    }
    test_size::assert_in_time("the first copy after the outage", time, Duration::from_secs(35));
}

#[test]
fn a_failing_target_loses_nothing_on_one_server() {
    outlast_failing_targets(Servers::one());
}

#[test]
fn a_failing_target_loses_nothing_with_three_replicas() {
    outlast_failing_targets(Servers::three());
}
