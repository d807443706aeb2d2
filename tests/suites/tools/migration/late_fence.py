"""A cutover times out while the source has not yet carried out a fence. Servers do not keep the order of requests.

late_fence.py PROGRAM SOURCE TARGET
"""

import asyncio
import contextlib
import sys

sys.dont_write_bytecode = True

from sides import HOST, PATIENCE, Side, Tool, Workspace, run

DELAY_SECONDS = 3


class LateFence:
    """Relays the connections of the tool, and lets its later requests overtake a fence."""

    def __init__(self, server_port: int) -> None:
        self.server_port = server_port
        self.fence: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()

    async def serve(self, from_tool: asyncio.StreamReader, to_tool: asyncio.StreamWriter) -> None:
        from_server, to_server = await asyncio.open_connection(HOST, self.server_port)

        async def pass_responses() -> None:
            while data := await from_server.read(65536):
                to_tool.write(data)

        async def pass_requests() -> None:
            while operation := await from_tool.readline():
                if operation.startswith((b"PUB ", b"HPUB ")):
                    operation += await from_tool.readexactly(int(operation.split()[-1]) + 2)
                if b"STREAM.UPDATE.A " in operation and b"$MIGRATE.parked" in operation:
                    self.fence.set_result(operation)
                else:
                    to_server.write(operation)
            to_server.close()

        with contextlib.suppress(ConnectionError, asyncio.CancelledError):
            await asyncio.gather(pass_responses(), pass_requests())

    async def deliver(self, source: Side) -> None:
        line, _, rest = (await asyncio.wait_for(self.fence, PATIENCE)).partition(b"\r\n")
        _, subject, reply, *_ = line.decode().split()
        await asyncio.sleep(DELAY_SECONDS)
        response = await source.client.request(subject, rest[rest.index(b"{") : -2], PATIENCE)
        assert b'"error"' not in response.data, response
        await source.client.publish(reply, response.data)


async def main(workspace: Workspace) -> None:
    old, new = Side(sys.argv[2], "old", workspace), Side(sys.argv[3], "new", workspace)
    await asyncio.gather(old.connect(), new.connect())
    await old.api("STREAM.CREATE.A", {"name": "A"})
    relay = LateFence(old.servers[0].nats_port)
    port = workspace.reserve_port()
    await asyncio.start_server(relay.serve, HOST, port)
    url = old.url.replace(f":{relay.server_port}", f":{port}")
    tool = Tool(workspace)
    await tool.run_until("The target is current", "start", "--from", url, "--to", new.url, "--leaf", new.leaf)
    output, _ = await asyncio.gather(tool.run("cutover", "--max-pause", "500ms", status=6), relay.deliver(old))
    assert "the source serves again" in output, output
    subjects = (await old.api("STREAM.INFO.A"))["config"]["subjects"]
    assert subjects == ["A"], subjects


asyncio.run(run(main))
