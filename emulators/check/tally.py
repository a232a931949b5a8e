"""Tally of a property over many runs: in how many it held, was violated, or was not judged."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from emulators.check.guard import SafeProperty


@dataclass
class Tally:
    """Numbers of runs by the verdict of a property; `undecided` are those where it cannot tell.

    `first_violation` and `first_doubt` name a run, and give its reason.
    """

    name: str
    held: int = 0
    violated: int = 0
    not_judged: int = 0
    undecided: int = 0
    first_violation: str = ""
    first_doubt: str = ""

    @property
    def is_bad(self) -> bool:
        """Whether one of the runs would have exit status 1."""
        return bool(self.violated or self.undecided)

    def count(self, guard: SafeProperty, run: str) -> None:
        """Add the verdict of a finished run, which the options `run` repeat."""
        if guard.violation is not None:
            self.violated += 1
            self.first_violation = self.first_violation or f"{run}: {guard.violation.reason}"
        elif doubt := guard.fault or guard.judge.not_judged():
            self.undecided += guard.fault is not None
            self.not_judged += guard.fault is None
            self.first_doubt = self.first_doubt or f"{run}: {doubt}"
        else:
            self.held += 1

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
        yield f"{name} is violated in none of {runs} runs"
