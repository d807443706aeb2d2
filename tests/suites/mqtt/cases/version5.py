"""MQTT 5, which nats-server does not have. The numbers are sections of the OASIS specification."""

import time

import packets
from device import END, same
from packets import DISCONNECT, NO_LOCAL, PUBLISH, RETAIN_AS_PUBLISHED, RETAINED_IF_NEW, RETAINED_NEVER, Will
from scene import ours, ours_with
from support.wait import wait_until

MALFORMED, PROTOCOL_ERROR, NOT_AUTHORIZED = 0x81, 0x82, 0x87
QUOTA_EXCEEDED = 0x97
HOUR = 3600

PROPERTIES = {
    "payload_format": 1,
    "content_type": "text/plain; charset=utf-8",
    "response_topic": "responses/a.b",
    "correlation_data": b"\0\r\n\xff id",
    "user": [("b", "2"), ("a", "1"), ("b", "3")],
}


def connect(broker, client_id=None, **options):
    return broker.connect(client_id, level=5, **options)


def resume(broker, client_id, **options):
    return broker.resume(client_id, level=5, **{"session_expiry": HOUR, **options})


def reason_for_closing(device):
    last = device.until_closed()[-1]
    same(last.kind, DISCONNECT)
    return last.code


@ours_with(0, 2, long=[1])
def properties_arrive_unchanged(scene, qos):
    """3.3.2.3, also for stored messages, retained messages and wills."""
    broker = scene.start()
    live, old = connect(broker).subscribe("t", qos), broker.connect().subscribe("t", qos)
    connect(broker, "away", session_expiry=HOUR).subscribe("t", 2).disconnect()
    connect(broker).publish("t", b"x", qos, retain=True, **PROPERTIES)
    messages = [live.receive(), broker.retained("t", 1, qos, level=5)[0]]
    same(old.receive().payload, b"x")
    connect(broker, will=Will("t", b"x", qos, properties=PROPERTIES)).vanish()
    messages.append(live.receive())
    if qos:
        broker.restart(killed=True)
        messages.append(resume(broker, "away").receive())
    for index, message in enumerate(messages):
        same((message.payload, message.qos, message.properties), (b"x", qos, PROPERTIES), index)


@ours_with(0, 2, long=[1])
def user_properties_may_be_any_text(scene, qos):
    broker = scene.start()
    device, listener = connect(broker).subscribe("t", qos), broker.nats().subscribe("t")
    pairs = [
        ("a b", " c "),
        ("", ""),
        ("a:b", "c:d"),
        ("ü", "€"),
        ("x", "1\r\nForged: 2"),
        ("y\r\n\r\n", "z"),
        ("x", ""),
    ]
    device.publish("t", b"x", qos, user=pairs)
    message = device.receive()
    same((message.payload, message.properties), (b"x", {"user": pairs}))
    message = listener.receive()
    same((message.payload, message.header("Forged")), (b"x", None))


@ours
def user_properties_do_not_control_the_streams_of_mqtt(scene):
    broker = scene.start()
    device = connect(broker).subscribe("t", 1)
    device.publish("kept", b"x", 1, retain=True)
    for pair in [
        ("Nats-Msg-Id", "1"),
        ("Nats-Msg-Id", "1"),
        ("Nats-Rollup", "all"),
        ("Nats-Expected-Last-Sequence", "999"),
        ("Nats-TTL", "bad"),
        ("Nmqtt-Pub", "0"),
        ("Nmqtt-Subject", "kept"),
        ("Nmqtt-RFlags", "-1"),
    ]:
        for qos in [1, 2]:
            same(device.publish("t", b"x", qos, retain=True, user=[pair]).code, 0, pair)
            message = device.receive()
            same((message.topic, message.qos, message.payload), ("t", 1, b"x"), pair)
    same([message.topic for message in broker.retained("#", 2)], ["kept", "t"])


@ours
def user_properties_are_nats_headers(scene):
    broker = scene.start()
    device, client = connect(broker).subscribe("down"), broker.nats().subscribe("up")
    pairs = [("Trace", "a b"), ("lower", "1"), ("Trace", "c")]
    for qos in range(3):
        device.publish("up", b"x", qos, user=pairs)
        same([pair for pair in client.receive().headers if not pair[0].startswith("Nmqtt-")], pairs)
    client.publish("down", b"x", headers=pairs)
    message = device.receive()
    same((message.payload, message.properties), (b"x", {"user": pairs}))


