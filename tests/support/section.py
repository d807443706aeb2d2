"""A table that a script writes into the README.md beside it, between the same markers as tests/bench/manual."""

import argparse
import json
import os
import platform
import re
import subprocess
import sys
from pathlib import Path

from support.programs import OURS, ROOT, server_command

SCRIPT = Path(sys.argv[0]).resolve()
PAGE = SCRIPT.with_name("README.md")
END = "<!-- bench: end -->"


class Section:
    def __init__(self, name: str, *headings: str) -> None:
        """`headings` are those of the columns that name a row."""
        self.name = name
        self.headings = headings
        self.run = {"section": name, "setting": "", "cells": []}

    def parse_args(self, parser: argparse.ArgumentParser) -> argparse.Namespace:
        """Adds the options of a section to those of a script. With --from, it writes the section and exits."""
        parser.add_argument("--manual", action="store_true", help=f"write the figures into {PAGE.relative_to(ROOT)}")
        parser.add_argument("--json", type=Path, metavar="FILE", help="save the figures")
        explanation = "with --manual: run nothing, and join these outputs of --json"
        parser.add_argument("--from", dest="saved", nargs="+", type=Path, metavar="FILE", help=explanation)
        self.arguments = arguments = parser.parse_args()
        if arguments.saved:
            runs = [json.loads(path.read_text()) for path in arguments.saved]
            if not arguments.manual or any(run.get("section") != self.name for run in runs):
                parser.error("--from needs --manual, and files that this script has saved")
            self.write(runs)
            sys.exit()
        if arguments.manual or arguments.json:
            self.run["setting"] = setting(arguments)
        return arguments

    def add(self, row: list[str], column: str, value: float | str) -> None:
        """Saves at once, so that an interrupted run keeps its figures."""
        self.run["cells"].append([row, column, value])
        if self.arguments.json:
            self.arguments.json.write_text(json.dumps(self.run))

    def finish(self) -> None:
        if self.arguments.manual:
            self.write([self.run])

    def write(self, runs: list[dict]) -> None:
        """If several runs have the same cell, the last one counts."""
        cells = {(tuple(row), column): value for run in runs for row, column, value in run["cells"]}
        columns = dict.fromkeys(column for _, column in cells)
        table = [[*self.headings, *columns], ["---"] * len(self.headings) + ["--:"] * len(columns)]
        for row in dict.fromkeys(row for row, _ in cells):
            table.append([*row, *(shown(cells.get((row, column), "")) for column in columns)])
        text = "This is one run of " + "\nIt is joined with a run of ".join(run["setting"] for run in runs) + "\n\n"
        text += "".join(f"| {' | '.join(line)} |\n" for line in table)
        begin = f"<!-- bench: {self.name} -->\n"
        before, rest = PAGE.read_text().split(begin)
        _, after = rest.split(END, 1)
        PAGE.write_text(f"{before}{begin}\n{text}\n{END}{after}")
        print(f"wrote {PAGE.relative_to(ROOT)}", file=sys.stderr)


def setting(arguments: argparse.Namespace) -> str:
    """Describes the programs, this machine and the command. The options that choose the loads are all lists."""
    programs = []
    for side in getattr(arguments, "sides", [OURS]):
        version = subprocess.check_output([server_command(side)[0], "--version"], text=True).split()[1]
        programs.append(f"{side} {version.removeprefix('v')}")
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    machine = f"{len(os.sched_getaffinity(0))} cores ({model[1] if model else platform.machine()})"
    command = [SCRIPT.relative_to(ROOT)]
    for option, values in vars(arguments).items():
        if isinstance(values, list):
            command += [f"--{option}", *values]
    return f"{' and '.join(programs)} on {machine}, with `{' '.join(map(str, command))}`."


def shown(value: float | str) -> str:
    if isinstance(value, str):
        return value
    if value >= 100 or value == round(value):
        return f"{value:,.0f}"
    return f"{value:.1f}" if value >= 1 else f"{value:.2f}"
