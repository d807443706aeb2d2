"""Purges, deletions, and the timers of streams."""

import datetime
import time

from catalogue import load
from connection import Connection
from frames import SECOND, entity, key, scatter
from rig import Rig

from support.wait import wait_until

PURGE = "$JS.API.STREAM.PURGE.S"
BESIDE = "s.beside"
STEADY_RATE = 4000
# The update of the stream takes effect within this time.
LEAD_SECONDS = 0.1


def expire_from(client: Connection, stream: str, first_stored: float) -> None:
    """Lets the first message expire soon. With `max_age` from the start, a slow set-up would hide part of the work."""
    age = time.monotonic() - first_stored + LEAD_SECONDS
    client.update_stream(stream, max_age=int(age * SECOND), duplicate_window=SECOND // 10)


def await_removal(client: Connection, stream: str, sequence: int) -> None:
    wait_until("the messages are removed", lambda: client.state(stream)["first_seq"] > sequence)


@load(100_000, "all", request={}, share=1)
@load(100_000, "half_by_wildcard", request={"filter": "s.*.0"}, share=0.5)
@load(100_000, "all_but_the_last", request={"filter": "s.*.*", "keep": 1000}, share=0.9)
@load(100_000, "memory", request={"filter": "s.*.0"}, share=0.5, storage="memory")
@load(50_000, "replicated", request={"filter": "s.*.0"}, share=0.5, replicas=3)
def one_purge(rig: Rig, count: int, request: dict, share: float, **config: object) -> None:
    client = rig.stream(**config)
    client.store(count, lambda index: f"s.{index}.{index % 2}")
    with rig.timed(BESIDE):
        assert client.call("STREAM.PURGE.S", request)["purged"] >= share * count


@load(100_000, "subject", scope="sub")
@load(100_000, "stream", scope="all")
@load(100_000, "memory", scope="sub", storage="memory")
@load(50_000, "replicated", scope="sub", replicas=3)
def one_rollup(rig: Rig, count: int, scope: str, **config: object) -> None:
    client = rig.stream(allow_rollup_hdrs=True, **config)
    client.store(count, lambda index: f"s.{index % 2}")
    rig.time_pump(client, client.requests(1, "s.0", headers={"Nats-Rollup": scope}), BESIDE)
    assert client.call("STREAM.INFO.S", {"subjects_filter": "s.0"})["state"]["subjects"] == {"s.0": 1}


@load(50_000, "literal", last_token="created")
@load(50_000, "wildcard", last_token=">")
def purges_of_one_entity(rig: Rig, count: int, last_token: str) -> None:
    client = rig.stream()
    client.store(count, entity, 1000)
    frames = client.requests(count // 100, PURGE, lambda index: {"filter": f"s.{scatter(index, count)}.{last_token}"})
    rig.time_pump(client, frames, BESIDE, marker=b'"purged":1}', in_flight=1)


@load(100_000)
@load(50_000, "distinct_subjects", subject=entity)
def purges_up_to_a_sequence(rig: Rig, count: int, **message: object) -> None:
    client = rig.stream()
    client.store(count, **message)
    frames = client.requests(count // 100, PURGE, lambda index: {"seq": 100 * index + 101})
    rig.time_pump(client, frames, BESIDE, marker=b'"purged":100}', in_flight=1)


@load(50_000, share=10, no_erase=True)
@load(20_000, "erased", share=100, no_erase=False)
def deleted_messages(rig: Rig, count: int, share: int, no_erase: bool) -> None:
    client = rig.stream()
    client.store(count, entity)
    bodies = [{"seq": scatter(index, count) + 1, "no_erase": no_erase} for index in range(count // share)]
    rig.time_pump(client, client.requests(len(bodies), "$JS.API.STREAM.MSG.DELETE.S", bodies.__getitem__), in_flight=20)
    assert client.stored("S") == count - len(bodies)


@load(100_000, "messages", max_msgs=100)
@load(100_000, "per_subject", max_msgs_per_subject=1)
def lowered_limit(rig: Rig, count: int, **limit: object) -> None:
    client = rig.stream()
    client.pump(client.requests(count // 10, entity) * 10)
    with rig.timed(BESIDE):
        client.update_stream(**limit)
        await_removal(client, "S", count * 9 // 10)


@load(100_000)
@load(100_000, "memory", storage="memory")
@load(30_000, "replicated", replicas=3)
def expiry_together(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream(**config)
    frames = client.requests(count, entity)
    begin = time.monotonic()
    client.pump(frames)
    with rig.timed(BESIDE):
        expire_from(client, "S", begin)
        await_removal(client, "S", count)


@load(20_000)
def expiry_together_with_markers(rig: Rig, count: int) -> None:
    client = rig.bucket(allow_msg_ttl=True, subject_delete_marker_ttl=600 * SECOND)
    frames = client.requests(count, key)
    begin = time.monotonic()
    client.pump(frames)
    with rig.timed("$KV.B.beside"):
        expire_from(client, "KV_B", begin)
        await_removal(client, "KV_B", count)
    assert client.state("KV_B")["last_seq"] >= 2 * count


@load(6_000)
@load(6_000, "with_markers", allow_msg_ttl=True, subject_delete_marker_ttl=600 * SECOND, allow_rollup_hdrs=True)
def steady_expiry(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream(**config)
    frames = client.requests(count, entity)
    begin = time.monotonic()
    for index, frame in enumerate(frames):
        time.sleep(max(0, begin + index / STEADY_RATE - time.monotonic()))
        client.send(frame)
    client.count_to(count)
    client.finish(count)
    with rig.timed():
        expire_from(client, "S", begin)
        # Polling meanwhile would cost as much as the expiry.
        time.sleep(LEAD_SECONDS + count / STEADY_RATE)
        await_removal(client, "S", count)


@load(30_000)
def message_ttls(rig: Rig, count: int) -> None:
    """The publishing is timed too, because the first TTLs may end before it does."""
    client = rig.stream(allow_msg_ttl=True)
    frames = client.requests(count, entity, headers={"Nats-TTL": "1s"})
    with rig.timed(BESIDE):
        client.pump(frames)
        last = {"last_by_subj": entity(count - 1)}
        wait_until("the last message has expired", lambda: "error" in client.api("STREAM.MSG.GET.S", last))
    wait_until("only the bystander's subject is left", lambda: client.state()["num_subjects"] == 1)


@load(5_000)
def schedules(rig: Rig, count: int) -> None:
    client = rig.stream(allow_msg_schedules=True, allow_rollup_hdrs=True)
    due = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=0.7)
    headers = {"Nats-Schedule": f"@at {due:%Y-%m-%dT%H:%M:%S.%fZ}", "Nats-Schedule-Target": "s.due"}
    frames = client.requests(count, entity, headers=headers)
    with rig.timed(BESIDE):
        client.pump(frames)
        query = {"subjects_filter": "s.due"}
        wait_until(
            "all are due", lambda: client.call("STREAM.INFO.S", query)["state"].get("subjects") == {"s.due": count}
        )
