//! Publishers and a consumer that never pause, while their stream changes leaders and replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use support::{Cluster, Implementation, Passage, retry};

use crate::cluster::application::{Application, move_leader, text};

const PUBLISHERS: usize = 2;

/// Sets a flag when it is dropped, so that a failed test ends its threads.
pub(crate) struct Finish<'a>(pub(crate) &'a AtomicBool);

impl Drop for Finish<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Runs `disturb` under load on the stream `S`, which calls its argument to wait for more acknowledgements. Then checks that every
/// message is at its acknowledged sequence, that there is no other, and that none was delivered after its acknowledgement was
/// confirmed.
fn under_load(cluster: &Cluster, disturb: impl FnOnce(&dyn Fn())) {
    let (is_finished, count) = (AtomicBool::new(false), AtomicU64::new(0));
    Application::connect(cluster, 0).add_consumer("S", "C", json!({"ack_wait": 3e9 as u64}));
    let publish = |publisher: usize| {
        let (mut app, mut stored) = (Application::connect(cluster, publisher), Vec::new());
        while !is_finished.load(Ordering::Relaxed) {
            let payload = format!("{publisher}-{}", stored.len());
            stored.push((app.store("s", &payload), payload));
            count.fetch_add(1, Ordering::Relaxed);
        }
        stored
    };
    let consume = || {
        let (mut app, mut confirmed) = (Application::connect(cluster, 2), BTreeMap::new());
        while !is_finished.load(Ordering::Relaxed) {
            let Some(message) = app.pull("S.C", json!({})) else { continue };
            // A delivery that was sent before the confirmation may arrive after it.
            let sent = delivery_number(&message.reply);
            let known = confirmed.get(&text(&message)).copied();
            assert!(known.is_none_or(|known| sent <= known), "{} was delivered again", text(&message));
            if app.acknowledge(&message) {
                let info = app.api("CONSUMER.INFO.S.C", &Value::Null);
                confirmed.insert(text(&message), info["delivered"]["consumer_seq"].as_u64().unwrap());
            }
        }
    };
    let progress = || {
        let wanted = count.load(Ordering::Relaxed) + 10;
        retry("acknowledgements", || if count.load(Ordering::Relaxed) >= wanted { Ok(()) } else { Err("few".into()) })
            .unwrap();
    };
    let stored: Vec<(u64, String)> = thread::scope(|scope| {
        let publishers: Vec<_> = (0..PUBLISHERS).map(|publisher| scope.spawn(move || publish(publisher))).collect();
        scope.spawn(consume);
        let finish = Finish(&is_finished);
        progress();
        disturb(&progress);
        drop(finish);
        publishers.into_iter().flat_map(|publisher| publisher.join().unwrap()).collect()
    });
    let (mut app, total) = (Application::connect(cluster, 0), stored.len() as u64);
    assert_eq!(app.state("S"), [total, 1, total]);
    assert_eq!(read_all(&mut app, total), stored.into_iter().collect::<BTreeSet<_>>());
}

/// Returns the consumer's sequence in the reply subject of a delivery.
fn delivery_number(reply: &str) -> u64 {
    reply.rsplit('.').nth(2).unwrap().parse().unwrap()
}

/// Reads the sequences and payloads of `S` with direct gets.
fn read_all(app: &mut Application<'_>, total: u64) -> BTreeSet<(u64, String)> {
    let mut read = BTreeSet::new();
    let complete = retry("all messages", || {
        let request = json!({"seq": read.len() + 1, "batch": total - read.len() as u64}).to_string();
        let reply = app.client.send_request("$JS.API.DIRECT.GET.S", &[], request.as_bytes())?;
        while (read.len() as u64) < total {
            let message = app.client.response(&reply)?;
            read.insert((message.header("Nats-Sequence").parse()?, text(&message)));
        }
        Ok(())
    });
    complete.unwrap();
    read
}

fn config(replicas: u64, storage: &str) -> Value {
    json!({"name": "S", "subjects": ["s"], "num_replicas": replicas, "storage": storage, "allow_direct": true, "duplicate_window": 3600e9 as u64})
}

fn scale_under_load(storage: &str) {
    let (servers, steps) = if test_size::is_long() { (5, &[3, 5, 1, 3][..]) } else { (3, &[3, 1][..]) };
    let cluster = Cluster::launch(Implementation::NatsRs, servers).start().unwrap();
    cluster.create_stream(&config(1, storage)).unwrap();
    under_load(&cluster, |progress| {
        for &replicas in steps {
            cluster.api("STREAM.UPDATE.S", &config(replicas, storage)).unwrap();
            let members = Cluster::members(&cluster.wait_current("S").unwrap());
            progress();
            for member in members.into_iter().filter(|_| replicas > 1).take(2) {
                move_leader(&cluster, "S", member);
                progress();
            }
        }
    });
}

#[test]
fn a_file_stream_is_scaled_and_changes_leaders_under_load() {
    scale_under_load("file");
}

#[test]
#[ignore = "long run: a variant of a_file_stream_is_scaled_and_changes_leaders_under_load"]
fn a_memory_stream_is_scaled_and_changes_leaders_under_load() {
    scale_under_load("memory");
}

#[test]
#[ignore = "long run: every_seed_keeps_the_invariants scales streams under load and with delays"]
fn a_distant_server_becomes_a_voter_while_clients_write() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).behind_proxies().start().unwrap();
    cluster.create_stream(&config(3, "file")).unwrap();
    let distant = cluster.grow().unwrap();
    cluster.wait_ready().unwrap();
    (0..distant).for_each(|near| cluster.set_passage(distant, near, Passage::Delayed(Duration::from_millis(300))));
    under_load(&cluster, |progress| {
        cluster.api("STREAM.UPDATE.S", &config(4, "file")).unwrap();
        let has_joined = || {
            let info = cluster.api("STREAM.INFO.S", &Value::Null)?;
            let is_done = Cluster::members(&info).contains(&distant) && info["cluster"]["desired"].is_null();
            if is_done { Ok(()) } else { Err(info["cluster"].to_string().into()) }
        };
        retry("a fourth voter", has_joined).unwrap();
        cluster.heal();
        progress();
    });
}

#[test]
fn a_leader_without_a_quorum_acknowledges_nothing_and_ends_waiting_pulls() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&config(3, "file")).unwrap();
    Application::connect(&cluster, 0).add_consumer("S", "C", json!({}));
    let mut client = cluster.client(0).unwrap();
    let waits = retry("a waiting pull request", || {
        move_leader(&cluster, "S", 0);
        client.send_request("$JS.API.CONSUMER.MSG.NEXT.S.C", &[], br#"{"batch":1}"#)?;
        let info = client.api("CONSUMER.INFO.S.C", &Value::Null)?;
        let is_waiting = info["num_waiting"].as_u64() > Some(0) && info["cluster"]["leader"] == Cluster::name(0);
        if is_waiting { Ok(()) } else { Err(info.to_string().into()) }
    });
    waits.unwrap();
    [1, 2].into_iter().for_each(|server| cluster.kill(server).unwrap());
    let publish = client.send_request("s", &[("Nats-Msg-Id", "1")], b"1").unwrap();
    client.wait_for("the end of the pull request", |message| message.status() == Some(409)).unwrap();
    let responses = client.take_unread().unwrap();
    assert!(
        responses.iter().all(|message| message.subject != publish || message.status() == Some(503)),
        "{responses:?}"
    );
    cluster.restart(1).unwrap();
    let mut app = Application::connect(&cluster, 1);
    assert_eq!([app.store("s", "1"), app.store("s", "2")], [1, 2]);
}
