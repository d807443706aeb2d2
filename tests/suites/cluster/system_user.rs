//! What a user of the system account sees of other accounts, and what it can do to them.

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, retry};

use crate::cluster::commands::until;

/// Starts three servers with the stream `S`, and its consumer `c`, which has delivered all messages.
fn start(messages: usize) -> Cluster {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let stream = json!({"name": "S", "subjects": ["s.*"], "num_replicas": 3, "allow_direct": true});
    let mut app = cluster.client(cluster.create_stream(&stream).unwrap()).unwrap();
    let sid = app.subscribe("out").unwrap();
    let config = json!({"durable_name": "c", "ack_policy": "explicit", "ack_wait": HOUR, "deliver_subject": "out"});
    cluster.api("CONSUMER.CREATE.S.c", &json!({"stream_name": "S", "config": config})).unwrap();
    (0..messages).for_each(|_| app.publish("s.secret", "", &[], b"secret").unwrap());
    (0..messages).for_each(|_| drop(app.next(&sid).unwrap()));
    cluster
}

const HOUR: u64 = 3_600_000_000_000;

#[test]
fn it_steers_through_any_server_and_never_learns_of_the_content() {
    let cluster = start(1);
    let mut app = cluster.client(cluster.stream_leader("S").unwrap()).unwrap();
    app.subscribe("to.sys").unwrap();
    app.flush().unwrap();
    for index in 0..3 {
        let mut sys = cluster.client_as(index, "sys").unwrap();
        let sid = sys.subscribe("to.sys").unwrap();
        let mut ask = |request: &str, body: &str| -> Value {
            sys.publish(&format!("$JS.API.ACCOUNT.FOR.{request}"), "to.sys", &[], body.as_bytes()).unwrap();
            serde_json::from_slice(&sys.next(&sid).unwrap().payload).unwrap()
        };
        assert_eq!(ask("APP.CONSUMER.PAUSE.S.c", r#"{"pause_until":"2200-01-01T00:00:00Z"}"#)["paused"], true);
        for request in ["INFO", "STREAM.LIST", "STREAM.INFO.S", "CONSUMER.LIST.S", "CONSUMER.PENDING.S.c"] {
            let response = ask(&format!("APP.{request}"), "");
            assert!(response["error"].is_null() && !response.to_string().contains("secret"), "{request}: {response}");
        }
        let of_stream = ["MSG.GET", "MSG.DELETE", "SNAPSHOT", "HASH", "CREATE", "UPDATE", "PURGE", "DELETE"];
        let others = ["DIRECT.GET.S", "CONSUMER.MSG.NEXT.S.c", "CONSUMER.CREATE.S", "ACCOUNT.FOR.APP.INFO"];
        for request in of_stream.map(|verb| format!("STREAM.{verb}.S")).into_iter().chain(others.map(String::from)) {
            assert_eq!(ask(&format!("APP.{request}"), r#"{"seq":1}"#)["error"]["code"], 403, "{request}");
        }
        assert_eq!(ask("APP.STREAM.INFO.S", r#"{"subjects_filter":">"}"#)["error"]["code"], 403);
        assert_eq!(ask("NONE.STREAM.INFO.S", "")["error"]["err_code"], 10035);
    }
    assert!(app.take_unread().unwrap().is_empty(), "the account has received a response to the system account");
    let response = app.request("$JS.API.ACCOUNT.FOR.APP.STREAM.INFO.S", &[], b"").unwrap();
    assert!(String::from_utf8_lossy(&response.payload).contains("no such JetStream API subject"));

    until(&cluster, "sys", "consumer resume S c --account APP -f", 0, |_| true);
    until(&cluster, "app", "consumer info S c", 0, |info| info["paused"] != true);
    until(&cluster, "sys", "stream cluster step-down S --account APP -f", 0, |it| {
        it["leader"] != it["previous_leader"]
    });
}

#[test]
fn neither_it_nor_the_monitoring_port_sees_the_oldest_key() {
    let cluster = start(1);
    let config = json!({"durable_name": "k", "ack_policy": "explicit", "metadata": {"nats-rs.order_by": "subject"}});
    cluster.api("CONSUMER.CREATE.S.k", &json!({"stream_name": "S", "config": config})).unwrap();
    let mut app = cluster.client(cluster.stream_leader("S").unwrap()).unwrap();
    app.ask("$JS.API.CONSUMER.MSG.NEXT.S.k", b"1").unwrap();
    assert_eq!(app.expect_api("CONSUMER.INFO.S.k", &Value::Null)["nats_rs"]["oldest_key"]["key"], "s.secret");
    for index in 0..3 {
        let has_key = || {
            let report = cluster.monitor(index, "/jsz?consumers=1")?.to_string();
            Ok(report.contains("oldest_key").then(|| report.clone()).ok_or(report)?)
        };
        let mut texts = vec![retry("the key on a replica", has_key).unwrap()];
        let mut sys = cluster.client_as(index, "sys").unwrap();
        for request in ["CONSUMER.INFO.S.k", "CONSUMER.LIST.S"] {
            texts.push(sys.expect_api(&format!("ACCOUNT.FOR.APP.{request}"), &Value::Null).to_string());
        }
        assert!(texts.iter().all(|text| text.contains("oldest_key") && !text.contains("secret")), "{texts:?}");
    }
}

#[test]
fn it_rescues_a_stream() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "subjects": ["s"], "num_replicas": 2})).unwrap();
    until(&cluster, "app", "pub -J s hello -H Nats-Msg-Id:1", 0, |_| true);
    cluster.wait_current("S").unwrap();
    cluster.kill(leader).unwrap();
    until(&cluster, "sys", "stream cluster rescue S --account APP -f", 0, |it| {
        it["missing"][0] == Cluster::name(leader)
    });
    until(&cluster, "sys", "stream state S --account APP", 0, |state| state["messages"] == 1);
}

#[test]
fn unacknowledged_messages_are_listed_in_pages() {
    let cluster = start(300);
    let mut app = cluster.client(cluster.stream_leader("S").unwrap()).unwrap();
    app.request("$JS.ACK.S.c.1.2.2.0.0", &[], b"").unwrap();
    let page = cluster.api("CONSUMER.PENDING.S.c", &json!({"limit": 1000})).unwrap();
    assert_eq!((&page["messages"][1]["stream_seq"], &page["next_seq"]), (&json!(3), &json!(258)));
    let all = until(&cluster, "app", "consumer pending S c --limit 0", 0, |_| true);
    assert_eq!((all["messages"].as_array().unwrap().len(), &all["next_seq"]), (299, &Value::Null));
    assert_eq!(
        (&all["messages"][298]["subject"], &all["messages"][298]["deliveries"]),
        (&json!("s.secret"), &json!(1))
    );

    app.subscribe("out").unwrap();
    app.request("$JS.ACK.S.c.1.3.3.0.0", &[], b"-NAK").unwrap();
    let line = "consumer pending S c --from 2 --limit 1 --account APP";
    let one = until(&cluster, "sys", line, 0, |it| it["messages"][0]["deliveries"] == 2);
    assert!(
        one["next_seq"] == 4 && (HOUR / 2..=HOUR).contains(&one["messages"][0]["due_in"].as_u64().unwrap()),
        "{one}"
    );
}

#[test]
fn latencies_and_the_lag_of_a_replica_are_reported() {
    let mut cluster = start(1);
    cluster.create_stream(&json!({"name": "ONE", "subjects": ["one"]})).unwrap();
    until(&cluster, "app", "pub -J one hello", 0, |_| true);
    until(&cluster, "sys", "server report latency --total", 0, |report| {
        ["commit", "log_sync", "store_sync", "timer_delay"].iter().all(|kind| report.to_string().contains(kind))
    });
    cluster.wait_current("S").unwrap();
    let follower = cluster.other_than(cluster.stream_leader("S").unwrap());
    cluster.kill(follower).unwrap();
    until(&cluster, "app", &format!("pub -J s.big {} -H Nats-Msg-Id:1", "x".repeat(50_000)), 0, |_| true);
    until(&cluster, "sys", "raft peers S", 0, |peers| {
        let (bytes, nanos) = (peers[follower]["lag_bytes"].as_u64(), peers[follower]["lag_ns"].as_u64());
        (Some(50_000)..Some(60_000)).contains(&bytes) && nanos > Some(300_000_000)
    });
    until(&cluster, "app", "pub -J s.sampled x", 0, |_| true);
    retry("the metrics", || {
        let text = cluster.server(cluster.stream_leader("S")?).monitor("/metrics")?.text();
        let value = |name: &str, label: &str| -> Option<f64> {
            text.lines().find(|it| it.starts_with(name) && it.contains(label))?.rsplit(' ').next()?.parse().ok()
        };
        let commits = value("natsrs_commit_duration_seconds_count", "");
        assert_eq!(value("natsrs_commit_duration_seconds_bucket", "le=\"+Inf\""), commits);
        let sampled = ["bytes", "seconds"].map(|unit| value(&format!("natsrs_replica_lag_sampled_{unit}_sum"), ""));
        if sampled[0] < Some(50_000.0) || sampled[1] < Some(0.1) {
            return Err(format!("{sampled:?}").into());
        }
        let lag = value("natsrs_replica_lag_bytes", &format!("peer=\"{}\"", Cluster::name(follower)));
        if commits > Some(0.0) && lag >= Some(50_000.0) { Ok(()) } else { Err(format!("{commits:?}, {lag:?}").into()) }
    })
    .unwrap();
    cluster.restart(follower).unwrap();
    until(&cluster, "sys", "raft peers S", 0, |peers| peers[follower]["lag_bytes"] == 0);
}

#[test]
fn it_acts_on_a_single_server_with_a_domain_and_importers_of_its_api_do_not() {
    let config = "jetstream { store_dir: \"@DIR@/js\", domain: d }
        accounts {
          APP { jetstream: enabled, users: [{user: app, password: app}] }
          SYS { users: [{user: sys, password: sys}], exports: [{service: \"$JS.API.>\"}] }
          X { users: [{user: x, password: x}], imports: [{service: {account: SYS, subject: \"$JS.API.>\"}, to: \"sys.>\"}] }
        }
        system_account: SYS";
    let server = Launch::new(Implementation::NatsRs).config(config).start().unwrap();
    let [mut app, mut sys, mut other] =
        ["app", "sys", "x"].map(|user| Client::connect(server.address(), user).unwrap());
    app.api("STREAM.CREATE.S", &json!({"name": "S"})).unwrap();
    let names = sys.request("$JS.d.API.ACCOUNT.FOR.APP.STREAM.NAMES", &[], b"").unwrap().json();
    assert_eq!(names["streams"], json!(["S"]));
    let names = other.request("sys.ACCOUNT.FOR.APP.STREAM.NAMES", &[], b"").unwrap().json();
    assert_eq!(names["error"]["err_code"], 10039, "{names}");
}
