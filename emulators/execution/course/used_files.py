"""Tracks the files that a result depends on: those that its process has imported, read or listed.

They are observed with an audit hook (PEP 578), because no analysis of source code can find them
all. Cached grades, resumed sweeps, handouts and clusters all rely on this.

Python raises no audit event when a program only tests whether a file exists. To make up for that,
all of tests/lectures is part of a grade's cache key, a sweep's worker wraps the functions that test
for files, and a cluster's worker is given the names of the files around a program.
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
from types import FrameType
from typing import Any

from emulators.support.base.clutter import is_clutter
from emulators.support.base.source_locations import is_library_file
from emulators.support.bootstrap.file_locations import PACKAGE_DIR

FileUse = tuple[str, str]
"""The absolute path of a file or folder, and its `path_fingerprint` at the time it was used."""

_FILE_EVENTS = frozenset({"open", "os.listdir", "os.scandir"})
_WRITE_FLAGS = os.O_WRONLY | os.O_CREAT | os.O_TRUNC
_SYSTEM_FOLDERS = ("/dev", "/etc", "/proc", "/sys", "/usr/lib", "/usr/share")


def path_fingerprint(path: str | os.PathLike[str]) -> str:
    """Hash a file's bytes or the names in a folder. Anything else gives an empty string."""
    try:
        if os.path.isdir(path):
            names = sorted(
                name for name in os.listdir(path) if name != "__pycache__" and not is_clutter(name)
            )
            digest = hashlib.sha256(ascii(names).encode())
        elif os.path.isfile(path):
            with open(path, "rb") as file:
                digest = hashlib.file_digest(file, "sha256")
        else:
            return ""
    except OSError:
        return ""
    return digest.hexdigest()[:16]


def changed_paths(
    uses: Iterable[FileUse], now: Callable[[str], str] = path_fingerprint
) -> list[str]:
    """Return the sorted paths that have changed since their use.

    `now` is the function that returns the current fingerprint of a path.
    """
    return sorted({path for path, fingerprint in uses if now(path) != fingerprint})


class FileUseTracker:
    """Records the files that this process uses from now on, including missing ones that it tries.

    It leaves out Python and its packages, the framework, the `ignored` folders, files that the
    process writes itself, and files opened by code in the `submission` folder. An audit hook cannot
    be removed, so use this only in worker processes.
    """

    def __init__(self, ignored: Sequence[str] = (), submission: str = "") -> None:
        # A folder can be reached both with and without resolving symbolic links.
        self._ignored_prefixes = tuple(
            os.path.join(spelling, "")
            for folder in (PACKAGE_DIR, *_SYSTEM_FOLDERS, *ignored)
            for spelling in (os.path.abspath(folder), os.path.realpath(folder))
        )
        self._submission_prefix = os.path.realpath(submission) + os.sep if submission else ""
        self._fingerprints: dict[str, str | None] = {}  # None marks a path that is left out.

        def audit_hook(event: str, arguments: tuple[Any, ...]) -> None:
            # An integer is a file descriptor, which has no path.
            if event in _FILE_EVENTS and type(arguments[0]) is not int:
                self._record_event(event, arguments)

        sys.addaudithook(audit_hook)

    def uses(self) -> list[FileUse]:
        """Return the paths that have been used so far, with their fingerprints."""
        snapshot = list(self._fingerprints.items())  # The hook may add entries at any time.
        return [(path, fingerprint) for path, fingerprint in snapshot if fingerprint is not None]

    def watch_existence(self) -> None:
        """Patch `os.path` and `pathlib` to also record the paths that they find to be missing."""
        for name in ("exists", "isfile", "isdir"):
            setattr(os.path, name, self._wrap_existence_test(getattr(os.path, name)))
        for name in ("exists", "is_file", "is_dir"):
            setattr(Path, name, self._wrap_existence_test(getattr(Path, name)))

    def _wrap_existence_test(self, test: Callable[..., bool]) -> Callable[..., bool]:
        """Wrap a function like `os.path.exists`, so that a missing path counts as a failed read."""

        @wraps(test)
        def recording_test(path: Any, **options: Any) -> bool:
            result = test(path, **options)
            if not result and not os.path.lexists(path):
                # These are the arguments of the audit event for opening the path to read it.
                self._record_event("open", (path, "r", os.O_RDONLY))
            return result

        return recording_test

    def _record_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        """Record the path of an audit event that opens a file or lists a folder.

        The first of the `arguments` is the path. For "open", the mode and the flags follow.
        """
        caller = sys._getframe(2)  # Frame 1 is the audit hook or the wrapped existence test.
        is_listing = event != "open"
        if is_listing and _is_searching_for_modules(caller):
            return
        if self._is_called_by_submission(caller):
            return
        with contextlib.suppress(OSError, TypeError, ValueError):  # The call itself will raise it.
            path = os.path.abspath(os.fsdecode(arguments[0] or os.curdir))
            path = str.__str__(path)  # Unlike `str(path)`, this never returns a subclass of str.
            if event == "open" and arguments[2] & _WRITE_FLAGS:
                # Output is not a dependency, and neither is the folder whose listing it changes.
                self._fingerprints[path] = None
                self._fingerprints[os.path.dirname(path)] = None
            else:
                self._record_read(path)

    def _is_called_by_submission(self, caller: FrameType) -> bool:
        if not self._submission_prefix:
            return False
        files = (frame.f_code.co_filename for frame, _ in walk_stack(caller))
        return any(file.startswith(self._submission_prefix) for file in files)

    def _record_read(self, path: str) -> None:
        """Store the fingerprint of a path on its first use, or None if the path is ignored.

        Reading a .pyc file counts as reading its source.
        """
        if path.endswith(".pyc"):
            path = source_from_cache(path)
        if path in self._fingerprints:
            return
        # Mark the path first, because `path_fingerprint` opens it and triggers the hook again.
        self._fingerprints[path] = None
        is_ignored = is_library_file(path) or (path + os.sep).startswith(self._ignored_prefixes)
        if not is_ignored:
            self._fingerprints[path] = path_fingerprint(path)


def _is_searching_for_modules(caller: FrameType) -> bool:
    """Return whether the code that lists a folder does so for an import.

    Python lists every folder on the search path, and the module `importing` lists all folders
    beside the suites. These listings are no dependencies of a result: only the modules that are
    then read are.
    """
    for frame, _ in walk_stack(caller):
        module = str(frame.f_globals.get("__name__"))
        if module != "os":  # `os.walk` lists folders on behalf of its caller.
            return "importlib" in module or module == "emulators.execution.course.importing"
    return False
