"""`export-config` and `apply --exact` with random settings, on nats-rs and nats-server.

NATS_RS_BIN=… tests/suites/tools/round_trip.py [SEED]
"""

import json
import os
import random
import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from support.programs import GO, OURS, ROOT, program
from support.server import HOST, Server, Workspace
from support.size import size

SECOND = 10**9
DAY = 86_400 * SECOND
TIMES = ["2026-01-02T03:04:05Z", "2026-01-02T03:04:05.123456789+02:00"]
TEXTS = ["plain", "no", "007", "a: b # c", "two\nlines", " ä ", "30d", ">"]
# The account's limit lowers the default of this setting.
CONFIG = """jetstream { store_dir: "$STORE" }
accounts { A { jetstream { max_ack_pending: 900 }, users: [{user: a, password: a}] } }
no_auth_user: a
"""
# What `--exact` must keep, as the manual lists it.
KEPT_OF_STREAMS = [
    "num_replicas",
    "placement",
    "storage",
    "persist_mode",
    "first_seq",
    "mirror",
    "sealed",
    "deny_delete",
    "deny_purge",
    "allow_msg_ttl",
    "allow_msg_counter",
    "allow_msg_schedules",
]
KEPT_OF_CONSUMERS = [
    "num_replicas",
    "pause_until",
    "deliver_policy",
    "opt_start_seq",
    "opt_start_time",
    "ack_policy",
    "replay_policy",
    "deliver_subject",
    "idle_heartbeat",
    "flow_control",
    "max_waiting",
    "mem_storage",
]
RESET = ["description", "max_msgs", "max_bytes", "max_age", "sources", "republish", "max_deliver", "backoff"]


def span(rng: random.Random) -> int:
    return rng.choice([120 * SECOND, 30 * DAY, 90 * 60 * SECOND, rng.randrange(600 * SECOND, 400 * DAY)])


def metadata(rng: random.Random) -> dict:
    return {"metadata": {"max_age": "1000000000", rng.choice(TEXTS): rng.choice(TEXTS), "apply.owner": "shop"}}


def stream_choices(rng: random.Random, name: str) -> list[dict]:
    """Each choice has a setting, with those that it needs."""
    transform = {"src": "origin.*", "dest": f"{name}.{{{{wildcard(1)}}}}"}
    upstream = rng.choice(
        [{}, {"opt_start_seq": 5}, {"filter_subject": "origin.a"}, {"subject_transforms": [transform]}]
    )
    flags = "no_ack sealed deny_delete deny_purge allow_rollup_hdrs allow_direct allow_msg_ttl"
    counts = "max_consumers max_msgs max_msgs_per_subject max_msg_size first_seq"
    return [
        *({flag: True} for flag in f"{flags} allow_msg_counter allow_atomic allow_msg_schedules allow_batched".split()),
        *({count: rng.randrange(100, 10**6)} for count in counts.split()),
        *({setting: span(rng)} for setting in ["max_age", "duplicate_window", "subject_delete_marker_ttl"]),
        {"max_age": 30 * SECOND},
        {"max_bytes": rng.choice([1 << 20, 1_000_001])},
        {"description": rng.choice(TEXTS)},
        {"subjects": [f"{name}.>", f"a,b.{name}", f"*.x.{name}"][: rng.randint(1, 2)]},
        {"retention": "interest"},
        {"retention": "workqueue"},
        {"discard": "new"},
        {"discard": "new", "discard_new_per_subject": True, "max_msgs_per_subject": 3},
        {"storage": "memory"},
        {"num_replicas": 1},
        {"placement": {"tags": ["ssd"]}},
        {"mirror": {"name": "ORIGIN", **upstream}},
        {"mirror": {"name": "FAR", "external": {"api": "$JS.far.API"}}, "mirror_direct": True},
        {"sources": [{"name": "ORIGIN", **upstream}, {"name": "ABSENT", "opt_start_time": rng.choice(TIMES)}]},
        {"compression": "s2"},
        {"subject_transform": {"src": ">", "dest": f"{name}.to.>"}},
        {"republish": {"src": ">", "dest": f"again.{name}.>", "headers_only": rng.random() < 0.5}},
        {"consumer_limits": {"inactive_threshold": 500 * DAY, "max_ack_pending": 800}},
        {"persist_mode": "async"},
        metadata(rng),
    ]


