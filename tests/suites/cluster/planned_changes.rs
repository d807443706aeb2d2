//! Planned changes of leader as publishers see them, and the leaders of a server that returns.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;

use rustix::process::Signal;
use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, Proxy, ReservedPort, retry};

use crate::cluster::application::{Application, move_leader, text};
use crate::cluster::life::wait_readyz;
use crate::cluster::load::Finish;

/// Only the last message of so many has a reply subject.
const BURST: u64 = 4;

/// Runs `changes` while clients publish to `S` without IDs and never repeat, and checks that it has each message once and in order.
/// `changes` gets a function that waits until all of them have continued.
fn publish_during(cluster: &mut Cluster, logins: &[(SocketAddr, &str)], changes: impl FnOnce(&mut Cluster, &dyn Fn())) {
    let (is_finished, counts) = (AtomicBool::new(false), logins.iter().map(|_| AtomicU64::new(0)).collect::<Vec<_>>());
    let publish = |at: usize| {
        let (mut client, _finish) = (Client::connect(logins[at].0, logins[at].1).unwrap(), Finish(&is_finished));
        let (subject, next) = (format!("s.{at}"), || counts[at].fetch_add(1, Ordering::Relaxed).to_string());
        while !is_finished.load(Ordering::Relaxed) {
            (1..BURST).for_each(|_| client.publish(&subject, "", &[], next().as_bytes()).unwrap());
            let response = client.request(&subject, &[], next().as_bytes()).unwrap();
            assert!(response.status().is_none() && response.json()["error"].is_null(), "{subject}: {response:?}");
        }
    };
    let progress = || {
        for count in &counts {
            let goal = count.load(Ordering::Relaxed) + 2 * BURST;
            let is_reached = || count.load(Ordering::Relaxed) >= goal || is_finished.load(Ordering::Relaxed);
            retry("more messages", || is_reached().then_some(()).ok_or("not yet".into())).unwrap();
        }
    };
    for (address, user) in logins {
        let mut client = Client::connect(*address, user).unwrap();
        let mut probe = || client.request("s.probe", &[("Nats-Expected-Stream", "none")], b"");
        retry("the interest", || probe()?.status().is_none().then_some(()).ok_or("not yet".into())).unwrap();
    }
    thread::scope(|scope| {
        let _finish = Finish(&is_finished);
        (0..logins.len()).for_each(|at| _ = scope.spawn(move || publish(at)));
        progress();
        changes(cluster, &progress);
        progress();
    });
    let (mut app, mut seen) = (Application::connect(cluster, 0), vec![0; logins.len()]);
    app.client = cluster.client(cluster.stream_leader("S").unwrap()).unwrap();
    let sid = app.client.subscribe("all").unwrap();
    app.add_consumer("S", "ALL", json!({"deliver_subject": "all", "ack_policy": "none"}));
    for _ in 0..app.state("S")[0] {
        let message = app.client.next(&sid).unwrap();
        let at: usize = message.subject[2..].parse().unwrap();
        assert_eq!(text(&message), seen[at].to_string(), "publisher {at}");
        seen[at] += 1;
    }
    assert_eq!(seen, counts.into_iter().map(AtomicU64::into_inner).collect::<Vec<u64>>());
}

fn stream() -> Value {
    json!({"name": "S", "subjects": ["s.*"], "num_replicas": 3})
}

#[test]
fn step_downs_store_each_message_once_and_in_order_wherever_it_enters() {
    let port = ReservedPort::new().unwrap();
    let launch = Cluster::launch(Implementation::NatsRs, 4).without_jetstream(3);
    let mut cluster = launch.config_of(0, format!("leafnodes {{ listen: \"{}\" }}", port.address())).start().unwrap();
    let remote = format!("leafnodes {{ remotes: [{{ url: \"nats://app:app@{}\" }}] }}", port.address());
    let leaf = Launch::new(Implementation::NatsServer).config(remote).start().unwrap();
    cluster.create_stream(&stream()).unwrap();
    let mut subscriber = cluster.client(1).unwrap();
    let mut logins: Vec<_> = cluster.servers().iter().map(|server| (server.address(), "app")).collect();
    logins.push((leaf.address(), ""));
    publish_during(&mut cluster, &logins, |cluster, progress| {
        // With a subscriber, a server gets copies whether it leads or not.
        subscriber.subscribe("s.*").unwrap();
        for to in [0, 1, 2, 1, 0] {
            move_leader(cluster, "S", to);
            progress();
        }
    });
}

