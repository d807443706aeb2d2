"""Roles, dead letters, events and symptoms show and do no more than a user's permissions allow, on every server.

NATS_RS_BIN=… tests/suites/permissions/features.py [PART_OF_A_NAME]
"""

import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.permissions.installation import (
    ACCOUNTS,
    JETSTREAM,
    Installation,
    add_durable,
    add_stream,
    consumer_request,
    is_denied,
    run,
    store,
    succeed,
)
from support.client import Message, NatsClient
from support.server import HOST
from support.wait import wait_until

EVENTS = "$SYS.REQ.ACCOUNT.PING.EVENTS"
DEAD_LETTERS = {"nats-rs.dead_letter": "term"}


def pull(client: NatsClient, consumer: str, headers: bytes = b"") -> Message:
    return client.request(f"$JS.API.CONSUMER.MSG.NEXT.{consumer}", headers=headers)


def a_reader_uses_its_own_consumers(reader: NatsClient, name: str) -> None:
    assert reader.request("$JS.API.DIRECT.GET.ORDERS.orders.new").payload == b"order"
    succeed(reader, *consumer_request("ORDERS", name, ack_policy="none"))
    assert pull(reader, f"ORDERS.{name}").payload == b"order"
    succeed(reader, f"CONSUMER.DELETE.ORDERS.{name}")
    reader.subscribe(f"_INBOX.{name}")
    succeed(reader, *consumer_request("ORDERS", name, ack_policy="none", deliver_subject=f"_INBOX.{name}"))
    assert reader.receive().payload == b"order"
    succeed(reader, f"CONSUMER.DELETE.ORDERS.{name}")
    # Its other role allows this.
    response = reader.request("$JS.API.CONSUMER.MSG.NEXT.ORDERS.own", b'{"no_wait": true}')
    assert response.header_block.startswith(b"NATS/1.0 404"), response


def a_reader_changes_nothing_else(reader: NatsClient) -> None:
    # A server handles a subject in another way once it has seen it twice.
    for _ in range(4):
        reader.publish("$JS.API.CONSUMER.DELETE.ORDERS.billing")
    for operation, body in [
        ("CONSUMER.DELETE.ORDERS.billing", None),
        consumer_request("ORDERS", "new", durable_name="new"),
        ("CONSUMER.DURABLE.CREATE.ORDERS.new", {"stream_name": "ORDERS", "config": {"durable_name": "new"}}),
        consumer_request("ORDERS", "billing", ack_policy="explicit", description="changed"),
        consumer_request("ORDERS", "new", direct=True, sourcing=True, deliver_subject="_INBOX.mirror"),
        consumer_request("ORDERS", "new", ack_policy="explicit", metadata=DEAD_LETTERS),
        consumer_request("JOBS", "new", ack_policy="none", direct=True, deliver_subject="_INBOX.drain"),
        consumer_request("JOBS", "new", ack_policy="explicit"),
        consumer_request("ORDERS", "new", ack_policy="none", inactive_threshold=3600 * 10**9),
    ]:
        response = reader.api(operation, body)
        assert response.get("error", {}).get("err_code") == 20403, (operation, body, response)
    for headers in b"", b"NATS/1.0\r\nA: 1\r\n\r\nB: 2\r\n\r\n", b"NATS/1.0\r\nnats-rs-reader: false\r\n\r\n":
        response = pull(reader, "ORDERS.billing", headers)
        assert response.header_block.startswith(b"NATS/1.0 403"), response
    for subject in "$JS.API.DIRECT.GET.ORDERS.orders.new", "$JS.API.STREAM.INFO.JOBS", "$JS.FC.JOBS.none.id":
        reader.publish(subject, reply="audit.forged")
    # These take the same ways, behind the others.
    succeed(reader, "STREAM.INFO.JOBS")
    reader.request("$JS.API.DIRECT.GET.ORDERS.orders.new")


def a_reader_receives_on_subjects_that_a_stream_stores(site: Installation, reader: NatsClient, name: str) -> None:
    inbox = f"audit.{name}"
    reader.subscribe(inbox)

    def request(operation: str, body: object = None) -> Message:
        reader.publish(f"$JS.API.{operation}", json.dumps(body).encode() if body else b"", reply=inbox)
        return reader.receive()

    assert json.loads(request("STREAM.INFO.JOBS").payload)["state"]["messages"] == 1
    assert request("DIRECT.GET.ORDERS.orders.new").payload == b"order"
    assert "error" not in json.loads(request(*consumer_request("ORDERS", name, ack_policy="none")).payload)
    assert request(f"CONSUMER.MSG.NEXT.ORDERS.{name}").payload == b"order"
    assert request(f"CONSUMER.MSG.NEXT.ORDERS.{name}", {"expires": 10**6}).header_block.startswith(b"NATS/1.0 408")
    assert json.loads(request(f"CONSUMER.DELETE.ORDERS.{name}").payload)["success"]
    succeed(reader, *consumer_request("ORDERS", name, ack_policy="none", deliver_subject=inbox))
    assert reader.receive().payload == b"order"
    succeed(reader, f"CONSUMER.DELETE.ORDERS.{name}")


