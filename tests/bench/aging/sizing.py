"""What a server and each stream, consumer, message and subject cost: the figures of docs/guide/sizing.md."""

import time
from collections.abc import Iterator

from rig import MIB, Figure, Rig, fetch, store

# Idle streams free their buffers after 35 s, and the allocator returns them 10 s later.
REST_SECONDS = 50


def in_use(rig: Rig) -> Iterator[Figure]:
    """The memory of a server with one stream, after a worker has received 10,000 messages one at a time."""
    client = rig.start()
    rig.stream(client, "S")
    rig.consumer(client, "S", "C")
    for _ in range(rig.scaled(10_000)):
        store(client, [b"S.x"], 128)
        fetch(client, "S", "C", 1)
    yield Figure("resident", rig.memory_mib("VmRSS"), "MiB")
    yield Figure("anonymous", rig.memory_mib("RssAnon"), "MiB")


def sizing(rig: Rig) -> Iterator[Figure]:
    """The growth of the heap, and of the disk without the Raft log and the journal, after a rest."""
    client = rig.start()
    totals: list[tuple[float, int, int]] = []

    def measure() -> None:
        time.sleep(REST_SECONDS)
        files = list(rig.servers[0].directory.glob("js/*/A/**/*"))
        totals.append((rig.memory_mib("RssAnon") * MIB, sum(it.stat().st_blocks * 512 for it in files), len(files)))

    def growth(name: str, count: int) -> Iterator[Figure]:
        measure()
        for unit, before, after in zip(["B of memory", "B of disk", "files"], *totals[-2:], strict=True):
            yield Figure(name, (after - before) / count, unit)

    for name, storage in ("FILE", "file"), ("KEYS", "file"), ("MEMO", "memory"):
        rig.stream(client, name, storage=storage)
        store(client, [name.encode() + b".12345"] * 10_000, 128)
    measure()
    for number in range(1000):
        rig.stream(client, f"S{number}")
        store(client, [b"S%d.x" % number], 128)
    yield from growth("stream", 1000)
    for number in range(2000):
        rig.consumer(client, f"S{number // 2}", f"C{number}")
        fetch(client, f"S{number // 2}", f"C{number}", 1, acknowledges=False)
    yield from growth("consumer", 2000)
    store(client, [b"FILE.12345"] * 3_000_000, 128)
    yield from growth("message in files", 3_000_000)
    store(client, [b"MEMO.12345"] * 1_000_000, 128)
    yield from growth("message in memory", 1_000_000)
    store(client, [b"KEYS.%05x" % number for number in range(1_000_000)], 128)
    yield from growth("message in files on its own subject", 1_000_000)
