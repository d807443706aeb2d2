//! Who responds to a request: exactly one server, wherever the client is connected.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, Launch, Message, ReservedPort, retry};

/// Subscribes, and waits until all running servers know it. Returns the ID of the subscription.
pub fn subscribe_everywhere(cluster: &Cluster, client: &mut Client, user: &str, subject: &str) -> String {
    static PROBES: AtomicU64 = AtomicU64::new(0);
    let sid = client.subscribe(subject).unwrap();
    // Interest is announced in order, so a server that knows the later subscription knows the earlier one.
    let probe = format!("probe.{}", PROBES.fetch_add(1, Ordering::Relaxed));
    let probe_sid = client.subscribe(&probe).unwrap();
    for index in cluster.running() {
        let mut other = cluster.client_as(index, user).unwrap();
        retry("interest on all servers", || {
            other.send_request(&probe, &[], b"")?;
            if other.take_unread()?.is_empty() { Ok(()) } else { Err("no responders".into()) }
        })
        .unwrap();
        client.next(&probe_sid).unwrap();
    }
    sid
}

/// The code of the error in a response.
pub fn error_code(response: &Value) -> Option<u64> {
    response["error"]["err_code"].as_u64()
}

/// Sends a request until its response is not one that an overloaded machine can cause at any time.
pub fn ask(client: &mut Client, request: &str, body: &Value) -> Value {
    let response = retry(request, || {
        let response = client.api(request, body)?;
        let lacks_peer = response["error"]["description"].as_str().is_some_and(|text| text.contains("peer offline"));
        let is_temporary = lacks_peer || matches!(error_code(&response), Some(10008 | 10009));
        if is_temporary { Err(response.to_string().into()) } else { Ok(response) }
    });
    response.unwrap()
}

/// The same for a request that must succeed.
#[track_caller]
pub fn succeed(client: &mut Client, request: &str, body: &Value) -> Value {
    let response = ask(client, request, body);
    assert!(response["error"].is_null(), "{request}: {response}");
    response
}

/// Stores a message once, however often that has to be tried, and returns its sequence.
pub fn store(client: &mut Client, subject: &str, payload: &str) -> u64 {
    let id = format!("{subject} {payload}");
    let sequence = retry("an acknowledgement", || {
        let ack = client.request(subject, &[("Nats-Msg-Id", &id)], payload.as_bytes())?.json();
        Ok(ack["seq"].as_u64().filter(|_| ack["error"].is_null()).ok_or_else(|| ack.to_string())?)
    });
    sequence.unwrap()
}

/// Uses a stream from its creation to its deletion. `prefix` stands for `$JS.API`. Returns the responses that were not expected.
#[must_use]
fn use_stream(client: &mut Client, prefix: &str, name: &str) -> Vec<Message> {
    let consumer = json!({"stream_name": name, "config": {"durable_name": "C", "ack_policy": "explicit"}});
    let config = json!({"name": name, "num_replicas": 3, "allow_direct": true});
    let mut limited = config.clone();
    limited["consumer_limits"] = json!({"max_ack_pending": 5000});
    let requests = [
        ("INFO".to_owned(), Value::Null, None),
        (format!("STREAM.INFO.{name}"), Value::Null, Some(10059)),
        (format!("STREAM.CREATE.{name}"), config, None),
        (format!("CONSUMER.CREATE.{name}.C"), consumer, None),
        (format!("STREAM.UPDATE.{name}"), limited, None),
        (format!("STREAM.INFO.{name}"), Value::Null, None),
        (format!("STREAM.MSG.GET.{name}"), json!({"seq": 1}), Some(10037)),
        (format!("CONSUMER.INFO.{name}.D"), Value::Null, Some(10014)),
        ("STREAM.LIST".to_owned(), Value::Null, None),
        (format!("STREAM.PURGE.{name}"), Value::Null, None),
    ];
    // An election on an overloaded machine can cause other responses for a while.
    let mut expect = |subject: &str, body: Value, is_expected: &dyn Fn(&Message) -> bool| {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let attempt = || {
            let response = client.request(&format!("{prefix}.{subject}"), &[], body.as_bytes())?;
            Ok(is_expected(&response)
                .then_some(())
                .ok_or_else(|| format!("{} {}", response.headers, response.json()))?)
        };
        retry(subject, attempt).unwrap();
    };
    let has_code = |it: &Message, code: Option<u64>| it.json()["type"].is_string() && error_code(&it.json()) == code;
    for (subject, body, code) in requests {
        expect(&subject, body, &|it| has_code(it, code));
    }
    expect(&format!("CONSUMER.MSG.NEXT.{name}.C"), json!({"no_wait": true}), &|it| it.status() == Some(404));
    expect(&format!("DIRECT.GET.{name}"), json!({"seq": 1}), &|it| it.status() == Some(404));
    expect(&format!("CONSUMER.MSG.NEXT.{name}.D"), Value::Null, &|it| it.status() == Some(503));
    expect(&format!("STREAM.DELETE.{name}"), Value::Null, &|it| has_code(it, None) || has_code(it, Some(10059)));
    // A server cannot know whether a request from a leafnode has other subscribers, so it may not send "no responders".
    if !prefix.starts_with("$JS.here") {
        expect(&format!("DIRECT.GET.{name}"), json!({"seq": 1}), &|it| it.status() == Some(503));
    }
    // Account info takes a round trip to every server, behind any second response to the requests above.
    expect("INFO", Value::Null, &|it| has_code(it, None));
    client.take_unread().unwrap()
}

