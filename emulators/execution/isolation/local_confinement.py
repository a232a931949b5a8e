"""Gives a program the working folder and the `access_rules` of a class, in the user's own process.

That protects the files of whoever grades it, and shows a student what the instructor will see. A
browser has no other process, and a debugger needs this one. A `RunSandbox` does the same for the
replay of a graded run. Unlike `confinement`, this guards only against accidents: it exempts the
framework, and what a library does while it is imported.

The rules apply while the program's code is on the call stack, and they apply for good: a finalizer
may run long after its case.
"""

from __future__ import annotations

import atexit
import os
import shutil
import sys
import tempfile
import weakref
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from functools import cache, cached_property, partial
from pathlib import Path
from pkgutil import resolve_name
from types import CodeType, FrameType
from typing import Any

from emulators.engine.simulation.observers import Observers
from emulators.engine.stand_ins import console_commands, debuggers, loader
from emulators.engine.stand_ins.threads import Thread
from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.unedited import folder_for_copies
from emulators.execution.isolation import access_rules, audit_hook
from emulators.execution.isolation.program_copy import (
    copy_program,
    prevent_reuse,
    set_copy_aside,
)
from emulators.execution.isolation.working_folder import (
    FOLDER_VARIABLES,
    create_working_folder,
)
from emulators.support.base.source_locations import (
    is_engine_file,
    is_program_file,
    location_of_frame,
)
from emulators.support.base.usage_error import UsageError
from emulators.support.base.user_paths import keeping_users_folder
from emulators.support.bootstrap.host import is_traced

__roles__ = ("validates_program", "takes_suite_calls")

_MODULES_THAT_CALL_FOR_PROGRAMS = (__name__, Thread.__module__, "threading")
_WORKING_FOLDER_NAME = "work"
"""It has had this name in every release, at home and in a class."""
_OBSERVERS_FILE = Observers.emit.__code__.co_filename
_active: Workspace | None = None


class WorkspaceError(UsageError):
    """Raised if the temporary folders of a program cannot be made."""


