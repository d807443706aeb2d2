"""An MQTT client that sends only the packets that a test asks for."""

import collections
import socket

import packets
from packets import CONNACK, DISCONNECT, PINGREQ, PINGRESP, PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK, UNSUBACK

# The payload of a message that marks the end of what a test has published.
END = b"<end>"


def same(got, expected, context=""):
    assert got == expected, f"{context}\n     got {got!r:.1500}\nexpected {expected!r:.1500}"


class Closed(Exception):
    """The server has closed the connection."""


class Device:
    """One connection. Packets that arrive before the one that a test waits for stay in `early`."""

    def __init__(self, transport, level=4):
        self.transport, self.level = transport, level
        self.buffer = bytearray()
        self.early = collections.deque()
        self.last_id = 0
        self.connack = None
        self.awaits_retained = False

    def send(self, data):
        try:
            self.transport.sendall(data)
        except ConnectionError:
            raise Closed from None

    def take(self, count):
        while len(self.buffer) < count:
            try:
                data = self.transport.recv(65536)
            except ConnectionError:
                data = b""
            if not data:
                raise Closed
            self.buffer += data
        taken = bytes(self.buffer[:count])
        del self.buffer[:count]
        return taken

    def read(self):
        head = self.take(2)
        while head[-1] & 128:
            head += self.take(1)
        return packets.decode(head[0], self.take(packets.Reader(head[1:]).variable()), self.level)

    def next(self):
        return self.early.popleft() if self.early else self.read()

    def expect(self, kind):
        """Returns the first packet of a kind."""
        for index, packet in enumerate(self.early):
            if packet.kind == kind:
                del self.early[index]
                return packet
        while (packet := self.read()).kind != kind:
            assert packet.kind != DISCONNECT, f"the server disconnects: {packet}"
            self.early.append(packet)
        return packet

    def until_closed(self):
        """Waits until the server closes the connection, and returns the packets before that."""
        received = []
        try:
            while True:
                received.append(self.next())
        except Closed:
            return received

    def connect(self, client_id, **options):
        self.send(packets.connect(client_id, self.level, **options))
        self.connack = self.read()
        same(self.connack.kind, CONNACK)
        return self.connack

    def next_id(self):
        self.last_id = self.last_id % 65535 + 1
        return self.last_id

    def respond(self, kind, id, expected):
        """Sends an acknowledgement, and returns the response to it."""
        self.send(packets.ack(kind, id))
        response = self.expect(expected)
        same(response.id, id)
        return response

    def publish(self, topic, payload=b"", qos=0, **options):
        """Publishes with the whole handshake, and returns the PUBACK or PUBREC."""
        id = self.next_id()
        self.send(packets.publish(topic, payload, qos, id, level=self.level, **options))
        if qos == 0:
            return None
        response = self.expect(PUBACK if qos == 1 else PUBREC)
        same(response.id, id)
        if qos == 2 and response.code < 0x80:
            self.respond(PUBREL, id, PUBCOMP)
        return response

    def publish_many(self, messages, **options):
        """Publishes pairs of topic and payload with QoS 1, without waiting between them."""
        ids = [self.next_id() for _ in messages]
        self.send(b"".join(packets.publish(*m, 1, id, level=self.level, **options) for m, id in zip(messages, ids)))
        same([self.expect(PUBACK).id for _ in ids], ids)

    def try_subscribe(self, *filters, **properties):
        """Subscribes to pairs of filter and QoS, and returns the codes."""
        id = self.next_id()
        self.send(packets.subscribe(id, filters, self.level, **properties))
        response = self.expect(SUBACK)
        same(response.id, id)
        self.await_interest()
        if self.awaits_retained:
            # The server reads no packet while it fetches retained messages. In a cluster, one that is published meanwhile
            # can arrive twice.
            self.ping()
        return response.codes

    def await_interest(self):
        """Waits until all servers know the subscriptions. One server knows them at once."""

    def subscribe(self, topic, options=0, **properties):
        same(self.try_subscribe((topic, options), **properties), [options & 3], topic)
        return self

    def unsubscribe(self, *filters):
        id = self.next_id()
        self.send(packets.unsubscribe(id, filters, self.level))
        response = self.expect(UNSUBACK)
        same(response.id, id)
        return response.codes

    def acknowledge(self, message):
        if message.qos == 1:
            self.send(packets.ack(PUBACK, message.id))
        elif message.qos == 2:
            self.respond(PUBREC, message.id, PUBREL)
            self.send(packets.ack(PUBCOMP, message.id))

    def receive(self):
        """Returns the next message, after acknowledging it."""
        message = self.expect(PUBLISH)
        self.acknowledge(message)
        return message

    def until_end(self):
        """Returns the messages before the one with the payload `END`."""
        messages = []
        while (message := self.receive()).payload != END:
            messages.append(message)
        return messages

    def payloads(self):
        return [message.payload for message in self.until_end()]

    def ping(self):
        self.send(packets.packet(PINGREQ))
        self.expect(PINGRESP)

    def disconnect(self, code=0, **properties):
        """Sends DISCONNECT, and waits until the server closes the connection."""
        body = bytes([code]) + packets.encode_properties(5, properties) if self.level == 5 else b""
        self.send(packets.packet(DISCONNECT, body))
        return self.until_closed()

    def vanish(self):
        """Ends the connection without DISCONNECT, and waits until the server has read all that was sent."""
        self.transport.shutdown(socket.SHUT_WR)
        self.until_closed()
