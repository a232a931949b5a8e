"""Calls the function of one test case, and turns the way in which it ends into a verdict.

`_call_case` makes that call. Each layer around it may repeat the layers within. From the outside:

- `grade_case` tests again on a copy of the program, if that is about to change its own folder.
- `grade_confined_case` tests again with the template's harness, if the student has changed it.
- `_test_without_shared_memory` tests again with separate memory, if the devices have shared some.

Between these and the call, `_test_once` adds to the verdict what was checked.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from emulators.engine.simulation.watchdog import SuiteWatchdog
from emulators.engine.stand_ins.debuggers import skipping_debuggers
from emulators.engine.stand_ins.open_files import tracking_library_files
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import earlier_templates
from emulators.execution.course.edited_lectures import describe_edited_lectures
from emulators.execution.course.templates.choice import describe_other_template
from emulators.execution.isolation.local_confinement import Workspace, WorkspaceError
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.many_runs import optimized_for_many_runs
from emulators.execution.runs.shared_memory.detection import watch_shared_variables
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.device_names import with_names
from emulators.support.base.errors import Unresponsive
from emulators.support.base.outcomes import NOTHING_TO_CHECK
from emulators.support.base.phrases import mentions_devices
from emulators.support.base.user_paths import anchor_path
from emulators.teaching.grading.cases.calling import call_case
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.pytest_marks import get_pytest_exceptions
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.execution.builtin_checks import GENERAL_EXPECTATIONS
from emulators.teaching.grading.outcome import (
    CouldNotRun,
    Failed,
    FailureKind,
    NotAsked,
    NothingToCheck,
    NotPassed,
    Outcome,
    TodoReached,
)
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.error_verdicts import (
    build_endless_loop_verdict,
    build_error_verdict,
    build_pytest_call_verdict,
    build_undecided_verdict,
    list_suite_paths,
)
from emulators.teaching.grading.verdicts.retests import (
    retest_with_provided_harness,
    retest_with_separate_memory,
)
from emulators.teaching.grading.verdicts.verdict import ONLY_RULE_PREFIX, Verdict
from emulators.views.explanation.answer import Why

_MAX_NOTED_REFUSALS = 3


def grade_case(case: Case, submission: Submission) -> Verdict:
    """Test one case in an empty working folder, under the rules of a class, and return its verdict.

    The cases that it builds on are not considered.
    """
    out = anchor_path(submission.out) if submission.out else None
    submission = replace(submission, folder=anchor_path(submission.folder), out=out)
    try:
        workspace = Workspace(submission.lecture, submission.folder)
        with closing(workspace), workspace.confining():
            verdict = grade_confined_case(case, submission)
        if workspace.needs_copy:
            workspace = Workspace(submission.lecture, submission.folder, has_copy=True)
            # The copy will not be there for a later trace.
            copy = replace(submission, folder=workspace.program, traces=True)
            with closing(workspace), workspace.confining():
                verdict = grade_confined_case(case, copy)
    except WorkspaceError as error:
        return _build_verdict(case, CouldNotRun(str(error)))
    except CouldNotRun as error:
        return _build_verdict(case, error)

    if edits_note := describe_edited_lectures():
        verdict = replace(verdict, notes=(edits_note, *verdict.notes))
    if not verdict.has_full_points:  # The program may have caught the error, and failed later.
        notes = [f"not allowed: {refusal}" for refusal in workspace.refusals]
        verdict = replace(verdict, notes=(*notes[:_MAX_NOTED_REFUSALS], *verdict.notes))
    if verdict.evidence and verdict.evidence.trace:
        trace = partial(_trace_in_workspace, verdict.evidence.trace, submission)
        verdict = replace(verdict, evidence=replace(verdict.evidence, trace=trace))
    return verdict


def _trace_in_workspace(trace: Callable[[], Why], submission: Submission) -> Why:
    with suppress(CouldNotRun, WorkspaceError):
        workspace = Workspace(submission.lecture, submission.folder)
        with closing(workspace), workspace.confining():
            return trace()
    return Why(problem="The run could not be repeated, so it was not traced.")


def grade_confined_case(case: Case, submission: Submission) -> Verdict:
    """Like `grade_case`, for a caller that has confined the program itself.

    A case that passes is tested again if it may owe that to shared memory or to changes in the
    provided code. The run that shows a failure is traced at the end, once the points are fixed.
    """
    test = partial(_test_without_shared_memory, case)
    with tracking_library_files(), skipping_debuggers() as debugger_calls:
        verdict = retest_with_provided_harness(test(submission), submission, test)

    if debugger_calls:
        debugger_notes = [
            f"the call to a debugger in {Path(call.file).name}, line {call.line} was skipped"
            for call in debugger_calls
        ]
        verdict = replace(verdict, notes=(*verdict.notes, *debugger_notes))
    with suppress(NotPassed, OSError, SyntaxError, ValueError, RecursionError):  # The case says so.
        warning = describe_other_template(submission.lecture, submission.file, submission.rests_on)
        if warning and submission.evidence:  # Without evidence, nobody reads this as a report.
            verdict = replace(verdict, notes=(warning, *verdict.notes))

    evidence = verdict.evidence
    if evidence and evidence.trace and submission.evidence and submission.traces:
        verdict = replace(verdict, evidence=evidence.with_why(evidence.trace()))
    return verdict


def _test_without_shared_memory(case: Case, submission: Submission) -> Verdict:
    test = partial(_test_once, case)
    with watch_shared_variables(submission.lecture) as shared_variables:
        verdict = test(submission)
    return retest_with_separate_memory(verdict, shared_variables, submission, test)


# -- one test


def _test_once(case: Case, submission: Submission) -> Verdict:
    """Test a case once, and add to its verdict what was checked and what was left undecided."""
    submission = submission.for_case(case)
    verdict = _call_case(case, submission)
    coverage = submission.coverage

    # A check that has asked for something in vain may be misspelled. That is the suite's error,
    # unless the case works on the reference solution.
    slips = coverage.activity.possible_slips
    is_sound = _is_passed_by_reference if verdict.has_full_points else _is_sound
    errors = [slip for slip in slips if not isinstance(slip, Warning)]
    if errors and not is_sound(case, submission):
        return build_error_verdict(case, submission, errors[0], is_sound=lambda: False)
    for slip in slips:
        if isinstance(slip, Warning):
            coverage.add_caveat(str(slip))

    if verdict.outcome is Outcome.PASSED:
        notes = _list_notes_on_pass(verdict.case, submission)
        verdict = replace(verdict, notes=(*notes, *_warn_of_idle_faults(case, submission)))
    if verdict.outcome in (Outcome.PASSED, Outcome.FAILED):
        verdict = replace(verdict, looked_at=coverage.describe(verdict.has_full_points))
    return verdict


def _list_notes_on_pass(case: Case, submission: Submission) -> tuple[str, ...]:
    sentence = case.sentence.strip().rstrip(".")
    notes = [f"“{sentence}” passed, but {caveat}" for caveat in submission.coverage.caveats]
    for warning in submission.coverage.activity.stored_methods:
        assert warning.place is not None
        file_name = Path(warning.place.file).name
        notes.append(f"in line {warning.place.line} of {file_name}, {warning.problem}")
    return tuple(notes)


def _warn_of_idle_faults(case: Case, submission: Submission) -> list[str]:
    """Return a warning, for the suite's author, on each fault that hits nothing in the solution."""
    warnings = [
        f"the story may miss its situation: {fault} hits nothing in the solution's runs"
        for fault in submission.coverage.idle_faults
    ]
    course = current_course()
    lecture = submission.lecture
    if not warnings or lecture not in course or course.has_provided_suite(lecture):
        return []
    if submission.file.resolve() == course.solution_path(lecture).resolve():
        return warnings
    if submission.sound_cases is not None or not submission.evidence:
        return []
    # Another program need not send what the solution does.
    reference_verdict = _grade_reference(case, submission)
    reference_notes = reference_verdict.notes if reference_verdict else ()
    return [warning for warning in warnings if warning in reference_notes]


