"""Stand-ins for debuggers, for runs in which nobody is there to answer a prompt.

A real debugger would read the end of its input, take that for "quit", and end the whole command.
The stand-ins return at once and note the line, so that a report can point at the forgotten call.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from types import ModuleType
from typing import Any

from emulators.base.errors import SourceLocation, location_of_frame

_PDB_FUNCTIONS = ("set_trace", "post_mortem", "pm")
_ENTRY_POINTS = {
    "pdb": _PDB_FUNCTIONS,
    "ipdb": (*_PDB_FUNCTIONS, "sset_trace"),
    "pdbp": _PDB_FUNCTIONS,
    "pudb": _PDB_FUNCTIONS,
    "web_pdb": _PDB_FUNCTIONS,
    "code": ("interact",),
    "IPython": ("embed",),
    "IPython.core.debugger": ("set_trace",),
}
"""For each module, the functions that open a prompt. A grader need not have it installed."""

_skipped: dict[SourceLocation, None] | None = None


@contextmanager
def skipping_debuggers() -> Iterator[dict[SourceLocation, None]]:
    """Skip calls to debuggers within the block. Yields an ordered set of the lines that call."""
    global _skipped
    outer = _skipped
    hook = sys.breakpointhook
    _skipped = {}
    sys.breakpointhook = skip
    try:
        yield _skipped
    finally:
        _skipped = outer
        sys.breakpointhook = hook


def is_unattended() -> bool:
    """Return whether nobody can answer a prompt, as in grading, in a search or in a window."""
    return _skipped is not None or isinstance(sys.stdin, io.StringIO)


class Skipped:
    """A replacement for a function that opens a prompt. Calling it only notes the calling line."""

    def __call__(self, *arguments: Any, **options: Any) -> None:
        """Note the line of the program from which the debugger was called."""
        if _skipped is not None and (place := location_of_frame(sys._getframe(1))):
            _skipped[place] = None


skip = Skipped()


class _Pdb:
    """A replacement for `pdb.Pdb`, as in ``pdb.Pdb().set_trace()``."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        pass

    set_trace = skip


def stand_in(name: str) -> ModuleType | None:
    """Return the replacement for a debugger's module, or None if the real module will do."""
    if name not in _ENTRY_POINTS or not is_unattended():
        return None

    def real_attribute(attribute: str) -> Any:
        # The import system asks for such names, and the real module may not be installed.
        if attribute.startswith("__"):
            raise AttributeError(attribute)
        return getattr(import_module(name), attribute)

    module = ModuleType(name)
    vars(module).update(dict.fromkeys(_ENTRY_POINTS[name], skip), __getattr__=real_attribute)
    if name == "pdb":
        vars(module)["Pdb"] = _Pdb
    return module
