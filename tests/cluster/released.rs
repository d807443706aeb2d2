//! The released build, commit 7e798bbd: the directories that it wrote, and replacing its servers one by one.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{env, thread};

use data_encoding::BASE64;
use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

use crate::cluster::application::{Application, move_leader, text};
use crate::cluster::life::{wait_held, wait_readyz};
use crate::cluster::load::Finish;

/// FNV-1a of 64 bits, by which the fixtures identify messages.
fn digest(text: &str) -> u64 {
    text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3))
}

/// Returns these members of an info, and its configuration without what each version adds for itself.
fn facts(info: &Value, pointers: &str) -> Value {
    let mut config = info["config"].clone();
    config.as_object_mut().unwrap().remove("metadata");
    pointers.split(' ').map(|pointer| json!([pointer, info.pointer(pointer)])).chain([config]).collect()
}

fn assert_whole(cluster: &Cluster, truth: &Value) {
    const STREAM: &str = "/created /state/messages /state/bytes /state/first_seq /state/last_seq /state/subjects";
    const CONSUMER: &str = "/created /delivered/consumer_seq /delivered/stream_seq /ack_floor/consumer_seq \
        /ack_floor/stream_seq /num_ack_pending /num_redelivered /num_pending /paused";
    (0..3).for_each(|index| wait_readyz(cluster, index));
    let (streams, mut client) = (truth["streams"].as_object().unwrap(), cluster.client(0).unwrap());
    let names = cluster.api("STREAM.NAMES", &Value::Null).unwrap();
    assert_eq!(names["streams"], json!(streams.keys().collect::<Vec<_>>()));
    for (name, stream) in streams {
        let info = cluster.api(&format!("STREAM.INFO.{name}"), &json!({"subjects_filter": ">"})).unwrap();
        assert_eq!(facts(&info, STREAM), facts(stream, STREAM));
        for index in Cluster::members(&cluster.wait_current(name).unwrap()) {
            wait_held(cluster, index, name, stream["state"]["last_seq"].as_u64().unwrap());
        }
        for message in stream["messages"].as_array().unwrap() {
            let found = stored_message(&mut client, name, &message[0]);
            let parts = ["subject", "time", "hdrs", "data"].map(|part| found[part].as_str().unwrap_or_default());
            assert_eq!(digest(&parts.join("\n")), message[1], "{name}: {found}");
        }
        let consumers = |list: &Value| -> BTreeSet<String> {
            list["consumers"].as_array().into_iter().flatten().map(|it| facts(it, CONSUMER).to_string()).collect()
        };
        assert_eq!(consumers(&cluster.api(&format!("CONSUMER.LIST.{name}"), &Value::Null).unwrap()), consumers(stream));
    }
}

fn stored_message(client: &mut Client, stream: &str, seq: &Value) -> Value {
    let get = || {
        let mut response = client.api(&format!("STREAM.MSG.GET.{stream}"), &json!({"seq": seq}))?;
        if response["error"].is_null() { Ok(response["message"].take()) } else { Err(response.to_string().into()) }
    };
    retry(&format!("message {seq} of {stream}"), get).unwrap()
}

/// Replicas that are rebuilt from the others would hide that a server cannot read its own files.
fn assert_no_damage(cluster: &Cluster) {
    for log in cluster.servers().iter().map(support::Server::log) {
        let signs = ["may have lost writes", "damaged", "orphan", "stays offline", "newer", "has lost its only"];
        let is_rejoining = |line: &str| line.contains("joins again") && !line.contains("MEMORY");
        let found = log.lines().find(|line| is_rejoining(line) || signs.iter().any(|sign| line.contains(sign)));
        assert_eq!(found, None);
    }
}

