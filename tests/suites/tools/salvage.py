"""Each kind of damage against each offline command, and what becomes of files that an operator puts back.

NATS_RS_BIN=… tests/suites/tools/salvage.py [PART_OF_A_NAME]
"""

import base64
import dataclasses
import functools
import json
import shutil
import struct
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.backups.scene import Scene
from support.busy.connection import NO_MESSAGE_FOUND
from support.busy.site import Run
from support.files import files_below
from support.programs import program
from support.size import is_long, size
from support.wait import wait_until

COUNT = 110
# With this limit, a block has 32 kB.
SMALL_BLOCKS = {"max_bytes": 127_000}
RECORD_BYTES = 1036
BLOCK_RECORDS = 30
FINDINGS = 4
RECORD = "nats-rs/APP/streams/ORDERS/lost"
# A purge by subject and a crash leave the same files.
UNPROVEN = "a missing block and no index"


def text_of(sequence: int) -> str:
    return f"{sequence:04}".ljust(1000, "x")


def blocks_of(store: Path, stream: str = "ORDERS") -> Path:
    return store / "jetstream/APP/streams" / stream / "msgs"


def block_contents(store: Path) -> dict[str, bytes]:
    return {block.name: block.read_bytes() for block in blocks_of(store).glob("*.blk")}


def records_in(block: Path) -> dict[int, range]:
    """Returns the bytes that each sequence has. Encryption does not move them."""
    before = (int(block.stem) - 1) * BLOCK_RECORDS
    count = min(BLOCK_RECORDS, COUNT - before)
    return {before + at + 1: range(at * RECORD_BYTES, (at + 1) * RECORD_BYTES) for at in range(count)}


def overwrite(block: Path, offset: int, content: bytes) -> set[int]:
    """Returns the sequences that this destroys, as the other kinds of damage do."""
    hit = {seq for seq, it in records_in(block).items() if it.start < offset + len(content) and offset < it.stop}
    with block.open("r+b") as file:
        file.seek(offset)
        file.write(content)
    return hit


def flip(block: Path, offset: int) -> set[int]:
    return overwrite(block, offset, bytes([block.read_bytes()[offset] ^ 1]))


def flip_last_checksum(block: Path) -> set[int]:
    """A compressed block also ends with the checksum of its last record."""
    flip(block, block.stat().st_size - 1)
    return {max(records_in(block))}


def remove(block: Path) -> set[int]:
    lost = set(records_in(block))
    block.unlink()
    return lost


def cut(block: Path, length: int) -> set[int]:
    lost = {seq for seq, it in records_in(block).items() if it.stop > length}
    block.write_bytes(block.read_bytes()[:length])
    return lost


def drop_index(blocks: Path) -> set[int]:
    (blocks / "index.db").unlink()
    return set()


def tear_end(blocks: Path) -> set[int]:
    last = blocks / "4.blk"
    last.write_bytes(last.read_bytes() + struct.pack("<IQ", RECORD_BYTES, COUNT + 1) + b"x" * 300)
    return set()


DAMAGE: dict[str, Callable[[Path], set[int]]] = {
    "none": lambda _: set(),
    "no index": drop_index,
    "a torn end": tear_end,
    "a wrong byte": lambda blocks: flip(blocks / "2.blk", 5500),
    "a wrong byte and no index": lambda blocks: flip(blocks / "2.blk", 5500) | drop_index(blocks),
    "a page of zeros": lambda blocks: overwrite(blocks / "1.blk", 8192, bytes(4096)),
    "a short block": lambda blocks: cut(blocks / "2.blk", 20_000),
    "an empty block": lambda blocks: cut(blocks / "2.blk", 0),
    "a missing block": lambda blocks: remove(blocks / "2.blk"),
    UNPROVEN: lambda blocks: remove(blocks / "2.blk") | drop_index(blocks),
    "a missing first block": lambda blocks: remove(blocks / "1.blk"),
    "a missing last block": lambda blocks: remove(blocks / "4.blk"),
    "zeros and a missing block": lambda it: overwrite(it / "1.blk", 8192, bytes(4096)) | remove(it / "3.blk"),
}
SAMPLE = ["a torn end", "a short block", UNPROVEN, "zeros and a missing block"]
WHOLE_BLOCKS = {name: DAMAGE[name] for name in ("none", "a missing block", "a missing last block")}
PARTS_OF_BLOCKS = {name: DAMAGE[name] for name in ("a wrong byte", "a short block")}


