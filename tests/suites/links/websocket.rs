//! Leafnodes over WebSocket, and the WebSocket ports of a cluster.

use std::io::{BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::{io, thread};

use serde_json::{Value, json};
use support::{Peer, Stream, matches_pattern};

use crate::links::client::{exchange_as, sync};
use crate::links::comparison::{Observations, compare};
use crate::links::config::{ACCOUNTS, hub, spoke};
use crate::links::network::{MIXES, Network, Node, OURS, PATIENCE, eventually, in_mixes, items, run};
use crate::links::tls::{Identity, authority};

fn websocket(more: &str) -> String {
    let plain = if more.contains("tls") { "" } else { "no_tls: true" };
    format!("websocket {{\nlisten: \"<ws>\"\nhandshake_timeout: \"60s\"\n{plain}\n{more}\n}}")
}

fn spoke_to(url: &str, more: &str) -> String {
    spoke(&[format!("{{\nurl: \"{url}\"\naccount: ONE\nfirst_info_timeout: \"60s\"\n{more}\n}}")])
}

/// Exchanges messages, and in each direction one that takes several frames.
fn exchange(hub: &Node, spoke: &Node, payload_bytes: usize) {
    hub.await_leafnodes(1);
    exchange_as("one", &[hub, spoke]);
    let (one, other) = (hub.client("one"), spoke.client("one"));
    let payload: String = (0..)
        .flat_map(|number: u32| (number * 7919).to_string().into_bytes())
        .take(payload_bytes)
        .map(char::from)
        .collect();
    for (from, to) in [(&one, &other), (&other, &one)] {
        let sid = to.subscribe("large");
        sync(to, from);
        (0..5).for_each(|_| from.publish("large", &payload));
        (0..5).for_each(|_| assert!(to.next(&sid).payload == payload.as_bytes()));
        to.unsubscribe(&sid);
    }
}

#[test]
fn every_kind_of_framing_carries_a_leafnode() {
    // The WebSocket block of the hub, the remote, and the compression that `leafz` shows.
    let cases = [
        ("compression: true", "ws_compression: true, compression: s2_fast", "off"),
        ("", "compression: off", "off"),
        ("", "compression: s2_better", "s2_*"),
        ("", "ws_compression: true, ws_no_masking: true, compression: s2_fast", "s2_fast"),
        ("compression: true", "ws_compression: true, ws_no_masking: true", "off"),
    ];
    run(MIXES, &cases, |network, (block, remote, compression)| {
        let a = network.start("A", &[ACCOUNTS, &hub("compression: s2_fast"), &websocket(block)]);
        let b = network.start("B", &[ACCOUNTS, &spoke_to("ws://one:pw@<A.ws>/behind/proxy", remote)]);
        exchange(&a, &b, 150_000);
        for node in [&a, &b] {
            let shown = node.get("/leafz")["leafs"][0]["compression"].take();
            assert!(matches_pattern(compression, shown.as_str().unwrap()), "{}: {shown}", node.name);
            node.await_log("- lid_ws:");
        }
    });
}

#[test]
fn compressed_messages_stay_below_the_max_payload_of_nats_server() {
    run(&["go,ours", "ours,go"], &[()], |network, ()| {
        let a = network.start("A", &[ACCOUNTS, "max_payload: 4096", &hub(""), &websocket("compression: true")]);
        let b = network
            .start("B", &[ACCOUNTS, "max_payload: 4096", &spoke_to("ws://one:pw@<A.ws>", "ws_compression: true")]);
        let (ours, theirs) = if a.is_ours() { (&a, &b) } else { (&b, &a) };
        let (from, to, payload) = (ours.client("one"), theirs.client("one"), "x".repeat(4096));
        let sid = to.subscribe("large");
        sync(&to, &from);
        from.send(&crate::links::client::publication("large", &payload).repeat(50));
        (0..50).for_each(|_| assert!(to.next(&sid).payload == payload.as_bytes()));
    });
}

#[test]
fn wss_verifies_both_sides_and_survives_a_reload() {
    let authority = authority("trusted");
    let (first, second) = (Identity::of(&authority), Identity::of(&authority));
    in_mixes(|network| {
        let blocks = [ACCOUNTS, &hub(&first.block("")), &websocket(&first.block("verify: true"))];
        let a = network.start("A", &blocks);
        let b = network.start("B", &[ACCOUNTS, &spoke_to("wss://one:pw@<A.ws>", &second.block(""))]);
        exchange(&a, &b, 150_000);
        a.reload(&blocks);
        exchange_as("one", &[&a, &b]);
    });
}

#[test]
fn the_connection_type_and_the_default_user_are_those_of_websocket() {
    let accounts = "accounts { ONE { users: [
        { user: one, password: pw }
        { user: framed, password: pw, allowed_connection_types: [LEAFNODE_WS] }
        { user: plain, password: pw, allowed_connection_types: [LEAFNODE, WEBSOCKET] }
    ] } }";
    run(&MIXES[1..], &["plain:pw@", "framed:pw@", ""], |network, login| {
        let a = network.start("A", &[accounts, &hub(""), &websocket("no_auth_user: framed")]);
        let b = network.start("B", &[ACCOUNTS, &spoke_to(&format!("ws://{login}<A.ws>"), "")]);
        if login.starts_with("plain") {
            a.await_log("authentication error");
        } else {
            exchange_as("one", &[&a, &b]);
        }
    });
}

