"""Runs the commands of the manual as they are written. "The manual" in docs/internals/testing.md has the rules.

    NATS_RS_BIN=PROGRAM run.py [PAGE...]     only the sessions with these pages, such as docs/guide/runbooks.md

A session is one shell in a terminal, with its own directory, network, mounts and processes. That needs root.
"""

import os
import pty
import re
import select
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from itertools import takewhile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from pages import anchor
from support.programs import ROOT, program
from support.size import is_long

# The pages of a session continue each other.
SAMPLE = [["README.md"], ["docs/guide/quick-start.md"], ["docs/guide/production.md", "docs/guide/backups.md", "docs/guide/runbooks.md"]]
SAMPLE.append(["tests/suites/manual/installations.md"])
SESSIONS = [
    *SAMPLE,
    ["docs/guide/production.md", "docs/guide/monitoring.md", "docs/guide/upgrades.md"],
    ["docs/topics/jetstream-cluster.md", "docs/topics/cluster-changes.md"],
    *([f"docs/topics/{name}.md"] for name in "apply clustering dead-letters disks encryption order-by-key rate-limits roles store".split()),
]
# A sample ends here. The remaining runbooks wait for a lost quorum and for a new cluster.
END_OF_SAMPLE = "scene runbooks no-leader"
PATIENCE_SECONDS = 120
BUILDS = ("cargo ", "./tests/run")
FULL_SCREEN = "\x1b[?1049h"
END = re.compile(r"\r?\n@@ status (\d+)\r?\n")


@dataclass
class Step:
    place: str
    command: str
    output: list[str] = field(default_factory=list)

    def statuses(self) -> set[int]:
        if stated := re.search(r"# exits with (\d+)", self.command):
            return {int(stated[1])}
        return {0, 4} if re.match(r"nats-rs .*\bdoctor\b", self.command) else {0}

    def missing_line(self, printed: str) -> str | None:
        if self.place.startswith("docs/guide/runbooks.md") and self.command.startswith("nats-rs ") and not self.output:
            patterns = [pattern for part, pattern in shown() if part in self.command] or ["a row in shown.txt"]
            return next((pattern for pattern in patterns if not re.search(pattern, printed, re.DOTALL)), None)
        for line in filter(str.strip, self.output):
            found = re.search(".*".join(map(re.escape, line.split("..."))), printed)
            if not found:
                return line
            printed = printed[found.end() :]
        return None


def shown() -> list[list[str]]:
    lines = Path(__file__).with_name("shown.txt").read_text().splitlines()
    return [line.split(" | ") for line in lines if not line.startswith("#")]


def is_complete(command: str) -> bool:
    if command.endswith("\\"):
        return False
    # An open here-document is only a warning.
    return not subprocess.run(["bash", "-n"], input=command, text=True, capture_output=True).stderr


def commands(place: str, kind: str, lines: list[str]) -> list[Step]:
    steps = []
    for line in lines:
        if kind == "console":
            if line.startswith("$ "):
                steps.append(Step(place, line[2:]))
            else:
                steps[-1].output.append(line)
        elif steps and not is_complete(steps[-1].command):
            steps[-1].command += "\n" + line
        else:
            steps.append(Step(place, line))
    return steps


