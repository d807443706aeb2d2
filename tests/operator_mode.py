"""Runs the tests of `links` or `cluster` in operator mode, see support/operator_mode.rs.

    NATS_SERVER=… tests/operator_mode.py PROGRAM [ARGUMENT]...     the arguments are those of a Rust test program

It names each test that cannot run in that mode, with the reason and the cases concerned. Its other cases have run.
"""

import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True

import unit  # noqa: E402

MARK = "NOT APPLICABLE: "
PANIC = re.compile(r"^thread '(.*)'(?: \(\d+\))? panicked at .*\n(.*)", re.MULTILINE)
# What a test says about a panic in one of its threads.
ECHO = re.compile(r"^a scoped thread panicked$|: Any \{ \.\. \}$")


def reasons(test, output):
    """Returns why a failed test is not applicable; nothing if it has failed otherwise, also in only one of its cases."""
    panics = [(thread, text) for thread, text in PANIC.findall(output) if not ECHO.search(text)]
    if not all(text.startswith(MARK) for _, text in panics):
        return ""
    cases = {}
    for thread, text in panics:
        cases.setdefault(text.removeprefix(MARK), set()).update({thread} - {test, "<unnamed>"})
    return "; ".join(f"{text} ({len(names)} of its cases)" if names else text for text, names in cases.items())


def main():
    programs, variables = unit.build()
    found = [it for it in programs if [it.name] == sys.argv[1:2] and it.directory == unit.ROOT / "tests"]
    if not found:
        sys.exit(__doc__)
    environment = os.environ | variables | {"OPERATOR_MODE": "1", "CARGO_MANIFEST_DIR": str(found[0].directory)}
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "errors": "replace"}
    output = subprocess.run([found[0].executable, *sys.argv[2:]], cwd=found[0].directory, env=environment, **streams).stdout
    summary = re.search(r"^test result: \w+\. (\d+) passed; (\d+) failed", output, re.MULTILINE)
    if not summary or summary.groups() == ("0", "0"):
        sys.exit(f"{output}\ntests/operator_mode.py: no test has ended")
    parts = re.split(r"^---- (\S+) stdout ----$", output, flags=re.MULTILINE)
    outcomes = {test: (reasons(test, text), text) for test, text in zip(parts[1::2], parts[2::2])}
    left_out = {test: reason for test, (reason, _) in sorted(outcomes.items()) if reason}
    for test, (reason, text) in outcomes.items():
        if not reason:
            print(f"FAILED: {test}{text[:20000]}")
    skipped = re.findall(r"^SKIPPED .+$", output, re.MULTILINE)
    print(*skipped, *(f"NOT APPLICABLE {test}: {reason}" for test, reason in left_out.items()), sep="\n")
    passed, failed = int(summary[1]) - len(skipped), int(summary[2]) - len(left_out)
    print(f"{sys.argv[1]} in operator mode: {passed} passed, {len(skipped)} skipped, {len(left_out)} not applicable, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
