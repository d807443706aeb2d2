"""What a load costs the servers, and how long a publisher beside it waits."""

import contextlib
import dataclasses
import multiprocessing
import resource
import signal
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from support.client import NatsClient
from support.server import HOST, Server, memory_bytes

QUIET_SECONDS = 0.02
QUIET_CORES = 0.05
# Servers with many Raft groups never become quiet.
SETTLING_SECONDS_MAX = 1
# The bystander misses up to this much of a stall. More publishes would add to the CPU time of the load.
BYSTANDER_PAUSE_SECONDS = 0.02
PERF_START_SECONDS = 1


@dataclasses.dataclass
class Measurement:
    """One load at one size on one kind of server. CPU time is the sum of all servers, memory that of the largest."""

    count: int
    cpu_seconds: float | None = None
    wall_seconds: float | None = None
    peak_bytes: int | None = None
    longest_wait_seconds: float | None = None
    raw_client_seconds: float | None = None
    command_cpu_seconds: float | None = None
    note: str = ""
    error: str = ""


def cpu_seconds(servers: Sequence[Server]) -> float:
    """Reads the clocks that clock_getcpuclockid(3) names on Linux. They count nanoseconds, and /proc only ticks."""
    return sum(time.clock_gettime(~process.pid << 3 | 2) for process in running(servers))


def cpu_seconds_of_ended_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def running(servers: Sequence[Server]) -> list[subprocess.Popen]:
    return [server.process for server in servers if server.process and server.process.returncode is None]


def settle(servers: Sequence[Server]) -> None:
    """Waits until the servers are quiet, so that work which they defer counts for the step that caused it."""
    deadline = time.monotonic() + SETTLING_SECONDS_MAX
    while time.monotonic() < deadline:
        before = cpu_seconds(servers)
        time.sleep(QUIET_SECONDS)
        if cpu_seconds(servers) - before < QUIET_CORES * QUIET_SECONDS:
            return


@contextlib.contextmanager
def measuring(servers: Sequence[Server], measurement: Measurement) -> Iterator[None]:
    """A server may start meanwhile, but none may stop."""
    settle(servers)
    for process in running(servers):
        # This resets the peak, see proc(5).
        Path(f"/proc/{process.pid}/clear_refs").write_text("5")
    cpu_before = cpu_seconds(servers)
    commands_before = cpu_seconds_of_ended_children()
    begin = time.monotonic()
    yield
    measurement.wall_seconds = time.monotonic() - begin
    settle(servers)
    measurement.cpu_seconds = cpu_seconds(servers) - cpu_before
    measurement.command_cpu_seconds = cpu_seconds_of_ended_children() - commands_before
    measurement.peak_bytes = max(memory_bytes(process, "VmHWM") for process in running(servers))


@contextlib.contextmanager
def profiling(servers: Sequence[Server], output: Path) -> Iterator[None]:
    pids = ",".join(str(process.pid) for process in running(servers))
    with subprocess.Popen(["perf", "record", "--quiet", "-e", "cpu-clock", "-g", "-o", output, "-p", pids]) as perf:
        time.sleep(PERF_START_SECONDS)
        try:
            yield
        finally:
            perf.send_signal(signal.SIGINT)


@contextlib.contextmanager
def bystander(port: int, subject: str, measurement: Measurement) -> Iterator[None]:
    """Publishes to a stream at a slow pace, and records the longest wait for an acknowledgement.

    The publisher is a process, because a thread would also wait for the interpreter.
    """
    ours, theirs = multiprocessing.Pipe()

    def publish() -> None:
        client = NatsClient(HOST, port)
        theirs.send("connected")
        longest = 0.0
        while True:
            begin = time.monotonic()
            response = client.request(subject, b"beside")
            assert b'"seq"' in response.payload and b'"error"' not in response.payload, response
            longest = max(longest, time.monotonic() - begin)
            if theirs.poll(BYSTANDER_PAUSE_SECONDS):
                theirs.send(longest)
                return

    process = multiprocessing.get_context("fork").Process(target=publish)
    process.start()
    theirs.close()
    try:
        ours.recv()
        yield
        ours.send("stop")
        measurement.longest_wait_seconds = ours.recv()
    finally:
        process.kill()
        process.join()
        ours.close()
