"""Properties of leader election: all devices know the same leader, and the right one ([CDK] 15.3).

Whom a device takes for the leader is its published attribute ``leader``, or what a function says.
Devices that crash, or that end before they have sent or received anything, do not take part.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from emulators.check.describe_violations import devices
from emulators.check.property import Property
from emulators.check.readers import attribute
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


def leader_of(device: Any) -> Any:
    """Return the leader that a device knows: its attribute `leader` or `_leader`."""
    return attribute(device, "leader")


class Election(Property):
    """Base class for properties of elections: notes which devices take part, and their leaders."""

    def __init__(self, leader: Callable[[Any], Any] = leader_of) -> None:
        super().__init__()
        self._leader = leader
        self._is_led = False
        self.active: set[int] = set()
        self.gone: set[int] = set()

    def on_send(self, event: RawEvent) -> None:
        """Note that a device takes part in the election, because it sends."""
        self.active.add(event[2])

    on_receive = on_send

    def on_crash(self, event: RawEvent) -> None:
        """Note that a crashed device takes part no more."""
        self.gone.add(event[2])

    def on_end(self, event: RawEvent) -> None:
        """Note that a device has ended without sending anything."""
        if event[2] not in self.active:
            self.gone.add(event[2])

    def leaders(self, run: Simulation) -> dict[int, Any]:
        """Return for each device that takes part the leader that it knows, or None."""
        known = {
            device._id: self._leader(device)
            for device in run.devices
            if device._id not in self.gone
        }
        self._is_led = any(leader is not None for leader in known.values())
        return known


class EveryoneKnows(Election):
    """Liveness of elections: every device learns who is the leader (E2 of [CDK] 15.3)."""

    name = "leader_known"
    sentence = "Every device learns who the leader is."

    def end(self, run: Simulation) -> None:
        """Report the devices that know no leader."""
        leaders = self.leaders(run)
        ignorant = [device for device, leader in leaders.items() if leader is None]
        if ignorant:
            self.violated(
                f"{devices(ignorant)} {'knows' if len(ignorant) == 1 else 'know'} no leader "
                "when the run is over",
                hint="who tells the others, and whom does it leave out?"
                if self._is_led
                else f"nobody leads: what keeps device {max(leaders)}, the largest, from it?",
            )


class OneLeader(Election):
    """Safety of elections: no two devices know different leaders (E1 of [CDK] 15.3)."""

    name = "one_leader"
    sentence = "All devices that know a leader know the same one."
    vacuous = ("_is_led", "nobody leads")

    def end(self, run: Simulation) -> None:
        """Report two devices that know different leaders."""
        known = {one: leader for one, leader in self.leaders(run).items() if leader is not None}
        for device, leader in known.items():
            first = min(known)
            if leader != known[first]:
                self.violated(
                    f"device {first} takes {known[first]} for the leader, "
                    f"device {device} takes {leader}",
                    hint="two elections were won: who should have given way to whom?",
                )


class RightLeader(Election):
    """Safety of elections: the leader is the largest device that takes part (E1 of [CDK] 15.3)."""

    name = "largest_leads"
    sentence = "The leader is the largest device that has not failed."
    vacuous = ("_is_led", "nobody leads")

    def end(self, run: Simulation) -> None:
        """Report a leader that is not the largest of the devices that take part."""
        leaders = self.leaders(run)
        largest = max(leaders, default=None)
        for device, leader in leaders.items():
            if leader is not None and leader != largest:
                self.violated(
                    f"device {device} takes {leader} for the leader; the largest is {largest}",
                    hint=f"where does the word of device {largest} get lost?",
                )
