"""Replacements for `locals`, `vars` and `dir` in a traced program.

An instrumented function has an extra local variable, which holds its hooks. A program that lists
its variables must not see it, or the traced run would differ from the run that it explains.
"""

from __future__ import annotations

import sys
from types import FrameType
from typing import Any

from emulators.engine.inspection.frames import is_hook_variable


def _get_visible_variables(frame: FrameType) -> Any:
    """Return what `locals()` would return in a frame, without the tracer's variables."""
    variables: Any = frame.f_locals
    # `locals` returns a copy of a function's variables. In all other cases the program needs the
    # very same dictionary, because it may write to it.
    if type(variables).__name__ == "FrameLocalsProxy":
        variables = dict(variables)
    if type(variables) is dict:
        hook_variables = [name for name in variables if is_hook_variable(name)]
        for name in hook_variables:
            del variables[name]
    return variables


def _locals(*arguments: object, **keywords: object) -> Any:
    if arguments or keywords:
        return locals(*arguments, **keywords)  # raises Python's own TypeError
    return _get_visible_variables(sys._getframe(1))


def _vars(*arguments: object, **keywords: object) -> Any:
    if arguments or keywords:
        return vars(*arguments, **keywords)
    return _get_visible_variables(sys._getframe(1))


def _dir(*arguments: object, **keywords: object) -> list[str]:
    if arguments or keywords:
        return dir(*arguments, **keywords)
    return sorted(_get_visible_variables(sys._getframe(1)))


SCOPE_FUNCTIONS = {"locals": _locals, "vars": _vars, "dir": _dir}
"""These replace the built-in names, so they also work under an alias and inside `eval`."""
