"""Hints for exceptions in a student's code: misspelt names, lost parentheses, unexpected None."""

from __future__ import annotations

import ast
import linecache
import os
import re
import sys
from pathlib import Path
from types import FrameType, ModuleType
from typing import Any

from emulators.errors import (
    describe,
    file_hiding_a_library,
    is_framework_file,
    is_library_file,
    location_of_error,
    missing_package,
)
from emulators.start.file_locations import PROJECT
from emulators.usage_error import closest_match


def hint_of(error: BaseException) -> str:
    """Return a hint what to try after an exception, or an empty text."""
    own: str = getattr(error, "hint", "")
    if own:
        return own
    if hidden := file_hiding_a_library(error):
        return f"rename {hidden}: Python has a module of that name"
    if "NoneType" in str(error) and (assigned := _assigned_nothing(error)):
        return assigned
    if isinstance(error, AttributeError) and error.obj is None:
        return "look whether it is None: receive() returns None when no message has arrived"
    if isinstance(error, TypeError) and "'module' object is not callable" in str(error):
        return "import the class, too: from emulators.MessageStub import MessageStub"
    if isinstance(error, TypeError) and "takes 0 positional arguments but 1 was" in str(error):
        return "write self as the first parameter of the method, as in: def run(self):"
    if package := missing_package(error):
        return package.partition("try: ")[2]
    if meant := _probably_meant(error):
        return meant
    name = error.filename if isinstance(error, FileNotFoundError) else None
    if isinstance(name, str) and not os.path.isabs(name) and Path(PROJECT, name).exists():
        return f"start the run in the folder of the project, where {name} is"
    return ""


_RETURN_NOTHING = frozenset(
    ("add", "append", "clear", "discard", "extend", "insert", "remove", "reverse", "sort", "update")
) | {"shuffle", "send", "wait_for_next_round", "log", "print"}
"""Methods that do something, and return None."""


def _assigned_nothing(error: BaseException) -> str:
    """Return a hint if the failing line uses the result of a call that returns nothing, or ""."""
    place, frame = location_of_error(error), _student_frame(error)
    if place is None or frame is None:
        return ""
    try:
        nodes = [*ast.walk(ast.parse("".join(linecache.getlines(frame.f_code.co_filename))))]
    except SyntaxError:
        return ""
    own = {node.name: _is_silent(node) for node in nodes if isinstance(node, ast.FunctionDef)}
    for node in nodes:
        if not isinstance(node, ast.Assign) or not isinstance(node.value, ast.Call):
            continue
        called, target = node.value.func, ast.unparse(node.targets[0])
        method = getattr(called, "attr", getattr(called, "id", ""))
        used = re.search(rf"(?<![\w.]){re.escape(target)}\b", place.source)
        if not used or not own.get(method, method in _RETURN_NOTHING):
            continue
        if _value_in(frame, target) is None:
            right = f"return a value in {method}()" if method in own else f"leave out '{target} ='"
            return (
                f"{right}: {target} became None in line {node.lineno}, as {method}() returns "
                "nothing"
            )
    return ""


def _is_silent(function: ast.FunctionDef) -> bool:
    """Return whether a function never returns a value."""
    inner = ast.walk(function)
    return not any(
        isinstance(node, (ast.Yield, ast.YieldFrom))
        or (isinstance(node, ast.Return) and node.value)
        for node in inner
    )


def _student_frame(error: BaseException) -> FrameType | None:
    """Return the innermost frame of the student's code in which an exception was raised."""
    found, traceback = None, error.__traceback__
    while traceback is not None:
        file = traceback.tb_frame.f_code.co_filename
        if not is_framework_file(file) and not is_library_file(file):
            found = traceback.tb_frame
        traceback = traceback.tb_next
    return found


def _value_in(frame: FrameType, target: str) -> Any:
    """Return the value of ``name`` or ``self.name`` in a frame; False where there is none."""
    first, *rest = target.split(".")
    value = frame.f_locals.get(first, frame.f_globals.get(first, False))
    for name in rest:
        value = getattr(value, "__dict__", {}).get(name, False)
    return value


_COUNTED_NOTHING = (
    r"empty (sequence|list|set|dict|iterable)|iterable argument is empty|index out of range|no mode"
    r"|requires at least one|division( or modulo)? by zero"
)
"""Like the other patterns here it is not compiled: most runs never need it."""


