"""The servers and clients of one run of a load."""

import contextlib
import os
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

import meter
from connection import Connection
from meter import Measurement

from support.client import open_socket
from support.programs import program
from support.server import HOST, Server, Workspace
from support.wait import wait_until

BUCKET = {
    "max_msgs_per_subject": 1,
    "allow_rollup_hdrs": True,
    "allow_direct": True,
    "deny_delete": True,
    "discard": "new",
}


class Rig(Workspace):
    def __init__(self, side: str, measurement: Measurement, has_default_syncs: bool, profile: Path | None) -> None:
        super().__init__()
        self.side = side
        self.measurement = measurement
        self.has_default_syncs = has_default_syncs
        self.profile = profile
        # The server to which clients connect by default: the first one, or the leader of the stream.
        self.home: Server | None = None

    def server(self, config: str = "") -> Server:
        server = Server(self, self.side, f"S{len(self.servers) + 1}")
        server.configure(config)
        server.start()
        self.home = self.home or server
        return server

    def connect(self, server: Server | None = None, **options: object) -> Connection:
        connection = Connection(open_socket(HOST, (server or self.home).nats_port), **options)
        self.callback(connection.close)
        return connection

    def core(self, config: str = "", **options: object) -> Connection:
        """Starts a server without JetStream, and returns a client."""
        return self.connect(self.server(config), **options)

    def jetstream_block(self, options: str = "") -> str:
        syncs = "" if self.has_default_syncs else "sync_interval: 2m"
        limits = "limits { default_max_consumers: -1 }"
        return f'jetstream {{\nstore_dir: "$STORE"\n{limits}\n{syncs}\n{options}\n}}\n'

    def jetstream(self, replicas: int = 1, options: str = "", config: str = "") -> Connection:
        """Starts a server or a cluster with JetStream, and returns a client of the server or of the meta leader."""
        if replicas == 1:
            return self.core(self.jetstream_block(options) + config)
        servers = [self.server(self.jetstream_block(options) + block + config) for block in self.cluster_blocks()]
        self.home = wait_until("a meta leader", lambda: next(filter(Server.leads_all_peers, servers), None))
        return self.connect()

    def stream(
        self, name: str = "S", subject: str = "s.>", replicas: int = 1, options: str = "", **config: object
    ) -> Connection:
        """Starts servers with a stream, and returns a client of its leader."""
        client = self.jetstream(replicas, options)
        info = client.add_stream(name, [subject], num_replicas=replicas, **config)
        if replicas == 1:
            return client
        self.home = next(server for server in self.servers if server.name == info["cluster"]["leader"])
        return self.connect()

    def bucket(self, **config: object) -> Connection:
        """Does the same for the bucket B."""
        return self.stream("KV_B", "$KV.B.>", **BUCKET | config)

    def await_copies(self, count: int) -> None:
        """Waits until each server stores `count` messages."""
        for server in self.servers:
            wait_until("the replicas are current", lambda server=server: server.monitor("/jsz")["messages"] == count)

    @contextlib.contextmanager
    def timed(self, beside: str = "") -> Iterator[None]:
        """Measures its body. Meanwhile, another client publishes to the subject `beside`, if there is one."""
        assert self.measurement.cpu_seconds is None, "a load has one timed part"
        with contextlib.ExitStack() as stack:
            if self.profile:
                stack.enter_context(meter.profiling(self.servers, self.profile))
            if beside:
                stack.enter_context(meter.bystander(self.home.nats_port, beside, self.measurement))
            stack.enter_context(meter.measuring(self.servers, self.measurement))
            yield

    def time_pump(self, client: Connection, frames: Sequence[bytes], beside: str = "", **options: object) -> None:
        with self.timed(beside):
            client.pump(frames, **options)

    @contextlib.contextmanager
    def raw_client(self) -> Iterator[None]:
        """Its body does the work of the load's command, with many messages in flight."""
        meter.settle(self.servers)
        begin = time.monotonic()
        yield
        self.measurement.raw_client_seconds = time.monotonic() - begin

    @contextlib.contextmanager
    def command(self, words: str, stdin: Path = Path(os.devnull)) -> Iterator[Path]:
        """Runs a command of nats-rs beside the body, and waits for its end. Yields the file with its output."""
        output = self.directory / "stdout"
        errors = self.directory / "stderr"
        url = f"nats://{HOST}:{self.home.nats_port}"
        line = [program("NATS_RS_BIN"), "--server", url, "--timeout", "60s", "--yes", *words.split()]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("NATS_")}
        environment["XDG_CONFIG_HOME"] = str(self.directory)
        with stdin.open("rb") as source, output.open("wb") as stdout, errors.open("wb") as stderr:
            process = subprocess.Popen(
                line, stdin=source, stdout=stdout, stderr=stderr, cwd=self.directory, env=environment
            )
        self.callback(process.wait)
        self.callback(process.kill)
        yield output
        assert process.wait() == 0, f"{words}: {errors.read_text()[-300:]}"

    def run(self, words: str) -> None:
        with self.command(words):
            pass

    def time_command(self, words: str, stdin: bytes = b"") -> bytes:
        source = self.directory / "stdin"
        source.write_bytes(stdin)
        with self.timed(), self.command(words, source) as output:
            pass
        return output.read_bytes()
