//! The name of an account crosses the link between a leafnode and its hub only if it means the same tenant on both sides.
//!
//! The hub has two tenants for each account `X` of the leafnode: its own `X`, and `BRANCH_X`. Each has the stream `HUB`, and marks
//! its messages with its name. One leafnode has an account for each state of a remote, so that all share the servers and the waits.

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
    /// A reload has removed it.
    Removed,
}

impl Remote {
    fn is_shared(self) -> bool {
        matches!(self, Self::None | Self::Same)
    }

    fn config(self, account: &str, hub: &ReservedPort) -> String {
        let login = match self {
            Self::None | Self::Removed => return String::new(),
            Self::Same => format!("{account}:{account}"),
            Self::Other => format!("BRANCH_{account}:BRANCH_{account}"),
            Self::Down => format!("BRANCH_{account}:wrong"),
        };
        format!("{{ url: \"nats://{login}@{}\", account: {account} }}\n", hub.address())
    }
}

/// The accounts, with their remotes after the join, after a reload, and after a restart.
const TABLE: [(&str, [Remote; 3]); 10] = [
    ("NONE", [Remote::None; 3]),
    ("SAME", [Remote::Same; 3]),
    ("OTHER", [Remote::Other; 3]),
    ("DOWN", [Remote::Down; 3]),
    ("REMOVED", [Remote::Down, Remote::Removed, Remote::None]),
    ("REMOVED_SAME", [Remote::Same, Remote::Removed, Remote::None]),
    ("REMOVED_OTHER", [Remote::Other, Remote::Removed, Remote::None]),
    ("CHANGED", [Remote::Same, Remote::Other, Remote::Other]),
    ("LOST", [Remote::Same, Remote::Down, Remote::Down]),
    ("LATE", [Remote::Same, Remote::Same, Remote::Other]),
];

fn accounts(names: impl Iterator<Item = String>) -> String {
    let account = |name| format!("{name} {{ jetstream: enabled, users: [{{user: {name}, password: {name}}}] }}\n");
    let accounts: String = names.map(account).collect();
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

/// One account of the leafnode in one phase.
struct Row<'a> {
    hub: &'a Server,
    leafnode: &'a Server,
    account: &'a str,
    remote: Remote,
    phase: usize,
}

