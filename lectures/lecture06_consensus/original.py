"""The allowances of lecture 6 for files that are based on the template of the original course.

The lenient properties for such files are in `original_properties`.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.lectures import Declared


def _load_properties() -> Sequence[Declared]:
    """Return the lenient properties that replace the lecture's own for such a file."""
    from lectures.lecture06_consensus.original_properties import LENIENT_PROPERTIES

    return LENIENT_PROPERTIES


_IF_UNANIMOUS = "if all devices propose the same value"

EARLIER = EarlierTemplates(
    left_open={
        "King.run": "b09bf63c 616c65ab 8192a40e",
        "Proposer.check_prepare": "801dc2da",
        "Proposer.handle_promise": "5f408936",
    },
    given={
        "FResilientConsensus": "6653a22e",
        "SingleByzantine": "ee3c71e6",
    },
    mistaken={
        "SingleByzantine.run_commander": "617afb4f",
    },
    sentences={
        "only_the_king_is_heard_in_its_round": (
            "King: no two honest devices decide differently, even if a liar splits their votes or "
            "speaks in another king's round."
        ),
        "paxos_chooses_one_value": (
            "PAXOS: only one value is ever accepted by a majority, with an odd number of devices."
        ),
        "paxos_decides": f"PAXOS: every device eventually decides, {_IF_UNANIMOUS}.",
        "paxos_decides_among_many": f"PAXOS: 20 and 30 devices in async decide, {_IF_UNANIMOUS}.",
        "paxos_survives_a_crash": (
            "PAXOS: when one of five devices fails, at any time, a chosen value stays, and the "
            f"others decide {_IF_UNANIMOUS}."
        ),
    },
    properties=_load_properties,
)
