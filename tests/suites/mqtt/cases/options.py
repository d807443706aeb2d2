"""The options of the `mqtt` block, their reload, and what monitoring shows."""

import json
import time

import packets
from credentials import Authority
from device import END, Closed, same
from packets import PUBLISH, Will
from scene import both, both_with, ours_with
from support.server import HOST
from support.wait import wait_until


def consumer_of(admin, topic):
    found = [one["config"] for one in admin.consumers() if one["config"]["filter_subject"] == f"$MQTT.msgs.{topic}"]
    same(len(found), 1)
    return found[0]


@both
def invalid_configurations_are_rejected(scene):
    broker = scene.prepare()
    user = "authorization { users: [{ user: a, password: p }] }"
    for config, mqtt, is_valid in [
        ("", "max_ack_pending: 65535", True),
        (user, "no_auth_user: a", True),
        ("", "max_ack_pending: 65536", False),
        ("", "max_ack_pending: -1", False),
        ("", 'ack_wait: "-1s"', False),
        ("", 'ack_wait: "soon"', False),
        ("", 'js_api_timeout: "-1s"', False),
        ("", "unknown: 1", False),
        (user, "no_auth_user: b", False),
        (user, "authorization { user: m, password: p }", False),
        (user, "authorization { token: t }", False),
    ]:
        broker.configure(config=config, mqtt=mqtt)
        same(broker.try_start(), is_valid, mqtt)
        broker.kill()
    broker.configure(config="", mqtt="", jetstream="")
    assert not broker.try_start(), "a single server needs JetStream"


@both_with(
    ("ack_wait", "max_ack_pending", "consumer_inactive_threshold"),
    ("ackwait", "max_pending", "consumer_auto_cleanup"),
    ("ack_wait", "max_inflight", "consumer_auto_cleanup"),
)
def a_reload_applies_to_new_consumers(scene, ack_wait, max_ack_pending, threshold):
    broker = scene.start()
    device, admin = broker.connect("c", clean=False).subscribe("old", 1), broker.nats()
    options = f'{ack_wait}: "7s", {max_ack_pending}: 5, {threshold}: "1h", consumer_memory_storage: true'
    broker.reload(mqtt=f"{options}, stream_replicas: 1, consumer_replicas: 1")
    device.subscribe("new", 1)
    keys = ["ack_wait", "max_ack_pending", "inactive_threshold", "mem_storage"]
    same([consumer_of(admin, "old").get(key) for key in keys], [30 * 10**9, 1024, None, None])
    same([consumer_of(admin, "new").get(key) for key in keys], [7 * 10**9, 5, 3600 * 10**9, True])


@both
def a_reload_of_other_options_is_rejected(scene):
    broker = scene.start_alone()
    device = broker.connect()
    for mqtt in [
        "js_domain: other",
        'js_api_timeout: "1s"',
        "reject_qos2_publish: true",
        "downgrade_qos2_subscribe: true",
    ]:
        assert not broker.try_reload(mqtt=mqtt), mqtt
    broker.port = scene.reserve_port()
    assert not broker.try_reload(mqtt=""), "another port"
    device.subscribe("t", 2).publish("t", b"x", 2)


@both_with(1, 2)
def max_ack_pending_limits_the_messages_in_flight(scene, qos):
    broker = scene.start(mqtt='max_ack_pending: 3, ack_wait: "1h"')
    device, publisher = broker.connect().subscribe("t", qos), broker.connect()
    for number in range(5):
        publisher.publish("t", str(number), qos)
    held = [device.expect(PUBLISH) for _ in range(3)]
    for number in [3, 4]:
        publisher.publish("t", END)
        same(device.expect(PUBLISH).payload, END, "QoS 0 passes the messages that wait")
        device.acknowledge(held.pop())
        same(int(device.expect(PUBLISH).payload), number)


@both
def the_subscriptions_of_a_session_share_65535_packet_ids(scene):
    device = scene.start(mqtt="max_ack_pending: 20000").connect()
    # nats-rs lets deliveries wait for a packet ID, and needs no limit.
    same(device.try_subscribe(("a/#", 1), ("b", 1), ("c", 1), ("d", 0)), [1, 1, 1 if scene.is_ours else 0x80, 0])
    device.unsubscribe("b")
    device.subscribe("c", 1)


@both
def consumer_inactive_threshold_removes_consumers_of_absent_clients(scene):
    broker = scene.start(mqtt='consumer_inactive_threshold: "200ms"')
    broker.connect("c", clean=False).subscribe("t", 2).disconnect()
    admin = broker.nats()
    wait_until("the consumers are deleted", lambda: not admin.consumers() and not admin.consumers("$MQTT_out"))


@both
def reject_qos2_publish(scene):
    broker = scene.start(mqtt="reject_qos2_publish: true")
    device = broker.connect().subscribe("t", 2)
    device.publish("other", b"x", 1)
    device.send(packets.publish("t", b"x", 2, 1))
    same(device.until_closed(), [])
    same(broker.connack(will=Will("t", qos=2)), 0x10)


@both
def downgrade_qos2_subscribe(scene):
    device = scene.start(mqtt="downgrade_qos2_subscribe: true").connect()
    same(device.try_subscribe(("t", 2)), [1])
    device.publish("t", b"x", 2)
    same(device.receive().qos, 1)


@both
def js_api_timeout_ends_a_login_that_jetstream_does_not_answer(scene):
    broker = scene.start(mqtt='js_domain: absent, js_api_timeout: "300ms"')
    listener = broker.nats().subscribe("$JS.absent.API.>")
    begin = time.monotonic()
    try:
        assert broker.connack() != 0
    except Closed:
        pass
    assert time.monotonic() - begin >= 0.27
    assert listener.receive().reply.startswith("$MQTT.JSA.")


