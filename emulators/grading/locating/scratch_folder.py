"""Keeps an edited program from changing anything outside a scratch folder.

One small edit turns "remove my logs" into "remove everything else". So an edited program obeys the
`access_rules` of class grading, except that it may read anything. It runs in the caller's process,
since a browser has no other. The rules therefore apply only while its code is on the call stack,
but they apply for good: a finalizer may run long after the search.

A file of the working folder is copied there when the program reads it, lists its folder, or asks
whether either exists. Until then, calls such as `os.stat` do not see it.
"""

from __future__ import annotations

import atexit
import gc
import os
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from pkgutil import resolve_name
from types import CodeType, FrameType
from typing import Any, NoReturn

from emulators.base.files import temporary_folder
from emulators.base.source_locations import is_engine_file, is_program_file, location_of_frame
from emulators.course.templates.unedited import folder_for_copies
from emulators.grading.isolation import access_rules, audit_hook
from emulators.grading.locating.edited_program import is_edited_code

_MAX_COPIED_FILES = 500
_MAX_COPIED_BYTES = 20_000_000
_UNAUDITED_FUNCTIONS = (
    *access_rules.UNAUDITED_FUNCTIONS,
    *access_rules.THREAD_STARTERS,
)
_DEFERRING_FUNCTIONS = ("atexit.register", "weakref.finalize.__init__")
"""These arrange a later call, say of `os.remove`, that would have no edited code on its stack."""
_INSPECTING_FUNCTIONS = ("os.path.exists", "os.path.isdir", "os.path.isfile", "pathlib.Path.stat")
"""These raise no audit event, but have to see the copies of the user's files."""
_ENGINE_EVENTS = ("signal.", "ctypes.", "gc.", "sys.", "_thread.")
"""What the engine may do in the middle of a program, as when it starts the watchdog."""

_scratch: ScratchFolder | None = None


class ScratchFolder:
    """Holds the temporary files and the working folder of edited programs.

    The working folder stands in for the user's, which may be huge. So it starts empty, and gets a
    copy of a file only when the program is about to read, list or inspect it.
    """

    def __init__(self, root: Path) -> None:
        self.root = root
        self.hindered_line: str | None = None
        """The first line that could not do here what it would do in an ordinary run."""
        self._working_folder = root / "current"
        self._users_folder = Path.cwd()
        self._copied_sizes: dict[Path, int] = {}

    @contextmanager
    def as_working_folder(self) -> Iterator[None]:
        """Run the block in an empty working folder, so that no trial depends on the one before."""
        shutil.rmtree(self._working_folder, ignore_errors=True)
        self._working_folder.mkdir(parents=True, exist_ok=True)
        self._copied_sizes.clear()
        try:
            os.chdir(self._working_folder)
            yield
        finally:
            os.chdir(self._users_folder)

    def may_provide(self, name: str) -> bool:
        """Return whether a path could be in the working folder, without the cost of resolving."""
        return not os.path.isabs(name) or name.startswith(str(self._working_folder))

    def provide(self, name: str | bytes, is_read: bool) -> None:
        """Copy from the user's folder what the program needs in order to use a path."""
        if not self.may_provide(os.fsdecode(name)):
            return
        path = Path(os.fsdecode(name)).resolve()
        if not path.is_relative_to(self._working_folder):
            return
        original = self._users_folder / path.relative_to(self._working_folder)
        if original.parent.is_dir():
            path.parent.mkdir(parents=True, exist_ok=True)
        if is_read:
            self._copy_once(original, path)
            if original.is_dir():
                for entry in original.iterdir():
                    self._copy_once(entry, path / entry.name)

    def _copy_once(self, original: Path, copy: Path) -> None:
        if copy in self._copied_sizes or copy.exists() or not original.exists():
            return
        size = original.stat().st_size
        total_size = size + sum(self._copied_sizes.values())
        if total_size > _MAX_COPIED_BYTES or len(self._copied_sizes) >= _MAX_COPIED_FILES:
            self.note_hindrance()
            return
        self._copied_sizes[copy] = size
        if original.is_dir():
            copy.mkdir()
        elif original.is_file():
            shutil.copyfile(original, copy)

    def note_hindrance(self) -> None:
        """Make the line that the program is executing the `hindered_line`, unless there is one."""
        if self.hindered_line is None and (location := location_of_frame(sys._getframe())):
            self.hindered_line = f"line {location.line} of {Path(location.file).name}"


