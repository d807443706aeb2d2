//! Seeded simulations of clusters, gateways and leafnodes.

mod leafnode_rules;
mod network;
mod partitions;
mod queue_groups;
mod reloads;
mod responses;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use network::{BALANCER, Network};

const HEALING: Duration = Duration::from_secs(5);

fn seeds() -> std::ops::Range<u64> {
    test_size::seeds(10, 300, 1000)
}

/// Three servers in cluster A, two in B, one in C; a leafnode cluster of two on A, and a single leafnode on B.
fn supercluster(seed: u64) -> Network {
    let mut network = Network::new(seed);
    let compression = if seed % 3 == 2 { "s2_fast" } else { "off" };
    let cluster = |name: &str, number: u16, first: u16| {
        format!(
            "cluster {{ name: {name}, port: 1{number}, routes: [\"nats://127.0.0.1:1{first}\"], compression: {compression} }}\n"
        )
    };
    for (number, (name, first)) in (0..).zip([("A", 0), ("A", 0), ("A", 0), ("B", 3), ("B", 3), ("C", 5)]) {
        let gateway = format!(
            "gateway {{ name: {name}, port: 2{number}, gateways: [{{ name: A, url: \"nats://127.0.0.1:20\" }}] }}"
        );
        network.start(&format!(
            "{}{gateway}\nleafnodes {{ port: 3{number}, compression: {compression} }}",
            cluster(name, number, first)
        ));
    }
    for (own, hub) in [(cluster("L", 6, 6), 1), (cluster("L", 7, 6), 2), (String::new(), 4)] {
        network.start(&format!("{own}leafnodes {{ remotes: [{{ url: \"nats://127.0.0.1:3{hub}\" }}] }}"));
    }
    network
}

#[test]
fn pools_are_complete_after_connections_break_in_any_order() {
    const SERVERS: usize = 4;
    for seed in seeds() {
        let mut network = Network::new(seed);
        let name = if seed % 2 == 0 { "name: A," } else { "" };
        let sizes = [(); SERVERS].map(|()| 1 + network.pick(3));
        for (number, size) in sizes.iter().enumerate() {
            // One route leads to an earlier server, the other one anywhere.
            let (earlier, any) = (network.pick(number.max(1)), network.pick(SERVERS));
            network.start(&format!("cluster {{ {name} port: 1{number}, pool_size: {size}, routes: [\"nats://127.0.0.1:1{earlier}\", \"route://127.0.0.1:1{any}\"] }}"));
        }
        for round in 0..3 {
            for _ in 0..100 * round {
                match network.pick(8) {
                    0 => network.break_one(),
                    1..=4 => network.tick(),
                    _ => drop(network.step()),
                }
            }
            network.run(HEALING);
            for (own, server) in network.servers.iter().enumerate() {
                let expected: usize =
                    (0..SERVERS).filter(|other| *other != own).map(|other| sizes[own].max(sizes[other]) + 1).sum();
                assert_eq!(
                    server.peering.records().len(),
                    expected,
                    "routes of server {own}, seed {seed}, round {round}"
                );
            }
        }
    }
}

/// Otherwise it would bring back a route that the other server removes by a reload.
#[test]
fn gossip_does_not_make_a_server_solicit_one_that_has_connected_to_it() {
    for seed in seeds() {
        let mut network = Network::new(seed);
        for (number, route) in [(0, 1), (1, 0), (2, 0)] {
            network.start(&format!("cluster {{ name: A, port: 1{number}, routes: [\"nats://127.0.0.1:1{route}\"] }}"));
            network.run(HEALING);
        }
        assert!(
            network.servers[0].peering.records().iter().all(|route| route.is_configured || !route.is_solicited),
            "seed {seed}"
        );
    }
}

