"""Finds out which methods a property defines, and calls them safely."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping
from typing import Any

from emulators.events.model import (
    CALL,
    CHANGE,
    EVENT_KINDS,
    QUIET,
    RawEvent,
)
from emulators.kernel.thread_state import thread_state
from emulators.properties.mistakes import (
    PROPERTY_ERRORS,
    blame_property,
    is_user_defined,
    mistake_at_definition,
)
from emulators.properties.property_interface import PropertyInterface
from emulators.properties.snapshots.device_copies import (
    visible_devices,
)
from emulators.simulation.watchdog import Watchdog

HANDLER_NAMES = {
    kind: ("on_event", f"on_{kind}") if kind in EVENT_KINDS else (f"on_{kind}",)
    for kind in (*EVENT_KINDS, CALL, CHANGE, QUIET)
    if kind != "switch"  # it only describes the schedule, and a search has no such event
}
_EVENTS_ONLY = ("events_only", "raw_events")
EventListener = Callable[[Any], object]


def handlers_for(judge: PropertyInterface, kind: str) -> list[Callable[[RawEvent], Any]]:
    """Return the methods of a property for a kind of event; `on_event` gets those of a trace."""
    names = HANDLER_NAMES.get(kind) or (f"on_{kind}",)  # a search has kinds of its own
    return [method for name in names if (method := getattr(judge, name, None)) is not None]


def handlers_by_kind(judge: PropertyInterface) -> dict[str, list[EventListener]]:
    """Return the `handlers_for` of each kind that has some."""
    hears_all = hasattr(judge, "on_event")
    kinds = [
        kind for kind, names in HANDLER_NAMES.items() if hears_all or hasattr(judge, names[-1])
    ]
    return {kind: methods for kind in kinds if (methods := handlers_for(judge, kind))}


def takes_raw_events(judge: PropertyInterface) -> bool:
    """Return whether a property can be told the events of a run without copies."""
    kind = type(judge)
    of_its_file = (base for base in kind.__mro__ if base.__module__ == kind.__module__)
    is_declared = any(vars(base).get(name) for base in of_its_file for name in _EVENTS_ONLY)
    return not is_user_defined(judge) or (is_declared and not judge.sealed)


def watches_devices(judge: PropertyInterface) -> bool:
    """Return whether a property wants to hear when a device changes, or the network is quiet."""
    return bool(handlers_for(judge, CHANGE) or handlers_for(judge, QUIET))


def overrides_end(judge: PropertyInterface) -> bool:
    """Return whether a property has an `end` of its own."""
    return overrides(judge, "end")


def overrides(judge: PropertyInterface, name: str) -> bool:
    """Return whether a property overrides the method `name` of `PropertyInterface`."""
    return getattr(getattr(judge, name), "__qualname__", "") != f"PropertyInterface.{name}"


class _RunWithCopies:
    """A run that is over, whose `devices` are those of `Property.devices`."""

    def __init__(self, run: object) -> None:
        self._run = run
        self.was_read = False

    @property
    def devices(self) -> list[Any]:
        """Copies of the devices that have not crashed."""
        return [*visible_devices().values()]

    def __getattr__(self, name: str) -> Any:
        self.was_read = True
        return getattr(self._run, name)


def run_view_for(judge: PropertyInterface, run: object) -> object:
    """Return what a property gets as the run that is over."""
    return _RunWithCopies(run) if judge.sealed else run


def call_guarded(
    judge: PropertyInterface,
    method: Callable[..., Any],
    devices: Mapping[int, Any],
    *arguments: object,
) -> Any:
    """Call a method of a property, which sees `devices` and no run. Raises `PropertyMistake`."""
    before, thread_state.active = thread_state.active, (None, None, devices)
    try:
        result = method(*arguments)
    except PROPERTY_ERRORS as error:
        found = blame_property(error, judge, method)
        if found is error:
            raise
        raise found from error
    finally:
        thread_state.active = before
    if result is not None and judge.sealed and (result is False or hasattr(result, "__next__")):
        problem = "what this method returns or yields is ignored: call self.violated(reason)"
        raise mistake_at_definition(problem, method, type(judge))
    return result


class _Standstill:
    """What a watchdog watches while only a property is at work."""

    def progress(self) -> int:
        """Return the same number each time."""
        return 0


def interrupt_endless_loop(is_watched: bool = True) -> contextlib.AbstractContextManager[None]:
    """Return a context manager that interrupts a property which does not return."""
    return Watchdog(_Standstill()) if is_watched else contextlib.nullcontext()


def handled_event_kinds(judge: PropertyInterface) -> list[str]:
    """Return the kinds of events for which a property has a method of its own."""
    return [
        kind
        for kind, methods in handlers_by_kind(judge).items()
        if any(getattr(method, "__qualname__", "") != _OF_ALL for method in methods)
    ]


_OF_ALL = "Property.on_round"


def describe_missing_events(judge: PropertyInterface) -> str:
    """Return in words that none of the events has happened that a property waits for."""
    kinds = handled_event_kinds(judge)
    if not kinds:
        return "it saw no events"
    return f"there was no {'event' if len(kinds) > 3 else ' or '.join(kinds) + ' event'}"
