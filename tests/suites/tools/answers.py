"""Situations in which a plausible answer of the tools or of `/metrics` would be wrong.

NATS_RS_BIN=… tests/suites/tools/answers.py [PART_OF_A_NAME]
"""

import datetime
import json
import re
import signal
import sys
import tempfile
import time
from pathlib import Path

import trustme

sys.dont_write_bytecode = True
sys.path[:0] = [str(Path(__file__).resolve().parents[2] / each) for each in ("suites/mqtt", ".")]

from suites.backups.scene import Scene
from support.busy.connection import Json, Request
from support.programs import GO, OURS
from support.server import HOST, HTTP, Server
from support.wait import wait_until

APP = {"user": "app", "pass": "app"}
SYSTEM = "accounts { SYS { users: [{ user: admin, password: admin }] } }\nsystem_account: SYS\n"
# These depend on the load and the free space of the machine.
DOCTOR = "doctor --interval 1ms --ignore slow_server --ignore cpu --ignore disk"


def findings(scene: Scene, flags: str = "--context admin") -> list[Json]:
    return json.loads(scene.run(*f"{DOCTOR} {flags} -o json".split()).stdout)["findings"]


def series(server: Server, metric: str) -> dict[str, float]:
    with HTTP.open(f"http://{HOST}:{server.monitor_port}/metrics") as response:
        lines = [line.rsplit(" ", 1) for line in response.read().decode().splitlines()]
    return {name: float(value) for name, value in lines if name.startswith(metric + "{")}


def change_config(server: Server, old: str, new: str) -> None:
    server.config_file.write_text(server.config_file.read_text().replace(old, new))
    server.process.send_signal(signal.SIGHUP)
    wait_until("the reload has ended", lambda: "Reloaded server configuration" in server.log())


def a_split_is_no_outage() -> None:
    scene = Scene(server_count=3)
    for server in scene.members:
        config = server.config_file.read_text().replace("nats://", "nats://route:earlier@")
        server.config_file.write_text(
            config.replace("timeout: 50 },", "timeout: 50, user: route, password: earlier },")
        )
    with scene:
        scene.stream("S")
        first, second, third = scene.members
        change_config(first, "earlier", "later")
        wait_until("it has no leader", lambda: not first.monitor("/jsz")["meta_cluster"].get("leader"))
        wait_until("the others have one", lambda: second.leads_all_peers(1) or third.leads_all_peers(1))
        # The third server is only known through the second.
        login = f"--no-context -s admin:admin@{HOST}:{first.nats_port},{HOST}:{second.nats_port}"
        found = findings(scene, login)
        assert found[0]["cause"] == "split_cluster", found
        assert not any(each["rule"] == "server_offline" for each in found), found
        assert "rescue" not in json.dumps(found) and "Start " not in json.dumps(found), found
        for flag in "--dry-run", "--force":
            scene.fails(f"meta rescue {flag} {login}", 8, "the cluster is split")
        second.kill()
        third.kill()
        scene.ok(f"meta rescue --dry-run {login}")


def a_filter_finds_rows_behind_many_changes() -> None:
    with Scene() as scene:
        client = scene.members[0].nats(name="a-client-with-a-long-name", **APP)
        client.request("refunds.early")
        for stream in "A", "B":
            scene.stream(stream, storage="memory")
            bodies = {
                f"c{number}": {"stream_name": stream, "config": {"durable_name": f"c{number}"}} for number in range(550)
            }
            create = f"$JS.API.CONSUMER.CREATE.{stream}"
            scene.connection.request_all(
                [Request(f"{create}.{name}", json.dumps(body).encode()) for name, body in bodies.items()]
            )
        client.request("refunds.late")
        latest = scene.json("events --since 1h")
        assert latest["events"][-1]["subject"] == "refunds.late" and latest["omitted"] > 0, latest["events"][-1]
        lines = scene.ok("events --since 1h --filter refunds -o jsonl").stdout.splitlines()
        assert [json.loads(line)["subject"] for line in lines] == ["refunds.early", "refunds.late"]
        created = scene.json("events --since 1h --filter consumer_created")
        assert ([row["count"] for row in created["events"]], created["omitted"]) == ([1] * 1100, 0)
        assert max(map(len, scene.ok("events --since 1h --context admin").stdout.splitlines())) <= 80


