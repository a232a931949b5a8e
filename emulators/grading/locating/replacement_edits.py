"""The edits that replace one expression or statement with another, such as ``<`` with ``<=``.

Each generator here looks at a single node, and yields nothing if its edits do not apply to it. The
order of the edits of each kind must not change, because the mutation benchmark numbers them.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any

from emulators.grading.locating.edits import Edit, Part
from emulators.grading.locating.syntax import (
    ASSIGNMENTS,
    EXITS,
    LOOPS,
    build_call,
    build_method_call,
    build_self_attribute,
    copy_with,
    list_blocks,
)

_SIMPLE_STATEMENTS = (*ASSIGNMENTS, *EXITS, ast.Expr, ast.Raise, ast.Delete)
_VARIABLES = (ast.Name, ast.Attribute, ast.Subscript)
_POSSIBLE_NUMBERS = (*_VARIABLES, ast.BinOp, ast.Call)


def _map_both_ways(*pairs: tuple[Any, Any]) -> dict[Any, Any]:
    """Return a dictionary that maps each item of a pair to the other one."""
    return dict(pairs) | {second: first for first, second in pairs}


_BOUNDARIES = _map_both_ways((ast.Lt, ast.LtE), (ast.Gt, ast.GtE))
_OPPOSITE_COMPARISONS = _map_both_ways(
    (ast.Lt, ast.Gt),
    (ast.LtE, ast.GtE),
    (ast.Eq, ast.NotEq),
    (ast.Is, ast.IsNot),
    (ast.In, ast.NotIn),
)
_NUMERIC_COMPARISONS = (ast.Eq, ast.NotEq, ast.Lt, ast.LtE, ast.Gt, ast.GtE)
_EQUALITIES = {ast.Is: ast.Eq, ast.IsNot: ast.NotEq}
_OPPOSITE_OPERATORS = {
    **_map_both_ways(
        (ast.Add, ast.Sub),
        (ast.Mult, ast.FloorDiv),
        (ast.BitOr, ast.BitAnd),
        (ast.LShift, ast.RShift),
        (ast.And, ast.Or),
    ),
    ast.Div: ast.Mult,
    ast.Pow: ast.Mult,
    ast.Mod: ast.FloorDiv,
}
_SIMILAR_OPERATORS = {
    **_map_both_ways((ast.Div, ast.FloorDiv), (ast.Add, ast.Mult)),
    ast.BitXor: ast.Pow,
}
_EXTREMES = _map_both_ways(("min", "max"))
_SIMILAR_FUNCTIONS = {**_map_both_ways(("any", "all"), ("list", "sorted")), "reversed": "list"}
_SIMILAR_METHODS = {
    **_map_both_ways(
        ("receive", "wait_for_message"),
        ("receive_from", "wait_for_message_from"),
        ("append", "extend"),
        ("add", "update"),
        ("keys", "values"),
        ("pop", "popleft"),
    ),
    "appendleft": "append",
    "remove": "discard",
    "get": "pop",
    "union": "update",
    "intersection": "union",
}
_SIMILAR_ATTRIBUTES = _map_both_ways(("source", "destination"), ("ids", "neighbors"))
_REMOVABLE_FUNCTIONS = (*_EXTREMES, "abs", "sorted")


def generate_replacement_edits(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that replace a node, or one of its children, with a single other node."""
    yield from _edit_comparison(node)
    yield from _edit_operator(node)
    yield from _edit_formula(node)
    yield from _edit_constant(node)
    yield from _edit_condition(node)
    yield from _edit_name_or_call(node)
    yield from _swap_values(node)
    yield from _shift_values_by_one(node)
    yield from _copy_values(node)
    yield from _edit_assignment(node)
    yield from _repair_ineffective_statement(node)
    yield from _edit_control_flow(node)


def _make_edit(kind: str, old: Part, new: Part) -> Edit:
    return Edit(kind, [old], [new])