class Workspace:
    """The temporary folders of one program, which are removed when it is closed.

    `original` is the program's file or folder. The program may read that folder, but it may change
    it only if the workspace `has_copy`. Raises `WorkspaceError`.
    """

    def __init__(self, lecture: int, original: Path, has_copy: bool = False) -> None:
        self._lecture = lecture
        self._has_copy = has_copy
        self._original_folder = (original if original.is_dir() else original.parent).resolve()
        with _explaining_failure():
            self._root = Path(tempfile.mkdtemp(dir=folder_for_copies()))
        self.working_folder = self._root / _WORKING_FOLDER_NAME
        self._program_folder = self._original_folder
        self.program = original
        """The file or folder to grade."""
        if has_copy:
            self._program_folder = self._root / "submission"
            self.program = self._program_folder / ("" if original.is_dir() else original.name)
        self._extra_folders: list[str] = []
        self.needs_copy = False
        """Whether the program was aborted, because it was about to change its own folder."""
        self.refusals: dict[str, None] = {}
        """What the program was not allowed to do, each with its line."""
        self._is_fresh = False
        self.refresh()

    def close(self) -> None:
        """Remove the folders."""
        if self._has_copy:
            set_copy_aside(self._program_folder)
        shutil.rmtree(self._root, ignore_errors=True)

    def refresh(self) -> None:
        """Fill the folders again, if a program has changed them. Raises `WorkspaceError`."""
        if self._is_fresh:
            return
        self.close()
        with _explaining_failure():
            create_working_folder(self.working_folder, current_course(), self._lecture)
        if self._has_copy:
            copy_program(self._original_folder, self._program_folder)
        self._is_fresh = True

    @contextmanager
    def confining(self) -> Iterator[None]:
        """Run the block in the working folder, and confine the programs that it loads.

        The block may end early, and its result is worthless, if `needs_copy` is true afterward.
        """
        audit_hook.add_listener(_audit)
        with keeping_users_folder(), ExitStack() as stack:

            def replace(owner: object, name: str, value: object) -> None:
                stack.callback(setattr, owner, name, getattr(owner, name))
                setattr(owner, name, value)

            if _active is None:
                for owner, name, wrap in _list_wrapped_functions():
                    replace(owner, name, wrap(getattr(owner, name)))
            replace(sys.modules[__name__], "_active", self)
            replace(loader, "is_grading", True)
            replace(console_commands, "is_confined", True)
            replace(tempfile, "tempdir", str(self.working_folder))
            os.chdir(self.working_folder)
            try:
                yield
            except KeyboardInterrupt:
                if not self.needs_copy:
                    raise

    def find_offence(
        self, event: str, arguments: tuple[Any, ...], may_read_all: bool
    ) -> str | None:
        """Describe how an event breaks the rules, or return None."""
        own_folders = (
            str(self.working_folder),
            str(self._program_folder),
            *self._extra_folders,
        )
        if offence := access_rules.find_outside_effect(event, arguments, own_folders):
            return offence
        if not self._has_copy and access_rules.find_outside_effect(
            event, arguments, [str(self.working_folder)]
        ):
            self.needs_copy = True
            raise KeyboardInterrupt  # The engine lets nothing else end a run at once.

        paths = access_rules.select_paths(event, arguments)
        if not access_rules.is_reading(event, arguments):
            self._is_fresh = False
            for path in paths:
                prevent_reuse(path)
            if event == "open" and arguments[2] & os.O_CREAT:
                access_rules.create_parent_folders(paths)
            return None
        # The rules have to load every lecture, so the usual cases are settled without them.
        real_paths = [os.path.join(access_rules.resolve_path(path), "") for path in paths]
        if may_read_all or all(path.startswith(self._usual_prefixes) for path in real_paths):
            return None
        return self._rules.find_offence(event, arguments, own_folders)

    @cached_property
    def _usual_prefixes(self) -> tuple[str, ...]:
        course = current_course()
        folders = [self.working_folder, self._program_folder]
        if self._lecture in course:
            secrets = [*course.spoiler_paths(self._lecture), course.suite_path(self._lecture)]
            folders += [
                path
                for path in access_rules.list_data_paths(course, [course[self._lecture]])
                if not any(secret.is_relative_to(path) for secret in secrets)
            ]
        return access_rules.make_prefixes(folders)

    @cached_property
    def _rules(self) -> access_rules.FileRules:
        return access_rules.FileRules(current_course(), [str(self._program_folder)])


class _RunWorkspace(Workspace):
    """The workspace of a run that a user watches, which cannot be aborted and repeated on a copy.

    The original files are executed, so that the user can edit them and set breakpoints. But a
    program that looks for its folder through `__file__` finds a copy, which it may change.
    """

    def __init__(self, lecture: int, original: Path, settings: Mapping[str, object]) -> None:
        super().__init__(lecture, original)
        self._extra_folders = _restore_temporary_folders(settings)
        self._project_folder = self._root / "project"
        self._program_folder = self._project_folder / self._original_folder.name
        self._has_copy = True
        self._current_folder = self.working_folder

    @contextmanager
    def confining(self) -> Iterator[None]:
        """Run the block in the working folder, and confine the programs that it loads."""
        self.working_folder.mkdir(exist_ok=True)  # The program may have removed it.
        loader.provide_folder_copy = self._provide_copy
        try:
            with super().confining():
                with suppress(OSError):  # The program may have gone to another, or removed it.
                    os.chdir(self._current_folder)
                yield
                with suppress(OSError):
                    self._current_folder = Path.cwd()
        finally:
            loader.provide_folder_copy = None

    def _provide_copy(self) -> Path:
        if not self._project_folder.exists():
            course = current_course()
            with _explaining_failure():
                self._project_folder.mkdir()
                # From the course's `exercises`, a program reaches the lecture's data through "..".
                if any(self._original_folder.parent.samefile(root) for root in course.roots):
                    create_working_folder(self._project_folder, course, self._lecture)
            copy_program(self._original_folder, self._program_folder)
        return self._program_folder

    @cached_property
    def _usual_prefixes(self) -> tuple[str, ...]:
        folders = [self._original_folder, self._project_folder]
        return super()._usual_prefixes + access_rules.make_prefixes(folders)


