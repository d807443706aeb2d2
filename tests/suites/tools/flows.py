"""Who publishes to which subjects, who works for a consumer, and who may learn that.

NATS_RS_BIN=… tests/suites/tools/flows.py [PART_OF_A_NAME]
"""

import contextlib
import json
import secrets
import signal
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path[:0] = [str(Path(__file__).resolve().parents[2] / each) for each in ("suites/mqtt", ".")]

from device import Device

from suites.backups.scene import Scene
from suites.permissions.installation import is_denied, run
from support.busy.connection import Json
from support.client import NatsClient, open_socket
from support.programs import GO, OURS
from support.server import HOST, Server
from support.wait import wait_until

ACCOUNTS = """
jetstream { store_dir: "$STORE" }
system_account: SYS
accounts {
  SYS { users: [{ user: admin, password: admin }] }
  A {
    jetstream: enabled
    exports: [{ service: "$JS.API.>", response_type: stream }, { service: help }, { stream: "news.>" }]
    mappings { "old.price": "orders.price" }
    users: [
      { user: a, password: a }
      { user: limited, password: limited, permissions { publish { deny: "orders.secret" } } }
    ]
  }
  B {
    users: [{ user: hidden, password: hidden }]
    imports: [
      { service: { account: A, subject: "$JS.API.>" }, to: "a.API.>" }
      { service: { account: A, subject: help } }
      { stream: { account: A, subject: "news.>" } }
    ]
  }
  C {
    users: [{ user: shared, password: shared }]
    imports: [{ service: { account: A, subject: "$JS.API.>" }, to: "a.API.>", share: true }]
  }
}
"""


def start(scene: Scene, name: str, config: str) -> Server:
    server = Server(scene, OURS, name)
    server.configure(config)
    server.start()
    return server


def connect(server: Server, user: str, name: str) -> NatsClient:
    return server.nats(name=name, **{"user": user, "pass": user})


def login(server: Server, user: str) -> str:
    return f"--server nats://{HOST}:{server.nats_port} --user {user} --password {user}"


def name_of(party: Json) -> str:
    return party.get("name") or party.get("account") or party["kind"]


def await_flows(scene: Scene, line: str, expected: set[tuple[str, str, str, int]]) -> dict[str, set[str]]:
    """Waits for these publishers, subjects, outcomes and counts, and returns the receivers by subject."""
    reports = []

    def found() -> set[tuple[str, str, str, int]]:
        reports.append(scene.json(f"flows {line}")["flows"])
        return {(name_of(flow["from"]), flow["subject"], flow["outcome"], flow["messages"]) for flow in reports[-1]}

    try:
        wait_until("the counts are handed over", lambda: found() == expected)
    except AssertionError as error:
        raise AssertionError(found() ^ expected) from error
    return {flow["subject"]: {name_of(receiver) for receiver in flow["receivers"]} for flow in reports[-1]}


def each_message_has_its_publisher_and_outcome() -> None:
    with Scene() as scene:
        mqtt_port = scene.reserve_port()
        server = start(scene, "own", f'{ACCOUNTS}mqtt {{ listen: "{HOST}:{mqtt_port}" }}')
        for _ in range(3):
            connect(server, "a", "pricing").subscribe("orders.price", "workers")
        shop = connect(server, "limited", "shop")
        assert "error" not in shop.api("STREAM.CREATE.ORDERS", {"name": "ORDERS", "subjects": ["orders.new.*"]})
        # More subjects than the match cache holds, each often enough to enter it.
        for number in range(3000):
            shop.publish(f"orders.new.{number // 4}")
            shop.publish("orders.legacy" if number % 3 else "orders.price")
        shop.publish("old.price")
        shop.publish("_INBOX.gone.1")
        shop.publish("orders.legacy", headers=[("Nats-Trace-Dest", "nowhere"), ("Nats-Trace-Only", "true")])
        assert is_denied(shop, "orders.secret")
        # The cached entry of the subject is replaced, and keeps its count.
        late = connect(server, "a", "late").subscribe("orders.legacy")
        for _ in range(5):
            shop.publish("orders.legacy")
        shop.flush()
        late.flush()
        device = Device(scene.enter_context(contextlib.closing(open_socket(HOST, mqtt_port))))
        device.connect("sensor", user="a", password="a")
        for qos in 0, 0, 0, 1, 2:
            device.publish("orders/price", qos=qos)
        device.disconnect()

        # `shop` stays connected, so its timer must hand its counts over.
        expected = {
            ("shop", "orders.new.*", "stored", 3000),
            ("shop", "orders.legacy", "no_subscriber", 2000),
            ("shop", "orders.legacy", "delivered", 5),
            ("shop", "orders.price", "delivered", 1000),
            ("shop", "orders.secret", "denied", 1),
            ("shop", "old.price", "delivered", 1),
            ("shop", "_INBOX.>", "reply_dropped", 1),
            ("sensor", "orders.price", "delivered", 5),
        }
        own = login(server, "a")
        receivers = await_flows(scene, own, expected)
        assert [receivers[subject] for subject in ("orders.new.*", "old.price")] == [{"ORDERS"}, {"orders.price"}]
        text = scene.ok(f"flows *.price --from sens {own}").stdout
        assert "pricing (3 connections)" in text and "shop" not in text and "history is shorter" in text, text
        assert "Receivers now: late" in scene.ok(f"flows orders.legacy --from nobody {own}").stdout
        scene.fails(f"flows {login(server, 'limited')}", 7, "no role")


