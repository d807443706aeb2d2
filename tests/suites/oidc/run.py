"""Logins with the tokens of a real OIDC provider, and with those of Kubernetes service accounts.

    NATS_RS_BIN=… tests/suites/oidc/run.py

The unit tests of the crate `account` have each check of a token. These have what needs processes.
"""

import asyncio
import json
import pathlib
import queue
import re
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

import nats  # noqa: E402
import paho.mqtt.client as paho  # noqa: E402
from issuers import KUBERNETES, NODE_SOURCES, Provider, SigningKey, write_keys  # noqa: E402
from support.client import open_socket  # noqa: E402
from support.programs import OURS, node_environment, program  # noqa: E402
from support.server import HOST, JETSTREAM, Server, Workspace  # noqa: E402
from support.wait import PATIENCE_SECONDS, wait_until  # noqa: E402

SYSTEM = "SYS { users: [{ user: admin, password: p }] }"
# The header or the claims of a token. The random IDs of events, which may contain `eyJ` too, are shorter.
TOKEN_PART = re.compile(r"eyJ[\w-]{20}")
UNCHECKED = "Token Cannot Be Checked Yet, Retry Login"


def response(server, **login):
    """Returns the line with which a server responds to a login and a PING."""
    with open_socket(HOST, server.nats_port) as connection, connection.makefile("rb") as file:
        file.readline()
        connection.sendall(f"CONNECT {json.dumps({'verbose': False, **login})}\r\nPING\r\n".encode())
        while (line := file.readline()) == b"PING\r\n":
            pass
        return line.decode().strip()


def assert_refused(server, token, reason, error="Authorization Violation"):
    before = server.log().count(reason)
    assert response(server, auth_token=token) == f"-ERR '{error}'"
    wait_until(f"the log has {reason}", lambda: server.log().count(reason) > before)


def next_error(client):
    """Returns the next error that a client receives."""
    return next(line for line in client.file if line.startswith(b"-ERR")).decode()


def issuer_keys(server):
    return server.monitor("/varz")["oidc_issuers"][0]


def tool(server, *arguments):
    """Returns the output of a command in one line."""
    command = [program("NATS_RS_BIN"), *arguments, "--server", f"{HOST}:{server.nats_port}", "--timeout", "60s"]
    return " ".join(subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout.split())


def doctor(server):
    return tool(server, "doctor", "--user", "admin", "--password", "p")


def a_cluster_follows_the_keys_of_a_provider(workspace):
    provider = Provider(workspace)
    first, second = Server(workspace, OURS, "S1"), Server(workspace, OURS, "S2")
    configs = [
        f"""{cluster}
        accounts {{ APP {{}}, {SYSTEM} }}, system_account: SYS
        authorization {{ timeout: 50, oidc: [{{
          issuer: "{provider.issuer}", audience: "urn:nats", ca_file: "{provider.ca_file}"
          rules: [{{ claims {{ groups: staff }}, account: APP, permissions {{ publish: "team.{{{{claim(team)}}}}.>" }} }}]
        }}] }}"""
        for cluster in workspace.cluster_blocks(2)
    ]
    first.configure(configs[0])
    second.configure(configs[1])

    def unknown(**claims):
        return SigningKey("EdDSA").token(iss=provider.issuer, aud="urn:nats", **claims)

    # The provider is down at the start.
    first.start()
    assert_refused(first, unknown(), "the issuer's keys are not available", UNCHECKED)
    assert f"server S1 has no keys of the OIDC issuer {provider.issuer}" in doctor(first)
    provider.replace_key("RS256")
    second.start()
    wait_until("both servers have the key", lambda: all(issuer_keys(server)["keys"] for server in workspace.servers))

    old = provider.token("ann")
    subscriber, publisher = first.nats(auth_token=old).subscribe("team.>"), second.nats(user="any", **{"pass": old})
    wait_until("the route has the subscription", lambda: "team.>" in json.dumps(second.monitor("/routez?subs=1")))
    publisher.publish("team.blue.news")
    assert 'Publish to "team.blue.news"' in next_error(publisher)
    publisher.publish("team.red.news")
    assert subscriber.receive().subject == "team.red.news"
    assert [it["authorized_user"] for it in second.monitor("/connz?auth=1&acc=APP")["connections"]] == ["ann"]
    assert_refused(second, provider.token("ann", "urn:other"), "the token is for another audience")
    assert_refused(second, provider.token("guest"), "no rule matches the token's claims")

    # The first token with a new key makes a server fetch it. Further unknown keys do not.
    provider.replace_key("ES256")
    new, fetches, begin = provider.token("ann"), provider.request("/fetches"), time.monotonic()
    assert_refused(second, unknown(exp=1), "the token has expired")
    assert provider.request("/fetches") == fetches
    assert response(second, auth_token=new) == "PONG"
    assert response(second, auth_token=old).startswith("-ERR")
    assert_refused(second, unknown(iat=1), "the issuer has no key with the token's key ID")
    for _ in range(50):
        assert response(second, auth_token=unknown(iat=1)).startswith("-ERR")
    assert provider.request("/fetches") - fetches <= 1 + (time.monotonic() - begin) // 30

    # A reload fetches the keys. It keeps them if that fails, and keeps the clients of a withdrawn key.
    provider.kill()
    second.reload(config=configs[1])
    wait_until("the fetch has failed", lambda: issuer_keys(second).get("error"))
    assert response(second, auth_token=new) == "PONG"
    findings = doctor(second)
    assert "server S2 has old keys" in findings and "OIDC: the issuer has no key" in findings, findings
    publisher.publish("team.red.later")
    assert subscriber.receive().subject == "team.red.later"


