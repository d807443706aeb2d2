//! Each kind of rule on a leafnode connection or a route lets the same messages through as with nats-server.

use crate::links::client::{Client, delivered};
use crate::links::comparison::{Observations, compare};
use crate::links::config::{cluster, hub, remote, spoke};
use crate::links::network::{MIXES, ROUTES_PER_PEER, count};

const SUBJECTS: [&str; 3] = ["t.a", "t.b", "t.a.a"];

/// Literal, wildcard and queue subscriptions. `*.z` matches none of the subjects, but overlaps those of JetStream.
const SUBSCRIPTIONS: [&str; 7] = ["t.a", "t.b", "t.*", ">", "*.z", "t.a q", "t.> q"];

/// The permissions of the leafnode's user, and the settings of its remote.
const LEAFNODE_RULES: [(&str, &str); 9] = [
    ("", "deny_imports: t.a"),
    ("", "deny_imports: \"t.>\""),
    ("", "deny_exports: t.a"),
    ("publish { deny: t.a }", ""),
    ("publish { allow: [t.a, \"sync.*\"] }", ""),
    ("subscribe { deny: t.a }", ""),
    ("subscribe { allow: [t.a, \"sync.*\"] }", ""),
    ("subscribe { deny: \"t.a q\" }", ""),
    ("subscribe { allow: [\"t.a q\", t.b, \"sync.*\"] }", ""),
];

/// Notes what one subscription receives, and ends it.
fn observe(observations: &mut Observations, path: &str, from: &Client, to: &Client, subscription: &str) {
    let sid = to.subscribe(subscription);
    let mut subjects = delivered(from, to, &SUBJECTS);
    subjects.retain(|subject| subject.starts_with("t."));
    observations.add(&format!("{path}/{subscription}"), format!("{subjects:?}"));
    to.unsubscribe(&sid);
}

/// With nats-server 2.15.1, a subscription can change what its connection carries from then on, so each has its own account and connection.
#[test]
fn the_rules_of_a_leafnode_let_through_what_nats_server_does() {
    let cases: Vec<_> = LEAFNODE_RULES.iter().flat_map(|rules| SUBSCRIPTIONS.map(|key| (*rules, key))).collect();
    compare(&MIXES[..count(1, 3)], &["hub", "leafnode"], |network, first| {
        let mut on_hub = String::new();
        let mut on_leafnode = String::new();
        let mut remotes = Vec::new();
        for (number, ((permissions, settings), _)) in cases.iter().enumerate() {
            let client = format!("{{ user: c{number}, password: pw }}");
            let leafnode = format!("{{ user: l{number}, password: pw, permissions {{ {permissions} }} }}");
            on_hub += &format!("A{number} {{ users: [{client}, {leafnode}] }}\n");
            on_leafnode += &format!("A{number} {{ users: [{client}] }}\n");
            remotes.push(remote(&format!("l{number}"), "H", &format!("account: A{number}\n{settings}")));
        }
        let h = network.start("H", &[&format!("accounts {{\n{on_hub}}}"), &hub("compression: off")]);
        let l = network.start("L", &[&format!("accounts {{\n{on_leafnode}}}"), &spoke(&remotes)]);
        h.await_leafnodes(cases.len());
        let mut observations = Observations::default();
        for (number, ((permissions, settings), subscription)) in cases.iter().enumerate() {
            let [on_h, on_l] = [&h, &l].map(|node| node.client(&format!("c{number}")));
            let (from, to) = if first == "hub" { (&on_l, &on_h) } else { (&on_h, &on_l) };
            let path = format!("rules/{permissions}{settings}/on the {first}");
            observe(&mut observations, &path, from, to, subscription);
        }
        observations
    });
}

#[test]
fn the_permissions_of_a_route_let_through_what_nats_server_does() {
    let cases = [
        ("deny", "import { deny: t.a }, export { deny: t.b }"),
        ("allow", "import { allow: [t.a, \"sync.*\"] }, export { allow: [t.b, \"sync.*\"] }"),
        ("wildcard", "import { allow: [\"t.*\", \"sync.*\"] }, export { allow: [\"t.*\", \"sync.*\"] }"),
    ];
    compare(&MIXES[..count(1, 3)], &cases, |network, (name, rules)| {
        let a = network.start("A", &[&cluster("C", &[], &format!("permissions {{ {rules} }}"))]);
        let b = network.start("B", &[&cluster("C", &["A"], "")]);
        a.await_routes(ROUTES_PER_PEER);
        b.await_routes(ROUTES_PER_PEER);
        let [on_a, on_b] = [&a, &b].map(|node| node.client(""));
        let mut observations = Observations::default();
        for subscription in SUBSCRIPTIONS {
            observe(&mut observations, &format!("rules/{name}/import"), &on_b, &on_a, subscription);
            observe(&mut observations, &format!("rules/{name}/export"), &on_a, &on_b, subscription);
        }
        observations
    });
}
