"""The evidence for a failed case: the recording of its run, a page, and a command to repeat it.

The run is performed once more for the recording and the page. If it cannot be recorded, the command
runs the program afresh. `replay_commands` words both kinds of command.
"""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.base.errors import UsageError
from emulators.course.catalog import default_exercises_folder
from emulators.events.recording_reader import Recorded
from emulators.grading.execution.builtin_checks import NO_FAILURE_CHECK
from emulators.grading.execution.graded_run import GradedRun, format_exemptions
from emulators.grading.execution.run_execution import graded_run
from emulators.grading.failures.replay_commands import (
    format_recording_command,
    format_rerun_command,
)
from emulators.grading.outcome import Evidence
from emulators.runs.config import RunConfig, exercise_file, program_digest
from emulators.runs.fingerprint import take_fingerprint
from emulators.runs.recorded_violation import serialize_violation
from emulators.scenarios.attack import Attack
from emulators.scenarios.corners import describe_mix

if TYPE_CHECKING:
    from emulators.export.run_data import RunRecorder

MAX_PLAYED_EVENTS = 500
"""The page of a failed case plays at most this many events, the last ones before the violation."""
MAX_REPEATED_MESSAGES = 50_000
"""A run with more messages than this is not repeated, so it has no recording and no page."""


class _Artifacts(NamedTuple):
    """What the repetition of a failed run has produced."""

    recording: Path | None = None
    page_data: dict[str, Any] | None = None


def build_evidence(
    run: GradedRun, context: str, recording: Path | None, page: bool = True
) -> Evidence:
    """Return the evidence for a failed run. `context` says which other runs fail or pass.

    The run is written to the file `recording`, if there is one. With `page`, the evidence also gets
    the data for playing the run in an HTML page, which takes a while.
    """
    is_costly = is_costly_to_repeat(run)
    artifacts = _Artifacts()
    if not is_costly and (recording is not None or page):
        artifacts = _repeat_run(run, recording, page)

    if artifacts.recording is not None:
        replay = format_recording_command(artifacts.recording, run.config)
    elif is_costly or recording is not None:  # The run could not be recorded.
        replay = format_rerun_command(run) or ""
    else:
        replay = ""
    return Evidence(
        run=f"{describe_run(run.config)}; {context}",
        recording=artifacts.recording,
        replay=replay,
        window=f"{replay} --gui" if replay else "",
        played=artifacts.page_data,
        exempt=format_exemptions(run.exempted.items()),
        checks=run.config.checks,
    )


def is_costly_to_repeat(run: GradedRun) -> bool:
    """Return whether repeating a run, to record or to shorten it, would take too long."""
    return run.hangs or run.statistics.sent > MAX_REPEATED_MESSAGES


def describe_run(config: RunConfig) -> str:
    """Return a text that identifies a run, such as ``Gossip, async, 3 devices, seed 2``."""
    parts = [config.algorithm, config.type, f"{config.devices} devices"]
    if _is_determined_by_seed(config):
        parts.append(f"seed {config.seed}")
    if mix := describe_mix(config.mix):
        parts.append(mix)
    return ", ".join(parts)


def _is_determined_by_seed(config: RunConfig) -> bool:
    """Return whether a run is the one that its seed gives, or the beginning of that one."""
    attack = config.attack
    if attack is None:
        return True
    only_ends_run = attack == Attack(end=attack.end or 0)
    return only_ends_run and not config.decisions


# -- the recording and the page


def _repeat_run(run: GradedRun, file: Path | None, with_page: bool) -> _Artifacts:
    """Repeat a failed run, to record it to `file` if there is one, and for the data of its page.

    There is neither if the program does something else this time.
    """
    recorder = _create_page_recorder(run) if with_page else None
    recording = None
    if file is None:
        repetition = graded_run(run.config, recorder=recorder)
    else:
        try:
            repetition = _record_run(run, file, recorder)
            with contextlib.closing(Recorded(file)) as recorded:
                recording = None if recorded.is_truncated else file
        except OSError, UsageError:  # The disk is full, or the folder is read-only.
            # Do without the file. The recorder may have seen a part of the run, so start afresh.
            return _repeat_run(run, file=None, with_page=with_page)
    if not take_fingerprint(repetition).matches(take_fingerprint(run, is_over=not run.story)):
        if file is not None:
            file.unlink(missing_ok=True)
        return _Artifacts()
    if recorder is None:
        return _Artifacts(recording)
    violation = run.violations[0] if run.violations else None
    return _Artifacts(recording, recorder.build_data_with_violation(violation))


def _create_page_recorder(run: GradedRun) -> RunRecorder:
    """Return an observer that collects the events before a run's violation for an HTML page."""
    from emulators.export.run_data import RunRecorder  # A correct solution does not need it.

    length = run.length
    played_events = min(length, MAX_PLAYED_EVENTS)
    recorder = RunRecorder(skipped=length - played_events, most=played_events, explains=True)
    # The page must not show the code of the suite.
    recorder.show_only(exercise_file(run.config).parent, default_exercises_folder())
    return recorder


def _record_run(run: GradedRun, file: Path, recorder: RunRecorder | None) -> GradedRun:
    """Repeat a run and write it to a file. Return the repetition."""
    file.parent.mkdir(parents=True, exist_ok=True)
    config = replace(run.config, records_checks=True, is_graded=True)
    if run.violations and run.violations[0].property != NO_FAILURE_CHECK:
        # A replay does not have the suite's checks, so the recording stores what they have found.
        finding = serialize_violation(run.violations[0], program_digest(run.config))
        config = replace(config, finding=finding)
    return graded_run(config, record=file, recorder=recorder)
