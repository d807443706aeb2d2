#!/usr/bin/env -S python3 -B
"""Runs a cluster of the statically linked program in a root without libraries and users, with host names in its routes.

    tests/suites/package/static.py TARBALL      the tarball is that of packaging/build --static

It has its own network, mounts and processes. This needs iproute2 and root; other users are asked for their password by sudo.
"""

import os
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from sandbox import Process, check, enter, mount

if sys.argv[1] != "--inside":
    with tempfile.TemporaryDirectory() as folder:
        unshare = ["sudo"] * (os.geteuid() != 0) + "unshare --mount --net --pid --mount-proc --fork --kill-child".split()
        sys.exit(subprocess.run([*unshare, sys.executable, "-B", __file__, "--inside", sys.argv[1], folder]).returncode)

tarball, root = sys.argv[2], Path(sys.argv[3])
# What every container engine mounts.
SYSTEM = [("/proc", ["-t", "proc", "proc"]), ("/dev", ["--rbind", "/dev"])]


def serve_names(server):
    """A name server for which each name under dns.test has the IPv4 loopback address."""
    while True:
        query, client = server.recvfrom(512)
        question = query[12:query.index(0, 12) + 5]
        is_known = question.endswith(b"\x03dns\x04test\0\0\x01\0\x01")
        answer = b"\xc0\x0c\0\x01\0\x01\0\0\0\x01\0\x04\x7f\0\0\x01" * is_known
        server.sendto(query[:2] + b"\x81\x80\0\x01\0" + bytes([is_known, 0, 0, 0, 0]) + question + answer, client)


def start(line):
    return Process(["/nats-rs", *line.split()], lambda: enter(root, SYSTEM, (1000, 1000), False))


mount("-t", "tmpfs", "tmpfs", root)
subprocess.run(["tar", "-xzf", tarball, "-C", root, "--strip-components=2", "--wildcards", "*/bin/nats-rs"], check=True)
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
for name in "etc", "proc", "dev":
    (root / name).mkdir()
(root / "etc/hosts").write_text("127.0.0.1 n1.hosts.test\n")
(root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\nsearch dns.test\n")
# The program must not look for the libraries of such services.
(root / "etc/nsswitch.conf").write_text("hosts: myhostname resolve\n")
names = socket.socket(type=socket.SOCK_DGRAM)
names.bind(("127.0.0.1", 53))
threading.Thread(target=serve_names, args=[names], daemon=True).start()

print("- run a cluster in an empty root")
servers = []
# The first two servers find each other through DNS, and the third finds them through /etc/hosts.
for number, route in enumerate(["n2.dns.test:6222", "n1:6221", "n1.hosts.test:6221"], 1):
    (root / f"n{number}.conf").write_text(f"""server_name: n{number}, listen: "127.0.0.1:422{number}"
        jetstream {{ store_dir: /n{number} }}
        cluster {{ name: C, listen: "127.0.0.1:622{number}", routes: ["nats://{route}"] }}
        accounts {{ $SYS {{ users: [{{user: admin, password: secret}}] }} }}""")
    servers.append(start(f"serve -c /n{number}.conf").await_log("Server is ready"))
start("-s nats://n1:4221 --user admin --password secret wait healthy --servers 3").expect_exit()
start("-s nats://n1.hosts.test:4221 stream add ORDERS --subjects orders --replicas 3").expect_exit()
start("-s nats://n2.dns.test:4222 pub -J orders first").expect_exit()
check("first" in start("-s nats://n3:4223 stream get ORDERS 1").expect_exit(), "the message is lost")
for server in servers:
    server.terminate()
    server.expect_exit()