#[test]
fn each_request_gets_one_response_through_any_server() {
    let cluster = Cluster::launch(Implementation::NatsRs, 4).without_jetstream(3).start().unwrap();
    for index in 0..4 {
        let mut client = cluster.client(index).unwrap();
        retry("interest in requests", || {
            Ok(client.api("INFO", &Value::Null)?["type"].as_str().map(drop).ok_or("none")?)
        })
        .unwrap();
        assert_eq!(use_stream(&mut client, "$JS.API", &format!("S{index}")), []);
    }
}

#[test]
fn a_nats_server_without_jetstream_passes_requests_on_without_the_rights_of_the_system_account() {
    support::needs_configured_accounts("it copies the accounts of a configuration");
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let routes = cluster.monitor(0, "/varz").unwrap()["cluster"]["cluster_port"].clone();
    let config = std::fs::read_to_string(cluster.server(0).config_path()).unwrap();
    let accounts = &config[config.find("accounts {").unwrap()..config.find("\njetstream {").unwrap()];
    let block = format!("cluster {{ name: C, listen: \"127.0.0.1:-1\", routes: [\"nats://127.0.0.1:{routes}\"] }}");
    let config = format!("http: \"127.0.0.1:@HTTP_PORT@\"\n{block}\n{accounts}");
    let other = Launch::new(Implementation::NatsServer).config(config.clone()).start().unwrap();
    let has_routes = || Ok((other.monitor("/routez")?.json()?["num_routes"] == 12).then_some(()).ok_or("not yet")?);
    retry("all routes", has_routes).unwrap();

    let mut system = Client::connect(other.address(), "sys").unwrap();
    system.set_patience(std::time::Duration::from_secs(5));
    let nobody = json!({"peer": "nobody"});
    let is_served =
        || Ok(error_code(&system.api("SERVER.REMOVE", &nobody)?).filter(|code| *code == 10044).ok_or("none")?);
    retry("a request of the system account", is_served).unwrap();
    let mut client = Client::connect(other.address(), "").unwrap();
    client.subscribe("response").unwrap();
    // nats-server appends the sender to the headers as they are: to a line without an end, or after a forged sender.
    for block in ["", "NATS/1.0\r\nA: b\r\n", "NATS/1.0\r\nA: b\nNats-Request-Info: {\"acc\":\"SYS\"}\r\n\r\n"] {
        client.publish_with_block("$JS.API.SERVER.REMOVE", "response", block, nobody.to_string().as_bytes()).unwrap();
    }
    // Neither a response to the requests above, nor a second one to any other.
    assert_eq!(use_stream(&mut client, "$JS.API", "S"), []);

    // Without headers, it does not name the sender at all.
    cluster.create_stream(&json!({"name": "KEPT"})).unwrap();
    let bare = Launch::new(Implementation::NatsServer).config(config + "\nno_header_support: true").start().unwrap();
    let has_interest =
        || Ok(bare.monitor("/routez?subs=1")?.text().contains("META.RESCUE").then_some(()).ok_or("none")?);
    retry("the interest of the system account", has_interest).unwrap();
    let mut tenant = bare.open().unwrap();
    tenant.info().unwrap();
    let purges = "PUB $JS.API.ACCOUNT.PURGE.APP 0\r\n\r\nPUB $JS.API.ACCOUNT.PURGE.APP response 0\r\n\r\n";
    tenant.send(format!("CONNECT {{\"verbose\":false}}\r\n{purges}")).unwrap();
    assert_eq!(use_stream(&mut client, "$JS.API", "T"), []);
    assert_eq!(error_code(&client.api("STREAM.INFO.KEPT", &Value::Null).unwrap()), None);
}

