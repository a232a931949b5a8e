"""Small edits of a program, each of which makes or undoes one typical slip.

``grade --locate`` tries them on a wrong program, and the mutation benchmark applies some kinds to a
right one. What cannot be part of an algorithm is never edited: strings, annotations, and code that
only shows or logs something.

The benchmark names a mutant by its kind and its number among the edits of that kind, and stores
labels under these names. So a new edit needs a new kind.
"""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any, NamedTuple, TypeVar

Part = ast.expr | ast.stmt
_Node = TypeVar("_Node", bound=ast.AST)

RARITY = {
    "boundary": 1.0,
    "min-max": 1.0,
    "no-term": 1.0,
    "off-by-one": 1.5,
    "constant": 1.5,
    "other-constant": 1.5,
    "and-or": 1.5,
    "no-not": 1.5,
    "no-operand": 1.5,
    "other-call": 1.5,
    "dedent": 1.5,
    "comparison": 2.0,
    "arithmetic": 2.0,
    "if-while": 2.0,
    "other-exit": 2.0,
    "indent": 2.0,
    "swap": 2.0,
    "update": 2.0,
    "other-comparison": 2.5,
    "other-attribute": 2.5,
    "wrap-around": 2.5,
    "no-effect": 2.5,
    "no-statement": 3.0,
    "negation": 3.0,
    "if-elif": 3.0,
    "copy": 3.0,
    "always": 3.5,
    "never": 3.5,
    "other-arithmetic": 4.0,
    "no-call": 4.0,
    "swapped-values": 4.0,
    "missing-exit": 4.0,
    "missing-wait": 4.0,
    "fixed-answer": 4.0,
    "move": 5.0,
    "repeat": 5.0,
    "other-value": 6.0,
}
"""The kinds of edits. The higher its number, the less likely it is that a kind undoes the mistake.

Blunt edits come late for a second reason: they are the ones that may hide a mistake elsewhere.
"""

DEFINITIONS = (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)
ASSIGNMENTS = (ast.Assign, ast.AugAssign, ast.AnnAssign)
_EXITS = (ast.Return, ast.Break, ast.Continue)
_SIMPLE_STATEMENTS = (*ASSIGNMENTS, *_EXITS, ast.Expr, ast.Raise, ast.Delete)
_LOOPS = (ast.For, ast.While)
_VARIABLES = (ast.Name, ast.Attribute, ast.Subscript)
_SHOWING = {"print_result", "appearance", "__str__", "__repr__"}
_LOGGING = {"print", "log"}


def _both_ways(*pairs: tuple[Any, Any]) -> dict[Any, Any]:
    return dict(pairs) | {second: first for first, second in pairs}


