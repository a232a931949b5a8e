"""Access rules for student code: which files it may use, and no network or other processes.

The rules are stated in terms of audit events (PEP 578). `confinement` enforces them in its audit
hook, so the caution about built-in functions that it explains holds here too.

First come the lists of what is forbidden. `FileRules.find_offence` then checks one event: it has
`find_outside_effect` decide what may be changed, and decides itself what may be read.
"""

from __future__ import annotations

import mimetypes
import os
import sys
import sysconfig
from collections.abc import Iterable
from contextlib import suppress
from importlib.util import cache_from_source
from pathlib import Path
from threading import Timer
from types import CodeType
from typing import Any

from emulators.engine.stand_ins.threads import Thread
from emulators.execution.course.catalog import Course
from emulators.execution.course.course_errors import SOLUTION_FOLDERS
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.manifest import MANIFEST_NAME
from emulators.execution.course.provided_exercises import list_provided_exercises
from emulators.support.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER
from emulators.support.bootstrap.file_locations import PACKAGE_DIR, PROVIDED_COURSE_DIR
from emulators.support.bootstrap.required_packages import (
    AUTO_INSTALLED_PACKAGES,
    find_installed_spec,
)

__roles__ = ("validates_program", "takes_suite_calls")

NULL_DEVICE = os.path.realpath(os.devnull)
_SYSTEM_FILES = ("/etc/localtime", "/etc/os-release", "/dev/urandom", os.devnull, sys.executable)
"""Files that the standard library reads, and that reveal nothing about any user."""
_SYSTEM_FOLDERS = ("/usr/lib", "/usr/share/zoneinfo")
WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND
_MAX_PATH_LENGTH = 200
"""How many characters of a path are quoted in the description of an offence."""

PROTECTED_STDLIB_MODULES = frozenset(
    {
        "builtins",
        "collections",
        "contextlib",
        "dataclasses",
        "enum",
        "functools",
        "gc",
        "heapq",
        "io",
        "itertools",
        "json",
        "ntpath",
        "operator",
        "os",
        "posixpath",
        "random",
        "re",
        "sys",
        "threading",
        "time",
        "traceback",
        "types",
    }
)
"""The parts of the standard library on which grading relies, and which no program may change."""

UNAUDITED_FUNCTIONS = (
    "os.chroot",
    "os.mkfifo",
    "os.mknod",
    "os.pidfd_open",
    "os.setns",
    "os.unshare",
    "_posixsubprocess.fork_exec",
    "subprocess._fork_exec",
    "_interpreters.create",  # Its event does not reach the hooks.
    "_posixshmem.shm_open",
    "_remote_debugging.RemoteUnwinder",  # These look into other processes.
    "_remote_debugging.GCMonitor",
    "_remote_debugging.get_child_pids",
    "_remote_debugging.get_gc_stats",
    "_remote_debugging.is_python_process",
    "_dbm.open",  # `shelve` uses these.
    "_gdbm.open",
    "dbm.ndbm.open",
    "dbm.gnu.open",
    "readline.read_history_file",
    "readline.write_history_file",
    "readline.append_history_file",
)
"""Dangerous functions that raise no audit event. Each is replaced with one that raises an event of
the same name."""

_FORBIDDEN_EVENTS = (
    # Other processes
    "subprocess.",
    "os.exec",
    "os.posix_spawn",
    "os.spawn",
    "os.fork",
    "os.system",
    "os.kill",
    "os.startfile",
    "pty.",
    "signal.",
    "webbrowser.",
    # The network
    "socket.",
    "urllib.",
    "ftplib.",
    "smtplib.",
    "http.",
    # The interpreter's internals
    "ctypes.",
    "gc.get_",
    "sys._current_",
    "sys.settrace",
    "sys.setprofile",
    "sys.addaudithook",
    "sys.monitoring.",
    "sys.remote_exec",
    "cpython.",  # A subinterpreter would have no rules.
    "_thread.start_",
    "code.__new__",
    # The operating system, and other ways to reach files
    "os.setxattr",
    "os.removexattr",
    "shutil.chown",
    "fcntl.",
    "resource.",
    "syslog.",
    "winreg.",
    "msvcrt.",
    "mmap.",
    "_winapi.",
    "sqlite3.",
    *UNAUDITED_FUNCTIONS,
)
"""The prefixes of the events that no exercise needs."""
_HARMLESS_IN_LIBRARIES = ("code.__new__", "msvcrt.get_osfhandle", "ctypes.get_last_error")

