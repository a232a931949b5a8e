"""Monitors of a search: properties of events, and conditions over the devices.

In a search the monitors are a part of the global state. `PropertyMonitors` numbers the states of
all monitors together, so each event is judged once for each of them. `ObservedStates` does the same
for what conditions read of the devices.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from emulators.base.errors import Failure, Unresponsive, UsageError, describe, safe_str
from emulators.base.usage_error import closest_match
from emulators.Device import Device
from emulators.events.model import CALL, EVENT_KINDS, MESSAGE_KINDS, QUIET, RawEvent
from emulators.explore.device.code_analysis import NotComparable
from emulators.explore.device.fingerprint import FingerprintEncoder
from emulators.explore.device.isolated_device import FailureOutput
from emulators.explore.device.message_table import MessageTable
from emulators.explore.monitors.device_snapshots import IDLE, SNAPSHOT, SnapshotTable, VisibleState
from emulators.explore.monitors.property_caller import PropertyCaller
from emulators.explore.monitors.vacuity import VacuityTracker
from emulators.explore.transition import Abstraction, Observations
from emulators.inspection.attributes import variables_of
from emulators.properties import subjects
from emulators.properties.guarded_calls import handlers_for, interrupt_endless_loop, run_view_for
from emulators.properties.mistakes import is_user_defined
from emulators.properties.property import Property
from emulators.properties.read_tracking import subjects_read_by
from emulators.properties.snapshots.device_copies import DeviceCopies
from emulators.properties.violation import Violation
from emulators.runs.stepping.condition_expressions import ConditionExpression, Evaluation
from emulators.runs.stepping.condition_values import MISSING, read_attribute

DevicesByIndex = Mapping[int, Device]
Predicate = Callable[[list[Any]], Any]
"""Function that receives the devices that have not crashed, and returns whether it holds."""
OBSERVE = "observe"
"""Kind of an output: conditions read other values of the device than before."""
UNOBSERVED = -1
"""Number for what conditions read of a device that is not constructed yet, or is gone for good."""
_NAMES = ("device", "devices")
_NAMES_DEVICES = re.compile(r"\bdevices?\b")
_NAME = re.compile(r"\w+(=\w*)?|[^,]+\.py(:\w*)?", re.IGNORECASE)
_LONGEST = 60

# -- conditions over devices


def is_property_name(text: str) -> bool:
    """Return whether a text of ``--check`` is one name, as ``fairness=2`` or ``safety.py:safe``."""
    return _NAME.fullmatch(text) is not None and text not in _NAMES


def is_condition(text: str) -> bool:
    """Return whether a text of ``--check`` is a condition over devices, and no property's name."""
    return _NAMES_DEVICES.search(text) is not None and not is_property_name(text)


class StateCondition:
    """Condition over all devices: a text such as ``device[1].leader == 2``, or a function.

    It is evaluated whenever all devices wait. An invariant (no `role`) is triggered where it does
    not hold, a ``goal``, ``prune`` or ``stage`` where it holds. A condition on an attribute that is
    missing at the moment, or on a crashed device, is never triggered. Raises `UsageError` for a
    text that is no condition, or that names a device that does not exist.
    """

    def __init__(self, source: str | Predicate, devices: int, role: str = "") -> None:
        self.role = role
        self._function: Predicate | None = None
        self._expression: ConditionExpression | None = None
        self._found: set[str] = set()
        self._unknown: set[str] = set()
        if not isinstance(source, str):
            self._function, self.text = source, _name_of(source)
            return
        self.text = source.strip()
        self._expression = ConditionExpression(self.text, dict.fromkeys(_NAMES))
        for index in self._expression.device_indices:
            if index not in range(devices):
                raise UsageError(
                    f"the condition {self.text}: there is no device {index!r}; the devices are 0 "
                    f"to {devices - 1}"
                )

    @property
    def attributes(self) -> list[str] | None:
        """Names of the attributes that the condition reads; None where it may read any."""
        return None if self._expression is None else sorted(self._expression.attributes)

    @property
    def name(self) -> str:
        """Name of the condition in an answer."""
        return f"{self.role} {self.text}".strip()

    def is_triggered(self, devices: DevicesByIndex) -> bool:
        """Return whether an invariant is false, or any other condition is true."""
        value = self._value(devices)
        return value is True if self.role else value is False

    def _value(self, devices: DevicesByIndex) -> bool | None:
        """Evaluate the condition: return True, False, or None where an attribute is missing."""
        if self._function is not None:
            try:
                return bool(self._function(list(devices.values())))
            except (Exception, SystemExit, Unresponsive) as error:
                raise UsageError(f"the invariant {self.text}: {describe(error)}") from None
        assert self._expression is not None
        sources: dict[str, Callable[[], Any]] = {
            "device": lambda: dict(devices),
            "devices": lambda: list(devices.values()),
        }
        moment = Evaluation(sources)
        try:
            value = self._expression.evaluate(moment)
        except (Exception, SystemExit, Unresponsive) as error:
            raise UsageError(f"the condition {self.text}: {describe(error)}") from None
        self._found |= moment.found_attributes
        self._unknown |= moment.unknown_attributes
        return None if moment.has_missing_value else bool(value)

    def describe_unknown_attribute(self, devices: Iterable[Device]) -> str:
        """Return an error message for an attribute that no device has, or an empty text."""
        for name in sorted(self._unknown - self._found):
            hint = closest_match(
                name, {key: None for device in devices for key in variables_of(device)}
            )
            return f"the condition {self.text}: nothing ever had an attribute {name!r}" + (
                f" (did you mean {hint.lstrip('_')}?)" if hint else ""
            )
        return ""

    def build_violation(self, devices: DevicesByIndex) -> Violation:
        """Return the violation of the condition, with the attribute values that it read."""
        sentence = f"In every state: {self.text}." if not self.role else f"{self.text}."
        indices = self._expression.device_indices if self._expression is not None else ()
        read = {index: devices[index] for index in devices if not indices or index in indices}
        names = self.attributes or ()
        shown = (_values_in_words(index, device, names) for index, device in read.items())
        reason = "; ".join(filter(None, shown)) or "it does not hold"
        about = [
            subjects.value(index, name)
            for index, device in read.items()
            for name in names
            if _value_of(device, name) is not MISSING
        ]
        if self._function is not None:
            about = subjects_read_by(self._function, devices.values())
        return Violation(self.name, sentence, reason, about=tuple(about))


