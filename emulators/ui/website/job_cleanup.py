"""Keeps jobs apart: one Python runs many programs, and none may notice the one before it.

The files of the previous job are put back. What a program has changed in Python itself cannot all
be undone, so that is only detected, and the page then gives the next program a new Python.
"""

from __future__ import annotations

import builtins
import importlib
import os
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from emulators.engine.inspection.source import clear_line_cache
from emulators.engine.simulation import watchdog

_MODULES_WITHOUT_SETTINGS = {
    "__future__", "abc", "array", "base64", "bisect", "cmath", "collections", "concurrent",
    "contextlib", "copy", "copyreg", "dataclasses", "datetime", "enum", "fractions", "functools",
    "graphlib", "hashlib", "heapq", "hmac", "io", "itertools", "json", "math", "numbers",
    "operator", "pdb", "pickle", "pprint", "queue", "random", "re", "sched", "secrets",
    "statistics", "string", "struct", "textwrap", "threading", "time", "traceback", "types",
    "typing", "uuid", "weakref", "zlib",
}  # fmt: skip
"""The standard modules that have no global settings, unlike `sys`, `logging` or `decimal`."""

_original_contents: dict[str, bytes | None] = {}
"""For the path of each file that a student has replaced, the course's content, or None."""
_last_modification_time = 0.0


def install_files(files: Mapping[str, str]) -> None:
    """Write a student's files, given by their paths, and restore those that are no longer given."""
    # Forget the student's earlier files that an ordinary import has loaded.
    student_paths = {os.path.abspath(path) for path in _original_contents}
    for name, module in list(sys.modules.items()):
        if name.startswith("exercises.") and getattr(module, "__file__", None) in student_paths:
            del sys.modules[name]

    for path in files:
        if path not in _original_contents:
            _original_contents[path] = _read_if_exists(Path(path))
    for path, original_content in _original_contents.items():
        content = files[path].encode(errors="replace") if path in files else original_content
        _write_or_remove(Path(path), content)
    clear_line_cache()
    importlib.invalidate_caches()
    watchdog.forget_endless_loops()


def _read_if_exists(file: Path) -> bytes | None:
    return file.read_bytes() if file.is_file() else None


def _write_or_remove(file: Path, content: bytes | None) -> None:
    """Give a file this content, or remove it for None.

    Caches recognize an edit by its time. So each write is dated at least a second after the last.
    """
    global _last_modification_time
    if content is None:
        file.unlink(missing_ok=True)
    elif content != _read_if_exists(file):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        _last_modification_time = max(_last_modification_time, file.stat().st_mtime) + 1
        os.utime(file, (_last_modification_time, _last_modification_time))


class ImportTracker:
    """Watches the modules that a program imports, because it shares them with all later ones."""

    def __init__(self) -> None:
        self._has_module_with_settings = False
        self._namespaces_by_id: dict[int, tuple[Any, dict[str, Any]]] = {}
        """Each module or class, with a copy of the attributes that it had when it was imported."""

    def add(self, name: str, parts: Sequence[str]) -> None:
        """Take note of ``from name import parts``, where each part may be a submodule."""
        package, _, _ = name.partition(".")
        if package in sys.stdlib_module_names and package not in _MODULES_WITHOUT_SETTINGS:
            self._has_module_with_settings = True
        if package == "exercises":  # Each run loads its own copy of these modules.
            return
        self._save_module(name)
        for part in parts:
            self._save_module(f"{name}.{part}")

    def _save_module(self, name: str) -> None:
        """Save the attributes of a module and of its classes, if it is a module not seen before."""
        module = sys.modules.get(name)
        if module is None or id(module) in self._namespaces_by_id:
            return
        classes = [value for value in vars(module).values() if isinstance(value, type)]
        for owner in (module, *classes):
            if id(owner) not in self._namespaces_by_id:
                self._namespaces_by_id[id(owner)] = (owner, dict(vars(owner)))

    @property
    def may_have_changed(self) -> bool:
        """Whether the program may have changed a module, so that a later one could notice."""
        if self._has_module_with_settings:
            return True
        return any(_has_changed(owner, saved) for owner, saved in self._namespaces_by_id.values())


def _has_changed(owner: Any, saved: dict[str, Any]) -> bool:
    """Return whether a program has added, removed or replaced an attribute of a module or class."""
    current = vars(owner)
    for name in current.keys() - saved.keys():
        is_python_cache = name.startswith("__") and not callable(current[name])
        # Importing a submodule adds it to its package, which is no change either.
        if not is_python_cache and f"{owner.__name__}.{name}" not in sys.modules:
            return True

    # The loader lends a module its own `eval` and `exec`, and takes them away again.
    if any(name not in vars(builtins) for name in saved.keys() - current.keys()):
        return True

    for name in saved.keys() & current.keys():
        is_module_cache = not isinstance(owner, type) and name.startswith("_")
        if not is_module_cache and current[name] is not saved[name]:
            return True
    return False
