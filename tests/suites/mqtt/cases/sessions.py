"""Persistent and clean sessions, redelivery, takeover, wills and keep alive."""

import concurrent.futures
import contextlib
import json
import time

import packets
from device import END, Closed, same
from packets import PUBLISH, Will
from scene import both, both_with, ours, ours_with
from support.wait import wait_until

# Both have the session hash XfOTwjvp.
COLLIDING_IDS = "n1ImDbm9", "fOEithbn"


def is_empty(admin):
    return not admin.consumers() and not admin.consumers("$MQTT_out") and admin.stored("$MQTT_sess") == 0


@both_with("running", long=["stopped"])
@ours_with("killed")
def a_persistent_session_receives_what_it_missed(scene, server):
    broker = scene.start()
    device = broker.connect("keeper", clean=False)
    assert not device.connack.session_present
    same(device.try_subscribe(("zero", 0), ("one/#", 1), ("two", 2)), [0, 1, 2])
    device.disconnect()
    publisher = broker.connect()
    for topic, qos in [("zero", 1), ("one/a", 0), ("one/a", 1), ("one", 2), ("two", 2)]:
        publisher.publish(topic, f"{topic} {qos}", qos)
    if server != "running":
        broker.restart(killed=server == "killed")
    device, publisher = broker.resume("keeper"), broker.connect()
    got = [device.receive() for _ in range(3)]
    same(sorted((m.payload, m.qos) for m in got), [(b"one 2", 1), (b"one/a 1", 1), (b"two 2", 2)])
    publisher.publish("zero", END)
    same(device.payloads(), [])


@both
def a_clean_session_discards_the_stored_one(scene):
    broker = scene.start()
    broker.connect("c", clean=False).subscribe("t/#", 2).disconnect()
    broker.connect("publisher", clean=True).publish("t/a", b"old", 1)
    device = broker.connect("c")
    assert not device.connack.session_present
    device.subscribe("t/a", 1).publish("t/a", END, 1)
    same(device.payloads(), [])
    device.disconnect()
    assert not broker.connect("c", clean=False).connack.session_present


@both_with("disconnect", "vanish")
def a_clean_session_leaves_nothing(scene, ending):
    broker = scene.start()
    device, admin = broker.connect().subscribe("t/#", 2), broker.nats()
    device.publish("t/a", b"never acknowledged", 1)
    same((len(admin.consumers()), len(admin.consumers("$MQTT_out"))), (2, 1))
    getattr(device, ending)()
    wait_until("nothing is stored", lambda: is_empty(admin) and admin.stored("$MQTT_msgs") == 0)


@ours
def a_clean_session_does_not_continue_after_a_kill(scene):
    broker = scene.start()
    broker.connect("c").subscribe("t", 1)
    broker.restart(killed=True)
    assert not broker.connect("c", clean=False).connack.session_present
    admin = broker.nats()
    wait_until("the consumer is deleted", lambda: not admin.consumers())


@both
def unsubscribing_is_stored(scene):
    broker = scene.start()
    device = broker.connect("c", clean=False).subscribe("a", 1).subscribe("b", 1)
    device.unsubscribe("a")
    broker.restart()
    device = broker.resume("c")
    device.ping()
    device.publish("a", b"x")
    device.publish("b", END)
    same(device.payloads(), [])


@both_with(1, 2)
def a_message_is_sent_again_after_ack_wait(scene, qos):
    broker = scene.start(mqtt='ack_wait: "200ms"')
    device = broker.connect().subscribe("t", qos)
    begin = time.monotonic()
    broker.connect().publish("t", b"x", qos)
    first, second = device.expect(PUBLISH), device.expect(PUBLISH)
    assert time.monotonic() - begin >= 0.18
    same((first.dup, second.dup, second.id, second.payload), (False, True, first.id, b"x"))
    device.acknowledge(second)
    admin = broker.nats()
    wait_until("the message is acknowledged", lambda: admin.stored("$MQTT_msgs") == 0)


@ours
def unacknowledged_messages_are_sent_again_in_order_on_reconnect(scene):
    """nats-server waits for `ack_wait`."""
    broker = scene.start(mqtt='ack_wait: "1h"')
    device = broker.connect("c", clean=False).subscribe("t", 1)
    broker.connect().publish_many([("t", str(number)) for number in range(10)])
    first = [device.expect(PUBLISH) for _ in range(10)]
    for message in first[:3] + first[5:6]:
        device.acknowledge(message)
    admin = broker.nats()
    wait_until("four are acknowledged", lambda: admin.stored("$MQTT_msgs") == 6)
    device.vanish()
    device = broker.resume("c")
    again = [device.receive() for _ in range(6)]
    same([(m.id, m.payload, m.dup) for m in again], [(m.id, m.payload, True) for m in first[3:5] + first[6:]])


