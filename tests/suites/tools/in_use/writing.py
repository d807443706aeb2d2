"""Imports, syncs and uploads keep what others write, and say what is unknown after a failure."""

import base64
import json
import re
import shlex
import signal

from suites.tools.in_use.tool_site import ToolSite
from support.relay import Relay
from support.wait import wait_until


def put_empty_object(site: ToolSite, store: str, name: str) -> None:
    """Writes as an application does, while a command runs."""
    description = json.dumps({"name": name, "bucket": store, "nuid": "other", "size": 0, "chunks": 0}).encode()
    site.publish(
        f"$O.{store}.M.{base64.urlsafe_b64encode(name.encode()).decode()}", [description], [("Nats-Rollup", "sub")]
    )


def keys_that_others_write_meanwhile_stay(site: ToolSite) -> None:
    site.prepare(
        "kv add FROM --history 5", "kv add TO", "kv put FROM a old", "kv put FROM b old", "kv put FROM gone old"
    )
    site.prepare("kv del FROM gone --yes", "kv export FROM --history --file from.jsonl")
    relay = site.when(lambda _: site.publish("$KV.TO.b", [b"fresh"]), sent=b"PUB $KV.TO.b")
    site.expect("kv import TO from.jsonl --keep-existing", "app/KV_TO", through=relay)
    assert site.entries("KV_TO") == {"a": b"old", "b": b"fresh"}

    site.prepare("kv put TO used old", "kv put TO unused old")
    relay = site.when(lambda _: site.publish("$KV.TO.used", [b"fresh"]), sent=b"PUB $KV.TO.used")
    assert "left as they are: used" in site.expect("kv sync FROM TO --prune --yes", "app/KV_TO", [8], relay).stderr
    relay = site.when(lambda _: site.publish("$KV.TO.gone", [b"back"]), sent=b"STREAM.PURGE")
    site.expect("kv compact TO --older-than 0s --yes", "app/KV_TO", through=relay)
    assert site.entries("KV_TO") == {"a": b"old", "b": b"old", "used": b"fresh", "gone": b"back"}


def an_imported_history_keeps_deleted_keys_deleted(site: ToolSite) -> None:
    site.prepare("kv add RESTORED --history 5 --marker-ttl 1m")
    export = site.expect("kv export PROFILES --history --file profiles.jsonl", "./profiles.jsonl")
    site.expect("kv import RESTORED profiles.jsonl", "app/KV_RESTORED")
    site.app.records["KV_PROFILES"].check(site.entries("KV_RESTORED").items(), export.period)
    site.expect("kv import RESTORED profiles.jsonl")


def objects_that_are_skipped_or_written_meanwhile_stay(site: ToolSite) -> None:
    for name in "plain", "linked", "sub/below", "removed", "rewritten":
        site.write(f"tree/{name}", name)
    site.prepare("object add TREE", "object sync tree TREE")
    for name in "linked", "sub", "removed", "rewritten":
        (site.work / "tree" / name).rename(site.work / name)
    for name in "linked", "sub":
        (site.work / "tree" / name).symlink_to(f"../{name}")
    relay = site.when(lambda _: put_empty_object(site, "TREE", "rewritten"), sent=b"PUB $O.TREE.M.", nth=2)
    assert "skipped linked" in site.expect("object sync tree TREE --prune --yes", "app/OBJ_TREE", [9], relay).stderr
    assert site.entries("OBJ_TREE").keys() == {"plain", "linked", "sub/below", "rewritten"}

    site.prepare("object export TREE exported", "object add REFILLED")
    relay = site.when(lambda _: put_empty_object(site, "REFILLED", "linked"), sent=b"PUB $O.REFILLED.M.")
    site.expect("object import REFILLED exported --keep-existing", "app/OBJ_REFILLED", through=relay)
    site.write("exported/data/1", "damaged")
    site.expect("object import REFILLED exported --yes", "app/OBJ_REFILLED", [1])
    assert site.entries("OBJ_REFILLED") == site.entries("OBJ_TREE") | {"linked": b""}
    assert "chunk" not in site.expect("object verify REFILLED").stderr


def an_unconfirmed_upload_leaves_a_whole_version(site: ToolSite) -> None:
    site.prepare("object add MODELS", "object put MODELS older.out --name model")
    relay = site.when(Relay.pause, sent=b"PUB $O.MODELS.M.")
    run = site.expect("object put MODELS notes.txt --name model -f", "app/OBJ_MODELS", [6], relay)
    assert "unknown whether" in run.stderr, str(run)
    relay.resume()
    wait_until("the description has arrived", lambda: site.api("STREAM.INFO.OBJ_MODELS")["state"]["last_seq"] == 4)
    hint = site.expect("object verify MODELS").stderr.partition("free the space: nats-rs ")[2]
    site.run(*shlex.split(hint), "--yes").succeeded()
    assert site.api("STREAM.INFO.OBJ_MODELS")["state"]["messages"] == 2
    assert site.entries("OBJ_MODELS") == {"model": site.read("notes.txt").encode()}


def an_interrupted_upload_removes_its_chunks(site: ToolSite) -> None:
    site.prepare("object add UPLOADS")
    site.write("upload", "x" * 500_000)
    relay = site.when(lambda _: site.process.terminate(), sent=50_000)
    site.expect("object put UPLOADS upload --chunk-size 1KB", "app/OBJ_UPLOADS", [-signal.SIGTERM], relay)
    state = site.api("STREAM.INFO.OBJ_UPLOADS")["state"]
    assert state["messages"] == 0 < state["last_seq"], state


