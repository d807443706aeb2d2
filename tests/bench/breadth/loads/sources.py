"""Mirrors and sources."""

from catalogue import load
from frames import KIB, entity, key
from loads.links import leafnode
from rig import BUCKET, Rig

TRANSFORM = {"src": "s.*.*", "dest": "t.{{wildcard(2)}}.{{wildcard(1)}}"}


@load(50_000, "mirror", mirror={"name": "S"})
@load(500, "mirror_of_large_messages", payload=64 * KIB, mirror={"name": "S"})
@load(100_000, "filtered_mirror", share=10, mirror={"name": "S", "filter_subject": "s.7.*"})
@load(40_000, "source", sources=[{"name": "S"}])
@load(40_000, "transformed_source", sources=[{"name": "S", "subject_transforms": [TRANSFORM]}])
@load(20_000, "replicated_mirror", replicas=3, mirror={"name": "S"})
def catch_up(rig: Rig, count: int, payload: int = 128, share: int = 1, replicas: int = 1, **config: object) -> None:
    client = rig.stream(replicas=replicas)
    client.pump(client.requests(10, entity, payload) * (count // 10))
    with rig.timed():
        client.add_stream("COPY", [], num_replicas=replicas, **config)
        client.await_stored("COPY", count // share)


@load(30_000, "mirror", mirror={"name": "S"})
@load(30_000, "source", sources=[{"name": "S"}])
def follow(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream()
    client.add_stream("COPY", [], **config)
    frames = client.requests(count)
    with rig.timed():
        client.pump(frames)
        client.await_stored("COPY", count)


@load(100)
def many_sources(rig: Rig, count: int) -> None:
    client = rig.jetstream()
    for index in range(count):
        client.add_stream(f"S{index}", [f"s.{index}.>"])
    client.pump(client.requests(count, entity) * 200)
    with rig.timed():
        client.add_stream("ALL", [], sources=[{"name": f"S{index}"} for index in range(count)])
        client.await_stored("ALL", 200 * count)


@load(20_000)
def mirror_of_a_bucket_with_gaps(rig: Rig, count: int) -> None:
    client = rig.bucket()
    client.store(2 * count, lambda index: key(index // 2))
    with rig.timed():
        client.add_stream("KV_COPY", [], mirror={"name": "KV_B"}, **BUCKET)
        client.await_stored("KV_COPY", count)


@load(30_000)
def mirror_in_another_domain(rig: Rig, count: int) -> None:
    hub, leaf = leafnode(rig, hub_config=rig.jetstream_block("domain: hub"), config=rig.jetstream_block("domain: leaf"))
    origin = rig.connect(hub)
    origin.add_stream()
    origin.store(count)
    client = rig.connect(leaf)
    client.await_interest_of(origin)
    with rig.timed():
        client.add_stream("COPY", [], mirror={"name": "S", "external": {"api": "$JS.hub.API"}})
        client.await_stored("COPY", count)
