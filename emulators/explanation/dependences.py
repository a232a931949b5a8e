"""Dynamic dependence graph of a traced run: what each execution of a statement depends on.

Beside data and control dependences it has potential ones (Gyimóthy, Beszédes and Forgács 1999):
from a read to the conditions that have skipped a write of that attribute.
"""

from __future__ import annotations

import ast
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from enum import Enum
from functools import cache
from itertools import islice, takewhile
from operator import attrgetter
from typing import Any, NamedTuple

from emulators.events.snapshots import OPAQUE, scalars_in
from emulators.explanation.effects import Effects
from emulators.explanation.executions import BATCH, MESSAGE, OUTSIDE, Call, Cause, Execution, Write
from emulators.explanation.history import Happening, History
from emulators.explanation.statements import Kind, Statement

IsGiven = Callable[[Statement], bool]
STABLE = "stable"
_MOST_HOPS = 12
_number = attrgetter("number")
_FAR_BACK = 400
"""Executions that a search for the last one of some kind looks at."""
FRAMEWORK_ATTRIBUTES = frozenset(
    {"medium", "index", "number_of_devices", "id", "source", "destination"}
)
_LATE = 40
_FLATTENING = 0.7
_MOST_OF_KIND = 4


class Link(Enum):
    """Kind of a dependence, with its length and what each further one of that kind adds.

    The first ones lead from a subject to the program.
    """

    DECIDES = "decides", 0.0, 1.3
    WRITES_KEY = "writes the key", 0.7, 1.0
    TURNS_AWAY = "turns away", 1.8, 0.1
    LOOPS = "loops", 2.3, 0.8
    LEAVES = "leaves as it is", 2.8, 1.3
    HANDLES = "handles", 2.0, 0.1
    FOLLOWS = "follows", 3.4, 1.1
    PASSES = "changes something on the way", 2.9, 0.3
    SAME_FIELD = "stored the value of the field", 1.6, 0.9
    BEHIND = "behind given code", 1.7, 0.0
    SENT = "sent the ignored message", 2.2, 0.0
    ANSWERED = "answered", 2.8, 0.0
    RECEIVES = "receives", 3.5, 0.8
    LATELY = "lately", 3.6, 0.8
    LAST_TIME = "last time", 3.0, 0.3
    WAITS = "waits", 1.7, 0.3
    SUBJECT = "further subject", 0.0, 0.8

    VARIABLE = "variable", 1.9, 1.3
    CONSTANT = "constant", 2.0, 0.0
    ARGUMENT = "argument", 1.0, 0.0
    RESULT = "result", 0.1, 0.4
    ATTRIBUTE = "attribute", 2.1, 1.0
    SAME_VALUE = "wrote the same value", 1.0, 1.2
    FIRST_VALUE = "first value", 2.6, 0.0
    LOST = "lost in a restart", 0.1, 0.0
    CONTROL = "control", 1.0, 0.3
    CALLER = "caller", 2.1, 0.0
    SENDER = "sender", 2.2, 1.1
    TIMER = "timer", 1.5, 0.0
    SKIPPED_HERE = "skipped in this call", 0.3, 0.8
    SKIPPED = "skipped", 2.4, 0.6
    FILTER = "filter", 0.9, 0.7
    BEFORE = "before", 0.8, 0.6
    AFTER = "after", 2.7, 0.3
    CALLEE = "callee", 1.7, 0.7

    def __init__(self, word: str, first: float, further: float) -> None:
        self._first, self._further = first, further

    def length(self, rank: int) -> float:
        """Return the length of a dependence that has so many nearer ones of its kind."""
        return float(self._first + rank**_FLATTENING * self._further)


class Edge(NamedTuple):
    """A dependence on an execution; `rank` counts the nearer ones of its kind."""

    execution: Execution
    link: Link
    rank: int = 0


