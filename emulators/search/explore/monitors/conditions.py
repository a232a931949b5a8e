"""Conditions on the attributes of devices: invariants, goals, prunes and stages.

A condition reads only a few attributes, so many states of a device look the same to it.
`ObservedStates` numbers the combinations of values that conditions can tell apart, and a device
reports each change of its number as an `OBSERVE` output. `ConditionMonitor` collects these numbers,
so each condition is evaluated only once for each combination of them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from emulators.Device import Device
from emulators.engine.events.model import RawEvent
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.code_analysis import NotComparable
from emulators.execution.properties import subjects
from emulators.execution.properties.assertions import build_violation, is_failed_check
from emulators.execution.properties.predicates import call_predicate
from emulators.execution.properties.property import Property
from emulators.execution.properties.read_tracking import subjects_read_by
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.stepping.condition_expressions import ConditionExpression, Evaluation
from emulators.execution.runs.stepping.condition_values import MISSING, read_attribute
from emulators.search.explore.device.fingerprint import FingerprintEncoder
from emulators.search.explore.monitors.missing_values import MissingValues
from emulators.support.base.errors import Unresponsive, UsageError, describe

DevicesByIndex = Mapping[int, Device]
Predicate = Callable[[list[Any]], Any]
"""A condition as a function. It receives the devices that have not crashed."""
OBSERVE = "observe"
"""The kind of output that says that the attributes which conditions read have changed."""
UNOBSERVED = -1
"""The number for the attributes of a device that is not constructed yet, or is gone for good."""
DOES_NOT_HOLD = "it does not hold"
"""The reason of a violated invariant if there are no values to show."""

_VARIABLE_NAMES = ("device", "devices")
"""The variables that the text of a condition can use."""
_VARIABLE_PATTERN = re.compile(r"\bdevices?\b")
_PROPERTY_NAME_PATTERN = re.compile(r"\w+(=\w*)?|[^,]+\.py(:\w*)?", re.IGNORECASE)
_MAX_VALUE_LENGTH = 60
"""How many characters of an attribute's value a violation shows."""


class ConditionError(UsageError):
    """Raised if a condition that is a function fails. Its `__cause__` is what that has raised."""


def is_property_name(text: str) -> bool:
    """Return whether a check names one property, as ``fairness=2`` and ``safety.py:safe`` do."""
    return _PROPERTY_NAME_PATTERN.fullmatch(text) is not None and text not in _VARIABLE_NAMES


def is_condition(text: str) -> bool:
    """Return whether a check is a condition on the devices, rather than the name of a property."""
    return _VARIABLE_PATTERN.search(text) is not None and not is_property_name(text)


