"""The history of a traced run: its executions, events and writes, and ways to look them up.

A *clock* is a point in a history, measured as the number of executions that have begun before it.
A *serial* is the number of a message.
"""

from __future__ import annotations

import sys
from collections.abc import Hashable, Iterable, Iterator
from typing import Any, NamedTuple

from emulators.engine.events.envelopes import SERIAL, RawEnvelope
from emulators.engine.events.event_text import EventDescriber
from emulators.engine.events.model import RawEvent
from emulators.engine.events.snapshots import part_of, snapshot
from emulators.engine.inspection.attributes import variables_of
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.support.base.device_names import Names
from emulators.views.explanation.tracing.executions import CallRecord, Cause, Execution, Write
from emulators.views.explanation.tracing.gaps import Gaps
from emulators.views.explanation.tracing.printed_lines import PrintedLines
from emulators.views.explanation.tracing.statements import SourceFunction, Statement
from emulators.views.explanation.tracing.watched_values import ValueChange, WatchedValue


class TracedEvent(NamedTuple):
    """An event of the run, together with its position in the history."""

    event: RawEvent
    number: int
    """Events and causes are numbered together."""
    step: int
    clock: int
    cause: Cause | None
    """What the event's device was handling. For a receipt, that is the received message."""
    execution: Execution | None
    """The execution that produced the event, if it was traced."""
    by_user: bool
    """Whether the user has caused the event."""

    @property
    def kind(self) -> str:
        """The kind of the event, such as "send"."""
        kind, _, _, _ = self.event
        return kind

    @property
    def time(self) -> int:
        """The virtual time of the event, in ticks."""
        _, time, _, _ = self.event
        return time

    @property
    def device(self) -> int | None:
        """The index of the device at which the event happened, if any."""
        index: int | None = self.event[2]
        return index

    @property
    def envelope(self) -> RawEnvelope:
        """The envelope of the message that the event is about. Not every event has one."""
        envelope: RawEnvelope = self.event[3]
        return envelope


def get_original_serial(envelope: RawEnvelope) -> int:
    """Return the serial of a message or, if it is a duplicate, that of its original."""
    return getattr(envelope, "original", envelope[SERIAL])


