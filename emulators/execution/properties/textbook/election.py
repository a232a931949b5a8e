"""Properties of leader election: all devices learn the same, correct leader ([CDK] 15.3)."""

from __future__ import annotations

from collections.abc import Callable, Collection
from types import MethodType
from typing import TYPE_CHECKING, Any

from emulators.engine.events.model import AnyEvent
from emulators.engine.inspection.tolerant_readers import attribute, required
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property
from emulators.support.base.cannot_tell import Missing
from emulators.support.base.phrases import devices
from emulators.support.base.time_units import ROUND

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView

_MAX_INBOX_TIME = 10 * ROUND
"""If a message has been in an inbox for longer than this, we assume that it will never be read."""


def leader_of(device: Any) -> Any:
    """Return the leader that a device knows, from its attribute `leader` or `_leader`."""
    return attribute(device, "leader")


def _has_leader_attribute(device: Any) -> bool:
    """Return whether a device has an attribute for the leader, even if its value is None."""
    try:
        required(device, "leader")
    except Missing:
        return False
    return True


def _format_leader(leader: object) -> str:
    if isinstance(leader, MethodType):
        name = leader.__name__
        return f"the method {name}, not an index (call it, as in {name}())"
    return str(leader)


class Election(Property):
    """The base class of the properties of an election. It records which devices take part.

    `leader` is a function that returns the leader that a device knows, or None. Devices that crash
    do not take part, and neither do those in `failed`. If `failed` is None, a device counts as
    failed if it terminates without having sent or received anything.
    """

    def __init__(
        self, leader: Callable[[Any], Any] = leader_of, failed: Collection[int] | None = None
    ) -> None:
        """Read the leader that a device knows with the function `leader`.

        `failed` lists the devices that failed before the election. If it is None, a device counts
        as failed if it ends without having sent or received anything.
        """
        super().__init__()
        self._read_leader = leader
        self._failed = failed
        self._informed_count = 0
        self._participant_count = 0
        self.active: set[int] = set()
        """The devices that have sent or received a message, except those listed as failed."""
        self.winners: set[int] = set()
        """The devices that have announced themselves as the leader. A subclass that can read the
        messages adds them here.
        """
        self.excluded: dict[int, str] = {}
        """The devices that do not take part, each with the reason."""

    def begin(self, number_of_devices: int) -> None:
        """Exclude the devices that are listed as failed."""
        super().begin(number_of_devices)
        self.excluded = {}
        for device in self._failed or ():
            if device in range(number_of_devices):
                self.excluded[device] = "it is listed as failed"

    def on_send(self, event: AnyEvent) -> None:
        """Note that a device takes part in the election, because it sends or receives."""
        _, _, device, _ = event
        if device not in (self._failed or ()):
            self.active.add(device)

    on_receive = on_send

    def on_crash(self, event: AnyEvent) -> None:
        """Exclude a crashed device from the election."""
        _, _, device, _ = event
        self.excluded[device] = "it has crashed"

    def on_end(self, event: AnyEvent) -> None:
        """Exclude a device that ends without any message, unless the failed devices were listed."""
        _, _, device, _ = event
        if self._failed is None and device not in self.active:
            self.excluded.setdefault(device, "it ends without sending anything")

    def leaders(self, run: RunView) -> dict[int, Any]:
        """Return the leader that each participating device knows, or None, by device index.

        This also stores how many devices take part and how many know a leader, for the verdict.
        Raises `Missing` if no device has the attribute `leader`.
        """
        participants = [device for device in run.devices if device._id not in self.excluded]
        reads_attribute = self._read_leader is leader_of
        if participants and reads_attribute and not any(map(_has_leader_attribute, participants)):
            raise Missing(type(participants[0]).__name__, "leader")
        leaders = {device._id: self._read_leader(device) for device in participants}
        self._participant_count = len(leaders)
        self._informed_count = sum(leader is not None for leader in leaders.values())
        return leaders

    def current_leaders(self, run: RunView) -> dict[int, Any]:
        """Return the leader that each device knows, except where that knowledge is out of date.

        A device is left out if its leader is a larger device that won the election and then
        crashed. Such a device has not noticed the crash yet, while the others may already be
        electing a successor.
        """
        crashed_winners = [
            device._id
            for device in run.devices
            if device._id in self.excluded and self._claims_leadership(device)
        ]
        current = {}
        for device, leader in self.leaders(run).items():
            follows_crashed_winner = leader in crashed_winners and leader > device
            if not follows_crashed_winner:
                current[device] = leader
        return current

    def _claims_leadership(self, device: Any) -> bool:
        """Return whether a device announced its victory, or took part and names itself leader."""
        index = device._id
        if index in self.winners and index not in (self._failed or ()):
            return True
        has_taken_part = index in self.active
        return has_taken_part and self._read_leader(device) == index

    def leader_subjects(self, *believers: int) -> list[about.Subject]:
        """Return the `leader` attributes of these devices, as the subjects of a violation.

        If a custom function reads the leader, the attribute is unknown, so the subjects are the
        devices themselves.
        """
        if self._read_leader is not leader_of:
            return [about.device(device) for device in believers]
        return [about.value(device, "leader") for device in believers]

    def not_judged(self) -> str:
        """Return why there is no election result to check, or an empty string if there is one."""
        if not self._participant_count:
            return "no device takes part"
        return "" if self._informed_count else "there is no leader"

    def looked_at(self) -> str:
        """Return how many devices know a leader, as in "3 of 4 devices know one"."""
        return f"{self._informed_count} of {self._participant_count} devices know one"

    def exempt(self) -> dict[int, str]:
        """Return the devices that do not take part, each with the reason."""
        return self.excluded