def _name_of(function: Predicate) -> str:
    """Return the name of a condition function for the answer: the first line of its docstring."""
    lines = (getattr(function, "__doc__", None) or "").strip().splitlines()
    return lines[0].rstrip(".") if lines else getattr(function, "__name__", "invariant")


def _values_in_words(index: int, device: Device, names: Iterable[str]) -> str:
    values = [(name, _value_of(device, name)) for name in names]
    parts = [
        f"{name} {safe_str(repr(value)):.{_LONGEST}}"
        for name, value in values
        if value is not MISSING
    ]
    return f"device {index} has {', '.join(parts)}" if parts else ""


def _value_of(device: Device, name: str) -> Any:
    try:
        return read_attribute(device, name)
    except (Exception, SystemExit, Unresponsive):
        return MISSING


class ObservedStates:
    """Numbers the attribute values that conditions read; equal values have equal numbers.

    `inspect` returns a device in a state of its automaton, which must not be changed.
    """

    def __init__(self, conditions: list[StateCondition], devices: int) -> None:
        self.conditions = conditions
        self.inspect: Callable[[int, int], Device]
        self.states: list[list[int]] = [[] for _ in range(devices)]
        """For each device and number, a state of the device with these values."""
        self._numbers: list[dict[Any, int]] = [{} for _ in range(devices)]
        self._triggered: dict[tuple[int, tuple[tuple[int, int], ...]], bool] = {}
        known = [one.attributes for one in conditions]
        self._reads_all = None in known
        self._names = sorted({name for names in known for name in names or ()})

    def number_of(self, index: int, device: Device, state: int, own: Any) -> int:
        """Return the number for the attribute values of a device in a state.

        Where a value cannot be compared, `own` stands for it, which identifies the state.
        """
        try:
            key: Any = self._values(device)
        except NotComparable:
            key = ("opaque", own)
        numbers, states = self._numbers[index], self.states[index]
        number = numbers.setdefault(key, len(states))
        if number == len(states):
            states.append(state)
        return number

    def _values(self, device: Device) -> tuple[Any, ...]:
        encoder = FingerprintEncoder()
        for name in self._names:
            value = encoder.keep_alive(_value_of(device, name))
            encoder.encode(None if value is MISSING else (name,))
            encoder.encode(value)
        if self._reads_all:
            encoder.encode(device)
        return tuple(encoder.tokens)

    def is_triggered(self, place: int, observed: Mapping[int, int]) -> bool:
        """Return whether a condition is triggered, given the number of each device."""
        key = (place, tuple(sorted(observed.items())))
        known = self._triggered.get(key)
        if known is None:
            condition = self.conditions[place]
            known = self._triggered[key] = condition.is_triggered(self.devices_for(observed))
        return known

    def devices_for(self, observed: Mapping[int, int]) -> dict[int, Device]:
        """Return devices that have the attribute values these numbers stand for."""
        return {one: self.inspect(one, self.states[one][observed[one]]) for one in sorted(observed)}


