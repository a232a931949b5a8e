"""Plays a scene of docs/lectures/scenes.md in the window that its command opens.

The player asks the window where things are, and leaves the clicking and typing to a `Hand`. The
tests use one that sends Qt events, and scene_screenshots.py one that moves the real pointer.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Protocol
from unittest import mock

from PyQt6.QtCore import QCoreApplication, QEventLoop, QPoint, Qt, QTimer
from PyQt6.QtWidgets import QApplication, QMenu, QWidget

from docs.tools.scene_page import (
    Annotation,
    Choose,
    Cue,
    CutOff,
    Headline,
    KeyMoment,
    Press,
    RunUntil,
    TypeAction,
)
from emulators.__main__ import main as run_command
from emulators.support.base.device_names import device_name
from emulators.ui.window.main_window import MainWindow
from emulators.views.visualization.annotations import describe_annotation_value
from emulators.views.visualization.description import Mark, Step
from emulators.views.visualization.sentences import to_plain_text

_TIMEOUT_MS = 30_000


class SceneError(Exception):
    """The window does not do or show what the scene says."""


class Hand(Protocol):
    """Operates the mouse and keyboard. Each method returns once the window has the input."""

    def click(self, widget: QWidget, position: QPoint, button: Qt.MouseButton) -> None:
        """Click at a position in a widget."""

    def press(self, key: str) -> None:
        """Press a key that is named as in the manual, such as ``Ctrl+T``."""

    def type(self, text: str) -> None:
        """Type a text."""


def use_window(arguments: Sequence[str], use: Callable[[MainWindow], None]) -> None:
    """Run a command in this process, and call `use` with the window that it opens."""
    errors: list[Exception] = []
    failures: list[str] = []

    def use_instead_of_event_loop(*_: object) -> int:
        # The command line would report an exception as a bug of its own, so it is raised later.
        try:
            widgets = QApplication.topLevelWidgets()
            window = next(widget for widget in widgets if isinstance(widget, MainWindow))
            use(window)
            if (snapshot := window.session.snapshot) is not None:
                failures.extend(snapshot.failures)
        except Exception as error:
            errors.append(error)
        return 0

    with mock.patch.object(QApplication, "exec", side_effect=use_instead_of_event_loop) as loop:
        status = run_command(list(arguments))
    if errors:
        raise errors[0]
    # Many a scene shows a violated property, which has status 1.
    if failures or status not in (0, 1) or not loop.called:
        raise SceneError(f"the command opens no window, or its run fails (status {status})")


class ScenePlayer:
    """Carries out the cues of a scene in a window. Raises `SceneError` where one does not fit."""

    def __init__(self, window: MainWindow, hand: Hand) -> None:
        self._window = window
        self._session = window.session
        self._hand = hand
        self._problems: list[str] = []
        self._session.failed.connect(self._problems.append)
        self._session.refused.connect(self._problems.append)
        self._wait_for_run()

    def play(self, cue: Cue) -> None:
        """Do what a cue says, or check that the window shows it."""
        match cue:
            case Choose(item, device):
                self._choose(item, device)
            case Press(key, times):
                for _ in range(times):
                    self._press(key)
            case RunUntil(condition, times):
                for _ in range(times):
                    self._fill_in("U", condition)
            case TypeAction(action):
                self._fill_in("Ctrl+T", action)
            case CutOff(devices):
                self._fill_in("P", devices)
            case Headline(text):
                self._check_headline(text)
            case Annotation(name, values):
                self._check_annotation(name, values)
            case KeyMoment(sentence):
                self._check_key_moment(sentence)
        if self._problems:
            raise SceneError(f"{cue} fails: {self._problems[0]}")

    # -- acting

    def _choose(self, item: str, name: str) -> None:
        """Right-click the device called `name`, and click an item of its menu."""
        network = self._window.network
        assert network.picture is not None
        x, y = network.picture.centers[self._find_device_index(name)]
        center = QPoint(round(network.em * x), round(network.em * y))
        self._hand.click(network, center, Qt.MouseButton.RightButton)

        menu = QApplication.activePopupWidget()
        if not isinstance(menu, QMenu):
            raise SceneError(f"a right click on {name} opens no menu")
        actions = {action.text(): action for action in menu.actions() if action.isEnabled()}
        if item not in actions:
            menu.close()
            raise SceneError(f"{name} does not offer {item!r}, only {list(actions)}")
        position = menu.actionGeometry(actions[item]).center()
        self._hand.click(menu, position, Qt.MouseButton.LeftButton)
        self._wait_for_run()

    def _find_device_index(self, name: str) -> int:
        names = [device_name(view.index, self._session.names) for view in self._step.devices]
        if name not in names:
            raise SceneError(f"no device is called {name!r}; there are {names}")
        return names.index(name)

    def _press(self, key: str) -> None:
        self._hand.press(key)
        self._wait_for_run()

    def _fill_in(self, key: str, text: str) -> None:
        """Open a field with a key, replace its text, and confirm."""
        self._press(key)
        self._hand.press("Ctrl+A")
        self._hand.type(text)
        self._press("Enter")

    def _wait_for_run(self) -> None:
        """Wait until the run has handled all requests, and give the window the keyboard focus."""
        loop = QEventLoop()
        timeout = QTimer()
        timeout.setSingleShot(True)
        timeout.timeout.connect(loop.quit)
        timeout.start(_TIMEOUT_MS)
        self._session.busy.connect(loop.quit)
        QCoreApplication.processEvents()
        while self._session.is_busy and timeout.isActive():
            loop.exec()
        self._session.busy.disconnect(loop.quit)
        if self._session.is_busy:
            raise SceneError("the run does not come to rest")
        # Without a window manager, nothing hands the keyboard on when a menu or a dialog closes.
        front_window = QApplication.activeModalWidget() or self._window
        front_window.activateWindow()
        QCoreApplication.processEvents()

    # -- checking

    @property
    def _step(self) -> Step:
        if self._session.snapshot is None:
            raise SceneError(f"the run does not load: {self._problems}")
        return self._session.snapshot.step

    def _check_headline(self, text: str) -> None:
        actual = self._window.headline.text
        pattern = ".*".join(re.escape(part) for part in text.split("…"))
        if not re.fullmatch(pattern, actual):
            raise SceneError(f"the headline says {actual!r}, not {text!r}")

    def _check_annotation(self, name: str, values: Sequence[str]) -> None:
        texts: list[str] = []
        for view in self._step.devices:
            texts.extend(_format_mark(mark) for mark in view.marks if mark.name == name)
        actual = [text for text in texts if text]
        if actual != list(values):
            raise SceneError(f"{name} shows {actual}, not {list(values)}")

    def _check_key_moment(self, sentence: str) -> None:
        key_moment = self._step.key_moment
        actual = None if key_moment is None else to_plain_text(key_moment.sentence)
        if actual != sentence:
            raise SceneError(f"the key moment is {actual!r}, not {sentence!r}")
        self._check_headline(sentence)


def _format_mark(mark: Mark) -> str:
    if mark.kind == "cells":
        return " ".join(cell.text for cell in mark.cells)
    return describe_annotation_value(mark)
