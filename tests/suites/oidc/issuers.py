"""The issuers of tokens: a real provider, and keys that sign tokens in the form of Kubernetes."""

import base64
import json
import os
import pathlib
import signal
import ssl
import subprocess
import time
import urllib.parse
import urllib.request
import uuid

import trustme
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa, utils

from support.programs import node_environment, program
from support.server import HOST
from support.wait import PATIENCE_SECONDS

NODE_SOURCES = pathlib.Path(__file__).resolve().with_name("node")
# No test fetches its keys; they are in a file.
KUBERNETES = "https://kubernetes.default.svc.cluster.local"


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Provider:
    """The npm package oidc-provider, with a certificate of its own authority. It runs from the first `replace_key` on."""

    def __init__(self, workspace):
        port, authority = workspace.reserve_port(), trustme.CA()
        self.issuer, self.ca_file = f"https://{HOST}:{port}", workspace.directory / "ca.pem"
        pem_file = workspace.directory / "provider.pem"
        authority.cert_pem.write_to_path(self.ca_file)
        authority.issue_cert(HOST).private_key_and_cert_chain_pem.write_to_path(pem_file)
        https = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca_file))
        self.http = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)
        command = [program("NODE"), NODE_SOURCES / "provider.mjs", str(port), pem_file]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        process = subprocess.Popen(command, env=node_environment(NODE_SOURCES), start_new_session=True, **pipes)
        self.process = workspace.enter_context(process)
        workspace.callback(self.kill)

    def kill(self):
        """Kills the whole process group, because `NODE` may name a script that starts the real program."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
            # The output ends when the last process has closed its files.
            self.process.stdout.read()

    def replace_key(self, algorithm):
        print(algorithm, file=self.process.stdin, flush=True)
        assert "ready\n" in self.process.stdout, "the provider has ended"

    def request(self, path, body=None):
        with self.http.open(self.issuer + path, body, PATIENCE_SECONDS) as response:
            return json.load(response)

    def token(self, client, audience="urn:nats"):
        form = {"grant_type": "client_credentials", "client_id": client, "client_secret": "secret", "resource": audience}
        return self.request("/token", urllib.parse.urlencode(form).encode())["access_token"]


class SigningKey:
    """A key for one algorithm of RFC 7518. It may share the numbers of another one."""

    def __init__(self, algorithm, private=None):
        self.algorithm, self.id = algorithm, str(uuid.uuid4())
        if algorithm == "EdDSA":
            self.private = ed25519.Ed25519PrivateKey.generate()
            self.public = {"kty": "OKP", "crv": "Ed25519", "x": encode(self.private.public_key().public_bytes_raw())}
        elif algorithm.startswith("ES"):
            self.private = ec.generate_private_key(getattr(ec, f"SECP{algorithm[2:]}R1")())
            point = self.private.public_key().public_numbers()
            self.public = {"kty": "EC", "crv": f"P-{algorithm[2:]}", "x": encode(self.padded(point.x)), "y": encode(self.padded(point.y))}
        else:
            self.private = private or rsa.generate_private_key(65537, 2048)
            self.public = {"kty": "RSA", "n": encode(self.padded(self.private.public_key().public_numbers().n)), "e": "AQAB"}
        self.public |= {"use": "sig", "kid": self.id, "alg": algorithm}

    def padded(self, number):
        return number.to_bytes(self.private.key_size // 8, "big")

    def sign(self, data):
        if self.algorithm == "EdDSA":
            return self.private.sign(data)
        digest = getattr(hashes, f"SHA{self.algorithm[2:]}")()
        if self.algorithm.startswith("ES"):
            return b"".join(map(self.padded, utils.decode_dss_signature(self.private.sign(data, ec.ECDSA(digest)))))
        is_pss = self.algorithm.startswith("PS")
        return self.private.sign(data, padding.PSS(padding.MGF1(digest), digest.digest_size) if is_pss else padding.PKCS1v15(), digest)

    def token(self, namespace="shop", name="billing", **changes):
        """Returns a token of a service account. Source: Kubernetes documentation, "Managing Service Accounts"."""
        now = int(time.time())
        bound = {kind: {"name": it, "uid": str(uuid.uuid4())} for kind, it in {"node": "n1", "pod": "p1", "serviceaccount": name}.items()}
        claims = {"aud": ["nats"], "exp": now + 3600, "iat": now, "nbf": now, "iss": KUBERNETES, "jti": str(uuid.uuid4())}
        claims |= {"kubernetes.io": {"namespace": namespace, **bound}, "sub": f"system:serviceaccount:{namespace}:{name}"}
        signed = ".".join(encode(json.dumps(part).encode()) for part in [{"alg": self.algorithm, "kid": self.id}, claims | changes])
        return f"{signed}.{encode(self.sign(signed.encode()))}"


def write_keys(path, keys):
    """Replaces a key set in one step, as the kubelet does with a ConfigMap."""
    draft = path.with_suffix(".new")
    draft.write_text(json.dumps({"keys": [key.public for key in keys]}))
    draft.replace(path)
