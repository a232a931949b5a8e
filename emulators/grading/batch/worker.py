"""Worker process that grades one submission: reads a job, writes the verdict of each case.

isolated_process.py starts it with ``python -m``. The job is a line of JSON on the
standard input; every line of the answer, on what was the standard output, begins with the secret
of the job. A case is judged in a thread of its own: no frame of `main` can be reached from it, and
the secret is nowhere else. Failed runs are traced after the last verdict, so that nothing which
happens then can change the grade.
"""

from __future__ import annotations

import contextlib
import gc
import io
import json
import os
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial
from importlib import import_module
from pathlib import Path
from pkgutil import iter_modules, walk_packages
from typing import Any, TypeVar

import msgspec

from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import declaration_folders
from emulators.course.catalog import Course, current_course
from emulators.course.declaration import Lecture
from emulators.course.earlier_templates import ORIGINAL
from emulators.course.property_registry import available_properties
from emulators.course.used_files import FileUseTracker
from emulators.course.workloads import load_workload
from emulators.explanation.answer import Why
from emulators.grading.batch import diagnosis, suite_time_file, tamper_detection
from emulators.grading.batch.sandbox import Confinement, ProcessLimits, close
from emulators.grading.cases.case import Case
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader
from emulators.grading.outcome import Outcome
from emulators.grading.reports.json_report import serialize_verdict
from emulators.grading.submission import Submission
from emulators.grading.verdicts.error_verdicts import build_error_verdict
from emulators.grading.verdicts.provided_changes import add_misfit_note, describe_provided_changes
from emulators.grading.verdicts.single_case import grade_case
from emulators.grading.verdicts.verdict import Verdict
from emulators.inspection.imported_files import imported_lecture_modules
from emulators.MessageStub import complete_message_classes
from emulators.simulation import watchdog
from emulators.stand_ins.provided_programs import install_stand_ins

_JUDGING_PACKAGES = (
    *("emulators.api", "emulators.properties", "emulators.course", "emulators.explore"),
    *("emulators.inspection", "emulators.simulation.hints", "emulators.stress"),
)
_JUDGING_MODULES = (
    *(
        "emulators.grading.failures.evidence",
        "emulators.runs.release_rules",
        "emulators.runs.replay",
    ),
    *(
        "emulators.events.recorder",
        "emulators.events.recording_reader",
        "emulators.events.differences",
        "emulators.events.value_layout",
        "emulators.simulation.faults.attack_injector",
    ),
    *("emulators.grading.series.schedules", "emulators.simulation.state_bytes"),
    *("emulators.runs.assumptions", "emulators.export.run_data", "emulators.simulation.mix"),
)
_STACK = 16 * 2**20
_MOST_TRACING = 30.0
"""Real seconds for which the tracing of one run is waited for."""
_UNTRACED = Why(problem="The run could not be traced within the limits of grading.")
_Result = TypeVar("_Result")
STUCK = "an endless loop that cannot be interrupted, at "
"""How the last line on standard error begins when the process has given up."""


def main() -> int:
    """Read a job from standard input, grade the submission, and write the verdicts."""
    gc.disable()  # it runs only while a case is judged
    job = json.loads(sys.stdin.readline())
    answer = _private_output()
    secret = job.pop("secret")
    encode = msgspec.json.Encoder().encode  # in C: nobody can exchange what it does

    def tell(kind: str, value: Any) -> None:
        answer.write(encode([secret, kind, value]) + b"\n")
        answer.flush()

    folder = Path(job["folder"])
    used = FileUseTracker([str(folder.parent), *declaration_folders()], job["folder"])
    try:
        cases = load_cases(job["lecture"])
    except UsageError as error:
        tell("unloadable", str(error))
        return 1
    options = {name: job[name] for name in ("seeds", "in_turns", "rests_on", "sound_cases")}
    submission = Submission(job["lecture"], folder, out=Path(job["out"]), traces=False, **options)
    submission = submission.with_class_names(dict(job["names"]))
    _load_all()
    confinement = Confinement(folder, Path(job["scratch"]))
    limits = ProcessLimits(**job["limits"])
    limits.begin()
    watchdog.scale_timeouts(limits.patience)
    watchdog.on_unresponsive = lambda place: print(f"{STUCK}{place}", file=sys.__stderr__)
    watchdog.on_suite_time = partial(
        suite_time_file.write, suite_time_file.open_in(Path(job["out"]))
    )
    close()
    guard = tamper_detection.hidden()
    before = guard.state()
    restore = guard.restorer()
    gc.freeze()  # nothing of the framework is garbage

    done: list[str] = []

    def judge(case: Case, submission: Submission) -> Verdict:
        tell("uses", _within_the_course(used))
        tell("testing", [len(done), case.name])
        if case.name in job["too_large"]:
            return build_error_verdict(case, submission, MemoryError(), bool)
        verdict = _judged(case, submission, confinement)
        # A package that patches Python does so once, at its import; student code does it again.
        return _judged(case, submission, confinement) if restore() else verdict

    confinement.begin()
    tell("begun", None)
    note = describe_provided_changes(submission, cases, job["solution_edits"])
    tell("note", note)
    told, hindrances = 0, []
    judging = Grader(cases, submission, judge, job["full"])
    tell("remark", judging.submission.stand_in_note)
    tell("template", judging.template)
    tell("classes", diagnosis.ungraded_classes(judging))
    for verdict in judging.grade_all():
        touched = guard.changed(before)
        if touched:
            tell("tampered", touched[:10])
            break
        tell("offences", confinement.offences[told:])
        told = len(confinement.offences)
        tell("verdict", _plain(verdict))
        done.append(verdict.case.name)
        if verdict.outcome in (Outcome.FAILED, Outcome.COULD_NOT_RUN):
            hindrances += confinement.hindrances
        confinement.hindrances.clear()
    else:
        tell("load_error", diagnosis.load_error(judging, judge))
    tell("note", add_misfit_note(note, judging.known_verdicts.values()))
    if hindrances:
        tell("hindered", hindrances[-1])
    tell("uses", _within_the_course(used))
    tell("done", None)
    patience = _MOST_TRACING * limits.patience
    for found in _traced(map(judging.known_verdicts.__getitem__, done), confinement, patience):
        tell("why", found)
    answer.flush()
    os._exit(0)  # what the submission has registered for the end is not asked