fn open_fixture(name: &str, keys: &str) {
    support::needs_configured_accounts("its stores are those of a configured account");
    let (from, folder) =
        (Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(name), tempfile::tempdir().unwrap());
    let unpacked = Command::new("tar").arg("-xzf").arg(from.join("store.tar.gz")).arg("-C").arg(folder.path()).status();
    assert!(unpacked.unwrap().success());
    let truth = Command::new("gzip").arg("-dc").arg(from.join("truth.json.gz")).output().unwrap();
    let truth: Value = serde_json::from_slice(&truth.stdout).unwrap();
    let launch = (0..3).fold(Cluster::launch(Implementation::NatsRs, 3), |launch, index| {
        let store = folder.path().join(format!("s{}", index + 1));
        launch.config_of(index, format!("jetstream {{ {keys} store_dir: \"{}\" }}", store.display()))
    });
    let cluster = launch.start().unwrap();
    assert_whole(&cluster, &truth);
    let mut app = Application::connect(&cluster, 0);
    for stream in ["log", "work", "one", "grown", "shrunk"] {
        let subject = format!("{stream}.1");
        assert_eq!(
            [app.store(&subject, "id-2"), app.store(&subject, "id-20"), app.store(&subject, "new")],
            [2, 20, 21]
        );
    }
    app.wait_for_state("MIRROR", [21, 1, 21]);
    app.wait_for_state("SOURCED", [8, 1, 8]);
    assert_no_damage(&cluster);
}

#[test]
fn the_directories_of_a_stopped_cluster_open_whole() {
    open_fixture("rs-cluster-stopped", "");
}

#[test]
fn the_directories_of_a_killed_cluster_open_whole() {
    open_fixture("rs-cluster-killed", "");
}

#[test]
fn the_directories_of_a_killed_and_encrypted_cluster_open_whole() {
    open_fixture("rs-cluster-killed-sealed", "cipher: chachapoly, key: fixture-key,");
}

/// The streams under load; each has its name as its subject.
const LOADED: [(&str, &str); 2] = [("FILE", "file"), ("MEMORY", "memory")];

/// How long a client waits before it repeats a request. Messages in flight get no response when their leader changes.
const ATTEMPT_PATIENCE: Duration = Duration::from_millis(200);

/// Clients that never pause, and that move to the next server when theirs stops.
#[derive(Default)]
struct Load {
    addresses: Vec<std::net::SocketAddr>,
    is_finished: AtomicBool,
    /// The last number that each of [`LOADED`] has acknowledged.
    acknowledged: [AtomicU64; 2],
    /// The longest time between two acknowledgements of a stream, since it was last taken.
    pause: Mutex<Duration>,
    /// The numbers that the consumer has received.
    received: Mutex<BTreeSet<u64>>,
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
            let ack = client.request(LOADED[at].0, &[("Nats-Msg-Id", &id)], id.as_bytes())?;
            let ack: Value = serde_json::from_slice(&ack.payload).unwrap_or_default();
            if !ack.is_null() && ack["error"].is_null() {
                assert_eq!(ack["seq"], number, "{ack}");
                self.acknowledged[at].store(number, Ordering::Relaxed);
                let mut pause = self.pause.lock().unwrap();
                (*pause, acknowledged_at, number) = (acknowledged_at.elapsed().max(*pause), Instant::now(), number + 1);
            }
            // It leaves the CPU to the servers.
            thread::sleep(Duration::from_millis(5));
            Ok(())
        });
    }

    fn consume(&self) {
        self.run(|client| {
            let pull = br#"{"batch":1,"expires":100000000}"#;
            let reply = client.send_request("$JS.API.CONSUMER.MSG.NEXT.FILE.C", &[], pull)?;
            let message = client.wait_for("a delivery", |it| it.subject == reply || it.subject == "FILE")?;
            if message.subject == "FILE" {
                self.received.lock().unwrap().insert(text(&message).parse().unwrap());
                client.publish(&message.reply, "", &[], b"+ACK")?;
            }
            Ok(())
        });
    }

    fn wait_for_progress(&self) {
        for last in &self.acknowledged {
            let wanted = last.load(Ordering::Relaxed) + 10;
            retry("acknowledgements", || (last.load(Ordering::Relaxed) >= wanted).then_some(()).ok_or("few".into()))
                .unwrap();
        }
    }
}

