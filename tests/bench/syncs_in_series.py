"""Counts the syncs that each request waits for, one after the other: alone, and 100 at once.

Each sync takes so long that the rest hardly matters. tests/bench/README.md has the results.
The limits for changes of streams need a hard limit of at least 4,096 open files.

NATS_RS_BIN=target/release/nats-rs tests/.venv/bin/python tests/bench/syncs_in_series.py \\
    [--only ROW...] [--replicas 1 3]
"""

import argparse
import itertools
import json
import os
import socket
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from support.client import NatsClient, open_socket
from support.programs import OURS
from support.section import Section
from support.server import HOST, JETSTREAM, Server, Workspace
from support.slow_disk import slow_sync_environment
from support.wait import wait_until

SYNC_SECONDS = 0.04
ALONE = 5
AT_ONCE = 100
RARE_SYNCS = 'jetstream { store_dir: "$STORE", sync_interval: "2m" }'

# A function that sends the request with a number, and returns one that waits for its response.
Wait = Callable[[], object]
Request = Callable[[int], Wait]
NUMBERS = range(ALONE + AT_ONCE)


class Site(Workspace):
    """One server or three, with the stream S, which has messages. Syncs are only slow during a measurement."""

    def __init__(self, replicas: int) -> None:
        super().__init__()
        self.replicas = replicas
        self.switch = self.directory / "slow"
        self.mqtt_ports = [self.reserve_port() for _ in range(replicas)]

    def start(self, jetstream: str) -> None:
        environment = slow_sync_environment(self.directory, SYNC_SECONDS, self.switch)
        self.enter_context(mock.patch.dict(os.environ, environment))
        # The time of a real disk would count as syncs: on some, deleting 300 files takes as long as 15 of them.
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="nats-test-", dir="/dev/shm")))
        blocks = self.cluster_blocks() if self.replicas > 1 else [""]
        for number, (block, port) in enumerate(zip(blocks, self.mqtt_ports, strict=True)):
            server = Server(self, OURS, f"S{number}")
            server.configure(f'{jetstream}\nmqtt {{ listen: "{HOST}:{port}", js_api_timeout: 1m }}\n{block}')
            server.start()
        if self.replicas > 1:
            wait_until("the cluster has a leader", lambda: any(it.leads_all_peers() for it in self.servers))
        self.client = self.servers[0].nats()
        created = self.stream("S", allow_direct=True, allow_atomic=True, allow_rollup_hdrs=True)()
        leader = created.get("cluster", {}).get("leader")
        self.client = next((it for it in self.servers if it.name != leader), self.servers[0]).nats()
        for_all(lambda number: self.send(f"S.{number}", b"x"))

    def send(self, subject: str, body: bytes = b"", headers: tuple = ()) -> Callable[[], dict]:
        self.client.publish(subject, body, self.client.inbox, headers)
        return lambda: checked_response(self.client)

    def api(self, operation: str, body: dict | None = None) -> Callable[[], dict]:
        return self.send(f"$JS.API.{operation}", json.dumps(body).encode() if body else b"")

    def stream(self, name: str, verb: str = "CREATE", **settings: object) -> Callable[[], dict]:
        config = {"name": name, "subjects": [f"{name}.>"], "num_replicas": self.replicas, **settings}
        return self.api(f"STREAM.{verb}.{name}", config)

    def consumer(self, number: int, **settings: object) -> Wait:
        config = {"durable_name": f"c{number}", "ack_policy": "explicit", **settings}
        return self.api(f"CONSUMER.CREATE.S.c{number}", {"stream_name": "S", "config": config})

    def add_streams(self) -> None:
        for_all(lambda number: self.stream(f"T{number}"))
        for _ in range(2):
            for_all(lambda number: self.send(f"T{number}.a", b"x"))

    def add_consumers(self) -> list[str]:
        """Adds consumers that have been in use. Returns the subject that acknowledges a message of each."""

        def pull(number: int) -> str:
            return self.client.request(f"$JS.API.CONSUMER.MSG.NEXT.S.c{number}").reply

        for_all(self.consumer)
        delivered = list(map(pull, NUMBERS))
        for_all(lambda number: self.send(delivered[number]))
        wait_until("no consumer is new", lambda: self.replicas > 1 or self.has_state_files())
        return list(map(pull, NUMBERS))

    def has_state_files(self) -> bool:
        return len(list(self.servers[0].directory.glob("jetstream/*/streams/S/obs/*/o.dat"))) == len(NUMBERS)

    def add_publishers(self, subjects: list[str]) -> None:
        """Starts a waiting publisher for each subject."""
        is_done = threading.Event()

        def publish(client: NatsClient, subject: str) -> None:
            while not is_done.is_set():
                client.publish(subject, b"x", client.inbox)
                checked_response(client)

        clients = [self.servers[0].nats() for _ in subjects]
        pool = self.enter_context(ThreadPoolExecutor(len(subjects)))
        self.switch.touch()
        self.callback(list, pool.map(publish, clients, subjects))
        self.callback(is_done.set)
        for _ in range(20):
            self.send(subjects[0], b"x")()

    def add_devices(self) -> list[socket.socket]:
        """Connects MQTT clients with persistent sessions, of which an earlier one has received a message."""
        first, *devices = (self.device() for _ in range(len(NUMBERS) + 1))
        for number, device in enumerate([*devices, first]):
            mqtt_connect(device, number)()
        mqtt_subscribe(first, "first")()
        mqtt_send(devices[0], 0x32, mqtt_text("first") + b"\0\1x", b"\x40\2\0\1")()
        return devices

    def device(self) -> socket.socket:
        return self.enter_context(open_socket(HOST, self.mqtt_ports[0]))


