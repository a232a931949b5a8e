"""Enforces the `access_rules` for student code in this process.

The rules are enforced by an audit hook (PEP 578), which cannot be removed once it is installed. The
hook inspects the call stack to see whether student code is responsible for an event. It stops what
a student's file tries with ordinary Python, but not somebody who attacks the interpreter itself.
Against that, `os_isolation` isolates the whole process where the system allows it.

The hook runs after student code has had the chance to replace built-in functions, so each built-in
that it calls is one more that has to be trusted. That is why it builds its lists with plain loops.
"""

from __future__ import annotations

import dis
import importlib
import linecache
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from traceback import walk_tb
from types import CodeType, FrameType
from typing import Any, NamedTuple, NoReturn

from emulators.engine.events import library_text
from emulators.execution.course.catalog import current_course
from emulators.execution.isolation.access_rules import (
    IMPORTLIB_PREFIX,
    UNAUDITED_FUNCTIONS,
    FileRules,
    Forbidden,
    create_parent_folders,
    has_rule,
    is_forbidden,
    is_harmless,
    resolve_path,
    runs_thread,
    select_paths,
    strip_subclass,
)
from emulators.execution.isolation.audit_hook import FREQUENT_EVENTS, is_forwarding

__roles__ = ("validates_program", "takes_suite_calls")

_ALLOWED_DURING_IMPORT = (
    ("ctypes.", "winreg.Connect", "winreg.Open", "winreg.Query") if sys.platform == "win32" else ()
)
"""Events that a library may raise while it is imported. On Windows, that is how it finds the
console, the time zone or its own DLLs."""
_LINECACHE_FILE = linecache.updatecache.__code__.co_filename
_FORMATTER_CHECK = library_text._may_hold_program_object.__code__
"""Our own look into a value that a run reports. It passes on nothing that it finds."""


class _LibraryRefusal(NamedTuple):
    """Something that a library was not allowed to do on behalf of student code."""

    error: Forbidden
    call: FrameType
    """The frame of the library function that student code has called."""
    imported_module: str | None
    """The module that was being imported at the time."""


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
    opened_paths: set[str] = field(default_factory=set)
    """The resolved paths of the files that student code has opened or imported."""

    def __post_init__(self) -> None:
        course = current_course()
        self._own_folders = (resolve_path(self.student), resolve_path(self.scratch))
        self._file_rules = FileRules(course, self._own_folders)
        self._trusted_prefixes = ("<frozen ", *self._file_rules.trusted_prefixes)
        self._trusted_callers: set[CodeType] = set()
        self._library_refusals: list[_LibraryRefusal] = []

    # -- While student code runs

    def enforce(self) -> None:
        """Apply the rules to all student code in this process from now on."""
        # The outermost caller is the code of `python -c`, which is in none of the trusted folders.
        self._trusted_callers = {frame.f_code for frame in _list_frames(sys._getframe(1))}
        sys.addaudithook(self._audit)

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        """The audit hook: raise `Forbidden` if student code is behind an event that breaks a rule.

        Python calls it for every audit event, so the first check is the hot path.
        """
        if event in FREQUENT_EVENTS or not has_rule(event):
            return

        # The rules hold only for student code, and for the libraries that it has called.
        frames = _list_frames(sys._getframe(1))
        stack = [frame.f_code for frame in frames]
        library_calls = self._list_calls_below_student_code(stack)
        has_student_code = len(library_calls) < len(stack)
        if not has_student_code or is_harmless(event, by_library=bool(library_calls)):
            return
        if event == "gc.get_referents" and stack[0] is _FORMATTER_CHECK:
            return
        imported_module = _find_imported_module(library_calls)
        if imported_module and event.startswith(_ALLOWED_DURING_IMPORT):
            return

        arguments = tuple(map(strip_subclass, arguments))
        offence = self._file_rules.find_offence(event, arguments, self._own_folders)
        if offence is None:
            if event == "open":
                paths = select_paths(event, arguments)
                for path in paths:
                    self.opened_paths.add(resolve_path(path))
                if arguments[2] & os.O_CREAT:
                    create_parent_folders(paths)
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
        real_paths = [resolve_path(path) for path in select_paths(event, arguments)[:1]]
        is_import = any(code.co_filename.startswith(IMPORTLIB_PREFIX) for code in library_calls)
        return not is_import or any(self._file_rules.is_secret(path) for path in real_paths)

    # -- Afterwards: who is to blame for what a library was refused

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


# -- The call stack


def _list_frames(frame: FrameType | None) -> list[FrameType]:
    """Return a frame and those of all its callers, innermost first, without mere stand-ins."""
    frames = []
    while frame is not None:
        if not is_forwarding(frame.f_code):
            frames.append(frame)
        frame = frame.f_back
    return frames


def _find_imported_module(calls: list[CodeType]) -> str | None:
    """Return the name of the outermost module that is being imported in some calls, if any.

    `calls` is a part of a call stack, innermost call first.
    """
    name = None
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
    """Replace each of the `UNAUDITED_FUNCTIONS` that this Python has with one that refuses."""
    for qualified_name in UNAUDITED_FUNCTIONS:
        module_name, _, function_name = qualified_name.rpartition(".")
        module_names = [module_name]
        if module_name == "os":
            module_names.append(os.name)  # `os` imports its functions from `posix` or `nt`.
        with suppress(ImportError):
            for name in module_names:
                namespace = vars(importlib.import_module(name))
                if function_name in namespace:
                    namespace[function_name] = _make_refusing_function(qualified_name)


def _make_refusing_function(event: str) -> Callable[..., NoReturn]:
    """Return a function that raises an audit event, and fails even if the hook lets that pass."""

    def refuse(*arguments: object, **keywords: object) -> NoReturn:
        sys.audit(event)
        raise PermissionError(f"{event} cannot be called while a submission is graded")

    return refuse
