"""Page of a task: its text, and its checks as they come in."""

from __future__ import annotations

from msgspec import structs
from PyQt6.QtCore import QPoint, Qt, QTimer
from PyQt6.QtGui import QResizeEvent
from PyQt6.QtWidgets import QBoxLayout, QScrollArea, QVBoxLayout, QWidget

from emulators.base.device_names import with_names
from emulators.base.outcomes import BAD, GOOD, NOT_IMPLEMENTED, OPEN
from emulators.checklists.job import Explanation
from emulators.checklists.results import CaseResult
from emulators.course.catalog import current_course
from emulators.explanation.reporting import get_device_names
from emulators.grading.locating.findings import mark_line
from emulators.handout.site_tasks import SiteTask
from emulators.window.start.checker import Checker
from emulators.window.start.locate_row import LocateRow
from emulators.window.start.locator import Locator
from emulators.window.start.markdown_html import details, plain
from emulators.window.start.result_card import Finding, ResultCard
from emulators.window.start.student_work import Origin, StudentWork, names_of
from emulators.window.start.style import button, label
from emulators.window.start.text_view import CourseText
from emulators.window.widgets.basic import signal
from emulators.window.widgets.theme import Theme

_WIDE = 1250
"""Pixels from which on the checks stand beside the text."""
_BELOW = 32
"""Pixels below the last check, so that the page can scroll on to a whole line."""
_TONES = {"passed": GOOD, "failed": BAD, "could not run": BAD, "to do": OPEN}
_URGENT = ("failed", "could not run", "to do")
_ASIDES = {"to do": NOT_IMPLEMENTED, "blocked": "an earlier check has to pass first"}
_UNKNOWN, _HOW = "not graded yet", "Save your file, or press Grade."
_UNCHECKED = "This task has no checks. Run your program and judge the result yourself."


