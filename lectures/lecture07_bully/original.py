"""Allowances for files that are based on the original course."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Event
    from emulators.api.suites import GradedRun

ROUNDS_ONLY = "the original course and the textbook require only sync"


def _load_properties() -> Sequence[Declared]:
    """Return the properties for the original template, in which a device fails by ending."""
    from emulators.api.lectures import election
    from lectures.lecture07_bully.rules import FreeVotes

    return election.EveryoneKnows, election.OneLeader, election.RightLeader, FreeVotes


def list_announcements(run: GradedRun) -> list[tuple[Event, object]]:
    """Return the send event and the leader of each announcement that uses the provided `Vote`."""
    return [
        (event, event.envelope.field("vote"))
        for event in run.trace.of("send")
        if event.envelope.is_a("Vote") and event.envelope.field("decided") is True
    ]


def find_silent_devices(run: GradedRun) -> set[int]:
    """Return the devices that never send, and that either end or never read their messages.

    The original template has no constant `FAILED`, so this is how its files simulate a failure.
    """
    sends = list(run.trace.of("send"))
    senders = {event.device for event in sends}
    addressees = {event.envelope.destination for event in sends} & set(range(run.config.devices))
    receivers = {event.device for event in run.trace.of("receive")}
    ended_devices = {event.device for event in run.trace.of("end") if event.device is not None}
    deaf_devices = addressees - receivers
    return (ended_devices | deaf_devices) - senders


EARLIER = EarlierTemplates(
    given={
        "Bully": "4b31d8d3 cd844b62 d0cfc5e8",
    },
    mistaken={
        "Bully.run": "92a20441 c9953947",
    },
    sentences={
        "a_leader_that_fails_in_the_election": (
            "If the device that was about to lead fails, the others elect the next largest."
        ),
    },
    properties=_load_properties,
)