def checked_response(client: NatsClient) -> dict:
    response = client.wait_for("inbox")
    assert not response.header_block.startswith(b"NATS/1.0 ") and b'"error"' not in response.payload, response
    return json.loads(response.payload) if response.payload.startswith(b"{") else {}


def for_all(request: Request, numbers: range = NUMBERS) -> float:
    """Sends requests at once. Returns the time until the last response, in syncs."""
    begin = time.monotonic()
    for wait in [request(number) for number in numbers]:
        wait()
    return (time.monotonic() - begin) / SYNC_SECONDS


def mqtt_text(text: str) -> bytes:
    return bytes([0, len(text)]) + text.encode()


def mqtt_send(device: socket.socket, kind: int, body: bytes, expected: bytes) -> Wait:
    def wait() -> None:
        assert (response := device.recv(len(expected))) == expected, response

    device.sendall(bytes([kind, len(body)]) + body)
    return wait


def mqtt_connect(device: socket.socket, number: int) -> Wait:
    return mqtt_send(device, 0x10, mqtt_text("MQTT") + b"\4\0\0\0" + mqtt_text(f"d{number}"), b"\x20\2\0\0")


def mqtt_subscribe(device: socket.socket, topic: str) -> Wait:
    return mqtt_send(device, 0x82, b"\0\1" + mqtt_text(topic) + b"\1", b"\x90\3\0\1\1")


def publish(site: Site) -> Request:
    return lambda _: site.send("S.a", b"x")


def publish_beside_others(site: Site) -> Request:
    site.add_publishers(["S.busy"] * 8)
    return publish(site)


def publish_to_streams(site: Site) -> Request:
    site.add_streams()
    site.add_publishers([f"T{number}.a" for number in NUMBERS[-8:]])
    return lambda number: site.send(f"T{number}.a", b"x")


def publish_with_interval(site: Site) -> Request:
    return publish(site)


def publish_to_async_stream(site: Site) -> Request:
    site.stream("T", num_replicas=1, persist_mode="async")()
    site.send("T.a", b"x")()
    return lambda _: site.send("T.a", b"x")


def first_publish(site: Site) -> Request:
    for_all(lambda number: site.stream(f"T{number}"))
    return lambda number: site.send(f"T{number}.a", b"x")


def rollup(site: Site) -> Request:
    return lambda number: site.send(f"S.{number}", b"x", (("Nats-Rollup", "sub"),))


