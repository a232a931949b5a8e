"""What a case has done with its runs: whether it has checked any, and which it is looking at."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.outcome import Failed
from emulators.properties.assertions import build_violation, is_failed_check, list_asserted_values


class FailedComparison(Failed):
    """Stands for a failed `assert` after some runs, which is not about one run in particular.

    It may compare the runs, or be a sanity check of the suite. The grader asks the reference
    solution which it is. `__cause__` is the `AssertionError`.
    """


@dataclass
class CaseActivity:
    """The record of one call of a case. Unlike its `Coverage`, it includes the runs `aside`."""

    has_described: bool = False
    """Whether the case has asked for runs or a search."""
    has_performed: bool = False
    has_sent: bool = False
    """Whether any run has sent a message."""
    has_seen_results: bool = False
    """Whether the case's own code has got a run, or the answer of `passes`."""
    has_checked: bool = False
    """Whether some `satisfy` had a check or a story that could have failed."""
    idle_call: Exception | None = None
    """The error for a `satisfy` that had neither."""
    loops: list[GradedRun] = field(default_factory=list)
    """The current run of each loop over runs that has not reached its end, the innermost last."""
    blame_silence: Callable[[], Failed] | None = None
    """Returns the failure for a loop that has reached its end before any message was sent."""

    def reset(self) -> None:
        """Forget all that has happened."""
        vars(self).update(vars(CaseActivity()))

    @contextmanager
    def blaming_assertions(self) -> Iterator[None]:
        """Context manager: a failed `assert` about runs is raised as `Failed`."""
        try:
            yield
        except AssertionError as error:
            if not is_failed_check(error):
                raise
            for run in [*list_asserted_values(error), *reversed(self.loops)]:
                if isinstance(run, GradedRun) and run.blame is not None:
                    self.loops.clear()
                    raise run.blame(run, build_violation(error, run.devices)) from None
            if not self.has_seen_results:
                raise
            violation = build_violation(error)
            raise FailedComparison(violation.reason, hint=violation.hint) from error