class EveryoneKnows(Election):
    """Checks the liveness of an election: every device learns who the leader is.

    The property looks at the attribute `leader` at the end of the run. Devices that crash are
    exempt, and so are devices that have failed before the election. If a limit stops the run while
    election messages are still in transit, there is nothing to check.
    """

    name = "leader_known"
    sentence = "Every device learns who the leader is."
    _is_unfinished = False

    def end(self, run: RunView) -> None:
        """Report the devices that know no leader, unless a limit has cut the election off."""
        leaders = self.leaders(run)
        uninformed = [device for device, leader in leaders.items() if leader is None]
        self._is_unfinished = bool(uninformed) and _has_pending_messages(run)
        if not uninformed or self._is_unfinished:
            return
        if self._informed_count:
            suspect = uninformed[0]
            hint = ""
        else:  # No device knows a leader, so look at the one that should have won.
            suspect = max(leaders)
            hint = f"no device knows a leader, not even device {suspect}, the largest"
        verb = "knows" if len(uninformed) == 1 else "know"
        self.violated(
            f"{devices(uninformed)} {verb} no leader when the run ends",
            hint=hint,
            about=[*self.leader_subjects(suspect), about.device(suspect)],
        )

    def not_judged(self) -> str:
        """Return why there is no election result to check, or an empty string if there is one."""
        return "the election was still going on" if self._is_unfinished else super().not_judged()


def _has_pending_messages(run: RunView) -> bool:
    """Return whether a device that is still running can be expected to receive a message."""
    if run.deadlocked:
        return False
    earliest_arrival = run.time - _MAX_INBOX_TIME
    running_devices = run.standing
    return any(
        envelope.arrives >= earliest_arrival and envelope.destination in running_devices
        for envelope in run.in_transit()
    )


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
        leaders = self.current_leaders(run)
        informed = [(device, leader) for device, leader in leaders.items() if leader is not None]
        if not informed:
            return
        first_device, first_leader = informed[0]
        for device, leader in informed:
            if leader != first_leader:
                self.violated(
                    f"device {first_device} thinks that the leader is "
                    f"{_format_leader(first_leader)}, but device {device} thinks that it is "
                    f"{_format_leader(leader)}",
                    about=self.leader_subjects(first_device, device),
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
        # A larger device that took part may have won before it crashed.
        larger_devices = [device for device in self.active if device > largest]
        acceptable = [None, largest, *larger_devices]  # None: the device knows no leader.
        for device, leader in leaders.items():
            if leader not in acceptable:
                self.violated(
                    f"device {device} thinks that the leader is {_format_leader(leader)}, "
                    f"but it must be {largest}, the largest",
                    about=self.leader_subjects(device),
                )
