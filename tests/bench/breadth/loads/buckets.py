"""Key-value buckets, with the requests that the client libraries send."""

import time

from catalogue import load
from connection import DELIVERY
from frames import KIB, key, publications, scatter
from rig import Rig

EXPECTED = "Nats-Expected-Last-Subject-Sequence"
GET = "$JS.API.DIRECT.GET.KV_B."


@load(50_000)
@load(50_000, "memory", storage="memory")
@load(20_000, "replicated", replicas=3)
def put_new_keys(rig: Rig, count: int, **config: object) -> None:
    client = rig.bucket(**config)
    rig.time_pump(client, client.requests(count, key))
    assert client.stored("KV_B") == count


@load(20_000)
@load(20_000, "history", max_msgs_per_subject=2)
@load(20_000, "memory", storage="memory")
@load(5_000, "4k", payload=4 * KIB)
def overwrite(rig: Rig, count: int, payload: int = 128, **config: object) -> None:
    client = rig.bucket(**config)
    client.store(count, key, payload)
    rig.time_pump(client, client.requests(count, lambda index: key(scatter(index, count)), payload) * 2)
    assert client.stored("KV_B") == count * config.get("max_msgs_per_subject", 1)


@load(40_000)
def overwrite_one_key_among_many(rig: Rig, count: int) -> None:
    client = rig.bucket()
    client.store(count, key)
    rig.time_pump(client, client.requests(count, key(0)))
    assert client.stored("KV_B") == count


@load(20_000)
@load(10_000, "replicated", replicas=3)
def create_and_update(rig: Rig, count: int, replicas: int = 1) -> None:
    client = rig.bucket(replicas=replicas)
    creations = client.requests(count, key, headers={EXPECTED: 0})
    updates = client.requests(count, key, headers=lambda index: {EXPECTED: index + 1})
    rig.time_pump(client, creations + updates, in_flight=500)
    assert client.state("KV_B")["last_seq"] == 2 * count


@load(30_000, "delete", headers={"KV-Operation": "DEL"})
@load(10_000, "purge", headers={"KV-Operation": "PURGE", "Nats-Rollup": "sub"})
def remove(rig: Rig, count: int, headers: dict) -> None:
    client = rig.bucket()
    client.store(count, key)
    rig.time_pump(client, client.requests(count, key, b"", headers))
    assert client.state("KV_B")["first_seq"] == count + 1


@load(40_000)
@load(4_000, "one_at_a_time", in_flight=1)
@load(20_000, "replicated", replicas=3)
def get(rig: Rig, count: int, in_flight: int = 100, replicas: int = 1) -> None:
    client = rig.bucket(replicas=replicas)
    client.store(count, key)
    rig.await_copies(count)
    frames = client.requests(count, lambda index: GET + key(scatter(index, count)), b"")
    rig.time_pump(client, frames, marker=b"Nats-Sequence", in_flight=in_flight)


@load(50_000)
def get_missing_keys(rig: Rig, count: int) -> None:
    client = rig.bucket()
    client.store(count // 10, key)
    frames = client.requests(count, lambda index: GET + key(count + index), b"")
    rig.time_pump(client, frames, marker=b"NATS/1.0 404", in_flight=100, accepts_errors=True)


@load(40_000, "keys", headers_only=True)
@load(40_000, "values")
@load(20_000, "with_history", history=3)
def watch_all(rig: Rig, count: int, history: int = 1, **config: object) -> None:
    client = rig.bucket(max_msgs_per_subject=history)
    client.pump(client.requests(count, key) * history)
    request = client.ordered_request("KV_B", deliver_policy="last_per_subject", filter_subject="$KV.B.*.*.*", **config)
    with rig.timed("$KV.B.beside"):
        client.watch([request], count)


@load(20_000, "history", last_token="name", policy="all", each=3)
@load(20_000, "watch", last_token="name", policy="last_per_subject", each=1)
@load(20_000, "watch_a_prefix", last_token=">", policy="last_per_subject", each=1)
def one_key(rig: Rig, count: int, last_token: str, policy: str, each: int) -> None:
    client = rig.bucket(max_msgs_per_subject=3)
    client.pump(client.requests(count, key) * 3)
    filters = [f"$KV.B.user.{scatter(index, count)}.{last_token}" for index in range(count // 50)]
    with rig.timed():
        for subject in filters:
            client.watch([client.ordered_request("KV_B", deliver_policy=policy, filter_subject=subject)], each)


@load(1_000)
@load(1_000, "staggered", pause_seconds=0.001)
def idle_watchers(rig: Rig, count: int, pause_seconds: float = 0) -> None:
    """Each watcher receives one heartbeat, five seconds after its start."""
    client = rig.bucket()
    requests = [client.ordered_request("KV_B", filter_subject=key(index)) for index in range(count)]
    step = 1 if pause_seconds else count
    for start in range(0, count, step):
        client.watch(requests[start : start + step], 0)
        time.sleep(pause_seconds)
    with rig.timed():
        client.count_to(count, b"Idle Heartbeat")


@load(1_000, "of_other_keys", offset=1_000_000, each=0)
@load(1_000, "of_one_key_each", offset=0, each=1)
def put_beside_watchers(rig: Rig, count: int, offset: int, each: int) -> None:
    client = rig.bucket(max_msgs_per_subject=64)
    watcher = rig.connect()
    filters = [f"$KV.B.user.{offset + index}.>" for index in range(count)]
    watcher.watch([watcher.ordered_request("KV_B", filter_subject=subject) for subject in filters], 0)
    frames = publications(count, key, reply=client.inbox) * 20
    with rig.timed():
        client.pump(frames, in_flight=100)
        watcher.count_to(each * len(frames), DELIVERY)
    watcher.finish(each * len(frames), DELIVERY)