@ours_with(0, 2, long=[1])
def an_mqtt_client_sends_a_request_to_a_nats_service(scene, qos):
    broker = scene.start()
    device, service = connect(broker).subscribe("responses/#"), broker.nats().subscribe("service")
    for data in [b"first", b"\0\xff. *>"]:
        device.publish("service", b"ping", qos, response_topic="responses/a", correlation_data=data)
        service.publish(service.receive().reply, b"pong")
        response = device.receive()
        same(
            (response.topic, response.payload, response.properties),
            ("responses/a", b"pong", {"correlation_data": data}),
        )


@ours
def a_nats_client_sends_a_request_to_an_mqtt_service(scene):
    broker = scene.start()
    device, client = connect(broker).subscribe("service"), broker.nats().subscribe("_INBOX.a.b")
    client.publish("service", b"ping", reply="_INBOX.a.b")
    request = device.receive().properties
    device.publish(request.pop("response_topic"), b"pong", **request)
    same(client.receive().payload, b"pong")


@ours
def a_session_lasts_as_long_as_its_expiry(scene):
    """3.1.2.11.2 and 3.14.2.2.2."""
    broker = scene.start()
    admin = broker.nats()
    connect(broker, "none", clean=False).subscribe("none", 1).disconnect()
    connect(broker, "short", session_expiry=1).subscribe("short", 1).vanish()
    connect(broker, "shortened", session_expiry=HOUR).subscribe("shortened", 1).disconnect(session_expiry=0)
    connect(broker, "extended", session_expiry=1).subscribe("extended", 1).disconnect(session_expiry=HOUR)
    connect(broker, "forever", session_expiry=0xFFFFFFFF).subscribe("forever", 1).disconnect()
    connected = connect(broker, "connected", session_expiry=1).subscribe("connected", 1)
    begin = time.monotonic()
    connect(broker, "longer", session_expiry=2).subscribe("longer", 1).disconnect()
    wait_until("four sessions have ended", lambda: len(admin.consumers()) == 3 and admin.stored("$MQTT_sess") == 3)
    assert time.monotonic() - begin >= 1.9
    connected.publish("connected", b"x", 1)
    same(connected.receive().payload, b"x")
    for name in ["none", "short", "shortened", "longer", "extended", "forever"]:
        same(connect(broker, name, clean=False).connack.session_present, name in ("extended", "forever"), name)


@ours_with("connected", "offline")
def a_session_expires_after_a_kill(scene, client):
    broker = scene.start()
    connect(broker, "kept", session_expiry=HOUR).subscribe("kept", 1)
    device = connect(broker, "c", session_expiry=1).subscribe("t", 1)
    if client == "offline":
        device.disconnect()
    broker.restart(killed=True)
    admin = broker.nats()
    wait_until("the session has ended, before any MQTT client connects", lambda: len(admin.consumers()) == 1)
    resume(broker, "kept")
    assert not connect(broker, "c", clean=False).connack.session_present


@ours
def clean_start_discards_the_old_session_and_keeps_the_new_one(scene):
    """3.1.2.4."""
    broker = scene.start()
    broker.connect("c", clean=False).subscribe("old", 1).disconnect()
    device = connect(broker, "c", session_expiry=HOUR).subscribe("new", 1)
    assert not device.connack.session_present
    device.disconnect()
    broker.connect().publish_many([("old", b"x"), ("new", END)])
    same(resume(broker, "c").payloads(), [])


@ours
def expired_messages_are_not_delivered(scene):
    """3.3.2.3.3: the others have the time that is left."""
    broker = scene.start()
    connect(broker, "away", session_expiry=HOUR).subscribe("t/+", 2).disconnect()
    publisher = connect(broker)
    for topic, qos, seconds in [("t/short", 1, 1), ("t/short2", 2, 1), ("t/long", 1, HOUR)]:
        publisher.publish(topic, b"x", qos, retain=True, message_expiry=seconds)
    publisher.publish("t/end", END, 1)
    # A client that is silent for 3 s shows that this time has passed on the server.
    broker.connect(keep_alive=2).until_closed()
    for messages in [resume(broker, "away").until_end(), broker.retained("t/+", 1, level=5)]:
        same([message.topic for message in messages], ["t/long"])
        assert HOUR - 600 < messages[0].properties["message_expiry"] < HOUR


