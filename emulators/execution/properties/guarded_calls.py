"""Finds out which methods a property defines, and calls them safely. Runs and searches share this.

Throughout this module, the parameter `judge` is the property.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import lru_cache
from typing import Any

from emulators.engine.events.model import (
    CALL,
    CHANGE,
    EVENT_KINDS,
    QUIET,
    Event,
    RawEvent,
    as_event,
)
from emulators.engine.kernel.thread_state import thread_state
from emulators.engine.simulation.watchdog import Watchdog
from emulators.execution.properties.assertions import build_violation, is_failed_check
from emulators.execution.properties.mistakes import (
    PROPERTY_ERRORS,
    blame_property,
    is_user_defined,
    mistake_at_definition,
)
from emulators.execution.properties.property_interface import PropertyInterface
from emulators.execution.properties.snapshots.device_copies import (
    visible_devices,
)

__roles__ = ("checks_properties", "calls_suite")

HANDLER_NAMES = {
    kind: ("on_event", f"on_{kind}") if kind in EVENT_KINDS else (f"on_{kind}",)
    for kind in (*EVENT_KINDS, CALL, CHANGE, QUIET)
    if kind != "switch"  # It only describes the schedule, and a search has no such event.
}
"""For each kind of event that properties receive, the names of the methods that may handle it.
`on_event` gets only the kinds that a trace stores."""
_MAX_KINDS_NAMED = 3
EventListener = Callable[[Any], object]


def handlers_for(judge: PropertyInterface, kind: str) -> list[Callable[[RawEvent], Any]]:
    """Return the methods of the property `judge` that handle one kind of event."""
    names = HANDLER_NAMES.get(kind) or (f"on_{kind}",)  # A search has additional kinds.
    return [method for name in names if (method := getattr(judge, name, None)) is not None]


def handlers_by_kind(checker: PropertyInterface) -> dict[str, list[EventListener]]:
    """Return a property's event handlers, for each kind of event that it handles."""
    has_catch_all = hasattr(checker, "on_event")
    handlers: dict[str, list[EventListener]] = {}
    for kind, names in HANDLER_NAMES.items():
        # Most kinds have no handler. Testing for the specific name first skips them cheaply.
        specific_name = names[-1]  # ``on_<kind>``, which may follow `on_event`
        if has_catch_all or hasattr(checker, specific_name):
            methods = handlers_for(checker, kind)
            if methods:
                handlers[kind] = methods
    return handlers


def handled_event_kinds(judge: PropertyInterface) -> list[str]:
    """Return the kinds of events that the property `judge` handles.

    The `on_round` that every property inherits does not count, because it checks nothing.
    """
    return [
        kind
        for kind, methods in handlers_by_kind(judge).items()
        if any(getattr(method, "__qualname__", "") != "Property.on_round" for method in methods)
    ]


def describe_missing_events(judge: PropertyInterface) -> str:
    """Return why the property `judge` had nothing to check, as in "there was no send event".

    Call this only if none of the events that the property handles has happened.
    """
    kinds = handled_event_kinds(judge)
    if not kinds:
        return "it saw no events"
    if len(kinds) > _MAX_KINDS_NAMED:
        return "there was no event"
    return f"there was no {' or '.join(kinds)} event"


def takes_raw_events(judge: PropertyInterface) -> bool:
    """Return whether a property's event handlers may be called directly, without `call_guarded`.

    That is always true of the framework's properties. A user-defined property opts in with
    `events_only`, set by its own class or by a base class in the same file. A `sealed` property
    cannot opt in, because it has to get copies of the events.
    """
    if not is_user_defined(judge):
        return True
    if judge.sealed:
        return False
    cls = type(judge)
    bases_in_same_file = [base for base in cls.__mro__ if base.__module__ == cls.__module__]
    return any(vars(base).get("events_only") for base in bases_in_same_file)


def watches_devices(judge: PropertyInterface) -> bool:
    """Return whether the property `judge` has `on_change` or `on_quiet`, which need snapshots."""
    return bool(handlers_for(judge, CHANGE) or handlers_for(judge, QUIET))


def overrides_end(judge: PropertyInterface) -> bool:
    """Return whether the property `judge` overrides `end`, to check the end of a run."""
    return overrides(judge, "end")


