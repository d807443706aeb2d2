//! Each rule on the reports of a made-up cluster with one fault.

use std::time::Duration;

use clock::Timestamp;
use monitor_api::ServerInfo;
use serde_json::{Value, json};

use super::{
    Cause, Observation, ObstacleKind, Rule, Scope, ServerReports, Severity, diagnose, obstacles_to_stopping, reasons,
};

const NAMES: [&str; 3] = ["a", "b", "c"];
const START: &str = "2026-01-01T00:00:00Z";
pub(super) const NOW: &str = "2026-01-01T01:00:00Z";
const STREAM: &str = "/jsz/account_details/0/stream_detail/0";

/// The reports of one of three servers. `a` leads the meta group, the stream `S` and its consumer `c`, which is caught up.
fn reports(name: &str) -> Value {
    let others = || NAMES.into_iter().filter(|other| *other != name);
    let peers: Vec<Value> =
        others().map(|it| json!({"name": it, "peer": it.to_uppercase(), "current": true})).collect();
    let group = json!({"leader": "a", "replicas": peers});
    let config =
        json!({"durable_name": "c", "ack_policy": "explicit", "ack_wait": 30_000_000_000_u64, "max_ack_pending": 5});
    let stream = json!({
        "name": "S", "created": START, "cluster": group,
        "config": {"name": "S", "subjects": ["s.*"], "num_replicas": 3, "storage": "file"},
        "state": {"messages": 10, "bytes": 1000, "first_seq": 1, "last_seq": 10},
        "consumer_detail": [{"name": "c", "created": START, "config": config, "cluster": group}],
    });
    json!({
        "topology": {"routes": others().map(|it| json!({"name": it})).collect::<Vec<_>>(), "implementation": "nats-rs"},
        "varz": {"now": NOW, "cores": 2, "max_connections": 100, "cluster": {"cluster_port": 1, "urls": ["a:1", "b:1", "c:1"]}},
        "health": {"status": "ok"},
        "jsz": {
            "now": NOW, "storage": 1000, "config": {"max_storage": 1_000_000},
            "disk": {"total_bytes": 1_u64 << 40, "free_bytes": 1_u64 << 39},
            "meta_cluster": {"leader": "a", "peer": "A", "replicas": peers, "cluster_size": 3, "quorum_needed": 2},
            "account_details": [{"id": "A", "name": "A", "stream_detail": [stream]}],
        },
    })
}

/// Sets members of the object at a path in the reports of some servers. `$` is the stream, `$c` its consumer.
pub(super) type Change = (&'static str, &'static str, Value);

pub(super) fn servers(online: &str, changes: &[Change]) -> Vec<ServerReports> {
    fn typed<T: serde::de::DeserializeOwned>(value: &Value) -> Option<T> {
        serde_json::from_str(&value.to_string()).expect("a report")
    }
    let server = |name: &str| {
        let mut all = reports(name);
        all["topology"]["routes"].as_array_mut().unwrap().retain(|it| online.contains(it["name"].as_str().unwrap()));
        for (_, path, members) in changes.iter().filter(|(servers, ..)| servers.contains(name)) {
            let path = path.replace("$c", "$/consumer_detail/0").replace('$', STREAM);
            all.pointer_mut(&path).expect(&path).as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
        }
        ServerReports {
            info: ServerInfo {
                name: name.to_owned(),
                cluster: "C".to_owned(),
                jetstream: true,
                ..ServerInfo::default()
            },
            topology: typed(&all["topology"]),
            varz: typed(&all["varz"]),
            health: typed(&all["health"]),
            leafz: Some(monitor_api::Leafz::default()),
            jsz: typed(&all["jsz"]),
            ..ServerReports::default()
        }
    };
    NAMES.into_iter().filter(|name| online.contains(name)).map(server).collect()
}

pub(super) fn joined(servers: Vec<ServerReports>) -> Observation {
    Observation::new(Scope::AllServers, servers, Vec::new())
}

