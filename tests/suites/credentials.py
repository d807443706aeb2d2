"""The procedures of docs/topics/credentials.md on a cluster under load, the dry run of a reload, and `auth can-i`.

NATS_RS_BIN=… tests/suites/credentials.py [PART_OF_A_NAME]
"""

import base64
import contextlib
import json
import os
import re
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import nkeys

from suites.mqtt import packets
from suites.mqtt.credentials import Key
from suites.permissions.installation import run
from support.client import NatsClient, open_socket
from support.programs import GO, OURS, program
from support.server import HOST, JETSTREAM, Server, Workspace
from support.wait import wait_until

# No output may have this part of them.
SECRET = "s3cret"
OLD, NEW = f"old-{SECRET}", f"new-{SECRET}"
ADMIN = "system_account: SYS\naccounts { SYS { users: [{ user: admin, password: admin }] }\n"


def tool(space: Workspace, *arguments: object, status: int | None = 0) -> subprocess.CompletedProcess:
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("NATS_", "NKEYS_"))}
    environment |= dict.fromkeys(["HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"], str(space.directory))
    command = [program("NATS_RS_BIN"), *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, env=environment, cwd=space.directory)
    assert status in (None, done.returncode), done
    assert SECRET not in done.stdout + done.stderr, done
    return done


def as_admin(server: Server, *arguments: object, status: int = 0) -> subprocess.CompletedProcess:
    url = f"nats://admin:admin@{HOST}:{server.nats_port}"
    return tool(server.workspace, "-s", url, "--timeout", "60s", *arguments, status=status)


def dry_run(server: Server) -> dict:
    """Repeats the dry run until no connection was too slow for it, as on a busy machine."""

    def complete() -> dict | None:
        output = as_admin(server, "server", "config", "reload", server.name, "--dry-run", "-o", "json").stdout
        effects = json.loads(output)["effects"]
        return None if effects["gaps"] else effects

    return wait_until("the dry run is complete", complete)


def start(space: Workspace, name: str, config: str, side: str = OURS) -> Server:
    server = Server(space, side, name)
    server.configure(config)
    server.start()
    return server


class Client(NatsClient):
    """A client that can also sign the nonce with `key`."""

    def __init__(self, server: Server, key: nkeys.KeyPair | None = None, **login: object) -> None:
        self.transport = open_socket(HOST, server.nats_port)
        self.file = self.transport.makefile("rb")
        self.early, self.subscriptions = [], 0
        info = json.loads(self.file.readline()[5:])
        self.id = info["client_id"]
        self.inbox = f"_INBOX.{server.name}.{self.id}"
        if key:
            login["sig"] = base64.urlsafe_b64encode(key.sign(info["nonce"].encode())).decode().rstrip("=")
        options = json.dumps({"verbose": False, "headers": True, "no_responders": True, **login})
        self.transport.sendall(f"CONNECT {options}\r\nSUB {self.inbox} inbox\r\n".encode())
        self.flush()


def is_refused(server: Server, **login: object) -> bool:
    try:
        Client(server, **login).close()
    except AssertionError as error:
        assert "Authorization Violation" in str(error), error
        return True
    return False


class Load:
    """Logs in on each server in turn with the current `login`, and stores a message. A refused login fails the test."""

    def __init__(self, servers: list[Server], **login: object) -> None:
        self.servers, self.login = servers, login
        self.acknowledged: dict[int, str] = {}
        self.has_ended = threading.Event()
        stream = {"name": "ORDERS", "subjects": ["orders"], "num_replicas": 3}
        wait_until(
            "the stream exists", lambda: "config" in self.request(servers[0], "$JS.API.STREAM.CREATE.ORDERS", stream)
        )
        pool = servers[0].workspace.enter_context(ThreadPoolExecutor())
        servers[0].workspace.callback(self.has_ended.set)
        self.running = pool.submit(self.publish)

    def request(self, server: Server, subject: str, body: object) -> dict:
        """Returns nothing while links are down, or a leader is missing."""
        with contextlib.closing(Client(server, **self.login)) as client, contextlib.suppress(TimeoutError):
            client.transport.settimeout(1)
            return json.loads(client.request(subject, json.dumps(body)).payload or "{}")
        return {}

    def publish(self) -> None:
        number = 0
        while not self.has_ended.wait(0.01):
            number += 1
            response = self.request(self.servers[number % len(self.servers)], "orders", number)
            if "seq" in response and "error" not in response:
                self.acknowledged[response["seq"]] = str(number)

    def await_progress(self) -> None:
        wanted = len(self.acknowledged) + 2 * len(self.servers)
        wait_until("more messages are stored", lambda: self.running.done() or len(self.acknowledged) >= wanted)
        assert not self.running.done(), self.running.exception()

    def change_login(self, **login: object) -> None:
        self.login = login
        self.await_progress()

    def finish(self) -> None:
        self.await_progress()
        self.has_ended.set()
        self.running.result()
        with contextlib.closing(Client(self.servers[0], **self.login)) as reader:
            for sequence, payload in self.acknowledged.items():
                stored = reader.api("STREAM.MSG.GET.ORDERS", {"seq": sequence})
                assert base64.b64decode(stored["message"]["data"]).decode() == payload, stored


