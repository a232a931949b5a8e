"""Interprets keys and the mouse wheel, so that they mean the same in every view."""

from __future__ import annotations

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QInputEvent, QWheelEvent

HORIZONTAL_DIRECTIONS = {Qt.Key.Key_Left.value: -1, Qt.Key.Key_Right.value: 1}
VERTICAL_DIRECTIONS = {Qt.Key.Key_Up.value: -1, Qt.Key.Key_Down.value: 1}
KEY_ZOOM_FACTORS = {
    Qt.Key.Key_Plus.value: 1.25,
    Qt.Key.Key_Equal.value: 1.25,  # On many keyboards, this is + without Shift.
    Qt.Key.Key_Minus.value: 0.8,
}
_ZOOM_PER_WHEEL_UNIT = 1.0015
"""A notch of a common mouse wheel is 120 units, and so zooms by about a fifth."""


def is_shift_held(event: QInputEvent) -> bool:
    """Return whether Shift was down during an event."""
    return bool(event.modifiers() & Qt.KeyboardModifier.ShiftModifier)


def is_control_held(event: QInputEvent) -> bool:
    """Return whether Control, or Command on macOS, was down during an event."""
    return bool(event.modifiers() & Qt.KeyboardModifier.ControlModifier)


def compute_wheel_zoom(event: QWheelEvent) -> float:
    """Return the factor by which a turn of the mouse wheel zooms."""
    return _ZOOM_PER_WHEEL_UNIT ** event.angleDelta().y()
