"""Builds the card of one test case on the task page, from its result and the running check."""

from __future__ import annotations

from msgspec import structs

from emulators.support.base.device_names import with_names
from emulators.support.base.outcomes import BAD, GOOD, NEUTRAL, NOT_IMPLEMENTED, OPEN
from emulators.teaching.grading.verdicts.findings import mark_line
from emulators.ui.checklists.job import Explanation
from emulators.ui.checklists.results import CaseResult
from emulators.ui.window.start.checker import Checker
from emulators.ui.window.start.locator import Locator
from emulators.ui.window.start.markdown_html import strip_markdown
from emulators.ui.window.start.result_card import CardContent
from emulators.ui.window.start.student_work import StudentWork
from emulators.views.explanation.report_helpers import get_device_names

_TONES_BY_STATE = {"passed": GOOD, "failed": BAD, "could not run": BAD, "to do": OPEN}
_LABELS_BY_STATE = {"to do": NOT_IMPLEMENTED, "blocked": "an earlier check has to pass first"}
_NOT_GRADED = "not graded yet"


class CaseSummary:
    """What is known right now about the case `name` of a student's work."""

    def __init__(self, work: StudentWork, name: str, checker: Checker, locator: Locator) -> None:
        self._work = work
        self._name = name
        self._checker = checker
        self._locator = locator
        self._progress = self._describe_progress()
        self.is_settled = not self._progress and not work.is_stale(name)
        """Whether the case is up to date: no check is pending, and its result is not stale."""

    def _describe_progress(self) -> str:
        """Return how far the running check is with the case, or "" if it will not test it."""
        checker = self._checker
        is_being_tested = self._name == checker.current_case
        is_pending = self._name in checker.pending_cases
        if checker.work is not self._work or not (is_being_tested or is_pending):
            return ""
        if self._name in checker.provisional_passes:
            return "passes so far"
        return "grading …" if is_being_tested else "waiting"

    def build_card_content(self) -> CardContent:
        """Return the card for the case. An old failure stays readable until it is replaced."""
        title = self._format_title()
        result = self._work.get_result(self._name)
        if result is None:
            if self._progress:
                return CardContent(title, aside=self._progress)
            return CardContent(title, aside=_NOT_GRADED, footnote="Save your file, or press Grade.")

        explanation = self._find_explanation()
        device_names = get_device_names(explanation.why if explanation else None)
        tone = _TONES_BY_STATE.get(result.state, NEUTRAL) if self.is_settled else NEUTRAL
        return CardContent(
            title,
            tone,
            aside=self._describe_status(result),
            description=with_names(result.happened, device_names),
            hint=with_names(result.hint, device_names),
            footnote=self._format_footnote(result),
            location=result.place,
            explanation=explanation,
            origin=self._work.origins.get(self._name),
        )

    def _format_title(self) -> str:
        outline = self._work.outline
        title = strip_markdown(outline.cases[self._name].sentence)
        task = outline.find_task(self._name)
        if task is not None and task is not self._work.task:
            return f"Task {task.label}: {title}"
        return title

    def _describe_status(self, result: CaseResult) -> str:
        if self._progress:
            return self._progress
        was_tested = result.state in ("passed", "failed")
        if self._work.is_stale(self._name):
            return f"{result.state} before your edit" if was_tested else _NOT_GRADED
        case = self._work.outline.cases[self._name]
        if was_tested and case.points:
            points = f"{result.points:g}/{case.points:g}"
            return f"{points} bonus" if case.bonus else points
        return _LABELS_BY_STATE.get(result.state, result.state)

    def _find_explanation(self) -> Explanation | None:
        """Return why the case fails, with the faulty line marked if a search has found it."""
        explanation = self._work.explanations.get(self._name)
        if explanation is None or not explanation.why:
            return explanation
        search_result = self._locator.get_result(self._work, self._name)
        if search_result is None or search_result.place is None:
            return explanation
        location = search_result.place
        marked_why = mark_line(explanation.why, location.file, location.line)
        return structs.replace(explanation, why=marked_why)

    def _format_footnote(self, result: CaseResult) -> str:
        """Return what was checked, and for a failure, why its run cannot be opened."""
        footnote = f"Checked: {result.looked_at}. " if result.looked_at else ""
        if result.state != "failed":
            return footnote
        explanation = self._work.explanations.get(self._name)
        if self._name not in self._work.origins:  # it was checked before the window was opened
            footnote += "Press Grade to see why."
        elif explanation is None and self._checker.traced_case == self._name:
            footnote += "Finding out why …"
        elif explanation is not None and not explanation.recording:
            footnote += "This run cannot be repeated in a window."
        return footnote