# Whatever `shutil`, `glob` and `pathlib` do ends in these events. By then the paths are strings,
# not objects of the student's.
_PATH_CHANGE_EVENTS = frozenset(
    {
        "os.remove",
        "os.rename",
        "os.rmdir",
        "os.mkdir",
        "os.link",
        "os.symlink",
        "os.chmod",
        "os.chown",
        "os.chflags",
        "os.truncate",
        "os.utime",
        "os.chdir",
    }
)
_LISTING_EVENTS = frozenset({"os.listdir", "os.scandir"})

_THREAD_RUN = Thread.run.__code__
_TIMER_RUN = Timer.run.__code__
IMPORTLIB_PREFIX = "<frozen importlib._bootstrap"


# -- Checking an event


class Forbidden(PermissionError):
    """Raised when student code does something that is not allowed during grading."""


class FileRules:
    """Decides which paths a submission may read, list and change."""

    def __init__(self, course: Course, student_folders: Iterable[str]) -> None:
        roots = [Path(root) for root in course.roots]
        data_paths = list_data_paths(course, course.valid_lectures())
        suite_folders = [root / SUITES_FOLDER for root in roots]

        # Whose code is trusted
        lecture_folders = [root / LECTURES_FOLDER for root in roots]
        python_folders = _list_python_folders(student_folders)
        code_folders = [*python_folders, Path(PACKAGE_DIR), *lecture_folders, *data_paths]
        self.trusted_prefixes = make_prefixes([*code_folders, sys.prefix, *suite_folders])
        """Code in a file whose path has one of these prefixes is not the student's."""

        # What is secret, even inside a readable folder
        suite_prefixes = make_prefixes(suite_folders)
        solution_prefixes = make_prefixes(list_spoiler_paths(course))
        self._secret_prefixes = suite_prefixes + solution_prefixes
        # A lecture's data stays readable even if it is stored among the suites.
        self._suite_data_prefixes = tuple(
            prefix
            for prefix in make_prefixes(data_paths)
            if prefix.startswith(suite_prefixes) and prefix not in suite_prefixes
        )

        # What may be read and listed
        self._readable_prefixes = make_prefixes([*code_folders, *_SYSTEM_FOLDERS])
        manifests = [root / MANIFEST_NAME for root in roots]  # They have the original templates.
        exercises = [str(path) for path in list_provided_exercises(course)]
        files = [*exercises, *map(cache_from_source, exercises), *_SYSTEM_FILES]
        files += map(str, [*manifests, *mimetypes.knownfiles])
        self._readable_files = frozenset(map(resolve_path, files))
        exercise_folders = [root / "exercises" for root in roots]
        self._import_path_prefixes = make_prefixes([*sys.path, *exercise_folders])

    def find_offence(
        self, event: str, arguments: tuple[Any, ...], own_folders: tuple[str, ...]
    ) -> str | None:
        """Describe how a restricted event breaks its rule, or return None if it is allowed.

        `own_folders` are the resolved paths of the folders that the submission may change.
        """
        if offence := find_outside_effect(event, arguments, own_folders):
            return offence
        for path in select_paths(event, arguments):
            real_path = resolve_path(path)
            if event == "open" and not self._is_readable(real_path, own_folders):
                return f"it opens {_quote_path(path)}"
            if event in _LISTING_EVENTS:
                prefix = real_path + os.sep
                # Imports have to list the folders of `sys.path`.
                is_import_path = prefix in self._import_path_prefixes
                if not is_import_path and not self._is_readable(prefix, own_folders):
                    return f"it lists {_quote_path(path)}"
        return None

    def is_secret(self, real_path: str) -> bool:
        """Return whether a path is among the test suites or the solutions."""
        return os.path.join(real_path, "").startswith(self._secret_prefixes)

    def _is_readable(self, real_path: str, own_folders: tuple[str, ...]) -> bool:
        # The prefixes of folders end with a separator, so the path of a folder needs one to match.
        with_separator = os.path.join(real_path, "")
        if self.is_secret(real_path):
            return with_separator.startswith(self._suite_data_prefixes)
        for folder in own_folders:
            if with_separator.startswith(f"{folder}{os.sep}"):
                return True
        is_readable_file = real_path in self._readable_files
        return is_readable_file or with_separator.startswith(self._readable_prefixes)