def consumer_choices(rng: random.Random, name: str) -> list[dict]:
    push = {"deliver_subject": f"push.{name}"}
    counts = "max_deliver max_waiting max_ack_pending max_batch max_bytes"
    groups = {"priority_groups": ["a"]}
    return [
        *({count: rng.randrange(5, 800)} for count in counts.split()),
        *({setting: span(rng)} for setting in ["ack_wait", "max_expires", "inactive_threshold"]),
        {"description": rng.choice(TEXTS)},
        {"deliver_policy": rng.choice(["new", "last"])},
        {"deliver_policy": "last_per_subject", "filter_subject": ">"},
        {"deliver_policy": "by_start_sequence", "opt_start_seq": 7},
        {"deliver_policy": "by_start_time", "opt_start_time": rng.choice(TIMES)},
        {"ack_policy": rng.choice(["none", "all"])},
        {"backoff": [1_500_000, span(rng)]},
        {"filter_subject": "*.a"},
        {"filter_subjects": ["origin.a", "origin.b"]},
        {"replay_policy": "original"},
        {"sample_freq": rng.choice(["50", "5%", "0"])},
        {"headers_only": True},
        {"num_replicas": 1},
        {"mem_storage": True},
        {"pause_until": "2099-01-01T00:00:00Z"},
        push | {"rate_limit_bps": 8_000_000},
        push | {"deliver_group": "workers"},
        push | {"flow_control": True, "idle_heartbeat": span(rng)},
        groups | {"priority_policy": rng.choice(["overflow", "prioritized"])},
        groups | {"priority_policy": "pinned_client", "priority_timeout": span(rng)},
        metadata(rng),
    ]


def check_all_settings_are_chosen() -> None:
    # Only the consumers of mirrors and sources have `direct` and `sourcing`.
    others = {"name", "durable_name", "direct", "sourcing"}
    for kind, choices in ("stream", stream_choices), ("consumer", consumer_choices):
        source = (ROOT / f"src/wire/jetstream-api/src/{kind}_config.rs").read_text()
        fields = source.split(f"pub struct {kind.title()}Config {{")[1].split("\n}")[0]
        chosen = {setting for choice in choices(random.Random(0), "A") for setting in choice}
        assert set(re.findall(r"pub (\w+):", fields)) - others == chosen, kind


class Account:
    def __init__(self, workspace: Workspace, side: str, seed: int) -> None:
        self.server = Server(workspace, side)
        self.server.configure(CONFIG)
        self.server.start()
        self.api = self.server.nats().api
        self.rng = random.Random(seed)

    def tool(self, *words: str, text: str = "", status: int = 0) -> str:
        command = [program("NATS_RS_BIN"), *words, "-s", f"{HOST}:{self.server.nats_port}", "--timeout", "50s"]
        environment = os.environ | {"XDG_CONFIG_HOME": str(self.server.directory)}
        run = subprocess.run(command, input=text, env=environment, capture_output=True, text=True, check=False)
        assert run.returncode == status, f"{words}: status {run.returncode}\n{run.stderr}\n{run.stdout[:3000]}"
        return run.stdout

    def apply(self, text: str) -> list[dict]:
        """Returns the steps that have changed something."""
        steps = json.loads(self.tool("apply", "-", "--exact", "--prune", "--yes", "-o", "json", text=text))
        return [step for step in steps if step["action"] != "unchanged"]

    def state(self) -> dict[str, dict]:
        """Returns the configurations of streams and durable consumers, as the server has them."""
        state = {}
        for stream in self.api("STREAM.LIST")["streams"]:
            name = stream["config"]["name"]
            state[name] = stream["config"]
            for consumer in self.api(f"CONSUMER.LIST.{name}")["consumers"] or []:
                if consumer["name"].startswith("C_"):
                    state[f"{name}.{consumer['name']}"] = consumer["config"]
        for config in state.values():
            config["metadata"] = {
                key: text for key, text in config.get("metadata", {}).items() if not key.startswith("_nats.")
            }
            # The same setting has several spellings.
            config["sample_freq"] = int(config.get("sample_freq", "0").rstrip("%"))
        return state

    def put(self, name: str, config: dict, action: str = "CREATE") -> dict:
        stream, _, consumer = name.partition(".")
        if consumer:
            config = {"durable_name": consumer, "ack_policy": "explicit"} | config
            return self.api(f"CONSUMER.CREATE.{name}", {"stream_name": stream, "config": config})
        if config.get("sealed") and action == "CREATE":
            created = self.put(name, config | {"sealed": False})
            if "error" in created:
                return created
            sealed = self.put(name, created["config"] | {"sealed": True}, "UPDATE")
            if "error" in sealed:
                self.api(f"STREAM.DELETE.{name}")
            return sealed
        return self.api(f"STREAM.{action}.{name}", {"name": name} | config)

    def create(self, name: str, choices: list[dict], index: int) -> None:
        """Creates an asset with one of the choices, and with as many random others as the server accepts beside it."""
        others = self.rng.sample(choices, self.rng.randrange(8))
        while True:
            config = {setting: value for choice in [*others, choices[index]] for setting, value in choice.items()}
            response = self.put(name, config)
            if "error" not in response:
                return
            assert others, f"{config}: {response}"
            others.pop()

    def fill(self) -> None:
        self.put("ORIGIN", {"subjects": ["origin.*"], "allow_direct": True})
        self.put("LIMITED", {"consumer_limits": {"inactive_threshold": 500 * DAY, "max_ack_pending": 800}})
        for index in range(len(stream_choices(self.rng, ""))):
            self.create(f"S{index}", stream_choices(self.rng, f"S{index}"), index)
        for index in range(len(consumer_choices(self.rng, ""))):
            stream = self.rng.choice(["ORIGIN", "LIMITED"])
            self.create(f"{stream}.C_{index}", consumer_choices(self.rng, f"C_{index}"), index)
        self.tool("kv", "add", "B", "--history", "5", "--ttl", "30s", "--marker-ttl", "1m")
        self.tool("object", "add", "O")


