"""A run in steps: its stepper, from a configuration or a recording, and the recording of it."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.errors import UsageError
from emulators.kernel.decisions import Seeded
from emulators.runs.config import RunConfig, check
from emulators.runs.loaded_run import LoadedRun, with_seed
from emulators.runs.prepared_run import prepared
from emulators.runs.recording_header import config_of
from emulators.runs.recording_reader import following, read_recording
from emulators.simulation.stepping_emulator import Action, SteppingEmulator
from emulators.stdlib.loader import Program, capture_output

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.runs.stepper import Stepper


def in_steps(
    config: RunConfig, *, quiet: bool = True, source_lines: bool = True, to_limit: bool = False
) -> tuple[RunConfig, Stepper]:
    """Return a stepper for a run, and the configuration with its random seed.

    A configuration of a sync or async run is taken as such a run seen step by step. Unless it is
    `quiet`, every message is printed when it is stepped over for the first time. Without
    `source_lines` a violation names no lines of code. With `to_limit` the configured run, but no
    other branch, waits for its limit in a deadlock, as a recording may have it.
    Raises `UsageError` as `prepared` does.
    """
    from emulators.runs.stepper import Stepper

    check(config)
    config, seed = with_seed(config.in_steps())

    def make(
        seed: int, actions: list[Action], observers: list[object], program: Program
    ) -> SteppingEmulator:
        branch = replace(config, seed=seed, actions=tuple(actions), steps=None)
        try:
            loaded = LoadedRun(branch, branch.scheduler(branch.choices(Seeded(seed))), program)
        except UsageError:
            program.clear()  # mended, the file is read again
            raise
        emulator = loaded.emulator(observers, quiet=quiet, source_lines=source_lines)
        assert isinstance(emulator, SteppingEmulator)
        if to_limit and (branch.seed, branch.actions) == (config.seed, config.actions):
            emulator.looks_for_deadlock = False
        return emulator

    return config, Stepper(make, seed, list(config.actions))


def config_of_branch(config: RunConfig, stepper: Stepper) -> RunConfig:
    """Return the configuration that repeats the present branch, as far as it was walked."""
    branch = stepper.branch
    emulator = stepper.emulator
    over = stepper.ended and emulator.stopped_by != "interrupted"
    steps = None if over else emulator.steps
    return replace(config, seed=branch.seed, actions=tuple(branch.actions), steps=steps)


def save_recording(config: RunConfig, stepper: Stepper, path: Path) -> None:
    """Write the present branch, as far as it was walked, as a recording that `--replay` reads."""
    saved = config_of_branch(config, stepper)
    with capture_output(), prepared(saved, quiet=True, record=path) as run:
        run.save()


def open_recording(
    path: Path,
    exercises: Path | None = None,
    *,
    quiet: bool = True,
    checks: tuple[str, ...] = (),
    source_lines: bool = True,
) -> tuple[RunConfig, Stepper]:
    """Return a stepper for a recorded run, at the end of the recording."""
    recorded = read_recording(path, exercises)
    config = following(replace(config_of(recorded.header, exercises), checks=checks), recorded)
    to_limit = recorded.ended == "limit"
    recorded.close()
    with capture_output():
        config, stepper = in_steps(
            config, quiet=quiet, source_lines=source_lines, to_limit=to_limit
        )
        if config.steps is not None:
            stepper.go_to(config.steps)
        else:
            stepper.finish()
    return config, stepper
