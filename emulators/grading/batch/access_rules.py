"""Access rules for student code: which files it may use, and no network or other processes.

The rules are an audit hook (PEP 578): it cannot be taken away again, and it asks whose code is at
work. It stops what a student's file tries with ordinary Python; it is no wall against somebody who
attacks the interpreter itself. The system isolates the process where it can (system_walls.py).
"""

from __future__ import annotations

import contextlib
import dis
import importlib
import linecache
import mimetypes
import os
import sys
import sysconfig
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import pairwise, takewhile
from pathlib import Path
from threading import Timer
from traceback import walk_tb
from types import CodeType, FrameType
from typing import Any, NoReturn

from emulators.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER
from emulators.bootstrap.file_locations import PACKAGE_DIR, PROVIDED_COURSE_DIR
from emulators.course.catalog import current_course
from emulators.course.manifest import MANIFEST_NAME
from emulators.grading.batch.os_isolation import HIDDEN, package_folders
from emulators.stand_ins.threads import Thread

_NOWHERE = os.path.realpath(os.devnull)
_OF_THE_SYSTEM = ("/etc/localtime", "/etc/os-release", "/dev/urandom", os.devnull, sys.executable)
"""Files that tell nothing of any user, and that Python's library reads."""
_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND

SILENT = (
    *("os.chroot", "os.mkfifo", "os.mknod", "os.pidfd_open", "os.setns", "os.unshare"),
    *("_posixsubprocess.fork_exec", "subprocess._fork_exec"),
    *("_interpreters.create", "_xxsubinterpreters.create"),  # an event from 3.13 on without hooks
    *("_posixshmem.shm_open", "_remote_debugging.RemoteUnwinder"),
    *("readline.read_history_file", "readline.write_history_file", "readline.append_history_file"),
)
"""Their names, and those of the events that are raised in their place."""

_FORBIDDEN = (
    *("subprocess.", "socket.", "ctypes.", "os.exec", "os.posix_spawn", "os.spawn", "os.fork"),
    *("os.system", "os.kill", "os.startfile", "os.setxattr", "pty.", "signal."),
    *("gc.get_", "sys._current_", "sys.settrace", "sys.setprofile", "sys.addaudithook"),
    *("sys.monitoring.", "sys.remote_exec", "cpython."),  # an interpreter inside has no rules
    *("_thread.start_", "fcntl.", "resource.", "syslog.", "winreg.", "msvcrt.", "mmap."),
    *("_winapi.", "urllib.", "ftplib.", "smtplib.", "http.", "webbrowser.", "sqlite3."),
    *("code.__new__", "shutil.chown"),
    *SILENT,
)
"""Beginnings of the events that no exercise needs."""
_WHILE_IMPORTED = (
    ("ctypes.", "winreg.Connect", "winreg.Open", "winreg.Query") if sys.platform == "win32" else ()
)
"""Events that a library may raise while it is imported: on Windows that is how it finds the
console, the time zone or its own DLLs."""
_HARMLESS_IN_LIBRARIES = ("code.__new__", "msvcrt.get_osfhandle", "ctypes.get_last_error")
_FREQUENT = frozenset({"builtins.id", "object.__getattr__", "sys._getframe"})
"""Harmless events that the framework raises all the time; no rule is looked up for them."""
_THREAD, _TIMER = Thread.run.__code__, Timer.run.__code__
_IMPORTER = "<frozen importlib._bootstrap"
_SHOWING_SOURCE = linecache.updatecache.__code__.co_filename
_OF_PATHS = frozenset(
    {
        *("os.remove", "os.rename", "os.rmdir", "os.mkdir", "os.link", "os.symlink", "os.chmod"),
        *("os.chown", "os.truncate", "os.utime", "os.chdir"),
    }
)
_OF_FOLDERS = frozenset({"os.listdir", "os.scandir"})
"""What shutil, glob and others do ends in these; paths are texts here, and no objects of theirs."""


class Forbidden(PermissionError):
    """Raised when student code does something that is not allowed during grading."""


