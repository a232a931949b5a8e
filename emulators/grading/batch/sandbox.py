"""Sandbox for student code: limits of the system, and rules for files, network and processes.

The rules are an audit hook (PEP 578): it cannot be taken away again, and it asks whose code is at
work. It stops what a student's file tries with ordinary Python; it is no wall against somebody who
attacks the interpreter itself. The system isolates the process where it can (isolated_process.py).
"""

from __future__ import annotations

import contextlib
import importlib
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import takewhile
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, NoReturn

from emulators.course.catalog import current_course
from emulators.course.given_files import RECORD
from emulators.start.course_folders import DECLARATIONS, SUITES
from emulators.start.file_locations import ORIGINALS, PACKAGE
from emulators.start.required_packages import PACKAGES, find

_NOWHERE = os.path.realpath(os.devnull)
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

    `offences` are what it tried, in words.
    """

    student: Path
    scratch: Path
    offences: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self._theirs = (_real(self.student), _real(self.scratch))
        python = [sysconfig.get_paths()[name] for name in ("stdlib", "platstdlib", "purelib")]
        holding = (*self._theirs, _FRAMEWORK)  # a folder with these in it is more than packages
        python += [
            folder
            for folder in package_folders()
            if not any(Path(held).is_relative_to(folder) for held in holding)
        ]
        course = current_course()
        homes = [Path(home) for home in course.homes]
        data = [
            home / _top(files)
            for home in homes
            for known in course.usable()
            for files in known.data
        ]
        ours = [Path(PACKAGE), *(home / DECLARATIONS for home in homes), *data]
        solutions = [
            path for known in course.usable() for path in course.solutions_beside(known.number)
        ]
        self._trusted = _folders([*python, sys.prefix, sys.base_prefix, *ours])
        self._judges = _folders(home / SUITES for home in homes)
        self._secret = (*self._judges, *_folders(solutions))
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
                os.path.realpath(home / RECORD) for home in homes
            ),  # the templates as they were given
            *("/etc/localtime", "/dev/urandom", _NOWHERE),
        )
        self._callers: set[CodeType] = set()

    # -- the hook

    def begin(self) -> None:
        """Apply the rules to this process from now on, except for calls of the framework."""
        self._callers = {frame.f_code for frame in _frames(sys._getframe(1))}
        sys.addaudithook(self._hook)

    def _hook(self, event: str, arguments: tuple[Any, ...]) -> None:
        judge = self._rule(event)
        if judge is None or not self._is_theirs(sys._getframe(1)):
            return
        if problem := judge(tuple(map(_plain, arguments))):
            self.offences.append(problem)
            raise Forbidden(problem)

    def _rule(self, event: str) -> Callable[[tuple[Any, ...]], str] | None:
        if event == "open":
            return self._opening
        if event in _OF_PATHS:
            return lambda arguments: self._changing(event, arguments)
        if event in _OF_FOLDERS:
            return self._listing
        if event.startswith(_FORBIDDEN):
            return lambda arguments: f"it calls {event}, which is not allowed while it is graded"
        return None

    def _is_theirs(self, frame: FrameType | None) -> bool:
        """Return whether student code is among the functions that are running."""
        ours = ("<frozen ", *self._trusted, *self._judges)
        codes = (one.f_code for one in _frames(frame))
        return any(
            not code.co_filename.startswith(ours) and code not in self._callers for code in codes
        )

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
        paths = [one for one in arguments if isinstance(one, (str, bytes))]
        if all(self._is_scratch(_real(path)) for path in paths):
            return ""
        return f"it calls {event} on {', '.join(map(_shown, paths))}"

    def _listing(self, arguments: tuple[Any, ...]) -> str:
        path = next((one for one in arguments if isinstance(one, (str, bytes))), ".")
        real = _real(path) + os.sep
        return "" if self._is_readable(real) else f"it looks into {_shown(path)}"

    def _is_readable(self, real: str) -> bool:
        """Return whether a submission may read a path: no suite, and no solution."""
        inside = os.path.join(real, "")
        if inside.startswith(self._secret):
            return inside.startswith(self._data_of_judges)
        return real.startswith(self._readable) or inside in self._readable

    def _is_scratch(self, real: str) -> bool:
        return real == _NOWHERE or f"{real}{os.sep}".startswith(_folders(self._theirs))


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


# -- limits of the system


@dataclass(frozen=True)
class Limits:
    """Limits of a grading process: processor time, real time, memory and size of files.

    `patience` is how much of its usual patience the watchdog has with code that does not come back.
    """

    cpu: int = 120
    wall: int = 300
    memory: int = 2048
    file: int = 64
    patience: float = 1.0

    def begin(self) -> list[str]:
        """Set the limits that this system supports; return the others."""
        try:
            import resource
        except ImportError:  # Windows: the real seconds remain
            return ["cpu", "memory", "file"]
        wanted = {
            "cpu": (resource.RLIMIT_CPU, self.cpu),
            "memory": (resource.RLIMIT_AS, self.memory * 2**20),
            "file": (resource.RLIMIT_FSIZE, self.file * 2**20),
            "files": (resource.RLIMIT_NOFILE, 256),
            "core": (resource.RLIMIT_CORE, 0),
        }
        return [name for name, (kind, most) in wanted.items() if not _limited(kind, most)]


def _limited(kind: int, most: int) -> bool:
    import resource

    _, hard = resource.getrlimit(kind)
    if hard != resource.RLIM_INFINITY:
        most = min(most, hard)
    try:
        resource.setrlimit(kind, (most, most))
    except (ValueError, OSError):
        return False
    return True


def package_folders() -> list[str]:
    """Return the folders outside this Python from which it has packages that a grader needs.

    ``pip install --user`` puts them there, for one; a grading process would not look.
    """
    specs = filter(None, map(find, PACKAGES))
    folders = [Path(spec.origin).parent.parent for spec in specs if spec.submodule_search_locations]
    own = (sys.prefix, sys.base_prefix)
    outside = (one.resolve() for one in folders if not any(map(one.is_relative_to, own)))
    return [*dict.fromkeys(map(str, outside))]


BUBBLEWRAP, NAMESPACES, NONE = "bubblewrap", "namespaces", "limits only"
_UNSHARE = [
    "unshare",
    "--user",
    "--map-root-user",
    "--net",
    "--ipc",
    "--pid",
    "--fork",
    "--kill-child",
]
_BWRAP = ["bwrap", "--unshare-all", "--die-with-parent", "--as-pid-1", "--ro-bind", "/", "/"]
"""With a first process of its own, or a new session, bubblewrap would hide the processor time of
the command. Whoever starts it gives it a session without a terminal."""
_WEAK = "a submission is held by limits and rules only, see docs/grading.md"
_SWITCH = Path("/proc/sys/kernel/apparmor_restrict_unprivileged_userns")
"""Has a 1 where AppArmor permits namespaces only to programs with a profile: Ubuntu 23.10."""
_FRAMEWORK = Path(ORIGINALS).resolve()
_SOLVED = ("tests/solutions", "tests/mutants")
HIDDEN = tuple(_FRAMEWORK / name for name in _SOLVED)


@lru_cache(maxsize=1)
def strongest() -> str:
    """Return the strongest kind of sandbox that works on this machine."""
    return next(walls())


def walls() -> Iterator[str]:
    """Return the kinds of sandbox that work on this machine, the strongest first."""
    if sys.platform == "linux":
        if _works([*_BWRAP, "--dev", "/dev", "--proc", "/proc", "true"]):
            yield BUBBLEWRAP
        if _works([*_UNSHARE, "true"]):
            yield NAMESPACES
    yield NONE


def weakness(wall: str, switch: Path = _SWITCH) -> str:
    """Return a warning if the system has no sandbox, else an empty text."""
    if wall != NONE:
        return ""
    with contextlib.suppress(OSError):
        if switch.read_text().strip() == "1":
            return f"AppArmor forbids the namespaces of a sandbox here: {_WEAK}#ubuntu"
    return f"No namespaces on this machine: {_WEAK}"


def _works(command: list[str]) -> bool:
    if shutil.which(command[0]) is None:
        return False
    try:
        return subprocess.run(command, capture_output=True, timeout=20, check=False).returncode == 0
    except (OSError, subprocess.TimeoutExpired):
        return False


def behind(
    wall: str, command: list[str], own: Path, hidden: Iterable[Path] = (), course: Path = _FRAMEWORK
) -> list[str]:
    """Return a command line that runs another command in a sandbox.

    It may write below `own` only; `hidden` folders, the solutions and what else is temporary are
    empty for it, except for the `course`. Without bubblewrap nothing is hidden.
    """
    if wall == NAMESPACES:
        return [*_UNSHARE, *command]
    if wall != BUBBLEWRAP:
        return command
    parts = [*_BWRAP, "--dev", "/dev", "--proc", "/proc"]
    for folder in _existing(_temporary(), _FRAMEWORK):
        parts += ["--tmpfs", str(folder)]
        for needed in (*package_folders(), str(course.resolve())):
            parts += ["--ro-bind", needed, needed] if folder in Path(needed).parents else []
    for folder in _existing([*HIDDEN, *(course / name for name in _SOLVED), *hidden], course):
        parts += ["--tmpfs", str(folder)]
    return [*parts, "--bind", str(own), str(own), "--chdir", str(own / "work"), "--", *command]


def _temporary() -> list[Path]:
    """Return the folder of temporary files, unless it contains Python or the framework."""
    folder = Path(tempfile.gettempdir()).resolve()
    needed = [_FRAMEWORK, Path(sys.prefix), Path(sys.base_prefix), Path(sys.executable)]
    return [] if any(folder in path.resolve().parents for path in needed) else [folder]


def _existing(folders: Iterable[Path], course: Path) -> list[Path]:
    """Return the folders that exist and contain neither the framework nor the course."""
    resolved = [folder.resolve() for folder in folders if folder.is_dir()]
    needed = (_FRAMEWORK, course.resolve())
    return [
        folder for folder in resolved if not any(path.is_relative_to(folder) for path in needed)
    ]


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