@ours
def expired_messages_leave_the_streams(scene):
    broker = scene.start()
    connect(broker, "away", session_expiry=HOUR).subscribe("t/+", 1).disconnect()
    publisher, admin = connect(broker), broker.nats()
    publisher.publish("t/short", b"x", 1, retain=True, message_expiry=1)
    publisher.publish("t/kept", b"x", 1, retain=True)
    wait_until("one is left in each", lambda: (admin.stored("$MQTT_msgs"), admin.stored("$MQTT_rmsgs")) == (1, 1))


@ours
def topic_aliases_belong_to_a_connection(scene):
    """3.3.2.3.4."""
    broker = scene.start()
    subscriber, device = connect(broker).subscribe("t/+"), connect(broker, "c", session_expiry=HOUR)
    most = device.connack.properties["topic_alias_maximum"]
    for topic, alias in [("t/a", 1), ("t/b", most), ("", 1), ("", most), ("t/c", 1), ("", 1)]:
        device.publish(topic, b"x", 1, topic_alias=alias)
    got = [subscriber.receive() for _ in range(6)]
    same([(message.topic, message.properties) for message in got], [(f"t/{name}", {}) for name in "ababcc"])
    device.disconnect()
    for topic, alias, codes in [
        ("", 1, (PROTOCOL_ERROR, 0x94)),
        ("t/a", 0, (PROTOCOL_ERROR, 0x94)),
        ("t/a", most + 1, (0x94,)),
    ]:
        if alias <= 65535:
            device = resume(broker, "c")
            device.publish(topic, topic_alias=alias)
            assert reason_for_closing(device) in codes, (topic, alias)


@ours_with(0, 1, long=[2])
def a_shared_subscription_delivers_each_message_once_per_group(scene, qos):
    """4.8.2."""
    broker = scene.start()
    members = [connect(broker).subscribe("$share/g/t/+", qos) for _ in range(2)]
    others = [connect(broker).subscribe(topic, qos) for topic in ["$share/other/t/+", "t/+"]]
    publisher, count = connect(broker), 60
    for number in range(count):
        publisher.publish("t/a", str(number), qos)
    for device in others:
        same(
            [(m.topic, int(m.payload), m.qos) for m in (device.receive() for _ in range(count))],
            [("t/a", n, qos) for n in range(count)],
        )
    shares = [[], []]

    def is_complete():
        for device, share in zip(members, shares):
            device.ping()
            while device.early:
                share.append(int(device.receive().payload))
        return sum(map(len, shares)) >= count

    wait_until("the group has all messages", is_complete)
    same(sorted(shares[0] + shares[1]), list(range(count)))
    assert all(shares)
    members[0].unsubscribe("$share/g/t/+")
    for number in range(10):
        publisher.publish("t/a", str(number), qos)
        same(int(members[1].receive().payload), number)


@ours_with(0, 1)
def shared_subscriptions_with_one_name_and_different_filters_share_nothing(scene, qos):
    rules = '{ user: member, password: p, permissions: { subscribe: { allow: ["t app", "t.> app"] } } }'
    broker = scene.start(f"authorization {{ timeout: 50, users: [{{ user: u }}, {rules}] }}\nno_auth_user: u")
    filters = ["t/+", "t/a", "t/#"]
    members = [connect(broker, user="member", password="p").subscribe(f"$share/app/{it}", qos) for it in filters]
    publisher = connect(broker)
    for payload in [b"1", b"2", END]:
        publisher.publish("t/a", payload, qos)
    same([member.payloads() for member in members], [[b"1", b"2"]] * 3)


