"""Headers that are not UTF-8 or have an odd name stop no command, cost no other message, and survive a copy.

NATS_RS_BIN=… tests/suites/tools/headers.py
"""

import base64
import concurrent.futures
import json
import socket
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from suites.backups.scene import Scene
from support.programs import program
from support.server import HOST
from support.wait import PATIENCE_SECONDS, wait_until

CONNECT = b'CONNECT {"headers":true,"verbose":false,"user":"app","pass":"app"}\r\n'
FIELDS = [b"Plain: 1", b"Name: r\xe9sum\xe9", b"File Name: a", b"Plain: 2", b"no field", b"Split: a\rb", b"Plain: 3"]
BLOCKS = [b"NATS/1.0\r\n" + field + b"\r\n\r\n" for field in FIELDS]
BODIES = [f"body{number}" for number in range(len(BLOCKS))]


def publish(scene: Scene, subject: str, reply: str = "") -> None:
    with socket.create_connection((HOST, scene.members[0].nats_port), PATIENCE_SECONDS) as client:
        client.sendall(CONNECT)
        for block, body in zip(BLOCKS, BODIES, strict=True):
            line = f"HPUB {subject.format(body)} {reply} {len(block)} {len(block) + len(body)}\r\n"
            client.sendall(line.encode() + block + body.encode() + b"\r\n")
        client.sendall(b"PING\r\n")
        assert b"PONG\r\n" in client.makefile("rb")


def stored(scene: Scene, stream: str) -> list[bytes]:
    messages = [scene.api(f"STREAM.MSG.GET.{stream}", {"seq": at + 1})["message"] for at in range(len(BLOCKS))]
    return [base64.b64decode(message["hdrs"]) for message in messages]


def is_subscribed(scene: Scene) -> bool:
    return bool(scene.members[0].monitor("/subsz?subs=1&acc=APP&test=live").get("subscriptions_list"))


def running_commands_receive_every_message(scene: Scene, *flags: str) -> None:
    environment = scene.environment | {"NATS_CONTEXT": "app"}
    for line, ready in (
        ("sub live", "Subscribing"),
        ("reply live --echo", "Listening"),
        ("events --no-srv-advisory --subjects live", "Listening"),
    ):
        logins = scene.members[0].monitor("/varz")["total_connections"]
        command = [program("NATS_RS_BIN"), *line.split(), *flags, "--count", str(len(BODIES))]
        wait_until("the previous command has no subscription", lambda: not is_subscribed(scene))
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as running:
            try:
                assert ready.encode() in running.stderr.readline()
                wait_until("the command has subscribed", lambda: is_subscribed(scene))
                assert scene.members[0].monitor("/varz")["total_connections"] == logins + 1
                publish(scene, "live", "responses")
                printed, complaints = running.communicate(timeout=PATIENCE_SECONDS)
            finally:
                running.kill()
        assert all(body.encode() in printed for body in BODIES) and not complaints, (printed, complaints)


def responses_with_odd_headers_arrive(scene: Scene) -> None:
    with (
        concurrent.futures.ThreadPoolExecutor() as pool,
        socket.create_connection((HOST, scene.members[0].nats_port), PATIENCE_SECONDS) as service,
        service.makefile("rb") as received,
    ):
        service.sendall(CONNECT + b"SUB service 1\r\nPING\r\n")
        assert b"PONG\r\n" in received
        for line in "server check request --subject service", "bench service request service --msgs 1":
            running = pool.submit(scene.ok, line)
            reply = next(each for each in received if each.startswith(b"MSG service ")).split()[3]
            service.sendall(b"HPUB %s %d %d\r\n%s\r\n" % (reply, len(BLOCKS[1]), len(BLOCKS[1]), BLOCKS[1]))
            running.result()


def main() -> None:
    scene = Scene()
    address = f"{HOST}:{scene.reserve_port()}"
    with scene.members[0].config_file.open("a") as config:
        config.write(f'websocket {{ listen: "{address}", no_tls: true, authorization {{ timeout: 50 }} }}\n')
    over_websocket = f"--server=ws://{address}"
    with scene:
        scene.stream("S", allow_direct=True)
        running_commands_receive_every_message(scene)
        running_commands_receive_every_message(scene, over_websocket)
        responses_with_odd_headers_arrive(scene)
        scene.stream("IMPORTED")
        scene.consumer("S", "c")
        scene.bucket("B", allow_direct=True)
        publish(scene, "S")
        publish(scene, "$KV.B.{}")
        scene.await_text("S", BODIES[-1])
        scene.await_text("KV_B", BODIES[-1])
        for line in (
            "stream search S body",
            "sub --stream S --all -T",
            "sub --stream S --all -T --direct",
            f"consumer next S c --count {len(BODIES)}",
            f"stream search S body {over_websocket}",
            "kv ls B",
            "kv export B",
        ):
            run = scene.ok(line)
            assert all(body in run.stdout for body in BODIES), str(run)
        scene.ok(f"bench js fetch --stream S --msgs {len(BODIES)}")
        for body in BODIES:
            assert scene.ok(f"kv get B {body} --raw").stdout.strip() == body

        exported = scene.ok("stream export S").stdout
        are_odd = ["headers_base64" in json.loads(line) for line in exported.splitlines()]
        assert are_odd == [not field.startswith(b"Plain") for field in FIELDS], exported
        scene.run("stream", "import", "IMPORTED", "--subject", "IMPORTED", "-f", stdin=exported).succeeded()
        assert stored(scene, "IMPORTED") == BLOCKS
        scene.ok("backup create S saved")
        assert scene.ok("backup cat saved -o jsonl").stdout.count("headers_base64") == sum(are_odd)


if __name__ == "__main__":
    main()
