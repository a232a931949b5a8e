"""Repeats a run, from its configuration or its recording, to collect its data for an export."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from emulators.engine.events.recording_reader import Recorded
from emulators.engine.scenarios.actions import begins_with_fault
from emulators.engine.simulation.garbage_collection import rare_garbage_collection
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.fingerprint import take_fingerprint
from emulators.execution.runs.hidden_code import runs_reference_solution
from emulators.execution.runs.recording_header import with_recorded_checks, with_recorded_violation
from emulators.execution.runs.recording_reader import raise_if_damaged, read_recording
from emulators.execution.runs.run import Result, config_of, prepared
from emulators.views.export.run_data import MAX_EVENTS, RunRecorder


def run_again(
    config: RunConfig,
    recorded: Recorded | None = None,
    *,
    for_page: bool = True,
    for_text: bool = True,
    with_code: bool = True,
) -> tuple[dict[str, Any], str]:
    """Repeat a run. Return its data, and a text on where it diverges from `recorded`, if it does.

    Collecting is faster without `for_page`, which only an HTML page needs, and without `for_text`,
    which only Mermaid, ShiViz and CSV need. `with_code` lets a page show lines of the program.
    """
    recorder = create_recorder(config, for_page=for_page, for_text=for_text)
    with run_with_recorder(config, recorder, recorded=recorded) as result:
        data = recorder.build_data(result, with_code=with_code)
    if for_page and recorded is None:
        seeded_config = replace(config, seed=result.seed)
        data |= _explain_failure(recorder, result, seeded_config, with_code=with_code)
    return data, result.departure


def load_recorded_data(
    recording: Path,
    exercises: Path | None = None,
    checks: tuple[str, ...] = (),
    *,
    for_page: bool = True,
    most: int = MAX_EVENTS,
    for_text: bool = True,
) -> tuple[dict[str, Any], str]:
    """Replay a recording. Return its data, and a text on where the program diverges, if it does.

    Without `checks`, the properties that the lecture promises are checked. `most` limits the number
    of events. `for_page` and `for_text` are as in `run_again`. The code of a reference solution is
    left out.
    """
    with replay_with_recorder(
        recording, exercises, checks, for_page=for_page, most=most, for_text=for_text
    ) as (recorder, result):
        with_code = not runs_reference_solution(result.config)
        data = recorder.build_data(result, with_code=with_code)
    if for_page:
        data |= _explain_failure(
            recorder, result, result.config, recording=recording, with_code=with_code
        )
    return data, result.departure


def _explain_failure(
    recorder: RunRecorder,
    result: Result,
    config: RunConfig,
    *,
    with_code: bool,
    recording: Path | None = None,
) -> dict[str, Any]:
    """Return the "why" entry for the data of a failed run.

    The dictionary is empty if the run has no failure, has diverged, or has reached a to-do.
    """
    if recorder.violation is None or result.departure or result.todos:
        return {}
    from emulators.views.explanation.queries import explain

    original = take_fingerprint(result.emulator)
    why = explain(config, recorder.violation, original=original, recording=recording)
    if not with_code:
        why = why.without_code()
    return {"why": why.as_dict()}


def create_recorder(
    config: RunConfig,
    *,
    for_page: bool = True,
    for_text: bool = False,
    max_events: int = MAX_EVENTS,
) -> RunRecorder:
    """Return a recorder that collects what an HTML page, the text formats, or both will need."""
    recorder = RunRecorder(most=max_events, explains=True)
    if runs_reference_solution(config):
        recorder.hide_conditions()
    if not for_page:
        recorder.leave_out_devices()
    if for_text:
        recorder.keep_frozen_texts()
    return recorder


@contextlib.contextmanager
def run_with_recorder(
    config: RunConfig,
    recorder: RunRecorder,
    *,
    recorded: Recorded | None = None,
    inspected_steps: Collection[int] = (),
    program: ProgramCode | None = None,
) -> Iterator[Result]:
    """Perform a run silently while a recorder observes it, and yield its result before closing it.

    The run replays `recorded`, if that is given. The devices are inspected at `inspected_steps`,
    however late those come. `program` is code to run instead of what its files say by now.
    """
    with (
        recorder.listen_to_output(),
        suppress_output(),
        rare_garbage_collection(),
        prepared(config, replay=recorded, observers=[recorder], quiet=True, program=program) as run,
    ):
        recorder.watch(run.emulator, config.declared_lecture.picture)
        recorder.inspect_steps(inspected_steps)
        if begins_with_fault(config.actions) and isinstance(run.emulator, SteppingEmulator):
            recorder.begin_with(partial(run.emulator.advance, 0, once=True))
        yield run.go()


@contextlib.contextmanager
def replay_with_recorder(
    recording: Path,
    exercises: Path | None,
    checks: tuple[str, ...],
    *,
    for_page: bool = True,
    most: int = MAX_EVENTS,
    only_exercise: bool = False,
    inspected_steps: Collection[int] = (),
    for_text: bool = False,
) -> Iterator[tuple[RunRecorder, Result]]:
    """Replay a recording silently, and yield the recorder that has observed it, and its result.

    `most` limits the number of events. With `only_exercise`, a device is always shown at a line of
    the exercise, even while provided code runs. For the other options, see `create_recorder` and
    `run_with_recorder`.
    """
    with contextlib.closing(read_recording(recording, exercises)) as recorded:
        recorded_config = config_of(recorded.header, exercises)
        config = replace(recorded_config, checks=checks)
        config = with_recorded_checks(config, recorded.header)
        config = with_recorded_violation(config, recorded.header)
        config = with_default_checks(config)

        recorder = create_recorder(config, for_page=for_page, for_text=for_text, max_events=most)
        if only_exercise:
            recorder.show_only(exercise_file(config))
        with run_with_recorder(
            config, recorder, recorded=recorded, inspected_steps=inspected_steps
        ) as result:
            yield recorder, result
        if result.departure:
            raise_if_damaged(recorded_config, recorded)