class TraceHistory:
    """What a tracer has seen of a run. The values among the subjects in `about` are watched."""

    def __init__(self, about: Iterable[Subject]) -> None:
        self.run: Simulation | None = None
        self.describer = EventDescriber()
        """Puts events into words. It gets the names of the devices once the run is over."""
        self.functions: dict[str, list[SourceFunction]] = {}
        """The functions in each traced file."""

        # What has happened, in order.
        self.executions: list[Execution] = []
        self.traced_events: list[TracedEvent] = []
        self._events_after_run: list[TracedEvent] = []  # as while the results are printed
        self.printed = PrintedLines()
        self.steps = 0
        self.calls: dict[str, list[CallRecord]] = {}
        """The calls of the functions with each name."""
        self.by_statement: dict[tuple[Statement, int | None], list[Execution]] = {}
        """The executions of each statement by each device, after `build_index`."""
        self.by_cause: dict[Cause, list[Execution]] = {}
        """The executions for each cause, after `build_index`."""

        # The state of the program.
        self.attributes: dict[tuple[int, str], Write] = {}
        """The last write to each attribute, by the `id` of its object and its name."""
        self.collections: dict[int, Write] = {}
        """The last write to each collection, by its `id`."""
        self.erased_attributes: dict[int, list[str]] = {}
        """The attributes whose values a restart has lost, by the number of its event."""
        self.method_values: dict[tuple[Statement, int], Any] = {}
        """The bound methods that were read but not called, by statement and key in its `parts`."""
        self._pinned_objects: list[object] = []  # kept alive, so that their `id` is not reused
        self.values = {
            subject: WatchedValue(subject) for subject in about if subject.kind == subjects.VALUE
        }

        # Messages.
        self.sends: dict[int, TracedEvent] = {}
        """The send of each message, by its serial."""
        self.receipts: dict[int, Cause] = {}
        """The receipt of each message, by its serial."""
        self.receipts_by_object: dict[int, Cause] = {}
        """The same receipts, by the `id` of the message object that the program has got."""
        self.causes_of_sends: set[Cause | None] = set()
        self._original_serials: dict[Any, int] = {}  # by the serial of each duplicate

        # Where the history ends, and what it lacks.
        self.waiting: dict[int, Execution | None] = {}
        """The devices that have not ended, each with its last execution if that is known."""
        self.goal_clock = sys.maxsize
        """The clock at which the run reached the violation or the step in question."""
        self.is_cut = False
        """Whether the tracer has ended the run early, because it was too long."""
        self.gaps = Gaps()
        """The parts of a long run that were not traced."""
        self.last_gap_end = 0
        """The number of the first execution after the last gap."""

    @property
    def names(self) -> Names:
        """The names of the devices."""
        return self.describer.names

    @property
    def devices(self) -> list[int]:
        """The indices of the devices."""
        return self.run.ids if self.run else []

    @property
    def is_in_endless_loop(self) -> bool:
        """Whether the run is known to be stuck for good.

        It takes a survey to tell that from a long computation, so only a sparse tracer can know.
        """
        return False

    @property
    def progress(self) -> int:
        """How far the run has come, in statements."""
        return len(self.executions)

    # -- looking things up

    def build_index(self) -> None:
        """Fill `by_statement` and `by_cause`, unless that is done. The run must be over."""
        if self.by_cause:
            return
        for execution in self.executions:
            cause = execution.cause
            self.by_statement.setdefault((execution.statement, cause.device), []).append(execution)
            self.by_cause.setdefault(cause, []).append(execution)

    def iter_events(self, kind: str = "") -> Iterator[RawEvent]:
        """Yield all events in order, or only those of one kind."""
        for traced_event in self.traced_events + self._events_after_run:
            if not kind or traced_event.kind == kind:
                yield traced_event.event

    def find_event(self, subject: Subject) -> TracedEvent | None:
        """Return the last event that a subject names, if possible from before the `goal_clock`."""
        simultaneous = [
            traced_event
            for traced_event in self.traced_events + self._events_after_run
            if traced_event.event[:3] == (*subject.path[:2], subject.device)
        ]
        matches = [other for other in simultaneous if subjects.event(other.event) == subject]
        if not matches and subject.path[0] == subjects.CALL:
            matches = simultaneous  # The argument may have changed since, or was not stored.
        for traced_event in reversed(matches):
            if traced_event.clock <= self.goal_clock:
                return traced_event
        return matches[-1] if matches else None

    def find_original(self, serial: Any) -> Any:
        """Return the serial of the original if a message is a duplicate, and else its own."""
        return self._original_serials.get(serial, serial)

    def find_receipt(self, serial: Any) -> Cause | None:
        """Return the receipt of a message or of one of its duplicates, or None if there is none."""
        if serial in self.receipts:
            return self.receipts[serial]
        for duplicate, original in self._original_serials.items():
            if original == serial and duplicate in self.receipts:
                return self.receipts[duplicate]
        return None

    # -- starts and restarts of devices, which the subclass `Tracer` reports

    def _record_initial_values(self, index: int | None, restart: Cause | None) -> None:
        """Record the watched values with which a device begins, at first or after a `restart`."""
        if self.run is None or index not in self.run.ports:
            return
        device = self.run.ports[index].device
        if device is None:
            return
        for watched in self.values.values():
            if watched.subject.device != index:
                continue
            value = watched.read(device)
            if value == watched.value:
                continue
            writer = self._find_attribute_writer(device, watched.path[0])
            cause = restart
            if cause is None and writer is not None:
                cause = writer.cause
            change = ValueChange(
                clock=len(self.executions),
                old=watched.value,
                new=value,
                cause=cause,
                step=self.steps,
                execution=writer,
                is_restart=restart is not None,
            )
            watched.add_change(change)

    def _find_attribute_writer(self, device: Any, name: Hashable) -> Execution | None:
        """Return the execution that last set an attribute, with or without a leading underscore."""
        for attribute in (f"{name}", f"_{name}"):
            write = self.attributes.get((id(device), attribute))
            if write is not None:
                return write.execution
        return None

    def _link_writes_across_restart(self, old_device: Any, new_device: Any, restart: int) -> None:
        """Connect the attributes of a restarted device to their writes before the crash.

        A stable attribute keeps its last write. If an attribute has lost its value, the
        constructor's write is marked with `restart`, the number of the restart event.
        """
        stable_names = getattr(type(new_device), "stable", ())
        if not isinstance(stable_names, (list, tuple)):
            stable_names = ()

        erased_names = self.erased_attributes[restart] = []
        for name, old_value in variables_of(old_device).items():
            value = part_of(new_device, name)
            old_write = self.attributes.get((id(old_device), name))
            new_write = self.attributes.get((id(new_device), name))
            is_lost = snapshot(old_value) != snapshot(value)
            if is_lost and name in stable_names:  # only if the crash has destroyed the storage too
                is_lost = new_write is not None and new_write.new == snapshot(value)

            if is_lost and (old_write or new_write):
                erased_names.append(name)
            if is_lost and new_write is not None:
                new_write.previous = old_write
                new_write.old = snapshot(old_value)
                new_write.restart = restart
            elif old_write is not None and name in stable_names:
                self.attributes[id(new_device), name] = old_write
                if id(old_value) in self.collections:
                    self.collections[id(value)] = self.collections[id(old_value)]
                    self._pinned_objects.append(value)

    # -- freeing memory

    def forget(self) -> None:
        """Free the history now. It has cycles, so the garbage collector would need seconds."""
        for execution in self.executions:
            execution.call.unlink()
        self._unlink_executions()
        self.printed.clear()
        self.causes_of_sends.clear()
        # This includes the tables of subclasses. The functions stay, because a finalizer of the
        # program may still run and call its hooks.
        for name, table in vars(self).items():
            if type(table) in (list, dict) and name != "functions":
                table.clear()

    def _unlink_executions(self) -> None:
        """Remove the references between executions, which would keep one another in memory."""
        for execution in self.executions:
            for write in execution.writes:
                write.previous = None
                write.earlier_writes = None
            execution.writes = ()
            execution.reads.clear()
            execution.children = None
            execution.call.executions = []
            execution.cause.origin = None
            execution.cause.taken_by = None