def ranges_of(sequences: set[int]) -> list[str]:
    firsts = sorted(each for each in sequences if each - 1 not in sequences)
    lasts = sorted(each for each in sequences if each + 1 not in sequences)
    return [str(first) if first == last else f"{first}-{last}" for first, last in zip(firsts, lasts, strict=True)]


def sequences_in(lines: str) -> list[int]:
    messages = [json.loads(line) for line in lines.splitlines()]
    for message in messages:
        text = message.get("data") or base64.b64decode(message["data_base64"]).decode()
        assert text == text_of(message["seq"]), message
    return [message["seq"] for message in messages]


@dataclasses.dataclass
class Row:
    """A store with one kind of damage. `status` is that of a command that reads all of it."""

    scene: Scene
    store: Path
    lost: set[int]
    status: int

    def run(self, *words: str | Path, status: int | None = None, names_losses: bool = True) -> Run:
        run = self.scene.run(*words)
        assert run.status == (self.status if status is None else status), str(run)
        text = run.stderr if words[1] in ("cat", "export") else run.stdout + run.stderr
        assert not names_losses or all(each in text for each in ranges_of(self.lost)), f"{self.lost}: {run}"
        return run

    def check_messages(self, store: Path) -> list[int]:
        readable = [each for each in range(1, COUNT + 1) if each not in self.lost]
        assert sequences_in(self.run("store", "cat", store, "ORDERS", "-o", "jsonl").stdout) == readable
        return readable

    def check_readers(self) -> None:
        store, beside = self.store, self.store.with_name(f"{self.store.name}, {self.status}")
        beside.mkdir()
        readable = self.check_messages(store)
        self.run("store", "export", store, "ORDERS", "--to-file", beside / "export")
        assert sequences_in((beside / "export").read_text()) == readable
        if readable[-1] == COUNT:
            bound, intact = "--from=100", range(100, COUNT + 1)
        else:
            bound, intact = "--to=10", range(1, 11)
        # The Raft log of a replica cannot be applied without a block, so even an intact part may lack changes.
        lacks_log = len(self.scene.members) > 1 and len(block_contents(store)) * BLOCK_RECORDS < COUNT
        status = 9 if lacks_log else 0
        part = self.run("store", "cat", store, "ORDERS", "-o", "jsonl", bound, status=status, names_losses=False)
        assert ("the log cannot be applied" in part.stderr) == lacks_log, str(part)
        assert sequences_in(part.stdout) == list(intact) and "lost" not in part.stderr, str(part)
        self.run("store", "hash", store, "ORDERS")
        self.run("store", "diff", store, store, "ORDERS")
        self.run("store", "du", store)
        self.run("store", "to-backup", store, "ORDERS", beside / "backup")
        self.run("backup", "validate", beside / "backup", status=9 if self.lost or self.status else 0)
        self.run("backup", "to-store", beside / "backup", beside / "store", status=9 if self.lost or self.status else 0)
        saved = self.run("backup", "cat", beside / "backup", "-o", "jsonl", status=0, names_losses=False)
        assert sequences_in(saved.stdout) == readable

    def check_snapshot_and_compaction(self) -> None:
        """Neither loses a readable message, or hides a loss."""
        copy = self.store.with_name(f"{self.store.name}, {self.status}, snapshot")
        # It copies files, and reads no messages.
        self.run("store", "snapshot", self.store, copy, status=0, names_losses=False)
        assert block_contents(copy) == block_contents(self.store)
        self.check_messages(copy)
        # It writes no messages out, so recorded losses are missing from no result.
        self.run("store", "compact", copy, "--yes", names_losses=self.status != 0)
        assert self.status == 0 or block_contents(copy) == block_contents(self.store)
        self.check_messages(copy)

    def check_repair(self) -> None:
        plan = self.store.with_suffix(".plan")
        self.run("store", "verify", self.store)
        self.run("store", "repair", "plan", self.store, "--plan-file", plan)
        self.run("store", "repair", "apply", self.store, plan, "--yes", status=0, names_losses=False)


def fill(scene: Scene, **config: object) -> Path:
    """Returns the store of a stopped server."""
    scene.stream("ORDERS", **SMALL_BLOCKS, **config)
    scene.publish("ORDERS", *map(text_of, range(1, COUNT + 1)))
    store = scene.leader("ORDERS").directory / "store"
    if "compression" in config:
        full = [blocks_of(store) / f"{number}.blk" for number in (1, 2, 3)]
        wait_until("the full blocks are compressed", lambda: all(it.read_bytes().startswith(b"cmp") for it in full))
    for server in scene.members:
        server.stop()
    return store