class StateCondition:
    """A condition on the devices: a text such as ``device[1].leader == 2``, or a function.

    It is evaluated whenever all devices wait. An invariant has no `role`, and is triggered when it
    is false. A ``goal``, ``prune`` or ``stage`` is triggered when it is true. A condition that
    reads a missing attribute or a crashed device is never triggered.

    Raises `UsageError` for a text that is not a condition, or names a device that does not exist.
    """

    def __init__(self, source: str | Predicate, devices: int, role: str = "") -> None:
        self.role = role
        """``goal``, ``prune`` or ``stage``, or "" for an invariant."""
        self._function: Predicate | None = None
        self._expression: ConditionExpression | None = None
        self._failed_assertion: str | None = None
        if isinstance(source, str):
            self.text = source.strip()
            self._expression = ConditionExpression(self.text, dict.fromkeys(_VARIABLE_NAMES))
            for index in self._expression.device_indices:
                if index not in range(devices):
                    raise UsageError(
                        f"the condition {self.text}: there is no device {index!r}; the devices "
                        f"are 0 to {devices - 1}"
                    )
        else:
            self.text = _describe_function(source)
            self._function = source
        self.missing_values = MissingValues(self.text)

    @property
    def attributes(self) -> list[str] | None:
        """The names of the attributes that the condition reads, or None if it may read any."""
        return None if self._expression is None else sorted(self._expression.attributes)

    @property
    def name(self) -> str:
        """The name of the condition in an answer: its role, if any, and its text."""
        return f"{self.role} {self.text}".strip()

    def is_triggered(self, devices: DevicesByIndex) -> bool:
        """Return whether an invariant is false, or any other condition is true."""
        value = self._evaluate(devices)
        if value is None:  # the condition has read something that is missing
            return False
        is_invariant = not self.role
        return not value if is_invariant else value

    def _evaluate(self, devices: DevicesByIndex) -> bool | None:
        """Return the value of the condition, or None if it reads something that is missing.

        Raises `UsageError` if the user's code fails.
        """
        if self._function is not None:
            self.missing_values.has_had_value = True  # A function raises if it misses something.
            try:
                return self._call(self._function, list(devices.values()))
            except (Exception, SystemExit, Unresponsive) as error:
                raise ConditionError(f"the invariant {self.text}: {describe(error)}") from error
        assert self._expression is not None
        variables: dict[str, Callable[[], Any]] = {
            "device": lambda: dict(devices),
            "devices": lambda: list(devices.values()),
        }
        evaluation = Evaluation(variables)
        try:
            value = self._expression.evaluate(evaluation)
        except (Exception, SystemExit, Unresponsive) as error:
            raise UsageError(f"the condition {self.text}: {describe(error)}") from None
        self.missing_values.add(evaluation)
        return bool(value) if evaluation.missing_node is None else None

    def _call(self, function: Predicate, devices: list[Device]) -> bool:
        """Return whether a function holds. One that asserts holds unless an `assert` fails."""
        self._failed_assertion = None
        try:
            return bool(call_predicate(function, devices))
        except AssertionError as error:
            if not is_failed_check(error):
                raise
            self._failed_assertion = build_violation(error).reason
            return False

    def describe_unknown_attribute(self, devices: Iterable[Device]) -> str:
        """Return an error message if the condition reads an attribute that never existed, or "".

        That is probably a typo, so the message suggests a similar attribute of `devices`.
        """
        if not self.missing_values.unknown_attributes:
            return ""
        reason = self.missing_values.explain(devices)
        assert reason is not None
        return str(reason.error)

    def build_violation(self, devices: DevicesByIndex) -> Violation:
        """Return the violation of the condition, with the attribute values that it has read."""
        is_invariant = not self.role
        sentence = f"In every state: {self.text}." if is_invariant else f"{self.text}."
        plain_reason = DOES_NOT_HOLD if is_invariant else "it holds"
        if self._function is not None:
            values_read = subjects_read_by(self._function, devices.values())
            self._evaluate(devices)  # The last call may have been for another state.
            reason = self._failed_assertion or plain_reason
            return Violation(self.name, sentence, reason, about=tuple(values_read))

        assert self._expression is not None
        named_indices = self._expression.device_indices
        names = sorted(self._expression.attributes)
        descriptions = []
        values_read = []
        for index, device in devices.items():
            if named_indices and index not in named_indices:
                continue
            phrases = []
            for name in names:
                value = _attribute_or_missing(device, name)
                if value is not MISSING:
                    phrases.append(f"{name} {format_value(value, _MAX_VALUE_LENGTH, exact=True)}")
                    values_read.append(subjects.value(index, name))
            if phrases:
                descriptions.append(f"device {index} has {', '.join(phrases)}")
        reason = "; ".join(descriptions) or plain_reason
        return Violation(self.name, sentence, reason, about=tuple(values_read))


def _describe_function(function: Predicate) -> str:
    """Return what an answer calls a condition function: its docstring's first line, or its name."""
    docstring = (getattr(function, "__doc__", None) or "").strip()
    if docstring:
        return docstring.splitlines()[0].rstrip(".")
    return getattr(function, "__name__", "invariant")


def _attribute_or_missing(device: Device, name: str) -> Any:
    """Return an attribute of a device, or `MISSING` if reading it fails in any way."""
    try:
        return read_attribute(device, name)
    except Exception, SystemExit, Unresponsive:
        return MISSING


