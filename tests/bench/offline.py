"""CPU time, peak memory and bytes read of each offline command, for stores of several sizes.

    NATS_RS_BIN=… tests/bench/offline.py single|repair|volume|orphans|rotate|decrypt|cluster|go_cluster MEGABYTES...

`TMPDIR` needs five times the largest size. `volume` puts its volume into /dev/shm, so that the state is copied.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).resolve().parents[1] / each) for each in (".", "bench/aging")]

from rig import store

from suites.backups.scene import Scene
from support.programs import GO, OURS, program

FINDINGS = 4
CHANGE = "--yes --server-stopped"
UNDO = f"store repair undo S1 LAST_CHANGE {CHANGE}"
PLAN = "store repair plan S1 --plan-file plan.json"
APPLY = f"store repair apply S1 plan.json {CHANGE}"
SINGLE = [
    *(f"store {each} S1" for each in ("ls", "tree", "verify", "du", "recovery-estimate", "consumer ls")),
    *(f"store {each} S1 S" for each in ("info", "block ls", "index show", "meta show", "hash", "cat")),
    *(f"store block {each} S1 S 1" for each in ("show", "dump")),
    "store consumer show S1 S C",
    "store watch S1 --count 1",
    "store export S1 S --to-file export",
    "store diff S1 S1 S",
    "store snapshot S1 out",
    "store to-backup S1 S backup",
    *(f"backup {each} backup" for each in ("ls", "info", "validate", "cat")),
    "backup diff backup backup",
    "backup convert backup out",
    "backup to-store backup out --server-stopped",
    "store repair plan S1",
    *(f"store {each} {CHANGE}" for each in ("index rebuild S1", "consumer set S1 S C --next 9", "prepare-for-go S1")),
    f"store consumer reset S1 S C {CHANGE}",
    f"store compact S1 {CHANGE}",
    UNDO,
    f"store adopt S1 --stream-dir S1/jetstream/APP/streams/S --into OTHER {CHANGE}",
]
REPAIR = [f"store meta fix S1 S {CHANGE}", PLAN, APPLY, UNDO, PLAN, APPLY, f"{UNDO} --discard"]
VOLUME = ["store move-state S1 --server-stopped"]
ORPHANS = [
    "store orphans ls S1",
    "store orphans diff S1 S --with S2",
    f"store orphans quarantine S1 {CHANGE}",
    f"store orphans rm S1 --all {CHANGE}",
]
RAFT = [
    *(f"raft {each} S1" for each in ("ls", "state", "verify", "dump")),
    *(f"raft snapshot {each} S1 S" for each in ("ls", "show")),
    "raft diff S1 S2 S3",
    "store verify S1",
    "store orphans ls S1",
    f"store adopt S1 {CHANGE}",
]
SITES = {
    "single": (GO, 1, SINGLE),
    "repair": (OURS, 1, REPAIR),
    "volume": (OURS, 3, VOLUME),
    "orphans": (GO, 3, ORPHANS),
    "rotate": (GO, 1, ["store key check S1", f"store key rotate S1 --new-key-file new.key {CHANGE}"]),
    "decrypt": (GO, 1, [f"store key decrypt S1 {CHANGE}"]),
    "cluster": (OURS, 3, [*RAFT, f"store prepare-for-go S2 --cluster --report report.json {CHANGE}"]),
    "go_cluster": (GO, 3, [*RAFT, f"store adopt S2 --cluster {CHANGE}"]),
}


def prepare(scene: Scene, lines: list[str]) -> None:
    """Gives the commands their work in the store of the first server."""
    jetstream = scene.work / "S1/jetstream"
    stream = jetstream / "APP/streams/S"
    if lines is REPAIR:
        (stream / "meta.sum").write_text("0" * 16)
        for block in stream.glob("msgs/*.blk"):
            with block.open("r+b") as file:
                file.seek(1000)
                file.write(b"!")
    elif lines is VOLUME:
        # The command does not move the streams, and they may not fit there.
        volume = Path(scene.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        (volume / "APP").symlink_to(jetstream.rename(scene.work / "streams") / "APP")
        jetstream.symlink_to(volume)
    elif lines is ORPHANS:
        # The cluster assigns no stream of this account.
        for name in "S1", "S2":
            shutil.copytree(stream, scene.work / name / "jetstream/OTHER/streams/S")


def measure(scene: Scene, line: str) -> str:
    undo = scene.work / "S1/nats-rs/undo"
    if line.startswith(UNDO):
        [change] = undo.iterdir()
        line = line.replace("LAST_CHANGE", change.name)
    else:
        shutil.rmtree(undo, ignore_errors=True)
    # A child of this process would inherit its peak of memory.
    timed = ["/usr/bin/time", "-q", "-f", "%U %S %M", "-o", "usage", program("NATS_RS_BIN"), *line.split()]
    process = subprocess.Popen(
        timed, cwd=scene.work, env=scene.environment, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE
    )
    errors = process.stderr.read()
    os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
    read = int(Path(f"/proc/{process.pid}/io").read_text().split()[1])
    may_find = line.startswith(("raft diff", "store orphans ls", PLAN))
    assert process.wait() == 0 or (process.returncode == FINDINGS and may_find), (line, errors)
    user, system, peak = map(float, (scene.work / "usage").read_text().split())
    (scene.work / "export").unlink(missing_ok=True)
    shutil.rmtree(scene.work / "out", ignore_errors=True)
    return f"{user + system:6.2f} s {peak / 1024:5.0f} MiB {read / 1e6:6.0f} MB read"


def main() -> None:
    side, count, lines = SITES[sys.argv[1]]
    is_encrypted = lines[0].startswith("store key")
    for megabytes in map(int, sys.argv[2:]):
        with Scene(side, count, "key: secret" if is_encrypted else "") as scene:
            scene.environment |= {"NATS_RS_STORE_KEY": "secret"} if is_encrypted else {}
            (scene.work / "new.key").write_text("another secret")
            scene.stream("S", subjects=["S.*"])
            scene.consumer("S", "C")
            client = scene.leader("S").nats(user="app", **{"pass": "app"})
            store(client, [b"S.%d" % (number % 100) for number in range(megabytes * 250)], 4000)
            if lines is SINGLE:
                # Each block has something to compact.
                scene.api("STREAM.PURGE.S", {"filter": "S.7"})
            for server in scene.members:
                server.stop()
                (scene.work / server.name).symlink_to(server.directory / "store")
            prepare(scene, lines)
            for line in lines:
                print(f"{megabytes:5} MB {measure(scene, line)}  {line}", flush=True)


if __name__ == "__main__":
    main()
