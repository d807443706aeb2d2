//! Routes: the mesh, pools, compression, logins, permissions, names, reloads, and what clients see of a cluster.

use std::collections::BTreeSet;

use futures_util::StreamExt;
use rustix::process::Signal;

use crate::links::client::{Client, delivered, exchange, exchange_as, publication, shares, sync, sync_all, text};
use crate::links::config::{ACCOUNTS, Kind, cluster};
use crate::links::delivery::NOTHING;
use crate::links::network::{
    MIXES, Network, Node, OLD_MIXES, OURS, PATIENCE, ROUTES_PER_PEER, column, count, eventually, in_mixes, items,
    long_mixes, run,
};
use crate::links::scripted::{Script, converse};

/// Waits until all servers have all routes, and have kept the same ones while messages passed between them.
///
/// Servers that connect to each other at the same time close duplicates, and can lose messages while they do.
#[track_caller]
pub fn await_mesh(user: &str, nodes: &[&Node], routes_per_peer: usize) {
    let clients: Vec<Client> = nodes.iter().map(|node| node.client(user)).collect();
    let ids = |node: &&Node| -> BTreeSet<_> {
        node.await_routes((nodes.len() - 1) * routes_per_peer);
        node.connections(Kind::Route).iter().map(|route| route["rid"].as_u64()).collect()
    };
    eventually("the routes are stable", true, || {
        let before: Vec<_> = nodes.iter().map(ids).collect();
        sync_all(&clients);
        nodes.iter().map(ids).eq(before)
    });
}

fn connect_urls(client: &Client) -> BTreeSet<String> {
    items(&client.info()["connect_urls"]).iter().filter_map(|url| url.as_str().map(Into::into)).collect()
}

fn addresses(nodes: &[&Node]) -> BTreeSet<String> {
    nodes.iter().map(|node| node.server.address().to_string()).collect()
}

#[test]
fn gossip_turns_a_chain_into_a_mesh() {
    run(
        &[long_mixes(), &["ours,2.10.26,2.12.8", "2.10.26,ours,ours"][..count(1, 2)]].concat(),
        &[()],
        |network, ()| {
            let mut nodes = Vec::new();
            for (name, routes) in [("A", &[][..]), ("B", &["A"]), ("C", &["B"]), ("D", &["C"])] {
                nodes.push(network.start(name, &[&cluster("C", routes, "connect_retries: 60")]));
                nodes.iter().for_each(|node| node.await_routes((nodes.len() - 1) * ROUTES_PER_PEER));
            }
            exchange_as("", &nodes.iter().collect::<Vec<_>>());
        },
    );
}

#[test]
fn servers_that_list_all_servers_keep_no_duplicates() {
    in_mixes(|network| {
        let names = ["A", "B", "C"];
        let nodes = names.map(|name| network.start(name, &[&cluster("C", &names, "")]));
        await_mesh("", &nodes.each_ref(), ROUTES_PER_PEER);
        exchange_as("", &nodes.each_ref());
        assert_eq!(column(&nodes[0].get("/routez")["routes"], "remote_name"), [["B"; 4], ["C"; 4]].concat());
    });
}

#[test]
fn a_server_that_restarts_joins_again_through_gossip() {
    in_mixes(|network| {
        let [a, b, mut c] = network.cluster("C", ["A", "B", "C"], &[]);
        let subscriber = c.client("");
        subscriber.subscribe("t.lost");
        sync(&b.client(""), &subscriber);
        c.kill();
        a.await_routes(ROUTES_PER_PEER);
        b.await_routes(ROUTES_PER_PEER);
        assert_eq!(b.remote_interest("t."), NOTHING);
        c.restart();
        await_mesh("", &[&a, &b, &c], ROUTES_PER_PEER);
        exchange_as("", &[&a, &b, &c]);
    });
}

fn pools(network: &Network, (first, second, routes): (&str, &str, usize)) {
    let a = network.start("A", &[ACCOUNTS, &cluster("C", &[], first)]);
    let b = network.start("B", &[ACCOUNTS, &cluster("C", &["A"], second)]);
    await_mesh("one", &[&a, &b], routes);
    for user in ["one", "two", "sys"] {
        exchange_as(user, &[&a, &b]);
    }
    if routes > 1 {
        let mut pinned = column(&a.get("/routez")["routes"], "account");
        pinned.retain(|account| !account.is_empty());
        assert_eq!(pinned, if first.contains("ONE") { &["ONE", "SYS"][..] } else { &["SYS"] });
    }
}

