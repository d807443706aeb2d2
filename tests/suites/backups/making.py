"""What a backup has, if the stream changes while it is sent."""

import json
import subprocess
import time

from scene import NARROW_WINDOW, Scene

from support.busy.connection import Request
from support.files import files_below
from support.programs import GO, OURS, program
from support.relay import Relay
from support.size import size
from support.wait import wait_until

KEYS = [f"$KV.B.k{number}" for number in range(400)]
# Together, more than a block, and more than nats-server compresses ahead.
VALUE_BYTES = 30_000


def a_backup_is_of_one_moment(server_count: int, config: dict[str, str], options: str, restorer: str) -> None:
    with Scene(OURS, server_count, options) as scene:
        scene.bucket("B", **config)
        scene.fill(KEYS, VALUE_BYTES)
        scene.consumer("KV_B", "C")
        scene.take("KV_B", "C", 5)
        before = scene.connection.messages("KV_B")

        def change() -> None:
            scene.take("KV_B", "C", 5)
            scene.api("STREAM.MSG.DELETE.KV_B", {"seq": 399})
            scene.fill(KEYS[-50:], 1)

        relay = scene.relay()
        relay.after(change, received=50_000)
        relay.after(lambda: scene.api("STREAM.PURGE.KV_B"), received=200_000)
        if server_count > 1:
            relay.after(lambda: scene.api("STREAM.LEADER.STEPDOWN.KV_B"), received=400_000)
        created = scene.ok("backup create KV_B b", *NARROW_WINDOW, through=relay)
        assert "lacks 1 message, erased" in created.stderr, str(created)
        scene.replace_servers(restorer)
        scene.ok("backup restore b")
        del before[399]
        assert scene.connection.messages("KV_B") == before
        assert scene.take("KV_B", "C", 1) == [6]


def a_backup_without_a_damaged_message_fails() -> None:
    with Scene() as scene:
        # The limit makes the blocks small.
        scene.stream("S", max_bytes=120_000, duplicate_window=100_000_000)
        scene.fill(["S"] * 100, 1000)
        server = scene.members[0]
        server.stop()
        # A start reads the blocks within the duplicate window, and the server would repair the file from its memory.
        stopped = time.monotonic()
        wait_until("the window has passed", lambda: time.monotonic() - stopped > 0.2)
        scene.start_servers()
        [block] = files_below(server.directory / "store", "streams/S/msgs/2.blk")
        with block.open("r+b") as file:
            file.seek(500)
            file.write(b"damage")
        scene.fails("backup create S b", 9, "could not read")
        assert scene.json("backup info b")["messages"] == 99
        scene.delete("S")
        for line in "validate b", "convert b converted", "to-store b store --server-stopped", "restore b":
            scene.fails(f"backup {line}", 9, "lacks 1 message, damaged")


def a_renamed_copy_fails_if_it_pushes_to_the_subscribers_of_the_original() -> None:
    with Scene() as scene:
        scene.stream("S")
        scene.api(
            "CONSUMER.CREATE.S.C", {"stream_name": "S", "config": {"durable_name": "C", "deliver_subject": "service"}}
        )
        scene.ok("backup stream S b")
        scene.fails("backup restore stream b --rename T --set subjects=T --dry-run", 9, "get its messages too")
        scene.delete("S")
        scene.ok("backup restore stream b --rename T")


def a_backup_of_an_account_fails_without_an_offline_stream() -> None:
    with Scene() as scene:
        scene.stream("S")
        scene.stream("OFFLINE")
        server = scene.members[0]
        server.stop()
        # The server keeps a second copy of the configuration.
        for meta in server.directory.glob("store/**/streams/OFFLINE/*meta*"):
            meta.write_text("damage")
        server.start()
        scene.fails("backup account b", 9, "skipped the stream OFFLINE")
        for line in "stream ls --quiet", "consumer ls", "consumer ls --names":
            scene.fails(line, 9, "the stream OFFLINE")
        scene.ok("kv ls")
        scene.delete("S")
        scene.ok("backup restore account b")
        assert scene.texts("S") == []


