"""Runs each feature through each interface on nats-rs and on nats-server, and prints the worst ratio first.

NATS_RS_BIN=target/release/nats-rs tests/.venv/bin/python tests/bench/breadth/run.py

It fails if a load has a wrong result. README.md explains the figures.
"""

import argparse
import importlib
import json
import re
import resource
import signal
import sys
import time
import traceback
from pathlib import Path

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
TESTS = HERE.parents[1]
sys.path += [str(TESTS / "suites/mqtt"), str(TESTS)]

import report
from catalogue import LOADS, Load
from meter import Measurement
from rig import Rig

from support.programs import GO, OURS

DIVISORS = {"small": 10, "large": 1}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", metavar="PATTERN", default="", help="a regular expression for the names of loads")
    parser.add_argument("--list", action="store_true", help="print the names and large counts, and run nothing")
    parser.add_argument("--size", choices=DIVISORS, help="run only this size")
    parser.add_argument("--side", choices=[OURS, GO], help="run only this server")
    parser.add_argument("--default-syncs", action="store_true", help="leave sync_interval unset, so nats-rs syncs")
    parser.add_argument("--json", metavar="FILE", type=Path, help="also write all figures to this file")
    parser.add_argument("--perf", metavar="DIRECTORY", type=Path, help="record profiles of nats-rs with perf")
    parser.add_argument("--timeout", metavar="SECONDS", type=int, default=120, help="for each run (default: 120)")
    return parser.parse_args()


def time_out(*_: object) -> None:
    raise TimeoutError("the run has reached --timeout")


def measure(load: Load, size: str, side: str, arguments: argparse.Namespace) -> Measurement:
    measurement = Measurement(load.large_count // DIVISORS[size])
    profile = None
    if arguments.perf and side == OURS:
        arguments.perf.mkdir(parents=True, exist_ok=True)
        profile = arguments.perf / f"{load.name}.{size}.data"
    with Rig(side, measurement, arguments.default_syncs, profile) as rig:
        signal.alarm(arguments.timeout)
        try:
            load.run(rig, measurement.count)
            assert measurement.cpu_seconds is not None, "the load has no timed part"
        except Exception as error:
            # The other loads are still worth running.
            steps = [step for step in traceback.extract_tb(error.__traceback__) if "/loads/" in step.filename]
            measurement.error = f"{error!r:.300}" + "".join(f" at `{step.line}`" for step in steps[-1:])
            rig.has_failed = True
        finally:
            signal.alarm(0)
    return measurement


def main() -> None:
    arguments = parse_arguments()
    for file in sorted((HERE / "loads").glob("*.py")):
        importlib.import_module(f"loads.{file.stem}")
    loads = [LOADS[name] for name in sorted(LOADS) if re.search(arguments.only, name)]
    if not loads:
        sys.exit(f"no load matches {arguments.only}; --list prints their names")
    if arguments.list:
        print("\n".join(f"{load.name} {load.large_count}" for load in loads))
        return

    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    signal.signal(signal.SIGALRM, time_out)
    # This stops the servers too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sizes = [arguments.size] if arguments.size else list(DIVISORS)
    sides = [arguments.side] if arguments.side else [GO, OURS]
    rows = []
    for place, load in enumerate(loads, 1):
        begin = time.monotonic()
        row = report.Row(load.name)
        for size in sizes:
            row.sizes[size] = {side: measure(load, size, side, arguments) for side in sides}
        rows.append(row)
        ratio = f", ratio {row.ratio():.2f}" if row.ratio() else ""
        progress = f"{place}/{len(loads)} {load.name}: {time.monotonic() - begin:.1f} s{ratio}"
        print(progress, *row.errors(), sep="\n  ", file=sys.stderr)
        if arguments.json:
            arguments.json.write_text(json.dumps(report.as_json(rows), indent=1) + "\n")
    report.print_table(rows)
    report.print_summary(rows)
    sys.exit(any(row.errors() for row in rows))


if __name__ == "__main__":
    main()