#[test]
fn a_port_with_a_login_refuses_a_leafnode_without_one() {
    support::needs_configured_accounts("its WebSocket port has a user");
    // The login of the port, and how a URL has it.
    let cases =
        [("authorization { user: web, password: pw }", "web:pw@"), ("authorization { token: secret }", "secret@")];
    run(OURS, &cases, |network, (port, login)| {
        let a = network.start("A", &[&hub(""), &websocket(port)]);
        for (name, login) in [("B", ""), ("C", "web:wrong@")] {
            let refused = network.start(name, &[ACCOUNTS, &spoke_to(&format!("ws://{login}<A.ws>"), "")]);
            refused.await_log("Authorization Violation");
        }
        let accepted = network.start("D", &[ACCOUNTS, &spoke_to(&format!("ws://{login}<A.ws>"), "")]);
        sync(&a.client(""), &accepted.client("one"));
        a.await_leafnodes(1);
    });
}

/// An HTTP proxy that only connects to `A.ws`, whatever it is asked for. Returns the requests.
fn start_http_proxy(network: &Network) -> Arc<Mutex<Vec<String>>> {
    let (listener, hub) = (TcpListener::bind(network.address("P.http")).unwrap(), network.address("A.ws"));
    let requests = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&requests);
    let serve = move |mut client: TcpStream| -> io::Result<()> {
        let lines = BufReader::new(&client).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let request = lines.collect::<Vec<_>>().join("\n");
        let is_known = request.contains("Proxy-Authorization: Basic dXNlcjpzZWNyZXQ=");
        seen.lock().unwrap().push(request);
        if !is_known {
            return client.write_all(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n");
        }
        let server = TcpStream::connect(hub)?;
        client.write_all(b"HTTP/1.1 200 Connection established\r\n\r\n")?;
        for (mut from, mut to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
            thread::spawn(move || drop((io::copy(&mut from, &mut to), to.shutdown(Shutdown::Both))));
        }
        Ok(())
    };
    thread::spawn(move || listener.incoming().flatten().for_each(|client| drop(serve(client))));
    requests
}

#[test]
fn a_leafnode_connects_through_an_http_proxy() {
    run(&MIXES[1..], &[()], |network, ()| {
        let a = network.start("A", &[ACCOUNTS, &hub(""), &websocket("")]);
        let requests = start_http_proxy(network);
        // Nothing listens on the port of the URL, so only the proxy leads to the hub.
        let through = |password| {
            let proxy =
                format!("proxy {{ url: \"http://<P.http>\", username: user, password: {password}, timeout: \"60s\" }}");
            spoke_to("ws://one:pw@<closed.ws>", &proxy)
        };
        let b = network.start("B", &[ACCOUNTS, &through("secret")]);
        exchange(&a, &b, 10_000);
        assert!(requests.lock().unwrap()[0].starts_with(&format!("CONNECT {} HTTP/1.1", network.address("closed.ws"))));
        network.start_program("ours", "C", &[ACCOUNTS, &through("wrong")], "").await_log("status 407");
    });
}

