//! What becomes of heads and dying messages when a stream is scaled, restored, or opened by a server without these features.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use async_nats::Message;
use serde_json::{Value, json};
use support::{Client, Implementation, Launch, Server, retry};

use crate::earlier_release::earlier_release;
use crate::queues::application::{Application, DEAD_LETTER, ORDER_BY, SECOND, delivery, header};
use crate::queues::servers::Servers;

/// Both have dead letters, and the first also has order by key.
const STREAMS: [&str; 2] = ["ORDERED", "PLAIN"];

/// What [`prepare`] leaves unfinished.
const UNFINISHED: [u64; 10] = [2, 3, 4, 6, 7, 8, 9, 10, 11, 12];

fn consumer_config(stream: &str) -> Value {
    let mut config = json!({"max_deliver": 2, "metadata": {DEAD_LETTER: "max_deliver,term"}});
    if stream == "ORDERED" {
        config["metadata"][ORDER_BY] = json!("subject");
    }
    config
}

/// Creates a work queue with three messages for each of four keys, and without a target. Afterwards, 1 and 5 are acknowledged, and
/// 3 and 4 are dying. Returns 2, which is pending.
fn prepare(app: &Application, stream: &str) -> Message {
    app.put_stream("CREATE", stream, 1, &json!({"retention": "workqueue"}));
    app.fill(stream, ["a", "b", "c", "d"].repeat(3));
    app.put_consumer(stream, &consumer_config(stream));
    let next = |seq| Some(app.next(stream)).filter(|it| delivery(it).0 == seq).expect("the next in order");
    let [first, pending, terminated, rejected] = [1, 2, 3, 4].map(next);
    // The scan passes over all other messages.
    assert!(stream == "PLAIN" || app.fetch("ORDERED.C", 1).is_empty());
    app.settle(&terminated, "+TERM poison");
    app.settle(&rejected, "-NAK");
    app.settle(&next(4), "-NAK");
    app.settle(&first, "+ACK");
    app.settle(&next(5), "+ACK");
    wait_prepared(app, stream);
    pending
}

fn wait_prepared(app: &Application, stream: &str) {
    let wanted = json!({
        "/num_ack_pending": 3, "/num_pending": 7, "/ack_floor/stream_seq": 1, "/nats_rs/dying": 2,
        "/nats_rs/active_keys": if stream == "ORDERED" { 4 } else { 0 },
    });
    app.wait_for_consumer(stream, &wanted);
    app.wait_for_messages(stream, UNFINISHED.len() as u64);
}

/// Acknowledges all deliveries until only `left` messages are in the stream. Returns their sequences.
fn drain(app: &Application, stream: &str, left: u64) -> Vec<u64> {
    let mut delivered = Vec::new();
    let is_drained = || {
        for message in app.fetch(&format!("{stream}.C"), 20) {
            delivered.push(delivery(&message).0);
            app.settle(&message, "+ACK");
        }
        if app.state(stream, "messages") <= left { Ok(()) } else { Err(format!("{delivered:?}").into()) }
    };
    retry(&format!("the end of {stream}"), is_drained).unwrap();
    delivered
}

/// Lets the deliveries that are pending time out.
fn shorten_ack_wait(app: &Application, stream: &str) {
    let mut config = app.consumer(stream)["config"].take();
    config["ack_wait"] = json!(SECOND);
    app.put_consumer(stream, &config);
}

