"""`doctor` and `top` on real servers: the causes that they name, and no warning on a healthy, busy site.

NATS_RS_BIN=… tests/tools/diagnosis.py [PART_OF_A_NAME]
"""

import json
import shlex
import signal
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from backups.scene import Scene
from support.busy.applications import Sizes
from support.busy.connection import Json, Request
from support.busy.site import BusySite
from support.programs import OURS
from support.size import is_long
from support.wait import wait_until

APP = {"user": "app", "pass": "app"}
# These depend on the load and the free space of the machine.
DOCTOR = "doctor --context admin --timeout 60s --ignore slow_server --ignore cpu --ignore disk"


def findings(site: BusySite) -> list[Json]:
    return json.loads(site.run(*DOCTOR.split(), "-o", "json").stdout)["findings"]


def causes(site: BusySite) -> set[tuple[str, ...]]:
    return {(each["cause"], each["account"], each["stream"], each["consumer"]) for each in findings(site)}


def run_suggestions(scene: Scene) -> None:
    for command in filter(None, (finding["command"] for finding in findings(scene))):
        run = scene.run(*shlex.split(command)[1:])
        assert run.status in (0, 4) and run.stdout, str(run)


def doubtful_set_ups_are_notices() -> None:
    with Scene(jetstream_options="max_file_store: 100MB, keep_deleted: 1h") as scene:
        scene.stream("UNHEARD", retention="interest")
        scene.stream("WIDE", subjects=["shop.>"], max_bytes=99 << 20)
        scene.stream("GONE")
        scene.publish("UNHEARD", "1")
        scene.publish("GONE", *"12345")
        scene.run("stream", "import", "GONE", "-f", stdin=scene.ok("stream export GONE").stdout).succeeded()
        scene.delete("GONE")
        service = scene.members[0].nats(**APP).subscribe("shop.price")
        scene.members[0].nats(**APP).publish("shop.price", reply="_INBOX.buyer")
        request = service.receive()
        assert ("captures_requests", "APP", "WIDE", "") not in causes(scene), "a listener is no service"
        service.publish(request.reply, "9")
        service.flush()
        assert causes(scene) == {
            ("keeps_nothing", "APP", "UNHEARD", ""),
            ("captures_requests", "APP", "WIDE", ""),
            ("reserved_storage", "", "", ""),
            ("", "APP", "GONE", ""),
        }, findings(scene)
        scene.ok(DOCTOR)
        run_suggestions(scene)


def the_probes_of_a_restricted_user_are_no_symptom() -> None:
    with Scene() as scene:
        [server] = scene.members
        restricted = 'password: app, permissions { publish: ["$JS.>", "$O.>"] }'
        server.config_file.write_text(server.config_file.read_text().replace("password: app", restricted))
        server.process.send_signal(signal.SIGHUP)
        wait_until("the reload has ended", lambda: "Reloaded server configuration" in server.log())
        scene.ok("object add O")
        for _ in range(4):
            scene.ok("object put O notes.txt --force")
        assert not findings(scene), findings(scene)


def an_invalid_file_is_named_until_it_is_repaired() -> None:
    with Scene() as scene:
        [server] = scene.members
        valid = server.config_file.read_text()
        for change, status, text in [
            ("debug: true", 0, "can be reloaded"),
            ("server_name: other", 3, "config reload not supported"),
            ("max_paylod: 1", 1, "max_paylod"),
        ]:
            (scene.work / "new.conf").write_text(f"{valid}\n{change}")
            scene.fails(f"serve -t -c {server.config_file} --test_reload new.conf", status, text)
        server.config_file.write_text(f"{valid}\nmax_paylod: 1")
        server.process.send_signal(signal.SIGHUP)
        wait_until("the reload has failed", lambda: "Failed to reload" in server.log())
        scene.fails(f"{DOCTOR} --ignore symptom:reload_rejected", 4, "would not start again")
        assert "max_paylod" in scene.ok("server ok-to-stop S1 --context admin").stdout
        assert "max_paylod" not in server.monitor("/varz?symptoms=1")["config_error"]
        server.config_file.write_text(valid)
        assert not findings(scene)