def edges(executions: Collection[Execution] | Iterator[Execution], link: Link) -> Iterator[Edge]:
    """Return dependences of one kind, the nearest first."""
    return (Edge(execution, link, rank) for rank, execution in enumerate(executions))


class Graph:
    """The dependences in a history, which are found when they are asked for.

    Of several executions of one condition, one is preferred that has seen all `keys`.
    """

    def __init__(self, history: History, keys: Collection[Any], is_given: IsGiven) -> None:
        self.history, self._keys, self.is_given = history, set(keys), is_given
        history.make_index()
        self._of_statement, self._of_cause = history.by_statement, history.by_cause
        self._conditions = [*dict.fromkeys(key for key, _ in self._of_statement if key.branches)]
        self._effects = Effects(history.functions.values())
        self.has_had_effect = cache(self._has_had_effect)
        self._skipping = cache(self._conditions_that_skip)
        self._constants: dict[str, dict[str, Execution]] = defaultdict(dict)
        for (statement, _), executions in self._of_statement.items():
            for name in statement.binds if statement.function.is_body else ():
                self._constants[name][statement.function.owner] = executions[-1]

    # -- looking things up

    def done_for(self, cause: Cause) -> list[Execution]:
        """Return the executions that a cause has led to."""
        return self._of_cause.get(cause, [])

    def _has_had_effect(self, cause: Cause) -> bool:
        """Return whether a device may have changed or sent something for a cause."""
        has_sent = bool(self.history.sent_for(cause))
        return has_sent or cause.is_merged or any(map(may_have_effect, self.done_for(cause)))

    def executions_of(
        self, statement: Statement, device: int | None, before: int
    ) -> Iterator[Execution]:
        """Return the last executions of a statement by a device, backwards from a number."""
        executions = self._of_statement.get((statement, device), [])
        end = bisect_left(executions, before, key=_number)
        return reversed(executions[max(0, end - _FAR_BACK) : end])

    def last_executions(self, device: int | None, before: int) -> list[Execution]:
        """Return the last execution of each statement by a device, the latest first."""
        own = (statement for statement, index in self._of_statement if index == device)
        found = (next(self.executions_of(statement, device, before), None) for statement in own)
        return sorted(filter(None, found), key=_number, reverse=True)

    def constant(self, name: str, device: int | None = None) -> Execution | None:
        """Return the execution that has defined a constant: of a device's class, or else any."""
        defined, run = self._constants.get(name, {}), self.history.run
        kinds = type(run.ports[device].device).__mro__ if run and device in run.ports else ()
        own = (defined[kind.__name__] for kind in kinds if kind.__name__ in defined)
        return next(own, None) or (next(iter(defined.values()), None) if name != STABLE else None)

    def skips(self, execution: Execution) -> frozenset[str]:
        """Return what the code could have done that a condition has skipped."""
        if execution.outcome is None:
            return frozenset()
        return self._effects.skipped_by(execution.statement, bool(execution.outcome))

    def skipped(
        self, effects: Collection[str], device: int | None, since: int, before: int
    ) -> list[Execution]:
        """Return the conditions that have skipped one of some effects, the latest first."""
        found = []
        for statement, outcomes in self._skipping(frozenset(effects)):
            lately = self.executions_of(statement, device, before)
            late = islice(takewhile(lambda execution: execution.number > since, lately), _LATE)
            fitting = (
                execution
                for execution in late
                if execution.outcome is not None
                and bool(execution.outcome) in outcomes
                and not is_idle(execution)
            )
            found += self.preferred([*islice(fitting, _LATE if self._keys else 1)])[:1]
        return sorted(found, key=lambda execution: (has_turns(execution), -execution.number))

    def _conditions_that_skip(self, effects: frozenset[str]) -> list[tuple[Statement, set[bool]]]:
        """Return the conditions that can skip one of some effects, with the outcomes that do."""
        found = []
        for statement in self._conditions:
            outcomes = {
                outcome
                for outcome in statement.skips
                if self._effects.skipped_by(statement, outcome) & effects
            }
            if outcomes and not statement.is_dispatch:
                found.append((statement, outcomes))
        return found

    def preferred(self, executions: Sequence[Execution]) -> list[Execution]:
        """Return those of some executions that have seen the keys, or else all."""
        return [*filter(self.has_keys, executions)] or [*executions]

    def has_keys(self, execution: Execution) -> bool:
        """Return whether an execution has seen the keys; a filter has one as its first variable."""
        if not self._keys:
            return False
        if execution.statement.kind is Kind.FILTER:
            return not self._keys.isdisjoint(scalars_in(execution.bound[:1]))
        if (turn := turn_of(execution)) is not None and type(next(iter(turn.bound), None)) is int:
            return turn.bound[0] in self._keys
        values = (value for _, value in execution.values if type(value) in (int, str))
        return self._keys <= {*values}

    def behind(self, happening: Happening | None) -> Execution | None:
        """Return the student's execution behind an event.

        For one of given code, that is the last before it: in its step, or back along the messages.
        """
        nearest = happening.execution if happening else None
        for _ in range(_MOST_HOPS):
            if happening is None or happening.cause is None:
                break
            if happening.execution and not self.is_given(happening.execution.statement):
                return happening.execution
            cause, clock = happening.cause, happening.clock
            for execution in reversed(self.done_for(cause)[-_FAR_BACK:]):
                if execution.number < clock and not self.is_given(execution.statement):
                    return execution
            happening = self.send_of(cause if cause.event else self._last_receipt(happening))
        return nearest

    def _last_receipt(self, happening: Happening) -> Cause | None:
        """Return the last message that a device has received before one of its events."""
        happenings = self.history.happenings
        end = bisect_left(happenings, happening.number, key=_number)
        for other in reversed(happenings[max(0, end - _FAR_BACK) : end]):
            if other.event[0] == "receive" and other.event[2] == happening.event[2]:
                return other.cause
        return None

    def send_of(self, cause: Cause | None) -> Happening | None:
        """Return the send of the message that is a cause."""
        if cause is None or cause.event is None:
            return None
        envelope = cause.event[3]
        return self.history.sends.get(getattr(envelope, "original", envelope[1]))

    # -- dependences

    def dependences(self, execution: Execution) -> Iterator[Edge]:
        """Return what an execution depends on, and the executions beside it."""
        whole = execution
        while whole.outer is not None:
            whole = whole.outer
        if whole is not execution:
            yield Edge(whole, Link.FILTER)
        call = execution.call
        place = bisect_left(call.executions, whole.number, key=_number)
        earlier = call.executions[max(0, place - _FAR_BACK) : place][::-1]
        earlier = self.history.gaps.drop_superseded(earlier, execution)
        yield from self._of_variables(execution, earlier)
        yield from self._of_attributes(execution)
        yield from self._of_control(execution, earlier)
        yield from self._of_inner(execution)
        messages = (
            self.behind(self.send_of(cause)) for cause in execution.messages[:-_MOST_OF_KIND:-1]
        )
        yield from edges(filter(None, messages), Link.SENDER)
        yield from edges(self._origins_at_sender(execution), Link.SAME_VALUE)
        sides = {Link.BEFORE: earlier[:8], Link.AFTER: call.executions[place + 1 : place + 9]}
        for link, side in sides.items() if not execution.statement.function.is_body else ():
            yield from edges((other for other in side if other.cause is execution.cause), link)

    def _origins_at_sender(self, execution: Execution) -> Iterator[Execution]:
        """Yield where a sender has stored the value that an execution copies out of its message."""
        if not execution.writes or not execution.messages:
            return
        send = self.send_of(execution.messages[-1])
        if send is None or send.execution is None:
            return
        copied = [write.new for write in execution.writes if write.new is not OPAQUE]
        for _, write in send.execution.reads:
            if write is not None and write.new in copied:
                yield write.execution

    def _of_variables(self, execution: Execution, earlier: list[Execution]) -> Iterator[Edge]:
        call, statement = execution.call, execution.statement
        for name in statement.reads:
            if statement.kind is Kind.FILTER and name in statement.binds:
                continue
            binder = next((other for other in earlier if _binds(other, name)), None)
            if binders := self._binders(execution, name, binder, earlier):
                yield from edges(binders, Link.VARIABLE)
            elif name in call.function.parameters:
                if call.caller is not None and name != "self" and _can_call(call.caller):
                    yield Edge(call.caller, Link.ARGUMENT)
            elif outer := self._outer_binder(execution, name):
                yield Edge(
                    outer, Link.CONSTANT if outer.statement.function.is_body else Link.VARIABLE
                )
            since = earlier[: earlier.index(binder)] if binder in earlier else ()
            skipping = {
                other.statement: other
                for other in reversed(since)
                if f"={name}" in self.skips(other)
            }
            yield from edges([*skipping.values()][:-_MOST_OF_KIND:-1], Link.SKIPPED_HERE)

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
        if not has_distant_past or (nearest and name not in nearest.statement.reads):
            return binders
        recent = {other.statement for other in earlier}
        distant: list[Execution] = []
        for statement in call.function.statements:
            if name in statement.binds and statement not in recent:
                executions = self.executions_of(statement, device, execution.number)
                distant += islice((other for other in executions if other.call is call), 1)
        binders += sorted(distant, key=_number, reverse=True)
        if not binders or self.history.gaps.is_superseded(binders[0], execution):
            return []
        is_update = name in binders[0].statement.reads
        return binders[:_MOST_OF_KIND] if is_update else binders[:1]

    def _outer_binder(self, execution: Execution, name: str) -> Execution | None:
        outer, before = execution.call.outer, execution.number
        while outer is not None:
            end = bisect_left(outer.executions, before, key=_number)
            for other in reversed(outer.executions[max(0, end - _FAR_BACK) : end]):
                if _binds(other, name):
                    return None if self.history.gaps.is_superseded(other, execution) else other
            outer = outer.outer
        return self.constant(name)

    def _of_attributes(self, execution: Execution) -> Iterator[Edge]:
        since: dict[str, int] = {}
        last, device = "", execution.cause.device
        for name, write in execution.reads:
            last = name.lstrip("_") or last
            if name and last in FRAMEWORK_ATTRIBUTES:
                continue
            if write is None and name and (constant := self.constant(name, device)):
                yield Edge(constant, Link.CONSTANT)
            if lost_by(write) and (declared := self.constant(STABLE, device)):
                yield Edge(declared, Link.LOST)
            since[last] = max(since.get(last, -1), -1 if write is None else write.execution.number)
            yield from _writers(write)
        for name, number in since.items():
            conditions = self.skipped(
                [f".{name}"], execution.cause.device, number, execution.number
            )
            yield from edges(conditions[:_MOST_OF_KIND], Link.SKIPPED)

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
        yield from edges(found, Link.CONTROL)
        cause, caller = execution.cause, execution.call.caller
        if caller is not None and _can_call(caller):
            yield Edge(caller, Link.CALLER)
        elif cause.kind == MESSAGE and (sender := self.behind(self.send_of(cause))):
            yield Edge(sender, Link.SENDER, 1)
        elif cause.origin is not None:
            yield Edge(cause.origin, Link.TIMER)

    def _of_inner(self, execution: Execution) -> Iterator[Edge]:
        inner = execution.inner or []
        filters = [part for part in inner if isinstance(part, Execution)]
        chosen = self.preferred(filters)
        failed = [part for part in chosen if not part.outcome]
        yield from edges([*dict.fromkeys([*failed[-1:], *chosen[-1:]])], Link.FILTER)
        calls = [part for part in inner[-_FAR_BACK:] if isinstance(part, Call) and part.executions]
        latest = {call.function: call for call in calls}
        for call in latest.values():
            if execution.statement.uses_result:
                results = [
                    part for part in call.executions[-20:] if part.statement.kind is Kind.RETURN
                ]
                yield from edges(results[:-3:-1] or call.executions[-1:], Link.RESULT)
            yield from edges(call.executions[:8], Link.CALLEE)


