"""A student's file that has the name of a module with a stand-in, such as ``queue.py``.

An import of that name gives what the file defines, and the rest from the stand-in. The file is
executed only when something of it is needed: often it is a forgotten experiment.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

from emulators.inspection.source import read_source, symbol_table_of


def _defined_in(path: Path) -> frozenset[str]:
    """Return the names that a file assigns or defines; none if it cannot be read."""
    try:
        symbols = symbol_table_of(read_source(path))
    except SyntaxError:
        return frozenset()
    return frozenset(one.get_name() for one in symbols.get_symbols() if one.is_assigned())


def merge_with_library(
    library: ModuleType, path: Path, load: Callable[[], ModuleType]
) -> ModuleType:
    """Return a module with the names of a file, which `load` executes, and those of a library."""
    names = _defined_in(path)

    def home(name: str) -> ModuleType:
        is_own = name in names or not (name.startswith("__") or hasattr(library, name))
        return load() if is_own else library

    class Joined(ModuleType):
        def __getattr__(self, name: str) -> Any:
            return getattr(home(name), name)

        def __setattr__(self, name: str, value: Any) -> None:
            setattr(home(name), name, value)

    joined = Joined(library.__name__)
    every = [*getattr(library, "__all__", vars(library)), *sorted(names)]
    vars(joined)["__all__"] = [name for name in every if not name.startswith("_")]
    return joined
