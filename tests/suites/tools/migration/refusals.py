"""Moves streams whose configurations or messages the target refuses, before the commit and after it.

    refusals.py PROGRAM SOURCE TARGET [full]

With `full`, the target only runs out of space, which takes half a minute to tell from a delay.
"""

import asyncio
import json
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, SECOND, Side, Tool, run  # noqa: E402


async def fill(workspace):
    old, new = Side(sys.argv[2], "old", workspace), Side(sys.argv[3], "new", workspace, jetstream="max_memory_store: 1MB")
    await asyncio.gather(old.connect(), new.connect())
    await old.api("STREAM.CREATE.BIG", {"name": "BIG", "storage": "memory"})
    for _ in range(5):
        await old.request("BIG", bytes(400_000))
    output = await Tool(workspace).run("start", "--from", old.url, "--to", new.url, "--leaf", new.leaf, status=1)
    assert f"stream BIG: message {(await new.state('BIG'))['last_seq'] + 1} cannot be copied" in output, output


async def main(workspace):
    old = Side(sys.argv[2], "old", workspace)
    new = Side(sys.argv[3], "new", workspace, jetstream='limits { duplicate_window: "5m" }')
    await asyncio.gather(old.connect(), new.connect())
    tool, sides = Tool(workspace), ("--from", old.url, "--to", new.url, "--leaf", new.leaf)

    async def declare(verb, name, **more):
        await old.api(f"STREAM.{verb}.{name}", {"name": name, "subjects": [name], **more})

    # A server would refuse ALL now, beside its origin.
    await declare("CREATE", "ORDERS", max_msg_size=1000)
    await declare("CREATE", "ALL", max_msg_size=1000, sources=[{"name": "ORDERS"}])
    await declare("UPDATE", "ORDERS", max_msg_size=2000)
    await old.request("ORDERS")
    await declare("CREATE", "FILES", duplicate_window=600 * SECOND)
    output = await tool.run("start", *sides, status=8)
    assert "stream FILES: the target refuses it: duplicates window" in output, output

    # The header of a source makes the message larger than max_payload.
    await declare("UPDATE", "FILES")
    await old.request("FILES", bytes(old.client.max_payload))
    await declare("CREATE", "ARCHIVE", sources=[{"name": "FILES"}])
    output = await tool.run("start", *sides, status=1)
    assert "stream ARCHIVE: message 1 cannot be copied" in output and "max_payload" in output, output
    for name in "ARCHIVE", "FILES":
        await old.api(f"STREAM.DELETE.{name}")
    await tool.run("start", "--no-follow")

    # This is what a cutover leaves that has committed, and then activated the origin first.
    path = workspace.directory / "A" / "state.json"
    state = json.loads(path.read_text())
    worker = {"durable_name": "worker", "ack_policy": "explicit"}
    state["streams"] = {name: {**state["streams"][name], "final_seq": 1} for name in ("ORDERS", "ALL")}
    state["streams"]["ORDERS"]["consumers"]["worker"] = worker
    state.pop("mappings", None)
    path.write_text(json.dumps({**state, "phase": "committed"}))
    held = {**worker, "pause_until": "2200-01-01T00:00:00Z"}
    await new.api("CONSUMER.CREATE.ORDERS.worker", {"stream_name": "ORDERS", "config": held})
    await new.api("STREAM.UPDATE.ORDERS", state["streams"]["ORDERS"]["wanted"])

    forwarding = await tool.run_until("Forwarding", "cutover")
    assert (await old.request("ORDERS"))["seq"] == 2
    assert not (await new.api("CONSUMER.INFO.ORDERS.worker")).get("paused")
    assert "not active on the target" in await tool.run("status")
    await tool.run_until("Forwarding", "rollback", "--leaf", old.leaf, "--max-pause", f"{PATIENCE}s")
    assert await forwarding.wait() == 1 and b"stream ALL: " in await forwarding.stdout.read()
    assert (await old.request("ORDERS"))["seq"] == 3 and (await new.request("ALL"))["stream"] == "ALL"
    assert (await old.api("STREAM.INFO.ALL"))["config"]["max_msg_size"] == 1000
    await tool.run("finish", "--delete-source")
    await new.wait_until_empty()


asyncio.run(run(fill if sys.argv[4:] else main))