def check_table(scene: Scene, intact: Path, kinds: dict[str, Callable[[Path], set[int]]]) -> None:
    for name, damage in kinds.items():
        store = shutil.copytree(intact, scene.work / name)
        lost = damage(blocks_of(store))
        row = Row(scene, store, lost, FINDINGS if lost else 0)
        row.check_readers()
        if is_long() or name == SAMPLE[-1]:
            row.check_snapshot_and_compaction()
        if lost and len(scene.members) > 1:
            # Only the other servers repair a replica.
            row.run("store", "verify", store)
        elif lost:
            row.check_repair()
            repaired = dataclasses.replace(row, status=0)
            repaired.check_readers()
            if is_long():
                repaired.check_snapshot_and_compaction()


def all_that_is_readable_comes_out_and_the_rest_is_named() -> None:
    with Scene() as scene:
        check_table(scene, fill(scene), DAMAGE if is_long() else {name: DAMAGE[name] for name in SAMPLE})


def an_encrypted_store_is_salvaged() -> None:
    with Scene(jetstream_options="key: secret") as scene:
        scene.environment["NATS_RS_STORE_KEY"] = "secret"
        check_table(scene, fill(scene), WHOLE_BLOCKS | PARTS_OF_BLOCKS)


def a_compressed_stream_is_salvaged() -> None:
    with Scene() as scene:
        kinds = WHOLE_BLOCKS | {
            "a wrong byte": lambda blocks: flip_last_checksum(blocks / "2.blk"),
            "a cut in the first record": lambda blocks: cut(blocks / "2.blk", 40),
        }
        check_table(scene, fill(scene, compression="s2"), kinds)


def a_replica_is_salvaged() -> None:
    with Scene(server_count=3) as scene:
        check_table(scene, fill(scene), WHOLE_BLOCKS | PARTS_OF_BLOCKS)


def missing_messages(scene: Scene) -> set[int]:
    gets = {seq: scene.api("STREAM.MSG.GET.ORDERS", {"seq": seq}, [NO_MESSAGE_FOUND]) for seq in range(1, COUNT + 1)}
    return {seq for seq, response in gets.items() if "error" in response}


def lose_and_put_back(scene: Scene, store: Path, meanwhile: Callable[[], object]) -> set[int]:
    """The server finds damage in a block, and the operator replaces that. Returns what the server has lost."""
    block = blocks_of(store) / "2.blk"
    snapshot = block.read_bytes()
    lost = overwrite(block, 8192, bytes(4096))
    scene.start_servers()
    assert missing_messages(scene) >= lost
    meanwhile()
    scene.members[0].stop()
    block.write_bytes(snapshot)
    return lost


def only_a_repair_revives_lost_messages_and_no_deleted_ones() -> None:
    for starts_first in False, True:
        with Scene() as scene:
            store = fill(scene)
            [server] = scene.members
            deletion = {"seq": 55, "no_erase": True}
            lost = lose_and_put_back(scene, store, functools.partial(scene.api, "STREAM.MSG.DELETE.ORDERS", deletion))
            if starts_first:
                scene.start_servers()
                assert missing_messages(scene) == lost | {55}
                assert "store repair" in server.log(), server.log()
                server.stop()
            scene.fails(f"store verify {store}", FINDINGS, f"it has the lost messages {ranges_of(lost)[0]}")
            scene.fails(f"store repair plan {store} --plan-file plan.json", FINDINGS)
            scene.ok(f"store repair apply {store} plan.json --yes")
            scene.ok(f"store verify {store}")
            scene.start_servers()
            assert missing_messages(scene) == {55}
            assert scene.state("ORDERS")["messages"] == COUNT - 1


def a_block_is_kept_and_explained_if_its_messages_may_have_been_purged() -> None:
    with Scene() as scene:
        scene.stream("ORDERS", **SMALL_BLOCKS, subjects=["ORDERS", "OTHER"])
        scene.publish("ORDERS", *map(text_of, range(1, COUNT + 1)))
        scene.publish("OTHER", "purged")
        scene.members[0].stop()
        store = scene.members[0].directory / "store"
        lost = lose_and_put_back(scene, store, lambda: scene.api("STREAM.PURGE.ORDERS", {"filter": "OTHER"}))
        put_back = (blocks_of(store) / "2.blk").read_bytes()
        scene.start_servers()
        scene.members[0].stop()
        scene.fails(f"store verify {store}", FINDINGS, "no repair revives them")
        scene.fails(f"store repair plan {store} --plan-file plan.json", FINDINGS, "Cannot be repaired")
        scene.fails(f"store repair apply {store} plan.json --yes", FINDINGS, "repair manually")
        scene.start_servers()
        assert missing_messages(scene) == lost
        assert any(file.read_bytes() == put_back for file in files_below(store / "nats-rs", "quarantine/*.blk"))