def pull(client: NatsClient, count: int, verdict: bytes, prefix: str = "$JS.API") -> None:
    """Takes messages one by one, each with a new inbox, as libraries do."""
    inbox = f"_INBOX.{secrets.token_hex(11)}"
    client.transport.sendall(f"SUB {inbox}.* pulls\r\n".encode())
    client.flush()
    for number in range(count):
        client.publish(f"{prefix}.CONSUMER.MSG.NEXT.JOBS.mail", b"1", f"{inbox}.{number}")
        client.publish(client.receive().reply, verdict)
    client.flush()


def workers(scene: Scene, flags: str = "") -> dict[str, list[int]]:
    clients = scene.json(f"consumer clients JOBS mail {flags}")["clients"]
    return {
        name_of(each["who"][0]): [each[key] for key in ("delivered", "acknowledged", "terminated")] for each in clients
    }


def an_account_learns_nothing_of_another() -> None:
    with Scene() as scene:
        server = start(scene, "own", ACCOUNTS)
        own = connect(server, "a", "owner")
        assert "error" not in own.api("STREAM.CREATE.JOBS", {"name": "JOBS", "subjects": ["jobs"]})
        config = {"durable_name": "mail", "ack_policy": "none"}
        assert "error" not in own.api("CONSUMER.CREATE.JOBS.mail", {"stream_name": "JOBS", "config": config})
        for _ in range(4):
            own.request("jobs")
        other = connect(server, "hidden", "hidden-app").subscribe("news.private")
        for client in other, connect(server, "shared", "shared-app"):
            for _ in range(2):
                client.request("a.API.CONSUMER.MSG.NEXT.JOBS.mail")
        own.publish("news.private")
        own.flush()
        own.close()
        # Only the account that imports the service can see that it has no responder any more.
        responder = connect(server, "a", "responder").subscribe("help")
        for _ in range(3):
            other.publish("help")
        other.flush()
        responder.transport.sendall(b"UNSUB 1\r\n")
        responder.flush()
        other.publish("help")
        other.flush()
        other.close()
        connect(server, "hidden", "hidden-app").subscribe("news.>")

        expected = {("hidden-app", "help", "delivered", 3), ("hidden-app", "help", "no_subscriber", 1)}
        assert await_flows(scene, f"help {login(server, 'hidden')}", expected) == {"help": {"A"}}
        expected = {("owner", "jobs", "stored", 4), ("owner", "news.private", "delivered", 1)}
        assert await_flows(scene, login(server, "a"), expected)["news.private"] == {"B"}
        assert workers(scene, login(server, "a")) == {"B": [2, 0, 0], "shared-app": [2, 0, 0]}
        for line in "flows >", "consumer clients JOBS mail":
            assert "hidden" not in scene.ok(f"{line} -o json {login(server, 'a')}").stdout

        pattern = {"account": "A", "subject": "help"}
        questions = {"rows": {"subject": "jobs"}, "patterns": [pattern], "consumer": "mail", "inboxes": ["help"]}
        responder.subscribe("help")
        body = json.dumps({"account": "A", "stream": "JOBS", "flows": questions})
        response = connect(server, "shared", "spy").request("$SYS.REQ.ACCOUNT.PING.EVENTS", body).payload.decode()
        flows = json.loads(response)["data"]["flows"]
        assert (flows["rows"], flows["receivers"], flows["clients"]) == ([], [[]], None) and "responder" not in response

        admin = login(server, "admin")
        of_all = scene.ok(f"flows {admin}").stdout
        assert "news.>" in of_all and "private" not in of_all, of_all
        assert scene.json(f"trace jobs {admin}")["other_accounts"] == ["A"]
        assert "other_accounts" not in scene.json(f"trace jobs {login(server, 'hidden')}")


