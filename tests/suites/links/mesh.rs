//! Two clusters with leafnodes, whose connections break at random while subscriptions change. After each round, interest
//! and delivery on every server must be those of a simple model.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use support::{Proxy, Random};

use crate::links::client::{Client, sync_all, text, unique};
use crate::links::config::{ACCOUNTS, cluster, gateway, hub, remote, spoke};
use crate::links::leafnodes::{FILTERS, SUBJECTS, matches};
use crate::links::network::{Network, Node, ROUTES_PER_PEER, count, eventually, run};

const CLUSTERS: [(&str, &[&str]); 2] = [("GA", &["A1", "A2", "A3"]), ("GB", &["B1", "B2"])];
const LEAFNODES: [(&str, &str); 2] = [("LA", "A2"), ("LB", "B1")];

struct Subscription {
    server: usize,
    sid: String,
    filter: &'static str,
    /// The queue group, or else the sid. Each receiver gets each matching message once.
    receiver: String,
}

struct Mesh<'a> {
    nodes: Vec<Node<'a>>,
    clients: Vec<Client>,
    proxies: Vec<Proxy>,
    subscriptions: Vec<Subscription>,
    random: Random,
}

#[test]
fn each_message_arrives_once_after_connections_break_and_heal() {
    let duration = Duration::from_secs(test_size::size(1, 15, 300));
    // 2.10 is a leafnode: as a gateway, it can lose queue groups after a reconnect, also among nats-servers alone.
    let mixes = ["ours", "ours,go,2.12.8,ours,go,ours,2.10.26", "go,ours"];
    run(&mixes[..count(1, 3)], &[test_size::seed()], |network, seed| {
        let mut mesh = Mesh::start(network, seed);
        let start = Instant::now();
        while start.elapsed() < duration {
            mesh.disturb();
            mesh.check();
        }
        for subscription in mesh.subscriptions.drain(..) {
            mesh.clients[subscription.server].unsubscribe(&subscription.sid);
        }
        mesh.check();
    });
}

impl<'a> Mesh<'a> {
    /// Starts the servers. Each port for servers is behind a proxy, whose name starts with P.
    fn start(network: &'a Network, seed: u64) -> Self {
        let (mut nodes, mut proxies) = (Vec::new(), Vec::new());
        for (name, servers) in CLUSTERS {
            let routes: Vec<String> = servers.iter().map(|server| format!("P{server}")).collect();
            let routes: Vec<&str> = routes.iter().map(String::as_str).collect();
            for server in servers {
                let [route, leaf, gate] = ["route", "leaf", "gateway"].map(|port| {
                    proxies.push(network.proxy(&format!("P{server}.{port}"), &format!("{server}.{port}")));
                    format!("advertise: \"<P{server}.{port}>\"")
                });
                let gateways = gateway(name, &[("GA", "PA1"), ("GB", "PB1")], &gate);
                // A leafnode that moves to another server can meet its own interest there, and then waits for 30 s.
                let leafnodes = hub(&format!("{leaf}, no_advertise: true"));
                nodes.push(network.start(server, &[ACCOUNTS, &cluster(name, &routes, &route), &leafnodes, &gateways]));
            }
        }
        for (name, hub) in LEAFNODES {
            nodes.push(network.start(name, &[ACCOUNTS, &spoke(&[remote("one", &format!("P{hub}"), "account: ONE")])]));
        }
        let clients: Vec<Client> = nodes.iter().map(|node| node.client("one")).collect();
        sync_all(&clients);
        let random = Random::new(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        Self { nodes, clients, proxies, subscriptions: Vec::new(), random }
    }

    fn disturb(&mut self) {
        for _ in 0..60 {
            let proxy = self.random.pick(&self.proxies).unwrap();
            match self.random.below(15) {
                0 => proxy.block(),
                1 => {
                    // The number of connections depends on timing, so they have their own random numbers.
                    let mut random = Random::new(self.random.below(u64::MAX));
                    proxy.cut_some(|| random.chance(1, 2));
                }
                2..6 => self.random.pick(&self.clients).unwrap().publish(self.random.pick(&SUBJECTS).unwrap(), ""),
                _ => self.change_subscription(),
            }
        }
        self.proxies.iter().for_each(Proxy::heal);
    }

    fn change_subscription(&mut self) {
        let index = self.random.below(30) as usize;
        if index < self.subscriptions.len() {
            let subscription = self.subscriptions.swap_remove(index);
            return self.clients[subscription.server].unsubscribe(&subscription.sid);
        }
        let server = self.random.below(self.clients.len() as u64) as usize;
        let number = self.random.below(FILTERS.len() as u64) as usize;
        let queue = (number.is_multiple_of(2) && self.random.chance(2, 3)).then(|| format!("q{number}"));
        let sid = self.clients[server].subscribe(&format!("{} {}", FILTERS[number], queue.as_deref().unwrap_or("")));
        let receiver = queue.unwrap_or_else(|| sid.clone());
        self.subscriptions.push(Subscription { server, sid, filter: FILTERS[number], receiver });
    }

    fn check(&self) {
        let is_ours = self.nodes.iter().all(Node::is_ours);
        let sizes = CLUSTERS.iter().flat_map(|(_, servers)| vec![servers.len(); servers.len()]);
        for (node, size) in self.nodes.iter().zip(sizes) {
            node.await_routes((size - 1) * ROUTES_PER_PEER);
        }
        sync_all(&self.clients);
        eventually("wrong deliveries", [""; 0], || self.wrong_deliveries());
        // nats-server can keep interest after its subscription has ended, and old releases do not report all of it.
        for (server, node) in self.nodes.iter().enumerate().filter(|_| is_ours) {
            let others = self.subscriptions.iter().filter(|subscription| subscription.server != server);
            let expected = Vec::from_iter(others.map(|subscription| subscription.filter).collect::<BTreeSet<_>>());
            eventually(&format!("interest on {}", node.name), expected, || node.remote_interest("t."));
        }
    }

    /// Publishes on each subject from each server. Messages can be missing while servers close duplicate routes.
    fn wrong_deliveries(&self) -> Vec<String> {
        let (attempt, mut counts) = (format!("{}:", unique()), BTreeMap::new());
        for (client, node) in self.clients.iter().zip(&self.nodes) {
            for subject in SUBJECTS {
                let payload = format!("{attempt} {subject} from {}", node.name);
                client.publish(subject, &payload);
                let matching = self.subscriptions.iter().filter(|it| matches(it.filter, subject));
                counts.extend(matching.map(|it| ((payload.clone(), &it.receiver), 0)));
            }
        }
        sync_all(&self.clients);
        for message in self.clients.iter().flat_map(Client::take).filter(|it| text(it).starts_with(&attempt)) {
            let subscription = self.subscriptions.iter().find(|it| it.sid == message.sid).expect("a known sid");
            *counts.get_mut(&(text(&message), &subscription.receiver)).expect("the subject matches") += 1;
        }
        let describe = |((payload, receiver), count): ((String, &String), usize)| {
            let members = self.subscriptions.iter().filter(|it| it.receiver == *receiver);
            let servers: Vec<&str> = members.map(|it| &*self.nodes[it.server].name).collect();
            let line = format!("{payload} reaches {receiver} on {} {count} times", servers.join("+"));
            assert!(count == 0 || receiver.starts_with('q'), "{line}");
            line
        };
        counts.into_iter().filter(|(_, count)| *count != 1).map(describe).collect()
    }
}
