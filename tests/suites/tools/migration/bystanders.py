"""Moves a hub whose leafnode sources its streams, and rolls back after an MQTT device has returned early.

bystanders.py PROGRAM SOURCE TARGET
"""

import asyncio
import base64
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).resolve().parents[3] / each) for each in (".", "suites/mqtt")]

from device import Device
from sides import PATIENCE, Side, Tool, run

from support.client import NatsClient, open_socket
from support.programs import OURS
from support.server import HOST, Server, Workspace
from support.wait import wait_until

# The first is followed before the cutover, and the second is copied behind the fence.
STREAMS = {"ORDERS": {}, "VISITS": {"allow_msg_counter": True}}


def attach(edge: Server, hub: Side) -> NatsClient:
    remote = f'{{ url: "{hub.leaf.replace("//", "//A:A@")}" }}'
    edge.configure(f'jetstream {{ store_dir: "$STORE", domain: edge }}, leafnodes {{ remotes: [{remote}] }}')
    edge.start()
    return edge.nats()


def connect_device(workspace: Workspace, side: Side, name: str) -> Device:
    device = Device(workspace.enter_context(open_socket(HOST, side.mqtt_ports[0])))
    assert device.connect(name, clean=False, user="A", password="A").code == 0
    return device


def check_copy(edge: NatsClient, stream: str, last: bytes, count: int) -> None:
    def has_arrived() -> bool:
        got = edge.api(f"STREAM.MSG.GET.{stream}_COPY", {"last_by_subj": stream})
        return "message" in got and base64.b64decode(got["message"]["data"]) == last

    wait_until(f"the copy of {stream} has {last}", has_arrived)
    assert edge.stored(f"{stream}_COPY") == count, stream


async def publish(hub: Side, edge: NatsClient, count: int) -> None:
    await hub.request("ORDERS", b"%d" % count)
    await hub.request("VISITS", headers={"Nats-Incr": "+1"})
    check_copy(edge, "ORDERS", b"%d" % count, count)
    check_copy(edge, "VISITS", b'{"val":"%d"}' % count, count)


async def main(workspace: Workspace) -> None:
    old = Side(sys.argv[2], "old", workspace, jetstream="domain: hub")
    new = Side(sys.argv[3], "new", workspace, jetstream="domain: hub")
    await asyncio.gather(old.connect(), new.connect())
    edge = Server(workspace, OURS, "edge")
    client = attach(edge, old)
    for name, more in STREAMS.items():
        await old.api(f"STREAM.CREATE.{name}", {"name": name, **more})
        source = {"name": name, "external": {"api": "$JS.hub.API"}}
        client.api(f"STREAM.CREATE.{name}_COPY", {"name": f"{name}_COPY", "sources": [source]})
    await publish(old, client, 1)

    tool = Tool(workspace)
    plan = await tool.run("start", "--from", old.url, "--to", new.url, "--leaf", new.leaf, "--no-follow")
    assert "ORDERS_COPY in the domain edge" in " ".join(plan.split()), plan
    for side in old, new:
        await side.api("STREAM.CREATE.BOTH", {"name": "BOTH"})
    output = await tool.run("start", "--no-follow", status=8)
    assert "BOTH" in output and "is current" not in output, output
    await new.api("STREAM.DELETE.BOTH")
    cutover = "cutover", "--max-pause", f"{PATIENCE}s"
    kicking = await tool.run_until("Disconnected 1 client", *cutover, "--kick", old.urls("S"))
    kicking.kill()
    await kicking.wait()
    forwarding = await tool.run_until("Forwarding", *cutover)
    client.flush()
    edge.stop()
    await publish(new, attach(edge, new), 2)
    edge.stop()

    connect_device(workspace, new, "away").subscribe("news", 1).disconnect()
    sender = connect_device(workspace, new, "sender")
    sender.publish("news", "queued", 1)
    sender.disconnect()
    connect_device(workspace, old, "early").subscribe("other", 1).disconnect()
    await tool.run_until("Forwarding", "rollback", "--leaf", old.leaf, "--max-pause", f"{PATIENCE}s")
    assert await forwarding.wait() == 0
    old.servers[0].restart()
    returned = connect_device(workspace, old, "away")
    assert returned.connack.session_present and returned.receive().payload == b"queued"


asyncio.run(run(main))
