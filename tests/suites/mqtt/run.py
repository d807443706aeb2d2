"""Runs the MQTT tests in cases/, side by side: those for MQTT 3.1.1 on nats-server and on nats-rs, those for MQTT 5 on nats-rs.

    NATS_RS_BIN=… tests/suites/mqtt/run.py [--side SERVER] [--cluster] [--operator] [--jobs COUNT] [PART_OF_A_NAME]...

NATS_SERVER, NODE and NPM name other programs than those of tests/.venv and the PATH.
A test that fails on nats-server is a fault of the test, and fails the run too.
A sample leaves some variants to a long run, unless it has names, --cluster or --operator.
"""

import argparse
import concurrent.futures
import importlib
import pathlib
import resource
import sys
import time
import traceback

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from operator_mode import NotApplicable  # noqa: E402
from scene import CASES, Scene  # noqa: E402
from support.programs import GO, OURS, server_command  # noqa: E402
from support.size import is_long  # noqa: E402
from support.skip import can_run  # noqa: E402
from three_servers import NeedsOneServer  # noqa: E402


def run(case, asked):
    """Runs a test, and returns whether it has passed; `None` if it cannot run in a cluster, or why it cannot with an operator."""
    begin, report = time.monotonic(), ""
    with Scene(case.side, asked.cluster, asked.operator) as scene:
        try:
            case.function(scene, *case.arguments)
            for broker in scene.servers:
                assert "panic" not in broker.log(), "the server logs a panic"
        except NeedsOneServer:
            return None
        except NotApplicable as reason:
            return reason
        except Exception:
            report = "\n" + traceback.format_exc(limit=-6) + scene.last_log_lines()
    if report or asked.verbose:
        outcome = "FAIL" if report else "ok  "
        print(f"{outcome}  {case.side}: {case.name} ({time.monotonic() - begin:.1f} s){report}\n", end="", flush=True)
    return not report


def passes_on_nats_server(case, asked):
    """Runs a test again that has failed on nats-server, where some depend on the order of goroutines. A failure of nats-rs stands."""
    is_passed = case.side == GO and run(case, asked)
    if is_passed:
        print(f"      {case.name} failed on {GO} as shown above, and passed there when it ran again")
    return is_passed


def main():
    parser = argparse.ArgumentParser(description="Runs the MQTT tests on nats-server and on nats-rs.")
    parser.add_argument("--side", choices=[GO, OURS], help="only this server")
    parser.add_argument("--cluster", action="store_true", help="on three nats-rs servers, each client on the next one")
    parser.add_argument("--operator", action="store_true", help="in operator mode, with accounts that are loaded at their first use")
    parser.add_argument("--jobs", type=int, default=8, help="tests at the same time")
    parser.add_argument("--verbose", action="store_true", help="also list the tests that pass")
    parser.add_argument("names", nargs="*", metavar="NAME", help="only tests whose names contain this")
    asked = parser.parse_args()
    for path in sorted(pathlib.Path(__file__).with_name("cases").glob("*.py")):
        importlib.import_module(f"cases.{path.stem}")
    cases = [case for case in CASES if (OURS if asked.cluster else asked.side) in (None, case.side)]
    cases = [case for case in cases if any(name in case.name for name in asked.names or [""])]
    if not (is_long() or asked.cluster or asked.operator or asked.names):
        cases = [case for case in cases if case.is_in_sample]
    if not cases:
        parser.error("there is no such test")
    cases = [
        case
        for case in cases
        if not case.name.startswith("clients.mosquitto_") or can_run(f"MQTT {case.name} on {case.side}", "mosquitto_pub")
    ]
    for side in {case.side for case in cases}:
        server_command(side)
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with concurrent.futures.ThreadPoolExecutor(asked.jobs) as pool:
        outcomes = list(pool.map(lambda case: run(case, asked), cases))
    failures = [case for case, passed in zip(cases, outcomes) if passed is False]
    failed = sum(not passes_on_nats_server(case, asked) for case in failures)
    counts = ", ".join(f"{sum(case.side == side for case in cases)} on {side}" for side in (GO, OURS))
    left_out = [(case, reason) for case, reason in zip(cases, outcomes) if isinstance(reason, NotApplicable)]
    for case, reason in left_out:
        print(f"NOT APPLICABLE {case.side}: {case.name}: {reason}")
    others = f", {outcomes.count(None)} need one server" * asked.cluster + f", {len(left_out)} not applicable" * asked.operator
    print(f"MQTT tests{' in operator mode' * asked.operator}: {counts}{others}")
    print(f"mqtt: {outcomes.count(True) + len(failures) - failed} passed, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
