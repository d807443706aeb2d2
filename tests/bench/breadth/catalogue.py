"""The list of all loads."""

import dataclasses
import functools
from collections.abc import Callable

from rig import Rig

Function = Callable[..., None]


@dataclasses.dataclass(frozen=True)
class Load:
    name: str
    large_count: int
    run: Callable[[Rig, int], None]


LOADS: dict[str, Load] = {}


def load(large_count: int, variant: str = "", **arguments: object) -> Callable[[Function], Function]:
    """Registers a function as the load FILE.FUNCTION or FILE.FUNCTION.VARIANT.

    The function receives a rig, the count and `arguments`. Its work must be proportional to the count.
    """

    def register(function: Function) -> Function:
        name = f"{function.__module__.removeprefix('loads.')}.{function.__name__}"
        if variant:
            name += f".{variant}"
        assert name not in LOADS, f"two loads are named {name}"
        LOADS[name] = Load(name, large_count, functools.partial(function, **arguments))
        return function

    return register
