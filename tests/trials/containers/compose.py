"""The cluster of packaging/compose, as it is shipped and with changes."""

import contextlib
import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from support.client import NatsClient
from support.programs import ROOT
from support.wait import wait_until
from trials.containers.page import blocks
from trials.containers.publisher import Publisher
from trials.containers.sandbox import Sandbox, require

SERVERS = [f"nats_n{number}_1" for number in (1, 2, 3)]
ADDRESSES = [("127.0.0.1", port) for port in (4222, 4223, 4224)]
COMPOSE = "podman-compose -p nats -f compose.yaml"
TOOL = f"podman exec {SERVERS[0]} nats-rs --timeout 60s"
# A new volume at a path that the image lacks belongs to root.
AS_ROOT = {'user: "1000:1000"': ""}


def up(box: Sandbox, changes: dict[str, str]) -> None:
    """Starts the cluster, with texts of its files replaced."""
    files = {path.name: path.read_text() for path in (ROOT / "packaging/compose").iterdir()}
    for old, new in changes.items():
        assert any(old in text for text in files.values()), old
        files = {name: text.replace(old, new) for name, text in files.items()}
    for name, text in files.items():
        box.write(name, text)
    assert not box.run("podman ps --all --quiet"), "the containers must be new"
    box.run(f"{COMPOSE} up -d")
    box.run(f"{TOOL} --user admin --password secret wait healthy --servers 3 --deadline 2m")
    for server in SERVERS:
        box.run(f"podman healthcheck run {server}")


@contextlib.contextmanager
def cluster(box: Sandbox, changes: dict[str, str]) -> Iterator[Publisher]:
    require("podman-compose")
    try:
        up(box, changes)
        box.run(f"{TOOL} stream add ORDERS --subjects 'orders.>' --replicas 3")
        box.run(f"{TOOL} consumer add ORDERS billing --pull")
        with box.network(), Publisher(lambda: ADDRESSES) as publisher:
            publisher.check("up")
            box.run(f"{TOOL} consumer next ORDERS billing")
            yield publisher
        assert json.loads(box.run(f"{TOOL} consumer info ORDERS billing -o json"))["ack_floor"]["stream_seq"] == 1
    except Exception:
        print(box.run("podman ps -a; for name in $(podman ps -aq); do podman logs --tail 30 $name 2>&1; done"))
        raise
    box.run(f"{COMPOSE} down; podman volume rm --all")


def down_and_up(box: Sandbox) -> None:
    for place, changes in ("store_dir", {}), ("store_dir/jetstream", {':/data"': ':/data/jetstream"', **AS_ROOT}):
        with cluster(box, changes) as publisher:
            assert "Read-only" in box.run(f"! podman exec --user 0 {SERVERS[0]} touch /file 2>&1")
            box.run(f"{COMPOSE} down")
            up(box, changes)
            publisher.check(f"down and up with a read-only root and volumes at {place}")


def move_state(box: Sandbox) -> None:
    """The recipe of docs/topics/disks.md. A server keeps its state beside its volume if a file `level` is there."""
    changes = {':/data"': ':/tmp/nats/jetstream"', '"/data"': '"/tmp/nats"', "read_only: true": "", **AS_ROOT}
    box.run("""
        podman run --name beside nats-rs sh -c 'mkdir -p /tmp/nats/nats-rs && echo 1 > /tmp/nats/nats-rs/level'
        podman commit beside beside
        podman rm beside
    """)
    recipe = next(text for text in blocks("disks.md", "A volume at store_dir/jetstream") if "docker" in text)
    with cluster(box, {**changes, "image: nats-rs": "image: beside"}) as publisher:
        for server in SERVERS:
            box.run(f"podman exec {server} test -d /tmp/nats/nats-rs/raft")
            box.run(recipe.replace("docker", "podman").replace("n1", server))
        box.run(f"{COMPOSE} down")
        up(box, changes)
        publisher.check("store move-state, and new containers")


def burst(box: Sandbox) -> None:
    """Six clients send 600 MiB to a stream with three replicas, and wait for no acknowledgement."""
    count, payload = 6400, bytes(16 << 10)

    def send(address: tuple[str, int]) -> None:
        with contextlib.closing(NatsClient(*address)) as client:
            for _ in range(count):
                client.publish("burst", payload)
            client.flush()

    with cluster(box, {"mem_limit: 512m": "mem_limit: 128m", "restart: unless-stopped": ""}) as publisher:
        box.run(f"{TOOL} stream add BURST --subjects burst --replicas 3")
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(send, ADDRESSES * 2))
        with publisher.connect() as client:
            wait_until("the whole burst is stored", lambda: client.stored("BURST") == 6 * count)
        publisher.check("a burst under a limit of 128 MiB")
        # This fails for a server that the kernel has killed.
        for server in SERVERS:
            assert int(box.run(f"podman exec {server} cat /sys/fs/cgroup/memory/memory.limit_in_bytes")) == 128 << 20
            print(f"  {server}", box.run(f"podman exec {server} grep VmHWM /proc/1/status"))
