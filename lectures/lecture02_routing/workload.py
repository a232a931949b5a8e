"""Workload of lecture 2: messages that are routed to another device."""

from inspect import signature
from typing import Any

from emulators.api.lectures import ClientRequest, Workload, index_of, live, table


def _refuses(router: Any, receiver: int, text: str) -> str:
    index = index_of(router)
    # This fails if the program's message takes other values, without running its constructor.
    signature(live.defined(router, "RoutableMessage")).bind(index, index, index, receiver, text)
    if reason := live.not_another(router, receiver):
        return reason
    if table(router, "routing_table").get(receiver) is None:
        return f"device {index} has no route to device {receiver} yet; step ahead first"
    return ""


def _send(router: Any, receiver: int, text: str) -> None:
    index = index_of(router)
    message = live.defined(router, "RoutableMessage")(index, index, index, receiver, text)
    if hasattr(router, "use_network") and hasattr(router, "route"):
        router.route(message)
    else:  # the original template routes only what it receives
        router.medium.send(message)


def _stop(router: Any) -> None:
    live.mute(router, "use_network", "may_stop")


_SEND = ClientRequest(
    _send,
    {"receiver": live.others, "text": ("hello", "ping", "news", "bye")},
    words="send {text} to device {receiver}",
    refuses=_refuses,
)
OF_ROUTERS = Workload({"send": _SEND}, stop=_stop)
# They count the messages that arrive, in order to know when to stop.
OF_ROUTERS_THAT_END = Workload(
    {"send": _SEND._replace(only_live=True)}, stop=_stop, from_start=True
)
