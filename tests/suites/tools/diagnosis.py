"""`doctor` and `top` on real servers: the causes that they name, and no warning on a healthy, busy site.

NATS_RS_BIN=… tests/suites/tools/diagnosis.py [PART_OF_A_NAME]
"""

import json
import re
import resource
import shlex
import signal
import socket
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path[:0] = [str(Path(__file__).resolve().parents[2] / each) for each in ("suites/mqtt", ".")]

from operator_mode import LIMITS, Operator

from suites.backups.scene import Scene
from support.busy.applications import Sizes
from support.busy.connection import Json, Request
from support.busy.site import BusySite
from support.programs import OURS
from support.relay import Relay
from support.server import HOST, Server
from support.size import is_long
from support.wait import wait_until

APP = {"user": "app", "pass": "app"}
ACCOUNTS = {"app": "APP", "admin": "SYS"}
FAST_PINGS = 'ping_interval: "300ms", ping_max: 1000'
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
        for number in range(1000):
            service.subscribe(f"device.{number}")
            service.publish(f"device.{number}")
            service.receive()
        assert ("uncompared_services", "", "", "") in causes(scene), findings(scene)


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


def a_subscriber_on_all_subjects_does_not_hide_the_account() -> None:
    with Scene() as scene:
        scene.stream("S")
        scene.members[0].nats(**APP).subscribe(">")
        assert "1 stream" in scene.ok("doctor --timeout 3s").stdout


def every_address_gets_the_login_of_the_first() -> None:
    with Scene(server_count=3) as scene:
        apart = Server(scene, OURS, "APART")
        apart.configure(f'cluster {{ name: C, listen: "{HOST}:{scene.reserve_port()}" }}')
        apart.start()
        servers = "admin:admin@" + ",".join(f"{HOST}:{each.nats_port}" for each in scene.members)
        doctor = DOCTOR.replace("--context admin", "--no-context")
        for _ in range(3):
            found = scene.json(f"{doctor} -s {servers}")["findings"]
            assert not found, found
        scene.fails(f"{doctor} -s {servers},{HOST}:{apart.nats_port}", 4, "the cluster C is split: server APART")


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


def await_cause(scene: Scene, *cause: str) -> None:
    wait_until(f"doctor names {cause}", lambda: cause in causes(scene))


def consumers_that_their_applications_misuse_are_named() -> None:
    with Scene() as scene:
        scene.stream("LOG")
        scene.publish("LOG", "1")
        scene.consumer("LOG", "strict", max_batch=1)
        assert not scene.connection.fetch("LOG", "strict", 5)
        why = " ".join(scene.run("consumer", "why", "LOG", "strict").stdout.split())
        assert "refuses the pull requests" in why and "delete" not in why, why
        for number in range(4):
            scene.consumer("LOG", "shared", max_deliver=3 + number % 2)
            scene.consumer("LOG", "fresh")
            scene.api("CONSUMER.DELETE.LOG.fresh")
        scene.consumer("LOG", "fresh")
        assert causes(scene) >= {("keeps_changing", "APP", "LOG", "shared"), ("recreated", "APP", "LOG", "fresh")}


def jobs_that_nobody_takes_are_named_after_a_restart() -> None:
    with Scene() as scene:
        scene.stream("JOBS", subjects=["jobs.*"], retention="workqueue")
        scene.consumer("JOBS", "mail", filter_subject="jobs.mail")
        scene.publish("jobs.sms", "1")
        scene.members[0].restart()
        await_cause(scene, "never_taken", "APP", "JOBS", "")
        run_suggestions(scene)