#[test]
fn scaling_up_and_down_keeps_heads_and_dying_messages() {
    let mut servers = Servers::three();
    let app = Application::connect(servers.addresses());
    let pending = STREAMS.map(|stream| prepare(&app, stream));
    for replicas in [3, 1] {
        for stream in STREAMS {
            app.put_stream("UPDATE", stream, replicas, &json!({"retention": "workqueue"}));
            let Servers::Three(cluster) = &servers else { unreachable!() };
            cluster.wait_current(stream).unwrap();
            wait_prepared(&app, stream);
        }
        // What continues is another replica, or what the last one has on its disk.
        servers.kill_leader("ORDERED", || ());
        STREAMS.iter().for_each(|stream| wait_prepared(&app, stream));
    }
    // The other keys are held by the pending message and by the dying ones.
    let free = app.next("ORDERED");
    assert_eq!((delivery(&free), app.fetch("ORDERED.C", 1).len()), ((9, 1), 0));
    app.settle(&free, "+ACK");
    STREAMS.iter().for_each(|stream| app.put_target("CREATE", stream, 1, &Value::Null));
    for (stream, pending) in STREAMS.into_iter().zip(pending) {
        app.settle(&pending, "+ACK");
        let mut delivered = drain(&app, stream, 0);
        delivered.sort_by_key(|seq| seq % 4);
        let expected: &[u64] = if stream == "ORDERED" { &[8, 12, 6, 10, 7, 11] } else { &[8, 12, 9, 6, 10, 7, 11] };
        assert_eq!(delivered, expected);
        app.wait_finished(stream);
        let copies = app.dead_letters(stream);
        let reasons: Vec<_> = copies.iter().map(|(seq, copy)| (*seq, header(copy, "Nats-Dead-Reason"))).collect();
        assert_eq!(reasons, [(3, "term poison"), (4, "max_deliver")]);
    }
}

/// Copies a stream through a backup, and gives it this number of replicas.
fn copy_stream(from: &Server, to: &Server, stream: &str, replicas: usize) {
    let (mut request, chunks) = Client::connect(from.address(), "").unwrap().back_up(stream).unwrap();
    request["config"]["num_replicas"] = json!(replicas);
    let mut client = Client::connect(to.address(), "").unwrap();
    let begun = client.api(&format!("STREAM.RESTORE.{stream}"), &request).unwrap();
    let subject = begun["deliver_subject"].as_str().unwrap_or_else(|| panic!("{begun}"));
    chunks.iter().for_each(|chunk| _ = client.request(subject, &[], chunk).unwrap());
    let ended = client.request(subject, &[], b"").unwrap().json();
    assert!(ended["error"].is_null(), "{ended}");
}

/// Checks that every unfinished message is delivered in the order of its key, or copied.
fn finish_in_order(app: &Application) {
    for stream in STREAMS {
        let delivered = drain(app, stream, 0);
        let of_key = |key| delivered.iter().filter(move |seq| *seq % 4 == key);
        assert!(stream == "PLAIN" || (0..4).all(|key| of_key(key).is_sorted()), "{delivered:?}");
        app.wait_finished(stream);
        let ended: BTreeSet<u64> = delivered.into_iter().chain(app.dead_letters(stream).into_keys()).collect();
        assert_eq!(ended, UNFINISHED.into(), "{stream}");
    }
}

#[test]
fn a_restored_backup_has_the_heads_and_dying_messages() {
    let origin = Servers::one();
    let app = Application::connect(origin.addresses());
    STREAMS.iter().for_each(|stream| _ = prepare(&app, stream));
    for servers in [Servers::one(), Servers::three()] {
        let (app, replicas) = (Application::connect(servers.addresses()), servers.all().len());
        for stream in STREAMS {
            copy_stream(&origin.all()[0], &servers.all()[0], stream, replicas);
            wait_prepared(&app, stream);
            app.put_target("CREATE", stream, 1, &Value::Null);
            shorten_ack_wait(&app, stream);
        }
        for stream in STREAMS {
            assert_eq!(BTreeSet::from_iter(drain(&app, stream, 0)), [2, 6, 7, 8, 9, 10, 11, 12].into(), "{stream}");
            let copies = app.dead_letters(stream);
            let reasons: Vec<_> = copies.iter().map(|(seq, copy)| (*seq, header(copy, "Nats-Dead-Reason"))).collect();
            assert_eq!(reasons, [(3, "term poison"), (4, "max_deliver")]);
        }
    }
}