class ObservedStates:
    """Numbers the attribute values that conditions read, separately for each device."""

    def __init__(self, conditions: list[StateCondition], devices: int) -> None:
        self.conditions = conditions
        self.inspect: Callable[[int, int], Device]
        """Returns a device by its index and a state of its automaton, for reading only.

        The transition system sets this.
        """
        self.states: list[list[int]] = [[] for _ in range(devices)]
        """For each device and number, a state of the automaton in which it has these values."""
        self._numbers: list[dict[Any, int]] = [{} for _ in range(devices)]
        self._triggered_cache: dict[tuple[int, tuple[tuple[int, int], ...]], bool] = {}
        """The results of `is_triggered`, by its arguments."""
        self._reads_everything = any(condition.attributes is None for condition in conditions)
        names = {name for condition in conditions for name in condition.attributes or ()}
        self._attribute_names = sorted(names)

    def number_of(self, index: int, device: Device, state: int, own: Any) -> int:
        """Return the number for the attribute values of device `index`, which is in `state`.

        `own` is a key that identifies that state. It stands in for the values if they cannot be
        compared. For a new number, `state` is stored as an example of a state with these values.
        """
        try:
            key: Any = self._encode_values(device)
        except NotComparable:
            key = ("opaque", own)
        example_states = self.states[index]
        unused_number = len(example_states)
        number = self._numbers[index].setdefault(key, unused_number)
        if number == unused_number:
            example_states.append(state)
        return number

    def _encode_values(self, device: Device) -> tuple[Any, ...]:
        """Return a key that is equal for two devices if no condition can tell them apart."""
        encoder = FingerprintEncoder()
        for name in self._attribute_names:
            value = encoder.keep_alive(_attribute_or_missing(device, name))
            # `MISSING` might be encoded like a real value, so a marker says which of the two it is.
            presence_marker = None if value is MISSING else (name,)
            encoder.encode(presence_marker)
            encoder.encode(value)
        if self._reads_everything:
            encoder.encode(device)
        return tuple(encoder.tokens)

    def is_triggered(self, place: int, observed: Mapping[int, int]) -> bool:
        """Return whether the condition with the index `place` is triggered.

        An invariant is triggered if it is false, and any other condition if it is true. `observed`
        maps the index of each device to the number that `number_of` gave its attribute values.
        """
        key = (place, tuple(sorted(observed.items())))
        result = self._triggered_cache.get(key)
        if result is None:
            result = self.conditions[place].is_triggered(self.devices_for(observed))
            self._triggered_cache[key] = result
        return result

    def devices_for(self, observed: Mapping[int, int]) -> dict[int, Device]:
        """Return, by index, devices that have the attribute values that these numbers stand for."""
        return {
            index: self.inspect(index, self.states[index][number])
            for index, number in sorted(observed.items())
        }


class ConditionMonitor(Property):
    """The monitor that checks all conditions, after each change or at the start of each round.

    An invariant or a goal that is triggered counts as a violation.
    """

    def __init__(self, observed_states: ObservedStates, in_rounds: bool) -> None:
        super().__init__()
        self.observed: dict[int, int] = {}
        """For each device, the number for its attribute values."""
        self.crashed: set[int] = set()
        self.pruned = False
        """Whether a prune was triggered, so that the search does not continue from here."""
        self.stage = 0
        """How many stages have been reached, one after the other."""
        self._observed_states = observed_states
        self._in_rounds = in_rounds

    def on_observe(self, event: RawEvent) -> None:
        """Store the number for a device's new attribute values, or note that it has crashed.

        In an asynchronous network, this also checks the conditions.
        """
        _, _, device, number = event
        if number == UNOBSERVED:
            self.observed.pop(device, None)
            self.crashed.add(device)
        else:
            self.observed[device] = number
        if not self._in_rounds:
            self._check_conditions()

    def on_round(self, event: RawEvent) -> None:
        """Check the conditions when a round begins, because then all devices wait."""
        if self._in_rounds:
            self._check_conditions()

    def _check_conditions(self) -> None:
        """Evaluate the conditions, and act on each triggered one according to its role."""
        if len(self.observed) + len(self.crashed) < self.number_of_devices:
            return  # Some devices are not constructed yet.
        states = self._observed_states
        stages = [condition for condition in states.conditions if condition.role == "stage"]
        for index, condition in enumerate(states.conditions):
            if condition.role == "stage" and stages.index(condition) != self.stage:
                continue  # Only the next stage can be reached.
            if not states.is_triggered(index, self.observed):
                continue
            if condition.role == "stage":
                self.stage += 1
            elif condition.role == "prune":
                self.pruned = True
            elif self.violation is None:
                self.violation = condition.build_violation(states.devices_for(self.observed))


def describe_condition_bounds(conditions: Sequence[StateCondition], stage: int) -> Iterator[str]:
    """Yield a line for each ``--prune``, and one for the first ``--stage`` that was not reached.

    `stage` is the number of stages that were reached.
    """
    prunes = [condition.text for condition in conditions if condition.role == "prune"]
    for text in prunes:
        yield f"did not continue from states in which {text}"
    stages = [condition.text for condition in conditions if condition.role == "stage"]
    if stage < len(stages):
        exception = ", except perhaps in those states" if prunes else ""
        yield f"the stage {stages[stage]} was never reached{exception}"
