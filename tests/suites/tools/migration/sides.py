"""The servers and the commands of a migration. The first argument of each script here is the program."""

import asyncio
import copy
import json
import os
import pathlib
import ssl
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3]))

import nats  # noqa: E402
from support.programs import GO, OURS  # noqa: E402
from support.server import HOST, Server, Workspace  # noqa: E402
from support.wait import PATIENCE_SECONDS as PATIENCE  # noqa: E402

SECOND = 1_000_000_000
PROGRAM = sys.argv[1]
SIDES = {"ours": OURS, "go": GO}
os.environ.setdefault("NATS_RS_BIN", PROGRAM)
# The commands that have been started.
processes = []


class Passwords:
    """Accounts in the configuration, with further settings. Each has a user whose name and password are its own name."""

    tls, flags, options = "", [], {}

    def __init__(self, **accounts):
        listed = [f"{name} {{ jetstream: enabled, users: [{{user: {name}, password: {name}}}], {more} }}"
                  for name, more in accounts.items()]
        self.config = f"accounts {{ {', '.join(listed)}, S {{ users: [{{user: S, password: S}}] }} }}, system_account: S"

    def login(self, account):
        return f"{account}:{account}@"


class Operator:
    """Operator mode with TLS. The account has limits, and its streams need max_bytes."""

    def __init__(self, workspace):
        folder = str(workspace.directory)

        def auth(words):
            environment = {"HOME": folder, "XDG_DATA_HOME": folder, "XDG_CONFIG_HOME": folder}
            return subprocess.check_output([os.path.abspath(PROGRAM), "auth", *words.split()], cwd=folder, env=environment, text=True)

        auth("operator add O")
        auth("account add A --bearer --jetstream --js-disk 2GB --js-memory 1GB --js-streams 20 --js-consumers 30 --js-stream-size-required")
        auth("user add tool A --credential tool.creds")
        auth("user add client A --bearer")
        self.config, jwt = auth("operator config --memory"), auth("user info client A --raw").strip().encode()
        server = os.path.abspath(os.path.join(os.path.dirname(__file__), "../cli/certificates/server"))
        self.tls = f'tls {{ cert_file: "{server}.pem", key_file: "{server}-key.pem", timeout: 50 }}'
        self.flags = ["--creds", os.path.join(folder, "tool.creds"), "--tlsca", f"{server}.pem"]
        self.options = {"tls": ssl.create_default_context(cafile=f"{server}.pem"), "user_jwt_cb": lambda: jwt,
                        "signature_cb": lambda _: b""}

    def login(self, _):
        return ""


