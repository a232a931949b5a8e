"""Keeps a switch, such as fast-forward, on only as long as the key that turned it on is down."""

from __future__ import annotations

from typing import NamedTuple

from PyQt6.QtCore import QEvent, QObject
from PyQt6.QtGui import QAction, QKeyEvent
from PyQt6.QtWidgets import QApplication, QWidget


class _Key(NamedTuple):
    symbol: int
    """What the key means, which depends on the layout and on the modifiers."""
    position: int
    """Where the key is on the keyboard, or 0 if the event does not say."""

    @classmethod
    def of(cls, event: QKeyEvent) -> _Key:
        # macOS has no scan codes, so Qt gives 0 or 1. There, the virtual key is a position.
        scan_code = event.nativeScanCode()
        return cls(event.key(), scan_code if scan_code > 1 else event.nativeVirtualKey())

    def is_same_as(self, other: _Key) -> bool:
        if self.position and other.position:
            return self.position == other.position
        return self.symbol == other.symbol


class HeldKey(QObject):
    """Turns a switch off when its key is released, or when the window loses the focus.

    The key cannot be looked up among the switch's shortcuts: with a Russian layout, Qt matches the
    shortcut F, but reports a Cyrillic letter. So it is the last key that was pressed before the
    switch went on.
    """

    def __init__(self, switch: QAction, window: QWidget) -> None:
        super().__init__(window)
        self._switch = switch
        self._window = window
        self._key: _Key | None = None
        window.installEventFilter(self)
        switch.toggled.connect(self._on_toggled)

    def _on_toggled(self, on: bool) -> None:
        """Watch all windows while the switch is on, because an open menu would get the release."""
        application = QApplication.instance()
        assert application is not None
        if on:
            application.installEventFilter(self)
        else:
            application.removeEventFilter(self)

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Follow the keys and the focus, without consuming any event."""
        if event is None:
            return False
        if event.type() == QEvent.Type.WindowDeactivate and watched is self._window:
            self._release()
        elif isinstance(event, QKeyEvent) and not event.isAutoRepeat():
            key = _Key.of(event)
            # A shortcut consumes the press of its key, but this event comes before it.
            if event.type() == QEvent.Type.ShortcutOverride and not self._switch.isChecked():
                self._key = key
            elif event.type() == QEvent.Type.KeyRelease and self._key and key.is_same_as(self._key):
                self._release()
        return False

    def _release(self) -> None:
        self._key = None
        self._switch.setChecked(False)