@ours_with("before", "after")
def a_filter_with_wildcards_shares_its_messages_with_nats_members(scene, order):
    broker = scene.start()
    worker = broker.nats()

    def queues():
        details = broker.monitor("/connz?subs=detail&mqtt_client=member")["connections"][0]["subscriptions_list_detail"]
        return [one["qgroup"] for one in details if one["subject"] == "t.*"]

    if order == "before":
        worker.subscribe("t.*", "workers")
    connect(broker, "member").subscribe("$share/workers/t/+")
    same(queues(), ["workers" if order == "before" else "$share/workers/t.*"])
    worker.subscribe("t.*", "workers")
    wait_until("both are in one queue group", lambda: queues() == ["workers"])


@ours_with("resumes", "starts over", "has no session")
def a_shared_message_with_qos_2_stays_with_its_member(scene, first_member):
    """4.8.2."""
    broker = scene.start(mqtt='ack_wait: "1h"')
    expiry = 0 if first_member == "has no session" else HOUR
    first, publisher = connect(broker, "first", session_expiry=expiry).subscribe("$share/g/t", 2), connect(broker)
    publisher.publish("t", b"claimed", 2)
    sent = first.expect(PUBLISH)
    other, admin = connect(broker).subscribe("$share/g/t", 2), broker.nats()
    first.vanish()
    if first_member == "resumes":
        first = resume(broker, "first")
        again = first.receive()
        same((again.payload, again.id), (b"claimed", sent.id))
        first.unsubscribe("$share/g/t")
    elif first_member == "starts over":
        connect(broker, "first")
    wait_until("the message is settled", lambda: admin.stored("$MQTT_msgs") == 0)
    publisher.publish("t", END, 2)
    same(other.payloads(), [])


@ours
def a_member_renews_its_claim_on_a_message_with_qos_2(scene):
    broker = scene.start(mqtt='ack_wait: "300ms"')
    listener, member = broker.nats().subscribe("$JS.ACK.>"), connect(broker).subscribe("$share/g/t", 2)
    connect(broker).publish("t", b"claimed", 2)
    member.expect(PUBLISH)
    wait_until("the consumer is asked to wait", lambda: listener.receive().payload == b"+WPI")


@ours
def a_shared_subscription_keeps_messages_for_its_sessions(scene):
    broker = scene.start(mqtt='ack_wait: "1s"')
    leaving = connect(broker).subscribe("$share/g/t", 1)
    connect(broker).publish("t", b"unacknowledged", 1)
    leaving.expect(PUBLISH)
    connect(broker, "stays", session_expiry=HOUR).subscribe("$share/g/t", 1).disconnect()
    leaving.vanish()
    connect(broker).publish("t", b"while away", 1)
    device, payloads = resume(broker, "stays"), set()
    while len(payloads) < 2:
        payloads.add(device.receive().payload)
    same(payloads, {b"unacknowledged", b"while away"})
    device.unsubscribe("$share/g/t")
    admin = broker.nats()
    wait_until("the consumer of the group is deleted", lambda: not admin.consumers())


@ours_with(0, 1)
def a_member_without_permission_takes_no_message_from_its_group(scene, qos):
    limited = '{ user: limited, password: p, permissions: { subscribe: { deny: "t.secret" } } }'
    # As in any queue group, a message with QoS 0 is lost on a server whose members are all denied.
    start = scene.start if qos else scene.start_alone
    broker = start(f"authorization {{ timeout: 50, users: [{{ user: u }}, {limited}] }}\nno_auth_user: u")
    denied = connect(broker, user="limited", password="p").subscribe("$share/g/t/+", qos)
    member, publisher = connect(broker).subscribe("$share/g/t/+", qos), connect(broker)
    for number in range(20):
        publisher.publish("t/secret", str(number), qos)
    same(sorted(int(member.receive().payload) for _ in range(20)), list(range(20)))
    denied.ping()
    same(list(denied.early), [])


@ours
def a_member_at_its_receive_maximum_leaves_messages_to_the_others(scene):
    broker = scene.start(mqtt='ack_wait: "1h"')
    busy, publisher = connect(broker, receive_maximum=1).subscribe("$share/g/t", 1), connect(broker)
    publisher.publish("t", b"never acknowledged", 1)
    busy.expect(PUBLISH)
    member = connect(broker).subscribe("$share/g/t", 1)
    publisher.publish_many([("t", str(number)) for number in range(20)])
    same(sorted(int(member.receive().payload) for _ in range(20)), list(range(20)))


