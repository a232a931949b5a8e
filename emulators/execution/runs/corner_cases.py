"""Applies edge cases of the workload, such as a long backlog, to the configuration of a run.

A lecture declares each edge case as a `Corner`, and those that one run has are its *mix*. An
edge case may change constants, the network, the limits and the number of devices, but it never
overrides what the user or a test case has chosen.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from emulators.engine.scenarios.corners import NO_MIX, STANDARD_CORNERS, Corner
from emulators.engine.scenarios.network import Network
from emulators.execution.course.declaration import Assumptions
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.program import constant_of
from emulators.support.base.phrases import listed
from emulators.support.base.time_units import Limits
from emulators.support.base.usage_error import UsageError, format_suggestion


def declared_corner_cases(
    config: RunConfig, assumes: Assumptions | None = None
) -> dict[str, Corner]:
    """Return the edge cases in `assumes`, or by default those that the lecture declares.

    Each keeps only the constants that the program defines and that `config` has not set.
    """
    if assumes is None:
        assumes = _declared_assumptions(config)
    corner_cases = {}
    for name, corner in assumes.corners.items():
        constants = {
            constant: value
            for constant, value in corner.constants.items()
            if constant not in config.settings and constant_of(config, constant) is not None
        }
        corner_cases[name] = corner._replace(constants=constants, network=dict(corner.network))
    return corner_cases


def eligible_corner_cases(
    config: RunConfig, assumes: Assumptions | None = None, may_resize: bool = False
) -> dict[str, Corner]:
    """Return the edge cases that a run may draw: those that override no choice of the user.

    `may_resize` says whether an edge case may change the number of devices. A configuration that
    has a mix already draws none.
    """
    if config.mix:
        return {}
    eligible = {}
    for name, corner in declared_corner_cases(config, assumes).items():
        overrides_devices = corner.devices is not None and not may_resize
        overrides_limits = corner.limits is not None and _has_explicit_limits(config)
        if not overrides_devices and not overrides_limits:
            eligible[name] = corner
    return eligible


def with_mix(config: RunConfig, mix: Iterable[str], corners: Mapping[str, Corner]) -> RunConfig:
    """Return a configuration with the constants, network and limits of the edge cases in `mix`.

    `corners` maps names to edge cases. Setting the number of devices is left to the caller.
    """
    names = tuple(mix)
    if not names:
        return config
    for name in names:
        corner = corners[name]
        config = replace(config, settings={**config.settings, **corner.constants})
        if corner.network:
            config = _with_network_defaults(config, corner.network)
        if corner.limits is not None:
            config = _with_limits_at_least(config, corner.limits)
    return replace(config, mix=names)


def without_corner_case(config: RunConfig, name: str) -> RunConfig:
    """Return a configuration without one edge case and the constants that it has set.

    The configuration is returned unchanged if the edge case changes the network, or if `name` is
    `NO_MIX`, the marker for a run without any edge cases.
    """
    corner = _declared_assumptions(config).corners.get(name, Corner())
    if name == NO_MIX or corner.network:
        return config
    settings = {
        constant: value
        for constant, value in config.settings.items()
        if (constant, value) not in corner.constants.items()
    }
    remaining = tuple(other for other in config.mix if other != name)
    # With an empty `mix`, the run would draw new edge cases at random.
    return replace(config, settings=settings, mix=remaining or (NO_MIX,))


def resolve_mix(config: RunConfig, may_resize: bool = False) -> RunConfig:
    """Return a configuration to which the edge cases named by ``--mix`` have been applied.

    They change the number of devices only if `may_resize`. Raises `UsageError` for an unknown name.
    """
    all_names = [name.strip() for argument in config.mix for name in argument.split(",")]
    names = list(dict.fromkeys(all_names))  # without duplicates, in order
    if not names or names == [NO_MIX]:
        return config

    # A standard edge case is valid in any run. Unless the lecture declares it, it sets nothing.
    corners = dict.fromkeys(STANDARD_CORNERS, Corner()) | declared_corner_cases(config)
    for name in names:
        if name not in corners:
            message = f"--mix {name}: there is no such edge case; choose from {listed(corners)}"
            raise UsageError(message + format_suggestion(name, corners))
    if _has_explicit_limits(config):  # the user's limits take precedence
        corners = {name: corner._replace(limits=None) for name, corner in corners.items()}
    if may_resize:
        needed_devices = max(corners[name].devices or 0 for name in names)
        if needed_devices:
            config = replace(config, devices=needed_devices)
    return with_mix(config, names, corners)


def undeclared_corner_cases(config: RunConfig) -> list[str]:
    """Return the edge cases that a run asks for, but that its lecture does not declare.

    ``--mix`` accepts a standard edge case for any algorithm, so these may have no effect.
    """
    requested = [name for name in config.mix if name != NO_MIX]  # `NO_MIX` means "no edge cases".
    declared = _declared_assumptions(config).corners
    return [name for name in requested if name not in declared]


def _declared_assumptions(config: RunConfig) -> Assumptions:
    return config.declared_algorithm.assumes or Assumptions()


def _has_explicit_limits(config: RunConfig) -> bool:
    limits = (config.max_rounds, config.max_time, config.max_messages)
    return any(limit is not None for limit in limits)


def _with_network_defaults(config: RunConfig, defaults: Mapping[str, Any]) -> RunConfig:
    """Return a configuration whose network has the scenario keys in `defaults`.

    A key that the configuration's own network has set keeps its value.
    """
    table = dict(defaults)
    if config.network is not None:
        table.update(config.network.as_overrides(defaults))
    return replace(config, network=Network.restore(table, "an edge case of the workload"))


def _with_limits_at_least(config: RunConfig, needed: Limits) -> RunConfig:
    """Return a configuration whose explicit limits are at least those that an edge case needs.

    A limit that is not set in `needed` makes no demand.
    """
    # The length of a run is limited in rounds if it has such a limit, and otherwise in time.
    if needed.rounds and config.limits.rounds:
        config = replace(config, max_rounds=max(needed.rounds, config.max_rounds or 0))
    elif needed.time:
        config = replace(config, max_rounds=None, max_time=max(needed.time, config.max_time or 0))
    if needed.messages:
        config = replace(config, max_messages=max(needed.messages, config.max_messages or 0))
    return config
