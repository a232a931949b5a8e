"""The declaration of lecture 1, gossip: every device has a secret, and must learn all others."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture
from lectures.lecture01_gossip.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Property


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from emulators.api.lectures import PropertyFactory, configured, textbook
    from lectures.lecture01_gossip.properties import EveryoneKnowsAll, NothingInvented
    from lectures.lecture02_routing.network import build_ring
    from lectures.lecture02_routing.properties import NeighborsOnly

    def create_budget(constants: Mapping[str, Any], most: int | None = None) -> Property:
        """Create the message budget. `most` is the user's limit, and defaults to the optimum.

        `PropertyFactory` also passes the program's `constants`, which are not needed here.
        """
        return textbook.MessageBudget(_count_necessary_messages if most is None else most)

    return (
        EveryoneKnowsAll,
        NothingInvented,
        configured(NeighborsOnly, build_ring),
        PropertyFactory(textbook.MessageBudget, create_budget, numbered=True),
    )


def _count_necessary_messages(devices: int) -> int:
    """Return the optimum: n - 1 messages collect all secrets, and n - 1 more distribute them."""
    return 2 * devices - 2


_PROMISES = ("all_secrets_known", "no_secret_invented", "termination")
_OPTIMAL_GROWTH = {"messages": "2n - 2"}

LECTURE = Lecture(
    "Gossip",
    algorithms={
        "ImprovedGossip": Algorithm((*_PROMISES, "message_budget"), laws=_OPTIMAL_GROWTH),
        "RingGossip": Algorithm((*_PROMISES, "neighbors_only")),
        "ImprovedRingGossip": Algorithm(
            (*_PROMISES, "neighbors_only", "message_budget"), laws=_OPTIMAL_GROWTH
        ),
    },
    promises=_PROMISES,
    survives=("delay",),
    # The tasks allow any delay. Long delays expose a device that stops waiting too soon.
    assumes=Assumptions(
        longest_delay=20.0,
        devices=(2, 8),
        corners={"two_digit_indices": Corner(devices=11, share=0.05)},
    ),
    devices=(2, 13),
    properties=_load_properties,
    reads=("secrets",),
    picture=PICTURE,
    harness=(),
)
