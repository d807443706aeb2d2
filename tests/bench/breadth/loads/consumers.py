"""Consumers of each kind."""

from catalogue import load
from connection import ACK_SUBJECT, DELIVERY, Connection
from frames import KIB, SECOND, entity, publication, scatter
from loads.reading import filled, times_of
from rig import Rig

from support.wait import wait_until


def durable_requests(client: Connection, count: int, **config: object) -> list[bytes]:
    """Returns the requests for one consumer for each of `count` entities."""
    return [
        client.consumer_request(f"C{index}", durable_name=f"C{index}", filter_subject=entity(index), **config)
        for index in range(count)
    ]


@load(50_000)
@load(50_000, "memory", storage="memory")
@load(30_000, "work_queue", retention="workqueue")
@load(30_000, "interest", retention="interest")
@load(3_000, "one_at_a_time", batch=1)
@load(20_000, "replicated", replicas=3)
@load(10_000, "replicated_work_queue", replicas=3, retention="workqueue")
def pull(rig: Rig, count: int, batch: int = 500, **config: object) -> None:
    client = rig.stream(**config)
    client.add_consumer(max_ack_pending=10_000)
    client.store(count)
    with rig.timed():
        client.pull(count, batch=batch)
        client.await_acknowledged()
        client.await_stored("S", 0 if "retention" in config else count)


@load(100_000, "none", ack=None, ack_policy="none")
@load(50_000, "all", ack=b"+ACK", ack_policy="all")
@load(20_000, "terminate", ack=b"+TERM")
@load(20_000, "sampled", ack=b"+ACK", sample_freq="100%")
def acknowledge(rig: Rig, count: int, ack: bytes | None, **config: object) -> None:
    client = rig.stream()
    client.add_consumer(**config)
    client.store(count)
    with rig.timed():
        client.pull(count, ack=ack)
        client.await_acknowledged()


