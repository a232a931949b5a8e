"""Builds the page for the run of a failed case, which opens at the failure and explains it.

While a case is tested, `collect_evidence` only notes how to repeat the run. `attach_failed_run`
repeats it later, when the student already has the verdict.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from tempfile import TemporaryDirectory

from msgspec import structs

from emulators.engine.events.model import is_step_event
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.support.base.device_names import with_names
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.execution.run_execution import graded_run
from emulators.teaching.grading.failures.evidence import (
    MAX_PLAYED_EVENTS,
    describe_run,
    is_costly_to_repeat,
)
from emulators.teaching.grading.outcome import Evidence
from emulators.ui.checklists.results import CaseResult, Run
from emulators.ui.checklists.wording import to_sentences
from emulators.ui.website.handles import make_handle
from emulators.ui.website.player_data import encode_story_with_menus
from emulators.views.explanation.answer import Why
from emulators.views.explanation.report_helpers import get_device_names, has_chain
from emulators.views.export.repeated_run import replay_with_recorder
from emulators.views.export.run_data import MAX_DETAILED_STEPS, RunRecorder


@dataclass(frozen=True, kw_only=True)
class _RepeatableEvidence(Evidence):
    """Evidence with all that is needed to repeat the failed run later, when its page is wanted."""

    config: RunConfig = field(repr=False)
    violation: Violation
    event_count: int
    """The number of events after which the violation is complete."""
    step_starts: Sequence[int] = field(repr=False)
    """For each step, and for the end of the run, the number of events before it."""

    def select_events(self, why: Why) -> range:
        """Return the range of events to show on the page of the failed run.

        The range begins as the last events of the run. It is then extended to each step that the
        explanation `why` mentions, latest step first, as long as it stays within the size limit.
        """
        events = range(max(0, self.event_count - MAX_PLAYED_EVENTS), self.event_count)
        explained_steps = {step.step for step in why.steps} | {line.step for line in why.lines}
        for step in sorted(explained_steps, reverse=True):
            if not 0 < step < len(self.step_starts):
                continue
            start = min(events.start, self.step_starts[step - 1])  # Steps are numbered from 1.
            stop = max(events.stop, self.step_starts[step])
            if stop - start <= MAX_DETAILED_STEPS:
                events = range(start, stop)
        return events


def collect_evidence(run: GradedRun, context: str) -> Evidence:
    """Return the evidence for a failed run. Unless the run is costly, it can be repeated from that.

    `context` is added to the description of the run.
    """
    description = f"{describe_run(run.config)}; {context}"
    if is_costly_to_repeat(run):
        return Evidence(description)
    violation = run.violations[0]
    if not violation.events and not run.statistics.sent:
        violation = replace(violation, at_end=True)  # This shows a deadlock as its cause.
    step_starts = [index for index, event in enumerate(run.trace) if is_step_event(event)]
    step_starts.append(len(run.trace))
    return _RepeatableEvidence(
        description,
        config=run.config,
        violation=violation,
        event_count=run.length,
        step_starts=step_starts,
    )


def attach_failed_run(result: CaseResult, evidence: Evidence, file: Path) -> CaseResult:
    """Return the result of a failed case with the page of its run. `file` is the program.

    If there is no page, the result gets the explanation of the failure as text instead.
    """
    why = evidence.trace() if evidence.trace else evidence.why
    try:
        run = render_failed_run(evidence, result.happened, file, why)
    except Exception:  # The student must get the verdict, even without its picture.
        run = None

    device_names = get_device_names(why)
    hint = with_names(result.hint, device_names)
    if not hint and run is not None and not has_chain(why):
        hint = "Step back through the run to see what led to it."
    tracing_problem = "" if why is None else why.problem
    explanation = ""
    if run is None and why is not None and has_chain(why):
        explanation = "\n".join(why.text())
    return structs.replace(
        result,
        happened=with_names(result.happened, device_names),
        hint=to_sentences(hint, tracing_problem),
        run=run,
        chain=explanation,
    )


def render_failed_run(
    evidence: Evidence, happened: str, file: Path, why: Why | None = None
) -> Run | None:
    """Repeat the run that some evidence is about, and return its page, or None if there is none.

    `file` is the program, and `why` explains the failure. `happened` describes the failure, for a
    run that does not fail by itself because only a search could tell.
    """
    if isinstance(evidence, _RepeatableEvidence):
        events = evidence.select_events(why or Why())
        recorder = RunRecorder(events.start, len(events), explains=True)
        _, handle = record_run(evidence.config, recorder)
        violation = replace(evidence.violation, hint="")  # The site shows the hint with the case.
        story = recorder.build_story_with_violation(violation)
    elif evidence.recording is not None:  # A search has found the run.
        replay = replay_with_recorder(
            evidence.recording, file.parent, evidence.checks, only_exercise=True
        )
        with replay as (recorder, result):
            story = recorder.build_story(result)
            if story.steps[-1].failure is None:
                violation = Violation(property="", sentence="", reason=happened, at_end=True)
                story = recorder.build_story_with_violation(violation)
        handle = make_handle(evidence.recording, evidence.checks)
    else:
        return None
    return Run(encode_story_with_menus(story, why), step=story.start, handle=handle)


def record_run(config: RunConfig, recorder: RunRecorder) -> tuple[GradedRun, str]:
    """Do a run as grading does, while `recorder` observes it. Return the run and its handle.

    The recorder shows only the student's file, and no code of the suite.
    """
    recorder.show_only(exercise_file(config))
    with TemporaryDirectory() as folder:
        recording = Path(folder, "run.jsonl")
        run = graded_run(config, record=recording, recorder=recorder)
        return run, make_handle(recording, config.checks)
