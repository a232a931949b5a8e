"""Hands out the cases of one submission to worker processes, and collects the verdicts.

`ParallelGrader.grade_in` is the loop: it fills the pool and waits for verdicts, or grades a case
itself while no worker has one. `choose_next_case` decides the order.
"""

from __future__ import annotations

from collections.abc import Collection, Generator, Iterator, Sequence
from concurrent.futures import Future

from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.unedited import folder_for_copies
from emulators.execution.processes.child_process import available_cores
from emulators.execution.runs.stuck_code import ENDLESS_LOOP_HINT
from emulators.execution.workers.local import ElasticPool, FixedHashPool
from emulators.execution.workers.pool import Pool, WorkerLost
from emulators.support.bootstrap.hashing import needs_other_process
from emulators.support.bootstrap.host import is_traced
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.parallel.case_worker import (
    CaseWorkerInitializer,
    grade_in_worker,
    pickle_without_cases,
    unpickle_with_cases,
)
from emulators.teaching.grading.verdicts.verdict import Verdict

SOLO_SECONDS = 1.0
"""Seconds that this process tests cases itself before it is worth starting new interpreters."""


class ParallelGrader:
    """Grades the `asked` cases in up to `jobs` processes, by default one for each core.

    The verdicts are also entered into the grader `judging`. With `jobs=1`, this process does the
    work itself. It also does all that is left once a worker has handed a case back.
    """

    def __init__(self, judging: Grader, asked: Sequence[Case], jobs: int | None = None) -> None:
        self._grader = judging
        self._requested_cases = asked
        self._job_count = _choose_job_count(judging.submission.lecture, jobs)
        # A notebook has random hashes, but must give the points of a terminal.
        self._needs_fixed_hashes = jobs != 1 and needs_other_process()
        self._cases_in_workers: dict[Future[bytes], Case] = {}
        self._local_case: Case | None = None

    @property
    def running_cases(self) -> list[str]:
        """The names of the cases that are being tested. Another thread may read this."""
        cases = [self._local_case, *self._cases_in_workers.values()]
        return [case.name for case in cases if case is not None]

    def grade_all(self) -> Generator[Verdict]:
        """Yield the verdict on each requested case as soon as it is known."""
        initializer = CaseWorkerInitializer(self._grader, is_only_worker=self._job_count == 1)
        pool: Pool
        if self._needs_fixed_hashes:
            pool = FixedHashPool(self._job_count, initializer)
        else:
            pool = ElasticPool(self._job_count, SOLO_SECONDS, initializer)
        with pool:
            yield from self.grade_in(pool)

    def grade_in(self, pool: Pool) -> Iterator[Verdict]:
        """Like `grade_all`, but with the workers of a pool that the caller keeps."""
        requested_names = {case.name for case in self._requested_cases}
        while not requested_names.issubset(self._grader.known_verdicts):
            self._fill_pool(pool)
            if self._cases_in_workers:
                verdicts = self._collect_from_workers(pool)
            else:
                verdicts = self._grade_next_case_locally()
            # Other cases are graded only because a requested one depends on them.
            for verdict in verdicts:
                if verdict.case.name in requested_names:
                    yield verdict

    def _fill_pool(self, pool: Pool) -> None:
        while len(self._cases_in_workers) < pool.capacity():
            case = self._choose_next_case()
            if case is None:
                return
            folder_for_copies()  # Otherwise each forked worker would create its own.
            verdicts = self._grader.list_earlier_verdicts(case)
            pickled = pickle_without_cases({verdict.case.name: verdict for verdict in verdicts})
            future = pool.submit(grade_in_worker, case.name, pickled)
            self._cases_in_workers[future] = case

    def _collect_from_workers(self, pool: Pool) -> Iterator[Verdict]:
        """Wait briefly for the workers, then record and yield the verdicts that have arrived."""
        for future in pool.wait(self._cases_in_workers):
            case = self._cases_in_workers.pop(future)
            try:
                verdict = unpickle_with_cases(future.result(), self._grader.cases.values())
            except WorkerLost as loss:
                verdict = _build_lost_worker_verdict(case, loss)
            except Exception as error:
                # This process takes over. If the error happens again, it is reported as usual.
                pool.fall_back(error)
                continue
            yield self._grader.known_verdicts.setdefault(case.name, verdict)

    def _grade_next_case_locally(self) -> Iterator[Verdict]:
        if case := self._choose_next_case():
            self._local_case = case
            verdict = self._grader.grade(case)
            self._local_case = None
            yield verdict

    def _choose_next_case(self) -> Case | None:
        return choose_next_case(self._grader, self._requested_cases, self.running_cases)


def _build_lost_worker_verdict(case: Case, loss: WorkerLost) -> Verdict:
    if loss.location is not None:
        return Verdict(
            case, Outcome.FAILED, str(loss), expected=case.sentence, hint=ENDLESS_LOOP_HINT
        )
    return Verdict(case, Outcome.COULD_NOT_RUN, str(loss))


# -- How many cases run at a time


def _choose_job_count(lecture_number: int, requested_jobs: int | None) -> int:
    lecture = current_course()[lecture_number]
    all_assumptions = [algorithm.assumes for algorithm in lecture.algorithms.values()]
    all_assumptions.append(lecture.assumes)
    if any(assumptions and assumptions.shares_files for assumptions in all_assumptions):
        return 1
    if requested_jobs:
        return min(requested_jobs, available_cores())
    return 1 if is_traced() else available_cores()


# -- Which case goes next


def choose_next_case(
    judging: Grader, asked: Sequence[Case], at_work: Collection[str]
) -> Case | None:
    """Return the case to begin now, or None if all that are left have to wait.

    `judging` is the grader that has the verdicts so far. `asked` are the requested cases, and
    `at_work` names the cases that are already running.

    The earliest case of the suite goes first, so that its line in the report is not held up. While
    that case runs, we prefer the case that begins the longest chain of dependent cases. In a tie,
    the later case wins, because suites go from quick cases to slow ones.
    """
    # For each ungraded case, this is its next ungraded prerequisite, or else the case itself.
    next_cases = [
        judging.find_next_case(case) for case in asked if case.name not in judging.known_verdicts
    ]
    idle_cases = [case for case in next_cases if case.name not in at_work]
    if not idle_cases:
        return None
    if idle_cases[0] is next_cases[0]:
        return idle_cases[0]
    chain_lengths = _measure_chains(judging.cases)
    return max(reversed(idle_cases), key=lambda case: chain_lengths[case.name])


def _measure_chains(cases: dict[str, Case]) -> dict[str, int]:
    """Map each case's name to the length of the longest chain of cases that starts with it.

    In a chain, each case needs the previous case.
    """
    lengths = dict.fromkeys(cases, 1)
    # A case comes after those that it needs, so one backward pass is enough.
    for case in reversed(cases.values()):
        for needed_name in case.needs:
            lengths[needed_name] = max(lengths[needed_name], lengths[case.name] + 1)
    return lengths
