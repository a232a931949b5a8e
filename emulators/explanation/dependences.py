"""Dynamic dependence graph of a traced run: what each execution of a statement depends on.

Beside data and control dependences it has potential ones (Gyimóthy, Beszédes and Forgács 1999):
from a read to the conditions that have skipped a write of that attribute.
"""

from __future__ import annotations

import ast
from bisect import bisect_left
from collections.abc import Iterator
from itertools import islice
from operator import attrgetter

from emulators.events.snapshots import OPAQUE
from emulators.explanation.dependence_kinds import DependenceKind, Edge, rank_edges
from emulators.explanation.execution_traits import (
    find_restart_write,
)
from emulators.explanation.history_search import STABLE, HistorySearch
from emulators.explanation.tracing.calls import TracedCall
from emulators.explanation.tracing.executions import (
    MESSAGE,
    Execution,
    Write,
)
from emulators.explanation.tracing.statements import Statement, StatementKind

_number = attrgetter("number")
_FAR_BACK = 400
"""Executions that a search for the last one of some kind looks at."""
FRAMEWORK_ATTRIBUTES = frozenset(
    {"medium", "index", "number_of_devices", "id", "source", "destination"}
)
_LATE = 40
_MOST_OF_KIND = 4


class DependenceGraph(HistorySearch):
    """The dependences in a history, which are found when they are asked for."""

    def find_dependences(self, execution: Execution) -> Iterator[Edge]:
        """Return what an execution depends on, and the executions beside it."""
        whole = execution
        while whole.parent is not None:
            whole = whole.parent
        if whole is not execution:
            yield Edge(whole, DependenceKind.FILTER)
        call = execution.call
        place = bisect_left(call.executions, whole.number, key=_number)
        earlier = call.executions[max(0, place - _FAR_BACK) : place][::-1]
        earlier = self.history.gaps.drop_superseded(earlier, execution)
        yield from self._of_variables(execution, earlier)
        yield from self._of_attributes(execution)
        yield from self._of_control(execution, earlier)
        yield from self._of_inner(execution)
        messages = (
            self.find_responsible_execution(self.find_send(cause))
            for cause in execution.messages[:-_MOST_OF_KIND:-1]
        )
        yield from rank_edges(filter(None, messages), DependenceKind.SENDER)
        yield from rank_edges(self._origins_at_sender(execution), DependenceKind.SAME_VALUE)
        sides = {
            DependenceKind.BEFORE: earlier[:8],
            DependenceKind.AFTER: call.executions[place + 1 : place + 9],
        }
        for link, side in sides.items() if not execution.statement.function.is_body else ():
            yield from rank_edges((other for other in side if other.cause is execution.cause), link)

    def _origins_at_sender(self, execution: Execution) -> Iterator[Execution]:
        """Yield where a sender has stored the value that an execution copies out of its message."""
        if not execution.writes or not execution.messages:
            return
        send = self.find_send(execution.messages[-1])
        if send is None or send.execution is None:
            return
        copied = [write.new for write in execution.writes if write.new is not OPAQUE]
        for _, write in send.execution.reads:
            if write is not None and write.new in copied:
                yield write.execution

    def _of_variables(self, execution: Execution, earlier: list[Execution]) -> Iterator[Edge]:
        call, statement = execution.call, execution.statement
        for name in statement.read_names:
            if statement.kind is StatementKind.FILTER and name in statement.bound_names:
                continue
            binder = next((other for other in earlier if _binds(other, name)), None)
            if binders := self._binders(execution, name, binder, earlier):
                yield from rank_edges(binders, DependenceKind.VARIABLE)
            elif name in call.function.parameters:
                if call.caller is not None and name != "self" and _can_call(call.caller):
                    yield Edge(call.caller, DependenceKind.ARGUMENT)
            elif outer := self._outer_binder(execution, name):
                yield Edge(
                    outer,
                    DependenceKind.CONSTANT
                    if outer.statement.function.is_body
                    else DependenceKind.VARIABLE,
                )
            since = earlier[: earlier.index(binder)] if binder in earlier else ()
            skipping = {
                other.statement: other
                for other in reversed(since)
                if f"={name}" in self.find_skipped_effects(other)
            }
            yield from rank_edges(
                [*skipping.values()][:-_MOST_OF_KIND:-1], DependenceKind.SKIPPED_HERE
            )

    def _binders(
        self, execution: Execution, name: str, nearest: Execution | None, earlier: list[Execution]
    ) -> list[Execution]:
        """Return the last execution that has bound a variable, which may be the `nearest` one.

        If that has only updated the variable, also return the other statements that have bound it
        too long ago to be among the `earlier` executions.
        """
        call, device = execution.call, execution.cause.device
        binders = [nearest] if nearest else []
        has_distant_past = len(call.executions) > _FAR_BACK or self.history.gaps
        if not has_distant_past or (nearest and name not in nearest.statement.read_names):
            return binders
        recent = {other.statement for other in earlier}
        distant: list[Execution] = []
        for statement in call.function.statements:
            if name in statement.bound_names and statement not in recent:
                executions = self.executions_of(statement, device, execution.number)
                distant += islice((other for other in executions if other.call is call), 1)
        binders += sorted(distant, key=_number, reverse=True)
        if not binders or self.history.gaps.is_superseded(binders[0], execution):
            return []
        is_update = name in binders[0].statement.read_names
        return binders[:_MOST_OF_KIND] if is_update else binders[:1]

    def _outer_binder(self, execution: Execution, name: str) -> Execution | None:
        outer, before = execution.call.parent, execution.number
        while outer is not None:
            end = bisect_left(outer.executions, before, key=_number)
            for other in reversed(outer.executions[max(0, end - _FAR_BACK) : end]):
                if _binds(other, name):
                    return None if self.history.gaps.is_superseded(other, execution) else other
            outer = outer.parent
        return self.find_constant(name)

    def _of_attributes(self, execution: Execution) -> Iterator[Edge]:
        since: dict[str, int] = {}
        last, device = "", execution.cause.device
        for name, write in execution.reads:
            last = name.lstrip("_") or last
            if name and last in FRAMEWORK_ATTRIBUTES:
                continue
            if write is None and name and (constant := self.find_constant(name, device)):
                yield Edge(constant, DependenceKind.CONSTANT)
            if find_restart_write(write) and (declared := self.find_constant(STABLE, device)):
                yield Edge(declared, DependenceKind.LOST)
            since[last] = max(since.get(last, -1), -1 if write is None else write.execution.number)
            yield from _writers(write)
        for name, number in since.items():
            conditions = self.find_skipping_conditions(
                [f".{name}"], execution.cause.device, number, execution.number
            )
            yield from rank_edges(conditions[:_MOST_OF_KIND], DependenceKind.SKIPPED)

    def _of_control(self, execution: Execution, earlier: list[Execution]) -> Iterator[Edge]:
        controls = execution.statement.controls
        found: list[Execution] = []
        for other in earlier if controls else ():
            if other.statement in controls and all(
                other.statement is not known.statement for known in found
            ):
                found.append(other)
                if other.statement is controls[0]:  # what lies before it is of another turn
                    break
        yield from rank_edges(found, DependenceKind.CONTROL)
        cause, caller = execution.cause, execution.call.caller
        if caller is not None and _can_call(caller):
            yield Edge(caller, DependenceKind.CALLER)
        elif cause.kind == MESSAGE and (
            sender := self.find_responsible_execution(self.find_send(cause))
        ):
            yield Edge(sender, DependenceKind.SENDER, 1)
        elif cause.origin is not None:
            yield Edge(cause.origin, DependenceKind.TIMER)

    def _of_inner(self, execution: Execution) -> Iterator[Edge]:
        inner = execution.children or []
        filters = [part for part in inner if isinstance(part, Execution)]
        chosen = self.preferred(filters)
        failed = [part for part in chosen if not part.outcome]
        yield from rank_edges([*dict.fromkeys([*failed[-1:], *chosen[-1:]])], DependenceKind.FILTER)
        calls = [
            part for part in inner[-_FAR_BACK:] if isinstance(part, TracedCall) and part.executions
        ]
        latest = {call.function: call for call in calls}
        for call in latest.values():
            if execution.statement.uses_result:
                results = [
                    part
                    for part in call.executions[-20:]
                    if part.statement.kind is StatementKind.RETURN
                ]
                yield from rank_edges(
                    results[:-3:-1] or call.executions[-1:], DependenceKind.RESULT
                )
            yield from rank_edges(call.executions[:8], DependenceKind.CALLEE)


