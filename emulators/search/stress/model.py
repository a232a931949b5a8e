"""Builds the failure models of a search: which faults may happen, and in which configurations.

There is one model for each combination of a number of devices, values of the program's constants,
and a type of network.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from typing import Any

from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import activate_scheduler
from emulators.engine.scenarios.fault_kinds import MODEL_FAULTS
from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.declaration import Assumptions
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.execution.runs.corner_cases import eligible_corner_cases
from emulators.execution.runs.failure_model import FailureModel, build_failure_model
from emulators.execution.runs.program import constant_of, default_device_count, load
from emulators.execution.runs.validation import validate_config, validate_options
from emulators.support.base.usage_error import UsageError, format_suggestion

_MAX_DEVICE_COUNTS = 6
"""How many numbers of devices are tried, from the smallest up. Few bugs need many devices."""
_DEFAULT_DEVICE_COUNTS = 3
"""How many are tried if the algorithm has no requirement on its number of devices."""


def models_of(
    config: RunConfig,
    *,
    faults: Iterable[str] | None = None,
    victims: Collection[int] | None = None,
    devices: Iterable[int] | None = None,
    types: Iterable[str] | None = None,
    **assumed: Any,
) -> list[FailureModel]:
    """Return the models in which to attack an algorithm, those with the shortest runs first.

    Omitted arguments come from the lecture's declaration, and further keywords replace fields of
    its `Assumptions`. The algorithm's promises are checked unless `config` names other checks.
    Raises `UsageError` if the arguments are invalid or the program cannot be run.
    """
    algorithm = config.declared_algorithm
    assumptions = (algorithm.assumes or Assumptions())._replace(**assumed)
    if faults is None:
        faults = algorithm.survives or ()
    allowed_faults = _validate_fault_names(faults)
    config = replace(config, checks=resolve_check_names(config))
    if not types:
        types = ["sync" if algorithm.in_rounds else "async"]
    corner_cases = eligible_corner_cases(config, assumptions, may_resize=devices is None)
    if devices is None:
        devices = _default_device_counts(config, assumptions)
    candidates = _candidate_configs(config, assumptions, devices, types)
    corner_case_counts = {case.devices for case in corner_cases.values() if case.devices}

    models = []
    for index, (candidate, device_class) in enumerate(_iter_runnable(candidates)):
        model = build_failure_model(candidate, device_class, allowed_faults, victims, assumptions)
        # Some edge cases need a number of devices of their own, and thus a model of that size.
        models_by_device_count = {
            count: build_failure_model(
                replace(candidate, devices=count),
                device_class,
                allowed_faults,
                victims,
                assumptions,
            )
            for count in corner_case_counts
        }
        rank = (candidate.devices, index)
        models.append(
            replace(model, rank=rank, corners=corner_cases, by_device_count=models_by_device_count)
        )
    return models


def resolve_check_names(config: RunConfig) -> tuple[str, ...]:
    """Return the properties to check in a run, one name each, with ``all`` expanded.

    These are the algorithm's promises, unless the configuration names checks. If all checks are
    switched off, the result is `NO_CHECKS` alone.
    """
    if not config.checks or config.uses_default_checks:
        return config.promises
    config.chosen_properties(config.checks)  # raises if a name is unknown
    names: list[str] = []
    # Each entry may itself be a comma-separated list of names.
    for text in ",".join(config.checks).split(","):
        name = text.strip()
        if name == "all":
            names.extend(config.promises)
        elif name != NO_CHECKS:
            names.append(name)
    if not names:
        return (NO_CHECKS,)
    return tuple(dict.fromkeys(names))


def _validate_fault_names(faults: Iterable[str]) -> frozenset[str]:
    names = list(faults)
    for name in names:
        if name not in MODEL_FAULTS:
            hint = format_suggestion(name, MODEL_FAULTS)
            raise UsageError(
                f"there is no fault {name!r}; choose from {', '.join(MODEL_FAULTS)}{hint}"
            )
    return frozenset(names)


def _default_device_counts(config: RunConfig, assumptions: Assumptions) -> range:
    algorithm = config.declared_algorithm
    if assumptions.devices is not None:
        low, high = assumptions.devices
        return range(low, high + 1)
    if algorithm.devices is not None:
        low, high = algorithm.devices
        return range(low, min(high + 1, low + _MAX_DEVICE_COUNTS))
    low = default_device_count(config)
    if algorithm.requires:  # it may reject some numbers, so more are tried
        return range(low, low + _MAX_DEVICE_COUNTS)
    return range(low, low + _DEFAULT_DEVICE_COUNTS)


def _candidate_configs(
    config: RunConfig, assumptions: Assumptions, devices: Iterable[int], types: Iterable[str]
) -> list[RunConfig]:
    candidates = []
    combinations = product(sorted(devices), _settings_to_try(config, assumptions), types)
    for count, settings, network_type in combinations:
        candidate = replace(config, type=network_type, devices=count, settings=settings)
        candidates.append(_with_assumed_limits(candidate, assumptions))
    return candidates


def _settings_to_try(config: RunConfig, assumptions: Assumptions) -> list[dict[str, Any]]:
    """Return every combination of the assumed values for the program's constants.

    A constant that the user has set keeps its value, and one that the program lacks is ignored.
    """
    choices: Mapping[str, Sequence[Any]] = {
        name: values
        for name, values in assumptions.constants.items()
        if name not in config.settings and constant_of(config, name) is not None
    }
    combinations = []
    for values in product(*choices.values()):
        settings = dict(zip(choices, values, strict=True))
        settings.update(config.settings)
        combinations.append(settings)
    return combinations


def _with_assumed_limits(config: RunConfig, assumptions: Assumptions) -> RunConfig:
    limits = assumptions.limits
    if limits is None:
        return config
    if config.max_rounds is None and config.max_time is None:
        if config.type == "sync":
            config = replace(config, max_rounds=limits.rounds)
        else:
            config = replace(config, max_time=limits.time)
    return replace(config, max_messages=config.max_messages or limits.messages)


def _iter_runnable(configs: Sequence[RunConfig]) -> Iterator[tuple[RunConfig, object]]:
    """Yield each configuration that the program accepts, together with its device class.

    If it accepts none, this raises the `UsageError` of the first one.
    """
    if not configs:
        raise UsageError("there is no run: no number of devices was given")
    validate_config(configs[-1])
    program = ProgramCode()
    errors = []
    for config in configs:
        try:
            scheduler = config.create_scheduler(Seeded(0))
            scheduler.attach()
            with capture_output(), activate_scheduler(scheduler):
                _, _, device_class = load(config, program)
            validate_options(config)
        except UsageError as error:
            errors.append(error)
            if not program:  # nothing was compiled, so no other configuration can load it either
                raise
        else:
            yield config, device_class
    if len(errors) == len(configs):
        raise errors[0]
