"""Access rules for student code: which files it may use, and no network or other processes.

The rules are enforced by an audit hook (PEP 578), which cannot be removed once it is installed. The
hook inspects the call stack to see whether student code is responsible for an event. It stops what
a student's file tries with ordinary Python, but not somebody who attacks the interpreter itself.
Against that, `os_isolation` isolates the whole process where the system allows it.

The hook runs after student code has had the chance to replace built-in functions, so each built-in
that it calls is one more that has to be trusted. That is why it builds its lists with plain loops.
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
from _thread import start_new_thread
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from threading import Timer
from traceback import walk_tb
from types import CodeType, FrameType
from typing import Any, NamedTuple, NoReturn

from emulators.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER
from emulators.bootstrap.file_locations import PACKAGE_DIR, PROVIDED_COURSE_DIR
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES, find_installed_spec
from emulators.course.catalog import Course, current_course
from emulators.course.manifest import MANIFEST_NAME
from emulators.grading.isolation.audit_hook import FREQUENT_EVENTS, is_forwarding
from emulators.stand_ins.threads import Thread

SOLUTION_SUBFOLDERS = ("tests/solutions", "tests/mutants")
SOLUTION_FOLDERS = tuple(Path(PROVIDED_COURSE_DIR).resolve() / name for name in SOLUTION_SUBFOLDERS)
_NULL_DEVICE = os.path.realpath(os.devnull)
_SYSTEM_FILES = ("/etc/localtime", "/etc/os-release", "/dev/urandom", os.devnull, sys.executable)
"""Files that the standard library reads, and that reveal nothing about any user."""
_SYSTEM_FOLDERS = ("/usr/lib", "/usr/share/zoneinfo")
_WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND
_WRITE_MODES = "wax+"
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
    "_interpreters.create",  # From Python 3.13 on, its event does not reach the hooks.
    "_xxsubinterpreters.create",
    "_posixshmem.shm_open",
    "_remote_debugging.RemoteUnwinder",
    "readline.read_history_file",
    "readline.write_history_file",
    "readline.append_history_file",
)
"""Dangerous functions that raise no audit event. Each is replaced with one that raises an event of
the same name."""
THREAD_STARTERS = ("_thread.start_new_thread", "threading._start_new_thread")
"""These raise no audit event in some releases of Python, but the framework needs them."""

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
_ALLOWED_DURING_IMPORT = (
    ("ctypes.", "winreg.Connect", "winreg.Open", "winreg.Query") if sys.platform == "win32" else ()
)
"""Events that a library may raise while it is imported. On Windows, that is how it finds the
console, the time zone or its own DLLs."""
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
_LINECACHE_FILE = linecache.updatecache.__code__.co_filename


class Forbidden(PermissionError):
    """Raised when student code does something that is not allowed during grading."""


class _LibraryRefusal(NamedTuple):
    """Something that a library was not allowed to do on behalf of student code."""

    error: Forbidden
    call: FrameType
    """The frame of the library function that student code has called."""
    imported_module: str
    """The module that was being imported at the time, or an empty string."""


@dataclass
class Confinement:
    """Enforces the access rules for one submission, and records what was refused.

    `student` is the folder of the submission, and `scratch` is its working folder. It may write to
    these two only.

    `offences` describes the forbidden things that the submission has tried. What a library tries of
    its own accord is refused as well, because student code can steer a library, but it is no
    offence if the library copes with the refusal. `hindrances` describes the refusals after which a
    library has failed, which may not be the student's fault.
    """

    student: Path
    scratch: Path
    offences: list[str] = field(default_factory=list)
    hindrances: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        course = current_course()
        self._own_folders = (_resolve(self.student), _resolve(self.scratch))
        self._file_rules = FileRules(course, self._own_folders)
        trusted_folders = [*self._file_rules.code_folders, sys.prefix, *_list_suite_folders(course)]
        self._trusted_prefixes = ("<frozen ", *_make_prefixes(trusted_folders))
        self._trusted_callers: set[CodeType] = set()
        self._library_refusals: list[_LibraryRefusal] = []

    def enforce(self) -> None:
        """Apply the rules to all student code in this process from now on."""
        # The outermost caller is the code of `python -c`, which is in none of the trusted folders.
        self._trusted_callers = {frame.f_code for frame in _list_frames(sys._getframe(1))}
        sys.addaudithook(self._audit)

    def classify_refusals(self) -> None:
        """Sort the operations that were refused inside library code into offences and hindrances.

        A refusal is an offence of the student if its exception has reached student code. It is a
        hindrance if it has made the library call fail, so that the sandbox may be to blame for a
        failed case. A refusal can be both. This releases objects of the student's, whose finalizers
        then run, so call it only in a thread in which student code may run.
        """
        refusals = self._library_refusals
        self._library_refusals = []
        for error, call, imported_module in refusals:
            has_reached_student = self._has_reached_student_code(error)
            if has_reached_student:
                self.offences.append(str(error))

            # If a call of the standard library is refused, the student has asked for exactly that.
            is_direct_call = has_reached_student and not imported_module
            is_students_fault = is_direct_call and _is_in_standard_library(call)
            if _has_raised(call) and not is_students_fault:
                action = "a call of a library"
                if imported_module:
                    action = f"the import of {imported_module}"
                self.hindrances.append(f"{action} failed in the sandbox: {error}")

    def _has_reached_student_code(self, error: Forbidden) -> bool:
        """Return whether an error has propagated into student code, rather than being caught.

        An error without a traceback counts too, because student code can remove the traceback.
        """
        stack = [frame.f_code for frame, _ in walk_tb(error.__traceback__)]
        return not stack or any(self._is_student_code(code) for code in stack)

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        """The audit hook: raise `Forbidden` if student code is behind an event that breaks a rule.

        Python calls it for every audit event, so the first check is the hot path.
        """
        if event in FREQUENT_EVENTS or not has_rule(event):
            return
        frames = _list_frames(sys._getframe(1))
        stack = [frame.f_code for frame in frames]
        library_calls = self._list_calls_below_student_code(stack)
        has_student_code = len(library_calls) < len(stack)
        if not has_student_code or is_harmless(event, by_library=bool(library_calls)):
            return
        imported_module = _find_imported_module(library_calls)
        if imported_module and event.startswith(_ALLOWED_DURING_IMPORT):
            return

        arguments = tuple(map(_strip_subclass, arguments))
        offence = self._file_rules.find_offence(event, arguments, self._own_folders)
        if offence is None:
            if event == "open" and arguments[2] & os.O_CREAT:
                _create_parent_folders(select_paths(event, arguments))
            return
        error = Forbidden(offence)
        # A library may try something forbidden on its own and recover from the error. Whether the
        # student is to blame shows only later, in `classify_refusals`.
        if library_calls and not self._is_students_path(event, arguments, library_calls, stack):
            outermost_call = frames[len(library_calls) - 1]
            self._library_refusals.append(_LibraryRefusal(error, outermost_call, imported_module))
        else:
            self.offences.append(offence)
        raise error

    def _list_calls_below_student_code(self, stack: list[CodeType]) -> list[CodeType]:
        """Return the start of a call stack, innermost call first, up to the first student code."""
        calls = []
        for code in stack:
            if self._is_student_code(code):
                break
            calls.append(code)
        return calls

    def _is_student_code(self, code: CodeType) -> bool:
        """Return whether the student is responsible for what a function does."""
        if runs_thread(code):
            return True
        is_in_trusted_file = code.co_filename.startswith(self._trusted_prefixes)
        return not is_in_trusted_file and code not in self._trusted_callers

    def _is_students_path(
        self,
        event: str,
        arguments: tuple[Any, ...],
        library_calls: list[CodeType],
        stack: list[CodeType],
    ) -> bool:
        """Return whether an audit event in a library is about a path that student code has chosen.

        We assume so, with two exceptions: the library reads the source of a running function, as
        for a traceback, or it imports a module. But no import needs a suite or a solution.
        `library_calls` is the part of the `stack` that student code has called.
        """
        if is_forbidden(event):
            return False  # These events are not about paths.
        running_files = [code.co_filename for code in stack]
        if event == "open" and arguments[0] in running_files:
            return not any(code.co_filename == _LINECACHE_FILE for code in library_calls)
        real_paths = [_resolve(path) for path in select_paths(event, arguments)[:1]]
        is_import = any(code.co_filename.startswith(IMPORTLIB_PREFIX) for code in library_calls)
        return not is_import or any(self._file_rules.is_secret(path) for path in real_paths)


class FileRules:
    """Decides which paths a submission may read, list and change."""

    def __init__(self, course: Course, student_folders: Iterable[str]) -> None:
        roots = [Path(root) for root in course.roots]
        self.code_folders = _list_python_folders(student_folders) + _list_framework_folders(course)
        self._import_path_prefixes = _make_prefixes(sys.path)

        suite_prefixes = _make_prefixes(_list_suite_folders(course))
        solution_prefixes = _make_prefixes([*list_spoiler_paths(course), *SOLUTION_FOLDERS])
        self._secret_prefixes = suite_prefixes + solution_prefixes
        # A lecture's data stays readable even if it is stored among the suites.
        self._suite_data_prefixes = tuple(
            prefix
            for prefix in _make_prefixes(_list_data_paths(course))
            if prefix.startswith(suite_prefixes) and prefix not in suite_prefixes
        )

        template_folders = [root / "exercises" for root in roots]
        manifests = [root / MANIFEST_NAME for root in roots]  # They have the original templates.
        folders = [*self.code_folders, *template_folders, *_SYSTEM_FOLDERS]
        files = [*manifests, *_SYSTEM_FILES, *mimetypes.knownfiles]
        self._readable_prefixes = _make_prefixes(folders) + tuple(map(_resolve, files))

    def find_offence(
        self, event: str, arguments: tuple[Any, ...], own_folders: tuple[str, ...]
    ) -> str | None:
        """Describe how a restricted event breaks its rule, or return None if it is allowed.

        `own_folders` are the resolved paths of the folders that the submission may change.
        """
        if offence := find_outside_effect(event, arguments, own_folders):
            return offence
        for path in select_paths(event, arguments):
            real_path = _resolve(path)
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
        is_readable_folder = with_separator in self._readable_prefixes
        return is_readable_folder or real_path.startswith(self._readable_prefixes)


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
        real_path = _resolve(path)
        if f"{real_path}{os.sep}".startswith(writable_prefixes):
            continue
        if event in _PATH_CHANGE_EVENTS:
            return f"it calls {event} on {', '.join(map(_quote_path, paths))}"
        if event == "open" and real_path != _NULL_DEVICE:
            if not is_reading(event, arguments):
                return f"it opens {_quote_path(path)} for writing"
            # Later events could name files relative to this folder, as `shutil.rmtree` does, and
            # would seem to be about the working folder.
            if os.path.isdir(real_path):
                return f"it opens {_quote_path(path)}"
    return None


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
    paths: list[Path] = []
    for lecture in course.valid_lectures():
        paths += course.spoiler_paths(lecture.number)
    return paths


def _list_python_folders(student_folders: Iterable[str]) -> list[Path | str]:
    """Return the folders of Python's standard library and of the installed packages."""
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


