"""The survey of a run: a replay that traces nothing, but finds out its length and where to look.

It records only when each thing last happened. Its memory therefore depends on the size of the
program and of its state, and not on the length of the run. `planning` uses the result.
"""

from __future__ import annotations

import ast
from collections import deque
from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from emulators.engine.events.model import RawEvent
from emulators.engine.kernel.scheduler import Task
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.properties.subjects import Subject
from emulators.support.base.source_locations import SourceLocation, display_path
from emulators.views.explanation.tracing.history import TracedEvent, get_original_serial
from emulators.views.explanation.tracing.sparse_tracer import (
    NamedEvents,
    SparseTracer,
    StatementKey,
    TracePlan,
    get_task_device,
)
from emulators.views.explanation.tracing.statements import Statement

MAX_TICKS = 20_000_000
"""The length of the longest run that is explained."""
MAX_TICKS_WITHOUT_WAIT = 5_000_000
"""A task that runs for longer is assumed to be in an endless loop."""
_TICKS_BETWEEN_CHECKS = 1_000
_CHECKS_TO_CONFIRM_LOOP = 20
"""This many checks must find a task in the line of the endless loop, with no wait in between."""
_MAX_CHANGES_PER_VALUE = 3
_MAX_NAMED_POSITIONS = 40
_MAX_SENDS_PER_BURST = 3
_MAX_TABLE_SIZE = 50_000
"""The limit for the tables of written items and of messages in transit."""
_LANDMARK_KINDS = frozenset({"receive", "send", "crash", "restart"})
"""The kinds of events of which an explanation may show each device's last one."""


@dataclass(slots=True)
class Burst:
    """The ticks in which a task runs from one wait to the next.

    `previous_end` and `next_start` belong to the neighboring bursts of the same task. They matter
    because the statement that waits is a part of both bursts.
    """

    start: int
    end: int | None = None
    previous_end: int | None = None
    next_start: int | None = None
    send_ticks: tuple[int, ...] = ()
    """When the last few messages that the task receives in this burst were sent."""


class TickPosition(NamedTuple):
    """A tick, and the burst that it lies in."""

    tick: int
    burst: Burst


@dataclass
class LastSeen:
    """Where things last happened, up to some point of a run."""

    statements: dict[int | None, dict[StatementKey, tuple[int, Burst]]] = field(
        default_factory=dict
    )
    """By device and statement. The positions are plain tuples, which are faster to create."""
    events: dict[tuple[str, int | None], TickPosition] = field(default_factory=dict)
    """By kind and device."""
    items: dict[tuple[int | None, int], TickPosition] = field(default_factory=dict)
    """By device and by an expression such as ``table[key]``: the write that it last read."""
    changes: dict[Subject, deque[TickPosition]] = field(default_factory=dict)
    """By watched value."""

    def copy(self) -> LastSeen:
        """Return a copy that later parts of the run do not change."""
        return LastSeen(
            statements={device: table.copy() for device, table in self.statements.items()},
            events=self.events.copy(),
            items=self.items.copy(),
            changes={subject: positions.copy() for subject, positions in self.changes.items()},
        )


class SurveyGoal(NamedTuple):
    """Where a run reached the violation or the step in question, and what came before that."""

    position: TickPosition
    last_seen: LastSeen