def _call_case(case: Case, submission: Submission) -> Verdict:
    """Call the function of a case, and return the verdict for whatever it returns or raises."""
    try:
        case = _adapt_to_template(case, submission)
        with optimized_for_many_runs(), SuiteWatchdog(list_suite_paths(case)):
            call_case(case, submission)
    except NotPassed as error:
        broken_rule = submission.coverage.rules.broken
        if broken_rule is not None and isinstance(error, (Failed, CouldNotRun)):
            # The verdict is about the rule, which is nearer to the bug than its consequence is.
            verdict = _build_verdict(case, broken_rule)
            consequence = _describe_consequence(broken_rule, error, submission)
            return replace(verdict, details=(*verdict.details, consequence))
        if error.shown_instead is None:
            return _add_latest_story(_build_verdict(case, error), error, submission)
        verdict = _build_verdict(case, error.shown_instead)
        return replace(verdict, details=(*verdict.details, f"Also: {error.gist or error.happened}"))
    except CannotTell as error:
        return build_undecided_verdict(case, error)
    except Unresponsive as error:
        return build_endless_loop_verdict(case, submission, error)
    except get_pytest_exceptions() as error:
        return build_pytest_call_verdict(case, submission, error)
    except Exception as error:
        verdict = build_error_verdict(case, submission, error, partial(_is_sound, case, submission))
        # A verdict has a `place` only if the exception was raised in the student's program.
        return replace(verdict, failure_kind=FailureKind.ERROR) if verdict.place else verdict

    if broken_rule := submission.coverage.rules.broken:
        return _build_rule_verdict(case, broken_rule, submission.coverage.rules.excuse)
    if submission.coverage.exposed is not None:
        violation, show_run = submission.coverage.exposed
        return Verdict(case, Outcome.PASSED, happened=violation.reason, evidence=show_run())
    return Verdict(case, Outcome.PASSED)


def _adapt_to_template(case: Case, submission: Submission) -> Case:
    """Return a case in the original course's words, if the file is based on that one's template.

    Raises `NotAsked` if that course does not have the task.
    """
    original = earlier_templates(submission.lecture)
    has_differences = original.not_asked or original.sentences
    if not has_differences or not submission.is_original:
        return case
    if case.name in original.not_asked:
        raise NotAsked(original.not_asked[case.name])
    return replace(case, sentence=original.sentences.get(case.name, case.sentence))


