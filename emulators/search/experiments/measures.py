"""Reads measures, the numbers that an experiment takes from a run, by name.

A measure is built in, declared by the lecture, or read from the devices. It can also be the count
of one message class (``messages.Vote``), an aggregate over the devices (``max:term``), or a ratio
(``messages/operations``). docs/how-to/measure.md lists them.
"""

from __future__ import annotations

import math
import statistics
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from numbers import Real
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.events.model import Trace
from emulators.engine.inspection.attributes import has_static_attribute
from emulators.execution.course.declaration import Measure, MeasuredRun
from emulators.execution.course.layout import LectureLayout
from emulators.MessageStub import MessageStub
from emulators.search.experiments.device_numbers import (
    as_finite_number,
    as_number,
    read_device_numbers,
    read_public_number,
)
from emulators.search.experiments.meters import CausalChainMeter, EntryCostMeter, RequestMeter
from emulators.support.base.time_units import seconds
from emulators.support.base.usage_error import UsageError

if TYPE_CHECKING:
    from emulators.engine.events.statistics import Statistics
    from emulators.execution.runs.prepared_run import Result

ROUNDS = "rounds"
TIME = "time"
MESSAGES_PER_ENTRY = "messages_per_entry"
FAILURE_RATE = "failure_rate"
MESSAGES_BY_CLASS = "messages_by_class"
MESSAGE_CLASS_PREFIX = "messages."
NOT_FINITE_WARNING = "is not finite, and is left out"


class BuiltinMeasure(NamedTuple):
    """A measure that is available in every lecture.

    - `read`: A function that returns the value for a finished run, or None if it has none.
    - `label`: The label of the axis in a figure.
    - `requirement`: What a run needs in order to have a value, to complete "it needs ...".
    """

    read: Callable[[MeasureReader], float | None]
    label: str
    requirement: str = ""


BUILTIN_MEASURES = {
    "messages": BuiltinMeasure(lambda run: run.totals.sent, "messages"),
    MESSAGES_PER_ENTRY: BuiltinMeasure(
        lambda run: run.entry_cost.messages_per_entry(run.result.outcome == "done"),
        "messages per entry",
        "several entries into the critical section",
    ),
    "busiest": BuiltinMeasure(
        lambda run: run.busiest_device_messages(), "messages of the busiest device"
    ),
    "lost": BuiltinMeasure(lambda run: run.totals.lost, "lost messages"),
    "bytes": BuiltinMeasure(lambda run: run.totals.bytes, "bytes"),
    ROUNDS: BuiltinMeasure(lambda run: run.rounds(), "rounds", "a synchronous network"),
    TIME: BuiltinMeasure(lambda run: seconds(run.totals.time), "simulated time (s)"),
    "hops": BuiltinMeasure(lambda run: run.chains.longest, "hops in the longest chain of messages"),
    "entries": BuiltinMeasure(lambda run: run.requests.entries, "entries"),
    "operations": BuiltinMeasure(lambda run: run.requests.operations, "operations"),
    "refusals": BuiltinMeasure(lambda run: run.requests.refusals, "refused operations"),
    "waiting_time": BuiltinMeasure(
        lambda run: run.requests.waiting_time,
        "waiting time (simulated s)",
        "a request for the critical section, or an operation, that is answered",
    ),
    "score": BuiltinMeasure(lambda run: run.score(), "score", "a lecture that keeps a score"),
    FAILURE_RATE: BuiltinMeasure(lambda run: bool(run.result.counted_failures), "runs that fail"),
}
_NEVER_SHADOWED = ("messages", "bytes", ROUNDS, "entries")
"""Any other measure is shadowed by a public device attribute of its name. Scripts rely on that."""
_AGGREGATES: dict[str, Callable[[Sequence[float]], float]] = {
    "sum": sum,
    "mean": statistics.fmean,
    "min": min,
    "max": max,
}


def split_ratio(measure: str) -> list[str]:
    """Split a ratio such as ``messages/operations`` in two. Any other measure has one part."""
    return measure.split("/", 1)


def counts_message_class(measure: str) -> bool:
    """Return whether a measure counts the messages of one class, as ``messages.Vote`` does."""
    return measure.startswith(MESSAGE_CLASS_PREFIX) and "/" not in measure