@both
def js_domain_keeps_the_state_on_another_server(scene):
    port = scene.reserve_port()
    hub = scene.start(
        f'leafnodes {{ listen: "{HOST}:{port}" }}', jetstream='jetstream { store_dir: "$STORE", domain: hub }'
    )
    remote = f'leafnodes {{ remotes: [{{ url: "nats://{HOST}:{port}" }}] }}'
    leaf = scene.start(remote, mqtt="js_domain: hub", jetstream="")
    probe = leaf.nats()
    wait_until("the hub responds", lambda: probe.request("$JS.hub.API.INFO").payload)
    leaf.connect("c", clean=False).subscribe("t", 1).disconnect()
    leaf.connect().publish("t", b"x", 1, retain=True)
    admin = hub.nats()
    same(admin.stored("$MQTT_msgs"), 1)
    same(leaf.resume("c").receive().payload, b"x")
    same(leaf.retained("t", 1)[0].payload, b"x")


@both
def stream_replicas_cannot_exceed_the_servers(scene):
    broker = scene.start_alone(mqtt="stream_replicas: 3")
    try:
        assert broker.connack() != 0
    except Closed:
        pass
    broker.reload(mqtt="stream_replicas: 1")
    broker.connect()
    # The streams keep their replicas.
    broker.configure(mqtt="stream_replicas: 3")
    broker.restart()
    broker.connect()
    wait_until("a warning", lambda: "current is 1 but configuration is 3" in broker.log())


@ours_with("$MQTT_sess", "$MQTT_msgs", "$MQTT_rmsgs", long=["$MQTT_qos2in", "$MQTT_out"])
def a_deleted_stream_is_created_again(scene, stream):
    broker = scene.start(mqtt='js_api_timeout: "2s"')
    admin = broker.nats()

    def works():
        try:
            device = broker.connect()
            return device.try_subscribe(("t", 2)) == [2] and device.publish("other", b"x", 2, retain=True)
        except Closed:
            return False

    wait_until("MQTT works", works)
    admin.api(f"STREAM.DELETE.{stream}")
    wait_until("the stream exists", lambda: works() and "error" not in admin.api(f"STREAM.INFO.{stream}"))


@both
def max_connections_counts_mqtt_clients(scene):
    broker = scene.start_alone("max_connections: 2")
    broker.connect()
    broker.nats()
    try:
        assert broker.connack() != 0
    except Closed:
        pass


@both
def varz_shows_the_options(scene):
    authority = Authority(scene.directory / "ca")
    options = 'no_auth_user: a, ack_wait: "7s", max_ack_pending: 5, js_domain: d, authorization { timeout: 9 }'
    broker = scene.start(
        "authorization { users: [{ user: a }] }", mqtt=f"{options}\n{authority.block('verify_and_map: true')}"
    )
    shown = broker.monitor("/varz")["mqtt"]
    assert shown.pop("tls_cert_not_after").endswith("Z")
    expected = {"host": HOST, "port": broker.port, "no_auth_user": "a", "auth_timeout": 9, "tls_map": True}
    same(shown, expected | {"tls_timeout": 50, "js_domain": "d", "ack_wait": 7 * 10**9, "max_ack_pending": 5})


@both
def connz_shows_clients_without_their_passwords(scene):
    broker = scene.start("authorization { user: u, password: sesame, timeout: 50 }")
    login = {"user": "u", "password": "sesame"}
    device, other = broker.connect("shown", **login).subscribe("a/+"), broker.connect("other", **login)
    for _ in range(3):
        device.publish("a/b", b"x")
        device.receive()
    device.ping()
    report = broker.monitor("/connz?auth=1&subs=1&mqtt_client=shown")
    keys = ["kind", "type", "mqtt_client", "authorized_user", "subscriptions_list", "in_msgs"]
    same(
        [[one.get(key) for key in keys] for one in report["connections"]],
        [["Client", "mqtt", "shown", "u", ["a.*"], 3]],
    )
    same(broker.monitor("/varz")["connections"], 2)
    other.disconnect()
    broker.connect("shown", **login)

    def closed():
        connections = broker.monitor("/connz?state=closed&auth=1")["connections"]
        return len(connections) == 2 and connections

    report = wait_until("both are closed", closed)
    same(
        {one["mqtt_client"]: one["reason"] for one in report},
        {"other": "Client Closed", "shown": "Duplicate Client ID"},
    )
    assert "sesame" not in json.dumps([report, broker.monitor("/connz?auth=1"), broker.monitor("/varz")])


@both
def system_events_name_the_client(scene):
    users = "A { jetstream: enabled, users: [{ user: a, password: sesame }] }, S { users: [{ user: s, password: p }] }"
    broker = scene.start(f"accounts {{ {users} }}\nsystem_account: S")
    listener = broker.nats(**{"user": "s", "pass": "p"}).subscribe("$SYS.ACCOUNT.A.DISCONNECT")
    broker.connect("sensor", user="a", password="sesame").disconnect()
    event = listener.receive().payload
    client = json.loads(event)["client"]
    same([client.get(key) for key in ["client_id", "client_type", "kind", "user"]], ["sensor", "mqtt", "Client", "a"])
    assert b"sesame" not in event


@both
def the_trace_shows_packets_without_passwords(scene):
    broker = scene.start("trace: true\ndebug: true\nauthorization { user: u, password: sesame, timeout: 50 }")
    broker.connect(user="u", password="sesame").subscribe("traced/topic", 1).disconnect()
    wait_until(
        "the log has the packets",
        lambda: all(word in broker.log() for word in ["CONNACK", "SUBSCRIBE", "traced/topic"]),
    )
    assert "sesame" not in broker.log()
