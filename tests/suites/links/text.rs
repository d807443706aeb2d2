//! No text that a user controls leaves its word, on any connection.
//!
//! Each string of each request, backup and record gets each hostile ending in turn. Clients on all servers read strictly, and no
//! connection between servers may close.

use std::net::SocketAddr;

use clock::Timestamp;
use serde_json::{Value, json};
use store::StoredMessage;
use store_backup::BackupWriter;
use support::{Client, Peer, Stream, hostile_variants as variants, read_strictly, retry};

use crate::links::client::{delivered, sync};
use crate::links::config::{ACCOUNTS, KINDS, Kind, cluster, gateway, hub, remote, spoke};
use crate::links::network::{Network, Node, PATIENCE, eventually, run};

const WITH_JETSTREAM: &str = "
    accounts {
        ONE { jetstream: enabled, users: [{ user: one, password: pw }] }
        TWO { users: [{ user: two, password: pw }] }
        SYS { users: [{ user: sys, password: pw }] }
    }
    system_account: SYS";

const LOGIN: &str = r#","user":"one","pass":"pw""#;

/// A client that subscribes to everything, and to the deliver subject `out`.
struct Watcher {
    peer: Peer,
    user: &'static str,
}

impl Watcher {
    fn new(mut peer: Peer, user: &'static str) -> Self {
        peer.set_patience(PATIENCE);
        peer.handshake(&format!(r#"{{"verbose":false,"headers":true,"user":"{user}","pass":"pw"}}"#)).unwrap();
        peer.send("SUB > 1\r\nSUB out 1b\r\nPING\r\n").unwrap();
        peer.read_until(b"PONG\r\n").unwrap();
        Self { peer, user }
    }

    /// Checks every line up to the message `end`.
    fn check(&mut self) {
        for line in read_strictly(&mut self.peer) {
            assert!(self.user != "two" || !line.contains("LEAK") && !line.contains("$JS"), "{line:?}");
        }
    }
}

/// An MQTT client of the account ONE that subscribes to everything.
struct MqttWatcher(Peer);

impl MqttWatcher {
    fn new(address: SocketAddr) -> Self {
        let mut watcher = Self(Peer::open(address).unwrap());
        watcher.0.set_patience(PATIENCE);
        let connect = [mqtt_text("MQTT"), vec![4, 0xc2, 0, 0], ["watcher", "one", "pw"].map(mqtt_text).concat()];
        watcher.0.send(mqtt_packet(0x10, &connect.concat())).unwrap();
        assert_eq!(watcher.read(), (0x20, vec![0, 0]));
        watcher.0.send(mqtt_packet(0x82, &[&[0, 1], &mqtt_text("#")[..], &[0]].concat())).unwrap();
        assert_eq!(watcher.read(), (0x90, vec![0, 1, 0]));
        watcher
    }

    /// Returns the first byte and the body of the next packet.
    fn read(&mut self) -> (u8, Vec<u8>) {
        let (first, mut length) = (self.0.read_exactly(1).unwrap()[0], 0);
        for shift in [0, 7, 14, 21] {
            let byte = self.0.read_exactly(1).unwrap()[0];
            length |= usize::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                break;
            }
        }
        (first, self.0.read_exactly(length).unwrap())
    }

    /// Checks every packet up to the message `end`. MQTT obliges a client to disconnect if a topic contains NUL.
    fn check(&mut self) {
        loop {
            let (first, body) = self.read();
            let topic = std::str::from_utf8(&body[2..][..usize::from(u16::from_be_bytes([body[0], body[1]]))]).unwrap();
            assert!(first & 0xf0 == 0x30 && !topic.contains(['\0', '\r', '\n']), "{first:#x} {topic:?}");
            if topic == "end" {
                return;
            }
        }
    }
}

/// A user of the account ONE.
struct Tenant {
    client: Client,
    address: SocketAddr,
    mqtt: SocketAddr,
}

impl Tenant {
    fn api(&mut self, request: &str, body: &Value) -> Value {
        self.client.api(request, body).unwrap()
    }

