"""Tally of a property over many runs: in how many it held, was violated, or was not judged."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from emulators.properties.property_verdict import (
    HOLDS,
    VIOLATED,
    PropertyVerdict,
    describe_exemptions,
)


class TallyEntry(NamedTuple):
    """What one run adds to the tally of a property. With `is_fault`, the property has failed."""

    name: str
    outcome: str
    detail: str
    has_error: bool

    @classmethod
    def from_verdict(cls, judgement: PropertyVerdict, is_fault: bool) -> TallyEntry:
        """Return the vote of a judgement."""
        exempt = describe_exemptions(judgement) if judgement.outcome == HOLDS else ""
        detail = "; ".join(filter(None, [judgement.detail, exempt]))
        return cls(judgement.name, judgement.outcome, detail, is_fault)


@dataclass
class PropertyTally:
    """Numbers of runs by the verdict of a property; `undecided` are those where it cannot tell.

    `first_violation` and `first_doubt` name a run, and give its reason; `first_held` names
    one, and what was looked at in it.
    """

    name: str
    held: int = 0
    violated: int = 0
    not_judged: int = 0
    undecided: int = 0
    first_violation: str = ""
    first_doubt: str = ""
    first_held: str = ""

    @property
    def is_bad(self) -> bool:
        """Whether one of the runs would have exit status 1."""
        return bool(self.violated or self.undecided)

    def add(self, vote: TallyEntry, run: str) -> None:
        """Add the verdict of a finished run, which the options `run` repeat."""
        example = f"{run}: {vote.detail}"
        if vote.outcome == VIOLATED:
            self.violated += 1
            self.first_violation = self.first_violation or example
        elif vote.outcome != HOLDS:
            self.undecided += vote.has_error
            self.not_judged += not vote.has_error
            self.first_doubt = self.first_doubt or example
        else:
            self.held += 1
            self.first_held = self.first_held or (vote.detail and example)


def format_tallies(tallies: Sequence[PropertyTally]) -> Iterator[str]:
    """Return in words what several tallies of the same property say together."""
    name = tallies[0].name
    violated = sum(tally.violated for tally in tallies)
    unknown = sum(tally.not_judged + tally.undecided for tally in tallies)
    runs = violated + unknown + sum(tally.held for tally in tallies)
    if violated:
        first = next(tally.first_violation for tally in tallies if tally.violated)
        yield f"{name} is violated in {violated} of {runs} runs, first with {first}"
    if unknown:
        first = next(tally.first_doubt for tally in tallies if tally.first_doubt)
        yield f"{name} is not checked in {unknown} of {runs} runs, first with {first}"
    if not violated and not unknown:
        example = f" (with {tallies[0].first_held})" if tallies[0].first_held else ""
        yield f"{name} is violated in none of {runs} runs{example}"
