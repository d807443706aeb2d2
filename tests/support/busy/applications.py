"""The applications of a busy account. Each creates and fills its streams, and then changes them step by step."""

import abc
import base64
import collections
import dataclasses
import hashlib
import itertools
import json
import random
import uuid
from collections.abc import Sequence

from support.busy.connection import CONSUMER_NOT_FOUND, NO_MESSAGE_FOUND, Connection, Json, Request, sequence_of
from support.busy.record import Change, Period, Record, entry_of
from support.client import Message
from support.wait import wait_until

SECOND = 10**9


@dataclasses.dataclass(frozen=True)
class Sizes:
    """The defaults exceed one batch or page of the tools."""

    entries: int = 1500
    """Keys of a bucket, jobs of a queue, messages of a stream. Objects and dead letters are a fifth of it."""
    durables: int = 300
    value_bytes: int = 100
    large_object_bytes: int = 1024 * 1024


class Application(abc.ABC):
    def __init__(self, connection: Connection, sizes: Sizes, replicas: int, seed: str) -> None:
        self.connection = connection
        self.sizes = sizes
        self.replicas = replicas
        self.random = random.Random(seed)
        self.records: dict[str, Record] = {}
        self.last_sequences: dict[str, int] = {}
        self._numbers = itertools.count(1)

    @abc.abstractmethod
    def set_up(self) -> None: ...

    @abc.abstractmethod
    def step(self) -> None: ...

    def settle(self) -> bool:
        """Confirms what the server does later, such as copying to a mirror. Returns whether all of that is done."""
        return True

    def message_counts(self, stream: str, period: Period) -> range:
        """Returns how many messages a stream can have had in a period without steps."""
        possible = self.records[stream].possible(period).values()
        return range(sum(None not in values for values in possible), sum(values != {None} for values in possible) + 1)

    def add_stream(self, name: str, **config: object) -> None:
        self.connection.api(f"STREAM.CREATE.{name}", {"name": name, "num_replicas": self.replicas, **config})
        self.records[name] = Record(name)

    def add_consumer(self, stream: str, name: str, **config: object) -> None:
        body = {"stream_name": stream, "config": {"name": name, "ack_policy": "explicit", **config}}
        self.connection.api(f"CONSUMER.CREATE.{stream}.{name}", body)

    def new_values(self, prefix: str, count: int) -> list[bytes]:
        """Returns lines of text whose first words are unique."""
        return [
            f"{prefix}-{next(self._numbers)} {self.random.randbytes(self.sizes.value_bytes // 2).hex()}".encode()
            for _ in range(count)
        ]

    def store(self, requests: Sequence[Request], changes: Sequence[Change] = ()) -> list[int]:
        """Stores each message once, confirms the changes, and returns the sequences."""
        for request in requests:
            request.headers = [*request.headers, ("Nats-Msg-Id", uuid.uuid4().hex)]
        acks = self.connection.request_all(requests)
        for ack in acks:
            self.last_sequences[ack["stream"]] = max(ack["seq"], self.last_sequences.get(ack["stream"], 0))
        for change in changes:
            change.confirm()
        return [ack["seq"] for ack in acks]

    def append(self, stream: str, subject: str, values: list[bytes], stay_seconds: float | None = None) -> list[int]:
        """Stores and records messages. After `stay_seconds`, the server may remove them."""
        changes = [self.records[stream].begin(*entry_of(value)) for value in values]
        if stay_seconds is not None:
            for value in values:
                self.records[stream].begin(entry_of(value)[0], None, stay_seconds)
        return self.store([Request(subject, value) for value in values], changes)


