"""Properties of the Bully algorithm: those of any election, which read its votes, and its end."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.check.factories import Declared, PropertyFactory
from emulators.check.properties import election
from emulators.check.property import Property, field, is_a
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


class ByVotes(election.Election):
    """Base class of properties that know a winner by its first announcement."""

    raw_events = True

    def on_send(self, event: RawEvent) -> None:
        """Note a device that announces itself."""
        super().on_send(event)
        vote = event[3]
        if is_a(vote, "Vote") and field(vote, "decided") and field(vote, "vote") == event[2]:
            self.winners.add(event[2])


class OneLeader(ByVotes, election.OneLeader):
    """Safety of the Bully algorithm: one leader."""


class RightLeader(ByVotes, election.RightLeader):
    """Safety of the Bully algorithm: the largest leads."""


class ElectionEnds(Property):
    """Property that devices end, or stay to serve others, but do not go on with the election."""

    name = "election_ends"
    sentence = "The election comes to an end when all know their leader."
    vacuous = ("_last", "nothing was sent")
    raw_events = True

    def __init__(self) -> None:
        super().__init__()
        self._last: RawEvent | None = None
        self._crashed_at = 0

    def on_send(self, event: RawEvent) -> None:
        """Keep the last message."""
        self._last = event

    def on_crash(self, event: RawEvent) -> None:
        """Note that the election may have to begin again."""
        self._crashed_at = event[1]

    def end(self, run: Simulation) -> None:
        """Report a message in the second half of the time that has passed without a crash."""
        if run.standing and self._last and 2 * self._last[1] > self._crashed_at + run.scheduler.now:
            self.violated(
                "the devices still hold an election when the run is over",
                self._last,
                hint="what does a device still ask when it knows its leader?",
            )


def _without_the_failed(kind: type[election.Election]) -> Declared:
    return PropertyFactory(kind, lambda constants: kind(failed=[constants.get("FAILED", -1)]))


OF_ALL = (*map(_without_the_failed, (election.EveryoneKnows, OneLeader, RightLeader)), ElectionEnds)