@dataclass
class Confinement:
    """Access rules for one submission: which files it may read and write, and no network.

    `offences` are what it tried, in words. What a library tries of its own accord is refused as
    well, since student code can steer a library; but it is no offence if the library does without.
    `hindrances` are the refusals after which a library has failed: that may be no fault of theirs.
    """

    student: Path
    scratch: Path
    offences: list[str] = field(default_factory=list)
    hindrances: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self._theirs = (_real(self.student), _real(self.scratch))
        python = [sysconfig.get_paths()[name] for name in ("stdlib", "platstdlib", "purelib")]
        framework = Path(PROVIDED_COURSE_DIR).resolve()
        holding = (*self._theirs, framework)  # a folder with these in it is more than packages
        python += [
            folder
            for folder in package_folders()
            if not any(Path(held).is_relative_to(folder) for held in holding)
        ]
        course = current_course()
        homes = [Path(home) for home in course.roots]
        data = [
            home / _top(files)
            for home in homes
            for known in course.valid_lectures()
            for files in known.data
        ]
        ours = [Path(PACKAGE_DIR), *(home / LECTURES_FOLDER for home in homes), *data]
        solutions = [
            path for known in course.valid_lectures() for path in course.spoiler_paths(known.number)
        ]
        trusted = _folders([*python, sys.prefix, sys.base_prefix, *ours])
        self._judges = _folders(home / SUITES_FOLDER for home in homes)
        self._ours = ("<frozen ", *trusted, *self._judges)
        self._secret = (*self._judges, *_folders([*solutions, *HIDDEN]))
        self._data_of_judges = tuple(
            path
            for path in _folders(data)
            if path.startswith(self._judges) and path not in self._judges
        )
        templates = [home / "exercises" for home in homes]
        self._readable = (
            *_folders([*python, sys.base_prefix, *ours, *templates, *self._theirs]),
            *_folders(["/usr/lib", "/usr/share/zoneinfo"]),  # on macOS a link
            *(
                os.path.realpath(home / MANIFEST_NAME) for home in homes
            ),  # the templates as they were given
            *map(_real, [*_OF_THE_SYSTEM, *mimetypes.knownfiles]),
        )
        self._searched = _folders(sys.path)  # imports need the names in them
        self._doubtful: list[tuple[Forbidden, FrameType, str]] = []
        self._callers: set[CodeType] = set()

    # -- the hook

    def begin(self) -> None:
        """Apply the rules to this process from now on, except for calls of the framework."""
        self._callers = {frame.f_code for frame in _frames(sys._getframe(1))}
        sys.addaudithook(self._hook)

    def settle(self) -> None:
        """Sort the refusals that libraries have met into offences, hindrances and neither.

        This lets go of objects of the student: call it in a thread in which their code may run.
        """
        doubtful, self._doubtful = self._doubtful, []
        for refusal, call, imported in doubtful:
            passed = [frame.f_code for frame, _ in walk_tb(refusal.__traceback__)]
            is_passed_on = not passed or any(map(self._is_theirs, passed))
            if is_passed_on:
                self.offences.append(str(refusal))
            package = str(call.f_globals.get("__name__")).partition(".")[0]
            is_their_call = is_passed_on and not imported and package in sys.stdlib_module_names
            if _has_raised(call) and not is_their_call:
                what = f"the import of {imported}" if imported else "a call of a library"
                self.hindrances.append(f"{what} failed in the sandbox: {refusal}")

    def _hook(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event in _FREQUENT or (judge := self._rule(event)) is None:
            return
        frames = [*_frames(sys._getframe(1))]
        stack = [frame.f_code for frame in frames]
        library = [*takewhile(lambda code: not self._is_theirs(code), stack)]
        if len(library) == len(stack) or _is_harmless(event, bool(library)):
            return
        imported = _module_of(library)
        if imported and event.startswith(_WHILE_IMPORTED):
            return
        arguments = tuple(map(_plain, arguments))
        if problem := judge(arguments):
            refusal = Forbidden(problem)
            if library and not self._is_asked_for(event, arguments, library, stack):
                self._doubtful.append((refusal, frames[len(library) - 1], imported))
            else:
                self.offences.append(problem)
            raise refusal

    def _rule(self, event: str) -> Callable[[tuple[Any, ...]], str] | None:
        if event == "open":
            return self._opening
        if event in _OF_PATHS:
            return lambda arguments: self._changing(event, arguments)
        if event in _OF_FOLDERS:
            return self._listing
        if event.startswith(_FORBIDDEN):
            return lambda arguments: f"it calls {event}, which is not allowed during grading"
        return None

    def _is_theirs(self, code: CodeType) -> bool:
        """Return whether a function is student code, or calls in a thread what that has chosen."""
        is_foreign = not code.co_filename.startswith(self._ours) and code not in self._callers
        return is_foreign or code is _THREAD or code is _TIMER

    def _is_asked_for(
        self, event: str, arguments: tuple[Any, ...], library: list[CodeType], stack: list[CodeType]
    ) -> bool:
        """Return whether a library goes for a path because student code has named it.

        That is so unless it shows the source of a running function, as a traceback does, or unless
        a module is being imported. But no import has a reason to go for a suite or a solution.
        """
        if event.startswith(_FORBIDDEN):
            return False
        if event == "open" and arguments[0] in [code.co_filename for code in stack]:
            return not any(code.co_filename == _SHOWING_SOURCE for code in library)
        paths = [os.path.join(_real(path), "") for path in _paths(arguments[:1])]
        is_import = any(code.co_filename.startswith(_IMPORTER) for code in library)
        return not is_import or any(path.startswith(self._secret) for path in paths)

    # -- the rules

    def _opening(self, arguments: tuple[Any, ...]) -> str:
        path, mode, flags = (*arguments, None, None, None)[:3]
        if not isinstance(path, (str, bytes)):
            return ""  # a file that is open already
        real = _real(path)
        writes = set(mode or "") & set("wax+") or (flags or 0) & _WRITING
        if writes and not self._is_scratch(real):
            return f"it opens {_shown(path)} for writing"
        if not self._is_readable(real) and real not in self._theirs:
            return f"it opens {_shown(path)}"
        return ""

    def _changing(self, event: str, arguments: tuple[Any, ...]) -> str:
        paths = _paths(arguments)
        if all(self._is_scratch(_real(path)) for path in paths):
            return ""
        return f"it calls {event} on {', '.join(map(_shown, paths))}"

    def _listing(self, arguments: tuple[Any, ...]) -> str:
        path = next(iter(_paths(arguments)), ".")
        real = _real(path) + os.sep
        is_open = self._is_readable(real) or real in self._searched
        return "" if is_open else f"it lists {_shown(path)}"

    def _is_readable(self, real: str) -> bool:
        """Return whether a submission may read a path: no suite, and no solution."""
        inside = os.path.join(real, "")
        if inside.startswith(self._secret):
            return inside.startswith(self._data_of_judges)
        return real.startswith(self._readable) or inside in self._readable

    def _is_scratch(self, real: str) -> bool:
        return real == _NOWHERE or f"{real}{os.sep}".startswith(_folders(self._theirs))


def _is_harmless(event: str, by_library: bool) -> bool:
    """Return whether an event of a forbidden kind reaches nothing outside the process."""
    return event == "socket.gethostname" or (event in _HARMLESS_IN_LIBRARIES and by_library)


def _module_of(library: list[CodeType]) -> str:
    """Return the name of the outermost module that these calls import, or an empty text."""
    for code, caller in reversed([*pairwise(library)]):
        if code.co_name == "<module>" and caller.co_filename.startswith(_IMPORTER):
            file = Path(code.co_filename)
            return file.parent.name if file.stem == "__init__" else file.stem
    return ""


def _has_raised(call: FrameType) -> bool:
    """Return whether a call that is over has ended with an exception."""
    last = dis.opname[call.f_code.co_code[call.f_lasti]]
    return not last.startswith(("RETURN", "YIELD", "RESUME"))


def _paths(arguments: tuple[Any, ...]) -> list[str | bytes]:
    return [argument for argument in arguments if isinstance(argument, (str, bytes))]


def _top(pattern: str) -> str:
    """Return the file that a pattern names, or the folder in which all its matches lie."""
    fixed = takewhile(lambda part: set(part).isdisjoint("*?["), pattern.split("/"))
    return "/".join(fixed) or pattern  # never the whole course


def _frames(frame: FrameType | None) -> Iterator[FrameType]:
    while frame is not None:
        yield frame
        frame = frame.f_back


def _folders(paths: Iterable[object]) -> tuple[str, ...]:
    """Return the prefixes of all paths in some folders, also with links resolved."""
    written = [str(path) for path in paths]
    return tuple(dict.fromkeys(f"{one}{os.sep}" for path in written for one in (path, _real(path))))


def _plain(value: Any) -> Any:
    """Convert an instance of a student's subclass of str or bytes to the original type."""
    if isinstance(value, str):
        return str.__str__(value)
    return bytes.__getitem__(value, slice(None)) if isinstance(value, bytes) else value


def _real(path: Any) -> str:
    return os.path.realpath(os.fsdecode(path))


def _shown(path: Any) -> str:
    return repr(os.fsdecode(path))[:200]


def close() -> None:
    """Disable functions of Python that a submission does not need and that could do harm."""
    for event in SILENT:
        name, _, function = event.partition(".")
        with contextlib.suppress(ImportError):
            for module in (name, os.name) if name == "os" else (name,):
                place = vars(importlib.import_module(module))
                if function in place:
                    place[function] = _refusing(event)


def _refusing(event: str) -> Any:
    def refused(*arguments: object, **named: object) -> NoReturn:
        sys.audit(event)
        raise PermissionError(f"{event} cannot be called while a submission is graded")

    return refused