def is_idle(execution: Execution) -> bool:
    """Return whether an execution only takes messages, waits, or asks if there is one."""
    if execution.writes or execution.events or execution.inner or execution.cause.kind == OUTSIDE:
        return False
    names = {name.lstrip("_") for name, _ in execution.reads}
    if execution.statement.kind is Kind.TEST:
        if names or isinstance(execution.statement.nodes[0], ast.Attribute):
            return False
        values = [value for _, value in execution.values]
        return values[0] in (None, OPAQUE) if values else execution.statement.is_endless
    return names == {"medium"} or (execution.cause.kind == BATCH and not names)


def may_have_effect(execution: Execution) -> bool:
    """Return whether an execution writes, sends, calls untraced code, or sets a variable."""
    statement = execution.statement
    if execution.writes or execution.events:
        return bool(execution.events) or any(write.has_changed for write in execution.writes)
    if statement.kind is not Kind.PLAIN or not statement.nodes or is_idle(execution):
        return False
    if statement.binds:
        is_older = execution.call.executions[0].cause is not execution.cause
        return is_older and execution.bound != (OPAQUE,)
    calls = {effect for effect in statement.effects if effect.endswith("()")} - {"print()"}
    return bool(calls) and not execution.inner


def has_turns(execution: Execution) -> bool:
    """Return whether an execution is a loop that has run its body."""
    return execution.statement.kind is Kind.LOOP and bool(execution.outcome)


