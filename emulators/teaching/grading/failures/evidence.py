"""The evidence for a failed case: the recording of its run, a page, and a command to repeat it.

The run is performed once more for the recording and the page. If that would take too long, the page
plays only its beginning. If it cannot be recorded, the command runs the program afresh.
`replay_commands` words both kinds of command.
"""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.events.model import is_step_event
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.scenarios.attack import Attack
from emulators.engine.scenarios.corners import describe_mix
from emulators.execution.course.catalog import default_exercises_folder
from emulators.execution.runs.config import RunConfig, exercise_file, program_digest
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.execution.runs.recorded_violation import event_key, serialize_violation
from emulators.support.base.errors import UsageError
from emulators.teaching.grading.execution.builtin_checks import NO_FAILURE_CHECK
from emulators.teaching.grading.execution.graded_run import GradedRun, format_exemptions
from emulators.teaching.grading.execution.run_execution import Repair, graded_run
from emulators.teaching.grading.failures.replay_commands import (
    format_recording_command,
    format_rerun_command,
)
from emulators.teaching.grading.outcome import Evidence

if TYPE_CHECKING:
    from emulators.views.export.run_data import RunRecorder

MAX_PLAYED_EVENTS = 500
"""The page of a failed case plays at most this many events, which lead up to the violation."""
_EVENTS_AFTER_VIOLATION = 50
"""This many of them may follow it, since its explanation tells the whole turn of a device."""
MAX_REPEATED_MESSAGES = 50_000
"""A run with more messages than this is not repeated, so it has no recording."""
_MESSAGES_OF_BEGINNING = 100
"""Of a run that is too costly to repeat, a page plays this many messages."""
_MIN_MESSAGES_TO_CUT = 5 * _MESSAGES_OF_BEGINNING
"""If a costly run has fewer messages than this, its beginning may be costly too."""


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
    if recording is not None and not is_costly:
        artifacts = _repeat_run(run, recording, page)
    elif page:
        artifacts = _Artifacts(page_data=build_page_data(run))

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
        exempt=format_exemptions(run.exempted_by_failed_check.items()),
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


def build_page_data(run: GradedRun, repair: Repair | None = None) -> dict[str, Any] | None:
    """Return the data with which an HTML page plays a failed run, or None if it cannot be played.

    `repair` is the one that the run has had.
    """
    # The watchdog remembers an endless loop, and interrupts it much sooner the second time.
    is_known_loop = _has_endless_loop(run) and run.statistics.sent <= MAX_REPEATED_MESSAGES
    if is_known_loop or not is_costly_to_repeat(run):
        return _repeat_run(run, file=None, with_page=True, repair=repair).page_data
    if run.statistics.sent >= _MIN_MESSAGES_TO_CUT:
        return _play_beginning(run, repair)
    return None


def _has_endless_loop(run: GradedRun) -> bool:
    return any(failure.kind == "endless_loop" for failure in run.failures)


def _repeat_run(
    run: GradedRun, file: Path | None, with_page: bool, repair: Repair | None = None
) -> _Artifacts:
    """Repeat a failed run, to record it to `file` if there is one, and for the data of its page.

    There is neither if the program does something else this time.
    """
    recorder = _create_page_recorder(run, _select_played_events(run)) if with_page else None
    recording = None
    if file is None:
        repetition = graded_run(run.config, recorder=recorder, repair=repair)
    else:
        try:
            repetition = _record_run(run, file, recorder)
            with contextlib.closing(Recorded(file)) as recorded:
                recording = None if recorded.is_truncated else file
        except OSError, UsageError:  # The disk is full, or the folder is read-only.
            # Do without the file. The recorder may have seen a part of the run, so start afresh.
            return _repeat_run(run, file=None, with_page=with_page)
    if not _is_same_run(repetition, run):
        if file is not None:
            file.unlink(missing_ok=True)
        return _Artifacts()
    if recorder is None:
        return _Artifacts(recording)
    violation = run.violations[0] if run.violations else None
    return _Artifacts(recording, recorder.build_data_with_violation(violation))


def _is_same_run(repetition: GradedRun, run: GradedRun) -> bool:
    # A repetition lacks the timers of the adversary, so after the same events it may idle for
    # longer. That of a story also goes on after the story's end.
    may_last_longer = bool(run.story)
    if run.config.attack is not None and not may_last_longer:
        may_last_longer = list(map(event_key, repetition.trace)) == list(map(event_key, run.trace))
    return take_fingerprint(repetition).matches(take_fingerprint(run, is_over=not may_last_longer))


def _select_played_events(run: GradedRun) -> range:
    """Return which events to play. Idle rounds after the last step may fill only half of them."""
    stop = min(run.length + _EVENTS_AFTER_VIOLATION, len(run.trace))
    step_starts = (index for index, event in enumerate(run.trace) if is_step_event(event))
    stop = min(stop, max(step_starts, default=0) + MAX_PLAYED_EVENTS // 2)
    return range(max(0, stop - MAX_PLAYED_EVENTS), stop)


def _play_beginning(run: GradedRun, repair: Repair | None) -> dict[str, Any] | None:
    """Return the data for a page that plays only the first messages of a failed run."""
    config = replace(run.config, max_messages=_MESSAGES_OF_BEGINNING)
    recorder = _create_page_recorder(run, range(MAX_PLAYED_EVENTS))
    beginning = graded_run(config, recorder=recorder, repair=repair)
    if not take_fingerprint(beginning, is_over=False).matches(take_fingerprint(run)):
        return None
    note = f"only the beginning of this run is played: it sends {run.statistics.sent:,} messages"
    violation = replace(run.violations[0], events=(), notes=(), at_end=True, hint=note)
    return recorder.build_data_with_violation(violation)


def _create_page_recorder(run: GradedRun, events: range) -> RunRecorder:
    """Return an observer that collects some of the events of a run for an HTML page."""
    from emulators.views.export.run_data import RunRecorder  # A correct solution does not need it.

    traces = not _has_endless_loop(run)  # With hooks, the watchdog would not recognize the loop.
    recorder = RunRecorder(events.start, len(events), explains=traces, traces=traces)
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
