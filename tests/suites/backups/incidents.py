"""Restores after an incident: with leafnodes, devices, limits, and a backup that is updated each night."""

import base64
import json
import re
import shlex
import socket
import sys

from scene import Scene

from support.busy.connection import Json, Request
from support.client import NatsClient, open_socket
from support.programs import GO, OURS, ROOT
from support.relay import Relay
from support.server import HOST, Server
from support.wait import wait_until

sys.path.append(str(ROOT / "tests/suites/mqtt"))

from device import Device


def runbook(heading: str) -> list[list[str]]:
    """Returns the arguments of each command that a section of the runbooks prints."""
    section = re.search(rf"^#+ {heading}\n(.*?)(?=^#|\Z)", (ROOT / "docs/guide/runbooks.md").read_text(), re.M | re.S)[
        1
    ]
    blocks = "".join(re.findall(r"```\w+\n(.*?)```", section, re.S)).replace("\\\n", "")
    return [shlex.split(line, comments=True)[1:] for line in blocks.splitlines()]


def reconfigure(scene: Scene, more: str, old: str = "", new: str = "") -> None:
    [server] = scene.members
    server.config_file.write_text(server.config_file.read_text().replace(old, new) + more)
    server.restart()


def add_leafnode(scene: Scene, side: str) -> Server:
    port = scene.reserve_port()
    reconfigure(scene, f'leafnodes {{ listen: "{HOST}:{port}" }}')
    return start_leafnode(scene, side, f'{{ url: "nats://app:app@{HOST}:{port}" }}')


def start_leafnode(scene: Scene, side: str, remote: str) -> Server:
    edge = Server(scene, side, "edge")
    edge.configure(f'jetstream {{ store_dir: "$STORE", domain: edge }}\nleafnodes {{ remotes: [{remote}] }}')
    edge.start()
    wait_until("the leafnode has connected", lambda: edge.monitor("/leafz")["leafnodes"])
    return edge


def connect_device(scene: Scene, port: int, name: str, user: str = "app", password: str = "app") -> Device:
    device = Device(scene.enter_context(open_socket(HOST, port)))
    assert device.connect(name, clean=False, user=user, password=password).code == 0
    return device


class FasterLeafnode(Relay):
    """Responds in the name of a leafnode before the server does. A real one wins that race only sometimes."""

    RESPONSE = json.dumps({"server": {"id": "LEAF", "name": "edge"}, "data": {"user": "", "account": "$G"}}).encode()

    def _send(self, target: socket.socket, data: bytes) -> None:
        response = rb"PUB \1 %d\r\n%s\r\n\g<0>" % (len(self.RESPONSE), self.RESPONSE)
        super()._send(target, re.sub(rb"H?PUB \$SYS.REQ.USER.INFO (\S+) ", response, data))


def only_the_connected_server_names_the_account() -> None:
    with Scene() as scene:
        scene.stream("ORDERS")
        scene.ok("backup create --contexts admin,app b", through=FasterLeafnode(scene, scene.members[0].nats_port))
        [account] = json.loads((scene.work / "b/nats-rs-installation.json").read_text())["accounts"]
        assert account["name"] == "APP", account


def a_nightly_backup_of_an_empty_server_leaves_the_last_one_usable() -> None:
    with Scene() as scene:
        scene.stream("ORDERS")
        scene.ok("backup create --all --resume tonight")
        scene.delete("ORDERS")
        scene.ok("backup create --all --resume tonight")
        scene.ok("backup restore --all tonight")
        assert scene.api("STREAM.NAMES")["streams"] == ["ORDERS"]
        scene.ok("backup create --contexts app --resume b")
        scene.delete("ORDERS")
        scene.ok("backup create --contexts app --resume b")
        scene.fails("backup restore --contexts app b", 3, "has found none of its streams")
        scene.stream("$MQTT_sess", subjects=["sessions"])
        scene.ok("backup create --contexts app --resume b")
        scene.fails("backup restore --contexts app --resume b", 3, "has found none of its streams")
        scene.stream("NEW")
        scene.ok("backup create --contexts app --resume b")
        assert "b/app/ORDERS" in scene.ok("backup restore --contexts app --resume b").stderr


