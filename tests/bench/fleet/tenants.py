"""Many leafnodes, accounts and requests."""

import asyncio
import json
import time
from collections.abc import AsyncIterator

from crowd import Figure, Reader, Writer, client, cpu_seconds, in_background, ping, until

from support.server import HOST, Server, memory_bytes
from support.wait import PATIENCE_SECONDS


def account(name: str, settings: str = "") -> str:
    return f"{name} {{ users: [{{ user: {name}, password: p }}], {settings} }}\n"


def peak(server: Server) -> Figure:
    return Figure("peak of memory", memory_bytes(server.process, "VmHWM") / (1 << 20), "MiB")


async def lines(reader: Reader, writer: Writer) -> bytes:
    """Returns the whole lines that have arrived."""
    text = await reader.read(1 << 18)
    assert text, "the server has closed a connection"
    if not text.endswith(b"\n"):
        text += await reader.readline()
    if b"PING\r\n" in text:
        writer.write(b"PONG\r\n")
    return text


async def leafnodes(server: Server, scale: float) -> AsyncIterator[Figure]:
    """1,000 leafnodes connect, until each knows the 3 subjects of all others. They share 20 more, and a queue group."""
    count = round(1000 * scale)
    port = server.workspace.reserve_port()
    listener = f'leafnodes {{ listen: "{HOST}:{port}", authorization {{ timeout: 600 }} }}'
    server.configure(f"accounts {{ {account('EDGE')} {account('OTHER')} }}\n{listener}")
    server.start()
    others = [server.nats(**{"user": "OTHER", "pass": "p"}) for _ in range(4)]

    async def join(name: str) -> Writer:
        reader, writer = await asyncio.open_connection(HOST, port)
        await reader.readline()
        identity = {"server_id": name, "name": name, "cluster": name, "version": "2.15.1", "compress_mode": "off"}
        writer.write(f"CONNECT {json.dumps({'user': 'EDGE', 'pass': 'p', **identity})}\r\n".encode())
        known = (await lines(reader, writer)).count(b"LS+ site.")
        keys = [f"$LDS.{name}", "work q 1", *(f"all.{n}" for n in range(20)), *(f"site.{name}.{n}" for n in range(3))]
        writer.write("".join(f"LS+ {key}\r\n" for key in keys).encode())
        while known < 3 * (count - 1):
            known += (await lines(reader, writer)).count(b"LS+ site.")
        return writer

    def probe() -> float:
        """It has a thread, so that it does not wait for the leafnodes in this process."""
        longest = 0.0
        while not storm.done():
            for other in others:
                sent = time.monotonic()
                other.flush()
                longest = max(longest, time.monotonic() - sent)
            time.sleep(0.02)
        return longest

    begin, cpu = time.monotonic(), cpu_seconds(server)
    joins = asyncio.gather(*(join(f"edge{number}") for number in range(count)))
    storm = asyncio.create_task(asyncio.wait_for(joins, 5 * PATIENCE_SECONDS))
    longest = await asyncio.to_thread(probe)
    writers = storm.result()
    length = time.monotonic() - begin
    yield Figure("length", length, "s")
    yield Figure("CPU for a pair", 1e6 * (cpu_seconds(server) - cpu) / count**2, "µs", is_steady=True)
    # A fifth of a smaller storm is no longer than a pause of the scheduler.
    goal = 1000 * length / 5 if count >= 400 else None
    yield Figure("longest wait of another client", 1000 * longest, "ms", goal=goal)
    yield peak(server)
    for writer in writers:
        writer.transport.abort()
    await until("their interest has ended", lambda: server.monitor("/varz")["subscriptions"] < 200)


async def restart(server: Server, scale: float) -> AsyncIterator[Figure]:
    """One of three servers restarts. 4,000 accounts have a limit of connections, and imports from and to one hub."""
    names = [f"T{number}" for number in range(round(4000 * scale))]
    tenant = """limits { max_connections: 9 }, exports: [{ service: cmd }, { stream: log }]
        imports: [{ service { account: HUB, subject: api } }, { stream { account: HUB, subject: news } }]"""
    imports = "".join(
        f"{{ service {{ account: {name}, subject: cmd }}, to: cmd.{name} }}\n"
        f"{{ stream {{ account: {name}, subject: log }}, prefix: {name} }}\n"
        for name in names
    )
    hub = account("HUB", f"exports: [{{ service: api }}, {{ stream: news }}], imports: [{imports}]")
    accounts = f"accounts {{ {hub} {''.join(account(name, tenant) for name in names)} }}\n"
    others = [Server(server.workspace, server.side, name) for name in ("S2", "S3")]
    for each, block in zip([server, *others], server.workspace.cluster_blocks(), strict=True):
        each.configure(accounts + block)
        each.start()

    async def settled_messages() -> int:
        """Servers greet each other at their first heartbeats."""
        await until("the routes are back", lambda: server.monitor("/varz")["routes"] == 8)
        await asyncio.sleep(3)
        return sum(varz["in_msgs"] + varz["out_msgs"] for varz in (it.monitor("/varz") for it in others))

    messages = await settled_messages()
    cpu = cpu_seconds(*others)
    server.restart()
    yield Figure("CPU of the start, for an account", 1e6 * cpu_seconds(server) / len(names), "µs", is_steady=True)
    messages = await settled_messages() - messages
    cpu = cpu_seconds(server, *others) - cpu
    yield Figure("CPU of all three, for an account", 1e6 * cpu / len(names), "µs", is_steady=True)
    yield Figure("messages", messages / len(names), "for an account", goal=5)
    yield peak(server)
    worker = others[0].nats(**{"user": names[-1], "pass": "p"}).subscribe("cmd")
    await until("the worker is known", lambda: '"cmd"' in json.dumps(server.monitor("/routez?subs=1")))
    server.nats(**{"user": "HUB", "pass": "p"}).publish(f"cmd.{names[-1]}", "hello")
    assert worker.receive().payload == b"hello"


async def service(server: Server, scale: float) -> AsyncIterator[Figure]:
    """An imported service with streamed responses gets 1,000,000 requests, up to 1,000 at a time."""
    count = 1000 * round(1000 * scale)
    exporter = account("FEED", "exports: [{ service: prices, response_type: stream }]")
    importer = account("SHOP", "imports: [{ service { account: FEED, subject: prices } }]")
    server.configure(f"accounts {{ {exporter} {importer} }}")
    server.start()
    worker = await client(server, "FEED", b"SUB prices 1\r\n")
    reader, writer = await client(server, "SHOP", b"SUB inbox.* 1\r\n")

    async def respond() -> None:
        while True:
            requests = (await lines(*worker)).split(b"MSG prices 1 ")[1:]
            worker[1].write(b"".join(b"PUB %s 1\r\nx\r\n" % request.split()[0] for request in requests))

    cpu = cpu_seconds(server)
    responses = 0
    async with in_background(respond()):
        while (sent := responses + 1000) <= count:
            writer.write(b"".join(b"PUB prices inbox.%d 0\r\n\r\n" % number for number in range(responses, sent)))
            while responses < sent:
                responses += (await asyncio.wait_for(lines(reader, writer), PATIENCE_SECONDS)).count(b"MSG ")
        await ping(reader, writer)
    yield Figure("CPU for a request", 1e6 * (cpu_seconds(server) - cpu) / count, "µs", is_steady=True)
    yield peak(server)


LOADS = [leafnodes, restart, service]
