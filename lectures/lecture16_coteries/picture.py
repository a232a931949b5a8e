"""Picture of lecture 16: the matrix of the coteries, the votes, and the queues of the voters."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.course import Picture
from emulators.course.attributes import SEVERAL, index_of, kept

if TYPE_CHECKING:
    from emulators.Device import Device


def _coterie(device: Device) -> Iterable[int] | None:
    return vars(device).get("coterie")


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.course.layout import matrix

    return matrix(devices, _coterie)


def _marks(device: Device) -> dict[str, Any]:
    votes, coterie = kept(device, "yes_votes", int), kept(device, "coterie", SEVERAL)
    marks: dict[str, Any] = {}
    if (kept(device, "waiting") or kept(device, "inside")) and votes is not None and coterie:
        marks["pips"] = {"votes": (max(votes, 0), len(coterie))}  # an Inquire may overtake its Yes
    candidate = _askers([kept(device, "candidate")])
    if candidate and candidate != [index_of(device)]:
        marks["points"] = {"vote": candidate}
    if deferred := _askers(kept(device, "queue", list) or ()):
        marks["cells"] = {"queue": deferred}
    return marks


def _askers(requests: Iterable[Any]) -> list[int]:
    """Return whose requests (timestamp, index) these are, the oldest first."""
    pairs = (request for request in requests if isinstance(request, tuple))
    return [
        index for _, index in sorted(pair for pair in pairs if [*map(type, pair)] == [int, int])
    ]


PICTURE = Picture(
    places=_places,
    partners=_coterie,
    marks=_marks,
    sentences={
        "vote": "{device} votes for {value}",
        "votes": "{device} has {value} votes",
        "queue": "{device} keeps the request of {value} waiting",
    },
)
