"""`kv revert --to` on nats-rs and nats-server; a long run adds a cluster.

NATS_RS_BIN=… tests/suites/tools/revert.py
"""

import json
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from support.busy.applications import Profiles, Sizes
from support.busy.connection import Json, Request
from support.busy.record import Period
from support.busy.site import BusySite
from support.programs import GO, OURS
from support.relay import Relay
from support.size import is_long, size
from support.wait import wait_until

MARKERS = {"DEL": [("KV-Operation", "DEL")], "PURGE": [("KV-Operation", "PURGE"), ("Nats-Rollup", "sub")]}
CONDITION = b"Nats-Expected-Last-Subject-Sequence"


class Bucket:
    def __init__(self, site: BusySite, name: str, history: int = 4, **config: object) -> None:
        self.site = site
        self.name = name
        self.stream = f"KV_{name}"
        self.connection = site.app.connection
        self.config = {
            "name": self.stream,
            "subjects": [f"$KV.{name}.>"],
            "max_msgs_per_subject": history,
            "discard": "new",
            "allow_rollup_hdrs": True,
            "allow_direct": True,
            "num_replicas": len(site.members),
            **config,
        }
        self.time = self.connection.api(f"STREAM.CREATE.{self.stream}", self.config)["created"]

    def edit(self, **changes: object) -> None:
        self.connection.api(f"STREAM.UPDATE.{self.stream}", self.config | changes)

    def write(self, words: str, ttl: str = "") -> None:
        """Each word is KEY=VALUE, KEY=DEL or KEY=PURGE."""
        requests = []
        for word in words.split():
            key, value = word.split("=")
            headers = [*MARKERS.get(value, []), ("Nats-Msg-Id", f"{time.monotonic_ns()}-{len(requests)}")]
            if ttl:
                headers.append(("Nats-TTL", ttl))
            requests.append(Request(f"$KV.{self.name}.{key}", b"" if value in MARKERS else value.encode(), headers))
        self.connection.request_all(requests)

    def deploy(self, before: str, after: str) -> "Bucket":
        """Notes the time of the last write of `before`, which a revert must keep."""
        self.write(before)
        self.time = self.connection.api(f"STREAM.INFO.{self.stream}")["state"]["last_ts"]
        self.write(after)
        return self

    def values(self) -> dict[str, str]:
        return {key: value.decode() for key, value in self.connection.entries(self.stream)}

    def command(self, *flags: str) -> list[str]:
        return ["kv", "revert", self.name, "--to", self.time, *flags]

    def revert(self, status: int, through: Relay | None = None, timeout: str = "60s") -> Json:
        command = self.command("--force", "-o", "json", "--timeout", timeout)
        changes = [f"app/{self.stream}"]
        run = self.site.check(*command, changes=changes, may_fail=True, admission='"keys"', through=through)
        assert run.status == status, str(run)
        return json.loads(run.stdout)


def outcomes(report: Json) -> dict[str, str]:
    return {row["key"]: row["reason"] or row["action"] for row in report["keys"]}


def same(found: object, expected: object) -> None:
    assert found == expected, f"{found} instead of {expected}"


def changed_deleted_and_new_keys_are_reverted(site: BusySite) -> None:
    bucket = Bucket(site, "PLAIN").deploy(
        "quiet=1 equal=1 deleted=1 revived=1 revived=DEL empty= changed=0 changed=1",
        "changed=2 equal=2 equal=1 deleted=DEL revived=2 empty=DEL new=2 brief=2 brief=DEL",
    )
    plan = site.check(*bucket.command("--dry-run")).stdout
    assert "of 3 keys: changed, deleted, empty" in plan and "delete 2 keys: new, revived" in plan, plan
    same(site.check(*bucket.command(), may_fail=True).status, 8)
    report = bucket.revert(0)
    same([report[count] for count in ("restored", "deleted", "unchanged", "left_alone")], [3, 2, 3, 0])
    same(bucket.values(), {"quiet": "1", "equal": "1", "deleted": "1", "empty": "", "changed": "1"})
    # A repetition has nothing to ask or to write.
    site.check(*bucket.command())