class ConditionMonitor(Property):
    """Monitor of all conditions; judges when an attribute has changed, or when a round begins.

    An invariant or a goal that is triggered is a violation. The search does not continue from
    states that are `pruned`; `stage` counts the stages that were reached, one after the other.
    """

    def __init__(self, observed_states: ObservedStates, in_rounds: bool) -> None:
        super().__init__()
        self.observed: dict[int, int] = {}
        self.crashed: set[int] = set()
        self.pruned, self.stage = False, 0
        self._states, self._in_rounds = observed_states, in_rounds

    def on_observe(self, event: RawEvent) -> None:
        """Note the new attribute values of a device, or that it is gone; check the conditions."""
        if event[3] == UNOBSERVED:
            self.observed.pop(event[2], None)
            self.crashed.add(event[2])
        else:
            self.observed[event[2]] = event[3]
        if not self._in_rounds:
            self._judge_if_complete()

    def on_round(self, event: RawEvent) -> None:
        """Check the conditions when a round begins, because then all devices wait."""
        if self._in_rounds:
            self._judge_if_complete()

    def _judge_if_complete(self) -> None:
        if len(self.observed) + len(self.crashed) < self.number_of_devices:
            return
        stages = [one for one in self._states.conditions if one.role == "stage"]
        for place, one in enumerate(self._states.conditions):
            is_due = one not in stages or stages.index(one) == self.stage
            if is_due and self._states.is_triggered(place, self.observed):
                self.stage += one.role == "stage"
                self.pruned |= one.role == "prune"
                if one.role in ("", "goal") and self.violation is None:
                    self.violation = one.build_violation(self._states.devices_for(self.observed))


def describe_condition_bounds(conditions: Sequence[StateCondition], stage: int) -> Iterator[str]:
    """Return in words which states ``--prune`` and ``--stage`` left out of the search."""
    stages = [one.text for one in conditions if one.role == "stage"]
    for one in conditions:
        if one.role == "prune":
            yield f"did not continue from states in which {one.text}"
    for text in stages[:stage]:
        yield f"continued only from the first states in which {text}"
    if stage < len(stages):
        yield f"the stage {stages[stage]} was never reached"


# -- properties of events


class NoFailure(Property):
    """Property of every run: no device fails, and no two are in the critical section."""

    name = "no_failure"
    sentence = "No device fails."

    def __init__(self) -> None:
        super().__init__()
        self.inside: int | None = None

    def on_fail(self, event: RawEvent) -> None:
        """Keep the first failure of a device."""
        failure: Failure = event[3]
        if failure.fatal and failure.device is not None:  # a deadlock belongs to no device
            self.violated(f"device {event[2]} fails: {failure.problem}", event, hint=failure.hint)

    def on_enter(self, event: RawEvent) -> None:
        """Report a violation if another device is in the critical section already."""
        if self.inside is not None and self.inside != event[2]:
            self.violated(
                f"devices {self.inside} and {event[2]} are in the critical section "
                "at the same time",
                event,
                hint=(
                    f"find out what allowed device {event[2]} to enter before device "
                    f"{self.inside} had left"
                ),
            )
        self.inside = event[2]

    def on_leave(self, event: RawEvent) -> None:
        """Note that the critical section is free."""
        if self.inside == event[2]:
            self.inside = None

    def on_crash(self, event: RawEvent) -> None:
        """Free the critical section of a crashed device."""
        self.on_leave(event)