@load(20_000)
def confirmed_acknowledgements_out_of_order(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.add_consumer(max_ack_pending=-1, ack_wait=600 * SECOND)
    client.store(count)
    client.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", str(count), client.inbox)
    subjects = []
    while len(subjects) < count:
        subjects += ACK_SUBJECT.findall(client.read_lines())
    client.finish(0)
    rig.time_pump(client, client.requests(count, lambda index: subjects[scatter(index, count)].decode(), b"+ACK"))
    client.await_acknowledged()


@load(1_000)
def pull_large_messages(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.add_consumer()
    client.store(count, payload=64 * KIB)
    with rig.timed():
        client.pull(count, batch=50)
        client.await_acknowledged()


@load(50_000)
def pull_of_a_priority_group(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.add_consumer(priority_groups=["g"], priority_policy="overflow")
    client.store(count)
    with rig.timed():
        client.pull(count, group="g")
        client.await_acknowledged()


@load(20_000)
def pull_without_messages(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.add_consumer()
    frames = client.requests(count, "$JS.API.CONSUMER.MSG.NEXT.S.C", {"batch": 10, "no_wait": True})
    rig.time_pump(client, frames, marker=b"NATS/1.0 404", in_flight=100, accepts_errors=True)


@load(100_000, "one_subject", filters=["s.7.created"], share=100)
@load(100_000, "wildcard", filters=["s.7.*"], share=100)
@load(100_000, "fifty_subjects", filters=[entity(2 * index) for index in range(50)], share=2)
@load(100_000, "fifty_wildcards", filters=[f"s.{2 * index}.*" for index in range(50)], share=2)
def filtered(rig: Rig, count: int, filters: list[str], share: int) -> None:
    client = rig.stream()
    client.pump(client.requests(100, entity) * (count // 100))
    with rig.timed():
        for index in range(1 + share // 5):
            client.add_consumer(f"C{index}", filter_subjects=filters, ack_policy="none")
            client.pull(count // share, f"C{index}", ack=None)


@load(20_000, "after_nak", ack=b"-NAK", ack_wait=600 * SECOND)
@load(20_000, "after_delayed_nak", ack=b'-NAK {"delay":200000000}', ack_wait=600 * SECOND)
@load(20_000, "after_ack_wait", ack=None, ack_wait=SECOND // 2)
def redelivery(rig: Rig, count: int, ack: bytes | None, ack_wait: int) -> None:
    client = rig.stream()
    client.add_consumer(filter_subject="s.a", max_deliver=2, max_ack_pending=-1, ack_wait=ack_wait)
    client.store(count)
    with rig.timed("s.beside"):
        client.pull(2 * count, ack=ack)


@load(50_000)
@load(50_000, "queue_group", deliver_group="workers")
@load(50_000, "headers_only", headers_only=True)
def push(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream()
    client.store(count)
    client.add_consumer(deliver_subject="to.workers", **config)
    with rig.timed():
        client.send(f"SUB to.workers {config.get('deliver_group', '')} 1\r\n".encode())
        while client.counted < count:
            client.receive_deliveries()
        client.finish(count, DELIVERY)
        client.await_acknowledged()


@load(150_000)
@load(150_000, "compressed", compression="s2")
def ordered(rig: Rig, count: int, **config: object) -> None:
    client = rig.stream(**config)
    client.store(count)
    with rig.timed():
        client.watch([client.ordered_request()], count)


@load(5_000)
def live_fan_out(rig: Rig, count: int) -> None:
    client = rig.stream()
    reader = rig.connect()
    reader.watch([reader.ordered_request(flow_control=False) for _ in range(20)], 0)
    rig.time_pump(client, [publication("s.a", 128)] * count, marker=DELIVERY, readers=[reader], each=20, in_flight=200)


@load(500)
def publish_beside_filtered_consumers(rig: Rig, count: int) -> None:
    client = rig.stream(retention="interest")
    client.pump(durable_requests(client, count), in_flight=20)
    rig.time_pump(client, client.requests(count, entity) * 20)
    assert client.stored("S") == 20 * count


@load(500)
@load(50, "replicated", replicas=3)
def create_and_delete(rig: Rig, count: int, replicas: int = 1) -> None:
    client = filled(rig, 10 * count, replicas=replicas)
    creations = durable_requests(client, count)
    deletions = client.requests(count, lambda index: f"$JS.API.CONSUMER.DELETE.S.C{index}", b"")
    with rig.timed("s.beside"):
        client.pump(creations, in_flight=10)
        client.pump(deletions, in_flight=10)
    assert client.state()["consumer_count"] == 0


@load(300)
def update(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.pump(durable_requests(client, count), in_flight=20)
    frames = durable_requests(client, count, max_deliver=5) + durable_requests(client, count, max_deliver=7)
    rig.time_pump(client, frames, in_flight=10)
    assert client.call("CONSUMER.INFO.S.C0")["config"]["max_deliver"] == 7


@load(200)
def listing(rig: Rig, count: int) -> None:
    client = filled(rig, count)
    client.pump(durable_requests(client, count), in_flight=20)
    frames = client.requests(50, "$JS.API.CONSUMER.LIST.S", b"")
    rig.time_pump(client, frames, "s.beside", marker=b'"num_pending":1', each=count, in_flight=1)


@load(100_000)
@load(100_000, "1k", payload=1000)
def ephemeral_by_time(rig: Rig, count: int, payload: int = 128) -> None:
    client = filled(rig, count, payload)
    config = {"deliver_policy": "by_start_time", "mem_storage": True, "inactive_threshold": 300 * SECOND}
    times = times_of(client, count, count // 200)
    frames = [client.consumer_request(f"C{index}", opt_start_time=time, **config) for index, time in enumerate(times)]
    rig.time_pump(client, frames, in_flight=1)
    assert client.call("CONSUMER.INFO.S.C1")["num_pending"] >= count - scatter(1, count)


@load(50_000, "literal", last_token="created")
@load(50_000, "wildcard", last_token=">")
def ephemeral_for_one_entity(rig: Rig, count: int, last_token: str) -> None:
    client = filled(rig, count)
    filters = [f"s.{scatter(index, count)}.{last_token}" for index in range(count // 100)]
    with rig.timed("s.beside"):
        for subject in filters:
            client.watch([client.ordered_request(filter_subject=subject)], 1)


@load(500)
def inactive(rig: Rig, count: int) -> None:
    client = rig.stream()
    frames = [client.consumer_request(f"C{index}", inactive_threshold=SECOND // 5) for index in range(count)]
    with rig.timed("s.beside"):
        client.pump(frames, in_flight=10)
        wait_until("the consumers are deleted", lambda: client.state()["consumer_count"] == 0)


@load(50_000)
def delete_with_interest_retention(rig: Rig, count: int) -> None:
    client = rig.stream(retention="interest")
    client.add_consumer()
    client.store(count, entity)
    with rig.timed("s.beside"):
        client.call("CONSUMER.DELETE.S.C")
        wait_until("the messages are removed", lambda: client.state()["first_seq"] > count)
