"""Exports, copies and lists are complete, although the data changes while it is read."""

import dataclasses
import json
import shutil
from collections.abc import Callable

from suites.tools.in_use.tool_site import ToolSite, records
from support.busy.applications import Config, Files, Profiles
from support.busy.connection import Json, Request
from support.busy.record import Entry, entry_of
from support.busy.site import Run
from support.relay import Relay

CONSUMER_CREATED = b"$JS.API.CONSUMER.CREATE"
MESSAGE_REQUESTED = b"$JS.API.STREAM.MSG.GET"
STREAM_NOT_FOUND = 10059


def values(lines: list[Json]) -> list[Entry]:
    return [(line["key"], line["value"].encode()) for line in lines]


def exported_values(site: ToolSite, _: Run) -> list[Entry]:
    return values(records(site.read("older.out")))


def exported_history(site: ToolSite, _: Run) -> list[Entry]:
    last = {line["key"]: line for line in records(site.read("older.out"))}
    return values([line for line in last.values() if line["operation"] == "PUT"])


def exported_messages(site: ToolSite, _: Run) -> list[Entry]:
    return [entry_of(line["data"].encode()) for line in records(site.read("older.out"))]


def printed_bucket(_: ToolSite, run: Run) -> list[Entry]:
    last = {line["subject"].split(".", 2)[2]: line for line in records(run.stdout)}
    return [(key, line["data"].encode()) for key, line in last.items() if line["size"]]


def printed_bodies(_: ToolSite, run: Run) -> list[Entry]:
    return [entry_of(line.encode()) for line in run.stdout.splitlines()]


def exported_objects(site: ToolSite, _: Run) -> list[Entry]:
    lines = enumerate(records(site.read("objects/objects.jsonl")), 1)
    return [(line["name"], (site.work / f"objects/data/{number}").read_bytes()) for number, line in lines]


def cloned(site: ToolSite, run: Run) -> list[Entry]:
    return site.spare.entries(str(run.arguments[3]))


@dataclasses.dataclass
class Copy:
    stream: str
    line: str
    result: Callable[[ToolSite, Run], list[Entry]]
    changes: str = ""

    def check(self, site: ToolSite, relay: Relay, may_fail: bool = False) -> None:
        shutil.rmtree(site.work / "objects", ignore_errors=True)
        (site.work / "objects").mkdir()
        before = site.inventory()
        run = site.expect(self.line, self.changes, (0, 1, 5, 6) if may_fail else (0,), relay)
        if run.status == 0:
            site.app.records[self.stream].check(self.result(site, run), run.period)
        elif "may remain" not in run.stderr:
            site.check_unchanged(before, cause=str(run))
        site.spare.api(f"STREAM.DELETE.{self.stream}", tolerated=[STREAM_NOT_FOUND])


COPIES = [
    Copy("KV_CONFIG", "kv export CONFIG --file older.out", exported_values, "./older.out"),
    Copy("KV_PROFILES", "kv export PROFILES --file older.out", exported_values, "./older.out"),
    Copy("KV_PROFILES", "kv export PROFILES --history --file older.out", exported_history, "./older.out"),
    Copy("KV_PROFILES", "kv ls PROFILES -v --display-value -o jsonl", lambda _, run: values(records(run.stdout))),
    Copy("KV_CONFIG", "stream export KV_CONFIG", printed_bucket),
    Copy("KV_CONFIG", "stream export KV_CONFIG --from 1", printed_bucket),
    Copy("KV_CONFIG", "stream cat KV_CONFIG -o jsonl", printed_bucket),
    Copy("JOBS", "stream export JOBS --file older.out", exported_messages, "./older.out"),
    Copy("LOGS", "stream export LOGS --file older.out", exported_messages, "./older.out"),
    Copy("NEWS", "stream search NEWS . --raw", printed_bodies),
    Copy("EVENTS", "sub --stream EVENTS --all --terminate-at-end --raw", printed_bodies),
    Copy("OBJ_FILES", "object export FILES objects", exported_objects, "./objects"),
    Copy("KV_CONFIG", "stream clone KV_CONFIG KV_CONFIG --to-context spare", cloned, "spare/KV_CONFIG"),
    Copy("OBJ_FILES", "stream clone OBJ_FILES OBJ_FILES --to-context spare", cloned, "spare/OBJ_FILES"),
]


