"""Messages between MQTT clients and NATS clients, streams, accounts and leafnodes."""

import base64

from device import END, same
from scene import both, both_with
from support.server import HOST
from support.wait import wait_until

SUBJECTS = {
    "a/b": "a.b",
    "/a": "/.a",
    "a/": "a./",
    "a//b": "a./.b",
    "/": "/./",
    "a.b/c": "a//b.c",
    "ü/€": "ü.€",
}


@both
def topics_become_subjects_and_back(scene):
    broker = scene.start()
    for topic, subject in SUBJECTS.items():
        device, client = broker.connect().subscribe(topic), broker.nats()
        client.publish(subject, b"from NATS")
        message = device.receive()
        same((message.topic, message.payload), (topic, b"from NATS"))
        client.subscribe(subject)
        device.publish(topic, b"from MQTT")
        same(client.receive().payload, b"from MQTT")


@both
def nats_subscribers_see_the_qos_in_a_header(scene):
    broker = scene.start()
    device = broker.connect()
    device.publish("t", b"retained", 1, retain=True)
    client = broker.nats().subscribe("t")
    for qos in range(3):
        device.publish("t", b"x", qos)
        message = client.receive()
        same((message.payload, message.reply, message.headers), (b"x", "", [("Nmqtt-Pub", str(qos))]))


@both
def a_nats_client_without_headers_receives_the_payload(scene):
    broker = scene.start()
    client = broker.nats(headers=False, no_responders=False).subscribe("t")
    broker.connect().publish("t", b"x", 1)
    message = client.receive()
    same((message.payload, message.headers), (b"x", []))


@both
def nats_messages_arrive_with_qos_0_and_without_headers(scene):
    broker = scene.start()
    devices, client = [broker.connect().subscribe("t/#", qos) for qos in range(3)], broker.nats()
    client.publish("t.a", b"plain")
    client.publish("t", b"with headers", reply="inbox", headers=[("A", "b")])
    client.publish("t.a", END)
    for device in devices:
        same(
            [(m.topic, m.payload, m.qos) for m in device.until_end()], [("t/a", b"plain", 0), ("t", b"with headers", 0)]
        )


@both
def a_queue_group_shares_mqtt_messages(scene):
    broker = scene.start()
    client, device = broker.nats().subscribe("t", "q").subscribe("t", "q"), broker.connect()
    device.publish_many([("t", str(number)) for number in range(20)] + [("t", END)])
    same([client.receive().payload for _ in range(21)], [str(number).encode() for number in range(20)] + [END])


@both
def a_stream_stores_mqtt_messages_and_republishes_to_mqtt(scene):
    broker = scene.start()
    admin, device = broker.nats(), broker.connect().subscribe("copy/#")
    config = {"name": "S", "subjects": ["sensor.>"], "republish": {"src": "sensor.>", "dest": "copy.>"}}
    assert "error" not in admin.api("STREAM.CREATE.S", config)
    for qos in range(3):
        device.publish(f"sensor/{qos}", b"x", qos)
        same(device.receive().topic, f"copy/{qos}")
    wait_until("all are stored", lambda: admin.stored("S") == 3)
    stored = admin.api("STREAM.MSG.GET.S", {"seq": 3})["message"]
    same((stored["subject"], base64.b64decode(stored["data"])), ("sensor.2", b"x"))


@both_with(0, 2, long=[1])
def subject_mappings_apply(scene, qos):
    broker = scene.start('mappings { "old.*": "new.{{wildcard(1)}}" }')
    device = broker.connect().subscribe("+/a", qos)
    device.publish("old/a", b"x", qos, retain=True)
    device.publish("end/a", END, qos)
    same([(message.topic, message.qos) for message in device.until_end()], [("new/a", qos)])
    same(broker.retained("#", 1)[0].topic, "new/a")


@both
def an_imported_stream_reaches_mqtt_clients(scene):
    broker = scene.start("""accounts {
        A { jetstream: enabled, users: [{ user: a, password: p }], exports: [{ stream: "t.>" }] }
        B { jetstream: enabled, users: [{ user: b, password: p }], imports: [{ stream: { account: A, subject: "t.>" }, prefix: from }] }
    }""")
    subscriber = broker.connect(user="b", password="p").subscribe("from/#")
    publisher = broker.connect(user="a", password="p")
    for qos in range(3):
        publisher.publish("t/x", str(qos), qos)
        message = subscriber.receive()
        same((message.topic, message.payload), ("from/t/x", str(qos).encode()))


@both
def messages_cross_a_leafnode(scene):
    port = scene.reserve_port()
    hub = scene.start(
        f'leafnodes {{ listen: "{HOST}:{port}" }}', jetstream='jetstream { store_dir: "$STORE", domain: hub }'
    )
    leaf = scene.start(
        f'leafnodes {{ remotes: [{{ url: "nats://{HOST}:{port}" }}] }}',
        jetstream='jetstream { store_dir: "$STORE", domain: leaf }',
    )
    device, client = leaf.connect().subscribe("down/+"), hub.nats().subscribe("up.*")
    for broker, subject in [(hub, "down.*"), (leaf, "up.*")]:
        wait_until(
            f"the interest in {subject} has arrived",
            lambda broker=broker, subject=subject: any(
                subject in link.get("subscriptions_list", []) for link in broker.monitor("/leafz?subs=1")["leafs"] or []
            ),
        )
    device.publish("up/a", b"up", 1)
    same(client.receive().payload, b"up")
    client.publish("down.a", b"down")
    same(device.receive().payload, b"down")
