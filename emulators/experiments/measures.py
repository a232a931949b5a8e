"""Measures: the numbers that can be taken from a run, by name (docs/reference/measures.md)."""

from __future__ import annotations

import math
import statistics
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from numbers import Real
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.base.usage_error import UsageError
from emulators.course.declaration import Measure, MeasuredRun
from emulators.course.layout import LectureLayout
from emulators.events.model import Trace
from emulators.experiments.device_numbers import (
    as_finite_number,
    as_number,
    has_attribute,
    read_device_numbers,
    read_public_number,
)
from emulators.experiments.meters import CausalChainMeter, EntryCostMeter, RequestMeter
from emulators.kernel.time_units import seconds
from emulators.MessageStub import MessageStub

if TYPE_CHECKING:
    from emulators.events.statistics import Statistics
    from emulators.runs.prepared_run import Result

ROUNDS, TIME, MESSAGES_PER_ENTRY, FAILURE_RATE = (
    "rounds",
    "time",
    "messages_per_entry",
    "failure_rate",
)
NOT_FINITE_WARNING = "is not finite, and is left out"
MESSAGES_BY_CLASS, MESSAGE_CLASS_PREFIX = "messages_by_class", "messages."


class BuiltinMeasure(NamedTuple):
    """A measure of any run: how it is `read`, its `label`, and what a run `requirement` to have it."""

    read: Callable[[MeasureReader], float | None]
    label: str
    requirement: str = ""


