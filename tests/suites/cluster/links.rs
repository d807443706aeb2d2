//! The connections between JetStream servers: logins and TLS, other kinds of servers, other clusters, gateways.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::{Value, json};
use support::{
    Client, Cluster, Implementation, Launch, Peer, Proxy, ReservedPort, Server, TestAuthority, retry, tested_servers,
};

use crate::cluster::conditions::{create, expect_messages, store};
use crate::cluster::load::Finish;

const JETSTREAM: &str = "jetstream { store_dir: \"@DIR@/store\" }";

/// A server whose configuration a test writes itself.
struct Place {
    name: String,
    ports: [ReservedPort; 4],
}

impl Place {
    fn new(name: &str) -> Self {
        Self { name: name.to_owned(), ports: [(); 4].map(|()| ReservedPort::new().unwrap()) }
    }

    fn route(&self) -> String {
        self.ports[2].address().to_string()
    }

    fn gateway(&self) -> String {
        self.ports[3].address().to_string()
    }

    /// The block `cluster`, with routes to `others` whose URLs begin with `login`.
    fn cluster(&self, name: &str, others: &[&Self], login: &str, more: &str) -> String {
        let routes: Vec<_> = others.iter().map(|other| format!("nats://{login}{}", other.route())).collect();
        format!("cluster {{ name: {name}, listen: {:?}, routes: {routes:?}\n{more}\n}}", self.route())
    }

    fn launch(&self, implementation: Implementation, blocks: &[&str]) -> Launch {
        let config = format!("server_name: {}\nhttp: \"127.0.0.1:@HTTP_PORT@\"\n{}", self.name, blocks.join("\n"));
        let launch = Launch::new(implementation).config(config).ready_patience(Duration::from_secs(60));
        launch.reserved_ports(self.ports[0].address().port(), self.ports[1].address().port())
    }

    fn start(&self, blocks: &[&str]) -> Server {
        self.launch(Implementation::NatsRs, blocks).start().unwrap()
    }
}

fn connect(server: &Server) -> Client {
    Client::connect(server.address(), "").unwrap()
}

fn api(server: &Server, request: &str, body: &Value) -> Value {
    let attempt = || {
        let mut client = connect(server);
        client.set_patience(Duration::from_secs(3));
        let response = client.api(request, body)?;
        if response["error"].is_null() && response["type"].is_string() {
            Ok(response)
        } else {
            Err(response.to_string().into())
        }
    };
    retry(request, attempt).unwrap_or_else(|error| panic!("{error}\n{}", server.log()))
}

fn replicated(name: &str) -> Value {
    json!({"name": name, "subjects": [name], "num_replicas": 3})
}

pub fn wait_for_log(server: &Server, text: &str) {
    retry(text, || if server.log().contains(text) { Ok(()) } else { Err(server.log().into()) }).unwrap();
}

fn wait_for_routes(server: &Server, count: u64) {
    let counted = || {
        let routez = server.monitor("/routez")?.json()?;
        let varz = server.monitor("/varz")?.json()?;
        if routez["num_routes"] == count && varz["routes"] == count { Ok(()) } else { Err(routez.to_string().into()) }
    };
    retry("the routes", counted).unwrap();
}

#[test]
fn replication_uses_the_login_and_tls_of_routes_and_is_not_listed_as_a_route() {
    let (authority, folder) = (TestAuthority::new("authority").unwrap(), tempfile::tempdir().unwrap());
    let (certificate, key) = authority.issue("server", &["127.0.0.1"]).unwrap().write_to(folder.path(), "own").unwrap();
    let trusted = folder.path().join("ca.pem");
    std::fs::write(&trusted, authority.certificate_pem()).unwrap();
    let more = format!(
        "compression: s2_fast\nauthorization {{ user: r, password: secret, timeout: 60 }}
        tls {{ cert_file: {certificate:?}, key_file: {key:?}, ca_file: {trusted:?}, timeout: 60 }}"
    );
    // The second and the third server only learn of each other by gossip.
    let places = ["A", "B", "C"].map(Place::new);
    let mut servers =
        places.each_ref().map(|it| it.start(&[&it.cluster("C", &[&places[0]], "r:secret@", &more), JETSTREAM]));
    api(&servers[1], "STREAM.CREATE.S", &replicated("S"));
    store(&servers[2], "S", 1..=3);
    servers.iter().for_each(|server| wait_for_routes(server, 8));
    let all_current = || {
        let replicas = api(&servers[1], "STREAM.INFO.S", &Value::Null)["cluster"]["replicas"].clone();
        let meta = servers[1].monitor("/healthz")?.status == 200 && servers[2].monitor("/healthz")?.status == 200;
        if meta && (0..2).all(|at| replicas[at]["current"] == true) { Ok(()) } else { Err(replicas.to_string().into()) }
    };
    retry("all replicas", all_current).unwrap();
    servers[0].stop().unwrap();
    store(&servers[2], "S", 4..=6);
}

