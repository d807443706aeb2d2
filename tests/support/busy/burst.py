"""A burst on a busy site: publishers on every server, which do not wait for their acknowledgements."""

import concurrent.futures
import contextlib
import json
from collections.abc import Callable

from support.busy.site import BusySite
from support.client import NatsClient
from support.server import HOST, Server
from support.wait import wait_until

STREAM = "BURST"
PAYLOAD = bytes(16 * 1024)


def burst(site: BusySite, total_bytes: int, midway: Callable[[], None]) -> int:
    """Fills a new stream, and deletes it. Each message is sent once, and must be stored once. Returns their number."""
    api = site.app.connection.api
    servers = site.members
    count = total_bytes // len(PAYLOAD) // len(servers)
    api(f"STREAM.CREATE.{STREAM}", {"name": STREAM, "subjects": ["burst.*"], "num_replicas": len(servers)})
    acknowledged: dict[str, list[int]] = {server.name: [] for server in servers}
    with concurrent.futures.ThreadPoolExecutor(len(servers)) as pool:
        runs = [pool.submit(publish, site, server, count, acknowledged[server.name]) for server in servers]
        wait_until(
            "the burst is under way",
            lambda: sum(map(len, acknowledged.values())) > count // 4 or any(run.done() for run in runs),
        )
        midway()
    stored = api(f"STREAM.INFO.{STREAM}", {"subjects_filter": ">"})["state"]["subjects"]
    failures = [run.exception() for run in runs]
    counts = list(map(len, acknowledged.values()))
    assert not any(failures), f"of {count} messages each, {counts} are acknowledged and {stored} stored: {failures}"
    total = count * len(servers)
    sequences = sorted(sequence for of_server in acknowledged.values() for sequence in of_server)
    assert sequences == list(range(1, total + 1)), "the acknowledgements repeat or skip a sequence"
    assert stored == {f"burst.{server.name}": count for server in servers}, stored
    # 10059: an earlier attempt has deleted it.
    api(f"STREAM.DELETE.{STREAM}", tolerated=[10059])
    return total


def publish(site: BusySite, server: Server, count: int, acknowledged: list[int]) -> None:
    subject = f"burst.{server.name}"
    login = {"user": site.app.name, "pass": site.app.name}
    with (
        concurrent.futures.ThreadPoolExecutor(1) as pool,
        # With a connection of its own, the reader cannot write a PONG into the middle of a message.
        contextlib.closing(NatsClient(HOST, server.nats_port, **login)) as reader,
        contextlib.closing(NatsClient(HOST, server.nats_port, **login)) as writer,
    ):

        def write() -> None:
            for _ in range(count - 1):
                writer.publish(subject, PAYLOAD, reader.inbox)

        first = wait_until(f"{server.name} knows the stream", lambda: reader.request(subject, PAYLOAD).payload)
        acknowledged.append(json.loads(first)["seq"])
        writing = pool.submit(write)
        while len(acknowledged) < count:
            ack = reader.wait_for("inbox")
            assert ack.payload and b"error" not in ack.payload, f"{server.name} rejects a message: {ack}"
            acknowledged.append(json.loads(ack.payload)["seq"])
        writing.result()
