"""The run of a failed case: its page, which opens at the failure and says why."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from tempfile import TemporaryDirectory

from msgspec import structs

from emulators.base.device_names import with_names
from emulators.checklists.results import CaseResult, Run
from emulators.checklists.wording import sentences
from emulators.events.model import is_step_event
from emulators.explanation.answer import Why
from emulators.explanation.reporting import get_device_names, has_chain
from emulators.export.repeated_run import replay_with_recorder
from emulators.export.run_data import MAX_DETAILED_STEPS, RunRecorder
from emulators.grading.execution.graded_run import GradedRun
from emulators.grading.execution.run_execution import graded_run
from emulators.grading.failures.evidence import MAX_PLAYED_EVENTS, describe_run, is_costly_to_repeat
from emulators.grading.outcome import Evidence
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig, exercise_file
from emulators.website.handles import handle_of
from emulators.website.site_page import site_page

_OF_RUN = "Step back through the run to see what led to it."


@dataclass(frozen=True, kw_only=True)
class _Repeatable(Evidence):
    """Evidence whose page is made later. Its `violation` is complete after `length` events.

    `starts` has for each step, and for the end, how many events come before it.
    """

    config: RunConfig = field(repr=False)
    violation: Violation
    length: int
    starts: Sequence[int] = field(repr=False)

    def played_for(self, why: Why) -> range:
        """Return the events of its page: the last ones, and if there is room, those of a chain."""
        first, end = max(0, self.length - MAX_PLAYED_EVENTS), self.length
        steps = {step.step for step in why.steps} | {line.step for line in why.lines}
        for step in sorted((step for step in steps if 0 < step < len(self.starts)), reverse=True):
            wider = min(first, self.starts[step - 1]), max(end, self.starts[step])
            if wider[1] - wider[0] <= MAX_DETAILED_STEPS:
                first, end = wider
        return range(first, end)


def evidence_of(run: GradedRun, context: str) -> Evidence:
    """Return what repeats a failed run, unless that costs too much. It repeats nothing."""
    words = f"{describe_run(run.config)}; {context}"
    if is_costly_to_repeat(run):
        return Evidence(words)
    violation = run.violations[0]
    if not (violation.events or run.statistics.sent):  # so a deadlock is shown as its cause
        violation = replace(violation, at_end=True)
    starts = [at for at, event in enumerate(run.trace) if is_step_event(event)] + [len(run.trace)]
    return _Repeatable(
        words, config=run.config, violation=violation, length=run.length, starts=starts
    )


def with_run(result: CaseResult, evidence: Evidence, file: Path) -> CaseResult:
    """Return a failed result with its run and the chain of its failure, where there are any."""
    why = evidence.trace() if evidence.trace else evidence.why
    try:
        run = failed_run(evidence, result.happened, file, why)
    except Exception:  # a picture is not worth a verdict
        run = None
    usual = _OF_RUN if run and not has_chain(why) else ""
    names = get_device_names(why)
    hint = sentences(with_names(result.hint, names) or usual, why.problem if why else "")
    chain = "\n".join(why.text()) if why and has_chain(why) and not run else ""
    happened = with_names(result.happened, names)
    return structs.replace(result, happened=happened, hint=hint, run=run, chain=chain)


def failed_run(evidence: Evidence, happened: str, file: Path, why: Why | None = None) -> Run | None:
    """Return the run of a file that some evidence is about, with `why` it fails.

    What has `happened` is its verdict where no single run shows that, but only a search.
    """
    if isinstance(evidence, _Repeatable):
        played = evidence.played_for(why or Why())
        recorder = RunRecorder(played.start, len(played), explains=True)
        handle = watched(evidence.config, recorder)[1]
        story = recorder.build_story_with_violation(
            replace(evidence.violation, hint="")
        )  # the site says it
    elif evidence.recording is not None:  # a search has found it
        replay = replay_with_recorder(
            evidence.recording, file.parent, evidence.checks, only_exercise=True
        )
        with replay as (recorder, result):
            story = recorder.build_story(result)
            if story.steps[-1].failure is None:
                story = recorder.build_story_with_violation(
                    Violation("", "", happened, at_end=True)
                )
        handle = handle_of(evidence.recording, evidence.checks)
    else:
        return None
    return Run(site_page(story, why), story.start, handle)


def watched(config: RunConfig, recorder: RunRecorder) -> tuple[GradedRun, str]:
    """Do a run before a recorder that sees no code of the suite; return it and its handle."""
    recorder.show_only(exercise_file(config))
    with TemporaryDirectory() as folder:
        recording = Path(folder, "run.jsonl")
        run = graded_run(config, record=recording, recorder=recorder)
        return run, handle_of(recording, config.checks)
