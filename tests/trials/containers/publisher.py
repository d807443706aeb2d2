"""An application that publishes to the stream ORDERS while servers come and go."""

import contextlib
import json
import random
import socket
import threading
import time
from collections.abc import Callable

from support.client import NatsClient
from support.wait import wait_until

RESPONSE_SECONDS = 3


class Publisher:
    """Repeats each message with its ID until it is acknowledged. `addresses` returns those of the current servers."""

    def __init__(self, addresses: Callable[[], list[tuple[str, int]]]) -> None:
        self.addresses = addresses
        # The sequence in the acknowledgement of each message. A message contains its index here.
        self.sequences: list[int] = []
        self.longest_pause = 0.0
        self.acknowledged_at = time.monotonic()
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def __enter__(self) -> "Publisher":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.thread.join()

    def connect(self) -> contextlib.closing:
        address = random.choice(self.addresses())
        # The address of a removed container does not respond at all, and the client would wait for minutes.
        socket.create_connection(address, RESPONSE_SECONDS).close()
        return contextlib.closing(NatsClient(*address))

    def run(self) -> None:
        while not self.stopped.wait(0.5):
            # No server, a closed connection, no response, or one that is not an acknowledgement.
            with contextlib.suppress(OSError, AssertionError, LookupError, ValueError), self.connect() as client:
                client.transport.settimeout(RESPONSE_SECONDS)
                while not self.stopped.wait(0.05):
                    number = str(len(self.sequences))
                    response = client.request("orders.new", number, [("Nats-Msg-Id", number)])
                    acknowledgement = json.loads(response.payload)
                    assert "error" not in acknowledgement
                    self.sequences.append(acknowledgement["seq"])
                    self.longest_pause = max(self.longest_pause, time.monotonic() - self.acknowledged_at)
                    self.acknowledged_at = time.monotonic()

    def check(self, after: str) -> None:
        """Waits for more acknowledgements, and reads every acknowledged message under its sequence."""
        count = len(self.sequences) + 20
        wait_until(f"the publisher continues after {after}", lambda: len(self.sequences) >= count)
        sequences, stored = self.sequences[:count], {}
        with self.connect() as client:
            last = client.api("STREAM.INFO.ORDERS")["state"]["last_seq"]
            assert last >= max(sequences), f"the stream ends at {last}, before {max(sequences)}"
            client.subscribe(inbox := f"{client.inbox}.all")
            config = {"deliver_subject": inbox, "ack_policy": "none"}
            created = client.api("CONSUMER.CREATE.ORDERS", {"stream_name": "ORDERS", "config": config})
            assert "error" not in created, created
            while last not in stored:
                message = client.receive()
                stored[int(message.reply.split(".")[-4])] = int(message.payload)
            client.api(f"CONSUMER.DELETE.ORDERS.{created['name']}")
        lost = [sequence for number, sequence in enumerate(sequences) if stored.get(sequence) != number]
        assert not lost, f"after {after}, these sequences lack their acknowledged message: {lost}"
        print(f"- {after}: all {count} acknowledged messages exist; longest pause {self.longest_pause:.1f} s")
        self.longest_pause = 0.0
