"""Users, tokens, certificates and JWTs."""

import contextlib
import ssl
import time

from credentials import Authority, Key, pin
from device import Closed, same
from scene import both, ours

NOT_AUTHORIZED = 5


def users(*entries):
    return f"authorization {{ timeout: 50, users: [{', '.join(f'{{ {entry} }}' for entry in entries)}] }}"


def user_of(broker, client_id):
    return broker.monitor(f"/connz?auth=1&mqtt_client={client_id}")["connections"][0]["authorized_user"]


def is_rejected(broker, tls):
    """With TLS 1.3, a client learns only after its handshake that the server rejects its certificate."""
    try:
        return broker.connack(tls=tls) != 0
    except (ssl.SSLError, ConnectionError, Closed):
        return True


@both
def users_log_in_with_their_passwords(scene):
    broker = scene.start(users("user: a, password: p", "user: b, password: q"))
    logins = [("a", "p"), ("b", "q"), ("a", "q"), ("a", None), ("c", "p"), (None, None), ("a", b"p\xff")]
    same([broker.connack(user=user, password=password) for user, password in logins], [0, 0, 5, 5, 5, 5, 5])


@both
def a_token_is_the_password(scene):
    broker = scene.start("authorization { token: secret, timeout: 50 }")
    logins = [("any", "secret"), ("any", "wrong"), ("secret", None)]
    same([broker.connack(user=user, password=password) for user, password in logins], [0, 5, 5])


@both
def the_mqtt_block_has_its_own_user(scene):
    broker = scene.start(
        "authorization { user: n, password: p, timeout: 50 }",
        mqtt="authorization { user: m, password: q, timeout: 50 }",
    )
    same([broker.connack(user="m", password="q"), broker.connack(user="n", password="p"), broker.connack()], [0, 5, 5])
    broker.nats(**{"user": "n", "pass": "p"})


@both
def the_mqtt_block_has_its_own_token(scene):
    broker = scene.start(mqtt="authentication { token: secret, timeout: 50 }")
    same([broker.connack(user="any", password="secret"), broker.connack()], [0, 5])
    broker.nats()


@both
def the_mqtt_block_has_its_own_no_auth_user(scene):
    broker = scene.start(
        users("user: a, password: p", "user: b, password: q") + "\nno_auth_user: a", mqtt="no_auth_user: b"
    )
    broker.connect("anonymous")
    same(user_of(broker, "anonymous"), "b")
    same(broker.connack(user="a", password="wrong"), NOT_AUTHORIZED)


@both
def allowed_connection_types_apply(scene):
    kinds = ["MQTT", "STANDARD", "MQTT_WS"]
    broker = scene.start(users(*[f"user: {kind}, password: p, allowed_connection_types: [{kind}]" for kind in kinds]))
    same([broker.connack(user=kind, password="p") for kind in kinds], [0, 5, 5])


@both
def a_failed_login_leaves_the_session_alone(scene):
    broker = scene.start(users("user: a, password: p"))
    device = broker.connect("c", clean=False, user="a", password="p").subscribe("t", 1)
    same(broker.connack("c", user="a", password="wrong"), NOT_AUTHORIZED)
    device.publish("t", b"x", 1)
    same(device.receive().payload, b"x")


@both
def a_reload_closes_a_removed_user(scene):
    broker = scene.start(users("user: a, password: p", "user: b, password: q"))
    kept, removed = broker.connect(user="a", password="p").subscribe("t", 1), broker.connect(user="b", password="q")
    broker.reload(config=users("user: a, password: p"))
    removed.until_closed()
    kept.publish("t", b"x", 1)
    same(kept.receive().payload, b"x")


@both
def an_account_without_jetstream_cannot_connect(scene):
    broker = scene.start("accounts { A { users: [{ user: a, password: p }] } }", mqtt='js_api_timeout: "200ms"')
    try:
        assert broker.connack(user="a", password="p") != 0
    except Closed:
        pass


@both
def tls_is_required_if_configured(scene):
    authority = Authority(scene.directory / "ca")
    broker = scene.start(mqtt=authority.block())
    device = broker.connect(tls=authority.client()).subscribe("t", 1)
    device.publish("t", b"x" * 100_000, 1)
    same(device.receive().payload, b"x" * 100_000)
    plain = broker.socket()
    plain.sendall(b"\x10\x0d\0\4MQTT\4\2\0\0\0\1c")
    try:
        assert not plain.recv(100).startswith(b"\x20\x02\0\0")
    except ConnectionError:
        pass
    broker.nats()


