"""The process that searches for the faulty line of a program for the start window."""

from __future__ import annotations

from pathlib import Path

from emulators.execution.course.edited_lectures import using_original_lectures
from emulators.support.base.errors import UsageError
from emulators.support.bootstrap.dependencies import ensure
from emulators.teaching.grading.submission import Submission
from emulators.ui.checklists.checklist import Checklist
from emulators.ui.checklists.job import Job
from emulators.ui.checklists.results import Located
from emulators.ui.checklists.wording import to_sentence


def main() -> int:
    """Run the search that the window has ordered, and send back its progress and result."""
    ensure()  # installs missing packages
    job = Job.from_environment()
    options = job.start().options
    try:
        with using_original_lectures():
            checklist = Checklist(Submission(options["lecture"], Path(options["program"])))
            located = checklist.locate(options["case"], suspect_lines=options["lines"])
    except UsageError as error:
        located = Located(options["case"], to_sentence(str(error)))
    job.send(located)
    return 0
