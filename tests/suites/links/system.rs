//! The system account across servers: requests, events and account limits.

use rustix::process::Signal;
use serde_json::Value;

use crate::links::client::{Client, json_of, sync, sync_all};
use crate::links::config::{ACCOUNTS, KINDS, Kind, cluster, gateway, hub, remote, spoke};
use crate::links::network::{MIXES, Node, OURS, and_old, eventually, in_mixes, items, long_mixes, run};

/// Sends a request and returns the names of the first `count` servers that respond, sorted.
#[track_caller]
fn responders(client: &Client, subject: &str, filter: &str, count: usize) -> Vec<String> {
    let (inbox, mut names) = (client.begin_request(subject, filter), Vec::new());
    for _ in 0..count {
        let response = json_of(&client.next(&inbox));
        assert!(response["error"].is_null(), "{subject}: {response}");
        names.push(response["server"]["name"].as_str().unwrap_or_default().to_owned());
    }
    names.sort();
    names
}

#[test]
fn requests_reach_all_servers_or_the_chosen_ones() {
    run(&and_old(MIXES), KINDS, |network, kind| {
        let [a, b] = network.pair(kind);
        // In operator mode, a server reports only the accounts that it has loaded.
        let _users = [a.client("one"), b.client("one")];
        let clients = [a.client("sys"), b.client("sys")];
        sync_all(&clients);
        for (client, other) in clients.iter().zip([&b, &a]) {
            for endpoint in ["", ".VARZ", ".CONNZ", ".ROUTEZ", ".GATEWAYZ", ".LEAFZ", ".ACCOUNTZ", ".HEALTHZ"] {
                assert_eq!(responders(client, &format!("$SYS.REQ.SERVER.PING{endpoint}"), "", 2), ["A", "B"]);
            }
            assert_eq!(responders(client, "$SYS.REQ.ACCOUNT.ONE.INFO", "", 2), ["A", "B"]);
            let filter = format!("{{\"server_name\":\"{}\"}}", other.name);
            assert_eq!(responders(client, "$SYS.REQ.SERVER.PING.VARZ", &filter, 1), [&*other.name]);
            assert_eq!(responders(client, &format!("$SYS.REQ.SERVER.{}.SUBSZ", other.id()), "", 1), [&*other.name]);
            if kind == Kind::Gateway {
                assert_eq!(responders(client, "$SYS.REQ.SERVER.PING.VARZ", r#"{"cluster":"GB"}"#, 1), ["B"]);
            }
        }
        sync_all(&clients);
        assert_eq!(clients.each_ref().map(Client::take_subjects), [[""; 0]; 2], "each server responds once");
    });
}

#[test]
fn an_account_sees_its_own_connections_on_all_servers() {
    in_mixes(|network| {
        let [a, b] = network.pair(Kind::Route);
        sync_all(&[a.client("sys"), b.client("sys")]);
        let (client, _same, _other) = (a.client("one"), b.client("one"), b.client("two"));
        for subject in ["$SYS.REQ.ACCOUNT.PING.CONNZ", "$SYS.REQ.SERVER.PING.CONNZ"] {
            let inbox = client.begin_request(subject, "");
            for _ in 0..2 {
                assert_eq!(json_of(&client.next(&inbox))["data"]["num_connections"], 1);
            }
        }
        assert_eq!(responders(&client, "$SYS.REQ.ACCOUNT.PING.STATZ", "", 2), ["A", "B"]);
        assert_eq!(json_of(&client.request("$SYS.REQ.USER.INFO", ""))["data"]["user"], "one");
    });
}

#[test]
fn events_reach_other_servers() {
    run(long_mixes(), KINDS, |network, kind| {
        let [a, b] = network.pair(kind);
        let (observer, remaining) = (a.client("sys"), b.client("sys"));
        let [connect, disconnect] =
            ["CONNECT", "DISCONNECT"].map(|event| observer.subscribe(&format!("$SYS.ACCOUNT.ONE.{event}")));
        let [failed, lame_duck] =
            ["CLIENT.AUTH.ERR", "LAMEDUCK"].map(|event| observer.subscribe(&format!("$SYS.SERVER.{}.{event}", b.id())));
        sync(&remaining, &observer);
        drop(b.client("one"));
        for sid in [connect, disconnect] {
            let mut events = std::iter::repeat_with(|| json_of(&observer.next(&sid)));
            let event = events.find(|event| event["client"]["kind"] == "Client").unwrap();
            assert!(event["server"]["name"] == "B" && event["client"]["user"] == "one", "{event}");
        }
        assert!(b.try_client("nobody").is_err());
        assert_eq!(json_of(&observer.next(&failed))["reason"], "Authentication Failure");
        b.signal(Signal::USR2);
        assert_eq!(json_of(&observer.next(&lame_duck))["name"], "B");
    });
}

#[test]
fn servers_count_each_other_and_announce_their_shutdown() {
    in_mixes(|network| {
        let [a, b, mut c] = network.cluster("C", ["A", "B", "C"], &[ACCOUNTS]);
        let observer = a.client("sys");
        let shutdown = observer.subscribe("$SYS.SERVER.*.SHUTDOWN");
        sync(&c.client("sys"), &observer);
        let await_active = |count: u64| {
            for subject in [&a, &b].map(|node| format!("$SYS.REQ.SERVER.{}.STATSZ", node.id())) {
                let statsz = || serde_json::from_slice::<Value>(&observer.request(&subject, "").payload);
                eventually("active servers", count, || {
                    statsz().unwrap_or_default()["statsz"]["active_servers"].clone()
                });
            }
        };
        await_active(3);
        c.server.stop().unwrap();
        // nats-server can close its routes before it has sent the event.
        if c.is_ours() {
            assert_eq!(json_of(&observer.next(&shutdown))["name"], "C");
            await_active(2);
        }
    });
}

#[test]
fn a_server_that_stops_publishes_one_disconnect_event_for_each_client() {
    run(OURS, &[Signal::TERM, Signal::USR2], |network, signal| {
        let lame_duck = "lame_duck_grace_period: \"1ms\"\nlame_duck_duration: \"30s\"";
        let [a, b] = network.cluster("C", ["A", "B"], &[ACCOUNTS, lame_duck]);
        let observers = [a.client("sys"), b.client("sys")];
        let sids = observers.each_ref().map(|observer| observer.subscribe("$SYS.ACCOUNT.ONE.DISCONNECT"));
        sync(&observers[1], &observers[0]);
        let clients = [b.client("one"), b.client("one")];
        let ids = clients.each_ref().map(|client| client.info()["client_id"].clone());
        b.signal(signal);
        // Lame duck mode closes the observer on that server first.
        let present = if signal == Signal::TERM { 2 } else { 1 };
        for (observer, sid) in observers.iter().zip(&sids).take(present) {
            for id in &ids {
                let event = json_of(&observer.next(sid));
                assert!(event["client"]["id"] == *id && event["reason"] == "Server Shutdown", "{event}");
            }
        }
        a.await_routes(0);
        observers[0].flush();
        assert_eq!(observers[0].take_subjects(), [""; 0]);
    });
}

#[test]
fn leafnodes_cause_connect_and_disconnect_events() {
    in_mixes(|network| {
        let h = network.start("H", &[ACCOUNTS, &hub("")]);
        let observer = h.client("sys");
        let events = observer.subscribe("$SYS.ACCOUNT.ONE.*");
        let mut l = network.start("L", &[&spoke(&[remote("one", "H", "")])]);
        let connect = observer.next(&events);
        l.kill();
        for (event, name) in [(connect, ".CONNECT"), (observer.next(&events), ".DISCONNECT")] {
            assert!(event.subject.ends_with(name), "{}", event.subject);
            assert_eq!(json_of(&event)["client"]["kind"], "Leafnode");
        }
    });
}

#[test]
fn the_connection_limit_of_an_account_covers_all_servers() {
    run(MIXES, &[Kind::Route, Kind::Gateway], |network, kind| {
        let [a, b] = network.pair_with(kind, &limited_accounts(2));
        let system = [a.client("sys"), b.client("sys")];
        let reports = system[1].subscribe("$SYS.ACCOUNT.ONE.SERVER.CONNS");
        sync_all(&system);
        // In operator mode, B ignores the reports about an account until a client has used it there.
        let (_first, second) = (b.client("one"), a.client("one"));
        let is_from_a = |report: Value| report["server"]["name"] == "A" && report["conns"] == 1;
        while !is_from_a(json_of(&system[1].next(&reports))) {}
        // B handles the report in the background. A client that it accepted too early would make A close another one.
        for _ in 0..3 {
            sync_all(&system);
            system[0].request(&format!("$SYS.REQ.SERVER.{}.IDZ", b.id()), "");
        }
        let rejection = ["-ERR 'maximum account active connections exceeded'"];
        eventually("errors", rejection, || b.try_client("one").err().unwrap_or_default());
        drop(second);
        eventually("a client is accepted", true, || b.try_client("one").is_ok());
    });
}

/// Returns [`ACCOUNTS`] with a limit of clients for the account ONE.
fn limited_accounts(clients_max: u64) -> String {
    ACCOUNTS.replace("ONE {", &format!("ONE {{ limits {{ max_connections: {clients_max} }},"))
}

/// Waits until a server counts this many clients of the account ONE, on all servers together.
#[track_caller]
fn await_count(node: &Node<'_>, count: u64) {
    let system = node.client("sys");
    let subject = format!("$SYS.REQ.SERVER.{}.EXPVARZ", node.id());
    eventually(&format!("the clients that {} counts", node.name), count, || {
        let response = json_of(&system.request(&subject, r#"{"inventory":true}"#));
        let limits = items(&response["data"]["inventory"]["limits"]);
        limits
            .iter()
            .find(|limit| limit["setting"] == "max_connections")
            .map_or(Value::Null, |limit| limit["used"].clone())
    });
}

#[test]
fn the_clients_of_a_crashed_server_stop_counting_in_all_clusters() {
    run(OURS, &[()], |network, ()| {
        let accounts = limited_accounts(3);
        let east = [accounts.as_str(), &gateway("EAST", &[("WEST", "W")], "")];
        let west = network.start("W", &[&accounts, &gateway("WEST", &[("EAST", "A")], "")]);
        let [a, mut b] = network.cluster("EAST", ["A", "B"], &east);
        sync_all(&[a.client("sys"), b.client("sys"), west.client("sys")]);
        let _clients = [a.client("one"), west.client("one"), b.client("one")];
        await_count(&a, 3);
        await_count(&west, 3);
        b.kill();
        await_count(&a, 2);
        await_count(&west, 2);
        a.client("one").flush();
    });
}

#[test]
fn a_server_reports_a_crash_to_those_that_do_not_notice_it() {
    // nats-server keeps counting the clients of a crashed server, as does a server without a connection to it.
    run(&["ours,ours,go"], &[()], |network, ()| {
        let [a, mut b, c] = network.cluster("C", ["A", "B", "C"], &[&limited_accounts(3)]);
        sync_all(&[a.client("sys"), b.client("sys"), c.client("sys")]);
        let _clients = [a.client("one"), c.client("one"), b.client("one")];
        await_count(&a, 3);
        b.kill();
        eventually("a client is accepted", true, || c.try_client("one").is_ok());
    });
}

#[test]
fn the_clients_of_a_server_that_was_cut_off_count_again() {
    run(OURS, &[()], |network, ()| {
        let accounts = limited_accounts(2);
        let proxy = network.proxy("PA.route", "A.route");
        let a = network.start("A", &[&accounts, &cluster("C", &[], "advertise: \"<PA.route>\"")]);
        let b = network.start("B", &[&accounts, &cluster("C", &["PA"], "")]);
        sync_all(&[a.client("sys"), b.client("sys")]);
        let _clients = [a.client("one"), b.client("one")];
        await_count(&a, 2);
        proxy.block();
        await_count(&a, 1);
        proxy.heal();
        await_count(&a, 2);
        await_count(&b, 2);
    });
}

#[test]
fn peers_do_not_count_as_clients() {
    run(long_mixes(), &[Kind::Route, Kind::Leaf], |network, kind| {
        let [a, b] = network.pair_with(kind, &format!("{ACCOUNTS}\nmax_connections: 1"));
        let clients = [a.client("one"), b.client("one")];
        sync_all(&clients);
        assert_eq!(a.get("/varz")["connections"], 1);
        assert_eq!(a.get("/healthz")["status"], "ok");
    });
}
