//! The life of a server: restarts, lost files, joining and leaving. This file has what those tests share.

mod accounts;
mod adoption;
mod going_back;
mod growth;
mod leaving;
mod message_ids;
mod moves;
mod mqtt;
mod orphans;
mod positions;
mod restarts;
mod undeletion;

use std::fs;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use data_encoding::BASE64;
use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

/// How long one attempt to publish waits. Messages in flight get no response when their leader changes.
const ATTEMPT_PATIENCE: Duration = Duration::from_secs(2);

/// Returns the first `usual` variants of a test, or all of them in a long run.
fn variants<T>(all: &[T], usual: usize) -> &[T] {
    if test_size::is_long() { all } else { &all[..usual] }
}

fn three() -> Cluster {
    Cluster::launch(Implementation::NatsRs, 3).start().expect("the cluster starts")
}

/// Three servers, and up to two more, that have their names as tags.
fn tagged(size: usize) -> support::ClusterLaunch {
    let launch = Cluster::launch(Implementation::NatsRs, size);
    (0..5).fold(launch, |launch, index| launch.config_of(index, format!("server_tags: [{}]", Cluster::name(index))))
}

/// A stream whose one subject is its name.
fn config(name: &str, replicas: usize) -> Value {
    json!({"name": name, "subjects": [name], "num_replicas": replicas})
}

/// A stream with one replica, on a server of [`tagged`].
fn solo_on(name: &str, index: usize) -> Value {
    json!({"name": name, "subjects": [name], "placement": {"tags": [Cluster::name(index)]}})
}

/// Publishes one number until it is acknowledged, and returns its sequence.
fn publish_one(client: &mut Client, stream: &str, number: u64) -> u64 {
    client.set_patience(ATTEMPT_PATIENCE);
    let (id, what) = (number.to_string(), format!("the acknowledgement of {number} in {stream}"));
    let attempt = || {
        let response = client.request(stream, &[("Nats-Msg-Id", &id)], id.as_bytes())?;
        let ack: Value = serde_json::from_slice(&response.payload).map_err(|_| response.headers)?;
        Ok(ack["seq"].as_u64().filter(|_| ack["error"].is_null()).ok_or_else(|| ack.to_string())?)
    };
    retry(&what, attempt).expect("the stream stores it")
}

/// Publishes numbers, which must become their sequences.
fn publish(cluster: &Cluster, stream: &str, numbers: RangeInclusive<u64>) {
    let mut client = cluster.client(cluster.running()[0]).expect("the server runs");
    for number in numbers {
        assert_eq!(publish_one(&mut client, stream, number), number, "{stream}");
    }
}

/// Checks that a stream holds exactly the numbers up to `last`.
fn assert_holds(cluster: &Cluster, stream: &str, last: u64) {
    let info = cluster.api(&format!("STREAM.INFO.{stream}"), &Value::Null).expect("the stream responds");
    assert_eq!((&info["state"]["messages"], &info["state"]["last_seq"]), (&json!(last), &json!(last)), "{info}");
    for seq in [1, last.div_ceil(2), last] {
        let found = cluster.api(&format!("STREAM.MSG.GET.{stream}"), &json!({"seq": seq})).expect("it is there");
        assert_eq!(found["message"]["data"], BASE64.encode(seq.to_string().as_bytes()), "{stream}");
    }
}

/// Waits until a server's own replica has this last sequence.
pub fn wait_held(cluster: &Cluster, index: usize, stream: &str, last: u64) {
    let attempt = || {
        let jsz = cluster.monitor(index, "/jsz?streams=true")?;
        let accounts = jsz["account_details"].as_array().into_iter().flatten();
        let mut streams = accounts.flat_map(|account| account["stream_detail"].as_array().into_iter().flatten());
        let state = streams.find(|found| found["name"] == stream).map(|found| &found["state"]);
        Ok(state.filter(|state| state["last_seq"] == last).map(drop).ok_or_else(|| format!("{state:?}"))?)
    };
    retry(&format!("{last} messages of {stream} on {}", Cluster::name(index)), attempt).expect("it catches up");
}

/// Waits until `/readyz` of a server reports that it is ready.
pub fn wait_readyz(cluster: &Cluster, index: usize) {
    let attempt = || {
        let probe = cluster.monitor(index, "/readyz")?;
        if probe["status"] == "ok" { Ok(()) } else { Err(probe.to_string().into()) }
    };
    retry(&format!("/readyz of {}", Cluster::name(index)), attempt).expect("the server gets ready");
}

