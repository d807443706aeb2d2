"""Counts how often a loop device is flushed for a publish or a confirmed acknowledgement that a client waits for,
and how many bytes it receives for each stored one.

On ext4 and XFS, the sync of a file that has grown flushes the device twice. A count of syncs does not show that.
The script needs root.

NATS_RS_BIN=target/release/nats-rs tests/.venv/bin/python tests/bench/device_flushes.py ext4|xfs
"""

import json
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from support.programs import OURS
from support.server import Server, Workspace

# Otherwise ext4 would write its tables during the count.
MKFS_FLAGS = {"ext4": ["-E", "lazy_itable_init=0,lazy_journal_init=0"], "xfs": []}
WARM_UP = 50
CHANGES = 500
FLUSHES_PER_CHANGE_MAX = 1.2
# For the work of timers, such as freeing the message journal. A slow machine has more of it for each change.
FLUSHES_PER_SECOND_MAX = 10
PAGE = 4096
# The journal is freed each second, and whenever it has this much.
JOURNAL_FREED_AT = 6 << 20


class Volume:
    """A new file system on a loop device."""

    def __init__(self, workspace: Workspace, kind: str) -> None:
        image = workspace.directory / "image"
        with image.open("wb") as file:
            file.truncate(1 << 30)
        subprocess.run([f"mkfs.{kind}", "-q", *MKFS_FLAGS[kind], image], check=True)
        self.path = workspace.directory / "volume"
        self.path.mkdir()
        subprocess.run(["mount", "-o", "loop", image, self.path], check=True)
        workspace.callback(subprocess.run, ["umount", "--lazy", self.path], check=True)
        self.device = Path(subprocess.check_output(["findmnt", "-no", "SOURCE", self.path], text=True).strip()).name

    def flushes(self) -> int:
        return int(Path(f"/sys/block/{self.device}/stat").read_text().split()[15])

    def written_bytes(self) -> int:
        subprocess.run(["sync", "--file-system", self.path], check=True)
        return int(Path(f"/sys/block/{self.device}/stat").read_text().split()[6]) * 512

    def is_flushed_once(self, name: str, change: Callable[[], None]) -> bool:
        for _ in range(WARM_UP):
            change()
        began, before = time.monotonic(), self.flushes()
        for _ in range(CHANGES):
            change()
        count, seconds = self.flushes() - before, time.monotonic() - began
        print(f"{name}: {count / CHANGES:.2f} flushes for each of {CHANGES} changes, in {seconds:.1f} s")
        return CHANGES <= count <= CHANGES * FLUSHES_PER_CHANGE_MAX + seconds * FLUSHES_PER_SECOND_MAX


def failed_loads(workspace: Workspace, volume: Volume, name: str, setting: str) -> list[str]:
    server = Server(workspace, OURS, name)
    server.configure(f'jetstream {{ store_dir: "{volume.path / name}"\n{setting} }}')
    server.start()
    client = server.nats()
    assert "error" not in client.api("STREAM.CREATE.S", {"name": "S"})
    consumer = {"stream_name": "S", "config": {"durable_name": "C", "ack_policy": "explicit"}}
    assert "error" not in client.api("CONSUMER.CREATE.S.C", consumer)

    def publish(size: int) -> None:
        assert "error" not in json.loads(client.request("S", b"x" * size).payload)

    def acknowledge() -> None:
        client.request(client.request("$JS.API.CONSUMER.MSG.NEXT.S.C", b"1").reply, b"+ACK")

    loads = {
        f"{name}, 128 bytes": lambda: publish(128),
        f"{name}, acknowledgement": acknowledge,
        f"{name}, 16 KiB": lambda: publish(16 << 10),
    }
    failed = [load for load, change in loads.items() if not volume.is_flushed_once(load, change)]
    server.stop()
    return failed


def is_written_twice_at_most(workspace: Workspace, volume: Volume, streams: int, sizes: list[int], rounds: int) -> bool:
    """Publishes one message to each stream in a round, and waits for their acknowledgements."""
    name = f"{streams}-streams-{max(sizes)}"
    server = Server(workspace, OURS, name)
    server.configure(f'max_payload: 2MB\njetstream {{ store_dir: "{volume.path / name}" }}')
    server.start()
    client = server.nats()
    for number in range(streams):
        assert "error" not in client.api(f"STREAM.CREATE.S{number}", {"name": f"S{number}"})

    def publish() -> int:
        for size in (sizes[index % len(sizes)] for index in range(rounds)):
            for number in range(streams):
                client.publish(f"S{number}", b"x" * size, client.inbox)
            assert all(b'"error"' not in client.wait_for("inbox").payload for _ in range(streams))
        return sum(client.api(f"STREAM.INFO.S{number}")["state"]["bytes"] for number in range(streams))

    # The files of the journal grow to their length.
    stored_before = publish()
    began, written_before, flushes_before = time.monotonic(), volume.written_bytes(), volume.flushes()
    stored = publish() - stored_before
    written, seconds = volume.written_bytes() - written_before, time.monotonic() - began
    syncs = min(volume.flushes() - flushes_before, streams * rounds)
    server.stop()
    # Freeing the journal syncs the block of each stream, as does the end of the count.
    block_syncs = streams * (seconds + stored / JOURNAL_FREED_AT + 1)
    allowed = 1.1 * stored if min(sizes) >= 1 << 20 else 2.25 * stored + PAGE * (2 * syncs + 4 * block_syncs)
    print(f"{streams} streams, {sizes} bytes: {written / stored:.2f} times the stored bytes, of {allowed / stored:.2f}")
    return written <= allowed


def main() -> None:
    with Workspace() as workspace:
        volume = Volume(workspace, sys.argv[1])
        failed = failed_loads(workspace, volume, "plain", "")
        failed += failed_loads(workspace, volume, "encrypted", "key: a-long-and-secret-key")
        mixes = [
            (1, [1024], 1000),
            (1, [30_000], 600),
            (1, [4000] * 5 + [20_000], 1200),
            (100, [4000], 50),
            (1, [1 << 20], 40),
        ]
        wasteful = [mix for mix in mixes if not is_written_twice_at_most(workspace, volume, *mix)]
        assert not failed, f"not one flush for a change: {failed}"
        assert not wasteful, f"too many bytes reach the device: {wasteful}"


if __name__ == "__main__":
    main()
