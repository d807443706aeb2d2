"""Migrates an account between real servers and back while clients use both sides, and checks every acknowledgement.

    there_and_back.py PROGRAM SOURCE TARGET [OPTION...]

SOURCE and TARGET are `ours`, `go` or a release such as `2.12.8`, with `*3` for a cluster. The options are:

    kills     kill the command after each of its steps, and run it again
    commit    kill only the cutover, before and after its commit
    leaders   kill a leader of each cluster during the copy; with `kills`, also behind the fence and after the commit
    operator  use operator mode, TLS, and an account with limits; not with `mqtt`
    mqtt      move an MQTT session too
"""

import asyncio
import base64
import collections
import itertools
import json
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, SECOND, Operator, Passwords, Side, Tool, run, until  # noqa: E402

STEPS = ["Waiting until", "Creating the consumers", "Pausing the consumers", "Fencing", "Reading the final", "Comparing",
         "Checking the fence", "Committed", "Forwarding"]
SOURCE, TARGET, *OPTIONS = sys.argv[2:]
LIMIT = {"max_bytes": 30_000_000} if "operator" in OPTIONS else {}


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
            await asyncio.sleep(0.02 if "kills" in OPTIONS else 0.08)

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
        waiting = (await side.api("CONSUMER.INFO.ORDERS.absent"))["num_pending"]
        assert waiting == (await side.state("ORDERS"))["messages"] - 1, f"{waiting} messages wait for the absent worker"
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
        "FULL": {"subjects": ["full"], "max_bytes": 300},
        "AGING": {"subjects": ["aging"], "max_age": SECOND},
        "MIRROR": {"mirror": {"name": "ORDERS"}},
        "ALL": {"sources": [{"name": "ORDERS"}]},
    }
    quiet = {
        "GAPS": {"subjects": ["gaps"], "duplicate_window": 3600 * SECOND, "max_msg_size": 30_000},
        "SHAPED": {"subjects": ["shaped"], "subject_transform": {"src": ">", "dest": "in.>"}, "compression": "s2",
                   "republish": {"src": ">", "dest": "out.>"}, "deny_purge": True, "max_msgs": 5},
        "SEALED": {"subjects": ["sealed"]},
        "EMPTY": {"subjects": ["empty"], "first_seq": 1000},
        "NEVER": {"subjects": ["never"], "no_ack": True},
    }
    if release >= (2, 12):
        busy["COUNT"] = {"subjects": ["count"], "allow_msg_counter": True, "max_msgs_per_subject": 1}
        quiet["MEMORY"] = {"subjects": ["memory"], "storage": "memory", "allow_msg_ttl": True, "allow_atomic": True}
    if release >= (2, 15):
        busy["TIMER"] = {"subjects": ["timer", "tick"], "allow_msg_schedules": True, "allow_msg_ttl": True}
    for name, config in (busy | quiet).items():
        await side.api(f"STREAM.CREATE.{name}", {"name": name, "num_replicas": side.size, **LIMIT, **config})
    for subject in ["gaps", "sealed", "shaped"] + ["memory"] * ("MEMORY" in quiet):
        for number in range(9):
            await side.request(subject, b"x" * number * 999, {"Z": "1", "Nats-Msg-Id": f"id{number}", "A": "2"})
    await side.request("orders.0", b"old", {"Nats-Msg-Id": "old"})
    if "TIMER" in busy:
        schedule = {"Nats-Schedule": "@every 3s", "Nats-Schedule-Target": "tick", "Nats-Schedule-TTL": "4s"}
        assert "error" not in await side.request("timer", b"", schedule)
    for seq in (1, 4, 5, 9):
        await side.api("STREAM.MSG.DELETE.GAPS", {"seq": seq})
    await side.api("STREAM.UPDATE.SEALED", {"name": "SEALED", "num_replicas": side.size, "sealed": True, **LIMIT, **quiet["SEALED"]})
    consumers = {
        ("ORDERS", "all"): {}, ("ORDERS", "new"): {"deliver_policy": "new"}, ("ORDERS", "last"): {"deliver_policy": "last"},
        ("ORDERS", "time"): {"deliver_policy": "by_start_time", "opt_start_time": "2020-01-01T00:00:00Z"},
        ("ORDERS", "sequence"): {"deliver_policy": "by_start_sequence", "opt_start_seq": 2},
        ("ORDERS", "each"): {"deliver_policy": "last_per_subject", "filter_subject": "orders.*"},
        ("JOBS", "worker"): {}, ("EVENTS", "listener"): {},
    }
    paused = {("GAPS", "paused"): {"pause_until": "2100-01-01T00:00:00Z"}} if release >= (2, 11) else {}
    idle = {("GAPS", "idle"): {}, ("ORDERS", "absent"): {"deliver_policy": "new"}}
    for (stream, name), config in (consumers | paused | idle).items():
        config = {"durable_name": name, "ack_policy": "explicit", "ack_wait": 3 * SECOND, **config}
        await side.api(f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})
    subjects = ["orders.*", "$KV.B.*", "jobs", "events", "full", "aging"] + ["count"] * ("COUNT" in busy)
    return Load(subjects, list(consumers)), list(quiet)