def a_reader_names_only_subjects_that_it_may_subscribe_to(reader: NatsClient, is_checked_here: bool) -> None:
    operation, body = consumer_request("ORDERS", "pushing", ack_policy="none", deliver_subject="commands")
    for subject, payload, reply in [
        ("$JS.API.DIRECT.GET.ORDERS.orders.new", "", "commands"),
        (f"$JS.API.{operation}", json.dumps(body), ""),
        (f"$JS.API.{operation}", json.dumps(body).replace("deliver_subject", "Deliver_Subject"), ""),
    ]:
        assert is_denied(reader, subject, payload.encode(), reply) == is_checked_here, subject
    # With the mark, it would make the next server close the connection.
    assert is_denied(reader, "$JS.API.STREAM.INFO.JOBS", b" " * (1 << 20)) == is_checked_here
    assert "error" in reader.api("CONSUMER.INFO.ORDERS.pushing")


def readers_only_read(site: Installation) -> None:
    owner = site.client("C1", "owner")
    add_stream(owner, "ORDERS", "orders.>", "C1", retention="interest", allow_direct=True)
    add_stream(owner, "JOBS", "jobs.>", "C1", retention="workqueue")
    add_stream(owner, "AUDIT", "audit.>", "G1")
    add_durable(owner, "ORDERS", "billing")
    add_durable(owner, "ORDERS", "own", filter_subject="orders.none")
    store(owner, "orders.new", b"order")
    store(owner, "jobs.new")
    owner.subscribe("commands")
    for count, name in enumerate(site.named, 1):
        # Behind the leafnode `role`, only the hub knows of the role.
        reader = site.client(name, "owner" if name == "role" else "reader")
        a_reader_uses_its_own_consumers(reader, name)
        a_reader_receives_on_subjects_that_a_stream_stores(site, reader, name)
        a_reader_changes_nothing_else(reader)
        a_reader_names_only_subjects_that_it_may_subscribe_to(reader, is_checked_here=name != "role")
        assert store(owner, "audit.marker") == count, f"a reader on {name} has written to a stream"
        assert not owner.early, (name, owner.early)
    consumers = {it["name"]: it for it in owner.consumers("ORDERS")}
    assert sorted(consumers) == ["billing", "own"] and consumers["billing"]["delivered"]["consumer_seq"] == 0, consumers
    assert [owner.stored("ORDERS"), owner.stored("JOBS")] == [1, 1]
    owner.publish("$JS.API.STREAM.INFO.JOBS", reply="audit.owner")
    wait_until("the responses to other users are stored", lambda: owner.stored("AUDIT") == len(site.named) + 1)


def a_mapping_on_a_leafnode_lets_no_reader_write(site: Installation) -> None:
    owner, reader = site.client("C1", "owner"), site.client("C1", "reader")
    add_stream(owner, "EDGE", "edge.>", "extension")
    assert store(owner, "edge.marker") == 1
    reader.publish("$JS.API.DIRECT.GET.ORDERS.orders.new", reply="edge.unmapped")
    reader.request("$JS.API.DIRECT.GET.ORDERS.orders.new")
    assert store(owner, "edge.marker") == 2


