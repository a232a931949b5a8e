"""Guard between a run and a property: neither its mistakes nor its looks reach the run."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.check.device_copies import (
    DeviceCopies,
    show_devices,
    shown_devices,
    translation_into,
)
from emulators.check.mistakes import RAISED, PropertyMistake, blamed, is_outside, mistake_in
from emulators.check.violation import CannotTell
from emulators.EmulatorStub import set_active_emulator
from emulators.errors import Unresponsive
from emulators.kernel.scheduler import set_active_scheduler
from emulators.simulation.watchdog import Watchdog
from emulators.trace.events import CALL, CHANGE, KINDS, QUIET, Event, Observer, RawEvent

if TYPE_CHECKING:  # what a run without properties does not need is imported where it is used
    from emulators.check.property import Property
    from emulators.check.run_watcher import RunWatcher
    from emulators.simulation.simulation import Simulation


def handlers(judge: Property, kind: str) -> list[Callable[[RawEvent], Any]]:
    """Return the methods of a property for a kind of event; `on_event` gets those of a trace."""
    names = ("on_event", f"on_{kind}") if kind in KINDS else (f"on_{kind}",)
    return [method for name in names if (method := getattr(judge, name, None)) is not None]


def follows_devices(judge: Property) -> bool:
    """Return whether a property wants to hear when a device changes, or the network is quiet."""
    return bool(handlers(judge, CHANGE) or handlers(judge, QUIET))


class _RunWithCopies:
    """A run that is over, whose `devices` are those of `Property.devices`."""

    def __init__(self, run: object) -> None:
        self._run = run

    @property
    def devices(self) -> list[Any]:
        """Copies of the devices that have not crashed."""
        return [*shown_devices().values()]

    def __getattr__(self, name: str) -> Any:
        return getattr(self._run, name)


def as_seen_by(judge: Property, run: object) -> object:
    """Return what a property gets as the run that is over."""
    return _RunWithCopies(run) if judge.sealed else run


def ask(
    judge: Property, method: Callable[..., Any], devices: Mapping[int, Any], *arguments: object
) -> Any:
    """Call a method of a property, which sees `devices` and no run. Raises `PropertyMistake`."""
    before = show_devices(devices), set_active_emulator(None), set_active_scheduler(None)
    try:
        result = method(*arguments)
    except RAISED as error:
        found = blamed(error, judge, method)
        if found is error:
            raise
        raise found from error
    finally:
        show_devices(before[0])
        set_active_emulator(before[1])
        set_active_scheduler(before[2])
    if judge.sealed and (result is False or hasattr(result, "__next__")):
        problem = "nobody looks at what this method returns or yields: call self.violated(reason)"
        raise mistake_in(problem, method, type(judge))
    return result


class _Standstill:
    """What a watchdog watches while only a property is at work."""

    def progress(self) -> int:
        """Return the same number each time."""
        return 0


def without_endless_loop(is_watched: bool = True) -> contextlib.AbstractContextManager[None]:
    """Return a context manager that interrupts a property which does not return."""
    return Watchdog(_Standstill()) if is_watched else contextlib.nullcontext()


class SafeProperty(Observer):
    """Passes the events of a run to a property, and catches the exceptions that it raises.

    What it raises is kept as its `fault`: in the middle of a run it would look as if the device had
    raised it. After that, and after a final violation, it is told no more. With `raises`, the end
    of the run raises the fault. `modules` have the classes that the property knows, if the devices
    have their own.
    """

    def __init__(
        self, judge: Property, modules: Iterable[ModuleType] = (), raises: bool = False
    ) -> None:
        self.judge = judge
        self.name = judge.name
        self.fault: Exception | None = None
        self._raises = raises
        self._translate = translation_into(modules) if modules else None
        self._is_outside, follows = is_outside(judge), follows_devices(judge)
        self._copies_events = judge.sealed or follows
        self._watcher: RunWatcher | None = None
        self._handlers = {kind: handlers(judge, kind) for kind in (*KINDS, CALL, CHANGE, QUIET)}
        if self._handlers[QUIET]:
            judge.awaits_quiet = True
        for kind in (*KINDS, CALL):
            if follows or self._handlers[kind]:
                setattr(self, f"on_{kind}", self._follow if follows else self._tell)

    @property
    def violation(self) -> Any:
        """The first violation, or None."""
        return self.judge.violation

    @property
    def _is_listening(self) -> bool:
        return self.fault is None and not (self.judge.violation and self.judge.final)

    def attach_to(self, run: Simulation) -> SafeProperty:
        """Let the property see the devices of a run; return what is to be told of the run."""
        from emulators.check.run_watcher import RunWatcher

        follows, listens = bool(self._handlers[CHANGE]), bool(self._handlers[QUIET])
        watcher = self._watcher = RunWatcher(run, self._tell, follows, listens)
        if watcher.follows:
            run.scheduler.after_step.append(lambda item: self._watch(watcher.after_step, item))
        return self

    def _devices(self) -> Mapping[int, Any]:
        watcher = self._watcher
        return DeviceCopies(watcher.indices, watcher.snapshot, self._translate) if watcher else {}

    def _watch(self, look: Callable[[Any], None], argument: object) -> None:
        if self._is_listening:
            try:
                look(argument)
            except Exception as error:
                self.fault = error

    def _follow(self, event: RawEvent) -> None:
        assert self._watcher is not None
        self._watch(self._watcher.before, event)
        self._tell(event)
        self._watch(self._watcher.after, event)

    def _tell(self, event: RawEvent) -> None:
        judge, kind = self.judge, event[0]
        for method in self._handlers[kind]:
            if self.fault is not None or (judge.violation and judge.final):
                return
            try:
                if self._is_outside:
                    if kind == QUIET:
                        judge.awaits_quiet = False
                    ask(judge, method, self._devices(), self._named(event))
                else:
                    method(event)
            except (Exception, Unresponsive) as error:
                self._keep(error, method)

    def _named(self, event: RawEvent) -> Event:
        if not self._copies_events:
            return Event._make(event)
        from emulators.check.value_snapshot import private_subject

        return Event(*event[:3], private_subject(event[3], self._translate))

    def _keep(self, error: BaseException, method: object) -> None:
        found = blamed(error, self.judge, method)
        if not isinstance(found, Exception):
            raise error
        self.fault = found

    def give_up(self, reason: str, hint: str) -> None:
        """Note that the devices which a property of one's own has seen were not the real ones."""
        if self._copies_events and self.fault is None:
            self.fault = CannotTell(reason, hint)

    def begin(self, number_of_devices: int) -> None:
        """Prepare the property for a run. Raises `PropertyMistake`."""
        self.judge.number_of_devices = number_of_devices
        with without_endless_loop(self.judge.sealed):
            ask(self.judge, self.judge.begin, {}, number_of_devices)

    def end(self, run: Simulation) -> None:
        """Let the property check the end of the run."""
        judge, before = self.judge, self.judge.violation
        try:
            if self._is_listening:
                with without_endless_loop(judge.sealed and judge.is_of_the_end()):
                    ask(judge, judge.end, self._devices(), as_seen_by(judge, run))
                found = judge.violation
                if before is None and found is not None:
                    failed = any(
                        failure.fatal and failure.device is not None for failure in run.failures
                    )
                    hint = "see the report of the failure" if failed else found.hint
                    judge.violation = replace(found, at_end=True, hint=hint)
        except Exception as error:
            self.fault = error
        if self._raises and self.fault is not None:
            raise self.fault


def raise_mistake(guards: Iterable[SafeProperty]) -> None:
    """Raise the first `PropertyMistake` of the properties of a run, if there is one."""
    for guard in guards:
        if isinstance(guard.fault, PropertyMistake):
            raise guard.fault
