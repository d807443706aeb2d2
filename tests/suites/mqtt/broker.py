"""Server processes with an MQTT port, and connections to them."""

import itertools

from device import END, Device, same
from support.client import open_socket
from support.programs import GO, OURS
from support.server import HOST, JETSTREAM, Server
from support.wait import wait_until

CLIENT_NUMBERS = itertools.count()


class Broker(Server):
    """A server whose `port` is that of MQTT."""

    def __init__(self, scene, side, name):
        super().__init__(scene, side, name)
        self.port = scene.reserve_port()
        self.parts = {"config": "", "mqtt": "", "jetstream": JETSTREAM}

    def configure(self, **parts):
        """Replaces parts of the configuration: `config` at the top level, the `mqtt` options, the `jetstream` block."""
        self.parts |= parts
        # The timeout is long enough for a busy machine. A test can replace it, because the last entry counts.
        text = (
            f"{self.parts['jetstream']}\n{self.parts['config']}\n"
            f'mqtt {{\nlisten: "{HOST}:{self.port}"\njs_api_timeout: "50s"\n{self.parts["mqtt"]}\n}}\n'
        )
        if self.workspace.operator:
            text = self.workspace.operator.translate(text)
        super().configure(text)

    def socket(self, port=None):
        return self.workspace.enter_context(open_socket(HOST, port or self.port))

    def open(self, level=4, tls=None):
        """Returns a connection that has not sent CONNECT."""
        transport = self.socket()
        if tls:
            transport = self.workspace.enter_context(tls.wrap_socket(transport, server_hostname="localhost"))
        return Device(transport, level)

    def connect(self, client_id=None, level=4, tls=None, **options):
        device = self.open(level, tls)
        same(device.connect(f"c{next(CLIENT_NUMBERS)}" if client_id is None else client_id, **options).code, 0)
        return device

    def resume(self, client_id, **options):
        """Connects to a session that the server must have kept."""
        device = self.connect(client_id, clean=False, **options)
        assert device.connack.session_present, f"the session of {client_id} is lost"
        if self.side == GO:
            # It restores the subscriptions after CONNACK.
            device.ping()
        return device

    def connack(self, client_id="attempt", level=4, tls=None, **options):
        """Returns the code of a CONNACK. The connection ends in either case."""
        device = self.open(level, tls)
        code = device.connect(client_id, **options).code
        device.until_closed() if code else device.disconnect()
        return code

    def retained(self, topic, count, options=0, **login):
        """Subscribes, and returns the `count` retained messages that the filter must match, sorted by topic."""

        def look():
            device = self.connect(**login).subscribe(topic, options)
            messages = [device.receive() for _ in range(count if self.side == OURS else 0)]
            device.subscribe("$end").publish("$end", END)
            messages += device.until_end()
            device.disconnect()
            return sorted(messages, key=lambda message: message.topic)

        if self.side == GO:
            # It updates its index of retained messages some time after it has acknowledged them.
            wait_until(f"{topic} has {count} retained messages", lambda: len(look()) == count)
        messages = look()
        same(len(messages), count, messages)
        return messages
