"""Counts the instructions and system calls of one operation on each of the main paths, and compares them with recorded figures.

    NATS_RS_BIN=target/long/nats-rs tests/bench/counts/run.py [PATH...]
    UPDATE_GOLDEN=1 ./tests/run long -- main_paths      records the figures

Times on a shared machine vary by more than most losses. These counts do not, because each load waits for one response before it sends
the next request. A figure is the difference between a run with the operations and one without, so it leaves out the start and the stop.
recorded.json has figures for each Cargo profile and processor. It needs Valgrind and strace.
"""

import ctypes
import json
import os
import pathlib
import platform
import re
import struct
import subprocess
import sys

sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TESTS), str(TESTS / "suites/mqtt")]

from loads import LOADS, Load  # noqa: E402
from support.programs import OURS, program, server_command  # noqa: E402
from support.server import JETSTREAM, Server, Workspace  # noqa: E402
from support.wait import wait_until  # noqa: E402

RECORDED = pathlib.Path(__file__).with_name("recorded.json")

# A figure may differ from the recorded one by this factor. Threads meet in another order in each run, which changes the calls of
# futex. A gain beyond the factor fails too: unless it is recorded, it would hide the next loss.
FACTORS = {"instructions": 1.1, "system_calls": 1.25}
# The same in a cluster, where timers and the size of batches matter more.
CLUSTER_FACTOR = 1.3
# So many system calls for each operation are noise.
SYSTEM_CALLS_NOISE = 0.02


def hide_auxiliary_vector() -> None:
    """Lets prctl(PR_GET_AUXV) fail in this process, as before Linux 6.4. Valgrind does not emulate it, so the server would get the
    address of a vDSO that Valgrind has removed."""
    prctl_number = {"x86_64": 157, "aarch64": 167}[platform.machine()]
    load, jump_if_equal, result = 0x20, 0x15, 0x06
    instructions = [
        (load, 0, 0, 0),  # the number of the call
        (jump_if_equal, 0, 3, prctl_number),
        (load, 0, 0, 16),  # its first argument
        (jump_if_equal, 0, 1, 0x41555856),  # PR_GET_AUXV
        (result, 0, 0, 0x0005_0016),  # EINVAL
        (result, 0, 0, 0x7FFF_0000),  # allowed
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *it) for it in instructions))
    libc = ctypes.CDLL(None)
    no_new_privileges, set_seccomp, filter_mode = 38, 22, 2
    assert libc.prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert libc.prctl(set_seccomp, filter_mode, struct.pack("HP", len(instructions), ctypes.addressof(code)), 0, 0) == 0


class CountedServer(Server):
    """A server under Cachegrind or strace, which write their totals when it ends."""

    def __init__(self, workspace: Workspace, name: str, kind: str):
        super().__init__(workspace, OURS, name)
        self.kind = kind
        self.totals = self.directory / "totals"

    def spawn(self, *flags: str) -> None:
        if self.kind == "instructions":
            tool = ["valgrind", "--quiet", "--tool=cachegrind", "--cache-sim=no", f"--cachegrind-out-file={self.totals}"]
        else:
            tool = ["strace", "-D", "-f", "-c", "-U", "calls,name", "-o", self.totals]
        with self.log_file.open("ab") as log:
            command = [*tool, *server_command(OURS), *flags, "-c", self.config_file]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=hide_auxiliary_vector)

    def total(self) -> int:
        pattern = r"^summary: (\d+)" if self.kind == "instructions" else r"^ *(\d+) total"
        return int(wait_until("the totals are written", lambda: re.search(pattern, self.totals.read_text(), re.M))[1])


def count(workspace: Workspace, load: Load, kind: str, operations: int) -> int:
    """Returns the total of all servers, from their start to their stop."""
    blocks = workspace.cluster_blocks(load.servers) if load.servers > 1 else [""]
    servers = [CountedServer(workspace, f"S{number}", kind) for number in range(load.servers)]
    for server, block in zip(servers, blocks):
        server.mqtt_port = workspace.reserve_port()
        server.configure(f'{JETSTREAM}\n{block}mqtt {{ listen: "127.0.0.1:{server.mqtt_port}" }}\n')
        server.start()
    if load.servers > 1:
        wait_until("the cluster has a leader", lambda: any(server.leads_all_peers() for server in servers))
    load.run(servers, operations)
    for server in servers:
        server.stop()
    return sum(server.total() for server in servers)


def problem(load: Load, kind: str, figure: float, recorded: float | None) -> str | None:
    if recorded is None:
        return "not recorded"
    factor = CLUSTER_FACTOR if load.servers > 1 else FACTORS[kind]
    noise = SYSTEM_CALLS_NOISE if kind == "system_calls" else 0
    if figure > recorded * factor + noise:
        return f"more than the recorded {recorded}"
    return f"less than the recorded {recorded}" if figure < recorded / factor - noise else None


def main() -> None:
    build = f"{pathlib.Path(program('NATS_RS_BIN')).parent.name} {platform.machine()}"
    builds = json.loads(RECORDED.read_text())
    recorded = builds.setdefault(build, {})
    is_recording = bool(os.environ.get("UPDATE_GOLDEN"))
    problems = 0
    for name in sys.argv[1:] or LOADS:
        load = LOADS[name]
        for kind in FACTORS:
            with Workspace() as loaded, Workspace() as idle:
                figure = (count(loaded, load, kind, load.operations) - count(idle, load, kind, 0)) / load.operations
                figure = round(figure) if kind == "instructions" else round(figure, 3)
                if is_recording:
                    recorded.setdefault(name, {})[kind] = figure
                    RECORDED.write_text(json.dumps(builds, indent=2, sort_keys=True) + "\n")
                found = problem(load, kind, figure, recorded.get(name, {}).get(kind))
                loaded.has_failed = idle.has_failed = found is not None
            problems += found is not None
            print(f"{name}: {figure} {kind.replace('_', ' ')}" + (f", {found}" if found else ""))
    if problems:
        sys.exit(f"{problems} figures differ from those of the build {build!r}. If that is intended, record them with UPDATE_GOLDEN=1")


if __name__ == "__main__":
    main()
