"""Runs all tests of the tools against older releases of nats-server.

    ./tests/run releases
    python tests/releases.py [RELEASE]...

The releases are those that tests/run installs into tests/.venv/releases. A test ends where its release lacks something. That is no failure
if the tool has named a later release that has it; every other end is one.
"""

import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
RELEASES = pathlib.Path(os.environ.get("NATS_SERVER_RELEASES", ROOT / "tests" / ".venv" / "releases"))
TEST = [os.environ.get("CARGO", "cargo"), "test", "--quiet", "--package", "nats-rs"]
NEEDED = re.compile(r"needs (?:JetStream API level \d+ \()?nats-server 2\.(\d+)")


def run_tests(release):
    """How many tests passed, and the names and outputs of the others."""
    server = RELEASES / release / "bin" / "nats-server"
    environment = os.environ | {"NATS_SERVER": str(server), "NATS_SERVER_RELEASES": str(RELEASES)}
    command = [*TEST, "--no-fail-fast", "--", "--skip", "the_newest_server"]
    run = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, errors="replace")
    if "test result: " not in run.stdout:
        sys.exit(f"the tests did not run (status {run.returncode})")
    parts = re.split(r"^---- (\S+) stdout ----$", run.stdout, flags=re.MULTILINE)[1:]
    passed = sum(int(count) for count in re.findall(r"^test result: .* (\d+) passed", run.stdout, re.MULTILINE))
    return passed, list(zip(parts[::2], parts[1::2]))


def main():
    subprocess.run([*TEST, "--no-run"], cwd=ROOT, check=True)
    has_failed = False
    for release in sys.argv[1:] or sorted(path.name for path in RELEASES.iterdir()):
        minor = int(release.split(".")[1])
        passed, failed = run_tests(release)
        unexplained = [
            (name, output) for name, output in failed if not any(int(need) > minor for need in NEEDED.findall(output))
        ]
        print(f"nats-server {release}: {passed} tests passed, {len(failed) - len(unexplained)} ended at a missing feature")
        for name, output in unexplained:
            has_failed = True
            print(f"\n{name} failed:\n{output.split('stack backtrace:')[0]}")
    sys.exit(has_failed)


if __name__ == "__main__":
    main()