/// Creates the consumer `C`, which acknowledges the messages up to the sequence `last`.
fn consume(cluster: &Cluster, stream: &str, last: u64) {
    let config =
        json!({"durable_name": "C", "ack_policy": "explicit", "ack_wait": 2_000_000_000_u64, "max_ack_pending": 1});
    let request = json!({"stream_name": stream, "config": config});
    cluster.api(&format!("CONSUMER.CREATE.{stream}.C"), &request).expect("the consumer is created");
    let mut client = cluster.client(cluster.running()[0]).expect("the server runs");
    client.set_patience(ATTEMPT_PATIENCE * 2);
    let attempt = || {
        while ack_floor(cluster, stream) < last {
            let pull = format!("$JS.API.CONSUMER.MSG.NEXT.{stream}.C");
            client.send_request(&pull, &[], br#"{"batch":1,"expires":3000000000}"#)?;
            let message = client.wait_for("a message", |message| message.subject == stream)?;
            if message.json().as_u64().is_some_and(|number| number <= last) {
                client.request(&message.reply, &[], b"+ACK")?;
            }
        }
        Ok(())
    };
    retry("the acknowledgements", attempt).expect("the consumer delivers");
}

fn ack_floor(cluster: &Cluster, stream: &str) -> u64 {
    let info = cluster.api(&format!("CONSUMER.INFO.{stream}.C"), &Value::Null).expect("the consumer exists");
    info["ack_floor"]["stream_seq"].as_u64().expect("a sequence")
}

fn store(cluster: &Cluster, index: usize) -> PathBuf {
    cluster.server(index).folder().join("store")
}

fn stream_dir(cluster: &Cluster, index: usize, stream: &str) -> PathBuf {
    store(cluster, index).join(support::with_keys("jetstream/APP/streams")).join(stream)
}

/// Waits until a server has deleted the directory of a stream.
pub fn wait_deleted(cluster: &Cluster, index: usize, stream: &str) {
    let attempt = || if stream_dir(cluster, index, stream).exists() { Err("it exists".into()) } else { Ok(()) };
    retry(&format!("the deletion of {stream} on {}", Cluster::name(index)), attempt).expect("it is deleted");
}

/// Restarts a stopped server without the block `cluster`, or with it again.
fn restart_clustered(cluster: &mut Cluster, index: usize, is_clustered: bool) {
    let path = cluster.server(index).config_path();
    let plain = fs::read_to_string(path).expect("the configuration").replace("\n#cluster {", "\ncluster {");
    let text = if is_clustered { plain } else { plain.replace("\ncluster {", "\n#cluster {") };
    fs::write(path, text).expect("it can be written");
    cluster.restart(index).expect("the server starts");
}

/// Runs `nats-rs store VERB... DIR ARGUMENTS...`. Returns its exit status and what it printed.
pub fn store_command(verb: &[&str], dir: &Path, arguments: &[&str]) -> (i32, String) {
    let program = Implementation::NatsRs.program().expect("the program is built");
    let arguments = arguments.iter().map(|argument| support::with_keys(argument));
    let output = Command::new(program).arg("store").args(verb).arg(dir).args(arguments).output().expect("it runs");
    (
        output.status.code().unwrap_or(-1),
        support::with_names(&String::from_utf8_lossy(&[output.stdout, output.stderr].concat())),
    )
}

/// Runs `store adopt`, which must succeed.
fn adopt(dir: &Path, arguments: &[&str]) -> String {
    let (status, text) = store_command(&["adopt"], dir, &[arguments, &["--yes", "--server-stopped"]].concat());
    assert_eq!(status, 0, "{text}");
    text
}

/// Runs `store repair undo` for `store adopt`. Returns its exit status and what it printed.
fn undo(dir: &Path, arguments: &[&str]) -> (i32, String) {
    let changes = fs::read_dir(dir.join("nats-rs/undo")).expect("there are changes");
    let mut names = changes.map(|entry| entry.expect("it is readable").file_name().to_string_lossy().into_owned());
    let id = names.find(|name| name.contains("-adopt") && !name.ends_with(".undone")).expect("it was adopted");
    store_command(&["repair", "undo"], dir, &[&[id.as_str(), "--server-stopped"], arguments].concat())
}