    /// Lets the stream `name` store, republish and deliver a message, and deletes it.
    fn use_and_delete(&mut self, name: &str) {
        self.client.request("s.x", &[], b"x").unwrap();
        self.api(&format!("DIRECT.GET.{name}"), &json!({"seq": 1}));
        self.api(&format!("STREAM.DELETE.{name}"), &Value::Null);
    }

    fn connects_and_publishes(&mut self) {
        for login in variants(&json!({"name": "n", "lang": "l", "version": "v"})) {
            let fields = login.to_string().replace(['{', '}'], "");
            let mut client = Client::connect_with(self.address, &format!("{LOGIN},{fields}")).unwrap();
            client.request("$SYS.REQ.USER.INFO", &[], b"").unwrap();
        }
        // The other bytes separate the words of the client's own line.
        for line in ["PUB a# 0\r\n\r\n", "PUB a b# 0\r\n\r\n", "SUB a# 1\r\n", "SUB a b# 1\r\n"] {
            for ending in ["\rx", "\0LEAK"] {
                let mut peer = Peer::open(self.address).unwrap();
                peer.handshake(&format!("{{\"verbose\":false{LOGIN}}}")).unwrap();
                peer.send(line.replace('#', ending)).unwrap();
                peer.finish_sending();
                drop(peer.read_to_close());
            }
        }
    }

    fn configures_streams(&mut self) {
        let upstream = json!({
            "name": "O", "external": {"api": "api", "deliver": "deliver"},
            "subject_transforms": [{"src": "o.>", "dest": "p.>"}],
        });
        let stream = json!({
            "name": "S", "storage": "memory", "subjects": ["s.*"], "allow_direct": true, "description": "d",
            "subject_transform": {"src": "s.x", "dest": "s.y"}, "republish": {"src": "s.y", "dest": "again"},
        });
        let fed = |field: &str, upstream: Value| json!({"name": "S", "storage": "memory", field: upstream});
        let durable = json!({"name": "O", "consumer": {"name": "C", "deliver_subject": "to"}});
        let filtered = json!({"name": "O", "filter_subject": "f"});
        let mirrors = variants(&upstream).into_iter().map(|upstream| fed("mirror", upstream));
        let sources = variants(&json!([durable, filtered])).into_iter().map(|list| fed("sources", list));
        for config in variants(&stream).into_iter().chain(mirrors).chain(sources) {
            if self.api("STREAM.CREATE.S", &config)["error"].is_null() {
                let words = [&config["republish"]["dest"], &config["mirror"]["name"]];
                assert!(!words.into_iter().any(has_blank), "{config} is accepted");
                self.api("STREAM.INFO.S", &Value::Null);
                self.client.publish("s.x", "", &[], b"x").unwrap();
                self.api("STREAM.DELETE.S", &Value::Null);
            }
        }
    }

    fn uses_a_stream(&mut self) {
        let stream = json!({
            "name": "S", "storage": "memory", "subjects": ["s.>"], "allow_direct": true, "allow_msg_schedules": true,
            "allow_atomic": true, "allow_msg_ttl": true, "republish": {"src": "s.>", "dest": "again.>"},
        });
        assert_eq!(self.api("STREAM.CREATE.S", &stream)["error"], Value::Null);
        let headers = json!([
            {"Nats-Trace-Dest": "trace"},
            {"Nats-Msg-Id": "id", "Nats-Expected-Stream": "S", "Nats-TTL": "1h"},
            {"Nats-Batch-Id": "batch", "Nats-Batch-Sequence": "1", "Nats-Batch-Commit": "1"},
            {"Nats-Schedule": "@at 2020-01-01T00:00:00Z", "Nats-Schedule-Target": "s.to", "Nats-Schedule-Source": "s.of"},
            {"Nats-Scheduler": "s.other", "Nats-Schedule-Next": "purge"},
        ]);
        for fields in headers.as_array().unwrap().iter().flat_map(variants) {
            let fields = fields.as_object().unwrap().iter().map(|(name, value)| (&**name, value.as_str().unwrap()));
            self.client.request("s.x", &fields.collect::<Vec<_>>(), b"x").unwrap();
        }
        for config in variants(&consumer()) {
            if self.api("CONSUMER.CREATE.S.C", &json!({"stream_name": "S", "config": config}))["error"].is_null() {
                self.api("CONSUMER.DELETE.S.C", &Value::Null);
            }
        }
        for (request, body) in [
            ("CONSUMER.CREATE.S", json!({"stream_name": "S", "config": {"name": "N", "deliver_subject": "out"}})),
            ("DIRECT.GET.S", json!({"last_by_subj": "s.x"})),
            ("STREAM.PURGE.S", json!({"filter": "s.none"})),
            ("STREAM.SNAPSHOT.S", json!({"deliver_subject": "backup"})),
        ] {
            variants(&body).iter().for_each(|body| drop(self.api(request, body)));
        }
        self.use_and_delete("S");
    }

