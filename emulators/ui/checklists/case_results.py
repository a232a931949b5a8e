"""Converts the grader's verdict on a test case to the result that a checklist displays."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.verdicts.provided_changes import runs_only_provided_code
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.ui.checklists.results import CaseResult
from emulators.ui.checklists.verdicts import to_student_place
from emulators.ui.checklists.wording import to_sentence, to_sentences

COURSE_BUG_HINT = "This is a bug in the course, not in your program. Tell your instructor."
_FRAMEWORK_BUG_HINT = "This is a bug in the framework, not in your program. Tell your instructor."


def build_case_result(verdict: Verdict, judging: Grader) -> CaseResult:
    """Convert a verdict to a checklist result, with the verdict's notes appended to the hint.

    `judging` is the grader that gave the verdict. The result has no run attached yet.
    """
    result = _build_result_without_notes(verdict, judging)
    notes = [to_sentence(note) for note in verdict.notes]
    result.hint = " ".join([result.hint, *notes]).strip()
    return result


def _build_result_without_notes(verdict: Verdict, grader: Grader) -> CaseResult:
    """Choose the state that the checklist shows for a verdict, and the texts that go with it."""
    summary = to_sentence(verdict.gist or verdict.happened)
    if verdict.has_full_points:
        return CaseResult("passed", verdict.points, summary, looked_at=verdict.looked_at)
    if verdict.blocker:
        return _build_blocked_result(verdict, grader)
    if verdict.outcome is Outcome.FAILED:
        result = _build_failed_result(verdict, summary)
        result.can_locate = not runs_only_provided_code(grader.submission, verdict.case)
        return result

    place = to_student_place(verdict.place)
    if verdict.outcome is Outcome.NOT_YET_IMPLEMENTED:
        hint = _choose_todo_hint(verdict, grader.submission.ungraded_classes)
        return CaseResult("to do", happened=summary, hint=hint, place=place)
    if verdict.outcome is Outcome.SUITE_ERROR:
        hint = COURSE_BUG_HINT
    elif verdict.outcome is Outcome.FRAMEWORK_ERROR:
        hint = _FRAMEWORK_BUG_HINT
    else:
        hint = to_sentences(verdict.hint)
    return CaseResult("could not run", happened=summary, hint=hint, place=place)


def _build_blocked_result(verdict: Verdict, grader: Grader) -> CaseResult:
    """Return the result of a case whose prerequisite, `verdict.blocker`, has not passed."""
    blocker_title = grader.cases[verdict.blocker].sentence
    if verdict.outcome is Outcome.FAILED:
        headline, _, _ = (verdict.gist or verdict.happened).partition("\n")
        summary = f"{to_sentence(headline)} Fix “{blocker_title}” first."
    else:
        summary = f"“{blocker_title}” has to pass first."
    return CaseResult("blocked", verdict.points, summary, blocker=verdict.blocker)


def _build_failed_result(verdict: Verdict, summary: str) -> CaseResult:
    result = CaseResult(
        "failed",
        points=verdict.points,
        happened=summary,
        hint=to_sentences(verdict.hint),
        looked_at=verdict.looked_at,
        place=to_student_place(verdict.place),
    )
    evidence = verdict.evidence
    if evidence and evidence.share:
        result.runs = _describe_failed_runs(*evidence.share)
    if evidence and evidence.run:
        result.looked_at = evidence.run
    return result


def _describe_failed_runs(failed_count: int, total_count: int) -> str:
    if failed_count == total_count:
        return f"all {total_count} runs fail" if total_count > 1 else "1 run fails"
    verb = "fail" if failed_count > 1 else "fails"
    return f"{failed_count} of {total_count} runs {verb}"


def _choose_todo_hint(verdict: Verdict, ungraded_classes: Sequence[str]) -> str:
    """Return the hint for a case whose code the student has not written yet.

    `ungraded_classes` are the student's classes that no case tests. One of them may be the missing
    class under another name.
    """
    if verdict.place:
        return "Write this part and remove its todo."
    # The case's standard hint is about a failure, so it would mislead here.
    if verdict.hint and verdict.hint != verdict.case.hint:
        return to_sentences(verdict.hint)
    if ungraded_classes:
        candidates = " or ".join(ungraded_classes)
        return f"If {candidates} is meant for this, rename it to {verdict.case.algorithm}."
    return ""
