"""The set-up of ./tests/run on machines that lack programs. Stand-ins print their calls, and install nothing."""

import shutil
import subprocess
import tempfile
import textwrap
from pathlib import Path

PACKAGES = "chromium mosquitto-clients restic"
APT_GET = 'case "$*" in *install*) for name in chromium mosquitto_pub restic; do cp bin/cc bin/$name; done; esac'
SUDO = '[ "$1" = -n ] && shift && exec "$@"'


def run(programs: dict[str, str], *stages: str, **variables: str) -> tuple[int, str]:
    """Runs a copy of the script outside git, for a user other than root. `programs` has the bodies of stand-ins."""
    present = dict.fromkeys(["cargo", "cargo-deny", "cargo-nextest", "cc", "make", "node", "python3"], "")
    present |= {f"../tests/.venv/bin/{name}": "" for name in ("python", "pip", "ruff", "shellcheck")}
    present |= {"id": "echo 1000", "nproc": "echo 8", "apt-get": APT_GET, "sudo": "exit 1"}
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory)
        for name in "bin", "tests/.venv/bin", "packaging":
            (root / name).mkdir(parents=True)
        for name, body in (present | programs).items():
            (root / "bin" / name).write_text(f'#!/bin/sh\necho "+ ${{0##*/}} $*" >&2\n{body}\n')
            (root / "bin" / name).chmod(0o755)
        for name in "bash", "cat", "cp", "dirname", "env", "find", "grep", "mkdir", "mv", "rm", "sed":
            (root / "bin" / name).symlink_to(shutil.which(name))
        script = shutil.copy(Path(__file__).parents[2] / "run", root / "tests")
        environment = {"PATH": str(root / "bin"), **variables}
        result = subprocess.run([script, *stages], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    # The real run would take a line that starts with SKIPPED for one of its own.
    print(textwrap.indent(result.stdout.decode(), "  "))
    return result.returncode, result.stdout.decode()


def packages_are_installed_before_any_build() -> None:
    status, output = run({"sudo": SUDO})
    assert status == 0 and "missing" not in output
    assert output.index(f"--no-install-recommends {PACKAGES}\n") < output.index("+ pip") < output.index("+ cargo ")


def otherwise_one_command_is_printed_and_the_other_tests_run() -> None:
    report = "mkdir -p target/nextest/sample; echo 'SKIPPED browser: why' > target/nextest/sample/junit.xml"
    for obstacle in {}, {"sudo": SUDO, "apt-get": '[ "$2" = --version ]'}:
        status, output = run({"cargo-nextest": report, **obstacle})
        assert output.index(f"sudo apt-get install {PACKAGES}\n") < output.index("+ cargo ")
        assert status == 0 and "\nSKIPPED browser: why\n" in output and output.endswith("with 1 skipped\n")


def without_python_only_the_unit_tests_run() -> None:
    status, output = run({"python3": "exit 1"})
    assert status == 0 and f"{PACKAGES} python3-venv\n" in output and "SKIPPED the stage cluster" in output
    assert output.count("--filterset") == 1 and "--filterset not (package(tests)" in output


def ci_fails_only_for_what_its_stages_need() -> None:
    status, output = run({}, CI="true")
    assert status == 1 and "+ cargo " not in output
    assert run({}, "unit", "cluster", CI="true")[0] == 0


def new_scripts_are_linted() -> None:
    status, output = run({"../packaging/build": "", "../packaging/new": ""}, "lint")
    assert status == 0 and "./packaging/new" in output and "./packaging/build" not in output
    for linter in "ruff", "shellcheck":
        assert run({f"../tests/.venv/bin/{linter}": "exit 1"}, "lint")[0] == 1
    status, output = run({"node": '[ "$1" != --check ]', "../tests/new.mjs": ""}, "lint")
    assert status == 1 and "+ node --check" in output


def an_old_node_is_named_before_any_build() -> None:
    status, output = run({"node": "exit 1"}, "clients")
    assert status == 1 and "need Node.js 26" in output and "+ cargo " not in output
    assert run({"node": "exit 1"}, "unit")[0] == 0


def slots_follow_the_cores() -> None:
    assert "\n48 slots\n" in run({"cargo-nextest": 'echo "$NEXTEST_TEST_THREADS slots"'}, "unit")[1]


if __name__ == "__main__":
    packages_are_installed_before_any_build()
    otherwise_one_command_is_printed_and_the_other_tests_run()
    without_python_only_the_unit_tests_run()
    ci_fails_only_for_what_its_stages_need()
    new_scripts_are_linted()
    an_old_node_is_named_before_any_build()
    slots_follow_the_cores()
