"""MQTT 3.1.1, which is the version that both servers have."""

from collections.abc import Callable

import packets
from catalogue import load
from frames import event, publications
from mqtt_client import MqttClient
from rig import Rig

from support.client import open_socket
from support.server import HOST


class Broker:
    def __init__(self, rig: Rig, replicas: int = 1) -> None:
        self.rig = rig
        self.nats = rig.jetstream(replicas, config=f'mqtt {{ host: "{HOST}", port: -1 }}')
        self.port = rig.home.monitor("/varz")["mqtt"]["port"]
        # The first client makes the server create its streams.
        self.publisher = self.connect("publisher")

    def connect(self, name: str, **options: object) -> MqttClient:
        client = MqttClient(open_socket(HOST, self.port), name, **options)
        self.rig.callback(client.close)
        return client


def device_topic(index: int) -> str:
    return f"device/{index}/state"


def messages(count: int, qos: int, topic: Callable[[int], str] = lambda _: "s/a", retain: bool = False) -> list[bytes]:
    return [packets.publish(topic(index), event(100, index), qos, index % 65535 + 1, retain) for index in range(count)]


@load(100_000, "qos0", qos=0)
@load(5_000, "qos1", qos=1)
@load(2_000, "qos2", qos=2)
@load(1_000, "qos1_replicated", qos=1, replicas=3)
def deliver(rig: Rig, count: int, qos: int, replicas: int = 1) -> None:
    broker = Broker(rig, replicas)
    reader = broker.connect("reader").subscribe("s/#", qos)
    frames = messages(count, qos)
    with rig.timed():
        broker.publisher.pump(frames, qos, [reader])


@load(5_000, "qos0", qos=0)
@load(1_000, "qos1", qos=1)
def fan_out(rig: Rig, count: int, qos: int) -> None:
    broker = Broker(rig)
    readers = [broker.connect(f"reader{index}").subscribe("s/+", qos) for index in range(20)]
    frames = messages(count, qos)
    with rig.timed():
        broker.publisher.pump(frames, qos, readers)


@load(100_000)
def to_nats(rig: Rig, count: int) -> None:
    broker = Broker(rig)
    frames = messages(count, 0)
    reader = broker.nats.subscribe("s.>")
    with rig.timed():
        for start in range(0, count, 1000):
            broker.publisher.pump(frames[start : start + 1000], 0)
            reader.count_to(start + 1000)
    reader.finish(count)


@load(100_000)
def from_nats(rig: Rig, count: int) -> None:
    broker = Broker(rig)
    reader = broker.connect("reader").subscribe("s/#", 0)
    batch = b"".join(publications(1000))
    with rig.timed():
        for start in range(0, count, 1000):
            broker.nats.send(batch)
            reader.count_to(start + 1000)


@load(500, "clean", clean=True, qos=0)
@load(500, "persistent", clean=False, qos=1)
@load(50, "persistent_replicated", clean=False, qos=1, replicas=3)
def new_sessions(rig: Rig, count: int, clean: bool, qos: int, replicas: int = 1) -> None:
    broker = Broker(rig, replicas)
    with rig.timed():
        for index in range(count):
            broker.connect(f"d{index}", clean=clean).subscribe(device_topic(index), qos)
    assert broker.nats.state("$MQTT_msgs")["consumer_count"] == qos * count


@load(300)
def resumed_sessions(rig: Rig, count: int) -> None:
    broker = Broker(rig)
    for index in range(count):
        broker.connect(f"d{index}", clean=False).subscribe(device_topic(index), 1).disconnect()
    broker.publisher.pump(messages(count, 1, device_topic), 1)
    with rig.timed():
        for index in range(count):
            device = broker.connect(f"d{index}", clean=False)
            assert device.has_session
            device.count_to(1)


@load(10_000)
def backlog(rig: Rig, count: int) -> None:
    broker = Broker(rig)
    broker.connect("reader", clean=False).subscribe("s/#", 1).disconnect()
    broker.publisher.pump(messages(count, 1), 1)
    with rig.timed():
        broker.connect("reader", clean=False).count_to(count)
        broker.nats.await_stored("$MQTT_msgs", 0)


@load(5_000)
def retain(rig: Rig, count: int) -> None:
    broker = Broker(rig)
    frames = messages(count, 1, device_topic, retain=True)
    with rig.timed():
        broker.publisher.pump(frames, 1)
        broker.nats.await_stored("$MQTT_rmsgs", count)


@load(5_000, "one_topic", pattern="device/{}/state", share=10)
@load(5_000, "one_device", pattern="device/{}/#", share=10)
@load(5_000, "all", pattern="device/+/state", share=0)
def receive_retained(rig: Rig, count: int, pattern: str, share: int) -> None:
    """One device in `share` has a subscription. Without a share, five subscriptions receive everything."""
    broker = Broker(rig)
    broker.publisher.pump(messages(count, 1, device_topic, retain=True), 1)
    broker.nats.await_stored("$MQTT_rmsgs", count)
    subscriptions, each = (count // share, 1) if share else (5, count)
    readers = [broker.connect(f"reader{index}") for index in range(subscriptions)]
    with rig.timed():
        for index, reader in enumerate(readers):
            reader.subscribe(pattern.format(index * share), 0).count_to(each)


@load(500)
def wills(rig: Rig, count: int) -> None:
    broker = Broker(rig)
    reader = broker.connect("reader").subscribe("device/#", 1)
    devices = [broker.connect(f"d{index}", will=packets.Will(device_topic(index), qos=1)) for index in range(count)]
    with rig.timed():
        for device in devices:
            device.close()
        reader.count_to(count)