def same(found: dict[str, dict], expected: dict[str, dict]) -> None:
    different = {
        name: (found.get(name), expected.get(name))
        for name in found | expected
        if found.get(name) != expected.get(name)
    }
    assert not different, f"found and expected: {different}"


def an_export_changes_nothing(account: Account) -> None:
    before = account.state()
    for flags in [], ["--brief"], ["-o", "json"], ["--brief", "-o", "json"]:
        text = account.tool("export-config", *flags)
        assert account.apply(text) == [], (flags, account.apply(text))
        assert bool(re.search(r'(max_age|ack_wait|duplicate_window)"?: \d{9}', text)) == ("json" in flags), flags
        assert bool(re.search(r'max_msgs"?: -1', text)) == ("--brief" not in flags), flags
    same(account.state(), before)


def limits_that_were_set_by_hand_are_reset(account: Account) -> None:
    before = account.state()
    text = account.tool("export-config", "--brief")
    edited = set()
    # Nothing of a sealed stream is reset.
    for name in account.rng.sample(sorted(name for name in before if not before[name].get("sealed")), 16):
        setting = account.rng.choice(["max_deliver", "max_ack_pending"] if "." in name else ["max_msgs", "max_bytes"])
        config = account.api(f"{'CONSUMER' if '.' in name else 'STREAM'}.INFO.{name}")["config"]
        if "error" not in account.put(name, config | {setting: 4}, "UPDATE"):
            edited.add(name.replace(".", " > "))
    assert len(edited) > 8, edited
    assert {step["name"] for step in account.apply(text)} == edited
    same(account.state(), before)


def a_brief_export_creates_the_same_assets(account: Account) -> None:
    # No stream can be created sealed.
    before = {name: config for name, config in account.state().items() if not config.get("sealed")}
    streams = [name for name in before if "." not in name]
    text = account.tool("export-config", "--brief", *streams)
    for name in streams:
        account.api(f"STREAM.DELETE.{name}")
    account.tool("apply", "-", text=text)
    same({name: config for name, config in account.state().items() if name in before}, before)


def names_alone_reset_all_that_can_be_reset(account: Account) -> None:
    before = account.state()
    streams = [
        {"name": name, "consumers": [{"name": other.split(".")[1]} for other in before if other.startswith(f"{name}.")]}
        for name in before
        if "." not in name
    ]
    text = json.dumps({"streams": streams})
    assert account.apply(text)
    assert account.apply(text) == []
    for name, config in account.state().items():
        for setting in KEPT_OF_CONSUMERS if "." in name else KEPT_OF_STREAMS:
            assert config.get(setting) == before[name].get(setting), (name, setting)
        if config.get("sealed"):
            assert config == before[name]
            continue
        assert config["metadata"] == ({"apply.owner": "shop"} if before[name]["metadata"] else {}), config
        for setting in RESET:
            assert config.get(setting) in (None, 0, -1), (name, setting)


PROPERTIES: list[Callable[[Account], None]] = [
    an_export_changes_nothing,
    limits_that_were_set_by_hand_are_reset,
    a_brief_export_creates_the_same_assets,
    names_alone_reset_all_that_can_be_reset,
]


def main() -> None:
    check_all_settings_are_chosen()
    for seed in [int(word) for word in sys.argv[1:]] or range(size(1, 3, 100)):
        for side in OURS, GO:
            print(f"seed {seed} on {side}", flush=True)
            with Workspace() as workspace:
                account = Account(workspace, side, seed)
                account.fill()
                for check in PROPERTIES:
                    check(account)


if __name__ == "__main__":
    main()
