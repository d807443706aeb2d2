"""Namespaces and child cgroups in which a container engine runs without changing the machine.

A sandbox has no route to any other network. Its process 1 ends with a pipe from this script, and the kernel then
ends all others, so no process outlives the script.
"""

import contextlib
import ctypes
import io
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from support import server_logs
from support.wait import wait_until

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
NAMESPACES = ["--mount", "--net", "--ipc", "--pid", "--uts", "--cgroup"]
# The ID on the machine of root in a user namespace. It is above the ranges that useradd and systemd assign.
MAPPED_ROOT = 1_900_000_000
COMMAND_SECONDS_MAX = 900

SET_UP = """
mount -n -t proc proc /proc
mount -n -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
mount -t sysfs -o ro sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
for directory in /var/lib /var/log /var/cache /var/tmp /opt /etc/containers /etc/cni; do
  mkdir -p "own$directory"
  mount --bind "own$directory" "$directory"
done
ip link set lo up
"""


class UnavailableError(Exception):
    """The machine lacks or refuses something, so a part of the stage is skipped."""


def output(*command: object, **options: object) -> str:
    """Runs a command that must succeed."""
    words = list(map(str, command))
    done = subprocess.run(
        words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_SECONDS_MAX, **options
    )
    assert done.returncode == 0, f"{words[-1]}\nexits with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stdout.strip()


def require(*programs: str, path: str = PATH) -> None:
    if missing := [name for name in programs if not shutil.which(name, path=path)]:
        raise UnavailableError(f"it needs {', '.join(missing)}")


def own_cgroups() -> dict[str, Path]:
    """Returns the cgroup of this process in each hierarchy of version 1, by the controllers."""
    lines = (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())
    found = {names: Path(f"/sys/fs/cgroup/{names.removeprefix('name=')}{path}") for _, names, path in lines if names}
    if "memory" not in found:
        raise UnavailableError("it needs cgroup v1: with v2, limits in a child cgroup need a change of its parent")
    return found


def remove_cgroup(top: Path) -> None:
    def is_removed() -> bool:
        # A cgroup is busy until the kernel has released its last process.
        with contextlib.suppress(OSError):
            for directory, _, _ in os.walk(top, topdown=False):
                os.rmdir(directory)
        return not top.exists()

    wait_until(f"{top} is removed", is_removed)


def join_network(descriptor: int) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(descriptor, 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Sandbox(contextlib.ExitStack):
    """`root` is the ID on the machine of the sandbox's root. The programs in `tools/bin` are in its PATH."""

    def __init__(self, root: int = 0, tools: Path | None = None) -> None:
        super().__init__()
        self.root, self.tools = root, tools

    def __enter__(self) -> "Sandbox":
        if os.geteuid() != 0:
            raise UnavailableError("it needs root")
        parents = own_cgroups()
        require("unshare", "nsenter", "catatonit", "ip", "podman")
        try:
            # Not in TMPDIR, which the sandbox may hide or be unable to enter.
            self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="nats-rs-", dir="/tmp")))
            os.chown(self.directory, self.root, self.root)
            self.environment = {"PATH": f"{self.directory}/tools/bin:{PATH}", "HOME": str(self.directory)}
            self.cgroups = [self.create_cgroup(parent) for parent in parents.values()]
            self.create_namespaces()
            self.run(SET_UP)
            for names in parents:
                for name in names.removeprefix("name=").split(","):
                    self.run(f"cd /sys/fs/cgroup; mkdir {name}; mount -t cgroup -o {names} cgroup {name}")
            # They are private by now, so this shares them only with the containers.
            self.run("mount --make-rshared /")
        except (OSError, AssertionError) as error:
            self.close()
            reason = str(error).strip().splitlines()[-2:]
            raise UnavailableError(f"the machine refuses namespaces or child cgroups: {' '.join(reason)}") from error
        return self

    def create_cgroup(self, parent: Path) -> Path:
        child = parent / self.directory.name
        child.mkdir()
        self.callback(remove_cgroup, child)
        for name in "cpuset.cpus", "cpuset.mems":
            if (parent / name).exists():
                (child / name).write_text((parent / name).read_text())
        for path in child, *child.iterdir():
            os.chown(path, self.root, self.root)
        return child

    def in_cgroups(self, *command: str) -> list[str]:
        joins = "".join(f"echo $$ > '{cgroup}/cgroup.procs'; " for cgroup in self.cgroups)
        return ["sh", "-ec", joins + 'exec "$@"', "-", *command]

    def create_namespaces(self) -> None:
        namespaces = [*NAMESPACES, *(["--user"] if self.root else [])]
        command = ["unshare", *namespaces, "--fork", "catatonit", "--", "sh", "-c", "echo ready; exec cat"]
        if self.tools:
            # A mapped root may be unable to enter the checkout.
            (self.directory / "tools").mkdir()
            bind = f'mount -n --bind -r "$0" {self.directory}/tools; exec "$@"'
            command = ["unshare", "--mount", "sh", "-ec", bind, str(self.tools), *command]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        holder = self.enter_context(subprocess.Popen(self.in_cgroups(*command), env=self.environment, **pipes))
        line = holder.stdout.readline().decode()
        assert line == "ready\n", line or "unshare has ended"
        self.pid = int(Path(f"/proc/{holder.pid}/task/{holder.pid}/children").read_text())
        if self.root:
            for name in "uid_map", "gid_map":
                Path(f"/proc/{self.pid}/{name}").write_text(f"0 {self.root} 70000")
        self.entry = self.in_cgroups("nsenter", f"--target={self.pid}", *namespaces, "env", "-C", str(self.directory))

    def run(self, script: str) -> str:
        return output(*self.entry, "bash", "-ec", script, env=self.environment)

    def start(self, command: str) -> None:
        """Starts a program that runs until the sandbox ends, and logs to a file with its name."""
        words = command.split()
        self.run(f"{' '.join(words)} > {words[0]}.log 2>&1 &")

    def keep_logs(self, script: str) -> None:
        """Keeps what a script prints, also if it fails."""
        printed = self.run(f"set +e; exec 2>&1; {script}; true")
        if printed:
            server_logs.keep({"containers": io.BytesIO(printed.encode())})

    def write(self, name: str, text: str) -> None:
        (self.directory / name).write_text(text)

    @contextlib.contextmanager
    def network(self) -> Iterator[None]:
        """Moves this thread, and the threads that it starts, into the network of the sandbox."""
        with open("/proc/thread-self/ns/net") as outside, open(f"/proc/{self.pid}/ns/net") as inside:
            join_network(inside.fileno())
            try:
                yield
            finally:
                join_network(outside.fileno())