def copies_have_what_is_updated_meanwhile(site: ToolSite) -> None:
    for copy in COPIES:
        uses_gets = copy.stream in ("JOBS", "EVENTS")
        relay = site.when(lambda _: site.advance(1), sent=MESSAGE_REQUESTED if uses_gets else CONSUMER_CREATED)
        relay.after(lambda: site.advance(1), received=50_000)
        copy.check(site, relay)


def a_key_that_stays_ahead_of_the_reader_is_read(site: ToolSite) -> None:
    site.prepare("kv add HOT", "kv put HOT cold 1", "kv put HOT hot 1")
    relay = site.relay()

    def overtake() -> None:
        count = site.api("STREAM.INFO.KV_HOT")["state"]["last_seq"]
        site.app.connection.request_all([Request(f"$KV.HOT.new{count}", b"1"), Request("$KV.HOT.hot", b"2")])
        relay.after(overtake, sent=MESSAGE_REQUESTED)

    relay.after(overtake, sent=MESSAGE_REQUESTED)
    run = site.run("stream", "cat", "KV_HOT", "-o", "jsonl", through=relay).succeeded()
    assert {("cold", b"1"), ("hot", b"2")} <= set(printed_bucket(site, run)), str(run)


def an_export_that_ends_with_such_a_key_is_resumed(site: ToolSite) -> None:
    # An interest stream is read by gets.
    site.prepare("stream add RACE --subjects race.* --retention interest --max-msgs-per-subject 1")
    site.prepare("consumer add RACE keeper --pull")
    relay = site.relay()

    def overtake() -> None:
        count = site.api("STREAM.INFO.RACE")["state"]["last_seq"]
        site.app.connection.request_all([Request(f"race.{name}", b"1") for name in (count, count + 1, "hot")])
        relay.after(overtake, sent=MESSAGE_REQUESTED)

    overtake()
    lines = site.run("stream", "export", "RACE", through=relay).succeeded().stdout.splitlines(keepends=True)
    assert "race.hot" in lines[-2] and "resume_after" in lines[-2], lines[-2:]
    site.write("race.jsonl", "".join(lines[:-1]))
    site.expect("stream export RACE --file race.jsonl --resume", "./race.jsonl")
    stored = {message.subject for message in site.app.connection.messages("RACE").values()}
    assert {record["subject"] for record in records(site.read("race.jsonl"))} == stored


def the_export_of_a_growing_stream_ends_at_its_start(site: ToolSite) -> None:
    site.prepare("kv add GROWING", "kv put GROWING early 1")
    relay = site.when(lambda _: site.publish("$KV.GROWING.late", [b"2"]), sent=CONSUMER_CREATED)
    assert printed_bucket(site, site.expect("stream export KV_GROWING", "app/KV_GROWING", through=relay)) == [
        ("early", b"1")
    ]


def a_new_connection_brings_no_old_revisions(site: ToolSite) -> None:
    profiles = site.app.application(Profiles)
    with site.app.turn:
        profiles.delete(profiles.keys[-50:])
    COPIES[1].check(site, site.when(Relay.cut, received=50_000))


def a_synced_bucket_has_the_values_and_their_ttls(site: ToolSite) -> None:
    site.prepare("kv add PLAIN", "kv add SYNCED --marker-ttl 1m --storage memory", "kv put SYNCED extra 1")
    assert "would never expire" in site.expect("kv sync CONFIG PLAIN", statuses=[8]).stderr
    relay = site.when(lambda _: site.advance(1), sent=CONSUMER_CREATED + b".KV_CONFIG")
    run = site.expect("kv diff CONFIG PLAIN -o jsonl", statuses=[4], through=relay)
    record = site.app.records[site.app.application(Config).stream]
    record.check_keys([row["key"] for row in records(run.stdout)], run.period)
    run = site.expect("kv sync CONFIG SYNCED --prune --yes", "app/KV_SYNCED")
    record.check(site.entries("KV_SYNCED").items(), run.period)
    assert json.loads(site.prepare("kv get SYNCED lease.0 -o json"))["ttl"] == "24h"


