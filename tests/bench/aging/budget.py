"""What clients and operators see of a memory budget that is used up. It checks no figure, so any build will do.

NATS_RS_BIN=… tests/bench/aging/budget.py
"""

import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from memory_loads import stall_pulls
from rig import MIB, Rig, api, fetch, store

from support.programs import OURS
from support.server import Server
from support.wait import wait_until

BUDGET = "memory_budget: 32MB"


def slowed(rig: Rig) -> set[tuple[str, str, str]]:
    return {(it["account"], it["stream"], it["reason"]) for it in rig.budgets()[0]["slowed"]}


def consumers_wait_for_clients_that_do_not_read(rig: Rig) -> None:
    client = rig.start(None, BUDGET)
    (stalled,) = stall_pulls(rig, client, 1, 400)
    wait_until("the consumer waits", lambda: ("A", "S", "deliveries_held") in slowed(rig))
    fetch(client, "S", "C0", 10)
    budget = rig.budgets()[0]
    assert (budget["limit"], budget["source"]) == (32 * MIB, "memory_budget"), budget
    assert 0 < budget["deliveries"] < 8 * MIB
    for _ in range(390):
        assert len(stalled.wait_for("inbox").payload) == 64_000
    wait_until("nothing waits", lambda: rig.budgets()[0]["deliveries"] == 0)


def subscribers_are_closed_only_if_their_queues_fill_the_memory(rig: Rig) -> None:
    rig.set_environment(96)
    server = Server(rig, OURS)
    server.configure('write_deadline: "1h"')
    server.start()
    publisher = server.nats()
    subscribers = [server.nats().subscribe("all") for _ in range(8)]
    # The server keeps each of these messages once.
    for _ in range(40):
        publisher.publish("all", b"x" * 500_000)
    publisher.flush()
    for subscriber in subscribers:
        assert [len(subscriber.receive().payload) for _ in range(40)] == [500_000] * 40
    # The sockets of clients that have read much could hold all of it.
    for number in range(8):
        server.nats().subscribe(f"one.{number}")
    for number in range(400):
        publisher.publish(f"one.{number % 8}", b"x" * 500_000)
    publisher.flush()
    wait_until("some are closed", lambda: "Memory budget exceeded" in server.log())
    peak = rig.memory_mib("VmHWM") - rig.memory_mib("RssFile")
    assert peak <= 96, peak
    assert "THP_enabled:\t1" not in Path(f"/proc/{server.process.pid}/status").read_text()


def the_index_counts_against_the_default_limit_of_memory_storage(rig: Rig, setting: str = "") -> None:
    client = rig.start(None, f"{BUDGET}\n{setting}")
    other = rig.client("b")
    rig.stream(other, "M", storage="memory")
    rig.stream(client, "M", storage="memory", max_msgs_per_subject=1)
    store(client, [b"M.x"], 10)
    rig.stream(client, "RING", storage="memory", max_bytes=10_000)
    store(client, [b"RING.x"] * 20, 1000)
    for number in range(4000):
        client.publish(f"M.{number}.{'k' * 3000}", b"", client.inbox)
        response = json.loads(client.wait_for("inbox").payload)
    assert response.get("error", {}).get("err_code") == (None if setting else 10023), response
    # Keys can still be replaced, a full ring goes on, and another account has its share.
    store(client, [b"RING.x"], 1000)
    api(client, "STREAM.DELETE.RING")
    store(client, [b"M.x"], 10)
    store(other, [b"M.x"], 10)
    api(other, "STREAM.DELETE.M")
    api(client, "STREAM.PURGE.M")
    store(client, [b"M.x"], 10)
    api(client, "STREAM.DELETE.M")
    budget = rig.budgets()[0]
    assert (budget["messages"], budget["indexes"]) == (0, 0), budget


def a_configured_limit_of_memory_storage_is_honoured(rig: Rig) -> None:
    the_index_counts_against_the_default_limit_of_memory_storage(rig, "max_memory_store: 24MB")


for test in (
    consumers_wait_for_clients_that_do_not_read,
    subscribers_are_closed_only_if_their_queues_fill_the_memory,
    the_index_counts_against_the_default_limit_of_memory_storage,
    a_configured_limit_of_memory_storage_is_honoured,
):
    print(test.__name__)
    with Rig(OURS, 1, "plain", 1) as site:
        try:
            test(site)
        except BaseException:
            print(site.last_log_lines())
            raise