_BOUNDARIES = _both_ways((ast.Lt, ast.LtE), (ast.Gt, ast.GtE))
_OPPOSITE_COMPARISONS = _both_ways(
    (ast.Lt, ast.Gt),
    (ast.LtE, ast.GtE),
    (ast.Eq, ast.NotEq),
    (ast.Is, ast.IsNot),
    (ast.In, ast.NotIn),
)
_NUMERIC_COMPARISONS = (ast.Eq, ast.NotEq, ast.Lt, ast.LtE, ast.Gt, ast.GtE)
_EQUALITIES = {ast.Is: ast.Eq, ast.IsNot: ast.NotEq}
_OPPOSITE_OPERATORS = {
    **_both_ways(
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
    **_both_ways((ast.Div, ast.FloorDiv), (ast.Add, ast.Mult)),
    ast.BitXor: ast.Pow,
}
_EXTREMES = _both_ways(("min", "max"))
_SIMILAR_FUNCTIONS = {**_both_ways(("any", "all"), ("list", "sorted")), "reversed": "list"}
_SIMILAR_METHODS = {
    **_both_ways(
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
_SIMILAR_ATTRIBUTES = _both_ways(("source", "destination"), ("ids", "neighbors"))
_RECEIVING = {"receive", "receive_from", "receive_all"}


class Edit(NamedTuple):
    """Replaces an expression, or some consecutive statements, with others.

    `moved` are the statements that it moves, if any.
    """

    kind: str
    old: Sequence[Part]
    new: Sequence[Part]
    moved: Sequence[ast.stmt] = ()

    @property
    def lines(self) -> list[int]:
        """The lines in which a programmer would see the mistake that this edit undoes."""
        return [part.lineno for part in self.moved or self.old[:1]]


def editable_nodes(
    node: ast.AST, scope: tuple[str, ...] = ()
) -> Iterator[tuple[tuple[str, ...], ast.AST]]:
    """Yield a node and those below it, each with the names of the definitions around it."""
    if _only_shows(node):
        return
    if isinstance(node, DEFINITIONS):
        scope = (*scope, node.name)
    yield scope, node
    annotations = (getattr(node, "annotation", None), getattr(node, "returns", None))
    for child in ast.iter_child_nodes(node):
        if child not in annotations:
            yield from editable_nodes(child, scope)


def edits_of(node: ast.AST) -> Iterator[Edit]:
    """Yield the edits of one node. Some of them may not compile."""
    for replacements in (
        _comparisons,
        _operators,
        _formulas,
        _constants,
        _conditions,
        _calls,
        _swapped_values,
        _neighboring_values,
        _copies,
        _assignments,
        _statements_without_effect,
        _control_flow,
    ):
        for kind, old, new in replacements(node):
            yield Edit(kind, [old], [new])
    if isinstance(node, ast.If):
        yield from _separated_branch(node)
    if isinstance(node, ast.While):
        yield from _repetitions(node)
    if not isinstance(node, (ast.Module, ast.ClassDef)):
        for block in blocks_of(node):
            yield from _reorderings(block)
            yield from _nestings(block)
            yield from _insertions(node, block)


def blocks_of(node: ast.AST) -> list[list[ast.stmt]]:
    """Return the lists of statements that belong directly to a node."""
    fields = (getattr(node, name, None) for name in ("body", "orelse", "finalbody"))
    return [field for field in fields if isinstance(field, list) and field]


def defined_names(statement: ast.AST) -> list[str]:
    """Return the names that a definition or an assignment binds."""
    if isinstance(statement, DEFINITIONS):
        return [statement.name]
    if not isinstance(statement, ASSIGNMENTS):
        return []
    names = (node for node in ast.walk(statement) if isinstance(node, ast.Name))
    return [name.id for name in names if isinstance(name.ctx, ast.Store)]


def changed(node: _Node, **fields: Any) -> _Node:
    """Return a shallow copy of a node, with other values in some fields."""
    duplicate = copy.copy(node)
    vars(duplicate).update(fields)
    return duplicate


def _only_shows(node: ast.AST) -> bool:
    match node:
        case ast.Expr(ast.Constant()) | ast.JoinedStr() | ast.AnnAssign(value=None):
            return True
        case ast.Expr(ast.Call(ast.Name(name) | ast.Attribute(attr=name))):
            return name in _LOGGING
    return not _SHOWING.isdisjoint(defined_names(node))


# -- one expression or statement in place of another

_Replacements = Iterator[tuple[str, Part, Part]]
"""Each is the kind of an edit, the old part, and the new one."""


def _comparisons(node: ast.AST) -> _Replacements:
    if not isinstance(node, ast.Compare):
        return
    for index, operator in enumerate(node.ops):
        for kind, other in _other_comparisons(type(operator)):
            operators = list(node.ops)
            operators[index] = other()
            yield kind, node, changed(node, ops=operators)


def _other_comparisons(operator: type[ast.cmpop]) -> Iterator[tuple[str, type[ast.cmpop]]]:
    boundary = _BOUNDARIES.get(operator)
    opposite = _OPPOSITE_COMPARISONS[operator]
    if boundary is not None:
        yield "boundary", boundary
    yield "comparison", opposite
    if operator in _EQUALITIES:
        yield "other-comparison", _EQUALITIES[operator]
    if operator in _NUMERIC_COMPARISONS:
        for other in _NUMERIC_COMPARISONS:
            if other not in (operator, boundary, opposite):
                yield "other-comparison", other


def _operators(node: ast.AST) -> _Replacements:
    if isinstance(node, ast.BoolOp):
        yield "and-or", node, changed(node, op=_OPPOSITE_OPERATORS[type(node.op)]())
        for dropped in node.values:
            rest = [operand for operand in node.values if operand is not dropped]
            yield "no-operand", node, changed(node, values=rest) if len(rest) > 1 else rest[0]
    if isinstance(node, (ast.BinOp, ast.AugAssign)):
        if opposite := _OPPOSITE_OPERATORS.get(type(node.op)):
            yield "arithmetic", node, changed(node, op=opposite())
        if similar := _SIMILAR_OPERATORS.get(type(node.op)):
            yield "other-arithmetic", node, changed(node, op=similar())


def _formulas(node: ast.AST) -> _Replacements:
    if not isinstance(node, ast.BinOp):
        return
    has_constant = isinstance(node.right, ast.Constant)
    yield "no-term" if has_constant else "other-arithmetic", node, node.left
    yield "other-arithmetic", node, node.right
    if isinstance(node.op, ast.Sub):
        yield "swapped-values", node, changed(node, left=node.right, right=node.left)
    if isinstance(node.op, ast.Add) and not has_constant:
        yield "other-arithmetic", node, _call("max", node.left, node.right)
    if isinstance(node.op, (ast.Add, ast.Sub)) and has_constant:
        yield "wrap-around", node, ast.BinOp(node, ast.Mod(), _of_self("number_of_devices"))


def _constants(node: ast.AST) -> _Replacements:
    match node:
        case ast.Constant(bool(truth)):
            yield "constant", node, ast.Constant(not truth)
        case ast.Constant(int(number) | float(number)):
            yield "constant", node, ast.Constant(number + 1)
            yield "other-constant", node, ast.Constant(number - 1)
            if number not in (0, 1):
                yield "other-value", node, ast.Constant(0)
            if number != 0:  # a timeout or a number of rounds may be far too small
                yield "other-value", node, ast.Constant(number * 10)


def _conditions(node: ast.AST) -> _Replacements:
    tests: list[ast.expr] = []
    match node:
        case ast.If(test) | ast.IfExp(test):
            tests = [test]
            yield "never", test, ast.Constant(value=False)
        case ast.While(test) if not isinstance(test, ast.Constant):
            tests = [test]
        case ast.comprehension(ifs=filters):
            tests = filters
        case ast.UnaryOp(ast.Not(), operand):
            yield "no-not", node, operand
        case ast.Return(ast.Compare() | ast.BoolOp() | ast.UnaryOp(ast.Not()) as answer):
            yield "fixed-answer", answer, ast.Constant(value=False)
            yield "fixed-answer", answer, ast.Constant(value=True)
            yield from _negation(answer)
        case ast.BoolOp(values=operands):
            for operand in operands:
                yield from _negation(operand)
    for test in tests:
        yield "always", test, ast.Constant(value=True)
        yield from _negation(test)


def _negation(test: ast.expr) -> _Replacements:
    if not isinstance(test, (ast.Compare, ast.UnaryOp)):  # these have their own negations
        yield "negation", test, ast.UnaryOp(ast.Not(), test)


def _calls(node: ast.AST) -> _Replacements:
    match node:
        case ast.Name(name) if name in _EXTREMES:
            yield "min-max", node, changed(node, id=_EXTREMES[name])
        case ast.Attribute(attr=name, ctx=ast.Load()) if name in _SIMILAR_ATTRIBUTES:
            yield "other-attribute", node, changed(node, attr=_SIMILAR_ATTRIBUTES[name])
        case ast.Call(ast.Name() as function):
            yield from _function_calls(node, function)
        case ast.Call(ast.Attribute() as method):
            yield from _method_calls(node, method)
        case ast.For(iter=items):
            yield "other-value", items, _call("sorted", items)
            yield "other-value", items, _call("reversed", items)
        case ast.Subscript(owner, ast.Constant() as index, ast.Load()):
            yield "other-value", node, changed(_call_method(owner, "pop"), args=[index])


def _swapped_values(node: ast.AST) -> _Replacements:
    if isinstance(node, ast.Call):
        for arguments in _with_neighbors_swapped(node.args):
            yield "swapped-values", node, changed(node, args=arguments)
    if isinstance(node, ast.Tuple):
        for items in _with_neighbors_swapped(node.elts):
            yield "swapped-values", node, changed(node, elts=items)


def _function_calls(call: ast.Call, function: ast.Name) -> _Replacements:
    if function.id in _SIMILAR_FUNCTIONS:
        yield "other-call", function, changed(function, id=_SIMILAR_FUNCTIONS[function.id])
    if function.id in (*_EXTREMES, "abs", "sorted"):
        for argument in call.args:
            yield "no-call", call, argument
    if function.id == "sorted":
        keywords = [keyword for keyword in call.keywords if keyword.arg != "reverse"]
        if len(keywords) == len(call.keywords):
            keywords.append(ast.keyword("reverse", ast.Constant(value=True)))
        yield "other-call", call, changed(call, keywords=keywords)


def _method_calls(call: ast.Call, method: ast.Attribute) -> _Replacements:
    if method.attr in _SIMILAR_METHODS:
        yield "other-call", method, changed(method, attr=_SIMILAR_METHODS[method.attr])
    match method.attr, call.args:
        case "pop", []:
            yield "other-call", call, changed(call, args=[ast.Constant(0)])
        case ("pop", [ast.Constant()]) | ("wait_for_message", _) if call.args or call.keywords:
            yield "other-call", call, changed(call, args=[], keywords=[])
        case "insert", [_, item]:
            appending = changed(method, attr="append")
            yield "other-call", call, changed(call, func=appending, args=[item])


def _with_neighbors_swapped(values: list[ast.expr]) -> Iterator[list[ast.expr]]:
    for index, (first, second) in enumerate(pairwise(values)):
        yield [*values[:index], second, first, *values[index + 2 :]]


def _neighboring_values(node: ast.AST) -> _Replacements:
    """Add and subtract 1: first of all at bounds, where that is a common slip."""
    kind = "off-by-one"
    values: Sequence[ast.expr | None] = ()
    match node:
        case ast.Call(ast.Name("range"), bounds):
            values = bounds
        case ast.Compare(ops=[operator], comparators=bounds):
            values = bounds if isinstance(operator, _NUMERIC_COMPARISONS) else ()
        case ast.Slice(lower, upper):
            values = (lower, upper)
        case ast.BinOp(left, ast.Mod(), right):
            values = (left, right)
        case _:
            kind = "other-value"
            values = [node.slice] if isinstance(node, ast.Subscript) else _passed_values(node)
    for value in values:
        if isinstance(value, (*_VARIABLES, ast.BinOp, ast.Call)):
            yield kind, value, ast.BinOp(value, ast.Add(), ast.Constant(1))
            yield kind, value, ast.BinOp(value, ast.Sub(), ast.Constant(1))


def _passed_values(node: ast.AST) -> Sequence[ast.expr | None]:
    """Return the values that a node assigns, returns, packs or passes to a function."""
    match node:
        case ast.Assign() | ast.AnnAssign() | ast.Return() | ast.keyword():
            return [node.value]
        case ast.Call(args=values) | ast.Tuple(values, ast.Load()):
            return values
    return []


def _copies(node: ast.AST) -> _Replacements:
    if isinstance(node, ast.For) and isinstance(node.iter, (*_VARIABLES, ast.Call)):
        yield "copy", node.iter, _call("list", node.iter)
    for value in _passed_values(node):
        if isinstance(value, _VARIABLES):
            kind = "copy" if isinstance(node, ast.stmt) else "other-value"
            yield kind, value, _call_method(value, "copy")


def _assignments(node: ast.AST) -> _Replacements:
    """Overwrite a variable instead of updating it, or the other way round."""
    match node:
        case ast.AugAssign(target, _, value):
            yield "update", node, ast.Assign([target], value)
        case ast.Assign([ast.Name() | ast.Attribute() | ast.Subscript() as target], value):
            # Most assignments to a plain name are its first, which cannot be an update.
            kind = "other-value" if isinstance(target, ast.Name) else "update"
            for operator in (ast.Add, ast.BitOr):
                yield kind, node, ast.AugAssign(target, operator(), value)
            for extreme in _EXTREMES:
                old_value = changed(target, ctx=ast.Load())
                yield kind, value, _call(extreme, old_value, value)


def _statements_without_effect(node: ast.AST) -> _Replacements:
    """Undo ``==`` for ``=``, a call without parentheses, and a forgotten ``self.``."""
    match node:
        case ast.Expr(ast.Compare(target, [ast.Eq()], [value])) if isinstance(target, _VARIABLES):
            yield "no-effect", node, ast.Assign([changed(target, ctx=ast.Store())], value)
        case ast.Expr(ast.Attribute() as method):
            yield "no-effect", method, ast.Call(method, [], [])
        case ast.Assign([ast.Name(name) as local]):
            for attribute in (name, f"_{name}"):
                yield "other-value", local, changed(_of_self(attribute), ctx=ast.Store())


def _control_flow(node: ast.AST) -> _Replacements:
    if isinstance(node, _SIMPLE_STATEMENTS):
        yield "no-statement", node, ast.Pass()
    match node:
        case ast.If(test, body, []) if not _leaves_loop(body):
            yield "if-while", node, ast.While(test, body, [])
        case ast.While(test, body, []):
            if not _leaves_loop(body):
                yield "if-while", node, ast.If(test, body, [])
            yield "fixed-answer", test, ast.Constant(value=False)
        case ast.Break() | ast.Continue() | ast.Return(None):
            for other in _EXITS:
                if not isinstance(node, other):
                    yield "other-exit", node, other()
        case ast.Expr(ast.Call() | ast.Compare() | ast.BinOp() | ast.Name() as value):
            yield "other-value", node, ast.Return(value)


def _leaves_loop(block: list[ast.stmt]) -> bool:
    """Return whether a block has a ``break`` or ``continue`` for the loop around it.

    Adding or removing a loop would change the meaning of that line, while another one is blamed.
    """
    for statement in block:
        if isinstance(statement, (ast.Break, ast.Continue)):
            return True
        if not isinstance(statement, _LOOPS) and any(map(_leaves_loop, blocks_of(statement))):
            return True
    return False


def _of_self(attribute: str) -> ast.Attribute:
    return ast.Attribute(ast.Name("self", ast.Load()), attribute, ast.Load())


def _call(function: str, *arguments: ast.expr) -> ast.Call:
    return ast.Call(ast.Name(function, ast.Load()), list(arguments), [])


def _call_method(owner: ast.expr, method: str) -> ast.Call:
    return ast.Call(ast.Attribute(owner, method, ast.Load()), [], [])


# -- edits of a block


def _separated_branch(branching: ast.If) -> Iterator[Edit]:
    """Turn ``elif`` into ``if``, or let what stands under ``else`` follow in every case."""
    if branching.orelse:
        new = [changed(branching, orelse=[]), *branching.orelse]
        yield Edit("if-elif", [branching], new, branching.orelse[:1])


def _repetitions(loop: ast.While) -> Iterator[Edit]:
    """Do a part of a loop once more after it, because the loop ends half a turn too early."""
    for statement in loop.body:
        if isinstance(statement, (ast.Expr, ast.For)) and not _only_shows(statement):
            yield Edit("repeat", [loop], [loop, statement])


def _reorderings(block: list[ast.stmt]) -> Iterator[Edit]:
    """Swap two neighbors, or move a statement to the beginning or the end of its block."""
    for first, second in pairwise(block):
        if _only_shows(first) or _only_shows(second):
            continue
        yield Edit("swap", [first, second], [second, first], [first, second])
        if isinstance(first, ast.If) and isinstance(second, ast.If) and not first.orelse:
            yield Edit("if-elif", [first, second], [changed(first, orelse=[second])], [second])
    for index, statement in enumerate(block):
        if _only_shows(statement):
            continue
        before = block[:index]
        after = block[index + 1 :]
        if len(before) > 1:
            yield Edit("move", [*before, statement], [statement, *before], [statement])
        if len(after) > 1:
            yield Edit("move", [statement, *after], [*after, statement], [statement])


def _nestings(block: list[ast.stmt]) -> Iterator[Edit]:
    """Move a statement out of a loop or a branch, or into the one next to it."""
    for index, outer in enumerate(block):
        if not isinstance(outer, (*_LOOPS, ast.If, ast.With)):
            continue
        if len(outer.body) > 1:
            first = outer.body[0]
            yield Edit("move", [outer], [first, changed(outer, body=outer.body[1:])], [first])
        if index > 0:
            previous = block[index - 1]
            extended = changed(outer, body=[previous, *outer.body])
            yield Edit("move", [previous, outer], [extended], [previous])
        for field in ("body", "orelse"):
            inner = getattr(outer, field, [])
            if len(inner) > 1:
                shortened = changed(outer, **{field: inner[:-1]})
                yield Edit("dedent", [outer], [shortened, inner[-1]], inner[-1:])
            if inner and index + 1 < len(block):
                following = block[index + 1]
                extended = changed(outer, **{field: [*inner, following]})
                yield Edit("indent", [outer, following], [extended], [following])


def _insertions(owner: ast.AST, block: list[ast.stmt]) -> Iterator[Edit]:
    """Add a forgotten exit to the end of a branch or a loop, or a wait before mail is read."""
    last = block[-1]
    if isinstance(owner, (ast.If, *_LOOPS)) and not isinstance(last, (*_EXITS, ast.Raise)):
        for exit_statement in _EXITS:
            yield Edit("missing-exit", [last], [last, exit_statement()])
    for statement in block:
        medium = _medium_read_by(statement)
        if medium is not None:
            wait = ast.Expr(_call_method(medium, "wait_for_next_round"))
            yield Edit("missing-wait", [statement], [wait, statement])
            if isinstance(owner, ast.While):
                yield Edit("missing-wait", [last], [last, wait])


def _medium_read_by(statement: ast.stmt) -> ast.expr | None:
    """Return the expression for the medium, if a statement reads mail without waiting for it."""
    for part in ast.iter_child_nodes(statement):
        if isinstance(part, ast.expr):
            for node in ast.walk(part):
                if isinstance(node, ast.Attribute) and node.attr in _RECEIVING:
                    return node.value
    return None