#[test]
fn pools_of_any_size_and_pinned_accounts() {
    let cases = [
        ("pool_size: 1", "pool_size: 1", 2),
        ("pool_size: 5", "pool_size: 2", 6),
        ("pool_size: 2", "pool_size: 5", 6),
        ("accounts: [ONE]", "accounts: [ONE]", 5),
    ];
    run(MIXES, &cases, pools);
    run(&OLD_MIXES[..2], &cases[3..], pools);
}

#[test]
fn peers_without_a_pool() {
    run(
        long_mixes(),
        &[("pool_size: -1", "pool_size: -1", 1), ("pool_size: -1", "", 1), ("", "pool_size: -1", 1)],
        pools,
    );
}

/// Checks the modes that two servers agree on, and that only the modes that compress reduce the bytes on the wire.
pub fn compression(kind: Kind, mixes: &[&str], cases: &[([&str; 2], [&str; 2])]) {
    run(mixes, cases, |network, (configured, expected)| {
        let [first, second] = configured.map(|mode| format!("compression: {mode}"));
        let proxy = network.proxy(&format!("P.{}", kind.port()), &format!("A.{}", kind.port()));
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&format!("{first}, no_advertise: true"))]);
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("P", &second)]);
        for (node, mode) in [&a, &b].into_iter().zip(expected) {
            let modes = || column(&node.connections(kind).into(), "compression");
            eventually(&format!("compression of {}", node.name), vec![mode; kind.connections()], modes);
        }
        exchange_as("one", &[&a, &b]);
        for (near, far, mode) in [(&a, &b, expected[0]), (&b, &a, expected[1])] {
            let (publisher, subscriber) = (near.client("one"), far.client("one"));
            let sid = subscriber.subscribe(&far.name);
            sync(&publisher, &subscriber);
            let (before, payload) = (proxy.bytes(), "abcd".repeat(25_000));
            publisher.publish(&far.name, &payload);
            assert!(text(&subscriber.next(&sid)) == payload);
            let is_compressed = proxy.bytes() - before < payload.len();
            assert_eq!(is_compressed, !["off", "s2_uncompressed"].contains(&mode), "from {}", near.name);
        }
    });
}

/// `s2_auto` with a threshold that no load of the machine reaches.
pub const AUTO: &str = "{ mode: s2_auto, rtt_thresholds: [\"100s\"] }";

#[test]
fn compression_in_every_mode() {
    let cases = [
        (["s2_fast", "s2_better"], ["s2_fast", "s2_better"]),
        (["accept", "s2_best"], ["s2_best", "s2_best"]),
        ([AUTO, "accept"], ["s2_uncompressed", "s2_fast"]),
        (["off", "s2_fast"], ["off", "off"]),
        (["s2_fast", "off"], ["off", "off"]),
    ];
    compression(Kind::Route, MIXES, &cases);
    compression(Kind::Route, &OLD_MIXES[..2], &cases[..1]);
}

#[test]
fn automatic_compression_follows_the_round_trip_time() {
    run(long_mixes(), &[Kind::Route, Kind::Leaf], |network, kind| {
        let mode = "compression: { mode: s2_auto, rtt_thresholds: [\"1ns\", \"2ns\", \"100s\"] }";
        let pings = "ping_interval: \"200ms\", ping_max: 1000";
        let a = network.start("A", &[ACCOUNTS, pings, &kind.accepting(mode)]);
        let b = network.start("B", &[ACCOUNTS, pings, &kind.soliciting("A", mode)]);
        for node in [&a, &b] {
            let modes = || column(&node.connections(kind).into(), "compression");
            eventually("compression", vec!["s2_better"; kind.connections()], modes);
        }
        exchange_as("one", &[&a, &b]);
    });
}

#[test]
fn routes_log_in_also_when_they_are_gossiped() {
    run(MIXES, &[()], |network, ()| {
        let login = "authorization { user: route, password: s3cret, timeout: 60 }, connect_retries: 60";
        let a = network.start("A", &[&cluster("C", &[], login)]);
        let b = network.start("B", &[&cluster("C", &["route:s3cret@A"], login)]);
        a.await_routes(ROUTES_PER_PEER);
        let c = network.start("C", &[&cluster("C", &["route:s3cret@A"], login)]);
        let wrong = network.start("D", &[&cluster("C", &["route:wr0ng@A"], "")]);
        wrong.await_log("Authorization Violation");
        await_mesh("", &[&a, &b, &c], ROUTES_PER_PEER);
        exchange_as("", &[&a, &b, &c]);
        for node in [&a, &b, &wrong] {
            let shown = format!("{}{}{}", node.server.log(), node.get("/varz"), node.get("/routez"));
            assert!(!shown.contains("s3cret") && !shown.contains("wr0ng"), "{} shows a password", node.name);
        }
    });
}