def links(server: Server) -> dict[int, tuple[str, int | None]]:
    """Returns the kind and the entry of each link, by its number."""
    found = {route["rid"]: ("Router", route.get("password_entry")) for route in server.monitor("/routez")["routes"]}
    found |= {leaf["id"]: ("Leafnode", leaf.get("password_entry")) for leaf in server.monitor("/leafz")["leafs"] or []}
    gateways = server.monitor("/gatewayz")
    inbound = [gateway for cluster in (gateways.get("inbound_gateways") or {}).values() for gateway in cluster]
    for gateway in [*inbound, *(gateways.get("outbound_gateways") or {}).values()]:
        found[gateway["connection"]["cid"]] = ("Gateway", gateway["connection"].get("password_entry"))
    return found


class Installation(Workspace):
    """The cluster of n1 to n3 with JetStream, `far` behind a gateway, and the leafnode `edge` of n1."""

    def __init__(self) -> None:
        super().__init__()
        self.main = [Server(self, OURS, name) for name in ("n1", "n2", "n3")]
        self.far, self.edge = Server(self, OURS, "far"), Server(self, OURS, "edge")
        self.ports = {
            (server.name, kind): self.reserve_port() for server in self.servers for kind in ("route", "gateway", "leaf")
        }
        for password in (OLD, NEW):
            (self.directory / password[:3]).write_text(f"{password}\n")

    def config(self, server: Server, passwords: list[str], keys: dict[str, Key]) -> str:
        listen = {kind: f'listen: "{HOST}:{port}"' for (name, kind), port in self.ports.items() if name == server.name}
        if server is self.edge:
            return (
                f'leafnodes {{ remotes: [{{ url: "nats://leaf:{passwords[0]}@{HOST}:{self.ports["n1", "leaf"]}" }}] }}'
            )
        listed = f"password: {json.dumps(passwords)}"
        files = f"password_file: {json.dumps([str(self.directory / password[:3]) for password in passwords])}"
        users = "".join(f"{{ nkey: {key.public}, name: {name} }}, " for name, key in keys.items())
        accounts = f"{ADMIN} APP {{ jetstream: enabled, users: [{users} {{ user: app, {listed} }}] }} }}"
        # n1 has its login in the URLs; the others have none there.
        login = f"link:{passwords[0]}@" if server.name == "n1" else ""
        own, other, contact = ("far", "main", "n1") if server is self.far else ("main", "far", "far")
        remote = f'{{ name: {other}, url: "nats://{login}{HOST}:{self.ports[contact, "gateway"]}" }}'
        authorization = f"authorization {{ user: link, {files}, timeout: 50 }}"
        gateway = f"gateway {{ name: {own}, {listen['gateway']}, {authorization}, gateways: [{remote}] }}"
        if server is self.far:
            return f"{accounts}\n{gateway}"
        routes = json.dumps([f"nats://{login}{HOST}:{self.ports[peer.name, 'route']}" for peer in self.main])
        cluster = f"cluster {{ name: main, {listen['route']}, {authorization}, routes: {routes} }}"
        leaf_users = f"authorization {{ users: [{{ user: leaf, {listed}, account: APP }}], timeout: 50 }}"
        leafnodes = f"leafnodes {{ {listen['leaf']}, no_advertise: true, {leaf_users} }}"
        return f"{accounts}\n{gateway}\n{cluster}\n{leafnodes}\n{JETSTREAM}"

    def await_links(self) -> dict[str, set[int]]:
        def complete() -> dict[str, set[int]] | None:
            found = {server.name: links(server) for server in self.servers}
            kinds = [kind for own in found.values() for kind, _ in own.values()]
            # Each end counts: four routes for each pair, a gateway of each server, and the leafnode.
            is_complete = [kinds.count(kind) for kind in ("Router", "Gateway", "Leafnode")] == [24, 8, 2]
            return {name: set(own) for name, own in found.items()} if is_complete else None

        return wait_until("all links are open", complete)

    def entries(self, kind: str) -> set[int]:
        return {entry for server in self.servers for own, entry in links(server).values() if own == kind and entry}