def objects_come_and_go_while_they_are_read(site: ToolSite) -> None:
    files = site.app.application(Files)

    def change(contents: dict[str, bytes | None]) -> None:
        with site.app.turn:
            files.write(contents)

    for line, changes in ("object verify FILES -o jsonl", ""), ("object export FILES all", "./all"):
        change({"x-deleted": b"old", "x-replaced": b"old"})
        relay = site.when(lambda _: change({"x-deleted": None, "x-replaced": b"new"}), sent=b"$O.FILES.C.")
        run = site.expect(line, changes, through=relay)
        rows = records(site.read("all/objects.jsonl") if changes else run.stdout)
        site.app.records["OBJ_FILES"].check_keys([row.get("object") or row["name"] for row in rows], run.period)
    run = site.expect("object ls FILES --names", through=site.when(lambda _: site.advance(), sent=CONSUMER_CREATED))
    site.app.records["OBJ_FILES"].check_keys(run.stdout.split(), run.period)


def lists_skip_nothing_when_earlier_entries_end(site: ToolSite) -> None:
    durables = [f"durable-{number:03}" for number in range(299)]
    # More than the overlap of two pages.
    passing = [f"a-{number}" for number in range(20)]
    config = {"ack_policy": "none", "mem_storage": True, "inactive_threshold": 3600 * 10**9}
    creations = [
        Request.api(f"CONSUMER.CREATE.ORDERS.{name}", {"stream_name": "ORDERS", "config": config | {"name": name}})
        for name in passing
    ]
    deletions = [Request.api(f"CONSUMER.DELETE.ORDERS.{name}") for name in passing]
    for line in "consumer ls", "consumer report", "consumer find", "consumer lag --interval 0s", "export-config":
        site.app.connection.request_all(creations)
        relay = site.when(lambda _: site.app.connection.request_all(deletions), sent=b"CONSUMER.LIST.ORDERS", nth=2)
        rows = json.loads(site.expect(f"{line} ORDERS -o json", through=relay).stdout)
        rows = rows["streams"][0]["consumers"] if line == "export-config" else rows
        names = [row.get("name") or row["consumer"] for row in rows]
        assert sorted(name for name in names if name.startswith("durable")) == durables, line


def pruning_by_a_fresh_export_deletes_nothing(site: ToolSite) -> None:
    document = json.loads(site.prepare("export-config --all -o json"))
    for stream in document["streams"]:
        stream.setdefault("consumers", [])
    site.write("assets.json", json.dumps(document))
    site.api("STREAM.CREATE.$MQTT_sess", {"name": "$MQTT_sess"})
    site.expect("diff assets.json --prune")
    site.prepare("consumer add ORDERS unwanted")
    site.expect("apply assets.json --prune --yes", "app/ORDERS/unwanted")
    assert "app/ORDERS/unwanted" not in site.inventory()


def copies_survive_a_broken_connection_or_fail(site: ToolSite) -> None:
    for copy in COPIES:
        copy.check(site, site.when(Relay.cut, received=50_000), may_fail=copy.result is cloned)


def copies_survive_a_killed_leader_or_fail(site: ToolSite) -> None:
    for copy in COPIES:
        copy.check(site, site.killing_leader(copy.stream, received=50_000), may_fail=True)


SCENARIOS = [
    copies_have_what_is_updated_meanwhile,
    a_key_that_stays_ahead_of_the_reader_is_read,
    an_export_that_ends_with_such_a_key_is_resumed,
    the_export_of_a_growing_stream_ends_at_its_start,
    a_new_connection_brings_no_old_revisions,
    a_synced_bucket_has_the_values_and_their_ttls,
]
LISTS = [
    objects_come_and_go_while_they_are_read,
    lists_skip_nothing_when_earlier_entries_end,
    pruning_by_a_fresh_export_deletes_nothing,
]
FAULTS = [copies_survive_a_broken_connection_or_fail, copies_survive_a_killed_leader_or_fail]
