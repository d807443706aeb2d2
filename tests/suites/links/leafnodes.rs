//! Leafnodes: logins, accounts, permissions, loops, isolation, clusters on both sides, reloads.

use data_encoding::BASE64URL_NOPAD;
use nkeys::KeyPair;
use serde_json::{Value, json};
use support::Random;

use crate::links::client::{Client, delivered, exchange, exchange_as, shares, sync};
use crate::links::config::{ACCOUNTS, Kind, cluster, hub, remote, remotes, spoke};
use crate::links::delivery::NOTHING;
use crate::links::network::{MIXES, OURS, ROUTES_PER_PEER, and_old, column, eventually, in_mixes, long_mixes, run};
use crate::links::routes::{AUTO, compression};

/// The account ONE with the user `one`, and the user `leaf` who has these permissions.
pub fn restricted(permissions: &str) -> String {
    let leaf = format!("{{ user: leaf, password: pw, permissions: {{ {permissions} }} }}");
    format!("accounts {{ ONE {{ users: [{{ user: one, password: pw }}, {leaf}] }} }}")
}

#[test]
fn the_login_decides_the_account_on_the_hub() {
    let key = KeyPair::new_user();
    let with_nkey = ACCOUNTS.replace("{ user: two,", &format!("{{ nkey: {} }}, {{ user: two,", key.public_key()));
    let (public, seed) = (key.public_key(), format!("nkey: {}", key.seed().unwrap()));
    let cases = [
        ("", "two", ""),
        ("", "", &*seed),
        ("authorization { user: edge, password: pw, account: TWO }", "edge", ""),
        ("authorization { users: [{ user: edge, password: pw, account: TWO }] }", "edge", ""),
        (&format!("authorization {{ nkey: {public}, account: TWO }}"), "", &seed),
    ];
    run(long_mixes(), &cases, |network, (authorization, user, more)| {
        let h = network.start("H", &[&with_nkey, &hub(authorization)]);
        let good = remote(user, "H", &format!("account: ONE\n{more}"));
        let l = network.start("L", &[ACCOUNTS, &spoke(&[good, remote("", "edge:wr0ng@H", "account: TWO")])]);
        exchange(&[h.client("two"), l.client("one")]);
        l.await_log("Authorization Violation");
        assert_eq!(column(&h.get("/leafz")["leafs"], "account"), ["TWO"]);
        let shown = format!("{}{}{}", l.server.log(), l.get("/varz"), h.server.log());
        assert!(!shown.contains("wr0ng") && !shown.contains(&seed[6..]), "a secret is shown");
    });
}

#[test]
fn a_reload_adds_and_removes_users_of_leafnodes() {
    let user = |account: &str| format!("{{ user: edge{account}, password: pw, account: {account} }}");
    let with = |users: &[String]| hub(&format!("authorization {{ users: [{}] }}", users.join(", ")));
    run(OURS, &[()], |network, ()| {
        let h = network.start("H", &[ACCOUNTS, &with(&[user("ONE")])]);
        let list = ["ONE", "TWO"].map(|account| remote(&format!("edge{account}"), "H", &format!("account: {account}")));
        let _l = network.start("L", &[ACCOUNTS, &spoke(&list)]);
        h.await_leafnodes(1);
        let first = h.get("/leafz")["leafs"][0]["port"].clone();
        h.reload(&[ACCOUNTS, &with(&[user("ONE"), user("TWO")])]);
        h.await_leafnodes(2);
        assert!(h.connections(Kind::Leaf).iter().any(|leaf| leaf["port"] == first), "the first connection stays");
        h.reload(&[ACCOUNTS, &with(&[user("TWO")])]);
        eventually("accounts", ["TWO"], || column(&h.get("/leafz")["leafs"], "account"));
    });
}

#[test]
fn connection_types_and_account_limits_apply() {
    in_mixes(|network| {
        let accounts = "accounts { ONE { limits { max_leafnodes: 1 }, users: [
            { user: leaf, password: pw, allowed_connection_types: [LEAFNODE] }
            { user: one, password: pw, allowed_connection_types: [STANDARD] }
        ] } }";
        let h = network.start("H", &[accounts, &hub("")]);
        network.start("L1", &[&spoke(&[remote("one", "H", "")])]).await_log("Authorization Violation");
        let l = network.start("L2", &[&spoke(&[remote("leaf", "H", "")])]);
        exchange(&[h.client("one"), l.client("")]);
        assert!(h.try_client("leaf").is_err());
        network.start("L3", &[&spoke(&[remote("leaf", "H", "")])]).await_log("maximum account active connections");
        eventually("leafnodes", ["L2"], || column(&h.get("/leafz")["leafs"], "name"));
    });
}

