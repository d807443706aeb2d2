//! The rolling upgrade: the servers of the last release are replaced one by one under load, and then go back.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use data_encoding::BASE64;
use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Message, retry};

use crate::cluster::application::{Application, move_leader, text};
use crate::cluster::life::{wait_held, wait_readyz};
use crate::cluster::load::Finish;
use crate::durable::truth::{Api, assert_no_damage};
use crate::durable::unfinished::dead_letters;
use crate::earlier_release::earlier_release;

/// The streams under load. The consumer of the last has order by key and dead letters.
const LOADED: [&str; 3] = ["FILE", "MEMORY", "JOBS"];

/// The messages of a stream take turns among this many subjects.
const KEYS: u64 = 4;

/// How long a client waits before it repeats a request. Messages in flight get no response when their leader changes.
const ATTEMPT_PATIENCE: Duration = Duration::from_millis(200);

fn subject(stream: &str, number: u64) -> String {
    format!("{stream}.{}", number % KEYS)
}

/// Pulls once from the consumer `C`, and returns the delivery with its number if there is one.
fn pull(client: &mut Client, stream: &str) -> support::Result<Option<(Message, u64)>> {
    let message = client.pull(stream, "C", &json!({"batch": 1, "expires": 100_000_000}))?;
    let number = message.status().is_none().then(|| text(&message).parse().unwrap());
    Ok(number.map(|number| (message, number)))
}

/// The only worker of `JOBS`. It rejects the first delivery of every third message, and terminates every fifth message.
#[derive(Default)]
struct Worker {
    /// For each key, the last number that was delivered, and whether the worker has sent its `+ACK` or `+TERM`.
    heads: Mutex<BTreeMap<u64, (u64, bool)>>,
    deliveries: AtomicU64,
}

impl Worker {
    /// Handles one delivery. It must repeat the last message of its key, or be the next one after that has ended.
    /// Returns whether there was one.
    fn step(&self, client: &mut Client) -> support::Result<bool> {
        let Some((message, number)) = pull(client, "JOBS")? else { return Ok(false) };
        let mut heads = self.heads.lock().unwrap();
        let head = heads.get(&(number % KEYS)).copied();
        let is_repeated = head.is_some_and(|(last, _)| last == number);
        let is_next = head.map_or(number <= KEYS, |(last, is_ended)| is_ended && last + KEYS == number);
        assert!(is_repeated || is_next, "{number} is delivered after {head:?}");
        let verdict = match number {
            _ if is_next && number % 3 == 0 => "-NAK",
            _ if number % 5 == 0 => "+TERM",
            _ => "+ACK",
        };
        heads.insert(number % KEYS, (number, verdict != "-NAK"));
        self.deliveries.fetch_add(1, Ordering::Relaxed);
        client.publish(&message.reply, "", &[], verdict.as_bytes())?;
        Ok(true)
    }

    /// Works until all messages up to `last` have ended, and checks that each terminated one has exactly one dead letter.
    fn finish(&self, cluster: &Cluster, last: u64) {
        let (mut client, mut api) = (cluster.client(0).unwrap(), Api::connect(cluster.server(0).address()));
        let is_finished = || {
            while self.step(&mut client)? {}
            let info = api.request("CONSUMER.INFO.JOBS.C", &Value::Null);
            if info["ack_floor"]["stream_seq"] == last { Ok(()) } else { Err(info.to_string().into()) }
        };
        retry("the end of JOBS", is_finished).unwrap();
        let heads = self.heads.lock().unwrap().clone();
        assert_eq!(heads, (last + 1 - KEYS..=last).map(|number| (number % KEYS, (number, true))).collect());
        let mut copies: Vec<u64> = dead_letters(&mut api, "JOBS").iter().map(|it| text(it).parse().unwrap()).collect();
        copies.sort_unstable();
        assert_eq!(copies, Vec::from_iter((5..=last).step_by(5)));
    }
}

/// Clients that never pause, and that move to the next server when theirs stops.
#[derive(Default)]
struct Load {
    addresses: Vec<std::net::SocketAddr>,
    is_finished: AtomicBool,
    /// The last number that each of [`LOADED`] has acknowledged.
    acknowledged: [AtomicU64; 3],
    /// The longest time between two acknowledgements of a stream, since it was last taken.
    pause: Mutex<Duration>,
    /// The numbers that the consumer of `FILE` has received.
    received: Mutex<BTreeSet<u64>>,
    worker: Worker,
}