class Config(Application):
    """Overwrites and deletes the keys `key.N` of a bucket with history 1. The keys `lease.N` have a TTL of a day."""

    bucket = "CONFIG"
    history = 1

    def set_up(self) -> None:
        self.stream = f"KV_{self.bucket}"
        self.writes: collections.Counter[str] = collections.Counter()
        self.keys = [f"key.{number}" for number in range(self.sizes.entries)]
        self.add_stream(
            self.stream,
            subjects=[f"$KV.{self.bucket}.>"],
            max_msgs_per_subject=self.history,
            discard="new",
            deny_delete=True,
            allow_rollup_hdrs=True,
            allow_direct=True,
            allow_msg_ttl=True,
        )
        self.put([f"lease.{number}" for number in range(10)], [("Nats-TTL", "24h")])
        self.put(self.keys)
        for _ in range(self.history):
            self.put(self.keys[:10])
        self.delete(self.keys[5:15])
        self.add_consumer(
            self.stream,
            "watcher",
            deliver_subject=f"live.{self.bucket}",
            deliver_policy="new",
            ack_policy="none",
            inactive_threshold=3600 * SECOND,
            num_replicas=self.replicas,
        )

    def step(self) -> None:
        self.put(self.random.sample(self.keys, 5))
        self.delete(self.random.sample(self.keys, 1))

    def put(self, keys: Sequence[str], headers: Sequence[tuple[str, str]] = ()) -> None:
        self.write(dict(zip(keys, self.new_values(self.bucket, len(keys)), strict=True)), headers)

    def delete(self, keys: Sequence[str]) -> None:
        self.write(dict.fromkeys(keys), [("KV-Operation", "DEL")])

    def message_counts(self, stream: str, period: Period) -> range:
        count = sum(min(writes, self.history) for writes in self.writes.values())
        return range(count, count + 1)

    def write(self, values: dict[str, bytes | None], headers: Sequence[tuple[str, str]] = ()) -> None:
        self.writes.update(values.keys())
        changes = [self.records[self.stream].begin(key, value) for key, value in values.items()]
        requests = [Request(f"$KV.{self.bucket}.{key}", value or b"", headers) for key, value in values.items()]
        self.store(requests, changes)


class Profiles(Config):
    """The same with history 5."""

    bucket = "PROFILES"
    history = 5


