//! The rules about what happens to messages, what leaks, and what runs out, on the made-up cluster of the other tests.

use monitor_api::Inventory;
use serde_json::{Value, json};

use super::tests::{Change, NOW, assert_only, found, joined, observed, servers};
use super::{Observation, Rule, ServerReports, Severity, diagnose};

const SECOND: u64 = 1_000_000_000;
const JUST_NOW: &str = "2026-01-01T00:59:59Z";
const SOON: &str = "2026-01-03T00:00:00Z";

fn history(history: &Value) -> Change {
    ("a", "$c", json!({"nats_rs_history": history}))
}

fn lately(count: u64) -> Value {
    json!({"count": count, "last": JUST_NOW})
}

fn config(members: Value) -> Change {
    ("a", "$/config", members)
}

/// Streams with one replica, beside which `S` does not exist.
fn streams(configs: &[Value]) -> Observation {
    let stream = |config: &Value| {
        let state = json!({"messages": 1, "last_ts": JUST_NOW});
        json!({"name": config["name"], "config": config, "state": state, "cluster": {"leader": "a"}})
    };
    let account = "/jsz/account_details/0";
    let details: Vec<Value> = configs.iter().map(stream).collect();
    observed("abc", &[("bc", account, json!({"stream_detail": []})), ("a", account, json!({"stream_detail": details}))])
}

fn with_reports(change: impl Fn(&mut ServerReports)) -> Observation {
    let mut all = servers("abc", &[]);
    all.iter_mut().for_each(change);
    joined(all)
}

#[test]
fn each_symptom_gives_one_finding() {
    let late = json!({"late_acks": lately(3), "acks": 6, "slowest_ack": 40 * SECOND});
    let behind = json!({"num_pending": 10, "num_waiting": 1, "delivered": {"consumer_seq": 2, "stream_seq": 2}});
    let repeating = json!({"num_redelivered": 1, "delivered": {"consumer_seq": 30, "stream_seq": 10}, "ack_floor": {"consumer_seq": 9}});
    let authority = json!([{"not_after": SOON, "subject": "CN=ca", "is_authority": true, "file": "ca.pem"}]);
    let usage = |usage: Value| ("abc", "/jsz/account_details/0", json!({"usage": usage}));
    let cases: Vec<(Vec<Change>, Rule, &str)> = vec![
        (
            vec![config(json!({"max_msgs": 10})), history(&json!({"removed_unread": lately(7)}))],
            Rule::Consumer,
            "they have removed 7",
        ),
        (
            vec![
                config(json!({"max_age": 3600 * SECOND})),
                history(&json!({"removed_by": {"setting": "max_age", "value": SECOND, "removed": lately(7)}})),
            ],
            Rule::Consumer,
            "max_age of 1s has removed 7",
        ),
        (
            vec![config(json!({"max_msgs": 10})), ("abc", "$/state", json!({"first_seq": 9})), ("a", "$c", behind)],
            Rule::Consumer,
            "at least 6 messages",
        ),
        (vec![("a", "$c/config", json!({"opt_start_seq": 99}))], Rule::Consumer, "starts at sequence 99"),
        (vec![history(&late)], Rule::Consumer, "ack_wait of 30s, which is shorter"),
        (vec![("a", "$c", repeating)], Rule::Consumer, "30 deliveries for 10"),
        (vec![history(&json!({"reverts": lately(2)}))], Rule::Consumer, "between two configurations"),
        (vec![history(&json!({"recreations": lately(2)}))], Rule::Consumer, "created again 2 times"),
        (vec![history(&json!({"given_up": lately(2)}))], Rule::Consumer, "given up on 2"),
        (vec![history(&json!({"dead_letters": lately(2)}))], Rule::Consumer, "stored 2 dead letters"),
        (
            vec![("a", "$c", json!({"num_pending": 1, "num_ack_pending": 5})), history(&json!({"delayed": 5}))],
            Rule::Consumer,
            "delayed NAKs",
        ),
        (
            vec![("b", "/jsz/disk", json!({"total_inodes": 1000, "free_inodes": 50}))],
            Rule::Disk,
            "running out of inodes",
        ),
        (
            vec![("b", "/varz", json!({"jetstream": {"memory_budget": {"usable": 100, "indexes": 95, "used": 98}}}))],
            Rule::StorageLimit,
            "(95 B of 100 B) of the usable memory",
        ),
        (vec![("abc", "/varz", json!({"expiring_certificates": authority}))], Rule::Certificate, "authority CN=ca"),
        (vec![usage(json!({"tiers": {"R3": {"storage": 285, "limits": {"max_storage": 100}}}}))], Rule::Limit, "95%"),
        (vec![usage(json!({"tiers": {"R3": {"streams": 1, "limits": {"max_streams": 1}}}}))], Rule::Limit, "tier R3"),
        (
            vec![usage(json!({"limits": {"max_consumers": 1}})), ("a", "$/state", json!({"consumer_count": 1}))],
            Rule::Limit,
            "1 of 1 allowed consumers",
        ),
    ];
    for (changes, rule, text) in cases {
        let faulty = observed("abc", &changes);
        assert_only(&faulty, &faulty, rule, text);
    }
}