@ours
def a_shared_subscription_is_a_queue_group_without_retained_messages(scene):
    broker = scene.start()
    publisher = connect(broker)
    publisher.publish("t", b"retained", 1, retain=True)
    device = connect(broker, "member").subscribe("$share/workers/t")
    details = broker.monitor("/connz?subs=detail&mqtt_client=member")["connections"][0]["subscriptions_list_detail"]
    same([one["qgroup"] for one in details if one["subject"] == "t"], ["workers"])
    broker.nats().publish("t", END)
    same(device.payloads(), [])


@ours_with(0, 2, long=[1])
def no_local_hides_a_clients_own_messages(scene, qos):
    """3.8.3.1, also after a restart."""
    broker = scene.start()
    device = connect(broker, "c", session_expiry=HOUR).subscribe("t", qos | NO_LOCAL)
    for is_last in [False, True]:
        device.publish("t", b"own", qos)
        device.ping()
        connect(broker).publish("t", END, qos)
        same(device.payloads(), [])
        if not is_last:
            admin = broker.nats()
            wait_until(
                "all is acknowledged", lambda admin=admin: admin.stored("$MQTT_msgs") + admin.stored("$MQTT_out") == 0
            )
            broker.restart()
            device = resume(broker, "c")


@ours_with(0, 2, long=[1])
def retain_as_published_keeps_the_flag(scene, qos):
    broker = scene.start()
    devices = [connect(broker).subscribe("t", qos | option) for option in (RETAIN_AS_PUBLISHED, 0)]
    for publisher in [connect(broker), broker.connect()]:
        for retain in [True, False]:
            publisher.publish("t", b"x", qos, retain=retain)
            same([device.receive().retain for device in devices], [retain, False])


@ours
def retain_handling_decides_about_retained_messages(scene):
    broker = scene.start()
    connect(broker).publish("t", b"x", 1, retain=True)
    for option, counts in [(0, [1, 1]), (RETAINED_IF_NEW, [1, 0]), (RETAINED_NEVER, [0, 0])]:
        device = connect(broker)
        for count in counts:
            device.subscribe("t", option)
            assert all(device.receive().retain for _ in range(count))
            device.publish("t", END)
            same(device.payloads(), [], option)


@ours_with(0, 1)
def subscription_identifiers_come_with_each_message(scene, qos):
    """3.8.2.1.2."""
    broker = scene.start()
    device = connect(broker)
    device.publish("t/a", b"retained", 1, retain=True)
    same(
        device.subscribe("t/#", qos, subscription_id=268_435_455).receive().properties,
        {"subscription_id": [268_435_455]},
    )
    device.subscribe("t/#", qos | RETAINED_NEVER, subscription_id=7)
    for topic in ["t", "t/a"]:
        device.publish(topic, b"x", qos)
        same(device.receive().properties, {"subscription_id": [7]})


@ours_with(1, 2)
def receive_maximum_limits_all_subscriptions_together(scene, qos):
    """4.9: the messages that wait follow without `ack_wait`."""
    broker = scene.start(mqtt='ack_wait: "1h"')
    device, publisher = connect(broker, receive_maximum=2), connect(broker)
    publisher.publish("a", b"0", qos, retain=True)
    same(device.try_subscribe(("a", qos), ("b", qos)), [qos, qos])
    for number in range(1, 20):
        publisher.publish("ab"[number % 2], str(number), qos)
    got = [device.expect(PUBLISH) for _ in range(2)]
    for index in range(18):
        device.ping()
        same(list(device.early), [])
        device.acknowledge(got[index])
        got.append(device.expect(PUBLISH))
    for start, topic in enumerate("ab"):
        same([int(message.payload) for message in got if message.topic == topic], list(range(start, 20, 2)))


@ours_with(0, 1)
def a_message_beyond_maximum_packet_size_is_left_out(scene, qos):
    """3.1.2.11.4."""
    broker = scene.start()
    device, publisher = connect(broker, maximum_packet_size=100, receive_maximum=1).subscribe("t", qos), connect(broker)
    fitting = b"x" * (100 - len(packets.publish("t", b"", qos, 1, level=5)))
    for payload in [fitting + b"x", fitting, END]:
        publisher.publish("t", payload, qos)
    same(device.payloads(), [fitting])


