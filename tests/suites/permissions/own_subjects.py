"""Tries each request, subject and endpoint that only nats-rs has, as a restricted user and as another tenant.

NATS_RS_BIN=… tests/suites/permissions/own_subjects.py [PART_OF_A_NAME]

No configuration that was written for nats-server denies these, so each must be safe without a rule. The first test
reads from the sources what the server has. It fails until a new entry has a row here, or is listed in `SHARED`.
"""

import dataclasses
import json
import re
import sys
import urllib.error
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.permissions.installation import Installation, add_durable, add_stream, is_denied, run, store, succeed
from support.busy.connection import Json
from support.client import NatsClient
from support.programs import ROOT
from support.server import HOST, HTTP, Server
from support.wait import PATIENCE_SECONDS, wait_until

# The payload of a message, and a token of its subject.
CONTENT = ["diagnosis", "employee-17"]
# A stream, subjects and a user of the account that no request here names.
NAMES = ["DEAD", "erased", "secret.*", "owner"]


@dataclasses.dataclass
class Row:
    """A request. `{id}` in its subject is the ID of a server."""

    # Its name in the sources.
    source: str
    subject: str
    # The user for whom it is meant, and a part of the response to that user.
    user: str
    response: str
    body: Json | None = None


FLOWS = {
    "account": "A",
    "stream": "SECRETS",
    "flows": {"rows": {"subject": ">"}, "patterns": [{"account": "A", "subject": "$DLQ.>"}], "consumer": "lab"},
}
REQUESTS = [
    Row("ApiRequest::DeletedStreams", "$JS.API.STREAM.DELETED", "owner", "ERASED"),
    Row("StreamVerb::Undelete", "$JS.API.STREAM.UNDELETE.ERASED", "owner", "stream_create_response"),
    Row("StreamVerb::PeerPlan", "$JS.API.STREAM.PEER.PLAN.SECRETS", "owner", "plan_response", {"peer": "C2"}),
    Row("StreamVerb::Rescue", "$JS.API.STREAM.RESCUE.SECRETS", "owner", "rescue_response", {"dry_run": True}),
    Row("StreamVerb::Hash", "$JS.API.STREAM.HASH.SECRETS", "owner", "hash_response", {"server": "C1"}),
    Row("ConsumerVerb::Pending", "$JS.API.CONSUMER.PENDING.SECRETS.lab", "owner", "employee-17"),
    Row("ForAccount", "$JS.API.ACCOUNT.FOR.A.CONSUMER.PENDING.SECRETS.lab", "admin", "messages"),
    Row("ForAccount", "$JS.API.ACCOUNT.FOR.A.STREAM.INFO.SECRETS", "admin", "403", {"subjects_filter": ">"}),
    Row("ForAccount", "$JS.API.ACCOUNT.FOR.A.STREAM.MSG.GET.SECRETS", "admin", "403", {"seq": 2}),
    Row("SystemVerb::MetaBootstrap", "$JS.API.META.BEGIN", "admin", "meta_begin_response"),
    Row("SystemVerb::MetaUpgrade", "$JS.API.META.UPGRADE", "admin", "meta_upgrade_response", {"level": 4}),
    Row("SystemVerb::ServerPlan", "$JS.API.SERVER.PLAN", "admin", "plan_response", {"peer": "C2"}),
    Row("OrphanVerb::List", "$JS.API.SERVER.ORPHAN.LIST", "admin", "leftovers_response", {"server": "C1"}),
    Row("OrphanVerb::Messages", "$JS.API.SERVER.ORPHAN.MESSAGES", "admin", "orphan_messages", {"server": "C1"}),
    Row("OrphanVerb::Remove", "$JS.API.SERVER.ORPHAN.REMOVE", "admin", "_response", {"server": "C1", "dir": "none"}),
    Row("Service::Events", "$SYS.REQ.ACCOUNT.PING.EVENTS", "owner", "employee-17", {"account": "A"}),
    Row("Service::Events", "$SYS.REQ.ACCOUNT.A.EVENTS", "admin", "no_responders"),
    Row("EventsOptions::flows", "$SYS.REQ.ACCOUNT.PING.EVENTS", "owner", "DEAD", FLOWS),
    Row("EventsOptions::flows", "$SYS.REQ.ACCOUNT.A.EVENTS", "admin", '"flows"', FLOWS),
    Row("VarzOptions::symptoms", "$SYS.REQ.SERVER.{id}.VARZ", "admin", "no_responders", {"symptoms": True}),
    Row("ExpvarzOptions::metrics", "$SYS.REQ.SERVER.{id}.EXPVARZ", "admin", "natsrs_", {"metrics": True}),
    Row("ExpvarzOptions::config", "$SYS.REQ.SERVER.{id}.EXPVARZ", "admin", "store_dir", {"config": True}),
    Row("ExpvarzOptions::inventory", "$SYS.REQ.SERVER.{id}.EXPVARZ", "admin", "auditor", {"inventory": True}),
    Row("Service::ReloadPreview", "$SYS.REQ.SERVER.{id}.RELOAD.PREVIEW", "admin", "num_closed"),
    Row("Service::Drain", "$SYS.REQ.SERVER.{id}.UNDRAIN", "admin", "C1"),
    Row("Service::Drain", "$SYS.REQ.SERVER.{id}.DRAIN", "admin", "C1"),
]

