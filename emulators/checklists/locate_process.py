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
    options = job.start().options
    try:
        checklist = Checklist(Submission(options["lecture"], Path(options["program"])))
        located = checklist.locate(options["case"], suspect_lines=options["lines"])
    except UsageError as error:
        located = Located(options["case"], to_sentence(str(error)))
    job.send(located)
    return 0
