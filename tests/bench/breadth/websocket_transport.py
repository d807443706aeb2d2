"""The client's side of WebSocket (RFC 6455), with compression (RFC 7692), in the shape of a socket."""

import io
import socket
import zlib

BINARY_FINAL = 0x82
FINAL = 0x80
COMPRESSED = 0x40
MASKED = 0x80
MASK = b"\x35\x9a\x6c\xe1"
DEFLATE_TAIL = b"\0\0\xff\xff"


class WebSocket(io.RawIOBase):
    def __init__(self, transport: socket.socket, compresses: bool = False) -> None:
        self.transport = transport
        self.wire = transport.makefile("rb")
        self.compresses = compresses
        self.unread = memoryview(b"")
        self.wire_bytes = 0
        self.plain_bytes = 0
        lines = [
            "GET / HTTP/1.1",
            "Host: localhost",
            "Upgrade: websocket",
            "Connection: Upgrade",
            "Sec-WebSocket-Version: 13",
            "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
        ]
        if compresses:
            extension = "permessage-deflate; server_no_context_takeover; client_no_context_takeover"
            lines.append(f"Sec-WebSocket-Extensions: {extension}")
        transport.sendall("\r\n".join([*lines, "", ""]).encode())
        response = b""
        while line := self.wire.readline().strip():
            response += line
        assert b" 101 " in response and compresses == (b"permessage-deflate" in response), response

    def makefile(self, _mode: str, buffer_bytes: int) -> io.BufferedReader:
        return io.BufferedReader(self, buffer_bytes)

    def sendall(self, data: bytes) -> None:
        first = BINARY_FINAL
        if self.compresses:
            deflater = zlib.compressobj(1, wbits=-15)
            data = (deflater.compress(data) + deflater.flush(zlib.Z_SYNC_FLUSH)).removesuffix(DEFLATE_TAIL)
            first |= COMPRESSED
        size = len(data)
        if size < 126:
            length = bytes([MASKED | size])
        elif size < 65536:
            length = bytes([MASKED | 126]) + size.to_bytes(2, "big")
        else:
            length = bytes([MASKED | 127]) + size.to_bytes(8, "big")
        mask = (MASK * (size // 4 + 1))[:size]
        masked = int.from_bytes(data, "little") ^ int.from_bytes(mask, "little")
        self.transport.sendall(bytes([first]) + length + MASK + masked.to_bytes(size, "little"))

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: memoryview) -> int:
        while not self.unread:
            self.unread = memoryview(self._read_message())
        size = min(len(buffer), len(self.unread))
        buffer[:size] = self.unread[:size]
        self.unread = self.unread[size:]
        return size

    def close(self) -> None:
        self.wire.close()
        self.transport.close()
        super().close()

    def _read_message(self) -> bytes:
        flags = 0
        fragments = []
        while not flags & FINAL:
            first, size = self.wire.read(2)
            if size >= 126:
                size = int.from_bytes(self.wire.read(2 if size == 126 else 8), "big")
            flags |= first
            fragments.append(self.wire.read(size))
        data = b"".join(fragments)
        self.wire_bytes += len(data)
        if flags & COMPRESSED:
            data = zlib.decompressobj(-15).decompress(data + DEFLATE_TAIL)
        self.plain_bytes += len(data)
        return data
