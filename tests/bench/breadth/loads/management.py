"""Creating, changing, listing and restarting streams."""

from catalogue import load
from connection import Connection
from frames import entity
from rig import Rig


def stream_requests(client: Connection, verb: str, count: int, **config: object) -> list[bytes]:
    return client.requests(
        count,
        lambda index: f"$JS.API.STREAM.{verb}.S{index}",
        lambda index: {"name": f"S{index}", "subjects": [f"s.{index}.>"], **config},
    )


def with_streams(rig: Rig, count: int, replicas: int = 1) -> Connection:
    client = rig.jetstream(replicas)
    client.pump(stream_requests(client, "CREATE", count, num_replicas=replicas), in_flight=20)
    return client


@load(300)
@load(500, "memory", storage="memory")
@load(50, "replicated", replicas=3)
def create_streams(rig: Rig, count: int, replicas: int = 1, **config: object) -> None:
    client = rig.jetstream(replicas)
    rig.time_pump(client, stream_requests(client, "CREATE", count, num_replicas=replicas, **config), in_flight=10)
    assert client.call("STREAM.NAMES")["total"] == count


@load(200)
@load(100, "replicated", replicas=3)
def update_streams(rig: Rig, count: int, replicas: int = 1) -> None:
    client = with_streams(rig, count, replicas)
    frames = []
    for limit in 1000, 2000, 3000:
        frames += stream_requests(client, "UPDATE", count, num_replicas=replicas, max_msgs=limit)
    rig.time_pump(client, frames, in_flight=1)
    assert client.call("STREAM.INFO.S0")["config"]["max_msgs"] == 3000


@load(300)
@load(50, "replicated", replicas=3)
def delete_streams(rig: Rig, count: int, replicas: int = 1) -> None:
    client = with_streams(rig, count, replicas)
    client.store(count, entity)
    rig.time_pump(client, client.requests(count, lambda index: f"$JS.API.STREAM.DELETE.S{index}", b""), in_flight=10)
    assert client.call("STREAM.NAMES")["total"] == 0


@load(200)
@load(50, "replicated", replicas=3)
def list_streams(rig: Rig, count: int, replicas: int = 1) -> None:
    client = with_streams(rig, count, replicas)
    rig.time_pump(client, client.requests(50, "$JS.API.STREAM.LIST", b""), marker=b'"state"', each=count, in_flight=1)


@load(300)
def find_stream_by_subject(rig: Rig, count: int) -> None:
    client = with_streams(rig, count)
    frames = client.requests(count, "$JS.API.STREAM.NAMES", lambda index: {"subject": entity(index)})
    rig.time_pump(client, frames * 10, marker=b'"total":1,', in_flight=20)


@load(5_000, "stream", subject="$JS.API.STREAM.INFO.S")
@load(5_000, "consumer", subject="$JS.API.CONSUMER.INFO.S.C")
@load(5_000, "account", subject="$JS.API.INFO")
@load(3_000, "replicated_stream", subject="$JS.API.STREAM.INFO.S", replicas=3)
def info(rig: Rig, count: int, subject: str, replicas: int = 1) -> None:
    client = rig.stream(replicas=replicas)
    client.store(count, entity)
    client.add_consumer(filter_subject="s.*.created")
    rig.time_pump(client, client.requests(count, subject, b""), in_flight=20)


@load(100_000, "after_a_stop", is_killed=False)
@load(100_000, "after_a_kill", is_killed=True)
def restart(rig: Rig, count: int, is_killed: bool) -> None:
    rig.stream().store(count, entity)
    if is_killed:
        rig.home.kill()
    else:
        rig.home.stop()
    with rig.timed():
        rig.home.start()
        assert rig.connect().stored("S") == count


@load(300)
def restart_with_many_streams(rig: Rig, count: int) -> None:
    with_streams(rig, count).store(count, entity)
    rig.home.stop()
    with rig.timed():
        rig.home.start()
        assert rig.connect().call("STREAM.NAMES")["total"] == count


@load(50_000)
def add_replicas(rig: Rig, count: int) -> None:
    client = rig.jetstream(3)
    client.add_stream()
    client.store(count, entity)
    with rig.timed():
        client.update_stream(num_replicas=3)
        rig.await_copies(count)