#[test]
fn each_subscription_and_queue_group_gets_each_message_once_and_no_interest_stays() {
    for seed in seeds() {
        let mut network = supercluster(seed);
        let servers = network.servers.len();
        // Server, filter and queue group by sid.
        let mut live: BTreeMap<usize, (usize, &str, &str)> = BTreeMap::new();
        for _ in 0..600 {
            let sid = network.pick(24);
            match (network.pick(30), live.get(&sid)) {
                (0, _) => network.break_one(),
                (1..=6, _) => network.tick(),
                (7..=16, _) => drop(network.step()),
                (_, Some((server, ..))) => {
                    network.send(*server, &format!("UNSUB {sid}\r\n"));
                    live.remove(&sid);
                }
                (_, None) => {
                    let (server, filter, queue) = (
                        network.pick(servers),
                        ["s.a", "s.b", "s.*"][network.pick(3)],
                        ["", "", "p", "q"][network.pick(4)],
                    );
                    network.send(server, &format!("SUB {filter} {queue} {sid}\r\n"));
                    live.insert(sid, (server, filter, queue));
                }
            }
        }
        network.run(HEALING);
        for (publisher, subject) in (0..servers).flat_map(|server| [(server, "s.a"), (server, "s.b")]) {
            // From the third one on, messages travel in runs.
            network.send(publisher, &format!("PUB {subject} 2\r\nhi\r\n").repeat(5));
            network.settle();
            let receiver = |sid: usize| if live[&sid].2.is_empty() { sid.to_string() } else { live[&sid].2.to_owned() };
            let mut counts = BTreeMap::new();
            for line in (0..servers).flat_map(|server| network.received(server)) {
                *counts.entry(receiver(line.split(' ').nth(2).unwrap().parse().unwrap())).or_insert(0) += 1;
            }
            let wanted = live.iter().filter(|(_, (_, filter, _))| [subject, "s.*"].contains(filter));
            assert_eq!(
                counts,
                wanted.map(|(sid, _)| (receiver(*sid), 5)).collect(),
                "seed {seed}, {subject} from {publisher}, {live:?}"
            );
        }
        live.iter().for_each(|(sid, (server, ..))| network.send(*server, &format!("UNSUB {sid}\r\n")));
        network.settle();
        assert!((0..servers).all(|server| keys_on(&network, server).is_empty()), "seed {seed}");
        assert_nothing_announced_twice(&network);
    }
}

#[test]
fn a_reply_never_overtakes_the_interest_in_it() {
    for seed in seeds() {
        let mut network = supercluster(seed);
        let service = network.pick(network.servers.len());
        network.send(service, "SUB service 0\r\n");
        network.run(HEALING);
        for requester in (0..network.servers.len()).filter(|server| *server != service) {
            network.send(requester, &format!("SUB inbox.{requester} 1\r\nPUB service inbox.{requester} 0\r\n\r\n"));
            let request = (0..1000).find_map(|_| {
                network.step();
                network.received(service).pop()
            });
            assert_eq!(request, Some(format!("MSG service 0 inbox.{requester} 0")), "seed {seed}");
            network.send(service, &format!("PUB inbox.{requester} 0\r\n\r\n"));
            network.settle();
            assert_eq!(network.received(requester).len(), 1, "seed {seed}, from {requester} to {service}");
        }
    }
}

#[test]
fn a_peer_that_joins_while_thousands_of_keys_change_learns_each_once() {
    const KEYS: usize = 20_000;
    let mut network = Network::new(1);
    network.start("cluster { name: A, port: 10 }");
    let mut live = BTreeSet::new();
    let mut toggle = |network: &mut Network, sid: usize| {
        let is_new = live.insert(format!("s.{sid}")) || !live.remove(&format!("s.{sid}"));
        network.send(0, &if is_new { format!("SUB s.{sid} {sid}\r\n") } else { format!("UNSUB {sid}\r\n") });
    };
    (0..KEYS).for_each(|sid| toggle(&mut network, sid));
    network.start("cluster { name: A, port: 11, routes: [\"nats://127.0.0.1:10\"] }");
    while network.step() && network.servers[1].peering.records().len() < 4 {
        for _ in 0..20 {
            let sid = network.pick(KEYS);
            toggle(&mut network, sid);
        }
    }
    network.settle();
    // Most keys end, so that the remaining ones move.
    (0..KEYS).for_each(|sid| toggle(&mut network, sid));
    network.settle();
    assert_eq!(keys_on(&network, 1), live);
    assert_nothing_announced_twice(&network);
}

