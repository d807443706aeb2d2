//! What holds for routes, leafnodes and gateways alike.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use crate::links::client::{
    delivered, exchange, exchange_as, is_no_responders, publication, request_many, shares, sync, sync_all, text,
};
use crate::links::config::{ACCOUNTS, KINDS, Kind, cluster, gateway, hub, remote, spoke};
use crate::links::network::{MIXES, Network, OLD_MIXES, OURS, count, eventually, in_mixes, long_mixes, run};
use crate::links::scripted::{Script, converse, line_with};

pub const NOTHING: [&str; 0] = [];

fn messages_and_requests(network: &Network, kind: Kind) {
    let [a, b] = network.pair(kind);
    for user in ["one", "sys"] {
        exchange_as(user, &[&a, &b]);
    }
    for (near, far) in [(&a, &b), (&b, &a)] {
        let (requester, service, stranger) = (near.client("one"), far.client("one"), far.client("two"));
        let subject = format!("service.{}", far.name);
        service.serve(&subject);
        stranger.subscribe(&subject);
        sync(&requester, &service);
        request_many(&requester, &subject, test_size::size(100, 10_000, 100_000));
        assert_eq!(delivered(&near.client("two"), &stranger, &[]), NOTHING, "accounts are separate");
    }
}

#[test]
fn messages_arrive_and_no_reply_overtakes_its_inbox() {
    run(MIXES, KINDS, messages_and_requests);
}

#[test]
fn older_releases_are_peers() {
    // A sample has each release in one role.
    run(test_size::size(&OLD_MIXES[1..3], OLD_MIXES, OLD_MIXES), KINDS, messages_and_requests);
}

#[test]
fn interest_ends_with_its_last_subscription() {
    run(long_mixes(), KINDS, |network, kind| {
        let [a, b] = network.pair(kind);
        for (near, far) in [(&a, &b), (&b, &a)] {
            let (publisher, subscriber, leaver) = (near.client("one"), far.client("one"), far.client("one"));
            let subjects = ["t.plain", "t.queue", "t.limited", "t.limited"];
            let keys = ["t.plain", "t.queue q"];
            let (first, second) = (keys.map(|it| subscriber.subscribe(it)), keys.map(|it| subscriber.subscribe(it)));
            subscriber.send("SUB t.limited 1\r\nUNSUB 1 1\r\n");
            leaver.subscribe("t.closed");
            leaver.subscribe("t.closed q");
            eventually("interest", ["t.closed", "t.limited", "t.plain", "t.queue"], || near.remote_interest("t."));
            first.iter().for_each(|sid| subscriber.unsubscribe(sid));
            assert_eq!(delivered(&publisher, &subscriber, &subjects), subjects[..3]);
            second.iter().for_each(|sid| subscriber.unsubscribe(sid));
            drop(leaver);
            eventually("interest", NOTHING, || near.remote_interest("t."));
            assert!(is_no_responders(&publisher.request("t.plain", "")));
        }
    });
}

#[test]
fn interest_precedes_the_request_that_needs_it() {
    run(OURS, &[Kind::Route, Kind::Leaf], |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting("")]);
        let script = Script::new(network, kind);
        let (mut peer, requester) = (script.join(network), a.client("one"));
        requester.subscribe("known");
        line_with(&mut peer, "known");
        converse(&mut peer, &script.expand("%+ service;"));
        for _ in 0..10 {
            let inbox = format!("_INBOX.{}", requester.begin_request("service", ""));
            assert_eq!(line_with(&mut peer, &inbox), script.expand(&format!("%+ {inbox}")));
            line_with(&mut peer, &inbox);
        }
    });
}

#[test]
fn changes_from_several_threads_are_announced_in_their_order() {
    run(OURS, &[Kind::Route], |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting("")]);
        let mut peer = Script::new(network, kind).join(network);
        let clients = [(); 6].map(|()| a.client("one"));
        clients[0].subscribe("known");
        line_with(&mut peer, "known");
        let changes: String =
            (0..count(1_000, 10_000)).map(|it| format!("SUB t.{} 1\r\nUNSUB 1\r\n", it % 2)).collect();
        thread::scope(|scope| {
            for client in &clients {
                scope.spawn(|| {
                    client.send(&changes);
                    client.flush();
                });
            }
        });
        let mut known = BTreeSet::new();
        for line in converse(&mut peer, "").0.iter().filter(|line| line.contains(" t.")) {
            let (verb, key) = line.split_at(3);
            assert!(if verb == "RS+" { known.insert(key.to_owned()) } else { known.remove(key) }, "{line} is repeated");
        }
        assert!(known.is_empty(), "{known:?} stays");
    });
}

#[test]
fn bursts_and_the_largest_messages_stay_in_order() {
    run(long_mixes(), KINDS, |network, kind| {
        let [a, b] = network.pair(kind);
        let size = |index: usize| if index == 500 { 1 << 20 } else { index * 7 % 300 };
        let payload = |index: usize| format!("{index:08}") + &"x".repeat(size(index).saturating_sub(8));
        let total = test_size::size(1_000, 20_000, 100_000);
        let burst: String = (0..total).map(|it| publication(&format!("t.{}", it / 9 % 3), &payload(it))).collect();
        for (near, far) in [(&a, &b), (&b, &a)] {
            let (publisher, subscriber) = (near.client("one"), far.client("one"));
            let sid = subscriber.subscribe("t.*");
            sync(&publisher, &subscriber);
            publisher.send(&burst);
            for index in 0..total {
                assert!(text(&subscriber.next(&sid)) == payload(index), "message {index} to {}", far.name);
            }
        }
    });
}

