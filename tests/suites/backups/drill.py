"""The disaster drill: three accounts on a busy cluster are backed up, all disks are lost, and the backup is restored.

    NATS_RS_BIN=… tests/suites/backups/drill.py [ROUNDS]

The restored streams must agree with what the applications have recorded, and must continue.
"""

import random
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))

from support.busy.account import Account
from support.busy.applications import Config, Jobs, Orders, Sizes
from support.busy.connection import NO_MESSAGE_FOUND, Request, sequence_of
from support.busy.record import Period, entry_of
from support.busy.site import BusySite
from support.size import size
from support.wait import wait_until

ACCOUNTS = ("app", "shop", "bank")
SIZES = Sizes(entries=50, durables=5, large_object_bytes=100_000)
# More than a server reads ahead of the tool, so that it reads the later keys after they were overwritten.
BALLAST_BYTES = 3 * 1024 * 1024


def back_up(site: BusySite, number: int) -> Period:
    """Beside the steady load, changes happen within the backup of a bucket, and between those of related streams."""
    account = site.accounts[ACCOUNTS[number % len(ACCOUNTS)]]
    config = account.application(Config)

    def overwrite_keys() -> None:
        with account.turn:
            config.put(config.keys)

    with account.turn:
        for key in range(24):
            config.write({f"ballast.{key}": random.randbytes(BALLAST_BYTES // 24)})
    overwrite_keys()
    relay = site.relay(random.choice(site.members))
    nth = ACCOUNTS.index(account.name) + 1
    relay.after(lambda: relay.after(overwrite_keys, received=20_000), sent=b"STREAM.SNAPSHOT.KV_CONFIG ", nth=nth)
    for stream in b"JOBS", b"DEAD", b"ORDERS", b"OUTBOX", b"ARCHIVE", b"REPLICA":
        relay.after(lambda: move_messages(account), sent=b"STREAM.SNAPSHOT.%s " % stream, nth=nth)
    command = ["backup", "create", "--contexts", ",".join(["admin", *ACCOUNTS]), "night", "--timeout", "60s"]
    return site.check(
        *command, "--chunk-size", "16K", "--window-size", "64K", through=relay, changes=["./night"]
    ).period


def move_messages(account: Account) -> None:
    with account.turn:
        account.application(Jobs).step()
        account.application(Orders).publish(1, 1)
        account.settle()


def check_streams(account: Account, backup: Period) -> None:
    for stream, record in account.records.items():
        entries = account.connection.entries(stream)
        # Its messages continue to expire.
        record.check(entries, Period.since(backup.begin) if stream == "METRICS" else backup)


def check_jobs(account: Account, backup: Period) -> None:
    """Each stream alone may lack a job that has failed during the backup, but one of the two must have it."""
    found = {key for stream in ("JOBS", "DEAD") for key, _ in account.connection.entries(stream)}
    lost = [key for key in account.records["JOBS"].stored_before(backup.begin) if Jobs.fails(key) and key not in found]
    assert not lost, f"{account.name}: these jobs are neither in JOBS nor in DEAD: {lost}"


def check_durables(account: Account, backup: Period) -> None:
    connection = account.connection
    orders = account.application(Orders)
    consumers = {info["name"]: info for info in connection.listed("CONSUMER.LIST.ORDERS", "consumers")}
    durables = {name for name in orders.consumers.stored_before(backup.begin) if not name.startswith("brief-")}
    assert durables <= consumers.keys(), f"{account.name}: ORDERS lacks {durables - consumers.keys()}"

    floor = consumers["billing"]["ack_floor"]["stream_seq"]
    billed = [entry_of(order.payload) for sequence, order in connection.messages("ORDERS").items() if sequence <= floor]
    orders.billed.check(billed, backup)
    [delivery] = wait_until("billing continues", lambda: connection.fetch("ORDERS", "billing", 1))
    assert sequence_of(delivery) == floor + 1, f"{account.name}: billing has {delivery} after {floor}"


def check_worker(account: Account, stream: str, subject: str) -> None:
    """The restored worker can finish all its jobs: none is behind its position and still in the queue."""
    connection = account.connection

    def has_finished() -> bool:
        connection.request_all([Request(job.reply, b"+ACK") for job in connection.fetch(stream, "worker", 100)])
        return not connection.api(f"STREAM.INFO.{stream}", {"subjects_filter": subject})["state"].get("subjects")

    wait_until(f"{account.name}: the worker has emptied {stream}", has_finished)


def check_copies(account: Account, backup: Period) -> None:
    """A new message follows all older ones of its origin. When it has arrived, a copy must have each of them once."""
    connection = account.connection
    subjects = ["orders.after", "outbox.after"]
    connection.request_all([Request(subject, subject.encode(), [("Nats-Msg-Id", subject)]) for subject in subjects])
    gets = [Request.api("STREAM.MSG.GET.ARCHIVE", {"last_by_subj": subject}) for subject in subjects]
    gets.append(Request.api("STREAM.MSG.GET.REPLICA", {"last_by_subj": "orders.after"}))
    wait_until(
        f"{account.name}: ARCHIVE and REPLICA have the messages from after the restore",
        lambda: all("message" in response for response in connection.request_all(gets, [NO_MESSAGE_FOUND])),
    )
    orders = {sequence: message.payload for sequence, message in connection.messages("ORDERS").items()}
    mirrored = {sequence: message.payload for sequence, message in connection.messages("REPLICA").items()}
    assert mirrored == orders, f"{account.name}: REPLICA and ORDERS differ in {mirrored.items() ^ orders.items()}"

    archived = [key for key, _ in connection.entries("ARCHIVE")]
    account.records["ARCHIVE"].check_keys([key for key in archived if key not in subjects], backup)
    ordered = [entry_of(order)[0] for order in orders.values()]
    assert [key for key in archived if key.startswith("order")] == ordered, f"{account.name}: ARCHIVE has {archived}"
    letters = [key for key in archived if key.startswith("letter")]
    outbox = account.records["OUTBOX"]
    sent = outbox.stored_before(time.monotonic())
    expected = sent[: max(len(letters), len(outbox.stored_before(backup.begin)))]
    assert set(letters) == set(expected), f"{account.name}: ARCHIVE has skipped {set(expected) - set(letters)}"


def settings(account: Account) -> dict[str, object]:
    streams = account.connection.listed("STREAM.LIST", "streams")
    return {info["config"]["name"]: info["config"] | {"metadata": None} for info in streams}


def drill(number: int) -> None:
    with BusySite(server_count=3, accounts=ACCOUNTS, sizes=SIZES) as site:
        site.advance(1)
        before = {name: settings(account) for name, account in site.accounts.items()}
        backup = back_up(site, number)
        site.lose_all_disks()
        site.run("backup", "restore", "--contexts", ",".join(ACCOUNTS), "night", "--timeout", "60s").succeeded()
        for name, account in site.accounts.items():
            assert settings(account) == before[name], f"{name}: {settings(account)} instead of {before[name]}"
            check_streams(account, backup)
            check_jobs(account, backup)
            check_durables(account, backup)
            check_worker(account, "JOBS", "jobs.new")
            check_worker(account, "EVENTS", "events.new")
            check_copies(account, backup)


def main() -> None:
    for number in range(int(sys.argv[1]) if sys.argv[1:] else size(1, 6, 200)):
        begin = time.monotonic()
        drill(number)
        print(f"round {number + 1} has passed in {time.monotonic() - begin:.1f} s")


if __name__ == "__main__":
    main()
