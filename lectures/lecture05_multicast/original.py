"""The allowances of lecture 5 for files that are based on the template of the original course.

`EARLIER` also identifies the provided code of that course, by fingerprints.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.lectures import Declared


def _load_properties() -> Sequence[Declared]:
    """Return a lenient integrity, since the original multicasts deliver more than the payload."""
    from emulators.api.lectures import multicast

    return (multicast.Integrity,)


EARLIER = EarlierTemplates(
    left_open={
        "ISISMulticast": "d1cfe1c5 d9f8d81d",
    },
    given={
        "BasicMulticast": "26ee0609 82839700",
        "ReliableMulticast": "747b9312 78c2f654 924004af",
        "ReliableIPMulticast": "5b973d76 a6237d80",
        "TOSEQMulticast": "84981a93 960ac26a",
        "COMulticast": "0bb61cd6 3fb5b606",
    },
    mistaken={
        "ReliableIPMulticast.send": "7835cb6a",
        "COMulticast.send": "57455a5c",
    },
    sentences={
        "nobody_waits_for_another_group": (
            "FifoOverlapMulticast: the groups overlap, and every recipient delivers a payload once."
        ),
        "isis_delivers_everything_once": (
            "ISISMulticast: every payload is delivered once by every device, after all have voted."
        ),
    },
    properties=_load_properties,
)
