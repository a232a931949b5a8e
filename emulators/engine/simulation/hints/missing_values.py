"""Hints for a value that is None or a list that is empty, based on where it came from.

Python does not say which expression of a line was None or empty. So both kinds of hint collect the
expressions that could have caused the error, go on only if a single suspect remains, and then trace
that suspect back to its origins.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from types import BuiltinFunctionType

from emulators.engine.inspection.attributes import UNKNOWN
from emulators.engine.inspection.syntax_trees import called_name, definition_of, find_nodes
from emulators.engine.simulation.hints.failing_line import FailingLine, ValueOrigin

_FUNCTIONS_RETURNING_NONE = frozenset(
    {
        "add",
        "append",
        "clear",
        "discard",
        "extend",
        "insert",
        "print",
        "remove",
        "reverse",
        "shuffle",
        "sort",
        "update",
    }
)
"""Python's functions and methods that are called for their effect, and return None."""
_MEDIUM_METHODS_RETURNING_NONE = ("send", "broadcast", "log", "cut")
_RECEIVE_METHODS = ("receive", "receive_from")
"""The methods of the medium that return None if no message has arrived."""
_NEVER_NONE_NODES = (
    ast.List,
    ast.Set,
    ast.Dict,
    ast.Tuple,
    ast.ListComp,
    ast.SetComp,
    ast.DictComp,
    ast.BinOp,
    ast.UnaryOp,
    ast.Compare,
    ast.JoinedStr,
)


def hint_for_none(line: FailingLine, text: str) -> str:
    """Return a hint for an error about None, or "" if it is not certain what was None.

    `text` is the message of the exception.
    """
    # Keyed by source text, so that an expression counts once however often the line repeats it.
    operands = {ast.unparse(node): node for node in _operands_failing_on_none(line, text)}
    certainly_none = []
    possibly_none = []
    for source, node in operands.items():
        value = line.evaluate(node)
        if value is None:
            certainly_none.append(source)
        elif value is UNKNOWN and not _is_never_none(ValueOrigin(line, node)):
            possibly_none.append(source)
    suspects = certainly_none or possibly_none
    if len(suspects) != 1:
        return ""
    suspect = suspects[0]

    origins = line.origins(operands[suspect])
    hints = {_hint_for_origin(origin) for origin in origins if not _is_never_none(origin)}
    # An origin without an explanation gives "". All origins need one, and it must be the same.
    if len(hints) == 1 and "" not in hints:
        return hints.pop()
    return f"find out why {suspect} is None here" if certainly_none else ""


def _operands_failing_on_none(line: FailingLine, error_text: str) -> list[ast.expr]:
    """Return the expressions of a line that would cause this error message if they were None."""
    if match := re.search(r"has no attribute '(\w+)'", error_text):
        return [node.value for node in line.nodes(ast.Attribute) if node.attr == match[1]]
    if re.search("subscriptable|item assignment", error_text):
        return [node.value for node in line.nodes(ast.Subscript)]
    if "indices" in error_text:  # as in "list indices must be integers"
        return [node.slice for node in line.nodes(ast.Subscript)]
    if "not callable" in error_text:
        return [node.func for node in line.nodes(ast.Call)]
    if "unpack" in error_text:
        return [node.value for node in line.nodes(ast.Assign)]
    if re.search("operand type|not supported between|concatenate", error_text):
        return list(_arithmetic_operands(line))
    # What remains are errors such as "is not iterable" and "has no len()".
    return [*line.loop_iterables, *_searched_containers(line), *_arguments_of_builtins(line)]


def _arithmetic_operands(line: FailingLine) -> Iterator[ast.expr]:
    """Yield the expressions that a line calculates with, or compares by size."""
    for node in line.nodes(ast.AST):
        match node:
            case ast.BinOp():
                yield node.left
                yield node.right
            case ast.AugAssign():
                yield node.target
                yield node.value
            case ast.Compare(ops=[ast.Lt() | ast.LtE() | ast.Gt() | ast.GtE(), *_]):
                yield node.left
                yield from node.comparators
            case ast.Call(func=ast.Name(id="max" | "min" | "sum" | "sorted")):
                yield from node.args


