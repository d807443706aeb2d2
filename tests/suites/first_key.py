"""A store gets its first key: a healthy server has no plain text, except in the leftovers that its log names.

NATS_RS_BIN=… tests/suites/first_key.py
"""

import json
import sys
import urllib.error
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from support.client import NatsClient
from support.files import read_each
from support.programs import OURS
from support.server import Server, Workspace
from support.wait import wait_until

SECRET = "card-number"
# With this limit, a stream has blocks of 32 KB.
BYTES_MAX = 100_000
MESSAGES = 150


def is_healthy(server: Server) -> bool:
    try:
        return server.monitor("/healthz")["status"] == "ok"
    except urllib.error.HTTPError:
        return False


def publish(client: NatsClient, stream: str, number: int) -> dict:
    subject = f"{stream}.{SECRET}.{number}"
    return json.loads(client.request(subject, SECRET * 70, [("Nats-Msg-Id", f"{SECRET}-{number}")]).payload)


def fill(client: NatsClient, stream: str, replicas: int) -> None:
    """Puts the secret into the configurations, subjects, payloads and IDs, also those of messages that are removed."""
    config = {"name": stream, "subjects": [f"{stream}.>"], "description": SECRET, "num_replicas": replicas}
    config |= {"max_bytes": BYTES_MAX, "duplicate_window": 3600 * 10**9}
    assert "error" not in client.api(f"STREAM.CREATE.{stream}", config)
    consumer = {"stream_name": stream, "config": {"durable_name": "C", "description": SECRET, "ack_policy": "explicit"}}
    assert "error" not in client.api(f"CONSUMER.CREATE.{stream}.C", consumer)
    for number in range(1, MESSAGES + 1):
        assert publish(client, stream, number)["seq"] == number


def readable_files(server: Server) -> list[str]:
    store = server.directory / "store"
    contents = read_each(store, Path.read_bytes)
    return [str(path.relative_to(store)) for path, data in contents.items() if SECRET.encode() in data]


def add_key(servers: list[Server], blocks: list[str]) -> None:
    def configure(server: Server, block: str, key: str) -> None:
        server.configure(f'jetstream {{ store_dir: "$STORE/store", keep_deleted: 1h, {key} }}\n{block}')

    for server, block in zip(servers, blocks, strict=True):
        configure(server, block, "")
        server.start()
    wait_until("all are healthy", lambda: all(map(is_healthy, servers)))
    if len(servers) > 1:
        wait_until("all have joined", lambda: any(server.leads_all_peers() for server in servers))
    client = servers[0].nats()
    streams = {"ALL": len(servers), "ONE": 1, "GONE": len(servers)}
    for stream, replicas in streams.items():
        fill(client, stream, replicas)
    assert client.api("STREAM.DELETE.GONE")["success"]
    for server in servers:
        wait_until("the stream is kept", lambda server=server: any(".deleted" in it for it in readable_files(server)))

    for number, (server, block) in enumerate(zip(servers, blocks, strict=True)):
        configure(server, block, "key: 0123456789abcdef0123456789abcdef")
        server.restart(killed=number == 1)
        wait_until("it is healthy", lambda server=server: is_healthy(server))
        assert [it for it in readable_files(server) if not it.startswith("nats-rs/.deleted/")] == []
        wait_until("the warning", lambda server=server: "before its key in nats-rs/.deleted/" in server.log())
        assert server.log().count("before its key") == 1, server.log()

    wait_until("all are healthy", lambda: all(map(is_healthy, servers)))
    client = servers[0].nats()
    for stream in "ALL", "ONE":
        state = client.api(f"STREAM.INFO.{stream}")["state"]
        assert (state["last_seq"], state["consumer_count"]) == (MESSAGES, 1) and state["first_seq"] > 1, state
        oldest = client.api(f"STREAM.MSG.GET.{stream}", {"seq": state["first_seq"]})
        assert oldest["message"]["subject"] == f"{stream}.{SECRET}.{state['first_seq']}"
        assert publish(client, stream, 1).get("duplicate"), f"{stream} has forgotten the ID of a removed message"


def main() -> None:
    with Workspace() as workspace:
        add_key([Server(workspace, OURS)], [""])
    with Workspace() as workspace:
        add_key([Server(workspace, OURS, f"S{number}") for number in (1, 2, 3)], workspace.cluster_blocks())


if __name__ == "__main__":
    main()
