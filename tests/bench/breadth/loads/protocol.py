"""The client protocol on one server, without JetStream."""

from catalogue import load
from credentials import Authority
from frames import KIB, entity, publications
from rig import Rig

TWO_ACCOUNTS = """accounts {
  A { users: [{ user: a, password: p }], exports: [{ %s: "s.>" }] }
  B { users: [{ user: b, password: p }], imports: [{ %s: { account: A, subject: "s.>" } }] }
}"""


@load(1_000_000)
def publish_to_nobody(rig: Rig, count: int) -> None:
    client = rig.core()
    rig.time_pump(client, publications(count), each=0)
    assert rig.home.monitor("/varz")["in_msgs"] >= count


@load(600_000, "tiny", payload=8)
@load(500_000)
@load(10_000, "16k", payload=16 * KIB)
@load(200, "1m", payload=1024 * KIB)
@load(400_000, "headers", headers={"Trace-Id": "4bf92f3577b34da6", "Content-Type": "application/json"})
@load(100_000, "distinct_subjects", subject=entity)
def deliver(rig: Rig, count: int, **message: object) -> None:
    client = rig.core()
    rig.time_pump(client, publications(count, **message), readers=[rig.connect().subscribe("s.>")])


@load(300_000)
@load(5_000, "16k", payload=16 * KIB)
def deliver_with_tls(rig: Rig, count: int, payload: int = 128) -> None:
    authority = Authority(rig.directory / "tls")
    client = rig.core(authority.block(), tls=authority.client())
    reader = rig.connect(tls=authority.client()).subscribe("s.>")
    rig.time_pump(client, publications(count, payload=payload), readers=[reader])


@load(5_000)
def one_at_a_time(rig: Rig, count: int) -> None:
    client = rig.core()
    rig.time_pump(client, publications(count), in_flight=1, readers=[rig.connect().subscribe("s.>")])


@load(15_000)
def fan_out(rig: Rig, count: int) -> None:
    client = rig.core()
    rig.time_pump(client, publications(count), readers=[rig.connect().subscribe("s.>") for _ in range(50)])


@load(300_000)
def queue_group(rig: Rig, count: int) -> None:
    client = rig.core()
    rig.time_pump(client, publications(count), readers=[rig.connect().subscribe_all(["s.* workers"] * 100)])


@load(30_000, "literal", pattern="s.{}.created")
@load(30_000, "wildcard", pattern="*.{}.>")
def one_of_many_subscriptions(rig: Rig, count: int, pattern: str) -> None:
    client = rig.core()
    reader = rig.connect().subscribe_all([pattern.format(index) for index in range(count)])
    rig.time_pump(client, publications(count, entity) * 3, readers=[reader])


@load(50_000, "distinct", pattern="s.{}.*")
@load(20_000, "same_subject", pattern="s.a")
@load(10_000, "same_queue", pattern="s.a workers")
def subscribe_and_unsubscribe(rig: Rig, count: int, pattern: str) -> None:
    client = rig.core()
    removals = [b"UNSUB %d\r\n" % (index + 1) for index in range(count)]
    with rig.timed():
        client.subscribe_all([pattern.format(index) for index in range(count)])
        peak = rig.home.monitor("/varz")["subscriptions"]
        client.pump(removals, each=0)
    assert peak - rig.home.monitor("/varz")["subscriptions"] >= count


@load(40_000)
def subscription_for_one_message(rig: Rig, count: int) -> None:
    frames = [b"SUB s.%d %d\r\nUNSUB %d 1\r\nPUB s.%d 2\r\nok\r\n" % ((index,) * 4) for index in range(count)]
    rig.time_pump(rig.core(), frames)


@load(150_000)
def requests(rig: Rig, count: int) -> None:
    client = rig.core()
    responder = rig.connect().subscribe("s.>")
    with rig.timed():
        client.ask(client.requests(count), responder)


@load(300_000)
@load(100_000, "distinct_subjects", subject=entity)
def no_responders(rig: Rig, count: int, **message: object) -> None:
    client = rig.core()
    rig.time_pump(client, client.requests(count, **message), marker=b"NATS/1.0 503", accepts_errors=True)


@load(500_000)
def verbose(rig: Rig, count: int) -> None:
    rig.time_pump(rig.core(verbose=True), publications(count), marker=b"+OK")


@load(200_000, "tokens", target='"t.{{wildcard(2)}}.{{wildcard(1)}}"')
@load(200_000, "partition", target='"t.{{partition(16,1)}}.{{wildcard(1)}}.{{wildcard(2)}}"')
@load(200_000, "weighted", target='[{ dest: "t.a.$1.$2", weight: 70 }, { dest: "t.b.$1.$2", weight: 30 }]')
def mapping(rig: Rig, count: int, target: str) -> None:
    client = rig.core(f'mappings {{ "s.*.*": {target} }}')
    frames = publications(100, entity) * (count // 100)
    rig.time_pump(client, frames, readers=[rig.connect().subscribe("t.>")])


@load(300_000)
def stream_import(rig: Rig, count: int) -> None:
    client = rig.core(TWO_ACCOUNTS % ("stream", "stream"), **{"user": "a", "pass": "p"})
    reader = rig.connect(**{"user": "b", "pass": "p"}).subscribe("s.>")
    rig.time_pump(client, publications(count), readers=[reader])


@load(30_000)
def service_import(rig: Rig, count: int) -> None:
    client = rig.core(TWO_ACCOUNTS % ("service", "service"), **{"user": "b", "pass": "p"})
    responder = rig.connect(**{"user": "a", "pass": "p"}).subscribe("s.>")
    with rig.timed():
        client.ask(client.requests(count), responder)


@load(100_000)
def permissions(rig: Rig, count: int) -> None:
    denied = [f"s.*.secret{index}" for index in range(100)]
    rules = f"{{ allow: ['s.>', '_INBOX.>'], deny: {denied} }}"
    user = f"{{ user: a, password: p, permissions {{ publish: {rules}, subscribe: {rules} }} }}"
    client = rig.core(f"authorization {{ users: [{user}] }}", **{"user": "a", "pass": "p"})
    rig.time_pump(client.subscribe("s.>"), publications(count, entity))


@load(10_000)
def traced_messages(rig: Rig, count: int) -> None:
    client = rig.core()
    frames = publications(count, headers={"Nats-Trace-Dest": "trace"})
    rig.time_pump(client, frames, readers=[rig.connect().subscribe("trace")], in_flight=100)