def a_system_user_sees_the_consumers_and_clients_of_a_cluster() -> None:
    with Scene(server_count=3) as scene:
        scene.stream("JOBS", subjects=["jobs.>"])
        scene.bucket("B")
        scene.consumer("JOBS", "mailer")
        scene.consumer("JOBS", "narrow", filter_subject="jobs.*")
        scene.publish("jobs.mail.new", "poison")

        def reject() -> bool:
            jobs = scene.connection.fetch("JOBS", "mailer", 1)
            scene.connection.request_all([Request(job.reply, b"-NAK") for job in jobs])
            return scene.api("CONSUMER.INFO.JOBS.mailer")["delivered"]["consumer_seq"] >= 12

        wait_until("the job has failed often", reject)
        scene.ok("stream cluster step-down JOBS --yes")
        assert ("poison_message", "APP", "JOBS", "mailer") in causes(scene), findings(scene)
        scene.ok(f"{DOCTOR} --ignore consumer:JOBS>mailer")
        run_suggestions(scene)
        assert '"poison"' in scene.ok("top --context admin --once --view consumers -o json").stdout
        assert "poison" in scene.ok("top --context admin --once --view consumers").stdout

        scene.ok("consumer pause JOBS mailer 1h --yes")
        [advice] = [each["advice"] for each in findings(scene) if each["cause"] == "paused"]
        scene.ok(advice.split("'")[1].removeprefix("nats-rs "), "--yes")

        relay = scene.relay()
        relay.after(lambda: scene.publish("jobs.mail.new", "more"), sent=b"CONSUMER.INFO", nth=2)
        scene.fails("consumer why JOBS narrow", 4, "a filter that matches nothing", relay)

        for server in scene.members:
            server.nats(**APP, name="probe")
        connections = scene.json("top --context admin --once")["connections"]
        assert sorted(each["server"] for each in connections if each.get("name") == "probe") == ["S1", "S2", "S3"]
        for line, text in [
            ("consumer lag --interval 0", "mailer"),
            ("kv ls --names", "B"),
            ("stream wait JOBS --until msgs=2", ""),
            ("server check stream --stream JOBS", "OK"),
        ]:
            scene.fails(f"{line} --context admin --account APP", 0, text)
        scene.ok("backup create KV_B b")
        scene.ok("backup restore b --rename KV_C --set max_age=7d --set max_bytes=1MB")
        config = scene.api("STREAM.INFO.KV_C")["config"]
        assert (config["max_age"], config["max_bytes"]) == (7 * 86400 * 10**9, 1 << 20), config


def a_rolling_restart_of_the_busy_site_causes_no_false_warning() -> None:
    with BusySite(OURS, 3, sizes=Sizes(entries=50)) as site:
        connection = site.app.connection
        for name, limit in ("LONG", 3), ("POLLED", 1000):
            connection.api(f"STREAM.CREATE.{name}", {"name": name, "num_replicas": 3, "retention": "workqueue"})
            config = {"durable_name": "w", "ack_policy": "explicit", "ack_wait": 3600 * 10**9, "max_ack_pending": limit}
            connection.api(f"CONSUMER.CREATE.{name}.w", {"stream_name": name, "config": config})
        connection.request_all([Request("LONG", b"job")] * 9)
        assert len(connection.fetch("LONG", "w", 3)) == 3
        for server in site.members:
            server.stop()
            site.start_servers()
        warnings = []
        runs = 0
        for _ in range(3):
            jobs = connection.fetch("POLLED", "w", 1000)
            connection.request_all([Request(job.reply, b"+ACK") for job in jobs])
            next_poll = time.monotonic() + 60
            while time.monotonic() < next_poll:
                connection.request_all([Request("POLLED", b"job")])
                warnings += [each for each in findings(site) if each["severity"] != "notice"]
                runs += 1
        # The site's workers do give up some jobs, so this one is true.
        by_cause = {(each["cause"], each["stream"]): each for each in warnings}
        assert set(by_cause) == {("stored_dead_letters", "JOBS")}, by_cause
        print(f"no false warning in {runs} runs")


def main() -> None:
    tests = [
        doubtful_set_ups_are_notices,
        the_probes_of_a_restricted_user_are_no_symptom,
        an_invalid_file_is_named_until_it_is_repaired,
        a_system_user_sees_the_consumers_and_clients_of_a_cluster,
    ]
    if is_long():
        tests.append(a_rolling_restart_of_the_busy_site_causes_no_false_warning)
    for test in tests:
        if "".join(sys.argv[1:]) in test.__name__:
            test()
            print("ok", test.__name__)


if __name__ == "__main__":
    main()
