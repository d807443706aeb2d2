//! The tools across servers: a cluster, a gateway to a second cluster, and a leafnode.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};
use support::{Implementation, Launch, Server, free_port, tested_servers, wait_until};

use crate::tools::run::{CONFIG, Run, run_as};
use crate::tools::terminal::Terminal;

/// The servers that the reports run on. `links::monitoring` compares the traces of both, so a sample traces only on ours.
const IMPLEMENTATIONS: &[Implementation] = &[Implementation::NatsServer, Implementation::NatsRs];

const NAMES: [&str; 4] = ["east-1", "east-2", "leaf", "west-1"];

/// The clusters `east` and `west`, and a leafnode of `east-2` that shares both accounts.
struct Network {
    east: [Server; 2],
    west: Server,
    leaf: Server,
}

impl Network {
    /// Starts the servers, and waits until all their connections exist.
    fn start(implementation: Implementation) -> Self {
        let [route_1, route_2, gateway_1, gateway_2, gateway_west, hub] = [(); 6].map(|()| free_address());
        let start = |name: &str, links: String| start(Launch::new(implementation), name, &links);
        let gateway = |name: &str, own: &str, others: &str| {
            format!("gateway {{ name: {name}, listen: {own:?}, gateways: [{others}] }}\n")
        };
        let to_west = format!("{{ name: west, url: \"nats://{gateway_west}\" }}");
        let west = start("west-1", gateway("west", &gateway_west, ""));
        let first = start("east-1", cluster(&route_1, &route_1) + &gateway("east", &gateway_1, &to_west));
        let accept = format!("leafnodes {{ listen: {hub:?} }}");
        let second = start("east-2", cluster(&route_2, &route_1) + &gateway("east", &gateway_2, &to_west) + &accept);
        let remote =
            |user: &str, account: &str| format!("{{ url: \"nats://{user}:{user}@{hub}\", account: {account} }}");
        let leaf = start("leaf", format!("leafnodes {{ remotes: [{}, {}] }}", remote("a", "A"), remote("sys", "SYS")));
        // Both ends report a connection. Two servers have three pooled routes, and one for the system account.
        for (report, rows) in [("routes", 8), ("gateways", 6), ("leafnodes", 4)] {
            eventually("sys", &first, &format!("server report {report}"), |list| length(list) == rows);
        }
        Self { east: [first, second], west, leaf }
    }
}

fn free_address() -> String {
    format!("127.0.0.1:{}", free_port().expect("a port"))
}

fn cluster(own: &str, seed: &str) -> String {
    format!("cluster {{ name: east, listen: {own:?}, routes: [\"nats://{seed}\"] }}\n")
}

fn start(launch: Launch, name: &str, links: &str) -> Server {
    launch.config(format!("server_name: {name}\n{CONFIG}\n{links}")).start().expect("the server starts")
}

fn run(user: &str, server: &Server, line: &str) -> Run {
    run_as(user, server, &line.split(' ').collect::<Vec<_>>())
}

/// Repeats a command until its JSON meets a condition, and returns that JSON.
fn eventually(user: &str, server: &Server, line: &str, is_met: impl Fn(&Value) -> bool) -> Value {
    let mut last = None;
    let met = wait_until(line, Duration::from_secs(60), || {
        let run = last.insert(run(user, server, &format!("{line} -o json")));
        Ok(serde_json::from_str(&run.stdout).ok().filter(&is_met))
    });
    met.unwrap_or_else(|error| panic!("{error}: {last:?}"))
}

fn length(list: &Value) -> usize {
    list.as_array().map_or(0, Vec::len)
}

/// The different texts that the rows of a list have at a JSON pointer.
fn texts<'a>(list: &'a Value, pointer: &str) -> BTreeSet<&'a str> {
    list.as_array().into_iter().flatten().filter_map(|row| row.pointer(pointer)?.as_str()).collect()
}

#[test]
fn servers_and_their_connections_are_reported() {
    for &implementation in IMPLEMENTATIONS {
        let network = Network::start(implementation);
        eventually("sys", &network.leaf, "server ls", |list| texts(list, "/server/name") == NAMES.into());
        eventually("sys", &network.west, "server ping", |list| texts(list, "/server") == NAMES.into());
        let system = |line: &str| run("sys", &network.east[0], line);
        for (line, pointer, expected) in [
            ("routes --host east-2", "/remote_name", "east-1"),
            ("gateways --cluster west", "/name", "east"),
            ("leafnodes --host east-2", "/name", "leaf"),
        ] {
            assert_eq!(texts(&system(&format!("server report {line} -o json")).json(), pointer), [expected].into());
        }
        let info = system("server info east-2").stdout;
        for text in ["Connected Servers: 1", "Route Connections: 4", "Gateway west: ", "Leafnode Connections: 2"] {
            assert!(info.contains(text), "{text}: {info}");
        }
        let info = system("server info leaf").stdout;
        assert!(info.contains("Remote of A: 127.0.0.1:"), "{info}");
        assert_eq!(length(&system("server graph west-1 --count 1 --interval 100ms -o json").json()), 1);
    }
}