def _searched_containers(line: FailingLine) -> Iterator[ast.expr]:
    """Yield the expressions on the right of the operators ``in`` and ``not in`` in a line."""
    for comparison in line.nodes(ast.Compare):
        if isinstance(comparison.ops[-1], (ast.In, ast.NotIn)):
            yield comparison.comparators[-1]


def _arguments_of_builtins(line: FailingLine) -> Iterator[ast.expr]:
    """Yield the arguments that a line passes to built-ins which may reject None, such as `len`."""
    for call in line.nodes(ast.Call):
        callee = line.evaluate(call.func)
        is_builtin = (
            isinstance(callee, (BuiltinFunctionType, type)) and callee.__module__ == "builtins"
        )
        may_reject_none = is_builtin and callee not in (print, str, repr)  # these take any value
        takes_collection = called_name(call) in ("update", "extend", "union", "join")
        if may_reject_none or takes_collection:
            yield from call.args


def _is_never_none(origin: ValueOrigin) -> bool:
    """Return whether the form of an expression shows that its value cannot be None."""
    node = origin.node
    if isinstance(node, ast.Constant):
        return node.value is not None
    if not isinstance(node, ast.Call):
        return isinstance(node, _NEVER_NONE_NODES)

    callee = origin.line.evaluate(node.func)
    if isinstance(callee, type) or callee is len:
        return True
    method = origin.line.medium_method_name(node)
    if method == "wait_for_message":
        has_timeout = bool(node.args or node.keywords)
        return not has_timeout
    return method in ("receive_all", "wait_for_message_from")


def _hint_for_origin(origin: ValueOrigin) -> str:
    """Return a hint that explains why an expression has produced None, or ""."""
    line, call, target = origin  # `target` is the variable that gets the result, if any
    if not isinstance(call, ast.Call):
        return ""
    method = line.medium_method_name(call)
    if method in _RECEIVE_METHODS:
        return _hint_for_empty_receive(origin)
    if method == "wait_for_message":
        return "check whether it is None: wait_for_message() returns None when its timeout expires"

    name = called_name(call)
    reason = f"{name}() in line {call.lineno} returns nothing"
    if method == "wait_for_next_round":
        return f"use wait_for_message(), which waits for a message and returns it: {reason}"
    if definition := definition_of(line.evaluate(call.func)):
        if _can_return_value(definition):
            return ""
        return f"return a value in {name}(): it returns nothing"

    # A function of the student's may have the same name as one of Python's.
    student_names = {function.name for function in find_nodes(ast.FunctionDef, line.source.tree)}
    is_python_function = name in _FUNCTIONS_RETURNING_NONE and name not in student_names
    if is_python_function or method in _MEDIUM_METHODS_RETURNING_NONE:
        advice = f"leave out '{target} ='" if target else "do not use its result"
        return f"{advice}: {reason}"
    return ""


def _hint_for_empty_receive(origin: ValueOrigin) -> str:
    """Return a hint for a call of `receive` that has returned None.

    The student may have tried to prevent this with a condition before the failing line. If that
    condition has used up the message, or lets None through, the hint says so.
    """
    line, receive_call, target = origin
    branches: list[ast.If | ast.While] = [
        *find_nodes(ast.If, line.function),
        *find_nodes(ast.While, line.function),
    ]
    conditions = [branch.test for branch in branches if branch.lineno <= line.line_number]
    for condition in conditions:
        for call in _discarded_receives(line, condition):
            if call is not receive_call and call.lineno <= receive_call.lineno:
                return (
                    "call it once, and keep the message in a variable: each receive() removes a "
                    f"message from the inbox, including the call in line {call.lineno}"
                )
        follows_receive = condition.lineno >= receive_call.lineno
        may_test_result = target and follows_receive  # `target` is empty if nothing is assigned
        if may_test_result and _tests_for_none(condition, target):
            return (
                f"use {target} only where it is not None: receive() in line {receive_call.lineno} "
                f"found no message, and the test in line {condition.lineno} lets that through"
            )
    return "check whether it is None: receive() returns None when no message has arrived"


