"""A busy server delays messages, and discards none. It checks no figure, so any build will do.

NATS_RS_BIN=… tests/bench/aging/room.py [PART_OF_A_NAME]
"""

import json
import re
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from pathlib import Path

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).resolve().parents[2] / each) for each in (".", "suites/mqtt")]

from device import Device
from memory_loads import flood
from rig import ACCOUNTS, MIB, Rig, api, in_threads, store

from support.client import NatsClient, open_socket
from support.files import files_below
from support.programs import OURS, program
from support.server import HOST, Server
from support.size import is_long
from support.slow_disk import slow_sync_environment
from support.wait import PATIENCE_SECONDS, wait_until

LIMIT_MIB = 96
HANG_SECONDS = 1000
# Longer than several ticks of a hand-over, and shorter than the patience of publishers.
STALL_SECONDS = 4
LOGIN = {"user": "a", "pass": "a"}


def start(rig: Rig, sync_seconds: float, jetstream: str = "") -> tuple[NatsClient, Path]:
    """Returns also the file that switches the delay of syncs on."""
    switch = rig.directory / "slow"
    return rig.start(LIMIT_MIB, jetstream, **slow_sync_environment(rig.directory, sync_seconds, switch)), switch


def aside(work: Callable[[], object]) -> Future:
    """If the test fails, the end of its servers ends the work."""
    return ThreadPoolExecutor(1).submit(work)


def send(client: NatsClient, subject: str, count: int, size: int) -> None:
    """Publishes without asking for acknowledgements, and returns when the server has read all."""
    for _ in range(count):
        client.publish(subject, b"x" * size)
    client.flush()


def waiting(server: Server) -> set[str]:
    return {it["waits_for"] for it in server.monitor("/connz")["connections"] if "waits_for" in it}


def budget_finding(server: Server) -> dict:
    """Returns what `doctor` reports about the memory budget."""
    line = f"doctor -s {HOST}:{server.nats_port} --user admin --password admin --timeout 60s --interval 0 -o json"
    command, environment = [program("NATS_RS_BIN"), *line.split()], {"XDG_CONFIG_HOME": str(server.directory)}
    run = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    assert run.stdout, run
    found = [it for it in json.loads(run.stdout)["findings"] if it["cause"] == "memory_budget"]
    assert len(found) == 1, run
    return found[0]


def assert_stored(rig: Rig, client: NatsClient, stream: str, count: int) -> None:
    def has_dropped() -> bool:
        return any("Dropping messages" in server.log() for server in rig.servers)

    wait_until(f"{stream} has {count} messages", lambda: client.stored(stream) == count or has_dropped())
    assert client.stored(stream) == count
    # The code of an unoptimised build takes most of the limit.
    peak = rig.memory_mib("VmHWM") - rig.memory_mib("RssFile")
    assert peak <= LIMIT_MIB, peak


def leader_and_follower(rig: Rig, client: NatsClient, stream: str) -> tuple[Server, Server]:
    name = wait_until("it has a leader", lambda: api(client, f"STREAM.INFO.{stream}")["cluster"].get("leader"))
    leader, follower, _ = sorted(rig.servers, key=lambda server: server.name != name)
    return leader, follower


def publishers_wait_for_a_disk_that_hangs_and_others_do_not(rig: Rig) -> None:
    client, switch = start(rig, HANG_SECONDS)
    other = rig.client("b")
    rig.stream(client, "S0")
    rig.stream(other, "M", storage="memory")
    store(client, [b"S0.x"], 10)
    switch.touch()
    sending = aside(lambda: flood(rig, 1, 40, 64_000))
    wait_until("the publisher waits", lambda: waiting(rig.servers[0]) == {"stream S0"})
    store(other, [b"M.x"] * 10, 100_000)
    client.subscribe("echo").publish("echo")
    client.receive()
    (publisher,) = [it["cid"] for it in rig.servers[0].monitor("/connz")["connections"] if "waits_for" in it]
    wait_until("the wait is long enough to be listed", lambda: rig.budgets()[0].get("slowed"))
    finding = budget_finding(rig.servers[0])
    assert finding["severity"] == "notice", finding
    assert f"client {publisher} at {HOST} waits for stream S0" in str(finding["evidence"]), finding
    assert not sending.done()
    switch.unlink()
    assert_stored(rig, client, "S0", 1 + sending.result())
    (slowed,) = rig.budgets()[0]["slowed"]
    assert (slowed["stream"], slowed["reason"], slowed["dropped"]) == ("S0", "publishers_slowed", 0), slowed
    assert slowed["longest_wait_ms"] > 0 and not waiting(rig.servers[0])
    assert [
        it["room_wait_ms"] > 0 for it in rig.servers[0].monitor("/connz")["connections"] if "room_wait_ms" in it
    ] == [True]


