"""The monitoring port, and the requests and events of the system account."""

from catalogue import load
from frames import entity
from loads.consumers import durable_requests
from loads.management import with_streams
from rig import Rig

SYSTEM_ACCOUNT = """
    accounts { SYS { users: [{ user: sys, password: p }] }, APP { users: [{ user: app, password: p }] } }
    system_account: SYS
    no_auth_user: app
"""
SYSTEM_USER = {"user": "sys", "pass": "p"}
REPEATS = 20


@load(500, "varz", path="/varz", field="server_id")
@load(500, "healthz", path="/healthz", field="status")
@load(500, "jsz", path="/jsz", field="streams")
def small_page(rig: Rig, count: int, path: str, field: str) -> None:
    rig.stream()
    with rig.timed():
        for _ in range(count):
            assert rig.home.monitor(path)[field]


@load(1_000, query="")
@load(1_000, "sorted_with_subscriptions", query="&sort=bytes_to&subs=detail")
@load(1_000, "closed", query="&state=closed")
def connz(rig: Rig, count: int, query: str) -> None:
    rig.server()
    for index in range(count):
        client = rig.connect().subscribe(entity(index))
        if "closed" in query:
            client.close()
    with rig.timed():
        for _ in range(REPEATS):
            assert len(rig.home.monitor(f"/connz?limit={count}{query}")["connections"]) == count


@load(20_000, "first_page", query="limit=100", listed=100)
@load(20_000, "matching", query="test=s.7.created", listed=1)
def subsz(rig: Rig, count: int, query: str, listed: int) -> None:
    rig.core().subscribe_all([entity(index) for index in range(count)])
    with rig.timed():
        for _ in range(REPEATS):
            assert len(rig.home.monitor(f"/subsz?subs=1&{query}")["subscriptions_list"]) == listed


@load(200, "jsz", path="/jsz?streams=true&config=true", field="account_details")
@load(200, "healthz", path="/healthz", field="status")
def many_streams(rig: Rig, count: int, path: str, field: str) -> None:
    with_streams(rig, count)
    with rig.timed(entity(0)):
        for _ in range(REPEATS):
            assert rig.home.monitor(path)[field]


@load(500)
def many_consumers(rig: Rig, count: int) -> None:
    client = rig.stream()
    client.pump(durable_requests(client, count), in_flight=20)
    with rig.timed("s.beside"):
        for _ in range(REPEATS):
            [account] = rig.home.monitor("/jsz?consumers=true&config=true")["account_details"]
            assert len(account["stream_detail"][0]["consumer_detail"]) == count


@load(2_000)
def accstatz(rig: Rig, count: int) -> None:
    rig.server("accounts {\n" + "".join(f"A{index} {{}}\n" for index in range(count)) + "}")
    with rig.timed():
        for _ in range(REPEATS):
            assert len(rig.home.monitor("/accstatz?unused=1")["account_statz"]) >= count


@load(2_000, "ping", subject="$SYS.REQ.SERVER.PING")
@load(2_000, "varz", subject="$SYS.REQ.SERVER.PING.VARZ")
@load(2_000, "connz", subject="$SYS.REQ.SERVER.PING.CONNZ")
@load(5_000, "user_info", subject="$SYS.REQ.USER.INFO")
def system_request(rig: Rig, count: int, subject: str) -> None:
    client = rig.core(SYSTEM_ACCOUNT, **SYSTEM_USER)
    rig.time_pump(client, client.requests(count, subject, b""), in_flight=10)


@load(1_000)
def connection_events(rig: Rig, count: int) -> None:
    reader = rig.core(SYSTEM_ACCOUNT, **SYSTEM_USER)
    reader.subscribe_all(["$SYS.ACCOUNT.APP.CONNECT", "$SYS.ACCOUNT.APP.DISCONNECT"])
    with rig.timed():
        for _ in range(count):
            rig.connect().close()
        reader.count_to(2 * count)
    reader.finish(2 * count)
