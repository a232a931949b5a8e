"""Worker process that tests cases of one submission, beside others that do the same.

Workers cannot disturb each other, as none does anything but compute. Before a case writes a file,
prints, or asks a person, its worker ends and gives it back to the process of the command. It does
the same with a case that changes a variable of its suite.
"""

from __future__ import annotations

import builtins
import contextlib
import inspect
import io
import os
import pickle
import queue
import signal
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from types import FrameType
from typing import IO, Any, NoReturn

from emulators.base.errors import is_engine_file, is_library_file
from emulators.grading.grader import Judging
from emulators.grading.suites import Case, suite
from emulators.grading.verdict import Outcome
from emulators.processes.child_process import (
    die_with_parent,
    take_standard_input,
    take_standard_output,
)
from emulators.runs.signal_handlers import handling, suspend
from emulators.runs.stuck_code import last_words
from emulators.start.required_packages import PACKAGES, is_installed
from emulators.stdlib.output_capture import capture_output

_WRITING = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND
_OUTWARD = frozenset(
    {"open", "os.remove", "os.rename", "os.mkdir", "os.rmdir", "os.link", "os.symlink"}
    | {"os.truncate", "os.chdir", "os.fork", "os.system", "subprocess.Popen", "socket.bind"}
    | {"sqlite3.connect", "builtins.breakpoint", "pdb.Pdb"}
)
"""Audit events (PEP 578) by which code may act on something outside its process."""


class Channel:
    """Two pipes between processes that have the same `cases`, of which only the names travel."""

    def __init__(self, incoming: IO[bytes], outgoing: IO[bytes], cases: Iterable[Case]) -> None:
        self._incoming, self._outgoing = incoming, outgoing
        self._cases = {case.name: case for case in cases}

    def send(self, value: object) -> None:
        """Send a value, unless the other process is gone."""
        data = io.BytesIO()
        _Pickler(data).dump(value)
        with contextlib.suppress(OSError):
            self._outgoing.write(data.getvalue())
            self._outgoing.flush()

    def received(self) -> Iterator[Any]:
        """Return the values that come, until the other process is gone."""
        cases = self._cases

        class Unpickler(pickle.Unpickler):
            def persistent_load(self, key: tuple[str, str]) -> Case:
                return replace(cases[key[0]], sentence=key[1])

        with contextlib.suppress(EOFError, OSError, pickle.UnpicklingError):
            while True:
                yield Unpickler(self._incoming).load()


class _Pickler(pickle.Pickler):
    def persistent_id(self, part: object) -> tuple[str, str] | None:
        return (part.name, part.sentence) if isinstance(part, Case) else None


def main() -> None:
    """Be a worker in a new interpreter, which has to load the suite first."""
    pipes = take_standard_input(), take_standard_output()
    with contextlib.suppress(StopIteration):  # the command is gone
        sys.path[:], lecture = next(Channel(*pipes, ()).received())
        with capture_output():  # the command has shown it
            parent = Channel(*pipes, suite(lecture))
        work(parent, next(parent.received()))


def work(parent: Channel, judging: Judging) -> None:
    """Test each case that the parent sends with the verdicts that it needs, until None comes.

    The answer is a verdict. Or else it is the last one: the place of code that cannot be
    interrupted, the exception that ends the command, or None for a case that is given back.
    """
    orders: queue.SimpleQueue[Any] = queue.SimpleQueue()

    def listen() -> None:
        for order in parent.received():
            orders.put(order)
            if order is None:
                return
        os._exit(0)

    def give_back(*call: object) -> NoReturn:
        parent.send(None)
        os._exit(0)

    die_with_parent()
    threading.Thread(target=listen, name="orders", daemon=True).start()
    _keep_inside(give_back)
    try:
        if sys.platform != "win32":  # it was started without Ctrl-C
            signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
        with handling({"SIGTSTP": suspend}), last_words(parent.send):
            for case, needed in iter(orders.get, None):
                judging.known.update(needed)
                is_as_before = _variables_of_suite(case)
                verdict = judging.verdict(case)
                if verdict.outcome is Outcome.SUITE_ERROR or not is_as_before():
                    give_back()  # one case may leave something for another
                parent.send(verdict)
    except (KeyboardInterrupt, SystemExit) as ending:
        parent.send(ending)
    except Exception:  # the command knows how to tell it
        give_back()


def _variables_of_suite(case: Case) -> Callable[[], bool]:
    """Return a function that says whether the global variables of a case's file are as now."""
    variables = getattr(inspect.unwrap(case.judge), "__globals__", {})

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


def _keep_inside(give_back: Callable[..., NoReturn]) -> None:
    """Call `give_back` before a program acts outside, or anything is printed or installed."""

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
    builtins.input = give_back
    sys.meta_path.insert(0, Packages())
    sys.addaudithook(audit)


def _is_ours(frame: FrameType | None) -> bool:
    """Return whether the engine makes a call, as for a recording, or Python for its caches."""
    if frame is not None and frame.f_code.co_filename.startswith("<frozen importlib"):
        return True
    while frame is not None and is_library_file(frame.f_code.co_filename):
        frame = frame.f_back
    return frame is None or is_engine_file(frame.f_code.co_filename)
