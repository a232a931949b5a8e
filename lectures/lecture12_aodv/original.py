"""The allowances of lecture 12 for files that are based on the template of the original course.

The original text uses 10 devices. A device first sends its data to itself, some devices may have no
data, and the device that ends the run tells all others directly. Students were also asked to take a
device offline.

The lenient checks and properties for such files are in `original_checks` and `original_properties`.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.lectures import Declared
    from emulators.api.suites import Submission

_ORIGINAL_SIZE = 10
"""The number of devices in the text of the original course."""


def _load_properties() -> Sequence[Declared]:
    """Return the lenient properties that replace the lecture's own for such a file."""
    from lectures.lecture02_routing.forwarding import Delivery, NoLoops
    from lectures.lecture12_aodv.original_properties import NeighborsOnlyUntilTheEnd

    return NeighborsOnlyUntilTheEnd, Delivery, NoLoops


EARLIER = EarlierTemplates(
    left_open={
        "AodvNode.handle_ingoing": "fb0e3e4b",
    },
    sentences={
        "no_route_leads_in_a_circle": "With slow messages, data arrives without going in a loop.",
        "all_data_arrives": (
            "All data that is sent arrives on discovered routes, unless a device goes offline."
        ),
        "every_device_sends_to_its_neighbors_only": (
            "No message but a QuitMessage goes to a device that is out of range."
        ),
    },
    properties=_load_properties,
)


def choose_sizes(submission: Submission, usual: Collection[int]) -> Collection[int]:
    """Return the network sizes with which to test a program.

    These are the `usual` sizes, each raised to 10 if the program needs that many devices. Such a
    program may, for example, always send its data to device 9.
    """
    if submission.needs_devices(_ORIGINAL_SIZE, few=2) or _has_data_for_missing_device(submission):
        return {max(size, _ORIGINAL_SIZE) for size in usual}
    return usual


def _has_data_for_missing_device(submission: Submission) -> bool:
    """Return whether one of two devices looks for a device that only the original size has."""
    runs = submission.aside().with_seeds(1).runs(types=("sync",), devices=(2,), max_rounds=3)
    run = runs.pilot()
    sends = run.trace.of("send") if run else ()
    return any(send.envelope.field("last") in range(2, _ORIGINAL_SIZE) for send in sends)