def passwords_and_nkeys_change_under_load() -> None:
    with Installation() as site:
        old_key, new_key = Key("user"), Key("user")
        both_keys = {"billing": old_key, "billing-2": new_key}
        n1, checking = site.main[0], [*site.main, site.far]
        for server in site.servers:
            server.configure(site.config(server, [OLD], {"billing": old_key}))
            server.start()
        site.await_links()
        load = Load(site.main, user="app", **{"pass": OLD})
        first_links = site.await_links()
        lagging = site.enter_context(contextlib.closing(Client(n1, name="lagging", user="app", **{"pass": OLD})))

        def reload(passwords: list[str], keys: dict[str, Key]) -> None:
            for server in checking:
                server.reload(config=site.config(server, passwords, keys))
                load.await_progress()

        reload([OLD, NEW], both_keys)
        assert [site.entries(kind) for kind in ("Router", "Gateway", "Leafnode")] == [{1}] * 3
        load.change_login(user="app", **{"pass": NEW})
        report = as_admin(n1, "server", "report", "connections", "--filter", "conn.password_entry == 1").stdout
        assert re.search(r"lagging .* app .*#1", report) and "#2" not in report, report
        for kind in ("routes", "gateways", "leafnodes"):
            assert "#1" in as_admin(n1, "server", "report", kind).stdout, kind

        load.change_login(key=old_key.pair, nkey=old_key.public)
        reload([NEW, OLD], both_keys)
        assert site.await_links() == first_links, "a link stays open while its password is listed"
        assert site.entries("Router") == site.entries("Gateway") == {2}
        site.edge.reload(config=site.config(site.edge, [NEW], {}))
        wait_until("the leafnode has the new password", lambda: site.entries("Leafnode") == {1})
        load.change_login(key=new_key.pair, nkey=new_key.public)

        last = {"config": site.config(n1, [NEW], {"billing-2": new_key})}
        n1.configure(**last)
        before = links(n1)
        closed = {row["cid"]: row for row in dry_run(n1)["closed"]}
        assert {row["name"] for row in closed.values() if row["kind"] == "Client"} == {"lagging"}, closed
        assert {number for number, (kind, _) in before.items() if kind != "Leafnode"} == closed.keys() & before.keys()
        lagging.flush()
        n1.reload(**last)
        wait_until(
            "the listed links have closed", lambda: links(n1).keys() & before.keys() == before.keys() - closed.keys()
        )
        assert b"Authorization Violation" in lagging.file.read()
        reload([NEW], {"billing-2": new_key})
        site.await_links()
        load.change_login(user="app", **{"pass": NEW})
        load.finish()

        assert is_refused(n1, user="app", **{"pass": OLD}) and is_refused(n1, key=old_key.pair, nkey=old_key.public)
        users = {
            row.get("authorized_user") for row in n1.monitor("/connz?state=closed&auth=1&limit=10000")["connections"]
        }
        assert {"billing", "billing-2"} <= users and new_key.public not in users, users
        with contextlib.closing(Client(n1, user="admin", **{"pass": "admin"})) as admin:
            shown = admin.request(
                "$SYS.REQ.SERVER.PING.EXPVARZ", '{"config": true, "inventory": true}'
            ).payload.decode()
        assert "password_file" in shown
        shown += "".join(server.log() + json.dumps(server.monitor("/varz?symptoms=1")) for server in site.servers)
        assert SECRET not in shown


def credentials_file(path: Path) -> dict:
    lines = path.read_text().splitlines()
    jwt, seed = (next(line for line in lines if line.startswith(start)) for start in ("eyJ", "SU"))
    return {"jwt": jwt, "key": nkeys.from_seed(seed.encode())}


