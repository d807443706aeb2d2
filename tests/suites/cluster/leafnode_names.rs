//! A leafnode shares an account with the JetStream of its hub only if its name means the same tenant on both sides.
//!
//! The hub has two tenants for each account `X` of the leafnode: its own `X`, and `BRANCH_X`. Each has the stream `HUB`, and marks
//! its messages with its name.

use std::fs;
use std::time::Duration;

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, ReservedPort, Server, retry};

use crate::cluster::leafnodes::{EXTENDS, accept, reloaded, wait_for_conflict, wait_for_health};
use crate::cluster::links::wait_for_log;

/// The state of the remote of an account.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Remote {
    None,
    /// It logs in to the hub's account of the same name.
    Same,
    /// It logs in to the branch.
    Other,
    /// It has the user of the branch, and a wrong password.
    Down,
}

impl Remote {
    fn config(self, account: &str, hub: &ReservedPort) -> String {
        let login = match self {
            Self::None => return String::new(),
            Self::Same => format!("{account}:{account}"),
            Self::Other => format!("BRANCH_{account}:BRANCH_{account}"),
            Self::Down => format!("BRANCH_{account}:wrong"),
        };
        format!("{{ url: \"nats://{login}@{}\", account: {account} }}\n", hub.address())
    }
}

fn account(name: &str) -> String {
    format!("{name} {{ jetstream: enabled, users: [{{user: {name}, password: {name}}}] }}\n")
}

fn accounts(names: impl Iterator<Item = String>) -> String {
    let accounts: String = names.map(|name| account(&name)).collect();
    format!("accounts {{\n{accounts}SYS {{ users: [{{user: sys, password: sys}}] }}\n}}\nsystem_account: SYS\n")
}

fn start_hub(names: &[&str]) -> (Cluster, ReservedPort) {
    support::needs_configured_accounts("an account has one key on all servers");
    let port = ReservedPort::new().unwrap();
    let tenants = || names.iter().flat_map(|name| [(*name).to_owned(), format!("BRANCH_{name}")]);
    let accounts = accounts(tenants().chain(["app".to_owned()])) + "no_auth_user: app";
    let launch = Cluster::launch(Implementation::NatsRs, 1).accounts(accounts).jetstream("domain: all");
    let hub = launch.config_of(0, accept(&port)).start().unwrap();
    for tenant in tenants() {
        create(hub.server(0), &tenant, json!({"name": "HUB"}));
    }
    (hub, port)
}

fn start_leafnode(name: &str, names: &[&str], remotes: &str) -> Server {
    let accounts = accounts(names.iter().map(|name| (*name).to_owned()));
    let config =
        format!("server_name: {name}\nhttp: \"127.0.0.1:@HTTP_PORT@\"\n{accounts}jetstream {{ {EXTENDS} }}\n{remotes}");
    Launch::new(Implementation::NatsRs).config(config).ready_patience(Duration::from_secs(60)).start().unwrap()
}

fn remotes(hub: &ReservedPort, of_accounts: &str) -> String {
    format!("leafnodes {{ remotes: [\n{of_accounts}{{ url: \"nats://sys:sys@{}\", account: SYS }}] }}", hub.address())
}

/// Changes the configuration of a server that does not run.
fn rewrite(server: &Server, change: impl FnOnce(String) -> String) {
    fs::write(server.config_path(), change(fs::read_to_string(server.config_path()).unwrap())).unwrap();
}

fn connect(server: &Server, tenant: &str) -> Client {
    Client::connect(server.address(), tenant).unwrap()
}

/// Waits until a request that changes nothing gets a response for which `holds` is true.
fn wait_for(server: &Server, tenant: &str, request: &str, body: &Value, holds: impl Fn(&Value) -> bool) {
    let check = || {
        let mut client = Client::connect(server.address(), tenant)?;
        client.set_patience(Duration::from_secs(5));
        let response = client.api(request, body)?;
        if holds(&response) { Ok(()) } else { Err(response.to_string().into()) }
    };
    retry(request, check).unwrap_or_else(|error| panic!("{tenant}: {error}\n{}", server.log()));
}

/// Creates a stream with one message, which has the mark of the tenant in its subject.
fn create(server: &Server, tenant: &str, mut config: Value) {
    let name = config["name"].as_str().unwrap().to_owned();
    config["subjects"] = json!([format!("{name}.*")]);
    let mut client = connect(server, tenant);
    client.expect_api(&format!("STREAM.CREATE.{name}"), &config);
    publish(server, tenant, &name, tenant);
}

