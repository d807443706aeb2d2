//! `doctor` and the commands that share its rules, on both servers.

use serde_json::{Value, json};
use support::{Cluster, Implementation};

use crate::cluster::commands::until;

fn has_finding(report: &Value, rule: &str, text: &str) -> bool {
    let mut findings = report["findings"].as_array().into_iter().flatten();
    findings.any(|finding| finding["rule"] == rule && finding["summary"].as_str().unwrap_or_default().contains(text))
}

fn names_the_causes(implementation: Implementation) {
    let mut cluster = Cluster::launch(implementation, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3})).unwrap();
    let config = json!({"durable_name": "c", "ack_policy": "explicit", "pause_until": "2200-01-01T00:00:00Z"});
    cluster.api("CONSUMER.CREATE.S.c", &json!({"stream_name": "S", "config": config})).unwrap();
    until(&cluster, "app", "pub -J s hello -H Nats-Msg-Id:1", 0, |_| true);

    until(&cluster, "sys", "doctor --interval 1ms", 4, |report| {
        report["servers"] == json!(["N1", "N2", "N3"]) && has_finding(report, "consumer", "APP > S > c is paused")
    });
    until(&cluster, "app", "doctor --interval 1ms", 4, |report| {
        has_finding(report, "consumer", "S > c is paused")
            && report["not_checked"] == "servers, disks and other accounts"
    });
    let line = format!("doctor --interval 1ms --http http://127.0.0.1:{}", cluster.server(0).http_port());
    until(&cluster, "app", &format!("{line} --expect 3"), 4, |report| {
        report["servers"] == json!(["N1"]) && report["not_checked"] == "the other servers of the cluster"
    });
    for (user, account) in [("app", ""), ("sys", " --account APP")] {
        let line = format!("consumer why S c --interval 1ms{account}");
        until(&cluster, user, &line, 4, |why| why["reasons"][0]["cause"] == "paused");
    }
    for flag in ["--account APP", "--all-accounts"] {
        until(&cluster, "sys", &format!("stream report {flag}"), 0, |streams| {
            streams[0]["state"]["messages"] == 1 && streams[0]["cluster"]["replicas"][1].is_object()
        });
    }
    until(&cluster, "sys", "consumer ls --all-accounts", 0, |it| {
        it[0]["account"] == "APP" && it[0]["num_pending"] == 1
    });
    until(&cluster, "sys", "consumer info S c --account APP", 0, |info| info["paused"] == true);
    until(&cluster, "sys", "stream info T --account APP", 3, |_| true);
    until(&cluster, "sys", "stream ls --account NONE", 3, |_| true);
    let status = i32::from(implementation == Implementation::NatsServer);
    until(&cluster, "sys", "consumer resume S c --account APP --dry-run", status, |_| true);
    let follower = Cluster::name(cluster.other_than(cluster.stream_leader("S").unwrap()));
    until(&cluster, "sys", &format!("top {follower} --view consumers"), 0, |top| {
        top["jetstream"]["consumers"][0]["num_pending"] == 1
    });
    until(&cluster, "app", "consumer resume S c -f", 0, |_| true);
    until(&cluster, "app", "consumer next S c --no-ack", 0, |_| true);
    until(&cluster, "app", "consumer pending S c", 0, |pending| {
        pending["messages"][0]["subject"] == "s" && pending["messages"][0]["age_seconds"].is_number()
    });
    until(&cluster, "sys", "server report storage --interval 1ms", 0, |storage| {
        let has_disk = storage["servers"][0]["disk"]["total_bytes"].is_u64();
        storage["streams"][0]["servers"] == json!(["N1", "N2", "N3"])
            && has_disk == (implementation == Implementation::NatsRs)
    });
    until(&cluster, "sys", "server config reload --all -f", 0, |change| change["servers"][2]["reloaded"] == true);
    until(&cluster, "sys", "server ok-to-stop N3", 0, |verdict| verdict["ok"] == true);
    until(&cluster, "sys", "server ok-to-stop N9", 3, |_| true);

    cluster.kill(2).unwrap();
    until(&cluster, "sys", "server ok-to-stop N2", 4, |verdict| verdict["obstacles"][0]["kind"] == "quorum");
    cluster.kill(1).unwrap();
    until(&cluster, "sys", "doctor --interval 0s", 4, |report| has_finding(report, "no_leader", "APP > S"));
    until(&cluster, "sys", "server check all --interval 0s", 2, |check| check.to_string().contains("is offline"));
}

#[test]
fn faults_of_nats_server_are_named() {
    names_the_causes(Implementation::NatsServer);
}

#[test]
fn faults_of_our_servers_are_named() {
    names_the_causes(Implementation::NatsRs);
}

#[test]
fn losses_delays_and_different_users_are_named() {
    let extra = "authorization { users: [{ user: extra, password: hidden }] }";
    let extra = if support::is_operator_mode() { "" } else { extra };
    let launch = Cluster::launch(Implementation::NatsRs, 3).jetstream("keep_deleted: \"1h\"");
    let cluster = launch.config_of(2, extra).start().unwrap();
    // A failed creation leaves the same files.
    cluster.create_stream(&json!({"name": "EMPTY", "num_replicas": 3})).unwrap();
    cluster.api("STREAM.DELETE.EMPTY", &Value::Null).unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 3, "max_msgs": 3})).unwrap();
    let config = json!({"durable_name": "c", "ack_policy": "explicit", "max_ack_pending": 1});
    cluster.api("CONSUMER.CREATE.S.c", &json!({"stream_name": "S", "config": config})).unwrap();
    let mut client = cluster.client(cluster.other_than(cluster.stream_leader("S").unwrap())).unwrap();
    for _ in 0..5 {
        client.ask("s", b"x").unwrap();
    }
    // This message is no loss.
    cluster.api("STREAM.MSG.DELETE.S", &json!({"seq": 4})).unwrap();
    client.ask("s", b"x").unwrap();
    let message = client.pull("S", "c", &json!({"batch": 1})).unwrap();
    client.ask(&message.reply, br#"-NAK {"delay": 3600000000000}"#).unwrap();
    for user in ["sys", "app"] {
        until(&cluster, user, "doctor --interval 1ms", 4, |report| {
            has_finding(report, "consumer", "max_msgs of 3 has removed 2 messages")
                && has_finding(report, "consumer", "delayed NAKs")
                && !has_finding(report, "deleted", "EMPTY")
        });
    }
    until(&cluster, "app", "consumer why S c --interval 1ms", 4, |why| why["reasons"][0]["cause"] == "delayed_naks");
    assert!(cluster.api("CONSUMER.INFO.S.c", &Value::Null).unwrap().get("nats_rs_history").is_none());
    if !support::is_operator_mode() {
        until(&cluster, "sys", "doctor --interval 0s", 4, |report| {
            has_finding(report, "configuration", "user extra") && !report.to_string().contains("hidden")
        });
    }
}