def a_credentials_file_changes_under_load() -> None:
    with Workspace() as space:
        tool(space, "auth", "operator", "add", "acme")
        tool(space, "auth", "account", "add", "SHOP", "--jetstream", "--js-disk", "1GB")
        for name in ("ann", "ann-2"):
            tool(space, "auth", "user", "add", name, "SHOP", "--pub-deny", "secret.>", "--credential", f"{name}.creds")
        trust = re.sub(r'dir: "[^"]*"', 'dir: "$STORE/jwt"', tool(space, "auth", "operator", "config").stdout)
        servers = [
            start(space, f"n{at}", f"{trust}\n{block}\n{JETSTREAM}") for at, block in enumerate(space.cluster_blocks())
        ]
        wait_until("the cluster has a leader", lambda: any(server.leads_all_peers() for server in servers))
        push = ["auth", "account", "push", "SHOP", "-s", f"{HOST}:{servers[0].nats_port}"]
        tool(space, *push)
        old, new = (credentials_file(space.directory / f"{name}.creds") for name in ("ann", "ann-2"))
        load = Load(servers, **old)
        load.await_progress()
        load.change_login(**new)
        tool(space, "auth", "user", "revoke", "ann", "SHOP")

        can_i = ["auth", "can-i", "--creds", "ann.creds", "publish"]
        of_server = ["--config", servers[0].config_file]
        assert "revoked" in tool(space, *can_i, "orders", status=4).stdout
        assert tool(space, *can_i, "orders", *of_server).stdout.startswith("yes: ann of account SHOP")
        assert 'deny rule "secret.>"' in tool(space, *can_i, "secret.x", *of_server, status=4).stdout
        tool(space, *push)
        load.finish()
        wait_until("the old user is refused", lambda: all(is_refused(server, **old) for server in servers))


def tokens_of_websocket_and_mqtt_change_by_a_reload() -> None:
    with Workspace() as space:
        websocket, mqtt, secret = space.reserve_port(), space.reserve_port(), space.directory / "token"

        def config(login: str) -> str:
            own = f"authorization {{ {login}, timeout: 50 }}"
            browsers = f'websocket {{ listen: "{HOST}:{websocket}", no_tls: true, {own} }}'
            return f'{browsers}\nmqtt {{ listen: "{HOST}:{mqtt}", {own} }}\n{own}\n{JETSTREAM}'

        def log_in(name: str, token: str) -> socket.socket | None:
            """Returns `None` if the MQTT port refuses the token."""
            device = space.enter_context(open_socket(HOST, mqtt))
            device.sendall(packets.connect(name, user="any", password=token))
            *_, code = device.recv(4, socket.MSG_WAITALL)
            return device if code == 0 else None

        def accepts(token: str) -> list[bool]:
            browser = tool(space, "pub", "a", "b", "-s", f"ws://{HOST}:{websocket}", "--token", token, status=None)
            # Without a client ID, no probe takes over the session of an earlier one.
            device = log_in("", token)
            return [browser.returncode == 0, bool(device), not is_refused(server, auth_token=token)]

        def is_connected(device: socket.socket) -> bool:
            with contextlib.suppress(ConnectionError):
                device.sendall(packets.packet(packets.PINGREQ))
                return device.recv(2, socket.MSG_WAITALL) == packets.packet(packets.PINGRESP)
            return False

        secret.write_text(f"{OLD}\n")
        server = start(space, "S1", config(f'token_file: "{secret}"'))
        early = log_in("early", OLD)
        assert accepts(NEW) == [False] * 3
        server.reload(config=config(f"token: [{OLD}, {NEW}]"))
        assert accepts(OLD) == accepts(NEW) == [True] * 3
        late = log_in("late", NEW)
        entries = {row.get("mqtt_client"): row.get("password_entry") for row in server.monitor("/connz")["connections"]}
        assert (entries["early"], entries["late"]) == (1, 2), entries

        secret.write_text("")
        assert not server.try_reload(config=config(f'token_file: "{secret}"')), "an empty file must not open the server"
        secret.write_text(f"{NEW}\n")
        server.reload(config=config(f'token_file: "{secret}"'))
        assert (accepts(OLD), accepts(NEW)) == ([False] * 3, [True] * 3)
        assert (is_connected(early), is_connected(late)) == (False, True)
        assert SECRET not in server.log()