def a_stream_that_was_deleted_does_not_return(how: str, directory: str) -> None:
    with Scene() as scene:
        for name in "ORDERS", "ORDERS_V2":
            scene.stream(name, subjects=["orders"])
            scene.publish("orders", name)
            scene.ok(f"backup create {how} --resume tonight")
            scene.delete(name)
        run = scene.ok(f"backup restore --all {directory}")
        assert scene.api("STREAM.NAMES")["streams"] == ["ORDERS_V2"] and "was deleted" in run.stdout, str(run)
        scene.delete("ORDERS_V2")
        scene.ok(f"backup restore {directory}/ORDERS")
        assert scene.texts("ORDERS") == ["ORDERS"]


def a_damaged_manifest_does_not_block_the_restore_of_an_account() -> None:
    with Scene() as scene:
        scene.stream("ORDERS")
        scene.publish("ORDERS", "1")
        scene.ok("backup create --contexts app b")
        scene.delete("ORDERS")
        (scene.work / "b/nats-rs-installation.json").write_text("{")
        scene.fails("backup restore --all b/app", 9, "without the manifest")
        assert scene.texts("ORDERS") == ["1"]


def a_backup_of_unknown_age_replaces_no_mqtt_streams() -> None:
    with Scene() as scene:
        scene.stream("$MQTT_rmsgs", subjects=["retained"])
        scene.ok("backup create --all b")
        scene.publish("retained", "newer")
        [manifest] = (scene.work / "b").glob("*/nats-rs*.json")
        manifest.unlink()
        scene.fails("backup restore --all b --yes", 8, "exists")
        assert scene.texts("$MQTT_rmsgs") == ["newer"]


def a_restore_keeps_to_the_payload_limit_of_its_account(side: str) -> None:
    with Scene(side) as scene:
        reconfigure(scene, "", "APP { ", "APP { limits { max_payload: 16KB }, ")
        scene.stream("ORDERS")
        scene.fill(["ORDERS"] * 30, 10_000)
        scene.ok("backup create --contexts app b")
        scene.delete("ORDERS")
        scene.ok("backup restore --contexts app b")
        assert scene.state("ORDERS")["messages"] == 30


def until_names_the_keys_and_jobs_that_it_lacks() -> None:
    with Scene() as scene:
        scene.bucket("B")
        for key in "kept", "replaced":
            scene.publish(f"$KV.B.{key}", "good")
        until = scene.time_of("KV_B", 2)
        scene.publish("$KV.B.replaced", "bad")
        scene.ok("backup create --contexts app b")
        scene.delete("KV_B")
        run = scene.run("backup", "restore", "--contexts", "app", "b", "--until", until, "-o", "json")
        [row] = json.loads(run.stdout)["streams"]
        assert (run.status, row["result"], row["emptied"]) == (4, "different", ["replaced"]), str(run)
        assert scene.texts("KV_B") == ["good"]

        scene.stream("JOBS", retention="workqueue")
        scene.consumer("JOBS", "worker")
        scene.publish("JOBS", "finished", "waiting")
        until = scene.time_of("JOBS", 2)
        scene.take("JOBS", "worker", 1)
        scene.ok("backup create JOBS jobs")
        scene.delete("JOBS")
        scene.fails(f"backup restore jobs --until {until}", 9, "up to 1 may be missing")


def the_source_of_a_leafnode_neither_repeats_nor_skips(side: str, has_read_further: bool) -> None:
    with Scene(jetstream_options="domain: hub") as scene:
        edge = add_leafnode(scene, side)
        scene.stream("ORDERS")
        scene.publish("ORDERS", "1", "2")
        source = {"name": "ORDERS", "external": {"api": "$JS.hub.API"}}
        client = edge.nats()
        client.api("STREAM.CREATE.COPY", {"name": "COPY", "sources": [source]})
        wait_until("the leafnode has both", lambda: client.stored("COPY") == 2)
        scene.ok("backup create --contexts admin,app b")
        if has_read_further:
            scene.publish("ORDERS", "lost 3", "lost 4")
            wait_until("the leafnode has read further", lambda: client.stored("COPY") == 4)
        edge.stop()
        scene.lose_all_disks()
        assert "COPY in the domain edge" in scene.ok("backup restore --contexts app b --dry-run").stderr
        scene.ok("backup restore --contexts app b")
        scene.publish("ORDERS", "3", "4", "5")
        edge.start()
        texts = await_texts(edge.nats(), "COPY", "5")
        before = ["1", "2", "lost 3", "lost 4"] if has_read_further else ["1", "2"]
        # nats-server starts over in each origin that was created again.
        assert texts == [*before, *(["1", "2"] if side == GO else []), "3", "4", "5"], texts