def a_stream_that_stores_nothing_for_long_drops_messages_and_logs_how_many(rig: Rig) -> None:
    client, switch = start(rig, HANG_SECONDS)
    rig.stream(client, "S0")
    store(client, [b"S0.x"], 10)
    switch.touch()
    sent = flood(rig, 1, 40, 64_000)
    switch.unlink()
    last_seq = wait_until("it stores again", lambda: json.loads(client.request("S0.x").payload).get("seq"))
    (dropped,) = [it["dropped"] for it in rig.budgets()[0]["slowed"] if it["reason"] == "stream_overloaded"]
    # The requests for the last sequence may have been dropped too.
    assert 0 < sent + 2 - last_seq <= dropped < sent, (sent, last_seq, dropped)
    pattern = r"Dropping messages .* 'A' > 'S0': (\d+) dropped, because the stream has stored nothing"
    wait_until("the log has the count", lambda: sum(map(int, re.findall(pattern, rig.servers[0].log()))) == dropped)
    finding = budget_finding(rig.servers[0])
    assert finding["severity"] == "critical", finding
    assert f"have dropped at least {dropped} messages" in finding["summary"], finding


def a_reload_closes_a_publisher_that_waits(rig: Rig) -> None:
    client, switch = start(rig, HANG_SECONDS)
    rig.stream(client, "S0")
    switch.touch()
    sending = aside(lambda: flood(rig, 1, 40, 64_000))
    wait_until("the publisher waits", lambda: waiting(rig.servers[0]))
    config = rig.servers[0].config_file
    config.write_text(config.read_text().replace("password: a", "password: new"))
    rig.servers[0].process.send_signal(signal.SIGHUP)
    assert sending.exception() and "Dropping messages" not in rig.servers[0].log()


