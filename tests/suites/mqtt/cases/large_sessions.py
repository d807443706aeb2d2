"""Sessions with many subscriptions: their records and logs, and their limits."""

import json
import subprocess

from cases.cluster import start_cluster
from cases.handover import switch
from cases.sessions import is_empty
from device import END, same
from operator_mode import NotApplicable
from scene import ours, ours_with
from support.programs import GO, OURS, ROOT, program
from support.server import HOST
from support.size import size
from support.wait import wait_until

# A record then has room for about 7 subscriptions with QoS 1.
SMALL = "max_payload: 4000"
REFUSED = 0x80


def subscribe_each(device, numbers, qos=1):
    for number in numbers:
        device.subscribe(f"t/{number}", qos)
    return device


def check_subscriptions(publisher, resume, count, expected):
    """Publishes to `count` topics, and then resumes the session. It must receive the expected ones."""
    publisher.publish_many([(f"t/{number}", str(number)) for number in range(count)])
    device = resume()
    same(sorted(int(device.receive().payload) for _ in expected), list(expected))
    device.subscribe("end", 1).publish("end", END, 1)
    same(device.payloads(), [])
    device.unsubscribe("end")
    return device


@ours_with("killed", long=["stopped"])
def one_that_exceeds_max_payload_continues_and_ends_whole(scene, server):
    broker = scene.start(SMALL)
    device = subscribe_each(broker.connect("c", clean=False), range(30))
    state = broker.nats().api("STREAM.INFO.$MQTT_sess", {"subjects_filter": ">"})["state"]
    for subject in state["subjects"]:
        response = broker.nats().request("$JS.API.STREAM.MSG.GET.$MQTT_sess", json.dumps({"last_by_subj": subject}))
        assert len(response.payload) < 4000
    device.unsubscribe("t/0", "t/1")
    device.unsubscribe("t/29")
    broker.restart(killed=server == "killed")
    device = check_subscriptions(broker.connect(), lambda: broker.resume("c"), 30, range(2, 29))
    admin = broker.nats()
    same(len(admin.consumers()), 27)
    broker.connect("c").disconnect()
    wait_until("only the publisher is left", lambda: not admin.consumers() and admin.stored("$MQTT_sess") == 1)


@ours
def one_that_c8804cb2_has_stored_with_a_log_continues(scene):
    if scene.operator:
        raise NotApplicable("its store is that of the global account")
    broker = scene.prepare(SMALL)
    subprocess.run(["tar", "-xzf", ROOT / "tests/fixtures/rs-mqtt-c8804cb2/store.tar.gz", "-C", broker.directory], check=True)
    broker.start()
    check_subscriptions(broker.connect(), lambda: broker.resume("c"), 30, range(2, 29))


@ours_with("connected", "persistent")
def a_clean_start_does_not_wait_for_the_old_consumers_and_gets_their_room(scene, old):
    jetstream = 'jetstream { store_dir: "$STORE", limits { default_max_consumers: 70 } }'
    broker, filters = scene.start_alone(jetstream=jetstream), [(f"t/{number}", 1) for number in range(70)]
    listener, admin = broker.nats().subscribe("$MQTT.sess.*"), broker.nats()
    same(broker.connect("c", clean=old == "connected").try_subscribe(*filters), [1] * 70)
    device = broker.connect("c")
    listener.flush()
    same(len({message.subject for message in listener.early}), 2, "another record has taken the consumers")
    same(device.try_subscribe(*filters[:3]), [1] * 3)
    wait_until("they are deleted", lambda: len(admin.consumers()) == 3 and admin.stored("$MQTT_sess") == 1)


@ours
def one_that_expires_leaves_nothing(scene):
    broker = scene.start(SMALL)
    subscribe_each(broker.connect("c", level=5, session_expiry=1), range(20)).disconnect()
    admin = broker.nats()
    wait_until("the session is deleted", lambda: is_empty(admin))


@ours
def one_moves_between_servers(scene):
    brokers = start_cluster(scene, SMALL)
    subscribe_each(brokers[0].connect("c", clean=False), range(20))
    subscribe_each(brokers[1].resume("c"), range(20, 24)).unsubscribe("t/0")
    check_subscriptions(brokers[2].connect(), lambda: brokers[2].resume("c"), 24, range(1, 24))


@ours
def nats_server_continues_what_fits_into_the_record(scene):
    broker = scene.start_alone()
    subscribe_each(broker.connect("c", clean=False), range(120))
    switch(broker, GO)
    check_subscriptions(broker.connect(), lambda: broker.resume("c"), 120, range(120))


@ours
def the_rest_returns_after_nats_server(scene):
    broker = scene.start_alone(SMALL)
    subscribe_each(broker.connect("c", clean=False), range(20))
    switch(broker, GO)
    broker.resume("c").disconnect()
    switch(broker, OURS)
    check_subscriptions(broker.connect(), lambda: broker.resume("c"), 20, range(20))


@ours
def the_bytes_that_are_stored_grow_with_the_subscriptions(scene):
    broker = scene.start_alone("max_payload: 64KB", mqtt="consumer_memory_storage: true")
    count = size(1010, 10_000, 10_000)
    device, listener = broker.connect(), broker.nats().subscribe("$MQTT.sess.>")
    # Only a long run waits for a sync for each subscription.
    step = size(10, 1, 1)
    for first in range(0, count, step):
        same(device.try_subscribe(*[(f"t/{number}", 1) for number in range(first, first + step)]), [1] * step)
        listener.flush()
    assert sum(len(message.payload) for message in listener.early) < 4000 * count + 4_000_000
    same(device.try_subscribe(("more", 1), ("live", 0)), [1 if count < 10_000 else REFUSED, 0])


@ours
def doctor_reports_the_refusals_of_a_configured_limit(scene):
    users = "A { jetstream: enabled, users: [{ user: a, password: p }] }, S { users: [{ user: s, password: p }] }"
    jetstream = 'jetstream { store_dir: "$STORE", limits { default_max_consumers: 2 } }'
    broker = scene.start_alone(f"accounts {{ {users} }}\nsystem_account: S\nno_auth_user: a", jetstream=jetstream)
    same(broker.connect("c").try_subscribe(*[(topic, 1) for topic in "abcd"]), [1, 1, REFUSED, REFUSED])
    for user in "sa":
        login = ["--server", f"{HOST}:{broker.nats_port}", "--user", user, "--password", "p"]
        output = subprocess.run([program("NATS_RS_BIN"), "doctor", "--json", *login], capture_output=True).stdout
        [finding] = [it for it in json.loads(output)["findings"] if it["rule"] == "limit"]
        same(finding["summary"], "server S1 has refused 2 MQTT subscriptions in account A")
        assert "maximum consumers limit reached" in finding["evidence"][0], finding