#[test]
fn reports_warn_of_servers_that_do_not_respond() {
    for &implementation in IMPLEMENTATIONS {
        let seed = free_address();
        let first = start(Launch::new(implementation), "east-1", &cluster(&seed, &seed));
        let mut second = start(Launch::new(implementation), "east-2", &cluster(&free_address(), &seed));
        eventually("sys", &first, "server report routes", |list| length(list) == 8);
        second.pause().expect("it runs");
        eventually("sys", &first, "server ls --timeout 1s", |list| length(list) == 1);
        for (line, warning) in [
            ("ls", "only 1 of 2 known servers responded"),
            ("report routes", "only 1 of 2 known servers responded"),
            ("report routes --host none", "no server responded"),
        ] {
            let partial = run("sys", &first, &format!("server {line} --timeout 1s"));
            assert!(partial.status == 0 && partial.stderr.contains(warning), "{partial:?}");
        }
        // A server that has no connections any more is not waited for, so this timeout is never reached.
        second.kill().expect("it runs");
        eventually("sys", &first, "server report routes --timeout 1s", |list| length(list) == 0);
        run("sys", &first, "server ls --timeout 1h").succeeds();
    }
}

/// nats-server 2.10 responds to every name that is a part of its own.
#[test]
fn a_name_does_not_select_an_old_server_with_a_longer_name() {
    for &implementation in IMPLEMENTATIONS {
        let seed = free_address();
        let program = support::released_server("2.10.26").expect("tests/run installs it");
        let old = start(Launch::new(Implementation::NatsServer).program(program), "n10", &cluster(&seed, &seed));
        assert_eq!(run("sys", &old, "server info n1 --timeout 1s").status, 3);
        let _wanted = start(Launch::new(implementation), "n1", &cluster(&free_address(), &seed));
        eventually("sys", &old, "server ls", |list| length(list) == 2);
        assert_eq!(run("sys", &old, "server info n1 -o json").json()["server_name"], "n1");
    }
}

#[test]
fn messages_are_measured_and_traced_across_servers() {
    for implementation in tested_servers() {
        let network = Network::start(implementation);
        let (near, far) = (&network.east[0], [&network.east[1], &network.west, &network.leaf]);
        let urls = far.map(|server| format!("nats://a:a@{}", server.address()));
        let round_trips = crate::tools::run::run(&["rtt", "1", "-s", &urls.join(","), "-o", "json"]).json();
        assert_eq!(texts(&round_trips, "/server_name"), ["east-2", "leaf", "west-1"].into());
        for url in &urls {
            let latency = run("a", near, &format!("latency --server-b {url} --rate 80 --duration 125ms -o json"));
            assert_eq!(latency.json()["messages_received"], 10, "{latency:?}");
        }
        let mut subscribers = far.map(|server| {
            let mut peer = server.open().expect("the server listens");
            peer.handshake(r#"{"user":"a","pass":"a","verbose":false}"#).expect("accepted");
            peer.send("SUB orders 1\r\n").expect("connected");
            peer
        });
        let egress = json!({"Client": 3, "Gateway": 1, "Leafnode": 1, "Router": 1});
        eventually("a", near, "trace orders", |trace| trace["egress"] == egress);
        for body in 0..5 {
            let trace = run("a", near, &format!("trace orders {body} --deliver -o json")).json();
            assert_eq!((&trace["complete"], &trace["egress"]), (&json!(true), &egress));
            for subscriber in &mut subscribers {
                let mut lines = std::iter::repeat_with(|| subscriber.read_line().expect("a message"));
                assert_eq!(lines.find_map(|line| line.parse().ok()), Some(body), "each message arrives once");
            }
        }
    }
}

#[test]
fn the_dashboard_lists_all_servers_and_switches_between_them() {
    for implementation in tested_servers() {
        let mut network = Network::start(implementation);
        eventually("sys", &network.east[0], "top --view servers --sort name", |snapshot| {
            let hub = &snapshot["servers"][1];
            texts(&snapshot["servers"], "/server_name") == NAMES.into()
                && json!([hub["peers"], hub["gateways"], hub["leafnodes"]]) == json!([["east-1"], ["west"], 2])
        });
        let local = crate::tools::run::run(&[
            "top",
            "--view",
            "servers",
            "-m",
            &network.west.http_port().to_string(),
            "-o",
            "json",
        ]);
        assert_eq!(texts(&local.json()["servers"], "/server_name"), ["west-1"].into());

        let url = format!("nats://sys:sys@{}", network.east[0].address());
        let mut terminal = Terminal::of_size(&["top", "-s", &url, "-d", "200ms"], (80, 24));
        terminal.wait_for(&["5 Servers", "east-1 over $SYS"]);
        terminal.press("5");
        terminal.wait_for(&["Servers: 4", "east-2", "leaf", "west-1"]);
        terminal.press("/west\r\r");
        terminal.wait_for(&["west-1 over $SYS", "┌ west-1 "]);
        terminal.press("5");
        terminal.wait_for(&["Servers: 4"]);
        network.west.kill().expect("it runs");
        terminal.wait_for(&["server west-1 does not respond", "no response"]);
    }
}
