"""Responses and deliveries reach a client of another server, whoever else listens.

NATS_RS_BIN=… tests/suites/cluster/new_inboxes.py
"""

import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.permissions.installation import Installation, add_stream, consumer_request, run, store, succeed
from support.client import NatsClient
from support.wait import wait_until

ROUNDS = 4
PAIRS = 20


def expect_responses(client: NatsClient, prefix: str, operation: str, body: str, expected: bytes) -> None:
    """Subscribes to each inbox directly before its request. In every other round, it does so with a wildcard."""
    for turn in range(ROUNDS):
        last_token = "*" if turn % 2 else "reply"
        inboxes = [f"{prefix}.{turn}.{number}" for number in range(PAIRS)]
        pairs = [
            f"SUB {it}.{last_token} {it}\r\nPUB $JS.API.{operation} {it}.reply {len(body)}\r\n{body}\r\n"
            for it in inboxes
        ]
        client.transport.sendall("".join(pairs).encode())
        missing = set(inboxes)
        while missing:
            try:
                inbox, response = client.read()
            except TimeoutError:
                raise AssertionError(f"{operation} got no response on {sorted(missing)}") from None
            assert expected in response.payload, (operation, response)
            missing.remove(inbox)


def other_subscribers_do_not_pass_for_the_client(site: Installation) -> None:
    owner = site.client("C1", "owner")
    # The leafnode is connected to C2, so C1 learns of its interest through a route, and G1 through a gateway.
    # A request of `front`, which has no JetStream, can overtake its interest on the way through C2.
    on_hub = [("front", "C1"), ("extension", "C1"), ("extension", "G1")]
    for server, holder in on_hub + [(it, "extension") for it in ("C1", "front", "plain")]:
        name = f"{server}_{holder}"
        add_stream(owner, name, f"jobs.{name}", holder, allow_direct=True)
        succeed(owner, *consumer_request(name, "worker", durable_name="worker", ack_policy="none"))
        for _ in range(ROUNDS * PAIRS):
            store(owner, f"jobs.{name}", b"job")
        monitor = site.client(holder, "owner").subscribe(">")
        client = site.client(server, "owner")
        expect_responses(client, f"info.{name}", f"STREAM.INFO.{name}", "", b'"state"')
        expect_responses(client, f"get.{name}", f"DIRECT.GET.{name}", '{"seq":1}', b"job")
        expect_responses(client, f"pull.{name}", f"CONSUMER.MSG.NEXT.{name}.worker", "1", b"job")
        monitor.close()
        client.close()


def other_subscribers_do_not_hide_the_client(site: Installation) -> None:
    """One route carries the interest of C2's clients and that of its leafnodes."""
    owner = site.client("C1", "owner")
    add_stream(owner, "PUSHED", "pushed", "C1")
    store(owner, "pushed", b"job")
    for server, other in ("plain", "C2"), ("C2", "plain"):
        monitor = site.client(other, "owner").subscribe("to.*")

        def is_known(monitor: NatsClient = monitor) -> bool:
            owner.publish("to.monitor")
            monitor.flush()
            return bool(monitor.early)

        wait_until("C1 knows the wildcard", is_known)
        client = site.client(server, "owner").subscribe(f"to.{server}")
        succeed(owner, *consumer_request("PUSHED", server, ack_policy="none", deliver_subject=f"to.{server}"))
        assert client.receive().payload == b"job"
        monitor.close()
        client.close()


def responses_follow_a_client_to_another_server(site: Installation) -> None:
    """The inbox leaves `front` directly after each request, as when a client reconnects."""
    moved = site.client("C1", "owner").subscribe("moved.*")
    moved.flush()
    client = site.client("front", "owner")
    for number in range(PAIRS):
        lines = [f"SUB moved.{number} m", f"PUB $JS.API.STREAM.INFO.PUSHED moved.{number} 0", "", "UNSUB m", ""]
        client.transport.sendall("\r\n".join(lines).encode())
    assert {moved.receive().subject for _ in range(PAIRS)} == {f"moved.{number}" for number in range(PAIRS)}


def clients_of_other_servers_are_reached() -> None:
    with Installation() as site:
        site.start_all()
        other_subscribers_do_not_hide_the_client(site)
        other_subscribers_do_not_pass_for_the_client(site)
        responses_follow_a_client_to_another_server(site)


if __name__ == "__main__":
    run(clients_of_other_servers_are_reached)
