//! One JetStream for a hub and its leafnodes, and leaders that follow the connection to a hub.

use std::fs;
use std::time::Duration;

use rustix::process::Signal;
use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, Proxy, ReservedPort, Server, retry};

use crate::cluster::commands::command;
use crate::cluster::conditions::store;
use crate::cluster::links::wait_for_log;

const ACCOUNTS: &str = "accounts {
  APP { jetstream: enabled, users: [{user: app, password: app}] }
  SYS { users: [{user: sys, password: sys}, {user: edge, password: edge}] }
}
system_account: SYS
no_auth_user: app";

pub(super) const EXTENDS: &str = "store_dir: \"@DIR@/store\", domain: all, extension_hint: will_extend";

const BOTH_STORE: &str = "streams with the same subjects on both sides both store a message";

/// The cluster `C` with the domain `all`, and the leafnode ports of its servers.
fn start_hub(size: usize) -> (Cluster, Vec<ReservedPort>) {
    let ports: Vec<_> = (0..size).map(|_| ReservedPort::new().unwrap()).collect();
    let mut launch = Cluster::launch(Implementation::NatsRs, size).accounts(ACCOUNTS).jetstream("domain: all");
    for (index, port) in ports.iter().enumerate() {
        launch = launch.config_of(index, accept(port));
    }
    (launch.start().unwrap(), ports)
}

pub(super) fn accept(port: &ReservedPort) -> String {
    format!("leafnodes {{ listen: \"{}\", no_advertise: true }}", port.address())
}

fn remotes(hub: &ReservedPort, accounts: &[&str]) -> String {
    let remote = |account: &&str| {
        let user = if *account == "SYS" { "edge" } else { "app" };
        format!("{{ url: \"nats://{user}:{user}@{}\", account: {account} }}", hub.address())
    };
    format!("leafnodes {{ remotes: [{}] }}", accounts.iter().map(remote).collect::<Vec<_>>().join(", "))
}

fn start(implementation: Implementation, name: &str, jetstream: &str, more: &str) -> Server {
    let config = format!(
        "server_name: {name}\nhttp: \"127.0.0.1:@HTTP_PORT@\"\n{ACCOUNTS}\njetstream {{ {jetstream} }}\n{more}"
    );
    Launch::new(implementation).config(config).ready_patience(Duration::from_secs(60)).start().unwrap()
}

fn start_leafnode(name: &str, hub: &ReservedPort, accounts: &[&str]) -> Server {
    let server = start(Implementation::NatsRs, name, EXTENDS, &remotes(hub, accounts));
    wait_for_health(&server, "\"ok\"");
    server
}

pub(super) fn wait_for_health(server: &Server, text: &str) {
    let reported = || {
        let health = server.monitor("/healthz")?.text();
        if health.contains(text) { Ok(()) } else { Err(health.into()) }
    };
    retry(text, reported).unwrap_or_else(|error| panic!("{error}\n{}", server.log()));
}

/// Waits until a leafnode that cannot join is healthy and warns of it.
pub(super) fn wait_for_conflict(server: &Server, cause: &str) {
    let reported = || {
        let health = server.monitor("/healthz")?.json()?;
        let warnings = health["warnings"].to_string();
        let is_reported = warnings.contains(cause) && warnings.contains(BOTH_STORE);
        if health["status"] == "ok" && is_reported { Ok(()) } else { Err(health.to_string().into()) }
    };
    retry(cause, reported).unwrap_or_else(|error| panic!("{error}\n{}", server.log()));
    wait_for_log(server, BOTH_STORE);
}

/// Waits until a message of `from` reaches `to`, and checks that none on `blocked` has arrived before it.
fn expect_crossing(from: &Server, to: &Server, user: &str, blocked: &[&str]) {
    let [mut sender, mut receiver] = [from, to].map(|server| Client::connect(server.address(), user).unwrap());
    receiver.subscribe("*.*.crossing").unwrap();
    receiver.set_patience(Duration::from_millis(100));
    let cross = || {
        for prefix in blocked.iter().chain(&["plain.message"]) {
            sender.publish(&format!("{prefix}.crossing"), "", &[], b"")?;
        }
        Ok(receiver.next_message()?)
    };
    assert_eq!(retry("a message", cross).unwrap().subject, "plain.message.crossing");
}

