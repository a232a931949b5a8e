"""Stand-ins for debuggers, for runs in which nobody is there to answer a prompt.

A real debugger would read the end of its input, take that for "quit", and end the whole command.
The stand-ins return at once and note the line, so that a report can point at the forgotten call.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import cache, partial
from importlib import import_module
from types import CodeType, FrameType, ModuleType
from typing import Any

from emulators.engine.inspection.frames import walk_code
from emulators.support.base.source_locations import SourceLocation, location_of_frame

_skipped_locations: dict[SourceLocation, None] | None = None
"""The lines that have called a debugger, or None outside `skipping_debuggers`."""
around_prompt: list[Callable[[], AbstractContextManager[object]]] = []
"""Factories of context managers that are entered around each prompt of a debugger.

Code that changes the mode of the terminal adds a factory here, to restore the usual mode.
"""


@contextmanager
def skipping_debuggers() -> Iterator[dict[SourceLocation, None]]:
    """Skip all calls to debuggers within the block.

    Yields a dictionary whose keys are the source locations of the skipped calls, in order.
    """
    global _skipped_locations
    previous_locations = _skipped_locations
    previous_hook = sys.breakpointhook
    _skipped_locations = {}
    sys.breakpointhook = skip_debugger
    try:
        yield _skipped_locations
    finally:
        _skipped_locations = previous_locations
        sys.breakpointhook = previous_hook


def is_unattended() -> bool:
    """Return whether nobody can answer a prompt, as in grading, in a search or in a window."""
    return _skipped_locations is not None or isinstance(sys.stdin, io.StringIO)


class SkippedDebugger:
    """A replacement for a function that opens a prompt. Calling it only notes the calling line."""

    def __call__(self, *arguments: Any, **options: Any) -> None:
        """Note the line of the program from which the debugger was called."""
        if _skipped_locations is None:
            return
        location = location_of_frame(sys._getframe(1))
        if location is not None:
            _skipped_locations[location] = None


skip_debugger = SkippedDebugger()


class _Pdb:
    """A replacement for `pdb.Pdb`, as in ``pdb.Pdb().set_trace()``."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        pass

    set_trace = skip_debugger


_PDB_FUNCTIONS: dict[str, object] = {
    "set_trace": skip_debugger,
    "post_mortem": skip_debugger,
    "pm": skip_debugger,
}
_REPLACEMENTS: dict[str, dict[str, object]] = {
    "pdb": {**_PDB_FUNCTIONS, "Pdb": _Pdb},
    "ipdb": {**_PDB_FUNCTIONS, "sset_trace": skip_debugger},
    "pdbp": _PDB_FUNCTIONS,
    "pudb": _PDB_FUNCTIONS,
    "web_pdb": _PDB_FUNCTIONS,
    "code": {"interact": skip_debugger},
    "IPython": {"embed": skip_debugger},
    "IPython.core": {},
    "IPython.core.debugger": {"set_trace": skip_debugger, "Pdb": _Pdb},
}
"""For each module, the names that open a prompt. A grader need not have it installed."""


def may_call_debugger(code: CodeType) -> bool:
    """Return whether some code, or a function within it, uses the name of any debugger."""
    names = {name for nested_code in walk_code(code) for name in nested_code.co_names}
    return "breakpoint" in names or not names.isdisjoint(_REPLACEMENTS)


def is_debugger_at_work(frame: FrameType) -> bool:
    """Return whether a frame is a debugger's, which acts for the user and not for the program."""
    package, _, _ = str(frame.f_globals.get("__name__")).partition(".")
    return package in _REPLACEMENTS and not is_unattended()


def stand_in(name: str) -> ModuleType | None:
    """Return the replacement for a debugger's module, or None if the real module will do."""
    if name not in _REPLACEMENTS or not is_unattended():
        return None
    return _stand_in_module(name)


@cache  # a search compares modules by identity
def _stand_in_module(name: str) -> ModuleType:
    module = ModuleType(name)
    vars(module).update(_REPLACEMENTS[name], __getattr__=partial(_look_up_other_attribute, name))
    return module


def _look_up_other_attribute(name: str, attribute: str) -> Any:
    """Return an attribute that the stand-in for the module `name` does not replace.

    If the attribute names a submodule that has a stand-in, return that stand-in. Otherwise take the
    attribute from the real module, and raise `AttributeError` if that is not installed.
    """
    if attribute.startswith("__"):  # the import system asks for such names
        raise AttributeError(attribute)
    if f"{name}.{attribute}" in _REPLACEMENTS:
        return _stand_in_module(f"{name}.{attribute}")
    try:
        real_module = import_module(name)
    except ModuleNotFoundError as error:
        raise AttributeError(f"{name}.{attribute} is not available: {error}") from None
    return getattr(real_module, attribute)
