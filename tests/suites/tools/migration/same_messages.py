"""Moves an account with subject mappings, and consumers that have acknowledged nothing, and rolls it back.

    same_messages.py PROGRAM SOURCE TARGET [back]

Without `back`, the rollback only shows its plan.
"""

import asyncio
import json
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, SECOND, Passwords, Side, Tool, run, until  # noqa: E402

ACCESS = Passwords(A='mappings { "e.>": "e.v1.>", a: b, b: c, w: [{dest: x, weight: 50}] }')
# The first stream is followed. The second one has a name that MQTT uses, so it is copied as a backup.
STREAMS = {"S": "s", "$MQTT_S": "m"}


async def take_all(side, stream, consumer, count):
    """Returns the sequences of a consumer's messages, of which there must be no more."""
    seqs = [(await side.pull(stream, consumer)).metadata.sequence.stream for _ in range(count)]
    assert not (await side.api(f"CONSUMER.INFO.{stream}.{consumer}"))["num_pending"], (stream, consumer, seqs)
    return seqs


async def add_consumers(side, stream, prefix):
    """Returns what each consumer has not acknowledged."""
    async def add(name, policy, **more):
        config = {"durable_name": name, "ack_policy": "explicit", "ack_wait": 3600 * SECOND, "deliver_policy": policy, **more}
        await side.api(f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})

    async def publish(keys):
        for key in keys:
            await side.request(f"{prefix}.{key}")

    await side.api(f"STREAM.CREATE.{stream}", {"name": stream, "subjects": [f"{prefix}.*"], "num_replicas": side.size})
    await publish("aabbbbbb")
    time = (await side.api(f"STREAM.MSG.GET.{stream}", {"seq": 7}))["message"]["time"]
    await add("last", "last")
    await add("repeated", "last")
    await add("filtered", "last", filter_subject=f"{prefix}.a")
    await add("new", "new")
    await add("sequence", "by_start_sequence", opt_start_seq=6)
    await add("time", "by_start_time", opt_start_time=time)
    await add("each", "last_per_subject", filter_subjects=[f"{prefix}.a", f"{prefix}.b"])
    await add("replaced", "last_per_subject", filter_subjects=[f"{prefix}.b", f"{prefix}.c"])
    await publish("cc")
    expected = {"last": [8, 9, 10], "repeated": [8, 9, 10], "filtered": [2], "new": [9, 10], "sequence": [6, 7, 8, 9, 10],
                "time": [7, 8, 9, 10], "each": [2, 8], "replaced": [8, 9, 10]}
    for _ in range(3):
        await side.client.request((await side.pull(stream, "repeated")).reply, b"-NAK", PATIENCE)
    for name in [*expected, "last"]:
        await side.pull(stream, name)
    return expected


async def check_forwarding(left, serving):
    for published, stored in ("e.login", "e.v1.login"), ("e.v1.x", "e.v1.v1.x"), ("a", "b"), ("b", "c"):
        ack = await left.request(published)
        assert (await serving.api(f"STREAM.MSG.GET.{ack['stream']}", {"seq": ack["seq"]}))["message"]["subject"] == stored


async def main(workspace):
    old, new = Side(sys.argv[2], "old", workspace, ACCESS), Side(sys.argv[3], "new", workspace, ACCESS)
    await asyncio.gather(old.connect(), new.connect())
    tool, pause = Tool(workspace), ("--max-pause", f"{PATIENCE}s")
    expected = await asyncio.gather(*(add_consumers(old, *stream) for stream in STREAMS.items()))
    for name, subjects in ("EVENTS", ["e.v1.>", "b", "w"]), ("OTHER", ["c"]):
        await old.api(f"STREAM.CREATE.{name}", {"name": name, "subjects": subjects})

    output = await tool.run("start", "--from", old.url, "--to", new.url, "--leaf", new.leaf, "--no-follow")
    assert "has moved.\n    EVENTS\n" in output, output
    forwarding = await tool.run_until("Forwarding", "cutover", *pause)
    for stream, consumers in zip(STREAMS, expected):
        found = {name: await take_all(new, stream, name, len(seqs)) for name, seqs in consumers.items()}
        assert found == consumers, (stream, found)
    await check_forwarding(old, new)

    async def is_rejected():
        await old.client.publish("w")
        await old.client.flush()
        return warning.done()

    warning = asyncio.create_task(forwarding.stdout.readline())
    await until("the warning of a mapping with weights", is_rejected)
    assert b"a mapping could change w" in warning.result(), warning.result()
    if len(sys.argv) > 4:
        await tool.run_until("Forwarding", "rollback", "--leaf", old.leaf, *pause)
        await check_forwarding(new, old)
        return
    asking = Tool(workspace)
    asking.flags.remove("--yes")
    output = await asking.run("rollback", "--leaf", old.leaf, "--no-input", status=8)
    assert "S > each" in output and json.loads(await tool.run("status", "--json"))["is_running"], output


asyncio.run(run(main))
