"""Retained messages."""

import base64
import json

import packets
from cases.delivery import matches
from device import END, same
from scene import both, both_with, ours, ours_with
from support.wait import wait_until


def summary(messages):
    return [(message.topic, message.payload, message.qos, message.retain) for message in messages]


@both
def a_new_subscription_receives_them_with_the_lower_qos(scene):
    broker = scene.start()
    publisher, live = broker.connect(), broker.connect().subscribe("r/+", 2)
    for qos in range(3):
        publisher.publish(f"r/{qos}", b"x", qos, retain=True)
        same(summary([live.receive()]), [(f"r/{qos}", b"x", qos, False)])
    for granted in range(3):
        same(summary(broker.retained("r/+", 3, granted)), [(f"r/{n}", b"x", min(n, granted), True) for n in range(3)])


@both
def filters_match_them_as_specified(scene):
    topics = ["a", "a/b", "a/b/c", "a/", "/a", "a//c", "a.b", "b/b", "ü/€"]
    broker = scene.start()
    broker.connect().publish_many([(topic, topic) for topic in topics], retain=True)
    for topic_filter in ["#", "+", "+/+", "a/#", "a/+/c", "/#", "a.b", "a/b/#", "none"]:
        expected = sorted(topic for topic in topics if matches(topic_filter, topic))
        got = broker.retained(topic_filter, len(expected))
        same([(m.topic, m.payload.decode()) for m in got], list(zip(expected, expected)), topic_filter)


@ours
def a_wildcard_does_not_match_those_with_a_dollar(scene):
    broker = scene.start()
    broker.connect().publish_many([("$x/a", b"x"), ("y/a", b"y")], retain=True)
    for topic_filter, topic in [("#", "y/a"), ("+/a", "y/a"), ("$x/#", "$x/a")]:
        same(broker.retained(topic_filter, 1)[0].topic, topic)


@both_with("running", long=["stopped"])
@ours_with("killed")
def the_last_one_counts_and_an_empty_one_deletes(scene, server):
    broker = scene.start()
    publisher, live = broker.connect(), broker.connect().subscribe("b")
    publisher.publish_many([("a", b"old"), ("b", b"old"), ("a", b"new"), ("b", b""), ("c", b"")], retain=True)
    publisher.publish("a", b"not retained", 1)
    same([live.receive().payload for _ in range(2)], [b"old", b""])
    if server != "running":
        broker.restart(killed=server == "killed")
    same(summary(broker.retained("+", 1)), [("a", b"new", 0, True)])


@both
def a_deleted_one_leaves_the_stream(scene):
    broker = scene.start()
    broker.connect().publish_many([("a", b"x"), ("b", b"x"), ("a", b"")], retain=True)
    admin = broker.nats()
    wait_until("one is left", lambda: admin.stored("$MQTT_rmsgs") == 1)


@both
def subscribing_again_repeats_them_but_resuming_does_not(scene):
    broker = scene.start()
    broker.connect().publish("t", b"x", 1, retain=True)
    broker.retained("t", 1)
    device = broker.connect("c", clean=False)
    for _ in range(2):
        same(summary([device.subscribe("t").receive()]), [("t", b"x", 0, True)])
    device.disconnect()
    device = broker.resume("c")
    device.publish("t", END)
    same(device.payloads(), [])


@both
def suback_precedes_them(scene):
    broker = scene.start()
    broker.connect().publish("t", b"x", 1, retain=True)
    broker.retained("t", 1)
    device = broker.connect()
    device.send(packets.subscribe(1, [("t", 1)]))
    same([device.next().kind for _ in range(2)], [packets.SUBACK, packets.PUBLISH])


@ours
def more_of_them_than_max_pending_reach_a_subscriber(scene):
    broker = scene.start("max_pending: 1MB\nmax_payload: 64KB", mqtt="max_ack_pending: 16")
    topics = [f"r/{number:04}" for number in range(1500)]
    broker.connect().publish_many([(topic, b"x" * 8000) for topic in topics], retain=True)
    for qos in range(2):
        same([(m.topic, m.qos) for m in broker.retained("#", len(topics), qos)], [(topic, qos) for topic in topics])


@ours
def an_old_one_never_follows_a_newer_message(scene):
    broker = scene.start()
    publisher, topics = broker.connect(), [f"r/{number}" for number in range(2000)]
    publisher.publish_many([(topic, b"old" * 2000) for topic in topics], retain=True)
    device = broker.connect()
    device.awaits_retained = False
    device.subscribe("r/+")
    publisher.publish_many([(topic, b"new") for topic in topics[-20:]])
    last = {}
    while len(last) < len(topics) or any(last[topic] != b"new" for topic in topics[-20:]):
        message = device.receive()
        assert last.get(message.topic) != b"new", f"the retained message of {message.topic} follows a newer one"
        last[message.topic] = message.payload
    device.publish("r/0", END)
    same(device.payloads(), [])


