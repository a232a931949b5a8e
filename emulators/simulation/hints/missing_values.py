"""Hints for a value that is None, or a list that is empty, taken from where it has come."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from types import BuiltinFunctionType

from emulators.inspection.attributes import UNKNOWN
from emulators.inspection.syntax_trees import called_name, definition_of, find_nodes
from emulators.simulation.hints.failing_line import FailingLine, ValueOrigin

_RETURN_NOTHING = frozenset(
    ("add", "append", "clear", "discard", "extend", "insert", "remove", "reverse", "sort", "update")
) | {"shuffle", "print"}
"""Functions of Python that do something, and return None."""
_MEDIUM_RETURNS_NOTHING = ("send", "broadcast", "log", "cut")
_RECEIVES = ("receive", "receive_from")
_VALUES = (
    *(ast.List, ast.Set, ast.Dict, ast.Tuple, ast.ListComp, ast.SetComp, ast.DictComp),
    *(ast.BinOp, ast.UnaryOp, ast.Compare, ast.JoinedStr),
)


def hint_for_none(line: FailingLine, text: str) -> str:
    """Return a hint for an exception with this text about None, if it is certain what was None."""
    operands = {ast.unparse(node): node for node in _operands(line, text)}
    values = {name: line.evaluate(node) for name, node in operands.items()}
    known = [name for name, value in values.items() if value is None]
    suspects = known or [
        name
        for name, value in values.items()
        if value is UNKNOWN and not _is_a_value(ValueOrigin(line, operands[name]))
    ]
    if len(suspects) != 1:
        return ""
    origins = (origin for origin in line.origins(operands[suspects[0]]) if not _is_a_value(origin))
    causes = {_cause(origin) for origin in origins}
    cause = causes.pop() if len(causes) == 1 else ""
    return cause or (f"find out why {known[0]} is None here" if known else "")


def _operands(line: FailingLine, text: str) -> list[ast.expr]:
    """Return the expressions of a line that cause an exception with this text if they are None."""
    if found := re.search(r"has no attribute '(\w+)'", text):
        return [node.value for node in line.nodes(ast.Attribute) if node.attr == found[1]]
    if re.search("subscriptable|item assignment", text):
        return [node.value for node in line.nodes(ast.Subscript)]
    if "indices" in text:
        return [node.slice for node in line.nodes(ast.Subscript)]
    if "not callable" in text:
        return [node.func for node in line.nodes(ast.Call)]
    if "unpack" in text:
        return [node.value for node in line.nodes(ast.Assign)]
    if re.search("operand type|not supported between|concatenate", text):
        return [*_calculated_with(line)]
    searched = [node.comparators[-1] for node in line.nodes(ast.Compare) if _tests_member(node)]
    return [*line.loop_iterables, *searched, *_arguments_of_builtins(line)]


def _calculated_with(line: FailingLine) -> Iterator[ast.expr]:
    for node in line.nodes(ast.AST):
        match node:
            case ast.BinOp(left, _, right) | ast.AugAssign(left, _, right):
                yield from (left, right)
            case ast.Compare(left, [ast.Lt() | ast.LtE() | ast.Gt() | ast.GtE(), *_], others):
                yield from (left, *others)
            case ast.Call(ast.Name("max" | "min" | "sum" | "sorted"), arguments):
                yield from arguments


def _tests_member(comparison: ast.Compare) -> bool:
    return isinstance(comparison.ops[-1], (ast.In, ast.NotIn))


def _arguments_of_builtins(line: FailingLine) -> Iterator[ast.expr]:
    for call in line.nodes(ast.Call):
        called = line.evaluate(call.func)
        is_builtin = isinstance(called, (BuiltinFunctionType, type)) and called.__module__
        takes_collection = called_name(call) in ("update", "extend", "union", "join")
        if takes_collection or (is_builtin == "builtins" and called not in (print, str, repr)):
            yield from call.args


def _is_a_value(origin: ValueOrigin) -> bool:
    """Return whether an expression is never None."""
    line, node, _ = origin
    if isinstance(node, ast.Call):
        method, called = line.medium_method_name(node), line.evaluate(node.func)
        waits = method == "wait_for_message" and not node.args and not node.keywords
        is_made = isinstance(called, type) or called is len
        return waits or is_made or method in ("receive_all", "wait_for_message_from")
    return isinstance(node, _VALUES) or (isinstance(node, ast.Constant) and node.value is not None)


def _cause(origin: ValueOrigin) -> str:
    """Return a hint for an expression that has been None, or an empty text."""
    line, node, target = origin
    if not isinstance(node, ast.Call):
        return ""
    name, method = called_name(node), line.medium_method_name(node)
    if method in _RECEIVES:
        return _nothing_received(origin)
    if method == "wait_for_message":
        return "check whether it is None: wait_for_message() returns None when its timeout expires"
    why = f"{name}() in line {node.lineno} returns nothing"
    if method == "wait_for_next_round":
        return f"use wait_for_message(), which waits for a message and returns it: {why}"
    if function := definition_of(line.evaluate(node.func)):
        return f"return a value in {name}(): it returns nothing" if _is_silent(function) else ""
    is_own = any(
        function.name == name for function in find_nodes(ast.FunctionDef, line.source.tree)
    )
    if method in _MEDIUM_RETURNS_NOTHING or (name in _RETURN_NOTHING and not is_own):
        return f"leave out '{target} =': {why}" if target else f"do not use its result: {why}"
    return ""


def _nothing_received(origin: ValueOrigin) -> str:
    """Return a hint for a call of `receive` that has returned None."""
    line, node, target = origin
    branches: list[ast.If | ast.While] = [
        *find_nodes(ast.If, line.function),
        *find_nodes(ast.While, line.function),
    ]
    for test in (branch.test for branch in branches if branch.lineno <= line.line_number):
        kept = [assignment.value for assignment in find_nodes(ast.NamedExpr, test)]
        for call in find_nodes(ast.Call, test):
            is_lost = line.medium_method_name(call) in _RECEIVES and call not in (node, *kept)
            if is_lost and call.lineno <= node.lineno:
                return (
                    "call it once, and keep the message in a variable: each receive() removes a "
                    f"message from the inbox, including the call in line {call.lineno}"
                )
        if target and test.lineno >= node.lineno and _tests_for_none(test, target):
            return (
                f"use {target} only where it is not None: receive() in line {node.lineno} found no "
                f"message, and the test in line {test.lineno} lets that through"
            )
    return "check whether it is None: receive() returns None when no message has arrived"


def _tests_for_none(test: ast.expr, target: str) -> bool:
    name = re.escape(target)
    return bool(re.search(rf"^(not )?{name}$|\b{name} (is|is not|==|!=) None", ast.unparse(test)))


def _is_silent(function: ast.FunctionDef) -> bool:
    """Return whether a function never returns a value."""
    return not any(
        isinstance(node, (ast.Yield, ast.YieldFrom))
        or (isinstance(node, ast.Return) and node.value)
        for node in ast.walk(function)
    )


# -- empty lists


def hint_for_no_messages(line: FailingLine, error: BaseException) -> str:
    """Return a hint if a line has failed on a list that is empty as `receive_all` found nothing."""
    suspects = []
    for node in _needed_full(line, error):
        value = line.evaluate(node)
        if value is UNKNOWN or (type(value) in (list, set, dict, tuple) and not value):
            suspects.append(node)
    if len(suspects) != 1:
        return ""
    indices = [ast.unparse(node.slice) for node in line.nodes(ast.Subscript)]
    may_be_short = isinstance(error, IndexError) and indices not in (["0"], ["-1"])
    if may_be_short and line.evaluate(suspects[0]) is UNKNOWN:
        return ""
    lines = {_receiving_line(origin) for origin in line.origins(suspects[0])}
    if len(lines) != 1 or not (number := lines.pop()):
        return ""
    return (
        f"handle the case of no messages: receive_all() in line {number} found none, and it does "
        "not wait"
    )


def _needed_full(line: FailingLine, error: BaseException) -> list[ast.expr]:
    """Return the expressions of a line that cause this exception if they are empty."""
    calls = line.nodes(ast.Call)
    if isinstance(error, IndexError):
        return [node.value for node in line.nodes(ast.Subscript)]
    if isinstance(error, ZeroDivisionError):
        divisions = (ast.Div, ast.FloorDiv, ast.Mod)
        divisors = [node.right for node in line.nodes(ast.BinOp) if isinstance(node.op, divisions)]
        return [call.args[0] for call in calls if called_name(call) == "len" and call in divisors]
    is_empty = isinstance(error, ValueError) and "empty" in str(error)
    extremes = [call for call in calls if called_name(call) in ("max", "min")]
    return [call.args[0] for call in extremes if is_empty and len(call.args) == 1]


def _receiving_line(origin: ValueOrigin) -> int:
    """Return the line of the `receive_all` of whose messages an expression is the list, or 0."""
    line, node, target = origin
    if isinstance(node, (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)):
        loop, *inner = node.generators
        sources = [] if loop.ifs or inner else line.origins(loop.iter)
        node = sources[0].node if len(sources) == 1 else node
    taking = {f"{target}.{method}" for method in ("pop", "remove", "clear")}
    is_emptied = any(
        ast.unparse(call.func) in taking for call in find_nodes(ast.Call, line.function)
    )
    return node.lineno if line.medium_method_name(node) == "receive_all" and not is_emptied else 0
