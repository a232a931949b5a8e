"""Grades each submission in a process of its own, on all cores or on other machines.

A process is started, watched, and ended whatever it does. Only the outcome of each case is taken
from it; the points are those of the suite. The jobs are spread over the cores of one machine, or
given to a cluster.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Executor, Future, ThreadPoolExecutor, wait
from dataclasses import asdict, dataclass, field, replace
from functools import lru_cache
from itertools import islice
from pathlib import Path
from typing import Any

from emulators.course.catalog import LECTURES, Course, current_course
from emulators.course.mistakes import mistake_in_course
from emulators.errors import describe, legible
from emulators.grading.batch import worker
from emulators.grading.batch.record import Record
from emulators.grading.batch.sandbox import (
    Limits,
    behind,
    package_folders,
    scratch_folder,
    strongest,
)
from emulators.grading.batch.submitted_files import Entry
from emulators.grading.batch.versions import version_that_counts
from emulators.grading.verdict import Outcome
from emulators.processes.cluster import Purpose, on_cluster
from emulators.start.bootstrap import calling_main
from emulators.start.file_locations import COURSE_VARIABLE, ORIGINALS, PACKAGE
from emulators.usage_error import UsageError

_START = f"import sys; sys.path += sys.argv[1:-1]; {calling_main(worker.__name__)}"
_KILLS = frozenset({-9, 137, -15, 143, -1, 129, -2, 130})
"""How a process ends that somebody else has ended."""
_KILLED = "unshare: sigprocmask"
"""What unshare complains about where its child was killed, and it cannot kill itself likewise."""
_TESTING = re.compile(rb'\["\w+","testing",\[(\d{1,6}),"(.*)"\]\]\n')
"""The line of an answer that says what a `Watch` is told."""
_ERRORS = (str(Outcome.SUITE_ERROR), str(Outcome.FRAMEWORK_ERROR))
_ROOM = 2**20
"""Bytes that have to be free when a submission was judged."""
_MOST_ANSWER = 30_000_000
_MOST_RECORDING = 20_000_000
_CLEARING = 5.0
"""Seconds that folders may take to be removed after an interruption."""
_PURPOSE = Purpose("grade", comfort="what is graded is kept, and the same command goes on from it")
_running: set[subprocess.Popen[bytes]] = set()
_at_work: set[object] = set()


Watch = Callable[[int, str], None]
"""Is told how many cases have a verdict, and the name of the one that is being tested."""


@dataclass(frozen=True)
class Job:
    """Order to grade one submission, with all its files, so that another machine can do it.

    `names`, `rests_on`, `sound_cases` and `in_turns` are as in a `Submission`, `full` as in a
    `Judging`. `course` is the folder of the course, if that is not the framework's; the other
    machine must have it there.
    """

    lecture: int
    entry: Entry
    seeds: int | None = None
    limits: Limits = field(default_factory=Limits)
    hidden: tuple[str, ...] = ()
    wall: str = ""
    names: tuple[tuple[str, str], ...] = ()
    course: str = field(default_factory=lambda: "".join(current_course().homes[:-1]))
    rests_on: str = ""
    full: bool = False
    watch: Watch | None = None
    sound_cases: tuple[str, ...] = ()
    in_turns: bool = False


def judge(job: Job) -> Record:
    """Grade one submission in an isolated process, and return the result.

    Each file that may be the work gets a process. What the machine or the grader did wrong is tried
    once more. After that, `trouble` says it.
    """
    versions = (job.entry, *job.entry.rivals)
    records = [_judged_with_care(replace(job, entry=version)) for version in versions]
    return replace(version_that_counts(versions, records), digest=job.entry.digest)


def _judged_with_care(job: Job) -> Record:
    record = _judged_once(job)
    if errors := [verdict["name"] for verdict in record.verdicts if verdict["outcome"] in _ERRORS]:
        job = replace(job, sound_cases=_sound_cases(job, errors))
    return _judged_once(job) if record.trouble else record


def _sound_cases(job: Job, suspects: list[str]) -> tuple[str, ...]:
    """Return the cases that are known to work. The process of a submission sees no solution."""
    course = _course_of(job)
    solution = course.solution(job.lecture)
    if not solution.is_file():
        return tuple(suspects) if course.has_given_suite(job.lecture) else ()
    files = tuple((file.name, file.read_bytes()) for file in sorted(solution.parent.glob("*.py")))
    entry = Entry(solution.name, files, file=solution.name)
    return _passed(replace(job, entry=entry, names=(), rests_on="", full=True, watch=None))


@lru_cache(maxsize=4)
def _passed(job: Job) -> tuple[str, ...]:
    verdicts = _judged_once(job).verdicts
    return tuple(
        verdict["name"] for verdict in verdicts if verdict["outcome"] == str(Outcome.PASSED)
    )


def _judged_once(job: Job) -> Record:
    wall = job.wall or strongest()
    record = Record(job.entry.name, job.entry.digest, job.lecture, wall, remark=job.entry.remark)
    record.file, record.undecided = job.entry.file, job.entry.undecided
    if job.entry.problem:
        record.problem = job.entry.problem
        return record
    try:
        with _noted(), scratch_folder() as own:
            course = _course_of(job)
            _write_files(own, job, course)
            secret = secrets.token_hex(16)
            ended = _run(job, course, own, wall, secret)
            _read(_without(own, ended.answer), secret, record)
            if not record.problem and not record.done:
                record.trouble = ended.trouble(own, job.limits)
                record.problem = record.trouble or ended.reason(own, job.limits)
            record.recordings = dict(_recordings(own / "recordings", record))
            (own / "room").write_bytes(bytes(_ROOM))  # else it may have failed for want of it
    except OSError as error:
        record.trouble = f"{error.strerror or error}, in {tempfile.gettempdir()}"
    except UsageError as error:
        record.trouble = str(error)
    return record


def _course_of(job: Job) -> Course:
    """Return the course of a job. Raises `UsageError` on a machine that does not have it."""
    if job.course and not os.path.isdir(job.course):
        raise UsageError(f"the machine that grades has no course in {job.course}")
    if job.course == "".join(current_course().homes[:-1]):
        return current_course()
    return Course(job.course, ORIGINALS) if job.course else LECTURES


def _write_files(own: Path, job: Job, course: Course) -> None:
    """Write the files of a submission, and the data of its lecture, into a folder."""
    for name in ("submission", "work", "recordings"):
        (own / name).mkdir()
    job.entry.write(own / "submission")
    lecture = course.lecture(job.lecture)
    for name, file in course.data(job.lecture).items():  # copies: a program may write beside them
        (own / "work" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, own / "work" / name)
    try:
        if lecture.prepare is not None:
            lecture.prepare(own / "work", {})
    except (OSError, UsageError):
        raise
    except Exception as error:
        raise UsageError(mistake_in_course(error) or describe(error)) from None


# -- the process


def _run(job: Job, course: Course, own: Path, wall: str, secret: str) -> _Ended:
    """Run the grading process until it has ended or is too slow."""
    folders = [os.path.dirname(PACKAGE), *package_folders(), ORIGINALS]
    python = [sys.executable, "-s", "-B", "-c", _START, *folders]
    solutions = [
        path for known in course.usable() for path in course.solutions_beside(known.number)
    ]
    hidden = [*map(Path, job.hidden), *solutions]
    command = behind(wall, python, own, hidden, Path(course.folder))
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
        "limits": asdict(job.limits),
    }
    with (own / "errors.txt").open("wb") as errors:
        process = subprocess.Popen(
            command,
            cwd=own / "work",
            env={**_environment(own), COURSE_VARIABLE: os.path.realpath(course.folder)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            start_new_session=True,
        )
        return _attended(process, json.dumps(told).encode() + b"\n", job.limits.wall, job.watch)


def _environment(own: Path) -> dict[str, str]:
    """Return the environment variables of the grading process, without private ones."""
    names = ("PATH", "SYSTEMROOT", "LANG")
    kept = {name: os.environ[name] for name in names if name in os.environ}
    home = str(own / "work")
    folders = dict.fromkeys(("HOME", "USERPROFILE", "TMPDIR"), home)
    threads = {"OMP_NUM_THREADS": "1"}  # else numpy takes memory for each core when it is imported
    return {**kept, **folders, **threads, "PYTHONHASHSEED": "0", "PYTHONUTF8": "1"}


def _attended(
    process: subprocess.Popen[bytes], told: bytes, seconds: float, watch: Watch | None
) -> _Ended:
    assert process.stdin is not None
    starved: list[bool] = []

    def stop() -> None:
        starved.append(_is_starved(process.pid, seconds))
        _kill(process)

    timer = threading.Timer(seconds, stop)
    timer.start()
    try:
        _running.add(process)
        with contextlib.suppress(OSError):
            process.stdin.write(told)
            process.stdin.close()
        answer = _limited_output(process, watch)
        status, used = _waited(process)
        too_slow = not timer.is_alive()
    finally:
        timer.cancel()
        _running.discard(process)
        _kill(process)
        process.wait()
        for stream in (process.stdin, process.stdout):
            if stream is not None:
                with contextlib.suppress(OSError):
                    stream.close()
    return _Ended(answer, status, too_slow, used, any(starved))


def _is_starved(session: int, seconds: float) -> bool:
    """Return whether a session is at work but had a core for less than half of its time.

    Only Linux tells.
    """
    at_work, used = False, 0
    for file in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # it has ended meanwhile
            fields = _fields(file)
            if fields[3] == str(session):
                used += sum(map(int, fields[11:15]))
                threads = file.parent.glob("task/*/stat")
                at_work = at_work or any(_fields(thread)[0] == "R" for thread in threads)
    return at_work and used / os.sysconf("SC_CLK_TCK") < seconds / 2


def _fields(file: Path) -> list[str]:
    """Return what Linux tells of a process or thread: its state, parent, group, session, …"""
    return file.read_text("utf-8", "replace").rpartition(")")[2].split()


def _waited(process: subprocess.Popen[bytes]) -> tuple[int, float]:
    """Wait for the end of a process; return its exit status and processor time."""
    if not hasattr(os, "wait4"):  # Windows, which ends nobody for these
        return process.wait(), 0.0
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode, usage.ru_utime + usage.ru_stime


def _limited_output(process: subprocess.Popen[bytes], watch: Watch | None) -> bytes:
    """Return the output of a process; kill the process if it writes too much."""
    assert process.stdout is not None
    parts, size = [], 0
    while part := process.stdout.readline(65536):
        if watch and (testing := _TESTING.fullmatch(part)):
            watch(int(testing[1]), legible(testing[2].decode("utf-8", "replace")))
        parts.append(part)
        size += len(part)
        if size > _MOST_ANSWER:
            _kill(process)
            break
    return b"".join(parts)


def _kill(process: subprocess.Popen[bytes]) -> None:
    """Kill a process, and all processes that it has started."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        if hasattr(os, "killpg"):
            os.killpg(process.pid, signal.SIGKILL)
        else:
            process.kill()