BUILTIN_MEASURES = {
    "messages": BuiltinMeasure(lambda run: run.totals.sent, "messages"),
    MESSAGES_PER_ENTRY: BuiltinMeasure(
        lambda run: run.entry_cost.messages_per_entry(run.result.ended == "done"),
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
    FAILURE_RATE: BuiltinMeasure(lambda run: run.result.ended == "failed", "runs that fail"),
}
_ABOVE_ATTRIBUTES = ("messages", "bytes", ROUNDS, "entries")
"""For any other name a public attribute of the devices comes first, as scripts rely on."""
_OVER_DEVICES: dict[str, Callable[[Sequence[float]], float]] = {
    "sum": sum,
    "mean": statistics.fmean,
    "min": min,
    "max": max,
}


def split_ratio(measure: str) -> list[str]:
    """Return the two measures of a ratio such as ``messages/operations``, or the one."""
    return measure.split("/", 1)


def measure_label(measure: str, own: Mapping[str, Measure]) -> str:
    """Return a measure in words, for the axis of a figure."""
    known: Measure | BuiltinMeasure | None = own.get(measure, BUILTIN_MEASURES.get(measure))
    return (known and known.label) or measure.replace("_", " ").replace("/", " / ")


class MeasureReader:
    """Takes some measures from one run. Its `observers` have to watch that run.

    `own` are the measures of the lecture; it needs the properties that `checks` names.
    """

    result: Result
    totals: Statistics
    requests: RequestMeter
    entry_cost: EntryCostMeter
    chains: CausalChainMeter

    def __init__(self, measures: Sequence[str], own: Mapping[str, Measure]) -> None:
        self._measures, self._own = measures, own
        self.requests, self.entry_cost, self.chains = (
            RequestMeter(),
            EntryCostMeter(),
            CausalChainMeter(),
        )
        self._trace = Trace()
        names = [name for measure in measures for name in split_ratio(measure)]
        asked = [own[name] for name in names if name in own]
        self.checks = [measure.checks for measure in asked if measure.checks]
        self.observers: list[object] = [self.requests]
        self.observers += [self.entry_cost] * (MESSAGES_PER_ENTRY in names) + [self.chains] * (
            "hops" in names
        )
        self.observers += [self._trace] * bool(asked)
        self.unknown_measures: list[str] = []
        self.warnings: dict[str, str] = {}

    def read(self, result: Result) -> dict[str, float]:
        """Return the measures that the run has. Those that mean nothing become `unknown_measures`."""
        self.result, self.totals = result, result.statistics
        values: dict[str, float | None] = {}
        for measure in self._measures:
            if measure == MESSAGES_BY_CLASS:
                values |= {
                    MESSAGE_CLASS_PREFIX + name: sent
                    for name, sent in self.totals.by_type().items()
                }
            else:
                values[measure] = _ratio(*map(self._value, split_ratio(measure)))
        for name, value in values.items():
            if value is not None and not math.isfinite(value):
                self.warnings[name] = NOT_FINITE_WARNING
        numbers = ((name, as_finite_number(value)) for name, value in values.items())
        return {name: _rounded(number) for name, number in numbers if number is not None}

    def available_measures(self) -> list[str]:
        """Return the names of all measures that the run has."""
        classes = (MESSAGE_CLASS_PREFIX + name for name in self.totals.by_type())
        shown = (name for numbers in self._shown for name in numbers)
        return [
            *dict.fromkeys([*self._own, *BUILTIN_MEASURES, MESSAGES_BY_CLASS, *classes, *shown])
        ]

    def rounds(self) -> int | None:
        """Return the number of rounds, if the network has any."""
        return self.totals.rounds if self.result.config.type == "sync" else None

    def busiest_device_messages(self) -> int:
        """Return the most messages that one device has sent and received."""
        return max(map(sum, zip(self.totals.sent_by, self.totals.received_by, strict=True)))

    def score(self) -> int | None:
        """Return the points of the run, if its lecture gives any."""
        score = LectureLayout(self.result.config.declared_lecture.picture).score(
            self.result.devices
        )
        return None if score is None else score.points

    def _value(self, measure: str) -> float | None:
        how, _, name = measure.rpartition(":")
        if (
            measure.startswith(MESSAGE_CLASS_PREFIX)
            and (name := measure[len(MESSAGE_CLASS_PREFIX) :]) in self._classes()
        ):
            return self.totals.by_type().get(name, 0)
        found = [] if measure in _ABOVE_ATTRIBUTES else self._public(name)
        if not found and measure in self._own:
            return _checked(measure, self._declared(self._own[measure]))
        if not found and measure in BUILTIN_MEASURES:
            return BUILTIN_MEASURES[measure].read(self)
        plain = name.lstrip("_")
        found = found or [numbers[plain] for numbers in self._shown if plain in numbers]
        if found and (how or "sum") in _OVER_DEVICES:
            names = (plain, f"_{plain}")
            having = (
                any(has_attribute(device, name) for name in names) for device in self._devices
            )
            if sum(having) > len(found):
                self.warnings[measure] = "leaves out devices whose value is not a number"
            elif how not in ("", "sum") and len(found) < len(self._devices):
                self.warnings[measure] = "leaves out devices that have no such number"
            return _combined(_OVER_DEVICES[how or "sum"], found)
        self.unknown_measures.append(measure)
        return None

    def _public(self, name: str) -> list[float]:
        numbers = (read_public_number(device, name) for device in self._devices)
        return [number for number in numbers if number is not None]

    @cached_property
    def _devices(self) -> list[Any]:
        return [device for device in self.result.devices if hasattr(device, "__dict__")]

    @cached_property
    def _shown(self) -> list[dict[str, float]]:
        picture = self.result.config.declared_lecture.picture
        return [read_device_numbers(device, picture) for device in self._devices]

    def _classes(self) -> set[str]:
        """Return the names of the classes of messages, also of those that were never sent."""
        return {*self.totals.by_type(), *_message_classes(vars(self.result.module).values())}

    def _declared(self, measure: Measure) -> float | None:
        if self.result.todos:
            return None
        judges = (judge for judge in self.result.properties if judge.name == measure.checks)
        constant = vars(self.result.module).get
        run = MeasuredRun(self._devices, self._trace, self.totals, constant, next(judges, None))
        try:
            return measure.read(run)
        except Exception:
            if self.result.ended == "failed":  # its devices may be half built
                return None
            raise


def _message_classes(things: Iterable[object]) -> Iterator[str]:
    kinds = (thing for thing in things if isinstance(thing, type))
    return (kind.__name__ for kind in kinds if issubclass(kind, MessageStub))


def _checked(measure: str, value: object) -> float | None:
    """Return what a measure of a lecture has given. Raises `UsageError` if that is no number."""
    if value is not None and not isinstance(value, Real):
        kind = type(value).__name__
        raise UsageError(f"your declaration: the measure {measure} must be a number, not {kind}")
    return as_number(value)


def _combined(combine: Callable[[Sequence[float]], float], numbers: Sequence[float]) -> float:
    """Return the sum, mean, minimum or maximum of some numbers; NaN where it is not defined."""
    try:
        return math.nan if any(map(math.isnan, numbers)) else combine(numbers)
    except (OverflowError, ValueError):  # fmean, with huge numbers or both infinities
        return math.nan


def _rounded(number: float) -> float:
    """Return a number without the errors of floating point, which would look like a spread."""
    return number if number.is_integer() else float(f"{number:.13g}")


def _ratio(dividend: float | None, divisor: float | None = 1) -> float | None:
    return dividend / divisor if dividend is not None and divisor else None
