"""Permissions, compared with a model that knows only the rules and the topics."""

import itertools
import json
import random

from device import END, same
from packets import Will
from scene import both, both_with, ours, ours_with
from support.wait import wait_until

LIMITED = {"user": "limited", "password": "p"}
TOPICS = ["/".join(levels) for depth in (1, 2, 3) for levels in itertools.product("ab", repeat=depth)]


def config(**permissions):
    limited = f"{{ user: limited, password: p, permissions: {json.dumps(permissions)} }}"
    return f"authorization {{ timeout: 50, users: [{limited}, {{ user: free, password: p }}] }}\nno_auth_user: free"


def covers(rule, topic):
    tokens, levels = rule.split("."), topic.split("/")
    if tokens[-1] == ">":
        return len(levels) >= len(tokens) and all(t in ("*", level) for t, level in zip(tokens[:-1], levels))
    return len(tokens) == len(levels) and all(t in ("*", level) for t, level in zip(tokens, levels))


def is_permitted(rules, topic):
    allowed = any(covers(rule, topic) for rule in rules.get("allow", [">"]))
    return allowed and not any(covers(rule, topic) for rule in rules.get("deny", []))


def random_rules(generator, count):
    """The first token is literal, so that no rule covers the topics that mark an end."""
    return [
        ".".join(
            [generator.choice("ab"), *generator.choices("ab*", k=generator.randrange(2)), generator.choice("ab*>")]
        )
        for _ in range(count)
    ]


def leave(broker, device):
    """Ends a clean session, and waits until its consumer is deleted, so that this does not overlap the next round."""
    device.disconnect()
    admin = broker.nats()
    wait_until("the consumer is deleted", lambda: not admin.consumers())


def topics_until_end(device):
    return sorted(message.topic for message in device.until_end())


@both_with(0, 2, long=[1])
def only_permitted_topics_are_published(scene, qos):
    generator, broker = random.Random(qos), scene.start(config())
    for round in range(4):
        rules = {"allow": [*random_rules(generator, 4), "a", "end"], "deny": random_rules(generator, 2)}
        broker.reload(config=config(publish=rules))
        subscriber, device = broker.connect().subscribe("#", qos), broker.connect(**LIMITED)
        for topic in TOPICS:
            device.publish(topic, str(round), qos, retain=round == 0)
        device.publish("end", END, qos)
        expected = sorted(topic for topic in TOPICS if is_permitted(rules, topic))
        same([m.topic for m in sorted(subscriber.until_end(), key=lambda m: m.topic) if not m.retain], expected, rules)
        if round == 0:
            device.publish("end", END, 1)
            same([message.topic for message in broker.retained("#", len(expected))], expected, rules)
        leave(broker, subscriber)


@both_with(0, 1)
def the_wildcards_of_nats_work_under_the_same_permissions(scene, qos):
    broker = scene.start(config(subscribe={"allow": ["a.*", "b", "b.>"], "deny": ["a.b"]}))
    publisher, device = broker.connect(), broker.connect(**LIMITED)
    filters = ["a/*", "b/>", "a/>", "a/*/*", "b/>/*", ">", "$MQTT/>"]
    same(device.try_subscribe(*[(it, qos) for it in filters]), [qos, qos] + [0x80] * 5)
    for topic in ["a/a", "a/b", "a/a/a", "b", "b/a/a"]:
        publisher.publish(topic, b"x", qos, retain=True)
    got = sorted(device.receive().topic for _ in range(3))
    publisher.publish("a/end", END, qos)
    same(got + topics_until_end(device), ["a/a", "b", "b/a/a"])
    same([message.topic for message in broker.retained("*/*", 2)], ["a/a", "a/b"])


@both_with(0, 1, long=[2])
def denied_topics_do_not_arrive_live_or_retained(scene, qos):
    generator, broker = random.Random(10 + qos), scene.start(config())
    publisher = broker.connect()
    publisher.publish_many([(topic, b"retained") for topic in TOPICS], retain=True)
    broker.retained("#", len(TOPICS))
    for _ in range(4):
        rules = {"deny": random_rules(generator, 3)}
        broker.reload(config=config(subscribe=rules))
        expected = sorted(topic for topic in TOPICS if is_permitted(rules, topic))
        device = broker.connect(**LIMITED).subscribe("#", qos)
        same(sorted(device.receive().topic for _ in expected), expected, rules)
        for topic in TOPICS:
            publisher.publish(topic, b"live", qos)
        publisher.publish("end", END, qos)
        same(sorted((m.topic, m.payload) for m in device.until_end()), [(topic, b"live") for topic in expected], rules)
        leave(broker, device)