def overwriting(scene: Scene) -> Relay:
    relay = scene.relay()
    relay.after(lambda: scene.fill(KEYS[:3] + KEYS[-20:], 1), received=50_000)
    return relay


def the_tool_completes_a_bucket_of_nats_server(has_hot_key: bool) -> None:
    with Scene(GO) as scene:
        scene.bucket("B")
        scene.fill(KEYS, VALUE_BYTES)
        scene.consumer("KV_B", "C")
        scene.take("KV_B", "C", 5)
        relay = overwriting(scene)
        if has_hot_key:
            # It is replaced before each pass can read it.
            for nth in 2, 3, 4:
                relay.after(lambda: scene.fill(KEYS[-1:], 1), received=b"stream_info_response", nth=nth)
        created = scene.ok("backup create KV_B b", *NARROW_WINDOW, through=relay)
        assert not created.stderr and not scene.ok("backup validate b").stderr, str(created)
        assert scene.json("backup info b")["messages"] == len(KEYS)
        live = scene.connection.messages("KV_B")
        for restorer in GO, OURS:
            scene.replace_servers(restorer)
            scene.ok("backup restore b")
            assert scene.connection.messages("KV_B") == live
            assert scene.take("KV_B", "C", 1) == [6]


def the_tool_completes_a_piped_bucket_of_nats_server() -> None:
    with Scene(GO) as scene:
        scene.bucket("B")
        scene.fill(KEYS, VALUE_BYTES)
        scene.write_contexts(overwriting(scene))
        command = [program("NATS_RS_BIN"), "--context", "app", "backup", "create", "KV_B", "-", *NARROW_WINDOW]
        created = subprocess.run(command, env=scene.environment, capture_output=True, check=True)
        assert not list((scene.work / "tmp").iterdir())
        (scene.work / "piped").write_bytes(created.stdout)
        (scene.work / "config.json").write_text(json.dumps(scene.api("STREAM.INFO.KV_B")["config"]))
        live = scene.connection.messages("KV_B")
        scene.replace_servers(OURS)
        scene.ok("backup restore piped --config config.json")
        assert max(live) > len(KEYS) and scene.connection.messages("KV_B") == live


def a_piped_bucket_of_nats_server_needs_no_room_for_a_temporary_file() -> None:
    with Scene(GO) as scene:
        scene.bucket("B")
        scene.fill(KEYS[:10], VALUE_BYTES)
        scene.write_contexts(None)
        small_files = ["sh", "-c", 'trap "" XFSZ; ulimit -f 64; exec "$@"', "sh"]
        command = [program("NATS_RS_BIN"), "--context", "app", "backup", "create", "KV_B", "-", *NARROW_WINDOW]
        created = subprocess.run([*small_files, *command], env=scene.environment, capture_output=True, check=True)
        assert not list((scene.work / "tmp").iterdir())
        (scene.work / "piped").write_bytes(created.stdout)
        assert scene.json("backup info piped")["messages"] == 10


def a_completed_bucket_has_no_purged_or_discarded_value() -> None:
    with Scene(GO) as scene:
        scene.bucket("B", history=5, max_msgs=400)
        scene.fill(KEYS, VALUE_BYTES)
        purges = [Request(key, b"", [("KV-Operation", "PURGE"), ("Nats-Rollup", "sub")]) for key in KEYS[::399]]
        relay = scene.relay()
        relay.after(lambda: scene.connection.request_all([*purges, Request("$KV.B.new")]), received=50_000)
        scene.ok("backup create KV_B b", *NARROW_WINDOW, through=relay)
        saved = scene.json("backup info b")
        assert (saved["messages"], saved["first_seq"], saved["last_seq"]) == (400, 3, 403), saved