impl Row<'_> {
    fn branch(&self) -> String {
        format!("BRANCH_{}", self.account)
    }

    fn check_requests_to_hub(&self) {
        match self.remote {
            Remote::None | Remote::Same => expect_marks(self.leafnode, self.account, "HUB", &[self.account]),
            Remote::Other => expect_marks(self.leafnode, self.account, "HUB", &[&self.branch()]),
            Remote::Down | Remote::Removed => {
                let requests = [("STREAM.MSG.GET.HUB", json!({"seq": 1})), ("STREAM.DELETE.HUB", Value::Null)];
                expect_unavailable(self.leafnode, self.account, &requests);
            }
        }
    }

    /// Users on each side request reports about their account, and all servers that the request reaches respond.
    fn check_reports(&self) {
        let Self { hub, leafnode, account, remote, .. } = *self;
        let reports =
            [(hub, leafnode, "CONNZ"), (leafnode, hub, "CONNZ"), (hub, leafnode, "STATZ"), (hub, leafnode, "EVENTS")];
        for (near, far, kind) in reports {
            let stranger = connect(far, account);
            let info = stranger.info();
            // The far server may also respond about the account that the remote logs in to.
            let is_of_stranger = |report: Value| {
                let mut connections = report["data"]["connections"].as_array().into_iter().flatten();
                report["server"]["name"] == info["server_name"]
                    && (kind != "CONNZ" || connections.any(|it| it["cid"] == info["client_id"]))
            };
            let crosses = || {
                let mut client = connect(near, account);
                client.send_request(&format!("$SYS.REQ.ACCOUNT.PING.{kind}"), &[], b"").unwrap();
                client.flush().unwrap();
                // This request takes the same way there and back, behind the first.
                let behind = format!("$SYS.REQ.SERVER.{}.CONNZ", info["server_id"].as_str().unwrap());
                assert_eq!(connect(near, "sys").request(&behind, &[], b"").unwrap().status(), None);
                client.take_unread().unwrap().iter().any(|it| is_of_stranger(it.json()))
            };
            if remote.is_shared() {
                retry("the report", || if crosses() { Ok(()) } else { Err(account.into()) }).unwrap();
            } else {
                assert!(!crosses(), "{kind} of {account}");
            }
        }
    }

    /// The hub's account of the same name places one stream on the leafnode, and moves another there.
    fn check_placement(&self) {
        let Self { hub, leafnode, account, remote, phase } = *self;
        let mut tenant = connect(hub, account);
        let placed = format!("PLACED{phase}");
        let created =
            tenant.api(&format!("STREAM.CREATE.{placed}"), &json!({"name": placed, "placement": {"cluster": "L"}}));
        let expected = if remote.is_shared() { Value::Null } else { json!(10035) };
        assert_eq!(created.unwrap()["error"]["err_code"], expected, "{account} in phase {phase}");

        let moved = format!("MOVED{phase}");
        create(hub, account, json!({"name": moved}));
        let config = json!({"name": moved, "subjects": [format!("{moved}.*")], "placement": {"cluster": "L"}});
        tenant.api(&format!("STREAM.UPDATE.{moved}"), &config).unwrap();
        if remote.is_shared() {
            let has_arrived = |info: &Value| info["cluster"]["leader"] == "L" && info["cluster"]["replicas"].is_null();
            wait_for(hub, account, &format!("STREAM.INFO.{moved}"), &Value::Null, has_arrived);
        } else {
            wait_for_log(leafnode, &format!("Stream '{account} > {moved}' does not follow the cluster"));
            let response = connect(leafnode, account).request(&format!("{moved}.{}", self.branch()), &[], b"").unwrap();
            assert_eq!(response.status(), Some(503), "{account} in phase {phase}");
        }
        expect_marks(hub, account, &moved, &[account]);
        // The tenant is not stuck with a move that the leafnode refuses.
        tenant.expect_api(&format!("STREAM.DELETE.{moved}"), &Value::Null);
    }

    /// The leafnode has got the streams `FILE` and `MEMORY` while the name was the same.
    fn check_earlier_streams(&self) {
        let Self { hub, leafnode, account, remote, .. } = *self;
        if remote.is_shared() {
            return expect_marks(hub, account, "FILE", &[account]);
        }
        // The hub learns of the leafnode's state a moment later.
        let is_refused = |response: &Value| response["error"]["err_code"] == 10008;
        wait_for(hub, account, "STREAM.PEER.REMOVE.FILE", &json!({"peer": "nobody"}), is_refused);
        let mut tenant = connect(hub, account);
        let direct_get = tenant.send_request("$JS.API.DIRECT.GET.FILE", &[], br#"{"seq":1}"#).unwrap();
        let config = |more: &str, value: Value| json!({"name": "FILE", "subjects": ["FILE.*"], more: value});
        let requests = [
            ("STREAM.MSG.GET.FILE", json!({"seq": 1})),
            ("STREAM.PURGE.FILE", Value::Null),
            // A source or a mirror begins with this request.
            ("CONSUMER.CREATE.FILE", json!({"stream_name": "FILE", "config": {"deliver_subject": "copy"}})),
            ("STREAM.UPDATE.FILE", config("placement", json!({"cluster": "C"}))),
            ("STREAM.UPDATE.FILE", config("max_age", json!(100_000_000))),
            ("STREAM.DELETE.FILE", Value::Null),
        ];
        expect_unavailable(hub, account, &requests);
        assert_eq!(tenant.response(&direct_get).unwrap().status(), Some(503), "{account}");
        let list = tenant.expect_api("STREAM.LIST", &json!({"subject": "FILE.*"}));
        assert!(list["offline"]["FILE"].is_string() && list["streams"][0].is_null(), "{account}: {list}");
        if remote == Remote::Other {
            for (server, user) in [(leafnode, account), (hub, self.branch().as_str())] {
                let response = connect(server, user).request(&format!("FILE.{}", self.branch()), &[], b"").unwrap();
                assert_eq!(response.status(), Some(503), "{account}");
            }
        } else {
            expect_marks(leafnode, account, "FILE", &[account]);
            publish(leafnode, account, "MEMORY", account);
        }
    }
}

