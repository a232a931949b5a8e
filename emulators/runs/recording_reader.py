"""Opens a recording for a replay, and finds the line at which a damaged one is wrong."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from functools import partial
from itertools import islice, zip_longest
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.base.errors import UsageError
from emulators.base.files import temporary_folder
from emulators.course.catalog import default_exercises_folder
from emulators.kernel.time_units import seconds
from emulators.runs.config import RunConfig, program_digest
from emulators.runs.prepared_run import prepared, replay_silently
from emulators.runs.recording_header import config_of, find_program, require_recorded_program
from emulators.stand_ins.output_capture import capture_output

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.events.recording_reader import Recorded


def read_recording(path: Path, exercises: Path | None = None) -> Recorded:
    """Open a recording; one of real processes that were killed is put in order first.

    Raises `UsageError` for a damaged one; a replay finds which line is missing or wrong.
    """
    from emulators.events.recording_reader import Recorded
    from emulators.processes.history import recover_journal
    from emulators.runs.release_rules import detect_release_rules

    if path.is_file():
        recover_journal(path)
    recorded = Recorded(path)
    try:
        network = config_of(recorded.header, default_exercises_folder()).network
        if network is not None:
            network.validate(recorded.header.devices)
    except UsageError as error:
        recorded.close()
        raise UsageError(f"{path}, line 1 is damaged: {error}") from None
    exercises = exercises or find_program(recorded.header)
    try:
        require_recorded_program(recorded.header, exercises, path)
    except UsageError:
        recorded.close()
        raise
    if recorded.is_undamaged:
        detect_release_rules(recorded, partial(replay_silently, recorded, exercises))
        return recorded
    with contextlib.closing(recorded):
        events = None
        with contextlib.suppress(UsageError):
            if program_digest(config_of(recorded.header, exercises)) == recorded.header.program:
                events, _ = replay_silently(recorded, exercises)
        raise recorded.damaged_line_error((recorded.event_count if events is None else events) + 2)


def locate_recorded_program(recording: Path, usual: Path) -> Path:
    """Return where the program of a recording is, or else the `usual` place."""
    from emulators.events.recording_reader import Recorded

    with contextlib.suppress(UsageError), contextlib.closing(Recorded(recording)) as recorded:
        return find_program(recorded.header, usual)
    return usual  # opening it says what is wrong


def with_recorded_decisions(config: RunConfig, recorded: Recorded) -> RunConfig:
    """Return a configuration that repeats a recording by itself, also one that has no seed."""
    if not recorded.header.has_explicit_schedule:
        return config
    taken = (decision for line in recorded.lines() for decision in line.c or ())
    return replace(config, decisions=tuple(taken))


def raise_if_damaged(config: RunConfig, recorded: Recorded) -> None:
    """Raise `UsageError` if a replay fails because the recording was changed or two lines swapped.

    The same program with the same seed is recorded anew: a program that was changed, or decides
    something by itself, seldom differs in so few lines. That run ends soon after the recorded one
    did, since the limits in the header may be damaged too.
    """
    is_seeded = not recorded.header.has_explicit_schedule and config.plan is None
    if program_digest(config) != recorded.header.program or not is_seeded:
        return
    limits, time, messages = config.limits, seconds(recorded.duration) + 1, recorded.event_count + 1
    again = replace(
        config,
        checks=(),
        max_rounds=limits.rounds,
        max_time=min(time, limits.time or time),
        max_messages=min(messages, limits.messages or messages),
    )
    with temporary_folder() as folder:
        path = folder / "again"
        with capture_output(), prepared(again, quiet=True, record=path) as run:
            run.run_and_record()
        with recorded.path.open("rb") as old, path.open("rb") as new:
            pairs = enumerate(zip_longest(*(map(bytes.rstrip, file) for file in (old, new))), 1)
            different = (line for line, (then, now) in pairs if line > 1 and then != now)
            changed = list(islice(different, 3))
    if 1 <= len(changed) <= 2:
        raise recorded.damaged_line_error(changed[0])
