"""A cluster that stands in for the one server of a test. Each connection goes to the next of its servers."""

import itertools

from broker import HOST, Broker
from waiting import wait_until


class NeedsOneServer(Exception):
    """The test looks at a single process, or links servers itself."""


def cluster_blocks(scene):
    ports = [scene.reserve_port() for _ in range(3)]
    routes = ", ".join(f'"nats://{HOST}:{port}"' for port in ports)
    block = 'cluster {{ name: C, listen: "{}:{}", routes: [{}], authorization {{ timeout: 50 }} }}\n'
    return [block.format(HOST, port, routes) for port in ports]


class ThreeServers(Broker):
    def __init__(self, scene, config, **parts):
        text = config + "".join(parts.values())
        is_single = scene.brokers or "jetstream" in parts or "side" in parts
        if is_single or any(word in text for word in ["cluster", "leafnodes", "websocket", "tls"]):
            raise NeedsOneServer
        self.scene, self.side, self.blocks = scene, scene.side, cluster_blocks(scene)
        self.servers = [scene.add(block + config, **parts) for block in self.blocks]
        self.turns = itertools.cycle(self.servers)
        self.start()

    def __getattr__(self, name):
        raise NeedsOneServer

    def start(self):
        def has_all_peers(server):
            peers = server.monitor("/jsz").get("meta_cluster", {}).get("replicas") or []
            return sum(peer.get("current", False) for peer in peers) == 2

        for server in self.servers:
            server.start()
        wait_until("the meta group has all servers", lambda: any(map(has_all_peers, self.servers)))

    def kill(self):
        for server in self.servers:
            server.kill()

    def stop(self):
        for server in self.servers:
            server.stop()

    def log(self):
        return "".join(server.log() for server in self.servers)

    def try_reload(self, **parts):
        def of(block):
            return parts | ({"config": block + parts["config"]} if "config" in parts else {})

        return all([server.try_reload(**of(block)) for server, block in zip(self.servers, self.blocks)])

    def open(self, level=4, tls=None):
        device = next(self.turns).open(level, tls)
        device.await_interest = self.await_interest
        return device

    def nats(self, **login):
        client = next(self.turns).nats(**login)
        client.await_interest = self.await_interest
        return client

    def resume(self, client_id, **options):
        device = super().resume(client_id, **options)
        self.await_interest()
        return device

    def await_interest(self):
        """Waits until each server knows the subscriptions of the others' clients. No acknowledgement promises that."""

        def subjects(server, page, key):
            return {it for one in server.monitor(page).get(key) or [] for it in one.get("subscriptions_list") or []}

        def is_known():
            own = [subjects(server, "/connz?subs=1", "connections") for server in self.servers]
            known = [subjects(server, "/routez?subs=1", "routes") for server in self.servers]
            return all(own[one] <= known[other] for one, other in itertools.permutations(range(3), 2))

        wait_until("the interest has arrived", is_known)
