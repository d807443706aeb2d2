"""An installation in use, and the four rules for a command that runs on it.

1. Nothing else has changed: no other asset or file, and no live subscriber has received old messages.
2. Status 0 means complete. What existed throughout the command is in its result once, with a value that it had
   meanwhile. What was deleted before is not.
3. A failure leaves the old state, or says what is done and what is unknown.
4. It ends.

`BusySite.check` has the rules 1, 3 and 4, and `Record.check` has rule 2:

    with BusySite(OURS, server_count=3) as site:
        relay = site.relay()
        relay.after(site.advance, received=20_000)
        run = site.check("kv", "ls", "CONFIG", through=relay)
        site.app.records["KV_CONFIG"].check_keys(run.stdout.split(), run.period)

applications.py describes the streams.
"""

import concurrent.futures
import dataclasses
import fnmatch
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from support.busy.account import Account
from support.busy.applications import ALL_APPLICATIONS, Application, Sizes
from support.busy.record import Period
from support.programs import OURS, program
from support.relay import Relay
from support.server import HOST, Server, Workspace
from support.wait import PATIENCE_SECONDS, wait_until


@dataclasses.dataclass
class Run:
    arguments: Sequence[str | Path]
    status: int
    stdout: str
    stderr: str
    period: Period

    def __str__(self) -> str:
        command = " ".join(map(str, self.arguments))
        return f"`{command}` has exited with {self.status}:\n{self.stdout[-6000:]}{self.stderr[-6000:]}"

    def succeeded(self) -> "Run":
        assert self.status == 0, str(self)
        return self


