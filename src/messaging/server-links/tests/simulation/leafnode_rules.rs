//! Which messages cross leafnode connections.

use crate::HEALING;
use crate::network::Network;

fn leafnode(login: &str, port: u16, settings: &str) -> String {
    format!(r#"leafnodes {{ remotes: [{{ url: "nats://{login}:p@127.0.0.1:{port}", {settings} }}] }}"#)
}

#[test]
fn rules_for_messages_from_the_hub_do_not_stop_those_to_it() {
    for (permissions, settings) in [("", r#"deny_imports: "t.>""#), (r#"subscribe { deny: "t.>" }"#, "")] {
        let mut network = Network::new(1);
        network.start(&format!(
            "leafnodes {{ port: 30 }}, no_auth_user: own
            authorization {{ users: [{{ user: own }}, {{ user: leaf, password: p, permissions {{ {permissions} }} }}] }}"
        ));
        network.start(&leafnode("leaf", 30, settings));
        network.send(0, "SUB t.* 1\r\nSUB t.up q 2\r\n");
        network.send(1, "SUB *.down 1\r\n");
        network.run(HEALING);
        network.send(1, "PUB t.up 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(0), ["MSG t.up 1 0", "MSG t.up 2 0"], "{permissions}{settings}");
        network.send(0, "PUB t.down 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(1), [""; 0], "{permissions}{settings}");
    }
}

const SHARING: &str = r#"no_auth_user: a
accounts {
  A {
    users: [{ user: a, password: p }]
    imports: [{ stream: { account: B, subject: news } }, { service: { account: B, subject: help } }]
  }
  B { users: [{ user: b, password: p }], exports: [{ stream: news }, { service: help }] }
}"#;

/// Two hubs in a cluster, whose clients subscribe to everything in account A. The isolated leafnodes 2 and 3 are in A, and 4 in B.
/// Number 3 connects to the first hub, and the others to `port`.
fn isolated_leafnodes(port: u16, of_leafnode_2: &str) -> Network {
    let mut network = Network::new(1);
    for hub in 0..2 {
        network.start(&format!(
            r#"{SHARING}
            cluster {{ name: H, port: 1{hub}, routes: ["nats://127.0.0.1:10"] }}
            leafnodes {{ port: 3{hub}, no_advertise: true, isolate_leafnode_interest: true }}"#
        ));
        network.send(hub, "SUB > 1\r\n");
    }
    network.start(&format!("{of_leafnode_2}\n{}", leafnode("a", port, "")));
    network.start(&leafnode("a", 30, ""));
    network.start(&leafnode("b", port, ""));
    network
}

#[test]
fn an_isolated_leafnode_gets_no_messages_of_another_although_the_hub_subscribes() {
    for (port, cluster) in [(30, ""), (31, ""), (31, "cluster { name: L, port: 12 }")] {
        let mut network = isolated_leafnodes(port, cluster);
        network.send(3, "SUB > 1\r\nSUB data q 2\r\n");
        network.run(HEALING);
        // Repeated subjects are delivered in runs.
        network.send(2, &"PUB data 0\r\n\r\n".repeat(5));
        network.send(2, "PUB data reply 0\r\n\r\n");
        network.settle();
        assert_eq!([0, 1, 3].map(|server| network.received(server).len()), [6, 6, 0], "{port} {cluster}");
        network.send(1, "PUB own 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(3), ["MSG own 1 0"]);
    }
}

#[test]
fn routed_runs_of_a_leafnode_arrive_once_and_end_when_an_isolated_leafnode_subscribes() {
    let mut network = isolated_leafnodes(31, "");
    for subject in ["other", "data"] {
        network.send(3, &format!("SUB {subject} {subject}\r\n"));
        network.run(HEALING);
        network.send(2, &"PUB data 0\r\n\r\n".repeat(5));
        network.settle();
        assert_eq!([0, 1, 3].map(|server| network.received(server).len()), [5, 5, 0], "{subject}");
    }
}

#[test]
fn imports_and_their_responses_pass_between_isolated_leafnodes() {
    for port in [30, 31] {
        let mut network = isolated_leafnodes(port, "");
        network.send(3, "SUB news 1\r\nSUB inbox 2\r\n");
        network.send(4, "SUB help 1\r\n");
        network.run(HEALING);
        network.send(3, "PUB help inbox 0\r\n\r\n");
        network.settle();
        let reply = network.received(4)[0].split(' ').nth(3).expect("a reply subject").to_owned();
        network.send(4, &format!("PUB news 0\r\n\r\nPUB {reply} 0\r\n\r\n"));
        network.settle();
        assert_eq!(network.received(3), ["MSG news 1 0", "MSG inbox 2 0"], "{port}");
    }
}

#[test]
fn a_leafnode_or_an_importer_adds_dead_letters_only_by_a_rule_that_names_them() {
    for (subject, expected) in [("*.S.>", 0), ("$DLQ.S.>", 2)] {
        let mut network = Network::new(1);
        network.start(&format!(
            r#"leafnodes {{ port: 30 }}, no_auth_user: own
            accounts {{
              A {{
                users: [{{ user: own }}, {{ user: leaf, password: p, permissions {{ publish: {subject:?} }} }}]
                exports: [{{ service: ">" }}]
              }}
              B {{ users: [{{ user: b, password: p }}], imports: [{{ service: {{ account: A, subject: {subject:?} }} }}] }}
            }}"#
        ));
        network.start(&leafnode("leaf", 30, ""));
        network.send(0, "SUB $DLQ.> 1\r\n");
        network.run(HEALING);
        let mut importer = network.log_in(0, "b");
        network.send_as(&mut importer, "PUB $DLQ.S.C.1 0\r\n\r\n");
        network.send(1, "PUB $DLQ.S.C.2 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(0).len(), expected, "{subject}");
    }
}

#[test]
fn a_hub_gets_callout_requests_only_for_interest_that_names_them() {
    for (interest, expected) in
        [(">", 0), ("*.REQ.USER.AUTH q", 0), ("$SYS.REQ.USER.AUTH", 1), ("$SYS.REQ.USER.AUTH q", 1), ("$SYS.>", 1)]
    {
        let mut network = Network::new(1);
        network.start("leafnodes { port: 30 }");
        network.start(r#"leafnodes { remotes: [{ url: "nats://127.0.0.1:30" }] }"#);
        network.send(0, &format!("SUB {interest} 1\r\n"));
        network.run(HEALING);
        network.send(1, "PUB $SYS.REQ.USER.AUTH reply 0\r\n\r\n");
        network.settle();
        assert_eq!(network.received(0).len(), expected, "{interest}");
    }
}
