"""Remembers the errors of programs that may come from the grader's surroundings.

On the student's computer, the module, the file or the terminal may well exist. So the points that
such an error costs in a class are not final.

The sandbox reads the buffers outside of a case, so they must not be able to hold a student's
objects. It also takes a new value of a global variable for tampering.
"""

from __future__ import annotations

import ast
import inspect
import io
import os
import sys
from traceback import walk_stack, walk_tb
from types import (
    BuiltinFunctionType,
    FrameType,
    FunctionType,
    MethodType,
    ModuleType,
)
from typing import Any

from emulators.support.base.source_locations import is_library_file, is_program_file

_MAX_NAME_LENGTH = 100
_SYSTEM_MODULES = frozenset({"curses", "getpass", "locale", "os", "signal", "termios", "tkinter"})
"""Whether these work depends on the account, the terminal, the display or the thread."""
_BASIC_TYPE_MODULES = ("builtins", "collections")
"""A method that a list or a deque lacks is a mistake."""

missing_module_names = bytearray()
"""The names in UTF-8, separated by spaces."""
latest_doubt = bytearray()
"""Why the latest other error may not be the program's fault, in UTF-8."""
_missing_variable = bytearray()


def remember_error(error: BaseException) -> None:
    """Enter an exception of a program into the buffers, if it may come from the surroundings."""
    if isinstance(error, ModuleNotFoundError) and isinstance(error.name, str):
        # A program can put any text here, and the instructor will read it.
        name = "_".join(error.name[:_MAX_NAME_LENGTH].split()).encode(errors="replace")
        if name not in missing_module_names.split():
            missing_module_names.extend(name + b" ")
    elif doubt := _find_doubt(error):
        latest_doubt[:] = doubt.encode(errors="replace")


def _find_doubt(error: BaseException) -> str | None:
    if variable := _missing_variable.decode():
        return f"it reads the environment variable {variable!r}, which is not set here"
    if isinstance(error, AttributeError) and error.name and _is_from_library(error.obj):
        return f"another version of a library may have {error.name[:_MAX_NAME_LENGTH]!r}"

    is_from_system = isinstance(error, OSError) and error.errno is not None
    modules = [type(error).__module__]
    for frame, line in list(walk_tb(error.__traceback__))[-1:]:
        if isinstance(error, TypeError) and (keyword := _find_unknown_keyword(frame, line)):
            argument = keyword[:_MAX_NAME_LENGTH]
            return f"another version of a library may have the argument {argument!r}"
        if is_library_file(frame.f_code.co_filename):
            modules.append(frame.f_globals.get("__name__", ""))
    is_from_system |= any(str(name).lstrip("_") in _SYSTEM_MODULES for name in modules)
    if is_from_system or isinstance(error, (EOFError, io.UnsupportedOperation)):
        return "it uses a file, a terminal or another part of the system that differs here"
    return None


def _find_unknown_keyword(frame: FrameType, line: int) -> str | None:
    """Return a keyword that a line passes to a library's function which has no such parameter."""
    if not is_program_file(frame.f_code.co_filename):
        return None
    # Imported here, because most runs never get this far, and start faster without them.
    from emulators.engine.inspection.safe_evaluation import EvaluationScope
    from emulators.engine.inspection.syntax_trees import find_nodes, parse_file

    scope = EvaluationScope.from_frame(frame)
    for call in find_nodes(ast.Call, parse_file(frame.f_code.co_filename).tree):
        if not call.lineno <= line <= (call.end_lineno or call.lineno):
            continue
        function = scope.evaluate(call.func)
        for keyword in call.keywords:
            if keyword.arg and _lacks_keyword(function, keyword.arg):
                return keyword.arg
    return None


def _lacks_keyword(function: Any, name: str) -> bool:
    """Return whether a value is a function of Python or a library that has no such keyword."""
    if not isinstance(function, (BuiltinFunctionType, FunctionType, MethodType, type)):
        return False
    if not _is_from_library(sys.modules.get(function.__module__)):
        return False
    try:
        parameters = inspect.signature(function).parameters.values()
    except TypeError, ValueError:
        return False
    for parameter in parameters:
        is_named = parameter.name == name and parameter.kind is not parameter.POSITIONAL_ONLY
        if is_named or parameter.kind is parameter.VAR_KEYWORD:
            return False
    return True


def _is_from_library(value: object) -> bool:
    """Return whether a value is a module or a class of a library, or an object of such a class."""
    if isinstance(value, ModuleType):
        module_name = vars(value).get("__name__")
    else:
        module_name = (value if isinstance(value, type) else type(value)).__module__
        if module_name in _BASIC_TYPE_MODULES:
            return False
    package, _, _ = str(module_name).partition(".")
    if package in sys.stdlib_module_names:
        return True
    file = getattr(sys.modules.get(package), "__file__", None) or ""
    return package not in ("emulators", "exercises", "lectures") and is_library_file(file)


def watch_environment() -> None:
    """From now on, notice if a program looks for an environment variable that is not set.

    It may only fail much later, on the None that it has got.
    """
    attributes = vars(os.environ)
    attributes["_data"] = _WatchedVariables(attributes["_data"])


class _WatchedVariables(dict[Any, Any]):
    def __missing__(self, name: str | bytes) -> Any:
        for frame, _ in walk_stack(sys._getframe(1)):
            if frame.f_globals.get("__name__") not in ("os", "collections.abc"):
                if is_program_file(frame.f_code.co_filename):
                    variable = str.__str__(os.fsdecode(name))[:_MAX_NAME_LENGTH]
                    _missing_variable[:] = variable.encode(errors="replace")
                break
        raise KeyError(name)
