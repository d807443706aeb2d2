"""Lets an application that has not moved store and create things on the source, before the migration is finished.

left_behind.py PROGRAM SOURCE TARGET
"""

import asyncio
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, SECOND, Side, Tool, Workspace, run, until

# The stream MARKED also adds messages by itself.
CONFIGS = {
    "ORDERS": {"name": "ORDERS"},
    "MARKED": {"name": "MARKED", "allow_msg_ttl": True, "subject_delete_marker_ttl": 3600 * SECOND},
    "ALL": {"name": "ALL", "sources": [{"name": "ORDERS"}]},
    "QUIET": {"name": "QUIET"},
}


async def main(workspace: Workspace) -> None:
    old, new = Side(sys.argv[2], "old", workspace), Side(sys.argv[3], "new", workspace)
    await asyncio.gather(old.connect(), new.connect())
    tool = Tool(workspace)
    for name, config in CONFIGS.items():
        await old.api(f"STREAM.CREATE.{name}", config)
    await tool.run("start", "--from", old.url, "--to", new.url, "--leaf", new.leaf, "--no-follow")
    await tool.run("cutover", "--max-pause", f"{PATIENCE}s", "--forward-for", "1ms")

    for name in "ORDERS", "MARKED":
        await old.api(f"STREAM.UPDATE.{name}", CONFIGS[name])
        assert (await old.request(name))["seq"] == 1
    await old.api("STREAM.CREATE.LATE", {"name": "LATE"})
    await old.api("CONSUMER.CREATE.QUIET.late", {"stream_name": "QUIET", "config": {"durable_name": "late"}})

    async def is_sourced() -> int:
        return (await old.state("ALL"))["messages"]

    await until("ALL has the order", is_sourced)
    assert "lifted the fence of ORDERS, and the target lacks" in await tool.run(
        "cutover", "--forward-for", "1ms", status=9
    )
    for flags in (), ("--delete-source",):
        output = await tool.run("finish", *flags, status=8)
        for text in "ORDERS has stored", "MARKED has stored", "LATE is new", "QUIET > late is new":
            assert text in output, output
        assert "stream ALL" not in output, output
    assert (await old.state("ORDERS"))["messages"] == 1

    for name in "ORDERS", "MARKED", "LATE":
        await old.api(f"STREAM.DELETE.{name}")
    await old.api("CONSUMER.DELETE.QUIET.late")
    await old.api("STREAM.UPDATE.QUIET", CONFIGS["QUIET"])
    await tool.run("finish")
    assert "QUIET" not in (await old.api("STREAM.INFO.QUIET"))["config"]["subjects"], "the fence stays lifted"


asyncio.run(run(main))
