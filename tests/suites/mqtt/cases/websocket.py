"""MQTT over WebSocket."""

import packets
from cases.clients import exchange_with_node, exchange_with_paho
from cases.logins import users
from credentials import Authority
from device import Device, same
from scene import both, both_with, ours_with
from support.server import HOST

UPGRADE = (
    b"GET /mqtt HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: mqtt\r\n\r\n"
)
BINARY, CLOSE, FINAL, MASKED = 2, 8, 0x80, 0x80


class Frames:
    """A socket after the upgrade. It sends frames of at most `frame_bytes`, which must be below 126."""

    def __init__(self, scene, connection, frame_bytes=125):
        self.connection, self.frame_bytes = connection, frame_bytes
        self.file = scene.enter_context(connection.makefile("rb"))
        connection.sendall(UPGRADE)
        response = b"".join(iter(self.file.readline, b"\r\n")).lower()
        assert response.startswith(b"http/1.1 101") and b"sec-websocket-protocol: mqtt\r\n" in response, response

    def sendall(self, data):
        parts = [data[start : start + self.frame_bytes] for start in range(0, len(data), self.frame_bytes)]
        masked = [bytes([FINAL | BINARY, MASKED | len(part), 1, 1, 1, 1, *(b ^ 1 for b in part)]) for part in parts]
        self.connection.sendall(b"".join(masked))

    def recv(self, _size):
        head = self.file.read(2)
        if not head or head[0] & 15 == CLOSE:
            return b""
        assert head[0] & 15 in (0, BINARY), head
        size = head[1] if head[1] < 126 else int.from_bytes(self.file.read(2 if head[1] == 126 else 8), "big")
        return self.file.read(size)


def start(scene, config="", tls="no_tls: true"):
    """Returns a server and its WebSocket port."""
    port = scene.reserve_port()
    return scene.start(f'{config}\nwebsocket {{ listen: "{HOST}:{port}", handshake_timeout: "50s"\n{tls} }}'), port


@both_with(7, long=[1, 125])
def packets_and_frames_need_not_align(scene, frame_bytes):
    broker, port = start(scene)
    device = Device(Frames(scene, broker.socket(port), frame_bytes))
    device.send(packets.connect("c") + packets.subscribe(1, [("t", 1)]) + packets.publish("t", b"x" * 300, 1, 2))
    same(device.expect(packets.CONNACK).code, 0)
    same(device.receive().payload, b"x" * 300)


@both
def a_session_moves_between_the_ports(scene):
    broker, port = start(scene)
    watcher, old = broker.connect().subscribe("will"), broker.connect("c", clean=False).subscribe("t", 1)
    connection = broker.socket(port)
    device = Device(Frames(scene, connection))
    assert device.connect("c", clean=False, will=packets.Will("will")).session_present
    old.until_closed()
    watcher.publish("t", b"x", 1)
    same(device.receive().payload, b"x")
    same(broker.monitor("/connz?mqtt_client=c&sort=start")["connections"][-1]["type"], "mqtt")
    connection.sendall(bytes([FINAL | CLOSE, MASKED, 0, 0, 0, 0]))
    same(watcher.receive().payload, b"gone")


@both
def its_connection_type_is_mqtt_ws(scene):
    kinds = ["MQTT_WS", "MQTT", "WEBSOCKET"]
    broker, port = start(scene, users(*[f"user: {k}, password: p, allowed_connection_types: [{k}]" for k in kinds]))
    codes = [Device(Frames(scene, broker.socket(port))).connect(kind, user=kind, password="p").code for kind in kinds]
    same(codes, [0, 5, 5])


@both_with((4, "tls"), long=[(4, "plain")])
@ours_with((5, "plain"))
def paho_connects(scene, level, transport):
    authority = Authority(scene.directory / "ca") if transport == "tls" else None
    broker, port = start(scene, tls=authority.block() if authority else "no_tls: true")
    exchange_with_paho(scene, broker, port, level=level, transport="websockets", tls=authority and authority.client())


@both_with(4)
@ours_with(long=[5])
def node_connects(scene, level):
    exchange_with_node(f"ws://{HOST}:{start(scene)[1]}/mqtt", level)
