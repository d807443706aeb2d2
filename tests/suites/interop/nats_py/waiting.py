"""Waiting for messages, errors and the server."""

import asyncio
import time

from nats import errors

# A deadline against hanging, in seconds. A scenario that passes never waits for this long.
PATIENCE = 20


async def settled(client):
    """Returns when the server has handled everything that the client has sent.

    nats-py writes the PING of a flush ahead of what it still holds, so that only a second one comes after all of it.
    """
    await client.flush(PATIENCE)
    await client.flush(PATIENCE)


async def texts(subscription, count):
    """The next payloads, as text."""
    return [(await subscription.next_msg(timeout=PATIENCE)).data.decode() for _ in range(count)]


async def rest(subscription):
    """What arrives until nothing does for a while, as text."""
    got = []
    while True:
        try:
            got.append((await subscription.next_msg(timeout=0.3)).data.decode())
        except errors.TimeoutError:
            return got


async def eventually(look, is_expected=bool):
    """Awaits `look()` until its result is the expected one or the deadline has passed; gives the last result."""
    end = time.monotonic() + PATIENCE
    while not is_expected(got := await look()) and time.monotonic() < end:
        await asyncio.sleep(0.05)
    return got


async def until(condition):
    """Waits until a condition holds or the deadline has passed; gives whether it holds."""

    async def look():
        return condition()

    return bool(await eventually(look))


class Called:
    """A callback of the client, for which a scenario can wait."""

    def __init__(self):
        self.event = asyncio.Event()

    async def note(self):
        self.event.set()

    async def wait(self):
        await asyncio.wait_for(self.event.wait(), PATIENCE)


class Heard:
    """The errors that a client has been told."""

    def __init__(self):
        self.texts = []

    async def note(self, error):
        self.texts.append(str(error).lower())

    async def text(self, expected):
        """Waits for a text that contains the given one; gives that, or all that came."""
        found = await until(lambda: any(expected in text for text in self.texts))
        return expected if found else self.texts
