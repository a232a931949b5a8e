"""Translates an `ExploreRequest` into the `SearchOptions` that the model checker takes.

This is where the defaults of a search are chosen: whether it proceeds in rounds, and which
properties it checks. The command `explore` and the search from a stepper both use it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from emulators.base import input_limits
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.explore_request import ExploreRequest
from emulators.explore.byzantine_values import with_byzantine_devices
from emulators.explore.counterexample.schedule_notation import parse_schedule
from emulators.explore.promised_checks import with_promised_checks
from emulators.explore.search_options import SearchOptions, split_checks
from emulators.explore.situation import Situation
from emulators.runs.config import DEFAULT_CHECKS, NO_CHECKS, RunConfig
from emulators.runs.validation import validate_config
from emulators.runs.verdict import untouched_parts
from emulators.scenarios.schedule_options import Bounds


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
    options = with_promised_checks(options)
    if situation is None:
        return options
    return replace(options, checks=_merge_checks(situation, options.checks, run_checks))


def _split_all_checks(arguments: Sequence[str]) -> tuple[str, ...]:
    """Return the individual checks in the arguments of ``--check``, each of which may be a list."""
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


def _merge_checks(
    situation: Situation, promises: Sequence[str], run_checks: Sequence[str]
) -> tuple[str, ...]:
    """Return the default checks of a search that continues a run, without duplicates.

    They are the algorithm's `promises`, followed by the properties that `run_checks` name.
    """
    checks = [promise for promise in promises if not situation.config.waives(promise)]
    keywords = (DEFAULT_CHECKS, NO_CHECKS, "all")  # these do not name a property
    checks += [check for check in _split_all_checks(run_checks) if check not in keywords]
    return tuple(dict.fromkeys(checks))
