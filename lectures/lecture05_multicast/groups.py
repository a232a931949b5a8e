"""Which devices have to deliver a payload in a multicast with groups."""

from __future__ import annotations

from collections.abc import Collection, Hashable
from typing import TYPE_CHECKING

from emulators.api.lectures import multicast

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


def provided_groups(number_of_devices: int) -> list[set[int]]:
    """Return the two groups of `FifoGroupMulticast`."""
    size = (2 * number_of_devices + 2) // 3
    return [set(range(size)), set(range(number_of_devices - size, number_of_devices))]


class InGroups(multicast.Multicast):
    """Base class for properties of a multicast in which a payload is meant for one group.

    A payload that exactly one of the provided groups has delivered is complete, no matter which
    messages carried it. Any other payload must reach the devices to which it was visibly sent,
    because a program may have groups of its own.
    """

    def members(self, run: RunView, content: Hashable) -> Collection[int]:
        """Return the devices that have to deliver a payload."""
        delivered_by = set(self.given.get(content, ()))
        if delivered_by in provided_groups(self.number_of_devices):
            return delivered_by
        return super().members(run, content)


class AgreementInGroups(InGroups, multicast.Agreement):
    """Property that if one correct device delivers a payload, its whole group delivers it."""

    name = multicast.Agreement.name
    sentence = multicast.Agreement.sentence
