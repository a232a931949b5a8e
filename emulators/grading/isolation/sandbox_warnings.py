"""Tells students which of their lines the sandbox will block when the class is graded.

Nothing is blocked here. While a case runs, we only record what the program asks the system for.
Afterward the `access_rules` are applied to that, with the student's folders in the roles of the
sandbox's. In doubt there is no warning.
"""

from __future__ import annotations

import ast
import os
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import cached_property
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, NamedTuple

from emulators.base.source_locations import is_program_file
from emulators.bootstrap.course_folders import course_roots
from emulators.course.catalog import current_course
from emulators.Device import Device
from emulators.grading.isolation import access_rules, audit_hook
from emulators.inspection.source import cached_syntax_tree, read_source
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.stand_ins.loader import Loader

_EXEMPT_MODULES = ("emulators", "platform", "uuid", "linecache")
"""These try things of their own accord, and do without them in the sandbox. The rest of the
standard library does only what the program asks for."""
_VITAL_EVENTS = ("socket.connect", "socket.bind", "socket.sendto", "sqlite3.", "subprocess.")
"""What an installed package is not expected to do without, apart from files."""


class _Access(NamedTuple):
    file: str
    line: int
    event: str
    paths: tuple[str, ...]
    mode: tuple[Any, ...]
    """The mode and the flags with which a file is opened."""
    working_folder: str


_watch: _ProgramWatch | None = None


@contextmanager
def collecting_warnings(submission: Path) -> Iterator[list[str]]:
    """Watch the program in a folder or file. Yield a list that gets the warnings at the end."""
    global _watch
    audit_hook.add_listener(_on_event)
    previous_watch = _watch
    watch = _ProgramWatch(submission if submission.is_dir() else submission.parent)
    warnings: list[str] = []
    with ExitStack() as stack:
        for event in access_rules.UNAUDITED_FUNCTIONS + access_rules.THREAD_STARTERS:
            module_name, _, name = event.partition(".")
            module = sys.modules.get(module_name)
            if function := getattr(module, name, None):
                stack.callback(setattr, module, name, function)
                setattr(module, name, _add_event(function, event))
        _watch = watch
        try:
            yield warnings
        finally:
            _watch = previous_watch
    warnings += watch.list_warnings()


def _add_event(function: Callable[..., Any], event: str) -> Callable[..., Any]:
    def wrapper(*arguments: Any, **keywords: Any) -> Any:
        _on_event(event, (), sys._getframe(1))
        return function(*arguments, **keywords)

    return wrapper


def _on_event(event: str, arguments: tuple[Any, ...], frame: FrameType | None) -> None:
    if watch := _watch:
        watch.record(event, arguments, frame)


