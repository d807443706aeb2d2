"""What servers remember, who may read it, and what the tools make of it.

NATS_RS_BIN=… tests/suites/tools/events.py [PART_OF_A_NAME]
"""

import itertools
import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path[:0] = [str(Path(__file__).resolve().parents[2] / each) for each in ("suites/mqtt", ".")]

from suites.backups.scene import Scene
from support.busy.connection import Json
from support.client import NatsClient
from support.programs import GO, OURS
from support.server import HOST, Server
from support.wait import wait_until

APP = {"user": "app", "pass": "app"}
SUBJECT = "$SYS.REQ.ACCOUNT.PING.EVENTS"
ACCOUNTS = """
jetstream { store_dir: "$STORE" }
system_account: SYS
accounts {
  SYS { users: [{ user: admin, password: admin }], exports: [{ service: "$SYS.REQ.ACCOUNT.>" }] }
  A {
    jetstream: enabled, exports: [{ service: "$JS.API.>" }]
    users: [{ user: a, password: a }, { user: worker, password: worker, permissions { publish: ["$JS.>"] } }]
  }
  B {
    users: [{ user: hidden, password: hidden }]
    imports: [
      { service: { account: A, subject: "$JS.API.>" }, to: "a.API.>" }
      { service: { account: SYS, subject: "$SYS.REQ.ACCOUNT.A.EVENTS" }, to: "spy" }
    ]
  }
}
"""


def rows(scene: Scene, flags: str = "") -> list[Json]:
    return scene.json(f"events --since 1h {flags}")["events"]


def ask(client: NatsClient, subject: str, body: Json | None = None) -> Json:
    return json.loads(client.request(subject, json.dumps(body).encode() if body else b"").payload)


def each_change_has_one_row_with_its_requester(server_count: int) -> None:
    with Scene(server_count=server_count) as scene:
        scene.stream("S", subjects=["orders.>", "refunds.>"])
        durable = {"durable_name": "C", "ack_policy": "explicit"}
        stream = {"name": "S", "subjects": ["orders.>"], "num_replicas": server_count}
        requests = [
            ("STREAM.UPDATE.S", stream),
            ("STREAM.UPDATE.S", stream),
            ("CONSUMER.CREATE.S.C", {"stream_name": "S", "config": durable}),
            ("CONSUMER.CREATE.S.C", {"stream_name": "S", "config": durable}),
            ("CONSUMER.CREATE.S.C", {"stream_name": "S", "config": durable | {"ack_wait": 60 * 10**9}}),
            ("CONSUMER.CREATE.S", {"stream_name": "S", "config": {}}),
            ("CONSUMER.PAUSE.S.C", {"pause_until": "2100-01-01T00:00:00Z"}),
            ("CONSUMER.RESET.S.C", None),
            ("CONSUMER.DELETE.S.C", None),
            ("STREAM.PURGE.S", {"filter": "orders.private"}),
        ]
        clients = [server.nats(name="shop", **APP) for server in scene.members]
        for number, (operation, body) in enumerate(requests):
            assert "error" not in ask(clients[number % server_count], f"$JS.API.{operation}", body), operation
        expected = {
            "stream_changed": "subjects: -refunds.>",
            "consumer_created": "",
            "consumer_changed": "ack_wait: 30s -> 1m",
            "consumer_paused": "until 2100-01-01T00:00:00Z",
            "consumer_reset": "to sequence 1",
            "consumer_deleted": "",
            "stream_purged": "",
        }
        wait_until("each change has a row", lambda: len(rows(scene, "--changes --filter shop")) >= len(expected))
        found = [(row["reason"], row.get("detail", ""), row["count"]) for row in rows(scene, "--changes --filter shop")]
        assert sorted(found) == sorted((*each, 1) for each in expected.items()), found
        assert "ephemeral_created" in {row["reason"] for row in rows(scene, "--about S")}
        assert sum(server.log().count("): subjects: -refunds.>") for server in scene.members) == 1
        assert 'orders.private; by "shop" (user app' in " ".join(scene.ok("stream info S").stdout.split())
        of_all = scene.ok("events --since 1h --context admin").stdout
        assert "stream purged" in of_all and "private" not in of_all, of_all
        if server_count > 1:
            scene.members[2].kill()
            report = scene.json("events --since 1h")
            assert (report["silent"], len(report["servers"])) == (["S3"], 2), report


def a_single_server_names_requesters() -> None:
    each_change_has_one_row_with_its_requester(1)


def a_cluster_names_requesters_and_silent_servers() -> None:
    each_change_has_one_row_with_its_requester(3)


