"""Both servers judge a table of generated chains of certificates: of clients, and of the servers that they connect to.

Each row changes one property at one level of a chain. nats-rs must decide as nats-server does, except in the rows of
STRICTER, and must never admit what nats-server rejects. The tools must decide as the server does.

NATS_RS_BIN=… tests/suites/certificate_chains.py
"""

import dataclasses
import datetime
import ipaddress
import os
import socket
import ssl
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID as Purpose

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1]))

from support.client import open_socket
from support.programs import GO, OURS, program
from support.server import HOST, Server, Workspace
from support.size import is_long
from support.wait import PATIENCE_SECONDS

NOW = datetime.datetime.now(datetime.timezone.utc)
DAY = datetime.timedelta(days=1)
NAMES = [x509.DNSName("peer.example"), x509.IPAddress(ipaddress.ip_address(HOST))]
POLICY = x509.CertificatePolicies([x509.PolicyInformation(x509.ObjectIdentifier("1.2.3.4"), None)])
UNKNOWN = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.5"), b"\x05\x00")


@dataclasses.dataclass
class Spec:
    """What one certificate says. An extension is stored under its type, with whether it is critical."""

    extensions: dict[type, tuple[x509.ExtensionType, bool]]
    days: tuple[int, int] = (-2, 2)
    curve: ec.EllipticCurve = dataclasses.field(default_factory=ec.SECP256R1)


Change = Callable[[Spec], object]


def put(value: x509.ExtensionType, critical: bool = False) -> Change:
    return lambda spec: spec.extensions.update({type(value): (value, critical)})


def key_usage(signs_certificates: bool) -> x509.KeyUsage:
    return x509.KeyUsage(True, False, False, False, False, signs_certificates, False, False, False)


def constraints(permitted: x509.GeneralName | None = None, excluded: x509.GeneralName | None = None) -> Change:
    return put(x509.NameConstraints(permitted and [permitted], excluded and [excluded]), critical=True)


CHANGES: dict[str, Change] = {
    "unchanged": lambda spec: None,
    "CA:FALSE": put(x509.BasicConstraints(False, None), critical=True),
    "CA:TRUE": put(x509.BasicConstraints(True, None), critical=True),
    "no basic constraints": lambda spec: spec.extensions.pop(x509.BasicConstraints),
    "path length 0": put(x509.BasicConstraints(True, 0), critical=True),
    "path length 1": put(x509.BasicConstraints(True, 1), critical=True),
    "keyCertSign": put(key_usage(True), critical=True),
    "no keyCertSign": put(key_usage(False), critical=True),
    "for clients": put(x509.ExtendedKeyUsage([Purpose.CLIENT_AUTH])),
    "for servers": put(x509.ExtendedKeyUsage([Purpose.SERVER_AUTH])),
    "for code": put(x509.ExtendedKeyUsage([Purpose.CODE_SIGNING])),
    "for anything": put(x509.ExtendedKeyUsage([Purpose.ANY_EXTENDED_KEY_USAGE])),
    "expired": lambda spec: setattr(spec, "days", (-2, -1)),
    "not yet valid": lambda spec: setattr(spec, "days", (1, 2)),
    "unknown extension": put(UNKNOWN),
    "unknown critical extension": put(UNKNOWN, critical=True),
    "permits the name": constraints(permitted=x509.DNSName("example")),
    "permits another name": constraints(permitted=x509.DNSName("elsewhere")),
    "excludes the name": constraints(excluded=x509.DNSName("example")),
    "constrains identifiers": constraints(permitted=x509.RegisteredID(x509.ObjectIdentifier("1.2.3.6"))),
    "critical policy": put(POLICY, critical=True),
    "demands a policy": put(x509.PolicyConstraints(0, None)),
    "P-521": lambda spec: setattr(spec, "curve", ec.SECP521R1()),
}

# The levels of a chain, from the certificate in `ca_file` to the peer's own.
SHAPES = [("own",), ("root", "own"), ("root", "middle", "own"), ("root", "upper", "middle", "own")]