def find_outside_effect(
    event: str, arguments: tuple[Any, ...], writable_folders: Iterable[str]
) -> str | None:
    """Describe how an event could change something outside some folders, or return None.

    The paths of the folders must be resolved.
    """
    if is_forbidden(event):
        return f"it calls {event}, which is not allowed during grading"
    writable_prefixes = tuple(f"{folder}{os.sep}" for folder in writable_folders)
    paths = select_paths(event, arguments)
    for path in paths:
        real_path = resolve_path(path)
        if f"{real_path}{os.sep}".startswith(writable_prefixes):
            continue
        if event in _PATH_CHANGE_EVENTS:
            return f"it calls {event} on {', '.join(map(_quote_path, paths))}"
        if event == "open" and real_path != NULL_DEVICE:
            if not is_reading(event, arguments):
                return f"it opens {_quote_path(path)} for writing"
            # Later events could name files relative to this folder, as `shutil.rmtree` does, and
            # would seem to be about the working folder.
            if os.path.isdir(real_path):
                return f"it opens {_quote_path(path)}"
    return None


def create_parent_folders(paths: Iterable[str | bytes]) -> None:
    """Provide a folder such as ``logs``, which the student has at home but has not handed in."""
    for path in paths:
        folder = os.path.dirname(resolve_path(path))
        if folder != os.path.dirname(NULL_DEVICE) and not os.path.isdir(folder):
            with suppress(OSError):  # The program's own call will report that.
                os.makedirs(folder)


# -- The folders of Python, the framework and the course


def find_package_folders() -> list[str]:
    """Return the folders outside this Python installation that have packages which a worker needs.

    ``pip install --user`` puts packages in such a folder, where a worker would not look by itself.
    """
    folders = []
    for name in AUTO_INSTALLED_PACKAGES:
        spec = find_installed_spec(name)
        if spec is None or not spec.submodule_search_locations:
            continue
        folder = Path(spec.origin).parent.parent  # The origin is FOLDER/PACKAGE/__init__.py.
        if not folder.is_relative_to(sys.prefix) and not folder.is_relative_to(sys.base_prefix):
            folders.append(str(folder.resolve()))
    return list(dict.fromkeys(folders))


def list_spoiler_paths(course: Course) -> list[Path]:
    """Return the files and folders that give away the solution of any lecture of a course."""
    paths = [Path(root, folder) for root in course.roots for folder in SOLUTION_FOLDERS]
    for lecture in course.valid_lectures():
        paths += course.spoiler_paths(lecture.number)
    return paths


def _list_python_folders(student_folders: Iterable[str]) -> list[Path | str]:
    install_paths = sysconfig.get_paths()
    folders: list[Path | str] = [sys.base_prefix]
    folders += [install_paths[name] for name in ("stdlib", "platstdlib", "purelib")]

    # A folder that also contains the submission or the framework holds more than just packages.
    other_contents = [Path(folder) for folder in student_folders]
    other_contents.append(Path(PROVIDED_COURSE_DIR).resolve())
    for folder in find_package_folders():
        if not any(path.is_relative_to(folder) for path in other_contents):
            folders.append(folder)
    return folders


