"""Connections, with each way to log in."""

import base64
import json
import threading

from catalogue import load
from connection import Connection
from credentials import Authority, Key
from operator_mode import LIMITS, Operator
from rig import Rig

PASSWORD = "U*U"
PASSWORD_HASH = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"
NO_USER_LIMITS = {"subs": -1, "data": -1, "payload": -1}


def time_logins(rig: Rig, logins: list[dict]) -> None:
    """A connection fails unless the server accepts the login and responds to a PING."""
    with rig.timed():
        for login in logins:
            rig.connect(**login).close()


def signed_by(key: Key, **login: str) -> dict:
    def sign(nonce: str) -> dict:
        return {"sig": base64.urlsafe_b64encode(key.pair.sign(nonce.encode())).decode().rstrip("=")}

    return {"sign": sign, **login}


@load(1_500, "anonymous", config="", login={})
@load(1_500, "token", config="authorization { token: secret }", login={"auth_token": "secret"})
@load(
    100,
    "bcrypt",
    config=f'authorization {{ user: a, password: "{PASSWORD_HASH}" }}',
    login={"user": "a", "pass": PASSWORD},
)
def connect(rig: Rig, count: int, config: str, login: dict) -> None:
    rig.server(config)
    time_logins(rig, [login] * count)


@load(2_000)
def connections_that_stay(rig: Rig, count: int) -> None:
    rig.server()
    with rig.timed():
        for _ in range(count):
            rig.connect()
    assert rig.home.monitor("/varz")["connections"] == count


@load(1_000)
def one_of_many_accounts(rig: Rig, count: int) -> None:
    accounts = "\n".join(f"A{index} {{ users: [{{ user: u{index}, password: p }}] }}" for index in range(count))
    rig.server(f"accounts {{\n{accounts}\n}}")
    time_logins(rig, [{"user": f"u{index}", "pass": "p"} for index in range(count)])


@load(200)
@load(200, "with_client_certificate", verifies=True)
def tls(rig: Rig, count: int, verifies: bool = False) -> None:
    authority = Authority(rig.directory / "tls")
    rig.server(authority.block("verify: true" if verifies else ""))
    time_logins(rig, [{"tls": authority.client(authority.issue("client") if verifies else None)}] * count)


@load(600)
def nkey(rig: Rig, count: int) -> None:
    key = Key("user")
    rig.server(f"authorization {{ users: [{{ nkey: {key.public} }}] }}")
    time_logins(rig, [signed_by(key, nkey=key.public)] * count)


@load(400, "one_account", has_own_accounts=False)
@load(300, "many_accounts", has_own_accounts=True)
def jwt(rig: Rig, count: int, has_own_accounts: bool) -> None:
    operator = Operator(rig.directory)
    logins = []
    for index in range(count):
        account = f"A{index}" if has_own_accounts else "APP"
        operator.add_account(account, limits=LIMITS)
        key = Key("user")
        logins.append(signed_by(key, jwt=operator.keys[account].sign(key, **NO_USER_LIMITS)))
    rig.server(operator.translate(""))
    time_logins(rig, logins)


def grant_logins(service: Connection, issuer: Key, count: int) -> None:
    for _ in range(count):
        message = service.receive()
        request = json.loads(base64.urlsafe_b64decode(message.payload.split(b".")[1] + b"=="))["nats"]
        user = request["user_nkey"]
        grant = issuer.sign_body({"sub": user, "aud": "APP", "nats": {"type": "user", "version": 2, **NO_USER_LIMITS}})
        claims = {"type": "authorization_response", "version": 2, "jwt": grant}
        service.publish(
            message.reply, issuer.sign_body({"sub": user, "aud": request["server_id"]["id"], "nats": claims})
        )


@load(200)
def callout(rig: Rig, count: int) -> None:
    issuer = Key("account")
    config = f"""
        accounts {{ APP {{}}, AUTH {{ users: [{{ user: auth, password: p }}] }} }}
        authorization {{ timeout: 50, auth_callout {{ issuer: {issuer.public}, account: AUTH, auth_users: [auth] }} }}
    """
    service = rig.core(config, **{"user": "auth", "pass": "p"}).subscribe("$SYS.REQ.USER.AUTH")
    threading.Thread(target=grant_logins, args=(service, issuer, count), daemon=True).start()
    time_logins(rig, [{"user": "guest", "pass": "p"}] * count)


@load(1_000)
def reload_with_many_users(rig: Rig, count: int) -> None:
    users = ",".join(f"{{ user: u{index}, password: p }}" for index in range(count))
    server = rig.server(f"authorization {{ users: [{users}] }}")
    for index in range(count):
        rig.connect(**{"user": f"u{index}", "pass": "p"})
    with rig.timed():
        for index in range(5):
            server.reload(config=f"authorization {{ users: [{users}, {{ user: new{index}, password: p }}] }}")
    assert server.monitor("/varz")["connections"] == count
