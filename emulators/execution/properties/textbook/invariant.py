"""Turns a function of the list of devices into a property: the function must always be true.

To explain a violation, the function is called again while its reads are tracked. The report then
shows the attributes that it has looked at.
"""

from __future__ import annotations

import contextlib
from typing import Any

from emulators.engine.events.model import CHANGE, RawEvent, is_switch_off
from emulators.engine.events.value_text import format_value
from emulators.execution.properties.assertions import build_violation, is_failed_check
from emulators.execution.properties.mistakes import mistake_at_definition
from emulators.execution.properties.predicates import Predicate, call_predicate
from emulators.execution.properties.property import Property
from emulators.execution.properties.read_tracking import (
    AttributeReads,
    reads_as_subjects,
    track_reads,
)

IS_FALSE_PREFIX = "it is false"
"""The start of the reason for a violation, where "it" refers to the invariant's sentence."""
_MAX_IN_SUMMARY = 2
"""The number of devices, and of attributes of each, in the first line of a reason."""
_MAX_IN_DETAILS = 5
"""The number of devices, and of attributes of each, in the second line of a reason."""
_MAX_CONFLICT_CANDIDATES = 100
"""The number of devices that are tried when looking for one that conflicts with another."""
_MAX_VALUE_LENGTH = 60


class Invariant(Property):
    """The base class of the properties that `make_invariant` creates, which check `function`."""

    sealed = True
    function: Predicate
    has_begun = False
    """Whether the initial `change` events, one for each device, have all arrived."""

    def _check(self, event: RawEvent, occasion: str) -> None:
        """Call the function on the current devices, and report a violation if it is false.

        `occasion` describes an event other than a change, as in "when the network is quiet".
        """
        function = type(self).function
        try:
            holds = call_predicate(function, self.devices)
        except AssertionError as error:
            if not is_failed_check(error):
                raise
            violation = build_violation(error)
            about = violation.about or reads_as_subjects(track_reads(function, self.devices))
            self.violated(violation.reason, about=about)
            return
        if holds is None:
            problem = "it returns None, not True or False: is assert or return missing?"
            raise mistake_at_definition(problem, function)
        if holds:
            return
        kind, _, device, _ = event
        suspects = []
        if kind == CHANGE:
            suspects.append(device)
            conflicting = self._find_conflicting_device(device)
            if conflicting is not None:
                suspects.append(conflicting)
        # Call the function again, to show the attributes that it looks at.
        reads = track_reads(function, self.devices)
        summary = _summarize_violation(reads, suspects, occasion)
        details = self.when(event)
        if reads:
            phrases = [
                _describe_device(index, reads[index], _MAX_IN_DETAILS) for index in sorted(reads)
            ]
            if len(phrases) > _MAX_IN_DETAILS:
                phrases = [*phrases[:_MAX_IN_DETAILS], "…"]
            details += ": " + "; ".join(phrases)
        self.violated(f"{summary}\n  {details}", about=reads_as_subjects(reads, suspects))

    def _find_conflicting_device(self, index: int) -> int | None:
        """Return a device that violates the invariant together with device `index`, or None.

        Each of the two must satisfy the invariant on its own.
        """
        function = type(self).function
        device_by_index = self.device
        with contextlib.suppress(Exception):  # The function may fail without all the devices.
            if not function([device_by_index[index]]):
                return None
            for other in list(device_by_index)[:_MAX_CONFLICT_CANDIDATES]:
                pair = [device_by_index[member] for member in sorted({index, other})]
                if function([device_by_index[other]]) and not function(pair):
                    return other
        return None


def _summarize_violation(reads: AttributeReads, suspects: list[int], occasion: str) -> str:
    """Return a sentence that says when an invariant is false, with the most relevant values.

    After a change, `suspects` holds the changed device, followed by any that conflicts with it.
    For other events it is empty, and `occasion` describes the event.
    """
    candidates = suspects or list(reads)
    relevant = [index for index in candidates if index in reads]
    facts = " and ".join(
        _describe_device(index, reads[index], _MAX_IN_SUMMARY)
        for index in relevant[:_MAX_IN_SUMMARY]
    )
    if suspects and facts:
        return f"{IS_FALSE_PREFIX} when {facts}"
    if suspects:
        return f"{IS_FALSE_PREFIX} after a change of device {suspects[0]}"
    if facts:
        return f"{IS_FALSE_PREFIX} {occasion}: {facts}"
    return f"{IS_FALSE_PREFIX} {occasion}"


def _describe_device(index: int, attributes: dict[str, Any], max_attributes: int) -> str:
    """Return a phrase such as "device 2 has state HELD, clock 7"."""
    shown = list(attributes.items())[:max_attributes]
    values = ", ".join(
        f"{name} {format_value(value, _MAX_VALUE_LENGTH, exact=True)}" for name, value in shown
    )
    return f"device {index} has {values}"


# `make_invariant` adds only the handlers that an invariant needs, because a property is told about
# every kind of event for which it has a handler.


def _on_change(self: Invariant, event: RawEvent) -> None:
    """Check the invariant after a device has changed.

    It takes `self` because `make_invariant` installs it as the method `on_change` of a subclass.
    If `Invariant` defined that method, invariants for a quiet network would get every change too.
    """
    if not self.has_begun:
        # A run starts with a change event for each device. Checking at the last one is enough.
        _, _, changed_index, _ = event
        last_index = max(self.device)  # `self.device` maps indices to devices.
        self.has_begun = changed_index == last_index
    if self.has_begun:
        self._check(event, occasion="")


def _on_crash(self: Invariant, event: RawEvent) -> None:
    """Check the invariant on the devices that are left after a crash.

    `make_invariant` installs this function as the method `on_crash`.
    """
    _, _, device, _ = event
    fate = "is switched off" if is_switch_off(event) else "has crashed"
    self._check(event, f"after device {device} {fate}")


def _on_quiet(self: Invariant, event: RawEvent) -> None:
    """Check the invariant when the network has become quiet.

    `make_invariant` installs this function as the method `on_quiet`.
    """
    self._check(event, "when the network is quiet")


def make_invariant(function: Predicate) -> type[Invariant]:
    """Create a property class that checks a function of the devices.

    The function must be true after every change and crash. If it is decorated with `when_quiet`,
    it must be true only when the network is quiet.
    """
    if getattr(function, "when_quiet", False):
        handlers = {"on_quiet": _on_quiet}
    else:
        handlers = {"on_change": _on_change, "on_crash": _on_crash}
    name = getattr(function, "__name__", "invariant").strip("<>")  # A lambda is named "<lambda>".
    namespace = {
        "function": staticmethod(function),
        "__doc__": function.__doc__,
        **handlers,
        "name": name,
        "__module__": "invariants",
    }
    return type(name, (Invariant,), namespace)
