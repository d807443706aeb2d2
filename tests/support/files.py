"""The files of a running server, which may remove or rename any of them at any time."""

import contextlib
import os
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")


def files_below(directory: Path, pattern: str = "*") -> list[Path]:
    """Returns the files whose paths end in `pattern`. `Path.rglob` would fail if a directory vanished."""
    paths = (Path(parent, name) for parent, _, names in os.walk(directory) for name in names)
    return [path for path in paths if path.match(pattern)]


def read_each(directory: Path, read: Callable[[Path], T], pattern: str = "*") -> dict[Path, T]:
    """Calls `read` for each of these files, and leaves out those that are gone by then."""
    results = {}
    for path in files_below(directory, pattern):
        with contextlib.suppress(FileNotFoundError):
            results[path] = read(path)
    return results


def bytes_below(directory: Path, pattern: str = "*") -> int:
    return sum(status.st_size for status in read_each(directory, Path.stat, pattern).values())
