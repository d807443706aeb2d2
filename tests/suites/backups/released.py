"""The backups of busy streams that 0.4.0 has made, and refuses to restore. tests/fixtures/README.md describes them.

NATS_RS_BIN=… tests/suites/backups/released.py
"""

import gzip
import hashlib
import json
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from support.busy.connection import Json
from support.busy.site import BusySite
from support.programs import ROOT


def restores_whole(site: BusySite, stream: str, truth: Json) -> None:
    assert len(truth["messages"]) < truth["announced"]
    for command in ["validate"], ["restore", "--dry-run"], ["restore"]:
        changes = [f"app/{stream}"] if command == ["restore"] else []
        run = site.check("backup", *command, stream, changes=changes, may_fail=True, admission="can be missing")
        # A queue or a log only lacks what had left it anyway.
        expected = (9, True) if stream.startswith(("KV_", "OBJ_")) else (0, False)
        assert (run.status, "missing" in run.stderr) == expected, str(run)

    connection = site.app.connection
    messages = [
        [sequence, message.subject, hashlib.sha256(message.header_block + message.payload).hexdigest()[:8]]
        for sequence, message in connection.messages(stream).items()
    ]
    assert messages == truth["messages"], messages
    state = connection.api(f"STREAM.INFO.{stream}")["state"]
    assert (state["messages"], state["last_seq"]) == (len(messages), truth["last_seq"]), state
    consumers = {
        info["name"]: [info["delivered"]["consumer_seq"], info["num_ack_pending"], info["num_pending"]]
        for info in connection.listed(f"CONSUMER.LIST.{stream}", "consumers")
    }
    assert consumers == truth["consumers"], consumers


def main() -> None:
    for name in "rs-backups-c8804cb2-busy", "go-backups-busy":
        fixture = ROOT / "tests/fixtures" / name
        streams = json.loads(gzip.decompress((fixture / "truth.json.gz").read_bytes()))["streams"]
        with BusySite(applications=[]) as site:
            subprocess.run(["tar", "-xzf", fixture / "backups.tar.gz", "-C", site.work], check=True)
            for stream, truth in streams.items():
                print(f"{name}: {stream}")
                restores_whole(site, stream, truth)


if __name__ == "__main__":
    main()
