"""Packets that break the protocol, and texts that would mean something in the NATS protocol."""

import fcntl
import os

import packets
from device import END, Closed, same
from packets import CONNECT, PUBLISH, SUBSCRIBE, Will, packet, text
from scene import both, both_with, ours
from support.server import memory_bytes
from support.wait import wait_until

INJECTIONS = ["a\tb", "a\rb", "a\nb", "a\r\nPUB forged 0\r\n\r\n", "a\x7fb"]


def connect_with_flags(flags, tail=b""):
    return packet(CONNECT, text("MQTT") + bytes([4, flags, 0, 0]) + text("c") + tail)


def is_closed_by(device, data):
    try:
        device.send(data)
        device.ping()
    except Closed:
        return True
    return False


@both
def a_bad_first_packet_closes_the_connection(scene):
    broker = scene.start()
    for name, data in {
        "PINGREQ": packet(packets.PINGREQ),
        "PUBLISH": packets.publish("t"),
        "SUBSCRIBE": packets.subscribe(1, [("t", 0)]),
        "NATS": b"PING\r\n" * 20,
        "HTTP": b"GET /mqtt HTTP/1.1\r\n" + b"Host: localhost\r\n" * 5 + b"\r\n",
        "header flags": b"\x11" + packets.connect("c")[1:],
        "another protocol": packet(CONNECT, text("MQTX") + b"\x04\x02\0\0" + text("c")),
        "the reserved flag": connect_with_flags(0x03),
        "a will's QoS without a will": connect_with_flags(0x0A),
        "a will's retain flag without a will": connect_with_flags(0x22),
        "a will with QoS 3": connect_with_flags(0x1E, text("t") + text("x")),
        "a missing will": connect_with_flags(0x06),
        "a password without a user": connect_with_flags(0x42, text("p")),
        "an empty will topic": packets.connect("c", will=Will("")),
        "a wildcard in the will": packets.connect("c", will=Will("a/+")),
        "five bytes of length": b"\x10\xff\xff\xff\xff\x01",
        "more than max_payload": b"\x10" + packets.variable(2_000_000),
    }.items():
        device = broker.open()
        device.send(data)
        same(device.until_closed(), [], name)
    broker.connect()


@both
def a_bad_later_packet_closes_the_connection(scene):
    broker = scene.start()
    for name, data in {
        "a second CONNECT": packets.connect("c"),
        "type 0": packet(0),
        "type 15": packet(15),
        "CONNACK": packet(packets.CONNACK, b"\0\0"),
        "SUBACK": packet(packets.SUBACK, b"\0\1\0"),
        "PINGRESP": packet(packets.PINGRESP),
        "PINGREQ with a body": packet(packets.PINGREQ, b"x"),
        "QoS 3": packet(PUBLISH, text("t") + b"\0\1", 6),
        "packet ID 0": packets.publish("t", b"", 1, 0),
        "an empty topic": packets.publish(""),
        "+ in a topic": packets.publish("a/+"),
        "# in a topic": packets.publish("a/#"),
        "NUL in a topic": packets.publish("a\0b"),
        "a topic that is not UTF-8": packets.publish(b"a\xff"),
        "a surrogate in a topic": packets.publish(b"a\xed\xa0\x80"),
        "a topic longer than its packet": packet(PUBLISH, b"\0\3a"),
        "more than max_payload": packets.publish("t", b"x" * (1024 * 1024 + 1)),
        "PUBACK with ID 0": packets.ack(packets.PUBACK, 0),
        "a long PUBACK": packet(packets.PUBACK, b"\0\1\0"),
        "PUBREL without its flag": packet(packets.PUBREL, b"\0\1", 0),
        "SUBSCRIBE without its flag": packet(SUBSCRIBE, b"\0\1" + text("t") + b"\0", 0),
        "SUBSCRIBE without filters": packets.subscribe(1, []),
        "SUBSCRIBE with ID 0": packets.subscribe(0, [("t", 0)]),
        "SUBSCRIBE with QoS 3": packets.subscribe(1, [("t", 3)]),
        "SUBSCRIBE with an option of MQTT 5": packets.subscribe(1, [("t", 4)]),
        "an empty filter": packets.subscribe(1, [("", 0)]),
        "NUL in a filter": packets.subscribe(1, [("a\0", 0)]),
        "UNSUBSCRIBE without filters": packets.unsubscribe(1, []),
        **{f"the topic {topic!r}": packets.publish(topic) for topic in INJECTIONS},
    }.items():
        assert is_closed_by(broker.connect(), data), name


@both
def acknowledgements_of_nothing_are_ignored(scene):
    device = scene.start().connect()
    device.send(packets.ack(packets.PUBACK, 9) + packets.ack(packets.PUBCOMP, 9))
    device.respond(packets.PUBREL, 9, packets.PUBCOMP)
    device.ping()