pub(super) fn observed(online: &str, changes: &[Change]) -> Observation {
    joined(servers(online, changes))
}

pub(super) fn found(now: &Observation, earlier: &Observation) -> Vec<(Rule, String)> {
    diagnose(now, Some(earlier)).findings.into_iter().map(|finding| (finding.rule, finding.summary)).collect()
}

pub(super) fn assert_only(now: &Observation, earlier: &Observation, rule: Rule, text: &str) {
    let found = found(now, earlier);
    assert!(matches!(&found[..], [(it, summary)] if *it == rule && summary.contains(text)), "{text}: {found:?}");
}

/// Gives `b` so many durations of 1 ms and of 1 s.
fn latency(kind: &str, recent: [u64; 2], total: [u64; 2]) -> Change {
    let of = |counts: [u64; 2]| json!({"bounds_ns": [1_000_000, 1_000_000_000], "counts": counts, "sum": counts[1] * 1_000_000_000});
    ("b", "/jsz", json!({"latency": {kind: {"recent": of(recent), "total": of(total)}}}))
}

#[test]
fn slow_syncs_that_are_few_or_over_are_no_findings() {
    let earlier = observed("abc", &[latency("log_sync", [0, 9], [9, 9])]);
    for (recent, total) in [([0, 2], [9, 9]), ([5, 4], [9, 9]), ([3, 9], [12, 9])] {
        assert_eq!(found(&observed("abc", &[latency("log_sync", recent, total)]), &earlier), [], "{recent:?}");
    }
}

#[test]
fn a_replica_that_lacks_few_entries_lags_when_they_are_old() {
    let behind = |seconds: u64| {
        let lag =
            json!({"replication": {"lagging": [{"server": "b", "bytes": 2048, "time": seconds * 1_000_000_000}]}});
        let now =
            observed("abc", &[("a", "$/cluster/replicas/0", json!({"current": false, "lag": 2})), ("a", "$", lag)]);
        diagnose(&now, Some(&now)).findings
    };
    assert_eq!(behind(1), []);
    assert_eq!(behind(9)[0].evidence, ["A > S: lacks 2 entries (2.0 KiB, 9s)"]);
    assert_eq!(behind(9)[0].command, "nats-rs raft info S --account A");
}