def the_oldest_waiting_message_is_known_after_a_restart() -> None:
    with Scene() as scene:
        [server] = scene.members
        scene.stream("JOBS", subjects=["jobs.*"])
        scene.consumer("JOBS", "mail", filter_subject="jobs.mail")

        def oldest_waiting() -> str | None:
            info = server.nats(**APP).request("$JS.API.CONSUMER.INFO.JOBS.mail", headers=[("Nats-Rs-History", "1")])
            return json.loads(info.payload)["nats_rs_history"].get("oldest_waiting")

        assert oldest_waiting() is None
        for kind in ["sms", "mail"] * 3:
            scene.publish(f"jobs.{kind}", "job")
        assert oldest_waiting() == scene.time_of("JOBS", 2)
        scene.take("JOBS", "mail", 1)
        assert oldest_waiting() == scene.time_of("JOBS", 4)
        server.stop()
        scene.start_servers()
        assert oldest_waiting() == scene.time_of("JOBS", 4)
        scene.api("STREAM.MSG.DELETE.JOBS", {"seq": 4})
        assert oldest_waiting() == scene.time_of("JOBS", 6), "a deleted message does not wait"
        scene.take("JOBS", "mail", 1)
        assert oldest_waiting() is None


def an_expiring_jwt_is_the_only_warning_among_2100_accounts() -> None:
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with Scene() as scene:
        [server], operator = scene.members, Operator(scene.directory)
        # A list of accounts that is cut lacks the last key.
        names = sorted((f"T{number}" for number in range(2100)), key=operator.public)
        for name in names:
            operator.add_account(name, limits=LIMITS)
        last = operator.public(names[-1])
        claims = {"type": "account", "version": 2, "limits": LIMITS}
        body = {"sub": last, "name": "EXPIRING", "exp": int(time.time()) + 86400, "nats": claims}
        operator.jwts[last] = operator.key.sign_body(body)
        server.configure(operator.translate(""))
        server.restart()
        for name in names:
            server.nats(jwt=operator.user(name))
        context = {"url": f"nats://{HOST}:{server.nats_port}", "creds": str(operator.credentials("SYS"))}
        (scene.directory / "config/nats/context/system.json").write_text(json.dumps(context))
        run = scene.run(*DOCTOR.replace("admin", "system").split(), "-o", "json")
        warnings = [each for each in json.loads(run.stdout)["findings"] if each["severity"] != "notice"]
        assert [(each["rule"], each["account"]) for each in warnings] == [("jwt", "EXPIRING")], str(run)


class Later(Relay):
    """Reports streams as of the next century."""

    def _send(self, target: socket.socket, data: bytes) -> None:
        super()._send(target, data.replace(b'"ts":"20', b'"ts":"21'))


def leftovers_in_buckets_are_notices() -> None:
    with Scene() as scene:
        scene.ok("object add O")
        for line in "put O notes.txt --name kept", "put O notes.txt --name deleted", "rm O deleted --yes":
            scene.ok(f"object {line}")
        scene.publish("$O.O.C.interrupted", "chunk")
        for name, operation in ("GRAVES", [("KV-Operation", "DEL")]), ("VALUES", []):
            scene.bucket(name)
            scene.connection.request_all([Request(f"$KV.{name}.{key}", b"", operation) for key in range(1000)])

        def named(through: Relay | None = None) -> set[tuple[str, str]]:
            run = scene.run("doctor", "--interval", "100ms", "-o", "json", through=through)
            return {(each["cause"], each["stream"]) for each in json.loads(run.stdout)["findings"] if each["stream"]}

        assert named() == {("delete_markers", "KV_GRAVES")}
        later = Later(scene, scene.members[0].nats_port)
        assert ("orphaned_chunks", "OBJ_O") in named(later)
        scene.api("STREAM.PURGE.OBJ_O", {"filter": "$O.O.C.interrupted"})
        assert ("orphaned_chunks", "OBJ_O") not in named(later)