#[test]
fn a_cluster_forms_through_a_balancer_that_leads_to_one_server_or_to_all() {
    for count in [1, 3] {
        let (places, balancer) = (["A", "B", "C"].map(Place::new), Place::new("balancer"));
        let targets = places[..count].iter().map(|place| place.ports[2].address()).collect();
        let _proxy = Proxy::balance(balancer.ports[2].address(), targets).unwrap();
        let servers =
            places.each_ref().map(|place| place.start(&[&place.cluster("C", &[&balancer], "", ""), JETSTREAM]));
        servers.iter().for_each(|server| wait_for_routes(server, 8));
        api(&servers[0], "STREAM.CREATE.S", &replicated("S"));
        store(&servers[2], "S", 1..=3);
    }
}

#[test]
fn a_cluster_needs_routes() {
    for implementation in tested_servers() {
        let place = Place::new("A");
        let error = place.launch(implementation, &[&place.cluster("C", &[], "", ""), JETSTREAM]).start().err().unwrap();
        assert!(error.to_string().contains("JetStream cluster requires configured routes"), "{error}");
    }
}

#[test]
fn servers_without_jetstream_pass_it_on_and_a_nats_server_with_it_is_rejected() {
    let places = ["A", "B", "C"].map(Place::new);
    let members = places.each_ref();
    let config = |place: &Place| place.cluster("C", &members, "", "");
    let servers = members.map(|place| place.start(&[&config(place), JETSTREAM]));
    api(&servers[0], "STREAM.CREATE.S", &replicated("S"));

    let others = ["plain-go", "plain-rs", "go"].map(Place::new);
    let plain_go = others[0].launch(Implementation::NatsServer, &[&config(&others[0])]).start().unwrap();
    let plain = others[1].start(&[&config(&others[1])]);
    store(&plain_go, "S", 1..=2);
    store(&plain, "S", 3..=4);
    for server in [&plain_go, &plain] {
        assert_eq!(api(server, "STREAM.INFO.S", &Value::Null)["state"]["messages"], 4);
    }
    drop((plain_go, plain));

    let go = others[2].launch(Implementation::NatsServer, &[&config(&others[2]), JETSTREAM]).start().unwrap();
    for server in servers.iter().chain([&go]) {
        wait_for_log(server, "is a nats-server with JetStream, which cannot replicate");
    }
    // Its further attempts are refused before the INFO that it would gossip. The error then names it by its ID.
    let id = go.monitor("/varz").unwrap().json().unwrap()["server_id"].clone();
    wait_for_log(&go, &format!("Server {id} is a nats-server with JetStream"));
    servers.iter().for_each(|server| wait_for_routes(server, 8));
    store(&servers[1], "S", 5..=6);
}

