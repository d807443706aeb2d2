"""Certificates and JWTs for one test."""

import base64
import hashlib
import json
import os
import ssl
import time

import nkeys
import trustme
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat


class Authority:
    """A certificate authority that has written its own certificate and that of a server."""

    def __init__(self, directory):
        directory.mkdir()
        self.directory, self.authority = directory, trustme.CA()
        self.file = directory / "ca.pem"
        self.authority.cert_pem.write_to_path(self.file)
        self.server = self.issue("localhost", "127.0.0.1")

    def issue(self, *identities):
        """Returns the files of a certificate and its key."""
        certificate = self.authority.issue_cert(*identities)
        files = self.directory / f"{identities[0]}.pem", self.directory / f"{identities[0]}.key"
        certificate.cert_chain_pems[0].write_to_path(files[0])
        certificate.private_key_pem.write_to_path(files[1])
        return files

    def block(self, options=""):
        """Returns a `tls` block. Its timeout is long enough for a busy machine."""
        files = f'cert_file: "{self.server[0]}", key_file: "{self.server[1]}", ca_file: "{self.file}"'
        return f"tls {{ {files}, timeout: 50\n{options} }}"

    def client(self, files=None):
        context = ssl.create_default_context(cafile=self.file)
        if files:
            context.load_cert_chain(*files)
        return context


def pin(files):
    """Returns the value for `pinned_certs`."""
    key = x509.load_pem_x509_certificate(files[0].read_bytes()).public_key()
    return hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()


class Key:
    """The nkey of an operator, an account or a user."""

    def __init__(self, kind):
        prefix = getattr(nkeys, f"PREFIX_BYTE_{kind.upper()}")
        self.kind, self.pair = kind, nkeys.from_seed(nkeys.encode_seed(os.urandom(32), prefix))
        self.public = self.pair.public_key.decode()

    def sign(self, subject, expires=None, **claims):
        """Returns the JWT of `subject`."""
        body = {"sub": subject.public, "name": subject.kind, "nats": {"type": subject.kind, "version": 2, **claims}}
        return self.sign_body(body | ({"exp": expires} if expires else {}))

    def sign_body(self, body):
        def encode(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=")

        body = {"iat": int(time.time()) - 60, "iss": self.public, **body}
        signed = b".".join(encode(json.dumps(part).encode()) for part in [{"typ": "JWT", "alg": "ed25519-nkey"}, body])
        return (signed + b"." + encode(self.pair.sign(signed))).decode()
