"""Of many logins that wait for bcrypt, the abandoned ones are dropped, and all others succeed."""

import os
import socket
import sys

sys.dont_write_bytecode = True

from support.client import open_socket
from support.programs import OURS
from support.server import HOST, Server, Workspace
from support.wait import wait_until

PASSWORD_HASH = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"
LOGIN = b'CONNECT {"verbose":false,"user":"u","pass":"U*U"}\r\nPING\r\n'


def expect(client: socket.socket, start: bytes) -> None:
    with client.makefile("rb") as lines:
        while (line := lines.readline()) == b"PING\r\n":
            pass
        assert line.startswith(start), line


os.environ["GOMAXPROCS"] = "1"
with Workspace() as workspace:
    server = Server(workspace, OURS)
    # No password matches it. All attempts together take seconds, also in an optimised build.
    slow_hash = PASSWORD_HASH.replace("$05$", "$07$")
    users = f'{{ user: u, password: "{PASSWORD_HASH}" }}, {{ user: slow, password: "{slow_hash}" }}'
    server.configure(f"authorization {{ timeout: 120, users: [{users}] }}")
    server.start()
    clients = [workspace.enter_context(open_socket(HOST, server.nats_port)) for _ in range(500)]
    patient = clients[::50]
    for client in clients:
        expect(client, b"INFO")
    for client in clients:
        if client in patient:
            client.sendall(LOGIN)
        else:
            client.sendall(LOGIN.replace(b'"u"', b'"slow"'))
            client.close()

    def counts() -> dict[str, int]:
        return {it["reason"]: it["total"] for it in server.monitor("/varz?symptoms=1")["symptoms"]}

    for client in patient:
        expect(client, b"PONG")
    wait_until("the others have left", lambda: server.monitor("/varz")["connections"] == len(patient))
    assert counts().get("login_abandoned", 0) > counts().get("login_failed", 0), counts()