#[test]
fn each_fault_gives_one_finding() {
    let healthy = observed("abc", &[]);
    assert_eq!(found(&healthy, &healthy), []);
    let soon = "2026-01-03T00:00:00Z";
    let cases: Vec<(Change, Rule, &str)> = vec![
        (("b", "/varz", json!({"git_commit": "x", "implementation": "nats-rs"})), Rule::MixedBuilds, "builds"),
        (("b", "/varz", json!({"max_payload": 5})), Rule::Configuration, "max_payload"),
        (("b", "/varz", json!({"cpu": 199.0})), Rule::Cpu, "server b"),
        (("b", "/varz", json!({"connections": 95})), Rule::Limit, "95 of 100"),
        (
            ("b", "/varz", json!({"mqtt": {"refused_subscriptions": [{"count": 2, "last": NOW}]}})),
            Rule::Limit,
            "2 MQTT",
        ),
        (("abc", "/jsz/account_details/0", json!({"max_streams": 1})), Rule::Limit, "1 of 1 allowed streams"),
        (("b", "/varz/cluster", json!({"tls_cert_not_after": soon})), Rule::Certificate, "expires in 1d23h"),
        (("b", "/varz", json!({"trusted_operators_claim": [{"name": "O", "exp": 5}]})), Rule::Jwt, "O has expired"),
        (("b", "/varz", json!({"oidc_issuers": [{"issuer": "I", "error": "e"}]})), Rule::IssuerKeys, "no keys"),
        (
            ("b", "/varz", json!({"oidc_issuers": [{"keys": 1, "loaded": NOW, "error": "e"}, {"keys": 1}]})),
            Rule::IssuerKeys,
            "old keys",
        ),
        (
            ("b", "/varz", json!({"gateway": {"name": "C", "gateways": [{"name": "C"}, {"name": "D"}]}})),
            Rule::Link,
            "cluster D",
        ),
        (("b", "/varz", json!({"leaf": {"remotes": [{"local_account": "A"}]}})), Rule::Link, "leafnode"),
        (("b", "/varz/cluster", json!({"urls": ["a:2", "c:3", "d:4"]})), Rule::Link, "3 of the 4"),
        (("b", "/topology", json!({"routes": [{"name": "a"}]})), Rule::Link, "b has no route to c"),
        (
            ("b", "/topology", json!({"routes": [{"name": "a"}, {"name": "c"}, {"name": "d"}]})),
            Rule::ServerOffline,
            "d does not",
        ),
        (
            ("b", "/health", json!({"status": "error", "errors": [{"type": "JETSTREAM", "error": "log failed"}]})),
            Rule::Health,
            "log failed",
        ),
        (("b", "/jsz/meta_cluster", json!({"leader": "b"})), Rule::MetaLeader, "disagree"),
        (("b", "/jsz/disk", json!({"free_bytes": 5})), Rule::Disk, "b is full"),
        (("b", "/jsz/disk", json!({"raft_log_sync": 900_000_000})), Rule::SlowServer, "disk of b"),
        (latency("log_sync", [1, 3], [9, 3]), Rule::SlowServer, "disk of b"),
        (latency("store_sync", [1, 3], [9, 3]), Rule::SlowServer, "disk of b"),
        (latency("commit", [1, 3], [9, 3]), Rule::SlowServer, "commits of b"),
        (latency("timer_delay", [1, 3], [9, 3]), Rule::SlowServer, "server b is slow"),
        (("b", "/jsz", json!({"storage": 950_000})), Rule::StorageLimit, "95%"),
        (("b", "/jsz", json!({"orphans": [{"account": "A", "name": "O"}]})), Rule::Orphan, "1 orphan"),
        (("b", "/jsz/account_details/0", json!({"storage": 95, "reserved_storage": 100})), Rule::Limit, "account A"),
        (("a", "", json!({"jsz": null})), Rule::Unread, "server a"),
        (("b", "$", json!({"condition": "catching up"})), Rule::Replica, "on b is not current"),
        (("a", "$/cluster/replicas/0", json!({"current": false, "lag": 5000})), Rule::Replica, "on b is lagging"),
        (("b", "$/state", json!({"messages": 9})), Rule::Diverged, "on b"),
        (("abc", "$/cluster", json!({"leader": ""})), Rule::NoLeader, "A > S has no leader"),
        (("a", "$/state", json!({"lost": {"msgs": [4]}})), Rule::LostMessages, "1 message"),
        (("a", "$/state", json!({"lost": {"msgs": [4], "omitted": 6}})), Rule::LostMessages, "7 messages"),
        (("a", "$/state", json!({"lost": {"faults": ["cannot read"]}})), Rule::LostMessages, "S cannot read"),
        (("a", "$/state", json!({"last_ts": "2027-01-01T00:00:00Z"})), Rule::Clock, "in the future"),
        (("a", "$/config", json!({"discard": "new", "max_msgs": 10})), Rule::Limit, "100% full"),
        (("a", "$", json!({"mirror": {"name": "M", "active": -1}})), Rule::Upstream, "M"),
        (("a", "$c", json!({"num_pending": 3})), Rule::Consumer, "no client pulls"),
        (("a", "$c", json!({"num_pending": 3, "num_ack_pending": 5})), Rule::Consumer, "max ack pending"),
        (("a", "$c", json!({"num_pending": 3, "paused": true})), Rule::Consumer, "paused"),
        (("a", "$c/config", json!({"filter_subject": "t.x"})), Rule::Consumer, "matches nothing"),
    ];
    for (change, rule, text) in cases {
        let faulty = observed("abc", &[change]);
        assert_only(&faulty, &faulty, rule, text);
    }
}