@ours_with((4, 1024), (5, 5), long=[(4, 5)])
def a_backlog_beyond_max_pending_arrives_once_and_in_order(scene, level, window):
    """nats-server closes the subscriber as a slow consumer."""
    broker = scene.start("max_pending: 1MB\nmax_payload: 100KB", mqtt='ack_wait: "1h"')
    broker.connect("c", clean=False).subscribe("t", 1).disconnect()
    broker.connect().publish_many([("t", str(number).ljust(50_000)) for number in range(200)] + [("t", END)])
    if level == 4:
        broker.reload(mqtt=f'ack_wait: "1h", max_ack_pending: {window}')
    device = broker.resume("c", level=level, receive_maximum=window)
    same([int(payload) for payload in device.payloads()], list(range(200)))


@both
def an_unacknowledged_message_is_sent_again_on_another_connection(scene):
    broker = scene.start(mqtt='ack_wait: "500ms"')
    device = broker.connect("c", clean=False).subscribe("t", 1)
    device.publish("t", b"x", 1)
    first = device.expect(PUBLISH)
    device.vanish()
    again = broker.resume("c").receive()
    same((again.id, again.payload, again.dup), (first.id, b"x", True))


@both
def a_new_connection_takes_over_the_session(scene):
    broker = scene.start()
    watcher = broker.connect().subscribe("will")
    old = broker.connect("c", clean=False, will=Will("will")).subscribe("t", 1)
    new = broker.resume("c")
    same(old.until_closed(), [])
    new.publish("t", b"x", 1)
    same(new.receive().payload, b"x")
    new.publish("will", END)
    same(watcher.payloads(), [], "a takeover publishes no will")


@ours
def a_takeover_receives_the_unacknowledged_messages(scene):
    broker = scene.start(mqtt='ack_wait: "1h"')
    old = broker.connect("c", clean=False).subscribe("t", 1)
    old.publish("t", b"x", 1)
    first = old.expect(PUBLISH)
    again = broker.resume("c").receive()
    same((again.id, again.payload, again.dup), (first.id, b"x", True))


@both
def flapping_clients_are_slowed_down(scene):
    broker = scene.start_alone()
    broker.connect("c")
    begin, accepted = time.monotonic(), 0
    while accepted < 3:
        try:
            accepted += broker.open().connect("c").code == 0
        except Closed:
            pass
    assert time.monotonic() - begin >= 1.9, "at most one takeover per second"


@ours
def of_many_connections_with_one_id_one_remains(scene):
    broker = scene.start()
    devices = [broker.open() for _ in range(20)]
    for device in devices:
        device.send(packets.connect("c", clean=False) + packets.subscribe(1, [("t", 1)]))

    def is_open(device):
        try:
            device.ping()
            return True
        except Closed:
            return False

    wait_until("one connection is left", lambda: sum(map(is_open, devices)) == 1)
    survivor = next(filter(is_open, devices))
    publisher = broker.connect()
    publisher.publish_many([("t", b"x"), ("t", END)])
    same(survivor.payloads(), [b"x"])
    same(len(broker.nats().consumers()), 1)


@ours
def many_sessions_start_and_end_at_once(scene):
    """nats-server sometimes does not deliver one of the messages."""
    broker = scene.start()

    def visit(number):
        for _ in range(3):
            device = broker.connect().subscribe(f"t/{number}", 1)
            device.publish(f"t/{number}", str(number), 1)
            same(int(device.receive().payload), number)
            device.disconnect()

    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        list(pool.map(visit, range(20)))
    admin = broker.nats()
    wait_until("nothing is stored", lambda: is_empty(admin))


@both_with("connected", "offline", "restarted")
def an_id_with_the_hash_of_another_is_rejected(scene, owner):
    broker = scene.start()
    device = broker.connect(COLLIDING_IDS[0], clean=False).subscribe("t", 1)
    if owner != "connected":
        device.disconnect()
    if owner == "restarted":
        broker.restart()
    same([broker.connack(COLLIDING_IDS[1], clean=clean) for clean in (True, False)], [2, 2])
    if owner != "connected":
        device = broker.resume(COLLIDING_IDS[0])
    device.publish("t", b"x", 1)
    same(device.receive().payload, b"x")


@both
def empty_ids_are_separate_clean_sessions(scene):
    broker = scene.start()
    first, second = broker.connect(""), broker.connect("")
    first.ping()
    second.ping()
    same(broker.connack("", clean=False), 2)


