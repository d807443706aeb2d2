"""Messages with QoS 1 and 2 in the accounts that import them. With `--operator`, the accounts are JWTs."""

import packets
from cases.cluster import leader_of, start_cluster
from device import END, same
from operator_mode import LIMITS, STORAGE
from packets import PUBACK, Will
from scene import ours, ours_with
from support.server import HOST
from support.wait import wait_until

NO_LOCAL = 4

# Each import as its kind, importer, exporter, subject in the exporter, and local subject. All lead from `t.>` in A to `in.>` in B.
IMPORTS = {
    "stream": [("stream", "B", "A", "t.>", "in.>")],
    "service": [("service", "A", "B", "in.>", "t.>")],
    "two services": [("service", "A", "C", "via.>", "t.>"), ("service", "C", "B", "in.>", "via.>")],
}


class Accounts:
    """The accounts A, B and C with JetStream. `config` defines them, unless the operator does."""

    def __init__(self, scene, imports, bytes_of_b=-1):
        self.operator, self.config = scene.operator, ""
        for name in "ABC":
            size = bytes_of_b if name == "B" else -1
            exports = [(kind, subject) for kind, _, exporter, subject, _ in imports if exporter == name]
            own = [(kind, *rest) for kind, importer, *rest in imports if importer == name]
            (self.add_jwt if self.operator else self.add_block)(name, size, sorted(set(exports)), own)
        self.config = self.config and f"accounts {{\n{self.config}}}\n"

    def add_block(self, name, size, exports, imports):
        exports = ", ".join(f'{{ {kind}: "{subject}" }}' for kind, subject in exports)
        imports = ", ".join('{{ {}: {{ account: {}, subject: "{}" }}, to: "{}" }}'.format(*one) for one in imports)
        users = f"users: [{{ user: {name}, password: p }}]"
        self.config += f"{name} {{ jetstream {{ max_file: {size} }}, {users}, exports: [{exports}], imports: [{imports}] }}\n"

    def add_jwt(self, name, size, exports, imports):
        self.operator.add_account(
            name,
            limits=LIMITS | STORAGE | {"disk_storage": size, "wildcards": True},
            exports=[{"type": kind, "subject": subject} for kind, subject in exports],
            imports=[
                {"type": kind, "account": self.operator.public(exporter), "subject": subject, "local_subject": local}
                for kind, exporter, subject, local in imports
            ],
        )

    def mqtt(self, name):
        return {"user": name, "password": self.operator.user(name) if self.operator else "p"}

    def nats(self, name):
        return {"jwt": self.operator.user(name)} if self.operator else {"user": name, "pass": "p"}

    def remote(self, name, port):
        """Returns the block of a leafnode that connects to an account."""
        if self.operator:
            login = f'account: {self.operator.public("APP")}, credentials: "{self.operator.credentials(name)}"'
            return f'leafnodes {{ remotes: [{{ url: "nats://{HOST}:{port}", {login} }}] }}'
        return f'leafnodes {{ remotes: [{{ url: "nats://{name}:p@{HOST}:{port}" }}] }}'


def await_path(publisher, subscriber):
    """Waits until live messages arrive, so that a second delivery of a stored one would."""

    def has_arrived():
        publisher.publish("t/probe", b"probe")
        subscriber.ping()
        return subscriber.early

    wait_until("a message arrives", has_arrived)


def received(subscriber):
    return [(it.topic, it.payload, it.qos) for it in subscriber.until_end() if it.payload != b"probe"]


@ours_with(*IMPORTS)
def an_imported_message_keeps_its_qos(scene, way):
    accounts = Accounts(scene, IMPORTS[way])
    broker, a, b = scene.start(accounts.config), accounts.mqtt("A"), accounts.mqtt("B")
    broker.connect("away", clean=False, **b).subscribe("in/+", 2).disconnect()
    online = [broker.connect(**b).subscribe("in/+", qos) for qos in range(3)]
    namesake = broker.connect("device", level=5, **b).subscribe("in/+", 1 | NO_LOCAL)
    own = broker.connect(**a).subscribe("t/+", 1)
    publisher = broker.connect("device", level=5, will=Will("t/will", END, qos=1), **a)
    for subscriber in [*online, namesake]:
        await_path(publisher, subscriber)
    for number, qos in enumerate([1, 2, 1, 2]):
        publisher.publish("t/x", str(number), qos)
    same(broker.nats(**accounts.nats("B")).stored("$MQTT_msgs"), 4)
    publisher.vanish()

    def expected(topic, qos_max):
        return [(topic, str(number).encode(), min(qos, qos_max)) for number, qos in enumerate([1, 2, 1, 2])]

    for subscriber, qos in [*zip(online, range(3)), (namesake, 1), (broker.resume("away", **b), 2)]:
        same(received(subscriber), expected("in/x", qos))
    same(received(own), expected("t/x", 1))


