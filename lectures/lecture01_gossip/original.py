"""What is special about files that rest on the original course.

Its text lets persons call each other, so a message and its answer may count as one call. It does
not say where a device keeps its secrets.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates, index_of, peek

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Event
    from emulators.api.suites import GradedRun


def _properties() -> Sequence[Declared]:
    from emulators.api.lectures import PropertyFactory, textbook
    from lectures.lecture01_gossip.properties import EveryoneKnowsAll, secrets_carried

    class EveryoneKnowsOrHasHeard(EveryoneKnowsAll):
        """Property of gossip for which a device knows what it has sent and received, too."""

        def __init__(self) -> None:
            super().__init__()
            self.passed: dict[int, set[Hashable]] = {}

        def on_send(self, event: Event) -> None:
            """Note which secrets a device has."""
            secrets = secrets_carried(event)
            if secrets is None:  # an opaque message may contain any of them
                secrets = set(range(self.number_of_devices))
            self.passed.setdefault(event.device, set()).update(secrets)

        on_receive = on_send

        def known_by(self, device: Any) -> set[Hashable]:
            """Return the secrets that a device has dealt with, as far as it still holds them."""
            passed = self.passed.get(index_of(device), set())
            return passed if (held := _held(device, passed)) is None else held

    def budget(constants: object, most: int | None = None) -> textbook.MessageBudget:
        return textbook.MessageBudget(
            (lambda size: 2 * _least_calls(size)) if most is None else most
        )

    return EveryoneKnowsOrHasHeard, PropertyFactory(textbook.MessageBudget, budget, numbered=True)


EARLIER = EarlierTemplates(
    sentences={
        "improved_is_optimal": "ImprovedGossip: it uses the fewest possible messages or calls.",
        "the_ring_is_optimal": (
            "ImprovedRingGossip: on the ring, too, it uses the fewest possible messages or calls."
        ),
    },
    properties=_properties,
)


def _held(device: Any, wanted: set[Hashable]) -> set[Hashable] | None:
    """Return `_secrets` and the wanted secrets in other collections; None without `_secrets`."""
    from emulators.api.lectures import frozen, parts
    from lectures.lecture01_gossip.properties import secrets_of

    known = secrets_of(device)
    if known is None:
        return None
    if wanted.issubset(known):
        return {*known}
    held = [
        value
        for value in peek.variables_of(device).values()
        if isinstance(value, (set, list, dict))
    ]
    return {*known, *wanted.intersection(map(frozen, parts(held, 3)))}


def kept(run: GradedRun, index: int, secrets: set[Hashable]) -> set[Hashable]:
    """Return which secrets a device holds or has sent last; all, if it has no `_secrets`."""
    from lectures.lecture01_gossip.properties import told

    held = _held(run.devices[index], secrets)
    if held is None or len(held) >= run.config.devices:
        return secrets
    sent = [event for event in run.trace.of("send") if event.device == index]
    return held.union(*map(told, sent[-1:]))


def keeps_enough(run: GradedRun, index: int) -> bool:
    """Return whether a device may hold all secrets, when the messages do not show what they are."""
    held = _held(run.devices[index], set(range(run.config.devices)))
    return held is None or len(held) >= run.config.devices


def _least_calls(size: int) -> int:
    return 2 * size - 4 if size >= 4 else 2 * size - 3


def has_fewest_calls(run: GradedRun) -> bool:
    """Return whether all messages are calls and their answers, and no more than are needed."""
    unanswered: set[tuple[int | None, int | None]] = set()
    calls = 0
    for event, message in run.messages():
        ends = (event.device, message.destination)
        if ends[::-1] in unanswered:
            unanswered.remove(ends[::-1])
            calls += 1
        elif ends in unanswered:
            return False
        else:
            unanswered.add(ends)
    return not unanswered and calls <= _least_calls(run.config.devices)