fn api(server: &Server, request: &str, body: &Value) -> Value {
    Client::connect(server.address(), "").unwrap().api(request, body).unwrap()
}

fn wait_for_info(server: &Server, stream: &str, holds: impl Fn(&Value) -> bool) {
    let check = || {
        let mut client = Client::connect(server.address(), "")?;
        client.set_patience(Duration::from_secs(3));
        let info = client.api(&format!("STREAM.INFO.{stream}"), &Value::Null)?;
        if holds(&info) { Ok(()) } else { Err(info.to_string().into()) }
    };
    retry("the stream", check).unwrap_or_else(|error| panic!("{error}\n{}", server.log()));
}

fn reload(server: &Server, old: &str, new: &str) {
    fs::write(server.config_path(), fs::read_to_string(server.config_path()).unwrap().replace(old, new)).unwrap();
    server.signal(Signal::HUP).unwrap();
}

/// Reloads, and waits until the change is in effect.
pub(super) fn reloaded(server: &Server, old: &str, new: &str) {
    let count = || server.log().matches("Reloaded server configuration").count();
    let before = count();
    reload(server, old, new);
    retry("the reload", || if count() > before { Ok(()) } else { Err(server.log().into()) }).unwrap();
}

#[test]
fn a_stream_moves_between_a_hub_and_leafnodes_of_different_servers() {
    let (hub, ports) = start_hub(3);
    let [one, two] = [("L1", 0), ("L2", 1)].map(|(name, at)| start_leafnode(name, &ports[at], &["APP", "SYS"]));
    let config = |cluster: &str| json!({"name": "S", "subjects": ["$KV.S"], "placement": {"cluster": cluster}});
    let created = api(&one, "STREAM.CREATE.S", &json!({"name": "S", "subjects": ["$KV.S"]}));
    assert_eq!(created["cluster"]["leader"], "L1", "{created}");
    for (count, cluster) in (1..).zip(["L2", "C", "L1"]) {
        store(hub.server(2), "$KV.S", count..=count);
        hub.api("STREAM.UPDATE.S", &config(cluster)).unwrap();
        wait_for_info(&two, "S", |info| {
            let place = &info["cluster"];
            let is_settled = place["replicas"].is_null() && place["desired"].is_null();
            place["name"] == cluster && is_settled && info["state"]["messages"] == count
        });
    }
    hub.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": {"durable_name": "C"}})).unwrap();
    let pulled = Client::connect(two.address(), "").unwrap().pull("S", "C", &json!({"batch": 1})).unwrap();
    assert_eq!(pulled.subject, "$KV.S");
}

#[test]
fn a_leafnode_never_votes_and_leaves_when_its_login_is_withdrawn() {
    support::needs_configured_accounts("it removes a configured user");
    let (hub, ports) = start_hub(1);
    let mut leafnode = start_leafnode("L", &ports[0], &["APP", "SYS"]);
    let created = api(&leafnode, "STREAM.CREATE.S", &json!({"name": "S", "subjects": ["S"]}));
    assert_eq!(created["cluster"]["leader"], "L", "{created}");
    assert_eq!(api(&leafnode, "STREAM.NAMES", &Value::Null)["streams"], json!(["S"]));
    store(&leafnode, "S", 1..=1);
    let body = json!({"placement": {"cluster": "L"}});
    let stepped = hub.client_as(0, "sys").unwrap().api("META.LEADER.STEPDOWN", &body).unwrap();
    assert_eq!(stepped["error"]["err_code"], 10005, "{stepped}");
    leafnode.kill().unwrap();
    leafnode.restart().unwrap();
    wait_for_info(hub.server(0), "S", |info| info["state"]["messages"] == 1);

    reload(hub.server(0), "password: edge", "password: withdrawn");
    wait_for_log(hub.server(0), "JetStream server \"L\" is offline");
    wait_for_health(&leafnode, "meta leader");
    store(&leafnode, "S", 2..=2);
    // Two voters would have no quorum now.
    hub.create_stream(&json!({"name": "T"})).unwrap();
}

