"""The network of a run: that of its lecture, changed by its options."""

from __future__ import annotations

import importlib
from dataclasses import replace
from typing import Any

from emulators.base.errors import UsageError, describe
from emulators.base.usage_error import closest_match
from emulators.course.catalog import current_course
from emulators.course.declaration import Lecture
from emulators.kernel.time_units import DEFAULT_LATENCY
from emulators.runs.config import RunConfig
from emulators.scenarios.network import Network, without_timing
from emulators.stand_ins.loader import Loader


def build_network(config: RunConfig, loader: Loader) -> Network | None:
    """Return the network of a run: that of the lecture, changed by the options of the run.

    The classes that it names for byzantine devices are loaded; raises `UsageError` for one that
    cannot be, and for constants of the exercise that make no network.
    """
    if config.real_run is not None:
        return config.network  # a real one has nothing that was not asked for
    network = _over_that_of_the_lecture(config, loader)
    if network is not None and config.has_own_clocks:
        network = replace(without_timing(network) or Network(), delay_self=network.delay_self)
    if network is None or not any(isinstance(one.kind, str) for one in network.byzantine):
        return network
    named = tuple(
        replace(one, kind=_class_named(one.kind, loader) if one.kind else one.kind)
        for one in network.byzantine
    )
    return replace(network, byzantine=named)


def _over_that_of_the_lecture(config: RunConfig, loader: Loader) -> Network | None:
    def constant(name: str, default: Any) -> Any:
        found = (vars(module)[name] for module in loader.modules() if name in vars(module))
        return next(found, default)

    lecture = current_course().get(config.lecture, Lecture())
    own = dict(lecture.network(constant)) if lecture.network else {}
    if config.latency != DEFAULT_LATENCY:  # the one of the command line
        own.pop("latency", None)
    if not own:
        return config.network
    asked = {} if config.network is None else config.network.as_overrides(own)
    return Network.parse({**own, **asked}, f"the network of {lecture}")


def _class_named(name: Any, loader: Loader) -> Any:
    """Load the class that ``module:Class`` names, from an exercise file or an installed module."""
    if isinstance(name, type):
        return name
    module_name, _, class_name = name.partition(":")
    try:
        if (loader.folder / f"{module_name}.py").is_file():
            module = loader.load(module_name)
        else:
            module = importlib.import_module(module_name)
    except (Exception, SystemExit) as error:
        raise UsageError(f"[[byzantine]] {name} cannot be loaded: {describe(error)}") from None
    kind = getattr(module, class_name, None)
    if not isinstance(kind, type):
        classes = [known for known, value in vars(module).items() if isinstance(value, type)]
        hint = closest_match(class_name, classes)
        raise UsageError(
            f"[[byzantine]] {name}: there is no class {class_name}"
            + (f"; did you mean {hint}?" if hint else "")
        )
    return kind
