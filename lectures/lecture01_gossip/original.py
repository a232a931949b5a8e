"""The allowances of lecture 1 for files that are based on the template of the original course.

In that course's text, persons call each other, so a message and its answer may count as one call.
The text also does not say where a device keeps its secrets.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.lectures import Declared
    from emulators.api.suites import GradedRun


def _load_properties() -> Sequence[Declared]:
    """Return the lenient properties that replace the lecture's own for such a file."""
    from emulators.api.lectures import PropertyFactory, textbook
    from lectures.lecture01_gossip.original_properties import EveryoneKnowsOrHasHeard

    def create_budget(constants: object, most: int | None = None) -> textbook.MessageBudget:
        """Create the message budget. `most` is the user's limit on the number of messages.

        By default, the limit is two messages for each necessary call. `PropertyFactory` also passes
        the program's `constants`, which are not needed here.
        """
        if most is not None:
            return textbook.MessageBudget(most)
        return textbook.MessageBudget(lambda devices: 2 * _count_necessary_calls(devices))

    budget = PropertyFactory(textbook.MessageBudget, create_budget, numbered=True)
    return EveryoneKnowsOrHasHeard, budget


EARLIER = EarlierTemplates(
    sentences={
        "improved_is_optimal": "ImprovedGossip: it uses the fewest possible messages or calls.",
        "the_ring_is_optimal": (
            "ImprovedRingGossip: on the ring, too, it uses the fewest possible messages or calls."
        ),
    },
    properties=_load_properties,
)


def find_kept_secrets(
    run: GradedRun, index: int, secrets: set[Hashable], name: str = "secrets"
) -> set[Hashable]:
    """Return the secrets that a device holds at the end, or has put into its last message.

    `secrets` are those of all devices. A device gets credit for all of them if it holds as many
    secrets as there are devices, or if it has no attribute `name` that could be checked.
    """
    from lectures.lecture01_gossip.original_properties import find_held_secrets
    from lectures.lecture01_gossip.properties import get_visible_secrets

    held_secrets = find_held_secrets(run.devices[index], secrets, name)
    if held_secrets is None or len(held_secrets) >= run.config.devices:
        return secrets
    sends = [event for event in run.trace.of("send") if event.device == index]
    if sends:
        held_secrets |= get_visible_secrets(sends[-1])
    return held_secrets


def may_hold_all_secrets(run: GradedRun, index: int, name: str = "secrets") -> bool:
    """Return whether device `index` holds at least as many secrets as there are devices.

    This is for programs whose messages do not show the secrets, so that secrets can only be
    counted. A device without the attribute `name` cannot be checked, and gives True.
    """
    from lectures.lecture01_gossip.original_properties import find_held_secrets

    indices: set[Hashable] = set(range(run.config.devices))
    held_secrets = find_held_secrets(run.devices[index], indices, name)
    return held_secrets is None or len(held_secrets) >= run.config.devices


def _count_necessary_calls(devices: int) -> int:
    """Return the known optimum of the gossip problem, in which a call informs both sides."""
    return 2 * devices - 4 if devices >= 4 else 2 * devices - 3


def has_fewest_calls(run: GradedRun) -> bool:
    """Return whether a run consists of calls only, and has no more calls than the optimum.

    A call is a message together with the answer that its receiver sends back.
    """
    open_calls: set[tuple[int | None, int | None]] = set()  # the caller and the callee
    answered_count = 0
    for event, message in run.messages():
        link = (event.device, message.destination)
        reverse_link = (message.destination, event.device)
        if reverse_link in open_calls:
            open_calls.remove(reverse_link)
            answered_count += 1
        elif link in open_calls:  # A second message before the answer is not a call.
            return False
        else:
            open_calls.add(link)
    return not open_calls and answered_count <= _count_necessary_calls(run.config.devices)
