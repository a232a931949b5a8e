"""Vacuity in a search: which properties had nothing to judge in any of its states."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from typing import Any

from emulators.base.cannot_tell import CannotTell
from emulators.properties.guarded_calls import (
    call_guarded,
    describe_missing_events,
    handled_event_kinds,
    overrides_end,
)
from emulators.properties.mistakes import PropertyMistake, is_user_defined
from emulators.properties.property import Property


class VacuityTracker:
    """Hears of the properties of a search after events and at ends, until each has judged.

    A copy counts before it is joined with an equal one, which may have seen less. `seen_kinds` has the
    kinds of events so far.
    """

    def __init__(self, begun: list[Property]) -> None:
        self.seen_kinds: set[str] = set()
        self._open = {judge.name: judge for judge in begun}
        self._reasons = {judge.name: _reason(judge, {}) for judge in begun}
        # Who has an end, and no reason at first, knows only then whether there was anything.
        self._of_end = {
            judge.name for judge in begun if overrides_end(judge) and not self._reasons[judge.name]
        }

    def update_after_events(self, copies: list[Property]) -> None:
        """Look at the properties in a state."""
        for judge in copies:
            if judge.name in self._open and judge.name not in self._of_end:
                self._look(judge, {})

    def update_at_end(self, judge: Property, devices: Mapping[int, Any]) -> None:
        """Look at a property that has seen the end of a run."""
        if judge.name in self._open:
            self._look(judge, devices)

    def _look(self, judge: Property, devices: Mapping[int, Any]) -> None:
        if reason := _reason(judge, devices):
            self._reasons[judge.name] = reason
        elif not self._is_untold(judge):
            del self._open[judge.name]

    def _is_untold(self, judge: Property) -> bool:
        return (
            is_user_defined(judge)
            and not overrides_end(judge)
            and self.seen_kinds.isdisjoint(handled_event_kinds(judge))
        )

    def reasons(self) -> dict[str, str]:
        """Return why there was nothing to judge, by the names of such properties."""
        found = {
            name: self._reasons[name]
            or (describe_missing_events(judge) if self._is_untold(judge) else "")
            for name, judge in self._open.items()
        }
        return {name: reason for name, reason in found.items() if reason}


def _reason(judge: Property, devices: Mapping[int, Any]) -> str:
    with contextlib.suppress(PropertyMistake, CannotTell):  # it may need a run that is over
        return str(call_guarded(judge, judge.not_judged, devices) or "")
    return ""


def always_exempt_devices(judge: Property) -> Mapping[int, str]:
    """Return the devices that a property leaves out in every run of a search."""
    with contextlib.suppress(PropertyMistake, CannotTell):
        return dict(call_guarded(judge, judge.exempt, {}))
    return {}
