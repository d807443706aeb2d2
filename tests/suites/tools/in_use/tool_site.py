"""A busy site that notes which commands were checked on it, and lets a test reach a command while it runs."""

import contextlib
import json
import shlex
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

from support.busy.account import Account
from support.busy.applications import Sizes
from support.busy.connection import Connection, Json, Request
from support.busy.record import Period
from support.busy.site import BusySite, Run
from support.programs import OURS, ROOT, program
from support.relay import Relay
from support.wait import PATIENCE_SECONDS

EFFECTS = {
    line.partition(":")[0]: set(line.partition(":")[2].split())
    for line in (ROOT / "cmd/src/effects.txt").read_text().splitlines()
    if line and not line.startswith("#")
}


class ToolSite(BusySite):
    """Beside the busy account `app`, it has the empty account `spare`."""

    def __init__(self, side: str, server_count: int, sizes: Sizes) -> None:
        super().__init__(
            side, server_count, ("app", "spare"), sizes, jetstream_options="keep_deleted: 1h" if side == OURS else ""
        )
        self.accounts["spare"] = Account("spare", self.members, [], sizes)
        self.side = side
        self.checked_commands: set[str] = set()
        self.launcher = [program("NATS_RS_BIN")]
        self.api = self.app.connection.api
        self.spare: Connection = self.accounts["spare"].connection
        self.environment["XDG_DATA_HOME"] = str(self.work / "data")
        self.environment.pop("NKEYS_PATH", None)
        self._unchecked_lines: list[str] | None = None
        """Within `accounts_checked_at_end`, the commands so far."""
        self.process: subprocess.Popen[str]
        """The last command."""

    def run(self, *arguments: str | Path, context: str = "", through: Relay | None = None, stdin: str = "") -> Run:
        self.write_contexts(through)
        begin = time.monotonic()
        self.process = subprocess.Popen(
            [*self.launcher, *arguments],
            cwd=self.work,
            env=self.environment | {"NATS_CONTEXT": context or self.app.name},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            errors="surrogateescape",
        )
        try:
            stdout, stderr = self.process.communicate(stdin, PATIENCE_SECONDS)
        finally:
            self.process.kill()
        return Run(arguments, self.process.returncode, stdout, stderr, Period.since(begin))

    def prepare(self, *lines: str) -> str:
        """Runs commands that must succeed, without the rules. Returns the output of the last one."""
        return [self.run(*shlex.split(line)).succeeded() for line in lines][-1].stdout

    def expect(self, line: str, changes: str = "", statuses: Sequence[int] = (0,), through: Relay | None = None) -> Run:
        """Runs a command that must end with one of `statuses`, and may change only what `changes` names."""
        before = self.inventory()
        run = self.run(*shlex.split(line), through=through)
        if any(server.process.poll() is not None for server in self.members):
            self.start_servers()
        assert run.status in statuses, str(run)
        if through:
            through.check()
        self.check_unchanged(before, changes.split(), str(run))
        self.checked_commands.add(command_of(line))
        if self._unchecked_lines is not None:
            self._unchecked_lines.append(line)
        return run

    def inventory_of_accounts(self) -> dict[str, object]:
        return super().inventory_of_accounts() if self._unchecked_lines is None else {}

    @contextlib.contextmanager
    def accounts_checked_at_end(self) -> Iterator[None]:
        """Within the block, `expect` compares only the files. No account may have changed at its end."""
        before = self.inventory_of_accounts()
        self._unchecked_lines = lines = []
        try:
            yield
        finally:
            self._unchecked_lines = None
        self.check_unchanged(before, ["."], "after these commands:\n" + "\n".join(lines))

    def when(
        self,
        action: Callable[[Relay], object],
        sent: int | bytes | None = None,
        received: int | bytes | None = None,
        nth: int = 1,
    ) -> Relay:
        """Returns a new relay with one action; see `Relay.after`."""
        relay = self.relay()
        relay.after(lambda: action(relay), sent=sent, received=received, nth=nth)
        return relay

    def killing_leader(self, stream: str, sent: int | None = None, received: int | None = None) -> Relay:
        """Returns a relay to a follower, which kills the leader of a stream. `expect` starts it again."""
        leader = self.leader(stream)
        relay = self.relay(next(server for server in self.members if server is not leader))
        relay.after(leader.kill, sent=sent, received=received)
        return relay

    @contextlib.contextmanager
    def launched_by(self, *launcher: str) -> Iterator[None]:
        usual = self.launcher
        self.launcher = list(launcher)
        try:
            yield
        finally:
            self.launcher = usual

    def full_disk(self, blocks: int) -> contextlib.AbstractContextManager[None]:
        """Lets writes fail beyond that many blocks of 512 bytes in a file. Unlike a mount, this needs no privileges."""
        return self.launched_by("sh", "-c", f'trap "" XFSZ; ulimit -f {blocks}; exec "$@"', "sh", *self.launcher)

    def publish(self, subject: str, payloads: Iterable[bytes], headers: Sequence[tuple[str, str]] = ()) -> None:
        self.app.connection.request_all([Request(subject, payload, headers) for payload in payloads])

    def entries(self, stream: str) -> dict[str, bytes]:
        return dict(self.app.connection.entries(stream))

    def write(self, name: str, content: str) -> Path:
        path = self.work / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content)
        return path

    def read(self, name: str) -> str:
        return (self.work / name).read_text()


Scenario = Callable[[ToolSite], None]


def command_of(line: str) -> str:
    [command] = [command for command in EFFECTS if f"{line} ".startswith(f"{command} ")]
    return command


def records(text: str) -> list[Json]:
    return [json.loads(line) for line in text.splitlines()]