# What docs/topics/configuration.md lists as rejected, although nats-server accepts it.
STRICTER = {
    "root-middle-own, own: CA:TRUE",
    "root-middle-own, own: path length 0",
    "root-middle-own, own: path length 1",
    "own, own: critical policy",
    "root-own, own: critical policy",
    "root-middle-own, own: critical policy",
    "root-middle-own, middle: critical policy",
    "root-upper-middle-own, upper: critical policy",
}


@dataclasses.dataclass
class Row:
    name: str
    trusted: Path
    # The key, the peer's own certificate and the intermediate authorities.
    shown: Path


def plain_chain(shape: tuple[str, ...]) -> list[Spec]:
    specs = [Spec({}) for _ in shape]
    for spec in specs:
        CHANGES["CA:FALSE" if spec is specs[-1] else "CA:TRUE"](spec)
    put(x509.SubjectAlternativeName(NAMES))(specs[-1])
    return specs


def table() -> Iterator[tuple[str, list[Spec]]]:
    for shape in SHAPES:
        # The lower levels of the longest shape would repeat those of the one before it.
        for level in shape[:2] if "upper" in shape else shape:
            for name, change in CHANGES.items():
                specs = plain_chain(shape)
                change(specs[shape.index(level)])
                yield f"{'-'.join(shape)}, {level}: {name}", specs
    for name, change in CHANGES.items():
        specs = plain_chain(("root", "own"))
        change(specs[0])
        CHANGES["CA:TRUE"](specs[1])
        if not name.startswith("permits the"):
            yield f"own with CA:TRUE, root: {name}", specs
    for uri in "urn:device:1", "spiffe://10.0.0.1/a", "spiffe://site.example/a":
        specs = plain_chain(("root", "own"))
        CHANGES["permits the name"](specs[0])
        put(x509.SubjectAlternativeName([*NAMES, x509.UniformResourceIdentifier(uri)]))(specs[1])
        yield f"{uri} below name constraints", specs
    specs = plain_chain(("root", "middle", "own"))
    CHANGES["demands a policy"](specs[1])
    for spec in specs:
        put(POLICY)(spec)
    yield "a demanded policy that all have", specs


