"""Failure model: the faults that may happen in the runs of an algorithm, and their bounds."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from emulators.course.declaration import Assumptions, FaultCount
from emulators.course.roles import devices_with_roles
from emulators.runs.config import RunConfig
from emulators.runs.edge_cases import with_mix
from emulators.runs.program import constant_of
from emulators.scenarios.corners import Corner, draw_mix


@dataclass(frozen=True)
class FailureModel:
    """A configuration, with the `faults` that may happen in its runs and their bounds.

    The bounds are those of `Assumptions`, worked out for this number of devices. A model with a
    lower `rank` has fewer devices, or constants that make shorter runs. Each run draws its mix of
    the `corners`; `by_device_count` has the model for each number of devices that one of them asks for.
    """

    config: RunConfig
    faults: frozenset[str]
    victims: tuple[int, ...]
    most_crashes: int
    most_liars: int
    most_losses: int | None = None
    longest_delay: float | None = None
    longest_outage: float | None = None
    faults_until: float | None = None
    plausible_lies: bool = False
    rank: tuple[int, int] = (0, 0)
    corners: Mapping[str, Corner] = field(default_factory=dict)
    by_device_count: Mapping[int, FailureModel] = field(default_factory=dict)
    liars_keep_turn: bool = False
    cut_clients: bool = False
    capped_back_off: bool = False

    def with_drawn_mix(self, seed: int) -> FailureModel:
        """Return the model of the run with a seed: its configuration has the mix of that run."""
        if not (mix := draw_mix(self.corners, seed)):
            return self
        size = self.by_device_count.get(max(self.corners[name].devices or 0 for name in mix), self)
        return replace(
            self,
            config=with_mix(replace(self.config, devices=size.config.devices), mix, self.corners),
            victims=size.victims,
            most_crashes=size.most_crashes,
            most_liars=size.most_liars,
            rank=(size.config.devices, self.rank[1] + 1),
            corners={},
        )

    @property
    def is_asynchronous(self) -> bool:
        """Whether nothing bounds delays and speeds, so that each device may have its own clock."""
        is_unbounded = self.longest_delay is None and self.faults_until is None
        return "delay" in self.faults and is_unbounded and self.config.type == "async"


def build_failure_model(
    config: RunConfig,
    kind: object,
    faults: frozenset[str],
    named: Collection[int] | None,
    assumes: Assumptions,
) -> FailureModel:
    """Return the model of a run whose devices are of a `kind`, with victims that are `named`.

    Raises `UsageError` if no device has the role of the victims.
    """

    def constant(name: str, default: Any) -> Any:
        found = config.settings[name] if name in config.settings else constant_of(config, name)
        return default if found is None else found

    if named is None and callable(assumes.victims):
        named = [*assumes.victims(config.devices, constant)]
    elif named is None:
        named = range(config.devices)
        if isinstance(assumes.victims, (tuple, list)):
            named = devices_with_roles(kind, config.devices, assumes.victims)
    elif any(isinstance(name, str) for name in named):
        named = devices_with_roles(kind, config.devices, map(str, named))
    victims = tuple(sorted({device for device in named if 0 <= device < config.devices}))

    def counted(count: FaultCount | None, usual: int) -> int:
        return usual if count is None else count if isinstance(count, int) else count(len(victims))

    bound = assumes.longest_delay
    longest_delay = bound(constant) if callable(bound) else bound
    return FailureModel(
        config,
        faults - {"delay"} if longest_delay == 0 else faults,
        victims,
        counted(assumes.most_crashes, max(1, (len(victims) - 1) // 2)),
        counted(assumes.most_liars, (len(victims) - 1) // 3),
        assumes.most_losses,
        longest_delay,
        assumes.longest_outage,
        assumes.faults_until,
        assumes.plausible_lies,
        liars_keep_turn=assumes.liars_keep_turn,
        cut_clients=assumes.cut_clients,
        capped_back_off=assumes.capped_back_off,
    )
