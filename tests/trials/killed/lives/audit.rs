//! Compares the ledger with the responses, the reports and the disks of a cluster without faults.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

use super::NAMES;
use super::ledger::{LIFE_SEQUENCES, Ledger, Life};

type Verdict<T> = Result<T, Box<dyn std::error::Error>>;

macro_rules! require {
    ($condition:expr, $($text:tt)+) => {
        if !$condition {
            return Err(format!($($text)+).into());
        }
    };
}

/// Waits until everything agrees, since scaling and late requests may still be under way; a loss never heals. Returns the number
/// of messages that were compared.
pub(super) fn compare(cluster: &Cluster, stores: &[PathBuf], ledger: &Ledger, after: &str) -> usize {
    let compared = retry(&format!("agreement after {after}"), || {
        let mut client = cluster.client(0)?;
        client.set_patience(Duration::from_secs(5));
        let infos = NAMES.map(|name| client.api(&format!("STREAM.INFO.{name}"), &Value::Null).unwrap_or_default());
        for (index, store) in stores.iter().enumerate() {
            compare_server(cluster, index, store, &infos).map_err(|it| format!("{}: {it}", Cluster::name(index)))?;
        }
        let compare =
            |(name, info)| compare_name(&mut client, name, info, ledger).map_err(|it| format!("{name}: {it}"));
        Ok(NAMES.into_iter().zip(&infos).map(compare).sum::<Result<usize, _>>()?)
    });
    for server in cluster.servers() {
        let log = server.log();
        let fault = log.lines().find(|line| line.contains("nternal fault") || line.contains("panic"));
        assert_eq!(fault, None, "after {after}");
    }
    compared.unwrap_or_else(|error| {
        for index in 0..stores.len() {
            let groups = cluster.monitor(index, "/raftz?acc=APP").unwrap_or_default();
            eprintln!("the groups of {}: {groups}", Cluster::name(index));
        }
        panic!("{error}")
    })
}

/// A server must run, report and store exactly the streams that name it as a replica, in the state of their leaders.
fn compare_server(cluster: &Cluster, index: usize, store: &std::path::Path, infos: &[Value]) -> Verdict<()> {
    let ready = cluster.server(index).monitor("/readyz")?;
    require!(ready.status == 200, "it is not ready: {}", ready.text());
    let report = cluster.monitor(index, "/jsz?accounts=true&streams=true&consumers=true")?;
    let reported: Vec<&Value> = list(&report["account_details"]).flat_map(|it| list(&it["stream_detail"])).collect();
    let mut reserved = 0;
    for (name, info) in NAMES.into_iter().zip(infos) {
        let is_absent = info["error"]["err_code"] == 10059;
        let (members, replicas) = (Cluster::members(info), &info["config"]["num_replicas"]);
        require!(is_absent || (*replicas == members.len() && info["cluster"]["desired"].is_null()), "{name}: {info}");
        let state = |it: &Value| {
            let state = ["messages", "bytes", "first_seq", "last_seq", "consumer_count"].map(|key| &it["state"][key]);
            json!([it["created"], state])
        };
        let own = reported.iter().find(|stream| stream["name"] == name).map(|stream| state(stream));
        let wanted = members.contains(&index).then(|| state(info));
        require!(own == wanted, "it reports {name} as {own:?}, not as {wanted:?}");
        let has_files = store.join("jetstream/APP/streams").join(name).exists();
        let is_explained = has_files == wanted.is_some() || (has_files && is_orphan(&report, name));
        require!(is_explained, "files of {name}: {has_files}; replicas: {}", info["cluster"]);
        reserved += wanted.and(info["config"]["max_bytes"].as_u64()).unwrap_or(0);
    }
    let bytes: u64 = reported.iter().filter_map(|stream| stream["state"]["bytes"].as_u64()).sum();
    require!(report["storage"] == bytes, "it counts {} bytes, and its streams have {bytes}", report["storage"]);
    require!(report["reserved_storage"] == reserved, "it reserves {}, not {reserved}", report["reserved_storage"]);
    Ok(())
}

