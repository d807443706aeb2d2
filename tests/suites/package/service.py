"""Runs a JetStream cluster with the commands and under the restrictions of the installed systemd unit.

    service.py ROOT

It does not start systemd, but applies the settings itself. A setting that it does not know fails the test.
"""

import ctypes
import errno
import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from sandbox import Process, check, enter, monitor, wait_for

APPLIED = """ExecStart ExecReload Environment KillSignal User Group UMask RuntimeDirectory LogsDirectory StateDirectory PrivateTmp
    ProtectSystem ProtectHome ProtectProc ProcSubset CapabilityBoundingSet AmbientCapabilities NoNewPrivileges
    RestrictAddressFamilies SystemCallFilter SystemCallErrorNumber MemoryDenyWriteExecute""".split()
# These concern systemd itself, or forbid what the filter, the read-only root and the lack of capabilities forbid too, or
# what the server has no code for: devices, System V IPC, namespaces and other users.
NOT_APPLIED = """Type EnvironmentFile KillMode TimeoutStopSec Restart RestartSec LimitNOFILE StateDirectoryMode
    LockPersonality PrivateDevices PrivateIPC PrivateUsers ProtectClock ProtectControlGroups ProtectHostname
    ProtectKernelLogs ProtectKernelModules ProtectKernelTunables InaccessiblePaths RemoveIPC RestrictNamespaces
    RestrictRealtime RestrictSUIDSGID SystemCallArchitectures""".split()
ADDRESS = "192.0.2.7"

root = Path(sys.argv[1])
work = Path(tempfile.mkdtemp(dir=root.parent))
unit = {}
section = (root / "usr/lib/systemd/system/nats-server.service").read_text().split("[Service]")[1].split("[Install]")[0]
for line in section.splitlines():
    if line and not line.startswith("#"):
        key, _, value = line.partition("=")
        check(key in APPLIED + NOT_APPLIED, f"the unit has {key}, which this test does not apply")
        unit.setdefault(key, []).append(value)
account = next(line for line in (root / "etc/passwd").read_text().splitlines() if line.startswith(unit["User"][0] + ":"))
user = tuple(map(int, account.split(":")[2:4]))


def system_calls(names):
    """Expands groups such as @system-service."""
    found = set()
    for name in names:
        if name.startswith("@"):
            listed = subprocess.run(["systemd-analyze", "syscall-filter", name], check=True, capture_output=True, text=True)
            found |= system_calls(line.strip() for line in listed.stdout.splitlines()[1:] if line.strip()[:1] not in "#")
        else:
            found.add(name)
    return found


class Comparison(ctypes.Structure):
    """libseccomp's struct scmp_arg_cmp."""

    EQUAL, MASKED_EQUAL = 4, 7
    _fields_ = [("argument", ctypes.c_uint), ("operator", ctypes.c_int), ("a", ctypes.c_uint64), ("b", ctypes.c_uint64)]


def build_filter():
    """Returns a function that installs the unit's filter of system calls."""
    if not shutil.which("systemd-analyze"):
        print("SKIPPED: the unit's filter of system calls: it needs systemd-analyze")
        check(not os.environ.get("CI"), "the test cannot run in CI")
        return lambda: None
    allowed = set()
    for line in unit["SystemCallFilter"]:
        calls = system_calls(line.lstrip("~").split())
        allowed = allowed - calls if line.startswith("~") else allowed | calls
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    allow, error = 0x7FFF0000, 0x50000
    context = ctypes.c_void_p(seccomp.seccomp_init(error | getattr(errno, unit["SystemCallErrorNumber"][0])))
    families = [getattr(socket, name) for name in unit["RestrictAddressFamilies"][0].split()]
    conditions = {"socket": [Comparison(0, Comparison.EQUAL, family, 0) for family in families]}
    if unit.get("MemoryDenyWriteExecute") == ["true"]:
        writable, executable = (Comparison(2, Comparison.MASKED_EQUAL, bit, 0) for bit in (2, 4))
        conditions |= {"mmap": [writable, executable], "mprotect": [executable]}
    for name in allowed:
        number = seccomp.seccomp_syscall_resolve_name(name.encode())
        for condition in conditions.get(name, [None]):
            seccomp.seccomp_rule_add_array(context, allow, number, int(bool(condition)), condition and ctypes.byref(condition))

    def install():
        if seccomp.seccomp_load(context) != 0:
            raise OSError("the filter cannot be installed")

    return install


install_filter = build_filter()