impl Load {
    /// Runs `step` until the end, on a new connection after each failure of the one before.
    fn run(&self, mut step: impl FnMut(&mut Client) -> support::Result<()>) {
        for address in self.addresses.iter().cycle().take_while(|_| !self.is_finished.load(Ordering::Relaxed)) {
            let Ok(mut client) = Client::connect(*address, "") else { continue };
            client.set_patience(ATTEMPT_PATIENCE);
            while !self.is_finished.load(Ordering::Relaxed) {
                let Ok(()) = step(&mut client) else { break };
            }
        }
    }

    /// Publishes the numbers from 1, each of which must become its sequence.
    fn publish(&self, at: usize) {
        let (mut number, mut acknowledged_at) = (1_u64, Instant::now());
        self.run(|client| {
            let id = number.to_string();
            let ack = client.request(&subject(LOADED[at], number), &[("Nats-Msg-Id", &id)], id.as_bytes())?;
            let ack: Value = serde_json::from_slice(&ack.payload).unwrap_or_default();
            if !ack.is_null() && ack["error"].is_null() {
                assert_eq!(ack["seq"], number, "{ack}");
                self.acknowledged[at].store(number, Ordering::Relaxed);
                let mut pause = self.pause.lock().unwrap();
                (*pause, acknowledged_at, number) = (acknowledged_at.elapsed().max(*pause), Instant::now(), number + 1);
            }
            // It leaves the CPU to the servers, and lets the worker keep up.
            thread::sleep(Duration::from_millis(if LOADED[at] == "JOBS" { 20 } else { 5 }));
            Ok(())
        });
    }

    fn consume(&self) {
        self.run(|client| {
            if let Some((message, number)) = pull(client, "FILE")? {
                self.received.lock().unwrap().insert(number);
                client.publish(&message.reply, "", &[], b"+ACK")?;
            }
            Ok(())
        });
    }

    fn lead_all(&self, cluster: &Cluster, index: usize) {
        LOADED.iter().chain(&["JOBS_DEAD"]).for_each(|stream| move_leader(cluster, stream, index));
    }

    fn wait_for_progress(&self) {
        for last in self.acknowledged.iter().chain([&self.worker.deliveries]) {
            let wanted = last.load(Ordering::Relaxed) + 10;
            retry("progress of the load", || {
                (last.load(Ordering::Relaxed) >= wanted).then_some(()).ok_or("few".into())
            })
            .unwrap();
        }
    }
}

fn lead_meta_group(cluster: &Cluster, index: usize) {
    let moved = retry("the meta leadership", || {
        if cluster.meta_leader()? == index {
            return Ok(());
        }
        let request = json!({"placement": {"preferred": Cluster::name(index)}});
        Err(cluster.client_as(index, "sys")?.api("META.LEADER.STEPDOWN", &request)?.to_string().into())
    });
    moved.unwrap();
}

/// Lets the server that was just replaced lead the meta group, and send a stream and the metadata to the others.
fn manage(cluster: &Cluster, index: usize, step: usize) {
    lead_meta_group(cluster, index);
    let name = format!("STEP{step}");
    let mut config = json!({"name": name, "subjects": [name], "placement": {"tags": [Cluster::name(index)]}});
    cluster.create_stream(&config).unwrap();
    let mut app = Application::connect(cluster, index);
    assert_eq!(app.store(&name, "1"), 1);
    app.add_consumer(&name, "C", json!({}));
    (config["num_replicas"], config["placement"]) = (json!(3), Value::Null);
    cluster.api(&format!("STREAM.UPDATE.{name}"), &config).unwrap();
    (0..3).for_each(|index| wait_held(cluster, index, &name, 1));
}

pub(super) fn format_level(cluster: &Cluster, index: usize) -> Value {
    cluster.monitor(index, "/jsz").unwrap()["meta_cluster"]["format_levels"]["cluster"].take()
}

fn replace(cluster: &mut Cluster, index: usize, program: &Path) {
    cluster.stop(index).unwrap();
    cluster.server_mut(index).set_program(program);
    cluster.restart(index).unwrap();
}

