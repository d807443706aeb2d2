"""Servers on real file systems that are full: removals work, and publishers are accepted again without a restart.

NATS_RS_BIN=… tests/trials/full_disks.py [PART_OF_A_NAME]
NATS_RS_BIN=… NATS_RS_RELEASES=target/released tests/trials/full_disks.py --last-release

It needs root, and mounts its volumes in a namespace of its own.
`TEST_FILE_SYSTEM=xfs` chooses XFS, and `TEST_SEED` one seed.
"""

import base64
import concurrent.futures
import contextlib
import errno
import fcntl
import functools
import itertools
import json
import os
import random
import struct
import subprocess
import sys
import threading
import urllib.error
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.client import Message, NatsClient
from support.programs import LAST_RELEASE, OURS
from support.server import HOST, Server, Workspace
from support.size import is_long, size
from support.skip import can_run
from support.wait import wait_until

MIB = 1 << 20
FILE_SYSTEM = os.environ.get("TEST_FILE_SYSTEM") or "ext4"
NO_SPACE, NO_STREAM, NOT_DELETED = 10047, 10059, 10057
# The cluster or the stream has no leader now, or the outcome is unknown.
PASSING_ERRORS = {10008, 10009, 10077, 10118}
# FS_IOC_SHUTDOWN, and its flag to write neither the journal nor the cached pages.
SHUT_DOWN, WITHOUT_FLUSH = 0x8004587D, 2

Headers = Sequence[tuple[str, object]]


class Volume:
    """A file system in an image, of which another program can take all that is free."""

    def __init__(self, server: Server, mib: int) -> None:
        self.image = server.directory / "image"
        self.place = server.directory / "volume"
        self.filler = self.place / "filler"
        self.place.mkdir()
        with self.image.open("wb") as image:
            image.truncate((max(mib, 300) if FILE_SYSTEM == "xfs" else mib) * MIB)
        options = ["-b", "4096", "-m", "0"] if FILE_SYSTEM == "ext4" else []
        subprocess.run([f"mkfs.{FILE_SYSTEM}", "-q", *options, self.image], check=True)
        self.mount()
        server.workspace.callback(subprocess.run, ["umount", "--lazy", self.place], check=True)

    def mount(self) -> None:
        subprocess.run(["mount", "-o", "loop", self.image, self.place], check=True)

    def free_bytes(self) -> int:
        found = os.statvfs(self.place)
        return found.f_bavail * found.f_frsize

    def fill(self) -> None:
        with self.filler.open("ab") as filler:
            for step in 16 * MIB, MIB, 32 << 10, 4 << 10:
                try:
                    while True:
                        os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, step)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
            os.fsync(filler.fileno())

    def cut_power(self) -> None:
        # Without the mount, this would shut down the file system of the machine.
        assert self.place.is_mount()
        directory = os.open(self.place, os.O_RDONLY)
        fcntl.ioctl(directory, SHUT_DOWN, struct.pack("I", WITHOUT_FLUSH))
        os.close(directory)
        subprocess.run(["umount", self.place], check=True)
        self.mount()


class Site:
    """Servers with a volume each, and `max_file_store` at four fifths of it."""

    def __init__(self, workspace: Workspace, count: int, side: str = OURS, mib: int = 96) -> None:
        self.servers = [Server(workspace, side, f"S{number}") for number in range(count)]
        self.volumes = [Volume(server, mib) for server in self.servers]
        self.volume_bytes = self.volumes[0].free_bytes()
        self.store_bytes_max = self.volume_bytes * 4 // 5
        clusters = workspace.cluster_blocks(count) if count > 1 else [""]
        for server, cluster in zip(self.servers, clusters, strict=True):
            server.configure(f'jetstream {{ store_dir: "$STORE/volume", max_file: {self.store_bytes_max} }}\n{cluster}')
            server.start()

    def reports_full(self, place: int) -> bool:
        try:
            health = json.dumps(self.servers[place].monitor("/healthz"))
        except urllib.error.HTTPError as error:
            health = error.read().decode()
        return "MiB free" in health

    def stream_states(self, place: int) -> dict[str, tuple[int, int]]:
        """Returns the number of messages and the last sequence of each replica on a server."""
        accounts = self.servers[place].monitor("/jsz?streams=true").get("account_details") or []
        streams = [stream for account in accounts for stream in account.get("stream_detail") or []]
        return {it["name"]: (it["state"]["messages"], it["state"]["last_seq"]) for it in streams}