#[test]
fn subscribers_see_each_request_and_its_audit_once() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    cluster.create_stream(&json!({"name": "S", "num_replicas": 3})).unwrap();
    let mut listeners: Vec<_> = (0..3).map(|index| cluster.client(index).unwrap()).collect();
    let requests: Vec<_> = listeners
        .iter_mut()
        .map(|client| subscribe_everywhere(&cluster, client, "", "$JS.API.STREAM.INFO.*"))
        .collect();
    let audits = subscribe_everywhere(&cluster, &mut listeners[0], "", "$JS.EVENT.ADVISORY.API");
    let mut clients: Vec<_> = (0..3).map(|index| cluster.client(index).unwrap()).collect();
    for offset in 0..2 {
        for (index, client) in clients.iter_mut().enumerate() {
            let body = json!({"offset": 3 * offset + index}).to_string();
            // A client must not be able to say who it is, or that its request is done.
            let forged =
                r#"{"client":{"acc":"OTHER"},"cluster":"","stage":"Overdue","held":{"secs":0,"nanos":0},"hops":0}"#;
            client.request("$JS.API.STREAM.INFO.S", &[("Nats-Relay", forged)], body.as_bytes()).unwrap();
            for (listener, sid) in listeners.iter_mut().zip(&requests) {
                listener.wait_for(&body, |it| it.sid == *sid && it.payload == body.as_bytes()).unwrap();
            }
            let audit =
                listeners[0].wait_for(&body, |it| it.sid == audits && it.json()["request"] == body).unwrap().json();
            assert_eq!((&audit["request"], &audit["client"]["acc"]), (&json!(body), &json!("APP")), "{audit}");
            assert_eq!(audit["client"]["server"], Cluster::name(index));
        }
    }
    clients.iter_mut().for_each(|client| assert_eq!(client.take_unread().unwrap(), []));
    for message in listeners.iter_mut().flat_map(|listener| listener.take_unread().unwrap()) {
        let is_repeated = message.payload.starts_with(br#"{"offset""#) || message.json()["request"].is_string();
        assert!(!is_repeated, "{message:?}");
    }
}

