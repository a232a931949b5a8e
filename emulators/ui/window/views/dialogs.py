"""The dialogs in which the user types a command or a question, or looks up a key."""

from __future__ import annotations

import re
from collections.abc import Mapping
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

from emulators.execution.runs.stepping.action_syntax import ACTION_SYNTAX
from emulators.ui.window.actions import format_controls_html
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.typed_commands import TypedCommands
from emulators.ui.window.widgets.qt_helpers import describe_widget, fit_to_screen

# The keys of these two tables are HTML-escaped when they are shown. Their values are HTML.
_COMMAND_EXAMPLES = {
    "goto 12": "go to step 12",
    "until round 5": "run until a condition holds",
    "request 1 submit X": "send device 1 a request of its lecture",
    "crash 2 for 0.5": "crash device 2, and restart it after 0.5 virtual seconds",
    "partition 0 1 | 2": "lose all messages between the groups",
    "lose Vote from 0 to 1": "lose all future messages that match; <i>hold</i> keeps them back",
    "change 5 term 3": "set a field of message 5",
    "cue 0 submit 'A'": "make device 0 call one of its methods",
    "help": "list all keys and actions",
}
_QUESTION_EXAMPLES = {
    "1 table[5]": "why device 1 has this value, or why it shows the annotation with this name",
    "message 7": "why message 7 was sent",
    "not 7": "why message 7 had no effect",
    "not 1 Vote": "why device 1 has not sent a Vote",
    "1": "where device 1 is waiting",
}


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
        fit_to_screen(self, width=940, height=640)

        session.theme_changed.connect(self._fill_table)
        self._fill_table()

    def _fill_table(self) -> None:
        is_story = self._session.story is not None
        html = format_controls_html(self._session.theme, is_story)
        if not is_story:  # A story is read-only.
            html += f"<h3>Actions that you can type</h3>{_format_action_table()}"
        self.table.setHtml(html)


def _format_action_table() -> str:
    rows = "".join(
        f"<tr><td><b>{syntax.keyword} {syntax.usage}</b>&nbsp;&nbsp;</td>"
        f"<td>{_format_help_text(syntax.description)}&nbsp;&nbsp;</td>"
        f"<td><i>{escape(syntax.example)}</i></td></tr>"
        for syntax in ACTION_SYNTAX.values()
    )
    return f"<table>{rows}</table>"


def _format_help_text(text: str) -> str:
    return re.sub("`([^`]*)`", r"<i>\1</i>", escape(text))


def create_command_dialog(session: Session, parent: QWidget) -> QInputDialog:
    """Return a dialog that executes a typed command. It shows examples of the most useful ones."""
    keywords = ", ".join(sorted(TypedCommands(session).keywords))
    help_html = f"{_format_examples(_COMMAND_EXAMPLES)}<p>All commands: {keywords}.</p>"
    dialog = _create_input_dialog("Type a command", help_html, parent)
    for label in dialog.findChildren(QLabel):  # The dialog has no other access to its label.
        label.setWordWrap(True)
    dialog.textValueSelected.connect(lambda line: TypedCommands(session).execute(line))
    return dialog


def create_question_dialog(session: Session, parent: QWidget) -> QInputDialog:
    """Return a dialog that asks a typed "why" question. It shows an example of each kind."""

    def ask(line: str) -> None:
        session.ask(line.strip().removeprefix("why "))

    dialog = _create_input_dialog("Why …", _format_examples(_QUESTION_EXAMPLES), parent)
    dialog.textValueSelected.connect(ask)
    return dialog


def _create_input_dialog(title: str, help_html: str, parent: QWidget) -> QInputDialog:
    dialog = QInputDialog(parent)
    dialog.setWindowTitle(title)
    dialog.setLabelText(help_html)
    dialog.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    return dialog


def _format_examples(examples: Mapping[str, str]) -> str:
    rows = "".join(
        f"<tr><td><b>{escape(example)}</b>&nbsp;&nbsp;</td><td>{explanation}</td></tr>"
        for example, explanation in examples.items()
    )
    return f"<table>{rows}</table>"