    fn restores(&mut self) {
        let content = json!({"consumer": consumer(), "subject": "s.x", "target": "s.to"});
        for (number, content) in variants(&content).iter().chain([&content]).enumerate() {
            let name = format!("R{number}");
            let config = json!({
                "name": name, "subjects": ["s.>"], "storage": if number % 2 == 0 { "memory" } else { "file" },
                "allow_direct": true, "allow_msg_schedules": true, "republish": {"src": ">", "dest": "again.>"},
            });
            let started = self.api(&format!("STREAM.RESTORE.{name}"), &json!({"config": config, "state": {}}));
            let subject = started["deliver_subject"].as_str().unwrap_or_else(|| panic!("{started}"));
            self.client.request(subject, &[], &backup(content)).unwrap();
            let error = self.client.request(subject, &[], b"").unwrap().json()["error"].take();
            let consumer = &content["consumer"];
            let words =
                [&content["subject"], &consumer["name"], &consumer["deliver_subject"], &consumer["filter_subject"]];
            assert!(!words.into_iter().any(has_blank) || !error.is_null(), "{content} is restored");
            assert!(content.to_string().contains("LEAK") || error.is_null(), "{error}");
            if error.is_null() {
                self.use_and_delete(&name);
            } else {
                eventually("the name is free", json!(10059), || {
                    self.api(&format!("STREAM.INFO.{name}"), &Value::Null)["error"]["err_code"].take()
                });
            }
        }
    }

    /// Sends CONNECT of MQTT 5, `packets` and DISCONNECT with the will, and reads until the server closes the connection.
    fn mqtt_visit(&self, texts: &Value, packets: &[u8]) -> Vec<u8> {
        let field = |name: &str| mqtt_text(texts[name].as_str().unwrap_or("plain"));
        let flags = [5, 0xcc, 0, 0, 5, 0x11, 0, 0, 1, 0];
        let will = [vec![0], field("will"), mqtt_text("gone")].concat();
        let connect = [&mqtt_text("MQTT")[..], &flags, &field("id"), &will, &mqtt_text("one"), &mqtt_text("pw")];
        let mut peer = Peer::open(self.mqtt).unwrap();
        peer.set_patience(PATIENCE);
        peer.send([&mqtt_packet(0x10, &connect.concat()), packets, &[0xe0, 1, 4]].concat()).unwrap();
        peer.read_to_close().unwrap_or_default()
    }

    fn uses_mqtt(&mut self) {
        let texts = json!({
            "id": "device", "will": "will", "topic": "t", "response": "r", "type": "text", "name": "k", "value": "v",
            "filter": "f", "group": "g",
        });
        for texts in variants(&texts) {
            let field = |name: &str| mqtt_text(texts[name].as_str().unwrap());
            let properties =
                [vec![8], field("response"), vec![3], field("type"), vec![0x26], field("name"), field("value")];
            let properties = properties.concat();
            let publish = [&field("topic")[..], &[0, 1, properties.len() as u8], &properties, b"x"].concat();
            let shared = format!("$share/{}/t", texts["group"].as_str().unwrap());
            let subscribe = [vec![0, 2, 0], field("filter"), vec![0], mqtt_text(&shared), vec![0]].concat();
            self.mqtt_visit(&texts, &[mqtt_packet(0x82, &subscribe), mqtt_packet(0x33, &publish)].concat());
        }
    }

