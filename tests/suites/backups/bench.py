"""What the backup of a large stream costs, on nats-rs and nats-server.

    NATS_RS_BIN=… tests/suites/backups/bench.py load [--megabytes 5000] [--replicas 1]
    NATS_RS_BIN=… tests/suites/backups/bench.py restic [--megabytes 1000]

`load`: the longest wait of a publisher, and the memory of tool and servers. The stream is at its `max_msgs`, so each
publish removes a message. `restic`: what it stores for the second night, after 1 % has expired and 1 % is new.
"""

import argparse
import os
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from scene import Scene

from support.programs import GO, OURS, program
from support.server import memory_bytes

MIB = 1 << 20


def append(scene: Scene, count: int, length: int) -> None:
    """Publishes in bursts of 4 MB, and waits only for the last message of each."""
    client = scene.members[0].nats(**{"user": "app", "pass": "app"})
    end = scene.state("S")["last_seq"] + count
    while left := end - scene.state("S")["last_seq"]:
        burst = min(left, 4_000_000 // length, 5000) - 1
        frames = (b"PUB S %d\r\n%s\r\n" % (length, scene.random.randbytes(length)) for _ in range(burst))
        client.transport.sendall(b"".join(frames))
        client.request("S", scene.random.randbytes(length))


def publish_while(scene: Scene, is_running: Callable[[], bool]) -> tuple[float, list[int]]:
    """Publishes up to 200 messages a second. Returns the longest wait, and the most resident memory of each server."""
    longest = 0.0
    resident = [0] * len(scene.members)
    while is_running():
        begin = time.monotonic()
        scene.fill(["S"], 1000)
        longest = max(longest, time.monotonic() - begin)
        resident = list(map(max, resident, (memory_bytes(server.process, "VmRSS") for server in scene.members)))
        time.sleep(0.005)
    return longest, resident


def load(scene: Scene) -> str:
    # The caches that the filling has left would hide what the backup needs.
    for server in scene.members:
        server.stop()
    os.sync()
    scene.start_servers()
    scene.fill(["S"], 1000)
    begin = time.monotonic() + 10
    usual, before = publish_while(scene, lambda: time.monotonic() < begin)
    command = [program("NATS_RS_BIN"), "--context", "app", "backup", "create", "S", "b", "--retry", "0"]
    tool = subprocess.Popen(command, cwd=scene.work, env=scene.environment)
    tool_peak = 0

    def is_running() -> bool:
        nonlocal tool_peak
        try:
            tool_peak = memory_bytes(tool, "VmHWM")
        except IndexError:
            return False
        return True

    longest, during = publish_while(scene, is_running)
    assert tool.wait() == 0
    growth = max(peak - earlier for peak, earlier in zip(during, before, strict=True))
    return (
        f"{time.monotonic() - begin:.0f} s; longest publish {longest * 1000:.0f} ms ({usual * 1000:.0f} before); "
        f"tool {tool_peak // MIB} MiB; server {max(during) // MIB} MiB ({growth // MIB} more than before)"
    )


def restic(scene: Scene, count: int, length: int) -> str:
    environment = scene.environment | {"RESTIC_REPOSITORY": "repository", "RESTIC_PASSWORD": "bench"}
    subprocess.run(["restic", "--quiet", "init"], cwd=scene.work, env=environment, check=True, capture_output=True)
    stored = []
    for _ in range(2):
        scene.ok("backup create --contexts admin,app night --resume")
        subprocess.run(["restic", "--quiet", "backup", "night"], cwd=scene.work, env=environment, check=True)
        stored.append(sum(path.stat().st_size for path in (scene.work / "repository").rglob("*") if path.is_file()))
        append(scene, count // 100, length)
    first, both = stored
    return f"first night {first // MIB} MiB, second {(both - first) // MIB} MiB ({both / first - 1:.1%})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenario", choices=["load", "restic"])
    parser.add_argument("--megabytes", type=int)
    parser.add_argument("--message-bytes", type=int, default=1000)
    parser.add_argument("--replicas", type=int, default=1)
    parser.add_argument("--sides", nargs="+", default=[OURS, GO])
    arguments = parser.parse_args()
    is_load = arguments.scenario == "load"
    length = arguments.message_bytes
    count = (arguments.megabytes or (5000 if is_load else 1000)) * 10**6 // length
    for side in arguments.sides:
        with Scene(side, arguments.replicas) as scene:
            scene.stream("S", max_msgs=count)
            append(scene, count, length)
            print(f"{side}: {load(scene) if is_load else restic(scene, count, length)}", flush=True)


if __name__ == "__main__":
    main()
