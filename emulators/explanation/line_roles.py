"""Classifies an execution by what its line does, which determines how much it tells a reader."""

from __future__ import annotations

import ast
from enum import Enum

from emulators.events.outlines import Collection
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import is_idle
from emulators.explanation.tracing.executions import RESUME, Execution
from emulators.explanation.tracing.statements import Statement, StatementKind

_OUTPUT_CALLS = frozenset({"print()", "log()"})


class LineRole(Enum):
    """What a line does, and how that affects slicing and selection.

    A line with a high `penalty` is rarely shown. Its `length_factor` scales the dependences that
    start at it, so that a slice passes quickly through a line that only hands something on.
    """

    # The description also keeps two roles with equal numbers from becoming aliases.
    DISPATCH = "tests the class of a message", 3.0, 0.5
    UNHANDLED = "tests the class of a message that then has no effect", 1.1, 0.6
    POLL = "runs after a wait, without any effect", 1.1, 1.2
    WAIT = "waits for a message or takes it", 2.8, 0.5
    COPY = "passes a value on", 2.8, 0.7
    OUTPUT = "prints or logs", 6.0, 1.1
    CALL = "calls a function", 1.8, 0.7
    JUMP = "jumps, or does anything else that is simple", 0.1, 1.4
    CONSTANT = "defines a constant", 0.4, 1.1
    SETUP = "sets an initial value, or keeps the result of a call", 1.1, 1.3
    LOOP = "starts a loop", 1.3, 0.5
    CONDITION = "decides which code runs", 0.0, 1.0
    CHANGE = "changes an object", 0.3, 0.9
    SEND = "sends a message or causes another event", 1.8, 1.1
    COMPUTATION = "computes a value", -0.5, 0.6

    def __init__(self, description: str, penalty: float, length_factor: float) -> None:
        self.penalty = penalty
        self.length_factor = length_factor


def classify_execution(graph: DependenceGraph, execution: Execution) -> LineRole:
    """Return the role of an execution's line."""
    statement = execution.statement
    cause = execution.cause
    if not statement.nodes:  # the start of a loop iteration
        return LineRole.DISPATCH
    if statement.is_dispatch or _is_failed_message_test(execution):
        is_unhandled = cause.event is not None and not graph.has_had_effect(cause)
        return LineRole.UNHANDLED if is_unhandled else LineRole.DISPATCH
    if statement.function.is_body:
        return LineRole.CONSTANT
    if statement.function.name == "__init__":
        return _classify_in_constructor(statement)
    if is_idle(execution):
        return LineRole.WAIT
    if cause.kind == RESUME and not graph.has_had_effect(cause):
        return LineRole.POLL
    if statement.kind is StatementKind.LOOP:
        has_skipped_body = execution.outcome == 0
        return LineRole.CONDITION if has_skipped_body else LineRole.LOOP
    if statement.kind in (StatementKind.TEST, StatementKind.FILTER, StatementKind.ITEM):
        return LineRole.DISPATCH if _is_skipping_self(statement) else LineRole.CONDITION
    return _classify_simple_statement(execution)


def _is_failed_message_test(execution: Execution) -> bool:
    """Return whether an execution belongs to a test like ``message.is_grant()`` that was false.

    The execution may be the test itself, or a line of the method that the test calls.
    """
    test = execution if execution.statement.kind is StatementKind.TEST else execution.call.caller
    if test is None or test.outcome is not False or not test.messages:
        return False
    match test.statement.nodes:
        case [ast.Call(func=ast.Attribute(value=ast.Name(id=receiver)), args=[])]:
            return receiver != "self"
    return False


def _classify_in_constructor(statement: Statement) -> LineRole:
    """Return COPY if a line of a constructor copies a parameter or makes a call, else SETUP."""
    node = statement.nodes[0]
    value = getattr(node, "value", None)
    is_parameter = isinstance(value, ast.Name) and value.id in statement.function.parameters
    return LineRole.COPY if is_parameter or isinstance(node, ast.Expr) else LineRole.SETUP


def _is_skipping_self(statement: Statement) -> bool:
    """Return whether a statement is a test like ``if other != self.index`` inside a loop."""
    if statement.kind is not StatementKind.TEST or statement.loop is None:
        return False
    match statement.nodes[0]:
        case ast.Compare(
            left=ast.Name(), ops=[ast.NotEq()], comparators=[ast.Attribute(attr="index")]
        ):
            return True
    return False


def _classify_simple_statement(execution: Execution) -> LineRole:
    """Return the role of a statement that is neither a condition nor a loop."""
    statement = execution.statement
    is_expression = isinstance(statement.nodes[0], ast.Expr)
    if execution.writes:
        return LineRole.CHANGE
    if any(kind != "log" for kind, _, _, _ in execution.events):
        return LineRole.SEND
    if is_expression and not statement.effects.isdisjoint(_OUTPUT_CALLS):
        return LineRole.OUTPUT
    if statement.computes:
        return LineRole.COMPUTATION
    if _is_mere_copy(execution):
        return LineRole.COPY
    if is_expression:
        return LineRole.CALL
    return LineRole.SETUP if execution.children else LineRole.JUMP


def _is_mere_copy(execution: Execution) -> bool:
    """Return whether a statement only renames a value, or is a function's plain last ``return``."""
    statement = execution.statement
    node = statement.nodes[0]
    match node:
        case ast.Assign(value=ast.Name() | ast.Attribute()):
            # A second name for a collection matters, because a change shows through both.
            return not any(isinstance(value, Collection) for value in execution.bound_values)
        case ast.Return(value=ast.Name() | ast.Attribute() | ast.Constant()):
            top_level_statements = getattr(statement.function.node, "body", ())
            return node in top_level_statements
    return isinstance(node, ast.Pass)