#[test]
fn a_leafnode_gets_only_streams_that_ask_for_it_and_returns_responses_above_max_payload() {
    let (hub, ports) = start_hub(1);
    let more = format!("server_tags: [edge]\n{}", remotes(&ports[0], &["APP", "SYS"]));
    let leafnode = start(Implementation::NatsRs, "L", EXTENDS, &more);
    wait_for_health(&leafnode, "\"ok\"");
    let created = api(&leafnode, "STREAM.CREATE.S", &json!({"name": "S", "subjects": ["S"]}));
    assert_eq!(created["cluster"]["leader"], "L", "{created}");
    let refused = api(hub.server(0), "STREAM.CREATE.T", &json!({"name": "T", "placement": {"tags": ["edge"]}}));
    assert_eq!(refused["error"]["err_code"], 10005, "{refused}");

    Client::connect(leafnode.address(), "").unwrap().request("S", &[], &vec![0; 1_000_000]).unwrap();
    let stored = api(hub.server(0), "STREAM.MSG.GET.S", &json!({"seq": 1}));
    assert_eq!(stored["message"]["data"].as_str().map(str::len), Some(1_333_336));
}

#[test]
fn a_leafnode_does_not_keep_to_a_max_payload_that_its_hub_has_raised_unannounced() {
    let port = ReservedPort::new().unwrap();
    let limited = format!("max_payload: 100\n{}", accept(&port));
    let hub = start(Implementation::NatsServer, "go-hub", "store_dir: \"@DIR@/store\", domain: hub", &limited);
    let jetstream = "store_dir: \"@DIR@/store\", domain: edge";
    let leafnode = start(Implementation::NatsRs, "L", jetstream, &remotes(&port, &["APP"]));
    wait_for_log(&leafnode, "Leafnode connection created for account");
    reloaded(&hub, "max_payload: 100", "max_payload: 10000");
    let responds = || {
        let mut client = Client::connect(hub.address(), "")?;
        client.set_patience(Duration::from_secs(1));
        let response = client.request("$JS.edge.API.INFO", &[], b"")?;
        if response.payload.len() > 100 { Ok(()) } else { Err("no responders".into()) }
    };
    retry("a large response", responds).unwrap_or_else(|error| panic!("{error}\n{}", leafnode.log()));
}

