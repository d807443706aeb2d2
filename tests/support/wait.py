"""Waiting for conditions."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")

# A deadline against hanging. A test that passes never waits for this long.
PATIENCE_SECONDS = 120


def wait_until(what: str, condition: Callable[[], T]) -> T:
    """Returns the first true result of `condition`. The pauses grow, so that a long wait leaves the CPU to the servers."""
    begin = time.monotonic()
    while not (result := condition()):
        waited = time.monotonic() - begin
        assert waited < PATIENCE_SECONDS, f"waited {PATIENCE_SECONDS} s until {what}"
        time.sleep(min(0.01 + waited / 5, 0.2))
    return result
