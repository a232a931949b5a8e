"""The dynamic dependence graph of a traced run: what each execution of a statement depends on.

Besides data and control dependences, it has *potential* ones (Gyimóthy, Beszédes and Forgács 1999).
These lead from a read to the conditions that have skipped a write of the same attribute or
variable. It also has weak edges to neighboring statements, because a line that is missing from the
program has no dependences of its own.
"""

from __future__ import annotations

import ast
from bisect import bisect_left
from collections.abc import Iterator, Sequence

from emulators.events.snapshots import OPAQUE
from emulators.explanation.dependence_kinds import DependenceKind, Edge, rank_edges
from emulators.explanation.execution_traits import find_restart_write, is_in_constructor
from emulators.explanation.history_search import (
    BEFORE_RUN,
    MAX_LOOK_BACK,
    STABLE,
    HistorySearch,
    list_preceding,
    sort_latest_first,
)
from emulators.explanation.tracing.executions import MESSAGE, CallRecord, Cause, Execution, Write
from emulators.explanation.tracing.statements import Statement, StatementKind

FRAMEWORK_ATTRIBUTES = frozenset(
    {"medium", "index", "number_of_devices", "id", "source", "destination"}
)
"""The attributes that the framework sets, so that no line of the program is responsible."""

# How many edges of one kind lead away from an execution.
_MAX_ASSIGNMENTS = 4
_MAX_WRITERS = 5
_MAX_SKIPPED_ASSIGNMENTS = 3
_MAX_SKIPPED_WRITES = 4
_MAX_SENDERS = 3
_MAX_RESULTS = 2
_MAX_NEIGHBORS = 8

_MAX_WRITE_LOOK_BACK = 40
_MAX_RETURN_LOOK_BACK = 20