def _discarded_receives(line: FailingLine, condition: ast.expr) -> Iterator[ast.Call]:
    """Yield the calls of `receive` in a condition whose message is not kept with ``:=``."""
    assigned_values = [assignment.value for assignment in find_nodes(ast.NamedExpr, condition)]
    for call in find_nodes(ast.Call, condition):
        if line.medium_method_name(call) in _RECEIVE_METHODS and call not in assigned_values:
            yield call


def _tests_for_none(condition: ast.expr, variable: str) -> bool:
    """Return whether a condition tests the truth of a variable, or compares it with None."""
    source = ast.unparse(condition)
    if source in (variable, f"not {variable}"):
        return True
    return re.search(rf"\b{re.escape(variable)} (is|is not|==|!=) None", source) is not None


def _can_return_value(function: ast.FunctionDef) -> bool:
    """Return whether a function is a generator, or has a ``return`` with a value."""
    for node in ast.walk(function):
        if isinstance(node, (ast.Yield, ast.YieldFrom)):
            return True
        if isinstance(node, ast.Return) and node.value is not None:
            return True
    return False


# -- empty lists


def hint_for_no_messages(line: FailingLine, error: BaseException) -> str:
    """Return a hint if a line has failed because `receive_all` found no messages, or else ""."""
    suspects = []
    for node in _operands_failing_when_empty(line, error):
        value = line.evaluate(node)
        is_empty = type(value) in (list, set, dict, tuple) and not value
        if is_empty or value is UNKNOWN:
            suspects.append(node)
    if len(suspects) != 1:
        return ""
    suspect = suspects[0]

    if isinstance(error, IndexError) and line.evaluate(suspect) is UNKNOWN:
        # With any index but the first or the last, the list may be too short rather than empty.
        indices = [ast.unparse(subscript.slice) for subscript in line.nodes(ast.Subscript)]
        if indices not in (["0"], ["-1"]):
            return ""

    # All origins of the suspect have to lead to the same call of `receive_all`.
    line_numbers = {_line_of_receive_all(origin) for origin in line.origins(suspect)}
    if len(line_numbers) != 1 or None in line_numbers:
        return ""
    return (
        f"handle the case of no messages: receive_all() in line {line_numbers.pop()} found none, "
        "and it does not wait"
    )


def _operands_failing_when_empty(line: FailingLine, error: BaseException) -> list[ast.expr]:
    """Return the expressions of a line that would cause this exception if they were empty."""
    calls = line.nodes(ast.Call)
    if isinstance(error, IndexError):
        return [subscript.value for subscript in line.nodes(ast.Subscript)]
    if isinstance(error, ZeroDivisionError):  # as in `total / len(messages)`
        divisions = (ast.Div, ast.FloorDiv, ast.Mod)
        divisors = [node.right for node in line.nodes(ast.BinOp) if isinstance(node.op, divisions)]
        len_calls = [call for call in calls if called_name(call) == "len"]
        return [call.args[0] for call in len_calls if call in divisors]
    if isinstance(error, ValueError) and "empty" in str(error):  # as in `max(messages)`
        extrema = [call for call in calls if called_name(call) in ("max", "min")]
        return [call.args[0] for call in extrema if len(call.args) == 1]
    return []


def _line_of_receive_all(origin: ValueOrigin) -> int | None:
    """Return the line number of the call of `receive_all` that explains an empty value.

    The call is either the expression itself, or what its comprehension loops over. Return None if
    there is no such call, or if the value may be empty for another reason.
    """
    line, node, target = origin
    if isinstance(node, (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)):
        # A comprehension with one loop and no filter is empty only if its iterable is.
        loop = node.generators[0]
        if loop.ifs or len(node.generators) > 1:
            return None
        iterable_origins = line.origins(loop.iter)
        if len(iterable_origins) != 1:
            return None
        node = iterable_origins[0].node
    if line.medium_method_name(node) != "receive_all":
        return None

    removals = {f"{target}.{method}" for method in ("pop", "remove", "clear")}
    if any(ast.unparse(call.func) in removals for call in find_nodes(ast.Call, line.function)):
        return None  # the function may have emptied the list itself
    return node.lineno
