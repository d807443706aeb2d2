"""A cluster that stands in for the one server of a test. Each connection goes to the next of its servers."""

import itertools

from broker import Broker
from support.wait import wait_until


class NeedsOneServer(Exception):
    """The test looks at a single process, or links servers itself."""


class ThreeServers(Broker):
    def __init__(self, scene, config, **parts):
        text = config + "".join(parts.values())
        is_single = scene.servers or "jetstream" in parts or "side" in parts
        if is_single or any(word in text for word in ["cluster", "leafnodes", "websocket", "tls"]):
            raise NeedsOneServer
        self.workspace = scene
        self.side = scene.side
        self.blocks = scene.cluster_blocks()
        self.servers = [scene.add(block + config, **parts) for block in self.blocks]
        self.turns = itertools.cycle(self.servers)
        self.start()

    def __getattr__(self, name):
        raise NeedsOneServer

    def start(self):
        for server in self.servers:
            server.start()
        wait_until("the meta group has all servers", lambda: any(server.leads_all_peers() for server in self.servers))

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
        device.awaits_retained = True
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
