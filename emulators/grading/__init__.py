"""Grades a submission by running it against the test cases of a lecture's suite.

A case is one sentence that must hold for a submission, and is worth some points. It is checked in
many runs, or in all schedules up to a limit. The shortest run that violates it is the evidence.

Start with `suites`, which defines cases, and `grader`, which tests them and adds up the points. A
case asks its `submission` for `runs`, and `run_execution` performs each of them. A whole class goes
from `downloads` through `batch` to `gradebook`, `reports` and `sheets`.

The suites of the lectures are in tests/lectures. The properties that they use are in
emulators/properties and lectures.
"""

from emulators.grading.graded_run import GradedRun, Judgement
from emulators.grading.submission import Submission
from emulators.grading.suites import case

__all__ = ["GradedRun", "Judgement", "Submission", "case"]
