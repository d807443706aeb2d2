"""Waiting for conditions, and comparing results."""

import os
import time

# How long anything may take. A test that passes never waits for this long.
PATIENCE_SECONDS = float(os.environ.get("MQTT_PATIENCE_SECONDS", "120"))


def wait_until(what, condition):
    """Returns the first true result of `condition`."""
    until = time.monotonic() + PATIENCE_SECONDS
    while not (result := condition()):
        assert time.monotonic() < until, f"waited {PATIENCE_SECONDS} s until {what}"
        time.sleep(0.02)
    return result


def same(got, expected, context=""):
    assert got == expected, f"{context}\n     got {got!r:.1500}\nexpected {expected!r:.1500}"
