"""Guard between a run and a property: neither its mistakes nor its looks reach the run."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from time import perf_counter
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.check.allowance import Allowance, Exhausted
from emulators.check.device_copies import (
    DeviceCopies,
    show_devices,
    shown_devices,
    translation_into,
)
from emulators.check.judgement import (
    HOLDS,
    NOT_JUDGED,
    NOT_OVER,
    NOTHING,
    UNDECIDED,
    VIOLATED,
    Judgement,
)
from emulators.check.mistakes import RAISED, PropertyMistake, blamed, is_outside, mistake_in
from emulators.check.violation import CannotTell
from emulators.EmulatorStub import set_active_emulator
from emulators.errors import Unresponsive, UsageError, describe, listed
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


def has_end(judge: Property) -> bool:
    """Return whether a property has an `end` of its own."""
    return getattr(judge.end, "__qualname__", "") != "Property.end"


class _RunWithCopies:
    """A run that is over, whose `devices` are those of `Property.devices`."""

    def __init__(self, run: object) -> None:
        self._run = run
        self.was_read = False

    @property
    def devices(self) -> list[Any]:
        """Copies of the devices that have not crashed."""
        return [*shown_devices().values()]

    def __getattr__(self, name: str) -> Any:
        self.was_read = True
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
    have their own. One with `patience` is judged unasked: after so many seconds of work it cannot
    tell, and it never keeps a run from beginning.
    """

    def __init__(
        self,
        judge: Property,
        modules: Iterable[ModuleType] = (),
        raises: bool = False,
        patience: float | None = None,
    ) -> None:
        self.allowance = None if patience is None else Allowance(patience)
        self._told: Counter[str] = Counter()
        self.is_over = self._end_has_looked = False
        self._judgement: Judgement | None = None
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
        hear = self._follow if follows else self._tell
        for kind in (*KINDS, CALL):
            if follows or self._handlers[kind]:
                setattr(self, f"on_{kind}", self._timed(hear))

    def _timed(self, work: Callable[[Any], None]) -> Callable[[Any], None]:
        """Return a function that does some work as long as the allowance lasts."""
        allowance = self.allowance
        if allowance is None:
            return work

        def timed(argument: object) -> None:
            if self.fault is None:
                began = perf_counter()
                work(argument)
                if not allowance.spend(perf_counter() - began) and self._is_listening:
                    self.fault = self._too_slow()

        return timed

    def _too_slow(self) -> CannotTell:
        return CannotTell("the run is too large to be judged unasked", f"--check {self.name}")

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
            run.scheduler.after_step.append(self._timed(partial(self._watch, watcher.after_step)))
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
                    self._told[kind] += 1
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
        try:
            with without_endless_loop(self.judge.sealed):
                ask(self.judge, self.judge.begin, {}, number_of_devices)
        except Exception as error:
            if self.allowance is None and not isinstance(error, CannotTell):
                raise
            self.fault = error

    def end(self, run: Simulation) -> None:
        """Let the property check the end of the run."""
        judge, before = self.judge, self.judge.violation
        self.is_over = True
        try:
            if self._is_listening:
                self._ask_end(run)
                found = judge.violation
                if before is None and found is not None:
                    failed = any(
                        failure.fatal and failure.device is not None for failure in run.failures
                    )
                    hint = "see the report of the failure" if failed else found.hint
                    judge.violation = replace(found, at_end=not judge.prefix_closed, hint=hint)
        except Exception as error:
            self.fault = error
        if self._raises and self.fault is not None:
            raise self.fault

    def _ask_end(self, run: Simulation) -> None:
        judge, seen = self.judge, as_seen_by(self.judge, run)
        if not has_end(judge):
            return
        devices = _NotedDevices(self._devices())
        if self.allowance is None:
            with without_endless_loop(judge.sealed and judge.is_of_the_end()):
                ask(judge, judge.end, devices, seen)
        else:
            try:
                with self.allowance.watched():
                    ask(judge, judge.end, devices, seen)
            except Exhausted:
                raise self._too_slow() from None
        self._end_has_looked = devices.was_read or getattr(seen, "was_read", True)

    # -- afterwards

    @classmethod
    def afterwards(cls, judge: Property) -> SafeProperty:
        """Return a guard for a property that has seen a whole run without one."""
        awaits_quiet, guard = judge.awaits_quiet, cls(judge)
        judge.awaits_quiet, guard.is_over, guard._is_outside = awaits_quiet, True, False
        return guard

    def judgement(self) -> Judgement:
        """Return what the property has found so far. What it raises for that is its `fault`."""
        if self._judgement is not None and self.fault is None:
            return self._judgement
        judge, violation, exempt = self.judge, self.judge.violation, {}
        outcome, detail = NOT_JUDGED, NOT_OVER
        try:
            if self.fault is None and self.is_over:
                exempt = dict(sorted(ask(judge, judge.exempt, self._devices()).items()))
                if violation is None:
                    outcome, detail = self._without_violation()
        except Exception as error:
            self.fault = error
        made = partial(Judgement, judge.name, judge.sentence, exempt=exempt)
        if violation is not None:
            return made(VIOLATED, violation.reason, violation.hint, violation)
        if isinstance(self.fault, CannotTell):
            return made(UNDECIDED, str(self.fault), self.fault.hint)
        if isinstance(self.fault, UsageError):
            return made(NOT_JUDGED, str(self.fault))
        if self.fault is not None:
            return made(NOT_JUDGED, f"the property itself fails: {describe(self.fault)}", _REPORT)
        self._judgement = made(outcome, detail) if self.is_over else None
        return made(outcome, detail)

    def has_judged(self) -> bool:
        """Return whether the property has had something to judge in the run so far."""
        with contextlib.suppress(Exception):
            if self.fault is None and (self.is_over or not has_end(self.judge)):
                return self._without_violation()[0] == HOLDS
        return False

    def _without_violation(self) -> tuple[str, str]:
        """Return `HOLDS` and of what, or `NOTHING` and why."""
        judge, devices = self.judge, self._devices()
        if reason := ask(judge, judge.not_judged, devices):
            return NOTHING, str(reason)
        looked_at = str(ask(judge, judge.looked_at, devices) or "")
        if looked_at or not self._is_outside:
            return HOLDS, looked_at
        told = [_counted(kind, self._told[kind]) for kind in own_kinds(judge) if self._told[kind]]
        if told or self._end_has_looked:
            return HOLDS, listed([*told, *(["the end of the run"] * self._end_has_looked)])
        return NOTHING, never_told(judge)