def dead_letters_reach_only_their_target(site: Installation) -> None:
    owner = site.client("C1", "owner")
    tenant = site.client("C1", "tenant")
    add_stream(tenant, "IMPORTED", "seen.$DLQ.>", "C1")
    add_stream(tenant, "EXPORTED", "$DLQ.>", "C1")
    add_stream(owner, "SECRETS", "secret.>", "C1", retention="workqueue")
    add_durable(owner, "SECRETS", "lab", metadata=DEAD_LETTERS)
    listeners = [site.client(name, "guest") for name in site.named if name != "role"] + [site.client("C1", "tenant")]
    for listener in listeners:
        for subject in "$DLQ.>", "$JSC.>", "seen.>":
            listener.subscribe(subject).subscribe(subject, f"group{listener.inbox}")

    def pass_marker(subject: str) -> None:
        """An application's own message on these subjects reaches all, and no copy has come before it."""
        for listener in listeners:

            def has_arrived(listener: NatsClient = listener) -> bool:
                owner.publish(subject)
                listener.flush()
                return any(message.subject.endswith(subject) for message in listener.early)

            wait_until("the marker has arrived", has_arrived)
            assert all(".marker" in message.subject for message in listener.early), listener.early

    def fail_message() -> None:
        store(owner, "secret.17", b"diagnosis")
        owner.request(pull(owner, "SECRETS.lab").reply, b"+TERM")

    pass_marker("$DLQ.marker")
    fail_message()
    error = wait_until("it waits", lambda: owner.api("CONSUMER.INFO.SECRETS.lab")["nats_rs"].get("last_error"))
    assert error == "no stream listens on $DLQ.SECRETS.lab.*", error
    succeed(owner, "STREAM.PURGE.SECRETS")
    for server in "C1", "C2", "G1", "extension":
        add_stream(owner, f"DEAD_{server}", "$DLQ.SECRETS.>", server)
        fail_message()
        wait_until(f"the copy is stored on {server}", lambda: owner.stored("SECRETS") == 0)
        assert owner.stored(f"DEAD_{server}") == 1
        succeed(owner, f"STREAM.DELETE.DEAD_{server}")
    pass_marker("$DLQ.marker.end")
    for stream in "IMPORTED", "EXPORTED":
        subjects = succeed(tenant, f"STREAM.INFO.{stream}", {"subjects_filter": ">"})["state"]["subjects"]
        assert all(".marker" in subject for subject in subjects), subjects


def readers_and_dead_letters_keep_their_bounds_on_every_path() -> None:
    with Installation() as site:
        site.start_all()
        readers_only_read(site)
        a_mapping_on_a_leafnode_lets_no_reader_write(site)
        dead_letters_reach_only_their_target(site)


def no_publisher_keeps_a_copy_out_of_a_stream() -> None:
    with Installation() as site:
        site.add("S", ACCOUNTS + JETSTREAM)
        owner = site.client("S", "owner")
        succeed(owner, "STREAM.CREATE.AUDIT", {"name": "AUDIT", "subjects": ["audit.>"]})
        republish = {"src": "ORDERS", "dest": "audit.copy"}
        succeed(owner, "STREAM.CREATE.ORDERS", {"name": "ORDERS", "republish": republish})
        succeed(owner, *consumer_request("ORDERS", "copier", ack_policy="none", deliver_subject="audit.copy"))
        for before in b"", b"A: 1\n", b"A: 1\r\n\r\n":
            owner.request("ORDERS", headers=b"NATS/1.0\r\n" + before + b"Nats-Rs-Unstored: audit.copy\r\n\r\n")
        wait_until("each message is republished and delivered", lambda: owner.stored("AUDIT") == 6)


def a_stream_does_not_keep_the_consumer_of_a_reader_that_has_left() -> None:
    with Installation() as site:
        site.add("S", ACCOUNTS + JETSTREAM)
        owner, reader = site.client("S", "owner"), site.client("S", "reader")
        succeed(owner, "STREAM.CREATE.AUDIT", {"name": "AUDIT", "subjects": ["audit.>"]})
        succeed(owner, "STREAM.CREATE.ORDERS", {"name": "ORDERS", "retention": "interest"})
        config = {"ack_policy": "explicit", "deliver_subject": "audit.inbox", "inactive_threshold": 10**8}
        succeed(reader, *consumer_request("ORDERS", "left", **config))
        wait_until("the consumer has expired", lambda: not owner.consumers("ORDERS"))


def events_need_a_rule_or_an_import_that_names_them() -> None:
    with Installation() as site:
        site.add("S", ACCOUNTS.replace("jetstream: enabled", ""))
        site.client("S", "owner").request("secret.employee-17")
        for user, subject in ("owner", EVENTS), ("auditor", EVENTS), ("tenant", "named.REQ.ACCOUNT.PING.CONNZ"):
            response = site.client("S", user).request(subject).payload
            assert (b"employee-17" if subject == EVENTS else b"connections") in response, (user, response)
        assert is_denied(site.client("S", "guest"), EVENTS)
        for report in "ACCOUNT.PING.EVENTS", "ACCOUNT.PING.CONNZ", "ACCOUNT.PING.STATZ", "USER.INFO":
            response = site.client("S", "tenant").request(f"wide.$SYS.REQ.{report}")
            assert response.header_block.startswith(b"NATS/1.0 503"), response