#[test]
fn interest_is_correct_after_a_reconnect() {
    run(long_mixes(), KINDS, |network, kind| {
        let proxy = network.proxy(&format!("P.{}", kind.port()), &format!("A.{}", kind.port()));
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&format!("advertise: \"<P.{}>\"", kind.port()))]);
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("P", "")]);
        let (subscriber, publisher) = (a.client("one"), b.client("one"));
        let members = [(); 3].map(|()| subscriber.subscribe("t.queue q"));
        let old = subscriber.subscribe("t.old");
        b.await_peer(kind);
        eventually("interest", ["t.old", "t.queue"], || b.remote_interest("t."));
        proxy.block();
        eventually("interest", NOTHING, || b.remote_interest("t."));
        subscriber.unsubscribe(&old);
        subscriber.subscribe("t.new");
        proxy.heal();
        eventually("interest", ["t.new", "t.queue"], || b.remote_interest("t."));
        for member in members {
            assert_eq!(shares(&publisher, "t.queue", 10, [&subscriber]), [10]);
            subscriber.unsubscribe(&member);
        }
        eventually("interest", ["t.new"], || b.remote_interest("t."));
    });
}

#[test]
fn a_peer_can_start_late_and_be_replaced_by_another_program() {
    run(long_mixes(), KINDS, |network, kind| {
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", "")]);
        let subscriber = b.client("one");
        subscriber.subscribe("t");
        for _ in 0..2 {
            let a = network.start("A", &[ACCOUNTS, &kind.accepting("")]);
            a.client("one").reach(&subscriber, "t");
            a.await_peer(kind);
            exchange_as("two", &[&a, &b]);
        }
    });
}

#[test]
fn a_peer_that_joins_while_subscriptions_change_keeps_no_interest() {
    in_mixes(|network| {
        let a = network.start("A", &[ACCOUNTS, &cluster("GA", &[], ""), &gateway("GA", &[], "")]);
        let total = test_size::size(1_500, 20_000, 100_000);
        let (standing, changing) = (a.client("one"), a.client("one"));
        standing.send(&(0..total).map(|it| format!("SUB t.{it} {it}\r\n")).collect::<String>());
        standing.flush();
        // The route comes last, so that B passes on what it learns to a leafnode and a gateway.
        let proxy = network.proxy("P.route", "A.route");
        proxy.block();
        let b = network.start("B", &[ACCOUNTS, &cluster("GA", &["P"], ""), &gateway("GA", &[], ""), &hub("")]);
        let g = network.start("G", &[ACCOUNTS, &gateway("GB", &[("GA", "B")], "")]);
        let l = network.start("L", &[&spoke(&[remote("one", "B", "")])]);
        g.await_gateways(1);
        l.await_leafnodes(1);
        proxy.heal();
        let has_joined = AtomicBool::new(false);
        thread::scope(|scope| {
            scope.spawn(|| {
                let mut round = 0;
                while !has_joined.load(Ordering::Relaxed) && round < 5_000 {
                    round += 1;
                    let key = round * 37 % total;
                    standing.send(&format!("UNSUB {key}\r\nSUB t.{key} {key}\r\n"));
                    changing.send(&format!("SUB t.new.{round} {round}\r\nUNSUB {}\r\n", round - 1));
                    // This limits the load; nothing depends on the time.
                    thread::sleep(std::time::Duration::from_millis(3));
                }
            });
            b.await_routes(4);
            has_joined.store(true, Ordering::Relaxed);
        });
        drop(changing);
        for node in [&b, &g, &l] {
            eventually(&format!("interest on {}", node.name), total, || node.remote_interest("t.").len());
        }
        drop(standing);
        // nats-server itself can announce a subscription twice to a new route.
        for node in if a.is_ours() { vec![&b, &g, &l] } else { vec![&b] } {
            eventually(&format!("interest on {}", node.name), 0, || node.remote_interest("t.").len());
        }
    });
}

#[test]
fn messages_cross_leafnodes_routes_and_gateways_in_one_journey() {
    run(&[long_mixes(), &["ours,2.10.26,2.12.8"]].concat(), &[()], |network, ()| {
        let [a1, a2] = network.cluster("GA", ["A1", "A2"], &[ACCOUNTS, &hub(""), &gateway("GA", &[], "")]);
        let [b1, b2] = network.cluster("GB", ["B1", "B2"], &[ACCOUNTS, &hub(""), &gateway("GB", &[("GA", "A1")], "")]);
        let la = network.start("LA", &[&spoke(&[remote("one", "A2", "")])]);
        let lb = network.start("LB", &[&spoke(&[remote("one", "B1", "")])]);
        let mut clients = vec![la.client(""), lb.client("")];
        clients.extend([&a1, &a2, &b1, &b2].map(|node| node.client("one")));
        exchange(&clients);
        for (index, service) in clients.iter().enumerate() {
            service.serve(&format!("service.{index}"));
        }
        sync_all(&clients);
        for index in 0..clients.len() {
            for requester in &clients {
                request_many(requester, &format!("service.{index}"), test_size::size(3, 300, 2_000));
            }
        }
    });
}