@ours
def an_importer_without_mqtt_sees_no_copy(scene):
    accounts = Accounts(scene, [("stream", "B", "A", "t.>", "in.>"), ("stream", "C", "A", "t.>", "in.>")])
    broker = scene.start(accounts.config)
    subscriber, listener = broker.connect(**accounts.mqtt("B")).subscribe("in/+", 1), broker.nats(**accounts.nats("C"))
    listener.subscribe(">")
    publisher = broker.connect(**accounts.mqtt("A"))

    def has_arrived():
        publisher.publish("t/probe", b"probe")
        listener.flush()
        return listener.early

    wait_until("a message arrives", has_arrived)
    for payload in [b"1", END]:
        publisher.publish("t/x", payload, 1, retain=True)
    same(received(subscriber), [("in/x", b"1", 1)])
    subjects = []
    while (message := listener.receive()).payload != END:
        subjects.append(message.subject)
    same([subject for subject in subjects if subject != "in.probe"], ["in.x"])


@ours_with(1, 2)
def a_full_importer_does_not_fail_the_publisher(scene, qos):
    accounts = Accounts(scene, IMPORTS["stream"], bytes_of_b=50_000)
    broker, b = scene.start(accounts.config), accounts.mqtt("B")
    broker.connect("away", clean=False, **b).subscribe("in/+", 1).disconnect()
    publisher = broker.connect(level=5, **accounts.mqtt("A"))
    for payload in [b"1", bytes(60_000), END]:
        same(publisher.publish("t/x", payload, qos).code, 0)
    same(broker.resume("away", **b).payloads(), [b"1"])
    wait_until("the loss is logged", lambda: "unable to store an imported message" in broker.log())


@ours
def an_importer_that_does_not_respond_delays_the_publisher_once(scene):
    accounts = Accounts(scene, IMPORTS["stream"])
    broker = scene.start(accounts.config, mqtt='js_api_timeout: "8s"')
    silent = broker.nats(**accounts.nats("B")).subscribe("$MQTT.msgs.>")
    publisher = broker.connect(**accounts.mqtt("A"))
    for payload in [b"1", b"2"]:
        publisher.publish("t/x", payload, 1)
    same([bool(silent.receive().reply) for _ in range(2)], [True, False])


@ours
def copies_that_are_lost_with_a_leader_are_stored_once_and_in_order(scene):
    accounts = Accounts(scene, IMPORTS["stream"])
    a, b = accounts.mqtt("A"), accounts.mqtt("B")
    brokers = start_cluster(scene, accounts.config, [b])
    # A has no streams yet, so this is the leader in B.
    name = wait_until("a leader", lambda: leader_of(brokers[0], "$MQTT_msgs"))
    leader, near, far = sorted(brokers, key=lambda broker: broker.name != name)
    subscriber, publisher = far.connect(**b).subscribe("in/+", 1), near.connect(**a)
    far.connect("away", clean=False, **b).subscribe("in/+", 1).disconnect()
    ids = range(1, 21)

    def send(ids):
        publisher.send(b"".join(packets.publish("t/x", str(id), 1, id) for id in ids))

    send(ids[:5])
    leader.pause()
    send(ids[5:10])
    leader.kill()
    send(ids[10:])
    same([publisher.expect(PUBACK).id for _ in ids], list(ids))
    first_copies = {}
    while len(first_copies) < len(ids):
        message = subscriber.receive()
        first_copies.setdefault(int(message.payload), message.qos)
    same(list(first_copies.items()), [(id, 1) for id in ids])
    same(near.nats(**accounts.nats("B")).stored("$MQTT_msgs"), len(ids))


def hub_and_leaf(scene, accounts, account):
    """Returns two servers with a JetStream each. The leafnode is bound to an account of the hub."""
    port, jetstream = scene.reserve_port(), 'jetstream {{ store_dir: "$STORE", domain: {} }}'.format
    listener = f'leafnodes {{ listen: "{HOST}:{port}", authorization {{ timeout: 50 }} }}'
    hub = scene.start(accounts.config + listener, jetstream=jetstream("hub"))
    return hub, scene.start(accounts.remote(account, port), jetstream=jetstream("leaf"))


@ours_with("stream", "service")
def a_leafnode_of_the_importer_receives_the_message_once(scene, way):
    accounts = Accounts(scene, IMPORTS[way])
    hub, leaf = hub_and_leaf(scene, accounts, "B")
    subscriber, publisher = leaf.connect().subscribe("in/+", 2), hub.connect(**accounts.mqtt("A"))
    await_path(publisher, subscriber)
    wait_until("the hub knows the stream", lambda: "$MQTT.msgs.>" in str(hub.monitor("/leafz?subs=1")))
    for payload, qos in [(b"1", 1), (b"2", 2), (END, 1)]:
        publisher.publish("t/x", payload, qos)
    same(received(subscriber), [("in/x", b"1", 1), ("in/x", b"2", 2)])


@ours_with("stream", "service")
def a_message_that_is_imported_beyond_a_leafnode_connection_arrives_with_qos_0(scene, way):
    accounts = Accounts(scene, IMPORTS[way])
    hub, leaf = hub_and_leaf(scene, accounts, "A")
    subscriber, publisher = hub.connect(**accounts.mqtt("B")).subscribe("in/+", 1), leaf.connect()
    await_path(publisher, subscriber)
    for payload in [b"1", END]:
        publisher.publish("t/x", payload, 1)
    same(received(subscriber), [("in/x", b"1", 0)])
