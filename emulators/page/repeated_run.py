"""Repeats a run, from its configuration or its recording, to get the data of a page."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.page.run_data import MOST_EVENTS, RunRecorder
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.default_checks import with_promises
from emulators.runs.recording_header import with_finding
from emulators.runs.recording_reader import check_damage, read_recording
from emulators.runs.run import Result, config_of, prepared
from emulators.simulation.watchdog import rare_garbage_collection
from emulators.stdlib.output_capture import without_output
from emulators.trace.recording import Recorded


def run_again(
    config: RunConfig, recorded: Recorded | None = None, *, for_page: bool = True
) -> tuple[dict[str, Any], str]:
    """Repeat a run; return its data, and where the program diverges from its recording.

    Data that are not `for_page` serve all other formats.
    """
    with _repeated(config, recorded, for_page) as (recorder, result):
        return recorder.data(result), result.departure


@contextlib.contextmanager
def _repeated(
    config: RunConfig,
    recorded: Recorded | None,
    for_page: bool,
    most: int = MOST_EVENTS,
    only_exercise: bool = False,
) -> Iterator[tuple[RunRecorder, Result]]:
    recorder = RunRecorder(most=most, explains=True)
    if not for_page:
        recorder.leave_out_devices()
    if only_exercise:
        recorder.show_only(exercise_file(config))
    with (
        without_output(),
        rare_garbage_collection(),
        prepared(config, replay=recorded, observers=[recorder], quiet=True) as run,
    ):
        recorder.watch(run.emulator, config.declaration.picture)
        yield recorder, run.go()


def recorded_data(
    recording: Path,
    exercises: Path | None = None,
    checks: tuple[str, ...] = (),
    *,
    for_page: bool = True,
) -> tuple[dict[str, Any], str]:
    """Return the data of a recorded run, and where the program diverges from the recording.

    Without `checks` it is judged by its promises.
    """
    with replayed(recording, exercises, checks, for_page=for_page) as (recorder, result):
        return recorder.data(result), result.departure


@contextlib.contextmanager
def replayed(
    recording: Path,
    exercises: Path | None,
    checks: tuple[str, ...],
    *,
    for_page: bool = True,
    most: int = MOST_EVENTS,
    only_exercise: bool = False,
) -> Iterator[tuple[RunRecorder, Result]]:
    """Context manager: replay a recording silently; yield what has watched it, and its result.

    The page has the first `most` events. With `only_exercise` a device stands at a line of the
    exercise, also while given code runs.
    """
    with contextlib.closing(read_recording(recording, exercises)) as recorded:
        config = config_of(recorded.header, exercises)
        judged = with_promises(with_finding(replace(config, checks=checks), recorded.header))
        with _repeated(judged, recorded, for_page, most, only_exercise) as (recorder, result):
            yield recorder, result
        if result.departure:
            check_damage(config, recorded)
