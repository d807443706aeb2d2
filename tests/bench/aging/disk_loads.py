"""Loads whose reads, writes and waits must not grow with the data."""

import json
import time
from collections.abc import Iterator

from rig import MIB, Figure, Rig, api, fetch, settled, store

from support.files import files_below
from support.wait import wait_until

WINDOW_BYTES = 128 << 10


def lagging(rig: Rig, consumers: int = 4, fetches: int = 100) -> Iterator[Figure]:
    """Four consumers are behind at different places of 400 MB, and fetch 100 messages at a time."""
    client = rig.start()
    rig.stream(client, "S")
    messages = rig.scaled(400_000)
    store(client, [b"S.x"] * (messages + 100 * fetches), 1000)
    for number in range(consumers):
        start = 1 + number * messages // consumers
        rig.consumer(client, "S", f"C{number}", deliver_policy="by_start_sequence", opt_start_seq=start)
    client = rig.restart("S")
    before = rig.io_mib("rchar")
    for _ in range(fetches):
        for number in range(consumers):
            fetch(client, "S", f"C{number}", 100)
    yield Figure("read", rig.io_mib("rchar") - before, "MiB", consumers * fetches * (200_000 + WINDOW_BYTES) / MIB)


def lagging_many(rig: Rig) -> Iterator[Figure]:
    """The same with 1,000 consumers, which fetch twice."""
    return lagging(rig, rig.scaled(1000), 2)


def rare(rig: Rig) -> Iterator[Figure]:
    """A reader wants five events of one subject among 10 million."""
    client = rig.start()
    rig.stream(client, "S")
    others = [b"S.%d" % (number % 100_000) for number in range(rig.scaled(2_500_000))]
    for part in range(5):
        store(client, [b"S.rare0", b"S.rare1"] + (others if part < 4 else []), 20)
    for number, when in enumerate(["", " after a restart"]):
        if when:
            client = rig.restart("S")
        before = rig.io_mib("rchar")
        begin = time.monotonic()
        assert rig.reader(client, "S", f"R{number}", f"S.rare{number}") == 5
        fetch(client, "S", f"R{number}", 5, acknowledges=False)
        yield Figure("time" + when, 1000 * (time.monotonic() - begin), "ms", 20)
        yield Figure("read" + when, rig.io_mib("rchar") - before, "MiB", 2)


def bucket(rig: Rig) -> Iterator[Figure]:
    """A bucket of 400,000 keys gets 8 million puts. Every 10,000th is for a key that never changes again."""
    client = rig.start()
    rig.stream(client, "KV_B", max_msgs_per_subject=1, discard="new")
    keys = [b"KV_B.hot.%d" % number for number in range(400_000)]
    for turn in range(rig.scaled(20)):
        keys[::10_000] = [b"KV_B.cold.%d.%d" % (turn, number) for number in range(40)]
        store(client, keys, 50)
    goal = 2 * api(client, "STREAM.INFO.KV_B")["state"]["bytes"] / MIB
    yield Figure("blocks", settled(rig.blocks_mib, goal, 130), "MiB", goal)


def filtered(rig: Rig) -> Iterator[Figure]:
    """A consumer fetches one of 500 tenants from 300 MB, and then 20 are purged at once."""
    client = rig.start()
    rig.stream(client, "S")
    rig.stream(rig.client("b"), "OTHER")
    store(client, [b"S.%d.%d" % (number % 500, number % 3) for number in range(rig.scaled(150_000))], 2000)
    client = rig.restart("S")
    count = rig.consumer(client, "S", "C", filter_subject="S.7.*")["num_pending"]
    with rig.probe("wait beside the fetch", "S.probe") as wait:
        fetch(client, "S", "C", count)
    yield wait
    with rig.probe("wait of another account beside the purges", "$JS.API.STREAM.INFO.OTHER", "b") as wait:
        for tenant in range(20):
            client.publish("$JS.API.STREAM.PURGE.S", json.dumps({"filter": f"S.{tenant}.*"}), client.inbox)
        for _ in range(20):
            assert json.loads(client.wait_for("inbox").payload)["purged"] == count
    yield wait


def subjects(rig: Rig) -> Iterator[Figure]:
    """A stream with 2 million subjects writes its state. After a restart, clients want their last messages."""
    client = rig.start()
    rig.stream(client, "S", allow_direct=True, max_msgs_per_subject=5)
    groups = rig.scaled(2000)
    store(client, [b"S.k.%d.%d" % (number % groups, number) for number in range(1000 * groups)], 20)
    with rig.probe("wait beside checkpoints", "S.probe") as wait:
        for number in range(2400):
            store(client, [b"S.large.%d" % number], MIB // 8)
    yield wait
    client = rig.restart("S")
    with rig.probe("wait beside multi_last", "S.probe") as wait:
        too_many = client.request("$JS.API.DIRECT.GET.S", json.dumps({"multi_last": ["S.k.>"]}))
        assert too_many.header_block.startswith(b"NATS/1.0 413"), too_many
        client.publish("$JS.API.DIRECT.GET.S", json.dumps({"multi_last": ["S.k.7.*"]}), client.inbox)
        assert sum(1 for _ in iter(lambda: client.wait_for("inbox").payload, b"")) == 1000
    yield wait
    with rig.probe("wait beside a watcher", "S.probe") as wait:
        begin = time.monotonic()
        assert rig.reader(client, "S", "W", "S.k.>", deliver_policy="last_per_subject") == 1000 * groups
        start = Figure("start of the watcher", 1000 * (time.monotonic() - begin), "ms")
        fetch(client, "S", "W", 1000, acknowledges=False)
    yield from (wait, start)


def trickle(rig: Rig) -> Iterator[Figure]:
    """200 streams with a consumer each get a message every 4 s."""
    client = rig.start()
    streams = rig.scaled(200)
    for number in range(streams):
        rig.stream(client, f"S{number}")
        store(client, [b"S%d.x" % number] * 20_000, 20)
        rig.consumer(client, f"S{number}", "C", deliver_policy="new")

    def run(turns: int) -> float:
        before = rig.io_mib("write_bytes")
        begin = time.monotonic()
        for number in range(turns * streams):
            store(client, [b"S%d.x" % (number % streams)], 20)
            fetch(client, f"S{number % streams}", "C", 1)
            time.sleep(max(0, begin + 4 * (number + 1) / streams - time.monotonic()))
        return (rig.io_mib("write_bytes") - before) * 1024 / (turns * streams * rig.replicas)

    run(3)
    yield Figure("written for each message and server", run(8), "KiB", 30)


def deletion(rig: Rig) -> Iterator[Figure]:
    """The consumer is deleted that needs nine tenths of 2 million messages. The servers are killed right afterwards."""
    client = rig.start()
    rig.stream(client, "S", retention="interest")
    rig.consumer(client, "S", "all")
    rig.consumer(client, "S", "tenth", filter_subject="S.3")
    tenth = rig.scaled(200_000)
    store(client, [b"S.%d" % number for number in range(10)] * tenth, 20)
    begin = time.monotonic()
    api(client, "CONSUMER.DELETE.S.all")
    yield Figure("response", 1000 * (time.monotonic() - begin), "ms", 1000)
    client = rig.restart("S", killed=True)
    yield Figure("unneeded", settled(lambda: client.stored("S") - tenth, 0, 100), "messages", 0)
    assert client.stored("S") >= tenth
    wait_until("no server would repeat the removal", lambda: not files_below(rig.directory, "S/releasing"))


LOADS = [lagging, lagging_many, rare, bucket, filtered, subjects, trickle, deletion]