@both
def connack_names_the_reason(scene):
    broker = scene.start()
    for level in [3, 6]:
        device = broker.open()
        device.send(packets.connect("c", level))
        same([packet.code for packet in device.until_closed()], [1], level)
    for client_id in ["a\tb", "a\r\nb", "a\0b", b"\xff", *([] if scene.is_ours else ["a b", "a.b", "*", ">"])]:
        same(broker.connack(client_id), 2, client_id)
    for user in ["", "a\0b", b"\xff"]:
        same(broker.connack(user=user), 4, user)
    for client_id in ["a/b", "ü", "x" * 1000, "$a", 'a"b\\']:
        broker.connect(client_id).subscribe("t", 2).publish("other", b"x", 2)


@both
def invalid_filters_are_rejected_one_by_one(scene):
    device = scene.start().connect()
    filters = [*INJECTIONS, "a/#/b", "#/", "$MQTT/#", "$MQTT/sub/+", "$MQTT/msgs/t"]
    for qos in range(3):
        codes = device.try_subscribe(*[(topic, qos) for topic in filters], ("good", qos))
        same(dict(zip([*filters, "good"], codes)), dict.fromkeys(filters, 0x80) | {"good": qos})
    device.unsubscribe(*filters)
    device.ping()


@both
def no_text_reaches_the_nats_protocol(scene):
    broker = scene.start()
    listener = broker.nats().subscribe("forged").subscribe("a").subscribe("end")
    for topic in INJECTIONS:
        device = broker.open()
        device.send(packets.connect("c", will=Will(topic)))
        same(device.until_closed(), [])
        assert is_closed_by(broker.connect(), packets.publish(topic, b"x", 1, 1, retain=True))
    broker.connect().publish("end")
    same(listener.receive().subject, "end")


@ours
def a_user_name_cannot_add_headers_to_a_retained_message(scene):
    broker = scene.start()
    broker.connect().publish("kept", b"x", 1, retain=True)
    device = broker.open()
    if device.connect("c", user="u\r\nNats-Rollup: all\r\nNmqtt-RFlags:9\r\n\r\nforged").code == 0:
        device.publish("t", b"x", 1, retain=True)
        same(broker.retained("t", 1)[0].payload, b"x")
    same(broker.retained("kept", 1)[0].payload, b"x")


@ours
def a_wildcard_inside_a_level_matches_no_other_topic(scene):
    device = scene.start().connect().subscribe("end")
    device.try_subscribe(("a/b*", 0), ("a/>b", 0), ("a/b#", 0), ("a/+b", 0))
    for topic, payload in [("a/b", b"x"), ("end", END)]:
        device.publish(topic, payload)
    same(device.payloads(), [])


@both
def control_characters_are_rejected_at_once_or_work_with_every_qos(scene):
    broker = scene.start()
    for client_id, topic in [("a\x01", "t"), ("a\x7f", "t"), ("b", "a\x01"), ("c", "a\x0b")]:
        device = broker.open()
        if device.connect(client_id).code == 0 and device.try_subscribe((topic, 2)) == [2]:
            for qos in range(3):
                device.publish(topic, b"x", qos)
                same(device.receive().qos, qos)


@ours
def nats_wildcards_in_a_topic_touch_no_other_topic(scene):
    broker = scene.start()
    broker.connect().publish("a/b", b"x", 1, retain=True)
    subscriber = broker.connect().subscribe("a/c", 1)
    for topic in ["a/*", "a/>", ">"]:
        for payload in [b"wild", b""]:
            is_closed_by(broker.connect(), packets.publish(topic, payload, 1, 1, retain=True))
    subscriber.publish("a/c", END, 1)
    same(subscriber.payloads(), [])
    same(broker.retained("a/b", 1)[0].payload, b"x")


@both
def a_silent_connection_is_closed_after_the_timeout(scene):
    broker = scene.start("authorization { timeout: 3600 }", mqtt="authorization { token: t, timeout: 0.2 }")
    for data in [b"", packets.connect("c")[:-1]]:
        device = broker.open()
        device.send(data)
        assert all(packet.code for packet in device.until_closed())


@both_with("before", "after")
def announced_lengths_are_not_allocated(scene, login):
    broker = scene.start()
    broker.connect()
    count = 1000 if login == "before" else 300
    # Memory that is allocated but not written is only part of the second figure.
    limits = {
        kind: memory_bytes(broker.process, kind) + count * each for kind, each in [("VmRSS", 150_000), ("VmData", 400_000)]
    }
    for number in range(count):
        device = broker.open() if login == "before" else broker.connect()
        length = packets.variable(1_000_000 if number % 10 else 268_435_455)
        device.send((b"\x10" if login == "before" else b"\x30") + length + b"\0\4MQTT")
        # paho-mqtt, which other tests use meanwhile, only works with file descriptors below 1024.
        scene.callback(os.close, fcntl.fcntl(device.transport, fcntl.F_DUPFD_CLOEXEC, 1024))
        device.transport.close()
    wait_until("all are accepted", lambda: broker.monitor("/varz")["total_connections"] > count)
    broker.connect().ping()
    for kind, limit in limits.items():
        assert memory_bytes(broker.process, kind) < limit, kind
