//! Imports, exports and subject mappings whose two ends are on different servers.

use serde_json::Value;

use crate::links::client::{Client, delivered, json_of, request_many, sync, sync_all, text};
use crate::links::config::{ACCOUNTS, KINDS, Kind, hub, remote, spoke};
use crate::links::delivery::NOTHING;
use crate::links::network::{MIXES, and_old, eventually, in_mixes, long_mixes, run};

/// ONE exports, TWO imports.
pub const SHARING: &str = r#"
    accounts {
        ONE {
            users: [{ user: one, password: pw }]
            exports: [
                { stream: "news.>" }
                { service: "price.*" }
                { service: list, response_type: stream }
                { service: timed, latency: { sampling: 100, subject: latency } }
            ]
        }
        TWO {
            users: [{ user: two, password: pw }]
            imports: [
                { stream: { account: ONE, subject: "news.>" }, prefix: one }
                { service: { account: ONE, subject: "price.*" }, to: "cost.*" }
                { service: { account: ONE, subject: list } }
                { service: { account: ONE, subject: timed } }
            ]
        }
        SYS { users: [{ user: sys, password: pw }] }
    }
    system_account: SYS"#;

/// Uses the imports of [`SHARING`]. `place` keeps the subjects of several calls apart.
///
/// Returns the account of the requester, as the service sees it.
fn use_imports(exporter: &Client, importer: &Client, place: &str) -> Value {
    for (name, queue) in [("plain", ""), ("queue", "q")] {
        let subject = format!("news.{place}.{name}");
        let sid = importer.subscribe(&format!("one.{subject}.* {queue}"));
        exporter.reach(importer, &format!("{subject}.0"));
        exporter.publish(&format!("{subject}.1"), "x");
        exporter.reach(importer, &format!("{subject}.0"));
        assert_eq!(importer.take_subjects(), [format!("one.{subject}.1")]);
        importer.unsubscribe(&sid);
    }

    let list = exporter.subscribe("list");
    exporter.serve(&format!("price.{place} q"));
    importer.reach(exporter, &format!("cost.{place}"));
    request_many(importer, &format!("cost.{place}"), test_size::size(40, 1_000, 10_000));

    let inbox = importer.begin_request("list", "");
    let request = exporter.next(&list);
    let info: Value = serde_json::from_str(request.header("Nats-Request-Info")).expect("the header is JSON");
    for part in ["1", "2", "3"] {
        exporter.publish(&request.reply, part);
        assert_eq!(text(&importer.next(&inbox)), part);
    }
    exporter.unsubscribe(&list);
    info["acc"].clone()
}

#[test]
fn streams_and_services_cross_routes_and_gateways() {
    run(&and_old(MIXES), &[Kind::Route, Kind::Gateway], |network, kind| {
        let [a, b] = network.pair_with(kind, SHARING);
        for (near, far) in [(&a, &b), (&b, &a)] {
            assert_eq!(use_imports(&near.client("one"), &far.client("two"), &near.name), "TWO");
        }
        // With importers on both servers, only one of the servers may apply the import for each of them.
        let (exporter, importers) = (a.client("one"), [a.client("two"), b.client("two")]);
        for importer in &importers {
            importer.subscribe("one.news.all");
            exporter.reach(importer, "news.all");
        }
        exporter.publish("news.all", "x");
        exporter.reach(&importers[1], "news.all");
        for (from, to) in [(0, 1), (1, 0)] {
            assert_eq!(delivered(&importers[from], &importers[to], &[]), ["one.news.all"]);
        }
        drop(importers);
        if b.is_ours() {
            eventually("interest", NOTHING, || a.remote_interest("news."));
        }
    });
}

#[test]
fn leafnodes_use_the_imports_of_their_hub() {
    in_mixes(|network| {
        let [h1, h2] = network.cluster("H", ["H1", "H2"], &[SHARING, &hub("")]);
        let importing = network.start("I", &[&spoke(&[remote("two", "H2", "")])]);
        let exporting = network.start("E", &[&spoke(&[remote("one", "H1", "")])]);
        assert_eq!(use_imports(&h2.client("one"), &importing.client(""), "hub"), "TWO");
        assert_eq!(use_imports(&h1.client("one"), &importing.client(""), "route"), "TWO");
        assert_eq!(use_imports(&exporting.client(""), &h1.client("two"), "leaf"), "TWO");
        assert_eq!(use_imports(&exporting.client(""), &importing.client(""), "both"), "TWO");
    });
}

