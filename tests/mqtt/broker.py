"""Server processes with an MQTT port, and connections to them."""

import itertools
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import urllib.request

from device import END, Device
from nats_client import NatsClient
from waiting import PATIENCE_SECONDS, same, wait_until

OURS, GO = "nats-rs", "nats-server"
HOST = "127.0.0.1"
JETSTREAM = 'jetstream { store_dir: "@DIR@" }'
CLIENT_NUMBERS = itertools.count()


def program(variable):
    path = os.environ.get(variable)
    if not path or not os.access(path, os.X_OK):
        sys.exit(f"tests/mqtt: {variable} does not name a program; ./tests/run mqtt sets it")
    return path


def command(side):
    return [program("NATS_RS_BIN"), "serve"] if side == OURS else [program("NATS_SERVER")]


class Broker:
    """A server in its own directory. `@DIR@` in its configuration stands for that directory."""

    def __init__(self, scene, name, side):
        self.scene, self.name, self.side = scene, name, side
        self.directory = scene.directory / name
        self.directory.mkdir()
        self.config_file, self.log_file = self.directory / "server.conf", self.directory / "log"
        self.log_file.touch()
        self.port, self.nats_port, self.http_port = (scene.reserve_port() for _ in range(3))
        self.process = None
        self.parts = {"config": "", "mqtt": "", "jetstream": JETSTREAM}

    def configure(self, **parts):
        """Replaces parts of the configuration: `config` at the top level, the `mqtt` options, the `jetstream` block."""
        self.parts |= parts
        # The timeouts are long enough for a busy machine. A test can replace them, because the last entry counts.
        text = (
            f'server_name: {self.name}\nlisten: "{HOST}:{self.nats_port}"\nhttp: "{HOST}:{self.http_port}"\n'
            f"authorization {{ timeout: 50 }}\n{self.parts['jetstream']}\n{self.parts['config']}\n"
            f'mqtt {{\nlisten: "{HOST}:{self.port}"\njs_api_timeout: "50s"\n{self.parts["mqtt"]}\n}}\n'
        )
        if self.scene.operator:
            text = self.scene.operator.translate(text)
        self.config_file.write_text(text.replace("@DIR@", str(self.directory)))

    def log(self):
        return self.log_file.read_text(errors="replace")

    def try_start(self):
        """Returns whether the server accepts its configuration and becomes ready."""
        starts = self.log().count("Server is ready")
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen([*command(self.side), "-c", self.config_file], stdout=log, stderr=log)

        def is_decided():
            return self.process.poll() is not None or self.log().count("Server is ready") > starts

        wait_until("the server is ready", is_decided)
        return self.process.poll() is None

    def start(self):
        assert self.try_start(), "the server does not start"

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self):
        self.process.terminate()
        self.process.wait(PATIENCE_SECONDS)

    def restart(self, killed=False):
        self.kill() if killed else self.stop()
        self.start()

    def try_reload(self, **parts):
        """Returns whether the server has accepted the changed configuration."""

        def outcomes():
            log = self.log()
            return log.count("Reloaded server configuration"), log.count("Failed to reload server configuration")

        before = outcomes()
        self.configure(**parts)
        self.process.send_signal(signal.SIGHUP)
        wait_until("the reload has ended", lambda: outcomes() != before)
        return outcomes()[0] > before[0]

    def reload(self, **parts):
        assert self.try_reload(**parts), "the reload is rejected"

    def monitor(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{HOST}:{self.http_port}{path}", timeout=PATIENCE_SECONDS) as response:
            return json.load(response)

    def memory_bytes(self, kind):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return 1024 * int(status.split(f"{kind}:")[1].split()[0])

    def socket(self, port=None):
        connection = socket.create_connection((HOST, port or self.port), PATIENCE_SECONDS)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.scene.enter_context(connection)

    def open(self, level=4, tls=None):
        """Returns a connection that has not sent CONNECT."""
        transport = self.socket()
        if tls:
            transport = self.scene.enter_context(tls.wrap_socket(transport, server_hostname="localhost"))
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

    def nats(self, **login):
        client = NatsClient(self.socket(self.nats_port), **login)
        self.scene.callback(client.file.close)
        return client
