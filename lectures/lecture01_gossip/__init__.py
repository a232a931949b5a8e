"""Declaration of lecture 1, gossip."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Assumptions, Lecture
from lectures.lecture01_gossip.picture import PICTURE

if TYPE_CHECKING:
    from emulators.check.factories import Constants, Declared
    from emulators.check.property import Property


def _properties() -> Sequence[Declared]:
    from emulators.check.factories import PropertyFactory, plain
    from emulators.check.properties.deadlock_and_termination import MessageBudget
    from lectures.lecture01_gossip.properties import EveryoneKnowsAll, NothingInvented
    from lectures.lecture02_routing.properties import NeighborsOnly, ring_of

    def budget(constants: Constants, most: int | None = None) -> Property:
        return MessageBudget(_least_messages if most is None else most)

    return (
        EveryoneKnowsAll,
        NothingInvented,
        plain(NeighborsOnly, ring_of),
        PropertyFactory(MessageBudget, budget, numbered=True),
    )


def _least_messages(devices: int) -> int:
    return 2 * devices - 2


_GOSSIP = ("all_secrets_known", "no_secret_invented", "termination")
_FEWEST = {"messages": "2n - 2"}

LECTURE = Lecture(
    "Gossip",
    algorithms={
        "ImprovedGossip": Algorithm((*_GOSSIP, "message_budget"), laws=_FEWEST),
        "RingGossip": Algorithm((*_GOSSIP, "neighbors_only")),
        "ImprovedRingGossip": Algorithm(
            (*_GOSSIP, "neighbors_only", "message_budget"), laws=_FEWEST
        ),
    },
    promises=_GOSSIP,
    survives=("delay",),
    # Any delay is allowed. Long ones in a run that goes on to its end show who gives up too soon.
    assumes=Assumptions(longest_delay=20.0, devices=(2, 8)),
    devices=(2, 13),
    properties=_properties,
    reads=("secrets",),
    picture=PICTURE,
)
