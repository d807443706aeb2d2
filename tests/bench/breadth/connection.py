"""A NATS client that keeps many messages in flight, and counts what it receives instead of parsing it."""

import itertools
import json
import re
import socket
import ssl
from collections.abc import Callable, Sequence

from frames import KIB, MIB, SECOND, HeaderSets, Payloads, Subjects, publication, publications
from websocket_transport import WebSocket

from support.client import NatsClient
from support.server import HOST
from support.wait import wait_until

ANY_MESSAGE = b"MSG "
DELIVERY = b" $JS.ACK."
IN_FLIGHT = 1000
IN_FLIGHT_BYTES_MAX = 4 * MIB
ERRORS = (b'"error"', b"NATS/1.0 4", b"NATS/1.0 5", b"-ERR")
ACK_SUBJECT = re.compile(rb" (\$JS\.ACK\.\S+) ")
FLOW_CONTROL_SUBJECT = re.compile(rb" (\$JS\.FC\.\S+)")
NUMBERS = itertools.count()


class Connection(NatsClient):
    """`login` has options of CONNECT. `sign` returns those that depend on the server's nonce."""

    def __init__(
        self,
        transport: socket.socket | WebSocket,
        tls: ssl.SSLContext | None = None,
        sign: Callable[[str], dict] | None = None,
        **login: object,
    ) -> None:
        self.transport = transport
        self.file = transport.makefile("rb", 64 * KIB)
        info = json.loads(self.file.readline().removeprefix(b"INFO"))
        if tls:
            self.file.close()
            self.transport = tls.wrap_socket(transport, server_hostname=HOST)
            self.file = self.transport.makefile("rb", 64 * KIB)
        if sign:
            login |= sign(info["nonce"])
        self.early = []
        self.subscriptions = 0
        self.counted = 0
        self.inbox = f"_INBOX.{next(NUMBERS)}"
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True, "protocol": 1, **login})
        self.send(f"CONNECT {options}\r\nSUB {self.inbox} inbox\r\n".encode())
        self.finish(0)

    def send(self, data: bytes) -> None:
        self.transport.sendall(data)

    def subscribe_all(self, subjects: Sequence[str]) -> "Connection":
        """A subject may be followed by a queue group."""
        lines = [f"SUB {subject} {self.subscriptions + place}\r\n" for place, subject in enumerate(subjects, 1)]
        self.subscriptions += len(subjects)
        self.send("".join(lines).encode())
        self.flush()
        return self

    def read_lines(self, accepts_errors: bool = False) -> bytes:
        """Returns all that has arrived, up to the end of a line, so that no marker is cut in two."""
        data = self.file.read1(256 * KIB)
        assert data, "the server has closed the connection"
        if not data.endswith(b"\n"):
            data += self.file.readline()
        if not accepts_errors:
            for error in ERRORS:
                place = data.find(error)
                assert place < 0, f"the server sends {data[place : place + 200]}"
        return data

    def count_to(self, total: int, marker: bytes = ANY_MESSAGE, accepts_errors: bool = False) -> None:
        """Reads until `marker` has arrived `total` times since the last `finish`."""
        while self.counted < total:
            self.counted += self.read_lines(accepts_errors).count(marker)

    def finish(self, total: int, marker: bytes = ANY_MESSAGE) -> None:
        """Reads up to a PONG, and checks that no more than `total` markers have arrived."""
        self.send(b"PING\r\n")
        while (line := self.file.readline()) != b"PONG\r\n":
            assert line and not line.startswith(b"-ERR"), f"the server closes the connection: {line}"
            self.counted += line.count(marker)
        assert self.counted == total, f"{self.counted} times {marker} instead of {total}"
        self.counted = 0

    def pump(
        self,
        frames: Sequence[bytes],
        marker: bytes = ANY_MESSAGE,
        in_flight: int = IN_FLIGHT,
        readers: Sequence["Connection"] = (),
        each: int = 1,
        accepts_errors: bool = False,
    ) -> None:
        """Sends the frames. For each, every reader must receive `marker` `each` times. The default reader is `self`."""
        readers = readers or [self]
        in_flight = min(in_flight, IN_FLIGHT_BYTES_MAX // len(frames[0]))
        step = max(1, in_flight // 4)
        for start in range(0, len(frames), step):
            for reader in readers:
                reader.count_to((start + step - in_flight) * each, marker, accepts_errors)
            self.send(b"".join(frames[start : start + step]))
        for reader in readers:
            reader.count_to(len(frames) * each, marker, accepts_errors)
            reader.finish(len(frames) * each, marker)

    def ask(self, requests: Sequence[bytes], responder: "Connection") -> None:
        """Sends the requests in rounds. `responder` has subscribed to them, and responds to each."""
        for start in range(0, len(requests), IN_FLIGHT):
            batch = requests[start : start + IN_FLIGHT]
            self.send(b"".join(batch))
            replies = []
            while len(replies) < len(batch):
                replies += re.findall(rb"MSG s\.\S+ \S+ (\S+) ", responder.read_lines())
            responder.send(b"".join(b"PUB %s 2\r\nok\r\n" % reply for reply in replies))
            self.count_to(start + len(batch))
        self.finish(len(requests))

    def requests(
        self, count: int, subject: Subjects = "s.a", payload: Payloads = 128, headers: HeaderSets = None
    ) -> list[bytes]:
        return publications(count, subject, payload, headers, self.inbox)

    def store(self, count: int, subject: Subjects = "s.a", payload: Payloads = 128, headers: HeaderSets = None) -> None:
        self.pump(self.requests(count, subject, payload, headers))

    def call(self, operation: str, body: dict | None = None) -> dict:
        """Sends a request to JetStream, which must succeed."""
        response = self.api(operation, body)
        assert "error" not in response, f"{operation}: {response['error']}"
        return response

    def add_stream(self, name: str = "S", subjects: Sequence[str] = ("s.>",), **config: object) -> dict:
        return self.call(f"STREAM.CREATE.{name}", {"name": name, "subjects": subjects, **config})

    def update_stream(self, name: str = "S", **changes: object) -> None:
        self.call(f"STREAM.UPDATE.{name}", self.call(f"STREAM.INFO.{name}")["config"] | changes)

    def state(self, stream: str = "S") -> dict:
        return self.call(f"STREAM.INFO.{stream}")["state"]

    def await_stored(self, stream: str, count: int) -> None:
        wait_until(f"{stream} has {count} messages", lambda: self.stored(stream) == count)

    def consumer_request(self, name: str, stream: str = "S", **config: object) -> bytes:
        body = {"stream_name": stream, "config": {"name": name, "ack_policy": "explicit", **config}}
        return publication(f"$JS.API.CONSUMER.CREATE.{stream}.{name}", body, self.inbox)

    def add_consumer(self, name: str = "C", stream: str = "S", **config: object) -> None:
        """Creates a durable consumer."""
        self.pump([self.consumer_request(name, stream, durable_name=name, **config)])

    def ordered_request(self, stream: str = "S", **config: object) -> bytes:
        """Returns the request for an ordered consumer, as watchers create it. It delivers to a subject in `to.*`."""
        name = f"ordered{next(NUMBERS)}"
        defaults = {
            "deliver_subject": f"to.{name}",
            "ack_policy": "none",
            "flow_control": True,
            "idle_heartbeat": 5 * SECOND,
            "inactive_threshold": 300 * SECOND,
            "mem_storage": True,
            "num_replicas": 1,
        }
        return self.consumer_request(name, stream, **defaults | config)

    def watch(self, requests: Sequence[bytes], total: int) -> None:
        """Creates ordered consumers, and receives `total` messages from all of them."""
        subjects = [re.search(rb'"(to\.\w+)"', request)[1].decode() for request in requests]
        self.subscribe_all(subjects)
        reply = f"MSG {self.inbox} ".encode()
        self.send(b"".join(requests))
        responses = 0
        while responses < len(requests) or self.counted < total:
            responses += self.receive_deliveries(ack=None).count(reply)
        self.finish(total, DELIVERY)

    def receive_deliveries(self, ack: bytes | None = b"+ACK") -> bytes:
        """Counts the messages of consumers that have arrived, acknowledges them, and responds to flow control."""
        data = self.read_lines()
        self.counted += data.count(DELIVERY)
        responses = []
        if ack is not None:
            responses = [b"PUB %s %d\r\n%s\r\n" % (subject, len(ack), ack) for subject in ACK_SUBJECT.findall(data)]
        if b"$JS.FC." in data:
            responses += [b"PUB %s 0\r\n\r\n" % subject for subject in FLOW_CONTROL_SUBJECT.findall(data)]
        if responses:
            self.send(b"".join(responses))
        return data

    def pull(
        self,
        total: int,
        consumer: str = "C",
        stream: str = "S",
        batch: int = 500,
        ack: bytes | None = b"+ACK",
        **options: object,
    ) -> None:
        for start in range(0, total, batch):
            size = min(batch, total - start)
            body = {"batch": size, "expires": 100 * SECOND, **options}
            self.send(publication(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}", body, self.inbox))
            while self.counted < start + size:
                self.receive_deliveries(ack)
        self.finish(total, DELIVERY)

    def await_acknowledged(self, consumer: str = "C", stream: str = "S") -> None:
        def is_done() -> bool:
            info = self.call(f"CONSUMER.INFO.{stream}.{consumer}")
            return info["num_pending"] == info["num_ack_pending"] == 0

        wait_until("all messages are acknowledged", is_done)

    def await_interest_of(self, subscriber: "Connection") -> None:
        """Waits until this client's server knows the subscriptions of a client of another server."""
        subject = f"ready.{next(NUMBERS)}"
        subscriber.subscribe(subject)

        def has_arrived() -> bool:
            self.publish(subject)
            self.flush()
            subscriber.flush()
            return bool(subscriber.early)

        wait_until("the subscriptions have crossed the link", has_arrived)
        subscriber.send(b"UNSUB %d\r\n" % subscriber.subscriptions)
        subscriber.flush()
        subscriber.early.clear()
