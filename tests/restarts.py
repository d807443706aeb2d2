"""What a stop, a restart or a long request must not do to a single server.

NATS_RS_BIN=… tests/restarts.py [PART_OF_A_NAME]
"""

import json
import shutil
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent))

from backups.scene import Scene
from support.programs import GO, OURS
from support.wait import wait_until

APP = {"user": "app", "pass": "app"}


def fill(scene: Scene, count: int) -> None:
    client = scene.members[0].nats(**APP)
    for _ in range(count // 5000):
        client.transport.sendall(b"PUB s.old 0\r\n\r\n" * 4999)
        client.request("s.other", b"")


def a_message_is_not_older_than_its_sending() -> None:
    with Scene() as scene:
        config = {"name": "S", "subjects": ["s.>"]}
        scene.api("STREAM.CREATE.S", config)
        fill(scene, 60_000)
        admin, writer = (scene.members[0].nats(**APP) for _ in range(2))
        admin.publish("$JS.API.STREAM.UPDATE.S", json.dumps(config | {"max_msgs_per_subject": 1000}).encode(), "nobody")
        for _ in range(200):
            writer.publish("s.new", str(time.time_ns()).encode())
            writer.flush()
        writer.request("s.other", b"")
        scene.consumer("S", "reader", filter_subject="s.new")
        messages = scene.connection.fetch("S", "reader", 200)
        assert messages and all(int(each.reply.split(".")[-2]) >= int(each.payload) for each in messages)


def a_stop_does_not_make_a_stream_unknown() -> None:
    with Scene() as scene:
        scene.stream("S", subjects=["s.>"])
        fill(scene, 100_000)
        client = scene.members[0].nats(**APP)
        client.transport.sendall(b"SUB response 99\r\n")
        client.publish("$JS.API.STREAM.PURGE.S", b'{"filter": "s.old"}', "response")
        wait_until("the purge has begun", lambda: scene.state("S")["first_seq"] > 1)
        scene.members[0].stop()
        assert b"stream not found" not in b"".join(iter(lambda: client.transport.recv(4096), b""))


def nats_server_continues_after_the_first_confirmed_batch() -> None:
    with Scene(GO) as scene:
        [server] = scene.members
        scene.stream("S")
        scene.consumer("S", "worker")
        scene.publish("S", *"x" * 100)
        for _ in range(3):
            scene.take("S", "worker", 8)
            server.stop()
            server.side = OURS
            scene.start_servers()
            confirmed = scene.take("S", "worker", 8)[-1]
            server.kill()
            scene.ok("store prepare-for-go --server-stopped --yes", str(server.directory / "store"))
            server.side = GO
            scene.start_servers()
            assert scene.api("CONSUMER.INFO.S.worker")["ack_floor"]["stream_seq"] == confirmed


def a_volume_with_only_the_streams_gets_a_warning() -> None:
    with tempfile.TemporaryDirectory(dir="/dev/shm") as volume, Scene() as scene:
        [server] = scene.members
        store = server.directory / "store"
        server.stop()
        shutil.rmtree(store)
        store.mkdir()
        (store / "jetstream").symlink_to(volume)
        scene.start_servers()
        scene.stream("S")
        scene.publish("S", "stored")
        assert "another file system" in json.dumps(server.monitor("/healthz"))


def main(part: str = "") -> None:
    for test in [
        a_message_is_not_older_than_its_sending,
        a_stop_does_not_make_a_stream_unknown,
        nats_server_continues_after_the_first_confirmed_batch,
        a_volume_with_only_the_streams_gets_a_warning,
    ]:
        if part in test.__name__:
            test()
            print(f"ok {test.__name__}")


if __name__ == "__main__":
    main(*sys.argv[1:])
