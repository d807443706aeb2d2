"""Restores over slow and broken lines, and the space that they need."""

import threading
import time
from pathlib import Path

from scene import Scene

from support.files import files_below, read_each
from support.programs import GO, OURS
from support.size import is_long, size
from support.wait import wait_until


def save_and_delete(scene: Scene, kilobytes: int) -> None:
    scene.stream("S")
    scene.fill(["S"] * (kilobytes // 10), 10_000)
    scene.ok("backup create S b")
    scene.delete("S")


def a_restore_works_at_640_kbit(side: str) -> None:
    with Scene(side) as scene:
        kilobytes = size(600, 3000, 30_000)
        save_and_delete(scene, kilobytes)
        relay = scene.relay()
        relay.throttle(80_000)
        scene.ok("backup restore b", through=relay)
        assert scene.state("S")["messages"] == kilobytes // 10


def a_restore_fails_soon_after_a_fault(side: str, fault: str) -> None:
    with Scene(side) as scene:
        save_and_delete(scene, 1000)
        relay = scene.relay()
        relay.after(scene.members[0].kill if fault == "kill" else getattr(relay, fault), sent=400_000)
        begin = time.monotonic()
        run = scene.run("backup", "restore", "b", through=relay)
        assert run.status in (1, 6) and "restore" in run.stderr, str(run)
        assert not is_long() or time.monotonic() - begin < 30
        if side == OURS:
            scene.start_servers()
            scene.ok("backup restore b")
            staged = scene.members[0].directory / "store/nats-rs/.restoring/APP"
            wait_until("the first attempt has left nothing", lambda: not any(staged.iterdir()))


def a_slow_server_has_the_idle_timeout() -> None:
    with Scene() as scene:
        save_and_delete(scene, 100)
        # Longer than the tool's interval of probes, and in a long run than its patience with a broken line.
        relay = scene.relay()
        relay.after(lambda: time.sleep(4), received=b"MSG ", nth=4)
        relay.after(lambda: time.sleep(size(4, 40, 40)), received=b"stream_create_response")
        scene.ok("backup restore b", through=relay)
        scene.delete("S")
        relay.after(scene.members[0].pause, sent=50_000)
        scene.fails("backup restore b --idle-timeout 1s", 6, "1s", through=relay)


def the_upload_is_not_kept_beside_the_stream() -> None:
    with Scene() as scene:
        save_and_delete(scene, 12_000)
        store = scene.members[0].directory / "store"
        sizes: dict[int, int] = {}
        done = threading.Event()

        def measure() -> None:
            """Notes the largest size of each file, also of those that are removed before the end."""
            while not done.wait(0.02):
                for path, found in read_each(store, Path.stat).items():
                    if path.name != ".spare":
                        sizes[found.st_ino] = max(found.st_size, sizes.get(found.st_ino, 0))

        wait_until("the stream's files are gone", lambda: not files_below(store, "*.blk"))
        scene.callback(done.set)
        threading.Thread(target=measure).start()
        scene.ok("backup restore b")
        wait_until("the stream is measured", lambda: sum(sizes.copy().values()) > 12_000_000)
        assert sum(sizes.copy().values()) < 1.1 * scene.state("S")["bytes"], sizes


FAULTS = [(side, fault) for side in (OURS, GO) for fault in ("cut", "pause", "kill")]
# They mostly wait.
AT_ONCE = 6
CASES = [
    *((a_restore_fails_soon_after_a_fault, *each) for each in size([(OURS, "cut"), (GO, "pause")], FAULTS, FAULTS)),
    *((a_restore_works_at_640_kbit, side) for side in (OURS, GO)),
    (a_slow_server_has_the_idle_timeout,),
    (the_upload_is_not_kept_beside_the_stream,),
]
