"""Workload of lecture 12: data for another device, which may need a route first."""

from inspect import signature
from math import inf
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live


def _is_original(node: object) -> bool:
    """Return whether a node sends its data to itself, as in the original template."""
    return not (hasattr(node, "send_data") and hasattr(node, "data_arrived"))


def _receivers(node: object) -> list[int]:
    """Return the devices that are out of range, for which a route takes several hops."""
    near = attribute(node, "neighbors") or ()
    return [other for other in live.others(node) if other not in near] or live.others(node)


def _message(node: object, receiver: int, data: str) -> Any:
    return live.defined(node, "DataMessage")(index_of(node), index_of(node), receiver, data)


def _refuses(node: object, receiver: int, data: str) -> str:
    # This fails if the program's message takes other values, without running its constructor.
    signature(live.defined(node, "DataMessage")).bind(0, 0, receiver, data)
    return live.not_another(node, receiver)


def _send(node: Any, receiver: int, data: str) -> None:
    send = type(node).handle_ingoing if _is_original(node) else type(node).send_data
    vars(node).pop("send_data", None)
    send(node, _message(node, receiver, data))


def _stop(node: Any) -> None:
    """Drop the piece of data with which `run` begins."""

    def drop_own(message: Any) -> None:
        del node.send_data
        if message.source != index_of(node):
            node.send_data(message)

    if not _is_original(node):
        node.send_data = drop_own


def _forward(node: Any) -> None:
    if (message := node.medium.wait_for_message()) is not None:
        node.handle_ingoing(message)


def _forward_on(node: Any) -> None:
    while _is_original(node):
        _forward(node)


_SEND = ClientRequest(
    _send,
    {"receiver": _receivers, "data": ("hello", "ping", "news", "photo", "song", "bye")},
    to=lambda node: hasattr(node, "handle_ingoing"),
    words="send {data} to device {receiver}",
    refuses=_refuses,
    only_live=True,
)
OF_NODES = Workload(
    {"send": _SEND},
    clients=lambda node: _is_original(node) and hasattr(node, "handle_ingoing"),
    idle=_forward,
    finish=_forward_on,
    stop=_stop,
    constants={"data_messages_received": -inf},  # so the count is never complete, and nobody quits
)
