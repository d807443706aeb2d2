"""Three servers, with the clients on different ones, while leaders fail."""

import time

import packets
from device import END, Closed, same
from packets import PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, Will
from scene import ours
from support.size import size
from support.wait import wait_until

SERVER_UNAVAILABLE = 0x88


def start_cluster(scene, config="", logins=({},), **parts):
    brokers = [scene.start(block + config, **parts) for block in scene.cluster_blocks()]

    def accepts(broker, login):
        try:
            return broker.connack(broker.name, **login) == 0
        except Closed:
            return False

    for broker in brokers:
        for login in logins:
            wait_until("a client can log in", lambda broker=broker, login=login: accepts(broker, login))
    return brokers


def leader_and_others(brokers, stream):
    name = wait_until("a leader", lambda: leader_of(brokers[0], stream))
    return sorted(brokers, key=lambda broker: broker.name != name)


@ours
def a_client_moves_between_servers(scene):
    brokers = start_cluster(scene)
    for number, options in enumerate([{}, {"level": 5, "session_expiry": 60, "clean": False}] * size(3, 6, 6)):
        first = brokers[number % 3].connect(f"quick{number}", **options).subscribe("t", 1)
        first.send(packets.packet(packets.DISCONNECT))
        brokers[(number + 1) % 3].connect(f"quick{number}", **options).ping()

    count, will = size(6, 12, 12), lambda number: Will(f"status/{number}", b"offline", qos=1, retain=True)
    for number in range(count):
        old = brokers[number % 3].connect(f"device{number}", level=5, will=will(number))
        new = brokers[(number + 1) % 3].connect(f"device{number}", level=5, will=will(number))
        new.publish(f"status/{number}", b"online", 1, retain=True)
        old.until_closed()
    same([message.payload for message in brokers[0].retained("status/+", count)], [b"online"] * count)
    watcher = brokers[0].connect().subscribe("gone", 1)
    brokers[1].connect(will=Will("gone", END, qos=1)).vanish()
    same(watcher.payloads(), [])


@ours
def messages_that_are_lost_with_a_leader_are_repeated_in_order(scene):
    leader, near, far = leader_and_others(start_cluster(scene), "$MQTT_msgs")
    subscriber, publisher = far.connect().subscribe("t", 1), near.connect()
    ids = range(1, 21)

    def send(ids):
        publisher.send(b"".join(packets.publish("t", str(id), 1, id) for id in ids))

    send(ids[:5])
    leader.pause()
    send(ids[5:10])
    leader.kill()
    wait_until("a new leader", lambda: leader_of(near, "$MQTT_msgs") in (near.name, far.name))
    send(ids[10:])
    same([publisher.expect(PUBACK).id for _ in ids], list(ids))
    first_copies = {}
    while len(first_copies) < len(ids):
        first_copies.setdefault(int(subscriber.receive().payload))
    same(list(first_copies), list(ids))


@ours
def a_login_without_a_quorum_is_refused_after_a_few_attempts(scene):
    # The stream holds each request for 2 s, so this allows three attempts. Its pauses alone would allow 26.
    leader, last, other = leader_and_others(start_cluster(scene, mqtt='js_api_timeout: "2500ms"'), "$MQTT_sess")
    other.kill()
    leader.kill()
    wait_until("the leader is gone", lambda: not leader_of(last, "$MQTT_sess"))
    begin = time.monotonic()
    same(last.connack(level=5), SERVER_UNAVAILABLE)
    assert time.monotonic() - begin < 40


def leader_of(broker, stream):
    """Returns the leader that a server knows, without a request that could be lost."""
    accounts = broker.monitor("/jsz?accounts=1&streams=1").get("account_details", [])
    streams = [one for account in accounts for one in account.get("stream_detail", []) if one["name"] == stream]
    return streams and streams[0].get("cluster", {}).get("leader")


@ours
def releases_that_are_lost_with_a_leader_are_repeated_in_order(scene):
    leader, near, far = leader_and_others(start_cluster(scene), "$MQTT_out")
    subscriber, publisher = near.connect("display", level=5, session_expiry=600).subscribe("t", 2), far.connect()
    for payload in [b"1", b"2"]:
        publisher.publish("t", payload, 2)
    ids = [subscriber.expect(PUBLISH).id for _ in range(2)]
    leader.pause()
    subscriber.send(packets.ack(PUBREC, ids[0]))
    subscriber.ping()
    leader.kill()
    subscriber.send(packets.ack(PUBREC, ids[1]))
    same([subscriber.expect(PUBREL).id for _ in ids], ids)
    # Its requests meet the elections of the other streams.
    far.connect().subscribe("other", 1).publish("kept", b"x", 2, retain=True)


@ours
def releases_whose_gets_are_lost_with_a_leader_are_published_once_and_in_order(scene):
    leader, near, _ = leader_and_others(start_cluster(scene), "$MQTT_qos2in")
    near.connect("display", clean=False).subscribe("t", 2).disconnect()
    publisher, ids = near.connect(), range(1, 21)
    # The connection keeps no copies of such large messages.
    payloads = [(b"%d" % id).ljust(20_000) for id in ids]
    publisher.send(b"".join(packets.publish("t", payloads[id - 1], 2, id, retain=True) for id in ids))
    same([publisher.expect(PUBREC).id for _ in ids], list(ids))
    observer = near.nats().subscribe("$JS.API.STREAM.MSG.GET.$MQTT_qos2in")
    leader.pause()
    publisher.send(b"".join(packets.ack(PUBREL, id) for id in ids))
    observer.receive()
    leader.kill()
    same([publisher.expect(PUBCOMP).id for _ in ids], list(ids))
    publisher.publish("t", END, 2)
    same(near.resume("display").payloads(), payloads)
    same([message.payload for message in near.retained("t", 1)], payloads[-1:])


@ours
def permissions_and_imports_hold_on_every_server(scene):
    accounts = """accounts {
        A { jetstream: enabled, imports: [{ service: { account: B, subject: "up.>" } }]
            users: [{ user: a, password: p }, { user: d, password: p, permissions: { publish: { deny: nothing } } }] }
        B { jetstream: enabled, users: [{ user: b, password: p }], exports: [{ service: "up.>" }] }
    }"""
    a, b, d = ({"user": user, "password": "p"} for user in "abd")
    first, second, _ = brokers = start_cluster(scene, accounts, [a, b])
    subscriber, device = second.connect(**b).subscribe("up/+", 1), first.connect(**d)
    wait_until("the interest has arrived", lambda: "up.*" in str(first.monitor("/routez?subs=1")))
    for qos in range(3):
        device.publish("up/x", str(qos), qos)
    device.publish("up/x", END, 1)
    same([(message.payload, message.qos) for message in subscriber.until_end()], [(b"0", 0), (b"1", 1), (b"2", 1)])

    for topic in ["door/back", "door/front"]:
        device.publish(topic, b"open", 1, retain=True)
    for broker in brokers:
        broker.reload(config=broker.parts["config"].replace("nothing", '"door.back"'))
    same([message.topic for message in second.retained("door/+", 1, **a)], ["door/front"])