async def picture(side, quiet):
    """All that must be the same on the side that serves."""
    found = {name: (await side.messages(name), (await side.state(name))["last_seq"]) for name in quiet}
    for info in await side.listed("STREAM.LIST", "streams"):
        config = {key: value for key, value in info["config"].items() if value and key not in ("num_replicas", "metadata")}
        if config["name"].startswith("$MQTT_") and SOURCE.startswith("2.10"):
            # Only nats-rs has it, and the plan names its loss.
            config.pop("allow_msg_ttl", None)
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
    if "the configuration of TIMER" in after:
        seq = (await side.state("TIMER"))["last_seq"]

        async def has_ticked():
            return (await side.state("TIMER"))["last_seq"] > seq

        await until("the next message of the schedule", has_ticked)


async def mqtt(side, name, packet, wanted):
    """Connects with a session that stays, sends a packet, and waits for bytes."""
    def text(value):
        return len(value).to_bytes(2, "big") + value

    async def attempt():
        reader, writer = await asyncio.open_connection("127.0.0.1", side.mqtt_ports[0])
        login = text(b"MQTT") + b"\x04\xc0\x00\x00" + text(name) + text(b"A") + text(b"A")
        writer.write(bytes([0x10, len(login)]) + login)
        received = await reader.read(4)
        if received[3:] == b"\x00":
            writer.write(packet)
            while wanted not in received and (more := await asyncio.wait_for(reader.read(999), PATIENCE)):
                received += more
        writer.close()
        return wanted in received

    await until(f"{wanted} from MQTT", attempt)


async def move(tool, sides, *words):
    """Runs a cutover or a rollback amid the chosen kills. Returns the process that forwards."""
    words = (*words, "--max-pause", f"{PATIENCE}s")
    is_sampled = "commit" in OPTIONS and words[0] == "cutover"
    for step in STEPS if "kills" in OPTIONS else ["Comparing", "Committed"] if is_sampled else []:
        process = await tool.run_until((step, "Forwarding"), *words)
        process.kill()
        await process.wait()
        if "leaders" in OPTIONS and step in ("Reading the final", "Committed"):
            await asyncio.gather(*(side.kill_leader("ORDERS") for side in sides))
    return await tool.run_until("Forwarding", *words)


async def main(workspace):
    access = Operator(workspace) if "operator" in OPTIONS else Passwords(A="")
    old, new = Side(SOURCE, "old", workspace, access), Side(TARGET, "new", workspace, access)
    tool = Tool(workspace, flags=access.flags)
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
        await new.wait_until_empty()
        await load.wait_for_acks(old)
        (await tool.run_until("Estimated", *start)).kill()
        following = await tool.run_until("The target is current", *start)
    if "leaders" in OPTIONS:
        await asyncio.gather(old.kill_leader("ORDERS"), new.kill_leader("ORDERS"))
        await load.wait_for_acks(old)
    await old.api("STREAM.MSG.DELETE.GAPS", {"seq": 7})
    await old.api("STREAM.DELETE.NEVER")
    await old.api("STREAM.CREATE.NEVER", {"name": "NEVER", "subjects": ["never.again"], "no_ack": True, **LIMIT})
    before = await picture(old, quiet)
    assert not load.acks_by_side["new"], "the target acknowledged before the cutover"

    forwarding = await move(tool, (old, new), "cutover")
    assert await following.wait() == 0
    await load.wait_for_acks(old, new)
    await compare(new, quiet, before)
    if TARGET.startswith("ours") or TARGET == "go":
        assert (await new.request("gaps", b"", {"Nats-Msg-Id": "id2"})).get("duplicate"), "the ID was forgotten"
    for consumer, policy in (("absent", "new"), ("last", "last")) if TARGET.startswith("ours") else ():
        assert (await new.api(f"CONSUMER.INFO.ORDERS.{consumer}"))["config"]["deliver_policy"] == policy, consumer
    if "mqtt" in OPTIONS:
        await mqtt(new, b"device", b"", b"queued")
    await new.api("STREAM.CREATE.LATER", {"name": "LATER", "subjects": ["later"], **LIMIT})
    await new.request("later", b"created after the cutover", {"Nats-Msg-Id": "later"})
    await new.api("STREAM.MSG.DELETE.GAPS", {"seq": 6})
    quiet.append("LATER")
    before = await picture(new, quiet)

    returning = await move(tool, (old, new), "rollback", "--leaf", old.leaf)
    assert await forwarding.wait() == 0
    await load.wait_for_acks(old, new)
    await compare(old, quiet, before)
    load.is_publishing = False
    await asyncio.gather(*publishers)
    await tool.run("finish", "--delete-source")
    assert await returning.wait() == 0, await returning.stdout.read()
    await new.wait_until_empty()
    await load.check(old)
    repeats = {" > ".join(key): sum(counts.values()) - len(counts) for key, counts in load.processed.items()}
    print(f"acknowledged: {dict(load.acks_by_side)}; no responders: {len(load.rejected)}; repeated deliveries: {repeats}")
    for worker in workers:
        worker.cancel()


asyncio.run(run(main))
