"""What the tests of the suites share: the verdicts on a submission."""

from emulators.api.suites import Submission
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome

__all__ = ["Outcome", "all_pass", "judging", "task_of", "told"]


def judging(lecture, folder, **options):
    return Grader(load_cases(lecture), Submission(lecture, folder, **options))


def all_pass(verdicts):
    verdicts = list(verdicts)
    wrong = [verdict for verdict in verdicts if not verdict.has_full_points]
    assert verdicts
    assert wrong == [], told(wrong)


def task_of(case):
    """The number of the task that a case belongs to, such as 4 for 4.2."""
    return case.task.partition(".")[0]


def told(verdicts):
    """The verdicts as a text, for the message of a test that fails."""
    return "\n".join(
        f"{verdict.case.name}: {verdict.outcome}: {verdict.happened}" for verdict in verdicts
    )