def write_chain(stem: Path, name: str, specs: list[Spec]) -> Row:
    certificates, issuer = [], None
    for level, spec in enumerate(specs):
        key = ec.generate_private_key(spec.curve)
        subject = x509.Name.from_rfc4514_string(f"CN={stem.name}-{level}")
        issuer_name, issuer_key = issuer or (subject, key)
        begin, end = (NOW + days * DAY for days in spec.days)
        builder = x509.CertificateBuilder(issuer_name, subject, key.public_key(), level + 1, begin, end)
        for value, critical in spec.extensions.values():
            builder = builder.add_extension(value, critical)
        certificates.append(builder.sign(issuer_key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
        issuer = subject, key
    row = Row(name, stem.with_suffix(".ca"), stem.with_suffix(".pem"))
    row.trusted.write_bytes(certificates[0])
    secret = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    row.shown.write_bytes(secret + b"".join(reversed(certificates[1:] or certificates)))
    return row


def logs_in(server: Server, row: Row, version: ssl.TLSVersion) -> bool:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.maximum_version = version
    context.load_cert_chain(row.shown)
    with open_socket(HOST, server.nats_port) as plain:
        plain.makefile("rb").readline()
        try:
            with context.wrap_socket(plain) as secure:
                secure.sendall(b'CONNECT {"verbose":false}\r\nPING\r\n')
                return secure.recv(100).startswith(b"PONG")
        except (ssl.SSLError, ConnectionError):
            return False


def admitted_clients(server: Server, rows: list[Row], version: ssl.TLSVersion) -> set[str]:
    return {row.name for row in rows if logs_in(server, row, version)}


def start_for_clients(workspace: Workspace, side: str, own: Row, rows: list[Row]) -> Server:
    server = Server(workspace, side, f"clients-{side}")
    (server.directory / "ca.pem").write_bytes(b"".join(row.trusted.read_bytes() for row in rows))
    files = f'cert_file: "{own.shown}", key_file: "{own.shown}", ca_file: "$STORE/ca.pem"'
    server.configure(f"tls {{ {files}, verify: true, timeout: 50 }}")
    server.start()
    return server


def listen(workspace: Workspace) -> socket.socket:
    listener = workspace.enter_context(socket.create_server((HOST, 0)))
    listener.settimeout(PATIENCE_SECONDS)
    return listener


def is_trusted(listener: socket.socket, row: Row) -> bool:
    """Shows the chain to the next client of a port, and returns whether that completes the handshake."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(row.shown)
    # A client that has finished its handshake may leave before a ticket can be sent.
    context.num_tickets = 0
    with listener.accept()[0] as plain:
        plain.settimeout(PATIENCE_SECONDS)
        info = '{"server_id":"X","client_id":1,"leafnode_urls":[],"tls_required":true,"max_payload":1024}'
        plain.sendall(f"INFO {info}\r\n".encode())
        try:
            context.wrap_socket(plain, server_side=True).close()
        except (ssl.SSLError, ConnectionError):
            return False
    return True


def trusted_by_leafnode(workspace: Workspace, side: str, rows: list[Row]) -> set[str]:
    listeners = [listen(workspace) for _ in rows]
    remotes = "".join(
        f'{{ url: "tls://{HOST}:{listener.getsockname()[1]}", first_info_timeout: "100s"\n'
        f'  tls {{ ca_file: "{row.trusted}", timeout: 50 }} }}\n'
        for listener, row in zip(listeners, rows, strict=True)
    )
    server = Server(workspace, side, f"leafnode-{side}")
    server.configure(f"leafnodes {{ reconnect: 1000, remotes: [{remotes}] }}")
    server.start()
    return {row.name for listener, row in zip(listeners, rows, strict=True) if is_trusted(listener, row)}


def is_trusted_by_tool(workspace: Workspace, row: Row) -> bool:
    listener = listen(workspace)
    command = [program("NATS_RS_BIN"), "-s", f"tls://{HOST}:{listener.getsockname()[1]}", "--tlsca", row.trusted, "rtt"]
    environment = os.environ | {"XDG_CONFIG_HOME": str(workspace.directory)}
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as tool:
        try:
            return is_trusted(listener, row)
        finally:
            tool.kill()


def compare(what: str, rows: list[Row], ours: set[str], go: set[str]) -> list[str]:
    assert len(rows) / 4 < len(go) < len(rows) * 3 / 4, f"{what}: nats-server admits {len(go)} of {len(rows)}"
    faults = [f"{what}: only nats-rs admits {name}" for name in sorted(ours - go)]
    faults += [f"{what}: only nats-server admits {name}" for name in sorted(go - ours - STRICTER)]
    stricter = STRICTER & {row.name for row in rows}
    faults += [f"{what}: the servers agree on {name}" for name in sorted(stricter - (go - ours))]
    print(f"{what}: of {len(rows)} chains, nats-server admits {len(go)}, and nats-rs {len(ours)}")
    return faults


def main() -> None:
    faults = []
    with Workspace() as workspace, ThreadPoolExecutor(2) as pool:
        rows = [write_chain(workspace.directory / f"c{number}", *row) for number, row in enumerate(table())]
        servers = [start_for_clients(workspace, side, rows[0], rows) for side in (OURS, GO)]
        assert {row.name for row in rows} >= STRICTER
        # A sample judges the whole table once, for clients with TLS 1.3.
        of_roots = [row for row in rows if row.name.startswith("root-own, root")]
        shallow = [row for row in rows if "middle-own" not in row.name or ", middle: " in row.name]
        for version, chosen in (
            (ssl.TLSVersion.TLSv1_3, rows),
            (ssl.TLSVersion.TLSv1_2, rows if is_long() else of_roots),
        ):
            ours, go = pool.map(partial(admitted_clients, rows=chosen, version=version), servers)
            faults += compare(f"clients with {version.name}", chosen, ours, go)
        chosen = rows if is_long() else shallow
        ours, go = (trusted_by_leafnode(workspace, side, chosen) for side in (OURS, GO))
        faults += compare("servers", chosen, ours, go)
        for row in of_roots:
            if is_trusted_by_tool(workspace, row) != (row.name in ours):
                faults.append(f"the tools differ from the server on {row.name}")
    assert not faults, "\n".join(faults)


if __name__ == "__main__":
    main()
