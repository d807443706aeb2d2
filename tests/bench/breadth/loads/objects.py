"""Object stores, with the requests that the client libraries send."""

from catalogue import load
from connection import Connection
from frames import KIB
from rig import Rig

CHUNK_BYTES = 128 * KIB


def object_store(rig: Rig, **config: object) -> Connection:
    return rig.stream("OBJ_O", "$O.O.>", allow_rollup_hdrs=True, allow_direct=True, discard="new", **config)


def put_requests(client: Connection, name: str, chunks: int, chunk_bytes: int) -> list[bytes]:
    info = {"name": name, "bucket": "O", "nuid": name, "size": chunks * chunk_bytes, "chunks": chunks}
    frames = client.requests(chunks, f"$O.O.C.{name}", chunk_bytes)
    return frames + client.requests(1, f"$O.O.M.{name}", info, {"Nats-Rollup": "sub"})


def small_objects(client: Connection, count: int) -> list[bytes]:
    return [frame for index in range(count) for frame in put_requests(client, f"o{index}", 1, 4 * KIB)]


@load(800)
@load(400, "encrypted", options='key: "a key for the bench"')
@load(200, "replicated", replicas=3)
def put_large(rig: Rig, count: int, **config: object) -> None:
    client = object_store(rig, **config)
    rig.time_pump(client, put_requests(client, "large", count, CHUNK_BYTES))
    assert client.stored("OBJ_O") == count + 1


@load(800)
def get_large(rig: Rig, count: int) -> None:
    client = object_store(rig)
    client.pump(put_requests(client, "large", count, CHUNK_BYTES))
    with rig.timed("$O.O.beside"):
        client.watch([client.ordered_request("OBJ_O", filter_subject="$O.O.C.large")], count)


@load(800)
def delete_large(rig: Rig, count: int) -> None:
    client = object_store(rig)
    for name in "kept", "large":
        client.pump(put_requests(client, name, count // 2, CHUNK_BYTES))
    with rig.timed("$O.O.beside"):
        assert client.call("STREAM.PURGE.OBJ_O", {"filter": "$O.O.C.large"})["purged"] == count // 2


@load(5_000)
def put_small(rig: Rig, count: int) -> None:
    client = object_store(rig)
    rig.time_pump(client, small_objects(client, count), in_flight=100)
    assert client.stored("OBJ_O") == 2 * count


@load(5_000)
def get_small(rig: Rig, count: int) -> None:
    client = object_store(rig)
    client.pump(small_objects(client, count))
    with rig.timed():
        for index in range(0, count, 10):
            assert client.request(f"$JS.API.DIRECT.GET.OBJ_O.$O.O.M.o{index}").payload
            client.watch([client.ordered_request("OBJ_O", filter_subject=f"$O.O.C.o{index}")], 1)


@load(5_000)
def delete_small(rig: Rig, count: int) -> None:
    client = object_store(rig)
    client.pump(small_objects(client, count))
    frames = client.requests(count // 5, "$JS.API.STREAM.PURGE.OBJ_O", lambda index: {"filter": f"$O.O.C.o{5 * index}"})
    rig.time_pump(client, frames, marker=b'"purged":1}', in_flight=1)


@load(5_000)
def listing(rig: Rig, count: int) -> None:
    client = object_store(rig)
    client.pump(small_objects(client, count))
    with rig.timed("$O.O.beside"):
        for _ in range(5):
            request = client.ordered_request("OBJ_O", filter_subject="$O.O.M.>", deliver_policy="last_per_subject")
            client.watch([request], count)
