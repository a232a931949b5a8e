"""Helps widgets to be usable with the keyboard alone."""

from __future__ import annotations

import sys
from collections.abc import Collection

from PyQt6.QtCore import QEvent, QRectF, Qt
from PyQt6.QtGui import QKeyEvent, QKeySequence, QPainter
from PyQt6.QtWidgets import QTabBar, QWidget

from emulators.ui.window.widgets.paint_tools import make_pen, shrink_rect

ENTER_KEYS = (Qt.Key.Key_Return, Qt.Key.Key_Enter)
CONTROL_KEY_NAME = "Cmd" if sys.platform == "darwin" else "Ctrl"
"""The name of the key that Qt calls Ctrl, for a sentence about the mouse."""
FOCUS_MARK_WIDTH = 3
_FOCUS_MARK_RADIUS = 6


def format_keys(*keys: str) -> str:
    """Return alternative keys as this platform writes them: on macOS, "Ctrl+O" becomes "⌘O"."""
    native_format = QKeySequence.SequenceFormat.NativeText
    return " or ".join(QKeySequence(key).toString(native_format) for key in keys)


def find_jump_direction(event: QKeyEvent) -> int | None:
    """Return -1 for a key that jumps to the start of a view, and 1 for one that jumps to its end.

    These are Home and End, and Ctrl with Up or Down for a keyboard that lacks them.
    """
    directions = {Qt.Key.Key_Home.value: -1, Qt.Key.Key_End.value: 1}
    if event.modifiers() & Qt.KeyboardModifier.ControlModifier:
        directions |= {Qt.Key.Key_Up.value: -1, Qt.Key.Key_Down.value: 1}
    return directions.get(event.key())


def accepts_tab_focus(widget: QWidget, window: QWidget) -> bool:
    """Return whether the Tab key should stop at a widget while it moves through a window."""
    if isinstance(widget, QTabBar) and widget.count() < 2:
        return False
    has_tab_focus_policy = bool(widget.focusPolicy().value & Qt.FocusPolicy.TabFocus.value)
    return (
        has_tab_focus_policy
        and widget.focusProxy() is None
        and widget.window() is window
        and widget.isVisible()
        and widget.isEnabled()
    )


def claim_keys(event: QEvent | None, keys: Collection[Qt.Key]) -> bool:
    """Keep the window's shortcuts from taking `keys` away from the focused widget.

    Call this from the widget's `event` method. Returns whether the event has been handled.
    """
    if not isinstance(event, QKeyEvent) or event.type() != QEvent.Type.ShortcutOverride:
        return False
    if event.key() not in keys:
        return False
    event.accept()
    return True


def paint_focus_mark(painter: QPainter, widget: QWidget) -> None:
    """Paint the outline that shows that a widget has the keyboard focus."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    painter.setPen(make_pen(widget.palette().highlight().color(), FOCUS_MARK_WIDTH))
    painter.setBrush(Qt.BrushStyle.NoBrush)
    outline = shrink_rect(QRectF(widget.rect()), FOCUS_MARK_WIDTH / 2)
    painter.drawRoundedRect(outline, _FOCUS_MARK_RADIUS, _FOCUS_MARK_RADIUS)


def cycle_selection(numbers: list[int], here: int, step: int) -> int | None:
    """Return the neighbor of the selected number `here` in a list, wrapping around at the ends.

    `step` is 1 for the next number, or -1 for the previous number. If `here` is not in the list,
    return the first or the last number, respectively. Return None for an empty list.
    """
    if not numbers:
        return None
    if here not in numbers:
        return numbers[0] if step >= 0 else numbers[-1]
    next_position = (numbers.index(here) + step) % len(numbers)
    return numbers[next_position]
