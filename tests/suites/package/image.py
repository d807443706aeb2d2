"""Assembles the last stage of packaging/Dockerfile, and runs it as users run the official images.

    image.py DIRECTORY      the directory has the tarball of packaging/build

There is no container engine: an overlay of this system stands in for the stage `base`, the tarball for the stage `build`.
"""

import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

from sandbox import Process, check, enter, fail, monitor, mount, wait_for

work = Path(sys.argv[1]) / "image"
root = work / "root"
USUAL, OTHER = "/etc/nats/nats-server.conf", "/nats-server.conf"
SYSTEM = [("/proc", ["-t", "proc", "proc"]), ("/dev", ["--rbind", "/dev"])]


def assemble():
    """Builds the root, and returns the instructions that describe the container."""
    work.mkdir()
    mount("-t", "tmpfs", "tmpfs", work)
    for name in "upper", "work", "root", "build/tarball":
        (work / name).mkdir(parents=True)
    mount("-t", "overlay", "overlay", "-o", f"lowerdir=/,upperdir={work}/upper,workdir={work}/work", root)
    # The base image has nothing of NATS, whatever this system has.
    clean = "userdel nats; groupdel nats; rm -f /usr/local/bin/nats-server /usr/local/bin/nats-rs /nats-server; true"
    Process(["sh", "-c", clean], lambda: enter(root, SYSTEM, None, False)).expect_exit()
    tarball = next(work.parent.glob("nats-rs-*.tar.gz"))
    subprocess.run(["tar", "-xzf", tarball, "-C", work / "build/tarball", "--strip-components=1"], check=True)
    text = re.sub(r"^#.*\n", "", Path("packaging/Dockerfile").read_text(), flags=re.M).replace("\\\n", "")
    described = {}
    for line in filter(None, text.split("\nFROM base\n")[1].splitlines()):
        instruction, arguments = line.split(" ", 1)
        if instruction == "COPY":
            *flags, source, target = arguments.split()
            check(flags in ([], ["--from=build"]), f"this test does not know {line}")
            Path(f"{root}{target}").parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(f"{work}/build{source}" if flags else source, f"{root}{target}")
        elif instruction == "RUN":
            Process(["sh", "-c", arguments], lambda: enter(root, SYSTEM, None, False)).expect_exit()
        elif instruction in ("ENTRYPOINT", "CMD", "EXPOSE", "LABEL"):
            described[instruction] = arguments
        else:
            fail(f"this test does not know {line}")
    return described


def run(arguments="", volumes=None, user=None, entrypoint=None, environment=None):
    """Like `docker run --read-only`. `volumes` maps paths in the container to files or directories."""
    command = [entrypoint] if entrypoint else json.loads(image["ENTRYPOINT"])
    command += shlex.split(arguments) or ([] if entrypoint else json.loads(image["CMD"]))
    mounts = [(target, ["--bind", source]) for target, source in (volumes or {}).items()]
    for target, (_, source) in mounts:
        if source.is_dir():
            Path(f"{root}{target}").mkdir(parents=True, exist_ok=True)
    return Process(command, lambda: enter(root, SYSTEM + mounts, user, True), environment)


def serve(*arguments, **options):
    return run(*arguments, **options).await_log("Server is ready")


def stop(server):
    server.terminate()
    server.expect_exit()


def file(name, text):
    path = work / name
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    return path


def volume(name, owner=0):
    (work / name).mkdir()
    os.chown(work / name, owner, owner)
    return work / name


def requires_login():
    with socket.create_connection(("127.0.0.1", 4222)) as connection:
        return json.loads(connection.makefile().readline()[5:]).get("auth_required", False)


os.umask(0o022)
print("- assemble the image", flush=True)
image = assemble()
check(sorted(image["EXPOSE"].split()) == ["4222", "6222", "8222"], "the ports are not those of the official images")

print("- run it without arguments, with a health check and a second container", flush=True)
run("nats-rs health").expect_exit(1)
first = serve()
run("nats-rs --timeout 60s health").expect_exit()
# These are the programs of this system, from the same packages as those of the stage `base`.
for package in "netcat-openbsd", "wget":
    check(re.search(f"apt-get install .* {package} ", Path("packaging/Dockerfile").read_text()), f"the image lacks {package}")
for command in "nc -z", "nc -z -w 60":
    run(f"{command} 127.0.0.1 4222").expect_exit()
    run(f"{command} 127.0.0.1 4223").expect_exit(1)