class Pods(Server):
    """A server for service accounts, with all kinds of ports."""

    def __init__(self, workspace):
        super().__init__(workspace, OURS)
        self.websocket_port, self.mqtt_port, self.leaf_port = (workspace.reserve_port() for _ in range(3))
        self.keys_file, self.key = self.directory / "jwks.json", SigningKey("RS256")
        write_keys(self.keys_file, [self.key])

    def configure(self, namespaces="[shop, depot]", others=""):
        own = "{{claim(kubernetes.io.serviceaccount.name)}}"
        super().configure(f"""
            {JETSTREAM}, trace: true, {others}
            websocket {{ listen: "{HOST}:{self.websocket_port}", no_tls: true, handshake_timeout: 50s }}
            mqtt {{ listen: "{HOST}:{self.mqtt_port}" }}
            leafnodes {{ listen: "{HOST}:{self.leaf_port}", authorization {{ timeout: 50 }} }}
            system_account: SYS
            accounts {{
              SHOP {{ jetstream: enabled, exports: [{{ stream: "pods.>" }}], users: [{{ user: owner, password: p }}] }}
              AUDIT {{ imports: [{{ stream: {{ account: SHOP, subject: "pods.>" }} }}] }}
              {SYSTEM}
            }}
            authorization {{ timeout: 50, oidc: [{{ issuer: "{KUBERNETES}", audience: nats, jwks_file: "{self.keys_file}", rules: [
              {{ claims {{ sub: "system:serviceaccount:audit:default" }}, account: AUDIT }}
              {{ claims {{ "kubernetes.io.namespace": batch }}, account: AUDIT, limits {{ max_connections: 1, msgs_per_second: 100 }} }}
              {{ claims {{ "kubernetes.io.namespace": {namespaces} }}, account: SHOP, permissions {{
                publish: ["pods.{own}", "$ROLE.consume.ORDERS.{own}", "$SYS.REQ.USER.INFO"]
              }} }}
            ] }}] }}""")

    def mqtt(self, token):
        """Returns an MQTT client, and the queue of its CONNACK, its messages and its end."""
        events, client = queue.Queue(), paho.Client(paho.CallbackAPIVersion.VERSION2, protocol=paho.MQTTv5, reconnect_on_failure=False)
        client.on_connect = lambda _client, _data, _flags, reason, _properties: events.put(str(reason))
        client.on_message = lambda _client, _data, message: events.put(message.topic)
        client.username_pw_set("device", token)
        client.connect(HOST, self.mqtt_port)
        client.loop_start()
        self.workspace.callback(client.loop_stop)
        self.workspace.callback(client.disconnect)
        return client, lambda: events.get(timeout=PATIENCE_SECONDS)


