"""History of a traced run: its executions, events and writes, and how to look them up."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from emulators.base.device_names import Names
from emulators.events.envelopes import RawEnvelope
from emulators.events.event_text import EventDescriber
from emulators.events.model import RawEvent
from emulators.explanation.tracing.calls import TracedCall
from emulators.explanation.tracing.executions import Cause, Execution, Write
from emulators.explanation.tracing.gaps import Gaps
from emulators.explanation.tracing.printed_lines import PrintedLines
from emulators.explanation.tracing.statements import SourceFunction, Statement
from emulators.explanation.tracing.watched_values import WatchedValue
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.simulation.simulation import Simulation


class TracedEvent(NamedTuple):
    """An event with its place in the history: `clock` counts the executions before it.

    `execution` has caused it, while its device was handling the `cause`.
    """

    event: RawEvent
    number: int
    step: int
    clock: int
    cause: Cause | None
    execution: Execution | None

    @property
    def kind(self) -> str:
        """The kind of the event."""
        kind, _, _, _ = self.event
        return kind

    @property
    def time(self) -> int:
        """The virtual time of the event, in ticks."""
        _, time, _, _ = self.event
        return time

    @property
    def device(self) -> int | None:
        """The device at which the event has happened, if any."""
        index: int | None
        _, _, index, _ = self.event
        return index

    @property
    def envelope(self) -> RawEnvelope:
        """The message that the event is about. Only the events of messages have one."""
        envelope: RawEnvelope
        _, _, _, envelope = self.event
        return envelope


class TraceHistory:
    """What a tracer has seen of a run, with the `values` among some subjects.

    `sends` and `receipts` are by the numbers of messages, and `received` by the identity of their
    objects. `waiting` has where devices stand at the end. The subjects are meant as they are after
    `moment` executions. A history that `is_cut` ends before its run does.
    """

    def __init__(self, about: Iterable[Subject]) -> None:
        self.run: Simulation | None = None
        self.describer = EventDescriber()
        """Puts the events into words. It gets the names of the devices once the run is over."""
        self.functions: dict[str, list[SourceFunction]] = {}
        self.executions: list[Execution] = []
        self.traced_events: list[TracedEvent] = []
        self.printed = PrintedLines()
        self.calls: dict[str, list[TracedCall]] = {}
        self.attributes: dict[tuple[int, str], Write] = {}
        self.collections: dict[int, Write] = {}
        self.received: dict[int, Cause] = {}
        self.receipts: dict[int, Cause] = {}
        self.sends: dict[int, TracedEvent] = {}
        self.waiting: dict[int, Execution | None] = {}
        self.values = {
            subject: WatchedValue(subject) for subject in about if subject.kind == subjects.VALUE
        }
        self.by_statement: dict[tuple[Statement, int | None], list[Execution]] = {}
        self.by_cause: dict[Cause, list[Execution]] = {}
        self.steps, self.goal_clock, self.is_cut = 0, sys.maxsize, False
        self.gaps = Gaps()
        """The parts of a long run that were left out."""
        self.last_gap = 0
        """The number of the first execution after the last of them."""
        self._last_wait = 0
        self._sent: dict[Cause | None, list[int]] = {}
        self._originals: dict[Any, int] = {}
        self._late: list[TracedEvent] = []  # after the run, while results are printed

    def make_index(self) -> None:
        """Sort the executions `by_statement` and device, and `by_cause`, once the run is over."""
        for execution in self.executions if not self.by_cause else ():
            cause = execution.cause
            self.by_statement.setdefault((execution.statement, cause.device), []).append(execution)
            self.by_cause.setdefault(cause, []).append(execution)

    def forget(self) -> None:
        """Free the history at once. It has cycles, for which a collection would take seconds."""
        for execution in self.executions:
            call = execution.call
            call.now = call.caller = call.thread.top = None
        self.unlink_executions()
        self.printed.clear()
        for name, kept in vars(self).items():
            if type(kept) in (list, dict) and name != "functions":  # a finalizer may need those
                kept.clear()

    def unlink_executions(self) -> None:
        """Cut the links between the executions so far, which would keep one another in memory."""
        for execution in self.executions:
            execution.call.executions = []
            for write in execution.writes:
                write.previous = write.older = None
            execution.children, execution.writes = None, ()
            execution.cause.origin = execution.cause.taken_by = None
            execution.reads.clear()

    @property
    def names(self) -> Names:
        """The names of the devices."""
        return self.describer.names

    @property
    def devices(self) -> list[int]:
        """The indices of the devices."""
        return self.run.ids if self.run else []

    @property
    def is_stuck(self) -> bool:
        """Whether the run was cut in a task that has executed most statements without a wait."""
        return self.is_cut and self._last_wait < len(self.executions) // 2

    @property
    def is_in_endless_loop(self) -> bool:
        """Whether it is stuck for good. Only a survey tells that from a long computation."""
        return False

    @property
    def progress(self) -> int:
        """How far the run has come, in statements."""
        return len(self.executions)

    def is_last_write(self, write: Write, reader: Execution, key: object) -> bool:
        """Return whether a write from before the `last_gap` is what an execution reads now."""
        return self.gaps.is_last_write(write, reader, key)

    def iter_events(self, kind: str = "") -> Iterator[RawEvent]:
        """Return the events, or those of one kind."""
        known = (*self.traced_events, *self._late)
        return (happening.event for happening in known if kind in ("", happening.event[0]))

    def find_original(self, serial: Any) -> Any:
        """Return the number of the message of which one is a copy, or else its own."""
        return self._originals.get(serial, serial)

    def find_receipt(self, serial: Any) -> Cause | None:
        """Return the receipt of a message, or of a copy of it."""
        copies = (copy for copy, original in self._originals.items() if original == serial)
        return next(filter(None, map(self.receipts.get, (serial, *copies))), None)

    def get_sent_serials(self, cause: Cause) -> list[int]:
        """Return the numbers of the messages that a device has sent for a cause."""
        return self._sent.get(cause, [])

    def find_event(self, subject: Subject) -> TracedEvent | None:
        """Return the event that a subject names."""
        known = (*self.traced_events, *self._late)
        kind = subject.path[0]
        same = [
            other
            for other in known
            if other.event[0] == kind and subjects.event(other.event) == subject
        ]
        early = [other for other in same if other.clock <= self.goal_clock]
        return next(reversed(early or same), None)
