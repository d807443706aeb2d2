"""The disaster drill in operator mode, with encryption, MQTT, schedules and a leafnode.

    NATS_RS_BIN=… tests/suites/backups/operator_drill.py

The cluster loses its disks and its JWTs. Each command of the runbook runs as it is printed, and must exit with 0.
"""

import datetime
import json
import shutil
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from incidents import await_texts, connect_device, runbook, start_leafnode
from scene import Scene

from support.busy.site import BusySite
from support.client import NatsClient
from support.programs import OURS
from support.server import HOST, Server
from support.wait import wait_until

BEARERS = {"admin": "SYS", "app": "APP", "shop": "SHOP"}


class OperatorSite(Scene):
    """Its contexts log in with credentials files. Nothing runs until `start_servers`."""

    def __init__(self) -> None:
        super().__init__(OURS, 3)
        self.ok("auth operator add acme")
        for context, account in BEARERS.items():
            if account != "SYS":
                self.ok(f"auth account add {account} --bearer --jetstream --js-disk 1GB --js-memory 10MB")
                self.ok(f"auth user add device {account} --bearer")
            self.ok(f"auth user add {context} {account} --credential {context}.creds")
        self.jwt = self.ok("auth user info device APP --raw").stdout.strip()
        self.mqtt_port, self.leaf_port = self.reserve_port(), self.reserve_port()
        operator = self.ok("auth operator config --dir $STORE/jwt").stdout
        jetstream = 'jetstream { store_dir: "$STORE/store", domain: hub, key: "the key of the drill" }\n'
        doors = f'mqtt {{ listen: "{HOST}:{self.mqtt_port}" }}\nleafnodes {{ listen: "{HOST}:{self.leaf_port}" }}\n'
        for server, cluster in zip(self.members, self.cluster_blocks(3), strict=True):
            server.configure(operator + jetstream + cluster + (doors if server is self.members[0] else ""))

    def __enter__(self) -> "OperatorSite":
        self.push(self._print_logs_at_failure)
        return self

    def write_contexts(self, through: None = None) -> None:
        BusySite.write_contexts(self)
        url = ",".join(f"nats://{HOST}:{server.nats_port}" for server in self.members)
        for name in BEARERS:
            context = {"url": url, "creds": str(self.work / f"{name}.creds")}
            (self.directory / f"config/nats/context/{name}.json").write_text(json.dumps(context))

    def client(self) -> NatsClient:
        return self.members[0].nats(jwt=self.jwt)


def fill(site: OperatorSite, edge: Server) -> None:
    site.ok("stream add ORDERS --subjects orders --replicas 3")
    site.ok("stream add REMINDERS --subjects reminders.* --replicas 3 --allow-schedules")
    site.ok("--context shop kv add CARTS --replicas 3")
    site.ok("--context shop kv put CARTS ann socks")
    site.ok("pub -J orders {{Count}} --count 3")
    source = {"name": "ORDERS", "external": {"api": "$JS.hub.API"}}
    edge.nats().api("STREAM.CREATE.COPY", {"name": "COPY", "sources": [source]})
    await_texts(edge.nats(), "COPY", "3")
    connect_device(site, site.mqtt_port, "away", password=site.jwt).subscribe("news", 1).disconnect()
    sender = connect_device(site, site.mqtt_port, "sender", password=site.jwt)
    sender.publish("news", "queued", 1)
    sender.publish("state", "retained", 1, retain=True)
    sender.disconnect()
    client = site.client()
    wait_until("the message is retained", lambda: client.stored("$MQTT_rmsgs"))


def back_up_before_a_schedule_is_due(site: OperatorSite) -> float:
    """Returns when it is due. A slow machine needs a later one, or the backup would have its message instead."""
    client = site.client()
    for seconds in 2, 10, 50:
        due = int(time.time()) + seconds
        at = datetime.datetime.fromtimestamp(due, datetime.UTC).strftime("@at %Y-%m-%dT%H:%M:%SZ")
        client.api("STREAM.PURGE.REMINDERS")
        client.request("reminders.later", "call", [("Nats-Schedule", at), ("Nats-Schedule-Target", "reminders.due")])
        site.ok("backup create --contexts admin,app,shop --resume backups")
        if time.time() < due:
            return due
    raise AssertionError("the backup takes too long")


def check_names(site: OperatorSite) -> None:
    key = site.json("auth account info SHOP")["sub"]
    store = site.members[0].directory / "store"
    for line in [
        "--context admin meta assignments --account SHOP",
        "--context admin server report storage",
        "--context admin stream ls --account SHOP --all",
        f"store key check {store} --key-file store.key",
        f"store ls {store} --account SHOP --key-file store.key",
    ]:
        printed = site.ok(line).stdout
        assert key not in printed and ("SHOP" in printed or "CARTS" in printed), f"{line}:\n{printed}"
    for line in "--context admin server account info SHOP", f"store info {store} KV_CARTS --key-file store.key":
        assert f"{key} (SHOP)" in site.ok(line).stdout, line
    system = site.json("auth account info SYS")["sub"]
    groups = site.ok("--context admin raft ls --account SYS").stdout
    assert "_meta_" in groups and system not in groups, groups
    placed = site.json(f"backup to-store backups/shop/KV_CARTS {store.with_name('empty')} --account SHOP --dry-run")
    assert placed["account"] == key, placed


def main() -> None:
    with OperatorSite() as site:
        (site.work / "store.key").write_text("the key of the drill")
        site.start_servers()
        site.ok("--context admin auth account push --all")
        remote = f'{{ url: "nats://{HOST}:{site.leaf_port}", credentials: "{site.work}/app.creds" }}'
        edge = start_leafnode(site, OURS, remote)
        fill(site, edge)
        due = back_up_before_a_schedule_is_due(site)
        site.ok("pub -J orders lost")
        await_texts(edge.nats(), "COPY", "lost")

        for server in site.members:
            server.kill()
            shutil.rmtree(server.directory / "store")
            shutil.rmtree(server.directory / "jwt")
        site.start_servers()
        assert site.run("stream", "ls").status != 0
        assert "never pushed" in site.run("--context", "admin", "doctor", "--interval", "100ms").stdout
        wait_until("the schedule is due", lambda: time.time() > due)
        for words in runbook("Restore into a new cluster"):
            site.run(*words).succeeded()

        site.ok("pub -J orders after")
        assert await_texts(edge.nats(), "COPY", "after") == ["1", "2", "3", "lost", "after"]
        assert site.ok("--context shop kv get CARTS ann --raw").stdout.strip() == "socks"
        client, get = site.client(), {"last_by_subj": "reminders.due"}
        wait_until("the schedule has fired", lambda: "message" in client.api("STREAM.MSG.GET.REMINDERS", get))
        returned = connect_device(site, site.mqtt_port, "away", password=site.jwt)
        assert returned.connack.session_present and returned.receive().payload == b"queued"
        assert returned.subscribe("state").receive().payload == b"retained"
        check_names(site)


if __name__ == "__main__":
    main()
