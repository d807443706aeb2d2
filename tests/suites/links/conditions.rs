//! Bad conditions: our server logs the cause, and does not repeat it at each attempt as nats-server does.

use serde_json::json;
use support::{Implementation, Launch, Proxy};

use crate::links::client::exchange_as;
use crate::links::config::{ACCOUNTS, KINDS, Kind, cluster, gateway, hub, remote, remotes, spoke};
use crate::links::network::{MIXES, Node, OURS, count, eventually, long_mixes, run};
use crate::links::scripted::{Script, accept, converse, line_with, listen, merge, open};

/// Counts the warnings and errors that contain `cause`, ignoring case.
fn complaints(node: &Node, cause: &str) -> usize {
    let log = node.server.log().to_lowercase();
    log.lines().filter(|line| (line.contains("[wrn]") || line.contains("[err]")) && line.contains(cause)).count()
}

#[track_caller]
fn await_complaint(node: &Node, cause: &str) {
    if node.is_ours() {
        eventually(&format!("{} logs {cause:?}", node.name), true, || complaints(node, cause) > 0);
    }
}

/// Checks that the logs do not grow with further attempts, which the proxy counts.
#[track_caller]
fn assert_quiet(nodes: &[&Node], proxy: &Proxy) {
    proxy.await_attempts(1);
    let before: Vec<usize> = nodes.iter().map(|node| node.logged("")).collect();
    proxy.await_attempts(4);
    for (node, before) in nodes.iter().zip(before).filter(|(node, _)| node.is_ours()) {
        // The last lines of the first attempts may come late.
        assert!(node.logged("") < before + 3, "{} logs each attempt", node.name);
    }
}

#[test]
fn a_mistake_in_the_configuration_is_logged_once() {
    let (to_route, to_gateway) = (cluster("GA", &["P"], ""), gateway("GB", &[("GA", "P")], ""));
    let to_leaf = spoke(&[remote("one", "P", "")]);
    let same_name = format!("server_name: A\n{to_route}");
    // A label of this length is invalid, so the system sends no query for it.
    let host = format!("\"nats://{}.invalid:1\"", "x".repeat(64));
    let unresolved = [
        to_route.replace("routes: [", &format!("routes: [{host}, ")),
        to_leaf.replace("remotes: [", &format!("remotes: [{{ url: {host} }}, ")),
        to_gateway.replace("gateways: [", &format!("gateways: [{{ name: GC, url: {host} }}, ")),
    ];
    // The port that B expects, the port that it reaches, the cause in its log, and its configuration.
    let cases = [
        ("route", "route", "cluster name", &cluster("OTHER", &["P"], "")),
        ("gateway", "gateway", "\"other\"", &gateway("GB", &[("OTHER", "P")], "")),
        ("leaf", "leaf", "authorization", &spoke(&[remote("nobody", "P", "")])),
        ("route", "client", "port", &to_route),
        ("route", "leaf", "port", &to_route),
        ("route", "gateway", "port", &to_route),
        ("route", "http", "names a route port", &to_route),
        ("leaf", "client", "port", &to_leaf),
        ("leaf", "route", "port", &to_leaf),
        ("gateway", "client", "port", &to_gateway),
        ("gateway", "route", "port", &to_gateway),
        ("route", "closed", ".invalid", &unresolved[0]),
        ("leaf", "closed", ".invalid", &unresolved[1]),
        ("gateway", "closed", ".invalid", &unresolved[2]),
        ("route", "route", "name", &same_name),
    ];
    let indexes: Vec<usize> = (0..cases.len()).collect();
    run(&["ours", "go,ours"][..count(1, 2)], &indexes, |network, index| {
        let (expected, reached, cause, block) = cases[index];
        let a = network.start("A", &[ACCOUNTS, &cluster("GA", &[], ""), &hub(""), &gateway("GA", &[], "")]);
        let proxy = network.proxy(&format!("P.{expected}"), &format!("A.{reached}"));
        let b = network.start("B", &[ACCOUNTS, block]);
        await_complaint(&b, cause);
        // A server with a duplicate name waits much longer between its attempts.
        if b.is_ours() && *block != same_name {
            // On the client port, a server cannot know that failed logins come from another server.
            assert_quiet(&[&b, &a][..if reached == "client" { 1 } else { 2 }], &proxy);
        }
        eventually("connections", 0, || KINDS.iter().map(|kind| a.connections(*kind).len()).sum::<usize>());
    });
}