/// Waits until a stream has a message with this mark.
fn publish(server: &Server, tenant: &str, stream: &str, mark: &str) {
    let mut client = connect(server, tenant);
    let store = || {
        let response = client.request(&format!("{stream}.{mark}"), &[("Nats-Msg-Id", mark)], b"")?;
        if response.status().is_none() && response.json()["seq"].as_u64() > Some(0) {
            Ok(())
        } else {
            Err("not stored".into())
        }
    };
    retry(stream, store).unwrap_or_else(|error| panic!("{tenant}: {error}\n{}", server.log()));
}

/// Waits until a stream has one message with each of these marks, and no other.
fn expect_marks(server: &Server, tenant: &str, stream: &str, marks: &[&str]) {
    let expected = Value::from_iter(marks.iter().map(|mark| (format!("{stream}.{mark}"), 1)));
    let request = format!("STREAM.INFO.{stream}");
    wait_for(server, tenant, &request, &json!({"subjects_filter": ">"}), |info| info["state"]["subjects"] == expected);
}

/// Sends all requests before it reads the responses, so that they wait side by side. Each must get error 10008.
fn expect_unavailable(server: &Server, tenant: &str, requests: &[(&str, Value)]) {
    let mut client = connect(server, tenant);
    let mut send = |request, body: &Value| {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        client.send_request(&format!("$JS.API.{request}"), &[], body.as_bytes()).unwrap()
    };
    let replies: Vec<_> = requests.iter().map(|(request, body)| (request, send(request, body))).collect();
    for (request, reply) in replies {
        let response = client.response(&reply).unwrap().json();
        assert_eq!(response["error"]["err_code"], 10008, "{tenant}, {request}: {response}");
    }
}

/// Starts a leafnode that joins, and has the stream `FILE` in its account `MAIN`.
fn start_member(name: &str, more: &str) -> Server {
    let leafnode = start_leafnode(name, &["MAIN"], more);
    wait_for_health(&leafnode, "\"ok\"");
    create(&leafnode, "MAIN", json!({"name": "FILE"}));
    leafnode
}

/// Waits until `/healthz` names the cause. The leafnode's clients in `MAIN` then reach its stream `FILE`, and none of the hub.
fn expect_offline(leafnode: &Server, cause: &str) {
    wait_for_health(leafnode, cause);
    let requests = [("STREAM.MSG.GET.HUB", json!({"seq": 1})), ("STREAM.DELETE.HUB", Value::Null)];
    expect_unavailable(leafnode, "MAIN", &requests);
    expect_marks(leafnode, "MAIN", "FILE", &["MAIN"]);
}

/// Waits until each side reaches the stream of the other.
fn expect_online(hub: &Server, leafnode: &Server) {
    wait_for_health(leafnode, "\"ok\"");
    expect_marks(leafnode, "MAIN", "HUB", &["MAIN"]);
    expect_marks(hub, "MAIN", "FILE", &["MAIN"]);
}

/// Checks that a tenant of the hub cannot place a stream on the leafnode `L`.
fn expect_no_placement(hub: &Server, tenant: &str) {
    let config = json!({"name": "NEAR", "placement": {"cluster": "L"}});
    let placed = connect(hub, tenant).api("STREAM.CREATE.NEAR", &config).unwrap();
    assert_eq!(placed["error"]["err_code"], 10035, "{placed}");
}

/// Whether the server `far` responds when a user of `near` requests a report about its account.
fn report_crosses(near: &Server, far: &Server, account: &str, kind: &str) -> bool {
    let stranger = connect(far, account);
    let info = stranger.info();
    let mut client = connect(near, account);
    client.send_request(&format!("$SYS.REQ.ACCOUNT.PING.{kind}"), &[], b"").unwrap();
    client.flush().unwrap();
    // This request takes the same way there and back, behind the first.
    let behind = format!("$SYS.REQ.SERVER.{}.CONNZ", info["server_id"].as_str().unwrap());
    let returns = || {
        let response = connect(near, "sys").request(&behind, &[], b"")?;
        if response.status().is_none() { Ok(()) } else { Err("no responders".into()) }
    };
    retry("the connection of the system account", returns).unwrap();
    client.take_unread().unwrap().iter().any(|it| it.json()["server"]["name"] == info["server_name"])
}

fn expect_no_reports(hub: &Server, leafnode: &Server, account: &str) {
    let reports =
        [(hub, leafnode, "CONNZ"), (leafnode, hub, "CONNZ"), (hub, leafnode, "STATZ"), (hub, leafnode, "EVENTS")];
    for (near, far, kind) in reports {
        assert!(!report_crosses(near, far, account, kind), "{kind} of {account}");
    }
}