def _list_framework_folders(course: Course) -> list[Path | str]:
    """Return the paths of the framework's package, and of the code and data of the lectures."""
    lecture_folders = [Path(root, LECTURES_FOLDER) for root in course.roots]
    return [Path(PACKAGE_DIR), *lecture_folders, *_list_data_paths(course)]


def _list_suite_folders(course: Course) -> list[Path]:
    return [Path(root, SUITES_FOLDER) for root in course.roots]


def _list_data_paths(course: Course) -> list[Path]:
    """Return the files and folders in which the lectures of a course have their data."""
    paths = []
    for lecture in course.valid_lectures():
        for pattern in lecture.data:
            base = _strip_wildcards(pattern)
            paths += [Path(root, base) for root in course.roots]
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


def _make_prefixes(folders: Iterable[Path | str]) -> tuple[str, ...]:
    """Return the strings with which the paths inside some folders begin, for `str.startswith`.

    Each folder is included both as it is written and with its symbolic links resolved.
    """
    prefixes = []
    for folder in map(str, folders):
        prefixes.append(f"{folder}{os.sep}")
        prefixes.append(f"{_resolve(folder)}{os.sep}")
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


def is_reading(event: str, arguments: tuple[Any, ...]) -> bool:
    """Return whether an event only reads a file or lists a folder."""
    if event == "open":
        return not _is_write_access(*arguments[1:3])
    return event in _LISTING_EVENTS


