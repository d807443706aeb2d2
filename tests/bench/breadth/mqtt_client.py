"""An MQTT 3.1.1 client that keeps many packets in flight, and counts what it receives."""

import collections
import socket
from collections.abc import Sequence

import packets
from frames import KIB
from packets import CONNACK, PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK
from websocket_transport import WebSocket

RESPONSES = {PUBREC: PUBREL, PUBREL: PUBCOMP}
# The packet with which the server ends a publication, by QoS.
LAST_PACKETS = {1: PUBACK, 2: PUBCOMP}


class MqttClient:
    def __init__(self, transport: socket.socket | WebSocket, name: str, **options: object) -> None:
        self.transport = transport
        self.file = transport.makefile("rb", 16 * KIB)
        self.unparsed = b""
        self.counts: collections.Counter[int] = collections.Counter()
        self.has_session = False
        transport.sendall(packets.connect(name, **options))
        self.count_to(1, CONNACK)

    def close(self) -> None:
        self.file.close()
        self.transport.close()

    def disconnect(self) -> None:
        """Waits until the server has closed the connection."""
        self.transport.sendall(packets.packet(packets.DISCONNECT))
        self.file.read()
        self.close()

    def subscribe(self, topic: str, qos: int) -> "MqttClient":
        self.transport.sendall(packets.subscribe(1, [(topic, qos)]))
        self.count_to(self.counts[SUBACK] + 1, SUBACK)
        return self

    def pump(self, frames: Sequence[bytes], qos: int, readers: Sequence["MqttClient"] = (), step: int = 100) -> None:
        """Publishes in rounds. Each ends when the server has confirmed it, and all readers have received it."""
        for start in range(0, len(frames), step):
            batch = frames[start : start + step]
            goals = [(reader, PUBLISH) for reader in readers]
            if qos > 0:
                goals.insert(0, (self, LAST_PACKETS[qos]))
            self.transport.sendall(b"".join(batch))
            for client, kind in goals:
                client.count_to(client.counts[kind] + len(batch), kind)

    def count_to(self, total: int, kind: int = PUBLISH) -> None:
        """Reads and acknowledges packets until `total` of one kind have arrived on this connection."""
        while self.counts[kind] < total:
            data = self.file.read1(256 * KIB)
            assert data, "the server has closed the connection"
            self.unparsed += data
            responses = [self._respond(first, body) for first, body in self._take_packets()]
            if any(responses):
                self.transport.sendall(b"".join(responses))
        assert self.counts[kind] == total, f"{self.counts[kind]} packets of type {kind} instead of {total}"

    def _take_packets(self) -> list[tuple[int, bytes]]:
        data = self.unparsed
        start = 0
        found = []
        while start + 2 <= len(data):
            size = data[start + 1]
            body = start + 2
            # No load has packets of 16 KiB or more, whose length takes a third byte.
            if size >= 128 and body < len(data):
                size += (data[body] - 1) * 128
                body += 1
            if body + size > len(data):
                break
            found.append((data[start], data[body : body + size]))
            start = body + size
        self.unparsed = data[start:]
        return found

    def _respond(self, first: int, body: bytes) -> bytes:
        kind = first >> 4
        self.counts[kind] += 1
        if kind == PUBLISH:
            qos = first >> 1 & 3
            if qos == 0:
                return b""
            topic_end = 2 + int.from_bytes(body[:2], "big")
            return packets.packet(PUBACK if qos == 1 else PUBREC, body[topic_end : topic_end + 2])
        if kind in RESPONSES:
            return packets.packet(RESPONSES[kind], body[:2])
        if kind == CONNACK:
            assert body[1] == 0, f"the server refuses the connection with code {body[1]}"
            self.has_session = body[0] == 1
        if kind == SUBACK:
            assert body[2] <= 2, "the server refuses the subscription"
        return b""
