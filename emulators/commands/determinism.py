"""Checks that a program is deterministic, by comparing the recordings of two runs with one seed.

Replays, shrinking and explanations all repeat a run, so they depend on this property.
"""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace
from itertools import zip_longest
from pathlib import Path

from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.result import CommandResult
from emulators.commands.run import RunListener, run_with_progress
from emulators.commands.run_request import RunRequest
from emulators.engine.events.recording import RecordingLine
from emulators.engine.events.recording_reader import Recorded
from emulators.engine.kernel.decisions import draw_seed
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.execution.runs.replay import describe_recorded_event
from emulators.execution.runs.stuck_code import on_stuck_code, print_stuck_code
from emulators.execution.runs.validation import validate_config
from emulators.support.base.errors import UNSEEDED_INPUTS
from emulators.support.base.files import temporary_folder
from emulators.support.base.outcomes import BAD, GOOD
from emulators.support.bootstrap.progress import Progress


def check_determinism(request: RunRequest, listener: RunListener) -> CommandResult:
    """Run twice with the same seed, and return a result that passes if the runs are equal."""
    with request.in_course(), on_stuck_code(print_stuck_code):
        config = build_run_config(request)
        prepare_data(config)
        if config.seed is None:
            config = replace(config, seed=draw_seed())
        validate_config(config)
        listener.on_begin(config, None)
        difference = find_nondeterminism(config)
    if not difference:
        summary = "Deterministic: two runs with this seed are the same, event for event"
        return CommandResult(summary, GOOD)
    hint = f"look for {UNSEEDED_INPUTS}"
    return CommandResult("The program is not deterministic", BAD, hint=hint, report=[difference])


def find_nondeterminism(config: RunConfig) -> str:
    """Run twice with the same seed, and describe where the runs differ, or return "" if nowhere."""
    with temporary_folder() as folder:
        first_recording = folder / "first"
        second_recording = folder / "second"
        _record_run(config, first_recording)
        _record_run(config, second_recording)
        with Progress("Comparing the two runs"):
            return describe_first_difference(first_recording, second_recording)


def _record_run(config: RunConfig, path: Path) -> None:
    with capture_output(), prepared(config, quiet=True, record=path) as simulation:
        result = run_with_progress(simulation)
    if result.outcome == "interrupted":
        raise KeyboardInterrupt


def describe_first_difference(first: Path, second: Path) -> str:
    """Describe the first event in which two recordings differ, or return "" if they are equal."""
    with closing(Recorded(first)) as first_run, closing(Recorded(second)) as second_run:
        pairs = zip_longest(first_run.lines(), second_run.lines())
        for number, (first_event, second_event) in enumerate(pairs, start=1):
            if first_event != second_event:
                return (
                    f"Event {number} differs:\n"
                    f"  first run:  {_describe_event(first_event, second_event)}\n"
                    f"  second run: {_describe_event(second_event, first_event)}"
                )
    return ""


def _describe_event(event: RecordingLine | None, counterpart: RecordingLine | None) -> str:
    """Describe an event so that it reads differently from its counterpart in the other run.

    None stands for a run that has already ended.
    """
    if event is None:
        return "nothing"
    text = describe_recorded_event(event)
    if counterpart is not None and text == describe_recorded_event(counterpart):
        decisions = event.c  # the field has this short name in the file format
        text += f", after the decisions {decisions}"
    return text