def the_next_account_of_a_name_learns_nothing_of_the_former() -> None:
    def accounts(*names: str) -> str:
        blocks = ", ".join(f"{name} {{ users: [{{ user: {name}, password: {name} }}] }}" for name in names)
        return f"accounts {{ {blocks} }}"

    def read(user: str) -> list[bool]:
        outputs = [scene.ok(f"{line} -o json {login(server, user)}").stdout for line in ("flows", "events --since 1h")]
        return ["former-app" in output for output in outputs]

    with Scene() as scene:
        server = start(scene, "own", accounts("stays", "leaves"))
        for user in "stays", "leaves":
            client = connect(server, user, "former-app")
            client.publish("plans")
            client.transport.sendall(b"NONSENSE\r\n")
            wait_until("the flow and the event are there", lambda user=user: all(read(user)))
        server.reload(config=accounts("stays"))
        server.reload(config=accounts("stays", "leaves"))
        assert (read("stays"), read("leaves")) == ([True, True], [False, False])


def a_cluster_counts_each_message_once_and_names_the_worker_that_terminates() -> None:
    with Scene(server_count=3) as scene:
        scene.stream("JOBS", subjects=["jobs.*"], retention="workqueue")
        scene.consumer("JOBS", "mail")
        leader = scene.api("STREAM.INFO.JOBS")["cluster"]["leader"]
        near, far, spare = sorted(scene.members, key=lambda server: server.name != leader)
        for server in near, far:
            api = connect(server, "app", "api")
            for number in range(15):
                assert b"seq" in api.request(f"jobs.{number}").payload
            api.close()
        expected = {("api", "jobs.*", "stored", 15), ("api", "jobs.*", "forwarded", 15)}
        assert await_flows(scene, "jobs.>", expected) == {"jobs.*": {"JOBS"}}

        gone = connect(near, "app", "mailer")
        pull(gone, 5, b"+ACK")
        gone.close()
        pull(connect(far, "app", "mailer-v2"), 25, b"+TERM")
        expected = {"mailer": [5, 5, 0], "mailer-v2": [25, 0, 25]}
        wait_until("all responses are counted", lambda: workers(scene) == expected)
        assert workers(scene, "--context admin --account APP") == expected
        assert "mailer" not in scene.ok("consumer info JOBS mail -o json").stdout
        for context in "", "admin":
            findings = json.loads(scene.run("doctor", "--interval", "1ms", "-o", "json", context=context).stdout)[
                "findings"
            ]
            [finding] = [each for each in findings if each["cause"] == "terminates"]
            assert finding["severity"] == "warning" and "25 of the last 30" in finding["summary"], finding
            assert f"mailer-v2 at {HOST} terminated 25" in " ".join(finding["evidence"]), finding
        assert [row["count"] for row in scene.json("events --since 1h --filter terminated")["events"]] == [25]
        spare.kill()
        assert scene.json(f"flows {login(near, 'app')}")["silent"] == [spare.name]
        text = scene.ok(f"flows unused {login(near, 'app')}").stdout
        assert "servers that reported" in text and "no receiver on those servers" in text, text


def a_leafnode_is_one_publisher_unless_it_responds() -> None:
    with Scene() as scene:
        address = f"{HOST}:{scene.reserve_port()}"
        accounts = "system_account: SYS\naccounts { SYS { users: [{ user: admin, password: admin }] }\n"
        accounts += "APP { users: [{ user: app, password: app }] } }\n"
        hub = start(scene, "hub", f'{accounts}leafnodes {{ listen: "{address}", authorization {{ timeout: 50 }} }}')
        reader = connect(hub, "app", "reader").subscribe("t.*")
        remotes = [
            {"url": f"nats://{user}:{user}@{address}", "account": it} for user, it in [("admin", "SYS"), ("app", "APP")]
        ]
        edge = start(scene, "edge", f"{accounts}leafnodes {{ remotes: {json.dumps(remotes)} }}")
        wait_until("the leafnode knows the subscriber", lambda: "t.*" in json.dumps(edge.monitor("/leafz?subs=1")))
        sensor = connect(edge, "app", "sensor")
        for number in range(20):
            sensor.publish(f"t.{number % 5}")
        sensor.flush()
        sensor.close()
        for _ in range(20):
            reader.receive()
        assert await_flows(scene, login(edge, "app"), {("sensor", "t.*", "forwarded", 20)}) == {"t.*": {"hub"}}
        assert await_flows(scene, login(hub, "app"), {("edge", "t.*", "delivered", 20)}) == {"t.*": {"reader"}}
        assert await_flows(scene, login(hub, "admin"), {("sensor", "t.>", "forwarded", 20)}) == {"t.>": {"reader"}}


def no_subjects_make_the_request_for_receivers_too_large() -> None:
    with Scene() as scene:
        names = [first + second for first in "abcdefghij" for second in "abcdefghij"]
        # JSON needs six bytes for a control character.
        for payload_max, end in (2048, ""), (1 << 20, f".{chr(1) * 60}" * 2):
            server = start(scene, f"limit{payload_max}", f"{ACCOUNTS}max_payload: {payload_max}")
            connect(server, "a", "reader").subscribe("t.>")
            shop = connect(server, "a", "shop")
            for name in names:
                shop.publish(f"t.{name}{end}")
            shop.flush()
            shop.close()
            expected = {("shop", f"t.{name}{end}", "delivered", 1) for name in names}
            assert list(await_flows(scene, login(server, "a"), expected).values()) == [{"reader"}] * len(names)


