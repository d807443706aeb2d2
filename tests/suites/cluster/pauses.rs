//! What clients see while servers stand still for less time than it takes to replace them.

use std::collections::BTreeSet;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

use crate::cluster::requests::store;

/// The longest pause that must cost nothing, and the interval in which the clients send meanwhile.
const PAUSE: Duration = Duration::from_millis(2500);
const INTERVAL: Duration = Duration::from_millis(250);

/// Sends a plain message and one request of each kind. Returns the reply subjects.
fn send_round(client: &mut Client) -> [String; 4] {
    client.publish("s", "", &[], b"plain").unwrap();
    let get = r#"{"seq":1}"#;
    let requests =
        [("s", ""), ("$JS.API.DIRECT.GET.S", get), ("$JS.API.STREAM.MSG.GET.S", get), ("$JS.API.STREAM.NAMES", "")];
    requests.map(|(subject, body)| client.send_request(subject, &[], body.as_bytes()).unwrap())
}

fn route_ids(cluster: &Cluster) -> BTreeSet<(usize, u64)> {
    let mut ids = BTreeSet::new();
    for index in cluster.running() {
        let report = cluster.monitor(index, "/routez").unwrap();
        ids.extend(report["routes"].as_array().unwrap().iter().map(|route| (index, route["rid"].as_u64().unwrap())));
    }
    ids
}

#[test]
fn a_pause_of_the_leader_of_its_followers_or_of_all_loses_no_message_and_fails_no_request() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let config = json!({"name": "S", "subjects": ["s"], "num_replicas": 3, "allow_direct": true});
    let leader = cluster.create_stream(&config).unwrap();
    let mut clients = [0, 1, 2].map(|index| cluster.client(index).unwrap());
    let mut stored = clients.each_mut().map(|client| store(client, "s", "first"))[2];
    // For up to a second, a follower responds to direct gets although it has not learned of the last commit.
    for index in cluster.running() {
        retry("the first messages on each server", || {
            let report = cluster.monitor(index, "/jsz")?;
            if report["messages"] == stored { Ok(()) } else { Err(report.to_string().into()) }
        })
        .unwrap();
    }
    cluster.wait_ready().unwrap();
    let since = cluster.wait_current("S").unwrap()["cluster"]["leader_since"].take();
    let routes = route_ids(&cluster);

    for paused in [vec![leader], vec![(leader + 1) % 3, (leader + 2) % 3], vec![0, 1, 2]] {
        paused.iter().for_each(|index| cluster.pause(*index).unwrap());
        let end = Instant::now() + PAUSE;
        let mut replies = [const { Vec::new() }; 3];
        while Instant::now() < end {
            for (client, replies) in clients.iter_mut().zip(&mut replies) {
                replies.extend(send_round(client));
                stored += 2;
            }
            thread::sleep(INTERVAL.min(end.saturating_duration_since(Instant::now())));
        }
        paused.iter().for_each(|index| cluster.resume(*index).unwrap());
        for (client, replies) in clients.iter_mut().zip(replies) {
            for reply in replies {
                let response = client.response(&reply).unwrap();
                let has_failed =
                    response.status().is_some() || String::from_utf8_lossy(&response.payload).contains("error");
                assert!(!has_failed, "{paused:?} have paused: {response:?}");
            }
        }
        let info = cluster.wait_current("S").unwrap();
        assert_eq!(info["state"]["messages"], stored, "{paused:?} have paused");
        assert_eq!(info["cluster"]["leader_since"], since, "{paused:?} have paused");
    }
    // Without its routes, a server counts as gone, and so do its clients.
    assert!(routes.is_subset(&route_ids(&cluster)));
}