class DependenceGraph(HistorySearch):
    """The dependences between the executions of a history. They are computed on demand."""

    def find_dependences(self, execution: Execution) -> Iterator[Edge]:
        """Yield the edges to everything that an execution depends on, and to its neighbors."""
        outermost = execution.outermost
        if outermost is not execution:
            yield Edge(outermost, DependenceKind.FILTER)

        preceding = list_preceding(execution.call.executions, outermost.number)
        preceding = self.history.gaps.drop_superseded(preceding, execution)

        yield from self._find_variable_edges(execution, preceding)
        yield from self._find_attribute_edges(execution)
        yield from rank_edges(_find_controls(execution, preceding), DependenceKind.CONTROL)
        yield from self._find_entry_edges(execution)
        yield from rank_edges(self._find_filters(execution), DependenceKind.FILTER)
        yield from _find_callee_edges(execution)
        yield from rank_edges(self._find_senders(execution), DependenceKind.SENDER)
        yield from rank_edges(self._find_origins_of_copies(execution), DependenceKind.SAME_VALUE)
        yield from _find_neighbor_edges(execution, preceding)

    # -- variables

    def _find_variable_edges(
        self, execution: Execution, preceding: list[Execution]
    ) -> Iterator[Edge]:
        """Yield the edges for the variables that an execution reads.

        `preceding` are the executions before it in the same call, the latest first.
        """
        statement = execution.statement
        for name in statement.read_names:
            if statement.kind is StatementKind.FILTER and name in statement.bound_names:
                continue  # it is a variable of the comprehension itself
            if assignments := self._find_assignments(execution, name, preceding):
                yield from rank_edges(assignments, DependenceKind.VARIABLE)
            elif edge := self._find_nonlocal_source(execution, name):
                yield edge
            conditions = self._find_skipped_assignments(name, preceding)
            yield from rank_edges(conditions, DependenceKind.SKIPPED_HERE)

    def _find_assignments(
        self, execution: Execution, name: str, preceding: list[Execution]
    ) -> list[Execution]:
        """Return the executions in the same call that gave a variable its value, the latest first.

        Usually the result is only the last assignment. `preceding` holds the recent executions of
        the call, so in a long call or one with gaps, older executions are searched too. If the last
        assignment is an update like ``total += 1``, a few of those older assignments are included.
        """
        latest = _find_latest_assignment(name, preceding)
        assignments = [latest] if latest else []
        if latest and name not in latest.statement.read_names:
            return assignments
        if len(execution.call.executions) <= MAX_LOOK_BACK and not self.history.gaps:
            return assignments  # `preceding` has all that came before in this call

        assignments += self._find_distant_assignments(execution, name, preceding)
        if not assignments or self.history.gaps.is_superseded(assignments[0], execution):
            return []
        is_update = name in assignments[0].statement.read_names
        limit = _MAX_ASSIGNMENTS if is_update else 1
        return assignments[:limit]

    def _find_distant_assignments(
        self, execution: Execution, name: str, preceding: list[Execution]
    ) -> list[Execution]:
        """Return the last assignment to a variable by each statement that is not in `preceding`.

        Only assignments in the same call as `execution`, and before it, count.
        """
        call = execution.call
        device = execution.cause.device
        recent_statements = {other.statement for other in preceding}
        assignments = []
        for statement in call.function.statements:
            if name not in statement.bound_names or statement in recent_statements:
                continue
            for assignment in self._list_recent_executions(statement, device, execution.number):
                if assignment.call is call:
                    assignments.append(assignment)
                    break
        return sort_latest_first(assignments)

    def _find_nonlocal_source(self, execution: Execution, name: str) -> Edge | None:
        """Return the edge for a variable that is a parameter, or is from an enclosing scope."""
        call = execution.call
        if name in call.function.parameters:
            if name == "self" or call.caller is None or not _is_real_caller(call.caller):
                return None
            return Edge(call.caller, DependenceKind.ARGUMENT)

        assignment = self._find_enclosing_assignment(execution, name)
        if assignment is None:
            return None
        if assignment.statement.function.is_body:
            return Edge(assignment, DependenceKind.CONSTANT)
        return Edge(assignment, DependenceKind.VARIABLE)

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

    def _find_skipped_assignments(self, name: str, preceding: list[Execution]) -> list[Execution]:
        """Return the conditions that have skipped assigning a variable since it was last assigned.

        `preceding` and the result have the latest execution first. Each statement appears once.
        """
        assignment = _find_latest_assignment(name, preceding)
        if assignment is None:
            return []
        since_assignment = preceding[: preceding.index(assignment)]
        conditions: dict[Statement, Execution] = {}
        for execution in reversed(since_assignment):
            if f"={name}" in self.find_skipped_effects(execution):
                conditions[execution.statement] = execution
        return list(reversed(conditions.values()))[:_MAX_SKIPPED_ASSIGNMENTS]

    # -- attributes and items

    def _find_attribute_edges(self, execution: Execution) -> Iterator[Edge]:
        """Yield the edges for the attributes and items that an execution reads."""
        device = execution.cause.device
        last_write_clocks: dict[str, int] = {}
        attribute = ""
        for name, write in execution.reads:
            # The read of an item has no name. It counts for the attribute that was read before it.
            attribute = name.lstrip("_") or attribute
            if name and attribute in FRAMEWORK_ATTRIBUTES:
                continue
            yield from self._find_read_edges(name, write, device)
            clock = BEFORE_RUN if write is None else write.execution.number
            last_write_clocks[attribute] = max(clock, last_write_clocks.get(attribute, BEFORE_RUN))

        # A value may also be wrong because a condition has skipped a write since the last one.
        for attribute, clock in last_write_clocks.items():
            conditions = self.find_skipping_conditions(
                [f".{attribute}"], device, since=clock, before=execution.number
            )
            yield from rank_edges(conditions[:_MAX_SKIPPED_WRITES], DependenceKind.SKIPPED)

    def _find_read_edges(
        self, name: str, write: Write | None, device: int | None
    ) -> Iterator[Edge]:
        """Yield the edges for one read by a device, given the last write to what it reads.

        `name` is that of the attribute, or "" for an item.
        """
        if write is None:
            constant = self.find_constant(name, device) if name else None
            if constant is not None:
                yield Edge(constant, DependenceKind.CONSTANT)
            return
        if find_restart_write(write) is not None:
            declaration = self.find_constant(STABLE, device)
            if declaration is not None:
                yield Edge(declaration, DependenceKind.LOST)
        yield from _list_writer_edges(write)

    # -- control

    def _find_entry_edges(self, execution: Execution) -> Iterator[Edge]:
        """Yield the edge to what made a function run: its caller, a sender, or a timer's start."""
        cause = execution.cause
        caller = execution.call.caller
        if caller is not None and _is_real_caller(caller):
            yield Edge(caller, DependenceKind.CALLER)
        elif cause.kind == MESSAGE and (sender := self._find_sender(cause)):
            # The sender of a message that the statement itself reads has rank 0.
            yield Edge(sender, DependenceKind.SENDER, rank=1)
        elif cause.origin is not None:
            yield Edge(cause.origin, DependenceKind.TIMER)

    def _find_filters(self, execution: Execution) -> list[Execution]:
        """Return up to two executions of the ``if`` clauses in an execution's comprehensions.

        These are the last execution that rejected an item, and the last execution of all.
        Executions for the keys in question are preferred.
        """
        children = execution.children or []
        filters = self._prefer_keys([child for child in children if isinstance(child, Execution)])
        if not filters:
            return []
        last_filter = filters[-1]
        failed_filters = [condition for condition in filters if not condition.outcome]
        if failed_filters and failed_filters[-1] is not last_filter:
            return [failed_filters[-1], last_filter]
        return [last_filter]

    # -- messages

    def _find_sender(self, message: Cause) -> Execution | None:
        """Return the execution that is responsible for the sending of a received message."""
        return self.find_responsible_execution(self.find_send(message))

    def _find_senders(self, execution: Execution) -> Iterator[Execution]:
        """Yield the senders of the last few messages that an execution reads, the latest first."""
        for message in reversed(execution.messages[-_MAX_SENDERS:]):
            if sender := self._find_sender(message):
                yield sender

    def _find_origins_of_copies(self, execution: Execution) -> Iterator[Execution]:
        """Yield the writes at the sender from which an execution's new values stem.

        If the receiver stores a value from a message, and the sending line has read an equal value
        from an attribute, the line that wrote that attribute is taken to be the origin.
        """
        if not execution.writes or not execution.messages:
            return
        send = self.find_send(execution.messages[-1])
        if send is None or send.execution is None:
            return
        written_values = [write.new for write in execution.writes if write.new is not OPAQUE]
        for _, senders_write in send.execution.reads:
            if senders_write is not None and senders_write.new in written_values:
                yield senders_write.execution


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


