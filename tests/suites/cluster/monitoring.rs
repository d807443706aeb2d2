//! What the servers of a cluster report: the shapes of nats-server, and health that follows the truth.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

/// Members that only nats-server has: its Raft traffic runs in an account, and its meta snapshots are timed.
const ONLY_THEIRS: [&str; 3] = ["cluster/system_account", "cluster/traffic_account", "snapshot/last_duration"];
/// Members that a report has or lacks depending on the moment.
const PASSING: [&str; 7] =
    ["/lag", "/last_seen", "/last_active", "/voted_for", "/inflight", "/leader_since", "_leader"];

/// Starts a cluster with the stream `S`, which has three replicas, a message and a consumer. Returns its leader, too.
fn start(implementation: Implementation) -> (Cluster, usize) {
    let cluster = Cluster::launch(implementation, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    let consumer = json!({"stream_name": "S", "config": {"durable_name": "c", "ack_policy": "explicit"}});
    cluster.api("CONSUMER.CREATE.S.c", &consumer).unwrap();
    retry("a stored message", || {
        let ack = cluster.client(0)?.request("s", &[("Nats-Msg-Id", "1")], b"x")?;
        Ok(serde_json::from_slice::<Value>(&ack.payload)
            .ok()
            .filter(|ack| ack["seq"] == 1)
            .ok_or("no acknowledgement")?)
    })
    .unwrap();
    let leader = cluster.stream_leader("S").unwrap();
    (cluster, leader)
}

/// Adds the paths of all values. Members that are named after a group or a peer count as one.
fn add_paths(value: &Value, path: &str, paths: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => {
            for (name, member) in members {
                let is_named = path.ends_with("/peers") || path.ends_with("/APP");
                add_paths(member, &format!("{path}/{}", if is_named { "*" } else { name }), paths);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| add_paths(item, path, paths)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => _ = paths.insert(path.to_owned()),
    }
}

/// Returns the paths in the reports of all servers, after checking that each has a replica with the message.
fn shapes(implementation: Implementation) -> BTreeSet<String> {
    let (cluster, _) = start(implementation);
    let mut paths = retry("settled reports", || {
        let mut paths = BTreeSet::new();
        for index in 0..3 {
            let mut jsz = cluster.monitor(index, "/jsz?consumers=1&raft=1")?;
            let stream = &jsz["account_details"][0]["stream_detail"][0];
            let groups = cluster.monitor(index, "/raftz?acc=APP")?;
            let group = &groups["APP"][stream["stream_raft_group"].as_str().unwrap_or_default()];
            let counts = [&jsz["streams"], &jsz["consumers"], &jsz["messages"], &stream["state"]["last_seq"]];
            let is_settled = counts.iter().all(|count| **count == 1)
                && stream["consumer_detail"][0]["cluster"]["leader"].is_string()
                && (&group["size"], &group["quorum_needed"]) == (&json!(3), &json!(2))
                && cluster.server(index).monitor("/healthz")?.status == 200;
            if !is_settled {
                return Err(format!("{jsz} {groups}").into());
            }
            jsz["config"].take();
            let heartbeat = cluster.client_as(index, "sys")?.request("$SYS.REQ.SERVER.PING", &[], b"")?;
            let heartbeat: Value = serde_json::from_slice(&heartbeat.payload).unwrap();
            let mut meta = heartbeat["statsz"]["jetstream"]["meta"].clone();
            meta.as_object_mut().unwrap().remove("replicas");
            let varz = cluster.monitor(index, "/varz")?["jetstream"]["meta"].take();
            let reports =
                json!({"jsz": jsz, "raftz": [groups, cluster.monitor(index, "/raftz")?], "varz": varz, "statsz": meta});
            add_paths(&reports, "", &mut paths);
        }
        let unsettled = paths.iter().find(|path| {
            ["/offline", "replicas/pending", "/condition", "/catching_up"].iter().any(|it| path.ends_with(it))
        });
        unsettled.cloned().map_or(Ok(paths), |path| Err(path.into()))
    })
    .unwrap();
    paths.retain(|path| !PASSING.iter().chain(&ONLY_THEIRS).any(|end| path.ends_with(end)));
    paths
}

#[test]
fn reports_have_the_members_of_nats_server() {
    let (theirs, ours) = (shapes(Implementation::NatsServer), shapes(Implementation::NatsRs));
    let (missing, added): (Vec<_>, Vec<_>) = (theirs.difference(&ours).collect(), ours.difference(&theirs).collect());
    let added: Vec<_> = added.into_iter().filter(|member| !member.contains("/format_levels")).collect();
    assert!(missing.is_empty() && added.is_empty(), "missing {missing:#?}, added {added:#?}");
}

/// Waits until an endpoint has this status and contains these texts.
fn expect(cluster: &Cluster, index: usize, path: &str, status: u16, texts: &[&str]) {
    retry(path, || {
        let response = cluster.server(index).monitor(path)?;
        let is_met = response.status == status && texts.iter().all(|text| response.text().contains(text));
        Ok(is_met.then_some(()).ok_or_else(|| format!("{} {}", response.status, response.text()))?)
    })
    .unwrap();
}

fn expect_metric(cluster: &Cluster, index: usize, name: &str, value: u64) {
    let id = cluster.monitor(index, "/varz").unwrap()["server_id"].take();
    expect(cluster, index, "/metrics", 200, &[&format!("\nnatsrs_{name}{{server_id={id}}} {value}\n")]);
}

#[test]
fn health_and_metrics_follow_servers_that_fail_and_return() {
    let (mut cluster, first) = start(Implementation::NatsRs);
    let (second, last) = ((first + 1) % 3, (first + 2) % 3);
    expect(&cluster, last, "/healthz?account=APP&stream=S&consumer=c", 200, &[]);
    expect(&cluster, last, "/healthz?account=APP&stream=S&consumer=other", 404, &["not found"]);
    expect(&cluster, last, "/jsz?assignments=1", 200, &["\"raft_group\": \"S-R3F-"]);

    cluster.kill(first).unwrap();
    expect(&cluster, last, "/healthz", 200, &[&format!("server '{}' is offline", Cluster::name(first))]);
    expect_metric(&cluster, last, "meta_servers_offline", 1);

    cluster.kill(second).unwrap();
    for path in ["/healthz", "/healthz?js-meta-only=1", "/readyz"] {
        expect(&cluster, last, path, 503, &["meta leader"]);
    }
    for path in ["/livez", "/healthz?js-enabled-only=1", "/healthz?js-server-only=1"] {
        expect(&cluster, last, path, 200, &[]);
    }
    expect(&cluster, last, "/jsz?streams=1", 200, &["without a leader", "\"messages\": 1"]);
    expect_metric(&cluster, last, "replicas_leaderless", 1);

    cluster.restart(first).unwrap();
    cluster.restart(second).unwrap();
    for index in 0..3 {
        expect(&cluster, index, "/readyz", 200, &[]);
        expect_metric(&cluster, index, "replicas_not_current", 0);
    }
}

#[test]
fn a_server_that_is_ready_after_a_partition_reaches_the_leaders() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).behind_proxies().start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    let cut_off = cluster.other_than(leader);
    let mut client = cluster.client(cut_off).unwrap();
    for _ in 0..2 {
        for other in (0..3).filter(|other| *other != cut_off) {
            cluster.set_passage(cut_off, other, support::Passage::Reset);
            cluster.set_passage(other, cut_off, support::Passage::Reset);
        }
        expect(&cluster, cut_off, "/readyz", 503, &["meta leader"]);
        cluster.heal();
        // The routes follow the other connections so closely that a pause between probes would hide it.
        let is_ready = || cluster.monitor(cut_off, "/readyz").is_ok_and(|probe| probe["status"] == "ok");
        retry("readiness", || Ok((0..500).any(|_| is_ready()).then_some(()).ok_or("not ready")?)).unwrap();
        let ack = client.request("S", &[], b"").unwrap();
        assert!(ack.headers.is_empty(), "{ack:?}");
    }
}
