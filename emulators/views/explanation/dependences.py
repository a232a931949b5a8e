"""The dynamic dependence graph of a traced run: what each execution of a statement depends on.

Besides data and control dependences, it has *potential* ones (Gyimóthy, Beszédes and Forgács 1999).
These lead from a read to the conditions that have skipped a write of the same attribute or
variable.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.views.explanation.execution_traits import begins_iteration, is_in_constructor
from emulators.views.explanation.history_search import (
    BEFORE_RUN,
    MAX_LOOK_BACK,
    HistorySearch,
    drop_repeated_statements,
    list_preceding,
)
from emulators.views.explanation.tracing.executions import CallRecord, Execution, Write
from emulators.views.explanation.tracing.statements import Statement, StatementKind

_FRAMEWORK_ATTRIBUTES = frozenset(
    {"medium", "index", "number_of_devices", "id", "source", "destination"}
)
"""The attributes that the framework sets, so that no line of the program is responsible."""
_MAX_WRITE_LOOK_BACK = 40


class DependenceGraph(HistorySearch):
    """The dependences between the executions of a history. They are computed on demand."""

    def find_dependences(self, execution: Execution) -> Iterator[Execution]:
        """Yield the executions that supplied the values of this one, or decided that it runs."""
        outermost = execution.outermost
        if outermost is not execution:
            yield outermost
        preceding = list_preceding(execution.call.executions, outermost.number)
        preceding = self.history.gaps.drop_superseded(preceding, execution)

        for child in reversed((execution.children or [])[-MAX_LOOK_BACK:]):
            if isinstance(child, Execution):
                yield child
            elif child.executions:
                yield child.executions[-1]
        for name in execution.statement.read_names:
            yield from self._find_variable_sources(execution, name, preceding)
        yield from self._find_attribute_sources(execution)
        controls = _find_controls(execution, preceding)
        yield from controls
        yield from self._find_triggers(execution, is_nested=bool(controls))

    def find_operands(self, execution: Execution) -> Iterator[Execution]:
        """Yield the executions that supplied the variables and the results of calls that one uses.

        These are data dependences only. Those on attributes, items and messages are left out.
        """
        call = execution.call
        preceding = list_preceding(call.executions, execution.number)
        preceding = self.history.gaps.drop_superseded(preceding, execution)
        for child in (execution.children or [])[-MAX_LOOK_BACK:]:
            if isinstance(child, CallRecord) and child.executions:
                last_execution = child.executions[-1]
                if last_execution.statement.kind is StatementKind.RETURN:
                    yield last_execution
        if begins_iteration(execution.statement):  # its item comes from the head of the loop
            yield from _find_controls(execution, preceding)
        for name in execution.statement.read_names:
            if name not in call.function.variables:
                source = self._find_enclosing_assignment(execution, name)
            else:
                source = _find_latest_assignment(name, preceding)
            if source is None and name in call.function.parameters and name != "self":
                source = call.caller
            if source is not None:
                yield source

    def _find_variable_sources(
        self, reader: Execution, name: str, preceding: list[Execution]
    ) -> Iterator[Execution]:
        """Yield what assigned a variable, and the conditions that have since skipped assigning it.

        `preceding` are the recent executions of the same call, the latest first.
        """
        if name not in reader.call.function.variables:
            if definition := self._find_enclosing_assignment(reader, name):
                yield definition
            return

        if assignment := _find_latest_assignment(name, preceding):
            yield assignment
            for condition in preceding[: preceding.index(assignment)]:
                if f"={name}" in self.find_skipped_effects(condition):
                    yield condition
            if name not in assignment.statement.read_names:
                return

        # The assignment is long ago, or is an update like ``total += 1`` that may hide a rare one.
        device = reader.cause.device
        statements = reader.call.function.statements
        for statement in (other for other in statements if name in other.bound_names):
            for older in self._list_recent_executions(statement, device, reader.number, limit=1):
                is_replaced = not assignment and self.history.gaps.is_superseded(older, reader)
                if older.call is reader.call and not is_replaced:
                    yield older

    def _find_enclosing_assignment(self, execution: Execution, name: str) -> Execution | None:
        """Return the last assignment to a variable in an enclosing function, class or file."""
        call = execution.call.enclosing_call
        while call is not None:
            preceding = list_preceding(call.executions, execution.number)
            assignment = _find_latest_assignment(name, preceding)
            if assignment is not None:
                is_superseded = self.history.gaps.is_superseded(assignment, execution)
                return None if is_superseded else assignment
            call = call.enclosing_call
        return self.find_constant(name)

    def _find_attribute_sources(self, reader: Execution) -> Iterator[Execution]:
        """Yield what wrote the attributes and items that are read, and what has skipped a write."""
        device = reader.cause.device
        last_write_clocks: dict[str, int] = {}
        attribute = ""
        for name, write in reader.reads:
            # The read of an item has no name. It counts for the attribute that was read before it.
            attribute = name.lstrip("_") or attribute
            if name and attribute in _FRAMEWORK_ATTRIBUTES:
                continue
            if write is not None:
                writers = (other.execution for other in _iter_recent_and_rare_writes(write))
                yield from drop_repeated_statements(writers)
            elif constant := self.find_constant(name, device):
                yield constant
            clock = BEFORE_RUN if write is None else write.execution.number
            last_write_clocks[attribute] = max(clock, last_write_clocks.get(attribute, BEFORE_RUN))

        for attribute, clock in last_write_clocks.items():
            yield from self.find_skipping_conditions(
                [f".{attribute}"], device, since=clock, before=reader.number
            )

    def _find_triggers(self, execution: Execution, is_nested: bool) -> Iterator[Execution]:
        """Yield the caller, the senders of the messages that are used, and the start of a timer."""
        messages = list(reversed(execution.messages))
        caller = execution.call.caller
        if caller is not None and not caller.statement.function.is_body:
            yield caller
        elif not is_nested:  # A nested line gets there through its conditions.
            messages.append(execution.cause)
        for message in messages:
            if sender := self.find_responsible_execution(self.find_send(message)):
                yield sender
        if execution.cause.origin is not None:
            yield execution.cause.origin


def _find_latest_assignment(name: str, preceding: Sequence[Execution]) -> Execution | None:
    """Return the latest execution that assigns a variable, also by means of ``:=``.

    `preceding` must have the latest execution first.
    """
    for execution in preceding:
        if name in execution.statement.bound_names:
            return execution
        if any(key == name for key, _ in execution.values):
            return execution
    return None


def _find_controls(execution: Execution, preceding: Sequence[Execution]) -> list[Execution]:
    """Return the last execution of each statement that decides whether this execution runs.

    `preceding` are the executions before it in the same call, the latest first.
    """
    controls = execution.statement.controls
    last_executions: dict[Statement, Execution] = {}
    for candidate in preceding:
        if candidate.statement in controls:
            last_executions.setdefault(candidate.statement, candidate)
            if candidate.statement is controls[0]:  # anything earlier is from another iteration
                break
    return list(last_executions.values())


def _iter_recent_and_rare_writes(last_write: Write) -> Iterator[Write]:
    """Yield the writes to an attribute or collection, from `last_write` backward.

    All recent writes are yielded. Further back, each statement contributes only its last write, and
    only if that changed the value outside a constructor. So a frequent write cannot hide a rare
    one.
    """
    write = last_write
    for _ in range(_MAX_WRITE_LOOK_BACK):
        yield write
        if write.previous is None:
            return
        write = write.previous

    if write.earlier_writes is None:
        return
    indexed_writes = list(write.earlier_writes.by_statement.values())
    indexed_writes.sort(key=lambda other: other.execution.number, reverse=True)
    for other in indexed_writes:
        is_older = other.execution.number <= write.execution.number
        if is_older and other.has_changed and not is_in_constructor(other.execution):
            yield other
