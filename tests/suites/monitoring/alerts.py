"""`promtool` evaluates the shipped alert rules on the series of real servers, two hours into an outage.

NATS_RS_BIN=… tests/suites/monitoring/alerts.py

One Prometheus scrapes all installations as one job, each in its own namespace. A series continues as it did between
two scrapes. An outage that takes long to stage, or needs broken hardware, changes the values of a healthy server's
series instead. It needs root, for a small disk.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path[:0] = [str(Path(__file__).resolve().parents[2] / each) for each in ("suites/mqtt", ".")]

from suites.backups.scene import Scene
from support.programs import OURS, program
from support.server import HOST, HTTP, Server, Workspace
from support.wait import PATIENCE_SECONDS, wait_until

RULES = Path(__file__).resolve().parents[3] / "configs/prometheus-alerts.yaml"
MINUTES = 120
# These depend on the load and the free space of the machine.
OF_THE_MACHINE = "NatsDiskNearlyFull|NatsSlowDisk|NatsSlowCommits|NatsServerPaused"
# Each series, with its first value and its change in a minute.
Course = dict[str, tuple[float, float]]


class Prometheus:
    def __init__(self) -> None:
        self.series: list[dict] = []
        self.tests: list[dict] = []
        self.expected: set[str] = set()

    def expect(self, namespace: str, course: Course, *alerts: str) -> None:
        """Adds an installation in which these alerts must fire. Without any, none may."""
        for name, (first, step) in course.items():
            labelled = name.replace("{", f'{{job="nats",namespace="{namespace}",', 1)
            self.series.append({"series": labelled, "values": f"{first:f}{step:+f}x{MINUTES}"})
        firing = f'ALERTS{{alertstate="firing",namespace="{namespace}",alertname%s}}'
        for alert in alerts:
            self.add_test("group by (alertname) (%s)" % (firing % f'="{alert}"'), f'{{alertname="{alert}"}}')
        if not alerts:
            self.add_test(firing % f'!~"{OF_THE_MACHINE}"')
        self.expected.update(alerts)

    def add_test(self, query: str, *results: str) -> None:
        samples = [{"labels": labels, "value": 1} for labels in results]
        self.tests.append({"expr": query, "eval_time": f"{MINUTES}m", "exp_samples": samples})

    def evaluate(self) -> None:
        shipped = set(re.findall(r"alert: (\w+)", RULES.read_text()))
        assert shipped == self.expected, f"no outage for {shipped - self.expected}"
        group = {"interval": "1m", "input_series": self.series, "promql_expr_test": self.tests}
        with Workspace() as workspace:
            path = workspace.directory / "test.json"
            path.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [group]}))
            subprocess.run(["promtool", "test", "rules", path], check=True)


def scrape(port: int) -> dict[str, float]:
    with HTTP.open(f"http://{HOST}:{port}/metrics", timeout=PATIENCE_SECONDS) as response:
        lines = [line.rsplit(" ", 1) for line in response.read().decode().splitlines() if not line.startswith("#")]
    # promtool needs seconds for the thousands of series that no rule reads.
    words = set(re.findall(r"natsrs_\w+|(?<=\|nats\))\w+", RULES.read_text()))
    return {name: float(value) for name, value in lines if name.split("{")[0].endswith(tuple(words))}


def observe(port: int, between: Callable[[], object] = lambda: None) -> Course:
    before = scrape(port)
    between()
    grows = ("natsrs_symptoms", "jetstream_consumer_ack_floor")
    return {
        name: (value, value - before.get(name, value) if name.startswith(grows) else 0)
        for name, value in scrape(port).items()
    }


def await_series(port: int, start: str, is_wanted: Callable[[float], bool]) -> None:
    def has_it() -> bool:
        return any(name.startswith(start) and is_wanted(value) for name, value in scrape(port).items())

    wait_until(f"{start} has the value of the outage", has_it)


def rejections(prometheus: Prometheus, namespace: str, limits: str, *alerts: str, of_account: str = "enabled") -> None:
    with Workspace() as workspace:
        server = Server(workspace, OURS)
        disk = server.directory / "disk"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", disk], check=True)
        workspace.callback(subprocess.run, ["umount", "--lazy", disk], check=True)
        account = f"A {{ jetstream: {of_account}, users: [{{ user: a, password: a }}] }}"
        server.configure(f'jetstream {{ store_dir: "{disk}", {limits} }}\naccounts {{ {account} }}\nno_auth_user: a')
        server.start()
        client = server.nats()
        client.api("STREAM.CREATE.S", {"name": "S"})
        if namespace == "full-disk":
            with (disk / "other.log").open("wb") as log:
                os.posix_fallocate(log.fileno(), 0, shutil.disk_usage(disk).free - (12 << 20))

        def publish_until_rejected() -> None:
            assert any(b"error" in client.request("S", bytes(50_000)).payload for _ in range(1000))

        publish_until_rejected()
        prometheus.expect(
            namespace, observe(server.monitor_port, publish_until_rejected), "NatsPublishesRejected", *alerts
        )


def consumers_and_mirrors(prometheus: Prometheus) -> None:
    with Scene() as scene:
        port = scene.members[0].monitor_port
        scene.stream("ORDERS")
        scene.consumer("ORDERS", "billing")
        scene.publish("ORDERS", "1", "2")
        prometheus.expect("staging", observe(port, lambda: scene.take("ORDERS", "billing", 1)))
        prometheus.expect("production", observe(port), "NatsConsumerStuck")

        scene.stream("COPY", mirror={"name": "GONE"})
        scene.consumer("ORDERS", "dying", metadata={"nats-rs.dead_letter": "term"})
        [job] = wait_until("a job arrives", lambda: scene.connection.fetch("ORDERS", "dying", 1))
        scene.members[0].nats(**{"user": "app", "pass": "app"}).publish(job.reply, "+TERM")
        await_series(port, "natsrs_consumer_dead_letters_waiting", bool)
        prometheus.expect("no-targets", observe(port), "NatsDeadLettersWait", "NatsMirrorBroken")

        scene.members[0].stop()
        scene.members[0].spawn("--max_metrics_series=1")
        scene.start_servers()
        prometheus.expect("many-series", observe(port), "NatsMetricsIncomplete")


def findings(prometheus: Prometheus) -> None:
    with Scene() as scene:
        port = scene.reserve_port()
        command = [program("NATS_RS_BIN"), "server", "check", "exporter", "--context", "app", "--port", str(port)]
        exporter = scene.enter_context(subprocess.Popen(command, env=scene.environment, stderr=subprocess.PIPE))
        scene.callback(exporter.kill)
        assert b"Serving" in exporter.stderr.readline()
        scene.stream("S")
        scene.consumer("S", "c", pause_until="2200-01-01T00:00:00Z")
        notices = observe(port)
        assert len(notices) == 2 and all('severity="notice"' in name for name in notices), notices
        prometheus.expect("notices", notices)
        scene.publish("S", "1")
        warned = observe(port)
        labels = 'rule="consumer",cause="paused",severity="warning",server="",account="APP",stream="S",consumer="c"'
        assert warned[f"natsrs_finding{{{labels}}}"] == (1, 0), warned
        prometheus.expect("warning", warned, "NatsFinding")
        scene.members[0].kill()
        prometheus.expect("no-server", observe(port), "NatsFinding")


def cluster(prometheus: Prometheus) -> None:
    with Scene(server_count=3) as scene:
        scene.stream("S")
        scene.publish("S", "1")
        leader = scene.leader("S")
        port = leader.monitor_port
        await_series(port, "natsrs_replicas_not_current", lambda value: value == 0)
        healthy = observe(port)
        prometheus.expect("healthy", healthy)
        changed_values(prometheus, healthy)
        for server in scene.members:
            if server is not leader:
                server.kill()
        await_series(port, "natsrs_meta_has_leader", lambda value: value == 0)
        for name in "natsrs_replicas_leaderless", "natsrs_meta_servers_offline", "gnatsd_healthz_status":
            await_series(port, name, bool)
        alerts = "NatsUnhealthy", "NatsNoMetaLeader", "NatsServerOffline", "NatsStreamWithoutLeader"
        prometheus.expect("no-quorum", observe(port), *alerts)


def changed_values(prometheus: Prometheus, healthy: Course) -> None:
    def series_of(metric: str) -> list[str]:
        return [name for name in healthy if name.startswith(metric + "{")]

    for alert, metric, course in [
        ("NatsReplicaNotCurrent", "natsrs_replicas_not_current", (1, 0)),
        ("NatsReplicaLags", "natsrs_replica_lag_seconds", (0, 60)),
        ("NatsOrphans", "natsrs_orphans", (1, 0)),
        ("NatsMessagesLost", "natsrs_lost_messages", (1, 0)),
        ("NatsStoreFaults", "natsrs_store_faults", (1, 0)),
        ("NatsNoInodes", "natsrs_disk_lacks_inodes", (1, 0)),
        ("NatsInternalFault", "natsrs_faults", (0, 1)),
    ]:
        prometheus.expect(alert, dict.fromkeys(series_of(metric), course), alert)
    for alert, metric in [
        ("NatsSlowDisk", "natsrs_raft_log_sync_duration_seconds_bucket"),
        ("NatsSlowCommits", "natsrs_commit_duration_seconds_bucket"),
        ("NatsServerPaused", "natsrs_timer_delay_seconds_bucket"),
    ]:
        # Each takes 2 s.
        bounds = {name: float(re.search(r'le="(.*?)"', name)[1]) for name in series_of(metric)}
        prometheus.expect(alert, {name: (0, 30 if bound >= 2 else 0) for name, bound in bounds.items()}, alert)
    [free], [total] = series_of("natsrs_disk_free_bytes"), series_of("natsrs_disk_total_bytes")
    prometheus.expect("filling", {free: (400e9, -1e9), total: (1000e9, 0)}, "NatsDiskFillsSoon")


def main() -> None:
    prometheus = Prometheus()
    rejections(prometheus, "full-disk", "max_file_store: 1GB", "NatsDiskNearlyFull")
    rejections(prometheus, "full-server", "max_file_store: 1MB", "NatsStorageNearlyFull")
    rejections(prometheus, "full-account", "max_file_store: 1GB", of_account="{ max_file: 1MB, max_memory: 1MB }")
    consumers_and_mirrors(prometheus)
    findings(prometheus)
    cluster(prometheus)
    # Prometheus writes this series itself.
    prometheus.expect("reachable", {'up{instance="n1:8222"}': (1, 0)})
    prometheus.expect("unreachable", {'up{instance="n1:8222"}': (0, 0)}, "NatsTargetDown")
    prometheus.evaluate()


if __name__ == "__main__":
    if sys.argv[1:] != ["--inside"]:
        os.execvp("unshare", ["unshare", "--mount", sys.executable, "-B", "-u", __file__, "--inside"])
    main()
