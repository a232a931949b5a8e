"""Says why a condition was true or false, as in "does not hold, as 3 >= 2".

These functions add each expression whose value they give to `ExpressionValues.mentioned`.
"""

from __future__ import annotations

import ast
from collections.abc import Sequence

from emulators.engine.events.snapshots import is_whole
from emulators.engine.inspection.syntax_trees import called_name
from emulators.views.explanation.expression_values import (
    MAX_OPERAND_LENGTH,
    ExpressionValues,
    format_expression,
)
from emulators.views.explanation.facts import OPPOSITES, SIGNS, find_deciding_operands

_ORDERINGS = (ast.Lt, ast.LtE, ast.Gt, ast.GtE)


def describe_condition(values: ExpressionValues, test: ast.expr, outcome: bool) -> str:
    """Describe the outcome of a condition, with the values that decided it if they are known."""
    operand = test if outcome else _find_failed_operand(values, test)
    if (
        isinstance(operand, ast.Compare)
        and isinstance(operand.ops[0], (ast.Eq, ast.NotEq, *_ORDERINGS))
        and values.last_values.get(operand) is outcome
    ):
        comparison = _format_comparison(values, operand, negate=False)
        if comparison:
            return f"{comparison} is {outcome}"

    reasons = _format_reasons(values, test, outcome)
    subject = test.operand if isinstance(test, ast.UnaryOp) else test
    if isinstance(subject, ast.Compare) and _is_test_for_none(subject):
        repeats_code = values.get(subject.left) is None
    else:
        is_compound = isinstance(subject, (ast.BoolOp, ast.Compare))
        repeats_code = not is_compound and isinstance(values.get(subject), bool)
    if not reasons or repeats_code:
        return str(outcome)
    return f"holds, as {reasons}" if outcome else f"does not hold, as {reasons}"


def explain_boolean(values: ExpressionValues, node: ast.AST | None, result: object) -> str:
    """Return a suffix such as ", as 3 > 2" if an expression is a condition, and otherwise ""."""
    if not isinstance(result, bool) or not isinstance(node, (ast.BoolOp, ast.Compare)):
        return ""
    reasons = _format_reasons(values, node, result)
    return f", as {reasons}" if reasons else ""


def describe_last_iteration(values: ExpressionValues) -> str:
    """Describe the comparison that ended a call of ``all`` or ``any``. Return "" if none did."""
    comparison = _find_last_quantified_comparison(values)
    if comparison is None or not values.is_complete:
        return ""
    # The text is about the last iteration alone, so it does not matter that the operands varied.
    values.varying -= {comparison.left, *comparison.comparators}
    is_true = values.get(comparison) is True
    text = _format_comparison(values, comparison, negate=not is_true)
    return f"in the last iteration {text}" if text else ""


def _find_last_quantified_comparison(values: ExpressionValues) -> ast.Compare | None:
    quantified_nodes: set[ast.AST] = set()
    for node in values.last_values:
        if called_name(node) in ("all", "any"):
            quantified_nodes.update(ast.walk(node))
    for node, _ in reversed(values.evaluations):
        if isinstance(node, ast.Compare) and node in quantified_nodes:
            return node
    return None


def _find_failed_operand(values: ExpressionValues, test: ast.expr) -> ast.expr:
    """Return the operand at which a false ``and`` stopped. Any other test is returned as it is."""
    while isinstance(test, ast.BoolOp) and isinstance(test.op, ast.And):
        evaluated_operands = [operand for operand in test.values if values.is_evaluated(operand)]
        test = evaluated_operands[-1] if evaluated_operands else test.values[0]
    return test


def _format_reasons(values: ExpressionValues, test: ast.expr, outcome: bool) -> str:
    """List the true facts that gave a condition its outcome, as in "3 >= 2, token is None"."""
    reasons = []
    for operand, is_true in find_deciding_operands(test, outcome, values.is_evaluated):
        if isinstance(operand, ast.Compare):
            reasons.append(_format_comparison(values, operand, negate=not is_true))
        elif value_text := values.format(operand):
            values.mentioned.add(operand)
            reasons.append(f"{format_expression(operand)} is {value_text}")
    return ", ".join(reason for reason in reasons if reason)


def _format_comparison(values: ExpressionValues, test: ast.Compare, negate: bool) -> str:
    """Format a comparison, or its negation, with the values of its operands, as in "3 >= 2".

    Return "" if either of the first two values cannot be shown.
    """
    if _is_test_for_none(test) and (value_text := values.format(test.left, MAX_OPERAND_LENGTH)):
        values.mentioned.add(test.left)
        return f"{format_expression(test.left)} is {value_text}"

    operands = [test.left, *test.comparators]
    left_text, *right_texts = _format_operands(values, operands)
    if not left_text or not right_texts[0]:
        return ""
    values.mentioned.update(operands)

    signs = [SIGNS[type(operator)] for operator in test.ops]
    if negate and _has_opposite_operator(values, test):
        return f"{left_text} {OPPOSITES[signs[0]]} {right_texts[0]}"
    text = left_text
    for sign, right_text in zip(signs, right_texts, strict=True):
        text += f" {sign} {right_text or '…'}"
    return f"not {text}" if negate else text


def _format_operands(values: ExpressionValues, operands: Sequence[ast.expr]) -> list[str]:
    """Return the value of each operand of a comparison as text.

    If the first two values would look equal although they may differ, as in "0.3 < 0.3", floats get
    all their digits, and the text for any other value is empty.
    """
    texts = [values.format(operand, MAX_OPERAND_LENGTH) for operand in operands]
    if texts[0] != texts[1]:
        return texts
    snapshots = [values.get(operand) for operand in operands]
    if snapshots[0] == snapshots[1] and is_whole(snapshots[0]):
        return texts
    # The two sides only look equal. More digits tell floats apart, but nothing helps for the rest.
    return [repr(value) if type(value) is float else "" for value in snapshots]


def _has_opposite_operator(values: ExpressionValues, test: ast.Compare) -> bool:
    """Return whether a comparison can be negated by swapping its operator, as ``<`` for ``>=``."""
    if len(test.ops) > 1:
        return False
    if not isinstance(test.ops[0], _ORDERINGS):
        return True
    # Other values, such as sets, may be ordered only partially.
    operands = (test.left, *test.comparators)
    snapshots = [values.last_values[node] for node in operands if node in values.last_values]
    return all(type(value) is int for value in snapshots)


def _is_test_for_none(test: ast.Compare) -> bool:
    match test:
        case ast.Compare(ops=[ast.Is() | ast.IsNot()], comparators=[ast.Constant(value=None)]):
            return True
    return False
