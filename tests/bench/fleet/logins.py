"""Storms of logins, on a server with a tenth of a core."""

import asyncio
import base64
import json
import time
from collections.abc import AsyncIterator

import packets
from credentials import Authority, Key
from crowd import Crowd, Figure, Reader, Writer, client, cpu_limit, cpu_seconds, in_background, ping, until
from operator_mode import LIMITS, Operator

from support.server import HOST, Server
from support.wait import PATIENCE_SECONDS

CORES = 0.1
PASSWORD = "U*U"
PASSWORD_HASH = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"
CALLOUT_SECONDS = 0.02
# An impatient device tries again every 1.75 s, and each abandoned attempt costs about 80 µs, much of it in the kernel.
# So 2,000 of them take nine tenths of the server's time, and the machine decides whether their storm ends.
# This many take less than a quarter.
IMPATIENT_DEVICES_MAX = 500


async def storms(server: Server, crowd: Crowd, restarts: bool = False, must_end: bool = True) -> AsyncIterator[Figure]:
    """The clients of the first storm wait. Those of the second give up after a tenth of its length, or a second.

    Unless the second one `must_end`, it has no goal, and only its rate beside that of nats-server counts.
    """
    timeout = 5.0 * PATIENCE_SECONDS
    seconds_max = timeout
    for kind in "patient", "impatient":
        await until("the clients have left", lambda: server.monitor("/varz")["connections"] <= 1)
        if restarts:
            server.restart()
        begin, cpu = time.monotonic(), cpu_seconds(server)
        with cpu_limit(server, CORES):
            outside = await crowd.storm(timeout, seconds_max)
        length = time.monotonic() - begin
        yield Figure(f"{kind}: length", length, "s")
        yield Figure(f"{kind}: left outside", outside, "clients", goal=0 if must_end or kind == "patient" else None)
        yield Figure(f"{kind}: logins", (crowd.count - outside) / length, "a second")
        yield Figure(
            f"{kind}: CPU for a client", 1000 * (cpu_seconds(server) - cpu) / crowd.count, "ms", kind == "patient"
        )
        timeout = max(1, length / 10)
        seconds_max = max(PATIENCE_SECONDS, 5 * length)


def start_broker(server: Server, password: str = PASSWORD, mqtt: str = "", authorization: str = "") -> int:
    port = server.workspace.reserve_port()
    server.configure(f"""
        jetstream {{ store_dir: "$STORE", limits {{ default_max_consumers: -1 }} }}
        mqtt {{ listen: "{HOST}:{port}", {mqtt} }}
        authorization {{ timeout: 600, {authorization} }}
        accounts {{
          APP {{ jetstream: enabled, users: [{{ user: device, password: "{password}" }}] }}
          AUTH {{ users: [{{ user: auth, password: p }}] }}
        }}""")
    server.start()
    return port


async def enrolled(port: int, scale: float, user: str = "device", **options: object) -> Crowd:
    async def connect(number: int, reader: Reader, writer: Writer) -> bool:
        writer.write(packets.connect(f"d{number}", clean=False, user=user, password=PASSWORD))
        _, _, has_session, code = await reader.readexactly(4)
        if code != 0:
            raise ConnectionRefusedError(code)
        return bool(has_session)

    async def enrol(number: int, reader: Reader, writer: Writer) -> None:
        await connect(number, reader, writer)
        writer.write(packets.subscribe(1, [(f"device/{number}/{topic}", 1) for topic in "ab"]))
        assert (await reader.readexactly(6))[4:] == b"\1\1"

    async def resume(number: int, reader: Reader, writer: Writer) -> None:
        assert await connect(number, reader, writer), "a session is lost"

    count = round(2000 * scale)
    # The first one creates the streams.
    for crowd in Crowd(port, 1, enrol, options), Crowd(port, count, enrol, options):
        assert await crowd.storm(PATIENCE_SECONDS, 5 * PATIENCE_SECONDS, at_once=16) == 0
    return Crowd(port, count, resume, options)