#[test]
fn states_that_pass_under_load_are_no_findings() {
    let healthy = observed("abc", &[]);
    for change in [
        ("b", "$", json!({"condition": "catching up"})),
        ("b", "$/state", json!({"messages": 9})),
        (
            "b",
            "/health",
            json!({"status": "error", "errors": [{"type": "STREAM", "stream": "S", "error": "is not current"}]}),
        ),
        ("abc", "$/cluster", json!({"leader": ""})),
        ("a", "/jsz/meta_cluster/replicas/0", json!({"current": false})),
        ("a", "$c", json!({"num_pending": 3, "num_ack_pending": 5, "ack_floor": {"stream_seq": 1}})),
    ] {
        assert_eq!(found(&observed("abc", std::slice::from_ref(&change)), &healthy), [], "{change:?}");
    }
}

#[test]
fn a_lost_quorum_is_reported_after_its_cause() {
    let alone = observed("b", &[]);
    let found = found(&alone, &alone);
    let rules: Vec<Rule> = found.iter().map(|(rule, _)| *rule).collect();
    assert_eq!(rules, [Rule::ServerOffline, Rule::ServerOffline, Rule::MetaLeader, Rule::NoLeader]);
    assert!(found[2].1.contains("quorum") && found[3].1.contains("without a, c"), "{found:?}");
}

#[test]
fn growth_fills_a_server_unless_the_stream_has_a_limit() {
    let earlier = observed("abc", &[]);
    let later = |limits: Value| {
        let values: Vec<u64> = (0..7).map(|step| step * 300_000).collect();
        let sizes = json!({"sizes": [{"kind": "bytes", "account": "A", "stream": "S", "values": values}]});
        observed("abc", &[("a", "/varz", sizes), ("a", "$/config", limits)])
    };
    assert_only(&later(json!({})), &earlier, Rule::Disk, "a will be full in 1m39s");
    let queried_at =
        |now: &str| observed("abc", &[("a", "/jsz", json!({"now": now})), ("a", "$/state", json!({"bytes": 400_000}))]);
    assert_eq!(found(&queried_at("2026-01-01T01:00:01Z"), &earlier), [], "a second says nothing");
    assert_only(&queried_at("2026-01-01T01:03:00Z"), &earlier, Rule::Disk, "a will be full");
    for limits in [json!({"max_bytes": 500_000}), json!({"max_msgs": 100}), json!({"max_age": 10_000_000_000_u64})] {
        assert_eq!(found(&later(limits), &earlier), []);
    }
}

#[test]
fn slow_servers_and_wrong_clocks_stand_out_from_the_others() {
    let with = |change: fn(&mut [ServerReports])| {
        let mut servers = servers("abc", &[]);
        for server in &mut servers {
            (server.round_trips, server.clock_offset) = (vec![Duration::from_millis(80); 5], Some(-5..=5));
        }
        servers[0].is_connected = true;
        change(&mut servers);
        joined(servers)
    };
    let healthy = with(|servers| servers[1].clock_offset = Some(0..=9_000_000_000));
    assert_eq!(found(&healthy, &healthy), []);
    let paused = with(|servers| servers[1].round_trips = vec![Duration::from_millis(900)]);
    assert_eq!(found(&paused, &healthy), []);
    assert_only(&paused, &paused, Rule::SlowServer, "b is slow");
    let relayed = with(|servers| servers.iter_mut().for_each(|it| it.round_trips.push(Duration::from_secs(2))));
    assert_only(&relayed, &relayed, Rule::SlowServer, "a is slow");
    let late = with(|servers| servers[2].clock_offset = Some(-60_000_000_000..=-59_000_000_000));
    assert_only(&late, &healthy, Rule::Clock, "behind");
    assert_eq!(diagnose(&late, None).count(Severity::Critical), 1);
}

