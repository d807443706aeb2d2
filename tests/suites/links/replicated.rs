//! Links of JetStream clusters: what a reload ends, copies for an earlier leader, and other domains behind a gateway.

use serde_json::{Value, json};

use crate::links::client::{Client, delivered, json_of, sync, sync_all, text};
use crate::links::config::{ACCOUNTS, Kind, cluster, gateway, hub};
use crate::links::delivery::NOTHING;
use crate::links::domains::jetstream;
use crate::links::network::{Network, Node, OURS, ROUTES_PER_PEER, eventually, run};
use crate::links::scripted::{Script, converse, line_with};
use crate::links::tls::{Identity, authority};

/// Starts a JetStream cluster of two servers, and waits for its meta leader.
pub fn pair<'a>(network: &'a Network, name: &str, servers: [&str; 2], blocks: &[&str]) -> [Node<'a>; 2] {
    let block = cluster(name, &servers, "");
    let nodes = servers.map(|server| network.start(server, &[blocks, &[&block]].concat()));
    nodes.iter().for_each(|node| await_health(node, true));
    nodes
}

#[track_caller]
pub fn await_health(node: &Node, is_healthy: bool) {
    eventually(&format!("{} is healthy", node.name), is_healthy, || node.get("/healthz")["status"] == "ok");
}

/// Sends a request until it succeeds, because a busy machine causes elections.
#[track_caller]
pub fn api(client: &Client, operation: &str, request: &Value) -> Value {
    let payload = if request.is_null() { String::new() } else { request.to_string() };
    let mut response = Value::Null;
    eventually(operation, Value::Null, || {
        let message = client.request(&format!("$JS.API.{operation}"), &payload);
        response = serde_json::from_slice(&message.payload).unwrap_or_else(|_| json!({ "error": message.headers }));
        response["error"].clone()
    });
    response
}

/// The number of messages on each subject of a stream.
#[track_caller]
pub fn subjects(client: &Client, stream: &str) -> Value {
    api(client, &format!("STREAM.INFO.{stream}"), &json!({ "subjects_filter": ">" }))["state"]["subjects"].clone()
}

#[test]
fn replication_ends_with_the_trust_that_a_reload_withdraws() {
    let authority = authority("trusted");
    let (first, second) = (Identity::of(&authority), Identity::of(&authority));
    run(OURS, &["pin", "password", "route"], |network, withdrawn| {
        let block = |to: &str, password: &str, more: &str| {
            let login = format!("authorization {{ user: r, password: {password}, timeout: 60 }}\n{more}");
            let url = format!("r:{password}@{to}");
            cluster("C", &[url.as_str()][..usize::from(!to.is_empty())], &login)
        };
        let of_a = |pinned: &Identity| format!("advertise: \"<P.route>\"\n{}", first.block(&pinned.pin()));
        let proxy = network.proxy("P.route", "A.route");
        let a = network.start("A", &[&jetstream(""), &block("B", "old", &of_a(&second))]);
        let b = network.start("B", &[&jetstream(""), &block("P", "old", &second.block(""))]);
        await_health(&a, true);
        // From here on, A opens all connections, so B is never asked for a password.
        proxy.block();
        sync_all(&[a.client("one"), b.client("one")]);
        api(&a.client("one"), "STREAM.CREATE.S", &json!({ "name": "S", "num_replicas": 2 }));
        [&a, &b].into_iter().for_each(|node| await_health(node, true));
        let after = match withdrawn {
            "pin" => block("B", "old", &of_a(&first)),
            "password" => block("B", "new", &of_a(&second)),
            _ => block("", "old", &of_a(&second)),
        };
        a.reload(&[&jetstream(""), &after]);
        [&a, &b].into_iter().for_each(|node| await_health(node, false));
        a.reload(&[&jetstream(""), &block("B", "old", &of_a(&second))]);
        await_health(&b, true);
    });
}

/// Moves the leadership of the stream S, which has two replicas.
pub fn lead(client: &Client, server: &str) {
    eventually("the leader", server, || {
        let leader = api(client, "STREAM.INFO.S", &Value::Null)["cluster"]["leader"].clone();
        if leader != server {
            client.request("$JS.API.STREAM.LEADER.STEPDOWN.S", "");
        }
        leader
    });
}

