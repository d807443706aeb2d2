"""The share of a server's CPU time that only one thread at a time can use, for docs/internals/threads.md.

    NATS_RS_BIN=target/release/nats-rs tests/.venv/bin/python tests/bench/cores.py BENCH [--write]

BENCH is the program of this directory, in a release build. The server needs its symbols, and `perf` the right
to sample the kernel. Use an idle machine: at a low rate, timers and syncs have larger shares.
"""

import argparse
import dataclasses
import functools
import os
import re
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from support.programs import OURS, program
from support.server import Server, Workspace
from support.wait import wait_until

PAGE = Path(__file__).resolve().parents[2] / "docs/internals/threads.md"
ONE, THREE, FAN_IN = "50 streams", "50 streams, three replicas", "Fan-in"
PUBLISHERS = 50
# The bench ends its loads after this time too.
SECONDS = 8
# With so many, a share of a sixteenth has a standard error of 0.8 percentage points.
SAMPLES_MIN = 1000
GROWS_WITH_CORES = re.compile(r"thread (network-|stream-|jsapi-|maintenance)")
SYSTEM_CALL = "entry_SYSCALL|el0_svc"

# The functions of a sample from the innermost on, and then "thread NAME".
Stack = list[str]


@dataclasses.dataclass
class Section:
    """Code that one thread at a time runs. The innermost function of a sample that matches a pattern decides."""

    name: str
    loads: list[str]
    # Patterns for the functions that hold the lock, or for their callers where they are inlined.
    holders: list[str]
    # What the holders call without the lock. If inlining removes one of these, the share only grows.
    unlocked: str | None = None

    def contains(self, stack: Stack) -> bool:
        holder = re.compile("|".join(self.holders))
        for function in stack:
            if holder.search(function):
                return True
            if self.unlocked and re.search(self.unlocked, function):
                return False
        return False


SECTIONS = [
    Section("writing and syncing the journal", [ONE], ["MessageJournal::commit$"]),
    Section("writing and syncing the Raft log", [THREE], ["LogWriter::write$"], "Condvar::"),
    Section(
        "the queue of the Raft log",
        [THREE],
        [
            "LogWriter::submit$",
            "LogWriter::write$",
            "LogWriter::serve$",
            "LogWriter as .*::run$",
            "::flush_and_write_log$",
        ],
        f"{SYSTEM_CALL}|EngineLog|Batch::|StreamOwner",
    ),
    Section(
        "the queue of the stream workers",
        [ONE, THREE],
        ["jetstream_server::pool::Pool::", "Shell::start_job$", "^thread stream-"],
        f"{SYSTEM_CALL}|Condvar::|stream_owner::|^<?(server_core|raft_node|store|jetstream|jetstream_node|jetstream_replica)::",
    ),
    Section(
        "the locks of timers, open files, buffers and the memory budget, together",
        [ONE, THREE],
        ["Timers::push$", "^<?disk::(open_files|buffers)::", "^memory_budget::"],
        "Condvar::",
    ),
    Section(
        "frames and writes for other servers, all connections together",
        [THREE],
        ["raft_node::link::Link::", "raft_node::link::Link as .*::run$", "CompressingLink.*::try_write$"],
    ),
    Section(
        "the queue of the subscriber",
        [FAN_IN],
        ["::deliver_run$", "::to_untraced_connection$", "::flush_locked$"],
        "SocketLink::",
    ),
    Section("writing to the subscriber", [FAN_IN], ["SocketLink::write_plain$"]),
]


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


@functools.cache
def plain_name(symbol: str) -> str:
    """Turns `<a::Pool<u8>>::push::<u8>` into `a::Pool::push`. The method of a trait keeps `<a::Pool as a::Trait>::`."""
    name, depth = "", 0
    for character in symbol.replace("->", "").replace("::<", "<"):
        # Only a bracket at the start encloses the type. The others enclose generic arguments.
        if character == "<" and name:
            depth += 1
        elif character == ">" and depth:
            depth -= 1
        elif not depth:
            name += character
    return re.sub(r"^<([^ >]*)>", r"\1", name)


def check_symbols() -> None:
    listed = output_of("nm", "--demangle", "--just-symbols", program("NATS_RS_BIN"))
    symbols = "\n".join(map(plain_name, listed.splitlines()))
    holders = {holder for section in SECTIONS for holder in section.holders if not holder.startswith("^thread ")}
    missing = [holder for holder in holders if not re.search(holder, symbols, re.MULTILINE)]
    assert not missing, f"the server has no symbols for {missing}; if they are inlined, name their callers in SECTIONS"


def stacks_in(report: str) -> Iterator[Stack]:
    for sample in report.strip().split("\n\n"):
        thread, *frames = sample.strip().splitlines()
        functions = [plain_name(frame.split(maxsplit=1)[1]) for frame in frames]
        if "do_exit" not in functions:
            yield [*functions, f"thread {thread.strip()}"]


