"""The server of one scenario, and what a scenario may have done to it."""

import re
import signal
import time

from support.server import Server
from support.size import is_long
from support.wait import wait_until

# One part of a flood, of about 1 MB.
FLOOD_MESSAGES = 32
FLOOD_PAYLOAD = b"x" * 32768


class ScenarioServer(Server):
    """A server whose `port` is the one that the scenario's clients use."""

    def __init__(self, workspace, side, config, name="S1"):
        super().__init__(workspace, side, name)
        self.port = self.nats_port
        self.configure(config)

    def configure(self, config):
        # A scenario's own block replaces that of the launcher, and would have the default timeout of 2 s.
        super().configure(re.sub(r"(?m)^authorization \{", "authorization { timeout: 50,", config))

    def do(self, request):
        """Performs the request of a scenario, and returns the response."""
        match request["do"]:
            case "stop":
                self.kill()
            case "start":
                self.start()
            case "restart":
                self.restart(killed=not request.get("clean"))
            case "lame_duck":
                self.process.send_signal(signal.SIGUSR2)
            case "reload":
                self.reload(config=request["config"])
            case "monitor":
                return self.monitor(request["path"])
            case "flood":
                return self.flood(request["subject"])
            case "wait":
                # The client answers no pings meanwhile. Only in a long run must the server close it within this time.
                time.sleep(request["seconds"])
                if not is_long():
                    wait_until("the client is closed", lambda: self.monitor("/connz?state=closed")["connections"])
            case other:
                raise ValueError(f"a scenario requests {other!r}")
        return None

    def flood(self, subject):
        """Publishes until the server has closed a client that does not read, and returns the count of slow consumers."""
        publisher = self.nats()

        def publish_more():
            for _ in range(FLOOD_MESSAGES):
                publisher.publish(subject, FLOOD_PAYLOAD)
            return self.monitor("/varz")["slow_consumers"]

        return wait_until("there is a slow consumer", publish_more)
