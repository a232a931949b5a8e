"""A tracer for long runs, which is awake only in some stretches of the run.

Positions in a run are measured in *ticks*: there is one for each statement, each event, and each
time that a task waits. They count in the same way whether or not the tracer is awake, so one replay
can find the positions at which the next one has to wake up.
"""

from __future__ import annotations

import sys
from collections.abc import Hashable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

from emulators.events.envelopes import RawEnvelope
from emulators.events.header_schema import EventKey
from emulators.events.model import MESSAGE_KINDS, RawEvent, is_step_event
from emulators.explanation.tracing.executions import MESSAGE, Cause
from emulators.explanation.tracing.history import TracedEvent
from emulators.explanation.tracing.statements import Statement
from emulators.explanation.tracing.tracer import Tracer
from emulators.explanation.tracing.watched_values import ValueChange
from emulators.kernel.scheduler import Task
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.runs.recorded_violation import event_key

StatementKey = tuple[str, int]
"""A file, and the number of a statement in it."""

_MAX_EXECUTIONS = 150_000
"""Beyond this many executions, only the essential stretches are still traced."""
_MIN_ALLOWANCE = 1_000
"""Executions that a stretch may have, however short it is: a comprehension is only one tick."""
_MIN_REST = 25
"""Ticks at the end of a stretch that are traced, however expensive its statements are."""


class Stretch(NamedTuple):
    """The ticks from `start` up to, but not including, `end`."""

    start: int
    end: int
    is_essential: bool = False


class Plan(NamedTuple):
    """The stretches to trace, in order."""

    stretches: list[Stretch]
    is_endless: bool = False
    """Whether the last stretch is in an endless loop."""
    ends_early: bool = False
    """Whether the run is cut after the last stretch, as it always is in an endless loop."""


class NamedEvents:
    """The events and messages that a question or a violation names."""

    def __init__(self, about: Iterable[Subject], events: Iterable[RawEvent] = ()) -> None:
        self._keys: set[EventKey | tuple[Hashable, ...]] = set(map(event_key, events))
        self._serials: set[Hashable] = set()
        for subject in about:
            if subject.kind in (subjects.MESSAGE, subjects.IGNORED):
                self._serials.add(subject.path[0])
            elif subject.kind == subjects.EVENT:
                kind, time, serial = (*subject.path, None)[:3]
                self._keys.add((kind, time, subject.device, serial))
                if serial is not None:
                    self._serials.add(serial)
        self._times = {key[1] for key in self._keys}

    def __contains__(self, event: RawEvent) -> bool:
        kind, time, _, subject = event
        serials = self._serials
        if serials and kind in MESSAGE_KINDS and not serials.isdisjoint(_serials_of(subject)):
            return True
        return time in self._times and event_key(event) in self._keys


def _serials_of(envelope: RawEnvelope) -> tuple[int, int]:
    """Return the number of a message, and that of its original if it is a duplicate."""
    _, serial, _, _, _, _, _, _ = envelope
    return serial, getattr(envelope, "original", serial)


def original_serial(envelope: RawEnvelope) -> int:
    """Return the number of a message or, if it is a duplicate, that of its original."""
    _, original = _serials_of(envelope)
    return original


