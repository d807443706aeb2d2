//! A server whose disk hangs, with its log file on that disk: only the streams that need the disk wait.

use std::fs;

use rustix::process::Signal;
use serde_json::json;
use support::{Cluster, Implementation, MountedImage, retry};

use crate::cluster::conditions::{create, expect_messages, store};

const HANGS: &str = "has not responded for more than 2s";

#[test]
fn core_nats_monitoring_and_replicated_streams_continue() {
    support::needs_configured_accounts("default_sentinel admits its unknown user");
    let folder = tempfile::tempdir().unwrap();
    let Some(disk) = MountedImage::new(folder.path(), 128 << 20).unwrap() else { return };
    let (directory, log) = (disk.place().join("store"), disk.place().join("log"));
    let config = format!("jetstream {{ store_dir: {directory:?} }}\nserver_tags: [slow]");
    let cluster = Cluster::launch(Implementation::NatsRs, 3).config_of(2, config).start().unwrap();
    let path = cluster.server(2).config_path();
    fs::write(path, format!("{}\nlog_file: {log:?}", fs::read_to_string(path).unwrap())).unwrap();
    cluster.server(2).signal(Signal::HUP).unwrap();
    let log_with =
        |text| retry(text, || Some(fs::read_to_string(&log)?).filter(|it| it.contains(text)).ok_or("no".into()));
    log_with("Reloaded server configuration").unwrap();
    // More streams than a small machine has workers, so that the leader of `S` cannot even hand over.
    let files = ["A", "B", "C", "D"];
    for (name, storage) in files.map(|name| (name, "file")).into_iter().chain([("M", "memory")]) {
        cluster.create_stream(&json!({"name": name, "storage": storage, "placement": {"tags": ["slow"]}})).unwrap();
    }
    create(&cluster, "S");
    let leads = || {
        if cluster.stream_leader("S")? == 2 {
            return Ok(());
        }
        Err(cluster.api("STREAM.LEADER.STEPDOWN.S", &json!({"placement": {"preferred": "N3"}}))?.to_string().into())
    };
    retry("the leadership", leads).unwrap();
    store(cluster.server(0), "S", 1..=3);
    let (server, mut publisher) = (cluster.server(2), cluster.client(2).unwrap());

    let hang = disk.hang().unwrap();
    let replies = files.map(|name| publisher.send_request(name, &[], b"waits").unwrap());
    publisher.flush().unwrap();
    let is_noticed = || Some(server.monitor("/readyz")?).filter(|it| it.text().contains(HANGS)).ok_or("not yet".into());
    assert_eq!(retry("the hang", is_noticed).unwrap().status, 503);
    for path in ["/healthz", "/jsz", "/jsz", "/jsz"] {
        let response = server.monitor(path).unwrap();
        assert!(response.status == 503 && response.text().contains(HANGS), "{path}: {}", response.text());
    }
    for path in ["/livez", "/startupz", "/healthz?js-enabled-only=true", "/varz", "/connz", "/routez"] {
        assert_eq!(server.monitor(path).unwrap().status, 200, "{path}");
    }
    let metrics = server.monitor("/metrics").unwrap().text();
    assert!(metrics.lines().any(|line| line.starts_with("natsrs_disk_hangs") && line.ends_with(" 1")), "{metrics}");
    let mut operator = cluster.client_as(2, "sys").unwrap();
    let mut ask = |report| {
        operator.request(&format!("$SYS.REQ.SERVER.PING.{report}"), &[], br#"{"server_name":"N3"}"#).unwrap().json()
    };
    assert_eq!(ask("JSZ")["error"]["code"], 503);
    assert_eq!(ask("VARZ")["data"]["server_name"], "N3");

    for seq in 1..=4 {
        assert!(cluster.client_as(2, "unknown").is_err(), "a network thread logs this");
        let mut client = cluster.client(2).unwrap();
        let sid = client.subscribe("core").unwrap();
        publisher.publish("core", "", &[], b"passes").unwrap();
        assert_eq!(client.next(&sid).unwrap().payload, b"passes");
        assert_eq!(client.request("M", &[], b"").unwrap().json()["seq"], seq);
    }
    store(cluster.server(0), "S", 4..=5);
    store(server, "S", 6..=7);
    assert!(publisher.take_unread().unwrap().is_empty(), "nothing is acknowledged before it is on disk");

    drop(hang);
    replies.iter().for_each(|reply| assert_eq!(publisher.response(reply).unwrap().json()["seq"], 1));
    expect_messages(&cluster, "S", 7);
    assert!(!log_with(HANGS).unwrap().contains("Internal fault"));
}

#[test]
fn a_stall_of_the_storage_that_all_servers_share_changes_no_leader() {
    let folder = tempfile::tempdir().unwrap();
    let Some(disk) = MountedImage::new(folder.path(), 256 << 20).unwrap() else { return };
    let config = |index: usize| format!("jetstream {{ store_dir: {:?} }}", disk.place().join(index.to_string()));
    let launch = Cluster::launch(Implementation::NatsRs, 3);
    let cluster = (0..3).fold(launch, |launch, index| launch.config_of(index, config(index))).start().unwrap();
    create(&cluster, "S");
    store(cluster.server(0), "S", 1..=3);
    cluster.wait_current("S").unwrap();
    let (leader, mut publisher) = (cluster.stream_leader("S").unwrap(), cluster.client(0).unwrap());
    let logged = cluster.server(leader).log().len();

    let hang = disk.hang().unwrap();
    let mut replies = vec![publisher.send_request("S", &[], b"waits").unwrap()];
    publisher.flush().unwrap();
    let is_noticed =
        || Some(cluster.server(leader).monitor("/readyz")?).filter(|it| it.text().contains(HANGS)).ok_or("no".into());
    retry("the hang", is_noticed).unwrap();
    replies.push(publisher.send_request("S", &[], b"waits too").unwrap());
    publisher.flush().unwrap();
    drop(hang);

    for (reply, seq) in replies.iter().zip(4..) {
        assert_eq!(publisher.response(reply).unwrap().json()["seq"], seq);
    }
    assert_eq!(cluster.stream_leader("S").unwrap(), leader);
    assert!(!cluster.server(leader).log()[logged..].contains("hands its leaderships"));
}
