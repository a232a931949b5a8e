"""The plan of a sweep: a point for each combination of the values in its request."""

from __future__ import annotations

import contextlib
import io
import math
import sys
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from types import ModuleType
from typing import Any

from emulators.base import input_limits
from emulators.base.usage_error import UsageError, closest_match, warn
from emulators.bootstrap.file_locations import command
from emulators.bootstrap.progress import Progress
from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.sweep_request import Choice, PointRequest, SweepRequest
from emulators.experiments.measures import BUILTIN_MEASURES, MESSAGES_PER_ENTRY, ROUNDS, TIME
from emulators.experiments.plan import (
    DEVICES,
    PROGRAM_OPTIONS,
    ExperimentPlan,
    SweepPoint,
    distinct,
    first_point_per_program,
)
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import activate_scheduler
from emulators.options import values as option_values
from emulators.options.value_lists import expand_range, is_list_of_numbers
from emulators.options.values import BadValue
from emulators.properties.property_files import parse_reference
from emulators.runs.config import NO_CHECKS, RunConfig
from emulators.runs.load_errors import Misfit, UnknownAlgorithm
from emulators.runs.program import constant_of, load
from emulators.runs.validation import validate_config
from emulators.stand_ins.output_capture import capture_output

Axes = Sequence[Sequence[Choice]]
"""The values of each option."""


def plan_sweep(request: SweepRequest, is_playable: bool = True) -> ExperimentPlan:
    """Return the plan of a sweep whose runs can all begin. Raises `UsageError`."""
    maker = _Points(request.checks)
    axes: Axes = request.axes
    with _warning_once():
        first = maker.point([axis[0] for axis in axes]).config
        axes = [*axes, *_constants(request.settings, first, {axis[0].name for axis in axes})]
        count = math.prod(map(len, axes))
        input_limits.check_limit(
            min(count, 10**100), input_limits.MAX_SWEEP_ROWS, "rows in the table"
        )
        sizes = (choice.value for axis in axes for choice in axis if choice.name == DEVICES)
        input_limits.check_limit(max(sizes, default=0), input_limits.MAX_DEVICES, "devices")
        with Progress("Preparing", count, "rows") as progress:
            points = maker.all(axes, progress)
    measures = request.measures or _usual_measures(points, maker.modules)
    configs = [point.config for point in first_point_per_program(points).values()]
    own = {
        name: read for config in configs for name, read in config.declared_lecture.measures.items()
    }
    names = [*dict.fromkeys(map(str.strip, measures))]
    checks = _properties_among([name for name in names if name not in own], configs)
    measures = [name for name in names if name not in checks]
    points = [_as_measured(point, measures, checks) for point in points]
    if is_playable:
        points = [point._replace(command=command(*point.arguments)) for point in points]
    for point in {
        repr((point.config.lecture, point.config.settings)): point for point in points
    }.values():
        prepare_data(point.config)
    seed = 1 if request.seed is None else request.seed
    plan = ExperimentPlan(points, range(seed, seed + request.seeds), measures, own)
    return replace(plan, requested_axis=_axis(request.by, plan))


class _Points:
    """Makes points, and loads the program of each. `modules` has one for each lecture."""

    def __init__(self, checks: Sequence[str]) -> None:
        self._checks = checks
        self.modules: dict[int, ModuleType] = {}

    def point(self, choices: Sequence[Choice]) -> SweepPoint:
        """Return the point of some choices, with the number of devices in any case."""
        request = PointRequest.of(choices, self._checks)
        config = build_run_config(request)
        if config.type in ("stepping", "process", "zeromq"):
            raise UsageError("a sweep runs unattended in the simulator: use --type sync or async")
        devices = Choice(DEVICES, config.devices, ("--devices", str(config.devices)))
        given = [choice for choice in choices if choice.option != "settings"]
        choices = [*given, devices, *choices[len(given) :]]
        values = {choice.name: choice.value for choice in choices}
        declared = config.declared_algorithm
        figures = declared.published or (lambda *_: {})
        published = figures(config.devices, config.limits.rounds, config.settings)
        words = {choice.name: choice.words for choice in choices}
        return SweepPoint(
            config, values, words, declared, published, run_options=request.given_options()
        )

    def all(self, axes: Axes, progress: Progress) -> list[SweepPoint]:
        """Return the points of all combinations that can run; warn of the others."""
        points: list[SweepPoint] = []
        misfits: defaultdict[str, dict[int, Misfit]] = defaultdict(dict)
        unknown: dict[str, UnknownAlgorithm] = {}
        for point in map(self.point, product(*axes)):
            try:
                self._load(point.config)
                points.append(point)
            except Misfit as misfit:
                misfits[misfit.requirement][point.config.devices] = misfit
            except UnknownAlgorithm as error:  # another of the lectures or files may have it
                unknown.setdefault(point.config.algorithm, error)
            progress.update()
        for name in unknown.keys() - {point.config.algorithm for point in points}:
            raise unknown[name]
        for need, by_size in misfits.items():
            if not points:
                raise next(iter(by_size.values()))
            sizes = [*map(str, by_size)]
            sizes[5:-1] = ["…"] * (len(sizes) > 6)
            warn(f"{need}, so these numbers of devices are left out: {', '.join(sizes)}")
        return points

    def _load(self, config: RunConfig) -> None:
        validate_config(config)
        with capture_output(), activate_scheduler(config.create_scheduler(Seeded(0))):
            _, module, _ = load(config)
        self.modules.setdefault(config.lecture, module)