/// Lets the server that was just replaced lead everything, and send a stream to the others and a table to its followers.
fn lead_and_manage(cluster: &Cluster, index: usize, step: usize) {
    LOADED.iter().for_each(|(stream, _)| move_leader(cluster, stream, index));
    let moved = retry("the meta leadership", || {
        if cluster.meta_leader()? == index {
            return Ok(());
        }
        let request = json!({"placement": {"preferred": Cluster::name(index)}});
        Err(cluster.client_as(index, "sys")?.api("META.LEADER.STEPDOWN", &request)?.to_string().into())
    });
    moved.unwrap();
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

/// `tests/upgrade` runs this with `NATS_RS_RELEASED`, the program of the released commit, and with `PAUSE_MAX_MS`, the longest time
/// without an acknowledgement. Without them, one server is replaced by a build that claims a higher level, and then goes back.
#[test]
fn servers_are_replaced_one_by_one_under_load_forwards_and_back() {
    let new = Implementation::NatsRs.program().unwrap();
    let released = env::var_os("NATS_RS_RELEASED").map(PathBuf::from);
    let (old, replaced) = released.map_or((new.clone(), 1), |program| (program, 3));
    let (program, pause_max) = (old.clone(), env::var("PAUSE_MAX_MS").ok().map(|millis| millis.parse().unwrap()));
    let launch = Cluster::launch(Implementation::NatsRs, 3)
        .adjust(move |_, launch| launch.program(&program).environment("NATS_RS_TEST_LEVEL", "1"));
    let launch =
        (0..3).fold(launch, |it, index| it.config_of(index, format!("server_tags: [{}]", Cluster::name(index))));
    let mut cluster = launch.start().unwrap();
    for (name, storage) in LOADED {
        let window = 3600e9 as u64;
        let config = json!({"name": name, "num_replicas": 3, "storage": storage, "duplicate_window": window});
        cluster.create_stream(&config).unwrap();
    }
    Application::connect(&cluster, 0).add_consumer("FILE", "C", json!({}));
    let load = Load { addresses: cluster.servers().iter().map(support::Server::address).collect(), ..Load::default() };
    let steps = [(&new, "2"), (&old, "1")].into_iter().flat_map(|build| (0..replaced).map(move |index| (build, index)));
    let mut longest = Duration::ZERO;
    thread::scope(|scope| {
        let (load, _finish) = (&load, Finish(&load.is_finished));
        (0..LOADED.len()).for_each(|at| _ = scope.spawn(move || load.publish(at)));
        scope.spawn(|| load.consume());
        for (step, ((program, level), index)) in steps.enumerate() {
            // The server that stops has leaderships to hand over.
            LOADED.iter().for_each(|(stream, _)| move_leader(&cluster, stream, index));
            (0..3).for_each(|index| wait_readyz(&cluster, index));
            load.wait_for_progress();
            *load.pause.lock().unwrap() = Duration::ZERO;
            cluster.stop(index).unwrap();
            cluster.server_mut(index).set_program(program);
            cluster.server_mut(index).set_environment("NATS_RS_TEST_LEVEL", level);
            cluster.restart(index).unwrap();
            (0..3).for_each(|index| wait_readyz(&cluster, index));
            // The new build places the guard against nats-server, and the old one has to start with it.
            assert!(cluster.server(index).folder().join("store/jetstream").join(support::with_keys("SYS")).is_file());
            load.wait_for_progress();
            let pause = *load.pause.lock().unwrap();
            println!(
                "{} runs {}: at most {pause:.0?} without an acknowledgement",
                Cluster::name(index),
                program.display()
            );
            longest = longest.max(pause);
            lead_and_manage(&cluster, index, step);
        }
        let last = load.acknowledged[0].load(Ordering::Relaxed);
        let missing = || (1..=last).find(|number| !load.received.lock().unwrap().contains(number));
        retry("all deliveries", || missing().map_or(Ok(()), |number| Err(format!("{number} is missing").into())))
            .unwrap();
    });
    let mut client = cluster.client(0).unwrap();
    for ((stream, _), last) in LOADED.iter().zip(&load.acknowledged) {
        // The message after the last acknowledged one may be in flight.
        let last = last.load(Ordering::Relaxed) + 1;
        assert_eq!(Application::connect(&cluster, 0).store(stream, &last.to_string()), last);
        (0..3).for_each(|index| wait_held(&cluster, index, stream, last));
        for seq in 1..=last {
            let payload = BASE64.encode(seq.to_string().as_bytes());
            assert_eq!(stored_message(&mut client, stream, &json!(seq))["data"], payload, "{stream}");
        }
        println!("{stream} has all {last} messages");
    }
    for step in 0..2 * replaced {
        assert_eq!(text(&Application::connect(&cluster, 0).fetch(&format!("STEP{step}.C"))), "1");
    }
    assert_no_damage(&cluster);
    assert!(
        pause_max.is_none_or(|millis| longest <= Duration::from_millis(millis)),
        "no acknowledgement for {longest:?}"
    );
}
