"""NATS clients over WebSocket."""

from catalogue import load
from connection import Connection
from credentials import Authority
from frames import KIB, publications
from rig import Rig
from websocket_transport import WebSocket

from support.client import open_socket
from support.server import HOST


class Listener:
    def __init__(self, rig: Rig, compresses: bool = False, has_tls: bool = False) -> None:
        self.rig = rig
        self.compresses = compresses
        self.port = rig.reserve_port()
        self.tls = None
        security = "no_tls: true"
        if has_tls:
            authority = Authority(rig.directory / "tls")
            self.tls = authority.client()
            security = authority.block()
        rig.server(f'websocket {{ listen: "{HOST}:{self.port}", compression: {str(compresses).lower()}, {security} }}')

    def connect(self) -> Connection:
        transport = open_socket(HOST, self.port)
        if self.tls:
            transport = self.tls.wrap_socket(transport, server_hostname=HOST)
        connection = Connection(WebSocket(transport, self.compresses))
        self.rig.callback(connection.close)
        return connection


@load(300_000)
@load(5_000, "16k", payload=16 * KIB)
@load(200_000, "tls", has_tls=True)
@load(100_000, "compressed", compresses=True)
@load(1_000, "compressed_16k", compresses=True, payload=16 * KIB)
@load(4_000, "one_at_a_time", in_flight=1)
@load(2_000, "compressed_one_at_a_time", compresses=True, in_flight=1, payload=KIB)
def receive(rig: Rig, count: int, payload: int = 128, in_flight: int = 1000, **options: bool) -> None:
    reader = Listener(rig, **options).connect().subscribe("s.>")
    rig.time_pump(rig.connect(), publications(count, payload=payload), readers=[reader], in_flight=in_flight)
    if reader.transport.compresses:
        rig.measurement.note = f"sends {reader.transport.wire_bytes / reader.transport.plain_bytes:.2f} of the bytes"


@load(300_000)
@load(80_000, "compressed", compresses=True)
def publish(rig: Rig, count: int, **options: bool) -> None:
    client = Listener(rig, **options).connect()
    rig.time_pump(client, publications(count), readers=[rig.connect().subscribe("s.>")])


@load(15_000)
@load(3_000, "compressed", compresses=True)
def fan_out(rig: Rig, count: int, **options: bool) -> None:
    listener = Listener(rig, **options)
    readers = [listener.connect().subscribe("s.>") for _ in range(30)]
    rig.time_pump(rig.connect(), publications(count), readers=readers)


@load(1_000)
def connections(rig: Rig, count: int) -> None:
    listener = Listener(rig)
    with rig.timed():
        for _ in range(count):
            listener.connect().close()