@contextlib.contextmanager
def _warning_once() -> Iterator[None]:
    """Context manager: print each warning once, and none if there is an error."""
    with contextlib.redirect_stderr(io.StringIO()) as warnings:
        yield
    for line in dict.fromkeys(warnings.getvalue().splitlines()):
        print(line, file=sys.stderr)


def _constants(
    settings: Mapping[str, Any] | Sequence[str], config: RunConfig, taken: set[str]
) -> Axes:
    """Return the values of each constant. Of several texts for one, the last counts."""
    if isinstance(settings, Mapping):
        listed = {name: _values_of_constant(given) for name, given in settings.items()}
    else:
        listed = dict(_typed_constant(text, config) for text in option_values.ensure_list(settings))
    axes = []
    for name, values in listed.items():
        if not values:
            raise UsageError(f"the constant {name} has no values")
        label = f"set {name}" if name in (*taken, *PROGRAM_OPTIONS, DEVICES, "load") else name
        axes.append(
            [
                Choice(label, value, ("--set", f"{name}={value!r}"), "settings", (name, value))
                for value in distinct(values)
            ]
        )
    return axes


def _values_of_constant(given: object) -> list[Any]:
    """Return the values that a script gives: a tuple or a dictionary is a single one."""
    values = [given] if isinstance(given, (tuple, Mapping)) else option_values.ensure_list(given)
    return [*map(option_values.unwrap_numpy_scalar, values)]


def _typed_constant(text: str, config: RunConfig) -> tuple[str, list[Any]]:
    """Return the name and the values in a text of ``--set``."""
    name, equals, typed = text.partition("=")
    if not equals or not name.isidentifier() or not typed:
        raise UsageError(f"--set {text}: expected NAME=VALUE or NAME=VALUE,VALUE")
    if ":" in typed and is_list_of_numbers(typed):
        typed = _without_ranges(typed, name, constant_of(config, name))
    return name, [*input_limits.parse_literal(f"({typed},)", typed.split(","), f"--set {name}")]


def _without_ranges(typed: str, name: str, before: object) -> str:
    """Return a list with the values of its ranges, unless the constant was a text `before`."""
    if isinstance(before, str):
        return typed
    try:
        return ",".join(value for part in typed.split(",") for value in expand_range(part))
    except BadValue as error:
        raise UsageError(f"--set {name}: {error}") from None


def _usual_measures(points: Sequence[SweepPoint], modules: dict[int, ModuleType]) -> Sequence[str]:
    has_rounds = all(point.config.type == "sync" for point in points)
    usual = ("messages", ROUNDS if has_rounds else TIME)
    named = getattr(modules[points[0].config.lecture], "MEASURES", usual)
    if not isinstance(named, (tuple, list)) or not all(isinstance(name, str) for name in named):
        raise UsageError('MEASURES must be a tuple of names, as in MEASURES = ("messages",)')
    return named


def _properties_among(names: Sequence[str], configs: Sequence[RunConfig]) -> list[str]:
    """Return the names of ``--measures`` that mean properties."""
    if "" in names:
        raise UsageError("--measures has an empty name; write a list such as messages,rounds")
    others = [name for name in names if name not in BUILTIN_MEASURES]
    known = {name for config in configs for name in config.known_properties()} if others else ()
    return [name for name in others if name.partition("=")[0] in known or parse_reference(name)]


def _as_measured(point: SweepPoint, measures: Sequence[str], checks: Sequence[str]) -> SweepPoint:
    """Return a point with the load and the properties that some measures need."""
    config, values, options, *_ = point
    if MESSAGES_PER_ENTRY in measures and "load" not in values:
        config, options = replace(config, load="low"), {**options, "load": ("--load", "low")}
    if checks:
        asked = (name for name in (*config.checks, *checks) if name != NO_CHECKS)
        config = replace(config, checks=(*dict.fromkeys(asked),))
    return point._replace(config=config, options=options)


def _axis(typed: str, plan: ExperimentPlan) -> str:
    """Return the name of the option that ``--by`` means. Raises `UsageError`."""
    name = typed if typed in plan.values else typed.lstrip("-").replace("_", "-")
    if typed and name not in plan.values:
        hint = closest_match(typed, plan.values)
        known = ", ".join(plan.varied_options or [DEVICES])
        raise UsageError(
            f"--by {typed}: this sweep has {known}" + (f"; did you mean {hint}?" if hint else "")
        )
    return name
