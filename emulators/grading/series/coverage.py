"""Coverage of a case: what was looked at, and what was not."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping

from emulators.base.outcomes import NOTHING_TO_CHECK
from emulators.base.phrases import devices
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.failures.closeness import TriedRun
from emulators.grading.series.rules import Rules
from emulators.grading.stories.situations import Situations

_MOST_REASONS = 3


class Coverage:
    """The runs and searches of one case, with the devices and judgements that were left out.

    `on_run` is told each run that is counted. `rules` knows whether a run has broken a rule.
    """

    def __init__(self, on_run: Callable[[GradedRun], object] | None = None) -> None:
        self._on_run = on_run
        self._runs = 0
        self._sizes: set[int] = set()
        self._types: dict[str, None] = {}
        self._exempt: dict[tuple[int, str], None] = {}
        self.judged: set[str] = set()
        self._unjudged: dict[str, str] = {}
        self._notes: dict[str, None] = {}
        self.caveats: dict[str, None] = {}
        """An ordered set of the remarks that even a brief report shows if the case passes."""
        self._situations = Situations()
        self.rules = Rules()
        self._tried: list[tuple[object, list[TriedRun]]] = []

    def runs_with(self, checks: object) -> list[TriedRun]:
        """Return the list that collects the runs of this case with these checks."""
        for known, runs in self._tried:
            if known == checks:
                return runs
        runs = []
        self._tried.append((checks, runs))
        return runs

    def add(self, run: GradedRun) -> None:
        """Count a run."""
        self._runs += 1
        self._sizes.add(run.config.devices)
        self._types[run.config.type] = None
        self._exempt |= dict.fromkeys(run.exempted.items())
        self._situations.add(run.reached)
        self.add_judgements(run.judged, run.unjudged)
        if self._on_run is not None:
            self._on_run(run)

    def add_judgements(self, judged: Iterable[str], unjudged: Mapping[str, str]) -> None:
        """Note which judgements have had something to judge, and why others have not."""
        for name, reason in unjudged.items():
            self._unjudged.setdefault(name, reason)
        self.judged.update(judged)

    def note(self, words: str) -> None:
        """Add a remark, such as how far a search got."""
        self._notes[words] = None

    def add_caveat(self, words: str) -> None:
        """Add a remark that says that a demand of the case was left undecided."""
        self.note(words)
        self.caveats[words] = None

    def __str__(self) -> str:
        idle = (
            f"{name} ({why})" for name, why in self._unjudged.items() if name not in self.judged
        )
        parts = (
            self._runs_in_words(),
            *self._notes,
            _after("exempt in some runs: ", in_words(self._exempt)),
            _after("not reached: ", " / ".join(self._situations.missed)),
            _after(f"{NOTHING_TO_CHECK}: ", ", ".join(idle)),
        )
        return "; ".join(filter(None, parts))

    def _runs_in_words(self) -> str:
        if not self._runs:
            return ""
        sizes = " to ".join(map(str, sorted({min(self._sizes), max(self._sizes)})))
        runs = f"{self._runs} run{'s' * (self._runs > 1)}"
        return f"{runs}, {' and '.join(self._types)}, {sizes} devices"


def in_words(exempt: Iterable[tuple[int, str]]) -> str:
    """Return devices that are not judged, those with the same reason together."""
    by_reason = defaultdict(set)
    for device, reason in exempt:
        by_reason[reason].add(device)
    told = [f"{devices(who)} ({reason})" for reason, who in by_reason.items()]
    return ", ".join(told[:_MOST_REASONS] + ["and others"] * (len(told) > _MOST_REASONS))


def _after(heading: str, words: str) -> str:
    return heading + words if words else ""