/// The name must have the stream that the last confirmed request has left, and only that stream may respond to a publisher.
fn compare_name(client: &mut Client, name: &'static str, info: &Value, ledger: &Ledger) -> Verdict<usize> {
    let mut entries = ledger.lock();
    let known = entries.names.entry(name).or_default();
    let life = info["state"]["first_seq"].as_u64().filter(|_| info["error"].is_null()).map(|it| it / LIFE_SEQUENCES);
    if let Some(created) = known.creations.last_word(&known.deletions) {
        require!(life == Some(created), "life {created} was confirmed and never deleted: {info}");
    }
    require!(life.is_none_or(|life| !known.has_deleted(life)), "it was deleted: {info}");
    let compared = match life.and_then(|life| known.lives.get(&life)) {
        Some(life) => compare_life(client, name, info, life)?,
        None => 0,
    };
    // The stream rejects this message, and names its last sequence.
    let response = client.request(name, &[("Nats-Expected-Last-Sequence", "1")], b"")?;
    let wanted = life.map(|_| format!("wrong last sequence: {}", info["state"]["last_seq"]));
    let got = response.json()["error"]["description"].as_str().map(str::to_owned);
    require!(got == wanted && (life.is_some() || response.status() == Some(503)), "a publisher gets {response:?}");
    let others = client.take_unread()?;
    require!(others.is_empty(), "a publisher also gets {others:?}");
    Ok(compared)
}

fn compare_life(client: &mut Client, name: &str, info: &Value, life: &Life) -> Verdict<usize> {
    // A creation whose outcome was open may have been repeated after a deletion, and has the same range of sequences then.
    let created = clock::Timestamp::parse(info["created"].as_str().unwrap_or_default()).ok_or("no time")?;
    let created = SystemTime::UNIX_EPOCH + Duration::from_nanos(created.nanos().unsigned_abs());
    let belongs = |sent: &Option<SystemTime>| sent.is_none_or(|sent| sent >= created);
    let mut compared = 0;
    for (seq, messages) in &life.messages {
        for (payload, _) in messages.iter().filter(|(_, sent)| belongs(sent)) {
            let stored = client.api(&format!("STREAM.MSG.GET.{name}"), &json!({"seq": seq}))?;
            let wanted = data_encoding::BASE64.encode(payload.as_bytes());
            require!(stored["message"]["data"] == wanted, "message {seq} ({wanted}) is lost: {stored}");
            compared += 1;
        }
    }
    let names = client.api(&format!("CONSUMER.NAMES.{name}"), &Value::Null)?;
    let names: BTreeSet<_> = list(&names["consumers"]).filter_map(Value::as_str).collect();
    let lost = life.consumers.iter().find(|(consumer, sent)| belongs(sent) && !names.contains(consumer.as_str()));
    require!(lost.is_none(), "the consumer {lost:?} is lost");
    Ok(compared)
}

/// Whether a server reports files under this name as an orphan. It deletes only on evidence, and a power failure leaves none of a
/// replica that had just begun.
fn is_orphan(report: &Value, name: &str) -> bool {
    let is_in_place = |orphan: &&Value| orphan["reason"].as_str().is_some_and(|reason| !reason.contains("set-aside"));
    list(&report["orphans"]).filter(is_in_place).any(|orphan| orphan["name"] == name)
}

/// Stops the servers, and verifies their replicas offline.
pub(super) fn verify_stores(cluster: &mut Cluster, stores: &[PathBuf]) -> support::Result<()> {
    let reports = (0..stores.len()).map(|index| cluster.monitor(index, "/jsz")).collect::<support::Result<Vec<_>>>()?;
    for (index, (store, report)) in stores.iter().zip(reports).enumerate() {
        cluster.stop(index)?;
        let is_replica =
            |name: &&str| store.join("jetstream/APP/streams").join(name).exists() && !is_orphan(&report, name);
        for name in NAMES.into_iter().filter(is_replica) {
            let mut command = Command::new(Implementation::NatsRs.program()?);
            let output = command.args(["store", "verify"]).arg(store).arg(name).output().expect("the program starts");
            assert!(output.status.success(), "{}: {output:?}", Cluster::name(index));
        }
    }
    Ok(())
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
