"""Everything that you need to write a test suite: test cases, runs, stories, searches and their
outcomes.

A suite is the file `tests/lectures/test_lectureN.py`. Each function decorated with `case` receives
a `Submission`, requests runs from it, and states what those runs must satisfy. Properties, `about`,
`Limits` and `Liar` come from `emulators.api.lectures`.
"""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.api.namespaces import byzantine
    from emulators.explore.fault_model import Faults
    from emulators.grading.cases.case import case
    from emulators.grading.execution.background_work import WorkBeside
    from emulators.grading.execution.graded_run import Answer, GradedRun, Judgement, result_in
    from emulators.grading.execution.run_execution import graded_run
    from emulators.grading.outcome import (
        CouldNotRun,
        Failed,
        NotAsked,
        NotPassed,
        NotYetImplemented,
    )
    from emulators.grading.series.runs import Runs
    from emulators.grading.stories.stage import Stage
    from emulators.grading.submission import Submission
    from emulators.pytest_entry import register
    from emulators.requests import uses_request
    from emulators.scenarios.schedule_options import Bounds
    from emulators.simulation.faults.adversary import Adversary
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    # Cases and runs
    "case",
    "Submission",
    "Runs",
    "Judgement",
    "Answer",
    "GradedRun",
    # Stories, adversaries and searches
    "Stage",
    "Adversary",
    "byzantine",
    "Faults",
    "Bounds",
    # Outcomes
    "Failed",
    "NotYetImplemented",
    "CouldNotRun",
    "NotAsked",
    "NotPassed",
    # Helpers
    "graded_run",
    "result_in",
    "uses_request",
    "WorkBeside",
    "register",
]
