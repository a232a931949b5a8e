"""Hints for exceptions in a student's code, based on the values in the line that has failed.

If those values do not show the cause, there is no hint: a wrong one is worse than none. So each
function here returns an empty string when it does not recognize the mistake.
"""

from __future__ import annotations

import ast
import builtins
import re
from traceback import walk_tb
from types import FunctionType, MethodType, ModuleType

from emulators.engine.inspection.attributes import (
    UNKNOWN,
    get_static_attribute,
    has_static_attribute,
)
from emulators.engine.inspection.syntax_trees import called_name, definition_of
from emulators.engine.simulation.hints.failing_line import FailingLine
from emulators.engine.simulation.hints.missing_values import hint_for_no_messages, hint_for_none
from emulators.engine.simulation.hints.unknown_names import (
    hint_for_attribute,
    hint_for_name,
    is_misspelt_constructor,
)
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import describe

_METHOD_WITHOUT_PARAMETERS = r"TypeError: \S*\.(\w+)\(\) takes 0 positional arguments but 1"
"""Python's error for a call of a method that lacks even `self`. The group is the method's name."""
_WRONG_ARGUMENTS = r"(\w+)\(\) (missing \d|takes (\d|from)|got (an unexp|multiple))"
"""Python's errors for arguments that do not fit. The first group is the function's name."""


def hint_from_code(error: BaseException) -> str:
    """Return a hint based on the student's line that led to an exception, or an empty string."""
    line = FailingLine.of(error)
    error_text = describe(error)
    if line is None:  # the framework has called a method, and the call itself has failed
        match = re.search(_METHOD_WITHOUT_PARAMETERS, error_text)
        if match is None:
            return ""
        method_name = match[1]
        return _hint_for_missing_self(method_name, parameters=[])

    raising_frame, _ = list(walk_tb(error.__traceback__))[-1]
    if raising_frame is line.frame:
        return _hint_for_error_in_line(line, error, error_text)
    return _hint_for_error_in_callee(line, error, error_text)


def _hint_for_error_in_line(line: FailingLine, error: BaseException, error_text: str) -> str:
    """Return a hint for an exception that the student's line has raised itself."""
    if "object is not iterable" in error_text and (hint := _hint_for_loop_over_message(line)):
        return hint
    if isinstance(error, (AttributeError, TypeError)) and "NoneType" in error_text:
        return hint_for_none(line, error_text)
    if isinstance(error, AttributeError):
        return hint_for_attribute(line, error)
    if isinstance(error, NameError):
        if isinstance(error, UnboundLocalError) or not error.name:
            return ""
        return hint_for_name(line, error.name)
    if isinstance(error, TypeError):
        return _hint_for_call(line, error_text) or _hint_for_wrong_type(line, error_text)
    return hint_for_no_messages(line, error) or _hint_for_list_index(line, error)


def _hint_for_error_in_callee(line: FailingLine, error: BaseException, error_text: str) -> str:
    """Return a hint for an exception from framework or library code that the line has called."""
    if isinstance(error, AttributeError) and isinstance(error.obj, MessageStub):
        return hint_for_attribute(line, error)
    if isinstance(error, TypeError):
        return _hint_for_medium_argument(line, error_text)
    return ""


def _hint_for_medium_argument(line: FailingLine, error_text: str) -> str:
    """Return a hint if the line passes an unusable first argument to a method of the medium."""
    for call in line.nodes(ast.Call):
        if not call.args:
            continue
        method = line.medium_method_name(call)
        argument = call.args[0]
        is_collection = isinstance(argument, (ast.List, ast.Set, ast.Tuple))
        takes_device_list = method.endswith("_from")  # such as `receive_from`
        got_single_index = "'int'" in error_text and not is_collection
        if takes_device_list and got_single_index:
            return f"write [{ast.unparse(argument)}]: {method} takes a list of devices"
        if method == "set_timer" and callable(line.evaluate(argument)):
            return "the delay comes first: set_timer(delay, function)"
    return ""


