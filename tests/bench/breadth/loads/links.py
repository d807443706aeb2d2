"""Routes, gateways and leafnodes."""

import functools
from collections.abc import Callable

from catalogue import load
from credentials import Authority
from frames import KIB, entity, publications
from rig import Rig

from support.server import HOST, Server

Link = Callable[[Rig], tuple[Server, Server]]


def route(rig: Rig, options: str = "", has_tls: bool = False) -> tuple[Server, Server]:
    if has_tls:
        options += Authority(rig.directory / "tls").block()
    first, second, _ = (rig.server(block) for block in rig.cluster_blocks(options=options))
    return first, second


def gateway(rig: Rig) -> tuple[Server, Server]:
    first, second = (f"{HOST}:{rig.reserve_port()}" for _ in range(2))
    remote = f'gateways: [{{ name: A, url: "nats://{first}" }}]'
    return (
        rig.server(f'gateway {{ name: A, listen: "{first}" }}'),
        rig.server(f'gateway {{ name: B, listen: "{second}", {remote} }}'),
    )


def leafnode(rig: Rig, compression: str = "off", hub_config: str = "", config: str = "") -> tuple[Server, Server]:
    address = f"{HOST}:{rig.reserve_port()}"
    remote = f'{{ url: "nats://{address}", compression: {compression} }}'
    return (
        rig.server(f'{hub_config}leafnodes {{ listen: "{address}", compression: {compression} }}'),
        rig.server(f"{config}leafnodes {{ remotes: [{remote}] }}"),
    )


def websocket_leafnode(rig: Rig) -> tuple[Server, Server]:
    address = f"{HOST}:{rig.reserve_port()}"
    listener = f'leafnodes {{ listen: "{HOST}:{rig.reserve_port()}" }}'
    hub = rig.server(f'websocket {{ listen: "{address}", no_tls: true }}\n{listener}')
    return rig.server(f'leafnodes {{ remotes: [{{ url: "ws://{address}", compression: off }}] }}'), hub


@load(300_000, "route", link=route)
@load(5_000, "route_16k", link=route, payload=16 * KIB)
@load(200_000, "route_with_tls", link=functools.partial(route, has_tls=True))
@load(200_000, "compressed_route", link=functools.partial(route, options="compression: s2_fast"))
@load(200_000, "gateway", link=gateway)
@load(300_000, "leafnode", link=leafnode)
@load(200_000, "compressed_leafnode", link=functools.partial(leafnode, compression="s2_fast"))
@load(100_000, "better_compressed_leafnode", link=functools.partial(leafnode, compression="s2_better"))
@load(200_000, "websocket_leafnode", link=websocket_leafnode)
def deliver(rig: Rig, count: int, link: Link, payload: int = 128) -> None:
    client, reader = map(rig.connect, link(rig))
    client.await_interest_of(reader.subscribe("s.>"))
    rig.time_pump(client, publications(count, payload=payload), readers=[reader])


@load(200_000, "route", link=route)
@load(200_000, "gateway", link=gateway)
@load(200_000, "leafnode", link=leafnode)
def queue_group(rig: Rig, count: int, link: Link) -> None:
    client, reader = map(rig.connect, link(rig))
    client.await_interest_of(reader.subscribe_all(["s.* workers"] * 10))
    rig.time_pump(client, publications(count), readers=[reader])


@load(60_000, "route", link=route)
@load(60_000, "gateway", link=gateway)
@load(60_000, "leafnode", link=leafnode)
def requests(rig: Rig, count: int, link: Link) -> None:
    client, responder = map(rig.connect, link(rig))
    client.await_interest_of(responder.subscribe("s.>"))
    responder.await_interest_of(client)
    with rig.timed():
        client.ask(client.requests(count), responder)


@load(20_000, "route", link=route)
@load(20_000, "gateway", link=gateway)
@load(20_000, "leafnode", link=leafnode)
def subscriptions(rig: Rig, count: int, link: Link) -> None:
    client, reader = map(rig.connect, link(rig))
    client.await_interest_of(reader)
    with rig.timed():
        client.await_interest_of(reader.subscribe_all([entity(index) for index in range(count)]))
    client.pump(publications(count, entity), readers=[reader])
