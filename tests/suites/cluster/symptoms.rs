//! What servers refuse, drop and cut off reaches `/metrics` and `doctor`, and what is normal reaches only the former.

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Passage, retry};

use crate::cluster::commands::until;

const ACCOUNTS: &str = r#"accounts {
  APP { jetstream: { max_file: 1GB, disk_max_stream_bytes: 1MB }, users: [
    { user: app, password: app }
    { user: worker, password: worker, permissions: { publish: { deny: ["$JS.ACK.>", "patients.>"] } } }
  ], imports: [{ service: { account: FULL, subject: charge } }] }
  FULL { exports: [{ service: charge }], users: [{ user: full, password: full }], limits: { max_connections: 1 } }
  SYS { users: [{ user: sys, password: sys }] }
}
system_account: SYS
no_auth_user: app"#;

const WRONG_LOGIN: &str = r#","user":"app","pass":"hunter2""#;

fn symptoms(report: &Value) -> Vec<&Value> {
    report["findings"].as_array().into_iter().flatten().filter(|finding| finding["rule"] == "symptom").collect()
}

fn has_all(report: &Value, texts: &[&str]) -> bool {
    texts.iter().all(|text| symptoms(report).iter().any(|finding| finding.to_string().contains(text)))
}

/// Returns a field of a reason, summed over the accounts of one server.
fn counted(cluster: &Cluster, server: usize, reason: &str, field: &str) -> u64 {
    let varz = cluster.monitor(server, "/varz?symptoms=1").unwrap();
    let reports = varz["symptoms"].as_array().unwrap().iter().filter(|report| report["reason"] == reason);
    reports.flat_map(|report| report["accounts"].as_array().unwrap()).map(|count| count[field].as_u64().unwrap()).sum()
}

fn refuse_clients(cluster: &Cluster) -> Client {
    let first = cluster.client_as(0, "full").unwrap();
    assert!(cluster.client_as(0, "full").is_err());
    for _ in 0..5 {
        assert!(Client::connect_with(cluster.server(0).address(), WRONG_LOGIN).is_err());
    }
    first
}