# -- verdicts on failed checks and broken rules


def _build_verdict(case: Case, error: NotPassed) -> Verdict:
    """Return the verdict that an exception stands for, with the case's sentence as a default."""
    happened = error.happened
    if isinstance(error, NothingToCheck):
        happened = f"{NOTHING_TO_CHECK}: {error.reason}"
    default_hint = case.hint if _is_case_hint_relevant(error) else ""
    return Verdict(
        case,
        error.outcome,
        happened=happened,
        expected=error.expected or case.sentence,
        hint=error.hint or default_hint,
        evidence=error.evidence,
        details=error.details,
        gist=error.gist,
        place=error.place,
        failure_kind=error.failure_kind,
        todos=error.todos if isinstance(error, TodoReached) else (),
    )


def _add_latest_story(verdict: Verdict, error: NotPassed, submission: Submission) -> Verdict:
    """Give a failure that names neither a run nor a line the run of the story just before it.

    No command can tell a story, so the student has no other way to see that run.
    """
    latest_story = submission.coverage.activity.latest_story
    is_bare_failure = isinstance(error, Failed) and not (
        error.evidence or error.check or error.place
    )
    if latest_story is None or not is_bare_failure or not submission.evidence:
        return verdict
    run, series = latest_story
    if run.config.exercises != submission.folder:  # The student could not replay it.
        return verdict
    violation = Violation(f"test_{verdict.case.name}", verdict.expected, verdict.happened)
    return replace(verdict, evidence=series.show_failure_of_case(run, violation))


def _is_case_hint_relevant(error: NotPassed) -> bool:
    if error.outcome in (Outcome.COULD_NOT_RUN, Outcome.NOT_ASKED):
        return False
    if error.evidence or error.check:  # A run has shown the failure, whether or not it is kept.
        return False
    return error.expected not in GENERAL_EXPECTATIONS


def _build_rule_verdict(case: Case, broken_rule: Failed, excuse: str | None) -> Verdict:
    """Return the verdict on a case that has broken a rule, and has then run to its end.

    It does not claim that the guarantees have held, since a suite may have excused a broken one.
    """
    verdict = _build_verdict(case, broken_rule)
    happened = ONLY_RULE_PREFIX + verdict.happened
    detail = "The case keeps three quarters of its points."
    if excuse:
        happened = verdict.happened
        detail = f"The case keeps three quarters of its points, because {excuse}."
    return replace(verdict, happened=happened, details=(*verdict.details, detail), only_rule=True)


def _describe_consequence(broken_rule: Failed, error: NotPassed, submission: Submission) -> str:
    reason, _, _ = error.happened.partition("\n")
    rule_reason, _, _ = broken_rule.happened.partition("\n")
    if isinstance(error, Failed) and reason == rule_reason:
        return "This also breaks a guarantee."

    trace = error.evidence.trace if error.evidence else None
    if trace and submission.evidence and submission.traces and mentions_devices(reason):
        # This may be another run than that of the rule, and its devices may have other names.
        reason = with_names(reason, trace().device_names)
    if isinstance(error, Failed):
        return f"A guarantee is broken too, in this run or another: {reason}"
    return f"The guarantees could not be checked: {reason}"


# -- whether the case itself is free of bugs


def _is_sound(case: Case, submission: Submission) -> bool:
    """Return whether a case that has raised an exception may be assumed to be free of bugs."""
    if submission.until_failure:
        return True  # Only the points matter, and the case earns none whoever is at fault.
    return _is_passed_by_reference(case, submission)


def _is_passed_by_reference(case: Case, submission: Submission) -> bool:
    if submission.sound_cases is not None:
        return case.name in submission.sound_cases
    course = current_course()
    lecture = submission.lecture
    if lecture in course and not course.solution_path(lecture).is_file():
        # A handout has no solutions. Its suites were tested before they were handed out.
        return _find_in_suite(case, lecture) is not None and course.has_provided_suite(lecture)
    verdict = _grade_reference(case, submission)
    return verdict is not None and verdict.outcome is Outcome.PASSED


def _grade_reference(case: Case, submission: Submission) -> Verdict | None:
    """Return the verdict on the reference solution, if the course has one, and has this case."""
    lecture = submission.lecture
    suite_case = _find_in_suite(case, lecture)
    if suite_case is None:
        return None
    solution = current_course().solution_path(lecture)
    if not solution.is_file():
        return None
    reference = Submission(
        lecture,
        solution.parent,
        seeds=submission.seeds,
        first=submission.first,
        in_turns=submission.in_turns,
        evidence=False,
        sound_cases=(),  # An exception in this test must not lead to yet another one.
    )
    return grade_case(suite_case, reference)


def _find_in_suite(case: Case, lecture: int) -> Case | None:
    course = current_course()
    if lecture not in course or not course.suite_path(lecture).is_file():
        return None
    return next((other for other in load_cases(lecture) if other.name == case.name), None)