#[test]
fn waiting_is_a_notice_and_a_loss_is_critical() {
    let with = |used: u64, slowed: Value| {
        let budget = json!({"limit": 125, "usable": 100, "indexes": 95, "used": used, "slowed": slowed});
        let now = observed("abc", &[("b", "/varz", json!({"jetstream": {"memory_budget": budget}}))]);
        diagnose(&now, Some(&now)).findings.iter().map(|finding| finding.severity).collect::<Vec<_>>()
    };
    let slowed = |field: &str| json!([{"account": "A", "stream": "S", field: 7}]);
    assert_eq!(with(50, json!([])), [], "the estimate of the indexes is too high");
    assert_eq!(with(98, json!([])), [Severity::Warning]);
    assert_eq!(with(50, slowed("longest_wait_ms")), [Severity::Notice]);
    assert_eq!(with(50, slowed("dropped")), [Severity::Critical]);
}

#[test]
fn healthy_workers_and_intended_removals_are_no_findings() {
    let lost = || history(&json!({"removed_unread": lately(7)}));
    let state = |pending: u64, out: u64| ("a", "$c", json!({"num_pending": pending, "num_ack_pending": out}));
    let minutes_ago = "2026-01-01T00:56:00Z";
    for changes in [
        vec![config(json!({"max_msgs": 10, "max_msgs_per_subject": 1})), lost()],
        vec![config(json!({"max_age": 60 * SECOND, "allow_rollup_hdrs": true})), lost()],
        vec![history(&json!({"late_acks": lately(3), "acks": 6000, "slowest_ack": 40 * SECOND}))],
        vec![history(&json!({"late_acks": lately(3), "acks": 6, "slowest_ack": 4 * SECOND}))],
        vec![state(1, 0), ("a", "$/state", json!({"last_ts": JUST_NOW}))],
        vec![state(3, 0), history(&json!({"backlog_since": JUST_NOW}))],
        vec![state(3, 0), history(&json!({"last_pull": minutes_ago, "pull_interval": 300 * SECOND}))],
        vec![state(3, 1), history(&json!({"last_progress": JUST_NOW}))],
        vec![state(3, 5), history(&json!({"last_progress": JUST_NOW}))],
        vec![("b", "/jsz/disk", json!({"total_inodes": 100_000_000, "free_inodes": 5_000_000}))],
    ] {
        let healthy = observed("abc", &changes);
        assert_eq!(found(&healthy, &healthy), [], "{changes:?}");
    }
    let stopped =
        observed("abc", &[state(3, 0), history(&json!({"last_pull": minutes_ago, "backlog_since": minutes_ago}))]);
    assert_eq!(diagnose(&stopped, None).count(Severity::Warning), 1);
}

#[test]
fn a_filter_must_match_what_the_origin_stores() {
    let with = |filter: &str, dest: &str| {
        let origin = json!({"name": "O", "subjects": ["o.*"], "subject_transform": {"src": "o.*", "dest": dest}});
        streams(&[json!({"name": "C", "sources": [{"name": "O", "filter_subject": filter}]}), origin])
    };
    for (filter, dest) in [("o.a", ""), ("t.a", "t.{{wildcard(1)}}"), ("t.a.b", "t.{{split(1,-)}}")] {
        assert_eq!(found(&with(filter, dest), &with(filter, dest)), [], "{filter}");
    }
    for (filter, dest) in [("p.a", ""), ("o.a", "t.$1")] {
        assert_only(&with(filter, dest), &with(filter, dest), Rule::Upstream, "no subject of its source O");
    }
}

