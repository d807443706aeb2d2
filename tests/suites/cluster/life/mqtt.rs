//! MQTT sessions and retained messages on replicated streams.

use std::time::Duration;

use serde_json::{Value, json};
use support::{Cluster, ClusterLaunch, Implementation, Passage, Peer, ReservedPort, retry};

const CONNACK: u8 = 0x20;
const PUBACK: u8 = 0x40;
const PUBREC: u8 = 0x50;
const PUBREL: u8 = 0x62;
const PUBCOMP: u8 = 0x70;
const SUBACK: u8 = 0x90;
const PINGREQ: u8 = 0xc0;
const PINGRESP: u8 = 0xd0;
/// PUBLISH with QoS 2.
const PUBLISH_ONCE: u8 = 0x34;
/// PUBLISH with QoS 1, and its flags.
const PUBLISH: u8 = 0x32;
const RETAIN: u8 = 0x01;
const DUPLICATE: u8 = 0x08;

type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

/// A client of MQTT 3.1.1 whose packets are shorter than 128 bytes.
pub(super) struct Device {
    peer: Peer,
    has_session: bool,
}

fn text(text: &str) -> Vec<u8> {
    [&[0, text.len() as u8], text.as_bytes()].concat()
}

impl Device {
    /// Connects with a persistent session.
    pub(super) fn connect(port: &ReservedPort, id: &str) -> Outcome<Self> {
        let mut device = Self { peer: Peer::open(port.address())?, has_session: false };
        device.peer.set_patience(Duration::from_secs(15));
        device.send(0x10, &[&text("MQTT"), &[4, 0, 0, 0], &text(id)])?;
        let accepted = device.expect(CONNACK)?;
        device.has_session = accepted[0] == 1;
        if accepted[1] == 0 { Ok(device) } else { Err(format!("return code {}", accepted[1]).into()) }
    }

    fn send(&mut self, first: u8, parts: &[&[u8]]) -> Outcome<()> {
        let body = parts.concat();
        Ok(self.peer.send([&[first, body.len() as u8][..], &body].concat())?)
    }

    fn expect(&mut self, first: u8) -> Outcome<Vec<u8>> {
        let head = self.peer.read_exactly(2)?;
        let body = self.peer.read_exactly(head[1].into())?;
        if head[0] & !DUPLICATE == first { Ok(body) } else { Err(format!("{head:?} {body:?}").into()) }
    }

    pub(super) fn subscribe(&mut self, topic: &str) -> Outcome<()> {
        self.send(0x82, &[&[0, 1], &text(topic), &[1]])?;
        if self.expect(SUBACK)? == [0, 1, 1] { Ok(()) } else { Err("refused".into()) }
    }

    pub(super) fn publish(&mut self, flags: u8, topic: &str, payload: &str) -> Outcome<()> {
        self.send(PUBLISH | flags, &[&text(topic), &[0, 7], payload.as_bytes()])?;
        self.expect(PUBACK).map(drop)
    }

    /// Returns the payload of the next message, which it leaves unacknowledged.
    pub(super) fn receive(&mut self, flags: u8) -> Outcome<String> {
        let body = self.expect(PUBLISH | flags)?;
        Ok(String::from_utf8(body[4 + usize::from(body[1])..].to_vec())?)
    }
}

fn start(settings: &str) -> (Cluster, [ReservedPort; 3]) {
    start_on(Cluster::launch(Implementation::NatsRs, 3), settings)
}

fn start_on(launch: ClusterLaunch, settings: &str) -> (Cluster, [ReservedPort; 3]) {
    let ports = [(); 3].map(|()| ReservedPort::new().unwrap());
    let block = |index: usize| format!("mqtt {{\nlisten: \"{}\"\n{settings}\n}}", ports[index].address());
    let launch = (0..3).fold(launch, |launch, index| launch.config_of(index, block(index)));
    (launch.start().unwrap(), ports)
}

fn replicas(cluster: &Cluster) -> Vec<Value> {
    let replicas = |name| {
        cluster.api(&format!("STREAM.INFO.$MQTT_{name}"), &Value::Null).unwrap()["config"]["num_replicas"].take()
    };
    ["sess", "msgs", "rmsgs", "qos2in", "out"].map(replicas).into()
}

#[test]
fn a_session_and_retained_messages_survive_their_server() {
    let (mut cluster, ports) = start("");
    let sensor = |port| Device::connect(port, "sensor");
    retry("the streams", || sensor(&ports[0])).unwrap();
    assert_eq!(replicas(&cluster), [3; 5]);
    (0..3).for_each(|index| super::wait_readyz(&cluster, index));
    let home = cluster.stream_leader("$MQTT_msgs").unwrap();
    let (second, third) = (&ports[(home + 1) % 3], &ports[(home + 2) % 3]);
    retry("a subscription", || Device::connect(&ports[home], "display")?.subscribe("room/+")).unwrap();
    retry("a message", || sensor(second)?.publish(0, "room/heat", "21")).unwrap();
    retry("a retained one", || sensor(second)?.publish(RETAIN, "door", "open")).unwrap();
    cluster.kill(home).unwrap();
    let resumed = retry("the session", || {
        let mut display = Device::connect(third, "display")?;
        Ok((display.has_session, display.receive(0)?))
    });
    assert_eq!(resumed.unwrap(), (true, "21".to_owned()));
    let mut number = 0;
    let retained = retry("the retained message", || {
        number += 1;
        let mut visitor = Device::connect(third, &format!("visitor{number}"))?;
        visitor.subscribe("door")?;
        visitor.receive(RETAIN)
    });
    assert_eq!(retained.unwrap(), "open");
}

