"""Real clients: paho-mqtt, mosquitto_pub and mosquitto_sub, and the package "mqtt" for Node.js."""

import json
import pathlib
import queue
import subprocess

import paho.mqtt.client as paho
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.subscribeoptions import SubscribeOptions

from credentials import Authority
from device import same
from scene import both, both_with, ours, ours_with
from support.programs import node_environment, program
from support.server import HOST
from support.wait import PATIENCE_SECONDS, wait_until

NODE_SOURCES = pathlib.Path(__file__).resolve().parent.parent / "node"


class Paho:
    """A connected client of paho-mqtt, with a queue for each of its callbacks."""

    def __init__(self, scene, port, client_id, level=4, transport="tcp", tls=None):
        options = {"protocol": paho.MQTTv5} if level == 5 else {"clean_session": False}
        self.client = paho.Client(paho.CallbackAPIVersion.VERSION2, client_id, transport=transport, **options)
        self.connects, self.subscriptions, self.messages = queue.Queue(), queue.Queue(), queue.Queue()
        self.client.on_connect = lambda _client, _data, flags, code, _properties: self.connects.put((flags, code))
        self.client.on_subscribe = lambda _client, _data, _id, codes, _properties: self.subscriptions.put(codes)
        self.client.on_message = lambda _client, _data, message: self.messages.put(message)
        self.client.connect_timeout = PATIENCE_SECONDS
        self.client.reconnect_delay_set(0.1, 0.5)
        if tls:
            self.client.tls_set_context(tls)
        session = {"clean_start": False, "properties": properties(PacketTypes.CONNECT, SessionExpiryInterval=3600)}
        self.client.connect(HOST, port, keepalive=600, **(session if level == 5 else {}))
        self.client.loop_start()
        scene.callback(self.close)
        self.session_present = self.connected()

    def connected(self):
        flags, code = self.connects.get(timeout=PATIENCE_SECONDS)
        same(code, 0)
        return flags.session_present

    def subscribe(self, *arguments, **options):
        self.client.subscribe(*arguments, **options)
        return [code.value for code in self.subscriptions.get(timeout=PATIENCE_SECONDS)]

    def publish(self, *arguments, **options):
        sent = self.client.publish(*arguments, **options)
        sent.wait_for_publish(PATIENCE_SECONDS)
        assert sent.is_published()

    def receive(self):
        return self.messages.get(timeout=PATIENCE_SECONDS)

    def close(self):
        self.client.disconnect()
        self.client.loop_stop()


def properties(packet_type, **values):
    result = Properties(packet_type)
    for name, value in values.items():
        setattr(result, name, value)
    return result


def exchange_with_paho(scene, broker, port, **options):
    subscriber, publisher = (Paho(scene, port, name, **options) for name in ["subscriber", "publisher"])
    same(subscriber.subscribe("t/#", 2), [2])
    for qos in range(3):
        publisher.publish(f"t/{qos}", b"x" * 70_000, qos)
        message = subscriber.receive()
        same((message.topic, message.qos, message.payload), (f"t/{qos}", qos, b"x" * 70_000))
    admin = broker.nats()
    wait_until("all is acknowledged", lambda: admin.stored("$MQTT_msgs") + admin.stored("$MQTT_out") == 0)
    broker.restart()
    same([subscriber.connected(), publisher.connected()], [True, True])
    publisher.publish("t", b"after the restart", 1)
    same(subscriber.receive().payload, b"after the restart")


@both_with((4, "plain"), long=[(4, "tls")])
@ours_with((5, "tls"), long=[(5, "plain")])
def paho_continues_after_a_restart(scene, level, transport):
    authority = Authority(scene.directory / "ca") if transport == "tls" else None
    broker = scene.start(mqtt=authority.block() if authority else "")
    exchange_with_paho(scene, broker, broker.port, level=level, tls=authority and authority.client())


@ours
def paho_sends_a_request_with_mqtt_5(scene):
    broker = scene.start()
    service, requester = (Paho(scene, broker.port, name, level=5) for name in ["service", "requester"])
    same(service.subscribe("$share/workers/time", 1), [1])
    same(requester.subscribe("#", options=SubscribeOptions(qos=1, noLocal=True)), [1])
    sent = {"ResponseTopic": "responses/1", "CorrelationData": b"\0\1", "UserProperty": [("zone", "UTC")]}
    requester.publish("time", b"?", 1, properties=properties(PacketTypes.PUBLISH, **sent))
    request = service.receive().properties
    same({name: getattr(request, name) for name in sent}, sent)
    correlation = properties(PacketTypes.PUBLISH, CorrelationData=request.CorrelationData)
    service.publish(request.ResponseTopic, b"12:00", 1, properties=correlation)
    response = requester.receive()
    same((response.payload, response.properties.CorrelationData), (b"12:00", b"\0\1"))


def output_of(command, **options):
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS, **options)
    same(result.returncode, 0, result.stderr)
    return result.stdout


def mosquitto(tool, broker, *arguments):
    return output_of([tool, "-h", HOST, "-p", str(broker.port), *arguments])


@both_with("mqttv311")
@ours_with("mqttv5")
def mosquitto_uses_sessions_and_retained_messages(scene, version):
    broker = scene.start("authorization { user: u, password: p, timeout: 50 }")
    login = ["-V", version, "-u", "u", "-P", "p"]
    session = [*login, "-c", "-i", "keeper", "-q", "1", "-t", "t/#", "-F", "%t %q %r %p"]
    mosquitto("mosquitto_sub", broker, *session, "-E")
    for qos in "12":
        mosquitto("mosquitto_pub", broker, *login, "-t", f"t/{qos}", "-m", "stored", "-q", qos)
    same(mosquitto("mosquitto_sub", broker, *session, "-C", "2"), "t/1 1 0 stored\nt/2 1 0 stored\n")
    mosquitto("mosquitto_pub", broker, *login, "-t", "state", "-m", "on", "-q", "1", "-r")
    broker.retained("state", 1, user="u", password="p")
    same(mosquitto("mosquitto_sub", broker, *login, "-t", "state", "-F", "%r %p", "-C", "1"), "1 on\n")


@both
def mosquitto_logs_in_with_a_certificate(scene):
    authority = Authority(scene.directory / "ca")
    certificate, key = authority.issue("a@example.com")
    users = 'authorization { timeout: 50, users: [{ user: "a@example.com" }, { user: n, password: p }] }'
    broker = scene.start(users, mqtt=authority.block("verify_and_map: true"))
    listener = broker.nats(**{"user": "n", "pass": "p"}).subscribe("t")
    files = ["--cafile", authority.file, "--cert", certificate, "--key", key]
    mosquitto("mosquitto_pub", broker, *files, "-t", "t", "-m", "x", "-q", "1")
    same(listener.receive().payload, b"x")


def exchange_with_node(url, level):
    command = [program("NODE"), NODE_SOURCES / "client.mjs", url, str(level)]
    received = json.loads(output_of(command, env=node_environment(NODE_SOURCES)))
    unit = "°C" if level == 5 else None
    same(received, [["node/0", "live", 0, unit], ["node/1", "stored", 1, unit], ["node/2", "stored", 2, unit]])


@both_with(long=[4])
@ours_with(5)
def node_resumes_a_session(scene, level):
    exchange_with_node(f"mqtt://{HOST}:{scene.start().port}", level)