#[test]
fn a_loop_is_a_way_on_which_a_message_returns() {
    let stream = |name: &str, src: &str, dest: &str| json!({"name": name, "subjects": [format!("{name}.>")], "republish": {"src": src, "dest": dest}});
    let sourcing = json!({"name": "b", "sources": [{"name": "a"}], "republish": {"src": "a.>", "dest": "a.>"}});
    for configs in [
        vec![stream("a", "a.>", "b.>"), stream("b", "b.>", "a.>")],
        vec![stream("a", "a.>", "b.>"), stream("b", "b.y.*", "c.$1"), stream("c", "c.*", "a.y.$1")],
        vec![json!({"name": "a", "subjects": ["a.>"]}), sourcing],
    ] {
        assert_only(&streams(&configs), &streams(&configs), Rule::Loop, "in a loop");
    }
    let ending = streams(&[stream("a", "a.in.>", "b.>"), stream("b", "b.>", "a.out.>")]);
    assert_eq!(found(&ending, &ending), []);
}

#[test]
fn a_stream_shows_dead_letters_that_no_consumer_remembers() {
    let target = streams(&[json!({"name": "D", "subjects": ["$DLQ.>"]})]);
    assert_only(&target, &target, Rule::Consumer, "D has 1 dead letter");
}

#[test]
fn a_full_work_queue_shows_the_messages_that_no_consumer_takes() {
    let evidence = |pending: u64| {
        let queue = config(json!({"retention": "workqueue", "discard": "new", "max_msgs": 10}));
        let consumer = ("a", "$c", json!({"num_pending": pending, "num_waiting": 1}));
        let now = observed("abc", &[queue, ("a", "$/state", json!({"consumer_count": 1})), consumer]);
        diagnose(&now, Some(&now)).findings[0].evidence.concat()
    };
    assert!(evidence(1).starts_with("no consumer will take 9 messages"));
    assert_eq!(evidence(10), "");
}

#[test]
fn a_backlog_is_judged_by_the_age_of_its_oldest_message_and_its_trend() {
    let judged = |oldest: &str, earlier_pending: u64| {
        let delivered = json!({"consumer_seq": 2, "stream_seq": 2, "last_active": JUST_NOW});
        let changes = [
            ("a", "$c", json!({"num_pending": 8, "num_waiting": 1, "delivered": delivered})),
            history(&json!({"oldest_waiting": oldest, "earlier_pending": earlier_pending, "earlier_at": oldest})),
        ];
        severities(&changes, &changes)
    };
    let (minute_ago, long_ago) = ("2026-01-01T00:59:00Z", "2026-01-01T00:30:00Z");
    assert_eq!([judged(minute_ago, 4), judged(long_ago, 4)], [[Severity::Notice], [Severity::Warning]]);
    assert_eq!(judged(JUST_NOW, 4), [], "a burst");
    assert_eq!(judged(long_ago, 9), [], "it catches up");
}

#[test]
fn jobs_that_no_consumer_will_take_are_found_by_their_age() {
    let judged = |oldest: &str| {
        let state = ("abc", "$/state", json!({"consumer_count": 1, "first_ts": oldest}));
        let changes = [config(json!({"retention": "workqueue"})), state];
        severities(&changes, &changes)
    };
    assert_eq!(judged(JUST_NOW), []);
    assert_eq!(judged("2026-01-01T00:59:00Z"), [Severity::Notice]);
    assert_eq!(judged("2026-01-01T00:30:00Z"), [Severity::Warning]);
}

