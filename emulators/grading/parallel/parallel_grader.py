"""Tests the cases of one submission on several cores."""

from __future__ import annotations

import sys
from collections.abc import Collection, Generator, Iterator, Sequence
from concurrent.futures import Future

from emulators.course.catalog import current_course
from emulators.grading.cases.case import Case
from emulators.grading.grader import Grader
from emulators.grading.outcome import Outcome
from emulators.grading.parallel.case_worker import (
    Initializer,
    pickled,
    unpickled,
    verdict_in_worker,
)
from emulators.grading.verdicts.verdict import Verdict
from emulators.processes.child_process import available_cores
from emulators.runs.stuck_code import ENDLESS_LOOP_HINT
from emulators.workers.local import ElasticPool
from emulators.workers.pool import Pool, WorkerLost

SOLO_SECONDS = 1.0
"""Seconds that this process tests cases itself before it is worth starting new interpreters."""


class ParallelGrader:
    """Tests the `asked` cases in up to `jobs` processes, by default one for each core.

    With one, that is this process. It also does all that is left once a worker gives a case back.
    """

    def __init__(self, judging: Grader, asked: Sequence[Case], jobs: int | None = None) -> None:
        self._judging, self._asked = judging, asked
        self._jobs = _jobs(judging.submission.lecture, jobs)
        self._pending: dict[Future[bytes], Case] = {}
        self._own: Case | None = None

    @property
    def running_cases(self) -> list[str]:
        """The names of the cases that are being tested."""
        return [case.name for case in (self._own, *self._pending.values()) if case is not None]

    def grade_all(self) -> Generator[Verdict]:
        """Return the verdict on each case that was asked for, as soon as it is known."""
        names = {case.name for case in self._asked}
        with ElasticPool(self._jobs, SOLO_SECONDS, Initializer(self._judging)) as pool:
            while not names <= self._judging.known_verdicts.keys():
                while len(self._pending) < pool.capacity() and (case := self._next()):
                    self._submit(pool, case)
                verdicts = self._of_workers(pool) if self._pending else self._of_this_process()
                yield from (verdict for verdict in verdicts if verdict.case.name in names)

    def _next(self) -> Case | None:
        return choose_next_case(self._judging, self._asked, self.running_cases)

    def _submit(self, pool: Pool, case: Case) -> None:
        _ = self._judging.submission.template  # if that is a temporary copy, a fork would leave it
        earlier = self._judging.list_earlier_verdicts(case)
        needed = pickled({verdict.case.name: verdict for verdict in earlier})
        self._pending[pool.submit(verdict_in_worker, case.name, needed)] = case

    def _of_this_process(self) -> list[Verdict]:
        self._own = self._next()
        verdicts = [self._judging.grade(self._own)] if self._own else []
        self._own = None
        return verdicts

    def _of_workers(self, pool: Pool) -> Iterator[Verdict]:
        """Wait for a moment, and return the verdicts that have come."""
        for future in pool.wait(self._pending):
            case = self._pending.pop(future)
            try:
                verdict = unpickled(future.result(), self._judging.cases.values())
            except WorkerLost as loss:
                verdict = _verdict_of_loss(case, loss)
            except Exception as error:  # this process knows how to tell it, if it happens here too
                pool.fall_back(error)
                continue
            yield self._judging.known_verdicts.setdefault(case.name, verdict)


def _jobs(number: int, wanted: int | None) -> int:
    """Return how many cases of a lecture may be tested at a time."""
    lecture = current_course()[number]
    assumed = [lecture.assumes, *(known.assumes for known in lecture.algorithms.values())]
    if any(part and part.shares_files for part in assumed):
        return 1
    is_debugged = sys.gettrace() is not None or not {"pdb", "debugpy"}.isdisjoint(sys.modules)
    return min(wanted or (1 if is_debugged else available_cores()), available_cores())


def _verdict_of_loss(case: Case, loss: WorkerLost) -> Verdict:
    if loss.location is not None:
        return Verdict(case, Outcome.FAILED, str(loss), case.sentence, ENDLESS_LOOP_HINT)
    return Verdict(case, Outcome.COULD_NOT_RUN, str(loss))


def choose_next_case(
    judging: Grader, asked: Sequence[Case], at_work: Collection[str]
) -> Case | None:
    """Return the case to begin now, or None if all that are left wait for those `at_work`.

    The first one of the suite goes first, so that its line is not held up. Beside it goes the head
    of the longest chain of cases; among equals the last one, as suites go from simple to hard.
    """
    ready = [
        judging.find_next_case(case) for case in asked if case.name not in judging.known_verdicts
    ]
    free = [case for case in ready if case.name not in at_work]
    if not free or free[0] is ready[0]:
        return next(iter(free), None)
    chains = dict.fromkeys(judging.cases, 1)
    for case in reversed(judging.cases.values()):  # what a case needs stands above it
        chains |= {need: max(chains[need], chains[case.name] + 1) for need in case.needs}
    return max(reversed(free), key=lambda case: chains[case.name])