#[test]
fn two_leafnodes_with_one_name_are_logged_once_with_the_remedy() {
    run(long_mixes(), &[()], |network, ()| {
        let h = network.start("H", &[&hub("no_advertise: true")]);
        let proxy = network.proxy("P.leaf", "H.leaf");
        let block = format!("server_name: L\nleafnodes {{ reconnect: \"20ms\", {} }}", remotes(&[remote("", "P", "")]));
        let first = network.start("L1", &[&block]);
        h.await_leafnodes(1);
        let second = network.start("L2", &[&block]);
        let nodes = [&h, &first, &second];
        nodes.iter().for_each(|node| await_complaint(node, "its own server_name"));
        let before = nodes.map(|node| node.logged(""));
        proxy.await_attempts(20);
        for (node, before) in nodes.iter().zip(before).filter(|(node, _)| node.is_ours()) {
            // A server that is stopped for seconds makes a connection last long enough to be logged.
            assert!(node.logged("") < before + 15, "{} logs each attempt", node.name);
            assert_eq!(complaints(node, "its own server_name"), 1);
        }
    });
}

#[test]
fn a_route_that_fails_after_each_handshake_is_logged_once() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[&Kind::Route.accepting("")]);
        let script = Script::new(network, Kind::Route);
        for _ in 0..10 {
            // This is how 2.10 rejects a pool of another size.
            let text = script.expand("%HELLO;-ERR 'Mismatch route pool size: 5 vs 3';");
            assert!(!converse(&mut open(network, Kind::Route).0, &text).1);
        }
        await_complaint(&a, "the same pool_size");
        assert_eq!((complaints(&a, "the same pool_size"), a.logged("Route connection created")), (1, 1));
    });
}

#[test]
fn a_route_on_the_leafnode_port_of_its_own_cluster_has_the_wrong_port() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[&Kind::Route.accepting(""), &hub("")]);
        converse(&mut open(network, Kind::Leaf).0, &Script::new(network, Kind::Route).expand("%CONNECT;"));
        await_complaint(&a, "correct the port");
    });
}

#[test]
fn a_hub_rejects_leafnodes_that_are_too_old_or_have_its_cluster_name() {
    run(MIXES, &[("L", "9.0.0", "minimum version"), ("H", "2.8.0", "same cluster name")], |network, case| {
        let (name, version, cause) = case;
        let h = network.start("H", &[&cluster("H", &[], ""), &hub(&format!("min_version: \"{version}\""))]);
        let l = network.start("L", &[&cluster(name, &[], ""), &spoke(&[remote("", "H", "")])]);
        l.await_log(cause);
        await_complaint(&h, cause.split(' ').next_back().unwrap());
        h.await_leafnodes(0);
    });
}

#[test]
fn a_gateway_that_is_too_old_is_logged_once_with_its_version() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[&Kind::Gateway.accepting("")]);
        let mut script = Script::new(network, Kind::Gateway);
        merge(&mut script.info, &json!({ "gateway_iom": false, "version": "2.8.4" }));
        for _ in 0..4 {
            let (_, is_open) = converse(&mut open(network, Kind::Gateway).0, &script.expand("%HELLO;"));
            assert_eq!(is_open, !a.is_ours());
        }
        await_complaint(&a, "2.8.4");
        assert!(complaints(&a, "2.8.4") <= 1);
    });
}

#[test]
fn a_clock_that_differs_is_logged_once() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[ACCOUNTS, &Kind::Route.accepting("")]);
        let script = Script::new(network, Kind::Route);
        let (mut peer, id) = (script.join(network), script.info["server_id"].as_str().unwrap());
        for seq in 1..6 {
            let time = format!("2020-01-01T00:00:0{seq}Z");
            let server =
                json!({ "name": script.info["server_name"], "id": id, "ver": "2.15.1", "seq": seq, "time": time });
            let event = json!({ "server": server, "statsz": { "start": time } }).to_string();
            converse(&mut peer, &format!("RMSG SYS $SYS.SERVER.{id}.STATSZ {}\r\n{event}\r\n", event.len()));
        }
        await_complaint(&a, "clock");
        a.client("sys").request("$SYS.REQ.SERVER.PING", "");
        assert!(complaints(&a, "clock") <= 1);
    });
}