#[test]
fn compression_in_every_mode() {
    let cases = [
        (["s2_better", "s2_fast"], ["s2_better", "s2_fast"]),
        (["s2_best", "accept"], ["s2_best", "s2_best"]),
        (["accept", AUTO], ["s2_fast", "s2_uncompressed"]),
        (["off", "s2_fast"], ["off", "off"]),
        (["s2_fast", "off"], ["off", "off"]),
    ];
    compression(Kind::Leaf, MIXES, &cases);
}

#[test]
fn a_leafnode_moves_to_another_server_of_the_hub() {
    let listed = "{ urls: [\"nats://<H1.leaf>\", \"nats://<H2.leaf>\"], no_randomize: true }";
    let cases = [("no_advertise: true", listed), ("", &remote("", "H1", ""))];
    run(long_mixes(), &cases, |network, (advertising, remote)| {
        let [h1, h2] = network.cluster("H", ["H1", "H2"], &[&hub(advertising)]);
        let l = network.start("L", &[&spoke(&[remote.into()])]);
        let subscriber = l.client("");
        subscriber.subscribe("t");
        exchange_as("", &[&l, &h1, &h2]);
        drop(h1);
        h2.await_leafnodes(1);
        assert_eq!(delivered(&h2.client(""), &subscriber, &["t"]), ["t"]);
    });
}

#[test]
fn messages_pass_through_a_chain_and_between_spokes() {
    in_mixes(|network| {
        let top = network.start("T", &[&hub("")]);
        let middle = network.start("M", &[&hub(&remotes(&[remote("", "T", "")]))]);
        let [l1, l2] = ["L1", "L2"].map(|name| network.start(name, &[&spoke(&[remote("", "M", "")])]));
        exchange_as("", &[&l1, &l2, &middle, &top]);
    });
}

#[test]
fn a_spoke_of_two_hubs_does_not_connect_them_unless_it_is_the_hub() {
    run(MIXES, &[false, true], |network, is_hub| {
        let h1 = network.start("H1", &[&hub("")]);
        let h2 = network.start("H2", &[&hub("")]);
        let l = network.start("L", &[&spoke(&["H1", "H2"].map(|it| remote("", it, &format!("hub: {is_hub}"))))]);
        exchange_as("", &[&h1, &l]);
        exchange_as("", &[&h2, &l]);
        assert_eq!(h1.get("/leafz")["leafs"][0]["is_spoke"], is_hub);
        let [on_h1, on_l, on_h2] = [&h1, &l, &h2].map(|node| node.client(""));
        on_h2.subscribe("t.far");
        sync(&on_l, &on_h2);
        sync(&on_h1, &on_l);
        assert_eq!(h1.remote_interest("t.").len(), usize::from(is_hub));
    });
}

#[test]
fn clusters_on_both_sides_deliver_one_copy() {
    run(&and_old(long_mixes()), &[["H1", "H1"], ["H2", "H1"]], |network, [first, second]| {
        let [h1, h2] = network.cluster("H", ["H1", "H2"], &[&hub("")]);
        let l1 = network.start("L1", &[&cluster("L", &[], ""), &spoke(&[remote("", first, "")])]);
        let l2 = network.start("L2", &[&cluster("L", &["L1"], ""), &spoke(&[remote("", second, "")])]);
        for node in [&l1, &l2] {
            node.await_routes(ROUTES_PER_PEER);
            node.await_leafnodes(1);
        }
        // Interest that exists before a leafnode connects is announced by other rules.
        eventually("leafnodes", 2, || h1.connections(Kind::Leaf).len() + h2.connections(Kind::Leaf).len());
        exchange_as("", &[&l1, &l2, &h1, &h2]);
    });
}

#[test]
fn a_queue_group_uses_a_leafnode_only_without_nearer_members() {
    in_mixes(|network| {
        let [h1, h2] = network.cluster("H", ["H1", "H2"], &[&hub("")]);
        let l = network.start("L", &[&spoke(&[remote("", "H1", "")])]);
        let [on_h1, on_h2, on_l] = [&h1, &h2, &l].map(|node| node.client(""));
        let (near, far) = (on_h2.subscribe("jobs q"), on_l.subscribe("jobs q"));
        let members = [&on_h2, &on_l];
        assert_eq!(shares(&on_h1, "jobs", 50, members), [50, 0]);
        assert_eq!(shares(&on_h2, "jobs", 50, members), [50, 0]);
        assert_eq!(shares(&on_l, "jobs", 50, members), [0, 50]);
        on_h2.unsubscribe(&near);
        assert_eq!(shares(&on_h1, "jobs", 50, members), [0, 50]);
        assert_eq!(shares(&on_h2, "jobs", 50, members), [0, 50]);
        on_l.unsubscribe(&far);
        on_h2.subscribe("jobs q");
        assert_eq!(shares(&on_l, "jobs", 50, members), [50, 0]);
    });
}

