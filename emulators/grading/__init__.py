"""Grading: runs a submission many times, and tests it by the cases of a suite.

A case is one sentence about a submission, with points. It is judged in many runs, or in all
schedules up to a limit; the shortest run that violates it is the evidence. The suites of the
lectures are in tests/lectures, the properties that they use in emulators/properties and lectures.
"""

from emulators.grading.graded_run import GradedRun, Judgement
from emulators.grading.submission import Submission
from emulators.grading.suites import case

__all__ = ["GradedRun", "Judgement", "Submission", "case"]
