"""What the users of other brokers expect, and nats-server refuses."""

import packets
from device import END, same
from packets import PUBCOMP, PUBREC, PUBREL
from scene import ours, ours_with
from support.wait import wait_until


@ours_with(0, 2, long=[1])
def topics_may_have_spaces(scene, qos):
    broker, topics = scene.start(), [" ", "Living Room", "Living%20Room", "a. b "]
    subscriber, listener = broker.connect().subscribe("my home/+", qos), broker.nats().subscribe("my/%20home.*")
    publisher = broker.connect()
    for topic in topics:
        publisher.publish(f"my home/{topic}", b"on", qos, retain=True)
    publisher.ping()
    expected = [f"my home/{topic}" for topic in topics]
    same([subscriber.receive().topic for _ in topics], expected)
    same(listener.receive().subject, "my/%20home./%20")
    same([message.topic for message in broker.retained("my home/+", len(topics))], expected)


@ours
def client_ids_may_have_dots_spaces_and_wildcards(scene):
    broker, names = scene.start(), ["a", "a.1", "sensor.example.com", "a b", "*", ">"]
    subscriber = broker.connect().subscribe("t", 2)
    for name in names:
        device = broker.connect(name, clean=False)
        device.send(packets.publish("t", name, 2, 1))
        device.expect(PUBREC)
        device.vanish()
    # These sessions end, and take no other's unreleased message with them.
    for name in ["*", ">"]:
        broker.connect(name).disconnect()
    for name in names[:-2]:
        broker.resume(name).respond(PUBREL, 1, PUBCOMP)
    broker.connect().publish("t", END, 2)
    same(subscriber.payloads(), [name.encode() for name in names[:-2]])


@ours_with(0, 1)
def clients_of_version_3_share_a_subscription(scene, qos):
    broker = scene.start()
    leaving, staying = (broker.connect().subscribe("$share/group/jobs/#", qos) for _ in range(2))
    leaving.unsubscribe("$share/group/jobs/#")
    publisher = broker.connect()
    for payload in [b"job", END]:
        publisher.publish("jobs/a", payload, qos)
    same(staying.payloads(), [b"job"])


@ours
def a_session_has_more_than_63_subscriptions_with_qos_1(scene):
    broker, topics = scene.start(), [f"t/{number}" for number in range(70)]
    device = broker.connect()
    same(device.try_subscribe(*[(topic, 1) for topic in topics]), [1] * len(topics))
    broker.connect().publish_many([(topic, b"x") for topic in topics])
    same(sorted(device.receive().topic for _ in topics), sorted(topics))


@ours_with(0, 2, long=[1])
def a_bridge_gets_no_echo_and_sees_what_is_retained(scene, qos):
    broker = scene.start()
    bridge, device = broker.connect(level=0x84).subscribe("site/#", qos), broker.connect().subscribe("site/light", qos)
    bridge.publish("site/light", b"toggle", qos)
    same(device.receive().topic, "site/light")
    device.publish("site/door", b"open", qos, retain=True)
    message = bridge.receive()
    same((message.topic, message.retain), ("site/door", True))


@ours
def version_3_1_and_large_packets_are_refused_with_their_reasons(scene):
    broker = scene.start()
    device = broker.open()
    device.send(packets.packet(packets.CONNECT, packets.text("MQIsdp") + bytes([3, 2, 0, 0]) + packets.text("phone")))
    same(device.read().code, 1)
    device = broker.connect()
    device.send(packets.publish("list", bytes(1_300_000))[:100])
    device.until_closed()
    wait_until("the log names the setting", lambda: any("max_payload" in server.log() for server in scene.servers))