for command in "wget -q -T 60 --spider", "wget --no-verbose --timeout=60 --tries=1 --spider", "wget -qO-":
    run(f"{command} http://127.0.0.1:8222/healthz").expect_exit()
    run(f"{command} http://127.0.0.1:8222/missing").expect_exit(8)
run("""sh -c 'echo -e "PING\\r" | nc 127.0.0.1 4222 | grep PONG'""").expect_exit()
run("""sh -c 'echo -e "GET /healthz HTTP/1.0\\r\\n\\r" | nc 127.0.0.1 8222 | grep "200 OK"'""").expect_exit()
for command, ready, number in ("nats-rs sub x", "Subscrib", signal.SIGTERM), ("nats-server -p -1", "is ready", signal.SIGQUIT):
    parent = run(f"unshare --pid --fork {command}").await_log(ready)
    process_1 = int(Path(f"/proc/{parent.pid}/task/{parent.pid}/children").read_text())
    os.kill(process_1, number)
    parent.expect_exit(128 + number)
second = serve("-c nats-server.conf -p 4223 -m 8223 --cluster nats://127.0.0.1:6223 "
               "--routes nats-route://ruser:T0pS3cr3t@127.0.0.1:6222")
wait_for("a route", lambda: monitor(8222, "/varz")["remotes"] == 1)
stop(second)
stop(first)

print("- use a configuration that is mounted where an official image has it", flush=True)
secured = file("secured/nats-server.conf", "authorization { token: secret }")
for volumes in {USUAL: secured}, {OTHER: secured}, {"/etc/nats": secured.parent}, {OTHER: secured, "/etc/nats": volume("empty")}:
    server = serve(volumes=volumes)
    check(requires_login(), f"the server ignores {volumes}")
    stop(server)
check("choose one" in run(volumes={USUAL: file("open.conf", ""), OTHER: secured}).expect_exit(1), "two files are not reported")
run(volumes={"/etc/nats": work / "empty"}).expect_exit(1)
for arguments, is_ignored in ("-js -v", True), ("nats-server -v", True), (f"-t -c {USUAL}", False), (f"-t --config={USUAL}", False):
    check(("is not read" in run(arguments, {USUAL: secured}).expect_exit()) == is_ignored, f"the warning is wrong for {arguments}")
check("nats-server: v2." in run("-v", entrypoint="/nats-server").expect_exit(), "/nats-server is not the server")

print("- keep messages in a volume that root owns", flush=True)
volumes = {"/data": volume("data")}
server = serve("-js -sd /data", volumes)
run("nats-rs --timeout 60s stream add S --subjects s").expect_exit()
run("nats-rs --timeout 60s pub -J s kept").expect_exit()
stop(server)
server = serve("nats-server --jetstream --store_dir=/data -m 8222", volumes)
wait_for("recovered streams", lambda: monitor(8222, "/readyz"))
check("kept" in run("nats-rs --timeout 60s stream get S 1").expect_exit(), "the message is lost")
stop(server)

print("- run it as the Helm chart does, without root", flush=True)
config = file("config/nats.conf", """{
  "server_name": $SERVER_NAME, "port": 4222, "http_port": 8222, "pid_file": "/var/run/nats/nats.pid",
  "lame_duck_duration": "30s", "lame_duck_grace_period": "10s",
  "jetstream": { "max_file_store": 8Gi, "max_memory_store": 0, "store_dir": "/data" }
}""")
volumes = {"/etc/nats-config": config.parent, "/run/nats": volume("pid", 1000), "/data": volume("claim", 1000)}
pod = {"volumes": volumes, "user": (1000, 1000), "environment": {"SERVER_NAME": "nats-0"}}
server = serve("--config /etc/nats-config/nats.conf", **pod)
probes = re.findall(r"path: (/\S+)", Path("packaging/kubernetes/values.yaml").read_text())
for path in ["/readyz", *probes, "/healthz?js-server-only=true"]:
    wait_for(path, lambda: monitor(8222, path))
run("nats-rs --timeout 60s kv add K", **pod).expect_exit()
run("-sl=ldm=/var/run/nats/nats.pid", entrypoint="nats-server", **pod).expect_exit()
check("Entering lame duck mode" in server.expect_exit(), "the chart's preStop hook has no effect")
