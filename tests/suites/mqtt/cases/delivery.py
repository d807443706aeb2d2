"""Topics, filters and the three levels of QoS."""

import itertools
import random

import packets
from device import END, same
from packets import PUBACK, PUBLISH
from scene import both, both_in_long_run, both_with, ours
from support.wait import wait_until


def matches(topic_filter, topic):
    """The rules of MQTT 3.1.1, section 4.7."""
    wanted, levels = topic_filter.split("/"), topic.split("/")
    if topic.startswith("$") and wanted[0] in "+#" and wanted[0]:
        return False
    if wanted[-1] == "#":
        wanted, levels = wanted[:-1], levels[: len(wanted) - 1]
    return len(wanted) == len(levels) and all(one in ("+", level) for one, level in zip(wanted, levels))


@both
def the_lower_qos_applies(scene):
    broker = scene.start()
    subscribers = [broker.connect().subscribe("a/b", qos) for qos in range(3)]
    publisher = broker.connect()
    for sent in range(3):
        publisher.publish("a/b", f"qos {sent}", sent)
        for granted, subscriber in enumerate(subscribers):
            message = subscriber.receive()
            same((message.topic, message.payload), ("a/b", f"qos {sent}".encode()))
            same((message.qos, message.retain, message.dup), (min(sent, granted), False, False))
    for qos in range(3):
        publisher.publish("a/b", END, qos)
    for subscriber in subscribers:
        same([subscriber.payloads() for _ in range(3)], [[], [], []], "no message arrives twice")


@both_with(0, 1)
def filters_match_as_specified(scene, qos):
    topics = ["a", "a/b", "a/b/c", "a/", "/a", "/", "a//c", "a.b", "a/b.c", "A", "b/b", "$x", "$x/b", "ü/€", "a/$x"]
    filters = ["#", "+", "+/+", "+/#", "a/#", "a/+", "a/+/c", "/+", "/#", "+/b", "a/b/#", "a.b", "a//c", "$x/#", "ü/+"]
    broker = scene.start()
    subscribers = {topic_filter: broker.connect().subscribe(topic_filter, qos) for topic_filter in filters}
    publisher = broker.connect()
    for topic in topics:
        publisher.publish(topic, topic, qos)
    # A filter with # has two consumers, so one last message is not enough.
    for topic in topics:
        publisher.publish(topic, END, qos)
    for topic_filter, subscriber in subscribers.items():
        expected = [topic for topic in topics if matches(topic_filter, topic)]
        got = [message for _ in expected for message in subscriber.until_end()]
        same(sorted((m.topic, m.payload.decode()) for m in got), sorted(zip(expected, expected)), topic_filter)


@both_with(0, 2, long=[1])
def payloads_of_every_length_form_arrive_unchanged(scene, qos):
    broker = scene.start()
    subscriber, publisher = broker.connect().subscribe("t", qos), broker.connect()
    generator = random.Random(qos)
    sizes = [0, 1, *range(120, 128), *range(16376, 16384), 1_000_000]
    for payload in [b"\r\n", b"NATS/1.0\r\nA: b\r\n\r\n", *map(generator.randbytes, sizes)]:
        publisher.publish("t", payload, qos)
        same(subscriber.receive().payload, payload)


@both_with(0, 1, 2)
def many_publishers_keep_their_order(scene, qos):
    broker = scene.start()
    subscribers = [broker.connect().subscribe("t/+", qos) for _ in range(3)]
    publishers, count = [broker.connect() for _ in range(4)], [500, 200, 20][qos]
    for index, publisher in enumerate(publishers):
        publisher.send(b"".join(packets.publish(f"t/{index}", str(n), qos, n + 1) for n in range(count)))
    for publisher, kind in itertools.product(publishers, [[], [PUBACK], [packets.PUBREC]][qos]):
        same([publisher.expect(kind).id for _ in range(count)], list(range(1, count + 1)))
    for publisher in publishers if qos == 2 else []:
        publisher.send(b"".join(packets.ack(packets.PUBREL, n + 1) for n in range(count)))
    for subscriber in subscribers:
        got = [subscriber.receive() for _ in range(count * len(publishers))]
        for index in range(len(publishers)):
            same([int(m.payload) for m in got if m.topic == f"t/{index}"], list(range(count)))


@both_with(0, 1)
def each_matching_filter_delivers_a_copy(scene, qos):
    device = scene.start().connect()
    same(device.try_subscribe(("a/+", qos), ("+/b", qos), ("a/+", qos)), [qos] * 3)
    device.publish("a/b", b"x", qos)
    device.publish("a/b", END, qos)
    same(device.payloads() + device.payloads(), [b"x", b"x"])