def _restore_temporary_folders(settings: Mapping[str, object]) -> list[str]:
    """Make again the folders that a case has made with `tempfile` and passed on as constants.

    They lay in the working folder of the grading. They need the same paths, which the recorded
    messages may contain. Return these, resolved.
    """
    folders = []
    for value in settings.values():
        path = Path(value) if isinstance(value, str) else None
        if path is None or not path.is_absolute() or path.parent.name != _WORKING_FOLDER_NAME:
            continue
        if not path.name.startswith(tempfile.gettempprefix()):
            continue
        with suppress(OSError):  # The recording may be from another computer.
            for folder in reversed((path, *path.parents)):
                if not folder.exists():
                    folder.mkdir()
                    atexit.register(_remove_restored_folder, folder, with_files=folder == path)
            folders.append(access_rules.resolve_path(path))
    return folders


def _remove_restored_folder(folder: Path, with_files: bool) -> None:
    with suppress(OSError):
        if with_files:
            shutil.rmtree(folder)
        else:
            folder.rmdir()


class RunSandbox:
    """A context manager that confines a program as `grade` does, in a run outside a test case.

    It may be entered many times, as for each step, and keeps its folders for as long as it exists.
    Within another confinement it does nothing, so that the runs of a search share one folder.
    """

    def __init__(self, lecture: int, program: Path, settings: Mapping[str, object]) -> None:
        self._create_workspace = partial(_RunWorkspace, lecture, program, settings)
        self._open_blocks: list[ExitStack] = []

    def __enter__(self) -> None:
        block = ExitStack()
        if _active is None:
            block.enter_context(self._workspace.confining())
        self._open_blocks.append(block)

    def __exit__(self, *error: object) -> None:
        self._open_blocks.pop().close()

    @cached_property
    def _workspace(self) -> Workspace:
        workspace = self._create_workspace()
        weakref.finalize(self, workspace.close)
        return workspace


@contextmanager
def _explaining_failure() -> Iterator[None]:
    try:
        yield
    except (OSError, UsageError) as error:
        raise WorkspaceError(f"the working folder could not be prepared: {error}") from None


# -- checking an event


def _audit(event: str, arguments: tuple[Any, ...], frame: FrameType | None) -> None:
    # Python itself stops the tracing when a `LoopProof` ends an endless loop.
    if not access_rules.has_rule(event) or event == "sys.settrace":
        return
    if not _may_be_behind_program(frame):
        return

    # Within a program, the engine may read anything, and start the watchdog.
    is_forbidden = access_rules.is_forbidden(event)
    trusts_engine = is_forbidden or access_rules.is_reading(event, arguments)
    calls = _list_calls_by_program(frame, trusts_engine)
    if calls is None or access_rules.is_harmless(event, by_library=bool(calls)):
        return

    is_debugger = bool(calls) and is_traced()  # It may talk to its editor.
    if is_debugger and is_forbidden:
        return
    is_by_engine = any(is_engine_file(call.co_filename) for call in calls)
    if is_by_engine and not access_rules.find_outside_effect(
        event, arguments, [str(folder_for_copies())]
    ):
        return

    if _active is None:
        offence = access_rules.find_outside_effect(event, arguments, [])
    else:
        offence = _active.find_offence(event, arguments, may_read_all=is_debugger)
    if offence is None:
        return
    if _active is not None and (location := location_of_frame(frame)):
        _active.refusals[f"in line {location.line} of {Path(location.file).name}, {offence}"] = None
    raise access_rules.Forbidden(offence)


def _may_be_behind_program(frame: FrameType | None) -> bool:
    """Rule out most events quickly: unlike `f_code`, these attributes raise no audit event."""
    while frame is not None:
        if loader.GRADED_MARKER in frame.f_builtins:
            return True
        module_name = frame.f_globals.get("__name__")
        if module_name in _MODULES_THAT_CALL_FOR_PROGRAMS and _calls_for_program(frame.f_code):
            return True
        frame = frame.f_back
    return False


def _calls_for_program(code: CodeType) -> bool:
    """Return whether code calls a function that a program has chosen, such as a thread's target."""
    is_thread = _active is not None and access_rules.runs_thread(code)
    return is_thread or code is _call_for_program.__code__


