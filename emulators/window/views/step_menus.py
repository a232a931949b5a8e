"""The menus that control stepping: at which steps the run stops, and how fast it plays."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QAction
from PyQt6.QtWidgets import QMenu

from emulators.visualization.description import NOBODY
from emulators.visualization.sentences import name_device
from emulators.visualization.step_filter import StepFilter
from emulators.window.model.playback import CLOCK_SPEEDS, STEP_SPEEDS, PlaySpeed
from emulators.window.model.session import Session
from emulators.window.views.menu_items import escape_ampersands
from emulators.window.views.open_questions import has_pending_question

_MAX_LISTED_DEVICES = 30
"""A device beyond these is listed only while it is selected or is in the filter."""


class FilterMenu(QMenu):
    """Chooses the steps at which the run stops, such as only the messages of one device or type."""

    def __init__(self, session: Session) -> None:
        super().__init__("Stop at")
        self._session = session
        clear_filter = partial(session.set_filter, StepFilter())
        self._every_step_item = _add_checkable_item(self, "Every step", clear_filter)
        self.addSeparator()
        self.devices = QMenu("Messages of one device", self)
        self.types = QMenu("Messages of one type", self)
        for submenu in (self.devices, self.types):
            submenu.setAttribute(Qt.WidgetAttribute.WA_WindowPropagation)  # It inherits the font.
            self.addMenu(submenu)
        self.aboutToShow.connect(self.fill)

    def fill(self) -> None:
        """List the devices and the message types of the run, and check the current choices."""
        current_filter = self._session.step_filter
        self._every_step_item.setChecked(current_filter == StepFilter())

        device_filters = {"All devices": current_filter._replace(device=NOBODY)}
        for index in self._list_devices():
            name = name_device(index, self._session.names).text
            device_filters[name] = current_filter._replace(device=index)
        self._fill_submenu(self.devices, device_filters)

        type_filters = {"All types": current_filter._replace(type="")}
        for message_type in self._list_message_types():
            type_filters[message_type] = current_filter._replace(type=message_type)
        self._fill_submenu(self.types, type_filters)

    def _list_devices(self) -> list[int]:
        session = self._session
        device_count = 0 if session.snapshot is None else len(session.snapshot.devices)
        indices = set(range(min(device_count, _MAX_LISTED_DEVICES)))
        indices.add(session.selected_device)
        indices.add(session.step_filter.device)
        indices.discard(NOBODY)
        return sorted(indices)

    def _list_message_types(self) -> list[str]:
        """Return the sorted message types that the filter menu offers.

        These are the types seen so far. A story also offers its later types, unless they might give
        away the answer to a pending question.
        """
        session = self._session
        if session.story is not None and not has_pending_question(session.snapshot):
            message_types = {event.type for event in session.story.rows}
        else:
            message_types = {event.type for event in session.events}
        message_types.add(session.step_filter.type)
        message_types.discard("")
        return sorted(message_types)

    def _fill_submenu(self, submenu: QMenu, filters_by_title: Mapping[str, StepFilter]) -> None:
        submenu.clear()
        for title, step_filter in filters_by_title.items():
            set_filter = partial(self._session.set_filter, step_filter)
            item = _add_checkable_item(submenu, title, set_filter)
            item.setChecked(step_filter == self._session.step_filter)


class SpeedMenu(QMenu):
    """Lists the speeds of Play: first in steps per second, and then in simulated time."""

    def __init__(self, session: Session) -> None:
        super().__init__("Speed")
        self._playback = session.playback
        self._items: dict[PlaySpeed, QAction] = {}
        for speeds in (STEP_SPEEDS, CLOCK_SPEEDS):
            self.addSeparator()
            for speed in speeds:
                set_speed = partial(session.set_speed, speed.value, speed.follows_clock)
                self._items[speed] = _add_checkable_item(self, speed.description, set_speed)
        self.aboutToShow.connect(self._update_items)

    def _update_items(self) -> None:
        refusal = "This run has no simulated time that Play could follow"
        for speed, item in self._items.items():
            is_available = self._playback.has_clock or not speed.follows_clock
            item.setChecked(speed == self._playback.speed)
            item.setEnabled(is_available)
            item.setToolTip("" if is_available else refusal)


def _add_checkable_item(menu: QMenu, text: str, callback: Callable[[], object]) -> QAction:
    item = QAction(escape_ampersands(text), menu)
    item.setCheckable(True)
    item.triggered.connect(lambda is_checked: callback())
    menu.addAction(item)
    return item
