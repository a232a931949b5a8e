"""Builds the plan of a sweep, which has one point for each combination of the request's values.

Every point's program is loaded here once, so that mistakes are reported before any run starts.
`emulators.search.experiments` then executes the plan.
"""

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

from emulators.commands.configuration import build_run_config, prepare_data
from emulators.commands.sweep_request import (
    PointRequest,
    SweepChoice,
    SweepRequest,
    check_row_count,
)
from emulators.engine.options import values as option_values
from emulators.engine.options.value_lists import expand_range, is_list_of_numbers
from emulators.engine.options.values import BadValue
from emulators.execution.course.declaration import Measure
from emulators.execution.properties.property_files import parse_reference
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.load_errors import Misfit, UnknownAlgorithm
from emulators.execution.runs.program import constant_of, load_silently
from emulators.execution.runs.validation import validate_config
from emulators.search.experiments.measures import BUILTIN_MEASURES, MESSAGES_PER_ENTRY, ROUNDS, TIME
from emulators.search.experiments.plan import (
    DEVICES,
    PROGRAM_OPTIONS,
    ExperimentPlan,
    SweepPoint,
    distinct,
    first_point_per_program,
)
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError, closest_match, warn
from emulators.support.bootstrap.file_locations import command
from emulators.support.bootstrap.progress import Progress

Axes = Sequence[Sequence[SweepChoice]]
"""For each option or constant that a sweep varies, the values to try."""

_MAX_PRINTABLE_COUNT = 10**100
"""A cap on the number of rows in an error message. Python refuses to format huge integers."""
_MAX_LISTED_DEVICE_COUNTS = 6


def plan_sweep(request: SweepRequest, is_playable: bool = True) -> ExperimentPlan:
    """Return the plan of a sweep, with only those points that can run. Raises `UsageError`.

    If `is_playable` is set, each point gets the command line that repeats its runs.
    """
    with _deduplicate_warnings():
        axes = _build_axes(request)
        points, first_module = _build_runnable_points(axes, request.checks)
    columns = request.measures or _get_default_measures(points, first_module)
    configs = [point.config for point in first_point_per_program(points).values()]
    lecture_measures: dict[str, Measure] = {}
    for config in configs:
        lecture_measures.update(config.declared_lecture.measures)

    # A column is either a measure or a property. The lecture's measures take precedence.
    names = distinct(name.strip() for name in columns)
    checks = _select_properties([name for name in names if name not in lecture_measures], configs)
    measures = [name for name in names if name not in checks]
    points = [_adapt_to_columns(point, measures, checks) for point in points]
    if is_playable:
        points = [point._replace(command=command(*point.arguments)) for point in points]

    # The lectures generate their input data once for each distinct set of constants.
    configs_by_settings = {}
    for point in points:
        key = repr((point.config.lecture, point.config.settings))  # settings are not hashable
        configs_by_settings[key] = point.config
    for config in configs_by_settings.values():
        prepare_data(config)

    first_seed = 1 if request.seed is None else request.seed
    seeds = range(first_seed, first_seed + request.seeds)
    plan = ExperimentPlan(points, seeds, measures, lecture_measures)
    return replace(plan, requested_axis=_resolve_x_axis(request.by, plan))


@contextlib.contextmanager
def _deduplicate_warnings() -> Iterator[None]:
    """Hold back standard error, then print each distinct line once, unless the block raises."""
    with contextlib.redirect_stderr(io.StringIO()) as warnings:
        yield
    for line in dict.fromkeys(warnings.getvalue().splitlines()):
        print(line, file=sys.stderr)


# -- axes


def _build_axes(request: SweepRequest) -> Axes:
    """Return the axes of options and constants. Raises `UsageError` if the sweep is too large."""
    option_axes = request.axes
    # Parsing the constants requires a program, and any point provides one.
    first_point = _build_point([axis[0] for axis in option_axes], request.checks)
    option_columns = {axis[0].name for axis in option_axes}
    constant_axes = _build_constant_axes(request.settings, first_point.config, option_columns)
    axes = [*option_axes, *constant_axes]

    check_row_count(min(_count_points(axes), _MAX_PRINTABLE_COUNT))
    for axis in axes:
        device_counts = [choice.value for choice in axis if choice.name == DEVICES]
        input_limits.check_limit(max(device_counts, default=0), input_limits.MAX_DEVICES, "devices")
    return axes