    fn writes_to_the_streams_of_mqtt(&mut self) {
        let consumer = |name: &str, filter: &str, to: &str| json!({"durable_name": name, "filter_subject": filter, "deliver_subject": to});
        let mut shared = consumer("G", "$MQTT.msgs.b.b", "$MQTT.sub.g");
        shared["deliver_group"] = "g".into();
        let record = json!({
            "subs": {"a.a": 1}, "cons": {"a.a": consumer("D", "$MQTT.msgs.a.a", "$MQTT.sub.d")},
            "shared_subs": {"b.b share:g": 1}, "shared_cons": {"b.b share:g": shared},
            "pubrel": consumer("P", "$MQTT.out.pubrel.p", "$MQTT.deliver.pubrel.p"),
        });
        for (number, mut record) in variants(&record).into_iter().enumerate() {
            record["id"] = format!("stored{number}").into();
            let subject = format!("$MQTT.sess.{}", jetstream_api::short_hash(record["id"].as_str().unwrap()));
            self.client.request(&subject, &[], record.to_string().as_bytes()).unwrap();
            self.mqtt_visit(&json!({"id": record["id"]}), b"");
        }
        for (number, fields) in variants(&json!(["topic", "response"])).iter().enumerate() {
            let (id, field) = (format!("releasing{number}"), |at: usize| fields[at].as_str().unwrap());
            let headers = [("Nmqtt-Pub", "25"), ("Nmqtt-Subject", field(0)), ("Nmqtt-Response", field(1))];
            self.client.request(&format!("$MQTT.qos2.in.{id}.1"), &headers, b"x").unwrap();
            self.mqtt_visit(&json!({"id": id}), &[0x62, 2, 0, 1]);
        }
    }
}

fn has_blank(text: &Value) -> bool {
    text.as_str().is_some_and(|text| text.contains([' ', '\t', '\r', '\n']))
}

fn consumer() -> Value {
    json!({"name": "C", "durable_name": "C", "deliver_subject": "out", "filter_subject": "s.*", "description": "d"})
}

/// A backup with a consumer, a message, and a schedule that is due.
fn backup(content: &Value) -> Vec<u8> {
    let (text, timestamp) = (|value: &Value| value.as_str().unwrap().to_owned(), Timestamp::from_nanos(1 << 60));
    let state = json!({"messages": 2, "first_seq": 1, "last_seq": 2, "consumer_count": 1});
    let mut writer = BackupWriter::begin(Vec::new(), state.to_string().as_bytes(), timestamp).unwrap();
    let consumer = json!({"config": content["consumer"], "state": {}});
    writer.put_consumer(&text(&content["consumer"]["name"]), consumer.to_string().as_bytes(), timestamp).unwrap();
    let target = text(&content["target"]);
    let schedule =
        format!("NATS/1.0\r\nNats-Schedule: @at 2020-01-01T00:00:00Z\r\nNats-Schedule-Target: {target}\r\n\r\n");
    for (seq, subject, headers) in [(1, text(&content["subject"]), String::new()), (2, "s.plan".into(), schedule)] {
        let (subject, headers) = (subject.into_bytes(), headers.into_bytes());
        writer.put_message(StoredMessage { seq, timestamp, subject, headers, payload: b"x".to_vec() }).unwrap();
    }
    writer.finish().unwrap()
}

fn mqtt_text(text: &str) -> Vec<u8> {
    [&[0, text.len() as u8], text.as_bytes()].concat()
}

fn mqtt_packet(first: u8, body: &[u8]) -> Vec<u8> {
    assert!(body.len() < 128);
    [&[first, body.len() as u8], body].concat()
}

/// The IDs of a server's connections to other servers.
fn connection_ids(node: &Node) -> Vec<String> {
    let connections = KINDS.iter().flat_map(|kind| node.connections(*kind));
    let mut ids: Vec<String> = connections.map(|it| format!("{} {} {}", it["rid"], it["id"], it["cid"])).collect();
    ids.sort_unstable();
    ids
}

/// A and B have JetStream and a route. G is in another cluster, and L is a leafnode of A.
fn start(network: &Network) -> [Node<'_>; 4] {
    let jetstream = "jetstream { store_dir: \"@DIR@\", sync_interval: \"1m\" }";
    let mqtt = "mqtt { listen: \"<mqtt>\", js_api_timeout: \"60s\", stream_replicas: 1 }";
    let websocket = "websocket { listen: \"<ws>\", no_tls: true, handshake_timeout: \"60s\" }";
    let gateways = gateway("C", &[("G", "G")], "");
    let g = network.start("G", &[ACCOUNTS, &gateway("G", &[("C", "A")], "")]);
    let a = network.start("A", &[WITH_JETSTREAM, jetstream, &cluster("C", &["B"], ""), &gateways, &hub(""), mqtt]);
    let b = network.start("B", &[WITH_JETSTREAM, jetstream, &cluster("C", &["A"], ""), &gateways, websocket]);
    let remotes = ["one", "two"].map(|user| remote(user, "A", &format!("account: {}", user.to_uppercase())));
    let l = network.start("L", &[ACCOUNTS, &spoke(&remotes)]);
    a.await_peer(Kind::Route);
    a.await_leafnodes(2);
    [a, b, g, l]
}

#[test]
fn hostile_bytes_in_any_text_of_a_user_stay_in_their_word() {
    support::needs_configured_accounts("its clients write passwords into their lines");
    run(&["ours"], &[()], |network, ()| {
        let nodes = start(network);
        let address = |name: &str| network.address(&format!("{name}.client"));
        let client = Client::connect_with(address("A"), LOGIN).unwrap();
        let mut tenant = Tenant { client, address: address("A"), mqtt: network.address("A.mqtt") };
        retry("JetStream has a leader", || {
            let created = tenant.api("STREAM.CREATE.O", &json!({"name": "O", "storage": "memory", "num_replicas": 2}));
            if created["error"].is_null() { Ok(()) } else { Err(created.to_string().into()) }
        })
        .unwrap();
        eventually("MQTT has its streams", Some(0), || tenant.mqtt_visit(&json!({}), b"").get(3).copied());
        let mut mqtt_watcher = MqttWatcher::new(tenant.mqtt);
        let upgraded = Stream::connect(network.address("B.ws")).unwrap().into_websocket("/", "").unwrap();
        let websocket = Peer::over(upgraded, network.address("B.ws"));
        let mut watchers = vec![Watcher::new(Peer::open(address("A")).unwrap(), "sys"), Watcher::new(websocket, "one")];
        for (node, name) in nodes.iter().zip(["A", "B", "G", "L"]) {
            for user in ["one", "two"] {
                watchers.push(Watcher::new(Peer::open(address(name)).unwrap(), user));
                nodes[..2].iter().for_each(|from| sync(&from.client(user), &node.client(user)));
            }
        }
        let before = nodes.each_ref().map(connection_ids);

        tenant.connects_and_publishes();
        tenant.configures_streams();
        tenant.uses_a_stream();
        tenant.uses_mqtt();
        tenant.writes_to_the_streams_of_mqtt();
        tenant.restores();

        assert_eq!(nodes.each_ref().map(connection_ids), before);
        for user in ["one", "two", "sys"] {
            let client = nodes[0].client(user);
            client.publish("end", "");
            client.flush();
        }
        watchers.iter_mut().for_each(Watcher::check);
        mqtt_watcher.check();
        assert_eq!(nodes.each_ref().map(|node| node.remote_interest("LEAK").len()), [0; 4]);
    });
}

#[test]
fn a_line_that_the_peer_would_reject_as_too_long_is_not_sent() {
    run(&["ours"], KINDS, |network, kind| {
        let [a, b] = network.pair(kind);
        let (publisher, subscriber, members) = (a.client("one"), b.client("one"), b.client("one"));
        subscriber.subscribe(">");
        for number in 0..20 {
            members.subscribe(&format!("queued {number}{}", "q".repeat(4000)));
        }
        sync(&publisher, &members);
        let before = connection_ids(&a);
        publisher.publish_with("traced", &[&format!("Nats-Trace-Dest: {}", "t".repeat(70_000))], "");
        publisher.publish("queued", "");
        assert!(delivered(&publisher, &subscriber, &["after"]).contains(&"after".to_owned()));
        assert_eq!(connection_ids(&a), before);
    });
}