def keys_without_enough_history_are_named_and_left_alone(site: BusySite) -> None:
    bucket = Bucket(site, "SHORT", 2).deploy("hot=1 purged=1 a=1", "a=2 hot=2 hot=3 purged=PURGE purged=2 new=2")
    run = site.check(*bucket.command("--dry-run"), may_fail=True)
    assert run.status == 9 and "hot, purged" in run.stderr, str(run)
    same(outcomes(bucket.revert(9)), {"a": "restore", "hot": "history-limit", "new": "delete", "purged": "purged"})
    same(bucket.values(), {"a": "1", "hot": "3", "purged": "2"})

    bucket = Bucket(site, "SINGLE", 1).deploy("a=1 b=1", "a=2 new=2")
    same(outcomes(bucket.revert(9)), {"a": "history-limit", "new": "history-limit"})
    # No earlier revision is missing, so even a key with a full history is new.
    same(outcomes(Bucket(site, "WHOLE", 1).deploy("a=1", "b=2 c=2 c=3").revert(0)), {"b": "delete", "c": "delete"})


def a_key_that_has_vanished_cannot_be_ruled_out(site: BusySite) -> None:
    bucket = Bucket(site, "VANISHED").deploy("a=1 gone=1 b=1", "a=2")
    bucket.connection.api(f"STREAM.PURGE.{bucket.stream}", {"filter": "$KV.VANISHED.gone"})
    same(outcomes(bucket.revert(9)), {"a": "restore"})


def old_keys_that_look_new_are_not_deleted(site: BusySite) -> None:
    bucket = Bucket(site, "RAISED", 1).deploy("a=1 b=1", "a=2")
    bucket.edit(max_msgs_per_subject=10)
    same(outcomes(bucket.revert(9)), {"a": "removed"})

    bucket = Bucket(site, "COMPACTED").deploy("a=1 b=1", "a=DEL")
    site.run("kv", "compact", bucket.name, "--older-than", "0s", "--force").succeeded()
    bucket.write("a=2")
    same(outcomes(bucket.revert(9)), {"a": "removed"})

    bucket = Bucket(site, "AGED", max_age=10**9).deploy("a=1", "")
    wait_until("the value has expired", lambda: not bucket.values())
    assert "expired" in bucket.revert(9)["warnings"][0]
    bucket.edit(max_age=0, allow_msg_ttl=True)
    bucket.write("a=2")
    same(outcomes(bucket.revert(9)), {"a": "expired"})

    bucket = Bucket(site, "YOUNG").deploy("a=1", "")
    bucket.time = "2020-01-01"
    same(outcomes(bucket.revert(9)), {"a": "bucket-newer"})


def a_value_keeps_the_rest_of_its_ttl(site: BusySite) -> None:
    bucket = Bucket(site, "LEASES", allow_msg_ttl=True)
    bucket.write("lease=1", ttl="1h")
    bucket.write("pinned=1", ttl="never")
    bucket.deploy("plain=1", "lease=1 pinned=2")
    bucket.write("plain=1", ttl="1h")
    bucket.write("brief=2", ttl="2s")
    wait_until("two seconds have passed on the server", lambda: "brief" not in bucket.values())
    same(bucket.revert(0)["restored"], 3)
    messages = bucket.connection.messages(bucket.stream).values()
    ttls = {message.subject.rpartition(".")[2]: message.header("Nats-TTL") for message in messages}
    assert 3000 < int(ttls.pop("lease").removesuffix("s")) < 3600
    same(ttls, {"pinned": "never", "plain": None})