def a_denied_inbox_is_named() -> None:
    with Scene() as scene:
        scene.stream("S")
        scene.consumer("S", "C")
        # With a denied request as well, either refusal could be the first that a command sees.
        rules = 'publish: [">", "$SYS.REQ.ACCOUNT.PING.EVENTS"], subscribe: ["_INBOX_app.>"]'
        change_config(scene.members[0], "password: app", f"password: app, permissions {{ {rules} }}")
        for command in "stream info S", "request S hello", "pub -J S hello", "events --since 1h", "doctor":
            scene.fails(command, 7, "--inbox-prefix")
        scene.fails("consumer next S C", 7, "--inbox-prefix")
        scene.fails("bench js pub fast S --stream S --msgs 10", 7, "--inbox-prefix")
        scene.ok("stream info S --inbox-prefix _INBOX_app")


def a_denied_inbox_is_named_if_that_of_requests_is_allowed() -> None:
    with Scene() as scene, tempfile.TemporaryDirectory() as folder:
        scene.stream("S", allow_direct=True, allow_batched=True)
        scene.publish("S", "first")
        change_config(scene.members[0], "password: app", 'password: app, permissions { subscribe: "_INBOX.*.*" }')
        scene.ok("stream info S")
        for command in "sub --stream S --all --direct", "sub --stream S --all", f"stream backup S {folder}/S":
            scene.fails(command, 7, "--inbox-prefix")


def a_stream_in_memory_is_named_after_a_restart() -> None:
    with Scene() as scene:
        [server] = scene.members

        def lost() -> list[str]:
            return [row["stream"] for row in scene.json("events --since 1h --filter restart")["events"]]

        scene.stream("FILES")
        for name in "SESSIONS", "DELETED":
            scene.stream(name, storage="memory")
        scene.delete("DELETED")
        server.restart()
        assert lost() == ["SESSIONS"] and "'APP > SESSIONS' was in memory" in server.log()
        server.nats(**APP).api("STREAM.CREATE.CACHE", {"name": "CACHE", "storage": "memory"})
        wait_until("it is noted", (server.directory / "store/nats-rs/.memory-streams").exists)
        server.restart(killed=True)
        assert lost() == ["CACHE"]
        server.restart()
        assert lost() == []


def a_cluster_with_names_and_a_closed_advertised_port() -> None:
    with Scene() as scene:
        ports = [scene.reserve_port() for _ in range(2)]
        closed = f"{HOST}:{scene.reserve_port()}"
        routes = json.dumps([f"nats://localhost:{port}" for port in ports])
        servers = [Server(scene, OURS, name) for name in ("A", "B")]
        for server, port, more in zip(servers, ports, ["debug: true", f'client_advertise: "{closed}"'], strict=True):
            server.configure(f'{SYSTEM}{more}\ncluster {{ name: N, listen: "{HOST}:{port}", routes: {routes} }}')
            server.start()
        wait_until("they have routes", lambda: closed in servers[0].monitor("/varz").get("connect_urls", []))
        found = findings(scene, f"--no-context -s admin:admin@{HOST}:{servers[0].nats_port}")
        [finding] = [each for each in found if each["cause"] == "unreachable_address"]
        assert finding["severity"] == "notice" and finding["summary"].endswith(f": {closed}"), finding

        def failures() -> list[float]:
            return [
                value for name, value in series(servers[0], "natsrs_symptoms").items() if "link_unreachable" in name
            ]

        def attempts() -> int:
            return servers[0].log().count(f"Error trying to connect to route: localhost:{ports[0]}")

        before, attempts_before = failures(), attempts()
        wait_until("it has tried its own name again", lambda: attempts() > attempts_before)
        assert failures() == before


def doctor_causes_no_error_at_an_advertised_port_with_tls() -> None:
    with Scene() as scene:
        authority = trustme.CA()
        authority.cert_pem.write_to_path(scene.work / "ca.pem")
        path = scene.work / "both.pem"
        authority.issue_cert(HOST).private_key_and_cert_chain_pem.write_to_path(path)
        tls = f'tls {{ cert_file: "{path}", key_file: "{path}", timeout: 50 }}'
        named, advertised = [Server(scene, GO, name) for name in ("A", "B")]
        ports = [scene.reserve_port() for _ in range(2)]
        routes = f'routes: ["nats://{HOST}:{ports[0]}"]'
        for server, port in zip((named, advertised), ports, strict=True):
            server.configure(f'{SYSTEM}{tls}\ncluster {{ name: N, listen: "{HOST}:{port}", {routes} }}')
            server.start()
        wait_until("they have routes", lambda: len(named.monitor("/varz").get("connect_urls", [])) == 2)

        def reasons() -> list[str]:
            closed = advertised.monitor("/connz?state=closed")["connections"]
            return [each["reason"] for each in closed]

        before = len(reasons())
        findings(scene, f"--no-context --tlsca ca.pem -s admin:admin@{HOST}:{named.nats_port}")
        wait_until("its connection has ended", lambda: len(reasons()) > before)
        assert reasons()[before:] == ["Client Closed"], reasons()


