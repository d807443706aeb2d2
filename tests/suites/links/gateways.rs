//! Gateways: gossip, interest, queue groups, replies, logins.

use std::time::Instant;

use crate::links::client::{Client, exchange_as, publication, request_many, shares, sync, text};
use crate::links::config::{ACCOUNTS, Kind, cluster, gateway};
use crate::links::network::{MIXES, OURS, and_old, count, eventually, in_mixes, long_mixes, run};

#[test]
fn gossip_connects_three_clusters_and_queue_groups_prefer_their_own() {
    run(&and_old(long_mixes()), &[()], |network, ()| {
        let [a1, a2] = network.cluster("GA", ["A1", "A2"], &[&gateway("GA", &[], "")]);
        let b = network.start("B", &[&gateway("GB", &[("GA", "A1")], "")]);
        [&a1, &a2, &b].iter().for_each(|node| node.await_gateways(1));
        let c = network.start("C", &[&gateway("GC", &[("GB", "B")], "")]);
        let nodes = [&a1, &a2, &b, &c];
        exchange_as("", &nodes);
        let outbound = &c.get("/gatewayz")["outbound_gateways"];
        assert!(outbound["GB"]["configured"] == true && outbound["GA"]["configured"] == false, "{outbound}");

        let [publisher, on_a, on_b, on_c] = nodes.map(|node| node.client(""));
        let members = [&on_a, &on_b, &on_c];
        let sids = members.map(|member| member.subscribe("jobs q"));
        // A plain subscription takes each message to a cluster that must not serve the group.
        let observer = c.client("");
        observer.subscribe("jobs");
        assert_eq!(shares(&publisher, "jobs", 50, members), [50, 0, 0]);
        assert_eq!(shares(&on_b, "jobs", 50, members), [0, 50, 0]);
        on_a.unsubscribe(&sids[0]);
        assert_eq!(shares(&publisher, "jobs", 50, members).iter().sum::<usize>(), 50);
        on_b.unsubscribe(&sids[1]);
        assert_eq!(shares(&publisher, "jobs", 50, members), [0, 0, 50]);
        observer.flush();
        assert_eq!(observer.take().len(), 200);
    });
}

#[test]
fn messages_without_interest_stay_in_their_cluster() {
    run(MIXES, &[()], |network, ()| {
        let proxy = network.proxy("P.gateway", "A.gateway");
        let a = network.start("A", &[ACCOUNTS, &Kind::Gateway.accepting("advertise: \"<P.gateway>\"")]);
        let b = network.start("B", &[ACCOUNTS, &Kind::Gateway.soliciting("P", "")]);
        let (publisher, subscriber) = (b.client("one"), a.client("one"));
        sync(&publisher, &subscriber);
        eventually("the mode", "Interest-Only", || {
            b.get("/gatewayz?acc_name=ONE")["outbound_gateways"]["GA"]["accounts"][0]["interest_mode"].clone()
        });
        for client in [&publisher, &b.client("two")] {
            client.publish("unwanted", &"x".repeat(500_000));
            client.flush();
        }
        sync(&publisher, &subscriber);
        assert!(proxy.bytes() < 500_000);
    });
}

#[test]
fn replies_find_the_requesting_server_and_clients_see_no_prefix() {
    run(&[long_mixes(), &["ours,ours,go,go", "ours,2.10.26"]].concat(), &[()], |network, ()| {
        // Each cluster is reached through its first server only, so replies to the second one need a route.
        let block = |name, other, first| gateway(name, &[other], &format!("advertise: \"<{first}.gateway>\""));
        let [_a1, a2] = network.cluster("GA", ["A1", "A2"], &[&block("GA", ("GB", "B1"), "A1")]);
        let [_b1, b2] = network.cluster("GB", ["B1", "B2"], &[&block("GB", ("GA", "A1"), "B1")]);
        let (on_a, on_b) = (a2.client(""), b2.client(""));
        on_a.serve("to.a");
        on_b.serve("to.b q");
        let manual = on_b.subscribe("manual");
        sync(&on_a, &on_b);
        sync(&on_b, &on_a);
        request_many(&on_a, "to.b", test_size::size(100, 10_000, 100_000));
        request_many(&on_b, "to.a", test_size::size(100, 10_000, 100_000));

        let inbox = on_a.begin_request("manual", "");
        let reply = on_b.next(&manual).reply;
        assert_eq!(reply, format!("_INBOX.{inbox}"));
        for payload in ["first", "second"] {
            on_b.publish(&reply, payload);
            let response = on_a.next(&inbox);
            assert_eq!((&response.subject, &*text(&response)), (&reply, payload));
        }
        on_b.publish("_GR_.aaaaaa.bbbbbb.t", "");
        on_b.publish("t _GR_.aaaaaa.bbbbbb.t", "");
        on_b.flush();
        assert_eq!(on_b.errors().len(), 2, "clients cannot use the prefix: {:?}", on_b.errors());
    });
}

