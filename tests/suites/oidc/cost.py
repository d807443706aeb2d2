"""Compares the server's CPU time for a login with an OIDC token and for one with a NATS JWT and its signature.

    NATS_RS_BIN=… tests/suites/oidc/cost.py

Both users have the same permissions, from templates for the token. It fails above 1.5 times in a long run; a build without
optimisation says little.
"""

import json
import pathlib
import statistics
import sys

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS), str(TESTS / "suites/mqtt")]

from credentials import Key  # noqa: E402
from issuers import KUBERNETES, SigningKey, encode, write_keys  # noqa: E402
from support.client import open_socket  # noqa: E402
from support.programs import OURS  # noqa: E402
from support.server import HOST, Server, Workspace  # noqa: E402
from support.size import is_long, size  # noqa: E402

RATIO_MAX = 1.5
ROUNDS, LOGINS = 5, size(100, 1000, 1000)
NO_LIMITS = dict.fromkeys(["subs", "data", "payload"], -1)


def cpu_nanos(server):
    threads = pathlib.Path(f"/proc/{server.process.pid}/task").iterdir()
    return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads)


def micros_per_login(server, credentials):
    """`credentials` returns the fields of CONNECT for a nonce."""
    before = cpu_nanos(server)
    for _ in range(LOGINS):
        with open_socket(HOST, server.nats_port) as connection, connection.makefile("rb") as file:
            login = credentials(json.loads(file.readline()[5:]).get("nonce", ""))
            connection.sendall(f"CONNECT {json.dumps({'verbose': False, **login})}\r\nPING\r\n".encode())
            while (line := file.readline()) == b"PING\r\n":
                pass
            assert line == b"PONG\r\n", line
    return (cpu_nanos(server) - before) / LOGINS / 1000


def with_jwt(workspace):
    operator, account, user = Key("operator"), Key("account"), Key("user")
    server = Server(workspace, OURS, "JWT")
    preload = f'{account.public}: "{operator.sign(account, limits=NO_LIMITS | {"conn": -1})}"'
    server.configure(f'operator: "{operator.sign(operator)}", resolver: MEMORY, resolver_preload {{ {preload} }}')
    server.start()
    jwt = account.sign(user, pub={"allow": ["shop.>", "$ROLE.consume.ORDERS.billing"]}, sub={"allow": ["_INBOX_billing.>"]}, **NO_LIMITS)
    return server, lambda nonce: {"jwt": jwt, "sig": encode(user.pair.sign(nonce.encode()))}


def with_token(workspace, algorithm):
    server, key = Server(workspace, OURS, algorithm), SigningKey(algorithm)
    write_keys(server.directory / "jwks.json", [key])
    namespace, name = "{{claim(kubernetes.io.namespace)}}", "{{claim(kubernetes.io.serviceaccount.name)}}"
    permissions = f'publish: ["{namespace}.>", "$ROLE.consume.ORDERS.{name}"], subscribe: "_INBOX_{name}.>"'
    issuer = f'issuer: "{KUBERNETES}", audience: nats, jwks_file: "$STORE/jwks.json", rules: [{{ permissions {{ {permissions} }} }}]'
    server.configure(f"authorization {{ timeout: 50, oidc: [{{ {issuer} }}] }}")
    server.start()
    token = key.token()
    return server, lambda _: {"auth_token": token}


def main():
    with Workspace() as workspace:
        logins = {"NATS JWT": with_jwt(workspace)} | {name: with_token(workspace, name) for name in ["RS256", "ES256", "EdDSA", "ES384"]}
        rounds = [{name: micros_per_login(*login) for name, login in logins.items()} for _ in range(ROUNDS)]
    micros = {name: statistics.median(each[name] for each in rounds) for name in logins}
    ratios = {name: micros[name] / micros["NATS JWT"] for name in logins}
    for name in logins:
        print(f"{name}: {micros[name]:.0f} µs, {ratios[name]:.2f} times")
    # The arithmetic of P-384 alone takes longer than that.
    del ratios["ES384"]
    assert not is_long() or max(ratios.values()) <= RATIO_MAX


if __name__ == "__main__":
    main()
