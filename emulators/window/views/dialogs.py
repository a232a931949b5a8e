"""Dialogs of the window: to type an action or a question, and to look up a key."""

from __future__ import annotations

import re
from html import escape

from PyQt6.QtCore import Qt
from PyQt6.QtWidgets import (
    QDialog,
    QDialogButtonBox,
    QInputDialog,
    QLabel,
    QTextBrowser,
    QVBoxLayout,
    QWidget,
)

from emulators.runs.stepping.action_syntax import ACTION_SYNTAX
from emulators.window.actions import format_controls_html
from emulators.window.model.session import Session
from emulators.window.model.typed_commands import TypedCommands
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
        is_story = self._session.story is not None
        html = format_controls_html(self._session.theme, is_story)
        if not is_story:
            html += f"<h3>Actions that you can type</h3>{commands_as_html()}"
        self.table.setHtml(html)


def create_command_dialog(session: Session, parent: QWidget) -> QInputDialog:
    """Return the dialog in which any command can be typed, with the most useful ones listed."""
    dialog = QInputDialog(parent)
    rows = "".join(
        f"<tr><td><b>{escape(example)}</b>&nbsp;&nbsp;</td><td>{effect}</td></tr>"
        for example, effect in _COMMAND_EXAMPLES
    )
    all_words = f"<p>All commands: {', '.join(sorted(TypedCommands(session).keywords))}.</p>"
    dialog.setWindowTitle("Type a command")
    dialog.setLabelText(f"<table>{rows}</table>{all_words}")
    for label in dialog.findChildren(QLabel):
        label.setWordWrap(True)
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    dialog.textValueSelected.connect(lambda line: TypedCommands(session).execute(line))
    return dialog


_COMMAND_EXAMPLES = (
    ("goto 12", "go to step 12"),
    ("until round 5", "run until a condition holds"),
    ("request 1 submit X", "send device 1 a request of its lecture"),
    ("crash 2 for 0.5", "crash device 2, and restart it after 0.5 virtual seconds"),
    ("partition 0 1 | 2", "lose all messages between the groups"),
    ("lose Vote from 0 to 1", "lose all future messages that match; <i>hold</i> keeps them back"),
    ("change 5 term 3", "set a field of message 5"),
    ("cue 0 submit 'A'", "make device 0 call one of its methods"),
    ("help", "list all keys and actions"),
)


def commands_as_html() -> str:
    """Return a table of all actions that can be typed, with an example of each."""
    rows = "".join(
        f"<tr><td><b>{syntax.keyword} {syntax.usage}</b>&nbsp;&nbsp;</td>"
        f"<td>{_as_html(syntax.description)}&nbsp;&nbsp;</td>"
        f"<td><i>{escape(syntax.example)}</i></td></tr>"
        for syntax in ACTION_SYNTAX.values()
    )
    return f"<table>{rows}</table>"


def _as_html(text: str) -> str:
    """Return a help text as HTML, with the examples between backticks in italics."""
    return re.sub("`([^`]*)`", r"<i>\1</i>", escape(text))


def create_question_dialog(session: Session, parent: QWidget) -> QInputDialog:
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
