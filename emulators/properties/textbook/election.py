"""Properties of leader election: all devices know the same leader, and the correct one ([CDK]
15.3).
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING, Any

from emulators.base.cannot_tell import Missing
from emulators.events.model import AnyEvent
from emulators.inspection.tolerant_readers import attribute, required
from emulators.kernel.time_units import ROUND
from emulators.properties import subjects as about
from emulators.properties.describe_violations import devices
from emulators.properties.property import Property

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView

_LATELY = 10 * ROUND
"""A message that has been in an inbox for longer is one that nobody reads."""


def leader_of(device: Any) -> Any:
    """Return the leader that a device knows, from its attribute `leader` or `_leader`."""
    return attribute(device, "leader")


def _has_leader(device: Any) -> bool:
    try:
        required(device, "leader")
    except Missing:
        return False
    return True


class Election(Property):
    """The base class of the properties of an election. It records which devices take part.

    `leader` is a function that returns the leader that a device knows, or None. Devices that crash
    do not take part, and neither do those in `failed`. If `failed` is None, a device counts as
    failed if it terminates without having sent or received anything.
    """

    def __init__(
        self, leader: Callable[[Any], Any] = leader_of, failed: Collection[int] | None = None
    ) -> None:
        super().__init__()
        self._leader, self._failed = leader, failed
        self._following = self._taking_part = 0
        self.active: set[int] = set()
        self.winners: set[int] = set()
        """The devices that have announced themselves as the leader. A subclass that can read the
        messages adds them here.
        """
        self.excluded: dict[int, str] = {}

    def begin(self, number_of_devices: int) -> None:
        """Leave out the devices that are named as failed."""
        super().begin(number_of_devices)
        failed = (device for device in self._failed or () if device in range(number_of_devices))
        self.excluded = dict.fromkeys(failed, "it is listed as failed")

    def on_send(self, event: AnyEvent) -> None:
        """Note that a device takes part in the election, because it sends."""
        self.active.add(event[2])

    on_receive = on_send

    def on_crash(self, event: AnyEvent) -> None:
        """Note that a crashed device takes part no more."""
        self.excluded[event[2]] = "it has crashed"

    def on_end(self, event: AnyEvent) -> None:
        """Note that a device has ended without sending anything."""
        if self._failed is None and event[2] not in self.active:
            self.excluded.setdefault(event[2], "it ends without sending anything")

    def leaders(self, run: RunView) -> dict[int, Any]:
        """Return a dictionary from the index of each participating device to the leader that it
        knows, or to None.

        Raises `Missing` if no device has the attribute `leader`.
        """
        living = [device for device in run.devices if device._id not in self.excluded]
        if living and self._leader is leader_of and not any(map(_has_leader, living)):
            raise Missing(type(living[0]).__name__, "leader")
        known = {device._id: self._leader(device) for device in living}
        self._taking_part = len(known)
        self._following = sum(leader is not None for leader in known.values())
        return known

    def current_leaders(self, run: RunView) -> dict[int, Any]:
        """Return the `leaders` but for the devices that follow a larger one which won and crashed.

        It may have told only some. These have yet to notice, while the others elect the next.
        """
        failed = (device for device in run.devices if device._id in self.excluded)
        fallen = [
            device._id
            for device in failed
            if device._id in self.winners
            or (device._id in self.active and self._leader(device) == device._id)
        ]
        known = self.leaders(run).items()
        return {
            device: leader for device, leader in known if not (leader in fallen and leader > device)
        }

    def leader_subjects(self, *believers: int) -> list[about.Subject]:
        """Return whom some devices take for the leader; the devices, if a function reads that."""
        if self._leader is not leader_of:
            return [about.device(device) for device in believers]
        return [about.value(device, "leader") for device in believers]

    def not_judged(self) -> str:
        """Return that nobody takes part, or that nobody leads."""
        if not self._taking_part:
            return "no device takes part"
        return "" if self._following else "there is no leader"

    def looked_at(self) -> str:
        """Return how many devices know a leader."""
        return f"{self._following} of {self._taking_part} devices know one"

    def exempt(self) -> dict[int, str]:
        """Return the devices that take no part."""
        return self.excluded


class EveryoneKnows(Election):
    """Checks the liveness of an election: every device learns who the leader is.

    The property looks at the attribute `leader` at the end of the run. Devices that crash are
    exempt, and so are devices that have failed before the election. If a limit stops the run while
    election messages are still in transit, there is nothing to judge.
    """

    name = "leader_known"
    sentence = "Every device learns who the leader is."
    _is_cut_off = False

    def end(self, run: RunView) -> None:
        """Report the devices that know no leader, unless a limit has cut the election off."""
        leaders = self.leaders(run)
        ignorant = [device for device, leader in leaders.items() if leader is None]
        self._is_cut_off = bool(ignorant) and _goes_on(run)
        if ignorant and not self._is_cut_off:
            first = ignorant[0] if self._following else max(leaders)
            self.violated(
                f"{devices(ignorant)} {'knows' if len(ignorant) == 1 else 'know'} no leader when "
                "the run ends",
                hint=""
                if self._following
                else (
                    f"there is no leader: what keeps device {first}, the largest, from becoming "
                    "leader?"
                ),
                about=[*self.leader_subjects(first), about.device(first)],
            )

    def not_judged(self) -> str:
        """Return that the election is not over, or that nobody takes part."""
        return "the election was still going on" if self._is_cut_off else super().not_judged()


def _goes_on(run: RunView) -> bool:
    """Return whether a message is on its way to a device that has not ended."""
    lately, standing = run.time - _LATELY, run.standing
    coming = (envelope.destination for envelope in run.in_transit() if envelope.arrives >= lately)
    return not run.deadlocked and any(device in standing for device in coming)


class OneLeader(Election):
    """Checks the safety of an election: no two devices know different leaders.

    The property looks at the attribute `leader` at the end of the run, and ignores devices that do
    not know a leader. If a device wins and then crashes, the devices that still follow it are
    exempt, because the others may have elected a successor.
    """

    name = "one_leader"
    sentence = "All devices that know a leader know the same one."

    def end(self, run: RunView) -> None:
        """Report two devices that know different leaders."""
        known = [pair for pair in self.current_leaders(run).items() if pair[1] is not None]
        for device, leader in known:
            first, first_leader = known[0]
            if leader != first_leader:
                self.violated(
                    f"device {first} thinks that the leader is {first_leader}, but device "
                    f"{device} thinks that it is {leader}",
                    about=self.leader_subjects(first, device),
                )


class RightLeader(Election):
    """Checks that the leader is the largest device that takes part in the election.

    A larger device that took part and then crashed is also accepted as the leader, because it may
    have won before it crashed. If it did win, the devices that still follow it are exempt, because
    the others may have elected a successor.
    """

    name = "largest_leads"
    sentence = "The leader is the largest device that has not failed."

    def end(self, run: RunView) -> None:
        """Report a leader that is not the largest of the devices that take part."""
        leaders = self.current_leaders(run)
        largest = max(leaders, default=-1)
        right = [None, largest, *(device for device in self.active if device > largest)]
        for device, leader in leaders.items():
            if leader not in right:
                self.violated(
                    f"device {device} thinks that the leader is {leader}; the largest is {largest}",
                    about=self.leader_subjects(device),
                )