def the_tool_completes_an_object_store_of_nats_server() -> None:
    with Scene(GO) as scene:

        def put(name: str, length: int = 200_000) -> None:
            (scene.work / name).write_bytes(scene.random.randbytes(length))
            scene.ok(f"object put O {name} --force")

        scene.ok("object add O")
        put("large", len(KEYS) * VALUE_BYTES)
        put("hot")
        relay = scene.relay()
        relay.after(lambda: put("large"), received=50_000)
        relay.after(lambda: put("hot"), received=150_000)
        for nth in 2, 3, 4:
            relay.after(lambda: put("hot"), received=b"stream_info_response", nth=nth)
        assert not scene.ok("backup create OBJ_O b", *NARROW_WINDOW, through=relay).stderr
        live = scene.connection.messages("OBJ_O")
        scene.replace_servers(OURS)
        scene.ok("backup restore b")
        assert scene.connection.messages("OBJ_O") == live


def a_backup_that_cannot_be_completed_restores_but_fails(is_piped: bool) -> None:
    with Scene(GO) as scene:
        scene.bucket("B")
        scene.fill(KEYS, VALUE_BYTES)
        config = scene.members[0].config_file
        denial = 'password: app, permissions { publish { deny: "$JS.API.STREAM.MSG.GET.>" } }'
        config.write_text(config.read_text().replace("password: app", denial))
        scene.members[0].restart()
        target = ["-"] if is_piped else ["b", "-o", "json", "--quiet"]
        runs = [scene.run("backup", "create", "KV_B", *target, *NARROW_WINDOW, through=overwriting(scene))]
        if not is_piped:
            assert "can be missing" in json.loads(runs[0].stdout)["warnings"][0]
            scene.replace_servers(OURS)
            runs += [
                scene.run("backup", *words, "b") for words in (["validate"], ["restore", "--dry-run"], ["restore"])
            ]
            assert scene.state("KV_B")["messages"] == len(KEYS) - 20
        for run in runs:
            assert run.status == 9, run.stderr
            assert "20 messages left the stream" in run.stderr and "can be missing" in run.stderr, run.stderr


def two_nights_have_the_same_bytes_for_the_same_messages(side: str) -> None:
    with Scene(side) as scene:
        scene.stream("S", max_msgs=300)
        nights = []
        for count in 300, 3:
            scene.fill(["S"] * count, 10_000)
            scene.ok("backup create S b --resume")
            nights.append((scene.work / "b/stream.tar.s2").read_bytes())
        assert nights[0][600_000:-600_000] in nights[1]


ENCRYPTED = 'key: "a key for the test"'
STORES = [{}, {"compression": "s2"}, {"storage": "memory"}]
MOMENTS = [(count, config, options, GO) for count in (1, 3) for config in STORES for options in ("", ENCRYPTED)]
SOME_MOMENTS = [(1, STORES[1], "", GO), (3, STORES[0], "", OURS)]
CASES = [
    *((two_nights_have_the_same_bytes_for_the_same_messages, side) for side in (OURS, GO)),
    *((a_backup_is_of_one_moment, *each) for each in SOME_MOMENTS + size([], MOMENTS, MOMENTS)),
    *((the_tool_completes_a_bucket_of_nats_server, each) for each in (False, True)),
    (the_tool_completes_a_piped_bucket_of_nats_server,),
    (a_piped_bucket_of_nats_server_needs_no_room_for_a_temporary_file,),
    (a_backup_without_a_damaged_message_fails,),
    (a_renamed_copy_fails_if_it_pushes_to_the_subscribers_of_the_original,),
    (a_backup_of_an_account_fails_without_an_offline_stream,),
    (a_completed_bucket_has_no_purged_or_discarded_value,),
    (the_tool_completes_an_object_store_of_nats_server,),
    *((a_backup_that_cannot_be_completed_restores_but_fails, each) for each in (False, True)),
]
