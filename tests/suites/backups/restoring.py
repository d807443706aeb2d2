"""What a restore changes: the positions of sources, the end of a stream, and the name of a bucket."""

import json
import subprocess

from scene import Scene

from support.busy.connection import Request
from support.programs import GO, OURS, ROOT
from support.wait import wait_until


def sources_neither_repeat_nor_skip(side: str, restorer: str, how: str) -> None:
    with Scene(side) as scene:
        scene.stream("LOG")
        scene.stream("QUEUE", retention="workqueue")
        scene.stream("ALL", sources=[{"name": "LOG"}, {"name": "QUEUE"}])
        for stream, text in ("LOG", "log 1"), ("QUEUE", "job 1"):
            scene.publish(stream, text)
            scene.await_text("ALL", text)

        def move_a_job() -> None:
            scene.publish("QUEUE", "job 2")
            scene.await_text("ALL", "job 2")

        relay = scene.relay()
        relay.after(move_a_job, sent=b"SNAPSHOT.ALL ")
        relay.after(lambda: scene.publish("LOG", "log 2"), sent=b"SNAPSHOT.LOG ")
        scene.ok(f"backup create {how} b", through=relay)
        scene.replace_servers(restorer)
        scene.ok(f"backup restore {how} b")
        for stream, text in ("LOG", "log 3"), ("QUEUE", "job 3"):
            scene.publish(stream, text)
            texts = scene.await_text("ALL", text)
        assert texts == ["log 1", "job 1", "job 2", "log 2", "log 3", "job 3"], texts


def a_copy_waits_for_an_origin_whose_restore_has_failed() -> None:
    with Scene() as scene:
        scene.stream("LOG")
        scene.publish("LOG", "1")
        scene.stream("ALL", sources=[{"name": "LOG"}])
        scene.await_text("ALL", "1")
        scene.ok("backup create --all b")
        scene.delete("ALL", "LOG")
        scene.stream("OBSTACLE", subjects=["LOG"])
        scene.fails("backup restore --all b -o json", 1, "its origin LOG was not restored")
        scene.delete("OBSTACLE")
        scene.ok("backup restore --all b --resume")
        scene.publish("LOG", "2")
        assert scene.await_text("ALL", "2") == ["1", "2"]


def a_source_continues_although_its_messages_are_gone(server_count: int, storage: str) -> None:
    with Scene(OURS, server_count) as scene:
        scene.stream("LOG")
        scene.publish("LOG", "1", "2")
        scene.stream("WORK", sources=[{"name": "LOG"}], retention="workqueue", storage=storage)
        scene.consumer("WORK", "C")
        scene.take("WORK", "C", 2)
        wait_until("the queue is empty", lambda: not scene.texts("WORK"))
        scene.api("STREAM.UPDATE.WORK", scene.api("STREAM.INFO.WORK")["config"] | {"sources": [], "subjects": ["W"]})
        # It is older than the end of WORK, so a guess by time would skip it.
        scene.publish("LOG", "3")
        scene.publish("W", "own")
        scene.ok("backup create LOG b/LOG")
        scene.ok("backup create WORK b/WORK")
        head = json.loads((scene.work / "b/WORK/backup.json").read_text())
        head["config"]["sources"] = [{"name": "LOG"}]
        (scene.work / "b/WORK/backup.json").write_text(json.dumps(head))
        (scene.work / "b/WORK/nats-rs-manifest.json").unlink()
        scene.delete("WORK", "LOG")
        scene.ok("backup restore b/LOG")
        scene.ok("backup restore --all b --resume")
        scene.publish("LOG", "4")
        assert scene.await_text("WORK", "4") == ["own", "3", "4"], scene.texts("WORK")


def a_source_continues_from_a_backup_of_0_5_0() -> None:
    with Scene() as scene:
        archive = ROOT / "tests/fixtures/rs-backups-0.5.0/backups.tar.gz"
        subprocess.run(["tar", "-xzf", archive, "-C", scene.work], check=True)
        scene.ok("backup restore --all b")
        scene.publish("LOG", "3")
        assert scene.await_text("WORK", "3") == ["3"], scene.texts("WORK")
        assert scene.texts("LOG") == ["1", "2", "3"] and scene.take("WORK", "C", 1) == [3]


def a_consumer_with_order_by_key_continues_from_a_backup_of_c1f9ac26() -> None:
    with Scene() as scene:
        archive = ROOT / "tests/fixtures/rs-backups-c1f9ac26/backups.tar.gz"
        subprocess.run(["tar", "-xzf", archive, "-C", scene.work], check=True)
        scene.ok("backup restore --all b")
        assert scene.api("CONSUMER.INFO.JOBS.C")["nats_rs"]["dying"] == 1
        assert scene.take("JOBS", "C", 1) == [6]
        scene.stream("DEAD", subjects=["$DLQ.JOBS.>"])
        assert scene.await_text("DEAD", "job 2") == ["job 2"]
        assert scene.take("JOBS", "C", 1) == [5]


def a_source_starts_over_in_an_origin_that_was_created_again(is_saved: bool) -> None:
    with Scene() as scene:
        scene.stream("LOG")
        scene.publish("LOG", "old")
        scene.stream("ALL", sources=[{"name": "LOG"}])
        scene.await_text("ALL", "old")
        scene.ok("backup create --all b")
        scene.delete("ALL", "LOG")
        scene.stream("LOG")
        scene.publish("LOG", "new 1", "new 2")
        if is_saved:
            scene.ok("backup create LOG b --resume")
            scene.delete("LOG")
        scene.ok("backup restore --all b --resume")
        assert scene.await_text("ALL", "new 2") == ["old", "new 1", "new 2"]