def overrides(checker: PropertyInterface, name: str) -> bool:
    """Return whether a property overrides the method `name` of `PropertyInterface`."""
    method = getattr(checker, name)
    return getattr(method, "__qualname__", "") != f"PropertyInterface.{name}"


class _RunWithCopies:
    """A proxy for a finished run that hands out copies of the devices instead of the real ones.

    `was_read` records whether the property has read any other attribute of the run.
    """

    def __init__(self, run: object) -> None:
        self._run = run
        self.was_read = False

    @property
    def devices(self) -> list[Any]:
        """Copies of the devices that have not crashed."""
        return list(visible_devices().values())

    def __getattr__(self, name: str) -> Any:
        self.was_read = True
        return getattr(self._run, name)


def run_view_for(judge: PropertyInterface, run: object) -> object:
    """Return the argument for the `end` method of the property `judge`: the run, or a proxy.

    A `sealed` property may see only copies, so it gets a proxy that hides the real devices.
    """
    return _RunWithCopies(run) if judge.sealed else run


def call_guarded(
    judge: PropertyInterface,
    method: Callable[..., Any],
    devices: Mapping[int, Any],
    *arguments: object,
) -> Any:
    """Call a method of the property `judge`, isolated from the run, and return its result.

    During the call, the property sees `devices`, and no scheduler or emulator is active. A failed
    `assert` about an event or the end of the run becomes its violation. Any other exception in
    user-defined code is raised as a `PropertyMistake`, and so is a verdict that the method returns.
    """
    previous_state = thread_state.active
    thread_state.active = (None, None, devices)  # The Nones hide the scheduler and the emulator.
    try:
        result = method(*arguments)
    except PROPERTY_ERRORS as error:
        is_about_run = bool(arguments) and method != judge.begin
        if is_about_run and is_failed_check(error):
            report_assertion(judge, error, arguments[0])
            return None
        blamed = blame_property(error, judge, method)
        if blamed is error:
            raise
        raise blamed from error
    finally:
        thread_state.active = previous_state
    if result is not None and arguments and _is_returned_verdict(result, judge, method):
        problem = "what this method returns or yields is ignored: say with assert what must hold"
        raise mistake_at_definition(problem, method, type(judge))
    return result


def _is_returned_verdict(result: object, checker: PropertyInterface, method: object) -> bool:
    if hasattr(result, "__next__") or (result is False and checker.sealed):
        return True
    is_complaint = result is False or (isinstance(result, str) and result != "")
    if not is_complaint or not is_user_defined(checker):
        return False
    cls: type = type(checker)
    return not _may_call_violated(getattr(method, "__func__", method), cls)


@lru_cache(maxsize=256)
def _may_call_violated(method: object, cls: type) -> bool:
    """Return whether a method may report in another way, so that its result means nothing."""
    from emulators.engine.inspection.check_code import find_reachable_names

    names = find_reachable_names(method)
    calls_other_methods = any(callable(getattr(cls, name, None)) for name in names)
    may_only_collect = method is not getattr(cls, "end", None)
    if calls_other_methods or may_only_collect:
        names = find_reachable_names(cls)
    return not names.isdisjoint({"violated", "violation"})


def report_assertion(checker: PropertyInterface, error: BaseException, event: object) -> None:
    """Make a failed `assert` the violation of a property, with the event that it was handling."""
    if checker.violation is not None:
        return
    violation = build_violation(error)
    if isinstance(event, Event) and event.kind not in (CHANGE, QUIET):  # A trace lacks these two.
        violation = replace(violation, events=(as_event(event),))
    checker.violation = replace(violation, property=checker.name, sentence=checker.sentence)


class _NoProgress:
    """Takes the place of a run for a watchdog, while only a property is running."""

    def progress(self) -> int:
        """Return a constant, so that the watchdog fires unless the property returns in time."""
        return 0


def interrupt_endless_loop(is_watched: bool = True) -> contextlib.AbstractContextManager[None]:
    """Return a context manager that interrupts a property that does not return.

    If `is_watched` is false, the context manager does nothing.
    """
    return Watchdog(_NoProgress()) if is_watched else contextlib.nullcontext()