@both_with("reload", "restart")
def rules_that_change_while_a_client_is_offline_apply_to_stored_messages(scene, change):
    generator, broker = random.Random(change), scene.start(config())
    broker.connect("c", clean=False, **LIMITED).subscribe("#", 1).disconnect()
    for _ in range(4):
        broker.connect().publish_many([(topic, b"stored") for topic in TOPICS] + [("end", END)])
        rules = {"deny": random_rules(generator, 3)}
        broker.configure(config=config(subscribe=rules))
        getattr(broker, change)()
        device, admin = broker.resume("c", **LIMITED), broker.nats()
        same(topics_until_end(device), sorted(topic for topic in TOPICS if is_permitted(rules, topic)), rules)
        wait_until("the denied messages are dropped", lambda admin=admin: admin.stored("$MQTT_msgs") == 0)
        device.disconnect()


@both
def a_subscription_needs_permission_for_its_filter(scene):
    rules = {"allow": ["a.>", "b", "b.>", "c.*"], "deny": ["b.secret"]}
    device = scene.start(config(subscribe=rules)).connect(**LIMITED)
    granted = {"a/x": 1, "a/+": 1, "b/#": 1, "c/+": 1, "a/#": 0, "b/secret": 0, "#": 0, "+/x": 0, "c/x/y": 0, "d": 0}
    for qos in range(3):
        codes = device.try_subscribe(*[(topic, qos) for topic in granted])
        same(dict(zip(granted, codes)), {topic: qos if is_granted else 0x80 for topic, is_granted in granted.items()})


@ours_with(0, 1)
def a_reload_that_narrows_the_allowed_topics_applies_at_once(scene, qos):
    broker = scene.start(config(subscribe={"allow": [">"]}))
    device, publisher = broker.connect(**LIMITED).subscribe("+", qos), broker.connect()
    broker.reload(config=config(subscribe={"allow": ["end"]}))
    device.subscribe("end", qos)
    publisher.publish_many([("secret", b"x"), ("end", END)])
    same(device.payloads(), [])


@ours_with("another user", "the same user")
def a_session_gives_no_access_beyond_the_allowed_topics(scene, owner):
    broker = scene.start(config())
    login = LIMITED if owner == "the same user" else {}
    broker.connect("c", clean=False, **login).subscribe("secret", 1).disconnect()
    publisher = broker.connect()
    publisher.publish("secret", b"stored", 1)
    broker.reload(config=config(subscribe={"allow": ["end"]}))
    device = broker.connect("c", clean=False, **LIMITED).subscribe("end", 1)
    publisher.publish("secret", b"live")
    publisher.publish_many([("secret", b"live"), ("end", END)])
    same(device.payloads(), [])


@both
def a_will_needs_permission(scene):
    broker = scene.start(config(publish={"deny": ["will.denied"]}))
    watcher = broker.connect().subscribe("will/+", 1)
    for topic in ["will/denied", "will/allowed"]:
        broker.connect(will=Will(topic, qos=1, retain=True), **LIMITED).vanish()
    same(watcher.receive().topic, "will/allowed")
    same(broker.retained("will/+", 1)[0].topic, "will/allowed")


@ours
def a_client_cannot_publish_into_the_streams_of_mqtt(scene):
    broker = scene.start(config(publish={"deny": ["secret"]}))
    subscriber = broker.connect().subscribe("secret", 1)
    for topic in ["$MQTT/msgs/secret", "$MQTT/rmsgs/secret"]:
        device = broker.connect(**LIMITED)
        device.publish(topic, b"forged")
        device.vanish()
    subscriber.publish("secret", END, 1)
    same(subscriber.payloads(), [])
    same(broker.nats().stored("$MQTT_rmsgs"), 0)
