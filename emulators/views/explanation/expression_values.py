"""The values that the expressions of a statement had in one execution.

`line_text`, `condition_text` and `facts` put them into words. The first two share one
`ExpressionValues` for each execution, so that no value is mentioned twice.
"""

from __future__ import annotations

import ast
from typing import Any

from emulators.engine.events.snapshots import OPAQUE
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.syntax_trees import called_name
from emulators.views.explanation.tracing.executions import MAX_RECORDED, Execution

MAX_OPERAND_LENGTH = 48
"""The limit for a value that shares its line with others, such as an operand or a key."""
_MAX_VALUE_LENGTH = 60
_MAX_CALL_LENGTH = 30
_MAX_EXPRESSION_LENGTH = 40


class ExpressionValues:
    """The snapshots that the tracer took during one execution, by expression."""

    def __init__(self, execution: Execution) -> None:
        parts = execution.statement.parts
        # A generator that the statement consumes also records values, but for another statement.
        self.evaluations = [
            (parts[int(number)], value) for number, value in execution.values if number in parts
        ]
        """Each expression with its value, in order of time. A comprehension repeats expressions."""
        self.last_values = dict(self.evaluations)
        self.is_complete = len(execution.values) < MAX_RECORDED
        """False if the tracer's limit was reached, so that later iterations are missing."""
        self.varying = {node for node, value in self.evaluations if self.last_values[node] != value}
        """The expressions that did not have the same value in all iterations."""
        if not self.is_complete:
            self.varying.update(self.last_values)
        self.mentioned: set[ast.AST] = set()
        """The expressions whose values the text already gives."""

    def get(self, node: ast.expr) -> Any:
        """Return the last value of an expression, or `OPAQUE` if it is unknown."""
        if isinstance(node, ast.Constant):
            return node.value
        return self.last_values.get(node, OPAQUE)

    def is_evaluated(self, node: ast.expr) -> bool:
        """Return whether a value was recorded for an expression or for any part of it."""
        return any(part in self.last_values for part in ast.walk(node))

    def format(self, node: ast.expr, max_length: int = _MAX_VALUE_LENGTH) -> str:
        """Return the value of an expression as text, or "" if it is unknown or has varied."""
        value = self.get(node)
        if value is OPAQUE or node in self.varying:
            return ""
        return format_value(value, max_length)


def format_expression(node: ast.AST) -> str:
    """Return a short form of an expression's code, without a leading ``self.``."""
    if isinstance(node, ast.NamedExpr):
        node = node.target
    code = ast.unparse(node).removeprefix("self.")
    if isinstance(node, ast.Call) and len(code) > _MAX_CALL_LENGTH:
        return f"{called_name(node)}(…)"
    if len(code) > _MAX_EXPRESSION_LENGTH:
        return code[: _MAX_EXPRESSION_LENGTH - 1] + "…"
    return code
