"""The procedures of docs/topics/kubernetes.md, with the commands of that page and the official chart."""

import json
import os
import re
import shutil
from pathlib import Path

from support.programs import ROOT, program
from support.wait import wait_until
from trials.containers import node
from trials.containers.page import blocks
from trials.containers.publisher import Publisher
from trials.containers.sandbox import MAPPED_ROOT, Sandbox, UnavailableError, output, require

TOOLS = (ROOT / "tests/.cache/kubernetes").resolve()
PACKAGES = [f"kubernetes-{part}=1.34" for part in ("server", "node", "client")]
PACKAGES += ["kubernetes-helm=4", "etcd", "coredns"]

VALUES = (ROOT / "packaging/kubernetes/values.yaml").read_text()
INSTALL, ADMIN = blocks("kubernetes.md", "Install")
REPOSITORY = re.search(r"repo add nats (\S+)", INSTALL)[1]
VERSION = re.search(r"--version (\S+)", INSTALL)[1]
REGISTRY = re.search(r"registry=(\S+)", INSTALL)[1]
TAG = re.search(r"tag: (\S+)", VALUES)[1]
TOOL = "kubectl exec nats-0 -c nats -- nats-rs"
ROLLOUT = "kubectl rollout status statefulset/nats"

# The sandbox reaches neither the chart's repository nor a registry.
HELM = """
helm() {
  case $1 in
    repo) ;;
    install | upgrade)
      command helm "${@/#nats\\/nats/./nats}" --set global.image.pullPolicy=Never \
        --set reloader.image.fullImageName=localhost/reloader:1 ;;
    *) command helm "$@" ;;
  esac
}
"""

# Its arguments are `-pid FILE -config FILE`.
RELOADER = """
known=$(< "$4")
while sleep 1; do
  current=$(< "$4")
  [ "$current" = "$known" ] || kill -HUP "$(< "$2")"
  known=$current
done
"""

# An installation of nats-server with the chart's defaults: as root, and with the chart's probes.
GO_VALUES = """
config: { cluster: { enabled: true }, jetstream: { enabled: true } }
container: { image: { fullImageName: "localhost/nats-server:1" } }
natsBox: { enabled: false }
"""


def install_tools() -> None:
    require("containerd", "ctr", "openssl", "/usr/lib/cni/bridge")
    if not (TOOLS / "bin/kubelet").exists():
        require("micromamba", path=os.environ["PATH"])
        output("micromamba", "create", "--yes", "--prefix", TOOLS, "--channel", "conda-forge", *PACKAGES)


def get_chart(directory: Path) -> None:
    if chart := os.environ.get("NATS_CHART"):
        shutil.copytree(ROOT / chart, directory / "nats")
        return
    pull = [TOOLS / "bin/helm", "pull", "nats", "--repo", REPOSITORY, "--version", VERSION, "--untar"]
    try:
        output(*pull, cwd=directory, env=os.environ | {"HELM_CACHE_HOME": str(directory / "helm")})
    except AssertionError as error:
        reason = str(error).splitlines()[-1]
        raise UnavailableError(f"set NATS_CHART to a directory with the chart {VERSION}. {reason}") from error


def save_images(engine: Sandbox, archive: Path) -> None:
    """Saves our image under two tags, one with nats-server and our tools, and stand-ins for the other two of a pod."""
    engine.run(f"mkdir context; cp $(command -v catatonit) context; cp '{program('NATS_SERVER')}' context/go")
    images = {
        f"{REGISTRY}/nats-rs:{TAG}": "",
        f"{REGISTRY}/nats-rs:next": "LABEL next=1",
        "localhost/nats-server:1": "COPY go /usr/local/sbin/nats-server",
        "localhost/reloader:1": f"ENTRYPOINT {json.dumps(['sh', '-c', RELOADER, 'reloader'])}",
        node.PAUSE_IMAGE: 'COPY catatonit /\nENTRYPOINT ["/catatonit", "-P"]',
    }
    for name, lines in images.items():
        engine.write("context/Dockerfile", f"FROM localhost/nats-rs\n{lines}\n")
        engine.run(f"podman build --pull=never --network none -t {name} context")
    engine.run(f"podman save --multi-image-archive -o {archive} {' '.join(images)}")