@contextlib.contextmanager
def _noted() -> Iterator[None]:
    """Context manager: register a grading process that may have to be ended."""
    mark = object()
    _at_work.add(mark)
    try:
        yield
    finally:
        _at_work.discard(mark)


def end_all() -> None:
    """Kill all grading processes, and wait until their folders are removed."""
    end = time.monotonic() + _CLEARING
    while _at_work and time.monotonic() < end:
        for process in list(_running):
            _kill(process)
        time.sleep(0.01)


# -- what it left


@dataclass(frozen=True)
class _Ended:
    """How a grading process has ended. `starved`: others had the processor."""

    answer: bytes
    status: int
    too_slow: bool
    used: float
    starved: bool

    def trouble(self, own: Path, limits: Limits) -> str:
        """Return what the machine did to the process, such as a full disk; else an empty text."""
        last = _last_lines(own)[-1]
        if not self.answer:  # not a line of the submission was at work
            return f"its process could not begin: {last[:300]}".rstrip(": ")
        if self.starved:
            return f"it was not done after {limits.wall} s, because other programs were at work"
        killed = self.status in _KILLS or last.startswith(_KILLED)
        if killed and not self.too_slow and self.used < limits.cpu - 1:
            return f"the system killed its process after {self.used:.0f} s (too little memory?)"
        return ""

    def reason(self, own: Path, limits: Limits) -> str:
        """Return in words why a process ended too early."""
        if self.too_slow:
            return f"it was not done after {limits.wall} s"
        if self.status == 0:
            return "it ended the process in which it was graded (os._exit?)"
        lines = _last_lines(own)
        if self.status in (-9, 137, -24, 152) or lines[-1].startswith(_KILLED):
            return f"it was ended by the system: more than {limits.cpu} s of processor time?"
        if self.status in (-11, 139, -6, 134):
            return "the interpreter crashed (too deep a recursion, too little memory?)"
        if lines[0].startswith("Timeout"):
            place = next((one for one in lines if "submission" in one), "")
            return f"a call does not come back and cannot be interrupted: {place.strip()}"
        if lines[-1].startswith(worker.STUCK):
            return lines[-1]
        return f"its process ended with status {self.status}: {lines[-1][:300]}".rstrip(": ")