#[test]
fn permissions_limit_imports_and_exports_and_can_be_reloaded() {
    in_mixes(|network| {
        let block = |import: &str, export: &str| {
            let rules = format!("import: {{ deny: [{import}] }}, export: {{ deny: [{export}] }}");
            cluster("C", &[], &format!("permissions {{ {rules} }}"))
        };
        let a = network.start("A", &[&block("in.1", "out.1")]);
        let b = network.start("B", &[&cluster("C", &["A"], "")]);
        await_mesh("", &[&a, &b], ROUTES_PER_PEER);
        let (on_a, on_b, wide) = (a.client(""), b.client(""), b.client(""));
        on_a.send("SUB in.1 1\r\nSUB in.2 2\r\n");
        on_b.send("SUB out.1 1\r\nSUB out.2 2\r\n");
        let sids = ["out.*", "out.* q"].map(|key| wide.subscribe(key));
        assert_eq!(delivered(&on_b, &on_a, &["in.1", "in.2"]), ["in.2"]);
        assert_eq!(delivered(&on_a, &on_b, &["out.1", "out.2"]), ["out.2"]);
        assert_eq!(delivered(&on_a, &wide, &[]), ["out.2"; 2]);
        sids.iter().for_each(|sid| wide.unsubscribe(sid));
        if a.is_ours() {
            on_b.publish_with("in.2", &["Nats-Trace-Dest: in.1"], "x");
            a.await_log("Publish Violation - Subject \"in.1\"");
            assert_eq!(delivered(&on_b, &on_a, &["in.2"]), ["in.2"]);
        }
        a.reload(&[&block("in.2", "out.2")]);
        eventually("imports", ["in.1"], || delivered(&on_b, &on_a, &["in.1", "in.2"]));
        eventually("exports", ["out.1"], || delivered(&on_a, &on_b, &["out.1", "out.2"]));
    });
}

#[test]
fn a_server_without_a_cluster_name_adopts_one() {
    run(long_mixes(), &[("named", ""), ("", "named"), ("", "")], |network, (first, second)| {
        let a = network.start("A", &[&cluster(first, &[], "")]);
        let b = network.start("B", &[&cluster(second, &["A"], "")]);
        await_mesh("", &[&a, &b], ROUTES_PER_PEER);
        exchange_as("", &[&a, &b]);
        let [of_a, of_b] = [&a, &b].map(|node| node.client("").info()["cluster"].clone());
        assert!(of_a.is_string() && of_a == of_b, "{of_a} and {of_b}");
        assert_eq!(of_a == "named", first != second);
    });
}

#[test]
fn a_reload_renames_a_cluster_and_may_name_its_open_port_as_random() {
    run(&["ours"], &[()], |network, ()| {
        let [a, b] = network.cluster("OLD", ["A", "B"], &[]);
        a.reload(&[&cluster("NEW", &[], "").replace("<route>", "127.0.0.1:-1")]);
        b.reload(&[&cluster("NEW", &["A"], "")]);
        let c = network.start("C", &[&cluster("NEW", &["A", "B"], "")]);
        await_mesh("", &[&a, &b, &c], ROUTES_PER_PEER);
        eventually("the name in INFO", "NEW", || a.client("").info()["cluster"].clone());
    });
}

#[test]
fn a_reload_adds_and_removes_a_route() {
    in_mixes(|network| {
        let a = network.start("A", &[&cluster("C", &[], "")]);
        let b = network.start("B", &[&cluster("C", &[], "")]);
        let subscriber = b.client("");
        subscriber.subscribe("t");
        for _ in 0..2 {
            b.reload(&[&cluster("C", &["A"], "")]);
            await_mesh("", &[&a, &b], ROUTES_PER_PEER);
            assert_eq!(delivered(&a.client(""), &subscriber, &["t"]), ["t"]);
            b.reload(&[&cluster("C", &[], "")]);
            a.await_routes(0);
            b.await_routes(0);
        }
    });
}

