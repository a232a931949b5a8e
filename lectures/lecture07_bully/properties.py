"""Properties of the Bully algorithm: those of any election, which read its votes, and its end."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Declared, Event, Property, PropertyFactory, about, election
from lectures.lecture07_bully.rules import ElectionRules

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


class ByVotes(election.Election):
    """Base class of properties that know a winner by its first announcement."""

    events_only = True

    def on_send(self, event: Event) -> None:
        """Note a device that announces itself."""
        super().on_send(event)
        vote = event.envelope
        if vote.is_a("Vote") and vote.field("decided") and vote.field("vote") == event.device:
            self.winners.add(event.device)


class OneLeader(ByVotes, election.OneLeader):
    """Safety of the Bully algorithm: one leader.

    If a device crashes after it has won, the devices that still follow it are exempt, because the
    others may have elected a successor.
    """


class RightLeader(ByVotes, election.RightLeader):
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
    sentence = "The election ends once all devices know their leader."
    vacuous = ("_last", "nothing was sent")
    events_only = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self._last: Event | None = None
        self._crashed_at = 0

    def on_send(self, event: Event) -> None:
        """Keep the last message to another device."""
        if event.envelope.destination != event.device:
            self._last = event

    def on_crash(self, event: Event) -> None:
        """Note that the election may have to begin again."""
        self._crashed_at = event.time

    def end(self, run: RunView) -> None:
        """Report a message in the second half of the time that has passed without a crash."""
        if run.standing and self._last and 2 * self._last.time > self._crashed_at + run.time:
            self.violated(
                "the devices are still holding an election when the run ends",
                self._last,
                about=about.message(self._last),
            )


def _without_the_failed(kind: type[election.Election | ElectionRules]) -> Declared:
    return PropertyFactory(kind, lambda constants: kind(failed=[constants.get("FAILED", -1)]))


_KNOW_THE_FAILED = election.EveryoneKnows, OneLeader, RightLeader, ElectionRules
OF_ALL = (*map(_without_the_failed, _KNOW_THE_FAILED), ElectionEnds)
