"""Copies a stream in the pause that is so large that the target's replicas lag when its consumers are created.

    large_copy.py PROGRAM SOURCE TARGET
"""

import asyncio
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, Side, Tool, run  # noqa: E402

# A name that MQTT uses, so the stream is copied as a backup.
STREAM = "$MQTT_S"
BATCHES, BATCH = 100, 500


async def main(workspace):
    old, new = Side(sys.argv[2], "old", workspace), Side(sys.argv[3], "new", workspace)
    await asyncio.gather(old.connect(), new.connect())
    await old.api(f"STREAM.CREATE.{STREAM}", {"name": STREAM, "subjects": ["s.*"], "num_replicas": old.size})
    await old.request("s.first")
    for _ in range(BATCHES):
        for _ in range(BATCH - 1):
            await old.client.publish("s.bulk", b"x" * 100)
        await old.request("s.bulk")
    # Messages that nats-rs stores together have the same time, so this one is sent alone.
    last = (await old.request("s.bulk"))["seq"]
    time = (await old.api(f"STREAM.MSG.GET.{STREAM}", {"seq": last}))["message"]["time"]
    kinds = [({"deliver_policy": "last_per_subject", "filter_subject": "s.*"}, [1, last]),
             ({"deliver_policy": "by_start_time", "opt_start_time": time}, [last]),
             ({"deliver_policy": "by_start_sequence", "opt_start_seq": last}, [last]),
             ({"deliver_policy": "last"}, [last])]
    expected = {}
    # Each consumer may get another leader.
    for index, (config, seqs) in enumerate(kinds * 4):
        name = f"{config['deliver_policy']}{index}"
        config = {"durable_name": name, "ack_policy": "explicit", **config}
        await old.api(f"CONSUMER.CREATE.{STREAM}.{name}", {"stream_name": STREAM, "config": config})
        expected[name] = seqs

    tool = Tool(workspace)
    await tool.run("start", "--from", old.url, "--to", new.url, "--leaf", new.leaf, "--no-follow")
    await tool.run_until("Forwarding", "cutover", "--max-pause", f"{PATIENCE}s")
    found = {name: [(await new.pull(STREAM, name)).metadata.sequence.stream for _ in seqs] for name, seqs in expected.items()}
    assert found == expected, found


asyncio.run(run(main))