def _hint_for_loop_over_message(line: FailingLine) -> str:
    """Return a hint if the line loops over a single received message as if it were a list."""
    for iterable in line.loop_iterables:
        methods = {origin.line.medium_method_name(origin.node) for origin in line.origins(iterable)}
        # All origins of the value have to be calls of the same method.
        if methods in ({"receive"}, {"wait_for_message"}):
            return f"use receive_all() for a list: {methods.pop()}() returns one message at most"
    return ""


def _hint_for_list_index(line: FailingLine, error: BaseException) -> str:
    """Return a hint with the valid indices of a list, if the line uses one that is out of range."""
    if not isinstance(error, IndexError):
        return ""
    for subscript in line.nodes(ast.Subscript):
        items = line.evaluate(subscript.value)
        index = line.evaluate(subscript.slice)
        if type(items) is not list or type(index) is not int:
            continue
        if not -len(items) <= index < len(items):
            contents = f"has the indices 0 to {len(items) - 1}" if items else "is empty"
            return f"{ast.unparse(subscript.value)} {contents}, and the index is {index}"
    return ""


# -- calls


def _hint_for_call(line: FailingLine, error_text: str) -> str:
    """Return a hint if the line calls something that is not callable, or with wrong arguments."""
    wrong_arguments_match = re.search(_WRONG_ARGUMENTS, error_text)
    for call in line.nodes(ast.Call):
        callee = line.evaluate(call.func)
        # The value of a property may be unknown, because no code is run to find it.
        is_uncallable = _calls_property(line, call) if callee is UNKNOWN else not callable(callee)
        if is_uncallable and "object is not callable" in error_text:
            return _hint_for_uncallable(line, call, callee)
        if wrong_arguments_match:
            function_name = wrong_arguments_match[1]
            if hint := _hint_for_wrong_arguments(line, call, function_name, error_text):
                return hint
    return ""


def _calls_property(line: FailingLine, call: ast.Call) -> bool:
    """Return whether a call treats a property as a method, as in ``message.source()``."""
    if not isinstance(call.func, ast.Attribute):
        return False
    owner = line.evaluate(call.func.value)
    return isinstance(get_static_attribute(type(owner), call.func.attr), property)


def _hint_for_uncallable(line: FailingLine, call: ast.Call, callee: object) -> str:
    """Return a hint for a call of `callee`, which is a value that cannot be called."""
    if isinstance(callee, ModuleType):
        # Many modules contain a class or a function of the same name, as `random` does.
        short_name = callee.__name__.split(".")[-1]
        if hasattr(callee, short_name):
            return f"write: from {callee.__name__} import {short_name}"
        return ""

    name = called_name(call)
    if isinstance(call.func, ast.Attribute):
        owner = line.evaluate(call.func.value)
        if isinstance(get_static_attribute(type(owner), name), FunctionType):
            return f"rename the attribute {name}: it hides the method {name}"
    elif hasattr(builtins, name):
        return f"rename the variable {name}: it hides Python's function {name}"

    if not call.args:
        return f"leave out the (): {ast.unparse(call.func)} is a value, not a method"
    if isinstance(callee, (list, dict, tuple)) and len(call.args) == 1:
        return f"write {ast.unparse(call.func)}[{ast.unparse(call.args[0])}]"
    return ""


def _hint_for_wrong_arguments(
    line: FailingLine, call: ast.Call, function_name: str, error_text: str
) -> str:
    """Return a hint for arguments that the function `function_name` has rejected, or "".

    `call` is one of the calls in the failing line. There is no hint if it calls another function.
    """
    callee = line.evaluate(call.func)
    if function_name == "__init__" and isinstance(callee, type):
        return _hint_for_constructor(callee, error_text)
    if function_name != called_name(call):
        return ""
    if function_name == "__init__":  # an explicit call of the constructor of a base class
        passes_self = any(ast.unparse(argument) == "self" for argument in call.args)
        if passes_self and ast.unparse(call.func).startswith("super("):
            return "leave out self: super().__init__(…) passes it"
        if "MessageStub.__init__() takes" in error_text:
            return "pass on only sender and destination, and store the rest: self.name = name"
    if line.medium_method_name(call) in ("send", "broadcast") and len(call.args) > 1:
        example = f"self.medium.{function_name}(YourMessage(self.index, destination, …))"
        return f"send one object: {example}"
    if isinstance(callee, MethodType):
        return _hint_for_method_arguments(call, callee)
    return ""