def findings_describe_the_past_as_it_was() -> None:
    with Scene(jetstream_options="keep_deleted: 1h") as scene:
        scene.stream("BACK")
        scene.consumer("BACK", "c", pause_until="2200-01-01T00:00:00Z")
        scene.publish("BACK", "1")
        scene.delete("BACK")
        scene.ok("stream undelete BACK --force")
        scene.stream("AGED", max_age=200 * 10**6, max_msgs=1000)
        scene.consumer("AGED", "c")
        scene.publish("AGED", "1", "2")
        wait_until("they have expired", lambda: scene.state("AGED")["messages"] == 0)
        scene.ok("stream edit AGED --max-age 1h --force")
        found = {each["stream"]: each for each in findings(scene) if each["consumer"]}
        assert "max_age of 200ms has removed 2 messages" in found["AGED"]["summary"], found
        assert "stream BACK was undeleted" in found["BACK"]["evidence"][-1], found


def an_account_is_healthy_without_the_system_account() -> None:
    with Scene() as scene:
        scene.stream("S")
        assert "Only the system account can check servers" in scene.ok(DOCTOR).stdout
        scene.fails(f"{DOCTOR} --expect 1", 4, "not checked: the number of servers")


def sources_and_certificates_have_their_series() -> None:
    with Scene() as scene:
        scene.stream("O", subjects=["o.*"])
        transforms = [{"src": "o.b", "dest": "p.b"}]
        scene.stream(
            "S", sources=[{"name": "O", "filter_subject": "o.a"}, {"name": "O", "subject_transforms": transforms}]
        )
        lags = series(scene.members[0], "jetstream_stream_source_lag")
        assert [re.search('source_filter="(.*?)"', name)[1] for name in lags] == ["o.a", "o.b -> p.b"], lags

        server = Server(scene, OURS, "TLS")
        end = datetime.datetime(2090, 1, 2, tzinfo=datetime.timezone.utc)
        path = server.directory / "both.pem"
        trustme.CA().issue_cert(HOST, not_after=end).private_key_and_cert_chain_pem.write_to_path(path)
        server.configure(f'tls {{ cert_file: "{path}", key_file: "{path}" }}')
        server.start()
        path.unlink()
        assert list(series(server, "natsrs_certificate_expiry_timestamp_seconds").values()) == [end.timestamp()]


def a_scrape_has_the_age_of_a_backlog_without_reading_it() -> None:
    with Scene() as scene:
        [server] = scene.members
        # With this limit, the blocks are small.
        scene.stream("S", max_bytes=120_000)
        scene.consumer("S", "c")
        metric = "natsrs_consumer_oldest_waiting_age_seconds"
        assert not series(server, metric)
        before = time.time()
        scene.fill(["S"] * 100, 1000)
        stored = time.time()
        scene.take("S", "c", 1)
        server.stop()
        scene.start_servers()
        block = server.directory / "store/jetstream/APP/streams/S/msgs/1.blk"
        assert block.with_name("3.blk").exists()
        block.rename(server.directory / "1.blk")
        asked = time.time()
        [age] = series(server, metric).values()
        assert asked - stored <= age <= time.time() - before, age
        assert "1.blk" not in server.log()


def main() -> None:
    for test in [
        a_split_is_no_outage,
        a_filter_finds_rows_behind_many_changes,
        a_denied_inbox_is_named,
        a_denied_inbox_is_named_if_that_of_requests_is_allowed,
        a_stream_in_memory_is_named_after_a_restart,
        a_cluster_with_names_and_a_closed_advertised_port,
        doctor_causes_no_error_at_an_advertised_port_with_tls,
        findings_describe_the_past_as_it_was,
        an_account_is_healthy_without_the_system_account,
        sources_and_certificates_have_their_series,
        a_scrape_has_the_age_of_a_backlog_without_reading_it,
    ]:
        if "".join(sys.argv[1:]) in test.__name__:
            test()
            print("ok", test.__name__)


if __name__ == "__main__":
    main()
