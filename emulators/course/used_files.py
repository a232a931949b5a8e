"""Dependencies of a result: the files that its process has imported, read or listed.

They are observed with an audit hook (PEP 578), since no reading of source code can find them all.
Kept grades, resumed sweeps, handouts and clusters rely on this one answer.

Python raises no event when a program only tests whether a file exists. So all of tests/lectures is
part of a grade's key, a sweep's worker wraps the functions that test for files, and a cluster's
worker is given the names of the files around a program.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import sys
from collections.abc import Callable, Iterable, Sequence
from functools import wraps
from importlib.util import source_from_cache
from pathlib import Path
from traceback import walk_stack
from typing import Any

from emulators.base.source_locations import is_library_file
from emulators.bootstrap.file_locations import PACKAGE_DIR

FileUse = tuple[str, str]
"""The absolute path of a file or folder, and the `path_fingerprint` that it had when it was used."""

_EVENTS = frozenset({"open", "os.listdir", "os.scandir"})
_WRITING = os.O_WRONLY | os.O_CREAT | os.O_TRUNC
_OF_THE_SYSTEM = ("/dev", "/etc", "/proc", "/sys", "/usr/lib", "/usr/share")
_TESTS_OF_EXISTENCE = (
    (os.path, ("exists", "isfile", "isdir")),
    (Path, ("exists", "is_file", "is_dir")),
)
_CACHE = "__pycache__"


def path_fingerprint(path: str | os.PathLike[str]) -> str:
    """Return a hash of a file's bytes, or of the names in a folder; an empty text for all else."""
    digest = hashlib.sha256()
    try:
        if os.path.isdir(path):
            digest.update(ascii(sorted(set(os.listdir(path)) - {_CACHE})).encode())
        elif os.path.isfile(path):
            with open(path, "rb") as file:
                while block := file.read(2**20):
                    digest.update(block)
        else:
            return ""
    except OSError:
        return ""
    return digest.hexdigest()[:16]


def changed_paths(
    uses: Iterable[FileUse], now: Callable[[str], str] = path_fingerprint
) -> list[str]:
    """Return the paths that are not as they were used, here and now."""
    return sorted({path for path, then in uses if now(path) != then})


class FileUseTracker:
    """The files that this process uses from now on, also those that it looks for in vain.

    Left out are Python, its packages, the framework, the `ignored` folders, what the process
    writes itself, and what code in the folder of a `submission` opens. The hook stays until the
    process ends, so this is for worker processes.
    """

    def __init__(self, ignored: Sequence[str] = (), submission: str = "") -> None:
        folders = (PACKAGE_DIR, *_OF_THE_SYSTEM, *ignored)
        self._ignored = tuple(
            os.path.join(spelled(folder), "")
            for folder in folders
            for spelled in (os.path.abspath, os.path.realpath)
        )
        self._submission = submission and os.path.realpath(submission) + os.sep
        self._fingerprints: dict[str, str | None] = {}  # None for what does not count

        def hook(event: str, arguments: tuple[Any, ...]) -> None:
            if event in _EVENTS and type(arguments[0]) is not int:
                self._note(event, arguments)

        sys.addaudithook(hook)

    def uses(self) -> list[FileUse]:
        """Return what has been used so far."""
        return [(path, then) for path, then in [*self._fingerprints.items()] if then is not None]

    def watch_existence(self) -> None:
        """Also note the paths that `os.path` and `pathlib` find missing; Python has no event."""
        for owner, names in _TESTS_OF_EXISTENCE:
            for name in names:
                setattr(owner, name, self._noting(getattr(owner, name)))

    def _noting(self, test: Callable[..., bool]) -> Callable[..., bool]:
        @wraps(test)
        def noting(path: Any, **options: Any) -> bool:
            if not (holds := test(path, **options)) and not os.path.lexists(path):
                self._note("open", (path, "r", os.O_RDONLY))
            return holds

        return noting

    def reset(self) -> None:
        """Begin again."""
        self._fingerprints.clear()

    def _note(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event != "open" and "importlib" in str(sys._getframe(2).f_globals.get("__name__")):
            return  # an import looks into every folder of the search path
        files = (frame.f_code.co_filename for frame, _ in walk_stack(sys._getframe(2)))
        if self._submission and any(file.startswith(self._submission) for file in files):
            return
        with contextlib.suppress(OSError, TypeError, ValueError):  # the call itself will say so
            path = str.__str__(os.path.abspath(os.fsdecode(arguments[0] or os.curdir)))
            if event == "open" and arguments[2] & _WRITING:
                self._fingerprints |= dict.fromkeys([path, os.path.dirname(path)])
                return
            path = source_from_cache(path) if path.endswith(".pyc") else path
            if path not in self._fingerprints:
                self._fingerprints[path] = None  # `path_fingerprint` opens it, too
                is_given = is_library_file(path) or (path + os.sep).startswith(self._ignored)
                self._fingerprints[path] = None if is_given else path_fingerprint(path)
