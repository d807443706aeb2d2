"""The programs and Node packages that tests use."""

import fcntl
import os
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
OURS, GO = "nats-rs", "nats-server"
LAST_RELEASE = "c25d4fcd"
DEFAULTS = {"NATS_SERVER": ROOT / "tests/.venv/bin/nats-server", "NODE": "node", "NPM": "npm"}


def program(variable: str) -> str:
    """Returns the program that an environment variable names, or else its default."""
    path = shutil.which(os.environ.get(variable) or DEFAULTS.get(variable, ""))
    if not path:
        sys.exit(f"{sys.argv[0]}: {variable} does not name a program; ./tests/run builds or installs it and sets the variable")
    return os.path.abspath(path)


def server_command(side: str) -> list[str]:
    """Returns the command of `OURS`, `LAST_RELEASE` or `GO`, or of an older release of nats-server such as `2.12.8`."""
    if side == OURS:
        return [program("NATS_RS_BIN"), "serve"]
    if side == LAST_RELEASE:
        return [os.path.join(os.environ["NATS_RS_RELEASES"], side, "nats-rs"), "serve"]
    if side == GO:
        return [program("NATS_SERVER")]
    releases = os.environ.get("NATS_SERVER_RELEASES") or ROOT / "tests/.venv/releases"
    return [os.path.join(releases, side, "bin", "nats-server")]


def node_environment(sources: Path) -> dict[str, str]:
    """Installs the versions of a suite's package-lock.json into target/, and returns an environment with `NODE_PACKAGES`."""
    directory = ROOT / "target" / f"{sources.parent.name}-node"
    lock = sources / "package-lock.json"
    installed = directory / "installed.json"
    directory.mkdir(parents=True, exist_ok=True)
    # Several threads and scripts need the same packages.
    with open(directory / "installing", "w") as installing:
        fcntl.flock(installing, fcntl.LOCK_EX)
        if not installed.exists() or installed.read_bytes() != lock.read_bytes():
            shutil.copy(sources / "package.json", directory)
            shutil.copy(lock, directory)
            command = [program("NPM"), "ci", "--no-audit", "--no-fund", "--ignore-scripts", "--loglevel", "error"]
            if subprocess.run(command, cwd=directory, stdout=subprocess.DEVNULL).returncode != 0:
                sys.exit(f"{sys.argv[0]}: the packages of {lock} could not be installed: npm needs a package registry")
            shutil.copy(lock, installed)
    return os.environ | {"NODE_PACKAGES": str(directory)}