def list_data_paths(course: Course, lectures: Iterable[Lecture]) -> list[Path]:
    """Return the files and folders that hold the `data` of some of a course's lectures."""
    paths: list[Path] = []
    for lecture in lectures:
        for pattern in lecture.data:
            base = _strip_wildcards(pattern)
            for root in course.roots:
                if base == "exercises":  # That folder may also hold a solution.
                    paths += Path(root).glob(pattern)
                else:
                    paths.append(Path(root, base))
    return paths


def _strip_wildcards(pattern: str) -> str:
    """Return the file that a glob pattern names, or the folder that contains all its matches."""
    literal_parts = []
    for part in pattern.split("/"):
        if any(wildcard in part for wildcard in "*?["):
            break
        literal_parts.append(part)
    # An empty result would stand for the whole course, so such a pattern is left as it is.
    return "/".join(literal_parts) or pattern


def make_prefixes(folders: Iterable[Path | str]) -> tuple[str, ...]:
    """Return the strings with which the paths inside some folders begin, for `str.startswith`.

    Each folder is included both as it is written and with its symbolic links resolved.
    """
    prefixes = []
    for folder in map(str, folders):
        prefixes.append(f"{folder}{os.sep}")
        prefixes.append(f"{resolve_path(folder)}{os.sep}")
    return tuple(dict.fromkeys(prefixes))


# -- Events and their arguments


def has_rule(event: str) -> bool:
    """Return whether student code is restricted in causing an audit event."""
    return (
        event == "open"
        or event in _PATH_CHANGE_EVENTS
        or event in _LISTING_EVENTS
        or is_forbidden(event)
    )


def is_forbidden(event: str) -> bool:
    """Return whether the rule about an audit event is that student code must not cause it."""
    return event.startswith(_FORBIDDEN_EVENTS)


def is_harmless(event: str, by_library: bool) -> bool:
    """Return whether an event with a forbidden prefix reaches nothing outside the process."""
    return event == "socket.gethostname" or (by_library and event in _HARMLESS_IN_LIBRARIES)


def runs_thread(code: CodeType) -> bool:
    """Return whether code is the `run` of a thread or timer, which calls what a student chose."""
    return code is _THREAD_RUN or code is _TIMER_RUN


def is_reading(event: str, arguments: tuple[Any, ...]) -> bool:
    """Return whether an event only reads a file or lists a folder."""
    if event == "open":
        return not _is_write_access(*arguments[1:3])
    return event in _LISTING_EVENTS


def _is_write_access(mode: str | None = None, flags: int | None = None) -> bool:
    if mode and set(mode) & set("wax+"):
        return True
    if not flags:
        return False
    return (flags & WRITE_FLAGS) != 0


def strip_subclass(value: Any) -> Any:
    """Convert an instance of a subclass of `str` or `bytes` to the plain type.

    A student's subclass can override any method, including those that `str(value)` and
    `bytes(value)` call. So the methods of the base class are called directly.
    """
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, bytes):
        return bytes.__getitem__(value, slice(None))
    return value


def select_paths(event: str, arguments: tuple[Any, ...]) -> list[str | bytes]:
    """Return the paths that an event is about, but not the descriptors of files that are open.

    Any code can raise an event, with any arguments.
    """
    if event == "open":
        arguments = arguments[:1]  # The mode is a string too.
    elif event in _LISTING_EVENTS and arguments == (None,):
        return [os.curdir]
    # Unlike `open`, `io.FileIO` reports a `Path` as it is.
    paths = [os.fspath(path) for path in arguments if isinstance(path, (str, bytes, os.PathLike))]
    return [strip_subclass(path) for path in paths]


def resolve_path(path: os.PathLike[str] | str | bytes) -> str:
    """Return the absolute path without symbolic links, which is what the rules apply to."""
    return os.path.realpath(os.fsdecode(path))


def _quote_path(path: str | bytes) -> str:
    return repr(os.fsdecode(path))[:_MAX_PATH_LENGTH]