async def until(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not (found := await condition()):
        assert time.monotonic() < deadline, f"gave up waiting for {what}"
        await asyncio.sleep(0.05)
    return found


class Side:
    """A server or a cluster, with a client."""

    def __init__(self, description, name, workspace, access=Passwords(A=""), jetstream=""):
        kind, _, size = description.partition("*")
        self.name = name
        self.access = access
        self.is_ours = kind == "ours"
        self.size = int(size or 1)
        self.release = (2, 15) if kind in SIDES else tuple(map(int, kind.split(".")[:2]))
        self.servers = [Server(workspace, SIDES.get(kind, kind), f"{name}{index}") for index in range(self.size)]
        self.mqtt_ports = [workspace.reserve_port() for _ in self.servers]
        leaf_ports = [workspace.reserve_port() for _ in self.servers]
        clusters = workspace.cluster_blocks(self.size, name) if self.size > 1 else [""]
        for server, mqtt_port, leaf_port, cluster in zip(self.servers, self.mqtt_ports, leaf_ports, clusters):
            server.configure(f"""
                leafnodes {{ listen: "{HOST}:{leaf_port}", {access.tls} }}
                mqtt {{ listen: "{HOST}:{mqtt_port}" }}
                jetstream {{ store_dir: "$STORE", {jetstream} }}
                {access.tls}
                {access.config}
                {cluster}""")
            server.spawn()
        self.url = self.urls("A")
        self.leaf = ",".join(f"nats://{HOST}:{port}" for port in leaf_ports)

    def of(self, account):
        """The same servers for another account."""
        side = copy.copy(self)
        side.url = self.urls(account)
        return side

    def urls(self, account):
        return ",".join(f"nats://{self.access.login(account)}{HOST}:{server.nats_port}" for server in self.servers)

    async def connect(self):
        async def ignore(_):
            pass

        self.client = await nats.connect(self.url.split(","), error_cb=ignore, max_reconnect_attempts=-1,
                                         reconnect_time_wait=0.05, connect_timeout=PATIENCE, **self.access.options)
        await self.api("STREAM.NAMES")
        return self

    async def request(self, subject, payload=b"", headers=None):
        """Repeats a request while a cluster has no leader for it."""
        async def attempt():
            try:
                wait = PATIENCE if self.size == 1 else 5
                response = json.loads((await self.client.request(subject, payload, wait, headers=headers)).data)
            except (nats.errors.NoRespondersError, nats.errors.TimeoutError):
                return None
            return None if response.get("error", {}).get("err_code") in (10005, 10008, 10118) else response

        return await until(f"a response to {subject} from {self.name}", attempt)

    async def api(self, path, body=None, may_fail=False):
        response = await self.request(f"$JS.API.{path}", json.dumps(body).encode() if body else b"")
        assert may_fail or "error" not in response, (self.name, path, response)
        return response

    async def listed(self, path, key):
        """A list that lacks nothing because of an election."""
        async def attempt():
            response = await self.api(path)
            return not response.get("missing") and response

        return (await until(f"a complete response to {path}", attempt))[key]

    async def wait_until_empty(self):
        """In a cluster, the meta leader lists the streams, and may apply a deletion after the stream's leader has confirmed it."""
        async def is_empty():
            if names := (await self.api("STREAM.NAMES"))["streams"]:
                print(f"{self.name} still lists {names}")
            return not names
        await until(f"the deletion of the streams of {self.name}", is_empty)

    async def state(self, stream):
        return (await self.api(f"STREAM.INFO.{stream}"))["state"]

    async def messages(self, stream):
        state = await self.state(stream)
        seqs, found = range(max(state["first_seq"], 1), state["last_seq"] + 1), {}
        for start in range(0, len(seqs), 200):
            gets = [self.api(f"STREAM.MSG.GET.{stream}", {"seq": seq}, True) for seq in seqs[start:start + 200]]
            found.update({got["message"]["seq"]: got["message"] for got in await asyncio.gather(*gets) if "message" in got})
        return found

    async def pull(self, stream, consumer):
        """Only a cluster of nats-servers gets several requests: it can overlook one while the consumer is being resumed."""
        seconds = int(PATIENCE) if self.is_ours or self.size == 1 else 2
        body = json.dumps({"batch": 1, "expires": seconds * SECOND}).encode()
        for _ in range(int(PATIENCE) // seconds):
            message = await self.client.request(f"$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}", body, PATIENCE, old_style=True)
            if message.reply:
                return message
        raise AssertionError(f"{stream} > {consumer} delivers nothing")

    async def kill_leader(self, stream):
        if self.size > 1:
            async def leader():
                return (await self.api(f"STREAM.INFO.{stream}"))["cluster"].get("leader")

            index = int((await until("a leader", leader))[-1])
            self.servers[index].kill()
            self.servers[index].spawn()


class Tool:
    """Runs the commands of one migration."""

    def __init__(self, workspace, account="A", flags=()):
        self.flags = ["--state", workspace.directory / account, "--yes", "--timeout", "20s", "--no-context", *flags]

    async def spawn(self, *words):
        process = await asyncio.create_subprocess_exec(PROGRAM, "migrate", *words, *self.flags, stdout=subprocess.PIPE,
                                                       stderr=subprocess.STDOUT)
        processes.append(process)
        return process

    async def run(self, *words, status=0):
        process = await self.spawn(*words)
        output = (await asyncio.wait_for(process.communicate(), PATIENCE))[0].decode()
        assert process.returncode == status, (words, process.returncode, output)
        return output

    async def run_until(self, lines, *words):
        """Returns the process when it has printed one of the lines."""
        process = await self.spawn(*words)
        while line := (await asyncio.wait_for(process.stdout.readline(), PATIENCE)).decode():
            print(f"{time.strftime('%T')} {words[0]}: {line}", end="", flush=True)
            if line.startswith(lines):
                return process
        raise AssertionError(f"{words} ended with the status {await process.wait()}")


async def run(main):
    """Calls `main` with a workspace, and ends all processes afterwards."""
    with Workspace() as workspace:
        try:
            await main(workspace)
        except BaseException:
            print(workspace.last_log_lines(), end="")
            raise
        finally:
            for process in processes:
                if process.returncode is None:
                    process.kill()
                await process.wait()
            # A client that reconnects can swallow a cancellation, and `asyncio.run` would wait for it for good.
            while tasks := asyncio.all_tasks() - {asyncio.current_task()}:
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks, timeout=0.1)
