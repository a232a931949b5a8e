"""Menus that choose how a run is stepped through: how fast it plays, and where it stops."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QAction
from PyQt6.QtWidgets import QMenu

from emulators.visualization.description import NOBODY
from emulators.visualization.sentences import name_device
from emulators.visualization.step_filter import StepFilter
from emulators.window.actions import Actions
from emulators.window.model.playback import CLOCK_SPEEDS, STEP_SPEEDS
from emulators.window.model.session import Session
from emulators.window.views.open_questions import has_pending_question
from emulators.window.widgets.theme import short

_MAX_LISTED_DEVICES = 30
"""Any other device can be selected first."""
_NO_CLOCK = "This run has no simulated time that Play could follow"


class SpeedMenu(QMenu):
    """Menu of the speeds of Play."""

    def __init__(self, session: Session) -> None:
        super().__init__("Speed")
        self._playback = session.playback
        self._choices = {}
        for speeds in (STEP_SPEEDS, CLOCK_SPEEDS):
            self.addSeparator()
            for speed in speeds:
                choose = partial(session.set_speed, *speed)
                self._choices[speed] = _add_choice(self, speed.description, choose)
        self.aboutToShow.connect(self._update)

    def _update(self) -> None:
        for speed, action in self._choices.items():
            is_refused = speed.follows_clock and not self._playback.has_clock
            action.setChecked(speed == self._playback.speed)
            action.setEnabled(not is_refused)
            action.setToolTip(_NO_CLOCK if is_refused else "")


class FilterMenu(QMenu):
    """Menu of the steps at which the run stops: broadcasts, or the messages of a device or type."""

    def __init__(self, session: Session, actions: Actions) -> None:
        super().__init__("Stop at")
        self._session = session
        self._every_step = _add_choice(self, "Every step", lambda: session.set_filter(StepFilter()))
        self.addSeparator()
        self.addActions([actions["broadcasts"], actions["only"]])
        self.devices = QMenu("Messages of one device", self)
        self.types = QMenu("Messages of one type", self)
        for submenu in (self.devices, self.types):
            submenu.setAttribute(Qt.WidgetAttribute.WA_WindowPropagation)
            self.addMenu(submenu)
        self.aboutToShow.connect(self.fill)

    def fill(self) -> None:
        """List the devices and the message types of the run."""
        session = self._session
        chosen = self._session.step_filter
        self._every_step.setChecked(chosen == StepFilter())
        count = 0 if session.snapshot is None else len(session.snapshot.devices)
        indices = {*range(min(count, _MAX_LISTED_DEVICES)), session.selected_device, chosen.device}
        by_device = {"All devices": chosen._replace(device=NOBODY)}
        for index in sorted(indices - {NOBODY}):
            by_device[name_device(index, session.names).text] = chosen._replace(device=index)
        by_type = {"All types": chosen._replace(type="")}
        for name in sorted({*self._known_types(), chosen.type} - {""}):
            by_type[name] = chosen._replace(type=name)
        self._list(self.devices, by_device)
        self._list(self.types, by_type)

    def _known_types(self) -> set[str]:
        session = self._session
        rows = session.events
        if session.story is not None and not has_pending_question(session.snapshot):
            rows = list(session.story.rows)
        return {row.type for row in rows}

    def _list(self, menu: QMenu, filters: dict[str, StepFilter]) -> None:
        menu.clear()
        for text, step_filter in filters.items():
            choice = _add_choice(menu, text, partial(self._session.set_filter, step_filter))
            choice.setChecked(step_filter == self._session.step_filter)


def describe_filter(session: Session) -> str:
    """Say at which steps the run stops, or return an empty text if it stops at all of them."""
    chosen = session.step_filter
    subjects = []
    if chosen.device != NOBODY:
        subjects.append(name_device(chosen.device, session.names).text)
    if chosen.type:
        subjects.append(chosen.type)
    phrases = []
    if subjects:
        phrases.append(f"Stops only at {', '.join(short(subject, 24) for subject in subjects)}")
    if chosen.broadcasts:
        phrases.append("Broadcast as one step")
    return " · ".join(phrases)


def _add_choice(menu: QMenu, text: str, choose: Callable[[], object]) -> QAction:
    action = QAction(text.replace("&", "&&"), menu)
    action.setCheckable(True)
    action.triggered.connect(lambda is_checked: choose())
    menu.addAction(action)
    return action
