"""Moves the keyboard focus through a window, shows where it is, and speaks through it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from PyQt6 import sip
from PyQt6.QtCore import QEvent, QObject, QPoint, QRect, Qt
from PyQt6.QtGui import QPainter, QPaintEvent, QRegion
from PyQt6.QtWidgets import QApplication, QLayout, QLineEdit, QTabBar, QWidget

from emulators.window.widgets.basic import FOCUS_MARK_WIDTH, FlatButton, paint_focus_mark, signal

_MOVES = (QEvent.Type.Move, QEvent.Type.Resize)


class FocusRing(QWidget):
    """Marks any widget of a window as the one with the focus, by floating over its edge."""

    def __init__(self, window: QWidget) -> None:
        super().__init__(window)
        self.target: QWidget | None = None
        self._watched: list[QWidget] = []
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.hide()

    def surround(self, target: QWidget | None) -> None:
        """Mark a widget, or none."""
        for widget in self._watched:
            widget.removeEventFilter(self)
        self.target = target
        self._watched = list(_with_ancestors(target))
        for widget in self._watched:
            widget.installEventFilter(self)
        self._follow()
        self.setVisible(target is not None)

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Follow the marked widget when the layout changes."""
        if event is not None and event.type() in _MOVES:
            self._follow()
        return False

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the ring."""
        with QPainter(self) as painter:
            paint_focus_mark(painter, self)

    def _follow(self) -> None:
        if self.target is None:
            return
        width = FOCUS_MARK_WIDTH
        area = QRect(self.target.mapTo(self.parentWidget(), QPoint()), self.target.size())
        self.setGeometry(area.adjusted(-width, -width, width, width))
        # With a hole, the ring is not painted again whenever the widget within it is.
        hole = self.rect().adjusted(2 * width, 2 * width, -2 * width, -2 * width)
        self.setMask(QRegion(self.rect()).subtracted(QRegion(hole)))
        self.raise_()


class KeyboardFocus(QObject):
    """Moves the focus through the `regions` of a window, in their order.

    The focus rests on `home`. It is marked once the keyboard has moved it, so that a class which
    watches somebody use the mouse does not see a ring around the picture.
    """

    button_focused = signal(bool)
    """Tells whether the focus is on a button, whenever it moves."""

    def __init__(self, window: QWidget, regions: Sequence[QWidget], home: QWidget) -> None:
        super().__init__(window)
        self._window = window
        self._regions = regions
        self._home = home
        self._is_marked = False
        self._speaker: QWidget | None = None
        self._speaker_name = ""
        self._spoken_name = ""
        self.ring = FocusRing(window)
        application = QApplication.instance()
        assert isinstance(application, QApplication)
        application.focusChanged.connect(self._on_focus_changed)

    def controls(self) -> list[QWidget]:
        """Return all that can have the focus now, in the order in which it is read."""
        widgets = (widget for region in self._regions for widget in _in_layout_order(region))
        return list(dict.fromkeys(filter(self._takes_focus, widgets)))

    def move(self, forwards: bool, by_pane: bool) -> None:
        """Give the focus to the next or previous control. `by_pane`, a row of buttons is one."""
        controls = self.controls()
        focus = self._window.focusWidget()
        position = controls.index(focus) if focus in controls else -1
        order = controls[position + 1 :] + controls[: position + 1]
        if not forwards:
            position = max(position, 0)
            order = (controls[position:] + controls[:position])[::-1]
        if by_pane:
            first_buttons = _first_button_of_each_row(controls)
            order = [
                control
                for control in order
                if not isinstance(control, FlatButton) or control in first_buttons
            ]
        reason = Qt.FocusReason.TabFocusReason if forwards else Qt.FocusReason.BacktabFocusReason
        order[0].setFocus(reason)
        self.show_mark()

    def show_mark(self) -> None:
        """Mark the focus from now on, until the mouse moves it or it goes home."""
        self._is_marked = True
        self._update_mark()

    def go_home(self) -> None:
        """Give the focus back to where it rests, without a mark."""
        self._is_marked = False
        self._home.setFocus()
        self._update_mark()

    def announce(self, text: str) -> None:
        """Let a screen reader say a text.

        PyQt cannot send Qt's announcement event. Screen readers do say the new name of the
        control with the focus, so the text is added to that name until the focus moves on.
        """
        focus = self._window.focusWidget()
        if focus is None or isinstance(focus, QLineEdit):
            return
        if focus is not self._speaker or focus.accessibleName() != self._spoken_name:
            self._restore_name()
            self._speaker = focus
            self._speaker_name = focus.accessibleName()
        self._spoken_name = f"{text}. {self._speaker_name}"
        focus.setAccessibleName(self._spoken_name)

    def _restore_name(self) -> None:
        speaker, self._speaker = self._speaker, None
        if speaker is not None and speaker.accessibleName() == self._spoken_name:
            speaker.setAccessibleName(self._speaker_name)

    def _on_focus_changed(self, old: QWidget | None, new: QWidget | None) -> None:
        if sip.isdeleted(self._window):  # it gives up the focus while it is destroyed
            return
        if not self._window.isVisible() or not self._window.isActiveWindow():
            return
        if new is not None and new.window() is not self._window:
            return
        self._restore_name()
        # Qt passes the focus on when a widget is hidden or disabled. A button that got it that way
        # would be marked, although nobody has chosen it.
        has_slipped = old is not None and not (old.isVisible() and old.isEnabled())
        if new is None or (has_slipped and isinstance(new, FlatButton)):
            self._home.setFocus()
            return
        if QApplication.mouseButtons() != Qt.MouseButton.NoButton:
            self._is_marked = False
        self._update_mark()

    def _update_mark(self) -> None:
        focus = self._window.focusWidget()
        is_button = isinstance(focus, FlatButton)  # which paints its own mark
        self.ring.surround(focus if self._is_marked and not is_button else None)
        self.button_focused.emit(is_button)

    def _takes_focus(self, widget: QWidget) -> bool:
        if isinstance(widget, QTabBar) and widget.count() < 2:
            return False
        return (
            bool(widget.focusPolicy().value & Qt.FocusPolicy.TabFocus.value)
            and widget.focusProxy() is None
            and widget.window() is self._window
            and widget.isVisible()
            and widget.isEnabled()
        )


def _in_layout_order(widget: QWidget) -> Iterator[QWidget]:
    """Yield a widget and all within it, in the order of their layouts."""
    yield widget
    children = widget.findChildren(QWidget, options=Qt.FindChildOption.FindDirectChildrenOnly)
    # Tabs have no layout, and are read before their page.
    children.sort(key=lambda child: not isinstance(child, QTabBar))
    for child in dict.fromkeys([*_widgets_of(widget.layout()), *children]):
        yield from _in_layout_order(child)


def _widgets_of(layout: QLayout | None) -> Iterator[QWidget]:
    if layout is None:
        return
    for item in filter(None, map(layout.itemAt, range(layout.count()))):
        if (widget := item.widget()) is not None:
            yield widget
        yield from _widgets_of(item.layout())


def _first_button_of_each_row(controls: Sequence[QWidget]) -> list[QWidget]:
    first_buttons: dict[QWidget | None, QWidget] = {}
    for control in controls:
        if isinstance(control, FlatButton):
            first_buttons.setdefault(control.parentWidget(), control)
    return list(first_buttons.values())


def _with_ancestors(widget: QWidget | None) -> Iterator[QWidget]:
    while widget is not None:
        yield widget
        widget = widget.parentWidget()