def a_block_is_kept_and_explained_if_no_record_lists_its_messages() -> None:
    for is_removed in True, False:
        with Scene() as scene:
            store = fill(scene)
            [server] = scene.members
            # Only the notes in the quarantine tell that the last block was put back.
            block = blocks_of(store) / ("2.blk" if is_removed else "4.blk")
            snapshot = block.read_bytes()
            lost = remove(block) if is_removed else overwrite(block, 4096, bytes(4096))
            scene.start_servers()
            assert missing_messages(scene) == lost
            server.stop()
            # As 0.5.0 leaves it.
            (store / RECORD).unlink()
            block.write_bytes(snapshot)
            scene.start_servers()
            assert missing_messages(scene) == lost and "whose blocks are back" in server.log(), server.log()
            server.stop()
            assert [file.read_bytes() for file in store.glob("nats-rs/**/quarantine/*put-back*.blk")] == [snapshot]
            scene.fails(f"store verify {store}", FINDINGS, f"it has the missing messages {ranges_of(lost)[0]}")


def a_kept_block_follows_a_change_of_the_key() -> None:
    with Scene(jetstream_options="key: old") as scene:
        store = fill(scene)
        snapshot = {file: file.read_bytes() for file in blocks_of(store).glob("2.*")}
        for file in snapshot:
            file.unlink()
        scene.start_servers()
        scene.members[0].stop()
        for file, content in snapshot.items():
            file.write_bytes(content)
        scene.start_servers()
        wait_until("only the quarantine has the block", lambda: not any(file.exists() for file in snapshot))
        scene.members[0].stop()
        config = scene.members[0].config_file
        config.write_text(config.read_text().replace("key: old", "key: middle, prev_key: old"))
        scene.start_servers()
        scene.members[0].stop()
        (scene.work / "new.key").write_text("new")
        scene.ok(f"store key rotate {store} --key middle --new-key-file new.key --yes")
        scene.fails(f"store verify {store} --key new", FINDINGS, "it has the lost messages")
        scene.ok(f"store key decrypt {store} --key new --yes")
        scene.fails(f"store verify {store}", FINDINGS, "no given key opens it")
        scene.fails(f"store repair plan {store} --key new --plan-file plan.json", FINDINGS)
        scene.ok(f"store repair apply {store} plan.json --key new --yes")
        assert len(sequences_in(scene.ok(f"store cat {store} ORDERS -o jsonl").stdout)) == COUNT


def a_damaged_record_of_losses_is_reported_and_never_replaced() -> None:
    with Scene() as scene:
        store = fill(scene)
        [server] = scene.members
        lose_and_put_back(scene, store, lambda: None)
        put_back, intact = (blocks_of(store) / "2.blk").read_bytes(), (store / RECORD).read_bytes()
        damaged = intact.replace(b"[[", b"[ ")
        (store / RECORD).write_bytes(damaged)
        for line in "verify {}", "export {} ORDERS --to-file out", "compact {} --yes", "repair plan {}":
            scene.fails(f"store {line.format(store)}", FINDINGS, "lost: the checksum does not fit")
        newly_lost = overwrite(blocks_of(store) / "3.blk", 5500, b"!")
        scene.start_servers()
        assert missing_messages(scene) > newly_lost and "cannot keep its list of lost messages" in server.log()
        server.stop()
        assert (store / RECORD).read_bytes() == damaged
        assert any(file.read_bytes() == put_back for file in store.glob("nats-rs/**/quarantine/*.blk"))
        (store / RECORD).write_bytes(intact)
        scene.fails(f"store repair plan {store} --plan-file plan.json", FINDINGS)
        scene.ok(f"store repair apply {store} plan.json --yes")
        scene.start_servers()
        assert missing_messages(scene) == newly_lost


