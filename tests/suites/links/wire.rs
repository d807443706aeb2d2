//! The same bytes to the route, leafnode and gateway ports of both servers.

use support::Peer;

use crate::links::client::{Client, text};
use crate::links::comparison::{Observations, compare};
use crate::links::config::{ACCOUNTS, KINDS, Kind, remote, spoke};
use crate::links::network::{OURS, eventually};
use crate::links::scripted::{Script, accept, converse, line_with, listen, open};

/// The settings of a port that requires the login of [`Script`].
pub fn login(kind: Kind) -> &'static str {
    match kind {
        Kind::Leaf => "authorization { timeout: 60 }",
        Kind::Route | Kind::Gateway => "authorization { user: one, password: pw, timeout: 60 }",
    }
}

/// Publishes messages of each form, and returns the lines that `peer` receives.
fn publish_to(peer: &mut Peer, client: &Client) -> Vec<String> {
    for subject in ["out.a", "out.a reply"] {
        client.publish(subject, "x");
        client.publish_with(subject, &["A: b"], "y");
    }
    client.flush();
    converse(peer, "").0
}

/// Joins lines, without those that a server sends at a time of its own choice.
fn transcript(mut lines: Vec<String>) -> String {
    lines.retain(|line| !["INFO ", "RS+ ", "RS- ", "LS+ ", "LS- "].iter().any(|verb| line.starts_with(verb)));
    lines.join(";")
}

#[test]
fn scripts_have_the_same_effect() {
    compare(OURS, KINDS, |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(login(kind))]);
        let mut seen = Observations::default();
        let cases = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/suites/links/wire.txt")).unwrap();
        for line in cases.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let [ports, title, script] = line.splitn(3, " : ").collect::<Vec<_>>()[..] else { panic!("{line}") };
            if !ports.contains(&kind.port()[..1]) {
                continue;
            }
            let client = a.client("one");
            client.send("SUB in.> plain\r\nSUB in.> q q\r\nSUB in.> r r\r\n");
            client.flush();
            let (mut peer, _) = open(network, kind);
            let (mut lines, is_open) = converse(&mut peer, &Script::new(network, kind).expand(script));
            assert!(a.server.monitor("/healthz").is_ok(), "the server ends after {title}");
            lines.extend(publish_to(&mut peer, &client));
            let path = format!("{}/{title}", kind.port());
            seen.add(&path, format!("{} [{}]", if is_open { "open" } else { "closed" }, transcript(lines)));
            for it in client.take() {
                seen.add(
                    &path,
                    format!("to {}: {} {} {:?}", it.sid, it.subject, it.reply, it.headers.clone() + &text(&it)),
                );
            }
            ["plain", "q", "r"].iter().for_each(|sid| client.unsubscribe(sid));
            drop(peer);
            eventually(&format!("connections after {title}"), 0, || a.connections(kind).len());
        }
        seen
    });
}

#[test]
fn accepting_servers_send_the_same_info_and_interest() {
    compare(OURS, KINDS, |network, kind| {
        let a = network.start("A", &[ACCOUNTS, &kind.accepting(login(kind))]);
        let (client, mut seen) = (a.client("one"), Observations::default());
        client.send("SUB t.early q 1\r\nSUB t.early q 2\r\n");
        client.flush();
        let (mut peer, info) = open(network, kind);
        seen.add_json(network, &format!("{} INFO", kind.port()), &info, "");
        peer.send(Script::new(network, kind).expand("%HELLO;")).unwrap();
        if kind == Kind::Leaf {
            let info = serde_json::from_str(&line_with(&mut peer, "INFO ")[5..]).unwrap();
            seen.add_json(network, "leaf second INFO", &info, "");
        }
        let mut lines = vec![line_with(&mut peer, " t.")];
        // nats-server can repeat plain interest while a gateway connects, and sends gateways no weights.
        let steps: &[&str] = match kind {
            Kind::Gateway => &["SUB t.q q 5", "SUB t.q q 6\r\nUNSUB 5\r\nUNSUB 6"],
            _ => &["SUB t.* 3", "SUB t.* 4\r\nUNSUB 3\r\nSUB t.q q 5", "SUB t.q q 6", "UNSUB 5", "UNSUB 6", "UNSUB 4"],
        };
        for step in steps {
            client.send(&format!("{step}\r\n"));
            lines.push(line_with(&mut peer, " t."));
        }
        seen.add(&format!("{} interest", kind.port()), lines.join(";"));
        seen
    });
}

#[test]
fn soliciting_servers_send_the_same_handshake_and_messages() {
    let cases: Vec<_> = KINDS.iter().flat_map(|kind| [(*kind, true), (*kind, false)]).collect();
    compare(OURS, &cases, |network, (kind, has_headers)| {
        let listener = listen(network, "X", kind);
        let block = match kind {
            Kind::Route => kind.soliciting("one:pw@X", "pool_size: -1"),
            Kind::Leaf => spoke(&[remote("one", "X", "account: ONE, deny_imports: no.in")]),
            Kind::Gateway => kind.soliciting("one:pw@X", ""),
        };
        let b = network.start("B", &[ACCOUNTS, &block]);
        let (mut peer, mut script) = (accept(&listener), Script::accepting(network, kind));
        script.info["headers"] = has_headers.into();
        script.info["compression"] = "off".into();
        peer.send(script.expand("%INFO;")).unwrap();
        let mut seen = Observations::default();
        for verb in if kind == Kind::Leaf { &["CONNECT "][..] } else { &["CONNECT ", "INFO "] } {
            let json = serde_json::from_str(&line_with(&mut peer, verb)[verb.len()..]).unwrap();
            seen.add_json(network, &format!("{} soliciting {}", kind.port(), verb.trim()), &json, "");
        }
        let rest = match kind {
            Kind::Route => "",
            Kind::Leaf => r#"INFO {"connect_info":true,"remote_account":"ONE"};"#,
            Kind::Gateway => concat!(
                r#"INFO {"gateway":"GA","gateway_cmd":2,"gateway_cmd_payload":"T05F"};"#,
                r#"INFO {"gateway":"GA","gateway_cmd":3,"gateway_cmd_payload":"T05F"};"#
            ),
        };
        peer.send(script.expand(rest)).unwrap();
        let client = b.client("one");
        for step in ["%+ out.*;", "%+ out.a q 1;", "%- out.*;", "%- out.a q;"] {
            converse(&mut peer, &script.expand(step));
            let path = format!("{} messages, headers {has_headers}, after {step}", kind.port());
            seen.add(&path, transcript(publish_to(&mut peer, &client)));
        }
        seen
    });
}
