"""Three servers in the place of one, behind a proxy that gives every stream three replicas. The scenarios stay as they are."""

import contextlib
import json
import socket
import threading

from jetstream import JETSTREAM, ON
from server import ScenarioServer
from support.server import HOST
from support.wait import wait_until

# These expect what only a single server responds.
OF_SINGLE_SERVERS = ["making_and_changing_streams", "streams_that_are_refused"]
SCENARIOS = [name for name, (config, _) in JETSTREAM.items() if config == ON and name not in OF_SINGLE_SERVERS]
# The cluster metadata keeps a stream in memory, as that of nats-server does. Only its messages are gone.
OUTCOMES = {"streams_and_consumers_over_a_restart": {"names": ["ORDERS", "SHORT"], "state": [5, 1, 5], "next": [3, 4, 5]}}


def with_three_replicas(payload):
    try:
        config = json.loads(payload)
    except ValueError:
        return payload
    return json.dumps({**config, "num_replicas": 3}).encode() if config.get("num_replicas", 1) <= 1 else payload


def pass_requests(client, server):
    """Copies what a client sends, and changes the configurations of streams on the way."""
    lines = client.makefile("rb")
    for line in lines:
        words = line.split()
        if words[:1] in ([b"PUB"], [b"HPUB"]):
            body = lines.read(int(words[-1]) + 2)[:-2]
            if words[0] == b"PUB" and words[1].startswith((b"$JS.API.STREAM.CREATE.", b"$JS.API.STREAM.UPDATE.")):
                body = with_three_replicas(body)
            line = b" ".join([*words[:-1], b"%d\r\n" % len(body)]) + body + b"\r\n"
        server.sendall(line)


def pass_all(source, target):
    while data := source.recv(65536):
        target.sendall(data)


def until_closed(copy, source, target):
    with contextlib.suppress(OSError):
        copy(source, target)
    for end in (source, target):
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)


class ReplicatedServer:
    """What `ScenarioServer` is for the scenarios. Clients reach the first server; a restart is one of all three."""

    def __init__(self, workspace, side, config):
        blocks = workspace.cluster_blocks(options="no_advertise: true")
        self.servers = [ScenarioServer(workspace, side, block + config, f"S{number}") for number, block in enumerate(blocks, 1)]
        self.listener = workspace.enter_context(socket.create_server((HOST, 0)))
        # This ends the thread that accepts.
        workspace.callback(self.listener.shutdown, socket.SHUT_RDWR)
        self.port = self.listener.getsockname()[1]
        self.is_open = False
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                if not self.is_open:
                    client.close()
                    continue
                server = socket.create_connection((HOST, self.servers[0].port))
                for end in (client, server):
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for arguments in [(pass_requests, client, server), (pass_all, server, client)]:
                    threading.Thread(target=until_closed, args=arguments, daemon=True).start()

    def is_healthy(self):
        try:
            healthy = all(server.monitor("/healthz")["status"] == "ok" for server in self.servers)
            return healthy and any(server.leads_all_peers() for server in self.servers)
        except OSError:
            return False

    def start(self):
        for server in self.servers:
            server.start()
        wait_until("the cluster is healthy", self.is_healthy)
        self.is_open = True

    def do(self, request):
        if request["do"] not in ("stop", "start", "restart"):
            return self.servers[0].do(request)
        self.is_open = False
        for server in self.servers:
            if request.get("clean"):
                server.stop()
            server.kill()
        if request["do"] != "stop":
            self.start()
        return None