@ours
def connack_has_the_limits_of_the_server(scene):
    broker = scene.start("max_payload: 2000", mqtt="reject_qos2_publish: true")
    device = connect(broker)
    same(device.connack.properties["maximum_qos"], 1)
    most = device.connack.properties["maximum_packet_size"]
    device.publish("t", b"x" * 2000)
    same(reason_for_closing(device), 0x95)
    device = connect(broker)
    same(device.publish("t", b"x" * (most - 9), 1).code, 0)
    device.send(packets.publish("t", b"x", 2, 1, level=5))
    same(reason_for_closing(device), 0x9B)
    same(broker.connack(level=5, will=Will("t", qos=2)), 0x9B)


@ours
def a_packet_of_the_announced_size_does_not_cost_the_connection(scene):
    device = connect(scene.start("max_payload: 4000"))
    most = device.connack.properties["maximum_packet_size"]
    usual = {"content_type": "application/json", "message_expiry": 60, "response_topic": "r", "correlation_data": bytes(16)}
    for properties, code in [(usual, 0), ({"correlation_data": bytes(1000)}, QUOTA_EXCEEDED)]:
        size = len(packets.publish("t", b"x" * 200, 1, 1, level=5, **properties)) - 200
        same(device.publish("t", b"x" * (most - size), 1, **properties).code, code)


@ours
def max_keep_alive_limits_the_keep_alive(scene):
    """3.2.2.3.14."""
    broker = scene.start()
    assert "server_keep_alive" not in connect(broker).connack.properties
    broker.reload(mqtt='max_keep_alive: "60s"')
    granted = [connect(broker, keep_alive=asked).connack.properties.get("server_keep_alive") for asked in (0, 61, 59)]
    same(granted, [60, 60, None])
    broker.reload(mqtt='max_keep_alive: "1s"')
    old = broker.connect()
    same(reason_for_closing(connect(broker, keep_alive=HOUR)), 0x8D)
    old.ping()


@ours
def a_client_may_not_exceed_the_receive_maximum_of_the_server(scene):
    """3.3.4."""
    device = connect(scene.start())
    ids = range(1, device.connack.properties["receive_maximum"] + 1)
    device.send(b"".join(packets.publish("t", b"x", 2, id, level=5) for id in ids))
    same(
        [(response.id, response.code) for response in (device.expect(packets.PUBREC) for _ in ids)],
        [(id, 0) for id in ids],
    )
    device.send(packets.publish("t", b"x", 2, 65535, level=5))
    same(reason_for_closing(device), 0x93)


@ours_with(0, 1)
def the_server_uses_only_the_topic_aliases_that_a_client_allows(scene, qos):
    broker = scene.start()
    device, publisher = connect(broker, topic_alias_maximum=2).subscribe("t/+", qos), broker.connect()
    aliases, shortened = {}, 0
    for name in "aabcabcdda":
        publisher.publish(f"t/{name}", b"x", qos)
        message = device.receive()
        alias = message.properties.get("topic_alias")
        assert alias in (None, 1, 2)
        same(message.topic or aliases[alias], f"t/{name}")
        aliases[alias] = f"t/{name}"
        shortened += not message.topic
    assert shortened


@ours
def an_assigned_client_id_names_the_session(scene):
    """3.2.2.3.7."""
    broker = scene.start()
    devices = [connect(broker, "", clean=clean, session_expiry=HOUR) for clean in (True, False)]
    first, second = (device.connack.properties["assigned_client_id"] for device in devices)
    assert first and first != second
    devices[0].disconnect()
    assert "assigned_client_id" not in resume(broker, first).connack.properties


@ours
def enhanced_authentication_is_rejected(scene):
    """4.12."""
    broker = scene.start()
    same(broker.connack(level=5, auth_method="SCRAM-SHA-1", auth_data=b"x"), 0x8C)
    device = connect(broker)
    device.send(packets.packet(packets.AUTH, b"\x19" + packets.encode_properties(5, {"auth_method": "SCRAM-SHA-1"})))
    assert reason_for_closing(device) in (PROTOCOL_ERROR, 0x8C)


