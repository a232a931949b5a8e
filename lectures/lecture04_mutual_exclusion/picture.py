"""The picture of mutual exclusion and election: token, grants, queues and the leader."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments
    from emulators.api.students import Device

Marks = dict[str, Any]


def _queue(owner: object, name: str = "waiting") -> Marks:
    """Return the devices whose requests wait, as cells; nothing while there are none."""
    waiting = peek.attribute(owner, name, peek.COLLECTIONS) or ()
    return {"cells": {"queue": waiting}} if waiting and None not in map(peek.whole, waiting) else {}


def _asks(device: object) -> bool:
    return getattr(peek.attribute(device, "state"), "name", "") in ("WANTED", "HELD")


def _pips(device: object, name: str, wanted: int) -> Marks:
    """Return the grants that a device has, from its request until it leaves."""
    grants = peek.whole(peek.attribute(device, "grants"))
    return {"pips": {name: (grants, wanted)}} if _asks(device) and grants is not None else {}


def _pinger(device: object) -> Marks:
    return {"cells": {"heard": peek.attribute(device, "heard", list) or []}}


def _centralised(device: object) -> Marks:
    granted = peek.attribute(device, "granted")
    if peek.has(device, "waiting"):
        return {**_queue(device), "points": {"granted": peek.whole(granted)}}
    marks: Marks = {"holds": ["grant"] if granted is True else []}
    if peek.is_a(device, "Requester"):  # whatever its subclass is called
        marks["name"] = f"requester {peek.index(device)}"
    return marks


def _token_ring(device: object) -> Marks:
    return {"holds": ["token"] if peek.attribute(device, "has_token", bool) else []}


def _ricart_agrawala(device: object) -> Marks:
    stamp = peek.whole(peek.attribute(device, "request_time")) if _asks(device) else None
    values = {} if stamp is None else {"stamp": stamp}
    return {
        **_pips(device, "grants", max(0, peek.number_of_devices(device) - 1)),
        "values": values,
        **_queue(device),
    }


def _maekawa(device: object) -> Marks:
    voters = len(peek.attribute(device, "voting_set", peek.COLLECTIONS) or ())
    holds = ["vote"] if peek.attribute(device, "voted") is False else []
    return {**_pips(device, "votes", voters), **_queue(device), "holds": holds}


def _suzuki_kasami(device: object) -> Marks:
    token = peek.attribute(device, "token")
    vectors = {"rn": peek.attribute(device, "rn", list), "ln": peek.attribute(token, "ln", list)}
    values = {name: " ".join(map(str, vector)) for name, vector in vectors.items() if vector}
    return {"holds": ["token"] if token else [], "values": values, **_queue(token, "queue")}


def annotate_election(device: object) -> Marks:
    """Return the part of a device in an election, or the leader that it knows."""
    leader = peek.whole(peek.attribute(device, "leader"))
    if leader is not None and leader == peek.index(device):
        return {"role": "leader", "bold": True}
    if leader is not None:
        return {"role": f"follows {leader}", "points": {"follows": leader}}
    if peek.attribute(device, "shut_up", bool):
        return {"role": "gave up"}
    takes_part = peek.attribute(device, "participated", bool) or peek.attribute(
        device, "election", bool
    )
    return {"role": "takes part" if takes_part else ""}


_BY_ATTRIBUTE = {
    "output_ping": _pinger,
    "voting_set": _maekawa,
    "rn": _suzuki_kasami,
    "has_token": _token_ring,
    "granted": _centralised,
    "grants": _ricart_agrawala,
    "leader": annotate_election,
}
"""The marks of each given algorithm, by an attribute that none of those after it has."""


def _marks(device: object) -> Marks:
    return next(
        (read(device) for name, read in _BY_ATTRIBUTE.items() if peek.has(device, name)), {}
    )


def _message_marks(message: object) -> Marks:
    """Return the token, or the GRANT without a stamp, which stands for a token or a vote."""
    if peek.has(message, "ln"):
        return {"holds": ["token"]}
    is_grant = getattr(peek.attribute(message, "type"), "name", "") == "GRANT"
    return {"holds": ["grant"] if is_grant and not peek.has(message, "stamp") else []}


def _voting_set(device: Device) -> Iterable[int] | None:
    return peek.variables_of(device).get("_voting_set")


def _partners(device: Device) -> Iterable[int] | None:
    is_on_ring = type(device).__name__ in ("Pinger", "TokenRing", "ChangRoberts")
    return peek.ring_neighbors(device) if is_on_ring else _voting_set(device)


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.api.lectures import layout

    return [(x, y) for y, x in layout.matrix(devices, _voting_set)]


def explain_request_order(device: int, left: object, right: object) -> str | None:
    """Say which of two requests goes first, if a condition compares pairs of stamp and device."""
    match (left, right):
        case ((int(), int()) as one, (int(), int()) as other) if one != other:
            (stamp, first), (later_stamp, _) = sorted([tuple(one), tuple(other)])
        case _:
            return None
    if stamp == later_stamp:
        return f"same stamp, so {first} goes first"
    return "its own request is older" if first == device else f"device {first}'s request is older"


def _holder_of_grant(device: int, granted: object, _: object) -> str | None:
    """Say to whom the coordinator has given its grant, or whether a requester has it."""
    if isinstance(granted, bool):
        return "it has the grant" if granted else "it does not have the grant"
    if granted is None:
        return "no device has the grant"
    return f"device {granted} has the grant" if type(granted) is int else None


def describe_known_leader(device: int, leader: object, _: object) -> str | None:
    """Say which leader a device knows."""
    if leader is None:
        return "it knows no leader"
    if type(leader) is not int:
        return None
    return (
        "it is the leader" if leader == device else f"it knows that device {leader} is the leader"
    )


REQUEST_SENTENCE = "{device} asks {to} to let it enter: {message}"
_TOO_FEW_GRANTS = "it has only {left} of {right} grants"
ELECTION_SENTENCES = {
    "leader": "{device} becomes the leader",
    "follows": "{device} learns that {value} is the leader",
    "gave up": "{device} gives up: a larger device has answered",
}

# -- labels


def format_queue(queue: Any) -> str:
    """Return the queue of a token in words, because a bare number would read as its length."""
    noun = "device" if len(queue) == 1 else "devices"
    return f"next: {noun} {', '.join(map(str, queue))}"


def _label_token(token: Any) -> str:
    return f"Token ({format_queue(token.queue)})" if token.queue else "Token"


def _key_moments() -> KeyMoments:
    from lectures.lecture04_mutual_exclusion.key_moments import MutexMoments

    return MutexMoments()


PICTURE = Picture(
    key_moments=_key_moments,
    places=_places,
    partners=_partners,
    marks=_marks,
    message_marks=_message_marks,
    sentences={
        "send:REQUEST*": REQUEST_SENTENCE,
        "token": "{device} has the token",
        "grant": "{device} may enter",
        "granted": "{device} lets {value} enter",
        "grants": "{device} has {value} grants",
        "votes": "{device} has {value} votes",
        "vote": "{device} has its vote back",
        "queue": "{device} defers the request from {devices}",
        **ELECTION_SENTENCES,
    },
    labels={
        "MutexMessage": "{type}",
        "StampedMessage": "{type}, stamp {stamp}",
        "SKToken": _label_token,
        "NumberedToken": "Token {stamp}",
        "Heartbeat": "Heartbeat (token {newest})",
        "Vote": lambda vote: f"{'Leader' if vote.decided else 'Candidate'} {vote.vote}",
    },
    reasons={
        "state is HELD": "it holds the lock",
        "state is WANTED": "it has asked to enter itself",
        "state is RELEASED": "it has not asked to enter",
        "mine < theirs": explain_request_order,
        "mine >= theirs": explain_request_order,
        "grants != number_of_devices - 1": _TOO_FEW_GRANTS,
        "grants < number_of_devices - 1": _TOO_FEW_GRANTS,
        "grants != len(voting_set)": _TOO_FEW_GRANTS,
        "grants < len(voting_set)": _TOO_FEW_GRANTS,
        "granted is *": _holder_of_grant,
        "waiting is []": "no request is waiting",
        "waiting is [*": "",
        "voted is True": "it has already voted",
        "voted is False": "it has not voted",
        "token is None": "it has no token",
        "has_token is False": "it has no token",
        "has_token is True": "it has the token",
        "requested is True": "it wants to enter itself",
        "is_open(*) is True": "that request has not been served yet",
        "is_open(*) is False": "that request has already been served",
        "participated is True": "it has already put forward a candidate",
        "participated is False": "it has not put forward a candidate yet",
        "message.vote() > index": "{left} is larger than its own number",
        "leader == index": describe_known_leader,
        "leader != index": describe_known_leader,
        "leader is *": describe_known_leader,
    },
)
