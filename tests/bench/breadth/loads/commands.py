"""Commands that move many items, each after a raw client that does the same work."""

from catalogue import load
from frames import entity, event, key, publications
from loads.objects import CHUNK_BYTES, object_store, put_requests
from rig import BUCKET, Rig

from support.wait import wait_until


def lines(count: int) -> bytes:
    return b"".join(event(128, index) + b"\n" for index in range(count))


@load(100_000, "lines", words="pub s.a --send-on newline")
@load(100_000, "count", words="pub s.a {body} --count {count}")
def pub(rig: Rig, count: int, words: str) -> None:
    client = rig.core()
    frames = publications(count)
    with rig.raw_client():
        client.pump(frames, each=0)
    rig.time_command(words.format(body="x" * 128, count=count), lines(count))
    assert rig.home.monitor("/varz")["in_msgs"] >= 2 * count


@load(20_000, "lines", words="pub s.a -J --send-on newline")
@load(20_000, "count", words="pub s.a {body} -J --count {count}")
def pub_to_a_stream(rig: Rig, count: int, words: str) -> None:
    client = rig.stream()
    frames = client.requests(count)
    with rig.raw_client():
        client.pump(frames)
    rig.time_command(words.format(body="x" * 128, count=count), lines(count))
    assert client.stored("S") == 2 * count


@load(100_000, flags="")
@load(100_000, "raw", flags="--raw")
@load(100_000, "jsonl", flags="--output jsonl")
def sub(rig: Rig, count: int, flags: str) -> None:
    client = rig.core()
    reader = rig.connect().subscribe("s.>")
    frames = publications(count)
    with rig.raw_client():
        client.pump(frames, readers=[reader])
    reader.send(b"UNSUB 1\r\n")
    reader.flush()
    with rig.timed(), rig.command(f"sub s.> --count {count} {flags}") as output:
        wait_until("it has subscribed", lambda: rig.home.monitor("/subsz?subs=1&test=s.a").get("subscriptions_list"))
        client.pump(frames, each=0)
    assert output.read_bytes().count(b"\n") >= count


@load(50_000, "cat", words="stream cat S --raw")
@load(50_000, "export", words="stream export S")
@load(50_000, "search", words="stream search S user --raw")
@load(50_000, "sub", words="sub --stream S --all -T --raw")
def read_stream(rig: Rig, count: int, words: str) -> None:
    client = rig.stream(allow_direct=True)
    client.store(count, entity)
    with rig.raw_client():
        client.watch([client.ordered_request()], count)
    assert rig.time_command(words).count(b"\n") >= count


@load(20_000, "next", words="consumer next S C --raw")
@load(20_000, "sub", words="consumer sub S C --raw")
def consumer(rig: Rig, count: int, words: str) -> None:
    client = rig.stream()
    client.store(count)
    client.add_consumer("RAW")
    client.add_consumer("C")
    with rig.raw_client():
        client.pull(count, "RAW")
    assert rig.time_command(f"{words} --count {count}").count(b"\n") == count
    client.await_acknowledged()


@load(30_000)
def stream_import(rig: Rig, count: int) -> None:
    client = rig.stream()
    frames = client.requests(count, entity)
    with rig.raw_client():
        client.pump(frames)
    rig.run("stream export S --file exported")
    client.call("STREAM.PURGE.S")
    rig.time_command("stream import S exported")
    assert client.stored("S") == count


@load(20_000, "import", words="kv import COPY exported")
@load(20_000, "sync", words="kv sync B COPY")
def fill_bucket(rig: Rig, count: int, words: str) -> None:
    client = rig.bucket()
    client.add_stream("KV_COPY", ["$KV.COPY.>"], **BUCKET)
    frames = client.requests(count, key)
    with rig.raw_client():
        client.pump(frames)
        if "sync" in words:
            client.watch([client.ordered_request("KV_B")], count)
    rig.run("kv export B --file exported")
    rig.time_command(words)
    assert client.stored("KV_COPY") == count


@load(30_000, "export", words="kv export B")
@load(30_000, "ls", words="kv ls B --names", headers_only=True)
@load(30_000, "watch", words="kv watch B --count {count}")
def read_bucket(rig: Rig, count: int, words: str, **config: object) -> None:
    client = rig.bucket()
    client.store(count, key)
    request = client.ordered_request("KV_B", deliver_policy="last_per_subject", filter_subject="$KV.B.>", **config)
    with rig.raw_client():
        client.watch([request], count)
    assert rig.time_command(words.format(count=count)).count(b".name") == count


@load(5_000)
def kv_compact(rig: Rig, count: int) -> None:
    client = rig.bucket()
    deletions = client.requests(count, key, b"", {"KV-Operation": "DEL"})
    purges = client.requests(count, "$JS.API.STREAM.PURGE.KV_B", lambda index: {"filter": key(index)})
    client.pump(deletions)
    with rig.raw_client():
        reader = rig.connect()
        reader.watch([reader.ordered_request("KV_B", headers_only=True)], count)
        reader.close()
        client.pump(purges, in_flight=100)
    client.pump(deletions)
    rig.time_command("kv compact B --older-than 0s")
    assert client.stored("KV_B") == 0


@load(400)
def object_put(rig: Rig, count: int) -> None:
    client = object_store(rig)
    frames = put_requests(client, "raw", count, CHUNK_BYTES)
    with rig.raw_client():
        client.pump(frames)
    (rig.directory / "large").write_bytes(event(CHUNK_BYTES) * count)
    rig.time_command("object put O large")
    assert client.stored("OBJ_O") == 2 * (count + 1)


@load(400)
def object_get(rig: Rig, count: int) -> None:
    client = object_store(rig)
    content = event(CHUNK_BYTES) * count
    (rig.directory / "large").write_bytes(content)
    rig.run("object put O large")
    with rig.raw_client():
        client.watch([client.ordered_request("OBJ_O", filter_subject="$O.O.C.>")], count)
    assert rig.time_command("object get O large --output-file -") == content


@load(1_000)
def object_sync(rig: Rig, count: int) -> None:
    client = object_store(rig)
    frames = [frame for index in range(count) for frame in put_requests(client, f"raw{index}", 1, 4096)]
    with rig.raw_client():
        client.pump(frames)
    client.call("STREAM.PURGE.OBJ_O")
    (rig.directory / "files").mkdir()
    for index in range(count):
        (rig.directory / "files" / str(index)).write_bytes(event(4096, index))
    rig.time_command("object sync files O")
    assert client.stored("OBJ_O") == 2 * count


@load(30_000)
def backup_create(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.store(count, entity, 1000)
    with rig.raw_client():
        client.watch([client.ordered_request()], count)
    rig.time_command("backup create S backup")
    rig.run("backup validate backup")


@load(30_000)
def backup_restore(rig: Rig, count: int) -> None:
    client = rig.stream()
    frames = client.requests(count, entity, 1000)
    with rig.raw_client():
        client.pump(frames)
    rig.run("backup create S backup")
    client.call("STREAM.DELETE.S")
    rig.time_command("backup restore backup")
    assert client.stored("S") == count