@both
def allow_non_tls_accepts_both(scene):
    authority = Authority(scene.directory / "ca")
    broker = scene.start(f"{authority.block()}\nallow_non_tls: true", mqtt=authority.block())
    same([broker.connack(tls=authority.client()), broker.connack()], [0, 0])


@both
def certificates_are_mapped_to_users(scene):
    authority, stranger = Authority(scene.directory / "ca"), Authority(scene.directory / "stranger")
    broker = scene.start(
        users('user: "a@example.com"', 'user: "sensor.example.com"'), mqtt=authority.block("verify_and_map: true")
    )
    for number, identity in enumerate(["a@example.com", "sensor.example.com"]):
        broker.connect(f"mapped{number}", tls=authority.client(authority.issue(identity)))
        same(user_of(broker, f"mapped{number}"), identity)
    unknown = authority.client(authority.issue("b@example.com"))
    same([broker.connack(tls=unknown), broker.connack(tls=unknown, user="a@example.com")], [5, 5])
    assert is_rejected(broker, authority.client(stranger.issue("a@example.com")))
    assert is_rejected(broker, authority.client())


@both
def only_pinned_certificates_connect(scene):
    authority = Authority(scene.directory / "ca")
    pinned, other = authority.issue("a@example.com"), authority.issue("b@example.com")
    broker = scene.start(mqtt=authority.block(f'verify: true, pinned_certs: ["{pin(pinned)}"]'))
    same([is_rejected(broker, authority.client(files)) for files in (pinned, other)], [False, True])


@both
def a_reload_replaces_the_certificate(scene):
    old, new = Authority(scene.directory / "old"), Authority(scene.directory / "new")
    broker = scene.start(mqtt=old.block())
    device = broker.connect(tls=old.client())
    broker.reload(mqtt=new.block())
    same([is_rejected(broker, authority.client()) for authority in (old, new)], [True, False])
    device.ping()


def start_with_operator(scene):
    """Returns a server, and a function that returns the JWT of a new user."""
    operator, system, account = Key("operator"), Key("account"), Key("account")
    limits = dict.fromkeys(["subs", "data", "payload", "conn", "imports", "exports"], -1)
    storage = dict.fromkeys(["mem_storage", "disk_storage", "streams", "consumer"], -1)
    preload = f'{system.public}: "{operator.sign(system, limits=limits)}"\n'
    preload += f'{account.public}: "{operator.sign(account, limits=limits | storage)}"'
    broker = scene.start(
        f'operator: "{operator.sign(operator)}"\nsystem_account: {system.public}\n'
        f"resolver: MEMORY\nresolver_preload {{ {preload} }}"
    )

    def user(issuer=account, **claims):
        return issuer.sign(Key("user"), **{"subs": -1, "data": -1, "payload": -1, "bearer_token": True, **claims})

    return broker, user


@both
def a_bearer_jwt_is_the_password(scene):
    broker, user = start_with_operator(scene)
    device = broker.connect(user="any", password=user(sub={"deny": ["secret"]}))
    same(device.try_subscribe(("t", 1), ("secret", 1)), [1, 0x80])
    device.publish("t", b"x", 1)
    same(device.receive().payload, b"x")
    for name, password in {
        "not a bearer token": user(bearer_token=False),
        "expired": user(expires=int(time.time()) - 10),
        "unknown account": user(issuer=Key("account")),
        "another connection type": user(allowed_connection_types=["STANDARD"]),
        "wrong signature": user().rsplit(".", 1)[0] + "." + user().rsplit(".", 1)[1],
        "not a JWT": "password",
    }.items():
        same(broker.connack(user="any", password=password), NOT_AUTHORIZED, name)


@ours
def the_limits_of_a_jwt_apply(scene):
    broker, user = start_with_operator(scene)
    device = broker.connect(user="any", password=user(payload=100))
    device.publish("t", b"x" * 10, 1)
    device.publish("t", b"x" * 101)
    same(device.until_closed(), [])


@both
def an_expiring_jwt_ends_the_connection(scene):
    broker, user = start_with_operator(scene)
    # On a busy machine, a JWT may expire during the login.
    for seconds in [2, 8, 32]:
        device = broker.open()
        with contextlib.suppress(Closed):
            if device.connect("", user="any", password=user(expires=int(time.time()) + seconds)).code == 0:
                break
    same(device.connack.code, 0)
    device.until_closed()


@ours
def mqtt_5_has_its_own_code_for_a_failed_login(scene):
    broker = scene.start("authorization { token: secret, timeout: 50 }")
    assert broker.connack(level=5, user="any", password="wrong") in (0x86, 0x87)
    same(broker.connack(level=5, password="secret"), 0, "a password needs no user")
