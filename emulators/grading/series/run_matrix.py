"""Works out the runs of a case: their sizes, seeds, network types, scenarios and corner cases."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from itertools import cycle, islice, product
from typing import Any

from emulators.runs.config import RunConfig
from emulators.runs.corner_cases import eligible_corner_cases, with_mix
from emulators.scenarios.corners import draw_mix
from emulators.scenarios.network import Network

Hostile = Mapping[str, Any] | Callable[[int, int], Mapping[str, Any]]
"""What a scenario says, or a function of the number of devices and the seed that returns it."""


def combinations(
    sizes: Sequence[int], seeds: range, types: Sequence[str], in_turns: bool
) -> list[tuple[int, int, str]]:
    """Return the size, seed and network type of each run, the smallest first.

    With `in_turns`, each seed gets only one run, with the next pair of size and network type.
    """
    if not in_turns:
        return [(size, seed, kind) for size in sizes for seed in seeds for kind in types]
    turns = islice(cycle(product(sizes, types)), seeds.start - 1, None)
    return sorted((size, seed, kind) for seed, (size, kind) in zip(seeds, turns, strict=False))


def with_drawn_mixes(configs: Sequence[RunConfig], case_name: str) -> list[RunConfig]:
    """Give each run a mix of corner cases, except for the first, which stays plain."""
    corner_cases = eligible_corner_cases(configs[0])
    mixed = [configs[0]]
    for config in configs[1:]:
        mix = draw_mix(corner_cases, (case_name, config.type, config.devices, config.seed))
        mixed.append(with_mix(config, mix, corner_cases))
    return mixed


def network_for(scenario: Hostile | None, devices: int, seed: int) -> Network | None:
    """Return the network of one run, from the scenario that a case has asked for."""
    if scenario is None:
        return None
    if callable(scenario):
        scenario = scenario(devices, seed)
    return Network.parse(scenario, "a case of the suite")
