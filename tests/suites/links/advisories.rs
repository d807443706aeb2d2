//! The classes of faults in security advisories, on the route, leafnode and gateway ports.

use std::io::Write;

use serde_json::{Value, json};
use support::Peer;

use crate::links::client::{delivered, exchange_as, sync};
use crate::links::config::{ACCOUNTS, KINDS, Kind, cluster, gateway, hub, remote, remotes, spoke};
use crate::links::delivery::NOTHING;
use crate::links::imports::SHARING;
use crate::links::leafnodes::restricted;
use crate::links::network::{OURS, ROUTES_PER_PEER, column, eventually, run};
use crate::links::scripted::{Script, accept, converse, line_with, listen, merge, open};
use crate::links::wire::login;

const OPERATIONS: [&str; 7] = ["%CONNECT;", "%INFO;", "%+ t.>;", "%- t.>;", "%MSG t.in 1;x;", "PING;", "PONG;"];

/// Returns all sequences of up to `length` operations.
fn sequences(length: usize) -> Vec<String> {
    let mut all = vec![String::new()];
    if length > 0 {
        all.extend(sequences(length - 1).iter().flat_map(|rest| OPERATIONS.map(|first| format!("{first}{rest}"))));
    }
    all
}

fn s2(bytes: &[u8]) -> Vec<u8> {
    let mut stream = Vec::new();
    let mut writer = minlz::s2::Writer::new(&mut stream);
    writer.write_all(bytes).and_then(|()| writer.flush()).unwrap();
    drop(writer);
    stream
}

/// Sends the last bytes of a connection, and returns all that the server sends until it closes its side.
#[track_caller]
fn finish(mut peer: Peer, bytes: impl AsRef<[u8]>) -> String {
    // The server may close the connection before it has read everything.
    let _ = peer.send(bytes);
    peer.finish_sending();
    String::from_utf8_lossy(&peer.read_to_close().expect("the server closes the connection")).into()
}

#[test]
fn no_order_of_operations_gets_past_the_login() {
    let cases =
        [(Kind::Route, false), (Kind::Route, true), (Kind::Leaf, false), (Kind::Leaf, true), (Kind::Gateway, false)];
    run(OURS, &cases, |network, (kind, is_compressed)| {
        let more = format!("{}\n{}", login(kind), if is_compressed { "compression: s2_fast" } else { "" });
        // `no_auth_user` lets clients skip CONNECT, but not servers.
        let a = network.start("A", &[ACCOUNTS, "no_auth_user: one", &kind.accepting(&more)]);
        let client = a.client("one");
        client.subscribe("t.in");
        for (password, prefix) in [("wrong", ""), ("pw", ""), ("pw", "%CONNECT;")] {
            for sequence in sequences(test_size::size(2, 3, 4)).iter().map(|rest| format!("{prefix}{rest}")) {
                let mut script = Script::new(network, kind);
                script.connect["pass"] = password.into();
                let (mut peer, _) = open(network, kind);
                // Only the one INFO of a leafnode may precede CONNECT. nats-server also ignores other operations.
                let rest = sequence.strip_prefix("%INFO;").filter(|_| kind == Kind::Leaf && !is_compressed);
                let place = rest.unwrap_or(&sequence).find("%CONNECT");
                let mut is_valid = password == "pw" && place.is_some_and(|place| place == 0 || !a.is_ours());
                let response = if is_compressed {
                    script.info["compression"] = "s2_fast".into();
                    is_valid |= kind == Kind::Route && password == "pw";
                    peer.send(script.expand(if kind == Kind::Route { "%HELLO;" } else { "%INFO;" })).unwrap();
                    peer.read_exactly(1).expect("the server responds");
                    finish(peer, s2(script.expand(&sequence).as_bytes()))
                } else {
                    finish(peer, script.expand(&sequence))
                };
                client.flush();
                let is_served = !client.take().is_empty() || response.contains("t.in");
                assert!(is_valid || !is_served, "{sequence} with the password {password}: {response}");
            }
        }
        // nats-server keeps some of these gateways in its list.
        if a.is_ours() {
            eventually("connections", 0, || a.connections(kind).len());
        }
        assert_eq!(a.remote_interest("t."), NOTHING);
        Script::new(network, kind).join(network);
    });
}

