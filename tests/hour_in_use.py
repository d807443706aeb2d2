"""An hour in use: the busy site on three servers with slow syncs and little memory, amid kills and an upgrade.

    NATS_RS_BIN=… NATS_RS_RELEASES=target/released tests/hour_in_use.py [MINUTES]

The hour has twelve periods. Each has kills and a backup, which is restored on other servers and compared with what the
applications have recorded. The first server is not killed after its upgrade, so a leak would show there.
"""

import contextlib
import dataclasses
import os
import random
import shutil
import sys
import time
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True

from support.busy.record import Period
from support.busy.site import BusySite
from support.programs import LAST_RELEASE, OURS
from support.server import Server, memory_bytes
from support.slow_disk import slow_sync_environment

PERIODS = 12
UPGRADE_PERIOD = 2
MIB = 1 << 20
MEMORY_MIB = 256
SAMPLES_PER_WAIT = 10


@dataclasses.dataclass
class Usage:
    memory_mib: float = 0
    # Some streams of the site only grow, so this is without the bytes of their messages.
    disk_mib: float = 0
    descriptors: float = 0


# The peak of the last periods may exceed that of the periods before by a quarter and by this much.
ALLOWED_GROWTH = Usage(memory_mib=4, disk_mib=16, descriptors=8)


def measure(server: Server) -> Usage:
    disk_bytes = 0
    for directory, _, names in os.walk(server.directory / "store"):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                disk_bytes += Path(directory, name).stat().st_size
    return Usage(
        memory_mib=round(memory_bytes(server.process, "RssAnon") / MIB, 1),
        disk_mib=round((disk_bytes - server.monitor("/jsz")["bytes"]) / MIB, 1),
        descriptors=len(os.listdir(f"/proc/{server.process.pid}/fd")),
    )


def describe_memory(server: Server) -> str:
    """Tells the memory that follows the data from the rest, in which a leak would be."""
    budget = server.monitor("/varz")["jetstream"]["memory_budget"]
    uses = {use: budget[use] for use in ("messages", "indexes", "caches", "replication")}
    uses["other"] = memory_bytes(server.process, "RssAnon") - sum(uses.values())
    return ", ".join(f"{use} {size / MIB:.1f}" for use, size in uses.items())


def peak(samples: list[Usage]) -> Usage:
    return Usage(*map(max, zip(*map(dataclasses.astuple, samples), strict=True)))


def watch(server: Server, until: float) -> list[Usage]:
    """Lets the applications run until a time."""
    samples = []
    for left in range(SAMPLES_PER_WAIT, 0, -1):
        time.sleep(max(0, until - time.monotonic()) / left)
        samples.append(measure(server))
    return samples


def upgrade(site: BusySite) -> None:
    for server in site.members:
        server.stop()
        server.side = OURS
        site.start_servers()
        site.run("wait", "healthy", "--servers", "3", context="admin").succeeded()
    site.run("meta", "upgrade", "--force", context="admin").succeeded()


def kill(site: BusySite, servers: list[Server]) -> None:
    for server in servers:
        server.kill()
    if len(servers) == 1:
        site.advance(1)
    site.start_servers()


def check_streams(site: BusySite, copy: BusySite, period: Period) -> int:
    """Compares the streams of `copy` with the records of `site`. Returns the number of their entries."""
    count = 0
    for stream, record in site.app.records.items():
        entries = copy.app.connection.entries(stream)
        # Its messages continue to expire.
        record.check(entries, Period.since(period.begin) if stream == "METRICS" else period)
        count += len(entries)
    return count


def back_up_and_restore(site: BusySite) -> int:
    backup = site.check("backup", "create", "--all", "night", "--timeout", "60s", changes=["./night"]).period
    with BusySite(server_count=3, applications=()) as copy:
        copy.run("backup", "restore", "--all", site.work / "night", "--timeout", "60s").succeeded()
        count = check_streams(site, copy, backup)
    shutil.rmtree(site.work / "night")
    return count


def main() -> None:
    period_seconds = 60 * float(sys.argv[1] if sys.argv[1:] else 60) / PERIODS
    site = BusySite(LAST_RELEASE, server_count=3)
    environment = slow_sync_environment(site.directory, 0.002) | {"GOMEMLIMIT": f"{MEMORY_MIB}MiB"}
    watched, *others = site.members
    choices = random.Random(1)
    peaks = []
    with mock.patch.dict(os.environ, environment), site:
        begin = time.monotonic()
        for number in range(PERIODS):
            if number == UPGRADE_PERIOD:
                upgrade(site)
            kill(site, [choices.choice(others)])
            samples = watch(watched, begin + (number + 0.4) * period_seconds)
            kill(site, others if number % 3 == 1 else [choices.choice(others)])
            restored = back_up_and_restore(site)
            peaks.append(peak(samples + watch(watched, begin + (number + 1) * period_seconds)))
            print(f"minute {(time.monotonic() - begin) / 60:.0f}: {restored} entries restored, {peaks[-1]}", flush=True)
            if number >= UPGRADE_PERIOD:
                print(f"  MiB of memory now: {describe_memory(watched)}", flush=True)

        resident_mib = memory_bytes(watched.process, "VmHWM") / MIB
        kill(site, site.members)
        site.stop_applications()
        site.app.settle()
        count = check_streams(site, site, Period.since(time.monotonic()))
        print(f"{count} entries are as acknowledged; the resident memory was at most {resident_mib:.0f} MiB")

    assert resident_mib <= MEMORY_MIB
    before, last = peak(peaks[-8:-4]), peak(peaks[-4:])
    for name, allowed in dataclasses.asdict(ALLOWED_GROWTH).items():
        assert getattr(last, name) <= 1.25 * getattr(before, name) + allowed, f"{name} grows from {before} to {last}"


if __name__ == "__main__":
    main()