def a_copy_of_the_jetstream_directory_brings_jobs_back() -> None:
    # How many jobs are done in the copy, and the purge. Without one, a worker finishes the jobs.
    queues = {"ALL": (2, {}), "NEW": (0, {}), "SUBJECT": (2, {"filter": "SUBJECT"}), "PART": (2, {"seq": 5})}
    for is_killed, more in (True, {}), (False, {"WORKED": (2, None), "STARTED": (0, None)}):
        with Scene() as scene:
            for name, (done, _) in (queues | more).items():
                scene.stream(name, retention="workqueue")
                scene.consumer(name, "billing")
                scene.publish(name, *"12345")
                if done:
                    scene.take(name, "billing", done)
            [server] = scene.members
            server.stop()
            directory = server.directory / "store/jetstream"
            copy = shutil.copytree(directory, scene.work / "copy")
            scene.start_servers()
            for name, (done, purge) in (queues | more).items():
                if purge is None:
                    scene.take(name, "billing", 5 - done)
                else:
                    scene.api(f"STREAM.PURGE.{name}", purge)
            (server.kill if is_killed else server.stop)()
            shutil.rmtree(directory)
            shutil.copytree(copy, directory)
            scene.start_servers()
            for name, (done, _) in (queues | more).items():
                assert scene.texts(name) == list("12345")[done:], (name, is_killed)
                assert scene.take(name, "billing", 5 - done) == list(range(done + 1, 6))


def the_files_that_were_put_back_under_0_6_0_take_effect() -> None:
    fixture = Path(__file__).resolve().parents[2] / "fixtures/rs-store-0.6.0-put-back/store.tar.gz"
    with Scene() as scene:
        [server] = scene.members
        server.stop()
        store = server.directory / "store"
        shutil.rmtree(store)
        shutil.unpack_archive(fixture, store)
        scene.start_servers()
        assert scene.take("JOBS", "billing", 3) == [3, 4, 5]
        assert missing_messages(scene) == {*range(38, 43), 55}
        server.stop()
        scene.fails(f"store repair plan {store} --plan-file plan.json", FINDINGS)
        scene.ok(f"store repair apply {store} plan.json --yes")
        scene.start_servers()
        assert scene.texts("ORDERS") == [text_of(sequence) for sequence in range(1, COUNT + 1) if sequence != 55]


def compaction_reads_a_stream_about_twice_and_reclaims_what_du_reports() -> None:
    with Scene() as scene:
        scene.stream("DOCS", subjects=["docs.*"], max_msgs_per_subject=1)
        # Each block loses a quarter of its messages, which is too little for the server to compact it.
        keys = [key for number in range(size(750, 2000, 6000)) for key in [number] * (1 + (number % 3 == 0))]
        scene.fill((f"docs.{key}" for key in keys), 30_000)
        scene.members[0].stop()
        store = scene.members[0].directory / "store"
        before = scene.json(f"store hash {store} DOCS")

        def block_bytes() -> int:
            return sum(block.stat().st_size for block in blocks_of(store, "DOCS").glob("*.blk"))

        stored, reclaimable = block_bytes(), scene.json(f"store du {store}")[0]["reclaimable_bytes"]
        assert reclaimable > stored // 5, (reclaimable, stored)
        # The shell's count includes that of its child.
        counting = ["sh", "-c", '"$@" >&2 && cat /proc/$$/io', "sh", program("NATS_RS_BIN")]
        counts = subprocess.check_output([*counting, "store", "compact", store, "--yes"], env=scene.environment)
        assert int(counts.split()[1]) < 2.5 * stored, (counts, stored)
        assert stored - block_bytes() >= 0.99 * reclaimable, (stored, block_bytes(), reclaimable)
        assert scene.json(f"store hash {store} DOCS") == before


def main() -> None:
    tests = [
        all_that_is_readable_comes_out_and_the_rest_is_named,
        only_a_repair_revives_lost_messages_and_no_deleted_ones,
        a_block_is_kept_and_explained_if_its_messages_may_have_been_purged,
        a_block_is_kept_and_explained_if_no_record_lists_its_messages,
        a_kept_block_follows_a_change_of_the_key,
        a_damaged_record_of_losses_is_reported_and_never_replaced,
        a_copy_of_the_jetstream_directory_brings_jobs_back,
        the_files_that_were_put_back_under_0_6_0_take_effect,
        compaction_reads_a_stream_about_twice_and_reclaims_what_du_reports,
    ]
    if is_long():
        tests += [an_encrypted_store_is_salvaged, a_compressed_stream_is_salvaged, a_replica_is_salvaged]
    for test in tests:
        if "".join(sys.argv[1:]) in test.__name__:
            test()
            print("ok", test.__name__)


if __name__ == "__main__":
    main()
