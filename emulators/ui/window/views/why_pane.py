"""The pane with the answer to a "why" question: its steps, and the program's lines with values."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace
from PyQt6.QtCore import QEvent, Qt, QUrl
from PyQt6.QtGui import QFont
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QVBoxLayout, QWidget

from emulators.execution.properties import subjects
from emulators.ui.window.actions import Actions
from emulators.ui.window.model.answers import WhyAnswer
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.model.why_navigation import WhyNavigator
from emulators.ui.window.views.paragraph_view import ParagraphView
from emulators.ui.window.views.why_html import STEP_LINK, WhyHtml, name_step
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.qt_helpers import affects_text_layout, describe_widget, signal
from emulators.views.visualization.why_questions.question_parser import format_question

_BUTTON_FONT_SCALE = 0.875
"""The buttons have a smaller font, because only the person at the keyboard reads them."""
_WRAPPED_QUESTION_SCALE = 0.6
"""About how much of its width a question needs if it wraps once."""
_SPACING = 6
_LEFT_MARGIN = 4


class WhyPane(QWidget):
    """Shows a question and its answer. A click on a step or a line goes to that step.

    While the session hides the code, it shows the retelling of the answer. The lecture view always
    begins with the sentence of that retelling.
    """

    laid_out = signal()
    """Emitted when the pane may need another height, because of a new answer, width or font."""
    highlighted = signal(object)
    """Emitted with the rows of the events that the diagram should highlight."""

    def __init__(self, session: Session, questions: WhyNavigator, actions: Actions) -> None:
        super().__init__()
        self._session = session
        self._questions = questions
        self._lecture_view_switch = actions["lecture"]
        self._layout_key: tuple[int, int, int] | None = None
        """The question's number, the width and the font size when `laid_out` was last emitted."""
        self._has_user_scrolled = False
        describe_widget(self, "Why", "The answer to the last question")

        self.question = QLabel()
        self.question.setTextFormat(Qt.TextFormat.PlainText)
        self.question.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.question.setWordWrap(True)
        self.question.setIndent(_LEFT_MARGIN)

        self.steps = ParagraphView(
            "Answer", "The turns that matter. Up and Down select one; Shift+Return goes there"
        )
        self.steps.describe_link = lambda target: "Go to this step"
        self.steps.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
        self._create_buttons(back_tooltip=actions["why-back"].toolTip())
        self._lay_out()
        self._connect_signals()

    def _create_buttons(self, back_tooltip: str) -> None:
        self.show_code_button = FlatButton(
            "Show the code", "Show the program's code to everyone who sees the window"
        )
        self.follow_button = FlatButton("Follow the message (Y)", "Ask why that message was sent")
        self.follow_button.is_primary = True
        self.back_button = FlatButton("Back", back_tooltip)
        self.enlarge_button = FlatButton(
            "Enlarge", "Show the answer in place of the diagrams, or bring them back"
        )
        self.enlarge_button.setCheckable(True)
        self.close_button = FlatButton("✕", "Close (Esc)")
        self.close_button.setAccessibleName("Close the answer")

        self._toolbar_buttons = (self.back_button, self.follow_button, self.show_code_button)
        self._corner_buttons = (self.enlarge_button, self.close_button)

    def _lay_out(self) -> None:
        self._toolbar = QWidget()
        toolbar_layout = QHBoxLayout(self._toolbar)
        toolbar_layout.setContentsMargins(0, 0, 0, 0)
        toolbar_layout.setSpacing(_SPACING)
        for button in self._toolbar_buttons:
            toolbar_layout.addWidget(button)

        self._top_row = QHBoxLayout()
        self._top_row.setSpacing(_SPACING)
        self._top_row.addWidget(self.question, stretch=1)
        self._top_row.addWidget(self._toolbar)
        for button in self._corner_buttons:
            self._top_row.addWidget(button)

        # The buttons adapt to the width of the pane, so they must not set its minimum.
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._layout = QVBoxLayout(self)
        self._layout.setContentsMargins(_LEFT_MARGIN, 0, 0, 0)
        self._layout.setSpacing(0)
        self._layout.addLayout(self._top_row)
        self._layout.addWidget(self.steps, stretch=1)

    def _connect_signals(self) -> None:
        self.enlarge_button.toggled.connect(self._on_enlarge_toggled)
        self.follow_button.clicked.connect(self._follow_message)
        self.show_code_button.clicked.connect(lambda: self._session.show_code(True))
        self.back_button.clicked.connect(self._questions.back)
        self.close_button.clicked.connect(self._questions.close)
        self.steps.anchorClicked.connect(self._on_link_clicked)
        self.steps.scroll_bar.actionTriggered.connect(self._on_user_scrolled)
        self._questions.changed.connect(self._show_new_answer)
        self._lecture_view_switch.toggled.connect(self._show_new_answer)
        self._session.moved.connect(self.refresh)
        self._session.theme_changed.connect(self.refresh)
        self._session.code_toggled.connect(self._show_new_answer)

    @property
    def needed_height(self) -> int:
        """The height at which the whole answer is visible."""
        height = self._top_row.heightForWidth(self.width()) + self.steps.whole_height
        if self._has_toolbar_row:
            height += self._toolbar.sizeHint().height()
        return height

    def event(self, event: QEvent | None) -> bool:
        """Lay out the answer again when the size or the font of the pane changes."""
        is_handled = super().event(event)
        if affects_text_layout(event):
            if not self._has_user_scrolled:
                self.steps.scroll_to_top()
            self.refresh()
        return is_handled

    # -- showing the answer

    def _show_new_answer(self) -> None:
        """Show the current answer from scratch, without the scroll position of the last one."""
        self._layout_key = None
        self._has_user_scrolled = False
        if self._questions.answer is None:
            self.enlarge_button.setChecked(False)
        self.steps.show_html("")
        self.refresh()

    def refresh(self) -> None:
        """Show the question, its buttons and its answer, with the current step highlighted."""
        self.highlighted.emit(self._questions.find_highlighted_rows())
        answer = self._questions.answer
        snapshot = self._session.snapshot
        if answer is None or snapshot is None:
            return
        self._update_fonts()
        if answer.subject is None:
            self.question.setText("Why did the run fail?")
        elif answer.explains_headline:
            self.question.setText(f"What has led to step {answer.position}?")
        else:
            # A class knows a message by its label, and not by its number.
            rows = self._session.events if self._lecture_view_switch.isChecked() else ()
            self.question.setText(format_question(answer.subject, answer.why.device_names, rows))

        self._update_buttons(answer, snapshot)
        self._show_explanation(answer, snapshot)

        layout_key = (answer.question_number, self.width(), self.steps.fontInfo().pixelSize())
        if layout_key != self._layout_key:
            self._layout_key = layout_key
            self.laid_out.emit()

    def _update_fonts(self) -> None:
        question_font = QFont(self.font())
        question_font.setBold(True)
        self.question.setFont(question_font)
        self.steps.setFont(self.font())
        button_font = QFont(self.font())
        button_font.setPointSizeF(_BUTTON_FONT_SCALE * button_font.pointSizeF())
        for button in self._toolbar_buttons + self._corner_buttons:
            button.setFont(button_font)

    def _show_explanation(self, answer: WhyAnswer, snapshot: Snapshot) -> None:
        """Show the steps, and scroll to the first marked line unless the user has scrolled."""
        formatter = WhyHtml(
            self._session.theme,
            self.steps.font(),
            self.width(),
            position=snapshot.position,
            end=snapshot.end,
        )
        why = answer.why if self._session.shows_code else answer.retelling
        sentence = answer.retelling.sentence
        if sentence and self._lecture_view_switch.isChecked():
            headline = formatter.format_headline(sentence)
            rows = [headline, *formatter.format_rows(replace(why, sentence=""))]
        else:
            rows = list(formatter.format_rows(why))
        html = "".join(row.html for row in rows)
        marked_indices = [index for index, row in enumerate(rows) if row.is_marked]
        # The sentence at the top is the answer or a slip, so it matters more than any line.
        if marked_indices and not why.sentence and not self._has_user_scrolled:
            first = marked_indices[0]
            # A marked line goes to the middle, and a marked step to the top.
            is_line = any(line.is_marked for line in why.lines)
            self.steps.show_html(html, marked=[first] if is_line else range(first, len(rows)))
        else:
            self.steps.show_html(html)

    # -- the buttons

    def _update_buttons(self, answer: WhyAnswer, snapshot: Snapshot) -> None:
        hides_code = bool(answer.why.lines) and not self._session.shows_code
        self.show_code_button.setVisible(hides_code)
        self.follow_button.setVisible(bool(answer.why.message))
        self.back_button.setVisible(self._questions.can_go_back)
        if self._questions.is_away:
            self.back_button.setText(f"Back to {name_step(answer.position, snapshot.end)}")
        else:
            self.back_button.setText("Previous answer")

        # The question may wrap once before the toolbar moves out of its way.
        question_width = self.question.fontMetrics().horizontalAdvance(self.question.text())
        toolbar_width = _measure_buttons(self._toolbar_buttons)
        corner_width = _measure_buttons(self._corner_buttons)
        row_width = question_width * _WRAPPED_QUESTION_SCALE + toolbar_width + corner_width
        self._move_toolbar(to_own_row=row_width > self.width())

    @property
    def _has_toolbar_row(self) -> bool:
        return self._layout.indexOf(self._toolbar) >= 0

    def _move_toolbar(self, *, to_own_row: bool) -> None:
        if to_own_row == self._has_toolbar_row:
            return
        if to_own_row:
            self._top_row.removeWidget(self._toolbar)
            self._layout.insertWidget(1, self._toolbar, alignment=Qt.AlignmentFlag.AlignLeft)
        else:
            self._layout.removeWidget(self._toolbar)
            self._top_row.insertWidget(1, self._toolbar)

    # -- what the user does

    def _on_user_scrolled(self) -> None:
        """Stop scrolling to the marked line, until there is a new answer."""
        scroll_bar = self.steps.scroll_bar
        # Qt reports an action before it applies it, and also reports one that moves nothing.
        if scroll_bar.sliderPosition() != scroll_bar.value():
            self._has_user_scrolled = True
            self.steps.marked = ()

    def _on_enlarge_toggled(self, is_enlarged: bool) -> None:
        self.enlarge_button.setText("Shrink" if is_enlarged else "Enlarge")
        self._has_user_scrolled = False  # The old scroll position means nothing at the new size.
        self.laid_out.emit()

    def _follow_message(self) -> None:
        """Ask why the message was sent to which the current answer leads."""
        answer = self._questions.answer
        if answer is not None:
            self._questions.follow_up(subjects.message(answer.why.message))

    def _on_link_clicked(self, url: QUrl) -> None:
        self._session.request("go_to", int(url.toString().removeprefix(f"{STEP_LINK}/")))


def _measure_buttons(buttons: Iterable[QWidget]) -> int:
    return sum(button.sizeHint().width() + _SPACING for button in buttons if not button.isHidden())
