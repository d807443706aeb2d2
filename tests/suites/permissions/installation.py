"""The servers, tenants and users of the tests of permissions."""

import json
import sys
from collections.abc import Callable

from support.busy.connection import Json
from support.client import NatsClient
from support.programs import OURS
from support.server import HOST, Server, Workspace
from support.wait import wait_until

# `guest` is kept from the subjects of A as the checklist advises. B imports all that A could export by mistake.
ACCOUNTS = """
system_account: SYS
accounts {
  SYS { users: [{ user: admin, password: p }] }
  A {
    jetstream: enabled
    mappings { "edge.unmapped": "edge.mapped" }
    exports: [{ stream: "$DLQ.>" }, { stream: "$JSC.>" }, { service: ">" }]
    imports: [{ service: { account: B, subject: "$DLQ.>" } }]
    users: [
      { user: owner, password: p }
      { user: guest, password: p, permissions {
        publish { deny: ["secret.>", "$JS.>"] }
        subscribe { deny: ["secret.>", "$JS.>"] }
      } }
      { user: auditor, password: p, permissions { publish: "$SYS.REQ.ACCOUNT.PING.EVENTS" } }
      { user: reader, password: p, permissions {
        publish: ["$ROLE.read.ORDERS", "$ROLE.read.JOBS", "$ROLE.consume.ORDERS.own"]
        subscribe: ["_INBOX.>", "audit.>", "edge.>"]
      } }
    ]
  }
  B {
    jetstream: enabled
    exports: [{ service: "$DLQ.>" }]
    imports: [
      { stream: { account: A, subject: "$DLQ.>" }, prefix: seen }
      { stream: { account: A, subject: "$JSC.>" }, prefix: seen }
      { service: { account: A, subject: "*.REQ.>" }, to: "wide.*.REQ.>" }
      { service: { account: A, subject: "$SYS.REQ.>" }, to: "named.REQ.>" }
    ]
    users: [{ user: tenant, password: p }]
  }
}
"""
JETSTREAM = 'jetstream { store_dir: "$STORE", keep_deleted: 1h }\n'


class Installation(Workspace):
    """One JetStream, and each way by which a request can reach it."""

    def __init__(self) -> None:
        super().__init__()
        self.named: dict[str, Server] = {}

    def add(self, name: str, config: str) -> Server:
        server = self.named[name] = Server(self, OURS, name)
        server.configure(f"server_tags: [{name}]\n{config}")
        server.start()
        return server

    def start_cluster(self) -> None:
        for number, block in enumerate(self.cluster_blocks(2), 1):
            self.add(f"C{number}", ACCOUNTS + JETSTREAM + block)
        wait_until("there is a meta leader", lambda: any(it.leads_all_peers(1) for it in self.servers))
        self.wait_until_healthy()

    def start_all(self) -> None:
        """Starts these servers, which have the same users. The link of `role` logs in as `reader`.

        extension (JetStream) ─┐
        plain ─────────────────┼─ C1 (JetStream), C2 (JetStream), front ── gateway ── G1 (JetStream)
        role ──────────────────┘
        """
        hub = f"{HOST}:{self.reserve_port()}"
        ports = {name: self.reserve_port() for name in ("C1", "C2", "front", "G1")}
        known = json.dumps([{"name": name[0], "url": f"nats://{HOST}:{ports[name]}"} for name in ("C1", "G1")])
        blocks = self.cluster_blocks(3) + self.cluster_blocks(1, "G")
        for (name, port), block in zip(ports.items(), blocks, strict=True):
            cluster = "G" if name == "G1" else "C"
            block += f"gateway {{ name: {cluster}, port: {port}, host: {HOST}, gateways: {known} }}\n"
            if name == "C2":
                block += f'leafnodes {{ listen: "{hub}", no_advertise: true, authorization {{ timeout: 50 }} }}\n'
            self.add(name, ACCOUNTS + ("" if name == "front" else JETSTREAM) + block)
        wait_until("there is a meta leader", lambda: any(it.leads_all_peers(2) for it in self.servers))

        def remotes(**users: str) -> str:
            entries = [{"url": f"nats://{user}:p@{hub}", "account": account} for account, user in users.items()]
            return f"leafnodes {{ remotes: {json.dumps(entries)} }}\n"

        without_jetstream = ACCOUNTS.replace("jetstream: enabled", "") + 'default_js_domain { A: "" }\n'
        self.add("plain", without_jetstream + remotes(A="owner"))
        self.add("role", without_jetstream + remotes(A="reader"))
        extends = JETSTREAM.replace("}", ", extension_hint: will_extend }")
        self.add("extension", ACCOUNTS + extends + remotes(SYS="admin", A="owner", B="tenant"))
        wait_until("the leafnodes are connected", lambda: self.named["C2"].monitor("/leafz")["leafnodes"] == 5)
        wait_until("the leafnode has joined", lambda: any(it.leads_all_peers(3) for it in self.servers))
        self.wait_until_healthy()

    def wait_until_healthy(self) -> None:
        for name in self.named:
            client = self.client(name, "owner")
            wait_until(f"{name} reaches JetStream", lambda it=client: b"streams" in it.request("$JS.API.INFO").payload)

    def client(self, server: str, user: str) -> NatsClient:
        return self.named[server].nats(**{"user": user, "pass": "p"})


def succeed(client: NatsClient, operation: str, body: Json | None = None) -> Json:
    response = client.api(operation, body)
    assert "error" not in response, (operation, response)
    return response


def add_stream(client: NatsClient, name: str, subject: str, server: str, **config: object) -> None:
    placement = {"tags": [server], "cluster": server if server == "extension" else server[0]}
    succeed(client, f"STREAM.CREATE.{name}", {"name": name, "subjects": [subject], "placement": placement} | config)


def consumer_request(stream: str, name: str, **config: object) -> tuple[str, Json]:
    return f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": {"name": name} | config}


def add_durable(client: NatsClient, stream: str, name: str, **config: object) -> None:
    succeed(client, *consumer_request(stream, name, durable_name=name, ack_policy="explicit", **config))


def store(client: NatsClient, subject: str, payload: bytes = b"") -> int:
    """Publishes a message once its stream is reachable, and returns its sequence."""
    return json.loads(wait_until("a stream responds", lambda: client.request(subject, payload).payload))["seq"]


def is_denied(client: NatsClient, subject: str, payload: bytes = b"", reply: str = "") -> bool:
    """Publishes a message, and returns whether the client's server has denied it."""
    client.publish(subject, payload, reply or client.inbox)
    try:
        client.flush()
    except AssertionError as error:
        assert "Permissions Violation for Publish" in str(error), error
        client.wait_for("PONG")
        return True
    return False


def run(*tests: Callable[[], None]) -> None:
    for test in tests:
        if "".join(sys.argv[1:]) in test.__name__:
            test()
            print("ok", test.__name__)
