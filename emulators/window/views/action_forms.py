"""Forms for actions that take values: a request to a device, and a partition."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import (
    QDialog,
    QDialogButtonBox,
    QFormLayout,
    QGridLayout,
    QLabel,
    QLineEdit,
    QWidget,
)

from emulators.visualization.description import RequestView
from emulators.visualization.device_menu import build_request_offer
from emulators.visualization.sentences import name_device
from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.widgets.basic import FlatButton, describe_widget

_MOST_BUTTONS, _IN_A_ROW = 18, 3
"""Devices that have a button each in the form of a partition."""
_WIDTH = 22
"""Least width of a form, in heights of a line."""


class ActionForm(QDialog):
    """Base class of forms. The `fields` have suggestions, and Enter carries out the `line`.

    The form stays open, and says why, if the run refuses that.
    """

    def __init__(
        self, session: Session, title: str, fields: Mapping[str, str], verb: str, parent: QWidget
    ) -> None:
        super().__init__(parent)
        self.session = session
        self._is_sent = False
        self.setWindowTitle(title)
        self.setFont(parent.font())
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setMinimumWidth(_WIDTH * self.fontMetrics().height())
        self.rows = QFormLayout(self)
        self.fields = [QLineEdit(text, self) for text in fields.values()]
        for name, field in zip(fields, self.fields, strict=True):
            describe_widget(field, name, f"{title}: {name}")
            self.rows.addRow(name, field)
        self.problem = QLabel(self)
        self.problem.setTextFormat(Qt.TextFormat.PlainText)
        self.problem.setWordWrap(True)
        self.problem.setStyleSheet(f"color: {session.theme.bad}")
        self.problem.setFont(parent.font())
        self.problem.hide()
        buttons = QDialogButtonBox(QDialogButtonBox.StandardButton.Cancel, self)
        buttons.addButton(verb.replace("&", "&&"), QDialogButtonBox.ButtonRole.AcceptRole)
        buttons.accepted.connect(self.confirm)
        buttons.rejected.connect(self.reject)
        self.rows.addRow(self.problem)
        self.rows.addRow(buttons)
        self.fields[0].setFocus()
        self.fields[0].selectAll()
        session.acted.connect(self._on_acted)
        session.refused.connect(self._say)
        session.failed.connect(self._say)

    def line(self) -> str:
        """Return the action as it is typed. Subclasses override this."""
        raise NotImplementedError

    def confirm(self) -> None:
        """Let the run try the action."""
        if empty := [field for field in self.fields if not field.text().strip()]:
            self._say(f"{empty[0].accessibleName()} is empty")
            empty[0].setFocus()
        elif not self._is_sent:
            self._is_sent = True
            self.session.request("act_for_form", self.line())

    def _on_acted(self, kind: str) -> None:
        if self._is_sent:
            self.accept()

    def _say(self, problem: str) -> None:
        self._is_sent = False
        self.problem.setText(problem)
        self.problem.show()
        self.adjustSize()


def verb_of(request: RequestView) -> str:
    """Return the name of a request as it begins an entry of a menu."""
    return request.name.replace("_", " ").capitalize()


class RequestForm(ActionForm):
    """Form with the values of a request."""

    def __init__(self, session: Session, request: RequestView, parent: QWidget) -> None:
        fields = dict(zip(request.fields, request.values, strict=True))
        title = f"Request to {name_device(request.device, session.names).text}"
        super().__init__(session, title, fields, verb_of(request), parent)
        self._request = request

    def line(self) -> str:
        """Return the request with the values of the fields."""
        return build_request_offer(
            self._request, [field.text().strip() for field in self.fields]
        ).line


class PartitionForm(ActionForm):
    """Form in which the devices of one side are clicked, or all groups are typed."""

    def __init__(self, session: Session, parent: QWidget) -> None:
        count = 0 if session.snapshot is None else len(session.snapshot.devices)
        first = "" if session.selected_device == NO_SELECTION else str(session.selected_device)
        super().__init__(session, "Partition", {"Cut off": first}, "Partition", parent)
        self.fields[0].setPlaceholderText("devices: 0 1, or groups: 0 | 1 | 2")
        hint = QLabel("You can also drag a line between the devices, or a loop around some.")
        hint.setWordWrap(True)
        self.buttons = [*map(self._button, range(count if count <= _MOST_BUTTONS else 0))]
        grid = QGridLayout()
        for index, button in enumerate(self.buttons):
            grid.addWidget(button, *divmod(index, _IN_A_ROW))
        self.rows.insertRow(1, grid)
        self.rows.insertRow(2, hint)
        self.fields[0].textChanged.connect(self._light)
        self._light(first)

    def _button(self, index: int) -> FlatButton:
        name = name_device(index, self.session.names).text
        text = name if str(index) in name.split() else f"{index}: {name}"
        button = FlatButton(text, "Cut this device off, or leave it with the others", self)
        button.setAutoDefault(False)
        button.clicked.connect(partial(self._switch, str(index)))
        return button

    def _switch(self, number: str, is_checked: bool) -> None:
        words = _words(self.fields[0].text())
        others = [word for word in words if word != number]
        self.fields[0].setText(" ".join(others if number in words else [*words, number]))

    def _light(self, text: str) -> None:
        for index, button in enumerate(self.buttons):
            button.is_lit = str(index) in _words(text)
            button.update()

    def line(self) -> str:
        """Return the partition; a single group is cut off from all other devices."""
        return " ".join(["partition", *_words(self.fields[0].text())])


def _words(text: str) -> list[str]:
    return text.replace(",", " ").replace("|", " | ").split()