class Application:
    """A client that repeats each request until it knows the outcome, and a model of its own streams."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.ports = itertools.cycle(server.nats_port for server in site.servers)
        self.client: NatsClient | None = None
        self.ids = itertools.count()
        self.messages: dict[str, dict[int, tuple[str, bytes]]] = {}
        self.last_seqs: dict[str, int] = {}
        site.servers[0].workspace.callback(self.disconnect)

    def disconnect(self) -> None:
        if self.client:
            self.client.close()
        self.client = None

    def attempt(self, subject: str, payload: bytes, headers: Headers = ()) -> Message | None:
        """Returns the response, or nothing after a timeout, a lost connection or a status."""
        try:
            if not self.client:
                self.client = NatsClient(HOST, next(self.ports))
                self.client.transport.settimeout(3)
            response = self.client.request(subject, payload, headers)
        # The client asserts that the server sends another line.
        except (OSError, AssertionError, json.JSONDecodeError):
            self.disconnect()
            return None
        return None if response.header_block.startswith(b"NATS/1.0 ") else response

    def ask(self, subject: str, payload: bytes, headers: Headers = ()) -> dict:
        def outcome() -> dict | None:
            response = self.attempt(subject, payload, headers)
            body = response and json.loads(response.payload)
            return body if body and code(body) not in PASSING_ERRORS else None

        return wait_until(f"{subject} gets a response", outcome)

    def api(self, operation: str, body: dict | None = None, tolerated: int = 0) -> dict:
        response = self.ask(f"$JS.API.{operation}", json.dumps(body).encode() if body else b"")
        assert code(response) in (0, tolerated), f"{operation}: {response}"
        return response

    def config(self, stream: str, **settings: object) -> dict:
        return {"name": stream, "subjects": [f"{stream}.>"], "num_replicas": len(self.site.servers), **settings}

    def create(self, stream: str, **settings: object) -> None:
        request = json.dumps(self.config(stream, **settings)).encode()
        wait_until("enough servers have joined", lambda: not code(self.ask(f"$JS.API.STREAM.CREATE.{stream}", request)))
        self.messages[stream] = {}
        self.last_seqs[stream] = 0

    def publish(self, subject: str, payload: bytes, *headers: tuple[str, str]) -> bool:
        """Returns whether the message is stored. The stream KV keeps one for each subject."""
        ack = self.ask(subject, payload, [("Nats-Msg-Id", next(self.ids)), *headers])
        if code(ack) == NO_SPACE:
            return False
        stream = subject.split(".")[0]
        assert ack.get("seq") == self.last_seqs[stream] + 1, f"{subject}: {ack} follows {self.last_seqs[stream]}"
        if stream == "KV":
            self.remove(stream, lambda _, message: message[0] == subject)
        self.messages[stream][ack["seq"]] = (subject, payload)
        self.last_seqs[stream] = ack["seq"]
        return True

    def remove(self, stream: str, is_removed: Callable[[int, tuple[str, bytes]], bool]) -> None:
        self.messages[stream] = {seq: it for seq, it in self.messages[stream].items() if not is_removed(seq, it)}

    def consume(self, count: int) -> None:
        """Finishes jobs. An acknowledgement whose response is lost is repeated."""
        for _ in range(count):
            pull = functools.partial(self.attempt, "$JS.API.CONSUMER.MSG.NEXT.JOBS.W", b'{"expires": 1000000000}')
            job = wait_until("a job arrives", pull)
            seq = int(job.reply.split(".")[5])
            assert self.messages["JOBS"].pop(seq, None) == (job.subject, job.payload), f"job {seq} was finished"
            wait_until("the acknowledgement is confirmed", functools.partial(self.attempt, job.reply, b"+ACK"))

    def states(self) -> dict[str, tuple[int, int]]:
        return {stream: (len(messages), self.last_seqs[stream]) for stream, messages in self.messages.items()}

    def check_leaders(self) -> None:
        for stream, expected in self.states().items():

            def is_equal(stream: str = stream, expected: tuple[int, int] = expected) -> bool:
                state = self.api(f"STREAM.INFO.{stream}")["state"]
                assert "lost" not in state, state
                return (state["messages"], state["last_seq"]) == expected

            # A work queue removes a job after it has confirmed the acknowledgement.
            assert wait_until("the jobs are removed", is_equal) if stream == "JOBS" else is_equal(), stream

    def check_messages(self) -> None:
        self.check_leaders()
        for stream, messages in self.messages.items():
            for seq, expected in messages.items():
                found = self.api(f"STREAM.MSG.GET.{stream}", {"seq": seq})["message"]
                assert (found["subject"], base64.b64decode(found.get("data", ""))) == expected, f"{stream} {seq}"

    def check_replicas(self) -> None:
        for place in range(len(self.site.servers)):
            wait_until(
                f"S{place} has {self.states()}",
                lambda place=place: self.states().items() <= self.site.stream_states(place).items(),
            )


def code(response: dict) -> int:
    return response.get("error", {}).get("err_code", 0)


@contextlib.contextmanager
def publishing(application: Application, subject: str) -> Iterator[None]:
    """Keeps messages in flight, so that the disks fill before the servers have measured them."""
    has_ended = threading.Event()

    def publish() -> None:
        while not has_ended.wait(0.01):
            application.publish(subject, b"x" * 20_000)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        publisher = pool.submit(publish)
        try:
            yield
        finally:
            has_ended.set()
        publisher.result()


def store_data(application: Application, dice: random.Random) -> None:
    """LOGS gets enough for the reserve and the spare file of each server."""
    application.create("LOGS")
    application.create("OLD")
    application.create("KV", max_msgs_per_subject=1, allow_rollup_hdrs=True)
    application.create("JOBS", retention="workqueue")
    consumer = {"durable_name": "W", "ack_policy": "explicit", "ack_wait": 2 * 10**9}
    application.api("CONSUMER.CREATE.JOBS.W", {"stream_name": "JOBS", "config": consumer})
    for number in range(12):
        for stream in "OLD", "KV", "JOBS":
            assert application.publish(f"{stream}.{number}", dice.randbytes(2000))
    for _ in range(application.site.volume_bytes // 7 // 500_000):
        assert application.publish("LOGS.x", dice.randbytes(500_000))


def removals(application: Application) -> list[Callable[[], None]]:
    def delete_message() -> None:
        application.api("STREAM.MSG.DELETE.KV", {"seq": 5, "no_erase": True}, tolerated=NOT_DELETED)
        del application.messages["KV"][5]

    def delete_keys() -> None:
        assert application.publish("KV.1", b"", ("KV-Operation", "DEL"))
        assert application.publish("KV.2", b"deleted", ("Nats-Rollup", "sub"))

    def purge_subject() -> None:
        application.api("STREAM.PURGE.KV", {"filter": "KV.3"})
        application.remove("KV", lambda _, message: message[0] == "KV.3")

    def lower_limit() -> None:
        kept = sorted(application.messages["LOGS"])[1:]
        application.api("STREAM.UPDATE.LOGS", application.config("LOGS", max_msgs=len(kept)))
        application.remove("LOGS", lambda seq, _: seq not in kept)

    def delete_stream() -> None:
        application.api("STREAM.DELETE.OLD", tolerated=NO_STREAM)
        del application.messages["OLD"]

    def consume() -> None:
        application.consume(8)

    return [delete_message, delete_keys, purge_subject, lower_limit, delete_stream, consume]


def restart_on_full_disks(site: Site, places: list[int], how: str) -> None:
    for place in places:
        site.servers[place].stop() if how == "stop" else site.servers[place].kill()
    for place in places:
        if how == "power":
            site.volumes[place].cut_power()
        site.volumes[place].fill()
        site.servers[place].start()


def await_space(application: Application, subject: str) -> None:
    site = application.site
    wait_until("no disk is full", lambda: not any(map(site.reports_full, range(len(site.servers)))))
    wait_until("a message is accepted", lambda: application.publish(subject, b"accepted"))


def a_cluster_frees_disks_that_another_program_has_filled(full_count: int, seed: int) -> None:
    dice = random.Random(seed)
    with Workspace() as workspace:
        site = Site(workspace, 3)
        application = Application(site)
        store_data(application, dice)
        bystander = Application(site)
        bystander.create("LIVE")
        application.check_replicas()
        full = dice.sample(range(3), full_count)
        with publishing(bystander, "LIVE.x"):
            for place in full:
                site.volumes[place].fill()
            wait_until("the servers notice it", lambda: all(map(site.reports_full, full)))
        if full_count == 1:
            # With a message for LOGS, that replica falls behind, and learns of the purge only from a snapshot.
            subject = "LOGS.x" if seed % 2 else "OLD.x"
            wait_until("the other two accept messages", lambda: application.publish(subject, b"accepted"))
        else:
            wait_until("messages are rejected", lambda: not bystander.publish("LIVE.x", b"rejected"))

        steps = removals(application)
        dice.shuffle(steps)
        faults = dice.sample(["power", "kill", "stop", "", "", ""], 6) if is_long() else ["", "", "power", "", "", ""]
        for step, fault in zip(steps, faults, strict=True):
            step()
            if fault:
                restart_on_full_disks(site, full if dice.random() < 0.7 else full[:1], fault)
            application.check_leaders()

        application.api("STREAM.PURGE.LOGS")
        application.messages["LOGS"] = {}
        await_space(application, "KV.new")
        for each in application, bystander:
            each.check_replicas()
            each.check_messages()


def a_purge_frees_the_followers_of_a_leader_that_has_space(count: int, load: str) -> None:
    """The followers use up their spare files: for short rollups, or for a flood that the leader has accepted before."""
    with Workspace() as workspace:
        site = Site(workspace, count)
        application = Application(site)
        application.create("LOGS", allow_rollup_hdrs=True)
        for _ in range(site.volume_bytes // 4 // 500_000):
            assert application.publish("LOGS.x", b"x" * 500_000)
        application.check_replicas()
        leader = int(application.api("STREAM.INFO.LOGS")["cluster"]["leader"].removeprefix("S"))
        followers = [place for place in range(count) if place != leader]
        client = site.servers[leader].nats()
        workspace.callback(client.close)

        def are_full() -> bool:
            """A follower first frees its reserve by shortening its log, so one filling may not be enough."""
            roomy = [place for place in followers if not site.reports_full(place)]
            for place in roomy:
                site.volumes[place].fill()
            return not roomy

        if load == "rollups":
            wait_until("the followers lack their reserves", are_full)
        else:
            assert not are_full(), "the flood begins before they notice it"
        headers = [("Nats-Rollup", "sub")] if load == "rollups" else []
        for number in range(250):
            client.publish(f"LOGS.{number}", b"x" * 60_000, headers=headers)
        client.flush()

        application.api("STREAM.PURGE.LOGS")
        wait_until("no disk is full", lambda: not any(map(site.reports_full, range(count))))
        # No message of the load is acknowledged, so the model continues after a purge that follows all of them.
        application.api("STREAM.PURGE.LOGS")
        application.messages["LOGS"] = {}
        application.last_seqs["LOGS"] = application.api("STREAM.INFO.LOGS")["state"]["last_seq"]
        await_space(application, "LOGS.x")
        application.check_replicas()
        application.check_messages()


def a_log_without_any_space_waits_for_it() -> None:
    with Workspace() as workspace:
        site = Site(workspace, 3)
        application = Application(site)
        application.create("LOGS")
        assert application.publish("LOGS.x", b"before")
        application.api("STREAM.CREATE.M", application.config("M", storage="memory"))
        updates = itertools.count()

        # The other program takes all that the spare files release.
        def waiting_servers() -> list[Server]:
            for volume in site.volumes:
                volume.fill()
            metadata = {"number": str(next(updates)), "text": "x" * 100_000}
            update = application.config("M", storage="memory", metadata=metadata)
            application.attempt("$JS.API.STREAM.UPDATE.M", json.dumps(update).encode())
            return [server for server in site.servers if "wait until it has space" in server.log()]

        waiting = wait_until("a log waits", waiting_servers)[0]
        wait_until("it reports that", lambda: site.reports_full(site.servers.index(waiting)))
        stopped = next(server for server in site.servers if server is not waiting)
        stopped.stop()
        for volume in site.volumes:
            volume.filler.unlink()
        # The quorum needs the server that has waited.
        wait_until("a message is accepted", lambda: application.publish("LOGS.x", b"after"))
        stopped.start()
        await_space(application, "LOGS.x")
        application.check_replicas()
        application.check_messages()


def servers_recover_from_a_program_that_takes_each_freed_byte(count: int) -> None:
    with Workspace() as workspace:
        site = Site(workspace, count)
        application = Application(site)
        store_data(application, random.Random(0))
        application.create("NOISE", max_msgs_per_subject=1)
        consumer = {"durable_name": "N", "ack_policy": "explicit"}
        application.api("CONSUMER.CREATE.NOISE.N", {"stream_name": "NOISE", "config": consumer})
        application.check_replicas()
        spare_files = [volume.place / "nats-rs" / ".spare" for volume in site.volumes]
        numbers = itertools.count()

        # The outcomes of these requests are unknown, so the model leaves NOISE out.
        def is_used_up() -> bool:
            for volume in site.volumes:
                volume.fill()
            number = next(numbers)
            application.attempt(f"NOISE.{number % 8}", b"x" * 30_000, [("Nats-Rollup", "sub")])
            metadata = {"number": str(number), "text": "x" * 100_000}
            update = application.config("NOISE", max_msgs_per_subject=1, allow_rollup_hdrs=True, metadata=metadata)
            application.attempt("$JS.API.STREAM.UPDATE.NOISE", json.dumps(update).encode())
            job = application.attempt("$JS.API.CONSUMER.MSG.NEXT.NOISE.N", b'{"no_wait": true}')
            if job:
                application.attempt(job.reply, b"+ACK")
            # A server of a cluster keeps this much for its next start.
            return any(file.stat().st_size <= (256 << 10 if count > 1 else 0) for file in spare_files)

        wait_until("a spare file is used up", is_used_up)
        is_used_up()
        del application.messages["NOISE"]
        for volume in site.volumes:
            volume.filler.unlink()
        await_space(application, "KV.new")
        for step in removals(application):
            step()
        wait_until("NOISE accepts messages", lambda: not code(application.ask("NOISE.x", b"accepted")))
        wait_until("the spare files are whole", lambda: all(file.stat().st_size >= 4 * MIB for file in spare_files))
        application.check_replicas()
        application.check_messages()


def a_cluster_that_the_last_release_has_left_full_recovers() -> None:
    with Workspace() as workspace:
        site = Site(workspace, 3, LAST_RELEASE)
        application = Application(site)
        store_data(application, random.Random(0))
        application.check_replicas()
        for server in site.servers:
            server.side = OURS
        restart_on_full_disks(site, [0, 1, 2], "kill")
        for step in removals(application):
            step()
        application.api("STREAM.PURGE.LOGS")
        application.messages["LOGS"] = {}
        await_space(application, "KV.new")
        application.check_replicas()
        application.check_messages()


def a_bucket_within_its_limits_fills_no_disk(count: int) -> None:
    dice = random.Random(0)
    with Workspace() as workspace:
        site = Site(workspace, count, OURS, mib=320)
        application = Application(site)
        application.create("KV", max_msgs_per_subject=1)
        keys = site.store_bytes_max * 95 // 100 // 200_000

        def put(key: int) -> bool:
            return application.publish(f"KV.{key:04}", dice.randbytes(8) * 25_000)

        for key in range(keys):
            wait_until("a new key is accepted", functools.partial(put, key))
        for _ in range(keys // 2):
            wait_until("a value is accepted", functools.partial(put, dice.randrange(keys)))
        await_space(application, "KV.new")
        application.check_replicas()


def a_flood_of_replacements_waits_for_space(count: int) -> None:
    """The bucket is as large as the manual allows on the smallest volume."""
    dice = random.Random(0)
    with Workspace() as workspace:
        site = Site(workspace, count, mib=1024)
        application = Application(site)
        application.create("KV", max_msgs_per_subject=1)
        value = dice.randbytes(200_000)
        keys = site.store_bytes_max * 99 // 100 // (len(value) + 50)
        client = site.servers[0].nats()
        workspace.callback(client.close)
        load = [*range(keys), *(dice.randrange(keys) for _ in range(keys // 2))]
        for start in range(0, len(load), 40):
            window = load[start : start + 40]
            for key in window:
                client.publish(f"KV.{key:04}", value, client.inbox)
            for _ in window:
                ack = json.loads(client.wait_for("inbox").payload)
                assert not code(ack), f"after {start} messages to {keys} keys: {ack}"
        state = application.api("STREAM.INFO.KV")["state"]
        assert (state["messages"], state["last_seq"]) == (keys, len(load)), state

        def leadership() -> tuple[str | None, str | None]:
            cluster = application.api("STREAM.INFO.KV").get("cluster", {})
            return cluster.get("leader"), cluster.get("leader_since")

        def overtakes_nothing_under_one_leader() -> bool:
            """These messages do not wait, so a leader can lack its reserve, and leave them to its successor."""
            before = leadership()
            for _ in range(40):
                client.publish(f"KV.{dice.randrange(keys):04}", value, client.inbox)
            client.publish("$JS.API.STREAM.INFO.KV", b"", client.inbox)
            responses = [json.loads(client.wait_for("inbox").payload) for _ in range(41)]
            if leadership() != before or (count > 1 and None in before):
                return False
            state = next(response["state"] for response in responses if "state" in response)
            assert state["last_seq"] >= max(response.get("seq", 0) for response in responses), state
            return True

        for _ in range(20):
            wait_until("a request and the messages before it meet the same leader", overtakes_nothing_under_one_leader)


def main(part: str = "") -> None:
    # This needs the program of the last release, which only the stages `upgrade` and `hour` build.
    if part == "--last-release":
        a_cluster_that_the_last_release_has_left_full_recovers()
        return
    seeds = [int(os.environ["TEST_SEED"])] if os.environ.get("TEST_SEED") else range(size(1, 1, 20))
    full_counts = [1, 2, 3] if is_long() else [3]
    filled = a_cluster_frees_disks_that_another_program_has_filled
    trials = [(filled, full_count, seed) for seed in seeds for full_count in full_counts]
    trials.append((a_log_without_any_space_waits_for_it,))
    if is_long():
        followers = a_purge_frees_the_followers_of_a_leader_that_has_space
        trials += [(followers, count, load) for count in (2, 3) for load in ("flood", "rollups")]
        trials += [(a_bucket_within_its_limits_fills_no_disk, count) for count in (1, 3)]
        trials += [(a_flood_of_replacements_waits_for_space, count) for count in (1, 3)]
        trials += [(servers_recover_from_a_program_that_takes_each_freed_byte, count) for count in (1, 3)]
    for trial, *arguments in trials:
        name = " ".join([trial.__name__, *map(str, arguments)])
        if part in name:
            print(f"{name} on {FILE_SYSTEM}", flush=True)
            trial(*arguments)


if __name__ == "__main__":
    if not os.environ.get("HAS_OWN_MOUNTS"):
        command = ["unshare", "--mount", sys.executable, *sys.argv]
        os.execvpe(command[0], command, os.environ | {"HAS_OWN_MOUNTS": "1"})
    if can_run("full disks", f"mkfs.{FILE_SYSTEM}"):
        main(*sys.argv[1:])
