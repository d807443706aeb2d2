"""Each command that `doctor` or a sentence of the runbooks suggests is run, and a cure ends its finding.

    NATS_RS_BIN=… tests/suites/tools/advice.py [PART_OF_A_NAME]

tests/suites/manual runs the blocks of the runbooks.
"""

import json
import re
import shlex
import signal
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.backups.scene import Scene
from support.busy.connection import Json, Request
from support.programs import ROOT
from support.wait import wait_until

APP = {"user": "app", "pass": "app"}
NOUNS = "auth|backup|config|consumer|context|doctor|events|kv|meta|object|raft|server|store|stream"
# These depend on the load and the free space of the machine.
DOCTOR = "doctor --interval 50ms --ignore slow_server --ignore cpu --ignore disk -o json"


def suggested() -> set[str]:
    """Returns the verbs of each suggested command."""
    sources = [
        *(ROOT / "cmd/client/src/diagnosis").rglob("*.rs"),
        ROOT / "src/wire/monitor-api/src/symptom/catalogue.rs",
    ]
    code = "".join(
        path.read_text().split("#[cfg(test)]\nmod tests {")[0] for path in sources if "tests" not in path.name
    )
    code = re.sub(r"\\\n *", "", code)
    lines = [" ".join(re.findall(r'"([^"]*)"', words)) for words in re.findall(rf'\[\s*("(?:{NOUNS})"[^]]*)]', code)]
    lines += [f"server report {name}" for name in re.findall(r'\breport\("(\w+)"\)', code)]
    lines += re.findall(r"'nats-rs ([^']*)'", code)
    sentences = re.sub(r"```.*?```", "", (ROOT / "docs/guide/runbooks.md").read_text(), flags=re.S)
    lines += re.findall(rf"`((?:{NOUNS}) [^`]*)`", sentences)
    verbs = {re.match(r"[a-z][a-z-]*( [a-z][a-z-]*)*", line)[0] for line in lines}
    # The code chooses the word in the middle.
    return verbs - {"auth edit"} | {"auth account edit", "auth operator edit"}


def rows() -> list[list[str]]:
    lines = Path(__file__).with_name("advice.txt").read_text().splitlines()
    return [[part.strip() for part in line.split(" | ")] for line in lines if line and not line.startswith("#")]


def each_suggestion_has_a_row() -> None:
    commands = [f"{command} " for _, command, _ in rows()]
    missing = [verbs for verbs in suggested() if not any(line.startswith(f"{verbs} ") for line in commands)]
    assert not missing, f"advice.txt lacks {sorted(missing)}"
    for who, command, path in rows():
        assert who != "-" or command.split()[-1] in (ROOT / path).read_text(), f"{path} does not run {command}"


def each_row_shows_its_text() -> None:
    with Scene(server_count=3, jetstream_options="keep_deleted: 1h") as scene:
        scene.stream("ORDERS", subjects=["orders.>"])
        scene.stream("GONE")
        scene.delete("GONE")
        scene.consumer("ORDERS", "billing")
        scene.consumer("ORDERS", "pinned", priority_policy="pinned_client", priority_groups=["g"])
        scene.publish("orders.new", "first", "second")
        scene.take("ORDERS", "billing", 1, acknowledges=False)
        clients = [server.nats(**APP, name="worker") for server in scene.members]
        for client in clients:
            client.subscribe("work")
        [worker] = [each for each in scene.members[0].monitor("/connz")["connections"] if each.get("name") == "worker"]
        values = {"$CID": str(worker["cid"]), "$CONFIG": str(scene.members[0].config_file)}
        failures = []
        for who, command, text in rows():
            if who != "-":
                context, _, status = who.partition(" ")
                run = scene.run(*[values.get(word, word) for word in shlex.split(command)], context=context)
                if run.status != int(status or 0) or not re.search(text, run.stdout + run.stderr, re.S):
                    failures.append(f"{run}\nbut not with {text!r}")
        assert not failures, "\n\n".join(failures)


def cure(scene: Scene, kind: str, shown: str, *commands: str, context: str = "admin") -> None:
    """Waits for a finding of a rule or cause, and checks its next command. `commands` must end its advice."""

    def found() -> list[Json]:
        findings = json.loads(scene.run(*DOCTOR.split(), context=context).stdout)["findings"]
        return [each for each in findings if kind in (each["rule"], each["cause"])]

    finding = wait_until(f"doctor finds {kind}", found)[0]
    if finding["command"] or shown:
        run = scene.run(*shlex.split(finding["command"])[1:], context=context)
        assert run.status in (0, 4) and shown in " ".join(run.stdout.split()), str(run)
    for command in commands:
        if command.startswith("s/"):
            replace_and_reload(scene, *command.split("/")[1:])
        else:
            scene.ok(command)
    assert finding["advice"] not in [each["advice"] for each in found()], found()


