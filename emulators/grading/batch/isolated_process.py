"""Grades each submission in a process of its own, on all cores or on other machines.

A process is started, watched, and ended whatever it does. Only the outcome of each case is taken
from it; the points are those of the suite. The jobs are spread over the cores of one machine, or
given to a cluster.
"""

from __future__ import annotations

import json
import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Generator, Iterable
from dataclasses import asdict, dataclass, field, replace
from functools import lru_cache
from pathlib import Path

from emulators.base.errors import describe
from emulators.base.usage_error import UsageError
from emulators.bootstrap.dependencies import child_main_code
from emulators.bootstrap.file_locations import COURSE_VARIABLE, PACKAGE_DIR, PROVIDED_COURSE_DIR
from emulators.course.catalog import BUILTIN_COURSE, Course, current_course
from emulators.course.course_errors import describe_course_error
from emulators.grading.batch import suite_time_file, worker
from emulators.grading.batch.record import GradingRecord
from emulators.grading.batch.sandbox import (
    ProcessLimits,
    find_strongest_isolation,
    package_folders,
    scratch_folder,
    wrap_in_sandbox,
)
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.batch.supervision import Ending, Watch, end_all, supervise
from emulators.grading.batch.versions import choose_version
from emulators.grading.batch.worker_answer import read_answer, recordings_of
from emulators.grading.outcome import Outcome
from emulators.grading.verdicts.provided_changes import list_solution_edits
from emulators.workers.pool import ClusterErrorText, ThreadPool

_START = f"import sys; sys.path += sys.argv[1:-1]; {child_main_code(worker.__name__)}"
_ERRORS = (str(Outcome.SUITE_ERROR), str(Outcome.FRAMEWORK_ERROR))
_ROOM = 2**20
"""Bytes that have to be free when a submission was judged."""
_PURPOSE = ClusterErrorText(
    "grade", recovery_hint="the results so far are kept, and the same command resumes from there"
)


@dataclass(frozen=True)
class GradingJob:
    """Order to grade one submission, with all its files, so that another machine can do it.

    `names`, `rests_on`, `sound_cases` and `in_turns` are as in a `Submission`, `full` as in a
    `Grader`. `course` is the folder of the course, if that is not the framework's; the other
    machine must have it there. `too_large` are the cases that have passed the limit on memory.
    """

    lecture: int
    entry: Entry
    seeds: int | None = None
    limits: ProcessLimits = field(default_factory=ProcessLimits)
    hidden: tuple[str, ...] = ()
    wall: str = ""
    names: tuple[tuple[str, str], ...] = ()
    course: str = field(default_factory=lambda: "".join(current_course().roots[:-1]))
    rests_on: str = ""
    full: bool = False
    watch: Watch | None = None
    sound_cases: tuple[str, ...] = ()
    in_turns: bool = False
    too_large: tuple[str, ...] = ()


def grade_in_isolation(job: GradingJob) -> GradingRecord:
    """Grade one submission in an isolated process, and return the result.

    Each file that may be the work gets a process. What the machine or the grader did wrong is tried
    once more. After that, `trouble` says it.
    """
    versions = (job.entry, *job.entry.rivals)
    records = [_judged_with_care(replace(job, entry=version)) for version in versions]
    return replace(choose_version(versions, records), digest=job.entry.digest)


def _judged_with_care(job: GradingJob) -> GradingRecord:
    record = _judged_once(job)
    if errors := [verdict["name"] for verdict in record.verdicts if verdict["outcome"] in _ERRORS]:
        job = replace(job, sound_cases=_sound_cases(job, errors))
    return _judged_once(job) if record.trouble else record


def _sound_cases(job: GradingJob, suspects: list[str]) -> tuple[str, ...]:
    """Return the cases that are known to work. The process of a submission sees no solution."""
    course = _course_of(job)
    solution = course.solution_path(job.lecture)
    if not solution.is_file():
        return tuple(suspects) if course.has_provided_suite(job.lecture) else ()
    files = tuple((file.name, file.read_bytes()) for file in sorted(solution.parent.glob("*.py")))
    entry = Entry(solution.name, files, file=solution.name)
    return _passed(replace(job, entry=entry, names=(), rests_on="", full=True, watch=None))


@lru_cache(maxsize=4)
def _passed(job: GradingJob) -> tuple[str, ...]:
    verdicts = _judged_once(job).verdicts
    return tuple(
        verdict["name"] for verdict in verdicts if verdict["outcome"] == str(Outcome.PASSED)
    )


