"""The files of backups: what replaces them, what checks them, and how they are listed."""

import json
import os
import shutil
import subprocess
from pathlib import Path

from scene import Scene

from support.programs import GO, OURS, program
from support.wait import wait_until


def add_streams(scene: Scene) -> None:
    for name in "A", "B":
        scene.stream(name)
        scene.publish(name, "first")


def resume_replaces_only_the_backup_of_its_stream() -> None:
    with Scene() as scene:
        add_streams(scene)
        scene.ok("backup create --all all/")
        (scene.work / "all/A/notes").write_text("not ours")
        (scene.work / "all/A.partial").mkdir()
        (scene.work / "all/A/stream.tar.s2").chmod(0o600)
        (scene.work / "linked").symlink_to("all/A")
        for count, target in enumerate(["all", "all/A/", "all/A/.", "linked/"], 2):
            scene.publish("A", "more")
            scene.check("backup", "create", "A", target, "--resume", changes=["./all/A/*.json", "./all/A/*.s2"])
            assert scene.json("backup info all/A")["messages"] == count
        assert (scene.work / "all/A/stream.tar.s2").stat().st_mode & 0o777 == 0o600

        scene.fill(["A"] * 50, 10_000)
        before = scene.inventory()
        scene.fails("backup create B all/A --resume", 8, "has the backup of the stream")
        scene.fails("backup create UNKNOWN new", 3)
        relay = scene.relay()
        relay.after(relay.close, received=100_000)
        scene.fails("backup create A all/A --resume --retry 0 --idle-timeout 2s", 6, through=relay)
        scene.check_unchanged(before)
        relay = scene.relay()
        relay.after(lambda: scene.fails("backup create A all/A --resume", 8, "another backup"), received=50_000)
        scene.ok("backup create A all/A --resume", through=relay)


def resume_keeps_only_a_backup_that_equals_its_stream(side: str) -> None:
    with Scene(side) as scene:
        add_streams(scene)

        def create_again() -> None:
            scene.delete("A")
            scene.stream("A")
            scene.publish("A", "other")

        def delete_saved_consumer() -> None:
            scene.consumer("A", "C")
            scene.ok("backup create A b --resume")
            scene.api("CONSUMER.DELETE.A.C")

        changes = {
            "nothing": lambda: None,
            "created again": create_again,
            "edited": lambda: scene.api("STREAM.UPDATE.A", {"name": "A", "description": "new"}),
            "consumer deleted": delete_saved_consumer,
            "file cut": lambda: os.truncate(scene.work / "b/stream.tar.s2", 40),
        }
        for name, change in changes.items():
            change()
            results = [scene.json("backup create A b --resume")["result"] for _ in range(2)]
            assert results == ["written", "unchanged"], (name, results)


def validate_fails_whenever_a_restore_would() -> None:
    def cut_without_manifest(copy: Path) -> None:
        (copy / "app/B/nats-rs-manifest.json").unlink()
        os.truncate(copy / "app/B/stream.tar.s2", (copy / "app/B/stream.tar.s2").stat().st_size - 3)

    harms = [
        lambda copy: shutil.rmtree(copy / "app"),
        lambda copy: shutil.rmtree(copy / "app/B"),
        lambda copy: shutil.copytree(copy / "app/A", copy / "app/B", dirs_exist_ok=True),
        lambda copy: (copy / "nats-rs-installation.json").write_text("{"),
        lambda copy: (copy / "app/B/stream.tar.s2").unlink(),
        lambda copy: (copy / "app/B/backup.json").unlink(),
        lambda copy: (copy / "app/B/nats-rs-manifest.json").write_text(""),
        lambda copy: shutil.copy(copy / "app/A/stream.tar.s2", copy / "app/B"),
        cut_without_manifest,
    ]
    with Scene() as scene:
        add_streams(scene)
        scene.ok("backup create --contexts admin,app b")
        scene.ok("backup validate b")
        scene.delete("A", "B")
        for number, harm in enumerate(harms):
            harm(shutil.copytree(scene.work / "b", scene.work / f"c{number}"))
            scene.fails(f"backup validate c{number}", 4)
            for flags in [], ["--dry-run"]:
                run = scene.run("backup", "restore", "--contexts", "app", f"c{number}", *flags)
                assert run.status in (1, 4) and scene.api("INFO")["streams"] == 0, str(run)
            # The others leave a directory of valid backups.
            if number >= 4:
                scene.fails(f"backup validate c{number}/app", 4)
                scene.fails(f"backup restore --all c{number}/app --dry-run", 9)


def nights_are_listed_with_dates_and_sizes_and_are_validated() -> None:
    with Scene() as scene:
        add_streams(scene)
        scene.ok("backup create --contexts app nights/1")
        scene.ok("backup create --all nights/2")
        scene.ok("backup create A nights/3")
        os.truncate(scene.work / "nights/2/B/stream.tar.s2", 40)
        rows = scene.json("backup ls nights")
        assert [row["backup"][7:] for row in rows] == ["1/app/A", "1/app/B", "2/A", "2/B", "3"], rows
        assert [row.get("messages") for row in rows] == [1, 1, 1, None, 1], rows
        for row in rows:
            directory = scene.work / row["backup"]
            assert row["bytes"] == (directory / "stream.tar.s2").stat().st_size
            assert row["created"] == json.loads((directory / "nats-rs-manifest.json").read_text())["created"]
        assert rows[0]["created"][:10] in scene.ok("backup ls nights").stdout
        scene.publish("A", "later")
        scene.ok("backup create A nights/1/app/A --resume")
        scene.fails("backup validate nights", 4, "nights/2/B")
        scene.fails("backup validate nights/1", 9, "another run")


def the_copy_of_a_piped_backup_is_private_and_is_removed() -> None:
    with Scene() as scene:
        command = [program("NATS_RS_BIN"), "--context", "app", "backup", "restore", "-"]
        with subprocess.Popen(command, env=scene.environment, stdin=subprocess.PIPE) as tool:
            [copy] = wait_until("the copy exists", lambda: list((scene.work / "tmp").iterdir()))
            assert copy.stat().st_mode & 0o077 == 0
            tool.terminate()
            tool.wait()
        assert not copy.exists()


CASES = [
    (resume_replaces_only_the_backup_of_its_stream,),
    *((resume_keeps_only_a_backup_that_equals_its_stream, side) for side in (OURS, GO)),
    (validate_fails_whenever_a_restore_would,),
    (nights_are_listed_with_dates_and_sizes_and_are_validated,),
    (the_copy_of_a_piped_backup_is_private_and_is_removed,),
]