async def devices(server: Server, scale: float) -> AsyncIterator[Figure]:
    """2,000 MQTT devices resume their sessions, each with two subscriptions of QoS 1."""
    crowd = await enrolled(start_broker(server), scale)
    async for figure in storms(server, crowd, must_end=crowd.count <= IMPATIENT_DEVICES_MAX):
        yield figure


async def devices_tls(server: Server, scale: float) -> AsyncIterator[Figure]:
    """The same with TLS and client certificates."""
    authority = Authority(server.directory / "tls")
    port = start_broker(server, mqtt=authority.block("verify: true"))
    context = authority.client(authority.issue("device.example"))
    async for figure in storms(server, await enrolled(port, scale, ssl=context)):
        yield figure


async def devices_bcrypt(server: Server, scale: float) -> AsyncIterator[Figure]:
    """The same with a password hash of cost 5."""
    async for figure in storms(server, await enrolled(start_broker(server, PASSWORD_HASH), scale)):
        yield figure


async def devices_callout(server: Server, scale: float) -> AsyncIterator[Figure]:
    """The same with an auth callout service that handles 50 logins a second, in order."""
    key = Key("account")
    callout = f"auth_callout {{ issuer: {key.public}, account: AUTH, auth_users: [auth] }}"
    port = start_broker(server, authorization=callout)
    reader, writer = await client(server, "auth", b"SUB $SYS.REQ.USER.AUTH 1\r\n")
    requests: asyncio.Queue[tuple[bytes, bytes]] = asyncio.Queue()
    pause = 0.0

    async def receive() -> None:
        while line := await reader.readline():
            if line.startswith(b"MSG"):
                requests.put_nowait((line.split()[3], await reader.readline()))
            elif line.startswith(b"PING"):
                writer.write(b"PONG\r\n")

    async def respond() -> None:
        while True:
            reply, token = await requests.get()
            await asyncio.sleep(pause)
            request = json.loads(base64.urlsafe_b64decode(token.split(b".")[1] + b"=="))["nats"]
            user = {"type": "user", "version": 2, "subs": -1, "data": -1, "payload": -1}
            grant = key.sign_body({"sub": request["user_nkey"], "aud": "APP", "nats": user})
            claims = {"type": "authorization_response", "version": 2, "jwt": grant}
            response = key.sign_body({"sub": request["user_nkey"], "aud": request["server_id"]["id"], "nats": claims})
            writer.write(b"PUB %s %d\r\n%s\r\n" % (reply, len(response), response.encode()))

    async with in_background(receive()), in_background(respond()):
        crowd = await enrolled(port, scale, "guest")
        pause = CALLOUT_SECONDS
        async for figure in storms(server, crowd):
            yield figure


async def tenants_resolver(server: Server, scale: float) -> AsyncIterator[Figure]:
    """The NATS clients of 2,000 accounts log in after a restart. A full resolver loads each account."""
    operator = Operator(server.directory)
    names = [f"T{number}" for number in range(round(2000 * scale))]
    for name in names:
        operator.add_account(name, limits=LIMITS)
    users = [operator.user(name).encode() for name in names]
    (server.directory / "jwts").mkdir()
    for public, token in operator.jwts.items():
        (server.directory / "jwts" / f"{public}.jwt").write_text(token)
    resolver = 'resolver { type: full, dir: "$STORE/jwts" }'
    server.configure(f'operator: "{operator.jwt}"\nsystem_account: {operator.public("SYS")}\n{resolver}')
    server.start()

    async def log_in(number: int, reader: Reader, writer: Writer) -> None:
        await reader.readline()
        await ping(reader, writer, b'CONNECT {"verbose":false,"jwt":"%s"}\r\n' % users[number])

    async for figure in storms(server, Crowd(server.nats_port, len(users), log_in), restarts=True):
        yield figure


LOADS = [devices, devices_tls, devices_bcrypt, devices_callout, tenants_resolver]
