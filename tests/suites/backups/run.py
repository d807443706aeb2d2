"""Tests of backups with the tool, on both servers.

NATS_RS_BIN=… tests/suites/backups/run.py making|directories|restoring|incidents|transfers [PART_OF_A_NAME]
"""

import concurrent.futures
import importlib
import os
import sys
import time
import traceback
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2]))


def passes(case: Callable[..., None], *arguments: object) -> bool:
    begin = time.monotonic()
    try:
        case(*arguments)
    except Exception:
        print(f"FAILED {case.__name__} {arguments}\n{traceback.format_exc()}")
        return False
    print(f"ok {case.__name__} {arguments} in {time.monotonic() - begin:.1f} s")
    return True


def main() -> None:
    # With more threads, nats-server has compressed a whole stream before a test can change it.
    os.environ["GOMAXPROCS"] = "2"
    module = importlib.import_module(sys.argv[1])
    cases = [case for case in module.CASES if "".join(sys.argv[2:]) in case[0].__name__]
    assert cases, "no test has this name"
    with concurrent.futures.ThreadPoolExecutor(getattr(module, "AT_ONCE", 1)) as pool:
        results = list(pool.map(lambda case: passes(*case), cases))
    sys.exit(results.count(False))


if __name__ == "__main__":
    main()