def an_account_learns_nothing_of_another() -> None:
    with Scene() as scene:
        server = Server(scene, OURS, "own")
        server.configure(ACCOUNTS)
        server.start()
        own, other = (server.nats(name=f"{user}-app", **{"user": user, "pass": user}) for user in ("a", "hidden"))
        assert "error" not in ask(other, "a.API.STREAM.CREATE.S", {"name": "S"})
        assert "error" in ask(other, "a.API.STREAM.CREATE.T", {"name": "other"})
        text = json.dumps(ask(own, SUBJECT, {"routine": True})["data"]["rows"])
        assert "stream_created" in text and "a client of account B" in text and "hidden" not in text, text
        # One thread responds in order, so a response to the first request would come first.
        other.subscribe("inbox.*")
        other.publish("spy", reply="inbox.spy")
        other.publish(SUBJECT, b'{"account": "A"}', reply="inbox.own")
        response = other.receive()
        assert (response.subject, json.loads(response.payload)["data"]["rows"]) == ("inbox.own", [])
        worker = f"--server nats://127.0.0.1:{server.nats_port} --user worker --password worker"
        scene.fails(f"events --since 1h {worker}", 7, "no role")
        for _ in range(3):
            assert "Last change" not in scene.ok(f"stream info S {worker}").stdout
        assert "Violation" not in server.log()
        report = scene.run(*f"doctor -o json {worker.replace('worker', 'admin')}".split())
        assert "denied" not in report.stdout and "findings" in report.stdout, str(report)


def accounts_of_one_name_on_a_hub_and_its_leafnode_learn_nothing_of_each_other() -> None:
    with Scene() as scene:
        address = f"{HOST}:{scene.reserve_port()}"
        accounts = "system_account: SYS\naccounts { SYS { users: [{ user: admin, password: admin }] }\n"
        accounts += "APP { users: [{ user: app, password: app }] } }\n"
        hub, leafnode = Server(scene, OURS, "hub"), Server(scene, OURS, "edge")
        hub.configure(f'{accounts}leafnodes {{ listen: "{address}", authorization {{ timeout: 50 }} }}')
        leafnode.configure(
            f'{accounts}leafnodes {{ remotes: [{{ url: "nats://admin:admin@{address}", account: SYS }}] }}'
        )
        hub.start()
        leafnode.start()
        for near, far in (hub, leafnode), (leafnode, hub):
            admin = f"events --since 1h --server nats://{HOST}:{near.nats_port} --user admin --password admin"
            wait_until("the system account reads both", lambda admin=admin: len(scene.json(admin)["servers"]) == 2)
            client = near.nats(**APP).subscribe("inbox.*")
            client.publish(SUBJECT, reply="inbox.events")
            client.flush()
            # This request takes the same way there and back, behind the first.
            behind = f"$SYS.REQ.SERVER.{far.monitor('/varz')['server_id']}.IDZ"
            assert ask(near.nats(**{"user": "admin", "pass": "admin"}), behind)["name"] == far.name
            client.publish(SUBJECT, reply="inbox.end")
            responses = iter(client.receive, None)
            first = itertools.takewhile(lambda response: response.subject == "inbox.events", responses)
            assert [json.loads(response.payload)["server"]["name"] for response in first] == [near.name]


def publishers_that_wait_on_no_ack_are_counted_unless_a_service_responds() -> None:
    with Scene() as scene:
        scene.stream("S", subjects=["s.*"], no_ack=True)
        client = scene.members[0].nats(**APP).subscribe("s.served").subscribe("inbox")
        for subject, reply in ("s.served", "inbox"), ("s.plain", ""), ("s.waiting", "inbox"):
            client.publish(subject, reply=reply)
        wait_until("all are stored", lambda: scene.state("S")["messages"] == 3)
        assert [row["subject"] for row in rows(scene, "--filter publish_unanswered")] == ["s.waiting"]


def a_trace_ends_at_the_consumers() -> None:
    with Scene() as scene:
        scene.stream("S", subjects=["s.*"])
        scene.consumer("S", "idle")
        scene.consumer("S", "other", filter_subject="s.other")
        reader = scene.members[0].nats(**APP).subscribe("pushed")
        scene.consumer("S", "read", deliver_subject="pushed")
        [stream] = scene.json("trace s.new")["streams"]
        assert [(each["name"], each["reading"]) for each in stream["consumers"]] == [("idle", False), ("read", True)]
        assert '"idle": no client is reading' in scene.ok("trace s.new").stdout
        reader.flush()


def nats_server_gets_a_hint() -> None:
    with Scene(GO) as scene:
        scene.fails("events --since 1h", 5, "events --stream")


def main() -> None:
    for test in [
        a_single_server_names_requesters,
        a_cluster_names_requesters_and_silent_servers,
        an_account_learns_nothing_of_another,
        accounts_of_one_name_on_a_hub_and_its_leafnode_learn_nothing_of_each_other,
        publishers_that_wait_on_no_ack_are_counted_unless_a_service_responds,
        a_trace_ends_at_the_consumers,
        nats_server_gets_a_hint,
    ]:
        if "".join(sys.argv[1:]) in test.__name__:
            test()
            print("ok", test.__name__)


if __name__ == "__main__":
    main()