/// Whether a subject matches a filter, independent of the server's code.
pub fn matches(filter: &str, subject: &str) -> bool {
    let mut tokens = subject.split('.');
    for wanted in filter.split('.') {
        match tokens.next() {
            Some(_) if wanted == ">" => return true,
            Some(token) if wanted == "*" || wanted == token => {}
            _ => return false,
        }
    }
    tokens.next().is_none()
}

pub const SUBJECTS: [&str; 6] = ["t.a", "t.b", "t.a.a", "t.a.b", "t.b.a", "t.b.b"];
pub const FILTERS: [&str; 10] = ["t.a", "t.b", "t.a.a", "t.b.a", "t.a.*", "t.*.b", "t.b.>", "t.*", "t.*.*", "t.>"];

#[test]
fn no_wildcard_or_queue_group_evades_a_deny_rule() {
    let check = |from: &Client, to: &Client, denied: [&str; 2], optional: &[&str]| {
        for (filter, queue) in FILTERS.iter().flat_map(|filter| [(filter, ""), (filter, "q")]) {
            let sid = to.subscribe(&format!("{filter} {queue}"));
            let mut expected = SUBJECTS.to_vec();
            expected.retain(|it| matches(filter, it) && !denied.iter().any(|rule| matches(rule, it)));
            let got = delivered(from, to, &SUBJECTS);
            // nats-server can withhold more; `rules.rs` has when.
            expected
                .retain(|it| !optional.iter().any(|rule| matches(rule, it)) || got.iter().any(|subject| subject == it));
            assert_eq!(got, expected, "{filter} {queue} with {denied:?} denied");
            to.unsubscribe(&sid);
        }
    };
    for seed in 1..=test_size::size(1, 15, 100) {
        let mut random = Random::new(seed as u64 * 7919);
        let rules = [(); 4].map(|()| *random.pick(&FILTERS[..7]).unwrap());
        run(long_mixes(), &[rules], |network, [publish, subscribe, exports, imports]| {
            let user = restricted(&format!("publish {{ deny: {publish:?} }}, subscribe {{ deny: {subscribe:?} }}"));
            let h = network.start("H", &[&user, &hub("")]);
            let lists = format!("deny_exports: {exports:?}, deny_imports: {imports:?}");
            let l = network.start("L", &[&spoke(&[remote("leaf", "H", &lists)])]);
            let (on_h, on_l) = (h.client("one"), l.client(""));
            let optional: &[&str] = if h.is_ours() && l.is_ours() { &[] } else { &[">"] };
            check(&on_l, &on_h, [publish, exports], optional);
            check(&on_h, &on_l, [subscribe, imports], optional);
        });
    }
}

#[test]
fn allow_lists_of_the_hub_apply_and_a_removed_user_is_disconnected() {
    run(&and_old(MIXES), &[()], |network, ()| {
        let user = restricted("publish: [up.1, \"sync.*\"], subscribe: [down.1, \"sync.*\"]");
        let h = network.start("H", &[&user, &hub("")]);
        let l = network.start("L", &[&spoke(&[remote("leaf", "H", "")])]);
        let (on_h, on_l) = (h.client("one"), l.client(""));
        on_h.send("SUB up.1 1\r\nSUB up.2 2\r\n");
        on_l.send("SUB down.1 1\r\nSUB down.2 2\r\n");
        assert_eq!(delivered(&on_l, &on_h, &["up.2", "up.1"]), ["up.1"]);
        assert_eq!(delivered(&on_h, &on_l, &["down.2", "down.1"]), ["down.1"]);
        // nats-server applies a reload only to leafnodes that connect afterwards.
        if h.is_ours() {
            h.reload(&[&user.replace(".1", ".2"), &hub("")]);
            eventually("messages", ["down.2"], || delivered(&on_h, &on_l, &["down.2", "down.1"]));
            eventually("messages", ["up.2"], || delivered(&on_l, &on_h, &["up.2", "up.1"]));
            h.reload(&[&user.replace("user: leaf", "user: other"), &hub("")]);
            h.await_leafnodes(0);
        }
    });
}

