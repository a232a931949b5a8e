"""Works out the runs of a case: their sizes, seeds, network types, scenarios and edge cases.

`Submission.runs` takes three steps. `iter_combinations` says which runs there are, `build_configs`
configures each of them, and `apply_mix` or `apply_random_mixes` adds the edge cases.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from typing import Any

from emulators.engine.scenarios.corners import draw_mix
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.corner_cases import eligible_corner_cases, resolve_mix, with_mix
from emulators.execution.runs.validation import validate_options
from emulators.teaching.grading.series.run_limits import Budget, build_limit_options
from emulators.teaching.grading.student_program import StudentProgram

ScenarioSource = Mapping[str, Any] | Callable[[int, int], Mapping[str, Any]]
"""A scenario as a dictionary, or a function of the number of devices and the seed that has one."""
DecisionSource = Callable[[int, int], Iterable[float]]
"""A function of the number of devices and the seed that returns a run's first random numbers."""


def iter_combinations(
    sizes: Sequence[int], seeds: range, types: Sequence[str], in_turns: bool
) -> Iterator[tuple[int, int, str]]:
    """Yield the number of devices, the seed and the network type of each run, the smallest first.

    The `sizes` must be ascending. With `in_turns`, each seed gets only one run, with the next pair
    of size and type.
    """
    if not in_turns:
        yield from product(sizes, seeds, types)
        return
    shapes = list(product(sizes, types))
    if not shapes:
        return
    combinations = []
    for seed in seeds:
        devices, network_type = shapes[(seed - 1) % len(shapes)]
        combinations.append((devices, seed, network_type))
    yield from sorted(combinations)


def build_configs(
    program: StudentProgram,
    algorithm: str,
    combinations: Iterable[tuple[int, int, str]],
    *,
    limits: Budget | None,
    network: ScenarioSource | None,
    decisions: DecisionSource | None,
    options: Mapping[str, Any],
) -> list[RunConfig]:
    """Return the configuration of a published algorithm for each of the `combinations`.

    `Submission.runs` explains the keyword arguments. Raises `ValueError` if there is no run,
    `UsageError` if the options are invalid, and `NotPassed` if the program cannot run the
    algorithm.
    """
    class_name = program.name_of(algorithm)
    template = program.template_name
    configs = []
    for devices, seed, network_type in combinations:
        run_network = build_network(network, devices, seed)
        run_decisions = tuple(decisions(devices, seed)) if decisions else ()
        run_options = build_limit_options(limits, devices)
        run_options.update(options)  # An option such as `max_time` overrides the limits.
        config = RunConfig(
            program.lecture,
            class_name,
            network_type,
            devices,
            seed,
            program.folder,
            network=run_network,
            decisions=run_decisions,
            stands_for="" if class_name == algorithm else algorithm,
            template=template,
            **run_options,
        )
        configs.append(config)
    _validate_configs(configs)
    program.require_runnable(configs[0])
    return configs


def _validate_configs(configs: Sequence[RunConfig]) -> None:
    if not configs:
        raise ValueError("there is no run: devices, seeds or types is empty")
    for config in configs:
        if config.network is not None:
            config.network.validate_times(config.starts_in_rounds)
    config_of_each_shape = {(config.type, config.devices): config for config in configs}
    for config in config_of_each_shape.values():
        validate_options(config)


def build_network(scenario: ScenarioSource | None, devices: int, seed: int) -> Network | None:
    """Return the network of one run, from the scenario that a case has asked for."""
    if scenario is None:
        return None
    description = scenario(devices, seed) if callable(scenario) else scenario
    return Network.parse(description, "a case of the suite")


def apply_mix(configs: Sequence[RunConfig], mix: Sequence[str]) -> list[RunConfig]:
    """Return the runs, all with the edge cases that `mix` names."""
    return [resolve_mix(replace(config, mix=tuple(mix))) for config in configs]


def apply_random_mixes(configs: Sequence[RunConfig], case_name: str) -> list[RunConfig]:
    """Return the runs, each with its own mix of edge cases. The first run gets none.

    The mix depends only on the name of the case and on the run, so it is the same every time.
    """
    first, *others = configs
    corner_cases = eligible_corner_cases(first)
    mixed_configs = [first]
    for config in others:
        mix = draw_mix(corner_cases, (case_name, config.type, config.devices, config.seed))
        mixed_configs.append(with_mix(config, mix, corner_cases))
    return mixed_configs
