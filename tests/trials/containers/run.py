"""Builds the image with Podman, and runs it alone, with Compose and on Kubernetes.

    run.py [PART...]    only these: image compose move-state burst kubernetes

NATS_RS_BIN is the program for the image; `burst` needs an optimised one. NATS_CHART names a directory with the
official Helm chart, which is otherwise downloaded. A part that the machine cannot run is listed as skipped, also in CI.
"""

import os
import signal
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from trials.containers import compose, image, kubernetes
from trials.containers.sandbox import Sandbox, UnavailableError

PARTS = {
    "image": image.check,
    "compose": compose.down_and_up,
    "move-state": compose.move_state,
    "burst": compose.burst,
    "kubernetes": kubernetes.check,
}


def main() -> None:
    chosen = sys.argv[1:] or list(PARTS)
    if not set(chosen) <= set(PARTS):
        sys.exit(__doc__)
    os.umask(0o022)
    # The sandboxes remove their cgroups and files when the stack unwinds.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    try:
        with Sandbox() as engine:
            image.build(engine)
            for name in chosen:
                try:
                    PARTS[name](engine)
                except UnavailableError as reason:
                    print(f"\nSKIPPED containers, part {name}: {reason}")
                except Exception:
                    engine.keep_logs('for name in $(podman ps -aq); do echo "==> $name <=="; podman logs $name; done')
                    raise
    except UnavailableError as reason:
        print(f"\nSKIPPED containers: {reason}")


if __name__ == "__main__":
    main()
