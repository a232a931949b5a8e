"""The picture of mutual exclusion and election: token, grants, queues and the leader."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.course import Picture
from emulators.course.attributes import SEVERAL, beside, index_of, keeps, kept, size_of, whole

if TYPE_CHECKING:
    from emulators.Device import Device

Marks = dict[str, Any]


def _queue(owner: object, name: str = "waiting") -> Marks:
    """Return the devices whose requests wait, as cells; nothing while there are none."""
    waiting = kept(owner, name, SEVERAL) or ()
    return {"cells": {"queue": waiting}} if waiting and None not in map(whole, waiting) else {}


def _asks(device: object) -> bool:
    return getattr(kept(device, "state"), "name", "") in ("WANTED", "HELD")


def _pips(device: object, name: str, wanted: int) -> Marks:
    """Return the grants that a device has, from its request until it leaves."""
    grants = whole(kept(device, "grants"))
    return {"pips": {name: (grants, wanted)}} if _asks(device) and grants is not None else {}


def _pinger(device: object) -> Marks:
    return {"cells": {"heard": kept(device, "heard", list) or []}}


def _centralised(device: object) -> Marks:
    granted = kept(device, "granted")
    if keeps(device, "waiting"):
        return {**_queue(device), "points": {"granted": whole(granted)}}
    return {"holds": ["grant"] if granted is True else []}


def _token_ring(device: object) -> Marks:
    return {"holds": ["token"] if kept(device, "has_token", bool) else []}


def _ricart_agrawala(device: object) -> Marks:
    stamp = whole(kept(device, "request_time")) if _asks(device) else None
    values = {} if stamp is None else {"stamp": stamp}
    return {
        **_pips(device, "grants", max(0, size_of(device) - 1)),
        "values": values,
        **_queue(device),
    }


def _maekawa(device: object) -> Marks:
    voters = len(kept(device, "voting_set", SEVERAL) or ())
    holds = ["vote"] if kept(device, "voted") is False else []
    return {**_pips(device, "votes", voters), **_queue(device), "holds": holds}


def _suzuki_kasami(device: object) -> Marks:
    token = kept(device, "token")
    vectors = {"rn": kept(device, "rn", list), "ln": kept(token, "ln", list)}
    values = {name: " ".join(map(str, vector)) for name, vector in vectors.items() if vector}
    return {"holds": ["token"] if token else [], "values": values, **_queue(token, "queue")}


def election(device: object) -> Marks:
    """Return the part of a device in an election, or the leader that it knows."""
    leader = whole(kept(device, "leader"))
    if leader is not None and leader == index_of(device):
        return {"role": "leader", "bold": True}
    if leader is not None:
        return {"role": f"follows {leader}", "points": {"follows": leader}}
    if kept(device, "shut_up", bool):
        return {"role": "gave up"}
    takes_part = kept(device, "participated", bool) or kept(device, "election", bool)
    return {"role": "takes part" if takes_part else ""}


_BY_ATTRIBUTE = {
    "output_ping": _pinger,
    "voting_set": _maekawa,
    "rn": _suzuki_kasami,
    "has_token": _token_ring,
    "granted": _centralised,
    "grants": _ricart_agrawala,
    "leader": election,
}
"""The marks of each given algorithm, by an attribute that none of those after it has."""


def _marks(device: object) -> Marks:
    return next((read(device) for name, read in _BY_ATTRIBUTE.items() if keeps(device, name)), {})


def _message_marks(message: object) -> Marks:
    """Return the token, or the GRANT without a stamp, which stands for a token or a vote."""
    if keeps(message, "ln"):
        return {"holds": ["token"]}
    is_grant = getattr(kept(message, "type"), "name", "") == "GRANT"
    return {"holds": ["grant"] if is_grant and not keeps(message, "stamp") else []}


def _voting_set(device: Device) -> Iterable[int] | None:
    return vars(device).get("_voting_set")


def _partners(device: Device) -> Iterable[int] | None:
    is_on_ring = type(device).__name__ in ("Pinger", "TokenRing", "ChangRoberts")
    return beside(device) if is_on_ring else _voting_set(device)


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.course.layout import matrix

    return [(x, y) for y, x in matrix(devices, _voting_set)]


OF_ELECTIONS = {
    "leader": "{device} takes the lead",
    "follows": "{device} learns that {value} leads",
    "gave up": "{device} gives up: a larger device has answered",
}

PICTURE = Picture(
    places=_places,
    partners=_partners,
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "token": "{device} has the token",
        "grant": "{device} may enter",
        "granted": "{device} lets {value} enter",
        "grants": "{device} has {value} grants",
        "votes": "{device} has {value} votes",
        "vote": "{device} has its vote back",
        "queue": "{device} keeps the request of {value} waiting",
        **OF_ELECTIONS,
    },
)
