"""Models of a search: the faults that an adversary may cause, and the runs it tries them in."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from typing import Any

from emulators.base.usage_error import UsageError, closest_match
from emulators.course.declaration import Assumptions
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import activate_scheduler
from emulators.runs.config import NO_CHECKS, RunConfig
from emulators.runs.edge_cases import eligible_edge_cases
from emulators.runs.failure_model import FailureModel, build_failure_model
from emulators.runs.program import constant_of, default_device_count, load
from emulators.runs.validation import validate_config, validate_options
from emulators.scenarios.fault_kinds import MODEL_FAULTS
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import capture_output

_MOST_SIZES = 6
"""Numbers of devices that are tried, the smallest ones: few mistakes need more devices."""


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

    What is not given comes from the lecture's declaration; `assumed` replace its `Assumptions`.
    The promises are judged unless `config` names checks. Raises `UsageError`.
    """
    declared = config.declared_algorithm
    assumes = (declared.assumes or Assumptions())._replace(**assumed)
    allowed = _known(declared.survives or () if faults is None else faults)
    config = replace(config, checks=resolve_check_names(config))
    kinds = [*(types or (("sync",) if declared.in_rounds else ("async",)))]
    corners = eligible_edge_cases(config, assumes, may_resize=devices is None)
    if devices is None and assumes.devices is None and declared.devices is None:
        fewest = default_device_count(config)
        devices = range(fewest, fewest + (_MOST_SIZES if declared.requires else 3))
    elif devices is None:
        low, high = assumes.devices or declared.devices or (0, 0)
        devices = range(low, high + 1 if assumes.devices else min(high + 1, low + _MOST_SIZES))
    candidates = [
        _limited(replace(config, type=kind, devices=size, settings=settings), assumes)
        for size, settings, kind in product(sorted(devices), _settings(config, assumes), kinds)
    ]
    sizes = {corner.devices for corner in corners.values() if corner.devices}
    models = []
    for place, (run, kind) in enumerate(_runnable(candidates)):
        model, *others = (
            build_failure_model(replace(run, devices=size), kind, allowed, victims, assumes)
            for size in (run.devices, *sizes)
        )
        resized = {other.config.devices: other for other in others}
        models.append(
            replace(model, rank=(run.devices, place), corners=corners, by_device_count=resized)
        )
    return models


def resolve_check_names(config: RunConfig) -> tuple[str, ...]:
    """Return what a run is judged by, one property each: its checks, or else its promises."""
    if not config.checks or config.uses_default_checks:
        return config.promises
    config.chosen_properties(config.checks)
    names = [name.strip() for text in config.checks for name in text.split(",")]
    each = (config.promises if name == "all" else [name] for name in names if name != NO_CHECKS)
    return tuple(dict.fromkeys(name for some in each for name in some)) or (NO_CHECKS,)


def _known(faults: Iterable[str]) -> frozenset[str]:
    for name in (names := [*faults]):
        if name not in MODEL_FAULTS:
            meant = closest_match(name, MODEL_FAULTS)
            hint = f"; did you mean {meant}?" if meant else ""
            raise UsageError(
                f"there is no fault {name!r}; choose from {', '.join(MODEL_FAULTS)}{hint}"
            )
    return frozenset(names)


def _settings(config: RunConfig, assumes: Assumptions) -> list[dict[str, Any]]:
    """Return all combinations of the constants that the program has, and that nobody has set."""
    open_values: Mapping[str, Sequence[Any]] = {
        name: values
        for name, values in assumes.constants.items()
        if name not in config.settings and constant_of(config, name) is not None
    }
    combinations = product(*open_values.values())
    return [{**dict(zip(open_values, row, strict=True)), **config.settings} for row in combinations]


def _limited(config: RunConfig, assumes: Assumptions) -> RunConfig:
    """Return a configuration with the assumed limits, unless it has limits of its own."""
    if (limits := assumes.limits) is None:
        return config
    if config.max_rounds is None and config.max_time is None:
        is_sync = config.type == "sync"
        rounds, time = (limits.rounds, None) if is_sync else (None, limits.time)
        config = replace(config, max_rounds=rounds, max_time=time)
    return replace(config, max_messages=config.max_messages or limits.messages)


def _runnable(configs: Sequence[RunConfig]) -> Iterator[tuple[RunConfig, object]]:
    """Return the configurations that fit, each with its class; raise the reason if none does."""
    if not configs:
        raise UsageError("there is no run: no number of devices was given")
    validate_config(configs[-1])
    program, refusals = ProgramCode(), []
    for config in configs:
        try:
            scheduler = config.create_scheduler(Seeded(0))
            scheduler.attach()
            with capture_output(), activate_scheduler(scheduler):
                kind = load(config, program)[2]
            validate_options(config)
        except UsageError as refusal:
            refusals.append(refusal)
            if not program:  # the file itself cannot be loaded
                raise
        else:
            yield config, kind
    if len(refusals) == len(configs):
        raise refusals[0]
