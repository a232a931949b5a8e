"""Declaration of lecture 1, gossip."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture
from lectures.lecture01_gossip.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Property


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import PropertyFactory, configured, textbook
    from lectures.lecture01_gossip.properties import EveryoneKnowsAll, NothingInvented
    from lectures.lecture02_routing.properties import NeighborsOnly, ring_of

    def budget(constants: Mapping[str, Any], most: int | None = None) -> Property:
        return textbook.MessageBudget(_least_messages if most is None else most)

    return (
        EveryoneKnowsAll,
        NothingInvented,
        configured(NeighborsOnly, ring_of),
        PropertyFactory(textbook.MessageBudget, budget, numbered=True),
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
    assumes=Assumptions(
        longest_delay=20.0,
        devices=(2, 8),
        corners={"two_digit_indices": Corner(devices=11, share=0.05)},
    ),
    devices=(2, 13),
    properties=_properties,
    reads=("secrets",),
    picture=PICTURE,
)
