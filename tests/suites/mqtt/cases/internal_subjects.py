"""The subjects below `$MQTT.` give no access to a topic that is denied, to NATS clients, over leafnodes and imports."""

import json

from device import END, same
from packets import Will
from scene import ours, ours_with
from support.server import HOST
from support.wait import wait_until

DENIED = {"publish": {"deny": ["secret.>"]}, "subscribe": {"deny": ["secret.>"]}}
LIMITED = {"user": "limited", "pass": "p"}
USERS = (
    f"authorization {{ timeout: 50, users: [{{ user: limited, password: p, permissions: {json.dumps(DENIED)} }},"
    " { user: free, password: p }] }\nno_auth_user: free"
)


def publish_secrets(broker):
    """Sends `classified` on every way that a message of MQTT can take."""
    subscriber, device = broker.connect().subscribe("secret/+", 2), broker.connect()
    for qos in range(3):
        device.publish("secret/x", b"classified", qos, retain=True)
    broker.connect(will=Will("secret/will", b"classified", qos=1, retain=True)).vanish()
    same([subscriber.receive().payload for _ in range(4)], [b"classified"] * 4)
    same(len(broker.retained("secret/+", 2, 1)), 2)
    return device


def subjects_seen(listener):
    """Returns the subjects up to the stored copy of `open/end`, none of which may show a secret."""
    subjects = []
    while (message := listener.receive()).subject != "$MQTT.msgs.open.end":
        assert b"classified" not in message.payload and b"Y2xhc3NpZmllZA" not in message.payload, message
        subjects.append(message.subject)
    return subjects


@ours_with(">", "$MQTT.>", "*.*.*.>")
def a_nats_client_does_not_read_denied_topics(scene, subject):
    broker = scene.start(USERS)
    listener, admin = broker.nats(**LIMITED).subscribe(subject), broker.nats().subscribe("$MQTT.msgs.secret.x")
    publish_secrets(broker).publish("open/end", END, 1)
    same([seen for seen in subjects_seen(listener) if seen.startswith("$MQTT.")], [])
    same(admin.receive().payload, b"classified")


@ours
def a_nats_client_does_not_write_denied_topics_or_sessions(scene):
    broker = scene.start(USERS)
    subscriber, forger = broker.connect().subscribe("secret/+", 1), broker.nats(**LIMITED)
    subjects = ["msgs.secret.x", "rmsgs.secret.x", "qos2.in.c.1", "sess.hash", "out.pubrel.hash", "JSA.s.SP.hash.1"]
    for subject, reply in [(f"$MQTT.{subject}", "") for subject in subjects] + [("$JS.API.INFO", "$MQTT.rmsgs.secret.x")]:
        forger.publish(subject, b"forged", reply, [("Nmqtt-Pub", "1")])
        forger.transport.sendall(b"PING\r\n")
        while (line := forger.file.readline()).startswith((b"PING", b"INFO")):
            pass
        assert line.startswith(b"-ERR 'Permissions Violation for Publish"), (subject, line)
        forger.wait_for("PONG")
    # An empty line in its own headers must not hide the subject that the stream adds.
    headers = [("Nmqtt-RFlags", "1"), ("Nats-Sequence", "1"), ("Nats-Subject", "$MQTT.rmsgs.secret.x\r\n")]
    forger.request("$MQTT.rmsgs.open.x", b"own", headers)
    same([message.topic for message in broker.retained("+/x", 1)], ["open/x"])
    subscriber.publish("secret/end", END, 1)
    same(subscriber.payloads(), [])


