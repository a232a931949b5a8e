"""A tracer for long runs, which is *awake* (records statements) only in some stretches of a run.

Here, positions in a run are measured in *ticks*: there is one for each statement, for each event,
and for each time that a task waits. Ticks are counted in the same way whether or not the tracer is
awake, so one replay can find the positions at which the next one has to wake up.
"""

from __future__ import annotations

import sys
from collections.abc import Hashable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from emulators.engine.events.envelopes import DESTINATION, SERIAL, RawEnvelope
from emulators.engine.events.header_schema import EventKey
from emulators.engine.events.model import MESSAGE_KINDS, RawEvent, is_step_event
from emulators.engine.kernel.scheduler import Task
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.execution.runs.recorded_violation import event_key
from emulators.views.explanation.tracing.executions import MESSAGE, Cause
from emulators.views.explanation.tracing.history import TracedEvent, get_original_serial
from emulators.views.explanation.tracing.statements import Statement
from emulators.views.explanation.tracing.tracer import Tracer
from emulators.views.explanation.tracing.watched_values import ValueChange

StatementKey = tuple[str, int]
"""A file, and the number of a statement in it. Instrumented code has these as literals."""

_MAX_EXECUTIONS = 150_000
"""Beyond this many executions, only the essential stretches are still traced."""
_EXECUTIONS_PER_TICK = 2
"""How many executions a stretch may have on average. A comprehension has many in a single tick."""
_MIN_EXECUTIONS_PER_STRETCH = 1_000
_TAIL_DIVISOR = 4
"""Of a stretch that turns out to be too expensive, only the last quarter of the rest is traced."""
_MIN_TAIL_TICKS = 25


class TickStretch(NamedTuple):
    """The ticks from `start` up to, but not including, `end`."""

    start: int
    end: int
    is_essential: bool = False
    """Whether the stretch is traced even if the history has grown too long."""


class TracePlan(NamedTuple):
    """The stretches of a run that are to be traced, in order."""

    stretches: list[TickStretch]
    is_endless: bool = False
    """Whether the last stretch is in an endless loop."""
    ends_early: bool = False
    """Whether the run is cut after the last stretch, as it always is in an endless loop."""


class NamedEvents:
    """The events that a question or a violation names. Test an event with ``in``.

    If a message is named, so are all events that concern it or one of its duplicates.
    """

    def __init__(self, about: Iterable[Subject], events: Iterable[RawEvent] = ()) -> None:
        self._keys: set[EventKey | tuple[Hashable, ...]] = {event_key(event) for event in events}
        self._serials: set[Hashable] = set()
        for subject in about:
            if subject.kind in (subjects.MESSAGE, subjects.IGNORED):
                self._serials.add(subject.path[0])
            elif subject.kind == subjects.EVENT:
                kind, time, *serials = subjects.without_call_text(subject).path
                serial = serials[0] if serials else None
                self._keys.add((kind, time, subject.device, serial))
                if serial is not None:
                    self._serials.add(serial)
        self._times = {time for _, time, _, _ in self._keys}

    def __contains__(self, event: RawEvent) -> bool:
        kind, time, _, subject = event
        if self._serials and kind in MESSAGE_KINDS:
            message_serials = (subject[SERIAL], get_original_serial(subject))
            if not self._serials.isdisjoint(message_serials):
                return True
        # The time rules out most events, and is much cheaper to check than the key.
        return time in self._times and event_key(event) in self._keys


