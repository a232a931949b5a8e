"""The page of one task: its text, and a card for each of its test cases."""

from __future__ import annotations

from functools import partial
from itertools import pairwise

from PyQt6.QtCore import QPoint, Qt
from PyQt6.QtGui import QResizeEvent
from PyQt6.QtWidgets import QBoxLayout, QScrollArea, QVBoxLayout, QWidget

from emulators.execution.course.catalog import current_course
from emulators.support.base.outcomes import GOOD
from emulators.teaching.handout.site_tasks import SiteTask
from emulators.ui.window.start.case_summary import CaseSummary
from emulators.ui.window.start.checker import Checker
from emulators.ui.window.start.key_table import describe_keys
from emulators.ui.window.start.locator import LocateRow, Locator
from emulators.ui.window.start.markdown_html import wrap_in_details
from emulators.ui.window.start.result_card import CardContent, ResultCard
from emulators.ui.window.start.student_work import ResultOrigin, StudentWork, list_case_names
from emulators.ui.window.start.style import create_button, create_label
from emulators.ui.window.start.text_view import CourseText
from emulators.ui.window.widgets.qt_helpers import create_delayed_call, signal
from emulators.ui.window.widgets.theme import Theme

_MIN_TWO_COLUMN_WIDTH = 1250
_TEXT_COLUMN = 0
_TEXT_STRETCH = 2
_CARDS_STRETCH = 3
_STATES_BY_URGENCY = ("failed", "could not run", "to do")