def hub_and_leaf(scene, rule, **parts):
    """The topics `secret/#` are denied by the hub's user, or by the leafnode's remote."""
    port, by_user = scene.reserve_port(), rule == "user"
    hub = scene.start(
        f'{USERS}\nleafnodes {{ listen: "{HOST}:{port}", authorization {{ timeout: 50 }} }}',
        jetstream='jetstream { store_dir: "$STORE", domain: hub }',
        mqtt="max_ack_pending: 2",
    )
    rules = "" if by_user else ', deny_exports: "secret.>", deny_imports: "secret.>"'
    url = f"nats://{'limited' if by_user else 'free'}:p@{HOST}:{port}"
    leaf = scene.start(f'leafnodes {{ remotes: [{{ url: "{url}"{rules} }}] }}', **parts)
    hub.connect()
    await_interest(leaf, hub)
    return hub, leaf


def await_interest(publishing, subscribing):
    """Waits until the first server knows all subscriptions that the second one has now."""
    subscriber = subscribing.nats()
    subject = f"probe{subscriber.inbox}"
    subscriber.subscribe(subject)
    wait_until("the interest has arrived", lambda: f'"{subject}"' in json.dumps(publishing.monitor("/leafz?subs=1")))


@ours_with("user", "remote")
def denied_topics_do_not_cross_a_leafnode_connection(scene, rule):
    hub, leaf = hub_and_leaf(scene, rule, jetstream='jetstream { store_dir: "$STORE", domain: leaf }')
    listener = leaf.nats().subscribe("$MQTT.>")
    await_interest(hub, leaf)
    device = publish_secrets(hub)
    device.publish("open/end", END, 1)
    subjects_seen(listener)
    subscriber, forger = hub.connect().subscribe("+/y", 1), leaf.nats()
    for subject in ["$MQTT.msgs.secret.y", "$MQTT.rmsgs.secret.y"]:
        forger.publish(subject, b"forged", headers=[("Nmqtt-Pub", "1"), ("Nmqtt-RFlags", "1")])
    forger.publish("$MQTT.qos2.in.c.1", b"forged", headers=[("Nmqtt-Pub", "24"), ("Nmqtt-Subject", "secret.y")])
    forger.publish("$MQTT.msgs.open.y", END, headers=[("Nmqtt-Pub", "1")])
    same(subscriber.payloads(), [])
    same((hub.nats().stored("$MQTT_qos2in"), hub.nats().stored("$MQTT_rmsgs")), (0, 2))


@ours_with("user", "remote")
def sessions_on_the_hub_work_beside_denied_topics(scene, rule):
    hub, leaf = hub_and_leaf(scene, rule, jetstream="", mqtt="js_domain: hub\nmax_ack_pending: 2")
    near, far = hub.connect(), leaf.connect(level=5)
    for topic in ["open/kept", "secret/kept"]:
        near.publish(topic, topic, 1, retain=True)
    same([message.topic for message in leaf.retained("+/kept", 1, 1)], ["open/kept"])

    subscriber = leaf.connect().subscribe("+/down", 2)
    await_interest(hub, leaf)
    # More than `max_ack_pending`.
    for qos in [1, 2, 1, 2]:
        near.publish("secret/down", b"classified", qos)
    near.publish("open/down", END, 2)
    same(subscriber.payloads(), [])

    subscriber = hub.connect().subscribe("+/up", 2)
    same([far.publish("secret/up", b"classified", qos, retain=True).code for qos in (1, 2)], [0x87, 0x87])
    far.publish("open/up", END, 2)
    same(subscriber.payloads(), [])
    same(hub.nats().stored("$MQTT_rmsgs"), 2)


def with_allow_lists(scene, publish, **parts):
    """The leafnode's user may subscribe to `site.>`, and publish to it and to `publish`."""
    port, probes = scene.reserve_port(), "probe_INBOX.>"
    rules = {"publish": {"allow": ["site.>", probes, *publish]}, "subscribe": {"allow": ["site.>", probes]}}
    hub = scene.start(
        USERS.replace(json.dumps(DENIED), json.dumps(rules))
        + f'\nleafnodes {{ listen: "{HOST}:{port}", authorization {{ timeout: 50 }} }}',
        jetstream='jetstream { store_dir: "$STORE", domain: hub }',
    )
    hub.connect()
    leaf = scene.start(f'leafnodes {{ remotes: [{{ url: "nats://limited:p@{HOST}:{port}" }}] }}', **parts)
    await_interest(leaf, hub)
    return hub, leaf


