"""A local file is replaced whole or not at all."""

import signal
import stat

from suites.tools.in_use.tool_site import ToolSite, records
from support.busy.record import Period, entry_of

DOWNLOADS = "stream export JOBS --file", "kv export CONFIG --file", "object get FILES large -f -O"


def a_failure_keeps_the_old_file(site: ToolSite) -> None:
    for line in DOWNLOADS:
        site.expect(f"{line} older.out --password wrong", statuses=[7])
        with site.full_disk(2):
            assert "cannot write older.out" in site.expect(f"{line} older.out", statuses=[1]).stderr
        relay = site.when(lambda relay: (relay.pause(), site.process.terminate()), received=8000)
        site.expect(f"{line} older.out", statuses=[-signal.SIGTERM], through=relay)
    (site.work / "empty").mkdir()
    with site.full_disk(2):
        site.expect("object export FILES empty", statuses=[1])


def modes_links_and_pipes_stay(site: ToolSite) -> None:
    for line in DOWNLOADS:
        linked = site.write("results/linked.out", "old")
        linked.chmod(0o640)
        site.expect(f"{line} link.out", "./results/linked.out")
        assert stat.S_IMODE(linked.stat().st_mode) == 0o640 and linked.stat().st_size > 1000
        assert len(site.expect(f"{line} /dev/fd/1").stdout) > 1000


def an_export_resumes_only_in_the_same_stream(site: ToolSite) -> None:
    with site.full_disk(4):
        first = site.expect("stream export ORDERS --file orders.jsonl", "./orders.jsonl", [1])
    assert "--resume continues" in first.stderr and site.read("orders.jsonl"), str(first)
    site.expect("stream export ORDERS --file orders.jsonl --resume", "./orders.jsonl")
    entries = [entry_of(line["data"].encode()) for line in records(site.read("orders.jsonl"))]
    site.app.records["ORDERS"].check(entries, Period.since(first.period.end))

    resume = "stream export NIGHTLY --file nightly.jsonl --resume"
    for count, status in (5, 0), (3, 8), (8, 8):
        site.api("STREAM.CREATE.NIGHTLY", {"name": "NIGHTLY"})
        site.publish("NIGHTLY", [b"x"] * count)
        site.expect(resume, "" if status else "./nightly.jsonl", [status])
        site.api("STREAM.DELETE.NIGHTLY")


def every_replaced_seed_is_kept(site: ToolSite) -> None:
    line = "auth nkey gen user --output-file user.nk"
    site.expect(line, "./user.nk")
    for kept in "user.nk.old", "user.nk.old.2":
        seed = site.read("user.nk")
        assert kept in site.expect(line, f"./user.nk ./{kept}").stderr
        assert site.read(kept) == seed != site.read("user.nk")
        assert stat.S_IMODE((site.work / kept).stat().st_mode) == 0o600


def generate_deletes_only_its_own_pages(site: ToolSite) -> None:
    others = [
        site.write(f"project/{name}", "mine") for name in ("man/app.1", "man/nats-rs-plugin.1", "completions/app")
    ]
    outdated = site.write("project/man/nats-rs-old.1", site.prepare("man rtt").replace("rtt", "old"))
    site.expect("generate project", "./project")
    assert all(path.exists() for path in others) and not outdated.exists()


SCENARIOS = [
    a_failure_keeps_the_old_file,
    modes_links_and_pipes_stay,
    an_export_resumes_only_in_the_same_stream,
    every_replaced_seed_is_kept,
    generate_deletes_only_its_own_pages,
]
