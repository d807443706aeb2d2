"""What a stop, a restart or a long request must not do to a single server.

NATS_RS_BIN=… tests/suites/restarts.py [PART_OF_A_NAME]
"""

import contextlib
import json
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from suites.backups.scene import Scene
from support.client import NatsClient
from support.programs import GO, OURS
from support.slow_disk import slow_sync_environment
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


@contextlib.contextmanager
def slow_scene() -> Iterator[Scene]:
    """Its syncs hang while the file `slow` exists."""
    scene = Scene()
    with mock.patch.dict(os.environ, slow_sync_environment(scene.directory, 60, scene.directory / "slow")), scene:
        yield scene


def begin_deletion(scene: Scene, consumer: str) -> NatsClient:
    directory = scene.members[0].directory / "store/jetstream/APP/streams/S/obs" / consumer
    scene.members[0].restart()
    scene.start_servers()
    client = scene.members[0].nats(**APP)
    (scene.directory / "slow").touch()
    client.publish(f"$JS.API.CONSUMER.DELETE.S.{consumer}", b"", client.inbox)
    wait_until("its files have moved", lambda: not directory.exists())
    return client


def a_stop_finishes_the_deletion_of_a_consumer() -> None:
    with slow_scene() as scene:
        [server] = scene.members
        scene.stream("S", retention="interest")
        scene.consumer("S", "old")
        scene.publish("S", "1", "2", "3")
        begin_deletion(scene, "old")
        server.process.terminate()
        wait_until("it stops", lambda: server.log().count("Initiating JetStream Shutdown") == 2)
        (scene.directory / "slow").unlink()
        server.process.wait()
        scene.start_servers()
        assert (scene.state("S")["consumer_count"], scene.state("S")["messages"]) == (0, 0)


def a_consumer_that_is_being_deleted_is_in_the_way_of_no_request() -> None:
    create = {"stream_name": "S", "config": {"durable_name": "new", "ack_policy": "explicit"}}
    for operation, body, code in ("CREATE.S.new", create, 0), ("PAUSE.S.old", {}, 10014), ("DELETE.S.old", {}, 10014):
        with slow_scene() as scene:
            scene.stream("S", retention="workqueue", max_consumers=1)
            scene.consumer("S", "old")
            client = begin_deletion(scene, "old")
            client.publish(f"$JS.API.CONSUMER.{operation}", json.dumps(body), client.inbox)
            client.flush()
            (scene.directory / "slow").unlink()
            responses = [json.loads(client.receive().payload) for _ in range(2)]
            assert sorted(each.get("error", {}).get("err_code", 0) for each in responses) == [0, code], responses


def nats_server_finds_the_start_of_a_new_consumer_after_a_kill() -> None:
    with Scene() as scene:
        scene.stream("S")
        scene.consumer("S", "reader", deliver_policy="new")
        scene.publish("S", "1", "2", "3")
        scene.members[0].kill()
        scene.members[0].side = GO
        scene.start_servers()
        assert scene.api("CONSUMER.INFO.S.reader")["num_pending"] == 3


def main(part: str = "") -> None:
    for test in [
        a_message_is_not_older_than_its_sending,
        a_stop_does_not_make_a_stream_unknown,
        nats_server_continues_after_the_first_confirmed_batch,
        a_stop_finishes_the_deletion_of_a_consumer,
        a_consumer_that_is_being_deleted_is_in_the_way_of_no_request,
        nats_server_finds_the_start_of_a_new_consumer_after_a_kill,
    ]:
        if part in test.__name__:
            test()
            print(f"ok {test.__name__}")


if __name__ == "__main__":
    main(*sys.argv[1:])