#[test]
fn an_account_is_offline_while_a_reload_has_left_it_without_its_login() {
    let (hub, port) = start_hub(&["MAIN"]);
    let hub = hub.server(0);
    let with = |remote: Remote| remotes(&port, &remote.config("MAIN", &port));
    let leafnode = start_member("L", &with(Remote::Same));
    let table = [
        (Remote::Other, "rename the account, or run the leafnode without a store"),
        (Remote::Down, "has rejected its login"),
        (Remote::None, "\\\"MAIN\\\" has JetStream and no remote"),
    ];
    let mut before = Remote::Same;
    for (remote, cause) in table {
        reloaded(&leafnode, &with(before), &with(remote));
        expect_offline(&leafnode, cause);
        expect_no_reports(hub, &leafnode, "MAIN");
        before = remote;
    }
    wait_for_log(hub, "its account \"MAIN\" logs in to the hub's account \"BRANCH_MAIN\"");
    reloaded(&leafnode, &with(before), &with(Remote::Same));
    expect_online(hub, &leafnode);
    assert!(report_crosses(hub, &leafnode, "MAIN", "CONNZ"));
}

#[test]
fn an_account_that_a_reload_adds_reaches_the_hub_only_after_its_login() {
    let (hub, port) = start_hub(&["MAIN", "NEW"]);
    let hub = hub.server(0);
    let main = Remote::Same.config("MAIN", &port);
    let leafnode = start_member("L", &remotes(&port, &main));
    let both = account("MAIN") + &account("NEW");
    reloaded(&leafnode, &account("MAIN"), &both);
    expect_unavailable(&leafnode, "NEW", &[("STREAM.DELETE.HUB", Value::Null)]);
    wait_for_health(&leafnode, "\\\"NEW\\\" has JetStream and no remote");
    expect_no_placement(hub, "NEW");
    expect_online(hub, &leafnode);

    reloaded(&leafnode, &both, &account("MAIN"));
    expect_online(hub, &leafnode);

    rewrite(&leafnode, |config| config.replace(&account("MAIN"), &both));
    reloaded(&leafnode, &main, &(main.clone() + &Remote::Same.config("NEW", &port)));
    expect_marks(&leafnode, "NEW", "HUB", &["NEW"]);
    assert_eq!(leafnode.log().matches("Extending JetStream").count(), 1, "the link stays open:\n{}", leafnode.log());
}

#[test]
fn an_account_goes_offline_when_the_hub_gives_its_user_to_another_tenant_and_serves_after_a_restart_without_the_hub() {
    let (mut hub, port) = start_hub(&["MAIN"]);
    let site = "{user: site, password: site}, ";
    let [of_main, of_branch] = ["{user: MAIN,", "{user: BRANCH_MAIN,"];
    reloaded(hub.server(0), of_main, &format!("{site}{of_main}"));
    let remote = Remote::Same.config("MAIN", &port).replace("MAIN:MAIN", "site:site");
    let mut leafnode = start_member("L", &remotes(&port, &remote));

    rewrite(hub.server(0), |config| config.replace(site, ""));
    reloaded(hub.server(0), of_branch, &format!("{site}{of_branch}"));
    expect_offline(&leafnode, "rename the account");

    hub.kill(0).unwrap();
    leafnode.kill().unwrap();
    leafnode.restart().unwrap();
    expect_marks(&leafnode, "MAIN", "FILE", &["MAIN"]);
    hub.restart(0).unwrap();
    expect_offline(&leafnode, "rename the account");
}

