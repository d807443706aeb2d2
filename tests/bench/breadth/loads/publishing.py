"""Publishing to streams."""

from catalogue import load
from frames import KIB, MIB, entity, publication, publications
from rig import Rig

EXPECTED = "Nats-Expected-Last-Subject-Sequence"


@load(80_000)
@load(100_000, "memory", storage="memory")
@load(80_000, "compressed", compression="s2")
@load(60_000, "encrypted", options='key: "a key for the bench", cipher: aes')
@load(60_000, "transformed", subject_transform={"src": "s.*", "dest": "t.{{wildcard(1)}}"})
@load(30_000, "replicated", replicas=3)
def events(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream(**config)
    rig.time_pump(client, client.requests(count))
    assert client.stored("S") == count


@load(1_000)
@load(500, "compressed", compression="s2")
@load(300, "replicated", replicas=3)
def large_messages(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream(**config)
    rig.time_pump(client, client.requests(count, payload=64 * KIB))
    assert client.stored("S") == count


@load(3_000)
@load(1_000, "replicated", replicas=3)
def one_at_a_time(rig: Rig, count: int, replicas: int = 1) -> None:
    client = rig.stream(replicas=replicas)
    rig.time_pump(client, client.requests(count), in_flight=1)
    assert client.stored("S") == count


@load(80_000)
def without_acknowledgements(rig: Rig, count: int) -> None:
    client = rig.stream()
    # One request in a hundred keeps the publisher from running ahead of the stream.
    frames = [b"".join(publications(99) + client.requests(1))] * (count // 100)
    rig.time_pump(client, frames, in_flight=20)
    assert client.stored("S") == count


@load(50_000)
def distinct_subjects(rig: Rig, count: int) -> None:
    client = rig.stream()
    rig.time_pump(client, client.requests(count, entity))
    assert client.state()["num_subjects"] == count


@load(200)
def many_streams(rig: Rig, count: int) -> None:
    client = rig.jetstream()
    for index in range(count):
        client.add_stream(f"S{index}", [f"s.{index}.>"])
    rig.time_pump(client, client.requests(count, entity) * 200)
    assert client.stored("S0") == 200


@load(50_000, "unique", repeats=1)
@load(60_000, "repeated", repeats=4)
def message_ids(rig: Rig, count: int, repeats: int) -> None:
    client = rig.stream()
    rig.time_pump(client, client.requests(count, headers=lambda index: {"Nats-Msg-Id": f"id-{index // repeats}"}))
    assert client.stored("S") == count // repeats


@load(50_000)
def expected_sequence(rig: Rig, count: int) -> None:
    client = rig.stream()
    rig.time_pump(client, client.requests(count, headers=lambda index: {"Nats-Expected-Last-Sequence": index}))
    assert client.stored("S") == count


@load(10_000, "literal", last_token="created")
@load(10_000, "wildcard", last_token="*")
def expected_subject_sequence(rig: Rig, count: int, last_token: str) -> None:
    client = rig.stream()
    client.pump(client.requests(count, entity) * 5)

    def headers(index: int) -> dict:
        return {EXPECTED: 4 * count + index + 1, f"{EXPECTED}-Subject": f"s.{index}.{last_token}"}

    rig.time_pump(client, client.requests(count, lambda index: f"s.{index}.paid", headers=headers), in_flight=100)
    assert client.stored("S") == 6 * count


@load(50_000, "messages", max_msgs=1000)
@load(50_000, "bytes", max_bytes=MIB // 8)
@load(40_000, "per_subject", max_msgs_per_subject=10)
@load(50_000, "in_memory", max_msgs=1000, storage="memory")
def at_the_limit(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream(**config)
    rig.time_pump(client, client.requests(100, entity) * (count // 100))
    state = client.state()
    assert state["last_seq"] == count and state["messages"] <= 1000


@load(80_000)
def rejected_by_a_full_stream(rig: Rig, count: int) -> None:
    client = rig.stream(max_msgs=10, discard="new")
    client.store(10)
    rig.time_pump(client, client.requests(count), marker=b'"error"', accepts_errors=True)


@load(10_000)
def rollups(rig: Rig, count: int) -> None:
    client = rig.stream(allow_rollup_hdrs=True)
    client.pump(client.requests(count, entity) * 3)
    rig.time_pump(client, client.requests(count, entity, headers={"Nats-Rollup": "sub"}))
    assert client.stored("S") == count


@load(50_000)
def republished(rig: Rig, count: int) -> None:
    client = rig.stream(republish={"src": "s.>", "dest": "copy.>"})
    rig.time_pump(client, client.requests(count), readers=[client, rig.connect().subscribe("copy.>")])


@load(30_000)
def counters(rig: Rig, count: int) -> None:
    client = rig.stream(allow_msg_counter=True)
    rig.time_pump(client, client.requests(100, entity, b"", {"Nats-Incr": "+1"}) * (count // 100))
    assert f'"{count // 100 + 1}"' in client.request(entity(0), headers=[("Nats-Incr", "+1")]).payload.decode()


@load(2_000, "of_10", length=10)
@load(30_000, "of_500", length=500)
@load(5_000, "replicated", length=10, replicas=3)
def atomic_batches(rig: Rig, count: int, length: int, replicas: int = 1) -> None:
    client = rig.stream(allow_atomic=True, replicas=replicas)

    def batch(name: int) -> bytes:
        frames = publications(length - 1, headers=lambda at: {"Nats-Batch-Id": name, "Nats-Batch-Sequence": at + 1})
        commit = {"Nats-Batch-Id": name, "Nats-Batch-Sequence": length, "Nats-Batch-Commit": 1}
        return b"".join(frames) + publication("s.a", 128, client.inbox, commit)

    rig.time_pump(client, [batch(name) for name in range(count // length)], in_flight=8)
    assert client.stored("S") == count


@load(50_000)
def with_ttl(rig: Rig, count: int) -> None:
    client = rig.stream(allow_msg_ttl=True)
    rig.time_pump(client, client.requests(count, headers=lambda index: {"Nats-TTL": 600 + index % 3000}))
    assert client.stored("S") == count