def hint_without_message(error: BaseException) -> str:
    """Return a hint for a device that fails before it has received any message."""
    place = location_of_error(error)
    on_purpose = place is not None and re.search(r"[/%]\s*0\b(?!\.)", place.source)
    if re.search(_COUNTED_NOTHING, describe(error)) and not on_purpose:
        return "wait for messages before you count them: none had arrived at this device"
    return ""


_OF_MEDIUM = ("send", "receive", "receive_all", "wait_for_next_round", "wait_for_message", "ids")
_USED_AS = r"'(method|function|builtin_function_or_method)'"
_NOT_CALLABLE = r"'(int|str|float|bool|list|set|dict|tuple|NoneType)' object is not call"


def _probably_meant(error: BaseException) -> str:
    """Return a hint for a misspelt name or a forgotten ``()``, or an empty text."""
    if isinstance(error, (AttributeError, NameError)) and error.name:
        return _meant_name(error, error.name)
    return _meant_value(error, describe(error)) if isinstance(error, TypeError) else ""


def _meant_name(error: AttributeError | NameError, name: str) -> str:
    """Return a hint for a name or an attribute that does not exist, or an empty text."""
    owner = getattr(error, "obj", None)
    if type(owner).__name__ in ("method", "function"):
        return f"call the method {getattr(owner, '__name__', '')} with (), to get its value"
    if name in _OF_MEDIUM and not isinstance(owner, ModuleType):
        return f"write self.medium.{name}"
    if name == "type" and hasattr(owner, "_destination"):
        return f"isinstance(message, {type(owner).__name__}) tells the class of a message"
    if isinstance(error, NameError) and hasattr(_last_frame(error).f_locals.get("self"), name):
        return f"write self.{name}"
    if other := _OTHER_CONTAINER.get((type(owner).__name__, name)):
        return other
    known = _names_in(error) if isinstance(error, NameError) else dir(owner)
    close = closest_match(name, (word for word in known if not word.startswith("_")), 0.7)
    if not close and hasattr(owner, "number_of_devices"):
        return f"assign it in __init__: self.{name} = …"
    return f"did you mean {close}?" if close else ""


def _meant_value(error: TypeError, text: str) -> str:
    """Return a hint for a value that is used as another kind of value, or an empty text."""
    if re.search(_NOT_CALLABLE, text):
        return "leave out the (): what stands before them is a value, not a method"
    if re.search(_USED_AS, text):
        return "call the method with (), to get its value"
    if "Medium.send() takes 2 positional arguments" in text:
        return "send one object: self.medium.send(YourMessage(self.index, destination, …))"
    return _parameters(error, text) or next(
        (hint for part, hint in _SAID.items() if part in text), ""
    )


_OTHER_CONTAINER = {
    ("set", "append"): "add(…) puts one value into a set, |= all values of another one",
    ("set", "extend"): "|= adds all values of another set",
    ("list", "add"): "append(…) adds a value to a list",
    ("dict", "append"): "write dictionary[key] = value",
    ("dict", "add"): "write dictionary[key] = value",
}
_SAID = {
    "'list' object cannot be interpreted as an integer": "a list needs no range(): for one in list",
    "MessageStub.__init__() takes": "write __init__ in the message, with what it carries",
    "can only concatenate str": 'put values into a text with f"… {value} …"',
    "Message' object is not subscriptable": "a message has fields: write message.name",
}


def _parameters(error: BaseException, text: str) -> str:
    """Return a hint with the parameters of a constructor that got wrong arguments, or ""."""
    called = re.search(r"(\w+)\.__init__\(\) (missing|takes|got)", text)
    frame = _student_frame(error)
    made = frame.f_globals.get(called[1]) if called and frame else None
    if called is None or made is None:
        return ""
    code = made.__init__.__code__
    if is_framework_file(code.co_filename):
        return ""
    return f"{called[1]} takes ({', '.join(code.co_varnames[1 : code.co_argcount])})"


def _names_in(error: BaseException) -> list[str]:
    """Return the names that the line could use in which an exception was raised."""
    frame = _last_frame(error)
    return [*frame.f_locals, *frame.f_globals, *frame.f_builtins]


def _last_frame(error: BaseException) -> Any:
    """Return the frame in which an exception was raised."""
    traceback = error.__traceback__
    while traceback is not None and traceback.tb_next is not None:
        traceback = traceback.tb_next
    return sys._getframe() if traceback is None else traceback.tb_frame