#[test]
fn a_login_that_the_hub_rejects_keeps_its_own_account_from_the_hub_and_no_other() {
    let (hub, port) = start_hub(&["MAIN", "NEXT"]);
    let hub = hub.server(0);
    let of_main = "{user: MAIN,";
    let with_site = format!("{{user: site, password: site}}, {of_main}");
    reloaded(hub, of_main, &with_site);
    let remote = Remote::Same.config("MAIN", &port).replace("MAIN:MAIN", "site:site");
    let remotes = remotes(&port, &(remote + &Remote::Same.config("NEXT", &port)));
    let mut leafnode = start_leafnode("L", &["MAIN", "NEXT"], &remotes);
    wait_for_health(&leafnode, "\"ok\"");
    create(&leafnode, "MAIN", json!({"name": "FILE"}));

    reloaded(hub, &with_site, of_main);
    expect_offline(&leafnode, "has rejected its login");
    expect_marks(&leafnode, "NEXT", "HUB", &["NEXT"]);
    create(&leafnode, "NEXT", json!({"name": "FILE"}));
    // The hub may have given the name to another tenant by now.
    expect_no_placement(hub, "MAIN");
    let requests = [
        ("STREAM.MSG.GET.FILE", json!({"seq": 1})),
        ("STREAM.PURGE.FILE", Value::Null),
        ("STREAM.UPDATE.FILE", json!({"name": "FILE", "placement": {"cluster": "C"}})),
        ("STREAM.DELETE.FILE", Value::Null),
    ];
    expect_unavailable(hub, "MAIN", &requests);
    let listed = connect(hub, "MAIN").expect_api("STREAM.LIST", &Value::Null);
    assert_eq!(listed["streams"].as_array().map(Vec::len), Some(1), "{listed}");

    leafnode.kill().unwrap();
    leafnode.restart().unwrap();
    let newcomer = start_leafnode("M", &["MAIN", "NEXT"], &remotes);
    expect_marks(&leafnode, "NEXT", "HUB", &["NEXT"]);
    expect_marks(&newcomer, "NEXT", "FILE", &["NEXT"]);
    expect_marks(&leafnode, "MAIN", "FILE", &["MAIN"]);

    reloaded(hub, of_main, &with_site);
    expect_online(hub, &leafnode);
}

#[test]
fn a_server_of_the_hub_without_jetstream_and_domain_counts_for_the_same_name_and_admits_no_other() {
    support::needs_configured_accounts("an account has one key on all servers");
    let [port, plain_port] = [(); 2].map(|()| ReservedPort::new().unwrap());
    let accounts = accounts(["MAIN", "BRANCH_MAIN", "app"].map(str::to_owned).into_iter()) + "no_auth_user: app";
    let launch = Cluster::launch(Implementation::NatsRs, 3).accounts(accounts).jetstream("domain: all");
    let cluster =
        launch.without_jetstream(2).config_of(0, accept(&port)).config_of(2, accept(&plain_port)).start().unwrap();
    let hub = cluster.server(0);
    create(hub, "MAIN", json!({"name": "HUB"}));
    let [same, other] = [Remote::Same, Remote::Other].map(|remote| remote.config("MAIN", &plain_port));
    let leafnode = start_member("L", &remotes(&port, &same));
    expect_online(hub, &leafnode);
    reloaded(&leafnode, &same, &other);
    expect_offline(&leafnode, "rename the account");
    let response = connect(hub, "BRANCH_MAIN").request("FILE.BRANCH_MAIN", &[], b"").unwrap();
    assert_eq!(response.status(), Some(503));
}

#[test]
fn a_server_of_a_leafnode_cluster_does_not_connect_the_streams_of_its_neighbour_to_another_tenant() {
    let (hub, port) = start_hub(&["MAIN"]);
    let hub = hub.server(0);
    let routes = [(); 2].map(|()| ReservedPort::new().unwrap());
    let urls = routes.each_ref().map(|route| format!("nats://{}", route.address()));
    let with = |remote: Remote| remotes(&port, &remote.config("MAIN", &port));
    let config = |at: usize| {
        let cluster = format!("cluster {{ name: E, listen: \"{}\", routes: {urls:?} }}", routes[at].address());
        format!("{cluster}\n{}", with(Remote::Same))
    };
    let keeper = start_member("L1", &config(0));
    let neighbour = start_leafnode("L2", &["MAIN"], &config(1));
    wait_for_health(&neighbour, "\"ok\"");

    reloaded(&neighbour, &with(Remote::Same), &with(Remote::Other));
    expect_offline(&neighbour, "rename the account");
    let response = connect(hub, "BRANCH_MAIN").request("FILE.BRANCH_MAIN", &[], b"").unwrap();
    assert_eq!(response.status(), Some(503));
    expect_online(hub, &keeper);

    reloaded(&neighbour, &with(Remote::Other), &with(Remote::Same));
    expect_online(hub, &neighbour);
}