def measure_label(measure: str, own: Mapping[str, Measure]) -> str:
    """Return the axis label for a measure. `own` has the measures that the lecture declares."""
    definition: Measure | BuiltinMeasure | None = own.get(measure, BUILTIN_MEASURES.get(measure))
    if definition is not None and definition.label:
        return definition.label
    return measure.replace("_", " ").replace("/", " / ")


class MeasureReader:
    """Takes `measures` from one run. `own` has the measures that the lecture declares.

    Create the reader before the run, let the run use its `observers` and `checks`, and then pass
    the result to `read`.

    - `observers`: The observers that must watch the run.
    - `checks`: The names of the properties that must be checked for the lecture's measures.
    - `unknown_measures`: After `read`, the requested names that mean nothing for this run.
    - `warnings`: After `read`, which values had to be left out, by measure.
    """

    result: Result
    totals: Statistics
    requests: RequestMeter
    entry_cost: EntryCostMeter
    chains: CausalChainMeter

    def __init__(self, measures: Sequence[str], own: Mapping[str, Measure]) -> None:
        self._measures = measures
        self._lecture_measures = own
        self._trace = Trace()
        self.requests = RequestMeter()
        self.entry_cost = EntryCostMeter()
        self.chains = CausalChainMeter()
        self.unknown_measures: list[str] = []
        self.warnings: dict[str, str] = {}

        names = [name for measure in measures for name in split_ratio(measure)]
        declared_measures = [own[name] for name in names if name in own]
        self.checks = [measure.checks for measure in declared_measures if measure.checks]
        # Observers slow the run down, so most are attached only when a measure needs them.
        self.observers: list[object] = [self.requests]
        if MESSAGES_PER_ENTRY in names:
            self.observers.append(self.entry_cost)
        if "hops" in names:
            self.observers.append(self.chains)
        if declared_measures:
            self.observers.append(self._trace)

    def read(self, result: Result) -> dict[str, float]:
        """Return the value of each requested measure for which the run has a finite one.

        This also stores `result` for the other methods, and fills in `warnings` and
        `unknown_measures`.
        """
        self.result = result
        self.totals = result.statistics
        values: dict[str, float | None] = {}
        for measure in self._measures:
            if measure == MESSAGES_BY_CLASS:
                for class_name, sent in self.totals.by_type().items():
                    values[MESSAGE_CLASS_PREFIX + class_name] = sent
            else:
                values[measure] = self._read_ratio(measure)

        finite_values = {}
        for measure, value in values.items():
            if value is not None and not math.isfinite(value):
                self.warnings[measure] = NOT_FINITE_WARNING
            elif (number := as_finite_number(value)) is not None:
                # Rounding keeps floating-point error from looking like noise between seeds.
                finite_values[measure] = number if number.is_integer() else float(f"{number:.13g}")
        return finite_values

    def available_measures(self) -> list[str]:
        """Return the names of all measures that the finished run has."""
        names = [*self._lecture_measures, *BUILTIN_MEASURES, MESSAGES_BY_CLASS]
        names += [MESSAGE_CLASS_PREFIX + class_name for class_name in self.totals.by_type()]
        for numbers in self._numbers_per_device:
            names.extend(numbers)
        return list(dict.fromkeys(names))

    def rounds(self) -> int | None:
        """Return the number of rounds, or None in an asynchronous network."""
        return self.totals.rounds if self.result.config.type == "sync" else None

    def busiest_device_messages(self) -> int:
        """Return the largest number of messages that a single device has sent and received."""
        counts = zip(self.totals.sent_by, self.totals.received_by, strict=True)
        return max(sent + received for sent, received in counts)

    def score(self) -> int | None:
        """Return the points that the run scored, or None if its lecture keeps no score."""
        layout = LectureLayout(self.result.config.declared_lecture.picture)
        score = layout.score(self.result.devices)
        return None if score is None else score.points

    def _read_ratio(self, measure: str) -> float | None:
        """Return the value of a ratio such as ``messages/operations``, or of a single measure.

        The result is None if an operand has no value or the divisor is zero.
        """
        operands = [self._read_measure(name) for name in split_ratio(measure)]
        dividend = operands[0]
        divisor = operands[1] if len(operands) > 1 else 1
        if dividend is None or divisor is None or divisor == 0:
            return None
        return dividend / divisor

    def _read_measure(self, measure: str) -> float | None:
        """Look up a measure that is not a ratio, and return its value.

        The name is tried as a message class, a public device attribute, a measure of the lecture,
        a built-in measure, and finally as any other number that the devices have. A name that is
        none of these is added to `unknown_measures`, and has the value None.
        """
        aggregate, _, name = measure.rpartition(":")  # as in "max:term"
        if measure.startswith(MESSAGE_CLASS_PREFIX):
            name = measure.removeprefix(MESSAGE_CLASS_PREFIX)
            if name in self._message_class_names():
                return self.totals.by_type().get(name, 0)

        values = [] if measure in _NEVER_SHADOWED else self._read_public_attribute(name)
        bare_name = name.lstrip("_")
        if not values:
            if measure in self._lecture_measures:
                return self._read_lecture_measure(measure)
            if measure in BUILTIN_MEASURES:
                return BUILTIN_MEASURES[measure].read(self)
            values = [
                numbers[bare_name] for numbers in self._numbers_per_device if bare_name in numbers
            ]

        aggregate = aggregate or "sum"
        if not values or aggregate not in _AGGREGATES:
            self.unknown_measures.append(measure)
            return None
        if warning := self._describe_left_out_devices(bare_name, aggregate, len(values)):
            self.warnings[measure] = warning
        return _aggregate(_AGGREGATES[aggregate], values)

    def _read_public_attribute(self, name: str) -> list[float]:
        """Return the values of a public attribute from those devices where it is a number."""
        numbers = (read_public_number(device, name) for device in self._devices)
        return [number for number in numbers if number is not None]

    def _describe_left_out_devices(self, name: str, aggregate: str, value_count: int) -> str | None:
        """Return a warning if an aggregate misleads because some devices have given no value."""
        devices_with_attribute = sum(
            has_static_attribute(device, name) or has_static_attribute(device, f"_{name}")
            for device in self._devices
        )
        if value_count < devices_with_attribute:
            return "leaves out devices whose value is not a number"
        if aggregate != "sum" and value_count < len(self._devices):
            return "leaves out devices that have no such number"
        return None

    @cached_property
    def _devices(self) -> list[Any]:
        """The devices of the run whose attributes can be inspected."""
        return [device for device in self.result.devices if hasattr(device, "__dict__")]

    @cached_property
    def _numbers_per_device(self) -> list[dict[str, float]]:
        """For each device, the numbers in its attributes and annotations, by name."""
        picture = self.result.config.declared_lecture.picture
        return [read_device_numbers(device, picture) for device in self._devices]

    def _message_class_names(self) -> set[str]:
        """Return the names of the program's message classes, including those never sent."""
        names = set(self.totals.by_type())
        for value in vars(self.result.module).values():
            if isinstance(value, type) and issubclass(value, MessageStub):
                names.add(value.__name__)
        return names

    def _read_lecture_measure(self, name: str) -> float | None:
        """Evaluate a measure that the lecture declares. Raises `UsageError` if it is no number."""
        if self.result.todos:  # An unfinished program has no value.
            return None
        measure = self._lecture_measures[name]
        checkers = (checker for checker in self.result.properties if checker.name == measure.checks)
        run = MeasuredRun(
            devices=self._devices,
            trace=self._trace,
            statistics=self.totals,
            constant=vars(self.result.module).get,
            judge=next(checkers, None),
        )
        try:
            value: object = measure.read(run)
        except Exception:
            if self.result.outcome == "failed":  # The devices may be only half built.
                return None
            raise
        if value is not None and not isinstance(value, Real):
            type_name = type(value).__name__
            raise UsageError(
                f"your declaration: the measure {name} must be a number, not {type_name}"
            )
        return as_number(value)


def _aggregate(combine: Callable[[Sequence[float]], float], numbers: Sequence[float]) -> float:
    """Apply an aggregate such as `sum` or `max`, and return NaN if the result is undefined."""
    if any(math.isnan(number) for number in numbers):
        return math.nan
    try:
        return combine(numbers)
    except OverflowError, ValueError:  # from fmean, for huge numbers or opposite infinities
        return math.nan
