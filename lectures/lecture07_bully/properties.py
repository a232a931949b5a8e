"""The properties of the Bully algorithm: those of any election, and that the election ends."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Declared, Event, Property, PropertyFactory, about, election
from lectures.lecture07_bully.rules import ElectionRules

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_NO_DEVICE = -1


class BullyElection(election.Election):
    """Base class of properties for which a device has won once it announces itself in a `Vote`."""

    events_only = True

    def on_send(self, event: Event) -> None:
        """Count a device as a winner if it announces itself as the leader."""
        super().on_send(event)
        vote = event.envelope
        if vote.is_a("Vote") and vote.field("decided") and vote.field("vote") == event.device:
            self.winners.add(event.device)


class OneLeader(BullyElection, election.OneLeader):
    """Safety of the Bully algorithm: one leader.

    If a device crashes after it has won, the devices that still follow it are exempt, because the
    others may have elected a successor.
    """


class RightLeader(BullyElection, election.RightLeader):
    """Safety of the Bully algorithm: the largest leads.

    A leader that crashed after taking part in the election is accepted. If it had won, the devices
    that still follow it are exempt, because the others may have elected a successor.
    """


class ElectionEnds(Property):
    """Property that devices end, or stay to serve others, but do not go on with the election.

    Devices may keep running, but they must stop sending. If any device is still running at the end,
    no messages are allowed in the second half of the run. If a device has crashed, the halves are
    measured from the last crash.
    """

    name = "election_ends"
    sentence = "The election ends: the devices eventually stop sending messages."
    vacuous = ("_last_send", "nothing was sent")
    events_only = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self._last_send: Event | None = None
        self._last_crash_time = 0

    def on_send(self, event: Event) -> None:
        """Remember the latest message from one device to another."""
        if event.envelope.destination != event.device:
            self._last_send = event

    def on_crash(self, event: Event) -> None:
        """Remember the time of a crash, after which the election may have to begin again."""
        self._last_crash_time = event.time

    def end(self, run: RunView) -> None:
        """Report devices that keep sending long after the election should have ended.

        The run must be quiet in the second half of the time since the last crash, or since the
        start if no device has crashed.
        """
        running_devices = run.standing
        if not running_devices or self._last_send is None:
            return
        halftime = (self._last_crash_time + run.time) / 2
        if self._last_send.time > halftime:
            self.violated(
                "the devices are still holding an election when the run ends",
                self._last_send,
                about=about.message(self._last_send),
            )


def _exempt_failed_device(property_class: type[election.Election | ElectionRules]) -> Declared:
    """Return a factory for a property that exempts the device named by the constant `FAILED`."""

    def create_property(constants: Mapping[str, Any]) -> Property:
        return property_class(failed=[constants.get("FAILED", _NO_DEVICE)])

    return PropertyFactory(property_class, create_property)


PROPERTIES = (
    _exempt_failed_device(election.EveryoneKnows),
    _exempt_failed_device(OneLeader),
    _exempt_failed_device(RightLeader),
    _exempt_failed_device(ElectionRules),
    ElectionEnds,
)
