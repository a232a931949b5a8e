"""Worker process that tests cases of one submission, beside others that do the same.

Workers cannot disturb each other, as none does anything but compute. Before a case writes a file,
prints, or asks a person, its worker ends and gives it back to the process of the command.
"""

from __future__ import annotations

import contextlib
import io
import multiprocessing
import os
import pickle
import signal
import sys
import threading
from collections.abc import Callable, Iterable
from dataclasses import replace
from types import FrameType
from typing import TYPE_CHECKING, Any, NoReturn

from emulators.cli.signal_handlers import handling, suspend
from emulators.cli.stuck_run import last_words
from emulators.course.catalog import using_course
from emulators.errors import is_engine_file, is_library_file
from emulators.grading.grader import Judging
from emulators.grading.suites import Case, suite
from emulators.processes.child_process import die_with_parent
from emulators.start.required_packages import PACKAGES, is_installed
from emulators.stdlib.loader import capture_output

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND
_OUTWARD = frozenset(
    {"open", "os.remove", "os.rename", "os.mkdir", "os.rmdir", "os.link", "os.symlink"}
    | {"os.truncate", "os.chdir", "os.system", "subprocess.Popen", "socket.bind"}
    | {"sqlite3.connect", "builtins.breakpoint", "builtins.input", "pdb.Pdb"}
)
"""Audit events (PEP 578) by which code may act on something outside its process."""


def packed(value: object) -> bytes:
    """Return a value as bytes for another process. Of a case they have name and sentence."""

    class Pickler(pickle.Pickler):
        def persistent_id(self, part: object) -> tuple[str, str] | None:
            return (part.name, part.sentence) if isinstance(part, Case) else None

    data = io.BytesIO()
    Pickler(data).dump(value)
    return data.getvalue()


def unpacked(data: bytes, cases: Iterable[Case]) -> Any:
    """Return the value that was `packed` by a process which has the same cases."""
    by_name = {case.name: case for case in cases}

    class Unpickler(pickle.Unpickler):
        def persistent_load(self, key: tuple[str, str]) -> Case:
            return replace(by_name[key[0]], sentence=key[1])

    return Unpickler(io.BytesIO(data)).load()


def work_anew(parent: Connection, course: str, lecture: int, judging: bytes) -> None:
    """Be a worker in a new interpreter, which has to load the course and the suite first."""
    with using_course(course):
        with capture_output():  # the command has shown it
            cases = suite(lecture)
        work(parent, unpacked(judging, cases))


def work(parent: Connection, judging: Judging) -> None:
    """Test each case that the parent names, with the verdicts on those that it needs.

    The answer is a verdict. Or else it is the last one: the place of code that cannot be
    interrupted, the exception that ends the command, or None for a case that is given back.
    """

    def answer(value: object) -> None:
        parent.send_bytes(packed(value))

    def give_back() -> NoReturn:
        try:
            answer(None)
        finally:
            os._exit(0)

    _end_with_parent()
    _keep_inside(give_back)
    with contextlib.suppress(KeyboardInterrupt, EOFError, OSError):  # the command is at its end
        try:
            if sys.platform != "win32":  # it was started without Ctrl-C
                signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
            with handling({"SIGTSTP": suspend}), last_words(answer):
                while order := parent.recv_bytes():
                    case, needed = unpacked(order, judging.cases.values())
                    judging.known.update(needed)
                    answer(judging.verdict(case))
        except (KeyboardInterrupt, SystemExit) as ending:
            answer(ending)


def _end_with_parent() -> None:
    """Let this process end when its parent does, however that happens."""

    def wait() -> None:
        if parent := multiprocessing.parent_process():
            parent.join()
            os._exit(0)

    die_with_parent()
    threading.Thread(target=wait, name="parent", daemon=True).start()


def _keep_inside(give_back: Callable[[], NoReturn]) -> None:
    """Call `give_back` before anything is printed or installed, or a program acts outside."""

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        is_outward = event in _OUTWARD and (event != "open" or arguments[2] & _WRITING)
        if is_outward and not _is_ours(sys._getframe().f_back):
            give_back()

    class Output(io.TextIOBase):
        def write(self, text: str) -> int:
            return give_back() if text else 0

    class Packages:
        def find_spec(self, name: str, *where: object) -> None:
            if name in PACKAGES and not is_installed(name):
                give_back()

    sys.stdout = sys.stderr = Output()
    sys.meta_path.insert(0, Packages())
    sys.addaudithook(audit)


def _is_ours(frame: FrameType | None) -> bool:
    """Return whether the engine makes a call, as for a recording, or Python for its caches."""
    if frame is not None and frame.f_code.co_filename.startswith("<frozen importlib"):
        return True
    while frame is not None and is_library_file(frame.f_code.co_filename):
        frame = frame.f_back
    return frame is None or is_engine_file(frame.f_code.co_filename)
