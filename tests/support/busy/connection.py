"""The connection of an application, which continues when a server is killed."""

import base64
import collections
import dataclasses
import itertools
import json
from collections.abc import Callable, Collection, Sequence
from typing import Any

from support.busy.record import Entry, entry_of
from support.client import Message, NatsClient
from support.server import HOST, Server
from support.wait import wait_until

Json = dict[str, Any]

CONSUMER_NOT_FOUND = 10014
NO_MESSAGE_FOUND = 10037
# JetStream is temporarily unavailable; a stream or consumer is offline; a message with this ID is being stored.
TEMPORARY_ERRORS = {10008, 10118, 10119, 10158}
# After this silence, a request counts as lost with its server.
SILENCE_SECONDS = 5
UNANSWERED_MAX = 100
# `NatsClient` reports the end of a connection with an assertion, or with invalid JSON in place of INFO.
BROKEN = (OSError, AssertionError, ValueError)


@dataclasses.dataclass
class Request:
    subject: str
    payload: bytes = b""
    headers: Sequence[tuple[str, str]] = ()

    @staticmethod
    def api(operation: str, body: Json | None = None) -> "Request":
        return Request(f"$JS.API.{operation}", json.dumps(body).encode() if body else b"")


class Connection:
    """Repeats a request until its outcome is known, so a repetition must be harmless. For one thread at a time."""

    def __init__(self, servers: Sequence[Server], user: str, subjects: Sequence[str] = ()) -> None:
        self.received: list[Message] = []
        """The messages on `subjects`."""
        self._servers = itertools.cycle(servers)
        self._login = {"user": user, "pass": user}
        self._subjects = subjects
        self._client: NatsClient | None = None
        self._numbers = itertools.count()

    def close(self) -> None:
        if self._client:
            self._client.close()
        self._client = None

    def request_all(self, requests: Sequence[Request], tolerated: Collection[int] = ()) -> list[Json]:
        """Returns the responses, and fails at an error whose code is not tolerated. A fault can change the order."""
        responses: dict[int, Json] = {}
        if requests:
            wait_until(f"{requests[0].subject} responds", lambda: self._attempt(requests, responses))
        check_responses(requests, responses, tolerated)
        return [responses[index] for index in range(len(requests))]

    def api(self, operation: str, body: Json | None = None, tolerated: Collection[int] = ()) -> Json:
        return self.request_all([Request.api(operation, body)], tolerated)[0]

    def listed(self, operation: str, field: str) -> list[Json]:
        """Returns all pages of a list that does not change meanwhile."""
        items: list[Json] = []

        def is_complete() -> bool:
            page = self.api(operation, {"offset": len(items)})
            if page.get("missing"):
                return False
            items.extend(page[field] or [])
            return len(items) >= page["total"]

        wait_until(f"{operation} is complete", is_complete)
        return items

    def fetch(self, stream: str, consumer: str, count: int) -> list[Message]:
        """Returns up to `count` messages that are ready. The server redelivers those that a fault loses."""
        messages: list[Message] = []
        try:
            client = self._connected()
            pull = json.dumps({"batch": count, "no_wait": True})
            client.publish(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}", pull, client.inbox)
            while len(messages) < count and (message := self._read(client, "inbox")).reply:
                messages.append(message)
        except BROKEN:
            self.close()
        return messages

    def work(self, stream: str, consumer: str, count: int, handle: Callable[[Message], bytes]) -> None:
        """Fetches messages, and acknowledges each as `handle` says, until the server has confirmed that.

        A new leader ignores the acknowledgement of a delivery that was lost with the old one, until it has repeated
        that delivery. So each attempt fetches again.
        """
        acks: list[Request] = []
        responses: dict[int, Json] = {}

        def is_confirmed() -> bool:
            acks.extend(Request(message.reply, handle(message)) for message in self.fetch(stream, consumer, count))
            return self._attempt(acks, responses)

        wait_until(f"{stream} confirms the acknowledgements of {consumer}", is_confirmed)
        check_responses(acks, responses)

    def messages(self, stream: str) -> dict[int, Message]:
        """Reads a stream that no application changes. It uses no consumer, so a work queue keeps its jobs."""
        state = self.api(f"STREAM.INFO.{stream}", {"deleted_details": True})["state"]
        sequences = set(range(max(state["first_seq"], 1), state["last_seq"] + 1)) - set(state.get("deleted") or [])
        gets = [Request.api(f"STREAM.MSG.GET.{stream}", {"seq": sequence}) for sequence in sorted(sequences)]
        messages = {}
        for response in self.request_all(gets, [NO_MESSAGE_FOUND]):
            if stored := response.get("message"):
                headers, payload = (base64.b64decode(stored.get(part) or "") for part in ("hdrs", "data"))
                messages[stored["seq"]] = Message(stored["subject"], "", headers, payload)
        return messages

    def entries(self, stream: str) -> list[Entry]:
        """Returns the keys, objects or messages of a stream, for `Record.check`."""
        messages = list(self.messages(stream).values())
        if stream.startswith("KV_"):
            return values_in(messages)
        if stream.startswith("OBJ_"):
            return objects_in(messages)
        return [entry_of(message.payload) for message in messages]

    def _connected(self) -> NatsClient:
        if not self._client:
            self._client = NatsClient(HOST, next(self._servers).nats_port, **self._login)
            for subject in (f"{self._client.inbox}.*", *self._subjects):
                self._client.subscribe(subject)
            self.received += self._client.early
            self._client.transport.settimeout(SILENCE_SECONDS)
        return self._client

    def _read(self, client: NatsClient, wanted_sid: str) -> Message:
        while True:
            sid, message = client.read()
            if sid == wanted_sid:
                return message
            if sid not in ("inbox", "1"):
                self.received.append(message)

    def _attempt(self, requests: Sequence[Request], responses: dict[int, Json]) -> bool:
        """Sends the requests that have no response yet. Returns whether all have one now."""
        try:
            self._exchange(requests, responses)
        except BROKEN:
            self.close()
        return len(responses) == len(requests)

    def _exchange(self, requests: Sequence[Request], responses: dict[int, Json]) -> None:
        client = self._connected()
        unsent = collections.deque(index for index in range(len(requests)) if index not in responses)
        unanswered: dict[str, int] = {}
        while unsent or unanswered:
            while unsent and len(unanswered) < UNANSWERED_MAX:
                reply = f"{client.inbox}.{next(self._numbers)}"
                unanswered[reply] = unsent.popleft()
                request = requests[unanswered[reply]]
                client.publish(request.subject, request.payload, reply, request.headers)
            message = self._read(client, "1")
            index = unanswered.pop(message.subject, None)
            response = json.loads(message.payload or "{}")
            is_temporary = response.get("error", {}).get("err_code") in TEMPORARY_ERRORS
            if index is not None and not is_temporary and not message.header_block.startswith(b"NATS/1.0 503"):
                responses[index] = response


