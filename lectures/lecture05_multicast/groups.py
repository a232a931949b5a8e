"""Decides which devices have to deliver a payload in a multicast with groups."""

from __future__ import annotations

from collections.abc import Collection, Hashable
from typing import TYPE_CHECKING

from emulators.api.lectures import multicast

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


def list_provided_groups(number_of_devices: int) -> list[set[int]]:
    """Return the groups of `FifoGroupMulticast`: the first and last two thirds of the devices."""
    size = (2 * number_of_devices + 2) // 3  # rounded up
    first_group = set(range(size))
    last_group = set(range(number_of_devices - size, number_of_devices))
    return [first_group, last_group]


class GroupProperty(multicast.Multicast):
    """Base class for properties of a multicast in which a payload is meant for one group.

    A payload that exactly one of the provided groups has delivered is complete, no matter which
    messages carried it. Any other payload must reach the devices to which it was visibly sent,
    because a program may have groups of its own.
    """

    def members(self, run: RunView, content: Hashable) -> Collection[int]:
        """Return the devices that have to deliver the payload `content`.

        If the devices that have delivered it are exactly one of the provided groups, that group is
        the answer. Otherwise, the base class infers the group from the messages.
        """
        deliverers = set(self.given.get(content, ()))  # `given` has the deliverers by payload.
        if deliverers in list_provided_groups(self.number_of_devices):
            return deliverers
        return super().members(run, content)


class AgreementInGroups(GroupProperty, multicast.Agreement):
    """Property that if one correct device delivers a payload, its whole group delivers it."""

    name = multicast.Agreement.name
    sentence = multicast.Agreement.sentence