#[test]
fn a_peer_that_stops_reading_is_logged_and_closed() {
    run(OURS, &[Kind::Route, Kind::Leaf], |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting("write_deadline: \"200ms\", write_timeout: close")]);
        let script = Script::new(network, kind);
        let mut peer = script.join(network);
        converse(&mut peer, &script.expand("%+ t;"));
        let (publisher, payload) = (a.client("one"), "x".repeat(1 << 20));
        eventually("connections", 0, || {
            publisher.publish("t", &payload);
            a.connections(kind).len()
        });
        a.await_log("slow consumer");
        let counter = if kind == Kind::Route { "routes" } else { "leafs" };
        eventually("slow consumers", 1, || a.get("/varz")["slow_consumer_stats"][counter].clone());
        exchange_as("one", &[&a]);
    });
}

#[test]
fn a_peer_that_does_not_respond_to_pings_is_closed() {
    run(OURS, KINDS, |network, kind| {
        let a = network.start("A", &[ACCOUNTS, "ping_interval: \"200ms\"", &kind.accepting("")]);
        let (mut peer, _) = open(network, kind);
        converse(&mut peer, &Script::new(network, kind).expand("%HELLO;"));
        peer.read_to_close().expect("the server closes the connection");
        a.await_log("stale");
        eventually("connections", 0, || a.connections(kind).len());
    });
}

#[test]
fn a_peer_whose_pongs_are_late_stays_while_it_sends() {
    run(OURS, &[Kind::Route, Kind::Leaf], |network, kind| {
        let a = network.start("A", &[ACCOUNTS, "ping_interval: \"200ms\", ping_max: 15", &kind.accepting("")]);
        let script = Script::new(network, kind);
        let mut peer = script.join(network);
        for _ in 0..20 {
            line_with(&mut peer, "PING");
            peer.send(script.expand("%MSG t 1;x;")).expect("the connection is open");
        }
        assert_eq!(a.connections(kind).len(), 1);
    });
}

#[test]
fn a_silent_handshake_ends_when_pings_would_have() {
    run(OURS, &[Kind::Route, Kind::Gateway], |network, kind| {
        let listener = listen(network, "X", kind);
        let _a = network.start("A", &["ping_interval: \"50ms\", ping_max: 1", &kind.soliciting("X", "")]);
        let mut peer = accept(&listener);
        // Without these settings, a handshake may take 10 s.
        let (_, is_closed) = peer.read_for(std::time::Duration::from_secs(8)).unwrap();
        assert!(is_closed);
    });
}

#[test]
fn a_server_without_the_gateway_of_its_cluster_logs_that() {
    run(long_mixes(), &[()], |network, ()| {
        let a = network.start("A", &[&cluster("GA", &[], ""), &gateway("GA", &[], "")]);
        let without = network.start("B", &[&cluster("GA", &["A"], "")]);
        a.await_peer(Kind::Route);
        let _other = network.start("C", &[&gateway("GB", &[("GA", "A")], "")]);
        without.await_log("but gateway is not configured");
    });
}

#[test]
fn a_leafnode_that_exceeds_its_permissions_is_logged_as_by_nats_server() {
    let user = "accounts { ONE { users: [{ user: one, password: pw, permissions: { publish: a, subscribe: a } }] } }";
    let cases = [("%MSG b 0;;", "Publish Violation on \"b\""), ("%+ b;", "Subscription Violation on \"b\"")];
    run(&["ours", "go"], &cases, |network, (sent, logged)| {
        let a = network.start("A", &[user, &hub("")]);
        let script = Script::new(network, Kind::Leaf);
        converse(&mut script.join(network), &script.expand(sent));
        a.await_log(logged);
    });
}

#[test]
fn a_port_that_is_taken_is_named_as_by_nats_server() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    for (block, logged) in [
        ("cluster { name: C", "Error listening on router port"),
        ("gateway { name: C", "Error listening on gateway port"),
        ("leafnodes { no_advertise: true", "Error listening on leafnode port"),
        ("websocket { no_tls: true", "Unable to listen for websocket connections"),
        ("jetstream { store_dir: \"@DIR@\" }\nmqtt { max_ack_pending: 1", "Unable to listen for MQTT connections"),
    ] {
        let config = format!("server_name: A\n{block}, listen: \"{}\" }}", taken.local_addr().unwrap());
        let Err(error) = Launch::new(Implementation::NatsRs).config(config).start() else { panic!("{block} starts") };
        assert!(error.to_string().contains(logged), "{error}");
    }
}
