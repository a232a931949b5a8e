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
    """Do the search that the job of this process asks for, and tell its progress and result."""
    ensure()
    job = Job.of_this_process()
    job.send(_locate(**job.begin().options))
    return 0


def _locate(lecture: int, program: str, case: str, lines: list[int]) -> Located:
    try:
        return Checklist(Submission(lecture, Path(program))).locate(case, lines)
    except UsageError as error:
        return Located(case, to_sentence(str(error)))
