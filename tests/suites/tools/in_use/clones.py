"""`stream clone` copies every kind of stream, or refuses before it begins."""

import json

from suites.tools.in_use.tool_site import ToolSite
from support.busy.applications import Metrics
from support.busy.connection import Request
from support.busy.record import Period
from support.size import is_long
from support.wait import wait_until

TARGETS = {"app": "", "spare": "--to-context spare"}


def check_clone(site: ToolSite, stream: str, account: str) -> None:
    copy = f"{stream}_COPY"
    consumers = site.api(f"CONSUMER.NAMES.{stream}")["consumers"]
    relay = site.when(lambda _: site.advance(1), sent=b"$JS.API.STREAM.CREATE")
    run = site.expect(f"stream clone {stream} {copy} {TARGETS[account]}", f"{account}/{copy}", through=relay)
    connection = site.accounts[account].connection
    # A copy that sourced OUTBOX would take these messages from ARCHIVE.
    site.advance(1)
    site.app.settle()
    entries = connection.entries(copy)
    site.app.records[stream].check(
        entries, Period.since(run.period.begin) if stream in ("METRICS", "ARCHIVE") else run.period
    )
    if stream == "EVENTS":
        wait_until(
            "no consumer of the copy keeps messages",
            lambda: site.api("CONSUMER.NAMES.EVENTS")["consumers"] == consumers,
        )
    connection.api(f"STREAM.DELETE.{copy}")


def each_kind_of_stream_is_cloned(site: ToolSite) -> None:
    with site.app.turn:
        site.app.application(Metrics).step(500)
    for stream in "METRICS", "JOBS", "EVENTS", "NEWS", "LOGS", "ARCHIVE", "REPLICA", "KV_CONFIG", "OBJ_FILES":
        check_clone(site, stream, "app")
        if is_long() or stream in ("EVENTS", "ARCHIVE"):
            check_clone(site, stream, "spare")


def unusual_streams_are_cloned(site: ToolSite) -> None:
    site.prepare(
        "stream add IDLE --subjects idle --retention work",
        "stream add CUT --subjects cut",
        "stream add SEALED --subjects sealed --allow-rollup",
        "stream add SILENT --subjects silent",
        "stream add MAPPED --subjects mapped --transform-source mapped --transform-destination other",
        "stream add REPEATED --subjects repeated --dupe-window 100ms",
    )
    site.publish("sealed", [b"rollup"], [("Nats-Rollup", "sub")])
    for subject in "idle", "cut", "sealed", "silent", "mapped":
        site.publish(subject, [b"1", b"2", b"3"])
    repeated = Request("repeated", b"again", [("Nats-Msg-Id", "same")])
    wait_until("an ID is stored twice", lambda: site.app.connection.request_all([repeated])[0]["seq"] == 2)
    site.prepare("stream rmm CUT 3 --yes", "stream seal SEALED --yes", "stream edit SILENT --no-ack --yes")
    for stream in "IDLE", "CUT", "SEALED", "SILENT", "MAPPED", "REPEATED":
        original = site.api(f"STREAM.INFO.{stream}")["config"]
        for account, flags in TARGETS.items():
            run = site.expect(f"stream clone {stream} {stream}2 {flags} --trace -o json", f"{account}/{stream}2")
            assert site.accounts[account].connection.entries(f"{stream}2") == site.app.connection.entries(stream)
            assert stream != "IDLE" or '"mirror"' not in run.stderr, "a mirror would take the jobs of a longer queue"
            config = json.loads(run.stdout)["config"]
            assert config | {"name": stream, "subjects": original["subjects"]} == original, (config, original)


def a_clone_continues_its_sources(site: ToolSite) -> None:
    def count(stream: str) -> int:
        return site.api(f"STREAM.INFO.{stream}")["state"]["messages"]

    site.prepare("stream add RARE --subjects rare", "stream add OFTEN --subjects often")
    site.prepare("stream add BOTH --source RARE --source OFTEN")
    site.publish("rare", [b"early"])
    wait_until("the first message is sourced", lambda: count("BOTH") == 1)
    # More than a server searches for the last message of a source.
    site.publish("often", [b"x"] * 1100)
    wait_until("all are sourced", lambda: count("BOTH") == 1101)
    site.expect("stream clone BOTH BOTH2", "app/BOTH2")
    site.publish("rare", [b"late"])
    wait_until("the copy follows", lambda: "late" in site.prepare("stream get BOTH2 --last-for rare --raw"))
    assert count("BOTH2") == 1102


def a_clone_that_follows_can_be_repeated(site: ToolSite) -> None:
    site.prepare("stream add LED --subjects led")
    line = "stream clone LED LED2 --follow --republish-source '>' --republish-destination 'again.>'"
    site.expect(line, "app/LED2")
    site.expect(line)


def impossible_clones_do_not_begin(site: ToolSite) -> None:
    site.prepare("stream add COUNTERS --subjects counted --allow-counter", "counter incr counted")
    for arguments in (
        "JOBS X --follow",
        "EVENTS X --retention interest",
        "NEWS X --subjects logs.x",
        "COUNTERS X --to-context spare",
    ):
        assert "STREAM.CREATE" not in site.expect(f"stream clone {arguments} --trace", statuses=[8]).stderr


def schedules_are_cloned_or_refused_at_the_start(site: ToolSite) -> None:
    config = {"name": "TIMED", "subjects": ["timed.*"], "retention": "workqueue", "allow_msg_schedules": True}
    site.api("STREAM.CREATE.TIMED", config)
    target = ("Nats-Schedule-Target", "timed.job")
    site.publish("timed.plan", [b"job"], [("Nats-Schedule", "@every 1s"), target])
    wait_until("the schedule has fired", lambda: site.api("STREAM.INFO.TIMED")["state"]["num_subjects"] == 2)
    site.publish("timed.plan", [b"job"], [("Nats-Schedule", "@every 1h"), target])
    assert "STREAM.CREATE" not in site.expect("stream clone TIMED X --trace", statuses=[8]).stderr
    site.expect("stream clone TIMED TIMED2 --to-context spare", "spare/TIMED2")
    copy, original = site.spare.messages("TIMED2"), site.app.connection.messages("TIMED")
    assert [each.subject for each in copy.values()] == [each.subject for each in original.values()]


def a_failed_clone_deletes_only_its_own_stream(site: ToolSite) -> None:
    relay = site.when(lambda _: site.api("STREAM.CREATE.TAKEN", {"name": "TAKEN"}), sent=b"$JS.API.STREAM.CREATE")
    site.expect("stream clone NEWS TAKEN", "app/TAKEN", [1], relay)
    site.api("STREAM.INFO.TAKEN")
    site.expect("stream clone NEWS SMALL --to-context spare --max-msg-size 10", statuses=[1])


SCENARIOS = [
    each_kind_of_stream_is_cloned,
    unusual_streams_are_cloned,
    a_clone_continues_its_sources,
    a_clone_that_follows_can_be_repeated,
    impossible_clones_do_not_begin,
    schedules_are_cloned_or_refused_at_the_start,
    a_failed_clone_deletes_only_its_own_stream,
]