# The monitoring port has no login, so none of these may have the content of a message.
ENDPOINTS = {
    "Endpoint::Livez": "/livez",
    "Endpoint::Readyz": "/readyz",
    "Endpoint::Startupz": "/startupz",
    "Endpoint::Metrics": "/metrics",
    "VarzOptions::symptoms": "/varz?symptoms=1",
    "JszOptions::assignments": "/jsz?streams=1&assignments=1",
    "JszOptions::disk": "/jsz?disk=1",
    "JszOptions::latency": "/jsz?streams=1&latency=1",
    "JszOptions::history": "/jsz?consumers=1&config=1&history=1",
    "JszOptions::is_scrape": "/metrics",
}

# The first tokens of subjects, each with what outsiders subscribe to while a message becomes a dead letter.
# A role is only an entry of a permission.
SUBJECTS = {"$DLQ": ["$DLQ.>", "$JSC.>", "seen.>"], "$ROLE": ["$ROLE.>"]}

# Only a resolver of operator mode has these. tests/suites/operator/deletions.rs tries them as a tenant.
OF_RESOLVERS = {"Service::Deletions", "Service::Decided"}

# The file of each list of requests, options or endpoints, and those of its entries that nats-server has too.
API = "src/wire/jetstream-api/src/api_subjects.rs"
MONITORING = "src/wire/monitor-api/src"
SHARED = [
    (
        API,
        "ApiRequest",
        "AccountInfo StreamNames StreamList Stream ConsumerNames ConsumerList ConsumerCreate Consumer DirectGet "
        "DirectGetLast System AccountPurge AccountStreamMove AccountStreamCancelMove",
    ),
    (
        API,
        "StreamVerb",
        "Create Update Info Delete Purge Snapshot Restore MsgGet MsgDelete LeaderStepDown PeerRemove PeerEvacuate "
        "CancelMove",
    ),
    (API, "ConsumerVerb", "Info Delete Pause Unpin Reset MsgNext LeaderStepDown PeerRemove PeerEvacuate"),
    # `Orphan` stands for the next list.
    (API, "SystemVerb", "MetaLeaderStepDown MetaRescue ServerRemove ServerEvacuate Orphan"),
    (API, "OrphanVerb", ""),
    (
        "src/server/server/src/events/service.rs",
        "Service",
        "Server Account AccountsStatz SubscriptionCount Subscribers UserInfo Reload Kick LameDuck ClaimsUpdate Peer",
    ),
    ("src/server/server/src/resolver/services.rs", "Service", "Update Lookup List Delete Pack Found Packed"),
    (
        f"{MONITORING}/server_subject.rs",
        "ServerRequest",
        "Idz Statsz Varz Subsz Connz Routez Gatewayz Leafz Accountz Jsz Healthz Profilez Expvarz Ipqueuesz Raftz",
    ),
    (f"{MONITORING}/server_subject.rs", "AccountRequest", "Subsz Connz Leafz Jsz Info Statz Conns"),
    (
        f"{MONITORING}/endpoint.rs",
        "Endpoint",
        "Index Varz Connz Routez Gatewayz Leafz Subsz Accountz Accstatz Jsz Healthz Raftz Ipqueuesz Stacksz Expvarz",
    ),
    (f"{MONITORING}/expvarz.rs", "ExpvarzOptions", ""),
    (f"{MONITORING}/symptom/mod.rs", "VarzOptions", ""),
    (
        f"{MONITORING}/jsz.rs",
        "JszOptions",
        "account accounts streams consumer direct_consumer config leader_only offset limit raft_groups "
        "stream_leader_only",
    ),
]
SHARED_FIRST_TOKENS = {"$GR", "$JS", "$JSC", "$KV", "$LDS", "$MQTT", "$NRG", "$O", "$OBJ", "$SRV", "$SYS"}