def _hint_for_method_arguments(call: ast.Call, method: MethodType) -> str:
    """Return a hint for a call of a student's method with arguments that do not fit."""
    definition = definition_of(method)
    if definition is None:
        return ""
    name = called_name(call)
    parameters = [parameter.arg for parameter in definition.args.args]

    # Python passes the object as an extra first argument. So a call that spells out as many
    # arguments as there are parameters passes one too many.
    if len(call.args) == len(parameters):
        if not parameters or parameters[0] != "self":
            return _hint_for_missing_self(name, parameters)
        if ast.unparse(call.args[0]) == "self":
            return f"leave out the argument self: {ast.unparse(call.func)}(…) passes it"
    return f"{name} takes ({', '.join(parameters[1:])})"


def _hint_for_missing_self(method_name: str, parameters: list[str]) -> str:
    """Return a hint that shows a method's signature with `self` before its `parameters`."""
    signature = f"{method_name}({', '.join(['self', *parameters])})"
    return f"write self as the first parameter of the method, as in: def {signature}:"


def _hint_for_constructor(cls: type, error_text: str) -> str:
    """Return a hint on the parameters of a class, if its constructor has rejected a call."""
    constructor = get_static_attribute(cls, "__init__")
    qualified_name = getattr(constructor, "__qualname__", "")
    if f"{qualified_name}()" not in error_text:
        return ""  # the error is about the constructor of another class
    if definition := definition_of(constructor):
        after_self = definition.args.args[1:]
        parameters = ", ".join(parameter.arg for parameter in after_self)
        return f"{cls.__name__} takes ({parameters})"
    if constructor is not MessageStub.__init__:
        return ""

    # This is a message class without a constructor of its own.
    for name in vars(cls):
        if is_misspelt_constructor(name):
            return f"{cls.__name__}.{name}: did you mean __init__?"
    if "missing" in error_text:  # too few arguments
        return f"{cls.__name__} takes (sender, destination)"
    return "write __init__ in the message, with what it carries"


# -- values


def _hint_for_wrong_type(line: FailingLine, error_text: str) -> str:
    """Return a hint for a `TypeError` about a value that is used as if it had another type."""
    if "not subscriptable" in error_text:
        return _hint_for_subscript(line)
    if re.search(r"'(method|function|builtin_function_or_method)'", error_text):
        return "call the method with () to get its value"
    if "'list' object cannot be interpreted as an integer" in error_text:
        if any(called_name(call) == "range" for call in line.nodes(ast.Call)):
            return "a list needs no range(): for value in values; or range(len(values))"
        return ""
    if "'int' object is not iterable" in error_text:
        return _hint_for_loop_over_number(line)
    if "unhashable type: 'set'" in error_text and _adds_set_to_set(line):
        return "add(…) adds one value to a set, and |= adds all values of another set"
    if "can only concatenate str" in error_text:
        return 'put values into a string with f"… {value} …"'
    return ""


def _hint_for_subscript(line: FailingLine) -> str:
    """Return a hint if the line puts square brackets after a message or a method."""
    for subscript in line.nodes(ast.Subscript):
        value = line.evaluate(subscript.value)
        if isinstance(value, MessageStub) and not has_static_attribute(value, "__getitem__"):
            return "a message has fields: write message.name"
        if isinstance(value, MethodType):
            return f"call the method with (): {ast.unparse(subscript.value)}(…)"
    return ""


def _hint_for_loop_over_number(line: FailingLine) -> str:
    """Return a hint if the line loops over an integer instead of a range."""
    for iterable in line.loop_iterables:
        if isinstance(line.evaluate(iterable), int):
            expression = ast.unparse(iterable)
            return f"{expression} is a number: range({expression}) counts up to it"
    return ""


def _adds_set_to_set(line: FailingLine) -> bool:
    """Return whether the line has a call ``a.add(b)`` in which both `a` and `b` are sets."""
    for call in line.nodes(ast.Call):
        match call:
            case ast.Call(func=ast.Attribute(value=container, attr="add"), args=[element]):
                if type(line.evaluate(container)) is set and type(line.evaluate(element)) is set:
                    return True
    return False