@contextmanager
def confining_edits() -> Iterator[ScratchFolder]:
    """Provide the scratch folder for the edited programs that run within the block."""
    audit_hook.add_listener(_audit)
    folder_for_copies()  # It outlives the search, so it must not be created in the scratch folder.
    with temporary_folder("locate-") as root, ExitStack() as stack:

        def replace(owner: object, name: str, value: object) -> None:
            stack.callback(setattr, owner, name, getattr(owner, name))
            setattr(owner, name, value)

        scratch = ScratchFolder(root)
        replace(sys.modules[__name__], "_scratch", scratch)
        replace(tempfile, "tempdir", str(root))
        for qualified_names, wrap in (
            (_UNAUDITED_FUNCTIONS, _refuse_for_edits),
            (_DEFERRING_FUNCTIONS, _ignore_for_edits),
            (_INSPECTING_FUNCTIONS, _provide_path_first),
        ):
            for qualified_name in qualified_names:
                owner_name, _, name = qualified_name.rpartition(".")
                with suppress(ImportError, AttributeError):  # Each system lacks some of them.
                    owner = resolve_name(owner_name)
                    replace(owner, name, wrap(getattr(owner, name)))
        # An aborted run may leave a redirection open, which puts a stale stream back when it is
        # collected. The report would then go there.
        for stream in ("stdin", "stdout", "stderr"):
            replace(sys, stream, getattr(sys, stream))
        stack.callback(gc.collect)  # Windows cannot remove the files that runs have left open.
        yield scratch


def _refuse_for_edits(function: Callable[..., Any]) -> Callable[..., Any]:
    def wrapper(*arguments: Any, **keywords: Any) -> Any:
        if _list_calls_by_edited_code(sys._getframe(1)) is not None:
            _refuse(f"it calls {function!r}")
        return function(*arguments, **keywords)

    return wrapper


def _ignore_for_edits(function: Callable[..., Any]) -> Callable[..., Any]:
    is_decorator = function is atexit.register  # which has not been replaced yet

    def wrapper(*arguments: Any, **keywords: Any) -> Any:
        is_direct_call = _list_calls_by_edited_code(sys._getframe(1)) == []
        if is_direct_call:  # A library may still clean up.
            return arguments[0] if is_decorator else None
        return function(*arguments, **keywords)

    return wrapper


def _provide_path_first(function: Callable[..., Any]) -> Callable[..., Any]:
    def wrapper(*arguments: Any, **keywords: Any) -> Any:
        if _scratch and arguments and _scratch.may_provide(str(arguments[0])):
            _audit("os.listdir", arguments, sys._getframe())
        return function(*arguments, **keywords)

    return wrapper


def _audit(event: str, arguments: tuple[Any, ...], frame: FrameType | None) -> None:
    if not access_rules.has_rule(event):
        return
    calls = _list_calls_by_edited_code(frame)
    if calls is None or access_rules.is_harmless(event, by_library=bool(calls)):
        return
    if calls and is_engine_file(calls[0].co_filename) and event.startswith(_ENGINE_EVENTS):
        return

    # Even `os.chdir` must stay inside: a suite that removes a run's files would follow the program.
    writable_folders = [str(_scratch.root)] if _scratch else []
    if offence := access_rules.find_outside_effect(event, arguments, writable_folders):
        _refuse(offence)

    if _scratch:
        is_update = event == "open" and "r+" in arguments
        is_read = is_update or event == "os.chdir" or access_rules.is_reading(event, arguments)
        with suppress(OSError):  # The program's own call will report that.
            for path in access_rules.select_paths(event, arguments):
                _scratch.provide(path, is_read)


def _list_calls_by_edited_code(frame: FrameType | None) -> list[CodeType] | None:
    """Return the calls that lead from edited code to a frame, innermost first.

    Return None if no edit is behind the frame. That includes our own copying, and the import of a
    library, which does the same as in an ordinary run.
    """
    calls: list[CodeType] = []
    while frame is not None:
        code = frame.f_code
        if is_edited_code(frame) or (_scratch and access_rules.runs_thread(code)):
            return calls
        if code is _audit.__code__:
            return None
        is_import = code.co_filename.startswith(access_rules.IMPORTLIB_PREFIX)
        if is_import and not any(is_program_file(call.co_filename) for call in calls):
            return None
        calls.append(code)
        frame = frame.f_back
    return None


def _refuse(offence: str) -> NoReturn:
    if _scratch:
        _scratch.note_hindrance()
    raise access_rules.Forbidden(offence)
