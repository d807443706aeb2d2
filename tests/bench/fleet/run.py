"""The loads of the bench with many devices, leafnodes, accounts and requests.

NATS_RS_BIN=target/release/nats-rs tests/.venv/bin/python tests/bench/fleet/run.py --sides nats-rs nats-server

It fails if nats-rs leaves work undone, or if its work for one unit is three times that at the first scale.
With both sides, it ends with the ratio of each figure.
"""

import argparse
import asyncio
import itertools
import resource
import sys
from pathlib import Path

sys.dont_write_bytecode = True
TESTS = Path(__file__).resolve().parents[2]
sys.path += [str(TESTS / "suites/mqtt"), str(TESTS)]

import logins
import tenants

from support.programs import GO, OURS
from support.section import Section
from support.server import Server, Workspace

LOADS = {load.__name__: load for load in logins.LOADS + tenants.LOADS}
GROWTH_MAX = 3


async def measure(name: str, side: str, scale: float, goals: dict[str, float], section: Section) -> bool:
    """Returns whether the goals are kept, and adds those for the next scales."""
    title = f"{name:16} x{scale:<4g} {side:11}"
    row = [f"`{name}`", f"{scale:g}"]
    with Workspace() as workspace:
        try:
            async for figure in LOADS[name](Server(workspace, side), scale):
                goal = goals.setdefault(figure.name, GROWTH_MAX * figure.value) if figure.is_steady else figure.goal
                is_missed = side == OURS and goal is not None and figure.value > goal
                workspace.has_failed |= is_missed
                note = f"  MISSED: the goal is {goal:.1f}" if is_missed else ""
                print(f"{title} {figure.name}: {figure.value:.1f} {figure.unit}{note}", flush=True)
                section.add([*row, f"{figure.name}, {figure.unit}"], side, figure.value)
        except (AssertionError, OSError, EOFError, asyncio.TimeoutError) as error:
            print(f"{title} FAILED: {error!r}\n{workspace.last_log_lines()}", flush=True)
            section.add([*row, "the run"], side, "failed")
            workspace.has_failed = True
    return side != OURS or not workspace.has_failed


def print_ratios(section: Section) -> None:
    figures = {(*row, side): value for row, side, value in section.run["cells"] if not isinstance(value, str)}
    for (*row, side), ours in figures.items():
        if side == OURS and (theirs := figures.get((*row, GO))) is not None:
            ratio = f"{ours / theirs:.2f}" if theirs else f"{ours:.1f} against 0"
            print(f"{' '.join(row)}, nats-rs divided by nats-server: {ratio}")


def main() -> None:
    descriptions = "\n".join(f"{name}: {load.__doc__}" for name, load in LOADS.items())
    parser = argparse.ArgumentParser(
        description=__doc__, epilog=descriptions, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--only", nargs="+", choices=LOADS, default=LOADS, metavar="LOAD")
    parser.add_argument("--sides", nargs="+", choices=[OURS, GO], default=[OURS])
    parser.add_argument("--scales", nargs="+", type=float, default=[0.1, 1], help="fractions of the described sizes")
    section = Section("fleet", "Load", "Scale", "Figure")
    chosen = section.parse_args(parser)
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    results = []
    for name, side in itertools.product(chosen.only, chosen.sides):
        goals: dict[str, float] = {}
        results += [asyncio.run(measure(name, side, scale, goals, section)) for scale in chosen.scales]
    print_ratios(section)
    section.finish()
    sys.exit(not all(results))


main()
