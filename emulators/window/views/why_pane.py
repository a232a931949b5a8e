"""Pane with the answer to the question why: its steps, and the program's lines with values."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from html import escape

from PyQt6.QtCore import QEvent, Qt, QUrl
from PyQt6.QtGui import QFont
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QVBoxLayout, QWidget

from emulators.explanation.answer import Why, WhyLine, WhyStep
from emulators.properties import subjects
from emulators.properties.subjects import Subject
from emulators.visualization.why_questions.question_parser import question_of
from emulators.window.actions import Actions
from emulators.window.model.answers import Answer
from emulators.window.model.session import Session
from emulators.window.model.why_navigation import Questions
from emulators.window.views.state_view import Lines, breakable, link, monospaced, paragraph
from emulators.window.widgets.basic import FlatButton, changes_room, describe_widget, signal
from emulators.window.widgets.theme import Theme

_SMALLER = 0.875
"""Size of the type of all but the question."""
_FOR_CODE = 0.6
_TIPS = {"step": "Go to this step", "message": "Ask why this message was sent"}


class WhyPane(QWidget):
    """Pane with a question and its answer. A click on a step or a line goes to that step.

    It is `laid_out` anew for another answer, width or type, and may then need another height.
    """

    laid_out = signal()

    def __init__(self, session: Session, questions: Questions, actions: Actions) -> None:
        super().__init__()
        self._session, self._questions = session, questions
        self._room: tuple[object, ...] = ()
        describe_widget(self, "Why", "The answer to the last question")
        self.question = QLabel()
        self.question.setTextFormat(Qt.TextFormat.PlainText)
        self.question.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.steps = Lines("Steps", "The answer, and the steps that matter")
        self.code = Lines("Lines", "The lines of the program that caused it, with their values")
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
        self._buttons = self.again, self.other, self.back, self.more, self.away
        self.more.toggled.connect(self._enlarge)
        self.again.clicked.connect(self._follow)
        self.other.clicked.connect(lambda: questions.ask(_other_end(questions.answer)))
        self.back.clicked.connect(questions.back)
        self.away.clicked.connect(questions.close)
        self._lay_out()
        for view in (self.steps, self.code):
            view.anchorClicked.connect(self._on_link)
            view.tip_of = lambda target: _TIPS[target.partition("/")[0]]
        questions.changed.connect(self._show_anew)
        session.moved.connect(lambda snapshot: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())

    def _lay_out(self) -> None:
        self._top, self._columns = QHBoxLayout(), QHBoxLayout()
        self._top.setSpacing(6)
        self._columns.setSpacing(12)
        self._top.addWidget(self.question, 1)
        for button in self._buttons:
            self._top.addWidget(button)
        for view, share in ((self.steps, 1 - _FOR_CODE), (self.code, _FOR_CODE)):
            view.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
            self._columns.addWidget(view, round(100 * share))
        self.question.setIndent(4)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(4, 0, 0, 0)
        layout.setSpacing(0)
        layout.addLayout(self._top)
        layout.addLayout(self._columns, 1)

    @property
    def needed_height(self) -> int:
        """The height at which the whole answer is seen."""
        views = [view for view in (self.steps, self.code) if not view.isHidden()]
        return self._top.sizeHint().height() + max(view.whole_height for view in views)

    def event(self, event: QEvent | None) -> bool:
        """Adapt the texts to another size of the pane or of its type."""
        result = super().event(event)
        if changes_room(event):
            for view in (self.steps, self.code):
                view.scroll_to_top()
            self.refresh()
        return result

    def _show_anew(self) -> None:
        self._room = ()
        if self._questions.answer is None:
            self.more.setChecked(False)
        for view in (self.steps, self.code):
            view.show_html("")
        self.refresh()

    def refresh(self) -> None:
        """Show the answer, with the step at which the run stands lit."""
        answer, snapshot, theme = (
            self._questions.answer,
            self._session.snapshot,
            self._session.theme,
        )
        if answer is None or snapshot is None:
            return
        why, subject, other = answer.why, answer.subject, _other_end(answer)
        self._set_fonts()
        self.question.setText(
            question_of(subject, why.device_names) if subject else "Why did the run fail?"
        )
        self.again.setVisible(bool(why.message))
        self.other.setVisible(other is not None)
        self.other.setText(_OTHER_END[other.kind if other else subjects.MESSAGE])
        self.back.setVisible(self._questions.can_go_back)
        self.back.setText(f"Back to {_place(answer.position, snapshot.end)}")
        em, letter = (
            self.steps.fontInfo().pixelSize(),
            self.code.fontMetrics().horizontalAdvance("0"),
        )
        self.code.setVisible(bool(why.lines))
        self.steps.show_html("".join(account(why, snapshot.position, snapshot.end, theme, em)))
        columns = round(_FOR_CODE * self.width() / letter) - 6
        rows = [*listing(why, theme, letter, columns)]
        marked = [number for number, (_, line) in enumerate(rows) if line and line.is_marked]
        headings = [f"in {line.function}" if line else "" for _, line in rows]
        self.code.show_html("".join(html for html, _ in rows), marked[:1], headings)
        room = answer.number, self.width(), em
        if room != self._room:
            self._room = room
            self.laid_out.emit()

    def _set_fonts(self) -> None:
        bold, small = QFont(self.font()), QFont(self.font())
        bold.setBold(True)
        small.setPointSizeF(_SMALLER * small.pointSizeF())
        self.question.setFont(bold)
        self.steps.setFont(small)
        self.code.setFont(monospaced(small))
        for button in self._buttons:
            button.setFont(small)

    def _enlarge(self, on: bool) -> None:
        self.more.setText("Shrink" if on else "Enlarge")
        self.laid_out.emit()

    def _follow(self) -> None:
        if (answer := self._questions.answer) is not None:
            self._questions.ask(subjects.message(answer.why.message))

    def _on_link(self, target: QUrl) -> None:
        kind, _, number = target.toString().partition("/")
        if kind == "step":
            self._session.request("go_to", int(number))
        else:
            self._questions.ask(subjects.message(int(number)))


_OTHER_END = {subjects.IGNORED: "What became of it?", subjects.MESSAGE: "Why was it sent?"}


def _other_end(answer: Answer | None) -> Subject | None:
    """Return the question about the other end of the message that an answer is about."""
    subject = answer.subject if answer else None
    if answer is None or subject is None or subject.kind not in _OTHER_END:
        return None
    if subject.kind == subjects.MESSAGE:
        return subjects.ignored(subject.path[0])
    return None if answer.why.message == subject.path[0] else subjects.message(subject.path[0])


def _place(step: int, end: int) -> str:
    return "the end" if step == end else f"step {step}" if step else "the start"


def account(why: Why, here: int, end: int, theme: Theme, em: int) -> Iterator[str]:
    """Return the paragraphs of an answer but its code."""
    if why.sentence:
        yield paragraph(escape(why.sentence), 0, 0)
    for number, step in enumerate(why.steps, start=1):
        lit = f"background:{theme.lit}" if step.step == here else ""
        yield paragraph(f"{number}. {_step(step, end, theme)}", 0, em, lit)
    for note in why.notes:
        yield paragraph(escape(note), 0, em)
    if why.problem:
        yield paragraph(escape(why.problem), 0, 0, f"color:{theme.muted}")


def _step(step: WhyStep, end: int, theme: Theme) -> str:
    ink = theme.bad if step.is_fault else theme.device(step.device)
    place = _place(step.step, end).removeprefix("the ").capitalize()
    parts = [link(f"step/{step.step}", f"<b><u>{place}</u></b>  {escape(step.text)}", ink)]
    if step.message:
        parts.append(link(f"message/{step.message}", "<u>why?</u>", theme.muted))
    effect = f"<br>{breakable(step.effect)}" if step.effect else ""
    return "  ".join(parts) + effect


def listing(
    why: Why, theme: Theme, letter: int, columns: int
) -> Iterator[tuple[str, WhyLine | None]]:
    """Return the paragraphs of the code of an answer, each with its line.

    Values stand beside a line if both fit into so many `columns`, and else below it.
    """
    for heading, lines in why.functions():
        yield paragraph(escape(heading), 0, 0, f"color:{theme.muted}"), None
        for line, gutter in zip(lines, _gutters(lines), strict=True):
            html = (
                f"<span style='color:{theme.muted}'>{gutter}</span>{breakable(line.code.strip())}"
            )
            html = link(f"step/{line.step}", html, theme.text)
            if line.values:
                fits = len(f"{gutter}{line.code.strip()}  # {line.values}") <= columns
                html += "  " if fits else "<br>"
                html += f"<span style='color:{theme.inside}'>#&nbsp;{escape(line.values)}</span>"
            lit = f"background:{theme.lit}" if line.is_marked else ""
            yield paragraph(html, 0, (len(gutter) + 2) * letter, lit), line


def _gutters(lines: Sequence[WhyLine]) -> Iterator[str]:
    """Return the number and the indentation of each line, which is halved to leave room."""
    indents = [len(code := line.code.expandtabs(4)) - len(code.lstrip()) for line in lines]
    for line, indent in zip(lines, indents, strict=True):
        sign = "▸" if line.is_marked else " "
        yield f"{line.line:3}{sign} {' ' * ((indent - min(indents)) // 2)}".replace(" ", "\u00a0")
