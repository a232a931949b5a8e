"""Everything that you need to write a test suite: test cases, runs, stories, searches and their
outcomes.

Most authors need only these twelve names. The last four come from `emulators.api.lectures`.

- `case` makes a function a test case, with its points.
- `every_case` states once what all cases need.
- `Submission.runs` describes runs. Loop over them, and `assert` what must hold.
- `Runs.satisfy` performs runs with properties and checks, and shows the shortest that fails.
- `GradedRun` is a finished run, with its devices, events and statistics.
- `Stage` lets a story direct a run.
- `Submission.stress` describes runs against an adversary.
- `Submission.schedules` describes a search through all orders of messages.
- `Lecture` declares what every solution promises.
- `Property` follows the events of a run.
- `Event` is one of those events.
- `Limits` says where a run is stopped.
"""

from typing import TYPE_CHECKING

from emulators.api.lazy_exports import lazy_exports

if TYPE_CHECKING:
    from emulators.api.namespaces import byzantine
    from emulators.engine.scenarios.schedule_options import Bounds
    from emulators.engine.simulation.faults.adversary import Adversary
    from emulators.pytest_entry import register
    from emulators.requests import uses_request
    from emulators.search.explore.fault_model import Faults
    from emulators.teaching.grading.cases.case import case, every_case
    from emulators.teaching.grading.execution.background_work import WorkBeside
    from emulators.teaching.grading.execution.graded_run import (
        Answer,
        GradedRun,
        Judgement,
        result_in,
    )
    from emulators.teaching.grading.execution.run_execution import graded_run
    from emulators.teaching.grading.outcome import (
        CouldNotRun,
        Failed,
        NotAsked,
        NothingToCheck,
        NotPassed,
        NotYetImplemented,
    )
    from emulators.teaching.grading.series.runs import Runs
    from emulators.teaching.grading.stories.stage import Stage
    from emulators.teaching.grading.submission import Submission
else:
    __getattr__, __dir__ = lazy_exports()

__all__ = [
    # Cases and runs
    "case",
    "every_case",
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
    "NothingToCheck",
    "NotAsked",
    "NotPassed",
    # Helpers
    "graded_run",
    "result_in",
    "uses_request",
    "WorkBeside",
    "register",
]
