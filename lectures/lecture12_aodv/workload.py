"""The workload of lecture 12, which lets the user tell a node to send data to another one.

In a live run, nodes must not send data of their own. On the current template, the first call of
`send_data` is intercepted for that. On the original template, `run` is replaced as a whole.
"""

from functools import partial
from inspect import signature
from math import inf
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live

_QUIT = "QuitMessage"
_SUGGESTED_DATA = ("hello", "ping", "news", "photo", "song", "bye")


def _is_original(node: object) -> bool:
    """Return whether a node is based on the template of the original course."""
    return not (hasattr(node, "send_data") and hasattr(node, "data_arrived"))


def _suggest_receivers(node: object) -> list[int]:
    """Return the devices that are out of a node's range, or all others if there are none."""
    neighbors = attribute(node, "neighbors") or ()
    other_devices = live.others(node)
    distant_devices = [device for device in other_devices if device not in neighbors]
    return distant_devices or other_devices


def _check_send_request(node: object, receiver: int, data: str) -> str:
    """Return why a node cannot send data to `receiver`, or an empty string if it can.

    Raises `TypeError` if the program's `DataMessage` takes other arguments than the template's.
    """
    message_class = live.defined(node, "DataMessage")
    # Try the arguments without running the program's code. The zeros stand for the addresses.
    signature(message_class).bind(0, 0, receiver, data)
    return live.not_another(node, receiver)


def _send_data(node: Any, receiver: int, data: str) -> None:
    """Make a node send data to `receiver`, as its `run` does with its own data."""
    vars(node).pop("send_data", None)  # Undo `_suppress_own_data`, if that is still in effect.
    index = index_of(node)
    message_class = live.defined(node, "DataMessage")
    message = message_class(index, index, receiver, data)
    if _is_original(node):
        type(node).handle_ingoing(node, message)
    else:
        type(node).send_data(node, message)


def _suppress_own_data(node: Any) -> None:
    """Intercept a node's next call of `send_data`, and drop the data if it is the node's own."""
    if _is_original(node):
        return

    def intercept(message: Any) -> None:
        del node.send_data  # This uncovers the method again.
        if message.source != index_of(node):
            node.send_data(message)

    node.send_data = intercept


def _switch_off(node: Any) -> None:
    """Keep a node from sending its own data, or from quitting if it has already begun."""
    if live.has_begun(node):
        node.handle_ingoing = partial(_handle_unless_quit, node)
    else:
        _suppress_own_data(node)


def _handle_unless_quit(node: Any, message: object) -> bool:
    if not (live.defines(node, _QUIT) and isinstance(message, live.defined(node, _QUIT))):
        type(node).handle_ingoing(node, message)
    return True


def _handle_next_message(node: Any) -> None:
    message = node.medium.wait_for_message()
    if message is not None:
        _handle_unless_quit(node, message)


def _handle_messages_forever(node: Any) -> None:
    while True:
        _handle_next_message(node)


def _keep_handling_messages(node: Any) -> None:
    """Keep a node of the original template working after a live run has replaced its `run`."""
    while _is_original(node):
        _handle_next_message(node)


_SEND = ClientRequest(
    _send_data,
    {"receiver": _suggest_receivers, "data": _SUGGESTED_DATA},
    to=lambda node: hasattr(node, "handle_ingoing"),
    words="send {data} to device {receiver}",
    refuses=_check_send_request,
    only_live=True,
)
WORKLOAD = Workload(
    {"send": _SEND},
    clients=lambda node: _is_original(node) and hasattr(node, "handle_ingoing"),
    idle=_handle_next_message,
    finish=_keep_handling_messages,
    stop=_switch_off,
    resume=_handle_messages_forever,
    constants={"data_messages_received": -inf},  # The count is never complete, so nobody quits.
)