def _judged_once(job: GradingJob) -> GradingRecord:
    wall = job.wall or find_strongest_isolation()
    record = GradingRecord(
        job.entry.name, job.entry.digest, job.lecture, wall, remark=job.entry.remark
    )
    record.file, record.undecided = job.entry.file, job.entry.undecided
    if job.entry.problem:
        record.problem = job.entry.problem
        return record
    too_large = ""
    try:
        with scratch_folder() as own:
            course = _course_of(job)
            _write_files(own, job, course)
            secret = secrets.token_hex(16)
            ended = _run(job, course, own, wall, secret)
            case = read_answer(ended.answer, secret, record, own)
            if ended.passed == "memory" and not record.done and case not in ("", *job.too_large):
                too_large = case
            if not record.problem and not record.done:
                record.trouble = ended.trouble(own, job.limits)
                record.problem = record.trouble or ended.reason(own, job.limits)
            record.recordings = dict(recordings_of(own / "recordings", record))
            (own / "room").write_bytes(bytes(_ROOM))  # else it may have failed for want of it
    except OSError as error:
        record.trouble = f"{error.strerror or error}, in {tempfile.gettempdir()}"
    except UsageError as error:
        record.trouble = str(error)
    if too_large:  # it costs one case, as where the system refuses the memory
        return _judged_once(replace(job, too_large=(*job.too_large, too_large)))
    return record


def _course_of(job: GradingJob) -> Course:
    """Return the course of a job. Raises `UsageError` on a machine that does not have it."""
    if job.course and not os.path.isdir(job.course):
        raise UsageError(f"the grading machine has no course in {job.course}")
    if job.course == "".join(current_course().roots[:-1]):
        return current_course()
    return Course(job.course, PROVIDED_COURSE_DIR) if job.course else BUILTIN_COURSE


def _write_files(own: Path, job: GradingJob, course: Course) -> None:
    """Write the files of a submission, and the data of its lecture, into a folder."""
    for name in ("submission", "work", "recordings"):
        (own / name).mkdir()
    job.entry.write(own / "submission")
    lecture = course.lecture(job.lecture)
    # The data files are copied, because a program may write beside them.
    for name, file in course.data_files(job.lecture).items():
        (own / "work" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, own / "work" / name)
    try:
        if lecture.prepare is not None:
            lecture.prepare(own / "work", {})
    except (OSError, UsageError):
        raise
    except Exception as error:
        raise UsageError(describe_course_error(error) or describe(error)) from None


def _run(job: GradingJob, course: Course, own: Path, wall: str, secret: str) -> Ending:
    """Run the grading process until it has ended or is too slow."""
    folders = [os.path.dirname(PACKAGE_DIR), *package_folders(), PROVIDED_COURSE_DIR]
    python = [sys.executable, "-s", "-B", "-c", _START, *folders]
    solutions = [
        path for known in course.valid_lectures() for path in course.spoiler_paths(known.number)
    ]
    hidden = [*map(Path, job.hidden), *solutions]
    command = wrap_in_sandbox(wall, python, own, hidden, Path(course.folder))
    told = {
        "secret": secret,
        "lecture": job.lecture,
        "folder": str(own / "submission"),
        "scratch": str(own / "work"),
        "out": str(own / "recordings"),
        "seeds": job.seeds,
        "in_turns": job.in_turns,
        "names": job.names,
        "rests_on": job.rests_on,
        "full": job.full,
        "sound_cases": job.sound_cases,
        "solution_edits": list_solution_edits(course, job.lecture),
        "too_large": job.too_large,
        "limits": asdict(job.limits),
    }
    with (
        (own / "errors.txt").open("wb") as errors,
        suite_time_file.open_in(own / "recordings") as suite_time,
    ):
        process = subprocess.Popen(
            command,
            cwd=own / "work",
            env={**_environment(own), COURSE_VARIABLE: os.path.realpath(course.folder)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            start_new_session=True,
        )
        return supervise(
            process, json.dumps(told).encode() + b"\n", job.limits, job.watch, suite_time
        )


def _environment(own: Path) -> dict[str, str]:
    """Return the environment variables of the grading process, without private ones."""
    names = ("PATH", "SYSTEMROOT", "LANG")
    kept = {name: os.environ[name] for name in names if name in os.environ}
    home = str(own / "work")
    folders = dict.fromkeys(("HOME", "USERPROFILE", "TMPDIR"), home)
    threads = {"OMP_NUM_THREADS": "1"}  # else numpy takes memory for each core when it is imported
    return {**kept, **folders, **threads, "PYTHONHASHSEED": "0", "PYTHONUTF8": "1"}


def grade_in_parallel(
    jobs: Iterable[GradingJob], count: int, cluster: str = ""
) -> Generator[GradingRecord]:
    """Grade many submissions in parallel; return each result when it is ready.

    `count` jobs are done at a time; with the address of a Dask scheduler as `cluster`, as many as
    its workers have threads. Raises `UsageError` where the cluster is not there, or lost.
    Closing the generator ends the jobs that are running on this machine.
    """
    from emulators.workers.cluster import ClusterPool

    with ClusterPool(cluster, _PURPOSE) if cluster else ThreadPool(count, end_all) as pool:
        for _, future in pool.run_unordered(grade_in_isolation, jobs):
            yield future.result()
