"""Measures a migration from nats-server to nats-rs. The stores are in the directory that TMPDIR names.

    cutover     the copy, the memory of the command, and the pause of publishers at the cutover
    take-over   the time from the start of three servers with --adopt until their streams acknowledge

The sizes are those of all accounts together. One stream of each account is a bucket.
"""

import argparse
import asyncio
import json
import os
import random
import subprocess
import time

from sides import PROGRAM, Passwords, Side, Tool, run, until

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("program")
parser.add_argument("kind", choices=["cutover", "take-over"])
parser.add_argument("--gigabytes", type=float, default=10, help="of messages with 1 KiB, without replicas (10)")
parser.add_argument("--keys", type=int, default=1_000_000, help="with values of 128 B (1000000)")
parser.add_argument("--streams", type=int, default=50, help="at least two for each account (50)")
parser.add_argument("--replicas", type=int, default=1, choices=[1, 3], help="with 3, a cutover is between clusters (1)")
parser.add_argument("--accounts", type=int, default=1, help="cutover: they move one after the other (1)")
parser.add_argument("--rate", type=int, default=2000, help="cutover: publishes a second in the account that moves (2000)")
parser.add_argument("--killed", action="store_true", help="take-over: kill the nats-servers")
parser.add_argument("--wait", action="store_true", help="wait for a line of input before each timed part")
ARGS = parser.parse_args()
STREAMS = [f"S{number}" for number in range(ARGS.streams // ARGS.accounts - 1)]
MESSAGES = int(ARGS.gigabytes * 1e9 / 1024 / ARGS.accounts / len(STREAMS))
KEYS = ARGS.keys // ARGS.accounts


async def begin(part):
    print(f"{time.strftime('%T')} next: {part}", flush=True)
    if ARGS.wait:
        await asyncio.to_thread(input)


async def fill(side, stream, count, size, *flags, **config):
    """Creates a stream, and fills it with a plain publisher. Returns the seconds of that."""
    await side.api(f"STREAM.CREATE.{stream}",
                   {"name": stream, "subjects": [stream, f"{stream}.*"], "num_replicas": ARGS.replicas, **config})
    # The rejection of this message shows that the client's server reaches the stream.
    await side.request(stream, headers={"Nats-Expected-Last-Sequence": "1"})
    url = side.client.connected_url.geturl()
    command = [PROGRAM, "bench", "js", "pub", "async", stream, "--stream", stream, "--msgs", str(count), "--size", str(size),
               "--batch", "1000", "--no-progress", "--server", url, "--no-context", "--timeout", "60s", *flags]
    began = time.monotonic()
    done = await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return time.monotonic() - began


async def populate(side):
    await fill(side, "KV", KEYS, 128, "--multisubject", "--multisubjectmax", "0", max_msgs_per_subject=1, deny_delete=True,
               allow_rollup_hdrs=True, allow_direct=True, discard="new")
    for stream in STREAMS:
        await fill(side, stream, MESSAGES, 1024)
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
        digits = len((await self.side.api("STREAM.MSG.GET.KV", {"seq": 1}))["message"]["subject"]) - len("KV.")
        await client.subscribe(inbox, cb=self.note)
        began, sent = time.monotonic(), 0
        while self.is_running:
            while sent < (time.monotonic() - began) * ARGS.rate:
                subject = f"KV.{random.randrange(KEYS):0{digits}}" if sent % 2 else STREAMS[sent // 2 % len(STREAMS)]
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


def peak_mib(process):
    with open(f"/proc/{process.pid}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) // 1024


async def cutover(folder):
    accounts = [f"A{number}" for number in range(ARGS.accounts)]
    access = Passwords(**dict.fromkeys(accounts, ""))
    sides = Side(f"go*{ARGS.replicas}", "old", folder, access), Side(f"ours*{ARGS.replicas}", "new", folder, access)
    pairs = [[await side.of(account).connect() for side in sides] for account in accounts]
    for old, _ in pairs:
        await populate(old)
    await begin("a plain publisher on the target, and the copy")
    messages = MESSAGES * len(STREAMS) * ARGS.accounts
    plain_rate = messages // 5 / await fill(pairs[0][1], "PLAIN", messages // 5, 1024)
    await pairs[0][1].api("STREAM.DELETE.PLAIN")
    copying, memory, pauses = 0, [], []
    for account, (old, new) in zip(accounts, pairs):
        tool, publisher, began = Tool(folder, account), Publisher(old), time.monotonic()
        publishing = asyncio.create_task(publisher.publish())
        following = await tool.run_until("The target is current", "start", "--from", old.url, "--to", new.url, "--leaf", new.leaf)
        copying += time.monotonic() - began
        await begin(f"the cutover of {account}")
        await publisher.wait_for_acks()
        memory.append(peak_mib(following))
        publisher.pause = 0
        forwarding = await tool.run_until("Forwarding", "cutover", "--max-pause", "100s")
        await publisher.wait_for_acks()
        publisher.is_running = False
        await publishing
        await publisher.check(new)
        pauses.append(publisher.pause)
        memory.append(peak_mib(forwarding))
        await tool.run("finish")
    print(f"pause: {max(pauses):.2f} s at most, {sorted(pauses)[len(pauses) // 2]:.2f} s in the median; "
          f"copy: {copying:.1f} s, {messages / copying:.0f} messages of 1 KiB a second; plain publisher: {plain_rate:.0f}; "
          f"memory of the command: {max(memory)} MiB")


async def take_over(folder):
    side = await Side("go*3", "n", folder).connect()
    await populate(side)
    for server in side.servers.values():
        server.kill() if ARGS.killed else server.terminate()
    for server in side.servers.values():
        await asyncio.to_thread(server.wait)
    await begin("the take-over")
    side.program, began, times = [PROGRAM, "serve", "--adopt"], time.monotonic(), {}
    for index in side.servers:
        side.start(index)

    async def note(response):
        if response.data and "error" not in (ack := json.loads(response.data)):
            times.setdefault(ack["stream"], (time.monotonic() - began, ack["seq"]))

    inbox, expected = side.client.new_inbox(), {"KV": KEYS + 1} | dict.fromkeys(STREAMS, MESSAGES + 1)
    await side.client.subscribe(inbox, cb=note)
    while waiting := expected.keys() - times.keys():
        assert time.monotonic() - began < 900 and all(it.poll() is None for it in side.servers.values()), waiting
        for stream in waiting if side.client.is_connected else ():
            await side.client.publish(stream, b"", inbox, {"Nats-Msg-Id": "first"})
        await asyncio.sleep(0.1)
    assert {stream: seq for stream, (_, seq) in times.items()} == expected, times
    seconds = sorted(after for after, _ in times.values())
    print(f"acknowledgements: the first stream after {seconds[0]:.1f} s, half after {seconds[len(seconds) // 2]:.1f} s, "
          f"all after {seconds[-1]:.1f} s; CPU time of the servers: {sum(map(cpu_seconds, side.servers.values())):.1f} s")


def cpu_seconds(process):
    with open(f"/proc/{process.pid}/stat") as stat:
        return sum(map(int, stat.read().rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")


asyncio.run(run(cutover if ARGS.kind == "cutover" else take_over))