def _edit_comparison(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that replace one operator of a comparison."""
    if not isinstance(node, ast.Compare):
        return
    for index, operator in enumerate(node.ops):
        for kind, alternative in _find_alternative_comparisons(type(operator)):
            operators = list(node.ops)
            operators[index] = alternative()
            yield _make_edit(kind, node, copy_with(node, ops=operators))


def _find_alternative_comparisons(
    operator: type[ast.cmpop],
) -> Iterator[tuple[str, type[ast.cmpop]]]:
    """Yield `(kind of edit, alternative)` for each operator that may have been meant instead."""
    boundary = _BOUNDARIES.get(operator)
    opposite = _OPPOSITE_COMPARISONS[operator]
    if boundary is not None:
        yield "boundary", boundary
    yield "comparison", opposite
    if operator in _EQUALITIES:
        yield "other-comparison", _EQUALITIES[operator]
    if operator in _NUMERIC_COMPARISONS:
        for alternative in _NUMERIC_COMPARISONS:
            if alternative not in (operator, boundary, opposite):
                yield "other-comparison", alternative


def _edit_operator(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that replace a logical or arithmetic operator, or drop a logical operand."""
    if isinstance(node, ast.BoolOp):
        other_connective = _OPPOSITE_OPERATORS[type(node.op)]
        yield _make_edit("and-or", node, copy_with(node, op=other_connective()))
        for dropped_operand in node.values:
            operands = [operand for operand in node.values if operand is not dropped_operand]
            remainder = copy_with(node, values=operands) if len(operands) > 1 else operands[0]
            yield _make_edit("no-operand", node, remainder)
    if isinstance(node, (ast.BinOp, ast.AugAssign)):
        if opposite := _OPPOSITE_OPERATORS.get(type(node.op)):
            yield _make_edit("arithmetic", node, copy_with(node, op=opposite()))
        if similar := _SIMILAR_OPERATORS.get(type(node.op)):
            yield _make_edit("other-arithmetic", node, copy_with(node, op=similar()))


def _edit_formula(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that drop or swap the operands of a binary operation, or reshape a sum."""
    if not isinstance(node, ast.BinOp):
        return
    has_constant = isinstance(node.right, ast.Constant)
    kind = "no-term" if has_constant else "other-arithmetic"
    yield _make_edit(kind, node, node.left)
    yield _make_edit("other-arithmetic", node, node.right)
    if isinstance(node.op, ast.Sub):
        yield _make_edit("swapped-values", node, copy_with(node, left=node.right, right=node.left))
    if isinstance(node.op, ast.Add) and not has_constant:
        yield _make_edit("other-arithmetic", node, build_call("max", node.left, node.right))
    if isinstance(node.op, (ast.Add, ast.Sub)) and has_constant:
        # The index of a neighbor in a ring, such as `index + 1`, has to wrap around.
        wrapped_index = ast.BinOp(node, ast.Mod(), build_self_attribute("number_of_devices"))
        yield _make_edit("wrap-around", node, wrapped_index)


def _edit_constant(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that flip a Boolean literal or change a number."""
    match node:
        case ast.Constant(bool(truth)):
            yield _make_edit("constant", node, ast.Constant(not truth))
        case ast.Constant(int(number) | float(number)):
            yield _make_edit("constant", node, ast.Constant(number + 1))
            yield _make_edit("other-constant", node, ast.Constant(number - 1))
            if number not in (0, 1):  # For 1, the previous edit already gives 0.
                yield _make_edit("other-value", node, ast.Constant(0))
            if number != 0:  # A timeout or a number of rounds may be far too small.
                yield _make_edit("other-value", node, ast.Constant(number * 10))


def _edit_condition(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that negate a condition in a node, or fix it at True or False."""
    match node:
        case ast.If(test) | ast.IfExp(test):
            yield _make_edit("never", test, ast.Constant(value=False))
            yield from _force_or_negate(test)
        case ast.While(test) if not isinstance(test, ast.Constant):
            yield from _force_or_negate(test)
        case ast.comprehension(ifs=filters):
            for test in filters:
                yield from _force_or_negate(test)
        case ast.UnaryOp(ast.Not(), operand):
            yield _make_edit("no-not", node, operand)
        case ast.Return(ast.Compare() | ast.BoolOp() | ast.UnaryOp(ast.Not()) as answer):
            yield _make_edit("fixed-answer", answer, ast.Constant(value=False))
            yield _make_edit("fixed-answer", answer, ast.Constant(value=True))
            yield from _negate(answer)
        case ast.BoolOp(values=operands):
            for operand in operands:
                yield from _negate(operand)


def _force_or_negate(test: ast.expr) -> Iterator[Edit]:
    """Yield the edits that make a condition always true, and that negate it."""
    yield _make_edit("always", test, ast.Constant(value=True))
    yield from _negate(test)


def _negate(test: ast.expr) -> Iterator[Edit]:
    """Yield the edit that puts ``not`` before a condition, unless other edits already negate it."""
    if not isinstance(test, (ast.Compare, ast.UnaryOp)):
        yield _make_edit("negation", test, ast.UnaryOp(ast.Not(), test))


def _edit_name_or_call(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that replace an easily confused name, or change, add or remove a call."""
    match node:
        case ast.Name(name) if name in _EXTREMES:
            yield _make_edit("min-max", node, copy_with(node, id=_EXTREMES[name]))
        case ast.Attribute(attr=name, ctx=ast.Load()) if name in _SIMILAR_ATTRIBUTES:
            other_attribute = copy_with(node, attr=_SIMILAR_ATTRIBUTES[name])
            yield _make_edit("other-attribute", node, other_attribute)
        case ast.Call(ast.Name() as function):
            yield from _edit_function_call(node, function)
        case ast.Call(ast.Attribute() as method):
            yield from _edit_method_call(node, method)
        case ast.For(iter=items):
            yield _make_edit("other-value", items, build_call("sorted", items))
            yield _make_edit("other-value", items, build_call("reversed", items))
        case ast.Subscript(owner, ast.Constant() as index, ast.Load()):
            yield _make_edit("other-value", node, build_method_call(owner, "pop", index))


def _edit_function_call(call: ast.Call, function: ast.Name) -> Iterator[Edit]:
    """Yield the edits that call a similar function, remove the call, or reverse a sort."""
    if function.id in _SIMILAR_FUNCTIONS:
        similar_function = copy_with(function, id=_SIMILAR_FUNCTIONS[function.id])
        yield _make_edit("other-call", function, similar_function)
    if function.id in _REMOVABLE_FUNCTIONS:
        for argument in call.args:
            yield _make_edit("no-call", call, argument)
    if function.id == "sorted":
        # Remove `reverse` if it is there, and add it if it is not.
        keywords = [keyword for keyword in call.keywords if keyword.arg != "reverse"]
        if len(keywords) == len(call.keywords):
            keywords.append(ast.keyword("reverse", ast.Constant(value=True)))
        yield _make_edit("other-call", call, copy_with(call, keywords=keywords))


def _edit_method_call(call: ast.Call, method: ast.Attribute) -> Iterator[Edit]:
    """Yield the edits that call a similar method, use a list's other end, or drop a timeout."""
    if method.attr in _SIMILAR_METHODS:
        similar_method = copy_with(method, attr=_SIMILAR_METHODS[method.attr])
        yield _make_edit("other-call", method, similar_method)
    match method.attr, call.args:
        case "pop", []:
            yield _make_edit("other-call", call, copy_with(call, args=[ast.Constant(0)]))
        case "pop", [ast.Constant()]:
            yield _make_edit("other-call", call, copy_with(call, args=[], keywords=[]))
        case "wait_for_message", _ if call.args or call.keywords:
            yield _make_edit("other-call", call, copy_with(call, args=[], keywords=[]))
        case "insert", [_, item]:
            append_method = copy_with(method, attr="append")
            yield _make_edit("other-call", call, copy_with(call, func=append_method, args=[item]))


def _swap_values(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that swap two adjacent arguments of a call, or items of a tuple."""
    if isinstance(node, ast.Call):
        for arguments in _swap_neighbors(node.args):
            yield _make_edit("swapped-values", node, copy_with(node, args=arguments))
    if isinstance(node, ast.Tuple):
        for items in _swap_neighbors(node.elts):
            yield _make_edit("swapped-values", node, copy_with(node, elts=items))


def _swap_neighbors(values: list[ast.expr]) -> Iterator[list[ast.expr]]:
    """For each pair of adjacent values, yield a copy of the list in which these two are swapped."""
    for index, (first, second) in enumerate(pairwise(values)):
        reordered_values = list(values)
        reordered_values[index] = second
        reordered_values[index + 1] = first
        yield reordered_values


def _shift_values_by_one(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that add 1 to a value in a node, or subtract 1 from it.

    Off-by-one errors are most common in bounds, so these edits have a kind that is tried earlier.
    """
    bounds = _find_bounds(node)
    if bounds is not None:
        kind = "off-by-one"
        values = bounds
    else:
        kind = "other-value"
        values = [node.slice] if isinstance(node, ast.Subscript) else _list_passed_values(node)
    for value in values:
        if isinstance(value, _POSSIBLE_NUMBERS):
            yield _make_edit(kind, value, ast.BinOp(value, ast.Add(), ast.Constant(1)))
            yield _make_edit(kind, value, ast.BinOp(value, ast.Sub(), ast.Constant(1)))


def _find_bounds(node: ast.AST) -> Sequence[ast.expr | None] | None:
    """Return the bounds in a range, a numeric comparison, a slice or a modulo operation.

    Return None for any other node. A bound that a slice omits is None too.
    """
    match node:
        case ast.Call(ast.Name("range"), arguments):
            return arguments
        case ast.Compare(ops=[operator]) if isinstance(operator, _NUMERIC_COMPARISONS):
            return node.comparators
        case ast.Slice(lower, upper):
            return [lower, upper]
        case ast.BinOp(left, ast.Mod(), right):
            return [left, right]
    return None


def _list_passed_values(node: ast.AST) -> Sequence[ast.expr | None]:
    """Return the values that a node assigns, returns, packs or passes to a function."""
    match node:
        case ast.Assign() | ast.AnnAssign() | ast.Return() | ast.keyword():
            return [node.value]
        case ast.Call(args=values) | ast.Tuple(values, ast.Load()):
            return values
    return []


def _copy_values(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that copy a collection before it is iterated over, stored or passed on."""
    if isinstance(node, ast.For) and isinstance(node.iter, (*_VARIABLES, ast.Call)):
        yield _make_edit("copy", node.iter, build_call("list", node.iter))
    # A copy is more often forgotten in an assignment or a `return` than in an argument.
    kind = "copy" if isinstance(node, ast.stmt) else "other-value"
    for value in _list_passed_values(node):
        if isinstance(value, _VARIABLES):
            yield _make_edit(kind, value, build_method_call(value, "copy"))


def _edit_assignment(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that overwrite a variable instead of updating it, or the other way round."""
    match node:
        case ast.AugAssign(target, _, value):
            yield _make_edit("update", node, ast.Assign([target], value))
        case ast.Assign([target], value) if isinstance(target, _VARIABLES):
            # Most assignments to a plain name are its first, which cannot be an update.
            kind = "other-value" if isinstance(target, ast.Name) else "update"
            for operator in (ast.Add, ast.BitOr):
                yield _make_edit(kind, node, ast.AugAssign(target, operator(), value))
            for function_name in _EXTREMES:
                old_value = copy_with(target, ctx=ast.Load())
                yield _make_edit(kind, value, build_call(function_name, old_value, value))


def _repair_ineffective_statement(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that undo ``==`` for ``=``, missing parentheses, and a missing ``self.``."""
    match node:
        case ast.Expr(ast.Compare(left, [ast.Eq()], [right])) if isinstance(left, _VARIABLES):
            target = copy_with(left, ctx=ast.Store())
            yield _make_edit("no-effect", node, ast.Assign([target], right))
        case ast.Expr(ast.Attribute() as method):
            yield _make_edit("no-effect", method, ast.Call(method, args=[], keywords=[]))
        case ast.Assign([ast.Name(name) as variable]):
            for attribute_name in (name, f"_{name}"):
                attribute = copy_with(build_self_attribute(attribute_name), ctx=ast.Store())
                yield _make_edit("other-value", variable, attribute)


def _edit_control_flow(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits that remove a statement, exchange ``if`` and ``while``, or change an exit."""
    if isinstance(node, _SIMPLE_STATEMENTS):
        yield _make_edit("no-statement", node, ast.Pass())
    match node:
        case ast.If(test, body, orelse=[]) if not _has_loop_exit(body):
            yield _make_edit("if-while", node, ast.While(test, body, orelse=[]))
        case ast.While(test, body, orelse=[]):
            if not _has_loop_exit(body):
                yield _make_edit("if-while", node, ast.If(test, body, orelse=[]))
            yield _make_edit("fixed-answer", test, ast.Constant(value=False))
        case ast.Break() | ast.Continue() | ast.Return(value=None):
            for exit_type in EXITS:
                if not isinstance(node, exit_type):
                    yield _make_edit("other-exit", node, exit_type())
        case ast.Expr(ast.Call() | ast.Compare() | ast.BinOp() | ast.Name() as value):
            yield _make_edit("other-value", node, ast.Return(value))  # a forgotten `return`


def _has_loop_exit(block: list[ast.stmt]) -> bool:
    """Return whether a block has a ``break`` or ``continue`` for the loop around it.

    Adding or removing a loop would change the meaning of that line, while another one is blamed.
    """
    for statement in block:
        if isinstance(statement, (ast.Break, ast.Continue)):
            return True
        if isinstance(statement, LOOPS):
            continue  # The exits in an inner loop are its own.
        if any(_has_loop_exit(inner_block) for inner_block in list_blocks(statement)):
            return True
    return False
