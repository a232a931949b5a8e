"""The facts that decided a condition, in the program's own terms and with their values.

A fact is always true. If ``self.term < message.term`` was false, the fact is
``term >= message.term (3 >= 2)``. Names are shown as they are written, and are never interpreted.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from emulators.engine.events.differences import format_pair
from emulators.engine.events.outlines import Collection, Record, Word
from emulators.engine.events.snapshots import OPAQUE
from emulators.engine.events.value_text import format_value
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.engine.inspection.syntax_trees import called_name
from emulators.views.explanation.expression_values import ExpressionValues
from emulators.views.explanation.tracing.executions import Execution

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
OPPOSITES = {
    "<": ">=",
    "<=": ">",
    ">": "<=",
    ">=": "<",
    "==": "!=",
    "!=": "==",
    "is": "is not",
    "is not": "is",
    "in": "not in",
    "not in": "in",
}
_EQUALITY_SIGNS = ("==", "!=", "is", "is not")
_ORDERING_SIGNS = ("<", "<=", ">", ">=")
_DIFFERENCE_SIGNS = ("<", ">", "!=", "is not")
"""The relations that cannot hold between a value and itself."""
_MAX_VALUE_LENGTH = 24
_SELF_PREFIX = re.compile(r"(?<![\w.])self\.")


class Fact(NamedTuple):
    """Something that was true when a condition was evaluated."""

    node: ast.expr
    """The part of the condition that the fact is about."""
    claim: str
    """The fact as code, such as ``votes < 3`` or ``token is None``."""
    left: Any = OPAQUE
    """The snapshot of the claim's left side."""
    sign: str = "is"
    right: Any = OPAQUE
    values: str = ""
    """The claim with values in place of the names, if that adds anything."""

    def __str__(self) -> str:
        return f"{self.claim} ({self.values})" if self.values else self.claim


def find_facts(execution: Execution) -> list[Fact]:
    """Return the facts that decided an execution of a condition, in the order of evaluation."""
    test = execution.statement.nodes[0]
    if execution.outcome is None or not isinstance(test, ast.expr):
        return []

    values = ExpressionValues(execution)
    # After a long comprehension, the values of later operands are not recorded any more.
    is_evaluated = values.is_evaluated if values.is_complete else None

    facts_by_claim = {}
    for operand, is_true in find_deciding_operands(test, bool(execution.outcome), is_evaluated):
        fact = _make_fact(operand, is_true, values, execution.statement.function.variables)
        facts_by_claim[fact.claim] = fact
    return list(facts_by_claim.values())


def find_deciding_operands(
    test: ast.expr, outcome: bool, is_evaluated: Callable[[ast.expr], bool] | None
) -> Iterator[tuple[ast.expr, bool]]:
    """Yield the operands of ``and``, ``or`` and ``not`` that decided a condition, with their truth.

    `is_evaluated` tells whether an operand was evaluated. If it is None, an operation that may have
    been short-circuited is yielded as a whole.
    """
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        yield from find_deciding_operands(test.operand, not outcome, is_evaluated)
        return
    if not isinstance(test, ast.BoolOp):
        yield test, outcome
        return

    operands = [operand for operand in test.values if not isinstance(operand, ast.Constant)]
    has_literal = len(operands) < len(test.values)
    # A true `and` and a false `or` depend on all of their operands.
    needs_all_operands = outcome if isinstance(test.op, ast.And) else not outcome
    if needs_all_operands:
        for operand in operands:
            yield from find_deciding_operands(operand, outcome, is_evaluated)
    elif is_evaluated is None:
        yield test, outcome
    elif not has_literal:  # a literal leaves no trace, so it may have decided unnoticed
        evaluated_operands = [operand for operand in operands if is_evaluated(operand)]
        if evaluated_operands:
            yield from find_deciding_operands(evaluated_operands[-1], outcome, is_evaluated)


def _make_fact(
    node: ast.expr, is_true: bool, values: ExpressionValues, variables: frozenset[str]
) -> Fact:
    """Return the fact that follows from an operand of the condition being true or false.

    `variables` are the names of the local variables of the condition's function.
    """
    if isinstance(node, ast.Compare):
        if len(node.ops) == 1:
            return _make_comparison_fact(node, is_true, values, variables)
        code = _format_code(node)
        return Fact(node, code if is_true else f"not ({code})")

    code = _format_operand(node)
    value = is_true if called_name(node) in ("all", "any") else values.get(node)
    # A message that the tracer saw arrive is opaque, but an older message is a record.
    is_object = node in values.last_values and (value is OPAQUE or isinstance(value, Record))
    if is_true and is_object:
        return Fact(node, f"{code} is not None", left=value, sign="is not", right=None)
    if value is OPAQUE:
        return Fact(node, code if is_true else f"not {code}")
    return _make_value_fact(node, code, value)