#[test]
fn a_new_leader_does_not_store_what_was_routed_before_it_led() {
    run(OURS, &[(Kind::Route, "one"), (Kind::Leaf, "one"), (Kind::Leaf, "two")], |network, (kind, user)| {
        let accounts = jetstream("")
            .replace("ONE {", "ONE { exports: [{ stream: \"s.*\" }],")
            .replace("TWO {", "TWO { jetstream: enabled, imports: [{ stream: { account: ONE, subject: \"s.*\" } }],");
        let [a, _b] = pair(network, "C", ["A", "B"], &[&accounts, &hub("")]);
        let (client, subscriber) = (a.client(user), a.client("one"));
        api(&client, "STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["s.*"], "num_replicas": 2 }));
        let mut script = Script::new(network, kind);
        script.connect["is_hub"] = true.into();
        let mut peer = script.join(network);
        let sid = subscriber.subscribe("s.stale");
        line_with(&mut peer, "s.stale");
        lead(&client, "B");
        lead(&client, "A");
        // The peer has read nothing since, as if the network had held its bytes.
        converse(&mut peer, &script.expand("%MSG s.stale 1;x;"));
        assert_eq!(text(&subscriber.next(&sid)), "x");
        eventually("a new message is stored", true, || {
            converse(&mut peer, &script.expand(&("PONG;".repeat(16) + "%MSG s.new 1;x;")));
            subjects(&client, "S")["s.new"].is_number()
        });
        assert_eq!(subjects(&client, "S")["s.stale"], Value::Null);
    });
}

#[test]
fn a_gateway_keeps_the_jetstreams_of_two_domains_apart() {
    run(&["ours", "go,go,ours,ours"], &[()], |network, ()| {
        let old = pair(network, "GA", ["A1", "A2"], &[&jetstream("old"), &gateway("GA", &[], "")]);
        let new = pair(network, "GB", ["B1", "B2"], &[&jetstream("new"), &gateway("GB", &[("GA", "A1")], "")]);
        old.iter().chain(&new).for_each(|node| node.await_routes(ROUTES_PER_PEER));
        let clients = [old[0].client("one"), new[0].client("one")];
        sync_all(&clients);
        let acks = [0, 1].map(|side| {
            let (client, subject) = (&clients[side], format!("side.{side}"));
            api(client, "STREAM.CREATE.S", &json!({ "name": "S", "subjects": [subject, "$KV.B.>"] }));
            let config = json!({ "durable_name": "C", "ack_policy": "explicit" });
            api(client, "CONSUMER.CREATE.S.C", &json!({ "stream_name": "S", "config": config }));
            assert_eq!(json_of(&client.request(&subject, ""))["seq"], 1);
            client.request("$JS.API.CONSUMER.MSG.NEXT.S.C", "1").reply
        });
        // A subscriber to everything attracts these subjects, whatever JetStream announces.
        let listeners = [old[0].client("one"), new[0].client("one")];
        listeners.iter().for_each(|listener| drop(listener.subscribe(">")));
        for (from, to) in [(0, 1), (1, 0)] {
            sync(&clients[to], &listeners[to]);
            listeners[to].take();
            let sent = ["$KV.B.key", "$JS.API.STREAM.DELETE.OTHER", &acks[from]];
            let mut crossed = delivered(&clients[from], &listeners[to], &sent);
            crossed.retain(|subject| sent.contains(&subject.as_str()));
            assert_eq!(crossed, NOTHING);
        }
        api(&clients[0], "STREAM.DELETE.S", &Value::Null);
        api(&clients[0], "STREAM.CREATE.OTHER", &json!({ "name": "OTHER" }));
        sync_all(&clients);
        assert_eq!(api(&clients[1], "STREAM.NAMES", &Value::Null)["streams"], json!(["S"]));
        assert_eq!(subjects(&clients[1], "S"), json!({ "side.1": 1, "$KV.B.key": 1 }));
    });
}

#[test]
fn responses_wait_for_their_gateway_and_direct_gets_stay_with_the_mirror_of_their_cluster() {
    run(OURS, &[()], |network, ()| {
        let proxies = [network.proxy("P.gateway", "B1.gateway"), network.proxy("Q.gateway", "B2.gateway")];
        let start = |name: &str, own: &str, peers: &[&str], other: (&str, &str), more: &str| {
            network.start(name, &[&jetstream(""), &cluster(own, peers, ""), &gateway(own, &[other], more)])
        };
        let east = ["A1", "A2"].map(|name| start(name, "GA", &["A1", "A2"], ("GB", "P"), ""));
        let west = [("B1", "P"), ("B2", "Q")].map(|(name, proxy)| {
            start(name, "GB", &["B1", "B2"], ("GA", "A1"), &format!("advertise: \"<{proxy}.gateway>\""))
        });
        east.iter().chain(&west).for_each(|node| await_health(node, true));
        let (writer, readers) = (east[0].client("one"), west.each_ref().map(|node| node.client("one")));
        east.iter().chain(&west).for_each(|node| node.await_gateways(1));
        api(
            &writer,
            "STREAM.CREATE.S",
            &json!({ "name": "S", "allow_direct": true, "placement": { "cluster": "GA" } }),
        );
        writer.request("S", "value");
        let mirror = json!({ "name": "M", "mirror": { "name": "S" }, "placement": { "cluster": "GB" } });
        api(&writer, "STREAM.CREATE.M", &mirror);
        let responder = |reader: &Client| reader.request("$JS.API.DIRECT.GET.S.S", "").header("Nats-Stream").to_owned();
        eventually("the mirror responds", ["M", "M"], || readers.each_ref().map(responder));
        assert_eq!(responder(&writer), "S");

        // A mirror that cannot follow its origin leaves the requests to it.
        api(&writer, "STREAM.DELETE.M", &Value::Null);
        let stuck = json!({ "name": "S", "consumer": { "name": "none", "deliver_subject": "nowhere" } });
        api(&writer, "STREAM.CREATE.N", &json!({ "name": "N", "mirror": stuck, "placement": { "cluster": "GB" } }));
        eventually("the stream responds", ["S", "S"], || readers.each_ref().map(responder));

        proxies.iter().for_each(|proxy| proxy.block());
        east.iter().for_each(|node| node.await_gateways(0));
        let create = json!({ "stream_name": "S", "config": { "durable_name": "C" } }).to_string();
        let inbox = readers[0].subscribe("fresh.inbox");
        readers[0].send(&format!("PUB $JS.API.CONSUMER.CREATE.S.C fresh.inbox {}\r\n{create}\r\n", create.len()));
        api(&writer, "CONSUMER.INFO.S.C", &Value::Null);
        proxies.iter().for_each(|proxy| proxy.heal());
        assert_eq!(json_of(&readers[0].next(&inbox))["name"], "C");
    });
}

#[test]
fn a_cluster_without_jetstream_uses_a_domain_behind_a_gateway() {
    run(&["ours", "ours,ours,go"], &[()], |network, ()| {
        let nodes = pair(network, "GA", ["A1", "A2"], &[&jetstream("new"), &gateway("GA", &[], "")]);
        let tenant = "accounts { OWN { users: [{user: own, password: pw}] },";
        let accounts = ACCOUNTS.replacen("accounts {", tenant, 1);
        let far = network.start("B", &[&accounts, &gateway("GB", &[("GA", "A1")], "")]);
        let client = far.client("one");
        // An account that the other cluster does not know must not pass for the system account of a nats-server.
        let stranger = far.client("own");
        if far.is_ours() {
            stranger.subscribe("$NRG.V._meta_");
            sync(&nodes[0].client("one"), &client);
            sync(&nodes[1].client("one"), &client);
        }
        // A response can be lost while the gateways connect.
        eventually("a response", true, || {
            client.begin_request("$JS.API.INFO", "");
            client.take().iter().any(|response| text(response).contains("\"domain\":\"new\""))
        });
    });
}
