"""Picture of lecture 16: the matrix of the quorums, the votes, and the queues of the voters."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture04_mutual_exclusion.picture import REQUEST_SENTENCE, explain_request_order
from lectures.lecture16_coteries.key_moments import VoteMoments

if TYPE_CHECKING:
    from emulators.api.students import Device


def _coterie(device: Device) -> Iterable[int] | None:
    return peek.variables_of(device).get("coterie")


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.api.lectures import layout

    return layout.matrix(devices, _coterie)


def _marks(device: Device) -> dict[str, Any]:
    votes = peek.attribute(device, "yes_votes", int)
    coterie = peek.attribute(device, "coterie", peek.COLLECTIONS)
    marks: dict[str, Any] = {}
    is_waiting = peek.attribute(device, "waiting")
    is_inside = peek.attribute(device, "inside")
    if is_waiting is False and is_inside is False:
        marks["role"] = "idle"  # the word for the template's green
    if (is_waiting or is_inside) and votes is not None and coterie:
        marks["pips"] = {"votes": (max(votes, 0), len(coterie))}  # an Inquire may overtake its Yes
    candidate = _askers([peek.attribute(device, "candidate")])
    if candidate and candidate != [peek.index(device)]:
        marks["points"] = {"vote": candidate}
    if deferred := _askers(peek.attribute(device, "queue", list) or ()):
        marks["cells"] = {"queue": deferred}
    return marks


def _askers(requests: Iterable[Any]) -> list[int]:
    """Return whose requests (timestamp, index) these are, the oldest first."""
    pairs = (request for request in requests if isinstance(request, tuple))
    return [
        index for _, index in sorted(pair for pair in pairs if list(map(type, pair)) == [int, int])
    ]


def _label(message: Any) -> str:
    """Return the kind of a message, its timestamp, and the number that a channel gives it."""
    text = str(message.class_name)
    for name in message:
        if name == "timestamp":
            text += f" (time {message.timestamp})"
        elif name == "number":
            text += f" #{message.number}"
        else:
            text += f", {name}={message[name]!r}"
    return text


PICTURE = Picture(
    places=_places,
    partners=_coterie,
    marks=_marks,
    sentences={
        "send:Request*": REQUEST_SENTENCE,
        "vote": "{device} votes for {value}",
        "votes": "{device} has {value} votes",
        "queue": "{device} queues the request from {devices}",
    },
    key_moments=VoteMoments,
    labels=dict.fromkeys(
        ("Request", "Yes", "Inquire", "Relinquish", "Release", "Received"), _label
    ),
    reasons={
        "candidate is None": "it has not voted",
        "request < candidate": explain_request_order,
        "request >= candidate": explain_request_order,
        "inquired is True": "it has already asked for its vote back",
        "inquired is False": "",
        "waiting is True": "it is still waiting to enter",
        "waiting is False": "it is not waiting to enter",
        "message.timestamp == timestamp": "",
        "message.timestamp != timestamp": "the message is not about its latest request",
        "yes_votes != len(coterie)": "it has only {left} of {right} votes",
    },
)
