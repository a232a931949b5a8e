"""The Qt actions of a window, which its menus, buttons and keys share.

They are made from `action_table`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from html import escape

from PyQt6.QtCore import QObject
from PyQt6.QtGui import QAction, QKeySequence, QShortcut

from emulators.window.action_table import ACTIONS, ActionEntry
from emulators.window.widgets.basic import signal
from emulators.window.widgets.theme import Theme, as_tooltip


class Actions(QObject):
    """Creates the actions of one window, and disables those that would be refused.

    `call` carries out an action, and gets the new state of a switch.
    """

    refused_key_pressed = signal(object)
    """Brings the entry of a disabled action whose key was pressed."""

    def __init__(
        self, call: Callable[[ActionEntry, bool], None], parent: QObject, is_story: bool = False
    ) -> None:
        super().__init__(parent)
        self._call = call
        self._entries = {entry.id: entry for entry in ACTIONS}
        self._actions = {entry.id: self._create_action(entry) for entry in ACTIONS}
        self._refusals = dict.fromkeys(self._entries, "")
        # Qt ignores the keys of a disabled action, so a shortcut takes them over meanwhile.
        self._refused_keys: dict[str, QShortcut] = {}
        self._mirrored_id = ""
        for entry, action in self:
            action.setVisible(entry.is_offered(is_story))

    def __getitem__(self, name: str) -> QAction:
        return self._actions[name]

    def __iter__(self) -> Iterator[tuple[ActionEntry, QAction]]:
        return ((entry, self._actions[entry.id]) for entry in ACTIONS)

    def refusal(self, name: str) -> str:
        """Return why an action is disabled, or an empty text."""
        return self._refusals[name]

    def set_refusal(self, name: str, reason: str) -> None:
        """Disable an action for a reason. An empty reason enables it."""
        entry = self._entries[name]
        action = self._actions[name]
        if reason == self._refusals[name] or not action.isVisible():
            return
        self._refusals[name] = reason
        action.setToolTip(as_tooltip(reason) or _tooltip(entry))
        action.setEnabled(not reason)
        if name not in self._refused_keys:
            shortcut = self._refused_keys[name] = QShortcut(self.parent())
            shortcut.setKeys(action.shortcuts())
            shortcut.setAutoRepeat(entry.repeats)
            shortcut.activated.connect(partial(self.refused_key_pressed.emit, entry))
        self._refused_keys[name].setEnabled(bool(reason))

    def mirror(self, name: str, on: bool) -> None:
        """Let a switch show a state that has come about otherwise, without calling its method."""
        self._mirrored_id = name
        self._actions[name].setChecked(on)
        self._mirrored_id = ""

    def _create_action(self, entry: ActionEntry) -> QAction:
        action = QAction(entry.text, self)
        action.setObjectName(entry.id)
        action.setShortcuts(_key_sequences(entry))
        action.setAutoRepeat(entry.repeats)
        action.setToolTip(_tooltip(entry))
        action.setCheckable(entry.checked)
        action.setChecked(entry.begins_on)
        if entry.checked:
            action.toggled.connect(partial(self._on_toggled, entry))
        else:
            action.triggered.connect(lambda: self._call(entry, True))
        return action

    def _on_toggled(self, entry: ActionEntry, on: bool) -> None:
        if entry.id != self._mirrored_id:
            self._call(entry, on)


def _key_sequences(entry: ActionEntry) -> list[QKeySequence]:
    """Return the keys of an action. A menu shows the first of them."""
    keys = [QKeySequence(key) for key in entry.keys]
    if entry.id == "redo":  # the only standard key on which the platforms disagree
        standard = QKeySequence(QKeySequence.StandardKey.Redo)
        keys.sort(key=lambda key: key != standard)
    return keys


def _tooltip(entry: ActionEntry) -> str:
    return as_tooltip(f"{entry.tip}\n{format_shortcut(entry)}")


def format_shortcut(entry: ActionEntry) -> str:
    """Return the keys of an action as this platform writes them."""
    native = QKeySequence.SequenceFormat.NativeText
    text = " or ".join(QKeySequence(key).toString(native) for key in entry.keys)
    return f"{text} (hold)" if entry.holds else text


def format_controls_html(theme: Theme, is_story: bool = False) -> str:
    """Return a table of all actions and their keys."""
    rows = "".join(
        f"<tr><td width='16%'><b>{escape(format_shortcut(entry))}</b></td>"
        f"<td width='24%'>{escape(entry.text)}</td>"
        f"<td style='color:{theme.muted}'>{escape(entry.tip)}</td></tr>"
        for entry in ACTIONS
        if entry.is_offered(is_story)
    )
    return f"<table width='100%' cellspacing='0' cellpadding='4'>{rows}</table>"
