"""Runs the Rust tests of the workspace, several test programs at a time, because many tests wait for servers.

    ./tests/run unit
    python tests/unit.py [PROGRAM]...     only these test programs, such as links or store

No test runs twice. Tests that this machine cannot run say so with `support::skip`, and the summary lists them.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, field

ROOT = pathlib.Path(__file__).resolve().parent.parent
CARGO = os.environ.get("CARGO", "cargo")
PROGRAM_SECONDS_MAX = 1200
# These compare latencies with a limit, so no other program runs beside them.
ALONE = ["hostile"]


@dataclass
class Program:
    """A test program, and the results of its run."""

    name: str
    executable: str
    directory: pathlib.Path
    is_integration: bool
    passed: int = 0
    failed: list = field(default_factory=list)
    skipped: list = field(default_factory=list)
    output: str = ""

    def __str__(self):
        family = "cmd-" if self.directory.parent == ROOT / "cmd" else ""
        return f"{family}{self.directory.name}::{self.name}"


def artifacts():
    """Builds all tests and programs, unless tests/run has done so. Returns what cargo has said of them."""
    if path := os.environ.get("TEST_ARTIFACTS"):
        return pathlib.Path(path).read_text()
    command = [CARGO, "test", "--workspace", "--no-run", "--quiet", "--message-format", "json-render-diagnostics"]
    built = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if built.returncode != 0:
        sys.exit(built.returncode)
    return built.stdout


def build():
    """Returns the test programs, and the variables that name the other programs."""
    programs, variables = [], {}
    for artifact in map(json.loads, artifacts().splitlines()):
        if not artifact.get("executable"):
            continue
        name, directory = artifact["target"]["name"], pathlib.Path(artifact["manifest_path"]).parent
        if artifact["profile"]["test"]:
            programs.append(Program(name, artifact["executable"], directory, artifact["target"]["kind"] == ["test"]))
        else:
            variables[f"CARGO_BIN_EXE_{name}"] = artifact["executable"]
    return programs, variables


def execute(program, variables):
    """Runs a test program as cargo does. Returns whether it succeeded, and its output."""
    environment = os.environ | variables | {"CARGO": CARGO, "CARGO_MANIFEST_DIR": str(program.directory)}
    with tempfile.TemporaryFile() as output:
        streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
        process = subprocess.Popen([program.executable], cwd=program.directory, env=environment, **streams)
        try:
            process.wait(PROGRAM_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            process.send_signal(signal.SIGKILL)
        is_success = process.wait() == 0
        output.seek(0)
        return is_success, output.read().decode(errors="replace")


def run(program, variables):
    started = time.monotonic()
    is_success, program.output = execute(program, variables)
    summary = re.findall(r"^test result: \w+\. (\d+) passed; (\d+) failed", program.output, re.MULTILINE)
    passed, failed = map(int, summary[-1]) if summary else (0, 0)
    names = re.findall(r"^    (\S+)$", program.output.rpartition("\nfailures:\n")[2], re.MULTILINE) if failed else []
    program.skipped = re.findall(r"^SKIPPED (.+)$", program.output, re.MULTILINE)
    program.passed = passed - len(program.skipped)
    # A program that crashed or hung has failed as a whole.
    program.failed = [] if is_success else names if failed and len(names) == failed else [None]
    verdict = "ok" if is_success else "FAILED"
    print(f"{verdict:6} {program!s:40} {program.passed:4} passed in {time.monotonic() - started:5.1f} s", flush=True)
    if not is_success:
        # The messages of the failures come before the logs of their servers.
        print(f"\n== {program}\n{program.output[program.output.find(chr(10) + 'failures:') + 1:][:40000]}", flush=True)


def main():
    programs, variables = build()
    programs = [program for program in programs if program.name in (sys.argv[1:] or [program.name])]
    if not programs:
        sys.exit(f"tests/unit.py: no test program is named {' or '.join(sys.argv[1:])}")
    # The long ones first, so that none runs alone at the end.
    programs.sort(key=lambda program: not program.is_integration and program.name != "store")
    for program in programs:
        if program.name in ALONE:
            run(program, variables)
    with concurrent.futures.ThreadPoolExecutor(2) as runners:
        list(runners.map(lambda program: run(program, variables), [it for it in programs if it.name not in ALONE]))
    skipped = [f"{program}::{test}" for program in programs for test in program.skipped]
    for test in skipped:
        print(f"SKIPPED: {test}")
    failures = [f"{program}::{test or '(the whole program)'}" for program in programs for test in program.failed]
    for failure in failures:
        print(f"FAILED: {failure}")
    print(f"{sum(program.passed for program in programs)} passed, {len(skipped)} skipped, {len(failures)} failed")
    sys.exit(bool(failures))


if __name__ == "__main__":
    main()