def _last_lines(own: Path) -> list[str]:
    """Return the last lines that a process wrote to standard error."""
    with contextlib.suppress(OSError), (own / "errors.txt").open("rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - 20_000))
        return _without(own, file.read()).decode("utf-8", "replace").strip().splitlines() or [""]
    return [""]


def _without(own: Path, answer: bytes) -> bytes:
    """Remove the name of the temporary folder from a result, so that equal runs give equal ones."""
    for written in (str(own), json.dumps(str(own))[1:-1]):
        answer = answer.replace(f"{written}{os.sep}".encode(), b"")
    return answer


def _read(answer: bytes, secret: str, record: Record) -> None:
    """Read the result from the output of a process; reject lines without the secret."""
    for line in answer.splitlines():
        try:
            given, kind, value = json.loads(line)
        except (ValueError, TypeError):
            given = None
        if given != secret:
            record.problem = "it wrote into the answer of the grader"
            return
        _TAKE[kind](record, value)


def _verdict(record: Record, value: dict[str, Any]) -> None:
    record.verdicts.append(value)
    if value["outcome"] == str(Outcome.FRAMEWORK_ERROR):
        record.trouble = f"a fault of the framework, please report it: {value['happened']}"
    elif value["outcome"] == str(Outcome.SUITE_ERROR):
        record.trouble = value["happened"]


def _offences(record: Record, value: list[str]) -> None:
    record.offences = list(dict.fromkeys([*record.offences, *value]))[:20]


def _tampered(record: Record, value: list[str]) -> None:
    record.problem = f"it changes what it is graded with: {', '.join(value)}"
    record.verdicts.clear()


def _remark(record: Record, value: str) -> None:
    record.remark = "; ".join(filter(None, [record.remark, legible(value)]))


def _template(record: Record, value: str) -> None:
    record.template = value


def _done(record: Record, value: None) -> None:
    record.done = True


def _begun(record: Record, value: None) -> None:
    """Accept the first line, after which the submission is responsible for errors."""


def _testing(record: Record, value: object) -> None:
    """Accept a line that only shows the progress."""


_TAKE: dict[str, Callable[[Record, Any], None]] = {
    "begun": _begun,
    "testing": _testing,
    "verdict": _verdict,
    "offences": _offences,
    "tampered": _tampered,
    "remark": _remark,
    "template": _template,
    "done": _done,
}


def _recordings(folder: Path, record: Record) -> Iterator[tuple[str, str]]:
    """Return the recordings that verdicts name, by file name."""
    for verdict in record.verdicts:
        name = Path((verdict.get("evidence") or {}).get("recording") or "").name
        path = folder / name
        is_file = bool(name) and path.is_file() and not path.is_symlink()
        if is_file and path.stat().st_size <= _MOST_RECORDING:
            yield name, path.read_text("utf-8", "replace")


def judged(jobs: Iterable[Job], count: int, cluster: str = "") -> Generator[Record]:
    """Grade many submissions in parallel; return each result when it is ready.

    `count` jobs are done at a time; with the address of a Dask scheduler as `cluster`, as many as
    its workers have threads. Raises `UsageError` where the cluster is not there, or lost.
    """
    if cluster:
        yield from on_cluster(judge, jobs, cluster, _PURPOSE)
        return
    with _here(count) as executor:
        waiting = iter(jobs)  # taken as they are needed: each has all files of a submission
        pending: set[Future[Record]] = set()
        while True:
            pending |= {
                executor.submit(judge, job) for job in islice(waiting, count + 1 - len(pending))
            }
            if not pending:
                return
            done, pending = wait(pending, return_when=FIRST_COMPLETED)
            yield from (future.result() for future in done)


@contextlib.contextmanager
def _here(count: int) -> Iterator[Executor]:
    executor = ThreadPoolExecutor(count)
    try:
        yield executor
    finally:
        executor.shutdown(wait=False, cancel_futures=True)