def steps_of(page: str) -> list[Step]:
    text = (ROOT / page).read_text()
    steps, end = [], 0
    for part in re.finditer(r"^#+ ([^\n]*)|^( *)```(\w*)\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL):
        heading, indent, kind, block = part.groups()
        place = page + ":" + str(text.count("\n", 0, part.start()) + 1)
        saved = re.search(r"Save this as\s`([^`]+)`", text[end : part.start()])
        end = part.end()
        if heading:
            steps.append(Step(place, f"scene {Path(page).stem} {anchor(heading)}"))
        elif saved:
            steps.append(Step(place, f"cat > {saved[1]} <<'END_OF_FILE'\n{block}END_OF_FILE"))
        elif kind in ("sh", "console"):
            lines = [line.removeprefix(indent) for line in block.splitlines()]
            if all(line.startswith(BUILDS) for line in lines):
                print(f"{place}: not run, because it builds: {lines}")
            else:
                steps += commands(place, kind, lines)
    return steps


def script(steps: list[Step]) -> str:
    # The trap also sees a command that fails inside a loop or a function.
    lines = ["set -E -o pipefail", "trap 'failed=$?' ERR", "ip link set lo up", f"source '{Path(__file__).with_name('scenes.sh')}'"]
    for step in steps:
        lines += ["failed=0", step.command, r"""printf '\n@@ status %d\n' $(($? ? $? : failed))"""]
    return "\n".join(lines) + "\n"


class Terminal:
    def __init__(self, descriptor: int):
        self.descriptor = descriptor
        self.unread = ""

    def next_result(self) -> tuple[int | None, str]:
        """Returns the status and the output of the next command. It has no status if it hangs or ends the shell."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        answered = 0
        while not (end := END.search(self.unread)):
            for prompt, answer in (("[y/N]", b"y\n"), (FULL_SCREEN, b"q")):
                if prompt in self.unread[answered:]:
                    os.write(self.descriptor, answer)
                    answered = len(self.unread)
            if not select.select([self.descriptor], [], [], max(0, deadline - time.monotonic()))[0]:
                return None, self.unread
            try:
                self.unread += os.read(self.descriptor, 65536).decode(errors="replace")
            except OSError:
                return None, self.unread
        printed, self.unread = self.unread[: end.start()], self.unread[end.end() :]
        return int(end[1]), printed.replace("\r", "")


def run(pages: list[str]) -> bool:
    steps = [step for page in pages for step in steps_of(page)]
    if not is_long():
        steps = list(takewhile(lambda step: step.command != END_OF_SAMPLE, steps))
    with tempfile.TemporaryDirectory() as directory:
        home = Path(directory)
        (home / "bin").mkdir()
        (home / "bin/nats-rs").symlink_to(program("NATS_RS_BIN"))
        (home / "configs").symlink_to(ROOT / "configs")
        (home / "session.sh").write_text(script(steps))
        path = f"{home}/bin:{Path(sys.executable).parent}:{os.environ['PATH']}"
        environment = {"PATH": path, "HOME": directory, "XDG_CONFIG_HOME": f"{home}/config", "TERM": "xterm", "NO_COLOR": "1"}
        ours, theirs = pty.openpty()
        namespaces = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"]
        command = [*namespaces, "setsid", "--ctty", "bash", "session.sh"]
        shell = subprocess.Popen(command, cwd=home, env=environment, stdin=theirs, stdout=theirs, stderr=theirs)
        os.close(theirs)
        try:
            return follow(steps, Terminal(ours), home)
        finally:
            end_session(shell, ours)


def end_session(shell: subprocess.Popen, terminal: int):
    shell.kill()
    shell.wait()
    # Servers write to the directory until they have died, and the terminal stays open as long.
    try:
        while os.read(terminal, 65536):
            pass
    except OSError:
        pass
    os.close(terminal)


def follow(steps: list[Step], terminal: Terminal, home: Path) -> bool:
    transcript = []
    for step in steps:
        began = time.monotonic()
        status, printed = terminal.next_result()
        transcript.append(f"[{time.monotonic() - began:.1f} s] $ {step.command}\n{printed}")
        missing = step.missing_line(printed)
        if status not in step.statuses() or missing:
            for log in sorted(home.glob("*.log")):
                transcript += [f"--- {log.name}", *log.read_text().splitlines()[-15:]]
            fault = f"the output lacks {missing!r}" if status in step.statuses() else f"the status is {status}"
            print(*transcript, f"FAILED {step.place}: {step.command}: {fault}", sep="\n")
            return False
    print(*transcript, sep="\n")
    return True


def main():
    sessions = SESSIONS if is_long() else SAMPLE
    if chosen := set(sys.argv[1:]):
        sessions = [pages for pages in SESSIONS if chosen & set(pages)] or sys.exit("no session has such a page")
    with ThreadPoolExecutor(len(SAMPLE)) as pool:
        failed = [pages for pages, has_passed in zip(sessions, pool.map(run, sessions)) if not has_passed]
    sys.exit(f"these sessions have failed: {failed}" if failed else None)


if __name__ == "__main__":
    main()