def atomic_batch(site: Site) -> Request:
    def request(number: int) -> Wait:
        batch = ("Nats-Batch-Id", f"b{number}")
        site.client.publish("S.a", b"x", "", (batch, ("Nats-Batch-Sequence", 1)))
        return site.send("S.a", b"x", (batch, ("Nats-Batch-Sequence", 2), ("Nats-Batch-Commit", 1)))

    return request


def acknowledge(site: Site) -> Request:
    delivered = site.add_consumers()
    return lambda number: site.send(delivered[number])


def get_quiet_key(site: Site) -> Request:
    site.add_publishers(["S.busy"] * 3)
    return lambda number: site.send(f"$JS.API.DIRECT.GET.S.S.{number}")


def start_watcher(site: Site) -> Request:
    def wait() -> None:
        checked_response(site.client)
        assert deliveries.receive().payload == b"x"

    def request(number: int) -> Wait:
        kind = {"ack_policy": "none", "mem_storage": True, "num_replicas": 1, "deliver_policy": "last_per_subject"}
        config = {"name": f"w{number}", "filter_subject": f"S.{number}", "deliver_subject": f"watch.{number}", **kind}
        site.api(f"CONSUMER.CREATE.S.w{number}", {"stream_name": "S", "config": config})
        return wait

    deliveries = site.servers[0].nats()
    for number in NUMBERS:
        deliveries.subscribe(f"watch.{number}")
    site.add_publishers(["S.busy"] * 3)
    return request


def delete_message(site: Site) -> Request:
    return lambda number: site.api("STREAM.MSG.DELETE.S", {"seq": number + 1, "no_erase": True})


def erase_message(site: Site) -> Request:
    return lambda number: site.api("STREAM.MSG.DELETE.S", {"seq": number + 1})


def purge_subject(site: Site) -> Request:
    return lambda number: site.api("STREAM.PURGE.S", {"filter": f"S.{number}"})


def purge_stream(site: Site) -> Request:
    site.add_streams()
    return lambda number: site.api(f"STREAM.PURGE.T{number}")


def create_stream(site: Site) -> Request:
    return lambda number: site.stream(f"T{number}")


def declare_stream(site: Site) -> Request:
    site.add_streams()
    return lambda number: site.stream(f"T{number}", "UPDATE" if number % 2 else "CREATE")


def update_stream(site: Site) -> Request:
    site.add_streams()
    return lambda number: site.stream(f"T{number}", "UPDATE", max_msgs=1000)


def delete_stream(site: Site) -> Request:
    site.add_streams()
    return lambda number: site.api(f"STREAM.DELETE.T{number}")


def create_consumer(site: Site) -> Request:
    return site.consumer


def create_consumer_of_new(site: Site) -> Request:
    return lambda number: site.consumer(number, deliver_policy="new")


def declare_consumer(site: Site) -> Request:
    site.add_consumers()
    return site.consumer


def update_consumer(site: Site) -> Request:
    site.add_consumers()
    return lambda number: site.consumer(number, max_ack_pending=7)


def pause_consumer(site: Site) -> Request:
    site.add_consumers()
    return lambda number: site.api(f"CONSUMER.PAUSE.S.c{number}", {"pause_until": "2100-01-01T00:00:00Z"})


def reset_consumer(site: Site) -> Request:
    site.add_consumers()
    return lambda number: site.api(f"CONSUMER.RESET.S.c{number}", {"seq": 50})


def delete_consumer(site: Site) -> Request:
    site.add_consumers()
    return lambda number: site.api(f"CONSUMER.DELETE.S.c{number}")


def mqtt_login(site: Site) -> Request:
    mqtt_connect(site.device(), len(NUMBERS))()
    return lambda number: mqtt_connect(site.device(), number)


def mqtt_subscription(site: Site) -> Request:
    devices = site.add_devices()
    return lambda number: mqtt_subscribe(devices[number], f"to/{number}")


def mqtt_unsubscription(site: Site) -> Request:
    devices = site.add_devices()
    for_all(lambda number: mqtt_subscribe(devices[number], "a"))
    return lambda number: mqtt_send(devices[number], 0xA2, b"\0\1" + mqtt_text("a"), b"\xb0\2\0\1")


