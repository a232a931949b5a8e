"""Hops of requests, replies and data in a graded run."""

from __future__ import annotations

from contextlib import suppress
from functools import lru_cache
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import Event, Missing, about, required
from lectures.lecture12_aodv import original

if TYPE_CHECKING:
    from emulators.api.scripts import Trace
    from emulators.api.suites import GradedRun


class Hop(NamedTuple):
    """An event of a message, with the first and the last device of its path; data has no first."""

    event: Event
    first: Any
    last: Any

    @property
    def device(self) -> int:
        """The device that sends or receives."""
        assert self.event.device is not None
        return self.event.device


def hops(run: GradedRun, kind: str, of: str) -> list[Hop]:
    """Return the events of a kind with messages of a class. Raises `Missing`."""
    events = _events(run.trace, kind, of)
    if not events:
        next(run.messages(kind, of), None)  # it says so if there is no such class
    if of == "DataMessage":
        return [Hop(event, None, event.envelope.required("last")) for event in events]
    try:
        return _read(run.trace, kind, of, "first", "last")
    except Missing:
        if run.is_original and (names := original.field_names(run, events, of)):
            return _read(run.trace, kind, of, **names)
        raise


@lru_cache(maxsize=6)  # the judgements of one run ask again and again
def _events(trace: Trace, kind: str, of: str) -> list[Event]:
    return [event for event in trace.of(kind) if event.envelope.is_a(of)]


@lru_cache(maxsize=4)
def _read(trace: Trace, kind: str, of: str, first: str, last: str) -> list[Hop]:
    return [
        Hop(event, event.envelope.required(first), event.envelope.required(last))
        for event in _events(trace, kind, of)
    ]


def requests(run: GradedRun) -> list[Hop]:
    """Return the route requests as they leave their first device."""
    return [hop for hop in hops(run, "send", "AodvRreqMessage") if hop.device == hop.first]


def about_search(run: GradedRun, request: Hop) -> list[about.Subject]:
    """Return where the search for a route has ended: at its last reply, or at its last device."""
    asked = [hop for hop in hops(run, "receive", "AodvRreqMessage") if hop[1:] == request[1:]]
    replies: list[Hop] = []
    with suppress(Missing):
        replies = [hop for hop in hops(run, "receive", "AodvRrepMessage") if hop[1:] == request[1:]]
    ends = replies[-1:] or [hop for hop in asked if hop.device == hop.last] or asked[-1:]
    return [
        about.ignored((ends or [request])[0].event),
        about.missing(request.device, "DataMessage"),
    ]


def neighbors(run: GradedRun, device: int) -> set[int]:
    """Return the neighbors that a device has in the end. Raises `Missing`."""
    return {*(required(run.devices[device], "neighbors") or ())}


def returned(run: GradedRun) -> set[int]:
    """Return the devices whose `run` has returned before anybody spoke of the end."""
    events = run.trace.of("send", "receive")
    told = {event.device for event in events if event.envelope.is_a("QuitMessage")}
    ended = {event.device for event in run.trace.of("end")}
    return {device for device in ended - told if device is not None}
