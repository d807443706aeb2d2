"""Runs the tests of `links` or `cluster` in operator mode, see support/operator_mode.rs.

    tests/suites/repeated/in_operator_mode.py TEST_PROGRAM NAME...     a name is that of a test, or a suite such as links::

It names each test that cannot run in that mode, with the reason and the cases concerned. Its other cases have run.
"""

import os
import re
import subprocess
import sys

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
    program, *names = sys.argv[1:]
    listed = subprocess.run([program, "--list", "--format", "terse"], check=True, stdout=subprocess.PIPE, text=True).stdout
    tests = [line.removesuffix(": test") for line in listed.splitlines()]
    tests = [test for test in tests for name in names if test.startswith(name) or test.endswith(f"::{name}")]
    if len(tests) < len(names):
        sys.exit(f"tests/suites/repeated/in_operator_mode.py: {names} name only {tests}")
    environment = os.environ | {"OPERATOR_MODE": "1"}
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "errors": "replace"}
    output = subprocess.run([program, "--exact", "--include-ignored", "--test-threads", "4", *tests], env=environment, **streams).stdout
    summary = re.search(r"^test result: \w+\. (\d+) passed; (\d+) failed", output, re.MULTILINE)
    if not summary or summary.groups() == ("0", "0"):
        sys.exit(f"{output}\ntests/suites/repeated/in_operator_mode.py: no test has ended")
    parts = re.split(r"^---- (\S+) stdout ----$", output, flags=re.MULTILINE)
    outcomes = {test: (reasons(test, text), text) for test, text in zip(parts[1::2], parts[2::2])}
    left_out = {test: reason for test, (reason, _) in sorted(outcomes.items()) if reason}
    for test, (reason, text) in outcomes.items():
        if not reason:
            print(f"FAILED: {test}{text[:20000]}")
    skipped = re.findall(r"^SKIPPED .+$", output, re.MULTILINE)
    print(*skipped, *(f"NOT APPLICABLE {test}: {reason}" for test, reason in left_out.items()), sep="\n")
    passed, failed = int(summary[1]) - len(skipped), int(summary[2]) - len(left_out)
    print(f"operator mode: {passed} passed, {len(skipped)} skipped, {len(left_out)} not applicable, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
