"""Measures a migration from nats-server to nats-rs. The stores are in the directory that TMPDIR names.

    cutover     the copy, the memory of the command, and the pause of publishers at the cutover
    take-over   the time from the start of three servers with --adopt until their streams acknowledge

The sizes are those of all accounts together. One stream of each account is a bucket.
"""

import argparse
import asyncio
import contextlib
import json
import os
import random
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True

from sides import PROGRAM, Passwords, Side, Tool, run, until  # noqa: E402
from support.client import NatsClient  # noqa: E402
from support.programs import OURS  # noqa: E402
from support.server import memory_bytes  # noqa: E402

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("program")
parser.add_argument("kind", choices=["cutover", "take-over"])
parser.add_argument("--gigabytes", type=float, default=10, help="of messages, without replicas (10)")
parser.add_argument("--size", type=int, default=1024, help="of each of these messages (1024)")
parser.add_argument("--keys", type=int, default=1_000_000, help="with values of 128 B (1000000)")
parser.add_argument("--streams", type=int, default=50, help="at least two for each account (50)")
parser.add_argument("--replicas", type=int, default=1, choices=[1, 3], help="with 3, a cutover is between clusters (1)")
parser.add_argument("--accounts", type=int, default=1, help="cutover: they move one after the other (1)")
parser.add_argument("--rate", type=int, default=2000, help="cutover: publishes a second in the account that moves (2000)")
parser.add_argument("--killed", action="store_true", help="take-over: kill the nats-servers")
parser.add_argument("--window", type=float, default=120, help="seconds of the duplicate window, whose messages a start reads (120)")
parser.add_argument("--wait", action="store_true", help="wait for a line of input before each timed part")
ARGS = parser.parse_args()
STREAMS = [f"S{number}" for number in range(ARGS.streams // ARGS.accounts - 1)]
MESSAGES = int(ARGS.gigabytes * 1e9 / ARGS.size / ARGS.accounts / len(STREAMS))
KEYS = ARGS.keys // ARGS.accounts


async def begin(part):
    print(f"{time.strftime('%T')} next: {part}", flush=True)
    if ARGS.wait:
        await asyncio.to_thread(input)


async def create(side, stream, **config):
    """Returns the URL of a server that reaches the new stream, as the rejection of a message has shown."""
    await side.api(f"STREAM.CREATE.{stream}",
                   {"name": stream, "subjects": [stream, f"{stream}.*"], "num_replicas": ARGS.replicas,
                    "duplicate_window": int(ARGS.window * 1e9), **config})
    await side.request(stream, headers={"Nats-Expected-Last-Sequence": "1"})
    return side.client.connected_url


def fill(url, stream, count, size):
    """Only the last message of each batch is acknowledged. Those of the bucket each have a key of their own."""
    rest, batch = f" {size}\r\n{'x' * size}\r\n".encode(), min(4000, 4_000_000 // size)
    login = {"user": url.username, "pass": url.password}
    with contextlib.closing(NatsClient(url.hostname, url.port, **login)) as client:
        client.subscribe("filled")
        for start in range(0, count, batch):
            numbers = range(start, min(start + batch, count))
            heads = [b"PUB KV.%d" % key for key in numbers] if stream == "KV" else [f"PUB {stream}".encode()] * len(numbers)
            client.transport.sendall(rest.join(heads) + b" filled" + rest)
            ack = json.loads(client.receive().payload)
            assert ack["seq"] == numbers.stop, ack


async def plain_rate(side, count):
    """The messages that a publisher with 1,000 in flight stores in a second."""
    url, began = await create(side, "PLAIN"), time.monotonic()
    words = f"bench js pub async PLAIN --stream PLAIN --msgs {count} --size {ARGS.size} --batch 1000 --timeout 60s --no-context"
    await asyncio.to_thread(subprocess.check_output, [PROGRAM, *words.split(), "--no-progress", "--server", url.geturl()])
    seconds = time.monotonic() - began
    await side.api("STREAM.DELETE.PLAIN")
    return count / seconds


async def populate(side):
    url = await create(side, "KV", max_msgs_per_subject=1, deny_delete=True, allow_rollup_hdrs=True, allow_direct=True, discard="new")
    await asyncio.to_thread(fill, url, "KV", KEYS, 128)
    for stream in STREAMS:
        await asyncio.to_thread(fill, await create(side, stream), stream, MESSAGES, ARGS.size)
        config = {"durable_name": "C", "ack_policy": "explicit"}
        await side.api(f"CONSUMER.CREATE.{stream}.C", {"stream_name": stream, "config": config})
        await side.api(f"CONSUMER.RESET.{stream}.C", {"seq": MESSAGES // 2})


class Publisher:
    """Stays on the source. Every other message replaces a key. It notes how long each stream acknowledges nothing."""

    def __init__(self, side):
        self.side, self.is_running, self.pause, self.heard = side, True, 0, {}
        self.acked = {stream: [] for stream in ["KV", *STREAMS]}

    async def note(self, response):
        if response.data and "error" not in (ack := json.loads(response.data)):
            stream, now = ack["stream"], time.monotonic()
            self.pause, self.heard[stream] = max(self.pause, now - self.heard.get(stream, now)), now
            self.acked[stream].append(ack["seq"])

    async def publish(self):
        client, inbox = self.side.client, self.side.client.new_inbox()
        await client.subscribe(inbox, cb=self.note)
        began, sent = time.monotonic(), 0
        while self.is_running:
            while sent < (time.monotonic() - began) * ARGS.rate:
                subject = f"KV.{random.randrange(KEYS)}" if sent % 2 else STREAMS[sent // 2 % len(STREAMS)]
                await client.publish(subject, bytes(128 if sent % 2 else 1024), inbox)
                sent += 1
            await asyncio.sleep(0.01)

    async def wait_for_acks(self):
        since = time.monotonic()

        async def are_served():
            return all(self.heard.get(stream, 0) > since for stream in self.acked)

        await until("an acknowledgement of each stream", are_served)

    async def check(self, target):
        """Each sequence on the target was acknowledged exactly once."""
        for stream, seqs in self.acked.items():
            async def is_complete():
                state, filled = await target.state(stream), KEYS if stream == "KV" else MESSAGES
                has_all = state["messages"] == (KEYS if stream == "KV" else state["last_seq"])
                return has_all and sorted(seqs) == list(range(filled + 1, state["last_seq"] + 1))

            await until(f"one message in {stream} for each acknowledgement", is_complete)


async def cutover(workspace):
    accounts = [f"A{number}" for number in range(ARGS.accounts)]
    access = Passwords(**dict.fromkeys(accounts, ""))
    source = Side(f"go*{ARGS.replicas}", "old", workspace, access)
    olds = [await source.of(account).connect() for account in accounts]
    for old in olds:
        await populate(old)
    await begin("a plain publisher on the target, and the copy")
    target = Side(f"ours*{ARGS.replicas}", "new", workspace, access)
    news = [await target.of(account).connect() for account in accounts]
    messages = MESSAGES * len(STREAMS) * ARGS.accounts
    plain = await plain_rate(news[0], messages // 5)
    copying, memory, pauses = 0, [], []
    for account, old, new in zip(accounts, olds, news):
        tool, publisher, began = Tool(workspace, account), Publisher(old), time.monotonic()
        publishing = asyncio.create_task(publisher.publish())
        following = await tool.run_until("The target is current", "start", "--from", old.url, "--to", new.url, "--leaf", new.leaf)
        copying += time.monotonic() - began
        await begin(f"the cutover of {account}")
        await publisher.wait_for_acks()
        memory.append(memory_bytes(following, "VmHWM"))
        publisher.pause = 0
        forwarding = await tool.run_until("Forwarding", "cutover", "--max-pause", "100s")
        await publisher.wait_for_acks()
        publisher.is_running = False
        await publishing
        await publisher.check(new)
        pauses.append(publisher.pause)
        memory.append(memory_bytes(forwarding, "VmHWM"))
        await tool.run("finish")
    print(f"pause: {max(pauses):.2f} s at most, {sorted(pauses)[len(pauses) // 2]:.2f} s in the median; "
          f"copy: {copying:.1f} s, {messages / copying:.0f} messages a second; plain publisher: {plain:.0f}; "
          f"memory of the command: {max(memory) >> 20} MiB")


async def take_over(workspace):
    side = await Side("go*3", "n", workspace).connect()
    await populate(side)
    for server in side.servers:
        server.process.send_signal(signal.SIGKILL if ARGS.killed else signal.SIGTERM)
    for server in side.servers:
        await asyncio.to_thread(server.process.wait)
    await begin("the take-over")
    began, times = time.monotonic(), {}
    for server in side.servers:
        server.side = OURS
        server.spawn("--adopt")
    processes = [server.process for server in side.servers]

    async def note(response):
        if response.data and "error" not in (ack := json.loads(response.data)):
            times.setdefault(ack["stream"], (time.monotonic() - began, ack["seq"]))

    inbox, expected = side.client.new_inbox(), {"KV": KEYS + 1} | dict.fromkeys(STREAMS, MESSAGES + 1)
    await side.client.subscribe(inbox, cb=note)
    while waiting := expected.keys() - times.keys():
        assert time.monotonic() - began < 900 and all(it.poll() is None for it in processes), waiting
        for stream in waiting if side.client.is_connected else ():
            await side.client.publish(stream, b"", inbox, {"Nats-Msg-Id": "first"})
        await asyncio.sleep(0.1)
    assert {stream: seq for stream, (_, seq) in times.items()} == expected, times
    seconds = sorted(after for after, _ in times.values())
    print(f"acknowledgements: the first stream after {seconds[0]:.1f} s, half after {seconds[len(seconds) // 2]:.1f} s, "
          f"all after {seconds[-1]:.1f} s; CPU time of the servers: {sum(map(cpu_seconds, processes)):.1f} s; "
          f"they wrote {sum(map(written_bytes, processes)) / 1e6:.0f} MB")


def written_bytes(process):
    with open(f"/proc/{process.pid}/io") as counts:
        return next(int(line.split()[1]) for line in counts if line.startswith("write_bytes"))


def cpu_seconds(process):
    with open(f"/proc/{process.pid}/stat") as stat:
        return sum(map(int, stat.read().rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")


asyncio.run(run(cutover if ARGS.kind == "cutover" else take_over))
