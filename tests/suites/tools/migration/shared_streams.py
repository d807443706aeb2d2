"""Moves two accounts one after the other: B publishes into a stream of A through an import, and mirrors and sources it.

    shared_streams.py PROGRAM SOURCE TARGET
"""

import asyncio
import itertools
import sys

sys.dont_write_bytecode = True

from sides import PATIENCE, Passwords, Side, Tool, run, until  # noqa: E402

ACCESS = Passwords(
    A='exports: [{service: orders}, {service: "$JS.API.CONSUMER.>"}, {service: "$JS.FC.>"}, {stream: "to.b.>"}]',
    B='''imports: [{service: {account: A, subject: orders}}, {service: {account: A, subject: "$JS.FC.>"}},
         {service: {account: A, subject: "$JS.API.CONSUMER.>"}, to: "a.CONSUMER.>"}, {stream: {account: A, subject: "to.b.>"}}]''')


async def main(workspace):
    sides = Side(sys.argv[2], "old", workspace, ACCESS), Side(sys.argv[3], "new", workspace, ACCESS)
    old, new = [{account: await side.of(account).connect() for account in "AB"} for side in sides]
    origin, seqs = {"name": "ORDERS", "external": {"api": "a", "deliver": "to.b"}}, itertools.count(1)
    await old["A"].api("STREAM.CREATE.ORDERS", {"name": "ORDERS", "subjects": ["orders"]})
    await old["B"].api("STREAM.CREATE.ALL", {"name": "ALL", "sources": [origin]})
    await old["B"].api("STREAM.CREATE.MIRROR", {"name": "MIRROR", "mirror": origin})

    async def publish(side):
        for seq in itertools.islice(seqs, 3):
            assert (await side["B"].request("orders", str(seq).encode()))["seq"] == seq

    async def compare(side):
        orders = await side["A"].messages("ORDERS")
        assert not any("hdrs" in message for message in orders.values()), orders
        for stream in ("ALL", "MIRROR"):
            async def is_equal():
                copies = await side["B"].messages(stream)
                return [it["data"] for it in copies.values()] == [it["data"] for it in orders.values()]

            await until(f"each order once in {stream}", is_equal)

    await publish(old)
    await compare(old)
    for account in "AB":
        tool, target = Tool(workspace, account), new[account]
        await tool.run_until("The target is current", "start", "--from", old[account].url, "--to", target.url, "--leaf", target.leaf)
        await tool.run_until("Forwarding", "cutover", "--max-pause", f"{PATIENCE}s")
        await publish(old)
        await publish(new)
    await compare(new)


asyncio.run(run(main))
