"""Small conveniences for Qt's signals, events, windows and menus."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from PyQt6.QtCore import QEvent, QObject, QPoint, QSize, Qt, QTimer, pyqtSignal
from PyQt6.QtGui import QGuiApplication
from PyQt6.QtWidgets import QMenu, QWidget

_WINDOW_FRAME_SIZE = QSize(16, 48)
"""An estimate for a window's border and title bar, which cannot be measured before it is shown."""
_TEXT_LAYOUT_EVENTS = (QEvent.Type.Resize, QEvent.Type.FontChange, QEvent.Type.Show)

signal = partial(pyqtSignal, arguments=())
"""``pyqtSignal`` without argument names, which the type stubs of PyQt 6.12 would require."""


def create_delayed_call(parent: QObject, callback: Callable[[], object]) -> QTimer:
    """Return a timer that calls `callback` once after it is started, with no delay by default."""
    timer = QTimer(parent)
    timer.setSingleShot(True)
    timer.timeout.connect(callback)
    return timer


def describe_widget(widget: QWidget, name: str, description: str) -> None:
    """Set the name and the description that screen readers announce for a widget."""
    widget.setAccessibleName(name)
    widget.setAccessibleDescription(description)


def affects_text_layout(event: QEvent | None) -> bool:
    """Return whether a widget has to lay out its text again after this event."""
    return event is not None and event.type() in _TEXT_LAYOUT_EVENTS


def fit_to_screen(window: QWidget, width: int, height: int) -> None:
    """Resize a window to the given size, or to as much of it as fits on its screen."""
    screen = window.screen()
    if screen is not None and QGuiApplication.platformName() != "offscreen":
        max_size = screen.availableGeometry().size() - _WINDOW_FRAME_SIZE
        width = min(width, max_size.width())
        height = min(height, max_size.height())
    window.resize(width, height)


def open_menu(menu: QMenu, place: QPoint) -> None:
    """Pop up a menu at the screen position `place`, unless it is empty, and delete it after use."""
    menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    if menu.isEmpty():
        menu.deleteLater()
    else:
        menu.popup(place)
