"""The list of tests, and what one run of a test owns."""

import dataclasses

from broker import Broker
from operator_mode import Operator
from support.programs import GO, OURS
from support.server import Workspace
from three_servers import NeedsOneServer, ThreeServers


@dataclasses.dataclass
class Case:
    """A test on one server."""

    name: str
    side: str
    function: object
    arguments: tuple
    is_in_sample: bool = True


CASES = []


def register(sides, variants, long_variants=()):
    def decorate(function):
        name = f"{function.__module__.removeprefix('cases.')}.{function.__name__}"
        for arguments in [*variants, *long_variants]:
            suffix = "".join(f".{argument}" for argument in arguments).replace(" ", "_")
            CASES.extend(Case(name + suffix, side, function, arguments, arguments in variants) for side in sides)
        return function

    return decorate


# A test takes a `Scene`. `ours` is for MQTT 5, and for guarantees that nats-server does not give.
both = register([GO, OURS], [()])
ours = register([OURS], [()])


def as_arguments(values):
    return [value if isinstance(value, tuple) else (value,) for value in values]


# A test runs once with each value. A sample on one server leaves out those of `long`.
def both_with(*values, long=()):
    return register([GO, OURS], as_arguments(values), as_arguments(long))


def ours_with(*values, long=()):
    return register([OURS], as_arguments(values), as_arguments(long))


# For a dear test of a rule that another test keeps in a sample.
both_in_long_run = register([GO, OURS], [], [()])


class Scene(Workspace):
    """The workspace of a test, which starts the kind of server that the run has chosen."""

    def __init__(self, side, is_clustered=False, has_operator=False):
        super().__init__()
        self.is_clustered = is_clustered
        self.side = side
        self.is_ours = side == OURS
        self.operator = Operator(self.directory) if has_operator else None

    def prepare(self, config="", side=None, **parts):
        """Returns a server that has not started."""
        if self.is_clustered:
            raise NeedsOneServer
        return self.add(config, side, **parts)

    def add(self, config, side=None, **parts):
        broker = Broker(self, side or self.side, f"S{len(self.servers) + 1}")
        broker.configure(config=config, **parts)
        return broker

    def start_alone(self, config="", **parts):
        """Starts a server for a test of a rule that each server applies by itself."""
        broker = self.prepare(config, **parts)
        broker.start()
        return broker

    def start(self, config="", **parts):
        return ThreeServers(self, config, **parts) if self.is_clustered else self.start_alone(config, **parts)
