"""Leftovers of a program: one Python does many jobs, and none may notice the one before."""

from __future__ import annotations

import importlib
import linecache
import os
import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from types import ModuleType
from typing import Any

from emulators.Device import Device
from emulators.errors import is_framework_file, is_library_file
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.simulation import watchdog
from emulators.stdlib import loader

_originals: dict[str, bytes | None] = {}
"""By path, what the course has in place of a student's file; None if it has no such file."""


def put_files(files: Mapping[str, str]) -> None:
    """Let the course have some files of a student, and otherwise its own."""
    for path in files.keys() - _originals.keys():
        _originals[path] = _content(Path(path))
    for path, original in _originals.items():
        _put(Path(path), files[path].encode(errors="replace") if path in files else original)
    linecache.clearcache()
    importlib.invalidate_caches()
    watchdog.forget_loops()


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


@contextmanager
def tidied_up() -> Iterator[None]:
    """Context manager: undo at its end what a program has changed in Python itself."""
    known = set(sys.modules)
    with ExitStack() as undo:

        def keep(name: str) -> None:
            if name not in known and _is_of_library(module := sys.modules.get(name)):
                known.add(name)
                undo.callback(_restore, module, dict(vars(module)))

        undo.callback(_forget_programs, frozenset(known))
        undo.callback(os.chdir, os.getcwd())
        undo.callback(_restore_environment, dict(os.environ))
        undo.callback(sys.path.__setitem__, slice(None), [*sys.path])
        undo.callback(sys.setrecursionlimit, sys.getrecursionlimit())
        undo.callback(sys.settrace, sys.gettrace())
        undo.callback(sys.setprofile, sys.getprofile())
        undo.callback(setattr, loader, "on_import", None)
        libraries = filter(_is_of_library, [*sys.modules.values()])
        for owner in (Device, Medium, MessageStub, *libraries, sys.modules["builtins"]):
            undo.callback(_restore, owner, dict(vars(owner)))
        loader.on_import = keep
        yield


def _is_of_library(module: object) -> bool:
    return type(module) is ModuleType and is_library_file(vars(module).get("__file__") or "<")


def _restore(owner: Any, before: dict[str, Any]) -> None:
    """Give the public names of a module or a class their earlier values."""
    now = vars(owner)
    for name, value in before.items():
        if (name not in now or now[name] is not value) and _is_public(owner, name):
            setattr(owner, name, value)
    for name in now.keys() - before.keys():
        if _is_public(owner, name) and not isinstance(now[name], ModuleType):
            with suppress(AttributeError):
                delattr(owner, name)


def _is_public(owner: Any, name: str) -> bool:
    """Return False for what a module keeps for itself, such as its caches."""
    return isinstance(owner, type) or not name.startswith("_")


def _restore_environment(before: dict[str, str]) -> None:
    if os.environ != before:
        os.environ.clear()
        os.environ.update(before)


def _forget_programs(known: frozenset[str]) -> None:
    """Remove the files of a student that Python's own import has loaded."""
    theirs = {os.path.abspath(path) for path in _originals}
    for name in sys.modules.keys() - known:
        file = getattr(sys.modules[name], "__file__", None) or ""
        if (file in theirs or name.startswith("exercises.")) and not is_framework_file(file):
            del sys.modules[name]
