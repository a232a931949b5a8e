"""Field for a condition over the run, which offers those that fit when it is entered."""

from __future__ import annotations

from collections.abc import Mapping

from PyQt6.QtCore import QModelIndex, QPoint, Qt
from PyQt6.QtGui import QFocusEvent, QKeyEvent
from PyQt6.QtWidgets import QListWidget

from emulators.window.model.session import Session
from emulators.window.views.open_questions import has_open_question
from emulators.window.widgets.basic import LineEdit, describe_widget
from emulators.window.widgets.theme import MARGIN

_CONDITIONS = (
    "A role, an annotation, a message type, a round, or an expression over the devices:\n"
    "leader  ·  Vote  ·  device 3  ·  round 5  ·  time 2.5  ·  failure  ·  device[2].leader == 2\n"
    "any(d.leader == 2 for d in devices)  ·  message.text == 'hello'"
)
_WAYS = {Qt.Key.Key_Down.value: 1, Qt.Key.Key_Up.value: -1}


class ConditionField(LineEdit):
    """Text field with a list of `offers` above it; a click on one is as if it were typed.

    The offers come from the run of a `session`.
    """

    def __init__(self, title: str, session: Session | None = None) -> None:
        super().__init__()
        self._session = session
        self._found: Mapping[str, str] = {}
        self._shown: list[str] = []
        self._typed = ""
        self.setPlaceholderText(f"{title}…")
        describe_widget(self, title, _CONDITIONS)
        self.setToolTip(f"{title}\n{_CONDITIONS}")
        self.offers = QListWidget(self)
        describe_widget(self.offers, "Conditions", "Conditions that fit this run")
        self.offers.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self.offers.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.offers.hide()
        self.offers.clicked.connect(self._choose)
        self.textEdited.connect(self._offer)
        self.returnPressed.connect(self.offers.hide)
        if session is not None:
            session.conditions_found.connect(self._on_found)

    def focusInEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Ask the run for conditions."""
        super().focusInEvent(event)
        self._typed = ""
        self._found = {}
        # The offers name what is about to happen, which might answer a question.
        if self._session is not None and not has_open_question(self._session.snapshot):
            self._session.request("offer_conditions")

    def focusOutEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Put the list away."""
        super().focusOutEvent(event)
        self.offers.hide()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Go through the list with the arrow keys."""
        if event is None or event.key() not in _WAYS or self.offers.isHidden():
            super().keyPressEvent(event)
            return
        row = max(-1, self.offers.currentRow() + _WAYS[event.key()]) % len(self._shown)
        self.offers.setCurrentRow(row)
        self.setText(self._shown[row])

    def _on_found(self, found: Mapping[str, str]) -> None:
        self._found = found
        if self.hasFocus():
            if not self._typed:
                self.selectAll()
            self._offer(self._typed)

    def _offer(self, typed: str) -> None:
        """Show the conditions that begin with what was typed."""
        offers, window, self._typed = self.offers, self.window(), typed
        self._shown = [text for text in self._found if text.lower().startswith(typed.lower())]
        offers.setParent(window)
        offers.setFont(self.font())
        offers.clear()
        offers.addItems(f"{text}  –  {self._found[text]}" for text in self._shown)
        corner = self.mapTo(window, QPoint(self.width(), 0))
        width = min(corner.x(), max(self.width(), offers.sizeHintForColumn(0) + 2 * MARGIN))
        needed = len(self._shown) * offers.sizeHintForRow(0) + 2 * offers.frameWidth()
        height = min(corner.y(), needed)
        offers.setGeometry(corner.x() - width, corner.y() - height, width, height)
        offers.setVisible(bool(self._shown))
        offers.raise_()

    def _choose(self, index: QModelIndex) -> None:
        self.setText(self._shown[index.row()])
        self.returnPressed.emit()
