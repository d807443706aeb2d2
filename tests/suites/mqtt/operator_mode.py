"""The operator of a test that runs with `--operator`. Servers load its accounts at their first use."""

import re

from credentials import Key

LIMITS = dict.fromkeys(["subs", "data", "payload", "conn", "leaf", "imports", "exports"], -1)
STORAGE = dict.fromkeys(["mem_storage", "disk_storage", "streams", "consumer"], -1)

# Settings that operator mode replaces with claims of JWTs.
OWN_LOGINS = re.compile(r"\b(accounts|users?|token|no_auth_user|operator|mappings|auth_callout|verify_and_map)\b\s*[:{]")


class NotApplicable(Exception):
    """The test cannot run in operator mode; the argument says why."""


class Operator:
    """The account `APP` takes the place of the global one. Clients without a JWT log in with the sentinel of its user."""

    def __init__(self, directory):
        self.key, self.keys, self.jwts = Key("operator"), {}, {}
        self.jwt = self.key.sign(self.key)
        self.add_account("SYS", limits=LIMITS)
        self.add_account("APP")
        self.sentinel, self.directory = self.user("APP"), directory

    def public(self, account):
        return self.keys.setdefault(account, Key("account")).public

    def add_account(self, name, **claims):
        """Adds an account for the servers that start from now on."""
        public = self.public(name)
        self.jwts[public] = self.key.sign(self.keys[name], **{"limits": LIMITS | STORAGE} | claims)

    def user(self, account, key=None):
        """Returns a bearer JWT."""
        return self.keys[account].sign(key or Key("user"), subs=-1, data=-1, payload=-1, bearer_token=True)

    def credentials(self, account):
        """Returns a file with which a leafnode logs in."""
        key, path = Key("user"), self.directory / f"{account}.creds"
        if not path.exists():
            parts = {"NATS USER JWT": self.user(account, key), "USER NKEY SEED": key.pair.seed.decode()}
            path.write_text("".join(f"-----BEGIN {name}-----\n{text}\n------END {name}------\n" for name, text in parts.items()))
        return path

    def translate(self, config):
        """Returns the same configuration in operator mode."""
        if found := OWN_LOGINS.search(config):
            raise NotApplicable(f"its configuration has `{found[1]}`")
        if "credentials:" not in config:
            config = re.sub(r"\burl:", f'account: {self.public("APP")}, credentials: "{self.credentials("APP")}", url:', config)
        preload = "".join(f'{public}: "{jwt}"\n' for public, jwt in self.jwts.items())
        return (
            f'{config}\noperator: "{self.jwt}"\nsystem_account: {self.public("SYS")}\ndefault_sentinel: "{self.sentinel}"\n'
            f"resolver: MEMORY\nresolver_preload {{\n{preload}}}\n"
        )