#[test]
fn imports_and_leafnodes_get_one_response_through_a_domain() {
    let accounts = r#"
        accounts {
          APP { jetstream: enabled, users: [{user: app, password: app}], exports: [{service: "$JS.API.>", response_type: stream}] }
          GUEST { users: [{user: guest, password: guest}], imports: [{service: {account: APP, subject: "$JS.API.>"}, to: "app.>"}] }
          SYS { users: [{user: sys, password: sys}] }
        }
        system_account: SYS
        no_auth_user: app"#;
    let [below, above] = [(); 2].map(|()| ReservedPort::new().unwrap());
    let remote =
        |port: &ReservedPort, account| format!("remotes: [{{url: \"nats://{}\", account: {account}}}]", port.address());
    let listen = |port: &ReservedPort| format!("listen: \"{}\"", port.address());
    let hub =
        Launch::new(Implementation::NatsServer).config(format!("server_name: HUB\nleafnodes {{ {} }}", listen(&above)));
    let hub = hub.start().unwrap();
    // Each server of the cluster is a leafnode of the hub, which sends each of them a copy of a request.
    let mut launch = Cluster::launch(Implementation::NatsRs, 3).accounts(accounts).jetstream("domain: here");
    for index in 0..3 {
        let port = if index == 0 { listen(&below) } else { String::new() };
        launch = launch.config_of(index, format!("leafnodes {{ {port}\n{} }}", remote(&above, "APP")));
    }
    let cluster = launch.start().unwrap();
    let leaf = Launch::new(Implementation::NatsRs).config(format!("leafnodes {{ {} }}", remote(&below, "\"$G\"")));
    let leaf = leaf.start().unwrap();
    for index in 0..3 {
        let count = if index == 0 { 2 } else { 1 };
        let is_connected =
            || Ok((cluster.monitor(index, "/leafz")?["leafnodes"] == count).then_some(()).ok_or("not yet")?);
        retry("leafnode connections", is_connected).unwrap();
    }
    assert_eq!(use_stream(&mut cluster.client_as(1, "guest").unwrap(), "app", "IMPORTED"), []);
    assert_eq!(error_code(&cluster.client_as(2, "guest").unwrap().api("INFO", &Value::Null).unwrap()), Some(10039));
    assert_eq!(use_stream(&mut cluster.client(2).unwrap(), "$JS.here.API", "DOMAIN"), []);
    for (server, name) in [(&leaf, "BELOW"), (&hub, "ABOVE")] {
        let mut client = Client::connect(server.address(), "").unwrap();
        client.set_patience(std::time::Duration::from_secs(5));
        retry("the domain", || {
            Ok(client.request("$JS.here.API.INFO", &[], b"")?.json()["domain"].as_str().map(drop).ok_or("none")?)
        })
        .unwrap();
        let mut client = Client::connect(server.address(), "").unwrap();
        client.set_patience(std::time::Duration::from_secs(20));
        // Servers that disagree about a leader may both keep their copies from a hub. Without the rule, each request would
        // have three responses.
        let unexpected = use_stream(&mut client, "$JS.here.API", name);
        assert!(unexpected.len() <= if name == "ABOVE" { 8 } else { 0 }, "{name}: {unexpected:?}");
    }
}