#[test]
fn a_leak_is_one_finding() {
    let consumer = |number: u32| {
        let name = format!("c{number}");
        json!({"name": name, "num_pending": 10, "config": {"durable_name": name}, "cluster": {"leader": "a"}})
    };
    let leaked = observed("abc", &[("a", "$", json!({"consumer_detail": (0..900).map(consumer).collect::<Vec<_>>()}))]);
    assert_only(&leaked, &leaked, Rule::Leak, "900 consumers");

    let sampled = |kind: &str, step: u64| {
        let values: Vec<u64> = (0..7).map(|number| 1500 + number * step).collect();
        let sizes = json!({"sizes": [{"kind": kind, "account": "A", "stream": "S", "cid": 7, "values": values}]});
        let now = observed("abc", &[("b", "/varz", sizes), ("a", "$/state", json!({"consumer_count": 1500}))]);
        let leaks = diagnose(&now, None).findings.into_iter().filter(|finding| finding.rule == Rule::Leak);
        leaks.map(|finding| finding.severity).collect::<Vec<_>>()
    };
    for kind in ["subscriptions", "consumers"] {
        assert_eq!(
            [0, 1, 100].map(|step| sampled(kind, step)),
            [vec![], vec![Severity::Notice], vec![Severity::Notice]]
        );
    }
}

#[test]
fn the_inventories_of_servers_give_one_finding_together() {
    let with = |of_b: Value, of_others: Value| {
        with_reports(|server| {
            let inventory = if server.info.name == "b" { &of_b } else { &of_others };
            server.inventory = Some(serde_json::from_str::<Inventory>(&inventory.to_string()).unwrap());
        })
    };
    let limits = json!({"limits": [{"account": "A", "setting": "max_connections", "used": 9, "limit": 10}]});
    let jwts = json!({"user_jwts": [{"user": "u", "account": "A", "expires": SOON}]});
    for (inventory, rule, text) in [(limits, Rule::Limit, "9 of 10 allowed connections"), (jwts, Rule::Jwt, "user u")] {
        let now = with(inventory.clone(), inventory);
        assert_only(&now, &now, rule, text);
    }
    let findings = diagnose(&with(json!({}), json!({"access": {"user u": "account A"}})), None).findings;
    assert_eq!(findings[0].evidence, ["user u: account A on a, c", "user u: missing on b"]);
}

fn severities(now: &[Change], earlier: &[Change]) -> Vec<Severity> {
    diagnose(&observed("abc", now), Some(&observed("abc", earlier))).findings.iter().map(|it| it.severity).collect()
}

#[test]
fn a_poison_message_is_found_among_flowing_jobs() {
    let flowing = |delivered: u64, deliveries: u64, max_deliver: i64| {
        let delivered = json!({"consumer_seq": delivered + deliveries, "stream_seq": delivered});
        [
            ("a", "$c", json!({"num_ack_pending": 1, "num_redelivered": 1, "delivered": delivered})),
            ("a", "$c/config", json!({"max_deliver": max_deliver})),
            history(&json!({"since": JUST_NOW, "most_delivered_seq": 1, "most_deliveries": deliveries})),
        ]
    };
    let judged = |deliveries, max| severities(&flowing(900, deliveries, max), &flowing(800, deliveries, max));
    assert_eq!(judged(4, -1), []);
    assert_eq!(
        [judged(5, -1), judged(10, -1), judged(10, 20)],
        [[Severity::Notice], [Severity::Warning], [Severity::Notice]]
    );
}

#[test]
fn a_new_leader_knows_long_jobs_and_old_backlogs_from_stored_state() {
    let (minute_ago, long_ago) = ("2026-01-01T00:59:00Z", "2026-01-01T00:30:00Z");
    for (time, expected) in [(minute_ago, Severity::Notice), (long_ago, Severity::Warning)] {
        let jobs = [
            ("a", "$c", json!({"num_pending": 3, "num_ack_pending": 5, "num_redelivered": 1})),
            ("a", "$c/config", json!({"ack_wait": 600 * SECOND})),
            history(&json!({"since": JUST_NOW, "most_deliveries": 2, "last_delivery": time})),
        ];
        assert_eq!(severities(&jobs, &jobs), [expected]);
        let polled = [
            ("a", "$c", json!({"num_pending": 3})),
            ("a", "$/state", json!({"last_ts": time})),
            history(&json!({"since": JUST_NOW, "backlog_since": JUST_NOW})),
        ];
        assert_eq!(severities(&polled, &polled), [expected]);
    }
}

