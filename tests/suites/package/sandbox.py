"""Runs programs in another root, as a container engine or a service manager would.

tests/suites/package/run provides the namespaces for mounts, the network and processes, so nothing here outlives it.
"""

import ctypes
import json
import os
import subprocess
import sys
import tempfile
import time
import urllib.request

LIBC = ctypes.CDLL(None, use_errno=True)
CLONE_NEWNS = 0x20000
PR_CAPBSET_DROP, PR_SET_NO_NEW_PRIVS = 24, 38
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
PATIENCE_SECONDS = 120

# The programs that were started in the background, whose logs a failure prints.
started = []


def fail(text):
    for process in started:
        print(f"--- {process.args}", *process.log().splitlines()[-15:], sep="\n", file=sys.stderr)
    sys.exit(f"{sys.argv[0]}: {text}")


def check(condition, text):
    if not condition:
        fail(text)


def wait_for(what, look):
    end = time.monotonic() + PATIENCE_SECONDS
    while not (found := look()):
        check(time.monotonic() < end, f"timed out waiting for {what}")
        time.sleep(0.05)
    return found


def monitor(port, path):
    """Returns the JSON of an endpoint; None unless it responds with status 200."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://127.0.0.1:{port}{path}", timeout=PATIENCE_SECONDS) as response:
            return json.load(response)
    except OSError:
        return None


def mount(*arguments):
    subprocess.run(["mount", "--no-mtab", *map(str, arguments)], check=True)


def enter(root, mounts, user, is_read_only):
    """Gives this process its own mounts and root. Each of `mounts` is a path inside, and the arguments that mount it.

    With `user`, a pair of IDs, the process loses all capabilities for good.
    """
    if LIBC.unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    for target, arguments in mounts:
        mount(*arguments, f"{root}{target}")
    if is_read_only:
        mount("-o", "remount,bind,ro", root)
    os.chroot(root)
    os.chdir("/")
    if user:
        for capability in range(64):
            LIBC.prctl(PR_CAPBSET_DROP, ctypes.c_ulong(capability), 0, 0, 0)
        os.setgroups([])
        os.setgid(user[1])
        os.setuid(user[0])
        LIBC.prctl(PR_SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, (1, 0, 0, 0)))


class Process(subprocess.Popen):
    """A program whose output goes to a file. `prepare` runs in the new process, before the program."""

    def __init__(self, command, prepare, environment=None):
        self.output = tempfile.NamedTemporaryFile()
        super().__init__(command, preexec_fn=prepare, env={"PATH": PATH, **(environment or {})},
                         stdin=subprocess.DEVNULL, stdout=self.output, stderr=self.output)
        started.append(self)

    def log(self):
        with open(self.output.name, errors="replace") as file:
            return file.read()

    def await_log(self, text):
        wait_for(f"{text!r} in the log", lambda: self.poll() is not None or text in self.log())
        check(text in self.log(), f"the program has ended without logging {text!r}")
        return self

    def expect_exit(self, status=0):
        """Waits for the end, and returns the output."""
        wait_for("the end of a program", lambda: self.poll() is not None)
        check(self.returncode == status, f"{self.args} exits with {self.returncode}, not {status}")
        started.remove(self)
        return self.log()
