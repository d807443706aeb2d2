"""Thousands of clients in one thread, and the meters for their server."""

import asyncio
import contextlib
import dataclasses
import random
import signal
import threading
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator

from support.server import HOST, Server
from support.wait import PATIENCE_SECONDS

Reader = asyncio.StreamReader
Writer = asyncio.StreamWriter
Login = Callable[[int, Reader, Writer], Awaitable[None]]


@dataclasses.dataclass
class Figure:
    name: str
    value: float
    unit: str
    # It is the work for one unit of the load, so it must not grow with the size.
    is_steady: bool = False
    goal: float | None = None


def cpu_seconds(*servers: Server) -> float:
    # The ID of a process's CPU clock on Linux. /proc has only hundredths of a second.
    return sum(time.clock_gettime(~server.process.pid << 3 | 2) for server in servers)


@contextlib.contextmanager
def cpu_limit(server: Server, cores: float) -> Iterator[None]:
    """Pauses a server as the limit of a container does, so that one Python process can overload it."""
    is_done = threading.Event()

    def limit() -> None:
        used = cpu_seconds(server)
        while not is_done.wait(0.003):
            before, used = used, cpu_seconds(server)
            if (pause := (used - before) / cores - 0.003) > 0:
                server.process.send_signal(signal.SIGSTOP)
                is_done.wait(pause)
                server.process.send_signal(signal.SIGCONT)

    thread = threading.Thread(target=limit)
    thread.start()
    try:
        yield
    finally:
        is_done.set()
        thread.join()


@contextlib.asynccontextmanager
async def in_background(work: Awaitable[None]) -> AsyncIterator[None]:
    task = asyncio.ensure_future(work)
    try:
        yield
    finally:
        task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await task


async def ping(reader: Reader, writer: Writer, before: bytes = b"") -> None:
    writer.write(before + b"PING\r\n")
    await reader.readuntil(b"PONG\r\n")


async def client(server: Server, user: str, commands: bytes = b"") -> tuple[Reader, Writer]:
    reader, writer = await asyncio.open_connection(HOST, server.nats_port)
    await ping(reader, writer, b'CONNECT {"verbose":false,"user":"%s","pass":"p"}\r\n%s' % (user.encode(), commands))
    return reader, writer


@dataclasses.dataclass
class Crowd:
    """Clients that each try until they are logged in, and stay until all are."""

    port: int
    count: int
    log_in: Login
    # Further arguments of `open_connection`.
    options: dict = dataclasses.field(default_factory=dict)

    async def storm(self, timeout: float, seconds_max: float, at_once: int | None = None) -> int:
        """Returns how many are left outside."""
        inside: list[Writer] = []
        places = asyncio.Semaphore(at_once or self.count)

        async def attempt(number: int) -> None:
            reader, writer = await asyncio.open_connection(HOST, self.port, **self.options)
            try:
                await self.log_in(number, reader, writer)
            except BaseException:
                writer.transport.abort()
                raise
            inside.append(writer)

        async def persist(number: int) -> None:
            async with places:
                while True:
                    with contextlib.suppress(OSError, EOFError, asyncio.TimeoutError):
                        return await asyncio.wait_for(attempt(number), timeout)
                    await asyncio.sleep(random.uniform(0.5, 1))

        tasks = [asyncio.create_task(persist(number)) for number in range(self.count)]
        done, pending = await asyncio.wait(tasks, timeout=seconds_max)
        while running := [task for task in pending if task.cancel()]:
            await asyncio.wait(running, timeout=1)
        for writer in inside:
            writer.transport.abort()
        await asyncio.gather(*done)
        return len(pending)


async def until(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE_SECONDS
    while not await asyncio.to_thread(condition):
        assert time.monotonic() < end, f"waited {PATIENCE_SECONDS} s until {what}"
        await asyncio.sleep(0.1)