#[test]
fn step_downs_store_the_messages_of_a_hub_that_a_mapping_and_an_import_lead_to_the_stream() {
    const ACCOUNTS: &str = r#"accounts {
  APP { jetstream: enabled, users: [{user: app, password: app}], exports: [{service: "t.*"}] }
  EDGE { mappings: {"s.*": "u.{{wildcard(1)}}"}, imports: [{service: {account: APP, subject: "t.*"}, to: "u.*"}]
         users: [{user: edge, password: edge}] }
  SYS { users: [{user: sys, password: sys}] }
}
system_account: SYS
no_auth_user: app"#;
    let port = ReservedPort::new().unwrap();
    let listener = format!("leafnodes {{ listen: \"{}\" }}", port.address());
    let hub = Launch::new(Implementation::NatsRs).config(listener).start().unwrap();
    let remote = format!("leafnodes {{ remotes: [{{ url: \"nats://{}\", account: EDGE }}] }}", port.address());
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).accounts(ACCOUNTS).config(remote).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "subjects": ["t.*"], "num_replicas": 3})).unwrap();
    let mut at_hub = Client::connect(hub.address(), "").unwrap();
    for index in 0..3 {
        let (mut client, probe) = (cluster.client_as(index, "edge").unwrap(), format!("probe.{index}"));
        client.subscribe(&probe).unwrap();
        retry("the interest of each server at the hub", || {
            at_hub.send_request(&probe, &[], b"")?;
            if at_hub.take_unread()?.is_empty() { Ok(()) } else { Err("no responders".into()) }
        })
        .unwrap();
    }
    publish_during(&mut cluster, &[(hub.address(), "")], |cluster, progress| {
        for to in [0, 1, 2, 0] {
            move_leader(cluster, "S", to);
            progress();
        }
    });
}

#[test]
fn step_downs_do_not_wait_for_a_hub_that_sends_while_its_uplink_is_behind() {
    let [port, front] = [(); 2].map(|()| ReservedPort::new().unwrap());
    let listener = format!("server_name: hub\nleafnodes {{ listen: \"{}\", no_advertise: true }}", port.address());
    let hub = Launch::new(Implementation::NatsRs).config(listener).start().unwrap();
    let uplinks = Proxy::start(front.address(), port.address()).unwrap();
    let remote =
        format!("leafnodes {{ remotes: [{{ url: \"nats://{}\", account: APP, compression: off }}] }}", front.address());
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).config(remote).start().unwrap();
    cluster.create_stream(&stream()).unwrap();
    move_leader(&cluster, "S", 0);
    let mut at_hub = Client::connect(hub.address(), "").unwrap();
    at_hub.subscribe("bulk").unwrap();
    let mut readers = [0, 1, 2].map(|index| {
        let (mut reader, subject) = (cluster.client(index).unwrap(), format!("news.{index}"));
        let sid = reader.subscribe(&subject).unwrap();
        retry("the interest of each server at the hub", || {
            at_hub.send_request(&subject, &[], b"")?;
            if at_hub.take_unread()?.is_empty() { Ok(()) } else { Err("no responders".into()) }
        })
        .unwrap();
        // The hub's interest has arrived before this message.
        reader.next(&sid).unwrap();
        (reader, subject, sid)
    });
    uplinks.set_bytes_per_second(1000);
    for (reader, ..) in &mut readers {
        reader.publish("bulk", "", &[], &vec![0; 500_000]).unwrap();
        reader.flush().unwrap();
    }
    let (is_finished, logins) = (AtomicBool::new(false), [(cluster.servers()[2].address(), "app")]);
    thread::scope(|scope| {
        let _finish = Finish(&is_finished);
        scope.spawn(|| {
            while !is_finished.load(Ordering::Relaxed) {
                for (reader, subject, sid) in &mut readers {
                    at_hub.publish(subject, "", &[], b"").unwrap();
                    reader.next(sid).unwrap();
                }
            }
        });
        publish_during(&mut cluster, &logins, |cluster, progress| {
            move_leader(cluster, "S", 1);
            cluster.servers()[0]
                .wait_for_log("changes its leader although the server \"hub\" does not respond")
                .unwrap();
            progress();
        });
    });
}