#[test]
fn attempts_back_off_only_if_configured_and_start_over_after_a_success() {
    for (kind, has_backoff) in
        [("route", true), ("route", false), ("gateway", true), ("gateway", false), ("leaf", false)]
    {
        let (url, backoff) = ("\"nats://127.0.0.1:11\"", format!("connect_backoff: {has_backoff}"));
        let configs = match kind {
            "route" => [
                format!("cluster {{ name: A, port: 10, routes: [{url}], {backoff} }}"),
                "cluster { name: A, port: 11 }".into(),
            ],
            "gateway" => [
                format!("gateway {{ name: A, port: 10, gateways: [{{ name: B, url: {url} }}], {backoff} }}"),
                "gateway { name: B, port: 11 }".into(),
            ],
            _ => [format!("leafnodes {{ remotes: [{{ url: {url} }}] }}"), "leafnodes { port: 11 }".into()],
        };
        let mut network = Network::new(1);
        configs.iter().for_each(|config| network.start(config));
        // The whole seconds between the attempts of the first server.
        let outage = |network: &mut Network, seconds| -> Vec<u64> {
            network.break_all();
            network.run(Duration::from_secs(seconds));
            let times: Vec<_> = network.refused.drain(..).filter(|(from, _)| *from == 0).map(|(_, at)| at).collect();
            times.windows(2).map(|pair| pair[1].since(pair[0]).as_secs()).collect()
        };
        let expected = if has_backoff { [1, 2, 4, 8, 16, 30, 30, 30] } else { [1; 8] };
        assert_eq!(outage(&mut network, 125)[..8], expected, "{kind}");
        network.is_down = false;
        network.run(Duration::from_secs(31));
        assert!(!network.servers[0].peering.records().is_empty(), "{kind} has not connected");
        assert!(outage(&mut network, 5).first().is_some_and(|pause| *pause <= 2), "{kind} does not start over");
    }
}

#[test]
fn connections_that_keep_failing_are_logged_again_when_one_lasts() {
    let mut network = Network::new(1);
    network.start("leafnodes { port: 10 }");
    for _ in 0..2 {
        network.start("server_name: L, leafnodes { remotes: [{ url: \"nats://127.0.0.1:10\" }] }");
        network.run(HEALING);
    }
    let created = |network: &Network| network.log.iter().filter(|line| line.contains("connection created")).count();
    let (before, connections) = (created(&network), network.transcripts.len());
    network.run(Duration::from_secs(30));
    assert!(network.transcripts.len() > connections + 40, "the leafnodes take turns");
    assert_eq!(created(&network), before);
    network.servers[2].peering.stop();
    network.run(Duration::from_secs(15));
    assert_eq!(created(&network), before + 2, "the hub and the remaining leafnode log their connection");
}

#[test]
fn a_balancer_leads_to_complete_pools_also_if_it_first_leads_back() {
    for seed in seeds() {
        let mut network = Network::new(seed);
        for number in 0..3 {
            network.balanced = vec![number];
            network
                .start(&format!("cluster {{ name: A, port: 1{number}, routes: [\"nats://127.0.0.1:{BALANCER}\"] }}"));
            network.run(Duration::from_millis(200));
        }
        network.balanced = vec![0, 1, 2];
        network.run(Duration::from_secs(20));
        let routes: Vec<_> = network.servers.iter().map(|server| server.peering.records().len()).collect();
        assert_eq!(routes, [8; 3], "seed {seed}");
        let connections = network.transcripts.len();
        network.run(Duration::from_secs(40));
        assert_eq!(network.transcripts.len(), connections, "the attempts continue, seed {seed}");
    }
}

/// A balancer that takes turns does this to servers that try again in step.
#[test]
fn pools_are_completed_although_a_balancer_never_leads_to_the_same_server_again() {
    for seed in seeds() {
        let mut network = Network::new(seed);
        for number in 0..3 {
            network
                .start(&format!("cluster {{ name: A, port: 1{number}, routes: [\"nats://127.0.0.1:{BALANCER}\"] }}"));
        }
        for _ in 0..network.pick(60) {
            network.balanced = vec![network.pick(3)];
            if network.pick(4) == 0 {
                network.tick();
            }
            network.step();
        }
        network.balanced = vec![network.pick(3)];
        network.run(Duration::from_secs(20));
        for (number, server) in network.servers.iter().enumerate() {
            let routes = server.peering.records().len();
            // The server that the balancer leads to stays alone if the others have found each other.
            let is_alone = routes == 0 && network.balanced == [number];
            assert!(is_alone || routes == 4 || routes == 8, "{routes} routes, seed {seed}");
        }
    }
}