class BusySite(Workspace):
    """Its servers and applications run within a `with` block. Each account has a context; the system's is `admin`."""

    def __init__(
        self,
        side: str = OURS,
        server_count: int = 1,
        accounts: Sequence[str] = ("app",),
        sizes: Sizes | None = None,
        applications: Sequence[type[Application]] = ALL_APPLICATIONS,
        jetstream_options: str = "",
    ) -> None:
        super().__init__()
        self.work = self.directory / "work"
        """The working directory of commands."""
        self.members = [Server(self, side, f"S{number + 1}") for number in range(server_count)]
        self.accounts = {name: Account(name, self.members, applications, sizes or Sizes()) for name in accounts}
        self.app = self.accounts[accounts[0]]
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("NATS_", "XDG_"))}
        self.environment |= {
            "HOME": str(self.directory),
            "XDG_CONFIG_HOME": str(self.directory / "config"),
            "TMPDIR": str(self.work / "tmp"),
            "NO_COLOR": "1",
        }
        self._configure(jetstream_options)
        self._fill_working_directory()

    def __enter__(self) -> "BusySite":
        self.push(self._print_logs_at_failure)
        try:
            self.start_servers()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(Account.set_up, self.accounts.values()))
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        for account in self.accounts.values():
            self.callback(account.close)
            account.start()
        return self

    def run(self, *arguments: str | Path, context: str = "", through: Relay | None = None, stdin: str = "") -> Run:
        """Runs the tool under rule 4, by default in the first account. With a relay, all contexts lead through it."""
        self.write_contexts(through)
        begin = time.monotonic()
        result = subprocess.run(
            [program("NATS_RS_BIN"), *arguments],
            cwd=self.work,
            env=self.environment | {"NATS_CONTEXT": context or self.app.name},
            input=stdin,
            capture_output=True,
            errors="surrogateescape",
            timeout=PATIENCE_SECONDS,
            check=False,
        )
        return Run(arguments, result.returncode, result.stdout, result.stderr, Period.since(begin))

    def check(
        self,
        *arguments: str | Path,
        changes: Sequence[str] = (),
        may_fail: bool = False,
        admission: str | None = None,
        context: str = "",
        through: Relay | None = None,
        stdin: str = "",
    ) -> Run:
        """Runs the tool under the rules 1, 3 and 4.

        `changes` is as in `check_unchanged`. After a failure, not even those may differ, unless the output matches the
        regular expression `admission`. Call `Account.retire` before a command changes the messages of an application.
        """
        before = self.inventory()
        run = self.run(*arguments, context=context, through=through, stdin=stdin)
        assert run.status == 0 or (may_fail and run.stderr and "panicked" not in run.stderr), str(run)
        if through:
            through.check()
        may_change = run.status == 0 or (admission and re.search(admission, run.stdout + run.stderr))
        self.check_unchanged(before, changes if may_change else (), str(run))
        return run

    def inventory(self) -> dict[str, object]:
        """Returns the state of each `ACCOUNT/STREAM`, `ACCOUNT/STREAM/CONSUMER` and `./FILE`."""
        files = {f"./{path.relative_to(self.work)}": file_state(path) for path in self.work.rglob("*")}
        return files | self.inventory_of_accounts()

    def inventory_of_accounts(self) -> dict[str, object]:
        inventory: dict[str, object] = {}
        for account in self.accounts.values():
            inventory |= {f"{account.name}/{name}": state for name, state in account.inventory().items()}
        return inventory

    def check_unchanged(self, before: dict[str, object], changes: Sequence[str] = (), cause: str = "") -> None:
        """Rule 1. `changes` has patterns for the names in `inventory` that may differ, with all that is below them."""
        after = self.inventory()
        differences = [
            f"{name}: from {before.get(name)} to {after.get(name)}"
            for name in sorted(before.keys() | after.keys())
            if before.get(name) != after.get(name)
            and not any(fnmatch.fnmatchcase(f"{name}/", f"{pattern}/*") for pattern in changes)
        ]
        assert not differences, "\n".join([f"{len(differences)} unexpected changes:", *differences[:10], cause])

    def relay(self, server: Server | None = None) -> Relay:
        return Relay(self, (server or self.members[0]).nats_port)

    def advance(self, rounds: int = 3) -> None:
        """Changes every asset now, also while the applications are stopped."""
        for account in self.accounts.values():
            account.advance(rounds)

    def stop_applications(self) -> None:
        for account in self.accounts.values():
            account.stop()

    def leader(self, stream: str, account: Account | None = None) -> Server:
        if len(self.members) == 1:
            return self.members[0]
        api = (account or self.app).connection.api
        name = wait_until(f"{stream} has a leader", lambda: api(f"STREAM.INFO.{stream}")["cluster"].get("leader"))
        return next(server for server in self.members if server.name == name)

    def kill_leader(self, stream: str, account: Account | None = None) -> None:
        """Kills the server that leads a stream. `start_servers` brings it back."""
        self.leader(stream, account).kill()

    def start_servers(self) -> None:
        """Starts the servers that do not run, and waits until all are healthy."""
        for server in self.members:
            if not server.process or server.process.poll() is not None:
                server.start()
        if peers := len(self.members) - 1:
            wait_until("the cluster has formed", lambda: any(each.leads_all_peers(peers) for each in self.members))
        wait_until("all servers are healthy", lambda: all(map(is_healthy, self.members)))

    def lose_all_disks(self) -> None:
        """Stops the applications, kills the servers, and starts them with empty stores. The records remain."""
        self.stop_applications()
        for server in self.members:
            server.kill()
            shutil.rmtree(server.directory / "store")
        self.start_servers()

    def write_contexts(self, through: Relay | None = None) -> None:
        url = through.url if through else ",".join(f"nats://{HOST}:{server.nats_port}" for server in self.members)
        directory = self.directory / "config/nats/context"
        directory.mkdir(parents=True, exist_ok=True)
        for name in ("admin", *self.accounts):
            path = directory / f"{name}.json"
            path.touch(0o600)
            path.write_text(json.dumps({"url": url, "user": name, "password": name}))

    def _configure(self, jetstream_options: str) -> None:
        accounts = "".join(
            f"  {name.upper()} {{ jetstream: enabled, users: [{{ user: {name}, password: {name} }}] }}\n"
            for name in self.accounts
        )
        config = (
            f'jetstream {{\n  store_dir: "$STORE/store"\n  {jetstream_options}\n}}\n'
            f"accounts {{\n{accounts}  SYS {{ users: [{{ user: admin, password: admin }}] }}\n}}\n"
            "system_account: SYS\n"
        )
        # A tool that knew the other servers would connect to them, and not to its relay.
        count = len(self.members)
        blocks = self.cluster_blocks(count, options="no_advertise: true") if count > 1 else [""]
        for server, block in zip(self.members, blocks, strict=True):
            server.configure(config + block)
        self.write_contexts()

    def _fill_working_directory(self) -> None:
        for name in "tmp", "results":
            (self.work / name).mkdir(parents=True)
        for name in "notes.txt", "older.out", "older.out.tmp", "private.out", "results/notes.txt", "results/linked.out":
            (self.work / name).write_text(f"the earlier content of {name}\n")
        (self.work / "private.out").chmod(0o600)
        (self.work / "link.out").symlink_to("results/linked.out")
        (self.work / "latest").symlink_to("results")

    def _print_logs_at_failure(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind:
            print(self.last_log_lines(), file=sys.stderr)


def file_state(path: Path) -> object:
    if path.is_symlink():
        return f"a link to {path.readlink()}"
    return oct(path.stat().st_mode), path.is_file() and hashlib.sha256(path.read_bytes()).hexdigest()


def is_healthy(server: Server) -> bool:
    try:
        return server.monitor("/healthz")["status"] == "ok"
    except OSError:
        return False
