"""The launcher of servers for all tests in Python."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import tempfile
import urllib.request
from pathlib import Path
from typing import BinaryIO

from support import server_logs
from support.client import NatsClient
from support.programs import server_command
from support.wait import PATIENCE_SECONDS, wait_until

HOST = "127.0.0.1"
JETSTREAM = 'jetstream { store_dir: "$STORE" }'
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Workspace(contextlib.ExitStack):
    """The directory, ports, servers and connections of a test. They end with it.

    The whole logs of the servers are kept if an exception ends it, or if the test has set `has_failed`.
    """

    def __init__(self):
        super().__init__()
        self.has_failed = False
        self.open_logs: dict[str, BinaryIO] = {}
        # This runs last, when the stores no longer fill the disk. The logs are deleted by then, but still open.
        self.push(self._close_logs)
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="nats-test-")))
        self.servers: list[Server] = []

    def reserve_port(self) -> int:
        """Returns a port that the system gives to no other socket, but on which servers can listen."""
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind((HOST, 0))
        return holder.getsockname()[1]

    def cluster_blocks(self, count: int = 3, name: str = "C", options: str = "") -> list[str]:
        """Returns a `cluster` block for each of `count` servers."""
        addresses = [f"{HOST}:{self.reserve_port()}" for _ in range(count)]
        routes = json.dumps([f"nats://{address}" for address in addresses])
        common = f"name: {name}, routes: {routes}, authorization {{ timeout: 50 }}, {options}"
        return [f'cluster {{ listen: "{address}", {common} }}\n' for address in addresses]

    def last_log_lines(self) -> str:
        return "".join(f"  {server.name}: {line:.300}\n" for server in self.servers for line in server.log().splitlines()[-12:])

    def _close_logs(self, _kind, error: BaseException | None, _traceback) -> None:
        is_clean_end = error is None or (isinstance(error, SystemExit) and not error.code)
        if self.has_failed or not is_clean_end:
            server_logs.keep(self.open_logs)
        for log in self.open_logs.values():
            log.close()


class Server:
    """A server with its own directory and ports. `side` is an argument of `server_command`, and may change between starts."""

    def __init__(self, workspace: Workspace, side: str, name: str = "S1"):
        self.workspace = workspace
        self.side = side
        self.name = name
        self.directory = workspace.directory / name
        self.directory.mkdir()
        self.config_file = self.directory / "server.conf"
        self.log_file = self.directory / "log"
        self.log_file.touch()
        workspace.open_logs[name] = self.log_file.open("rb")
        self.nats_port = workspace.reserve_port()
        self.monitor_port = workspace.reserve_port()
        self.process: subprocess.Popen | None = None
        workspace.servers.append(self)
        workspace.callback(self.kill)

    def configure(self, config: str) -> None:
        """Writes the configuration. `$STORE` in it stands for the server's directory."""
        # The timeout is long enough for a busy machine. A test can replace it, because the last entry counts.
        head = (
            f'server_name: {self.name}\nlisten: "{HOST}:{self.nats_port}"\nhttp: "{HOST}:{self.monitor_port}"\n'
            "authorization { timeout: 50 }\n"
        )
        self.config_file.write_text(head + config.replace("$STORE", str(self.directory)))

    def log(self) -> str:
        return self.log_file.read_text(errors="replace")

    def spawn(self, *flags: str) -> None:
        """Starts the process, and does not wait for it."""
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen([*server_command(self.side), *flags, "-c", self.config_file], stdout=log, stderr=log)

    def try_start(self) -> bool:
        """Returns whether the server accepts its configuration and becomes ready."""
        starts = self.log().count("Server is ready")
        self.spawn()
        wait_until("the server is ready", lambda: self.process.poll() is not None or self.log().count("Server is ready") > starts)
        return self.process.poll() is None

    def start(self) -> None:
        assert self.try_start(), f"the server does not start:\n{self.log()[-2000:]}"

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(PATIENCE_SECONDS)

    def pause(self) -> None:
        """Sends SIGSTOP, and waits until the process stands still. Its threads work on until one of them handles the signal."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def restart(self, killed: bool = False) -> None:
        if killed:
            self.kill()
        else:
            self.stop()
        self.start()

    def try_reload(self, **changes: str) -> bool:
        """Passes the changes to `configure`, and returns whether the running server has accepted them."""

        def outcomes():
            log = self.log()
            return log.count("Reloaded server configuration"), log.count("Failed to reload server configuration")

        before = outcomes()
        self.configure(**changes)
        self.process.send_signal(signal.SIGHUP)
        wait_until("the reload has ended", lambda: outcomes() != before)
        return outcomes()[0] > before[0]

    def reload(self, **changes: str) -> None:
        assert self.try_reload(**changes), "the reload is rejected"

    def monitor(self, path: str) -> dict:
        with HTTP.open(f"http://{HOST}:{self.monitor_port}{path}", timeout=PATIENCE_SECONDS) as response:
            return json.load(response)

    def leads_all_peers(self, count: int = 2) -> bool:
        """Returns whether this server leads the meta group, and `count` other servers are current."""
        peers = self.monitor("/jsz").get("meta_cluster", {}).get("replicas") or []
        return sum(peer.get("current", False) for peer in peers) == count

    def nats(self, **login) -> NatsClient:
        return self.workspace.enter_context(contextlib.closing(NatsClient(HOST, self.nats_port, **login)))


def memory_bytes(process: subprocess.Popen, kind: str) -> int:
    """Returns a figure of /proc/PID/status, such as `VmRSS`."""
    status = Path(f"/proc/{process.pid}/status").read_text()
    return 1024 * int(status.split(f"{kind}:")[1].split()[0])
