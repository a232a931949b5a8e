"""Creates the Qt actions that a window's menus, buttons and keys share, from `action_table`."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from html import escape

from PyQt6.QtCore import QObject
from PyQt6.QtGui import QAction, QKeySequence, QShortcut

from emulators.ui.window.action_table import ACTIONS, ActionEntry
from emulators.ui.window.widgets.keyboard import format_keys
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.theme import Theme


class Actions(QObject):
    """The actions of one window, indexed by their ids.

    `call` carries out an action. It receives the action's entry and the new state of a switch,
    which is always True for other actions.
    """

    refused_key_pressed = signal(object)
    """Emitted with the entry of a disabled action when its key is pressed."""

    def __init__(
        self, call: Callable[[ActionEntry, bool], None], parent: QObject, is_story: bool = False
    ) -> None:
        super().__init__(parent)
        self._call = call
        self._entries = {entry.id: entry for entry in ACTIONS}
        self._actions = {entry.id: self._create_action(entry) for entry in ACTIONS}
        self._refusals = dict.fromkeys(self._entries, "")
        self._refusal_shortcuts: dict[str, QShortcut] = {}
        self._id_being_mirrored = ""
        for entry, action in self:
            action.setVisible(entry.is_offered(is_story))

    def __getitem__(self, name: str) -> QAction:
        return self._actions[name]

    def __iter__(self) -> Iterator[tuple[ActionEntry, QAction]]:
        for entry in ACTIONS:
            yield entry, self._actions[entry.id]

    def describe_keys(self, name: str) -> str:
        """Return the keys of an action as this platform writes them."""
        return format_shortcut(self._entries[name])

    def get_refusal(self, name: str) -> str:
        """Return why an action is disabled, or an empty string if it is enabled."""
        return self._refusals[name]

    def set_refusal(self, name: str, reason: str) -> None:
        """Disable an action and show the reason as its tooltip. An empty reason enables it."""
        entry = self._entries[name]
        action = self._actions[name]
        if reason == self._refusals[name] or not action.isVisible():
            return
        self._refusals[name] = reason
        is_refused = bool(reason)
        action.setToolTip(to_tooltip_html(reason) if is_refused else _format_tooltip(entry))
        action.setEnabled(not is_refused)
        if name not in self._refusal_shortcuts:
            # Qt ignores the keys of an action while it is disabled.
            shortcut = QShortcut(self.parent())
            shortcut.setKeys(action.shortcuts())
            shortcut.setAutoRepeat(entry.repeats)
            shortcut.activated.connect(partial(self.refused_key_pressed.emit, entry))
            self._refusal_shortcuts[name] = shortcut
        self._refusal_shortcuts[name].setEnabled(is_refused)

    def mirror(self, name: str, on: bool) -> None:
        """Check or uncheck a switch to reflect a change made elsewhere, without carrying it out."""
        self._id_being_mirrored = name
        self._actions[name].setChecked(on)
        self._id_being_mirrored = ""

    def _create_action(self, entry: ActionEntry) -> QAction:
        action = QAction(entry.text, self)
        action.setObjectName(entry.id)
        action.setShortcuts(_list_key_sequences(entry))
        action.setAutoRepeat(entry.repeats)
        action.setToolTip(_format_tooltip(entry))
        action.setCheckable(entry.is_switch)
        action.setChecked(entry.begins_on)
        if entry.is_switch:
            action.toggled.connect(partial(self._on_toggled, entry))
        else:
            action.triggered.connect(lambda: self._call(entry, True))
        return action

    def _on_toggled(self, entry: ActionEntry, on: bool) -> None:
        """Carry out a switch that was toggled, unless `mirror` has toggled it."""
        if entry.id != self._id_being_mirrored:
            self._call(entry, on)


def _list_key_sequences(entry: ActionEntry) -> list[QKeySequence]:
    """Return the keys of an action, beginning with the one that its menu item should show."""
    keys = [QKeySequence(key) for key in entry.keys]
    if entry.id == "redo":  # the only standard key on which the platforms disagree
        standard_key = QKeySequence(QKeySequence.StandardKey.Redo)
        if standard_key in keys:
            keys.remove(standard_key)
            keys.insert(0, standard_key)
    return keys


def _format_tooltip(entry: ActionEntry) -> str:
    return to_tooltip_html(f"{entry.tip}\n{format_shortcut(entry)}")


def format_shortcut(entry: ActionEntry) -> str:
    """Return the keys of an action as this platform writes them."""
    text = format_keys(*entry.keys)
    return f"{text} (hold)" if entry.needs_key_held else text


def format_controls_html(theme: Theme, is_story: bool = False) -> str:
    """Return an HTML table of all the actions that a window offers, with their keys."""
    rows = "".join(
        f"<tr><td width='16%'><b>{escape(format_shortcut(entry))}</b></td>"
        f"<td width='24%'>{escape(entry.text)}</td>"
        f"<td style='color:{theme.muted}'>{escape(entry.tip)}</td></tr>"
        for entry in ACTIONS
        if entry.is_offered(is_story)
    )
    return f"<table width='100%' cellspacing='0' cellpadding='4'>{rows}</table>"