#[test]
fn a_leafnode_keeps_to_the_max_payload_of_its_hub_with_responses_and_direct_gets() {
    let port = ReservedPort::new().unwrap();
    let launch = Cluster::launch(Implementation::NatsRs, 1).accounts(ACCOUNTS).jetstream("domain: all");
    let hub = launch.config_of(0, format!("max_payload: 2000\n{}", accept(&port))).start().unwrap();
    let leafnode = start_leafnode("L", &port, &["APP", "SYS"]);
    let created = api(&leafnode, "STREAM.CREATE.S", &json!({"name": "S", "subjects": ["S"], "allow_direct": true}));
    assert_eq!(created["cluster"]["leader"], "L", "{created}");
    store(hub.server(0), "S", 1..=1);
    let mut client = Client::connect(hub.server(0).address(), "").unwrap();
    client.request("S", &[], &[0; 1998]).unwrap();
    assert_eq!(client.request("$JS.API.DIRECT.GET.S", &[], br#"{"seq":2}"#).unwrap().payload.len(), 1998);
    let stored = client.api("STREAM.MSG.GET.S", &json!({"seq": 2})).unwrap();
    assert_eq!(stored["message"]["data"].as_str().map(str::len), Some(2664));

    Client::connect(leafnode.address(), "").unwrap().request("S", &[], &[0; 9000]).unwrap();
    let stored = client.api("STREAM.MSG.GET.S", &json!({"seq": 3})).unwrap();
    assert_eq!(stored["message"]["data"].as_str().map(str::len), Some(12_000));
}

#[test]
fn a_stream_moves_over_a_line_on_which_one_frame_takes_seconds() {
    let ((hub, ports), near) = (start_hub(1), ReservedPort::new().unwrap());
    let line = Proxy::start(near.address(), ports[0].address()).unwrap();
    let more = remotes(&near, &["APP", "SYS"]).replace("account:", "compression: off, account:");
    let leafnode = start(Implementation::NatsRs, "L", EXTENDS, &more);
    wait_for_health(&leafnode, "\"ok\"");
    hub.create_stream(&json!({"name": "S"})).unwrap();
    Client::connect(hub.server(0).address(), "").unwrap().request("S", &[], &vec![1; 900_000]).unwrap();
    line.set_bytes_per_second(300_000);
    hub.api("STREAM.UPDATE.S", &json!({"name": "S", "placement": {"cluster": "L"}})).unwrap();
    wait_for_info(hub.server(0), "S", |info| {
        info["cluster"]["leader"] == "L" && info["cluster"]["replicas"].is_null() && info["state"]["messages"] == 1
    });
    assert!(line.bytes() < 1_800_000, "the message has crossed twice: {} bytes", line.bytes());
}

/// Starts a single server with one message in a stream of this name and subject, and a second stream. Stops it to make it a
/// leafnode.
fn former_single_server(name: &str, (stream, subject): (&str, &str), more: &str) -> Server {
    support::needs_configured_accounts("it adds remotes with passwords to a configuration");
    let mut server = start(Implementation::NatsRs, name, EXTENDS, "");
    let created = api(&server, &format!("STREAM.CREATE.{stream}"), &json!({"name": stream, "subjects": [subject]}));
    assert!(created["error"].is_null(), "{created}");
    store(&server, subject, 1..=1);
    assert!(
        api(&server, &format!("STREAM.CREATE.OF_{name}"), &json!({"name": format!("OF_{name}")}))["error"].is_null()
    );
    server.stop().unwrap();
    fs::write(server.config_path(), fs::read_to_string(server.config_path()).unwrap() + more).unwrap();
    server
}

#[test]
fn a_single_server_whose_streams_collide_with_those_of_the_hub_does_not_join_and_keeps_serving() {
    let ((hub, ports), near) = (start_hub(1), ReservedPort::new().unwrap());
    let more = remotes(&near, &["APP", "SYS"]);
    let mut leafnodes =
        [("L1", "S"), ("L2", "T")].map(|(name, stream)| former_single_server(name, (stream, "S"), &more));
    leafnodes.iter_mut().for_each(|server| server.restart().unwrap());
    // Both reach the hub at about the same time, and only the first one can have the subject.
    let _line = Proxy::start(near.address(), ports[0].address()).unwrap();
    wait_for_log(hub.server(0), "collides with a stream of its hub (subjects overlap");
    let names = api(hub.server(0), "STREAM.NAMES", &Value::Null)["streams"].clone();
    let (joined, refused, own) = if names.to_string().contains("\"S\"") { (0, 1, "T") } else { (1, 0, "S") };
    wait_for_health(&leafnodes[joined], "\"ok\"");
    wait_for_info(&leafnodes[refused], own, |info| info["state"]["messages"] == 1);
    wait_for_conflict(&leafnodes[refused], "give it another domain");
    leafnodes[refused].kill().unwrap();
    leafnodes[refused].restart().unwrap();
    wait_for_conflict(&leafnodes[refused], "give it another domain");
    Client::connect(leafnodes[refused].address(), "").unwrap().request("S", &[], b"").unwrap();
    wait_for_info(&leafnodes[refused], own, |info| info["state"]["messages"] == 2);
    assert!(!leafnodes[refused].log().contains("orphan"));
}

#[test]
fn a_leafnode_with_a_copy_of_the_store_of_another_keeps_the_stream_that_was_deleted_there() {
    let (hub, ports) = start_hub(1);
    let [mut original, mut copy] =
        ["L1", "L2"].map(|name| former_single_server(name, ("S", "S"), &remotes(&ports[0], &["APP", "SYS"])));
    let [from, to] = [&original, &copy].map(|server| server.folder().join("store"));
    fs::remove_dir_all(&to).unwrap();
    assert!(std::process::Command::new("cp").arg("-r").args([from, to]).status().unwrap().success());
    original.restart().unwrap();
    for stream in ["S", "OF_L1"] {
        wait_for_info(hub.server(0), stream, |info| info["cluster"]["leader"] == "L1");
        hub.api(&format!("STREAM.DELETE.{stream}"), &Value::Null).unwrap();
    }
    copy.restart().unwrap();
    wait_for_conflict(&copy, "give it another domain");
    wait_for_info(&copy, "S", |info| info["state"]["messages"] == 1);
}

#[test]
fn the_servers_of_a_cluster_whose_streams_collide_begin_a_cluster_of_their_own() {
    let ((hub, ports), routes) = (start_hub(1), [(); 2].map(|()| ReservedPort::new().unwrap()));
    let urls = routes.each_ref().map(|route| format!("nats://{}", route.address()));
    let mut leafnodes = [("L1", "S", 0), ("L2", "T", 1)].map(|(name, stream, at)| {
        hub.create_stream(&json!({"name": stream})).unwrap();
        let cluster = format!("cluster {{ name: E, listen: \"{}\", routes: {urls:?} }}", routes[at].address());
        former_single_server(name, (stream, stream), &format!("{cluster}\n{}", remotes(&ports[0], &["APP", "SYS"])))
    });
    leafnodes.iter_mut().for_each(|server| server.restart().unwrap());
    for (leafnode, stream) in leafnodes.iter().zip(["T", "S"]) {
        wait_for_conflict(leafnode, "give it another domain");
        wait_for_info(leafnode, stream, |info| info["cluster"]["name"] == "E" && info["state"]["messages"] == 1);
    }
}

#[test]
fn a_leafnode_with_streams_of_another_cluster_keeps_them_and_joins_without_them() {
    let (hub, ports) = start_hub(1);
    let (route, nowhere) = (ReservedPort::new().unwrap(), ReservedPort::new().unwrap());
    let cluster = format!("cluster {{ name: E, listen: \"{0}\", routes: [\"nats://{0}\"] }}", route.address());
    let more = format!("{cluster}\n{}", remotes(&nowhere, &["APP", "SYS"]));
    let leafnode = start(Implementation::NatsRs, "L", &EXTENDS.replace("will_extend", "no_extend"), &more);
    wait_for_health(&leafnode, "\"ok\"");
    assert!(api(&leafnode, "STREAM.CREATE.OWN", &json!({"name": "OWN"}))["error"].is_null());
    hub.create_stream(&json!({"name": "HUB"})).unwrap();

    reload(&leafnode, &nowhere.address().to_string(), &ports[0].address().to_string());
    wait_for_conflict(&leafnode, "give it another domain");
    expect_crossing(&leafnode, hub.server(0), "app", &["$JS.API", "$KV.bucket"]);
    expect_crossing(hub.server(0), &leafnode, "app", &["$JS.API", "$KV.bucket"]);
    let report = String::from_utf8(command(&hub, "sys", "doctor").output().unwrap().stdout).unwrap();
    assert!(report.contains(BOTH_STORE) && !report.contains("disagree about its leader"), "{report}");
    store(&leafnode, "OWN", 1..=1);
    assert_eq!(api(&leafnode, "STREAM.NAMES", &Value::Null)["streams"], json!(["OWN"]));
    Client::connect(leafnode.address(), "").unwrap().request("$JS.API.STREAM.DELETE.OWN", &[], b"").unwrap();
    wait_for_info(&leafnode, "HUB", |info| info["cluster"]["name"] == "C");
}

#[test]
fn a_leafnode_that_is_gone_is_removed_after_its_stream() {
    let (hub, ports) = start_hub(1);
    let mut leafnode = start_leafnode("L", &ports[0], &["APP", "SYS"]);
    assert_eq!(api(&leafnode, "STREAM.CREATE.S", &json!({"name": "S"}))["cluster"]["leader"], "L");
    leafnode.kill().unwrap();
    wait_for_log(hub.server(0), "JetStream server \"L\" is offline");
    let refused = command(&hub, "sys", "meta peer-remove L -f").output().unwrap();
    assert!(format!("{refused:?}").contains("add a server to its cluster L, or delete the stream"), "{refused:?}");
    for (user, line) in [("app", "stream rm S -f"), ("sys", "meta peer-remove L -f --wait")] {
        let output = command(&hub, user, line).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

#[test]
fn a_leafnode_without_jetstream_uses_that_of_the_domain_which_it_names() {
    let (hub, ports) = start_hub(1);
    hub.create_stream(&json!({"name": "S"})).unwrap();
    let leafnode =
        start(Implementation::NatsRs, "L", "enabled: false, domain: all", &remotes(&ports[0], &["APP", "SYS"]));
    wait_for_info(&leafnode, "S", |info| info["cluster"]["name"] == "C");
}

#[test]
fn a_nats_server_on_either_side_stays_connected_and_both_log_it() {
    let ((hub, ports), port) = (start_hub(1), ReservedPort::new().unwrap());
    let servers = [
        start(Implementation::NatsServer, "go-leaf", EXTENDS, &remotes(&ports[0], &["SYS"])),
        start(Implementation::NatsServer, "go-hub", "store_dir: \"@DIR@/store\", domain: all", &accept(&port)),
        start(Implementation::NatsRs, "L", EXTENDS, &remotes(&port, &["SYS"])),
    ];
    for server in servers.iter().chain(hub.servers()) {
        wait_for_log(server, "JetStream cannot be extended between nats-rs and nats-server");
    }
    wait_for_conflict(hub.server(0), "go-leaf");
    expect_crossing(&servers[0], hub.server(0), "sys", &["$NRG.AE"]);
    expect_crossing(&servers[1], &servers[2], "sys", &["$NRG.AE"]);
    // It does not wait for a hub that it can never join.
    wait_for_conflict(&servers[2], "nats-server");
    assert!(api(&servers[2], "STREAM.CREATE.S", &json!({"name": "S"}))["error"].is_null());
}

#[test]
fn a_single_leafnode_without_the_hint_keeps_its_connections_and_its_jetstream() {
    let (hub, ports) = start_hub(1);
    let jetstream = "store_dir: \"@DIR@/store\", domain: all";
    let leafnode = start(Implementation::NatsRs, "L", jetstream, &remotes(&ports[0], &["APP", "SYS"]));
    wait_for_conflict(&leafnode, "extension_hint: will_extend");
    wait_for_log(hub.server(0), BOTH_STORE);
    for (server, other) in [(&leafnode, hub.server(0)), (hub.server(0), &leafnode)] {
        assert_eq!(api(server, "STREAM.CREATE.S", &json!({"name": "S"}))["did_create"], true);
        expect_crossing(server, other, "app", &["$JS.API", "$KV.bucket"]);
        expect_crossing(server, other, "sys", &["$JS.API", "$NRG.AE"]);
    }
    let output = command(&hub, "sys", "doctor").output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains(BOTH_STORE), "{output:?}");
}

#[test]
fn a_leafnode_that_the_meta_leader_keeps_refusing_begins_a_jetstream_of_its_own() {
    let (hub, ports) = start_hub(1);
    let more = format!("cluster {{ name: E }}\n{}", remotes(&ports[0], &["APP", "SYS"]));
    let leafnode = start(Implementation::NatsRs, &Cluster::name(0), EXTENDS, &more);
    wait_for_conflict(&leafnode, "another server has the name");
    assert_eq!(api(&leafnode, "STREAM.CREATE.S", &json!({"name": "S"}))["cluster"]["name"], "E");
    expect_crossing(&leafnode, hub.server(0), "app", &["$JS.API"]);
}

#[test]
fn the_system_account_may_have_another_name_on_the_hub() {
    support::needs_configured_accounts("an account has one key on all servers");
    let (hub, ports) = start_hub(1);
    let config = format!("{ACCOUNTS}\njetstream {{ {EXTENDS} }}\n{}", remotes(&ports[0], &["APP", "SYS"]));
    let config = format!("server_name: L\n{}", config.replace("SYS", "ADMIN"));
    let leafnode = Launch::new(Implementation::NatsRs).config(config).start().unwrap();
    hub.create_stream(&json!({"name": "OF_HUB"})).unwrap();
    wait_for_info(&leafnode, "OF_HUB", |info| info["cluster"]["name"] == "C");
    let mut admin = Client::connect(leafnode.address(), "sys").unwrap();
    let stepped = admin.api("META.LEADER.STEPDOWN", &json!({"placement": {"cluster": "L"}})).unwrap();
    assert_eq!(stepped["error"]["err_code"], 10005, "{stepped}");
}

#[test]
fn an_account_needs_a_remote_unless_its_name_is_a_key() {
    let (hub, ports) = start_hub(1);
    hub.create_stream(&json!({"name": "S"})).unwrap();
    let leafnode = start(Implementation::NatsRs, "L", EXTENDS, &remotes(&ports[0], &["SYS"]));
    if !support::is_operator_mode() {
        wait_for_conflict(&leafnode, "has JetStream and no remote");
        assert_eq!(api(&leafnode, "STREAM.INFO.S", &Value::Null)["error"]["err_code"], 10059);
        reloaded(&leafnode, &remotes(&ports[0], &["SYS"]), &remotes(&ports[0], &["APP", "SYS"]));
    }
    wait_for_info(&leafnode, "S", |info| info["cluster"]["name"] == "C");
}

#[test]
fn requests_are_answered_while_the_connection_of_their_account_is_down() {
    let (hub, ports) = start_hub(1);
    let near = ReservedPort::new().unwrap();
    let line = Proxy::start(near.address(), ports[0].address()).unwrap();
    let [direct, proxied] = [&ports[0], &near].map(|port| format!("app@{}", port.address()));
    let more = remotes(&ports[0], &["APP", "SYS"]).replace(&direct, &proxied);
    let leafnode = start(Implementation::NatsRs, "L", EXTENDS, &more);
    wait_for_health(&leafnode, "\"ok\"");
    line.block();
    line.await_attempts(1);
    let created = api(&leafnode, "STREAM.CREATE.S", &json!({"name": "S"}));
    assert_eq!(created["cluster"]["leader"], "L", "{created}");
    assert_eq!(api(&leafnode, "STREAM.NAMES", &Value::Null)["streams"], json!(["S"]));
    wait_for_info(hub.server(0), "S", |info| info["cluster"]["leader"] == "L");
}

#[test]
fn a_leafnode_extends_through_a_server_without_jetstream_also_after_the_next_one_has_restarted() {
    let port = ReservedPort::new().unwrap();
    let launch = Cluster::launch(Implementation::NatsRs, 2).accounts(ACCOUNTS).jetstream("domain: all");
    let plain = format!("jetstream {{ enabled: false, domain: all }}\n{}", accept(&port));
    let mut hub = launch.without_jetstream(1).config_of(1, plain).start().unwrap();
    let leafnode = start_leafnode("L", &port, &["APP", "SYS"]);
    assert_eq!(api(&leafnode, "STREAM.CREATE.S", &json!({"name": "S"}))["cluster"]["leader"], "L");
    store(hub.server(0), "S", 1..=1);
    hub.kill(0).unwrap();
    hub.restart(0).unwrap();
    wait_for_info(hub.server(1), "S", |info| info["cluster"]["leader"] == "L" && info["state"]["messages"] == 1);
    hub.api("STREAM.UPDATE.S", &json!({"name": "S", "placement": {"cluster": "C"}})).unwrap();
    wait_for_info(&leafnode, "S", |info| {
        info["cluster"]["leader"] == *Cluster::name(0) && info["state"]["messages"] == 1
    });
}

#[test]
fn a_leader_that_loses_its_hub_hands_over_with_jetstream_cluster_migrate() {
    let ports = [(); 3].map(|()| ReservedPort::new().unwrap());
    let mut hubs = ports.each_ref().map(|port| start(Implementation::NatsRs, "hub", "enabled: false", &accept(port)));
    let mut launch = Cluster::launch(Implementation::NatsRs, 3);
    for (index, port) in ports.iter().enumerate() {
        let remotes = remotes(port, &["APP"]).replace("account:", "jetstream_cluster_migrate: true, account:");
        launch = launch.config_of(index, remotes);
    }
    let edge = launch.start().unwrap();
    let leader = crate::cluster::conditions::create(&edge, "S");
    hubs[leader].kill().unwrap();
    wait_for_log(edge.server(leader), "a leafnode remote has lost its hub");
    let is_other = |name: &str| name != Cluster::name(leader);
    wait_for_info(edge.server(leader), "S", |info| info["cluster"]["leader"].as_str().is_some_and(is_other));
}

/// Creates a work queue on the subject of its name, whose consumer `C` has dead letters.
fn add_queue(server: &Server, name: &str, placement: &Value) {
    let mut client = Client::connect(server.address(), "").unwrap();
    let config = json!({"name": name, "retention": "workqueue", "placement": placement});
    client.expect_api(&format!("STREAM.CREATE.{name}"), &config);
    let config = json!({"durable_name": "C", "ack_policy": "explicit", "metadata": {"nats-rs.dead_letter": "term"}});
    client.expect_api(&format!("CONSUMER.CREATE.{name}.C"), &json!({"stream_name": name, "config": config}));
}

fn terminate_job(server: &Server, queue: &str) {
    let mut client = Client::connect(server.address(), "").unwrap();
    assert_eq!(client.request(queue, &[], b"job").unwrap().json()["stream"], queue);
    let job = client.pull(queue, "C", &json!({"batch": 1})).unwrap();
    client.request(&job.reply, &[], b"+TERM").unwrap();
}

/// Lets a message fail, and waits until its copy is stored.
fn fail_job(server: &Server, queue: &str) {
    terminate_job(server, queue);
    wait_for_info(server, queue, |info| info["state"]["messages"] == 0);
}

/// Returns how many dead letters of JOBS the stream DEAD of `site` has, once all that `from` has sent has arrived there.
fn count_copies(from: &Server, site: &Server) -> usize {
    let (mut sender, mut client) =
        (Client::connect(from.address(), "").unwrap(), Client::connect(site.address(), "").unwrap());
    let marker = format!("$DLQ.marker.{}", sender.inbox());
    let count = || {
        sender.publish(&marker, "", &[], b"")?;
        let info = client.api("STREAM.INFO.DEAD", &json!({"subjects_filter": ">"}))?;
        let subjects =
            info["state"]["subjects"].as_object().filter(|it| it.contains_key(&marker)).ok_or("no marker")?;
        Ok(subjects.keys().filter(|subject| subject.starts_with("$DLQ.JOBS.")).count())
    };
    retry("the marker", count).unwrap()
}

#[test]
fn dead_letters_stay_in_their_domain_and_are_not_redriven_elsewhere() {
    let port = ReservedPort::new().unwrap();
    let launch = Cluster::launch(Implementation::NatsRs, 2).accounts(ACCOUNTS).jetstream("domain: all");
    let launch = launch.config_of(0, "server_tags: [queue]");
    let hub = launch.config_of(1, format!("server_tags: [target]\n{}", accept(&port))).start().unwrap();
    let local = "deny_exports: [JOBS, \"$JS.ACK.>\"], deny_imports: [JOBS, \"$JS.ACK.>\"], account:";
    let remote = remotes(&port, &["APP"]).replace("account:", local);
    let site = start(Implementation::NatsRs, "S", "store_dir: \"@DIR@/store\", domain: site", &remote);
    let mut target = json!({"name": "DEAD", "subjects": ["$DLQ.>"], "placement": {"tags": ["target"]}});
    hub.create_stream(&target).unwrap();
    add_queue(hub.server(0), "JOBS", &json!({"tags": ["queue"]}));
    add_queue(&site, "JOBS", &Value::Null);
    assert_eq!(count_copies(&site, hub.server(1)), 0);
    terminate_job(&site, "JOBS");
    wait_for_log(&site, "no stream listens on $DLQ.JOBS.C.*");
    assert_eq!(count_copies(&site, hub.server(1)), 0);

    // Releases up to 0.7.0 have stored such a copy in the other domain.
    let headers = [("Nats-Dead-Domain", "site"), ("Nats-Dead-Subject", "JOBS")];
    let mut client = Client::connect(hub.server(1).address(), "").unwrap();
    assert_eq!(client.request("$DLQ.JOBS.C.1-1", &headers, b"job").unwrap().json()["stream"], "DEAD");

    target["placement"].take();
    assert!(api(&site, "STREAM.CREATE.DEAD", &target)["error"].is_null());
    wait_for_info(&site, "JOBS", |info| info["state"]["messages"] == 0);
    assert_eq!(count_copies(hub.server(0), &site), 1);
    // The hub's copy passes two servers, of which the second has the leafnode.
    fail_job(hub.server(0), "JOBS");
    assert_eq!([count_copies(hub.server(0), &site), count_copies(&site, hub.server(1))], [1, 2]);

    let output = command(&hub, "app", "stream redrive JOBS C --yes").output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(output.status.success() && report["other_domains"] == json!([1]), "{output:?}");
    assert_eq!(api(hub.server(0), "STREAM.INFO.JOBS", &Value::Null)["state"]["messages"], 1);
    assert_eq!(count_copies(&site, hub.server(1)), 1);

    // A leafnode that extends the hub's JetStream is inside its domain.
    let leafnode = start_leafnode("L", &port, &["APP", "SYS"]);
    add_queue(&leafnode, "EDGE", &Value::Null);
    fail_job(&leafnode, "EDGE");
    count_copies(&leafnode, &site);
    let stored = api(&site, "STREAM.INFO.DEAD", &json!({"subjects_filter": "$DLQ.EDGE.>"}));
    assert!(stored["error"].is_null() && stored["state"]["subjects"].is_null(), "{stored}");
}