def _count_points(axes: Axes) -> int:
    return math.prod(len(axis) for axis in axes)


def _build_constant_axes(
    settings: Mapping[str, Any] | Sequence[str], config: RunConfig, option_columns: set[str]
) -> Axes:
    """Return an axis for each constant. If ``--set`` names one twice, the last argument counts.

    A constant whose name is also the heading of an option's column gets the heading "set NAME".
    """
    if isinstance(settings, Mapping):
        values_by_name = {name: _list_constant_values(value) for name, value in settings.items()}
    else:
        arguments = option_values.ensure_list(settings)
        values_by_name = dict(_parse_set_argument(argument, config) for argument in arguments)

    reserved_columns = {*option_columns, *PROGRAM_OPTIONS, DEVICES, "load"}
    axes = []
    for name, values in values_by_name.items():
        if not values:
            raise UsageError(f"the constant {name} has no values")
        column = f"set {name}" if name in reserved_columns else name
        axis = []
        for value in distinct(values):
            set_arguments = ("--set", f"{name}={value!r}")
            axis.append(
                SweepChoice(
                    column, value, set_arguments, option="settings", option_value=(name, value)
                )
            )
        axes.append(axis)
    return axes


def _list_constant_values(argument: object) -> list[Any]:
    """Return the values that a script passes for a constant. A tuple or a mapping is one value."""
    if isinstance(argument, (tuple, Mapping)):
        values: list[Any] = [argument]
    else:
        values = option_values.ensure_list(argument)
    return [option_values.unwrap_numpy_scalar(value) for value in values]


def _parse_set_argument(argument: str, config: RunConfig) -> tuple[str, list[Any]]:
    """Return the name and the values in an argument of ``--set``, such as ``K=1:8``."""
    name, equals_sign, values_text = argument.partition("=")
    if not equals_sign or not name.isidentifier() or not values_text:
        raise UsageError(f"--set {argument}: expected NAME=VALUE or NAME=VALUE,VALUE")
    may_have_ranges = ":" in values_text and is_list_of_numbers(values_text)
    # For a constant that holds a string, "1:8" is a value and not a range.
    if may_have_ranges and not isinstance(constant_of(config, name), str):
        values_text = _expand_ranges(values_text, name)
    values = input_limits.parse_literal(
        f"({values_text},)", otherwise=values_text.split(","), where=f"--set {name}"
    )
    return name, list(values)


def _expand_ranges(values_text: str, constant_name: str) -> str:
    """Write out the ranges in a comma-separated list, so that ``1:3,8`` becomes ``1,2,3,8``."""
    values = []
    for part in values_text.split(","):
        try:
            values += expand_range(part)
        except BadValue as error:
            raise UsageError(f"--set {constant_name}: {error}") from None
    return ",".join(values)


# -- points


def _build_runnable_points(
    axes: Axes, checks: Sequence[str]
) -> tuple[list[SweepPoint], ModuleType | None]:
    """Return the points whose programs load, and the exercise module of the first one.

    Raises `UsageError` if no point can run, or if a requested algorithm is in no program.
    """
    points: list[SweepPoint] = []
    first_module = None
    # The errors for unsuitable numbers of devices, by requirement and then by that number.
    misfits: defaultdict[str, dict[int, Misfit]] = defaultdict(dict)
    errors_by_algorithm: dict[str, UnknownAlgorithm] = {}
    with Progress("Preparing", _count_points(axes), "rows") as progress:
        for choices in product(*axes):
            point = _build_point(choices, checks)
            try:
                validate_config(point.config)
                _, module, _ = load_silently(point.config)
            except Misfit as misfit:
                misfits[misfit.requirement][point.config.devices] = misfit
            except UnknownAlgorithm as error:  # another of the lectures or files may have it
                errors_by_algorithm.setdefault(point.config.algorithm, error)
            else:
                points.append(point)
                if first_module is None:
                    first_module = module
            progress.update()

    runnable_algorithms = {point.config.algorithm for point in points}
    for algorithm, unknown_algorithm_error in errors_by_algorithm.items():
        if algorithm not in runnable_algorithms:
            raise unknown_algorithm_error
    for requirement, errors_by_size in misfits.items():
        if not points:
            raise next(iter(errors_by_size.values()))
        sizes = _format_device_counts(list(errors_by_size))
        warn(f"{requirement}, so these numbers of devices are left out: {sizes}")
    return points, first_module


