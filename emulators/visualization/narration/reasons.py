"""Finds in the history why a device answers a message, or why it does not.

Nothing is guessed. A condition is a reason only if it depends on the state of the device, and if
it decided whether something is sent or found that a count is not yet complete.
"""

from __future__ import annotations

import ast
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from types import FrameType
from typing import Any, NamedTuple

from emulators.course.layout import LectureLayout
from emulators.events.envelopes import SENDER
from emulators.events.outlines import Collection
from emulators.events.snapshots import ABSENT
from emulators.explanation.effects import EffectAnalysis
from emulators.explanation.facts import Fact, find_facts
from emulators.explanation.tracing.executions import Cause, Execution, Write
from emulators.explanation.tracing.history import TraceHistory
from emulators.explanation.tracing.statements import SourceFunction, Statement, StatementKind
from emulators.inspection.syntax_trees import called_name
from emulators.visualization.narration.reason_text import NO_REASON, Reason, format_reason

NO_ANSWER = "{device} does not answer {message}"
_WAITS_FOR_MORE = "{device} receives {message} and waits"
_DEFERS = "{device} defers {message} from {from}"
_DEFERS_OWN = "{device} defers its own {message}"
_SENDS = frozenset({"send()", "broadcast()"})
_MAX_QUEUE_ENTRIES = 256
"""How many entries at the end of a list are searched for a deferred message."""


class Silence(NamedTuple):
    """What a device does instead of answering a message, as a template, and why."""

    template: str
    reason: str


