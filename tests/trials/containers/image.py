"""Builds packaging/Dockerfile with Podman and no registry, and checks what docs/topics/install.md says of it."""

import hashlib
import os
import re
import resource
import shlex
import tempfile
from pathlib import Path

from support.programs import ROOT, program
from support.wait import wait_until
from trials.containers.sandbox import Sandbox, output, require

DOCKERFILE = (ROOT / "packaging/Dockerfile").read_text()

# Without `dns_servers`, Podman would add public ones.
CONTAINERS_CONF = """
[containers]
log_driver = "k8s-file"
default_ulimits = ["nofile={files}:{files}", "nproc=4096:4096"]
dns_servers = ["10.89.0.1"]
[network]
network_backend = "netavark"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
pull_policy = "never"
"""

BOOTSTRAP = """
debootstrap --variant=minbase {release} root
chroot root sh -ec 'apt-get clean; apt-get update; apt-get install -y -d --no-install-recommends {packages}'
mkdir -p done/repo
mv root/var/cache/apt/archives/*.deb done/repo
(cd done/repo && dpkg-scanpackages . > Packages)
echo 'deb [trusted=yes] file:/repo ./' > root/etc/apt/sources.list
rm -r root/var/lib/apt/lists/* root/var/cache/apt/*.bin root/usr/share/locale/*
tar --one-file-system -C root -cf done/root.tar .
"""

# Each must succeed beside a server, and fail without one. The brackets keep a pattern from matching its own shell.
HEALTH_CHECKS = [
    "nats-rs health",
    "nc -z localhost 4222",
    "nc -zv -w 60 127.0.0.1 4222 &> /dev/null",
    "echo PING | nc localhost 4222 | grep PONG",
    r"echo -e 'PING\r' | nc localhost 4222 | grep PONG",
    r"printf 'GET /healthz HTTP/1.0\r\n\r\n' | nc localhost 8222 | grep '200 OK'",
    "wget -q -T 60 --spider http://localhost:8222/healthz",
    "wget --no-verbose --tries=1 -O- http://localhost:8222/healthz | grep ok",
    "ps | grep '[n]ats-server'",
    "ps aux | grep '[n]ats-server'",
    "pgrep nats-server",
    "pidof nats-server",
]


def bootstrap(release: str, packages: str) -> Path:
    """Returns a directory with a minimal Debian, and with the only source of its apt, which has these packages."""
    script = BOOTSTRAP.format(release=release, packages=packages)
    cache = (ROOT / f"tests/.cache/debian-{hashlib.sha256(script.encode()).hexdigest()[:8]}").resolve()
    if not cache.exists():
        cache.parent.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache.parent) as work:
            output("unshare", "--mount", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", script, cwd=work)
            Path(work, "done").rename(cache)
    return cache


def build(box: Sandbox) -> None:
    """Builds the image `nats-rs`. The tarball of NATS_RS_BIN replaces the stage `build`, which would compile it."""
    require("runc", "iptables", "debootstrap", "dpkg-scanpackages")
    print("- build the image")
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    box.write("own/etc/containers/containers.conf", CONTAINERS_CONF.format(files=files))
    box.write("own/etc/containers/policy.json", '{"default": [{"type": "insecureAcceptAnything"}]}')
    storage = '[storage]\ndriver = "overlay"\ngraphroot = "/var/lib/containers"\nrunroot = "/run/containers"'
    box.write("own/etc/containers/storage.conf", storage)
    base = re.search(r"FROM debian:(\w+)-slim AS base.*?--no-install-recommends (.*?) \\", DOCKERFILE, re.DOTALL)
    debian = bootstrap(*base.groups())
    pack = [ROOT / "packaging/build", "--binary", program("NATS_RS_BIN"), "--output", box.directory]
    output(*pack, env=os.environ | {"DPKG_DEB_COMPRESSOR_TYPE": "none"})
    box.run(f"""
        mkdir -p build/tarball
        tar -xzf nats-rs-*.tar.gz -C build/tarball --strip-components=1
        podman import '{debian}/root.tar' docker.io/library/debian:{base[1]}-slim
        podman build --pull=never --network none --layers=false -v '{debian}/repo:/repo:ro' \
            --build-context build=$PWD/build -f '{ROOT}/packaging/Dockerfile' -t nats-rs '{ROOT}'
    """)


def start(box: Sandbox, name: str, arguments: str, ready: str = "Server is ready") -> None:
    box.run(f"podman run -d --name {name} {arguments}")
    wait_until(f"{name} logs {ready!r}", lambda: ready in box.run(f"podman logs {name} 2>&1"))


def status_after(box: Sandbox, name: str, signal: str) -> int:
    box.run(f"podman kill --signal {signal} {name}")
    return int(box.run(f"timeout 120 podman wait {name}; podman rm {name} > /dev/null"))


def check(box: Sandbox) -> None:
    print("- health checks that were written for nats:alpine")
    start(box, "nats", "nats-rs")
    start(box, "idle", "nats-rs sh -c 'echo idle; exec sleep infinity'", "idle")
    for command in map(shlex.quote, HEALTH_CHECKS):
        box.run(f"podman exec nats timeout 120 /bin/sh -c {command}")
        box.run(f"! podman exec idle /bin/sh -c {command}")
    status_after(box, "idle", "KILL")

    print("- signals to process 1")
    for signal, status in ("TERM", 143), ("INT", 130):
        start(box, "tool", "--network container:nats nats-rs nats-rs sub x", "Subscrib")
        assert status_after(box, "tool", signal) == status, signal
    assert status_after(box, "nats", "QUIT") == 131

    print("- a single server keeps its messages, also when it starts itself again to hide a token")
    tool = "podman exec nats nats-rs -s nats://secret@127.0.0.1 --timeout 60s"
    arguments = "-v nats:/data nats-rs -js -sd /data --auth secret"
    start(box, "nats", arguments)
    assert box.run("podman exec nats pgrep nats-server") == "1"
    box.run(f"{tool} stream add S --subjects s; {tool} pub -J s kept")
    assert status_after(box, "nats", "TERM") == 0
    start(box, "nats", arguments)
    assert "kept" in box.run(f"{tool} stream get S 1")
    assert status_after(box, "nats", "USR2") == 0
