"""Crew of worker processes that test the cases of one submission on several cores."""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import signal
import sys
import time
from collections.abc import Generator, Sequence
from multiprocessing.connection import wait
from typing import Any

from emulators.cli.case_worker import packed, unpacked, work, work_anew
from emulators.cli.stuck_run import ENDLESS, does_not_end
from emulators.course.catalog import current_course
from emulators.errors import SourceLocation
from emulators.grading.case_order import next_case
from emulators.grading.grader import Judging
from emulators.grading.suites import Case
from emulators.grading.verdict import Outcome, Verdict
from emulators.processes.child_process import how_it_ended, without_ctrl_c

START_METHOD = "fork" if sys.platform == "linux" else "spawn"
"""How workers are started. A copy of this process costs little, but is safe only on Linux."""
ALONE = 1.0
"""Seconds that this process tests cases itself before it is worth starting new interpreters."""
_COST = {"fork": 0.1, "spawn": 0.4}
"""Seconds that a worker needs to get going. No more are started than the time so far pays for."""
_LOOK = 0.1
_TIDYING = 0.5
"""Seconds that workers have to remove their temporary files in the end."""


class Crew:
    """Tests the `asked` cases in up to `jobs` processes; with one, in this process.

    From the first case that a worker gives back, this process does all that is left.
    """

    def __init__(self, judging: Judging, asked: Sequence[Case], jobs: int) -> None:
        self._judging, self._asked, self._jobs = judging, asked, jobs
        self._workers: list[_Worker] = []
        self._own: Case | None = None
        self._began = time.monotonic()

    @property
    def at_work(self) -> list[str]:
        """The names of the cases that are being tested."""
        cases = (self._own, *(worker.case for worker in self._workers))
        return [case.name for case in cases if case is not None]

    def verdicts(self) -> Generator[Verdict]:
        """Return the verdict on each case that was asked for, as soon as it is known."""
        names = {case.name for case in self._asked}
        try:
            while not names <= self._judging.known.keys():
                self._deal_out()
                verdicts = self._of_workers() if self.at_work else self._of_this_process()
                yield from (verdict for verdict in verdicts if verdict.case.name in names)
        finally:
            self._dismiss()

    def _deal_out(self) -> None:
        elapsed = time.monotonic() - self._began
        if self._jobs == 1 or (START_METHOD == "spawn" and elapsed < ALONE):
            return
        most = min(self._jobs, 1 + int(elapsed / _COST[START_METHOD]))
        while len(self.at_work) < most and (case := self._next()):
            try:
                idle = next((worker for worker in self._workers if worker.case is None), None)
                (idle or self._new_worker()).begin(case)
            except OSError:  # the system has no room for another process
                self._jobs = 1
                return

    def _next(self) -> Case | None:
        return next_case(self._judging, self._asked, self.at_work)

    def _new_worker(self) -> _Worker:
        with without_ctrl_c():
            self._workers.append(_Worker(self._judging))
        return self._workers[-1]

    def _of_this_process(self) -> list[Verdict]:
        self._own = self._next()
        verdicts = [self._judging.verdict(self._own)] if self._own else []
        self._own = None
        return verdicts

    def _of_workers(self) -> list[Verdict]:
        """Wait for a moment, and return the verdicts that have come."""
        wait([worker.connection for worker in self._workers], _LOOK)
        verdicts = []
        for worker in list(self._workers):
            case, answer = worker.case, worker.answer()
            if answer is _NOT_YET:
                continue
            if not isinstance(answer, Verdict):
                self._workers.remove(worker)
                worker.close()
            if isinstance(answer, BaseException):
                raise answer
            if answer is None:
                self._jobs = 1
            elif case is not None:
                verdicts.append(_verdict(case, answer))
                self._judging.known[case.name] = verdicts[-1]
        return verdicts

    def _dismiss(self) -> None:
        end = time.monotonic() + _TIDYING
        try:
            for worker in self._workers:
                worker.tell(b"")
            for worker in self._workers:
                worker.process.join(max(0, end - time.monotonic()))
        finally:
            while self._workers:
                self._workers.pop().close()


def _verdict(case: Case, answer: Verdict | SourceLocation | str) -> Verdict:
    if isinstance(answer, Verdict):
        return answer
    if isinstance(answer, SourceLocation):
        return Verdict(case, Outcome.FAILED, does_not_end(answer), case.sentence, ENDLESS)
    return Verdict(case, Outcome.COULD_NOT_RUN, answer)


_NOT_YET = object()


class _Worker:
    """A worker process as its crew sees it, with the `case` that it is testing."""

    def __init__(self, judging: Judging) -> None:
        self._judging = judging
        self.case: Case | None = None
        context: Any = multiprocessing.get_context(START_METHOD)
        self.connection, theirs = context.Pipe()
        if START_METHOD == "fork":
            self.process = context.Process(target=work, args=(theirs, judging))
        else:
            loaded = current_course().folder, judging.submission.lecture, packed(judging)
            self.process = context.Process(target=work_anew, args=(theirs, *loaded))
        with theirs:
            self.process.start()

    def begin(self, case: Case) -> None:
        """Let the worker test a case that waits for no other."""
        self.case, known = case, self._judging.known
        self.tell(packed((case, {name: known[name] for name in case.needs if name in known})))

    def tell(self, order: bytes) -> None:
        """Send an order. An empty one is the last."""
        with contextlib.suppress(OSError):  # `answer` says that it is gone
            self.connection.send_bytes(order)

    def answer(self) -> Any:
        """Return what the worker has answered, or in words how it has ended, or `_NOT_YET`."""
        try:
            if not self.connection.poll():
                self._wake()
                return _NOT_YET
            data = self.connection.recv_bytes()
        except (EOFError, OSError):
            self.process.join(_TIDYING)
            self.close()
            return how_it_ended(self.process.exitcode)
        self.case = None
        return unpacked(data, self._judging.cases.values())

    def _wake(self) -> None:
        """Let the worker go on, in case it has answered Ctrl-Z only after the command went on."""
        if sys.platform != "win32":
            with contextlib.suppress(OSError):
                os.kill(self.process.pid, signal.SIGCONT)

    def close(self) -> None:
        """End the process."""
        self.process.kill()
        self.process.join()
        self.connection.close()