#[test]
fn stream_info_shows_a_silent_replica_and_does_not_wait_for_it() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    cluster.wait_current("S").unwrap();
    let meta_leader = cluster.meta_leader().unwrap();
    let silent = (0..3).find(|index| ![leader, meta_leader].contains(index)).unwrap();
    let mut client = cluster.client(leader).unwrap();
    cluster.pause(silent).unwrap();
    let replica = retry("the silence", || {
        let info = client.api("STREAM.INFO.S", &Value::Null)?;
        let replicas = info["cluster"]["replicas"].as_array().unwrap();
        let replica = replicas.iter().find(|replica| replica["name"] == Cluster::name(silent)).unwrap();
        if replica["current"] == true { Err("it is current".into()) } else { Ok(replica.clone()) }
    })
    .unwrap();
    let silence = Duration::from_nanos(replica["active"].as_u64().unwrap());
    assert!(replica["offline"] != true || silence >= Duration::from_secs(4), "{replica}");

    let server = cluster.server(leader);
    let mut command = Command::new(Implementation::NatsRs.program().unwrap());
    command.env_clear().env("HOME", server.folder()).args(["stream", "info", "S", "-s", &server.address().to_string()]);
    // The command cannot wait for a second without taking that long, however busy the machine is in other attempts.
    retry("a quick command", || {
        let start = Instant::now();
        let output = command.output().unwrap();
        let took = start.elapsed();
        let text = String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(text.contains(&format!("(no response from {})", Cluster::name(silent))), "{output:?}");
        if took < Duration::from_secs(1) { Ok(()) } else { Err(format!("it takes {took:?}").into()) }
    })
    .unwrap();
    cluster.kill(silent).unwrap();
}

/// An update that waited until the server is offline would undo the updates that were made meanwhile.
#[test]
fn adding_replicas_does_not_wait_for_the_usage_of_a_silent_server() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let mut config = json!({"name": "S", "subjects": ["s"], "num_replicas": 1});
    let leader = cluster.create_stream(&config).unwrap();
    let mut client = cluster.client(leader).unwrap();
    store(&mut client, "s", "first");
    let meta_leader = cluster.meta_leader().unwrap();
    let silent = (0..3).find(|index| ![leader, meta_leader].contains(index)).unwrap();
    cluster.pause(silent).unwrap();

    config["num_replicas"] = json!(3);
    let info = client.api("STREAM.UPDATE.S", &config).unwrap();
    let replicas = info["cluster"]["replicas"].as_array().unwrap();
    let replica = replicas.iter().find(|replica| replica["name"] == Cluster::name(silent)).unwrap();
    assert_ne!(replica["offline"], true, "{info}");
    cluster.kill(silent).unwrap();
}

/// Many clients request it when they connect, also those whose streams are on other servers.
#[test]
fn account_info_does_not_wait_until_a_silent_server_is_offline() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    let meta_leader = cluster.meta_leader().unwrap();
    let silent = (0..3).find(|index| ![leader, meta_leader].contains(index)).unwrap();
    let mut client = cluster.client(meta_leader).unwrap();
    cluster.pause(silent).unwrap();
    let start = Instant::now();

    assert_eq!(client.api("INFO", &Value::Null).unwrap()["streams"], 1);
    assert!(start.elapsed() < Duration::from_millis(3500), "a silent server is offline after 3.8 s at the earliest");
    cluster.kill(silent).unwrap();
}

#[test]
fn a_list_of_streams_stops_waiting_for_a_server_that_crashes() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let meta_leader = cluster.meta_leader().unwrap();
    // New streams go to the servers that have the fewest.
    let homes = ["A", "B", "C"].map(|name| (name, cluster.create_stream(&json!({"name": name})).unwrap()));
    let (stream, home) = homes.into_iter().find(|(_, home)| *home != meta_leader).unwrap();
    let mut client = cluster.client(meta_leader).unwrap();
    cluster.pause(home).unwrap();
    let start = Instant::now();
    let reply = client.send_request("$JS.API.STREAM.LIST", &[], b"").unwrap();
    // The list has begun by the time that a later request has its response.
    client.api("STREAM.NAMES", &Value::Null).unwrap();
    cluster.kill(home).unwrap();
    let list = client.response(&reply).unwrap().json();
    assert!(list["missing"].as_array().is_some_and(|names| names.contains(&json!(stream))), "{list}");
    assert!(start.elapsed() < Duration::from_secs(4), "it has waited for its timeout");
}
