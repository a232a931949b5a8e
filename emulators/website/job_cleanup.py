"""Cleans up after a job: one Python runs many programs, and none may notice the one before.

Its files are put back. What it has changed in Python itself cannot all be undone, so that is only
noticed, and the page gives the next program a new Python.
"""

from __future__ import annotations

import builtins
import importlib
import os
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from emulators.inspection.source import clear_line_cache
from emulators.simulation import watchdog

_PLAIN = {
    *("__future__", "abc", "array", "base64", "bisect", "cmath", "collections", "concurrent"),
    *("contextlib", "copy", "copyreg", "dataclasses", "datetime", "enum", "fractions", "functools"),
    *("graphlib", "hashlib", "heapq", "hmac", "io", "itertools", "json", "math", "numbers"),
    *("operator", "pdb", "pickle", "pprint", "queue", "random", "re", "sched", "secrets"),
    *("statistics", "string", "struct", "textwrap", "threading", "time", "traceback", "types"),
    *("typing", "uuid", "weakref", "zlib"),
}
"""Modules of the library that have no settings, as `sys`, `logging` and `decimal` have."""
_originals: dict[str, bytes | None] = {}
"""By path, what the course has in place of a student's file; None if it has no such file."""


def put_files(files: Mapping[str, str]) -> None:
    """Let the course have some files of a student, and otherwise its own."""
    _forget_programs()
    for path in files.keys() - _originals.keys():
        _originals[path] = _content(Path(path))
    for path, original in _originals.items():
        _put(Path(path), files[path].encode(errors="replace") if path in files else original)
    clear_line_cache()
    importlib.invalidate_caches()
    watchdog.forget_endless_loops()


def _content(file: Path) -> bytes | None:
    return file.read_bytes() if file.is_file() else None


_last_change = 0.0


def _put(file: Path, content: bytes | None) -> None:
    """Write or remove a file. Caches know an edit by its time, so no two are in one second."""
    global _last_change
    if content is None:
        file.unlink(missing_ok=True)
    elif content != _content(file):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        _last_change = max(_last_change, file.stat().st_mtime) + 1
        os.utime(file, (_last_change, _last_change))


def _forget_programs() -> None:
    """Remove the files of a student that Python's own import has loaded."""
    theirs = {os.path.abspath(path) for path in _originals}
    for name, module in [*sys.modules.items()]:
        if name.startswith("exercises.") and getattr(module, "__file__", None) in theirs:
            del sys.modules[name]


class Imports:
    """What a program has imported, and shares with all later ones."""

    def __init__(self) -> None:
        self._has_settings = False
        self._before: dict[int, tuple[Any, dict[str, Any]]] = {}

    def add(self, name: str, parts: Sequence[str]) -> None:
        """Remember a module and its classes as they are, and those of its `parts` that are some."""
        package = name.partition(".")[0]
        self._has_settings |= package in sys.stdlib_module_names and package not in _PLAIN
        if package == "exercises":  # each run has its own
            return
        for imported in (name, *(f"{name}.{part}" for part in parts)):
            module = sys.modules.get(imported)
            if module is not None and id(module) not in self._before:
                classes = [value for value in vars(module).values() if isinstance(value, type)]
                for owner in (module, *classes):
                    self._before.setdefault(id(owner), (owner, dict(vars(owner))))

    @property
    def may_have_changed(self) -> bool:
        """Whether a later program might notice this one."""
        return self._has_settings or any(_differs(*pair) for pair in self._before.values())


def _differs(owner: Any, before: dict[str, Any]) -> bool:
    """Return whether a module or a class has other attributes, beside what Python keeps there."""
    now = vars(owner)
    changed = {name for name in now.keys() & before.keys() if now[name] is not before[name]}
    added = {name for name in now.keys() - before.keys() if not _is_pythons(owner, name)}
    removed = before.keys() - now.keys() - vars(builtins).keys()  # a loader lends `eval` and `exec`
    if not isinstance(owner, type):  # a module keeps its caches under private names
        changed = {name for name in changed if not name.startswith("_")}
    return bool(changed or added or removed)


def _is_pythons(owner: Any, name: str) -> bool:
    """Return whether a new attribute is a cache of Python, or a module of a package."""
    is_cache = name.startswith("__") and not callable(vars(owner)[name])
    return is_cache or f"{owner.__name__}.{name}" in sys.modules