def _is_write_access(mode: str | None = None, flags: int | None = None) -> bool:
    """Return whether the mode of `open` or the flags of `os.open` allow changing the file."""
    if mode and set(mode) & set(_WRITE_MODES):
        return True
    if not flags:
        return False
    return (flags & _WRITE_FLAGS) != 0


def _strip_subclass(value: Any) -> Any:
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
    return [_strip_subclass(path) for path in paths]


def _resolve(path: os.PathLike[str] | str | bytes) -> str:
    return os.path.realpath(os.fsdecode(path))


def _quote_path(path: str | bytes) -> str:
    return repr(os.fsdecode(path))[:_MAX_PATH_LENGTH]


# -- The call stack


def _create_parent_folders(paths: Iterable[str | bytes]) -> None:
    """Provide a folder such as ``logs``, which the student has at home but has not handed in."""
    for path in paths:
        folder = os.path.dirname(_resolve(path))
        if folder != os.path.dirname(_NULL_DEVICE) and not os.path.isdir(folder):
            with suppress(OSError):  # The program's own call will report that.
                os.makedirs(folder)


def _list_frames(frame: FrameType | None) -> list[FrameType]:
    """Return a frame and those of all its callers, innermost first, without mere stand-ins."""
    frames = []
    while frame is not None:
        if not is_forwarding(frame.f_code):
            frames.append(frame)
        frame = frame.f_back
    return frames


