"""Grades each submission in a process of its own, on all cores or on other machines.

For each submission, we write its files to a temporary folder, start a `worker` in a sandbox, and
supervise it until it ends or has to be killed. Only the outcome of each case is taken from the
worker. The points are those of the suite.

The worker's folder has the student's files in ``submission``, the lecture's data in ``work``, which
is its current folder, and what the worker saves in ``recordings``.
"""

from __future__ import annotations

import json
import os
import platform
import secrets
import subprocess
import sys
import tempfile
from collections.abc import Generator, Iterable
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from functools import lru_cache
from itertools import chain, islice
from pathlib import Path

from emulators.execution.course.catalog import BUILTIN_COURSE, Course, current_course
from emulators.execution.course.earlier_templates import ORIGINAL
from emulators.execution.course.templates.choice import UNDECLARED_TEMPLATE
from emulators.execution.isolation.access_rules import find_package_folders
from emulators.execution.isolation.working_folder import (
    FOLDER_VARIABLES,
    create_working_folder,
)
from emulators.execution.workers.pool import ClusterErrorText, Pool, ThreadPool
from emulators.support.base.clock import run_up_to
from emulators.support.base.clutter import find_paths
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.dependencies import CHILD_PREAMBLE, child_main_code
from emulators.support.bootstrap.file_locations import (
    COURSE_VARIABLE,
    FRAMEWORK_ROOT,
    PROVIDED_COURSE_DIR,
)
from emulators.teaching.classroom.batch import sandbox, suite_time_file, worker
from emulators.teaching.classroom.batch.os_isolation import (
    find_strongest_isolation,
    wrap_in_sandbox,
)
from emulators.teaching.classroom.batch.record import GradingRecord, join_remarks
from emulators.teaching.classroom.batch.sandbox import (
    MEGABYTE,
    ProcessLimits,
    create_scratch_folder,
    find_memory_for_worker,
)
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.batch.supervision import (
    ERROR_LOG,
    ProgressCallback,
    WorkerExit,
    kill_all_workers,
    read_error_tail,
    supervise,
)
from emulators.teaching.classroom.batch.versions import choose_version
from emulators.teaching.classroom.batch.worker_answer import read_answer, read_recordings
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.verdicts.provided_changes import list_solution_edits

_WORKER_CODE = f"import sys; sys.path += sys.argv[1:-1]; {child_main_code(worker.__name__)}"
_GRADER_ERRORS = (str(Outcome.SUITE_ERROR), str(Outcome.FRAMEWORK_ERROR))
_INHERITED_VARIABLES = ("PATH", "SYSTEMROOT", "LANG")
"""The only environment variables that a worker inherits. Others may be private."""
_SECRET_BYTES = 16
_BYTECODE_TIMEOUT = 60.0


def _get_user_course_folder() -> str:
    """Return the folder of the current course, or "" if it is the framework's own course."""
    # The last root is always the framework's course, and at most one root comes before it.
    *user_roots, _framework_root = current_course().roots
    return user_roots[0] if user_roots else ""


@dataclass(frozen=True)
class GradingJob:
    """A request to grade one submission. It includes the files, so another machine can do it.

    `seeds`, `names`, `rests_on`, `sound_cases` and `in_turns` are as in a `Submission`, and `full`
    is as in a `Grader`.
    """

    lecture: int
    entry: Entry
    seeds: int | None = None
    limits: ProcessLimits = field(default_factory=ProcessLimits)
    hidden: tuple[str, ...] = ()
    """Paths that the submission must not see, besides the solutions."""
    wall: str = ""
    """The kind of isolation. By default, it is the strongest that the grading machine has."""
    names: tuple[tuple[str, str], ...] = ()
    course: str = field(default_factory=_get_user_course_folder)
    """The folder of the course, unless it is the framework's. Other machines must have it there."""
    rests_on: str = ""
    full: bool = False
    watch: ProgressCallback | None = None
    sound_cases: tuple[str, ...] = ()
    in_turns: bool = False
    too_large: tuple[str, ...] = ()
    """The cases that have exceeded the memory limit in an earlier attempt."""


def grade_in_parallel(
    jobs: Iterable[GradingJob], count: int, cluster: str = ""
) -> Generator[GradingRecord]:
    """Grade many submissions in parallel, and yield each result as soon as it is ready.

    `count` jobs run at a time. If `cluster` is the address of a Dask scheduler, as many run as its
    workers have threads. Raises `UsageError` if the cluster cannot be reached or is lost. Closing
    the generator kills the jobs that are running on this machine.
    """
    from emulators.execution.workers.cluster import ClusterPool

    pool: Pool
    if cluster:
        hint = "the results so far are kept, and the same command resumes from there"
        pool = ClusterPool(cluster, ClusterErrorText("grade", recovery_hint=hint))
    else:
        jobs = iter(jobs)
        first_jobs = list(islice(jobs, 2))
        if len(first_jobs) > 1:  # A single worker would gain no more than this costs.
            _write_worker_bytecode(first_jobs[0])
        jobs = chain(first_jobs, jobs)
        pool = ThreadPool(count, kill_all_workers)
    with pool:
        for _, future in pool.run_unordered(grade_in_isolation, jobs):
            yield future.result()


