"""Generates the edits of a program, such as ``<=`` for ``<``, or two statements swapped.

`generate_edits` lists all families of edits, in the order of the sections below. Each family looks
at a single node, and yields nothing if it does not apply there.

The order of the edits must not change, because the mutation benchmark numbers them.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any

from emulators.teaching.grading.locating.edits import Edit, Part
from emulators.teaching.grading.locating.syntax import (
    ASSIGNMENTS,
    EXITS,
    LOOPS,
    build_call,
    build_method_call,
    build_self_attribute,
    is_cosmetic,
    list_blocks,
    list_child_expressions,
)
from emulators.views.explanation.tracing.syntax_nodes import copy_node


def generate_edits(node: ast.AST) -> Iterator[Edit]:
    """Yield all edits of one node. Some of them may not compile."""
    yield from _edit_comparison(node)  # a < b  ->  a <= b
    yield from _edit_operator(node)  # a + b  ->  a - b
    yield from _edit_formula(node)  # a + 1  ->  a
    yield from _edit_constant(node)  # 2  ->  3
    yield from _edit_condition(node)  # if a  ->  if not a
    yield from _edit_name_or_call(node)  # min(a)  ->  max(a)
    yield from _swap_values(node)  # f(a, b)  ->  f(b, a)
    yield from _shift_values_by_one(node)  # range(a)  ->  range(a + 1)
    yield from _copy_values(node)  # a = b  ->  a = b.copy()
    yield from _edit_assignment(node)  # a = b  ->  a += b
    yield from _repair_ineffective_statement(node)  # a == b  ->  a = b
    yield from _edit_control_flow(node)  # if a  ->  while a
    yield from _detach_else(node)  # elif a  ->  if a
    yield from _repeat_after_loop(node)
    if isinstance(node, (ast.Module, ast.ClassDef)):
        return
    for block in list_blocks(node):
        yield from _edit_adjacent_statements(block)
        yield from _move_to_either_end(block)
        yield from _change_nesting(block)
        yield from _append_exit(node, block)
        yield from _insert_wait(node, block)


def _replace(kind: str, old: Part, new: Part) -> Edit:
    return Edit(kind, [old], [new])


def _map_both_ways(*pairs: tuple[Any, Any]) -> dict[Any, Any]:
    return dict(pairs) | {second: first for first, second in pairs}


# -- operators and constants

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


def _edit_comparison(node: ast.AST) -> Iterator[Edit]:
    if not isinstance(node, ast.Compare):
        return
    for index, operator in enumerate(node.ops):
        for kind, alternative in _find_alternative_comparisons(type(operator)):
            operators = list(node.ops)
            operators[index] = alternative()
            yield _replace(kind, node, copy_node(node, ops=operators))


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
    """Replace a logical or arithmetic operator, or drop a logical operand."""
    if isinstance(node, ast.BoolOp):
        other_connective = _OPPOSITE_OPERATORS[type(node.op)]
        yield _replace("and-or", node, copy_node(node, op=other_connective()))
        for dropped_operand in node.values:
            operands = [operand for operand in node.values if operand is not dropped_operand]
            remainder = copy_node(node, values=operands) if len(operands) > 1 else operands[0]
            yield _replace("no-operand", node, remainder)
    if isinstance(node, (ast.BinOp, ast.AugAssign)):
        if opposite := _OPPOSITE_OPERATORS.get(type(node.op)):
            yield _replace("arithmetic", node, copy_node(node, op=opposite()))
        if similar := _SIMILAR_OPERATORS.get(type(node.op)):
            yield _replace("other-arithmetic", node, copy_node(node, op=similar()))


def _edit_formula(node: ast.AST) -> Iterator[Edit]:
    """Drop or swap the operands of a binary operation, or reshape a sum."""
    if not isinstance(node, ast.BinOp):
        return
    has_constant = isinstance(node.right, ast.Constant)
    kind = "no-term" if has_constant else "other-arithmetic"
    yield _replace(kind, node, node.left)
    yield _replace("other-arithmetic", node, node.right)
    if isinstance(node.op, ast.Sub):
        yield _replace("swapped-values", node, copy_node(node, left=node.right, right=node.left))
    if isinstance(node.op, ast.Add) and not has_constant:
        yield _replace("other-arithmetic", node, build_call("max", node.left, node.right))
    if isinstance(node.op, (ast.Add, ast.Sub)) and has_constant:
        # The index of a neighbor in a ring, such as `index + 1`, has to wrap around.
        wrapped_index = ast.BinOp(node, ast.Mod(), build_self_attribute("number_of_devices"))
        yield _replace("wrap-around", node, wrapped_index)


def _edit_constant(node: ast.AST) -> Iterator[Edit]:
    match node:
        case ast.Constant(bool(truth)):
            yield _replace("constant", node, ast.Constant(not truth))
        case ast.Constant(int(number) | float(number)):
            yield _replace("constant", node, ast.Constant(number + 1))
            yield _replace("other-constant", node, ast.Constant(number - 1))
            if number not in (0, 1):  # For 1, the previous edit already gives 0.
                yield _replace("other-value", node, ast.Constant(0))
            if number != 0:  # A timeout or a number of rounds may be far too small.
                yield _replace("other-value", node, ast.Constant(number * 10))


# -- conditions


def _edit_condition(node: ast.AST) -> Iterator[Edit]:
    """Negate a condition, or fix it at True or False."""
    match node:
        case ast.If(test) | ast.IfExp(test):
            yield _replace("never", test, ast.Constant(value=False))
            yield from _force_or_negate(test)
        case ast.While(test) if not isinstance(test, ast.Constant):
            yield from _force_or_negate(test)
        case ast.comprehension(ifs=filters):
            for test in filters:
                yield from _force_or_negate(test)
        case ast.UnaryOp(ast.Not(), operand):
            yield _replace("no-not", node, operand)
        case ast.Return(ast.Compare() | ast.BoolOp() | ast.UnaryOp(ast.Not()) as answer):
            yield _replace("fixed-answer", answer, ast.Constant(value=False))
            yield _replace("fixed-answer", answer, ast.Constant(value=True))
            yield from _negate(answer)
        case ast.BoolOp(values=operands):
            for operand in operands:
                yield from _negate(operand)


def _force_or_negate(test: ast.expr) -> Iterator[Edit]:
    yield _replace("always", test, ast.Constant(value=True))
    yield from _negate(test)


def _negate(test: ast.expr) -> Iterator[Edit]:
    """Put ``not`` before a condition, unless other edits already negate it."""
    if not isinstance(test, (ast.Compare, ast.UnaryOp)):
        yield _replace("negation", test, ast.UnaryOp(ast.Not(), test))


# -- names and calls that are easily confused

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


def _edit_name_or_call(node: ast.AST) -> Iterator[Edit]:
    match node:
        case ast.Name(name) if name in _EXTREMES:
            yield _replace("min-max", node, copy_node(node, id=_EXTREMES[name]))
        case ast.Attribute(attr=name, ctx=ast.Load()) if name in _SIMILAR_ATTRIBUTES:
            other_attribute = copy_node(node, attr=_SIMILAR_ATTRIBUTES[name])
            yield _replace("other-attribute", node, other_attribute)
        case ast.Call(ast.Name() as function):
            yield from _edit_function_call(node, function)
        case ast.Call(ast.Attribute() as method):
            yield from _edit_method_call(node, method)
        case ast.For(iter=items):
            yield _replace("other-value", items, build_call("sorted", items))
            yield _replace("other-value", items, build_call("reversed", items))
        case ast.Subscript(owner, ast.Constant() as index, ast.Load()):
            yield _replace("other-value", node, build_method_call(owner, "pop", index))


def _edit_function_call(call: ast.Call, function: ast.Name) -> Iterator[Edit]:
    """Call a similar function, remove the call, or reverse a sort."""
    if function.id in _SIMILAR_FUNCTIONS:
        similar_function = copy_node(function, id=_SIMILAR_FUNCTIONS[function.id])
        yield _replace("other-call", function, similar_function)
    if function.id in _REMOVABLE_FUNCTIONS:
        for argument in call.args:
            yield _replace("no-call", call, argument)
    if function.id == "sorted":
        # Remove `reverse` if it is there, and add it if it is not.
        keywords = [keyword for keyword in call.keywords if keyword.arg != "reverse"]
        if len(keywords) == len(call.keywords):
            keywords.append(ast.keyword("reverse", ast.Constant(value=True)))
        yield _replace("other-call", call, copy_node(call, keywords=keywords))


def _edit_method_call(call: ast.Call, method: ast.Attribute) -> Iterator[Edit]:
    """Call a similar method, use the other end of a list, or drop a timeout."""
    if method.attr in _SIMILAR_METHODS:
        similar_method = copy_node(method, attr=_SIMILAR_METHODS[method.attr])
        yield _replace("other-call", method, similar_method)
    match method.attr, call.args:
        case "pop", []:
            yield _replace("other-call", call, copy_node(call, args=[ast.Constant(0)]))
        case "pop", [ast.Constant()]:
            yield _replace("other-call", call, copy_node(call, args=[], keywords=[]))
        case "wait_for_message", _ if call.args or call.keywords:
            yield _replace("other-call", call, copy_node(call, args=[], keywords=[]))
        case "insert", [_, item]:
            append_method = copy_node(method, attr="append")
            yield _replace("other-call", call, copy_node(call, func=append_method, args=[item]))


# -- values that are passed on

_VARIABLES = (ast.Name, ast.Attribute, ast.Subscript)
_POSSIBLE_NUMBERS = (*_VARIABLES, ast.BinOp, ast.Call)


def _swap_values(node: ast.AST) -> Iterator[Edit]:
    """Swap two adjacent arguments of a call, or items of a tuple."""
    if not isinstance(node, (ast.Call, ast.Tuple)):
        return
    field = "args" if isinstance(node, ast.Call) else "elts"
    values = getattr(node, field)
    for index, (first, second) in enumerate(pairwise(values)):
        swapped = [*values[:index], second, first, *values[index + 2 :]]
        yield _replace("swapped-values", node, copy_node(node, **{field: swapped}))


def _shift_values_by_one(node: ast.AST) -> Iterator[Edit]:
    if bounds := _list_bounds(node):  # The slip is most common here, so this kind is tried earlier.
        yield from _add_or_subtract_one("off-by-one", bounds)
    elif isinstance(node, ast.Subscript):
        yield from _add_or_subtract_one("other-value", [node.slice])
    else:
        yield from _add_or_subtract_one("other-value", _list_passed_values(node))


def _list_bounds(node: ast.AST) -> Sequence[ast.expr | None]:
    """Return the bounds in a range, a numeric comparison, a slice or a modulo operation."""
    match node:
        case ast.Call(ast.Name("range"), arguments):
            return arguments
        case ast.Compare(ops=[operator]) if isinstance(operator, _NUMERIC_COMPARISONS):
            return node.comparators
        case ast.Slice(left, right) | ast.BinOp(left, ast.Mod(), right):
            return [left, right]
    return []


def _add_or_subtract_one(kind: str, values: Sequence[ast.expr | None]) -> Iterator[Edit]:
    for value in values:
        if isinstance(value, _POSSIBLE_NUMBERS):
            yield _replace(kind, value, ast.BinOp(value, ast.Add(), ast.Constant(1)))
            yield _replace(kind, value, ast.BinOp(value, ast.Sub(), ast.Constant(1)))


def _copy_values(node: ast.AST) -> Iterator[Edit]:
    """Copy a collection before it is iterated over, stored or passed on."""
    if isinstance(node, ast.For) and isinstance(node.iter, (*_VARIABLES, ast.Call)):
        yield _replace("copy", node.iter, build_call("list", node.iter))
    # A copy is more often forgotten in an assignment or a `return` than in an argument.
    kind = "copy" if isinstance(node, ast.stmt) else "other-value"
    for value in _list_passed_values(node):
        if isinstance(value, _VARIABLES):
            yield _replace(kind, value, build_method_call(value, "copy"))


def _list_passed_values(node: ast.AST) -> Sequence[ast.expr | None]:
    """Return the values that a node assigns, returns, packs or passes to a function."""
    match node:
        case ast.Assign() | ast.AnnAssign() | ast.Return() | ast.keyword():
            return [node.value]
        case ast.Call(args=values) | ast.Tuple(values, ast.Load()):
            return values
    return []


# -- single statements

_SIMPLE_STATEMENTS = (*ASSIGNMENTS, *EXITS, ast.Expr, ast.Raise, ast.Delete)


def _edit_assignment(node: ast.AST) -> Iterator[Edit]:
    """Overwrite a variable instead of updating it, or the other way round."""
    match node:
        case ast.AugAssign(target, _, value):
            yield _replace("update", node, ast.Assign([target], value))
        case ast.Assign([target], value) if isinstance(target, _VARIABLES):
            # Most assignments to a plain name are its first, which cannot be an update.
            kind = "other-value" if isinstance(target, ast.Name) else "update"
            for operator in (ast.Add, ast.BitOr):
                yield _replace(kind, node, ast.AugAssign(target, operator(), value))
            for function_name in _EXTREMES:
                old_value = copy_node(target, ctx=ast.Load())
                yield _replace(kind, value, build_call(function_name, old_value, value))


def _repair_ineffective_statement(node: ast.AST) -> Iterator[Edit]:
    """Undo ``==`` for ``=``, missing parentheses, and a missing ``self.``."""
    match node:
        case ast.Expr(ast.Compare(left, [ast.Eq()], [right])) if isinstance(left, _VARIABLES):
            target = copy_node(left, ctx=ast.Store())
            yield _replace("no-effect", node, ast.Assign([target], right))
        case ast.Expr(ast.Attribute() as method):
            yield _replace("no-effect", method, ast.Call(method, args=[], keywords=[]))
        case ast.Assign([ast.Name(name) as variable]):
            for attribute_name in (name, f"_{name}"):
                attribute = copy_node(build_self_attribute(attribute_name), ctx=ast.Store())
                yield _replace("other-value", variable, attribute)


def _edit_control_flow(node: ast.AST) -> Iterator[Edit]:
    """Remove a statement, exchange ``if`` and ``while``, or change an exit."""
    if isinstance(node, _SIMPLE_STATEMENTS):
        yield _replace("no-statement", node, ast.Pass())
    match node:
        case ast.If(test, body, orelse=[]) if not _has_loop_exit(body):
            yield _replace("if-while", node, ast.While(test, body, orelse=[]))
        case ast.While(test, body, orelse=[]):
            if not _has_loop_exit(body):
                yield _replace("if-while", node, ast.If(test, body, orelse=[]))
            yield _replace("fixed-answer", test, ast.Constant(value=False))
        case ast.Break() | ast.Continue() | ast.Return(value=None):
            for exit_type in EXITS:
                if not isinstance(node, exit_type):
                    yield _replace("other-exit", node, exit_type())
        case ast.Expr(ast.Call() | ast.Compare() | ast.BinOp() | ast.Name() as value):
            yield _replace("other-value", node, ast.Return(value))  # a forgotten `return`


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


# -- moving and adding statements

_NONBLOCKING_RECEIVES = {"receive", "receive_from", "receive_all"}
_CompoundStatement = ast.For | ast.While | ast.If | ast.With


def _detach_else(node: ast.AST) -> Iterator[Edit]:
    """Turn ``elif`` into ``if``, or run the ``else`` block in every case."""
    if isinstance(node, ast.If) and node.orelse:
        without_else = copy_node(node, orelse=[])
        yield Edit("if-elif", old=[node], new=[without_else, *node.orelse], moved=node.orelse[:1])


def _repeat_after_loop(node: ast.AST) -> Iterator[Edit]:
    """Repair a loop that ends before the result of its last iteration has been processed."""
    if not isinstance(node, ast.While):
        return
    for statement in node.body:
        if isinstance(statement, (ast.Expr, ast.For)) and not is_cosmetic(statement):
            yield Edit("repeat", old=[node], new=[node, statement])


def _edit_adjacent_statements(block: list[ast.stmt]) -> Iterator[Edit]:
    """Swap two adjacent statements, or turn a second ``if`` into ``elif``."""
    for first, second in pairwise(block):
        if is_cosmetic(first) or is_cosmetic(second):
            continue
        yield Edit("swap", old=[first, second], new=[second, first], moved=[first, second])
        if isinstance(first, ast.If) and isinstance(second, ast.If) and not first.orelse:
            chain = copy_node(first, orelse=[second])
            yield Edit("if-elif", old=[first, second], new=[chain], moved=[second])


def _move_to_either_end(block: list[ast.stmt]) -> Iterator[Edit]:
    for index, statement in enumerate(block):
        if is_cosmetic(statement):
            continue
        before = block[:index]
        after = block[index + 1 :]
        moved = [statement]
        if len(before) > 1:  # A move past a single statement would be a swap.
            yield Edit("move", old=before + moved, new=moved + before, moved=moved)
        if len(after) > 1:
            yield Edit("move", old=moved + after, new=after + moved, moved=moved)


def _change_nesting(block: list[ast.stmt]) -> Iterator[Edit]:
    for index, statement in enumerate(block):
        if isinstance(statement, _CompoundStatement):
            previous = block[index - 1] if index > 0 else None
            following = block[index + 1] if index + 1 < len(block) else None
            yield from _move_across_header(statement, previous)
            yield from _move_across_end(statement, following)


def _move_across_header(compound: _CompoundStatement, previous: ast.stmt | None) -> Iterator[Edit]:
    """Move the first statement out of a body, or the `previous` one in."""
    first, *rest = compound.body
    if rest:
        shorter = copy_node(compound, body=rest)
        yield Edit("move", old=[compound], new=[first, shorter], moved=[first])
    if previous is not None:
        longer = copy_node(compound, body=[previous, *compound.body])
        yield Edit("move", old=[previous, compound], new=[longer], moved=[previous])


def _move_across_end(compound: _CompoundStatement, following: ast.stmt | None) -> Iterator[Edit]:
    """Dedent the last statement of a branch, or indent the `following` one."""
    for field in ("body", "orelse"):
        branch = getattr(compound, field, [])
        if len(branch) > 1:
            *rest, last = branch
            shorter = copy_node(compound, **{field: rest})
            yield Edit("dedent", old=[compound], new=[shorter, last], moved=[last])
        if branch and following is not None:
            longer = copy_node(compound, **{field: [*branch, following]})
            yield Edit("indent", old=[compound, following], new=[longer], moved=[following])


def _append_exit(owner: ast.AST, block: list[ast.stmt]) -> Iterator[Edit]:
    """End a block with a forgotten exit, if its `owner` is a branch or a loop."""
    last = block[-1]
    has_exit = isinstance(last, (*EXITS, ast.Raise))
    if isinstance(owner, (ast.If, *LOOPS)) and not has_exit:
        for exit_type in EXITS:
            yield Edit("missing-exit", old=[last], new=[last, exit_type()])


def _insert_wait(owner: ast.AST, block: list[ast.stmt]) -> Iterator[Edit]:
    """Wait for the next round before a statement receives, or at the end of its ``while`` loop."""
    last = block[-1]
    for statement in block:
        if medium := _find_polled_medium(statement):
            wait = ast.Expr(build_method_call(medium, "wait_for_next_round"))
            yield Edit("missing-wait", old=[statement], new=[wait, statement])
            if isinstance(owner, ast.While):
                yield Edit("missing-wait", old=[last], new=[last, wait])


def _find_polled_medium(statement: ast.stmt) -> ast.expr | None:
    """Return the expression for the medium, if a statement receives messages without waiting."""
    for expression in list_child_expressions(statement):
        for node in ast.walk(expression):
            if isinstance(node, ast.Attribute) and node.attr in _NONBLOCKING_RECEIVES:
                return node.value
    return None
