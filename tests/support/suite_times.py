"""Prints the time of each suite in a JUnit report of nextest, and the tests that take the most CPU time.

Tests run side by side, so their seconds add up to more than the run has taken.
"""

import re
import sys
from collections import defaultdict
from typing import NamedTuple
from xml.etree import ElementTree

DEAREST_COUNT = 30


class Test(NamedTuple):
    cpu_seconds: float
    seconds: float
    package: str
    name: str

    def suite(self) -> str:
        """A suite is a crate, or a module of tests/suites/main.rs."""
        return self.name.partition("::")[0] if self.package == "tests" else f"{self.package} (crate)"


def read_test(case: ElementTree.Element) -> Test:
    # ./tests/run adds this line to the output of each test. Its decimal sign is that of the locale.
    times = re.search(r"CPU seconds: ([\d.,]+) ([\d.,]+)\s*\Z", case.findtext("system-err", ""))
    cpu_seconds = sum(float(time.replace(",", ".")) for time in times.groups()) if times else 0
    package = case.attrib["classname"].partition("::")[0]
    return Test(cpu_seconds, float(case.get("time", 0)), package, case.attrib["name"])


def main() -> None:
    tests = sorted(map(read_test, ElementTree.parse(sys.argv[1]).iter("testcase")), reverse=True)
    suites: dict[str, list[Test]] = defaultdict(list)
    for test in tests:
        suites[test.suite()].append(test)
    print("CPU seconds  seconds  tests  suite")
    cpu_seconds = {name: sum(test.cpu_seconds for test in members) for name, members in suites.items()}
    for name in sorted(suites, key=lambda name: -cpu_seconds[name]):
        seconds = sum(test.seconds for test in suites[name])
        print(f"{cpu_seconds[name]:11.0f}  {seconds:7.0f}  {len(suites[name]):5}  {name}")
    print("CPU seconds  seconds  test")
    for test in tests[:DEAREST_COUNT]:
        print(f"{test.cpu_seconds:11.0f}  {test.seconds:7.0f}  {test.package} {test.name}")


if __name__ == "__main__":
    main()
