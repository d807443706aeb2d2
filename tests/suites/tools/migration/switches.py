"""Moves a consumer with order by key whose oldest message is not delivered, so that nothing is pending.

    switches.py PROGRAM ours TARGET
"""

import asyncio
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, Side, Tool, run  # noqa: E402


async def main(workspace):
    old, new = Side(sys.argv[2], "old", workspace), Side(sys.argv[3], "new", workspace)
    await asyncio.gather(old.connect(), new.connect())
    tool, sides = Tool(workspace), ("--from", old.url, "--to", new.url, "--leaf", new.leaf)

    async def pull(side, stream):
        # A delivery has the subject of its message, so only an inbox of its own receives it.
        return await side.client.request(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.C", b"1", PATIENCE, old_style=True)

    # The first stream is followed. The second one has a name that MQTT uses, so it is copied as a backup.
    streams = {"S": "s", "$MQTT_S": "m"}
    for stream, prefix in streams.items():
        await old.api(f"STREAM.CREATE.{stream}", {"name": stream, "subjects": [f"{prefix}.*"]})
        config = {"durable_name": "C", "ack_policy": "explicit", "metadata": {"nats-rs.order_by": "subject"}}
        await old.api(f"CONSUMER.CREATE.{stream}.C", {"stream_name": stream, "config": config})
        for key, body in ("a", b"a1"), ("a", b"a2"), ("b", b"b1"):
            await old.request(f"{prefix}.{key}", body)
        for message in [await pull(old, stream), await pull(old, stream)]:
            await old.client.request(message.reply, timeout=PATIENCE)
        info = await old.api(f"CONSUMER.INFO.{stream}.C")
        assert (info["num_ack_pending"], info["delivered"]["stream_seq"], info["num_pending"]) == (0, 3, 1), info

    planner = Tool(workspace)
    planner.flags = ["--no-context"]
    plan = " ".join((await planner.run("plan", *sides, status=0 if sys.argv[3].startswith("ours") else 8)).split())
    if not sys.argv[3].startswith("ours"):
        for output in plan, await tool.run("start", *sides, status=8):
            assert "would ignore the consumer's nats-rs.order_by" in output, output
        assert await new.listed("STREAM.LIST", "streams") == []
        return
    assert "S > C (up to 2)" in plan, plan
    await tool.run_until("The target is current", "start", *sides)
    await tool.run_until("Forwarding", "cutover", "--max-pause", f"{PATIENCE}s")
    for stream in streams:
        assert (await pull(new, stream)).data == b"a2"
        assert "order_by" in (await new.api(f"CONSUMER.INFO.{stream}.C"))["nats_rs"]["active"]


asyncio.run(run(main))
