"""Prints a line whenever a device starts to consider itself the leader."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from emulators.Device import Device
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES, UNKNOWN, class_attribute
from emulators.engine.inspection.read_only import beside_printed_run
from emulators.engine.inspection.tolerant_readers import attribute
from emulators.support.base.old_rules import OldRules


class LeaderAnnouncer(Observer):
    """An observer that reads the attribute `leader` or `_leader` of the devices at their events."""

    def __init__(self, console: ConsolePrinter) -> None:
        self._console = console
        self._devices: dict[int | None, Device] = {}
        self._is_leader_computed = False
        self._may_have_leader = False
        self._current_leaders: set[int] = set()
        self._previous_index: int | None = None

    def watch(self, devices: Collection[Device], old_rules: OldRules) -> None:
        """Begin to watch the devices of a run."""
        self._devices = {device._id: device for device in devices}
        self._is_leader_computed = any(map(_may_compute_leader, set(map(type, devices))))
        # `on_event` would run the program's code to find these, and that might change the run.
        self._may_have_leader = self._is_leader_computed and not old_rules.printing_affects_run

    def on_event(self, event: RawEvent) -> None:
        """Announce the device of this event or of the previous one, if it has become the leader.

        The previous device is checked too, because it may have changed after its last event.
        """
        _, _, index, _ = event
        previous_index = self._previous_index
        self._previous_index = index
        if not self._may_have_leader:  # Hot path: most programs elect nobody.
            try:
                device = self._devices.get(index)
                has_leader = hasattr(device, "leader") or hasattr(device, "_leader")
                if not has_leader and previous_index != index:
                    device = self._devices.get(previous_index)
                    has_leader = hasattr(device, "leader") or hasattr(device, "_leader")
            except Exception:  # The program's code may raise anything.
                has_leader = True
            if not has_leader:
                return
            self._may_have_leader = True

        for candidate in {previous_index, index}:
            if candidate is not None:
                self._check_device(candidate)

    def _check_device(self, index: int) -> None:
        device = self._devices.get(index)
        leader: Any = None
        if not self._is_leader_computed:  # Hot path: a stored value is read as `attribute` would.
            try:
                leader = getattr(device, "leader", None)
                if leader is None:
                    leader = getattr(device, "_leader", None)
            except Exception:  # The class has gained a property during the run.
                self._is_leader_computed = True
        if self._is_leader_computed or callable(leader):
            with beside_printed_run():
                leader = attribute(device, "leader")
        # The leader stores either True or its own index. The type is checked first, because False
        # would equal the index 0, and the program's own `__eq__` may raise.
        is_leader = leader is True or (type(leader) is int and leader == index)
        if not is_leader:
            self._current_leaders.discard(index)
        elif index not in self._current_leaders:
            self._current_leaders.add(index)
            self._console.print_action(index, "becomes leader")


def _may_compute_leader(cls: type[Device]) -> bool:
    """Return whether reading the leader of such a device may run code of the program."""
    if cls.__getattribute__ is not object.__getattribute__:
        return True
    members = [class_attribute(cls, name) for name in ("leader", "_leader", "__getattr__")]
    return any(member is not UNKNOWN and type(member) not in IMMUTABLE_TYPES for member in members)
