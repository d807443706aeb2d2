"""The table of results, and the loads that break a limit."""

import dataclasses
from collections.abc import Callable, Sequence

from meter import Measurement

from support.programs import GO, OURS

RATIO_MAX = 1.2
GOOD_RATIO = 0.5
GROWTH_MAX = 15
WAIT_SECONDS_MAX = 0.1
COMMAND_RATIO_MAX = 3
# A smaller CPU time is mostly noise, which would make up a growth.
GROWTH_BASE_SECONDS_MIN = 0.002


@dataclasses.dataclass
class Row:
    """The measurements of a load, by size and side. Its figures are of the largest size, and None if not measured."""

    name: str
    sizes: dict[str, dict[str, Measurement]] = dataclasses.field(default_factory=dict)

    def figure(self, side: str, field: str, size: str = "") -> float | None:
        measurement = self.sizes.get(size or list(self.sizes)[-1], {}).get(side)
        if measurement is None or measurement.error:
            return None
        return getattr(measurement, field)

    def ratio(self, size: str = "") -> float | None:
        return _divide(self.figure(OURS, "cpu_seconds", size), self.figure(GO, "cpu_seconds", size))

    def cpu_growth(self, side: str = OURS) -> float | None:
        small = self.figure(side, "cpu_seconds", "small")
        if small is None:
            return None
        return _divide(self.figure(side, "cpu_seconds", "large"), max(small, GROWTH_BASE_SECONDS_MIN))

    def memory_growth(self) -> float | None:
        return _divide(self.figure(OURS, "peak_bytes", "large"), self.figure(OURS, "peak_bytes", "small"))

    def wait(self, side: str = OURS) -> float | None:
        return self.figure(side, "longest_wait_seconds")

    def command_ratio(self) -> float | None:
        return _divide(self.figure(OURS, "wall_seconds"), self.figure(OURS, "raw_client_seconds"))

    def errors(self) -> list[str]:
        return [
            f"{self.name}, {size}, {side}: {measurement.error}"
            for size, sides in self.sizes.items()
            for side, measurement in sides.items()
            if measurement.error
        ]

    def notes(self) -> str:
        notes = [f"{side} {each.note}" for side, each in list(self.sizes.values())[-1].items() if each.note]
        if (ratio := self.command_ratio()) is not None:
            cpu = self.figure(OURS, "command_cpu_seconds") / self.figure(OURS, "count")
            notes.append(f"{ratio:.1f} times the raw client, {cpu * 1e6:.1f} µs of the command's CPU for each")
        return "; ".join(notes)


LIMITS: dict[str, tuple[Callable[[Row], float | None], float]] = {
    f"CPU time above {RATIO_MAX} times that of nats-server": (Row.ratio, RATIO_MAX),
    f"growth of CPU time above {GROWTH_MAX} times": (Row.cpu_growth, GROWTH_MAX),
    f"growth of memory above {GROWTH_MAX} times": (Row.memory_growth, GROWTH_MAX),
    f"wait of a publisher above {WAIT_SECONDS_MAX} s": (Row.wait, WAIT_SECONDS_MAX),
    f"command above {COMMAND_RATIO_MAX} times a raw client": (Row.command_ratio, COMMAND_RATIO_MAX),
}


def worst_first(rows: Sequence[Row]) -> list[Row]:
    return sorted(rows, key=lambda row: (not row.errors(), -(row.ratio() or 0)))


def summarize(rows: Sequence[Row]) -> dict:
    broken = {}
    for title, (figure, limit) in LIMITS.items():
        values = {row.name: value for row in rows if (value := figure(row)) is not None}
        above = {name: values[name] for name in sorted(values, key=values.get, reverse=True) if values[name] > limit}
        broken[title] = {"measured": len(values), "above": above}
    ratios = [ratio for row in rows if (ratio := row.ratio()) is not None]
    return {
        "compared": len(ratios),
        "at_most_half": sum(ratio <= GOOD_RATIO for ratio in ratios),
        "limits": broken,
        "errors": [error for row in rows for error in row.errors()],
    }


def as_json(rows: Sequence[Row]) -> dict:
    loads = [{"ratio": row.ratio(), **dataclasses.asdict(row)} for row in worst_first(rows)]
    return {"summary": summarize(rows), "loads": loads}


def print_table(rows: Sequence[Row]) -> None:
    width = max(len(row.name) for row in rows)
    pairs = "".join(f"{title:>16}" for title in ("CPU ms", "wall ms", "peak MB", "CPU growth", "wait ms"))
    print(f"{'':{width}}{'':8}{'CPU ratio':>16}{pairs}")
    print(f"{'load':{width}}{'count':>8}{'large':>8}{'small':>8}" + f"{'ours':>8}{'Go':>8}" * 5)
    for row in worst_first(rows):
        cells = [_cell(row.figure(OURS, "count") or row.figure(GO, "count"))]
        cells += [_cell(row.ratio(size), digits=2) for size in ("large", "small")]
        for field, scale in ("cpu_seconds", 1e3), ("wall_seconds", 1e3), ("peak_bytes", 1e-6):
            cells += [_cell(row.figure(side, field), scale) for side in (OURS, GO)]
        cells += [_cell(row.cpu_growth(side), digits=1) for side in (OURS, GO)]
        cells += [_cell(row.wait(side), 1e3) for side in (OURS, GO)]
        print(f"{row.name:{width}}{''.join(cells)}  {row.notes()}".rstrip())


def print_summary(rows: Sequence[Row]) -> None:
    summary = summarize(rows)
    if summary["compared"]:
        share = summary["at_most_half"] / summary["compared"]
        print(f"\nat most half the CPU time: {summary['at_most_half']} of {summary['compared']} ({share:.0%})")
    for title, limit in summary["limits"].items():
        print(f"{title}: {len(limit['above'])} of {limit['measured']}")
        for name, value in limit["above"].items():
            print(f"  {value:7.2f}  {name}")
    print(f"failed runs: {len(summary['errors'])}")
    for error in summary["errors"]:
        print(f"  {error}")


def _divide(dividend: float | None, divisor: float | None) -> float | None:
    if dividend is None or not divisor:
        return None
    return dividend / divisor


def _cell(value: float | None, scale: float = 1, digits: int = 0) -> str:
    if value is None:
        return f"{'-':>8}"
    return f"{value * scale:8.{digits}f}"
