"""The servers of one load, with quick publishers and readers, and meters."""

import contextlib
import dataclasses
import json
import os
import re
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from support.client import NatsClient
from support.files import bytes_below
from support.programs import OURS
from support.server import Server, Workspace, memory_bytes
from support.wait import wait_until

MIB = 1 << 20
ACCOUNTS = """
no_auth_user: a
accounts {
  A { jetstream: enabled, users: [{ user: a, password: a }] }
  B { jetstream: enabled, users: [{ user: b, password: b }] }
  $SYS { users: [{ user: admin, password: admin }] }
}
"""
ACK_SUBJECT = re.compile(rb" (\$JS\.ACK\.[^ ]+) [ 0-9]+\r\n")


@dataclasses.dataclass
class Figure:
    name: str
    value: float
    # Figures in "ms" depend on the machine, so no test checks them.
    unit: str
    goal: float | None = None


def api(client: NatsClient, operation: str, body: dict | None = None) -> dict:
    response = client.api(operation, body)
    assert "error" not in response, (operation, response)
    return response


def in_threads(work: Callable[[int], None], count: int) -> None:
    with ThreadPoolExecutor(count) as pool:
        list(pool.map(work, range(count)))


def store(client: NatsClient, subjects: list[bytes], size: int) -> None:
    """Publishes in chunks, two at a time. The last message of each is acknowledged."""
    tail = b" %d\r\n%s\r\n" % (size, b"x" * size)
    step = max(1, min(4000, MIB // (size + 30)))

    def confirm() -> None:
        response = client.wait_for("inbox")
        assert b'"seq"' in response.payload and b'"error"' not in response.payload, response

    for start in range(0, len(subjects), step):
        chunk = (tail + b"PUB ").join(subjects[start : start + step])
        client.transport.sendall(b"PUB %s %s%s" % (chunk, client.inbox.encode(), tail))
        if start > 0:
            confirm()
    confirm()


def fetch(client: NatsClient, stream: str, consumer: str, count: int, acknowledges: bool = True) -> None:
    """Pulls messages that `store` has published."""
    client.publish(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}", str(count), client.inbox)
    rest = b""
    while count > 0 or not rest.endswith(b"x\r\n"):
        received = client.file.read1(MIB)
        assert received, "the server has closed the connection"
        data = rest[rest.rfind(b"\n") + 1 :] + received
        if b"PING\r\n" in data:
            client.transport.sendall(b"PONG\r\n")
        replies = ACK_SUBJECT.findall(data)
        rest = (rest + received[-300:]).replace(b"PING\r\n", b"")[-300:]
        count -= len(replies)
        if acknowledges and replies:
            client.transport.sendall(b"PUB " + b" 0\r\n\r\nPUB ".join(replies) + b" 0\r\n\r\n")


class Rig(Workspace):
    def __init__(self, side: str, replicas: int, form: str, scale: float) -> None:
        super().__init__()
        self.side = side
        self.replicas = replicas
        self.form = form
        self.scale = scale

    def scaled(self, count: int) -> int:
        return max(1, round(count * self.scale))

    def set_environment(self, limit_mib: int | None, **environment: str) -> None:
        """Applies to the servers that start afterwards."""
        environment["GOMEMLIMIT"] = f"{limit_mib}MiB" if limit_mib else "off"
        self.enter_context(mock.patch.dict(os.environ, environment))

    def start(self, limit_mib: int | None = None, jetstream: str = "", **environment: str) -> NatsClient:
        self.set_environment(limit_mib, **environment)
        key = "key: secret" if self.form == "encrypted" else ""
        for number, block in enumerate(self.cluster_blocks() if self.replicas > 1 else [""]):
            server = Server(self, self.side, f"S{number}")
            server.configure(f'jetstream {{ store_dir: "$STORE/js"\n{key}\n{jetstream}\n}}\n{ACCOUNTS}{block}')
        return self.start_servers()

    def start_servers(self) -> NatsClient:
        def is_healthy(server: Server) -> bool:
            with contextlib.suppress(OSError):
                return server.monitor("/healthz")["status"] == "ok"
            return False

        for server in self.servers:
            server.start()
        wait_until("the servers are healthy", lambda: all(map(is_healthy, self.servers)))
        if self.replicas > 1:
            wait_until("the cluster has a leader", lambda: any(it.leads_all_peers() for it in self.servers))
        return self.client()

    def restart(self, stream: str, killed: bool = False) -> NatsClient:
        in_threads(lambda at: self.servers[at].kill() if killed else self.servers[at].stop(), len(self.servers))
        client = self.start_servers()
        wait_until("the stream serves", lambda: "state" in client.api(f"STREAM.INFO.{stream}"))
        return client

    def client(self, user: str = "a") -> NatsClient:
        return self.servers[0].nats(**{"user": user, "pass": user})

    def stream(self, client: NatsClient, name: str, **settings: object) -> None:
        """Creates a stream whose subjects begin with its name."""
        compression = "s2" if self.form == "compressed" else "none"
        config = {"subjects": [f"{name}.>"], "num_replicas": self.replicas, "compression": compression}
        api(client, f"STREAM.CREATE.{name}", {"name": name, **config, **settings})
        if self.side != OURS and self.replicas > 1:
            wait_until("its subjects are known", lambda: self.has_leader(client, name))

    def has_leader(self, client: NatsClient, stream: str) -> bool:
        headers = [("Nats-Expected-Stream", "another")]
        return bool(client.request(f"{stream}.probe", b"", headers).payload)

    def consumer(self, client: NatsClient, stream: str, name: str, **settings: object) -> dict:
        config = {"durable_name": name, "ack_policy": "explicit", **settings}
        return api(client, f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})

    def reader(self, client: NatsClient, stream: str, name: str, subject: str, **settings: object) -> int:
        """Creates a consumer as watchers do. Returns the number of its messages."""
        kind = {"ack_policy": "none", "mem_storage": True, "num_replicas": 1}
        return self.consumer(client, stream, name, filter_subject=subject, **kind, **settings)["num_pending"]

    def memory_mib(self, kind: str) -> float:
        """Returns the highest figure of any server."""
        return max(memory_bytes(server.process, kind) for server in self.servers) / MIB

    def io_mib(self, kind: str) -> float:
        """Returns the sum for all servers. Only for nats-server does `rchar` include sockets."""
        texts = [Path(f"/proc/{server.process.pid}/io").read_text() for server in self.servers]
        return sum(int(text.split(f"{kind}:")[1].split()[0]) for text in texts) / MIB

    def blocks_mib(self) -> float:
        """Returns the size of the blocks that the first server has of the account A."""
        return bytes_below(self.servers[0].directory / "js/jetstream/A", "*.blk") / MIB

    def budgets(self) -> list[dict]:
        return [server.monitor("/varz")["jetstream"]["memory_budget"] for server in self.servers]

    @contextlib.contextmanager
    def probe(self, name: str, subject: str, user: str = "a") -> Iterator[Figure]:
        """Repeats a request meanwhile. The figure is its longest wait."""
        figure = Figure(name, 0, "ms", 50)
        client = self.client(user)
        is_done = threading.Event()

        def request() -> float:
            begin = time.monotonic()
            response = json.loads(client.request(subject, b"" if subject.startswith("$") else b"x").payload)
            assert "error" not in response, response
            return 1000 * (time.monotonic() - begin)

        def repeat() -> None:
            while not is_done.wait(0.005):
                figure.value = max(figure.value, request())

        request()
        with ThreadPoolExecutor(1) as pool:
            repeating = pool.submit(repeat)
            try:
                yield figure
            finally:
                is_done.set()
            repeating.result()


@contextlib.contextmanager
def bystander(client: NatsClient, subject: str, goal_seconds: float = 2, kilobytes: int = 50) -> Iterator[Figure]:
    """Sends up to so many KB/s to a stream meanwhile. The figure is the longest time until a message is read.

    The messages pass the queue like all others. The stream then rejects them, so its count stays that of the load.
    """
    figure = Figure("longest wait of a bystander", 0, "s", goal_seconds)
    is_done = threading.Event()

    def repeat() -> None:
        while not is_done.wait(1 / kilobytes):
            begin = time.monotonic()
            client.publish(subject, b"x" * 1000, "", [("Nats-Expected-Stream", "another")])
            client.flush()
            figure.value = max(figure.value, time.monotonic() - begin)

    with ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            yield figure
        finally:
            is_done.set()
        repeating.result()


def settled(measure: Callable[[], float], goal: float, seconds: float) -> float:
    """Returns a falling figure as soon as it has reached its goal, or when the time is over."""
    end = time.monotonic() + seconds
    while (value := measure()) > goal and time.monotonic() < end:
        time.sleep(1)
    return value
