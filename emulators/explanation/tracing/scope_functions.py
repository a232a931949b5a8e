"""Stand-ins for `locals`, `vars` and `dir` in a traced program.

An instrumented function has one more local variable, which holds its hooks. A program that lists
its variables must not see it, or the traced run would differ from the run that it explains.
"""

from __future__ import annotations

import sys
from types import FrameType
from typing import Any

from emulators.inspection.frames import is_hook_variable


def _variables_of(frame: FrameType) -> Any:
    variables: Any = frame.f_locals
    if type(variables).__name__ == "FrameLocalsProxy":  # since 3.13, `locals` returns a copy of it
        variables = dict(variables)
    # Otherwise the program needs the very same dictionary, because it may write to it.
    if type(variables) is dict:
        for name in list(filter(is_hook_variable, variables)):
            del variables[name]
    return variables


# A call with arguments goes to Python's own function, which also words the error if they are wrong.


def _locals(*arguments: object, **keywords: object) -> Any:
    if arguments or keywords:
        return locals(*arguments, **keywords)
    return _variables_of(sys._getframe(1))


def _vars(*arguments: object, **keywords: object) -> Any:
    if arguments or keywords:
        return vars(*arguments, **keywords)
    return _variables_of(sys._getframe(1))


def _dir(*arguments: object, **keywords: object) -> list[str]:
    if arguments or keywords:
        return dir(*arguments, **keywords)
    return sorted(_variables_of(sys._getframe(1)))


SCOPE_FUNCTIONS = {"locals": _locals, "vars": _vars, "dir": _dir}
"""They replace the built-in names, so they also work under an alias and inside `eval`."""