#[test]
fn a_server_of_another_jetstream_cluster_is_rejected_and_keeps_its_streams() {
    let places = ["A", "B"].map(Place::new);
    let mut servers = places.each_ref().map(|place| place.start(&[&place.cluster("C", &[place], "", ""), JETSTREAM]));
    for (server, count) in servers.iter().zip([2, 3]) {
        api(server, "STREAM.CREATE.S", &json!({"name": "S", "subjects": ["S"]}));
        store(server, "S", 1..=count);
    }
    servers[1].stop().unwrap();
    let config = std::fs::read_to_string(servers[1].config_path()).unwrap();
    let [first, second] = places.each_ref().map(|place| format!("nats://{}", place.route()));
    std::fs::write(servers[1].config_path(), config.replace(&second, &first)).unwrap();
    servers[1].restart().unwrap();
    for server in &servers {
        wait_for_log(server, "belongs to another JetStream cluster; correct its routes");
    }
    for (server, count) in servers.iter().zip([2, 3]) {
        wait_for_routes(server, 0);
        let own_count = || {
            let state = &api(server, "STREAM.INFO.S", &Value::Null)["state"];
            if state["messages"] == count { Ok(()) } else { Err(state.to_string().into()) }
        };
        retry("the server's own stream", own_count).unwrap();
    }
}

#[test]
fn bad_frames_and_frames_without_a_login_close_only_their_connection() {
    let place = Place::new("A");
    let login = "authorization { user: r, password: secret, timeout: 60 }";
    let server = place.start(&[&place.cluster("C", &[&place], "r:secret@", login), JETSTREAM]);
    let info =
        json!({"server_id": "X", "server_name": "X", "proto": 3, "cluster": "C", "frames": 1, "route_frames": "log"});
    let connect =
        |pass: &str| format!("CONNECT {}\r\n", json!({"user": "r", "pass": pass, "name": "X", "cluster": "C"}));
    let exchange = |connect: &str, frames: &[u8]| {
        let mut peer = Peer::open(place.ports[2].address()).unwrap();
        peer.set_patience(Duration::from_secs(60));
        assert_eq!(peer.info().unwrap()["frames"], 1);
        peer.send([connect.as_bytes(), format!("INFO {info}\r\n").as_bytes(), frames].concat()).unwrap();
        String::from_utf8_lossy(&peer.read_to_close().unwrap()).into_owned()
    };
    for connect in [String::new(), connect("wrong")] {
        assert_eq!(exchange(&connect, b""), "-ERR 'Authorization Violation'\r\n");
    }
    let join = [4, 0, 1, 1];
    let nameless = [b"NRF 1 8\r\n", &crc32c::crc32c(&join).to_le_bytes()[..], &join].concat();
    let cases: [(&[u8], &str); 5] = [
        (b"NRF 1 5\r\nabcde", "the frame has a wrong checksum"),
        (b"NRF 9 0\r\n", "a frame of the unknown kind 9"),
        (b"NRF 1 999999999\r\n", "maximum payload exceeded: 999999999"),
        (&nameless, "its first frame does not say who it is"),
        (b"RS+ $G x\r\n", "has sent messages or interest"),
    ];
    for (frames, logged) in cases {
        exchange(&connect("secret"), frames);
        wait_for_log(&server, logged);
    }
    api(&server, "STREAM.CREATE.S", &json!({"name": "S", "subjects": ["S"]}));
    store(&server, "S", 1..=1);
}

#[test]
fn a_follower_that_reads_nothing_does_not_hold_up_its_leader_and_catches_up() {
    // Appends are dropped once 16 MiB wait, beyond what the sockets hold.
    let count = test_size::size(4, 96, 96);
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let leader = create(&cluster, "S");
    let follower = cluster.other_than(leader);
    cluster.pause(follower).unwrap();
    for seq in 1..=count {
        crate::cluster::conditions::store_one(cluster.server(leader), "S", seq, 512 << 10);
    }
    cluster.resume(follower).unwrap();
    expect_messages(&cluster, "S", count);
}

