"""The survey of a long run: a replay that traces nothing, but finds out where to look.

It notes when things have last happened, so its memory depends on the size of the program and of
its state, and not on the length of the run.
"""

from __future__ import annotations

import ast
from collections import deque
from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from emulators.base.source_locations import SourceLocation, display_path
from emulators.events.model import RawEvent
from emulators.explanation.tracing.history import TracedEvent
from emulators.explanation.tracing.sparse_tracer import (
    NamedEvents,
    Plan,
    SparseTracer,
    StatementKey,
    device_of,
    original_serial,
)
from emulators.explanation.tracing.statements import Statement
from emulators.kernel.scheduler import Task
from emulators.properties.subjects import Subject
from emulators.simulation.simulation import Simulation

MAX_TICKS = 20_000_000
"""The length of the longest run that is explained."""
MAX_TICKS_WITHOUT_WAIT = 5_000_000
"""A task that runs for longer is taken to be in an endless loop."""
_TICKS_BETWEEN_CHECKS = 1_000
_CHECKS_IN_ENDLESS_LOOP = 20
"""So many checks must find a task in the line of the endless loop, with no wait in between."""
_MAX_CHANGES = 3
_MAX_NAMED = 40
_MAX_SENDS = 3
_MAX_ENTRIES = 50_000
"""The limit for the tables of items and of messages in transit."""
_LANDMARKS = frozenset({"receive", "send", "crash", "restart"})
"""The kinds of events of which an explanation may show each device's last one."""


@dataclass(slots=True)
class Burst:
    """The ticks in which a task runs from one wait to the next.

    `previous_end` and `next_start` belong to the neighboring bursts of the same task, because the
    statement that waits is a part of both. `sends` has the ticks at which the last messages that it
    receives were sent.
    """

    start: int
    end: int | None = None
    previous_end: int | None = None
    next_start: int | None = None
    sends: tuple[int, ...] = ()


class Position(NamedTuple):
    """A tick, and the burst that it is in."""

    tick: int
    burst: Burst


@dataclass
class LastSeen:
    """Where things have last happened, up to some point of a run."""

    statements: dict[int | None, dict[StatementKey, tuple[int, Burst]]] = field(
        default_factory=dict
    )
    """By device."""
    events: dict[tuple[str, int | None], Position] = field(default_factory=dict)
    """By kind and device."""
    items: dict[tuple[int | None, int], Position] = field(default_factory=dict)
    """By device and by an expression such as ``table[key]``: the write that it has last read."""
    changes: dict[Subject, deque[Position]] = field(default_factory=dict)
    """By watched value."""

    def copy(self) -> LastSeen:
        """Return a copy that later parts of the run do not change."""
        return LastSeen(
            {device: dict(statements) for device, statements in self.statements.items()},
            dict(self.events),
            dict(self.items),
            {subject: changes.copy() for subject, changes in self.changes.items()},
        )


