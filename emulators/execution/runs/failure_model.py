"""Failure model: the faults that may happen in the runs of an algorithm, and their bounds."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from emulators.engine.scenarios.corners import Corner, draw_mix
from emulators.execution.course.declaration import Assumptions, FaultCount
from emulators.execution.course.roles import devices_with_roles
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.corner_cases import with_mix
from emulators.execution.runs.program import constant_of


@dataclass(frozen=True)
class FailureModel:
    """A configuration, together with the faults that its runs may have and the bounds on them.

    The fields without a description are those of `Assumptions`, worked out for this configuration.
    """

    config: RunConfig
    faults: frozenset[str]
    """The kinds of faults that may happen, such as `"crash"`."""
    victims: tuple[int, ...]
    """The indices of the devices that may crash, be Byzantine or be cut off."""
    most_crashes: int
    most_liars: int
    most_losses: int | None = None
    longest_delay: float | None = None
    longest_outage: float | None = None
    faults_until: float | None = None
    plausible_lies: bool = False
    rank: tuple[int, int] = (0, 0)
    """Orders models by size. A lower rank has fewer devices, or constants that shorten the run."""
    corners: Mapping[str, Corner] = field(default_factory=dict)
    """The edge cases from which each run draws its mix."""
    by_device_count: Mapping[int, FailureModel] = field(default_factory=dict)
    """The model for each number of devices that one of the edge cases needs."""
    liars_keep_turn: bool = False
    cut_clients: bool = False
    capped_back_off: bool = False
    max_bytes: int | None = None
    """The total size of its messages at which a run is given up as too costly."""

    def with_drawn_mix(self, seed: int) -> FailureModel:
        """Draw a mix of edge cases with this seed, and return the model with them applied.

        An edge case may need another number of devices, which changes the bounds on faults too.
        """
        mix = draw_mix(self.corners, seed)
        if not mix:
            return self
        needed_devices = max(self.corners[name].devices or 0 for name in mix)
        # A mix that needs no particular number of devices keeps the size of this model.
        resized_model = self.by_device_count.get(needed_devices, self)
        device_count = resized_model.config.devices
        # `rank` orders models by size. With edge cases, a model counts as larger than without.
        _, workload_rank = self.rank
        return replace(
            self,
            config=with_mix(replace(self.config, devices=device_count), mix, self.corners),
            victims=resized_model.victims,
            most_crashes=resized_model.most_crashes,
            most_liars=resized_model.most_liars,
            rank=(device_count, workload_rank + 1),
            corners={},  # so that no second mix is drawn
        )

    @property
    def is_asynchronous(self) -> bool:
        """Whether nothing bounds delays and speeds, so that each device may have its own clock."""
        if self.config.type != "async" or "delay" not in self.faults:
            return False
        # Delays may be of any length, and there is no time after which they stop.
        return self.longest_delay is None and self.faults_until is None


def build_failure_model(
    config: RunConfig,
    device_class: object,
    faults: frozenset[str],
    requested_victims: Collection[int | str] | None,
    assumes: Assumptions,
) -> FailureModel:
    """Work out what an algorithm's assumptions mean for one configuration.

    `faults` names the kinds of faults that may happen. `requested_victims` are the devices that may
    fail, either as indices or as names of roles. If it is None, the assumptions choose them. Raises
    `UsageError` if no device has such a role.
    """
    victims = _choose_victims(config, device_class, requested_victims, assumes)

    longest_delay = assumes.longest_delay
    if callable(longest_delay):  # it depends on constants of the exercise
        longest_delay = longest_delay(partial(_read_constant, config))
    if longest_delay == 0:
        faults = faults - {"delay"}

    # By default a minority may crash, and fewer than a third may be Byzantine ("liars").
    fewer_than_half = (len(victims) - 1) // 2
    fewer_than_a_third = (len(victims) - 1) // 3
    return FailureModel(
        config=config,
        faults=faults,
        victims=victims,
        most_crashes=_resolve_count(assumes.most_crashes, len(victims), max(1, fewer_than_half)),
        most_liars=_resolve_count(assumes.most_liars, len(victims), fewer_than_a_third),
        most_losses=assumes.most_losses,
        longest_delay=longest_delay,
        longest_outage=assumes.longest_outage,
        faults_until=assumes.faults_until,
        plausible_lies=assumes.plausible_lies,
        liars_keep_turn=assumes.liars_keep_turn,
        cut_clients=assumes.cut_clients,
        capped_back_off=assumes.capped_back_off,
    )


def _choose_victims(
    config: RunConfig,
    device_class: object,
    requested: Collection[int | str] | None,
    assumes: Assumptions,
) -> tuple[int, ...]:
    """Return the sorted indices of the devices that may fail.

    `requested` holds either indices or names of roles. If it is None, the assumptions decide, by a
    function or by a list of roles. If they have neither, all devices may fail.
    """
    candidates: Iterable[int]
    if requested is not None:
        if any(isinstance(victim, str) for victim in requested):
            candidates = devices_with_roles(device_class, config.devices, map(str, requested))
        else:
            candidates = [index for index in requested if not isinstance(index, str)]
    elif callable(assumes.victims):
        candidates = assumes.victims(config.devices, partial(_read_constant, config))
    elif isinstance(assumes.victims, (tuple, list)):
        candidates = devices_with_roles(device_class, config.devices, assumes.victims)
    else:
        candidates = range(config.devices)
    valid_indices = {device for device in candidates if 0 <= device < config.devices}
    return tuple(sorted(valid_indices))


def _read_constant(config: RunConfig, name: str, default: Any) -> Any:
    value = config.settings[name] if name in config.settings else constant_of(config, name)
    return default if value is None else value


def _resolve_count(count: FaultCount | None, victim_count: int, default: int) -> int:
    """Return the value of a declared bound on faults, or `default` if none was declared.

    A bound is either a number, or a function of the number of devices that may fail.
    """
    if count is None:
        return default
    if isinstance(count, int):
        return count
    return count(victim_count)
