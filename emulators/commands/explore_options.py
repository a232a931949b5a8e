"""Translates an `ExploreRequest` into the `SearchOptions` that the model checker takes.

This is where it is decided whether a search proceeds in rounds, which properties it checks, and
where it starts: at the beginning, or in a *situation*, which is a step of a stepper or of a
recording. The command `explore` and the search from a stepper both use it.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.explore_request import ExploreRequest
from emulators.engine.scenarios.schedule_options import Bounds
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import DEFAULT_CHECKS, NO_CHECKS, RunConfig
from emulators.execution.runs.recording_header import config_of
from emulators.execution.runs.recording_reader import read_recording
from emulators.execution.runs.run_in_steps import config_with_branch, open_recording
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.execution.runs.validation import validate_config
from emulators.execution.runs.verdict import untouched_parts
from emulators.search.explore.byzantine_values import with_byzantine_devices
from emulators.search.explore.counterexample.schedule_notation import parse_schedule
from emulators.search.explore.promised_checks import with_promised_checks
from emulators.search.explore.search_options import SearchOptions, split_checks
from emulators.search.explore.situation import Situation
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import Progress


def build_search_options(
    request: ExploreRequest, situation: Situation | None = None, run_checks: Sequence[str] = ()
) -> SearchOptions:
    """Return the options of the search that a request asks for. Raises `UsageError`.

    A `situation` is a step of a run from which to search, and determines the program. `run_checks`
    are the checks of that run. Unless the request says what to look for, the search checks these in
    addition to the properties that the algorithm promises.
    """
    config = (
        build_run_config(request) if situation is None else situation.build_search_config("async")
    )
    checks = _split_all_checks(request.checks)
    if NO_CHECKS in checks:
        config.chosen_properties(checks)  # raises if "none" is combined with a property
    config = replace(config, type=_choose_network_type(request, config, situation), checks=())
    validate_config(config)
    prepare_data(config)
    input_limits.check_limit(
        config.devices, input_limits.MAX_SEARCH_DEVICES, "devices for a search"
    )

    options = _copy_request_options(request, config, checks, situation)
    if checks or request.goals or request.invariants or request.symmetric:
        options.config.chosen_properties(options.run_properties)  # raises for an unknown property
        return options
    return _with_default_checks(options, run_checks)


def _split_all_checks(arguments: Sequence[str]) -> tuple[str, ...]:
    checks: list[str] = []
    for argument in arguments:
        checks.extend(split_checks(argument))
    return tuple(checks)


def _choose_network_type(
    request: ExploreRequest, config: RunConfig, situation: Situation | None
) -> str:
    """Return "sync" for a search in rounds, or "async", unless the request names the type."""
    # Faults and timers are explored only without rounds.
    needs_async = bool(request.faults) or request.timeouts or request.timers is not None
    if situation is not None and not situation.is_in_rounds:
        needs_async = True
    in_rounds = config.declared_algorithm.in_rounds and not needs_async
    if request.schedule is not None:
        in_rounds = bool(parse_schedule(request.schedule).rounds)

    if request.type:
        return request.type
    return "sync" if in_rounds else "async"


def _copy_request_options(
    request: ExploreRequest, config: RunConfig, checks: tuple[str, ...], situation: Situation | None
) -> SearchOptions:
    """Return search options with the request's settings, and without any default checks."""
    earlier_todos = () if situation is None else situation.todos
    return SearchOptions(
        with_byzantine_devices(config, request.byzantine or ()),
        checks=() if NO_CHECKS in checks else checks,
        strategy=request.strategy,
        depth=request.depth,
        states=request.states,
        seconds=request.budget,
        bounds=Bounds(request.entries, request.eager, request.draws),
        faults=request.faults,
        timeouts=request.timeouts,
        jobs=request.jobs,
        invariants=tuple(request.invariants),
        goals=tuple(request.goals),
        prunes=tuple(request.prunes),
        stages=tuple(request.stages),
        symmetric=tuple(request.symmetric or ()),
        victims=tuple(request.victims or ()),
        usual_delays=request.type is None and not request.timeouts,
        situation=situation,
        timers=request.timers,
        minds_addresses=True,
        todos=earlier_todos or tuple(untouched_parts(config)),
    )


def _with_default_checks(options: SearchOptions, run_checks: Sequence[str]) -> SearchOptions:
    """Add the algorithm's promises and, if a run is continued, the properties that it checks."""
    options = with_promised_checks(options)
    if options.situation is None:
        return options
    checks = [promise for promise in options.checks if not options.situation.config.waives(promise)]
    keywords = (DEFAULT_CHECKS, NO_CHECKS, "all")  # these do not name a property
    checks += [check for check in _split_all_checks(run_checks) if check not in keywords]
    return replace(options, checks=tuple(dict.fromkeys(checks)))


# -- situations


def get_current_situation(config: RunConfig, stepper: Stepper) -> Situation:
    """Return the situation at the current step of a stepper. Raises `UsageError` at its end."""
    if stepper.ended:
        raise UsageError("the run is over; go back before you search")
    branch = config_with_branch(config, stepper, stepper.actions_leading_here())
    situation = Situation.at_step(branch, stepper.position)
    return replace(situation, todos=tuple(stepper.emulator.todos))


def load_recorded_situation(
    request: ExploreRequest, recording: Path, step: int | None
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
        # The terminal and the window open it in the same way, so its steps have the same numbers.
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
