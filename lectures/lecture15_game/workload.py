"""Workload of lecture 15: the reads and writes of the clients, and the node that gets the next."""

from __future__ import annotations

import threading
from functools import partial
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, peek

_DEEDS = ("read", "write", "say_goodbye")
"""The methods that the given `Client.work` calls."""


def _is_client(device: object) -> bool:
    return peek.is_a(device, "Client")


def _stop_work(device: object) -> None:
    """Let the thread in which a client works stand still before its next deed."""
    for deed in _DEEDS if _is_client(device) else ():
        setattr(device, deed, lambda: threading.Event().wait())


def _do(deed: str, client: Any) -> None:
    getattr(type(client), deed)(client)


def _write(client: Any, value: int) -> None:
    """Write a value. The given client computes it from the number of its writes."""
    writes, client.writes = client.writes, value - 100 * client.index - 1
    try:
        _do("write", client)
    finally:
        client.writes = writes + 1


def _is_busy(client: Any) -> str:
    reason = f"client {client.index} has no answer to its last operation yet"
    return reason if client.last.endswith("…") else ""


def _finish(device: Any) -> None:
    if _is_client(device):
        while _is_busy(device):
            device.pause(1)
        _do("say_goodbye", device)


def _route(gateway: Any, node: int) -> None:
    gateway.forwarded = gateway.nodes.index(node) - 1


def _follows_leader(gateway: Any) -> str:
    if gateway.leader is not None and live.defined(gateway, "ROUTING") == "leader":
        return "the gateway sends every request to the leader, because of ROUTING"
    return ""


def _is_no_node(gateway: Any, node: int) -> str:
    nodes = gateway.nodes
    return "" if node in nodes else f"the nodes are {nodes[0]} to {nodes[-1]}"


WORKLOAD = Workload(
    {
        "write": ClientRequest(
            _write, {"value": range(11, 100, 11)}, _is_client, unavailable=_is_busy, only_live=True
        ),
        "read": ClientRequest(
            partial(_do, "read"), to=_is_client, words="read", unavailable=_is_busy, only_live=True
        ),
        "route": ClientRequest(
            _route,
            {"node": lambda gateway: gateway.nodes},
            ("Gateway",),
            "send the next request to node {node}",
            refuses=_is_no_node,
            unavailable=_follows_leader,
        ),
    },
    stop=_stop_work,
    finish=_finish,
)