@ours_with("own JetStream", "js_domain")
def allow_lists_decide_by_the_topic(scene, storage):
    if storage == "js_domain":
        hub, leaf = with_allow_lists(scene, ["$JS.hub.API.>", "$JS.ACK.>"], jetstream="", mqtt="js_domain: hub")
    else:
        hub, leaf = with_allow_lists(scene, [], jetstream='jetstream { store_dir: "$STORE", domain: leaf }')
    subscribers = {hub: hub.connect().subscribe("+/up", 2), leaf: leaf.connect().subscribe("+/down", 2)}
    for source, target, level in [(leaf, hub, "up"), (hub, leaf, "down")]:
        await_interest(source, target)
        publisher = source.connect()
        for topic, payload, qos in [("other", b"x", 1), ("site", b"1", 1), ("other", b"x", 2), ("site", END, 2)]:
            publisher.publish(f"{topic}/{level}", payload, qos, retain=True)
        same(subscribers[target].payloads(), [b"1"])
    same([message.topic for message in hub.retained("+/up", 1)], ["site/up"])


@ours
def a_leafnode_that_may_not_use_jetstream_does_not_reach_sessions(scene):
    hub, leaf = with_allow_lists(scene, [], jetstream="")
    interest = json.dumps(leaf.monitor("/leafz?subs=1"))
    assert "$MQTT.msgs.>" in interest and "$MQTT.sess." not in interest, interest


@ours_with("stream", "service")
def a_wide_import_takes_each_message_once(scene, kind):
    ends = f'exports: [{{ {kind}: "*.*.t.x" }}]', f'imports: [{{ {kind}: {{ account: @, subject: "*.*.t.x" }} }}]'
    of_a, of_b = (ends[0], ends[1].replace("@", "A")) if kind == "stream" else (ends[1].replace("@", "B"), ends[0])
    broker = scene.start(f"""accounts {{
        A {{ jetstream: enabled, users: [{{ user: a, password: p }}], {of_a} }}
        B {{ jetstream: enabled, users: [{{ user: b, password: p }}], {of_b} }}
    }}""")
    subscriber = broker.connect(user="b", password="p").subscribe("t/x", 1)
    listener, publisher = broker.nats(**{"user": "b", "pass": "p"}).subscribe("*.*.t.x"), broker.connect(user="a", password="p")
    publisher.publish("t/x", b"not imported", 1, retain=True)
    publisher.publish("a/b/t/x", END, 1)
    same(listener.receive().subject, "a.b.t.x")
    subscriber.publish("t/x", END, 1)
    same(subscriber.payloads(), [])


@ours_with("mappings", "default_js_domain")
def an_account_without_jetstream_uses_that_of_the_hub(scene, way):
    port, is_mapped = scene.reserve_port(), way == "mappings"
    hub = scene.start(
        f'leafnodes {{ listen: "{HOST}:{port}", authorization {{ timeout: 50 }} }}',
        jetstream=f'jetstream {{ store_dir: "$STORE", {"domain: hub" if is_mapped else ""} }}',
    )
    mappings = 'mappings { "$JS.API.>": "$JS.hub.API.>", "$MQTT.sess.leaf.>": "$MQTT.sess.hub.>" }'
    leaf = scene.start(
        f'leafnodes {{ remotes: [{{ url: "nats://{HOST}:{port}" }}] }}\naccounts {{ OWN {{ jetstream: enabled }} }}\n'
        + (mappings if is_mapped else 'default_js_domain { "$G": "" }'),
        jetstream='jetstream { store_dir: "$STORE", domain: leaf }',
    )
    hub.connect("c", clean=False).subscribe("t", 1).disconnect()
    hub.connect().publish("t", b"missed", 1)
    await_interest(leaf, hub)
    same(leaf.resume("c").receive().payload, b"missed")
