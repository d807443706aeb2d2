"""Runs the scenarios of the official clients on our server, and in a soak on nats-server: the same outcome is expected of each.

    NATS_RS_BIN=… ASYNC_NATS_RUNNER=… tests/suites/interop/run.py [--client NAME]... [--replicated] [SCENARIO]...

NATS_SERVER, NODE and NPM name other programs than those of tests/.venv and the PATH.

What is expected stands in scenarios.py and websocket.py, what each client does in its own folder. Where `clients.SCENARIO` stands in docs/reference/differences-reference.md,
nats-server must come to something else. A client is one process (the runner), which is told line by line, as
JSON, which scenario to run on which server; see nats_py/runner.py. A scenario that fails on nats-server is a fault of the scenario, and
fails too.

A sample gives each scenario to one client, and to one more over WebSocket, unless clients or scenarios are named.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import queue
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import zlib

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

import nkeys  # noqa: E402
import replicated  # noqa: E402
import trustme  # noqa: E402
import websocket  # noqa: E402
from scenarios import EXCEPTIONS, LANGUAGES, SCENARIOS  # noqa: E402
from server import ScenarioServer  # noqa: E402
from support.programs import GO, OURS, ROOT, node_environment, program, server_command  # noqa: E402
from support.server import HOST, Workspace  # noqa: E402
from support.size import is_long, size  # noqa: E402
from support.skip import can_run  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
# How long a runner may be silent; a scenario ends itself before.
SILENCE_MAX_SECONDS = 90
ALL_SCENARIOS = {**SCENARIOS, **websocket.BROWSER}
ALL_CLIENTS = [*LANGUAGES, *websocket.CLIENTS]


class Runner:
    """The process in which a client's scenarios run."""

    def __init__(self, command, environment=None):
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment)
        self.lines = queue.Queue()
        threading.Thread(target=self.read, daemon=True).start()
        self.scenarios = set(self.next()["scenarios"])

    def read(self):
        for line in self.process.stdout:
            self.lines.put(line)
        self.lines.put(None)

    def next(self):
        try:
            line = self.lines.get(timeout=SILENCE_MAX_SECONDS)
        except queue.Empty:
            raise SystemExit(f"tests/suites/interop: {self.process.args} has been silent for {SILENCE_MAX_SECONDS} s") from None
        if line is None:
            raise SystemExit(f"tests/suites/interop: {self.process.args} ended with status {self.process.wait()}")
        return json.loads(line)

    def say(self, line):
        self.process.stdin.write(json.dumps(line) + "\n")
        self.process.stdin.flush()

    def run(self, scenario, server, request):
        """Runs one scenario, and does to the server what it asks for; gives its outcome, or its error as text."""
        self.say({"scenario": scenario, "port": server.port, **request})
        while True:
            line = self.next()
            if "do" in line:
                self.say({"done": server.do(line)})
            else:
                return line.get("outcome", line.get("error"))

    def close(self):
        self.process.stdin.close()
        self.process.wait()


def make_certificates(folder):
    """An authority, a server and two clients of it, and a stranger's authority with its own client."""
    authority, other = trustme.CA(), trustme.CA()
    authority.cert_pem.write_to_path(folder / "ca.pem")
    other.cert_pem.write_to_path(folder / "other.pem")
    for name, issuer, identities in [
        ("server", authority, ["localhost", "127.0.0.1"]),
        ("client", authority, ["client@example.com"]),
        ("stranger", other, ["client@example.com"]),
    ]:
        certificate = issuer.issue_cert(*identities)
        (folder / f"{name}.pem").write_bytes(b"".join(pem.bytes() for pem in certificate.cert_chain_pems))
        certificate.private_key_pem.write_to_path(folder / f"{name}.key")


def make_seed():
    return nkeys.encode_seed(os.urandom(32), nkeys.PREFIX_BYTE_USER).decode()


def runner(client):
    """Starts a client's process."""
    if client == "nats-py":
        return Runner([sys.executable, "-B", str(HERE / "nats_py" / "runner.py")])
    if client == "async-nats":
        return Runner([program("ASYNC_NATS_RUNNER")])
    environment = node_environment(HERE / "transport_node") | {"NODE": program("NODE")}
    if client == "chromium":
        return Runner([sys.executable, str(HERE / "browser" / "runner.py"), shutil.which("chromium")], environment)
    return Runner([program("NODE"), str(HERE / "transport_node" / "runner.mjs")], environment)


def outcome_of(client, scenario, side, server_class, folder, over_websocket):
    seed = make_seed()
    request = {"certificates": str(folder), "seed": seed, "stranger_seed": make_seed()}
    request |= {"is_long": is_long(), "is_ours": side == OURS}
    config = ALL_SCENARIOS[scenario][0]
    with Workspace() as workspace:
        if over_websocket:
            port = workspace.reserve_port()
            config = websocket.block(scenario, port) + config
            request["websocket"] = f"ws://{HOST}:{port}"
        config = config.replace("$NKEY", nkeys.from_seed(seed.encode()).public_key.decode())
        server = server_class(workspace, side, config.replace("$CERTIFICATES", str(folder)))
        server.start()
        return client.run(scenario, server, request)


