"""A case as the job of a worker, beside others that test the same submission.

Workers cannot disturb each other, as none does anything but compute. Before a case writes a file,
prints, or asks a person, its worker ends and gives it back to the process of the command. It does
the same with a case that changes a variable of its suite.
"""

from __future__ import annotations

import builtins
import copy
import inspect
import io
import os
import pickle
import sys
from collections.abc import Callable, Iterable
from dataclasses import replace
from types import FrameType
from typing import Any, NoReturn

from emulators.base.source_locations import is_engine_file, is_library_file
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES, is_installed
from emulators.grading.cases.case import Case
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader
from emulators.grading.outcome import Outcome
from emulators.stand_ins.output_capture import capture_output
from emulators.workers.worker import current_worker

_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND
_OUTWARD = frozenset(
    {"open", "os.remove", "os.rename", "os.mkdir", "os.rmdir", "os.link", "os.symlink"}
    | {"os.truncate", "os.chdir", "os.fork", "os.system", "subprocess.Popen", "socket.bind"}
    | {"sqlite3.connect", "builtins.breakpoint", "pdb.Pdb"}
)
"""Audit events (PEP 578) by which code may act on something outside its process."""


_judging: Grader | None = None
"""That of this worker."""


class _GivenBack(Exception):
    """Raised by the job of a case that the process of the command has to test."""


class Initializer:
    """Gives a worker its `judging`. In a new interpreter it loads the suite first."""

    def __init__(self, judging: Grader) -> None:
        self._judging = judging

    def __call__(self) -> None:
        """Prepare this worker for `verdict_in_worker`."""
        global _judging
        _judging = self._judging
        _keep_inside()

    def __reduce__(self) -> tuple[Any, ...]:
        judging = copy.copy(self._judging)
        judging.known_verdicts = {}  # another thread is adding to it
        return _loaded, (sys.path, judging.submission.lecture, pickled(judging))


def _loaded(path: list[str], lecture: int, judging: bytes) -> Initializer:
    sys.path[:] = path
    with capture_output():  # the command has shown it
        cases = load_cases(lecture)
    return Initializer(unpickled(judging, cases))


def verdict_in_worker(name: str, needed: bytes) -> bytes:
    """Return the `pickled` verdict on a case, given those that it needs."""
    assert _judging is not None
    case = _judging.cases[name]
    _judging.known_verdicts.update(unpickled(needed, _judging.cases.values()))
    is_as_before = _variables_of_suite(case)
    verdict = _judging.grade(case)
    if verdict.outcome is Outcome.SUITE_ERROR or not is_as_before():
        _give_back()  # one case may leave something for another
    return pickled(verdict)


def _give_back(*call: object) -> NoReturn:
    current_worker().exit_with_error(_GivenBack())


def pickled(value: object) -> bytes:
    """Return a value as bytes for a process with the same suite: of a case, only the name goes."""

    class Pickler(pickle.Pickler):
        def persistent_id(self, part: object) -> tuple[str, str] | None:
            return (part.name, part.sentence) if isinstance(part, Case) else None

    data = io.BytesIO()
    Pickler(data).dump(value)
    return data.getvalue()


def unpickled(data: bytes, cases: Iterable[Case]) -> Any:
    """Return the value that was `pickled`, with the cases of this process."""
    by_name = {case.name: case for case in cases}

    class Unpickler(pickle.Unpickler):
        def persistent_load(self, key: tuple[str, str]) -> Case:
            return replace(by_name[key[0]], sentence=key[1])

    return Unpickler(io.BytesIO(data)).load()


def _variables_of_suite(case: Case) -> Callable[[], bool]:
    """Return a function that says whether the global variables of a case's file are as now."""
    variables = getattr(inspect.unwrap(case.function), "__globals__", {})

    def held() -> list[tuple[str, Any]]:
        return [(name, value) for name, value in variables.items() if not name.startswith("__")]

    before = [(name, _contents(value)) for name, value in held()]
    return lambda: before == held()


def _contents(value: Any, depth: int = 4) -> Any:
    """Return a copy of the collections in a value; all else in it is the same object."""
    if depth and isinstance(value, dict):
        return {key: _contents(item, depth - 1) for key, item in value.items()}
    if depth and isinstance(value, list):
        return [_contents(item, depth - 1) for item in value]
    return value.copy() if isinstance(value, set) else value


def _keep_inside() -> None:
    """Give the case back before a program acts outside, or anything is printed or installed."""

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        is_outward = event in _OUTWARD and (event != "open" or arguments[2] & _WRITING)
        if is_outward and not _is_ours(sys._getframe().f_back):
            _give_back()

    class Output(io.TextIOBase):
        def write(self, text: str) -> int:
            return _give_back() if text else 0

    class Packages:
        def find_spec(self, name: str, *where: object) -> None:
            if name in AUTO_INSTALLED_PACKAGES and not is_installed(name):
                _give_back()

    sys.stdout = sys.stderr = Output()
    builtins.input = _give_back
    sys.meta_path.insert(0, Packages())
    sys.addaudithook(audit)


def _is_ours(frame: FrameType | None) -> bool:
    """Return whether the engine makes a call, as for a recording, or Python for its caches."""
    if frame is not None and frame.f_code.co_filename.startswith("<frozen importlib"):
        return True
    while frame is not None and is_library_file(frame.f_code.co_filename):
        frame = frame.f_back
    return frame is None or is_engine_file(frame.f_code.co_filename)
