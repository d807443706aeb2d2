"""An hour in use: the busy site on three servers with slow syncs and little memory, amid faults and an upgrade.

    NATS_RS_BIN=… NATS_RS_RELEASES=target/released tests/trials/hour_in_use.py [MINUTES]

The hour has twelve periods. Each has kills and a backup, which is restored on other servers and compared with what the
applications have recorded. After the upgrade, each also has a burst beyond the memory, in which disks stall.
The first server is not killed after its upgrade, so a leak would show there. From then on, `doctor` runs with
each sample, and may warn only of what this test does on purpose.
"""

import dataclasses
import json
import os
import random
import shutil
import sys
import time
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from support.busy.burst import STREAM, burst
from support.busy.record import Period
from support.busy.site import BusySite
from support.files import bytes_below
from support.programs import LAST_RELEASE, OURS
from support.server import Server, memory_bytes
from support.slow_disk import slow_sync_environment
from support.wait import wait_until

PERIODS = 12
UPGRADE_PERIOD = 2
MIB = 1 << 20
MEMORY_MIB = 256
SAMPLES_PER_WAIT = 10
BURST_MIB = 384
STALL_SECONDS = 5
# What the applications do on purpose throughout the hour, by stream and cause.
PROVOKED_FINDINGS = {
    # Every other job becomes a dead letter. Its consumer reports that, or after an election the stream that stores it.
    ("JOBS", "stored_dead_letters"),
    ("DEAD", ""),
    # No consumer takes the parked jobs.
    ("JOBS", "never_taken"),
    # These workers keep a backlog of many minutes, which grows whenever they receive a message again.
    ("EVENTS", "falls_behind"),
    ("JOBS", "falls_behind"),
    ("ORDERS", "falls_behind"),
}


@dataclasses.dataclass
class Usage:
    memory_mib: float = 0
    # Some streams of the site only grow, so this is without the bytes of their messages.
    disk_mib: float = 0
    descriptors: float = 0


# The peak of the last periods may exceed that of the periods before by a quarter and by this much.
ALLOWED_GROWTH = Usage(memory_mib=4, disk_mib=16, descriptors=8)


def measure(server: Server) -> Usage:
    disk_bytes = bytes_below(server.directory / "store")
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


def warnings_of_doctor(site: BusySite) -> list[str]:
    run = site.run("doctor", "--timeout", "60s", "-o", "json", context="admin")
    assert run.status in (0, 4), str(run)
    return [
        f"{each['summary']} {each['evidence']}"
        for each in json.loads(run.stdout)["findings"]
        if each["severity"] != "notice"
        and not (each["rule"] == "consumer" and (each["stream"], each["cause"]) in PROVOKED_FINDINGS)
    ]


def watch(site: BusySite, until: float, event: str, warnings: list[str]) -> list[tuple[Usage, str]]:
    """Lets the applications run until a time. Returns samples of the first server, with their times and its memory.

    Adds the warnings of `doctor` to `warnings`, so that one of them does not end the hour.
    """
    server = site.members[0]
    begin = time.monotonic()
    samples = []
    for left in range(SAMPLES_PER_WAIT, 0, -1):
        time.sleep(max(0, until - time.monotonic()) / left)
        samples.append((measure(server), f"{time.monotonic() - begin:.0f} s after {event}: {describe_memory(server)}"))
        if server.side == OURS:
            warnings += [f"{time.monotonic() - begin:.0f} s after {event}: {each}" for each in warnings_of_doctor(site)]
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


def burst_and_stall(site: BusySite, number: int) -> str:
    """The disk of the leader, that of a follower, and all disks stall in turn."""
    whose = ["the leader", "a follower", "all servers"][number % 3]

    def stall() -> None:
        leader = site.leader(STREAM)
        follower = next(server for server in site.members if server is not leader)
        servers = {"the leader": [leader], "a follower": [follower], "all servers": site.members}[whose]
        switches = [site.directory / str(server.process.pid) for server in servers]
        for switch in switches:
            switch.touch()
        time.sleep(STALL_SECONDS)
        for switch in switches:
            switch.unlink()

    begin = time.monotonic()
    count = burst(site, BURST_MIB * MIB, stall)
    seconds = time.monotonic() - begin
    # A server warns of its disk for ten seconds after a stall.
    wait_until("no disk counts as slow", lambda: not any("for a sync" in each for each in warnings_of_doctor(site)))
    return f"a burst of {count} messages is stored in {seconds:.0f} s, with a stall of {whose}"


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
    environment = slow_sync_environment(site.directory, 0.002)
    environment |= {"GOMEMLIMIT": f"{MEMORY_MIB}MiB", "SYNC_STALLS": str(site.directory)}
    watched, *others = site.members
    choices = random.Random(1)
    peaks = []
    warnings: list[str] = []
    with mock.patch.dict(os.environ, environment), site:
        begin = time.monotonic()
        for number in range(PERIODS):
            if number == UPGRADE_PERIOD:
                upgrade(site)
            kill(site, [choices.choice(others)])
            samples = watch(site, begin + (number + 0.3) * period_seconds, "a kill", warnings)
            kill(site, others if number % 3 == 1 else [choices.choice(others)])
            restored = back_up_and_restore(site)
            samples += watch(site, begin + (number + 0.75) * period_seconds, "the restore", warnings)
            peaks.append(peak([usage for usage, _ in samples]))
            print(f"minute {(time.monotonic() - begin) / 60:.0f}: {restored} entries restored, {peaks[-1]}", flush=True)
            samples.sort(key=lambda sample: sample[0].memory_mib)
            print(f"  least MiB, {samples[0][1]}\n  most MiB, {samples[-1][1]}", flush=True)
            if number >= UPGRADE_PERIOD:
                print(f"  {burst_and_stall(site, number)}", flush=True)
            # A burst may use the whole budget, which would hide a leak. So the samples pause after it.
            time.sleep(max(0, begin + (number + 1) * period_seconds - time.monotonic()))

        resident_mib = memory_bytes(watched.process, "VmHWM") / MIB
        kill(site, site.members)
        site.stop_applications()
        site.app.settle()
        count = check_streams(site, site, Period.since(time.monotonic()))
        print(f"{count} entries are as acknowledged; the resident memory was at most {resident_mib:.0f} MiB")

        assert resident_mib <= MEMORY_MIB
        assert not warnings, "\n".join(["doctor has warned:", *warnings])
        before, last = peak(peaks[-8:-4]), peak(peaks[-4:])
        for name, allowed in dataclasses.asdict(ALLOWED_GROWTH).items():
            limit = 1.25 * getattr(before, name) + allowed
            assert getattr(last, name) <= limit, f"{name} grows from {before} to {last}"


if __name__ == "__main__":
    main()