#[test]
fn a_gateway_moves_to_a_server_that_joined_later() {
    in_mixes(|network| {
        let member = |name, routes| network.start(name, &[&cluster("GA", routes, ""), &gateway("GA", &[], "")]);
        let a1 = member("A1", &[]);
        let b = network.start("B", &[&gateway("GB", &[("GA", "A1")], "")]);
        exchange_as("", &[&a1, &b]);
        let a2 = member("A2", &["A1"]);
        exchange_as("", &[&a2, &b]);
        drop(a1);
        eventually("connections of A2", 2, || a2.connections(Kind::Gateway).len());
        exchange_as("", &[&a2, &b]);
    });
}

#[test]
fn gateways_log_in_and_unknown_clusters_are_rejected() {
    run(MIXES, &[()], |network, ()| {
        let login = "authorization { user: gate, password: s3cret, timeout: 60 }";
        let strict = format!("{login}, reject_unknown_cluster: true");
        let a = network.start("A", &[&gateway("GA", &[("GB", "gate:s3cret@B")], &strict)]);
        let subscriber = a.client("");
        subscriber.subscribe("t.private");
        let unknown = network.start("U", &[&gateway("GU", &[("GA", "gate:s3cret@A")], login)]);
        let wrong = network.start("W", &[&gateway("GB", &[("GA", "gate:wr0ng@A")], login)]);
        let b = network.start("B", &[&gateway("GB", &[("GA", "gate:s3cret@A")], login)]);
        exchange_as("", &[&a, &b]);
        unknown.await_log("rejected");
        wrong.await_log("Authorization Violation");
        assert_eq!(a.connections(Kind::Gateway).len(), 2);
        for node in [&unknown, &wrong] {
            assert!(node.remote_interest("t.").is_empty());
            let shown = format!("{}{}", node.server.log(), node.get("/varz"));
            assert!(!shown.contains("s3cret") && !shown.contains("wr0ng"), "{} shows a password", node.name);
        }
    });
}

#[test]
fn requests_without_a_response_leave_nothing_in_memory() {
    run(OURS, &[()], |network, ()| {
        let [a, b] = network.pair(Kind::Gateway);
        let (requester, service) = (a.client("one"), b.client("one"));
        service.subscribe("silent");
        sync(&requester, &service);
        let padding = "x".repeat(100);
        let load = |rounds: std::ops::Range<usize>| {
            for round in rounds {
                let sid = requester.subscribe(&format!("r.{round}.>"));
                let request = |index| publication(&format!("silent r.{round}.{index}.{padding}"), "");
                requester.send(&(0..500).map(request).collect::<String>());
                sync(&requester, &service);
                assert_eq!(service.take().len(), 500);
                requester.unsubscribe(&sid);
            }
            b.server.process().resident_bytes().unwrap()
        };
        let (before, after) = (load(0..count(1, 100)), load(100..count(101, 2_100)));
        // In a full run, the reply subjects of the second load take more than 100 MB. A unit test checks the limit.
        assert!(!b.is_ours() || after < before + 30_000_000, "{before} bytes became {after}");
    });
}

#[test]
fn a_cluster_with_many_accounts_serves_clients_while_a_gateway_joins() {
    in_mixes(|network| {
        let total = test_size::size(100, 3_000, 10_000);
        let account = |index| format!("A{index} {{ users: [{{ user: u{index}, password: pw }}] }}\n");
        let accounts = format!("accounts {{ {} }}", (0..total).map(account).collect::<String>());
        let a = network.start("A", &[&accounts, &Kind::Gateway.accepting("")]);
        let users: Vec<String> = (0..total).step_by(20).map(|index| format!("u{index}")).collect();
        let services: Vec<Client> = users.iter().map(|user| a.client(user)).collect();
        services.iter().for_each(|service| service.serve("t"));
        let b = network.start("B", &[&accounts, &Kind::Gateway.soliciting("A", "")]);
        let (local, mut times) = (a.client("u0"), Vec::new());
        let mut measure = || {
            let start = Instant::now();
            assert_eq!(text(&local.request("t", "x")), "x");
            times.push(start.elapsed());
        };
        eventually("gateway connections", 2, || {
            measure();
            a.connections(Kind::Gateway).len()
        });
        for (user, service) in users.iter().zip(&services) {
            measure();
            b.client(user).reach(service, "t");
        }
        // The latency depends on the machine, so it is only reported. A simulation checks the length of the turns.
        times.sort();
        println!("{}: p99 is {:?}", a.server.implementation(), times[times.len() * 99 / 100]);
    });
}