#[test]
fn no_order_of_operations_harms_a_soliciting_server() {
    run(OURS, KINDS, |network, kind| {
        let mut scripts = sequences(1);
        scripts.extend(sequences(2).iter().map(|rest| format!("%INFO;{rest}")));
        let names: Vec<String> = (0..scripts.len()).map(|index| format!("X{index}")).collect();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let listeners: Vec<_> = names.iter().map(|name| listen(network, name, kind)).collect();
        let block = match kind {
            Kind::Route => cluster("C", &names, "pool_size: -1"),
            Kind::Leaf => spoke(&names.iter().map(|name| remote("", name, "account: ONE")).collect::<Vec<_>>()),
            Kind::Gateway => gateway("GB", &names.iter().map(|name| (*name, *name)).collect::<Vec<_>>(), ""),
        };
        let b = network.start("B", &[ACCOUNTS, &block]);
        for ((listener, name), sequence) in listeners.into_iter().zip(names).zip(scripts) {
            let mut script = Script::accepting(network, kind);
            // Several of these sequences from a gateway crash nats-server.
            if !b.is_ours() && kind == Kind::Gateway && sequence != "%INFO;" {
                continue;
            }
            if kind == Kind::Gateway {
                script.info["gateway"] = name.into();
            }
            script.info["connect_info"] = (kind == Kind::Leaf).into();
            finish(accept(&listener), script.expand(&sequence));
        }
        eventually("connections", 0, || b.connections(kind).len());
        exchange_as("one", &[&b]);
    });
}

#[test]
fn extreme_values_in_the_handshake_cause_no_fault() {
    let numbers = "route_pool_size route_pool_idx gateway_cmd gossip_mode proto protocol max_payload";
    let texts = "server_id server_name name cluster gateway version route_account route_acc_add_reqid compression \
        compress_mode remote_account domain gateway_cmd_payload nkey sig jwt";
    let mut changes: Vec<Value> = Vec::new();
    for key in numbers.split(' ') {
        changes.extend([-1, 3, i64::MAX].map(|value| json!({ "route_pool_size": 3, key: value })));
    }
    for key in texts.split(' ') {
        changes.extend(["", "é b\r\nforged"].map(|value| json!({ key: value })));
    }
    for subject in ["", " ", "a..b", "a b c"] {
        changes
            .push(json!({ "import": { "deny": [subject] }, "export": { "allow": [subject] }, "deny_pub": [subject] }));
    }
    run(OURS, KINDS, |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(login(kind))]);
        // Such values can end nats-server.
        for change in changes.iter().filter(|_| a.is_ours()) {
            for is_late in [false, true] {
                let mut script = Script::new(network, kind);
                let valid = script.expand("%HELLO;");
                merge(&mut script.connect, change);
                merge(&mut script.info, change);
                let hello = if is_late { valid } else { script.expand("%HELLO;") };
                finish(open(network, kind).0, hello + &script.expand("%INFO;%+ t;%MSG t 1;x;"));
            }
        }
        eventually("connections", 0, || a.connections(kind).len());
        assert!(!a.server.log().contains("\nforged"));
        Script::new(network, kind).join(network);
    });
}

#[test]
fn peers_that_do_not_log_in_are_closed_and_use_little_memory() {
    let bomb = s2(&vec![b'x'; 1 << 16]).repeat(3_000);
    run(OURS, KINDS, |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(&login(kind).replace("60", "0.5"))]);
        let before = a.server.process().resident_bytes_peak().unwrap();
        let mut script = Script::new(network, kind);
        script.info["compression"] = "s2_fast".into();
        let endless = format!("CONNECT {}", "x".repeat(1 << 20));
        let inputs = [
            ("", &[][..]),
            ("%INFO;", &[]),
            ("%MSG t 900000000;", &[]),
            ("", endless.as_bytes()),
            ("%INFO;", &[s2(b"CONNECT "), bomb.clone()].concat()),
        ];
        let peers = inputs.map(|(first, rest)| {
            let (mut peer, _) = open(network, kind);
            // The server may close the connection at any point.
            let _ =
                peer.send(script.expand(first)).and_then(|()| peer.wait_until_taken()).and_then(|()| peer.send(rest));
            peer
        });
        for mut peer in peers {
            peer.read_to_close().expect("the server closes the connection");
        }
        let growth = a.server.process().resident_bytes_peak().unwrap().saturating_sub(before);
        assert!(growth < 64 << 20, "{growth} bytes");
    });
}

