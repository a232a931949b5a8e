"""What a case has done with its runs: whether it has checked any, and which it is looking at."""

from __future__ import annotations

import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Protocol

from emulators.engine.simulation.hints.uncalled_methods import find_stored_methods
from emulators.execution.properties.assertions import (
    build_violation,
    get_assertion,
    is_failed_check,
)
from emulators.execution.properties.violation import Violation
from emulators.support.base.errors import Failure
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.outcome import Evidence, Failed


class _Series(Protocol):
    """The part of `Runs` that reports a failure. Its module imports this one."""

    def blame_assertion(self, run: GradedRun, violation: Violation) -> Failed: ...

    def blame_silence(self, run: GradedRun) -> Failed: ...

    def show_failure_of_case(self, run: GradedRun, violation: Violation) -> Evidence | None: ...


@dataclass
class SeenRun:
    """A run that the case's own code has got. The reference is weak, since runs can be large."""

    reference: weakref.ref[GradedRun]
    series: _Series
    in_loop_until: float = 0
    """The `SEQUENCE` number at which a loop stopped being at this run."""


class CaseActivity:
    """The record of one call of a case. Unlike its `Coverage`, it includes the runs `aside`."""

    def __init__(self) -> None:
        self.possible_slips: list[Exception] = []
        """Errors that are the suite's, unless the reference solution passes without them.

        A `Warning` among them only becomes a note.
        """
        self.stored_methods: list[Failure] = []
        """The warnings of the first run that has left an uncalled method in a device."""
        self.begin_part()

    def begin_part(self) -> None:
        """Start anew for the case or an `every_case` step, as neither vouches for the other."""
        self.has_read_program = False
        self.has_described = False
        self.has_performed = False
        self.has_sent = False
        self.has_asked_passes = False
        self.has_checked = False
        """Whether some `satisfy` had a check or a story that could have failed."""
        self.idle_call: Exception | None = None
        """The error for a `satisfy` that had neither."""
        self.undecided_search: Exception | None = None
        """What ends the case if it has checked nothing but a search that could not tell."""
        self.latest_story: tuple[GradedRun, _Series] | None = None
        """The latest run of a series, and that series, provided that a story has directed it."""
        self._seen_runs: list[SeenRun] = []
        self._latest_run: GradedRun | None = None

    def add(self, run: GradedRun) -> None:
        """Record that a run was performed."""
        self.has_performed = True
        self.has_sent |= run.statistics.sent > 0
        if not self.stored_methods:
            self.stored_methods = find_stored_methods(run.devices)
        self.possible_slips += run.possible_slips
        run.possible_slips = self.possible_slips  # The case may look at the run later.

    def hand_to_case(self, run: GradedRun, series: _Series) -> SeenRun:
        """Prepare for an `assert` about a run in the code of the case."""
        self._latest_run = run
        self._seen_runs.append(SeenRun(weakref.ref(run), series))
        return self._seen_runs[-1]

    @property
    def has_looked_at_runs(self) -> bool:
        """Whether the case's own code has got a run or an answer, about which it may assert."""
        return bool(self._seen_runs) or self.has_asked_passes

    def require_messages(self) -> None:
        """Raise `NotPassed` if the case has looked at runs, and none has sent a message."""
        if self._latest_run is not None and not self.has_sent:
            raise self._seen_runs[-1].series.blame_silence(self._latest_run)

    @contextmanager
    def blaming_assertions(self, may_fail: bool = False) -> Iterator[None]:
        """Context manager: a failed `assert` about runs is raised as `Failed`.

        `may_fail` says that the reference solution need not pass the block.
        """
        try:
            yield
        except AssertionError as error:
            if not is_failed_check(error) or not self.has_looked_at_runs:
                raise
            seen = self._find_asserted_run(error)
            if (seen is None or get_assertion(error) is None) and not may_fail:
                # It may be about something computed from the runs, or be a sanity check.
                self.possible_slips.append(error)
            if seen is None and len(self._seen_runs) == 1 and not self.has_asked_passes:
                [seen] = self._seen_runs
            if seen is not None and (run := seen.reference()):
                raise seen.series.blame_assertion(
                    run, build_violation(error, run.devices)
                ) from None
            violation = build_violation(error)
            raise Failed(violation.reason, hint=violation.hint) from None

    def _find_asserted_run(self, error: AssertionError) -> SeenRun | None:
        """Return the latest run that an `assert` uses or is in a loop over, preferably both."""
        assertion = get_assertion(error)
        used_objects = set(map(id, assertion.values.values())) if assertion else set()
        start = assertion.number if assertion else 0
        used = []
        in_loops = []
        for seen in reversed(self._seen_runs):
            if run := seen.reference():
                if not used_objects.isdisjoint(
                    map(id, (run, run.statistics, run.devices, *run.devices))
                ):
                    used.append(seen)
                if seen.in_loop_until > start:
                    in_loops.append(seen)
        both = [seen for seen in used if seen.in_loop_until > start]
        # In `sent <= baseline.statistics.sent`, the variable probably comes from the loop's run.
        if assertion and assertion.has_variable_operand:
            return next(iter(both + in_loops + used), None)
        return next(iter(both + used + in_loops), None)