@ours
def acknowledgements_have_reason_codes(scene):
    rules = 'permissions: { publish: { deny: "denied" }, subscribe: { deny: "denied" } }'
    device = connect(scene.start(f"authorization {{ users: [{{ user: u, password: p, {rules} }}] }}\nno_auth_user: u"))
    same([device.publish("denied", b"x", qos).code for qos in (1, 2)], [NOT_AUTHORIZED] * 2)
    same(device.try_subscribe(("denied", 1), ("a\tb", 1), ("t", 2)), [NOT_AUTHORIZED, 0x8F, 2])
    same(device.unsubscribe("t", "t", "other"), [0, 0x11, 0x11])
    same(device.respond(packets.PUBREL, 99, packets.PUBCOMP).code, 0x92)


@ours
def a_pubrec_with_an_error_ends_the_handshake(scene):
    """4.3.3."""
    broker = scene.start()
    device, publisher = connect(broker, receive_maximum=1).subscribe("t", 2), connect(broker)
    for payload in [b"rejected", b"next"]:
        publisher.publish("t", payload, 2)
    device.send(packets.ack(packets.PUBREC, device.expect(PUBLISH).id, 0x80))
    same(device.next().payload, b"next")


@ours
def disconnect_names_the_reason(scene):
    """3.14.2.1."""
    broker = scene.start()
    silent, old = connect(broker, keep_alive=1), connect(broker, "c")
    new = connect(broker, "c")
    same([reason_for_closing(device) for device in (old, silent)], [0x8E, 0x8D])
    broker.stop()
    same(reason_for_closing(new), 0x8B)


@ours
def a_bad_packet_gets_disconnect(scene):
    """4.13."""
    broker = scene.start()

    def publish(topic="t", **properties):
        return packets.publish(topic, level=5, **properties)

    for name, data in {
        "a repeated property": publish(content_type=["a", "b"]),
        "a property of another packet": publish(session_expiry=1),
        "an unknown property": packets.packet(PUBLISH, packets.text("t") + b"\x02\x7f\0"),
        "properties longer than the packet": packets.packet(PUBLISH, packets.text("t") + b"\x7f"),
        "a subscription identifier in PUBLISH": publish(subscription_id=1),
        "a wildcard in the response topic": publish(response_topic="a/#"),
        "NUL in a user property": publish(user=[("a", "\0")]),
        "an empty topic without an alias": publish(""),
        "a wildcard in the topic": publish("a/+"),
        "the subscription identifier 0": packets.subscribe(1, [("t", 0)], 5, subscription_id=0),
        "retain handling 3": packets.subscribe(1, [("t", 0x30)], 5),
        "a reserved subscription option": packets.subscribe(1, [("t", 0x40)], 5),
        "no local in a shared subscription": packets.subscribe(1, [("$share/g/t", NO_LOCAL)], 5),
        "an expiry after CONNECT had none": packets.packet(
            DISCONNECT, b"\0" + packets.encode_properties(5, {"session_expiry": 1})
        ),
        "a second CONNECT": packets.connect("c", 5),
    }.items():
        device = connect(broker)
        device.send(data)
        codes = [packet.code for packet in device.until_closed()]
        assert codes in ([MALFORMED], [PROTOCOL_ERROR], [0x90]), f"{name}: {codes}"
    for properties in [
        {"receive_maximum": 0},
        {"maximum_packet_size": 0},
        {"session_expiry": [1, 2]},
        {"topic_alias": 1},
    ]:
        device = broker.open(5)
        device.send(packets.connect("c", 5, **properties))
        assert [packet.code for packet in device.until_closed()] in ([], [MALFORMED], [PROTOCOL_ERROR]), properties
    same(broker.connack("a\tb", level=5), 0x85)
    filters = ["$share/g", "$share//t", "$share/g/", "$share/+/t", "$share/a b/t", "$share/a\r\nb/t"]
    same(connect(broker).try_subscribe(*[(topic, 1) for topic in filters]), [0x8F] * len(filters))


@ours
def disconnect_can_ask_for_the_will(scene):
    broker = scene.start()
    watcher = connect(broker).subscribe("will")
    connect(broker, will=Will("will", b"normal")).disconnect()
    connect(broker, will=Will("will", END)).disconnect(0x04)
    same(watcher.payloads(), [])


