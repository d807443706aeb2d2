"""QoS 2, with the connection broken or the server killed at each packet of the handshake."""

import random
import selectors

import packets
from device import END, same
from packets import PUBCOMP, PUBLISH, PUBREC, PUBREL
from scene import both, both_with, ours, ours_with
from support.size import size
from support.wait import PATIENCE_SECONDS, wait_until

PUBLISHER_STEPS = ["half of PUBLISH", "PUBLISH", "PUBREC", "PUBREL", "PUBCOMP"]
SUBSCRIBER_STEPS = ["PUBLISH", "PUBREC", "PUBREL", "PUBCOMP"]
OTHER_STOPS = [("stopped", step) for step in SUBSCRIBER_STEPS if step != "PUBREC"]


def interrupt(broker, device, how):
    if how == "broken":
        device.vanish()
    else:
        broker.restart(killed=how == "killed")


def publish_with_interruption(scene, how, step):
    """The publisher is interrupted after it has sent or received the packet `step`, and then does what MQTT demands."""
    broker = scene.start()
    broker.connect("sub", clean=False).subscribe("t", 2).disconnect()
    device, done = broker.connect("pub", clean=False), PUBLISHER_STEPS[: PUBLISHER_STEPS.index(step) + 1]
    message = packets.publish("t", b"once", 2, 7)
    device.send(message if "PUBLISH" in done else message[:6])
    if "PUBREC" in done:
        device.expect(PUBREC)
    if "PUBREL" in done:
        device.send(packets.ack(PUBREL, 7))
    if "PUBCOMP" in done:
        device.expect(PUBCOMP)
    interrupt(broker, device, how)
    device = broker.resume("pub")
    if "PUBREC" not in done:
        device.send(packets.publish("t", b"once", 2, 7, dup=True))
        device.expect(PUBREC)
    if "PUBCOMP" not in done:
        device.respond(PUBREL, 7, PUBCOMP)
    device.last_id = 6
    device.publish("t", b"same packet ID", 2)
    device.publish("t", END, 2)
    same(broker.resume("sub").payloads(), [b"once", b"same packet ID"])


@both_with(*PUBLISHER_STEPS)
def the_connection_of_a_publisher_breaks_after(scene, step):
    publish_with_interruption(scene, "broken", step)


@ours_with(*PUBLISHER_STEPS)
def the_server_of_a_publisher_is_killed_after(scene, step):
    publish_with_interruption(scene, "killed", step)


class Receiver:
    """The receiving side of MQTT 3.1.1, figure 4.3, method B: it keeps a packet ID from PUBLISH until PUBREL."""

    def __init__(self):
        self.unreleased, self.payloads = set(), []

    def handle(self, packet):
        """Returns the response to a packet."""
        if packet.kind == PUBREL:
            self.unreleased.discard(packet.id)
            return packets.ack(PUBCOMP, packet.id)
        same((packet.kind, packet.qos), (PUBLISH, 2))
        if packet.id not in self.unreleased:
            self.unreleased.add(packet.id)
            self.payloads.append(packet.payload)
        return packets.ack(PUBREC, packet.id)

    def run_until(self, device, payload):
        while payload not in self.payloads or self.unreleased:
            device.send(self.handle(device.next()))


def subscribe_with_interruption(scene, how, step):
    """nats-server sends nothing again before `ack_wait`, and forgets the packet IDs when it stops."""
    broker = scene.start(mqtt='ack_wait: "1h"')
    device, receiver = broker.connect("sub", clean=False).subscribe("t", 2), Receiver()
    publisher, admin = broker.connect(), broker.nats()
    # After these, the packet ID is not the one that a server would start with.
    for payload in [b"first", b"second"]:
        publisher.publish("t", payload, 2)
        receiver.run_until(device, payload)
    wait_until("they are acknowledged", lambda: admin.stored("$MQTT_msgs") + admin.stored("$MQTT_out") == 0)
    publisher.publish("t", b"once", 2)
    response = receiver.handle(device.next())
    if step != "PUBLISH":
        device.send(response)
    if step in ("PUBREL", "PUBCOMP"):
        response = receiver.handle(device.expect(PUBREL))
    if step == "PUBCOMP":
        device.send(response)
    interrupt(broker, device, how)
    device = broker.resume("sub")
    broker.connect().publish("t", END, 2)
    receiver.run_until(device, END)
    same(receiver.payloads, [b"first", b"second", b"once", END])


@ours_with(*SUBSCRIBER_STEPS)
def the_connection_of_a_subscriber_breaks_after(scene, step):
    subscribe_with_interruption(scene, "broken", step)