#[test]
fn the_leafnodes_of_a_hub_that_stops_move_to_the_servers_that_it_has_named() {
    for seed in seeds() {
        let mut network = Network::new(seed);
        for number in 0..2 {
            let routes = "routes: [\"nats://127.0.0.1:10\"]";
            network
                .start(&format!("cluster {{ name: H, port: 1{number}, {routes} }}, leafnodes {{ port: 3{number} }}"));
        }
        network.run(HEALING);
        network.start("leafnodes { remotes: [{ url: \"nats://127.0.0.1:30\" }] }");
        network.run(HEALING);
        network.stop(0);
        network.run(HEALING);
        assert_eq!(network.servers[2].peering.records().len(), 1, "seed {seed}");
    }
}

#[test]
fn a_newcomer_that_forms_a_loop_leaves_the_older_connection_open() {
    let remote = |port: u16| format!("{{ url: \"nats://127.0.0.1:{port}\" }}");
    for seed in seeds() {
        let mut network = Network::new(seed);
        network.start("leafnodes { port: 30 }");
        network.start(&format!("leafnodes {{ port: 31, remotes: [{}] }}", remote(30)));
        network.run(Duration::from_millis(300));
        let older = network.servers[0].peering.records()[0].peer.connection.id;
        network.start(&format!("leafnodes {{ remotes: [{}, {}] }}", remote(30), remote(31)));
        // The newcomer tries again after 30 s.
        network.run(Duration::from_secs(70));
        assert!(network.log.iter().any(|line| line.starts_with("Loop detected")), "seed {seed}");
        assert!(network.servers[0].peering.records().iter().any(|it| it.peer.connection.id == older), "seed {seed}");
        assert!(network.servers[2].peering.records().len() < 2, "seed {seed}");
    }
}

/// The thread of the connection serves its other connections between two turns.
#[test]
fn a_gateway_learns_of_thousands_of_accounts_in_short_turns() {
    const ACCOUNTS: usize = 3_000;
    let mut network = Network::new(1);
    let accounts: String = (0..ACCOUNTS).map(|number| format!("A{number} {{}}\n")).collect();
    network.start(&format!("gateway {{ name: A, port: 10 }}\naccounts {{ {accounts} }}"));
    network.start("gateway { name: B, port: 11, gateways: [{ name: A, url: \"nats://127.0.0.1:10\" }] }");
    let mut announced = 0;
    for _ in 0..200 {
        network.step();
        // The accepting end of the first connection.
        let total = memchr::memmem::find_iter(&network.transcripts[1].0.lock(), b"\"gateway_cmd\":3").count();
        assert!(total - announced < 500, "{} accounts in one step", total - announced);
        announced = total;
        if announced >= ACCOUNTS {
            return;
        }
    }
    panic!("only {announced} accounts are announced");
}

/// The subjects of clients that a server knows from its peers.
fn keys_on(network: &Network, server: usize) -> BTreeSet<String> {
    let entries = network.servers[server].published.view().global_account.interest.collect_remote(|_| true);
    entries.into_iter().map(|entry| entry.subject).filter(|subject| subject.starts_with("s.")).collect()
}

/// On every uncompressed connection, each plain key is added and removed in turn.
fn assert_nothing_announced_twice(network: &Network) {
    for pipe in &network.transcripts {
        let Ok(text) = String::from_utf8(pipe.0.lock().clone()) else { continue };
        let mut known = BTreeSet::new();
        for line in text.lines().filter(|line| line.rsplit(' ').next().is_some_and(|last| last.starts_with("s."))) {
            let (verb, key) = line.split_at(3);
            assert!(if verb.ends_with('+') { known.insert(key) } else { known.remove(key) }, "{line}");
        }
    }
}