class SparseTracer(Tracer):
    """Traces only the stretches of a plan.

    Of a gap between two stretches, it keeps just enough for the history not to mislead: which
    statements each device has executed, its last event of each kind, the last message sent to it,
    and what has become of the messages whose send is in the history.
    """

    counts_ticks = True

    def __init__(self, about: Iterable[Subject], named: NamedEvents, plan: TracePlan) -> None:
        super().__init__(about)
        self.ticks = 0
        self.is_awake = False
        self.on_limit = self._skip_ahead
        self._named_events = named
        self._is_endless = plan.is_endless
        self._ends_early = plan.is_endless or plan.ends_early
        self._upcoming_stretches = list(reversed(plan.stretches))  # a stack: the next one is last
        self._stretch = TickStretch(start=0, end=0)
        self._next_switch_tick = 0
        self._is_paused = False

        # What is known about the current gap.
        self._task_statements: dict[StatementKey, int] = {}
        """The statements that the running task has begun, each with its latest tick."""
        self._gap_statements: dict[int | None, set[StatementKey]] = {}
        self._gap_events: dict[Hashable, TracedEvent] = {}
        """The latest event for each key from `_list_retention_keys`."""
        self._last_serial_sent_to: dict[int, int] = {}

        self._follow_plan()

    @property
    def progress(self) -> int:
        """How far the run has come, in ticks."""
        return self.ticks

    @property
    def is_in_endless_loop(self) -> bool:
        """Whether the run was cut in an endless loop."""
        return self.is_cut and self._is_endless

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Within this context, code of the program leaves no trace and counts no ticks."""
        was_paused = self._is_paused
        self._is_paused = True
        try:
            with super().paused():
                yield
        finally:
            self._is_paused = was_paused

    # -- hooks of the program

    def count_statement(self, statement: StatementKey) -> bool:
        """Count a statement that is about to run, and return whether it is to be traced.

        This is the hot path: it runs for every statement of a long run.
        """
        if self._is_paused:
            return False
        ticks = self.ticks + 1
        self.ticks = ticks
        if ticks >= self._next_switch_tick:
            self._switch_before_statement(statement)
        if self.is_awake:
            return True
        self._task_statements[statement] = ticks
        return False

    def record_key(self, site: int, collection: str, is_write: bool, key: Any) -> Any:
        """Return the key of an item that untraced code accesses. Only a `Survey` records it."""
        return key

    # -- turning tracing on and off

    def _count_tick(self) -> None:
        self.ticks += 1
        if self.ticks >= self._next_switch_tick:
            self._follow_plan()

    def _switch_before_statement(self, statement: StatementKey) -> None:
        """Turn tracing on or off as planned. Raises `Killed` if the run is to end here."""
        if self.is_awake:
            # The previous statement is complete, unless it is the one that calls this function.
            call = self._get_thread().top_call
            if call is not None and call.function is self._get_statement(statement).function:
                call.finish_statement()
        if self._ends_early and not self._upcoming_stretches:
            self._cut_run()
        self._follow_plan()

    def _follow_plan(self) -> None:
        """Turn tracing on if the next planned stretch has begun, or else off until it does."""
        if self.is_awake and not self._upcoming_stretches:
            return  # the last stretch lasts until the end of the run
        if len(self.executions) > _MAX_EXECUTIONS:
            self._upcoming_stretches = [
                stretch for stretch in self._upcoming_stretches if stretch.is_essential
            ]

        stretches = self._upcoming_stretches
        next_start = stretches[-1].start if stretches else sys.maxsize
        if self.ticks >= next_start:
            self._begin_stretch(stretches.pop())
        else:
            if self.is_awake:
                self._begin_gap()
            self._next_switch_tick = next_start

    def _begin_stretch(self, stretch: TickStretch) -> None:
        self._stretch = stretch
        self._next_switch_tick = stretch.end
        allowance = _EXECUTIONS_PER_TICK * (stretch.end - stretch.start)
        self.limit = len(self.executions) + max(_MIN_EXECUTIONS_PER_STRETCH, allowance)
        if not self.is_awake:
            self._end_gap()
            self.wake()

    def _skip_ahead(self) -> None:
        """Suspend tracing until shortly before the end of a stretch with too many executions."""
        if not self.is_awake:
            return
        remaining_ticks = self._stretch.end - self.ticks
        if remaining_ticks > 1:
            tail_ticks = max(_MIN_TAIL_TICKS, remaining_ticks // _TAIL_DIVISOR)
            tail = self._stretch._replace(start=self._stretch.end - tail_ticks)
            self._upcoming_stretches.append(tail)
        self._begin_gap()
        self._next_switch_tick = self.ticks + 1

    # -- gaps

    def _begin_gap(self) -> None:
        # The rest of the work on these messages is not traced, so none may count as ignored.
        for receipt in self._get_thread().batch:
            receipt.is_merged = True
        self.sleep()

    def _end_gap(self) -> None:
        """Add what is known about the gap to the history: its statements, events and changes."""
        if self.ticks == 0:  # the first stretch begins with the run
            return
        self._collect_task_statements(self._get_running_task())
        statements_by_device = {}
        for device, keys in self._gap_statements.items():
            statements_by_device[device] = {self._get_statement(key) for key in keys}
        self._gap_statements.clear()
        self.last_gap_end = len(self.executions)
        self.gaps.add(self.last_gap_end, statements_by_device)

        # The same event may be kept under several keys.
        events_by_number = {event.number: event for event in self._gap_events.values()}
        for number in sorted(events_by_number):
            self._store_event(events_by_number[number])
        self._gap_events.clear()

        self._record_untraced_changes()

    def _record_untraced_changes(self) -> None:
        """Record one change for each watched value that is not the same as before the gap."""
        for watched in self.values.values():
            device = self._get_live_device(watched.subject.device)
            if device is None:
                continue
            value = watched.read(device)
            if value != watched.value:
                change = ValueChange(
                    clock=len(self.executions),
                    old=watched.value,
                    new=value,
                    cause=None,
                    step=self.steps,
                    is_untraced=True,
                )
                watched.add_change(change)

    def _get_statement(self, key: StatementKey) -> Statement:
        file, number = key
        file_body = self.functions[file][0]
        return file_body.statements[number]

    def _collect_task_statements(self, task: object) -> None:
        """Attribute the untraced statements since the last wait to the device of a task."""
        if self._task_statements:
            device = get_task_device(task)
            self._gap_statements.setdefault(device, set()).update(self._task_statements)
            self._task_statements.clear()

    def _after_task(self, task: object) -> None:
        self._collect_task_statements(task)
        super()._after_task(task)
        self._count_tick()

    def _close(self) -> None:
        if not self.is_awake and not self.is_closed:
            self._end_gap()
        super()._close()

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Record an event of the run. In a gap, it is kept only for as long as it may matter."""
        self._count_tick()
        if self.is_awake or self.is_closed:
            super().on_event(event)
        else:
            self._record_gap_event(event)

    on_call = on_event

    def _record_gap_event(self, event: RawEvent) -> None:
        """Keep an event until the gap ends, unless a later event of the same sort replaces it."""
        kind, time, device, subject = event
        if is_step_event(event):
            self.steps += 1
        self._last_number += 1

        receipt = None
        if kind == "receive":
            step = self.steps
            receipt = Cause(
                MESSAGE, device, self._last_number, step, first_step=step, time=time, event=event
            )
            receipt.is_merged = True  # its handling is not traced, so it must not count as ignored

        if kind == "send":
            self._last_serial_sent_to[subject[DESTINATION]] = get_original_serial(subject)
        traced_event = self._make_traced_event(event, receipt)
        for key in self._list_retention_keys(event):
            self._gap_events[key] = traced_event
        if traced_event.by_user:  # No later event replaces it.
            self._gap_events[traced_event.number] = traced_event

        # These two cannot wait for the end of the gap.
        if kind == "crash" and self.run is not None:
            self._crashed_devices[device] = self.run.ports[device].device
        elif receipt is not None and event in self._named_events:
            self._store_receipt(receipt, subject)  # `may_stop` asks for it
        self._check_goal(traced_event)

    def _list_retention_keys(self, event: RawEvent) -> list[Hashable]:
        """Return the keys under which an event in a gap is stored until the gap ends.

        A later event with the same key replaces this event, which limits the memory that a gap
        takes. The more specific an event's keys are, the more likely it is to be kept.
        """
        kind, _, device, subject = event
        keys: list[Hashable] = [(kind, device)]
        if event in self._named_events:
            keys.append(event_key(event))

        if kind in MESSAGE_KINDS and kind != "undeliverable":
            destination = subject[DESTINATION]
            serial = get_original_serial(subject)
            if serial in self.sends:
                keys.append((kind, "of a known message", serial))
            elif serial == self._last_serial_sent_to.get(destination):
                keys.append((kind, "of the last message to", destination))
        return keys

    def _store_event(self, traced_event: TracedEvent) -> None:
        """Add an event to the history. The events of a gap are added late, when the gap ends."""
        is_from_gap = not self.is_awake
        if is_from_gap and traced_event.kind == "receive" and traced_event.cause is not None:
            self.traced_events.append(traced_event)
            self._store_receipt(traced_event.cause, traced_event.envelope)
        elif is_from_gap and traced_event.kind in ("crash", "restart"):
            # The device has changed since, so its state must not be inspected for this event.
            self.traced_events.append(traced_event)
        else:
            super()._store_event(traced_event)

    def _store_receipt(self, receipt: Cause, envelope: RawEnvelope) -> None:
        serial = envelope[SERIAL]
        self.receipts[serial] = receipt
        original_serial = get_original_serial(envelope)
        if original_serial != serial:
            self._original_serials[serial] = self.find_original(original_serial)


def get_task_device(task: object) -> int | None:
    """Return the index of the device that owns a task, or None for any other scheduler item."""
    if not isinstance(task, Task):
        return None
    return getattr(task.owner, "index", None)