def turn_of(execution: Execution) -> Execution | None:
    """Return the beginning of the turn of the ``for`` loop in which an execution lies."""
    loop, done = execution.statement.loop, execution.call.executions
    if loop is None or execution.statement.kind is Kind.LOOP:
        return None
    end = bisect_left(done, execution.number, key=_number) + 1
    turns = (
        other
        for other in reversed(done[max(0, end - _LATE) : end])
        if other.statement.kind is Kind.ITEM
    )
    return next(
        (turn for turn in turns if turn.statement.loop == loop and not turn.statement.nodes), None
    )


def lost_by(write: Write | None) -> Write | None:
    """Return the write of a restart that a value still goes back to, as after ``self.n += 1``."""
    if write is None or write.restart:
        return write
    before = write.before
    is_update = any(read is before for _, read in write.execution.reads)
    return before if before is not None and before.restart and is_update else None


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
    return name in execution.statement.binds or any(part == name for part, _ in execution.values)


def _writers(last: Write | None) -> Iterator[Edge]:
    """Return the executions behind the last writes of something, each statement once."""
    found: dict[tuple[Link, Statement], Edge] = {}
    for write in _recent_and_rare_writes(last):
        if len(found) > _MOST_OF_KIND:
            break
        writer = write.execution
        link = Link.ATTRIBUTE if write.has_changed else Link.SAME_VALUE
        link = Link.FIRST_VALUE if writer.statement.function.name == "__init__" else link
        rank = sum(kind is Link.ATTRIBUTE for kind, _ in found)
        found.setdefault((link, writer.statement), Edge(writer, link, rank))
    return iter(found.values())


def _recent_and_rare_writes(write: Write | None) -> Iterator[Write]:
    """Yield the last writes of something, and then the last change by each other statement."""
    for _ in range(_LATE):
        if write is None:
            return
        yield write
        write = write.before
    if write is None or write.older is None:
        return
    older = sorted(write.older.by_statement.values(), key=lambda other: -other.execution.number)
    for other in older:
        is_setup = other.execution.statement.function.name == "__init__"
        if other.execution.number <= write.execution.number and other.has_changed and not is_setup:
            yield other