class Files(Application):
    """Replaces and deletes the objects `file-N`, of one chunk each. Only a test changes the object `large`."""

    CHUNK_BYTES = 32 * 1024

    def set_up(self) -> None:
        self.descriptions: dict[str, Json] = {}
        self.names = [f"file-{number}" for number in range(self.sizes.entries // 5)]
        subjects = ["$O.FILES.C.>", "$O.FILES.M.>"]
        self.add_stream("OBJ_FILES", subjects=subjects, discard="new", allow_rollup_hdrs=True, allow_direct=True)
        self.write({"large": self.random.randbytes(self.sizes.large_object_bytes)})
        self.write(dict(zip(self.names, self.new_values("file", len(self.names)), strict=True)))
        self.write({self.names[0]: None})

    def step(self) -> None:
        [content] = self.new_values("file", 1)
        self.write({self.random.choice(self.names): content if self.random.random() < 0.8 else None})

    def write(self, contents: dict[str, bytes | None]) -> None:
        """Replaces or deletes objects as clients do: chunks, then the description, then a purge of the old chunks."""
        replaced = [self.descriptions[name]["nuid"] for name in contents if name in self.descriptions]
        uploads = [self._describe(name, content) for name, content in contents.items()]
        # Only one chunk of an object is under way at a time, so that a repetition cannot change their order.
        for chunks in itertools.zip_longest(*uploads):
            self.store([chunk for chunk in chunks if chunk])
        requests = []
        for name in contents:
            subject = f"$O.FILES.M.{base64.urlsafe_b64encode(name.encode()).decode()}"
            requests.append(Request(subject, json.dumps(self.descriptions[name]).encode(), [("Nats-Rollup", "sub")]))
        self.store(requests, [self.records["OBJ_FILES"].begin(name, content) for name, content in contents.items()])
        for nuid in replaced:
            self.connection.api("STREAM.PURGE.OBJ_FILES", {"filter": f"$O.FILES.C.{nuid}"})

    def message_counts(self, stream: str, period: Period) -> range:
        count = sum(1 + description["chunks"] for description in self.descriptions.values())
        return range(count, count + 1)

    def _describe(self, name: str, content: bytes | None) -> list[Request]:
        """Notes the description of a new version, and returns its chunks."""
        nuid = self.random.randbytes(11).hex()
        data = content or b""
        starts = range(0, len(data), self.CHUNK_BYTES)
        self.descriptions[name] = {
            "name": name,
            "bucket": "FILES",
            "nuid": nuid,
            "size": len(data),
            "chunks": len(starts),
            "digest": f"SHA-256={base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode()}",
            "deleted": content is None,
            "options": {"max_chunk_size": self.CHUNK_BYTES},
        }
        return [Request(f"$O.FILES.C.{nuid}", data[start : start + self.CHUNK_BYTES]) for start in starts]


class Events(Application):
    """Publishes to an interest stream, and acknowledges as many messages of the backlog."""

    stream = "EVENTS"
    subject = "events.new"

    def set_up(self) -> None:
        self.leaving: dict[int, list[Change]] = {}
        self.has_left: set[int] = set()
        self.create()
        self.append(self.stream, self.subject, self.new_values(self.stream, self.sizes.entries))

    def create(self) -> None:
        self.add_stream("EVENTS", subjects=["events.>"], retention="interest")
        self.add_consumer("EVENTS", "worker", durable_name="worker", ack_wait=10 * SECOND)

    def step(self) -> None:
        self.append(self.stream, self.subject, self.new_values(self.stream, 2))
        self.work(2)

    def work(self, count: int) -> None:
        def handle(message: Message) -> bytes:
            sequence = sequence_of(message)
            if sequence not in self.leaving and sequence not in self.has_left:
                self.leaving[sequence] = self.process(message.payload)
            return self.verdict(message.payload)

        self.connection.work(self.stream, "worker", count, handle)

    def process(self, value: bytes) -> list[Change]:
        """Returns the changes that are certain once the message has left its stream."""
        return [self.records[self.stream].begin(entry_of(value)[0], None)]

    def verdict(self, value: bytes) -> bytes:
        return b"+ACK"

    def settle(self) -> bool:
        sequences = list(self.leaving)
        gets = [Request.api(f"STREAM.MSG.GET.{self.stream}", {"seq": sequence}) for sequence in sequences]
        for sequence, response in zip(sequences, self.connection.request_all(gets, [NO_MESSAGE_FOUND]), strict=True):
            if "error" in response:
                self.has_left.add(sequence)
                for change in self.leaving.pop(sequence):
                    change.confirm()
        return not self.leaving


class Jobs(Events):
    """The same with a work queue. Every other job fails and moves to DEAD. No consumer takes `jobs.parked`."""

    stream = "JOBS"
    subject = "jobs.new"

    def create(self) -> None:
        self.add_stream("JOBS", subjects=["jobs.>"], retention="workqueue")
        self.add_stream("DEAD", subjects=["$DLQ.JOBS.worker.>"])
        self.add_consumer(
            "JOBS",
            "worker",
            durable_name="worker",
            filter_subject=self.subject,
            ack_wait=10 * SECOND,
            metadata={"nats-rs.dead_letter": "term"},
        )
        metadata = self.connection.api("CONSUMER.INFO.JOBS.worker")["config"]["metadata"]
        self.has_dead_letters = "_nats.rs.active" in metadata
        self.append("JOBS", "jobs.parked", self.new_values("parked", self.sizes.entries // 5))
        count = len(self.append("JOBS", self.subject, self.new_values("JOBS", self.sizes.entries // 5 * 2)))

        def has_finished() -> bool:
            self.work(count)
            return self.settle() and len(self.has_left) == count

        wait_until("the first jobs have finished or failed", has_finished)

    @staticmethod
    def fails(key: str) -> bool:
        return int(key.rpartition("-")[2]) % 2 == 0

    def process(self, value: bytes) -> list[Change]:
        key, _ = entry_of(value)
        changes = super().process(value)
        if self.fails(key) and self.has_dead_letters:
            changes.append(self.records["DEAD"].begin(key, value))
        elif self.fails(key):
            # With nats-server, the worker has to store the copy.
            self.append("DEAD", f"$DLQ.JOBS.worker.{key}", [value])
        return changes

    def verdict(self, value: bytes) -> bytes:
        return b"+TERM" if self.has_dead_letters and self.fails(entry_of(value)[0]) else b"+ACK"


class Logs(Application):
    """Publishes to a stream that is at `max_msgs`."""

    def set_up(self) -> None:
        self.add_stream("LOGS", subjects=["logs.>"], max_msgs=self.sizes.entries)
        values = self.new_values("log", self.sizes.entries)
        stored = sorted(zip(self.append("LOGS", "logs.old", values), values, strict=True))
        self.kept = collections.deque(value for _, value in stored)

    def step(self) -> None:
        removal = self.records["LOGS"].begin(entry_of(self.kept.popleft())[0], None)
        self.kept += self.new_values("log", 1)
        self.append("LOGS", "logs.new", [self.kept[-1]])
        removal.confirm()


class Metrics(Application):
    """Publishes to a stream that is at `max_age`. Its messages also expire in a copy that has this limit."""

    AGE_SECONDS = 10

    def set_up(self) -> None:
        self.add_stream("METRICS", subjects=["metrics.>"], max_age=self.AGE_SECONDS * SECOND)
        self.step(self.sizes.entries)

    def step(self, count: int = 5) -> None:
        # The clock of a server is coarser than ours, so a message can seem to expire early.
        self.append("METRICS", "metrics.load", self.new_values("metric", count), self.AGE_SECONDS - 1)


class News(Application):
    """Publishes to a stream that republishes to `live.news.>`, and deletes its last message."""

    # The errors for a message that an earlier attempt has deleted.
    ALREADY_DELETED = (NO_MESSAGE_FOUND, 10043, 10057)

    def set_up(self) -> None:
        self.add_stream("NEWS", subjects=["news.>"], republish={"src": "news.>", "dest": "live.news.>"})
        self.step(self.sizes.entries + 1)

    def step(self, count: int = 2) -> None:
        values = self.new_values("news", count)
        sequence, value = max(zip(self.append("NEWS", "news.world", values), values, strict=True))
        removal = self.records["NEWS"].begin(entry_of(value)[0], None)
        self.connection.api("STREAM.MSG.DELETE.NEWS", {"seq": sequence, "no_erase": True}, self.ALREADY_DELETED)
        removal.confirm()


class Orders(Application):
    """Publishes to ORDERS, which only grows, and to the work queue OUTBOX. ARCHIVE sources both; REPLICA is a mirror.

    ORDERS has the durable `billing`, which reads, the idle durables `durable-N`, and ephemeral consumers `brief-N`.
    """

    def set_up(self) -> None:
        self.consumers = Record("the consumers of ORDERS")
        self.billed = Record("the orders that billing has acknowledged")
        self.copying: dict[str, list[Change]] = {"ARCHIVE": [], "REPLICA": []}
        self.totals: collections.Counter[str] = collections.Counter()
        self.brief: collections.deque[str] = collections.deque()
        self.add_stream("ORDERS", subjects=["orders.>"])
        self.add_stream("OUTBOX", subjects=["outbox.>"], retention="workqueue")
        self.add_stream("ARCHIVE", sources=[{"name": "ORDERS"}, {"name": "OUTBOX"}])
        self.add_stream("REPLICA", mirror={"name": "ORDERS"})
        self.publish(self.sizes.entries, 10)
        self._add_reader("billing", durable_name="billing", ack_wait=10 * SECOND, max_ack_pending=1)
        for number in range(self.sizes.durables - 1):
            name = f"durable-{number:03}"
            self._add_reader(name, durable_name=name, filter_subject=f"orders.region.{number}")

    def step(self) -> None:
        self.publish(1, 1)
        bills: dict[bytes, Change] = {}

        def bill(message: Message) -> bytes:
            if message.payload not in bills:
                bills[message.payload] = self.billed.begin(*entry_of(message.payload))
            return b"+ACK"

        self.connection.work("ORDERS", "billing", 1, bill)
        for change in bills.values():
            change.confirm()
        # Their number varies and their names come early, so the later pages of a list shift in both directions.
        if len(self.brief) > self.random.randrange(1, 6):
            name = self.brief.popleft()
            change = self.consumers.begin(name, None)
            self.connection.api(f"CONSUMER.DELETE.ORDERS.{name}", tolerated=[CONSUMER_NOT_FOUND])
            change.confirm()
        else:
            self.brief.append(f"brief-{next(self._numbers)}")
            self._add_reader(self.brief[-1], inactive_threshold=3600 * SECOND, num_replicas=self.replicas)

    def publish(self, order_count: int, letter_count: int) -> None:
        orders = self.new_values("order", order_count)
        letters = self.new_values("letter", letter_count)
        for copy, values in ("ARCHIVE", orders + letters), ("REPLICA", orders):
            self.copying[copy] += [self.records[copy].begin(*entry_of(value)) for value in values]
            self.totals[copy] += len(values)
        self.append("ORDERS", "orders.new", orders)
        self.append("OUTBOX", "outbox.new", letters, stay_seconds=0)

    def settle(self) -> bool:
        for copy, changes in self.copying.items():
            if changes and self.connection.api(f"STREAM.INFO.{copy}")["state"]["messages"] >= self.totals[copy]:
                while changes:
                    changes.pop().confirm()
        return not any(self.copying.values())

    def _add_reader(self, name: str, **config: object) -> None:
        change = self.consumers.begin(name, b"")
        self.add_consumer("ORDERS", name, **config)
        change.confirm()


ALL_APPLICATIONS = (Metrics, Config, Profiles, Files, Events, Jobs, Logs, News, Orders)