def _build_point(choices: Sequence[SweepChoice], checks: Sequence[str]) -> SweepPoint:
    """Return the point of the sweep that results from one choice on each axis.

    The point has a column for the number of devices even if the sweep does not vary that number.
    Its `published_values` are the figures that the lecture declares for such a run, if any.
    """
    request = PointRequest.from_choices(choices, checks)
    config = build_run_config(request)
    if config.type in ("stepping", "process", "zeromq"):
        raise UsageError("a sweep runs unattended in the simulator: use --type sync or async")

    option_choices = [choice for choice in choices if choice.option != "settings"]
    constant_choices = [choice for choice in choices if choice.option == "settings"]
    device_choice = SweepChoice(DEVICES, config.devices, ("--devices", str(config.devices)))
    columns = [*option_choices, device_choice, *constant_choices]

    algorithm = config.declared_algorithm
    published_values: Mapping[str, float] = {}
    if algorithm.published:
        published_values = algorithm.published(
            config.devices, config.limits.rounds, config.settings
        )
    return SweepPoint(
        config,
        values={choice.name: choice.value for choice in columns},
        options={choice.name: choice.arguments for choice in columns},
        declared=algorithm,
        published_values=published_values,
        run_options=request.given_options(),
    )


def _format_device_counts(counts: Sequence[int]) -> str:
    texts = [str(count) for count in counts]
    if len(texts) > _MAX_LISTED_DEVICE_COUNTS:
        start = texts[: _MAX_LISTED_DEVICE_COUNTS - 1]
        texts = [*start, "…", texts[-1]]
    return ", ".join(texts)


# -- columns


def _get_default_measures(
    points: Sequence[SweepPoint], first_module: ModuleType | None
) -> Sequence[str]:
    """Return the `MEASURES` of the first point's exercise file, or else messages and duration."""
    has_rounds = all(point.config.type == "sync" for point in points)
    fallback = ("messages", ROUNDS if has_rounds else TIME)
    names = getattr(first_module, "MEASURES", fallback)
    if not isinstance(names, (tuple, list)) or not all(isinstance(name, str) for name in names):
        raise UsageError('MEASURES must be a tuple of names, as in MEASURES = ("messages",)')
    return names


def _select_properties(names: Sequence[str], configs: Sequence[RunConfig]) -> list[str]:
    """Return those names from ``--measures`` that denote properties rather than measures."""
    if "" in names:
        raise UsageError("--measures has an empty name; write a list such as messages,rounds")
    candidates = [name for name in names if name not in BUILTIN_MEASURES]
    if not candidates:
        return []  # which avoids loading the properties
    known_properties: set[str] = set()
    for config in configs:
        known_properties.update(config.known_properties())

    properties = []
    for candidate in candidates:
        name, _, _ = candidate.partition("=")
        if name in known_properties or parse_reference(candidate):  # the latter is FILE.py:NAME
            properties.append(candidate)
    return properties


def _adapt_to_columns(
    point: SweepPoint, measures: Sequence[str], checks: Sequence[str]
) -> SweepPoint:
    """Return a copy of a point whose runs have the load that `measures` need, and run `checks`."""
    config = point.config
    arguments = point.options
    if MESSAGES_PER_ENTRY in measures and "load" not in point.values:
        # The textbook figures for this measure assume one request at a time.
        config = replace(config, load="low")
        arguments = {**arguments, "load": ("--load", "low")}
    all_checks = (*with_default_checks(config).checks, *checks)
    config = replace(config, checks=tuple(distinct(all_checks)))
    return point._replace(config=config, options=arguments)


def _resolve_x_axis(argument: str, plan: ExperimentPlan) -> str:
    """Return the column that ``--by`` names, in any of its spellings. Raises `UsageError`."""
    if not argument or argument in plan.values:
        return argument
    column = argument.lstrip("-").replace("_", "-")
    if column in plan.values:
        return column
    alternatives = ", ".join(plan.varied_options or [DEVICES])
    message = f"--by {argument}: this sweep has {alternatives}"
    if suggestion := closest_match(argument, plan.values):
        message += f"; did you mean {suggestion}?"
    raise UsageError(message)
