"""Tests that this machine cannot run."""

import os
import shutil
import sys


def can_run(test: str, *programs: str) -> bool:
    """Returns whether the programs are installed. If not, `./tests/run` lists the test as skipped, and CI fails."""
    missing = ", ".join(name for name in programs if not shutil.which(name))
    if missing and os.environ.get("CI"):
        sys.exit(f"{test} cannot run in CI: it needs {missing}")
    if missing:
        print(f"\nSKIPPED {test}: it needs {missing}", flush=True)
    return not missing