def _write_worker_bytecode(job: GradingJob) -> None:
    """Import once what workers import, since each would compile it again and cannot store it.

    Compiling whole folders instead would leave the bytecode of solutions where a worker can read
    it. If this fails, the workers are merely slower.
    """
    code = (
        f"import sys; sys.path += sys.argv[1:-1]; {CHILD_PREAMBLE} "
        f"import {worker.__name__} as worker; worker.preload_checkers(); "
        "import emulators.views.explanation.queries"
    )
    with suppress(OSError, UsageError), create_scratch_folder() as folder:
        environment = _build_environment(_get_course(job), folder)
        run_up_to(
            _BYTECODE_TIMEOUT,
            [sys.executable, "-s", "-c", code, *_list_import_folders()],
            environment,
        )


# -- one submission, with its versions and retries


def grade_in_isolation(job: GradingJob) -> GradingRecord:
    """Grade one submission in an isolated process, and return the result.

    If several files may be the student's work, each is graded in a process of its own. After a
    failure of the machine or the grader, we try once more. If that fails too, the `trouble` of the
    result says why. A file must not choose the original course's easier tasks by its looks, so such
    a one is undecided unless the job names the template.
    """
    versions = (job.entry, *job.entry.rivals)
    records = [_grade_with_retry(replace(job, entry=version)) for version in versions]
    record = choose_version(versions, records)
    if record.template == ORIGINAL and not job.rests_on:
        record.problem = join_remarks(record.problem, UNDECLARED_TEMPLATE)
        record.undecided = True
    record.solved_template = _find_solved_template(job, record.used_templates)
    if record.solved_template:
        problem = f"it uses the grader's exercises/{record.solved_template}, which may be solved"
        record.problem = join_remarks(record.problem, problem)
        record.undecided = True
    return replace(record, digest=job.entry.digest)


def _grade_with_retry(job: GradingJob) -> GradingRecord:
    """Grade one version of a submission, and try again if the machine or the grader has failed."""
    record = _grade_once(job)
    crashed_cases = [
        verdict["name"] for verdict in record.verdicts if verdict["outcome"] in _GRADER_ERRORS
    ]
    if crashed_cases:
        # If such a case works on the reference solution, the next attempt blames the submission.
        job = replace(job, sound_cases=_find_sound_cases(job, crashed_cases))
    return _grade_once(job) if record.trouble else record


def _find_sound_cases(job: GradingJob, crashed_cases: list[str]) -> tuple[str, ...]:
    """Return the names of the cases that are known to work, as the reference solution passes them.

    The solution is graded from here, because a worker cannot see it. If the lecture has no
    solution, the `crashed_cases` count as working only if their suite comes with the framework.
    """
    course = _get_course(job)
    solution = course.solution_path(job.lecture)
    if not solution.is_file():
        return tuple(crashed_cases) if course.has_provided_suite(job.lecture) else ()
    paths = find_paths(solution.parent, "*.py")
    files = tuple((path.name, path.read_bytes()) for path in paths)
    entry = Entry(solution.name, files, file=solution.name)
    solution_job = replace(job, entry=entry, names=(), rests_on="", full=True, watch=None)
    return _find_passing_cases(solution_job)


def _find_solved_template(job: GradingJob, names: list[str]) -> str | None:
    """Return the name of an exercise file that earns more than the lecture's template should."""
    if not names:
        return None
    course = _get_course(job)
    lecture_file = course.template_path(job.lecture).name
    for template in course.exercise_files():
        if template.name not in names:
            continue
        text = template.read_bytes()
        if any(content == text for _, content in job.entry.files):
            continue  # The student has worked in its place, as in a repository with an autograder.
        entry = Entry(template.name, ((lecture_file, text),), file=lecture_file)
        points = _compute_points(replace(job, entry=entry, names=(), sound_cases=(), watch=None))
        if points is None or round(points - course[job.lecture].template_points, 2) > 0:
            return template.name
    return None


@lru_cache(maxsize=8)
def _compute_points(job: GradingJob) -> float | None:
    record = _grade_with_retry(job)
    if record.trouble or record.timed_out:
        return None
    return sum(float(verdict["points"]) for verdict in record.verdicts)


@lru_cache(maxsize=4)
def _find_passing_cases(job: GradingJob) -> tuple[str, ...]:
    record = _grade_once(job)
    return tuple(
        verdict["name"] for verdict in record.verdicts if verdict["outcome"] == str(Outcome.PASSED)
    )


def _grade_once(job: GradingJob) -> GradingRecord:
    """Grade one version of a submission. Failures of the machine become the record's `trouble`."""
    record = _create_empty_record(job)
    if record.problem:
        return record

    oversized_case = None
    try:
        with create_scratch_folder() as folder:
            oversized_case = _grade_in_folder(job, record, folder)
            record.recordings = read_recordings(folder / "recordings", record)
            # This raises if the disk is nearly full, which may be why the submission has failed.
            (folder / "room").write_bytes(bytes(MEGABYTE))
    except OSError as error:
        record.trouble = f"{error.strerror or error}, in {tempfile.gettempdir()}"
    except UsageError as error:
        record.trouble = str(error)

    if oversized_case is not None:
        # Start over without that case. Too much memory then costs only one case, as it does on a
        # system that refuses the allocation.
        return _grade_once(replace(job, too_large=(*job.too_large, oversized_case)))
    return record


