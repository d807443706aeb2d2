"""A failed script keeps the whole logs of its servers, and prints where they are."""

import contextlib
import io
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from support.programs import GO, ROOT
from support.server import Server, Workspace


def take_kept_logs(printed: str) -> dict[str, str]:
    """Returns the files in the directories that the output names, and removes those."""
    logs = {}
    for directory in re.findall(r"^The logs of the servers are in (.*)", printed, re.MULTILINE):
        logs |= {path.name: path.read_text() for path in Path(directory).iterdir()}
        shutil.rmtree(directory)
    return logs


def logs_after(end: Callable[[], object]) -> dict[str, str]:
    """Restarts a server, and ends its workspace with a call."""
    printed = io.StringIO()
    with contextlib.redirect_stderr(printed), contextlib.suppress(ZeroDivisionError, SystemExit), Workspace() as site:
        server = Server(site, GO)
        server.configure("")
        server.start()
        server.restart(killed=True)
        end()
    assert not site.directory.exists()
    return take_kept_logs(printed.getvalue())


def only_a_failure_keeps_the_logs() -> None:
    assert logs_after(lambda: None) == {}
    assert logs_after(lambda: sys.exit(0)) == {}
    for fail in (lambda: 1 / 0), (lambda: sys.exit(1)):
        assert logs_after(fail)["S1.log"].count("Server is ready") == 2


def benches_that_continue_after_a_failure_keep_the_whole_logs() -> None:
    with tempfile.TemporaryDirectory() as directory:
        server = Path(directory, "server")
        server.write_text("#!/bin/sh\nseq 10000\nexit 1\n")
        server.chmod(0o700)
        environment = os.environ | {"NATS_RS_BIN": str(server)}
        for script, *arguments in [
            ["aging/run.py", "--only", "burst", "--replicas", "1"],
            ["fleet/run.py", "--only", "devices", "--scales", "0.01"],
        ]:
            command = [sys.executable, "-B", ROOT / "tests/bench" / script, *arguments]
            run = subprocess.run(command, env=environment, capture_output=True, text=True)
            assert run.returncode == 1 and "FAILED" in run.stdout, run
            (log,) = take_kept_logs(run.stderr).values()
            assert log.split() == [str(number) for number in range(1, 10_001)]


only_a_failure_keeps_the_logs()
benches_that_continue_after_a_failure_keep_the_whole_logs()