class Survey(SparseTracer):
    """Follows a whole run without tracing it, and cuts it if it is too long or never ends."""

    def __init__(self, about: Iterable[Subject], named: NamedEvents) -> None:
        super().__init__(about, named, TracePlan(stretches=[]))
        self.max_ticks = MAX_TICKS
        self.max_ticks_without_wait = MAX_TICKS_WITHOUT_WAIT
        self.endless_line: SourceLocation | None = None
        """The line in which the watchdog interrupted the original run, if that is known."""

        # The results.
        self.end_of_setup = 0
        """The tick at which all devices had been constructed."""
        self.burst = Burst(start=0)
        self.named_positions: deque[TickPosition] = deque(maxlen=_MAX_NAMED_POSITIONS)
        """Where the events happened that the question names."""
        self.named_devices: set[int | None] = set()
        self.last_seen = LastSeen()
        for subject in self.values:
            self.last_seen.changes[subject] = deque(maxlen=_MAX_CHANGES_PER_VALUE)
        self.goal: SurveyGoal | None = None

        self._next_switch_tick = _TICKS_BETWEEN_CHECKS
        self._last_check_tick = 0
        self._endless_line_ticks: list[int] = []
        """The start of each interval between two checks in which this burst ran that line."""
        self._last_bursts: dict[Task, Burst] = {}
        self._send_ticks: dict[int, int] = {}  # of the messages in transit, by serial
        self._item_writes: dict[Hashable, TickPosition] = {}

    @property
    def position(self) -> TickPosition:
        """Where the run is now."""
        return TickPosition(self.ticks, self.burst)

    @property
    def start_of_loop(self) -> int:
        """A tick shortly before the endless loop in which the run is stuck."""
        if self._endless_line_ticks:
            return max(self.burst.start, self._endless_line_ticks[0])
        return self.burst.start

    def watch(self, run: Simulation) -> None:
        """Begin to follow a run. Its devices must be constructed, but not yet started."""
        super().watch(run)
        self.end_of_setup = self.ticks

    # -- limits

    def _follow_plan(self) -> None:
        """Do nothing, because a survey never wakes up."""

    def _switch_before_statement(self, statement: StatementKey) -> None:
        """Cut the run if it is too long or in an endless loop. This runs at regular intervals."""
        if self._has_run_endless_line():
            self._endless_line_ticks.append(self._last_check_tick)
        self._is_endless = (
            len(self._endless_line_ticks) >= _CHECKS_TO_CONFIRM_LOOP
            or self.ticks - self.burst.start > self.max_ticks_without_wait
        )
        if self.is_cut or self._is_endless or self.ticks > self.max_ticks:
            self._cut_run()
        self._last_check_tick = self.ticks
        self._next_switch_tick = self.ticks + _TICKS_BETWEEN_CHECKS

    def _has_run_endless_line(self) -> bool:
        if self.endless_line is None:
            return False
        for key, tick in self._task_statements.items():
            is_recent = tick > self._last_check_tick
            if is_recent and _is_at_location(self._get_statement(key), self.endless_line):
                return True
        return False

    # -- statements and values

    def record_key(self, site: int, collection: str, is_write: bool, key: Any) -> Any:
        """Record where an item is written, or which write a read of it sees. Return `key`.

        `site` is the number of the expression that accesses the item, and `collection` is the name
        of the variable or attribute in that expression.
        """
        if self._is_paused or not _is_simple_key(key):
            return key
        device = get_task_device(self._get_running_task())
        item = (device, collection, key)
        if is_write:
            if len(self._item_writes) < _MAX_TABLE_SIZE or item in self._item_writes:
                self._item_writes[item] = self.position
        elif write_position := self._item_writes.get(item):
            self.last_seen.items[device, site] = write_position
        return key

    def _collect_task_statements(self, task: object) -> None:
        """Record where the device of a task last began each statement of the current burst."""
        if not self._task_statements or self.is_cut:
            return
        positions = self.last_seen.statements.setdefault(get_task_device(task), {})
        for statement, tick in self._task_statements.items():
            positions[statement] = (tick, self.burst)
        self._task_statements.clear()

    def _collect_changes(self, index: int | None) -> None:
        """Record the position for each watched value that a device has changed in this burst."""
        for subject, watched in self.values.items():
            if subject.device != index:
                continue
            device = self._get_live_device(index)
            if device is None:
                continue
            value = watched.read(device)
            if value != watched.value:
                watched.value = value
                self.last_seen.changes[subject].append(self.position)

    # -- bursts

    def _after_task(self, task: object) -> None:
        """End the burst of a task that has stopped running, and begin the next burst."""
        if self.is_cut:
            return
        self._collect_task_statements(task)
        self._collect_changes(get_task_device(task))
        self.burst.end = self.ticks

        if isinstance(task, Task):
            previous_burst = self._last_bursts.pop(task, None)
            if previous_burst is not None:
                previous_burst.next_start = self.burst.start
                self.burst.previous_end = previous_burst.end
            if task.alive:
                self._last_bursts[task] = self.burst

        super()._after_task(task)
        self.burst = Burst(start=self.ticks)
        self._endless_line_ticks.clear()

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Record the position of an event, if an explanation may need it."""
        super().on_event(event)
        kind, _, device, subject = event
        if kind in _LANDMARK_KINDS:
            self.last_seen.events[kind, device] = self.position
        if event in self._named_events:
            self.named_positions.append(self.position)
            self.named_devices.add(device)

        if kind == "send" and len(self._send_ticks) < _MAX_TABLE_SIZE:
            self._send_ticks[get_original_serial(subject)] = self.ticks
        elif kind in ("receive", "lose"):
            send_tick = self._send_ticks.pop(get_original_serial(subject), None)
            if kind == "receive" and send_tick is not None:
                send_ticks = (*self.burst.send_ticks, send_tick)
                self.burst.send_ticks = send_ticks[-_MAX_SENDS_PER_BURST:]

    on_call = on_event

    def _list_retention_keys(self, event: RawEvent) -> list[Hashable]:
        """Return no keys, because a survey keeps no events."""
        return []

    # -- the goal

    def _check_goal(self, event: TracedEvent | None) -> None:
        super()._check_goal(event)
        if self._has_reached_goal and self.goal is None:
            self._record_goal()

    def _close(self) -> None:
        if self.goal is None:  # then the end of the run is the goal
            self._record_goal()
        super()._close()

    def _record_goal(self) -> None:
        task = self._get_running_task()
        self._collect_task_statements(task)
        self._collect_changes(get_task_device(task))
        self.goal = SurveyGoal(self.position, self.last_seen.copy())


def _is_at_location(statement: Statement, location: SourceLocation) -> bool:
    """Return whether a statement is at a location. The line of a ``def`` stands for its body."""
    function = statement.function
    if location.line in statement.lines or _is_defined_at(function.node, location):
        return display_path(function.file) == location.file
    return False


def _is_defined_at(node: ast.AST, location: SourceLocation) -> bool:
    if not isinstance(node, ast.FunctionDef) or node.name != location.function:
        return False
    decorator_lines = [decorator.lineno for decorator in node.decorator_list]
    return location.line == node.lineno or location.line in decorator_lines


def _is_simple_key(key: object) -> bool:
    """Return whether a key can be hashed and compared without running code of the program."""
    if type(key) is tuple:
        return all(type(part) in (int, str) for part in key)
    return type(key) in (int, str)