class _ProgramWatch:
    """What the program in a folder has done during one case."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder.resolve()
        self._prefix = os.path.join(self._folder, "")
        self._working_folder = Path.cwd()
        self._files: set[str] = set()
        self._accesses: dict[_Access, None] = {}
        # Comparing the whole framework, as the sandbox does, would take longer than many cases.
        modules = filter(None, map(sys.modules.get, access_rules.PROTECTED_STDLIB_MODULES))
        owners: list[Any] = [*modules, Device, Medium, MessageStub]
        self._original_namespaces = {owner: dict(vars(owner)) for owner in owners}

    def record(self, event: str, arguments: tuple[Any, ...], frame: FrameType | None) -> None:
        """Record an audit event if there is a rule about it, and the program has asked for it."""
        if event == "exec" and isinstance(arguments[0], CodeType):
            file = arguments[0].co_filename
            if file.startswith(self._prefix) and is_program_file(file):
                self._files.add(file)
        if not access_rules.has_rule(event):
            return
        caller = self._find_responsible_frame(event, frame)
        if caller is None:
            return
        if event == "sys.settrace" and frame is caller and "settrace" not in frame.f_code.co_names:
            return  # Python itself stops the tracing when a `LoopProof` ends an endless loop.

        paths: tuple[str, ...] = ()
        if not access_rules.is_forbidden(event):
            paths = tuple(map(os.fsdecode, access_rules.select_paths(event, arguments)))
            if not paths:
                return
        mode = arguments[1:] if event == "open" else ()
        file = caller.f_code.co_filename
        with suppress(OSError):  # The program may have removed its working folder.
            self._accesses[_Access(file, caller.f_lineno, event, paths, mode, os.getcwd())] = None

    def _find_responsible_frame(self, event: str, frame: FrameType | None) -> FrameType | None:
        """Return the program's innermost frame, unless the event is somebody else's business."""
        library = None  # the one that the program has called
        while frame is not None:
            file = frame.f_code.co_filename
            if file in self._files and Loader.of(frame.f_globals):
                break
            if not audit_hook.is_forwarding(frame.f_code):
                library, _, _ = str(frame.f_globals.get("__name__")).partition(".")
                is_import = file.startswith(access_rules.IMPORTLIB_PREFIX)
                if is_import or library in _EXEMPT_MODULES:
                    return None
            frame = frame.f_back

        if access_rules.is_harmless(event, by_library=library is not None):
            return None
        is_package = library is not None and library not in sys.stdlib_module_names
        if is_package and access_rules.is_forbidden(event) and not event.startswith(_VITAL_EVENTS):
            return None
        return frame

    def list_warnings(self) -> list[str]:
        """Return one warning for each line that has broken a rule."""
        offences = {(file, line): text for file, line, text in self._find_replaced_functions()}
        for access in self._accesses:
            with suppress(OSError, ValueError):  # The program's own call has rejected such a path.
                if offence := self._find_offence(access):
                    offences.setdefault((access.file, access.line), offence)
        return [
            f"{Path(file).name}, line {line} will be blocked by your instructor's grader: {offence}"
            for (file, line), offence in sorted(offences.items())
        ]

    def _find_offence(self, access: _Access) -> str | None:
        folders = {self._folder, self._working_folder, Path(access.working_folder)}
        for path in filter(Path.is_absolute, map(Path, access.paths)):
            folders.update(self._list_user_folders(path))
            # All these folders are elsewhere in the sandbox, so they must not be spelled out.
            for literal in self._path_literals:
                if str(path).startswith(str(literal)):
                    folders = {folder for folder in folders if not literal.is_relative_to(folder)}

        # The rules have to load every lecture, so the usual cases are settled without them.
        paths = [Path(os.path.normpath(Path(access.working_folder, name))) for name in access.paths]
        if paths and all(self._is_own_path(path, folders) for path in paths):
            return None
        own_folders = tuple(os.path.realpath(folder) for folder in folders)
        return self._rules.find_offence(access.event, (*paths, *access.mode), own_folders)

    def _is_own_path(self, path: Path, folders: set[Path]) -> bool:
        is_among_tests = any(path.is_relative_to(Path(root, "tests")) for root in course_roots())
        if is_among_tests and not path.is_relative_to(self._folder):
            return False
        return any(path.is_relative_to(folder) for folder in folders)

    @cached_property
    def _rules(self) -> access_rules.FileRules:
        return access_rules.FileRules(current_course(), [str(self._folder)])

    @cached_property
    def _path_literals(self) -> set[Path]:
        values = [node.value for _, node in self._walk_program() if isinstance(node, ast.Constant)]
        return {Path(value) for value in values if isinstance(value, str) and os.path.isabs(value)}

    def _list_user_folders(self, path: Path) -> list[Path]:
        """Return the home folder and the temporary folder, if the program may have asked for them.

        The sandbox provides both. But a path beside the program has been derived from `__file__`.
        """
        folders = [Path(tempfile.gettempdir()), Path(os.path.expanduser("~"))]
        for ancestor in self._folder.parents:
            if path.is_relative_to(ancestor):
                return [folder for folder in folders if folder.resolve() not in ancestor.parents]
        return folders

    def _find_replaced_functions(self) -> Iterator[tuple[str, int, str]]:
        replaced_names = {
            name: f"{owner.__name__}.{name}"
            for owner, namespace in self._original_namespaces.items()
            for name, original in namespace.items()
            if callable(original) and vars(owner).get(name) is not original
        }
        if not replaced_names:
            return
        # If the program has no such assignment, a package has made it, which the sandbox accepts.
        for file, node in self._walk_program():
            is_assigned = isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
            if is_assigned and node.attr in replaced_names and ast.unparse(node.value) != "self":
                yield file, node.lineno, f"it replaces {replaced_names[node.attr]}"

    def _walk_program(self) -> Iterator[tuple[str, Any]]:
        for file in self._files:
            with suppress(OSError, SyntaxError):  # It may have been edited since.
                for node in ast.walk(cached_syntax_tree(read_source(file))):
                    yield file, node