def expectation(client, scenario):
    """What is expected, as JSON."""
    return json.loads(json.dumps(ALL_SCENARIOS[scenario][1]).replace("$LANGUAGE", LANGUAGES.get(client, "")))


def meant_differences():
    """The scenarios in which nats-server differs from what is expected of ours, as docs/reference/differences-reference.md lists them."""
    ids = re.findall(r"^\| `clients\.([^`]+)` \|", (ROOT / "docs/reference/differences-reference.md").read_text(), re.MULTILINE)
    for scenario in ids:
        if scenario not in SCENARIOS:
            sys.exit(f"tests/suites/interop: differences-reference.md names clients.{scenario}, which is no scenario")
    return ids


def scenarios_of(name):
    if name in websocket.CLIENTS:
        return set(websocket.CLIENTS[name][1])
    return set(SCENARIOS) - {scenario for client, scenario in EXCEPTIONS if client == name}


def share_of(name):
    """Returns the scenarios of a client in a sample. Their names decide, so a new scenario moves no other."""
    group = websocket.CLIENTS if name in websocket.CLIENTS else LANGUAGES

    def client_of(scenario):
        able = [client for client in group if scenario in scenarios_of(client)]
        return able[zlib.crc32(scenario.encode()) % len(able)]

    return [scenario for scenario in ALL_SCENARIOS if scenario in scenarios_of(name) and client_of(scenario) == name]


def run_client(name, scenarios, servers, folder, differences):
    """Runs a client's scenarios on both servers; returns whether each has passed."""
    client, repeated = websocket.CLIENTS.get(name, (name, []))
    process = runner(client)
    needed = scenarios_of(name)
    lacks, has = sorted(needed - process.scenarios), [] if repeated else sorted(process.scenarios - needed)
    if lacks or has:
        raise SystemExit(f"tests/suites/interop: {name} lacks the scenarios {lacks}, and has {has}, which it isn't asked for")
    results = []
    for scenario in [scenario for scenario in scenarios if scenario in needed]:
        begin, expected = time.monotonic(), expectation(name, scenario)

        def wrong_outcomes(sides):
            got = {side: outcome_of(process, scenario, side, servers[side], folder, bool(repeated)) for side in sides}
            may_differ = {side: side == GO and scenario in differences for side in sides}
            return {side: outcome for side, outcome in got.items() if (outcome == expected) == may_differ[side]}

        wrong = wrong_outcomes(servers)
        # Some key-value scenarios depend on the order of nats-server's goroutines. A failure of nats-rs always stands.
        if list(wrong) == [GO] and not wrong_outcomes(wrong):
            print(f"      {name}: {scenario} passed on nats-server when it ran again; at first: {wrong}", flush=True)
            wrong = {}
        results.append(not wrong)
        report(name, scenario, expected, wrong, time.monotonic() - begin)
    process.close()
    return results


def report(client, scenario, expected, wrong, seconds):
    lines = [f"{'FAIL' if wrong else 'ok  '}  {client}: {scenario.replace('_', ' ')} ({seconds:.1f} s)"]
    if wrong:
        lines.append(f"  expected:    {expected}")
        lines += [f"  {side + ':':12} {outcome}" for side, outcome in wrong.items()]
    print("\n".join(lines), flush=True)


def arguments():
    parser = argparse.ArgumentParser(description="Runs the scenarios of the official clients on nats-server and on ours.")
    parser.add_argument("--client", action="append", choices=ALL_CLIENTS, help="only this client")
    parser.add_argument("--replicated", action="store_true", help="the JetStream scenarios with three replicas, on nats-rs alone")
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help="only these scenarios")
    asked = parser.parse_args()
    for scenario in asked.scenarios:
        if scenario not in ALL_SCENARIOS:
            parser.error(f"there is no scenario {scenario}")
    return asked


def main():
    asked = arguments()
    # On nats-server, the scenarios only check themselves.
    servers = {GO: ScenarioServer, OURS: ScenarioServer} if size(False, False, True) else {OURS: ScenarioServer}
    if asked.replicated:
        servers = {OURS: replicated.ReplicatedServer}
        ALL_SCENARIOS.update({name: (ALL_SCENARIOS[name][0], outcome) for name, outcome in replicated.OUTCOMES.items()})
        asked.client, asked.scenarios = asked.client or list(LANGUAGES), asked.scenarios or replicated.SCENARIOS
    for side in servers:
        server_command(side)
    clients, differences = asked.client or ALL_CLIENTS, meant_differences()
    clients = [client for client in clients if client != "chromium" or can_run("the scenarios in a browser", "chromium")]
    is_shared = not (is_long() or asked.client or asked.scenarios)
    chosen = {client: share_of(client) if is_shared else asked.scenarios or list(ALL_SCENARIOS) for client in clients}
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor(len(LANGUAGES)) as pool:
        make_certificates(pathlib.Path(folder))
        work = [pool.submit(run_client, client, chosen[client], servers, pathlib.Path(folder), differences) for client in clients]
        results = [is_passed for done in work for is_passed in done.result()]
    print(f"{', '.join(clients)} on {' and '.join(servers)}")
    print(f"clients: {results.count(True)} passed, {results.count(False)} failed")
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