#[test]
fn a_leafnode_cannot_choose_its_account_or_forge_its_identity() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[SHARING, &hub(login(Kind::Leaf))]);
        let (service, neighbour) = (a.client("one"), a.client("two"));
        let (imported, direct) = (service.subscribe("price.*"), neighbour.subscribe("direct"));
        let mut script = Script::new(network, Kind::Leaf);
        merge(&mut script.connect, &json!({ "user": "two", "remote_account": "SYS" }));
        let mut peer = script.join(network);
        let forged = r#"Nats-Request-Info: {"acc":"SYS"}"#;
        for headers in [&[forged][..], &[forged, forged], &["A: Nats-Request-Info", forged]] {
            converse(&mut peer, &(script.message("cost.a reply", headers) + &script.message("direct", headers)));
            let request = service.next(&imported);
            assert!(request.headers.contains(r#""acc":"TWO""#) && !request.headers.contains("SYS"), "{request:?}");
            let message = neighbour.next(&direct);
            assert!(!a.is_ours() || !message.headers.contains("SYS"), "{message:?}");
        }
    });
}

#[test]
fn the_request_of_a_tenant_is_not_that_of_the_system_account_on_a_server_without_headers() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[ACCOUNTS, &cluster("C", &[], "")]);
        let _b = network.start("B", &[ACCOUNTS, &cluster("C", &["A"], ""), "no_header_support: true"]);
        let tenant = a.client("one");
        let inbox = tenant.subscribe("events");
        a.await_routes(ROUTES_PER_PEER);
        eventually("the other server's services", true, || {
            a.remote_interest("$SYS.REQ.ACCOUNT.").iter().any(|subject| subject.ends_with(".EVENTS"))
        });
        tenant.send("PUB $SYS.REQ.ACCOUNT.PING.EVENTS events 0\r\n\r\n");
        for _ in 0..2 {
            let response = tenant.next(&inbox).json();
            assert!(response["data"].is_object() && response["data"]["system"] != true, "{response}");
        }
    });
}

#[test]
fn a_hub_enforces_permissions_that_its_leafnode_ignores() {
    run(OURS, &[()], |network, ()| {
        let accounts = restricted("publish { deny: \"no.>\" }, subscribe { deny: secret.a }");
        let accounts = accounts.replace("ONE {", "ONE { mappings { no.mapped: no.target },");
        let a = network.start("A", &[&accounts, &hub(login(Kind::Leaf))]);
        let client = a.client("one");
        client.subscribe("no.>");
        client.subscribe("no.> q");
        let traced = |only| Script::new(network, Kind::Leaf).message("t", &["Nats-Trace-Dest: no.trace", only]);
        let attempts = [
            "%MSG no.a 1;x;",
            "%MSG no.a | q 1;x;",
            "%MSG no.mapped 1;x;",
            "%MSG _GR_.aaaaaa.bbbbbb.no.a 1;x;",
            &traced("Nats-Trace-Only: true"),
            &traced("A: b"),
            "%+ secret.a;",
            "%+ secret.*;",
            "%+ secret.a q 1;",
            "%+ *.a q 1;",
            "%INFO;%+ secret.>;%MSG no.a 1;x;",
        ];
        for (attempt, is_hub) in attempts.iter().flat_map(|attempt| [(attempt, false), (attempt, true)]) {
            let mut script = Script::new(network, Kind::Leaf);
            merge(&mut script.connect, &json!({ "user": "leaf", "is_hub": is_hub }));
            merge(
                &mut script.info,
                &json!({ "connect_info": true, "import": { "allow": [">"] }, "export": { "allow": [">"] } }),
            );
            let mut peer = script.join(network);
            converse(&mut peer, &script.expand(attempt));
            assert_eq!(delivered(&client, &client, &["secret.a"]), NOTHING, "{attempt}, is_hub: {is_hub}");
            let (lines, _) = converse(&mut peer, "");
            assert!(!lines.iter().any(|line| line.contains("MSG secret")), "{attempt}, is_hub: {is_hub}: {lines:?}");
        }
    });
}

