"""The menus of the window. The menu bar and the button "More" have the same ones.

No item appears, vanishes or moves while a window is open. Only the lists of a run's own devices,
message types and bookmarks follow the run, and each has a submenu to itself.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import NamedTuple

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QAction
from PyQt6.QtWidgets import QMenu, QMenuBar

from emulators.runs.stepping.bookmarks import Bookmark
from emulators.visualization.description import NOBODY
from emulators.visualization.sentences import name_device
from emulators.visualization.step_filter import StepFilter
from emulators.window.actions import Actions
from emulators.window.model.playback import CLOCK_SPEEDS, STEP_SPEEDS, PlaySpeed
from emulators.window.model.session import Session
from emulators.window.views.menu_items import add_note, escape_ampersands
from emulators.window.views.open_questions import HIDDEN_TEXT, has_pending_question
from emulators.window.widgets.labels import shorten_label

_LINE = "-"
"""The menu item that stands for a separator line."""
_MAX_LISTED_DEVICES = 30
"""A device beyond these is listed only while it is selected or is in the filter."""


class _MenuSpec(NamedTuple):
    """A menu's contents. An item is an action id, a submenu, or a class below."""

    title: str
    items: tuple[str | _MenuSpec | Callable[[Session], QMenu], ...]


def _list_menus() -> tuple[_MenuSpec, ...]:
    # fmt: off
    return (
        _MenuSpec("&File", ("open", "save", "picture", _LINE, "close")),
        _MenuSpec("&Edit", ("undo", "redo", _LINE, "bookmark", "unbookmark")),
        _MenuSpec("&Run", (
            "step", "back", "single", "single-back", FilterMenu, _LINE,
            "run", "fast", SpeedMenu, _LINE,
            "restart", "new-seed",
        )),
        _MenuSpec("&Go", (
            "moment", "change", "change-back", "round", _LINE,
            "turn", "turn-back", BookmarkMenu, _LINE,
            "start", "until", "end",
        )),
        _MenuSpec("&Act", (
            "device",
            _MenuSpec("Selected device", ("crash", "revive", "isolate")),
            _MenuSpec("Selected message", ("pick", "drop", "duplicate", "delay", "hold")), _LINE,
            "partition", "heal", "release", _LINE,
            "clients", "swap", _LINE,
            "type",
        )),
        _MenuSpec("&Why", (
            "why", "why-typed", "why-back", _LINE,
            "properties", "avoid", "explore",
        )),
        _MenuSpec("&View", (
            "lecture", "present", "remote", _LINE,
            "side", "code",
            _MenuSpec("Lists", (
                "bottom", _LINE, "queue", "messages", "history", "output", "breakpoints",
            )), _LINE,
            _MenuSpec("Diagrams", ("whole", "follow", "clocks")),
            "theme",
            _MenuSpec("Keyboard focus", ("panel", "panel-back")),
        )),
        _MenuSpec("&Help", ("controls",)),
    )
    # fmt: on


def add_menus(parent: QMenuBar | QMenu, session: Session, actions: Actions) -> dict[str, QMenu]:
    """Add all menus to a menu bar or to another menu, and return them by title."""
    menus = {}
    for spec in _list_menus():
        menu = _create_menu(spec, session, actions)
        if menu is not None:
            _attach_menu(menu, parent)
            menus[spec.title.replace("&", "")] = menu
    return menus


def _create_menu(spec: _MenuSpec, session: Session, actions: Actions) -> QMenu | None:
    """Create a menu with its submenus, or return None if this window has none of its actions."""
    menu = QMenu(spec.title)
    for item in spec.items:
        if item == _LINE:
            menu.addSeparator()  # Qt hides one that separates nothing
        elif isinstance(item, str):
            if actions[item].isVisible():
                menu.addAction(actions[item])
        elif isinstance(item, _MenuSpec):
            submenu = _create_menu(item, session, actions)
            if submenu is not None:
                _attach_menu(submenu, menu)
        elif item is BookmarkMenu and session.story is not None:
            continue  # a story has no such menu
        else:
            _attach_menu(item(session), menu)
    if all(action.isSeparator() for action in menu.actions()):
        return None
    return menu


def _attach_menu(menu: QMenu, parent: QMenuBar | QMenu) -> None:
    menu.setParent(parent, menu.windowFlags())
    menu.setAttribute(Qt.WidgetAttribute.WA_WindowPropagation)  # inherit the parent's font
    menu.setToolTipsVisible(True)  # the tooltip of a disabled item says why it is disabled
    menu.setAccessibleName(menu.title().replace("&", ""))
    parent.addMenu(menu)


# -- the submenus that update themselves when they open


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


class BookmarkMenu(QMenu):
    """Lists the bookmarks of the current branch, and then all others. A click goes to one."""

    def __init__(self, session: Session) -> None:
        super().__init__("All bookmarks")
        self._session = session
        self.aboutToShow.connect(self.fill)
        self.fill()

    def fill(self) -> None:
        """List the current bookmarks, but hide captions that might give away an answer."""
        self.clear()
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.bookmarks is not None:
            hides_future = has_pending_question(snapshot)
            for bookmark in snapshot.bookmarks.on_branch:
                is_hidden = hides_future and bookmark.step > snapshot.position
                self._add_bookmark(bookmark, f"Step {bookmark.step}", hides_caption=is_hidden)
            if snapshot.bookmarks.on_other_branches:
                self.addSeparator()
            for bookmark in snapshot.bookmarks.on_other_branches:
                location = f"Step {bookmark.step} on another branch"
                self._add_bookmark(bookmark, location, hides_caption=hides_future)
        if self.isEmpty():
            add_note(self, "No bookmarks yet")

    def _add_bookmark(self, bookmark: Bookmark, location: str, *, hides_caption: bool) -> None:
        """Add an item that goes to a bookmark. `location` is a text such as "Step 7"."""
        caption = HIDDEN_TEXT if hides_caption else shorten_label(bookmark.text)
        text = f"{location}: {caption}" if caption else location
        go_to_bookmark = partial(self._session.request, "go_to_bookmark", bookmark)
        self.addAction(escape_ampersands(text), go_to_bookmark)
