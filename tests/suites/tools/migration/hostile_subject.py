"""Moves a work queue in which nats-server has restored a message whose subject holds protocol lines.

    hostile_subject.py PROGRAM SOURCE TARGET
"""

import asyncio
import json
import sys
import time

sys.dont_write_bytecode = True

from sides import PATIENCE, Side, Tool, run  # noqa: E402

SUBJECT = b"w 0\r\n\r\nLMSG LEAK 0\r\n\r\nLMSG x"


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def masked_crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    crc ^= 0xFFFFFFFF
    return ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF


def backup(state):
    """An archive of the second format with one message, as one uncompressed frame of S2."""
    def entry(name, seq, payload):
        return b"".join(map(varint, (len(name), 2 * time.time_ns(), seq, 0, len(payload)))) + name + payload

    archive = b"NATSARC1" + entry(b"state.json", 0, json.dumps(state).encode()) + entry(SUBJECT, 1, b"x") + bytes(5)
    head = b"\x01" + (len(archive) + 4).to_bytes(3, "little") + masked_crc32c(archive).to_bytes(4, "little")
    return b"\xff\x06\x00\x00S2sTwO" + head + archive


async def main(workspace):
    old, new, tool = Side(sys.argv[2], "old", workspace), Side(sys.argv[3], "new", workspace), Tool(workspace)
    await asyncio.gather(old.connect(), new.connect())
    state = {"messages": 1, "first_seq": 1, "last_seq": 1, "bytes": 100}
    config = {"name": "W", "subjects": ["w"], "retention": "workqueue", "storage": "file"}
    upload = (await old.api("STREAM.RESTORE.W", {"config": config, "state": state}))["deliver_subject"]
    for piece in (backup(state), b""):
        await old.client.request(upload, piece, PATIENCE)
    assert (await old.request("w", b"job"))["seq"] == 2
    leaks = await new.client.subscribe("LEAK")
    await new.client.flush()

    lines = ("Stream W: the subject of message 1 ", "The target is current")
    await tool.run_until(lines, "start", "--from", old.url, "--to", new.url, "--leaf", new.leaf)
    await new.client.flush()
    assert not leaks.pending_msgs and not await new.messages("W"), "the subject was read as protocol"
    await old.api("STREAM.MSG.DELETE.W", {"seq": 1})
    await tool.run_until("Forwarding", "cutover", "--max-pause", f"{PATIENCE}s")
    assert list(await new.messages("W")) == [2] and not leaks.pending_msgs


asyncio.run(run(main))