@both
def accounts_have_separate_sessions(scene):
    accounts = " ".join(f"{name} {{ jetstream: enabled, users: [{{ user: {name}, password: p }}] }}\n" for name in "AB")
    broker = scene.start(f"accounts {{ {accounts} }}")
    devices = {name: broker.connect("c", clean=False, user=name, password="p").subscribe("t", 1) for name in "AB"}
    for name, device in devices.items():
        device.publish("t", name, 1, retain=True)
    for name, device in devices.items():
        device.publish("t", END, 1)
        same(device.payloads(), [name.encode()])
        same(broker.retained("#", 1, user=name, password="p")[0].payload, name.encode())


@both_with(0, 2, long=[1])
def a_will_is_published_when_the_connection_breaks(scene, qos):
    broker = scene.start()
    watcher, listener = broker.connect().subscribe("will/+", 2), broker.nats().subscribe("will.*")
    broker.connect(will=Will("will/a", b"\x00bye", qos, retain=True)).transport.close()
    message = watcher.receive()
    same((message.topic, message.payload, message.qos, message.retain), ("will/a", b"\x00bye", qos, False))
    same(listener.receive().payload, b"\x00bye")
    same([(m.payload, m.qos) for m in broker.retained("will/+", 1, 2)], [(b"\x00bye", qos)])


@ours
def a_server_that_stops_stores_the_wills(scene):
    broker = scene.start_alone()
    broker.connect("watcher", clean=False).subscribe("will/1", 1).disconnect()
    for qos in range(3):
        broker.connect(will=Will(f"will/{qos}", qos=qos, retain=True)).publish(f"will/{qos}", b"online", 1, retain=True)
    same(broker.resume("watcher").receive().payload, b"online")
    delayed = Will("delayed", qos=1, properties={"will_delay": 3600})
    broker.connect("delayed", level=5, will=delayed, session_expiry=3600)
    broker.restart()
    same([message.payload for message in broker.retained("will/+", 3)], [b"gone"] * 3)
    watcher = broker.resume("watcher")
    watcher.publish("will/1", END, 1)
    same(watcher.payloads()[-1:], [b"gone"])
    same(broker.nats().stored("$MQTT_qos2in"), 1)


@both
def a_will_follows_a_protocol_error_but_not_disconnect(scene):
    broker = scene.start()
    watcher = broker.connect().subscribe("will")
    broker.connect(will=Will("will", b"polite")).disconnect()
    broker.connect(will=Will("will", b"rude")).send(packets.publish("a/#"))
    same(watcher.receive().payload, b"rude")
    watcher.publish("will", END)
    same(watcher.payloads(), [])


@both
def a_will_follows_a_kick(scene):
    users = "A { jetstream: enabled, users: [{ user: a, password: p }] }, S { users: [{ user: s, password: p }] }"
    broker = scene.start(f"accounts {{ {users} }}\nsystem_account: S\nno_auth_user: a")
    watcher, device = broker.connect().subscribe("will"), broker.connect("kicked", will=Will("will"))
    report = broker.monitor("/connz?mqtt_client=kicked")
    request = json.dumps({"cid": report["connections"][0]["cid"]})
    broker.nats(**{"user": "s", "pass": "p"}).request(f"$SYS.REQ.SERVER.{report['server_id']}.KICK", request)
    device.until_closed()
    same(watcher.receive().payload, b"gone")


@both
def silence_beyond_the_keep_alive_ends_the_connection(scene):
    broker = scene.start()
    watcher, begin = broker.connect().subscribe("will"), time.monotonic()
    broker.connect(keep_alive=2, will=Will("will")).until_closed()
    assert time.monotonic() - begin >= 2.9
    same(watcher.receive().payload, b"gone")


@both
def the_server_sends_no_pings(scene):
    broker = scene.start('ping_interval: "50ms"\nping_max: 1')

    def connect():
        """The interval also limits the time until CONNECT."""
        with contextlib.suppress(Closed):
            return broker.connect()

    device, silent = wait_until("a client is connected", connect), broker.socket(broker.nats_port)
    with contextlib.suppress(ConnectionError):
        silent.sendall(b"CONNECT {}\r\n")
        while silent.recv(4096):
            pass
    device.ping()
    same(list(device.early), [])


@ours_with(2, long=[1])
def acknowledged_messages_survive_a_kill_in_the_middle(scene, qos):
    broker = scene.start()
    broker.connect("c", clean=False).subscribe("t", qos).disconnect()
    publisher = broker.connect()
    publisher.send(b"".join(packets.publish("t", str(n), 1, n) for n in range(1, 3001)))
    acknowledged = [publisher.expect(packets.PUBACK).id for _ in range(300)]
    broker.restart(killed=True)
    broker.connect().publish("t", END, 1)
    got = [int(payload) for payload in broker.resume("c").payloads()]
    same(got, list(range(1, max(len(got), len(acknowledged)) + 1)))