def a_restricted_leafnode_gets_no_events_and_stays_connected() -> None:
    with Installation() as site:
        address = f"{HOST}:{site.reserve_port()}"
        accounts = ACCOUNTS.replace("jetstream: enabled", "")
        hub = site.add("hub", f'{accounts}leafnodes {{ listen: "{address}", authorization {{ timeout: 50 }} }}')
        # The leafnode passes the request on only to a subscriber.
        site.client("hub", "owner").subscribe("$SYS.>")
        edge = site.add(
            "edge", f'{accounts}leafnodes {{ remotes: [{{ url: "nats://guest:p@{address}", account: A }}] }}'
        )
        wait_until("the interest has arrived", lambda: '"$SYS.>"' in json.dumps(edge.monitor("/leafz?subs=1")))
        client = site.client("edge", "owner").subscribe("inbox.*")
        client.publish(EVENTS, reply="inbox.events")
        # One thread of the hub responds in order.
        client.publish("$SYS.REQ.ACCOUNT.PING.CONNZ", reply="inbox.end")
        responses = []
        while ("inbox.end", "hub") not in responses:
            response = client.receive()
            responses.append((response.subject, json.loads(response.payload)["server"]["name"]))
        assert ("inbox.events", "hub") not in responses and "Violation" not in hub.log(), responses


def the_examples_of_symptoms_have_no_subjects() -> None:
    with Installation() as site:
        address = f"{HOST}:{site.reserve_port()}"
        accounts = """system_account: SYS
        accounts {
          SYS { users: [{ user: admin, password: p }] }
          A { users: [{ user: a, password: p }], exports: [{ service: "secret.>" }] }
          B {
            imports: [{ service: { account: A, subject: "secret.>" } }]
            users: [{ user: b, password: p }, { user: edge, password: p, permissions { allow_responses: true } }]
          }
        }
        """
        budget = 'jetstream { store_dir: "$STORE", memory_budget: 64MB }'
        hub = site.add(
            "hub", f'{accounts}leafnodes {{ listen: "{address}", authorization {{ timeout: 50 }} }}\n{budget}'
        )
        edge = site.add(
            "edge", f'{accounts}leafnodes {{ remotes: [{{ url: "nats://edge:p@{address}", account: B }}] }}'
        )
        service = site.client("hub", "a").subscribe("secret.>")
        requester = site.client("hub", "b").subscribe("_INBOX.*")
        behind_leafnode = site.client("edge", "b")
        admin = site.client("hub", "admin")

        def example(reason: str) -> str:
            report = json.loads(admin.request("$SYS.REQ.SERVER.PING.VARZ", b'{"symptoms": true}').payload)["data"]
            return "".join(it["accounts"][0]["example"] for it in report["symptoms"] if it["reason"] == reason)

        def send_unanswered_requests() -> str:
            for _ in range(1000):
                requester.publish("secret.employee-17", reply=f"_INBOX.{'x' * 3000}")
            requester.flush()
            service.flush()
            return example("too_many_replies")

        def send_no_response() -> str:
            behind_leafnode.publish("secret.employee-17")
            return example("publish_denied")

        examples = [wait_until("the leafnode's message is denied", send_no_response)]
        # It would also run out of room for responses, and be the latest example.
        edge.stop()
        wait_until("the leafnode has left", lambda: hub.monitor("/leafz")["leafnodes"] == 0)
        examples.append(wait_until("too many requests wait", send_unanswered_requests))
        assert all("a subject of the account" in text and "secret" not in text for text in examples), examples


def a_permit_to_respond_lifts_no_restriction() -> None:
    with Installation() as site:
        reader = '{ user: reader, password: p, permissions { publish: "$ROLE.read.ORDERS", allow_responses: true } }'
        users = f"[{{ user: owner, password: p }}, {reader}]"
        site.add("C1", f'jetstream {{ store_dir: "$STORE" }}\naccounts {{ A {{ jetstream: on, users: {users} }} }}')
        owner, reader = site.client("C1", "owner"), site.client("C1", "reader")
        succeed(owner, "STREAM.CREATE.ORDERS", {"name": "ORDERS"})
        add_durable(owner, "ORDERS", "billing")
        reader.subscribe("service")
        for subject in "$JS.API.CONSUMER.DELETE.ORDERS.billing", EVENTS:
            owner.publish("service", reply=subject)
            assert reader.receive().reply == subject
        assert reader.api("CONSUMER.DELETE.ORDERS.billing")["error"]["err_code"] == 20403
        assert is_denied(reader, EVENTS)


if __name__ == "__main__":
    run(
        readers_and_dead_letters_keep_their_bounds_on_every_path,
        no_publisher_keeps_a_copy_out_of_a_stream,
        a_stream_does_not_keep_the_consumer_of_a_reader_that_has_left,
        events_need_a_rule_or_an_import_that_names_them,
        a_restricted_leafnode_gets_no_events_and_stays_connected,
        the_examples_of_symptoms_have_no_subjects,
        a_permit_to_respond_lifts_no_restriction,
    )