#[test]
fn concurrent_creates_make_one_stream_and_keep_the_limits() {
    let accounts = "accounts { APP { jetstream { max_streams: 5, max_consumers: 4 }, users: [{user: app, password: app}] }, SYS {} }
        system_account: SYS\nno_auth_user: app";
    let cluster = Cluster::launch(Implementation::NatsRs, 3).accounts(accounts).start().unwrap();
    let outcomes = |request: &(dyn Fn(usize) -> (String, Value) + Sync)| {
        let clients: Vec<_> = (0..50).map(|number| cluster.client(number % 3).unwrap()).collect();
        let responses: Vec<Value> = thread::scope(|scope| {
            let start = |(number, mut client)| {
                scope.spawn(move || {
                    let (subject, body) = request(number);
                    ask(&mut client, &subject, &body)
                })
            };
            let threads: Vec<_> = clients.into_iter().enumerate().map(start).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        let mut counts = BTreeMap::new();
        for response in &responses {
            *counts.entry(error_code(response).unwrap_or(0)).or_insert(0) += 1;
        }
        let times: std::collections::BTreeSet<_> = responses.iter().filter_map(|it| it["created"].as_str()).collect();
        (Vec::from_iter(counts), times.len())
    };
    let stream = |name: String, subject: String, max_msgs: usize| {
        let config = json!({"name": name, "subjects": [subject], "num_replicas": 3, "max_msgs": max_msgs});
        (format!("STREAM.CREATE.{name}"), config)
    };
    assert_eq!(outcomes(&|_| stream("SAME".into(), "same".into(), 1)), (vec![(0, 50)], 1));
    assert_eq!(outcomes(&|number| stream("ONE".into(), "one".into(), number + 1)), (vec![(0, 1), (10058, 49)], 1));
    assert_eq!(outcomes(&|number| stream(format!("O{number}"), "shared".into(), 1)).0, [(0, 1), (10065, 49)]);
    assert_eq!(outcomes(&|number| stream(format!("L{number}"), format!("l{number}"), 1)).0, [(0, 2), (10027, 48)]);
    let consumer = |name: String, max_deliver: usize| {
        let config = json!({"durable_name": name, "ack_policy": "explicit", "max_deliver": max_deliver});
        (format!("CONSUMER.CREATE.SAME.{name}"), json!({"stream_name": "SAME", "config": config, "action": "create"}))
    };
    assert_eq!(outcomes(&|_| consumer("SAME".into(), 1)), (vec![(0, 50)], 1));
    assert_eq!(outcomes(&|number| consumer("ONE".into(), number + 1)), (vec![(0, 1), (10148, 49)], 1));
    assert_eq!(outcomes(&|number| consumer(format!("L{number}"), 1)).0, [(0, 2), (10026, 48)]);
    assert_eq!(cluster.api("STREAM.NAMES", &Value::Null).unwrap()["total"], 5);
}

#[test]
fn requests_without_a_leader_get_the_errors_of_nats_server() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let home = cluster.create_stream(&json!({"name": "ALONE"})).unwrap();
    cluster.create_stream(&json!({"name": "THREE", "num_replicas": 3})).unwrap();
    cluster.kill(home).unwrap();
    cluster.meta_leader().unwrap();
    cluster.stream_leader("THREE").unwrap();
    let survivor = cluster.other_than(home);
    let mut client = cluster.client(survivor).unwrap();
    // A request that is relayed to a killed server is lost.
    client.set_patience(std::time::Duration::from_secs(5));
    assert_eq!(error_code(&ask(&mut client, "STREAM.INFO.ALONE", &Value::Null)), Some(10118));
    // The list does not wait for the server, so it overtakes a request that does.
    let [info, list] = ["STREAM.INFO", "CONSUMER.LIST"]
        .map(|it| client.send_request(&format!("$JS.API.{it}.ALONE"), &[], b"").unwrap());
    assert_eq!(error_code(&client.response(&list).unwrap().json()), Some(10118));
    assert!(client.take_unread().unwrap().iter().all(|response| response.subject != info));
    retry("a warning of the meta leader", || {
        let health = cluster.server(cluster.meta_leader()?).monitor("/healthz")?.text();
        if health.contains("ALONE' is offline, and waits for") { Ok(()) } else { Err(health.into()) }
    })
    .unwrap();
    retry("a list in which only the offline stream is missing", || {
        let list = client.api("STREAM.LIST", &Value::Null)?;
        let is_right = list["missing"] == json!(["ALONE"]) && list["streams"][1]["config"]["name"] == "THREE";
        Ok(is_right.then_some(()).ok_or_else(|| list.to_string())?)
    })
    .unwrap();

    let last = cluster.other_than(survivor);
    cluster.kill(last).unwrap();
    let requests = ["INFO", "STREAM.NAMES", "STREAM.INFO.THREE", "STREAM.INFO.NONE", "CONSUMER.INFO.THREE.C"];
    retry("errors without a quorum", || {
        let replies = requests.map(|request| client.send_request(&format!("$JS.API.{request}"), &[], b""));
        for (reply, request) in replies.into_iter().zip(requests) {
            let response = client.response(&reply?)?.json();
            let group = if request.contains("THREE") { "the stream THREE" } else { "the meta group" };
            let [first, second] = [home.min(last), home.max(last)].map(Cluster::name);
            let text =
                format!("JetStream system temporarily unavailable: {group} has no leader; offline: {first}, {second}");
            let is_right = error_code(&response) == Some(10008) && response["error"]["description"] == text;
            is_right.then_some(()).ok_or_else(|| format!("{request}: {response}"))?;
        }
        Ok(())
    })
    .unwrap();
}
