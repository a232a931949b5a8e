"""Dialogs for the actions that need values: a request to a device, and a partition."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import partial

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QFont
from PyQt6.QtWidgets import (
    QDialog,
    QDialogButtonBox,
    QFormLayout,
    QGridLayout,
    QLabel,
    QLineEdit,
    QWidget,
)

from emulators.support.base.usage_error import UsageError
from emulators.ui.window.model.session import NO_SELECTION, Session
from emulators.ui.window.views.menu_items import escape_ampersands
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.views.visualization.description import RequestView
from emulators.views.visualization.device_menu import build_request_offer, format_request_name
from emulators.views.visualization.sentences import name_device

_MIN_WIDTH_IN_LINE_HEIGHTS = 22
_MAX_DEVICE_BUTTONS = 18
"""With more devices than this, the form for a partition has no buttons for them."""
_BUTTONS_PER_ROW = 3


class ActionForm(QDialog):
    """Base class for a form whose fields make up a typed command. Enter carries it out.

    If the run refuses the command, the form stays open and says why.
    """

    def __init__(
        self,
        session: Session,
        title: str,
        initial_values: Mapping[str, str],
        confirm_label: str,
        parent: QWidget,
    ) -> None:
        """Create a form with a field for each name in `initial_values`."""
        super().__init__(parent)
        self.session = session
        self._is_request_pending = False
        self.setWindowTitle(title)
        self.setFont(parent.font())
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setMinimumWidth(_MIN_WIDTH_IN_LINE_HEIGHTS * self.fontMetrics().height())

        self._layout = QFormLayout(self)
        self.fields = [self._add_field(name, value) for name, value in initial_values.items()]
        self.problem = self._add_problem_label(parent.font())

        buttons = QDialogButtonBox(QDialogButtonBox.StandardButton.Cancel, self)
        buttons.addButton(escape_ampersands(confirm_label), QDialogButtonBox.ButtonRole.AcceptRole)
        buttons.accepted.connect(self.confirm)
        buttons.rejected.connect(self.reject)
        self._layout.addRow(buttons)

        self.fields[0].setFocus()
        self.fields[0].selectAll()

        session.acted.connect(self._on_acted)
        session.refused.connect(self._show_problem)
        session.failed.connect(self._show_problem)

    def _add_field(self, name: str, value: str) -> QLineEdit:
        field = QLineEdit(value, self)
        describe_widget(field, name, f"{self.windowTitle()}: {name}")
        self._layout.addRow(name, field)
        return field

    def _add_problem_label(self, font: QFont) -> QLabel:
        """Add the label that says why a command was refused. It is hidden until then."""
        label = QLabel(self)
        label.setTextFormat(Qt.TextFormat.PlainText)
        label.setWordWrap(True)
        label.setStyleSheet(f"color: {self.session.theme.bad}")
        label.hide()
        self._layout.addRow(label)
        label.setFont(font)
        return label

    def format_command(self) -> str:
        """Return the command as a user would type it. Subclasses override this."""
        raise NotImplementedError

    def confirm(self) -> None:
        """Send the command to the run, unless a field is empty or it has already been sent."""
        for field in self.fields:
            if not field.text().strip():
                self._show_problem(f"{field.accessibleName()} is empty")
                field.setFocus()
                return
        try:
            command = self.format_command()
        except UsageError as error:
            self._show_problem(str(error))
            return
        if not self._is_request_pending:
            self._is_request_pending = True
            self.session.request("act_for_form", command)

    def _on_acted(self, kind: str) -> None:
        """Close the form once the run has carried out its command."""
        if self._is_request_pending:
            self.accept()

    def _show_problem(self, problem: str) -> None:
        """Say why the command has failed, and allow another attempt."""
        self._is_request_pending = False
        self.problem.setText(problem)
        self.problem.show()
        self.adjustSize()


class RequestForm(ActionForm):
    """A form with a field for each value of a request to a device."""

    def __init__(self, session: Session, request: RequestView, parent: QWidget) -> None:
        initial_values = dict(zip(request.fields, request.values, strict=True))
        title = f"Request to {name_device(request.device, session.names).text}"
        super().__init__(session, title, initial_values, format_request_name(request), parent)
        self._request = request

    def format_command(self) -> str:
        """Return the command that sends the request with the values of the fields."""
        values = [field.text().strip() for field in self.fields]
        return build_request_offer(self._request, values).line


class PartitionForm(ActionForm):
    """A form in which the user clicks the devices to cut off, or types all groups."""

    def __init__(self, session: Session, parent: QWidget) -> None:
        devices = session.shown_devices
        selected_device = session.selected_device
        initial_text = "" if selected_device == NO_SELECTION else devices.spell(selected_device)
        super().__init__(session, "Partition", {"Cut off": initial_text}, "Partition", parent)
        self._devices = devices
        self._groups_field = self.fields[0]
        self._groups_field.setPlaceholderText("devices: 0 1, or groups: 0 | 1 | 2")

        device_count = 0 if session.snapshot is None else len(session.snapshot.devices)
        self.buttons: list[FlatButton] = []
        if device_count <= _MAX_DEVICE_BUTTONS:
            self.buttons = [self._create_device_button(index) for index in range(device_count)]
        self._insert_buttons_and_hint()

        self._groups_field.textChanged.connect(self._highlight_listed_devices)
        self._highlight_listed_devices(initial_text)

    def format_command(self) -> str:
        """Return the command for the partition. A single group is cut off from all others."""
        text = " ".join(self._split_groups(self._groups_field.text()))
        groups, separator, duration = text.partition(" for ")
        return f"partition {self._devices.translate(groups)}{separator}{duration}"

    def _create_device_button(self, index: int) -> FlatButton:
        label = name_device(index, self.session.names).text
        button = FlatButton(label, "Cut this device off, or leave it with the others", self)
        button.setAutoDefault(False)
        button.clicked.connect(partial(self._toggle_device, index))
        return button

    def _insert_buttons_and_hint(self) -> None:
        """Put the grid of device buttons and a hint directly below the field."""
        grid = QGridLayout()
        for index, button in enumerate(self.buttons):
            row, column = divmod(index, _BUTTONS_PER_ROW)
            grid.addWidget(button, row, column)
        hint = QLabel("You can also drag a line between the devices, or a loop around some.")
        hint.setWordWrap(True)
        self._layout.insertRow(1, grid)
        self._layout.insertRow(2, hint)

    def _toggle_device(self, index: int, is_checked: bool) -> None:
        """Add a device to the field, or remove it. Qt passes `is_checked`, which is not needed."""
        tokens = self._split_groups(self._groups_field.text())
        other_tokens = [token for token in tokens if not self._names_device(token, index)]
        if other_tokens == tokens:
            other_tokens.append(self._devices.spell(index))
        self._groups_field.setText(" ".join(other_tokens))

    def _highlight_listed_devices(self, groups_text: str) -> None:
        tokens = self._split_groups(groups_text)
        for index, button in enumerate(self.buttons):
            button.is_highlighted = any(self._names_device(token, index) for token in tokens)
            button.update()

    def _names_device(self, token: str, index: int) -> bool:
        try:
            return self._devices.translate(token) == str(index)
        except UsageError:
            return False

    def _split_groups(self, text: str) -> list[str]:
        """Split a text such as ``0,node 8|2`` into devices and the bars between their groups."""
        return re.findall(rf"{self._devices.pattern}|\||[^\s,|]+", text)