class PropertyMonitors:
    """Numbers all combined states of the property monitors in a search; 0 is the initial one.

    Where a property looks at the devices, there are `snapshots`, and a state has a `VisibleState`.
    """

    def __init__(
        self,
        chosen: list[Property],
        conditions: list[StateCondition],
        devices: int,
        in_rounds: bool,
        abstraction: Abstraction,
    ) -> None:
        self.chosen_properties, self.caller = chosen, PropertyCaller(chosen, abstraction)
        self._listening = [judge.name for judge in chosen if handlers_for(judge, QUIET)]
        self.may_count_rounds = any(map(self.caller.is_sealed, chosen))
        self.message_table = MessageTable()
        self.observed_states = ObservedStates(conditions, devices)
        of_conditions = [ConditionMonitor(self.observed_states, in_rounds)] if conditions else []
        properties = [*chosen, *of_conditions, NoFailure()]
        self.observed_kinds = {
            kind
            for kind in (*EVENT_KINDS, CALL, OBSERVE)
            if any(one.hears(kind) for one in properties)
        }
        """The kinds of events, such as ``send``, that any of the properties handles."""
        self.observes_messages = not self.observed_kinds.isdisjoint(MESSAGE_KINDS)
        self.snapshots = (
            SnapshotTable(bool(self._listening)) if self.caller.inspects_devices else None
        )
        if self.snapshots is not None:
            self.observed_kinds |= {
                SNAPSHOT,
                IDLE,
                "crash",
                *((*EVENT_KINDS, CALL) if self._listening else ()),
            }
        self.has_end_checks = any(type(judge).end is not Property.end for judge in chosen)
        self._scenes: list[VisibleState | None] = []
        self._numbers: dict[Hashable, int] = {}
        self._properties: list[list[Property]] = []
        self.violations: dict[int, Violation] = {}
        self.pruned: set[int] = set()
        self.stages: list[int] = []
        self.successors: dict[tuple[int, Observations], int] = {}
        self.origins: list[tuple[int, Observations]] = [(0, ())]
        for judge in properties:
            judge.number_of_devices = devices
            with interrupt_endless_loop(judge.sealed):
                self.caller.call(judge, judge.begin, {}, devices)
        scene = (
            VisibleState(devices, bool(self._listening)) if self.caller.inspects_devices else None
        )
        self.vacuity = VacuityTracker(chosen)
        self._number([*map(self.caller.fork, properties)], scene)

    def state_after(self, number: int, observed: Observations) -> int:
        """Return the number of the monitors' state after some more events."""
        known = self.successors.get((number, observed))
        if known is None:
            properties, scene = self.fork_properties(number), self._scenes[number]
            scene = scene and scene.fork()
            for kind, device, subject in observed:
                output: RawEvent = (kind, 0, device, self._subject(kind, device, subject))
                for event in (output,) if scene is None else scene.apply_output(output):
                    self._tell(properties, scene, event)
            self.vacuity.update_after_events(properties)
            known = self.successors[number, observed] = self._number(properties, scene)
            if known == len(self.origins):
                self.origins.append((number, observed))
        return known

    def _tell(
        self, properties: list[Property], scene: VisibleState | None, event: RawEvent
    ) -> None:
        self.vacuity.seen_kinds.add(event[0])
        for judge in properties:
            for method in handlers_for(judge, event[0]):
                if not (judge.violation and judge.final):
                    self.caller.dispatch_event(judge, method, self._devices(judge, scene), event)

    def _devices(self, judge: Property, scene: VisibleState | None) -> DeviceCopies | None:
        snapshots = self.snapshots
        if scene is None or snapshots is None or not is_user_defined(judge):
            return None
        return DeviceCopies(
            scene.visible_devices, lambda index: snapshots.by_number[scene.snapshot_numbers[index]]
        )

    def violation_at_end(self, number: int, run: object) -> Violation | None:
        """Return what the properties in a state find when their run is over, or None."""
        properties, scene = self.fork_properties(number), self._scenes[number]
        for judge in properties:
            self.caller.call(
                judge, judge.end, self._devices(judge, scene), run_view_for(judge, run)
            )
            self.vacuity.update_at_end(judge, self._devices(judge, scene) or {})
        return next((judge.violation for judge in properties if judge.violation), None)

    def doubts(self) -> list[str]:
        """Return in words why it proves nothing that no property was violated."""
        never = [] if QUIET in self.vacuity.seen_kinds else self._listening
        unjudged = (f"{name} is not checked: the network was never quiet" for name in never)
        return [*self.caller.doubts(), *unjudged]

    def _subject(self, kind: str, device: int, subject: Any) -> Any:
        if isinstance(subject, FailureOutput):
            return Failure(device, "", subject.problem, subject.location, hint=subject.hint)
        if kind in ("send", "receive", "undeliverable", "lose", "duplicate"):
            return self.message_table.envelopes[subject]
        return subject

    def _number(self, properties: list[Property], scene: VisibleState | None) -> int:
        violation = next((one.violation for one in properties if one.violation), None)
        key: Hashable = (
            ("violated", violation.property, violation.reason)
            if violation
            else (scene and scene.state_key(), *map(self.caller.state_key, properties))
        )
        number = self._numbers.get(key)
        if number is None:
            number = self._numbers[key] = len(self._properties)
            self._properties.append(properties)
            self._scenes.append(scene)
            if violation is not None:
                self.violations[number] = violation
            for one in properties:
                if isinstance(one, ConditionMonitor):
                    self.stages.append(one.stage)
                    if one.pruned:
                        self.pruned.add(number)
        return number

    def fork_properties(self, number: int) -> list[Property]:
        """Return copies of the monitors in a state."""
        return [*map(self.caller.fork, self._properties[number])]