def sample(servers: list[str], finish_load: Callable[[], object]) -> list[Stack]:
    """Samples until `finish_load` has ended the servers. Started under perf, they could have cut stacks."""
    # On the disk, the recording would delay the servers' syncs.
    with tempfile.TemporaryDirectory(dir="/dev/shm") as directory:
        data = Path(directory, "perf.data")
        record = [
            "perf",
            "record",
            "-q",
            "-N",
            "-e",
            "cpu-clock:uk",
            "-F",
            "999",
            "-m",
            "8M",
            "--call-graph",
            "dwarf,32768",
        ]
        with subprocess.Popen([*record, "-o", data, "-p", ",".join(servers)]) as perf:
            finish_load()
        assert perf.returncode == 0, "perf has failed"
        stacks = list(stacks_in(output_of("perf", "script", "-i", data, "--no-inline", "-F", "comm,ip,sym")))
    assert len(stacks) >= SAMPLES_MIN, f"only {len(stacks)} samples"
    cut = sum(not any("::" in function for function in stack) for stack in stacks)
    assert cut < len(stacks) / 50, f"{cut} of {len(stacks)} stacks have no function of the server"
    return stacks


def streams(bench: str, row: str, replicas: int) -> list[Stack]:
    with subprocess.Popen([bench, "--only", row, "--sides", "ours", "--rounds", "1", "--scale", "100"]) as load:
        process = Path(f"/proc/{load.pid}")
        # The publishers connect after the streams are created.
        wait_until(
            "the load begins", lambda: load.poll() is not None or len(list((process / "fd").iterdir())) > PUBLISHERS
        )
        servers = [child for each in process.glob("task/*/children") for child in each.read_text().split()]
        assert len(servers) == replicas, f"the bench has {len(servers)} servers"
        stacks = sample(servers, load.wait)
    assert load.returncode == 0, "the bench has failed"
    return stacks


def fan_in() -> list[Stack]:
    """Each publisher writes 200 messages of 128 bytes at a time, all for one subscriber."""
    block = b"PUB a 128\r\n%s\r\n" % (b"x" * 128) * 200
    delivered_bytes = len(block.replace(b"PUB a", b"MSG a 1")) * PUBLISHERS
    with Workspace() as workspace:
        server = Server(workspace, OURS)
        server.configure("")
        server.start()
        subscriber, *publishers = (server.nats() for _ in range(1 + PUBLISHERS))
        subscriber.transport.sendall(b"SUB a 1\r\nPING\r\n")
        assert b"PONG\r\n" in subscriber.file, "the server has closed the subscriber"

        def publish() -> None:
            end = time.monotonic() + SECONDS
            try:
                while time.monotonic() < end:
                    for publisher in publishers:
                        publisher.transport.sendall(block)
                    assert len(subscriber.file.read(delivered_bytes)) == delivered_bytes, (
                        "the server has closed the subscriber"
                    )
            finally:
                server.kill()

        return sample([str(server.process.pid)], publish)


def shares_of(load: str, stacks: list[Stack]) -> dict[str, float]:
    counts = {section.name: sum(map(section.contains, stacks)) for section in SECTIONS if load in section.loads}
    assert all(counts.values()), f"a section has no samples, so its functions may be inlined here: {counts}"
    threads = Counter(stack[-1] for stack in stacks if not GROWS_WITH_CORES.match(stack[-1]))
    print(f"{load}: {len(stacks)} samples; {dict(threads.most_common())}", flush=True)
    for name in {ONE: ["timers", "journal"], THREE: ["timers", "raft-log-0"], FAN_IN: []}[load]:
        counts[f"the thread `{name}`"] = threads.pop(f"thread {name}", 0)
    counts["the busiest other single thread"] = max(threads.values(), default=0)
    return {name: count / len(stacks) for name, count in counts.items()}


def table(loads: dict[str, dict[str, float]]) -> str:
    names = dict.fromkeys(
        [*(section.name for section in SECTIONS), *sorted(set().union(*loads.values()), reverse=True)]
    )
    rows = [["One thread at a time", *loads], ["---", *["--:"] * len(loads)]]
    rows += [[name, *(f"{100 * it[name]:.1f} %" if name in it else "" for it in loads.values())] for name in names]
    rows += [
        ["**predicted ceiling, in cores of a server**", *(f"**{1 / max(it.values()):.0f}**" for it in loads.values())]
    ]
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bench", metavar="BENCH")
    parser.add_argument("--write", action="store_true", help="also write the table to docs/internals/threads.md")
    chosen = parser.parse_args()
    check_symbols()
    # Polling would add to the whole, and so make each share look smaller.
    os.environ["NATS_RS_NO_POLLING"] = "1"
    loads = {
        ONE: shares_of(ONE, streams(chosen.bench, "daily.pub50.streams50", 1)),
        THREE: shares_of(THREE, streams(chosen.bench, "daily.r3.pub50.streams50", 3)),
        FAN_IN: shares_of(FAN_IN, fan_in()),
    }
    print(table(loads))
    if chosen.write:
        page, count = re.subn(
            r"(?s)(?<=<!-- cores: shares -->\n).*(?=<!-- cores: end -->)", f"\n{table(loads)}\n", PAGE.read_text()
        )
        assert count == 1, f"{PAGE} has no markers for the table"
        PAGE.write_text(page)


main()