#[test]
fn releases_that_are_repeated_on_another_server_reach_nats_subscribers_once() -> Outcome<()> {
    const WINDOW: u8 = 50;
    let (cluster, ports) = start("");
    let mut device = retry("the streams", || Device::connect(&ports[0], "meter"))?;
    let mut subscriber = cluster.client(0)?;
    let readings = subscriber.subscribe("reading")?;
    subscriber.flush()?;
    for index in 1..3 {
        retry("the subscription", || {
            let subsz = cluster.monitor(index, "/routez?subs=true")?.to_string();
            if subsz.contains("reading") { Ok(()) } else { Err(subsz.into()) }
        })?;
    }
    (0..3).for_each(|index| super::wait_readyz(&cluster, index));
    let releases: Vec<u8> = (1..=WINDOW).flat_map(|id| [PUBREL, 2, 0, id]).collect();
    let (mut expected, mut received) = (Vec::new(), Vec::new());
    for round in 1..=test_size::size(6, 12, 12) {
        for id in 1..=WINDOW {
            let payload = format!("{round:02}-{id:02}");
            device.send(PUBLISH_ONCE, &[&text("reading"), &[0, id], payload.as_bytes()])?;
            expected.push(payload);
        }
        (0..WINDOW).try_for_each(|_| device.expect(PUBREC).map(drop))?;
        device.peer.send(&releases)?;
        // The first server has published them, and is still storing and deleting them.
        for _ in 0..WINDOW {
            received.push(String::from_utf8(subscriber.next(&readings)?.payload)?);
        }
        device = Device::connect(&ports[round % 3], "meter")?;
        device.peer.send(&releases)?;
        (0..WINDOW).try_for_each(|_| device.expect(PUBCOMP).map(drop))?;
    }
    // Each server passes on its messages in order, so these follow any duplicate.
    for index in 0..3 {
        let mut client = cluster.client(index)?;
        client.publish("reading", "", &[], b"end")?;
        client.flush()?;
        expected.push("end".to_owned());
    }
    while received.len() < expected.len() {
        received.push(String::from_utf8(subscriber.next(&readings)?.payload)?);
    }
    received.sort();
    assert_eq!(received, expected);
    Ok(())
}

#[test]
fn a_release_reaches_nats_subscribers_although_its_server_dies_before_the_acknowledgement() -> Outcome<()> {
    let (mut cluster, ports) = start_on(Cluster::launch(Implementation::NatsRs, 3).behind_proxies(), "");
    retry("the streams", || Device::connect(&ports[0], "first"))?;
    (0..3).for_each(|index| super::wait_readyz(&cluster, index));
    let survivor = cluster.stream_leader("$MQTT_msgs")?;
    let victim = cluster.other_than(survivor);
    let mut subscriber = cluster.client(survivor)?;
    let readings = subscriber.subscribe("reading")?;
    subscriber.flush()?;
    retry("the subscription", || {
        let routez = cluster.monitor(victim, "/routez?subs=true")?.to_string();
        if routez.contains("reading") { Ok(()) } else { Err(routez.into()) }
    })?;
    let mut device = Device::connect(&ports[victim], "meter")?;
    device.send(PUBLISH_ONCE, &[&text("reading"), &[0, 1], b"21"])?;
    device.expect(PUBREC)?;
    cluster.set_passage(survivor, victim, Passage::Held);
    device.send(PUBREL, &[&[0, 1]])?;
    super::wait_held(&cluster, survivor, "$MQTT_msgs", 1);
    cluster.kill(victim)?;
    cluster.heal();
    let mut device = retry("the session", || Device::connect(&ports[survivor], "meter"))?;
    device.send(PUBREL, &[&[0, 1]])?;
    device.expect(PUBCOMP)?;
    device.publish(0, "reading", "end")?;
    assert_eq!(String::from_utf8(subscriber.next(&readings)?.payload)?, "21");
    Ok(())
}

#[test]
fn a_client_id_is_taken_over_from_another_server_and_stream_replicas_counts() {
    let (cluster, ports) = start("stream_replicas: 2");
    let mut first = retry("a connection", || Device::connect(&ports[0], "same")).unwrap();
    assert_eq!(replicas(&cluster), [2; 5]);
    let second = retry("another one", || Device::connect(&ports[1], "same")).unwrap();
    assert!(second.has_session);
    first.peer.set_patience(Duration::from_secs(60));
    first.peer.read_to_close().unwrap();
}

