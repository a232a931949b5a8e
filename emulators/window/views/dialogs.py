"""Dialogs of the window: to type an action or a question, and to look up a key."""

from __future__ import annotations

import re
from html import escape

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import (
    QDialog,
    QDialogButtonBox,
    QInputDialog,
    QTextBrowser,
    QVBoxLayout,
    QWidget,
)

from emulators.runs.stepping.action_syntax import ACTION_SYNTAX
from emulators.window.actions import controls_as_html
from emulators.window.model.session import Session
from emulators.window.widgets.basic import describe_widget, fit_to_screen

_KEYS_SIZE = (940, 640)


class KeysDialog(QDialog):
    """Lists all actions with their keys. It may stay open beside the window."""

    def __init__(self, session: Session, parent: QWidget) -> None:
        super().__init__(parent)
        self._session = session
        self.setWindowTitle("All keys")
        self.table = QTextBrowser(self)
        describe_widget(self.table, "Keys", "All actions and their keys")
        buttons = QDialogButtonBox(QDialogButtonBox.StandardButton.Close, self)
        buttons.rejected.connect(self.reject)
        layout = QVBoxLayout(self)
        layout.addWidget(self.table)
        layout.addWidget(buttons)
        fit_to_screen(self, *_KEYS_SIZE)
        session.theme_changed.connect(self._fill)
        self._fill()

    def _fill(self) -> None:
        self.table.setHtml(controls_as_html(self._session.theme, self._session.story is not None))


def action_dialog(session: Session, parent: QWidget) -> QInputDialog:
    """Return the dialog in which any action can be typed, with an example of each."""
    dialog = QInputDialog(parent)
    rows = "".join(
        f"<tr><td><b>{syntax.keyword} {syntax.usage}</b>&nbsp;&nbsp;</td>"
        f"<td>{_as_html(syntax.description)}&nbsp;&nbsp;</td>"
        f"<td><i>{escape(syntax.example)}</i></td></tr>"
        for syntax in ACTION_SYNTAX.values()
    )
    dialog.setWindowTitle("Type an action")
    dialog.setLabelText(f"<table>{rows}</table>")
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    dialog.textValueSelected.connect(lambda line: session.request("act_as_typed", line))
    return dialog


def _as_html(text: str) -> str:
    """Return a help text as HTML, with the examples between backticks in italics."""
    return re.sub("`([^`]*)`", r"<i>\1</i>", escape(text))


def question_dialog(session: Session, parent: QWidget) -> QInputDialog:
    """Return the dialog in which any question can be typed, with an example of each kind."""
    dialog = QInputDialog(parent)
    rows = (f"<tr><td><b>{text}</b>&nbsp;&nbsp;</td><td>{asks}</td></tr>" for text, asks in _ASKS)
    dialog.setWindowTitle("Why …")
    dialog.setLabelText(f"<table>{''.join(rows)}</table>")
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    dialog.textValueSelected.connect(lambda line: session.ask(line.strip().removeprefix("why ")))
    return dialog


_ASKS = (
    ("1 table[5]", "why device 1 has this value, or why it shows the annotation with this name"),
    ("message 7", "why message 7 was sent"),
    ("not 7", "why message 7 had no effect"),
    ("not 1 Vote", "why device 1 has not sent a Vote"),
    ("1", "where device 1 is waiting"),
)