def _can_call(caller: Execution) -> bool:
    """Return False for a constant's definition that only appears to have made a call.

    Definitions of classes and functions are not traced. So the calls of their decorators and of
    `__init_subclass__` are attributed to whichever statement precedes them in the file.
    """
    statement = caller.statement
    if not statement.function.is_body:
        return True
    return any(isinstance(node, ast.Call) for root in statement.nodes for node in ast.walk(root))


def _binds(execution: Execution, name: str) -> bool:
    return name in execution.statement.bound_names or any(
        part == name for part, _ in execution.values
    )


def _writers(last: Write | None) -> Iterator[Edge]:
    """Return the executions behind the last writes of something, each statement once."""
    found: dict[tuple[DependenceKind, Statement], Edge] = {}
    for write in _recent_and_rare_writes(last):
        if len(found) > _MOST_OF_KIND:
            break
        writer = write.execution
        link = DependenceKind.ATTRIBUTE if write.has_changed else DependenceKind.SAME_VALUE
        link = DependenceKind.FIRST_VALUE if writer.statement.function.name == "__init__" else link
        rank = sum(kind is DependenceKind.ATTRIBUTE for kind, _ in found)
        found.setdefault((link, writer.statement), Edge(writer, link, rank))
    return iter(found.values())


def _recent_and_rare_writes(write: Write | None) -> Iterator[Write]:
    """Yield the last writes of something, and then the last change by each other statement."""
    for _ in range(_LATE):
        if write is None:
            return
        yield write
        write = write.previous
    if write is None or write.older is None:
        return
    older = sorted(write.older.by_statement.values(), key=lambda other: -other.execution.number)
    for other in older:
        is_setup = other.execution.statement.function.name == "__init__"
        if other.execution.number <= write.execution.number and other.has_changed and not is_setup:
            yield other