#[test]
fn a_wrong_port_is_logged_with_a_remedy_and_tried_again() {
    run(OURS, &[("ws", "status 404"), ("client", "not HTTP")], |network, (port, cause)| {
        let _a = network.start("A", &[&websocket("")]);
        let proxy = network.proxy("P.ws", &format!("A.{port}"));
        let b = network.start("B", &[ACCOUNTS, &spoke_to("ws://<P.ws>", "")]);
        proxy.await_attempts(2);
        b.await_log(&format!("{cause}; check that"));
    });
}

/// The INFO that a new client gets on the WebSocket port.
fn info(network: &Network, server: &str) -> Value {
    let address = network.address(&format!("{server}.ws"));
    let mut peer =
        Peer::over(Stream::connect(address).and_then(|stream| stream.into_websocket("/", "")).unwrap(), address);
    peer.set_patience(PATIENCE);
    peer.info().unwrap()
}

fn names(network: &Network, urls: &Value) -> Vec<String> {
    let mut names: Vec<String> = items(urls).iter().map(|url| network.name_addresses(url.as_str().unwrap())).collect();
    names.sort();
    names
}

#[test]
fn clients_learn_the_websocket_ports_of_the_cluster() {
    compare(MIXES, &[()], |network, ()| {
        let route = |servers: &[&str]| crate::links::config::cluster("C", servers, "connect_retries: 60");
        let a = network.start("A", &[&route(&[]), &websocket("")]);
        let mut b = network.start("B", &[&route(&["A"]), &websocket("advertise: \"<proxy.ws>\"")]);
        let c = network.start("C", &[&route(&["A"])]);
        let mut observations = Observations::default();
        for node in [&a, &b, &c] {
            eventually("ports", ["A.ws", "proxy.ws"], || names(network, &node.get("/varz")["ws_connect_urls"]));
            eventually("ports", ["A.client", "B.client", "C.client"], || {
                names(network, &node.client("").info()["connect_urls"])
            });
            assert!(node.client("").info()["ws_connect_urls"].is_null());
        }
        for name in ["A", "B"] {
            let info = info(network, name);
            assert_eq!(info["port"], network.address(&format!("{name}.ws")).port());
            observations.add_json(
                network,
                name,
                &json!([info["host"], info["connect_urls"], info["ws_connect_urls"]]),
                "",
            );
        }
        let address = network.address("A.ws");
        let mut peer = Peer::over(Stream::connect(address).unwrap().into_websocket("/", "").unwrap(), address);
        peer.set_patience(PATIENCE);
        peer.handshake("{\"protocol\":1,\"verbose\":false}").unwrap();
        b.kill();
        eventually("a new INFO", ["A.ws"], || {
            let line = peer.read_line().unwrap();
            names(
                network,
                &serde_json::from_str::<Value>(line.trim_start_matches("INFO")).unwrap_or_default()["connect_urls"],
            )
        });
        observations
    });
}

#[test]
fn a_leafnode_moves_to_a_websocket_port_that_it_has_learnt() {
    in_mixes(|network| {
        let [mut a, b] = network.cluster("C", ["A", "B"], &[ACCOUNTS, &hub(""), &websocket("")]);
        let program = if a.is_ours() && !b.is_ours() { "go" } else { "ours" };
        let c = network.start_program(program, "L", &[ACCOUNTS, &spoke_to("ws://one:pw@<A.ws>", "")], "");
        exchange_as("one", &[&a, &c]);
        a.kill();
        b.await_leafnodes(1);
        exchange_as("one", &[&b, &c]);
    });
}