def _within_the_course(used: FileUseTracker) -> dict[str, str]:
    """Return the files that were used, by paths that stay right when the course is moved.

    The templates are left out: the key of every result has them.
    """
    course = current_course()
    inside = os.path.join(course.folder, "")
    templates = [os.path.join(home, "exercises") for home in course.roots]
    return {
        path.removeprefix(inside).replace(os.sep, "/"): then
        for path, then in used.uses()
        if path.isprintable()
        and (os.path.dirname(path) if path.endswith(".py") else path) not in templates
    }


def _private_output() -> Any:
    """Return standard output for the verdicts, and close it for student code."""
    private = os.dup(1)
    nothing = os.open(os.devnull, os.O_WRONLY)
    os.dup2(nothing, 1)
    os.close(nothing)
    sys.stdin.close()
    sys.stdin = io.StringIO()
    return os.fdopen(private, "wb")


def _load_all() -> None:
    """Import all modules that judge, so that tamper detection knows them as they are given."""
    from emulators.explore.device.value_stack import is_stack_readable

    for package in map(import_module, _JUDGING_PACKAGES):
        for module in walk_packages(package.__path__, f"{package.__name__}."):
            import_module(module.name)
    for name in _JUDGING_MODULES:
        import_module(name)
    is_stack_readable()
    course = current_course()
    for lecture in course.valid_lectures():
        for name in _modules_of(course, lecture):
            with contextlib.suppress(Exception):  # said if a case needs it
                import_module(name)
        for algorithm in ("", *lecture.algorithms):
            with contextlib.suppress(UsageError):  # gives names to those without one
                available_properties(lecture.number, algorithm, template=ORIGINAL)
        for declared in (lecture.algorithm([name]) for name in ("", *lecture.algorithms)):
            with contextlib.suppress(UsageError):  # gives its functions the stand-ins
                load_workload(declared)
        for name in _given_modules(course.template_path(lecture.number)):
            install_stand_ins(sys.modules.get(name))
    complete_message_classes()


def _given_modules(template: Path) -> list[str]:
    """Return the modules of lectures that a template imports, which its first run would change."""
    try:
        return imported_lecture_modules(template.read_bytes())
    except (OSError, SyntaxError, ValueError):  # This is reported if a case needs the template.
        return []


def _modules_of(course: Course, lecture: Lecture) -> list[str]:
    """Return the modules beside the declaration of a lecture, without commands and solutions."""
    folder = course.declaration_path(lecture.number)
    commands = {command.home.partition(":")[0] for command in lecture.commands.values()}
    solutions = {path.stem for path in course.spoiler_paths(lecture.number)}
    names = {module.name for module in iter_modules([str(folder)])} if folder else set()
    return [
        f"{course.package_name(lecture.number)}.{name}"
        for name in sorted(names - commands - solutions)
    ]


def _plain(verdict: Verdict) -> dict[str, Any]:
    """Return a verdict as plain values. Until its chain follows, its run counts as not traced."""
    evidence = verdict.evidence
    if evidence and evidence.trace:
        verdict = replace(verdict, evidence=evidence.with_why(_UNTRACED))
    played = {"played": evidence.played} if evidence else {}
    return {**serialize_verdict(verdict), "seconds": verdict.seconds, **played}


def _judged(case: Case, submission: Submission, confinement: Confinement) -> Verdict:
    verdict = _in_a_thread(partial(grade_case, case, submission), confinement)
    return verdict or Verdict(case, Outcome.FAILED, "the submission aborted this case")


def _traced(
    verdicts: Iterable[Verdict], confinement: Confinement, seconds: float
) -> Iterator[tuple[str, Why]]:
    """Return the name and the chain of each failed case, up to one that takes too long."""
    for verdict in verdicts:
        if verdict.evidence and verdict.evidence.trace:
            why = _in_a_thread(verdict.evidence.trace, confinement, seconds)
            if why is None:
                return
            yield verdict.case.name, why


def _in_a_thread(
    function: Callable[[], _Result], confinement: Confinement, seconds: float | None = None
) -> _Result | None:
    """Return the result of a function that runs student code; None if it gives none in time."""
    results: list[_Result] = []

    def call() -> None:
        gc.enable()
        try:
            results.append(function())
        finally:
            gc.disable()  # what they leave behind is not called in our thread
            confinement.settle()

    threading.stack_size(_STACK)
    thread = threading.Thread(target=call, daemon=True)
    thread.start()
    thread.join(seconds)
    return results[-1] if results else None  # ours is the last one


if __name__ == "__main__":
    sys.exit(main())
