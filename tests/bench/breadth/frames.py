"""Payloads and publications, which loads encode before the clock starts."""

import functools
import json
import random
from collections.abc import Callable, Mapping

from support.client import as_bytes

SECOND = 10**9
KIB = 1024
MIB = 1024 * KIB

Headers = Mapping[str, object]
# A number stands for an event of that size, and a dictionary for its JSON.
Payload = int | str | bytes | dict
# Each of these is the same for all messages, or a function of the message's index.
Subjects = str | Callable[[int], str]
Payloads = Payload | Callable[[int], Payload]
HeaderSets = Headers | Callable[[int], Headers] | None


@functools.cache
def _event_text() -> bytes:
    choices = random.Random(1)
    actions = ["viewed", "added", "removed", "ordered", "rated", "shared"]
    events = [
        {
            "user": choices.randrange(10**7),
            "action": choices.choice(actions),
            "item": f"{choices.getrandbits(32):08x}",
            "cents": choices.randrange(10**4),
        }
        for _ in range(30_000)
    ]
    return json.dumps(events).encode()


def event(size: int, index: int = 0) -> bytes:
    """Returns up to 1 MiB of JSON text, which compresses as events do. It has no line ends."""
    start = index * size % MIB
    return _event_text()[start : start + size]


def publication(subject: str, payload: Payload = b"", reply: str = "", headers: Headers | None = None) -> bytes:
    if isinstance(payload, int):
        payload = event(payload)
    elif isinstance(payload, dict):
        payload = json.dumps(payload)
    body = as_bytes(payload)
    address = f"{subject} {reply}".rstrip().encode()
    if not headers:
        return b"PUB %s %d\r\n%s\r\n" % (address, len(body), body)
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    block = f"NATS/1.0\r\n{lines}\r\n".encode()
    return b"HPUB %s %d %d\r\n%s%s\r\n" % (address, len(block), len(block) + len(body), block, body)


def publications(
    count: int, subject: Subjects = "s.a", payload: Payloads = 128, headers: HeaderSets = None, reply: str = ""
) -> list[bytes]:
    def encode(index: int) -> bytes:
        body = payload(index) if callable(payload) else payload
        return publication(
            subject(index) if callable(subject) else subject,
            event(body, index) if isinstance(body, int) else body,
            reply,
            headers(index) if callable(headers) else headers,
        )

    if callable(subject) or callable(payload) or callable(headers):
        return [encode(index) for index in range(count)]
    # The cycle is longer than the window of any compression.
    cycle_length = min(count, 8192, 2 * MIB // len(encode(0)))
    cycle = [encode(index) for index in range(cycle_length)]
    return (cycle * (count // cycle_length + 1))[:count]


def scatter(index: int, count: int) -> int:
    """Maps the numbers below `count` to the same numbers, far from their neighbours. The factor is a large prime."""
    return index * 2_654_435_761 % count


def entity(index: int) -> str:
    return f"s.{index}.created"


def key(index: int) -> str:
    return f"$KV.B.user.{index}.name"
