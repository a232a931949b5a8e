"""The worker process that grades one submission: it reads a job, and writes a verdict per case.

`isolated_process` starts it, and sends the job as a line of JSON on standard input. Each line of
the answer is a JSON list `[secret, kind, value]`, which `worker_answer` reads. The secret comes
with the job, and keeps student code from forging a line.

Student code must therefore never get hold of the secret, or of the function that sends a line.
These are only in local variables of the main thread, and each case runs in a thread of its own,
from which no frame of the main thread can be reached. Failed runs are traced only after the last
verdict, so that nothing which happens then can change the grade.
"""

from __future__ import annotations

import gc
import io
import json
import os
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, BinaryIO, NoReturn

import msgspec

from emulators.engine.inspection.surroundings import (
    latest_doubt,
    missing_module_names,
    watch_environment,
)
from emulators.engine.simulation import watchdog
from emulators.engine.stand_ins.recursion import cap_recursion_limit
from emulators.execution.course.catalog import current_course
from emulators.execution.course.used_files import FileUseTracker
from emulators.execution.isolation.confinement import (
    Confinement,
    disable_unaudited_functions,
)
from emulators.support.base import clock
from emulators.support.base.clock import wait_up_to
from emulators.support.base.files import redirect_to_null
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import declaration_folders
from emulators.teaching.classroom.batch import diagnosis, suite_time_file, tamper_detection
from emulators.teaching.classroom.batch.preloading import preload_checkers
from emulators.teaching.classroom.batch.sandbox import MEGABYTE, ProcessLimits
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import FailureKind, Outcome
from emulators.teaching.grading.reports.json_report import serialize_verdict
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.error_verdicts import build_error_verdict
from emulators.teaching.grading.verdicts.provided_changes import describe_provided_changes
from emulators.teaching.grading.verdicts.single_case import grade_confined_case
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.views.explanation.answer import Why

STUCK_PREFIX = "stuck_at="
"""Precedes the location in the last line on standard error, when the process has given up."""
_STDOUT_DESCRIPTOR = 1
_THREAD_STACK_BYTES = 16 * MEGABYTE
_MAX_REPORTED_CHANGES = 10
_TRACING_TIMEOUT = 30.0
"""Real seconds that the tracing of one run may take."""
_NOT_TRACED = Why(problem="The run could not be traced within the limits of grading.")


def main() -> int:
    """Read a job from standard input, grade the submission, and write the verdicts."""
    gc.disable()  # A collection may run student code, so it is enabled only during a case.
    job = json.loads(sys.stdin.readline())
    output = _detach_standard_streams()
    secret = job.pop("secret")
    # Unlike `json`, this encoder is written in C, so student code cannot patch it.
    encode = msgspec.json.Encoder().encode

    def send(kind: str, value: Any) -> None:
        output.write(encode([secret, kind, value]) + b"\n")
        output.flush()

    worker_folder = Path(job["folder"]).parent
    ignored_folders = [str(worker_folder), *declaration_folders()]
    file_tracker = FileUseTracker(ignored_folders, job["folder"])
    try:
        cases = load_cases(job["lecture"])
    except UsageError as error:
        send("unloadable", str(error))
        return 1
    _grade_and_exit(job, cases, file_tracker, send)