@ours_with(*[("killed", step) for step in SUBSCRIBER_STEPS], ("stopped", "PUBREC"), long=OTHER_STOPS)
def the_server_of_a_subscriber_is(scene, how, step):
    subscribe_with_interruption(scene, how, step)


class Sender:
    """The sending side of figure 4.3. It sends the numbers up to `count`, whose packet IDs repeat."""

    def __init__(self, count, window):
        self.numbers, self.window = iter(range(count)), window
        # The packet ID and the packet that is sent again on a new connection.
        self.open = {}

    def fill(self):
        """Returns PUBLISH packets for the free packet IDs."""
        free = [id for id in range(1, self.window + 1) if id not in self.open]
        new = {id: packets.publish(f"t/{n % 2}", str(n), 2, id) for id, n in zip(free, self.numbers)}
        self.open |= {id: bytes([data[0] | 8]) + data[1:] for id, data in new.items()}
        return b"".join(new.values())

    def handle(self, packet):
        """Returns the response to a packet."""
        if packet.kind == PUBCOMP:
            del self.open[packet.id]
            return self.fill()
        same(packet.kind, PUBREC)
        self.open[packet.id] = packets.ack(PUBREL, packet.id)
        return self.open[packet.id]


@ours_with(*range(size(1, 5, 50)))
def many_messages_arrive_once_despite_random_breaks_and_kills(scene, seed):
    generator, broker, count = random.Random(seed), scene.start(mqtt='ack_wait: "1h"'), 120
    sender, receiver = Sender(count, window=8), Receiver()
    broker.connect("sub", clean=False).subscribe("t/0", 2).subscribe("t/1", 2).disconnect()
    broker.connect("pub", clean=False).disconnect()
    while sender.open or receiver.unreleased or len(set(receiver.payloads)) < count:
        sides = {broker.resume("pub"): sender, broker.resume("sub"): receiver}
        next(iter(sides)).send(b"".join(sender.open.values()) + sender.fill())
        for _ in range(generator.randrange(20, 100)):
            if not sender.open and not receiver.unreleased and len(set(receiver.payloads)) == count:
                break
            device = generator.choice(readable(sides))
            device.send(sides[device].handle(device.next()))
        if generator.random() < 0.5:
            broker.restart(killed=True)
        else:
            for device in sides:
                device.vanish()
    device = broker.resume("sub")
    for topic in ["t/0", "t/1"]:
        broker.connect().publish(topic, topic, 2)
        receiver.run_until(device, topic.encode())
    same(sorted(int(payload) for payload in receiver.payloads[:-2]), list(range(count)))


def readable(devices):
    """Waits until some of the devices have received bytes."""
    with selectors.DefaultSelector() as selector:
        for device in devices:
            selector.register(device.transport, selectors.EVENT_READ, device)
        ready = [device for device in devices if device.buffer]
        ready += [key.data for key, _ in selector.select(0 if ready else PATIENCE_SECONDS)]
    assert ready, "the server sends nothing more"
    return ready


def payload_of(id):
    """Every third one is so large that its connection keeps no copy, and has to load it for its release."""
    return (b"%d" % id).ljust(0 if id % 3 else 20_000)


def publish_unreleased(device, ids, **options):
    device.send(b"".join(packets.publish("t", payload_of(id), 2, id, **options) for id in ids))
    same([device.expect(PUBREC).id for _ in ids], list(ids))


def releases(ids):
    return b"".join(packets.ack(PUBREL, id) for id in ids)


@ours
def releases_load_their_messages_side_by_side_and_nothing_overtakes_them(scene):
    broker, ids, get = scene.start_alone(), range(3, 153, 3), "$JS.API.STREAM.MSG.GET.$MQTT_qos2in"
    device = broker.connect()
    publish_unreleased(device, ids, retain=True)
    observer = broker.nats().subscribe(get).subscribe("t")
    # One PUBREL is repeated, and one has no message.
    released = [*ids[:10], 3, 100, *ids[10:]]
    device.send(releases(released) + packets.publish("t", END, 0, 0))
    same([device.expect(PUBCOMP).id for _ in released], released)
    same([observer.receive().subject for _ in set(released)], [get] * len(set(released)))
    same([observer.receive().payload for _ in range(len(ids) + 1)], [*map(payload_of, ids), END])


@ours
def a_small_message_that_is_released_at_once_needs_no_get(scene):
    broker = scene.start_alone()
    device, observer = broker.connect(), broker.nats().subscribe("$JS.API.STREAM.MSG.*.$MQTT_qos2in")
    device.publish("t", b"small", 2)
    same(observer.receive().subject, "$JS.API.STREAM.MSG.DELETE.$MQTT_qos2in")


