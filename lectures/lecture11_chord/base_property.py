"""The base class of the properties of lecture 11, and the rules that several of them quote."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import ROUND, Event, Missing, Property, PropertyFactory, about
from lectures.lecture11_chord.ring import (
    CLIENT,
    DEFAULT_BITS,
    Node,
    list_members,
    read_ring,
    read_routing_field,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

OWNERSHIP_RULE = (
    "rule 1: a node owns every guid after the id of its prev, up to and including its own id"
)
FINGER_RULE = "rule 3: a request goes to the farthest finger that is not past the guid"

_TIMEOUT_PER_DEVICE = 10 * ROUND
"""The client waits for an answer this long, times the number of devices."""


class ChordProperty(Property):
    """The base class of properties of Chord. It knows the circle's size, and follows the JOIN.

    `bits` is the length of an address, and `client` is the index of the client.
    """

    events_only = True
    clock_optional = True

    def __init__(self, bits: int = DEFAULT_BITS, client: int = CLIENT) -> None:
        super().__init__()
        self._bits = bits
        self._is_size_known = True
        self._client = client
        self._join_start_time: int | None = None
        """When the JOIN has started, or None unless it is in progress."""
        self._join_receipts: dict[tuple[int | None, str], Event] = {}
        """The latest receipt by device and message class. The device None stands for any."""
        self._coverage = ""
        self._unchecked_reason = ""

    @classmethod
    def build_factory(cls) -> PropertyFactory:
        """Return a factory that creates this property for the `address_size` of a program."""

        def create_property(constants: Mapping[str, Any]) -> ChordProperty:
            instance = cls(int(constants.get("address_size", DEFAULT_BITS)))
            instance._is_size_known = "address_size" in constants
            return instance

        return PropertyFactory(cls, create_property)

    def on_receive(self, event: Event) -> None:
        """Record the start and the end of a JOIN, and the messages that announce the new node."""
        class_name = event.envelope.cls.__name__
        if event.envelope.is_a("StartJoinMessage") and event.device != self._client:
            self._join_start_time = event.time
        elif event.envelope.is_a("JoinDoneMessage"):
            self._join_start_time = None
        elif class_name in ("NotifyMessage", "StabilizeMessage"):
            self._join_receipts[None, class_name] = event
            self._join_receipts[event.device, class_name] = event

    def blame_announcement(self, device: int, class_name: str) -> list[about.Subject]:
        """Return a list with a subject for the message that announces the new node to `device`.

        That is the last message of the class `class_name` that the device has received, or else the
        last one that any device has received. The list is empty if there is no such message.
        """
        for receiver in (device, None):
            if receipt := self._join_receipts.get((receiver, class_name)):
                return [about.ignored(receipt)]
        return []

    def may_still_answer(self, run: RunView, since: int | None) -> bool:
        """Return whether the run was stopped before the client's wait for an answer timed out.

        `since` is when the wait began, or None if the client is not waiting.
        """
        if since is None or self._client not in run.standing or run.deadlocked:
            return False
        return self.is_within_timeout(run.time - since)

    def is_within_timeout(self, duration: int) -> bool:
        """Return whether the client waits for an answer that takes this long."""
        return duration <= _TIMEOUT_PER_DEVICE * self.number_of_devices

    def require_ring(self, run: RunView) -> list[Node]:
        """Return the nodes of the ring, sorted by chord id.

        If the program does not define `address_size`, the default size is assumed. Raises `Missing`
        if the number of fingers contradicts that assumption.
        """
        ring = read_ring(run)
        if not self._is_size_known:
            fingers = read_routing_field(list_members(run)[-1], "finger_table")
            if len(fingers) != self._bits:
                raise Missing("the program", "address_size")
        return ring

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 nodes with 6 fingers each"."""
        return self._coverage

    def not_judged(self) -> str:
        """Return why there was nothing to check, or an empty string."""
        return super().not_judged() or self._unchecked_reason
