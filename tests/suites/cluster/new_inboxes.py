"""A request that overtakes its interest between a hub and a leafnode gets its response, whoever else listens.

NATS_RS_BIN=… tests/suites/cluster/new_inboxes.py
"""

import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.permissions.installation import Installation, add_stream, consumer_request, run, store, succeed
from support.client import NatsClient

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


def other_subscribers_do_not_pass_for_the_client() -> None:
    with Installation() as site:
        site.start_all()
        owner = site.client("C1", "owner")
        # The leafnode is connected to C2, so C1 learns of its interest through a route, and G1 through a gateway.
        for server, holder in ("extension", "C1"), ("extension", "G1"), ("C1", "extension"):
            add_stream(owner, holder, f"jobs.{holder}", holder, allow_direct=True)
            succeed(owner, *consumer_request(holder, "worker", durable_name="worker", ack_policy="none"))
            for _ in range(ROUNDS * PAIRS):
                store(owner, f"jobs.{holder}", b"job")
            monitor = site.client(holder, "owner").subscribe(">")
            client = site.client(server, "owner")
            expect_responses(client, f"info.{holder}", f"STREAM.INFO.{holder}", "", b'"state"')
            expect_responses(client, f"get.{holder}", f"DIRECT.GET.{holder}", '{"seq":1}', b"job")
            expect_responses(client, f"pull.{holder}", f"CONSUMER.MSG.NEXT.{holder}.worker", "1", b"job")
            monitor.close()
            client.close()


if __name__ == "__main__":
    run(other_subscribers_do_not_pass_for_the_client)