def writes_are_conditional(site: BusySite) -> None:
    bucket = Bucket(site, "RACE").deploy("a=1 b=1 c=1", "a=2 b=DEL c=2 new=2")
    relay = site.relay()
    relay.after(lambda: bucket.write("a=3 b=3 new=3"), sent=CONDITION)
    same(outcomes(bucket.revert(9, relay)), dict.fromkeys(["a", "b", "new"], "changed-meanwhile") | {"c": "restore"})
    same(bucket.values(), {"a": "3", "b": "3", "c": "1", "new": "3"})


def a_rejected_write_does_not_stop_the_others(site: BusySite) -> None:
    bucket = Bucket(site, "LIMITED").deploy(f"a={'x' * 500} b=1", "a=2 b=2")
    bucket.edit(max_msg_size=200)
    same(outcomes(bucket.revert(9)), {"a": "rejected", "b": "restore"})
    bucket.edit(sealed=True)
    same(site.check(*bucket.command("--dry-run"), may_fail=True).status, 8)


def a_large_revert_reports_a_silent_line_and_can_be_repeated(site: BusySite) -> None:
    keys = [f"key.{number}" for number in range(size(300, 5000, 100_000))]
    bucket = Bucket(site, "LARGE").deploy(*(" ".join(f"{key}={value}" for key in keys) for value in "12"))
    relay = site.relay()
    relay.after(relay.pause, sent=CONDITION, nth=100)
    reported = outcomes(bucket.revert(6, relay, timeout="5s"))
    relay.close()
    same(set(reported.values()), {"restore", "unknown", "not-reached"})
    for key, value in bucket.values().items():
        assert value in {"restore": "1", "unknown": "12", "not-reached": "2"}[reported[key]], key
    bucket.revert(0)
    same(bucket.values(), dict.fromkeys(keys, "1"))


def wrong_usage_is_refused(site: BusySite) -> None:
    for arguments in [], ["key.1"], ["key.1", "1", "--to", "1h"], ["--to", "2200-01-01"], ["--to", ""]:
        same(site.run("kv", "revert", "PROFILES", *arguments, "--force").status, 2)


def no_write_of_a_running_application_is_undone(site: BusySite) -> None:
    profiles = site.app.application(Profiles)
    connection = site.app.connection
    site.stop_applications()
    earlier = dict(connection.entries("KV_PROFILES"))
    moment = connection.api("STREAM.INFO.KV_PROFILES")["state"]["last_ts"]
    profiles.put(profiles.keys)
    writes = profiles.writes.copy()
    relay = site.relay()
    relay.after(site.advance, received=20_000)
    relay.after(site.advance, sent=CONDITION)
    relay.after(site.app.start, sent=CONDITION)
    run = site.run("kv", "revert", "PROFILES", "--to", moment, "-f", "-o", "json", "--timeout", "60s", through=relay)
    relay.check()
    site.stop_applications()
    assert run.status == 9, str(run)
    latest = site.app.records["KV_PROFILES"].possible(Period.since(time.monotonic()))
    found = dict(connection.entries("KV_PROFILES"))
    for key, count in profiles.writes.items():
        same({found.get(key)}, latest[key] if count > writes[key] else {earlier.get(key)})


def main() -> None:
    for side, server_count in [(OURS, 1), (GO, 1), *([(OURS, 3)] if is_long() else [])]:
        sizes = Sizes(entries=size(500, 1500, 50_000))
        with BusySite(side, server_count, sizes=sizes, applications=[Profiles]) as site:
            for test in (
                changed_deleted_and_new_keys_are_reverted,
                keys_without_enough_history_are_named_and_left_alone,
                a_key_that_has_vanished_cannot_be_ruled_out,
                old_keys_that_look_new_are_not_deleted,
                a_value_keeps_the_rest_of_its_ttl,
                writes_are_conditional,
                a_rejected_write_does_not_stop_the_others,
                a_large_revert_reports_a_silent_line_and_can_be_repeated,
                wrong_usage_is_refused,
                no_write_of_a_running_application_is_undone,
            ):
                print(f"{server_count} of {side}: {test.__name__}")
                test(site)


if __name__ == "__main__":
    main()