def replace_and_reload(scene: Scene, old: str, new: str) -> None:
    [server] = scene.members
    server.config_file.write_text(server.config_file.read_text().replace(old, new))

    def outcomes() -> int:
        return len(re.findall("Reloaded server configuration|Failed to reload", server.log()))

    before = outcomes()
    server.process.send_signal(signal.SIGHUP)
    wait_until("the reload has ended", lambda: outcomes() > before)


def cures_of_streams_and_consumers_end_their_findings() -> None:
    with Scene(jetstream_options="keep_deleted: 1h") as scene:
        scene.stream("S", subjects=["s.>"])
        scene.publish("s.a", "1", "2")
        scene.consumer("S", "c")
        scene.ok("consumer pause S c 1h --yes")
        cure(scene, "paused", "is paused", "consumer resume S c --yes")
        scene.consumer("S", "typo", filter_subject="z.a")
        cure(scene, "filter_matches_nothing", "z.a", "consumer edit S typo --filter s.a --yes")

        scene.consumer("S", "once", max_deliver=1)
        scene.connection.request_all([Request(job.reply, b"-NAK") for job in scene.connection.fetch("S", "once", 2)])
        scene.connection.fetch("S", "once", 1)
        dead_letters = "stream add DEAD --subjects $DLQ.> --max-age 7d"
        cure(scene, "gave_up", "has given up", dead_letters, "consumer edit S once --dead-letter max_deliver --yes")
        scene.publish("s.a", "3")
        scene.connection.request_all([Request(job.reply, b"-NAK") for job in scene.connection.fetch("S", "once", 1)])
        scene.connection.fetch("S", "once", 1)
        cure(scene, "stored_dead_letters", "DEAD", "stream redrive S once --yes")

        scene.stream("SMALL", max_msgs=2)
        scene.consumer("SMALL", "slow")
        scene.publish("SMALL", *"123456")
        cure(scene, "loses_messages", "max_msgs of 2", "stream edit SMALL --max-msgs 1000 --yes")
        scene.stream("UNHEARD", retention="interest")
        scene.publish("UNHEARD", "1")
        cure(scene, "keeps_nothing", "UNHEARD", "consumer add UNHEARD c --pull")
        scene.stream("JOBS", subjects=["jobs.*"], retention="workqueue")
        scene.consumer("JOBS", "mail", filter_subject="jobs.mail")
        scene.publish("jobs.sms", "1")
        cure(scene, "never_taken", "JOBS", "consumer add JOBS sms --pull --filter jobs.sms")
        scene.delete("SMALL")
        cure(scene, "deleted", "SMALL", "stream undelete SMALL --yes")

        scene.bucket("B")
        scene.connection.request_all([Request(f"$KV.B.{key}", b"", [("KV-Operation", "DEL")]) for key in range(1000)])
        cure(scene, "delete_markers", "", "kv compact B --older-than 0s --yes", context="app")


def cures_of_servers_end_their_findings() -> None:
    with Scene() as scene:
        [server] = scene.members
        replace_and_reload(scene, "system_account", "system_acount")
        cure(scene, "reload_rejected", "", "s/system_acount/system_account")

        replace_and_reload(scene, "password: app", "password: app, permissions { publish { deny: orders } }")
        client = server.nats(**APP, name="shop")
        for _ in range(3):
            client.publish("orders")
        cure(scene, "publish_denied", "", "s/deny: orders/deny: other")

        replace_and_reload(scene, "APP { ", "APP { limits { max_subscriptions: 20 }, ")
        client = server.nats(**APP, name="leaking")
        client.transport.sendall(b"".join(b"SUB a %d\r\n" % sid for sid in range(100, 130)))
        cure(scene, "max_subscriptions", "leaking", "s/max_subscriptions: 20/max_subscriptions: 2000")


def main() -> None:
    for test in (
        each_suggestion_has_a_row,
        each_row_shows_its_text,
        cures_of_streams_and_consumers_end_their_findings,
        cures_of_servers_end_their_findings,
    ):
        if "".join(sys.argv[1:]) in test.__name__:
            test()
            print("ok", test.__name__)


if __name__ == "__main__":
    main()
