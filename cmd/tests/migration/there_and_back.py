"""Migrates an account between real servers and back while clients use both sides, and checks every acknowledgement.

    there_and_back.py PROGRAM SOURCE TARGET [OPTION...]

SOURCE and TARGET are `ours`, `go` or a release such as `2.12.8`, with `*3` for a cluster. The options are:

    kills     kill the command after each of its steps, and run it again
    commit    kill only the cutover, before and after its commit
    leaders   kill a leader of each cluster during the copy
    mqtt      move an MQTT session too
"""

import asyncio
import base64
import collections
import itertools
import json
import os
import socket
import subprocess
import sys
import tempfile
import time

import nats

PATIENCE = 120
SECOND = 1_000_000_000
STEPS = ["Waiting until", "Creating the consumers", "Pausing the consumers", "Fencing", "Reading the final", "Comparing",
         "Checking the fence", "Committed", "Forwarding"]
PROGRAM, SOURCE, TARGET, *OPTIONS = sys.argv[1:]
reserved, processes = [], []


def reserve_port():
    """A bound socket that does not listen keeps other tests off the port, and lets the server have it."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    reserved.append(holder)
    return holder.getsockname()[1]


async def until(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not (found := await condition()):
        assert time.monotonic() < deadline, f"gave up waiting for {what}"
        await asyncio.sleep(0.05)
    return found


class Side:
    """A server or a cluster, with a client."""

    def __init__(self, description, name, folder):
        kind, _, size = description.partition("*")
        releases = os.environ.get("NATS_SERVER_RELEASES", os.path.join(sys.prefix, "releases"))
        programs = {"ours": [os.environ.get("NATS_RS_BIN", PROGRAM), "serve"],
                    "go": [os.environ.get("NATS_SERVER", os.path.join(sys.prefix, "bin", "nats-server"))]}
        self.program = programs.get(kind, [os.path.join(releases, kind, "bin", "nats-server")])
        self.release = (2, 15) if kind in programs else tuple(map(int, kind.split(".")[:2]))
        self.name, self.size, self.folder, self.servers = name, int(size or 1), folder, {}
        self.ports = [{use: reserve_port() for use in ("client", "leaf", "route", "mqtt")} for _ in range(self.size)]
        self.url, self.leaf, self.system = self.urls("a:a@", "client"), self.urls("", "leaf"), self.urls("s:s@", "client")
        for index in range(self.size):
            self.start(index)

    def urls(self, login, use):
        return ",".join(f"nats://{login}127.0.0.1:{ports[use]}" for ports in self.ports)

    def start(self, index):
        ports, path = self.ports[index], os.path.join(self.folder, f"{self.name}{index}")
        text = f"""server_name: {self.name}{index}
            listen: "127.0.0.1:{ports["client"]}"
            leafnodes {{ listen: "127.0.0.1:{ports["leaf"]}" }}
            mqtt {{ listen: "127.0.0.1:{ports["mqtt"]}" }}
            jetstream {{ store_dir: "{path}" }}
            accounts {{ A {{ jetstream: enabled, users: [{{user: a, password: a}}] }}, S {{ users: [{{user: s, password: s}}] }} }}
            system_account: S
            """
        if self.size > 1:
            routes = json.dumps(self.urls("", "route").split(","))
            text += f'cluster {{ name: {self.name}, listen: "127.0.0.1:{ports["route"]}", routes: {routes} }}\n'
        with open(f"{path}.conf", "w") as config, open(f"{path}.log", "a") as log:
            config.write(text)
            config.flush()
            self.servers[index] = subprocess.Popen([*self.program, "-c", config.name], stdout=log, stderr=log)
        processes.append(self.servers[index])

    async def connect(self):
        async def ignore(_):
            pass

        self.client = await nats.connect(self.url.split(","), error_cb=ignore, max_reconnect_attempts=-1,
                                         reconnect_time_wait=0.05, connect_timeout=PATIENCE)
        await self.api("STREAM.NAMES")

    async def request(self, subject, payload=b"", headers=None):
        """Repeats a request while a cluster has no leader for it."""
        async def attempt():
            try:
                wait = PATIENCE if self.size == 1 else 5
                response = json.loads((await self.client.request(subject, payload, wait, headers=headers)).data)
            except (nats.errors.NoRespondersError, nats.errors.TimeoutError):
                return None
            return None if response.get("error", {}).get("err_code") in (10005, 10008, 10118) else response

        return await until(f"a response to {subject} from {self.name}", attempt)

    async def api(self, path, body=None, may_fail=False):
        response = await self.request(f"$JS.API.{path}", json.dumps(body).encode() if body else b"")
        assert may_fail or "error" not in response, (self.name, path, response)
        return response

    async def listed(self, path, key):
        """A list that lacks nothing because of an election."""
        async def attempt():
            response = await self.api(path)
            return not response.get("missing") and response

        return (await until(f"a complete response to {path}", attempt))[key]

    async def state(self, stream):
        return (await self.api(f"STREAM.INFO.{stream}"))["state"]

    async def messages(self, stream):
        state = await self.state(stream)
        seqs, found = range(max(state["first_seq"], 1), state["last_seq"] + 1), {}
        for start in range(0, len(seqs), 200):
            gets = [self.api(f"STREAM.MSG.GET.{stream}", {"seq": seq}, True) for seq in seqs[start:start + 200]]
            found.update({got["message"]["seq"]: got["message"] for got in await asyncio.gather(*gets) if "message" in got})
        return found

    async def kill_leader(self, stream):
        if self.size > 1:
            async def leader():
                return (await self.api(f"STREAM.INFO.{stream}"))["cluster"].get("leader")

            index = int((await until("a leader", leader))[-1])
            self.servers[index].kill()
            self.servers[index].wait()
            self.start(index)


def data(message):
    return base64.b64decode(message.get("data", "")).decode()


class Load:
    """Publishers that do not wait for their acknowledgements, and workers, on both sides at once."""

    def __init__(self, subjects, consumers):
        self.subjects, self.consumers, self.numbers = subjects, consumers, itertools.count()
        self.acked, self.rejected = collections.defaultdict(dict), set()
        self.acks_by_side, self.sent, self.faults = collections.Counter(), collections.Counter(), []
        self.processed = collections.defaultdict(collections.Counter)
        self.is_publishing = True

    async def publish(self, side):
        inbox = side.client.new_inbox()

        async def note(response):
            payload = response.subject.rsplit(".", 1)[1]
            ack = json.loads(response.data) if response.data else None
            if ack is None:
                self.rejected.add(payload)
            elif "error" not in ack:
                if self.acked[ack["stream"]].setdefault(ack["seq"], payload) != payload:
                    self.faults.append(f"two messages were acknowledged as {ack}")
                self.acks_by_side[side.name] += 1

        await side.client.subscribe(f"{inbox}.*", cb=note)
        while self.is_publishing:
            for subject in self.subjects if side.client.is_connected else []:
                number = next(self.numbers)
                payload, headers = (b"", {"Nats-Incr": "+1"}) if subject == "count" else (str(number).encode(), None)
                await side.client.publish(subject.replace("*", str(number % 7)), payload, f"{inbox}.{number}", headers)
                self.sent[subject] += 1
            await asyncio.sleep(0.02)

    async def work(self, side, stream, consumer):
        async def process(message):
            if message.reply:
                self.processed[stream, consumer][message.data.decode()] += 1
                await message.respond(b"")

        inbox = side.client.new_inbox()
        await side.client.subscribe(inbox, cb=process)
        while True:
            request = json.dumps({"batch": 500, "expires": SECOND // 4}).encode()
            await side.client.publish(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}", request, inbox)
            await asyncio.sleep(0.2)

    async def wait_for_acks(self, *sides):
        before = self.acks_by_side.copy()

        async def are_served():
            return all(self.acks_by_side[side.name] > before[side.name] + 20 for side in sides)

        await until("acknowledgements", are_served)

    async def check(self, side):
        for stream in ("ORDERS", "KV_B"):
            stored = {seq: data(message) for seq, message in (await side.messages(stream)).items()}
            assert len(set(stored.values())) == len(stored), f"{stream} has a message twice"
            assert not self.rejected & set(stored.values()), f"{stream} has a message that had no responders"
            by_key = collections.defaultdict(list)
            for seq, payload in sorted(self.acked[stream].items()):
                by_key[int(payload) % 7].append(seq)
            # A later revision may have lost its acknowledgement in a kill.
            for seq in self.acked[stream] if stream == "ORDERS" else [seqs[-1] for seqs in by_key.values()]:
                payload = self.acked[stream][seq]
                is_replaced = stream == "KV_B" and any(it > seq and int(stored[it]) % 7 == int(payload) % 7 for it in stored)
                assert stored.get(seq) == payload or is_replaced, f"{stream} has lost {seq}"
        for stream, consumer in self.consumers:
            async def is_done():
                return set(self.acked[stream].values()) <= set(self.processed[stream, consumer])

            await until(f"the deliveries of {stream} > {consumer}", is_done)
            assert consumer != "new" or "old" not in self.processed[stream, consumer]
        for stream, origin in (("JOBS", None), ("EVENTS", None), ("MIRROR", "ORDERS"), ("ALL", "ORDERS")):
            async def is_level():
                return (await side.state(stream))["messages"] == ((await side.state(origin))["messages"] if origin else 0)

            await until(f"the number of messages in {stream}", is_level)
        if "count" in self.subjects:
            last = (await side.api("STREAM.MSG.GET.COUNT", {"last_by_subj": "count"}))["message"]
            assert json.loads(data(last))["val"] == str(last["seq"]) and last["seq"] >= max(self.acked["COUNT"]), last
        assert not self.faults, self.faults


async def populate(side, release):
    """Creates streams of every kind. Returns the load for them, and the names of those that it does not change."""
    busy = {
        "ORDERS": {"subjects": ["orders.*"]},
        "KV_B": {"subjects": ["$KV.B.>"], "max_msgs_per_subject": 2, "deny_delete": True, "allow_rollup_hdrs": True,
                 "allow_direct": True, "discard": "new"},
        "JOBS": {"subjects": ["jobs"], "retention": "workqueue"},
        "EVENTS": {"subjects": ["events"], "retention": "interest"},
        "MIRROR": {"mirror": {"name": "ORDERS"}},
        "ALL": {"sources": [{"name": "ORDERS"}]},
    }
    quiet = {
        "GAPS": {"subjects": ["gaps"], "duplicate_window": 3600 * SECOND, "max_msg_size": 30_000},
        "SEALED": {"subjects": ["sealed"]},
        "EMPTY": {"subjects": ["empty"], "first_seq": 1000},
        "NEVER": {"subjects": ["never"], "no_ack": True},
    }
    if release >= (2, 12):
        busy["COUNT"] = {"subjects": ["count"], "allow_msg_counter": True, "max_msgs_per_subject": 1}
        quiet["MEMORY"] = {"subjects": ["memory"], "storage": "memory", "allow_msg_ttl": True, "allow_atomic": True}
    for name, config in (busy | quiet).items():
        await side.api(f"STREAM.CREATE.{name}", {"name": name, "num_replicas": side.size, **config})
    for subject in ["gaps", "sealed"] + ["memory"] * ("MEMORY" in quiet):
        for number in range(9):
            await side.request(subject, b"x" * number * 999, {"Z": "1", "Nats-Msg-Id": f"id{number}", "A": "2"})
    await side.request("orders.0", b"old", {"Nats-Msg-Id": "old"})
    for seq in (1, 4, 5, 9):
        await side.api("STREAM.MSG.DELETE.GAPS", {"seq": seq})
    await side.api("STREAM.UPDATE.SEALED", {"name": "SEALED", "num_replicas": side.size, "sealed": True, **quiet["SEALED"]})
    consumers = {
        ("ORDERS", "all"): {}, ("ORDERS", "new"): {"deliver_policy": "new"}, ("ORDERS", "last"): {"deliver_policy": "last"},
        ("ORDERS", "time"): {"deliver_policy": "by_start_time", "opt_start_time": "2020-01-01T00:00:00Z"},
        ("JOBS", "worker"): {}, ("EVENTS", "listener"): {},
    }
    paused = {("GAPS", "paused"): {"pause_until": "2100-01-01T00:00:00Z"}} if release >= (2, 11) else {}
    for (stream, name), config in (consumers | paused | {("GAPS", "idle"): {}}).items():
        config = {"durable_name": name, "ack_policy": "explicit", "ack_wait": 3 * SECOND, **config}
        await side.api(f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})
    subjects = ["orders.*", "$KV.B.*", "jobs", "events"] + ["count"] * ("COUNT" in busy)
    return Load(subjects, list(consumers)), list(quiet)


async def picture(side, quiet):
    """All that must be the same on the side that serves."""
    found = {name: (await side.messages(name), (await side.state(name))["last_seq"]) for name in quiet}
    for info in await side.listed("STREAM.LIST", "streams"):
        config = {key: value for key, value in info["config"].items() if value and key not in ("num_replicas", "metadata")}
        assert all(key.startswith("_nats.") for key in info["config"].get("metadata", {})), info
        found[f"the configuration of {config['name']}"] = config
    for info in await side.listed("CONSUMER.LIST.GAPS", "consumers"):
        if info["config"].get("durable_name"):
            found[f"the consumer {info['name']}"] = (info["num_pending"], info.get("paused", False))
    return found


async def compare(side, quiet, before):
    after = await picture(side, quiet)
    for key in before.keys() | after.keys():
        assert before.get(key) == after.get(key), (key, before.get(key), after.get(key))


async def mqtt(side, name, packet, wanted):
    """Connects with a session that stays, sends a packet, and waits for bytes."""
    def text(value):
        return len(value).to_bytes(2, "big") + value

    async def attempt():
        reader, writer = await asyncio.open_connection("127.0.0.1", side.ports[0]["mqtt"])
        login = text(b"MQTT") + b"\x04\xc0\x00\x00" + text(name) + text(b"a") + text(b"a")
        writer.write(bytes([0x10, len(login)]) + login)
        received = await reader.read(4)
        if received[3:] == b"\x00":
            writer.write(packet)
            while wanted not in received and (more := await asyncio.wait_for(reader.read(999), PATIENCE)):
                received += more
        writer.close()
        return wanted in received

    await until(f"{wanted} from MQTT", attempt)


class Tool:
    """Runs the commands of one migration."""

    def __init__(self, folder):
        self.flags = ["--state", os.path.join(folder, "migration"), "--yes", "--timeout", "20s", "--no-context"]

    async def spawn(self, *words):
        process = await asyncio.create_subprocess_exec(PROGRAM, "migrate", *words, *self.flags, stdout=subprocess.PIPE,
                                                       stderr=subprocess.STDOUT)
        processes.append(process)
        return process

    async def run(self, *words, status=0):
        process = await self.spawn(*words)
        output = (await asyncio.wait_for(process.communicate(), PATIENCE))[0].decode()
        assert process.returncode == status, (words, process.returncode, output)
        return output

    async def run_until(self, lines, *words):
        """Returns the process when it has printed one of the lines."""
        process = await self.spawn(*words)
        while line := (await asyncio.wait_for(process.stdout.readline(), PATIENCE)).decode():
            print(f"{time.strftime('%T')} {words[0]}: {line}", end="", flush=True)
            if line.startswith(lines):
                return process
        raise AssertionError(f"{words} ended with the status {await process.wait()}")

    async def move(self, *words):
        is_sampled = "commit" in OPTIONS and words[0] == "cutover"
        steps = STEPS if "kills" in OPTIONS else ["Comparing", "Committed"] if is_sampled else []
        for step in steps:
            process = await self.run_until((step, "Forwarding"), *words, "--max-pause", f"{PATIENCE}s")
            process.kill()
            await process.wait()
        return await self.run_until("Forwarding", *words, "--max-pause", f"{PATIENCE}s")


async def main(folder):
    old, new, tool = Side(SOURCE, "old", folder), Side(TARGET, "new", folder), Tool(folder)
    await asyncio.gather(old.connect(), new.connect())
    load, quiet = await populate(old, min(old.release, new.release))
    if "mqtt" in OPTIONS:
        await mqtt(old, b"device", b"\x82\x06\x00\x01\x00\x01t\x01", b"\x90\x03")
        await mqtt(old, b"sensor", b"\x32\x0b\x00\x01t\x00\x01queued", b"\x40\x02")
    publishers = [asyncio.create_task(load.publish(side)) for side in (old, new)]
    workers = [asyncio.create_task(load.work(side, *consumer)) for side in (old, new) for consumer in load.consumers]
    start = ["start", "--from", old.url, "--to", new.url, "--leaf", new.leaf]
    assert "linked" in await tool.run("start", "--from", old.url, "--to", old.url, "--leaf", old.leaf, status=8)

    following = await tool.run_until("The target is current", *start)
    await tool.run("finish", status=8)
    assert json.loads(await tool.run("status", "--json"))["is_running"]
    if "kills" in OPTIONS:
        await tool.run("cutover", "--max-pause", "1ms", status=6)
        await load.wait_for_acks(old)
        (await tool.run_until("Fencing", "cutover")).kill()
        await tool.run("rollback")
        assert not (await new.api("STREAM.NAMES"))["streams"]
        await load.wait_for_acks(old)
        (await tool.run_until("Estimated", *start)).kill()
        following = await tool.run_until("The target is current", *start)
    if "leaders" in OPTIONS:
        await asyncio.gather(old.kill_leader("ORDERS"), new.kill_leader("ORDERS"))
        await load.wait_for_acks(old)
    await old.api("STREAM.MSG.DELETE.GAPS", {"seq": 7})
    await old.api("STREAM.DELETE.NEVER")
    await old.api("STREAM.CREATE.NEVER", {"name": "NEVER", "subjects": ["never.again"], "no_ack": True})
    before = await picture(old, quiet)
    assert not load.acks_by_side["new"], "the target acknowledged before the cutover"

    forwarding = await tool.move("cutover")
    assert await following.wait() == 0
    await load.wait_for_acks(old, new)
    await compare(new, quiet, before)
    if TARGET.startswith("ours") or TARGET == "go":
        assert (await new.request("gaps", b"", {"Nats-Msg-Id": "id2"})).get("duplicate"), "the ID was forgotten"
    if "mqtt" in OPTIONS:
        await mqtt(new, b"device", b"", b"queued")
    await new.api("STREAM.CREATE.LATER", {"name": "LATER", "subjects": ["later"]})
    await new.request("later", b"created after the cutover", {"Nats-Msg-Id": "later"})
    await new.api("STREAM.MSG.DELETE.GAPS", {"seq": 6})
    quiet.append("LATER")
    before = await picture(new, quiet)

    returning = await tool.move("rollback", "--leaf", old.leaf)
    assert await forwarding.wait() == 0
    await load.wait_for_acks(old, new)
    await compare(old, quiet, before)
    load.is_publishing = False
    await asyncio.gather(*publishers)
    await tool.run("finish", "--delete-source")
    assert await returning.wait() == 0 and not (await new.api("STREAM.NAMES"))["streams"]
    await load.check(old)
    repeats = {" > ".join(key): sum(counts.values()) - len(counts) for key, counts in load.processed.items()}
    print(f"acknowledged: {dict(load.acks_by_side)}; no responders: {len(load.rejected)}; repeated deliveries: {repeats}")
    for worker in workers:
        worker.cancel()


async def run():
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        try:
            await main(folder)
        except BaseException:
            for name in sorted(name for name in os.listdir(folder) if name.endswith(".log")):
                with open(os.path.join(folder, name)) as log:
                    print(f"--- {name}\n{''.join(log.readlines()[-8:])}", end="")
            raise
        finally:
            for process in processes:
                if process.returncode is None:
                    process.kill()
            for process in processes:
                await process.wait() if isinstance(process, asyncio.subprocess.Process) else process.wait()


asyncio.run(run())
