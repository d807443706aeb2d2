"""An account whose applications take turns on one thread and one connection."""

import itertools
import threading
import time
from collections.abc import Sequence
from typing import TypeVar

from support.busy.applications import Application, Orders, Sizes
from support.busy.connection import Connection, Json, sequence_of
from support.busy.record import Period, Record
from support.server import Server
from support.size import size
from support.wait import wait_until

A = TypeVar("A", bound=Application)

# Between two steps. A slow server gets fewer requests, because each step waits for its responses.
# The steps take most of the CPU time of a site. A sample has fewer, and the same changes at fixed
# points of each command.
PAUSE_SECONDS = size(0.4, 0.03, 0.03)
# Ephemeral consumers of the applications, and those that servers make for mirrors and sources.
PASSING_CONSUMERS = ("brief-", "JS_SRC_", "JS_MIRROR_")


class Account:
    """`name` is also the user, the password and the context. The server has it in capitals."""

    def __init__(self, name: str, servers: Sequence[Server], kinds: Sequence[type[Application]], sizes: Sizes) -> None:
        self.name = name
        self.connection = Connection(servers, name)
        """For the test. The applications have their own."""
        self.records: dict[str, Record] = {}
        """By the name of the stream."""
        self.turn = threading.RLock()
        """No application takes a step while another thread holds it. Hold it to call an application."""
        self._shared = Connection(servers, name, ["live.>"])
        self._applications = [kind(self._shared, sizes, len(servers), f"{name} {kind.__name__}") for kind in kinds]
        self._first_seen: dict[bytes, object] = {}
        self._is_stopping = threading.Event()
        self._thread: threading.Thread | None = None
        self._failure: Exception | None = None

    def set_up(self) -> None:
        for application in self._applications:
            application.set_up()
            self.records |= application.records
        for record in self.records.values():
            record.name = f"{self.name}/{record.name}"
        self.settle()

    def application(self, kind: type[A]) -> A:
        return next(application for application in self._applications if type(application) is kind)

    def start(self) -> None:
        self._is_stopping.clear()
        self._thread = threading.Thread(target=self._work, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._is_stopping.set()
        if self._thread:
            self._thread.join()
        self._raise_failure()

    def close(self) -> None:
        self.stop()
        self.connection.close()
        self._shared.close()

    def advance(self, rounds: int = 1) -> None:
        """Lets each application take that many steps now."""
        with self.turn:
            for application in self._applications * rounds:
                application.step()

    def settle(self) -> None:
        """Waits until copies are complete, and acknowledged jobs have left their queues."""
        with self.turn:
            for application in self._applications:
                wait_until(f"{self.name}: the streams {list(application.records)} have settled", application.settle)

    def retire(self, stream: str) -> None:
        """Ends the application of a stream, so that a command may change the stream."""
        with self.turn:
            self.settle()
            self._applications = [each for each in self._applications if stream not in each.records]

    def inventory(self) -> dict[str, Json]:
        """Checks streams and live subscribers against the records, and returns what applications never change.

        The keys are `STREAM` and `STREAM/CONSUMER`.
        """
        with self.turn:
            self._raise_failure()
            for application in self._applications:
                application.settle()
            begin = time.monotonic()
            streams = self._shared.listed("STREAM.LIST", "streams")
            period = Period.since(begin)
            self._check_subscribers()
            inventory = {}
            for info in streams:
                name = info["config"]["name"]
                state = info["state"]
                inventory[name] = {"config": info["config"]}
                owner = next((each for each in self._applications if name in each.records), None)
                if owner:
                    self._check_state(owner, name, state, period)
                elif not any(info["config"].get(cause) for cause in ("max_age", "mirror", "sources")):
                    inventory[name] |= {"messages": state["messages"], "last_seq": state["last_seq"]}
                if state["consumer_count"]:
                    inventory |= self._consumers(owner, name)
            return inventory

    def _check_state(self, owner: Application, stream: str, state: Json, period: Period) -> None:
        """Stored messages never change, so the last sequence shows any addition, and then the count any removal."""
        last = owner.last_sequences.get(stream, state["last_seq"])
        assert state["last_seq"] == last, f"{self.name}/{stream} ends at {state['last_seq']}, not at {last}"
        counts = owner.message_counts(stream, period)
        assert state["messages"] in counts, f"{self.name}/{stream} has {state['messages']} messages, not {counts}"

    def _consumers(self, owner: Application | None, stream: str) -> dict[str, Json]:
        infos = {info["name"]: info for info in self._shared.listed(f"CONSUMER.LIST.{stream}", "consumers")}
        if isinstance(owner, Orders) and stream == "ORDERS":
            lost = [name for name in owner.brief if name not in infos]
            assert not lost, f"{self.name}/ORDERS has lost the ephemeral consumers {lost}"
            floor = infos["billing"]["ack_floor"]["stream_seq"]
            billed = len(owner.billed.stored_before(time.monotonic()))
            assert floor <= billed, f"{self.name}/ORDERS/billing is at {floor}, but has processed {billed} orders"
        consumers = {}
        for name, info in infos.items():
            # The ephemeral consumer of a tool may remain until its server notices that it is unused.
            if name.startswith(PASSING_CONSUMERS) or not (info["config"].get("durable_name") or name == "watcher"):
                continue
            consumers[f"{stream}/{name}"] = {"config": info["config"]}
            if not (owner and name in ("worker", "billing", "watcher")):
                consumers[f"{stream}/{name}"]["deliveries"] = info["delivered"]["consumer_seq"]
        return consumers

    def _check_subscribers(self) -> None:
        received, self._shared.received = self._shared.received, []
        for message in received:
            # A new leader can deliver the same stored message again.
            place = sequence_of(message) if message.reply else dict(message.headers)
            is_old = message.payload and self._first_seen.setdefault(message.payload, place) != place
            is_retired = message.reply and not any(
                f"KV_{message.subject.split('.')[1]}" in each.records for each in self._applications
            )
            assert is_retired or not is_old, f"{self.name}: a live subscriber has received an old message: {message}"

    def _work(self) -> None:
        try:
            for number in itertools.count():
                if self._is_stopping.wait(PAUSE_SECONDS):
                    return
                with self.turn:
                    if self._applications:
                        application = self._applications[number % len(self._applications)]
                        application.settle()
                        application.step()
        except Exception as failure:
            self._failure = failure

    def _raise_failure(self) -> None:
        if self._failure:
            raise AssertionError(f"an application of {self.name} has failed") from self._failure
