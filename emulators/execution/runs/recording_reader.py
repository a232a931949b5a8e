"""Opens a recording for a replay, and finds the line at which a damaged one goes wrong.

The file format is read by `events.recording_reader`. This module adds what takes a run of the
program: it replays the recording, or records it again, and looks for the first difference.
"""

from __future__ import annotations

import contextlib
from dataclasses import replace
from functools import partial
from itertools import zip_longest
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.engine.kernel.decisions import Decision
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import default_exercises_folder
from emulators.execution.runs.config import RunConfig, program_digest
from emulators.execution.runs.prepared_run import prepared, replay_silently
from emulators.execution.runs.recording_header import (
    config_of,
    find_program,
    require_recorded_program,
)
from emulators.support.base.errors import UsageError
from emulators.support.base.files import temporary_folder
from emulators.support.base.time_units import seconds

if TYPE_CHECKING:  # imported where it is used, so that an ordinary run starts faster
    from emulators.engine.events.recording_reader import Recorded

_FIRST_EVENT_LINE = 2
"""Line 1 of a recording is its header."""
_MAX_DAMAGED_LINES = 2
"""One edited line, or two swapped ones. More differences suggest that the program is the cause."""


def read_recording(path: Path, exercises: Path | None = None) -> Recorded:
    """Open a recording for a replay. Without `exercises`, look for its program in the course.

    If a run in real processes was killed and left only its journal, that is turned into a recording
    first. Raises `UsageError` for a damaged recording, with the line that is wrong or missing.
    """
    from emulators.engine.events.recording_reader import Recorded
    from emulators.execution.processes.history_files import recover_journal
    from emulators.execution.runs.release_rules import detect_release_rules

    if path.is_file():
        recover_journal(path)
    recorded = Recorded(path)
    try:
        _validate_header(recorded, path)
        exercises = exercises or find_program(recorded.header)
        require_recorded_program(recorded.header, exercises, path)
    except UsageError:
        recorded.close()
        raise
    if _is_among_class_results(path):  # Earlier releases have not marked every graded run.
        recorded.header.options["sandbox"] = True
    if not recorded.is_undamaged:
        with contextlib.closing(recorded):
            raise recorded.damaged_line_error(_find_damaged_line(recorded, exercises))
    detect_release_rules(recorded, partial(replay_silently, recorded, exercises))
    return recorded


def _is_among_class_results(recording: Path) -> bool:
    """Return whether a file lies where every release has kept the failed runs of a submission."""
    folder = recording.resolve().parent
    return (folder / "submission").is_dir() and Path(f"{folder}.json").is_file()


def _validate_header(recorded: Recorded, path: Path) -> None:
    try:
        network = config_of(recorded.header, default_exercises_folder()).network
        if network is not None:
            network.validate(recorded.header.devices)
    except UsageError as error:
        raise UsageError(f"{path}, line 1 is damaged: {error}") from None


def _find_damaged_line(recorded: Recorded, exercises: Path) -> int:
    """Return the number of the line at which a replay of a damaged recording first differs.

    If the program is missing or has changed, blame the line after the last event.
    """
    intact_events = None
    with contextlib.suppress(UsageError):
        if program_digest(config_of(recorded.header, exercises)) == recorded.header.program:
            intact_events, _ = replay_silently(recorded, exercises)
    if intact_events is None:
        intact_events = recorded.event_count
    return _FIRST_EVENT_LINE + intact_events


def locate_recorded_program(recording: Path, preferred: Path) -> Path:
    """Return the folder or file that has the program of a recording, or else `preferred`."""
    from emulators.engine.events.recording_reader import Recorded

    try:
        with contextlib.closing(Recorded(recording)) as recorded:
            return find_program(recorded.header, preferred)
    except UsageError:  # reported when the recording is opened for the replay
        return preferred


def with_recorded_decisions(config: RunConfig, recorded: Recorded) -> RunConfig:
    """Return a configuration that repeats a recorded run without needing the recording.

    Usually the seed is enough. If it is not, the recorded decisions are copied in.
    """
    if not recorded.header.has_explicit_schedule:
        return config
    decisions: list[Decision] = []
    for line in recorded.lines():
        decisions_before_event = line.c or ()
        decisions.extend(decisions_before_event)
    return replace(config, decisions=tuple(decisions))


def raise_if_damaged(config: RunConfig, recorded: Recorded) -> None:
    """Raise `UsageError` if a replay diverged because a line was edited or two were swapped.

    To find out, record the same program with the same seed again, and compare the files. A program
    that has changed, or that is not deterministic, seldom differs in so few lines. But a small set
    in another order looks just like two swapped lines, so the error names that cause too.
    """
    from emulators.execution.runs.replay import describe_possible_cause

    is_same_program = program_digest(config) == recorded.header.program
    follows_from_seed = not recorded.header.has_explicit_schedule and config.plan is None
    if not is_same_program or not follows_from_seed or recorded.header.describe_later_release():
        return
    rerun_config = _limit_to_recording(replace(config, checks=()), recorded)
    with temporary_folder() as folder:
        new_path = folder / "again"
        with capture_output(), prepared(rerun_config, quiet=True, record=new_path) as run:
            run.run_and_record()
        # One line more than the maximum is enough to know that there are too many.
        differing_lines = _find_differing_lines(recorded.path, new_path, _MAX_DAMAGED_LINES + 1)
    if 0 < len(differing_lines) <= _MAX_DAMAGED_LINES:
        damage = recorded.damaged_line_error(differing_lines[0])
        raise UsageError(f"{damage} (if it is intact: {describe_possible_cause(config, recorded)})")


def _limit_to_recording(config: RunConfig, recorded: Recorded) -> RunConfig:
    """Return a configuration whose run ends soon after the recorded one, at the latest.

    The limits in the header cannot be trusted, because they may be damaged too.
    """
    limits = config.limits
    max_time = seconds(recorded.duration) + 1  # a second to spare
    if limits.time:
        max_time = min(max_time, limits.time)
    # Each message is at least one event, so the recorded run has stayed below this limit.
    max_messages = recorded.event_count + 1
    if limits.messages:
        max_messages = min(max_messages, limits.messages)
    return replace(config, max_rounds=limits.rounds, max_time=max_time, max_messages=max_messages)


def _find_differing_lines(old_path: Path, new_path: Path, limit: int) -> list[int]:
    """Return the numbers of the first `limit` lines after the header in which recordings differ."""
    line_numbers = []
    with old_path.open("rb") as old_file, new_path.open("rb") as new_file:
        old_lines = (line.rstrip() for line in old_file)
        new_lines = (line.rstrip() for line in new_file)
        for number, (old, new) in enumerate(zip_longest(old_lines, new_lines), start=1):
            if number >= _FIRST_EVENT_LINE and old != new:
                line_numbers.append(number)
                if len(line_numbers) == limit:
                    break
    return line_numbers