class TaskPage(QScrollArea):
    """Shows the current task. At most one card is unfolded: the chosen or the most urgent one."""

    run_requested = signal(object, object)
    next_task_requested = signal()
    next_lecture_requested = signal()

    def __init__(self, checker: Checker, theme: Theme) -> None:
        super().__init__()
        self.is_last_lecture = False
        self.locator = Locator(self)
        self.cards: dict[str, ResultCard] = {}
        self.locate_rows: dict[str, LocateRow] = {}
        self._checker = checker
        self._theme = theme
        self._work: StudentWork | None = None
        self._task: SiteTask | None = None
        self._chosen_case: str | None = None
        """The case that the user unfolded. "" means that all are folded, and None no choice."""
        self._follows_verdict = False

        self._create_widgets()
        self._lay_out()
        # Scrolling goes through a timer, because it has to wait until the cards are laid out.
        self._scroll_timer = create_delayed_call(self, self._scroll_to_verdict)
        scroll_bar = self.verticalScrollBar()
        if scroll_bar is not None:
            scroll_bar.actionTriggered.connect(self._stop_following)
            scroll_bar.rangeChanged.connect(lambda minimum, maximum: self._scroll_timer.start())
        self.text.anchorClicked.connect(self._stop_following)

    def _create_widgets(self) -> None:
        self.text = CourseText("The task", self._theme, is_task=True)
        self.summary = ResultCard(self._theme)
        self.next_button = create_button(
            "Go to the next task", describe_keys("choose_next_task"), self.next_task_requested.emit
        )
        self.lecture_button = create_button(
            "Go to the next lecture",
            "You have earned all points for this lecture",
            self.next_lecture_requested.emit,
        )
        self.summary.title_row.addWidget(self.next_button)
        self.summary.title_row.addWidget(self.lecture_button)
        self.note = create_label("aside", wraps=True)

    def _lay_out(self) -> None:
        self._cards_layout = QVBoxLayout()
        self._cards_layout.setSpacing(2)
        results_column = QVBoxLayout()
        results_column.addWidget(self.summary)
        results_column.addLayout(self._cards_layout)
        results_column.addWidget(self.note)
        results_column.addStretch()

        text_column = QVBoxLayout()
        text_column.addWidget(self.text)
        text_column.addStretch()

        contents = QWidget()
        self._columns = QBoxLayout(QBoxLayout.Direction.TopToBottom, contents)
        # The space below the last card lets the page scroll on to the start of a line.
        self._columns.setContentsMargins(0, 0, 6, 32)
        self._columns.addLayout(text_column)
        self._columns.addLayout(results_column, _CARDS_STRETCH)

        self.setObjectName("page")
        self.setWidget(contents)
        self.setWidgetResizable(True)
        self.setAccessibleName("The task and its checks")
        self.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Put the cards beside the text if the page is wide enough, and otherwise below it."""
        if self.width() >= _MIN_TWO_COLUMN_WIDTH:
            self._columns.setDirection(QBoxLayout.Direction.LeftToRight)
            self._columns.setStretch(_TEXT_COLUMN, _TEXT_STRETCH)
            self._columns.setSpacing(28)
        else:
            self._columns.setDirection(QBoxLayout.Direction.TopToBottom)
            self._columns.setStretch(_TEXT_COLUMN, 0)
            self._columns.setSpacing(8)
        super().resizeEvent(event)

    def show_work(self, work: StudentWork, theme: Theme) -> None:
        """Show the current task of a student's work, with the latest state of its cases."""
        task = work.task
        if theme != self._theme:
            self.text.apply_theme(theme)
        if work is not self._work or task is not self._task:
            self._begin_task(work)
        self._work = work
        self._task = task
        self._theme = theme

        case_names = _list_relevant_cases(work)
        if case_names != list(self.cards):
            self._replace_cards(case_names)
        self._update_cards(work)
        self._update_summary(work)
        if work.outline.note or case_names or work.task.hand_points:
            self.note.setText(work.outline.note)
        else:
            self.note.setText(
                "This task has no checks. Run your program and judge the result yourself."
            )
        self._scroll_timer.start()

    def _begin_task(self, work: StudentWork) -> None:
        """Show the text of another task from its top, and forget the cards of the previous one."""
        self._chosen_case = None
        self._follows_verdict = False
        self._remove_cards()
        text_file = current_course().text_path(work.lecture.number)
        self.text.show_text(_format_task(work.task), text_file)
        self.ensureVisible(0, 0)

    # -- the cards

    def _replace_cards(self, case_names: list[str]) -> None:
        """Create a card for each case. The Tab key goes from the summary through all of them."""
        self._remove_cards()
        tab_order: list[QWidget] = [self.lecture_button]
        for name in case_names:
            card = ResultCard(self._theme, is_foldable=True)
            card.pressed.connect(partial(self._toggle_card, name))
            card.run_requested.connect(self.run_requested)
            locate_row = LocateRow(self.locator, name)
            locate_row.search_requested.connect(partial(self._start_search, name))
            card.add_footer(locate_row)
            self._cards_layout.addWidget(card)
            self.cards[name] = card
            self.locate_rows[name] = locate_row
            tab_order += [card, card.open_button, locate_row.find_button, locate_row.stop_button]
        for widget, next_widget in pairwise(tab_order):
            self.setTabOrder(widget, next_widget)

    def _remove_cards(self) -> None:
        for card in self.cards.values():
            self._cards_layout.removeWidget(card)
            card.hide()
            card.deleteLater()
        self.cards = {}
        self.locate_rows = {}

    def _update_cards(self, work: StudentWork) -> None:
        """Fill in the cards. An unfolded, current failure offers to search for the faulty line."""
        unfolded_case = self._chosen_case
        if unfolded_case is None:
            unfolded_case = self._find_most_urgent_case(work)
        for name, card in self.cards.items():
            case = CaseSummary(work, name, self._checker, self.locator)
            is_unfolded = name == unfolded_case
            card.show_content(case.build_card_content(), self._theme, is_unfolded)
            result = work.get_result(name)
            has_line_to_find = result is not None and result.state == "failed" and result.can_locate
            can_search = has_line_to_find and case.is_settled and current_course().allows_locate
            self.locate_rows[name].setVisible(is_unfolded and can_search)
            self.locate_rows[name].show_work(work)

    def _find_most_urgent_case(self, work: StudentWork) -> str:
        """Return the case that the student should look at first, or "" if none needs attention.

        Current results come before stale ones, and failures before what is still to do.
        """
        if work.problem:  # the summary shows it, and it matters more than any case
            return ""
        priorities = {}
        for name in work.sort_failures_first(self.cards):
            result = work.get_result(name)
            if result is None or name in self._checker.provisional_passes:
                continue
            if result.state in _STATES_BY_URGENCY:
                priorities[name] = (work.is_stale(name), _STATES_BY_URGENCY.index(result.state))
            elif result.state == "passed" and (result.hint or name in work.explanations):
                # It has a warning, such as one about the sandbox, or the student's counterexample.
                priorities[name] = (work.is_stale(name), len(_STATES_BY_URGENCY))
        return min(priorities, key=lambda name: priorities[name], default="")

    def _toggle_card(self, case_name: str) -> None:
        assert self._work is not None
        self._chosen_case = "" if self.cards[case_name].is_unfolded else case_name
        self._follows_verdict = True
        self.show_work(self._work, self._theme)

    def _start_search(self, case_name: str) -> None:
        """Search for the line that makes a case fail, and keep its card unfolded and in view."""
        assert self._work is not None
        self._chosen_case = case_name
        self._follows_verdict = True
        self.locator.start(self._work, case_name)

    def _update_summary(self, work: StudentWork) -> None:
        """Show a card above the cases if grading is impossible, or the task or lecture is done."""
        case_names = list_case_names(work.task)
        cases = [CaseSummary(work, name, self._checker, self.locator) for name in case_names]
        is_settled = all(case.is_settled for case in cases)
        has_problem = work.problem is not None
        has_full_score = work.score is not None and work.score.is_full
        is_task_solved = is_settled and work.get_task_state(work.task) == "passed"
        is_lecture_complete = is_settled and has_full_score and not has_problem

        self.summary.setVisible(has_problem or is_task_solved or is_lecture_complete)
        self.lecture_button.setVisible(is_lecture_complete and not self.is_last_lecture)
        self.next_button.setVisible(is_task_solved and work.task is not work.outline.tasks[-1])
        if work.problem is not None:
            content = CardContent(
                "The program cannot be graded",
                work.problem.tone,
                description=work.problem.text,
                hint=work.problem.hint,
                location=work.problem.place,
                origin=ResultOrigin(work.program, work.version),
            )
        else:
            sentences = []
            if is_task_solved:
                sentences.append(f"Task {work.task.label} is solved.")
            if is_lecture_complete:
                sentences.append(f"Lecture {work.lecture.number} is complete.")
            content = CardContent(" ".join(sentences), GOOD)
        self.summary.show_content(content, self._theme)

    # -- scrolling

    def follow_verdict(self) -> None:
        """Keep the verdict of a new check in view, until the user scrolls."""
        self._chosen_case = None
        self._follows_verdict = True

    def _stop_following(self) -> None:
        self._follows_verdict = False

    def _scroll_to_verdict(self) -> None:
        """Scroll as little as possible to show the verdict. If it is too tall, show its top."""
        card = self._find_verdict_card()
        if card is None or not self._follows_verdict:
            return
        scroll_bar = self.verticalScrollBar()
        viewport = self.viewport()
        assert scroll_bar is not None
        assert viewport is not None
        card_top = card.mapTo(self.widget(), QPoint()).y()
        offset_showing_bottom = card_top + card.height() - viewport.height()
        offset = scroll_bar.value()
        if offset < offset_showing_bottom:
            offset = self._snap_to_line_start(offset_showing_bottom)
        scroll_bar.setValue(min(offset, card_top))

    def _find_verdict_card(self) -> ResultCard | None:
        for card in self.cards.values():
            if card.is_unfolded:
                return card
        return None if self.summary.isHidden() else self.summary

    def _snap_to_line_start(self, offset: int) -> int:
        """Increase a scroll offset so that the top edge cuts through no card or line of text."""
        for card in (self.summary, *self.cards.values()):
            if not card.isHidden() and card.y() < offset <= card.geometry().bottom():
                return card.geometry().bottom() + 1
        offset_in_text = offset - self.text.y()
        cursor = self.text.cursorForPosition(QPoint(0, offset_in_text))
        line = self.text.cursorRect(cursor)
        if line.top() < offset_in_text <= line.bottom():
            return self.text.y() + line.bottom() + 1
        return offset


def _list_relevant_cases(work: StudentWork) -> list[str]:
    """Return the cases of the current task, preceded by those of other tasks that block them."""
    task_cases = list_case_names(work.task)
    blocking_cases = []
    for name in task_cases:
        result = work.get_result(name)
        if result is None or not result.blocker:
            continue
        blocking_task = work.outline.find_task(result.blocker)
        if blocking_task is not None and blocking_task != work.task:
            blocking_cases.append(result.blocker)
    return list(dict.fromkeys(blocking_cases + task_cases))


def _format_task(task: SiteTask) -> str:
    qualifiers = []
    if task.bonus and "bonus" not in task.title.lower():
        qualifiers.append("bonus")
    if task.level:
        qualifiers.append(task.level)
    heading = f"### {task.label}. {task.title}"
    if qualifiers:
        heading += f" ({', '.join(qualifiers)})"
    hints = "".join(
        wrap_in_details(f"Hint {number}", hint) for number, hint in enumerate(task.hints, start=1)
    )
    return f"{heading}\n\n{task.text}{hints}"