def _grade_and_exit(
    job: dict[str, Any],
    cases: list[Case],
    file_tracker: FileUseTracker,
    send: Callable[[str, Any], None],
) -> NoReturn:
    """Lock this process down, grade the submission, `send` all results, and end the process.

    This has to stay one function. Once student code has run, it may have replaced any function or
    class of a module, so `send` must not be passed to one. And returning would release objects of
    the student's, whose finalizers would run in this thread.
    """
    submission = _create_submission(job)
    preload_checkers()
    confinement = Confinement(Path(job["folder"]), Path(job["scratch"]))
    limits = ProcessLimits(**job["limits"])
    _apply_limits(limits, job["available_memory"], Path(job["out"]))
    disable_unaudited_functions()
    watch_environment()
    cap_recursion_limit()  # Loading a program would do it later, and look like tampering.
    detector = tamper_detection.load_private_copy()
    snapshot = detector.take_snapshot()
    restore_stdlib = detector.make_restorer()
    gc.freeze()  # Nothing of the framework is garbage, so collections can skip it.
    graded_names: list[str] = []
    time_outs = clock.time_outs  # Student code could replace these globals.
    missing_modules = missing_module_names
    doubt = latest_doubt
    templates = {os.path.realpath(path): path.name for path in current_course().exercise_files()}

    def grade_confined(case: Case, submission: Submission) -> Verdict:
        send("uses", _list_used_files(file_tracker))
        send("testing", [len(graded_names), case.name])
        if case.name in job["too_large"]:
            return build_error_verdict(case, submission, MemoryError(), is_sound=lambda: False)
        verdict = _grade_in_thread(case, submission, confinement)
        if restore_stdlib():
            # A package patches Python only once, when it is imported, so the second attempt is
            # clean. Student code does it again, and is caught.
            return _grade_in_thread(case, submission, confinement)
        return verdict

    confinement.enforce()
    send("begun", None)
    send("note", describe_provided_changes(submission, cases, job["solution_edits"]))
    grader = Grader(cases, submission, grade_confined, full=job["full"])
    send("remark", grader.submission.stand_in_note)
    send("template", grader.template)
    send("classes", diagnosis.find_unmatched_classes(grader))

    sent_offence_count = 0
    hindrances: list[str] = []
    for verdict in grader.grade_all():
        if changes := detector.find_changes(snapshot):
            send("tampered", changes[:_MAX_REPORTED_CHANGES])
            break
        send("offences", confinement.offences[sent_offence_count:])
        sent_offence_count = len(confinement.offences)
        send("missing_modules", missing_modules.decode(errors="replace"))
        send("templates", [templates[path] for path in templates.keys() & confinement.opened_paths])
        send("verdict", _build_verdict_message(verdict))
        graded_names.append(verdict.case.name)
        if verdict.trial_failure is FailureKind.ERROR and missing_modules:
            hindrances.append("a task with a todo may be done, but fails here with an exception")
        if verdict.outcome in (Outcome.FAILED, Outcome.COULD_NOT_RUN) or verdict.trial_failure:
            hindrances += confinement.hindrances
            if time_outs:
                send("timed_out", None)
            if doubt:
                send("doubt", doubt.decode(errors="replace"))
        del time_outs[:]
        del doubt[:]
        confinement.hindrances.clear()
    else:
        # The loop has found no tampering, so it is safe to run student code once more.
        send("load_error", diagnosis.find_load_error(grader, grade_confined))

    if hindrances:
        send("hindered", hindrances[-1])
    send("uses", _list_used_files(file_tracker))
    send("done", None)

    verdicts = (grader.known_verdicts[name] for name in graded_names)
    for name, why in _trace_failures(verdicts, confinement, _TRACING_TIMEOUT * limits.patience):
        send("why", (name, why))
    os._exit(0)  # This skips any exit handlers that the submission has registered.


# -- setting up


def _detach_standard_streams() -> BinaryIO:
    """Return a private stream to the supervisor, and leave student code with dummy streams.

    Afterward, standard output goes to the null device, and standard input is empty.
    """
    private_descriptor = os.dup(_STDOUT_DESCRIPTOR)
    redirect_to_null(_STDOUT_DESCRIPTOR)
    sys.stdin.close()
    sys.stdin = io.StringIO()
    return os.fdopen(private_descriptor, "wb")


def _create_submission(job: dict[str, Any]) -> Submission:
    submission = Submission(
        job["lecture"],
        Path(job["folder"]),
        out=Path(job["out"]),
        traces=False,  # Failed runs are traced after the last verdict.
        seeds=job["seeds"],
        in_turns=job["in_turns"],
        rests_on=job["rests_on"],
        sound_cases=job["sound_cases"],
    )
    return submission.with_class_names(dict(job["names"]))