#[test]
fn no_crossing_reaches_another_tenant_in_any_state_of_a_remote() {
    let names = TABLE.map(|(name, _)| name);
    let (hub, port) = start_hub(&names);
    let hub = hub.server(0);
    let in_phase =
        |phase: usize| remotes(&port, &TABLE.map(|(account, remotes)| remotes[phase].config(account, &port)).concat());
    let mut leafnode = start_leafnode("L", &names, &in_phase(0));
    for phase in 0..3 {
        if phase == 1 {
            reloaded(&leafnode, &in_phase(0), &in_phase(1));
        } else if phase == 2 {
            leafnode.kill().unwrap();
            rewrite(&leafnode, |config| config.replace(&in_phase(1), &in_phase(2)));
            leafnode.restart().unwrap();
        }
        wait_for_health(&leafnode, "\"ok\"");
        std::thread::scope(|scope| {
            for (account, remotes) in TABLE {
                let row = Row { hub, leafnode: &leafnode, account, remote: remotes[phase], phase };
                scope.spawn(move || {
                    if remotes[0] == Remote::Other && row.remote == Remote::Removed {
                        // The branch's connection carries requests until it has closed.
                        let is_refused = |info: &Value| info["error"]["err_code"] == 10008;
                        wait_for(row.leafnode, account, "STREAM.INFO.HUB", &Value::Null, is_refused);
                    }
                    row.check_requests_to_hub();
                    if remotes[0] == Remote::Same && phase == 0 {
                        create(row.leafnode, account, json!({"name": "FILE", "allow_direct": true}));
                        create(row.leafnode, account, json!({"name": "MEMORY", "storage": "memory"}));
                    } else if remotes[0] == Remote::Same {
                        row.check_earlier_streams();
                    }
                    row.check_placement();
                    row.check_reports();
                });
            }
        });
        if phase == 1 {
            let log = leafnode.log();
            let named: Vec<_> = log.lines().filter(|line| line.contains("an account without a remote")).collect();
            assert!(matches!(named[..], [line] if line.ends_with("of the same name: NONE")), "{log}");
        }
    }

    // With its former login, each account has its stream again, and no message of the branch has entered it.
    let same = names.map(|account| Remote::Same.config(account, &port)).concat();
    reloaded(&leafnode, &in_phase(2), &remotes(&port, &same));
    for (account, _) in TABLE.iter().filter(|(_, remotes)| remotes[0] == Remote::Same) {
        expect_marks(hub, account, "FILE", &[account]);
    }
    for tenant in names.iter().flat_map(|name| [(*name).to_owned(), format!("BRANCH_{name}")]) {
        expect_marks(hub, &tenant, "HUB", &[&tenant]);
    }

    // Without its hub, the leafnode cannot confirm any name, and still serves the streams that it had.
    let nowhere = ReservedPort::new().unwrap();
    leafnode.stop().unwrap();
    rewrite(&leafnode, |config| config.replace(&port.address().to_string(), &nowhere.address().to_string()));
    leafnode.restart().unwrap();
    expect_marks(&leafnode, "SAME", "FILE", &["SAME"]);
    publish(&leafnode, "SAME", "MEMORY", "SAME");
}