def await_texts(client: NatsClient, stream: str, last: str) -> list[str]:
    def texts() -> list[str]:
        gets = [client.api(f"STREAM.MSG.GET.{stream}", {"seq": seq + 1}) for seq in range(client.stored(stream))]
        return [base64.b64decode(each["message"]["data"]).decode() for each in gets]

    wait_until(f"{stream} has {last}", lambda: last in texts())
    return texts()


def an_early_device_does_not_block_the_sessions_of_the_others(restorer: str) -> None:
    with Scene() as scene:
        port = scene.reserve_port()
        reconfigure(scene, f'mqtt {{ listen: "{HOST}:{port}" }}')
        connect_device(scene, port, "away").subscribe("news", 1).disconnect()
        sender = connect_device(scene, port, "sender")
        sender.publish("news", "queued", 1)
        sender.publish("state", "retained", 1, retain=True)
        wait_until("the message is retained", lambda: scene.state("$MQTT_rmsgs")["messages"])
        scene.ok("backup create --contexts app b")
        scene.replace_servers(restorer)
        connect_device(scene, port, "early").subscribe("other", 1).disconnect()
        assert scene.run("backup", "restore", "--contexts", "app", "b").status != 0, "nobody has confirmed it"
        scene.fails("backup restore --contexts app b --resume", 4, "delete all streams $MQTT_")
        assert "Restart the servers" in scene.ok("backup restore --contexts app b --yes").stderr
        scene.members[0].restart()
        returned = connect_device(scene, port, "away")
        assert returned.connack.session_present and returned.receive().payload == b"queued"
        assert scene.state("$MQTT_rmsgs")["messages"] == 1
        # After any start, nats-server may serve its first device before it has loaded the retained messages.
        assert restorer == GO or returned.subscribe("state").receive().payload == b"retained"


def purged_messages_return_without_being_published(subject: str, config: Json, expected: list[str]) -> None:
    with Scene() as scene:
        scene.stream("SHOP")
        scene.stream("ORDERS", **config)

        def publish(number: int) -> None:
            last = scene.state("ORDERS")["last_seq"]
            increment = Request(subject, b"", [("Nats-Incr", f"+{number}")])
            message = increment if "allow_msg_counter" in config else Request(subject, b"%d" % number)
            scene.connection.request_all([message])
            wait_until("ORDERS has it", lambda: scene.state("ORDERS")["last_seq"] > last)

        publish(1)
        publish(2)
        scene.ok("backup create --contexts app backups")
        scene.api("STREAM.PURGE.ORDERS")
        publish(4)
        before = scene.api("STREAM.INFO.ORDERS")["config"]
        for words in runbook("Counters, sources and transforms"):
            if ">" in words:
                (scene.work / words[-1]).write_text(scene.run(*words[:-2]).succeeded().stdout)
            else:
                repeated = ["--source", "SHOP"] if "--source" in words and "sources" in config else []
                scene.run(*words, *repeated, "--yes").succeeded()
        assert scene.texts("ORDERS") == expected, scene.texts("ORDERS")
        assert scene.api("STREAM.INFO.ORDERS")["config"] == before
        assert scene.api("STREAM.NAMES")["streams"] == ["ORDERS", "SHOP"]


PURGED = [
    ("ORDERS", {"allow_msg_counter": True, "max_msgs_per_subject": 1}, ['{"val":"7"}']),
    ("in", {"subjects": ["in"], "subject_transform": {"src": "in", "dest": "out"}}, ["4", "1", "2"]),
    ("SHOP", {"sources": [{"name": "SHOP"}]}, ["4", "1", "2"]),
]
AT_ONCE = 2
CASES = [
    (only_the_connected_server_names_the_account,),
    (a_stream_that_was_deleted_does_not_return, "--contexts app", "tonight/app"),
    (a_stream_that_was_deleted_does_not_return, "--all", "tonight"),
    (a_nightly_backup_of_an_empty_server_leaves_the_last_one_usable,),
    *((a_restore_keeps_to_the_payload_limit_of_its_account, side) for side in (OURS, GO)),
    (a_damaged_manifest_does_not_block_the_restore_of_an_account,),
    (a_backup_of_unknown_age_replaces_no_mqtt_streams,),
    (until_names_the_keys_and_jobs_that_it_lacks,),
    *((the_source_of_a_leafnode_neither_repeats_nor_skips, *it) for it in [(OURS, False), (OURS, True), (GO, True)]),
    *((an_early_device_does_not_block_the_sessions_of_the_others, side) for side in (OURS, GO)),
    *((purged_messages_return_without_being_published, *each) for each in PURGED),
]