def faults_of_leafnodes_and_queue_groups_are_named() -> None:
    with Scene(jetstream_options="domain: hub") as scene:
        [hub], edge, port = scene.members, Server(scene, OURS, "edge"), scene.reserve_port()
        hub.config_file.write_text(f'{hub.config_file.read_text()}leafnodes {{ listen: "{HOST}:{port}" }}')
        hub.restart()

        def start_edge(*logins: str) -> None:
            remotes = [f'{{ url: "nats://{each}:{each}@{HOST}:{port}", account: {ACCOUNTS[each]} }}' for each in logins]
            accounts = "APP { jetstream: enabled, users: [{ user: app, password: app }] }, SYS {}"
            edge.configure(
                f'jetstream {{ store_dir: "$STORE", domain: edge }}, accounts {{ {accounts} }}, system_account: SYS\n'
                f"leafnodes {{ remotes: [{', '.join(remotes)}] }}"
            )
            edge.start()
            wait_until("the leafnode has connected", lambda: edge.monitor("/leafz")["leafnodes"] == len(logins))

        start_edge("app", "admin")
        scene.stream("LOG", max_msgs=2)
        scene.stream("HERE", subjects=["twice"])
        client = edge.nats(**APP)
        client.api("STREAM.CREATE.THERE", {"name": "THERE", "subjects": ["twice"]})
        source = {"name": "LOG", "external": {"api": "$JS.hub.API"}}
        client.api("STREAM.CREATE.COPY", {"name": "COPY", "sources": [source]})
        scene.publish("LOG", "1")
        wait_until("the leafnode has the message", lambda: client.stored("COPY"))
        edge.stop()
        scene.publish("LOG", *"23456")
        start_edge("app", "admin")
        overtaken = wait_until("a finding", lambda: [it for it in findings(scene) if it["cause"] == "source_overtaken"])
        assert "3 messages" in str(overtaken), overtaken
        assert ("stored_twice", "APP", "THERE", "") in causes(scene), findings(scene)

        edge.stop()
        back = scene.reserve_port()
        for server, listen, remote in (hub, port, back), (edge, back, port):
            remotes = f'[{{ url: "nats://app:app@{HOST}:{remote}", account: APP }}]'
            more = f'\nleafnodes {{ listen: "{HOST}:{listen}", remotes: {remotes} }}\n'
            server.config_file.write_text(server.config_file.read_text() + more + FAST_PINGS)
        edge.start()
        hub.restart()
        hub.nats(**APP).subscribe("work", "workers")
        both = {"leafnode_loop", "queue_member_frozen"}
        wait_until("doctor names both", lambda: both <= {each[0] for each in causes(scene)})


def a_source_that_its_origin_overtakes_is_named() -> None:
    with Scene() as scene:
        scene.stream("LOG", max_msgs=10, allow_atomic=True)
        scene.stream("COPY", sources=[{"name": "LOG"}])
        scene.publish("LOG", "first")
        scene.await_text("COPY", "first")
        # A batch is stored at once, so its source cannot keep up.
        client = scene.members[0].nats(**APP)
        for number in range(1, 210):
            client.publish("LOG", "batch", headers=[("Nats-Batch-Id", "b"), ("Nats-Batch-Sequence", number)])
        client.request("LOG", "last", [("Nats-Batch-Id", "b"), ("Nats-Batch-Sequence", 210), ("Nats-Batch-Commit", 1)])
        assert len(scene.await_text("COPY", "last")) == 11
        [overtaken] = [each for each in findings(scene) if each["cause"] == "source_overtaken"]
        assert "200 messages" in str(overtaken) and "skips 200 messages" in scene.members[0].log(), overtaken


def a_source_whose_export_is_gone_is_named() -> None:
    with Scene() as scene:
        [server] = scene.members
        api = '{ service: "$JS.API.CONSUMER.>", response_type: stream }'
        imports = '{ service: { account: APP, subject: "$JS.API.CONSUMER.>" }, to: "theirs.CONSUMER.>" }'
        reader = f"READER {{ jetstream: enabled, users: [{{ user: reader, password: reader }}], imports: [{imports}] }}"
        config = server.config_file.read_text().replace("APP { ", f"{reader}\nAPP {{ exports: [{api}], ")
        server.config_file.write_text(config)
        server.restart()
        scene.stream("LOG")
        scene.publish("LOG", "1")
        source = {"name": "LOG", "external": {"api": "theirs", "deliver": "copies"}}
        client = server.nats(user="reader", **{"pass": "reader"})
        client.api("STREAM.CREATE.COPY", {"name": "COPY", "sources": [source]})
        found = wait_until("a finding", lambda: [each for each in findings(scene) if each["rule"] == "upstream"])
        assert "export" in str(found), found


