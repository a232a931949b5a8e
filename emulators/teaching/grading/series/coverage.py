"""Collects what one test case has checked and what it has left out, for its verdict."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping

from emulators.execution.properties.violation import Violation
from emulators.support.base.outcomes import NOTHING_TO_CHECK
from emulators.teaching.grading.execution.graded_run import GradedRun, format_exemptions
from emulators.teaching.grading.failures.closeness import TriedRun
from emulators.teaching.grading.outcome import Evidence
from emulators.teaching.grading.series.activity import CaseActivity
from emulators.teaching.grading.series.rules import RuleTracker
from emulators.teaching.grading.stories.situations import Situations


class Coverage:
    """The runs and searches of one case. `describe` gives the `looked_at` of the verdict.

    `on_run` is called with each run that is counted. The dictionaries whose values are None serve
    as ordered sets.
    """

    def __init__(
        self,
        on_run: Callable[[GradedRun], object] | None = None,
        activity: CaseActivity | None = None,
    ) -> None:
        self.activity = activity or CaseActivity()
        self.judged: set[str] = set()
        """The names of the checks that have had something to check in some run."""
        self.caveats: dict[str, None] = {}
        """The notes that even a brief report shows if the case passes."""
        self.rules = RuleTracker()
        self.situations = Situations()
        self.exposed: tuple[Violation, Callable[[], Evidence | None]] | None = None
        """The violation that a story has exposed, and a function that returns its run."""
        self._on_run = on_run
        self._run_count = 0
        self._sizes: set[int] = set()
        self._network_types: dict[str, None] = {}
        self._exemptions: dict[tuple[int, str], None] = {}
        self._idle_reasons: dict[str, str] = {}
        """For each check that had nothing to check in some run, the first reason."""
        self._notes: dict[str, None] = {}
        self._hits_by_fault: Counter[str] = Counter()
        # The keys contain settings and a suite's checks, which need not be hashable.
        self._passed_runs: list[tuple[object, list[TriedRun]]] = []

    def add(self, run: GradedRun) -> None:
        """Count a run."""
        self.activity.add(run)
        self._run_count += 1
        self._sizes.add(run.config.devices)
        self._network_types[run.config.type] = None
        self._exemptions |= dict.fromkeys(run.exempted.items())
        self.situations.add(run.reached)
        for fault in run.story_faults:
            self._hits_by_fault[fault.description] += len(fault.hits)
        self.add_judgements(run.judged, run.unjudged)
        if self._on_run is not None:
            self._on_run(run)

    def add_judgements(self, judged: Iterable[str], unjudged: Mapping[str, str]) -> None:
        """Record which checks have had something to check, and for the others, why they had not."""
        for name, reason in unjudged.items():
            self._idle_reasons.setdefault(name, reason)
        self.judged.update(judged)

    def note(self, words: str) -> None:
        """Add a clause to the description of the case's runs, such as how far a search got."""
        self._notes[words] = None

    def add_caveat(self, text: str) -> None:
        """Add a note which says that something that the case demands was left undecided."""
        self.note(text)
        self.caveats[text] = None

    @property
    def idle_faults(self) -> list[str]:
        """The faults of the case's stories that have not hit a device or a message in any run."""
        return [description for description, count in self._hits_by_fault.items() if not count]

    def get_passed_runs(self, key: object) -> list[TriedRun]:
        """Return the list that collects this case's passed runs under a key, to read or to extend.

        Series with equal keys are alike enough for a report to compare their runs.
        """
        for known_key, runs in self._passed_runs:
            if known_key == key:
                return runs
        runs = []
        self._passed_runs.append((key, runs))
        return runs

    def __str__(self) -> str:
        return self.describe(has_passed=True)

    def describe(self, has_passed: bool) -> str:
        """Return a text such as ``60 runs, sync and async, 2 to 5 devices``, with any notes.

        Only a pass names the devices that were left out, since a failure may be about one of them.
        """
        parts = []
        if self._run_count:
            runs = format_run_count(self._run_count)
            network_types = " and ".join(self._network_types)
            parts.append(f"{runs}, {network_types}, {format_size_range(self._sizes)} devices")
        parts.extend(note for note in self._notes if note)
        if has_passed and self._exemptions:
            parts.append(f"left out in some runs: {format_exemptions(self._exemptions)}")
        if self.situations.missed:
            parts.append(f"not reached: {' / '.join(self.situations.missed)}")
        idle_checks = [
            f"{name} ({reason})"
            for name, reason in self._idle_reasons.items()
            if name not in self.judged
        ]
        if idle_checks:
            parts.append(f"{NOTHING_TO_CHECK}: {', '.join(idle_checks)}")
        return "; ".join(parts)


def explain_lack_of_checks(
    judged: Collection[str], unjudged: Mapping[str, str], each: bool
) -> str | None:
    """Return why a series of runs has checked too little to pass, or None if it has checked enough.

    `judged` names the checks that had something to examine in some run. `unjudged` maps each check
    that had nothing to examine in some run to the reason. With `each`, every check must be in
    `judged`. Otherwise a single check is enough.
    """
    if judged and not each:
        return None
    for name, reason in unjudged.items():
        if name not in judged:
            return reason
    return None


def format_run_count(count: int) -> str:
    """Return ``1 run`` or ``1200 runs``."""
    return f"{count} runs" if count > 1 else f"{count} run"


def format_size_range(sizes: Collection[int]) -> str:
    """Return the range of some numbers of devices, as in ``2 to 5``, or the only number."""
    smallest = min(sizes)
    largest = max(sizes)
    return str(smallest) if smallest == largest else f"{smallest} to {largest}"
