"""Handles a student's file that is named like a module with a stand-in, such as ``queue.py``.

Importing that name gives what the file defines, and everything else from the stand-in. The file is
executed only when one of its names is needed, because it is often a forgotten experiment.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

from emulators.engine.inspection.source import read_source, symbol_table_of


def _names_defined_in(path: Path) -> frozenset[str]:
    """Return the global names that a file defines, or an empty set if it has a syntax error."""
    try:
        symbols = symbol_table_of(read_source(path))
    except SyntaxError:
        return frozenset()
    return frozenset(symbol.get_name() for symbol in symbols.get_symbols() if symbol.is_assigned())


def merge_with_library(
    library: ModuleType, path: Path, load: Callable[[], ModuleType]
) -> ModuleType:
    """Return a module that has the names of both `library` and the student's file at `path`.

    The file's names take precedence. `load` returns the file's module, and is called only when one
    of its names is used.
    """
    names_in_file = _names_defined_in(path)

    def module_for(name: str) -> ModuleType:
        """Return the module that holds an attribute: the student's file or the library."""
        if name in names_in_file:
            return load()
        if name.startswith("__") or hasattr(library, name):
            return library
        return load()

    class Joined(ModuleType):
        def __getattr__(self, name: str) -> Any:
            return getattr(module_for(name), name)

        def __setattr__(self, name: str, value: Any) -> None:
            setattr(module_for(name), name, value)

    joined = Joined(library.__name__)
    library_names = getattr(library, "__all__", vars(library))
    all_names = [*library_names, *sorted(names_in_file)]
    vars(joined)["__all__"] = [name for name in all_names if not name.startswith("_")]
    return joined
