"""Mirrors at a hub whose origins are on a leafnode behind a narrow line. The scenes run at the same time.

NATS_RS_BIN=… tests/trials/narrow_lines.py [PART_OF_A_NAME]
"""

import concurrent.futures
import contextlib
import dataclasses
import os
import queue
import socket
import sys
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.programs import GO, OURS
from support.relay import shut_down
from support.server import HOST, Server, Workspace
from support.size import is_long
from support.wait import wait_until

SEGMENT_BYTES = 1400
# As the manual advises. nats-server can take a socket that drains slowly for one that is stuck.
EDGE_OPTIONS = {OURS: "", GO: 'write_deadline: "1h"'}


@dataclasses.dataclass
class Scene:
    name: str
    kbits: int
    streams: int
    count: int
    size: int
    delay: float = 0.6
    """Seconds in each direction."""
    retention: str = "limits"
    replicas: int = 1
    options: str = ""
    is_measured: bool = True


# The message needs 4 s, and a server whose PINGs wait behind it would close the connection after 3 s.
PINGS = Scene("pings", 1000, 1, 1, 500_000, delay=0, options='ping_interval: "200ms", ping_max: 13', is_measured=False)
LONG = [
    Scene("large", 128, 1, 6, 300_000),
    Scene("one", 128, 1, 2000, 1000),
    Scene("eight", 128, 8, 250, 1000),
    Scene("queue", 128, 2, 1200, 1000, retention="workqueue"),
    Scene("replicated", 128, 3, 3, 200_000, replicas=3),
    Scene("one", 1000, 1, 15_000, 1000),
    Scene("eight", 1000, 8, 2500, 1000),
]


class Line:
    """A line to a port. Its buffers are small, so that bytes wait at their sender as on a real one."""

    def __init__(self, workspace: Workspace, port: int, scene: Scene) -> None:
        self.scene = scene
        self.port = workspace.reserve_port()
        self.connections = 0
        self.carried = {"to hub": 0, "to edge": 0}
        listener = workspace.enter_context(socket.create_server((HOST, self.port)))
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 * SEGMENT_BYTES)
        listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, SEGMENT_BYTES)
        workspace.callback(shut_down, listener)
        threading.Thread(target=self._accept, args=(listener, port), daemon=True).start()

    def _accept(self, listener: socket.socket, port: int) -> None:
        with contextlib.suppress(OSError):
            while True:
                edge, _ = listener.accept()
                hub = socket.create_connection((HOST, port))
                self.connections += 1
                for source, target, direction in (edge, hub, "to hub"), (hub, edge, "to edge"):
                    target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    pieces = queue.SimpleQueue()
                    threading.Thread(target=self._read, args=(source, pieces, direction), daemon=True).start()
                    threading.Thread(target=self._write, args=(target, pieces), daemon=True).start()

    def _read(self, source: socket.socket, pieces: queue.SimpleQueue, direction: str) -> None:
        rate = self.scene.kbits * 125
        free_at = 0.0
        with contextlib.suppress(OSError):
            while data := source.recv(rate // 20):
                free_at = max(free_at, time.monotonic()) + len(data) / rate
                self.carried[direction] += len(data)
                pieces.put((free_at + self.scene.delay, data))
                # Reads ahead a little, so that a late thread does not leave the line idle.
                time.sleep(max(0, free_at - time.monotonic() - 0.1))
        pieces.put(None)

    def _write(self, target: socket.socket, pieces: queue.SimpleQueue) -> None:
        with contextlib.suppress(OSError):
            for due_at, data in iter(pieces.get, None):
                time.sleep(max(0, due_at - time.monotonic()))
                target.sendall(data)
        shut_down(target)


def start_servers(workspace: Workspace, scene: Scene, side: str) -> tuple[Server, Server, Line]:
    port = workspace.reserve_port()
    blocks = workspace.cluster_blocks(scene.replicas) if scene.replicas > 1 else [""]
    blocks[0] += f'leafnodes {{ listen: "{HOST}:{port}", no_advertise: true, authorization {{ timeout: 50 }} }}'
    hubs = [Server(workspace, OURS, f"hub{index}") for index in range(scene.replicas)]
    for hub, block in zip(hubs, blocks, strict=True):
        hub.configure(f'jetstream {{ store_dir: "$STORE", domain: hub }}\n{scene.options}\n{block}')
        hub.start()
    wait_until("the hub is ready", lambda: any(hub.leads_all_peers(scene.replicas - 1) for hub in hubs))
    line = Line(workspace, port, scene)
    edge = Server(workspace, side, "edge")
    edge.configure(
        f'jetstream {{ store_dir: "$STORE", domain: edge, sync_interval: "2m" }}\n{scene.options}\n'
        f'leafnodes {{ remotes: [{{ url: "nats://{HOST}:{line.port}", first_info_timeout: "50s" }}] }}\n'
        + EDGE_OPTIONS[side]
    )
    edge.start()
    wait_until("the edge is reachable", lambda: "$JS.edge.API" in str(hubs[0].monitor("/leafz?subs=1")))
    return hubs[0], edge, line


def run(scene: Scene, side: str) -> str:
    with Workspace() as workspace:
        hub, edge, line = start_servers(workspace, scene, side)
        names = [f"S{index}" for index in range(scene.streams)]
        client = edge.nats()
        for name in names:
            assert "error" not in client.api(f"STREAM.CREATE.{name}", {"name": name, "retention": scene.retention})
            for _ in range(scene.count):
                client.request(name, os.urandom(scene.size))
        client = hub.nats()
        begin = time.monotonic()
        for name in names:
            mirror = {"name": name, "external": {"api": "$JS.edge.API"}}
            config = {"name": name, "mirror": mirror, "num_replicas": scene.replicas}
            assert "error" not in client.api(f"STREAM.CREATE.{name}", config)
        stored = dict.fromkeys(names, 0)
        advanced_at = dict.fromkeys(names, begin)
        pauses = []

        def has_advanced() -> bool:
            assert line.connections == 1, f"the connection was closed\n{workspace.last_log_lines()}"
            changed = {name: count for name in names if (count := client.stored(name)) > stored[name]}
            stored.update(changed)
            for name in changed:
                pauses.append(time.monotonic() - advanced_at[name])
                advanced_at[name] = time.monotonic()
            return bool(changed)

        while min(stored.values()) < scene.count:
            time.sleep(0.25)  # The interval of the measurement.
            wait_until("a mirror advances", has_advanced)
        seconds = time.monotonic() - begin
        ratio = line.carried["to hub"] / (scene.streams * scene.count * scene.size)
        used = line.carried["to hub"] / (seconds * scene.kbits * 125)
        result = f"{seconds:.0f} s, {ratio:.3f} times the data, {used:.0%} used, longest pause {max(pauses):.0f} s"
        assert 1 <= ratio <= 1.2 and (used >= 0.8 or not scene.is_measured), result
        return f"{result}, {line.carried}"


def main(part: str = "") -> None:
    scenes = [PINGS, *LONG] if is_long() else [PINGS]
    runs = {f"{each.name}, {each.kbits} kbit/s, from {side}": (each, side) for each in scenes for side in (OURS, GO)}
    with concurrent.futures.ThreadPoolExecutor(len(runs)) as pool:
        results = {name: pool.submit(run, *arguments) for name, arguments in runs.items() if part in name}
        for name, result in results.items():
            print(f"FAILED {name}: {result.exception()!r}" if result.exception() else f"ok {name}: {result.result()}")
    sys.exit(any(result.exception() for result in results.values()))


if __name__ == "__main__":
    main(*sys.argv[1:])
