"""The process that checks one version of a program for the start window.

It is started before it is needed, and reads lines: the number of a lecture to prepare for, or an
empty line once the order is in its job. No program runs in a process that has run another.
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

from emulators.base.blame import framework_failure
from emulators.base.errors import UsageError
from emulators.base.outcomes import BAD, OPEN
from emulators.base.source_locations import SourceLocation
from emulators.bootstrap.dependencies import ensure
from emulators.checklists.case_results import COURSE_BUG_HINT
from emulators.checklists.checklist import Checklist
from emulators.checklists.job import Concluded, Explanation, Job, PassedAhead
from emulators.checklists.results import CaseResult, Verdict
from emulators.checklists.verdicts import CommandSummary, build_verdict
from emulators.checklists.wording import to_sentence
from emulators.grading.cases.case import Case
from emulators.grading.cases.suites import load_cases
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.failures.evidence import build_evidence, describe_run
from emulators.grading.grader import prepare_data
from emulators.grading.outcome import Evidence
from emulators.grading.submission import Submission
from emulators.runs.stuck_code import ENDLESS_LOOP_HINT, describe_stuck_code, on_stuck_code
from emulators.simulation.memory import load_psutil

_LAZY = (
    "emulators.grading.series.schedules",
    "emulators.explanation.queries",
    "emulators.events.differences",
    "emulators.events.value_layout",
    "emulators.inspection.lineage",
    "emulators.todo",
    "emulators.simulation.faults.attack_injector",
    "emulators.simulation.state_bytes",
)
"""Modules that a check imports only when it needs them."""


def main() -> int:
    """Prepare for lectures until the order comes; then check what that asks for."""
    ensure()
    faulthandler.enable()  # the window looks there for the line at which Python has crashed
    job = Job.of_this_process()
    load_psutil()
    for name in _LAZY:
        import_module(name)
    for line in sys.stdin:
        if not line.strip():
            check(job, **job.begin(shows_progress=False).options)
            break
        with contextlib.suppress(Exception):  # the check says what is wrong
            load_cases(int(line))
            prepare_data(int(line))
        gc.freeze()
    return 0


def check(job: Job, lecture: int, program: str, cases: list[str], others: list[str]) -> None:
    """Tell the results of some `cases` in their order, and if all pass, those of `others`."""

    def give_up(place: SourceLocation) -> None:
        job.send(
            Concluded(
                build_verdict(
                    CommandSummary(
                        to_sentence(describe_stuck_code(place)), BAD, ENDLESS_LOOP_HINT, place
                    )
                )
            )
        )

    try:
        with on_stuck_code(give_up):
            _Checklist(job, lecture, Path(program)).work(cases, others)
    except UsageError as error:
        job.send(Concluded(Verdict(to_sentence(str(error)), OPEN, COURSE_BUG_HINT)))
    except KeyboardInterrupt:
        job.send(Concluded(Verdict("The program raised KeyboardInterrupt.", BAD)))
    except Exception as error:
        failure = framework_failure(error)
        job.send(Concluded(Verdict(failure.headline, BAD, failure.hint)))


@dataclass(frozen=True, kw_only=True)
class _Unrecorded(Evidence):
    """Evidence whose run is repeated only after the verdict: `record` writes it to a file."""

    record: Callable[[Path], Evidence] = field(repr=False)


def _unrecorded(run: GradedRun, context: str) -> Evidence:
    record = partial(build_evidence, run, context, page=False)
    return _Unrecorded(f"{describe_run(run.config)}; {context}", record=record)


class _Checklist(Checklist):
    """A checklist that tells a job its results, and after each failure its chain and recording."""

    def __init__(self, job: Job, lecture: int, program: Path) -> None:
        self._job = job
        super().__init__(Submission(lecture, program, evidence_builder=_unrecorded))

    def work(self, cases: list[str], others: list[str]) -> None:
        """Check some cases, and if all pass, the others; none if the program does not load."""
        if self.load_error:
            self._job.send(Concluded(self.load_error))
            return
        for names in (cases, others):
            asked = [self.cases[name] for name in names if name in self.cases]
            results = self.check(asked, self._job.send, self._job.folder)
            if any(result.state != "passed" for result in results.values()):
                break

    def passed_ahead(self, case: Case) -> None:
        """Tell that a case passes."""
        self._job.send(PassedAhead(case.name))

    def explain_failure(self, case: Case, result: CaseResult, evidence: Evidence) -> CaseResult:
        """Tell why a case has failed, and where its run is recorded."""
        why, recorded = evidence.why, evidence
        with contextlib.suppress(Exception):  # an explanation is not worth the other verdicts
            if isinstance(evidence, _Unrecorded):
                recorded = evidence.record(
                    self._job.folder / f"{[*self.cases].index(case.name)}.jsonl"
                )
            why = evidence.trace() if evidence.trace else why
        self._job.send(Explanation(why, str(recorded.recording or ""), recorded.checks, case.name))
        return result