def until_ends_streams_consumers_and_copies_at_one_time(side: str) -> None:
    with Scene(side) as scene:
        scene.stream("LOG")
        scene.stream("ALL", sources=[{"name": "LOG"}])
        scene.stream("COPY", mirror={"name": "LOG"})
        scene.publish("LOG", "1", "2")
        scene.await_text("ALL", "2")
        until = scene.time_of("ALL", 2)
        scene.publish("LOG", "bad", "worse", "worst")
        for copy in "ALL", "COPY":
            scene.await_text(copy, "worst")
        for name, acknowledged, pending in ("behind", 1, 0), ("done", 5, 0), ("working", 1, 3):
            scene.consumer("LOG", name)
            scene.take("LOG", name, acknowledged)
            if pending:
                scene.take("LOG", name, pending, acknowledges=False)
        scene.consumer("LOG", "late", deliver_policy="by_start_sequence", opt_start_seq=5)
        scene.consumer("LOG", "new", deliver_policy="new")
        scene.ok("backup create --contexts app b")
        scene.lose_all_disks()
        run = scene.ok("backup restore --contexts app b --until", until)
        assert "Leaving out 9 messages" in run.stderr and "replaced" in run.stderr, str(run)
        assert scene.api("CONSUMER.INFO.LOG.working")["num_ack_pending"] == 1
        scene.publish("LOG", "3")
        for stream in "LOG", "ALL", "COPY":
            assert scene.await_text(stream, "3") == ["1", "2", "3"], stream
        following = [scene.take("LOG", name, 1) for name in ("behind", "done", "working", "late", "new")]
        assert following == [[2], [3], [3], [3], [3]], following
        scene.fails("backup restore --all b/app --resume -o json", 9, "has ended at sequence 3 of 5")
        scene.ok("backup restore b/app/LOG --rename NONE --until 2001-01-01", "--set", 'subjects=["NONE"]')
        assert scene.state("NONE")["last_seq"] == 0


def until_keeps_the_dead_letters_of_earlier_jobs() -> None:
    with Scene() as scene:
        scene.stream("JOBS", retention="workqueue")
        scene.ok("consumer add JOBS C --pull --dead-letter term --dead-letter-stream DEAD")
        scene.publish("JOBS", "early")
        until = scene.time_of("JOBS", 1)
        scene.publish("JOBS", "late")
        scene.connection.request_all([Request(job.reply, b"+TERM") for job in scene.connection.fetch("JOBS", "C", 2)])
        wait_until("both jobs have left", lambda: not scene.texts("JOBS"))
        scene.ok("backup create --all b")
        scene.delete("JOBS", "DEAD")
        scene.fails(f"backup restore --all b --until {until}", 9, "JOBS: --until cannot bring back jobs")
        assert scene.texts("DEAD") == ["early"]


def buckets_and_object_stores_work_under_another_name(side: str) -> None:
    with Scene(side) as scene:
        for line in "kv add B", "kv put B key good", "object add O", "object put O notes.txt":
            scene.ok(line)
        scene.consumer("KV_B", "C", filter_subject="$KV.B.key")
        watcher = {"deliver_subject": "watching", "ack_policy": "none", "inactive_threshold": 3600 * 10**9}
        scene.api("CONSUMER.CREATE.KV_B", {"stream_name": "KV_B", "config": watcher})
        scene.ok("backup create --all b")
        scene.ok("kv put B key bad")
        scene.ok("object rm O notes.txt --force")
        scene.ok("backup restore b/KV_B --rename KV_OLD")
        scene.ok("backup restore b/OBJ_O --rename OBJ_OLD")
        assert [scene.ok(f"kv get {name} key --raw").stdout.strip() for name in ("OLD", "B")] == ["good", "bad"]
        assert scene.state("KV_OLD")["consumer_count"] == 1 and scene.take("KV_OLD", "C", 1) == [1]
        scene.ok("object get OLD notes.txt --output-file copy.txt")
        assert (scene.work / "copy.txt").read_text() == (scene.work / "notes.txt").read_text()
        assert json.loads(scene.texts("OBJ_OLD")[-1])["bucket"] == "OLD"

        [server] = scene.members
        server.stop()
        scene.ok("backup to-store b/KV_B --account APP --rename KV_COLD", str(server.directory / "store"))
        scene.start_servers()
        assert scene.ok("kv get COLD key --raw").stdout.strip() == "good"


AT_ONCE = 2
CASES = [
    (a_source_continues_from_a_backup_of_0_5_0,),
    (a_consumer_with_order_by_key_continues_from_a_backup_of_c1f9ac26,),
    (until_keeps_the_dead_letters_of_earlier_jobs,),
    (a_copy_waits_for_an_origin_whose_restore_has_failed,),
    (sources_neither_repeat_nor_skip, OURS, OURS, "--all"),
    (sources_neither_repeat_nor_skip, OURS, GO, "--contexts app"),
    (sources_neither_repeat_nor_skip, GO, OURS, "--contexts app"),
    *((a_source_continues_although_its_messages_are_gone, *each) for each in [(1, "file"), (1, "memory"), (3, "file")]),
    *((a_source_starts_over_in_an_origin_that_was_created_again, each) for each in (False, True)),
    *((until_ends_streams_consumers_and_copies_at_one_time, side) for side in (OURS, GO, "2.10.26")),
    *((buckets_and_object_stores_work_under_another_name, side) for side in (OURS, GO, "2.10.26")),
]