#[test]
fn two_clusters_with_gateways_share_one_jetstream() {
    let (east, west) = (["E1", "E2", "E3"].map(Place::new), ["W1", "W2", "W3"].map(Place::new));
    // Only the first server of each cluster is configured as its gateway.
    let gateways = json!([
        {"name": "east", "url": format!("nats://g:secret@{}", east[0].gateway())},
        {"name": "west", "url": format!("nats://g:secret@{}", west[0].gateway())},
    ]);
    let start = |name: &str, places: &[Place; 3]| {
        places.each_ref().map(|place| {
            let (listen, login) = (place.gateway(), "authorization { user: g, password: secret, timeout: 60 }");
            let gateway = format!("gateway {{ name: {name}, listen: {listen:?}, gateways: {gateways}\n{login} }}");
            place.start(&[&place.cluster(name, &places.each_ref(), "", ""), &gateway, JETSTREAM])
        })
    };
    let ([_first, mut restarted, third], mut west) = (start("east", &east), start("west", &west));
    let placed = |cluster: &str| {
        let mut config = replicated("S");
        config["placement"] = json!({"cluster": cluster});
        config
    };
    let wait_in = |cluster: &str| {
        let arrived = || {
            let info = api(&third, "STREAM.INFO.S", &Value::Null)["cluster"].clone();
            let replicas = info["replicas"].as_array().cloned().unwrap_or_default();
            let names =
                replicas.iter().filter(|it| it["current"] == true).map(|it| &it["name"]).chain([&info["leader"]]);
            let count = names
                .filter(|name| name.as_str().is_some_and(|name| name[..1].eq_ignore_ascii_case(&cluster[..1])))
                .count();
            if count == 3 && replicas.len() == 2 { Ok(()) } else { Err(info.to_string().into()) }
        };
        retry(cluster, arrived).unwrap();
    };
    api(&restarted, "STREAM.CREATE.S", &placed("west"));
    wait_in("west");
    store(&third, "S", 1..=3);
    assert_eq!(api(&west[1], "STREAM.NAMES", &Value::Null)["streams"], json!(["S"]));

    // With a wrong password in the URL, a server has replication links to the other cluster, but no gateway for its clients.
    // With an account that only it pins, it lacks the route by which responses come from the server that the other cluster has dialled.
    let config = std::fs::read_to_string(restarted.config_path()).unwrap();
    let mistakes = [
        ("g:secret@", "g:wrong@", "has no gateway to west"),
        ("cluster { name", "cluster { accounts: [\"$G\"], name", "has no route to E"),
    ];
    for (right, wrong, reason) in mistakes {
        restarted.kill().unwrap();
        std::fs::write(restarted.config_path(), config.replace(right, &support::with_keys(wrong))).unwrap();
        restarted.restart().unwrap();
        let names_link = || {
            let probe = restarted.monitor("/readyz")?.text();
            Ok(probe.contains(reason).then_some(()).ok_or(probe)?)
        };
        retry(reason, names_link).unwrap();
    }

    // A server that is ready after its start reaches the leader. A pause between probes would hide it if it did not.
    restarted.kill().unwrap();
    std::fs::write(restarted.config_path(), config).unwrap();
    restarted.restart().unwrap();
    let is_ready = || restarted.monitor("/readyz").is_ok_and(|probe| probe.status == 200);
    retry("readiness", || Ok((0..500).any(|_| is_ready()).then_some(()).ok_or("not ready")?)).unwrap();
    let rejected = connect(&restarted).request("S", &[("Nats-Expected-Stream", "other")], b"").unwrap();
    assert!(rejected.headers.is_empty(), "{rejected:?}");

    // The stream moves under load, and its leader is killed on the way.
    let leader = api(&third, "STREAM.INFO.S", &Value::Null)["cluster"]["leader"].clone();
    let leader = ["W1", "W2", "W3"].iter().position(|name| leader == *name).unwrap();
    let is_finished = AtomicBool::new(false);
    let last = std::thread::scope(|scope| {
        let seqs = (4..).take_while(|_| !is_finished.load(Ordering::Relaxed));
        let publisher = scope.spawn(|| seqs.inspect(|seq| store(&third, "S", *seq..=*seq)).last());
        let finish = Finish(&is_finished);
        api(&west[2], "STREAM.UPDATE.S", &placed("east"));
        west[leader].kill().unwrap();
        wait_in("east");
        drop(finish);
        publisher.join().unwrap().unwrap_or(3)
    });
    let other = &west[(leader + 1) % 3];
    store(other, "S", last + 1..=last + 2);
    assert_eq!(api(other, "STREAM.INFO.S", &Value::Null)["state"]["messages"], last + 2);
}
