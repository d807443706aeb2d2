"""The loads of the bench that measure memory, bytes and waits on servers with much or old data.

NATS_RS_BIN=target/release/nats-rs tests/.venv/bin/python tests/bench/aging/run.py --sides nats-rs nats-server
"""

import argparse
import itertools
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

import disk_loads
import memory_loads
import path_loads
from rig import Rig
from sizing import in_use, sizing

from support.programs import GO, OURS
from support.section import Section

USUAL = {load.__name__: load for load in memory_loads.LOADS + path_loads.LOADS + disk_loads.LOADS}
LOADS = USUAL | {"in_use": in_use, "sizing": sizing}


def main() -> None:
    descriptions = "\n".join(f"{name}: {load.__doc__}" for name, load in LOADS.items())
    parser = argparse.ArgumentParser(
        description=__doc__, epilog=descriptions, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--only", nargs="+", choices=LOADS, default=USUAL, metavar="LOAD")
    parser.add_argument("--sides", nargs="+", choices=[OURS, GO], default=[OURS])
    parser.add_argument("--replicas", nargs="+", type=int, choices=[1, 3], default=[1, 3])
    parser.add_argument("--forms", nargs="+", choices=["plain", "compressed", "encrypted"], default=["plain"])
    parser.add_argument("--scales", nargs="+", type=float, default=[1], help="fractions of the described sizes")
    parser.add_argument("--strict", action="store_true", help="fail if nats-rs misses a goal other than a time")
    section = Section("aging", "Load", "Scale", "Figure")
    chosen = section.parse_args(parser)
    has_failed = False
    runs = itertools.product(chosen.only, chosen.scales, chosen.replicas, chosen.forms, chosen.sides)
    for name, scale, replicas, form, side in runs:
        title = f"{name:15} x{scale:<4g} R{replicas} {form:10} {side:11}"
        row = [f"`{name}`" if form == "plain" else f"`{name}`, {form}", f"{scale:g}"]
        column = side if replicas == 1 else f"{side}, three replicas"
        with Rig(side, replicas, form, scale) as rig:
            try:
                for figure in LOADS[name](rig):
                    is_missed = side == OURS and figure.goal is not None and figure.value > figure.goal
                    rig.has_failed |= is_missed and chosen.strict and figure.unit != "ms"
                    note = f"  MISSED: the goal is {figure.goal:.0f}" if is_missed else ""
                    print(f"{title} {figure.name}: {figure.value:.1f} {figure.unit}{note}", flush=True)
                    section.add([*row, f"{figure.name}, {figure.unit}"], column, figure.value)
            except (AssertionError, OSError, ValueError) as error:
                rig.has_failed = True
                print(f"{title} FAILED: {error!r}\n{rig.last_log_lines()}", flush=True)
                section.add([*row, "the run"], column, "failed")
        has_failed |= rig.has_failed and side == OURS
    section.finish()
    sys.exit(has_failed)


main()
