"""Runs the tests of the tools that a sample has against an older release of nats-server.

    tests/suites/repeated/with_older_nats_server.py TEST_PROGRAM RELEASE

The release is one of those that tests/run installs into tests/.venv/releases. A test ends where its release lacks something. That is no
failure if the tool has named a later release that has it; every other end is one.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2]))

from support.programs import server_command

NEEDED = re.compile(r"needs (?:JetStream API level \d+ \()?nats-server 2\.(\d+)")


def main():
    program, release = sys.argv[1:]
    [server] = server_command(release)
    environment = os.environ | {"NATS_SERVER": server, "NATS_SERVER_RELEASES": str(Path(server).parents[2])}
    command = [program, "tools::", "--test-threads", "4", "--skip", "the_newest_server"]
    output = subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, errors="replace").stdout
    summary = re.search(r"^test result: \w+\. ([1-9]\d*) passed", output, re.MULTILINE)
    if not summary:
        sys.exit(f"{output}\ntests/suites/repeated/with_older_nats_server.py: no test has passed")
    parts = re.split(r"^---- (\S+) stdout ----$", output, flags=re.MULTILINE)[1:]
    ended = dict(zip(parts[::2], parts[1::2]))
    minor = int(release.split(".")[1])
    failed = [name for name, text in ended.items() if not any(int(needed) > minor for needed in NEEDED.findall(text))]
    for name in failed:
        print(f"\n{name} failed:\n{ended[name].split('stack backtrace:')[0]}")
    print(f"nats-server {release}: {summary[1]} passed, {len(ended) - len(failed)} ended at a missing feature, {len(failed)} failed")
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