@both_with(0, 2, long=[1])
def unsubscribing_ends_delivery(scene, qos):
    broker = scene.start()
    device, admin = broker.connect().subscribe("a/#", qos), broker.nats()
    same(len(admin.consumers()), 2 if qos else 0)
    device.unsubscribe("a/#", "never/subscribed")
    wait_until("the consumers are deleted", lambda: not admin.consumers())
    device.subscribe("end", qos)
    # nats-server keeps the subscription to the parent.
    for topic in ["a", "a/b"] if scene.is_ours else ["a/b"]:
        device.publish(topic, b"x", qos)
    device.publish("end", END, qos)
    same(device.payloads(), [])


@both
def subscribing_again_replaces_the_qos(scene):
    broker = scene.start()
    device, publisher = broker.connect(), broker.connect()
    for qos in [0, 1, 0, 2, 0]:
        device.subscribe("t", qos)
        publisher.publish("t", b"x", 2)
        publisher.publish("t", END, 2)
        same([message.qos for message in device.until_end()], [qos])


@ours
def subscribing_again_changes_between_qos_1_and_2(scene):
    broker = scene.start()
    device, publisher = broker.connect(), broker.connect()
    for qos in [1, 2, 1]:
        device.subscribe("t", qos)
        publisher.publish("t", b"x", 2)
        same(device.receive().qos, qos)


@both
def acknowledged_messages_leave_the_streams(scene):
    broker = scene.start()
    subscriber, publisher, admin = broker.connect().subscribe("t", 2), broker.connect(), broker.nats()
    for qos in [1, 2]:
        publisher.publish("nobody", b"x", qos)
        publisher.publish("t", b"x", qos)
    messages = [subscriber.expect(PUBLISH) for _ in range(2)]
    wait_until("two messages are left", lambda: admin.stored("$MQTT_msgs") == 2)
    for message in messages:
        subscriber.acknowledge(message)
    for stream in ["$MQTT_msgs", "$MQTT_qos2in", "$MQTT_out"]:
        wait_until(f"{stream} is empty", lambda stream=stream: admin.stored(stream) == 0)


@both
def packet_ids_are_not_reused_early(scene):
    broker = scene.start()
    subscriber, publisher = broker.connect().subscribe("t", 1), broker.connect()
    ids = []
    for _ in range(200):
        publisher.publish("t", b"x", 1)
        ids.append(subscriber.receive().id)
        subscriber.ping()
    same(len(set(ids)), len(ids))


# A sample has the unit test an_id_returns_after_all_others_and_never_while_it_is_in_use.
@both_in_long_run
def packet_ids_wrap_around_those_in_use(scene):
    """Retained messages use up the IDs fastest, because they are stored only once."""
    broker = scene.start(mqtt='ack_wait: "1h"')
    publisher, subscriber = broker.connect(), broker.connect().subscribe("held", 1)
    publisher.publish_many([(f"r/{number}", b"x") for number in range(500)], retain=True)
    broker.retained("r/+", 500)
    publisher.publish("held", b"x", 1)
    held, ids = subscriber.expect(PUBLISH).id, []
    while len(ids) <= 65535:
        subscriber.subscribe("r/+", 1)
        batch = [subscriber.expect(PUBLISH).id for _ in range(500)]
        subscriber.send(b"".join(packets.ack(PUBACK, id) for id in batch))
        ids += batch
    same(set(ids[:65534]) ^ set(range(1, 65536)), {held})
    assert held not in ids


@both
def bytes_may_arrive_one_at_a_time(scene):
    device = scene.start().open()
    script = packets.connect("slow") + packets.subscribe(1, [("t", 1)]) + packets.publish("t", b"x" * 200, 1, 2)
    for byte in script:
        device.send(bytes([byte]))
    same(device.expect(packets.CONNACK).code, 0)
    same(device.receive().payload, b"x" * 200)


@both
def packets_may_follow_connect_at_once(scene):
    broker = scene.start()
    subscriber, device = broker.connect().subscribe("t", 1), broker.open()
    messages = b"".join(packets.publish("t", str(n), 1, n) for n in range(1, 1501))
    device.send(packets.connect("eager") + messages + packets.packet(packets.DISCONNECT))
    same([int(subscriber.receive().payload) for _ in range(1500)], list(range(1, 1501)))


@both
def a_subscriber_that_does_not_read_is_closed(scene):
    broker = scene.start("max_pending: 2MB")
    broker.connect("deaf", will=packets.Will("will")).subscribe("t")
    watcher, publisher = broker.connect().subscribe("will"), broker.connect()

    def flood():
        publisher.send(packets.publish("t", b"x" * 500_000) * 4)
        return broker.monitor("/varz")["slow_consumers"]

    wait_until("there is a slow consumer", flood)
    # nats-server first tries to write for `write_deadline`.
    if scene.is_ours:
        same(watcher.receive().payload, b"gone")