class ReasonFinder:
    """Finds the reasons for the messages that one device receives, from the first until it waits.

    Only conditions in a file that `is_shown` are used. Unless it `may_quote_code`, a condition is
    no reason if the lecture has no words for it.
    """

    def __init__(
        self,
        history: TraceHistory,
        effects: EffectAnalysis,
        layout: LectureLayout,
        is_shown: Callable[[str], bool],
        may_quote_code: bool,
    ) -> None:
        self._history = history
        self._effects = effects
        self._layout = layout
        self._is_shown = is_shown
        self._may_quote_code = may_quote_code
        self._start = len(history.executions)
        self._traced_since = self._start
        """The first execution since the tracer last woke up. Between earlier ones are gaps."""
        self._receipts: dict[int, Cause] = {}
        self._receiving_lines: set[tuple[str, int]] = set()
        """The files and lines at which the program has received, including those of callers."""
        self._answered: set[Cause] = set()
        self._followed_by_send: set[Cause] = set()
        self._followed_by_reply: set[Cause] = set()
        """Messages to whose sender the device has sent something after its work on them."""

    def receives(self, step: int, cause: Cause, frames: Sequence[FrameType]) -> None:
        """Note that the program's `frames` receive a message in a step."""
        if cause.taken_by is None:
            self._traced_since = len(self._history.executions)
        elif not self._receipts and cause.taken_by in self._history.executions[-1:]:
            # The statement that takes the message may be a condition itself.
            self._start = self._traced_since = cause.taken_by.number
        self._receipts[step] = cause
        self._receiving_lines.update((frame.f_code.co_filename, frame.f_lineno) for frame in frames)

    def sends(self, device: int, execution: Execution | None, destination: object) -> None:
        """Note that a device sends a message in an execution, which is None in untraced code."""
        if execution is not None and execution.current_message is not None:
            self._answered.add(execution.current_message)
            return
        causes = [cause for cause in self._receipts.values() if cause.device == device]
        if not causes:
            return
        if execution is None:  # it may be for any of the messages
            self._traced_since = len(self._history.executions)
            self._followed_by_send.update(causes)
        self._followed_by_reply.update(cause for cause in causes if _sender(cause) == destination)
        last = causes[-1]
        if _sender(last) == destination:
            self._answered.add(last)
        else:
            self._followed_by_send.add(last)

    # -- why it sends

    def reason_for(self, send: Execution | None) -> Reason:
        """Return why the program has come to a send, or `NO_REASON` if nothing says why."""
        for execution in send.iter_call_stack() if send else ():
            for statement in _enclosing_conditions(execution.statement):
                if _is_null_check(statement) or _chooses_destination(statement):
                    continue
                test = self._last_execution(statement, execution)
                if test is None or not self._depends_on_state(test):
                    return NO_REASON
                return self._format(test)
        return NO_REASON

    def _last_execution(self, statement: Statement, later: Execution) -> Execution | None:
        """Return the last execution of a statement before another, if none can be missing."""
        for execution in reversed(later.call.executions):
            if execution.number < self._traced_since:
                break
            if execution.statement is statement and execution.number < later.number:
                return execution
        return None

    # -- why it does not

    def silences(self) -> dict[int, Silence]:
        """Return what the device does instead of answering a message, by the message's step."""
        silences = {
            step: self._silence(cause)
            for step, cause in self._receipts.items()
            if cause not in self._answered
        }
        return {step: silence for step, silence in silences.items() if silence is not None}

    def _silence(self, cause: Cause) -> Silence | None:
        executions = self._history.executions[self._start :]
        work = [execution for execution in executions if execution.current_message is cause]
        writes = [write for execution in work for write in execution.writes]
        is_queued = any(_has_queued(write, cause) for write in writes)
        test = self._refusal(cause, work)
        if test is None and cause is next(reversed(self._receipts.values())):
            # What follows the work on the last message counts only if it is tied to that message.
            is_untouched = all(execution is cause.taken_by for execution in work)
            related = [
                execution
                for execution in _after_work_on(cause, executions)
                if is_queued or is_untouched or _writes_read_by(execution, cause)
            ]
            test = self._refusal(cause, related)
        if test is None or not self._is_telling(test, cause):
            return None
        reason = self._format(test).text
        if not reason:
            return None
        if self._waits_for_count(test, cause):
            return Silence(_WAITS_FOR_MORE, reason)
        if is_queued:
            return Silence(_DEFERS_OWN if _sender(cause) == cause.device else _DEFERS, reason)
        # If the work on a message has left nothing behind, a later send cannot be its answer.
        may_be_answered = bool(writes) and cause in self._followed_by_reply
        if may_be_answered or cause in self._followed_by_send:
            return None
        return Silence(NO_ANSWER, reason)

    def _refusal(self, cause: Cause, executions: Sequence[Execution]) -> Execution | None:
        """Return the last condition that has skipped a send, in the innermost handler with one."""
        refusals = [
            execution
            for execution in executions
            if _is_if(execution.statement)
            and execution.outcome is not None
            and not _chooses_destination(execution.statement)
            and (self._skips_send(execution) or self._waits_for_count(execution, cause))
        ]
        return max(
            refusals, key=lambda test: (_handler_depth(test, cause), test.number), default=None
        )

    def _is_telling(self, test: Execution, cause: Cause) -> bool:
        """Return whether a refusal is the reason, and not a choice between two kinds of work."""
        if self._waits_for_count(test, cause):
            return True
        may_send_anyway = not _SENDS.isdisjoint(self._effects_of_chosen_code(test))
        return not may_send_anyway and self._depends_on_state(test)

    def _waits_for_count(self, test: Execution, cause: Cause) -> bool:
        """Return whether a condition puts something off, because a count is still too low."""
        if not _is_short_of_count(test, cause):
            return False
        if self._skips_send(test):
            return True
        # A clock that is behind that of a message is too low as well, but the device acts on that.
        acts = any(map(_changes_attribute, self._effects_of_chosen_code(test)))
        return bool(self._effects_of_skipped_code(test)) and not acts

    def _skips_send(self, test: Execution) -> bool:
        return not _SENDS.isdisjoint(self._effects_of_skipped_code(test))

    def _effects_of_skipped_code(self, test: Execution) -> frozenset[str]:
        return self._effects.find_skipped(test.statement, bool(test.outcome))

    def _effects_of_chosen_code(self, test: Execution) -> frozenset[str]:
        return self._effects.find_skipped(test.statement, not test.outcome)

    def _depends_on_state(self, test: Execution) -> bool:
        """Return whether a condition reads the device, or a variable older than the messages."""
        if "self" in test.statement.read_names:
            return True
        function = test.statement.function
        variables = function.variables.intersection(test.statement.read_names)
        reads_message = any(cause in test.messages for cause in self._receipts.values())
        if reads_message and len(variables) == 1:  # that is the message itself
            return False
        executions = self._history.executions[self._start : test.number]
        recent = {execution.statement for execution in executions if execution.call is test.call}
        for statement in (*recent, *self._receiving_statements(function), test.statement):
            variables -= _bound_by(statement)
        return not variables.issubset(function.parameters)

    def _receiving_statements(self, function: SourceFunction) -> Iterator[Statement]:
        """Yield the statements of a function that took the messages, traced or not."""
        lines = {line for file, line in self._receiving_lines if file == function.file}
        for statement in function.statements:
            if statement.function is function and not lines.isdisjoint(statement.lines):
                yield statement

    def _format(self, test: Execution) -> Reason:
        if test.cause.device is None or not self._is_shown(test.statement.function.file):
            return NO_REASON
        reason = format_reason(find_facts(test), test.cause.device, self._layout)
        if reason.quotes_code and not self._may_quote_code:
            return NO_REASON
        return reason


def _sender(cause: Cause) -> int:
    assert cause.event is not None
    return int(cause.event[3][SENDER])


def _bound_by(statement: Statement) -> set[str]:
    """Return the variables that a statement assigns, also with ``:=``."""
    parts = (part for node in statement.nodes for part in ast.walk(node))
    return {
        *statement.bound_names,
        *(part.target.id for part in parts if isinstance(part, ast.NamedExpr)),
    }


