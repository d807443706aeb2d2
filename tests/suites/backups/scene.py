"""Servers without applications, on which a test of backups makes each change itself."""

import json
import random
from collections.abc import Iterable

from support.busy.connection import Json, Request, sequence_of
from support.busy.site import BusySite, Run
from support.programs import OURS
from support.relay import Relay
from support.wait import wait_until

# With these flags, a server is at most one S2 chunk ahead of the relay.
NARROW_WINDOW = ("--chunk-size", "16K", "--window-size", "32K", "--retry", "0")


class Scene(BusySite):
    def __init__(self, side: str = OURS, server_count: int = 1, jetstream_options: str = "") -> None:
        super().__init__(side, server_count, applications=(), jetstream_options=jetstream_options)
        self.connection = self.app.connection
        self.api = self.connection.api
        self.random = random.Random(1)
        self.environment["NATS_TIMEOUT"] = "60s"

    def ok(self, line: str, *more: str, through: Relay | None = None) -> Run:
        run = self.run(*line.split(), *more, through=through).succeeded()
        if through:
            through.check()
        return run

    def fails(self, line: str, status: int, text: str = "", through: Relay | None = None) -> None:
        run = self.run(*line.split(), through=through)
        assert run.status == status and text in run.stdout + run.stderr, str(run)

    def json(self, line: str) -> Json:
        return json.loads(self.ok(f"{line} -o json").stdout)

    def stream(self, name: str, **config: object) -> None:
        self.api(f"STREAM.CREATE.{name}", {"name": name, "num_replicas": len(self.members)} | config)

    def bucket(self, name: str, history: int = 1, **config: object) -> None:
        subjects = [f"$KV.{name}.>"]
        self.stream(f"KV_{name}", subjects=subjects, max_msgs_per_subject=history, allow_rollup_hdrs=True, **config)

    def consumer(self, stream: str, name: str, **config: object) -> None:
        config = {"durable_name": name, "ack_policy": "explicit", "ack_wait": 3600 * 10**9} | config
        self.api(f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})

    def publish(self, subject: str, *payloads: str) -> None:
        self.connection.request_all([Request(subject, payload.encode()) for payload in payloads])

    def fill(self, subjects: Iterable[str], length: int) -> None:
        """Publishes bytes that cannot be compressed."""
        self.connection.request_all([Request(subject, self.random.randbytes(length)) for subject in subjects])

    def take(self, stream: str, consumer: str, count: int, acknowledges: bool = True) -> list[int]:
        """Returns the sequences of a consumer's next messages."""
        taken = []

        def has_all() -> bool:
            taken.extend(self.connection.fetch(stream, consumer, count - len(taken)))
            return len(taken) == count

        wait_until(f"{consumer} has delivered {count} messages", has_all)
        self.connection.request_all([Request(message.reply, b"+ACK") for message in taken if acknowledges])
        return [sequence_of(message) for message in taken]

    def state(self, stream: str) -> Json:
        return self.api(f"STREAM.INFO.{stream}")["state"]

    def texts(self, stream: str) -> list[str]:
        return [message.payload.decode() for message in self.connection.messages(stream).values()]

    def await_text(self, stream: str, text: str) -> list[str]:
        """Returns the texts of a stream once it has this one."""
        wait_until(f"{stream} has {text}", lambda: text in self.texts(stream))
        return self.texts(stream)

    def time_of(self, stream: str, sequence: int) -> str:
        return self.api(f"STREAM.MSG.GET.{stream}", {"seq": sequence})["message"]["time"]

    def delete(self, *streams: str) -> None:
        for stream in streams:
            self.api(f"STREAM.DELETE.{stream}")

    def replace_servers(self, side: str) -> None:
        for server in self.members:
            server.side = side
        self.lose_all_disks()
