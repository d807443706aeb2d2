//! A replica that is far behind catches up while clients write, also if a second server was killed meanwhile.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::json;
use support::{Client, Cluster, Implementation};
use test_size::{assert_in_time, size};

use crate::cluster::application::{Application, move_leader};
use crate::cluster::healing::store_dir;

/// In a long run, writes resume within this time after two of three servers were down.
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// The most messages that the writer sends before it waits.
const BURST_MAX: u64 = 200;

/// What a writer has seen.
#[derive(Debug, Default)]
struct Writes {
    count: u64,
    /// The highest acknowledged sequence.
    last: u64,
    longest_pause: Duration,
}

/// Publishes about 2,000 messages a second until the flag is set and one more was acknowledged.
fn write_steadily(mut client: Client, is_done: &AtomicBool) -> Writes {
    client.set_patience(Duration::from_secs(1));
    let (mut writes, mut acknowledged, began) = (Writes::default(), Instant::now(), Instant::now());
    loop {
        let (before, is_last) = (writes.count, is_done.load(Ordering::Relaxed));
        // Larger bursts make up for delays.
        let due = (2 * began.elapsed().as_millis() as u64).saturating_sub(writes.count).clamp(1, BURST_MAX);
        let replies: Vec<String> = (0..due).map(|_| client.send_request("s", &[], b"steady").unwrap()).collect();
        for response in replies.iter().map_while(|reply| client.response(reply).ok()) {
            if let Some(seq) = response.json()["seq"].as_u64().filter(|seq| *seq > 0) {
                assert!(seq > writes.last, "sequence {seq} was acknowledged after {}", writes.last);
                let longest_pause = writes.longest_pause.max(acknowledged.elapsed());
                (writes, acknowledged) = (Writes { count: writes.count + 1, last: seq, longest_pause }, Instant::now());
            }
        }
        if is_last && (writes.count > before || acknowledged.elapsed() > 6 * PAUSE_MAX) {
            return Writes { longest_pause: writes.longest_pause.max(acknowledged.elapsed()), ..writes };
        }
        thread::sleep(Duration::from_millis(10));
    }
}

/// Runs something under that load.
fn with_writer(client: Client, act: impl FnOnce()) -> Writes {
    let is_done = AtomicBool::new(false);
    thread::scope(|scope| {
        let writer = scope.spawn(|| write_steadily(client, &is_done));
        let acted = std::panic::catch_unwind(std::panic::AssertUnwindSafe(act));
        is_done.store(true, Ordering::Relaxed);
        acted.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        writer.join().unwrap()
    })
}

/// In each round, the replica misses `mebibytes`.
fn catch_up_under_load(storage: &str, mebibytes: u64, rounds: u64) {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let config = json!({"name": "S", "subjects": ["s"], "num_replicas": 3, "storage": storage, "max_bytes": (mebibytes + 64) << 20});
    cluster.create_stream(&config).unwrap();
    for round in 0..rounds {
        let leader = cluster.stream_leader("S").unwrap();
        let server = cluster.other_than(leader);
        let survivor = 3 - leader - server;
        cluster.kill(server).unwrap();
        let mut app = Application::connect(&cluster, leader);
        for number in 0..mebibytes * 8 {
            app.publish_with("s", &format!("{round} {number}"), &[], &"x".repeat(128 << 10));
        }
        if storage == "file" && mebibytes < 200 {
            // The leader's log still has so few entries. A replica without its mark cannot use them.
            fs::write(store_dir(&cluster, server).join(support::with_keys("nats-rs/APP/streams/S/mark")), "damaged")
                .unwrap();
            fs::remove_dir_all(store_dir(&cluster, server).join("nats-rs/raft/log")).unwrap();
        }
        let transfers =
            |cluster: &Cluster| cluster.server(server).log().matches("has caught up with its leader").count();
        let (before, began) = (transfers(&cluster), Instant::now());
        let writes = with_writer(cluster.client(survivor).unwrap(), || {
            // A stream in memory would be left with one copy.
            if storage == "file" {
                cluster.kill(leader).unwrap();
                cluster.restart(leader).unwrap();
            }
            cluster.restart(server).unwrap();
            let is_fetched = || Ok((transfers(&cluster) > before).then_some(()));
            support::wait_until("the transfer", Duration::from_secs(60 + mebibytes), is_fetched).unwrap();
            cluster.wait_current("S").unwrap();
        });
        println!("round {round}, {mebibytes} MiB in {storage}: caught up in {:.1?}; {writes:.2?}", began.elapsed());
        assert!(writes.count > 0, "{writes:?}");
        assert_in_time("the longest pause of writes", writes.longest_pause, PAUSE_MAX);
        move_leader(&cluster, "S", server);
        // Messages whose acknowledgements the writer did not wait for may follow.
        let [count, first, newest] = Application::connect(&cluster, server).state("S");
        let is_whole = newest >= writes.last && count == newest + 1 - first && count > mebibytes * 8;
        assert!(is_whole, "{count} messages, {first} to {newest}; {writes:?}");
    }
}

#[test]
fn a_replica_that_is_far_behind_catches_up_while_clients_write() {
    catch_up_under_load("file", size(2, 512, 2048), size(1, 2, 50));
}

#[test]
#[ignore = "long run: a variant of a_replica_that_is_far_behind_catches_up_while_clients_write"]
fn so_does_one_in_memory() {
    catch_up_under_load("memory", size(1, 256, 256), 1);
}
