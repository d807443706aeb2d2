"""Moves streams whose max_bytes together exceed the target's max_file_store, which no account can see.

    small_target.py PROGRAM SOURCE TARGET
"""

import asyncio
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, Side, Tool, run  # noqa: E402

NAMES = ("A", "B")


async def main(workspace):
    old, new = Side(sys.argv[2], "old", workspace), Side(sys.argv[3], "new", workspace, jetstream="max_file_store: 15MB")
    await asyncio.gather(old.connect(), new.connect())
    tool, cutover = Tool(workspace), ("cutover", "--max-pause", f"{PATIENCE}s")

    async def declare(verb, max_bytes):
        for name in NAMES:
            await old.api(f"STREAM.{verb}.{name}", {"name": name, "max_bytes": max_bytes})

    async def publish(side):
        return [(await side.request(name))["seq"] for name in NAMES]

    async def reserved():
        return [info["config"]["max_bytes"] for info in await new.listed("STREAM.LIST", "streams")]

    await declare("CREATE", 10_000_000)
    assert await publish(old) == [1, 1]
    await tool.run_until("The target is current", "start", "--from", old.url, "--to", new.url, "--leaf", new.leaf)
    output = await tool.run(*cutover, status=1)
    assert "insufficient storage" in output and "nothing has moved" in output, output
    assert await publish(old) == [2, 2]

    await declare("UPDATE", 7_000_000)
    await tool.run_until("The target is current", "start")
    assert await reserved() == [-1, -1], "a mirror has kept a limit"
    await tool.run_until("Forwarding", *cutover)
    assert await publish(new) == [3, 3] and await reserved() == [7_000_000, 7_000_000]


asyncio.run(run(main))