#[test]
fn a_reload_changes_pool_pinned_accounts_and_compression() {
    let cases = [
        ("", 4, "pool_size: 5", 6, "off"),
        ("", 4, "accounts: [ONE]", 5, "off"),
        ("accounts: [ONE]", 5, "", 4, "off"),
        ("", 4, "compression: s2_fast", 4, "s2_fast"),
    ];
    run(long_mixes(), &cases, |network, (before, routes_before, after, routes, mode)| {
        let a = network.start("A", &[ACCOUNTS, &cluster("C", &[], before)]);
        let b = network.start("B", &[ACCOUNTS, &cluster("C", &["A"], before)]);
        await_mesh("one", &[&a, &b], routes_before);
        let (on_a, on_b) = (a.client("one"), b.client("one"));
        on_a.subscribe("to.a");
        on_b.subscribe("to.b");
        // nats-server keeps interest that arrives on the pool after it has pinned the account, and then sends each message twice.
        sync(&on_a, &on_b);
        sync(&on_b, &on_a);
        a.reload(&[ACCOUNTS, &cluster("C", &[], after)]);
        b.reload(&[ACCOUNTS, &cluster("C", &["A"], after)]);
        eventually("routes", vec![mode; routes], || column(&a.get("/routez")["routes"], "compression"));
        await_mesh("one", &[&a, &b], routes);
        assert_eq!(delivered(&on_a, &on_b, &["to.b"]), ["to.b"]);
        assert_eq!(delivered(&on_b, &on_a, &["to.a"]), ["to.a"]);
    });
}

#[test]
fn interest_that_is_under_way_on_the_pool_when_its_account_is_pinned_is_ignored() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[ACCOUNTS, &cluster("C", &[], "")]);
        let mut script = Script::new(network, Kind::Route);
        script.info["route_pool_size"] = 3.into();
        let mut pool = script.join(network);
        a.reload(&[ACCOUNTS, &cluster("C", &[], "accounts: [ONE]")]);
        converse(&mut pool, "RS+ ONE t.early\r\nRS+ TWO t.other\r\n");
        assert_eq!(a.remote_interest("t."), ["t.other"]);
        script.info["route_account"] = "ONE".into();
        let _pinned = script.join(network);
        // The peer may stop pinning the account before this server does.
        eventually("interest", ["t.late", "t.other"], || {
            converse(&mut pool, "PONG\r\nRS+ ONE t.late\r\n");
            a.remote_interest("t.")
        });
    });
}

#[test]
fn an_account_that_a_reload_adds_has_the_interest_of_peers() {
    run(long_mixes(), &[Kind::Route, Kind::Gateway], |network, kind| {
        let without = ACCOUNTS.replace("TWO {", "# TWO {");
        let a = network.start("A", &[&without, &kind.accepting("")]);
        let b = network.start("B", &[ACCOUNTS, &kind.soliciting("A", "")]);
        let subscriber = b.client("two");
        subscriber.subscribe("t.early");
        a.await_peer(kind);
        // nats-server discards the interest of a route in an account that it does not have.
        let keeps_interest = a.is_ours() || kind == Kind::Gateway;
        sync(&a.client("one"), &b.client("one"));
        if a.is_ours() {
            eventually("interest", ["t.early"], || a.remote_interest("t."));
        }
        a.reload(&[ACCOUNTS, &kind.accepting("")]);
        if keeps_interest {
            a.client("two").reach(&subscriber, "t.early");
        }
        exchange_as("two", &[&a, &b]);
    });
}

#[test]
fn a_queue_group_receives_each_message_once_while_members_join_and_leave() {
    in_mixes(|network| {
        let nodes = network.cluster("C", ["A", "B", "C"], &[]);
        let clients = nodes.each_ref().map(|node| node.client(""));
        // One member stays on each server: a message on its way to a server whose last member leaves is lost.
        clients.iter().for_each(|client| drop(client.subscribe("jobs q")));
        // Plain subscriptions take each message to the servers that must not serve the group, too.
        let observers = nodes.each_ref().map(|node| node.client(""));
        observers.iter().for_each(|observer| drop(observer.subscribe("jobs")));
        sync_all(&clients);
        let rounds = test_size::size(60, 1_000, 4_000);
        for round in 0..rounds {
            let changing = &clients[round % 3];
            changing.send(&format!("SUB jobs q {round}\r\n"));
            let burst: String = (0..25).map(|it| publication("jobs", &(round * 25 + it).to_string())).collect();
            clients[round / 3 % 3].send(&burst);
            changing.unsubscribe(&round.to_string());
        }
        sync_all(&clients);
        let all: Vec<String> = clients.iter().flat_map(Client::take).map(|message| text(&message)).collect();
        assert_eq!((all.len(), all.iter().collect::<BTreeSet<_>>().len()), (rounds * 25, rounds * 25));
    });
}

