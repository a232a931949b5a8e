"""How a run of lecture 16 is drawn: the grid of the quorums, the votes, and the voters' queues."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture04_mutual_exclusion.picture import REQUEST_SENTENCE, explain_request_order
from lectures.lecture16_coteries.key_moments import VoteMoments
from lectures.lecture16_coteries.protocol import MESSAGE_KINDS

if TYPE_CHECKING:
    from emulators.api.students import Device


def _get_coterie(device: Device) -> Iterable[int] | None:
    """Return the indices in a device's quorum, or None if it has no attribute `coterie`."""
    return peek.variables_of(device).get("coterie")


def _arrange_devices(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    """Return positions on a grid, in which a device's row and column make up its quorum."""
    from emulators.api.lectures import layout

    return layout.matrix(devices, _get_coterie)


def _annotate_device(device: Device) -> dict[str, Any]:
    """Return the annotations for both roles of a device: requester and voter."""
    return _annotate_requester(device) | _annotate_voter(device)


def _annotate_requester(device: Device) -> dict[str, Any]:
    """Return annotations that mark a device as idle, or show how many votes it has collected.

    The result is empty if the student's device lacks the attributes that this needs.
    """
    is_waiting = peek.attribute(device, "waiting")
    is_inside = peek.attribute(device, "inside")
    if is_waiting is False and is_inside is False:  # A missing attribute gives None instead.
        return {"role": "idle"}  # The template draws an idle device in green.
    vote_count = peek.attribute(device, "yes_votes", int)
    coterie = peek.attribute(device, "coterie", peek.COLLECTIONS)
    if (is_waiting or is_inside) and vote_count is not None and coterie:
        # The count is negative for a while if an Inquire overtakes its Yes.
        return {"pips": {"votes": (max(vote_count, 0), len(coterie))}}
    return {}


def _annotate_voter(device: Device) -> dict[str, Any]:
    """Return annotations for a voter: an arrow to the holder of its vote, and its queue."""
    marks: dict[str, Any] = {}
    candidate = peek.attribute(device, "candidate")
    if _is_request(candidate):
        _, holder = candidate
        if holder != peek.index(device):
            marks["points"] = {"vote": [holder]}
    queue = peek.attribute(device, "queue", list) or ()
    requests = sorted(item for item in queue if _is_request(item))
    if requests:
        marks["cells"] = {"queue": [index for _, index in requests]}
    return marks


def _is_request(value: object) -> bool:
    """Return whether a value is a (timestamp, index) pair, as the template stores a request."""
    if not isinstance(value, tuple) or len(value) != 2:
        return False
    return all(type(part) is int for part in value)


def _label_message(message: Any) -> str:
    """Return the label of a message in the picture, such as "Request (time 3) #7".

    `message` is a frozen copy, and iterating over it yields the names of its fields.
    """
    label = str(message.class_name)
    for field_name in message:
        if field_name == "timestamp":
            label += f" (time {message.timestamp})"
        elif field_name == "number":
            label += f" #{message.number}"
        else:
            label += f", {field_name}={message[field_name]!r}"
    return label


PICTURE = Picture(
    places=_arrange_devices,
    partners=_get_coterie,
    marks=_annotate_device,
    sentences={
        "send:Request*": REQUEST_SENTENCE,
        "vote": "{device} votes for {value}",
        "votes": "{device} has {value} votes",
        "queue": "{device} queues the request from {devices}",
    },
    key_moments=VoteMoments,
    labels=dict.fromkeys(MESSAGE_KINDS, _label_message),
    reasons={
        "candidate is None": "it had not voted",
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
