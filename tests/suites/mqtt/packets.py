"""MQTT packets of protocol levels 4 (3.1.1) and 5, as the OASIS specifications define them."""

import dataclasses

from support.client import as_bytes

CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL, PUBCOMP = range(1, 8)
SUBSCRIBE, SUBACK, UNSUBSCRIBE, UNSUBACK, PINGREQ, PINGRESP, DISCONNECT, AUTH = range(8, 16)

# Subscription options of level 5, which are added to the QoS.
NO_LOCAL, RETAIN_AS_PUBLISHED, RETAINED_IF_NEW, RETAINED_NEVER = 0x04, 0x08, 0x10, 0x20

# Name: identifier, and a size in bytes or the name of an encoding.
PROPERTIES = {
    "payload_format": (0x01, 1),
    "message_expiry": (0x02, 4),
    "content_type": (0x03, "text"),
    "response_topic": (0x08, "text"),
    "correlation_data": (0x09, "bytes"),
    "subscription_id": (0x0B, "variable"),
    "session_expiry": (0x11, 4),
    "assigned_client_id": (0x12, "text"),
    "server_keep_alive": (0x13, 2),
    "auth_method": (0x15, "text"),
    "auth_data": (0x16, "bytes"),
    "request_problem_information": (0x17, 1),
    "will_delay": (0x18, 4),
    "request_response_information": (0x19, 1),
    "response_information": (0x1A, "text"),
    "server_reference": (0x1C, "text"),
    "reason_string": (0x1F, "text"),
    "receive_maximum": (0x21, 2),
    "topic_alias_maximum": (0x22, 2),
    "topic_alias": (0x23, 2),
    "maximum_qos": (0x24, 1),
    "retain_available": (0x25, 1),
    "user": (0x26, "pair"),
    "maximum_packet_size": (0x27, 4),
    "wildcards_available": (0x28, 1),
    "subscription_ids_available": (0x29, 1),
    "shared_available": (0x2A, 1),
}
PROPERTY_NAMES = {identifier: name for name, (identifier, _) in PROPERTIES.items()}
REPEATED = ("user", "subscription_id")


@dataclasses.dataclass
class Packet:
    """A packet from the server. `codes` has its return or reason codes."""

    kind: int
    id: int = 0
    topic: str = ""
    payload: bytes = b""
    qos: int = 0
    retain: bool = False
    dup: bool = False
    session_present: bool = False
    codes: list = dataclasses.field(default_factory=list)
    properties: dict = dataclasses.field(default_factory=dict)

    @property
    def code(self):
        return self.codes[0] if self.codes else 0


def number(value, size=2):
    return value.to_bytes(size, "big")


def text(value):
    return number(len(as_bytes(value))) + as_bytes(value)


def variable(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + variable(value >> 7)


def packet(kind, body=b"", flags=None):
    if flags is None:
        flags = 2 if kind in (PUBREL, SUBSCRIBE, UNSUBSCRIBE) else 0
    return bytes([kind << 4 | flags]) + variable(len(body)) + body


def encode_properties(level, properties):
    """Encodes a dictionary, in which a list repeats a property. Level 4 has no properties."""
    if level != 5:
        return b""
    encoders = {"text": text, "bytes": text, "variable": variable, "pair": lambda pair: text(pair[0]) + text(pair[1])}
    body = b""
    for name, values in (properties or {}).items():
        identifier, form = PROPERTIES[name]
        for value in values if isinstance(values, list) else [values]:
            body += bytes([identifier]) + (encoders[form](value) if form in encoders else number(value, form))
    return variable(len(body)) + body


@dataclasses.dataclass
class Will:
    topic: str
    payload: bytes = b"gone"
    qos: int = 0
    retain: bool = False
    properties: dict = None


def connect(client_id, level=4, clean=True, keep_alive=0, will=None, user=None, password=None, **properties):
    flags, tail = clean << 1, text(client_id)
    if will:
        flags |= 4 | will.qos << 3 | will.retain << 5
        tail += encode_properties(level, will.properties) + text(will.topic) + text(will.payload)
    for flag, value in [(0x80, user), (0x40, password)]:
        if value is not None:
            flags |= flag
            tail += text(value)
    head = text("MQTT") + bytes([level, flags]) + number(keep_alive)
    return packet(CONNECT, head + encode_properties(level, properties) + tail)


def publish(topic, payload=b"", qos=0, id=0, retain=False, dup=False, level=4, **properties):
    body = text(topic) + (number(id) if qos else b"") + encode_properties(level, properties) + as_bytes(payload)
    return packet(PUBLISH, body, dup << 3 | qos << 1 | retain)


def subscribe(id, filters, level=4, **properties):
    entries = b"".join(text(topic) + bytes([options]) for topic, options in filters)
    return packet(SUBSCRIBE, number(id) + encode_properties(level, properties) + entries)


def unsubscribe(id, filters, level=4):
    return packet(UNSUBSCRIBE, number(id) + encode_properties(level, {}) + b"".join(map(text, filters)))


def ack(kind, id, code=None):
    return packet(kind, number(id) + (b"" if code is None else bytes([code])))


class Reader:
    """Takes fields from the front of some bytes."""

    def __init__(self, data):
        self.data = data

    def take(self, count):
        assert len(self.data) >= count, "a field is longer than its packet"
        taken, self.data = self.data[:count], self.data[count:]
        return taken

    def number(self, size=2):
        return int.from_bytes(self.take(size), "big")

    def bytes(self):
        return self.take(self.number())

    def text(self):
        value = self.bytes().decode()
        assert "\0" not in value, "a text contains NUL"
        return value

    def pair(self):
        return self.text(), self.text()

    def variable(self):
        byte = self.number(1)
        return byte if byte < 128 else byte & 127 | self.variable() << 7

    def properties(self):
        reader, found = Reader(self.take(self.variable())), {}
        while reader.data:
            name = PROPERTY_NAMES[reader.number(1)]
            form = PROPERTIES[name][1]
            value = getattr(reader, form)() if isinstance(form, str) else reader.number(form)
            if name in REPEATED:
                found.setdefault(name, []).append(value)
            else:
                assert name not in found, f"the property {name} is repeated"
                found[name] = value
        return found


def decode(first, body, level):
    """Decodes a packet from the server, and asserts that it is well-formed."""
    reader, result = Reader(body), Packet(first >> 4)
    if result.kind == PUBLISH:
        result.dup, result.qos, result.retain = bool(first & 8), first >> 1 & 3, bool(first & 1)
        result.topic = reader.text()
        result.id = reader.number() if result.qos else 0
        result.properties = reader.properties() if level == 5 else {}
        result.payload = reader.data
        assert result.qos < 3 and (result.id if result.qos else not result.dup), result
        return result
    assert first & 15 == (2 if result.kind == PUBREL else 0), f"wrong flags in {first:#x}"
    if result.kind == CONNACK:
        result.session_present = bool(reader.number(1))
    elif result.kind not in (PINGRESP, DISCONNECT):
        result.id = reader.number()
    if result.kind in (SUBACK, UNSUBACK):
        result.properties = reader.properties() if level == 5 else {}
        result.codes = list(reader.take(len(reader.data)))
    elif result.kind == CONNACK or level == 5 and reader.data:
        result.codes = [reader.number(1)]
        result.properties = reader.properties() if level == 5 and reader.data else {}
    assert not reader.data, f"{reader.data} follows {result}"
    return result
