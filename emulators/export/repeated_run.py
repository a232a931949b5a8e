"""Repeats a run, from its configuration or its recording, to get the data of a page."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.events.recording_reader import Recorded
from emulators.export.run_data import MOST_EVENTS, RunRecorder
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.default_checks import with_default_checks
from emulators.runs.hidden_code import runs_reference_solution
from emulators.runs.recording_header import with_recorded_checks, with_recorded_violation
from emulators.runs.recording_reader import raise_if_damaged, read_recording
from emulators.runs.run import Result, config_of, prepared
from emulators.simulation.garbage_collection import rare_garbage_collection
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import suppress_output


def run_again(
    config: RunConfig,
    recorded: Recorded | None = None,
    *,
    for_page: bool = True,
    for_text: bool = True,
    with_code: bool = True,
) -> tuple[dict[str, Any], str]:
    """Repeat a run; return its data, and where the program diverges from its recording.

    Data that are not `for_page` serve all other formats. Data that are not `for_text` must not be
    written as Mermaid, ShiViz or CSV. A page has lines of the program only `with_code`.
    """
    with repeated(config, recorded, for_page, for_text=for_text) as (recorder, result):
        data = recorder.data(result, with_code=with_code)
    if for_page and recorded is None:
        data |= _why(recorder, result, replace(config, seed=result.seed), with_code=with_code)
    return data, result.departure


def _why(
    recorder: RunRecorder,
    result: Result,
    config: RunConfig,
    recording: Path | None = None,
    with_code: bool = True,
) -> dict[str, Any]:
    """Return why a run fails as a part of its data, or nothing if it does not."""
    if recorder.violation is None or result.departure or result.todos:
        return {}
    from emulators.explanation.queries import explain

    why = explain(config, recorder.violation, recording=recording)
    return {"why": (why if with_code else why.without_code()).as_dict()}


@contextlib.contextmanager
def repeated(
    config: RunConfig,
    recorded: Recorded | None,
    for_page: bool,
    most: int = MOST_EVENTS,
    only_exercise: bool = False,
    wanted: Collection[int] = (),
    program: ProgramCode | None = None,
    for_text: bool = False,
) -> Iterator[tuple[RunRecorder, Result]]:
    """Context manager: repeat a run silently; yield what has watched it, and its result.

    The devices are looked at in the `wanted` steps, however late these come. `program` is the code
    that has run before, whatever its files say by now.
    """
    recorder = RunRecorder(most=most, explains=True)
    if runs_reference_solution(config):
        recorder.quote_no_conditions()
    if not for_page:
        recorder.leave_out_devices()
    if for_text:
        recorder.keep_frozen_texts()
    if only_exercise:
        recorder.show_only(exercise_file(config))
    with (
        recorder.listening(),
        suppress_output(),
        rare_garbage_collection(),
        prepared(config, replay=recorded, observers=[recorder], quiet=True, program=program) as run,
    ):
        recorder.watch(run.emulator, config.declared_lecture.picture)
        recorder.look_at(wanted)
        yield recorder, run.go()


def recorded_data(
    recording: Path,
    exercises: Path | None = None,
    checks: tuple[str, ...] = (),
    *,
    for_page: bool = True,
    most: int = MOST_EVENTS,
    for_text: bool = True,
) -> tuple[dict[str, Any], str]:
    """Return the data of a recorded run, and where the program diverges from the recording.

    Without `checks` it is judged by its promises. The data have its first `most` events.
    `for_page` and `for_text` are as in `run_again`. A reference solution comes without its code.
    """
    replay = replayed(recording, exercises, checks, for_page=for_page, most=most, for_text=for_text)
    with replay as (recorder, result):
        with_code = not runs_reference_solution(result.config)
        data = recorder.data(result, with_code=with_code)
    if for_page:
        data |= _why(recorder, result, result.config, recording, with_code)
    return data, result.departure


@contextlib.contextmanager
def replayed(
    recording: Path,
    exercises: Path | None,
    checks: tuple[str, ...],
    *,
    for_page: bool = True,
    most: int = MOST_EVENTS,
    only_exercise: bool = False,
    wanted: Collection[int] = (),
    for_text: bool = False,
) -> Iterator[tuple[RunRecorder, Result]]:
    """Context manager: replay a recording silently; yield what has watched it, and its result.

    The page has the first `most` events. With `only_exercise` a device stands at a line of the
    exercise, also while given code runs.
    """
    with contextlib.closing(read_recording(recording, exercises)) as recorded:
        config = config_of(recorded.header, exercises)
        judged = with_recorded_checks(replace(config, checks=checks), recorded.header)
        judged = with_default_checks(with_recorded_violation(judged, recorded.header))
        with repeated(
            judged, recorded, for_page, most, only_exercise, wanted, for_text=for_text
        ) as (
            recorder,
            result,
        ):
            yield recorder, result
        if result.departure:
            raise_if_damaged(config, recorded)
