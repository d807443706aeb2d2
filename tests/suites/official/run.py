"""Runs the tests that the package async-nats carries, on our server. A soak repeats them on nats-server, and compares the verdicts.

    NATS_RS_BIN=… tests/suites/official/run.py [--timed] [--binary NAME]... [TEST]...

A sample has the tests of sample.txt, unless binaries or tests are named.

The package is taken from cargo's own copy, in the version of the workspace's lock file. A temporary copy of it under target/official gets
our launcher (tests/suites/official/launcher) in place of the one that isn't published. Tests that need what this server doesn't have yet stand in
not_applicable.txt. A test that fails on nats-server runs there again alone, at most twice, and the output says so. A failure of nats-rs
always stands. The package's test binaries become the modules of one program, which is built much sooner.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from support.programs import ROOT, program  # noqa: E402
from support.size import is_long, size  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
WORK = ROOT / "target" / "official"
CARGO = os.environ.get("CARGO", "cargo")
# How long the tests of one binary may take on one server.
BINARY_MAX_SECONDS = 300
NATS_SERVER_TRIES = 3
# These give a server 200 ms to create a stream, which includes a sync. Only --timed runs them, on an idle machine, because a sync also
# waits for what other programs have written.
TIMED = {"jetstream_api_timeout_tests::every_api_call_is_bounded"}

# What the tests need of the package's development dependencies; the others serve its benches and examples.
DEV_DEPENDENCIES = """
[dev-dependencies]
nats-server = {{ path = {launcher} }}
futures = {{ version = "0.3", default-features = false, features = ["std", "async-await"] }}
rand = "0.10"
ring = "0.17"
tokio = {{ version = "1", features = ["rt-multi-thread"] }}

[[test]]
name = "official"
path = "tests/official.rs"
"""


def package_folder():
    """Where cargo keeps the package async-nats of our lock file."""
    metadata = subprocess.run(
        ["cargo", "metadata", "--quiet", "--format-version", "1", "--locked"], cwd=ROOT, check=True, stdout=subprocess.PIPE
    )
    packages = json.loads(metadata.stdout)["packages"]
    [package] = [package for package in packages if package["name"] == "async-nats"]
    return pathlib.Path(package["manifest_path"]).parent


def without_sections(manifest, names):
    """A manifest without the named sections; a section lasts until the next line that begins with a bracket."""
    kept, keeping = [], True
    for line in manifest.splitlines():
        if line.startswith("["):
            header = line.strip("[]")
            keeping = not any(header == name or header.startswith(name + ".") for name in names)
        if keeping:
            kept.append(line)
    return "\n".join(kept) + "\n"


def write_if_changed(path, text):
    """Leaves the time of an unchanged file, so that cargo builds nothing again."""
    if not path.exists() or path.read_text() != text:
        path.write_text(text)


def as_module(name, text):
    """The text of a test binary, as a module of the one program."""
    text = text.replace("use crate::", f"use crate::{name}::")
    # This test needs GitHub, and it alone needs an HTTP client and a validator of schemas, which take minutes to build.
    return re.sub(r"(use jsonschema|#\[tokio::test\]\s*async fn schemas\()", r"#[cfg(any())] \1", text)


def join_workspace(copy):
    """Makes the copy a member of a copy of our workspace. Its dependencies then get our features and profiles, so most are built already."""
    for name in "src", "cmd", "tui", "tests", "packaging":
        (WORK / name).unlink(missing_ok=True)
        (WORK / name).symlink_to(ROOT / name)
    manifest = (ROOT / "Cargo.toml").read_text()
    write_if_changed(WORK / "Cargo.toml", manifest.replace("\nmembers = [", f'\nmembers = ["{copy.name}",'))
    shutil.copy(ROOT / "Cargo.lock", WORK)


def make_copy(is_built):
    """Copies the package; gives the copy, and the names of the package's test binaries."""
    package = package_folder()
    copy = WORK / package.name
    shutil.copytree(package, copy, dirs_exist_ok=True, ignore=shutil.ignore_patterns("Cargo.*"))
    join_workspace(copy)
    manifest = (package / "Cargo.toml").read_text()
    names = re.findall(r'^\[\[test\]\]\nname = "(\w+)"', manifest, re.MULTILINE)
    manifest = without_sections(manifest, ["dev-dependencies", "bench", "example", "test"])
    manifest = manifest.replace('name = "async-nats"', 'name = "official"', 1)
    write_if_changed(copy / "Cargo.toml", manifest + DEV_DEPENDENCIES.format(launcher=json.dumps(str(HERE / "launcher"))))
    modules = [name for name in names if is_built(name)]
    text = "".join(f"mod {name} {{\n{as_module(name, (copy / 'tests' / f'{name}.rs').read_text())}\n}}\n" for name in modules)
    write_if_changed(copy / "tests/official.rs", text)
    return copy, names


