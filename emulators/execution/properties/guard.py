"""The guard between a run and a property, which keeps the property from affecting the run.

A guard catches the property's exceptions, shows it copies of the devices, and computes its verdict.
An event reaches the property along one of two paths:

- If the handler only needs to be called, the guard subscribes it to the run's `Dispatcher`, which
  calls it directly. This is the fast path.
- Otherwise the guard observes the run itself, with an ``on_<kind>`` attribute that wraps the
  handler. The wrapper can copy the event, provide the devices, and measure the time.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property, partial
from types import ModuleType
from typing import TYPE_CHECKING, Any, cast

from emulators.engine.events.model import (
    CALL,
    CHANGE,
    MESSAGE_KINDS,
    QUIET,
    Event,
    Observer,
    RawEvent,
    as_event,
)
from emulators.execution.properties.assertions import is_failed_check
from emulators.execution.properties.budget import BudgetExhausted, ResourceBudget
from emulators.execution.properties.fault_log import FaultLog
from emulators.execution.properties.guarded_calls import (
    HANDLER_NAMES,
    EventListener,
    call_guarded,
    describe_missing_events,
    handled_event_kinds,
    handlers_by_kind,
    interrupt_endless_loop,
    overrides,
    overrides_end,
    report_assertion,
    run_view_for,
    takes_raw_events,
    watches_devices,
)
from emulators.execution.properties.mistakes import (
    PropertyMistake,
    blame_property,
    is_user_defined,
)
from emulators.execution.properties.property_interface import PropertyInterface
from emulators.execution.properties.property_verdict import RUN_NOT_OVER, PropertyVerdict
from emulators.execution.properties.snapshots.device_copies import (
    DeviceCopies,
    make_class_translator,
)
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.errors import Unresponsive, UsageError, describe
from emulators.support.base.outcomes import (
    BLOCKED,
    HOLDS,
    NOT_JUDGED,
    NOTHING_TO_JUDGE,
    UNDECIDED,
    VIOLATED,
)
from emulators.support.base.phrases import listed, plural

if TYPE_CHECKING:  # These are imported where they are used: a run without properties needs none.
    from emulators.engine.simulation.simulation import Simulation
    from emulators.execution.properties.dispatcher import Dispatcher, SharingInterface
    from emulators.execution.properties.run_watcher import RunWatcher

__roles__ = ("checks_properties", "calls_suite")

_NEVER = 0
"""A call number that is never reached, because calls are counted from 1."""
_BUG_HINT = "this is a bug in the property, not in the program: please report it"
_EVENT_NOUNS = {CHANGE: "state", QUIET: "quiet moment", "round": "round", CALL: "call"}


class _GuardedListener:
    """Wraps a callback so that its exceptions go to a guard, and its time to the guard's budget.

    `method` is the property's method that the callback calls, which is blamed for exceptions. It is
    None if the callback belongs to the `RunWatcher`. `call_count` counts the calls that were made.
    """

    __slots__ = ("_callback", "_checker", "_guard", "_method", "_next_timed_call", "call_count")

    def __init__(
        self, guard: PropertyGuard, callback: EventListener, method: object = None
    ) -> None:
        self._guard = guard
        self._checker = guard.checker
        self._callback = callback
        self._method = method
        """The property's method to blame for an exception, or None for a watcher's callback."""
        self.call_count = 0
        self._next_timed_call = _NEVER if guard.budget is None else 1
        """The number of the next call to time. Only some calls are timed, to keep it cheap."""

    def handle(self, event: object) -> None:
        """Pass an event to the callback, unless the property has failed or is finally violated."""
        # Hot path: this repeats `PropertyGuard._is_listening` to save a call.
        checker = self._checker
        if self._guard._error is not None or (checker.violation is not None and checker.final):
            return
        self.call_count += 1
        callback = self._callback
        try:
            if self.call_count != self._next_timed_call:
                callback(event)
            elif budget := self._guard.budget:
                # This charges the budget for a batch of calls, and returns the batch's size.
                self._next_timed_call += budget.run_timed(callback, event)
        except (Exception, BudgetExhausted, Unresponsive) as error:
            self._guard.record_error(error, self._method, event)
        if checker.violation is not None:
            self._guard.note_violation()


def _combine(listeners: list[_GuardedListener]) -> EventListener:
    """Return one function that passes an event to all the listeners, in order."""
    if len(listeners) == 1:
        return listeners[0].handle

    def handle_all(event: object) -> None:
        for listener in listeners:
            listener.handle(event)

    return handle_all


class PropertyGuard(Observer):
    """Passes the events of a run to the property `judge`, and catches its exceptions.

    An exception is stored in `error`, because in the middle of a run it would look as if a device
    had raised it. After an error or a final violation, the property receives no more events.

    - `modules` contain the classes that the property knows. Pass them if the devices have loaded
      their classes separately, so that copies of devices and messages can be translated.
    - With `raises`, `end` raises the stored error.
    - `patience` is set for a default check, which the user has not asked for. After that many
      seconds of work, its verdict is *cannot tell*. It never keeps a run from starting.
    """

    def __init__(
        self,
        judge: PropertyInterface,
        modules: Iterable[ModuleType] = (),
        raises: bool = False,
        patience: float | None = None,
    ) -> None:
        self.checker = judge
        self.name = judge.name
        self.budget = None if patience is None else ResourceBudget(patience)
        self.is_over = False
        self.on_decided: Callable[[], object] = lambda: None
        """Called when the property has a final violation."""
        self._raises = raises
        self._translate = make_class_translator(modules) if modules else None
        self._error: Exception | None = None
        self._cached_verdict: PropertyVerdict | None = None
        self._end_has_read_run = False
        self._run: Simulation | None = None
        self._dispatcher: Dispatcher | None = None
        self._copies: DeviceCopies | None = None

        self._is_user_defined = is_user_defined(judge)
        self._counts_observations = self._is_user_defined
        """Whether the verdict counts the events if the property does not say what it examined."""
        self._takes_raw_events = takes_raw_events(judge)
        # Only direct calls need named events from the run: `_isolate` adds the names itself.
        self.wants_names = self._takes_raw_events and self._is_user_defined
        needs_watcher = watches_devices(judge)
        self._needs_copies = judge.sealed or needs_watcher
        self._handlers = self._find_active_handlers()
        if QUIET in self._handlers:
            judge.awaits_quiet = True
        # The dispatcher's shared watcher does not serve two cases: its time cannot be charged to
        # one budget, and `quiet` must follow the property's handler for the event that caused it.
        self._has_private_watcher = needs_watcher and (
            patience is not None or QUIET in self._handlers
        )

        self._dispatched_kinds = [kind for kind in self._handlers if self._can_dispatch(kind)]
        self._guarded_listeners: dict[str, list[_GuardedListener]] = {}
        self._listeners: dict[str, EventListener] = {}
        self._install_listeners()

    # -- connecting the property to a run

    def _find_active_handlers(self) -> dict[str, list[EventListener]]:
        """Return the property's handlers by kind of event, without those that it `ignores`."""
        handlers = handlers_by_kind(self.checker)
        if not self._takes_raw_events:
            return handlers
        return {kind: handlers[kind] for kind in handlers if not self.checker.ignores(kind)}

    def _install_listeners(self) -> None:
        """Give the guard ``on_<kind>`` methods for the events that the dispatcher will not deliver.

        If the guard has its own `RunWatcher`, events of every kind go through that first.
        """
        self._listen_to([kind for kind in self._handlers if kind not in self._dispatched_kinds])
        if self._has_private_watcher:
            listener = _GuardedListener(self, self._pass_through_watcher).handle
            for kind in HANDLER_NAMES:
                setattr(self, f"on_{kind}", listener)

    def _can_dispatch(self, kind: str) -> bool:
        """Return whether the dispatcher can call the handler for a kind of event directly."""
        guard_must_see_events = self._has_private_watcher or self.budget is not None
        if guard_must_see_events or not self._takes_raw_events:
            return False
        if len(self._handlers[kind]) != 1:  # It has both `on_event` and ``on_<kind>``.
            return False
        if kind == CHANGE:
            # The dispatcher passes changes only as named events, with untranslated device copies.
            return self.wants_names and self._translate is None
        return True

    def _listen_to(self, kinds: Iterable[str]) -> None:
        """Give the guard an ``on_<kind>`` method for each kind, which calls the property."""
        for kind in kinds:
            guarded = [self._guard_handler(kind, method) for method in self._handlers[kind]]
            self._guarded_listeners[kind] = guarded
            self._listeners[kind] = _combine(guarded)
            setattr(self, f"on_{kind}", self._listeners[kind])

    def _guard_handler(self, kind: str, method: EventListener) -> _GuardedListener:
        """Wrap an event handler of the property, so that the guard catches its exceptions.

        The handler is also isolated from the run, unless the property takes raw events. A
        user-defined `on_change` or `on_quiet` is always isolated, which gives it the devices.
        """
        needs_devices = self._is_user_defined and kind in (CHANGE, QUIET)
        if self._takes_raw_events and not needs_devices:
            return _GuardedListener(self, callback=method, method=method)
        return _GuardedListener(self, callback=self._isolate(kind, method), method=method)

    def _isolate(self, kind: str, method: EventListener) -> EventListener:
        """Return a function that calls a handler through `call_guarded`, isolated from the run.

        The handler gets an `Event` instead of the raw tuple, if necessary with a copy of its
        subject. The function also records that the network has been quiet, and which device's
        change has caused a violation.
        """
        checker = self.checker
        needs_copies = self._needs_copies
        # Without an envelope to convert, the tuple's constructor is a faster `as_event`.
        add_names = as_event if kind in MESSAGE_KINDS else partial(tuple.__new__, Event)
        if needs_copies:
            from emulators.execution.properties.snapshots.value_snapshot import copy_event_subject

        def call_handler(event: RawEvent) -> None:
            event_kind, time, device, subject = event  # hot path
            if kind == QUIET:
                checker.awaits_quiet = False
            if needs_copies and subject is not None:
                event = (event_kind, time, device, copy_event_subject(subject, self._translate))
            previous_violation = checker.violation
            call_guarded(checker, method, self._device_copies(), add_names(event))
            if kind == CHANGE and checker.violation is not previous_violation:
                self.note_violation(changed=device)

        return call_handler

    def attach_to(self, run: Simulation) -> PropertyGuard:
        """Connect the property to a run, and return the observer that the run should add."""
        self._run = run
        self.checker.note_clocks(run)
        FaultLog.for_run(run)  # The report will need the faults from the start of the run.
        if self._has_private_watcher:
            run.scheduler.after_step.append(_GuardedListener(self, self._watcher.after_step).handle)
        elif self.budget is None:  # With a budget, the guard has to time the handlers itself.
            self._subscribe_to_dispatcher(run)
        return self

    def _subscribe_to_dispatcher(self, run: Simulation) -> None:
        """Let the run's dispatcher call the handlers that need no wrapper, and report changes.

        Properties with equal sharing keys keep the same records. For the `SHARED_KINDS` of events,
        the dispatcher updates those records once for all of them.
        """
        from emulators.execution.properties.dispatcher import SHARED_KINDS, Dispatcher

        dispatcher = Dispatcher.for_run(run, self.checker.watches)
        self._dispatcher = dispatcher
        kinds = self._dispatched_kinds
        if self.checker.sharing_key() and set(kinds).issuperset(SHARED_KINDS):
            dispatcher.subscribe_shared(self, cast("SharingInterface", self.checker))
            kinds = [kind for kind in kinds if kind not in SHARED_KINDS]
        for kind in kinds:
            (handler,) = self._handlers[kind]
            dispatcher.subscribe(self, kind, handler)
        if CHANGE in self._handlers:
            self._watcher = dispatcher.watch_devices(self, self._listeners.get(CHANGE))

    def _unsubscribe(self) -> None:
        """Stop the events that the dispatcher delivers directly to the property."""
        if self._dispatcher is not None:
            self._dispatcher.unsubscribe(self)

    # -- showing the devices

    @cached_property
    def _watcher(self) -> RunWatcher:
        """The source of device snapshots, created lazily: most properties inspect no device."""
        from emulators.execution.properties.run_watcher import RunWatcher

        assert self._run is not None
        on_change = self._listeners.get(CHANGE)
        on_quiet = self._listeners.get(QUIET)
        return RunWatcher(self._run, on_change, on_quiet, self.checker.watches)

    def _pass_through_watcher(self, event: RawEvent) -> None:
        """Let the private watcher inspect the event's device, and then call the property."""
        kind, _, _, _ = event  # hot path
        self._watcher.handle_event(event, self._listeners.get(kind))

    def _device_copies(self) -> Mapping[int, Any]:
        """Return the mapping from indices to copies of the devices, for one call of the property.

        The previous mapping is reused if the property has not taken anything from it. The mapping
        is empty if the guard is not attached to a run.
        """
        if self._run is None:
            return {}
        if self._copies is None or self._copies.was_used:
            must_copy = self.checker.sealed or self._translate is not None
            original = None if must_copy else self._get_original
            self._copies = DeviceCopies(
                self._get_indices, self._get_snapshot, self._translate, original
            )
        return self._copies

    def _get_indices(self) -> Collection[int]:
        """Return the indices of the visible devices.

        Passing this method instead of `_watcher.indices` avoids creating the watcher too early.
        """
        return self._watcher.indices()

    def _get_snapshot(self, index: int) -> Any:
        """Return the latest snapshot of a device.

        Passing this method instead of `_watcher.snapshot` avoids creating the watcher too early.
        """
        return self._watcher.snapshot(index)

    def _get_original(self, index: int) -> Any:
        assert self._run is not None
        port = self._run.ports.get(index)
        return None if port is None or port.main_task is None else port.device

    # -- violations and errors

    @property
    def violation(self) -> Any:
        """The first violation, or None."""
        return self.checker.violation

    @property
    def error(self) -> Exception | None:
        """The property's exception, or a `CannotTell`. Setting it stops the flow of events."""
        return self._error

    @error.setter
    def error(self, error: Exception | None) -> None:
        """Store the error. A property that has failed must not get any more events."""
        self._error = error
        if error is not None:
            self._unsubscribe()

    @property
    def _is_listening(self) -> bool:
        """Whether the property still gets events: it has no error and no final violation."""
        return self.error is None and not (self.checker.violation and self.checker.final)

    def note_violation(self, changed: int | None = None) -> None:
        """React to the property's violation, if it has one: a final one stops the flow of events.

        `changed` is the device whose change has just caused the violation, if any.
        """
        checker = self.checker
        if checker.violation is None:
            return
        if changed is not None:
            checker.violation = replace(checker.violation, changed=changed)
        if checker.final:
            self._unsubscribe()
            self.on_decided()

    def record_error(self, error: BaseException, method: object, event: object = None) -> None:
        """Store an exception that was raised while `event` was handled, or report its `assert`.

        `method` is the property's method to blame, or None if the exception is the watcher's.
        An interruption that is not the property's mistake, such as `SystemExit`, is raised again.
        """
        if isinstance(error, BudgetExhausted):
            if self._is_listening:
                self.error = self._out_of_budget_error()
            return
        if method is not None and is_failed_check(error):
            report_assertion(self.checker, error, event)
            self.note_violation()
            return
        blamed = error if method is None else blame_property(error, self.checker, method)
        if not isinstance(blamed, Exception):
            raise error
        self.error = blamed

    def _out_of_budget_error(self) -> CannotTell:
        return CannotTell("the run is too large to be checked by default", f"--check {self.name}")

    def mark_inconclusive(self, reason: str, hint: str) -> None:
        """Make the verdict *cannot tell*, unless there is a violation or an error already."""
        if self.error is None:
            self.error = CannotTell(reason, hint)

    # -- the start and the end of the run

    def begin(self, number_of_devices: int) -> None:
        """Prepare the property for a run. Raises `PropertyMistake`.

        A default check, which the user has not asked for, must not keep the run from starting. So
        its error is stored instead of raised, as is a `CannotTell` from any property.
        """
        self.checker.number_of_devices = number_of_devices
        if self._dispatcher is None:  # The guard is not attached, so it must pass on all events.
            self._listen_to(self._dispatched_kinds)
        try:
            # A property with the `sealed` flag may come from the user's file, and may loop forever.
            needs_watchdog = self.checker.sealed and overrides(self.checker, "begin")
            with interrupt_endless_loop(needs_watchdog):
                call_guarded(self.checker, self.checker.begin, {}, number_of_devices)
        except Exception as error:
            is_default_check = self.budget is not None
            if not is_default_check and not isinstance(error, CannotTell):
                raise
            self.error = error
        self.note_violation()

    def holds_at_rest(self) -> bool:
        """Return whether the property would hold if the servers only repeated themselves.

        This calls the property's `holds_at_rest`. If that raises an exception, the exception is
        stored in `error`, and the result is False.
        """
        try:
            return bool(
                call_guarded(self.checker, self.checker.holds_at_rest, self._device_copies())
            )
        except Exception as error:
            self.error = error
            return False

    def end(self, run: Simulation) -> None:
        """Let the property check the end of the run.

        An exception is stored in `error`. If the guard was created with `raises`, a stored error is
        raised now, even if it happened earlier in the run.
        """
        self.is_over = True
        was_violated = self.checker.violation is not None
        try:
            if self._is_listening:
                self._call_end(run)
                if not was_violated:
                    self._annotate_violation_at_end(run)
        except Exception as error:
            self.error = error
        if self._raises and self.error is not None:
            raise self.error

    def _call_end(self, run: Simulation) -> None:
        """Call the property's `end` under a time limit, and note whether it inspected anything."""
        checker = self.checker
        if not overrides_end(checker):
            return
        run_view = run_view_for(checker, run)
        devices = _ReadTrackingDevices(self._device_copies())
        if self.budget is None:
            needs_watchdog = checker.sealed and checker.is_checked_only_at_end()
            with interrupt_endless_loop(needs_watchdog):
                call_guarded(checker, checker.end, devices, run_view)
        else:
            try:
                with self.budget.enforced():
                    call_guarded(checker, checker.end, devices, run_view)
            except BudgetExhausted:
                raise self._out_of_budget_error() from None
        # `run_view` tracks reads only if the property has the `sealed` flag. Otherwise, assume that
        # the property has read it.
        self._end_has_read_run = devices.was_read or getattr(run_view, "was_read", True)

    def _annotate_violation_at_end(self, run: Simulation) -> None:
        """Mark a violation as found by `end`. If a device has failed, the hint points to that."""
        violation = self.checker.violation
        if violation is None:
            return
        has_failed = any(failure.fatal and failure.device is not None for failure in run.failures)
        hint = "see the failure report" if has_failed else violation.hint
        # A prefix-closed property would stay violated in a longer run, so the end is not to blame.
        at_end = not self.checker.prefix_closed
        self.checker.violation = replace(violation, at_end=at_end, hint=hint)

    # -- the verdict

    @classmethod
    def for_finished_run(cls, judge: PropertyInterface) -> PropertyGuard:
        """Return a guard whose only job is to compute the verdict of the property `judge`.

        The property must already have observed a whole run by itself, without a guard.
        """
        awaits_quiet = judge.awaits_quiet
        guard = cls(judge)
        judge.awaits_quiet = awaits_quiet  # The constructor has reset it for a new run.
        guard.is_over = True
        # The guard has counted no events, so it must not conclude that the property saw none.
        guard._counts_observations = False
        return guard

    def verdict(self) -> PropertyVerdict:
        """Return the property's verdict so far. An exception on the way is stored in `error`."""
        if self._cached_verdict is not None and self.error is None:
            return self._cached_verdict
        checker = self.checker
        violation = checker.violation
        exempt: dict[int, str] = {}
        outcome = NOT_JUDGED
        detail = RUN_NOT_OVER
        if self.error is None and self.is_over:
            try:
                reasons = call_guarded(checker, checker.exempt, self._device_copies())
                exempt = dict(sorted(reasons.items()))
                if exempt and self._run is not None:
                    FaultLog.for_run(self._run).update_exemptions(exempt)
                if violation is None:
                    outcome, detail = self._outcome_without_violation()
            except Exception as error:
                self.error = error

        make_verdict = partial(PropertyVerdict, checker.name, checker.sentence, exempt=exempt)
        if violation is not None:
            return make_verdict(VIOLATED, violation.reason, violation.hint, violation)
        if self.error is not None:
            outcome, detail, hint = _outcome_of_error(self.error)
            return make_verdict(outcome, detail, hint)
        verdict = make_verdict(outcome, detail)
        if self.is_over:
            self._cached_verdict = verdict
        return verdict

    def has_checked_anything(self) -> bool:
        """Return whether the run so far has given the property something to check."""
        if self.error is not None:
            return False
        if not self.is_over and self.checker.is_checked_only_at_end():
            return False  # Its `end` has yet to do the checking.
        try:
            outcome, _ = self._outcome_without_violation()
        except Exception:  # A property that fails has not checked anything.
            return False
        return outcome != NOTHING_TO_JUDGE

    def _outcome_without_violation(self) -> tuple[str, str]:
        """Return the outcome and the detail of the verdict, given that nothing was violated.

        That is `HOLDS` with what was examined, or `BLOCKED` or `NOTHING_TO_JUDGE` with the reason.
        """
        checker = self.checker
        devices = self._device_copies()
        if checker._blocked_because:
            return BLOCKED, checker._blocked_because
        if reason := call_guarded(checker, checker.not_judged, devices):
            return NOTHING_TO_JUDGE, str(reason)
        examined = str(call_guarded(checker, checker.looked_at, devices) or "")
        if examined or not self._counts_observations:
            return HOLDS, examined
        # The property does not say what it has examined, so count what it was shown.
        if observations := self._describe_observations():
            return HOLDS, listed(observations)
        return NOTHING_TO_JUDGE, describe_missing_events(checker)

    def _describe_observations(self) -> list[str]:
        """Return a phrase for each part of the run that the property saw, such as ``3 rounds``."""
        counts = {
            kind: sum(listener.call_count for listener in listeners)
            for kind, listeners in self._guarded_listeners.items()
        }
        if self._dispatcher is not None:
            for kind in self._dispatched_kinds:
                counts[kind] = self._dispatcher.event_counts[kind]
        phrases = []
        for kind in handled_event_kinds(self.checker):
            if count := counts.get(kind):
                text = plural(count, _EVENT_NOUNS.get(kind, f"{kind} event"))
                phrases.append(f"{text} of devices" if kind == CHANGE else text)
        if self._end_has_read_run:
            phrases.append("the end of the run")
        return phrases


def _outcome_of_error(error: Exception) -> tuple[str, str, str]:
    """Return the outcome, the detail and the hint for a property that an error has stopped."""
    if isinstance(error, CannotTell):
        return UNDECIDED, str(error), error.hint
    if isinstance(error, UsageError):
        return NOT_JUDGED, str(error), ""
    return NOT_JUDGED, f"the property itself fails: {describe(error)}", _BUG_HINT


class _ReadTrackingDevices(Mapping[int, Any]):
    """Wraps a mapping of devices, and sets `was_read` as soon as a property uses it."""

    def __init__(self, devices: Mapping[int, Any]) -> None:
        self._devices = devices
        self.was_read = False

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
    """Raise the first `PropertyMistake` that a guard has stored. Default checks are skipped."""
    for guard in guards:
        is_default_check = guard.budget is not None  # The user has not asked for it.
        if isinstance(guard.error, PropertyMistake) and not is_default_check:
            raise guard.error