@ours
def one_that_is_replaced_while_they_are_read_arrives_once(scene):
    broker = scene.start(mqtt="max_ack_pending: 1")
    # In a cluster of three, the first and the last are on the same server.
    device, publisher, admin, neighbour = broker.connect(), broker.connect(), broker.nats(), broker.nats()
    # Each fills a page, and the client's window lets only the first one pass.
    topics = ["read", "waiting", "sourced", "published", "remote"]
    publisher.publish_many([(topic, b"o" * 300_000) for topic in topics], retain=True)
    device.subscribe("+", 1)
    first = device.expect(packets.PUBLISH)
    admin.publish("remote", b"new", headers=[("Nmqtt-Pub", "0"), ("Nmqtt-Retain", "1")])
    for topic in ["read", "sourced", "remote"]:
        admin.request(f"$MQTT.rmsgs.{topic}", b"new", [("Nmqtt-RFlags", "1"), ("Nmqtt-ROrigin", "XXXXXXXX")])
    publisher.publish("published", b"new", 1, retain=True)
    # While the live message is on its way from another server, the scan cannot know that it will come.
    [consumer] = neighbour.api("CONSUMER.NAMES.$MQTT_msgs")["consumers"]
    info = f"CONSUMER.INFO.$MQTT_msgs.{consumer}"
    wait_until("the live message has arrived", lambda: neighbour.api(info)["num_ack_pending"])
    device.acknowledge(first)
    got = [first] + [device.receive() for _ in topics[1:]]
    publisher.publish("end", END, 1)
    same(
        sorted((m.topic, m.payload[:3], m.retain) for m in got + device.until_end()),
        [
            ("published", b"new", False),
            ("read", b"ooo", True),
            ("remote", b"new", False),
            ("sourced", b"new", True),
            ("waiting", b"ooo", True),
        ],
    )


@both
def those_on_the_one_subject_of_early_servers_are_moved(scene):
    broker = scene.start()
    admin, name = broker.nats(), "$MQTT_rmsgs"
    assert "error" not in admin.api(f"STREAM.CREATE.{name}", {"name": name, "subjects": ["$MQTT.rmsgs"]})
    for subject, payload in [("a.b", b"old"), ("c", b"c"), ("a.b", b"new")]:
        message = {"subject": subject, "topic": subject, "msg": base64.b64encode(payload).decode(), "flags": 3}
        admin.request("$MQTT.rmsgs", json.dumps(message))
    admin.request("$MQTT.rmsgs", b"no JSON")
    same(summary(broker.retained("#", 2, 1)), [("a/b", b"new", 1, True), ("c", b"c", 1, True)])
    broker.connect().publish("c", b"replaced", 1, retain=True)
    info = admin.api(f"STREAM.INFO.{name}", {"subjects_filter": ">"})
    same(info["state"]["subjects"], {"$MQTT.rmsgs.a.b": 1, "$MQTT.rmsgs.c": 1})


@both
def a_reload_withdraws_those_that_their_user_may_no_longer_publish(scene):
    def users(denied):
        rule = f'permissions: {{ publish: {{ deny: ["{denied}"] }} }}'
        return f"authorization {{ users: [{{ user: u, password: p, {rule} }}, {{ user: v, password: p }}] }}"

    broker = scene.start(users("other"))
    broker.connect(user="u", password="p").publish_many([("a", b"x"), ("b", b"x")], retain=True)
    broker.retained("+", 2, user="v", password="p")
    broker.reload(config=users("a"))
    same(broker.retained("+", 1, user="v", password="p")[0].topic, "b")


@both_with("open", "token")
def the_user_name_of_a_publisher_need_not_be_configured(scene, login):
    broker = scene.start(mqtt="authorization { token: t }" if login == "token" else "")
    broker.connect(user="anybody", password="t").publish("t", b"x", 1, retain=True)
    broker.retained("t", 1, user="other", password="t")
    broker.restart()
    broker.retained("t", 1, user="other", password="t")


@both
def sparkplug_births_are_kept_and_deaths_get_the_time(scene):
    broker = scene.start()
    device = broker.connect().subscribe("spBv1.0/group/NDEATH/node")
    device.publish("spBv1.0/group/NBIRTH/node", b"\x08\x01birth", 1)
    certificate = "$sparkplug/certificates/spBv1.0/group/NBIRTH/node"
    same(summary(broker.retained("$sparkplug/#", 1)), [(certificate, b"\x08\x01birth", 0, True)])
    device.publish("spBv1.0/group/NDEATH/node", b"\x08\x01\x18\x05")
    reader = packets.Reader(device.receive().payload)
    same(reader.take(1), b"\x08")
    assert reader.variable() > 1_600_000_000_000
    same(reader.data, b"\x18\x05")