def build(copy):
    """Builds the program with all tests; gives its path."""
    command = [CARGO, "test", "--no-run", "--message-format", "json-render-diagnostics", "--quiet", "--test", "official"]
    command += ["--package", "official", "--package", "nats-rs"]
    # The variables that describe a running test would make cargo run the build scripts of the dependencies again.
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("CARGO_PKG_", "CARGO_MANIFEST_"))}
    environment["CARGO_TARGET_DIR"] = str(ROOT / "target")
    built = subprocess.run(command, cwd=copy, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    if built.returncode != 0:
        sys.exit("tests/suites/official: the tests of async-nats could not be built\n" + built.stderr.decode())
    artifacts = [json.loads(line) for line in built.stdout.splitlines() if line.startswith(b"{")]
    [executable] = [it["executable"] for it in artifacts if it.get("executable") and it["target"]["kind"] == ["test"]]
    return executable


def tests_of(executable, copy):
    """The tests of each binary of the package. Their names begin with that of the binary."""
    listed = subprocess.run([executable, "--list", "--format", "terse"], cwd=copy, check=True, stdout=subprocess.PIPE, text=True)
    tests = {}
    for test in re.findall(r"^(\S+): test$", listed.stdout, re.MULTILINE):
        tests.setdefault(test.partition("::")[0], []).append(test)
    return tests


def listed(file):
    lines = (HERE / file).read_text().splitlines()
    return {line.strip() for line in lines if line.strip() and not line.startswith("#")}


def not_applicable():
    """What is left out: the names of whole binaries, and of single tests."""
    named = listed("not_applicable.txt")
    return {name.removesuffix("::*") for name in named if name.endswith("::*")}, {name for name in named if not name.endswith("::*")}


def applicable(asked):
    """Builds what can be run; gives the copy, the path and tests of each binary, and how much is left out."""
    whole, single = (set(), set()) if asked.all else not_applicable()
    is_sample = not (is_long() or asked.all or asked.timed or asked.binary or asked.tests)
    sample = listed("sample.txt")
    of_sample = {test.partition("::")[0] for test in sample}
    copy, names = make_copy(lambda name: name in of_sample if is_sample else name not in whole)
    executable = build(copy)
    tests = tests_of(executable, copy)
    unknown = (whole - set(names)) | (single | sample).difference(*tests.values())
    if unknown:
        sys.exit(f"tests/suites/official: not_applicable.txt or sample.txt names {sorted(unknown)}, which don't exist")

    def is_chosen(test):
        if is_sample:
            return test in sample
        return test not in single and (test in TIMED) == asked.timed and (not asked.tests or test.partition("::")[2] in asked.tests)

    chosen = {
        name: (executable, list(filter(is_chosen, tests[name]))) for name in sorted(tests) if not asked.binary or name in asked.binary
    }
    return copy, chosen, f"{len(single)} tests and {len(whole)} binaries are not applicable yet"


def verdicts(executable, copy, server, tests, threads):
    """Runs the named tests on a server; gives the verdict of each, and what they wrote."""
    command = [executable, "--exact", "--test-threads", str(threads), *tests]
    environment = dict(os.environ, NATS_SERVER=server, RUST_BACKTRACE="0", CARGO_MANIFEST_DIR=str(copy))
    try:
        ran = subprocess.run(
            command, cwd=copy, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=BINARY_MAX_SECONDS
        )
        text = ran.stdout.decode(errors="replace")
    except subprocess.TimeoutExpired as late:
        text = (late.stdout or b"").decode(errors="replace")
    said = dict(re.findall(r"^test (\S+) \.\.\. (ok|FAILED|ignored)", text, re.MULTILINE))
    return {test: said.get(test, "no verdict") for test in tests}, text


def first_verdicts(chosen, copy, servers, threads):
    """Runs every binary on every server; gives verdicts, output and seconds by server and binary.

    The tests wait more than they work, so the servers have their turns at the same time, but never with the same binary: some of its
    tests want a port of their own.
    """
    names = list(chosen)
    in_use = {name: threading.Lock() for name in names}

    def take_turn(place, server):
        begin = len(names) * place // len(servers)
        found = {}
        for name in names[begin:] + names[:begin]:
            with in_use[name]:
                started = time.monotonic()
                executable, tests = chosen[name]
                said, text = verdicts(executable, copy, server, tests, threads)
                found[name] = (said, text, time.monotonic() - started)
        return found

    with concurrent.futures.ThreadPoolExecutor(len(servers)) as turns:
        begun = {side: turns.submit(take_turn, place, server) for place, (side, server) in enumerate(servers.items())}
        return {side: turn.result() for side, turn in begun.items()}


def repeat_on_nats_server(executable, copy, server, found):
    """Runs alone what has failed on nats-server, and changes the verdicts."""
    for test in found:
        for attempt in range(2, NATS_SERVER_TRIES + 1):
            if found[test] not in ("ok", "ignored"):
                found[test] = verdicts(executable, copy, server, [test], 1)[0][test]
                print(f"      {test}: {found[test]} on nats-server in try {attempt}")


def our_server(path):
    """Our program under nats-server's name, so that it takes its flags."""
    link = WORK / "bin" / "nats-server"
    link.parent.mkdir(parents=True, exist_ok=True)
    link.unlink(missing_ok=True)
    link.symlink_to(pathlib.Path(path).resolve())
    return str(link)


def arguments():
    parser = argparse.ArgumentParser(description="Runs the tests of async-nats on nats-server and on ours.")
    parser.add_argument("--binary", action="append", help="only this test binary")
    parser.add_argument("--threads", type=int, default=8, help="tests at once (they wait more than they work)")
    parser.add_argument("--timed", action="store_true", help="the tests that limit the time of a sync, instead of the others")
    parser.add_argument("--all", action="store_true", help="also those of not_applicable.txt")
    parser.add_argument("--build-only", action="store_true", help="build the tests, and run none")
    parser.add_argument("tests", nargs="*", help="only these tests")
    return parser.parse_args()


def main():
    asked = arguments()
    if asked.build_only:
        applicable(asked)
        return
    servers = {"nats-server": program("NATS_SERVER")} if size(False, False, True) else {}
    servers["nats-rs"] = our_server(program("NATS_RS_BIN"))
    copy, chosen, left_out = applicable(asked)
    chosen = {name: (executable, tests) for name, (executable, tests) in chosen.items() if tests}
    passed = failed = 0
    if asked.timed:
        os.sync()
    outcome = first_verdicts(chosen, copy, servers, 1 if asked.timed else asked.threads)
    for name, (executable, tests) in chosen.items():
        if "nats-server" in servers:
            repeat_on_nats_server(executable, copy, servers["nats-server"], outcome["nats-server"][name][0])
        for side in servers:
            found, text, _ = outcome[side][name]
            if not set(found.values()) <= {"ok", "ignored"}:
                print("\n".join(f"      {side} | {line}" for line in text.partition("\nfailures:")[2].splitlines() if line)[-6000:])
        for test in tests:
            got = {side: outcome[side][name][0][test] for side in servers}
            if set(got.values()) <= {"ok", "ignored"} and len(set(got.values())) == 1:
                passed += 1
            else:
                failed += 1
                print(f"FAIL  {test}: " + ", ".join(f"{verdict} on {side}" for side, verdict in got.items()))
        seconds = ", ".join(f"{outcome[side][name][2]:.0f} s on {side}" for side in servers)
        print(f"      {name}: {len(tests)} tests, {seconds}")
    print(f"{passed} passed on {' and '.join(servers)}, {failed} failed; {left_out}")
    sys.exit(failed > 0 or passed == 0)


if __name__ == "__main__":
    main()