def _apply_limits(limits: ProcessLimits, available_memory: int | None, output_folder: Path) -> None:
    """Apply resource limits to this process, and let the watchdog report to the supervisor."""
    limits.apply(available_memory)
    watchdog.scale_timeouts(limits.patience)
    watchdog.on_unresponsive = _report_stuck_code
    time_file = suite_time_file.open_in(output_folder)
    watchdog.on_suite_time = partial(suite_time_file.write, time_file)


def _report_stuck_code(location: SourceLocation) -> None:
    """Print where the process is stuck. Student code can reach this, so it must not send a line."""
    print(f"{STUCK_PREFIX}{location}", file=sys.__stderr__)


# -- the contents of messages


def _list_used_files(file_tracker: FileUseTracker) -> dict[str, str]:
    """Return the fingerprints of the files that grading has used so far, by path.

    Paths inside the course are relative, so that they stay valid when the course is moved. The
    templates are left out, because the key of every stored result already covers them.
    """
    course = current_course()
    course_prefix = os.path.join(course.folder, "")
    template_folders = [os.path.join(root, "exercises") for root in course.roots]
    fingerprints = {}
    for path, fingerprint in file_tracker.uses():
        is_template = path.endswith(".py") and os.path.dirname(path) in template_folders
        if is_template or path in template_folders or not path.isprintable():
            continue
        portable_path = path.removeprefix(course_prefix).replace(os.sep, "/")
        fingerprints[portable_path] = fingerprint
    return fingerprints


def _build_verdict_message(verdict: Verdict) -> dict[str, Any]:
    """Convert a verdict to JSON data.

    If its run is still to be traced, the data says that tracing has failed. The supervisor replaces
    that when the explanation arrives.
    """
    evidence = verdict.evidence
    if evidence and evidence.trace:
        verdict = replace(verdict, evidence=evidence.with_why(_NOT_TRACED))
    data = {**serialize_verdict(verdict), "seconds": verdict.seconds}
    if evidence:
        data["played"] = evidence.played
    return data


# -- running student code


def _grade_in_thread(case: Case, submission: Submission, confinement: Confinement) -> Verdict:
    grade = partial(grade_confined_case, case, submission)
    verdict = _run_student_code(grade, confinement)
    if verdict is None:
        return Verdict(case, Outcome.FAILED, "the submission aborted this case")
    return verdict


def _trace_failures(
    verdicts: Iterable[Verdict], confinement: Confinement, timeout: float
) -> Iterator[tuple[str, Why]]:
    """Yield the name and the explanation of each failed case, until tracing fails or times out."""
    for verdict in verdicts:
        if verdict.evidence and verdict.evidence.trace:
            why = _run_student_code(verdict.evidence.trace, confinement, timeout)
            if why is None:
                return
            yield verdict.case.name, why


def _run_student_code[Result](
    function: Callable[[], Result], confinement: Confinement, timeout: float | None = None
) -> Result | None:
    """Call a function that runs student code in a new thread, where it cannot reach our frames.

    Return its result, or None if it raises or does not return within `timeout` seconds.
    """
    results: list[Result | None] = []
    finished = threading.Event()

    def call() -> None:
        gc.enable()
        try:
            results.append(function())
        except BaseException:
            results.append(None)
            raise
        finally:
            gc.disable()  # The student's finalizers and callbacks must not run in the main thread.
            confinement.classify_refusals()
            finished.set()

    threading.stack_size(_THREAD_STACK_BYTES)  # Each stack counts toward the memory limit.
    thread = threading.Thread(target=call, daemon=True)
    if timeout is None:
        thread.start()
    else:
        # This thread must not poll, or a garbage collection could run student code in it.
        timer = threading.Thread(target=wait_up_to, args=[timeout, finished.wait], daemon=True)
        timer.start()
        thread.start()
        timer.join()
        if not finished.is_set():
            return None
    thread.join()
    # Student code can reach the list, so ignore what it has added during the call. This is only a
    # hurdle, since its finalizers run later; docs/reference/sandbox.md states the limits.
    return results[-1] if results else None


if __name__ == "__main__":
    sys.exit(main())