def an_edit_says_how_many_messages_it_removes() -> None:
    with Scene() as scene:
        scene.stream("LOG")
        scene.publish("LOG", *"12345")
        scene.fails("stream edit LOG --max-msgs 2 --dry-run", 4, "removes 3 of 5 messages")
        stream = {"name": "LOG", "max_age": 10**8, "duplicate_window": 10**8}
        (scene.work / "assets.yaml").write_text(json.dumps({"streams": [stream]}))

        def foresees_the_loss() -> bool:
            return "removes all 5 messages" in str(scene.run("apply", "assets.yaml", "--dry-run"))

        wait_until("the messages are older than 100 ms", foresees_the_loss)
        assert "removes" not in str(scene.ok("stream edit LOG --max-msgs 5 --yes"))


class LastReplicaGoes(Relay):
    """Once the rescues are planned, the responses name no remaining replica."""

    asked: tuple[bytes, ...] = ()

    def _send(self, target: socket.socket, data: bytes) -> None:
        if streams := re.findall(rb"RESCUE\.(\w+) ", data):
            self.asked += tuple(streams)
        if len(self.asked) > len(set(self.asked)):
            data = re.sub(rb'(?<="remaining":\[)[^]]*', lambda names: b" " * len(names[0]), data)
        super()._send(target, data)


def streams_with_two_replicas_are_named_and_all_rescued() -> None:
    with Scene(server_count=3) as scene:
        # Of four such streams, at least two are on each server.
        names = "ABCD"
        for name in names:
            scene.stream(name, num_replicas=2)
            scene.publish(name, "kept")
            scene.ok(f"stream wait {name} --until current")
        assert "two_replicas" in {cause[0] for cause in causes(scene)}
        waiting = scene.run("server", "ok-to-stop", scene.leader("A").name, "--wait=1s", context="admin")
        assert waiting.status != 0 and "Waiting for" in waiting.stderr, str(waiting)
        scene.kill_leader("A")

        def lacks_leaders() -> bool:
            return any("rescue --all" in str(each) for each in findings(scene) if each["rule"] == "server_offline")

        wait_until("doctor advises a rescue before the removal", lacks_leaders)
        relay = LastReplicaGoes(scene, next(each for each in scene.members if each.process.poll() is None).nats_port)
        scene.fails("stream cluster rescue --all --context admin --yes", 8, "no replica left", through=relay)
        assert lacks_leaders()
        scene.ok("stream cluster rescue --all --context admin --yes")
        assert [scene.texts(name) for name in names] == [["kept"]] * 4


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
        # After the balancer has moved their consumer, it is about the target until the next dead letter.
        if of_target := by_cause.pop(("", "DEAD"), None):
            assert "dead letters, the last one from" in of_target["summary"], of_target
        assert set(by_cause) == {("stored_dead_letters", "JOBS")}, by_cause
        print(f"no false warning in {runs} runs")


def main() -> None:
    tests = [
        doubtful_set_ups_are_notices,
        the_probes_of_a_restricted_user_are_no_symptom,
        a_subscriber_on_all_subjects_does_not_hide_the_account,
        every_address_gets_the_login_of_the_first,
        an_invalid_file_is_named_until_it_is_repaired,
        a_system_user_sees_the_consumers_and_clients_of_a_cluster,
        consumers_that_their_applications_misuse_are_named,
        jobs_that_nobody_takes_are_named_after_a_restart,
        the_oldest_waiting_message_is_known_after_a_restart,
        leftovers_in_buckets_are_notices,
        faults_of_leafnodes_and_queue_groups_are_named,
        a_source_that_its_origin_overtakes_is_named,
        an_edit_says_how_many_messages_it_removes,
        streams_with_two_replicas_are_named_and_all_rescued,
    ]
    if is_long():
        tests.append(an_expiring_jwt_is_the_only_warning_among_2100_accounts)
        tests.append(a_source_whose_export_is_gone_is_named)
        tests.append(a_rolling_restart_of_the_busy_site_causes_no_false_warning)
    for test in tests:
        if "".join(sys.argv[1:]) in test.__name__:
            test()
            print("ok", test.__name__)


if __name__ == "__main__":
    main()
