"""Moves the keyboard focus through the main window, marks it, and talks to screen readers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from PyQt6 import sip
from PyQt6.QtCore import QEvent, QObject, QPoint, QRect, Qt
from PyQt6.QtGui import QPainter, QPaintEvent, QRegion
from PyQt6.QtWidgets import QApplication, QLayout, QLineEdit, QTabBar, QWidget

from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.keyboard import (
    FOCUS_MARK_WIDTH,
    accepts_tab_focus,
    paint_focus_mark,
)
from emulators.ui.window.widgets.qt_helpers import signal

_GEOMETRY_EVENTS = (QEvent.Type.Move, QEvent.Type.Resize)


class FocusRing(QWidget):
    """An overlay that draws a ring around the widget that has the keyboard focus."""

    def __init__(self, window: QWidget) -> None:
        super().__init__(window)
        self.target: QWidget | None = None
        self._watched_widgets: list[QWidget] = []
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.hide()

    def surround(self, target: QWidget | None) -> None:
        """Draw the ring around a widget, or hide it if `target` is None."""
        for widget in self._watched_widgets:
            widget.removeEventFilter(self)
        self.target = target
        # The target also changes its position in the window when one of its ancestors moves.
        self._watched_widgets = []
        ancestor = target
        while ancestor is not None:
            ancestor.installEventFilter(self)
            self._watched_widgets.append(ancestor)
            ancestor = ancestor.parentWidget()
        self._move_to_target()
        self.setVisible(target is not None)

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Move the ring along with its target when the layout changes."""
        if event is not None and event.type() in _GEOMETRY_EVENTS:
            self._move_to_target()
        return False

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the ring."""
        with QPainter(self) as painter:
            paint_focus_mark(painter, self)

    def _move_to_target(self) -> None:
        if self.target is None:
            return
        width = FOCUS_MARK_WIDTH
        top_left = self.target.mapTo(self.parentWidget(), QPoint())
        target_area = QRect(top_left, self.target.size())
        self.setGeometry(target_area.adjusted(-width, -width, width, width))
        # Cut out the middle, so that repainting the target does not repaint the ring as well.
        hole = self.rect().adjusted(2 * width, 2 * width, -2 * width, -2 * width)
        self.setMask(QRegion(self.rect()).subtracted(QRegion(hole)))
        self.raise_()


class KeyboardFocus(QObject):
    """Moves the focus through the `regions` of a window, in their order.

    `default_widget` gets the focus whenever no other widget should have it. The focus ring appears
    only once the keyboard has moved the focus, so a class that watches somebody use the mouse never
    sees it.
    """

    button_focused = signal(bool)
    """Emitted whenever the focus moves, with whether it is now on a button."""

    def __init__(
        self, window: QWidget, regions: Sequence[QWidget], default_widget: QWidget
    ) -> None:
        super().__init__(window)
        self._window = window
        self._regions = regions
        self._default_widget = default_widget
        self._shows_ring = False
        # The widget that `announce` has renamed, with its accessible names before and after.
        self._announcing_widget: QWidget | None = None
        self._original_name = ""
        self._announced_name = ""
        self.ring = FocusRing(window)
        application = QApplication.instance()
        assert isinstance(application, QApplication)
        application.focusChanged.connect(self._on_focus_changed)

    def list_controls(self) -> list[QWidget]:
        """Return the widgets that can take the focus now, in reading order."""
        controls: list[QWidget] = []
        for region in self._regions:
            for widget in _iterate_in_layout_order(region):
                if accepts_tab_focus(widget, self._window) and widget not in controls:
                    controls.append(widget)
        return controls

    def move(self, *, forward: bool, by_pane: bool) -> None:
        """Give the focus to the next or the previous control, wrapping around at the ends.

        With `by_pane`, a whole row of buttons counts as one control.
        """
        controls = self.list_controls()
        candidates = controls if forward else list(reversed(controls))
        focused_widget = self._window.focusWidget()
        if focused_widget in candidates:
            next_index = candidates.index(focused_widget) + 1
            candidates = candidates[next_index:] + candidates[:next_index]
        if by_pane:
            first_buttons = _find_first_button_of_each_row(controls)
            candidates = [
                control
                for control in candidates
                if not isinstance(control, FlatButton) or control in first_buttons
            ]
        reason = Qt.FocusReason.TabFocusReason if forward else Qt.FocusReason.BacktabFocusReason
        candidates[0].setFocus(reason)
        self.show_ring()

    def show_ring(self) -> None:
        """Show the focus ring until the mouse moves the focus or `reset_focus` is called."""
        self._shows_ring = True
        self._update_ring()

    def reset_focus(self) -> None:
        """Return the focus to the default widget, and hide the focus ring."""
        self._shows_ring = False
        self._default_widget.setFocus()
        self._update_ring()

    def announce(self, text: str) -> None:
        """Let a screen reader say a text.

        PyQt cannot send Qt's announcement event. Screen readers do say the new name of the
        control with the focus, so the text is added to that name until the focus moves on.
        """
        widget = self._window.focusWidget()
        if widget is None or isinstance(widget, QLineEdit):
            return
        has_announcement = (
            widget is self._announcing_widget and widget.accessibleName() == self._announced_name
        )
        if not has_announcement:
            self._remove_announcement()
            self._announcing_widget = widget
            self._original_name = widget.accessibleName()
        self._announced_name = f"{text}. {self._original_name}"
        widget.setAccessibleName(self._announced_name)

    def _remove_announcement(self) -> None:
        """Restore the accessible name that `announce` changed, unless it has changed again."""
        widget = self._announcing_widget
        self._announcing_widget = None
        if widget is not None and widget.accessibleName() == self._announced_name:
            widget.setAccessibleName(self._original_name)

    def _on_focus_changed(self, old_focus: QWidget | None, new_focus: QWidget | None) -> None:
        """Move the ring along with the focus, and do not let the focus get lost."""
        if sip.isdeleted(self._window):  # a window gives up the focus while it is destroyed
            return
        if not self._window.isVisible() or not self._window.isActiveWindow():
            return
        if new_focus is not None and new_focus.window() is not self._window:
            return
        self._remove_announcement()
        # Qt passes the focus on when a widget is hidden or disabled. A button that got it that way
        # would look selected, although nobody has chosen it.
        was_passed_on = old_focus is not None and not (
            old_focus.isVisible() and old_focus.isEnabled()
        )
        if new_focus is None or (was_passed_on and isinstance(new_focus, FlatButton)):
            self._default_widget.setFocus()
            return
        if QApplication.mouseButtons() != Qt.MouseButton.NoButton:
            self._shows_ring = False
        self._update_ring()

    def _update_ring(self) -> None:
        widget = self._window.focusWidget()
        is_button = isinstance(widget, FlatButton)
        if self._shows_ring and not is_button:  # a button paints its own ring
            self.ring.surround(widget)
        else:
            self.ring.surround(None)
        self.button_focused.emit(is_button)


def _iterate_in_layout_order(widget: QWidget) -> Iterator[QWidget]:
    """Yield a widget and all its descendants, in the order of their layouts."""
    yield widget
    children = widget.findChildren(QWidget, options=Qt.FindChildOption.FindDirectChildrenOnly)
    tab_bars = [child for child in children if isinstance(child, QTabBar)]
    # Children that no layout manages come last. Among them, a tab bar is read before its pages.
    ordered_children = [*_iterate_layout_widgets(widget.layout()), *tab_bars, *children]
    for child in dict.fromkeys(ordered_children):  # only the first occurrence counts
        yield from _iterate_in_layout_order(child)


def _iterate_layout_widgets(layout: QLayout | None) -> Iterator[QWidget]:
    """Yield the widgets of a layout and of the layouts nested in it."""
    if layout is None:
        return
    for index in range(layout.count()):
        item = layout.itemAt(index)
        if item is None:
            continue
        widget = item.widget()
        if widget is not None:
            yield widget
        yield from _iterate_layout_widgets(item.layout())


def _find_first_button_of_each_row(controls: Sequence[QWidget]) -> list[QWidget]:
    """Return the first button of each row. Buttons with the same parent form a row."""
    first_buttons: dict[QWidget | None, QWidget] = {}
    for control in controls:
        if isinstance(control, FlatButton):
            first_buttons.setdefault(control.parentWidget(), control)
    return list(first_buttons.values())