def run(number, command):
    """Starts a command of the service of server `number`, which has its own configuration and directories."""
    proc = f"hidepid={unit['ProtectProc'][0]}" + (",subset=pid" if unit.get("ProcSubset") == ["pid"] else "")
    mounts = [("/etc/nats-server.conf", ["--bind", "-r", work / f"{number}.conf"]), ("/proc", ["-t", "proc", "-o", proc, "proc"])]
    mounts += [(path, ["-t", "tmpfs", "-o", "ro,mode=0", "tmpfs"]) for path in ("/home", "/root")]
    mounts += [(path, ["-t", "tmpfs", "tmpfs"]) for path in ("/tmp", "/var/tmp")]
    for key, parent in ("StateDirectory", "var/lib"), ("LogsDirectory", "var/log"), ("RuntimeDirectory", "run"):
        own = work / f"{number}-{key}"
        for directory in own, root / parent / unit[key][0]:
            directory.mkdir(exist_ok=True)
        os.chown(own, *user)
        mounts.append((f"/{parent}/{unit[key][0]}", ["--bind", own]))

    def prepare():
        enter(root, mounts, user, unit["ProtectSystem"] == ["strict"])
        os.umask(int(unit["UMask"][0], 8))
        install_filter()

    return Process(shlex.split(command), prepare, dict(line.split("=") for line in unit["Environment"]))


def start(number):
    return run(number, unit["ExecStart"][0])


def await_cluster():
    for number in range(3):
        wait_for("a ready cluster", lambda: monitor(8230 + number, "/readyz"))


def tool(arguments):
    return run(0, f"nats-rs -s 127.0.0.1:4230 --timeout 60s {arguments}").expect_exit()


subprocess.run(["ip", "address", "add", f"{ADDRESS}/32", "dev", "lo"], check=True)
for number in range(3):
    # Without syncs, a server trusts its Raft log after a kill only if it can read the boot ID.
    (work / f"{number}.conf").write_text(f"""
        server_name: n{number}, port: {4230 + number}, http_port: {8230 + number}
        pid_file: /run/nats/pid, ports_file_dir: /run/nats
        jetstream {{ store_dir: /var/lib/nats, sync_interval: 2m }}
        cluster {{ name: c, port: {6230 + number}, routes: [{", ".join(f"nats://localhost:{6230 + n}" for n in range(3))}] }}
    """)
    (work / f"{number}.conf").chmod(0o644)
servers = [start(number) for number in range(3)]
await_cluster()

with socket.create_connection(("127.0.0.1", 4230)) as connection:
    urls = json.loads(connection.makefile().readline()[5:])["connect_urls"]
check(urls and all(url.startswith(f"{ADDRESS}:") for url in urls), f"the cluster advertises {urls}")
varz = monitor(8230, "/varz")
check(varz["mem"] > 0 and varz["jetstream"]["config"]["max_memory"] > 0, "the server does not know its memory")
tool("stream add S --subjects s --replicas 3")
tool("pub -J s kept")
await_cluster()

run(1, unit["ExecReload"][0].replace("$MAINPID", str(servers[1].pid))).expect_exit()
servers[1].await_log("Reloaded server configuration")

servers[2].kill()
servers[2].expect_exit(-signal.SIGKILL)
servers[2] = start(2).await_log("Server is ready")
await_cluster()
check("the machine restarted" not in servers[2].log(), "the server takes its own restart for one of the machine")
check("kept" in tool("stream get S 1"), "the message is lost")

for server in servers:
    server.send_signal(getattr(signal, unit["KillSignal"][0]))
for server in servers:
    log = server.expect_exit()
    check("not permitted" not in log and "Read-only" not in log and "denied" not in log, f"the unit forbids something:\n{log}")
    check("Entering lame duck mode" in log, "a clustered server stops without lame duck mode")

for config, name, is_lame_duck in (
    ("port: 4230", unit["KillSignal"][0], False),
    ("port: 4230", "SIGUSR2", True),
    ("port: 4230, gateway { name: g, port: 7230 }", unit["KillSignal"][0], True),
):
    (work / "0.conf").write_text(config)
    server = start(0).await_log("Server is ready")
    server.send_signal(getattr(signal, name))
    check(("Entering lame duck mode" in server.expect_exit()) == is_lame_duck, f"{name} has the wrong effect with {config}")

# The service gets a new /tmp at each start.
(work / "0.conf").write_text("port: 4230, jetstream {}")
shutil.rmtree(work / "0-StateDirectory")
server = start(0).await_log("Server is ready")
tool("stream add DEFAULT --subjects default")
tool("pub -J default kept")
server.send_signal(getattr(signal, unit["KillSignal"][0]))
check("Temporary storage directory" not in server.expect_exit(), "the server takes the state directory for a temporary one")
server = start(0).await_log("Server is ready")
check("kept" in tool("stream get DEFAULT 1"), "a restart deletes the default store")
server.send_signal(getattr(signal, unit["KillSignal"][0]))
server.expect_exit()