def mqtt_publish(site: Site) -> Request:
    devices = site.add_devices()
    return lambda number: mqtt_send(devices[number], 0x32, mqtt_text("first") + b"\0\2x", b"\x40\2\0\2")


# One server does not share the syncs of some requests. 100 of them may take 1 s if a sync takes 2 ms.
UNSHARED = 500

# The limits alone and for 100 at once: on one server, then with three replicas.
LIMITS: dict[Callable[[Site], Request], tuple[float, float, float, float]] = {
    publish: (1.3, 5, 1.5, 4),
    publish_beside_others: (1.3, 5, 1.5, 5),
    publish_to_streams: (1.3, 8, 1.5, 6),
    publish_with_interval: (0.5, 1, 0.5, 1),
    publish_to_async_stream: (0.5, 1, 0.5, 1),
    first_publish: (2.5, 27, 1.5, 6),
    rollup: (2.5, 7, 1.5, 5),
    atomic_batch: (1.5, 4, 1.5, 4),
    acknowledge: (1.5, 13, 1.5, 4),
    get_quiet_key: (0.5, 1, 0.5, 1),
    start_watcher: (1.5, 4, 2.5, 7),
    delete_message: (1.5, 5, 1.5, 7),
    erase_message: (2.5, 30, 1.5, 7),
    purge_subject: (1.5, 5, 1.5, 5),
    purge_stream: (7.5, UNSHARED, 1.5, 7),
    create_stream: (1.5, 9, 7, 25),
    declare_stream: (0.5, 1, 0.5, 9),
    update_stream: (3.7, 30, 6.5, 90),
    delete_stream: (5.5, 30, 5.5, 53),
    create_consumer: (1.5, 9, 1.5, 8),
    create_consumer_of_new: (1.5, 13, 1.5, 10),
    declare_consumer: (0.5, 1, 1.5, 8),
    update_consumer: (3.7, UNSHARED, 1.5, 7),
    pause_consumer: (3.7, UNSHARED, 1.5, 7),
    reset_consumer: (3.7, UNSHARED, 1.5, 7),
    delete_consumer: (2.5, 10, 1.5, 5),
    mqtt_login: (1.5, 8, 1.5, 12),
    mqtt_subscription: (2.5, 16, 2.5, 15),
    mqtt_unsubscription: (4.5, 16, 2.5, 8),
    mqtt_publish: (1.5, 5, 1.5, 5),
}


def measure(row: Callable[[Site], Request], replicas: int, limits: Sequence[float]) -> tuple[float, float, bool]:
    """Returns the figures for one request alone and for many at once, and whether one is above its limit."""
    with Site(replicas) as site:
        site.start(RARE_SYNCS if row is publish_with_interval else JETSTREAM)
        request = row(site)
        site.switch.touch()
        alone = statistics.median(for_all(request, range(number, number + 1)) for number in range(ALONE))
        at_once = for_all(request, NUMBERS[ALONE:])
        site.has_failed = alone > limits[0] or at_once > limits[1]
    return alone, at_once, site.has_failed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=[row.__name__ for row in LIMITS], metavar="ROW")
    parser.add_argument("--replicas", nargs="+", type=int, choices=[1, 3], default=[1, 3])
    section = Section("syncs", "Request")
    arguments = section.parse_args(parser)
    rows = [row for row in LIMITS if not arguments.only or row.__name__ in arguments.only]
    over = []
    for row, replicas in itertools.product(rows, arguments.replicas):
        limits = LIMITS[row][:2] if replicas == 1 else LIMITS[row][2:]
        alone, at_once, is_over = measure(row, replicas, limits)
        line = f"{row.__name__:24} R{replicas}  alone {alone:5.1f}  at once {at_once:6.1f}  limits {limits}"
        print(line, flush=True)
        site = "One server" if replicas == 1 else "Three replicas"
        section.add([f"`{row.__name__}`"], site, alone)
        section.add([f"`{row.__name__}`"], f"{site}, {AT_ONCE} at once", at_once)
        if is_over:
            over.append(line)
    section.finish()
    if over:
        sys.exit("Above their limits:\n" + "\n".join(over))


if __name__ == "__main__":
    main()
