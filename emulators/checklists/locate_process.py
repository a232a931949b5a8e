"""The process that searches for the faulty line of a program for the start window."""

from __future__ import annotations

from pathlib import Path

from emulators.base.errors import UsageError
from emulators.bootstrap.dependencies import ensure
from emulators.checklists.checklist import Checklist
from emulators.checklists.job import Job
from emulators.checklists.results import Located
from emulators.checklists.wording import to_sentence
from emulators.grading.submission import Submission


def main() -> int:
    """Run the search that the window has ordered, and send back its progress and result."""
    ensure()  # installs missing packages
    job = Job.from_environment()
    order = job.start()
    job.send(_locate_faulty_line(**order.options))
    return 0


def _locate_faulty_line(lecture: int, program: str, case: str, lines: list[int]) -> Located:
    """Search the program at the path `program` for the line that makes a test case fail.

    The line numbers in `lines` are tried first. An error becomes the text of the result.
    """
    try:
        checklist = Checklist(Submission(lecture, Path(program)))
        return checklist.locate(case, lines)
    except UsageError as error:
        return Located(case, to_sentence(str(error)))
