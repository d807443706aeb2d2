"""What clients and operators see of a memory budget that is used up. It checks no figure, so any build will do.

NATS_RS_BIN=… tests/bench/aging/budget.py
"""

import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from memory_loads import flood, stall_pulls, start_with_slow_syncs
from rig import MIB, Rig, api, fetch, store

from support.programs import OURS
from support.wait import wait_until

BUDGET = "memory_budget: 32MB"


def slowed(rig: Rig) -> set[tuple[str, str, str]]:
    return {(it["account"], it["stream"], it["reason"]) for it in rig.budgets()[0]["slowed"]}


def a_flood_on_a_slow_disk_is_slowed_and_refused_but_no_other_account(rig: Rig) -> None:
    client, switch = start_with_slow_syncs(rig, 4000, BUDGET)
    other = rig.client("b")
    rig.stream(client, "S0")
    rig.stream(other, "M", storage="memory")
    store(client, [b"S0.x"], 10)
    switch.touch()
    wait_until("it refuses", lambda: flood(rig, 1, 4, 64_000) and ("A", "S0", "memory_exhausted") in slowed(rig))
    store(other, [b"M.x"], 100_000)
    budget = rig.budgets()[0]
    assert (budget["limit"], budget["source"]) == (32 * MIB, "memory_budget"), budget
    assert slowed(rig) == {("A", "S0", "publishers_slowed"), ("A", "S0", "memory_exhausted")}, budget
    switch.unlink()
    wait_until("nothing waits", lambda: rig.budgets()[0]["publishes"] == 0)
    store(client, [b"S0.x"], 100_000)


def consumers_wait_for_clients_that_do_not_read(rig: Rig) -> None:
    client = rig.start(None, BUDGET)
    (stalled,) = stall_pulls(rig, client, 1, 400)
    wait_until("the consumer waits", lambda: ("A", "S", "deliveries_held") in slowed(rig))
    fetch(client, "S", "C0", 10)
    assert 0 < rig.budgets()[0]["deliveries"] < 8 * MIB
    for _ in range(390):
        assert len(stalled.wait_for("inbox").payload) == 64_000
    wait_until("nothing waits", lambda: rig.budgets()[0]["deliveries"] == 0)


def subscribers_that_do_not_read_are_closed_before_their_own_limits(rig: Rig) -> None:
    rig.start(None, BUDGET)
    for _ in range(8):
        rig.client().subscribe("S0.x")
    flood(rig, 1, 24, 64_000)
    wait_until("one is closed", lambda: "Memory budget exceeded" in rig.servers[0].log())


def the_index_counts_against_the_default_limit_of_memory_storage(rig: Rig, setting: str = "") -> None:
    client = rig.start(None, f"{BUDGET}\n{setting}")
    other = rig.client("b")
    rig.stream(other, "M", storage="memory")
    rig.stream(client, "M", storage="memory", max_msgs_per_subject=1)
    store(client, [b"M.x"], 10)
    for number in range(4000):
        client.publish(f"M.{number}.{'k' * 3000}", b"", client.inbox)
        response = json.loads(client.wait_for("inbox").payload)
    assert response.get("error", {}).get("err_code") == (None if setting else 10023), response
    # Keys can still be replaced, and another account has its share.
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
    a_flood_on_a_slow_disk_is_slowed_and_refused_but_no_other_account,
    consumers_wait_for_clients_that_do_not_read,
    subscribers_that_do_not_read_are_closed_before_their_own_limits,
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