/// Starts a cluster of `old` with the streams of [`LOADED`].
fn start(old: &Path) -> Cluster {
    let program = old.to_owned();
    let launch = Cluster::launch(Implementation::NatsRs, 3).adjust(move |_, launch| launch.program(&program));
    let launch =
        (0..3).fold(launch, |it, index| it.config_of(index, format!("server_tags: [{}]", Cluster::name(index))));
    let cluster = launch.start().unwrap();
    for name in LOADED {
        let storage = if name == "MEMORY" { "memory" } else { "file" };
        let config = json!({
            "name": name, "subjects": [format!("{name}.*")], "num_replicas": 3, "storage": storage,
            "duplicate_window": 3600e9 as u64,
        });
        cluster.create_stream(&config).unwrap();
    }
    let app = Application::connect(&cluster, 0);
    app.add_consumer("FILE", "C", json!({}));
    cluster.create_stream(&json!({"name": "JOBS_DEAD", "subjects": ["$DLQ.JOBS.>"], "num_replicas": 3})).unwrap();
    app.add_consumer("JOBS", "C", json!({"metadata": {"nats-rs.order_by": "subject", "nats-rs.dead_letter": "term"}}));
    cluster
}

/// Replaces the first `replaced` servers of a cluster with this build, and then with `old` again. Returns the longest
/// time without an acknowledgement.
fn replace_under_load(old: &Path, replaced: usize) -> Duration {
    let new = Implementation::NatsRs.program().unwrap();
    let mut cluster = start(old);
    let addresses = cluster.servers().iter().map(support::Server::address).collect();
    let load = Load { addresses, ..Load::default() };
    let steps = [new.as_path(), old].into_iter().flat_map(|program| (0..replaced).map(move |index| (program, index)));
    let mut longest = Duration::ZERO;
    thread::scope(|scope| {
        let (load, _finish) = (&load, Finish(&load.is_finished));
        (0..LOADED.len()).for_each(|at| _ = scope.spawn(move || load.publish(at)));
        scope.spawn(|| load.consume());
        scope.spawn(|| load.run(|client| load.worker.step(client).map(drop)));
        for (step, (program, index)) in steps.enumerate() {
            // The server that stops has leaderships to hand over.
            load.lead_all(&cluster, index);
            (0..3).for_each(|index| wait_readyz(&cluster, index));
            load.wait_for_progress();
            *load.pause.lock().unwrap() = Duration::ZERO;
            replace(&mut cluster, index, program);
            (0..3).for_each(|index| wait_readyz(&cluster, index));
            assert_eq!(format_level(&cluster, index), 4);
            // Both builds start with the guard against nats-server, and keep it.
            assert!(cluster.server(index).folder().join("store/jetstream").join(support::with_keys("SYS")).is_file());
            load.wait_for_progress();
            let (name, pause) = (Cluster::name(index), *load.pause.lock().unwrap());
            println!("{name} runs {}: at most {pause:.0?} without an acknowledgement", program.display());
            longest = longest.max(pause);
            load.lead_all(&cluster, index);
            manage(&cluster, index, step);
            load.wait_for_progress();
        }
        let last = load.acknowledged[0].load(Ordering::Relaxed);
        let missing = || (1..=last).find(|number| !load.received.lock().unwrap().contains(number));
        retry("all deliveries", || missing().map_or(Ok(()), |number| Err(format!("{number} is missing").into())))
            .unwrap();
    });
    let mut api = Api::connect(cluster.server(0).address());
    for (&stream, last) in LOADED.iter().zip(&load.acknowledged) {
        // The message after the last acknowledged one may be in flight.
        let last = last.load(Ordering::Relaxed) + 1;
        assert_eq!(Application::connect(&cluster, 0).store(&subject(stream, last), &last.to_string()), last);
        (0..3).for_each(|index| wait_held(&cluster, index, stream, last));
        for seq in 1..=last {
            assert_eq!(api.message(stream, seq)["data"], BASE64.encode(seq.to_string().as_bytes()), "{stream}");
        }
        println!("{stream} has all {last} messages");
        if stream == "JOBS" {
            load.worker.finish(&cluster, last);
        }
    }
    for step in 0..2 * replaced {
        assert_eq!(text(&Application::connect(&cluster, 0).fetch(&format!("STEP{step}.C"))), "1");
    }
    cluster.servers().iter().for_each(assert_no_damage);
    longest
}

/// In a sample, this build takes the place of the release, and only one server is replaced.
#[test]
fn servers_of_the_earlier_release_are_replaced_one_by_one_under_load_forwards_and_back() {
    let Some(old) = earlier_release() else {
        replace_under_load(&support::nats_rs(), 1);
        return;
    };
    test_size::assert_in_time("the longest pause", replace_under_load(&old, 3), Duration::from_secs(1));
}
