"""Builds the network of a run: the lecture's network, overridden by the run's own scenario."""

from __future__ import annotations

import importlib
from dataclasses import replace

from emulators.engine.scenarios.network import Network, without_timing
from emulators.engine.stand_ins.loader import Loader
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.runs.config import RunConfig
from emulators.support.base.errors import UsageError, describe
from emulators.support.base.old_rules import FIRST_BYZANTINE_MODULE
from emulators.support.base.time_units import DEFAULT_LATENCY
from emulators.support.base.usage_error import format_suggestion


def build_network(config: RunConfig, loader: Loader) -> Network | None:
    """Return the lecture's network with the run's overrides, and its Byzantine classes loaded.

    Raises `UsageError` if such a class cannot be loaded, or if the constants of the exercise give
    an invalid network.
    """
    if config.real_run is not None:
        return config.network  # real processes ignore the lecture's network
    network = _merge_with_lecture_network(config, loader)
    if network is None:
        return None
    if config.has_own_clocks:  # the steps of an attack decide the timing, instead of the network
        untimed = without_timing(network) or Network()
        network = replace(untimed, delay_self=network.delay_self)
    return _load_byzantine_classes(network, loader)


def _merge_with_lecture_network(config: RunConfig, loader: Loader) -> Network | None:
    """Return the lecture's network, overridden by whatever the configuration sets.

    Returns None if neither the lecture nor the configuration has a network.
    """
    lecture = current_course().get(config.lecture, Lecture())
    lecture_table = dict(lecture.network(loader.read_constant)) if lecture.network else {}
    if config.latency != DEFAULT_LATENCY:  # --latency takes precedence
        lecture_table.pop("latency", None)
    if not lecture_table:
        return config.network
    overrides = {} if config.network is None else config.network.as_overrides(lecture_table)
    return Network.restore(lecture_table | overrides, f"the network of {lecture}")


def _load_byzantine_classes(network: Network, loader: Loader) -> Network:
    """Return a network whose Byzantine entries hold classes in place of the names of classes."""
    # An entry's `kind` is the name of a class, a class that is loaded already, or empty for a
    # built-in behavior.
    if not any(isinstance(entry.kind, str) for entry in network.byzantine):
        return network
    entries = []
    for entry in network.byzantine:
        if entry.kind and not isinstance(entry.kind, type):
            entries.append(replace(entry, kind=_load_class(entry.kind, loader)))
        else:
            entries.append(entry)
    return replace(network, byzantine=tuple(entries))


def _load_class(name: str, loader: Loader) -> type:
    """Load the class that ``module:Class`` names, from an exercise file or an installed module."""
    module_name, _, class_name = name.partition(":")
    if module_name == FIRST_BYZANTINE_MODULE:
        module_name = "emulators.network.byzantine"
    try:
        if (loader.folder / f"{module_name}.py").is_file():
            module = loader.load(module_name)
        else:
            module = importlib.import_module(module_name)
    except (Exception, SystemExit) as error:
        raise UsageError(f"[[byzantine]] {name} cannot be loaded: {describe(error)}") from None

    loaded_class = getattr(module, class_name, None)
    if isinstance(loaded_class, type):
        return loaded_class
    class_names = [key for key, value in vars(module).items() if isinstance(value, type)]
    message = f"[[byzantine]] {name}: there is no class {class_name}"
    raise UsageError(message + format_suggestion(class_name, class_names))
