"""Check of determinism: two runs with the same seed are compared, event for event."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from itertools import zip_longest
from pathlib import Path

from emulators.base.files import temporary_folder
from emulators.base.outcomes import BAD, GOOD
from emulators.bootstrap.progress import Progress
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.result import CommandResult
from emulators.commands.run import RunListener, go
from emulators.commands.run_request import RunRequest
from emulators.events.recording import RecordingLine
from emulators.events.recording_reader import Recorded
from emulators.kernel.decisions import draw_seed
from emulators.runs.config import RunConfig
from emulators.runs.prepared_run import prepared
from emulators.runs.replay import describe_recorded_event
from emulators.runs.stuck_code import on_stuck_code, print_stuck_code
from emulators.runs.validation import validate_config
from emulators.stand_ins.output_capture import capture_output


def check_determinism(request: RunRequest, listener: RunListener) -> CommandResult:
    """Run twice with the same seed, and return whether both runs are equal."""
    with request.in_course(), on_stuck_code(print_stuck_code):
        config = build_run_config(request)
        prepare_data(config)
        if config.seed is None:
            config = replace(config, seed=draw_seed())
        validate_config(config)
        listener.on_begin(config, None)
        found = first_difference(config)
    if not found:
        text = "Deterministic: two runs with this seed are the same, event for event"
        return CommandResult(text, GOOD)
    hint = (
        "look for a dependence on the order of a set of objects, id(), os.urandom or a real clock"
    )
    return CommandResult("The program is not deterministic", BAD, hint=hint, report=[found])


def first_difference(config: RunConfig) -> str:
    """Run twice with the same seed; return in words where the runs differ, or an empty text."""
    with temporary_folder() as folder:
        first, second = folder / "first", folder / "second"
        _record(config, first)
        _record(config, second)
        with Progress("Comparing the two runs"):
            return difference(first, second)


def _record(config: RunConfig, path: Path) -> None:
    with (
        capture_output(),
        prepared(config, quiet=True, record=path) as made,
    ):
        result = go(made)
    if result.ended == "interrupted":
        raise KeyboardInterrupt


def difference(first: Path, second: Path) -> str:
    """Return in words the first event that differs in two recordings, or an empty text."""
    with contextlib.closing(Recorded(first)) as run, contextlib.closing(Recorded(second)) as again:
        for number, (one, other) in enumerate(zip_longest(run.lines(), again.lines()), start=1):
            if one != other:
                return (
                    f"Event {number} differs:\n"
                    f"  first run:  {_said(one, other)}\n"
                    f"  second run: {_said(other, one)}"
                )
    return ""


def _said(line: RecordingLine | None, other: RecordingLine | None) -> str:
    if line is None:
        return "nothing"
    text = describe_recorded_event(line)
    if other is not None and text == describe_recorded_event(other):
        text += f", after the decisions {line.c}"
    return text
