"""A relay between a tool and a server, which makes something happen at a fixed point of a command.

relay = Relay(site, server.nats_port)
relay.after(site.advance, received=50_000)                   # a change
relay.after(relay.cut, sent=b"$JS.API.CONSUMER.LIST", nth=2)  # a broken connection
relay.after(relay.pause, sent=100_000)                       # silence, until `resume`
relay.after(lambda: relay.throttle(80_000), received=0)      # a slow line
"""

import contextlib
import dataclasses
import socket
import threading
import time
from collections.abc import Callable

from support.client import open_socket
from support.server import HOST, Workspace

PIECE_BYTES = 16 * 1024


@dataclasses.dataclass
class Trigger:
    action: Callable[[], object]
    is_from_tool: bool
    text: bytes | None
    remaining: int
    """Occurrences of `text`, or else bytes."""

    def find(self, earlier: bytes, data: bytes) -> int | None:
        """Counts `data`, which follows `earlier`. If the action is due, returns how many bytes pass before it."""
        if self.text is None:
            self.remaining -= len(data)
            return len(data) + self.remaining if self.remaining < 0 else None
        both = earlier + data
        start = max(0, len(earlier) - len(self.text) + 1)
        while (found := both.find(self.text, start)) >= 0:
            self.remaining -= 1
            if self.remaining == 0:
                return max(0, found - len(earlier))
            start = found + len(self.text)
        return None


class Relay:
    """Relays any number of connections to a port, and counts their bytes together."""

    def __init__(self, workspace: Workspace, server_port: int) -> None:
        self.server_port = server_port
        self.port = workspace.reserve_port()
        self.url = f"nats://{HOST}:{self.port}"
        self.sent_bytes = 0
        self.received_bytes = 0
        self._listener = socket.create_server((HOST, self.port))
        self._lock = threading.Lock()
        self._sockets: set[socket.socket] = set()
        self._triggers: list[Trigger] = []
        self._failures: list[Exception] = []
        self._bytes_per_second: int | None = None
        self._is_flowing = threading.Event()
        self._is_flowing.set()
        workspace.callback(self.close)
        threading.Thread(target=self._accept, daemon=True).start()

    def after(
        self,
        action: Callable[[], object],
        *,
        sent: int | bytes | None = None,
        received: int | bytes | None = None,
        nth: int = 1,
    ) -> None:
        """Calls `action` once, at a point in what the tool sends or receives from now on.

        The point is a number of bytes, or just before the `nth` occurrence of a text. Later bytes in that
        direction wait until the action returns.
        """
        [point] = [point for point in (sent, received) if point is not None]
        text, remaining = (point, nth) if isinstance(point, bytes) else (None, point)
        with self._lock:
            self._triggers.append(Trigger(action, sent is not None, text, remaining))

    def check(self) -> None:
        """Fails if an action has failed, or if its point was not reached."""
        if self._failures:
            raise self._failures[0]
        assert not self._triggers, f"the command has ended before {self._triggers}"

    def pause(self) -> None:
        self._is_flowing.clear()

    def resume(self) -> None:
        self._is_flowing.set()

    def throttle(self, bytes_per_second: int | None) -> None:
        """Limits each direction of each connection."""
        self._bytes_per_second = bytes_per_second

    def cut(self) -> None:
        """Breaks the current connections. The tool can connect again."""
        with self._lock:
            shut_down(*self._sockets)

    def close(self) -> None:
        """Breaks the current connections, and refuses new ones."""
        shut_down(self._listener)
        self._listener.close()
        self.cut()
        self.resume()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                tool, _ = self._listener.accept()
                threading.Thread(target=self._serve, args=(tool,), daemon=True).start()

    def _serve(self, tool: socket.socket) -> None:
        with contextlib.suppress(OSError), tool, open_socket(HOST, self.server_port) as server:
            server.settimeout(None)
            tool.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with self._lock:
                self._sockets |= {tool, server}
            upstream = threading.Thread(target=self._pump, args=(tool, server, True), daemon=True)
            upstream.start()
            self._pump(server, tool, False)
            upstream.join()
            with self._lock:
                self._sockets -= {tool, server}

    def _pump(self, source: socket.socket, target: socket.socket, is_from_tool: bool) -> None:
        earlier = b""
        try:
            while data := source.recv(PIECE_BYTES):
                passed = 0
                for offset, trigger in self._take_due(earlier, data, is_from_tool):
                    self._send(target, data[passed:offset])
                    passed = offset
                    try:
                        trigger.action()
                    except Exception as failure:
                        self._failures.append(failure)
                self._send(target, data[passed:])
                earlier = (earlier + data)[-PIECE_BYTES:]
            target.shutdown(socket.SHUT_WR)
        except OSError:
            shut_down(source, target)

    def _take_due(self, earlier: bytes, data: bytes, is_from_tool: bool) -> list[tuple[int, Trigger]]:
        due = []
        with self._lock:
            if is_from_tool:
                self.sent_bytes += len(data)
            else:
                self.received_bytes += len(data)
            for trigger in list(self._triggers):
                if trigger.is_from_tool == is_from_tool and (offset := trigger.find(earlier, data)) is not None:
                    self._triggers.remove(trigger)
                    due.append((offset, trigger))
        return sorted(due, key=lambda pair: pair[0])

    def _send(self, target: socket.socket, data: bytes) -> None:
        self._is_flowing.wait()
        if rate := self._bytes_per_second:
            time.sleep(len(data) / rate)
        target.sendall(data)


def shut_down(*sockets: socket.socket) -> None:
    for each in sockets:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)
