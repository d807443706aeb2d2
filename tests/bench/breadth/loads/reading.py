"""Reading streams without a consumer."""

from catalogue import load
from connection import Connection
from frames import entity, scatter
from rig import Rig

GET = "$JS.API.STREAM.MSG.GET.S"
DIRECT_GET = "$JS.API.DIRECT.GET.S"


def filled(rig: Rig, count: int, payload: int = 128, **config: object) -> Connection:
    """Returns the client of a stream with one message for each of `count` entities."""
    client = rig.stream(allow_direct=True, **config)
    client.store(count, entity, payload)
    return client


def times_of(client: Connection, count: int, wanted: int) -> list[str]:
    """Returns the times of `wanted` scattered messages among the first `count`."""
    sequences = [scatter(index, count) + 1 for index in range(wanted)]
    return [client.call("STREAM.MSG.GET.S", {"seq": sequence})["message"]["time"] for sequence in sequences]


@load(20_000, subject=GET)
@load(30_000, "direct", subject=DIRECT_GET)
@load(30_000, "memory", subject=DIRECT_GET, storage="memory")
@load(30_000, "encrypted", subject=DIRECT_GET, options='key: "a key for the bench"')
@load(60_000, "compressed", subject=DIRECT_GET, compression="s2")
def by_sequence(rig: Rig, count: int, subject: str, **config: object) -> None:
    client = filled(rig, count, **config)
    frames = client.requests(count, subject, lambda index: {"seq": scatter(index, count) + 1})
    rig.time_pump(client, frames, marker=b".created", in_flight=100)


@load(50_000, "last", field="last_by_subj", last_token="created")
@load(50_000, "last_with_wildcard", field="last_by_subj", last_token="*")
@load(50_000, "next", field="next_by_subj", last_token="created")
@load(50_000, "next_with_wildcard", field="next_by_subj", last_token="*")
def by_subject(rig: Rig, count: int, field: str, last_token: str) -> None:
    client = filled(rig, count)
    frames = client.requests(count // 10, DIRECT_GET, lambda index: {field: f"s.{scatter(index, count)}.{last_token}"})
    rig.time_pump(client, frames, marker=b".created", in_flight=100)


@load(100_000)
@load(100_000, "1k", payload=1000)
def by_time(rig: Rig, count: int, payload: int = 128) -> None:
    client = filled(rig, count, payload)
    times = times_of(client, count, count // 200)
    frames = client.requests(len(times), DIRECT_GET, lambda index: {"start_time": times[index]})
    rig.time_pump(client, frames * 4, marker=b".created", in_flight=100)


@load(100_000)
@load(100_000, "filtered", next_by_subj="s.*.created")
def batches(rig: Rig, count: int, **request: object) -> None:
    client = filled(rig, count)
    frames = client.requests(count // 500, DIRECT_GET, lambda index: {"seq": 500 * index + 1, "batch": 500, **request})
    # Each batch ends with one more message.
    rig.time_pump(client, frames, each=501, in_flight=4)


@load(20_000, "literal", last_token="created")
@load(20_000, "wildcard", last_token="*")
def last_of_ten_subjects(rig: Rig, count: int, last_token: str) -> None:
    client = filled(rig, count)

    def request(index: int) -> dict:
        return {"multi_last": [f"s.{10 * index + offset}.{last_token}" for offset in range(10)]}

    rig.time_pump(client, client.requests(count // 10, DIRECT_GET, request), each=11, in_flight=20)


@load(50_000)
def all_subjects(rig: Rig, count: int) -> None:
    client = filled(rig, count)
    with rig.timed(beside="s.beside"):
        for _ in range(3):
            assert len(client.call("STREAM.INFO.S", {"subjects_filter": "s.*.*"})["state"]["subjects"]) == count


@load(50_000)
def subjects_of_one_entity(rig: Rig, count: int) -> None:
    client = filled(rig, count)
    frames = client.requests(count // 20, "$JS.API.STREAM.INFO.S", lambda index: {"subjects_filter": f"s.{index}.>"})
    rig.time_pump(client, frames, marker=b'.created":1', in_flight=20)


@load(100_000)
def deleted_sequences(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.pump(client.requests(2, entity) * (count // 2))
    client.call("STREAM.PURGE.S", {"filter": entity(1)})
    with rig.timed(beside="s.beside"):
        for _ in range(20):
            assert len(client.call("STREAM.INFO.S", {"deleted_details": True})["state"]["deleted"]) >= count // 2 - 1
