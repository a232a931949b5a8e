"""Checks the promises of an algorithm when the user has not asked for any check.

Since nobody asked, these checks must never get in the way. They do not change the run, they take
limited time, and a property that cannot be created does not keep the run from starting.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import replace
from types import ModuleType

from emulators.engine.events.model import RawEvent
from emulators.execution.properties.event_locator import EventLocator
from emulators.execution.properties.factories import make_properties
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.property import Property
from emulators.execution.runs.config import DEFAULT_CHECKS, RunConfig
from emulators.support.base.cannot_tell import CannotTell

DEFAULT_CHECK_TIMEOUT = 3.0
"""Seconds of processor time that a promise may use during a run, and again at its end."""
_MAX_LOCATED_EVENTS = 2_000
"""How many events of each kind get a line of code. Finding it takes as long as the event itself."""


def with_default_checks(config: RunConfig) -> RunConfig:
    """Return a configuration that checks the algorithm's promises, unless it has checks already."""
    return replace(config, checks=config.checks or (DEFAULT_CHECKS,))


def promised_properties(config: RunConfig, modules: list[ModuleType]) -> Iterator[Property]:
    """Yield the properties that the algorithm promises.

    If a property cannot be created, a placeholder is yielded instead, which reports the error when
    the run begins. `modules` are the loaded modules of the exercise.
    """
    names = config.promises
    # Looking up all names at once is faster. If that fails, the loop looks up each name again, so
    # that the error goes to the property that caused it.
    try:
        chosen_by_name = dict(zip(names, config.chosen_properties(names), strict=True))
    except Exception:
        chosen_by_name = {}
    for name in names:
        try:
            if name in chosen_by_name:
                chosen = [chosen_by_name[name]]
            else:
                chosen = config.chosen_properties([name])
            yield from make_properties(chosen, modules)
        except Exception as error:
            yield _UnavailableProperty(name, error)


def uncheckable_property(name: str, reason: str, hint: str) -> PropertyGuard:
    """Return a placeholder for a promise that cannot be checked. Its verdict is "cannot tell"."""
    error = CannotTell(reason, hint)
    # Having a timeout (`patience`) marks the guard as that of a default check.
    guard = PropertyGuard(_UnavailableProperty(name, error), patience=DEFAULT_CHECK_TIMEOUT)
    guard.error = error
    return guard


class _UnavailableProperty(Property):
    """Placeholder for a property that could not be created.

    It raises the error only when the run begins, where the property's guard catches and reports it.
    """

    def __init__(self, name: str, error: Exception) -> None:
        super().__init__()
        self.name = name
        self._error = error

    def begin(self, number_of_devices: int) -> None:
        """Raise the error that kept the property from being created."""
        raise self._error


def without_clock(checker: Property) -> Property:
    """Adapt a property to a run that a search takes over, which stops the clock.

    A property that measures time would report false violations in such a run, so it is replaced by
    a placeholder. Any other property is returned unchanged.
    """
    return _PropertyWithoutClock(checker) if checker.needs_clock else checker


class _PropertyWithoutClock(Property):
    """Placeholder for a property that measures time. It only says why it is not checked."""

    def __init__(self, original: Property) -> None:
        super().__init__()
        self.name = original.name
        self.sentence = original.sentence

    def not_judged(self) -> str:
        """Return why the property is not checked."""
        return "it measures time, and a search has no clock"


class FirstSourceLocations(EventLocator):
    """An `EventLocator` for default checks: it locates only the first events, and never raises."""

    def _make_listener(self) -> Callable[[RawEvent], None]:
        """Return a listener that records the call stacks of the first events of one kind.

        When it reaches the limit, it sets `is_complete` to False and ignores all later events.
        """
        remaining = _MAX_LOCATED_EVENTS

        def record_location(event: RawEvent) -> None:
            nonlocal remaining
            if remaining == 0:
                return
            remaining -= 1
            if remaining == 0:
                self.is_complete = False
            with contextlib.suppress(Exception):  # the `__repr__` of a student's value may raise
                self._record_call_stack(event)

        return record_location
