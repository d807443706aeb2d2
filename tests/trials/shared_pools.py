"""One account fills a shared pool, and another still does its work. Also what else the memory budget must notice.

NATS_RS_BIN=… tests/trials/shared_pools.py [PART_OF_A_NAME]
"""

import dataclasses
import itertools
import json
import os
import resource
import sys
from collections.abc import Callable
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from suites.mqtt import packets
from support.client import NatsClient, open_socket
from support.programs import OURS
from support.server import HOST, HTTP, Server, Workspace
from support.size import is_long
from support.wait import wait_until

# No password matches it, and the first check outlasts the test.
ENDLESS_HASH = "$2a$24$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"
# Large things fill a pool with few requests.
LONG = "x" * 60_000
HOUR = 3600
NUMBERS = itertools.count()

# Takes one more piece of a pool for an account, and returns whether there was room.
Take = Callable[[], bool]


def start(workspace: Workspace, jetstream: str = "memory_budget: 128MB") -> Server:
    server = Server(workspace, OURS)
    server.mqtt_port = workspace.reserve_port()
    accounts = "".join(
        f"""{name} {{
          jetstream: enabled
          users: [
            {{ user: {name}, password: p }}
            {{ user: {name}_worker, password: p, permissions: {{ allow_responses: true }} }}
            {{ user: {name}_slow, password: "{ENDLESS_HASH}" }}
          ]
          imports: [{{ service: {{ account: shop, subject: "price.{name}" }} }}]
        }}
        """
        for name in ("busy", "quiet")
    )
    server.configure(f"""
        max_control_line: 64KB
        write_deadline: "1h"
        authorization {{ timeout: 1000 }}
        mqtt {{ listen: "{HOST}:{server.mqtt_port}" }}
        jetstream {{ store_dir: "$STORE", {jetstream} }}
        accounts {{
          {accounts}
          shop {{
            users: [{{ user: shop, password: p }}]
            exports: [{{ service: "price.*", response_threshold: "1h" }}]
          }}
        }}""")
    server.start()
    return server


def connect(server: Server, user: str) -> NatsClient:
    return server.nats(user=user, **{"pass": "p"})


def add_stream(client: NatsClient, name: str, **config: object) -> None:
    response = client.api(f"STREAM.CREATE.{name}", {"name": name, "subjects": [name], **config})
    assert "error" not in response, response


def is_accepted(response: bytes) -> bool:
    return not response or "error" not in json.loads(response)


def open_requests(server: Server, client: NatsClient, service: NatsClient, subject: str) -> Take:
    """Each piece is ten requests without a response."""
    client.subscribe(f"{LONG}.*")
    service.subscribe(subject)

    def refusals() -> int:
        return sum(
            it["total"] for it in server.monitor("/varz?symptoms=1")["symptoms"] if it["reason"] == "too_many_replies"
        )

    def take() -> bool:
        before = refusals()
        for _ in range(10):
            client.publish(subject, reply=f"{LONG}.{next(NUMBERS)}")
        client.flush()
        service.flush()
        service.early.clear()
        return refusals() == before

    return take


def reply_routes(server: Server, account: str) -> Take:
    return open_requests(server, connect(server, account), connect(server, "shop"), f"price.{account}")


def response_permits(server: Server, account: str) -> Take:
    return open_requests(server, connect(server, account), connect(server, f"{account}_worker"), "work")


def message_ids(server: Server, account: str) -> Take:
    client = connect(server, account)
    add_stream(client, "S", storage="memory", max_msgs=1, duplicate_window=HOUR * 10**9)
    return lambda: is_accepted(client.request("S", headers=[("Nats-Msg-Id", f"{LONG}{next(NUMBERS)}")]).payload)


def message_ids_beside_reserved_memory(server: Server, account: str) -> Take:
    if account == "busy":
        return message_ids(server, account)
    client = connect(server, account)
    add_stream(client, "S", storage="memory", max_bytes=64 << 20)
    return lambda: is_accepted(client.request("S", bytes(500_000)).payload)


def atomic_batches(server: Server, account: str, payload: bytes = b"") -> Take:
    client = connect(server, account)
    add_stream(client, "S", allow_atomic=True)
    return lambda: is_accepted(
        client.request("S", payload, [("Nats-Batch-Id", next(NUMBERS)), ("Nats-Batch-Sequence", 1)]).payload
    )


def bytes_of_batches(server: Server, account: str) -> Take:
    return atomic_batches(server, account, bytes(1_000_000))


def fast_batches(server: Server, account: str) -> Take:
    client = connect(server, account).subscribe("fast.>")
    add_stream(client, "S", allow_batched=True, storage="memory")

    def take() -> bool:
        batch = f"fast.b{next(NUMBERS)}."
        client.publish("S", reply=f"{batch}10.ok.1.0.$FI")
        while not (response := client.receive()).subject.startswith(batch):
            pass
        return is_accepted(response.payload)

    return take


