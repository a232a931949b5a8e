"""Grades one case in a worker process, while other workers test the same submission.

Workers cannot disturb each other, because each case has its own working folder. Just before a suite
writes a file, or a case prints or asks for input, the worker ends and hands the case back to the
main process. It does the same with a case that changes a global variable of its suite. A worker
that is the only one may write files.
"""

from __future__ import annotations

import builtins
import copy
import inspect
import io
import pickle
import sys
from collections.abc import Iterable
from dataclasses import replace
from functools import partial
from types import FrameType
from typing import Any, NoReturn

from emulators.engine.stand_ins.loader import GRADED_MARKER
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.edited_lectures import replace_lecture_files
from emulators.execution.isolation import access_rules, audit_hook
from emulators.execution.workers.worker import current_worker
from emulators.support.base.replaced_files import REPLACEMENTS
from emulators.support.base.source_locations import is_framework_file, is_library_file
from emulators.support.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE
from emulators.support.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES, is_installed
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome

_grader: Grader | None = None
"""The grader of this worker process."""


# -- Starting a worker


class CaseWorkerInitializer:
    """Prepares a worker process for `grade_in_worker`, by giving it a copy of a grader."""

    def __init__(self, grader: Grader, is_only_worker: bool = False) -> None:
        self._grader = grader
        self._is_only_worker = is_only_worker

    def __call__(self) -> None:
        """Install the grader in this process, and intercept all side effects from now on."""
        global _grader
        _grader = self._grader
        _intercept_side_effects(_DEBUGGER_EVENTS if self._is_only_worker else _SIDE_EFFECT_EVENTS)

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickle this for a new interpreter, which has to load the suite before the grader."""
        grader = copy.copy(self._grader)
        grader.known_verdicts = {}  # Another thread is adding to the original.
        lecture = grader.submission.lecture
        pickled_grader = pickle_without_cases(grader)
        files = (sys.path, SCRIPT_BY_TEMP_FILE, REPLACEMENTS)
        return _rebuild_initializer, (*files, lecture, pickled_grader, self._is_only_worker)


def _rebuild_initializer(
    import_path: list[str],
    scripts: dict[str, str],
    replacements: dict[str, str],
    lecture: int,
    pickled_grader: bytes,
    is_only_worker: bool,
) -> CaseWorkerInitializer:
    """Unpickle a `CaseWorkerInitializer` in a new interpreter."""
    sys.path[:] = import_path
    SCRIPT_BY_TEMP_FILE.update(scripts)
    replace_lecture_files(replacements)
    with capture_output():  # The main process has already shown what loading the suite prints.
        cases = load_cases(lecture)
    return CaseWorkerInitializer(unpickle_with_cases(pickled_grader, cases), is_only_worker)


# -- Grading a case


def grade_in_worker(case_name: str, earlier_verdicts: bytes) -> bytes:
    """Grade a case in this worker process, and return the pickled verdict.

    `earlier_verdicts` is a pickled dictionary of the verdicts on which the case depends, by name.
    After a suite error, or if the case has changed a global variable of its suite, the worker exits
    instead, and the main process grades the case again.
    """
    assert _grader is not None
    case = _grader.cases[case_name]
    _grader.known_verdicts.update(unpickle_with_cases(earlier_verdicts, _grader.cases.values()))

    globals_before = [(name, _copy_collections(value)) for name, value in _list_suite_globals(case)]
    verdict = _grader.grade(case)
    # The cases of such a suite may rely on what another one leaves behind in the same process.
    if verdict.outcome is Outcome.SUITE_ERROR or globals_before != _list_suite_globals(case):
        _hand_case_back()
    return pickle_without_cases(verdict)


def _list_suite_globals(case: Case) -> list[tuple[str, Any]]:
    variables = getattr(inspect.unwrap(case.function), "__globals__", {})
    return [(name, value) for name, value in variables.items() if not name.startswith("__")]


def _copy_collections(value: Any, depth: int = 4) -> Any:
    """Copy the dictionaries, lists and sets in a value, down to `depth`. Share everything else."""
    if depth > 0 and isinstance(value, dict):
        return {key: _copy_collections(item, depth - 1) for key, item in value.items()}
    if depth > 0 and isinstance(value, list):
        return [_copy_collections(item, depth - 1) for item in value]
    if isinstance(value, set):
        return value.copy()
    return value


# -- Pickling. A case holds a function of the suite, which each process has loaded by itself.
# So only its name and its sentence are sent.


def pickle_without_cases(value: object) -> bytes:
    """Pickle a value for a process that has the same suite. Cases are only referred to by name."""
    buffer = io.BytesIO()
    _CasePickler(buffer).dump(value)
    return buffer.getvalue()


def unpickle_with_cases(data: bytes, cases: Iterable[Case]) -> Any:
    """Load the result of `pickle_without_cases`, and fill in the `cases` of this process."""
    return _CaseUnpickler(data, cases).load()


class _CasePickler(pickle.Pickler):
    def persistent_id(self, value: object) -> tuple[str, str] | None:
        return (value.name, value.sentence) if isinstance(value, Case) else None


class _CaseUnpickler(pickle.Unpickler):
    def __init__(self, data: bytes, cases: Iterable[Case]) -> None:
        super().__init__(io.BytesIO(data))
        self._cases = {case.name: case for case in cases}

    def persistent_load(self, key: tuple[str, str]) -> Case:
        name, sentence = key
        return replace(self._cases[name], sentence=sentence)


# -- Side effects, at which the worker hands its case back


_DEBUGGER_EVENTS = frozenset({"builtins.breakpoint", "pdb.Pdb"})
_SIDE_EFFECT_EVENTS = _DEBUGGER_EVENTS | {
    "open",
    "os.remove",
    "os.rename",
    "os.mkdir",
    "os.rmdir",
    "os.link",
    "os.symlink",
    "os.truncate",
    "os.chdir",
    "os.fork",
    "os.system",
    "subprocess.Popen",
    "socket.bind",
    "sqlite3.connect",
}
"""The audit events (PEP 578) with which code may act on something outside its process."""


def _intercept_side_effects(events: frozenset[str]) -> None:
    """Hand the case back before it prints, reads input, installs a package or raises an event."""
    sys.stdout = sys.stderr = _InterceptedOutput()
    builtins.input = _hand_case_back
    sys.meta_path.insert(0, _InstallationInterceptor())
    audit_hook.add_listener(partial(_intercept_audit_event, events))


class _CaseHandedBack(Exception):
    """The error with which a worker ends if the main process has to grade its case."""


def _hand_case_back(*_arguments: object) -> NoReturn:
    """End this worker, so that the main process grades the case. It also stands in for `input`."""
    current_worker().exit_with_error(_CaseHandedBack())


class _InterceptedOutput(io.TextIOBase):
    """An output stream that hands the case back to the main process once anything is printed."""

    def write(self, text: str) -> int:
        if text:
            _hand_case_back()
        return 0


class _InstallationInterceptor:
    """An import finder that hands the case back if an import would install a package."""

    def find_spec(self, name: str, *_location: object) -> None:
        if name in AUTO_INSTALLED_PACKAGES and not is_installed(name):
            _hand_case_back()


def _intercept_audit_event(
    events: frozenset[str], event: str, arguments: tuple[Any, ...], frame: FrameType | None
) -> None:
    """Hand the case back if a suite acts outside the process."""
    if event not in events:
        return
    if event == "open":
        flags = arguments[2]  # The arguments are the path, the mode and the flags.
        if not flags & access_rules.WRITE_FLAGS:
            return
    if _is_called_by_suite(frame):
        _hand_case_back()


def _is_called_by_suite(frame: FrameType | None) -> bool:
    """Return whether a suite has called the code in a frame, directly or through libraries.

    All others may write files: the framework writes recordings and a lecture's data, Python writes
    cached bytecode, and the program is confined to its working folder.
    """
    if frame is not None and frame.f_code.co_filename.startswith("<frozen importlib"):
        return False
    while frame is not None:
        code = frame.f_code
        if not is_library_file(code.co_filename) and not audit_hook.is_forwarding(code):
            return not is_framework_file(code.co_filename) and GRADED_MARKER not in frame.f_builtins
        frame = frame.f_back
    return False
