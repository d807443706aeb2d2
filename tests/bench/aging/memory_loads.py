"""Loads that must not fill the memory of a server."""

import json
from collections.abc import Iterator

from rig import MIB, Figure, Rig, bystander, fetch, in_threads, settled, store

from support.client import NatsClient
from support.programs import OURS
from support.slow_disk import slow_sync_environment
from support.wait import wait_until

LIMIT_MIB = 256


def quiet(rig: Rig, limit_mib: int | None = LIMIT_MIB) -> Iterator[Figure]:
    """20 streams that have each held 47 MiB get a small message every second."""
    client = rig.start(limit_mib)
    for number in range(20):
        rig.stream(client, f"S{number}")
        rig.consumer(client, f"S{number}", "C")

    def traffic(count: int, size: int) -> float:
        for number in range(20):
            store(client, [b"S%d.x" % number] * count, size)
            fetch(client, f"S{number}", "C", count)
        return rig.memory_mib("RssAnon")

    for _ in range(rig.scaled(12)):
        traffic(64, 64_000)
    yield Figure("peak", rig.memory_mib("VmHWM"), "MiB", limit_mib)
    yield Figure("heap afterwards", settled(lambda: traffic(1, 10), 40, 40), "MiB", 64)


def quiet_unlimited(rig: Rig) -> Iterator[Figure]:
    """The same without a limit."""
    return quiet(rig, None)


def flood(rig: Rig, streams: int, mib: int, size: int) -> int:
    """Publishes without waiting, with a connection for each stream. Returns the number of messages."""
    clients = [rig.client() for _ in range(streams)]
    count = MIB // (size + 20)

    def publish(number: int) -> None:
        chunk = b"PUB S%d.x %d\r\n%s\r\n" % (number, size, b"x" * size) * count
        for _ in range(mib):
            clients[number].transport.sendall(chunk)
        clients[number].flush()

    in_threads(publish, streams)
    return streams * mib * count


def after_flood(rig: Rig, streams: int, sent: int) -> Iterator[Figure]:
    # One that has been idle during the flood has not responded to PINGs.
    client = rig.client()

    def counts() -> list[int]:
        # The response is empty while a stream has no leader.
        responses = [client.request(f"S{number}.x").payload for number in range(streams)]
        return [json.loads(response)["seq"] if response else 0 for response in responses]

    wait_until("the streams accept messages", lambda: all(counts()))
    stored = sum(counts()) - 2 * streams
    yield Figure("peak", rig.memory_mib("VmHWM"), "MiB", LIMIT_MIB)
    yield Figure("dropped", max(0, sent - stored), "messages", 0)
    if rig.side == OURS:
        wait_until("no message is counted as waiting", lambda: not any(it["publishes"] for it in rig.budgets()))
        assert not any("Dropping messages" in server.log() for server in rig.servers)


def burst(rig: Rig, streams: int = 10, mib: int = 60, size: int = 16_000) -> Iterator[Figure]:
    """Ten publishers each send 60 MiB to a stream without waiting."""
    client = rig.start(LIMIT_MIB)
    for number in range(streams):
        rig.stream(client, f"S{number}")
    with bystander(client, "S0.x") as wait:
        sent = flood(rig, streams, rig.scaled(mib), size)
    yield wait
    yield from after_flood(rig, streams, sent)


def burst_wide(rig: Rig) -> Iterator[Figure]:
    """The same with 100 publishers and 10 MiB."""
    return burst(rig, 100, 10)


def burst_small(rig: Rig) -> Iterator[Figure]:
    """The same with 20 MiB in messages of 32 bytes."""
    return burst(rig, 10, 20, 32)


def slow_syncs(rig: Rig) -> Iterator[Figure]:
    """Four publishers each send 150 MiB without waiting, while a sync takes 3 s."""
    switch = rig.directory / "slow"
    client = rig.start(LIMIT_MIB, **slow_sync_environment(rig.directory, 3, switch))
    for number in range(4):
        rig.stream(client, f"S{number}")
    switch.touch()
    # When a queue is full, all wait for the sync that runs and for the next one.
    # The stream stores only 400 KB/s. With more than a quarter of its part, the bystander would wait like the flood.
    with bystander(client, "S0.x", 10, kilobytes=5) as wait:
        sent = flood(rig, 4, rig.scaled(150), 64_000)
    switch.unlink()
    yield wait
    yield from after_flood(rig, 4, sent)


def stall_pulls(rig: Rig, client: NatsClient, workers: int, count: int) -> list[NatsClient]:
    """Returns clients that have pulled `count` messages of 64 KB, and do not read them."""
    rig.stream(client, "S")
    store(client, [b"S.x"] * count, 64_000)
    stalled = [rig.client() for _ in range(workers)]
    for number, worker in enumerate(stalled):
        rig.consumer(client, "S", f"C{number}", ack_wait=600 * 10**9)
        worker.publish(f"$JS.API.CONSUMER.MSG.NEXT.S.C{number}", str(count), worker.inbox)
    return stalled


def stalled_pulls(rig: Rig) -> Iterator[Figure]:
    """20 clients each pull 50 MB and stop reading. Another one reads all."""
    client = rig.start(LIMIT_MIB)
    batches = rig.scaled(80)
    stall_pulls(rig, client, 20, 10 * batches)
    rig.consumer(client, "S", "healthy")
    for _ in range(batches):
        fetch(client, "S", "healthy", 10)
    yield Figure("peak", rig.memory_mib("VmHWM"), "MiB", LIMIT_MIB)


def huge(rig: Rig) -> Iterator[Figure]:
    """100 consumers are behind in 100 million messages of 32 bytes on a million subjects, beside a publisher."""
    client = rig.start(512)
    rig.stream(client, "S")
    subjects = [b"S.%d.%d" % (number % 100, number // 100) for number in range(rig.scaled(1_000_000))]
    for _ in range(100):
        store(client, subjects, 32)
    with rig.probe("wait beside the creation of consumers", "S.probe") as wait:
        for number in range(100):
            # Every tenth wants a hundredth of the subjects.
            subject = "" if number % 10 else f"S.{number}.*"
            start = {"deliver_policy": "by_start_sequence", "opt_start_seq": 1 + number * len(subjects) * 9 // 10}
            rig.consumer(client, "S", f"C{number}", filter_subject=subject, **start)
    yield wait
    with rig.probe("wait beside their fetches", "S.probe") as wait:
        for _ in range(rig.scaled(50)):
            for number in range(100):
                fetch(client, "S", f"C{number}", 1000)
    yield wait
    yield Figure("peak", rig.memory_mib("VmHWM"), "MiB", 512)
    client = rig.restart("S", killed=True)
    assert client.stored("S") >= 100 * len(subjects)
    yield Figure("peak of a start after a kill", rig.memory_mib("VmHWM"), "MiB", 512)


LOADS = [quiet, quiet_unlimited, burst, burst_wide, burst_small, slow_syncs, stalled_pulls, huge]