class Release:
    def __init__(self, box: Sandbox) -> None:
        self.box = box

    def run(self, commands: str) -> str:
        return self.box.run(f"{HELM}{ADMIN.splitlines()[0]}\n{commands}")

    def pods(self) -> list[dict]:
        pods = json.loads(self.box.run("kubectl get pods -o json"))["items"]
        return [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]

    def addresses(self) -> list[tuple[str, int]]:
        """Returns the pods that are ready, as the service would."""
        statuses = [pod["status"] for pod in self.pods()]
        ready = [it for it in statuses if it["phase"] == "Running" and it["containerStatuses"][0]["ready"]]
        return [(status["podIP"], 4222) for status in ready]

    def change(self, commands: str, servers: int = 3, tag: str = TAG) -> None:
        """Runs commands after which the cluster must become healthy, without a crash or a failed liveness probe."""
        self.run(f"{commands}\n{ROLLOUT}\nadmin wait healthy --servers {servers} --deadline 3m")
        pods = self.pods()
        assert [pod["spec"]["containers"][0]["image"] for pod in pods] == [f"{REGISTRY}/nats-rs:{tag}"] * servers
        assert all(pod["status"]["containerStatuses"][0]["restartCount"] == 0 for pod in pods), "a server has restarted"

    def await_reloads(self, count: int) -> None:
        # The kubelet updates the files of a pod once a minute, or when the pod changes.
        self.run(f"kubectl annotate pods --all --overwrite reloads={count}")
        log = "kubectl logs nats-0 -c nats"
        wait_until("a reload", lambda: self.run(log).count("Reloaded server configuration") == count)


def operate(release: Release) -> None:
    upgrade = "helm upgrade nats nats/nats --reuse-values --set"
    release.change(INSTALL.replace("packaging/kubernetes/", "") + ADMIN)
    with Publisher(release.addresses) as publisher:
        publisher.check("the installation")
        release.change(f"{upgrade} container.image.tag=next", tag="next")
        publisher.check("an upgrade")
        release.change("helm rollback nats")
        publisher.check("a rollback")

        release.change(f"{upgrade} config.cluster.replicas=4", servers=4)
        release.await_reloads(1)
        # The server that leaves must have a replica to hand over.
        release.run(f"{TOOL} stream cluster peer-remove ORDERS nats-2 -f")
        release.change("", servers=4)
        publisher.check("a fourth server")
        release.change(*blocks("kubernetes.md", "Scale"))
        release.await_reloads(2)
        publisher.check("its removal")

        volume = "kubectl get pvc nats-js-nats-1 -o jsonpath={.spec.volumeName}"
        lost = release.run(volume)
        release.change(*blocks("kubernetes.md", "A lost volume"))
        assert release.run(volume) != lost
        # The check reads from the leader.
        release.run(f"{TOOL} stream cluster step-down ORDERS --preferred nats-1 -f")
        publisher.check("a lost volume")
    release.run("helm uninstall nats; kubectl delete pvc --all")


def replace_nats_server(release: Release) -> None:
    release.box.write("go.yaml", GO_VALUES)
    release.run(f"helm install nats nats/nats -f go.yaml\n{ROLLOUT}\n{INSTALL.splitlines()[-1]}")
    assert "nats-rs" not in release.run("kubectl logs nats-0 -c nats")
    flag, commands = blocks("kubernetes.md", "Replace nats-server")
    values = VALUES.replace("\ncontainer:\n  image:\n", f"\n{flag}  image:\n    registry: {REGISTRY}\n")
    release.box.write("values.yaml", values)
    with Publisher(release.addresses) as publisher:
        publisher.check("an installation of nats-server")
        release.change(commands)
        publisher.check("its replacement")


def check(engine: Sandbox) -> None:
    install_tools()
    with Sandbox(MAPPED_ROOT, TOOLS) as box:
        get_chart(box.directory)
        print("- start Kubernetes")
        save_images(engine, box.directory / "images.tar")
        box.write("values.yaml", VALUES)
        try:
            node.start(box)
            with box.network():
                operate(Release(box))
                replace_nats_server(Release(box))
        except Exception:
            print(box.run("set +e; tail -n 20 *.log /var/log/pods/*/nats/*; kubectl get events,pods | tail -n 30"))
            box.keep_logs("tail -n +1 *.log /var/log/pods/*/nats/*")
            raise
