"""Runs with a mix: the corner cases that a run may draw, and its configuration with some."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from emulators.base.phrases import listed
from emulators.base.usage_error import UsageError, closest_match
from emulators.course.declaration import Assumptions
from emulators.runs.config import RunConfig
from emulators.runs.program import constant_of
from emulators.scenarios.corners import NO_MIX, STANDARD_CORNERS, Corner
from emulators.scenarios.network import Network


def declared_edge_cases(config: RunConfig, assumes: Assumptions | None = None) -> dict[str, Corner]:
    """Return the declared corners, with the constants that the program has and nobody has set."""
    declared = (assumes or config.declared_algorithm.assumes or Assumptions()).corners
    return {
        name: corner._replace(
            constants={
                constant: value
                for constant, value in corner.constants.items()
                if constant not in config.settings and constant_of(config, constant) is not None
            },
            network=dict(corner.network),
        )
        for name, corner in declared.items()
    }


def eligible_edge_cases(
    config: RunConfig, assumes: Assumptions | None = None, may_resize: bool = False
) -> dict[str, Corner]:
    """Return the corners that runs of a configuration may draw: those that overrule no choice."""
    if config.mix:
        return {}
    return {
        name: corner
        for name, corner in declared_edge_cases(config, assumes).items()
        if (corner.devices is None or may_resize) and not (corner.limits and _has_limits(config))
    }


def with_mix(config: RunConfig, mix: Iterable[str], corners: Mapping[str, Corner]) -> RunConfig:
    """Return a configuration with some of these `corners`, but for their numbers of devices."""
    mix = tuple(mix)
    for corner in (corners[name] for name in mix):
        config = replace(config, settings={**config.settings, **corner.constants})
        if corner.network:
            asked = (
                config.network.as_overrides(corner.network) if config.network is not None else {}
            )
            network = Network.parse({**corner.network, **asked}, "a corner case of the workload")
            config = replace(config, network=network)
        if corner.limits:
            config = _with_room(config, corner)
    return replace(config, mix=mix) if mix else config


def without_edge_case(config: RunConfig, name: str) -> RunConfig:
    """Return a configuration without a corner and its constants; one with a network stays."""
    corner = (config.declared_algorithm.assumes or Assumptions()).corners.get(name, Corner())
    if name == NO_MIX or corner.network:
        return config
    own = corner.constants.items()
    settings = dict(setting for setting in config.settings.items() if setting not in own)
    mix = tuple(other for other in config.mix if other != name)
    return replace(config, settings=settings, mix=mix or (NO_MIX,))


def resolve_mix(config: RunConfig, may_resize: bool = False) -> RunConfig:
    """Return a configuration with all that the names of its `mix` mean. Raises `UsageError`."""
    names = dict.fromkeys(name.strip() for text in config.mix for name in text.split(","))
    if {*names} <= {NO_MIX}:
        return config
    corners = dict.fromkeys(STANDARD_CORNERS, Corner()) | declared_edge_cases(config)
    for name in (name for name in names if name not in corners):
        meant = closest_match(name, corners)
        raise UsageError(
            f"--mix {name}: there is no such corner case; choose from {listed(corners)}"
            + (f"; did you mean {meant}?" if meant else "")
        )
    if _has_limits(config):
        corners = {name: corner._replace(limits=None) for name, corner in corners.items()}
    sizes = [size for name in names if (size := corners[name].devices) and may_resize]
    return with_mix(replace(config, devices=max(sizes, default=config.devices)), names, corners)


def undeclared_edge_cases(config: RunConfig) -> list[str]:
    """Return the corners in the mix of a run that its lecture does not declare."""
    declared = (config.declared_algorithm.assumes or Assumptions()).corners
    return [name for name in config.mix if name not in (*declared, NO_MIX)]


def _has_limits(config: RunConfig) -> bool:
    return (config.max_rounds, config.max_time, config.max_messages) != (None, None, None)


def _with_room(config: RunConfig, corner: Corner) -> RunConfig:
    """Return a configuration whose own limits are at least those of a corner."""
    assert corner.limits is not None
    rounds, time, messages = corner.limits
    if rounds and config.limits.rounds:
        config = replace(config, max_rounds=max(rounds, config.max_rounds or 0))
    elif time:
        config = replace(config, max_rounds=None, max_time=max(time, config.max_time or 0))
    if messages:
        config = replace(config, max_messages=max(messages, config.max_messages or 0))
    return config
