"""Guard between a run and a property: neither its mistakes nor its looks reach the run."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property, partial
from types import ModuleType
from typing import TYPE_CHECKING, Any, cast

from emulators.base.cannot_tell import CannotTell
from emulators.base.errors import Unresponsive, UsageError, describe
from emulators.base.phrases import listed
from emulators.events.model import (
    CALL,
    CHANGE,
    MESSAGE_KINDS,
    QUIET,
    Event,
    Observer,
    RawEvent,
    as_event,
)
from emulators.properties.budget import BudgetExhausted, ResourceBudget
from emulators.properties.fault_log import FaultLog
from emulators.properties.guarded_calls import (
    HANDLER_NAMES,
    EventListener,
    call_guarded,
    describe_missing_events,
    handled_event_kinds,
    handlers_by_kind,
    interrupt_endless_loop,
    overrides,
    overrides_end,
    run_view_for,
    takes_raw_events,
    watches_devices,
)
from emulators.properties.mistakes import (
    PropertyMistake,
    blame_property,
    is_user_defined,
)
from emulators.properties.property_interface import PropertyInterface
from emulators.properties.property_verdict import (
    BLOCKED,
    HOLDS,
    NOT_JUDGED,
    NOTHING_TO_JUDGE,
    RUN_NOT_OVER,
    UNDECIDED,
    VIOLATED,
    PropertyVerdict,
)
from emulators.properties.snapshots.device_copies import (
    DeviceCopies,
    make_class_translator,
)

if TYPE_CHECKING:  # what a run without properties does not need is imported where it is used
    from emulators.properties.dispatcher import Dispatcher, SharingInterface
    from emulators.properties.run_watcher import RunWatcher
    from emulators.simulation.simulation import Simulation


class _Ear:
    """Does some work for a guard with each event, while its property listens, and never raises.

    `method` is the one of the property that the work calls; `calls` says how often it was done.
    """

    __slots__ = ("_guard", "_judge", "_method", "_next_timed", "_work", "calls")

    def __init__(self, guard: PropertyGuard, work: EventListener, method: object = None) -> None:
        self._guard, self._judge, self._work, self._method = guard, guard.checker, work, method
        self.calls, self._next_timed = 0, _NEVER if guard.budget is None else 1

    def hear(self, event: object) -> None:
        """Do the work."""
        if self._guard._fault is None and (self._judge.violation is None or not self._judge.final):
            self.calls = calls = self.calls + 1
            work = self._work
            try:
                if calls != self._next_timed:
                    work(event)
                elif allowance := self._guard.budget:
                    self._next_timed += allowance.run_timed(work, event)
            except (Exception, BudgetExhausted, Unresponsive) as error:
                self._guard.record_error(error, self._method)
            if self._judge.violation is not None:
                self._guard.note_violation()


_NEVER = 0


def _all_of(ears: list[_Ear]) -> EventListener:
    """Return a function that lets one or more ears hear an event."""

    def hear(event: object) -> None:
        for ear in ears:
            ear.hear(event)

    return ears[0].hear if len(ears) == 1 else hear


class PropertyGuard(Observer):
    """Passes the events of a run to a property, and catches the exceptions that it raises.

    What it raises is kept as its `fault`: in the middle of a run it would look as if the device had
    raised it. After that, and after a final violation, it is told no more. With `raises`, the end
    of the run raises the fault. `modules` have the classes that the property knows, if the devices
    have their own. One with `patience` is judged unasked: after so many seconds of work it cannot
    tell, and it never keeps a run from beginning. `on_decided` is called at a final violation.
    """

    def __init__(
        self,
        judge: PropertyInterface,
        modules: Iterable[ModuleType] = (),
        raises: bool = False,
        patience: float | None = None,
    ) -> None:
        self.budget = None if patience is None else ResourceBudget(patience)
        self._is_outside = is_user_defined(judge)
        self.is_over = self._end_has_looked = False
        self._judgement: PropertyVerdict | None = None
        self.checker = judge
        self.name = judge.name
        self._fault: Exception | None = None
        self._raises = raises
        self._translate = make_class_translator(modules) if modules else None
        self._is_raw, follows = takes_raw_events(judge), watches_devices(judge)
        self.wants_names = self._is_raw and self._is_outside  # `_asking` names its copies itself
        self._copies_events = judge.sealed or follows
        self._run: Simulation | None = None
        self._copies: DeviceCopies | None = None
        self.on_decided: Callable[[], object] = bool
        self._dispatcher: Dispatcher | None = None
        self._methods = {
            kind: methods
            for kind, methods in handlers_by_kind(judge).items()
            if not (self._is_raw and judge.ignores(kind))
        }
        if QUIET in self._methods:
            judge.awaits_quiet = True
        # The work of a watcher is charged to one allowance, and quiet is told after an event.
        self._watches_alone = follows and (patience is not None or QUIET in self._methods)
        self._dispatched = [*filter(self._can_be_dispatched, self._methods)]
        self._ears: dict[str, list[_Ear]] = {}
        self._listeners: dict[str, EventListener] = {}
        self._listen_to([kind for kind in self._methods if kind not in self._dispatched])
        if self._watches_alone:
            follow = _Ear(self, self._follow).hear
            for kind in HANDLER_NAMES:
                setattr(self, f"on_{kind}", follow)

    def _can_be_dispatched(self, kind: str) -> bool:
        """Return whether there is one method for a kind, and it needs no more than to be called."""
        if not self._is_raw or self._watches_alone or self.budget is not None:
            return False
        sees_shared_devices = self.wants_names and self._translate is None
        return len(self._methods[kind]) == 1 and (kind != CHANGE or sees_shared_devices)

    def _listen_to(self, kinds: Iterable[str]) -> None:
        """Pass on the events of some kinds, as an observer."""
        for kind in kinds:
            self._ears[kind] = [self._ear(kind, method) for method in self._methods[kind]]
            self._listeners[kind] = _all_of(self._ears[kind])
            setattr(self, f"on_{kind}", self._listeners[kind])

    def _ear(self, kind: str, method: EventListener) -> _Ear:
        sees_devices = self._is_outside and kind in (CHANGE, QUIET)
        is_direct = self._is_raw and not sees_devices
        return _Ear(self, method if is_direct else self._asking(kind, method), method)

    def _asking(self, kind: str, method: EventListener) -> EventListener:
        """Return a function that calls a method with a named event, the devices, and no run."""
        judge, copies = self.checker, self._copies_events
        with_names = as_event if kind in MESSAGE_KINDS else partial(tuple.__new__, Event)
        if copies:
            from emulators.properties.snapshots.value_snapshot import copy_event_subject

        def asking(event: RawEvent) -> None:
            if kind == QUIET:
                judge.awaits_quiet = False
            if copies and event[3] is not None:
                event = (*event[:3], copy_event_subject(event[3], self._translate))
            before = judge.violation
            call_guarded(judge, method, self._devices(), with_names(event))
            if kind == CHANGE and judge.violation is not before:
                self.note_violation(event[2])

        return asking

    def _too_slow(self) -> CannotTell:
        return CannotTell("the run is too large to be checked by default", f"--check {self.name}")

    @property
    def violation(self) -> Any:
        """The first violation, or None."""
        return self.checker.violation

    @property
    def _is_listening(self) -> bool:
        return self.error is None and not (self.checker.violation and self.checker.final)

    def attach_to(self, run: Simulation) -> PropertyGuard:
        """Let the property see the devices of a run; return what is to be told of the run."""
        self._run = run
        self.checker.note_clocks(run)
        FaultLog.for_run(run)
        if self._watches_alone:
            run.scheduler.after_step.append(_Ear(self, self._watcher.after_step).hear)
        elif self.budget is None:
            self._join_dispatcher(run)
        return self

    def _join_dispatcher(self, run: Simulation) -> None:
        from emulators.properties.dispatcher import SHARED_KINDS, Dispatcher

        dispatcher = self._dispatcher = Dispatcher.for_run(run, self.checker.watches)
        kinds = self._dispatched
        if self.checker.sharing_key() and {*kinds}.issuperset(SHARED_KINDS):
            dispatcher.subscribe_shared(self, cast("SharingInterface", self.checker))
            kinds = [kind for kind in kinds if kind not in SHARED_KINDS]
        for kind in kinds:
            dispatcher.subscribe(self, kind, self._methods[kind][0])
        if CHANGE in self._methods:
            self._watcher = dispatcher.watch_devices(self, self._listeners.get(CHANGE))

    def note_violation(self, changed: int | None = None) -> None:
        """Note that the property has a violation, perhaps a new one in a device that `changed`."""
        judge = self.checker
        if judge.violation is not None and changed is not None:
            judge.violation = replace(judge.violation, changed=changed)
        if judge.violation is not None and judge.final:
            self._stop_listening()
            self.on_decided()

    def _stop_listening(self) -> None:
        if self._dispatcher is not None:
            self._dispatcher.unsubscribe(self)

    @property
    def error(self) -> Exception | None:
        """What the property has raised, or why it cannot tell."""
        return self._fault

    @error.setter
    def error(self, fault: Exception | None) -> None:
        self._fault = fault
        if fault is not None:
            self._stop_listening()

    @cached_property
    def _watcher(self) -> RunWatcher:
        """Made when it is needed: most properties never look at a device."""
        from emulators.properties.run_watcher import RunWatcher

        assert self._run is not None
        on_change, on_quiet = map(self._listeners.get, (CHANGE, QUIET))
        return RunWatcher(self._run, on_change, on_quiet, self.checker.watches)

    def _devices(self) -> Mapping[int, Any]:
        if self._run is None:
            return {}
        if self._copies is None or self._copies.was_used:
            self._copies = DeviceCopies(self._indices, self._snapshot, self._translate)
        return self._copies

    def _indices(self) -> Collection[int]:
        return self._watcher.indices()

    def _snapshot(self, index: int) -> Any:
        return self._watcher.snapshot(index)

    def _follow(self, event: RawEvent) -> None:
        self._watcher.handle_event(event, self._listeners.get(event[0]))

    def record_error(self, error: BaseException, method: object) -> None:
        """Keep what a method of the property has raised as its `fault`; None is the watcher."""
        if isinstance(error, BudgetExhausted):
            self.error = self._too_slow() if self._is_listening else self.error
            return
        found = error if method is None else blame_property(error, self.checker, method)
        if not isinstance(found, Exception):
            raise error
        self.error = found

    def mark_inconclusive(self, reason: str, hint: str) -> None:
        """Note that the devices which a property of one's own has seen were not the real ones."""
        if self._copies_events and self.error is None:
            self.error = CannotTell(reason, hint)

    def begin(self, number_of_devices: int) -> None:
        """Prepare the property for a run. Raises `PropertyMistake`."""
        self.checker.number_of_devices = number_of_devices
        if self._dispatcher is None:  # it is not attached to a run
            self._listen_to(self._dispatched)
        try:
            with interrupt_endless_loop(self.checker.sealed and overrides(self.checker, "begin")):
                call_guarded(self.checker, self.checker.begin, {}, number_of_devices)
        except Exception as error:
            if self.budget is None and not isinstance(error, CannotTell):
                raise
            self.error = error
        self.note_violation()

    def end(self, run: Simulation) -> None:
        """Let the property check the end of the run."""
        judge, before = self.checker, self.checker.violation
        self.is_over = True
        try:
            if self._is_listening:
                self._ask_end(run)
                found = judge.violation
                if before is None and found is not None:
                    failed = any(
                        failure.fatal and failure.device is not None for failure in run.failures
                    )
                    hint = "see the failure report" if failed else found.hint
                    judge.violation = replace(found, at_end=not judge.prefix_closed, hint=hint)
        except Exception as error:
            self.error = error
        if self._raises and self.error is not None:
            raise self.error

    def holds_at_rest(self) -> bool:
        """Return what the property says to that. What it raises is its `fault`."""
        try:  # `call_guarded` takes a plain False for a mistake
            return bool(
                call_guarded(
                    self.checker, lambda: self.checker.holds_at_rest() or None, self._devices()
                )
            )
        except Exception as error:
            self.error = error
            return False

    def _ask_end(self, run: Simulation) -> None:
        judge, seen = self.checker, run_view_for(self.checker, run)
        if not overrides_end(judge):
            return
        devices = _NotedDevices(self._devices())
        if self.budget is None:
            with interrupt_endless_loop(judge.sealed and judge.is_checked_only_at_end()):
                call_guarded(judge, judge.end, devices, seen)
        else:
            try:
                with self.budget.enforced():
                    call_guarded(judge, judge.end, devices, seen)
            except BudgetExhausted:
                raise self._too_slow() from None
        self._end_has_looked = devices.was_read or getattr(seen, "was_read", True)

    # -- afterwards

    @classmethod
    def for_finished_run(cls, judge: PropertyInterface) -> PropertyGuard:
        """Return a guard for a property that has seen a whole run without one."""
        awaits_quiet, guard = judge.awaits_quiet, cls(judge)
        judge.awaits_quiet, guard.is_over, guard._is_outside = awaits_quiet, True, False
        return guard

    def verdict(self) -> PropertyVerdict:
        """Return what the property has found so far. What it raises for that is its `fault`."""
        if self._judgement is not None and self.error is None:
            return self._judgement
        judge, violation, exempt = self.checker, self.checker.violation, {}
        outcome, detail = NOT_JUDGED, RUN_NOT_OVER
        try:
            if self.error is None and self.is_over:
                exempt = dict(sorted(call_guarded(judge, judge.exempt, self._devices()).items()))
                if violation is None:
                    outcome, detail = self._without_violation()
        except Exception as error:
            self.error = error
        made = partial(PropertyVerdict, judge.name, judge.sentence, exempt=exempt)
        if violation is not None:
            return made(VIOLATED, violation.reason, violation.hint, violation)
        if isinstance(self.error, CannotTell):
            return made(UNDECIDED, str(self.error), self.error.hint)
        if isinstance(self.error, UsageError):
            return made(NOT_JUDGED, str(self.error))
        if self.error is not None:
            return made(NOT_JUDGED, f"the property itself fails: {describe(self.error)}", _REPORT)
        self._judgement = made(outcome, detail) if self.is_over else None
        return made(outcome, detail)

    def has_checked_anything(self) -> bool:
        """Return whether the property has had something to judge in the run so far."""
        with contextlib.suppress(Exception):
            if self.error is None and (self.is_over or not overrides_end(self.checker)):
                return self._without_violation()[0] != NOTHING_TO_JUDGE
        return False

    def _without_violation(self) -> tuple[str, str]:
        """Return `HOLDS` and of what, or else `BLOCKED` or `NOTHING_TO_JUDGE` and why."""
        judge, devices = self.checker, self._devices()
        if judge._blocked_because:
            return BLOCKED, judge._blocked_because
        if reason := call_guarded(judge, judge.not_judged, devices):
            return NOTHING_TO_JUDGE, str(reason)
        looked_at = str(call_guarded(judge, judge.looked_at, devices) or "")
        if looked_at or not self._is_outside:
            return HOLDS, looked_at
        calls = {kind: sum(ear.calls for ear in ears) for kind, ears in self._ears.items()}
        if self._dispatcher is not None:
            calls |= {kind: self._dispatcher.event_counts[kind] for kind in self._dispatched}
        told = [
            _counted(kind, calls[kind]) for kind in handled_event_kinds(judge) if calls.get(kind)
        ]
        if told or self._end_has_looked:
            return HOLDS, listed([*told, *(["the end of the run"] * self._end_has_looked)])
        return NOTHING_TO_JUDGE, describe_missing_events(judge)


_REPORT = "this is a bug in the property, not in the program: please report it"
_MOMENTS = {CHANGE: "state", QUIET: "quiet moment", "round": "round", CALL: "call"}


def _counted(kind: str, number: int) -> str:
    noun = _MOMENTS.get(kind, f"{kind} event")
    return f"{number:,} {noun}{'' if number == 1 else 's'}{' of devices' * (kind == CHANGE)}"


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


def raise_first_mistake(guards: Iterable[PropertyGuard]) -> None:
    """Raise the first `PropertyMistake` of the properties that a run was asked to check."""
    for guard in guards:
        if isinstance(guard.error, PropertyMistake) and guard.budget is None:
            raise guard.error