#[test]
fn a_restored_backup_keeps_the_delay_of_a_nak() {
    let [origin, target] = [Servers::one(), Servers::one()];
    let app = Application::connect(origin.addresses());
    app.put_stream("CREATE", "ORDERED", 1, &Value::Null);
    app.fill("ORDERED", ["a", "a", "b", "c"]);
    app.put_consumer("ORDERED", &consumer_config("ORDERED"));
    app.settle(&app.next("ORDERED"), "-NAK 2h");
    app.settle(&app.next("ORDERED"), "+ACK");
    copy_stream(&origin.all()[0], &target.all()[0], "ORDERED", 1);
    let app = Application::connect(target.addresses());
    shorten_ack_wait(&app, "ORDERED");
    assert_eq!(app.fetch("ORDERED.C", 4).iter().map(delivery).collect::<Vec<_>>(), [(4, 1)]);
}

#[test]
fn backups_pass_between_this_build_and_the_earlier_release() {
    let Some(program) = earlier_release() else { return };
    let config = "jetstream { store_dir: \"@DIR@/store\" }";
    let earlier = || Launch::new(Implementation::NatsRs).program(program.clone()).config(config).start().unwrap();
    let ours = || Launch::new(Implementation::NatsRs).config(config).start().unwrap();
    for (from, to) in [(earlier(), ours()), (ours(), earlier())] {
        let [origin, app] = [&from, &to].map(|server| Application::connect(vec![server.address()]));
        for stream in STREAMS {
            prepare(&origin, stream);
            app.put_target("CREATE", stream, 1, &Value::Null);
            copy_stream(&from, &to, stream, 1);
            shorten_ack_wait(&app, stream);
        }
        finish_in_order(&app);
    }
}

fn start_on_copy(launch: Launch, store: &Path) -> (Server, tempfile::TempDir) {
    let copy = tempfile::tempdir().unwrap();
    assert!(Command::new("cp").arg("-a").arg(store).arg(copy.path()).status().unwrap().success());
    let config = format!("jetstream {{ store_dir: \"{}/store\" }}", copy.path().display());
    (launch.config(config).start().unwrap(), copy)
}

/// A sample has only nats-server.
#[test]
fn nats_server_and_the_earlier_release_deliver_every_unfinished_message_of_a_copied_store() {
    for is_killed in [false, true] {
        let mut origin = Servers::one();
        let app = Application::connect(origin.addresses());
        STREAMS.iter().for_each(|stream| _ = prepare(&app, stream));
        let Servers::One(server) = &mut origin else { unreachable!() };
        if is_killed { server.kill() } else { server.stop().map(drop) }.unwrap();
        if let Some(program) = earlier_release() {
            let launch = Launch::new(Implementation::NatsRs).program(program);
            let (older, _copy) = start_on_copy(launch, &server.folder().join("store"));
            let app = Application::connect(vec![older.address()]);
            for stream in STREAMS {
                wait_prepared(&app, stream);
                app.put_target("CREATE", stream, 1, &Value::Null);
                shorten_ack_wait(&app, stream);
            }
            finish_in_order(&app);
        }
        let (mut older, copy) = start_on_copy(Launch::new(Implementation::NatsServer), &server.folder().join("store"));
        let app = Application::connect(vec![older.address()]);
        STREAMS.iter().for_each(|stream| shorten_ack_wait(&app, stream));
        for stream in STREAMS {
            assert!(app.consumer(stream)["nats_rs"].is_null());
            let delivered = BTreeSet::from_iter(drain(&app, stream, 0));
            assert!(delivered.is_superset(&UNFINISHED.into()), "{stream}, killed: {is_killed}: {delivered:?}");
            app.fill(stream, ["b", "b"]);
            app.next(stream);
        }
        // The heads that this build has left in its own files are outdated now.
        older.stop().unwrap();
        let (newer, _copy) = start_on_copy(Launch::new(Implementation::NatsRs), &copy.path().join("store"));
        let app = Application::connect(vec![newer.address()]);
        assert_eq!(drain(&app, "ORDERED", 0), [13, 14]);
        assert_eq!(BTreeSet::from_iter(drain(&app, "PLAIN", 0)), [13, 14].into());
        STREAMS.iter().for_each(|stream| app.wait_finished(stream));
    }
}