#[test]
fn refusals_are_findings_and_normal_life_is_not() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).accounts(ACCOUNTS).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "max_msg_size": 100, "max_bytes": 1000})).unwrap();
    let mut app = cluster.client(0).unwrap();
    for _ in 0..12 {
        drop(cluster.server(0).open().unwrap());
        let mut probe = cluster.server(0).open().unwrap();
        probe.send("GET /healthz HTTP/1.1\r\n\r\n").unwrap();
        probe.read_to_close().unwrap();
        drop(cluster.client(0).unwrap());
        app.api("STREAM.INFO.NONE", &json!({})).ok();
        app.request("s", &[("Nats-Expected-Last-Sequence", "9")], b"").unwrap();
    }
    assert!(Client::connect_with(cluster.server(0).address(), WRONG_LOGIN).is_err());
    until(&cluster, "sys", "doctor --interval 1ms", 0, |report| symptoms(report).is_empty());
    assert_eq!(counted(&cluster, 0, "probe", "total"), 12);

    let _held = refuse_clients(&cluster);
    let mut worker = cluster.client_as(0, "worker").unwrap();
    worker.send(format!("PUB $JS.ACK.S.c.1.1.1.1.0 0\r\n\r\n{}", "PUB patients.smith 0\r\n\r\n".repeat(3))).unwrap();
    for _ in 0..3 {
        app.request("s", &[], &[0; 200]).unwrap();
        app.api("STREAM.CREATE.T", &json!({"name": "T", "max_bytes": 2_000_000})).ok();
    }
    let causes = [
        "limit of connections (account FULL)",
        "logins fail",
        "may not acknowledge",
        "publishes are denied",
        "rejected by the settings of a stream",
        "a limit is reached",
    ];
    let examples = ["wrong password, as user \\\"app\\\"", "$JS.ACK.S.c.>", "exceeds account limit"];
    let report =
        until(&cluster, "sys", "doctor --interval 1ms", 4, |it| has_all(it, &causes) && has_all(it, &examples));
    assert_eq!(symptoms(&report).len(), causes.len(), "{report}");
    assert!(!report.to_string().contains("hunter2") && !report.to_string().contains("smith"), "{report}");

    let line = format!("doctor --interval 1ms --http http://127.0.0.1:{}", cluster.server(0).http_port());
    until(&cluster, "app", &line, 4, |report| has_all(report, &causes[..4]));
    assert!(!cluster.monitor(0, "/varz?symptoms=1").unwrap().to_string().contains("\"example\""));
    let config = json!({"durable_name": "c", "ack_policy": "explicit", "max_deliver": 2});
    cluster.api("CONSUMER.CREATE.S.c", &json!({"stream_name": "S", "config": config})).unwrap();
    for _ in 0..2 {
        app.request("s", &[("Nats-Msg-Id", "1")], b"").unwrap();
    }
    for _ in 0..2 {
        let delivery = app.pull("S", "c", &json!({"batch": 1})).unwrap();
        app.request(&delivery.reply, &[], b"-NAK").unwrap();
    }
    // The consumer gives a message up when it would deliver it again.
    app.send_request("$JS.API.CONSUMER.MSG.NEXT.S.c", &[], b"1").unwrap();
    let leader = cluster.stream_leader("S").unwrap();
    app.send_request("$JS.API.CONSUMER.MSG.NEXT.S.gone", &[], b"1").unwrap();
    for reason in ["publish_repeated", "redelivered", "deliveries_exhausted", "consumer_missing"] {
        retry(reason, || Ok((counted(&cluster, leader, reason, "total") == 1).then_some(()).ok_or("not counted")?))
            .unwrap();
    }
    app.send_request("charge", &[], b"").unwrap();
    let varz = format!("$SYS.REQ.SERVER.{}.VARZ", cluster.monitor(0, "/varz").unwrap()["server_id"].as_str().unwrap());
    let mut system = cluster.client_as(0, "sys").unwrap();
    retry("the example of an import", || {
        let report = system.request(&varz, &[], br#"{"symptoms": true}"#)?.json().to_string();
        Ok(report.contains("which it imports from account FULL").then_some(()).ok_or("not there")?)
    })
    .unwrap();
    let metrics = cluster.server(0).monitor("/metrics").unwrap().text();
    for series in [r#"reason="publish_denied",account="APP"} 3"#, r#"reason="slow_consumer"} 0"#] {
        assert!(metrics.contains(series), "{series} in {metrics}");
    }
}

#[test]
fn the_closed_connections_of_nats_server_are_judged() {
    let cluster = Cluster::launch(Implementation::NatsServer, 3).accounts(ACCOUNTS).start().unwrap();
    let _held = refuse_clients(&cluster);
    let line = format!("doctor --interval 1ms --http http://127.0.0.1:{}", cluster.server(0).http_port());
    for line in ["doctor --interval 1ms", &line] {
        until(&cluster, "sys", line, 4, |report| has_all(report, &["limit of connections", "logins fail"]));
    }
}

#[test]
fn a_route_that_is_lost_again_and_again_flaps() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).behind_proxies().start().unwrap();
    let mut client = cluster.client(0).unwrap();
    let routes = || cluster.monitor(0, "/routez").unwrap()["num_routes"].as_u64().unwrap();
    let wait = |what, is_met: &mut dyn FnMut() -> bool| retry(what, || Ok(is_met().then_some(()).ok_or("not yet")?));
    let (all, mut number) = (routes(), 0);
    while counted(&cluster, 0, "route_flaps", "recent_seconds") < 2 {
        assert!(counted(&cluster, 0, "link_lost", "recent_seconds") < 10, "no flap is counted");
        cluster.set_passage(0, 1, Passage::Reset);
        // The interest in each new subject is bytes on the route.
        let mut is_lost = || {
            number += 1;
            client.subscribe(&format!("s{number}")).unwrap();
            routes() < all
        };
        wait("the loss of the route", &mut is_lost).unwrap();
        cluster.heal();
        wait("the return of the route", &mut || routes() >= all).unwrap();
    }
    until(&cluster, "sys", "doctor --interval 1ms", 4, |report| has_all(report, &["a route flaps"]));
}