def check_responses(requests: Sequence[Request], responses: dict[int, Json], tolerated: Collection[int] = ()) -> None:
    for index, response in responses.items():
        error = response.get("error")
        assert not error or error.get("err_code") in tolerated, f"{requests[index].subject}: {error}"


def values_in(messages: Sequence[Message]) -> list[Entry]:
    last = {message.subject.split(".", 2)[2]: message for message in messages}
    return [
        (key, message.payload)
        for key, message in last.items()
        if not message.header("KV-Operation") and not message.header("Nats-Marker-Reason")
    ]


def objects_in(messages: Sequence[Message]) -> list[Entry]:
    chunks: dict[str, bytes] = collections.defaultdict(bytes)
    descriptions: dict[str, Json] = {}
    for message in messages:
        _, _, kind, name = message.subject.split(".", 3)
        if kind == "C":
            chunks[name] += message.payload
        else:
            descriptions[name] = json.loads(message.payload)
    return [(each["name"], chunks[each["nuid"]]) for each in descriptions.values() if not each.get("deleted")]


def sequence_of(delivery: Message) -> int:
    """Returns the stream sequence in the reply subject, which may also have a domain and an account."""
    tokens = delivery.reply.split(".")
    return int(tokens[5] if len(tokens) == 9 else tokens[7])
