"""Counts the verdicts of a property over many runs: held, violated, or not checked."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from emulators.execution.properties.property_verdict import PropertyVerdict, describe_exemptions
from emulators.support.base.outcomes import HOLDS, NOT_CHECKED, VIOLATED, describe_violated


class TallyEntry(NamedTuple):
    """The verdict of a property in one run, reduced to what a tally needs."""

    name: str
    outcome: str
    detail: str
    has_error: bool
    """Whether the property itself failed, or could not tell."""

    @classmethod
    def from_verdict(cls, judgement: PropertyVerdict, is_fault: bool) -> TallyEntry:
        """Return the entry for the verdict `judgement`.

        `is_fault` says whether the property itself has failed, or could not tell.
        """
        details = [judgement.detail] if judgement.detail else []
        if judgement.outcome == HOLDS and judgement.exempt:
            details.append(describe_exemptions(judgement))
        return cls(judgement.name, judgement.outcome, "; ".join(details), is_fault)


@dataclass
class PropertyTally:
    """The number of runs with each verdict of one property, and the first example of each."""

    name: str
    held: int = 0
    violated: int = 0
    not_judged: int = 0
    undecided: int = 0
    """The runs in which the property failed, or could not tell."""
    first_violation: str = ""
    """The first run that violated the property, with the reason."""
    first_doubt: str = ""
    """The first run that counts as `not_judged` or `undecided`, with the reason."""
    first_held: str = ""
    """The first run in which the property held and said what it examined, with that text."""

    @property
    def is_bad(self) -> bool:
        """Whether the property was violated, failed or could not tell in any of the runs.

        Such a run would have had exit status 1.
        """
        return bool(self.violated or self.undecided)

    def add(self, vote: TallyEntry, run: str) -> None:
        """Count the property's verdict in one run, and keep the first example of each outcome.

        `vote` is that verdict: the property held, was violated, or could not be checked. `run` has
        the command-line options that repeat the run.
        """
        example = f"{run}: {vote.detail}"
        if vote.outcome == VIOLATED:
            self.violated += 1
            self.first_violation = self.first_violation or example
        elif vote.outcome == HOLDS:
            self.held += 1
            if vote.detail and not self.first_held:
                self.first_held = example
        else:  # The run has shown neither that the property holds nor that it is violated.
            if vote.has_error:
                self.undecided += 1
            else:
                self.not_judged += 1
            # Both kinds of inconclusive run share one example, which `first_doubt` holds.
            self.first_doubt = self.first_doubt or example


def format_tallies(tallies: Sequence[PropertyTally]) -> Iterator[str]:
    """Yield the lines that sum up one or more tallies of the same property.

    One line counts the violations and another the unchecked runs, each with the first such run. If
    there are neither, a single line says so.
    """
    name = tallies[0].name
    violated = sum(tally.violated for tally in tallies)
    unchecked = sum(tally.not_judged + tally.undecided for tally in tallies)
    runs = violated + unchecked + sum(tally.held for tally in tallies)
    if violated:
        first = next(tally.first_violation for tally in tallies if tally.violated)
        yield f"{describe_violated(name)} in {violated} of {runs} runs, first with {first}"
    if unchecked:
        first = next(tally.first_doubt for tally in tallies if tally.first_doubt)
        yield f"{name} is {NOT_CHECKED} in {unchecked} of {runs} runs, first with {first}"
    if not violated and not unchecked:
        example = f" (with {tallies[0].first_held})" if tallies[0].first_held else ""
        yield f"{describe_violated(name)} in none of {runs} runs{example}"