#[test]
fn an_import_of_the_hub_connects_two_accounts_of_one_leafnode() {
    run(long_mixes(), &["H1", "H2"], |network, second| {
        let _hub = network.cluster("H", ["H1", "H2"], &[SHARING, &hub("")]);
        let remotes = [remote("one", "H1", "account: ONE"), remote("two", second, "account: TWO")];
        let l = network.start("L", &[ACCOUNTS, &spoke(&remotes)]);
        let (exporter, importer) = (l.client("one"), l.client("two"));
        assert_eq!(use_imports(&exporter, &importer, "leaf"), "TWO");
    });
}

#[test]
fn opposite_imports_on_hub_and_leafnode_do_not_pass_a_message_in_a_circle() {
    let accounts = |exporter: &str, importer: &str| {
        ACCOUNTS.replace(&format!("{exporter} {{"), &format!("{exporter} {{ exports: [{{ service: t }}],")).replace(
            &format!("{importer} {{"),
            &format!("{importer} {{ imports: [{{ service: {{ account: {exporter}, subject: t }} }}],"),
        )
    };
    run(MIXES, &[()], |network, ()| {
        let h = network.start("H", &[&accounts("ONE", "TWO"), &hub("")]);
        let l = network.start("L", &[&accounts("TWO", "ONE"), &Kind::Leaf.soliciting("H", "")]);
        let [ones, twos] = ["one", "two"].map(|user| [h.client(user), l.client(user)]);
        ones.iter().chain(&twos).for_each(|client| drop(client.subscribe("t")));
        sync_all(&ones);
        sync_all(&twos);
        twos[1].publish("t", "x");
        for _ in 0..2 {
            sync_all(&twos);
            sync_all(&ones);
        }
        assert_eq!([ones, twos].map(|clients| clients.map(|client| client.take().len())), [[1, 1], [1, 2]]);
    });
}

#[test]
fn a_hub_uses_the_imports_of_its_leafnode() {
    run(long_mixes(), &["ONE", "TWO"], |network, account| {
        let h = network.start("H", &[&hub("")]);
        let l = network.start("L", &[SHARING, &spoke(&[remote("", "H", &format!("account: {account}"))])]);
        match account {
            // Our hub does not trust what a spoke says about a requester.
            "ONE" => {
                assert_eq!(use_imports(&h.client(""), &l.client("two"), "hub"), if h.is_ours() { "$G" } else { "TWO" })
            }
            _ => assert_eq!(use_imports(&l.client("one"), &h.client(""), "leaf"), "TWO"),
        }
    });
}

#[test]
fn a_reload_adds_an_import_for_existing_subscriptions() {
    in_mixes(|network| {
        let [a, b] = network.pair(Kind::Route);
        let (exporter, importer) = (a.client("one"), b.client("two"));
        importer.subscribe("one.news.early");
        a.reload(&[SHARING, &Kind::Route.accepting("")]);
        b.reload(&[SHARING, &Kind::Route.soliciting("A", "")]);
        exporter.reach(&importer, "news.early");
        assert_eq!(use_imports(&exporter, &importer, "late"), "TWO");
    });
}

#[test]
fn the_latency_of_a_service_on_another_server_is_reported() {
    run(MIXES, &[()], |network, ()| {
        let [a, b] = network.pair_with(Kind::Route, SHARING);
        let (service, requester) = (a.client("one"), b.client("two"));
        service.subscribe("latency");
        service.serve("timed");
        requester.reach(&service, "timed");
        // nats-server can lose a report if the two halves of the measurement arrive in the other order.
        eventually("a report", true, || {
            assert_eq!(text(&requester.request("timed", "x")), "x");
            service.take().iter().map(json_of).any(|report| {
                let parts =
                    [&report["service"], &report["system"], &report["requestor"]["rtt"], &report["responder"]["rtt"]];
                let sum: u64 = parts.iter().filter_map(|part| part.as_u64()).sum();
                assert!(!b.is_ours() || report["status"] != 200 || report["total"].as_u64() <= Some(sum), "{report}");
                report["status"] == 200 && report["requestor"]["acc"] == "TWO" && report["responder"]["acc"] == "ONE"
            })
        });
    });
}

#[test]
fn mappings_apply_to_messages_from_clients_and_leafnodes_only() {
    run(long_mixes(), KINDS, |network, kind| {
        let accounts = ACCOUNTS.replace("ONE {", "ONE { mappings { \"t.1\": \"t.2\", \"t.2\": \"t.3\" }\n");
        let [a, b] = network.pair_with(kind, &accounts);
        let (publisher, subscriber) = (b.client("one"), a.client("one"));
        subscriber.subscribe(if kind == Kind::Leaf { "t.3" } else { "t.*" });
        sync(&publisher, &subscriber);
        assert_eq!(delivered(&publisher, &subscriber, &["t.1"]), [if kind == Kind::Leaf { "t.3" } else { "t.2" }]);
    });
}
