"""Prints the time of each suite in a JUnit report of nextest, the longest first.

Tests run side by side, so the times add up to more than the run has taken.
"""

import sys
from collections import defaultdict
from xml.etree import ElementTree


def suite_of(test: ElementTree.Element) -> str:
    """A suite is a crate, a module of tests/main.rs, or a script."""
    package, name = test.attrib["classname"].partition("::")[0], test.attrib["name"]
    if package != "tests":
        return f"{package} (crate)"
    return name if name.startswith("scripts::") else name.partition("::")[0]


def main() -> None:
    suites: dict[str, list[float]] = defaultdict(list)
    for test in ElementTree.parse(sys.argv[1]).iter("testcase"):
        suites[suite_of(test)].append(float(test.get("time", 0)))
    print("seconds  longest  tests  suite")
    for suite, times in sorted(suites.items(), key=lambda item: -sum(item[1])):
        print(f"{sum(times):7.0f}  {max(times):7.0f}  {len(times):5}  {suite}")


if __name__ == "__main__":
    main()
