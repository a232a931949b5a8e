"""Chooses a small run that shows a student's program at work, for when no case has failed."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.program import default_device_count
from emulators.support.base.outcomes import BAD, GOOD
from emulators.teaching.grading.current_case import CurrentCase
from emulators.teaching.grading.execution.graded_run import GradedRun
from emulators.teaching.grading.submission import Submission
from emulators.ui.checklists.results import Run
from emulators.ui.website.failed_runs import record_run
from emulators.ui.website.player_data import encode_story_with_menus
from emulators.views.export.run_data import RunRecorder

_GOOD_DEVICE_COUNTS = range(3, 6)
"""The numbers of devices that a picture shows best."""
_MAX_EVENTS = 150
"""The limit for the page of a sample run, which inspects the devices at each event."""
_MAX_MESSAGES = 1_000
"""A run with more messages than this is not repeated for its picture."""
_MAX_MESSAGES_IF_UNFINISHED = 30
"""The run of an unfinished program is stopped after this many messages."""


class _Drawbacks(NamedTuple):
    """What makes a run hard to follow, from the worst drawback down. The smallest tuple is best."""

    has_awkward_device_count: bool
    is_too_long: bool
    has_faults: bool
    message_count: int


class _Sample(NamedTuple):
    """A run that has passed its case."""

    drawbacks: _Drawbacks
    config: RunConfig


class SampleRuns:
    """Remembers for each case the run that is easiest to follow, and renders the page of one."""

    def __init__(self) -> None:
        self._best_by_case: dict[str, _Sample] = {}
        self._cached_configs: Sequence[RunConfig] | None = None
        self._cached_run: Run | None = None

    def add(self, case: CurrentCase, run: GradedRun) -> None:
        """Remember a run of a case, if it has passed and is easier to follow than the others."""
        config = run.config
        message_count = run.statistics.sent
        if run.violations or run.failures or not 0 < message_count <= _MAX_MESSAGES:
            return
        has_random_attack = config.attack is not None and not run.story
        drawbacks = _Drawbacks(
            has_awkward_device_count=config.devices not in _GOOD_DEVICE_COUNTS,
            is_too_long=len(run.trace) > _MAX_EVENTS,
            has_faults=config.network is not None or has_random_attack,
            message_count=message_count,
        )
        best = self._best_by_case.get(case.name)
        if best is None or drawbacks < best.drawbacks:
            self._best_by_case[case.name] = _Sample(drawbacks, config)

    def render_passed_run(self, cases: Sequence[CurrentCase], submission: Submission) -> Run | None:
        """Return a run for some cases that have all passed, or None if none can be shown.

        It is a run of the first algorithm that they ask the student to write.
        """
        student_cases = [case for case in cases if not case.given]
        case = student_cases[0] if student_cases else cases[0]
        algorithm = submission.name_of(case.algorithm)
        best_samples = [self._best_by_case.get(other.name) for other in cases]
        samples = [
            sample for sample in best_samples if sample and sample.config.algorithm == algorithm
        ]
        try:
            configs = [_build_fault_free_config(case, submission, _MAX_MESSAGES)]
            if samples:
                best_sample = min(samples, key=lambda sample: sample.drawbacks)
                configs.insert(0, best_sample.config)
            # Prefer a run that shows the promised properties. But a case may stop its run before
            # they hold, or not ask for them at all, so the last resort is a run without them.
            checked_configs = [with_default_checks(config) for config in configs]
            return self._render_first([*checked_configs, configs[0]], may_fail=False)
        except Exception:  # The student must get the verdict, even without its picture.
            return None

    def render_unfinished_run(self, case: CurrentCase, submission: Submission) -> Run | None:
        """Return a short run of the unfinished class of a case, or None if that sends nothing."""
        try:
            config = _build_fault_free_config(case, submission, _MAX_MESSAGES_IF_UNFINISHED)
            return self._render_first([config], may_fail=True)
        except Exception:  # The class may not even exist yet.
            return None

    def _render_first(self, configs: Sequence[RunConfig], may_fail: bool) -> Run | None:
        """Return the first of some runs that can be shown, or None. The last result is cached."""
        if configs == self._cached_configs:
            return self._cached_run
        run = None
        for config in configs:
            run = _render_sample(config, may_fail)
            if run is not None:
                break
        self._cached_configs = configs
        self._cached_run = run
        return run


def _build_fault_free_config(
    case: CurrentCase, submission: Submission, max_messages: int
) -> RunConfig:
    """Return a run of the algorithm of a case, with its usual devices and a reliable network."""
    default_config = RunConfig(submission.lecture, case.algorithm, exercises=submission.folder)
    network_type = "sync" if default_config.declared_algorithm.in_rounds else "async"
    runs = submission.runs(
        case.algorithm,
        types=[network_type],
        devices=[default_device_count(default_config)],
        seeds=1,
        max_messages=max_messages,
    )
    return runs.configs[0]


def _render_sample(config: RunConfig, may_fail: bool) -> Run | None:
    """Do a run and return its page. Return None if it is no good as a sample.

    A run is rejected if it hangs or sends nothing, or if it fails and `may_fail` is not set.
    """
    recorder = RunRecorder(most=_MAX_EVENTS, explains=True)
    try:
        run, handle = record_run(config, recorder)
    except Exception:  # A promised property may not fit the student's program.
        return None
    if run.hangs or not run.statistics.sent:
        return None

    story = recorder.build_story_with_violation(None)
    *earlier_steps, end = story.steps
    if not may_fail:
        if end.tone == BAD:
            return None
        if not end.lights:  # No property was checked, so only the cases have tested the program.
            passed_end = replace(end, tone=GOOD, detail="the program passed the checks")
            story = replace(story, steps=(*earlier_steps, passed_end))
    return Run(encode_story_with_menus(story), handle=handle)
