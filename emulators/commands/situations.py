"""Finds the situation from which a user wants to search: a step of a stepper, or of a recording.

A recording is opened as the terminal and the window open it, so its steps have the same numbers.
"""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace
from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.bootstrap.progress import Progress
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.request import ProgramRequest
from emulators.explore.situation import Situation
from emulators.runs.config import RunConfig
from emulators.runs.recording_header import config_of
from emulators.runs.recording_reader import read_recording
from emulators.runs.stepping.run_in_steps import config_with_branch, open_recording
from emulators.runs.stepping.stepper import Stepper
from emulators.stand_ins.output_capture import suppress_output


def get_current_situation(config: RunConfig, stepper: Stepper) -> Situation:
    """Return the situation at the current step of a stepper. Raises `UsageError` at its end."""
    if stepper.ended:
        raise UsageError("the run is over; go back before you search")
    branch = config_with_branch(config, stepper, stepper.actions_leading_here())
    situation = Situation.at_step(branch, stepper.position)
    return replace(situation, todos=tuple(stepper.emulator.todos))


def load_recorded_situation(
    request: ProgramRequest, recording: Path, step: int | None
) -> tuple[Situation, tuple[str, ...]]:
    """Return the situation at a step of a recording, and the checks that the recording names.

    Without a `step`, it is where the recording stops. Raises `UsageError` if there is no such
    step, or if the recording is not a run of the program and the options that `request` names.
    """
    program = request.program
    with Progress("Reading the recording"), closing(read_recording(recording, program)) as recorded:
        recorded_config = config_of(recorded.header, program)
        if recorded_config.real_run is not None:
            raise UsageError(f"a search cannot continue {recording}, a run in real processes")
        prepare_data(recorded_config)
        config, stepper = open_recording(recording, program, source_lines=False, operations=True)
        with closing(stepper):
            # This refuses contradicting options. `type` is about the search, not about the run.
            build_run_config(request.without("type"), recorded)
            step = _choose_start_step(stepper, recording, step)
            with suppress_output():
                stepper.go_to(step)
            return get_current_situation(config, stepper), config.checks


def _choose_start_step(stepper: Stepper, recording: Path, step: int | None) -> int:
    """Return the step at which to start, given a stepper at the end of the recording."""
    last_step = stepper.emulator.steps
    if step is None and stepper.ended:
        raise UsageError(
            f"the run in {recording} is over: say where to start with --step, from 0 to {last_step}"
        )
    if step is None:
        return last_step
    if step > last_step:
        raise UsageError(
            f"--step {step}: a search can start at step 0 to {last_step} of {recording}"
        )
    return step