def _create_empty_record(job: GradingJob) -> GradingRecord:
    entry = job.entry
    return GradingRecord(
        entry.name,
        entry.digest,
        job.lecture,
        wall=job.wall or find_strongest_isolation(),
        problem=entry.problem,
        remark=entry.remark,
        file=entry.file,
        undecided=entry.undecided,
    )


def _grade_in_folder(job: GradingJob, record: GradingRecord, folder: Path) -> str | None:
    """Run a worker in an empty folder, and enter its results into `record`.

    If it has run out of memory in a case that is not yet in `job.too_large`, return the
    name of that case. Otherwise return None.
    """
    if sys.version_info < sandbox.MIN_PYTHON_VERSION:  # as a cluster's machine may be
        raise UsageError(f"the grading machine has only Python {platform.python_version()}")
    course = _get_course(job)
    _prepare_folder(folder, job, course)
    secret = secrets.token_hex(_SECRET_BYTES)
    worker_exit = _run_worker(job, course, folder, record.wall, secret)
    last_case = read_answer(worker_exit.output, secret, record, folder)
    if record.done:
        return None

    if not record.problem:
        error_lines = read_error_tail(folder)
        record.trouble = worker_exit.describe_grader_failure(error_lines)
        record.problem = record.trouble or worker_exit.describe_cause(error_lines)
        record.timed_out |= worker_exit.has_timed_out(error_lines)
    # The student's own `grade` would have gone on to the remaining cases.
    record.undecided = True
    if worker_exit.has_run_out_of_memory() and last_case not in job.too_large:
        return last_case
    return None


def _get_course(job: GradingJob) -> Course:
    """Return the course of a job. Raises `UsageError` on a machine that does not have it."""
    if job.course and not os.path.isdir(job.course):
        raise UsageError(f"the grading machine has no course in {job.course}")
    if job.course == _get_user_course_folder():
        return current_course()
    return Course(job.course, PROVIDED_COURSE_DIR) if job.course else BUILTIN_COURSE


# -- starting a worker


def _prepare_folder(folder: Path, job: GradingJob, course: Course) -> None:
    for name in ("submission", "recordings"):
        (folder / name).mkdir()
    job.entry.write(folder / "submission")
    create_working_folder(folder / "work", course, job.lecture)


def _run_worker(
    job: GradingJob, course: Course, folder: Path, isolation: str, secret: str
) -> WorkerExit:
    """Start a worker in its prepared folder, and wait until it has ended or has been killed."""
    # -s ignores the user's site-packages, and -B writes no bytecode.
    python = [sys.executable, "-s", "-B", "-c", _WORKER_CODE, *_list_import_folders()]
    command = wrap_in_sandbox(isolation, python, folder, map(Path, job.hidden), course)
    request = _build_request(job, course, folder, secret)
    with (
        (folder / ERROR_LOG).open("wb") as error_log,
        suite_time_file.open_in(folder / "recordings") as suite_time,
    ):
        process = subprocess.Popen(
            command,
            cwd=folder / "work",
            env=_build_environment(course, folder),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=error_log,
            start_new_session=True,
        )
        return supervise(process, request, job.limits, job.watch, suite_time)


def _list_import_folders() -> list[str]:
    """Return the folders to add to a worker's `sys.path`, and last the one that is to lead it."""
    return [FRAMEWORK_ROOT, *find_package_folders(), PROVIDED_COURSE_DIR]


def _build_request(job: GradingJob, course: Course, folder: Path, secret: str) -> bytes:
    request = {
        "secret": secret,
        "lecture": job.lecture,
        "folder": str(folder / "submission"),
        "scratch": str(folder / "work"),
        "out": str(folder / "recordings"),
        "seeds": job.seeds,
        "in_turns": job.in_turns,
        "names": job.names,
        "rests_on": job.rests_on,
        "full": job.full,
        "sound_cases": job.sound_cases,
        "solution_edits": list_solution_edits(course, job.lecture),
        "too_large": job.too_large,
        "limits": asdict(job.limits),
        "available_memory": find_memory_for_worker(),
    }
    return json.dumps(request).encode() + b"\n"


def _build_environment(course: Course, folder: Path) -> dict[str, str]:
    inherited = {name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ}
    work_folder = str(folder / "work")
    return {
        **inherited,
        **dict.fromkeys(FOLDER_VARIABLES, work_folder),
        "LOGNAME": "student",  # For `getpass`, since bubblewrap shows no list of users.
        "OMP_NUM_THREADS": "1",  # Otherwise, importing numpy takes memory for each core.
        "PYTHONHASHSEED": "0",
        "PYTHONUTF8": "1",
        COURSE_VARIABLE: os.path.realpath(course.folder),
    }