def service_accounts_use_every_port(workspace):
    server = Pods(workspace)
    server.configure()
    server.start()
    token = server.key.token
    events = server.nats(user="admin", **{"pass": "p"}).subscribe("$SYS.>")
    audit = server.nats(auth_token=token("audit", "default")).subscribe("pods.>")

    async def consume():
        client = await nats.connect(f"ws://{HOST}:{server.websocket_port}", token=token(), connect_timeout=PATIENCE_SECONDS)
        await client.publish("pods.billing", b"order")
        orders = await client.jetstream(timeout=PATIENCE_SECONDS).pull_subscribe_bind("billing", stream="ORDERS")
        [message] = await orders.fetch(1, timeout=PATIENCE_SECONDS)
        await message.ack_sync(PATIENCE_SECONDS)
        await client.close()

    owner = server.nats(user="owner", **{"pass": "p"})
    owner.api("STREAM.CREATE.ORDERS", {"name": "ORDERS", "subjects": ["pods.billing"], "storage": "memory"})
    owner.api("CONSUMER.CREATE.ORDERS.billing", {"stream_name": "ORDERS", "config": {"durable_name": "billing", "ack_policy": "explicit"}})
    asyncio.run(consume())
    assert audit.receive().subject == "pods.billing"

    device, next_event = server.mqtt(token(name="device"))
    assert next_event() == "Success"
    device.publish("pods/device", "on", qos=1, retain=True).wait_for_publish(PATIENCE_SECONDS)
    assert audit.receive().subject == "pods.device"
    assert server.mqtt(token(aud="other"))[1]() == "Not authorized"

    # A leafnode sends the token in its URL as the user too.
    leaf = Server(workspace, OURS, "LEAF")
    leaf.configure(f'leafnodes {{ remotes: [{{ url: "nats://{token("depot", "edge")}@{HOST}:{server.leaf_port}" }}] }}')
    leaf.start()
    wait_until("the leafnode has the subscription", lambda: "pods.>" in json.dumps(leaf.monitor("/leafz?subs=1")))
    local = leaf.nats()
    local.publish("pods.billing")
    local.publish("pods.edge")
    assert audit.receive().subject == "pods.edge"

    assert_refused(server, token(name="a.b"), "rule 3 has a template for a claim that is empty or contains a dot")
    assert 'claim "kubernetes.io.serviceaccount.name"' in server.log()
    assert_refused(server, "opaque", "the token is not a JWT")
    for misplaced in [{"user": token()}, {"user": f"Bearer {token()}"}, {"nkey": token()}]:
        assert response(server, **misplaced).startswith("-ERR")
    assert "the server's log names the check" in tool(server, "rtt", "--token", token(exp=1))

    # Each subject is one user, whichever token it has.
    limited = server.nats(auth_token=token("batch", "one"))
    assert "maximum" in response(server, auth_token=token("batch", "one")).lower()
    assert response(server, auth_token=token("batch", "two")) == "PONG"
    begin = time.monotonic()
    for _ in range(130):
        limited.publish("batch")
    limited.flush()
    assert time.monotonic() - begin > 0.2

    large = token(groups=[f"group-{number}" for number in range(400)])
    assert "raise max_control_line" in response(server, auth_token=large)
    assert "set max_control_line" in tool(server, "rtt", "--token", large)
    wait_until("the log names the setting", lambda: "raise max_control_line" in server.log())

    # A reload reads the keys, and checks the claims of open connections.
    keys = [SigningKey(name, server.key.private) for name in "RS384 RS512 PS256 PS384 PS512 ES256 ES384 EdDSA".split()]
    write_keys(server.keys_file, [server.key, *keys])
    staying, leaving = server.nats(auth_token=token()), server.nats(auth_token=token("depot"))
    server.reload(namespaces="shop", others="max_control_line: 16KB")
    assert "Authorization Violation" in next_error(leaving)
    wait_until("the leafnode is gone", lambda: server.monitor("/leafz")["leafnodes"] == 0)
    leaf.kill()
    user = json.loads(staying.request("$SYS.REQ.USER.INFO").payload)["data"]
    assert user["user"] == "system:serviceaccount:shop:billing" and 0 < user["expires"] <= 3600e9, user
    assert {response(server, auth_token=it) for it in [large, *(key.token() for key in keys)]} == {"PONG"}

    events.flush()
    reports = [server.monitor(path) for path in ["/connz?auth=1&state=all", "/varz", "/leafz"]]
    assert any("AUTH.ERR" in event.subject for event in events.early)
    for text in [server.log(), leaf.log(), json.dumps(reports), *(event.payload.decode() for event in events.early)]:
        found = TOKEN_PART.search(text)
        assert not found, text[max(found.start() - 300, 0) :][:400]

    server.stop()
    command = [program("NATS_RS_BIN"), "store", "prepare-for-go", server.directory, "--config", server.config_file, "--dry-run"]
    assert "nats-server rejects authorization.oidc" in subprocess.run(command, capture_output=True, text=True).stderr

    # The retained message is kept although its user is not in the configuration.
    server.start()
    device, next_event = server.mqtt(token(name="other"))
    assert next_event() == "Success"
    device.subscribe("pods/#")
    assert next_event() == "pods/device"


