"""The main paths. Each load prepares the same for any number of operations, also for none."""

import contextlib
import dataclasses
import json
from collections.abc import Callable

from device import Device
from support.client import NatsClient, open_socket
from support.server import HOST, Server
from support.wait import wait_until

PAYLOAD = b"x" * 128
BATCH = 100
KEYS = 1000


@dataclasses.dataclass
class Load:
    run: Callable[[list[Server], int], None]
    operations: int
    servers: int


LOADS: dict[str, Load] = {}


def load(operations: int, servers: int = 1):
    def register(run):
        LOADS[run.__name__] = Load(run, operations, servers)

    return register


def create_stream(client: NatsClient, **settings) -> dict:
    created = client.api("STREAM.CREATE.S", {"name": "S", "subjects": ["s.>"], **settings})
    assert "error" not in created, created
    return created


def create_consumer(client: NatsClient, **config) -> None:
    created = client.api("CONSUMER.CREATE.S.C", {"stream_name": "S", "config": {"name": "C", **config}})
    assert "error" not in created, created


def publish_batches(client: NatsClient, count: int) -> None:
    """Publishes on the keys in turn, 100 messages with each write, and waits for their acknowledgements."""
    for first in range(0, count, BATCH):
        lines = (f"PUB s.{number % KEYS} {client.inbox} {len(PAYLOAD)}\r\n" for number in range(first, first + BATCH))
        client.transport.sendall(b"".join(line.encode() + PAYLOAD + b"\r\n" for line in lines))
        for _ in range(BATCH):
            assert b"error" not in client.wait_for("inbox").payload


def publish_waiting(client: NatsClient, count: int) -> None:
    for _ in range(count):
        assert b'"seq"' in client.request("s.a", PAYLOAD).payload


def pull(client: NatsClient, count: int, batch: int) -> None:
    """Sends each request together with the acknowledgements of the messages before it."""
    create_consumer(client, durable_name="C", ack_policy="explicit")
    body = json.dumps({"batch": batch, "expires": 100_000_000_000})
    request = f"PUB $JS.API.CONSUMER.MSG.NEXT.S.C {client.inbox} {len(body)}\r\n{body}\r\n"
    acks = ""
    for _ in range(count // batch):
        client.transport.sendall((acks + request).encode())
        acks = "".join(f"PUB {client.wait_for('inbox').reply} 4\r\n+ACK\r\n" for _ in range(batch))
    client.transport.sendall(acks.encode())


@load(50_000)
def core_batches(servers, count):
    publisher = servers[0].nats()
    subscriber = servers[0].nats().subscribe("a")
    for _ in range(count // BATCH):
        publisher.transport.sendall((b"PUB a 128\r\n" + PAYLOAD + b"\r\n") * BATCH)
        for _ in range(BATCH):
            subscriber.receive()


@load(3000)
def core_request(servers, count):
    requester = servers[0].nats()
    responder = servers[0].nats().subscribe("a")
    for _ in range(count):
        requester.publish("a", PAYLOAD, requester.inbox)
        responder.publish(responder.receive().reply, PAYLOAD)
        requester.wait_for("inbox")


@load(2000)
def stream_publish(servers, count):
    client = servers[0].nats()
    create_stream(client)
    publish_waiting(client, count)


@load(2000, servers=3)
def replicated_publish(servers, count):
    leader = create_stream(servers[0].nats(), num_replicas=3)["cluster"]["leader"]
    client = next(server for server in servers if server.name == leader).nats()
    wait_until("the replicas are current", lambda: all(it["current"] for it in client.api("STREAM.INFO.S")["cluster"]["replicas"]))
    publish_waiting(client, count)


@load(20_000)
def bucket_put_batches(servers, count):
    client = servers[0].nats()
    create_stream(client, max_msgs_per_subject=1)
    publish_batches(client, KEYS + count)


@load(3000)
def bucket_get(servers, count):
    client = servers[0].nats()
    create_stream(client, max_msgs_per_subject=1, allow_direct=True)
    publish_batches(client, KEYS)
    for number in range(count):
        assert client.request(f"$JS.API.DIRECT.GET.S.s.{number % KEYS}").payload == PAYLOAD


@load(3000)
def fetch_one(servers, count):
    client = servers[0].nats()
    create_stream(client)
    publish_batches(client, 3000)
    pull(client, count, 1)


@load(20_000)
def pull_batches(servers, count):
    client = servers[0].nats()
    create_stream(client)
    publish_batches(client, 20_000)
    pull(client, count, BATCH)


@load(20_000)
def ordered_consumer(servers, count):
    client = servers[0].nats()
    create_stream(client)
    publish_batches(client, 20_000)
    reader = servers[0].nats().subscribe("ordered")
    settings = {"ack_policy": "none", "flow_control": True, "idle_heartbeat": 100_000_000_000, "mem_storage": True}
    create_consumer(client, deliver_subject="ordered", deliver_policy="all" if count else "new", **settings)
    while count:
        message = reader.receive()
        if message.payload:
            count -= 1
        elif message.reply:
            reader.publish(message.reply)


@load(1500)
def mqtt_qos1(servers, count):
    def connect(client_id: str) -> Device:
        socket = open_socket(HOST, servers[0].mqtt_port)
        device = Device(servers[0].workspace.enter_context(contextlib.closing(socket)))
        device.connect(client_id)
        return device

    subscriber = connect("subscriber").subscribe("a", 1)
    publisher = connect("publisher")
    for _ in range(count):
        publisher.publish("a", PAYLOAD, 1)
        subscriber.receive()