def _after_work_on(cause: Cause, executions: Sequence[Execution]) -> Iterator[Execution]:
    """Yield what follows the work on a message in the function that took it, as after its loop."""
    touching = (execution for execution in executions if cause in execution.messages)
    first = next(touching, cause.taken_by)
    for execution in executions:
        if execution.current_message is not None or execution.cause.device != cause.device:
            continue
        if first is None:
            yield execution
            continue
        if first is cause.taken_by:  # its number may be from a history that is discarded
            is_later = execution is not first and execution.cause.number >= cause.number
        else:
            is_later = execution.number > first.number
        if is_later and any(caller.call is first.call for caller in execution.iter_call_stack()):
            yield execution


def _writes_read_by(execution: Execution, cause: Cause) -> list[Write]:
    """Return the writes of the work on a message that an execution has read."""
    return [
        write for _, write in execution.reads if write and write.execution.current_message is cause
    ]


def _handler_depth(execution: Execution, cause: Cause) -> int:
    """Return through how many functions a message was passed on the way to an execution."""
    calls = (caller.call for caller in execution.iter_call_stack())
    return sum(any(argument is cause.message for argument in call.arguments) for call in calls)


# -- kinds of conditions


def _is_if(statement: Statement) -> bool:
    """Return whether a statement is the head of an ``if``, or the guard of a ``case``."""
    return statement.kind is StatementKind.TEST and not statement.is_while


def _enclosing_conditions(statement: Statement) -> Iterator[Statement]:
    """Yield the ``if`` statements around a statement, the innermost first."""
    line = statement.lines[0]
    while statement.controls:
        statement = statement.controls[0]
        if _is_if(statement) and line in _lines_governed_by(statement):
            yield statement


def _lines_governed_by(condition: Statement) -> range:
    if condition.block:
        return condition.block
    body = condition.branches[False]  # of a ``case``
    return range(body[0].lineno, (body[-1].end_lineno or 0) + 1)


def _is_null_check(statement: Statement) -> bool:
    """Return whether a condition only asks whether a variable has a value."""
    return ast.unparse(statement.nodes[0]).removesuffix(" is not None").isidentifier()


def _chooses_destination(statement: Statement) -> bool:
    """Return whether a condition only compares with the device's index, as a broadcast does."""
    test = statement.nodes[0]
    if not isinstance(test, ast.Compare) or not isinstance(test.ops[0], (ast.Eq, ast.NotEq)):
        return False
    sides = [ast.unparse(test.left), ast.unparse(test.comparators[0])]
    is_index = any(side in ("self.index", "self.index()") for side in sides)
    return is_index and not all(side.startswith("self.") for side in sides)


def _is_short_of_count(test: Execution, cause: Cause) -> bool:
    """Return whether a message has raised a count, which a condition then finds too low."""
    writes = _writes_read_by(test, cause)
    if not writes:
        return False
    facts = find_facts(test)
    return bool(facts) and any(_is_raised_count(facts[-1], write) for write in writes)


def _is_raised_count(fact: Fact, write: Write) -> bool:
    if type(fact.left) is not int or type(fact.right) is not int:
        return False
    if fact.sign not in ("<", "<=", "!=") or fact.left > fact.right:
        return False
    assert isinstance(fact.node, ast.Compare)
    if called_name(fact.node.left) == "len":
        has_removed = write.new is ABSENT or _growth(write) < 0
        return not write.is_attribute and write.has_changed and not has_removed
    is_increment = isinstance(write.execution.statement.nodes[0], ast.AugAssign)
    return is_increment and write.old == fact.left - 1 and write.new == fact.left


def _growth(write: Write) -> int:
    """Return by how many entries a write has lengthened a collection."""
    if isinstance(write.old, Collection) and isinstance(write.new, Collection):
        return write.new.length - write.old.length
    return 0


def _changes_attribute(effect: str) -> bool:
    return effect.startswith(".")


def _has_queued(write: Write, cause: Cause) -> bool:
    """Return whether a write has added a message, or its sender, to a list of the device."""
    if type(write.owner) not in (list, deque) or write.is_attribute:
        return False
    execution = write.execution
    if _growth(write) <= 0 or not any(map(_changes_attribute, execution.statement.effects)):
        return False
    entries = list(islice(reversed(write.owner), _MAX_QUEUE_ENTRIES))
    if any(_last_part(entry) is cause.message for entry in entries):
        return True
    # A list of numbers may contain the sender's by chance, so the statement has to use it too.
    sender = _sender(cause)
    used = (value for _, value in execution.values)
    return _has_number(entries, sender) and _has_number(used, sender)


def _has_number(entries: Iterable[Any], number: int) -> bool:
    return any(type(part) is int and part == number for part in map(_last_part, entries))


def _last_part(entry: Any) -> Any:
    """Return what an entry of a queue stands for, as the sender does in ``(time, sender)``."""
    if type(entry) is Collection and entry.kind is tuple:  # a snapshot
        entry = tuple(entry.items)
    return entry[-1] if type(entry) is tuple and entry else entry