def a_password_without_a_user_opens_no_port() -> None:
    with Workspace() as space:
        (space.directory / "secret").write_text(f"{OLD}\n")
        file = space.directory / "checked.conf"
        for block in (
            "LOGIN",
            "cluster { port: 1, LOGIN }",
            "gateway { name: G, port: 1, LOGIN }",
            "leafnodes { port: 1, LOGIN }",
            "websocket { port: 1, no_tls: true, LOGIN }",
            "jetstream {}, mqtt { port: 1, LOGIN }",
        ):
            for password in ("password_file: secret", f"password: [{OLD}, {NEW}]"):
                file.write_text(block.replace("LOGIN", f"authorization {{ {password} }}"))
                done = tool(space, "config", "check", file, status=None)
                assert done.returncode != 0 and "a password but no user" in done.stdout + done.stderr, done
            file.write_text(block.replace("LOGIN", "authorization { user: u, password_file: secret }"))
            tool(space, "config", "check", file)

        server = Server(space, OURS)
        server.configure(f"authorization {{ password: {OLD}, timeout: 50 }}")
        server.spawn("--user", "app")
        wait_until("the server is ready", lambda: "Server is ready" in server.log())
        assert is_refused(server, user="app") and not is_refused(server, user="app", **{"pass": OLD})


def hashed(space: Workspace, password: str) -> str:
    return json.dumps(tool(space, "server", "passwd", "--cost", "4", "--pass", password).stdout.strip())


def the_dry_run_lists_what_the_reload_then_does() -> None:
    with Workspace() as space:
        password = f"a-long-enough-password-{SECRET}"
        plain = f"password: {password}"
        # Each user's settings before and after, and why its client is closed.
        users = {
            "same": (plain, plain, None),
            "listed": (plain, f"password: [{NEW}, {password}]", None),
            "rehashed": (plain, f"password: [{hashed(space, password[::-1])}, {hashed(space, password)}]", None),
            "narrowed": (plain, f'{plain}, permissions {{ subscribe {{ deny: "news.>" }} }}', None),
            "changed": (plain, f"password: {NEW}", "wrong password"),
            "other-hash": (plain, f"password: {hashed(space, password[::-1])}", "wrong password"),
            "web-only": (plain, f"{plain}, allowed_connection_types: [WEBSOCKET]", "connection type not allowed"),
            "removed": (plain, None, "the user is removed"),
        }

        def config(step: int) -> str:
            listed = ", ".join(f"{{ user: {name}, {own[step]} }}" for name, own in users.items() if own[step])
            limits = ["", "limits { max_connections: 1 }"][step], ["", "limits { max_subscriptions: 1 }"][step]
            return f"""{ADMIN} APP {{ users: [{listed}] }}
                FEW {{ users: [{{ user: first, {plain} }}, {{ user: second, {plain} }}], {limits[0]} }}
                SMALL {{ users: [{{ user: greedy, {plain} }}], {limits[1]} }} }}"""

        server = start(space, "S1", config(0))
        for name in [*users, "first", "second", "greedy"]:
            server.nats(user=name, **{"pass": password}).subscribe("news.today")

        def subscribers() -> dict[str, bool]:
            rows = server.monitor("/connz?auth=1&subs=1")["connections"]
            rows = [row for row in rows if row.get("authorized_user", "admin") != "admin"]
            return {row["authorized_user"]: "news.today" in row.get("subscriptions_list", []) for row in rows}

        before = subscribers()
        server.configure(config(1))
        effects = dry_run(server)
        reasons = {name: reason for name, (_, _, reason) in users.items() if reason}
        reasons |= {"second": "Maximum Account Connections Exceeded", "greedy": "Maximum Subscriptions Exceeded"}
        assert {row["user"]: row["reason"] for row in effects["closed"]} == reasons, effects
        assert [(row["user"], row["subject"]) for row in effects["ended_subscriptions"]] == [("narrowed", "news.today")]
        assert (
            "close 6 connections and end 1 subscription"
            in as_admin(server, "server", "config", "reload", "--all", "--dry-run").stdout
        )
        assert subscribers() == before and "Reloaded" not in server.log()

        server.reload(config=config(1))
        after = {name: name != "narrowed" for name in before if name not in reasons}
        wait_until("the reload has done the same", lambda: subscribers() == after)

        server.configure(f"{config(1)}\nmax_pending: 2MB")
        assert "would be rejected" in as_admin(server, "server", "config", "reload", "S1", "--dry-run", status=1).stderr
        other = start(space, "go", f"{ADMIN} }}", GO)
        assert "cannot say" in as_admin(other, "server", "config", "reload", "go", "--dry-run").stdout
        assert "Reloaded" not in other.log()


