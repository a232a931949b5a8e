"""Allowances for files that are based on the original course.

The text of the original course uses a ring of 10 devices, accepts a `RoutableMessage` for a
neighbor, and shows two rules for a complete table. Its template has no method for the rule, and a
device may have a row for itself.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from types import FunctionType
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.suites import Submission

_ORIGINAL_RING_SIZE = 10

EARLIER = EarlierTemplates(
    left_open={
        "RipCommunication.__init__": "59ff0d4a",
    },
    sentences={
        "the_rule_never_says_so_too_early": (
            "`routing_table_complete` returns False while a distance is wrong "
            "or two rows are missing."
        ),
        "messages_reach_far_devices": "A RoutableMessage is sent to another device, and arrives.",
    },
)


def choose_ring_sizes(submission: Submission, usual: Collection[int]) -> Collection[int]:
    """Return the ring sizes on which to test a file from the original course.

    `usual` has the sizes that the suite normally uses. If the file refers to a device that a small
    ring lacks, it is tested only with 10 devices, as in the text of that course.
    """
    if submission.needs_devices(_ORIGINAL_RING_SIZE, few=4):
        return (_ORIGINAL_RING_SIZE,)
    return usual


def find_excused_rows(device: int, rows: Mapping[int, Any], size: int) -> set[int]:
    """Return the destinations (at most one) that a table may lack and still be called complete.

    The original course considers a table complete once it has `size - 1` rows. If `device` has a
    row for itself, that count is reached while one real destination is still missing.
    """
    missing_destinations = set(range(size)) - set(rows)
    if device in rows and len(missing_destinations) == 1:
        return missing_destinations
    return set()


def find_rule_name(kind: type, fits: Callable[[str], bool]) -> str:
    """Return the name of the method of the class `kind` that says whether its table is complete.

    That is `routing_table_complete`, or else the first of the student's methods and properties for
    whose name `fits` returns True. Raises `NotYetImplemented` if there is none.
    """
    from emulators.api.students import WorkerDevice
    from emulators.api.suites import NotYetImplemented

    if hasattr(kind, "routing_table_complete"):
        return "routing_table_complete"
    framework_names = {"run", "print_result", *dir(WorkerDevice)}
    for base in kind.__mro__:
        for name, member in vars(base).items():
            is_method = isinstance(member, (FunctionType, property))
            if is_method and name not in framework_names and fits(name):
                return name
    raise NotYetImplemented(f"{kind.__name__} has no method routing_table_complete")