def many_large_messages_at_once_stay_within_the_limit(rig: Rig, held_mib: int = 0) -> None:
    client, switch = start(rig, 0.2)
    rig.stream(client, "M", storage="memory")
    send(client, "M.x", 32 * held_mib, MIB // 32)
    assert_stored(rig, client, "M", 32 * held_mib)
    rig.stream(client, "S")
    publishers = [rig.client() for _ in range(100)]
    switch.touch()
    in_threads(lambda number: store(publishers[number], [b"S.x"], 1_000_000), len(publishers))
    assert_stored(rig, client, "S", len(publishers))


def many_large_messages_wait_while_a_stream_in_memory_has_half_of_it(rig: Rig) -> None:
    many_large_messages_at_once_stay_within_the_limit(rig, LIMIT_MIB // 2)


def a_flood_of_mqtt_publishers_is_stored_and_all_stay_connected(rig: Rig) -> None:
    server, port, switch = Server(rig, OURS), rig.reserve_port(), rig.directory / "slow"
    server.configure(f'jetstream {{ store_dir: "$STORE/js" }}\nmqtt {{ listen: "{HOST}:{port}", js_api_timeout: 60s }}')
    rig.set_environment(LIMIT_MIB, **slow_sync_environment(rig.directory, 0.2, switch))
    server.start()

    def connect(name: str, clean: bool = True) -> Device:
        device = Device(rig.enter_context(open_socket(HOST, port)))
        assert device.connect(name, clean=clean).code == 0
        return device

    connect("backend", clean=False).subscribe("camera/+", 1).transport.close()
    wait_until("the subscriber is offline", lambda: server.monitor("/varz")["connections"] == 0)
    cameras, pictures = [connect(f"camera{number}") for number in range(100)], 3
    switch.touch()
    in_threads(lambda at: cameras[at].publish_many([(f"camera/{at}", b"x" * 400_000)] * pictures), len(cameras))
    switch.unlink()
    assert server.monitor("/varz")["connections"] == len(cameras)
    assert [it["reason"] for it in rig.budgets()[0]["slowed"]] == ["publishers_slowed"], rig.budgets()
    assert_stored(rig, server.nats(), "$MQTT_msgs", len(cameras) * pictures)


def acknowledgements_do_not_count_against_the_limit_of_publishes(rig: Rig) -> None:
    client = rig.start(None, "max_buffered_msgs: 10")
    rig.stream(client, "S", retention="workqueue")
    rig.consumer(client, "S", "C", max_ack_pending=-1, ack_wait=3600 * 10**9)
    store(client, [b"S.x"] * 2000, 10)
    client.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", "2000", client.inbox)
    replies = [client.wait_for("inbox").reply for _ in range(2000)]
    client.transport.sendall("".join(f"PUB {reply} 0\r\n\r\n" for reply in replies).encode())
    assert_stored(rig, client, "S", 0)


def a_fetch_of_more_than_max_pending_waits_for_its_worker(rig: Rig) -> None:
    server = Server(rig, OURS)
    server.configure('jetstream { store_dir: "$STORE/js" }\nmax_pending: 4MB')
    server.start()
    client, worker = server.nats(), server.nats()
    rig.stream(client, "S", storage="memory")
    rig.consumer(client, "S", "C")
    store(client, [b"S.x"] * 60, 500_000)
    worker.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", "60", worker.inbox)
    wait_until(
        "its queue is long",
        lambda: any(it["pending_bytes"] > 2 * MIB for it in server.monitor("/connz")["connections"]),
    )
    assert [len(worker.wait_for("inbox").payload) for _ in range(60)] == [500_000] * 60


def a_leader_waits_for_a_worker_on_another_server(rig: Rig) -> None:
    for number, block in enumerate(rig.cluster_blocks()):
        Server(rig, OURS, f"S{number}").configure(
            f'jetstream {{ store_dir: "$STORE/js" }}\nmax_pending: 40MB\n{ACCOUNTS}{block}'
        )
    client = rig.start_servers()
    rig.stream(client, "S", storage="memory", num_replicas=1)
    rig.consumer(client, "S", "C")
    leader, follower = leader_and_follower(rig, client, "S")
    store(leader.nats(**LOGIN), [b"S.x"] * 120, 500_000)
    worker = follower.nats(**LOGIN)
    worker.publish("$JS.API.CONSUMER.MSG.NEXT.S.C", "120", worker.inbox)
    wait_until(
        "its queue is long",
        lambda: any(it["pending_bytes"] > 10 * MIB for it in follower.monitor("/connz")["connections"]),
    )
    # Each of these requests takes a round of the stream, in which a consumer that is not held delivers.
    pending = [api(client, "CONSUMER.INFO.S.C")["num_pending"] for _ in range(100)]
    assert pending[-1] > 0
    assert [len(worker.wait_for("inbox").payload) for _ in range(120)] == [500_000] * 120


def a_flood_from_a_leafnode_waits_at_the_leafnode(rig: Rig) -> None:
    port, switch = rig.reserve_port(), rig.directory / "slow"
    hub, edge = Server(rig, OURS, "hub"), Server(rig, OURS, "edge")
    hub.configure(f'jetstream {{ store_dir: "$STORE/js" }}\nleafnodes {{ listen: "{HOST}:{port}" }}')
    edge.configure(f'leafnodes {{ remotes: [{{ url: "nats://{HOST}:{port}", compression: off }}] }}')
    rig.set_environment(LIMIT_MIB, **slow_sync_environment(rig.directory, HANG_SECONDS, switch))
    hub.start()
    edge.start()
    client, publisher = hub.nats(), edge.nats()
    rig.stream(client, "S")
    wait_until("the leafnode knows the stream", lambda: publisher.request("S.x").payload)
    switch.touch()
    sending = aside(lambda: send(publisher, "S.x", 1500, 64_000))
    wait_until("the publisher waits", lambda: waiting(edge) == {"leafnode connection to hub"})
    switch.unlink()
    sending.result()
    assert_stored(rig, client, "S", 1 + 1500)


def a_hub_that_reads_nothing_delays_only_those_who_send_much_to_nobody_else(rig: Rig) -> None:
    address, deadline = f"{HOST}:{rig.reserve_port()}", 'write_deadline: "1000s"'
    hub, edge = Server(rig, OURS, "hub"), Server(rig, OURS, "edge")
    hub.configure(f'leafnodes {{ listen: "{address}", compression: off }}')
    edge.configure(f'{deadline}, leafnodes {{ remotes: [{{ url: "nats://{address}", compression: off }}] }}')
    rig.set_environment(1024)
    hub.start()
    edge.start()
    recorder = hub.nats().subscribe("plant.>")
    wait_until("the leafnode knows the recorder", lambda: "plant.>" in str(edge.monitor("/leafz?subs=1")))
    display, camera = edge.nats().subscribe("plant.camera"), edge.nats()

    def count_delayed() -> int:
        return sum("room_wait_ms" in it for it in edge.monitor("/connz")["connections"])

    # Large messages are delivered one by one, and small ones in runs.
    frames = [(400, 50_000), (1500, 4000)]
    hub.pause()
    try:
        for count, size in frames:
            send(camera, "plant.camera", count, size)
            send(camera, "plant.status", 1, 100)
            assert [len(display.receive().payload) for _ in range(count)] == [size] * count
        camera.flush()
        assert count_delayed() == 0
        upload = aside(lambda: send(edge.nats(), "plant.upload", 200, 50_000))
        wait_until("the upload waits", count_delayed)
    finally:
        hub.process.send_signal(signal.SIGCONT)
    upload.result()
    subjects = Counter(recorder.receive().subject for _ in range(2102))
    assert subjects == {"plant.camera": 1900, "plant.status": 2, "plant.upload": 200}, subjects


def a_flood_from_a_leafnode_keeps_the_route_to_its_stream_short(rig: Rig) -> None:
    """The other clients of the hub's server, also those of other accounts, wait behind the queue of that route."""
    address, switch = f"{HOST}:{rig.reserve_port()}", rig.directory / "slow"
    rig.set_environment(2048, **slow_sync_environment(rig.directory, 0.1, switch))
    for number, block in enumerate(rig.cluster_blocks()):
        listener = f'\nleafnodes {{ listen: "{address}", compression: off }}' if number == 0 else ""
        tags = "" if number == 0 else "\nserver_tags: [far]"
        jetstream = 'jetstream { store_dir: "$STORE/js", max_buffered_size: 4MB }'
        Server(rig, OURS, f"S{number}").configure(f"{jetstream}\n{ACCOUNTS}{block}{listener}{tags}")
    client = rig.start_servers()
    rig.stream(client, "S", num_replicas=1, placement={"tags": ["far"]})
    hub, edge = rig.servers[0], Server(rig, OURS, "edge")
    edge.configure(f'leafnodes {{ remotes: [{{ url: "nats://a:a@{address}", compression: off }}] }}')
    edge.start()
    publisher, count, queued = edge.nats(), 1500, []
    wait_until("the leafnode knows the stream", lambda: publisher.request("S.x").payload)
    switch.touch()
    sending = aside(lambda: send(publisher, "S.x", count, 64_000))

    def measure() -> bool:
        queued.extend(it["pending_size"] for it in hub.monitor("/routez")["routes"])
        return sending.done()

    wait_until("the leafnode has read all", measure)
    switch.unlink()
    sending.result()
    wait_until("all are stored", lambda: client.stored("S") == 1 + count)
    assert max(queued) < 16 * MIB, max(queued)


def pause_a_leafnode(rig: Rig) -> tuple[Server, Server, NatsClient]:
    """Returns the hub, the leafnode, and its subscriber of `images.*`."""
    address, limits = f"{HOST}:{rig.reserve_port()}", 'max_pending: 1GB, write_deadline: "1000s"'
    hub, edge = Server(rig, OURS, "hub"), Server(rig, OURS, "edge")
    hub.configure(f'{limits}, leafnodes {{ listen: "{address}", compression: off }}')
    edge.configure(f'{limits}, leafnodes {{ remotes: [{{ url: "nats://{address}", compression: off }}] }}')
    hub.start()
    edge.start()
    reader = edge.nats().subscribe("images.*")
    wait_until("the hub knows the reader", lambda: "images.*" in str(hub.monitor("/leafz?subs=1")))
    edge.pause()
    return hub, edge, reader


def a_server_that_stops_logs_what_another_has_not_taken(rig: Rig) -> None:
    hub, edge, _ = pause_a_leafnode(rig)
    send(hub.nats(), "images.large", 64, MIB // 2)
    hub.stop()
    edge.process.send_signal(signal.SIGCONT)
    assert re.search(r"lid:\d+ - Dropping \d{8} bytes", hub.log()), hub.log()


def a_leafnode_that_pauses_within_max_pending_gets_all(rig: Rig) -> None:
    hub, edge, reader = pause_a_leafnode(rig)
    publisher = hub.nats()
    # Of these 320 MiB, more than 256 do not fit into the sockets.
    subjects, image = [f"images.{number}" for number in range(640)], b"x" * (MIB // 2)
    for subject in subjects:
        publisher.publish(subject, image)
    publisher.flush()
    edge.process.send_signal(signal.SIGCONT)
    for subject in subjects:
        message = reader.receive()
        assert (message.subject, message.payload) == (subject, image), subject
    varz = hub.monitor("/varz")
    assert (varz["leafnodes"], varz["slow_consumers"]) == (1, 0), varz


def a_burst_of_requests_counts_the_subscribers_of_all_servers(rig: Rig) -> None:
    subject = "$SYS.DEBUG.SUBSCRIBERS"
    accounts = ACCOUNTS.replace("A { ", f'A {{ imports: [{{ service {{ account: SYS, subject: "{subject}" }} }}], ')
    accounts = accounts.replace("$SYS { ", f'SYS {{ exports: [{{ service: "{subject}" }}], ')
    for number, block in enumerate(rig.cluster_blocks()):
        Server(rig, OURS, f"S{number}").configure(f"{accounts}system_account: SYS\n{block}")
        rig.servers[-1].start()
    wait_until("the routes exist", lambda: all(it.monitor("/varz")["routes"] == 8 for it in rig.servers))
    client, _, _ = [server.nats(**LOGIN).subscribe("work") for server in rig.servers]
    wait_until("the servers know each other's clients", lambda: client.request(subject, "work").payload == b"3")
    client.transport.sendall(f"PUB {subject} {client.inbox} 4\r\nwork\r\n".encode() * 1000)
    counts = Counter(client.wait_for("inbox").payload for _ in range(1000))
    assert counts == {b"3": 1000}, counts


def a_flood_that_is_republished_through_a_route_reaches_its_archive(rig: Rig) -> None:
    client, switch = start(rig, 0.5)
    rig.stream(client, "ARCHIVE")
    republish = {"src": "S.>", "dest": "ARCHIVE.>"}
    rig.stream(client, "S", storage="memory", max_msgs=10, num_replicas=1, republish=republish)
    home, _ = leader_and_follower(rig, client, "S")

    def lead_elsewhere() -> Server | None:
        leader, _ = leader_and_follower(rig, client, "ARCHIVE")
        if leader is home:
            client.api("STREAM.LEADER.STEPDOWN.ARCHIVE")
        return None if leader is home else leader

    archive = wait_until("the archive is on another server", lead_elsewhere)
    publisher = home.nats(**LOGIN)
    wait_until("its server knows the archive", lambda: publisher.request("ARCHIVE.x").payload)
    has_waited = threading.Event()
    switch.touch()
    sending = aside(lambda: flood_until(has_waited, publisher))
    wait_until("the publisher waits", lambda: waiting(home) == {f"route to {archive.name}"})
    has_waited.set()
    switch.unlink()
    assert_stored(rig, client, "ARCHIVE", 1 + sending.result())


def flood_until(is_over: threading.Event, publisher: NatsClient, subject: str = "S.x") -> int:
    """Returns the number of messages."""
    count = 0
    while not is_over.is_set():
        publisher.publish(subject, b"x" * 64_000)
        count += 1
    publisher.flush()
    return count


def a_leader_that_stops_on_slow_disks_passes_on_all_that_waits(rig: Rig) -> None:
    client, switch = start(rig, 1.2)
    rig.stream(client, "S")
    leader, follower = leader_and_follower(rig, client, "S")
    publisher = follower.nats(**LOGIN)
    store(publisher, [b"S.x"], 10)
    has_stopped = threading.Event()
    switch.touch()
    sending = aside(lambda: flood_until(has_stopped, publisher))
    wait_until("the publisher waits", lambda: waiting(follower))
    leader.process.terminate()
    # The requests of a successor wait until the hand-over has ended.
    info = follower.nats(**LOGIN)
    wait_until(
        "another server leads",
        lambda: info.api("STREAM.INFO.S").get("cluster", {}).get("leader", leader.name) != leader.name,
    )
    has_stopped.set()
    switch.unlink()
    leader.restart()
    assert_stored(rig, info, "S", 1 + sending.result())


def a_change_of_leader_keeps_the_messages_that_wait_in_a_route(rig: Rig) -> None:
    """The leader of S has a disk that stalls, and hardly reads the route through which its other stream is flooded."""
    client = rig.start(LIMIT_MIB, "", **slow_sync_environment(rig.directory, 0), SYNC_STALLS=str(rig.directory))
    rig.stream(client, "S")
    rig.stream(client, "FLOODED", num_replicas=1)
    leader, follower = leader_and_follower(rig, client, "FLOODED")
    if leader_and_follower(rig, client, "S")[0] is not leader:
        api(client, "STREAM.LEADER.STEPDOWN.S", {"placement": {"preferred": leader.name}})
    wait_until("one server leads both", lambda: leader_and_follower(rig, client, "S")[0] is leader)
    publisher = follower.nats(**LOGIN)
    store(publisher, [b"S.x"], 10)
    store(publisher, [b"FLOODED.x"], 10)
    count = 1000

    def send_to_both() -> None:
        for _ in range(count):
            publisher.publish("FLOODED.x", b"x" * 64_000)
            publisher.publish("S.x", b"x")
        publisher.flush()

    stall = rig.directory / str(leader.process.pid)
    stall.touch()
    sending = aside(send_to_both)
    wait_until("it gives up S", lambda: "hands its leaderships" in leader.log())
    time.sleep(STALL_SECONDS)
    stall.unlink()
    sending.result()
    for name in ("S", "FLOODED"):
        store(publisher, [f"{name}.x".encode()], 10)
        assert client.stored(name) == count + 2, (name, client.stored(name))


def two_flooded_streams_go_from_one_server_to_two_others(rig: Rig) -> None:
    """Each hand-over needs PONGs from the successor of the other, which hardly reads a route that brings it a flood."""
    client, switch = start(rig, 0.2)
    old, *others = rig.servers
    successors = dict(zip("ST", others, strict=True))

    def step_down(stream: str, to: Server) -> None:
        request = json.dumps({"placement": {"preferred": to.name}})
        client.publish(f"$JS.API.STREAM.LEADER.STEPDOWN.{stream}", request, "unheard")

    def move(goals: dict[str, Server]) -> bool:
        """Returns whether the streams have these leaders. Requests to a successor wait for its hand-over."""
        leaders = {name: client.api(f"STREAM.INFO.{name}").get("cluster", {}).get("leader") for name in goals}
        for name, goal in goals.items():
            if leaders[name] not in (None, "", goal.name):
                step_down(name, goal)
        return all(leaders[name] == goal.name for name, goal in goals.items())

    for name in successors:
        rig.stream(client, name)
    wait_until("one server leads both", lambda: move(dict.fromkeys(successors, old)))
    has_moved = threading.Event()
    switch.touch()
    sending = {name: aside(partial(flood_until, has_moved, old.nats(**LOGIN), f"{name}.x")) for name in successors}
    wait_until("both publishers wait", lambda: waiting(old) == {"stream S", "stream T"})
    wait_until("the successors lead", lambda: move(successors))
    has_moved.set()
    switch.unlink()
    for name, sent in sending.items():
        count = sent.result()
        store(client, [f"{name}.x".encode()], 10)
        assert client.stored(name) == count + 1, (name, count, client.stored(name))
    assert not any("could not finish a change of leader" in server.log() for server in rig.servers)


def a_stream_that_gets_replicas_on_slow_disks_keeps_all_that_waits(rig: Rig) -> None:
    client, switch = start(rig, 0.7)
    rig.stream(client, "S", num_replicas=1)
    leader, _ = leader_and_follower(rig, client, "S")
    publisher = leader.nats(**LOGIN)
    store(publisher, [b"S.x"], 10)
    config = api(client, "STREAM.INFO.S")["config"] | {"num_replicas": 3}
    switch.touch()
    client.publish("$JS.API.STREAM.UPDATE.S", json.dumps(config), "unheard")
    sent = []

    def publish_and_look() -> bool:
        send(publisher, "S.x", 1, 10)
        sent.append(True)
        return all(server.monitor("/jsz")["messages"] > 0 for server in rig.servers)

    wait_until("all have a replica", publish_and_look)
    switch.unlink()
    assert_stored(rig, client, "S", 1 + len(sent))


def catch_up_on_slow_disks(rig: Rig, missed_mib: int) -> str:
    """A follower misses messages, and has to fetch them while a client writes. Returns its log."""
    client, switch = start(rig, 3)
    rig.stream(client, "S")
    leader, follower = leader_and_follower(rig, client, "S")
    publisher = leader.nats(**LOGIN)
    store(publisher, [b"S.x"], 10)
    follower.pause()
    try:
        store(publisher, [b"S.x"] * missed_mib * 16, MIB // 16)
        switch.touch()
    finally:
        follower.process.send_signal(signal.SIGCONT)
    sent = []

    def publish_and_count() -> int:
        store(publisher, [b"S.x"], 10)
        sent.append(True)
        return len(files_below(follower.directory / "js/jetstream/A/streams/S", "*.blk"))

    def are_current() -> bool:
        return all(it["current"] for it in api(publisher, "STREAM.INFO.S")["cluster"]["replicas"])

    # With this budget, it fetches one block at a time, and each takes several syncs.
    for count in range(1, missed_mib // 8 + 1):
        wait_until(f"the follower has more than {count} blocks", lambda count=count: publish_and_count() > count)
    wait_until("it has caught up", lambda: publish_and_count() and are_current())
    switch.unlink()
    assert_stored(rig, publisher, "S", 1 + missed_mib * 16 + len(sent))
    return follower.log()


def a_follower_catches_up_from_the_log_on_slow_disks(rig: Rig) -> None:
    assert "has caught up with its leader" not in catch_up_on_slow_disks(rig, 62)


def a_follower_fetches_blocks_on_slow_disks(rig: Rig) -> None:
    assert "has caught up with its leader" in catch_up_on_slow_disks(rig, 160)


def a_leader_that_loses_its_quorum_logs_how_many_messages_waited(rig: Rig) -> None:
    client, switch = start(rig, HANG_SECONDS)
    rig.stream(client, "S")
    leader, _ = leader_and_follower(rig, client, "S")
    publishers = [leader.nats(**LOGIN) for _ in range(16)]
    store(publishers[0], [b"S.x"], 10)
    switch.touch()
    # Each connection gets one message in. The window of Raft has no room for the last ones.
    for publisher in publishers:
        publisher.publish("S.x", b"x" * 1_000_000)
    wait_until("all wait", lambda: leader.monitor("/varz")["jetstream"]["memory_budget"]["publishes"] > 15_500_000)
    for server in rig.servers:
        if server is not leader:
            server.kill()
    pattern = r"Dropping messages .* 'A' > 'S': (\d+) dropped, because they waited when this server lost the leadership"
    (count,) = wait_until("the log has the count", lambda: re.findall(pattern, leader.log()))
    assert 0 < int(count) < len(publishers)


def a_server_that_stops_reads_no_more_of_a_publisher_that_waits(rig: Rig) -> None:
    client, switch = start(rig, 0.5)
    rig.stream(client, "S")
    store(client, [b"S.x"], 10)
    switch.touch()
    read = []

    def publish() -> None:
        while True:
            send(client, "S.x", 1, 64_000)
            read.append(True)

    sending = aside(publish)
    wait_until("the publisher waits", lambda: waiting(rig.servers[0]))
    rig.servers[0].stop()
    assert sending.exception()
    switch.unlink()
    assert rig.start_servers().stored("S") >= 1 + len(read)


SINGLE = [
    a_server_that_stops_logs_what_another_has_not_taken,
    a_server_that_stops_reads_no_more_of_a_publisher_that_waits,
    publishers_wait_for_a_disk_that_hangs_and_others_do_not,
    a_stream_that_stores_nothing_for_long_drops_messages_and_logs_how_many,
    a_reload_closes_a_publisher_that_waits,
    many_large_messages_at_once_stay_within_the_limit,
    many_large_messages_wait_while_a_stream_in_memory_has_half_of_it,
    acknowledgements_do_not_count_against_the_limit_of_publishes,
    a_fetch_of_more_than_max_pending_waits_for_its_worker,
    a_flood_from_a_leafnode_waits_at_the_leafnode,
    a_hub_that_reads_nothing_delays_only_those_who_send_much_to_nobody_else,
]
CLUSTERED = [
    a_change_of_leader_keeps_the_messages_that_wait_in_a_route,
    a_leader_that_stops_on_slow_disks_passes_on_all_that_waits,
    two_flooded_streams_go_from_one_server_to_two_others,
    a_leader_that_loses_its_quorum_logs_how_many_messages_waited,
    a_leader_waits_for_a_worker_on_another_server,
    a_flood_that_is_republished_through_a_route_reaches_its_archive,
]
if is_long():
    CLUSTERED.append(a_follower_catches_up_from_the_log_on_slow_disks)
    CLUSTERED.append(a_follower_fetches_blocks_on_slow_disks)
    CLUSTERED.append(a_stream_that_gets_replicas_on_slow_disks_keeps_all_that_waits)
    # A leafnode is read on if the route makes no progress for 500 ms, as with an unoptimised build on a busy machine.
    CLUSTERED.append(a_flood_from_a_leafnode_keeps_the_route_to_its_stream_short)
    SINGLE.append(a_flood_of_mqtt_publishers_is_stored_and_all_stay_connected)
    SINGLE.append(a_leafnode_that_pauses_within_max_pending_gets_all)
    # A server waits for the counts of the others for 500 ms, which is too short for an unoptimised build.
    CLUSTERED.append(a_burst_of_requests_counts_the_subscribers_of_all_servers)

for test in SINGLE + CLUSTERED:
    if "".join(sys.argv[1:]) not in test.__name__:
        continue
    print(test.__name__, flush=True)
    with Rig(OURS, 1 if test in SINGLE else 3, "plain", 1) as site:
        try:
            test(site)
        except BaseException:
            print(site.last_log_lines())
            raise