def the_dry_run_finds_a_user_whom_resolver_preload_revokes() -> None:
    with Workspace() as space:
        operator, system, shop = Key("operator"), Key("account"), Key("account")
        unlimited = dict.fromkeys(["subs", "conn", "payload", "data", "imports", "exports"], -1)
        users = {name: Key("user") for name in ("admin", "kept", "revoked")}
        jwts = {
            name: (system if name == "admin" else shop).sign(key, subs=-1, payload=-1, data=-1)
            for name, key in users.items()
        }
        trust = f"operator: {operator.sign(operator)}\nsystem_account: {system.public}\nresolver: MEMORY"
        of_system = f"{system.public}: {operator.sign(system, limits=unlimited)}"

        def config(**claims: object) -> str:
            of_shop = f"{shop.public}: {operator.sign(shop, limits=unlimited, **claims)}"
            return f"{trust}\nresolver_preload {{ {of_system}, {of_shop} }}"

        server = start(space, "S1", config())
        clients = {name: Client(server, users[name].pair, jwt=jwts[name], name=name) for name in users}
        server.configure(config(revocations={users["revoked"].public: 2**32}))
        subject = f"$SYS.REQ.SERVER.{server.monitor('/varz')['server_id']}.RELOAD.PREVIEW"
        effects = json.loads(clients["admin"].request(subject).payload)["data"]
        assert [(row["name"], row["reason"]) for row in effects["closed"]] == [("revoked", "the user is revoked")], (
            effects
        )
        for client in clients.values():
            client.flush()
            client.close()


def is_accepted(client: NatsClient, operation: str) -> bool:
    client.transport.sendall(f"{operation}PING\r\n".encode())
    lines = list(iter(client.file.readline, b"PONG\r\n"))
    return not any(line.startswith(b"-ERR") for line in lines)


def can_i_answers_as_the_server_does() -> None:
    with Workspace() as space:
        key = Key("user")
        rules = """permissions {
            publish { allow: ["orders.>", "$ROLE.consume.JOBS.mail", "_GR_.>"], deny: "orders.secret" }
            subscribe { allow: ["_INBOX.>", "news.>", "jobs workers"], deny: "news.private" }
        }"""
        mappings = 'mappings { legacy: orders.new, "orders.moved": elsewhere }'
        users = f"users: [{{ nkey: {key.public}, name: shop, {rules} }}]"
        server = start(space, "S1", f"accounts {{ APP {{ {mappings}, {users} }} }}")
        client = space.enter_context(contextlib.closing(Client(server, key.pair, nkey=key.public)))
        can_i = ["auth", "can-i", "--config", server.config_file, "--as"]
        for number, (question, is_allowed, reason) in enumerate(
            [
                ("publish orders.new", True, 'the allow rule "orders.>"'),
                ("publish orders.secret", False, 'the deny rule "orders.secret"'),
                ("publish other", False, "no allow rule matches"),
                ("publish legacy", True, "mapped to orders.new"),
                ("publish orders.moved", False, "mapped to elsewhere"),
                ("publish _GR_.x", False, "only servers"),
                ("publish $JS.API.CONSUMER.MSG.NEXT.JOBS.mail", True, "the allow rule"),
                ("subscribe news.>", True, "receives only"),
                ("subscribe news.private", False, 'the deny rule "news.private"'),
                ("subscribe jobs", False, "no allow rule matches"),
                ("subscribe jobs --queue workers", True, '"jobs workers"'),
            ]
        ):
            done = tool(space, *can_i, "shop", *question.split(), "-o", "json", status=0 if is_allowed else 4)
            answer = json.loads(done.stdout)
            assert answer["allowed"] == is_allowed and reason in answer["reason"], answer
            action, _, rest = question.replace("--queue ", "").partition(" ")
            line = f"PUB {rest} 0\r\n\r\n" if action == "publish" else f"SUB {rest} s{number}\r\n"
            assert is_accepted(client, line) == is_allowed, question
        assert "yes: shop of account APP" in tool(space, *can_i, key.public, "publish", "orders.new").stdout
        tool(space, *can_i, "nobody", "publish", "orders.new", status=3)
        assert "APP/user:shop" in server.log() and key.public not in server.log()


if __name__ == "__main__":
    run(
        passwords_and_nkeys_change_under_load,
        a_credentials_file_changes_under_load,
        tokens_of_websocket_and_mqtt_change_by_a_reload,
        a_password_without_a_user_opens_no_port,
        the_dry_run_lists_what_the_reload_then_does,
        the_dry_run_finds_a_user_whom_resolver_preload_revokes,
        can_i_answers_as_the_server_does,
    )