class TaskPage(QScrollArea):
    """Shows the current task of a work. One check is unfolded: the chosen or the most urgent.

    Unless its lecture `is_last`, one that is complete offers the next.
    """

    run_asked = signal(object, object)
    next_asked = signal()
    lecture_asked = signal()

    def __init__(self, checker: Checker, theme: Theme) -> None:
        super().__init__()
        self._checker, self._theme = checker, theme
        self._work: StudentWork | None = None
        self._task: SiteTask | None = None
        self._chosen: str | None = None
        self._follows = self.is_last = False
        self.cards: dict[str, ResultCard] = {}
        self.locator = Locator(self)
        self.locate_rows: dict[str, LocateRow] = {}
        self.text = CourseText("The task", theme, is_task=True)
        self.summary = ResultCard(theme)
        self.next_button = button("&Go to the next task", "Ctrl+Page Down", self.next_asked.emit)
        self.summary.top.addWidget(self.next_button)
        self.lecture_button = button(
            "Go to the next lecture",
            "You have earned all points for this lecture",
            self.lecture_asked.emit,
        )
        self.summary.top.addWidget(self.lecture_button)
        self.remark = label("aside", wraps=True)
        self._lay_out()
        self._scrolling = QTimer(self)
        self._scrolling.setSingleShot(True)
        self._scrolling.timeout.connect(self._scroll)
        if (bar := self.verticalScrollBar()) is not None:
            bar.actionTriggered.connect(self._stay)
            bar.rangeChanged.connect(lambda low, high: self._scrolling.start())
        self.text.anchorClicked.connect(self._stay)

    def _lay_out(self) -> None:
        self._checks = QVBoxLayout()
        self._checks.setSpacing(2)
        right = QVBoxLayout()
        right.addWidget(self.summary)
        right.addLayout(self._checks)
        right.addWidget(self.remark)
        right.addStretch()
        left = QVBoxLayout()
        left.addWidget(self.text)
        left.addStretch()
        self._columns = QBoxLayout(QBoxLayout.Direction.TopToBottom, inside := QWidget())
        self._columns.setContentsMargins(0, 0, 6, _BELOW)
        self._columns.addLayout(left)
        self._columns.addLayout(right, 3)
        self.setObjectName("page")
        self.setWidget(inside)
        self.setWidgetResizable(True)
        self.setAccessibleName("The task and its checks")
        self.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Put the checks beside the text, or below it."""
        is_wide, direction = self.width() >= _WIDE, QBoxLayout.Direction
        self._columns.setDirection(direction.LeftToRight if is_wide else direction.TopToBottom)
        self._columns.setStretch(0, 2 * is_wide)
        self._columns.setSpacing(28 if is_wide else 8)
        super().resizeEvent(event)

    def show_work(self, work: StudentWork, theme: Theme) -> None:
        """Show the current task of a work, with what is known of its checks."""
        task = work.task
        if theme != self._theme:
            self.text.dress(theme)
        if work is not self._work or task is not self._task:
            self._chosen, self._follows = None, False
            self._clear()
            self.text.show_text(_markdown(task), current_course().text_path(work.lecture.number))
            self.ensureVisible(0, 0)
        self._work, self._task, self._theme = work, task, theme
        names = [*dict.fromkeys([*_blockers(work), *names_of(task)])]
        if names != [*self.cards]:
            self._clear()
            self.cards = {name: self._new_card(name) for name in names}
            self._order_keys()
        unfolded = self._urgent(work) if self._chosen is None else self._chosen
        for name, card in self.cards.items():
            card.show_finding(self._finding(work, name), theme, name == unfolded)
            self.locate_rows[name].setVisible(name == unfolded and self._can_locate(work, name))
            self.locate_rows[name].show_work(work)
        self._summarize(work)
        self.remark.setText(work.outline.remark or ("" if names else _UNCHECKED))
        self._scrolling.start()

    def follow(self) -> None:
        """Keep the verdict of a new check in view, until the user scrolls."""
        self._chosen, self._follows = None, True

    def _stay(self) -> None:
        self._follows = False

    def _clear(self) -> None:
        for card in self.cards.values():
            self._checks.removeWidget(card)
            card.hide()
            card.deleteLater()
        self.cards = {}
        self.locate_rows = {}

    def _new_card(self, name: str) -> ResultCard:
        card = ResultCard(self._theme, folds=True)
        card.pressed.connect(lambda: self._toggle(name))
        card.run_asked.connect(self.run_asked)
        self.locate_rows[name] = row = LocateRow(self.locator, name)
        row.asked.connect(lambda: self._locate(name))
        card.add_footer(row)
        self._checks.addWidget(card)
        return card

    def _can_locate(self, work: StudentWork, name: str) -> bool:
        """Return whether a case fails with the program as it is now, and a search is allowed."""
        result = work.result(name)
        is_current = not work.is_stale(name) and not self._doing(work, name)
        has_failed = result is not None and result.state == "failed"
        return has_failed and is_current and current_course().allows_locate

    def _locate(self, name: str) -> None:
        assert self._work is not None
        self._chosen = name
        self._follows = True
        self.locator.start(self._work, name)

    def _explanation(self, work: StudentWork, name: str) -> Explanation | None:
        """Return why a case fails, with a mark on the line that a search has found."""
        explanation = work.explanations.get(name)
        located = self.locator.result(work, name)
        if not (explanation and explanation.why and located and located.place):
            return explanation
        why = mark_line(explanation.why, located.place.file, located.place.line)
        return structs.replace(explanation, why=why)

    def _order_keys(self) -> None:
        before: QWidget = self.lecture_button
        for name, card in self.cards.items():
            row = self.locate_rows[name]
            for widget in (card, card.open_button, row.find_button, row.stop_button):
                self.setTabOrder(before, widget)
                before = widget

    def _toggle(self, name: str) -> None:
        assert self._work is not None
        self._chosen, self._follows = "" if self.cards[name].is_unfolded else name, True
        self.show_work(self._work, self._theme)

    def _urgent(self, work: StudentWork) -> str:
        """Return the case to look at first: the last failure, or else what is still to do."""
        names = (name for name in work.in_order(self.cards) if name not in self._checker.ahead)
        states = {name: result.state for name in names if (result := work.result(name))}
        urgent = [name for name in states if states[name] in _URGENT and not work.problem]
        urgent.sort(key=lambda name: (work.is_stale(name), _URGENT.index(states[name])))
        return next(iter(urgent), "")

    def _finding(self, work: StudentWork, name: str) -> Finding:
        """Return what a case shows. A failure stays to be read until its new result has come."""
        case, task, result = work.outline.cases[name], work.outline.task_of(name), work.result(name)
        of_task = f"Task {task.label}: " if task and task is not work.task else ""
        title, doing = of_task + plain(case.sentence), self._doing(work, name)
        if result is None:
            return Finding(title, "", doing or _UNKNOWN, remark=_HOW * (not doing))
        tone, aside = _TONES.get(result.state, ""), _ASIDES.get(result.state, result.state)
        if doing or work.is_stale(name):
            was_tested = result.state in ("passed", "failed")
            tone, aside = "", doing or (f"{aside} before your edit" if was_tested else _UNKNOWN)
        elif case.points and result.state in ("passed", "failed"):
            aside = f"{result.points:g}/{case.points:g}{' bonus' * case.bonus}"
        explanation = self._explanation(work, name)
        names = get_device_names(explanation.why if explanation else None)
        happened = with_names(result.happened, names)
        hint = with_names(result.hint, names)
        return Finding(
            *(title, tone, aside, happened, hint, self._remark(work, name, result)),
            *(result.place, explanation, work.origins.get(name)),
        )

    def _doing(self, work: StudentWork, name: str) -> str:
        """Return what the present check does with a case, or an empty text."""
        checker = self._checker
        if checker.work is not work or name not in (checker.testing, *checker.waiting):
            return ""
        if name in checker.ahead:
            return "passes so far"
        return "grading …" if name == checker.testing else "waiting"

    def _remark(self, work: StudentWork, name: str, result: CaseResult) -> str:
        tried = f"Checked: {result.looked_at}. " * bool(result.looked_at)
        if result.state != "failed":
            return tried
        if name not in work.origins:
            return f"{tried}Press Grade to see why."
        if (explanation := work.explanations.get(name)) is None:
            return tried + "Finding out why …" * (self._checker.tracing == name)
        return tried + "This run cannot be repeated in a window." * (not explanation.recording)

    def _summarize(self, work: StudentWork) -> None:
        names, problem = names_of(work.task), work.problem
        is_known = not any(self._doing(work, name) or work.is_stale(name) for name in names)
        has_passed = is_known and work.state(work.task) == "passed"
        is_complete = is_known and not problem and work.score is not None and work.score.is_full
        self.summary.setVisible(bool(problem or has_passed or is_complete))
        self.lecture_button.setVisible(is_complete and not self.is_last)
        self.next_button.setVisible(has_passed and work.task is not work.outline.tasks[-1])
        if problem:
            origin = Origin(work.program, work.version)
            finding = Finding("The program cannot be graded", problem.tone, "", problem.text)
            finding = finding._replace(hint=problem.hint, place=problem.place, origin=origin)
        else:
            solved = f"Task {work.task.label} is solved. " * has_passed
            complete = f"Lecture {work.lecture.number} is complete." * is_complete
            finding = Finding(f"{solved}{complete}".strip(), GOOD)
        self.summary.show_finding(finding, self._theme)

    def _scroll(self) -> None:
        """Show as much of the verdict as fits, with its beginning."""
        chosen = [card for card in self.cards.values() if card.is_unfolded]
        cards = chosen or [card for card in (self.summary,) if not card.isHidden()]
        bar, port, inside = self.verticalScrollBar(), self.viewport(), self.widget()
        if self._follows and cards and bar and port and inside:
            top = cards[0].mapTo(inside, QPoint()).y()
            least = top + cards[0].height() - port.height()
            bar.setValue(min(top, self._uncut(least) if least > bar.value() else bar.value()))

    def _uncut(self, height: int) -> int:
        """Return the first height from a given one on at which the page cuts no line in half."""
        for part in (self.summary, *self.cards.values()):
            if not part.isHidden() and part.y() < height <= part.geometry().bottom():
                return part.geometry().bottom() + 1
        inside = height - self.text.y()
        line = self.text.cursorRect(self.text.cursorForPosition(QPoint(0, inside)))
        return self.text.y() + line.bottom() + 1 if line.top() < inside <= line.bottom() else height


def _blockers(work: StudentWork) -> list[str]:
    """Return the cases of other tasks that keep those of the current one from being tested."""
    results = map(work.result, names_of(work.task))
    blockers = (result.blocker for result in results if result and result.blocker)
    return [name for name in blockers if work.outline.task_of(name) not in (None, work.task)]


def _markdown(task: SiteTask) -> str:
    is_unsaid = task.bonus and "bonus" not in task.title.lower()
    level = ", ".join(filter(None, ("bonus" * is_unsaid, task.level)))
    hints = (details(f"Hint {number}", hint) for number, hint in enumerate(task.hints, start=1))
    heading = f"### {task.label}. {task.title}" + f" ({level})" * bool(level)
    return f"{heading}\n\n{task.text}{''.join(hints)}"
