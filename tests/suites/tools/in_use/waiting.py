"""Every command ends or says why it waits, and its memory does not grow with the payloads."""

import sys

from suites.tools.in_use.tool_site import ToolSite
from support.busy.applications import Files
from support.busy.connection import Request
from support.relay import Relay


def a_download_continues_with_the_new_version(site: ToolSite) -> None:
    def replace(content: bytes) -> None:
        with site.app.turn:
            site.app.application(Files).write({"large": content})

    # Larger than what a server sends before it waits for the reader.
    replace(b"x" * 4_000_000)
    site.expect("object get FILES large", "./large", through=site.when(lambda _: replace(b"new"), received=50_000))
    assert site.read("large") == "new"


def a_watch_ends_if_its_bucket_is_created_again(site: ToolSite) -> None:
    site.prepare("kv add WATCHED", "kv put WATCHED key before")

    def create_again(_: Relay) -> None:
        config = site.api("STREAM.INFO.KV_WATCHED")["config"]
        site.api("STREAM.DELETE.KV_WATCHED")
        site.api("STREAM.CREATE.KV_WATCHED", config)
        site.publish("$KV.WATCHED.key", [b"after"])

    relay = site.when(create_again, received=b"Idle Heartbeat")
    assert "created again" in site.expect("kv watch WATCHED", statuses=[1], through=relay).stderr


def a_watch_shows_what_was_written_during_an_interruption(site: ToolSite) -> None:
    site.prepare("kv add UPDATED")
    relay = site.when(
        lambda relay: (site.publish("$KV.UPDATED.key", [b"missed"]), relay.cut()), received=b"Idle Heartbeat"
    )
    assert "missed" in site.expect("kv watch UPDATED --updates --count 1", "app/KV_UPDATED", through=relay).stdout


def a_timeout_is_an_unknown_outcome(site: ToolSite) -> None:
    site.prepare("stream add DOOMED --subjects doomed")
    relay = site.when(Relay.pause, received=b"stream_delete_response")
    assert "outcome is unknown" in site.expect("stream rm DOOMED --yes", "app/DOOMED", [6], relay).stderr


def over_slow_line(site: ToolSite, line: str, changes: str, seconds: int) -> str:
    """Runs a command on a line that needs `seconds` for 500 KB. Returns its remarks."""
    relay = site.relay()
    relay.throttle(500_000 // seconds)
    return site.expect(line, changes, through=relay).stderr


def one_message_may_take_longer_than_the_timeout(site: ToolSite) -> None:
    site.prepare("object add SLOW")
    site.write("slow", "x" * 500_000)
    over_slow_line(site, "object put SLOW slow --chunk-size 500KB", "app/OBJ_SLOW", 6)
    over_slow_line(site, "stream get OBJ_SLOW 1 --raw", "", 5)


def transfers_say_that_they_wait_for_a_slow_line(site: ToolSite) -> None:
    site.prepare("kv add WIDE", "kv add NARROW", "object add NARROW")
    site.publish("$KV.WIDE.key", [site.write("wide", "x" * 500_000).read_bytes()])
    for line, changes in [
        ("object put NARROW wide --chunk-size 500KB", "app/OBJ_NARROW"),
        ("object get NARROW wide -f", ""),
        ("kv sync WIDE NARROW", "app/KV_NARROW"),
    ]:
        assert "Waiting for a slow" in over_slow_line(site, line, changes, 14)
    assert site.entries("KV_NARROW") == site.entries("KV_WIDE")


def memory_does_not_grow_with_the_payloads(site: ToolSite) -> None:
    megabytes = 500
    site.prepare("kv add HUGE", "kv add HUGE2", "kv add HUGE3", "object add HUGE")
    for number in range(megabytes):
        site.app.connection.request_all([Request(f"$KV.HUGE.{number}", b"x" * 1_000_000)])
    (site.directory / "huge").mkdir()
    measure = (
        "import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True);"
        "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)"
    )
    with site.launched_by(sys.executable, "-c", measure, *site.launcher):
        for line in [
            "kv export HUGE --file ../huge/export",
            "kv import HUGE2 ../huge/export",
            "kv sync HUGE HUGE3",
            "kv diff HUGE2 HUGE3",
            "object sync ../huge HUGE",
            "object sync ../huge HUGE",
            "stream clone KV_HUGE KV_HUGE --to-context spare",
        ]:
            peak = int(site.prepare(f"{line} --timeout 1m").split()[-1]) // 1000
            print(f"{peak} MB: {line}")
            assert peak < megabytes / 2, line


SCENARIOS = [
    a_download_continues_with_the_new_version,
    a_watch_ends_if_its_bucket_is_created_again,
    a_watch_shows_what_was_written_during_an_interruption,
    a_timeout_is_an_unknown_outcome,
    one_message_may_take_longer_than_the_timeout,
]
LONG = [transfers_say_that_they_wait_for_a_slow_line, memory_does_not_grow_with_the_payloads]
