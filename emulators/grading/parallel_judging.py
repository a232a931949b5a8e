"""Crew of worker processes that test the cases of one submission on several cores."""

from __future__ import annotations

import contextlib
import queue
import signal
import sys
import threading
import time
from collections.abc import Generator, Sequence
from typing import IO, Any

from emulators.base.errors import SourceLocation
from emulators.course.catalog import current_course
from emulators.grading import case_worker
from emulators.grading.case_order import next_case
from emulators.grading.case_worker import Channel
from emulators.grading.grader import Judging
from emulators.grading.suites import Case
from emulators.grading.verdict import Outcome, Verdict
from emulators.processes.child_process import cores, how_it_ended, start, without_ctrl_c
from emulators.runs.signal_handlers import handling
from emulators.runs.stuck_code import ENDLESS, does_not_end
from emulators.workers.fork import Fork

FORKS = sys.platform == "linux"
"""Whether a worker is a copy of this process. That costs little, but is safe only on Linux."""
ALONE = 1.0
"""Seconds that this process tests cases itself before it is worth starting new interpreters."""
_COST_OF_FORK, _COST_OF_START = 0.1, 0.4
"""Seconds that a worker needs to get going. No more are started than the time so far pays for."""
_LOOK = 0.1
_TIDYING = 0.5
"""Seconds that workers have to remove their temporary files in the end."""


class ParallelJudging:
    """Tests the `asked` cases in up to `jobs` processes; with one, in this process.

    From the first case that a worker gives back, this process does all that is left.
    """

    def __init__(self, judging: Judging, asked: Sequence[Case], jobs: int | None = None) -> None:
        self._judging, self._asked, self._jobs = (
            judging,
            asked,
            _jobs(judging.submission.lecture, jobs),
        )
        self._workers: list[_Worker] = []
        self._answers: _Answers = queue.SimpleQueue()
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
        with handling({"SIGPIPE": lambda number, frame: None}):  # of a worker that is gone
            try:
                while not names <= self._judging.known.keys():
                    self._deal_out()
                    verdict = self._of_a_worker() if self.at_work else self._of_this_process()
                    if verdict is not None and verdict.case.name in names:
                        yield verdict
            finally:
                self._dismiss()

    def _deal_out(self) -> None:
        elapsed = time.monotonic() - self._began
        if self._jobs == 1 or (not FORKS and elapsed < ALONE):
            return
        most = min(self._jobs, 1 + int(elapsed / (_COST_OF_FORK if FORKS else _COST_OF_START)))
        while len(self.at_work) < most and (case := self._next()):
            try:
                idle = next((worker for worker in self._workers if worker.case is None), None)
                (idle or self._new_worker()).begin(case)
            except (OSError, RuntimeError):  # the system has no room for another process or thread
                self._jobs = 1
                return

    def _next(self) -> Case | None:
        return next_case(self._judging, self._asked, self.at_work)

    def _new_worker(self) -> _Worker:
        _ = self._judging.submission.template  # if that is a temporary copy, a fork would leave it
        with without_ctrl_c():
            self._workers.append(_Worker(self._judging, self._answers))
        return self._workers[-1]

    def _of_this_process(self) -> Verdict | None:
        self._own = self._next()
        verdict = self._judging.verdict(self._own) if self._own else None
        self._own = None
        return verdict

    def _of_a_worker(self) -> Verdict | None:
        """Wait for a moment, and return the verdict that has come, if any."""
        try:
            worker, answer = self._answers.get(timeout=_LOOK)
        except queue.Empty:
            for worker in self._workers:
                worker.wake()
            return None
        case, worker.case = worker.case, None
        if not isinstance(answer, Verdict):
            self._workers.remove(worker)
            worker.close()
        if isinstance(answer, BaseException):
            raise answer
        if answer is None:
            self._jobs = 1
        if answer is None or case is None:
            return None
        return self._judging.known.setdefault(case.name, _verdict(case, answer))

    def _dismiss(self) -> None:
        end = time.monotonic() + _TIDYING
        try:
            for worker in self._workers:
                worker.channel.send(None)
            for worker in self._workers:
                worker.listener.join(max(0, end - time.monotonic()))
        finally:
            while self._workers:
                self._workers.pop().close()


def _jobs(number: int, wanted: int | None) -> int:
    """Return how many cases of a lecture may be tested at a time."""
    lecture = current_course()[number]
    assumed = [lecture.assumes, *(known.assumes for known in lecture.algorithms.values())]
    if any(part and part.shares_files for part in assumed):
        return 1
    is_debugged = sys.gettrace() is not None or not {"pdb", "debugpy"}.isdisjoint(sys.modules)
    return min(wanted or (1 if is_debugged else cores()), cores())


def _verdict(case: Case, answer: Verdict | SourceLocation | str) -> Verdict:
    if isinstance(answer, Verdict):
        return answer
    if isinstance(answer, SourceLocation):
        return Verdict(case, Outcome.FAILED, does_not_end(answer), case.sentence, ENDLESS)
    return Verdict(case, Outcome.COULD_NOT_RUN, answer)


class _Worker:
    """A worker process as its crew sees it, with the `case` that it is testing.

    A thread puts its `answers` into a queue. Where it ends without a last one, that is a sentence.
    """

    def __init__(self, judging: Judging, answers: _Answers) -> None:
        self._judging = judging
        self.case: Case | None = None
        cases = judging.cases.values()

        def be_worker(orders: IO[bytes], replies: IO[bytes]) -> None:
            case_worker.work(Channel(orders, replies, cases), judging)

        process: Any = Fork(be_worker) if FORKS else start(case_worker.__name__)
        self._process = process
        self.channel = Channel(process.stdout, process.stdin, cases)
        if not FORKS:
            self.channel.send((sys.path, judging.submission.lecture))
            self.channel.send(judging)
        self.listener = threading.Thread(target=self._listen, args=[answers], daemon=True)
        self.listener.start()

    def _listen(self, answers: _Answers) -> None:
        for answer in self.channel.received():
            answers.put((self, answer))
            if not isinstance(answer, Verdict):
                return
        answers.put((self, how_it_ended(self._process.wait())))

    def begin(self, case: Case) -> None:
        """Let the worker test a case that waits for no other."""
        self.case, known = case, self._judging.known
        self.channel.send((case, {name: known[name] for name in case.needs if name in known}))

    def wake(self) -> None:
        """Let the worker go on, in case it has obeyed Ctrl-Z only after the command went on."""
        if sys.platform != "win32":
            self._process.send_signal(signal.SIGCONT)

    def close(self) -> None:
        """End the process."""
        self._process.kill()
        self.listener.join(_TIDYING)
        self._process.wait()
        with contextlib.suppress(OSError):  # orders that were not sent are lost
            self._process.stdin.close()
        if not self.listener.is_alive():  # else a child of the worker holds the pipe
            self._process.stdout.close()


_Answers = queue.SimpleQueue[tuple[_Worker, Any]]
