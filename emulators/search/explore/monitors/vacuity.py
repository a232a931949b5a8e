"""Finds the properties that hold only vacuously, because they never had anything to check.

Mutual exclusion holds trivially if no device ever enters, and reporting that as a success would
mislead. A property counts as checked once it has had something to check in any state of the search.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from emulators.execution.properties.guarded_calls import (
    call_guarded,
    describe_missing_events,
    handled_event_kinds,
    overrides_end,
)
from emulators.execution.properties.mistakes import PropertyMistake, is_user_defined
from emulators.execution.properties.property import Property
from emulators.support.base.cannot_tell import CannotTell


class VacuityTracker:
    """Inspects the copies of each property in a search, until one has had something to check.

    Each copy has to be inspected before the search merges it with an equal one, which may have
    seen less. `begun` are the properties in their initial state.
    """

    def __init__(self, begun: list[Property]) -> None:
        """Track the properties in `begun`, whose `begin` methods have been called already."""
        self.seen_kinds: set[str] = set()
        """The kinds of events that have occurred so far."""
        self._unchecked = {checker.name: checker for checker in begun}
        """The properties that have had nothing to check so far, by name."""
        self._reasons = {checker.name: _vacuity_reason(checker, devices={}) for checker in begun}
        # If a property has an `end` method and gives no reason at first, it will know only at the
        # end of a run whether there was anything to check.
        self._known_only_at_end = {
            checker.name
            for checker in begun
            if overrides_end(checker) and not self._reasons[checker.name]
        }

    def update_after_events(self, copies: list[Property]) -> None:
        """Note which of the properties in `copies` have had something to check after an event."""
        for checker in copies:
            if checker.name in self._unchecked and checker.name not in self._known_only_at_end:
                self._inspect(checker, devices={})

    def update_at_end(self, judge: Property, devices: Mapping[int, Any]) -> None:
        """Note whether the property `judge` has had something to check by the end of a run."""
        if judge.name in self._unchecked:
            self._inspect(judge, devices)

    def _inspect(self, checker: Property, devices: Mapping[int, Any]) -> None:
        """Store why a property has had nothing to check, or else mark it as checked."""
        reason = _vacuity_reason(checker, devices)
        if reason:
            self._reasons[checker.name] = reason
        elif not self._has_received_nothing(checker):
            del self._unchecked[checker.name]

    def _has_received_nothing(self, checker: Property) -> bool:
        """Return whether a user's property has only handlers for events that have not occurred."""
        return (
            is_user_defined(checker)
            and not overrides_end(checker)
            and self.seen_kinds.isdisjoint(handled_event_kinds(checker))
        )

    def reasons(self) -> dict[str, str]:
        """Return, by name, why each property that is still unchecked had nothing to check."""
        reasons = {}
        for name, checker in self._unchecked.items():
            reason = self._reasons[name]
            if not reason and self._has_received_nothing(checker):
                reason = describe_missing_events(checker)
            if reason:
                reasons[name] = reason
        return reasons


def _vacuity_reason(checker: Property, devices: Mapping[int, Any]) -> str:
    """Ask a property why it has had nothing to check. Return "" if it gives no reason."""
    try:
        return str(call_guarded(checker, checker.not_judged, devices) or "")
    except PropertyMistake, CannotTell:  # The method may work only once a run is over.
        return ""


def always_exempt_devices(judge: Property) -> Mapping[int, str]:
    """Return the devices that the property `judge` skips in every run, each with the reason.

    The result is empty if the property cannot tell without a finished run.
    """
    try:
        return dict(call_guarded(judge, judge.exempt, {}))
    except PropertyMistake, CannotTell:
        return {}
