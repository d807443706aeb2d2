"""./tests/run in a tiny repository: clippy as the compiler, and what a long run and a soak choose."""

import os
import subprocess
import sys
import tempfile
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from support.size import is_long

ROOT = Path(__file__).resolve().parents[3]
LAST_RELEASE = "c25d4fcd"
PACKAGES = ["nats-rs", "nats-rs-clock", "nats-rs-embed", "nats-rs-monitor-api", "tests", "tidy"]
MAIN = "fn main() {}\n"
TARGETS = {"src/lib.rs": "//! Empty.\n", "src/main.rs": MAIN, "tests/it.rs": MAIN, "benches/it.rs": MAIN}
TARGETS |= {"examples/it.rs": MAIN}
# Only clippy warns of this.
WARNING = "pub fn planted() -> u8 {\n    return 1;\n}\n"
NEXTEST = '[ "$2" = run ] || exit 0; echo "size $TEST_SIZE: $*"; exit "${FAILURES:-0}"'


class Repository:
    """Has our scripts, and stand-ins for everything that they would install."""

    def __init__(self, root: Path, stand_ins: dict[str, str]) -> None:
        self.root = root
        programs = ["cargo-deny", "cargo-nextest", "python3", "apt-get", "sudo"]
        programs += [f"../tests/.venv/bin/{name}" for name in ("python", "pip", "node", "ruff", "shellcheck")]
        for name, body in (dict.fromkeys(programs, "") | {"id": "echo 1000"} | stand_ins).items():
            self.write(f"bin/{name}", f"#!/bin/sh\n{body}\n").chmod(0o755)
        for name in "tests/run", "tests/support/compiler":
            self.write(name, (ROOT / name).read_text()).chmod(0o755)
        self.write(f"target/released/{LAST_RELEASE}/nats-rs", "").chmod(0o755)

    def write(self, name: str, text: str) -> Path:
        path = Path(os.path.normpath(self.root / name))
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def run(self, command: str, status: int = 0, **variables: str) -> str:
        inherited = {name: os.environ[name] for name in ("HOME", "RUSTUP_HOME", "CARGO_HOME") if name in os.environ}
        environment = {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "GIT_CONFIG_GLOBAL": os.devnull, **inherited}
        result = subprocess.run(
            command.split(), cwd=self.root, env=environment | variables, text=True, capture_output=True, check=False
        )
        output = result.stdout + result.stderr
        # The real run would take a line that starts with SKIPPED for one of its own.
        assert result.returncode == status, f"{command}: {result.returncode}\n{textwrap.indent(output, '  ')}"
        return output


@contextmanager
def repository(**stand_ins: str) -> Iterator[Repository]:
    with tempfile.TemporaryDirectory() as directory:
        yield Repository(Path(directory), {name.replace("_", "-"): body for name, body in stand_ins.items()})


def a_warning_in_any_target_fails_the_whole_run() -> None:
    with repository() as it:
        it.write("Cargo.toml", '[workspace]\nresolver = "3"\nmembers = ["crates/*"]\n')
        for name in PACKAGES:
            it.write(f"crates/{name}/Cargo.toml", f'[package]\nname = "{name}"\nedition = "2024"\n')
            it.write(f"crates/{name}/src/lib.rs", TARGETS["src/lib.rs"])
        for name, text in TARGETS.items():
            it.write(f"crates/nats-rs/{name}", text)
        it.run("tests/run")
        # A sample has the targets that clippy sees only because the runner names them.
        names = TARGETS if is_long() else ["benches/it.rs", "examples/it.rs"]
        cases = [(name, WARNING) for name in names] + [("src/lib.rs", f"#[cfg(test)]\n{WARNING}")]
        for name, warning in cases:
            it.write(f"crates/nats-rs/{name}", TARGETS[name] + warning)
            assert "clippy::needless-return" in it.run("tests/run", 101), name
            it.write(f"crates/nats-rs/{name}", TARGETS[name])


def only_a_soak_chooses_the_tests_that_take_an_hour() -> None:
    with repository(cargo="", cargo_nextest=NEXTEST) as it:
        loads, hour = (
            f"--filterset package(tests) & test(/^scripts::repeated::{name}::/)" for name in ("loads", "hour")
        )
        long, soak = it.run("tests/run long"), it.run("tests/run soak")
        assert "size long: " in long and loads in long and hour not in long
        assert "size soak: " in soak and loads in soak and hour in soak
        assert "there is no stage hour" in it.run("tests/run long hour", 2)
        assert "== docs" in it.run("tests/run long", 1, FAILURES="1")


def the_last_release_is_built_only_for_a_stage_that_needs_it() -> None:
    with repository(cargo="", cargo_nextest=NEXTEST) as it:
        (it.root / f"target/released/{LAST_RELEASE}/nats-rs").unlink()
        for stages in "long", "long upgrade", "soak hour":
            assert f"the git history lacks {LAST_RELEASE}" in it.run(f"tests/run {stages}", 1)
        it.run("tests/run long loads")


if __name__ == "__main__":
    a_warning_in_any_target_fails_the_whole_run()
    only_a_soak_chooses_the_tests_that_take_an_hour()
    the_last_release_is_built_only_for_a_stage_that_needs_it()