#[test]
fn a_queue_group_shares_messages_by_its_members_on_each_server() {
    run(MIXES, &[()], |network, ()| {
        let nodes = network.cluster("C", ["A", "B", "C"], &[]);
        let [publisher, few, many] = nodes.each_ref().map(|node| node.client(""));
        few.subscribe("jobs q");
        (0..9).for_each(|_| drop(many.subscribe("jobs q")));
        let [to_few, to_many] = shares(&publisher, "jobs", 1_000, [&few, &many]);
        // The mean is 100, the standard deviation 9.5.
        assert!(to_few + to_many == 1_000 && (20..250).contains(&to_few), "{to_few} and {to_many}");
    });
}

#[test]
fn clients_learn_of_servers_that_join_and_leave() {
    run(MIXES, &[()], |network, ()| {
        let a = network.start("A", &[&cluster("C", &[], "")]);
        let client = a.client("");
        let b = network.start("B", &[&cluster("C", &["A"], "")]);
        eventually("URLs", addresses(&[&a, &b]), || connect_urls(&client));
        let c = network.start("C", &[&cluster("C", &["A"], ""), "client_advertise: \"<public>\""]);
        let mut all = addresses(&[&a, &b]);
        all.insert(network.address("C.public").to_string());
        eventually("URLs", all.clone(), || connect_urls(&client));
        assert_eq!(connect_urls(&a.client("")), all);
        a.await_routes(2 * ROUTES_PER_PEER);
        drop(c);
        eventually("URLs", addresses(&[&a, &b]), || connect_urls(&client));
    });
}

#[test]
fn a_server_in_lame_duck_mode_is_not_advertised_but_still_routes() {
    in_mixes(|network| {
        let [a, b] = network.cluster("C", ["A", "B"], &["lame_duck_grace_period: \"5m\", lame_duck_duration: \"6m\""]);
        let clients = [a.client(""), b.client("")];
        eventually("URLs", addresses(&[&a, &b]), || connect_urls(&clients[0]));
        b.signal(Signal::USR2);
        eventually("lame duck mode", true, || clients[1].info()["ldm"].clone());
        for client in &clients {
            eventually("URLs", addresses(&[&a]), || connect_urls(client));
        }
        exchange(&clients);
    });
}

#[test]
fn flags_alone_make_a_cluster() {
    in_mixes(|network| {
        let start = |name, more| {
            let flags = format!("--cluster_name C --cluster nats://<route> --connect_retries 60 {more}");
            network.start_with_flags(name, &[], &flags)
        };
        let a = start("A", "");
        let b = start("B", "--routes nats://<A.route>,nats://<B.route> --no_advertise");
        await_mesh("", &[&a, &b], ROUTES_PER_PEER);
        let proxy = network.proxy("P.route", "C.route");
        proxy.block();
        let c = start("C", "--routes nats://<A.route> --cluster_advertise <P.route>");
        eventually("B uses the advertised address", true, || proxy.accepted() > 0);
        proxy.heal();
        await_mesh("", &[&a, &b, &c], ROUTES_PER_PEER);
        exchange_as("", &[&a, &b, &c]);
        assert_eq!(connect_urls(&a.client("")), addresses(&[&a, &c]));
        assert_eq!(connect_urls(&b.client("")), addresses(&[]));
    });
}

#[test]
fn an_official_client_survives_the_replacement_of_every_server() {
    run(
        &["ours", "go,go,go,ours,ours,ours", "ours,ours,ours,go,go,go"][count(1, 0)..count(2, 3)],
        &[()],
        |network, ()| {
            let mut nodes = Vec::from(network.cluster("C", ["A", "B", "C"], &[]));
            let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
            let options = async_nats::ConnectOptions::new().connection_timeout(PATIENCE);
            let official = runtime.block_on(options.connect(nodes[0].server.address().to_string())).unwrap();
            let mut requests = runtime.block_on(official.subscribe("there")).unwrap();
            runtime.spawn(async move {
                while let Some(message) = requests.next().await {
                    // The test repeats its message if this one is lost.
                    let _ = official.publish("back", message.payload).await;
                }
            });
            for _ in 0..3 {
                let mut old = nodes.remove(0);
                assert!(old.server.stop().unwrap().code().is_some());
                nodes.iter().for_each(|node| node.await_routes(ROUTES_PER_PEER));
                nodes.push(network.start(&old.name, &[&cluster("C", &[&nodes[0].name, &nodes[1].name], "")]));
                await_mesh("", &nodes.iter().collect::<Vec<_>>(), ROUTES_PER_PEER);
                let client = nodes[2].client("");
                client.subscribe("back");
                client.reach(&client, "there");
            }
        },
    );
}
