"""One store, used by nats-server and nats-rs in turn."""

import base64
import json

import packets
from device import END, same
from packets import PUBCOMP, PUBLISH, PUBREC, PUBREL
from scene import ours, ours_with
from support.programs import GO, OURS
from support.size import size
from support.wait import wait_until

STREAMS = ["$MQTT_sess", "$MQTT_msgs", "$MQTT_rmsgs", "$MQTT_qos2in", "$MQTT_out"]
ORDERS = [(GO, OURS), (OURS, GO)]
# This only checks the tests themselves.
WITHOUT_OURS = size([], [], [(GO, GO)])


def switch(broker, side):
    broker.stop()
    broker.side = side
    broker.start()


@ours_with(*ORDERS, *WITHOUT_OURS)
def sessions_and_retained_messages_continue(scene, first, second):
    broker = scene.start(side=first)
    device = broker.connect("keeper", clean=False)
    same(device.try_subscribe(("zero/+", 0), ("one/#", 1), ("a.b//two", 2)), [0, 1, 2])
    device.disconnect()
    for round, side in enumerate([second, first, second]):
        publisher, payload = broker.connect(), str(round).encode()
        for topic, qos in [("one", 1), ("one/a", 1), ("a.b//two", 2)]:
            publisher.publish(topic, payload, qos)
        publisher.publish_many([(f"r/{round}", payload), (f"r/{round - 1}", b""), ("r/.", payload)], retain=True)
        switch(broker, side)
        device, admin = broker.resume("keeper"), broker.nats()
        got = sorted((m.topic, m.payload, m.qos) for m in [device.receive() for _ in range(3)])
        same(got, [("a.b//two", payload, 2), ("one", payload, 1), ("one/a", payload, 1)], side)
        device.publish("zero/a", END)
        same(device.payloads(), [], side)
        same(
            [(m.topic, m.payload, m.qos) for m in broker.retained("r/+", 2, 2)],
            [("r/.", payload, 1), (f"r/{round}", payload, 1)],
        )
        wait_until(
            "all is acknowledged", lambda admin=admin: admin.stored("$MQTT_msgs") + admin.stored("$MQTT_out") == 0
        )
        wait_until("only the consumers of the session exist", lambda admin=admin: len(admin.consumers()) == 3)
        device.disconnect()
    broker.connect("keeper")
    wait_until("the consumers are deleted", lambda: not admin.consumers() and not admin.consumers("$MQTT_out"))


@ours_with(*ORDERS, *WITHOUT_OURS)
def open_handshakes_continue(scene, first, second):
    broker = scene.start(side=first, mqtt='ack_wait: "1s"')
    one, two = (broker.connect(name, clean=False).subscribe(name, qos) for name, qos in [("one", 1), ("two", 2)])
    broker.connect("late", clean=False).subscribe("late", 2).disconnect()
    publisher, admin = broker.connect("publisher", clean=False), broker.nats()
    publisher.publish("one", b"unacknowledged", 1)
    one.expect(PUBLISH)
    publisher.publish("two", b"not completed", 2)
    released = two.respond(PUBREC, two.expect(PUBLISH).id, PUBREL).id
    wait_until("one message is left", lambda: admin.stored("$MQTT_msgs") == 1)
    publisher.send(packets.publish("late", b"not released", 2, 77, retain=True))
    publisher.expect(PUBREC)
    switch(broker, second)
    same(broker.resume("one").receive().payload, b"unacknowledged")
    packet = broker.resume("two").next()
    same((packet.kind, packet.id), (PUBREL, released))
    broker.resume("publisher").respond(PUBREL, 77, PUBCOMP)
    same(broker.resume("late").receive().payload, b"not released")
    same(broker.retained("late", 1)[0].payload, b"not released")


@ours
def nats_server_reads_what_mqtt_5_clients_have_stored(scene):
    broker = scene.start()
    broker.connect("c", level=5, session_expiry=3600).subscribe("t", 1 | packets.NO_LOCAL).disconnect()
    broker.connect(level=5).publish("t", b"x", 1, retain=True, user=[("a", "b")], message_expiry=3600, content_type="t")
    switch(broker, GO)
    same(broker.resume("c").receive().payload, b"x")
    same(broker.retained("t", 1)[0].payload, b"x")


def stored_state(broker):
    """Returns what a session, a retained message and an unreleased message leave in JetStream, without random names."""
    device, admin = broker.connect("sub1", clean=False, user="u").subscribe("a/#", 2).subscribe("b"), broker.nats()
    device.send(packets.publish("in", b"x", 2, 9, retain=True))
    device.expect(PUBREC)
    device.publish("r/a", b"x", 1, retain=True)
    state = {}
    for stream in STREAMS:
        config = admin.api(f"STREAM.INFO.{stream}")["config"]
        keys = ["subjects", "retention", "storage", "max_msgs_per_subject", "discard", "discard_new_per_subject"]
        state[stream] = {key: config.get(key) for key in keys}
    for stream, subject in [("$MQTT_qos2in", "$MQTT.qos2.in.sub1.9"), ("$MQTT_rmsgs", "$MQTT.rmsgs.r.a")]:
        message = admin.api(f"STREAM.MSG.GET.{stream}", {"last_by_subj": subject})["message"]
        state[subject] = sorted(base64.b64decode(message["hdrs"]).split(b"\r\n")), message["data"]
    message = admin.api("STREAM.MSG.GET.$MQTT_sess", {"last_by_subj": "$MQTT.sess.UH4PAlxE"})["message"]
    record = json.loads(base64.b64decode(message["data"]))
    state["session"] = [record.get(key) for key in ["origin", "id", "clean", "subs"]]
    for name, config in [*record["cons"].items(), ("pubrel", record["pubrel"])]:
        keys = ["filter_subject", "deliver_policy", "ack_policy", "ack_wait", "max_ack_pending"]
        state[name] = [config["durable_name"][:9], config["deliver_subject"][:10], *map(config.get, keys)]
    return state


@ours
def both_servers_store_the_same(scene):
    users = "authorization { users: [{ user: u }], timeout: 50 }\nno_auth_user: u"
    broker, other = scene.start(users, side=GO), scene.prepare(users, side=OURS)
    other.name = broker.name
    other.configure()
    other.start()
    expected, got = stored_state(broker), stored_state(other)
    for key in expected:
        same(got.get(key), expected[key], key)
