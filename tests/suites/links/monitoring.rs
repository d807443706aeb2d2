//! Monitoring and message traces of connected servers, key by key beside nats-server.

use serde_json::Value;

use crate::links::client::{Client, json_of, sync};
use crate::links::comparison::{Observations, compare};
use crate::links::config::{ACCOUNTS, KINDS, Kind, gateway, hub, remote, spoke};
use crate::links::network::{MIXES, Network, Node, OURS, eventually, items, run};

/// Keys whose values include the traffic and the subscriptions of the system account.
const TOTALS: &str = "in_msgs out_msgs in_bytes out_bytes msgs bytes subscriptions num_subs subscriptions_list \
    subscriptions_list_detail";

/// A pair of servers after a known number of messages in the account ONE.
struct Scene<'a> {
    network: &'a Network,
    kind: Kind,
    nodes: [Node<'a>; 2],
    system: [Client; 2],
    _clients: [Client; 2],
}

impl<'a> Scene<'a> {
    fn new(network: &'a Network, kind: Kind) -> Self {
        let nodes = network.pair(kind);
        let [system, clients] = ["sys", "one"].map(|user| nodes.each_ref().map(|node| node.client(user)));
        for (from, to) in [(0, 1), (1, 0)] {
            let sids = [format!("t.{to}.*"), format!("t.{to}.a q")].map(|key| clients[to].subscribe(&key));
            eventually("interest", 2, || nodes[from].remote_interest("t.").len());
            for _ in 0..2 + from {
                clients[from].publish(&format!("t.{to}.a"), "hello");
                sids.iter().for_each(|sid| drop(clients[to].next(sid)));
            }
        }
        Self { network, kind, nodes, system, _clients: clients }
    }

    fn observe(&self) -> Observations {
        let mut seen = Observations::default();
        for (node, system) in self.nodes.iter().zip(&self.system) {
            let mut add = |path: &str, value: &Value, masked: &str| {
                seen.add_json(self.network, &format!("{} {} {path}", self.kind.port(), node.name), value, masked);
            };
            for (path, list) in
                [("/routez?subs=1", "routes"), ("/routez?subs=detail", "routes"), ("/leafz?subs=1", "leafs")]
            {
                let report = node.get(path);
                add(path, &report, list);
                for connection in items(&report[list]) {
                    let account = connection["account"].as_str().unwrap_or_default();
                    // With `s2_auto`, the mode of a leafnode depends on the load of the machine.
                    let masked = format!("compression {}", if account == "SYS" { TOTALS } else { "" });
                    add(&format!("{path}.{list}[{account}]"), connection, &masked);
                }
            }
            add("/leafz?acc=ONE", &node.get("/leafz?acc=ONE"), "leafs");
            for path in ["/gatewayz", "/gatewayz?gw_name=GA", "/gatewayz?acc_name=ONE&subs=1"] {
                add(path, &node.get(path), "in_msgs out_msgs in_bytes out_bytes subscriptions");
            }
            let varz = node.get("/varz");
            for key in
                "cluster gateway leaf routes remotes leafnodes connections total_connections connect_urls".split(' ')
            {
                add(&format!("/varz.{key}"), &varz[key], "");
            }
            // In operator mode, the empty fields of the claims are a listed difference.
            add("/accountz", &node.get("/accountz?acc=ONE"), "sublist_stats decoded_jwt");
            let accstatz = node.get("/accstatz");
            let one = items(&accstatz["account_statz"]).iter().find(|account| account["acc"] == "ONE");
            add("/accstatz", one.unwrap_or(&Value::Null), "");
            let subsz = node.get("/subsz?subs=1&acc=ONE&test=t.0.a");
            for key in ["num_subscriptions", "total", "subscriptions_list"] {
                add(&format!("/subsz.{key}"), &subsz[key], "");
            }
            add("/connz", &node.get("/connz"), "connections");
            add("/connz?acc=ONE", &node.get("/connz?acc=ONE&auth=1"), "");
            add("STATSZ", &json_of(&system.request(&format!("$SYS.REQ.SERVER.{}.STATSZ", node.id()), "")), TOTALS);
        }
        seen
    }
}

#[test]
fn endpoints_report_the_same() {
    run(OURS, KINDS, |network, kind| {
        let reference = Network::new("go");
        let (ours, theirs) = (Scene::new(network, kind), Scene::new(&reference, kind));
        eventually("differences", [""; 0], || ours.observe().differences(&theirs.observe()));
    });
}

#[test]
fn traces_report_every_hop() {
    compare(MIXES, &[()], |network, ()| {
        let block = gateway("GA", &[], "advertise: \"<A.gateway>\"");
        let [a, b] = network.cluster("GA", ["A", "B"], &[ACCOUNTS, &hub(""), &block]);
        let l = network.start("L", &[&spoke(&[remote("one", "B", "")])]);
        let g = network.start("G", &[ACCOUNTS, &gateway("GB", &[("GA", "A")], "")]);
        let (subscribers, mut seen) = ([b.client("one"), l.client(""), g.client("one")], Observations::default());
        for (subscriber, key) in subscribers.iter().zip(["t.*", "t.a", "t.a q"]) {
            subscriber.subscribe(key);
        }
        for (node, user, servers) in [(&a, "one", 4), (&l, "", 3), (&g, "one", 4)] {
            let (publisher, destination) = (node.client(user), format!("trace.{}", node.name));
            let events = publisher.subscribe(&destination);
            for subscriber in &subscribers {
                sync(subscriber, &publisher);
                sync(&publisher, subscriber);
            }
            for is_only in [true, false] {
                let headers = [&*format!("Nats-Trace-Dest: {destination}"), &format!("Nats-Trace-Only: {is_only}")];
                publisher.publish_with("t.a", &headers, "x");
                for _ in 0..servers {
                    let mut event = json_of(&publisher.next(&events));
                    let server = event["server"].take()["name"].as_str().unwrap_or_default().to_owned();
                    seen.add_json(network, &format!("trace from {} on {server}", node.name), &event, "");
                }
                for subscriber in &subscribers {
                    sync(&publisher, subscriber);
                    assert_eq!(subscriber.take().len(), usize::from(!is_only));
                }
            }
        }
        seen
    });
}

#[test]
fn a_message_that_is_only_traced_is_not_sent_to_a_release_without_traces() {
    run(&["ours,2.10.26"], KINDS, |network, kind| {
        let [a, b] = network.pair(kind);
        let (publisher, subscriber) = (a.client("one"), b.client("one"));
        let events = publisher.subscribe("trace");
        subscriber.subscribe("t");
        sync(&publisher, &subscriber);
        publisher.publish_with("t", &["Nats-Trace-Dest: trace", "Nats-Trace-Only: true"], "x");
        publisher.next(&events);
        sync(&publisher, &subscriber);
        assert_eq!(subscriber.take(), []);
    });
}
