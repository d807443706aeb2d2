"""./tests/run in a tiny repository: clippy as the compiler, and the proof that packaging/release asks for."""

import os
import re
import subprocess
import tempfile
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
LAST_RELEASE = "17368331"
PACKAGES = ["nats-rs", "nats-rs-clock", "nats-rs-embed", "nats-rs-monitor-api", "tests", "tidy"]
MAIN = "fn main() {}\n"
TARGETS = {"src/lib.rs": "//! Empty.\n", "src/main.rs": MAIN, "tests/it.rs": MAIN, "benches/it.rs": MAIN}
TARGETS |= {"examples/it.rs": MAIN}
# Only clippy warns of this.
WARNING = "pub fn planted() -> u8 {\n    return 1;\n}\n"
# Three tests: as many as $FAILURES fail, and with $SKIPS, one skips two of its parts.
NEXTEST = r"""
[ "$2" = run ] || exit 0
mkdir -p target/nextest/long
printf '<testsuites name="" tests="3" failures="%s" errors="0">\n<testcase >\n%b<testcase >\n<testcase >\n' \
  "${FAILURES:-0}" "${SKIPS:+SKIPPED one\nSKIPPED two\n}" > target/nextest/long/junit.xml
[ -z "${EDITS:-}" ] || echo >> code.rs
exit "${FAILURES:-0}"
"""


class Repository:
    """Has our scripts, and stand-ins for everything that they would install."""

    def __init__(self, root: Path, stand_ins: dict[str, str]) -> None:
        self.root = root
        programs = ["cargo-deny", "cargo-nextest", "python3", "apt-get", "sudo", "docker"]
        programs += [f"../tests/.venv/bin/{name}" for name in ("python", "pip", "node", "ruff", "shellcheck")]
        for name, body in (dict.fromkeys(programs, "") | {"id": "echo 1000"} | stand_ins).items():
            self.write(f"bin/{name}", f"#!/bin/sh\n{body}\n").chmod(0o755)
        for name in "tests/run", "packaging/release":
            self.write(name, (ROOT / name).read_text()).chmod(0o755)
        self.write("tests/proof.tsv", (ROOT / "tests/proof.tsv").read_text().splitlines(keepends=True)[0])
        self.write(".gitignore", "/target\n/tests/.venv\n")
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

    def commit(self, name: str, text: str) -> str:
        self.write(name, text)
        self.run("git add --all")
        self.run(f"git -c user.name=test -c user.email=test@localhost commit --message Change-{name}")
        return self.run("git rev-parse --short=8 HEAD").strip()

    def proof(self) -> dict[str, list[str]]:
        rows = [line.split("\t") for line in (self.root / "tests/proof.tsv").read_text().splitlines()[1:]]
        assert len(rows) == len({row[0] for row in rows}), "a stage has two lines"
        return {row[0]: row[1:] for row in rows}

    def gaps(self) -> dict[str, str]:
        return dict(re.findall(r"^([a-z-]+): ([a-z, ]*[a-z])", self.run("tests/run prove 0"), re.MULTILINE))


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
        cases = [(name, WARNING) for name in TARGETS] + [("src/lib.rs", f"#[cfg(test)]\n{WARNING}")]
        for name, warning in cases:
            it.write(f"crates/nats-rs/{name}", TARGETS[name] + warning)
            assert "clippy::needless-return" in it.run("tests/run", 101), name
            it.write(f"crates/nats-rs/{name}", TARGETS[name])


@contextmanager
def committed() -> Iterator[tuple[Repository, str]]:
    # A release that passes the proof ends at `cargo deny`.
    cargo = 'case "$1" in pkgid) echo nats-rs@1.0.0 ;; deny) exit 7 ;; esac'
    with repository(cargo=cargo, cargo_nextest=NEXTEST) as it:
        it.run("git init")
        yield it, it.commit("code.rs", "")


def only_a_whole_stage_on_a_clean_tree_is_recorded() -> None:
    with committed() as (it, commit):
        it.run("tests/run long links -- one_test")
        it.run("tests/run long links", TEST_SEED="7")
        it.run("tests/run long links", NATS_RS_BIN="another")
        it.run("tests/run long links", EDITS="1")
        it.run("tests/run long links")
        assert "needs a clean tree" in it.run("tests/run prove 60", 2)
        it.run("git checkout code.rs")
        untracked = it.write("new.rs", "")
        it.run("tests/run long links")
        assert not it.proof()
        untracked.unlink()
        it.run("tests/run long links", 1, FAILURES="2")
        assert it.proof()["links"][:5] == [commit, "long", "1", "2", "0"]
        it.run("tests/run long links", SKIPS="1")
        assert it.proof()["links"][:5] == [commit, "long", "2", "0", "1"]


def a_proof_is_resumed_and_goes_stale() -> None:
    with committed() as (it, first):
        stages = it.gaps()
        assert set(stages.values()) == {"missing"} and {"unit", "hour", "docs"} < set(stages)
        it.run("tests/run prove 59")
        assert not it.proof()
        it.run("tests/run prove 70")
        assert set(it.gaps()) == {"hour", "slow"}
        second = it.commit("README.md", "")
        assert {name for name, state in it.gaps().items() if state == "stale"} == {"manual", "embed", "containers"}
        it.run("tests/run prove 100")
        assert not it.gaps() and (it.proof()["unit"][0], it.proof()["manual"][0]) == (first, second)
        for name in "docs/reference/differences-reference.md", "code.rs":
            it.commit(name, "changed")
            assert it.gaps() == dict.fromkeys(stages, "stale"), name
            # Their last durations are known now.
            it.run("tests/run prove 10")
            assert not it.gaps()


def a_proof_ends_when_a_test_has_changed_the_tree() -> None:
    with committed() as (it, _):
        output = it.run("tests/run prove 100", 1, EDITS="1")
        assert "M code.rs" in output and "== server" not in output and set(it.proof()) == {"docs"}


def releases_are_built_only_for_a_stage_that_runs() -> None:
    with committed() as (it, _):
        (it.root / f"target/released/{LAST_RELEASE}/nats-rs").unlink()
        assert f"the git history lacks {LAST_RELEASE}" in it.run("tests/run prove 100", 1)
        assert "bursts" in it.proof() and "upgrade" not in it.proof()
        it.run("tests/run long hour", 1)
        it.run("tests/run long bursts")


def a_release_needs_every_stage_to_have_passed() -> None:
    with committed() as (it, _):
        release = "packaging/release v1.0.0 target/out"
        assert "unit: missing" in it.run(release, 1)
        it.run("tests/run long", SKIPS="1")
        assert "2 passed, 0 failed, 1 skipped" in it.run(release, 7)
        it.run("tests/run long links", 1, FAILURES="1")
        assert "links: current, failed" in it.run(release, 1)
        # A failure is not run again until it passes.
        it.run("tests/run prove 100")
        assert it.gaps()["links"] == "current, failed"
        it.commit("code.rs", "changed")
        assert "links: stale, failed" in it.run(release, 1)
        it.run("tests/run long links")
        assert re.search(r"^unit: stale .*\n +\w+ Change-code.rs$", it.run(release, 7), re.MULTILINE)


if __name__ == "__main__":
    a_warning_in_any_target_fails_the_whole_run()
    only_a_whole_stage_on_a_clean_tree_is_recorded()
    a_proof_is_resumed_and_goes_stale()
    a_proof_ends_when_a_test_has_changed_the_tree()
    releases_are_built_only_for_a_stage_that_runs()
    a_release_needs_every_stage_to_have_passed()
