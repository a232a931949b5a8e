"""Judging that nobody has asked for: it neither changes a run, nor keeps it from running."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import replace
from types import ModuleType

from emulators.base.cannot_tell import CannotTell
from emulators.events.model import RawEvent
from emulators.properties.event_locator import EventLocator
from emulators.properties.factories import make_properties
from emulators.properties.guard import PropertyGuard
from emulators.properties.property import Property
from emulators.runs.config import DEFAULT_CHECKS, RunConfig

DEFAULT_CHECK_TIMEOUT = 3.0
"""Seconds of processor time that a promise may add to a run, and once more to its end."""
_MOST_PLACES = 2_000
"""Events of each kind whose lines of code are kept: to find a line takes as long as the event."""


def with_default_checks(config: RunConfig) -> RunConfig:
    """Return a configuration that is judged by its promises, unless it names what to check."""
    return replace(config, checks=config.checks or (DEFAULT_CHECKS,))


def promised_properties(config: RunConfig, modules: list[ModuleType]) -> Iterator[Property]:
    """Create the properties that an algorithm promises, and a stand-in for each that fails."""
    names, chosen = config.promises, {}
    with contextlib.suppress(Exception):  # all at once is faster; else each says what is wrong
        chosen = dict(zip(names, config.chosen_properties(names), strict=True))
    for name in names:
        try:
            wanted = [chosen[name]] if chosen else config.chosen_properties([name])
            yield from make_properties(wanted, modules)
        except Exception as error:
            yield _Unmade(name, error)


def uncheckable_property(name: str, reason: str, hint: str) -> PropertyGuard:
    """Return what stands for a promise that cannot be judged at all."""
    error = CannotTell(reason, hint)
    guard = PropertyGuard(_Unmade(name, error), patience=DEFAULT_CHECK_TIMEOUT)
    guard.error = error
    return guard


class _Unmade(Property):
    """Stands for a property that could not be made, and raises the reason when its run begins."""

    def __init__(self, name: str, error: Exception) -> None:
        super().__init__()
        self.name, self._error = name, error

    def begin(self, number_of_devices: int) -> None:
        """Raise why there is no such property."""
        raise self._error


class FirstSourceLocations(EventLocator):
    """Observer that notes the lines of code of a run's first events, and never fails."""

    def _make_listener(self) -> Callable[[RawEvent], None]:
        left = _MOST_PLACES

        def remember(event: RawEvent) -> None:
            nonlocal left
            if left:
                left -= 1
                self.is_complete &= left > 0
                with contextlib.suppress(Exception):  # of the `__repr__` of a student's value
                    self._record_call_stack(event)

        return remember
