"""Creates a `Stepper` from a configuration or a recording, and records the branch that it is on."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.stand_ins.loader import ProgramCode, program_for
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.loaded_run import LoadedRun, ensure_seed
from emulators.execution.runs.prepared_run import prepared
from emulators.execution.runs.recording_header import (
    config_of,
    with_recorded_checks,
    with_recorded_violation,
)
from emulators.execution.runs.recording_reader import (
    raise_if_damaged,
    read_recording,
    with_recorded_decisions,
)
from emulators.execution.runs.validation import validate_config
from emulators.support.base.errors import UsageError
from emulators.support.base.source_locations import display_path

if TYPE_CHECKING:  # What an ordinary run does not need is imported where it is used.
    from emulators.engine.events.recording_reader import Recorded
    from emulators.engine.scenarios.actions import Action
    from emulators.execution.runs.stepping.stepper import SearchResults, Stepper


class OtherProgram(UsageError):
    """Raised if a program does not reproduce a recorded run.

    `problem` is the error message without the advice at its end.
    """

    def __init__(
        self,
        recording: Path,
        file: Path,
        event: int,
        has_story: bool = False,
        cause: str | None = None,
    ) -> None:
        """Say that the program in `file` departs from the recording at the event of this number."""
        self.problem = (
            f"{recording} is not a run of {display_path(str(file))}, "
            f"which does something else from event {event} on"
        )
        if cause:
            self.problem += f" (a possible cause: {cause})"
        if has_story:
            self.problem += " (the command watch plays it without its program)"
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
    from emulators.execution.runs.stepping.stepper import Stepper

    validate_config(config)
    if config.operation_steps is None and not operations:
        config = replace(config, operation_steps=False)
    config, seed = ensure_seed(config.for_stepping())
    search_results: SearchResults = {}

    def build_emulator(
        seed: int, actions: list[Action], observers: list[object], program: ProgramCode
    ) -> SteppingEmulator:
        """Build the emulator for the branch with this seed and these actions."""
        branch_key = (seed, tuple(actions))
        is_original = branch_key == (config.seed, config.actions)
        # A branch that a search has found reports that search's violation.
        finding = search_results.get(branch_key, config.finding)
        branch = replace(config, seed=seed, actions=tuple(actions), steps=None, finding=finding)
        try:
            scheduler = branch.create_scheduler(branch.decision_source(Seeded(seed)))
            loaded = LoadedRun(branch, scheduler, program_for(observers, program))
        except UsageError:
            program.clear()  # Drop the cached code, so that a corrected file is read again.
            raise
        # It prints a `todo` at its step, which explains to the user why a device stops there.
        console = ConsolePrinter(
            messages=not quiet, reports=False, operations=branch.counts_operations
        )
        emulator = loaded.build_emulator(
            observers, quiet=quiet, console=console, source_lines=source_lines
        )
        assert isinstance(emulator, SteppingEmulator)
        emulator.is_altered = not is_original and branch_key not in search_results
        if to_limit and is_original:
            emulator.detects_deadlock = False
        return emulator

    return config, Stepper(build_emulator, seed, list(config.actions), search_results)


def config_with_branch(
    config: RunConfig, stepper: Stepper, actions: Iterable[Action] | None = None
) -> RunConfig:
    """Return a configuration that runs the stepper's current branch to its end.

    If `actions` is given, it replaces the actions of the branch.
    """
    seed = stepper.branch.seed
    actions = tuple(stepper.branch.actions if actions is None else actions)
    # A stored violation (`finding`) is valid only for the run in which it was found.
    is_original = (seed, actions) == (config.seed, config.actions)
    original_finding = config.finding if is_original else None
    finding = stepper.search_results.get((seed, actions), original_finding)
    return replace(config, seed=seed, actions=actions, steps=None, finding=finding)


def config_of_branch(
    config: RunConfig, stepper: Stepper, copy: SteppingEmulator | None = None
) -> RunConfig:
    """Return a configuration that repeats the stepper's branch up to its current step.

    If `copy` is another emulator of the same branch, the step of that emulator counts instead.
    """
    emulator = stepper.emulator if copy is None else copy
    is_complete = emulator.ended and emulator.stopped_by != "interrupted"
    config = config_with_branch(config, stepper)
    if not is_complete:  # Only the whole run shows a stored violation.
        config = replace(config, steps=emulator.steps, finding=None)
    if emulator.has_operations or _has_actions_after_stop(config):
        return config
    # No client has made an operation, so it does not matter whether operations count as steps.
    return replace(config, operation_steps=None)


def _has_actions_after_stop(config: RunConfig) -> bool:
    if config.steps is None:
        return False
    return any(action.step > config.steps for action in config.actions)


def save_recording(config: RunConfig, stepper: Stepper, path: Path) -> None:
    """Record the stepper's branch up to its current step, in a file that `--replay` can read."""
    branch_config = config_of_branch(config, stepper)
    with capture_output(), prepared(branch_config, quiet=True, record=path) as run:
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
    """Replay a recording. Return its configuration, and a stepper at its end with its bookmarks.

    `exercises` is the program's file or folder, and `checks` names the properties to check. The
    other options are those of `in_steps`. Raises `OtherProgram` if the program does not reproduce
    the recorded run, and `UsageError` if the recording cannot be used.
    """
    from emulators.execution.runs.stepping.bookmark_file import read_bookmarks
    from emulators.execution.runs.stepping.bookmarks import Bookmarks

    with contextlib.closing(read_recording(path, exercises)) as recorded:
        bookmarked = read_bookmarks(path)
        header_config = config_of(recorded.header, exercises)
        config = with_recorded_checks(replace(header_config, checks=checks), recorded.header)
        config = with_recorded_decisions(config, recorded)
        config = with_recorded_violation(config, recorded.header)
        config = replace(config, old_rules=config.old_rules.with_keys(bookmarked.old_rule_keys))
        if operations:
            # Counting the operations of clients as steps must not renumber the recorded steps.
            might_renumber_steps = recorded.has_operations or _has_actions_after_stop(config)
            if not might_renumber_steps:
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
        event_number = _find_first_difference(stepper, recorded)
        if event_number is not None:
            stepper.close()
            raise_if_damaged(header_config, recorded)
            file = exercise_file(header_config)
            from emulators.execution.runs.replay import describe_possible_cause

            cause = describe_possible_cause(header_config, recorded)
            raise OtherProgram(recorded.path, file, event_number, bool(bookmarked.story), cause)
    stepper.bookmarks = Bookmarks(bookmarked.bookmarks)
    return config, stepper


def _find_first_difference(stepper: Stepper, recorded: Recorded) -> int | None:
    """Return the number of the first event in which a run departs from its recording, or None."""
    from emulators.execution.runs.replay import Replay, ReplayDivergence

    replay = Replay(recorded)
    with contextlib.suppress(ReplayDivergence):
        for event in stepper.trace:
            replay.on_event(event)
    # Unlike a plain run, a stepped one reports no deadlock that comes after another failure.
    if recorded.has_deadlock and stepper.emulator.diagnostics.has_failed:
        replay.skip_failure_of_run()
    divergence = replay.finish_comparison()
    return replay.matched_events + 1 if divergence else None