def _make_comparison_fact(
    node: ast.Compare, is_true: bool, values: ExpressionValues, variables: frozenset[str]
) -> Fact:
    left_node = node.left
    right_node = node.comparators[0]
    left = values.get(left_node)
    right = values.get(right_node)
    sign = SIGNS[type(node.ops[0])]
    if sign in _EQUALITY_SIGNS and _is_symbol(right_node, right, variables) and _is_simple(left):
        # "state is WANTED" says more than "state != State.HELD".
        return _make_value_fact(node, _format_code(left_node), left)

    prefix = ""
    if not is_true:
        if _has_opposite(left, sign, right):
            sign = OPPOSITES[sign]
        else:
            prefix = "not "
    claim = f"{prefix}{_format_operand(left_node)} {sign} {_format_operand(right_node)}"
    compared_values = _format_compared_values(left, sign, right, prefix)
    if compared_values == claim:
        compared_values = ""
    return Fact(node, claim, left, sign, right, compared_values)


def _is_symbol(node: ast.expr, value: Any, variables: frozenset[str]) -> bool:
    """Return whether an expression is a constant other than a number, such as `State.HELD`."""
    names = {part.id for part in ast.walk(node) if isinstance(part, ast.Name)}
    return names.isdisjoint(variables) and _is_simple(value) and type(value) not in (int, float)


def _make_value_fact(node: ast.expr, code: str, snapshot: Any) -> Fact:
    return Fact(node, f"{code} is {format_value(snapshot, _MAX_VALUE_LENGTH)}", left=snapshot)


def _format_compared_values(left: Any, sign: str, right: Any, prefix: str) -> str:
    """Return a comparison of two snapshots, such as ``3 >= 2``, or "" if it would not help.

    `prefix` is "not " if the comparison is negated, and otherwise empty.
    """
    if left is OPAQUE or right is OPAQUE or right is None:
        return ""
    left_text, right_text = format_pair(left, right, _MAX_VALUE_LENGTH)
    if not prefix and sign in _DIFFERENCE_SIGNS and left_text == right_text:
        return ""  # the values differ in a part that the snapshots lack
    return f"{prefix}{left_text} {sign} {right_text}"


def _is_simple(snapshot: Any) -> bool:
    """Return whether a snapshot is a scalar, or a complete word such as the name of an enum."""
    return type(snapshot) in IMMUTABLE_TYPES or (isinstance(snapshot, Word) and snapshot.is_whole)


def _has_opposite(left: Any, sign: str, right: Any) -> bool:
    """Return whether a false comparison of two snapshots implies the one with the opposite sign.

    It does not for ``<`` and the like on sets, or on objects that may be only partially ordered.
    """
    if sign not in _ORDERING_SIGNS:
        return True
    return _is_totally_ordered(left) and _is_totally_ordered(right)


def _is_totally_ordered(snapshot: Any) -> bool:
    if isinstance(snapshot, Collection):
        is_sequence = snapshot.kind in (tuple, list)
        return is_sequence and all(_is_totally_ordered(item) for item in snapshot.items)
    return type(snapshot) in (int, float, bool, str, bytes)


def _format_operand(node: ast.expr) -> str:
    """Return the code of an expression, in parentheses if it would need them as an operand."""
    code = _format_code(node)
    if isinstance(node, (ast.BoolOp, ast.Compare, ast.IfExp)):
        return f"({code})"
    return code


def _format_code(node: ast.expr) -> str:
    """Return the code of an expression, without any ``self.``."""
    code = ast.unparse(node)
    # `unparse` writes `all((x for x in xs))`, with a pair of parentheses too many.
    for part in ast.walk(node):
        match part:
            case ast.Call(args=[ast.GeneratorExp() as generator], keywords=[]):
                argument = ast.unparse(generator)
                code = code.replace(f"({argument})", argument)
    return _SELF_PREFIX.sub("", code)