#[test]
fn streams_have_a_replica_for_each_server_beyond_routes_and_messages_wait_for_their_leader() {
    let port = ReservedPort::new().unwrap();
    let block = format!("mqtt {{ listen: \"{}\" }}", port.address());
    // The first server has one entry in `routes`, as with a DNS name for all servers.
    let mut cluster = Cluster::launch(Implementation::NatsRs, 1).config_of(0, block).start().unwrap();
    for _ in 0..2 {
        cluster.grow().unwrap();
    }
    cluster.wait_ready().unwrap();
    super::wait_readyz(&cluster, 0);
    retry("the streams", || Device::connect(&port, "sensor")).unwrap();
    assert_eq!(replicas(&cluster), [3; 5]);

    // A deleted stream has no leader for as long as the test wants.
    let config = cluster.api("STREAM.INFO.$MQTT_msgs", &Value::Null).unwrap()["config"].take();
    let acknowledged = retry("a message that has waited", || {
        let mut sensor = Device::connect(&port, "sensor")?;
        cluster.client(0)?.api("STREAM.DELETE.$MQTT_msgs", &Value::Null)?;
        sensor.send(PUBLISH, &[&text("heat"), &[0, 7], b"21"])?;
        cluster.api("STREAM.CREATE.$MQTT_msgs", &config)?;
        sensor.expect(PUBACK)
    });
    assert_eq!(acknowledged.unwrap(), [0, 7]);
}

#[test]
fn a_message_with_qos_2_is_released_only_when_its_stream_will_not_repeat_it() {
    let (mut cluster, ports) = start("");
    // With one replica, this stream alone has no leader while its server is stopped.
    let config = json!({"name": "$MQTT_msgs", "subjects": ["$MQTT.msgs.>"], "retention": "interest"});
    let home = cluster.create_stream(&config).unwrap();
    let (port, mut attempt) = (&ports[cluster.other_than(home)], 0);
    let settled = retry("a release after the acknowledgement", || {
        attempt += 1;
        let topic = format!("topic{attempt}");
        let mut display = Device::connect(port, &format!("display{attempt}"))?;
        display.send(0x82, &[&[0, 1], &text(&topic), &[2]])?;
        display.expect(SUBACK)?;
        let mut sensor = Device::connect(port, &format!("sensor{attempt}"))?;
        sensor.send(PUBLISH_ONCE, &[&text(&topic), &[0, 7], b"21"])?;
        sensor.expect(PUBREC)?;
        sensor.send(PUBREL, &[&[0, 7]])?;
        let id = display.expect(PUBLISH_ONCE)?[2 + topic.len()..][..2].to_vec();

        cluster.stop(home)?;
        // The server acknowledges the message when it has stored the PUBREL. A PINGREQ makes sure that it has begun.
        let stored = display
            .send(PUBREC, &[&id])
            .and_then(|()| display.send(PINGREQ, &[]))
            .and_then(|()| display.expect(PINGRESP));
        cluster.restart(home)?;
        stored?;
        display.expect(PUBREL)?;
        let list = cluster.api("CONSUMER.LIST.$MQTT_msgs", &Value::Null)?;
        let mut consumers = list["consumers"].as_array().into_iter().flatten();
        let own = consumers.find(|consumer| consumer["config"]["filter_subject"] == format!("$MQTT.msgs.{topic}"));
        if own.is_some_and(|own| own["ack_floor"]["consumer_seq"] != 0) { Ok(()) } else { Err(list.to_string().into()) }
    });
    settled.unwrap();
}

#[test]
fn an_error_that_leaves_the_outcome_open_closes_the_connection_and_frees_no_packet_id() {
    let (cluster, ports) = start("");
    let mut sensor = Device { peer: Peer::open(ports[0].address()).unwrap(), has_session: false };
    sensor.send(0x10, &[&text("MQTT"), &[5, 2, 0, 0, 0], &text("sensor")]).unwrap();
    sensor.expect(CONNACK).unwrap();
    // This client responds in place of the stream.
    let mut stream = cluster.client(0).unwrap();
    stream.api("STREAM.DELETE.$MQTT_qos2in", &Value::Null).unwrap();
    let sid = stream.subscribe("$MQTT.qos2.in.>").unwrap();
    for (id, description, is_open) in [(1, "maximum bytes exceeded", false), (2, "the leader has stopped", true)] {
        sensor.send(PUBLISH_ONCE, &[&text("t"), &[0, id, 0], b"21"]).unwrap();
        let error = json!({"error": {"code": 503, "err_code": 10077, "description": description}, "seq": 0});
        let reply = stream.next(&sid).unwrap().reply;
        stream.publish(&reply, "", &[], error.to_string().as_bytes()).unwrap();
        if is_open {
            assert_ne!(sensor.peer.read_to_close().unwrap().first(), Some(&PUBREC));
        } else {
            assert_eq!(sensor.expect(PUBREC).unwrap()[..3], [0, id, 0x80]);
        }
    }
}
