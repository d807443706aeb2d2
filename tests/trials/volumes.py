"""Servers whose volume is at store_dir/jetstream. All else in store_dir is lost with their containers.

NATS_RS_BIN=… tests/trials/volumes.py [PART_OF_A_NAME]
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.client import NatsClient
from support.files import read_each
from support.programs import GO, OURS, program, server_command
from support.server import HOST, Server, Workspace
from support.skip import can_run
from support.wait import PATIENCE_SECONDS, wait_until

ACCOUNTS = """
accounts {
  APP { jetstream: enabled, users: [{user: app, password: app}] }
  $SYS { users: [{user: admin, password: admin}] }
}
no_auth_user: app
"""
STATE = "$G/nats-rs"


class Container(Server):
    """Its volume is a link to another file system. Without accounts, its streams are next to our state."""

    def __init__(self, workspace: Workspace, name: str = "S1", config: str = "", jetstream: str = "") -> None:
        super().__init__(workspace, OURS, name)
        self.volume = Path(workspace.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        workspace.callback(self.kill)
        self.store = self.directory / "store"
        self.configure(f'jetstream {{ store_dir: "{self.store}"\n{jetstream} }}\n{config}')
        self.replace()

    def replace(self) -> None:
        self.kill()
        shutil.rmtree(self.store, ignore_errors=True)
        self.store.mkdir()
        (self.store / "jetstream").symlink_to(self.volume)

    def tool(self, line: str, *more: str | Path, status: int = 0) -> str:
        environment = {"XDG_CONFIG_HOME": str(self.directory), "NATS_URL": f"{HOST}:{self.nats_port}"}
        command = [program("NATS_RS_BIN"), *line.split(), *more]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def call(self, operation: str, body: dict | None = None) -> dict:
        """Repeats a request until it succeeds."""

        def attempt() -> dict | None:
            with contextlib.closing(NatsClient(HOST, self.nats_port)) as client:
                client.transport.settimeout(3)
                with contextlib.suppress(TimeoutError, ValueError):
                    response = client.api(operation, body)
                    return None if "error" in response else response
            return None

        return wait_until(operation, attempt)

    def fill(self, replicas: int = 1) -> None:
        """Stores 5 messages, of which a consumer confirms 2."""
        self.call("STREAM.CREATE.S", {"name": "S", "num_replicas": replicas})
        self.call(
            "CONSUMER.CREATE.S.C", {"stream_name": "S", "config": {"durable_name": "C", "ack_policy": "explicit"}}
        )
        client = self.nats()
        for number in range(5):
            wait_until("the stream has interest", lambda n=number: client.request("S", f"message {n}").payload)
        for _ in range(2):
            client.request(client.request("$JS.API.CONSUMER.MSG.NEXT.S.C", "1").reply, "+ACK")

    def assert_filled(self) -> None:
        assert self.call("STREAM.INFO.S")["state"]["messages"] == 5
        assert self.call("CONSUMER.INFO.S.C")["ack_floor"]["stream_seq"] == 2


def contents(directory: Path) -> dict[Path, bytes]:
    return read_each(directory, Path.read_bytes)


def a_cluster_outlasts_its_containers_and_goes_to_nats_server_and_back() -> None:
    with Workspace() as workspace:
        blocks = workspace.cluster_blocks()
        servers = [Container(workspace, f"S{number}", block) for number, block in enumerate(blocks)]

        def start_all(side: str, *flags: str) -> None:
            for server in servers:
                server.replace()
                server.side = side
                starts = server.log().count("Server is ready")
                server.spawn(*flags)
                wait_until("it is ready", lambda s=server, n=starts: s.log().count("Server is ready") > n)

        def check_and_stop() -> None:
            servers[0].assert_filled()
            replicas = lambda: servers[0].call("STREAM.INFO.S")["cluster"].get("replicas", [])  # noqa: E731
            wait_until("all replicas are current", lambda: sum(it["current"] for it in replicas()) == 2)
            for server in servers:
                server.stop()
                assert os.listdir(server.store) == ["jetstream"]

        start_all(OURS)
        servers[0].fill(replicas=3)
        start_all(OURS)
        check_and_stop()
        for server in servers:
            # On the host, the volume has another name.
            server.tool("store verify", server.volume)
            assert '"trusted"' in server.tool("raft ls -o json", server.volume)
        copy = workspace.directory / "copy"
        servers[0].tool("store snapshot", servers[0].store, copy)
        assert '"trusted"' in servers[0].tool("raft ls -o json", copy)

        reports = [server.directory / "report.json" for server in servers]
        for server, report in zip(servers, reports, strict=True):
            server.tool("store prepare-for-go --cluster --server-stopped", server.store, "--report", report)
        for server in servers:
            flags = "--cluster --yes --server-stopped --go-version 2.15"
            server.tool(f"store prepare-for-go {flags}", server.store, "--reports", *reports)
        start_all(GO)
        check_and_stop()
        start_all(OURS, "--adopt")
        check_and_stop()


def nats_server_ignores_the_state_in_the_volume() -> None:
    with Workspace() as workspace:
        server = Container(workspace)
        server.start()
        server.fill()
        server.replace()
        server.start()
        server.assert_filled()
        assert "warnings" not in server.monitor("/healthz")
        server.stop()
        state = contents(server.volume / STATE)
        for server.side in "2.10.26", GO:
            logged = len(server.log())
            server.start()
            server.assert_filled()
            assert server.monitor("/healthz")["status"] == "ok"
            assert "nats-rs" not in server.log()[logged:]
            if server.side == GO:
                server.call("STREAM.DELETE.S")
            server.stop()
        assert state and contents(server.volume / STATE) == state


def state_beside_the_volume_stays_until_the_command_moves_it() -> None:
    with Workspace() as workspace:
        server = Container(workspace, config=ACCOUNTS, jetstream="keep_deleted: 1h")
        beside = server.store / "nats-rs"
        beside.mkdir()
        (beside / "level").write_text("1\n")
        server.start()
        server.fill()
        server.call("STREAM.CREATE.GONE", {"name": "GONE"})
        server.nats().request("GONE", "kept on the volume")
        server.call("STREAM.DELETE.GONE")
        assert not (server.volume / STATE).exists()
        assert any(b"kept on the volume" in data for data in contents(server.volume).values())
        server.tool("stream undelete GONE --yes")
        server.call("STREAM.DELETE.GONE")
        assert "move-state" in server.tool("doctor --user admin --password admin", status=4)
        assert "in use" in server.tool("store move-state", server.store, status=8)
        server.kill()

        # The host of the volume does not see the state in the container.
        assert "cannot be seen" in server.tool("store move-state --server-stopped", server.volume, status=8)
        shutil.copytree(beside, workspace.directory / "old")
        assert json.loads(server.tool("store move-state --server-stopped -o json", server.store))["moved"]
        assert "already" in server.tool("store move-state", server.store)
        server.replace()
        server.start()
        server.assert_filled()
        server.tool("stream undelete GONE --yes")
        assert "warnings" not in server.monitor("/healthz")
        server.stop()

        shutil.copytree(workspace.directory / "old", beside)
        assert not server.try_start() and "have state of nats-rs" in server.log()
        assert "have state of nats-rs" in server.tool("store verify", server.store, status=8)


def a_read_only_root_and_a_bind_mount_of_the_same_device_work() -> None:
    name = "a read-only root"
    may_mount = shutil.which("unshare") and subprocess.run(["unshare", "-m", "true"]).returncode == 0
    if not can_run(name, "unshare" if may_mount else "root and unshare"):
        return
    with Workspace() as workspace:
        server = Container(workspace)
        volume = workspace.directory / "volume"
        (server.store / "jetstream").unlink()
        for directory in volume, server.store / "jetstream":
            directory.mkdir()
        mounts = 'mount -o bind,ro "$0" "$0"; mount --bind "$1" "$0/jetstream"; shift; exec "$@"'
        command = ["unshare", "-m", "sh", "-ec", mounts, server.store, volume, *server_command(OURS)]
        for starts, step in enumerate([server.fill, server.assert_filled]):
            with server.log_file.open("ab") as log:
                server.process = subprocess.Popen([*command, "-c", server.config_file], stdout=log, stderr=log)
            is_ready = lambda n=starts: server.log().count("Server is ready") > n  # noqa: E731
            wait_until("it is ready", lambda ready=is_ready: ready() or server.process.poll() is not None)
            assert is_ready(), server.log()
            step()
            server.kill()
        assert "[ERR]" not in server.log() and (volume / STATE).is_dir(), server.log()


def main(part: str = "") -> None:
    for test in [
        a_cluster_outlasts_its_containers_and_goes_to_nats_server_and_back,
        nats_server_ignores_the_state_in_the_volume,
        state_beside_the_volume_stays_until_the_command_moves_it,
        a_read_only_root_and_a_bind_mount_of_the_same_device_work,
    ]:
        if part in test.__name__:
            test()
            print(f"ok {test.__name__}")


if __name__ == "__main__":
    main(*sys.argv[1:])