#[test]
fn words_of_clients_and_leafnodes_cannot_break_other_connections() {
    support::needs_configured_accounts("its clients write passwords into their lines");
    run(&["ours", "ours,go"], &[Kind::Route, Kind::Gateway], |network, kind| {
        let [a, b] = network.pair_with(kind, &format!("{ACCOUNTS}\n{}", hub(login(Kind::Leaf))));
        let (near, far) = (a.client("one"), b.client("one"));
        far.subscribe("t.>");
        far.subscribe("t.> q");
        sync(&near, &far);
        let starts = || column(&b.connections(kind).into(), "start");
        let before = starts();
        // Some of these break the connections of nats-server.
        for word in
            ["a\rb", "a\0b", "a\x0bb", "a\tb", "a\nb", "+", "|", "@", "_", "$JS.ACK.a@"].iter().filter(|_| a.is_ours())
        {
            for line in ["SUB u.? 1", "SUB u ? 1", "PUB t.? 0\r\n", "PUB t.a ? 0\r\n"] {
                let mut peer = a.server.open().unwrap();
                peer.handshake(r#"{"user":"one","pass":"pw"}"#).unwrap();
                converse(&mut peer, &(line.replace('?', word) + "\r\n"));
            }
            for line in ["%+ u.?;", "%+ u ? 1;", "%MSG t.? 0;;", "%MSG t.a + ? q 0;;", "%MSG t.a | ? 0;;"] {
                let script = Script::new(network, Kind::Leaf);
                converse(&mut script.join(network), &script.expand(line).replace('?', word));
            }
            let mut script = Script::new(network, Kind::Leaf);
            script.connect["cluster"] = (*word).into();
            converse(&mut open(network, Kind::Leaf).0, &script.expand("%HELLO;%+ u;%MSG t.a 0;;"));
            sync(&near, &far);
            sync(&far, &near);
            assert_eq!(starts(), before, "{word:?} has closed a connection");
        }
    });
}

#[test]
fn a_remote_that_is_disabled_during_its_handshake_stays_closed() {
    run(OURS, &[0, 1, 2], |network, steps| {
        let listener = listen(network, "X", Kind::Leaf);
        // The attempts of a second remote show when the first one would have tried again.
        let clock = network.proxy("P.leaf", "X.closed");
        let block = |is_disabled| {
            let first = remote("", "X", &format!("disabled: {is_disabled}"));
            format!("leafnodes {{ reconnect: \"20ms\", {} }}", remotes(&[first, remote("", "P", "")]))
        };
        let l = network.start("L", &[&block(false)]);
        let (mut peer, mut script) = (accept(&listener), Script::accepting(network, Kind::Leaf));
        let first = script.expand("%INFO;");
        merge(&mut script.info, &json!({ "connect_info": true, "remote_account": "ONE" }));
        let handshake = [(first, "CONNECT"), (script.expand("%INFO;"), "LS+")];
        for (line, response) in &handshake[..steps] {
            peer.send(line).unwrap();
            line_with(&mut peer, response);
        }
        l.reload(&[&block(true)]);
        handshake[steps..].iter().for_each(|(line, _)| drop(peer.send(line)));
        peer.read_to_close().expect("the server closes the connection");
        clock.await_attempts(4);
        listener.set_nonblocking(true).unwrap();
        assert!(listener.accept().is_err(), "the disabled remote has connected again");
        l.await_leafnodes(0);
    });
}
