"""A NATS client that shows subjects and headers exactly as the server sends them."""

import dataclasses
import json
import socket

from support.wait import PATIENCE_SECONDS


@dataclasses.dataclass
class Message:
    subject: str
    reply: str
    header_block: bytes
    payload: bytes

    @property
    def headers(self) -> list[tuple[str, str]]:
        lines = self.header_block.decode().split("\r\n")[1:]
        return [(name, value.strip()) for name, _, value in (line.partition(":") for line in lines if line)]

    def header(self, name: str) -> str | None:
        return dict(self.headers).get(name)


def as_bytes(value: str | bytes) -> bytes:
    return value.encode() if isinstance(value, str) else value


def open_socket(host: str, port: int) -> socket.socket:
    connection = socket.create_connection((host, port), PATIENCE_SECONDS)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


class NatsClient:
    """One connection with the subscription IDs "inbox", for responses, and 1, 2, … for the test."""

    def __init__(self, host: str, port: int, **login):
        self.transport = open_socket(host, port)
        self.file = self.transport.makefile("rb")
        self.early, self.subscriptions = [], 0
        self.inbox = f"_INBOX.{json.loads(self.file.readline()[5:])['client_id']}.{self.transport.getsockname()[1]}"
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True, **login})
        self.transport.sendall(f"CONNECT {options}\r\nSUB {self.inbox} inbox\r\n".encode())
        self.flush()

    def close(self):
        self.file.close()
        self.transport.close()

    def read(self):
        """Returns the subscription ID and the message, or "PONG" and nothing."""
        while (line := self.file.readline()).startswith((b"PING", b"INFO")):
            if line.startswith(b"PING"):
                self.transport.sendall(b"PONG\r\n")
        if line == b"PONG\r\n":
            return "PONG", None
        assert line.startswith((b"MSG ", b"HMSG ")), f"the server sends {line}"
        operation, subject, sid, *rest = line.decode().removesuffix("\r\n").split(" ")
        size = int(rest.pop())
        header_size = int(rest.pop()) if operation == "HMSG" else 0
        body = self.file.read(size + 2)
        assert body.endswith(b"\r\n") and len(rest) <= 1, line + body
        return sid, Message(subject, "".join(rest), body[:header_size], body[header_size:size])

    def wait_for(self, wanted):
        while (received := self.read())[0] != wanted:
            self.early.append(received[1])
        return received[1]

    def flush(self):
        self.transport.sendall(b"PING\r\n")
        self.wait_for("PONG")

    def subscribe(self, subject, queue=""):
        self.subscriptions += 1
        self.transport.sendall(f"SUB {subject} {queue} {self.subscriptions}\r\n".encode())
        self.flush()
        self.await_interest()
        return self

    def await_interest(self):
        """Waits until all servers know the subscriptions. One server knows them at once."""

    def publish(self, subject, payload=b"", reply="", headers=()):
        """Publishes a message. `headers` are pairs of name and value, or the bytes of a whole block."""
        block = headers or b""
        if not isinstance(block, bytes):
            lines = "".join(f"{name}: {value}\r\n" for name, value in headers)
            block = f"NATS/1.0\r\n{lines}\r\n".encode()
        body = block + as_bytes(payload)
        line = f"HPUB {subject} {reply} {len(block)} {len(body)}" if headers else f"PUB {subject} {reply} {len(body)}"
        self.transport.sendall(as_bytes(line) + b"\r\n" + body + b"\r\n")

    def receive(self):
        return self.early.pop(0) if self.early else self.read()[1]

    def request(self, subject, payload=b"", headers=()):
        self.publish(subject, payload, self.inbox, headers)
        return self.wait_for("inbox")

    def api(self, operation, body=None):
        """Sends a request to JetStream, and returns the response."""
        return json.loads(self.request(f"$JS.API.{operation}", json.dumps(body) if body else b"").payload)

    def stored(self, stream):
        """Returns the number of messages in a stream."""
        return self.api(f"STREAM.INFO.{stream}")["state"]["messages"]

    def consumers(self, stream="$MQTT_msgs"):
        return self.api(f"CONSUMER.LIST.{stream}")["consumers"]
