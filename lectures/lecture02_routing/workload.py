"""The workload of lecture 2: a user can ask a router to send a text to any other device."""

from inspect import signature
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, index_of, live, table


def _explain_send_refusal(router: Any, receiver: int, text: str) -> str:
    """Return why a router cannot send a text to `receiver` now, or an empty string if it can.

    Raises `TypeError` if the program's `RoutableMessage` takes other arguments than the template's.
    """
    index = index_of(router)
    # Only bind the arguments, because running the constructor could have side effects.
    message_class = live.defined(router, "RoutableMessage")
    signature(message_class).bind(index, index, index, receiver, text)
    if reason := live.not_another(router, receiver):
        return reason
    if table(router, "routing_table").get(receiver) is None:
        return f"device {index} has no route to device {receiver} yet; step ahead first"
    return ""


def _send(router: Any, receiver: int, text: str) -> None:
    """Make a router start a `RoutableMessage` with a text on its way to `receiver`."""
    index = index_of(router)
    message_class = live.defined(router, "RoutableMessage")
    # The router is the source and the first node. It is also the addressee until it routes this.
    message = message_class(index, index, index, receiver, text)
    if hasattr(router, "use_network") and hasattr(router, "route"):
        router.route(message)
    else:  # The original template routes only what it receives, so the router sends it to itself.
        router.medium.send(message)


def _disable_test_messages(router: Any) -> None:
    """Keep a router from sending its own test messages, and from stopping."""
    live.mute(router, "use_network", "may_stop")


_SEND = ClientRequest(
    _send,
    {"receiver": live.others, "text": ("hello", "ping", "news", "bye")},
    words="send {text} to device {receiver}",
    refuses=_explain_send_refusal,
)
ROUTER_WORKLOAD = Workload({"send": _SEND}, stop=_disable_test_messages)
# A router that terminates counts the messages that arrive, so further ones would confuse it.
TERMINATING_ROUTER_WORKLOAD = Workload(
    {"send": _SEND._replace(only_live=True)}, stop=_disable_test_messages, from_start=True
)