#[test]
fn a_server_can_stop_only_if_a_quorum_of_current_members_remains() {
    let obstacles = |now: Observation, stopped: &[&str]| -> Vec<(ObstacleKind, bool)> {
        obstacles_to_stopping(&now, stopped).into_iter().map(|it| (it.kind, it.may_pass)).collect()
    };
    let lost = [(ObstacleKind::Quorum, false); 2];
    assert_eq!(obstacles(observed("abc", &[]), &["a"]), []);
    assert_eq!(obstacles(observed("abc", &[]), &["a", "b"]), lost);
    assert_eq!(obstacles(observed("ab", &[]), &["b"]), lost);
    assert_eq!(obstacles(observed("ab", &[]), &["c"]), []);
    let lagging = || observed("abc", &[("a", "$/cluster/replicas/0", json!({"current": false}))]);
    assert_eq!(obstacles(lagging(), &["c"]), [(ObstacleKind::Quorum, true)]);
    assert_eq!(obstacles(lagging(), &["b"]), []);
    let single = observed("abc", &[("a", "$/cluster", json!({"replicas": []}))]);
    assert_eq!(obstacles(single, &["a"]), [(ObstacleKind::OnlyReplica, false)]);
    let unread = observed("abc", &[("c", "", json!({"jsz": null}))]);
    assert_eq!(obstacles(unread, &["c"]), [(ObstacleKind::Unread, false)]);
    let own_group = ("a", "$c/cluster", json!({"replicas": []}));
    let theirs = observed("abc", &[("abc", "/topology", json!({"implementation": ""})), own_group]);
    assert_eq!(obstacles(theirs, &["a"]), [(ObstacleKind::OnlyReplica, false)]);
}

#[test]
fn a_consumer_has_a_reason_for_each_state() {
    for (state, config, expected) in [
        (json!({}), json!({}), &[Cause::CaughtUp][..]),
        (json!({}), json!({"opt_start_seq": 99}), &[Cause::StartsLater]),
        (json!({"num_pending": 1}), json!({"deliver_subject": "d"}), &[Cause::NoSubscriber]),
        (json!({"num_ack_pending": 5}), json!({}), &[Cause::MaxAckPending, Cause::NoPullRequests]),
        (json!({"num_ack_pending": 1, "num_waiting": 1}), json!({}), &[Cause::AwaitingAcks]),
        (json!({"num_ack_pending": 1, "num_waiting": 1}), json!({"backoff": [5]}), &[Cause::Backoff]),
        (json!({"num_ack_pending": 1, "num_waiting": 1, "num_redelivered": 1}), json!({}), &[Cause::Redelivering]),
        (json!({"num_pending": 1, "num_waiting": 1}), json!({"priority_policy": "overflow"}), &[Cause::HeldBack]),
    ] {
        let now = observed("abc", &[("a", "$c", state), ("a", "$c/config", config)]);
        let (stream, info) = (&now.streams()[0].info, &now.streams()[0].consumers[0].info);
        let causes: Vec<_> = reasons(stream, info, Some(info), Timestamp::EPOCH).iter().map(|it| it.cause).collect();
        assert_eq!(causes, expected);
    }
}

#[test]
fn a_consumer_is_not_caught_up_while_its_work_queue_has_jobs_that_it_gave_up() {
    for (retention, config, redelivered, last_ack, expected) in [
        ("workqueue", json!({"max_deliver": 2, "filter_subject": "s.a"}), 1, NOW, Cause::NeverTaken),
        ("workqueue", json!({"max_deliver": 2, "filter_subject": "s.a"}), 0, START, Cause::CaughtUp),
        ("workqueue", json!({"max_deliver": 1}), 0, START, Cause::NeverTaken),
        ("workqueue", json!({"max_deliver": 1}), 0, NOW, Cause::CaughtUp),
        ("limits", json!({"max_deliver": 2}), 1, START, Cause::CaughtUp),
    ] {
        let state = json!({
            "num_redelivered": redelivered, "delivered": {"stream_seq": 10}, "ack_floor": {"last_active": last_ack},
        });
        let stream = ("abc", "$/config", json!({"retention": retention}));
        let now = observed("abc", &[stream, ("a", "$c", state), ("a", "$c/config", config)]);
        let (stream, info) = (&now.streams()[0].info, &now.streams()[0].consumers[0].info);
        let cause = reasons(stream, info, Some(info), Timestamp::parse(NOW).unwrap())[0].cause;
        assert_eq!(cause, expected, "{info:?}");
        assert_eq!(cause.is_obstacle(), expected == Cause::NeverTaken);
    }
}

