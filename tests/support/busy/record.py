"""What applications have written and when it was acknowledged, and from that, what a reader may find."""

import collections
import dataclasses
import math
import time
from collections.abc import Iterable

Entry = tuple[str, bytes]


@dataclasses.dataclass(frozen=True)
class Period:
    """Two readings of `time.monotonic`."""

    begin: float
    end: float

    @staticmethod
    def since(begin: float) -> "Period":
        return Period(begin, time.monotonic())


@dataclasses.dataclass
class Change:
    """A write, or without a value a removal. It took effect at some time from `begun` to `confirmed`."""

    value: bytes | None
    begun: float
    confirmed: float = math.inf

    def confirm(self) -> None:
        self.confirmed = min(self.confirmed, time.monotonic())


class Record:
    """The changes of one asset, by key, object name, or the first word of a message."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._changes: dict[str, list[Change]] = {}

    def begin(self, key: str, value: bytes | None, delay_seconds: float = 0) -> Change:
        """Notes a change before its request is sent. An expiry has a delay."""
        change = Change(value, time.monotonic() + delay_seconds)
        self._changes.setdefault(key, [Change(None, -math.inf, -math.inf)]).append(change)
        return change

    def possible(self, period: Period) -> dict[str, set[bytes | None]]:
        """Returns the values that each key can have had in a period. `None` stands for its absence."""
        values: dict[str, set[bytes | None]] = collections.defaultdict(set)
        # The copies protect against the applications, which continue meanwhile.
        for key, changes in self._changes.copy().items():
            for change in changes[::-1]:
                if change.begun <= period.end:
                    values[key].add(change.value)
                if change.confirmed < period.begin:
                    break
        return dict(values)

    def stored_before(self, moment: float) -> list[str]:
        """Returns the keys whose first write was acknowledged by then, in the order in which they were sent."""
        changes = self._changes.copy()
        return [key for key in changes if any(first.confirmed < moment for first in changes[key][1:2])]

    def check_keys(self, found: Iterable[str], period: Period) -> None:
        """Rule 2 for a list of names: it has once what existed throughout, and nothing that never existed meanwhile."""
        possible = self.possible(period)
        counts = collections.Counter(found)
        self._refuse("missing", [key for key, values in possible.items() if None not in values and key not in counts])
        self._refuse("repeated", [key for key, count in counts.items() if count > 1])
        self._refuse("deleted or unknown", [key for key in counts if possible.get(key, {None}) == {None}])

    def check(self, found: Iterable[Entry], period: Period) -> None:
        """Rule 2 for a copy: as `check_keys`, and each key has a value that it had in the period."""
        entries = list(found)
        self.check_keys((key for key, _ in entries), period)
        possible = self.possible(period)
        self._refuse("wrong or outdated", [key for key, value in entries if value not in possible[key]])

    def _refuse(self, fault: str, keys: list[str]) -> None:
        assert not keys, f"{self.name}: {len(keys)} entries are {fault}: {keys[:10]}"


def entry_of(payload: bytes) -> Entry:
    """Returns the entry of a message in a stream that is neither a bucket nor an object store."""
    return payload.partition(b" ")[0].decode(), payload