#[test]
fn a_new_consumer_whose_worker_has_polled_gets_time_for_two_polls() {
    let judged = |created: &str, last_pull: Option<&str>| {
        let changes = [
            ("a", "$c", json!({"num_pending": 3, "created": created})),
            history(&json!({"since": created, "last_pull": last_pull, "backlog_since": created})),
        ];
        severities(&changes, &changes)
    };
    let (minute_ago, minutes_ago) = ("2026-01-01T00:59:00Z", "2026-01-01T00:57:00Z");
    assert_eq!(judged(minute_ago, Some(minute_ago)), [Severity::Notice]);
    assert_eq!(judged(minute_ago, None), [Severity::Warning], "it has never had a worker");
    assert_eq!(judged(minutes_ago, Some(minutes_ago)), [Severity::Warning]);
    assert_eq!(judged("2026-01-01T00:00:00Z", Some(minute_ago)), [Severity::Warning], "it has never paused before");
}

#[test]
fn an_account_sees_the_followers_that_stay_offline_or_behind() {
    let seen = |follower: Value| {
        let mut stream = observed("abc", &[]).streams.remove(0);
        stream.info.cluster = serde_json::from_value(json!({"leader": "a", "replicas": [follower]})).unwrap();
        Observation::of_account(vec![stream], Vec::new())
    };
    let current = seen(json!({"name": "c", "current": true}));
    for (follower, rule, text) in [
        (json!({"name": "c", "offline": true}), Rule::ServerOffline, "server c is offline"),
        (json!({"name": "c", "lag": 5000}), Rule::Replica, "replicas on c are lagging"),
    ] {
        let now = seen(follower);
        assert_eq!(found(&now, &now)[0], (rule, text.to_owned()));
        assert_eq!(found(&now, &current), found(&current, &current), "it may pass by itself");
    }
}

#[test]
fn jobs_that_have_exceeded_max_deliver_lead_to_a_reset() {
    let advice = |max_deliver: i64| {
        let queue = config(json!({"retention": "workqueue"}));
        let old = ("abc", "$/state", json!({"first_seq": 3, "first_ts": "2026-01-01T00:00:00Z"}));
        let now = observed("abc", &[queue, old, ("a", "$c/config", json!({"max_deliver": max_deliver}))]);
        diagnose(&now, None).findings.into_iter().find(|it| it.about.cause == "never_taken").unwrap().advice
    };
    assert!(advice(1).ends_with(": nats-rs consumer reset S c --sequence 3"), "{}", advice(1));
    assert!(!advice(-1).contains("reset"));
}

#[test]
fn a_short_certificate_is_judged_by_the_share_of_its_lifetime_that_is_left() {
    let judged = |hours_left: u64, is_of_port: bool| {
        let hours = |count| std::time::Duration::from_secs(count * 3600);
        let end = clock::Timestamp::parse(NOW).unwrap() + hours(hours_left);
        let listed = json!([{"not_before": (end - hours(24)).to_string(), "not_after": end.to_string()}]);
        let mut varz = json!({"expiring_certificates": listed});
        if is_of_port {
            varz["tls_cert_not_after"] = end.to_string().into();
        }
        let findings = diagnose(&observed("abc", &[("a", "/varz", varz)]), None).findings;
        findings.iter().find(|finding| finding.rule == Rule::Certificate).map(|finding| finding.severity)
    };
    for is_of_port in [true, false] {
        let expected = [None, None, Some(Severity::Warning), Some(Severity::Critical), Some(Severity::Critical)];
        assert_eq!([23, 7, 5, 2, 0].map(|hours| judged(hours, is_of_port)), expected);
    }
}

#[test]
fn a_young_authority_is_a_finding_if_it_ends_before_the_certificate_of_the_server() {
    let is_found = |hours_of_server: u64| {
        let now = clock::Timestamp::parse(NOW).unwrap();
        let after = |hours: u64| (now + std::time::Duration::from_secs(hours * 3600)).to_string();
        let authority = json!({"is_authority": true, "not_before": after(0), "not_after": after(72)});
        let own = json!({"not_before": after(0), "not_after": after(hours_of_server)});
        let varz = json!({"expiring_certificates": [authority, own], "tls_cert_not_after": after(hours_of_server)});
        let findings = diagnose(&observed("abc", &[("a", "/varz", varz)]), None).findings;
        findings.iter().any(|finding| finding.rule == Rule::Certificate)
    };
    assert_eq!([24, 365 * 24].map(is_found), [false, true]);
}
