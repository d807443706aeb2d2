//! JetStream domains: streams, consumers, buckets, mirrors and sources on the other side of a leafnode.

use serde_json::{Value, json};

use crate::links::client::{Client, delivered, is_no_responders, json_of, sync, sync_all, text};
use crate::links::config::{ACCOUNTS, Kind, hub, remote, spoke};
use crate::links::delivery::NOTHING;
use crate::links::network::{MIXES, Network, Node, OURS, and_old, eventually, in_mixes, long_mixes, run};
use crate::links::replicated::{api, await_health, lead, pair, subjects};
use crate::links::scripted::{Script, converse};

/// JetStream for the account ONE.
pub fn jetstream(domain: &str) -> String {
    let domain = if domain.is_empty() { String::new() } else { format!("domain: {domain}") };
    let accounts = ACCOUNTS.replace("ONE {", "ONE { jetstream: enabled,");
    format!("{accounts}\njetstream {{ store_dir: \"@DIR@\", sync_interval: \"2m\"\n{domain} }}")
}

/// Starts the domains H and L. The leafnode connects to the server or proxy `through`.
fn domains<'a>(network: &'a Network, through: &str) -> ([Node<'a>; 2], [Client; 2]) {
    let h = network.start("H", &[&jetstream("H"), &hub(&format!("advertise: \"<{through}.leaf>\""))]);
    let remotes = [remote("one", through, "account: ONE"), remote("sys", through, "account: SYS")];
    let l = network.start("L", &[&jetstream("L"), &spoke(&remotes)]);
    let clients = [h.client("one"), l.client("one")];
    sync_all(&clients);
    ([h, l], clients)
}

#[track_caller]
fn call(client: &Client, domain: &str, operation: &str, request: &Value) -> Value {
    let payload = if request.is_null() { String::new() } else { request.to_string() };
    let response = json_of(&client.request(&format!("$JS.{domain}.API.{operation}"), &payload));
    assert!(response["error"].is_null(), "{operation} in {domain}: {response}");
    response
}

/// Runs `scenario` with a client on each side. It receives that client, one on the other side, and the other domain.
fn in_both_directions(scenario: impl Fn(&Client, &Client, &str) + Sync) {
    run(&and_old(long_mixes()), &[()], |network, ()| {
        let (_nodes, [on_h, on_l]) = domains(network, "H");
        scenario(&on_l, &on_h, "H");
        scenario(&on_h, &on_l, "L");
    });
}

/// Creates the stream S in the other domain and publishes the payloads 1 to 3.
fn fill(client: &Client, other: &Client, domain: &str) {
    call(client, domain, "STREAM.CREATE.S", &json!({ "name": "S", "subjects": [format!("{domain}.*")] }));
    sync(client, other);
    for sequence in 1..=3 {
        let ack = json_of(&client.request(&format!("{domain}.{sequence}"), &sequence.to_string()));
        assert_eq!(ack, json!({ "stream": "S", "domain": domain, "seq": sequence }));
    }
}

#[test]
fn pull_consumers_work_across_domains() {
    in_both_directions(|client, other, domain| {
        fill(client, other, domain);
        let config = json!({ "durable_name": "C", "ack_policy": "explicit" });
        call(client, domain, "CONSUMER.CREATE.S.C", &json!({ "stream_name": "S", "config": config }));
        let inbox = client.begin_request(&format!("$JS.{domain}.API.CONSUMER.MSG.NEXT.S.C"), "4");
        for sequence in 1..=4 {
            if sequence == 4 {
                other.request(&format!("{domain}.4"), "4");
            }
            let message = client.next(&inbox);
            assert_eq!((&message.subject, text(&message)), (&format!("{domain}.{sequence}"), sequence.to_string()));
            assert!(message.reply.starts_with("$JS.ACK.") && !message.reply.contains('@'), "{message:?}");
            assert!(!is_no_responders(&client.request(&message.reply, "+ACK")));
        }
        let floor = || call(client, domain, "CONSUMER.INFO.S.C", &Value::Null)["ack_floor"]["stream_seq"].clone();
        eventually("the ack floor", 4, floor);
        let empty = client.request(&format!("$JS.{domain}.API.CONSUMER.MSG.NEXT.S.C"), r#"{"no_wait":true}"#);
        assert!(empty.headers.starts_with("NATS/1.0 404"), "{empty:?}");
        call(client, domain, "STREAM.DELETE.S", &Value::Null);
        sync(client, other);
        assert!(is_no_responders(&client.request(&format!("{domain}.1"), "")));
    });
}

#[test]
fn push_consumers_follow_interest_across_domains() {
    in_both_directions(|client, other, domain| {
        fill(client, other, domain);
        for (name, queue) in [("PLAIN", ""), ("QUEUE", "q")] {
            let subject = format!("push.{domain}.{name}");
            let config = json!({ "durable_name": name, "deliver_subject": subject, "deliver_group": queue });
            let request = json!({ "stream_name": "S", "config": config });
            call(client, domain, &format!("CONSUMER.CREATE.S.{name}"), &request);
            let sid = client.subscribe(&format!("{subject} {queue}"));
            for sequence in 1..=3 {
                assert_eq!(client.next(&sid).subject, format!("{domain}.{sequence}"));
            }
            let info = || call(client, domain, &format!("CONSUMER.INFO.S.{name}"), &Value::Null);
            assert_eq!(info()["push_bound"], true);
            client.unsubscribe(&sid);
            eventually("the consumer is bound", false, || info()["push_bound"] == true);
        }
    });
}

#[test]
fn buckets_with_the_same_name_are_separate_and_reachable() {
    in_both_directions(|client, other, domain| {
        let bucket = json!({ "name": "KV_B", "subjects": ["$KV.B.>"], "allow_direct": true });
        call(client, domain, "STREAM.CREATE.KV_B", &bucket);
        assert_eq!(json_of(&client.request(&format!("$JS.{domain}.API.$KV.B.key"), domain))["seq"], 1);
        let get = || client.request(&format!("$JS.{domain}.API.DIRECT.GET.KV_B.$KV.B.key"), "");
        assert_eq!((&*text(&get()), get().header("Nats-Subject")), (domain, "$KV.B.key"));
        // Without the prefix, these subjects stay on their side.
        let sids = ["$KV.>", "$OBJ.>", "$JS.API.>"].map(|subject| other.subscribe(subject));
        assert_eq!(delivered(client, other, &["$KV.B.key", "$OBJ.B.x", "$JS.API.INFO"]), NOTHING);
        sids.iter().for_each(|sid| other.unsubscribe(sid));
        assert_eq!(text(&get()), domain);
        assert_eq!(json_of(&other.request("$JS.API.INFO", ""))["domain"], domain);
    });
}

/// Creates a mirror and a source of the stream S of the domain `origin`.
fn follow(client: &Client, own: &str, origin: &str) {
    let upstream = json!({ "name": "S", "external": { "api": format!("$JS.{origin}.API") } });
    call(client, own, "STREAM.CREATE.MIRROR", &json!({ "name": "MIRROR", "mirror": upstream }));
    call(client, own, "STREAM.CREATE.SOURCE", &json!({ "name": "SOURCE", "sources": [upstream] }));
}

#[track_caller]
fn await_followers(client: &Client, own: &str, messages: usize, last_subject: &str) {
    for stream in ["MIRROR", "SOURCE"] {
        let info = || call(client, own, &format!("STREAM.INFO.{stream}"), &Value::Null);
        eventually(&format!("messages of {stream} in {own}"), messages, || info()["state"]["messages"].clone());
        let last = call(client, own, &format!("STREAM.MSG.GET.{stream}"), &json!({ "seq": messages }));
        assert_eq!(last["message"]["subject"], last_subject);
    }
}

#[test]
fn mirrors_and_sources_follow_a_stream_of_another_domain() {
    in_both_directions(|client, other, domain| {
        let own = if domain == "H" { "L" } else { "H" };
        fill(client, other, domain);
        follow(client, own, domain);
        await_followers(client, own, 3, &format!("{domain}.3"));
        // This is enough data for flow control.
        for _ in 0..12 {
            other.request(&format!("{domain}.large"), &"x".repeat(200_000));
        }
        await_followers(client, own, 15, &format!("{domain}.large"));
    });
}

#[test]
fn mirrors_and_sources_catch_up_after_an_outage() {
    run(MIXES, &[()], |network, ()| {
        let proxy = network.proxy("P.leaf", "H.leaf");
        let ([h, _l], [on_h, on_l]) = domains(network, "P");
        fill(&on_l, &on_h, "H");
        follow(&on_l, "L", "H");
        await_followers(&on_l, "L", 3, "H.3");
        proxy.block();
        h.await_leafnodes(0);
        on_h.request("H.during", "");
        proxy.heal();
        sync(&on_h, &on_l);
        on_h.request("H.after", "");
        await_followers(&on_l, "L", 5, "H.after");
    });
}

#[test]
fn a_leafnode_without_jetstream_uses_that_of_the_hub() {
    let cases = [
        ("H", "", "", "$JS.H.API"),
        ("H", "", "default_js_domain { ONE: H }", "$JS.API"),
        ("", "default_js_domain { ONE: \"\" }", "default_js_domain { ONE: \"\" }", "$JS.API"),
    ];
    run(long_mixes(), &cases, |network, (domain, on_hub, on_leaf, prefix)| {
        let h = network.start("H", &[&jetstream(domain), on_hub, &hub("")]);
        let l = network.start("L", &[ACCOUNTS, on_leaf, &spoke(&[remote("one", "H", "account: ONE")])]);
        // In operator mode, nats-server loses the mappings of `default_js_domain` if a client and a remote load the account at once.
        l.await_leafnodes(1);
        let client = l.client("one");
        sync(&client, &h.client("one"));
        let response = json_of(&client.request(&format!("{prefix}.STREAM.CREATE.S"), r#"{"name":"S"}"#));
        assert_eq!(response["config"]["name"], "S", "{response}");
        assert_eq!(h.get("/jsz")["streams"], 1);
    });
}

#[test]
fn two_leafnodes_reach_their_domains_through_a_cluster_without_jetstream() {
    in_mixes(|network| {
        let _hub = network.cluster("H", ["H1", "H2"], &[&hub("")]);
        let nodes = [("X", "H2"), ("Y", "H1")]
            .map(|(name, hub)| network.start(name, &[&jetstream(name), &spoke(&[remote("", hub, "account: ONE")])]));
        let clients = nodes.each_ref().map(|node| node.client("one"));
        sync_all(&clients);
        fill(&clients[0], &clients[1], "Y");
        follow(&clients[0], "X", "Y");
        await_followers(&clients[0], "X", 3, "Y.3");
    });
}

#[test]
fn a_consumer_of_a_leafnode_works_across_a_gateway() {
    in_mixes(|network| {
        let [_a, b] = network.pair_with(Kind::Gateway, &format!("{ACCOUNTS}\n{}", hub("")));
        let l = network.start("L", &[&jetstream("L"), &spoke(&[remote("one", "A", "account: ONE")])]);
        let clients = [b.client("one"), l.client("one")];
        sync_all(&clients);
        let [far, near] = &clients;
        fill(far, near, "L");
        let config = json!({ "durable_name": "C", "ack_policy": "explicit" });
        call(far, "L", "CONSUMER.CREATE.S.C", &json!({ "stream_name": "S", "config": config }));
        let inbox = far.subscribe("inbox");
        sync_all(&clients);
        far.publish("$JS.L.API.CONSUMER.MSG.NEXT.S.C inbox", "1");
        let message = far.next(&inbox);
        assert_eq!(message.subject, "L.1");
        assert!(!is_no_responders(&far.request(&message.reply, "+ACK")));
    });
}

#[test]
fn mirrors_and_sources_that_exist_first_start_when_the_leafnode_connects() {
    run(&["ours", "go,ours"], &[()], |network, ()| {
        let proxy = network.proxy("P.leaf", "H.leaf");
        proxy.block();
        let h = network.start("H", &[&jetstream("H"), &hub("advertise: \"<P.leaf>\"")]);
        let l = network.start("L", &[&jetstream("L"), &spoke(&[remote("one", "P", "account: ONE")])]);
        let (on_h, on_l) = (h.client("one"), l.client("one"));
        fill(&on_h, &on_h, "H");
        follow(&on_l, "L", "H");
        proxy.heal();
        h.await_leafnodes(1);
        // nats-server waits until its first request has timed out.
        if l.is_ours() {
            // So would ours, for 40 s, if it did not notice the connection.
            let start = std::time::Instant::now();
            await_followers(&on_l, "L", 3, "H.3");
            test_size::assert_in_time("the mirror", start.elapsed(), std::time::Duration::from_secs(30));
        }
    });
}

#[test]
fn a_leafnode_with_the_domain_and_system_account_of_its_hub_stays_connected_and_warns() {
    run(&["ours", "go,ours"], &["H", "P"], |network, other_way| {
        let _proxy = network.proxy("P.leaf", "H.leaf");
        let h = network.start("H", &[&jetstream("same"), &hub("")]);
        let remotes = [remote("one", other_way, "account: ONE"), remote("sys", "H", "account: SYS")];
        let l = network.start("L", &[&jetstream("same"), &spoke(&remotes[..1])]);
        h.await_leafnodes(1);
        await_health(&l, true);
        l.reload(&[&jetstream("same"), &spoke(&remotes)]);
        let warns = || l.get("/healthz")["warnings"].to_string().contains("give the two sides different domains");
        eventually("the leafnode warns", true, warns);
        l.await_log("give the two sides different domains");
        await_health(&l, true);
        h.await_leafnodes(2);
        sync_all(&[h.client("one"), l.client("one")]);
        l.reload(&[&jetstream("same"), &spoke(&remotes[..1])]);
        eventually("the leafnode warns", false, warns);
    });
}

/// JetStream for the account ONE, whose user `leaf` may publish to these subjects.
fn with_leaf_user(domain: &str, allowed: &str) -> String {
    let leaf = format!("{{ user: leaf, password: pw, permissions: {{ publish: [{allowed}] }} }}, {{ user: one,");
    jetstream(domain).replace("{ user: one,", &leaf)
}

#[test]
fn a_leafnode_cannot_choose_the_stored_subject_beyond_its_permissions() {
    run(OURS, &[()], |network, ()| {
        let nodes = pair(network, "C", ["A", "B"], &[&with_leaf_user("", "\"dev.1.>\", inbox"), &hub("")]);
        let clients = nodes.each_ref().map(|node| node.client("one"));
        let mut script = Script::new(network, Kind::Leaf);
        script.connect["user"] = "leaf".into();
        let mut peer = script.join(network);
        let ack = "$JS.ACK.X.C.1.2.3.4.5";
        // The receivers are on the server of the leafnode, and then on the other one.
        for (node, client) in nodes.iter().zip(&clients) {
            api(client, "STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["dev.>"], "num_replicas": 2 }));
            lead(client, &node.name);
            let sids = ["dev.>", "inbox", "dev.1.*"].map(|subject| client.subscribe(subject));
            sync_all(&clients);
            let lines = [("dev.1.t", "dev.2.t"), ("dev.1.t", "dev.1.own"), ("inbox", "dev.2.t")];
            let lines = lines.map(|(subject, stored)| format!("LMSG {subject} {ack}@{stored} 1\r\nx\r\n"));
            assert!(converse(&mut peer, &lines.concat()).1);
            let got = [0, 0, 1, 2].map(|sid| client.next(&sids[sid]));
            assert_eq!(got.each_ref().map(|it| &*it.subject), ["dev.1.t", "dev.1.own", "dev.2.t", "dev.1.t"]);
            assert!(got.iter().all(|message| message.reply == ack), "{got:?}");
            sids.iter().for_each(|sid| client.unsubscribe(sid));
            // A new leader may still wait for the PONG of the route.
            eventually("both messages are stored", true, || {
                converse(&mut peer, &lines.concat());
                subjects(client, "S")["dev.1.own"].is_number()
            });
            assert_eq!(subjects(client, "S")["dev.2.t"], Value::Null);
            api(client, "STREAM.DELETE.S", &Value::Null);
        }
    });
}

#[test]
fn mirrors_and_sources_keep_subjects_that_the_leafnode_may_not_publish_to() {
    run(&["ours", "ours,go"], &[()], |network, ()| {
        let allowed = r#""sync.*", "_INBOX.>", "$JS.M.>", "$JS.S.>", "$JSC.R.>", "$JS.EVENT.>""#;
        let h = network.start("H", &[&with_leaf_user("H", allowed), &hub("")]);
        let l = network.start("L", &[&jetstream("L"), &spoke(&[remote("leaf", "H", "account: ONE")])]);
        let clients = [h.client("one"), l.client("one")];
        sync_all(&clients);
        fill(&clients[0], &clients[1], "L");
        follow(&clients[0], "H", "L");
        await_followers(&clients[0], "H", 3, "L.3");
    });
}
