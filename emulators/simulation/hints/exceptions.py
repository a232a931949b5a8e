"""Hints for exceptions in a student's code. Each rests on the values in the line that has failed.

Where these do not show the cause, there is no hint: a wrong one is worse than none.
"""

from __future__ import annotations

import ast
import builtins
import re
from traceback import walk_tb
from types import FunctionType, MethodType, ModuleType

from emulators.base.errors import describe
from emulators.inspection.attributes import UNKNOWN, get_static_attribute, has_static_attribute
from emulators.inspection.syntax_trees import called_name, definition_of
from emulators.MessageStub import MessageStub
from emulators.simulation.hints.failing_line import FailingLine
from emulators.simulation.hints.missing_values import hint_for_no_messages, hint_for_none
from emulators.simulation.hints.unknown_names import (
    hint_for_attribute,
    hint_for_name,
    is_misspelt_constructor,
)

_SELF_FIRST = "write self as the first parameter of the method, as in: def {}(self{}):"


def hint_from_code(error: BaseException) -> str:
    """Return a hint from the line in which an exception was raised, or an empty text."""
    line, text = FailingLine.of(error), describe(error)
    if line is None:  # the framework has called a method
        called = re.search(r"TypeError: \S*\.(\w+)\(\) takes 0 positional arguments but 1", text)
        return _SELF_FIRST.format(called[1], "") if called else ""
    *_, (innermost, _) = walk_tb(error.__traceback__)
    if innermost is not line.frame:
        if isinstance(error, AttributeError) and isinstance(error.obj, MessageStub):
            return hint_for_attribute(line, error)
        return _of_arguments_of_medium(line, text) if isinstance(error, TypeError) else ""
    if "object is not iterable" in text and (hint := _of_loop_over_one_message(line)):
        return hint
    if isinstance(error, (AttributeError, TypeError)) and "NoneType" in text:
        return hint_for_none(line, text)
    return _of_kind(line, error, text)


def _of_kind(line: FailingLine, error: BaseException, text: str) -> str:
    """Return the hint for an exception that a line has raised itself, by its class."""
    if isinstance(error, AttributeError):
        return hint_for_attribute(line, error)
    if isinstance(error, NameError):
        is_local = isinstance(error, UnboundLocalError)
        return hint_for_name(line, error.name) if error.name and not is_local else ""
    if isinstance(error, TypeError):
        return _of_call(line, text) or _of_value(line, text)
    return hint_for_no_messages(line, error) or _of_index(line, error)


def _of_arguments_of_medium(line: FailingLine, text: str) -> str:
    """Return a hint for an argument that a method of the medium cannot use."""
    for call in line.nodes(ast.Call):
        method = line.medium_method_name(call)
        first = call.args[0] if call.args else None
        is_one = "'int'" in text and not isinstance(first, (ast.List, ast.Set, ast.Tuple))
        if first is not None and method.endswith("_from") and is_one:
            return f"write [{ast.unparse(first)}]: {method} takes a list of devices"
        if first is not None and method == "set_timer" and callable(line.evaluate(first)):
            return "the delay comes first: set_timer(delay, function)"
    return ""


def _of_loop_over_one_message(line: FailingLine) -> str:
    """Return a hint for a loop that goes through what `receive` has returned."""
    for node in line.loop_iterables:
        methods = {origin.line.medium_method_name(origin.node) for origin in line.origins(node)}
        if methods in ({"receive"}, {"wait_for_message"}):
            return f"use receive_all() for a list: {methods.pop()}() returns one message at most"
    return ""


def _of_index(line: FailingLine, error: BaseException) -> str:
    """Return a hint with the indices that a list has, if a line has asked for another one."""
    for node in line.nodes(ast.Subscript) if isinstance(error, IndexError) else ():
        values, index = line.evaluate(node.value), line.evaluate(node.slice)
        if type(values) is list and type(index) is int and not -len(values) <= index < len(values):
            holds = f"has the indices 0 to {len(values) - 1}" if values else "is empty"
            return f"{ast.unparse(node.value)} {holds}, and the index is {index}"
    return ""


# -- calls


def _of_call(line: FailingLine, text: str) -> str:
    """Return a hint for a call of what is no function, or with arguments that do not fit."""
    refused = re.search(r"(\w+)\(\) (missing \d|takes (\d|from)|got (an unexp|multiple))", text)
    for call in line.nodes(ast.Call):
        called = line.evaluate(call.func)
        is_value = _is_property(line, call) if called is UNKNOWN else not callable(called)
        if is_value and "object is not callable" in text:
            return _not_callable(line, call, called)
        if refused and (hint := _wrong_arguments(line, call, refused[1], text)):
            return hint
    return ""


def _is_property(line: FailingLine, call: ast.Call) -> bool:
    owner = line.evaluate(call.func.value) if isinstance(call.func, ast.Attribute) else UNKNOWN
    return isinstance(get_static_attribute(type(owner), called_name(call)), property)