@ours_with(1, long=[0, 40])
def a_window_of_retained_messages_arrives_once_and_in_order_through_a_kill(scene, completed):
    broker, ids = scene.start(mqtt='ack_wait: "1h"'), range(1, 61)
    broker.connect("sub", clean=False).subscribe("t", 2).disconnect()
    device = broker.connect("pub", clean=False)
    publish_unreleased(device, ids, retain=True)
    device.send(releases(ids))
    same([device.expect(PUBCOMP).id for _ in range(completed)], list(ids[:completed]))
    broker.restart(killed=True)
    device = broker.resume("pub")
    device.send(releases(ids[completed:]))
    same([device.expect(PUBCOMP).id for _ in ids[completed:]], list(ids[completed:]))
    device.publish("t", END, 2)
    subscriber, receiver = broker.resume("sub"), Receiver()
    receiver.run_until(subscriber, END)
    same(receiver.payloads, [*map(payload_of, ids), END])
    same([message.payload for message in broker.retained("t", 1)], [payload_of(60)])
    same(broker.nats().stored("$MQTT_qos2in"), 0)


@ours
def a_release_that_is_repeated_after_a_kill_replaces_no_newer_retained_message(scene):
    broker = scene.start_alone()
    broker.connect("sub", clean=False).subscribe("t", 2).disconnect()
    device, admin = broker.connect("pub", clean=False), broker.nats()
    publish_unreleased(device, [1], retain=True)
    # The release stops before its last step, as if the server had been killed there.
    config = admin.api("STREAM.INFO.$MQTT_qos2in")["config"] | {"deny_delete": True}
    assert "error" not in admin.api("STREAM.UPDATE.$MQTT_qos2in", config)
    device.send(releases([1]))
    same(device.until_closed(), [])
    broker.connect().publish("t", b"newer", 1, retain=True)
    broker.restart(killed=True)
    device = broker.resume("pub")
    device.send(releases([1]))
    same(device.until_closed(), [])
    same([message.payload for message in broker.retained("t", 1)], [b"newer"])
    broker.connect().publish("t", END, 1)
    same(broker.resume("sub").payloads(), [b"1", b"newer"])


@ours
def a_clean_session_that_closes_after_its_releases_loses_none(scene):
    broker, ids = scene.start(), range(1, 11)
    subscriber, device = broker.connect().subscribe("t"), broker.connect()
    publish_unreleased(device, ids)
    device.send(releases(ids))
    device.vanish()
    same([subscriber.receive().payload for _ in ids], [*map(payload_of, ids)])


@both
def subscribers_receive_a_message_only_after_pubrel(scene):
    broker = scene.start()
    subscriber, device = broker.connect().subscribe("t"), broker.connect()
    for payload, dup in [(b"first", False), (b"repeated", True), (b"repeated", False)]:
        device.send(packets.publish("t", payload, 2, 7, dup=dup))
        same(device.expect(PUBREC).id, 7)
    device.publish("t", END)
    same(subscriber.payloads(), [])
    for _ in range(2):
        device.respond(PUBREL, 7, PUBCOMP)
    device.publish("t", END)
    same(subscriber.payloads(), [b"first"])


@both
def pubrel_is_sent_again_after_ack_wait(scene):
    broker = scene.start(mqtt='ack_wait: "200ms"')
    device, admin = broker.connect().subscribe("t", 2), broker.nats()
    broker.connect().publish("t", b"x", 2)
    id = device.expect(PUBLISH).id
    device.respond(PUBREC, id, PUBREL)
    same(device.expect(PUBREL).id, id)
    device.send(packets.ack(PUBCOMP, id))
    wait_until("the release is acknowledged", lambda: admin.stored("$MQTT_out") == 0)


@both
def two_clients_may_use_the_same_packet_id(scene):
    broker = scene.start()
    subscriber, devices = broker.connect().subscribe("t", 2), {name: broker.connect(name) for name in "ab"}
    for name, device in devices.items():
        device.send(packets.publish("t", name, 2, 1))
        device.expect(PUBREC)
    for name, device in devices.items():
        device.respond(PUBREL, 1, PUBCOMP)
        same(subscriber.receive().payload, name.encode())


@ours
def a_clean_session_does_not_inherit_an_unreleased_message(scene):
    broker = scene.start()
    subscriber, device = broker.connect().subscribe("t", 2), broker.connect("c")
    device.send(packets.publish("t", b"abandoned", 2, 1))
    device.expect(PUBREC)
    device.vanish()
    broker.connect("c").publish("t", b"new", 2)
    same(subscriber.receive().payload, b"new")
