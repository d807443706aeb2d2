"""Runs the commands of a list; commands.txt describes its form."""

import contextlib
import fnmatch
import itertools
import re
import shlex
import shutil
import string
from pathlib import Path

from suites.tools.in_use.tool_site import Scenario, ToolSite
from support.busy.site import file_state
from support.programs import OURS
from support.server import HOST
from support.size import is_long


def scenarios(name: str) -> list[Scenario]:
    _, *parts = re.split(r"^\[(\w+)\]$", Path(__file__).with_name(name).read_text(), flags=re.MULTILINE)
    return [scenario(title, text) for title, text in zip(parts[::2], parts[1::2], strict=True)]


def scenario(title: str, text: str) -> Scenario:
    def run(site: ToolSite) -> None:
        if title.endswith("_of_nats_rs") and site.side != OURS:
            print(f"NOT APPLICABLE to {site.side}: {title}")
            return
        variables = {"URL": f"nats://{HOST}:{site.members[0].nats_port}"}
        usual = site.environment
        site.environment = usual | {"EDITOR": "sed -i s/first/edited/"}
        if title == "contexts":
            site.environment["XDG_CONFIG_HOME"] = str(site.work / "out")
        (site.work / "out").mkdir()
        try:
            rows = [row for row in text.splitlines() if row and not row.startswith("#")]
            for are_sparing, group in itertools.groupby(rows, spares_accounts):
                # Listing the accounts costs more than most commands. A sample does it once for neighbours that must
                # change none; a long run names the command.
                with site.accounts_checked_at_end() if are_sparing and not is_long() else contextlib.nullcontext():
                    for row in group:
                        run_row(site, string.Template(row).safe_substitute(variables), variables)
        finally:
            site.environment = usual
            shutil.rmtree(site.work / "out")

    run.__name__ = title
    return run


def cells(row: str) -> list[str]:
    return [cell.strip() for cell in f"{row} | | ".split("|")[:4]]


def spares_accounts(row: str) -> bool:
    kind, _, changes, _ = cells(row)
    return kind == "file" or (kind != "setup" and all(pattern.startswith("./") for pattern in changes.split()))


def run_row(site: ToolSite, row: str, variables: dict[str, str]) -> None:
    kind, line, changes, pattern = cells(row)
    if kind == "file":
        site.write(line, changes)
        return
    if kind == "setup":
        output = site.prepare(line)
        if changes:
            site.write(changes, output)
    else:
        output = check(site, line, changes, [int(status) for status in kind.split()])
    found = re.search(pattern, output, re.DOTALL)
    assert found, f"`{line}` has not printed {pattern}:\n{output}"
    variables |= found.groupdict()


def check(site: ToolSite, line: str, changes: str, statuses: list[int]) -> str:
    """Also checks that files keep their modes, and that those that the row names are written."""
    if "link.out" in line:
        site.write("results/linked.out", "an earlier result").chmod(0o640)
        changes += " ./results/linked.out"
    patterns = [pattern for pattern in changes.split() if pattern.startswith("./")]
    if is_long() and patterns:
        check_full_disk(site, line)
    before = file_states(site.work)
    run = site.expect(line, changes, statuses)
    after = file_states(site.work)
    changed = [name for name in before | after if before.get(name) != after.get(name)]
    for pattern in patterns:
        assert any(fnmatch.fnmatchcase(f"{name}/", f"{pattern}/*") for name in changed), (
            f"{pattern} is unchanged: {run}"
        )
    assert not list(site.work.rglob(".nats-rs-*")), f"a temporary file remains: {run}"
    if "link.out" in line:
        assert (site.work / "link.out").stat().st_mode & 0o777 == 0o640, str(run)
    return run.stdout + run.stderr


def check_full_disk(site: ToolSite, line: str) -> None:
    """Runs a command that can write no byte, in a copy of the working directory. A failure must keep all old files."""
    original = site.work.rename(site.directory / "original")
    try:
        shutil.copytree(original, site.work, symlinks=True)
        before = file_states(site.work)
        with site.full_disk(0):
            run = site.run(*shlex.split(line))
        after = file_states(site.work)
        # A command that only removes or renames files can succeed.
        damaged = [name for name in before if before[name] != after.get(name) and (run.status or name in after)]
        # The lock of a store has only the name of its last holder.
        damaged = [name for name in damaged if not name.endswith("/nats-rs/lock")]
        assert not damaged and "panicked" not in run.stderr, f"{damaged} on a full disk: {run}"
        assert run.status or before != after, f"nothing is written: {run}"
    finally:
        shutil.rmtree(site.work)
        original.rename(site.work)


def file_states(directory: Path) -> dict[str, object]:
    return {f"./{path.relative_to(directory)}": file_state(path) for path in directory.rglob("*")}