#[test]
fn a_ring_is_detected_and_no_message_arrives_twice() {
    run(MIXES, &[()], |network, ()| {
        let a = network.start("A", &[&hub("")]);
        let b = network.start("B", &[&hub(&remotes(&[remote("", "A", "")]))]);
        let c = network.start("C", &[&hub(&remotes(&[remote("", "B", "")]))]);
        exchange_as("", &[&a, &b, &c]);
        a.reload(&[&hub(&remotes(&[remote("", "C", "")]))]);
        let nodes = [&a, &b, &c];
        eventually("a loop is logged", true, || nodes.iter().any(|node| node.logged("loop detected") > 0));
        // Several servers can detect the loop at the same time, and each closes a connection.
        let ends = || nodes.iter().map(|node| node.connections(Kind::Leaf).len()).sum::<usize>();
        eventually("a connection is closed", true, || ends() <= 4);
        let clients = nodes.map(|node| node.client(""));
        clients.iter().for_each(|client| drop(client.subscribe("t")));
        assert_eq!(delivered(&clients[0], &clients[0], &["t"]), ["t"]);
        for client in &clients {
            assert!(delivered(client, client, &[]).len() <= 1);
        }
    });
}

#[test]
fn two_servers_with_remotes_to_each_other_are_a_loop() {
    run(long_mixes(), &["", "hub: true"], |network, role| {
        let a = network.start("A", &[&hub(&remotes(&[remote("", "B", role)]))]);
        let b = network.start("B", &[&hub(&remotes(&[remote("", "A", "")]))]);
        eventually("a loop is logged", true, || a.logged("loop detected") + b.logged("loop detected") > 0);
        let ends = || a.connections(Kind::Leaf).len() + b.connections(Kind::Leaf).len();
        eventually("a connection is closed", true, || ends() <= 2);
    });
}

#[test]
fn remotes_in_both_directions_are_no_loop_if_they_end_in_different_accounts() {
    run(OURS, &[()], |network, ()| {
        let a = network.start("A", &[ACCOUNTS, &hub(&remotes(&[remote("one", "B", "account: ONE")]))]);
        let b = network.start("B", &[ACCOUNTS, &hub(&remotes(&[remote("two", "A", "account: ONE")]))]);
        for user in ["one", "two"] {
            exchange(&[a.client(user), b.client("one")]);
        }
        assert_eq!(a.logged("loop detected") + b.logged("loop detected"), 0);
    });
}