class Survey(SparseTracer):
    """Follows a whole run asleep. It is cut if the run is too long, or is in an endless loop."""

    def __init__(self, about: Iterable[Subject], named: NamedEvents) -> None:
        super().__init__(about, named, Plan([]))
        self.max_ticks = MAX_TICKS
        self.max_ticks_without_wait = MAX_TICKS_WITHOUT_WAIT
        self.endless_line: SourceLocation | None = None
        """The line in which the watchdog has interrupted the run, if that is known."""
        self._checks_in_endless_line: list[int] = []  # the tick before each, in the current burst
        self._last_check = 0
        self.end_of_setup = 0
        self.burst = Burst(0)
        self.named_positions: deque[Position] = deque(maxlen=_MAX_NAMED)
        self.named_devices: set[int | None] = set()
        self.last_seen = LastSeen(changes={key: deque(maxlen=_MAX_CHANGES) for key in self.values})
        self.goal: tuple[Position, LastSeen] | None = None
        """Where the run has reached the violation or the step in question, and what came before."""
        self._last_bursts: dict[Task, Burst] = {}
        self._in_transit: dict[int, int] = {}
        self._item_writes: dict[Hashable, Position] = {}
        self._next_switch = _TICKS_BETWEEN_CHECKS

    @property
    def start_of_loop(self) -> int:
        """A tick shortly before the endless loop in which the run is stuck."""
        return max([self.burst.start, *self._checks_in_endless_line[:1]])

    def watch(self, run: Simulation) -> None:
        """Begin to follow a run whose devices are constructed."""
        super().watch(run)
        self.end_of_setup = self.ticks

    def note_key(self, site: int, collection: str, is_write: bool, key: Any) -> Any:
        """Note the write of an item, or look up the write that a read of it sees."""
        if self._is_paused or not _is_plain_key(key):
            return key
        device = device_of(self._running_task())
        item = device, collection, key
        if not is_write:
            if write := self._item_writes.get(item):
                self.last_seen.items[device, site] = write
        elif len(self._item_writes) < _MAX_ENTRIES or item in self._item_writes:
            self._item_writes[item] = self._position()
        return key

    def _position(self) -> Position:
        return Position(self.ticks, self.burst)

    def _switch(self) -> None:
        """Stay asleep."""

    def _switch_before(self, statement: StatementKey) -> None:
        """Cut the run if it has reached a limit."""
        if self._has_been_in_endless_line():
            self._checks_in_endless_line.append(self._last_check)
        self._is_endless = (
            len(self._checks_in_endless_line) >= _CHECKS_IN_ENDLESS_LOOP
            or self.ticks - self.burst.start > self.max_ticks_without_wait
        )
        if self.is_cut or self._is_endless or self.ticks > self.max_ticks:
            self._cut()
        self._last_check = self.ticks
        self._next_switch = self.ticks + _TICKS_BETWEEN_CHECKS

    def _has_been_in_endless_line(self) -> bool:
        """Return whether the running task has executed the `endless_line` since the last check."""
        location = self.endless_line
        if location is None:
            return False
        recent = (key for key, tick in self._begun.items() if tick > self._last_check)
        return any(_is_at(self._statement(key), location) for key in recent)

    def _collect_statements(self, task: object) -> None:
        if self._begun and not self.is_cut:
            last = self.last_seen.statements.setdefault(device_of(task), {})
            for statement, tick in self._begun.items():
                last[statement] = tick, self.burst
            self._begun.clear()

    def _after_task(self, task: object) -> None:
        if self.is_cut:
            return
        self._collect_statements(task)
        self._note_changes(device_of(task))
        burst = self.burst
        burst.end = self.ticks
        if isinstance(task, Task):
            if previous := self._last_bursts.pop(task, None):
                previous.next_start = burst.start
                burst.previous_end = previous.end
            if task.alive:
                self._last_bursts[task] = burst
        super()._after_task(task)
        self.burst = Burst(self.ticks)
        self._checks_in_endless_line.clear()

    def _note_changes(self, index: int | None) -> None:
        """Note the watched values that a device has changed in the current burst."""
        for subject, watched in self.values.items():
            device = self._device(index) if subject.device == index else None
            if device is not None and (new := watched.read(device)) != watched.value:
                watched.value = new
                self.last_seen.changes[subject].append(self._position())

    def on_event(self, event: RawEvent) -> None:
        """Note where an event is, if an explanation may need it."""
        super().on_event(event)
        kind, _, device, subject = event
        if kind in _LANDMARKS:
            self.last_seen.events[kind, device] = self._position()
        if kind == "send" and len(self._in_transit) < _MAX_ENTRIES:
            self._in_transit[original_serial(subject)] = self.ticks
        elif kind in ("receive", "lose"):
            sent = self._in_transit.pop(original_serial(subject), None)
            if sent is not None and kind == "receive":
                self.burst.sends = (*self.burst.sends[1 - _MAX_SENDS :], sent)
        if event in self._named:
            self.named_positions.append(self._position())
            self.named_devices.add(device)

    on_call = on_event

    def _roles_of(self, event: RawEvent) -> list[Hashable]:
        return []  # the survey needs no history

    def _check(self, happening: TracedEvent | None) -> None:
        super()._check(happening)
        if self._is_reached and self.goal is None:
            self._note_goal()

    def _close(self) -> None:
        if self.goal is None:
            self._note_goal()
        super()._close()

    def _note_goal(self) -> None:
        task = self._running_task()
        self._collect_statements(task)
        self._note_changes(device_of(task))
        self.goal = self._position(), self.last_seen.copy()


def _is_at(statement: Statement, location: SourceLocation) -> bool:
    """Return whether a statement is in a line. The line of a ``def`` stands for its whole body."""
    function = statement.function
    node = function.node
    is_at_entry = (
        isinstance(node, ast.FunctionDef)
        and node.name == location.function
        and location.line in (node.lineno, *(decorator.lineno for decorator in node.decorator_list))
    )
    is_in_line = is_at_entry or location.line in statement.lines
    return is_in_line and display_path(function.file) == location.file


def _is_plain_key(key: object) -> bool:
    """Return whether a key can be hashed and compared without running code of the program."""
    if type(key) is tuple:
        return all(type(part) in (int, str) for part in key)
    return type(key) in (int, str)