#[test]
fn another_tenant_does_not_reach_a_stream_through_a_neighbour_in_a_cluster_of_leafnodes() {
    let (hub, port) = start_hub(&["MAIN"]);
    let hub = hub.server(0);
    let routes = [(); 2].map(|()| ReservedPort::new().unwrap());
    let urls = routes.each_ref().map(|route| format!("nats://{}", route.address()));
    let with = |remote: Remote| remotes(&port, &remote.config("MAIN", &port));
    let start = |name, at: usize| {
        let cluster = format!("cluster {{ name: E, listen: \"{}\", routes: {urls:?} }}", routes[at].address());
        start_leafnode(name, &["MAIN"], &format!("{cluster}\n{}", with(Remote::Same)))
    };
    let keeper = start("L1", 0);
    wait_for_health(&keeper, "\"ok\"");
    wait_for(&keeper, "MAIN", "STREAM.INFO.HUB", &Value::Null, |info| info["error"].is_null());
    create(&keeper, "MAIN", json!({"name": "FILE"}));
    let neighbour = start("L2", 1);
    wait_for_health(&neighbour, "\"ok\"");
    reloaded(&keeper, &with(Remote::Same), &with(Remote::Down));
    reloaded(&neighbour, &with(Remote::Same), &with(Remote::Other));

    // The hub sends the neighbour only what its own clients want.
    let mut listener = connect(&neighbour, "MAIN");
    listener.subscribe("FILE.BRANCH_MAIN").unwrap();
    let mut branch = connect(hub, "BRANCH_MAIN");
    let arrives = || {
        branch.publish("FILE.BRANCH_MAIN", "", &[], b"")?;
        branch.flush()?;
        if listener.take_unread()?.is_empty() { Err("nothing has arrived".into()) } else { Ok(()) }
    };
    retry("a message of the branch", arrives).unwrap_or_else(|error| panic!("{error}\n{}", neighbour.log()));
    // This one takes the route to the stream, behind those of the branch.
    publish(&neighbour, "MAIN", "FILE", "LOCAL");

    reloaded(&keeper, &with(Remote::Down), &with(Remote::Same));
    expect_marks(hub, "MAIN", "FILE", &["MAIN", "LOCAL"]);
}

#[test]
fn a_server_joins_with_its_streams_only_under_a_name_that_the_hub_shares() {
    let table: [(&str, &[Remote]); 4] = [
        ("NONE", &[Remote::None]),
        ("OTHER", &[Remote::Other]),
        ("SAME", &[Remote::Down, Remote::Removed, Remote::Same]),
        ("CHANGED", &[Remote::Down, Remote::Other]),
    ];
    let (hub, port) = start_hub(&table.map(|(name, _)| name));
    let (hub, port) = (hub.server(0), &port);
    std::thread::scope(|scope| {
        for (account, states) in table {
            scope.spawn(move || {
                let config = |remote: Remote| remotes(port, &remote.config(account, port));
                let mut leafnode = start_leafnode(account, &[account], "");
                create(&leafnode, account, json!({"name": "SALES"}));
                leafnode.stop().unwrap();
                rewrite(&leafnode, |old| old + &config(states[0]));
                leafnode.restart().unwrap();
                for (step, remote) in states.iter().enumerate() {
                    if step > 0 {
                        reloaded(&leafnode, &config(states[step - 1]), &config(*remote));
                    }
                    match remote {
                        Remote::None | Remote::Same => {
                            expect_marks(hub, account, "SALES", &[account]);
                            continue;
                        }
                        Remote::Other => {
                            wait_for_conflict(&leafnode, "give it another domain");
                            expect_marks(&leafnode, account, "SALES", &[account]);
                        }
                        Remote::Down | Remote::Removed => wait_for_health(&leafnode, "waits until the remote"),
                    }
                    let listed = connect(hub, account).expect_api("STREAM.NAMES", &Value::Null);
                    assert_eq!(listed["streams"], json!(["HUB"]), "{account} with {remote:?}");
                }
            });
        }
    });
}
