use client::Check;
use clock::Timestamp;
use jetstream_api::StreamInfo;
use monitor_api::{Gatewayz, Healthz, Jsz, Leafz, MetaClusterInfo, PeerInfo, RemoteGateway, ServerInfo, Varz};
use serde_json::json;

use super::{ALL, Findings, Outcome};
use crate::audit::AssetChecks;
use crate::audit::deployment::{Deployment, Replica};

/// A deployment of the servers `a` and `b` in the cluster `C`, which has no problem.
fn healthy() -> Deployment {
    let both = || ["a", "b"].map(|name| ServerInfo { name: name.into(), cluster: "C".into(), ..ServerInfo::default() });
    let mut varz = Varz::default();
    varz.listener.auth_required = true;
    varz.process.cores = 2;
    let meta = MetaClusterInfo { leader: "a".into(), ..MetaClusterInfo::default() };
    let jetstream = Jsz { meta_cluster: Some(meta), ..Jsz::default() };
    let replica = |server: &ServerInfo| Replica {
        account: "A".into(),
        server: server.name.clone(),
        info: stream(100),
        consumers: Vec::new(),
    };
    let health = Healthz { status: "ok".into(), ..Healthz::default() };
    Deployment {
        time: Timestamp::from_nanos(0),
        varz: Ok(both().map(|server| (server, varz.clone())).into()),
        health: Ok(both().map(|server| (server, health.clone())).into()),
        jetstream: Ok(both().map(|server| (server, jetstream.clone())).into()),
        gateways: Ok(both().map(|server| (server, Gatewayz::default())).into()),
        leafnodes: Ok(both().map(|server| (server, Leafz::default())).into()),
        accounts: Ok(Vec::new()),
        streams: Ok(both().iter().map(replica).collect()),
        statistics: Ok(Vec::new()),
        findings: std::cell::OnceCell::new(),
    }
}

fn stream(last_seq: u64) -> StreamInfo {
    let mut info = StreamInfo::default();
    info.config.name = "S".into();
    info.state.last_seq = last_seq;
    info
}

fn judged(deployment: &Deployment, code: &str) -> (Outcome, Vec<String>) {
    let good = AssetChecks { stream: |_| Check::new("stream", ""), consumer: |_, _| Check::new("consumer", "") };
    let check = ALL.iter().find(|check| check.code == code).expect("a known code");
    let mut findings = Findings::new(0);
    let outcome = (check.judge)(deployment, good, &mut findings).expect("everything was read");
    (outcome, findings.examples)
}

#[test]
fn a_healthy_cluster_passes() {
    let deployment = healthy();
    for check in &ALL {
        let (outcome, examples) = judged(&deployment, check.code);
        let expected = if check.code == "SERVER_008" { Outcome::Skipped } else { Outcome::Pass };
        assert_eq!((outcome, examples), (expected, Vec::new()), "{}", check.code);
    }
}

/// Spoils the report of the server `b`.
fn spoiled<T>(reports: &mut crate::audit::deployment::Reports<T>, change: impl FnOnce(&mut T)) {
    change(&mut reports.as_mut().expect("there are reports")[1].1);
}

#[test]
fn each_problem_is_found_by_its_check() {
    type Case = (&'static str, Outcome, fn(&mut Deployment));
    let cases: [Case; 18] = [
        ("CLUSTER_001", Outcome::Warning, |found| {
            spoiled(&mut found.varz, |varz| varz.process.memory_bytes = 1 << 30);
        }),
        ("CLUSTER_002", Outcome::Failure, |found| {
            let gateway = RemoteGateway { configured: true, ..RemoteGateway::default() };
            spoiled(&mut found.gateways, |gateways| {
                gateways.outbound_gateways = Some([("EAST".to_owned(), gateway)].into());
            });
        }),
        ("CLUSTER_003", Outcome::Warning, |found| {
            spoiled(&mut found.jetstream, |report| report.stats.ha_assets = 1001)
        }),
        ("JETSTREAM_001", Outcome::Failure, |found| found.streams.as_mut().expect("read")[1].info = stream(80)),
        ("JETSTREAM_002", Outcome::Warning, |found| {
            found.streams.as_mut().expect("read")[0].info.state.num_subjects = 2_000_000;
        }),
        ("JETSTREAM_003", Outcome::Warning, |found| {
            let info = &mut found.streams.as_mut().expect("read")[0].info;
            (info.config.max_msgs, info.state.messages) = (100, 95);
        }),
        ("LEAF_001", Outcome::Failure, |found| {
            spoiled(&mut found.leafnodes, |leafz| {
                leafz.leafs.push(monitor_api::LeafInfo::default());
                leafz.leafs[0].identity.name = "far away".into();
            });
        }),
        ("META_001", Outcome::Failure, |found| {
            let member = PeerInfo { name: "c".into(), offline: true, ..PeerInfo::default() };
            spoiled(&mut found.jetstream, |report| report.meta_cluster.as_mut().expect("set").replicas.push(member));
        }),
        ("META_002", Outcome::Failure, |found| {
            spoiled(&mut found.jetstream, |report| report.meta_cluster.as_mut().expect("set").leader = "b".into());
        }),
        ("SERVER_001", Outcome::Warning, |found| spoiled(&mut found.health, |health| health.status = "error".into())),
        ("SERVER_002", Outcome::Failure, |found| {
            spoiled(&mut found.varz, |varz| varz.identity.version = "2.10.0".into());
        }),
        ("SERVER_003", Outcome::Failure, |found| spoiled(&mut found.varz, |varz| varz.process.cpu_percent = 190.0)),
        ("SERVER_004", Outcome::Warning, |found| spoiled(&mut found.varz, |varz| varz.traffic.slow_consumers = 1)),
        ("SERVER_005", Outcome::Warning, |found| {
            spoiled(&mut found.jetstream, |report| {
                (report.config.storage_bytes_max, report.stats.storage_bytes) = (100, 91);
            });
        }),
        ("SERVER_006", Outcome::Warning, |found| {
            spoiled(&mut found.jetstream, |report| report.config.domain = "a b".into())
        }),
        ("SERVER_007", Outcome::Warning, |found| spoiled(&mut found.varz, |varz| varz.listener.auth_required = false)),
        ("SERVER_008", Outcome::Failure, |found| {
            spoiled(&mut found.varz, |varz| varz.statistics.tls_cert_not_after = Some(varz.process.now));
        }),
        ("ACCOUNTS_001", Outcome::Failure, |found| {
            let account =
                json!({"account_name": "A", "client_connections": 6, "decoded_jwt": {"nats": {"limits": {"conn": 5}}}});
            let account = serde_json::from_value(account).expect("an account");
            found.accounts = Ok(vec![(ServerInfo::default(), account)]);
        }),
    ];
    for (code, expected, spoil) in cases {
        let mut deployment = healthy();
        spoil(&mut deployment);
        let (outcome, examples) = judged(&deployment, code);
        assert_eq!(outcome, expected, "{code}: {examples:?}");
        assert!(!examples.is_empty(), "{code}");
    }
}