#[test]
fn a_server_that_is_refused_keeps_its_streams_and_one_that_waits_joins_with_them() {
    let (hub, port) = start_hub(&["NONE", "OTHER", "TWIN", "DOWN"]);
    let (hub, port) = (hub.server(0), &port);
    // Another installation with the same domain, which has a tenant of the same name too.
    let twin_port = ReservedPort::new().unwrap();
    let route = ReservedPort::new().unwrap();
    let cluster = format!("cluster {{ name: T, listen: \"{0}\", routes: [\"nats://{0}\"] }}", route.address());
    let _twin = start_leafnode("T", &["TWIN"], &format!("{cluster}\n{}", accept(&twin_port)));
    let table = [
        ("NONE", String::new(), Some("has JetStream and no remote")),
        ("OTHER", Remote::Other.config("OTHER", port), Some("rename the account")),
        ("TWIN", Remote::Same.config("TWIN", &twin_port), Some("leads to that hub")),
        ("DOWN", Remote::Down.config("DOWN", port), None),
    ];
    std::thread::scope(|scope| {
        for (account, remote, refusal) in table {
            scope.spawn(move || {
                let mut leafnode = start_leafnode(account, &[account], "");
                create(&leafnode, account, json!({"name": "SALES"}));
                leafnode.stop().unwrap();
                rewrite(&leafnode, |old| old + &remotes(port, &remote));
                leafnode.restart().unwrap();
                if let Some(cause) = refusal {
                    wait_for_conflict(&leafnode, cause);
                    expect_marks(&leafnode, account, "SALES", &[account]);
                } else {
                    wait_for_health(&leafnode, "waits until the remote");
                }
                expect_no_reports(hub, &leafnode, account);
                let listed = connect(hub, account).expect_api("STREAM.NAMES", &Value::Null);
                assert_eq!(listed["streams"], json!(["HUB"]), "{account}");
                if refusal.is_none() {
                    reloaded(&leafnode, &remote, &Remote::Same.config(account, port));
                    expect_marks(hub, account, "SALES", &[account]);
                }
            });
        }
    });
}

#[test]
fn a_leafnode_cluster_joins_when_a_reload_adds_the_remote_of_its_system_account() {
    let (hub, port) = start_hub(&["MAIN"]);
    let route = ReservedPort::new().unwrap();
    let cluster = format!("cluster {{ name: E, listen: \"{0}\", routes: [\"nats://{0}\"] }}", route.address());
    let main = Remote::Same.config("MAIN", &port);
    let without_system = format!("leafnodes {{ remotes: [{main}] }}");
    let leafnode = start_leafnode("L", &["MAIN"], &format!("{cluster}\n{without_system}"));
    wait_for_log(hub.server(0), "Leafnode connection created for account: MAIN");
    wait_for_health(&leafnode, "\"ok\"");
    reloaded(&leafnode, &without_system, &remotes(&port, &main));
    expect_marks(&leafnode, "MAIN", "HUB", &["MAIN"]);
}

#[test]
fn the_hub_reaches_nothing_of_a_local_account_without_jetstream_and_deletes_none_of_its_files() {
    let (hub, port) = start_hub(&["MAIN"]);
    let hub = hub.server(0);
    let main = Remote::Same.config("MAIN", &port);
    let mut leafnode = start_member("L", &remotes(&port, &main));
    // The site turns out to belong to the branch. Its stream is still filed under the hub's `MAIN`.
    leafnode.stop().unwrap();
    let local = account("MAIN").replace("jetstream: enabled, ", "") + &account("BRANCH_MAIN");
    let branch = Remote::Same.config("BRANCH_MAIN", &port);
    rewrite(&leafnode, |config| config.replace(&account("MAIN"), &local).replace(&main, &branch));
    leafnode.restart().unwrap();
    expect_marks(&leafnode, "BRANCH_MAIN", "HUB", &["BRANCH_MAIN"]);
    expect_no_reports(hub, &leafnode, "MAIN");

    expect_no_placement(hub, "MAIN");
    connect(hub, "MAIN").api("STREAM.DELETE.FILE", &Value::Null).unwrap();
    wait_for_log(&leafnode, "Stream 'MAIN > FILE' does not follow the cluster and keeps its files");
    assert!(leafnode.folder().join("store/jetstream/MAIN/streams/FILE/msgs/1.blk").is_file());
}

#[test]
fn a_leafnode_without_a_store_or_with_its_own_domain_may_use_other_names() {
    let (hub, port) = start_hub(&["MAIN"]);
    let remotes = remotes(&port, &Remote::Other.config("MAIN", &port));
    let table = [("L1", "enabled: false, domain: all"), ("L2", "store_dir: \"@DIR@/store\", domain: site")];
    for (name, jetstream) in table {
        let accounts = accounts(["MAIN".to_owned()].into_iter());
        let config = format!("server_name: {name}\n{accounts}jetstream {{ {jetstream} }}\n{remotes}");
        let leafnode = Launch::new(Implementation::NatsRs).config(config).start().unwrap();
        publish(&leafnode, "MAIN", "HUB", name);
    }
    expect_marks(hub.server(0), "BRANCH_MAIN", "HUB", &["BRANCH_MAIN", "L1", "L2"]);
}
