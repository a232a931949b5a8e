"""Results of cases: the verdicts of `grade` in the words and figures of a checklist."""

from __future__ import annotations

from collections.abc import Sequence

from emulators.base.source_locations import SourceLocation, is_library_file
from emulators.checklists.results import CaseResult, Place
from emulators.checklists.wording import to_sentence, to_sentences
from emulators.grading.grader import Grader
from emulators.grading.outcome import Outcome
from emulators.grading.verdicts.verdict import Verdict

COURSE_BUG_HINT = "This is a bug in the course, not in your program. Tell your instructor."
_OF_FRAMEWORK = "This is a bug in the framework, not in your program. Tell your instructor."
_FAULTS = {Outcome.SUITE_ERROR: COURSE_BUG_HINT, Outcome.FRAMEWORK_ERROR: _OF_FRAMEWORK}


def build_case_result(verdict: Verdict, judging: Grader) -> CaseResult:
    """Return the result that a verdict is, as yet without a run. Its notes end the hint."""
    result = _result_without_notes(verdict, judging)
    result.hint = " ".join([result.hint, *map(to_sentence, verdict.notes)]).strip()
    return result


def _result_without_notes(verdict: Verdict, judging: Grader) -> CaseResult:
    happened = to_sentence(verdict.gist or verdict.happened)
    if verdict.has_full_points:
        return CaseResult("passed", verdict.points, happened, looked_at=verdict.looked_at)
    if verdict.blocker:
        cause = judging.cases[verdict.blocker].sentence
        if verdict.outcome is Outcome.FAILED:
            happened = f"This fails too. Fix “{cause}” first."
        else:
            happened = f"“{cause}” has to pass first."
        return CaseResult("blocked", verdict.points, happened, blocker=verdict.blocker)
    place = _place_of(verdict.place)
    if verdict.outcome is Outcome.NOT_YET_IMPLEMENTED:
        hint = _how_to_go_on(verdict, judging.submission.ungraded_classes)
        return CaseResult("to do", happened=happened, hint=hint, place=place)
    hint = _FAULTS.get(verdict.outcome) or to_sentences(verdict.hint)
    if verdict.outcome is not Outcome.FAILED:
        return CaseResult("could not run", happened=happened, hint=hint, place=place)
    result = CaseResult(
        "failed", verdict.points, happened, hint, looked_at=verdict.looked_at, place=place
    )
    if evidence := verdict.evidence:
        result.runs = _runs_that_fail(*evidence.share) if evidence.share else ""
        result.looked_at = evidence.run or verdict.looked_at
    return result


def _place_of(location: SourceLocation | None) -> Place | None:
    """Return a line as a result names it."""
    return (
        Place(location.file, location.line)
        if location and not is_library_file(location.file)
        else None
    )


def _how_to_go_on(verdict: Verdict, others: Sequence[str]) -> str:
    """Return the hint for what is to do; that of its case is about a failure.

    `others` are the classes of the student that stand for none that is missing.
    """
    if verdict.place:
        return "Write this part and remove its todo."
    if verdict.hint not in ("", verdict.case.hint):
        return to_sentences(verdict.hint)
    if others:
        return f"If {' or '.join(others)} is meant for this, rename it to {verdict.case.algorithm}."
    return ""


def _runs_that_fail(failed: int, tried: int) -> str:
    if failed == tried:
        return f"all {tried} runs fail" if tried > 1 else "1 run fails"
    return f"{failed} of {tried} runs {'fail' if failed > 1 else 'fails'}"