class SparseTracer(Tracer):
    """Traces the stretches of a plan.

    Of a gap between two stretches, it keeps just enough for the history not to mislead: which
    statements each device has executed, its last event of each kind, the last message sent to it,
    and what has become of the messages whose send is in the history.
    """

    counts_ticks = True

    def __init__(self, about: Iterable[Subject], named: NamedEvents, plan: Plan) -> None:
        super().__init__(about)
        self.ticks = 0
        self.is_awake = False
        self.on_limit = self._skip_ahead
        self._named = named
        self._is_endless = plan.is_endless
        self._ends_early = plan.is_endless or plan.ends_early
        self._upcoming = plan.stretches[::-1]
        self._stretch = Stretch(0, 0)
        self._next_switch = 0
        self._is_paused = False

        # The current gap.
        self._begun: dict[StatementKey, int] = {}  # by the running task, with the last tick of each
        self._untraced: dict[int | None, set[StatementKey]] = {}
        self._last_events: dict[Hashable, TracedEvent] = {}
        self._last_sent_to: dict[int, int] = {}
        self._switch()

    @property
    def progress(self) -> int:
        """How far the run has come, in ticks."""
        return self.ticks

    @property
    def is_in_endless_loop(self) -> bool:
        """Whether the run was cut in an endless loop."""
        return self.is_cut and self._is_endless

    is_stuck = is_in_endless_loop

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Context manager: the program's code that runs inside it has no ticks and no history."""
        was_paused, self._is_paused = self._is_paused, True
        try:
            with super().paused():
                yield
        finally:
            self._is_paused = was_paused

    # -- hooks of the program

    def begin(self, statement: StatementKey) -> bool:
        """Count a statement that is about to run, and return whether it is traced."""
        if self._is_paused:
            return False
        self.ticks = ticks = self.ticks + 1  # the hot path
        if ticks >= self._next_switch:
            self._switch_before(statement)
        if self.is_awake:
            return True
        self._begun[statement] = ticks
        return False

    def note_key(self, site: int, collection: str, is_write: bool, key: Any) -> Any:
        """Return the key of an item that an untraced statement reads or writes."""
        return key

    # -- waking and sleeping

    def _tick(self) -> None:
        self.ticks += 1
        if self.ticks >= self._next_switch:
            self._switch()

    def _switch_before(self, statement: StatementKey) -> None:
        if self.is_awake:
            # The previous statement is complete, unless it is the one that calls this function.
            call = self._thread().top
            if call is not None and call.function is self._statement(statement).function:
                call.settle()
        if self._ends_early and not self._upcoming:
            self._cut()
        self._switch()

    def _switch(self) -> None:
        """Wake up or fall asleep, as the plan has it for the current tick."""
        if self.is_awake and not self._upcoming:
            return  # the last stretch goes on to the end of the run
        upcoming = self._upcoming
        if len(self.executions) > _MAX_EXECUTIONS:
            upcoming[:] = [stretch for stretch in upcoming if stretch.is_essential]
        if not upcoming or self.ticks < upcoming[-1].start:
            if self.is_awake:
                self._begin_gap()
            self._next_switch = upcoming[-1].start if upcoming else sys.maxsize
            return

        self._stretch = stretch = upcoming.pop()
        self._next_switch = stretch.end
        self.limit = len(self.executions) + max(_MIN_ALLOWANCE, 2 * (stretch.end - stretch.start))
        if not self.is_awake:
            self._end_gap()
            self.wake()

    def _skip_ahead(self) -> None:
        """Sleep until the last quarter of a stretch that has turned out to be too expensive."""
        if not self.is_awake:
            return
        rest = self._stretch.end - self.ticks
        if rest > 1:
            start = self._stretch.end - max(_MIN_REST, rest // 4)
            self._upcoming.append(self._stretch._replace(start=start))
        self._begin_gap()
        self._next_switch = self.ticks + 1

    def _begin_gap(self) -> None:
        # The rest of the work on these messages is not traced, so none may count as ignored.
        for cause in self._thread().batch:
            cause.is_merged = True
        self.sleep()

    def _end_gap(self) -> None:
        """Add what is known of the gap to the history."""
        if not self.ticks:
            return
        self._collect_statements(self._running_task())
        statements = {
            device: set(map(self._statement, keys)) for device, keys in self._untraced.items()
        }
        self.last_gap = len(self.executions)
        self.gaps.add(self.last_gap, statements)
        self._untraced.clear()

        by_number = {happening.number: happening for happening in self._last_events.values()}
        for number in sorted(by_number):
            self._keep(by_number[number])
        self._last_events.clear()
        self._note_untraced_changes()

    def _note_untraced_changes(self) -> None:
        for watched in self.values.values():
            device = self._device(watched.subject.device)
            if device is not None and (new := watched.read(device)) != watched.value:
                clock = len(self.executions)
                change = ValueChange(clock, watched.value, new, None, self.steps, is_untraced=True)
                watched.changes.append(change)
                watched.value = new

    def _statement(self, key: StatementKey) -> Statement:
        file, number = key
        return self.functions[file][0].statements[number]

    def _collect_statements(self, task: object) -> None:
        """Attribute the untraced statements since the last wait to the device of a task."""
        if self._begun:
            self._untraced.setdefault(device_of(task), set()).update(self._begun)
            self._begun.clear()

    def _after_task(self, task: object) -> None:
        self._collect_statements(task)
        super()._after_task(task)
        self._tick()

    def _close(self) -> None:
        if not self.is_awake and not self.is_closed:
            self._end_gap()
        super()._close()

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Keep an event of a stretch. Keep one of a gap for as long as it may matter."""
        self._tick()
        if self.is_awake or self.is_closed:
            super().on_event(event)
            return
        kind, time, device, subject = event
        self.steps += is_step_event(event)
        self._number += 1
        roles = self._roles_of(event)
        cause = None
        if kind == "receive":
            cause = Cause(MESSAGE, device, self._number, self.steps, self.steps, time, event)
            cause.is_merged = True  # nobody has seen what became of it
        happening = TracedEvent(event, self._number, self.steps, len(self.executions), cause, None)
        for role in roles:
            self._last_events[role] = happening
        if kind == "crash" and self.run is not None:
            self._crashed[device] = self.run.ports[device].device
        elif cause is not None and event in self._named:
            self._keep_receipt(cause, subject)  # `may_stop` asks for it before the gap ends
        self._check(happening)

    on_call = on_event

    def _roles_of(self, event: RawEvent) -> list[Hashable]:
        """Return keys for what an event is the last example of. Each keeps one event of a gap."""
        kind, _, device, subject = event
        roles: list[Hashable] = [(kind, device)]
        if event in self._named:
            roles.append(event_key(event))
        if kind in MESSAGE_KINDS and kind != "undeliverable":
            _, _, _, destination, _, _, _, _ = subject
            serial = original_serial(subject)
            if kind == "send":
                self._last_sent_to[destination] = serial
            if serial in self.sends:
                roles.append((kind, "of a known message", serial))
            elif serial == self._last_sent_to.get(destination):
                roles.append((kind, "of the last message to", destination))
        return roles

    def _keep(self, happening: TracedEvent) -> None:
        kind, _, _, subject = happening.event
        if self.is_awake:
            super()._keep(happening)
        elif kind == "receive" and happening.cause is not None:
            self.traced_events.append(happening)
            self._keep_receipt(happening.cause, subject)
        elif kind in ("crash", "restart"):  # by now, the device is no longer as it was then
            self.traced_events.append(happening)
        else:
            super()._keep(happening)

    def _keep_receipt(self, cause: Cause, envelope: RawEnvelope) -> None:
        serial, original = _serials_of(envelope)
        self.receipts[serial] = cause
        if original != serial:
            self._originals[serial] = self.find_original(original)


def device_of(task: object) -> int | None:
    """Return the index of the device to which an item of the scheduler belongs, if any."""
    return getattr(task.owner, "index", None) if isinstance(task, Task) else None