#[test]
fn a_clean_stop_and_the_removal_of_the_leader_fail_no_publisher() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&stream()).unwrap();
    move_leader(&cluster, "S", 2);
    let logins = [0, 1].map(|index| (cluster.server(index).address(), "app"));
    publish_during(&mut cluster, &logins, |cluster, progress| {
        cluster.stop(2).unwrap();
        progress();
        cluster.restart(2).unwrap();
        let added = cluster.grow().unwrap();
        (0..=added).for_each(|index| wait_readyz(cluster, index));
        let leader = cluster.stream_leader("S").unwrap();
        cluster.api("STREAM.PEER.EVACUATE.S", &json!({"peer": Cluster::name(leader)})).unwrap();
        crate::cluster::life::wait_deleted(cluster, leader, "S");
    });
}

#[test]
fn a_server_that_returns_gets_leaders_except_those_that_an_operator_has_placed() {
    let launch = Cluster::launch(Implementation::NatsRs, 3);
    let mut cluster = launch.adjust(|_, it| it.argument("--balance_delay").argument("100ms")).start().unwrap();
    let names = ["A", "B", "C", "D", "E", "F"];
    for name in names {
        cluster.create_stream(&json!({"name": name, "num_replicas": 3})).unwrap();
    }
    for name in &names[..4] {
        [1, 0].into_iter().for_each(|to| move_leader(&cluster, name, to));
    }
    names[4..].iter().for_each(|name| move_leader(&cluster, name, 2));
    cluster.stop(2).unwrap();
    cluster.restart(2).unwrap();
    let spread = || match names.map(|name| cluster.stream_leader(name).unwrap()) {
        [0, 0, 0, 0, 1, 2] | [0, 0, 0, 0, 2, 1] => Ok(()),
        leaders => Err(format!("{leaders:?}").into()),
    };
    retry("the leaders", spread).unwrap();
}

#[test]
fn a_server_gets_leaders_after_an_outage_of_all_and_with_a_new_disk() {
    let launch = Cluster::launch(Implementation::NatsRs, 3);
    let mut cluster = launch.adjust(|_, it| it.argument("--balance_delay").argument("100ms")).start().unwrap();
    let names = ["A", "B", "C"];
    for name in names {
        cluster.create_stream(&json!({"name": name, "num_replicas": 3})).unwrap();
    }
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    (0..2).for_each(|index| cluster.restart(index).unwrap());
    let leaders = |cluster: &Cluster| names.map(|name| cluster.stream_leader(name).unwrap());
    assert!(!leaders(&cluster).contains(&2));
    let wait_leading = |cluster: &Cluster| {
        retry("a leader there", || leaders(cluster).contains(&2).then_some(()).ok_or("none".into())).unwrap();
    };
    cluster.restart(2).unwrap();
    wait_leading(&cluster);
    cluster.replace(2).unwrap();
    wait_leading(&cluster);
}

#[test]
fn a_server_whose_publishers_wait_gives_leaders_to_one_that_returns() {
    let launch = Cluster::launch(Implementation::NatsRs, 3).jetstream("max_buffered_msgs: 10");
    let mut cluster = launch.adjust(|_, it| it.argument("--balance_delay").argument("100ms")).start().unwrap();
    let names = ["A", "B", "C"];
    for name in names {
        cluster.create_stream(&json!({"name": name, "num_replicas": 3})).unwrap();
    }
    cluster.stop(2).unwrap();
    let leaders = |cluster: &Cluster| names.map(|name| cluster.stream_leader(name).unwrap());
    for (name, leader) in names.into_iter().zip(leaders(&cluster)) {
        let mut client = cluster.client(leader).unwrap();
        client.send(format!("PUB {name} 100\r\n{}\r\n", "x".repeat(100)).repeat(2000)).unwrap();
        assert_eq!(client.request(name, &[], b"").unwrap().json()["seq"], 2001);
    }
    cluster.restart(2).unwrap();
    retry("a leader there", || leaders(&cluster).contains(&2).then_some(()).ok_or("none".into())).unwrap();
}

#[test]
fn a_server_that_stops_logs_that_another_has_not_read_its_last_messages() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let (mut subscriber, mut publisher) = (cluster.client(1).unwrap(), cluster.client(0).unwrap());
    subscriber.subscribe("last").unwrap();
    subscriber.flush().unwrap();
    retry("the interest", || {
        publisher.send_request("last", &[], b"")?;
        if publisher.take_unread()?.is_empty() { Ok(()) } else { Err("no responders".into()) }
    })
    .unwrap();
    cluster.server(1).pause().unwrap();
    publisher.publish("last", "", &[], b"fits into the socket").unwrap();
    publisher.flush().unwrap();
    cluster.server(0).signal(Signal::TERM).unwrap();
    cluster.server(0).wait_for_log("has not confirmed the last messages").unwrap();
    cluster.kill(1).unwrap();
}
