"""Requests that take steps, and reads that network threads serve, on streams of several blocks: on one server and with three replicas.

    NATS_RS_BIN=… tests/suites/large_streams.py

The unit tests count what each step reads, and the bench measures the delays. This checks the results through the API. A debug build
also ends a stream whose files a network thread uses.
"""

import json
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))

from support.programs import OURS  # noqa: E402
from support.server import JETSTREAM, Server, Workspace  # noqa: E402
from support.size import size  # noqa: E402
from support.wait import wait_until  # noqa: E402

MESSAGES = size(1000, 10_000, 100_000)
# 250 of them fill a block.
PAYLOAD = b"x" * 32 * 1024


def api(client, operation, body=None):
    response = client.api(operation, body)
    assert "error" not in response, (operation, response)
    return response


def create_consumer(client, name, **config):
    config = {"durable_name": name, "ack_policy": "explicit", **config}
    return api(client, f"CONSUMER.CREATE.S.{name}", {"stream_name": "S", "config": config})


def fill(client, **settings):
    """The second and the last but one message have the subject s.rare.1. The others take turns on s.a.0 and s.b.1."""
    api(client, "STREAM.CREATE.S", {"name": "S", "subjects": ["s.>"], "allow_direct": True, **settings})
    for first in range(1, MESSAGES, 50):
        for seq in range(first, first + 50):
            subject = "s.rare.1" if seq in (2, MESSAGES - 2) else "s.b.1" if seq % 2 else "s.a.0"
            client.publish(subject, PAYLOAD, client.inbox)
        for _ in range(50):
            assert "error" not in json.loads(client.wait_for("inbox").payload)


def fetch(client, consumer):
    """Fetches and acknowledges one message. Returns its sequence, and how many are pending."""
    message = client.request(f"$JS.API.CONSUMER.MSG.NEXT.S.{consumer}", "1")
    client.publish(message.reply, "+ACK")
    *_, seq, _, _, pending = message.reply.split(".")
    return int(seq), int(pending)


def check_purges(client):
    middle = MESSAGES // 2 + 1
    created = create_consumer(client, "late", filter_subject="s.b.*", deliver_policy="by_start_sequence", opt_start_seq=middle)
    assert created["num_pending"] == MESSAGES // 4, created
    create_consumer(client, "rare", filter_subject="s.rare.*")
    assert [fetch(client, "rare"), fetch(client, "rare")] == [(2, 1), (MESSAGES - 2, 0)]
    assert api(client, "STREAM.PURGE.S", {"filter": "s.b.*", "keep": 10})["purged"] == MESSAGES // 2 - 10
    assert fetch(client, "late") == (MESSAGES - 19, 9)
    assert api(client, "STREAM.PURGE.S", {"seq": middle})["purged"] == MESSAGES // 4
    assert api(client, "STREAM.PURGE.S", {"filter": "s.a.0"})["purged"] == MESSAGES // 4 - 1
    assert client.stored("S") == 11


def check_purge_with_step_down(client, operator):
    """Whichever comes first, a purge that succeeds counts all its messages."""
    client.publish("$JS.API.STREAM.PURGE.S", json.dumps({"filter": "s.b.*"}), client.inbox)
    operator.api("STREAM.LEADER.STEPDOWN.S")
    response = json.loads(client.wait_for("inbox").payload)
    if "error" in response:
        assert response["error"]["err_code"] == 10008, response
        api(client, "STREAM.PURGE.S", {"filter": "s.b.*"})
    else:
        assert response["purged"] == MESSAGES // 2, response
    assert client.stored("S") == MESSAGES // 2


def on_one_server(workspace):
    server = Server(workspace, OURS)
    server.configure(JETSTREAM)
    server.start()
    fill(server.nats())
    create_consumer(server.nats(), "all")
    server.restart()
    client = server.nats()
    # Each request finds its block on the disk or in memory.
    for _ in range(2):
        assert client.request("$JS.API.DIRECT.GET.S.s.rare.1").header("Nats-Sequence") == str(MESSAGES - 2)
    assert [fetch(client, "all") for _ in range(300)] == [(seq, MESSAGES - seq) for seq in range(1, 301)]
    api(client, "STREAM.UPDATE.S", {"name": "S", "subjects": ["s.>"], "sources": [{"name": "O"}]})
    wait_until("the log says that old messages may be repeated", lambda: 'starts the added source "O"' in server.log())
    check_purges(client)
    server.restart(killed=True)
    assert server.nats().stored("S") == 11


def with_three_replicas(workspace):
    servers = [Server(workspace, OURS, f"R{number}") for number in range(3)]
    for server, block in zip(servers, workspace.cluster_blocks()):
        server.configure(f"{JETSTREAM}\n{block}")
        server.start()
    wait_until("the cluster has a leader", lambda: any(server.leads_all_peers() for server in servers))
    client = servers[0].nats()
    fill(client, num_replicas=3)
    check_purges(client)
    for server in servers:
        wait_until("each replica has purged", lambda: server.monitor("/jsz")["messages"] == 11)
    api(client, "STREAM.DELETE.S")
    fill(client, num_replicas=3)
    check_purge_with_step_down(client, servers[0].nats())


for test in on_one_server, with_three_replicas:
    with Workspace() as workspace:
        try:
            test(workspace)
        except BaseException:
            print(workspace.last_log_lines())
            raise
