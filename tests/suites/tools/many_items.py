"""Commands that move many items keep many under way, keep their order, and say after a failure what became of each.

NATS_RS_BIN=… tests/suites/tools/many_items.py [PART_OF_A_NAME]
"""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.backups.scene import Scene
from support.busy.connection import Json
from support.programs import program
from support.relay import Relay
from support.wait import PATIENCE_SECONDS, wait_until

# More than a window of 256.
TEXTS = [f"text{number}" for number in range(1, 301)]
LINES = "".join(f"{text}\n" for text in TEXTS)


def withholding(scene: Scene, response: bytes, until: Callable[[], bool]) -> Relay:
    """Holds back the second response with a text. A command that waits for each response never gets further."""
    relay = scene.relay()
    relay.after(lambda: wait_until("the command has sent more", until), received=response, nth=2)
    return relay


def withholding_acks(scene: Scene, stream: str, count: int) -> Relay:
    return withholding(scene, f'{{"stream":"{stream}"'.encode(), lambda: scene.state(stream)["messages"] >= count)


def consumer_info(scene: Scene, stream: str, name: str) -> Json:
    return scene.api(f"CONSUMER.INFO.{stream}.{name}")


@contextlib.contextmanager
def started(
    scene: Scene, line: str, stdout: int = subprocess.PIPE, through: Relay | None = None
) -> Iterator[subprocess.Popen[str]]:
    scene.write_contexts(through)
    with subprocess.Popen(
        [program("NATS_RS_BIN"), *line.split()],
        env=scene.environment | {"NATS_CONTEXT": scene.app.name},
        stdin=subprocess.PIPE,
        stdout=stdout,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def deny(scene: Scene, *subjects: str) -> None:
    [server] = scene.members
    config = server.config_file.read_text()
    denied = json.dumps(subjects)
    user = f"{{ user: limited, password: limited, permissions {{ publish {{ deny: {denied} }} }} }}, {{ user: app,"
    server.config_file.write_text(config.replace("{ user: app,", user))
    server.process.send_signal(signal.SIGHUP)
    wait_until("the reload has ended", lambda: "Reloaded server configuration" in server.log())


def lines_are_published_without_waiting(scene: Scene) -> None:
    scene.stream("LINES")
    relay = withholding_acks(scene, "LINES", 200)
    run = scene.run("pub", "-J", "LINES", "--send-on", "newline", stdin=LINES, through=relay).succeeded()
    relay.check()
    assert scene.texts("LINES") == TEXTS
    assert re.findall(r"at sequence (\d+)", run.stderr) == [str(number) for number in range(1, 301)], str(run)

    relay = scene.relay()
    round_trips = []
    relay.after(lambda: round_trips.append("too many"), sent=b"PING", nth=20)
    run = scene.run("pub", "plain", "--send-on", "newline", stdin=LINES, through=relay).succeeded()
    assert run.stderr.count("Published") == len(TEXTS) and not round_trips, str(run)


def keys_are_written_without_waiting(scene: Scene) -> None:
    entries = "".join(json.dumps({"key": text, "value": text}) + "\n" for text in TEXTS)
    (scene.work / "entries").write_text(entries)
    for bucket, line in [
        ("A", "kv import A entries"),
        ("B", "kv import B entries --keep-existing"),
        ("C", "kv sync A C"),
    ]:
        scene.bucket(bucket)
        scene.ok(line, through=withholding_acks(scene, f"KV_{bucket}", 200))
        assert scene.texts(f"KV_{bucket}") == TEXTS, line


def an_invalid_key_prevents_the_whole_import(scene: Scene) -> None:
    (scene.work / "spaced").write_text('{"key":"a","value":"1"}\n{"key":"a b","value":"2"}\n')
    scene.bucket("SPACED")
    scene.fails("kv import SPACED spaced", 2, 'line 2: "a b" is not a valid key')
    assert scene.state("KV_SPACED")["messages"] == 0


def small_files_are_stored_together(scene: Scene) -> None:
    (scene.work / "files").mkdir()
    for text in TEXTS[:10]:
        (scene.work / "files" / text).write_text(text)
    scene.ok("object add FILES")
    scene.ok("object sync files FILES", through=withholding_acks(scene, "OBJ_FILES", 10))
    assert dict(scene.connection.entries("OBJ_FILES")) == {text: text.encode() for text in TEXTS[:10]}


def objects_appear_in_order(scene: Scene) -> None:
    (scene.work / "ordered").mkdir()
    # An empty file has no chunks to wait for.
    for name, text in [("a", "text"), ("b", ""), ("c", "text"), ("d", "")]:
        (scene.work / "ordered" / name).write_text(text)
    scene.ok("object add ORDERED")
    scene.ok("object sync ordered ORDERED")
    descriptions = scene.ok("stream cat OBJ_ORDERED --raw --subject $O.ORDERED.M.>").stdout.splitlines()
    assert [json.loads(line)["name"] for line in descriptions] == ["a", "b", "c", "d"], descriptions


def a_failure_names_each_message(scene: Scene) -> None:
    scene.stream("SHORT", max_msg_size=10)
    lines = "a\nb\nthis is too long\nso is this line\nc\n"
    run = scene.run("pub", "-J", "SHORT", "--send-on", "newline", stdin=lines)
    assert run.status == 1 and "stored 3 of the first 5 messages" in run.stderr, str(run)
    assert "not stored: messages 3 to 4" in run.stderr and scene.texts("SHORT") == ["a", "b", "c"], str(run)

    scene.stream("FULL", max_msgs=10, discard="new")
    run = scene.run("pub", "-J", "FULL", "x", "--count", "100000")
    [sent] = re.findall(r"stored 10 of the first (\d+) messages", run.stderr)
    unstored = "message 11" if sent == "11" else f"messages 11 to {sent}"
    assert run.status == 1 and int(sent) <= 266 and f"not stored: {unstored}\n" in run.stderr, str(run)

    scene.stream("CUT")
    relay = scene.relay()
    relay.after(relay.cut, sent=b"PUB CUT", nth=2)
    scene.fails("pub -J CUT x --count 5 --timeout 2s", 6, "unknown whether stored: messages 2 to 5", relay)


def a_pause_of_the_input_reports_a_failure(scene: Scene) -> None:
    scene.stream("PAUSED", max_msgs=1, discard="new")
    with started(scene, "pub -J PAUSED --send-on newline") as process:
        process.stdin.write("a\nb\n")
        process.stdin.flush()
        assert process.wait(PATIENCE_SECONDS) == 1


def only_printed_messages_are_acknowledged(scene: Scene) -> None:
    scene.stream("JOBS")
    scene.publish("JOBS", *TEXTS)
    for name, line in [("N", "consumer next JOBS {}"), ("S", "consumer sub JOBS {}"), ("D", "sub JOBS --durable {}")]:
        scene.consumer("JOBS", name)
        relay = withholding(
            scene, b" 0\r\n\r\n", lambda name=name: consumer_info(scene, "JOBS", name)["ack_floor"]["stream_seq"] > 2
        )
        # A pipe would get one message at a time.
        printed = scene.work / "printed"
        all_but_one = f"{line.format(name)} --count 299 --raw"
        with printed.open("w") as file, started(scene, all_but_one, file.fileno(), relay) as process:
            assert process.wait(PATIENCE_SECONDS) == 0, line
        relay.check()
        assert printed.read_text().split() == TEXTS[:299]
        info = consumer_info(scene, "JOBS", name)
        assert (info["ack_floor"]["stream_seq"], info["num_pending"]) == (299, 1), line

        scene.consumer("JOBS", f"{name}_ONE", max_ack_pending=1)
        assert scene.ok(f"{line.format(f'{name}_ONE')} --count 3 --raw").stdout.split() == TEXTS[:3]

        scene.consumer("JOBS", f"{name}_UNREAD")
        reading, writing = os.pipe()
        os.close(reading)
        with started(scene, f"{line.format(f'{name}_UNREAD')} --count 299 --raw", writing) as process:
            assert process.wait(PATIENCE_SECONDS) == 141, line
        os.close(writing)
        info = consumer_info(scene, "JOBS", f"{name}_UNREAD")
        assert info["num_ack_pending"] == info["delivered"]["stream_seq"] > 0, line


def a_reader_that_ends_costs_no_further_message(scene: Scene) -> None:
    scene.stream("HEAD")
    scene.publish("HEAD", *TEXTS)
    for name, line in [("N", "consumer next HEAD {}"), ("S", "consumer sub HEAD {}"), ("D", "sub HEAD --durable {}")]:
        scene.consumer("HEAD", name)
        reading, writing = os.pipe()
        relay = scene.relay()
        relay.after(lambda reading=reading: os.close(reading), received=b" 0\r\n\r\n", nth=21)
        with started(scene, f"{line.format(name)} --count 299 --raw", writing, relay) as process:
            assert process.wait(PATIENCE_SECONDS) == 141, line
        os.close(writing)
        assert consumer_info(scene, "HEAD", name)["ack_floor"]["stream_seq"] == 21, line


def no_request_is_open_while_the_output_blocks(scene: Scene) -> None:
    """It would receive the messages again whose ack_wait passes."""
    scene.stream("SLOW")
    scene.publish("SLOW", "x" * 200_000, "y" * 200_000)
    scene.consumer("SLOW", "C")
    with started(scene, "consumer sub SLOW C --raw") as process:
        assert process.stdout.read(1) == "x"
        assert consumer_info(scene, "SLOW", "C")["num_waiting"] == 0


def printing_a_stream_leaves_room_for_its_worker(scene: Scene) -> None:
    scene.stream("SINGLE", max_consumers=1)
    scene.publish("SINGLE", *["x" * 2000] * 150)
    with started(scene, "stream cat SINGLE --raw") as process:
        assert process.stdout.read(1) == "x"
        scene.consumer("SINGLE", "WORKER")


def limited_users_are_served(scene: Scene) -> None:
    scene.stream("READ")
    scene.publish("READ", *TEXTS)
    relay = scene.relay()
    relay.after(lambda: None, sent=b"$JS.API.CONSUMER.CREATE")
    assert scene.ok("stream cat READ --raw", through=relay).stdout == LINES

    scene.stream("PARTLY", subjects=["partly.*"])
    deny(scene, "partly.2", "$JS.FC.>", "$JS.API.CONSUMER.CREATE.READ.>")
    assert scene.ok("stream cat READ --raw --user limited --password limited").stdout == LINES
    scene.fails("pub -J partly.{{Count}} x --count 3 --user limited --password limited", 7, "not stored: message 2")

    scene.stream("LARGE")
    texts = [text + "x" * 30_000 for text in TEXTS[:150]]
    scene.publish("LARGE", *texts)
    run = scene.ok("stream cat LARGE --raw --user limited --password limited")
    assert run.stdout.split() == texts and not run.stderr, run.stderr


def lost_messages_with_ids_are_sent_again_in_order(scene: Scene) -> None:
    scene.stream("AGAIN")
    relay = scene.relay()
    relay.after(relay.cut, sent=b"PUB AGAIN", nth=3)
    scene.ok("pub -J AGAIN text{{Count}} -H Nats-Msg-Id:{{Count}} --count 5 --timeout 2s", through=relay)
    assert scene.texts("AGAIN") == TEXTS[:5]

    # Sent again, the second message would follow the third.
    scene.stream("GAP", subjects=["gap.1", "gap.3"])
    relay = scene.relay()
    repetitions = []
    relay.after(lambda: repetitions.append("gap.2"), sent=b"PUB gap.2", nth=2)
    scene.fails("pub -J gap.{{Count}} x --count 3", 6, "not stored: message 2", relay)
    assert not repetitions


def no_window_follows_a_missed_message(scene: Scene) -> None:
    scene.stream("HOLE", subjects=[f"hole.{number}" for number in range(1, 301) if number != 200])
    scene.fails("pub -J hole.{{Count}} x --count 300", 6, "not stored: message 200")
    assert scene.state("HOLE")["messages"] <= 256


def main() -> None:
    alone = [
        lines_are_published_without_waiting,
        keys_are_written_without_waiting,
        an_invalid_key_prevents_the_whole_import,
        small_files_are_stored_together,
        objects_appear_in_order,
        a_failure_names_each_message,
        a_pause_of_the_input_reports_a_failure,
        only_printed_messages_are_acknowledged,
        a_reader_that_ends_costs_no_further_message,
        no_request_is_open_while_the_output_blocks,
        printing_a_stream_leaves_room_for_its_worker,
        limited_users_are_served,
    ]
    clustered = [lost_messages_with_ids_are_sent_again_in_order, no_window_follows_a_missed_message]
    for server_count, tests in [(1, alone), (3, clustered)]:
        chosen = [test for test in tests if "".join(sys.argv[1:]) in test.__name__]
        if not chosen:
            continue
        with Scene(server_count=server_count) as scene:
            for test in chosen:
                test(scene)
                print("ok", test.__name__)


if __name__ == "__main__":
    main()