def a_large_response_does_not_cut_a_leafnode_off() -> None:
    seed = "SUAACAIBAEAQCAIBAEAQCAIBAEAQCAIBAEAQCAIBAEAQCAIBAEAQCAN7EY"
    key = "UCFIRY65OQE7DFP5KLNS2PF2LVZMUZYJX4OZIEQ36N2IQANUB5XVZ45L"
    with Scene() as scene:
        address = f"{HOST}:{scene.reserve_port()}"
        authorization = f"authorization {{ timeout: 50, nkey: {key}, name: branch, account: SYS }}"
        hub = start(scene, "hub", f'{ACCOUNTS}max_payload: 4000\nleafnodes {{ listen: "{address}", {authorization} }}')
        remote = {"url": f"nats://{address}", "account": "SYS", "nkey": seed}
        config = ACCOUNTS.replace("jetstream {", "jetstream { domain: edge,")
        edge = start(scene, "edge", f"{config}leafnodes {{ remotes: [{json.dumps(remote)}] }}")
        admin = login(hub, "admin")
        wait_until("the leafnode responds", lambda: len(scene.json(f"flows {admin}")["servers"]) == 2)
        [link] = hub.monitor("/leafz")["leafs"]
        for number in range(40):
            sensor = connect(edge, "a", f"sensor-{number}")
            sensor.publish("t")
            sensor.flush()
            sensor.close()
        await_flows(scene, login(edge, "a"), {(f"sensor-{number}", "t", "no_subscriber", 1) for number in range(40)})
        assert scene.json(f"flows --timeout 1s {admin}")["silent"] == ["edge"]
        wait_until("the loss is logged", lambda: "exceed the max_payload of a hub" in edge.log())

        hub.config_file.write_text(hub.config_file.read_text().replace("max_payload: 4000", "max_payload: 400000"))
        hub.process.send_signal(signal.SIGHUP)
        wait_until("the rows arrive", lambda: len(scene.json(f"flows t --timeout 1s {admin}")["flows"]) == 40)
        assert [each["id"] for each in hub.monitor("/leafz")["leafs"]] == [link["id"]]
        edge.kill()
        wait_until("the user has its name", lambda: "branch" in json.dumps(hub.monitor("/connz?state=closed&auth=1")))


def an_empty_table_is_no_mistake_and_hides_no_publisher() -> None:
    with Scene() as scene:
        server = start(scene, "own", ACCOUNTS)
        for command in "flows", "events --since 1h":
            scene.fails(f"{command} --account SYSS {login(server, 'admin')}", 3, 'did you mean "SYS"')
            scene.ok(f"{command} --account C {login(server, 'admin')}")
        names = [first + second for first in "ghijklmnop" for second in "ghijklmnop"]
        for publisher in names[:30]:
            client = connect(server, "a", publisher)
            for name in names:
                client.publish(f"{publisher}.{name}")
            client.flush()
            client.close()
        line = f"flows --from {names[29]} {login(server, 'a')}"
        wait_until("it is among the others", lambda: "(others) stands for" in scene.ok(line).stdout)


def a_queue_subscriber_learns_why_a_consumer_ignores_it() -> None:
    with Scene() as scene:
        scene.stream("S", subjects=["s"])
        scene.consumer("S", "C", deliver_subject="to")
        connect(scene.members[0], "app", "worker").subscribe("to", "workers")
        scene.publish("s", "job")
        scene.fails("consumer why S C", 4, "deliver_group")


def nats_server_gets_hints() -> None:
    with Scene(GO) as scene:
        scene.stream("S", subjects=["s"])
        scene.consumer("S", "C")
        scene.fails("flows", 5, "nats-rs trace")
        scene.fails("consumer clients S C", 5, "consumer info")
        scene.fails("consumer clients S missing", 3)
        assert scene.json("trace s --context admin")["other_accounts"] == ["APP"]


if __name__ == "__main__":
    run(
        each_message_has_its_publisher_and_outcome,
        an_account_learns_nothing_of_another,
        the_next_account_of_a_name_learns_nothing_of_the_former,
        a_cluster_counts_each_message_once_and_names_the_worker_that_terminates,
        a_leafnode_is_one_publisher_unless_it_responds,
        no_subjects_make_the_request_for_receivers_too_large,
        a_large_response_does_not_cut_a_leafnode_off,
        an_empty_table_is_no_mistake_and_hides_no_publisher,
        a_queue_subscriber_learns_why_a_consumer_ignores_it,
        nats_server_gets_hints,
    )