def delayed_wills(server: Server, account: str) -> Take:
    will = packets.Will("w", properties={"will_delay": HOUR, "user": [("k", LONG)] * 16})

    def take() -> bool:
        device = server.workspace.enter_context(open_socket(HOST, server.mqtt_port))
        device.sendall(
            packets.connect(f"c{next(NUMBERS)}", 5, False, will=will, user=account, password="p", session_expiry=HOUR)
        )
        with device.makefile("rb") as connack:
            return connack.read(4)[3] == 0

    return take


def logins(server: Server, account: str) -> Take:
    """Each piece is 50 logins, which count with the bytes that follow them."""
    inside = connect(server, account)
    login = f'CONNECT {{"user":"{account}_slow","pass":"p"}}\r\nPUB a 100000\r\n{LONG}'.encode()

    def closed() -> list[bytes]:
        with HTTP.open(f"http://{HOST}:{server.monitor_port}/metrics") as metrics:
            return [line for line in metrics if line.startswith(b"natsrs_unauthenticated_closed")]

    def take() -> bool:
        before = closed()
        assert before
        for _ in range(50):
            device = server.workspace.enter_context(open_socket(HOST, server.nats_port))
            device.recv(10_000)
            device.sendall(login)
            # The only network thread reads this login before it accepts the next connection.
            inside.flush()
        return closed() == before

    return take


@dataclasses.dataclass
class Pool:
    join: Callable[[Server, str], Take]
    # The pieces that the first account gets, and those that the second must get then.
    pieces: range
    needed: int
    jetstream: str = "memory_budget: 128MB"


def batch_limits(count: int) -> str:
    batch = f'max_inflight_total: {count}, max_inflight_per_stream: 1000, timeout: "1h"'
    return f"max_memory_store: 1MB, limits {{ batch {{ {batch} }} }}"


POOLS = [
    Pool(reply_routes, range(55, 57), 13),
    Pool(response_permits, range(55, 57), 13),
    Pool(message_ids_beside_reserved_memory, range(440, 600), 100),
    Pool(atomic_batches, range(32, 33), 8, batch_limits(32)),
    Pool(fast_batches, range(32, 33), 8, batch_limits(32)),
    Pool(logins, range(30, 165), 7, "memory_budget: 1GB"),
]
if is_long():
    # A sample has the unit tests in stream_memory.rs, and the same pool beside reserved memory.
    POOLS.append(Pool(message_ids, range(1250, 1570), 70))
    # A sample has the unit test in offline_memory.rs, and delayed_wills_count_for_the_memory_of_their_account of MQTT.
    POOLS.append(Pool(delayed_wills, range(227, 247), 15, "max_memory_store: 1MB"))
    POOLS.append(Pool(bytes_of_batches, range(930, 941), 60, batch_limits(1000)))


def a_full_pool_leaves_room(workspace: Workspace, pool: Pool) -> None:
    server = start(workspace, pool.jetstream)
    busy, quiet = pool.join(server, "busy"), pool.join(server, "quiet")
    pieces = next((count for count in range(pool.pieces.stop) if not busy()), None)
    assert pieces in pool.pieces, f"the first account gets {pieces} pieces"
    for number in range(pool.needed):
        assert quiet(), f"the second account gets only {number} pieces"


def a_backup_waits_for_memory(workspace: Workspace) -> None:
    server = start(workspace)
    client, receiver = connect(server, "busy"), connect(server, "busy").subscribe("backup")
    add_stream(client, "S")
    for _ in range(30):
        assert is_accepted(client.request("S", os.urandom(1_000_000)).payload)
    assert "error" not in client.api("STREAM.SNAPSHOT.S", {"deliver_subject": "backup", "window_size": 32 << 20})
    wait_until("the backup waits", lambda: "waits for clients that do not read" in server.log())
    assert server.monitor("/varz")["jetstream"]["memory_budget"]["deliveries"] < 10_000_000
    while (piece := receiver.receive()).payload:
        pass
    assert piece.header_block.startswith(b"NATS/1.0 204"), piece


def an_ecs_task_without_a_visible_limit_is_logged(workspace: Workspace) -> None:
    with mock.patch.dict(os.environ, ECS_CONTAINER_METADATA_URI_V4="unused"):
        server = start(workspace, "")
    source = server.monitor("/varz")["jetstream"]["memory_budget"]["source"]
    assert ("ECS task is not known" in server.log()) == (source == "machine"), source


os.environ["GOMAXPROCS"] = "1"
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
tests = [(pool.join.__name__, a_full_pool_leaves_room, [pool]) for pool in POOLS]
tests += [
    (test.__name__, test, []) for test in (a_backup_waits_for_memory, an_ecs_task_without_a_visible_limit_is_logged)
]
for name, test, arguments in tests:
    if "".join(sys.argv[1:]) in name:
        with Workspace() as site:
            test(site, *arguments)
        print("ok", name)
