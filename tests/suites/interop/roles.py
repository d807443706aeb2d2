"""Uses each role with the official clients for Python and Node, from a configuration file and from JWTs.

    NATS_RS_BIN=… tests/suites/interop/roles.py [PROGRAM]...

A client does the usual work of each role, and fails on any permission violation. Each PROGRAM is one more client; like
transport_node/roles.mjs, it gets the URL and the directory of the credentials, which is empty for passwords.
"""

import asyncio
import pathlib
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

import nats  # noqa: E402
from support.programs import OURS, node_environment, program  # noqa: E402
from support.server import HOST, JETSTREAM, Server, Workspace  # noqa: E402
from support.wait import PATIENCE_SECONDS  # noqa: E402

NODE_SOURCES = pathlib.Path(__file__).resolve().with_name("transport_node")
# By the name of the user.
ROLES = {
    "consume": "consume.ORDERS.billing",
    "read": "read.ORDERS",
    "manage": "manage.ORDERS",
    "kv-write": "kv-write.CONFIG",
    "kv-read": "kv-read.CONFIG",
    "object-write": "object-write.FILES",
    "object-read": "object-read.FILES",
    "list": "list",
}
# Large enough for flow control.
OBJECT = b"x" * (3 << 20)


async def prepare(js):
    for stream in await js.streams_info():
        await js.delete_stream(stream.config.name)
    await js.add_stream(name="ORDERS", subjects=["orders.>"], storage="memory")
    await js.add_consumer("ORDERS", durable_name="billing", ack_policy="explicit")
    await js.publish("orders.new", b"order")
    await js.create_key_value(bucket="CONFIG", history=5, storage="memory", direct=True)
    await js.create_object_store("FILES", storage="memory")


async def consume(js):
    subscription = await js.pull_subscribe("", "billing", stream="ORDERS")
    [message] = await subscription.fetch(1, timeout=PATIENCE_SECONDS)
    await message.in_progress()
    await message.ack_sync(PATIENCE_SECONDS)
    assert (await subscription.consumer_info()).ack_floor.stream_seq == 1


async def read(js):
    assert (await js.get_msg("ORDERS", 1)).data == b"order"
    subscription = await js.subscribe("orders.>", stream="ORDERS", ordered_consumer=True)
    assert (await subscription.next_msg(PATIENCE_SECONDS)).data == b"order"
    await js.add_consumer("ORDERS", name="audit", ack_policy="none")
    await js.delete_consumer("ORDERS", "audit")


async def manage(js):
    assert "billing" in [consumer.name for consumer in await js.consumers_info("ORDERS")]
    await js.pause_consumer("ORDERS", "billing", "2100-01-01T00:00:00Z")
    await js.delete_msg("ORDERS", 1)
    await js.purge_stream("ORDERS")
    await js.delete_stream("ORDERS")


async def kv_write(js):
    bucket = await js.key_value("CONFIG")
    await bucket.update("a", b"2", await bucket.create("a", b"1"))
    await bucket.put("b", b"1")
    await bucket.delete("b")
    await bucket.purge("b")


async def kv_read(js):
    bucket = await js.key_value("CONFIG")
    assert [(await bucket.get("a")).value, (await bucket.get("a", 1)).value] == [b"2", b"1"]
    assert await bucket.keys() == ["a"] and len(await bucket.history("a")) == 2
    await bucket.status()


async def object_write(js):
    bucket = await js.object_store("FILES")
    for name, data in [("a", b"old"), ("a", OBJECT), ("b", b"1")]:
        await bucket.put(name, data)
    await bucket.delete("b")


async def object_read(js):
    bucket = await js.object_store("FILES")
    assert (await bucket.get("a")).data == OBJECT
    assert [info.name for info in await bucket.list(ignore_deletes=True)] == ["a"]


async def list_streams(js):
    assert len(await js.streams_info()) == (await js.account_info()).streams == 2


WORK = dict(zip(ROLES, [consume, read, manage, kv_write, kv_read, object_write, object_read, list_streams]))


async def as_user(url, credentials, user, work):
    errors = []

    async def record(error):
        errors.append(error)

    login = {"user_credentials": f"{credentials}/{user}.creds"} if credentials else {"user": user, "password": "p"}
    connection = await nats.connect(
        url, inbox_prefix=f"_INBOX_{user}", error_cb=record, allow_reconnect=False, connect_timeout=PATIENCE_SECONDS, **login
    )
    try:
        await work(connection.jetstream(timeout=PATIENCE_SECONDS))
        await connection.flush()
    finally:
        await connection.close()
        assert not errors, f"nats-py as {user}: {errors}"


def with_passwords():
    users = "".join(
        f'{{user: {user}, password: p, permissions {{publish: "$ROLE.{role}", subscribe: "_INBOX_{user}.>"}}}}\n'
        for user, role in ROLES.items()
    )
    return f"authorization {{ timeout: 50, users: [{users}{{user: admin, password: p}}] }}"


def with_jwts(tool, home):
    def auth(line):
        command = [tool, "auth", *line.split()]
        return subprocess.run(command, env={"HOME": home}, cwd=home, check=True, stdout=subprocess.PIPE, text=True).stdout

    auth("operator add acme")
    auth("account add A --js-memory 1GB")
    auth("user add admin A --credential admin.creds")
    for user, role in ROLES.items():
        auth(f"user add {user} A --credential {user}.creds --pub-allow $ROLE.{role} --sub-allow _INBOX_{user}.>")
    return auth("operator config --memory")


def main():
    node = [program("NODE"), NODE_SOURCES / "roles.mjs"]
    environment = node_environment(NODE_SOURCES)
    programs = [node, *([path] for path in sys.argv[1:])]
    with tempfile.TemporaryDirectory() as home:
        jwts = with_jwts(program("NATS_RS_BIN"), home)
        # The ordered consumers of nats-py cannot read the long form of acknowledgements, with or without roles.
        for credentials, config, has_python, commands in [
            ("", with_passwords(), True, programs),
            (home, jwts, True, []),
            (home, jwts + "\nfeature_flags { js_ack_fc_v2: true }", False, programs),
        ]:
            with Workspace() as workspace:
                server = Server(workspace, OURS)
                server.configure(f"{JETSTREAM}\n{config}")
                server.start()
                url = f"nats://{HOST}:{server.nats_port}"
                if has_python:
                    for user, work in [("admin", prepare), *WORK.items()]:
                        asyncio.run(as_user(url, credentials, user, work))
                for command in commands:
                    asyncio.run(as_user(url, credentials, "admin", prepare))
                    subprocess.run([*command, url, credentials], env=environment, check=True, timeout=PATIENCE_SECONDS)
                violations = [line for line in server.log().splitlines() if "Violation" in line]
                assert not violations, violations
    print(f"tests/suites/interop: {len(ROLES)} roles serve {len(sys.argv) + 1} clients, from a file and from JWTs")


if __name__ == "__main__":
    main()
