"""Of many logins that wait for bcrypt, the abandoned ones are dropped, and all others succeed.

NATS_RS_BIN=… tests/trials/login_storm.py [PART_OF_A_NAME]
"""

import os
import select
import socket
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from support.client import open_socket
from support.programs import OURS
from support.server import HOST, Server, Workspace
from support.wait import wait_until

PASSWORD_HASH = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"
ISSUER = "ABJHLOVMPA4CI6R5KLNGOB4GSLNIY7IOUPAJC4YFNDLQVIOBYQGUWVLA"
LOGIN = b'CONNECT {"verbose":false,"user":"u","pass":"U*U"}\r\nPING\r\n'


def expect(client: socket.socket, start: bytes) -> None:
    with client.makefile("rb") as lines:
        while (line := lines.readline()) == b"PING\r\n":
            pass
        assert line.startswith(start), line


def abandoned_logins_are_dropped(workspace: Workspace) -> None:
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


def logins_that_give_way_at_max_connections_are_closed(workspace: Workspace) -> None:
    server = Server(workspace, OURS)
    # The first check outlasts the test, so the other logins never get a turn.
    endless_hash = PASSWORD_HASH.replace("$05$", "$24$")
    users = f'{{ user: u, password: "{endless_hash}" }}, {{ user: plain, password: p }}'
    server.configure(f"max_connections: 10\nauthorization {{ timeout: 1000, users: [{users}] }}")
    server.start()
    plain = {"user": "plain", "pass": "p"}
    inside = server.nats(**plain)
    clients = []
    for _ in range(30):
        clients.append(workspace.enter_context(open_socket(HOST, server.nats_port)))
        expect(clients[-1], b"INFO")
        clients[-1].sendall(LOGIN)
        # The only network thread reads this login before it accepts the next connection.
        inside.flush()
    server.nats(**plain)
    closed = select.poll()
    for client in clients:
        closed.register(client, select.POLLRDHUP)
    wait_until("only 8 logins are open beside the 2 clients", lambda: len(clients) - len(closed.poll(0)) == 8)
    wait_until("the server counts no others", lambda: server.monitor("/varz")["connections"] == 10)
    inside.flush()


def a_login_gives_way_during_its_callout(workspace: Workspace) -> None:
    server = Server(workspace, OURS)
    callout = f"auth_callout {{ issuer: {ISSUER}, auth_users: [auth] }}"
    server.configure(
        f"max_connections: 2\nauthorization {{ timeout: 1000, users: [{{ user: auth, password: p }}], {callout} }}"
    )
    server.start()
    auth = {"user": "auth", "pass": "p"}
    service = server.nats(**auth).subscribe("$SYS.REQ.USER.AUTH")
    wait_until("only the service is connected", lambda: server.monitor("/varz")["connections"] == 1)
    client = workspace.enter_context(open_socket(HOST, server.nats_port))
    expect(client, b"INFO")
    client.sendall(LOGIN)
    service.receive()
    server.nats(**auth)
    closed = select.poll()
    closed.register(client, select.POLLRDHUP)
    wait_until("the login is closed", lambda: closed.poll(0))
    assert "Auth callout in account" not in server.log(), "the service is not at fault"


os.environ["GOMAXPROCS"] = "1"
for test in (
    abandoned_logins_are_dropped,
    logins_that_give_way_at_max_connections_are_closed,
    a_login_gives_way_during_its_callout,
):
    if "".join(sys.argv[1:]) in test.__name__:
        with Workspace() as site:
            test(site)
        print("ok", test.__name__)