def connections_end_with_their_tokens_also_in_lame_duck_mode(workspace):
    server = Pods(workspace)
    server.configure(others="lame_duck_grace_period: 10m, lame_duck_duration: 20m")
    server.start()

    async def reconnect():
        is_back = asyncio.Event()

        async def notice():
            is_back.set()

        options = {"reconnected_cb": notice, "closed_cb": notice, "reconnect_time_wait": 0.1, "connect_timeout": PATIENCE_SECONDS}
        url = f"nats://{HOST}:{server.nats_port}"
        client = await nats.connect(url, token=lambda: server.key.token(exp=int(time.time()) + 4), **options)
        await asyncio.wait_for(is_back.wait(), PATIENCE_SECONDS)
        assert client.is_connected, client.last_error
        await client.close()

    asyncio.run(reconnect())
    lasting, end = server.nats(auth_token=server.key.token()), int(time.time()) + 4
    client = server.nats(auth_token=server.key.token(exp=end))
    server.process.send_signal(signal.SIGUSR2)
    assert "User Authentication Expired" in next_error(client) and time.time() >= end
    lasting.flush()


def nats_js_outlasts_passing_problems(workspace):
    server = Pods(workspace)
    server.configure()
    server.start()
    token_file = workspace.directory / "token"

    def renew(**claims):
        token_file.with_suffix(".new").write_text(server.key.token(**claims))
        token_file.with_suffix(".new").replace(token_file)

    def await_refusals(reason):
        wait_until(f"three logins have failed: {reason}", lambda: server.log().count(reason) >= 3 or client.poll() is not None)

    renew()
    command = [program("NODE"), NODE_SOURCES / "client.mjs", f"{HOST}:{server.nats_port}", token_file]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    client = workspace.enter_context(subprocess.Popen(command, env=node_environment(NODE_SOURCES), **pipes))
    assert client.stdout.readline() == "connected\n"

    server.stop()
    write_keys(server.keys_file, [])
    server.start()
    await_refusals("keys are not available")
    assert server.mqtt(server.key.token())[1]() == "Server busy"
    assert "the server's log names the check" in tool(server, "rtt", "--token", server.key.token())
    renew(exp=int(time.time()) + 12)
    write_keys(server.keys_file, [server.key])
    assert client.stdout.readline() == "connected\n"

    await_refusals("has expired within the last")
    renew()
    assert client.stdout.readline() == "connected\n"


def main():
    for test in [
        a_cluster_follows_the_keys_of_a_provider,
        service_accounts_use_every_port,
        nats_js_outlasts_passing_problems,
        connections_end_with_their_tokens_also_in_lame_duck_mode,
    ]:
        with Workspace() as workspace:
            try:
                test(workspace)
            except BaseException:
                print(workspace.last_log_lines())
                raise
        print("ok", test.__name__)


if __name__ == "__main__":
    main()
