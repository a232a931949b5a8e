"""A run in steps: its stepper, from a configuration or a recording, and the recording of it."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.base.errors import UsageError
from emulators.base.source_locations import display_path
from emulators.events.text_output import ConsolePrinter
from emulators.kernel.decisions import Seeded
from emulators.runs.config import RunConfig, exercise_file
from emulators.runs.loaded_run import LoadedRun, ensure_seed
from emulators.runs.prepared_run import prepared
from emulators.runs.recording_header import config_of, with_recorded_violation
from emulators.runs.recording_reader import (
    raise_if_damaged,
    read_recording,
    with_recorded_decisions,
)
from emulators.runs.validation import validate_config
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import capture_output

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.events.recording_reader import Recorded
    from emulators.runs.stepping.stepper import Stepper
    from emulators.scenarios.actions import Action


class OtherProgram(UsageError):
    """Raised if a program does not make the run of a recording. `problem` is without advice."""

    def __init__(self, recording: Path, file: Path, event: int, has_story: bool = False) -> None:
        self.problem = (
            f"{recording} is not a run of {display_path(str(file))}, which does something else from "
            f"event {event} on"
        ) + " (the command watch plays it without its program)" * has_story
        super().__init__(
            f"{self.problem}: name the recorded program with --exercises DIR or --file FILE"
        )


def in_steps(
    config: RunConfig,
    *,
    quiet: bool = True,
    source_lines: bool = True,
    to_limit: bool = False,
    operations: bool = False,
) -> tuple[RunConfig, Stepper]:
    """Prepare a run for stepping. Return its configuration, with the seed filled in, and a
    `Stepper`.

    With a sync or async configuration, you step through the same run that the configuration
    normally produces. Raises `UsageError` if the configuration is invalid or the program cannot be
    loaded.

    - `quiet=False` prints each message the first time you step over it.
    - `source_lines=False` leaves the lines of code out of violations.
    - `to_limit=True` lets a deadlocked run continue until it reaches its limit, which may be
      necessary to replay a recording. This does not apply to branches that you open.
    - `operations=True` makes each operation of a client a step too, so that the steps have the same
      numbers as in the terminal and the window.
    """
    from emulators.runs.stepping.stepper import Stepper

    validate_config(config)
    if config.operation_steps is None and not operations:
        config = replace(config, operation_steps=False)
    config, seed = ensure_seed(config.for_stepping())

    def make(
        seed: int, actions: list[Action], observers: list[object], program: ProgramCode
    ) -> SteppingEmulator:
        branch = replace(config, seed=seed, actions=tuple(actions), steps=None)
        try:
            loaded = LoadedRun(
                branch, branch.create_scheduler(branch.decision_source(Seeded(seed))), program
            )
        except UsageError:
            program.clear()  # mended, the file is read again
            raise
        console = ConsolePrinter(not quiet, reports=False, operations=branch.counts_operations)
        emulator = loaded.build_emulator(
            observers, quiet=quiet, console=console, source_lines=source_lines
        )
        assert isinstance(emulator, SteppingEmulator)
        emulator.is_altered = (branch.seed, branch.actions) != (config.seed, config.actions)
        if to_limit and not emulator.is_altered:
            emulator.detects_deadlock = False
        return emulator

    return config, Stepper(make, seed, list(config.actions))


def config_of_branch(
    config: RunConfig, stepper: Stepper, copy: SteppingEmulator | None = None
) -> RunConfig:
    """Return the configuration that repeats the present branch, up to where it or a `copy` is."""
    branch = stepper.branch
    emulator = copy or stepper.emulator
    over = emulator.ended and emulator.stopped_by != "interrupted"
    steps = None if over else emulator.steps
    finding = config.finding if over and not emulator.is_altered else None
    actions = tuple(branch.actions)
    config = replace(config, seed=branch.seed, actions=actions, steps=steps, finding=finding)
    is_open = not emulator.has_operations and not _acts_later(config)  # both ways to count agree
    return replace(config, operation_steps=None) if is_open else config


def _acts_later(config: RunConfig) -> bool:
    """Return whether a run has actions beyond the step at which it stops."""
    return config.steps is not None and any(action.step > config.steps for action in config.actions)


def save_recording(config: RunConfig, stepper: Stepper, path: Path) -> None:
    """Write the present branch, as far as it was walked, as a recording that `--replay` reads."""
    saved = config_of_branch(config, stepper)
    with capture_output(), prepared(saved, quiet=True, record=path) as run:
        run.run_and_record()


def open_recording(
    path: Path,
    exercises: Path | None = None,
    *,
    quiet: bool = True,
    checks: tuple[str, ...] = (),
    source_lines: bool = True,
    operations: bool = False,
) -> tuple[RunConfig, Stepper]:
    """Return a stepper for a recorded run, at its end, with its bookmarks; options as `in_steps`.

    Raises `OtherProgram` if the program does not make that run, and `UsageError`.
    """
    from emulators.runs.stepping.bookmark_file import read_bookmarks
    from emulators.runs.stepping.bookmarks import Bookmarks

    with contextlib.closing(read_recording(path, exercises)) as recorded:
        saved = read_bookmarks(path)
        plain = config_of(recorded.header, exercises)
        config = with_recorded_violation(
            with_recorded_decisions(replace(plain, checks=checks), recorded), recorded.header
        )
        if operations and not (recorded.has_operations or _acts_later(config)):
            config = replace(config, operation_steps=True)
        to_limit = recorded.ended == "limit"
        with capture_output():
            config, stepper = in_steps(
                config,
                quiet=quiet,
                source_lines=source_lines,
                to_limit=to_limit,
                operations=operations,
            )
            if config.steps is not None:
                stepper.go_to(config.steps)
            else:
                stepper.finish()
        if (event := _first_difference(stepper, recorded)) is not None:
            stepper.close()
            raise_if_damaged(plain, recorded)
            raise OtherProgram(recorded.path, exercise_file(plain), event, bool(saved.story))
    stepper.bookmarks = Bookmarks(saved.bookmarks)
    return config, stepper


def _first_difference(stepper: Stepper, recorded: Recorded) -> int | None:
    """Return the number of the first event in which a run departs from its recording, or None."""
    from emulators.runs.replay import Replay, ReplayDivergence

    replay = Replay(recorded)
    with contextlib.suppress(ReplayDivergence):
        for event in stepper.trace:
            replay.on_event(event)
    return replay.matched_events + 1 if replay.finish_comparison() else None
