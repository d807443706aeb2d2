"""How much a test does. `TEST_SIZE` is `sample` (the default), `long` or `soak`; see tests/support/size/lib.rs."""

import os
import sys
from typing import TypeVar

T = TypeVar("T")


def size(sample: T, long: T, soak: T) -> T:
    """Returns the value for the size of this run."""
    values = {"sample": sample, "long": long, "soak": soak}
    name = os.environ.get("TEST_SIZE") or "sample"
    if name not in values:
        sys.exit(f"TEST_SIZE is sample, long or soak, not {name!r}")
    return values[name]


def is_long() -> bool:
    """Returns whether this run is larger than a sample. Only such a run checks upper limits on time."""
    return size(False, True, True)