#[test]
fn only_a_nats_server_is_advised_to_reload_a_certificate() {
    let command = |implementation: &str| {
        let varz = json!({"tls_cert_not_after": NOW, "implementation": implementation});
        let findings = diagnose(&observed("abc", &[("a", "/varz", varz)]), None).findings;
        findings.into_iter().find(|finding| finding.rule == Rule::Certificate).unwrap().command
    };
    assert_eq!(command("nats-rs"), "nats-rs server check certs");
    assert_eq!(command(""), "nats-rs server config reload --all");
}

#[test]
fn keys_and_dead_letters_that_wait_are_found_while_the_consumer_advances() {
    let look = |floor: u64, key: &str, nats_rs: Value| {
        let state = json!({
            "num_pending": 9, "num_ack_pending": 2, "num_waiting": 1, "ack_floor": {"stream_seq": floor}, "nats_rs": nats_rs,
        });
        let value = if key.ends_with("order_by") { "subject" } else { "term" };
        observed("abc", &[("a", "$c", state), ("a", "$c/config", json!({"metadata": {key: value}}))])
    };
    let ordered = |floor: u64, stream_seq: u64, deliveries: u64| {
        let key = json!({"key": "s.\n1", "stream_seq": stream_seq, "deliveries": deliveries, "behind": 7});
        look(floor, "nats-rs.order_by", json!({"active": ["order_by"], "active_keys": 2, "oldest_key": key}))
    };
    assert_only(&ordered(2, 4, 3), &ordered(1, 4, 2), Rule::Consumer, r#""s.\n1" at message 4, delivered 3 times"#);
    assert_eq!(found(&ordered(2, 4, 2), &ordered(1, 4, 1)), []);
    assert_eq!(found(&ordered(2, 5, 3), &ordered(1, 4, 3)), []);

    let dying = |floor: u64, dying: u64, error: &str| {
        look(floor, "nats-rs.dead_letter", json!({"active": ["dead_letter"], "dying": dying, "last_error": error}))
    };
    assert_only(&dying(2, 1, "full"), &dying(1, 1, "full"), Rule::Consumer, "cannot store 1 dead letter: full");
    assert_only(&dying(2, 0, ""), &dying(1, 0, ""), Rule::Consumer, "no stream of its account stores $DLQ.S.c.*");

    let ignored = |floor: u64| look(floor, "nats-rs.order_by", Value::Null);
    assert_only(&ignored(2), &ignored(1), Rule::Consumer, "which its server ignores");
}

#[test]
fn the_next_command_names_the_domain_if_there_are_others() {
    let changes = [
        ("abc", "/jsz/config", json!({"domain": "edge"})),
        ("abc", "$/config", json!({"discard": "new", "max_msgs": 10})),
    ];
    let mut all = servers("abc", &changes);
    all.iter_mut().for_each(|server| server.info.domain.push_str("edge"));
    let command = |all: &[ServerReports]| {
        let findings = diagnose(&joined(all.to_vec()), None).findings;
        findings.into_iter().find(|it| it.rule == Rule::Limit).unwrap().command
    };
    assert_eq!(command(&all), "nats-rs stream info S --account A");
    all.push(ServerReports::default());
    assert_eq!(command(&all), "nats-rs stream info S --account A --js-domain edge");
}
