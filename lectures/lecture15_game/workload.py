"""What the user can ask for while stepping: a read, a write, or the node for the next request.

In a live run, these requests replace the random operations of the provided clients.
"""

from __future__ import annotations

import threading
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, peek

_CLIENT_ACTIONS = ("read", "write", "say_goodbye")
"""The methods that the provided `Client.work` calls."""
_VALUES_PER_CLIENT = 100
"""The provided client 3 writes the values 301, 302 and so on."""


# -- clients


def _is_client(device: object) -> bool:
    return peek.is_a(device, "Client")


def _is_waiting(client: Any) -> bool:
    """Return whether a client waits for a response, in which case its `last` ends with "…"."""
    return bool(client.last.endswith("…"))


def _check_client_is_idle(client: Any) -> str:
    """Return why a client cannot start an operation now, or an empty string if it can."""
    if _is_waiting(client):
        return f"client {client.index} has no answer to its last operation yet"
    return ""


def _stop_automatic_work(device: object) -> None:
    """Keep a client from starting operations of its own, so that the user can direct it.

    Its action methods are shadowed on the instance, which blocks its thread at the next action.
    """
    if _is_client(device):
        for name in _CLIENT_ACTIONS:
            setattr(device, name, _block_forever)


def _block_forever() -> None:
    threading.Event().wait()


def _call_class_method(client: Any, name: str) -> None:
    """Call the method `name` of a client's class, even if a live run has shadowed it."""
    method = getattr(type(client), name)
    method(client)


def _read(client: Any) -> None:
    """Make a client read the register."""
    _call_class_method(client, "read")


def _write(client: Any, value: int) -> None:
    """Make a client write a value that the user has chosen."""
    # `Client.write` takes no value. It adds 1 to `writes`, and computes the value from that.
    write_count = client.writes
    client.writes = value - _VALUES_PER_CLIENT * client.index - 1
    try:
        _call_class_method(client, "write")
    finally:
        client.writes = write_count + 1


def _finish(device: Any) -> None:
    """At the end of a live run, let a client complete its operation and then leave the game."""
    if not _is_client(device):
        return
    while _is_waiting(device):
        device.pause(1)
    _call_class_method(device, "say_goodbye")


# -- the gateway


def _route_next_request(gateway: Any, node: int) -> None:
    """Make the gateway send its next request to `node`.

    The gateway adds 1 to its counter `forwarded`, and uses the result as an index into its nodes.
    """
    gateway.forwarded = gateway.nodes.index(node) - 1


def _check_routing_is_free(gateway: Any) -> str:
    """Return why the user cannot choose the next node, or an empty string if that is possible."""
    if gateway.leader is not None and live.defined(gateway, "ROUTING") == "leader":
        return "the gateway sends every request to the leader, because of ROUTING"
    return ""


def _check_node_exists(gateway: Any, node: int) -> str:
    """Return which nodes there are if `node` is not one of them, or else an empty string."""
    nodes = gateway.nodes
    return "" if node in nodes else f"the nodes are {nodes[0]} to {nodes[-1]}"


WORKLOAD = Workload(
    {
        "write": ClientRequest(
            _write,
            values={"value": range(11, 100, 11)},
            to=_is_client,
            unavailable=_check_client_is_idle,
            only_live=True,
        ),
        "read": ClientRequest(
            _read, to=_is_client, words="read", unavailable=_check_client_is_idle, only_live=True
        ),
        "route": ClientRequest(
            _route_next_request,
            values={"node": lambda gateway: gateway.nodes},
            to=("Gateway",),
            words="send the next request to node {node}",
            refuses=_check_node_exists,
            unavailable=_check_routing_is_free,
        ),
    },
    stop=_stop_automatic_work,
    finish=_finish,
)