def _list_calls_by_program(
    frame: FrameType | None, trusts_engine: bool = False
) -> list[CodeType] | None:
    """Return the calls that lead from a graded program to a frame, innermost first.

    Return None if no such program is behind the frame. That includes our own checks, observers such
    as that of ``--log``, a debugger's prompt, and the import of a library. With `trusts_engine`, it
    includes all that the engine does for a program.
    """
    calls: list[CodeType] = []
    while frame is not None:
        code = frame.f_code
        if _calls_for_program(code):
            return calls
        if loader.GRADED_MARKER in frame.f_builtins and is_program_file(code.co_filename):
            return calls
        if code is _audit.__code__ or code.co_filename == _OBSERVERS_FILE:
            return None
        if debuggers.is_debugger_at_work(frame):
            return None
        is_import = code.co_filename.startswith(access_rules.IMPORTLIB_PREFIX)
        if is_import and not any(is_program_file(call.co_filename) for call in calls):
            return None
        is_wrapper = code.co_filename == _audit.__code__.co_filename
        if not (is_wrapper or audit_hook.is_forwarding(code) or code is Thread.start.__code__):
            if trusts_engine and is_engine_file(code.co_filename):
                return None
            calls.append(code)
        frame = frame.f_back
    return None


# -- functions that the audit hook would not see

_Function = Callable[..., Any]


@cache
def _list_wrapped_functions() -> list[tuple[object, str, Callable[[_Function], _Function]]]:
    """Return the owner and the name of each function to wrap, and the function that wraps it."""
    wrappers: dict[str, Callable[[_Function], _Function]] = {
        name: partial(_add_event, name)
        for name in access_rules.UNAUDITED_FUNCTIONS
        if not name.startswith("readline.")  # Importing it would change the user's terminal.
    }
    wrappers["atexit.register"] = _skip_exit_handler
    wrappers["weakref.finalize.__init__"] = _confine_finalizer
    wrappers["os._Environ.__getitem__"] = _move_home  # `expanduser` and `getenv` end there too.

    functions = []
    for qualified_name, wrap in wrappers.items():
        owner_name, _, name = qualified_name.rpartition(".")
        with suppress(ImportError, AttributeError):  # Each system lacks some of them.
            owner = resolve_name(owner_name)
            if hasattr(owner, name):
                functions.append((owner, name, wrap))
    return functions


def _add_event(event: str, function: _Function) -> _Function:
    def wrapper(*arguments: Any, **keywords: Any) -> Any:
        _audit(event, (), sys._getframe())
        return function(*arguments, **keywords)

    return wrapper


def _skip_exit_handler(register: _Function) -> _Function:
    def wrapper(handler: _Function, /, *arguments: Any, **keywords: Any) -> Any:
        if _list_calls_by_program(sys._getframe()) == []:  # A library may still clean up.
            return handler
        return register(handler, *arguments, **keywords)

    return wrapper


def _confine_finalizer(initialize: _Function) -> _Function:
    """A finalizer such as `os.remove` would have none of the program's code on its call stack."""

    def wrapper(
        self: object, owner: object, callback: _Function, /, *arguments: Any, **keywords: Any
    ) -> None:
        if _list_calls_by_program(sys._getframe()) == []:
            callback = partial(_call_for_program, callback)
        initialize(self, owner, callback, *arguments, **keywords)

    return wrapper


def _call_for_program(function: _Function, /, *arguments: Any, **keywords: Any) -> Any:
    """Call a finalizer. Python would print its refusal or its abortion, as it cannot raise them."""
    try:
        return function(*arguments, **keywords)
    except access_rules.Forbidden:
        return None
    except KeyboardInterrupt:
        if _active is None or not _active.needs_copy:
            raise
        return None


def _move_home(get_variable: _Function) -> _Function:
    """Make the working folder a program's home. pip and the libraries keep the user's."""

    def wrapper(environment: object, name: object) -> Any:
        if _active is not None and name in FOLDER_VARIABLES:
            calls = _list_calls_by_program(sys._getframe(), trusts_engine=True)
            if calls is not None:
                return str(_active.working_folder)
        return get_variable(environment, name)

    return wrapper