_REPORT = "this is a mistake of the property, not of the program: please report it"
_MOMENTS = {CHANGE: "state", QUIET: "quiet moment", "round": "round", CALL: "call"}


def _counted(kind: str, number: int) -> str:
    noun = _MOMENTS.get(kind, f"{kind} event")
    return f"{number:,} {noun}{'' if number == 1 else 's'}{' of devices' * (kind == CHANGE)}"


def own_kinds(judge: Property) -> list[str]:
    """Return the kinds of events for which a property has a method of its own."""
    return [
        kind
        for kind in (*KINDS, CALL, CHANGE, QUIET)
        if any(getattr(method, "__qualname__", "") != _OF_ALL for method in handlers(judge, kind))
    ]


_OF_ALL = "Property.on_round"


def never_told(judge: Property) -> str:
    """Return in words that none of the events has happened that a property waits for."""
    kinds = own_kinds(judge)
    if not kinds:
        return "it has looked at nothing"
    return f"there was no {'event' if len(kinds) > 3 else ' or '.join(kinds) + ' event'}"


class _NotedDevices(Mapping[int, Any]):
    """Devices that note whether somebody has looked at them."""

    def __init__(self, devices: Mapping[int, Any]) -> None:
        self._devices, self.was_read = devices, False

    def __iter__(self) -> Iterator[int]:
        self.was_read = True
        return iter(self._devices)

    def __len__(self) -> int:
        self.was_read = True
        return len(self._devices)

    def __getitem__(self, index: int) -> Any:
        self.was_read = True
        return self._devices[index]


def raise_mistake(guards: Iterable[SafeProperty]) -> None:
    """Raise the first `PropertyMistake` of the properties that a run was asked to check."""
    for guard in guards:
        if isinstance(guard.fault, PropertyMistake) and guard.allowance is None:
            raise guard.fault
