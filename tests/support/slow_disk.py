"""Slow syncs for nats-rs. They have no effect on nats-server, which uses no C library."""

import subprocess
from pathlib import Path


def slow_sync_environment(directory: Path, seconds: float, switch: Path | None = None) -> dict[str, str]:
    """Returns the variables with which each sync takes longer. With `switch`, only while that file exists."""
    library = directory / "slow_sync.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("slow_sync.c")], check=True)
    environment = {"LD_PRELOAD": str(library), "SYNC_DELAY_US": str(round(seconds * 1e6))}
    return environment | ({"SYNC_SWITCH": str(switch)} if switch else {})