def _not_callable(line: FailingLine, call: ast.Call, value: object) -> str:
    name = called_name(call)
    if isinstance(value, ModuleType):
        inner = value.__name__.rpartition(".")[2]
        return f"write: from {value.__name__} import {inner}" if hasattr(value, inner) else ""
    if isinstance(call.func, ast.Attribute):
        hidden = get_static_attribute(type(line.evaluate(call.func.value)), name)
        if isinstance(hidden, FunctionType):
            return f"rename the attribute {name}: it hides the method {name}"
    elif hasattr(builtins, name):
        return f"rename the variable {name}: it hides Python's function {name}"
    if not call.args:
        return f"leave out the (): {ast.unparse(call.func)} is a value, not a method"
    is_indexed = isinstance(value, (list, dict, tuple)) and len(call.args) == 1
    return f"write {ast.unparse(call.func)}[{ast.unparse(call.args[0])}]" if is_indexed else ""


def _wrong_arguments(line: FailingLine, call: ast.Call, refusing: str, text: str) -> str:
    """Return a hint if this is the call whose arguments the function `refusing` does not take."""
    called = line.evaluate(call.func)
    if refusing == "__init__" and isinstance(called, type):
        return _of_constructor(called, text)
    if refusing != called_name(call):
        return ""
    if refusing == "__init__":
        passes_self = any(ast.unparse(argument) == "self" for argument in call.args)
        if passes_self and ast.unparse(call.func).startswith("super("):
            return "leave out self: super().__init__(…) passes it"
        if "MessageStub.__init__() takes" in text:
            return "pass on only sender and destination, and store the rest: self.name = name"
    if line.medium_method_name(call) in ("send", "broadcast") and len(call.args) > 1:
        return f"send one object: self.medium.{refusing}(YourMessage(self.index, destination, …))"
    method = definition_of(called) if isinstance(called, MethodType) else None
    if method is None:
        return ""
    names = [argument.arg for argument in method.args.args]
    if names[:1] != ["self"] and len(call.args) == len(names):
        return _SELF_FIRST.format(refusing, "".join(f", {name}" for name in names))
    if call.args and ast.unparse(call.args[0]) == "self" and len(call.args) == len(names):
        return f"leave out the argument self: {ast.unparse(call.func)}(…) passes it"
    return f"{refusing} takes ({', '.join(names[1:])})"


def _of_constructor(kind: type, text: str) -> str:
    """Return a hint with the parameters of a class, if its constructor has refused a call."""
    constructor = get_static_attribute(kind, "__init__")
    if f"{getattr(constructor, '__qualname__', '')}()" not in text:
        return ""
    if definition := definition_of(constructor):
        parameters = ", ".join(argument.arg for argument in definition.args.args[1:])
        return f"{kind.__name__} takes ({parameters})"
    if constructor is not MessageStub.__init__:
        return ""
    for name in vars(kind):
        if is_misspelt_constructor(name):
            return f"{kind.__name__}.{name}: did you mean __init__?"
    if "missing" in text:
        return f"{kind.__name__} takes (sender, destination)"
    return "write __init__ in the message, with what it carries"


# -- values


def _of_value(line: FailingLine, text: str) -> str:
    """Return a hint for a value that is used as another kind of value."""
    if "not subscriptable" in text:
        return _not_subscriptable(line)
    if re.search(r"'(method|function|builtin_function_or_method)'", text):
        return "call the method with () to get its value"
    if "'list' object cannot be interpreted as an integer" in text:
        is_ranged = any(called_name(call) == "range" for call in line.nodes(ast.Call))
        return "a list needs no range(): for value in values; or range(len(values))" * is_ranged
    if "'int' object is not iterable" in text:
        numbers = [
            ast.unparse(node)
            for node in line.loop_iterables
            if isinstance(line.evaluate(node), int)
        ]
        return f"{numbers[0]} is a number: range({numbers[0]}) counts up to it" if numbers else ""
    if "unhashable type: 'set'" in text and any(
        isinstance(call.func, ast.Attribute)
        and call.func.attr == "add"
        and [type(line.evaluate(node)) for node in (call.func.value, *call.args)] == [set, set]
        for call in line.nodes(ast.Call)
    ):
        return "add(…) adds one value to a set, and |= adds all values of another set"
    return 'put values into a string with f"… {value} …"' * ("can only concatenate str" in text)


def _not_subscriptable(line: FailingLine) -> str:
    for node in line.nodes(ast.Subscript):
        value = line.evaluate(node.value)
        if isinstance(value, MessageStub) and not has_static_attribute(value, "__getitem__"):
            return "a message has fields: write message.name"
        if isinstance(value, MethodType):
            return f"call the method with (): {ast.unparse(node.value)}(…)"
    return ""
