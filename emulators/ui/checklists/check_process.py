"""The process that checks one version of a student's program for the start window.

The window starts it before it is needed, so that imports and lecture data are ready when the
student saves. Each line on standard input is the number of a lecture to preload. An empty line
means that the job now has an order. The process carries out that one order and exits, so that no
program is affected by what an earlier one has left behind.
"""

from __future__ import annotations

import contextlib
import faulthandler
import gc
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from importlib import import_module
from pathlib import Path

from emulators.engine.simulation.memory import load_psutil
from emulators.execution.course.edited_lectures import using_original_lectures
from emulators.execution.runs.stuck_code import (
    ENDLESS_LOOP_HINT,
    describe_stuck_code,
    on_stuck_code,
)
from emulators.support.base.blame import framework_failure
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import BAD, OPEN
from emulators.support.base.source_locations import SourceLocation
from emulators.support.bootstrap.dependencies import ensure
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.failures.evidence import build_evidence, describe_run
from emulators.teaching.grading.grader import prepare_data
from emulators.teaching.grading.outcome import Evidence
from emulators.teaching.grading.submission import Submission
from emulators.ui.checklists.case_results import COURSE_BUG_HINT
from emulators.ui.checklists.checklist import Checklist
from emulators.ui.checklists.job import Concluded, Explanation, Job, PassedAhead
from emulators.ui.checklists.results import CaseResult, Verdict
from emulators.ui.checklists.verdicts import CommandSummary, build_verdict
from emulators.ui.checklists.wording import to_sentence

_PRELOADED_MODULES = (
    "emulators.teaching.grading.series.schedules",
    "emulators.views.explanation.queries",
    "emulators.engine.events.differences",
    "emulators.engine.events.value_layout",
    "emulators.engine.inspection.lineage",
    "emulators.engine.simulation.faults.attack_injector",
    "emulators.engine.simulation.program_state",
)
"""Modules that a check would otherwise import lazily, while the student is waiting."""


def main() -> int:
    """Preload the lectures named on standard input. At an empty line, run the job's check."""
    ensure()  # installs missing packages
    faulthandler.enable()  # if Python crashes, the window finds the line in this output
    job = Job.from_environment()
    load_psutil()
    for module_name in _PRELOADED_MODULES:
        import_module(module_name)
    for line in sys.stdin:
        if not line.strip():
            order = job.start(reports_progress=False)
            check(job, **order.options)
            break
        with contextlib.suppress(Exception):  # the check will hit the same error and report it
            lecture_number = int(line)
            load_cases(lecture_number)
            prepare_data(lecture_number)
        gc.freeze()  # what is loaded now stays, so the garbage collector can skip it
    return 0


def check(job: Job, lecture: int, program: str, cases: list[str], others: list[str]) -> None:
    """Test a student's program, and send each result to the start window through `job`.

    `program` is the path of the program. `cases` names the test cases of the current task. Those
    named in `others` are only tested if all of `cases` pass.
    """

    def report_endless_loop(location: SourceLocation) -> None:
        text = to_sentence(describe_stuck_code(location))
        summary = CommandSummary(text, BAD, ENDLESS_LOOP_HINT, location)
        job.send(Concluded(build_verdict(summary)))

    try:
        with using_original_lectures(), on_stuck_code(report_endless_loop):
            checklist = _JobChecklist(job, lecture, Path(program))
            checklist.check_groups([cases, others])
    except KeyboardInterrupt:
        job.send(Concluded(Verdict("The program raised KeyboardInterrupt.", BAD)))
    except UsageError as error:
        job.send(Concluded(Verdict(to_sentence(str(error)), OPEN, COURSE_BUG_HINT)))
    except Exception as error:
        failure = framework_failure(error)
        job.send(Concluded(Verdict(failure.headline, BAD, failure.hint)))


class _JobChecklist(Checklist):
    """A checklist that sends its results to a job, and an explanation after each failure."""

    def __init__(self, job: Job, lecture: int, program: Path) -> None:
        self._job = job
        super().__init__(Submission(lecture, program, evidence_builder=_defer_evidence))

    def check_groups(self, groups: list[list[str]]) -> None:
        """Test groups of case names in order, and stop after a group in which not all pass.

        If the program does not load, only that error is reported.
        """
        if self.load_error:
            self._job.send(Concluded(self.load_error))
            return
        for names in groups:
            cases = [self.cases[name] for name in names if name in self.cases]
            results = self.check(cases, self._job.send, self._job.folder)
            if any(result.state != "passed" for result in results.values()):
                break

    def on_early_pass(self, case: Case) -> None:
        """Let the window know that a case passes, although its prerequisites are still untested."""
        self._job.send(PassedAhead(case.name))

    def explain_failure(self, case: Case, result: CaseResult, evidence: Evidence) -> CaseResult:
        """Record the failed run, and send the window its explanation. Return `result` unchanged."""
        explanation = evidence.why
        recorded_evidence = evidence
        # An error in explaining this case must not cost the student the results of the others.
        with contextlib.suppress(Exception):
            if isinstance(evidence, _DeferredEvidence):
                case_index = list(self.cases).index(case.name)
                recorded_evidence = evidence.record(self._job.folder / f"{case_index}.jsonl")
            if evidence.trace:
                explanation = evidence.trace()
        recording = str(recorded_evidence.recording or "")
        self._job.send(Explanation(explanation, recording, recorded_evidence.checks, case.name))
        return result


@dataclass(frozen=True, kw_only=True)
class _DeferredEvidence(Evidence):
    """Evidence without a recording yet. `record` repeats the run and writes it to a given file."""

    record: Callable[[Path], Evidence] = field(repr=False)


def _defer_evidence(run: GradedRun, context: str) -> Evidence:
    """Return evidence for a failed run that is described now, but only recorded on demand.

    Recording is slow and should not delay the verdict. `context` is added to the description.
    """
    description = f"{describe_run(run.config)}; {context}"
    record = partial(build_evidence, run, context, page=False)
    return _DeferredEvidence(description, record=record)
