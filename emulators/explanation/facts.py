"""The facts that decided a condition, in the program's own terms and with their values.

A fact is always true. If ``self.term < message.term`` was false, the fact is
``term >= message.term (3 >= 2)``. Names are shown as they are written, and are never interpreted.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from emulators.events.differences import format_pair
from emulators.events.outlines import Collection, Record, Word
from emulators.events.snapshots import OPAQUE
from emulators.events.value_text import format_value
from emulators.explanation.tracing.executions import MAX_RECORDED, Execution
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.inspection.syntax_trees import called_name

SIGNS: dict[type, str] = {
    ast.Lt: "<",
    ast.LtE: "<=",
    ast.Gt: ">",
    ast.GtE: ">=",
    ast.Eq: "==",
    ast.NotEq: "!=",
    ast.Is: "is",
    ast.IsNot: "is not",
    ast.In: "in",
    ast.NotIn: "not in",
}
OPPOSITES = {"==": "!=", "is": "is not", "in": "not in", "<": ">=", ">": "<="}
OPPOSITES |= {opposite: sign for sign, opposite in OPPOSITES.items()}
_EQUALITIES = ("==", "!=", "is", "is not")
_ORDERINGS = ("<", "<=", ">", ">=")
_INEQUALITIES = ("<", ">", "!=", "is not")
_MAX_VALUE_LENGTH = 24
_SELF = re.compile(r"(?<![\w.])self\.")


class Fact(NamedTuple):
    """A true `claim` about the `node` of a condition, as in ``votes < 3`` or ``token is None``.

    `left` and `right` are the snapshots of its two sides, and `sign` is the relation between them.
    `values` is the claim with these in place of the names, if that adds anything.
    """

    node: ast.expr
    claim: str
    left: Any = OPAQUE
    sign: str = "is"
    right: Any = OPAQUE
    values: str = ""

    def __str__(self) -> str:
        return f"{self.claim} ({self.values})" if self.values else self.claim


def find_deciding_operands(
    test: ast.expr, outcome: bool, is_evaluated: Callable[[ast.expr], bool] | None
) -> Iterator[tuple[ast.expr, bool]]:
    """Yield the operands of ``and``, ``or`` and ``not`` that decided a condition, with their truth.

    Nothing is yielded for an operation that a literal among its operands may have decided. Without
    `is_evaluated`, an operation that may have been short-circuited is yielded as a whole.
    """
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        yield from find_deciding_operands(test.operand, not outcome, is_evaluated)
    elif not isinstance(test, ast.BoolOp):
        yield test, outcome
    elif isinstance(test.op, ast.And) == outcome:  # it took every operand
        for operand in test.values:
            if not isinstance(operand, ast.Constant):
                yield from find_deciding_operands(operand, outcome, is_evaluated)
    elif is_evaluated is None:
        yield test, outcome
    elif not any(isinstance(operand, ast.Constant) for operand in test.values):
        evaluated = [operand for operand in test.values if is_evaluated(operand)]
        if evaluated:
            yield from find_deciding_operands(evaluated[-1], outcome, is_evaluated)


def find_facts(execution: Execution) -> list[Fact]:
    """Return the facts that decided the condition of an execution, in the order of evaluation."""
    test = execution.statement.nodes[0]
    if execution.outcome is None or not isinstance(test, ast.expr):
        return []
    condition = _Condition(execution)
    # A long comprehension leaves no room for the values of the operands after it.
    has_all_values = len(execution.values) < MAX_RECORDED
    is_evaluated = condition.is_evaluated if has_all_values else None
    parts = find_deciding_operands(test, bool(execution.outcome), is_evaluated)
    facts = (condition.fact(part, is_true) for part, is_true in parts)
    return list({fact.claim: fact for fact in facts}.values())


class _Condition:
    """One execution of a condition, with the values of its parts."""

    def __init__(self, execution: Execution) -> None:
        parts = execution.statement.parts
        self._variables = execution.statement.function.variables
        self._values = {
            parts[int(number)]: value for number, value in execution.values if number in parts
        }

    def is_evaluated(self, node: ast.expr) -> bool:
        return any(part in self._values for part in ast.walk(node))

    def fact(self, node: ast.expr, is_true: bool) -> Fact:
        """Return what is known from the truth of one of the `find_deciding_operands`."""
        if isinstance(node, ast.Compare) and len(node.ops) == 1:
            return self._comparison(node, is_true)
        if isinstance(node, ast.Compare):
            return Fact(node, _source(node) if is_true else f"not ({_source(node)})")
        value = is_true if called_name(node) in ("all", "any") else self._value(node)
        if is_true and node in self._values and (value is OPAQUE or isinstance(value, Record)):
            # The tracer takes no snapshot of a message that it saw arrive, but of an older one.
            return Fact(node, f"{_operand(node)} is not None", value, "is not", None)
        if value is OPAQUE:
            return Fact(node, _operand(node) if is_true else f"not {_operand(node)}")
        return Fact(node, f"{_operand(node)} is {_format(value)}", value)

    def _comparison(self, node: ast.Compare, is_true: bool) -> Fact:
        left_node, right_node = node.left, node.comparators[0]
        left, right = self._value(left_node), self._value(right_node)
        sign = SIGNS[type(node.ops[0])]
        if sign in _EQUALITIES and self._is_symbol(right_node) and _is_simple(left):
            # `state is WANTED` says more than `state != State.HELD`.
            return Fact(node, f"{_source(left_node)} is {_format(left)}", left)

        # Sets and the program's own classes may be ordered only partially.
        has_opposite = sign not in _ORDERINGS or (_is_ordered(left) and _is_ordered(right))
        if not is_true and has_opposite:
            sign = OPPOSITES[sign]
        claim = f"{_operand(left_node)} {sign} {_operand(right_node)}"
        left_text, right_text = format_pair(left, right, _MAX_VALUE_LENGTH)
        values = f"{left_text} {sign} {right_text}"
        if not is_true and not has_opposite:
            claim, values = f"not {claim}", f"not {values}"
        elif sign in _INEQUALITIES and left_text == right_text:
            values = ""  # they differ in a part that the snapshots lack
        if left is OPAQUE or right is OPAQUE or right is None or values == claim:
            values = ""
        return Fact(node, claim, left, sign, right, values)

    def _value(self, node: ast.expr) -> Any:
        return node.value if isinstance(node, ast.Constant) else self._values.get(node, OPAQUE)

    def _is_symbol(self, node: ast.expr) -> bool:
        """Return whether an expression is a constant other than a number, such as `State.HELD`."""
        names = {part.id for part in ast.walk(node) if isinstance(part, ast.Name)}
        value = self._value(node)
        is_number = type(value) in (int, float)
        return names.isdisjoint(self._variables) and _is_simple(value) and not is_number


def _is_simple(snapshot: Any) -> bool:
    return type(snapshot) in IMMUTABLE_TYPES or (isinstance(snapshot, Word) and snapshot.is_whole)


def _is_ordered(snapshot: Any) -> bool:
    """Return whether a value has a total order, so that ``not a < b`` means ``a >= b``."""
    if isinstance(snapshot, Collection):
        return snapshot.kind in (tuple, list) and all(map(_is_ordered, snapshot.items))
    return type(snapshot) in (int, float, bool, str, bytes)


def _format(snapshot: Any) -> str:
    return format_value(snapshot, _MAX_VALUE_LENGTH)


def _operand(node: ast.expr) -> str:
    needs_brackets = isinstance(node, (ast.BoolOp, ast.Compare, ast.IfExp))
    return f"({_source(node)})" if needs_brackets else _source(node)


def _source(node: ast.expr) -> str:
    """Return the code of an expression, without ``self.``."""
    text = ast.unparse(node)
    for part in ast.walk(node):
        match part:
            case ast.Call(args=[ast.GeneratorExp() as generator], keywords=[]):
                argument = ast.unparse(generator)  # `unparse` doubles its brackets in a call
                text = text.replace(f"({argument})", argument)
    return _SELF.sub("", text)