#[test]
fn a_leafnode_that_calls_itself_a_hub_cannot_name_another_account_as_the_sender() {
    run(OURS, &["hub: false", "hub: true"], |network, role| {
        let h = network.start("H", &[ACCOUNTS, &hub("")]);
        let l = network.start("L", &[&spoke(&[remote("one", "H", role)])]);
        let (service, sender) = (h.client("one"), l.client(""));
        let sid = service.subscribe("service");
        sync(&sender, &service);
        sender.publish_with("service", &[r#"Nats-Request-Info: {"acc":"TWO"}"#], "");
        let info: Value = serde_json::from_str(service.next(&sid).header("Nats-Request-Info")).unwrap();
        assert_eq!(info["acc"], "ONE");
    });
}

#[test]
fn isolated_leafnodes_do_not_receive_the_interest_of_other_leafnodes() {
    let cases = [("isolate_leafnode_interest: true", ""), ("", "request_isolation: true")];
    run(long_mixes(), &cases, |network, (on_hub, on_remote)| {
        let [h1, h2] = network.cluster("H", ["H1", "H2"], &[&hub(on_hub)]);
        let near = network.start("N", &[&spoke(&[remote("", "H1", "")])]);
        let far = network.start("F", &[&spoke(&[remote("", "H2", "")])]);
        let clients = [&near, &far, &h2, &h1].map(|node| node.client(""));
        let subscribe = |time: &str| {
            for (client, name) in clients.iter().zip(["near", "far", "hub"]) {
                client.subscribe(&format!("t.{name}.{time}"));
                sync(&clients[3], client);
            }
        };
        subscribe("early");
        let isolated = network.start("I", &[&spoke(&[remote("", "H1", on_remote)])]);
        exchange_as("", &[&isolated, &h2]);
        subscribe("late");
        sync(&isolated.client(""), &clients[3]);
        assert_eq!(isolated.remote_interest("t."), ["t.hub.early", "t.hub.late"]);
    });
}

#[test]
fn a_reload_adds_disables_enables_and_removes_a_remote() {
    in_mixes(|network| {
        let h = network.start("H", &[ACCOUNTS, &hub("")]);
        let kept = remote("two", "H", "account: TWO");
        let with = |more: &str| spoke(&[kept.clone(), remote("one", "H", &format!("account: ONE\n{more}"))]);
        let without = spoke(std::slice::from_ref(&kept));
        let l = network.start("L", &[ACCOUNTS, &without]);
        h.await_leafnodes(1);
        let port = h.get("/leafz")["leafs"][0]["port"].clone();
        let subscriber = l.client("one");
        subscriber.subscribe("t.1");
        for off in [with("disabled: true"), without] {
            l.reload(&[ACCOUNTS, &with("")]);
            assert_eq!(delivered(&h.client("one"), &subscriber, &["t.1"]), ["t.1"]);
            l.reload(&[ACCOUNTS, &off]);
            h.await_leafnodes(1);
            assert_eq!(h.remote_interest("t."), NOTHING);
        }
        assert_eq!(h.get("/leafz")["leafs"][0]["port"], port, "the other remote stays connected");
    });
}

#[test]
fn a_reload_adds_the_first_remote_which_never_stops_trying() {
    in_mixes(|network| {
        let h = network.start("H", &[&hub("")]);
        let proxy = network.proxy("P.leaf", "H.leaf");
        proxy.block();
        let block = |list: &[String]| format!("leafnodes {{ reconnect: \"20ms\", {} }}", remotes(list));
        let l = network.start("L", &[&block(&[])]);
        let subscriber = l.client("");
        subscriber.subscribe("t");
        l.reload(&[&block(&[remote("", "P", "")])]);
        proxy.await_attempts(test_size::size(10, 50, 200));
        proxy.heal();
        assert_eq!(delivered(&h.client(""), &subscriber, &["t"]), ["t"]);
    });
}

#[test]
fn a_leafnode_with_too_many_subscriptions_keeps_the_first_ones() {
    run(MIXES, &[()], |network, ()| {
        let h = network.start("H", &[&ACCOUNTS.replace("ONE {", "ONE { limits { max_subscriptions: 20 },"), &hub("")]);
        let l = network.start("L", &[&spoke(&[remote("one", "H", "")])]);
        let (publisher, subscriber) = (h.client("one"), l.client(""));
        subscriber.subscribe("first");
        publisher.reach(&subscriber, "first");
        let port = h.get("/leafz")["leafs"][0]["port"].clone();
        subscriber.send(&(0..30).map(|it| format!("SUB t.{it} {it}\r\n")).collect::<String>());
        l.await_log("maximum subscriptions");
        publisher.reach(&subscriber, "first");
        assert_eq!(h.get("/leafz")["leafs"][0]["port"], port, "the leafnode stays connected");
    });
}

fn jwt(issuer: &KeyPair, subject: &KeyPair, mut nats: Value) -> String {
    nats["version"] = 2.into();
    let claims = json!({ "iat": 1, "iss": issuer.public_key(), "sub": subject.public_key(), "nats": nats });
    let parts = [json!({ "typ": "JWT", "alg": "ed25519-nkey" }), claims];
    let signed = parts.map(|part| BASE64URL_NOPAD.encode(part.to_string().as_bytes())).join(".");
    format!("{signed}.{}", BASE64URL_NOPAD.encode(&issuer.sign(signed.as_bytes()).unwrap()))
}

#[test]
fn a_credentials_file_logs_in_to_a_hub_in_operator_mode() {
    let (operator, account, user) = (KeyPair::new_operator(), KeyPair::new_account(), KeyPair::new_user());
    let limits = json!({ "subs": -1, "data": -1, "payload": -1, "conn": -1, "leaf": -1 });
    let trust = format!(
        "operator: {:?}, resolver: MEMORY, resolver_preload {{ {}: {:?} }}",
        jwt(&operator, &operator, json!({ "type": "operator" })),
        account.public_key(),
        jwt(&operator, &account, json!({ "type": "account", "limits": limits })),
    );
    let section = |name, text| format!("-----BEGIN {name}-----\n{text}\n------END {name}------\n\n");
    let token = jwt(&account, &user, json!({ "type": "user", "subs": -1, "data": -1, "payload": -1 }));
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, section("NATS USER JWT", token) + &section("USER NKEY SEED", user.seed().unwrap())).unwrap();
    run(OURS, &[()], |network, ()| {
        let _hub = network.start_program("go", "H", &[&trust, &hub("")], "");
        let spokes = [("L1", "s2_fast"), ("L2", "off")].map(|(name, mode)| {
            let more = format!("credentials: {:?}, compression: {mode}", file.path());
            network.start(name, &[&spoke(&[remote("", "H", &more)])])
        });
        exchange_as("", &spokes.each_ref());
    });
}
