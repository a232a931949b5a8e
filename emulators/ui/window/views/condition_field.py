"""The text field for a condition on the run, as "Run until" and breakpoints need one."""

from __future__ import annotations

from collections.abc import Mapping

from PyQt6.QtCore import QModelIndex, QPoint, Qt
from PyQt6.QtGui import QFocusEvent, QKeyEvent
from PyQt6.QtWidgets import QListWidget

from emulators.ui.window.model.session import Session
from emulators.ui.window.views.input_events import VERTICAL_DIRECTIONS
from emulators.ui.window.views.open_questions import has_open_question
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.ui.window.widgets.text_fields import LineEdit
from emulators.ui.window.widgets.theme import MARGIN

_SYNTAX_HELP = (
    "A role, an annotation, a message, a round, or an expression over the devices:\n"
    "leader  ·  Vote  ·  Vote from 0 to 1  ·  device 3  ·  round 5  ·  time 2.5  ·  failure\n"
    "device[2].leader == 2  ·  any(d.leader == 2 for d in devices)  ·  message.text == 'hello'"
)


class ConditionField(LineEdit):
    """A text field that suggests conditions from the run of a `session` in a list above it.

    A click on a suggestion does the same as typing it and pressing Return.
    """

    def __init__(self, title: str, session: Session | None = None) -> None:
        super().__init__()
        self._session = session
        self._descriptions: Mapping[str, str] = {}
        """The conditions that the run suggests, each with its description."""
        self._listed_conditions: list[str] = []
        self._typed_text = ""
        self.setPlaceholderText(f"{title}…")
        describe_widget(self, title, _SYNTAX_HELP)
        self.setToolTip(f"{title}\n{_SYNTAX_HELP}")

        self.suggestions = QListWidget(self)
        describe_widget(self.suggestions, "Conditions", "Conditions that fit this run")
        self.suggestions.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self.suggestions.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.suggestions.hide()

        self.suggestions.clicked.connect(self._on_suggestion_clicked)
        self.textEdited.connect(self._show_suggestions)
        self.returnPressed.connect(self.suggestions.hide)
        if session is not None:
            session.conditions_found.connect(self._on_conditions_found)

    def focusInEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Ask the run for suggestions."""
        super().focusInEvent(event)
        self._typed_text = ""
        self._descriptions = {}
        # Suggestions name what is about to happen, which might give away the answer to a question.
        if self._session is not None and not has_open_question(self._session.snapshot):
            self._session.request("offer_conditions")

    def focusOutEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Hide the suggestions."""
        super().focusOutEvent(event)
        self.suggestions.hide()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Go through the suggestions with Up and Down."""
        if event is None or event.key() not in VERTICAL_DIRECTIONS or self.suggestions.isHidden():
            super().keyPressEvent(event)
        else:
            self._select_next_suggestion(VERTICAL_DIRECTIONS[event.key()])

    def _select_next_suggestion(self, direction: int) -> None:
        """Put the next suggestion (1) or the previous one (-1) into the field, wrapping around."""
        last_row = len(self._listed_conditions) - 1
        row = self.suggestions.currentRow() + direction
        if row < 0:
            row = last_row
        elif row > last_row:
            row = 0
        self.suggestions.setCurrentRow(row)
        self.setText(self._listed_conditions[row])

    def _on_conditions_found(self, descriptions: Mapping[str, str]) -> None:
        self._descriptions = descriptions
        if not self.hasFocus():
            return
        if not self._typed_text:
            self.selectAll()  # Typing then replaces the previous condition.
        self._show_suggestions(self._typed_text)

    def _show_suggestions(self, typed_text: str) -> None:
        self._typed_text = typed_text
        prefix = typed_text.lower()
        self._listed_conditions = [
            condition for condition in self._descriptions if condition.lower().startswith(prefix)
        ]
        # As a child of the field, the list would be clipped to it.
        self.suggestions.setParent(self.window())
        self.suggestions.setFont(self.font())
        self.suggestions.clear()
        for condition in self._listed_conditions:
            self.suggestions.addItem(f"{condition}  –  {self._descriptions[condition]}")
        self._place_suggestions()
        self.suggestions.setVisible(bool(self._listed_conditions))
        self.suggestions.raise_()

    def _place_suggestions(self) -> None:
        """Put the list above the field, flush with its right edge and within the window."""
        suggestions = self.suggestions
        top_right = self.mapTo(self.window(), QPoint(self.width(), 0))
        preferred_width = max(self.width(), suggestions.sizeHintForColumn(0) + 2 * MARGIN)
        rows_height = suggestions.count() * suggestions.sizeHintForRow(0)
        width = min(top_right.x(), preferred_width)
        height = min(top_right.y(), rows_height + 2 * suggestions.frameWidth())
        suggestions.setGeometry(top_right.x() - width, top_right.y() - height, width, height)

    def _on_suggestion_clicked(self, index: QModelIndex) -> None:
        self.setText(self._listed_conditions[index.row()])
        self.returnPressed.emit()
