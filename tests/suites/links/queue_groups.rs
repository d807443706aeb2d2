//! A message that a member of a queue group, or the way to it, may not take goes to another member.

use crate::links::client::{Client, publication, sync_all};
use crate::links::config::{cluster, gateway, hub, remote, remotes, spoke};
use crate::links::network::{MIXES, Node, OURS, ROUTES_PER_PEER, long_mixes, run};

const JOBS: usize = 40;

const ACCOUNTS: &str = "
    accounts {
        ONE { users: [
            { user: one, password: pw }
            { user: denied, password: pw, permissions { subscribe { deny: jobs.payroll } } }
            { user: responder, password: pw, permissions { publish: [jobs.other, \"sync.*\"], allow_responses: true } }
        ] }
        SYS { users: [{ user: sys, password: pw }] }
    }
    system_account: SYS";

/// Publishes jobs. The member on `allowed` must receive each of them once, and those in `others` none.
fn check(publisher: &Node, allowed: &Node, others: &[(&Node, &str)]) {
    let mut clients = vec![publisher.client("one"), allowed.client("one")];
    clients.extend(others.iter().map(|(node, user)| node.client(user)));
    let sids: Vec<_> = clients[1..].iter().map(|member| member.subscribe("jobs.> workers")).collect();
    sync_all(&clients);
    let jobs: String = (0..JOBS).map(|number| publication("jobs.payroll", &format!("{number:02}"))).collect();
    clients[0].send(&jobs);
    let mut received: Vec<_> = (0..JOBS).map(|_| clients[1].next(&sids[0]).payload).collect();
    received.sort();
    received.dedup();
    assert_eq!(received.len(), JOBS);
    sync_all(&clients);
    assert_eq!(clients.iter().flat_map(Client::take).count(), 0);
}

fn leafnode_of(server: &str, more: &str) -> String {
    spoke(&[remote("one", server, &format!("account: ONE\n{more}"))])
}

#[test]
fn a_member_on_the_same_or_another_server_takes_the_message() {
    run(long_mixes(), &[0, 1], |network, denied| {
        let nodes = network.cluster("C", ["A", "B", "C"], &[ACCOUNTS]);
        let [denied, allowed, publisher] = [0, 1, 2].map(|step| &nodes[(denied + step) % 3]);
        check(publisher, allowed, &[(denied, "denied"), (allowed, "denied")]);
    });
}

#[test]
fn a_member_behind_a_gateway_takes_the_message() {
    run(MIXES, &[()], |network, ()| {
        let [a1, a2] = network.cluster("GA", ["A1", "A2"], &[ACCOUNTS, &gateway("GA", &[], "")]);
        let b = network.start("B", &[ACCOUNTS, &gateway("GB", &[("GA", "A1")], "")]);
        // A nats-server that has chosen the wrong member does not get the message back.
        let (allowed, denied) = if a1.is_ours() { (&a1, &a2) } else { (&a2, &a1) };
        check(&b, allowed, &[(denied, "denied"), (&b, "denied")]);
    });
}

#[test]
fn a_member_on_a_leafnode_takes_what_the_members_of_the_hub_may_not() {
    run(OURS, &["H1", "H2"], |network, entry| {
        let [h1, h2] = network.cluster("H", ["H1", "H2"], &[ACCOUNTS, &hub("")]);
        let l = network.start("L", &[ACCOUNTS, &leafnode_of(entry, "")]);
        let closed = network.start("M", &[ACCOUNTS, &leafnode_of("H2", "deny_imports: jobs.payroll")]);
        check(&h1, &l, &[(&h2, "denied"), (&closed, "one")]);
    });
}

#[test]
fn a_member_on_the_hub_takes_what_the_members_of_a_leafnode_cluster_may_not() {
    run(MIXES, &[()], |network, ()| {
        let h = network.start("H", &[ACCOUNTS, &hub("")]);
        let l1 = network.start("L1", &[ACCOUNTS, &cluster("L", &[], ""), &leafnode_of("H", "")]);
        let l2 = network.start("L2", &[ACCOUNTS, &cluster("L", &["L1"], ""), &leafnode_of("H", "")]);
        l1.await_routes(ROUTES_PER_PEER);
        h.await_leafnodes(2);
        check(&l1, &h, &[(&l2, "denied")]);
    });
}

#[test]
fn a_message_that_is_passed_on_between_a_hub_and_a_leafnode_cluster_reaches_plain_subscribers_once() {
    run(OURS, &[()], |network, ()| {
        let h = network.start("H", &[ACCOUNTS, &hub("")]);
        let l1 = network.start("L1", &[ACCOUNTS, &cluster("L", &[], ""), &leafnode_of("H", "")]);
        let l2 = network.start("L2", &[ACCOUNTS, &cluster("L", &["L1"], ""), &leafnode_of("H", "")]);
        l1.await_routes(ROUTES_PER_PEER);
        h.await_leafnodes(2);
        for (publisher, allowed) in [(&l1, &h), (&h, &l1)] {
            let plain = [&h, &l1, &l2].map(|node| node.client("one"));
            plain.iter().for_each(|client| _ = client.subscribe("jobs.payroll"));
            sync_all(&plain);
            check(publisher, allowed, &[(&l2, "denied")]);
            sync_all(&plain);
            assert_eq!(plain.each_ref().map(|client| client.take().len()), [JOBS; 3]);
        }
    });
}

#[test]
fn a_leafnode_that_may_respond_does_not_choose_the_hub_for_other_messages() {
    run(OURS, &[()], |network, ()| {
        let h = network.start("H", &[ACCOUNTS, &hub("")]);
        let l = network.start("L", &[ACCOUNTS, &hub(&remotes(&[remote("responder", "H", "account: ONE")]))]);
        let below = network.start("M", &[ACCOUNTS, &leafnode_of("L", "")]);
        check(&l, &below, &[(&h, "one")]);

        let clients = [l.client("one"), h.client("one")];
        let sid = clients[1].subscribe("jobs.* others");
        clients[0].serve("service");
        sync_all(&clients);
        clients[0].publish("jobs.other", "allowed");
        assert_eq!(clients[1].next(&sid).payload, b"allowed");
        assert_eq!(clients[1].request("service", "response").payload, b"response");
    });
}

#[test]
fn a_leafnode_that_may_respond_reaches_an_inbox_in_a_queue_group() {
    run(OURS, &[()], |network, ()| {
        let h = network.start("H", &[ACCOUNTS, &hub("")]);
        let l = network.start("L", &[ACCOUNTS, &spoke(&[remote("responder", "H", "account: ONE")])]);
        let clients = [l.client("one"), h.client("one")];
        let sid = clients[1].subscribe("_INBOX.shared requesters");
        clients[0].serve("service");
        sync_all(&clients);
        clients[1].publish("service _INBOX.shared", "response");
        assert_eq!(clients[1].next(&sid).payload, b"response");
    });
}
