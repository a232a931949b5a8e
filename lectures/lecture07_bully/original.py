"""What is special about files that rest on the original course or on an earlier release."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course.earlier_templates import EarlierTemplates

if TYPE_CHECKING:
    from emulators.check.factories import Declared
    from emulators.grading.graded_run import GradedRun
    from emulators.trace.events import Event

ROUNDS_ONLY = "the original course and the textbook ask for sync only"


def _properties() -> Sequence[Declared]:
    """Return the properties of an election in which a device fails by ending without a word."""
    from emulators.check.properties.election import EveryoneKnows, OneLeader, RightLeader

    return EveryoneKnows, OneLeader, RightLeader


def announcements(run: GradedRun) -> list[tuple[Event, object]]:
    """Return the votes that announce a leader, where the file has kept the given message."""
    from emulators.trace.readers import field, is_a

    votes = (event for event in run.trace.of("send") if is_a(event.subject, "Vote"))
    decided = (event for event in votes if field(event.subject, "decided") is True)
    return [(event, field(event.subject, "vote")) for event in decided]


def switched_off(run: GradedRun) -> set[int]:
    """Return the devices that the file itself lets fail: they say nothing, and end or never listen.

    The original template has no constant for that.
    """
    sent = list(run.trace.of("send"))
    asked = {event.subject[3] for event in sent} & {*range(run.config.devices)}
    deaf = asked - {event.device for event in run.trace.of("receive")}
    returned = {event.device for event in run.trace.of("end") if event.device is not None}
    return (returned | deaf) - {event.device for event in sent}


EARLIER = EarlierTemplates(
    given={
        "Bully": "4b31d8d3 cd844b62 d0cfc5e8",
    },
    mistaken={
        "Bully.run": "92a20441 c9953947",
    },
    sentences={
        "a_leader_that_fails_in_the_election": "When a device fails that was about to lead, the "
        "others elect the next.",
    },
    properties=_properties,
)