@ours
def a_delayed_will_waits_for_the_client_or_the_end_of_its_session(scene):
    """3.1.3.2.2."""
    broker = scene.start()
    watcher = connect(broker).subscribe("will")

    def vanish(name, delay, **options):
        connect(broker, name, will=Will("will", name, properties={"will_delay": delay}), **options).vanish()

    vanish("ended", HOUR)
    same(watcher.receive().payload, b"ended")
    begin = time.monotonic()
    vanish("returns", 2, session_expiry=HOUR)
    resume(broker, "returns")
    is_in_time = time.monotonic() - begin < 1.9
    begin = time.monotonic()
    connect(broker, will=Will("will", END, properties={"will_delay": 3}), session_expiry=HOUR).vanish()
    assert watcher.payloads() == [] or not is_in_time
    assert time.monotonic() - begin >= 2.9


@ours
def a_delayed_will_outlasts_a_restart(scene):
    broker = scene.start()
    admin = broker.nats()

    def vanish(name, delay):
        properties = {"will_delay": delay, "content_type": "text"}
        connect(broker, name, will=Will(f"will/{name}", name, qos=1, properties=properties), session_expiry=HOUR).vanish()

    def await_wills(count):
        wait_until(f"{count} wills are stored", lambda: admin.stored("$MQTT_qos2in") == count)

    connect(broker, "watcher", session_expiry=HOUR).subscribe("will/+", 1).disconnect()
    vanish("returns", HOUR)
    await_wills(1)
    resume(broker, "returns").disconnect()
    await_wills(0)
    vanish("cancelled", HOUR)
    await_wills(1)
    vanish("due", 2)
    wait_until("the will is stored or published", lambda: admin.stored("$MQTT_qos2in") == 2 or admin.stored("$MQTT_msgs"))
    broker.restart(killed=True)
    watcher, admin = resume(broker, "watcher"), broker.nats()
    message = watcher.receive()
    same((message.topic, message.payload, message.qos, message.properties), ("will/due", b"due", 1, {"content_type": "text"}))
    await_wills(1)
    resume(broker, "cancelled").publish("will/end", END, 1)
    assert b"cancelled" not in watcher.payloads()


@ours
def a_delayed_will_ends_with_its_user_or_its_permission(scene):
    def config(*users):
        entries = ", ".join(f"{{ user: {user}, password: p }}" for user in users)
        return f"authorization {{ timeout: 50, users: [{{ user: u }}, {entries}] }}\nno_auth_user: u"

    broker, names = scene.start(config("removed", "denied", "stays")), ["removed", "denied", "stays"]
    watcher = connect(broker).subscribe("will")
    for name in names:
        will = Will("will", END if name == "stays" else name, properties={"will_delay": HOUR})
        connect(broker, name, user=name, password="p", will=will, session_expiry=HOUR).vanish()
    broker.reload(config=config('denied, permissions: { publish: { deny: "will" } }', "stays"))
    # A clean start causes the will at once.
    for name in names:
        connect(broker, name)
    same(watcher.payloads(), [])


@ours
def delayed_wills_count_for_the_memory_of_their_account(scene):
    accounts = ", ".join(f"{it} {{ jetstream {{ max_mem: 1MB }}, users: [{{ user: {it}, password: p }}] }}" for it in "ab")
    broker = scene.start_alone(f"accounts {{ {accounts} }}")
    large = Will("w", b"x", properties={"will_delay": HOUR, "user": [("k", "v" * 60000)] * 16})

    def leave(name, user="a", will=large):
        device = broker.open(5)
        code = device.connect(name, user=user, password="p", will=will, clean=False, session_expiry=HOUR).code
        device.until_closed() if code else device.vanish()
        return code

    # 32 MiB hold 34 of them.
    codes = [leave(f"c{number}") for number in range(36)]
    same((set(codes[:30]), codes[-1]), ({0}, QUOTA_EXCEEDED))
    same([leave("c0"), leave("other", "b"), leave("plain", will=None)], [0, 0, 0])
    # A client that returns without a will makes room.
    same([leave("c1", will=None), leave("new")], [0, 0])
