"""Applies the `limits` of a test case to its runs.

A suite states its budget for rounds, time and messages once, as a `Limits`, and passes it both to
ordinary runs and to those against the adversary. Because a correct program needs more messages in a
larger network, the budget may also be a function of the number of devices.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.model import models_of
from emulators.support.base.time_units import Limits

Budget = Limits | Callable[[int], Limits]
"""The limits of all runs, or a function that returns them for a number of devices."""


def build_limit_options(budget: Budget | None, devices: int) -> dict[str, Any]:
    """Return the fields of `RunConfig` that a budget sets in a run with this many devices."""
    if budget is None:
        return {}
    limits = budget(devices) if callable(budget) else budget
    options = {
        "max_rounds": limits.rounds,
        "max_time": limits.time,
        "max_messages": limits.messages,
    }
    return {name: limit for name, limit in options.items() if limit is not None}


def has_duration_limit(budget: Budget | None, options: Mapping[str, Any], devices: int) -> bool:
    """Return whether a budget or some fields of `RunConfig` say how long a run may last."""
    all_options = {**build_limit_options(budget, devices), **options}
    return "max_rounds" in all_options or "max_time" in all_options


def build_limited_models(config: RunConfig, **bounds: Any) -> list[FailureModel]:
    """Return the failure models for `bounds`, in which `limits` may depend on the network's size.

    Raises `UsageError` if the bounds are invalid or the program cannot be run.
    """
    budget = bounds.get("limits")
    if not callable(budget):
        return models_of(config, **bounds)
    bounds["limits"] = None
    return [_limit_model(model, budget) for model in models_of(config, **bounds)]


def _limit_model(model: FailureModel, budget: Callable[[int], Limits]) -> FailureModel:
    """Return a failure model whose runs have the limits for its largest number of devices."""
    # An edge case may enlarge the network, and its runs get the limits of this model.
    devices = max([model.config.devices, *model.by_device_count])
    limits = budget(devices)
    # The adversary counts either rounds or seconds, as it does with constant limits.
    if model.config.type == "sync":
        limits = limits._replace(time=None)
    else:
        limits = limits._replace(rounds=None)
    return replace(model, config=replace(model.config, **build_limit_options(limits, devices)))