def runs_thread(code: CodeType) -> bool:
    """Return whether code is the `run` of a thread or timer, which calls what a student chose."""
    return code is _THREAD_RUN or code is _TIMER_RUN


def _find_imported_module(calls: list[CodeType]) -> str:
    """Return the name of the outermost module that is being imported in some calls, or "".

    `calls` is a part of a call stack, innermost call first.
    """
    name = ""
    for code, caller in pairwise(calls):
        if code.co_name == "<module>" and caller.co_filename.startswith(IMPORTLIB_PREFIX):
            file = Path(code.co_filename)
            name = file.parent.name if file.stem == "__init__" else file.stem
    return name


def _is_in_standard_library(frame: FrameType) -> bool:
    module_name = str(frame.f_globals.get("__name__"))
    package, _, _ = module_name.partition(".")
    return package in sys.stdlib_module_names


def _has_raised(call: FrameType) -> bool:
    """Return whether the frame of a finished call was left by an exception."""
    last_opcode = call.f_code.co_code[call.f_lasti]
    return not dis.opname[last_opcode].startswith(("RETURN", "YIELD", "RESUME"))


# -- Functions that the audit hook would not see


def disable_unaudited_functions() -> None:
    """Replace each of the `UNAUDITED_FUNCTIONS` that this Python has with one that refuses.

    The `THREAD_STARTERS` then refuse only student code.
    """
    for qualified_name in UNAUDITED_FUNCTIONS + THREAD_STARTERS:
        module_name, _, function_name = qualified_name.partition(".")
        module_names = [module_name]
        if module_name == "os":
            module_names.append(os.name)  # `os` imports its functions from `posix` or `nt`.
        with contextlib.suppress(ImportError):
            for name in module_names:
                namespace = vars(importlib.import_module(name))
                if function_name not in namespace:
                    continue
                if qualified_name in THREAD_STARTERS:
                    namespace[function_name] = _start_audited_thread
                else:
                    namespace[function_name] = _make_refusing_function(qualified_name)


def _start_audited_thread(*arguments: Any) -> int:
    sys.audit("_thread.start_new_thread")
    return start_new_thread(*arguments)


def _make_refusing_function(event: str) -> Callable[..., NoReturn]:
    """Return a function that raises an audit event, and fails even if the hook lets that pass."""

    def refuse(*arguments: object, **keywords: object) -> NoReturn:
        sys.audit(event)
        raise PermissionError(f"{event} cannot be called while a submission is graded")

    return refuse