def each_has_a_row() -> None:
    own = {"ForAccount", "EventsOptions::flows"}
    for path, name, shared in SHARED:
        [body] = re.findall(rf"(?:enum|struct) {name}(?:<'a>)? {{\n(.*?)\n}}", (ROOT / path).read_text(), re.DOTALL)
        entries = set(re.findall(r"^    (?:pub )?(\w+)", body, re.MULTILINE))
        assert entries >= set(shared.split()), f"{name} has lost {set(shared.split()) - entries}"
        own |= {f"{name}::{entry}" for entry in entries - set(shared.split())}
    for path in (ROOT / "src").rglob("*.rs"):
        if "tests" not in str(path.relative_to(ROOT)):
            code = path.read_text().split("#[cfg(test)]\nmod tests {")[0]
            own |= set(re.findall(r'"(\$[A-Z]+)\.', code)) - SHARED_FIRST_TOKENS
    tried = {row.source for row in REQUESTS} | set(ENDPOINTS) | set(SUBJECTS) | OF_RESOLVERS
    assert own == tried, f"without a row: {own - tried}; no longer in the sources: {tried - own}"


def assert_hidden(words: list[str], text: str, where: object) -> None:
    assert not any(word in text for word in words), f"{where} shows {text}"


def get(server: Server, path: str) -> str:
    try:
        with HTTP.open(f"http://{HOST}:{server.monitor_port}{path}", timeout=PATIENCE_SECONDS) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        assert error.code == 503, f"{path}: {error}"
        return error.read().decode()


def use_all_features(owner: NatsClient) -> None:
    """Leaves a dead letter, a pending message, a deleted stream and a symptom."""
    add_stream(owner, "SECRETS", "secret.*", "C1", retention="workqueue")
    add_stream(owner, "DEAD", "$DLQ.>", "C1")
    add_stream(owner, "ERASED", "erased", "C1")
    store(owner, "erased", b"diagnosis")
    succeed(owner, "STREAM.DELETE.ERASED")
    add_durable(owner, "SECRETS", "lab", metadata={"nats-rs.dead_letter": "term", "nats-rs.order_by": "subject"})
    for verdict in b"+TERM", b"+WPI":
        store(owner, "secret.employee-17", b"diagnosis")
        owner.request(owner.request("$JS.API.CONSUMER.MSG.NEXT.SECRETS.lab").reply, verdict)
    wait_until("the dead letter is stored", lambda: owner.stored("DEAD") == 1)
    owner.request("secret.employee-17.unanswered")


def outsiders_learn_and_change_nothing() -> None:
    with Installation() as site:
        site.start_cluster()
        server = site.named["C1"]
        server_id = server.monitor("/varz")["server_id"]
        users = {user: site.client("C1", user) for user in ("owner", "admin", "guest", "tenant")}
        outsiders = [users["guest"], users["tenant"]]
        for outsider in outsiders:
            outsider.subscribe(f"{outsider.inbox}.*")
            for subject in (subject for subjects in SUBJECTS.values() for subject in subjects):
                outsider.subscribe(subject)
        use_all_features(users["owner"])

        def state() -> tuple[Json, bool]:
            statistics = users["admin"].request(f"$SYS.REQ.SERVER.{server_id}.STATSZ").payload
            return succeed(users["owner"], "STREAM.NAMES"), b'"drained"' in statistics

        for number, row in enumerate(REQUESTS):
            before = state()
            subject = row.subject.format(id=server_id)
            body = json.dumps(row.body).encode() if row.body else b""
            for outsider in outsiders:
                is_denied(outsider, subject, body, f"{outsider.inbox}.{number}")
            is_denied(users["tenant"], f"wide.{subject}", body, f"{users['tenant'].inbox}.{number}")
            # Most requests of outsiders get no response. The next ones follow them in the same queues.
            assert state() == before, row
            asker = site.client("C1", row.user)
            response = asker.request(subject, body).payload.decode()
            # Each server responds with its own events.
            if subject.endswith(".EVENTS"):
                response += asker.wait_for("inbox").payload.decode()
            assert row.response in response, (row, response)
            if row.user == "admin":
                assert_hidden(CONTENT, response, row)

        for outsider in outsiders:
            outsider.flush()
            for message in outsider.early:
                assert message.subject.startswith(outsider.inbox), message
                row = REQUESTS[int(message.subject.rsplit(".", 1)[1])]
                response = json.loads(message.payload or "{}")
                # An error may repeat the subject of the request. A tenant may also ask about its own account.
                if not message.header_block.startswith(b"NATS/1.0 503") and "error" not in response:
                    assert outsider is users["tenant"] and row.user == "owner", (row, message)
                    assert_hidden(NAMES, message.payload.decode(), row)
                assert_hidden(CONTENT, message.payload.decode(), row)

        for path in ENDPOINTS.values():
            assert_hidden(CONTENT, get(server, path), path)


if __name__ == "__main__":
    run(each_has_a_row, outsiders_learn_and_change_nothing)
