//! Settings of the server that change what JetStream does, and what it reports about streams and consumers.

use std::time::Duration;

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, Result, Server, wait_until};

const PATIENCE: Duration = Duration::from_secs(60);

fn launch(implementation: Implementation, more: &str) -> Launch {
    Launch::new(implementation).config(format!("jetstream {{ store_dir: \"@DIR@/store\", domain: HUB }}\n{more}"))
}

/// A client of the server, which has the memory stream S with the subjects `s.*`.
fn with_stream(server: &Server) -> Result<Client> {
    let mut client = Client::connect(server.address(), "")?;
    client.api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["s.*"], "storage": "memory" }))?;
    Ok(client)
}

#[test]
fn a_feature_flag_selects_the_long_subjects_of_acknowledgements_and_flow_control() -> Result<()> {
    let prefixes = |implementation| -> Result<[String; 2]> {
        let server = launch(implementation, "feature_flags { js_ack_fc_v2: true }").start()?;
        let mut client = with_stream(&server)?;
        for _ in 0..5 {
            client.request("s.a", &[], &vec![0; 500_000])?;
        }
        client.subscribe("out")?;
        let config = json!({
            "deliver_subject": "out", "ack_policy": "explicit", "flow_control": true, "idle_heartbeat": 1_000_000_000,
        });
        client.api("CONSUMER.CREATE.S.C", &json!({ "stream_name": "S", "config": config }))?;
        let ack = client.wait_for("a message", |message| message.reply.starts_with("$JS.ACK."))?.reply;
        let flow = client.wait_for("flow control", |message| message.reply.starts_with("$JS.FC."))?.reply;
        client.request(&ack, &[], b"+ACK")?;
        assert_eq!(client.api("CONSUMER.INFO.S.C", &Value::Null)?["ack_floor"]["stream_seq"], 1);
        Ok([ack, flow].map(|subject| subject.split('.').take(6).collect::<Vec<_>>().join(".")))
    };
    assert_eq!(prefixes(Implementation::NatsRs)?, prefixes(Implementation::NatsServer)?);
    Ok(())
}

#[test]
fn gomemlimit_lowers_the_default_of_max_memory_store() -> Result<()> {
    let launch = launch(Implementation::NatsRs, "http: \"127.0.0.1:@HTTP_PORT@\"");
    let server = launch.environment("GOMEMLIMIT", "256MiB").start()?;
    assert_eq!(server.monitor("/jsz")?.json()?["config"]["max_memory"], 192 << 20);
    Ok(())
}

#[test]
fn a_memory_stream_stores_a_message_that_no_file_could_hold() -> Result<()> {
    let server = launch(Implementation::NatsRs, "max_payload: 40MB").start()?;
    let mut client = with_stream(&server)?;
    client.api("STREAM.UPDATE.S", &json!({ "name": "S", "subjects": ["s.*"], "storage": "memory", "max_msgs": 9 }))?;
    for (subject, length) in [("s.small", 1), ("s.large", 33 << 20), ("s.small", 1)] {
        client.request(subject, &[], &vec![0; length])?;
    }
    client.api("STREAM.PURGE.S", &json!({ "filter": "s.small" }))?;
    client.api("CONSUMER.CREATE.S.C", &json!({ "stream_name": "S", "config": { "durable_name": "C" } }))?;
    assert_eq!(client.pull("S", "C", &json!({ "batch": 1 }))?.payload.len(), 33 << 20);
    Ok(())
}

#[test]
fn a_restored_stream_is_announced_as_created() -> Result<()> {
    let server = launch(Implementation::NatsRs, "").start()?;
    let mut client = Client::connect(server.address(), "")?;
    client.api("STREAM.CREATE.S", &json!({ "name": "S" }))?;
    let (backup, chunks) = client.back_up("S")?;
    client.api("STREAM.DELETE.S", &Value::Null)?;
    let created = client.subscribe("$JS.EVENT.ADVISORY.STREAM.CREATED.S")?;
    let started = client.api("STREAM.RESTORE.S", &backup)?;
    for chunk in chunks.iter().chain([&Vec::new()]) {
        client.request(started["deliver_subject"].as_str().unwrap_or_default(), &[], chunk)?;
    }
    client.next(&created).map(drop)
}

#[test]
fn consumers_of_a_replicated_stream_report_their_progress_activity_and_group() -> Result<()> {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start()?;
    let first = cluster.create_stream(&json!({ "name": "S", "subjects": ["s.*"], "num_replicas": 3 }))?;
    let config = json!({ "durable_name": "C", "ack_policy": "explicit", "filter_subject": "s.mine" });
    cluster.api("CONSUMER.CREATE.S.C", &json!({ "stream_name": "S", "config": config }))?;
    let mut client = cluster.client(first)?;
    for subject in ["s.mine", "s.other", "s.other"] {
        client.request(subject, &[], b"")?;
    }
    let message = client.pull("S", "C", &json!({ "batch": 1 }))?;
    client.request(&message.reply, &[], b"+ACK")?;
    for last_seq in [4, 5] {
        client.request("s.other", &[], b"")?;
        wait_until("the skipped messages count as delivered", PATIENCE, || {
            client.pull("S", "C", &json!({ "batch": 1, "expires": 100_000_000 }))?;
            Ok((cluster.api("CONSUMER.INFO.S.C", &Value::Null)?["delivered"]["stream_seq"] == last_seq).then_some(()))
        })?;
    }

    let alone = json!({ "stream_name": "S", "config": { "durable_name": "ALONE", "num_replicas": 1 } });
    cluster.api("CONSUMER.CREATE.S.ALONE", &alone)?;
    wait_until("both consumers have a group", PATIENCE, || {
        let report = cluster.monitor(first, "/jsz?accounts=1&streams=1&consumers=1&raft=1")?;
        let accounts = report["account_details"].as_array().into_iter().flatten();
        Ok(accounts
            .filter_map(|it| it["stream_detail"][0]["consumer_raft_groups"].as_array())
            .find(|it| it.len() == 2)
            .map(drop))
    })?;
    let ephemeral = json!({ "stream_name": "S", "action": "create", "config": { "ack_policy": "explicit" } });
    for _ in 0..2 {
        assert_eq!(client.api("CONSUMER.CREATE.S.TWICE", &ephemeral)?["name"], "TWICE");
    }

    cluster.wait_current("S")?;
    let leader = cluster.stream_leader("S")?;
    cluster.api("STREAM.LEADER.STEPDOWN.S", &Value::Null)?;
    wait_until("another leader", PATIENCE, || Ok((cluster.stream_leader("S")? != leader).then_some(())))?;
    let info = cluster.api("CONSUMER.INFO.S.C", &Value::Null)?;
    assert!(info["delivered"]["last_active"].is_string() && info["ack_floor"]["last_active"].is_string(), "{info}");
    Ok(())
}
