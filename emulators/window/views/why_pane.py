"""Pane with the answer to the question why: its steps, and the program's lines with values."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace
from PyQt6.QtCore import QEvent, Qt, QUrl
from PyQt6.QtGui import QFont
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QVBoxLayout, QWidget

from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.visualization.why_questions.question_parser import format_question
from emulators.window.actions import Actions
from emulators.window.model.answers import WhyAnswer
from emulators.window.model.session import Session
from emulators.window.model.why_navigation import WhyNavigator
from emulators.window.views.code_view import hidden_code_note, show_code_button
from emulators.window.views.paragraph_view import ParagraphView
from emulators.window.views.why_html import WhyHtml, name_of_step
from emulators.window.widgets.basic import FlatButton, changes_room, describe_widget, signal

_SMALLER = 0.875
"""Size of the type of the buttons, which only the one at the keyboard reads."""
_SPACING = 6
_TIPS = {"step": "Go to this step", "message": "Ask why this message was sent"}


class WhyPane(QWidget):
    """Pane with a question and its answer. A click on a step or a line goes to that step.

    While the session hides the code, each step only tells what its lines have done.
    It is `laid_out` anew for another answer, width or type, and may then need another height.
    """

    laid_out = signal()

    def __init__(self, session: Session, questions: WhyNavigator, actions: Actions) -> None:
        super().__init__()
        self._session, self._questions = session, questions
        self._room: tuple[object, ...] = ()
        self._reader_has_scrolled = False
        describe_widget(self, "Why", "The answer to the last question")
        self.question = QLabel()
        self.question.setTextFormat(Qt.TextFormat.PlainText)
        self.question.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.question.setWordWrap(True)
        self.steps = ParagraphView(
            "Answer", "The steps that matter. Up and Down select one; Shift+Return goes there"
        )
        self.reveal = show_code_button(session)
        self.again = FlatButton("Follow the message (Y)", "Ask why that message was sent")
        self.again.is_strong = True
        self.other = FlatButton("Why was it sent?", "Ask about the other end of this message")
        self.back = FlatButton("Back", actions["why-back"].toolTip())
        self.more = FlatButton(
            "Enlarge", "Show the answer in place of the diagrams, or bring them back"
        )
        self.more.setCheckable(True)
        self.away = FlatButton("✕", "Close (Esc)")
        self.away.setAccessibleName("Close the answer")
        self._buttons = self.back, self.again, self.other, self.reveal, self.more, self.away
        self.more.toggled.connect(self._enlarge)
        self.again.clicked.connect(self._follow)
        self.other.clicked.connect(self._ask_about_other_end)
        self.back.clicked.connect(questions.back)
        self.away.clicked.connect(questions.close)
        self._lay_out()
        self.steps.anchorClicked.connect(self._on_link)
        if (bar := self.steps.verticalScrollBar()) is not None:
            bar.actionTriggered.connect(self._on_scrolled_by_reader)
        self.steps.describe_link = lambda target: _TIPS[target.partition("/")[0]]
        questions.changed.connect(self._show_anew)
        session.moved.connect(lambda snapshot: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())
        session.code_toggled.connect(lambda on: self._show_anew())

    def _lay_out(self) -> None:
        self._toolbar = QWidget()
        toolbar_layout = QHBoxLayout(self._toolbar)
        toolbar_layout.setContentsMargins(0, 0, 0, 0)
        toolbar_layout.setSpacing(_SPACING)
        for button in (self.back, self.again, self.other, self.reveal):
            toolbar_layout.addWidget(button)
        self._top = QHBoxLayout()
        self._top.setSpacing(_SPACING)
        self._top.addWidget(self.question, 1)
        for widget in (self._toolbar, self.more, self.away):
            self._top.addWidget(widget)
        self.steps.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
        self.question.setIndent(4)
        # The buttons adapt to the width of the pane, so they must not set its minimum.
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._layout = QVBoxLayout(self)
        self._layout.setContentsMargins(4, 0, 0, 0)
        self._layout.setSpacing(0)
        self._layout.addLayout(self._top)
        self._layout.addWidget(self.steps, 1)

    def _fit_buttons(self, other_kind: str) -> None:
        """Put the buttons beside the question if there is room, or else in a row below it."""
        labels = {
            self.again: ("Follow the message (Y)", "Follow (Y)"),
            self.other: _OTHER_END[other_kind],
            self.reveal: ("Show the code", "Show code"),
        }
        for button, (label, _) in labels.items():
            button.setText(label)
        toolbar_width = _width_of([self.back, *labels])
        question_width = self.question.fontMetrics().horizontalAdvance(self.question.text())
        # A question may wrap once before the buttons give way.
        needed = question_width * 0.6 + toolbar_width + _width_of([self.more, self.away])
        is_stacked = needed > self.width()
        if toolbar_width > self.width():
            for button, (_, short_label) in labels.items():
                button.setText(short_label)
        if is_stacked != (self._layout.indexOf(self._toolbar) >= 0):
            self._top.removeWidget(self._toolbar)
            self._layout.removeWidget(self._toolbar)
            if is_stacked:
                self._layout.insertWidget(1, self._toolbar, alignment=Qt.AlignmentFlag.AlignLeft)
            else:
                self._top.insertWidget(1, self._toolbar)

    @property
    def needed_height(self) -> int:
        """The height at which the whole answer is seen."""
        height = self._top.heightForWidth(self.width()) + self.steps.whole_height
        if self._layout.indexOf(self._toolbar) >= 0:
            height += self._toolbar.sizeHint().height()
        return height

    def event(self, event: QEvent | None) -> bool:
        """Adapt the texts to another size of the pane or of its type."""
        result = super().event(event)
        if changes_room(event):
            if not self._reader_has_scrolled:
                self.steps.scroll_to_top()
            self.refresh()
        return result

    def _on_scrolled_by_reader(self) -> None:
        """Stop scrolling to the marked line, until there is a new answer."""
        bar = self.steps.verticalScrollBar()
        # Qt reports an action before it applies it, and also one that moves nothing.
        if bar is None or bar.sliderPosition() == bar.value():
            return
        self._reader_has_scrolled = True
        self.steps.marked = ()

    def _show_anew(self) -> None:
        self._room = ()
        self._reader_has_scrolled = False
        if self._questions.answer is None:
            self.more.setChecked(False)
        self.steps.show_html("")
        self.refresh()

    def refresh(self) -> None:
        """Show the answer, with the step at which the run stands lit."""
        answer = self._questions.answer
        snapshot = self._session.snapshot
        if answer is None or snapshot is None:
            return
        why, subject, other = answer.why, answer.subject, _other_end(answer)
        self._set_fonts()
        self.question.setText(
            format_question(subject, why.device_names) if subject else "Why did the run fail?"
        )
        self.again.setVisible(bool(why.message))
        self.other.setVisible(other is not None)
        self.back.setVisible(self._questions.can_go_back)
        home = name_of_step(answer.position, snapshot.end)
        self.back.setText(f"Back to {home}" if self._questions.is_away else "Previous answer")
        hides_code = bool(why.lines) and not self._session.shows_code
        self.reveal.setVisible(hides_code)
        self._fit_buttons(other.kind if other else subjects.MESSAGE)
        if hides_code:
            note = " ".join([hidden_code_note(self._session), why.problem])
            why = replace(why.without_code(), problem=note.strip())
        formatter = WhyHtml(
            self._session.theme,
            self.steps.font(),
            self.width(),
            position=snapshot.position,
            end=snapshot.end,
            can_ask=True,
        )
        rows = list(formatter.format_rows(why))
        marked = [number for number, row in enumerate(rows) if row.is_marked]
        in_view = [] if self._reader_has_scrolled else marked[:1]
        self.steps.show_html("".join(row.html for row in rows), in_view)
        room = answer.question_number, self.width(), self.steps.fontInfo().pixelSize()
        if room != self._room:
            self._room = room
            self.laid_out.emit()

    def _set_fonts(self) -> None:
        bold, small = QFont(self.font()), QFont(self.font())
        bold.setBold(True)
        small.setPointSizeF(_SMALLER * small.pointSizeF())
        self.question.setFont(bold)
        self.steps.setFont(self.font())
        for button in self._buttons:
            button.setFont(small)

    def _enlarge(self, on: bool) -> None:
        self.more.setText("Shrink" if on else "Enlarge")
        self._reader_has_scrolled = False  # the old position means nothing at the new size
        self.laid_out.emit()

    def _follow(self) -> None:
        if (answer := self._questions.answer) is not None:
            self._questions.follow_up(subjects.message(answer.why.message))

    def _ask_about_other_end(self) -> None:
        if (subject := _other_end(self._questions.answer)) is not None:
            self._questions.follow_up(subject)

    def _on_link(self, target: QUrl) -> None:
        kind, _, number = target.toString().partition("/")
        if kind == "step":
            self._session.request("go_to", int(number))
        else:
            self._questions.follow_up(subjects.message(int(number)))


_OTHER_END = {
    subjects.IGNORED: ("What became of it?", "Its fate?"),
    subjects.MESSAGE: ("Why was it sent?", "Why sent?"),
}
"""The label of the button for each kind of question about a message, and a shorter one."""


def _width_of(buttons: Iterable[QWidget]) -> int:
    """Return the width that those of some buttons need that are not hidden."""
    return sum(button.sizeHint().width() + _SPACING for button in buttons if not button.isHidden())


def _other_end(answer: WhyAnswer | None) -> Subject | None:
    """Return the question about the other end of the message that an answer is about."""
    subject = answer.subject if answer else None
    if answer is None or subject is None or subject.kind not in _OTHER_END:
        return None
    if subject.kind == subjects.MESSAGE:
        return subjects.ignored(subject.path[0])
    return None if answer.why.message == subject.path[0] else subjects.message(subject.path[0])
