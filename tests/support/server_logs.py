"""Keeps the whole logs of the servers of a failed bench, trial or suite."""

import shutil
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import BinaryIO

from support.programs import ROOT

FAILED_LOGS = ROOT / "target/failed-logs"


def keep(logs: Mapping[str, BinaryIO]) -> None:
    """Writes each log as NAME.log into a new directory, and prints its path. An error must not hide the failure."""
    if not logs:
        return
    script = Path(sys.argv[0]).resolve()
    try:
        FAILED_LOGS.mkdir(parents=True, exist_ok=True)
        directory = Path(tempfile.mkdtemp(prefix=f"{script.parent.name}-{script.stem}-", dir=FAILED_LOGS))
        # In CI, root runs the tests and another user uploads the logs.
        directory.chmod(0o755)
        for name, log in logs.items():
            with (directory / f"{name}.log").open("wb") as copy:
                shutil.copyfileobj(log, copy)
    except OSError as error:
        print(f"The logs of the servers could not be kept: {error}", file=sys.stderr, flush=True)
        return
    print(f"The logs of the servers are in {directory}", file=sys.stderr, flush=True)
