"""Tally of a property over many runs: in how many it held, was violated, or was not judged."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from emulators.check.guard import SafeProperty
from emulators.check.judgement import HOLDS, VIOLATED, exempt_in_words


@dataclass
class Tally:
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

    def count(self, guard: SafeProperty, run: str) -> None:
        """Add the verdict of a finished run, which the options `run` repeat."""
        judgement = guard.judgement()
        if judgement.outcome == VIOLATED:
            self.violated += 1
            self.first_violation = self.first_violation or f"{run}: {judgement.detail}"
        elif judgement.outcome != HOLDS:
            self.undecided += guard.fault is not None
            self.not_judged += guard.fault is None
            self.first_doubt = self.first_doubt or f"{run}: {judgement.detail}"
        else:
            self.held += 1
            looked_at = "; ".join(filter(None, [judgement.detail, exempt_in_words(judgement)]))
            self.first_held = self.first_held or (looked_at and f"{run}: {looked_at}")

    def __str__(self) -> str:
        if self.violated:
            return f"{self.violated} violated"
        unknown = self.not_judged + self.undecided
        return f"{unknown} not judged" if unknown else "holds"


def tally_lines(tallies: Sequence[Tally]) -> Iterator[str]:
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
        yield f"{name} is not judged in {unknown} of {runs} runs, first with {first}"
    if not violated and not unknown:
        example = f" (with {tallies[0].first_held})" if tallies[0].first_held else ""
        yield f"{name} is violated in none of {runs} runs{example}"