def _find_callee_edges(execution: Execution) -> Iterator[Edge]:
    """Yield the edges into the last call that an execution has made of each function."""
    children = execution.children or []
    last_calls = {
        child.function: child
        for child in children[-MAX_LOOK_BACK:]
        if isinstance(child, CallRecord) and child.executions
    }
    for call in last_calls.values():
        if execution.statement.uses_result:
            yield from rank_edges(_find_results(call), DependenceKind.RESULT)
        yield from rank_edges(call.executions[:_MAX_NEIGHBORS], DependenceKind.CALLEE)


def _find_results(call: CallRecord) -> list[Execution]:
    """Return a call's last returns and yields, the latest first, or else its last execution."""
    results = [
        execution
        for execution in reversed(call.executions[-_MAX_RETURN_LOOK_BACK:])
        if execution.statement.kind is StatementKind.RETURN
    ]
    if not results:
        return [call.executions[-1]]
    return results[:_MAX_RESULTS]


def _find_neighbor_edges(execution: Execution, preceding: Sequence[Execution]) -> Iterator[Edge]:
    """Yield edges to the lines that ran just before and after `execution`, for the same cause.

    Only lines of the same call count. `preceding` are the earlier executions of that call, the
    latest first.
    """
    if execution.statement.function.is_body:  # at the top level of a module or class
        return
    executions = execution.call.executions
    index = bisect_left(executions, execution.outermost.number, key=lambda other: other.number)
    following = executions[index + 1 : index + 1 + _MAX_NEIGHBORS]

    before = [other for other in preceding[:_MAX_NEIGHBORS] if other.cause is execution.cause]
    after = [other for other in following if other.cause is execution.cause]
    yield from rank_edges(before, DependenceKind.BEFORE)
    yield from rank_edges(after, DependenceKind.AFTER)


def _is_real_caller(caller: Execution) -> bool:
    """Return whether the statement that the trace records as a caller can have made the call.

    At the top level of a module or class, the record can be wrong. `def` and `class` statements are
    not traced, so calls of their decorators and of `__init_subclass__` are attributed to the
    preceding statement, such as `LIMIT = 3`. A statement there counts only if it contains a call.
    """
    statement = caller.statement
    is_in_module_or_class_body = statement.function.is_body
    if not is_in_module_or_class_body:
        return True
    return any(_contains_call(node) for node in statement.nodes)


def _contains_call(root: ast.AST) -> bool:
    return any(isinstance(node, ast.Call) for node in ast.walk(root))


def _list_writer_edges(last_write: Write) -> list[Edge]:
    """Return edges to the last few statements that wrote an attribute or collection.

    A statement has at most one edge of each kind. An edge is longer for each later change that has
    overwritten its value.
    """
    edges: dict[tuple[DependenceKind, Statement], Edge] = {}
    change_count = 0
    for write in _iter_recent_and_rare_writes(last_write):
        kind = _classify_write(write)
        key = (kind, write.execution.statement)
        if key in edges:
            continue
        edges[key] = Edge(write.execution, kind, rank=change_count)
        if kind is DependenceKind.ATTRIBUTE:
            change_count += 1
        if len(edges) == _MAX_WRITERS:
            break
    return list(edges.values())


def _classify_write(write: Write) -> DependenceKind:
    """Return the kind of the edge that leads from a read to this write."""
    if is_in_constructor(write.execution):
        return DependenceKind.FIRST_VALUE
    if write.has_changed:
        return DependenceKind.ATTRIBUTE
    return DependenceKind.SAME_VALUE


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
