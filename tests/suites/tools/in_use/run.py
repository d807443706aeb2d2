"""Runs the commands on a busy site, under the four rules of support/busy/site.py.

    run.py [nats-server]

It fails if a command that reads many things, deletes or writes files has had no run; see cmd/src/effects.txt.
A long run adds broken connections, killed leaders, full disks and slow lines. `TEST_ONLY` selects scenarios.
"""

import concurrent.futures
import os
import sys
import time
import traceback
from collections.abc import Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from suites.tools.in_use import accounts, clones, files, listed, other_servers, reading, waiting, writing
from suites.tools.in_use.tool_site import EFFECTS, Scenario, ToolSite
from support.busy.applications import Sizes
from support.programs import OURS
from support.size import is_long, size

SMALL = Sizes(entries=50, durables=3)


def run_on_site(side: str, server_count: int, sizes: Sizes, scenarios: Sequence[Scenario]) -> set[str]:
    """Returns the commands that have run."""
    chosen = [each for each in scenarios if os.environ.get("TEST_ONLY", "") in f"{each.__module__}.{each.__name__}"]
    if not chosen:
        return set()
    failed = []
    with ToolSite(side, server_count, sizes) as site:
        for scenario in chosen:
            begin = time.monotonic()
            try:
                scenario(site)
                print(f"ok {scenario.__name__}, {time.monotonic() - begin:.1f} s")
            except Exception:
                print(f"FAILED {scenario.__name__}\n{traceback.format_exc()}")
                failed.append(scenario.__name__)
        assert not failed, failed
        return site.checked_commands


def main(side: str = OURS) -> None:
    sites = [
        (1, Sizes(entries=size(300, 1500, 1500), durables=3), [*reading.SCENARIOS, *clones.SCENARIOS]),
        (1, Sizes(entries=50), reading.LISTS),
        (1, SMALL, [*writing.SCENARIOS, *files.SCENARIOS]),
        (1, SMALL, waiting.SCENARIOS),
        (1, SMALL, [*listed.scenarios("commands.txt"), *other_servers.SCENARIOS]),
        (3, SMALL, listed.scenarios("cluster_commands.txt")),
    ]
    if is_long():
        sites.append((3, Sizes(durables=3), [*reading.FAULTS, *writing.FAULTS]))
        sites.append((1, SMALL, waiting.LONG))
    with concurrent.futures.ThreadPoolExecutor(size(3, 2, 2)) as pool:
        runs = [pool.submit(run_on_site, side, *site) for site in sites]
        if os.environ.get("TEST_ONLY", "") in accounts.__name__:
            accounts.run_all(side)
    checked = set().union(*(run.result() for run in runs))
    # Some commands work only with nats-rs.
    if side == OURS and not os.environ.get("TEST_ONLY"):
        needed = {command for command, effects in EFFECTS.items() if effects & {"reads-many", "deletes", "writes"}}
        assert needed <= checked, f"these commands have no run on the busy site: {sorted(needed - checked)}"
        print(f"all {len(needed)} commands have run")


if __name__ == "__main__":
    main(*sys.argv[1:])