def check_resumed_import(site: ToolSite, stream: str, relay: Relay | None, statuses: list[int]) -> None:
    # After the first 60 kB, more than two windows of lines remain. So the import cannot end before it sees a signal.
    numbers = range(1200)
    lines = [
        json.dumps({"seq": number, "subject": stream, "data": f"{number} {'x' * 100}"}) + "\n" for number in numbers
    ]
    site.write("lines", "".join(lines))
    run = site.expect(f"stream import {stream} lines --dedup --yes", f"app/{stream}", statuses, relay)
    [done] = re.findall(r"all up to line (\d+); resume", run.stderr) if run.status else [len(lines)]
    site.write("lines", "".join(lines[int(done) :]))
    site.prepare(f"stream edit {stream} --max-msgs unlimited --yes", f"stream import {stream} lines --dedup --yes")
    assert site.api(f"STREAM.INFO.{stream}")["state"]["messages"] == len(lines), str(run)


def a_failed_import_names_the_line_to_resume_after(site: ToolSite) -> None:
    site.prepare("stream add BROKEN --subjects BROKEN", "stream add STOPPED --subjects STOPPED")
    site.prepare("stream add FULL --subjects FULL --max-msgs 300 --discard new")
    check_resumed_import(site, "BROKEN", site.when(Relay.cut, sent=60_000), [6])
    check_resumed_import(site, "STOPPED", site.when(lambda _: site.process.terminate(), sent=60_000), [-signal.SIGTERM])
    check_resumed_import(site, "FULL", None, [1])


def a_filter_changes_its_form(site: ToolSite) -> None:
    for setting in (
        {"filter_subject": "logs.a"},
        {"filter_subjects": ["logs.a", "logs.b"]},
        {"filter_subject": "logs.c"},
    ):
        site.write("filter.json", json.dumps({"streams": [{"name": "LOGS", "consumers": [{"name": "C", **setting}]}]}))
        site.expect("apply filter.json --yes", "app/LOGS/C")
        config = site.api("CONSUMER.INFO.LOGS.C")["config"]
        assert {name: value for name, value in config.items() if name.startswith("filter")} == setting
        site.expect("diff filter.json")


def a_stray_setting_is_a_warning_for_the_official_tool(site: ToolSite) -> None:
    site.write("stray.json", json.dumps({"name": "STRAY", "max_msgs": 7, "colour": 1, "ack_policy": "all"}))
    site.expect("stream add --config stray.json", statuses=[2])
    (site.directory / "nats").symlink_to(site.launcher[0])
    with site.launched_by(str(site.directory / "nats")):
        run = site.expect("stream add --config stray.json", "app/STRAY")
    assert re.search("warning: .*colour.*\nwarning: .*ack_policy", run.stderr), str(run)
    assert site.api("STREAM.INFO.STRAY")["config"]["max_msgs"] == 7


def open_count(stderr: str) -> int:
    """Counts the keys or objects that a failed command names as possibly stored."""
    count = 0
    for names, more in re.findall(r"(?:whether stored|uploads have failed): (.*?)(?: and (\d+) more)?$", stderr, re.M):
        count += len(names.split(", ")) + int(more or 0)
    return count


def writes_can_be_completed_after_a_fault(site: ToolSite) -> None:
    site.prepare("stream add ELECTED --subjects ELECTED --replicas 3")
    check_resumed_import(site, "ELECTED", site.killing_leader("ELECTED", sent=60_000), [0, 1, 5, 6])
    site.prepare("kv add SOURCE --replicas 3", "object add SOURCE --replicas 3")
    for number in range(20):
        site.publish(f"$KV.SOURCE.{number}", [site.write(f"parts/{number}", str(number) * 4000).read_bytes()])
    site.prepare("object sync parts SOURCE", "object export SOURCE saved", "kv export SOURCE --file saved.jsonl")
    wanted = site.entries("KV_SOURCE")
    for line in "kv sync SOURCE T", "kv import T saved.jsonl", "object sync parts T", "object import T saved":
        noun = line.split()[0]
        stream = {"kv": "KV_T", "object": "OBJ_T"}[noun]
        for is_cut in True, False:
            site.prepare(f"{noun} add T --replicas 3")
            relay = site.when(Relay.cut, sent=50_000) if is_cut else site.killing_leader(stream, sent=50_000)
            run = site.expect(line, f"app/{stream}", [0, 1, 5, 6], relay)
            if run.status:
                [done] = re.findall(r"has (?:stored|written|changed) (\d+)", run.stderr)
                found = site.entries(stream)
                assert found.items() <= wanted.items() and 0 <= len(found) - int(done) <= open_count(run.stderr), str(
                    run
                )
                site.prepare(line)
            assert site.entries(stream) == wanted, str(run)
            site.prepare(f"{noun} del T --yes")


SCENARIOS = [
    keys_that_others_write_meanwhile_stay,
    an_imported_history_keeps_deleted_keys_deleted,
    objects_that_are_skipped_or_written_meanwhile_stay,
    an_unconfirmed_upload_leaves_a_whole_version,
    an_interrupted_upload_removes_its_chunks,
    a_failed_import_names_the_line_to_resume_after,
    a_filter_changes_its_form,
    a_stray_setting_is_a_warning_for_the_official_tool,
]
FAULTS = [writes_can_be_completed_after_a_fault]
